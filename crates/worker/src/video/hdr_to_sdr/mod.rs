//! GStreamer element for HDR tone mapping, which GStreamer 1.22 lacks.
//!
//! It converts 10-bit 4:2:0 to 8-bit 4:2:0 in BT.709; see [`tone_mapping`]. Planar frames stay
//! planar, and P010 from a GPU becomes NV12.

pub mod tone_mapping;

use std::sync::{LazyLock, Mutex, OnceLock, PoisonError};

use gst::glib;
use gst::prelude::*;
use gst_video::gst_base::subclass::BaseTransformMode;
use gst_video::prelude::*;
use gst_video::subclass::prelude::*;
use protocol::failure::Failure;

use self::tone_mapping::{Lut3d, Matrix, Primaries, Source, Transfer};
use crate::pipeline::{Pipeline, internal};

glib::wrapper! {
    pub(crate) struct ToSdr(ObjectSubclass<Filter>)
        @extends gst_video::VideoFilter, gst_video::gst_base::BaseTransform, gst::Element, gst::Object;
}

/// Registers the element with GStreamer as [`Pipeline::TO_SDR`].
pub(crate) fn register() -> Result<(), Failure> {
    static DONE: OnceLock<bool> = OnceLock::new();
    let done = DONE.get_or_init(|| {
        let rank = gst::Rank::NONE;
        gst::Element::register(None, Pipeline::TO_SDR, rank, ToSdr::static_type()).is_ok()
    });
    if *done {
        Ok(())
    } else {
        Err(internal("the tone mapping element cannot be registered"))
    }
}

/// Implementation of [`ToSdr`].
#[derive(Default)]
pub(crate) struct Filter {
    lut: Mutex<Option<Lut3d>>,
}

#[glib::object_subclass]
impl ObjectSubclass for Filter {
    const NAME: &'static str = "ReelmeshToSdr";
    type Type = ToSdr;
    type ParentType = gst_video::VideoFilter;
}

impl ObjectImpl for Filter {}
impl GstObjectImpl for Filter {}

impl ElementImpl for Filter {
    fn metadata() -> Option<&'static gst::subclass::ElementMetadata> {
        static METADATA: LazyLock<gst::subclass::ElementMetadata> = LazyLock::new(|| {
            gst::subclass::ElementMetadata::new(
                "To SDR",
                "Filter/Converter/Video",
                "Converts HDR and BT.2020 to SDR in BT.709",
                "Reelmesh",
            )
        });
        Some(&METADATA)
    }

    fn pad_templates() -> &'static [gst::PadTemplate] {
        static TEMPLATES: LazyLock<Vec<gst::PadTemplate>> = LazyLock::new(|| {
            use gst_video::VideoFormat::{I420, I42010le, Nv12, P01010le};
            let caps = |formats| {
                gst_video::VideoCapsBuilder::new()
                    .format_list(formats)
                    .build()
            };
            let pads = [
                ("sink", gst::PadDirection::Sink, [I42010le, P01010le]),
                ("src", gst::PadDirection::Src, [I420, Nv12]),
            ];
            pads.into_iter()
                .filter_map(|(name, direction, formats)| {
                    let presence = gst::PadPresence::Always;
                    gst::PadTemplate::new(name, direction, presence, &caps(formats)).ok()
                })
                .collect()
        });
        &TEMPLATES
    }
}

impl BaseTransformImpl for Filter {
    const MODE: BaseTransformMode = BaseTransformMode::NeverInPlace;
    const PASSTHROUGH_ON_SAME_CAPS: bool = false;
    const TRANSFORM_IP_ON_PASSTHROUGH: bool = false;

