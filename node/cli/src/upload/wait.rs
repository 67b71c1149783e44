//! `upload --wait`: polls uploaded videos until they are ready.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::{Duration, Instant};

use api_types::estimate::CardProgress;
use api_types::library::video::{Video, VideoStatus};
use protocol::id::VideoId;
use protocol::search::MediaKind;
use serde_json::json;
use tokio::sync::{Mutex, Semaphore};

use super::RetryTimer;
use super::folder::Folder;
use crate::client::Client;
use crate::progress::{Bars, Progress};
use crate::render::estimate::card_line;
use crate::{Error, Kind, table};

/// Number of videos that are polled and shown at a time. The others queue in order of upload.
const POLLED_AT_ONCE: usize = 4;

/// Limits of the time between two polls of a video's status with `--wait`.
const POLL_EVERY: (Duration, Duration) = (Duration::from_millis(20), Duration::from_millis(500));

/// Time between two polls of the cards' progress.
const CARDS_POLLED_EVERY: Duration = Duration::from_secs(2);

/// Waits for the videos of one command.
#[derive(Debug)]
pub(super) struct Waiter {
    began: Instant,
    turns: Semaphore,
    /// The videos whose warnings have been printed. Several files can be parts of one video.
    reported: Mutex<BTreeSet<VideoId>>,
}

impl Waiter {
    pub(super) fn new() -> Self {
        Self {
            began: Instant::now(),
            turns: Semaphore::new(POLLED_AT_ONCE),
            reported: Mutex::default(),
        }
    }

    /// Waits until the file at `path`, which was uploaded as `id`, is ready or has failed.
    pub(super) async fn until_ready(
        &self,
        client: &Client,
        bars: &Bars,
        path: &Path,
        id: VideoId,
    ) -> Result<(), Error> {
        let _turn = self.turns.acquire().await;
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let progress = Progress::new(bars, path, &name, 0);
        let result = self.watch(client, id, &progress).await;
        progress.clear();
        let video = result?;
        match video.error {
            None if video.kind == Some(MediaKind::Document) => {
                progress.notice(&format!("{} is stored as document {id}", path.display()));
                Ok(())
            }
            // A photo stays a card file if an earlier release has stored it.
            None if video.status == VideoStatus::Kept => Ok(()),
            None => {
                let part = if video.id == id { "" } else { "part of " };
                let text = format!("{} is ready as {part}video {}", path.display(), video.id);
                progress.notice(&text);
                if self.reported.lock().await.insert(video.id) {
                    print_warnings(&progress, path, &video.warnings);
                }
                Ok(())
            }
            Some(error) => Err(Error::new(
                Kind::Failed,
                format!("{} cannot be rendered: {}", path.display(), error.message),
            )
            .hint(format!("run `reelmesh show {}` for details", video.id))
            .hint(super::failures::STORED_HINT)),
        }
    }

    /// Polls the video until it is ready or has failed.
    async fn watch(
        &self,
        client: &Client,
        mut id: VideoId,
        progress: &Progress,
    ) -> Result<Video, Error> {
        let mut backoff = RetryTimer::new();
        loop {
            let path = format!("/videos/{id}");
            match client.fetch::<Video>(&path, &[]).await {
                Ok(Video {
                    part_of: Some(whole),
                    ..
                }) => id = whole,
                Ok(video) => {
                    backoff = RetryTimer::new();
                    let status = json!(video.status);
                    let fields = json!({
                        "video": video.id, "status": status,
                        "progress_permille": video.progress_permille, "error": video.error,
                        "warnings": video.warnings,
                    });
                    let has_ended = matches!(
                        video.status,
                        VideoStatus::Ready | VideoStatus::Failed | VideoStatus::Kept
                    );
                    if has_ended && !video.joining {
                        progress.event("status", fields);
                        return Ok(video);
                    }
                    progress.frequent("status", || fields);
                    let stage = match status.as_str().unwrap_or_default() {
                        "probing" => "analysing",
                        stage => stage,
                    };
                    progress.waiting(stage, video.progress_permille, &video.waiting_because);
                    let polled = POLLED_AT_ONCE - self.turns.available_permits();
                    tokio::time::sleep(poll_pause(self.began.elapsed(), polled)).await;
                }
                Err(error) if error.kind() == Kind::Unreachable && backoff.is_left() => {
                    if backoff.is_first() {
                        progress.notice(&format!(
                            "Lost the connection to the node; retrying ({error})"
                        ));
                    }
                    progress.event("retry", json!({ "message": error.to_string() }));
                    backoff.pause().await;
                }
                Err(error) => return Err(error),
            }
        }
    }
}

/// Shows the progress of each folder's card on a terminal, if the command `waits`. Never returns.
pub(super) async fn show_cards(client: &Client, bars: &Bars, folders: &[Folder], waits: bool) {
    if !waits || !bars.is_watched() {
        return std::future::pending().await;
    }
    // Each new line goes to the top.
    let cards: Vec<_> = folders
        .iter()
        .rev()
        .filter_map(|folder| Some((folder.card?, folder.name.as_str(), bars.status_line())))
        .collect();

    loop {
        for (id, name, status) in &cards {
            // The card may have no file yet.
            let path = format!("/cards/{id}/progress");
            let progress = client.fetch::<CardProgress>(&path, &[]).await.ok();
            if let Some(line) = progress.as_ref().and_then(card_line) {
                status.set(format!("{}: {line}", table::printable(name)));
            }
        }
        tokio::time::sleep(CARDS_POLLED_EVERY).await;
    }
}

/// The time until the next poll of one of `videos`. Polling adds about 1 % to the wait for the last
/// one. The reported progress isn't used, because it jumps when the last pieces finish.
pub(super) fn poll_pause(waited: Duration, videos: usize) -> Duration {
    let videos = u32::try_from(videos).unwrap_or(u32::MAX);
    ((waited / 100).max(POLL_EVERY.0) * videos).min(POLL_EVERY.1)
}

/// Prints the warnings about the video or the sequence that was uploaded from `path`.
pub(super) fn print_warnings(progress: &Progress, path: &Path, warnings: &[String]) {
    for warning in warnings {
        let warning = table::printable(warning);
        progress.notice(&format!("Warning: {}: {warning}", path.display()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn polls_become_rarer_as_the_wait_and_the_number_of_videos_grow() {
        let ms = |waited_s, videos| poll_pause(Duration::from_secs(waited_s), videos).as_millis();
        assert_eq!([ms(1, 1), ms(10, 1), ms(600, 1)], [20, 100, 500]);
        assert_eq!([ms(1, 4), ms(10, 4), ms(600, 4)], [80, 400, 500]);
    }
}
