//! Tests the software encoders, and every stage of every GPU.
//!
//! An element that exists can still be unusable: some fail on the first frame, some output a wrong
//! image, and some put keyframes in the wrong places. So each one processes test frames with the
//! settings of a real task, and the result is compared with what software produces.

use std::time::Duration;

use protocol::failure::Failure;
use protocol::gpu::{Api, Decoder, Filters, Gpu, GpuEncoder};
use protocol::media::{Rendition, Resolution, VideoCodec};
use protocol::worker::{Encoder, Output};

use super::devices::{self, Device};
use super::elements::{NV12, P010, Scaler};
use super::nvidia::{self, Cuda};
use super::{advice, plan, visible};
use crate::base::cpu_wait::Timeout;
use crate::base::installed;
use crate::base::pipeline::{
    Caps, Element, Pipeline, Running, app_sink, app_source, chain, codec_data, element, raw_video,
};
use crate::decode::colour::HD;
use crate::decode::fingerprint::Fingerprint;
use crate::decode::gpu;
use crate::encode::encoder::{self, KeyframeInterval, RateControl};
use crate::encode::keyframe_request::{is_sync_sample, request_keyframes};
use crate::verify::frame_check;

/// Time limit for one test. It only guards against a hang, so it is generous enough for a machine
/// under heavy load.
const LIMIT: Duration = Duration::from_mins(1);
/// Maximum number of sessions to test. A node never needs more, and each takes GPU memory.
const SESSIONS_MAX: u16 = 16;

const SIZE: Resolution = Resolution {
    width: 384,
    height: 256,
};
const HALF_SIZE: Resolution = Resolution {
    width: 192,
    height: 128,
};
/// Number of frames for decoders and filters.
const FRAMES: usize = 4;
/// An encoder gets three GOPs of this length.
const GOP_FRAMES: u32 = 12;
const ENCODER_FRAMES: usize = 3 * GOP_FRAMES as usize;

/// The test frames in a format that GPUs decode, in Matroska. They are stored because a node has no
/// encoder for most of these formats; see `samples/generate.sh`.
struct CodedSample {
    codec: &'static str,
    bit_depth: u8,
    chroma: &'static str,
    bytes: &'static [u8],
}

macro_rules! sample {
    ($codec:literal, $bit_depth:literal, $chroma:literal, $file:literal) => {
        CodedSample {
            codec: $codec,
            bit_depth: $bit_depth,
            chroma: $chroma,
            bytes: include_bytes!(concat!("samples/", $file, ".mkv")),
        }
    };
}

const SAMPLES: [CodedSample; 8] = [
    sample!("h264", 8, "4:2:0", "h264"),
    sample!("hevc", 8, "4:2:0", "hevc"),
    sample!("hevc", 10, "4:2:0", "hevc-10"),
    sample!("hevc", 10, "4:2:2", "hevc-10-422"),
    sample!("vp9", 8, "4:2:0", "vp9"),
    sample!("vp9", 10, "4:2:0", "vp9-10"),
    sample!("av1", 8, "4:2:0", "av1"),
    sample!("av1", 10, "4:2:0", "av1-10"),
];

/// Tests the software encoders and, with `gpus`, the GPUs. Reports progress throughout; its total
/// is not known.
pub(crate) fn run(gpus: bool, progress: &mut dyn FnMut(u64, u64)) -> Output {
    let mut ticks = 0;
    let mut trial = Trial {
        tick: &mut || {
            ticks += 1;
            progress(ticks, ticks + 1);
        },
    };
    // The encoders are tested concurrently, because a new worker's first job waits for them.
    let results = std::thread::scope(|scope| {
        let av1 = scope.spawn(|| Trial { tick: &mut || {} }.software(Encoder::SvtAv1));
        let x264 = trial.software(Encoder::X264);
        let av1 = av1
            .join()
            .unwrap_or_else(|_| Some(Err("the test crashed".to_owned())));
        [(Encoder::X264, x264), (Encoder::SvtAv1, av1)]
    });

    let mut software = Vec::new();
    let mut failures = Vec::new();
    for (kind, result) in results {
        match result {
            Some(Ok(())) => software.push(kind),
            Some(Err(error)) => failures.push((kind, error)),
            None => {}
        }
    }

    Output::Hardware {
        software,
        gpus: if gpus { trial.gpus() } else { Vec::new() },
        failures,
        missing_elements: installed::missing(),
    }
}

