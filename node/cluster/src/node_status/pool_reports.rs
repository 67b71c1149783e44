//! Pure: limits the content and the total size of pool workers' status reports.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::cluster::node_status::StatusReport;
use protocol::format_level::FormatLevel;
use protocol::frame;

/// Clears the fields that a pool worker has no reason to set. Through them, it could lock users out
/// or hold up an upgrade.
pub(super) fn restrict(report: &mut StatusReport) {
    if report.node.is_pool_worker() {
        report.links = Vec::new();
        report.installed = None;
        report.wrong_passwords = Vec::new();
        report.publish_problem = None;
        report.started_with = None;
        report.archives = Vec::new();
        report.conditions = Vec::new();
        report.problems = Vec::new();
        report.shares_originals_with = Vec::new();
        report.origin = protocol::cluster::origin::OriginReport::default();
    }
}

/// Leaves out the GPUs, speeds and elements of pool workers once `reports` take half of `max_bytes`,
/// so that every worker's basic report fits. The leader, which schedules, has the complete reports.
pub(super) fn fit(reports: &mut [StatusReport], max_bytes: usize) {
    if !reports.iter().any(|report| report.node.is_pool_worker()) {
        return;
    }
    let mut total_bytes = 0_usize;
    for report in reports {
        let encoded = frame::encode(FormatLevel::NEWEST, &*report);
        total_bytes = total_bytes.saturating_add(encoded.map_or(max_bytes, |bytes| bytes.len()));
        if report.node.is_pool_worker() && total_bytes > max_bytes / 2 {
            report.gpus = Vec::new();
            report.throughputs = Vec::new();
            report.missing_elements = Vec::new();
        }
    }
}

#[cfg(test)]
mod tests {
    use protocol::cluster::node_status::{VitalsReply, WrongPasswords};
    use protocol::gpu::{GpuState, GpuStatus};
    use protocol::id::NodeId;
    use protocol::time::Timestamp;

    use super::*;

    #[test]
    fn a_pool_worker_cannot_lock_out_users() {
        for (node, kept) in [(NodeId(2), 1), (NodeId::FIRST_POOL_WORKER, 0)] {
            let mut report = StatusReport {
                wrong_passwords: vec![WrongPasswords { of: 7, count: 99 }],
                ..StatusReport::empty(node, Timestamp::default())
            };
            restrict(&mut report);
            assert_eq!(report.wrong_passwords.len(), kept);
        }
    }

    #[test]
    fn the_reports_of_a_thousand_workers_with_many_gpus_fit_into_a_reply() {
        let now = Timestamp::default();
        let gpu = GpuStatus {
            id: "nvidia0".to_owned(),
            name: "NVIDIA RTX 6000 Ada Generation".to_owned(),
            state: GpuState::Available,
            slots: 4,
            encoder: Some("nvh264enc".to_owned()),
            decodes: vec!["HEVC 10-bit".to_owned(); 12],
            filters: Vec::new(),
            problems: Vec::new(),
        };
        let report = |number| StatusReport {
            gpus: vec![gpu.clone(); 8],
            ..StatusReport::empty(NodeId(NodeId::FIRST_POOL_WORKER.0 + number), now)
        };
        let reports = (0..1000).map(report).collect();
        let mut reply = VitalsReply { now, reports };
        assert!(frame::encode(FormatLevel::NEWEST, &reply).is_err());
        fit(&mut reply.reports, frame::BODY_MAX);
        assert!(frame::encode(FormatLevel::NEWEST, &reply).is_ok());
        assert_eq!(reply.reports[0].gpus.len(), 8);
    }
}
