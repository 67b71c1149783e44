//! Writes a subclip to a file, and verifies the file by reading it back.

mod audio_file;
pub(crate) mod copy;
mod copy_check;
mod encode;
mod hdr;
mod held;
mod non_reference;
pub mod pipeline;
mod remux;
mod seam_check;
mod sequential;
mod smart;

use std::io::{Read, Seek, SeekFrom};

use protocol::failure::{Failure, FailureClass};
use protocol::gpu::Gpu;
use protocol::media::binary::read_array;
use protocol::media::fallback::RenderPath;
use protocol::media::manifest::{Manifest, Object};
use protocol::media::timecode::Timecode;
use protocol::subclip::{Clock, Mode};
use protocol::worker::{ClipTask, Encoder};

use self::pipeline::Plan;
use super::init_gstreamer;
use super::output::Output;
use super::pipeline::internal;
use super::proxy::pipeline::pcm_track_plans;
use crate::audio::file_tracks::{ExportAudio, Part};
use crate::container::mp4::cut::{self, Cut};
use crate::container::mp4::layout::Layout;
use crate::container::mp4::lead_in;
use crate::container::mp4::moov::Moov;
use crate::container::mp4::movie::{Kind, Movie};
use crate::container::mp4::samples::Presentation;
use crate::container::mp4::write::Brand;
use crate::fallback;
use crate::input::check::Refusal;
use crate::input::original::Original;
use crate::ladder::decoding::has_references;

use self::seam_check::SeamCheck;
use self::smart::Joined;

