//! Pure: chooses the four-character code for video that is copied into a MOV file.
//!
//! NLEs select their decoder by this code, which can stand for a profile, a size and a frame rate.

use protocol::media::isobmff::Reader;
use protocol::media::probe::VideoTrack;

use crate::image_metadata::CodecSetup;

/// The codes of the ProRes profiles, from Proxy to 4444 XQ.
pub(crate) const PRORES: [[u8; 4]; 6] =
    [*b"apco", *b"apcs", *b"apcn", *b"apch", *b"ap4h", *b"ap4x"];

/// The lowest compression id of `DNxHR`.
const DNXHR_FIRST: u32 = 1270;

/// The code for `video`, whose first copied frame starts with `head`; `None` for other codecs.
pub fn of(video: &VideoTrack, setup: &CodecSetup, head: &[u8]) -> Option<[u8; 4]> {
    Some(match video.codec.as_str() {
        "h264" => *b"avc1",
        "h265" | "hevc" => *b"hvc1",
        "mjpeg" => *b"jpeg",
        // ProRes frames don't state their profile.
        "prores" if video.chroma == "4:2:2" => setup.prores.unwrap_or(*b"apcn"),
        "prores" => setup.prores.unwrap_or(*b"ap4h"),
        "dnxhd" if compression_id(head)? >= DNXHR_FIRST => *b"AVdh",
        "dnxhd" => *b"AVdn",
        "dv" => dv(video, head)?,
        // The decoder gets the sequence header only from the frames.
        "mpeg2" if !head.windows(4).any(|code| code == [0, 0, 1, 0xb3]) => return None,
        "mpeg2" => xdcam(video).unwrap_or(*b"mp2v"),
        _ => return None,
    })
}

/// The compression id in the header of a DNxHD or `DNxHR` frame (SMPTE ST 2019-1).
pub fn compression_id(frame: &[u8]) -> Option<u32> {
    Reader::new(frame.get(0x28..)?).u32()
}

/// The part of such a header that describes the format. It is the same in all frames of a track.
pub fn dnx_header(frame: &[u8]) -> Option<&[u8]> {
    frame.get(..0x2d)
}

/// The name of the compressor that Apple's or Avid's software writes for a code.
pub(super) const fn name(code: [u8; 4]) -> &'static str {
    match &code {
        b"apco" => "Apple ProRes 422 Proxy",
        b"apcs" => "Apple ProRes 422 LT",
        b"apcn" => "Apple ProRes 422",
        b"apch" => "Apple ProRes 422 HQ",
        b"ap4h" => "Apple ProRes 4444",
        b"ap4x" => "Apple ProRes 4444 XQ",
        b"AVdh" => "Avid DNxHR",
        b"AVdn" => "Avid DNxHD",
        b"avc1" | b"avc3" => "H.264",
        b"aivx" => "XAVC Intra",
        [b'a', b'i', ..] => "AVC-Intra",
        b"hvc1" | b"hev1" => "HEVC",
        b"jpeg" => "Photo - JPEG",
        [b'd', b'v', ..] => "DV",
        [b'x', b'd', ..] => "XDCAM",
        _ => "MPEG-2",
    }
}

fn dv(video: &VideoTrack, head: &[u8]) -> Option<[u8; 4]> {
    // The header block has a flag for 50 Hz, and an application id that is 0 for consumer DV.
    let [_, _, _, system, application] = *head.first_chunk()?;
    let (is_50_hz, is_dvcpro) = (system & 0x80 != 0, application & 7 != 0);

    Some(*match (video.coded.height, is_50_hz) {
        (1080, true) if video.field_order == "progressive" => b"dvh2",
        (1080, false) if video.field_order == "progressive" => b"dvh3",
        (1080, true) => b"dvh5",
        (1080, false) => b"dvh6",
        (720, true) => b"dvhq",
        (720, false) => b"dvhp",
        (_, true) if video.chroma == "4:2:2" => b"dv5p",
        (_, false) if video.chroma == "4:2:2" => b"dv5n",
        (_, true) if is_dvcpro => b"dvpp",
        (_, true) => b"dvcp",
        (_, false) => b"dvc ",
    })
}

/// The code of XDCAM HD422, HD or EX, if `video` has one of their formats. IMX has codes too, but
/// they stand for frames with a KLV header.
fn xdcam(video: &VideoTrack) -> Option<[u8; 4]> {
    let is_422 = video.chroma == "4:2:2";
    let is_interlaced = video.field_order != "progressive";
    let rate = video.frame_rate.num().div_ceil(video.frame_rate.den());

    // The last character for 24p, 25p and 30p, then for 50 and 60 fields or frames per second.
    let variants = match (video.coded.width, video.coded.height) {
        (1920, 1080) if is_interlaced || rate <= 30 => b"defcb",
        (1440, 1080) if !is_422 && (is_interlaced || rate <= 30) => b"67832",
        (1280, 720) if !is_interlaced => b"451a9",
        _ => return None,
    };
    let variant = match (rate, is_interlaced) {
        (24, false) => variants[0],
        (25, false) => variants[1],
        (30, false) => variants[2],
        (25, true) | (50, false) => variants[3],
        (30, true) | (60, false) => variants[4],
        _ => return None,
    };
    Some([b'x', b'd', if is_422 { b'5' } else { b'v' }, variant])
}

#[cfg(test)]
mod tests {
    use protocol::media::{FrameRate, Resolution};

    use super::*;

    #[test]
    fn mpeg2_is_xdcam_only_in_its_formats() {
        let check = |(width, height), chroma: &str, rate, fields: &str, expected: &[u8; 4]| {
            let mut video = VideoTrack::plain(FrameRate::new(rate, 1001).unwrap(), 0);
            video.coded = Resolution { width, height };
            (video.codec, video.chroma) = ("mpeg2".to_owned(), chroma.to_owned());
            video.field_order = fields.to_owned();
            let code = |head: &[u8]| of(&video, &CodecSetup::default(), head);

            assert_eq!(code(&[0, 0, 1, 0xb3]), Some(*expected));
            assert_eq!(code(&[0, 0, 1, 0xb8]), None);
        };
        check((1920, 1080), "4:2:2", 30_000, "tff", b"xd5b");
        check((1920, 1080), "4:2:2", 24_000, "progressive", b"xd5d");
        check((1440, 1080), "4:2:0", 25_025, "tff", b"xdv3");
        check((1280, 720), "4:2:0", 60_000, "progressive", b"xdv9");
        check((1920, 1080), "4:2:0", 60_000, "progressive", b"mp2v");
        check((720, 608), "4:2:2", 25_025, "tff", b"mp2v");
    }
}
