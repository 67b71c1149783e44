//! Pure: the codecs of proxies.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::Record;
use crate::media::Resolution;

/// Video codec of a proxy. `h264_intra` is H.264 in which every frame is a keyframe. `h264` is a
/// review file: an MP4 for playback, which is not meant for relinking.
// Append only.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, Record,
)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[repr(u8)]
pub enum EditCodec {
    ProresProxy = 0,
    ProresLt = 1,
    DnxhrLb = 2,
    H264Intra = 3,
    #[since(3)]
    H264 = 4,
}

impl EditCodec {
    pub const ALL: [Self; 5] = [
        Self::ProresProxy,
        Self::ProresLt,
        Self::DnxhrLb,
        Self::H264Intra,
        Self::H264,
    ];

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::ProresProxy => "prores_proxy",
            Self::ProresLt => "prores_lt",
            Self::DnxhrLb => "dnxhr_lb",
            Self::H264Intra => "h264_intra",
            Self::H264 => "h264",
        }
    }

    /// Whether the file is for playback rather than editing. Its frames are upright, progressive
    /// and SDR with square pixels, and its audio is a stereo mix.
    pub const fn is_review(self) -> bool {
        matches!(self, Self::H264)
    }

    /// The extension of the file, without the dot.
    pub const fn extension(self) -> &'static str {
        if self.is_review() { "mp4" } else { "mov" }
    }

    /// The codec name, as in [`crate::media::probe::VideoTrack::codec`].
    pub const fn family(self) -> &'static str {
        match self {
            Self::ProresProxy | Self::ProresLt => "prores",
            Self::DnxhrLb => "dnxhd",
            Self::H264Intra | Self::H264 => "h264",
        }
    }

    /// Minimum frame size of the codec.
    pub(super) const fn smallest(self) -> Resolution {
        let (width, height) = match self {
            Self::DnxhrLb => (256, 120),
            Self::ProresProxy | Self::ProresLt | Self::H264Intra | Self::H264 => (16, 16),
        };
        Resolution { width, height }
    }
}

impl fmt::Display for EditCodec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec::{decode, encode_at};
    use crate::format_level::FormatLevel;

    #[test]
    fn only_h264_needs_format_level_3() {
        for (number, codec) in (0..).zip(EditCodec::ALL) {
            let bytes = encode_at(FormatLevel::THIRD, &codec).unwrap();
            assert_eq!(bytes[1..], [number]);
            assert_eq!(decode::<EditCodec>(&bytes).unwrap(), codec);
            let is_old = codec != EditCodec::H264;
            assert_eq!(encode_at(FormatLevel::SECOND, &codec).is_ok(), is_old);
            assert_eq!(decode::<EditCodec>(&[2, number]).is_ok(), is_old);
        }
    }
}
