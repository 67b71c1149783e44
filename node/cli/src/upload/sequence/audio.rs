//! Decides which upload sends the WAV file of a shot.
//!
//! Any farm task can be the only one, so each sends the file if the project lacks it. To avoid
//! duplicates, the task that created the sequence goes first, and the others wait for its upload.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use protocol::http::library::video::{Video, VideoStatus};
use protocol::id::VideoId;

use super::Sequences;
use crate::library::ls;
use crate::progress::Bars;
use crate::upload::manifest::hash_of;
use crate::upload::source_folder;

/// Shortest time that another task has to start its upload.
const START_MIN: Duration = Duration::from_secs(3);
/// Time after which another task's upload counts as interrupted.
const FINISH_MAX: Duration = Duration::from_secs(30);
const POLL_EVERY: Duration = Duration::from_millis(250);

/// Whether a project has a file.
enum Presence {
    Stored(VideoId),
    Uploading,
    Missing,
}

impl Sequences<'_> {
    /// The audio files of the sequences that their project doesn't have yet. Records the folders of
    /// the others.
    pub(in crate::upload) async fn new_audio(&self, bars: &Bars) -> Vec<PathBuf> {
        let mut files: BTreeMap<&Path, (VideoId, bool)> = BTreeMap::new();
        for (shot, opened) in &self.opened {
            if let Some(path) = shot.audio.as_deref() {
                let (_, waits) = files.entry(path).or_insert((opened.video, true));
                *waits &= !opened.is_new && !shot.selections.is_empty();
            }
        }
        // The jitter separates tasks that started together.
        let jitter_ms = 16 * u64::from(uuid::Uuid::now_v7().as_bytes()[15]);
        let start_max = START_MIN + Duration::from_millis(jitter_ms);
        let (began, mut new) = (Instant::now(), Vec::new());
        for (path, (video, waits)) in files {
            loop {
                let limit = match Box::pin(self.presence(path, video)).await {
                    Some(Presence::Stored(id)) => {
                        Box::pin(source_folder::add(self.client, bars, self.args, path, id)).await;
                        break;
                    }
                    Some(Presence::Uploading) => FINISH_MAX,
                    Some(Presence::Missing) | None => start_max,
                };
                if !waits || began.elapsed() > limit {
                    new.push(path.to_owned());
                    break;
                }
                tokio::time::sleep(POLL_EVERY).await;
            }
        }
        new
    }

    /// Looks for this file in the project of `video`; `None` if that fails.
    async fn presence(&self, path: &Path, video: VideoId) -> Option<Presence> {
        let video: Video = self
            .client
            .fetch(&format!("/videos/{video}"), &[])
            .await
            .ok()?;
        let name = path.file_name()?.to_str()?;
        let filter = [
            ("project", video.project.to_string()),
            ("q", name.to_owned()),
        ];
        let found = ls::find(self.client, &filter, 200).await.ok()?;
        let hash = hash_of(path).await?.to_string();
        let is_uploading = |it: &Video| it.status == VideoStatus::Uploading && it.filename == name;
        let same = found.iter().find(|it| it.blake3.as_ref() == Some(&hash));
        Some(match same {
            Some(it) => Presence::Stored(it.id),
            None if found.iter().any(is_uploading) => Presence::Uploading,
            None => Presence::Missing,
        })
    }
}
