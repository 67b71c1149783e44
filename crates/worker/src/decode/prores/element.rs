//! The GStreamer element around [`prores::decode`].

use std::sync::OnceLock;

use gst::glib;
use gst::prelude::*;
use gst_video::prelude::*;
use gst_video::subclass::prelude::*;
use gst_video::video_codec_state::Readable;
use gst_video::{VideoBufferFlags, VideoCodecFrame, VideoCodecState, VideoFormat};
use parking_lot::Mutex;
use prores::Scan;
use prores::decode::{Band, Error, Frame, Size, Target};
use protocol::media::Resolution;

use crate::base::subclass::describe_element;
use crate::decode::decoder_errors;

/// Each thread takes several bands in turn, because some parts of a frame take longer than others.
const BANDS_PER_THREAD: usize = 4;

glib::wrapper! {
    pub(crate) struct ProresDecoder(ObjectSubclass<Decoder>)
        @extends gst_video::VideoDecoder, gst::Element, gst::Object;
}

impl ProresDecoder {
    pub(super) fn configure(&self, halved: Option<Resolution>, threads: u16) {
        let threads = usize::from(threads.max(1));
        self.imp()
            .settings
            .get_or_init(|| Settings { halved, threads });
    }
}

/// Implementation of [`ProresDecoder`].
#[derive(Default)]
pub(crate) struct Decoder {
    settings: OnceLock<Settings>,
    stream: Mutex<Option<Stream>>,
}

struct Settings {
    /// The size of the frames that can be halved.
    halved: Option<Resolution>,
    threads: usize,
}

/// State that lasts until the input caps change.
struct Stream {
    input: VideoCodecState<'static, Readable>,
    output: Option<Output>,
}

/// The frames for which the source pad is negotiated.
#[derive(Clone, Copy, PartialEq)]
struct Output {
    format: VideoFormat,
    width: u16,
    height: u16,
}

#[glib::object_subclass]
impl ObjectSubclass for Decoder {
    const NAME: &'static str = "ReelmeshProresDec";
    type Type = ProresDecoder;
    type ParentType = gst_video::VideoDecoder;
}

impl ObjectImpl for Decoder {}

impl GstObjectImpl for Decoder {}

impl ElementImpl for Decoder {
    describe_element! {
        name: "ProRes decoder",
        class: "Codec/Decoder/Video",
        description: "Decodes ProRes at full or half resolution",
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

    /// Treats damage as libavcodec does: drops a frame with bad headers, and conceals bad slices.
    fn handle_frame(
        &self,
        mut output: VideoCodecFrame<'_>,
    ) -> Result<gst::FlowSuccess, gst::FlowError> {
        let settings = self.settings.get().ok_or(gst::FlowError::NotNegotiated)?;
        let coded = output.input_buffer_owned().ok_or(gst::FlowError::Error)?;
        let bytes = coded.map_readable().map_err(|_| gst::FlowError::Error)?;
        let frame = match Frame::parse(&bytes) {
            Ok(frame) => frame,
            Err(error) => {
                decoder_errors::record(&error.to_string());
                self.obj().release_frame(output);
                return Ok(gst::FlowSuccess::Ok);
            }
        };

        let (width, height) = frame.coded_size();
        let halved = settings.halved.map(|size| (size.width, size.height));
        let size = if halved == Some((width.into(), height.into())) {
            frame.smallest_size()
        } else {
            Size::Full
        };

        self.prepare_output(Output {
            format: if frame.is_444() {
                VideoFormat::Y44412le
            } else {
                VideoFormat::I42210le
            },
            width: size.of(width),
            height: size.of(height),
        })?;
        self.decode(&frame, size, settings.threads, &mut output)?;
        self.obj().finish_frame(output)
    }
}

impl Decoder {
    /// Negotiates the source pad for `output`, unless the previous frame was the same.
    fn prepare_output(&self, output: Output) -> Result<(), gst::FlowError> {
        let element = self.obj();
        let mut stream = self.stream.lock();
        let stream = stream.as_mut().ok_or(gst::FlowError::NotNegotiated)?;
        if stream.output == Some(output) {
            return Ok(());
        }

        let (width, height) = (output.width.into(), output.height.into());
        let state = element.set_output_state(output.format, width, height, Some(&stream.input))?;
        element.negotiate(state)?;
        stream.output = Some(output);
        Ok(())
    }

    /// Decodes `frame` into a buffer from the pool.
    fn decode(
        &self,
        frame: &Frame<'_>,
        size: Size,
        threads: usize,
        output: &mut VideoCodecFrame<'_>,
    ) -> Result<(), gst::FlowError> {
        let element = self.obj();
        element.allocate_output_frame(output, None)?;
        let state = element
            .output_state()
            .ok_or(gst::FlowError::NotNegotiated)?;
        let buffer = output.output_buffer_mut().ok_or(gst::FlowError::Error)?;
        buffer.set_video_flags(match frame.scan() {
            Scan::Progressive => VideoBufferFlags::empty(),
            Scan::TopFieldFirst => VideoBufferFlags::INTERLACED | VideoBufferFlags::TFF,
            Scan::BottomFieldFirst => VideoBufferFlags::INTERLACED,
        });
        let mut image = gst_video::VideoFrameRef::from_buffer_ref_writable(buffer, state.info())
            .map_err(|_| gst::FlowError::Error)?;

        let stride = |plane: usize| usize::try_from(image.plane_stride()[plane]).unwrap_or(0);
        let strides = [0, 1, 2].map(stride);
        let [luma, blue, red, _] = image.planes_data_mut();
        let targets = [(luma, 0), (blue, 1), (red, 2)].map(|(bytes, plane)| Target {
            bytes,
            stride: strides[plane],
        });
        let bands = frame.bands(size, targets, threads * BANDS_PER_THREAD);

        if let Err(error) = decode_bands(bands.map_err(|_| gst::FlowError::Error)?, threads) {
            decoder_errors::record(&error.to_string());
        }
        Ok(())
    }
}

/// Decodes all `bands`, even if one is damaged, on the calling thread and up to `threads - 1` others.
fn decode_bands(bands: Vec<Band<'_>>, threads: usize) -> Result<(), Error> {
    let others = threads.min(bands.len()).saturating_sub(1);
    let bands = Mutex::new(bands.into_iter());
    let result = Mutex::new(Ok(()));
    let work = || {
        for band in std::iter::from_fn(|| bands.lock().next()) {
            if let Err(error) = band.decode() {
                *result.lock() = Err(error);
            }
        }
    };

    rayon::in_place_scope(|scope| {
        for _ in 0..others {
            scope.spawn(|_| work());
        }
        work();
    });
    result.into_inner()
}
