//! Pure: decides which subclip modes a source supports, and builds their pipelines.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::gpu::Gpu;
use protocol::media::VideoCodec;
use protocol::media::lead_in::LeadIn;
use protocol::media::probe::Probe;
use protocol::media::{FrameRange, Rendition};
use protocol::subclip::{Mode, encoded_kbps};
use protocol::worker::{LadderTask, SubclipOutput, SubclipTask, Urgency};

use super::{allows_h264, method};
use crate::base::pipeline::Pipeline;
use crate::decode::elements::{Error, entry, source};
use crate::encode::encoder::{RateControl, at_fixed_rate};
use crate::jobs::proxy::pipeline::{PcmTrackPlan, pcm_track_plans};

/// Checks that `mode` supports this source.
///
/// # Errors
/// The mode is not supported. The error gives the reason.
pub fn offered(mode: Mode, probe: &Probe) -> Result<(), Error> {
    // The node makes every subclip of an image sequence in `encode` mode.
    if probe.is_audio() || probe.sequence().is_some() {
        return Ok(());
    }
    let reason = match mode {
        _ if probe.is_still() => "a still image has no subclips; download the original instead",
        Mode::Instant if !method::is_copyable(probe) => {
            "its frames can't be copied out of this container without re-encoding; use original quality, or `smart` or `encode` mode"
        }
        Mode::Instant | Mode::Smart | Mode::Encode => return Ok(()),
    };
    Err(Error::Mode { reason })
}

/// The pipeline that outputs the coded frames as MOV samples, one in each buffer, to sink 0; `None`
/// if GStreamer's parsers can't convert the stream.
///
/// # Errors
/// An unsupported container.
pub(super) fn remux(probe: &Probe) -> Result<Option<Pipeline>, Error> {
    if !method::can_remux(probe) {
        return Ok(None);
    }
    source(&probe.container)?;

    let parser = match probe.video.codec.as_str() {
        "h264" => "h264parse ! video/x-h264,stream-format=avc,alignment=au",
        _ => "h265parse ! video/x-h265,stream-format=hvc1,alignment=au",
    };
    let text = format!(
        "{} ! {parser} ! appsink name={} sync=false async=false max-buffers=32",
        entry(),
        Pipeline::sink(0),
    );
    Ok(Some(Pipeline { text }))
}

/// The pipelines that a subclip may need.
#[derive(Debug, Clone)]
pub(crate) struct Plan {
    /// Encodes the extracted frames; `None` if the mode copies everything.
    pub(crate) encode: Option<Encode>,
    /// Reads a file without usable sample tables; `None` if that is not possible.
    pub(crate) sequential: Option<SequentialRead>,
}

/// A ladder of one rendition, with a pipeline that gives all threads to its encoder.
#[derive(Debug, Clone)]
pub(crate) struct Encode {
    pub(crate) task: LadderTask,
    pub(crate) pipeline: Pipeline,
}

/// Pipelines that read a file sequentially from its start, because it has no frame index.
#[derive(Debug, Clone)]
pub(crate) struct SequentialRead {
    /// Outputs coded frames, one in each buffer, to sink 0; `None` if they cannot be copied.
    pub(crate) remux: Option<Pipeline>,
    /// One entry per audio track, in file order.
    pub(crate) audio: Vec<PcmTrackPlan>,
    /// Encodes frames directly from the file, if the mode requires encoding. It has one rendition,
    /// and frame numbers count from the start of the file.
    pub(crate) encode: Option<Encode>,
}

/// The pipelines of `task`.
///
/// # Errors
/// The mode does not support this source, or something in the file cannot be decoded.
pub(crate) fn plan(task: &SubclipTask, gpu: Option<&Gpu>) -> Result<Plan, Error> {
    let SubclipTask { probe, .. } = task;
    offered(task.mode, probe)?;
    let gpu = gpu.filter(|_| can_use_gpu(task));
    let encode = encodes(task).then(|| encode(task, gpu)).transpose()?;
    let sequential = match sequential_read(task, gpu) {
        Ok(sequential) => Some(sequential),
        // Ignore the error, because a file with sample tables is unlikely to need sequential
        // reading.
        Err(_) if probe.has_sample_index() => None,
        Err(error) => return Err(error),
    };
    Ok(Plan { encode, sequential })
}

fn encodes(task: &SubclipTask) -> bool {
    task.encoder.is_some() && task.mode != Mode::Instant
}

/// Whether `task` re-encodes all its frames if it encodes any. Smart rendering of H.264 stays in
/// software, because only x264 can match the parameter sets of the copied frames. So does HDR,
/// because hardware encoders get 8-bit frames.
pub(crate) fn can_use_gpu(task: &SubclipTask) -> bool {
    let has_seam = task.mode == Mode::Smart && task.probe.video.codec == "h264";
    task.output == SubclipOutput::ByMode
        && encodes(task)
        && !has_seam
        && !task.probe.is_audio()
        && !task.probe.video.hdr
}

