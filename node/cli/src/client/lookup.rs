//! Finds the video that a user named on the command line.

use api_types::Page;
use api_types::access::users::Project;
use api_types::library::trash::TrashedVideo;
use api_types::library::video::Video;
use protocol::id::VideoId;

use super::Client;
use super::matching::{self, Accept, CANDIDATES_MAX, Named, Rank};
use crate::progress::print_notice;
use crate::table::printable;
use crate::{Error, Kind};

/// Largest library to scan for part of an id, for which the API cannot search.
const SCANNED_MAX: u64 = 20_000;

impl Client {
    /// Finds a video by its name or id, or by a unique part of either.
    pub(crate) async fn video(&self, text: &str) -> Result<Video, Error> {
        Box::pin(self.find_video(text, Accept::Partial, false)).await
    }

    /// Like [`Self::video`], but an image sequence wins over a better match, such as its audio.
    pub(crate) async fn sequence(&self, text: &str) -> Result<Video, Error> {
        Box::pin(self.find_video(text, Accept::Partial, true)).await
    }

    /// Finds a video by its full id or its exact name, with or without the extension, for commands
    /// that share or move.
    pub(crate) async fn video_named(&self, text: &str) -> Result<Video, Error> {
        Box::pin(self.find_video(text, Accept::Stem, false)).await
    }

    /// Finds a video by its exact name or full id, for commands that delete.
    pub(crate) async fn video_exact(&self, text: &str) -> Result<Video, Error> {
        Box::pin(self.find_video(text, Accept::Exact, false)).await
    }

    /// Like [`matching::resolve`], but an error also names each candidate's project.
    pub(crate) async fn pick<T: Named>(
        &self,
        items: impl IntoIterator<Item = T>,
        text: &str,
        accept: Accept,
    ) -> Result<Option<T>, Error> {
        let ambiguous = match matching::resolve(items, text, accept) {
            Ok(found) => return Ok(found),
            Err(ambiguous) => ambiguous,
        };
        let projects = Box::pin(self.fetch::<Page<Project>>("/projects", &[])).await;
        let projects = projects.map(|page| page.items).unwrap_or_default();
        let projects: Vec<_> = projects.into_iter().map(|one| (one.id, one.name)).collect();
        Err(ambiguous.into_error(&projects))
    }

    /// Says which video `text` selected, if it is only part of the name or id.
    pub(crate) fn announce(&self, text: &str, video: &impl Named, filename: &str) {
        if !self.is_json && matching::rank(text, video) >= Some(Rank::Part) {
            print_notice(&printable(&format!("Using {filename}")));
        }
    }

    /// The videos in the trash; none if the user can't see it.
    pub(crate) async fn trashed(&self) -> Result<Vec<TrashedVideo>, Error> {
        match self.fetch::<Page<TrashedVideo>>("/trash", &[]).await {
            Ok(page) => Ok(page.items),
            Err(error) if error.kind() == Kind::Refused => Ok(Vec::new()),
            Err(error) => Err(error),
        }
    }

    async fn find_video(
        &self,
        text: &str,
        accept: Accept,
        prefers_sequences: bool,
    ) -> Result<Video, Error> {
        let mut found = self.closest(text, prefers_sequences).await?;
        if text.parse::<VideoId>().is_ok() {
            return Ok(found.remove(0));
        }
        let live = matching::best_rank(&found, text);
        if live.is_none_or(|rank| rank > Rank::Equivalent) {
            // The whole name of a deleted video must not select a worse match in the library.
            let trashed = matching::best_rank(&self.trashed().await?, text);
            if trashed.is_some_and(|rank| rank < live.unwrap_or(Rank::Part).min(Rank::Part)) {
                let error = Error::new(Kind::NotFound, format!("{text:?} is in the trash"));
                let error = error.hint("to restore it, use `reelmesh trash restore`");
                return Err(suggest(error, &names(&found)));
            }
        }
        if let Some(video) = self.pick(&found, text, accept).await? {
            self.announce(text, video, &video.filename);
            return Ok(video.clone());
        }
        if !found.is_empty() {
            let error = not_found(text, &names(&found));
            return Err(match accept {
                Accept::Exact => error.hint("this command needs the exact name or the full ID"),
                Accept::Stem => error.hint(
                    "this command needs the exact name, with or without its extension, or the full ID",
                ),
                Accept::AnyCase | Accept::Partial => error,
            });
        }
        for half in matching::halves(text) {
            // Suggestions are optional, so a failed search is ignored.
            if let Ok(page) = self.search(half, None).await {
                found.extend(page.items);
            }
        }
        let similar = matching::similar(text, names(&found).into_iter());
        Err(not_found(text, &similar))
    }

