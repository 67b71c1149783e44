//! Pure: checks that a source allows a file, and plans the pipeline that encodes its video.
//!
//! Edit proxies, masters, review files and H.264 subclips differ only in this plan.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use gst_video::VideoFormat;
use protocol::file::{CopyMode, Output};
use protocol::gpu::Gpu;
use protocol::media::Resolution;
use protocol::media::probe::{Alpha, Probe, VideoTrack};
use protocol::preset::{EditCodec, Preset};
use protocol::subclip::encoded_kbps;
use protocol::worker::FileTask;

use super::gpu::GpuPlan;
use super::{audio, method};
use crate::base::pipeline::{Pipeline, chain, queue};
use crate::decode::elements::{Error, turned};
use crate::decode::{self, VideoDecoder, shared_frames};
use crate::encode::file::{FileEncoder, SourceRate, THREADS_MAX};
use crate::stage::{self, Colours, Layout, Overlays};

/// Checks that a source with `probe` can give `output`.
///
/// # Errors
/// The reason why it can't.
pub fn check(probe: &Probe, output: &Output) -> Result<(), Error> {
    let reason = match output {
        Output::Preset(_) if probe.is_audio() => {
            let reason = "the file has only audio, which editing software can read without a proxy";
            return Err(Error::Preset(reason.to_owned()));
        }
        Output::Preset(preset) => {
            size(&probe.video, Some(preset))?;
            VideoDecoder::new(probe, 1).describe()?;
            return audio::track_plans(probe, preset.codec.is_review()).map(drop);
        }
        Output::Copy(CopyMode::Gops) => return Ok(()),
        _ if probe.is_audio() || probe.sequence().is_some() => return Ok(()),
        _ if probe.is_still() => "a still image has no subclips; download the original instead",
        Output::Copy(CopyMode::Instant) if !method::is_copyable(probe) => {
            "its frames can't be copied out of this container without re-encoding; use original quality, or `smart` or `encode` mode"
        }
        Output::Copy(_) | Output::H264 => return Ok(()),
    };
    Err(Error::Mode { reason })
}

/// How the video of a task is decoded, converted and encoded.
pub(super) struct Plan<'a> {
    task: &'a FileTask,
    gpu: GpuPlan<'a>,
    pub(super) stage: stage::Plan,
    pub(super) encoder: FileEncoder<'a>,
}

impl<'a> Plan<'a> {
    /// Without a preset, the plan is for H.264 at the source's size and bit rate.
    pub(super) fn new(task: &'a FileTask, gpu: Option<&'a Gpu>) -> Result<Self, Error> {
        let (video, preset) = (&task.probe.video, task.preset());
        let size = size(video, preset)?;
        let gpu = gpu.map_or_else(GpuPlan::default, |gpu| GpuPlan::new(task, gpu));

        let codec = preset.map_or(EditCodec::H264, |preset| preset.codec);
        let is_hdr = preset.is_none() && video.hdr;
        let (layout, colours) = match preset {
            Some(_) if codec.is_review() => (Layout::Upright, Colours::Review),
            Some(_) => (Layout::Stored, Colours::Recorded(codec)),
            // The deinterlacer has only 8 bits.
            None if is_hdr => (
                Layout::UprightFields,
                Colours::Recorded(EditCodec::H264Intra),
            ),
            None => (Layout::Upright, Colours::Rendition),
        };
        let format = match gpu.encoder {
            Some(_) => VideoFormat::Nv12,
            None if is_hdr => VideoFormat::I42010le,
            None => stage::format_of(codec, video),
        };

        let request = stage::Request {
            layout,
            colours,
            lut: task.lut.clone(),
            grade: task.spec.grade,
            overlays: preset.map(|preset| overlays(task, preset)),
            threads: task.threads,
            ..stage::Request::new(size, format)
        };
        let stage = stage::Plan::new(&task.probe, request);

        let encoder = FileEncoder {
            codec,
            source_rate: preset.is_none().then(|| SourceRate {
                kbps: encoded_kbps(video, task.size_bytes),
                is_10_bit: is_hdr,
                head: None,
            }),
            video,
            size,
            colour: stage.colour.tags,
            frames: task.encoded_frames(),
            threads: task.threads,
            hardware: gpu.encoder,
        };
        Ok(Self {
            task,
            gpu,
            stage,
            encoder,
        })
    }

    /// The pipeline, with one sink for each lane of the encoder. If `is_shared`, its input is the frames
    /// of another pipeline's [`shared_decoder`].
    pub(super) fn pipeline(&self, is_shared: bool) -> Result<Pipeline, Error> {
        // A decoder's threads wait for each other's reference frames, so one more keeps the cores busy.
        let threads = self.task.threads.saturating_add(1).min(THREADS_MAX);
        let decoder = match self.gpu.decoder(&self.task.probe, self.encoder.size)? {
            _ if is_shared => shared_frames::entry().into(),
            Some(on_gpu) => on_gpu,
            None => decoder(self.task, self.encoder.size, threads).describe()?,
        };

        // The queues let the decoder, the frame stage and the encoders run in parallel.
        Ok(chain![
            decoder,
            self.stage.before_gate(),
            decode::gate(),
            queue(3),
            self.stage.after_gate(),
            self.encoder.describe(),
        ])
    }

    /// Whether the frame stage can rightly make a frame black whose source isn't.
    pub(super) fn can_blacken(&self) -> bool {
        let video = &self.task.probe.video;
        let overlays = self.task.preset().and_then(|it| it.overlays.as_deref());
        let is_cropped = self.encoder.codec.is_review() && !video.geometry.crop.is_empty();

        self.task.lut.is_some()
            || overlays.is_some_and(|overlays| overlays.mask.is_some())
            || video.alpha == Alpha::Straight
            || is_cropped
    }
}

