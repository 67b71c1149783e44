//! Pure: the codecs of proxies.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::Record;
use crate::media::Resolution;
use crate::media::probe::{Alpha, VideoTrack};

/// Video codec of a preset. `h264_intra` is H.264 in which every frame is a keyframe. `h264` is a
/// review file: an MP4 for playback, which is not meant for relinking. The master codecs are
/// `prores_422`, `prores_hq`, `prores_4444`, `dnxhr_sq`, `dnxhr_hq` and `dnxhr_hqx`.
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
    #[since(6)]
    #[serde(rename = "prores_422")]
    Prores422 = 5,
    #[since(6)]
    ProresHq = 6,
    #[since(6)]
    #[serde(rename = "prores_4444")]
    Prores4444 = 7,
    #[since(6)]
    DnxhrSq = 8,
    #[since(6)]
    DnxhrHq = 9,
    #[since(6)]
    DnxhrHqx = 10,
}

impl EditCodec {
    pub const ALL: [Self; 11] = [
        Self::ProresProxy,
        Self::ProresLt,
        Self::DnxhrLb,
        Self::H264Intra,
        Self::H264,
        Self::Prores422,
        Self::ProresHq,
        Self::Prores4444,
        Self::DnxhrSq,
        Self::DnxhrHq,
        Self::DnxhrHqx,
    ];

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::ProresProxy => "prores_proxy",
            Self::ProresLt => "prores_lt",
            Self::DnxhrLb => "dnxhr_lb",
            Self::H264Intra => "h264_intra",
            Self::H264 => "h264",
            Self::Prores422 => "prores_422",
            Self::ProresHq => "prores_hq",
            Self::Prores4444 => "prores_4444",
            Self::DnxhrSq => "dnxhr_sq",
            Self::DnxhrHq => "dnxhr_hq",
            Self::DnxhrHqx => "dnxhr_hqx",
        }
    }

    /// The codec's common name, with its profile.
    pub const fn name(self) -> &'static str {
        match self {
            Self::ProresProxy => "ProRes 422 Proxy",
            Self::ProresLt => "ProRes 422 LT",
            Self::DnxhrLb => "DNxHR LB",
            Self::H264Intra => "H.264 All-Intra",
            Self::H264 => "H.264",
            Self::Prores422 => "ProRes 422",
            Self::ProresHq => "ProRes 422 HQ",
            Self::Prores4444 => "ProRes 4444",
            Self::DnxhrSq => "DNxHR SQ",
            Self::DnxhrHq => "DNxHR HQ",
            Self::DnxhrHqx => "DNxHR HQX",
        }
    }

    /// Whether the file is for playback rather than editing. Its frames are upright, progressive
    /// and SDR with square pixels, and its audio is a stereo mix.
    pub const fn is_review(self) -> bool {
        matches!(self, Self::H264)
    }

    /// Whether the codec is good enough for grading and finishing.
    pub const fn is_master(self) -> bool {
        !matches!(
            self,
            Self::ProresProxy | Self::ProresLt | Self::DnxhrLb | Self::H264Intra | Self::H264
        )
    }

    /// The extension of the file, without the dot.
    pub const fn extension(self) -> &'static str {
        if self.is_review() { "mp4" } else { "mov" }
    }

    /// The codec name, as in [`crate::media::probe::VideoTrack::codec`].
    pub const fn family(self) -> &'static str {
        match self {
            Self::ProresProxy
            | Self::ProresLt
            | Self::Prores422
            | Self::ProresHq
            | Self::Prores4444 => "prores",
            Self::DnxhrLb | Self::DnxhrSq | Self::DnxhrHq | Self::DnxhrHqx => "dnxhd",
            Self::H264Intra | Self::H264 => "h264",
        }
    }

    /// The number of bits per sample that the encoder keeps. ProRes 4444 is encoded from 10 bits,
    /// although decoders return 12.
    pub const fn bit_depth(self) -> u8 {
        match self {
            Self::DnxhrLb | Self::DnxhrSq | Self::DnxhrHq | Self::H264Intra | Self::H264 => 8,
            Self::ProresProxy
            | Self::ProresLt
            | Self::Prores422
            | Self::ProresHq
            | Self::Prores4444
            | Self::DnxhrHqx => 10,
        }
    }

    /// The chroma subsampling, as in [`crate::media::probe::VideoTrack::chroma`].
    pub const fn chroma(self) -> &'static str {
        match self {
            Self::H264Intra | Self::H264 => "4:2:0",
            Self::Prores4444 => "4:4:4",
            _ => "4:2:2",
        }
    }

    /// The height of a preset that doesn't set one. Master codecs keep the source's size.
    pub const fn default_lines(self) -> u32 {
        if self.is_master() {
            super::LINES_MAX
        } else {
            super::LINES_DEFAULT
        }
    }

    pub const fn keeps_alpha(self) -> bool {
        matches!(self, Self::Prores4444)
    }

    /// The master codec that keeps the bit depth, chroma and alpha of `video`.
    pub fn master_for(video: &VideoTrack) -> Self {
        let has_full_chroma = matches!(&*video.chroma, "4:4:4" | "rgb");
        if video.alpha != Alpha::None || has_full_chroma || video.bit_depth > 10 {
            Self::Prores4444
        } else {
            Self::ProresHq
        }
    }

    /// Minimum frame size of the codec.
    pub(super) const fn smallest(self) -> Resolution {
        let (width, height) = match self {
            Self::DnxhrLb | Self::DnxhrSq | Self::DnxhrHq | Self::DnxhrHqx => (256, 120),
            _ => (16, 16),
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
    fn each_codec_needs_the_format_level_that_added_it() {
        for (number, codec) in (0..).zip(EditCodec::ALL) {
            let bytes = encode_at(FormatLevel::NEWEST, &codec).unwrap();
            assert_eq!(bytes[1..], [number]);
            assert_eq!(decode::<EditCodec>(&bytes).unwrap(), codec);

            let is_released = !codec.is_master();
            assert_eq!(encode_at(FormatLevel::FIFTH, &codec).is_ok(), is_released);
            let is_old = is_released && codec != EditCodec::H264;
            assert_eq!(encode_at(FormatLevel::SECOND, &codec).is_ok(), is_old);
            assert_eq!(decode::<EditCodec>(&[2, number]).is_ok(), is_old);
        }
    }

    #[test]
    fn a_codec_has_one_name_in_json_and_in_text() {
        for codec in EditCodec::ALL {
            assert_eq!(serde_json::json!(codec), codec.as_str());
        }
    }
}
