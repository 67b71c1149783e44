//! Tests scheduling around nodes that can't write to the origin.

use catalog::render::job::Class;
use catalog::render::scheduler::view::RenderedUnit;
use catalog::render::scheduler::{Decision, History, View};
use protocol::id::{GenerationId, NodeId};
use protocol::job::Unit;
use testkit::world::at_ms;

use super::node_mut;
use crate::scheduler::{assigned, node_view, view, waiting, waiting_because};
use crate::throughput::report_at;

pub(super) const PROBLEM: &str = "the origin at /mnt/x is not responding";

fn set_problem(view: &mut View, id: u64, has_problem: bool) {
    node_mut(view, id).publish_problem = has_problem.then(|| PROBLEM.to_owned());
}

/// Two nodes, of which the first holds 100 unpublished pieces.
fn with_results() -> View {
    let mut view = view(vec![node_view(1, 1), node_view(2, 1)], Vec::new());
    let generation = GenerationId::derived(at_ms(0), 1, 0);
    let unit = |number| RenderedUnit {
        generation,
        unit: Unit::Piece(number),
        epoch: 1,
        node: NodeId(1),
    };
    view.rendered = (0..100).map(unit).collect();
    view.stranded = [(generation, waiting(1, 1, Class::Bulk))].into();
    view
}

/// Runs a round every second, and returns the seconds with losses and their numbers. `problems`
/// says which of the two nodes report a problem at a time.
fn losses(mut view: View, problems: impl Fn(i64) -> [bool; 2]) -> Vec<(i64, usize)> {
    let mut history = History::default();
    let mut losses = Vec::new();
    for second in 0..120 {
        let now = at_ms(second * 1000);
        report_at(&mut view, now);
        for (id, has_problem) in (1..).zip(problems(second)) {
            set_problem(&mut view, id, has_problem);
        }
        let decisions = history.plan(view.clone(), now);
        for decision in &decisions {
            let Decision::LoseUnit { unit, .. } = decision else {
                panic!("{decision:?}");
            };
            view.rendered.retain(|other| other.unit != *unit);
        }
        if !decisions.is_empty() {
            losses.push((second, decisions.len()));
        }
    }
    losses
}

#[test]
fn a_node_that_cannot_publish_gets_only_jobs_that_no_healthy_node_can_run() {
    let job = waiting(1, 1, Class::Bulk);
    let mut view = view(vec![node_view(1, 1), node_view(2, 1)], vec![job.clone()]);
    set_problem(&mut view, 1, true);
    node_mut(&mut view, 2).load.bulk = 1;
    assert_eq!(assigned(&view, at_ms(0)), []);
    assert_eq!(
        waiting_because(&view, job.id, at_ms(0))[0],
        format!("Node n1 is not accepting jobs, because {PROBLEM}.")
    );
    let mut outage = view.clone();
    set_problem(&mut outage, 2, true);
    assert_eq!(assigned(&outage, at_ms(0)), [(1, 1)]);
    let in_place = view.waiting.get_mut(&job.id).unwrap();
    (in_place.is_unread, in_place.copies) = (true, vec![NodeId(1)]);
    assert_eq!(assigned(&view, at_ms(0)), [(1, 1)]);
}

#[test]
fn results_that_cannot_be_published_are_rendered_again() {
    let expected = [(20, 16), (45, 84)];
    assert_eq!(losses(with_results(), |_| [true, false]), expected);
    let flapping = losses(with_results(), |second| [second % 5 < 2, false]);
    assert_eq!(flapping, expected);
}

#[test]
fn an_outage_of_the_whole_origin_keeps_the_results() {
    let noticed_after = |delay| losses(with_results(), move |second| [true, second >= delay]);
    assert_eq!(noticed_after(17), []);
    assert_eq!(noticed_after(40), [(20, 16)]);
    let recovery = losses(with_results(), |second| [second < 75, second < 60]);
    assert_eq!(recovery, []);
}

#[test]
fn results_are_kept_if_no_other_node_can_render_them() {
    let mut view = with_results();
    node_mut(&mut view, 2).slots = 0;
    assert_eq!(losses(view, |_| [true, false]), []);
}
