//! Synthesises the audio of a take: speech, music, a slate and room tone.

use super::random::Random;

/// Samples per second.
pub(crate) const RATE: usize = 16_000;

/// Real speech and music.
pub(crate) struct Material {
    pub(crate) speech: Vec<Vec<f32>>,
    pub(crate) music: Vec<Vec<f32>>,
}

/// The audio of a scene, into which more sources can be mixed.
pub(crate) struct Scene(pub(crate) Vec<f32>);

impl Scene {
    /// Room tone: hum and hiss.
    pub(crate) fn room(length: usize, random: &mut Random) -> Self {
        let level = random.scaled(0.000_3, 0.002);
        // Mains hum, which is the same in every take.
        let tone = |at: usize, number: f64| wave(seconds(at) * 50.0 * number) / single(number);
        let hum: Vec<f32> = (0..RATE / 50)
            .map(|at| tone(at, 2.0) + tone(at, 4.0) + tone(at, 6.0) + tone(at, 9.0))
            .collect();
        let (begin, mut low) = (random.below(hum.len()), 0.0);
        let sample = |at| {
            low = low * 0.95 + random.noise() * 0.3;
            (low + hum[(begin + at) % hum.len()]) * level
        };
        Self((0..length).map(sample).collect())
    }

    pub(crate) fn add(&mut self, part: &[f32], at: usize, gain: f32) {
        for (sum, sample) in self.0.iter_mut().skip(at).zip(part) {
            *sum += sample * gain;
        }
    }

    /// Adds `lines` in a loop, each time with a different speed and level.
    pub(crate) fn speech(
        &mut self,
        lines: &[&Vec<f32>],
        (from, to): (usize, usize),
        (pause_min, pause_max): (f32, f32),
        random: &mut Random,
    ) {
        let mut at = from + samples(random.between(0.0, pause_min));
        for words in lines.iter().cycle() {
            if at >= to {
                break;
            }
            let spoken = performed(words, 0.08, random);
            let end = spoken.len().min(to - at);
            self.add(&spoken[..end], at, random.between(0.4, 0.9));
            at += spoken.len() + samples(random.scaled(pause_min, pause_max));
        }
    }

    /// Adds a clap. Every take uses the same slate.
    pub(crate) fn clap(&mut self, at: usize, random: &mut Random) {
        let mut same = Random::new(77);
        let clap: Vec<f32> = (0..1600)
            .map(|at| {
                let noise = same.noise() * 0.8 + random.noise() * 0.3;
                noise * (-single(seconds(at)) * 250.0).exp()
            })
            .collect();
        self.add(&clap, at, 0.6);
    }
}

/// Varies the speed of `samples`, as a repeated performance would.
pub(crate) fn performed(samples: &[f32], most: f32, random: &mut Random) -> Vec<f32> {
    let speed = f64::from(1.0 + random.between(-most, most));
    let (depth, rate, phase) = (
        f64::from(most) * 0.4,
        f64::from(random.between(0.3, 2.0)),
        f64::from(random.between(0.0, 1.0)),
    );
    let mut at = 0.0;
    let mut performed = Vec::new();
    while let Some(sample) = between(samples, at) {
        performed.push(sample);
        let sway = wave(seconds(performed.len()) * rate + phase);
        at += speed + depth * f64::from(sway);
    }
    performed
}

/// Catmull-Rom interpolation at the fractional position `at`.
pub(crate) fn between(samples: &[f32], at: f64) -> Option<f32> {
    let whole = index(at);
    let part = single(at - at.floor());
    let &[before, one, other, after] = samples.get(whole.max(1) - 1..whole.max(1) + 3)? else {
        return None;
    };
    let slope = (other - before) * 0.5;
    let next = (after - one) * 0.5;
    let step = other - one;
    let curve = (slope + next - 2.0 * step) * part + 3.0 * step - 2.0 * slope - next;
    Some(one + part * (slope + part * curve))
}

pub(crate) fn wave(turns: f64) -> f32 {
    single((turns * std::f64::consts::TAU).sin())
}

pub(crate) fn samples(seconds: f32) -> usize {
    index(f64::from(seconds) * 16_000.0)
}

#[expect(clippy::cast_precision_loss, reason = "few samples")]
pub(crate) fn seconds(samples: usize) -> f64 {
    samples as f64 / 16_000.0
}

#[expect(clippy::cast_possible_truncation, reason = "sound needs no more")]
pub(crate) fn single(number: f64) -> f32 {
    number as f32
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "positive"
)]
pub(crate) fn index(number: f64) -> usize {
    number as usize
}
