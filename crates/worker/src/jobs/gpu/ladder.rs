//! Pure: builds the pipeline of a ladder that runs on a GPU, in whole or in part.
//!
//! The first part produces the top rendition's frames, on the GPU or on the CPU. Up to two cascades
//! scale them further: one on the GPU for its encoder, and one on the CPU for software encoders.
//! Frames cross the bus at most once in each direction.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::fmt::Write as _;

use protocol::media::Rendition;
use protocol::media::probe::VideoTrack;
use protocol::worker::LadderTask;

use super::elements::{
    NV12, P010, PROGRESSIVE, Scaler, copy_if_changed, decode, deinterlace, gpu_caps,
};
use super::plan::{LadderPlan, fixed_interval, needs_colour_conversion};
use crate::base::pipeline::Pipeline;
use crate::decode::colour;
use crate::decode::elements::{Error, conformed, entry, source, turned, upright, video_decoder};
use crate::encode::encoder::{self, RateControl};
use crate::jobs::ladder::pipeline::{self as software, KeyframeInterval, QUEUE, Threads};
use crate::jobs::thumbnails::sprites::pipeline as sprites;

/// Builds the pipeline for the renditions of `task`, which are some or all of `ladder`.
///
/// # Errors
/// The container or codec is not supported, or there are no renditions.
pub(crate) fn describe(
    task: &LadderTask,
    ladder: &[Rendition],
    plan: &LadderPlan<'_>,
    rate_control: RateControl,
) -> Result<Pipeline, Error> {
    let top = ladder.first().ok_or(Error::NoRenditions)?;
    let video = &task.probe.video;
    source(&task.probe.container)?;
    let scaler = Scaler {
        api: plan.api,
        element: plan.scale.or(plan.scale_source).unwrap_or_default(),
        format: NV12,
        colorimetry: &software::output_colorimetry(video),
    };
    let (text, memory) = match (plan.decoder, plan.scale_source) {
        (Some(decoder), Some(element)) => {
            let decoder = conformed(&decode(decoder, gpu_caps(plan.api)), video);
            from_gpu(&decoder, video, top, plan, Scaler { element, ..scaler })
        }
        _ => from_system_memory(task, top, plan, scaler)?,
    };
    let mut graph = Graph::new(text, memory, ladder, scaler);
    let mut steps = ladder.iter().zip(&plan.encoders).enumerate();
    let mut last = None;
    for (index, rendition) in task.renditions.iter().enumerate() {
        let found = steps.find(|(_, (step, _))| *step == rendition);
        let (step, (_, hardware)) = found.ok_or(Error::NoRenditions)?;
        let memory = match hardware.and(plan.scale) {
            Some(_) => Memory::Gpu,
            None => Memory::System,
        };
        let mut keys = KeyframeInterval::of(task);
        let encoder = if let Some(hardware) = hardware {
            if let Some(interval) = fixed_interval(task) {
                keys = KeyframeInterval::fixed(interval);
            }
            let keys = keys.every(rendition.step());
            let convert = match memory {
                Memory::Gpu => String::new(),
                Memory::System => format!("{} ! ", convert(NV12, scaler)),
            };
            convert + &encoder::hardware(hardware, index, rendition, keys, rate_control)
        } else {
            let keys = keys.every(rendition.step());
            encoder::software(index, rendition, keys, Threads::of(task).encoder)
        };
        let tee = graph.tee(memory, step);
        let _ = write!(
            graph.text,
            " {tee}. ! {QUEUE} ! {}{encoder} ! appsink name={} sync=false async=false max-buffers=8",
            software::fewer_frames(index, rendition, video.frame_rate),
            Pipeline::sink(index),
        );
        last = Some((tee, memory, rendition.resolution));
    }
    if let Some((cells, (tee, memory, size))) = task.cells.as_ref().zip(last) {
        let download = match memory {
            Memory::Gpu => format!("{} ! ", scaler.download(size)),
            Memory::System => String::new(),
        };
        let sink = task.renditions.len();
        graph.text += &sprites::branch_from(&tee, &download, sink, cells);
    }
    Ok(Pipeline { text: graph.text })
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Memory {
    Gpu,
    System,
}

/// Decodes on the GPU and scales there to the size of `top`. Steps that need the CPU come after
/// that, so that they process as few pixels as possible.
fn from_gpu(
    decoder: &str,
    video: &VideoTrack,
    top: &Rendition,
    plan: &LadderPlan<'_>,
    output: Scaler<'_>,
) -> (String, Memory) {
    let converts = needs_colour_conversion(video);
    let original = colour::notation(colour::complete(video));
    let scaler = if converts {
        Scaler {
            format: if video.bit_depth > 8 { P010 } else { NV12 },
            colorimetry: &original,
            ..output
        }
    } else {
        output
    };
    let size = turned(top.resolution, video.rotation);
    let mut text = format!("{} ! {decoder} ! ", entry());
    if let Some(element) = plan.deinterlace {
        let _ = write!(text, "{} ! ", deinterlace(plan.api, element));
    }
    let _ = write!(
        text,
        "{} ! identity name={} silent=true ! {}",
        scaler.tag(video),
        Pipeline::GATE,
        scaler.scale(video.coded, size),
    );
    if let Some(element) = plan.rotate {
        let rotate = scaler.rotate(element, video.rotation, top.resolution);
        return (format!("{text} ! {rotate}"), Memory::Gpu);
    }
    if !converts && video.rotation == 0 {
        return (text, Memory::Gpu);
    }
    // The queue lets the GPU decode the next frames while the CPU works.
    let (download, copy) = (scaler.download(size), copy_if_changed(video));
    let _ = write!(text, " ! {download}{copy} ! {QUEUE} ! ");
    let reads_p010 = software::needs_tone_mapping(video)
        && scaler.format == P010
        && !colour::complete(video).full_range;
    if converts && !reads_p010 {
        let (tag, caps) = (colour::normalised(video), software::raw_caps(video));
        let converter = crate::stage::widen::converter(video);
        let _ = write!(text, "{tag} ! {converter} ! {caps} ! ");
    }
    let (to_sdr, upright) = (software::to_sdr(video), upright(video));
    let text = format!("{text}{to_sdr}{upright}identity silent=true");
    (text, Memory::System)
}

/// Decodes to system memory, in software or with a GPU that cannot scale the decoded frames. They
/// are then scaled to the size of `top`, on the GPU if the plan allows it.
fn from_system_memory(
    task: &LadderTask,
    top: &Rendition,
    plan: &LadderPlan<'_>,
    scaler: Scaler<'_>,
) -> Result<(String, Memory), Error> {
    let video = &task.probe.video;
    let decoder = match plan.decoder {
        Some(decoder) => conformed(&decode(decoder, "video/x-raw"), video),
        // With the encoders on the GPU, the decoder is the bottleneck and gets all threads.
        None => video_decoder(video, task.threads.clamp(2, 16))?,
    };
    let mut normalise = software::normalise(video);
    if plan.scale_source.is_some() && software::is_progressive(video) {
        // Convert straight to the format of the upload.
        normalise = normalise.replace("format=I420,", "format=NV12,");
    }
    let gate = Pipeline::GATE;
    let text = format!(
        "{} ! {decoder} ! {normalise}{PROGRESSIVE} ! identity name={gate} silent=true",
        entry()
    );
    if plan.scale_source.is_none() {
        let to_top = software::to_top(video, top);
        return Ok((
            format!("{text} ! {to_top}identity silent=true"),
            Memory::System,
        ));
    }
    let (size, upright_source) = (top.resolution, turned(video.coded, video.rotation));
    let text = match plan.rotate {
        Some(element) => format!(
            "{text} ! {QUEUE} ! {} ! {} ! {}",
            scaler.upload(video.coded),
            scaler.scale(video.coded, turned(size, video.rotation)),
            scaler.rotate(element, video.rotation, size),
        ),
        None => format!(
            "{text} ! {QUEUE} ! {}{} ! {}",
            upright(video),
            scaler.upload(upright_source),
            scaler.scale(upright_source, size),
        ),
    };
    Ok((text, Memory::Gpu))
}

/// Changes the pixel format of frames in system memory.
fn convert(format: &str, scaler: Scaler<'_>) -> String {
    let colorimetry = scaler.colorimetry;
    format!("videoconvert ! video/x-raw,format={format},colorimetry=(string){colorimetry}")
}

/// The end of a cascade: a `tee` with frames at the size of a rendition.
#[derive(Debug, Clone)]
struct Tap {
    tee: String,
    /// Position of the rendition in the ladder.
    step: usize,
}

/// The two cascades, which grow as renditions need them.
struct Graph<'a> {
    text: String,
    ladder: &'a [Rendition],
    scaler: Scaler<'a>,
    /// Where the top rendition's frames are.
    origin: Memory,
    gpu: Option<Tap>,
    system: Option<Tap>,
    tees: usize,
}

