//! Pure: selects the videos to compare with an audio recording.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use protocol::id::{ProjectId, VideoId};
use protocol::time::{Span, Timestamp};

use super::conflict;
use crate::Catalog;
use crate::library::video::{Status, Video};

/// Maximum time between adding a recording and adding its videos, if either has no recording date.
const ARRIVED_APART: Span = Span::from_secs(3 * 86_400);
/// Maximum time between adding the two, even if their recording dates match.
const ARRIVED_APART_MAX: Span = Span::from_secs(30 * 86_400);
/// How long the search keeps returning to a video that is not rendered yet. After that, the search
/// cursor moves past it.
const UNFINISHED_MAX: Span = Span::from_secs(86_400);

/// A recording, and the videos that it may belong to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Search {
    pub recording: VideoId,
    pub videos: Vec<VideoId>,
    /// `videos` contains every candidate up to this video id.
    pub until: VideoId,
}

impl Catalog {
    /// Returns the recordings that still have to be compared with some videos, newest first. For
    /// each recording, `seen` holds the id of the last video that needs no further comparison.
    pub fn audio_searches(
        &self,
        seen: &BTreeMap<VideoId, VideoId>,
    ) -> impl Iterator<Item = Search> {
        self.recent_recordings()
            .filter_map(|recording| self.audio_search(recording, seen.get(&recording.id)))
    }

    /// The project of every video and recording that a search can cover.
    pub fn audio_search_projects(&self) -> BTreeMap<VideoId, ProjectId> {
        let oldest = self.recent_recordings().last();
        let videos = oldest
            .into_iter()
            .flat_map(|recording| self.videos_near(recording));
        videos.map(|video| (video.id, video.project)).collect()
    }

    /// Returns the extra comparisons for videos and recordings that have `moved` to another project.
    /// The cursors may have passed them while they weren't candidates. These searches don't advance
    /// a cursor.
    pub fn audio_searches_after_move(&self, moved: &BTreeSet<VideoId>) -> Vec<Search> {
        let searches = self.recent_recordings().filter_map(|recording| {
            let videos: Vec<&Arc<Video>> = if moved.contains(&recording.id) {
                self.videos_near(recording).collect()
            } else {
                moved.iter().filter_map(|id| self.video(*id)).collect()
            };
            let videos: Vec<VideoId> = videos
                .into_iter()
                .filter(|video| is_candidate(recording, video))
                .map(|video| video.id)
                .filter(|video| self.synced_audio(*video, recording.id).is_none())
                .collect();
            (!videos.is_empty()).then_some(Search {
                recording: recording.id,
                videos,
                until: VideoId::LEAST,
            })
        });
        searches.collect()
    }

    /// The videos that are new enough to match `recording`.
    fn videos_near(&self, recording: &Video) -> impl Iterator<Item = &Arc<Video>> + use<'_> {
        let earliest = recording.created_at - ARRIVED_APART_MAX;
        self.videos_after(Some(VideoId::derived(earliest, 0, 0)))
    }

    /// The rendered recordings, newest first.
    fn recent_recordings(&self) -> impl Iterator<Item = &Arc<Video>> {
        let recordings = self.index.videos.recordings.iter().rev();
        let recordings = recordings.filter_map(|id| self.video(*id));
        // Stop at recordings that are too old to match any newly added video.
        let recordings = recordings
            .take_while(|recording| self.at.since(recording.created_at) <= ARRIVED_APART_MAX);
        recordings.filter(|recording| recording.published.is_some())
    }

    fn audio_search(&self, recording: &Video, seen: Option<&VideoId>) -> Option<Search> {
        let earliest = recording.created_at - ARRIVED_APART_MAX;
        let compared = self.synced_audio.until.get(&recording.id);
        let until = compared.max(seen).copied();
        let until = until.max(Some(VideoId::derived(earliest, 0, 0)));
        let (mut videos, mut last, mut is_complete) = (Vec::new(), until, true);
        for video in self.videos_after(until) {
            if is_unfinished(video) && self.at.since(video.created_at) <= UNFINISHED_MAX {
                is_complete = false;
            }
            if is_complete {
                last = Some(video.id);
            }
            if is_candidate(recording, video) {
                videos.push(video.id);
            }
        }
        if videos.is_empty() && last == until {
            return None;
        }
        Some(Search {
            recording: recording.id,
            videos,
            until: last?,
        })
    }
}

fn is_unfinished(video: &Video) -> bool {
    match video.status {
        Status::Uploading | Status::Probing | Status::Rendering => true,
        Status::Ready | Status::Failed | Status::Kept => false,
    }
}

/// Whether a video is a candidate for a recording: it is in the same project and was shot on about
/// the same day.
fn is_candidate(recording: &Video, video: &Video) -> bool {
    let (Some(audio), Some(footage)) = (recording.probe.as_deref(), video.probe.as_deref()) else {
        return false;
    };
    if video.published.is_none()
        || footage.is_audio()
        || footage.is_image_file()
        || video.project != recording.project
    {
        return false;
    }
    let days = conflict::dates(audio, footage).and_then(|(one, other)| day(one).zip(day(other)));
    let apart = apart(recording.created_at, video.created_at);
    match days {
        // Allow the dates to differ by one day, because the two devices may be set to different
        // time zones.
        Some((one, other)) => one.abs_diff(other) <= 1 && apart <= ARRIVED_APART_MAX,
        None => apart <= ARRIVED_APART,
    }
}

fn apart(one: Timestamp, other: Timestamp) -> Span {
    one.since(other).max(other.since(one))
}

/// Days since the Unix epoch for a date such as `2026-12-20T10:15:00`.
fn day(at: &str) -> Option<i64> {
    let day = at.get(..10)?;
    let at: Timestamp = format!("{day}T00:00:00Z").parse().ok()?;
    Some(at.as_millis() / 86_400_000)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn days_are_read_from_dates_with_and_without_a_time_zone() {
        assert_eq!(day("1970-01-02T10:15:00"), Some(1));
        assert_eq!(day("1970-01-03T23:15:00+02:00"), Some(2));
        assert_eq!(day("yesterday"), None);
        assert_eq!(day(""), None);
    }
}
