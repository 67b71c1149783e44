//! Tests that placement accounts for the transfer of originals.

use catalog::render::job::Class;
use catalog::render::scheduler::view::{NodeView, WaitingJob};
use catalog::render::scheduler::{View, plan};
use protocol::failure::FailureClass;
use protocol::id::NodeId;
use testkit::world::{at_ms, failure};

use super::{node_mut, pool_job, pool_view};
use crate::scheduler::{assigned, carried_out, node_view, view, waiting, waiting_because};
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
    let mut view = two_sites(vec![waiting(1, 1, Class::Audio)]);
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
            class: Class::Audio,
            megapixels: 260,
            source_bytes,
            original_bytes: 6 << 30,
            ..pool_job(1)
        };
        let mut view = pool_view(1, vec![job]);
        let holder = node_mut(&mut view, 1);
        (holder.slots, holder.load.audio) = (1, 1);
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
        ..waiting(1, 1, Class::Audio)
    };
    let view = view(vec![node_view(1, 1), node_view(2, 1)], vec![job]);
    assert_eq!(assigned(&view, at_ms(0)), [(1, 2)]);
}

/// Regression: only the holder's own slots were compared, and only if the transfer took longer than
/// the render.
#[test]
fn a_piece_waits_for_a_busy_node_at_its_site_that_finishes_it_sooner() {
    let mut view = two_sites(vec![piece(0, 1), piece(1, 1)]);
    node_mut(&mut view, 1).slots = 0;
    // The transfer takes 1.5 s, and a piece 2 s.
    node_mut(&mut view, 2).links = [(NodeId(1), 8_000_000)].into();
    view.nodes.insert(NodeId(3), node_view(3, 1));
    let (id, second) = view.waiting.pop_last().expect("two jobs");
    assert_eq!(assigned(&view, at_ms(0)), [(0, 3)]);
    let decisions = plan(&view, at_ms(0));
    let mut view = carried_out(view, &decisions, at_ms(0));
    view.waiting.insert(id, second);
    assert_eq!(assigned(&view, at_ms(100)), [(1, 2)]);
    assert_eq!(assigned(&view, at_ms(1800)), []);
}

#[test]
fn concurrent_transfers_share_the_link() {
    let mut view = two_sites((0..10).map(|number| piece(number, 1)).collect());
    for id in 3..6 {
        let node = NodeView {
            site: "remote".to_owned(),
            ..node_view(id, 1)
        };
        view.nodes.insert(node.id, node);
    }
    // The local slot needs 20 s for all pieces. Remote pieces need 6.8, 11.6 and 16.4 s.
    assert_eq!(assigned(&view, at_ms(0)).len(), 3);
    view.remote_reads = vec![(String::new(), "third".to_owned()); 3];
    assert_eq!(assigned(&view, at_ms(0)), [(0, 1)]);
}

#[test]
fn the_bandwidth_limit_of_either_site_caps_a_fast_link() {
    let mut view = two_sites(vec![piece(0, 1), piece(1, 1)]);
    node_mut(&mut view, 2).links = [(NodeId(1), 100_000_000)].into();
    assert_eq!(assigned(&view, at_ms(0)), [(0, 1), (1, 2)]);
    for site in ["", "remote"] {
        view.site_limits = [(site.to_owned(), 1_000_000)].into();
        assert_eq!(assigned(&view, at_ms(0)), [(0, 1)]);
    }
}

#[test]
fn a_light_job_waits_at_its_site_if_the_holder_does_not_render() {
    let mut view = two_sites(vec![waiting(1, 1, Class::Audio)]);
    node_mut(&mut view, 1).slots = 0;
    assert_eq!(assigned(&view, at_ms(0)), [(1, 2)]);
    view.nodes.insert(NodeId(3), node_view(3, 1));
    node_mut(&mut view, 3).load.audio = 1;
    assert_eq!(assigned(&view, at_ms(0)), []);
}

#[test]
fn an_excluded_site_renders_only_if_it_has_the_only_reachable_copy() {
    let job = WaitingJob {
        excluded_sites: ["remote".to_owned()].into(),
        ..piece(1, 1)
    };
    let id = job.id;
    let mut view = two_sites(vec![job]);
    node_mut(&mut view, 1).slots = 0;
    assert_eq!(assigned(&view, at_ms(0)), []);
    assert_eq!(
        waiting_because(&view, id, at_ms(0)),
        ["Node n2 is at the site remote, which the video's project excludes."]
    );
    let job = view.waiting.get_mut(&id).expect("queued");
    job.copies.push(NodeId(2));
    assert_eq!(assigned(&view, at_ms(0)), []);
    node_mut(&mut view, 1).seen_at = None;
    assert_eq!(assigned(&view, at_ms(0)), [(1, 2)]);
}

#[test]
fn a_pool_at_an_excluded_site_gets_no_jobs() {
    let job = WaitingJob {
        excluded_sites: ["cloud".to_owned()].into(),
        ..pool_job(1)
    };
    let id = job.id;
    let mut view = pool_view(1, vec![job]);
    assert_eq!(assigned(&view, at_ms(0)), [(1, 10)]);
    view.pool_sites = vec!["cloud".to_owned()];
    "cloud".clone_into(&mut node_mut(&mut view, 10).site);
    assert_eq!(assigned(&view, at_ms(0)), []);
    assert_eq!(
        waiting_because(&view, id, at_ms(0)),
        ["This job can't run in pool night, because the video's project excludes the pool's site."]
    );
}

#[test]
fn a_render_leaves_the_site_that_received_its_video_only_to_save_a_minute() {
    // Both sites have the original, and a piece takes 2 s.
    let nodes = |pieces: u64| -> Vec<u64> {
        let mut view = two_sites((0..pieces).map(|number| piece(number, 1)).collect());
        for job in view.waiting.keys().copied().collect::<Vec<_>>() {
            let job = view.waiting.get_mut(&job).expect("queued");
            job.copies.push(NodeId(2));
            job.home_site = Some("remote".to_owned());
        }
        assigned(&view, at_ms(0)).iter().map(|job| job.1).collect()
    };
    assert_eq!(nodes(1), [2]);
    assert_eq!(nodes(20), [2]);
    assert_eq!(nodes(60), [2, 1]);
}

#[test]
fn a_pull_waits_for_the_site_of_its_original_even_on_a_fast_link() {
    let placed = |is_pull| {
        let job = WaitingJob {
            is_pull,
            ..waiting(1, 1, Class::Audio)
        };
        let mut view = two_sites(vec![job]);
        node_mut(&mut view, 1).load.audio = 1;
        node_mut(&mut view, 2).links = [(NodeId(1), 100_000_000)].into();
        assigned(&view, at_ms(0))
    };
    assert_eq!(placed(false), [(1, 2)]);
    assert_eq!(placed(true), []);
}
