//! Restores, and the jobs and rules that need an archived original.

use catalog::cluster::membership::DrainNode;
use catalog::command::ReleaseJob;
use catalog::editing::proxy_rule::{PutRule, RuleCommand};
use catalog::placement::MarkDamaged;
use protocol::id::RuleId;
use protocol::job::Priority;
use protocol::preset::Preset;
use testkit::world::proxy_id;

use super::*;

fn preset() -> String {
    Preset::built_in().remove(0).name
}

impl Cluster {
    fn create_proxy(&mut self, number: u64) {
        self.must(commands::create_proxy(
            proxy_id(number),
            video_id(number),
            preset(),
        ));
    }

    /// Proposes to unpark every parked job, and returns the number that are still parked.
    fn unpark(&mut self) -> usize {
        let ids = self.catalog().parked_jobs(None).map(|it| it.id).collect();
        self.send(ArchiveCommand::Unpark(ids));
        self.catalog().parked_jobs(None).count()
    }
}

#[test]
fn a_job_reads_an_online_archive_and_is_parked_while_no_node_can() {
    let mut cluster = Cluster::archived("nas");
    cluster.must(mount("nas", None));
    cluster.create_proxy(1);
    assert_eq!(
        (cluster.unpark(), cluster.safety(1)),
        (1, SafetyState::Unreachable)
    );

    cluster.must(mount("nas", Some(details("nas"))));
    assert_eq!(
        (cluster.unpark(), cluster.video(1).tier()),
        (0, Tier::Archived)
    );
}

#[test]
fn a_restore_says_that_the_nodes_are_drained_or_offline() {
    let mut cluster = Cluster::archived("nas");
    cluster.send(ArchiveCommand::Restore(vec![video_id(1)]));
    let project = cluster.video(1).project;
    assert_eq!(cluster.catalog().restore_obstacle(project, |_| true), None);

    let offline = cluster.catalog().restore_obstacle(project, |_| false);
    assert!(offline.unwrap().contains("waiting for an online node"));

    cluster.must(Command::Cluster(ClusterCommand::DrainNode(DrainNode {
        node: NODE,
        draining: true,
    })));
    let drained = cluster.catalog().restore_obstacle(project, |_| true);
    assert!(drained.unwrap().contains("nodes drain NAME --undo"));
}

#[test]
fn jobs_restore_cold_originals_within_the_daily_limit_and_only_for_a_while() {
    let mut cluster = Cluster::archived("tape");
    cluster.upload(2, "b.mov", None);
    cluster.render();
    cluster.archive(2, "tape");
    let tiers = |cluster: &Cluster| [1, 2].map(|number| cluster.video(number).tier());
    for number in [1, 2] {
        cluster.create_proxy(number);
        cluster.unpark();
    }
    assert_eq!(tiers(&cluster), [Tier::Restoring, Tier::Archived]);
    assert_eq!(cluster.catalog().count_of_queued_jobs(), 0);

    cluster.add_copy(1);
    assert_eq!(cluster.unpark(), 1);
    cluster.now = cluster.now + DAY;
    cluster.unpark();
    assert_eq!(tiers(&cluster), [Tier::Nodes, Tier::Restoring]);

    let job = cluster.next_job().unwrap().id;
    cluster.now = cluster.now + DAY.saturating_mul(7);
    assert_eq!(cluster.free(), Reply::Already, "the jobs haven't run");
    cluster.must(Command::CancelJob { job });
    cluster.free();
    cluster.report(Finding::Frozen);
    cluster.free();
    assert_eq!(tiers(&cluster), [Tier::Archived, Tier::Restoring]);
}

#[test]
fn a_cold_original_is_read_only_until_its_restore_is_cancelled() {
    let (mut cluster, ids) = (Cluster::archived("tape"), vec![video_id(1)]);
    let suppliers = |cluster: &Cluster| cluster.catalog().suppliers(cluster.video(1));
    cluster.send(ArchiveCommand::Restore(ids.clone()));
    assert_eq!(suppliers(&cluster), [NODE]);
    cluster.send(ArchiveCommand::Cancel(ids));
    assert_eq!(
        (suppliers(&cluster), cluster.video(1).tier()),
        (vec![], Tier::Archived)
    );
}

#[test]
fn a_single_node_repairs_its_copy_from_its_second_copy() {
    for archive in ["nas", "tape"] {
        let mut cluster = Cluster::with_video();
        cluster.must(request(video_id(1), archive, false));
        cluster.report(Finding::Intact);
        assert_eq!(cluster.free(), Reply::Already);
        let safety = cluster
            .catalog()
            .safety(cluster.video(1), &|_| true)
            .unwrap();
        assert_eq!((safety.available_copies, safety.shortfall), (2, None));

        let (node, blobs) = (NODE, vec![blob(1)]);
        cluster.must(Command::Cluster(ClusterCommand::MarkDamaged(MarkDamaged {
            node,
            blobs,
        })));
        cluster.send(ArchiveCommand::Restore(vec![video_id(1)]));
        assert_eq!(cluster.catalog().intact_suppliers(cluster.video(1)), [NODE]);
    }
}

#[test]
fn a_proxy_rule_skips_a_cold_video_until_it_is_restored() {
    let mut cluster = Cluster::archived("tape");
    cluster.must(Command::Rule(RuleCommand::Put(Box::new(PutRule {
        rule: RuleId::derived(at_ms(0), 1, 60),
        name: "All".to_owned(),
        project: None,
        filter: std::iter::empty().collect(),
        preset: preset(),
        is_on: true,
        is_for_past: true,
        priority: Priority::Low,
    }))));
    assert!(cluster.catalog().due_rule_applications().is_empty());

    cluster.send(ArchiveCommand::Restore(vec![video_id(1)]));
    cluster.add_copy(1);
    assert_eq!(cluster.catalog().due_rule_applications().len(), 1);
}

#[test]
fn a_job_is_retried_when_its_lost_original_is_found_in_an_archive() {
    for (level, expected) in [
        (FormatLevel::FOURTH, State::Failed),
        (FormatLevel::NEWEST, State::Waiting),
    ] {
        let mut cluster = Cluster::at_level(level);
        cluster.upload(1, "a.mov", None);
        cluster.render();
        cluster.must(request(video_id(1), "nas", false));
        let found = report(cluster.catalog(), Finding::Intact);
        cluster.create_proxy(1);
        let job = cluster.next_job().unwrap().id;

        cluster.must(Command::AssignJob(AssignJob::new(job, NODE, cluster.now)));
        cluster.must(Command::Cluster(ClusterCommand::MarkDamaged(MarkDamaged {
            node: NODE,
            blobs: vec![blob(1)],
        })));
        cluster.must(Command::ReleaseJob(ReleaseJob {
            job,
            epoch: 1,
            reason: String::new(),
            node: None,
        }));
        assert_eq!(cluster.catalog().job(job).unwrap().state, State::Failed);

        cluster.must(found);
        assert_eq!(cluster.catalog().job(job).unwrap().state, expected);
    }
}
