//! Pure: builds a worker's task from a job in the catalogue.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

pub(crate) mod file;
mod speech;
mod stringout;

use std::sync::Arc;

use catalog::Catalog;
use catalog::cluster::pool::cache::LARGE_ORIGINAL_BYTES;
use catalog::editing::stringout::render::{AudioInput, Content};
use catalog::library::video::Video;
use catalog::render::budget::Budget;
use catalog::render::generation::Generation;
use catalog::render::job::{Job, Kind};
use catalog::render::on_demand::{self, OnDemand, Stream};
use catalog::render::plan::has_independent_audio;
use catalog::render::scheduler::estimate::{self, Workload};
use catalog::sequence::unavailable::FramePolicy;
use protocol::cluster::throughput::Processor;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::gpu::Gpu;
use protocol::id::{BlobHash, GenerationId, JobId, VideoId};
use protocol::job::{Priority, Unit};
use protocol::media::FrameRange;
use protocol::media::probe::Probe;
use protocol::preset::Lut;
use protocol::sequence::colour::View;
use protocol::worker::{
    AudioTask, Encoder, LadderTask, Recording, Step, StillsTask, SubtitlesTask, Task, Urgency,
};

use super::outbox::Durability;

/// Widths of the posters in pixels.
pub const STILL_WIDTHS: [u32; 3] = [320, 640, 1280];

/// The encoder and the budget that a node gives to a worker.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Resources {
    /// The software encoder.
    pub encoder: Option<Encoder>,
    pub budget: Budget,
}

impl Resources {
    /// For a node that is known to have x264, or a task that won't run.
    pub(crate) const fn with_x264(budget: Budget) -> Self {
        Self {
            encoder: Some(Encoder::X264),
            budget,
        }
    }
}

/// What the worker needs for an image sequence, besides its frames.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SequenceInput {
    /// The LUT of the view, if it has one.
    pub lut: Option<Arc<Lut>>,
    pub policy: FramePolicy,
}

impl SequenceInput {
    pub(crate) fn new(
        catalog: &Catalog,
        task: &Task,
        policy: FramePolicy,
    ) -> Result<Self, Failure> {
        let sequence = task.probe().and_then(Probe::sequence);
        let lut = match sequence.map(|sequence| sequence.transform.view) {
            Some(View::Lut { lut, .. }) => {
                Some(catalog.lut(lut).ok_or_else(|| missing("its LUT"))?)
            }
            _ => None,
        };
        Ok(Self {
            lut: lut.cloned(),
            policy,
        })
    }
}

/// Everything needed to run one attempt, except for its paths.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AttemptTask {
    pub job: JobId,
    pub video: VideoId,
    pub epoch: u32,
    /// The unit to render. `None` for a probe.
    pub unit: Option<(GenerationId, Unit)>,
    pub filename: String,
    /// The video's original with its size in bytes, followed by those of its parts. Empty for an
    /// image sequence, whose newest frame list is fetched when the worker starts. Speech
    /// recognition reads the synced recording instead, if there is one.
    pub originals: Vec<(BlobHash, u64)>,
    pub sequence: Option<SequenceInput>,
    /// The files of the synced audio recording. Their paths are added to the task once they are on
    /// this node.
    pub recording: Vec<BlobHash>,
    /// The pieces whose PCM is the input, if it encodes the audio of a string-out.
    pub audio_inputs: Vec<AudioInput>,
    /// The pieces to join, if the file is rendered in pieces.
    pub pieces: Option<Arc<Generation>>,
    pub task: Task,
    pub budget: Budget,
    /// Where the scheduler placed it; `None` leaves the choice to this node.
    pub processor: Option<Processor>,
    /// The GPU that the worker can use, once one is leased.
    pub gpu: Option<Gpu>,
    /// `None` if its speed isn't measured.
    pub workload: Option<Workload>,
    /// Whether it renders segments for a viewer, as opposed to a unit of the video itself.
    pub is_on_demand: bool,
    /// Whether a node at the same site has the original.
    pub is_original_nearby: bool,
}

