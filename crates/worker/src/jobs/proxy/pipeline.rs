//! Pure: builds the pipelines that encode an edit proxy and decode it for verification.
//!
//! Edit codecs are intra-only, so frames from one decoder are distributed round-robin to several
//! encoders. This uses all cores for any source, and no parts have to be joined afterwards. A review
//! file has one encoder, and its frames are converted like those of a rendition.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::media::VideoCodec;
use std::fmt::Write as _;

use gst_video::VideoFormat;
use protocol::gpu::Gpu;
use protocol::grade::Cdl;
use protocol::media::probe::{AudioTrack, Colour, Geometry, Probe, VideoTrack};
use protocol::media::timecode::Timecode;
use protocol::media::{FrameRange, Rendition, Resolution};
use protocol::preset::template::Values;
use protocol::preset::{EditCodec, Lut, Preset};
use protocol::transcript::Cue;
use protocol::worker::{FileStep, ProxyTask, Recording};

use super::colour_tags::OutputColour;
use super::master;
use crate::base::pipeline::Pipeline;
use crate::decode::colour;
use crate::decode::elements::{
    Error, audio_entry, downscaled_decoder, entry, is_audio_decodable, reducing_decoder, source,
    track_decoder, turned, video_decoder,
};
use crate::encode::encoder::hardware_intra;
use crate::jobs::gpu::elements::{PROGRESSIVE, proxy_decoder};
use crate::jobs::gpu::plan::ProxyPlan;
use crate::jobs::ladder::pipeline::{
    QUEUE, converts_while_scaling, is_progressive, normalise, to_top,
};
use crate::stage::scale::UNPACK;
use crate::stage::{rgb_to_yuv, yuv_to_rgb};

/// Maximum number of threads of a decoder, and of x264. Each holds frames in memory.
const CODEC_THREADS_MAX: u16 = 16;

/// A task, and the pipelines for it.
#[derive(Debug, Clone)]
pub(crate) struct Plan {
    pub(crate) probe: Probe,
    /// The frames to encode.
    pub(crate) frames: FrameRange,
    pub(crate) step: FileStep,
    /// See [`ProxyTask::encodes_repeats`]. It is always set for a range.
    pub(crate) encodes_repeats: bool,
    pub(crate) preset: Preset,
    pub(crate) lut: Option<Lut>,
    pub(crate) grade: Option<Cdl>,
    pub(crate) values: Values,
    pub(crate) logo: Option<Vec<u8>>,
    pub(crate) subtitles: Vec<Cue>,
    /// The geometry and colour of the proxy's frames: the source's, except in a review file.
    pub(crate) format: VideoTrack,
    pub(crate) colour: OutputColour,
    /// Stored frame size of the proxy.
    pub(crate) size: Resolution,
    /// Number of encoders, used round-robin: frame `n` goes to encoder `n % lanes`.
    pub(crate) lanes: u16,
    /// Outputs encoded frames to one sink for each encoder. The encoders are linked to their
    /// [`Pipeline::encoder_input`] at run time.
    pub(crate) video: Pipeline,
    /// One pipeline per audio track, in track order. Each outputs samples to sink 0.
    pub(crate) audio: Vec<PcmTrackPlan>,
    pub(crate) recording: Option<Box<Recording>>,
    /// The tracks of the synced external audio recording.
    pub(crate) recorded: Vec<PcmTrackPlan>,
    /// Decodes encoded frames from an `appsrc` named [`Pipeline::SOURCE`] to sink 0.
    pub(crate) readback: Pipeline,
}

impl Plan {
    pub(crate) const fn is_whole(&self) -> bool {
        self.frames.start == 0 && self.frames.end == self.probe.video.frames
    }

    /// 1 if the frames start with a slate, otherwise 0.
    pub(crate) fn slate_frames(&self) -> u64 {
        if self.frames.start == 0 {
            self.preset.slate_frames()
        } else {
            0
        }
    }

