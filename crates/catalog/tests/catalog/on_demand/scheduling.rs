//! On-demand renders start at once beside other jobs, and viewers share them fairly.

use std::collections::BTreeMap;

use catalog::render::job::Class;
use catalog::render::on_demand::Stream;
use catalog::render::scheduler::view::{EncoderFamily, Gpus};
use catalog::render::scheduler::{Decision, View, on_demand_obstacle, plan, plan_assignments};
use protocol::cluster::node_status::{PauseReason, StatusReport};
use protocol::cluster::throughput::Processor;
use protocol::failure::FailureClass;
use protocol::id::NodeId;
use testkit::world::{at_ms, fresh_reports, video_id};

use super::{Farm, TOP};

fn reports(farm: &Farm) -> BTreeMap<NodeId, StatusReport> {
    fresh_reports(farm.catalog(), at_ms(farm.now_ms))
}

/// The viewers of the running jobs of `class`, in order.
fn running(farm: &Farm, class: Class) -> Vec<u64> {
    let catalog = farm.catalog();
    let jobs = catalog.running_jobs().filter(|job| job.class() == class);
    let sources = jobs.filter_map(|job| catalog.on_demand_of_job(job));
    let mut viewers: Vec<u64> = sources.map(|source| source.viewer.0).collect();
    viewers.sort_unstable();
    viewers
}

fn node_of(farm: &Farm, segment: u32) -> Option<NodeId> {
    farm.job(TOP, segment).attempt_nodes().next()
}

#[test]
fn video_and_audio_start_together_on_a_busy_node() {
    let mut farm = Farm::new(1);
    farm.schedule(&reports(&farm));
    assert!(
        farm.schedule(&reports(&farm)).is_empty(),
        "all slots are taken"
    );
    farm.load(1, TOP, 150, 8);
    farm.load(1, Stream::Audio, 50, 2);
    let now = at_ms(farm.now_ms);
    let small = View::of_on_demand(farm.catalog(), &reports(&farm), now);
    assert_eq!(
        plan_assignments(&small, now),
        farm.schedule(&reports(&farm))
    );
    assert_eq!(running(&farm, Class::Requested), [1, 1]);
    assert_eq!(running(&farm, Class::Prefetch), [1, 1]);
    assert!(farm.schedule(&reports(&farm)).is_empty());
}

#[test]
fn other_jobs_keep_their_slots() {
    let others = |is_watched: bool| {
        let mut farm = Farm::new(1);
        if is_watched {
            farm.load(1, TOP, 150, 8);
            farm.load(2, Stream::Audio, 50, 8);
        }
        farm.schedule(&reports(&farm));
        let jobs = farm.catalog().running_jobs();
        jobs.filter(|job| !job.is_on_demand()).count()
    };
    assert_eq!((others(false), others(true)), (3, 3));
}

#[test]
fn a_flooding_viewer_gets_only_its_share() {
    let mut farm = Farm::new(1);
    for number in 0..6 {
        farm.load(1, TOP, number * 10, 1);
    }
    farm.load(2, TOP, 200, 1);
    farm.schedule(&reports(&farm));
    assert_eq!(running(&farm, Class::Requested), [1, 1, 2]);
    assert_eq!(running(&farm, Class::Prefetch), [1, 2]);

    let mut alone = Farm::new(2);
    for number in 0..6 {
        alone.load(1, TOP, number * 10, 0);
    }
    alone.schedule(&reports(&alone));
    assert_eq!(running(&alone, Class::Requested), [1, 1]);
}

#[test]
fn a_failed_render_is_retried_at_once_on_another_node() {
    let mut farm = Farm::new(2);
    farm.load(1, TOP, 150, 0);
    farm.fail(&farm.job(TOP, 150), FailureClass::Crashed);
    farm.schedule(&reports(&farm));
    assert_eq!(node_of(&farm, 150), Some(NodeId(2)));
}

