//! Tests scheduling by measured speed, with simulated nodes in virtual time.

use std::collections::{BTreeMap, BTreeSet};

use catalog::Command;
use catalog::render::job::{Class, Job, Kind, Placement, SpeedBasis, Work};
use catalog::render::scheduler::estimate::Workload;
use catalog::render::scheduler::view::{EncoderFamily, Gpus, NodeView, WaitingJob};
use catalog::render::scheduler::{Decision, View, placed_because, plan};
use proptest::collection::vec;
use proptest::test_runner::TestRunner;
use proptest::{option, prop_assert, prop_assert_eq};
use protocol::cluster::throughput::Processor::{self, Cpu, Gpu};
use protocol::cluster::throughput::{Product, SourceKind, Throughput};
use protocol::format_level::FormatLevel;
use protocol::gpu::{GpuState, GpuStatus};
use protocol::id::{JobId, NodeId};
use protocol::job::Priority;
use protocol::time::{Span, Timestamp};
use testkit::commands;
use testkit::world::{self, World, at_ms, fresh_reports, video_id};

use crate::scheduler::{carried_out, node_view, view, waiting, waiting_because};

const NVIDIA: EncoderFamily = EncoderFamily::Hardware("nv");

fn source(codec: &str) -> SourceKind {
    SourceKind {
        codec: codec.to_owned(),
        bit_depth: 8,
        is_hdr: false,
        is_large: false,
    }
}

fn measured(codec: &str, processor: Processor, megapixels_per_s: u32) -> Throughput {
    Throughput {
        product: Product::Piece,
        source: source(codec),
        processor,
        megapixels_per_s,
    }
}

/// A node with one slot.
pub(crate) fn cpu_node(id: u64, speed: u32) -> NodeView {
    NodeView {
        throughputs: vec![measured("hevc", Cpu, speed)],
        ..node_view(id, 1)
    }
}

/// A node with one slot of its own, and one GPU slot.
fn gpu_node(id: u64, cpu_speed: u32, gpu_speed: u32) -> NodeView {
    let mut node = cpu_node(id, cpu_speed);
    node.gpus = Gpus {
        slots: 1,
        can_decode: true,
        is_busy: false,
        family: NVIDIA,
    };
    node.throughputs.push(measured("hevc", Gpu, gpu_speed));
    node
}

/// A piece of 1000 megapixels.
pub(crate) fn piece(number: u64, video: u64) -> WaitingJob {
    WaitingJob {
        workload: Some(Workload {
            product: Product::Piece,
            source: source("hevc"),
            megapixels: 1000,
        }),
        ..waiting(number, video, Class::Bulk)
    }
}

/// A view with `pieces` queued pieces of one video, and leases that outlast the test.
fn farm(nodes: Vec<NodeView>, pieces: u64) -> View {
    View {
        lease: Span::from_secs(1_000_000),
        ..view(nodes, (0..pieces).map(|number| piece(number, 1)).collect())
    }
}

fn placements(view: &View, now: Timestamp) -> Vec<(u64, Placement)> {
    plan(view, now)
        .into_iter()
        .filter_map(|decision| match decision {
            Decision::Assign {
                node, placement, ..
            } => Some((node.0, placement?)),
            _ => None,
        })
        .collect()
}

fn slots(view: &View) -> Vec<(u64, Processor)> {
    let placements = placements(view, at_ms(0)).into_iter();
    placements
        .map(|(node, placement)| (node, placement.processor))
        .collect()
}

pub(crate) fn started(view: View) -> View {
    let decisions = plan(&view, at_ms(0));
    carried_out(view, &decisions, at_ms(0))
}

pub(crate) fn report_at(view: &mut View, now: Timestamp) {
    for node in view.nodes.values_mut() {
        node.seen_at = Some(now);
    }
}

/// Runs all jobs at the speeds that the nodes report, and returns the time at which the last ends.
fn makespan_ms(mut view: View) -> u64 {
    let sizes: BTreeMap<JobId, u64> = view
        .waiting
        .values()
        .map(|job| (job.id, job.megapixels))
        .collect();
    let mut now = at_ms(0);
    while !view.waiting.is_empty() || !view.running.is_empty() {
        report_at(&mut view, now);
        let decisions = plan(&view, now);
        view = carried_out(view, &decisions, now);
        assert_eq!(plan(&view, now), [], "nothing is left to decide");
        for node in view.nodes.values() {
            assert!(node.load.bulk <= node.slots.into() && node.load.gpu <= node.gpus.slots);
        }
        let ends: Vec<(Timestamp, JobId)> = view
            .running
            .values()
            .map(|job| {
                let mut speeds = view.nodes[&job.node].throughputs.iter();
                let speed = speeds
                    .find(|one| one.processor == job.processor())
                    .expect("measured");
                let ms = sizes[&job.id] * 1000 / u64::from(speed.megapixels_per_s);
                (job.started_at + Span::from_millis(ms), job.id)
            })
            .collect();
        now = ends.iter().min().expect("no job stalls").0;
        for (_, id) in ends.iter().filter(|(end, _)| *end == now) {
            let job = view.running.remove(id).expect("it runs");
            let load = &mut view.nodes.get_mut(&job.node).expect("it is known").load;
            match job.processor() {
                Cpu => load.bulk -= 1,
                Gpu => load.gpu -= 1,
            }
        }
    }
    now.since(at_ms(0)).as_millis()
}