/// The decoder of `task`, if a ladder can run it. The file is then the same as without the ladder.
pub(crate) fn shared_decoder(task: &FileTask, threads: u16) -> Option<VideoDecoder<'_>> {
    let preset = task.preset().filter(|preset| preset.can_share_decode())?;
    Some(decoder(task, preset.size(&task.probe.video).ok()?, threads))
}

pub(super) fn size(video: &VideoTrack, preset: Option<&Preset>) -> Result<Resolution, Error> {
    let size = preset.map_or_else(|| Ok(video.display.even()), |it| it.size(video));
    size.map_err(|error| Error::Preset(error.to_string()))
}

/// Only proxies and review files take a decoder's shortcuts for small frames.
fn decoder(task: &FileTask, size: Resolution, threads: u16) -> VideoDecoder<'_> {
    let full = VideoDecoder::new(&task.probe, threads);
    match task.preset().map(|preset| preset.codec) {
        Some(codec) if codec.is_review() => VideoDecoder {
            largest: Some(size),
            skips_deblocking: true,
            ..full
        },
        Some(codec) if !codec.is_master() => VideoDecoder {
            largest: Some(turned(size, task.probe.video.rotation)),
            ..full
        },
        _ => full,
    }
}

fn overlays(task: &FileTask, preset: &Preset) -> Overlays {
    let (burn_in, spec) = (preset.burn_in, &task.spec);
    Overlays {
        name: spec.name.clone().filter(|_| burn_in.name),
        timecode: burn_in.timecode,
        preset: preset.overlays.as_deref().cloned(),
        values: spec.values.clone(),
        logo: task.logo.clone(),
        subtitles: task.subtitles.clone(),
        has_slate: task.slate_frames() > 0,
    }
}

#[cfg(test)]
mod tests {
    use protocol::media::probe::Colour;
    use protocol::media::{FrameRange, FrameRate};
    use protocol::preset::Lut;
    use protocol::subclip::Mode;
    use testkit_base::samples;

    use super::*;
    use crate::base::fixtures::probe;

    fn proxy(probe: Probe, name: &str) -> FileTask {
        let preset = Preset::built_in().into_iter().find(|it| it.name == name);
        samples::proxy_task(probe, &preset.unwrap(), None)
    }

    fn subclip(probe: Probe) -> FileTask {
        samples::subclip_task(probe, FrameRange { start: 3, end: 9 }, Mode::Encode)
    }

    fn text(task: &FileTask) -> String {
        let plan = Plan::new(task, None).unwrap();
        plan.pipeline(false).unwrap().to_string()
    }

    #[test]
    fn several_encoders_take_turns_except_x264() {
        for (name, lanes) in [("prores-proxy", 2), ("dnxhr-lb", 2), ("h264-intra", 1)] {
            let task = proxy(probe(), name);
            let encoder = Plan::new(&task, None).unwrap().encoder;
            assert_eq!(encoder.lanes(), lanes);
            assert_eq!(encoder.size.to_string(), "960x540");
        }
    }

    #[test]
    fn the_encoder_of_a_subclip_has_all_threads() {
        for (threads, used) in [(0, 1), (2, 2), (64, 8)] {
            let text = text(&FileTask {
                threads,
                ..subclip(probe())
            });
            assert!(text.contains(&format!(" threads={used} ")), "{text}");
        }
    }

    #[test]
    fn proxies_and_subclips_of_hevc_are_always_deblocked() {
        let mut probe = probe();
        "hevc".clone_into(&mut probe.video.codec);

        for task in [proxy(probe.clone(), "prores-proxy"), subclip(probe)] {
            let size = size(&task.probe.video, task.preset()).unwrap();
            assert!(!decoder(&task, size, 2).skips_deblocking);
        }
    }

    #[test]
    fn an_interlaced_proxy_stays_interlaced() {
        let mut probe = probe();
        "bff".clone_into(&mut probe.video.field_order);

        let text = text(&proxy(probe, "h264-intra"));
        assert!(text.contains("interlaced=true"), "{text}");
        assert!(!text.contains("deinterlace"), "{text}");
    }

    #[test]
    fn a_lut_makes_a_file_of_hdr_video_bt709() {
        let mut probe = probe();
        probe.video.hdr = true;
        probe.video.colour = Colour {
            primaries: 9,
            transfer: 18,
            matrix: 9,
            full_range: false,
        };
        let mut lut = Lut::identity();
        lut.table[0] = 1;

        for (lut, expected) in [(None, [9, 18, 9]), (Some(&lut), [1, 1, 1])] {
            let task =
                samples::proxy_task(probe.clone(), &Preset::master(EditCodec::ProresHq), lut);
            let tags = Plan::new(&task, None).unwrap().encoder.colour;
            assert_eq!([tags.primaries, tags.transfer, tags.matrix], expected);
        }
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
    fn frames_too_small_for_the_codec_are_refused() {
        let mut probe = probe();
        probe.video.coded = samples::resolution(160, 90);

        let task = proxy(probe, "dnxhr-lb");
        let error = check(&task.probe, &task.spec.output).unwrap_err();
        assert!(error.to_string().contains("256x120"), "{error}");
    }

    #[test]
    fn modes_are_offered_only_where_they_work() {
        let offered =
            |probe: &Probe| Mode::ALL.map(|it| check(probe, &Output::of_mode(it)).is_ok());
        let mut probe = probe();
        assert_eq!(offered(&probe), [true; 3]);

        probe.video.hdr = true;
        "mkv".clone_into(&mut probe.container);
        assert_eq!(offered(&probe), [true; 3]);

        "vp9".clone_into(&mut probe.video.codec);
        assert_eq!(offered(&probe), [true, false, true]);
    }
}
