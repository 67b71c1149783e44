//! Pure: turns conditions into alerts, which start after their delay and end without flapping.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};

use catalog::notify::alert::AlertCommand;
use protocol::cluster::alert::{Alert, Condition};
use protocol::time::{Span, Timestamp};

use super::definition::DEFINITIONS;

/// An alert ends when its condition hasn't held for this long.
const ENDS_AFTER: Span = Span::from_secs(300);

/// An alert's name and subject.
type Key = (String, String);

/// Every node has one, so a new leader knows how long conditions have held.
#[derive(Debug, Default)]
pub(super) struct Tracker {
    holds_since: BTreeMap<Key, Timestamp>,
    /// For the firing alerts whose condition doesn't hold.
    clear_since: BTreeMap<Key, Timestamp>,
}

impl Tracker {
    /// Returns the alerts to list, most severe first, and the changes to those that are `firing`.
    /// The alerts of `offline` nodes don't end, because their conditions are unknown.
    pub(super) fn update(
        &mut self,
        conditions: &[Condition],
        firing: &[Alert],
        offline: &BTreeSet<&str>,
        now: Timestamp,
    ) -> (Vec<Alert>, Vec<AlertCommand>) {
        let before = std::mem::take(self);
        let key_of = |alert: &Alert| (alert.name.clone(), alert.subject.clone());
        let firing: BTreeMap<Key, Timestamp> =
            firing.iter().map(|it| (key_of(it), it.since)).collect();
        let (mut listed, mut changes) = (Vec::new(), Vec::new());
        for condition in conditions {
            let key = (condition.name.clone(), condition.subject.clone());
            // A newer node may report an alert that this version doesn't have.
            let Some(definition) = DEFINITIONS.get(&key.0) else {
                continue;
            };
            if self.holds_since.contains_key(&key) {
                continue;
            }
            let since = firing.get(&key).or_else(|| before.holds_since.get(&key));
            let alert = definition.alert(condition, since.copied().unwrap_or(now));
            let is_firing = firing.contains_key(&key);
            let is_due = definition
                .delay()
                .is_some_and(|delay| now.since(alert.since) >= delay);
            if is_due && !is_firing {
                changes.push(AlertCommand::Start(Box::new(alert.clone())));
            }
            self.holds_since.insert(key, alert.since);
            if is_firing || is_due || definition.immediate {
                listed.push((alert, definition.hidden_by.clone()));
            }
        }
        for key in firing.into_keys() {
            if self.holds_since.contains_key(&key) || offline.contains(key.1.as_str()) {
                continue;
            }
            let since = before.clear_since.get(&key).copied().unwrap_or(now);
            if now.since(since) >= ENDS_AFTER {
                let (name, subject) = key.clone();
                changes.push(AlertCommand::End { name, subject });
            }
            self.clear_since.insert(key, since);
        }
        let shown = listed.into_iter().filter_map(|(alert, hidden_by)| {
            let worse = hidden_by.map(|name| (name, alert.subject.clone()));
            let is_hidden = worse.is_some_and(|key| self.holds_since.contains_key(&key));
            (!is_hidden).then_some(alert)
        });
        let mut shown: Vec<Alert> = shown.collect();
        shown.sort_by_key(|alert| alert.severity != "critical");
        (shown, changes)
    }
}
