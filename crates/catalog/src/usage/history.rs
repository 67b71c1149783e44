//! Pure: daily samples of the used space, and the estimate of when a node is full.

use std::collections::BTreeMap;

use protocol::Record;
use protocol::cluster::node_status::StatusReport;
use protocol::id::NodeId;
use protocol::time::{Span, Timestamp};
use protocol::usage::StorageBytes;

use crate::Catalog;
use crate::outcome::Reply;

const DAY: Span = Span::from_secs(24 * 3600);
/// Number of samples that are kept.
const KEPT_SAMPLES: usize = 731;
/// The growth is the average over this period.
const WINDOW: Span = DAY.saturating_mul(30);
/// A shorter history gives no estimate.
const SHORTEST: Span = DAY.saturating_mul(3);
/// A node that takes longer than this to fill up gets no date.
const HORIZON: Span = DAY.saturating_mul(3653);

/// Samples by their day in UTC.
pub(crate) type Samples = BTreeMap<u64, Sample>;

/// The used space at one time.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Sample {
    /// `apply` replaces it with the time of the log entry.
    pub at: Timestamp,
    pub total: StorageBytes,
    /// The used disk space of the voters and learners that had a status report.
    pub nodes: BTreeMap<NodeId, u64>,
}

impl Catalog {
    /// The recorded samples, oldest first.
    pub fn usage_history(&self) -> impl Iterator<Item = &Sample> {
        self.usage_samples.values()
    }

    /// Whether the day of `now` has no sample yet.
    pub fn needs_usage_sample(&self, now: Timestamp) -> bool {
        !self.usage_samples.contains_key(&day(now.max(self.at)))
    }

    /// A sample of the current state, for the total of [`Self::usage`].
    pub fn usage_sample(
        &self,
        total: StorageBytes,
        reports: &BTreeMap<NodeId, StatusReport>,
        at: Timestamp,
    ) -> Sample {
        let reports = self
            .voters_and_learners()
            .filter_map(|node| reports.get(&node.id));
        let measured = reports.filter(|it| it.disk_total_bytes > 0);
        let used = |it: &StatusReport| it.disk_total_bytes.saturating_sub(it.disk_free_bytes);
        Sample {
            at,
            total,
            nodes: measured.map(|it| (it.node, used(it))).collect(),
        }
    }

    /// The bytes per day by which the used space of `node` has grown until the sample `current`.
    pub fn growth_per_day(&self, node: NodeId, current: &Sample) -> Option<u64> {
        let is_recent = |it: &&Sample| it.at < current.at && current.at.since(it.at) <= WINDOW;
        let samples = self.usage_history().filter(is_recent).chain([current]);
        let points = samples.filter_map(|it| Some((it.at, *it.nodes.get(&node)?)));
        growth_per_day(&points.collect::<Vec<_>>())
    }

    /// Stores the first sample of each day.
    pub(crate) fn record_usage(&mut self, sample: Sample) -> Reply {
        let at = self.at;
        if self.usage_samples.contains_key(&day(at)) {
            return Reply::Already;
        }
        self.load_usage_sample(Sample { at, ..sample });
        if self.usage_samples.len() > KEPT_SAMPLES {
            self.usage_samples.pop_first();
        }
        Reply::Done
    }

    pub(crate) fn load_usage_sample(&mut self, sample: Sample) {
        self.usage_samples.insert(day(sample.at), sample);
    }
}

/// When `available_bytes` will be used up.
pub fn full_at(now: Timestamp, available_bytes: u64, growth_per_day: u64) -> Option<Timestamp> {
    let scaled = u128::from(available_bytes) * u128::from(DAY.as_millis());
    let millis = u64::try_from(scaled.checked_div(u128::from(growth_per_day))?).ok()?;
    (millis <= HORIZON.as_millis()).then(|| now + Span::from_millis(millis))
}

fn day(at: Timestamp) -> u64 {
    at.since(Timestamp::default()).as_millis() / DAY.as_millis()
}