#[test]
fn work_goes_where_it_finishes_first() {
    let first = |gpu_speed| slots(&farm(vec![gpu_node(1, 50, gpu_speed), cpu_node(2, 200)], 1));
    assert_eq!(first(800), [(1, Gpu)]);
    assert_eq!(first(100), [(2, Cpu)], "the GPU is slower than a CPU node");
}

#[test]
fn an_unmeasured_gpu_is_tried_but_not_waited_for() {
    let mut new = gpu_node(1, 10, 0);
    new.throughputs.pop();
    let view = farm(vec![new, cpu_node(2, 5000)], 2);
    assert_eq!(slots(&view), [(1, Gpu), (2, Cpu)]);
    assert_eq!(placements(&view, at_ms(0))[0].1.basis, SpeedBasis::Assumed);
}

#[test]
fn unmeasured_speeds_are_scaled_by_the_measurements_of_other_nodes() {
    // Node 1 renders HEVC at a fifth of its nominal speed, and at a tenth of its speed for H.264.
    let mut known = cpu_node(1, 20);
    known.throughputs.push(measured("h264", Cpu, 200));
    let best = |other: NodeView| {
        let (node, placement) = placements(&farm(vec![known.clone(), other], 1), at_ms(0))[0];
        (node, placement.basis, placement.estimate_ms)
    };
    let nominal = |speed| NodeView {
        software_megapixels_per_s: speed,
        megapixels_per_s: speed,
        ..node_view(2, 1)
    };
    assert_eq!(best(nominal(50)), (1, SpeedBasis::Measured, 50_000));
    assert_eq!(best(nominal(200)), (2, SpeedBasis::Assumed, 25_000));
    let similar = |speed| NodeView {
        throughputs: vec![measured("h264", Cpu, speed)],
        ..node_view(2, 1)
    };
    assert_eq!(best(similar(100)), (1, SpeedBasis::Measured, 50_000));
    assert_eq!(best(similar(600)), (2, SpeedBasis::SimilarSource, 33_333));
}

#[test]
fn gpus_have_their_own_slots() {
    let mut node = gpu_node(1, 100, 120);
    node.gpus.slots = 2;
    let view = started(farm(vec![node], 4));
    let load = view.nodes[&NodeId(1)].load;
    assert_eq!((load.gpu, load.bulk), (2, 1));
    let left = *view.waiting.keys().next().unwrap();
    assert_eq!(
        waiting_because(&view, left, at_ms(0)),
        [
            "Waiting for a free slot on node n1 (1 of 1 in use).",
            "Waiting for a free GPU slot on node n1 (2 of 2 in use).",
        ]
    );
}

#[test]
fn the_last_pieces_wait_for_a_much_faster_slot() {
    // The GPU takes 1 s for a piece, and the CPU 10 s.
    let nodes = || vec![gpu_node(1, 100, 1000)];
    assert_eq!(slots(&farm(nodes(), 30)), [(1, Gpu), (1, Cpu)]);
    assert_eq!(makespan_ms(farm(nodes(), 5)), 5000);

    let mut view = started(farm(nodes(), 2));
    let left = *view.waiting.keys().next().unwrap();
    assert_eq!(
        waiting_because(&view, left, at_ms(0)),
        [
            "Waiting for the GPU of n1, which is busy but should finish this job in 2.0 s; the CPU of n1 is free but would take 10.0 s."
        ]
    );
    let mut behind_urgent = view.clone();
    behind_urgent.running.values_mut().next().unwrap().priority = Priority::High;
    assert_eq!(slots(&behind_urgent), [(1, Cpu)]);
    // The job on the GPU hangs.
    report_at(&mut view, at_ms(14_000));
    assert_eq!(placements(&view, at_ms(14_000))[0].1.processor, Cpu);
}

