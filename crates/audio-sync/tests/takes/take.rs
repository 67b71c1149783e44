//! Simulates how a recorder and a camera capture a take.

use realfft::num_complex::Complex;

use super::random::Random;
use super::scene::{
    Material, RATE, Scene, between, index, performed, samples, seconds, single, wave,
};

/// Number of takes in a set.
pub(crate) const TAKES: usize = 50;

pub(crate) struct Take {
    pub(crate) recording: Vec<f32>,
    pub(crate) video: Vec<f32>,
    pub(crate) truth: Truth,
}

/// Ground truth: the correct alignment of the video.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Truth {
    pub(crate) kind: String,
    /// Sample of the recording at which the video begins, and how much faster the recorder ran.
    pub(crate) start: f64,
    pub(crate) drift: f64,
    /// A song that was played back, and the sample of the recording at which it begins.
    pub(crate) song: Option<(usize, f64)>,
}

const KINDS: [&str; 10] = [
    "speech", "again", "playback", "music", "quiet", "partly", "short", "clipped", "loop", "radio",
];

/// Generates take `number`. A take of kind `again` repeats the lines of the previous one, and pairs
/// of `playback` takes share a song.
pub(crate) fn take(number: usize, material: &Material, seed: u64) -> Take {
    let random = &mut Random::new(seed * 1000 + number as u64);
    let kind = if number + 1 == TAKES {
        "slate"
    } else {
        KINDS[number % 10]
    };
    let (length, before, after) = lengths(kind, random);
    // The scene spans both the video and the recording.
    let video_from = samples(before.max(0.0));
    let recording_from = samples((-before).max(0.0));
    let video_to = video_from + samples(length);
    let recording_to = if after >= 0.0 {
        video_to + samples(after)
    } else {
        video_to - samples(-after)
    };
    let whole = video_to.max(recording_to) + RATE;
    let mut scene = Scene::room(whole, random);
    let same = number - usize::from(kind == "again");
    let mut script = Random::new(seed * 1000 + 500 + same as u64);
    let lines: Vec<&Vec<f32>> = (0..60)
        .map(|_| &material.speech[script.below(material.speech.len())])
        .collect();
    let all = (0, whole);
    let mut song = None;
    match kind {
        "speech" | "again" | "partly" | "short" | "clipped" => {
            scene.speech(&lines, all, (0.2, 2.0), random);
        }
        "quiet" => scene.speech(&lines, all, (4.0, 30.0), random),
        "playback" => {
            let number = number / 20 % material.music.len();
            let music = &material.music[number];
            // The song starts before the video or shortly after it.
            let at = (video_from + samples(length * 0.3))
                .saturating_sub(random.below(music.len() * 2 / 3));
            scene.add(music, at, 0.5);
            scene.speech(&lines, all, (2.0, 20.0), random);
            song = Some((number, at));
        }
        "music" => {
            let mut at = 0;
            while at < whole {
                let music = &material.music[random.below(material.music.len())];
                let music = performed(music, 0.03, random);
                scene.add(&music, at, 0.6);
                at += music.len();
            }
        }
        "loop" => {
            // Two bars in a loop, with speech over them.
            let number = number / 20 % material.music.len();
            let music = &material.music[number];
            let bars = &music[music.len() / 2..][..samples(3.7)];
            for at in (0..whole).step_by(bars.len()) {
                scene.add(bars, at, 0.4);
            }
            scene.speech(&lines, all, (0.2, 4.0), random);
        }
        "radio" => {
            let music = &material.music[random.below(material.music.len())];
            let music = performed(music, 0.03, random);
            for at in (0..whole).step_by(music.len()) {
                scene.add(&music, at, 0.15);
            }
            scene.speech(&lines, all, (0.2, 2.0), random);
        }
        _ => {}
    }
    if kind == "slate" || random.below(2) == 0 {
        let at = video_from.max(recording_from) + samples(random.between(0.5, 2.5));
        scene.clap(at, random);
    }
    let heard = echoes(&scene.0[recording_from..recording_to], 10.0, random);
    let recording = heard
        .iter()
        .map(|sample| sample + random.noise() * 0.000_5)
        .collect();
    let drift = f64::from(random.between(-100e-6, 100e-6));
    let video = camera(&scene.0[video_from..], samples(length), drift, kind, random);
    let to_recording = |at: usize| seconds(at) * 16_000.0 - seconds(recording_from) * 16_000.0;
    Take {
        recording,
        video,
        truth: Truth {
            kind: kind.to_owned(),
            start: to_recording(video_from),
            drift,
            song: song.map(|(number, at)| (number, to_recording(at))),
        },
    }
}

/// The length of the video, and how much earlier the recording starts and how much later it ends,
/// in seconds.
fn lengths(kind: &str, random: &mut Random) -> (f32, f32, f32) {
    let around = |random: &mut Random| random.scaled(1.0, 200.0);
    match kind {
        "short" => {
            let length = random.between(6.0, 10.0);
            let whole = random.scaled(120.0, 1800.0);
            let before = random.between(1.0, whole - length - 1.0);
            (length, before, whole - length - before)
        }
        "partly" => {
            let length = random.scaled(20.0, 200.0);
            let missing = -length * random.between(0.1, 0.6);
            if random.below(2) == 0 {
                (length, missing, around(random))
            } else {
                (length, around(random), missing)
            }
        }
        "quiet" => (random.scaled(40.0, 300.0), around(random), around(random)),
        "slate" => (12.0, 5.0, 5.0),
        "music" => (random.scaled(6.0, 600.0), around(random), around(random)),
        _ => (random.scaled(6.0, 300.0), around(random), around(random)),
    }
}

