//! Turns videos, subclips, searches and timeline files into new items of a string-out.

use std::path::{Path, PathBuf};

use api_types::Page;
use api_types::editing::stringout::{NewStringoutItem, SpokenSentence};
use api_types::editing::timeline_import::{Import, ImportMatch};
use api_types::library::video::{Video, VideoStatus};
use protocol::id::{ProjectId, SubclipId};
use protocol::media::probe::VideoTrack;

use crate::client::Client;
use crate::editing::timeline_import;
use crate::library::filter::Filter;
use crate::library::ls;
use crate::progress::print_notice;
use crate::{Error, Kind, position, table};

#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
#[derive(Debug, clap::Args)]
pub(super) struct Selection {
    /// Names or IDs of videos, stills and audio files to add, in this order.
    #[arg(conflicts_with_all = ["subclip", "timeline"])]
    videos: Vec<String>,
    #[command(flatten)]
    points: Points,
    /// Name of the new item [default: the name of its subclip or video].
    #[arg(long)]
    name: Option<String>,
    /// Add this subclip. Repeat the option for several subclips.
    #[arg(long, value_name = "ID", conflicts_with = "timeline")]
    subclip: Vec<SubclipId>,
    /// Add the subclips of the named or matching videos instead of the whole videos.
    #[arg(long, conflicts_with_all = ["start", "end", "subclip", "timeline"])]
    subclips: bool,
    /// Add the events of an EDL, ALE, FCPXML, FCP 7 XML, OTIO or CSV file. Nothing is added unless
    /// every event matches a video.
    #[arg(long, value_name = "FILE")]
    timeline: Option<PathBuf>,
    /// Use the best candidate for events that need review.
    #[arg(long, requires = "timeline")]
    best_match: bool,
    /// Leave out events that need review or have no match, and matching videos that aren't analysed.
    #[arg(long = "matched-only", visible_alias = "partial")]
    partial: bool,
    /// Always show the newest version of each video, including versions added later.
    #[arg(long)]
    follow_newest: bool,
    /// Audio to play instead of the default: a track (2) or a channel (2:1), counted from 1.
    #[arg(long, value_name = "TRACK")]
    audio_track: Option<String>,
    /// Add the videos that match these search terms and the filters below.
    #[arg(long, value_name = "TEXT", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    search: Option<String>,
    /// Add the spoken sentences that match --search instead of the whole videos.
    #[arg(long, requires = "search", conflicts_with = "subclips")]
    sentences: bool,
    /// Order of the matching videos, as in `reelmesh ls` [default: the order of the saved search,
    /// or `filename`].
    #[arg(long, value_name = "FIELD", allow_hyphen_values = true, value_parser = ls::sort_field)]
    sort: Option<String>,
    #[command(flatten)]
    filter: Filter,
}

#[derive(Debug, clap::Args)]
pub(super) struct Points {
    /// In point in the video: a source timecode (01:00:10:00), seconds from its start (1.5s), or a
    /// frame number.
    #[arg(long = "in", value_name = "POSITION", allow_negative_numbers = true)]
    start: Option<String>,
    /// Out point, in the same formats. It is exclusive: the first frame after the item.
    #[arg(long = "out", value_name = "POSITION", allow_negative_numbers = true)]
    end: Option<String>,
}

impl Points {
    pub(super) fn frames(&self, video: &Video) -> Result<(Option<u64>, Option<u64>), Error> {
        let [start, end] = [&self.start, &self.end]
            .map(|text| text.as_ref().map(|text| position::frame(text, video)));
        Ok((start.transpose()?, end.transpose()?))
    }
}

