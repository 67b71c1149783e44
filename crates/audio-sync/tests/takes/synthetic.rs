//! Fast tests with synthetic audio.

use super::random::Random;
use audio_sync::{
    Alignment, BandAnalyser, Bands, Candidate, ExcerptSamples, RATE, check, excerpts,
    find_candidates,
};

/// Synthetic syllables: bursts of resonant noise that vary in length, loudness and timbre.
fn babble(seconds: usize, random: &mut Random) -> Vec<f32> {
    let mut samples = Vec::new();
    while samples.len() < seconds * RATE as usize {
        let (pole, turn) = (random.between(0.9, 0.99), random.between(0.1, 1.5));
        let (mut last, mut before) = (0.0, 0.0);
        let gain = random.between(0.0, 0.2) * (1.0 - pole);
        for _ in 0..1_000 + random.below(5_000) {
            let noise = random.between(-1.0, 1.0);
            let next = noise * gain + 2.0 * pole * turn.cos() * last - pole * pole * before;
            (before, last) = (last, next);
            samples.push(next);
        }
    }
    samples
}

/// Simulates a distant microphone: adds echo and noise, and lowers the level.
fn distant_microphone(samples: &[f32], random: &mut Random) -> Vec<f32> {
    let echo = |at: usize| at.checked_sub(700).map_or(0.0, |at| samples[at]);
    let heard = samples.iter().enumerate().map(|(at, sample)| {
        let noise = random.between(-0.01, 0.01);
        (sample + 0.5 * echo(at)) * -0.2 + noise
    });
    heard.collect()
}

fn bands(samples: &[f32]) -> Bands {
    let mut listener = BandAnalyser::new();
    for part in samples.chunks(12_345) {
        listener.read(part);
    }
    listener.finish()
}

/// Finds the best alignment in the same way as production code.
fn find(recording: &[f32], video: &[f32]) -> Option<Alignment> {
    let (one, other) = (bands(recording), bands(video));
    let part = |samples: &[f32], range: &std::ops::Range<u64>| {
        let index = |at| usize::try_from(at).expect("short");
        samples[index(range.start)..index(range.end)].to_vec()
    };
    let alignments = find_candidates(&one, &other)
        .into_iter()
        .filter_map(|candidate| {
            let excerpts = excerpts(&one, &other, &candidate).into_iter();
            let heard = excerpts.map(|excerpt| ExcerptSamples {
                recording: part(recording, &excerpt.recording),
                video: part(video, &excerpt.video),
                excerpt,
            });
            check(&candidate, &heard.collect::<Vec<_>>())
        });
    alignments.max_by(|one, other| one.support.total_cmp(&other.support))
}

#[test]
fn a_video_is_found_to_the_millisecond() {
    let mut random = Random::new(7);
    let scene = babble(40, &mut random);
    let check = |recording: std::ops::Range<usize>, video: std::ops::Range<usize>| {
        let start = i64::try_from(video.start).expect("short");
        let start = start - i64::try_from(recording.start).expect("short");
        let video = distant_microphone(&scene[video], &mut Random::new(9));
        let alignment = find(&scene[recording], &video).expect("found");
        assert!(alignment.is_sure, "{alignment:?}");
        assert!(
            (alignment.start - start).abs() <= 16,
            "{start}: {alignment:?}"
        );
    };
    check(0..640_000, 200_000..360_000);
    // The video began first, or ends after the recording.
    check(100_000..640_000, 0..320_000);
    check(0..400_000, 300_000..640_000);
}

#[test]
fn unrelated_audio_does_not_match() {
    let mut random = Random::new(8);
    let (one, other) = (babble(30, &mut random), babble(15, &mut random));
    assert_eq!(find(&one, &distant_microphone(&other, &mut random)), None);
    let silence = vec![0.0; 160_000];
    assert_eq!(find(&one, &silence), None);
    assert_eq!(find(&silence, &silence), None);
    assert_eq!(find(&one, &[]), None);
    assert_eq!(find(&one, &vec![f32::NAN; 20_000]), None);
}

