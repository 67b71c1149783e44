//! The GStreamer element around [`prores::decode`].

use std::sync::LazyLock;

use gst::glib;
use gst::prelude::*;
use gst_video::prelude::*;
use gst_video::subclass::prelude::*;
use gst_video::video_codec_state::Readable;
use gst_video::{VideoCodecFrame, VideoCodecState, VideoFormat, VideoInfo};
use parking_lot::Mutex;
use prores::decode::{Band, Chroma, Depth, Frame, Layout, Target};

use super::fallback::Fallback;
use crate::base::subclass::describe_element;

/// Each thread takes several bands in turn, because some parts of a frame take longer than others.
const BANDS_PER_THREAD: usize = 8;

/// Frames with a higher [`Frame::detail`] go to libavcodec. Up to 11, the SSIM of the encoded video
/// was less than 0.001 below that of a full decode; at 16 it was 0.003 below.
const DETAIL_MAX: f32 = 8.0;

glib::wrapper! {
    pub(crate) struct HalfProres(ObjectSubclass<Decoder>)
        @extends gst_video::VideoDecoder, gst::Element, gst::Object;
}

/// Implementation of [`HalfProres`].
#[derive(Default)]
pub(crate) struct Decoder {
    settings: Mutex<Settings>,
    stream: Mutex<Option<Stream>>,
}

/// The element's properties.
#[derive(Default, Clone, Copy)]
struct Settings {
    /// The probed frame size. Frames of another size go to libavcodec, so a damaged header cannot
    /// choose the size of our buffers.
    coded_size: (u32, u32),
    format: Option<VideoFormat>,
    threads: u16,
}

/// State that lasts until the input caps change.
struct Stream {
    input: VideoCodecState<'static, Readable>,
    output: Option<Output>,
    fallback: Option<Fallback>,
}

/// The frames for which the source pad is negotiated.
#[derive(PartialEq)]
enum Output {
    Half { colour: [u8; 3] },
    Full(gst::Caps),
}

#[glib::object_subclass]
impl ObjectSubclass for Decoder {
    const NAME: &'static str = "ReelmeshProresDec";
    type Type = HalfProres;
    type ParentType = gst_video::VideoDecoder;
}

impl ObjectImpl for Decoder {
    fn properties() -> &'static [glib::ParamSpec] {
        static PROPERTIES: LazyLock<[glib::ParamSpec; 4]> = LazyLock::new(|| {
            let number = |name| glib::ParamSpecUInt::builder(name).write_only().build();
            let format = glib::ParamSpecString::builder("format")
                .write_only()
                .build();
            [
                number("coded-width"),
                number("coded-height"),
                number("max-threads"),
                format,
            ]
        });
        &*PROPERTIES
    }

    fn set_property(&self, _id: usize, value: &glib::Value, property: &glib::ParamSpec) {
        let mut settings = self.settings.lock();
        let number: u32 = value.get().unwrap_or(0);
        match property.name() {
            "coded-width" => settings.coded_size.0 = number,
            "coded-height" => settings.coded_size.1 = number,
            "max-threads" => settings.threads = number.try_into().unwrap_or(u16::MAX),
            _ => settings.format = value.get().ok().map(VideoFormat::from_string),
        }
    }
}

impl GstObjectImpl for Decoder {}

impl ElementImpl for Decoder {
    describe_element! {
        name: "ProRes decoder",
        class: "Codec/Decoder/Video",
        description: "Decodes ProRes at half resolution",
        sink: gst::Caps::new_empty_simple("video/x-prores"),
        src: gst::Caps::new_empty_simple("video/x-raw"),
    }
}

impl VideoDecoderImpl for Decoder {
    fn stop(&self) -> Result<(), gst::ErrorMessage> {
        *self.stream.lock() = None;
        Ok(())
    }

    fn set_format(
        &self,
        input: &VideoCodecState<'static, Readable>,
    ) -> Result<(), gst::LoggableError> {
        *self.stream.lock() = Some(Stream {
            input: input.clone(),
            output: None,
            fallback: None,
        });
        Ok(())
    }