impl Selection {
    /// Returns the project and the items. `project` is that of an existing string-out.
    pub(super) async fn resolve(
        &self,
        client: &Client,
        project: Option<ProjectId>,
    ) -> Result<(Option<ProjectId>, Vec<NewStringoutItem>), Error> {
        let mut query = self.filter.parameters(client).await?;
        let named = query.iter().find(|(name, _)| *name == "project");
        let project = named.and_then(|(_, id)| id.parse().ok()).or(project);
        let is_search = self.search.is_some() || query.iter().any(|(name, _)| *name != "project");
        self.check(is_search)?;
        let mut items = if let Some(file) = &self.timeline {
            self.events(client, file, project).await?
        } else if is_search {
            add_defaults(&mut query, self.sentences);
            let id = project.map(|id| id.to_string());
            for (name, value) in [("q", &self.search), ("sort", &self.sort), ("project", &id)] {
                if let Some(value) = value {
                    query.retain(|(known, _)| *known != name);
                    query.push((name, value.clone()));
                }
            }
            let has_kind = query.iter().any(|(name, _)| *name == "kind");
            let found = ls::find(client, &query, usize::MAX).await?;
            match &self.search {
                Some(search) if self.sentences => sentences(client, &found, search).await?,
                _ => self.items_of(&footage(found, has_kind, self.partial)?)?,
            }
        } else {
            let mut videos = Vec::new();
            for name in &self.videos {
                videos.push(client.video(name).await?);
            }
            self.items_of(&videos)?
        };
        items.extend(self.subclip.iter().copied().map(subclip));
        if self.name.is_some() && items.len() != 1 {
            return Err(Error::new(Kind::Usage, "--name needs exactly one new item"));
        }
        for item in &mut items {
            item.name = self.name.clone().or_else(|| item.name.take());
            item.follow_newest = Some(self.follow_newest);
            item.audio_track.clone_from(&self.audio_track);
        }
        Ok((project, items))
    }

    fn check(&self, is_search: bool) -> Result<(), Error> {
        let is_named = !self.videos.is_empty() || !self.subclip.is_empty();
        let has_points = self.points.start.is_some() || self.points.end.is_some();
        let message = if is_search && (is_named || self.timeline.is_some()) {
            "a search or filter can't be combined with videos, --subclip or --timeline"
        } else if has_points && self.videos.len() != 1 {
            "--in and --out need exactly one video"
        } else if self.sort.is_some() && !is_search {
            "--sort needs a search or a filter"
        } else {
            return Ok(());
        };
        Err(Error::new(Kind::Usage, message))
    }

    fn items_of(&self, videos: &[Video]) -> Result<Vec<NewStringoutItem>, Error> {
        if self.subclips {
            let subclips = videos.iter().flat_map(|video| &video.subclips);
            let items: Vec<_> = subclips.map(|it| subclip(it.id)).collect();
            if items.is_empty() {
                return Err(Error::new(
                    Kind::NotFound,
                    "no selected video has a subclip",
                ));
            }
            return Ok(items);
        }
        let items = videos.iter().map(|video| {
            let (in_frame, out_frame) = self.points.frames(video)?;
            Ok(NewStringoutItem {
                video: Some(video.id),
                in_frame,
                out_frame,
                ..NewStringoutItem::default()
            })
        });
        items.collect()
    }

    async fn events(
        &self,
        client: &Client,
        file: &Path,
        mut project: Option<ProjectId>,
    ) -> Result<Vec<NewStringoutItem>, Error> {
        let body = timeline_import::read(file)?;
        let query = ["repeats", "stills_and_audio"].map(|name| (name, "true".to_owned()));
        let import: Import = client.post_file("/imports", &query, body).await?;

        let (mut items, mut unmatched) = (Vec::new(), Vec::new());
        for line in import.lines {
            if line.matched == ImportMatch::Marker {
                continue;
            }
            let mut videos = line.candidates.iter();
            let video = videos.find(|video| project.is_none_or(|id| id == video.project_id));
            let Some(video) =
                video.filter(|_| self.best_match || line.matched == ImportMatch::Sure)
            else {
                let reason = line
                    .reason
                    .as_deref()
                    .unwrap_or("The video is in another project.");
                unmatched.push(table::printable(&format!(
                    "Event {} ({}): {reason}",
                    timeline_import::event_number(&line),
                    line.media
                )));
                continue;
            };
            project = Some(video.project_id);
            items.push(NewStringoutItem {
                video: Some(video.video_id),
                in_frame: Some(video.in_frame),
                out_frame: Some(video.out_frame),
                hold_ms: video.hold_ms,
                name: line.name,
                ..NewStringoutItem::default()
            });
        }
        if import.unreadable_events > 0 {
            let events = table::count(import.unreadable_events, "event");
            unmatched.push(format!("{events} could not be read."));
        }
        for notice in import.warnings.iter().chain(&unmatched) {
            print_notice(notice);
        }
        if !unmatched.is_empty() && !self.partial {
            let count = table::count(unmatched.len() as u64, "event");
            let message = format!("{count} could not be matched, so nothing was added");
            return Err(Error::new(Kind::NotFound, message)
                .hint("use --best-match to accept uncertain matches, or --partial to leave these events out"));
        }
        if items.is_empty() {
            let message = format!("no event in {} matches a video", file.display());
            return Err(Error::new(Kind::NotFound, message));
        }
        Ok(items)
    }
}

