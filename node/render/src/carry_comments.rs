//! Carries unresolved comments over to the next version of a video.
//!
//! Computes frame signatures for both versions, and searches the new version for each comment's
//! frames.
//!
//! This runs on the leader, and `CarryComments` is idempotent. If the leader fails partway, it leaves
//! no state behind and the next leader starts over.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, bail};
use catalog::access::caller::Caller;
use catalog::render::generation::Generation;
use catalog::review::ReviewCommand;
use catalog::review::carry_comments::{CarriedComment, Carry, CarryComments};
use catalog::{Catalog, Command};
use coordinator::raft::Handle;
use coordinator::raft::leader_task::{self, LeaderTask, Next};
use media::hls::{manifest, names};
use node_base::runtime::blocking;
use node_storage::origin;
use pixels::shot_match::{self, MatchedRange, VideoVersion};
use pixels::signature::{Bars, Signatures};
use protocol::cluster::node_status::PauseReason;
use protocol::id::{CommentId, VideoId};
use protocol::job::Unit;
use protocol::media::manifest::{Manifest, Track, TrackKind};
use protocol::media::{FrameRange, FrameRate};
use protocol::time::Backoff;
use protocol::worker::{self, Output, Task};
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use super::process::Launcher;

/// Maximum and minimum interval between polls of the catalogue.
const TICK: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_secs(1);
/// Backoff after a failed attempt.
const RETRY_BACKOFF: Backoff = Backoff::new(TICK, Duration::from_hours(1));
/// Frames per worker run. The worker's reply has 32 bytes per frame and is limited to 1 MiB.
const PART_FRAMES: u64 = 20_000;
/// A part is decoded once it reaches this size, so that little of a video is on disk at a time.
const PART_BYTES: usize = 32 << 20;

/// The service that carries comments over to new versions.
#[derive(Debug)]
pub struct Service {
    catalog: Handle,
    origin: origin::Handle,
    launcher: Launcher,
    /// Folder for the parts that workers decode.
    scratch: PathBuf,
    /// Why rendering is paused on this node, if it is.
    rest: watch::Receiver<Option<PauseReason>>,
    /// The number of failed attempts and the time of the next one, by new version.
    failed: BTreeMap<VideoId, (u32, Instant)>,
}

/// Two versions that can be compared.
#[derive(Debug)]
struct Pair {
    carry: Carry,
    comments: Vec<(CommentId, FrameRange)>,
    old: Version,
    new: Version,
}

#[derive(Debug)]
struct Version {
    generation: Generation,
    rate: FrameRate,
    frames: u64,
}

impl LeaderTask for Service {
    type Error = Infallible;
    const NAME: &'static str = "carry comments";

    fn next(&self, _: &Handle) -> Next {
        Next::OnChange {
            pause: PAUSE,
            within: TICK,
        }
    }

    /// Carries over the comments of all versions that are ready.
    async fn step(&mut self, catalog: &Handle) -> Result<(), Infallible> {
        if self.rest.borrow().is_some() {
            return Ok(());
        }
        let pairs = catalog.read(pairs);
        for pair in pairs {
            let video = pair.carry.to;
            let tries = match self.failed.get(&video) {
                Some((_, at)) if *at > Instant::now() => continue,
                Some((tries, _)) => *tries,
                None => 0,
            };
            match self.carry(pair).await {
                Ok(()) => {
                    self.failed.remove(&video);
                }
                Err(error) => {
                    let pause = RETRY_BACKOFF.delay(tries);
                    warn!(%video, error = %format!("{error:#}"), "cannot carry over comments from the previous version yet");
                    self.failed
                        .insert(video, (tries + 1, Instant::now() + pause));
                }
            }
        }
        Ok(())
    }
}

impl Service {
    pub fn new(options: &super::Options, catalog: Handle, origin: origin::Handle) -> Self {
        let scratch = options.data_dir.join("scratch").join("notes");
        Self {
            catalog,
            origin,
            launcher: Launcher::new(options.process.clone()),
            // Make the path absolute, because workers run in a different working directory.
            scratch: std::path::absolute(&scratch).unwrap_or(scratch),
            rest: options.rest.clone(),
            failed: BTreeMap::new(),
        }
    }