#[test]
fn a_test_tone_matches_nothing() {
    let phase = |at: u16| std::f32::consts::TAU * f32::from(at) * 11.0 / 400.0;
    let cycles: Vec<f32> = (0..400).map(|at| 0.1 * phase(at).sin()).collect();
    // 440 Hz. Its abrupt start correlates with any other signal that starts after silence.
    let tone = [vec![0.0; 2_000], cycles.repeat(400)].concat();
    assert_eq!(find_candidates(&bands(&tone), &bands(&tone)), []);
    // A take can still start with a line-up tone.
    let scene = babble(10, &mut Random::new(7));
    let video = distant_microphone(&scene, &mut Random::new(9));
    assert!(find(&[tone, scene].concat(), &video).is_some());
}

#[test]
fn repeated_bars_are_doubtful() {
    let mut random = Random::new(3);
    let bars = babble(3, &mut random).repeat(12);
    let video = distant_microphone(&bars[150_000..350_000], &mut random);
    let alignment = find(&bars, &video).expect("alike at many places");
    assert!(!alignment.is_sure, "{alignment:?}");
    // Speech over the repeated bars resolves the ambiguity.
    let speech = babble(40, &mut random);
    let song: Vec<f32> = bars
        .iter()
        .zip(&speech)
        .map(|(one, other)| one + other)
        .collect();
    let video = distant_microphone(&song[150_000..350_000], &mut random);
    let alignment = find(&song, &video).expect("found");
    assert!(
        alignment.is_sure && (alignment.start - 150_000).abs() <= 16,
        "{alignment:?}"
    );
}

#[test]
fn an_edited_video_is_not_a_confident_match() {
    let mut random = Random::new(10);
    let (scene, other) = (babble(40, &mut random), babble(10, &mut random));
    let sure = |recording: &[f32], parts: &[&[f32]]| {
        let edit = distant_microphone(&parts.concat(), &mut Random::new(11));
        find(recording, &edit).is_some_and(|alignment| alignment.is_sure)
    };
    let (before, after) = (&scene[100_000..340_000], &scene[440_000..600_000]);
    assert!(!sure(&scene, &[before, &other]));
    assert!(!sure(&scene, &[&other, before]));
    assert!(!sure(&scene, &[before, after]));
    // The recorder was stopped before the end of the take.
    assert!(sure(&scene[..340_000], &[before, &other]));
}

#[test]
fn a_clap_is_doubtful() {
    let mut random = Random::new(4);
    let mut clap = |seconds: usize, at: usize| {
        let mut samples = vec![0.0; seconds * 16_000];
        let same = babble(1, &mut Random::new(5));
        samples[at..at + 800].copy_from_slice(&same[..800]);
        distant_microphone(&samples, &mut random)
    };
    let alignment = find(&clap(30, 200_000), &clap(8, 50_000));
    assert!(
        alignment.is_none_or(|alignment| !alignment.is_sure),
        "{alignment:?}"
    );
}

#[test]
fn excerpts_are_short() {
    let noise = babble(10, &mut Random::new(6));
    let long = bands(&noise.repeat(120));
    let candidate = Candidate {
        start: -3_000_000,
        prominence: 100,
        middle: long.samples() / 2,
        min_correlation_percent: 100,
    };
    let excerpts = excerpts(&long, &long, &candidate);
    let length = |range: &std::ops::Range<u64>| range.end - range.start;
    let sum: u64 = excerpts
        .iter()
        .map(|one| length(&one.recording) + length(&one.video))
        .sum();
    assert!(excerpts.len() > 20 && sum <= 60 * u64::from(RATE), "{sum}");
    assert!(
        excerpts
            .iter()
            .all(|one| one.recording.end.max(one.video.end) <= long.samples())
    );
}