    /// The number of frames that are encoded, including the slate.
    pub(crate) fn encoded_frames(&self) -> u64 {
        let frames = if self.encodes_repeats {
            self.frames.len()
        } else {
            self.probe.source_frames()
        };
        frames + self.slate_frames()
    }

    /// The number of frames before the range that are decoded because the source has no random access.
    pub(crate) const fn skipped_frames(&self) -> u64 {
        if self.probe.video.random_access {
            0
        } else {
            self.frames.start
        }
    }

    /// The timecode of the file's first frame; `None` if the rate is too high for timecodes.
    pub(crate) fn start_timecode(&self) -> Option<Timecode> {
        let start = self.preset.start_timecode(&self.probe)?;
        Some(start.plus(self.frames.start))
    }
}

/// How an audio track is decoded to PCM.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PcmTrackPlan {
    /// Position among the audio tracks of the source.
    pub position: u16,
    pub pipeline: Pipeline,
    pub sample_rate: u32,
    pub channels: u16,
    /// Bit depth of the samples: 16 or 24 for integers, or 32 for floating point.
    pub sample_bits: u16,
}

/// The task that creates a proxy of `probe` with `preset` and `threads` threads.
///
/// # Errors
/// An unsupported container or codec, or a source for which the preset cannot be used.
pub fn task(
    probe: &Probe,
    preset: &Preset,
    lut: Option<&Lut>,
    threads: u16,
) -> Result<ProxyTask, Error> {
    if probe.is_audio() {
        let reason = "the file has only audio, which editing software can read without a proxy";
        return Err(Error::Preset(reason.to_owned()));
    }
    let size = preset
        .size(&probe.video)
        .map_err(|error| Error::Preset(error.to_string()))?;
    let task = ProxyTask {
        probe: probe.clone(),
        preset: preset.clone(),
        lut: lut.cloned(),
        grade: None,
        values: Values::new(),
        logo: None,
        subtitles: Vec::new(),
        recording: None,
        size,
        threads,
        encodes_repeats: preset.encodes_repeats(&probe.video),
        step: FileStep::Whole,
    };
    plan(&task, all_frames(probe), None)?;
    Ok(task)
}

pub(crate) const fn all_frames(probe: &Probe) -> FrameRange {
    FrameRange {
        start: 0,
        end: probe.video.frames,
    }
}

/// The pipelines that encode `frames` for `task`.
///
/// # Errors
/// An unsupported container or codec.
pub(crate) fn plan(task: &ProxyTask, frames: FrameRange, gpu: Option<&Gpu>) -> Result<Plan, Error> {
    let ProxyTask {
        probe,
        preset,
        lut,
        grade,
        values,
        logo,
        subtitles,
        recording,
        size,
        threads,
        encodes_repeats,
        step,
    } = task;
    let lanes = match preset.codec {
        // One encoder is enough, because x264 uses several threads itself.
        EditCodec::H264Intra | EditCodec::H264 => 1,
        _ => (*threads).max(1),
    };
    let recorded = recording.as_ref().map(|recording| &recording.probe);
    let colour = OutputColour::of(task);
    let (format, video, audio, recorded) = if preset.codec.is_review() {
        let format = review_format(&probe.video, *size, colour.frames);
        let video = review_video(task, &format)?;
        let recorded = recorded.map_or_else(|| Ok(Vec::new()), mixed_track_plans)?;
        // Synced audio replaces the camera's, because a mix of both would echo.
        let mut audio = mixed_track_plans(probe)?;
        audio.retain(|_| recorded.is_empty());
        (format, video, audio, recorded)
    } else {
        let gpu = gpu.map(|gpu| ProxyPlan::new(task, gpu));
        let video = video(task, gpu.as_ref(), lanes, Frames::Coded)?;
        let recorded = recorded.map_or_else(|| Ok(Vec::new()), pcm_track_plans)?;
        let audio = pcm_track_plans(probe)?;
        (probe.video.clone(), video, audio, recorded)
    };
    Ok(Plan {
        probe: probe.clone(),
        frames,
        step: *step,
        encodes_repeats: *encodes_repeats || frames != all_frames(probe),
        preset: preset.clone(),
        lut: lut.clone(),
        grade: *grade,
        values: values.clone(),
        logo: logo.clone(),
        subtitles: subtitles.clone(),
        format,
        colour,
        size: *size,
        lanes,
        video,
        audio,
        recorded,
        recording: recording.clone(),
        readback: readback(preset.codec, *threads),
    })
}

