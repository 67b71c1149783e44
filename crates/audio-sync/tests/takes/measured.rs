//! Measures accuracy by matching every video in a set of takes against every recording.

#![allow(clippy::print_stdout, reason = "it prints a table")]

use std::fmt::Write as _;
use std::ops::Range;
use std::time::{Duration, Instant};

use audio_sync::{
    Alignment, BandAnalyser, Bands, ExcerptSamples, check, excerpts, find_candidates,
};

use super::edits::{EDITED_VIDEOS, EditedVideo};
use super::files;
use super::scene::{RATE, seconds};
use super::take::Truth;

/// Minimum share of the takes that must be matched confidently. The count is rounded down.
const FOUND_PERCENT_MIN: usize = 96;
/// Half a frame at 25 frames a second, in samples.
const HALF_FRAME: f64 = 320.0;
/// Other audio that is shorter than this can go unnoticed, as the manual says.
const UNNOTICED_SAMPLES: usize = 5 * RATE;

struct Audio {
    samples: Vec<f32>,
    bands: Bands,
}

impl Audio {
    fn new(samples: Vec<f32>) -> Self {
        let mut listener = BandAnalyser::new();
        listener.read(&samples);
        let bands = listener.finish();
        Self { samples, bands }
    }

    fn seconds(&self) -> f64 {
        seconds(self.samples.len())
    }
}

#[derive(Default)]
struct Times {
    find_candidates: Duration,
    check: Duration,
    candidates: usize,
}

impl Times {
    fn print(&self) {
        let count = |number: usize| u32::try_from(number.max(1)).expect("few");
        println!(
            "{:.2?} for each pair, {:.2?} for each of {} candidates",
            self.find_candidates / count(files::take_count().pow(2)),
            self.check / count(self.candidates),
            self.candidates,
        );
    }
}

#[test]
#[ignore = "needs sound and some minutes: make long-test ONLY=takes"]
fn takes_are_found() {
    measure("one", 1);
}

#[test]
#[ignore = "needs sound and some minutes: make long-test ONLY=takes"]
fn other_takes_are_found() {
    measure("other", 2);
}

#[test]
#[ignore = "needs sound and some minutes: make long-test ONLY=takes"]
fn edited_videos_are_not_confident_matches() {
    measure_edited_videos("one", 1);
    if !files::is_short() {
        measure_edited_videos("other", 2);
    }
}

fn measure(set: &str, seed: u64) {
    let folder = files::takes(set, seed);
    let takes = files::take_count();
    let hear = |what: &str| -> Vec<Audio> {
        let path = |number| folder.join(format!("{number}-{what}.raw"));
        (0..takes)
            .map(|number| Audio::new(files::read(&path(number))))
            .collect()
    };
    let (videos, recordings) = (hear("video"), hear("recording"));
    let truths: Vec<Truth> = (0..takes)
        .map(|number| files::truth(&folder, number))
        .collect();
    println!("\nset {set}; + is right, ? is doubtful\n");
    println!("take kind     video recording  found          off    other places");
    let mut times = Times::default();
    let (mut found, mut wrong) = (0, 0);
    for (number, (video, truth)) in videos.iter().zip(&truths).enumerate() {
        let mut own = None;
        let mut others = String::new();
        for (other, recording) in recordings.iter().enumerate() {
            let true_start = if other == number {
                Some(truth.start)
            } else {
                same_song(truth, &truths[other])
            };
            // Add the clock drift up to the middle of the video, because that is where the reported
            // offset applies.
            let true_start = true_start.map(|start| start + truth.drift * video.seconds() * 8000.0);
            for alignment in find(recording, video, &mut times) {
                let off = true_start.map_or(f64::INFINITY, |true_start| {
                    float(alignment.start) - true_start
                });
                let outcome = outcome(off.abs() <= HALF_FRAME, alignment.is_sure);
                wrong += usize::from(outcome == "WRONG");
                if other == number && outcome.starts_with('+') {
                    found += usize::from(alignment.is_sure);
                    own = Some(format!("{outcome:2} {:8.2} ms", off / 16.0));
                } else {
                    let _ = write!(others, " {other}{outcome}");
                }
            }
        }
        println!(
            "{number:4} {:8} {:3.0} s {:7.0} s  {:14} {others}",
            truth.kind,
            video.seconds(),
            recordings[number].seconds(),
            own.unwrap_or_default(),
        );
    }
    println!(
        "{found} of {takes} found and sure, {wrong} wrong and sure in {} pairs",
        takes * takes
    );
    times.print();
    // The short size has no ten-minute recording.
    if !files::is_short() {
        println!(
            "a minute in ten minutes: {:.2?}",
            minute_in_ten(&videos, &recordings)
        );
    }
    assert!(found >= takes * FOUND_PERCENT_MIN / 100);
    assert_eq!(wrong, 0);
}

