//! Checks the frames of a sequence, and sends the new and changed ones in packs.

use std::fs::File;
use std::io::{self, Seek as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use api_types::library::sequence::{FrameFile, OpenedSequence};
use api_types::library::video::Video;
use futures::{StreamExt as _, TryStreamExt as _};
use node_base::checksum_files::{self, ChecksumEntry};
use node_base::runtime::blocking;
use node_base::upload_client::Source;
use protocol::id::{BlobHash, VideoId};
use protocol::safety::SafetyState;
use protocol::sequence::complete::{self, Completeness};
use protocol::sequence::{FILE_MAX_BYTES, FrameNumber, NumberRange};
use serde_json::json;

use super::Sequences;
use super::find::Shot;
use super::planned::ShotPlan;
use super::settle::Settled;
use crate::access::login;
use crate::client::Client;
use crate::library::sequence::frames;
use crate::progress::{Bars, Progress};
use crate::upload::failures::Failures;
use crate::upload::{checksum_error, reported, send as file};
use crate::{Error, table};

/// Size at which a pack takes no further frame.
const PACK_BYTES: u64 = 256 << 20;
/// Approximate size of a frame's header and padding in a pack.
const OVERHEAD_BYTES: u64 = 1024;
/// One pack is hashed or verified while the other is sent.
const PACKS_AT_ONCE: usize = 2;

/// A complete frame on this machine.
#[derive(Debug)]
pub(super) struct Frame {
    pub(super) number: FrameNumber,
    size_bytes: u64,
    pub(super) blake3: BlobHash,
    ends_in_zeros: bool,
}

impl Frame {
    /// Whether `files`, which are in ascending order, have this frame with the same content.
    pub(super) fn is_in(&self, files: &[FrameFile]) -> bool {
        let found = files.binary_search_by_key(&self.number, |file| file.number);
        found.is_ok_and(|at| {
            files[at].size_bytes == self.size_bytes
                && files[at].blake3 == Some(self.blake3.to_string())
        })
    }
}

/// The result of sending frames.
#[derive(Debug, Default)]
pub(super) struct Sent {
    /// The new and the unchanged frames, in ascending order.
    pub(super) frames: Vec<Frame>,
    pub(super) new_frames: u64,
    pub(super) skipped: u64,
    /// Whether a frame was skipped because it doesn't match a checksum file.
    pub(super) has_mismatch: bool,
}

/// Why a frame is not uploaded.
#[derive(Debug)]
enum Skipped {
    Incomplete,
    NotAnImage,
    TooLarge,
    Unreadable(io::Error),
    Mismatch(Error),
}

impl From<io::Error> for Skipped {
    fn from(error: io::Error) -> Self {
        Self::Unreadable(error)
    }
}

impl Skipped {
    fn report(&self, bars: &Bars, path: &Path) {
        let (reason, text) = match self {
            Self::Incomplete => {
                let text = "it is incomplete, and may still be rendering";
                ("incomplete", text.to_owned())
            }
            Self::NotAnImage => {
                let text = "it is not an EXR, DPX, PNG, TIFF or JPEG image";
                ("not_an_image", text.to_owned())
            }
            Self::TooLarge => {
                let text = format!("it is larger than {} GiB", FILE_MAX_BYTES >> 30);
                ("too_large", text)
            }
            Self::Unreadable(error) => ("unreadable", format!("it can't be read ({error})")),
            Self::Mismatch(error) => {
                Failures::default().report(bars, path, error, 1);
                return;
            }
        };
        let message = format!("{} was skipped: {text}", path.display());
        let path = path.to_string_lossy();
        let fields = json!({ "path": path, "reason": reason, "message": message });
        bars.report(&message, "skipped", fields);
    }
}

pub(super) async fn send(
    all: &Sequences<'_>,
    bars: &Bars,
    plan: &ShotPlan,
    opened: &OpenedSequence,
) -> Result<Sent, Error> {
    let shot = &plan.shot;
    let video = opened.video;
    let stored = if plan.planned.video == Some(video) || opened.is_new {
        plan.stored.clone()
    } else {
        // The plan didn't know this sequence: it was made locally, or before another upload began.
        // If the list is unavailable, all frames are sent. That is slower, but has the same result.
        let listed = Box::pin(stored(all.client, shot, video)).await;
        listed.unwrap_or_default()
    };

    let owned = shot.clone();
    let batches = blocking(move || {
        let size = |number| owned.frame(number).metadata().map_or(0, |it| it.len());
        batches(owned.numbers.iter().map(|&number| (number, size(number))))
    });
    let mut packs = futures::stream::iter(batches.await)
        .map(|numbers| Box::pin(send_batch(all, bars, plan, video, numbers, &stored)))
        .buffered(PACKS_AT_ONCE);
    let mut sent = Sent::default();
    while let Some(batch) = packs.try_next().await? {
        sent.frames.extend(batch.frames);
        sent.new_frames += batch.new_frames;
        sent.skipped += batch.skipped;
        sent.has_mismatch |= batch.has_mismatch;
    }
    let (path, unchanged) = (shot.path(), sent.frames.len() as u64 - sent.new_frames);
    bars.event(
        "sequence",
        json!({
            "path": path.to_string_lossy(), "video": video, "pattern": shot.pattern.to_string(),
            "is_new": opened.is_new, "sent_frames": sent.new_frames,
            "unchanged_frames": unchanged, "skipped_frames": sent.skipped,
        }),
    );
    if let Some(frame) = sent.frames.iter().find(|frame| frame.ends_in_zeros) {
        bars.warn(&format!(
            "Warning: {} ends in zeros, so it is black at the bottom or only partly written. If frames were still being written, run the command again.",
            shot.frame(frame.number).display()
        ));
    }
    // With `--json`, the event above says the same.
    if !sent.frames.is_empty() && !bars.is_json() {
        bars.say(&format!(
            "{} was uploaded as video {video}: {} sent, {unchanged} unchanged",
            path.display(),
            table::count(sent.new_frames, "frame"),
        ));
    }
    Ok(sent)
}

/// The files that the cluster has in the range of `shot`.
async fn stored(client: &Client, shot: &Shot, id: VideoId) -> Option<Vec<FrameFile>> {
    let video: Video = client.fetch(&format!("/videos/{id}"), &[]).await.ok()?;
    // Frames that are lost are still listed, and have to be sent again.
    if video
        .original
        .is_some_and(|it| it.state == SafetyState::Lost)
    {
        return None;
    }
    let (first, last) = (*shot.numbers.first()?, *shot.numbers.last()?);
    let files = frames::list(client, id, NumberRange { first, last });
    files.await.ok()
}

/// Splits frames, which are given with their sizes, into packs.
fn batches(frames: impl Iterator<Item = (FrameNumber, u64)>) -> Vec<Vec<FrameNumber>> {
    let (mut batches, mut total_bytes) = (Vec::<Vec<FrameNumber>>::new(), 0);
    for (number, size_bytes) in frames {
        let size_bytes = size_bytes + OVERHEAD_BYTES;
        total_bytes += size_bytes;
        if let Some(batch) = batches.last_mut().filter(|_| total_bytes <= PACK_BYTES) {
            batch.push(number);
        } else {
            batches.push(vec![number]);
            total_bytes = size_bytes;
        }
    }
    batches
}

/// The values that a frame is compared with.
#[derive(Debug)]
struct Checks {
    checksum: Option<ChecksumEntry>,
    /// The stored frame that the plan found equal to it, which saves hashing it again.
    stored: Option<FrameFile>,
    settled: Arc<Settled>,
}

/// Checks and hashes a frame. Blocks on the disk.
fn read(path: &Path, number: FrameNumber, checks: Checks) -> Result<Frame, Skipped> {
    // Opening a named pipe would block.
    let metadata = path.metadata()?;
    if !metadata.is_file() {
        return Err(Skipped::NotAnImage);
    }
    if metadata.len() > FILE_MAX_BYTES {
        return Err(Skipped::TooLarge);
    }
    let mut file = File::open(path)?;
    if let Some(checksum) = &checks.checksum {
        let compared = checksum_files::compare(path, checksum);
        compared.map_err(|error| Skipped::Mismatch(checksum_error(path, &error)))?;
    }
    match complete::check(&mut file)? {
        Completeness::Complete => {}
        Completeness::Incomplete => return Err(Skipped::Incomplete),
        Completeness::OtherFormat => return Err(Skipped::NotAnImage),
    }
    let ends_in_zeros = complete::ends_in_zeros(&mut file)?;

    if let Some(stored) = checks.stored
        && stored.size_bytes == metadata.len()
        && let Some(Ok(hash)) = stored.blake3.as_deref().map(str::parse::<BlobHash>)
    {
        return Ok(Frame {
            number,
            size_bytes: stored.size_bytes,
            blake3: hash,
            ends_in_zeros,
        });
    }

    file.rewind()?;
    let hash = BlobHash::of_reader(&mut file)?;
    let size_bytes = file.stream_position()?;
    if !checks.settled.accepts(path, hash, ends_in_zeros) {
        return Err(Skipped::Incomplete);
    }

    Ok(Frame {
        number,
        size_bytes,
        blake3: hash,
        ends_in_zeros,
    })
}

/// Sends those of the frames `numbers` that are complete and not `stored`, as one pack.
async fn send_batch(
    all: &Sequences<'_>,
    bars: &Bars,
    plan: &ShotPlan,
    video: VideoId,
    numbers: Vec<FrameNumber>,
    stored: &[FrameFile],
) -> Result<Sent, Error> {
    let shot = &plan.shot;
    let mut sent = Sent::default();
    for number in numbers {
        let path = shot.frame(number);
        let checks = Checks {
            checksum: plan.checksums.get(&number).cloned(),
            stored: plan.stored_frame(number).cloned(),
            settled: Arc::clone(&all.settled),
        };
        match blocking(move || read(&path, number, checks)).await {
            Ok(frame) => sent.frames.push(frame),
            Err(reason) => {
                reason.report(bars, &shot.frame(number));
                sent.skipped += 1;
                sent.has_mismatch |= matches!(reason, Skipped::Mismatch(_));
            }
        }
    }
    let new = sent.frames.iter().filter(|frame| !frame.is_in(stored));
    let files: Vec<PathBuf> = new.map(|frame| shot.frame(frame.number)).collect();
    sent.new_frames = files.len() as u64;
    let pack = if files.is_empty() {
        None
    } else {
        let source = blocking(move || Source::open_pack(video, &files)).await;
        let mut source = source.map_err(|error| reported(&error))?;
        (source.secret, source.project) = (login::token(all.shared), all.project);
        let name = source.filename().trim_end_matches(".tar");
        let progress = Progress::new(bars, &shot.path(), name, source.size_bytes());
        let result = file::send(all.nodes, &Arc::new(source), &progress).await;
        progress.clear();
        Some(result?)
    };
    for frame in &sent.frames {
        let pack = pack.as_ref().filter(|_| !frame.is_in(stored));
        let path = shot.frame(frame.number);
        let fields = json!({
            "path": path.to_string_lossy(), "video": video, "frame_number": frame.number,
            "blake3": frame.blake3, "size_bytes": frame.size_bytes, "was_there": pack.is_none(),
            "was_sent": pack.is_some(), "node": pack.map(|it| &it.node.outlook.node),
            "hash_list": null, "card": null, "is_video": true,
            "storage": pack.map(|it| &it.finished.storage),
        });
        bars.event("uploaded", fields);
    }
    Ok(sent)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pack_exceeds_the_limit_only_for_a_single_frame() {
        let sizes = [100_u64, 100, 100, 300, 1, 1].map(|mib| mib << 20);
        let packs = batches((1..).zip(sizes));
        assert_eq!(packs, [vec![1, 2], vec![3], vec![4], vec![5, 6]]);
    }

    #[test]
    fn a_frame_is_unchanged_only_with_the_same_number_and_hash() {
        let frame = Frame {
            number: 7,
            size_bytes: 3,
            blake3: BlobHash::of(b"a"),
            ends_in_zeros: false,
        };
        let is_in = |number, blake3: Option<&str>| {
            frame.is_in(&[FrameFile {
                number,
                filename: String::new(),
                size_bytes: 3,
                blake3: blake3.map(|content| BlobHash::of(content.as_bytes()).to_string()),
            }])
        };
        assert!(is_in(7, Some("a")));
        assert!(!is_in(8, Some("a")) && !is_in(7, Some("b")) && !is_in(7, None));
    }
}