#[test]
fn a_render_leaves_a_silent_or_paused_node_before_its_lease_expires() {
    for is_paused in [false, true] {
        let mut farm = Farm::new(2);
        farm.load(1, TOP, 150, 0);
        let mut known = reports(&farm);
        farm.schedule(&known);
        assert_eq!(node_of(&farm, 150), Some(NodeId(1)));
        if is_paused {
            known.get_mut(&NodeId(1)).unwrap().rest = Some(PauseReason::InUse);
        } else {
            farm.now_ms += 6000;
            known.get_mut(&NodeId(2)).unwrap().at = at_ms(farm.now_ms);
        }
        farm.schedule(&known);
        farm.schedule(&known);
        assert_eq!(node_of(&farm, 150), Some(NodeId(2)));
    }
}

#[test]
fn a_rendition_keeps_its_encoder_family_while_a_node_has_it() {
    let mut farm = Farm::new(2);
    farm.load(1, TOP, 150, 0);
    farm.schedule(&reports(&farm));
    farm.load(2, TOP, 200, 0);
    farm.load(3, Stream::Video(1), 200, 0);
    let now = at_ms(farm.now_ms);
    let mut view = View::of_on_demand(farm.catalog(), &reports(&farm), now);
    view.nodes.get_mut(&NodeId(2)).unwrap().gpus = Gpus {
        slots: 1,
        can_decode: true,
        is_busy: false,
        family: EncoderFamily::Hardware("nv"),
    };
    let processors = plan(&view, now)
        .into_iter()
        .filter_map(|decision| match decision {
            Decision::Assign { placement, .. } => Some(placement?.processor),
            _ => None,
        });
    assert_eq!(
        processors.collect::<Vec<_>>(),
        [Processor::Cpu, Processor::Gpu]
    );
}

#[test]
fn a_segment_goes_to_a_node_that_has_its_demuxer() {
    let mut farm = Farm::new(2);
    farm.load(1, TOP, 150, 0);
    let mut reports = reports(&farm);
    reports.get_mut(&NodeId(1)).unwrap().missing_elements = vec!["qtdemux".to_owned()];

    farm.schedule(&reports);
    assert_eq!(node_of(&farm, 150), Some(NodeId(2)));
}

#[test]
fn viewers_are_told_why_nothing_can_be_rendered() {
    let farm = Farm::new(2);
    let why = |change: fn(&mut StatusReport)| {
        let mut reports = reports(&farm);
        reports.values_mut().for_each(change);
        on_demand_obstacle(farm.catalog(), &reports, video_id(1), at_ms(0))
    };
    assert_eq!(why(|_| {}), None);
    assert_eq!(
        why(|report| report.missing_elements = vec!["qtdemux".to_owned()]).unwrap(),
        "No online node has the GStreamer element qtdemux."
    );
    assert_eq!(
        why(|report| report.rest = Some(PauseReason::OffHours)).unwrap(),
        "All nodes that can render are paused."
    );
    assert_eq!(
        why(|report| report.at = at_ms(-60_000)).unwrap(),
        "No node that can read the original is online."
    );
}

#[test]
fn a_segment_goes_to_another_site_only_if_it_is_finished_sooner_there() {
    let mut farm = Farm::new(2);
    farm.load(1, TOP, 150, 0);
    let now = at_ms(farm.now_ms);
    let mut view = View::of_on_demand(farm.catalog(), &reports(&farm), now);
    for job in view.waiting.values_mut() {
        job.copies = vec![NodeId(1)];
        (job.source_bytes, job.original_bytes) = (10_000_000, 1 << 30);
        job.megapixels = 10;
    }
    for node in view.nodes.values_mut() {
        node.slots = 1;
        (node.software_megapixels_per_s, node.megapixels_per_s) = (100, 100);
        node.site = node.id.to_string();
    }
    view.nodes.get_mut(&NodeId(1)).unwrap().load.requested = 8;
    assert_eq!(plan_assignments(&view, now), []);
    view.nodes.get_mut(&NodeId(2)).unwrap().links = [(NodeId(1), 1_000_000_000)].into();
    let decisions = plan_assignments(&view, now);
    assert!(matches!(
        decisions[..],
        [Decision::Assign {
            node: NodeId(2),
            ..
        }]
    ));
}
