//! A node gets only the jobs for which it has the GStreamer elements.

use catalog::render::job::{Class, Work};
use catalog::render::scheduler::{Decision, View, plan_assignments};
use protocol::id::NodeId;
use protocol::media::elements::{self, Requirement};
use testkit::commands;
use testkit::world::{World, add, at_ms, complete, finish_probe, fresh_reports, node, probe};

use super::{node_mut, pool_job, pool_view};
use crate::scheduler::{assigned, node_view, view, waiting, waiting_because};

fn remove(view: &mut View, node: u64, element: &str) {
    node_mut(view, node).unmet = Requirement::unmet(&[element.to_owned()]);
}

#[test]
fn only_the_jobs_that_need_a_missing_element_wait_and_name_it() {
    let mut source = probe(1920, 1080, 100, true);
    source.container = "ogg".to_owned();
    source.video.codec = "theora".to_owned();
    source.audio[0].codec = "vorbis".to_owned();
    let mut world = World::at_level(protocol::format_level::FormatLevel::NEWEST);
    let announced = world.apply(at_ms(0), commands::announce(node(1)));
    announced.reply.expect("accepted");
    add(&mut world, 1, "a.ogv", 0);
    complete(&mut world, 1);
    finish_probe(&mut world, 1, source);
    let now = world.catalog.at();

    for (element, blocks_video, blocks_audio) in [
        ("theoradec", true, false),
        ("vorbisdec", false, true),
        ("oggdemux", true, true),
        ("av1dec", false, false),
        ("unknown", false, false),
    ] {
        let mut reports = fresh_reports(&world.catalog, now);
        for report in reports.values_mut() {
            report.missing_elements = vec![element.to_owned()];
        }
        let view = View::of(&world.catalog, &reports, now);
        let decisions = plan_assignments(&view, now);

        for (work, is_blocked) in [(Work::Piece, blocks_video), (Work::Audio, blocks_audio)] {
            let starts = decisions.iter().any(|decision| matches!(decision, Decision::Assign { job, .. } if view.waiting[job].work == work));
            let job = view.waiting.values().find(|job| job.work == work).unwrap();
            let reason = waiting_because(&view, job.id, now).join(" ");
            assert_eq!(starts, !is_blocked, "{element}: {reason}");
            assert_eq!(reason.contains(element), is_blocked, "{reason}");
        }
    }
}

#[test]
fn a_probe_moves_to_a_node_with_the_element_or_runs_to_its_failure() {
    let mut job = waiting(1, 1, Class::Interactive);
    job.work = Work::Probe;
    job.failed = Some((Some(NodeId(1)), elements::missing("av1dec")));
    job.needs.element = Some("av1dec".to_owned());
    let mut view = view((1..=3).map(|id| node_view(id, 1)).collect(), vec![job]);

    remove(&mut view, 1, "av1dec");
    remove(&mut view, 2, "av1dec");
    assert!(matches!(assigned(&view, at_ms(0))[..], [(_, 3)]));

    remove(&mut view, 3, "av1dec");
    assert_eq!(assigned(&view, at_ms(0)).len(), 1);
}

#[test]
fn pool_workers_without_the_element_are_skipped() {
    let mut job = pool_job(1);
    job.needs.video_codec = "av1".to_owned();
    let mut view = pool_view(2, vec![job.clone()]);

    remove(&mut view, 10, "av1dec");
    assert!(matches!(assigned(&view, at_ms(0))[..], [(_, 11)]));

    remove(&mut view, 11, "av1dec");
    assert_eq!(
        waiting_because(&view, job.id, at_ms(0)),
        ["Waiting for a free worker in pool night (2 without the GStreamer element av1dec)."]
    );
}
