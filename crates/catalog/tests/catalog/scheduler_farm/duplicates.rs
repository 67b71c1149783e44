//! Tests second attempts of slow jobs.

use catalog::render::scheduler::view::RunningJob;
use catalog::render::scheduler::{Decision, History, View, plan};
use protocol::cluster::node_status::PauseReason;
use protocol::id::NodeId;
use testkit::world::at_ms;

use super::node_mut;
use crate::scheduler::view;
use crate::throughput::{cpu_node, piece, report_at, started};

const NOW_MS: i64 = 10_000;

/// `busy` nodes that have run a piece for 10 s, and `idle` nodes that would need 2 s for it.
fn farm(busy: u64, idle: u64, progress_permille: u16) -> View {
    let jobs: Vec<_> = (0..busy).map(|number| piece(number, 1)).collect();
    let nodes = (1..=busy).map(|id| cpu_node(id, 500));
    let mut view = started(view(nodes.collect(), jobs.clone()));
    view.duplicable = jobs.into_iter().map(|job| (job.id, job)).collect();
    let idle = (101..101 + idle).map(|id| (NodeId(id), cpu_node(id, 500)));
    view.nodes.extend(idle);
    for job in view.running.values_mut() {
        job.lease_until = at_ms(NOW_MS) + view.lease;
        job.progress_permille = progress_permille;
    }
    report_at(&mut view, at_ms(NOW_MS));
    view
}

fn duplicated_on(view: &View) -> Vec<u64> {
    let decisions = plan(view, at_ms(NOW_MS)).into_iter();
    let nodes = decisions.filter_map(|decision| match decision {
        Decision::Duplicate { node, .. } => Some(node.0),
        _ => None,
    });
    nodes.collect()
}

#[test]
fn only_a_clearly_late_attempt_is_duplicated() {
    assert_eq!(duplicated_on(&farm(1, 2, 200)), [101]);
    assert_eq!(duplicated_on(&farm(1, 2, 0)), [101], "overdue by 8 s");
    assert!(duplicated_on(&farm(1, 2, 700)).is_empty(), "4.3 s are left");
    assert!(duplicated_on(&farm(1, 0, 200)).is_empty());
}

#[test]
fn the_join_of_a_large_file_is_not_duplicated() {
    let mut view = farm(1, 1, 1);
    for (disk_bytes, expected) in [(1 << 20, 1), (2 << 30, 0)] {
        for job in view.duplicable.values_mut() {
            (job.workload, job.megapixels, job.result_bytes) = (None, 1, disk_bytes);
        }
        node_mut(&mut view, 101).disk_free_bytes = None;
        assert_eq!(duplicated_on(&view).len(), expected);
    }
}

/// Regression: a 20 s video took 321 s on a paused node although another node was idle.
#[test]
fn the_job_of_a_paused_node_is_duplicated_whatever_its_progress() {
    let mut view = farm(1, 1, 950);
    node_mut(&mut view, 1).rest = Some(PauseReason::InUse);
    assert_eq!(duplicated_on(&view), [101]);
}

#[test]
fn queued_jobs_come_before_duplicates() {
    let mut view = farm(1, 1, 200);
    view.waiting.insert(piece(7, 2).id, piece(7, 2));
    let decisions = plan(&view, at_ms(NOW_MS));
    assert!(matches!(decisions[..], [Decision::Assign { .. }]));
}

#[test]
fn duplicates_use_at_most_a_tenth_of_the_slots() {
    assert_eq!(duplicated_on(&farm(50, 50, 200)).len(), 10);
}

#[test]
fn a_job_whose_duplicates_keep_failing_gets_only_three() {
    let (view, mut history) = (farm(1, 1, 200), History::default());
    let rounds = (0..5).map(|_| history.plan(view.clone(), at_ms(NOW_MS)).len());
    assert_eq!(rounds.collect::<Vec<_>>(), [1, 1, 1, 0, 0]);
}

#[test]
fn the_lease_of_a_duplicate_expires_separately() {
    let mut view = farm(1, 1, 200);
    let first = view.running.values().next().unwrap().clone();
    let second = RunningJob {
        node: NodeId(101),
        lease_until: at_ms(0),
        ..first
    };
    view.duplicates.insert(second.id, second);
    let decisions = plan(&view, at_ms(NOW_MS));
    assert!(
        matches!(
            decisions[..],
            [Decision::Release {
                node: Some(NodeId(101)),
                ..
            }]
        ),
        "{decisions:?}"
    );
}
