//! Waits until uploaded frames play, even if other frames of the sequence keep arriving.

use std::path::Path;
use std::time::{Duration, Instant};

use api_types::library::sequence::FrameStatus;
use api_types::library::video::{Video, VideoStatus};
use protocol::id::VideoId;
use protocol::sequence::{FrameNumber, NumberRange};
use serde_json::json;

use super::is_temporary;
use super::send::Frame;
use crate::client::Client;
use crate::library::sequence::frames::{self, contains, format_ranges};
use crate::progress::{Bars, Progress};
use crate::upload::RetryTimer;
use crate::upload::wait::{poll_pause, print_warnings};
use crate::{Error, Kind, table};

/// How long an idle sequence can lack the frames: the polled node may not know their pack yet.
const UNLISTED_MAX: Duration = Duration::from_secs(15);
/// Shortest time between two polls. Many tasks of a render farm poll at once.
const POLL_MIN: Duration = Duration::from_millis(100);
/// Number of ranges of missing frames that are named.
const RANGES_SHOWN: usize = 20;

/// What to wait for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Goal {
    /// The sequence has the frames.
    Listed,
    /// The renditions show them.
    Playing,
    /// The renditions show them, and no update is running.
    Idle,
}

/// The state of a sequence, in the order in which it is fetched: later parts are at least as new.
struct Polled {
    /// The first frame that the sequence doesn't have with this content.
    unlisted: Option<FrameNumber>,
    video: Video,
    /// Fetched only when the frames are listed and the video plays.
    status: Option<FrameStatus>,
}

/// `frames` must be in ascending order.
pub(super) async fn wait(
    client: &Client,
    bars: &Bars,
    path: &Path,
    id: VideoId,
    frames: &[Frame],
    goal: Goal,
) -> Result<(), Error> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let progress = Progress::new(bars, path, &name, 0);
    let numbers: Vec<FrameNumber> = frames.iter().map(|frame| frame.number).collect();
    let (began, mut backoff) = (Instant::now(), RetryTimer::new());
    let (mut pending, mut busy_at) = (frames, began);
    let result = loop {
        let polled = match Box::pin(poll(client, id, pending)).await {
            Ok(polled) => polled,
            Err(error) if is_temporary(&error) && backoff.is_left() => {
                progress.event("retry", json!({ "message": error.to_string() }));
                backoff.pause().await;
                busy_at = Instant::now();
                continue;
            }
            Err(error) => break Err(error),
        };
        backoff = RetryTimer::new();
        let video = &polled.video;
        let sequence = video.sequence.as_ref();
        let is_updating = sequence.is_some_and(|it| it.is_updating);
        if is_updating {
            busy_at = Instant::now();
        }
        if let Some(number) = polled.unlisted {
            pending = &pending[pending.partition_point(|frame| frame.number < number)..];
            if busy_at.elapsed() > UNLISTED_MAX {
                break Err(not_added(path, number, video));
            }
        } else if goal == Goal::Listed {
            break Ok(());
        } else if let Some(error) = video.error.as_ref().filter(|_| !is_updating) {
            progress.event("status", status_fields(video, None));
            let message = format!("{} cannot be rendered: {}", path.display(), error.message);
            let hint = format!("run `reelmesh show {id}` for details");
            break Err(Error::new(Kind::Failed, message).hint(hint));
        } else if let Some(status) = &polled.status
            && (!is_updating
                || goal == Goal::Playing
                    && are_shown(
                        &numbers,
                        sequence.and_then(|it| it.frames),
                        &status.updating,
                    ))
        {
            break report(&progress, path, video, status, &numbers);
        } else {
            pending = &[];
        }
        progress.frequent("status", || {
            let mut fields = status_fields(video, None);
            // Scripts take `ready` for the end of the wait.
            fields["status"] = json!(VideoStatus::Rendering);
            fields
        });
        progress.waiting("rendering", video.progress_permille, &video.waiting_because);
        tokio::time::sleep(poll_pause(began.elapsed(), 1).max(POLL_MIN)).await;
    };
    progress.clear();
    result
}

