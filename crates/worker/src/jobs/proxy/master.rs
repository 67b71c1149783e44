//! Pure: the elements that bring frames to the encoder of a master codec without an 8-bit stage.
//!
//! YUV frames keep their planes, unless a LUT or another matrix needs RGB. `videoconvert` only
//! repacks samples here, because its arithmetic is too coarse.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use gst_video::VideoFormat;
use protocol::media::Resolution;
use protocol::media::probe::{Alpha, Colour, Probe, VideoTrack};
use protocol::preset::{EditCodec, Preset};

use super::pipeline::pixel_format;
use crate::base::pipeline::Pipeline;
use crate::decode::colour;
use crate::decode::elements::{Error, decoder_with_alpha};
use crate::jobs::ladder::pipeline::is_progressive;
use crate::stage::scale::UNPACK;
use crate::stage::{rgb_to_yuv, yuv_to_rgb};

pub(super) fn keeps_alpha(video: &VideoTrack, codec: EditCodec) -> bool {
    codec.keeps_alpha() && video.alpha != Alpha::None
}

/// Decodes the video, and tags its frames with the probe's colours.
pub(super) fn decoder(probe: &Probe, codec: EditCodec, threads: u16) -> Result<String, Error> {
    let video = &probe.video;
    let keeps_alpha = keeps_alpha(video, codec);
    let decoder = decoder_with_alpha(video, keeps_alpha, threads)?;

    let colours = if converts_range_last(video, codec) {
        colour::normalised(&VideoTrack {
            colour: colour::limited(video),
            colorimetry: String::new(),
            ..video.clone()
        })
    } else {
        colour::normalised(video)
    };
    // avidemux labels uncompressed frames as padded even if they have alpha.
    let is_unlabelled = probe.container == "avi" && video.codec == "raw" && video.chroma == "rgb";
    let format = if keeps_alpha && is_unlabelled && video.bit_depth == 8 {
        " ! capssetter caps=video/x-raw,format=BGRA"
    } else {
        ""
    };

    Ok(format!("{decoder} ! {colours}{format}"))
}

/// Gives the frames of [`decoder`] the file's size, LUT, pixel format and `colours`. Ends with `!`.
pub(super) fn conversion(
    video: &VideoTrack,
    preset: &Preset,
    size: Resolution,
    colours: Colour,
) -> String {
    let (codec, has_lut) = (preset.codec, preset.lut.is_some());
    let keeps_alpha = keeps_alpha(video, codec);
    let format = if keeps_alpha {
        VideoFormat::A44410le
    } else {
        pixel_format(codec)
    };
    let own = colour::limited(video);

    let rgb = if video.chroma == "rgb" {
        format!(
            "{UNPACK} ! video/x-raw,format=ARGB64_LE ! videoscale method=lanczos add-borders=false ! {}",
            sized(video, size, ""),
        )
    } else if has_lut || own.matrix != colours.matrix {
        let precise = if keeps_alpha {
            VideoFormat::A44410le
        } else {
            VideoFormat::Y44412le
        };
        format!(
            "{}{} ! {} ! ",
            planes(video, codec, precise, size),
            yuv_to_rgb::NAME,
            colour::rgb_caps(own),
        )
    } else {
        return planes(video, codec, format, size);
    };

    let lut = if has_lut {
        format!("identity name={} silent=true ! ", Pipeline::LUT)
    } else {
        String::new()
    };
    format!(
        "{rgb}{lut}{} ! capsfilter caps=\"video/x-raw,format={format},colorimetry=(string){}\" ! ",
        rgb_to_yuv::NAME,
        colour::notation(colours),
    )
}

/// Whether the range is converted once frames have more bits. At 8 bits, that would merge levels.
fn converts_range_last(video: &VideoTrack, codec: EditCodec) -> bool {
    let is_8_bit_yuv = video.bit_depth == 8 && video.chroma.starts_with("4:");
    is_8_bit_yuv && codec.bit_depth() > 8 && colour::complete(video).full_range
}

/// Converts YUV frames to limited-range planes of `format` and `size`. Ends with `!`.
fn planes(video: &VideoTrack, codec: EditCodec, format: VideoFormat, size: Resolution) -> String {
    let colours = colour::notation(colour::limited(video));
    let range = if converts_range_last(video, codec) {
        format!(
            "identity name={} silent=true ! ",
            Pipeline::WIDENED_FULL_RANGE
        )
    } else {
        String::new()
    };
    format!(
        "{UNPACK} ! video/x-raw,format={} ! {} fields={} ! {}{range}",
        unpacked_format(video, codec),
        Pipeline::SCALE,
        !is_progressive(video),
        sized(
            video,
            size,
            &format!(",format={format},colorimetry=(string){colours}")
        ),
    )
}

/// The planar format that has the source's own samples. `videoconvert` must not widen them, because it
/// repeats their high bits, so that 128 becomes 514 instead of 512.
fn unpacked_format(video: &VideoTrack, codec: EditCodec) -> VideoFormat {
    use VideoFormat as Format;

    let [eight, ten, twelve] = match (video.chroma.as_str(), keeps_alpha(video, codec)) {
        ("4:2:0", true) => [Format::A420, Format::A44410le, Format::A44410le],
        (_, true) => [Format::A44410le; 3],
        ("4:2:0" | "gray", _) => [Format::I420, Format::I42010le, Format::I42012le],
        ("4:2:2" | "4:1:1", _) => [Format::Y42b, Format::I42210le, Format::I42212le],
        _ => [Format::Y444, Format::Y44410le, Format::Y44412le],
    };
    match video.bit_depth {
        ..=8 => eight,
        9..=10 => ten,
        _ => twelve,
    }
}

/// Follows a scaler, and demands `size` and the further `fields` of caps. The pixel aspect ratio
/// stays the source's. Ends with `!`.
fn sized(video: &VideoTrack, size: Resolution, fields: &str) -> String {
    let (Resolution { width, height }, (num, den)) = (size, video.pixel_aspect);
    format!(
        "capsfilter caps=\"video/x-raw,width={width},height={height}{fields}\" ! capssetter caps=\"video/x-raw,pixel-aspect-ratio={num}/{den}\" ! "
    )
}
