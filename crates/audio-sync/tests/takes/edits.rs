//! Videos edited from takes. Most contain only part of a recording.

use std::fs;
use std::path::Path;

use super::files::{read, take_count, truth};
use super::random::Random;
use super::scene::{RATE, index, samples, seconds, single};

/// Number of edited videos in a set.
pub(crate) const EDITED_VIDEOS: usize = 40;

const KINDS: [&str; 10] = [
    "trimmed",
    "ran on",
    "cuts",
    "cuts, music",
    "interview",
    "begins",
    "ends",
    "gap",
    "insert",
    "credits",
];

pub(crate) struct EditedVideo {
    pub(crate) kind: &'static str,
    pub(crate) samples: Vec<f32>,
    /// The takes that the video uses.
    pub(crate) takes: Vec<usize>,
    /// Sample of the recording at which the video starts, if it is a single uncut take.
    pub(crate) start: Option<f64>,
    /// Sample at which the recorder was stopped, if that was before the end of the take.
    pub(crate) stopped: Option<usize>,
}

impl EditedVideo {
    /// Generates edited video `number` from the takes in the folder `made`.
    pub(crate) fn new(number: usize, seed: u64, made: &Path) -> Self {
        let random = &mut Random::new(seed * 7000 + number as u64);
        let kind = KINDS[number % KINDS.len()];
        // An editor may already have replaced the camera audio with the recorder's.
        let what = ["video", "recording"][random.below(2)];
        match kind {
            "trimmed" | "ran on" => whole(kind, made, random),
            "cuts" | "cuts, music" => cuts(kind, what, made, random),
            "interview" => {
                let take = choose(made, "recording", (200, 600), random);
                let all = read(&path(made, take, "recording"));
                let parts = all.chunks(all.len() / 8).flat_map(|part| {
                    let share = f64::from(random.between(0.2, 0.9));
                    part[..index(seconds(part.len()) * share * 16_000.0)].to_vec()
                });
                Self::of_parts(kind, parts.collect(), vec![take])
            }
            _ => joined(kind, what, made, random),
        }
    }

    fn of_parts(kind: &'static str, samples: Vec<f32>, mut takes: Vec<usize>) -> Self {
        takes.sort_unstable();
        takes.dedup();
        Self {
            kind,
            samples,
            takes,
            start: None,
            stopped: None,
        }
    }
}

/// A single take that is either trimmed at both ends or outlasts its recording.
fn whole(kind: &'static str, made: &Path, random: &mut Random) -> EditedVideo {
    let take = choose(made, "video", (20, 200), random);
    let (video, truth) = (read(&path(made, take, "video")), truth(made, take));
    let (mut from, mut to, mut stopped) = (0, video.len(), None);
    if kind == "ran on" {
        let share = f64::from(random.between(0.4, 0.9));
        stopped = Some(index(truth.start + seconds(to) * share * 16_000.0));
    } else {
        from = random.below(video.len() / 4);
        to -= random.below(video.len() / 4);
    }
    let (begin, middle) = (seconds(from) * 16_000.0, seconds(from + to) * 8000.0);
    EditedVideo {
        start: Some(truth.start + begin + truth.drift * middle),
        stopped,
        ..EditedVideo::of_parts(kind, video[from..to].to_vec(), vec![take])
    }
}

/// Eight sections from three takes, optionally with background music.
fn cuts(kind: &'static str, what: &str, made: &Path, random: &mut Random) -> EditedVideo {
    let takes: Vec<usize> = (0..3)
        .map(|_| choose(made, what, (40, 400), random))
        .collect();
    let audio_tracks: Vec<Vec<f32>> = takes
        .iter()
        .map(|take| read(&path(made, *take, what)))
        .collect();
    let mut edit = Vec::new();
    for _ in 0..8 {
        let audio = &audio_tracks[random.below(3)];
        let length = samples(random.between(10.0, 35.0));
        let from = random.below(audio.len() - length);
        edit.extend_from_slice(&audio[from..from + length]);
    }
    if kind == "cuts, music" {
        let gain = random.scaled(0.05, 0.4);
        let song = song(made, random);
        for (sample, song) in edit.iter_mut().zip(song.iter().cycle()) {
            *sample = (*sample + song * gain).clamp(-0.98, 0.98);
        }
    }
    EditedVideo::of_parts(kind, edit, takes)
}

/// Most of a take, with other audio before, after or inside it, or with a section removed.
fn joined(kind: &'static str, what: &str, made: &Path, random: &mut Random) -> EditedVideo {
    let take = choose(made, what, (20, 300), random);
    let mut other = take;
    while other == take {
        other = choose(made, what, (40, 300), random);
    }
    let mut first = read(&path(made, take, what));
    first.truncate(180 * RATE);
    let second = if kind == "credits" {
        song(made, random)
    } else {
        read(&path(made, other, what))
    };
    // Real edits never cut at the very start of a recording.
    let second = &second[4 * RATE + random.below(second.len() / 4)..];
    let part = |share: f32| index(seconds(first.len()) * f64::from(share) * 16_000.0);
    let rest = |share: f32| &second[..part(share).min(second.len())];
    let share = random.between(0.5, 0.9);
    let from = part(share - random.between(0.1, 0.4));
    let parts: [&[f32]; 3] = match kind {
        "ends" => [rest(1.0 - share), &first[part(1.0 - share)..], &[]],
        "gap" => [&first[..from], &first[part(share)..], &[]],
        "insert" => {
            let insert = rest(share - single(seconds(from) / seconds(first.len())));
            [&first[..from], insert, &first[from + insert.len()..]]
        }
        _ => [&first[..part(share)], rest(1.0 - share), &[]],
    };
    let takes = if matches!(kind, "gap" | "credits") {
        vec![take]
    } else {
        vec![take, other]
    };
    EditedVideo::of_parts(kind, parts.concat(), takes)
}

/// Picks a take that lasts `from` to `to` seconds and is fully covered by its recording.
fn choose(made: &Path, what: &str, (from, to): (u64, u64), random: &mut Random) -> usize {
    loop {
        let take = random.below(take_count());
        let bytes = fs::metadata(path(made, take, what)).expect("made").len();
        if (from..to).contains(&(bytes / 32_000)) && truth(made, take).kind != "partly" {
            return take;
        }
    }
}

fn song(made: &Path, random: &mut Random) -> Vec<f32> {
    let entries = fs::read_dir(made.join("../music")).expect("fetched");
    let mut paths: Vec<_> = entries
        .map(|entry| entry.expect("readable").path())
        .collect();
    paths.sort();
    read(&paths[random.below(paths.len())])
}

fn path(made: &Path, take: usize, what: &str) -> std::path::PathBuf {
    made.join(format!("{take}-{what}.raw"))
}