    pub async fn run(self, shutdown: CancellationToken) {
        leader_task::run(self.catalog.clone(), self, shutdown).await;
    }

    async fn carry(&self, pair: Pair) -> anyhow::Result<()> {
        let Pair {
            carry,
            comments,
            old,
            new,
        } = pair;
        let mut matches = Vec::new();
        if !comments.is_empty() {
            let (old_signatures, new_signatures) = (self.read(&old).await?, self.read(&new).await?);
            let ranges: Vec<_> = comments.iter().map(|(_, at)| at.start..at.end).collect();
            let rate = |rate: FrameRate| (rate.num(), rate.den());
            let (old_rate, new_rate) = (rate(old.rate), rate(new.rate));
            let find = move || {
                let frame_signatures = |signatures, rate| VideoVersion { signatures, rate };
                match_comments(
                    frame_signatures(&old_signatures, old_rate),
                    frame_signatures(&new_signatures, new_rate),
                    &ranges,
                )
            };
            matches = blocking(find).await;
        }
        let comments = comments.into_iter().zip(matches);
        let comments = comments.map(|((from, _), matched)| CarriedComment {
            from,
            comment: CommentId::from_uuid(uuid::Uuid::now_v7()),
            is_sure: matched.as_ref().is_some_and(|matched| matched.is_sure),
            frames: matched.and_then(|matched| {
                let end = matched.frames.end.min(new.frames);
                let start = matched.frames.start;
                (start < end).then_some(FrameRange { start, end })
            }),
        });
        let comments: Vec<CarriedComment> = comments.collect();
        let (count, gone) = (
            comments.len(),
            comments
                .iter()
                .filter(|comment| comment.frames.is_none())
                .count(),
        );
        let (from, to) = (carry.from, carry.to);
        let command = ReviewCommand::CarryComments(CarryComments { from, to, comments });
        self.catalog
            .propose(Caller::Node, Command::Review(command))
            .await?;
        info!(%from, %to, notes = count, gone, "comments carried over to the next version");
        Ok(())
    }

    /// Reads the signatures of all frames from the lowest rendition.
    async fn read(&self, version: &Version) -> anyhow::Result<Signatures> {
        let generation = &version.generation;
        let (video, id) = (generation.video, generation.id);
        let object = async |name: &str, max_bytes| {
            let key = names::key(video, id, name);
            self.origin.current().get(&key, max_bytes).await
        };
        let mut frame_signatures = Signatures::default();
        let mut part = Part::default();
        for number in 0..generation.pieces.len() {
            let unit = Unit::Piece(u32::try_from(number)?);
            let text = object(&names::unit_manifest(unit), manifest::BYTES_MAX).await?;
            let manifest = manifest::parse(unit, &text)?;
            let track = lowest(&manifest).context("a piece has no video track")?;
            for segment in &track.segments {
                let frames = u64::from(segment.frames);
                let is_other = part.frames > 0 && part.init != track.init.name;
                if is_other || part.is_full(frames) {
                    frame_signatures.append(self.signatures(std::mem::take(&mut part)).await?);
                }
                if part.frames == 0 {
                    let init = object(&track.init.name, manifest::OBJECT_MAX_BYTES).await?;
                    part.bytes = init.to_vec();
                    part.init.clone_from(&track.init.name);
                }
                let bytes = object(&segment.object.name, manifest::OBJECT_MAX_BYTES).await?;
                part.bytes.extend_from_slice(&bytes);
                part.frames += frames;
            }
        }
        if part.frames > 0 {
            frame_signatures.append(self.signatures(part).await?);
        }
        Ok(frame_signatures)
    }

