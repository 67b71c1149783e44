//! Pure: names scheduled backups, and decides when the next is due and which ones to delete.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};

use protocol::id::ClusterId;
use protocol::time::Timestamp;

const TIME_FORMAT: &str = "%Y%m%dT%H%M%SZ";

/// Maximum number of backups that are deleted after one new backup.
const DELETIONS_MAX: usize = 2;

/// A scheduled backup, as its file name describes it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Stored {
    pub cluster: ClusterId,
    /// Sequence number. It orders a node's backups even if its clock is wrong.
    pub number: u64,
    pub at: Timestamp,
    /// Number of videos and card files.
    pub files: u64,
}

impl Stored {
    pub(crate) fn name(&self, node: &str) -> String {
        let at = jiff::Timestamp::from_millisecond(self.at.as_millis()).unwrap_or_default();
        format!(
            "catalogue_{}_{node}_{:06}_{}_{}-files.backup",
            self.cluster,
            self.number,
            at.strftime(TIME_FORMAT),
            self.files
        )
    }

    /// Returns `None` unless `name` is exactly that of a scheduled backup of `node`.
    pub(super) fn parse(name: &str, node: &str) -> Option<Self> {
        let parts: Vec<&str> = name.strip_suffix("-files.backup")?.split('_').collect();
        let [_, cluster, _, number, at, files] = parts[..] else {
            return None;
        };
        let at = jiff::civil::DateTime::strptime(TIME_FORMAT, at).ok()?;
        let at = jiff::tz::Offset::UTC.to_timestamp(at).ok()?;
        let stored = Self {
            cluster: cluster.parse().ok()?,
            number: number.parse().ok()?,
            at: Timestamp::from_millis(at.as_millisecond()),
            files: files.parse().ok()?,
        };
        (stored.name(node) == name).then_some(stored)
    }
}

/// An encrypted backup in an archive. Its sequence number counts the backups of all nodes and
/// clusters there.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Archived {
    pub node: String,
    /// Sequence number of the first backup of its series.
    pub series: u64,
    pub stored: Stored,
}

impl Archived {
    pub(crate) fn name(&self) -> String {
        format!(
            "series-{}_{}.age",
            self.series,
            self.stored.name(&self.node)
        )
    }

    pub(super) fn parse(name: &str) -> Option<Self> {
        let (series, rest) = name.strip_prefix("series-")?.split_once('_')?;
        let node = rest.split('_').nth(2)?;

        Some(Self {
            node: node.to_owned(),
            series: series.parse().ok()?,
            stored: Stored::parse(rest.strip_suffix(".age")?, node)?,
        })
    }
}

/// The backups that may have the newest state, from `all`, which is sorted by sequence number.
///
/// Normally that is the last one. With several clusters, or several series of one node, the last one
/// can be from a clone or an old catalogue, so the last of each series is a candidate.
pub(crate) fn restore_candidates(all: &[Archived]) -> Vec<&Archived> {
    let series_of = |backup: &Archived| (backup.stored.cluster, backup.node.clone(), backup.series);
    let last_numbers: BTreeMap<_, _> = all
        .iter()
        .map(|backup| (series_of(backup), backup.stored.number))
        .collect();
    let candidates: Vec<&Archived> = all
        .iter()
        .filter(|backup| last_numbers[&series_of(backup)] == backup.stored.number)
        .collect();

    let clusters: BTreeSet<_> = all.iter().map(|backup| backup.stored.cluster).collect();
    let nodes: BTreeSet<_> = all.iter().map(|backup| &backup.node).collect();
    if clusters.len() == 1 && nodes.len() == candidates.len() {
        return all.last().into_iter().collect();
    }
    candidates
}

/// Milliseconds until `interval_ms` have passed since `last`. If `last` is in the future, one of
/// the two times is wrong, and the backup is due.
pub(super) fn wait_ms(last: Timestamp, interval_ms: u64, now: Timestamp) -> u64 {
    if last > now {
        return 0;
    }
    interval_ms.saturating_sub(now.since(last).as_millis())
}

/// Selects the backups to delete from `stored`, which is sorted oldest first.
///
/// If the library has shrunk by more than half, its largest backup is kept in addition.
pub(super) fn expired(stored: &[Stored], keep: usize) -> Vec<Stored> {
    let Some(newest) = stored.last() else {
        return Vec::new();
    };
    let largest = stored.iter().max_by_key(|backup| backup.files);
    let protected = largest.filter(|largest| largest.files > newest.files.saturating_mul(2));
    let old = stored[..stored.len().saturating_sub(keep.max(1))].iter();
    let old = old.filter(|backup| Some(*backup) != protected);
    old.take(DELETIONS_MAX).copied().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn backup(number: u64, files: u64) -> Stored {
        Stored {
            cluster: ClusterId::LEAST,
            number,
            at: Timestamp::from_millis(1_700_000_000_000),
            files,
        }
    }

    #[test]
    fn only_the_names_of_this_node_are_recognised() {
        let name = backup(3, 12).name("a-1");
        assert_eq!(
            name,
            "catalogue_00000000-0000-0000-0000-000000000000_a-1_000003_20231114T221320Z_12-files.backup"
        );
        assert_eq!(Stored::parse(&name, "a-1"), Some(backup(3, 12)));
        assert_eq!(Stored::parse(&name, "a"), None);
        assert_eq!(Stored::parse(&format!("old-{name}"), "a-1"), None);
        assert_eq!(Stored::parse("catalogue.backup", "a-1"), None);
    }

    #[test]
    fn the_newest_backup_is_chosen_without_the_clock_and_only_within_one_cluster() {
        let mut all = [("a", 1), ("b", 2)].map(|(node, number)| Archived {
            node: node.to_owned(),
            series: number,
            stored: backup(number, 5),
        });
        assert_eq!(Archived::parse(&all[0].name()).unwrap(), all[0]);

        all[0].stored.at = Timestamp::from_millis(1_900_000_000_000);
        assert_eq!(restore_candidates(&all), [&all[1]]);

        all[1].stored.cluster = ClusterId::from_uuid(uuid::Uuid::from_u128(1));
        assert_eq!(restore_candidates(&all), [&all[0], &all[1]]);
    }

    #[test]
    fn the_schedule_continues_from_the_last_backup() {
        let at = Timestamp::from_millis;
        assert_eq!(wait_ms(at(100), 50, at(120)), 30);
        assert_eq!(wait_ms(at(100), 50, at(900)), 0);
        assert_eq!(wait_ms(at(900), 50, at(100)), 0);
    }

    #[test]
    fn an_emptied_catalogue_never_replaces_the_last_full_backup() {
        let mut stored = Vec::new();
        for (number, files) in (1..).zip([90, 100, 100, 10, 0, 0, 0, 0]) {
            stored.push(backup(number, files));
            let expired = expired(&stored, 2);
            stored.retain(|backup| !expired.contains(backup));
        }
        assert_eq!(stored, [backup(3, 100), backup(7, 0), backup(8, 0)]);
    }

    #[test]
    fn a_lower_limit_takes_effect_gradually() {
        let stored: Vec<Stored> = (1..=9).map(|number| backup(number, 5)).collect();
        assert_eq!(expired(&stored, 1), stored[..2]);
        assert_eq!(expired(&stored, 8), stored[..1]);
        assert!(expired(&stored, 9).is_empty());
    }
}
