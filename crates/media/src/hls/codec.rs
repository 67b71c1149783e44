//! Predicts the codec string of a rendition before its encoder has produced any output.

use protocol::media::{FrameRate, Resolution, VideoCodec};

/// H.264 levels: macroblocks per frame, macroblocks per second, and the level number in codec
/// strings (ITU-T H.264, table A-1). Levels that mainly depend on the bit rate are left out.
const H264_LEVELS: [(u64, u64, u8); 12] = [
    (99, 1485, 10),
    (396, 11_880, 13),
    (792, 19_800, 21),
    (1620, 20_250, 22),
    (1620, 40_500, 30),
    (3600, 108_000, 31),
    (5120, 216_000, 32),
    (8192, 245_760, 40),
    (8704, 522_240, 42),
    (22_080, 589_824, 50),
    (36_864, 983_040, 51),
    (36_864, 2_073_600, 52),
];

/// AV1 levels: pixels per frame, pixels per second, and the level number in codec strings (AV1
/// specification, annex A.3).
const AV1_LEVELS: [(u64, u64, u8); 9] = [
    (147_456, 4_423_680, 0),
    (278_784, 8_363_520, 1),
    (665_856, 19_975_680, 4),
    (1_065_024, 31_950_720, 5),
    (2_359_296, 70_778_880, 8),
    (2_359_296, 141_557_760, 9),
    (8_912_896, 267_386_880, 12),
    (8_912_896, 534_773_760, 13),
    (8_912_896, 1_069_547_520, 14),
];

/// The codec string (RFC 6381) that our encoders are expected to produce.
pub(super) fn expected(codec: VideoCodec, size: Resolution, rate: FrameRate) -> String {
    let blocks = u64::from(size.width.div_ceil(16)) * u64::from(size.height.div_ceil(16));
    let pixels = u64::from(size.width) * u64::from(size.height);
    match codec {
        VideoCodec::H264 => format!("avc1.6400{:02x}", level(&H264_LEVELS, blocks, rate)),
        VideoCodec::Av1 => format!("av01.0.{:02}M.08", level(&AV1_LEVELS, pixels, rate)),
    }
}

/// The lowest level that allows frames of `size` at `rate`, or the highest level if none does.
fn level(levels: &[(u64, u64, u8)], size: u64, rate: FrameRate) -> u8 {
    let (num, den) = (u64::from(rate.num()), u64::from(rate.den()));
    let fits = |(frame, second, _): &&(u64, u64, u8)| {
        size <= *frame && size.saturating_mul(num) <= second.saturating_mul(den)
    };
    let found = levels.iter().find(fits).or_else(|| levels.last());
    found.map_or(0, |(_, _, number)| *number)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected values are the output of x264 and SVT-AV1 for the default ladder.
    #[test]
    fn levels_are_those_of_the_encoders() {
        let rate = FrameRate::new(30, 1).unwrap();
        let check = |width, height, h264: &str, av1: &str| {
            let size = Resolution { width, height };
            assert_eq!(expected(VideoCodec::H264, size, rate), h264);
            assert_eq!(expected(VideoCodec::Av1, size, rate), av1);
        };
        check(1920, 1080, "avc1.640028", "av01.0.08M.08");
        check(1280, 720, "avc1.64001f", "av01.0.05M.08");
        check(640, 360, "avc1.64001e", "av01.0.01M.08");
    }

    /// The expected values are the output of x264.
    #[test]
    fn the_h264_level_follows_the_frame_rate() {
        for (width, height, rate, codec) in [
            (640, 360, 15, "avc1.640016"),
            (854, 480, 12, "avc1.640016"),
            (854, 480, 15, "avc1.64001e"),
            (2560, 1440, 25, "avc1.640032"),
            (2560, 1440, 50, "avc1.640033"),
        ] {
            let size = Resolution { width, height };
            let rate = FrameRate::new(rate, 1).unwrap();
            assert_eq!(expected(VideoCodec::H264, size, rate), codec);
        }
    }
}
