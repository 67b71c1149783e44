//! Pure: the pipeline that decodes a video once and encodes all its renditions.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use gst_video::VideoFormat;
use protocol::gpu::{Gpu, Stages};
use protocol::media::probe::Probe;
use protocol::media::{Rendition, Resolution};
use protocol::worker::{FileTask, LadderTask, Step, Urgency};

use super::cascade::{Cascade, Memory};
use crate::base::pipeline::{Pipeline, chain, marker};
use crate::decode::elements::{Error, turned};
use crate::decode::{self, VideoDecoder, shared_frames};
use crate::encode::encoder::{self, KeyframeInterval, RateControl};
use crate::jobs::gpu::{self, plan::LadderPlan};
use crate::stage::{self, Request};

/// The element whose frames the encoded keyframes are compared with.
pub(crate) const CHECKPOINT: &str = "checkpoint";

/// Number of threads of the software decoder, and of each software encoder.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Threads {
    pub(crate) decoder: u16,
    pub(crate) encoder: u16,
}

impl Threads {
    pub(crate) fn of(task: &LadderTask) -> Self {
        let mut threads = Self::new(task.threads, task.urgency);
        if let Some(frames) = shortest_followed_gop(task) {
            threads.encoder = threads.encoder.min(encoder::threads_max(frames));
        }
        if decodes_on_one_thread(task) {
            threads.decoder = 1;
        }
        threads
    }

    /// Frame threads often wait for each other's reference frames, so it takes three to keep two
    /// cores busy.
    pub(crate) fn new(cores: u16, urgency: Urgency) -> Self {
        if urgency == Urgency::Requested {
            // A single GOP has too few frames for more threads.
            let all = cores.saturating_add(cores / 2).clamp(1, 8);
            Self {
                decoder: all.max(3),
                encoder: all,
            }
        } else {
            // Decoding is about a third of the work. The renditions are encoded in parallel, and
            // x264 is most efficient with one thread.
            Self {
                decoder: (cores / 3).clamp(3, 16),
                encoder: 1,
            }
        }
    }
}

/// Whether `task` has one core for a whole video that decodes quickly. Frame threads would save
/// little waiting, and they need a tenth more CPU time, partly to allocate their frames.
fn decodes_on_one_thread(task: &LadderTask) -> bool {
    /// Four seconds of 1080p30.
    const PIXELS_MAX: u64 = 120 * 1920 * 1080;

    let video = &task.probe.video;
    let frame_pixels = u64::from(video.coded.width) * u64::from(video.coded.height);
    let is_small = frame_pixels.saturating_mul(video.frames) <= PIXELS_MAX;
    let is_quick = is_small && video.codec == "h264" && video.bit_depth == 8;
    let is_whole = task.frames.len() == video.frames;
    is_quick && is_whole && task.threads == 1 && task.urgency != Urgency::Requested
}

/// The number of encoded frames in the shortest GOP of `task` that another one follows.
fn shortest_followed_gop(task: &LadderTask) -> Option<u64> {
    let frames = if task.keys.is_empty() {
        task.gop_frames.into()
    } else {
        task.keys.windows(2).map(|pair| pair[1] - pair[0]).min()?
    };
    let step = task.renditions.iter().map(Rendition::step).max()?;
    Some(frames / u64::from(step))
}

/// Builds the pipeline for `task`: one sink per rendition, in order, and one for the thumbnails.
/// It uses `gpu` for every stage that it can, unless it has a decoder from [`shared_decoder`].
///
/// If `task` has only some of the renditions of `ladder`, frames are still scaled through the other
/// sizes, so that they are identical to those of the full ladder.
///
/// # Errors
/// The container or codec is not supported, or there are no renditions.
pub(crate) fn of(
    task: &LadderTask,
    ladder: &[Rendition],
    gpu: Option<&Gpu>,
    shared: Option<&Pipeline>,
) -> Result<Pipeline, Error> {
    let top = ladder.first().ok_or(Error::NoRenditions)?.resolution;
    let gpu = gpu.filter(|_| shared.is_none());
    let plan = gpu.map(|gpu| LadderPlan::new(task, ladder, gpu));
    let plan = plan.filter(|plan| plan.stages() != Stages::default());

    let on_gpu = plan.as_ref().filter(|plan| plan.decoder.is_some());
    let frames = if let Some(plan) = on_gpu {
        gpu::ladder::decode(&task.probe, top, plan)?
    } else if let Some(decoder) = shared {
        let decoder = chain![decoder.clone(), shared_frames::tap()];
        in_system_memory(decoder, &task.probe, top)
    } else {
        // With the encoders on a GPU, the decoder is the bottleneck and gets all threads.
        let threads = match plan {
            Some(_) => task.threads.clamp(2, 16),
            None => Threads::of(task).decoder,
        };
        let decoder = decoder(&task.probe, top, threads).describe()?;
        in_system_memory(decoder, &task.probe, top)
    };
    encode(task, ladder, frames, plan.as_ref())
}