/// Like [`plan`], for frames that another pipeline decodes with the [`software_decoder`].
pub(super) fn plan_without_decoder(task: &ProxyTask, frames: FrameRange) -> Result<Plan, Error> {
    let plan = plan(task, frames, None)?;
    let video = video(task, None, plan.lanes, Frames::Decoded)?;
    Ok(Plan { video, ..plan })
}

/// The elements that decode the source of `task`; `None` if its preset can't share them.
pub(crate) fn software_decoder(task: &ProxyTask, threads: u16) -> Option<String> {
    let (decoder, _) = software_decoder_and_scaler(task, threads).ok()?;
    task.preset.can_share_decode().then_some(decoder)
}

/// What arrives at the entry of a pipeline.
#[derive(Debug, Clone, Copy)]
enum Frames {
    Coded,
    Decoded,
}

fn video(
    task: &ProxyTask,
    gpu: Option<&ProxyPlan<'_>>,
    lanes: u16,
    frames: Frames,
) -> Result<Pipeline, Error> {
    let (probe, preset, size, threads) = (&task.probe, &task.preset, task.size, task.threads);
    let video = &probe.video;
    let output = OutputColour::of(task);
    // Decoding is most of the work. Its threads wait for each other's reference frames, so one more
    // than there are cores keeps the cores busy.
    let decoder_threads = threads.saturating_add(1).min(CODEC_THREADS_MAX);
    let (decoder, conversion) = if preset.codec.is_master() {
        let decoder = master::decoder(probe, preset.codec, decoder_threads)?;
        (
            format!("{} ! {decoder}", entry()),
            master::conversion(video, preset, size, output.frames),
        )
    } else {
        let (decoder, scaler) = decoder_and_scaler(task, gpu, decoder_threads)?;
        let decoder = match frames {
            Frames::Coded => format!("{} ! {decoder}", entry()),
            Frames::Decoded => format!("identity name={} silent=true", Pipeline::ENTRY),
        };
        (
            format!("{decoder} ! {}", colour::normalised(video)),
            format!(
                "{scaler} ! {}",
                conversion(video, preset, size, output.frames)
            ),
        )
    };
    let hardware = gpu.and_then(|gpu| gpu.encoder);
    // Queues let decoding, scaling and encoding run in parallel.
    let queue = "queue max-size-buffers=3 max-size-bytes=0 max-size-time=0";
    source(&probe.container)?;
    let mut text = format!(
        "{decoder} ! identity name={} silent=true ! {queue} ! {conversion}identity name={} silent=true ! {}tee name=lanes",
        Pipeline::GATE,
        Pipeline::TIMECODE_OVERLAY,
        encoder_labels(video, preset.codec, output),
    );
    for lane in 0..usize::from(lanes) {
        let (convert, encoder) = match hardware {
            Some(hardware) => (
                format!("{PROGRESSIVE} ! videoconvert ! video/x-raw,format=NV12 ! "),
                hardware_intra(hardware, lane),
            ),
            None => (String::new(), encoder(lane, video, preset, threads)),
        };
        let _ = write!(
            text,
            " lanes. ! queue name={} max-size-buffers=1 max-size-bytes=0 max-size-time=0 ! {convert}identity name={} silent=true  {encoder} ! appsink name={} sync=false async=false max-buffers=8",
            Pipeline::lane(lane),
            Pipeline::encoder_input(lane),
            Pipeline::sink(lane),
        );
    }
    Ok(Pipeline { text })
}

