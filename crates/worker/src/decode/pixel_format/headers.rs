//! Reads the pixel format from the header of a frame, or from a parser's caps.

use protocol::media::isobmff::Reader;

use super::{Model, PixelFormat, ffv1};
use crate::base::pipeline::codec_data;

impl PixelFormat {
    /// The format of the coded `frame`, whose stream has `caps`. `None` if neither states it.
    pub(crate) fn read(caps: &gst::CapsRef, frame: &[u8]) -> Option<Self> {
        let fields = caps.structure(0)?;
        match fields.name().as_str() {
            "image/jpeg" => jpeg(frame),
            "image/png" => png(frame),
            "image/x-j2c" | "image/x-jpc" => jpeg2000(frame),
            "video/x-cineform" => cineform_bayer(frame),
            "video/x-ffv" => ffv1::pixel_format(codec_data(caps).as_deref(), frame),
            _ => parsed(fields),
        }
    }
}

/// Reads the fields that the parsers of H.264, HEVC, VP9 and AV1 set.
fn parsed(fields: &gst::StructureRef) -> Option<PixelFormat> {
    let model = match fields.get::<&str>("chroma-format").ok()? {
        "4:0:0" => Model::Grey,
        "4:2:0" => Model::Yuv(2, 2),
        "4:2:2" => Model::Yuv(2, 1),
        "4:4:0" => Model::Yuv(1, 2),
        "4:4:4" => Model::Yuv(1, 1),
        _ => return None,
    };
    let depth = fields.get::<u32>("bit-depth-luma").ok()?;

    Some(PixelFormat {
        model,
        depth: u8::try_from(depth).ok().filter(|depth| *depth >= 8)?,
        has_alpha: false,
    })
}

/// Reads the tags before a frame's first marker. `None` for YUV and RGB, which are all supported.
fn cineform_bayer(frame: &[u8]) -> Option<PixelFormat> {
    const INDEX: u16 = 2;
    const MARKER: u16 = 4;
    const INPUT_FORMAT: u16 = 71;
    const ENCODED_FORMAT: u16 = 84;
    const YUV: u16 = 1;
    const BAYER: u16 = 2;

    let mut reader = Reader::new(frame);
    let mut format = YUV;
    loop {
        match (reader.u16()?, reader.u16()?) {
            (MARKER, _) => break,
            (ENCODED_FORMAT, value) => format = value,
            // libav also infers the format from that of the encoder's input.
            (INPUT_FORMAT, 100..=105) if format == YUV => format = BAYER,
            // The ranges are those of metadata chunks, whose tag is negated if they are optional.
            (INDEX | 0x4000..=0x40ff | 0xbf01..=0xc000, words) => {
                reader.skip(4 * usize::from(words))?;
            }
            _ => {}
        }
    }

    (format == BAYER).then_some(PixelFormat {
        model: Model::Bayer,
        depth: 12,
        has_alpha: false,
    })
}

/// Reads the frame header of a colour image (ITU-T T.81, B.2.2).
fn jpeg(frame: &[u8]) -> Option<PixelFormat> {
    let mut reader = Reader::new(frame.strip_prefix(&[0xff, 0xd8])?);
    let header = loop {
        let marker = reader.u16().filter(|marker| *marker > 0xff00)?;
        let length = reader.u16()?.checked_sub(2)?;
        let segment = reader.take(length.into())?;
        if matches!(marker, 0xffc0..=0xffc2) {
            break segment;
        }
    };
    let &[depth, _, _, _, _, 3, _, luma, _, _, chroma, ..] = header else {
        return None;
    };

    let columns = (luma >> 4).checked_div(chroma >> 4)?;
    let rows = (luma & 15).checked_div(chroma & 15)?;
    // libav resamples most other layouts.
    matches!((columns, rows), (1 | 2, 1 | 2) | (4, 1)).then_some(PixelFormat {
        model: Model::Yuv(columns, rows),
        depth,
        has_alpha: false,
    })
}

