//! Pure: builds the waveform of an audio track, in the format of BBC's `audiowaveform`.
//!
//! Samples are sorted into buckets as they arrive; a bucket keeps the lowest and the highest sample
//! of each channel.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::media::manifest::PeakLevel;
use protocol::media::waveform;

/// Collects peaks while samples arrive.
#[derive(Debug)]
pub struct PeakBuilder {
    channels: u16,
    sample_rate: u32,
    samples_per_bucket: u32,
    /// Lowest and highest sample of each channel in the open bucket.
    open: Vec<(f32, f32)>,
    /// Samples in the open bucket.
    filled: u32,
    /// Complete buckets, with interleaved channels.
    finest: Vec<u8>,
}

impl PeakBuilder {
    pub fn new(samples_per_bucket: u32, channels: u16, sample_rate: u32) -> Self {
        let channels = channels.max(1);
        Self {
            channels,
            sample_rate,
            samples_per_bucket,
            open: vec![EMPTY; channels.into()],
            filled: 0,
            finest: Vec::new(),
        }
    }

    /// Adds interleaved samples; full scale is 1.0.
    pub fn add(&mut self, samples: &[f32]) {
        for frame in samples.chunks_exact(self.channels.into()) {
            for (peaks, &sample) in self.open.iter_mut().zip(frame) {
                *peaks = (peaks.0.min(sample), peaks.1.max(sample));
            }
            self.filled += 1;
            if self.filled == self.samples_per_bucket {
                self.close();
            }
        }
    }

    /// Adds `count` samples of silence to every channel.
    pub fn add_silence(&mut self, count: u64) {
        let mut left = count;
        while left > 0 {
            for peaks in &mut self.open {
                *peaks = (peaks.0.min(0.0), peaks.1.max(0.0));
            }
            let room = self.samples_per_bucket - self.filled;
            let taken = u32::try_from(left).unwrap_or(u32::MAX).min(room);
            self.filled += taken;
            left -= u64::from(taken);
            if self.filled == self.samples_per_bucket {
                self.close();
            }
        }
    }

    fn close(&mut self) {
        for peaks in &mut self.open {
            let (low, high) = std::mem::replace(peaks, EMPTY);
            self.finest
                .extend([low, high].map(|peak| to_8_bits(peak).cast_unsigned()));
        }
        self.filled = 0;
    }

    /// Returns the file with all levels, coarsest first, and where each level starts.
    pub fn finish(mut self) -> (Vec<u8>, Vec<PeakLevel>) {
        if self.filled > 0 {
            self.close();
        }
        waveform::file(
            &self.finest,
            self.samples_per_bucket,
            self.sample_rate,
            self.channels,
        )
    }
}

/// An empty bucket: its first sample replaces both values.
const EMPTY: (f32, f32) = (f32::INFINITY, f32::NEG_INFINITY);

/// Converts full scale to -128..=127. Larger values are clipped; NaN and infinity become silence.
fn to_8_bits(sample: f32) -> i8 {
    let sample = if sample.is_finite() { sample } else { 0.0 };
    #[expect(clippy::cast_possible_truncation, reason = "clamped to what fits")]
    let value = (sample * 128.0).round().clamp(-128.0, 127.0) as i8;
    value
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_bucket_keeps_its_lowest_and_highest() {
        let mut builder = PeakBuilder::new(256, 2, 48_000);
        let mut samples = vec![0.0; 1200];
        samples[2 * 10] = 0.5;
        samples[2 * 255 + 1] = -1.0;
        samples[2 * 256] = 2.0;
        samples[2 * 599 + 1] = f32::NAN;
        for part in samples.chunks(34) {
            builder.add(part);
        }
        let (file, levels) = builder.finish();
        let expected = PeakLevel {
            samples_per_bucket: 256,
            buckets: 3,
            offset: 0,
        };
        assert_eq!(levels, [expected]);
        // Minimum and maximum of the left channel, then of the right.
        let body = [0, 64, 0x80, 0, 0, 127, 0, 0, 0, 0, 0, 0];
        assert_eq!(file[24..], body);
        assert_eq!(
            file[..24],
            [
                2, 0, 0, 0, 1, 0, 0, 0, 0x80, 0xbb, 0, 0, 0, 1, 0, 0, 3, 0, 0, 0, 2, 0, 0, 0
            ]
        );
    }

    #[test]
    fn a_coarser_level_covers_the_finer_one() {
        let length = 256 * 256 * 8 + 1;
        let mut builder = PeakBuilder::new(256, 1, 48_000);
        builder.add_silence(length - 1);
        builder.add(&[-0.25]);
        let (file, levels) = builder.finish();
        let shape: Vec<_> = levels
            .iter()
            .map(|level| (level.samples_per_bucket, level.buckets))
            .collect();
        assert_eq!(shape, [(2048, 257), (256, 2049)]);
        assert_eq!(levels[1].offset, 24 + 2 * 257);
        // The last sample is in the last bucket of both levels.
        let last = 24 + 2 * 257;
        assert_eq!(file[last - 2..last], [0xe0, 0xe0]);
        assert_eq!(file[file.len() - 2..], [0xe0, 0xe0]);
    }

    #[test]
    fn the_waveform_of_a_day_has_a_limited_size() {
        assert_eq!(waveform::samples_per_bucket(48_000 * 86_400), 32_768);
    }
}
