//! Films that were cut from takes: most have only a part of what a recorder heard.

use std::fs;
use std::path::Path;

use super::files::{read, truth};
use super::random::Random;
use super::scene::{RATE, index, samples, seconds, single};
use super::take::TAKES;

/// Number of films of a set.
pub(crate) const FILMS: usize = 40;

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

pub(crate) struct Film {
    pub(crate) kind: &'static str,
    pub(crate) samples: Vec<f32>,
    /// The takes of which it has parts.
    pub(crate) takes: Vec<usize>,
    /// Sample of the recording at which it begins, if all of it is one take.
    pub(crate) start: Option<f64>,
    /// Sample at which the recorder was stopped, if that was before the end of the take.
    pub(crate) stopped: Option<usize>,
}

impl Film {
    /// `made` is the folder of the takes.
    pub(crate) fn new(number: usize, seed: u64, made: &Path) -> Self {
        let random = &mut Random::new(seed * 7000 + number as u64);
        let kind = KINDS[number % KINDS.len()];
        // An editor may have laid the sound of the recorder already.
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

/// One take, without its beginning and end, or for which the recorder was stopped too early.
fn whole(kind: &'static str, made: &Path, random: &mut Random) -> Film {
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
    Film {
        start: Some(truth.start + begin + truth.drift * middle),
        stopped,
        ..Film::of_parts(kind, video[from..to].to_vec(), vec![take])
    }
}

/// Eight parts of three takes, perhaps with music below them.
fn cuts(kind: &'static str, what: &str, made: &Path, random: &mut Random) -> Film {
    let takes: Vec<usize> = (0..3)
        .map(|_| choose(made, what, (40, 400), random))
        .collect();
    let sounds: Vec<Vec<f32>> = takes
        .iter()
        .map(|take| read(&path(made, *take, what)))
        .collect();
    let mut film = Vec::new();
    for _ in 0..8 {
        let sound = &sounds[random.below(3)];
        let length = samples(random.between(10.0, 35.0));
        let from = random.below(sound.len() - length);
        film.extend_from_slice(&sound[from..from + length]);
    }
    if kind == "cuts, music" {
        let gain = random.scaled(0.05, 0.4);
        let song = song(made, random);
        for (sample, song) in film.iter_mut().zip(song.iter().cycle()) {
            *sample = (*sample + song * gain).clamp(-0.98, 0.98);
        }
    }
    Film::of_parts(kind, film, takes)
}

/// Most of a take, with something else before, after or within it, or without a part of it.
fn joined(kind: &'static str, what: &str, made: &Path, random: &mut Random) -> Film {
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
    // A cut is never where the recorder was started.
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
    Film::of_parts(kind, parts.concat(), takes)
}

/// A take that lasts so many seconds, and during which the recorder always ran.
fn choose(made: &Path, what: &str, (from, to): (u64, u64), random: &mut Random) -> usize {
    loop {
        let take = random.below(TAKES);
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
