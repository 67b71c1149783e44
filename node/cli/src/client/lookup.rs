//! Finds the video that a user named on the command line.

use protocol::http::Page;
use protocol::http::access::users::Project;
use protocol::http::library::video::Video;
use protocol::id::VideoId;
use protocol::name;

use super::{Client, matching};
use crate::{Error, Kind};

/// Longest search text that older nodes accept, in characters.
const SEARCHED_CHARS: usize = 200;

/// Largest number of candidates that an error lists.
const CANDIDATES_MAX: usize = 10;

/// Largest library to scan for part of an id, for which the API cannot search.
const SCANNED_MAX: u64 = 20_000;

impl Client {
    /// Finds a video by its name or id, or by a unique part of either.
    pub(crate) async fn video(&self, text: &str) -> Result<Video, Error> {
        let found = Box::pin(self.candidates(text)).await?;
        Box::pin(self.only(text, found)).await
    }

    /// Finds a video by its exact name or full id, for commands that delete.
    pub(crate) async fn video_exact(&self, text: &str) -> Result<Video, Error> {
        let found = Box::pin(self.candidates(text)).await?;
        let is_exact = |video: &Video| name::is_same(&video.filename, text);
        if text.parse::<VideoId>().is_ok() || found.iter().all(is_exact) {
            return Box::pin(self.only(text, found)).await;
        }
        let error = not_found(text, &names(&found));
        Err(error.hint("this command needs the exact name or the full ID"))
    }

    /// Returns the videos that match `text` best. Names take precedence over parts of ids.
    async fn candidates(&self, text: &str) -> Result<Vec<Video>, Error> {
        if let Ok(id) = text.parse::<VideoId>() {
            return Ok(vec![self.fetch(&format!("/videos/{id}"), &[]).await?]);
        }
        let (mut found, mut cursor) = (Vec::<Video>::new(), None);
        loop {
            let page = self.search(text, cursor).await?;
            found.extend(page.items);
            matching::keep_best(&mut found, text, |video| &video.filename);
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
        query.extend((!text.is_empty()).then(|| ("q", searched(text))));
        query.extend(cursor.map(|cursor| ("cursor", cursor)));
        self.fetch("/videos", &query).await
    }

    /// Returns the only video in `found`, or else an error with candidates or suggestions.
    async fn only(&self, text: &str, mut found: Vec<Video>) -> Result<Video, Error> {
        match found.len() {
            1 => Ok(found.remove(0)),
            0 => {
                for half in matching::halves(text) {
                    // Suggestions are optional, so a failed search is ignored.
                    if let Ok(page) = self.search(half, None).await {
                        found.extend(page.items);
                    }
                }
                let similar = matching::similar(text, names(&found).into_iter());
                Err(not_found(text, &similar))
            }
            _ => {
                let projects = self.fetch::<Page<Project>>("/projects", &[]).await;
                let projects = projects.map(|page| page.items).unwrap_or_default();
                Err(ambiguous(text, &found, &projects))
            }
        }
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
    let quoted: Vec<String> = (suggestions.iter().take(CANDIDATES_MAX))
        .map(|name| format!("{name:?}"))
        .collect();
    error.hint(format!("did you mean {}?", quoted.join(" or ")))
}

fn ambiguous(text: &str, found: &[Video], projects: &[Project]) -> Error {
    let (message, advice) = if name::is_same(&found[0].filename, text) {
        ("several videos are named", "use one of these IDs:")
    } else {
        ("several videos match", "use one of these names or IDs:")
    };
    let mut lines = vec![advice.to_owned()];
    for video in found.iter().take(CANDIDATES_MAX) {
        let project = projects.iter().find(|project| project.id == video.project);
        let project = project.map_or_else(String::new, |one| format!(" (in {})", one.name));
        lines.push(format!("{}  {}{project}", video.id, video.filename));
    }
    if found.len() > CANDIDATES_MAX {
        lines.push("and more".to_owned());
    }
    Error::new(Kind::Usage, format!("{message} {text:?}")).hint(lines.join("\n  "))
}

/// Returns the search text for the video called `name`, truncated if it is too long for older
/// nodes.
fn searched(name: &str) -> String {
    if name.chars().count() <= SEARCHED_CHARS {
        return name.to_owned();
    }
    // Normalise to NFC first, as the node does, so that no letter is cut off from its accent.
    name::composed(name).chars().take(SEARCHED_CHARS).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_name_is_searched_by_its_beginning() {
        assert_eq!(searched("e\u{301}.mov"), "e\u{301}.mov");
        let long = "e\u{301}".repeat(150);
        assert_eq!(searched(&long), "\u{e9}".repeat(150));
        assert_eq!(searched(&"a".repeat(255)), "a".repeat(200));
    }
}
