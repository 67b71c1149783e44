//! Pure: the undecodable start of a video that begins in the middle of a GOP.

use std::ops::Range;

use crate::Record;

/// Which stored frames come before frame 0. They refer to frames that are not in the file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct LeadIn {
    /// Number of coded frames or fields that a demuxer outputs before the first keyframe.
    pub before_keyframe: u32,
    /// Positions in decoding order of the leading frames or fields of an open first GOP.
    pub leading: Range<u32>,
    /// The demuxer's stream time of frame 0, if that is not the earliest video timestamp.
    pub start_ns: Option<i64>,
    /// The time of frame 0 in ticks of the track, if an MP4 or MOV file displays earlier frames.
    pub media_time: Option<u64>,
    /// The position in decoding order of a last frame that ends before its first slice.
    pub cut_off: Option<u32>,
    /// The packets of a transport stream's last frame, if it ends within its slice header.
    pub cut_off_bytes: Option<Range<u64>>,
}

impl LeadIn {
    /// Whether frame 0 is not the first stored frame.
    pub fn skips_frames(&self) -> bool {
        let start = Self {
            cut_off: None,
            cut_off_bytes: None,
            ..self.clone()
        };
        start != Self::default()
    }
}
