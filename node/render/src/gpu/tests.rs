//! Tests of the GPU pool and the fallback, in virtual time.

use std::collections::BTreeMap;

use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::gpu::{Api, Decoder, Filters, Gpu, GpuEncoder, GpuState, Stages};
use protocol::id::VideoId;
use protocol::time::Timestamp;
use protocol::worker::Encoder;
use testkit::samples;
use worker::jobs::gpu::NO_SESSION;

use super::fallback::{self, names};
use super::pool::{Grant, Pool, Refusal, Sizing};

const MINUTE: u64 = 60_000;
const NOT_OPENED: &str = "Could not initialize supporting library: Failed to open encoder";
const NOT_NEGOTIATED: &str =
    "Internal data stream error: streaming stopped, reason not-negotiated (-4)";
const SIZING: Sizing = Sizing {
    ladder_sessions: 4,
    slots: None,
    slots_by_memory: 16,
};

fn gpu(id: &str, api: Api, sessions: u16) -> Gpu {
    Gpu {
        id: id.to_owned(),
        name: "Test GPU".to_owned(),
        api,
        cuda_device: None,
        encoder: Some(GpuEncoder {
            kind: Encoder::Nv,
            element: "nvh264enc".to_owned(),
            sessions,
            keyframes_on_request: true,
        }),
        decoders: vec![Decoder {
            codec: "hevc".to_owned(),
            bit_depth: 10,
            chroma: "4:2:0".to_owned(),
            size_max: samples::resolution(8192, 8192),
            element: "nvh265dec".to_owned(),
        }],
        filters: Filters::default(),
        problems: Vec::new(),
    }
}

fn nvidia(sessions: u16) -> Gpu {
    gpu("nvidia0", Api::Nvidia, sessions)
}

fn sized(sizing: Sizing, gpus: Vec<Gpu>) -> Pool {
    let mut pool = Pool::new(sizing);
    pool.trial_ended(Some(gpus), 0);
    pool
}

fn pool(gpus: Vec<Gpu>) -> Pool {
    sized(SIZING, gpus)
}

fn ladder(gpu: &Gpu) -> Stages {
    Stages {
        decode: !gpu.decoders.is_empty(),
        sessions: gpu.encoder.as_ref().map_or(0, |it| it.sessions.min(4)),
        ..Stages::default()
    }
}

fn video(index: u64) -> VideoId {
    VideoId::derived(Timestamp::from_millis(1), index, 0)
}

fn take(pool: &mut Pool, index: u64, now_ms: u64) -> Grant {
    pool.take(video(index), true, now_ms, ladder).unwrap()
}

fn first_step(grant: &Grant) -> String {
    let step = &grant.steps[0];
    format!("{}: {}", step.gpu.id, names(step.stages).join(" "))
}

fn slots(pool: &Pool, now_ms: u64) -> Vec<u16> {
    let statuses = pool.statuses(now_ms);
    statuses.iter().map(|status| status.slots).collect()
}

/// Runs an attempt with steps that succeed if `works` says so, and returns the steps that it tried.
fn attempt(pool: &mut Pool, index: u64, now_ms: u64, works: fn(Stages) -> bool) -> Vec<String> {
    attempt_with_error(pool, index, now_ms, works, NOT_OPENED)
}

fn attempt_with_error(
    pool: &mut Pool,
    index: u64,
    now_ms: u64,
    works: fn(Stages) -> bool,
    reason: &str,
) -> Vec<String> {
    let mut grant = take(pool, index, now_ms);
    let mut all: Vec<Stages> = grant.steps.iter().map(|step| step.stages).collect();
    all.push(Stages::default());
    let mut tried = Vec::new();
    for (number, stages) in all.iter().copied().enumerate() {
        tried.push(names(stages).join(" "));
        if works(stages) {
            pool.succeeded(&grant, stages, now_ms);
            break;
        }
        if let Some(next) = all.get(number + 1) {
            pool.step_failed(&mut grant, stages, *next, reason);
        }
    }
    pool.release(&grant);
    tried
}

fn broken_encoder(stages: Stages) -> bool {
    stages.sessions == 0
}

#[test]
fn slots_follow_sessions_memory_and_the_setting() {
    let both = || vec![gpu("renderD128", Api::Va, 16), nvidia(8)];
    assert_eq!(slots(&pool(both()), 0), [2, 3]);
    let small = Sizing {
        slots_by_memory: 3,
        ..SIZING
    };
    assert_eq!(slots(&sized(small, both()), 0), [2, 1]);
    let configured = Sizing {
        slots: Some(5),
        ..small
    };
    assert_eq!(slots(&sized(configured, both()), 0), [5, 5]);
}

