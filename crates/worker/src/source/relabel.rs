//! Corrects the caps of frames whose pixel format GStreamer doesn't know or mistakes for another.

use std::borrow::Cow;

use gst::prelude::*;
use gst_video::{VideoColorMatrix, VideoColorimetry, VideoFormat, VideoInfo};
use parking_lot::Mutex;

use crate::source::raw_rows;

/// The correct format of frames, and the change to each row that this format needs.
type Layout = (VideoFormat, Repack);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Repack {
    Nothing,
    B48r,
    R10k,
    SwapBytes,
    V308,
    V410,
}

/// Whether `caps` of qtdemux describe uncompressed video that needs correcting.
pub(crate) fn is_uncompressed(caps: &gst::StructureRef) -> bool {
    of_quicktime(caps).is_some()
}

pub(crate) fn of_quicktime(caps: &gst::StructureRef) -> Option<Layout> {
    if caps.name() == "video/x-raw" {
        return match caps.get::<&str>("format").ok()? {
            // A depth of 16 means five bits per component, in big-endian words.
            "RGB16" => Some((VideoFormat::Rgb15, Repack::SwapBytes)),
            "v308" => Some((VideoFormat::V308, Repack::V308)),
            _ => None,
        };
    }

    let code = caps.name().as_str().strip_prefix("video/x-gst-fourcc-")?;
    Some(match code {
        "24BG" => (VideoFormat::Bgr, Repack::Nothing),
        "ABGR" => (VideoFormat::Abgr, Repack::Nothing),
        "BGRA" => (VideoFormat::Bgra, Repack::Nothing),
        "RGBA" => (VideoFormat::Rgba, Repack::Nothing),
        "R10k" => (VideoFormat::R210, Repack::R10k),
        "b48r" => (VideoFormat::Argb64, Repack::B48r),
        "v410" => (VideoFormat::Y410, Repack::V410),
        "yuvs" => (VideoFormat::Yuy2, Repack::Nothing),
        _ => return None,
    })
}

/// av1dec labels RGB as YUV with the identity matrix.
pub(crate) fn of_av1(caps: &gst::StructureRef) -> Option<Layout> {
    let format = match caps.get::<&str>("format").ok()? {
        "Y444" => VideoFormat::Gbr,
        "Y444_10LE" => VideoFormat::Gbr10le,
        "Y444_12LE" => VideoFormat::Gbr12le,
        _ => return None,
    };

    let colorimetry: VideoColorimetry = caps.get::<&str>("colorimetry").ok()?.parse().ok()?;
    (colorimetry.matrix() == VideoColorMatrix::Rgb).then_some((format, Repack::Nothing))
}

/// Corrects the output of `element` while `layout_of` has a layout for its caps.
pub(crate) fn install(element: &gst::Element, layout_of: fn(&gst::StructureRef) -> Option<Layout>) {
    let Some(pad) = element.static_pad("src") else {
        return;
    };

    let current: Mutex<Option<Correction>> = Mutex::default();
    let mask = gst::PadProbeType::DATA_DOWNSTREAM | gst::PadProbeType::QUERY_DOWNSTREAM;
    pad.add_probe(mask, move |_, info| {
        let mut current = current.lock();
        if let Some(event) = info.event_mut()
            && let gst::EventView::Caps(caps) = event.view()
        {
            let fields = caps.caps().structure(0);
            *current = fields.and_then(|fields| Correction::new(fields, layout_of(fields)?));
            if let Some(correction) = &*current {
                *event = gst::event::Caps::new(&correction.caps);
            }
        }
        let Some(correction) = &*current else {
            return gst::PadProbeReturn::Ok;
        };

        // A downstream pool would attach the wrong format to each buffer.
        if let Some(query) = info.query()
            && matches!(query.view(), gst::QueryView::Allocation(_))
        {
            return gst::PadProbeReturn::Drop;
        }

        if let Some(buffer) = info.buffer_mut()
            && correction.apply(buffer).is_none()
        {
            return gst::PadProbeReturn::Handled;
        }
        gst::PadProbeReturn::Ok
    });
}

struct Correction {
    caps: gst::Caps,
    info: VideoInfo,
    repack: Repack,
}

impl Correction {
    fn new(fields: &gst::StructureRef, (format, repack): Layout) -> Option<Self> {
        let mut fields = fields.to_owned();
        fields.set_name("video/x-raw");
        fields.set("format", format.to_str().as_str());
        fields.remove_fields(["colorimetry", "chroma-site"]);

        let caps = gst::Caps::from(fields);
        let info = VideoInfo::from_caps(&caps).ok()?;
        Some(Self { caps, info, repack })
    }

    fn apply(&self, buffer: &mut gst::Buffer) -> Option<()> {
        if self.info.n_planes() > 1 {
            return Some(());
        }

        let stride = usize::try_from(*self.info.stride().first()?)
            .ok()
            .filter(|stride| *stride > 0)?;
        let frame = buffer.map_readable().ok()?;
        let aligned = raw_rows::with_stride(&frame, self.info.height() as usize, stride);
        if self.repack == Repack::Nothing && matches!(aligned, Cow::Borrowed(_)) {
            return Some(());
        }
        let mut bytes = aligned.into_owned();
        drop(frame);

        for row in bytes.chunks_mut(stride) {
            self.repack.apply(row);
        }
        buffer
            .make_mut()
            .replace_all_memory(gst::Memory::from_mut_slice(bytes));
        Some(())
    }
}

impl Repack {
    fn apply(self, row: &mut [u8]) {
        const OPAQUE: u32 = 0xc000_0000;
        match self {
            Self::Nothing => {}
            Self::B48r => add_alpha(row),
            Self::SwapBytes => map::<2>(row, |[high, low]| [low, high]),
            Self::V308 => map::<3>(row, |[cr, luma, cb]| [luma, cb, cr]),
            // The two unused bits move to the other end of the word.
            Self::R10k => map::<4>(row, |word| (u32::from_be_bytes(word) >> 2).to_be_bytes()),
            Self::V410 => map::<4>(row, |word| {
                ((u32::from_le_bytes(word) >> 2) | OPAQUE).to_le_bytes()
            }),
        }
    }
}

/// Expands the big-endian 16-bit RGB at the start of `row` to ARGB that fills it.
fn add_alpha(row: &mut [u8]) {
    let (samples, _) = row.as_chunks_mut::<2>();

    // Going backwards, each pixel is read before it is overwritten.
    for pixel in (0..samples.len() / 4).rev() {
        let rgb = &samples[3 * pixel..];
        let argb = [[u8::MAX; 2], rgb[0], rgb[1], rgb[2]];
        let native = argb.map(|sample| u16::from_be_bytes(sample).to_ne_bytes());
        samples[4 * pixel..][..4].copy_from_slice(&native);
    }
}

fn map<const N: usize>(row: &mut [u8], change: impl Fn([u8; N]) -> [u8; N]) {
    for pixel in row.as_chunks_mut::<N>().0 {
        *pixel = change(*pixel);
    }
}