impl<'a> Graph<'a> {
    /// The `tee` with the top rendition's frames.
    const TOP: &'static str = "top";

    fn new(text: String, origin: Memory, ladder: &'a [Rendition], scaler: Scaler<'a>) -> Self {
        let top = Tap {
            tee: Self::TOP.to_owned(),
            step: 0,
        };
        Self {
            text: text + " ! tee name=" + Self::TOP,
            ladder,
            scaler,
            origin,
            gpu: (origin == Memory::Gpu).then_some(top),
            system: None,
            tees: 0,
        }
    }

    /// Returns a `tee` with frames in `memory` at the size of rendition `step`. Steps must not
    /// decrease from one call to the next.
    fn tee(&mut self, memory: Memory, step: usize) -> String {
        let existing = self.tap(memory).take();
        let mut tap = existing.unwrap_or_else(|| self.start(memory, step));
        while tap.step < step {
            let (from, to) = (&self.ladder[tap.step], &self.ladder[tap.step + 1]);
            if from.resolution != to.resolution {
                let scale = match memory {
                    Memory::Gpu => self.scaler.scale(from.resolution, to.resolution),
                    Memory::System => software::scale(to, true),
                };
                tap.tee = self.branch(&tap.tee, &scale);
            }
            tap.step += 1;
        }
        self.tap(memory).insert(tap).tee.clone()
    }

