//! Tests budgets at the sizes of real footage.

use proptest::prelude::*;
use protocol::media::probe::Keyframes;
use protocol::media::{FrameRate, Resolution};
use protocol::preset::{EditCodec, Preset};

use super::*;

const GIB: u64 = 1 << 30;
const HD: (u32, u32) = (1920, 1080);
const UHD: (u32, u32) = (3840, 2160);
const EIGHT_K: (u32, u32) = (8192, 4320);

/// ProRes HQ at 25 fps, without audio.
fn camera((width, height): (u32, u32), seconds: u32) -> Probe {
    let mut probe = crate::render::plan::tests::probe();
    let (size, frames) = (Resolution { width, height }, seconds * 25);
    (probe.video.coded, probe.video.display) = (size, size);
    (probe.video.bit_depth, probe.video.chroma) = (10, "4:2:2".to_owned());
    probe.video.frame_rate = FrameRate::new(25, 1).unwrap();
    probe.video.frames = frames.into();
    probe.found.keyframes = Keyframes::of((0..frames).collect(), frames.into());
    probe.audio.clear();
    probe
}

fn master(size: (u32, u32), seconds: u32, codec: EditCodec) -> Footprint {
    let probe = camera(size, seconds);
    let source = Source::new(&probe, probe.video.frames, 0);
    let output = Output::encoded(&Preset::master(codec), Unit::Proxy, source);
    Footprint::new(output, source)
}

fn machine(cores: u16, memory_gib: u64) -> Machine {
    Machine {
        cores,
        memory_bytes: memory_gib * GIB,
        worker_memory_bytes: None,
    }
}

fn alone(footprint: Footprint, machine: Machine) -> Budget {
    footprint.budget(machine, Share::one_of(1), u64::MAX)
}

#[test]
fn a_job_that_is_alone_gets_all_cores_that_its_memory_allows() {
    let threads = |size, codec, machine| alone(master(size, 60, codec), machine).threads;

    assert_eq!(threads(UHD, EditCodec::ProresHq, machine(64, 128)), 64);
    assert_eq!(threads(UHD, EditCodec::ProresHq, machine(2, 4)), 2);
    assert_eq!(threads(EIGHT_K, EditCodec::DnxhrHqx, machine(64, 128)), 18);
    assert_eq!(threads(EIGHT_K, EditCodec::DnxhrHqx, machine(64, 4)), 1);
    assert_eq!(threads(EIGHT_K, EditCodec::DnxhrHqx, machine(64, 0)), 64);
}

#[test]
fn cores_are_divided_by_work() {
    let threads = |share| {
        let footprint = master(HD, 600, EditCodec::ProresHq);
        footprint.budget(machine(64, 128), share, u64::MAX).threads
    };

    assert_eq!([4, 33, 200].map(Share::one_of).map(threads), [16, 2, 1]);
    assert_eq!(threads(Share::new(100_000, [1; 32].into_iter())), 32);
    assert_eq!(threads(Share::new(1, [100_000].into_iter())), 1);
}

#[test]
fn a_crashed_job_gets_fewer_threads_and_more_memory() {
    let first = master(UHD, 60, EditCodec::DnxhrHqx);
    let attempts = [0, 1, 2].map(|crashes| first.after_crashes(crashes));

    assert_eq!(
        attempts.map(|it| alone(it, machine(16, 64)).threads),
        [16, 4, 1]
    );
    assert_eq!(
        attempts.map(|it| it.memory_bytes / first.memory_bytes),
        [1, 2, 4]
    );
}

#[test]
fn a_configured_memory_limit_reduces_the_threads() {
    let machine = Machine {
        worker_memory_bytes: Some(8 * GIB),
        ..machine(64, 128)
    };
    let budget = alone(master(EIGHT_K, 60, EditCodec::DnxhrHqx), machine);

    assert_eq!(
        (budget.threads, budget.address_space_limit_bytes),
        (2, 8 * GIB)
    );
}

#[test]
fn two_hours_of_prores_hq_need_their_size_twice() {
    let file_bytes = 190_000_000 / 8 * 7200;
    let budget = alone(master(HD, 7200, EditCodec::ProresHq), machine(2, 8));

    assert_eq!(budget.disk_bytes * 10 / file_bytes, 20);
    assert!((file_bytes * 2..file_bytes * 32).contains(&budget.file_limit_bytes));
}

#[test]
fn a_copied_pull_needs_only_its_index_and_audio() {
    let (probe, size_bytes) = (camera(UHD, 1200), 110 * GIB);
    let source = Source::new(&probe, probe.video.frames, size_bytes);
    let disk_bytes = |output| Footprint::new(output, source).disk_bytes;

    assert!(disk_bytes(Output::Pull) < 4 << 20);
    assert_eq!(disk_bytes(Output::Copy { is_smart: false }) / GIB, 110);
}

proptest! {
    #[test]
    fn a_full_queue_fits_the_machine(
        cores in 1_u16..=128,
        memory_gib in 16_u64..=512,
        size in prop::sample::select(vec![HD, UHD, EIGHT_K]),
        codec in prop::sample::select(EditCodec::ALL.to_vec()),
    ) {
        let (machine, footprint) = (machine(cores, memory_gib), master(size, 60, codec));
        let fitting = machine.memory_for_jobs_bytes() / footprint.memory_bytes;
        let jobs = fitting.min(u64::from(cores / 2 + 1));
        let share = Share::one_of(jobs.try_into().unwrap());

        let (mut threads, mut spare_bytes) = (0, machine.memory_for_threads_bytes());
        for _ in 0..jobs {
            let budget = footprint.budget(machine, share, spare_bytes);
            let memory_bytes = footprint.memory_bytes + budget.thread_memory_bytes;
            prop_assert!(budget.thread_memory_bytes <= spare_bytes);
            prop_assert!(budget.address_space_limit_bytes >= 2 * memory_bytes);
            spare_bytes -= budget.thread_memory_bytes;
            threads += u64::from(budget.threads);
        }

        // Each job's share is rounded to a whole thread.
        prop_assert!(jobs > 0 && threads <= u64::from(cores) + jobs / 2);
    }
}
