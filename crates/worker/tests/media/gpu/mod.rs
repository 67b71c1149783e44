//! Renders with GStreamer's real GPU elements on stand-in drivers, and compares the results with
//! software rendering.

mod conformance;
mod machine;

use std::path::{Path, PathBuf};

use protocol::gpu::{Filters, Gpu};
use protocol::media::probe::Probe;
use protocol::media::{FrameRange, Resolution};
use protocol::preset::Preset;
use protocol::subclip::Mode;
use protocol::worker::{Encoder, FileTask, LadderTask, Output, Task};
use testkit_base::samples;

use self::conformance::{assert_similar, check, compare, decode, source};
use self::machine::{Machine, Rendered, lacks_namespaces};
use crate::named_or_all;
use crate::render::{joined, ladder, probe};

const X264: &str = "x264enc speed-preset=superfast key-int-max=20 ! h264parse";
const X265: &str =
    "x265enc speed-preset=ultrafast option-string=frame-threads=1 log-level=none ! h265parse";
/// Writes no colour description, and keeps it from the muxer too.
const UNTAGGED: &str = "openh264enc bitrate=4000000 ! capssetter replace=true caps=video/x-h264,stream-format=byte-stream,alignment=au,framerate=24/1 ! h264parse";
/// The chroma siting of camera files. GStreamer ignores it in caps without a colorimetry.
const LEFT_SITED: &str = "format=I420,colorimetry=bt709,chroma-site=mpeg2";
const INTERLACED_CAPS: &str = "format=I420,interlace-mode=interleaved";
const INTERLACED: &str = "x264enc interlaced=true ! h264parse";
/// Number of frames of the sources that test one feature each.
const FRAMES: u32 = 6;

fn whole(input: &Path) -> LadderTask {
    let probe = probe(input).expect("readable");
    let end = probe.video.frames;
    ladder(&probe, FrameRange { start: 0, end })
}

/// A short source with `caps` at 512×288, and a task that scales it down.
fn short(machine: &Machine, name: &str, caps: &str, encoder: &str) -> (PathBuf, LadderTask) {
    let caps = format!("width=512,height=288,{caps}");
    let input = source(machine.path(name), FRAMES, &caps, encoder);
    if name.starts_with("rotated") {
        rotate(&input);
    }
    let mut task = whole(&input);
    for (rendition, side) in task.renditions.iter_mut().zip([384, 320]) {
        let Resolution { width, height } = task.probe.video.display;
        let (width, height) = (width * side / 512, height * side / 512);
        rendition.resolution = Resolution { width, height };
    }
    (input, task)
}

fn proxy(probe: &Probe, preset: &str) -> Task {
    let preset = Preset::built_in().into_iter().find(|it| it.name == preset);
    samples::proxy_task(probe.clone(), &preset.expect("built in"), None).into()
}

/// A re-encoded subclip of three frames.
fn subclip(probe: &Probe) -> Task {
    Task::from(FileTask {
        size_bytes: 1 << 16,
        ..samples::subclip_task(probe.clone(), FrameRange { start: 2, end: 5 }, Mode::Encode)
    })
}

/// Sets the matrix in the track header to a rotation by 90 degrees.
fn rotate(file: &Path) {
    let mut bytes = std::fs::read(file).expect("written");
    let header = bytes
        .windows(4)
        .rposition(|it| it == b"tkhd")
        .expect("a track");
    let matrix = [0, 1, 0, -1, 0].map(|value: i32| (value << 16).to_be_bytes());
    bytes[header + 44..][..20].copy_from_slice(matrix.as_flattened());
    std::fs::write(file, bytes).expect("writable");
    assert_eq!(probe(file).expect("readable").video.rotation, 90);
}

/// The numbers of frames that were decoded, uploaded and encoded on the GPU.
fn usage(rendered: &Rendered) -> [u64; 3] {
    ["decoded", "uploaded", "encoded"].map(|name| rendered.usage(name))
}

