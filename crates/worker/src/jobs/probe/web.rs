//! Checks whether browsers can play a video without re-encoding, and where it can be cut.

use container::mp4::movie::Track;
use container::mp4::random_access::{FrameIndex, RankedSample};
use protocol::media::Resolution;
use protocol::media::probe::{VideoTrack, Web};

use crate::source::original::Original;
use crate::write::cmaf::{self, Coding, Colour, Media};

/// Maximum number of keyframes that are listed as possible segment starts: one every five seconds
/// for a day.
const ENTRIES_MAX: usize = 16_384;
/// Size of the length field before each NAL unit.
const NAL_LENGTH_BYTES: u8 = 4;
/// Maximum number of NAL units before the first slice: parameter sets and SEI.
const NAL_UNITS_MAX: usize = 24;
/// Minimum distance between candidate segment starts; closer ones are not useful.
const MIN_DISTANCE_MS: u64 = 400;
/// Level 5.1, the highest H.264 level that browsers decode.
const LEVEL_MAX: u8 = 51;

/// Checks the index and the keyframes of `track`.
pub(super) fn inspect(track: &Track<'_>, access: Option<&FrameIndex>, file: &Original) -> Web {
    match entries(track, access, file) {
        Ok((entries, bytes)) => Web {
            entries,
            // Holds the size in kilobytes until `evaluate` converts it to a bit rate.
            kbps: u32::try_from(bytes / 1000).unwrap_or(u32::MAX),
            refused: None,
        },
        Err(refused) => Web {
            refused: Some(refused.to_owned()),
            ..Web::default()
        },
    }
}

fn entries(
    track: &Track<'_>,
    access: Option<&FrameIndex>,
    file: &Original,
) -> Result<(Vec<u32>, u64), &'static str> {
    let access = access.ok_or("its edit list has multiple segments")?;
    if &track.codec != b"avc1" || track.entries() != 1 {
        return Err("its parameter sets change within the track");
    }
    let avcc = track.box_of_entry(*b"avcC");
    let avcc = avcc.ok_or("it has no parameter sets")?;
    let &[_, profile, constraints, level, length, ..] = avcc else {
        return Err("it has no parameter sets");
    };
    let constrained = constraints & 0x40 != 0;
    // Baseline without constraint 1 may have arbitrary slice order, which no browser decodes.
    if !matches!((profile, constrained), (66, true) | (77 | 100, _)) || level > LEVEL_MAX {
        return Err("browsers do not support its profile or level");
    }
    if length & 3 != NAL_LENGTH_BYTES - 1 {
        return Err("its NAL unit length size is not supported");
    }
    // Build a trial init segment, because the video can be published only if its parameter sets can
    // be written byte for byte.
    let media = Media::Video {
        resolution: Resolution {
            width: 2,
            height: 2,
        },
        coding: Coding::Avc(avcc),
        colour: Colour {
            primaries: 1,
            transfer: 1,
            matrix: 1,
        },
    };
    if cmaf::init_segment(1, &media).is_err() {
        return Err("its parameter sets are in an unsupported format");
    }
    let splits = access.splits().ok_or("its edit list hides frames")?;
    let step = splits.len().div_ceil(ENTRIES_MAX).max(1);
    let mut entries = Vec::new();
    for split in splits.iter().step_by(step) {
        if starts_with_idr(file, split) {
            entries.push(u32::try_from(split.rank).map_err(|_| "it is too long")?);
        }
    }
    Ok((entries, access.bytes()))
}

/// Reads only the headers of the NAL units up to the first slice.
fn starts_with_idr(file: &Original, coded_frame: &RankedSample) -> bool {
    // Trust the index for frames that have not been uploaded yet. The file is probed again once it
    // is complete.
    if !file.has(coded_frame.range()) {
        return true;
    }
    let end = coded_frame.range().end;
    let mut at = coded_frame.offset;
    for _ in 0..NAL_UNITS_MAX {
        let mut head = [0; 5];
        if at.saturating_add(5) > end || file.read_exact_at(&mut head, at).is_err() {
            return false;
        }
        let [a, b, c, d, unit] = head;
        match unit & 0x1f {
            5 => return true,
            // Non-IDR slices and data partitions.
            1..=4 => return false,
            _ => {}
        }
        at += 4 + u64::from(u32::from_be_bytes([a, b, c, d]));
    }
    false
}

/// Completes `web` with the video properties from the decoder and the container.
pub(super) fn evaluate(web: Option<Web>, video: &VideoTrack) -> Web {
    let Some(mut web) = web.filter(|_| video.codec == "h264") else {
        return Web::default();
    };
    let full_range = video.colorimetry.starts_with("1:");
    let refused = if video.bit_depth != 8 || video.chroma != "4:2:0" {
        Some("browsers only play 8-bit 4:2:0 video")
    } else if video.field_order != "progressive" {
        Some("it is interlaced")
    } else if !video.geometry.is_identity() {
        Some("it is cropped or mirrored")
    } else if video.rotation != 0 || video.coded != video.display {
        Some("it is rotated, or its pixels are not square")
    } else if video.coded != video.coded.even() {
        Some("its width or height is odd")
    } else if video.variable_frame_rate {
        Some("its frame rate is variable")
    } else if video.hdr || video.colorimetry.starts_with("bt2020") || full_range {
        Some("its colours are not standard SDR")
    } else {
        None
    };
    if let Some(reason) = refused {
        web.refused = Some(reason.to_owned());
    }
    if web.refused.is_some() {
        return Web {
            refused: web.refused,
            ..Web::default()
        };
    }
    let bits = u128::from(web.kbps) * 8 * 1_000_000_000;
    web.kbps = u32::try_from(bits / u128::from(video.duration_ns.max(1))).unwrap_or(u32::MAX);
    let min_distance = video.frame_rate.frames_in_ms(MIN_DISTANCE_MS);
    let mut last = None;
    web.entries.retain(|entry| {
        let far = last.is_none_or(|last: u32| u64::from(entry - last) >= min_distance);
        if far {
            last = Some(*entry);
        }
        far
    });
    web
}
