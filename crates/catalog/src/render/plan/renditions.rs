//! Pure: chooses the resolutions and bit rates of a source's renditions.

use std::ops::RangeInclusive;

use protocol::media::{FrameRate, Ladder, Rendition, Resolution, Rung, VideoCodec};
use protocol::stringout::Format;

use super::narrow;

/// Lowest acceptable video bit rate in kbit/s.
const VIDEO_KBPS_MIN: u32 = 100;
/// A source that reaches this percentage of a rung's size is assigned to that rung: 1916x1076
/// counts as 1080p. It keeps its own size, since nothing is upscaled.
const REACHES_RUNG_PERCENT: u64 = 90;

/// Returns a rendition for each ladder rung that the source is large enough for, in the source's
/// aspect ratio. A source that is smaller than every rung gets one rendition at its own size.
pub(super) fn renditions(ladder: &Ladder, source: Resolution, rate: FrameRate) -> Vec<Rendition> {
    let reached: Vec<Rendition> = ladder
        .rungs
        .iter()
        .filter(|rung| reaches(source, rung))
        .map(|rung| {
            let resolution = fit(source, rung.height);
            Rendition {
                name: format!("{}p", rung.height),
                resolution,
                video_kbps: bit_rate(rung, resolution, rate),
                skipped: 0,
                codec: VideoCodec::H264,
            }
        })
        .collect();
    if !reached.is_empty() {
        return reached;
    }
    let Some(lowest) = ladder.rungs.last() else {
        // Cannot happen: settings without a rung are refused.
        return Vec::new();
    };
    let resolution = source.even();
    vec![Rendition {
        name: format!("{}p", class_of(resolution)),
        resolution,
        video_kbps: bit_rate(lowest, resolution, rate),
        skipped: 0,
        codec: VideoCodec::H264,
    }]
}

/// The renditions of a string-out: its own size at a bit rate for delivery, and for a large one, a
/// small rendition for guests on slow connections. They don't depend on the cluster's ladder, so
/// pieces from before and after a change of the settings still fit together.
pub(crate) fn stringout_renditions(Format { size, rate }: Format) -> Vec<Rendition> {
    let rendition = |resolution, height, video_kbps| Rendition {
        name: format!("{}p", class_of(resolution)),
        resolution,
        video_kbps: bit_rate(&Rung { height, video_kbps }, resolution, rate).max(1_000),
        skipped: 0,
        codec: VideoCodec::H264,
    };
    let small = (class_of(size) >= 720).then(|| rendition(fit(size, 480), 480, 1_400));
    std::iter::once(rendition(size, 2160, 40_000))
        .chain(small)
        .collect()
}

/// Highest frame rate that televisions and many phones can decode. It is the limit in Apple's HLS
/// authoring specification, and H.264 below level 6 allows at most 172 (ITU-T H.264, A.3.1).
const PLAYABLE_FPS: u64 = 60;
/// Maximum number of 16x16 macroblocks per frame and per second at H.264 level 4.2 (ITU-T H.264,
/// table A-1).
const FRAME_BLOCKS: u64 = 8704;
const SECOND_BLOCKS: u64 = 522_240;

/// Adds a rendition with a reduced frame rate to high frame rate video, which televisions could not
/// play otherwise. It has the largest resolution that fits H.264 level 4.2, and is listed after the
/// full-rate rendition of that size.
pub(crate) fn add_reduced_frame_rate(renditions: &mut Vec<Rendition>, rate: FrameRate) {
    let (num, den) = (u64::from(rate.num()), u64::from(rate.den()));
    let step = num.div_ceil(den * PLAYABLE_FPS).max(1);
    if step == 1 {
        return;
    }
    let is_playable = |rendition: &Rendition| {
        let size = rendition.resolution;
        let blocks = u64::from(size.width.div_ceil(16)) * u64::from(size.height.div_ceil(16));
        blocks <= FRAME_BLOCKS && blocks * num <= SECOND_BLOCKS * den * step
    };
    let Some(index) = renditions.iter().position(is_playable) else {
        return;
    };
    let same = &renditions[index];
    let slower = Rendition {
        name: format!("{}{}", same.name, (num + den * step / 2) / (den * step)),
        skipped: narrow(step - 1),
        ..same.clone()
    };
    renditions.insert(index + 1, slower);
}

/// Range of frame widths and heights that SVT-AV1 supports.
const AV1_SIDES: RangeInclusive<u32> = 64..=8192;