/// Whether the stand-in can't run this GStreamer's CUDA kernel; see `tests/support/gpu/README.md`.
#[allow(
    clippy::print_stdout,
    reason = "the test harness has no way to skip a test"
)]
fn lacks_cuda_scaler() -> bool {
    gst::init().expect("GStreamer is installed");
    let is_supported = matches!(gst::version(), (1, 22, ..));
    if !is_supported {
        println!("SKIPPED: the stand-in for CUDA scaling needs GStreamer 1.22");
    }
    !is_supported
}

/// The only GPU of `machine`, all of whose stages must have passed.
fn only_gpu(machine: &Machine) -> Gpu {
    let [gpu] = <[Gpu; 1]>::try_from(machine.gpus()).expect("one GPU");
    assert_eq!(gpu.problems, [""; 0]);
    let decoders = gpu
        .decoders
        .iter()
        .map(|it| (&*it.codec, it.bit_depth, it.size_max.width));
    assert!(
        decoders.eq([("h264", 8, 4096), ("hevc", 8, 8192), ("hevc", 10, 8192)]),
        "{gpu:?}"
    );
    assert!(gpu.filters.scale_10_bit.is_some(), "{gpu:?}");
    gpu
}

#[test]
fn every_encoder_conforms() {
    if lacks_namespaces() || lacks_cuda_scaler() {
        return;
    }

    let (nvidia, va) = (Machine::new("nvidia", "sessions=5"), Machine::new("va", ""));
    let (nv_gpu, va_gpu) = (only_gpu(&nvidia), only_gpu(&va));
    let mut cuda_gpu = nv_gpu.clone();
    let encoder = cuda_gpu.encoder.as_mut().expect("an encoder");
    assert_eq!((&*encoder.element, encoder.sessions), ("nvh264enc", 5));
    (encoder.kind, encoder.element) = (Encoder::NvCuda, "nvcudah264enc".to_owned());
    // An untagged HD source must stay BT.709 at SD sizes. 426×240 is not exactly 16:9.
    let caps = "format=I420,width=1280,height=720";
    let input = source(nvidia.path("hd.mov"), 48, caps, UNTAGGED);
    let mut task = whole(&input);
    assert_eq!(task.probe.video.colour.matrix, 0);
    for (rendition, (width, height)) in task.renditions.iter_mut().zip([(426, 240), (320, 180)]) {
        rendition.resolution = Resolution { width, height };
    }
    task.renditions[1].skipped = 1;
    let ladder_task = Task::Ladder(task.clone());
    let software = nvidia.render(&input, &ladder_task, None);
    compare(&input, &task, &software, &software);
    for (machine, gpu) in [(&nvidia, nv_gpu), (&nvidia, cuda_gpu), (&va, va_gpu)] {
        let found = machine.render(&input, &ladder_task, Some(&gpu));
        compare(&input, &task, &found, &software);
        let [decoded, uploaded, encoded] = usage(&found);
        // The opening piece adds some frames.
        assert!(
            decoded >= 48 && encoded >= 48 + 24 && uploaded == 0,
            "{gpu:?}"
        );
    }
}

