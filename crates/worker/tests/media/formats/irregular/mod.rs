//! Generates videos with the irregularities of real recordings, and the correct result for each.
//!
//! ffmpeg misreads several of these files itself, so the reference is the generated content.

mod content;
mod make;
mod patch;
mod roles;
pub(super) mod truth;

use self::roles::Roles;
use super::random::{CONTAINERS, RATES, SplitMix64};
use super::subprocess::check_file_in_subprocess;
use crate::false_index::Defect;

/// Frames between keyframes, for codecs that have other frames.
const GOP: usize = 9;

/// File extension and ffmpeg arguments of the formats that store an alpha channel.
const WITH_ALPHA: [(&str, &str); 8] = [
    ("mov", "-c:v prores_ks -profile:v 4 -pix_fmt yuva444p10le"),
    ("mov", "-c:v qtrle -pix_fmt argb"),
    ("mov", "-c:v png -pix_fmt rgba"),
    ("mkv", "-c:v ffv1 -pix_fmt yuva444p"),
    ("mkv", "-c:v ffv1 -pix_fmt bgra"),
    (
        "mkv",
        "-c:v libvpx-vp9 -deadline realtime -cpu-used 8 -b:v 3M -pix_fmt yuva420p",
    ),
    (
        "mkv",
        "-c:v libvpx -deadline realtime -auto-alt-ref 0 -b:v 3M -pix_fmt yuva420p",
    ),
    ("avi", "-c:v huffyuv -pix_fmt bgra"),
];

/// The entries `a`, `b`, `c` and `d` of a display matrix: every rotation, with and without
/// mirroring.
const MATRICES: [[i32; 4]; 8] = [
    [1, 0, 0, 1],
    [0, 1, -1, 0],
    [-1, 0, 0, -1],
    [0, -1, 1, 0],
    [-1, 0, 0, 1],
    [1, 0, 0, -1],
    [0, 1, 1, 0],
    [0, -1, -1, 0],
];

type Size = (usize, usize);

/// Everything that distinguishes one generated video.
#[derive(Debug)]
struct Recipe {
    extension: &'static str,
    encoder: &'static str,
    audio: Option<&'static str>,
    rate: (usize, usize),
    frames: usize,
    /// Size of the visible part of a stored frame.
    size: Size,
    /// Hidden pixels at the left, top, right and bottom.
    crop: [usize; 4],
    matrix: [i32; 4],
    has_alpha: bool,
    /// The frame from which another size is stored.
    change: Option<(usize, Size)>,
    /// Frames that the recorder dropped.
    dropped: Vec<usize>,
    /// Packets that are missing at the start and at the end, in decoding order.
    cut: (usize, usize),
    audio_ms: usize,
    /// `None` for a single audio track.
    roles: Option<Roles>,
    defect: Option<Defect>,
    has_intra_refresh: bool,
}

impl Recipe {
    fn of(dice: &mut SplitMix64) -> Self {
        let (mut extension, encoders, ..) = dice.pick(&CONTAINERS);
        let (mut encoder, _) = dice.pick(encoders);
        let has_alpha = dice.once_in(6);
        if has_alpha {
            (extension, encoder) = dice.pick(&WITH_ALPHA);
        }
        let container = CONTAINERS.iter().find(|it| it.0 == extension);
        let audio = dice.pick(container.expect("a listed container").2);
        let (num, den) = dice.pick(&RATES);
        let mut recipe = Self {
            extension,
            encoder,
            audio: (!dice.once_in(6)).then_some(audio),
            rate: (num as usize, den as usize),
            frames: 3 * GOP + dice.below(GOP),
            size: dice.pick(&[(160, 96), (128, 96), (96, 160)]),
            crop: [0; 4],
            matrix: MATRICES[0],
            has_alpha,
            change: None,
            dropped: Vec::new(),
            cut: (0, 0),
            audio_ms: 0,
            roles: None,
            defect: None,
            has_intra_refresh: false,
        };
        recipe.vary_image(dice);
        recipe.vary_timing(dice);
        recipe.vary_index(dice);
        if recipe.audio.is_some() && !recipe.is_in(&["avi"]) && dice.once_in(3) {
            recipe.roles = Some(dice.pick(Roles::of_container(extension)));
        }
        let video_ms = recipe.frames * 1000 * recipe.rate.1 / recipe.rate.0;
        recipe.audio_ms = match dice.below(5) {
            0 => video_ms + 1200 + dice.below(800),
            1 => (video_ms * (3 + dice.below(6)) / 10).max(100),
            _ => video_ms,
        };
        if recipe.is_in(&["mxf"]) {
            // ffmpeg's muxer ends all tracks with the shortest.
            recipe.audio_ms = video_ms;
        }
        recipe
    }

    fn is(&self, encoders: &[&str]) -> bool {
        encoders.iter().any(|name| self.encoder.contains(name))
    }