    fn transform_caps(
        &self,
        direction: gst::PadDirection,
        caps: &gst::Caps,
        filter: Option<&gst::Caps>,
    ) -> Option<gst::Caps> {
        let mut other = gst::Caps::new_empty();
        let known = other.make_mut();
        for structure in caps.iter() {
            let mut structure = structure.to_owned();
            // Remove the fields that describe the source's colour, because they do not apply to the
            // converted frames.
            for gone in [
                "colorimetry",
                "mastering-display-info",
                "content-light-level",
                "chroma-site",
            ] {
                structure.remove_field(gone);
            }
            let formats = structure.value("format").ok().cloned();
            for (input, output) in [("I420_10LE", "I420"), ("P010_10LE", "NV12")] {
                let (this, other) = match direction {
                    gst::PadDirection::Sink => (input, output),
                    _ => (output, input),
                };
                if formats
                    .as_ref()
                    .is_none_or(|formats| formats.intersect(&this.to_value()).is_some())
                {
                    let mut structure = structure.clone();
                    structure.set("format", other);
                    if direction == gst::PadDirection::Sink {
                        structure.set("colorimetry", "bt709");
                    }
                    known.append_structure(structure);
                }
            }
        }
        Some(match filter {
            Some(filter) => filter.intersect_with_mode(&other, gst::CapsIntersectMode::First),
            None => other,
        })
    }
}

impl VideoFilterImpl for Filter {
    fn set_info(
        &self,
        incaps: &gst::Caps,
        in_info: &gst_video::VideoInfo,
        _outcaps: &gst::Caps,
        _out_info: &gst_video::VideoInfo,
    ) -> Result<(), gst::LoggableError> {
        let lut = Lut3d::new(source(incaps, in_info));
        *self.lut.lock().unwrap_or_else(PoisonError::into_inner) = Some(lut);
        Ok(())
    }

    fn transform_frame(
        &self,
        from: &gst_video::VideoFrameRef<&gst::BufferRef>,
        to: &mut gst_video::VideoFrameRef<&mut gst::BufferRef>,
    ) -> Result<gst::FlowSuccess, gst::FlowError> {
        let lut = self.lut.lock().unwrap_or_else(PoisonError::into_inner);
        let lut = lut.as_ref().ok_or(gst::FlowError::NotNegotiated)?;
        convert(lut, from, to).ok_or(gst::FlowError::Error)?;
        Ok(gst::FlowSuccess::Ok)
    }
}

/// Reads the source's properties from its caps, with defaults for unspecified values.
fn source(caps: &gst::Caps, info: &gst_video::VideoInfo) -> Source {
    use gst_video::{
        VideoColorMatrix, VideoColorPrimaries, VideoColorRange, VideoTransferFunction,
    };
    let colour = info.colorimetry();
    Source {
        transfer: match colour.transfer() {
            VideoTransferFunction::Smpte2084 => Transfer::Pq,
            VideoTransferFunction::AribStdB67 => Transfer::Hlg,
            _ => Transfer::Sdr,
        },
        matrix: match colour.matrix() {
            VideoColorMatrix::Bt709 => Matrix::Bt709,
            VideoColorMatrix::Bt601 => Matrix::Bt601,
            _ => Matrix::Bt2020,
        },
        primaries: match colour.primaries() {
            VideoColorPrimaries::Smpteeg432 | VideoColorPrimaries::Smpterp431 => Primaries::P3,
            VideoColorPrimaries::Bt2020 | VideoColorPrimaries::Unknown => Primaries::Bt2020,
            _ => Primaries::Bt709,
        },
        full_range: colour.range() == VideoColorRange::Range0_255,
        peak: peak(caps),
    }
}

/// Peak luminance of the content, or else of the mastering display.
fn peak(caps: &gst::Caps) -> f32 {
    let content = gst_video::VideoContentLightLevel::try_from(&**caps)
        .map(|level| u32::from(level.max_content_light_level()));
    let screen = gst_video::VideoMasteringDisplayInfo::try_from(&**caps)
        .map(|info| info.max_display_mastering_luminance() / 10_000);
    // Ignore implausible values, because some encoders write zero or garbage in these fields.
    let sane = |nits: &u32| (400..=10_000).contains(nits);
    let nits = content.into_iter().chain(screen).find(sane);
    nits.and_then(|nits| u16::try_from(nits).ok())
        .map_or(tone_mapping::DEFAULT_PEAK, f32::from)
}

/// Returns a function that maps a line number to the plane's data from that line on.
fn lines<'a>(
    frame: &'a gst_video::VideoFrameRef<&gst::BufferRef>,
    plane: u32,
) -> Option<impl Fn(usize) -> Option<&'a [u8]>> {
    let data = frame.plane_data(plane).ok()?;
    let stride = usize::try_from(*frame.plane_stride().get(plane as usize)?).ok()?;
    Some(move |line: usize| data.get(line * stride..))
}

