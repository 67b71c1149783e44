//! Tests that comments find their frames in re-edited, regraded and re-encoded real footage.
//!
//! `make long-test ONLY=recut` fetches the footage, which is too large for the repository.

use std::collections::BTreeMap;
use std::io::{Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use pixels::shot_match::{self, VideoVersion};
use pixels::signature::{Reader, Signatures};

const WIDTH: usize = 320;
const HEIGHT: usize = 180;
/// Size of an I420 frame.
const FRAME_BYTES: usize = WIDTH * HEIGHT * 3 / 2;
const RATE: u32 = 24;
const COMMENTS: usize = 60;
/// Minimum percentage of comments that must land on the correct frame.
const CORRECT_PERCENT: usize = 95;
/// Frames look identical below this mean absolute luma difference, in hundredths of a code value.
const SAME_MAX: usize = 150;

/// The shots in the footage: file, first frame and exclusive end frame.
const SHOTS: [(&str, usize, usize); 17] = [
    ("bunny.mp4", 30, 230),
    ("bunny.mp4", 250, 335),
    ("bunny.mp4", 345, 590),
    ("bunny.mp4", 594, 770),
    ("bunny.mp4", 780, 862),
    ("bunny.mp4", 864, 899),
    ("bunny.mp4", 900, 987),
    ("bunny.mp4", 988, 1047),
    ("bunny.mp4", 1049, 1125),
    ("bunny.mp4", 1130, 1235),
    ("bikes.mp4", 0, 29),
    ("bikes.mp4", 30, 75),
    ("bikes.mp4", 76, 136),
    ("bikes.mp4", 137, 186),
    ("bikes.mp4", 187, 241),
    ("cup.mp4", 0, 90),
    ("cup.mp4", 120, 200),
];

/// Changes applied to the new version besides the edit: name, FFmpeg filters and frame rate.
const VARIANTS: [(&str, &str, u32); 8] = [
    ("none", "null", RATE),
    (
        "warm",
        "eq=contrast=1.15:brightness=0.03:saturation=1.3",
        RATE,
    ),
    ("dark", "curves=all='0/0 0.5/0.35 1/0.92'", RATE),
    (
        "text",
        "drawbox=x=40:y=150:w=240:h=24:color=black:t=fill,drawtext=text='%{pts\\:hms}':fontsize=18:fontcolor=white:x=90:y=154",
        RATE,
    ),
    ("small", "scale=212:120,noise=alls=6:allf=t", RATE),
    (
        "matte",
        "drawbox=x=0:y=0:w=320:h=23:color=black:t=fill,drawbox=x=0:y=157:w=320:h=23:color=black:t=fill",
        RATE,
    ),
    ("boxed", "scale=320:136,pad=320:180:0:22", RATE),
    ("30 fps", "fps=30", 30),
];

type Shot = Vec<Vec<u8>>;

/// A part of a shot.
#[derive(Debug, Clone, Copy)]
struct Piece {
    shot: usize,
    start: usize,
    end: usize,
}

/// Deterministic pseudo-random numbers (xorshift).
struct Random(u64);

impl Random {
    fn below(&mut self, end: usize) -> usize {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        usize::try_from(self.0 >> 33).expect("31 bits") % end.max(1)
    }
}

/// Counts of the outcomes for comments.
#[derive(Debug, Default)]
struct Count {
    comments: usize,
    correct: usize,
    unsure: usize,
    /// Wrong matches that were reported as confident.
    misleading: usize,
}

#[test]
#[ignore = "needs footage and some minutes: make long-test ONLY=recut"]
fn comments_land_on_the_right_frame_of_a_recut_video() {
    let shots = read_shots();
    let mut all = Count::default();
    for (number, (name, filter, rate)) in VARIANTS.into_iter().cycle().take(24).enumerate() {
        let mut random = Random(0x9E37_79B9 + number as u64 * 0x85EB_CA6B);
        let count = one_video(&shots, &mut random, filter, rate);
        println!("{number:2} {name:7} {count:?}");
        all.comments += count.comments;
        all.correct += count.correct;
        all.unsure += count.unsure;
        all.misleading += count.misleading;
    }
    println!("all        {all:?}");
    assert!(all.correct * 100 >= all.comments * CORRECT_PERCENT);
}

fn one_video(shots: &[Shot], random: &mut Random, filter: &str, rate: u32) -> Count {
    let (old, new) = versions(shots, random);
    let before = signatures(shots, &old, "null");
    let after = signatures(shots, &new, filter);
    let length: usize = old.iter().map(|piece| piece.end - piece.start).sum();
    assert_eq!(before.frames.len(), length);
    let comments: Vec<u64> = (0..COMMENTS).map(|_| random.below(length) as u64).collect();
    let ranges: Vec<_> = comments
        .iter()
        .map(|comment| *comment..comment + 1)
        .collect();
    let video = |signatures, rate| VideoVersion {
        signatures,
        rate: (rate, 1),
    };
    let matches = shot_match::match_ranges(video(&before, RATE), video(&after, rate), &ranges);
    let mut count = Count::default();
    for (comment, matched) in comments.into_iter().zip(matches) {
        let expected = source(&old, comment).expect("inside the film");
        let is_there = new.iter().any(|piece| {
            piece.shot == expected.0 && (piece.start..piece.end).contains(&expected.1)
        });
        let is_sure = matched.as_ref().is_some_and(|matched| matched.is_sure);
        let found = matched.and_then(|matched| {
            let frame = matched.frames.start * u64::from(RATE) / u64::from(rate);
            source(&new, frame)
        });
        let is_correct = match found {
            None => !is_there,
            // The nearest frame of a trimmed shot is acceptable if the match is reported as
            // uncertain.
            Some(found) if !is_there && !is_sure => {
                found.0 == expected.0 && found.1.abs_diff(expected.1) <= 13
            }
            Some(found) => is_same(shots, found, expected),
        };
        count.comments += 1;
        count.correct += usize::from(is_correct);
        count.unsure += usize::from(found.is_some() && !is_sure);
        count.misleading += usize::from(is_sure && !is_correct);
    }
    count
}

/// Generates an edit and a revised version of it.
fn versions(shots: &[Shot], random: &mut Random) -> (Vec<Piece>, Vec<Piece>) {
    let mut order: Vec<usize> = (0..shots.len()).collect();
    for last in (1..order.len()).rev() {
        order.swap(last, random.below(last + 1));
    }
    let spare = order.split_off(14);
    let mut old = Vec::new();
    for shot in order {
        let length = shots[shot].len();
        let start = random.below(length / 4);
        let end = length - random.below(length / 4);
        old.push(Piece { shot, start, end });
    }
    // As in a dialogue scene, return to a later part of the same take after another shot.
    let long = old.iter().position(|piece| piece.end - piece.start > 90);
    let long = long.expect("there are several");
    let second = usize::midpoint(old[long].start, old[long].end);
    let rest = Piece {
        start: second,
        ..old[long]
    };
    old[long].end = second - 5;
    old.insert((long + 2).min(old.len()), rest);

    let mut new = Vec::new();
    for piece in &old {
        let third = (piece.end - piece.start) / 3;
        match random.below(12) {
            0 => {}
            1 => new.push(Piece {
                shot: spare[random.below(spare.len())],
                start: 0,
                end: 25,
            }),
            2 | 3 => new.push(Piece {
                start: piece.start + random.below(third),
                end: piece.end - random.below(third),
                ..*piece
            }),
            _ => new.push(*piece),
        }
    }
    for _ in 0..3 {
        let moved = new.remove(random.below(new.len()));
        new.insert(random.below(new.len() + 1), moved);
    }
    (old, new)
}

/// The source shot and frame at position `frame` of an edit.
fn source(video: &[Piece], frame: u64) -> Option<(usize, usize)> {
    let mut rest = usize::try_from(frame).ok()?;
    for piece in video {
        let length = piece.end - piece.start;
        if rest < length {
            return Some((piece.shot, piece.start + rest));
        }
        rest -= length;
    }
    None
}

fn is_same(shots: &[Shot], one: (usize, usize), other: (usize, usize)) -> bool {
    let luma = |(shot, frame): (usize, usize)| &shots[shot][frame][..WIDTH * HEIGHT];
    let pixels = luma(one).iter().zip(luma(other));
    let difference: usize = pixels.map(|(a, b)| usize::from(a.abs_diff(*b))).sum();
    one.0 == other.0
        && (one.1.abs_diff(other.1) <= 1 || difference * 100 / (WIDTH * HEIGHT) < SAME_MAX)
}

fn read_shots() -> Vec<Shot> {
    let folder = std::env::var_os("REELMESH_FOOTAGE").map_or_else(
        || Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target/footage"),
        PathBuf::from,
    );
    let filter = format!(
        "setpts=N/{RATE}/TB,scale={WIDTH}:{HEIGHT}:force_original_aspect_ratio=increase,crop={WIDTH}:{HEIGHT},setsar=1"
    );
    let mut files: BTreeMap<&str, Shot> = BTreeMap::new();
    let shots = SHOTS.iter().map(|(file, start, end)| {
        let video = files.entry(file);
        let video = video.or_insert_with(|| decoded(&folder.join(file), &filter));
        video[*start..*end].to_vec()
    });
    shots.collect()
}

fn decoded(file: &Path, filter: &str) -> Shot {
    let output = Command::new("ffmpeg")
        .args(["-v", "error", "-i"])
        .arg(file)
        .args(["-vf", filter, "-fps_mode", "passthrough"])
        .args(["-pix_fmt", "yuv420p", "-f", "rawvideo", "-"])
        .stderr(Stdio::inherit())
        .output()
        .expect("ffmpeg is installed");
    assert!(output.status.success(), "{}", file.display());
    let frames = output.stdout.chunks_exact(FRAME_BYTES);
    frames.map(<[u8]>::to_vec).collect()
}

/// Encodes an edit like a small rendition, then decodes it and computes its signatures.
fn signatures(shots: &[Shot], video: &[Piece], filter: &str) -> Signatures {
    let rate = RATE.to_string();
    let size = format!("{WIDTH}x{HEIGHT}");
    let mut encoder = Command::new("ffmpeg")
        .args(["-v", "error", "-f", "rawvideo", "-pix_fmt", "yuv420p"])
        .args(["-s", &size, "-r", &rate, "-i", "-", "-vf", filter])
        .args(["-c:v", "libx264", "-preset", "veryfast", "-crf", "27"])
        .args(["-pix_fmt", "yuv420p", "-f", "matroska", "-"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("ffmpeg is installed");
    let mut input = encoder.stdin.take().expect("piped");
    let mut output = encoder.stdout.take().expect("piped");
    let coded = std::thread::scope(|scope| {
        let reader = scope.spawn(move || {
            let mut coded = Vec::new();
            output.read_to_end(&mut coded).map(|_| coded)
        });
        for piece in video {
            for frame in &shots[piece.shot][piece.start..piece.end] {
                input.write_all(frame).expect("ffmpeg reads");
            }
        }
        drop(input);
        reader.join().expect("no panic").expect("ffmpeg writes")
    });
    assert!(encoder.wait().expect("it ends").success());
    let file = std::env::temp_dir().join(format!("reelmesh-recut-{}.mkv", std::process::id()));
    std::fs::write(&file, coded).expect("written");
    let frames = decoded(&file, &format!("scale={WIDTH}:{HEIGHT}"));
    std::fs::remove_file(&file).expect("removed");
    let mut reader = Reader::new(WIDTH, HEIGHT);
    for frame in frames {
        reader.read(&frame, WIDTH).expect("large enough");
    }
    reader.finish()
}