    fn is_in(&self, extensions: &[&str]) -> bool {
        extensions.contains(&self.extension)
    }

    fn vary_image(&mut self, dice: &mut SplitMix64) {
        if self.is(&["dnxhd"]) {
            // The encoder needs at least 256x120 pixels.
            self.size = dice.pick(&[(256, 144), (256, 320)]);
        }
        if self.is_in(&["mov", "mp4"]) && dice.once_in(2) {
            self.matrix = dice.pick(&MATRICES);
        }
        let can_change = self.is_in(&["ts", "mkv"]) && self.is(&["x264", "x265", "mpeg2", "vpx"]);
        if can_change && !self.has_alpha && dice.once_in(3) {
            let size = dice.pick(&[(180, 320), (160, 90), (640, 360), (320, 128)]);
            self.size = dice.pick(&[(320, 180), (256, 192), (256, 320)]);
            self.change = Some((GOP + dice.below(GOP), size));
            return;
        }
        if !self.is(&["dnxhd"]) && dice.once_in(4) {
            self.size = dice.pick(&[(1920, 64), (3840, 32), (64, 1280), (64, 64), (66, 50)]);
        } else if self.is(&["ffv1", "png", "qtrle"]) && dice.once_in(2) {
            self.size = (321, 181);
        }
        if self.is_in(&["mov", "mp4", "mkv"]) && dice.once_in(3) {
            self.crop = std::array::from_fn(|_| dice.pick(&[0, 8, 20, 32]));
        }
    }

    fn vary_timing(&mut self, dice: &mut SplitMix64) {
        if !self.is(&["mpeg2"]) && !self.is_in(&["mxf"]) && dice.once_in(4) {
            let rates = [
                (1, 5),
                (1, 1),
                (5, 1),
                (12, 1),
                (100, 1),
                (120, 1),
                (240, 1),
            ];
            self.rate = dice.pick(&rates);
        }
        if self.change.is_some() {
            return;
        }
        if self.rate.0 == 1 {
            self.frames = 3 + dice.below(3);
            return;
        }
        let has_gops = self.is(&["x264", "x265", "mpeg2", "mpeg4", "vpx"]);
        if has_gops && !self.has_alpha && !self.is_in(&["avi", "mxf"]) && dice.once_in(2) {
            self.cut = (dice.below(GOP - 1), dice.below(4));
        } else if !self.is_in(&["mxf"]) && dice.once_in(3) {
            let first = 3 + dice.below(GOP);
            self.dropped = (first..=first + dice.below(5)).collect();
        }
    }

    /// Falsifies the index, or replaces keyframes with intra refresh. Either replaces cuts and dropped
    /// frames, whose correct result depends on the index.
    fn vary_index(&mut self, dice: &mut SplitMix64) {
        if self.has_alpha || self.change.is_some() {
            return;
        }
        let mut defects = Vec::new();
        if self.is_in(&["mov", "mp4", "mkv"]) {
            defects.push(Defect::Duration(dice.pick(&[0, 50, 300])));
            if self.is(&["x264", "x265", "mpeg2", "mpeg4", "vpx", "ffv1"]) {
                let mask = (1..64).filter(|_| dice.once_in(4));
                let mask = mask.fold(1, |mask, bit| mask | 1_u64 << bit);
                let keyframes = [Defect::Keyframes(mask), Defect::Keyframes(0)];
                defects.extend(keyframes.into_iter().chain([Defect::AllKeyframes]));
            }
            if self.is(&["x264", "x265", "mpeg2", "mpeg4"]) {
                defects.extend([Defect::NoOffsets, Defect::ZeroOffsets]);
            }
        }
        if self.is_in(&["mkv", "avi"]) {
            defects.push(Defect::NoSeekTable);
        }
        self.defect = (!defects.is_empty() && dice.once_in(2)).then(|| dice.pick(&defects));
        self.has_intra_refresh = self.is(&["x264"]) && !self.is(&["open-gop"]) && dice.once_in(4);
        if self.defect.is_some() || self.has_intra_refresh {
            self.cut = (0, 0);
            self.dropped.clear();
        }
    }

    /// Size of the visible image when it is upright.
    fn display(&self) -> Size {
        let (width, height) = self.size;
        if self.matrix[0] == 0 {
            (height, width)
        } else {
            (width, height)
        }
    }
}

/// Generates and checks a video. The files of one that fails are kept.
pub(super) fn check(dice: &mut SplitMix64) -> Vec<String> {
    let recipe = Recipe::of(dice);
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).expect("a temporary folder");
    let mut complaints = match make::video(&recipe, folder.path()) {
        Ok((path, decodable)) => {
            let expect = truth::write(&recipe, &decodable, folder.path());
            check_file_in_subprocess(&path, &expect)
        }
        Err(error) => vec![error],
    };
    if !complaints.is_empty() {
        complaints.push(format!("{recipe:?} in {}", folder.keep().display()));
    }
    complaints
}
