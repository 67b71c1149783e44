//! Pure: the conditions of alerts that follow from the catalogue and the status reports.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};

use api_types::cluster::node::Node;
use catalog::Catalog;
use catalog::archive::Tier;
use catalog::render::job::Phase;
use catalog::render::scheduler::{Blocked, PUBLISHING_TASK, publishing_failure};
use protocol::cluster::alert::Condition;
use protocol::cluster::node_status::{ArchiveReport, NodeProblem, ProblemKind, StatusReport};
use protocol::format_level::FormatLevel;
use protocol::id::NodeId;
use protocol::safety::SafetyState;
use protocol::time::Timestamp;

use crate::state::LiveStats;

const TERABYTE: u64 = 1_000_000_000_000;
/// A node with less room above its reserve can't take a typical file.
const FULL_BELOW_BYTES: u64 = 100_000_000;
const LAG_ENTRIES: u64 = 5000;
/// The number of parked jobs that are inspected.
const PARKED_JOBS_MAX: usize = 1000;

/// The conditions that hold.
#[derive(Debug, Default)]
pub(super) struct Found(pub(super) Vec<Condition>);

impl Found {
    /// Adds a condition if `value` isn't 0.
    pub(super) fn add(&mut self, name: &str, subject: &str, value: impl Into<u64>) {
        let value = value.into();
        self.0.extend((value > 0).then(|| Condition {
            name: name.to_owned(),
            subject: subject.to_owned(),
            value,
            cause: None,
        }));
    }

    pub(super) fn add_because(&mut self, name: &str, subject: &str, cause: Option<String>) {
        self.0.push(Condition {
            name: name.to_owned(),
            subject: subject.to_owned(),
            value: 1,
            cause,
        });
    }

    pub(super) fn add_blocked(&mut self, blocked: Blocked) {
        let waiting_bytes = blocked.waiting_for_space_bytes;
        self.add("ReelmeshWaitingForSpace", "renders", waiting_bytes);

        self.0.extend(blocked.reason.map(|reason| Condition {
            name: "ReelmeshJobsBlocked".to_owned(),
            value: blocked.jobs,
            cause: Some(reason),
            ..Condition::default()
        }));
    }
}

/// One node's view of the cluster.
#[derive(Debug, Clone, Copy)]
pub(super) struct Cluster<'a> {
    pub(super) catalog: &'a Catalog,
    /// Includes pool workers.
    pub(super) nodes: &'a [Node],
    pub(super) live: &'a LiveStats,
    pub(super) me: NodeId,
    /// This node's own conditions, which are newer than its report.
    pub(super) own: &'a [Condition],
    pub(super) now: Timestamp,
}