#[test]
fn equal_nodes_stay_busy_although_their_measurements_vary() {
    let mut view = started(farm(vec![cpu_node(1, 125), cpu_node(2, 90)], 1));
    let last = piece(1, 1);
    view.waiting.insert(last.id, last);
    // Node 1 is about to finish.
    assert_eq!(placements(&view, at_ms(7999))[0].0, 2);
}

#[test]
fn a_video_keeps_its_encoder_family_if_that_costs_little_time() {
    let next = |gpu_speed| {
        let mut view = farm(vec![gpu_node(1, 100, gpu_speed)], 1);
        view.families = [(video_id(1), [EncoderFamily::Software].into())].into();
        slots(&view)
    };
    assert_eq!(next(110), [(1, Cpu)]);
    assert_eq!(next(200), [(1, Gpu)]);
}

#[test]
fn a_free_slot_goes_to_the_video_that_uses_its_encoder_family() {
    // Video 1 is running on the CPU, and video 2 on the GPU.
    let mut view = farm(vec![gpu_node(1, 110, 100)], 1);
    view.waiting.insert(piece(1, 2).id, piece(1, 2));
    let mut view = started(view);
    view.waiting = [piece(2, 1), piece(3, 2)].map(|job| (job.id, job)).into();
    view.nodes.get_mut(&NodeId(1)).unwrap().gpus.slots = 2;
    let decisions = plan(&view, at_ms(0));
    assert!(
        matches!(decisions[..], [Decision::Assign { job, .. }] if job == piece(3, 2).id),
        "{decisions:?}"
    );
}

#[test]
fn the_makespan_is_optimal_for_equal_pieces_and_clearly_different_speeds() {
    let nodes = vec((0_u32..5, option::of(0_u32..6)), 1..5);
    let result = TestRunner::deterministic().run(&(nodes, 1_u64..25), |(nodes, pieces)| {
        let nodes: Vec<NodeView> = (1..)
            .zip(nodes)
            .map(|(id, (cpu, gpu))| {
                let mut node = match gpu {
                    Some(gpu) => gpu_node(id, 25 << cpu, 25 << gpu),
                    None => cpu_node(id, 25 << cpu),
                };
                node.gpus.family = EncoderFamily::Software;
                node
            })
            .collect();
        let speeds = nodes.iter().flat_map(|node| &node.throughputs);
        let times: Vec<u64> = speeds
            .map(|one| 1_000_000 / u64::from(one.megapixels_per_s))
            .collect();
        // Each slot could run pieces back to back; these are their start and end times.
        let mut runs: Vec<(u64, u64)> = times
            .iter()
            .flat_map(|ms| (0..pieces).map(move |n| (n * ms, (n + 1) * ms)))
            .collect();
        let count = usize::try_from(pieces).unwrap();
        runs.sort_unstable();
        let any_free_slot = runs[..count].iter().map(|run| run.1).max().unwrap();
        let fastest_slot_only = pieces * times.iter().min().unwrap();
        runs.sort_unstable_by_key(|run| run.1);
        let makespan = makespan_ms(farm(nodes, pieces));
        prop_assert!(makespan <= any_free_slot.min(fastest_slot_only));
        prop_assert_eq!(makespan, runs[count - 1].1);
        Ok(())
    });
    result.unwrap();
}

#[test]
fn any_mix_of_nodes_and_jobs_finishes_and_each_round_settles() {
    let nodes = vec((1_u16..3, 10_u32..400, 0_u32..3, 10_u32..2000), 1..4);
    let jobs = vec((0_u64..3, 100_u64..5000), 1..16);
    let result = TestRunner::deterministic().run(&(nodes, jobs), |(nodes, jobs)| {
        let nodes = (1..).zip(nodes).map(|(id, (slots, cpu, gpu_slots, gpu))| {
            let mut node = gpu_node(id, cpu, gpu);
            (node.slots, node.gpus.slots) = (slots, gpu_slots);
            node
        });
        let mut view = farm(nodes.collect(), 0);
        for (number, (video, megapixels)) in (0..).zip(jobs) {
            let job = WaitingJob {
                megapixels,
                ..piece(number, video)
            };
            view.waiting.insert(job.id, job);
        }
        // At least one slot is always working, at 10 megapixels per second or more.
        let slowest_ms: u64 = view.waiting.values().map(|job| job.megapixels * 100).sum();
        prop_assert!(makespan_ms(view) <= slowest_ms);
        Ok(())
    });
    result.unwrap();
}