/// Adds an AV1 rendition after each existing one, with the same resolution. Players choose one
/// codec and stay with it, so AV1 needs every resolution.
pub(super) fn add_av1(renditions: &mut Vec<Rendition>) {
    let is_encoded = |rendition: &Rendition| {
        let size = rendition.resolution;
        // Skip the reduced frame rate rendition: it is for televisions, which rarely play AV1.
        rendition.step() == 1
            && [size.width, size.height]
                .iter()
                .all(|side| AV1_SIDES.contains(side))
    };
    let twin = |rendition: &Rendition| Rendition {
        name: format!("{}av1", rendition.name),
        video_kbps: (rendition.video_kbps * 2 / 3).max(VIDEO_KBPS_MIN),
        codec: VideoCodec::Av1,
        ..rendition.clone()
    };
    let with_twin = |rendition: Rendition| {
        let twin = is_encoded(&rendition).then(|| twin(&rendition));
        std::iter::once(rendition).chain(twin)
    };
    *renditions = std::mem::take(renditions)
        .into_iter()
        .flat_map(with_twin)
        .collect();
}

/// Lowers the bit rates of the other renditions when the top one is a copy of the source at `kbps`.
/// Each must be clearly lower than the one above it, or players would never select the larger
/// rendition.
pub(super) fn below(kbps: u32, renditions: &mut [Rendition]) {
    let mut most = kbps;
    for (index, rendition) in renditions.iter_mut().enumerate() {
        rendition.video_kbps = match index {
            0 => kbps,
            _ => rendition.video_kbps.min(most).max(VIDEO_KBPS_MIN),
        };
        most = rendition.video_kbps.saturating_mul(2) / 3;
    }
}

/// Returns the 16:9 bounding box of a rung, rotated to the orientation of the source. For a
/// portrait video, the rung's height therefore limits the width.
fn box_of(source: Resolution, height: u32) -> Resolution {
    let long = narrow((u64::from(height) * 16 + 4) / 9);
    if source.width >= source.height {
        Resolution {
            width: long,
            height,
        }
    } else {
        Resolution {
            width: height,
            height: long,
        }
    }
}

/// Whether the source (almost) fills the rung's box in at least one dimension.
fn reaches(source: Resolution, rung: &Rung) -> bool {
    let frame = box_of(source, rung.height);
    let nearly =
        |side: u32, whole: u32| u64::from(side) * 100 >= u64::from(whole) * REACHES_RUNG_PERCENT;
    nearly(source.width, frame.width) || nearly(source.height, frame.height)
}

/// The source scaled into the rung's box, with even dimensions and without upscaling.
pub(crate) fn fit(source: Resolution, height: u32) -> Resolution {
    let frame = box_of(source, height);
    let (width, height) = (u64::from(source.width), u64::from(source.height));
    let (box_width, box_height) = (u64::from(frame.width), u64::from(frame.height));
    if width <= box_width && height <= box_height {
        return source.even();
    }
    // Fit the side that exceeds the box most to the box. Scale the other side in proportion, and
    // round it to an even number.
    let follow = |side: u64, own: u64, limit: u64| nearest_even(side * limit, own).min(side);
    let fitted = if width * box_height >= height * box_width {
        Resolution {
            width: frame.width,
            height: narrow(follow(height, width, box_width)),
        }
    } else {
        Resolution {
            width: narrow(follow(width, height, box_height)),
            height: frame.height,
        }
    };
    fitted.even()
}

/// `num / den` rounded to the nearest even number.
fn nearest_even(num: u64, den: u64) -> u64 {
    (num + den) / (2 * den) * 2
}

/// The height of the 16:9 frame with the same size as `size`.
fn class_of(size: Resolution) -> u32 {
    let (long, short) = if size.width >= size.height {
        (size.width, size.height)
    } else {
        (size.height, size.width)
    };
    short.max(narrow(u64::from(long) * 9 / 16))
}