/// Adds the search parameters that neither a filter nor a saved search has set.
fn add_defaults(query: &mut Vec<(&str, String)>, is_for_sentences: bool) {
    // The versions of a video repeat its sentences.
    let versions = is_for_sentences.then_some(("versions", "newest_match"));
    for (name, value) in std::iter::once(("sort", "filename")).chain(versions) {
        if query.iter().all(|(known, _)| *known != name) {
            query.push((name, value.to_owned()));
        }
    }
}

/// An item for each sentence of `videos` that matches `search`.
async fn sentences(
    client: &Client,
    videos: &[Video],
    search: &str,
) -> Result<Vec<NewStringoutItem>, Error> {
    let query = [("q", search.to_owned())];
    let mut items = Vec::new();
    for video in videos {
        let Some(spoken) = video.spoken_matches.first() else {
            continue;
        };
        let path = format!(
            "/videos/{}/transcripts/{}/sentences",
            video.id, spoken.transcript
        );
        let page: Page<SpokenSentence> = client.fetch(&path, &query).await?;
        items.extend(page.items.iter().map(|sentence| NewStringoutItem {
            video: Some(video.id),
            in_frame: Some(sentence.in_frame),
            out_frame: Some(sentence.out_frame),
            ..NewStringoutItem::default()
        }));
    }

    if items.is_empty() {
        return Err(Error::new(Kind::NotFound, "no spoken sentence matches"));
    }
    Ok(items)
}

fn subclip(id: SubclipId) -> NewStringoutItem {
    NewStringoutItem {
        subclip: Some(id),
        ..NewStringoutItem::default()
    }
}

/// The search results to add. Stills and audio files count only if the search names their kind.
fn footage(mut videos: Vec<Video>, has_kind: bool, is_partial: bool) -> Result<Vec<Video>, Error> {
    let unanalysed = videos
        .iter()
        .filter(|video| video.duration_frames.is_none() && video.status != VideoStatus::Kept);
    let names: Vec<&str> = unanalysed.map(|video| video.filename.as_str()).collect();
    if !names.is_empty() && !is_partial {
        let message = format!(
            "nothing was added, because these videos aren't analysed: {}",
            names.join(", ")
        );
        return Err(Error::new(Kind::Failed, table::printable(&message))
            .hint("wait for their analysis, or add --partial to leave them out"));
    }

    let found = videos.len();
    videos.retain(|video| {
        let is_audio = video.video_codec.as_deref() == Some(VideoTrack::PLACEHOLDER_CODEC);
        video.duration_frames.is_some() && (has_kind || !(video.is_still || is_audio))
    });
    if videos.len() < found {
        let count = table::count((found - videos.len()) as u64, "file");
        print_notice(&format!(
            "Skipped {count}: a search adds only analysed videos. To add stills or audio files, name them or use --kind."
        ));
    }
    if videos.is_empty() {
        return Err(Error::new(Kind::NotFound, "no videos match"));
    }
    Ok(videos)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sentences_come_from_one_version_of_each_video() {
        let mut query = vec![("sort", "size".to_owned())];
        add_defaults(&mut query, false);
        assert_eq!(query.len(), 1);
        add_defaults(&mut query, true);
        assert_eq!(query[1], ("versions", "newest_match".to_owned()));
    }
}