/// A node with one slot and a hardware encoder, and the queued jobs of a long video.
fn cluster(level: u8) -> World {
    let mut world = World::default();
    let mut node = Box::new(world::node(1));
    node.slots = 1;
    node.encoders = vec!["nvh264enc".to_owned(), "x264enc".to_owned()];
    world
        .apply(at_ms(0), Command::AnnounceNode { node })
        .reply
        .expect("the node is valid");
    for to in 2..=level {
        let raise = commands::raise_level(FormatLevel::new(to));
        world
            .apply(at_ms(0), raise)
            .reply
            .expect("all nodes support the level");
    }
    world::add(&mut world, 1, "a.mov", 0);
    world::complete(&mut world, 1);
    world::finish_probe(&mut world, 1, world::probe(1920, 1080, 20_001, false));
    world
}

fn view_with_gpu(world: &World, state: Option<GpuState>) -> View {
    let gpu = state.map(|state| GpuStatus {
        id: "nvidia0".to_owned(),
        name: "GPU".to_owned(),
        state,
        slots: u16::from(state == GpuState::Available),
        encoder: Some("nvh264enc".to_owned()),
        decodes: Vec::new(),
        filters: Vec::new(),
        problems: Vec::new(),
    });
    let now = world.catalog.at();
    let mut reports = fresh_reports(&world.catalog, now);
    reports.get_mut(&NodeId(1)).expect("node 1 reports").gpus = gpu.into_iter().collect();
    View::of(&world.catalog, &reports, now)
}

/// Applies one round, and returns the running pieces.
fn schedule(world: &mut World, state: Option<GpuState>) -> Vec<Job> {
    let now = world.catalog.at();
    for decision in plan(&view_with_gpu(world, state), now) {
        world
            .apply(now, decision.into())
            .reply
            .expect("the decision is valid");
    }
    world.assert_invariants();
    assert_eq!(plan(&view_with_gpu(world, state), now), []);
    let pieces = world
        .catalog
        .running_jobs()
        .filter(|job| job.kind.work() == Work::Piece);
    pieces.map(|job| Job::clone(job)).collect()
}

#[test]
fn only_an_available_gpu_adds_slots() {
    let processors = |state| {
        let mut processors: Vec<_> = schedule(&mut cluster(3), state)
            .iter()
            .map(Job::processor)
            .collect();
        processors.sort();
        processors
    };
    let available = Some(GpuState::Available);
    assert_eq!(processors(available), [Some(Cpu), Some(Gpu)]);
    assert_eq!(processors(Some(GpuState::Busy)), [Some(Cpu)]);
    assert_eq!(processors(None), [None], "the node reports no GPUs");
}

#[test]
fn a_busy_gpu_is_a_reason_to_wait() {
    let mut world = cluster(3);
    schedule(&mut world, Some(GpuState::Busy));
    let view = view_with_gpu(&world, Some(GpuState::Busy));
    let job = view
        .waiting
        .values()
        .find(|job| job.work == Work::Piece)
        .unwrap();
    let reasons = waiting_because(&view, job.id, world.catalog.at());
    assert_eq!(reasons[1], "Another program is using the GPU of node a.");
}

#[test]
fn placements_are_recorded_and_explained() {
    let mut world = cluster(3);
    let jobs = schedule(&mut world, Some(GpuState::Available));
    let families = view_with_gpu(&world, Some(GpuState::Available)).families;
    assert_eq!(
        families[&video_id(1)],
        BTreeSet::from([EncoderFamily::Software, NVIDIA])
    );

    let explain = |cpu_speed, gpu_speed, family| {
        let mut view = farm(vec![gpu_node(1, cpu_speed, gpu_speed)], 1);
        view.families = [(video_id(1), [family].into())].into();
        let placement = Some(placements(&view, at_ms(0))[0].1);
        let job = Job {
            placement,
            ..jobs[0].clone()
        };
        placed_because(&job, |node| format!("n{}", node.0)).unwrap()
    };
    assert_eq!(
        explain(100, 480, NVIDIA),
        "Placed on the GPU of n1: estimated 2.1 s from its measured speed; the next best was the CPU of n1 with 10.0 s."
    );
    assert_eq!(
        explain(100, 110, EncoderFamily::Software),
        "Placed on the CPU of n1: estimated 10.0 s from its measured speed; the GPU of n1 would have taken 9.1 s, but with a different encoder than the video's other pieces."
    );
}

#[test]
fn gpus_get_longer_pieces_from_format_level_3() {
    let pieces = |level| {
        let world = cluster(level);
        let generation = world.catalog.jobs().find_map(|job| match job.kind {
            Kind::Unit { generation, .. } => world.catalog.generation(generation),
            Kind::Probe => None,
        });
        generation.unwrap().pieces.clone()
    };
    let (usual, long) = (pieces(2), pieces(3));
    assert_eq!(long[..4], usual[..4]);
    let last = long.last().unwrap();
    assert_eq!((last.start, last.end), (19_950, 20_001));
    assert!(long.len() < usual.len());
}