    /// Starts the cascade in `memory`, whose first rendition is `step`.
    fn start(&mut self, memory: Memory, step: usize) -> Tap {
        let to_i420 = convert("I420", self.scaler);
        let (from, elements, step) = match (self.origin, memory) {
            (_, Memory::Gpu) => (
                Self::TOP.to_owned(),
                self.scaler.upload(self.ladder[0].resolution),
                0,
            ),
            (Memory::System, Memory::System) => (Self::TOP.to_owned(), to_i420, 0),
            // Scale on the GPU for as long as possible, so that the download is small.
            (Memory::Gpu, Memory::System) => {
                let size = self.ladder[step].resolution;
                let download = format!("{} ! {to_i420}", self.scaler.download(size));
                (self.tee(Memory::Gpu, step), download, step)
            }
        };
        let tee = self.branch(&from, &elements);
        Tap { tee, step }
    }

    /// Adds `elements` to the `tee` called `from`, and returns the `tee` at their end.
    fn branch(&mut self, from: &str, elements: &str) -> String {
        let tee = format!("tee{}", self.tees);
        self.tees += 1;
        let _ = write!(
            self.text,
            " {from}. ! {QUEUE} ! {elements} ! tee name={tee}"
        );
        tee
    }

    const fn tap(&mut self, memory: Memory) -> &mut Option<Tap> {
        match memory {
            Memory::Gpu => &mut self.gpu,
            Memory::System => &mut self.system,
        }
    }
}