/// Runs test pipelines. Errors are clauses that say what went wrong.
struct Trial<'a> {
    tick: &'a mut dyn FnMut(),
}

impl Trial<'_> {
    /// Returns `None` if the encoder is not installed.
    fn software(&mut self, kind: Encoder) -> Option<Result<(), String>> {
        let element = kind
            .software_element()
            .filter(|name| installed::has(name))?;
        let codec = match kind {
            Encoder::SvtAv1 => VideoCodec::Av1,
            _ => VideoCodec::H264,
        };
        let elements =
            encoder::software(0, &rendition(codec), KeyframeInterval::fixed(GOP_FRAMES), 1);
        let result = self.encode("I420", elements, codec);
        let failed = |error: &String| crate::log(&format!("{element} failed its test: {error}"));
        Some(result.inspect_err(failed))
    }

    fn gpus(&mut self) -> Vec<Gpu> {
        let cuda = Cuda::start();
        let devices = devices::find();
        devices
            .iter()
            .map(|device| self.gpu(device, &cuda))
            .collect()
    }

    fn gpu(&mut self, device: &Device, cuda: &Cuda) -> Gpu {
        let mut gpu = Gpu {
            id: device.id.clone(),
            name: device.name.clone(),
            api: device.api,
            cuda_device: device.cuda_selector.clone(),
            encoder: None,
            decoders: Vec::new(),
            filters: Filters::default(),
            problems: Vec::new(),
        };
        if device.elements.is_empty() {
            let (error, plugin) = (device.open_error(), device.plugin());
            gpu.problems = vec![advice::no_elements(device, error.as_ref(), &plugin, cuda)];
            return gpu;
        }
        match self.best_encoder(device) {
            Ok(encoder) => gpu.encoder = Some(encoder),
            Err(problems) => gpu.problems = problems,
        }
        gpu.filters = self.filters(device, &mut gpu.problems);
        self.decoders(device, &mut gpu);
        if gpu.cuda_device.is_some() {
            rename_for_jobs(&mut gpu);
        }
        gpu
    }

    /// The best encoder of `device` that passes, or the reasons why none does. A model without an
    /// encoder needs no reason.
    fn best_encoder(&mut self, device: &Device) -> Result<GpuEncoder, Vec<String>> {
        let mut errors = Vec::new();
        let mut fixed_only = None;
        for kind in Encoder::ALL {
            let Some(element) = device.elements.iter().find(|name| kind.is_element(name)) else {
                continue;
            };
            let encoder = |keyframes_on_request| GpuEncoder {
                kind,
                element: element.clone(),
                sessions: 1,
                keyframes_on_request,
            };
            match self.encode(NV12, hardware(&encoder(true)), VideoCodec::H264) {
                Ok(()) => return Ok(self.with_sessions(encoder(true))),
                Err(error) => errors.push((element.as_str(), error)),
            }
            if fixed_only.is_none()
                && self
                    .encode(NV12, hardware(&encoder(false)), VideoCodec::H264)
                    .is_ok()
            {
                fixed_only = Some(encoder(false));
            }
        }
        let mut problems = advice::encoders_failed(&errors);
        let is_expected = || device.api == Api::Nvidia && nvidia::lacks_encoder(&device.id);
        if problems.is_empty() && !is_expected() {
            problems.push(advice::no_encoder(device));
        }
        fixed_only
            .map(|encoder| self.with_sessions(encoder))
            .ok_or(problems)
    }

    /// Checks that `elements` encode every frame, with IDR frames exactly at the start of each GOP,
    /// and preserve the image.
    fn encode(
        &mut self,
        format: &str,
        elements: Pipeline,
        codec: VideoCodec,
    ) -> Result<(), String> {
        let running = build(chain![
            test_source(ENCODER_FRAMES),
            test_caps(format),
            elements
        ])?;
        let pad = running.pad(&Pipeline::encoder(0), "sink").map_err(reason)?;
        // Round to the nearest of the 30 frames per second.
        let gop = |ns: u64| (ns * 30 + 500_000_000) / 1_000_000_000 / u64::from(GOP_FRAMES);
        request_keyframes(&pad, gop).map_err(reason)?;
        let samples = self.collect(&running, ENCODER_FRAMES, gst::Sample::clone)?;
        let is_sync = |number: &usize| is_sync_sample(&samples[*number], codec);
        let keys: Vec<usize> = (0..samples.len()).filter(is_sync).collect();
        let expected: Vec<usize> = (0..ENCODER_FRAMES).step_by(GOP_FRAMES as usize).collect();
        if keys != expected {
            return Err(format!(
                "its IDR frames are at {keys:?} instead of {expected:?}"
            ));
        }
        let decoded = decode_in_software(&samples, codec)?;
        let [luma, ..] = self.reference(None)?;
        if decoded.len() == samples.len() && decoded.iter().all(|it| it.is_similar_to(&luma)) {
            Ok(())
        } else {
            Err(WRONG_IMAGE.to_owned())
        }
    }

    /// Counts the sessions that can be open at once. The test streams never end, because GStreamer
    /// 1.26 closes a session at the end of its stream.
    fn with_sessions(&mut self, encoder: GpuEncoder) -> GpuEncoder {
        let elements = chain![test_source(1 << 20), test_caps(NV12), hardware(&encoder)];
        let mut open: Vec<Running> = Vec::new();
        let mut sessions = 0;
        while sessions < SESSIONS_MAX
            && let Ok(running) = self.open_session(elements.clone(), open.first())
        {
            open.push(running);
            sessions += 1;
        }
        GpuEncoder {
            sessions: sessions.max(1),
            ..encoder
        }
    }

    /// Starts an encoder and waits for its first frame. The full sink then blocks the stream.
    fn open_session(
        &mut self,
        elements: Pipeline,
        first: Option<&Running>,
    ) -> Result<Running, String> {
        let running = build(elements)?;
        if let Some(first) = first {
            // A CUDA context for each session would take gigabytes of GPU memory.
            running.share_contexts_of(first);
        }
        let sink = running.sink(0).map_err(reason)?;
        sink.set_max_buffers(1);
        running.play().map_err(reason)?;
        let mut timeout = Timeout::after(LIMIT);
        while sink
            .try_pull_sample(gst::ClockTime::from_mseconds(20))
            .is_none()
        {
            running.drain_bus().map_err(reason)?;
            self.check_time(&mut timeout)?;
        }
        (self.tick)();
        Ok(running)
    }

    fn filters(&mut self, device: &Device, problems: &mut Vec<String>) -> Filters {
        let named = |end: &str| device.elements.iter().find(|name| name.ends_with(end));
        let name = match device.cuda_index {
            Some(index) => gst::ElementFactory::find("cudaconvertscale")
                .map(|_| format!("cudaconvertscale cuda-device-id={index}")),
            None => named("postproc").cloned(),
        };
        let Some(name) = name else {
            let nvrtc = devices::nvrtc_version();
            problems.push(advice::no_scaler(device, nvrtc.as_deref()));
            return Filters::default();
        };
        let (nv12, p010) = (
            scaler(device.api, &name, NV12),
            scaler(device.api, &name, P010),
        );
        let mut test = |stage: &str, name: &str, elements: Pipeline, reference: Option<Element>| {
            let running = build(chain![test_source(FRAMES), elements, to_i420()]);
            let result = running.and_then(|running| self.compare(&running, reference));
            let failed = |error: &String| problems.push(advice::failed(stage, name, error));
            result.inspect_err(failed).ok().map(|()| name.to_owned())
        };
        let scale = |from: Scaler<'_>, to: Scaler<'_>| {
            let (upload, download) = (from.upload(SIZE), to.download(HALF_SIZE));
            chain![
                test_caps(from.format),
                upload,
                to.scale(SIZE, HALF_SIZE),
                download
            ]
        };

        let mut filters = Filters {
            scale: test("Scaling", &name, scale(nv12, nv12), None),
            ..Filters::default()
        };
        if filters.scale.is_none() {
            return filters;
        }
        if template_caps(&name, gst::PadDirection::Sink)
            .to_string()
            .contains(P010)
        {
            let mut test = |to| test("10-bit scaling", &name, scale(p010, to), None);
            filters.scale_10_bit = test(p010).and_then(|_| test(nv12));
        }

        if can_build(gpu::element(&name).set("video-direction", "90r")) {
            let turned = Resolution {
                width: SIZE.height,
                height: SIZE.width,
            };
            let (upload, download) = (nv12.upload(SIZE), nv12.download(turned));
            let elements = chain![
                test_caps(NV12),
                upload,
                nv12.rotate(&name, 90, turned),
                download
            ];
            let reference = element("videoflip").set("video-direction", "90r");
            filters.rotate = test("Rotation", &name, elements, Some(reference));
        }

        // Bob, the default method, looks worse than deinterlacing in software.
        let adaptive = named("deinterlace").map(|name| format!("{name} method=adaptive"));
        if let Some(name) = adaptive.filter(|name| can_build(gpu::element(name))) {
            let fields = test_caps(NV12)
                .with("interlace-mode", "interleaved")
                .with("field-order", "top-field-first");
            let deinterlacer = gpu::deinterlace(device.api, &name);
            let elements = chain![fields, nv12.upload(SIZE), deinterlacer, nv12.download(SIZE)];
            filters.deinterlace = test("Deinterlacing", &name, elements, None);
        }
        filters
    }

    /// Adds the decoders that pass to `gpu`, whose filters have been tested.
    fn decoders(&mut self, device: &Device, gpu: &mut Gpu) {
        let offered = SAMPLES
            .iter()
            .filter_map(|sample| Some((sample, decoder(device, sample)?)));
        let offered: Vec<_> = offered.collect();
        if offered.is_empty() {
            gpu.problems.push(advice::no_decoder(device));
        }
        for (sample, decoder) in offered {
            match self.decode(gpu, &decoder, sample.bytes) {
                Ok(()) => gpu.decoders.push(decoder),
                Err(error) => {
                    let source = plan::source_name(sample.codec, sample.bit_depth, sample.chroma);
                    let stage = format!("Decoding {source}");
                    gpu.problems
                        .push(advice::failed(&stage, &decoder.element, &error));
                }
            }
        }
    }

    /// Decodes a sample as a task would: into the GPU's scaler if it has one.
    fn decode(&mut self, gpu: &Gpu, decoder: &Decoder, bytes: &'static [u8]) -> Result<(), String> {
        let scaler = plan::scaler(gpu, decoder).map(|element| scaler(gpu.api, element, NV12));
        let running = build(chain![
            app_source().set("format", "bytes"),
            "matroskademux",
            gpu::decoder(decoder, scaler.map(|_| gpu.api)),
            scaler.map(|it| chain![it.scale(SIZE, HALF_SIZE), it.download(HALF_SIZE)]),
            to_i420(),
        ])?;
        let source = running.app_source().map_err(reason)?;
        running.play().map_err(reason)?;
        let pushed = source.push_buffer(gst::Buffer::from_slice(bytes));
        pushed
            .and_then(|_| source.end_of_stream())
            .map_err(|error| error.to_string())?;
        self.compare(&running, None)
    }

    /// Checks that `running` outputs the test frames as the software element `reference` does.
    fn compare(&mut self, running: &Running, reference: Option<Element>) -> Result<(), String> {
        let frames = self.collect(running, FRAMES, Fingerprint::of_components)?;
        let expected = self.reference(reference)?;
        let matches = |frame: &Option<[Fingerprint; 3]>| {
            frame.is_some_and(|frame| frame.iter().zip(&expected).all(|(a, b)| a.is_similar_to(b)))
        };
        if frames.iter().all(matches) {
            Ok(())
        } else {
            Err(WRONG_IMAGE.to_owned())
        }
    }

    /// Fingerprints of a test frame that has passed through `element`.
    fn reference(&mut self, element: Option<Element>) -> Result<[Fingerprint; 3], String> {
        let running = build(chain![test_source(1), test_caps("I420"), element])?;
        let frames = self.collect(&running, 1, Fingerprint::of_components)?;
        frames[0].ok_or_else(|| "the test frame cannot be read".to_owned())
    }

    /// Runs a pipeline that must output `count` samples. Each is converted as it arrives, because
    /// an element may wait for its buffers to be released.
    fn collect<T>(
        &mut self,
        running: &Running,
        count: usize,
        convert: impl Fn(&gst::Sample) -> T,
    ) -> Result<Vec<T>, String> {
        let sink = running.sink(0).map_err(reason)?;
        running.play().map_err(reason)?;
        let (mut timeout, mut samples) = (Timeout::after(LIMIT), Vec::new());
        loop {
            let has_ended = running.poll_bus().map_err(reason)?;
            while let Some(sample) = sink.try_pull_sample(gst::ClockTime::ZERO) {
                samples.push(convert(&sample));
            }
            self.check_time(&mut timeout)?;
            match samples.len() {
                _ if !has_ended => {}
                found if found == count => return Ok(samples),
                found => return Err(format!("it output {found} of {count} frames")),
            }
        }
    }

    fn check_time(&mut self, timeout: &mut Timeout) -> Result<(), String> {
        (self.tick)();
        if timeout.has_expired() {
            return Err(format!(
                "it did not finish within {} seconds",
                LIMIT.as_secs()
            ));
        }
        Ok(())
    }
}