/// The software decoder for renditions of at most the upright size `largest`.
pub(crate) fn decoder(probe: &Probe, largest: Resolution, threads: u16) -> VideoDecoder<'_> {
    VideoDecoder {
        largest: Some(largest),
        skips_deblocking: true,
        ..VideoDecoder::new(probe, threads)
    }
}

/// Makes the frames of the top rendition, which has the size `top`, from those of `decoder`.
pub(crate) fn in_system_memory(
    decoder: Pipeline,
    probe: &Probe,
    top: Resolution,
) -> (Pipeline, Memory) {
    let stage = stage::Plan::new(probe, Request::new(top, VideoFormat::I420));
    let elements = chain![
        decoder,
        stage.before_gate(),
        decode::gate(),
        stage.after_gate(),
        marker(CHECKPOINT),
    ];
    (elements, Memory::System)
}

/// The decoder of `proxy`, if the renditions of `task` can be made from its frames.
pub(crate) fn shared_decoder(task: &LadderTask, proxy: &FileTask) -> Option<Pipeline> {
    let (video, top) = (&task.probe.video, task.renditions.first()?);
    let threads = Threads::of(task).decoder;
    let shared = crate::jobs::file::shared_decoder(proxy, threads)?;

    let needed = turned(top.resolution, video.rotation);
    let reduced = shared.reduced_size();
    let is_large_enough =
        reduced.is_none_or(|size| size.width >= needed.width && size.height >= needed.height);
    // At a variable rate, a piece lacks the stored frames that it doesn't show.
    let has_same_frames = match proxy.step {
        Step::Video(frames) => frames == task.frames && task.by_index && task.is_piece(),
        Step::Whole => {
            task.frames.len() == video.frames && !(task.by_index && video.variable_frame_rate)
        }
        Step::Audio | Step::Join => false,
    };

    let is_shared = is_large_enough && has_same_frames && proxy.probe == task.probe;
    shared.describe().ok().filter(|_| is_shared)
}

/// Adds the encoders and the thumbnails to the elements that make the top rendition's `frames`.
fn encode(
    task: &LadderTask,
    ladder: &[Rendition],
    frames: (Pipeline, Memory),
    plan: Option<&LadderPlan<'_>>,
) -> Result<Pipeline, Error> {
    let colour = stage::rendition_colour(&task.probe.video);
    let scaler = plan.and_then(|plan| plan.scaler(colour));
    let rate = task.probe.video.frame_rate;
    let mut cascade = Cascade::new(frames, ladder, colour, rate, scaler);

    let mut steps = ladder.iter().enumerate();
    for (index, rendition) in task.renditions.iter().enumerate() {
        let found = steps.find(|(_, step)| *step == rendition);
        let (step, _) = found.ok_or(Error::NoRenditions)?;

        let keys = KeyframeInterval::of(task);
        if let Some(hardware) = plan.and_then(|plan| plan.encoders[step]) {
            let keys = gpu::plan::fixed_interval(task).map_or(keys, KeyframeInterval::fixed);
            let (keys, rate_control) = (keys.every(rendition.step()), RateControl::Quality);
            let encoder = encoder::hardware(hardware, index, rendition, keys, rate_control);
            cascade.add_hardware(index, step, encoder);
        } else {
            cascade.add_software(index, step, keys, Threads::of(task).encoder);
        }
    }

    if let Some(cells) = &task.cells {
        cascade.add_thumbnails(task.renditions.len(), cells.size);
    }
    Ok(cascade.finish())
}

#[cfg(test)]
mod tests {
    use protocol::media::FrameRange;
    use testkit_base::probe::ProbeBuilder;
    use testkit_base::samples::{self, resolution};

    use super::*;
    use crate::base::fixtures::probe;

    fn task(probe: Probe, threads: u16) -> LadderTask {
        let renditions = [(1920, 1080, 5000), (1280, 720, 2800), (640, 360, 800)];
        let renditions = renditions.map(|(width, height, kbps)| {
            samples::rendition(format!("{height}p"), resolution(width, height), kbps)
        });
        let frames = FrameRange { start: 0, end: 60 };
        LadderTask {
            threads,
            ..samples::ladder_task(probe, frames, renditions.into(), 60)
        }
    }

    /// The factories of the elements that change frames.
    fn factories(pipeline: &Pipeline) -> Vec<&str> {
        let passive = ["appsink", "capsfilter", "identity", "queue", "tee"];
        let all = pipeline.elements().map(|element| element.factory.as_str());
        all.filter(|factory| !passive.contains(factory)).collect()
    }