/// Renders a source of every kind, an edit proxy and a subclip.
fn check_sources_and_tasks(machine: &Machine, gpu: &Gpu) {
    let frames = u64::from(FRAMES);
    let rotation_uploads = if gpu.filters.rotate.is_some() {
        0
    } else {
        frames
    };
    let cases = [
        (
            "sdr.mov",
            "format=I420_10LE,colorimetry=bt709,chroma-site=mpeg2",
            X265,
            frames,
            0,
        ),
        (
            "hdr.mov",
            "format=I420_10LE,colorimetry=bt2100-hlg",
            X265,
            frames,
            frames,
        ),
        (
            "full.mov",
            "format=I420,colorimetry=1:3:5:1",
            X264,
            frames,
            frames,
        ),
        ("rotated.mov", LEFT_SITED, X264, frames, rotation_uploads),
        ("prores.mov", "format=I422_10LE", "avenc_prores", 0, frames),
    ];
    let names = ["sdr.mov", "hdr.mov", "rotated.mov"];
    for (name, caps, encoder, decoded, uploaded) in named_or_all(&names, cases, |case| case.0) {
        let (input, task) = short(machine, name, caps, encoder);
        let rendered = check(machine, &input, &task, Some(gpu));
        assert_eq!(usage(&rendered), [decoded, uploaded, 2 * frames], "{name}");
        let has_captions = rendered.manifest.captions.contains_key("full");
        assert_eq!(has_captions, encoder.starts_with("x264enc"), "{name}");
    }
    let input = machine.path("sdr.mov");
    let probe = probe(&input).expect("readable");
    let frames_of = |Rendered {
                         folder, manifest, ..
                     }: Rendered| {
        let file = manifest.subclip.or_else(|| Some(manifest.proxy?.object));
        decode(&folder.join(file.expect("a file").name))
    };
    for (task, encoded) in [
        (proxy(&probe, "prores-proxy"), 0),
        (proxy(&probe, "h264-intra"), frames),
        (subclip(&probe), 3),
    ] {
        let rendered = machine.render(&input, &task, Some(gpu));
        assert!(rendered.usage("decoded") > 0);
        assert_eq!(rendered.usage("encoded"), encoded);
        let expected = frames_of(machine.render(&input, &task, None));
        assert_similar(&frames_of(rendered), &expected, "an export");
    }

    // These proxies aren't scaled, so they must be equal. 8-bit sources were once brighter.
    for name in ["sdr.mov", "rotated.mov"] {
        let input = machine.path(name);
        let task = proxy(&whole(&input).probe, "prores-proxy");
        let [found, expected] =
            [Some(gpu), None].map(|gpu| frames_of(machine.render(&input, &task, gpu)));
        assert!(found == expected, "the proxies of {name} differ");
    }
}

#[test]
fn nvidia_renders_every_kind_of_source_and_task() {
    if lacks_namespaces() || lacks_cuda_scaler() {
        return;
    }

    let machine = Machine::new("nvidia", "sessions=2");
    let mut gpu = only_gpu(&machine);
    check_sources_and_tasks(&machine, &gpu);
    // With one session, x264 encodes the second rendition.
    let (input, frames) = (machine.path("hdr.mov"), u64::from(FRAMES));
    let task = whole(&input);
    gpu.encoder.as_mut().expect("an encoder").sessions = 1;
    assert_eq!(
        usage(&check(&machine, &input, &task, Some(&gpu))),
        [frames; 3]
    );
    for setting in ["fail_at=3", "decode_fail_at=3"] {
        machine.configure(setting);
        let (result, ..) = machine.run(&input, &Task::Ladder(task.clone()), Some(&gpu));
        assert_ne!(result.expect_err(setting).detail, "");
    }
}

#[test]
fn x264_writes_the_same_chroma_siting_after_a_hardware_decoder() {
    if lacks_namespaces() || lacks_cuda_scaler() {
        return;
    }

    let machine = Machine::new("nvidia", "encoder=0");
    let gpu = only_gpu(&machine);
    let without_scaler = Gpu {
        filters: Filters::default(),
        ..gpu.clone()
    };
    let (input, task) = short(&machine, "source.mov", LEFT_SITED, X264);
    let task = Task::Ladder(task);
    let siting = |gpu| {
        let rendered = machine.render(&input, &task, gpu);
        decode(&joined(&rendered.folder, &rendered.manifest.tracks[0]))[0].chroma_site
    };

    assert_eq!(
        [Some(&gpu), Some(&without_scaler)].map(siting),
        [siting(None); 2]
    );
}