/// The pipelines that read a file without usable sample tables.
///
/// # Errors
/// An unsupported container or audio codec.
fn sequential_read(task: &SubclipTask, gpu: Option<&Gpu>) -> Result<SequentialRead, Error> {
    let probe = &task.probe;
    let encode = (encodes(task) && allows_h264(task)).then(|| encode_range(task, gpu));
    Ok(SequentialRead {
        remux: remux(probe)?,
        audio: pcm_track_plans(probe)?,
        encode: encode.transpose()?,
    })
}

/// Builds the pipeline that encodes the extracted video of a subclip: upright, at the source's
/// size, and at no less than the source's bit rate.
///
/// # Errors
/// The video cannot be decoded, or no encoder supports it.
fn encode(task: &SubclipTask, gpu: Option<&Gpu>) -> Result<Encode, Error> {
    let probe = &task.probe;
    let mut cut = probe.clone();
    cut.found.lead_in = LeadIn::default();
    if !probe.has_sample_index() {
        // The video is remuxed to MOV first.
        "mov".clone_into(&mut cut.container);
    }
    ladder(&cut, task, gpu)
}

/// Like [`encode`], for a pipeline that reads the source itself.
///
/// # Errors
/// The video cannot be decoded, or no encoder supports it.
pub(super) fn encode_range(task: &SubclipTask, gpu: Option<&Gpu>) -> Result<Encode, Error> {
    let mut ladder = ladder(&task.probe, task, gpu)?;
    ladder.task.frames = task.frames;
    ladder.task.probe.clone_from(&task.probe);
    ladder.task.by_index = task.probe.video.random_access;
    // Count keyframes from the in point, because the encoder ignores a keyframe request that
    // closely follows another.
    let step = usize::try_from(ladder.task.gop_frames.max(1)).unwrap_or(usize::MAX);
    ladder.task.keys = (task.frames.start..task.frames.end).step_by(step).collect();
    ladder.task.cuts.clone_from(&ladder.task.keys);
    Ok(ladder)
}

fn ladder(probe: &Probe, task: &SubclipTask, gpu: Option<&Gpu>) -> Result<Encode, Error> {
    let task = ladder_task(probe, task);
    let pipeline = if probe.video.hdr {
        super::hdr::pipeline(&task)?
    } else {
        crate::jobs::ladder::pipeline::of(&task, &task.renditions, gpu, RateControl::Average)?
    };
    let text = pipeline
        .text
        .replacen(ONE_THREAD, &all_threads(task.threads), 1);
    let text = at_fixed_rate(&limit_quantiser(&limit_lookahead(&text)));
    Ok(Encode {
        task,
        pipeline: Pipeline { text },
    })
}

/// The ladder of one rendition that encodes the frames of `task`, once they have been extracted to
/// a file with `probe`.
pub(crate) fn ladder_task(probe: &Probe, task: &SubclipTask) -> LadderTask {
    let (frames, threads) = (task.frames, task.threads);
    let rate = probe.video.frame_rate;
    let gop_frames = u32::try_from(rate.frames_in_ms(GOP_MS)).unwrap_or(u32::MAX);
    let renditions = vec![Rendition {
        name: "clip".to_owned(),
        resolution: probe.video.display.even(),
        video_kbps: encoded_kbps(&probe.video, task.size_bytes),
        skipped: 0,
        codec: VideoCodec::H264,
    }];
    let mut cut = probe.clone();
    cut.video.frames = frames.len();
    cut.video.duration_ns = rate.frame_to_ns(frames.len());
    LadderTask {
        probe: cut,
        frames: FrameRange {
            start: 0,
            end: frames.len(),
        },
        renditions,
        kept: None,
        cuts: Vec::new(),
        first_segment: 0,
        keys: Vec::new(),
        gop_frames,
        segment_frames: gop_frames,
        threads,
        cells: None,
        by_index: false,
        urgency: Urgency::Background,
        proxy: None,
    }
}

/// The thread setting in a ladder pipeline. Its encoders have one thread each, because several of
/// them run in parallel.
const ONE_THREAD: &str = " threads=1 ";
/// Maximum number of encoder threads. More reduce quality, because each can reference only the
/// finished part of the previous frame.
const THREADS_MAX: u16 = 8;

/// The x264 option that sets the look-ahead in frames.
const LOOKAHEAD_OPTION: &str = "rc-lookahead=";
/// Maximum look-ahead in frames, half that of a ladder. At the source's bit rate, this gives the
/// same visual quality.
const LOOKAHEAD_MAX: u32 = 10;

/// Limits the look-ahead, so that the first frame is ready sooner.
fn limit_lookahead(text: &str) -> String {
    let parts = text
        .split_once(LOOKAHEAD_OPTION)
        .and_then(|(before, rest)| {
            let (ahead, after) = rest.split_once(':')?;
            Some((before, ahead.parse::<u32>().ok()?, after))
        });
    match parts {
        Some((before, ahead, after)) => {
            format!(
                "{before}{LOOKAHEAD_OPTION}{}:{after}",
                ahead.min(LOOKAHEAD_MAX)
            )
        }
        // Other encoders do not look ahead.
        None => text.to_owned(),
    }
}