impl AttemptTask {
    /// Builds the attempt for `job` on a node with the resources `resources`.
    ///
    /// # Errors
    /// A catalogue record is missing, the media is not supported, or the node has no encoder.
    pub fn new(catalog: &Catalog, job: &Job, resources: &Resources) -> Result<Self, Failure> {
        let video = catalog
            .video(job.video)
            .ok_or_else(|| missing("its video"))?;
        let inputs: Vec<&Video> = match speech::recording(catalog, job) {
            Some(recording) => catalog.sources(recording).collect(),
            None => catalog.inputs_of(job).collect(),
        };
        let originals: Option<Vec<_>> = inputs
            .iter()
            .filter(|file| file.sequence().is_none())
            .map(|file| Some((file.blob?, file.size_bytes)))
            .collect();
        let originals = originals.ok_or_else(|| missing("its original"))?;
        let content = catalog.recipe_of_job(job).map(|recipe| &recipe.content);
        let (unit, task) = match job.kind {
            Kind::Probe => (None, Task::Probe),
            Kind::Unit { generation, unit } => {
                let record = catalog
                    .generation(generation)
                    .ok_or_else(|| missing("its generation"))?;
                let task = match (unit, record.on_demand()) {
                    (Unit::Subclip | Unit::Proxy | Unit::FilePiece(_) | Unit::FileAudio, _) => {
                        match content {
                            Some(content) => {
                                stringout::task(catalog, video, record, content, resources)?
                            }
                            None => file::task(catalog, generation, unit, resources)?.into(),
                        }
                    }
                    (Unit::Speech(number), _) => {
                        speech::task(catalog, video, record, number, resources)?
                    }
                    (_, Some(source)) => {
                        on_demand_task(catalog, record, source, job.urgency, resources)?
                    }
                    (unit, None) => task(catalog, job, record, unit, resources)?,
                };
                (Some((generation, unit)), task)
            }
        };
        let recording = task.recording().and_then(|_| match &task {
            Task::File(task) => task.spec.audio.recording.first().copied(),
            _ => Some(catalog.active_recording(video.id)?.recording),
        });
        let recording = recording.map(|id| files_of_recording(catalog, id));
        let sequence = video
            .sequence()
            .filter(|_| content.is_none_or(Content::reads_original))
            .filter(|_| !matches!(task, Task::Speech(_)))
            .map(|_| SequenceInput::new(catalog, &task, catalog.frame_policy(job)));
        Ok(Self {
            job: job.id,
            video: job.video,
            epoch: job.epoch,
            unit,
            filename: video.filename.clone(),
            originals,
            sequence: sequence.transpose()?,
            recording: recording.transpose()?.unwrap_or_default(),
            audio_inputs: match content {
                Some(Content::Audio(audio)) => audio.inputs.clone(),
                _ => Vec::new(),
            },
            pieces: unit.and_then(|(file, _)| catalog.pieces_of(file)).cloned(),
            task,
            budget: resources.budget,
            processor: job.processor(),
            gpu: None,
            // An on-demand render is too short to measure, and has only one rendition.
            workload: estimate::workload(catalog, job).filter(|_| !job.is_on_demand()),
            is_on_demand: job.is_on_demand(),
            is_original_nearby: is_original_nearby(catalog, job, video),
        })
    }

    /// Like [`Self::new`], for a job that this node runs itself instead of receiving its result.
    pub(crate) fn to_run(
        catalog: &Catalog,
        job: &Job,
        resources: &Resources,
    ) -> Result<Self, Failure> {
        let attempt = Self::new(catalog, job, resources)?;
        if let Task::File(task) = &attempt.task {
            file::check_runnable(catalog, job, task)?;
        }
        Ok(attempt)
    }

