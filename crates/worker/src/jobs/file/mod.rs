//! Writes a subclip to a file, and verifies the file by reading it back.

mod audio;
mod audio_file;
pub(crate) mod copy;
mod copy_check;
mod encode;
mod hdr;
mod held;
mod located;
mod metadata;
pub mod method;
mod non_reference;
mod original_quality;
mod pieces;
pub mod pipeline;
mod pull;
mod remux;
mod seam_check;
mod sequential;
mod smart;
mod stream_copy;
mod verify;

use std::io::{Read, Seek, SeekFrom};

use container::mp4::cut::{self, Cut};
use container::mp4::excerpt::Bounds;
use container::mp4::layout::Layout;
use container::mp4::lead_in;
use container::mp4::moov::Moov;
use container::mp4::movie::{Kind, Movie};
use container::mp4::write::Brand;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::gpu::Gpu;
use protocol::media::fallback::RenderPath;
use protocol::media::manifest::Manifest;
use protocol::media::probe::Probe;
use protocol::media::timecode::Timecode;
use protocol::subclip::{Clock, Method, Mode};
use protocol::worker::{Encoder, ProxyTask, SubclipOutput, SubclipTask};

use self::pipeline::Plan;
use crate::base::pipeline::internal;
use crate::init_gstreamer;
use crate::jobs::fallback::Progress;
use crate::jobs::proxy::pipeline::pcm_track_plans;
use crate::jobs::{fallback, proxy};
use crate::source::check::Refusal;
use crate::source::original::Original;
use crate::write::output::Output;

use self::seam_check::SeamCheck;
use self::smart::Joined;

