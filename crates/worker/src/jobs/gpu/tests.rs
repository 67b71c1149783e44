//! Tests the plans for every kind of source and GPU, without running them.

use std::collections::BTreeMap;

use proptest::prelude::*;
use proptest::sample::select;
use protocol::gpu::{Api, Decoder, Filters, Gpu, GpuEncoder, Stages};
use protocol::media::probe::{Alpha, Colour, Probe, VideoTrack};
use protocol::media::{FrameRange, Rendition, Resolution, VideoCodec};
use protocol::preset::Preset;
use protocol::subclip::Mode;
use protocol::worker::{Encoder, LadderTask, StillsTask, Task};
use testkit_base::probe::ProbeBuilder;
use testkit_base::samples;

use super::plan::{fixed_interval, scaling_steps, stages, unused_because};
use crate::jobs::ladder::pipeline;
use crate::jobs::thumbnails;

const DECODED: [(&str, u8, &str); 8] = [
    ("h264", 8, "4:2:0"),
    ("hevc", 8, "4:2:0"),
    ("hevc", 10, "4:2:0"),
    ("hevc", 10, "4:2:2"),
    ("vp9", 8, "4:2:0"),
    ("vp9", 10, "4:2:0"),
    ("av1", 8, "4:2:0"),
    ("av1", 10, "4:2:0"),
];
const PRORES: (&str, u8, &str) = ("prores", 10, "4:2:2");

const fn size(width: u32, height: u32) -> Resolution {
    Resolution { width, height }
}

/// A GPU that has every stage.
pub(super) fn gpu(api: Api) -> Gpu {
    let decoder = |(codec, bit_depth, chroma): (&str, u8, &str)| Decoder {
        codec: codec.to_owned(),
        bit_depth,
        chroma: chroma.to_owned(),
        size_max: size(4096, 4096),
        element: format!("gpu{codec}dec"),
    };
    let filter = |name: &str| Some(name.to_owned());
    Gpu {
        id: "gpu0".to_owned(),
        name: "Test GPU".to_owned(),
        api,
        cuda_device: None,
        encoder: Some(GpuEncoder {
            kind: if api == Api::Va {
                Encoder::Va
            } else {
                Encoder::Nv
            },
            element: "gpuenc".to_owned(),
            sessions: 8,
            keyframes_on_request: true,
        }),
        decoders: DECODED.map(decoder).into(),
        filters: Filters {
            scale: filter("gpuscale"),
            scale_10_bit: filter("gpuscale"),
            rotate: filter("gpurotate"),
            deinterlace: filter("gpudeinterlace"),
        },
        problems: Vec::new(),
    }
}

fn source((codec, bit_depth, chroma): (&str, u8, &str)) -> Probe {
    let mut probe = ProbeBuilder::new(3840, 2160, 300).build();
    probe.video.codec = codec.to_owned();
    probe.video.bit_depth = bit_depth;
    probe.video.chroma = chroma.to_owned();
    probe
}

fn make_hdr(video: &mut VideoTrack) {
    video.hdr = true;
    video.colour = Colour {
        primaries: 9,
        transfer: 18,
        matrix: 9,
        full_range: false,
    };
}

fn ladder(probe: Probe) -> LadderTask {
    let rendition =
        |(width, height)| samples::rendition(format!("{height}p"), size(width, height), 2000);
    LadderTask {
        cells: Some(thumbnails::sprites::pipeline::plan(&probe)),
        segment_frames: 150,
        ..samples::ladder_task(
            probe,
            FrameRange { start: 0, end: 300 },
            [(1920, 1080), (1280, 720), (640, 360)]
                .map(rendition)
                .into(),
            50,
        )
    }
}

fn text(task: &LadderTask, gpu: Option<&Gpu>) -> String {
    let pipeline = pipeline::of(task, &task.renditions, gpu, None);
    pipeline.expect("supported").to_string()
}

/// The frames at one point of a pipeline.
#[derive(Debug, Clone, Copy, Default)]
struct Frames {
    is_on_gpu: bool,
    uploads: u32,
    downloads: u32,
    height: u32,
}

/// The heights of the frames in each transfer. Those of thumbnails are left out.
#[derive(Debug, Default, PartialEq, Eq)]
struct Transfers {
    up: Vec<u32>,
    down: Vec<u32>,
}