/// Matches edited videos against the recordings of the takes that they use.
fn measure_edited_videos(set: &str, seed: u64) {
    let made = files::takes(set, seed);
    println!("\nset {set}; + is right, ? is doubtful, = is nearly identical\n");
    println!("film kind         length  recordings");
    let (mut whole, mut found, mut wrong) = (0, 0, 0);
    for number in 0..EDITED_VIDEOS {
        let edit = EditedVideo::new(number, seed, &made);
        let video = Audio::new(edit.samples);
        let mut outcomes = String::new();
        whole += usize::from(edit.start.is_some());
        for take in edit.takes {
            let mut recording = files::read(&made.join(format!("{take}-recording.raw")));
            recording.truncate(edit.stopped.unwrap_or(usize::MAX));
            let recording = Audio::new(recording);
            for alignment in find(&recording, &video, &mut Times::default()) {
                if is_nearly_identical(&recording, &video, alignment.start) {
                    let _ = write!(outcomes, " {take}=");
                    continue;
                }

                let off = edit.start.map(|start| float(alignment.start) - start);
                let is_correct = off.is_some_and(|off| off.abs() <= HALF_FRAME);
                found += usize::from(is_correct && alignment.is_sure);
                wrong += usize::from(!is_correct && alignment.is_sure);
                let _ = write!(
                    outcomes,
                    " {take}{}",
                    outcome(is_correct, alignment.is_sure)
                );
            }
        }
        println!(
            "{number:4} {:11} {:4.0} s {outcomes}",
            edit.kind,
            video.seconds()
        );
    }
    println!(
        "{found} of {whole} whole takes found and sure, {wrong} wrong and sure in {EDITED_VIDEOS} films"
    );
    assert!(found + 1 >= whole);
    assert_eq!(wrong, 0);
}

/// Whether the video has the recording's own samples wherever they overlap, except for a moment.
fn is_nearly_identical(recording: &Audio, video: &Audio, start: i64) -> bool {
    let skipped = |samples: i64| usize::try_from(samples).unwrap_or(0);
    let pairs = recording
        .samples
        .iter()
        .skip(skipped(start))
        .zip(video.samples.iter().skip(skipped(-start)));

    let overlap = pairs.len();
    let different = pairs
        .filter(|(one, other)| one.to_bits() != other.to_bits())
        .count();
    different < UNNOTICED_SAMPLES.min(overlap / 4)
}

fn outcome(is_correct: bool, is_sure: bool) -> &'static str {
    match (is_correct, is_sure) {
        (true, true) => "+",
        (true, false) => "+?",
        (false, true) => "WRONG",
        (false, false) => "?",
    }
}

/// If the same song was played back in both takes, returns the offset at which it lines up between
/// the video and the recording.
fn same_song(video: &Truth, recording: &Truth) -> Option<f64> {
    let (one, other) = (video.song?, recording.song?);
    (one.0 == other.0).then_some(other.1 - (one.1 - video.start))
}

/// Finds all alignments in the same way as production code.
fn find(recording: &Audio, video: &Audio, times: &mut Times) -> Vec<Alignment> {
    let began = Instant::now();
    let candidates = find_candidates(&recording.bands, &video.bands);
    times.find_candidates += began.elapsed();
    times.candidates += candidates.len();
    let began = Instant::now();
    let alignments = candidates.into_iter().filter_map(|candidate| {
        let excerpts = excerpts(&recording.bands, &video.bands, &candidate).into_iter();
        let heard = excerpts.map(|excerpt| ExcerptSamples {
            recording: part(&recording.samples, &excerpt.recording),
            video: part(&video.samples, &excerpt.video),
            excerpt,
        });
        check(&candidate, &heard.collect::<Vec<_>>())
    });
    let alignments = alignments.collect();
    times.check += began.elapsed();
    alignments
}

/// Times the search for a one-minute video in a ten-minute recording. Takes the fastest of several
/// runs, because other processes add noise.
fn minute_in_ten(videos: &[Audio], recordings: &[Audio]) -> Duration {
    let first = |audio_tracks: &[Audio], seconds: usize| {
        let mut audio_tracks = audio_tracks
            .iter()
            .filter_map(|audio| audio.samples.get(..seconds * 16_000));
        Audio::new(audio_tracks.next().expect("one is as long").to_vec()).bands
    };
    let (video, recording) = (first(videos, 60), first(recordings, 600));
    let times = (0..30).map(|_| {
        let began = Instant::now();
        find_candidates(&recording, &video);
        began.elapsed()
    });
    times.min().expect("some runs")
}

fn part(samples: &[f32], range: &Range<u64>) -> Vec<f32> {
    let index = |at| usize::try_from(at).expect("short");
    samples[index(range.start)..index(range.end)].to_vec()
}

#[expect(clippy::cast_precision_loss, reason = "days of sound")]
fn float(number: i64) -> f64 {
    number as f64
}
