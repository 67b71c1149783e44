//! Pure: averages the speeds of finished attempts, for the scheduler.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use catalog::render::scheduler::estimate::Workload;
use protocol::cluster::throughput::{Processor, Product, SourceKind, THROUGHPUTS_MAX, Throughput};

/// Measurements expire, so that the scheduler tries a processor again that was once slow.
const EXPIRY_MS: u64 = 60 * 60_000;

/// The moving averages of one node, most recently measured first.
#[derive(Debug, Default)]
pub(crate) struct Speeds(Vec<Average>);

/// Sums of work and time, so that short attempts have little weight. Both decay by a quarter with
/// each attempt.
#[derive(Debug)]
struct Average {
    key: (Product, SourceKind, Processor),
    kilopixels: u64,
    ms: u64,
    measured_ms: u64,
}

impl Speeds {
    pub(crate) fn record(&mut self, work: &Workload, processor: Processor, ms: u64, now_ms: u64) {
        self.0.retain(|old| now_ms < old.measured_ms + EXPIRY_MS);
        let mut average = Average {
            key: (work.product, work.source.clone(), processor),
            kilopixels: work.megapixels.saturating_mul(1000),
            ms: ms.max(1),
            measured_ms: now_ms,
        };
        if let Some(index) = self.0.iter().position(|old| old.key == average.key) {
            let old = self.0.remove(index);
            average.kilopixels = average.kilopixels.saturating_add(old.kilopixels / 4 * 3);
            average.ms = average.ms.saturating_add(old.ms / 4 * 3);
        }
        self.0.insert(0, average);
        self.0.truncate(THROUGHPUTS_MAX);
    }

    pub(crate) fn report(&self, now_ms: u64) -> Vec<Throughput> {
        let throughput = |average: &Average| {
            let (product, source, processor) = average.key.clone();
            let speed = u32::try_from(average.kilopixels / average.ms).unwrap_or(u32::MAX);
            Throughput {
                product,
                source,
                processor,
                megapixels_per_s: speed.max(1),
            }
        };
        let is_recent = |average: &&Average| now_ms < average.measured_ms + EXPIRY_MS;
        self.0.iter().filter(is_recent).map(throughput).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn piece(megapixels: u64) -> Workload {
        Workload {
            product: Product::Piece,
            source: SourceKind {
                codec: "hevc".to_owned(),
                bit_depth: 10,
                is_hdr: false,
                is_large: true,
            },
            megapixels,
        }
    }

    #[test]
    fn speeds_are_weighted_by_time_kept_per_processor_and_expire() {
        let mut speeds = Speeds::default();
        speeds.record(&piece(4000), Processor::Gpu, 4000, 0);
        speeds.record(&piece(10), Processor::Gpu, 500, 0);
        speeds.record(&piece(100), Processor::Cpu, 2000, 1);
        let at = |now_ms| -> Vec<_> {
            let report = speeds.report(now_ms).into_iter();
            report.map(|t| (t.processor, t.megapixels_per_s)).collect()
        };
        assert_eq!(at(1), [(Processor::Cpu, 50), (Processor::Gpu, 860)]);
        assert_eq!(at(EXPIRY_MS), [(Processor::Cpu, 50)]);
    }
}