    /// Accepts any frame size. The default would apply the limits downstream to the coded size.
    fn caps(&self, filter: Option<&gst::Caps>) -> gst::Caps {
        let caps = self.obj().sink_pad().pad_template_caps();
        match filter {
            Some(filter) => filter.intersect_with_mode(&caps, gst::CapsIntersectMode::First),
            None => caps,
        }
    }

    fn handle_frame(
        &self,
        mut frame: VideoCodecFrame<'_>,
    ) -> Result<gst::FlowSuccess, gst::FlowError> {
        let coded = frame.input_buffer_owned().ok_or(gst::FlowError::Error)?;
        let has_output = {
            let mut stream = self.stream.lock();
            let stream = stream.as_mut().ok_or(gst::FlowError::NotNegotiated)?;
            self.decode_half(stream, &coded, &mut frame)?
                || self.decode_full(stream, coded, &mut frame)?
        };
        if has_output {
            return self.obj().finish_frame(frame);
        }
        self.obj().release_frame(frame);
        Ok(gst::FlowSuccess::Ok)
    }
}

impl Decoder {
    /// Decodes into a buffer from the pool. Returns `false` if the frame is unsupported, damaged or
    /// too detailed.
    fn decode_half(
        &self,
        stream: &mut Stream,
        coded: &gst::Buffer,
        output: &mut VideoCodecFrame<'_>,
    ) -> Result<bool, gst::FlowError> {
        let element = self.obj();
        let bytes = coded.map_readable().map_err(|_| gst::FlowError::Error)?;
        let Ok(frame) = Frame::parse(&bytes) else {
            return Ok(false);
        };
        let (width, height) = frame.coded_size();
        let (width, height) = (u32::from(width), u32::from(height));
        let settings = *self.settings.lock();
        if (width, height) != settings.coded_size
            || !frame.detail().is_ok_and(|detail| detail <= DETAIL_MAX)
        {
            return Ok(false);
        }
        let format = settings.format.unwrap_or(VideoFormat::I420);
        let layout = layout(format).ok_or(gst::FlowError::NotNegotiated)?;
        let colour = frame.colour();
        if stream.output != Some(Output::Half { colour }) {
            let (width, height) = (width.div_ceil(2), height.div_ceil(2));
            let mut state = element.set_output_state(format, width, height, Some(&stream.input))?;
            let mut caps = state
                .info()
                .to_caps()
                .map_err(|_| gst::FlowError::NotNegotiated)?;
            let colorimetry = colorimetry(stream.input.caps(), colour);
            caps.make_mut().set("colorimetry", colorimetry.to_string());
            state.set_caps(&caps);
            element.negotiate(state)?;
            stream.output = Some(Output::Half { colour });
        }
        element.allocate_output_frame(output, None)?;
        let state = element
            .output_state()
            .ok_or(gst::FlowError::NotNegotiated)?;
        let buffer = output.output_buffer_mut().ok_or(gst::FlowError::Error)?;
        let mut image = gst_video::VideoFrameRef::from_buffer_ref_writable(buffer, state.info())
            .map_err(|_| gst::FlowError::Error)?;
        let stride = |plane: usize| usize::try_from(image.plane_stride()[plane]).unwrap_or(0);
        let strides = [0, 1, 2].map(stride);
        let [luma, blue, red, _] = image.planes_data_mut();
        let targets = [(luma, 0), (blue, 1), (red, 2)].map(|(bytes, plane)| Target {
            bytes,
            stride: strides[plane],
        });
        let threads = usize::from(self.threads());
        let bands = frame.bands(layout, targets, threads * BANDS_PER_THREAD);
        Ok(bands.is_ok_and(|bands| decode_bands(bands, threads)))
    }