/// The fastest decoder and scaler for an edit codec.
fn decoder_and_scaler(
    task: &ProxyTask,
    gpu: Option<&ProxyPlan<'_>>,
    decoder_threads: u16,
) -> Result<(String, String), Error> {
    let video = &task.probe.video;
    let (decoder, scaler) = software_decoder_and_scaler(task, decoder_threads)?;
    let Some(on_gpu) = gpu.and_then(|gpu| proxy_decoder(gpu, video, task.size)) else {
        return Ok((decoder, scaler));
    };

    // The GPU's frames get the software decoder's format, and then the same conversions. Otherwise
    // the levels would change between pieces from different nodes.
    let format = match (video.bit_depth, video.chroma.as_str()) {
        (8, _) => VideoFormat::I420,
        (_, "4:2:0") => VideoFormat::I42010le,
        _ => VideoFormat::I42210le,
    };
    let scaler = format!("{UNPACK} ! capsfilter caps=video/x-raw,format={format} ! {scaler}");
    Ok((on_gpu, scaler))
}

fn software_decoder_and_scaler(
    task: &ProxyTask,
    decoder_threads: u16,
) -> Result<(String, String), Error> {
    let (video, preset) = (&task.probe.video, &task.preset);
    if converts_while_scaling(video) {
        // The LUT works in RGB, so keep the precision until then.
        let format = if preset.lut.is_some() {
            VideoFormat::I42210le
        } else {
            pixel_format(preset.codec)
        };
        let largest = turned(task.size, video.rotation);
        let scale = Pipeline::SCALE;
        return Ok((
            reducing_decoder(video, largest, format, decoder_threads)?,
            format!("{UNPACK} ! {scale} ! capsfilter caps=video/x-raw,format={format}"),
        ));
    }

    let (scale, format) = (scaler(video), pixel_format(preset.codec));
    // `videoconvert` would raise the levels of 8-bit frames: grey gets 514 instead of 512.
    let is_direct = preset.lut.is_none();
    let scaler = if is_direct && scale == Pipeline::SCALE && format == VideoFormat::I42210le {
        format!("{scale} ! capsfilter caps=video/x-raw,format={format}")
    } else {
        scale.to_owned()
    };
    Ok((video_decoder(video, decoder_threads)?, scaler))
}

/// The frames of a review file: upright and progressive, with square pixels.
fn review_format(source: &VideoTrack, size: Resolution, colour: Colour) -> VideoTrack {
    VideoTrack {
        coded: size,
        display: size,
        pixel_aspect: (1, 1),
        rotation: 0,
        geometry: Geometry::default(),
        field_order: "progressive".to_owned(),
        bit_depth: 8,
        chroma: "4:2:0".to_owned(),
        colorimetry: String::new(),
        hdr: false,
        colour,
        ..source.clone()
    }
}

fn review_video(task: &ProxyTask, format: &VideoTrack) -> Result<Pipeline, Error> {
    let video = &colour::before_lut(&task.probe.video, task.lut.as_ref());
    source(&task.probe.container)?;
    let threads = task.threads.saturating_add(1).min(CODEC_THREADS_MAX);
    let scaled = Rendition {
        name: String::new(),
        resolution: task.size,
        video_kbps: 0,
        skipped: 0,
        codec: VideoCodec::H264,
    };
    let text = format!(
        "{} ! {} ! {}identity name={} silent=true ! {QUEUE} ! {}identity silent=true ! {}identity name={} silent=true ! {QUEUE} ! identity name={} silent=true  {} ! appsink name={} sync=false async=false max-buffers=8",
        entry(),
        downscaled_decoder(video, task.size, threads)?,
        normalise(video),
        Pipeline::GATE,
        to_top(video, &scaled),
        conversion(format, &task.preset, task.size, format.colour),
        Pipeline::TIMECODE_OVERLAY,
        Pipeline::encoder_input(0),
        encoder(0, format, &task.preset, task.threads),
        Pipeline::sink(0),
    );
    Ok(Pipeline { text })
}