#[test]
fn nvidia_gpus_share_one_session_limit() {
    let mut pool = pool(vec![nvidia(8), gpu("nvidia1", Api::Nvidia, 8)]);
    assert_eq!(slots(&pool, 0), [1, 1]);
    let grants = [1, 2, 3].map(|index| take(&mut pool, index, 0));
    assert_eq!(
        grants.each_ref().map(first_step),
        [
            "nvidia0: decode encode",
            "nvidia1: decode encode",
            "nvidia0: decode"
        ]
    );
    assert!(grants[2].notes[0].contains("0 of 8 free, 4 needed"));
    let unplaced = pool.take(video(4), false, 0, ladder);
    assert_eq!(unplaced.unwrap_err(), Refusal::Unavailable);
}

#[test]
fn the_gpu_with_more_stages_is_preferred_and_then_the_discrete_one() {
    let integrated = gpu("renderD128", Api::Va, 16);
    let best = |gpus| first_step(&take(&mut pool(gpus), 1, 0));
    let equal = vec![integrated.clone(), nvidia(8)];
    assert_eq!(best(equal), "nvidia0: decode encode");
    let old = Gpu {
        decoders: Vec::new(),
        ..nvidia(8)
    };
    assert_eq!(best(vec![integrated, old]), "renderD128: decode encode");
}

#[test]
fn an_encoder_with_few_sessions_encodes_part_of_the_ladder() {
    let mut pool = pool(vec![nvidia(3)]);
    let grant = take(&mut pool, 1, 0);
    assert_eq!(grant.steps[0].stages.sessions, 3);
    assert!(grant.notes[0].contains("3 of 3 free, 4 needed"));
    let status = pool.statuses(0).remove(0);
    assert_eq!(status.slots, 1);
    assert_eq!(status.decodes, ["HEVC 10-bit"]);
    assert!(status.problems[0].contains("session limit is 3"));
}

#[test]
fn an_undecodable_video_fails_once_and_keeps_the_encoder() {
    let mut pool = pool(vec![nvidia(8)]);
    for index in 1..5 {
        let mut piece = || attempt(&mut pool, index, 0, |stages| !stages.decode);
        assert_eq!(piece(), ["decode encode", "encode"]);
        assert_eq!(piece(), ["encode"]);
    }
    assert_eq!(attempt(&mut pool, 9, 0, |_| true), ["decode encode"]);
    let later = attempt(&mut pool, 1, 10 * MINUTE, |_| true);
    assert_eq!(later, ["decode encode"]);
}

#[test]
fn videos_that_also_fail_in_software_do_not_count() {
    let mut pool = pool(vec![nvidia(8)]);
    for _ in 0..5 {
        let tried = attempt(&mut pool, 1, 0, |_| false);
        assert_eq!(tried, ["decode encode", "encode", "decode", ""]);
    }
    assert_eq!(slots(&pool, 0), [2]);
}

#[test]
fn an_encoder_failure_beside_other_sessions_lowers_the_limit_for_a_while() {
    let mut pool = pool(vec![nvidia(12)]);
    let running = take(&mut pool, 1, 0);
    attempt(&mut pool, 2, 0, broken_encoder);
    assert_eq!(attempt(&mut pool, 2, 0, broken_encoder), ["decode"]);
    pool.release(&running);
    assert_eq!(slots(&pool, 10 * MINUTE - 1), [1]);
    assert!(pool.statuses(0)[0].problems[0].contains("lowered to 4"));
    assert_eq!(slots(&pool, 10 * MINUTE), [3]);
    assert!(pool.statuses(10 * MINUTE)[0].problems.is_empty());
}

#[test]
fn sessions_of_other_programs_do_not_disable_the_gpu() {
    for reason in [NO_SESSION, NOT_OPENED] {
        let mut pool = pool(vec![nvidia(8)]);
        let mut job = |index, ms| attempt_with_error(&mut pool, index, ms, broken_encoder, reason);
        for now_ms in [0, 10 * MINUTE, 20 * MINUTE] {
            assert_eq!(job(1, now_ms), ["decode encode", "encode", "decode"]);
            assert_eq!(job(2, now_ms), ["decode"]);
        }
        assert_eq!(slots(&pool, 30 * MINUTE), [2]);
    }
}

#[test]
fn a_driver_that_opens_nothing_is_disabled() {
    let mut pool = pool(vec![nvidia(8)]);
    for index in [1, 2] {
        attempt(&mut pool, index, 0, |stages| stages == Stages::default());
    }
    assert_eq!(pool.statuses(0)[0].state, GpuState::Disabled);
}

#[test]
fn an_encoder_that_had_no_session_for_its_trial_is_tested_again() {
    let mut gpu = fallback::without_encoder(&nvidia(8));
    // Without a problem, it is a model that has no encoder.
    assert!(!pool(vec![gpu.clone()]).begin_trial(60 * MINUTE));

    gpu.problems.push("No encoder was found.".to_owned());
    let mut pool = pool(vec![gpu]);
    assert!(!pool.begin_trial(59 * MINUTE));
    assert!(pool.begin_trial(60 * MINUTE));
}