/// Follows the frames through `text`. Checks that each element gets them in the right memory, and
/// that they reach each encoder with at most one transfer in each direction.
fn transfers(text: &str) -> Transfers {
    let (mut tees, mut all) = (BTreeMap::new(), Transfers::default());
    let mut frames = Frames {
        height: 2160,
        ..Frames::default()
    };
    let mut previous = "";
    for word in text
        .split_whitespace()
        .take_while(|word| *word != "name=cells")
    {
        let was_on_gpu = frames.is_on_gpu;
        match word {
            _ if previous == "tee" => {
                tees.insert(word.replace("name=", "") + ".", frames);
            }
            _ if word.ends_with('.') => {
                frames = tees[word];
                continue;
            }
            _ if word.starts_with("gpu") && word.ends_with("dec") => {
                frames.is_on_gpu = true;
                continue;
            }
            _ if previous == "capsfilter" && word.starts_with("caps=\"video/x-raw") => {
                frames.is_on_gpu = word.contains("memory:");
                let height = word
                    .trim_end_matches('"')
                    .split(',')
                    .find_map(|field| field.strip_prefix("height="));
                frames.height = height.map_or(frames.height, |it| it.parse().expect("a number"));
            }
            // The first frame stage in system memory makes the top rendition's frames.
            "name=stage" => frames.height = 1080,
            "gpuenc" => frames.is_on_gpu = true,
            "videoconvert" | "deinterlace" | "reelmeshstage" | "x264enc" | "svtav1enc" => {
                assert!(!was_on_gpu, "{word}: {text}");
            }
            _ => {}
        }
        if frames.is_on_gpu && !was_on_gpu {
            frames.uploads += 1;
            all.up.push(frames.height);
        } else if was_on_gpu && !frames.is_on_gpu {
            frames.downloads += 1;
            all.down.push(frames.height);
        }
        assert!(frames.uploads <= 1 && frames.downloads <= 1, "{text}");
        previous = word;
    }
    all
}

#[track_caller]
fn check(task: &LadderTask, gpu: &Gpu, up: &[u32], down: &[u32]) -> String {
    let text = text(task, Some(gpu));
    let (up, down) = (up.to_vec(), down.to_vec());
    assert_eq!(transfers(&text), Transfers { up, down }, "{text}");
    text
}

#[test]
fn crop_mirroring_and_alpha_are_applied_in_software() {
    let gpu = gpu(Api::Va);
    let check = |change: fn(&mut VideoTrack), down: &[u32]| {
        let mut task = ladder(source(DECODED[0]));
        change(&mut task.probe.video);
        let text = check(&task, &gpu, &[1080], down);
        let (before_stage, _) = text.split_once("name=stage").expect("a frame stage");
        assert!(!before_stage.contains("gpuscale"), "{text}");
    };

    check(|video| video.geometry.crop.top = 140, &[2160]);
    check(|video| video.geometry.mirrored = true, &[2160]);
    check(|video| video.alpha = Alpha::Straight, &[]);
}

#[test]
fn sdr_frames_of_every_decoded_format_stay_on_the_gpu() {
    for (api, memory) in [(Api::Nvidia, "CUDAMemory"), (Api::Va, "VAMemory")] {
        for format in DECODED {
            let text = check(&ladder(source(format)), &gpu(api), &[], &[]);
            assert!(text.contains(&format!("gpu{}dec", format.0)), "{text}");
            let caps = format!(
                "(memory:{memory}),format=NV12,colorimetry=bt709,width=640,height=360,pixel-aspect-ratio=1/1"
            );
            assert!(text.contains(&caps), "{text}");
        }
    }
}

#[test]
fn steps_that_need_the_cpu_run_at_the_size_of_the_top_rendition() {
    let mut gpu = gpu(Api::Nvidia);
    gpu.filters.rotate = None;
    let mut task = ladder(source(DECODED[2]));
    make_hdr(&mut task.probe.video);
    assert!(check(&task, &gpu, &[1080], &[1080]).contains("P010_10LE"));
    let mut task = ladder(source(DECODED[0]));
    task.probe.video.colour.full_range = true;
    check(&task, &gpu, &[1080], &[1080]);
    let mut task = ladder(source(DECODED[0]));
    task.probe.video.rotation = 180;
    check(&task, &gpu, &[1080], &[1080]);
}

