//! The GStreamer element that conforms decoded frames.

use std::sync::Arc;

use gst::prelude::*;
use gst_video::{VideoInfo, VideoInterlaceMode};
use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::probe::VideoTrack;

use super::Shape;
use super::fields::{self, Fields};
use crate::base::pipeline::{Element, filter_buffers, pad_of, raw_video, retag};
use crate::source::codec::{can_have_field_images, is_progressive, states_field_order};

/// The element for the frames of `video`.
pub(crate) fn element(video: &VideoTrack) -> Element {
    let is_interlaced = !is_progressive(video);
    let settings = Settings {
        shape: Shape::of(video),
        has_stream_aspect: video.geometry.has_stream_aspect,
        fields: Fields {
            is_interlaced,
            is_top_first: video.field_order == "tff",
            trusts_flags: is_interlaced && states_field_order(&video.codec),
        },
        weaves: can_have_field_images(video),
    };

    // Without a frame rate, `videoconvert` would repack any format as YUV, even RGB.
    let rate = raw_video().with("framerate", video.frame_rate);
    retag(rate).on_build(move |element| install(element, settings))
}

/// What the probe found.
#[derive(Debug, Clone, Copy)]
struct Settings {
    shape: Shape,
    has_stream_aspect: bool,
    fields: Fields,
    /// Whether a frame can be stored as two images.
    weaves: bool,
}

/// What is done to the frames of the current caps.
struct Work {
    /// The format of whole frames.
    input: VideoInfo,
    fields: Fields,
    /// The format of the images, if each is one field of a frame.
    field_image: Option<VideoInfo>,
    /// The format of the buffers, if each is a single field.
    single_field: Option<VideoInfo>,
    /// The image that waits for the second field of its frame.
    first_field: Option<gst::Buffer>,
    is_on_gpu: bool,
}

/// Replaces the caps and the frames that enter `element`.
fn install(element: &gst::Element, settings: Settings) -> Result<(), Failure> {
    let pad = pad_of(element, "sink")?;
    offer_any_caps(&pad);
    let work: Arc<Mutex<Option<Work>>> = Arc::default();

    let planned = Arc::clone(&work);
    pad.add_probe(gst::PadProbeType::EVENT_DOWNSTREAM, move |pad, info| {
        if let Some(gst::PadProbeData::Event(event)) = &mut info.data
            && let gst::EventView::Caps(caps) = event.view()
        {
            let (caps, mut work) = (caps.caps_owned(), planned.lock());
            match settings.plan(&caps, work.take()) {
                Some((output, next)) => {
                    (*event, *work) = (gst::event::Caps::new(&output), Some(next));
                }
                None => fail(pad, &format!("cannot pad {caps}")),
            }
        }
        gst::PadProbeReturn::Ok
    });

    filter_buffers(&pad, move |pad, buffer| {
        let is_whole = work.lock().as_mut().and_then(|work| work.apply(buffer));
        is_whole.unwrap_or_else(|| {
            fail(pad, "the fields of a frame cannot be read");
            false
        })
    });
    Ok(())
}

/// Hides the caps that later elements prefer. A decoder passes them on to its parser, and
/// jpeg2000parse then chooses a stream format that it can't output.
fn offer_any_caps(pad: &gst::Pad) {
    let unanswered = gst::PadProbeType::QUERY_DOWNSTREAM | gst::PadProbeType::PUSH;
    pad.add_probe(unanswered, |_, info| {
        if let Some(query) = info.query_mut()
            && let gst::QueryViewMut::Caps(query) = query.view_mut()
        {
            let filter = query.filter_owned();
            query.set_result(&filter.unwrap_or_else(gst::Caps::new_any));
            return gst::PadProbeReturn::Handled;
        }
        gst::PadProbeReturn::Ok
    });
}

fn fail(pad: &gst::Pad, detail: &str) {
    if let Some(element) = pad.parent_element() {
        gst::element_error!(element, gst::StreamError::Format, ["{detail}"]);
    }
}

impl Settings {
    /// The output caps for `caps`, and the work on their frames. Returns `None` if frames in a GPU's
    /// memory need padding. The job then fails, and is repeated in software.
    fn plan(self, caps: &gst::CapsRef, previous: Option<Work>) -> Option<(gst::Caps, Work)> {
        let (shape, fields) = (self.shape, self.fields);
        let image = VideoInfo::from_caps(caps).ok()?;
        let is_woven = self.weaves && image.height() * 2 == shape.size.height;

        let is_field = image.interlace_mode() == VideoInterlaceMode::Alternate;
        let mut output = if is_field {
            field_as_frame(caps, &image, shape.pixel_aspect)?
        } else {
            caps.to_owned()
        };
        if is_woven {
            let frame = output.make_mut();
            frame.set("height", shape.size.height.cast_signed());
            frame.set("pixel-aspect-ratio", fraction(shape.pixel_aspect));
        }
        fields.label(output.make_mut());

        let input = VideoInfo::from_caps(&output).ok()?;
        let is_on_gpu = output
            .features(0)
            .is_some_and(|it| !it.contains(gst::CAPS_FEATURE_MEMORY_SYSTEM_MEMORY));
        let filled = shape.filled_by(Shape::of_frames(&input), self.has_stream_aspect);
        if is_on_gpu && filled != shape.size {
            return None;
        }

        // The parser can repeat its caps between the two fields of a frame.
        let previous = previous.filter(|previous| previous.input == input);
        let work = Work {
            input,
            fields,
            single_field: (is_field && !is_on_gpu).then(|| image.clone()),
            field_image: is_woven.then_some(image),
            first_field: previous.and_then(|previous| previous.first_field),
            is_on_gpu,
        };
        Some((output, work))
    }
}

/// Describes single fields as frames whose pixels are twice as high.
fn field_as_frame(
    caps: &gst::CapsRef,
    info: &VideoInfo,
    (across, down): (u32, u32),
) -> Option<gst::Caps> {
    let mut features = caps.features(0)?.to_owned();
    features.remove("format:Interlaced");
    let mut frame = caps.to_owned();
    frame.make_mut().set_features(0, Some(features));

    let fields = frame.make_mut().structure_mut(0)?;
    fields.set("height", info.height().div_ceil(2).cast_signed());
    fields.set(
        "pixel-aspect-ratio",
        fraction((across, down.checked_mul(2)?)),
    );
    Some(frame)
}

fn fraction((num, den): (u32, u32)) -> gst::Fraction {
    gst::Fraction::new(num.cast_signed(), den.cast_signed())
}

impl Work {
    /// Conforms `buffer`. Returns false if it is an image that waits for its second field.
    fn apply(&mut self, buffer: &mut gst::Buffer) -> Option<bool> {
        if let Some(image) = &self.field_image {
            let is_continuous = !buffer.flags().contains(gst::BufferFlags::DISCONT);
            let Some(first) = self.first_field.take().filter(|_| is_continuous) else {
                self.first_field = Some(buffer.clone());
                return Some(false);
            };
            *buffer = self.fields.weave([&first, &*buffer], image, &self.input)?;
        }
        // The video meta of a field has the height of a frame, which would be read beyond its end.
        if let Some(field) = &self.single_field {
            *buffer = fields::as_frame(buffer, field, &self.input)?;
        }

        // Frames stay on a GPU only to be deinterlaced, which keeps one field in either order.
        if self.fields.is_reversed(buffer) && !self.is_on_gpu {
            *buffer = self.fields.shift(buffer, &self.input)?;
        }
        self.fields.flag(buffer);
        Some(true)
    }
}
