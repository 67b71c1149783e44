//! Subclips of files without a frame index: MXF, Matroska, MPEG streams, fragmented MP4.
//!
//! The video is remuxed to a temporary MOV file, or encoded directly from the source. Audio is
//! always decoded, because packets in such files have no sample-accurate position.

use protocol::failure::Failure;
use protocol::subclip::Mode;
use protocol::worker::ClipTask;

use super::remux::{self, Remuxed};
use super::seam_check::SeamCheck;
use super::{cannot_cut, copy, cut_video, encode, part};
use crate::audio::file_tracks::ExportAudio;
use crate::container::mp4::cut::{self, Cut};
use crate::container::mp4::movie::Movie;
use crate::container::mp4::write::{Brand, FileLayout};
use crate::input::Input;
use crate::input::check::Refusal;
use crate::input::original::Original;
use crate::output::{Output, Stream};
use crate::pipeline::internal;
use crate::subclip::pipeline::{Encode, Plan, SequentialRead};
use crate::{init_gstreamer, ladder};

/// Folder for temporary files.
const SCRATCH: &str = "stream";

/// Writes the subclip to `writer`. Returns a check of the seam if encoded frames meet copied ones.
pub(super) fn run(
    task: &ClipTask,
    plan: &Plan,
    pipelines: &SequentialRead,
    input: &str,
    output: &Output,
    writer: &mut Stream,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Option<SeamCheck>, Failure> {
    init_gstreamer()?;
    let scratch = output.subfolder(SCRATCH)?;
    let imported = match (task.mode, &pipelines.remux) {
        (Mode::Smart | Mode::Instant, Some(pipeline)) => {
            remux::video(task, pipeline, input, &scratch, progress)?
        }
        _ => None,
    };
    let audio = decode_audio(task, pipelines, input, &scratch)?;
    let audio_index = audio.index();
    let audio_movie = Movie::parse(&audio_index).map_err(|error| internal(&error.to_string()))?;
    let mut finish = |cut: Cut<'_>, files: Vec<Original>| {
        let (cut, files) = audio.behind(without_audio(cut), files, &audio_movie)?;
        let start = copy::timecode_start(task);
        let layout = FileLayout::of(&cut, Brand::Mov, start).map_err(cannot_cut)?;
        copy::write(&layout, &files, writer, &mut |_, _| ())
    };
    let seam_check = if let Some(imported) = imported {
        let Remuxed { file, moov, task } = imported;
        let movie = Movie::parse(&moov).map_err(|error| internal(&error.to_string()))?;
        cut_video(
            &task,
            plan,
            &movie,
            file.into(),
            output,
            progress,
            &mut finish,
        )?
    } else {
        let ladder = pipelines
            .encode
            .as_ref()
            .ok_or_else(|| cannot_cut(cut::Error::NoStart))?;
        let ladder = ladder_for_range(ladder, task);
        let folder = output.subfolder(encode::SCRATCH)?;
        let Encode { task, pipeline } = &ladder;
        let (manifest, _) =
            ladder::run_pipeline(task, pipeline, input, &folder, progress, false, &[])?;
        let encoded = manifest.tracks.into_iter().next();
        let encoded = encoded.ok_or_else(|| internal("no rendition was encoded"))?;
        let unreadable = |error: std::io::Error| Refusal::Unreadable.with_detail(error.to_string());
        let source = Original::open(input).map_err(unreadable)?;
        encode::replace_video(&encoded, None, vec![source], &folder, &mut finish)?;
        folder.remove()?;
        None
    };
    scratch.remove()?;
    Ok(seam_check)
}

/// Adapts `ladder` to the range of `task`, for a pipeline that reads the source itself.
fn ladder_for_range(ladder: &Encode, task: &ClipTask) -> Encode {
    let mut ladder = ladder.clone();
    ladder.task.frames = task.frames;
    ladder.task.probe.clone_from(&task.probe);
    ladder.task.by_index = task.probe.video.random_access;
    // Count keyframes from the in point, because the encoder ignores a keyframe request that
    // closely follows another.
    let step = usize::try_from(ladder.task.gop_frames.max(1)).unwrap_or(usize::MAX);
    ladder.task.keys = (task.frames.start..task.frames.end).step_by(step).collect();
    ladder.task.cuts.clone_from(&ladder.task.keys);
    ladder
}

/// Decodes the subclip's range from every audio track of the file and of its synced audio
/// recording.
fn decode_audio(
    task: &ClipTask,
    pipelines: &SequentialRead,
    input: &str,
    scratch: &Output,
) -> Result<ExportAudio, Failure> {
    let mut audio = ExportAudio::default();
    let input = Input::new(input, &task.probe);
    for track in &pipelines.audio {
        audio.add(track, input, 0, part(task), scratch)?;
    }
    if let Some(recording) = &task.recording {
        audio.add_recording(recording, part(task), scratch)?;
    }
    Ok(audio)
}

/// Removes every track of `cut` except the video track.
fn without_audio(mut cut: Cut<'_>) -> Cut<'_> {
    let main_video = cut.tracks.swap_remove(cut.main_video);
    cut.tracks = vec![main_video];
    cut.main_video = 0;
    cut
}