/// Relabels the frames where the encoder needs it. Ends with `!`, or is empty.
fn encoder_labels(video: &VideoTrack, codec: EditCodec, output: OutputColour) -> String {
    let field = match codec.family() {
        // This encoder refuses interlaced caps, although it can code both fields as one frame.
        "dnxhd" if video.field_order != "progressive" => "interlace-mode=progressive".to_owned(),
        // These encoders copy the colorimetry into the stream.
        "h264" => format!("colorimetry=(string){}", colour::notation(output.tags)),
        _ => return String::new(),
    };
    format!("capssetter caps=\"video/x-raw,{field}\" ! ")
}

/// Follows a scaler. Gives frames the chroma subsampling and size of the proxy, and the LUT.
/// Interlacing and pixel aspect ratio stay as they are; the file describes them as the source does.
fn conversion(video: &VideoTrack, preset: &Preset, size: Resolution, colours: Colour) -> String {
    let format = pixel_format(preset.codec);
    // Convert to the proxy's pixel format last, because the LUT needs RGB.
    let mut text = format!("video/x-raw,width={},height={} ! ", size.width, size.height);
    let mut to_rgb = "videoconvert";
    if preset.lut.is_some() && video.bit_depth == 8 && video.chroma.starts_with("4:") {
        let _ = write!(
            text,
            "{} ! ",
            yuv_to_rgb::widened(size, !is_progressive(video))
        );
        to_rgb = yuv_to_rgb::NAME;
    }
    let (num, den) = video.pixel_aspect;
    let _ = write!(
        text,
        "capssetter caps=\"video/x-raw,pixel-aspect-ratio={num}/{den}\" ! "
    );
    if preset.lut.is_some() {
        // `videoconvert` can't change the range of RGB frames, which have nothing beyond white.
        let caps = match video.chroma.as_str() {
            "rgb" => "video/x-raw,format=ARGB64_LE".to_owned(),
            _ => colour::rgb_caps(colours),
        };
        let lut = Pipeline::LUT;
        let _ = write!(
            text,
            "{to_rgb} ! {caps} ! identity name={lut} silent=true ! "
        );
    }
    let converter = if preset.lut.is_some() && is_progressive(video) {
        rgb_to_yuv::NAME.to_owned()
    } else {
        rgb_to_yuv::converter(video)
    };
    let _ = write!(
        text,
        "{converter} ! capsfilter caps=\"video/x-raw,format={format},colorimetry=(string){}\" ! ",
        colour::notation(colours),
    );
    text
}

pub(super) const fn pixel_format(codec: EditCodec) -> VideoFormat {
    match codec {
        EditCodec::ProresProxy
        | EditCodec::ProresLt
        | EditCodec::Prores422
        | EditCodec::ProresHq
        | EditCodec::DnxhrHqx => VideoFormat::I42210le,
        EditCodec::Prores4444 => VideoFormat::Y44410le,
        EditCodec::DnxhrLb | EditCodec::DnxhrSq | EditCodec::DnxhrHq => VideoFormat::Y42b,
        EditCodec::H264Intra | EditCodec::H264 => VideoFormat::I420,
    }
}

/// Uses our own scaler for progressive 8-bit 4:2:0, because `videoscale` is slower.
fn scaler(video: &VideoTrack) -> &'static str {
    let is_supported = (video.bit_depth, video.chroma.as_str()) == (8, "4:2:0");
    if is_supported && video.field_order == "progressive" {
        Pipeline::SCALE
    } else {
        "videoscale method=lanczos add-borders=false"
    }
}

