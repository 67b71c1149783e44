//! Pure: mixes audio tracks, and limits the result so that it does not clip.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::VecDeque;

/// How far one track may be ahead of another, in samples: two minutes. If a file stores one track
/// much later than the other, the late samples are dropped, so that the node does not run out of
/// memory.
const LEAD_MAX: u64 = 120 * 48_000;

/// Mixes stereo tracks whose samples arrive at different times.
#[derive(Debug)]
pub(super) struct Mixer {
    /// Partial sums that are still waiting for some of the tracks.
    sums: VecDeque<[f32; 2]>,
    /// Position of the first sum.
    start: u64,
    /// Progress of each track.
    inputs: Vec<Input>,
}

#[derive(Debug, Clone, Copy, Default)]
struct Input {
    /// Samples received.
    received: u64,
    /// Position up to which the mixer no longer waits for this track. It exceeds `received` once
    /// the track has fallen too far behind.
    complete_to: u64,
}

impl Mixer {
    pub(super) fn new(inputs: usize) -> Self {
        Self {
            sums: VecDeque::new(),
            start: 0,
            inputs: vec![Input::default(); inputs.max(1)],
        }
    }

    /// Adds the next samples of a track, interleaved left and right.
    pub(super) fn add(&mut self, input: usize, samples: &[f32]) {
        let Some(at) = self.inputs.get_mut(input) else {
            return;
        };
        let count = (samples.len() / 2) as u64;
        let late = (at.complete_to - at.received).min(count);
        at.received += count;
        if late == count {
            return;
        }
        let from = at.complete_to - self.start;
        at.complete_to = at.received;
        let (Ok(from), Ok(late)) = (usize::try_from(from), usize::try_from(late)) else {
            return;
        };
        let new = samples.chunks_exact(2).skip(late);
        let end = from + new.len();
        if self.sums.len() < end {
            self.sums.resize(end, [0.0; 2]);
        }
        for (sum, sample) in self.sums.range_mut(from..end).zip(new) {
            sum[0] += sample[0];
            sum[1] += sample[1];
        }
        self.skip_late_tracks();
    }

    /// Adds `count` samples of silence.
    pub(super) fn add_silence(&mut self, input: usize, count: u64) {
        let Some(at) = self.inputs.get_mut(input) else {
            return;
        };
        at.received += count;
        at.complete_to = at.complete_to.max(at.received);
        self.skip_late_tracks();
    }

    fn skip_late_tracks(&mut self) {
        let first = self.inputs.iter().map(|input| input.complete_to).max();
        let least = first.unwrap_or(0).saturating_sub(LEAD_MAX);
        for input in &mut self.inputs {
            input.complete_to = input.complete_to.max(least);
        }
    }

    /// Takes up to `most` fully mixed samples, interleaved left and right.
    pub(super) fn take(&mut self, most: usize) -> Vec<f32> {
        let whole = self.inputs.iter().map(|input| input.complete_to).min();
        let ready = whole.unwrap_or(0).saturating_sub(self.start);
        let ready = usize::try_from(ready).unwrap_or(most).min(most);
        let mut taken = Vec::with_capacity(ready * 2);
        let kept = ready.min(self.sums.len());
        taken.extend(self.sums.drain(..kept).flatten());
        // Pad with zeros, because trailing silence is not stored in `sums`.
        taken.resize(ready * 2, 0.0);
        self.start += ready as u64;
        taken
    }
}

/// Peak level of the mix, 1 dB below full scale, because encoding raises peaks a little.
const CEILING: f32 = 0.891;
/// Samples that the limiter looks ahead: 5 ms.
const LOOKAHEAD: usize = 240;
/// Fraction of the gain reduction that is released per sample. Most of it is released within 100
/// ms.
const RELEASE: f64 = 1.0 / 4800.0;

/// Look-ahead limiter. Lowers the gain only where the mix would clip.
///
/// It returns as many samples as it gets, delayed by [`LOOKAHEAD`].
#[derive(Debug)]
pub(super) struct Limiter {
    delayed: VecDeque<[f32; 2]>,
    /// Gains that samples in the window require, with their positions. A monotonic queue: each gain
    /// is smaller than those after it.
    required: VecDeque<(u64, f64)>,
    /// The most recent gains and their sum. The limiter applies their moving average.
    gains: VecDeque<f64>,
    sum: f64,
    gain: f64,
    position: u64,
}

impl Default for Limiter {
    fn default() -> Self {
        #[expect(clippy::cast_precision_loss, reason = "a small number")]
        let sum = LOOKAHEAD as f64;
        Self {
            delayed: VecDeque::new(),
            required: VecDeque::new(),
            gains: std::iter::repeat_n(1.0, LOOKAHEAD).collect(),
            sum,
            gain: 1.0,
            position: 0,
        }
    }
}