    /// Returns the videos that come closest to `text`. Names take precedence over parts of ids.
    pub(crate) async fn candidates(&self, text: &str) -> Result<Vec<Video>, Error> {
        self.closest(text, false).await
    }

    async fn closest(&self, text: &str, prefers_sequences: bool) -> Result<Vec<Video>, Error> {
        if let Ok(id) = text.parse::<VideoId>() {
            return Ok(vec![self.fetch(&format!("/videos/{id}"), &[]).await?]);
        }
        let (mut found, mut cursor) = (Vec::<Video>::new(), None);
        loop {
            let page = self.search(text, cursor).await?;
            found.extend(page.items);
            let is_preferred = |video: &Video| {
                video.sequence.is_some()
                    && matching::rank(text, video).is_some_and(|rank| rank != Rank::IdPart)
            };
            if prefers_sequences && found.iter().any(is_preferred) {
                found.retain(is_preferred);
            }
            // Only a scan finds every video whose id contains the text.
            let top = matching::best_rank(&found, text).filter(|rank| *rank != Rank::IdPart);
            found.retain(|video| top.is_some() && matching::rank(text, video) == top);
            // One more than is listed, so that the error can say that there are others.
            found.truncate(CANDIDATES_MAX + 1);
            cursor = page.next_cursor;
            if cursor.is_none() {
                break;
            }
        }
        if found.is_empty() && matching::can_be_id_part(text) {
            return self.scan_ids(text).await;
        }
        Ok(found)
    }

    async fn scan_ids(&self, text: &str) -> Result<Vec<Video>, Error> {
        let is_match = |video: &Video| matching::is_id_part(text, &video.id.to_string());
        let (mut found, mut cursor) = (Vec::<Video>::new(), None);
        loop {
            let page = self.search("", cursor).await?;
            if page.total > SCANNED_MAX {
                let hint = "this library is too large to search by part of an ID; use the full ID";
                return Err(not_found(text, &[]).hint(hint));
            }
            found.extend(page.items.into_iter().filter(is_match));
            cursor = page.next_cursor;
            if cursor.is_none() || found.len() > CANDIDATES_MAX {
                return Ok(found);
            }
        }
    }

    /// Fetches a page of the videos that contain `text`, or of all videos if it is empty.
    async fn search(&self, text: &str, cursor: Option<String>) -> Result<Page<Video>, Error> {
        let mut query = vec![("limit", "200".to_owned())];
        query.extend((!text.is_empty()).then(|| ("q", text.to_owned())));
        query.extend(cursor.map(|cursor| ("cursor", cursor)));
        self.fetch("/videos", &query).await
    }
}

fn names(videos: &[Video]) -> Vec<&str> {
    videos.iter().map(|video| video.filename.as_str()).collect()
}

fn not_found(text: &str, suggestions: &[&str]) -> Error {
    let error = Error::new(Kind::NotFound, format!("there is no video {text:?}"));
    if suggestions.is_empty() {
        return error.hint("run `reelmesh ls` to list videos");
    }
    suggest(error, suggestions)
}

fn suggest(error: Error, suggestions: &[&str]) -> Error {
    if suggestions.is_empty() {
        return error;
    }
    let quoted: Vec<String> = suggestions
        .iter()
        .take(CANDIDATES_MAX)
        .map(|name| format!("{name:?}"))
        .collect();
    error.hint(format!("did you mean {}?", quoted.join(" or ")))
}