    /// Runs a worker to compute the frame signatures of one part of a video.
    async fn signatures(&self, part: Part) -> anyhow::Result<Signatures> {
        let file = self.scratch.join("part.mp4");
        let (folder, path) = (self.scratch.clone(), file.clone());
        let write = move || {
            std::fs::create_dir_all(folder)?;
            std::fs::write(path, part.bytes)
        };
        blocking(write)
            .await
            .context("cannot write a video segment")?;

        let nowhere = Path::new("");
        let run = self.launcher.run_task(Task::Signatures, &file, nowhere);
        let end = run.await;
        drop(blocking(move || std::fs::remove_file(file)).await);

        let Output::Signatures(read) = end? else {
            bail!("the worker returned an unexpected result");
        };
        Ok(parsed(&read))
    }
}

/// Finds each comment's frames in `new`. Between two stills, every comment is kept, because shot
/// matching needs several frames. Its position is certain only if the images look the same.
fn match_comments(
    old: VideoVersion<'_>,
    new: VideoVersion<'_>,
    comments: &[Range<u64>],
) -> Vec<Option<MatchedRange>> {
    let (before, after) = (&old.signatures.frames, &new.signatures.frames);
    if before.len() != 1 || after.len() != 1 {
        return shot_match::match_ranges(old, new, comments);
    }
    let matched = MatchedRange {
        frames: 0..1,
        is_sure: before == after,
    };
    vec![Some(matched); comments.len()]
}

/// An init segment followed by media segments of the same rendition.
#[derive(Debug, Default)]
struct Part {
    init: String,
    bytes: Vec<u8>,
    frames: u64,
}

impl Part {
    fn is_full(&self, next: u64) -> bool {
        self.frames > 0 && (self.frames + next > PART_FRAMES || self.bytes.len() >= PART_BYTES)
    }
}

fn parsed(read: &worker::Signatures) -> Signatures {
    let (frames, _) = read.frames.as_chunks();
    let bars = read.bars.map(|[top, bottom, left, right]| Bars {
        top,
        bottom,
        left,
        right,
    });
    Signatures {
        frames: frames.to_vec(),
        bars,
    }
}

/// The smallest H.264 rendition that has all frames.
fn lowest(manifest: &Manifest) -> Option<&Track> {
    let all = manifest.tracks.iter().map(Track::frames).max()?;
    let of_h264 = |track: &&Track| track.codec.starts_with("avc");
    let tracks = manifest.tracks.iter().filter(of_h264);
    let whole = tracks.filter(|track| track.frames() == all);
    whole.min_by_key(|track| match &track.kind {
        TrackKind::Video { resolution, .. } => resolution.height,
        TrackKind::Audio { .. } => u32::MAX,
    })
}

/// The pairs of versions that have comments to carry over and are both rendered.
fn pairs(catalog: &Catalog) -> Vec<Pair> {
    let version = |id: VideoId| {
        let video = catalog.video(id)?;
        let track = &video.probe.as_deref()?.video;
        Some(Version {
            generation: (**catalog.generation(video.published?)?).clone(),
            rate: track.frame_rate,
            frames: track.frames,
        })
    };
    let pair = |carry: &Carry| {
        let comments = catalog.comments_to_carry(carry);
        Some(Pair {
            comments: comments
                .map(|comment| (comment.id, comment.frames))
                .collect(),
            old: version(carry.from)?,
            new: version(carry.to)?,
            carry: carry.clone(),
        })
    };
    catalog.waiting_carries().filter_map(pair).collect()
}

#[cfg(test)]
mod tests {
    use super::{MatchedRange, Signatures, VideoVersion, match_comments};

    #[test]
    fn comments_on_a_still_are_carried_to_the_next_still() {
        let still = |brightness: u8| Signatures {
            frames: vec![std::array::from_fn(|_| brightness)],
            bars: None,
        };
        let (first, brighter) = (still(100), still(110));
        for (next, is_sure) in [(&first, true), (&brighter, false)] {
            let [old, new] = [&first, next].map(|signatures| VideoVersion {
                signatures,
                rate: (1, 1),
            });
            let matched = Some(MatchedRange {
                frames: 0..1,
                is_sure,
            });
            let matches = match_comments(old, new, &[0..1, 0..1]);
            assert_eq!(matches, vec![matched; 2]);
        }
    }
}