/// Gives the elements of an NVIDIA GPU the names that they have in a job, which sees no other GPU.
fn rename_for_jobs(gpu: &mut Gpu) {
    let encoders = gpu.encoder.iter_mut().map(|encoder| &mut encoder.element);
    let decoders = gpu.decoders.iter_mut().map(|decoder| &mut decoder.element);
    let Filters {
        scale,
        scale_10_bit,
        rotate,
        deinterlace,
    } = &mut gpu.filters;
    let filters = [scale, scale_10_bit, rotate, deinterlace].into_iter();
    for element in encoders.chain(decoders).chain(filters.flatten()) {
        *element = visible::name_when_alone(element);
    }
}

const WRONG_IMAGE: &str = "its output does not match the test image";

/// Converts frames to a format whose chroma has a fingerprint.
fn to_i420() -> Pipeline {
    chain!["videoconvert", raw_video().with("format", "I420")]
}

fn test_source(frames: usize) -> Element {
    element("videotestsrc")
        .set("num-buffers", frames as u64)
        .set("pattern", "smpte75")
}

fn test_caps(format: &str) -> Caps {
    raw_video()
        .with("format", format)
        .size(SIZE)
        .with("framerate", (30, 1))
        .with("colorimetry", "bt709")
}

fn rendition(codec: VideoCodec) -> Rendition {
    Rendition {
        name: "trial".to_owned(),
        resolution: SIZE,
        video_kbps: 2000,
        skipped: 0,
        codec,
    }
}

