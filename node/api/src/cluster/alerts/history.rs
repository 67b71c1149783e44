//! Pure: the conditions of alerts that depend on this node's own measurements over time.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::VecDeque;

use node_telemetry::readings::Readings;
use protocol::time::{Span, Timestamp};

use super::conditions::Found;

const MINUTE: Span = Span::from_secs(60);
const DAY: Span = Span::from_secs(86_400);
/// The period whose disk use is extrapolated, and for which samples are kept.
const TREND: Span = Span::from_secs(6 * 3600);
/// With the alert's delay, this makes two days.
const BACKUP_OLD_AFTER: Span = Span::from_secs(36 * 3600);

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Sample {
    pub(super) at: Timestamp,
    pub(super) readings: Readings,
    pub(super) failed_jobs: u64,
    pub(super) disk_free_bytes: u64,
    pub(super) disk_total_bytes: u64,
}

#[derive(Debug, Default)]
pub(super) struct History {
    began: Option<Timestamp>,
    /// One a minute, oldest first.
    samples: VecDeque<Sample>,
}

impl History {
    /// Records `now`, and compares it with the earlier samples.
    pub(super) fn check(&mut self, found: &mut Found, now: Sample) {
        let Sample { at, readings, .. } = now;
        let began = *self.began.get_or_insert(at);
        self.samples.retain(|old| at.since(old.at) <= TREND);
        if self
            .samples
            .back()
            .is_none_or(|last| at.since(last.at) >= MINUTE)
        {
            self.samples.push_back(now);
        }
        let oldest_within = |span: Span| {
            let mut samples = self.samples.iter().copied();
            samples.find(|old| at.since(old.at) <= span).unwrap_or(now)
        };

        let old = oldest_within(MINUTE.saturating_mul(60));
        let failed_jobs = now.failed_jobs.saturating_sub(old.failed_jobs);
        found.add("ReelmeshJobsFail", "", failed_jobs > 5);

        let old = oldest_within(MINUTE.saturating_mul(15)).readings;
        let is_stalled =
            readings.units_to_publish > 0 && readings.units_published == old.units_published;
        found.add("ReelmeshPublishingStalled", "", is_stalled);

        let old = oldest_within(MINUTE.saturating_mul(10)).readings;
        let errors = readings.server_errors.saturating_sub(old.server_errors);
        let responses = readings.responses.saturating_sub(old.responses).max(1);
        if errors * 50 > responses {
            found.add("ReelmeshHttpErrors", "", errors * 100 / responses);
        }

        // A shorter history counts as the whole period, so that one large upload is no trend.
        let old = oldest_within(TREND);
        let used_bytes = old.disk_free_bytes.saturating_sub(now.disk_free_bytes);
        let fills_up =
            used_bytes.saturating_mul(DAY.as_millis() / TREND.as_millis()) > now.disk_free_bytes;
        let is_low = now.disk_free_bytes < now.disk_total_bytes / 5 * 2;
        found.add("ReelmeshDiskFullSoon", "", fills_up && is_low);

        let backup_age = at.since(readings.backed_up_at.unwrap_or(began));
        found.add("ReelmeshBackupOld", "", backup_age > BACKUP_OLD_AFTER);
        found.add("ReelmeshBackupFailed", "", readings.has_backup_failed);
        found.add(
            "ReelmeshBackupOnDataDisk",
            "",
            readings.has_only_own_backups,
        );

        // A short-lived certificate is renewed when a third of its validity is left.
        let expires = readings.certificate.is_some_and(|(from, until)| {
            let left = until.since(at);
            left < DAY.saturating_mul(7) && left.saturating_mul(4) < until.since(from)
        });
        found.add("ReelmeshCertificateExpires", "", expires);
    }
}
