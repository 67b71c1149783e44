//! Describes GStreamer's raw frames to `pixels::stage`, and its output to GStreamer.

use gst_video::{VideoChromaSite, VideoColorRange, VideoColorimetry, VideoFormat, VideoInfo};
use pixels::stage::{Component, Layout, Model, Subsampling};
use protocol::media::probe::Colour;

use super::settings::Settings;
use crate::decode::colour;

/// The formats that the stage reads. `videoconvert` unpacks any other to the closest of these.
pub(super) const INPUT_FORMATS: &str = "I420, YV12, Y42B, Y444, Y41B, NV12, NV16, YUY2, UYVY, A420, AYUV, \
    I420_10LE, I422_10LE, Y444_10LE, P010_10LE, A420_10LE, A422_10LE, A444_10LE, \
    I420_12LE, I422_12LE, Y444_12LE, Y444_16LE, AYUV64, GRAY8, GRAY16_LE, GRAY16_BE, \
    RGB, BGR, RGBx, BGRx, RGBA, BGRA, ARGB, ABGR, GBR, GBRA, \
    GBR_10LE, GBRA_10LE, GBR_12LE, GBRA_12LE, ARGB64, ARGB64_LE, RGBA64_LE, RGBA64_BE";

const ALPHA: usize = 3;

pub(super) fn input_caps() -> gst::Caps {
    let formats = gst::List::new(INPUT_FORMATS.split(", "));
    gst::Caps::builder("video/x-raw")
        .field("format", formats)
        .build()
}

/// The caps of the frames that `settings` make of frames with the caps `input`.
pub(super) fn output_caps(settings: &Settings, input: &gst::CapsRef) -> gst::Caps {
    let fraction =
        |(num, den): (u32, u32)| gst::Fraction::new(num.cast_signed(), den.cast_signed());
    let (tags, output) = (settings.colour.tags, settings.format);
    let is_rgb = gst_video::VideoFormatInfo::from_format(output).is_rgb();

    let mut caps = input.to_owned();
    for fields in caps.make_mut().iter_mut() {
        // x264 writes the siting into the parameter sets, which all pieces of a video must share.
        let format = fields.get("format").map(VideoFormat::from_string);
        let has_same_planes = format.is_ok_and(|format| sampling(format) == sampling(output));
        if !has_same_planes || settings.colour_steps.maps_tones {
            fields.remove_field("chroma-site");
        }
        if !colour::is_hdr(tags) {
            fields.remove_fields(["mastering-display-info", "content-light-level"]);
        }
        if !settings.has_fields {
            fields.set("interlace-mode", "progressive");
            fields.remove_field("field-order");
        }

        fields.set("format", output.to_str());
        fields.set("width", settings.size.width.cast_signed());
        fields.set("height", settings.size.height.cast_signed());
        fields.set("pixel-aspect-ratio", fraction(settings.pixel_aspect));
        if is_rgb {
            fields.set("colorimetry", "sRGB");
        } else {
            fields.set("colorimetry", colour::colorimetry(tags));
        }
        if let Some(rate) = settings.rate {
            fields.set("framerate", fraction((rate.num(), rate.den())));
        }
    }
    caps
}

/// The bit depth and the subsampling of chroma.
fn sampling(format: VideoFormat) -> [Option<u32>; 3] {
    let format = gst_video::VideoFormatInfo::from_format(format);
    [format.depth(), format.w_sub(), format.h_sub()].map(|values| values.get(1).copied())
}

/// The layout of frames with `caps`. `colour` gives the matrix and the range, unless they are RGB.
pub(super) fn of(caps: &gst::CapsRef, colour: Colour, has_alpha: bool) -> Option<Layout> {
    let info = VideoInfo::from_caps(caps).ok()?;
    let format = gst_video::VideoFormatInfo::from_format(match info.format() {
        // avidemux labels uncompressed frames as padded even if they have alpha.
        VideoFormat::Bgrx if has_alpha => VideoFormat::Bgra,
        format => format,
    });
    let depth = u8::try_from(*format.depth().first()?).ok()?;

    let component = |index: usize| {
        // GStreamer gives P010 the offsets of NV12, although its samples are words.
        let offset = format.poffset().get(index)?;
        Some(Component {
            plane: *format.plane().get(index)? as usize,
            offset: offset.next_multiple_of(depth.div_ceil(8).into()) as usize,
            step: usize::try_from(*format.pixel_stride().get(index)?).ok()?,
        })
    };
    let first = component(0)?;

    let (model, is_full_range) = if format.is_rgb() {
        let range = info.colorimetry().range();
        (Model::Rgb, range != VideoColorRange::Range16_235)
    } else if format.is_gray() {
        (Model::Grey, colour.full_range)
    } else {
        let colorimetry: VideoColorimetry = colour::notation(colour).parse().ok()?;
        let model = Model::Yuv {
            kr_kb: colorimetry.matrix().kr_kb().ok()?,
            chroma: subsampling(caps, &info),
        };
        (model, colour.full_range)
    };

    Some(Layout {
        width: info.width(),
        height: info.height(),
        model,
        is_full_range,
        depth,
        shift: u8::try_from(*format.shift().first()?).ok()?,
        is_big_endian: format.name().ends_with("BE"),
        components: [0, 1, 2].map(|index| component(index).unwrap_or(first)),
        alpha: component(ALPHA).filter(|_| format.has_alpha()),
    })
}

fn subsampling(caps: &gst::CapsRef, info: &VideoInfo) -> [Subsampling; 2] {
    // `info` has a default instead of the caps' siting if they have no colorimetry.
    let stated = caps
        .iter()
        .find_map(|it| it.get::<&str>("chroma-site").ok());
    let site = stated.and_then(|site| site.parse::<VideoChromaSite>().ok());
    let format = info.format_info();

    // Chroma is horizontally co-sited, except in JPEG and MPEG-1, which have 8 bits.
    let is_left =
        site.is_none_or(|site| site.contains(VideoChromaSite::H_COSITED)) || format.depth()[0] > 8;
    let is_top = site.is_some_and(|site| site.contains(VideoChromaSite::V_COSITED));

    [(format.w_sub()[1], is_left), (format.h_sub()[1], is_top)].map(|axis| match axis {
        (0, _) => Subsampling::Full,
        (shift, true) => Subsampling::Cosited(1 << shift),
        (shift, false) => Subsampling::Centred(1 << shift),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_siting_of_frames_without_a_colorimetry_is_kept() {
        use Subsampling::{Centred, Cosited, Full};

        gst::init().unwrap();
        for (fields, expected) in [
            ("format=Y41B,chroma-site=dv", [Cosited(4), Full]),
            ("format=I420,chroma-site=mpeg2", [Cosited(2), Centred(2)]),
            ("format=I420,chroma-site=jpeg", [Centred(2), Centred(2)]),
            ("format=I420", [Cosited(2), Centred(2)]),
        ] {
            let caps = format!("video/x-raw,width=720,height=480,{fields}");
            let caps: gst::Caps = caps.parse().unwrap();
            let info = VideoInfo::from_caps(&caps).unwrap();

            assert_eq!(subsampling(&caps, &info), expected, "{fields}");
        }
    }
}
