//! Pure: the layout of a waveform file, in the format of BBC's `audiowaveform`.
//!
//! A bucket has two signed bytes per channel: the lowest and the highest sample.

use super::manifest::PeakLevel;

/// Size of the header of each zoom level.
pub const HEADER_BYTES: usize = 24;
/// Samples per bucket at the finest zoom level, about five milliseconds. If that gives more than
/// [`FINEST_BUCKETS`] buckets, the bucket size is doubled until they fit.
const FINEST_SAMPLES: u32 = 256;
const FINEST_BUCKETS: u64 = 1 << 17;
/// Factor between two zoom levels.
const ZOOM_FACTOR: u32 = 8;
/// Minimum number of buckets in a zoom level: about the width of a narrow screen in pixels.
const BUCKETS_MIN: u32 = 256;

/// Samples per bucket at the finest zoom level of a track with `length` samples.
pub fn samples_per_bucket(length: u64) -> u32 {
    let mut samples = FINEST_SAMPLES;
    while length.div_ceil(samples.into()) > FINEST_BUCKETS && samples < 1 << 30 {
        samples *= 2;
    }
    samples
}

/// The zoom levels of a file, coarsest first, given the size and number of its finest buckets.
pub fn levels(samples_per_bucket: u32, buckets: u32, channels: u16) -> Vec<PeakLevel> {
    let mut levels = vec![PeakLevel {
        samples_per_bucket,
        buckets,
        offset: 0,
    }];
    while let Some(finer) = levels.last()
        && finer.buckets > BUCKETS_MIN * ZOOM_FACTOR
        && let Some(samples_per_bucket) = finer.samples_per_bucket.checked_mul(ZOOM_FACTOR)
    {
        levels.push(PeakLevel {
            samples_per_bucket,
            buckets: finer.buckets.div_ceil(ZOOM_FACTOR),
            offset: 0,
        });
    }
    levels.reverse();
    let mut offset = 0;
    for level in &mut levels {
        level.offset = offset;
        offset += HEADER_BYTES as u64 + u64::from(level.buckets) * 2 * u64::from(channels);
    }
    levels
}

/// Builds a file from the buckets of its finest level, and returns it with its levels.
pub fn file(
    finest: &[u8],
    samples_per_bucket: u32,
    sample_rate: u32,
    channels: u16,
) -> (Vec<u8>, Vec<PeakLevel>) {
    let bucket_bytes = 2 * usize::from(channels.max(1));
    let buckets = u32::try_from(finest.len() / bucket_bytes).unwrap_or(u32::MAX);
    let levels = levels(samples_per_bucket, buckets, channels);
    let mut file = Vec::new();
    for level in &levels {
        // The header fields are version (2), flags (8-bit samples), sample rate, samples per
        // bucket, bucket count and channel count.
        let (samples, buckets) = (level.samples_per_bucket, level.buckets);
        for field in [2, 1, sample_rate, samples, buckets, channels.into()] {
            file.extend_from_slice(&field.to_le_bytes());
        }
        let zoom = (samples / samples_per_bucket.max(1)).max(1) as usize;
        for group in finest.chunks(bucket_bytes.saturating_mul(zoom)) {
            for column in 0..bucket_bytes {
                let values = group.iter().skip(column).step_by(bucket_bytes);
                let values = values.map(|value| value.cast_signed());
                let peak = match column % 2 {
                    0 => values.min(),
                    _ => values.max(),
                };
                file.push(peak.unwrap_or(0).cast_unsigned());
            }
        }
    }
    (file, levels)
}