/// Converts one frame to SDR. Returns `None` if a frame is smaller than its caps say.
fn convert(
    lut: &Lut3d,
    from: &gst_video::VideoFrameRef<&gst::BufferRef>,
    to: &mut gst_video::VideoFrameRef<&mut gst::BufferRef>,
) -> Option<()> {
    let size = |side: u32| usize::try_from(side).ok();
    let (width, height) = (size(from.width())?, size(from.height())?);
    let is_semi_planar = from.n_planes() == 2;
    let last = from.n_planes() - 1;
    let (y_in, cb_in, cr_in) = (lines(from, 0)?, lines(from, 1)?, lines(from, last)?);
    let stride = |plane: u32| usize::try_from(*to.plane_stride().get(plane as usize)?).ok();
    let (y_stride, cb_stride, cr_stride) = (stride(0)?, stride(1)?, stride(last)?);
    let [y_out, cb_out, cr_out, _] = to.planes_data_mut();
    let columns = width.div_ceil(2);
    for row in 0..height.div_ceil(2) {
        let line = (row * 2, (row * 2 + 1).min(height - 1));
        let y = (
            y_in(line.0)?.get(..width * 2)?,
            y_in(line.1)?.get(..width * 2)?,
        );
        let (upper, lower) = y_out.split_at_mut_checked(line.1 * y_stride)?;
        let (first, second) = if line.0 == line.1 {
            (lower.get_mut(..width)?, None)
        } else {
            let upper = upper.get_mut(line.0 * y_stride..)?;
            (upper.get_mut(..width)?, Some(lower.get_mut(..width)?))
        };
        let b_out = cb_out.get_mut(row * cb_stride..)?;
        if is_semi_planar {
            let chroma = cb_in(row)?.get(..columns * 4)?.chunks_exact(4);
            let out = b_out.get_mut(..columns * 2)?.as_chunks_mut::<2>().0;
            let out = out.iter_mut().map(|[b, r]| (b, r));
            block_row::<6>(
                lut,
                y,
                chroma.map(|it| it.split_at(2)),
                (first, second),
                out,
            );
        } else {
            let cb = cb_in(row)?.get(..columns * 2)?.chunks_exact(2);
            let cr = cr_in(row)?.get(..columns * 2)?.chunks_exact(2);
            let r_out = cr_out.get_mut(row * cr_stride..)?.get_mut(..columns)?;
            let out = b_out.get_mut(..columns)?.iter_mut().zip(r_out);
            block_row::<0>(lut, y, cb.zip(cr), (first, second), out);
        }
    }
    Some(())
}

/// Converts one line of chroma, and the two lines of luma that belong to it. Each input sample
/// has `PADDING` unused low bits.
fn block_row<'a, const PADDING: u32>(
    lut: &Lut3d,
    (upper, lower): (&[u8], &[u8]),
    colours: impl Iterator<Item = (&'a [u8], &'a [u8])>,
    (first, second): (&mut [u8], Option<&mut [u8]>),
    chroma_out: impl Iterator<Item = (&'a mut u8, &'a mut u8)>,
) {
    let word = |bytes: &[u8]| match bytes {
        [low, high] => u16::from_le_bytes([*low, *high]) >> PADDING,
        _ => 0,
    };
    let mut unused = [0; 2];
    let mut second = second;
    let pairs = upper.chunks(4).zip(lower.chunks(4));
    let outs = chroma_out.zip(first.chunks_mut(2));
    for (index, (((upper, lower), (cb, cr)), ((b, r), first))) in
        pairs.zip(colours).zip(outs).enumerate()
    {
        let around = lut.around(word(cb), word(cr));
        let second = match &mut second {
            Some(line) => line.get_mut(index * 2..).unwrap_or_default(),
            None => unused.as_mut_slice(),
        };
        let mut sum = 0;
        let mut count = 0;
        for (pixels, out) in [(upper, first), (lower, second)] {
            for (pixel, out) in pixels.chunks_exact(2).zip(out) {
                let y = word(pixel);
                *out = around.luma(y);
                sum += y;
                count += 1;
            }
        }
        (*b, *r) = around.chroma(sum / count.max(1));
    }
}