/// Renders `task` from `input` into `output`, and reports progress.
pub(crate) fn run(
    task: &SubclipTask,
    gpu: Option<&Gpu>,
    input: &str,
    filename: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Manifest, Failure> {
    match &task.output {
        _ if task.probe.is_audio() => audio_file::run(task, input, output, progress),
        SubclipOutput::Piece => pieces::render(task, input, output, progress),
        SubclipOutput::ByMode | SubclipOutput::Joined => {
            by_mode(task, gpu, input, output, progress)
        }
        SubclipOutput::Original => original_quality::run(task, input, filename, output, progress),
        SubclipOutput::Pull => pull::run(task, input, output, progress),
        SubclipOutput::Preset(proxy) => by_preset(
            task,
            ProxyTask::clone(proxy),
            input,
            filename,
            output,
            progress,
        ),
    }
}

/// Whether `task` copies all frames, and loads GStreamer itself if it needs it after all.
pub(crate) fn is_stream_copy(task: &SubclipTask) -> bool {
    let is_instant = task.output == SubclipOutput::ByMode && task.mode == Mode::Instant;
    (is_instant || task.output == SubclipOutput::Pull) && !task.probe.is_audio()
}

/// Whether all frames of `task` can be encoded as H.264. Original quality has a master codec instead.
fn allows_h264(task: &SubclipTask) -> bool {
    matches!(
        task.output,
        SubclipOutput::ByMode | SubclipOutput::Piece | SubclipOutput::Joined
    )
}

/// Encodes the frames of `task` as in `proxy`.
fn by_preset(
    task: &SubclipTask,
    mut proxy: ProxyTask,
    input: &str,
    filename: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Manifest, Failure> {
    proxy.recording.clone_from(&task.recording);
    proxy::render_range(&proxy, task.frames, input, filename, output, progress)
}

/// Renders `task` in its mode, and encodes it if a copy fails.
fn by_mode(
    task: &SubclipTask,
    gpu: Option<&Gpu>,
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Manifest, Failure> {
    let mut probe = task.probe.clone();
    if method::is_trusted(&probe) {
        probe.found.fallback = None;
    }
    // The usual parser can misread such a source without an error, so every attempt avoids it.
    let needs_recovery = task.probe.render_path() == RenderPath::Recovery;
    // After a failure on a GPU, the node tries software first. After that of a join, the catalogue
    // makes the file one job.
    let can_fall_back = gpu.is_none() && task.output == SubclipOutput::ByMode;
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
    task: &SubclipTask,
    can_copy: bool,
    gpu: Option<&Gpu>,
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Manifest, Failure> {
    if task.mode != Mode::Instant {
        init_gstreamer()?;
    } else if method::can_locate(&task.probe) {
        return stream_copy::run(task, Bounds::Hidden, input, output, progress);
    }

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
    let mut described = Manifest::default();
    let (brand, audio_tracks, written) = match (
        movie.filter(|movie| is_cut_by_index(task, movie)),
        &plan.sequential,
    ) {
        (Some(movie), _) => {
            let scratch = output.subfolder("recording")?;
            let audio = audio::synced(task, &scratch)?;
            // Files that are already open stay readable after removal.
            scratch.remove()?;
            let audio_index = audio.index();
            let audio_movie = Movie::parse(&audio_index);
            let audio_movie = audio_movie.map_err(|error| internal(&error.to_string()))?;
            let mut finish = |cut: Cut<'_>, files: Vec<Original>, progress: Progress<'_>| {
                let (mut cut, mut files) = audio.behind(cut, files, &audio_movie)?;
                let brand = copy::brand(task);
                let layout;
                (layout, described) = metadata::layout(task, input, brand, &mut cut, &mut files)?;
                copy::write_from_source(&layout, &files, &mut writer, progress)
            };
            let written = cut_video(task, &plan, &movie, source, output, progress, &mut finish)?;
            let tracks = movie.of_kind(Kind::Audio).count() + audio_movie.tracks.len();
            (copy::brand(task), tracks, written)
        }
        (None, Some(pipelines)) => {
            let written;
            (written, described) =
                sequential::run(task, &plan, pipelines, input, output, &mut writer, progress)?;
            let recorded = task.recording.as_deref();
            let recorded = recorded.map(|recording| pcm_track_plans(&recording.probe));
            let recorded = recorded.transpose()?.map_or(0, |tracks| tracks.len());
            (Brand::Mov, pipelines.audio.len() + recorded, written)
        }
        (None, None) => return Err(cannot_cut(cut::Error::Fragmented)),
    };
    let (method, seam_check) = match written {
        Written::Copy => (Method::Copy, None),
        Written::Smart(seam_check) => (Method::Smart, Some(seam_check)),
        Written::H264 => (Method::H264, None),
    };
    let manifest = Manifest {
        frames: Some(task.frames),
        subclip: Some(writer.finish("clip", copy::extension(brand))?),
        method: Some(method),
        ..described
    };
    verify::run(task, output, &manifest, audio_tracks, seam_check.as_ref())?;
    Ok(manifest)
}

/// How the video of a subclip was written.
enum Written {
    Copy,
    /// With a check of the seam at which encoded frames meet copied ones.
    Smart(SeamCheck),
    H264,
}

/// Whether the subclip is cut by the sample tables of `movie`. A video track that changes its codec
/// parameters is decoded instead, unless the mode requires a copy.
fn is_cut_by_index(task: &SubclipTask, movie: &Movie<'_>) -> bool {
    let is_mixed = movie.video().is_some_and(|video| video.entries() > 1);
    !movie.fragmented && (!is_mixed || task.mode == Mode::Instant)
}

/// Callback that writes the file for a cut, and reports its bytes. The first of the given files is the
/// source.
type Finish<'a> = &'a mut dyn FnMut(Cut<'_>, Vec<Original>, Progress<'_>) -> Result<(), Failure>;

/// Cuts the video track out of `movie` in the mode of `task`, together with its other tracks.
fn cut_video(
    task: &SubclipTask,
    plan: &Plan,
    movie: &Movie<'_>,
    source: Original,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
    finish: Finish<'_>,
) -> Result<Written, Failure> {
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
        finish(cut, vec![source], progress)?;
        return Ok(Written::Copy);
    }
    if task.output == SubclipOutput::Joined {
        let video = pieces::read(output)?;
        encode::replace_video(video, Some(cut), vec![source], finish, progress)?;
        return Ok(Written::H264);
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
            Joined::Done(seam_check) => return Ok(Written::Smart(seam_check)),
            Joined::Incompatible(file) => source = file,
        }
    }
    if !allows_h264(task) {
        return Err(cannot_cut(cut::Error::NotAtKeyframe));
    }
    encode::run(task, ladder, full_cut()?, source, output, progress, finish)?;
    Ok(Written::H264)
}

/// Converts a cut error to an input failure, which is not retried because it would fail again.
#[expect(clippy::needless_pass_by_value, reason = "it is passed to `map_err`")]
fn cannot_cut(error: cut::Error) -> Failure {
    Failure::new(
        FailureClass::Input,
        FailureCode::SubclipNotCut,
        format!("A subclip cannot be created from this file: {error}."),
        error.detail(),
    )
}

/// Timecode of the subclip's first frame.
fn start_timecode(task: &SubclipTask) -> Option<Timecode> {
    timecode_at(&task.probe, task.frames.start)
}

/// `None` if there is no timecode for the frame rate.
fn timecode_at(probe: &Probe, frame: u64) -> Option<Timecode> {
    let clock = Clock::of(probe)?;
    // The timecode track stores the nominal frame rate in one byte.
    let fits = u8::try_from(clock.start().counting().per_second()).is_ok();
    fits.then(|| clock.at(frame))
}

/// Reads the `moov` box of a file. What follows it can be truncated, as in an interrupted
/// recording.
fn read_moov(file: &mut (impl Read + Seek)) -> Result<Vec<u8>, String> {
    let to_text = |error: std::io::Error| error.to_string();
    let size_bytes = file.seek(SeekFrom::End(0)).map_err(to_text)?;
    let layout = Layout::scan(file, size_bytes).map_err(to_text)?;
    let moov = layout
        .required_moov()
        .and_then(|range| Moov::read(file, &range));
    Ok(moov.map_err(|error| error.to_string())?.bytes)
}
