//! Tests that placement accounts for the transfer of originals.

use catalog::render::job::Class;
use catalog::render::scheduler::View;
use catalog::render::scheduler::view::{NodeView, WaitingJob};
use protocol::failure::FailureClass;
use protocol::id::NodeId;
use testkit::world::{at_ms, failure};

use super::{node_mut, pool_job, pool_view};
use crate::scheduler::{assigned, node_view, view, waiting};
use crate::throughput::piece;

/// Node 1 has a 12 MB original, and node 2 is at another site.
fn two_sites(jobs: Vec<WaitingJob>) -> View {
    let remote = NodeView {
        site: "remote".to_owned(),
        ..node_view(2, 1)
    };
    let jobs = jobs.into_iter().map(|job| WaitingJob {
        copies: vec![NodeId(1)],
        source_bytes: 12_000_000,
        original_bytes: 12_000_000,
        megapixels: 200,
        ..job
    });
    view(vec![node_view(1, 1), remote], jobs.collect())
}

/// Regression: the audio of a 2 s video went over a slow, unmeasured link and took a minute.
#[test]
fn audio_stays_at_its_site_unless_the_link_is_known_to_be_fast() {
    let mut view = two_sites(vec![waiting(1, 1, Class::Sound)]);
    node_mut(&mut view, 1).load.interactive = 1;
    assert_eq!(assigned(&view, at_ms(0)), [(1, 1)]);
    node_mut(&mut view, 2).links = [(NodeId(1), 200_000)].into();
    assert_eq!(assigned(&view, at_ms(0)), [(1, 1)]);
    node_mut(&mut view, 2).links = [(NodeId(1), 100_000_000)].into();
    assert_eq!(assigned(&view, at_ms(0)), [(1, 2)]);
}

#[test]
fn only_a_long_queue_overflows_to_another_site() {
    // A piece takes 2 s, and the transfer another 4.8 s.
    let nodes = |pieces: u64| -> Vec<u64> {
        let view = two_sites((0..pieces).map(|number| piece(number, 1)).collect());
        assigned(&view, at_ms(0)).iter().map(|job| job.1).collect()
    };
    assert_eq!(nodes(3), [1]);
    assert_eq!(nodes(10), [1, 2]);
}

#[test]
fn light_jobs_leave_the_holder_only_if_they_read_a_small_part() {
    let placed = |source_bytes| {
        let job = WaitingJob {
            class: Class::Sound,
            megapixels: 260,
            source_bytes,
            original_bytes: 6 << 30,
            ..pool_job(1)
        };
        let mut view = pool_view(1, vec![job]);
        let holder = node_mut(&mut view, 1);
        (holder.slots, holder.load.sound) = (1, 1);
        assigned(&view, at_ms(0))
    };
    assert_eq!(placed(6 << 30), []);
    assert_eq!(placed(120 << 20), [(1, 10)]);
}

/// Regression: the job waited for the holder, which was excluded because the job had failed there.
#[test]
fn a_light_job_that_failed_on_the_only_holder_moves_to_another_node() {
    let job = WaitingJob {
        copies: vec![NodeId(1)],
        source_bytes: 6 << 30,
        failed: Some((Some(NodeId(1)), failure(FailureClass::Crashed))),
        ..waiting(1, 1, Class::Sound)
    };
    let view = view(vec![node_view(1, 1), node_view(2, 1)], vec![job]);
    assert_eq!(assigned(&view, at_ms(0)), [(1, 2)]);
}