    /// Whether the worker reads only part of the video, seeking by the container's index.
    pub fn reads_a_part(&self) -> bool {
        let has_audio_in_parts = |probe: &Probe| {
            matches!(probe.container.as_str(), "wav" | "aiff") || probe.is_read_in_parts()
        };
        match &self.task {
            Task::Ladder(task) => {
                task.by_index
                    && task.probe.is_read_in_parts()
                    && task.frames.len() < task.probe.video.frames
            }
            Task::Audio(task) if task.is_independent => has_audio_in_parts(&task.probe),
            Task::Audio(task) => {
                self.is_large() && task.probe.has_sample_index() && !task.probe.is_audio()
            }
            Task::Speech(task) => has_audio_in_parts(&task.probe),
            // A join with a preset reads nothing of the original.
            Task::File(task) if task.step == Step::Join && task.preset().is_some() => true,
            Task::File(task) => {
                let probe = &task.probe;
                probe.video.random_access && probe.is_read_in_parts() && !task.has_all_frames()
            }
            // The probe's scan has a time limit, which a chunk could exceed on a slow link.
            Task::Probe => self.is_original_nearby && self.is_large() && self.has_indexed_name(),
            Task::Stills(task) => {
                self.is_large() && task.probe.video.random_access && task.probe.is_read_in_parts()
            }
            Task::StringoutPiece(task) => task
                .probe
                .as_ref()
                .is_some_and(|probe| probe.video.random_access && probe.is_read_in_parts()),
            _ => false,
        }
    }

    /// Whether the original is one file, of which a probe or a poster reads only a small part.
    fn is_large(&self) -> bool {
        matches!(self.originals[..], [(_, size_bytes)] if size_bytes >= LARGE_ORIGINAL_BYTES)
    }

    /// Whether the file's name suggests a container with an index. Before the probe, that is all there is.
    fn has_indexed_name(&self) -> bool {
        let extension = self.filename.rsplit_once('.').map_or("", |(_, it)| it);
        ["m4v", "mov", "mp4", "mxf"].contains(&&*extension.to_ascii_lowercase())
    }

    /// How much of the result has to survive a power failure.
    pub const fn durability(&self) -> Durability {
        if self.is_on_demand {
            Durability::MediaFiles
        } else {
            Durability::Full
        }
    }

    /// Whether the worker encodes the first frames of the video, which are playable before it
    /// finishes.
    pub fn is_opening(&self) -> bool {
        matches!(&self.task, Task::Ladder(task) if task.urgency == Urgency::Opening)
    }
}

fn is_original_nearby(catalog: &Catalog, job: &Job, video: &Video) -> bool {
    let site = |node| catalog.node(node).map(|node| &node.site);
    let holders = catalog.holders(catalog.footage(video));
    let is_near = |own| holders.iter().any(|holder| site(*holder) == Some(own));
    job.last_node.and_then(site).is_some_and(is_near)
}

fn task(
    catalog: &Catalog,
    job: &Job,
    generation: &Generation,
    unit: Unit,
    resources: &Resources,
) -> Result<Task, Failure> {
    let probe = catalog
        .probe_of(generation)
        .ok_or_else(|| missing("its probe result"))?;
    // An opening would decode the frames of a sequence twice, which is most of the work.
    let is_sequence = probe.sequence().is_some();
    let first = if is_sequence || catalog.renders_on_demand(generation) {
        Urgency::Prefetch
    } else {
        Urgency::Opening
    };
    let mut task = of_unit(probe, generation, unit, first, resources)?;
    if let Task::Ladder(task) = &mut task
        && is_sequence
        && job.priority == Priority::High
    {
        // Users are waiting to see new frames.
        task.urgency = Urgency::Prefetch;
    }
    Ok(task)
}

/// Builds the task for a unit of a video's own generation. `first` is the urgency of the first piece.
pub(super) fn of_unit(
    probe: &Probe,
    generation: &Generation,
    unit: Unit,
    first: Urgency,
    resources: &Resources,
) -> Result<Task, Failure> {
    match unit {
        Unit::Piece(number) => {
            ladder(probe, generation, number, first, resources).map(Task::Ladder)
        }
        Unit::Audio(number) => audio(probe, generation, number, first).map(Task::Audio),
        Unit::Subclip | Unit::Proxy | Unit::FilePiece(_) | Unit::FileAudio => {
            Err(missing("its file"))
        }
        Unit::Speech(_) => Err(missing("its transcription settings")),
        Unit::Subtitles => Ok(Task::Subtitles(SubtitlesTask {
            probe: probe.clone(),
        })),
        Unit::Stills => Ok(Task::Stills(StillsTask {
            probe: probe.clone(),
            widths: STILL_WIDTHS
                .into_iter()
                .chain(protocol::media::poster::extra_class(probe))
                .collect(),
        })),
    }
}

