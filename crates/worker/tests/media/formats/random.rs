//! Generates test videos with random formats.
//!
//! They combine container, codec, rate, range, edit list, tracks and timecode.

use std::fmt::Write as _;

use super::sample::TestVideo;

/// A seeded pseudo-random number generator (splitmix64).
pub(super) struct SplitMix64(pub(super) u64);

impl SplitMix64 {
    pub(super) fn below(&mut self, limit: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^= mixed >> 31;
        usize::try_from(mixed % limit as u64).expect("below a usize")
    }

    pub(super) fn pick<T: Copy>(&mut self, from: &[T]) -> T {
        from[self.below(from.len())]
    }

    pub(super) fn once_in(&mut self, times: usize) -> bool {
        self.below(times) == 0
    }
}

/// The ffmpeg arguments for an encoder, and whether it supports full-range video.
type VideoEncoder = (&'static str, bool);

const AVC: VideoEncoder = ("-c:v libx264 -preset veryfast -pix_fmt yuv420p", true);
const AVC_LONG: VideoEncoder = (
    "-c:v libx264 -preset veryfast -pix_fmt yuv420p -bf 3 -g 250 -x264-params open-gop=1",
    true,
);
const AVC_10: VideoEncoder = (
    "-c:v libx264 -preset veryfast -pix_fmt yuv422p10le -g 9",
    false,
);
const HEVC: VideoEncoder = (
    "-c:v libx265 -preset ultrafast -pix_fmt yuv420p -x265-params frame-threads=1:log-level=none",
    true,
);
const PRORES: VideoEncoder = ("-c:v prores_ks -profile:v 1", false);
const DNXHR: VideoEncoder = ("-c:v dnxhd -profile:v dnxhr_hq -pix_fmt yuv422p", false);
const JPEG: VideoEncoder = ("-c:v mjpeg -q:v 2 -pix_fmt yuvj422p", true);
const MPEG4: VideoEncoder = ("-c:v mpeg4 -q:v 2 -bf 2", false);
const MPEG2: VideoEncoder = ("-c:v mpeg2video -q:v 2 -bf 2 -pix_fmt yuv420p", false);
const VP9: VideoEncoder = (
    "-c:v libvpx-vp9 -deadline realtime -cpu-used 8 -b:v 3M",
    false,
);
const FFV1: VideoEncoder = ("-c:v ffv1 -pix_fmt yuv444p", false);
const HUFFYUV: VideoEncoder = ("-c:v huffyuv -pix_fmt yuv422p", false);

/// File extension, video encoders, audio encoders, and whether it stores a timecode.
type Container = (
    &'static str,
    &'static [VideoEncoder],
    &'static [&'static str],
    bool,
);

pub(super) const CONTAINERS: [Container; 6] = [
    (
        "mov",
        &[AVC, AVC_LONG, AVC_10, HEVC, PRORES, DNXHR, JPEG, MPEG4],
        &[
            "aac",
            "pcm_s16le",
            "pcm_s24le",
            "pcm_s16be",
            "alac",
            "pcm_f32le",
        ],
        true,
    ),
    (
        "mp4",
        &[AVC, AVC_LONG, HEVC, MPEG4, VP9],
        &["aac", "ac3", "libmp3lame", "libopus"],
        true,
    ),
    (
        "mkv",
        &[AVC, AVC_LONG, HEVC, PRORES, MPEG2, VP9, FFV1],
        &["aac", "flac", "pcm_s16le", "libvorbis", "ac3"],
        false,
    ),
    (
        "avi",
        &[JPEG, MPEG4, HUFFYUV],
        &["pcm_s16le", "libmp3lame"],
        false,
    ),
    ("ts", &[AVC, MPEG2, HEVC], &["aac", "ac3", "mp2"], false),
    ("mxf", &[MPEG2, DNXHR], &["pcm_s16le", "pcm_s24le"], true),
];

/// Frame rates that all of these codecs support.
pub(super) const RATES: [(u32, u32); 8] = [
    (24000, 1001),
    (24, 1),
    (25, 1),
    (30000, 1001),
    (30, 1),
    (50, 1),
    (60000, 1001),
    (60, 1),
];