#[test]
fn sources_without_a_hardware_decoder_are_uploaded_once() {
    let (gpu, mut task) = (gpu(Api::Va), ladder(source(PRORES)));
    assert!(check(&task, &gpu, &[1080], &[]).contains("reelmeshproresdec"));
    make_hdr(&mut task.probe.video);
    check(&task, &gpu, &[1080], &[]);
    let mut task = ladder(source(DECODED[0]));
    task.probe.video.coded = size(5312, 2988);
    assert!(text(&task, Some(&gpu)).contains("avdec_h264"));
    assert_eq!(
        unused_because(&Task::Ladder(task), &gpu).expect("too large"),
        "The video is decoded in software because 5312x2988 is too large for the GPU, which decodes up to 4096x4096."
    );
}

#[test]
fn scarce_sessions_go_to_the_largest_renditions() {
    let (mut gpu, task) = (gpu(Api::Nvidia), ladder(source(DECODED[0])));
    gpu.encoder.as_mut().expect("an encoder").sessions = 2;
    let text = check(&task, &gpu, &[], &[360]);
    assert!(text.contains("gpuenc name=encoder1") && text.contains("x264enc name=encoder2"));
    // The opening piece encodes the smallest rendition in the same way.
    let mut opening = task.clone();
    opening.renditions.drain(..2);
    let opening = pipeline::of(&opening, &task.renditions, Some(&gpu), None).expect("supported");
    assert!(opening.to_string().contains("x264enc name=encoder0"));
    assert_eq!(stages(&Task::Ladder(task), &gpu).sessions, 2);
}

#[test]
fn an_encoder_without_keyframe_requests_needs_an_even_interval() {
    let (mut gpu, mut task) = (gpu(Api::Va), ladder(source(DECODED[0])));
    gpu.encoder
        .as_mut()
        .expect("an encoder")
        .keyframes_on_request = false;
    task.renditions[2].skipped = 1;
    let fixed = text(&task, Some(&gpu));
    assert!(
        fixed.contains("key-int-max=50 ") && fixed.contains("key-int-max=25 "),
        "{fixed}"
    );
    task.keys = vec![0, 120, 240];
    assert_eq!(fixed_interval(&task), Some(120));
    for keys in [vec![0, 120], vec![0, 100, 210]] {
        task.keys = keys;
        assert!(!check(&task, &gpu, &[], &[1080]).contains("gpuenc"));
    }
}

#[test]
fn a_gpu_without_usable_stages_changes_nothing() {
    let (mut gpu, task) = (gpu(Api::Nvidia), ladder(source(PRORES)));
    gpu.encoder = None;
    assert_eq!(text(&task, Some(&gpu)), text(&task, None));
    let task = Task::Ladder(task);
    assert_eq!(stages(&task, &gpu), Stages::default());
    assert_eq!(
        unused_because(&task, &gpu).expect("no stage"),
        "The video is decoded in software because the GPU has no decoder for ProRes 10-bit 4:2:2. It is encoded in software because the GPU has no encoder available."
    );
}

#[test]
fn an_interlaced_proxy_says_why_it_uses_no_stage() {
    let (gpu, mut probe) = (gpu(Api::Va), source(DECODED[0]));
    probe.video.field_order = "tff".to_owned();
    for preset in Preset::built_in() {
        let task = samples::proxy_task(probe.clone(), &preset, None).into();
        assert_eq!(stages(&task, &gpu), Stages::default());
        let reason = unused_because(&task, &gpu).expect("no stage");
        let is_h264 = preset.name == "h264-intra";
        assert!(reason.contains("because it is interlaced."), "{reason}");
        assert_eq!(reason.contains("only progressive"), is_h264, "{reason}");
    }
}

