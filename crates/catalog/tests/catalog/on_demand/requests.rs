//! Which renders a request queues and cancels, and the limits on them.

use catalog::render::job::Class;
use catalog::render::on_demand::{
    PER_VIDEO_MAX, PER_VIEWER_MAX, PREFETCH_MAX, RequestSegment, Stream,
};
use catalog::{Rejection, Reply};
use protocol::job::Unit;
use protocol::media::Lazy;
use testkit::world::{at_ms, probe};

use super::{Farm, TOP};

#[test]
fn near_segments_are_prefetched_singly_and_later_ones_in_whole_runs() {
    let mut farm = Farm::new(1);
    assert_eq!(farm.load(1, TOP, 100, u8::MAX), Reply::Done);
    let first = [(100, 100), (101, 101), (102, 102), (103, 105), (106, 108)];
    assert_eq!(farm.renders(TOP), first);
    assert_eq!(farm.job(TOP, 100).class(), Class::Requested);
    assert_eq!(farm.job(TOP, 101).class(), Class::Prefetch);
    assert!(
        !farm
            .catalog()
            .request_changes(&farm.request(1, TOP, 100, 8))
    );

    farm.load(1, TOP, 102, PREFETCH_MAX);
    assert_eq!(farm.job(TOP, 102).class(), Class::Requested);
    assert_eq!(farm.renders(TOP), first);
    farm.load(1, TOP, 103, PREFETCH_MAX);
    assert_eq!(farm.renders(TOP)[5..], [(109, 111)]);

    farm.load(1, Stream::Video(1), 295, PREFETCH_MAX);
    assert_eq!(farm.renders(Stream::Video(1))[3..], [(298, 299)]);
    farm.world.assert_invariants();
}

#[test]
fn published_pieces_are_not_rendered_again() {
    let mut farm = Farm::new(1);
    let second = farm.catalog().job_of_unit(farm.parent, Unit::Piece(1));
    let second = (**second.unwrap()).clone();
    farm.finish(&second);
    farm.load(1, TOP, 1, 2);
    assert_eq!(farm.renders(TOP), [(3, 3)]);
}

#[test]
fn the_background_render_continues_behind_the_prefetched_segments() {
    let mut farm = Farm::new(1);
    farm.load(1, TOP, 100, 8);
    let [request] = farm.catalog().piece_requests() else {
        panic!("one piece is requested");
    };
    let Unit::Piece(number) = request.unit else {
        panic!("a piece");
    };
    let piece = farm.parent().pieces[number as usize];
    assert!((piece.start..piece.end).contains(&(109 * 50)));
    let job = farm.catalog().job_of_unit(farm.parent, request.unit);
    assert!(farm.catalog().is_awaited(job.unwrap(), at_ms(farm.now_ms)));
}

#[test]
fn a_seek_cancels_only_what_no_other_viewer_needs() {
    let mut farm = Farm::new(1);
    farm.load(1, TOP, 100, 8);
    farm.load(1, Stream::Audio, 100 / 3, 0);
    farm.load(2, TOP, 100, 0);
    farm.load(2, TOP, 104, 0);
    let seek = |farm: &mut Farm, viewer, from, to| {
        let request = RequestSegment {
            abandoned: vec![from],
            ..farm.request(viewer, TOP, to, 0)
        };
        farm.send(request).unwrap();
    };
    seek(&mut farm, 1, 100, 200);
    assert_eq!(farm.renders(TOP), [(100, 100), (103, 105), (200, 200)]);
    seek(&mut farm, 2, 200, 100);
    seek(&mut farm, 1, 7, 200);
    assert_eq!(farm.renders(TOP).len(), 3);
    seek(&mut farm, 1, 200, 250);
    assert_eq!(farm.renders(TOP), [(100, 100), (103, 105), (250, 250)]);
    assert_eq!(farm.renders(Stream::Audio), [(33, 33)]);
    farm.world.assert_invariants();
}

#[test]
fn a_switch_cancels_the_abandoned_segments_of_the_previous_rendition() {
    let mut farm = Farm::new(1);
    farm.load(1, TOP, 10, 2);
    farm.load(1, Stream::Audio, 10, 0);
    let switch = RequestSegment {
        abandoned: vec![10],
        ..farm.request(1, Stream::Video(1), 10, 0)
    };
    farm.send(switch).unwrap();
    assert!(farm.renders(TOP).is_empty());
    assert_eq!(farm.renders(Stream::Video(1)), [(10, 10)]);
    assert_eq!(farm.renders(Stream::Audio), [(10, 10)]);
    farm.world.assert_invariants();
}

#[test]
fn a_flooding_viewer_loses_its_prefetches_and_is_then_refused() {
    let mut farm = Farm::new(1);
    for number in (0..).take(PER_VIEWER_MAX) {
        farm.load(1, TOP, number * 10, 8);
        assert!(farm.renders(TOP).len() <= PER_VIEWER_MAX);
    }
    assert!(farm.renders(TOP).iter().all(|(first, _)| first % 10 == 0));
    farm.load(2, TOP, 250, 8);
    assert_eq!(farm.renders(TOP).len(), PER_VIEWER_MAX + 5);
    // Neither a new render nor another viewer's prefetch gets past the limit.
    for segment in [200, 251] {
        let before = farm.renders(TOP);
        let refused = farm.send(farm.request(1, TOP, segment, 8));
        assert!(matches!(refused, Err(Rejection::Limit { .. })));
        assert_eq!(farm.renders(TOP), before);
    }
    assert_eq!(farm.job(TOP, 251).class(), Class::Prefetch);
    farm.world.assert_invariants();
}

#[test]
fn a_crowd_is_limited_per_video_until_its_requests_go_stale() {
    let mut farm = Farm::new(1);
    for number in (0..).take(PER_VIDEO_MAX) {
        farm.load(u64::from(number), TOP, number, 0);
    }
    let refused = farm.send(farm.request(999, TOP, 299, 0));
    assert!(matches!(refused, Err(Rejection::Limit { .. })));
    farm.now_ms += 120_000;
    farm.load(999, TOP, 299, 0);
    assert_eq!(farm.renders(TOP), [(299, 299)]);
    farm.world.assert_invariants();
}

#[test]
fn requests_for_what_does_not_exist_are_refused() {
    let mut farm = Farm::new(1);
    farm.load(1, TOP, 0, 0);
    let of_render = RequestSegment {
        generation: farm.render(TOP, 0).id,
        ..farm.request(1, TOP, 0, 0)
    };
    for request in [
        of_render,
        farm.request(1, TOP, 300, 0),
        farm.request(1, TOP, u32::MAX, 8),
        farm.request(1, Stream::Video(3), 0, 0),
        farm.request(1, Stream::Audio, 100, 0),
    ] {
        assert!(matches!(
            farm.send(request),
            Err(Rejection::NotFound { .. })
        ));
    }
    let mut unseekable = Farm::with(1, Lazy::Always, probe(1920, 1080, 15_000, true));
    assert!(!unseekable.parent().is_lazy);
    assert!(unseekable.send(unseekable.request(1, TOP, 0, 0)).is_err());
}