/// The test video for `seed`.
pub(super) fn test_video(seed: u64) -> TestVideo {
    let mut dice = SplitMix64(seed);
    let (ending, encoders, audio, keeps_timecode) = dice.pick(&CONTAINERS);
    let (encoder, has_range) = dice.pick(encoders);
    let (num, den) = dice.pick(&RATES);
    let size = dice.pick(&["320x240", "320x180", "352x288", "1280x320", "360x640"]);
    let frames = 12 + dice.below(28);
    let mut expect = format!("rate={num}/{den}");
    let is_hd = size == "1280x320";
    // Either tag the colour matrix, or leave it untagged and expect the one that players assume for
    // this frame size.
    let (matrix, name) = match (dice.below(3), is_hd) {
        (0, _) => ("bt709", "-colorspace bt709"),
        (1, _) => ("bt601", "-colorspace smpte170m"),
        (_, true) => ("bt709", ""),
        (_, false) => ("bt601", ""),
    };
    let is_full = encoder.contains("yuvj") || (has_range && dice.once_in(3));
    let range = if is_full { "pc" } else { "tv" };
    let pixels = if is_full && !encoder.contains("yuvj") {
        "-color_range pc"
    } else {
        ""
    };
    let seconds = format!("{frames}*{den}/{num}");
    let mut make = format!("S=$(awk 'BEGIN{{print {seconds}}}'); ");
    let mut inputs = format!(
        "-f lavfi -i testsrc2=s={size}:r={num}/{den}:d=9,scale=out_color_matrix={matrix}:out_range={range}"
    );
    let tracks = dice.pick(&[0, 1, 1, 1, 2, 4]);
    let mut maps = "-map 0".to_owned();
    for track in 0..tracks {
        let tone = 300 + 100 * track;
        let _ = write!(
            inputs,
            " -f lavfi -i \\\"aevalsrc='0.2*sin({tone}*2*PI*t)*(1+lt(mod(t,0.4),0.1))':s=48000:d=9\\\""
        );
        let _ = write!(maps, " -map {}", track + 1);
    }
    let audio = dice.pick(audio);
    let audio = if tracks > 0 {
        format!("-c:a {audio}")
    } else {
        String::new()
    };
    let timecode = if keeps_timecode && dice.once_in(2) {
        let text = timecode(&mut dice, num, den);
        let _ = write!(expect, " timecode={text}");
        format!("-timecode \\\"{text}\\\"")
    } else {
        String::new()
    };
    let output = format!("{maps} {encoder} {pixels} {name} {audio} {timecode}");
    let is_trimmed = matches!(ending, "mov" | "mp4") && timecode.is_empty() && dice.once_in(3);
    if is_trimmed {
        // Trim the start at a whole frame between keyframes. This gives an edit list like those
        // that phones and QuickTime write.
        let start = 1 + dice.below(60);
        // A few extra frames after the end.
        let length = start + frames + 8;
        let _ = write!(
            make,
            "B=$(awk 'BEGIN{{printf \"%.6f\", {start}*{den}/{num}}}'); L=$(awk 'BEGIN{{print {length}*{den}/{num}}}'); ff \"{inputs} -t $L {output} long.{ending}\"; out -ss '$B' -i long.{ending} -t '$S' -map 0 -c copy"
        );
    } else {
        let _ = write!(make, "out \"{inputs} -frames:v {frames} -t $S {output}\"");
    }
    TestVideo::new(&format!("random-{seed}.{ending}"), &make, &expect)
}

/// A timecode that exists at this rate; at 29.97 and 59.94 half of them are drop-frame.
fn timecode(dice: &mut SplitMix64, num: u32, den: u32) -> String {
    let nominal = usize::try_from(num.div_ceil(den)).expect("small");
    let drops = den == 1001 && nominal.is_multiple_of(30) && dice.once_in(2);
    let mark = if drops { ';' } else { ':' };
    format!(
        "{:02}:{:02}:{:02}{mark}{:02}",
        dice.below(24),
        dice.below(60),
        // Not at the start of a minute, where drop-frame skips numbers.
        1 + dice.below(58),
        dice.below(nominal),
    )
}