#[test]
fn other_tasks_use_the_stages_that_suit_them() {
    let gpu = gpu(Api::Nvidia);
    let used = |task: Task| {
        let stages = stages(&task, &gpu);
        assert_eq!(unused_because(&task, &gpu).is_none(), stages.decode);
        (stages.decode, stages.scale, stages.sessions)
    };
    let subclip = |format, mode| {
        samples::subclip_task(source(format), FrameRange { start: 3, end: 90 }, mode).into()
    };
    assert_eq!(used(subclip(DECODED[0], Mode::Encode)), (true, false, 1));
    assert_eq!(used(subclip(DECODED[1], Mode::Smart)), (true, false, 1));
    assert_eq!(used(subclip(DECODED[0], Mode::Smart)), (false, false, 0));
    assert_eq!(used(subclip(DECODED[0], Mode::Instant)), (false, false, 0));
    let proxy = |format, name: &str| {
        let preset = Preset::built_in()
            .into_iter()
            .find(|preset| preset.name == name);
        samples::proxy_task(source(format), &preset.expect("built in"), None).into()
    };
    assert_eq!(used(proxy(DECODED[2], "prores-proxy")), (true, true, 0));
    assert_eq!(used(proxy(DECODED[3], "prores-proxy")), (true, false, 0));
    assert_eq!(used(proxy(PRORES, "h264-intra")), (false, false, 1));
    let (probe, widths) = (source(DECODED[0]), vec![320]);
    assert_eq!(
        used(Task::Stills(StillsTask { probe, widths })),
        (false, false, 0)
    );
}

proptest! {
    #[test]
    fn frames_cross_the_bus_at_most_once_in_each_direction(
        api in select(&[Api::Nvidia, Api::Va][..]),
        format in select([&DECODED[..], &[PRORES]].concat()),
        rotation in select(&[0, 90, 180][..]),
        [is_hdr, is_full_range, is_interlaced, has_av1] in any::<[bool; 4]>(),
        has in any::<[bool; 5]>(),
        sessions in 0..5_u16,
    ) {
        let mut task = ladder(source(format));
        let video = &mut task.probe.video;
        if is_hdr {
            make_hdr(video);
        }
        if is_interlaced {
            video.field_order = "tff".to_owned();
        }
        (video.rotation, video.colour.full_range) = (rotation, is_full_range);
        if has_av1 {
            let codec = VideoCodec::Av1;
            task.renditions.insert(2, Rendition { codec, ..task.renditions[1].clone() });
        }
        let mut gpu = gpu(api);
        gpu.encoder.as_mut().expect("an encoder").sessions = sessions;
        gpu.decoders.retain(|_| has[0]);
        let Filters { scale, scale_10_bit, rotate, deinterlace } = &mut gpu.filters;
        for (filter, has) in [scale, scale_10_bit, rotate, deinterlace].into_iter().zip(&has[1..]) {
            filter.take_if(|_| !has);
        }
        let text = text(&task, Some(&gpu));
        let found = transfers(&text);
        prop_assert!(found.down.len() <= 1, "{text}");
        // Without a scaler on the GPU, each encoder uploads its own frames.
        prop_assert!(found.up.len() <= 1 || gpu.filters.scale.is_none(), "{text}");
        let stages = stages(&Task::Ladder(task), &gpu);
        prop_assert_eq!(usize::from(stages.sessions), text.matches("gpuenc").count());
        let software_decoders = ["avdec_", " av1dec", "reelmeshproresdec"];
        prop_assert_eq!(stages.decode, !software_decoders.iter().any(|name| text.contains(name)));
        prop_assert_eq!(stages.scale, text.contains("gpuscale add-borders"));
        prop_assert_eq!(stages.rotate, text.contains("gpurotate"));
        let needs_cpu = is_hdr || is_full_range || (rotation != 0 && !stages.rotate);
        prop_assert!(!needs_cpu || text.contains("name=stage"), "{text}");
        prop_assert_eq!(is_interlaced, text.contains("deinterlace "));
    }

    #[test]
    fn no_scaling_step_exceeds_two_to_one(sides in prop::array::uniform4(1..4096_u32)) {
        let [a, b, c, d] = sides.map(|side| side * 2);
        let (mut from, to) = (size(a, b), size(c, d));
        for step in scaling_steps(from, to) {
            prop_assert!(from.width <= 2 * step.width && from.height <= 2 * step.height);
            prop_assert_eq!(step, step.even());
            from = step;
        }
        prop_assert_eq!(from, to);
    }
}