impl Limiter {
    /// Takes interleaved samples, and returns the ones that were delayed.
    pub(super) fn apply(&mut self, samples: &[f32]) -> Vec<f32> {
        let mut out = Vec::with_capacity(samples.len());
        for sample in samples.chunks_exact(2) {
            self.step([sample[0], sample[1]], &mut out);
        }
        out
    }

    /// Returns the samples that are still delayed.
    pub(super) fn finish(&mut self) -> Vec<f32> {
        let rest = self.delayed.len();
        let mut out = Vec::with_capacity(rest * 2);
        for _ in 0..rest {
            self.step([0.0; 2], &mut out);
        }
        self.delayed.clear();
        out
    }

    fn step(&mut self, sample: [f32; 2], out: &mut Vec<f32>) {
        let peak = sample[0].abs().max(sample[1].abs());
        let target = if peak > CEILING {
            f64::from(CEILING) / f64::from(peak)
        } else {
            1.0
        };
        while self
            .required
            .back()
            .is_some_and(|(_, gain)| *gain >= target)
        {
            self.required.pop_back();
        }
        self.required.push_back((self.position, target));
        // Keep each required gain for `LOOKAHEAD` samples, so that all gains in a sample's moving
        // average are low enough for that sample.
        let oldest = self.position.saturating_sub(LOOKAHEAD as u64);
        while self.required.front().is_some_and(|(at, _)| *at < oldest) {
            self.required.pop_front();
        }
        self.position += 1;
        let lowest = self.required.front().map_or(1.0, |(_, gain)| *gain);
        let released = self.gain + (1.0 - self.gain) * RELEASE;
        let released = if released > 0.999 { 1.0 } else { released };
        self.gain = lowest.min(released);
        self.gains.push_back(self.gain);
        self.sum += self.gain - self.gains.pop_front().unwrap_or(1.0);
        self.delayed.push_back(sample);
        if self.delayed.len() > LOOKAHEAD
            && let Some([left, right]) = self.delayed.pop_front()
        {
            #[expect(clippy::cast_possible_truncation, reason = "a gain between 0 and 1")]
            #[expect(clippy::cast_precision_loss, reason = "a small number")]
            let gain = (self.sum / LOOKAHEAD as f64) as f32;
            out.extend([left * gain, right * gain]);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tracks_are_mixed_in_whatever_order_they_arrive() {
        let mut mixer = Mixer::new(2);
        mixer.add(0, &[0.1, 0.2, 0.3, 0.4]);
        assert_eq!(mixer.take(10), [0.0; 0]);
        mixer.add(1, &[0.5, 0.5]);
        assert_eq!(mixer.take(10), [0.6, 0.7]);
        mixer.add_silence(1, 3);
        assert_eq!(mixer.take(10), [0.3, 0.4]);
        mixer.add_silence(0, 2);
        assert_eq!(mixer.take(1), [0.0, 0.0]);
        assert_eq!(mixer.take(10), [0.0, 0.0]);
        assert_eq!(mixer.take(10), [0.0; 0]);
    }

    #[test]
    fn samples_that_arrive_far_too_late_are_dropped() {
        let mut mixer = Mixer::new(2);
        let second = vec![0.5; 96_000];
        for _ in 0..130 {
            mixer.add(0, &second);
        }
        let mut taken = 0;
        loop {
            let part = mixer.take(48_000);
            if part.is_empty() {
                break;
            }
            taken += part.len() / 2;
        }
        assert_eq!(taken, 10 * 48_000);
        // The first ten seconds are dropped as too late; the eleventh is mixed.
        for _ in 0..11 {
            mixer.add(1, &second);
        }
        assert_eq!(mixer.take(1), [1.0, 1.0]);
    }

    #[test]
    fn samples_that_do_not_clip_stay_unchanged() {
        let samples: Vec<f32> = (0_u16..4000)
            .map(|n| (f32::from(n) * 0.1).sin() * 0.89)
            .collect();
        let mut limiter = Limiter::default();
        let mut out = limiter.apply(&samples);
        assert_eq!(out.len(), samples.len() - 2 * LOOKAHEAD);
        out.extend(limiter.finish());
        assert_eq!(out, samples);
    }

    #[test]
    fn peaks_are_limited_and_the_gain_recovers() {
        let mut samples = vec![0.5; 96_000];
        samples[20_000] = 3.0;
        samples[20_301] = -2.0;
        let mut limiter = Limiter::default();
        let mut out = Vec::new();
        for part in samples.chunks(1000) {
            out.extend(limiter.apply(part));
        }
        out.extend(limiter.finish());
        assert_eq!(out.len(), samples.len());
        let loudest = out
            .iter()
            .fold(0_f32, |most, sample| most.max(sample.abs()));
        assert!(loudest <= CEILING + 1e-5, "{loudest}");
        assert!(loudest > CEILING - 0.01, "{loudest}");
        let ends = [out[0].to_bits(), out[95_999].to_bits()];
        assert_eq!(ends, [0.5_f32.to_bits(); 2], "the gain is back at one");
    }
}