#[test]
fn a_stream_error_is_not_taken_for_the_session_limit() {
    let mut pool = pool(vec![nvidia(12)]);
    let _running = take(&mut pool, 1, 0);
    for _ in 0..5 {
        attempt_with_error(&mut pool, 2, 0, broken_encoder, NOT_NEGOTIATED);
    }
    assert_eq!(slots(&pool, 0), [3]);
    // A second video shows that the encoder is the cause.
    attempt_with_error(&mut pool, 3, 0, broken_encoder, NOT_NEGOTIATED);
    assert_eq!(pool.statuses(0)[0].state, GpuState::Disabled);
}

#[test]
fn a_video_that_failed_on_an_idle_gpu_does_not_lower_the_limit() {
    let mut pool = pool(vec![nvidia(12)]);
    attempt_with_error(&mut pool, 2, 0, broken_encoder, NOT_NEGOTIATED);
    let _running = take(&mut pool, 1, 0);
    attempt(&mut pool, 2, 0, broken_encoder);
    assert_eq!(slots(&pool, 0), [3]);
}

#[test]
fn a_reason_has_no_source_locations_and_does_not_blame_the_file() {
    let reason = |detail: &str| {
        let message = "The file may be damaged.";
        fallback::reason(&Failure::new(
            FailureClass::Input,
            FailureCode::NotDecodable,
            message,
            detail,
        ))
    };
    let detail = "Internal data stream error.; ../plugins/elements/gstqueue.c(1570): gst_queue_loop (): /GstPipeline:pipeline1/GstQueue:entry:\nstreaming stopped, reason not-negotiated (-4)";
    assert_eq!(reason(detail), NOT_NEGOTIATED);
    assert_eq!(reason("Out of memory.; "), "Out of memory");
    assert_eq!(reason(""), "not decodable");
}

#[test]
fn the_stage_that_failed_is_named() {
    let encode = Stages {
        sessions: 4,
        ..Stages::default()
    };
    let all = Stages {
        decode: true,
        scale: true,
        ..encode
    };
    assert_eq!(fallback::phrase(all), "decode, scale and encode");
    let source = fallback::explain(&[all], encode).unwrap();
    assert!(source.contains("failed to decode or scale this video"));
    let encoder = fallback::explain(&[all, encode], Stages { sessions: 0, ..all }).unwrap();
    assert!(encoder.contains("failed to encode this video"));
    assert_eq!(fallback::explain(&[], all), None);
}

#[test]
fn a_failing_encoder_is_disabled_and_tested_again_with_backoff() {
    let mut pool = pool(vec![nvidia(8)]);
    let mut now_ms = 0;
    for minutes in [1, 2, 4, 8, 10, 10] {
        for _ in 0..2 {
            let tried = attempt_with_error(&mut pool, 1, now_ms, broken_encoder, NOT_NEGOTIATED);
            assert_eq!(tried, ["decode encode", "encode", "decode"]);
        }
        let status = pool.statuses(now_ms).remove(0);
        assert_eq!((status.state, status.slots), (GpuState::Disabled, 0));
        assert_eq!(status.encoder, None);
        assert!(status.problems[0].contains(NOT_NEGOTIATED));
        now_ms += minutes * MINUTE;
        assert!(!pool.begin_trial(now_ms - 1));
        assert!(pool.begin_trial(now_ms));
        assert!(!pool.begin_trial(now_ms));
        pool.trial_ended(Some(vec![nvidia(8)]), now_ms);
    }
}

#[test]
fn an_unusable_gpu_is_tested_until_its_driver_works() {
    let unusable = Gpu {
        encoder: None,
        decoders: Vec::new(),
        ..nvidia(0)
    };
    assert!(!pool(Vec::new()).begin_trial(1000 * MINUTE));
    let mut pool = pool(vec![unusable]);
    for due_ms in [10_000, 30_000, 70_000] {
        assert!(!pool.begin_trial(due_ms - 1));
        assert!(pool.begin_trial(due_ms));
        pool.trial_ended(None, due_ms);
    }
    assert!(pool.begin_trial(150_000));
    pool.trial_ended(Some(vec![nvidia(8)]), 150_000);
    assert_eq!(slots(&pool, 150_000), [2]);
    assert!(!pool.begin_trial(1000 * MINUTE));
}

#[test]
fn a_trial_waits_for_running_attempts() {
    let mut pool = pool(vec![nvidia(8)]);
    let running = take(&mut pool, 1, 0);
    pool.request_trial();
    assert!(!pool.begin_trial(0));
    assert_eq!(slots(&pool, 0), [0]);
    pool.release(&running);
    assert!(pool.begin_trial(0));
}

#[test]
fn a_gpu_that_another_program_uses_has_no_slots() {
    let mut pool = pool(vec![nvidia(8), gpu("renderD128", Api::Va, 4)]);
    let load = [("nvidia0".to_owned(), 900), ("renderD128".to_owned(), 100)];
    pool.observe_load(&BTreeMap::from(load), 0);
    assert_eq!(slots(&pool, 29_999), [0, 1]);
    let busy = pool.statuses(0).remove(0);
    assert_eq!(busy.state, GpuState::Busy);
    assert!(busy.encoder.is_some());
    assert_eq!(slots(&pool, 30_000), [2, 1]);
}