/// The rung's bit rate, scaled to the part of the box that is used, and raised by 50% above 30
/// frames per second.
fn bit_rate(rung: &Rung, size: Resolution, rate: FrameRate) -> u32 {
    let pixels = u128::from(size.width) * u128::from(size.height);
    let whole = u128::from(rung.height) * u128::from(rung.height) * 16 / 9;
    let mut kbps = u128::from(rung.video_kbps) * pixels.min(whole) / whole.max(1);
    if u64::from(rate.num()) > 30 * u64::from(rate.den()) {
        kbps = kbps * 3 / 2;
    }
    u32::try_from(kbps).unwrap_or(u32::MAX).max(VIDEO_KBPS_MIN)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::render::plan::tests::rate;

    /// Compares the renditions of the default ladder, as text.
    #[track_caller]
    fn check(width: u32, height: u32, fps: u32, expected: &[&str]) {
        let source = Resolution { width, height };
        let got: Vec<String> = renditions(&Ladder::default(), source, rate(fps, 1))
            .iter()
            .map(|r| format!("{} {} {}k", r.name, r.resolution, r.video_kbps))
            .collect();
        assert_eq!(got, expected);
    }

    #[test]
    fn renditions_stay_below_a_copy_of_low_bit_rate() {
        let mut rungs = renditions(
            &Ladder::default(),
            Resolution {
                width: 1920,
                height: 1080,
            },
            rate(25, 1),
        );
        let rates = |rungs: &[Rendition]| rungs.iter().map(|r| r.video_kbps).collect::<Vec<_>>();
        below(14_000, &mut rungs);
        assert_eq!(rates(&rungs), [14_000, 2800, 800]);
        below(900, &mut rungs);
        assert_eq!(rates(&rungs), [900, 600, 400]);
        below(120, &mut rungs);
        assert_eq!(rates(&rungs), [120, 100, 100]);
    }

    /// Regression: at 240 frames per second, televisions could not play any rendition.
    #[test]
    fn slow_motion_gets_a_rendition_with_fewer_frames() {
        let check = |(width, height), (num, den), expected: &str| {
            let rate = rate(num, den);
            let mut all = renditions(&Ladder::default(), Resolution { width, height }, rate);
            add_reduced_frame_rate(&mut all, rate);
            let names: Vec<&str> = all.iter().map(|rendition| &*rendition.name).collect();
            assert_eq!(names.join(" "), expected);
            let slower = all.iter().find(|rendition| rendition.skipped > 0);
            slower.map(|slower| slower.frame_rate(rate).to_string())
        };
        let hd = (1920, 1080);
        for (fast, slow, name) in [
            ((240, 1), "60", "1080p60"),
            ((120_000, 1001), "60000/1001", "1080p60"),
            ((100, 1), "50", "1080p50"),
        ] {
            let names = format!("1080p {name} 720p 360p");
            assert_eq!(check(hd, fast, &names).as_deref(), Some(slow));
        }
        assert_eq!(check(hd, (60, 1), "1080p 720p 360p"), None);
        assert_eq!(check(hd, (60_000, 1001), "1080p 720p 360p"), None);
        let small = check((320, 240), (240, 1), "240p 240p60");
        assert_eq!(small.as_deref(), Some("60"));
    }

    #[test]
    fn a_full_hd_source_gets_the_whole_ladder() {
        check(
            1920,
            1080,
            30,
            &[
                "1080p 1920x1080 5000k",
                "720p 1280x720 2800k",
                "360p 640x360 800k",
            ],
        );
    }

    #[test]
    fn larger_sources_are_scaled_down_and_high_frame_rates_get_more_bits() {
        check(
            3840,
            2160,
            60,
            &[
                "1080p 1920x1080 7500k",
                "720p 1280x720 4200k",
                "360p 640x360 1200k",
            ],
        );
    }

    #[test]
    fn a_portrait_source_counts_by_its_short_side() {
        check(
            1080,
            1920,
            25,
            &[
                "1080p 1080x1920 5000k",
                "720p 720x1280 2800k",
                "360p 360x640 800k",
            ],
        );
    }

    #[test]
    fn other_shapes_are_fitted_into_the_box() {
        check(
            1920,
            804,
            24,
            &[
                "1080p 1920x804 3722k",
                "720p 1280x536 2084k",
                "360p 640x268 595k",
            ],
        );
        check(
            1440,
            1080,
            24,
            &[
                "1080p 1440x1080 3750k",
                "720p 960x720 2100k",
                "360p 480x360 600k",
            ],
        );
    }

    #[test]
    fn nothing_is_upscaled() {
        check(1600, 900, 25, &["720p 1280x720 2800k", "360p 640x360 800k"]);
        check(321, 241, 25, &["240p 320x240 266k"]);
        check(64, 64, 25, &["64p 64x64 100k"]);
        check(2, 2, 25, &["2p 2x2 100k"]);
        check(1, 1, 25, &["2p 2x2 100k"]);
    }

    #[test]
    fn a_cropped_source_keeps_its_rung_and_its_size() {
        check(
            1917,
            1077,
            25,
            &[
                "1080p 1916x1076 4971k",
                "720p 1280x720 2800k",
                "360p 640x360 800k",
            ],
        );
    }

    #[test]
    fn extreme_sizes_do_not_overflow() {
        check(
            u32::MAX,
            1,
            25,
            &["1080p 1920x2 100k", "720p 1280x2 100k", "360p 640x2 100k"],
        );
        let top = renditions(
            &Ladder::default(),
            Resolution {
                width: u32::MAX,
                height: u32::MAX,
            },
            rate(u32::MAX, 1),
        );
        assert_eq!(top[0].resolution.to_string(), "1080x1080");
    }
}