    #[test]
    fn a_ladder_decodes_once_and_scales_in_a_cascade() {
        let task = task(probe(), 2);
        let pipeline = of(&task, &task.renditions, None, None).unwrap();

        let decoding = ["h264parse", "avdec_h264", "capssetter", "videoconvert"];
        let encoding = [["reelmeshstage", "x264enc"]; 3];
        assert_eq!(
            factories(&pipeline),
            [&decoding, encoding.as_flattened()].concat()
        );
    }

    #[test]
    fn the_settings_that_decide_the_parameter_sets_are_stable() {
        let task = task(probe(), 2);
        let text = of(&task, &task.renditions, None, None).unwrap().to_string();

        for (index, rate, structure) in [
            (
                0,
                "quantizer=21 bitrate=4850",
                "bframes=2:b-pyramid=none:partitions=i8x8:subme=1:fast-pskip=0:dct-decimate=1",
            ),
            (
                2,
                "quantizer=18 bitrate=720",
                "bframes=3:partitions=i8x8:subme=2:dct-decimate=0",
            ),
        ] {
            let expected = format!(
                "x264enc name=encoder{index} pass=qual {rate} vbv-buf-capacity=2000 speed-preset=superfast threads=1 key-int-max=240 aud=false option-string=mbtree=1:rc-lookahead=20:b-adapt=0:{structure}:vbv-init=0.4:scenecut=0:aq-mode=2:aq-strength=0.7:deblock=1,1:deadzone-inter=16:deadzone-intra=11:min-keyint=121:open-gop=0 ! capsfilter caps=\"video/x-h264,profile=high,stream-format=avc,alignment=au\""
            );
            assert!(text.contains(&expected), "{text}");
        }
    }

    #[test]
    fn a_part_of_a_ladder_is_scaled_like_the_whole() {
        let mut task = task(probe(), 2);
        let ladder = task.renditions.clone();
        task.renditions.drain(..2);

        let pipeline = of(&task, &ladder, None, None).unwrap();

        let stage = "reelmeshstage";
        assert_eq!(factories(&pipeline)[4..], [stage, stage, stage, "x264enc"]);
    }

    #[test]
    fn prores_is_reduced_only_if_that_covers_the_top_rendition() {
        for (width, is_reduced) in [(3840, true), (2880, false)] {
            let mut probe = ProbeBuilder::new(width, 2160, 60).build();
            let video = &mut probe.video;
            (video.codec, video.chroma) = ("prores".to_owned(), "4:2:2".to_owned());
            video.bit_depth = 10;
            let task = task(probe, 2);

            let decoder = decoder(&task.probe, task.renditions[0].resolution, 2);

            assert_eq!(decoder.reduced_size().is_some(), is_reduced);
        }
    }

    #[test]
    fn each_encoder_has_one_thread_and_the_decoder_the_rest() {
        let task = task(probe(), 16);
        let text = of(&task, &task.renditions, None, None).unwrap().to_string();
        assert!(text.contains("avdec_h264 max-threads=5"), "{text}");
        assert_eq!(text.matches("threads=1 key-int").count(), 3, "{text}");
    }

    #[test]
    fn an_on_demand_task_has_the_regular_interval_only_if_all_its_gops_do() {
        let interval = |end, keys: &[u64]| {
            KeyframeInterval::of(&LadderTask {
                cuts: vec![60],
                first_segment: 1,
                keys: keys.to_vec(),
                segment_frames: 180,
                by_index: true,
                urgency: Urgency::Prefetch,
                ..samples::ladder_task(probe(), FrameRange { start: 60, end }, Vec::new(), 60)
            })
        };
        assert_eq!(interval(130, &[60, 120]), KeyframeInterval::fixed(60));
        assert_eq!(interval(310, &[60]), KeyframeInterval { min: 28, max: 250 });
    }

    #[test]
    fn a_short_video_on_one_core_has_no_frame_threads() {
        let decoder_threads = |end, change: fn(&mut LadderTask)| {
            let probe = ProbeBuilder::new(1920, 1080, end).build();
            let frames = FrameRange { start: 0, end };
            let mut task = samples::ladder_task(probe, frames, Vec::new(), 50);
            task.threads = 1;
            change(&mut task);
            Threads::of(&task).decoder
        };
        assert_eq!(decoder_threads(120, |_| ()), 1);
        assert_eq!(decoder_threads(121, |_| ()), 3);

        let changes: [fn(&mut LadderTask); 4] = [
            |task| task.threads = 2,
            |task| task.frames.start = 50,
            |task| task.urgency = Urgency::Requested,
            |task| task.probe.video.bit_depth = 10,
        ];
        for change in changes {
            assert_eq!(decoder_threads(120, change), 3);
        }
    }

    #[test]
    fn a_requested_task_encodes_on_all_cores() {
        let threads = [1, 2, 4, u16::MAX].map(|cores| Threads::new(cores, Urgency::Requested));
        let threads = threads.map(|threads| (threads.decoder, threads.encoder));
        assert_eq!(threads, [(3, 1), (3, 3), (6, 6), (8, 8)]);
    }
}
