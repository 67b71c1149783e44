//! Renders a video as a node does: in verified pieces, and on the next safer path after a failure.

use std::fs;
use std::path::{Path, PathBuf};

use media::verify;
use protocol::failure::Failure;
use protocol::media::manifest::Manifest;
use protocol::media::probe::Probe;
use protocol::media::{FrameRange, Resolution};
use protocol::worker::{LadderTask, Task};
use tempfile::TempDir;
use testkit_base::samples;

/// The renditions of a whole video.
pub(crate) struct Renditions {
    /// The probe after all fallbacks.
    pub(crate) probe: Probe,
    /// The manifest of each piece.
    pub(crate) manifests: Vec<Manifest>,
    /// All frames of each rendition as an MP4 file, with the passthrough rendition first.
    pub(crate) files: Vec<PathBuf>,
    pub(crate) folder: TempDir,
}

/// How a video is rendered first, if its probe allows that.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Plan {
    /// In pieces, with a passthrough rendition.
    Passthrough,
    Pieces,
    /// In one pass, as a node renders a short video.
    Whole,
}

/// Renders the video at `path` to one encoded rendition of `size`.
pub(crate) fn render(
    path: &Path,
    probe: &Probe,
    size: Resolution,
    plan: Plan,
) -> Result<Renditions, String> {
    let mut probe = probe.clone();
    let mut failures = Vec::new();
    loop {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let tasks = tasks(&probe, size, plan).into_iter();
        let pieces = tasks.map(|task| piece(path, folder.path(), task));
        let manifests = pieces.collect::<Result<Vec<_>, _>>();
        match manifests.and_then(|all| verify::seams(&all).map(|()| all)) {
            Ok(manifests) => {
                return Ok(Renditions {
                    probe,
                    files: join(folder.path(), &manifests),
                    manifests,
                    folder,
                });
            }
            Err(failure) => {
                let (code, message, detail) = (&failure.code, &failure.message, &failure.detail);
                failures.push(format!("{code}: {message} {detail}"));
                if !probe.fall_back(&failure) {
                    return Err(failures.join(", then "));
                }
            }
        }
    }
}

/// A task that encodes the whole video in one pass, to one rendition of `size`.
pub(crate) fn one_pass(probe: &Probe, size: Resolution) -> LadderTask {
    let video = &probe.video;
    let frames = FrameRange {
        start: 0,
        end: video.frames,
    };
    let renditions = vec![samples::rendition("encoded", size, 6000)];
    let gop_frames = u32::try_from(video.frame_rate.frames_in_ms(500)).expect("small");
    LadderTask {
        cells: Some(worker::jobs::thumbnails::sprites::pipeline::plan(probe)),
        ..samples::ladder_task(probe.clone(), frames, renditions, gop_frames)
    }
}

/// Plans up to three pieces of one segment each, however short the video is.
fn tasks(probe: &Probe, size: Resolution, plan: Plan) -> Vec<LadderTask> {
    let (video, web) = (&probe.video, &probe.web);
    let whole = one_pass(probe, size);
    if plan == Plan::Whole || !video.random_access {
        return vec![whole];
    }
    let is_copied = plan == Plan::Passthrough
        && web.refused.is_none()
        && web.entries.first() == Some(&0)
        && video.coded == video.display
        && !video.variable_frame_rate;
    // Sevenths rarely fall on a keyframe of the source.
    let mut cuts = [0, video.frames * 2 / 7, video.frames * 5 / 7, video.frames].to_vec();
    if is_copied {
        for cut in &mut cuts {
            let mut entries = web.entries.iter().copied().map(u64::from);
            *cut = entries.find(|it| *it >= *cut).unwrap_or(video.frames);
        }
    }
    cuts.dedup();
    let piece = |(number, ends): (u64, &[u64])| LadderTask {
        frames: FrameRange {
            start: ends[0],
            end: ends[1],
        },
        kept: is_copied.then(|| samples::rendition("copied", video.display, web.kbps)),
        cuts: vec![ends[0]],
        keys: vec![ends[0]],
        first_segment: number,
        // x264 limits B-frames in shorter GOPs, which would give pieces different parameter sets.
        gop_frames: whole.gop_frames.max(16),
        by_index: true,
        ..whole.clone()
    };
    (0..).zip(cuts.windows(2)).map(piece).collect()
}

/// Renders and verifies `task` in a subfolder of `folder`, named after its first frame.
pub(crate) fn piece(path: &Path, folder: &Path, task: LadderTask) -> Result<Manifest, Failure> {
    let folder = folder.join(task.frames.start.to_string());
    fs::create_dir(&folder).expect("writable");
    let request = samples::request(path, "holiday.mov", &folder, Task::Ladder(task));
    worker::render(&request, &mut |_| ())?;
    Ok(verify::unit(&folder, &request.task)?)
}

/// Joins consecutive results of [`piece`] to one file per rendition, as a player does.
pub(crate) fn join(folder: &Path, manifests: &[Manifest]) -> Vec<PathBuf> {
    let read = |manifest: &Manifest, name: &str| {
        let start = manifest.frames.expect("a piece has frames").start;
        fs::read(folder.join(start.to_string()).join(name)).expect("a verified file")
    };
    let mut files = Vec::new();
    for (index, track) in manifests[0].tracks.iter().enumerate() {
        let mut bytes = read(&manifests[0], &track.init.name);
        for manifest in manifests {
            for segment in &manifest.tracks[index].segments {
                bytes.extend(read(manifest, &segment.object.name));
            }
        }
        let file = folder.join(format!("{}.mp4", track.name));
        fs::write(&file, bytes).expect("writable");
        files.push(file);
    }
    files
}