/// NVIDIA's encoders accept only progressive caps, and its GPUs have no deinterlacer.
#[test]
fn nvidia_encodes_interlaced_video_from_a_software_decoder() {
    if lacks_namespaces() || lacks_cuda_scaler() {
        return;
    }

    let machine = Machine::new("nvidia", "sessions=2");
    let mut gpu = only_gpu(&machine);
    gpu.decoders.clear();
    let mut encoder_only = gpu.clone();
    encoder_only.filters = Filters::default();
    let frames = u64::from(FRAMES);
    let (input, mut task) = short(&machine, "interlaced.mov", INTERLACED_CAPS, INTERLACED);
    for gpu in [&gpu, &encoder_only] {
        let rendered = check(&machine, &input, &task, Some(gpu));
        assert_eq!(rendered.usage("encoded"), 2 * frames);
    }
    let encoded = |task: Task| machine.render(&input, &task, Some(&gpu)).usage("encoded");
    assert_eq!(encoded(subclip(&task.probe)), 3);
    // The probe reads only the first frame, so later ones can be interlaced unexpectedly.
    task.probe.video.field_order = "progressive".to_owned();
    assert_eq!(encoded(proxy(&task.probe, "h264-intra")), frames);
    assert_eq!(encoded(Task::Ladder(task)), 2 * frames);
}

#[test]
fn va_api_renders_every_kind_of_source_and_task() {
    if lacks_namespaces() {
        return;
    }

    let machine = Machine::new("va", "sessions=2");
    let mut gpu = only_gpu(&machine);
    assert!(gpu.filters.rotate.is_some());
    check_sources_and_tasks(&machine, &gpu);
    // The stand-in has only the bob method, which the trial does not accept.
    gpu.filters.deinterlace = Some("vadeinterlace".to_owned());
    let (input, task) = short(&machine, "interlaced.mov", INTERLACED_CAPS, INTERLACED);
    let frames = u64::from(FRAMES);
    assert_eq!(
        usage(&check(&machine, &input, &task, Some(&gpu))),
        [frames, 0, 2 * frames]
    );
    // An encoder that answers requests with plain I-frames must not produce sync samples.
    let input = source(
        machine.path("long.mov"),
        60,
        "format=I420,width=384,height=256",
        X264,
    );
    let encoder = gpu.encoder.as_mut().expect("an encoder");
    if !std::mem::replace(&mut encoder.keyframes_on_request, true) {
        let task = Task::Ladder(whole(&input));
        let (result, folder, _) = machine.run(&input, &task, Some(&gpu));
        assert!(result.is_err() || media::verify::unit(&folder, &task).is_err());
    }
}

#[test]
fn limited_gpus_do_what_they_can_and_say_why() {
    if lacks_namespaces() {
        return;
    }

    let machine = Machine::new(
        "nvidia",
        "devices=2\nsessions=2\nnvrtc=0\nmax_decode_size=500",
    );
    let nvrtc = machine.path("driver/libnvrtc.so.13.0.88");
    std::fs::copy(machine.path("driver/libcuda.so.1"), &nvrtc).expect("copied");
    std::fs::remove_file(machine.path("driver/libnvrtc.so")).expect("a link");
    std::os::unix::fs::symlink(nvrtc, machine.path("driver/libnvrtc.so")).expect("linked");
    let gpus = machine.gpus();
    assert!(
        gpus.iter().map(|gpu| &gpu.id).eq(["nvidia0", "nvidia1"]),
        "{gpus:?}"
    );
    let gpu = &gpus[1];
    assert!(gpu.problems.concat().contains("NVRTC 13.0.88"), "{gpu:?}");
    let frames = u64::from(FRAMES);
    let (input, task) = short(&machine, "oversized.mov", "format=I420", X264);
    let rendered = check(&machine, &input, &task, Some(gpu));
    assert_eq!(usage(&rendered), [0, 2 * frames, 2 * frames]);
    let caps = "format=I420_10LE,width=384,height=256";
    let input = source(machine.path("small.mov"), FRAMES, caps, X265);
    let rendered = check(&machine, &input, &whole(&input), Some(gpu));
    assert_eq!(usage(&rendered), [frames, 2 * frames, 2 * frames]);
}

