//! Pure: builds the tasks that write one file: a subclip, a pulled file or a proxy, or a piece
//! of one.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use catalog::Catalog;
use catalog::library::video::Video;
use catalog::render::generation::Generation;
use media::interchange::reel;
use protocol::failure::Failure;
use protocol::id::GenerationId;
use protocol::job::Unit;
use protocol::media::probe::Probe;
use protocol::preset::{Lut, Preset};
use protocol::subclip::{Clock, Mode};
use protocol::worker::{FileStep, ProxyTask, Recording, SubclipOutput, SubclipTask, Task};

use super::{Resources, missing, no_encoder};
use crate::colour_transform;

/// Builds the task for the file of a subclip, or for a pulled file.
pub(super) fn subclip(
    catalog: &Catalog,
    video: &Video,
    generation: &Generation,
    resources: &Resources,
) -> Result<Task, Failure> {
    let keeps_metadata = generation.counts_as_original && catalog.level().copies_metadata();
    let mut probe = probe_of(video)?.clone();
    // The reel is in the timecode track, which stores the nominal frame rate in one byte.
    let rate = Clock::of(&probe).map(|clock| clock.start().counting().per_second());
    if keeps_metadata && probe.reel.is_none() && rate.is_some_and(|rate| rate <= 255) {
        probe.reel = Some(reel::for_copy(&video.filename)).filter(|reel| !reel.is_empty());
    }

    let frames = generation.pieces.first();
    let frames = *frames.ok_or_else(|| missing("its range"))?;
    let preset = catalog.preset_of_generation(generation.id);
    let subclip = catalog.subclip_of_generation(generation.id);
    let is_pull = generation.pull.is_some();
    let is_join = catalog.pieces_of(generation.id).is_some();

    let (output, mode) = if let Some(preset) = preset {
        let mut task = with_preset(catalog, video, preset, is_join, resources)?;
        task.probe.reel.clone_from(&probe.reel);
        (SubclipOutput::Preset(Box::new(task)), Mode::Encode)
    } else if is_join {
        (SubclipOutput::Joined, Mode::Encode)
    } else if is_pull {
        (SubclipOutput::Pull, Mode::Instant)
    } else if subclip.is_some_and(|it| it.has_original_quality()) {
        (SubclipOutput::Original, Mode::Smart)
    } else {
        (SubclipOutput::ByMode, mode_of(catalog, video, generation)?)
    };
    let encoder = match (&output, mode) {
        (SubclipOutput::Preset(_), _) | (_, Mode::Instant) => None,
        _ => Some(resources.encoder.ok_or_else(no_encoder)?),
    };

    // A timeline conforms to a pulled file only if that has the original's audio tracks.
    let has_synced_audio = !is_pull || preset.is_some_and(|preset| preset.synced_audio);
    Ok(Task::Subclip(SubclipTask {
        probe,
        recording: recording(catalog, video).filter(|_| has_synced_audio),
        size_bytes: match video.sequence() {
            Some(_) => video.media_bytes(),
            None => catalog.size_of_sources(video),
        },
        frames,
        mode,
        output,
        encoder,
        threads: resources.budget.threads,
        keeps_metadata,
    }))
}

pub(crate) fn proxy(
    catalog: &Catalog,
    video: &Video,
    generation: GenerationId,
    resources: &Resources,
) -> Result<Task, Failure> {
    let proxy = catalog
        .proxy_of_generation(generation)
        .ok_or_else(|| missing("its proxy"))?;

    let is_join = catalog.pieces_of(generation).is_some();
    let mut task = with_preset(catalog, video, &proxy.preset, is_join, resources)?;
    task.values.clone_from(&proxy.values);
    if let Some(hash) = proxy.preset.logo_image() {
        let png = catalog.logo(hash).ok_or_else(|| missing("its logo"))?;
        task.logo = Some(png.to_vec());
    }
    if proxy.preset.synced_audio {
        task.recording = recording(catalog, video);
    }
    Ok(Task::Proxy(Box::new(task)))
}

/// Builds the task for `unit` of the `pieces` of a file, from that of the file's own job.
pub(super) fn piece(
    catalog: &Catalog,
    video: &Video,
    pieces: &Generation,
    unit: Unit,
    resources: &Resources,
) -> Result<Task, Failure> {
    let file = catalog.generation(catalog.file_of(pieces.id));
    let file = file.ok_or_else(|| missing("its file"))?;
    let frames = match unit {
        Unit::FilePiece(number) => pieces.pieces.get(number as usize),
        _ => pieces.audio.first(),
    };
    let frames = *frames.ok_or_else(|| missing("its piece"))?;

    let whole = if catalog.proxy_of_generation(file.id).is_some() {
        proxy(catalog, video, file.id, resources)?
    } else {
        subclip(catalog, video, file, resources)?
    };
    let Some(encoding) = whole.encoding() else {
        let Task::Subclip(task) = whole else {
            return Err(missing("its subclip"));
        };
        return Ok(Task::Subclip(SubclipTask {
            recording: None,
            frames,
            output: SubclipOutput::Piece,
            ..task
        }));
    };

    let (step, recording) = match unit {
        Unit::FilePiece(_) => (FileStep::Video(frames), None),
        _ => (FileStep::Audio(frames), whole.recording().cloned()),
    };
    Ok(Task::Proxy(Box::new(ProxyTask {
        step,
        recording: recording.map(Box::new),
        ..encoding.clone()
    })))
}

/// The mode in which the subclip of `generation` is rendered.
fn mode_of(catalog: &Catalog, video: &Video, generation: &Generation) -> Result<Mode, Failure> {
    let subclip = catalog
        .subclip_of_generation(generation.id)
        .ok_or_else(|| missing("its subclip"))?;
    worker::jobs::subclip::pipeline::offered(subclip.mode, probe_of(video)?)?;

    // Image files have no video stream that could be copied.
    Ok(video.sequence().map_or(subclip.mode, |_| Mode::Encode))
}

/// The task that encodes `video` with `preset`, its LUT and the video's grade, or that joins such pieces.
fn with_preset(
    catalog: &Catalog,
    video: &Video,
    preset: &Preset,
    is_join: bool,
    resources: &Resources,
) -> Result<ProxyTask, Failure> {
    let mut preset = preset.clone();
    let lut = match preset.lut {
        Some(lut) => Some(catalog.lut(lut).ok_or_else(|| missing("its LUT"))?.as_ref()),
        None if preset.colour_transform => colour_transform::of_video(catalog, video),
        None => None,
    };
    preset.lut = lut.map(Lut::hash);

    let mut task = worker::jobs::proxy::pipeline::task(
        probe_of(video)?,
        &preset,
        lut,
        resources.budget.threads,
    )?;
    task.grade = video.grade_before_lut();
    if is_join {
        (task.step, task.encodes_repeats) = (FileStep::Join, true);
    }
    task.encodes_repeats |= preset.burn_in.timecode && task.probe.video.variable_frame_rate;
    Ok(task)
}

fn probe_of(video: &Video) -> Result<&Probe, Failure> {
    let probe = video.probe.as_deref();
    probe.ok_or_else(|| missing("its probe result"))
}

fn recording(catalog: &Catalog, video: &Video) -> Option<Box<Recording>> {
    super::recording(catalog, video).map(|(_, recording)| Box::new(recording))
}