/// Simulates a small, distant, noisy microphone with its own clock and automatic gain control.
fn camera(scene: &[f32], length: usize, drift: f64, kind: &str, random: &mut Random) -> Vec<f32> {
    let is_far = kind == "clipped";
    let directness = if is_far {
        -6.0
    } else {
        random.between(-4.0, 8.0)
    };
    let heard = echoes(scene, directness, random);
    // Camera and actors move a little.
    let (way, time) = (
        f64::from(random.between(0.0, 16.0)),
        f64::from(random.between(15.0, 60.0)),
    );
    let heard: Vec<f32> = (0..length)
        .map(|at| {
            let position = seconds(at) * 16_000.0 * (1.0 + drift);
            let moved = way * f64::from(1.0 + wave(seconds(at) / time)) * 0.5;
            between(&heard, (position - moved).max(0.0)).unwrap_or(0.0)
        })
        .collect();
    let noise = loudness(&heard) / 10_f32.powf(random.between(0.0, 20.0) / 20.0);
    let gain = if is_far {
        40.0
    } else {
        random.scaled(0.05, 1.0)
    };
    let (mut low, mut level) = (0.0, 0.0_f32);
    let has_agc = random.below(3) == 0;
    heard
        .into_iter()
        .map(|sample| {
            // Fans and traffic make low-frequency noise.
            low = low * 0.9 + random.noise() * 0.4;
            let sample = sample + (low * 0.9 + random.noise() * 0.3) * noise;
            level = (level * 0.999_98).max(sample.abs());
            let gain = if has_agc { 0.3 / (level + 0.02) } else { gain };
            (sample * gain).clamp(-0.98, 0.98)
        })
        .collect()
}

/// RMS level of the loudest third.
fn loudness(samples: &[f32]) -> f32 {
    let mut energies: Vec<f32> = samples
        .chunks(800)
        .map(|part| part.iter().map(|sample| sample * sample).sum::<f32>() / 800.0)
        .collect();
    energies.sort_by(f32::total_cmp);
    let loud = &energies[energies.len() * 2 / 3..];
    (loud.iter().sum::<f32>() / single(seconds(loud.len()) * 16_000.0)).sqrt()
}

/// Adds reverberation. `directness` is the direct-to-reverberant ratio in decibels.
fn echoes(samples: &[f32], directness: f32, random: &mut Random) -> Vec<f32> {
    let fading = random.between(0.2, 0.7);
    let mut room: Vec<f32> = (0..index(f64::from(fading) * 16_000.0))
        .map(|at| {
            let time = single(seconds(at));
            if at < 24 {
                0.0
            } else {
                random.noise() * (-6.9 * time / fading).exp()
            }
        })
        .collect();
    let energy: f32 = room.iter().map(|sample| sample * sample).sum();
    let scale = (10_f32.powf(-directness / 10.0) / energy).sqrt();
    for sample in &mut room {
        *sample *= scale;
    }
    room[0] = 1.0;
    convolve(samples, &room)
}

/// Convolves `samples` with the impulse response `room`.
fn convolve(samples: &[f32], room: &[f32]) -> Vec<f32> {
    const PART: usize = 1 << 16;
    let transformed = |samples: &[f32]| {
        let mut values = vec![Complex::default(); 2 * PART];
        for (value, sample) in values.iter_mut().zip(samples) {
            value.re = *sample;
        }
        transform(&mut values);
        values
    };
    let room = transformed(room);
    let mut sum = vec![0.0; samples.len() + 2 * PART];
    for (number, samples) in samples.chunks(PART).enumerate() {
        let mut product = transformed(samples);
        for (bin, room) in product.iter_mut().zip(&room) {
            *bin = (*bin * room).conj();
        }
        // A forward FFT of the conjugates computes the inverse FFT.
        transform(&mut product);
        for (sum, value) in sum[number * PART..].iter_mut().zip(&product) {
            *sum += value.re / single(seconds(2 * PART) * 16_000.0);
        }
    }
    sum.truncate(samples.len());
    sum
}

/// A radix-2 FFT. The tests don't use the FFT library, because compiling its generic code again
/// takes half a minute.
fn transform(values: &mut [Complex<f32>]) {
    let bits = values.len().trailing_zeros();
    for index in 0..values.len() {
        let other = index.reverse_bits() >> (usize::BITS - bits);
        if index < other {
            values.swap(index, other);
        }
    }
    for half in (0..bits).map(|bit| 1 << bit) {
        let turns: Vec<Complex<f32>> = (0..half)
            .map(|index| {
                let turn = -seconds(index) / seconds(2 * half);
                Complex::new(wave(turn + 0.25), wave(turn))
            })
            .collect();
        for pair in values.chunks_exact_mut(2 * half) {
            let (one, other) = pair.split_at_mut(half);
            for ((one, other), turn) in one.iter_mut().zip(other).zip(&turns) {
                let turned = *other * turn;
                (*one, *other) = (*one + turned, *one - turned);
            }
        }
    }
}