/// The coarsest quantiser of x264 in a subclip.
const QP_MAX: u8 = 30;

/// Limits the quantiser. At an average bit rate, x264 starts with a guess that can be far coarser
/// than the rate allows, and a short subclip ends before it is corrected.
fn limit_quantiser(text: &str) -> String {
    let options = format!("qpmax={QP_MAX}:{LOOKAHEAD_OPTION}");
    text.replacen(LOOKAHEAD_OPTION, &options, 1)
}

/// Returns the setting that gives the encoder all threads, up to [`THREADS_MAX`]. A subclip has
/// only one encoder, and a user is waiting for it.
fn all_threads(threads: u16) -> String {
    format!(" threads={} ", threads.clamp(1, THREADS_MAX))
}

/// Keyframe interval. It is short because users step through subclips frame by frame.
const GOP_MS: u64 = 1000;

#[cfg(test)]
mod tests {
    use protocol::media::{FrameRate, Resolution};
    use testkit_base::samples;

    use super::*;
    use crate::jobs::ladder::pipeline::tests::probe;

    fn task(probe: Probe) -> SubclipTask {
        samples::subclip_task(probe, FrameRange { start: 3, end: 9 }, Mode::Encode)
    }

    #[test]
    fn bit_rates_follow_the_source_within_limits() {
        let check = |size_bytes: u64, (width, height): (u32, u32), kbps: u32| {
            let mut probe = probe();
            probe.video.display = Resolution { width, height };
            probe.video.frame_rate = FrameRate::new(25, 1).unwrap();
            probe.video.duration_ns = 10_000_000_000;
            assert_eq!(encoded_kbps(&probe.video, size_bytes), kbps);
        };
        check(25_000_000, (1920, 1080), 20_000);
        check(1000, (1920, 1080), 6220);
        check(u64::MAX, (1920, 1080), 60_000);
        check(1, (2, 2), 300);
    }

    #[test]
    fn hevc_is_always_deblocked() {
        let mut probe = probe();
        "hevc".clone_into(&mut probe.video.codec);
        let (width, height) = (8192, 4320);
        probe.video.coded = Resolution { width, height };
        probe.video.display = probe.video.coded;
        let plan = plan(&task(probe), None).unwrap();
        let text = plan.encode.unwrap().pipeline.text;
        assert!(!text.contains(Pipeline::SKIP_DEBLOCKING), "{text}");
    }

    #[test]
    fn one_encoder_has_all_threads() {
        for (threads, used) in [(0, 1), (2, 2), (64, 8)] {
            let mut task = task(probe());
            task.threads = threads;
            let plan = plan(&task, None).expect("offered");
            let text = plan.encode.expect("asked for").pipeline.text;
            assert!(text.contains(&format!(" threads={used} ")), "{text}");
        }
    }

    #[test]
    fn the_look_ahead_of_x264_is_limited() {
        for (before, after) in [("20", "10"), ("17", "10"), ("3", "3")] {
            let text = |ahead| format!("x264enc option-string=\"a=1:rc-lookahead={ahead}:b=2\"");
            assert_eq!(limit_lookahead(&text(before)), text(after));
        }
        assert_eq!(limit_lookahead("vah264enc"), "vah264enc");
    }

    #[test]
    fn modes_are_offered_only_where_they_work() {
        let mut probe = probe();
        for mode in Mode::ALL {
            assert_eq!(offered(mode, &probe), Ok(()));
        }
        probe.video.hdr = true;
        assert_eq!(offered(Mode::Instant, &probe), Ok(()));
        assert_eq!(offered(Mode::Encode, &probe), Ok(()));
        probe.container = "mkv".to_owned();
        assert_eq!(offered(Mode::Instant, &probe), Ok(()));
        probe.video.codec = "vp9".to_owned();
        assert!(offered(Mode::Instant, &probe).is_err());
        assert_eq!(offered(Mode::Smart, &probe), Ok(()));
    }

    #[test]
    fn a_file_without_sample_tables_is_remuxed_or_encoded_while_it_is_read() {
        let mut probe = probe();
        probe.container = "mkv".to_owned();
        let found = plan(&task(probe.clone()), None).expect("offered");
        let sequential = found.sequential.expect("offered");
        assert!(sequential.remux.is_some());
        let container = |encode: Option<Encode>| encode.expect("there").task.probe.container;
        assert_eq!(container(sequential.encode), "mkv");
        assert_eq!(container(found.encode), "mov");
        probe.video.field_order = "tff".to_owned();
        let found = plan(&task(probe), None).expect("offered");
        assert_eq!(found.sequential.expect("offered").remux, None);
    }
}