#[test]
fn a_job_needs_only_its_own_gpu_and_reports_taken_sessions() {
    if lacks_namespaces() || lacks_cuda_scaler() {
        return;
    }

    let machine = Machine::new("nvidia", "devices=2\nsessions=2");
    let gpu = machine.gpus().remove(1);
    assert_eq!(gpu.cuda_device.as_deref(), Some("1"));
    let (input, task) = short(&machine, "source.mov", "format=I420", X264);
    let (task, frames) = (Task::Ladder(task), u64::from(FRAMES));
    machine.configure("devices=2\nsessions=2\nfull_device=0");
    let rendered = machine.render(&input, &task, Some(&gpu));
    assert_eq!(usage(&rendered), [frames, 0, 2 * frames]);
    let mut held = Vec::new();
    for (session, expected) in [(0, "Failed to open"), (1, worker::jobs::gpu::NO_SESSION)] {
        let file = std::fs::File::open(machine.path(&format!("driver/sessions/{session}")));
        let file = file.expect("a session");
        file.lock().expect("free");
        held.push(file);
        let failure = machine.run(&input, &task, Some(&gpu)).0.expect_err("full");
        assert!(failure.detail.contains(expected), "{failure:?}");
    }
}

#[test]
fn an_encoder_that_fails_its_trial_is_explained() {
    if lacks_namespaces() {
        return;
    }

    let gpu = Machine::new("nvidia", "old_presets=0\nnvrtc=0")
        .gpus()
        .remove(0);
    let explains = gpu.problems.concat().contains("GStreamer 1.24 or later");
    // Later versions of GStreamer have the current presets.
    assert!(
        gpu.encoder.is_some() != explains && !gpu.decoders.is_empty(),
        "{gpu:?}"
    );
    assert!(
        !gpu.problems.concat().contains("update its driver"),
        "{gpu:?}"
    );
}

#[test]
fn a_missing_encoder_is_a_problem_only_if_the_model_has_one() {
    if lacks_namespaces() {
        return;
    }

    for (setting, is_problem) in [("encoder=0", false), ("sessions=0", true)] {
        let machine = Machine::new("nvidia", &format!("{setting}\nnvrtc=0"));
        let gpu = machine.gpus().remove(0);
        assert!(gpu.is_usable() && gpu.encoder.is_none(), "{gpu:?}");
        let problems = gpu.problems.concat();
        assert_eq!(problems.contains("encoder"), is_problem, "{problems}");
    }
}

#[test]
fn a_failure_of_cuda_has_its_code_and_says_whether_the_scan_worked() {
    if lacks_namespaces() {
        return;
    }

    let error = "init_error=304";
    let problem = |machine: &Machine| machine.gpus().remove(0).problems.concat();
    let machine = Machine::new("nvidia", "sessions=1\ndecoder=0\nnvrtc=0");
    assert!(machine.gpus()[0].is_usable());
    // The registry still lists the elements, as it does if only the sandbox stops CUDA.
    machine.configure(error);
    let in_sandbox = problem(&machine);
    assert!(
        in_sandbox.contains("not inside it") && in_sandbox.contains("0x130"),
        "{in_sandbox}"
    );

    let everywhere = problem(&Machine::new("nvidia", error));
    assert!(everywhere.starts_with("CUDA did not start"), "{everywhere}");
}

#[test]
fn a_driver_without_a_gpu_is_explained() {
    if lacks_namespaces() {
        return;
    }

    let gpus = Machine::new("nvidia", "devices=0").gpus();
    let [gpu] = <[Gpu; 1]>::try_from(gpus).expect("the driver");
    assert!(!gpu.is_usable() && gpu.problems.concat().contains("no GPU was found"));
}

#[test]
#[ignore = "renders eight 1080p videos"]
fn the_report_finds_no_difference_on_a_working_gpu() {
    if lacks_namespaces() || lacks_cuda_scaler() {
        return;
    }

    let machine = Machine::new("nvidia", "");
    let task = Task::GpuReport(Box::new(only_gpu(&machine)));
    let Ok(Output::GpuReport(comparisons)) = machine.run(Path::new("/"), &task, None).0 else {
        panic!("no report");
    };
    let found: Vec<_> = comparisons
        .iter()
        .map(|it| (it.stages.len(), it.problem.as_deref()))
        .collect();
    assert_eq!(found, [(3, None), (3, None), (3, None), (2, None)]);
}