/// Returns the encoder element for `lane`, which is one of the parallel encoders.
fn encoder(lane: usize, video: &VideoTrack, preset: &Preset, threads: u16) -> String {
    let name = Pipeline::encoder(lane);
    match preset.codec {
        // Raw frames leave the pipeline and are encoded by `Prores`.
        EditCodec::ProresProxy | EditCodec::ProresLt => format!("identity name={name} silent=true"),
        EditCodec::Prores422 => format!("avenc_prores_ks name={name} profile=standard"),
        EditCodec::ProresHq => format!("avenc_prores_ks name={name} profile=hq"),
        EditCodec::Prores4444 => format!("avenc_prores_ks name={name} profile=4444"),
        // These profiles have no interlaced mode: both fields are coded as one frame.
        codec @ (EditCodec::DnxhrLb
        | EditCodec::DnxhrSq
        | EditCodec::DnxhrHq
        | EditCodec::DnxhrHqx) => format!("avenc_dnxhd name={name} profile={codec}"),
        EditCodec::H264Intra => format!(
            "x264enc name={name} pass=qual quantizer=20 bitrate=200000 speed-preset=ultrafast threads={} key-int-max=1 bframes=0 cabac=false aud=false interlaced={} option-string=\"open-gop=0:scenecut=0\" ! video/x-h264,profile=high,stream-format=avc,alignment=au",
            threads.max(1),
            video.field_order != "progressive",
        ),
        // A keyframe every second keeps scrubbing fast. Without a buffer size, the bit rate is not
        // limited.
        EditCodec::H264 => format!(
            "x264enc name={name} pass=qual quantizer=18 vbv-buf-capacity=0 speed-preset=veryfast threads={} key-int-max={} bframes=2 aud=false option-string=\"open-gop=0\" ! video/x-h264,profile=high,stream-format=avc,alignment=au",
            threads.clamp(1, CODEC_THREADS_MAX),
            video.frame_rate.frames_in_ms(1000),
        ),
    }
}

/// Returns the audio tracks that can be decoded. Others are omitted, such as the spatial audio
/// track that a phone records alongside stereo.
///
/// # Errors
///
/// An unsupported container.
pub(crate) fn pcm_track_plans(probe: &Probe) -> Result<Vec<PcmTrackPlan>, Error> {
    let tracks = (0..).zip(&probe.audio);
    let decodable = tracks.filter(|(_, track)| is_audio_decodable(&track.codec));
    decodable
        .map(|(position, track)| audio(probe, position, track))
        .collect()
}

/// The tracks of the default audio rendition, as floating-point samples at its sample rate.
fn mixed_track_plans(probe: &Probe) -> Result<Vec<PcmTrackPlan>, Error> {
    // This fails only if no track can be decoded, and the file is then silent.
    let outputs = crate::jobs::audio::pipeline::outputs(probe).unwrap_or_default();
    let mixed = outputs.first().map_or(&[][..], |output| &output.tracks);
    let plan = |(position, track): (u16, &AudioTrack)| {
        let resampled = AudioTrack {
            sample_rate: crate::jobs::audio::pipeline::SAMPLE_RATE,
            ..track.clone()
        };
        Ok(audio(probe, position, &resampled)?.as_float())
    };
    let tracks = (0..).zip(&probe.audio);
    let tracks = tracks.filter(|(position, _)| mixed.contains(position));
    tracks.map(plan).collect()
}