fn hardware(encoder: &GpuEncoder) -> Pipeline {
    let (rendition, keys) = (
        rendition(VideoCodec::H264),
        KeyframeInterval::fixed(GOP_FRAMES),
    );
    encoder::hardware(encoder, 0, &rendition, keys, RateControl::Quality)
}

const fn scaler<'a>(api: Api, element: &'a str, format: &'a str) -> Scaler<'a> {
    Scaler {
        api,
        element,
        format,
        colour: HD,
    }
}

/// Builds `elements` with a sink at their end.
fn build(elements: Pipeline) -> Result<Running, String> {
    let sink = app_sink(0, 0).set("wait-on-eos", false);
    Running::build(&chain![elements, sink]).map_err(reason)
}

/// GStreamer's error in `failure`, without the source location that precedes its details.
#[expect(clippy::needless_pass_by_value, reason = "it is passed to `map_err`")]
pub(super) fn reason(failure: Failure) -> String {
    let detail = &failure.detail;
    match (detail.split_once("; "), detail.split_once('\n')) {
        (Some((error, _)), Some((_, more))) => {
            format!(
                "{} ({})",
                error.trim_end_matches('.'),
                more.replace('\n', " ")
            )
        }
        (Some((error, _)), None) => error.to_owned(),
        (None, _) if detail.is_empty() => failure.message.clone(),
        (None, _) => detail.clone(),
    }
}