impl Cluster<'_> {
    pub(super) fn check(self, found: &mut Found) {
        self.check_members(found);
        self.check_library(found);
        self.check_archives(found);
        self.check_archived_copies(found);
        let mut has_backup = false;
        for node in self.nodes.iter().filter(|node| node.state == "up") {
            let lacks_encoder = lacks_encoder(self.catalog, node.id);
            found.add("ReelmeshNoEncoder", &node.name, lacks_encoder);

            let report = self.live.vitals.get(&node.id);
            if let Some(report) = report {
                check_report(found, node, report);
                check_problems(found, &node.name, &report.problems);
            }
            let reported: &[Condition] = report.map_or(&[], |report| &report.conditions);
            let own = if node.id == self.me {
                self.own
            } else {
                reported
            };
            // One node's backup is enough.
            let is_backup = |it: &Condition| it.name == "ReelmeshBackupOld";
            has_backup |= node.role != "worker" && !own.iter().any(is_backup);
            let own = own.iter().filter(|it| !is_backup(it));
            found.0.extend(own.map(|it| Condition {
                subject: node.name.clone(),
                ..it.clone()
            }));
        }
        found.add("ReelmeshBackupOld", "", !has_backup);
    }

    fn check_members(self, found: &mut Found) {
        // Workers are often switched off, which is not a problem.
        let members = || self.nodes.iter().filter(|node| node.role != "worker");
        for node in members() {
            found.add("ReelmeshNodeDown", &node.name, node.state != "up");
            if node.state == "up" && node.lag > LAG_ENTRIES {
                found.add("ReelmeshReplicationLag", &node.name, node.lag);
            }
        }
        let has_leader = members().any(|node| node.leader && node.state == "up");
        found.add("ReelmeshNoLeader", "", !has_leader);
        let voters = members().filter(|node| node.member == "voter");
        let all = voters.clone().count();
        let up = voters.filter(|node| node.state == "up").count();
        found.add("ReelmeshMajorityAtRisk", "", up < all && up == all / 2 + 1);
        let versions: BTreeSet<&String> = members().map(|node| &node.version).collect();
        let is_upgrading = versions.len() > 1 || self.catalog.level() != FormatLevel::NEWEST;
        found.add("ReelmeshUpgradeUnfinished", "", is_upgrading);
    }

    fn check_library(self, found: &mut Found) {
        let Self { catalog, live, .. } = self;
        let originals = catalog.safety_summary(|_| true, |node| live.reachable.contains(&node));
        let not_safe = originals.at_risk + originals.unreachable + originals.lost;
        found.add("ReelmeshOriginalsUnderReplicated", "", not_safe);
        if originals.unreachable > 0 {
            self.check_unreachable(found, originals.unreachable);
        }
        found.add("ReelmeshOriginalsLost", "", originals.lost);
        let held = catalog.held_uploads().count() as u64;
        found.add("ReelmeshUploadsHeld", "", held);
        let unmanaged = catalog
            .projects()
            .filter(|project| project.is_restricted && !catalog.has_manager(&project.members));
        found.add("ReelmeshProjectsUnmanaged", "", unmanaged.count() as u64);
        if let Some(hold) = catalog.holds().last() {
            found.add_because("ReelmeshDeletionsHeld", "", Some(hold.doubt.to_string()));
        }
        if catalog.count_of_jobs(Phase::Running) == 0 {
            found.add("ReelmeshJobsWaiting", "", catalog.count_of_queued_jobs());
        }
        let (copies, restores) = catalog.bytes_waiting_for_space(&|node| live.room_bytes(node));
        found.add("ReelmeshWaitingForSpace", "copies", copies);
        found.add("ReelmeshWaitingForSpace", "restores", restores);
    }

    /// Reports offline nodes and unavailable archives separately, because their advice differs.
    fn check_unreachable(self, found: &mut Found, originals: u64) {
        let is_online = |node: NodeId| self.live.reachable.contains(&node);
        let (mut on_nodes, mut in_archives) = (0_u64, BTreeMap::<&str, u64>::new());
        for (holding, files) in self.catalog.holdings() {
            if self.catalog.safety_state(holding, &is_online) != SafetyState::Unreachable {
                continue;
            }
            if holding.intact.is_empty() {
                for name in &holding.archives {
                    *in_archives.entry(name.as_str()).or_default() += files.len() as u64;
                }
            } else {
                on_nodes += files.len() as u64;
            }
        }
        // An image sequence is one original, but has several files.
        found.add("ReelmeshOriginalsUnreachable", "", on_nodes.min(originals));
        for (name, files) in in_archives {
            let count = files.min(originals);
            found.add("ReelmeshOriginalsArchiveUnreachable", name, count);
        }
    }

    fn check_archived_copies(self, found: &mut Found) {
        for archive in self.catalog.archives().filter(|archive| archive.is_used) {
            let name = &archive.name;
            let damaged = self.catalog.damaged_in_archive(name);
            let rewritten = self.catalog.rewritten_in_archive(name);
            let overdue = self.catalog.overdue_checks(archive, self.now);
            let is_configured = self.catalog.is_archive_configured(archive);

            found.add("ReelmeshArchiveDamaged", name, damaged as u64);
            found.add(
                "ReelmeshArchiveReverted",
                name,
                self.catalog.is_checking_reverted(archive),
            );
            found.add("ReelmeshArchiveRewritten", name, rewritten as u64);
            found.add("ReelmeshArchiveChecksOverdue", name, overdue as u64);
            found.add("ReelmeshArchiveNotConfigured", name, !is_configured);
        }
    }

    fn check_archives(self, found: &mut Found) {
        let Self { catalog, live, .. } = self;
        let mut problems = BTreeMap::<&str, Vec<(&Node, &ArchiveReport)>>::new();
        problems.extend(catalog.archives().map(|it| (it.name.as_str(), Vec::new())));
        for node in self.nodes.iter().filter(|node| node.state == "up") {
            let report = live.vitals.get(&node.id);
            for archive in report.into_iter().flat_map(|report| &report.archives) {
                let known = problems.entry(archive.name.as_str()).or_default();
                known.extend(archive.problem.is_some().then_some((node, archive)));
            }
        }
        for (name, problems) in problems {
            let archive = catalog.archive(name);
            let can_use = |id: &NodeId| archive.is_some_and(|it| it.nodes.contains(id));
            if live.reachable.iter().any(can_use) {
                match problems.iter().find(|(node, _)| can_use(&node.id)) {
                    Some((node, report)) if report.is_blocked => {
                        let problem = report.problem.as_deref().unwrap_or_default();
                        let cause = format!("on {}, {problem}", node.name);
                        found.add_because("ReelmeshArchiveNotWritable", name, Some(cause));
                    }
                    // Other problems aren't quoted: they can name the files of a restricted project.
                    Some((node, _)) => {
                        let cause = format!("node {} reports errors", node.name);
                        found.add_because("ReelmeshArchiveFailing", name, Some(cause));
                    }
                    None => {}
                }
                continue;
            }
            let is_configured = !problems.is_empty() || archive.is_some_and(|it| it.is_used);
            let is_cold = archive.is_some_and(|it| it.details.is_cold);
            if (is_configured && !is_cold) || has_work(catalog, name) {
                let blocked = problems.iter().find(|(_, report)| report.is_blocked);
                let cause = blocked.and_then(|(_, report)| report.problem.clone());
                found.add_because("ReelmeshArchiveUnavailable", name, cause);
            }
        }
        let mut blocked = BTreeMap::<&str, u64>::new();
        for job in catalog.parked_jobs(None).take(PARKED_JOBS_MAX) {
            if let Some((archive, _)) = catalog.restore_over_limit(job, self.now) {
                *blocked.entry(archive.name.as_str()).or_default() += 1;
            }
        }
        for (name, jobs) in blocked {
            found.add("ReelmeshRestoreNeeded", name, jobs);
        }
    }
}

