//! Renders a file whose frames are all encoded: at once, or as pieces and their join.

use std::fs::File;

use container::mp4::cut::{Cut, TrackCut};
use container::mp4::display_boxes::with_projection;
use container::mp4::movie::Movie;
use protocol::failure::Failure;
use protocol::media::manifest::{Manifest, Proxy};
use protocol::media::probe::Probe;
use protocol::subclip::Method;
use protocol::worker::{FileTask, Request, Step, Task};

use super::assemble::{self, Reader, Tracks};
use super::audio::{self, Audio};
use super::plan::Plan;
use super::steps::Steps;
use super::{Job, copy, video};
use crate::base::pipeline::internal;
use crate::decode::attempt::outside_attempt;
use crate::decode::shared_frames::FrameReceiver;
use crate::jobs::fallback::Progress;
use crate::jobs::probe;
use crate::verify::file::check_facts;
use crate::write::file::{cannot_cut, parse_movie};
use crate::write::pieces::{self, Pieces};
use crate::write::video::VideoIndex;

/// Renders the piece of [`Step::Video`].
pub(super) fn video_piece(
    job: Job<'_>,
    decoded: Option<FrameReceiver>,
    progress: Progress<'_>,
) -> Result<Manifest, Failure> {
    let task = job.task;
    let plan = Plan::new(task, job.gpu)?;
    let video = video::encode(job, &plan, decoded, job.output, progress)?;

    Ok(Manifest {
        frames: Some(task.frames()),
        seams: video.seams,
        path: Some(task.probe.render_path()),
        ..pieces::manifest(&task.spec, &video.index, vec![video.samples], job.output)?
    })
}

/// Renders any other step. If `can_copy`, an H.264 subclip copies the audio of an MP4 or MOV file.
pub(super) fn run(
    job: Job<'_>,
    can_copy: bool,
    decoded: Option<FrameReceiver>,
    steps: &mut Steps<'_>,
) -> Result<Manifest, Failure> {
    let task = job.task;
    job.with_scratch(|scratch| {
        if task.step == Step::Audio {
            return audio::decode(job, true, scratch, steps)?.write_piece(job);
        }

        let tables = (can_copy && task.preset().is_none()).then(|| copy::sample_tables(job));
        let tables = tables.transpose()?.flatten();
        let movie = tables.as_ref().map(|tables| copy::movie(job, tables));
        let movie = movie.transpose()?.filter(copy::has_one_description);
        let copied = movie.as_ref().map(|movie| copy::around(job, movie));
        let copied = copied.transpose()?;

        // Writing takes far less time than encoding, but is all that a join does.
        let plan = Plan::new(task, job.gpu)?;
        let (encoding, is_join) = (video::work(task), task.step == Step::Join);
        let writing = if is_join { encoding } else { encoding / 16 + 1 };
        let pieces = is_join.then(|| Pieces::open(job.output)).transpose()?;
        steps.plan(u64::from(!is_join) * encoding + audio::work(task) + writing);

        let (file, index) = if let Some(pieces) = &pieces {
            pieces.video()?
        } else {
            let video = steps.run(encoding, |progress| {
                video::encode(job, &plan, decoded, scratch, progress)
            })?;
            (scratch.open(&video.samples)?, video.index)
        };
        let audio = match pieces.filter(|_| task.preset().is_some()) {
            Some(pieces) => Audio::read_piece(task, &pieces)?,
            None => audio::decode(job, copied.is_none(), scratch, steps)?,
        };

        let moov = index.describe(&plan.encoder, &task.probe, plan.stage.colour)?;
        let original = copied.as_ref().map(|it| &it.cut.tracks[it.cut.main_video]);
        let projected = original.and_then(|original| with_projection(&moov, original.track));
        let movie = parse_movie(projected.as_ref().unwrap_or(&moov))?;
        let tracks = with_video(task, copied, &movie, file, &index)?;

        let manifest = steps.run(writing, |progress| {
            assemble::write(job, tracks, &audio, scratch, progress)
        })?;
        with_facts(job, &plan, manifest, &audio, index.sources)
    })
}

/// The encoded video, which `movie` describes, in place of that of the `copied` tracks.
fn with_video<'a>(
    task: &FileTask,
    copied: Option<Tracks<'a>>,
    movie: &'a Movie<'a>,
    file: File,
    index: &VideoIndex,
) -> Result<Tracks<'a>, Failure> {
    let track = movie.video().ok_or_else(|| internal("no video track"))?;
    let ticks = u64::from(task.probe.video.frame_rate.den());
    let samples = index.samples((0..).map(|frame| (frame * ticks).cast_signed()));
    let shown = samples.len() as u64 * ticks;
    let mut video = TrackCut::of_frames(track, &samples, 0, shown).map_err(cannot_cut)?;
    if task.preset().is_none() {
        // The first frame is then at time 0 in players that ignore edit lists too.
        video.set_shift(0);
    }

    let mut tracks = if let Some(mut tracks) = copied {
        // At a variable frame rate, the source's frames can end slightly earlier.
        let cut = &mut tracks.cut;
        let length = u128::from(shown) * u128::from(cut.timescale) / u128::from(track.timescale);
        cut.duration = cut.duration.max(u64::try_from(length).unwrap_or(u64::MAX));

        video.shown = cut.duration;
        video.set_file(tracks.files.len());
        cut.tracks[cut.main_video] = video;
        tracks
    } else {
        let cut = Cut::of_video(video);
        Tracks::new(cut, Vec::new(), Reader::Pipeline, task.spec.frames)
    };

    tracks.files.push(file.into());
    tracks.method = task
        .preset()
        .map_or(Method::H264, |it| Method::Encode(it.codec));
    Ok(tracks)
}

/// Probes the file of a preset as if it were a source, and checks the result. A proxy's manifest keeps it.
fn with_facts(
    job: Job<'_>,
    plan: &Plan<'_>,
    mut manifest: Manifest,
    audio: &Audio,
    frame_map: Option<Vec<u32>>,
) -> Result<Manifest, Failure> {
    let task = job.task;
    let (Some(object), Some(_)) = (manifest.subclip.clone(), task.preset()) else {
        return Ok(manifest);
    };

    let facts: Probe = outside_attempt(|| {
        probe::run(&Request {
            input: job.output.path(&object),
            parts: Vec::new(),
            filename: object.name.clone(),
            output: String::new(),
            task: Task::Probe,
            gpu: None,
        })
    })?;
    check_facts(task, &plan.encoder, &audio.channels(), &facts)?;

    if task.spec.is_proxy {
        // Any frame that didn't decode or match has failed its job.
        let verified = task.encoded_frames();
        (manifest.subclip, manifest.method) = (None, None);
        manifest.proxy = Some(Proxy {
            object,
            facts,
            decoded: verified,
            alike: verified,
            frame_map,
        });
    }
    Ok(manifest)
}