/// Decodes an audio track, preserving its channels, sample rate and bit depth.
fn audio(probe: &Probe, number: u16, track: &AudioTrack) -> Result<PcmTrackPlan, Error> {
    let sample_bits = if track.sample_bits > 16 { 24 } else { 16 };
    let format = if sample_bits == 24 { "S24BE" } else { "S16LE" };
    let (rate, channels) = (track.sample_rate, track.channels);
    if rate == 0 || channels == 0 {
        return Err(Error::Track(number));
    }
    // The pipeline below keeps the channel mask and sets no mix matrix, because an empty matrix
    // would mix the channels.
    source(&probe.container)?;
    let samples = format!("audio/x-raw,format={format},layout=interleaved,rate={rate}");
    // audioconvert would spread a mono or stereo part of a surround track over all speakers.
    // `pcm::decode` adds silent channels instead.
    let caps = if channels > 2 {
        format!("{samples},channels={channels};{samples},channels=[1,2]")
    } else {
        format!("{samples},channels={channels}")
    };
    let text = format!(
        "{} ! {} ! audioconvert dithering=none noise-shaping=none ! audioresample quality=6 ! capsfilter caps=\"{caps}\" ! appsink name={} sync=false async=false max-buffers=32",
        audio_entry(0),
        track_decoder(track)?,
        Pipeline::sink(0),
    );
    Ok(PcmTrackPlan {
        position: number,
        pipeline: Pipeline { text },
        sample_rate: rate,
        channels,
        sample_bits,
    })
}

/// Decodes encoded frames, one in each buffer.
pub(super) fn readback(codec: EditCodec, threads: u16) -> Pipeline {
    let family = codec.family();
    let threads = (threads / 2).clamp(1, CODEC_THREADS_MAX);
    let text = format!(
        "appsrc name={} format=time block=true max-bytes=8388608 ! avdec_{family} max-threads={threads} ! appsink name={} sync=false async=false max-buffers=8",
        Pipeline::SOURCE,
        Pipeline::sink(0),
    );
    Pipeline { text }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::jobs::ladder::pipeline::tests::probe;

    fn preset(name: &str) -> Preset {
        let mut all = Preset::built_in().into_iter();
        all.find(|preset| preset.name == name).unwrap()
    }

    fn planned(probe: &Probe, preset: &Preset, threads: u16) -> Plan {
        plan(
            &task(probe, preset, None, threads).unwrap(),
            all_frames(probe),
            None,
        )
        .unwrap()
    }

    #[test]
    fn several_encoders_take_turns_except_x264() {
        let task = planned(&probe(), &preset("prores-proxy"), 3);
        assert_eq!(task.lanes, 3);
        assert!(task.video.text.contains("name=encoder2"));
        assert_eq!((task.size.width, task.size.height), (960, 540));
        let task = planned(&probe(), &preset("h264-intra"), 3);
        assert_eq!(task.lanes, 1);
    }

    #[test]
    fn hevc_is_always_deblocked() {
        let mut probe = probe();
        "hevc".clone_into(&mut probe.video.codec);
        probe.video.bit_depth = 10;
        let text = planned(&probe, &preset("prores-proxy"), 1).video.text;
        assert!(!text.contains(Pipeline::SKIP_DEBLOCKING), "{text}");
    }

    #[test]
    fn interlaced_video_stays_interlaced() {
        let mut probe = probe();
        probe.video.field_order = "bff".to_owned();
        let task = planned(&probe, &preset("h264-intra"), 1);
        assert!(task.video.text.contains("interlaced=true"));
        assert!(!task.video.text.contains("deinterlace"));
    }

    #[test]
    fn a_lut_is_applied_only_on_request() {
        let mut preset = preset("prores-lt");
        let text = |preset: &Preset| planned(&probe(), preset, 1).video.text;
        assert!(!text(&preset).contains("ARGB64"));
        preset.lut = Some(protocol::id::BlobHash::of(b""));
        assert!(text(&preset).contains("ARGB64"));
    }

    #[test]
    fn frames_too_small_for_the_codec_are_refused() {
        let mut probe = probe();
        probe.video.coded = Resolution {
            width: 160,
            height: 90,
        };
        let error = task(&probe, &preset("dnxhr-lb"), None, 1).unwrap_err();
        assert!(error.to_string().contains("256x120"), "{error}");
    }
}