/// Whether `node` should render, but none of its encoders has passed the test.
pub(in crate::cluster) fn lacks_encoder(catalog: &Catalog, node: NodeId) -> bool {
    let node = catalog.node(node);
    node.is_some_and(|node| node.slots > 0 && node.encoders.is_empty() && !node.is_starting())
}

/// Whether files are waiting to be written to an archive, or to be restored from it.
fn has_work(catalog: &Catalog, name: &str) -> bool {
    // An outdated index can wait until its tape is loaded for another reason.
    let due = catalog.due_archive_folders().into_iter().filter(|id| {
        catalog.due_copies(*id).next().is_some() || catalog.due_deletions(*id).next().is_some()
    });
    let mut folders = due.filter_map(|id| catalog.archive_folder(id));
    folders.any(|folder| folder.archive == name)
        || catalog.holdings().any(|(holding, _)| {
            holding.tier == Tier::Restoring && holding.archives.iter().any(|it| it == name)
        })
}

/// Raises one alert for each kind of problem that a node reports.
fn check_problems(found: &mut Found, node: &str, problems: &[NodeProblem]) {
    let mut causes = BTreeMap::<&str, Vec<String>>::new();

    for NodeProblem { kind, name, text } in problems {
        let (alert, cause) = match kind {
            ProblemKind::Overlap | ProblemKind::ArchiveOverlap => {
                ("ReelmeshStorageShared", text.clone())
            }
            ProblemKind::Uploads | ProblemKind::DataFolder => {
                ("ReelmeshDataFolderUnusable", text.clone())
            }
            // It has an alert of its own.
            ProblemKind::Task if name == PUBLISHING_TASK => continue,
            ProblemKind::Task => ("ReelmeshTaskFailing", format!("{name}: {text}")),
        };
        causes.entry(alert).or_default().push(cause);
    }

    for (alert, causes) in causes {
        found.add_because(alert, node, Some(causes.join("; ")));
    }
}

/// Checks the report of an online node.
fn check_report(found: &mut Found, node: &Node, report: &StatusReport) {
    let (name, is_worker) = (node.name.as_str(), node.role == "worker");
    if is_worker && report.publish_problem.is_some() {
        let cause = report.publish_problem.clone();
        found.add_because("ReelmeshWorkerCannotPublish", name, cause);
    }
    if let Some(failure) = publishing_failure(report) {
        found.add_because("ReelmeshPublishingFails", name, Some(failure.to_owned()));
    }
    let missing_bytes = report.origin.missing_copies_bytes;
    found.add("ReelmeshSecondCopiesMissing", name, missing_bytes);
    let traffic = &report.site_traffic;
    let has_backlog =
        traffic.originals_to_receive_bytes > 0 || traffic.renditions_to_receive_bytes > 0;
    let is_stalled = !is_worker && has_backlog && traffic.received_bytes_per_s == 0;
    found.add("ReelmeshSiteLinkStalled", name, is_stalled);
    let Some(room_bytes) = report.room_bytes() else {
        return;
    };
    // A small capacity doesn't make the disk tight, so this uses the file system's free space.
    let (free_bytes, reserve_bytes) = (report.free_for_renders_bytes(), report.disk_reserve_bytes);
    let is_tight = free_bytes <= reserve_bytes.saturating_mul(2);
    if is_worker {
        if is_tight {
            found.add("ReelmeshWorkerDiskFull", name, free_bytes.max(1));
        }
        return;
    }
    let size_bytes = report.disk_total_bytes.saturating_sub(reserve_bytes);
    for (alert, below_bytes) in [
        ("ReelmeshDiskLow", (size_bytes / 10).min(2 * TERABYTE)),
        ("ReelmeshDiskNearlyFull", (size_bytes / 20).min(TERABYTE)),
    ] {
        if is_tight || room_bytes < below_bytes {
            found.add(alert, name, room_bytes.max(1));
        }
    }
    // A node refuses exactly the files that are larger than its room.
    if room_bytes <= FULL_BELOW_BYTES.min(size_bytes / 100).min(reserve_bytes) {
        found.add("ReelmeshDiskFull", name, room_bytes.max(1));
    }
}