/// Builds the task of the on-demand render `render`, on the segment grid of its parent.
fn on_demand_task(
    catalog: &Catalog,
    render: &Generation,
    source: &OnDemand,
    urgency: Urgency,
    resources: &Resources,
) -> Result<Task, Failure> {
    let parent = catalog
        .generation(source.parent)
        .ok_or_else(|| missing("its video's generation"))?;
    let probe = catalog
        .probe_of(parent)
        .ok_or_else(|| missing("its probe result"))?;
    let Stream::Video(position) = source.stream else {
        let frames = render.audio.first();
        let frames = frames.ok_or_else(|| missing("its audio piece"))?;
        return audio_range(probe, parent, *frames, true, urgency).map(Task::Audio);
    };
    let frames = *render.pieces.first().ok_or_else(|| missing("its piece"))?;
    resources.encoder.ok_or_else(no_encoder)?;
    let is_copy = position == 0 && parent.keeps_top();
    let mut renditions = render.renditions.iter().cloned();
    let kept = if is_copy { renditions.next() } else { None };
    let starts = on_demand::segments(parent, probe, source.stream).into_iter();
    let starts = starts.map(|segment| segment.start);
    Ok(Task::Ladder(LadderTask {
        probe: probe.clone(),
        frames,
        renditions: renditions.collect(),
        kept,
        cuts: starts
            .filter(|start| (frames.start..frames.end).contains(start))
            .collect(),
        first_segment: source.segments.start.into(),
        keys: on_demand::keyframes(parent, probe, frames),
        gop_frames: parent.gop_frames,
        segment_frames: parent.segment_frames,
        threads: resources.budget.threads,
        cells: None,
        by_index: true,
        urgency,
        proxy: None,
    }))
}

/// The synced audio recording `id`, which starts at `start_ns`, without its paths.
fn recording(catalog: &Catalog, id: VideoId, start_ns: i64) -> Result<Box<Recording>, Failure> {
    let probe = catalog.video(id).and_then(|audio| audio.probe.as_deref());
    Ok(Box::new(Recording {
        input: String::new(),
        parts: Vec::new(),
        probe: probe.ok_or_else(recording_unavailable)?.clone(),
        start_ns,
    }))
}

/// The files of the recording `id`. If one is lost, the job fails instead of using the camera's audio.
fn files_of_recording(catalog: &Catalog, id: VideoId) -> Result<Vec<BlobHash>, Failure> {
    // If an archived file can't be read, the attempt ends and the job waits for it.
    let readable = |file: &Video| {
        file.blob
            .filter(|_| file.is_only_in_archives() || !catalog.holders(file).is_empty())
    };

    let audio = catalog.video(id);
    let files = audio.and_then(|audio| catalog.sources(audio).map(readable).collect());
    files.ok_or_else(recording_unavailable)
}

/// Builds the task that renders one piece of the video. `first` is the urgency of the first piece.
pub(super) fn ladder(
    probe: &Probe,
    generation: &Generation,
    number: u32,
    first: Urgency,
    resources: &Resources,
) -> Result<LadderTask, Failure> {
    let frames = usize::try_from(number)
        .ok()
        .and_then(|number| generation.pieces.get(number))
        .ok_or_else(|| missing("its piece"))?;
    resources.encoder.ok_or_else(no_encoder)?;
    let whole = frames.start == 0 && frames.end == probe.video.frames;
    let kept = generation.keeps_top() && !generation.is_lazy;
    let (kept, renditions) = match generation.up_front().split_first() {
        Some((top, rest)) if kept => (Some(top.clone()), rest.to_vec()),
        _ => (None, generation.up_front().to_vec()),
    };
    let first_segment = generation.cuts.partition_point(|cut| *cut < frames.start);
    let cuts = generation.cuts.iter().skip(first_segment);
    let cuts = cuts.take_while(|cut| **cut < frames.end).copied().collect();
    let keys = if generation.keeps_top() {
        on_demand::keyframes(generation, probe, *frames)
    } else {
        Vec::new()
    };
    Ok(LadderTask {
        probe: probe.clone(),
        frames: *frames,
        renditions,
        kept,
        cuts,
        first_segment: first_segment as u64,
        keys,
        gop_frames: generation.gop_frames,
        segment_frames: generation.segment_frames,
        threads: resources.budget.threads,
        cells: Some(worker::jobs::thumbnails::sprites::pipeline::plan(probe)),
        by_index: !whole || generation.keeps_top(),
        urgency: if number == 0 {
            first
        } else {
            Urgency::Background
        },
        proxy: None,
    })
}