fn decode_in_software(
    samples: &[gst::Sample],
    codec: VideoCodec,
) -> Result<Vec<Fingerprint>, String> {
    let encoded = samples.iter().filter_map(|sample| {
        let buffer = sample.buffer()?;
        let data = buffer.map_readable().ok()?.to_vec();
        Some((data, buffer.pts()?.nseconds()))
    });
    if codec == VideoCodec::Av1 {
        return frame_check::decode("av1", &[], encoded.collect()).map_err(reason);
    }
    let avcc = samples
        .first()
        .and_then(|sample| codec_data(sample.caps()?));
    let avcc = avcc.ok_or("it output no parameter sets")?;
    frame_check::decode("h264", &avcc, encoded.collect()).map_err(reason)
}

/// The decoder of `device` whose caps offer the format of `sample`.
fn decoder(device: &Device, sample: &CodedSample) -> Option<Decoder> {
    let codec = if sample.codec == "hevc" {
        "h265"
    } else {
        sample.codec
    };
    // Before GStreamer 1.24, NVIDIA's plug-in has a second, experimental set of decoders.
    let is_decoder = |name: &&String| name.ends_with("dec") && !name.contains("sl");
    let mut decoders = device.elements.iter().filter(is_decoder);
    let element = decoders.find(|name| name.contains(codec) && !name.contains("alpha"))?;
    let formats: &[&str] = match (sample.bit_depth, sample.chroma) {
        (8, _) => &[NV12],
        (_, "4:2:0") => &[P010],
        _ => &["Y210", "NV16_10"],
    };
    let output = template_caps(element, gst::PadDirection::Src).to_string();
    if !formats.iter().any(|format| output.contains(format)) {
        return None;
    }
    let input = template_caps(element, gst::PadDirection::Sink);
    let max = |side: &str| {
        let range = input.structure(0)?.get::<gst::IntRange<i32>>(side).ok()?;
        u32::try_from(range.max()).ok()
    };
    Some(Decoder {
        codec: sample.codec.to_owned(),
        bit_depth: sample.bit_depth,
        chroma: sample.chroma.to_owned(),
        size_max: Resolution {
            width: max("width").unwrap_or(4096),
            height: max("height").unwrap_or(4096),
        },
        element: element.clone(),
    })
}