/// Renders `task` from `input` into `output`, and reports progress.
pub(super) fn run(
    task: &ClipTask,
    gpu: Option<&Gpu>,
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Manifest, Failure> {
    if task.probe.is_audio() {
        return audio_file::run(task, input, output, progress);
    }
    let mut probe = task.probe.clone();
    // A copy can still be right if the video only lost frames, or failed passthrough.
    let is_always_exact = probe.has_sample_index() && !has_references(&probe);
    if is_always_exact || probe.render_path() < RenderPath::OnePass {
        probe.found.fallback = None;
    }
    // The usual parser can misread such a source without an error, so every attempt avoids it.
    let needs_recovery = task.probe.render_path() == RenderPath::Recovery;
    // After a failure on a GPU, the node tries software first.
    let can_fall_back = gpu.is_none();
    fallback::run(probe, can_fall_back, output, progress, |probe, progress| {
        let mut task = task.clone();
        if !needs_recovery {
            task.probe.clone_from(probe);
        }
        let can_copy = probe.render_path() == RenderPath::Copy;
        if !can_copy {
            task.mode = Mode::Encode;
            task.encoder.get_or_insert(Encoder::X264);
        }
        render(&held::adapt(&task), can_copy, gpu, input, output, progress)
    })
}

fn render(
    task: &ClipTask,
    can_copy: bool,
    gpu: Option<&Gpu>,
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Manifest, Failure> {
    let unreadable = |error: std::io::Error| Refusal::Unreadable.with_detail(error.to_string());
    let mut source = Original::open(input).map_err(unreadable)?;
    let plan = pipeline::plan(task, gpu)?;
    let moov = match task.probe.container.as_str() {
        "mp4" | "mov" if can_copy && task.probe.video.held_frames == 0 => {
            Some(read_moov(&mut source).map_err(|error| Refusal::Damaged.with_detail(error))?)
        }
        _ => None,
    };
    let movie = moov.as_deref().map(Movie::parse).transpose();
    let movie = movie.map_err(|error| Refusal::Damaged.with_detail(error.to_string()))?;
    let movie = movie.map(|movie| lead_in::hidden(movie, task.probe.found.lead_in.media_time));
    let mut writer = output.stream()?;
    let (brand, audio_tracks, seam) = match (
        movie.filter(|movie| is_cut_by_index(task, movie)),
        &plan.sequential,
    ) {
        (Some(movie), _) => {
            let audio = synced_audio(task, output)?;
            let audio_index = audio.index();
            let audio_movie = Movie::parse(&audio_index);
            let audio_movie = audio_movie.map_err(|error| internal(&error.to_string()))?;
            let mut finish = |cut: Cut<'_>, files: Vec<Original>| {
                let (cut, files) = audio.behind(cut, files, &audio_movie)?;
                let layout = copy::layout(task, &cut).map_err(cannot_cut)?;
                copy::write(&layout, &files, &mut writer, &mut |_, _| ())
            };
            let seam = cut_video(task, &plan, &movie, source, output, progress, &mut finish)?;
            let tracks = movie.of_kind(Kind::Audio).count() + audio_movie.tracks.len();
            (copy::brand(task), tracks, seam)
        }
        (None, Some(pipelines)) => {
            let seam =
                sequential::run(task, &plan, pipelines, input, output, &mut writer, progress)?;
            let recorded = task.recording.as_deref();
            let recorded = recorded.map(|recording| pcm_track_plans(&recording.probe));
            let recorded = recorded.transpose()?.map_or(0, |tracks| tracks.len());
            (Brand::Mov, pipelines.audio.len() + recorded, seam)
        }
        (None, None) => return Err(cannot_cut(cut::Error::Fragmented)),
    };
    let clip = writer.finish("clip", copy::extension(brand))?;
    verify(task, output, &clip, audio_tracks, seam.as_ref())?;
    Ok(Manifest {
        frames: Some(task.frames),
        clip: Some(clip),
        ..Manifest::default()
    })
}

/// Decodes the tracks of the audio recording that is synced to the video, if there is one.
fn synced_audio(task: &ClipTask, output: &Output) -> Result<ExportAudio, Failure> {
    let mut audio = ExportAudio::default();
    if let Some(recording) = &task.recording {
        init_gstreamer()?;
        let scratch = output.subfolder("recording")?;
        audio.add_recording(recording, part(task), &scratch)?;
        // Files that are already open stay readable after removal.
        scratch.remove()?;
    }
    Ok(audio)
}

/// Whether the subclip is cut by the sample tables of `movie`. A video track that changes its codec
/// parameters is decoded instead, unless the mode requires a copy.
fn is_cut_by_index(task: &ClipTask, movie: &Movie<'_>) -> bool {
    let is_mixed = movie.video().is_some_and(|video| video.entries() > 1);
    !movie.fragmented && (!is_mixed || task.mode == Mode::Instant)
}

fn part(task: &ClipTask) -> Part {
    Part {
        frames: task.frames,
        rate: task.probe.video.frame_rate,
    }
}

/// Callback that writes the file for a cut. The first of the given files is the source.
type Finish<'a> = &'a mut dyn FnMut(Cut<'_>, Vec<Original>) -> Result<(), Failure>;

/// Cuts the video track out of `movie` in the mode of `task`, together with its other tracks.
/// Returns a check of the seam if encoded frames meet copied ones.
fn cut_video(
    task: &ClipTask,
    plan: &Plan,
    movie: &Movie<'_>,
    source: Original,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
    finish: Finish<'_>,
) -> Result<Option<SeamCheck>, Failure> {
    let video = &task.probe.video;
    let full_cut = || {
        let cut = if video.variable_frame_rate {
            Cut::conformed(
                movie,
                task.probe.source_frames(),
                video.frame_rate,
                task.frames,
            )
        } else {
            Cut::of(movie, video.frames, task.frames)
        };
        cut.map_err(cannot_cut)
    };
    let cut = full_cut()?;
    copy_check::run(&cut, &video.codec, &source)?;
    let is_copy = match task.mode {
        Mode::Instant => true,
        Mode::Smart => cut.begins_with_key && smart::starts_with_idr(&cut, &source)?,
        Mode::Encode => false,
    };
    if is_copy {
        finish(cut, vec![source])?;
        return Ok(None);
    }
    let ladder = plan.encode.as_ref();
    let ladder = ladder.ok_or_else(|| internal("the task has no encoder"))?;
    let plan = match task.mode {
        Mode::Smart => smart::plan(task, ladder, movie, &source)?,
        _ => None,
    };
    let mut source = source;
    if let Some(plan) = plan {
        match smart::run(&plan, cut, source, output, progress, finish)? {
            Joined::Done(seam_check) => return Ok(Some(seam_check)),
            Joined::Incompatible(file) => source = file,
        }
    }
    encode::run(task, ladder, full_cut()?, source, output, progress, finish)?;
    Ok(None)
}

/// Converts a cut error to an input failure, which is not retried because it would fail again.
fn cannot_cut(error: cut::Error) -> Failure {
    Failure::new(
        FailureClass::Input,
        "clip_not_cut",
        format!("A subclip cannot be created from this file: {error}."),
        "",
    )
}

/// Timecode of the subclip's first frame; `None` if there is no timecode for the frame rate.
fn start_timecode(task: &ClipTask) -> Option<Timecode> {
    let clock = Clock::of(&task.probe)?;
    // The timecode track stores the nominal frame rate in one byte.
    let fits = u8::try_from(clock.start().counting().per_second()).is_ok();
    fits.then(|| clock.at(task.frames.start))
}

/// Reads the `moov` box of a file. What follows it can be truncated, as in an interrupted
/// recording.
fn read_moov(file: &mut (impl Read + Seek)) -> Result<Vec<u8>, String> {
    let to_text = |error: std::io::Error| error.to_string();
    let size_bytes = file.seek(SeekFrom::End(0)).map_err(to_text)?;
    let layout = Layout::scan(file, size_bytes).map_err(to_text)?;
    let range = layout.moov.ok_or("there is no moov box")?;
    let moov = Moov::read(file, &range).map_err(to_text)?;
    Ok(moov.ok_or("the moov box is too large")?.bytes)
}

/// Checks that the written file has the requested number of frames, the right timecode and every
/// audio track, and that no sample is beyond its end.
fn verify(
    task: &ClipTask,
    output: &Output,
    clip: &Object,
    audio_tracks: usize,
    seam_check: Option<&SeamCheck>,
) -> Result<(), Failure> {
    let mut file = output.open(clip)?;
    let moov = read_moov(&mut file).map_err(|what| mismatch(&what))?;
    let movie = Movie::parse(&moov).map_err(|error| mismatch(&error.to_string()))?;
    let video = movie.video();
    let video = video.ok_or_else(|| mismatch("it has no video track"))?;
    let shown = Presentation::of(video, movie.timescale);
    let shown = shown.map_err(|error| mismatch(&error.to_string()))?;
    let (found, expected) = (shown.starts.len() as u64, task.frames.len());
    // At a variable rate, accept any non-zero frame count. The frames are copied with their own
    // timestamps, so their number differs from that at the constant rate.
    let fits = task.probe.video.variable_frame_rate && found > 0;
    if found != expected && !fits {
        return Err(mismatch(&format!(
            "it has {found} frames instead of {expected}"
        )));
    }
    let begins = shown.starts.first().copied().unwrap_or(0);
    if begins != 0 {
        return Err(mismatch(&format!(
            "its first frame starts at tick {begins} instead of 0"
        )));
    }
    let (found, expected) = (movie.of_kind(Kind::Audio).count(), audio_tracks);
    if found != expected {
        return Err(mismatch(&format!(
            "it has {found} audio tracks instead of {expected}"
        )));
    }
    if movie.data_end() > clip.size_bytes {
        return Err(mismatch("its index points past the end of the file"));
    }
    if let Some(start) = start_timecode(task) {
        let track = movie.timecode_of(video);
        let entry = track.and_then(|track| Some((track.timecode?, track.samples.first_offset()?)));
        let (entry, offset) = entry.ok_or_else(|| mismatch("it has no timecode"))?;
        let sample = read_array(&mut file, offset).map_err(|error| mismatch(&error.to_string()))?;
        let frame = u32::from_be_bytes(sample);
        if frame != start.frame() || entry.drop_frame != start.counting().is_drop_frame() {
            return Err(mismatch(&format!("its timecode is not {start}")));
        }
    }
    match seam_check {
        Some(seam_check) => seam_check.check(video, &file),
        None => Ok(()),
    }
}

fn mismatch(what: &str) -> Failure {
    Failure::new(
        FailureClass::Verification,
        "clip_mismatch",
        format!("The subclip does not match its source: {what}."),
        "",
    )
}