/// Reads the `IHDR` chunk.
fn png(frame: &[u8]) -> Option<PixelFormat> {
    let header = frame.get(12..)?.strip_prefix(b"IHDR")?;
    let (depth, colour_type) = (*header.get(8)?, *header.get(9)?);
    let model = match colour_type {
        0 | 4 => Model::Grey,
        2 | 6 => Model::Rgb,
        3 => Model::Palette,
        _ => return None,
    };

    Some(PixelFormat {
        model,
        depth,
        has_alpha: colour_type >= 4,
    })
}

/// Reads the `SIZ` segment (ITU-T T.800, A.5.1), and the boxes before it if the frame is a JP2 file.
/// A codestream has no colour model, so components of equal size are RGB, as for FFmpeg.
pub(super) fn jpeg2000(frame: &[u8]) -> Option<PixelFormat> {
    const START: &[u8] = &[0xff, 0x4f, 0xff, 0x51];
    const SYCC_BOX: &[u8] = b"colr\x01\0\0\0\0\0\x12";
    let (boxes, stream) = frame.split_at(position(frame, START)?);
    let is_cinema_profile = matches!(stream.get(6..8)?, [0, 3 | 4]);
    let components = u16::from_be_bytes(*stream.get(40..)?.first_chunk()?);
    let depth = (*stream.get(42)? & 0x7f) + 1;

    let model = match (components, *stream.get(46)?, *stream.get(47)?) {
        (1, ..) if position(boxes, b"pclr").is_some() => Model::Palette,
        (1 | 2, ..) => Model::Grey,
        (3, 1, 1) if is_cinema_profile => Model::Xyz,
        (3 | 4, 1, 1) if position(boxes, SYCC_BOX).is_none() => Model::Rgb,
        (3 | 4, columns, rows) => Model::Yuv(columns, rows),
        _ => return None,
    };

    Some(PixelFormat {
        model,
        depth: depth.max(8),
        has_alpha: matches!(components, 2 | 4),
    })
}

fn position(bytes: &[u8], pattern: &[u8]) -> Option<usize> {
    bytes
        .windows(pattern.len())
        .position(|window| window == pattern)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bayer_cineform_is_recognised_by_its_tags() {
        let cases: [(&[u16], bool); 6] = [
            (&[1, 9, 2, 1, 4, 0, 84, 2], true),
            (&[71, 104], true),
            (&[71, 104, 84, 1], false),
            (&[84, 3, 71, 104], false),
            (&[0xbffe, 1, 84, 2], false),
            (&[4, 0x1a4a, 84, 2], false),
        ];
        for (tags, is_bayer) in cases {
            let words = tags.iter().copied().chain([4, 0x1a4a]);
            let frame: Vec<u8> = words.flat_map(u16::to_be_bytes).collect();
            assert_eq!(cineform_bayer(&frame).is_some(), is_bayer, "{tags:?}");
        }
    }

    #[test]
    fn jpeg_formats_that_ffmpeg_cannot_write_are_recognised() {
        for (depth, luma, name, is_supported) in [
            (8, 0x21, "8-bit YUV 4:2:2", true),
            (8, 0x12, "8-bit YUV 4:4:0", false),
            (8, 0x41, "8-bit YUV 4:1:1", false),
            (12, 0x22, "12-bit YUV 4:2:0", false),
        ] {
            let mut frame = vec![0xff, 0xd8, 0xff, 0xe0, 0, 2, 0xff, 0xc1, 0, 17];
            frame.extend([depth, 0, 8, 0, 8, 3, 1, luma, 0, 2, 0x11, 1, 3, 0x11, 1]);

            let format = jpeg(&frame).unwrap();
            assert_eq!(format.to_string(), name);
            assert_eq!(format.is_output_of("avdec_mjpeg"), is_supported, "{name}");
            assert!((0..frame.len()).all(|length| jpeg(&frame[..length]).is_none()));
        }
    }
}