/// The caps that `element`, which can be followed by properties, offers in `direction`.
fn template_caps(element: &str, direction: gst::PadDirection) -> gst::Caps {
    let factory = element
        .split(' ')
        .next()
        .and_then(gst::ElementFactory::find);
    let template = factory.and_then(|factory| {
        let mut templates = factory.static_pad_templates().into_iter();
        Some(
            templates
                .find(|template| template.direction() == direction)?
                .caps(),
        )
    });
    template.unwrap_or_else(gst::Caps::new_empty)
}

/// Whether `element` exists, and has its properties and their values.
fn can_build(element: Element) -> bool {
    Running::build(&element.into()).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_encoders_that_follow_their_settings_pass() {
        gst::init().expect("GStreamer is installed");
        let test = |elements: Pipeline| {
            let output = crate::base::pipeline::caps("video/x-h264")
                .with("stream-format", "avc")
                .with("alignment", "au");
            Trial { tick: &mut || () }.encode("I420", chain![elements, output], VideoCodec::H264)
        };
        let x264 = |interval: u32| {
            element("x264enc")
                .named(Pipeline::encoder(0))
                .set("speed-preset", "ultrafast")
                .set("threads", 1)
                .set("bframes", 0)
                .set("key-int-max", interval)
        };
        let ignoring_requests =
            |interval| x264(interval).set("min-force-key-unit-interval", 100_000_000_000_u64);

        assert_eq!(test(x264(100).into()), Ok(()));
        assert_eq!(test(ignoring_requests(12).into()), Ok(()));
        let darken = element("videobalance").set("brightness", -1);
        let cut_off = element("identity").set("eos-after", 30);
        for (elements, expected) in [
            (chain![x264(5)], "IDR frames are at [0, 5"),
            (chain![ignoring_requests(100)], "IDR frames are at [0] "),
            (chain![darken, x264(0)], WRONG_IMAGE),
            (chain![cut_off, x264(0)], "of 36 frames"),
            (chain![x264(0).set("no-such-setting", 1)], "no-such-setting"),
        ] {
            let error = test(elements).expect_err(expected);
            assert!(error.contains(expected), "{error}");
        }
    }

    #[test]
    fn every_sample_shows_the_test_image() {
        gst::init().expect("GStreamer is installed");
        let gpu = Gpu {
            filters: Filters::default(),
            ..crate::jobs::gpu::tests::gpu(Api::Va)
        };
        for sample in &SAMPLES {
            let software = crate::source::codec::VideoCodec::named(sample.codec).expect("a codec");
            let decoder = Decoder {
                codec: sample.codec.to_owned(),
                element: software.decoder.to_owned(),
                ..gpu.decoders[0].clone()
            };
            let result = Trial { tick: &mut || () }.decode(&gpu, &decoder, sample.bytes);
            assert_eq!(result, Ok(()), "{}", sample.codec);
        }
    }

    #[test]
    fn a_filter_that_loses_the_colours_fails() {
        gst::init().expect("GStreamer is installed");
        let grey = element("videobalance").set("saturation", 0);
        let running = build(chain![test_source(FRAMES), test_caps(NV12), grey]).expect("valid");
        let result = Trial { tick: &mut || () }.compare(&running, None);
        assert_eq!(result, Err(WRONG_IMAGE.to_owned()));
    }
}