async fn poll(client: &Client, id: VideoId, pending: &[Frame]) -> Result<Polled, Error> {
    let mut unlisted = None;
    if let Some((first, last)) = pending.first().zip(pending.last()) {
        let (first, last) = (first.number, last.number);
        let files = frames::list(client, id, NumberRange { first, last }).await?;
        let found = pending.iter().find(|frame| !frame.is_in(&files));
        unlisted = found.map(|frame| frame.number);
    }
    let path = format!("/videos/{id}");
    let video: Video = client.fetch(&path, &[]).await?;
    let status = if unlisted.is_none() && video.status == VideoStatus::Ready {
        Some(
            client
                .fetch(&format!("{path}/sequence/status"), &[])
                .await?,
        )
    } else {
        None
    };
    Ok(Polled {
        unlisted,
        video,
        status,
    })
}

/// Whether all `numbers` are in the range that plays, and none of them is being rendered again.
fn are_shown(
    numbers: &[FrameNumber],
    shown: Option<NumberRange>,
    updating: &[NumberRange],
) -> bool {
    numbers.iter().all(|&number| {
        shown.is_some_and(|range| contains(range, number))
            && !updating.iter().any(|range| contains(*range, number))
    })
}

fn not_added(path: &Path, number: FrameNumber, video: &Video) -> Error {
    let message = format!(
        "frame {number} of {} is not in the sequence: the cluster refused it, or another upload replaced it",
        path.display()
    );
    let warnings = video.warnings.iter().map(|text| table::printable(text));
    warnings.fold(Error::new(Kind::Failed, message), Error::hint)
}

fn status_fields(video: &Video, status: Option<&FrameStatus>) -> serde_json::Value {
    json!({
        "video": video.id, "status": video.status, "progress_permille": video.progress_permille,
        "error": video.error, "warnings": video.warnings,
        "missing": status.map(|it| &it.missing), "bad": status.map(|it| &it.bad),
    })
}

/// The video's warnings, followed by the missing and bad frames that they only count.
fn all_warnings(of_video: &[String], status: &FrameStatus) -> Vec<String> {
    let mut warnings = of_video.to_vec();
    if !status.missing.is_empty() {
        let shown = &status.missing[..status.missing.len().min(RANGES_SHOWN)];
        let more = if shown.len() < status.missing.len() {
            " and more"
        } else {
            ""
        };
        warnings.push(format!("missing frames: {}{more}", format_ranges(shown)));
    }
    let bad = status.bad.iter();
    let bad = bad.map(|frame| format!("{}: {}", frame.filename, frame.reason));
    warnings.extend(bad.filter(|text| !of_video.contains(text)));
    warnings
}

/// Says that the sequence is ready, and prints its warnings. Fails if any of `numbers` is bad.
fn report(
    progress: &Progress,
    path: &Path,
    video: &Video,
    status: &FrameStatus,
    numbers: &[FrameNumber],
) -> Result<(), Error> {
    let (name, id) = (path.display(), video.id);
    progress.event("status", status_fields(video, Some(status)));
    progress.notice(&format!("{name} is ready as video {id}"));
    print_warnings(progress, path, &all_warnings(&video.warnings, status));
    let own = status.bad.iter();
    let own = own.filter(|frame| numbers.binary_search(&frame.number).is_ok());
    match own.count() {
        0 => Ok(()),
        count => {
            let count = table::count(count as u64, "frame");
            let message = format!("{count} of {name} can't be shown");
            Err(Error::new(Kind::Failed, message).hint("render and upload these frames again"))
        }
    }
}

#[cfg(test)]
mod tests {
    use protocol::sequence::BadFrame;

    use super::*;

    #[test]
    fn every_warning_is_printed_once() {
        let bad = |number| BadFrame {
            number,
            filename: format!("a.{number}.exr"),
            reason: "Damaged.".to_owned(),
        };
        let status = FrameStatus {
            step: 1,
            missing: vec![NumberRange { first: 3, last: 5 }],
            bad: vec![bad(1), bad(2)],
            updating: Vec::new(),
        };
        let of_video = ["The colours may be wrong.", "a.1.exr: Damaged."].map(str::to_owned);
        let all = all_warnings(&of_video, &status);
        assert_eq!(all[..2], of_video);
        assert_eq!(all[2..], ["missing frames: 3-5", "a.2.exr: Damaged."]);
    }

    #[test]
    fn only_updates_of_the_own_frames_are_waited_for() {
        let range = |first, last| NumberRange { first, last };
        let shown = Some(range(1, 20));
        assert!(are_shown(&[5, 9], shown, &[range(6, 8), range(10, 20)]));
        assert!(!are_shown(&[5, 9], shown, &[range(9, 9)]));
        assert!(!are_shown(&[5, 21], shown, &[]));
        assert!(!are_shown(&[5], None, &[]));
    }
}