/// The average growth between `points`, which are in order of time.
///
/// It leaves out the largest uninterrupted decrease, so that one archiving run doesn't hide the
/// growth, while regular runs still offset it. A median would be zero for a studio that uploads on
/// two days a week.
fn growth_per_day(points: &[(Timestamp, u64)]) -> Option<u64> {
    let (first, last) = (*points.first()?, *points.last()?);
    let period = last.0.since(first.0);
    if period < SHORTEST {
        return None;
    }
    let (mut peak, mut previous_bytes) = (first, first.1);
    let (mut freed_bytes, mut freeing_ms) = (0, 0);
    for &(at, bytes) in points {
        if bytes >= previous_bytes {
            peak = (at, bytes);
        } else if peak.1 - bytes > freed_bytes {
            (freed_bytes, freeing_ms) = (peak.1 - bytes, at.since(peak.0).as_millis());
        }
        previous_bytes = bytes;
    }
    let grown = last.1.saturating_add(freed_bytes).saturating_sub(first.1);
    let counted_ms = period.as_millis().saturating_sub(freeing_ms);
    let scaled = u128::from(grown) * u128::from(DAY.as_millis());
    u64::try_from(scaled / u128::from(counted_ms.max(DAY.as_millis()))).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const NODE: NodeId = NodeId(1);

    fn sample(day: u64, used_bytes: u64) -> Sample {
        Sample {
            at: Timestamp::default() + DAY.saturating_mul(day),
            nodes: [(NODE, used_bytes)].into(),
            ..Default::default()
        }
    }

    fn record(catalog: &mut Catalog, sample: Sample) -> Reply {
        catalog.at = sample.at;
        catalog.record_usage(sample)
    }

    /// The growth after `days` days, on each of which the used space has changed by `change`.
    fn growth(days: u64, change: fn(u64) -> i64) -> Option<u64> {
        let (mut catalog, mut used) = (Catalog::default(), 1_000_000_u64);
        for day in 0..days {
            record(&mut catalog, sample(day, used));
            used = used.saturating_add_signed(change(day));
        }
        catalog.growth_per_day(NODE, &sample(days, used))
    }

    #[test]
    fn the_growth_is_the_average_of_the_last_30_days() {
        assert_eq!(growth(2, |_| 100), None);
        assert_eq!(growth(3, |_| 100), Some(100));
        assert_eq!(
            growth(60, |day| if day < 30 { 900 } else { 100 }),
            Some(100)
        );
        assert_eq!(
            growth(28, |day| if day % 7 < 2 { 350 } else { 0 }),
            Some(100)
        );
        assert_eq!(growth(30, |_| 0), Some(0));
        assert_eq!(growth(30, |_| -100), Some(0));
    }

    #[test]
    fn only_regular_archiving_offsets_the_growth() {
        let once = |day: u64| if (10..13).contains(&day) { -9000 } else { 100 };
        assert_eq!(growth(30, once), Some(100));
        let weekly = |day: u64| if day % 7 == 6 { -600 } else { 100 };
        assert_eq!(growth(28, weekly), Some(22));
    }

    #[test]
    fn a_node_without_noticeable_growth_has_no_date() {
        let now = Timestamp::default();
        assert_eq!(full_at(now, 700, 100), Some(now + DAY.saturating_mul(7)));
        assert_eq!(full_at(now, 0, 100), Some(now));
        assert_eq!(full_at(now, 700, 0), None);
        assert_eq!(full_at(now, 4000, 1), None);
        assert_eq!(full_at(now, u64::MAX, 1), None);
    }

    #[test]
    fn the_history_has_one_sample_per_day_for_two_years() {
        let mut catalog = Catalog::default();
        for day in 0..800 {
            assert_eq!(record(&mut catalog, sample(day, 1)), Reply::Done);
            assert_eq!(record(&mut catalog, sample(day, 2)), Reply::Already);
        }
        assert_eq!(catalog.usage_history().count(), KEPT_SAMPLES);
        assert_eq!(catalog.usage_history().next(), Some(&sample(69, 1)));
        assert_eq!(Catalog::from_records(catalog.records()), catalog);
    }
}