    /// Decodes with libavcodec. Returns `false` if it drops the frame.
    fn decode_full(
        &self,
        stream: &mut Stream,
        coded: gst::Buffer,
        output: &mut VideoCodecFrame<'_>,
    ) -> Result<bool, gst::FlowError> {
        let element = self.obj();
        if stream.fallback.is_none() {
            let caps = stream
                .input
                .caps_owned()
                .ok_or(gst::FlowError::NotNegotiated)?;
            stream.fallback = Fallback::start(&caps, self.threads(), element.bus().as_ref());
        }
        let Some(fallback) = &stream.fallback else {
            let missing = gst::CoreError::MissingPlugin;
            gst::element_imp_error!(self, missing, ["avdec_prores could not be started"]);
            return Err(gst::FlowError::Error);
        };
        let Some((mut buffer, caps)) = fallback.decode(coded)? else {
            return Ok(false);
        };
        let full = Some(Output::Full(caps.clone()));
        if stream.output != full {
            let info = VideoInfo::from_caps(&caps).map_err(|_| gst::FlowError::NotNegotiated)?;
            let mut state =
                element.set_output_state(info.format(), info.width(), info.height(), None)?;
            state.set_info(info);
            state.set_caps(&caps);
            element.negotiate(state)?;
            stream.output = full;
        }
        // The buffer must be writable. If libavcodec still refers to it, this copies only metadata.
        buffer.make_mut();
        output.set_output_buffer(buffer);
        Ok(true)
    }

    fn threads(&self) -> u16 {
        self.settings.lock().threads.max(1)
    }
}

/// Decodes `bands` on the calling thread and up to `threads - 1` others. Returns `false` if one is
/// damaged.
fn decode_bands(bands: Vec<Band<'_>>, threads: usize) -> bool {
    let others = threads.min(bands.len()).saturating_sub(1);
    let bands = Mutex::new(bands.into_iter());
    let work = || std::iter::from_fn(|| bands.lock().next()).all(|band| band.decode().is_ok());
    std::thread::scope(|scope| {
        // If a thread cannot be started, the others take its share.
        let spawn = |_| std::thread::Builder::new().spawn_scoped(scope, work).ok();
        let others: Vec<_> = (0..others).filter_map(spawn).collect();
        work()
            && others
                .into_iter()
                .all(|other| other.join().unwrap_or(false))
    })
}

fn layout(format: VideoFormat) -> Option<Layout> {
    let (chroma, depth) = match format {
        VideoFormat::I420 => (Chroma::Yuv420, Depth::Eight),
        VideoFormat::Y42b => (Chroma::Yuv422, Depth::Eight),
        VideoFormat::I42010le => (Chroma::Yuv420, Depth::Ten),
        VideoFormat::I42210le => (Chroma::Yuv422, Depth::Ten),
        _ => return None,
    };
    Some(Layout { chroma, depth })
}

/// The container's colour description, completed from the frame header as `avdec_prores` does it.
fn colorimetry(input: Option<&gst::CapsRef>, header: [u8; 3]) -> gst_video::VideoColorimetry {
    use gst_video::{
        VideoColorMatrix as Matrix, VideoColorPrimaries as Primaries, VideoColorRange as Range,
        VideoColorimetry as Colorimetry, VideoTransferFunction as Transfer,
    };
    fn known<T: PartialEq + Copy>(value: Option<T>, unknown: T, default: T) -> T {
        value.filter(|value| *value != unknown).unwrap_or(default)
    }
    let text = input.and_then(|caps| caps.structure(0)?.get::<&str>("colorimetry").ok());
    let tagged = text.and_then(|text| text.parse::<Colorimetry>().ok());
    let [primaries, transfer, matrix] = header.map(u32::from);
    // In a ProRes header, 0 means unknown and not RGB.
    let matrix = known(Some(Matrix::from_iso(matrix)), Matrix::Rgb, Matrix::Unknown);
    Colorimetry::new(
        known(
            tagged.map(|it| it.range()),
            Range::Unknown,
            Range::Range16_235,
        ),
        known(tagged.map(|it| it.matrix()), Matrix::Unknown, matrix),
        known(
            tagged.map(|it| it.transfer()),
            Transfer::Unknown,
            Transfer::from_iso(transfer),
        ),
        known(
            tagged.map(|it| it.primaries()),
            Primaries::Unknown,
            Primaries::from_iso(primaries),
        ),
    )
}
