//! Pure: builds the waveform of an audio track, in the format of BBC's `audiowaveform`.
//!
//! Samples are sorted into buckets as they arrive; a bucket keeps the lowest and the highest sample
//! of each channel. The length of the track is known in advance, which limits the number of buckets
//! and the memory.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::media::manifest::PeakLevel;

/// Samples per bucket at the finest zoom level, about five milliseconds. If that gives more than
/// [`BUCKETS_MAX`] buckets, the bucket size is doubled until they fit.
const FINEST_SAMPLES: u32 = 256;
const BUCKETS_MAX: u64 = 1 << 17;
/// Factor between two zoom levels.
const ZOOM_FACTOR: u32 = 8;
/// Minimum number of buckets in a zoom level: about the width of a narrow screen in pixels.
const BUCKETS_MIN: usize = 256;

/// Lowest and highest sample of one channel in one bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Peaks {
    low: i8,
    high: i8,
}

/// Collects peaks while samples arrive.
#[derive(Debug)]
pub struct PeakBuilder {
    channels: usize,
    sample_rate: u32,
    samples_per_bucket: u32,
    /// Lowest and highest sample of each channel in the open bucket.
    open: Vec<(f32, f32)>,
    /// Samples in the open bucket.
    filled: u32,
    /// Complete buckets, with interleaved channels.
    finest: Vec<Peaks>,
}

impl PeakBuilder {
    /// Creates a builder for a track of `length` samples per channel.
    pub fn new(length: u64, channels: u16, sample_rate: u32) -> Self {
        let mut samples_per_bucket = FINEST_SAMPLES;
        while length.div_ceil(u64::from(samples_per_bucket)) > BUCKETS_MAX
            && samples_per_bucket < 1 << 30
        {
            samples_per_bucket *= 2;
        }
        let channels = usize::from(channels.max(1));
        Self {
            channels,
            sample_rate,
            samples_per_bucket,
            open: vec![EMPTY; channels],
            filled: 0,
            finest: Vec::new(),
        }
    }

    /// Adds interleaved samples; full scale is 1.0.
    pub fn add(&mut self, samples: &[f32]) {
        for frame in samples.chunks_exact(self.channels) {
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
            self.finest.push(Peaks {
                low: to_8_bits(low),
                high: to_8_bits(high),
            });
        }
        self.filled = 0;
    }

    /// Returns the file with all levels, coarsest first, and where each level starts.
    pub fn finish(mut self) -> (Vec<u8>, Vec<PeakLevel>) {
        if self.filled > 0 {
            self.close();
        }
        let mut levels = vec![(self.samples_per_bucket, self.finest)];
        while let Some((samples, finer)) = levels.last()
            && finer.len() / self.channels > BUCKETS_MIN * ZOOM_FACTOR as usize
            && let Some(samples) = samples.checked_mul(ZOOM_FACTOR)
        {
            let coarser = coarser_level(finer, self.channels);
            levels.push((samples, coarser));
        }
        let mut file = Vec::new();
        let mut listed = Vec::new();
        for (samples_per_bucket, peaks) in levels.iter().rev() {
            let buckets = u32::try_from(peaks.len() / self.channels).unwrap_or(u32::MAX);
            listed.push(PeakLevel {
                samples_per_bucket: *samples_per_bucket,
                buckets,
                offset: file.len() as u64,
            });
            // The header fields are version (2), flags (8-bit samples), sample rate, samples per
            // bucket, bucket count and channel count.
            let header = [
                2,
                1,
                self.sample_rate,
                *samples_per_bucket,
                buckets,
                u32::try_from(self.channels).unwrap_or(u32::MAX),
            ];
            for field in header {
                file.extend_from_slice(&field.to_le_bytes());
            }
            for peaks in peaks {
                file.extend_from_slice(&peaks.low.to_le_bytes());
                file.extend_from_slice(&peaks.high.to_le_bytes());
            }
        }
        (file, listed)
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

fn coarser_level(finer: &[Peaks], channels: usize) -> Vec<Peaks> {
    let zoom = ZOOM_FACTOR as usize;
    finer
        .chunks(channels * zoom)
        .flat_map(|group| {
            (0..channels).map(move |channel| {
                let own = group.iter().skip(channel).step_by(channels);
                own.copied()
                    .reduce(|a, b| Peaks {
                        low: a.low.min(b.low),
                        high: a.high.max(b.high),
                    })
                    .unwrap_or(Peaks { low: 0, high: 0 })
            })
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_bucket_keeps_its_lowest_and_highest() {
        let mut builder = PeakBuilder::new(600, 2, 48_000);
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
        let mut builder = PeakBuilder::new(length, 1, 48_000);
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
        let builder = PeakBuilder::new(48_000 * 86_400, 2, 48_000);
        assert_eq!(builder.samples_per_bucket, 32_768);
    }
}