/// Builds the task that renders one piece of the audio. `first` is the urgency of the first piece.
pub(super) fn audio(
    probe: &Probe,
    generation: &Generation,
    number: u32,
    first: Urgency,
) -> Result<AudioTask, Failure> {
    let range = usize::try_from(number)
        .ok()
        .and_then(|number| generation.audio.get(number))
        .ok_or_else(|| missing("its audio piece"))?;
    let is_independent = has_independent_audio(generation, probe);
    let urgency = match number {
        // With an on-demand urgency, an independent piece would omit its part of the waveform.
        0 if is_independent => Urgency::Opening,
        0 => first,
        _ => Urgency::Background,
    };
    audio_range(probe, generation, *range, is_independent, urgency)
}

/// Builds the task that renders the audio of `range`, which consists of whole segments.
fn audio_range(
    probe: &Probe,
    generation: &Generation,
    range: FrameRange,
    is_independent: bool,
    urgency: Urgency,
) -> Result<AudioTask, Failure> {
    let outputs = worker::jobs::audio::pipeline::outputs(probe)?;
    let rate = probe.video.frame_rate;
    let cuts: Vec<u64> = generation
        .cuts
        .iter()
        .map(|cut| rate.frame_to_ns(*cut))
        .collect();
    let boundary = |frame| aac_frame(generation, probe, frame);
    Ok(AudioTask {
        probe: probe.clone(),
        outputs,
        kbps: generation.audio_kbps,
        cuts_ns: cuts,
        segment_ns: rate.frame_to_ns(generation.segment_frames.into()),
        frames: boundary(range.start)..boundary(range.end),
        frames_in_all: boundary(probe.video.frames),
        is_independent,
        urgency,
    })
}

/// The AAC frame at which the worker cuts the audio, for a segment boundary at source frame `frame`.
pub fn aac_frame(generation: &Generation, probe: &Probe, frame: u64) -> u64 {
    let rate = probe.video.frame_rate;
    let all = worker::jobs::audio::pipeline::frames(rate.frame_to_ns(probe.video.frames));
    if frame >= probe.video.frames {
        return all;
    }
    let at_ns = if generation.keeps_top() {
        rate.frame_to_ns(frame)
    } else {
        // The worker multiplies the rounded duration of one segment.
        let length = u64::from(generation.segment_frames.max(1));
        (frame / length).saturating_mul(rate.frame_to_ns(length))
    };
    worker::jobs::audio::pipeline::first_frame(at_ns).min(all)
}

/// Returns the failure for a missing catalogue record. It is an internal error, because these
/// records are only deleted together with the video and its jobs.
fn missing(what: &str) -> Failure {
    Failure::new(
        FailureClass::Internal,
        FailureCode::JobIncomplete,
        format!("The job cannot run because {what} is missing from the catalogue."),
        "",
    )
}

fn recording_unavailable() -> Failure {
    Failure::new(
        FailureClass::Resource,
        FailureCode::OriginalMissing,
        "No node can read the audio recording that is synced to this video. Restore its file, or remove the audio sync.",
        "",
    )
}

fn no_encoder() -> Failure {
    Failure::new(
        FailureClass::Resource,
        FailureCode::NoEncoder,
        "This node has no working encoder. Run `reelmesh doctor` on the node for details.",
        "",
    )
}

#[cfg(test)]
mod tests;
