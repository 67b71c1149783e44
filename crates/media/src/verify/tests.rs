//! Verifies a small hand-written result and many damaged versions of it.

use std::fs;
use std::path::Path;

use protocol::failure::{Failure, FailureClass};
use protocol::media::manifest::{
    Cell, KeyframeRange, Manifest, PeakLevel, Peaks, Segment, Sheet, Still, Track, TrackKind,
};
use protocol::media::probe::Probe;
use protocol::media::{FrameRange, Rendition, Resolution, probe_check};
use protocol::worker::{AudioOutput, AudioTask, Cells, LadderTask, StillsTask, Task, Urgency};
use testkit_base::probe::{ProbeBuilder, stereo_track};
use testkit_base::samples;

use super::{Error, read_manifest, sheets, unit};

pub(super) fn probe() -> Probe {
    let mut probe = ProbeBuilder::new(640, 360, 8)
        .frame_rate(30_000, 1001)
        .audio(stereo_track("aac", 266_933_333))
        .build();
    probe.notices = vec!["The frame rate is odd.".to_owned()];
    probe
}

fn renditions() -> Vec<Rendition> {
    [("360p", 640, 360), ("180p", 320, 180)]
        .into_iter()
        .map(|(name, width, height)| samples::rendition(name, Resolution { width, height }, 500))
        .collect()
}

/// Eight frames in segments of three: 3, 3 and 2.
fn ladder_task() -> Task {
    Task::Ladder(LadderTask {
        segment_frames: 3,
        threads: 1,
        ..samples::ladder_task(probe(), FrameRange { start: 0, end: 8 }, renditions(), 3)
    })
}

fn boxed(kind: [u8; 4], body: &[u8]) -> Vec<u8> {
    let size = u32::try_from(body.len() + 8).expect("small");
    [&size.to_be_bytes(), &kind, body].concat()
}

fn words(words: &[u32]) -> Vec<u8> {
    words.iter().flat_map(|word| word.to_be_bytes()).collect()
}

fn init_bytes(timescale: u32, handler: [u8; 4], (width, height): (u32, u32)) -> Vec<u8> {
    let handler = u32::from_be_bytes(handler);
    let mdhd = boxed(*b"mdhd", &words(&[0, 0, 0, timescale, 0, 0]));
    let hdlr = boxed(*b"hdlr", &words(&[0, 0, handler, 0, 0, 0, 0]));
    let mdia = boxed(*b"mdia", &[mdhd, hdlr].concat());
    let tkhd = boxed(*b"tkhd", &words(&[0, 0, 0, 1, width << 16, height << 16]));
    let trak = boxed(*b"trak", &[tkhd, mdia].concat());
    let mvex = boxed(*b"mvex", &boxed(*b"trex", &words(&[0, 1, 1, 0, 0, 0])));
    let moov = boxed(*b"moov", &[trak, mvex].concat());
    [boxed(*b"ftyp", b"iso6\0\0\0\0cmfc"), moov].concat()
}

/// One fragment of `frames` frames of 4 bytes each; the second and third are reordered.
fn fragment(start: u64, frames: u32, ticks: u32, first_sync: bool) -> Vec<u8> {
    let mut run = vec![0x0100_0f01, frames, 0];
    for index in 0..frames {
        let offset: i32 = match index {
            1 if frames > 2 => ticks.cast_signed(),
            2 => -ticks.cast_signed(),
            _ => 0,
        };
        let is_sync = index == 0 && first_sync;
        let flags = if is_sync { 0x0200_0000 } else { 0x0101_0000 };
        run.extend([ticks, 4, flags, offset.cast_unsigned()]);
    }
    let head = |offset: u32| {
        run[2] = offset;
        let tfhd = boxed(*b"tfhd", &words(&[0x0002_0000, 1]));
        let time = [start.to_be_bytes().as_slice()].concat();
        let tfdt = boxed(*b"tfdt", &[words(&[0x0100_0000]), time].concat());
        let trun = boxed(*b"trun", &words(&run));
        let traf = boxed(*b"traf", &[tfhd, tfdt, trun].concat());
        boxed(*b"moof", &[boxed(*b"mfhd", &words(&[0, 1])), traf].concat())
    };
    let mut head = head;
    let size = u32::try_from(head(0).len()).expect("small");
    let data = vec![7; 4 * frames as usize];
    [head(size + 8), boxed(*b"mdat", &data)].concat()
}

/// Properties of a track that a test can change before it is written.
struct Plan {
    lengths: Vec<u32>,
    start: u64,
    gap: u64,
    first_sync: bool,
}

impl Default for Plan {
    fn default() -> Self {
        Self {
            lengths: vec![3, 3, 2],
            start: 0,
            gap: 0,
            first_sync: true,
        }
    }
}

fn video_track(folder: &Path, rendition: &Rendition, plan: &Plan) -> Track {
    let size = rendition.resolution;
    let init = init_bytes(30_000, *b"vide", (size.width, size.height));
    let name = &rendition.name;
    let mut at = plan.start;
    let segments = plan
        .lengths
        .iter()
        .zip(0..)
        .map(|(&frames, number)| {
            let mut bytes = boxed(*b"styp", b"msdh\0\0\0\0cmfc");
            bytes.extend(fragment(at, frames, 1001, plan.first_sync));
            at += u64::from(frames) * 1001 + plan.gap;
            Segment {
                object: samples::write_object(
                    folder,
                    &format!("{name}/{number:06}"),
                    "m4s",
                    &bytes,
                ),
                duration: u64::from(frames) * 1001,
                frames,
                keys: Vec::new(),
            }
        })
        .collect();
    Track {
        name: name.clone(),
        kind: TrackKind::Video {
            resolution: size,
            frame_rate: probe().video.frame_rate,
        },
        codec: "avc1.64001e".to_owned(),
        timescale: 30_000,
        init: samples::write_object(folder, &format!("{name}/init"), "mp4", &init),
        segments,
    }
}

fn ladder(folder: &Path, plans: &[Plan; 2]) -> Manifest {
    let tracks = renditions()
        .iter()
        .zip(plans)
        .map(|(rendition, plan)| video_track(folder, rendition, plan))
        .collect();
    Manifest {
        frames: Some(FrameRange { start: 0, end: 8 }),
        tracks,
        stills: vec![],
        ..Manifest::default()
    }
}

fn list(folder: &Path, manifest: &Manifest) {
    let text = serde_json::to_vec(manifest).expect("JSON");
    fs::write(folder.join(Manifest::FILE_NAME), text).expect("written");
}

/// The error message for a ladder modified by `spoil` after it was written.
fn spoiled(plans: &[Plan; 2], spoil: impl FnOnce(&Path, &mut Manifest)) -> String {
    let folder = tempfile::tempdir().expect("a folder");
    let mut manifest = ladder(folder.path(), plans);
    spoil(folder.path(), &mut manifest);
    list(folder.path(), &manifest);
    match unit(folder.path(), &ladder_task()) {
        Ok(_) => "passed".to_owned(),
        Err(error) => error.to_string(),
    }
}

fn planned(plan: Plan) -> String {
    spoiled(&[plan, Plan::default()], |_, _| {})
}

#[test]
fn a_good_ladder_passes() {
    let sentence = spoiled(&[Plan::default(), Plan::default()], |_, _| {});
    assert_eq!(sentence, "passed");
}

#[test]
fn keyframe_positions_are_determined_by_the_verifier() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let mut manifest = ladder(folder, &[Plan::default(), Plan::default()]);
    for segment in manifest
        .tracks
        .iter_mut()
        .flat_map(|track| &mut track.segments)
    {
        segment.keys = vec![KeyframeRange {
            offset: 1 << 40,
            size_bytes: 1,
            at: 5,
        }];
    }
    let text = serde_json::to_vec(&manifest).unwrap();
    fs::write(folder.join(Manifest::FILE_NAME), text).unwrap();
    let verified = unit(folder, &ladder_task()).unwrap();
    assert_eq!(
        read_manifest(folder).unwrap(),
        verified,
        "the list on disk says it too"
    );
    for segment in verified.tracks.iter().flat_map(|track| &track.segments) {
        let [key] = segment.keys.as_slice() else {
            panic!("{:?}", segment.keys);
        };
        let bytes = fs::read(folder.join(&segment.object.name)).unwrap();
        let from = usize::try_from(key.offset).unwrap();
        assert_eq!(&bytes[from + 4..from + 8], b"moof");
        assert_eq!(key.at, 0);
        let data = bytes[from..]
            .windows(4)
            .position(|kind| kind == b"mdat")
            .unwrap();
        // The range ends with the keyframe itself, not with the frames after it.
        assert!(key.offset + key.size_bytes < segment.object.size_bytes);
        assert!(key.size_bytes > data as u64 + 4);
    }
}

#[test]
fn missing_frames_gaps_and_wrong_starts_are_found() {
    let sentence = planned(Plan {
        lengths: vec![3, 3],
        ..Plan::default()
    });
    assert_eq!(
        sentence,
        "the number of frames of 360p should be 8, but is 6"
    );
    let sentence = planned(Plan {
        gap: 1,
        ..Plan::default()
    });
    assert!(
        sentence.contains("should be 3003, but is 3004"),
        "{sentence}"
    );
    let sentence = planned(Plan {
        start: 1001,
        ..Plan::default()
    });
    assert!(sentence.contains("should be tick 0"), "{sentence}");
    let sentence = planned(Plan {
        lengths: vec![4, 4],
        ..Plan::default()
    });
    assert!(sentence.contains("a multiple of 3, but is 4"), "{sentence}");
    let sentence = planned(Plan {
        first_sync: false,
        ..Plan::default()
    });
    assert!(sentence.contains("a keyframe"), "{sentence}");
}

#[test]
fn renditions_must_be_cut_alike() {
    // Each segmentation is valid on its own, so only comparing the renditions reveals the
    // difference.
    let longer = Plan {
        lengths: vec![3, 5],
        ..Plan::default()
    };
    let sentence = spoiled(&[Plan::default(), longer], |_, _| {});
    assert!(sentence.contains("segment starts of 180p"), "{sentence}");
}

#[test]
fn files_must_be_exactly_those_of_the_list() {
    let good = || [Plan::default(), Plan::default()];
    let sentence = spoiled(&good(), |folder, manifest| {
        let path = folder.join(&manifest.tracks[0].segments[1].object.name);
        let mut bytes = fs::read(&path).expect("there");
        *bytes.last_mut().expect("not empty") ^= 1;
        fs::write(path, bytes).expect("written");
    });
    assert!(sentence.contains("the hash of 360p/000001"), "{sentence}");

    let sentence = spoiled(&good(), |folder, manifest| {
        let path = folder.join(&manifest.tracks[0].segments[1].object.name);
        fs::write(path, b"<html>502 Bad Gateway</html>").expect("written");
    });
    assert!(sentence.contains("but is 28"), "{sentence}");

    let sentence = spoiled(&good(), |folder, manifest| {
        fs::remove_file(folder.join(&manifest.tracks[1].init.name)).expect("there");
    });
    assert!(sentence.contains("the number of files"), "{sentence}");

    let sentence = spoiled(&good(), |folder, _| {
        fs::write(folder.join("360p/core"), b"x").expect("written");
    });
    assert_eq!(sentence, "the file 360p/core is not listed");

    let sentence = spoiled(&good(), |folder, manifest| {
        let path = folder.join(&manifest.tracks[0].init.name);
        fs::remove_file(&path).expect("there");
        std::os::unix::fs::symlink("/etc/passwd", path).expect("linked");
    });
    assert!(sentence.contains("is not listed"), "{sentence}");
}

#[test]
fn names_cannot_leave_the_folder() {
    let good = || [Plan::default(), Plan::default()];
    for name in [
        "../secret",
        "/etc/passwd",
        "360p/..",
        "a/b/c",
        "360p/A.mp4",
        "360p//init.mp4",
        "",
        ".hidden",
    ] {
        let sentence = spoiled(&good(), |_, manifest| {
            // An unsafe name is rejected even though the file's content matches its hash.
            let init = &mut manifest.tracks[0].init;
            init.name = name.to_owned();
        });
        assert!(sentence.contains("is not allowed"), "{name}: {sentence}");
    }
    let sentence = spoiled(&good(), |_, manifest| {
        let twin = manifest.tracks[0].init.clone();
        manifest.tracks[1].init = twin;
    });
    assert!(sentence.contains("listed twice"), "{sentence}");
}

#[test]
fn tracks_must_be_those_that_were_asked_for() {
    let good = || [Plan::default(), Plan::default()];
    let sentence = spoiled(&good(), |_, manifest| {
        manifest.tracks[0].kind = TrackKind::Video {
            resolution: samples::resolution(1920, 1080),
            frame_rate: probe().video.frame_rate,
        };
    });
    assert!(sentence.contains("should be 640x360"), "{sentence}");
    let sentence = spoiled(&good(), |_, manifest| {
        manifest.frames = Some(FrameRange { start: 0, end: 9 });
    });
    assert!(sentence.contains("frames 0 to 9"), "{sentence}");
    let sentence = spoiled(&good(), |folder, manifest| {
        let init = init_bytes(90_000, *b"vide", (640, 360));
        let old = folder.join(&manifest.tracks[0].init.name);
        fs::remove_file(old).expect("there");
        manifest.tracks[0].init = samples::write_object(folder, "360p/init", "mp4", &init);
    });
    assert!(
        sentence.contains("should be 30000, but is 90000"),
        "{sentence}"
    );
}

#[test]
fn mismatches_are_retryable_and_unreadable_results_blame_the_node() {
    let mismatch = Failure::from(Error::mismatch("the length", 8, 6));
    assert_eq!(mismatch.class, FailureClass::Verification);
    assert_eq!(
        mismatch.message,
        "The rendered output failed verification: the length should be 8, but is 6."
    );
    let folder = tempfile::tempdir().expect("a folder");
    let missing = unit(folder.path(), &ladder_task()).expect_err("nothing there");
    assert_eq!(Failure::from(missing).class, FailureClass::Resource);
}

fn audio_manifest(folder: &Path, frames: u32) -> Manifest {
    let buckets = frames * 4;
    let fields = [2, 1, 48_000, 256, buckets, 2];
    let mut outline: Vec<u8> = fields.iter().flat_map(|f| f.to_le_bytes()).collect();
    outline.resize(24 + buckets as usize * 4, 0);
    let init = init_bytes(48_000, *b"soun", (0, 0));
    let bytes = fragment(0, frames, 1024, true);
    Manifest {
        tracks: vec![samples::aac_track(
            samples::write_object(folder, "audio/init", "mp4", &init),
            vec![Segment {
                object: samples::write_object(folder, "audio/000000", "m4s", &bytes),
                duration: u64::from(frames) * 1024,
                frames,
                keys: Vec::new(),
            }],
        )],
        peaks: vec![Peaks {
            object: samples::write_object(folder, "audio/peaks", "dat", &outline),
            track: "audio".to_owned(),
            sample_rate: 48_000,
            channels: 2,
            levels: vec![PeakLevel {
                samples_per_bucket: 256,
                buckets,
                offset: 0,
            }],
        }],
        ..Manifest::default()
    }
}

fn audio_task(frames: std::ops::Range<u64>) -> AudioTask {
    AudioTask {
        probe: probe(),
        outputs: vec![AudioOutput {
            name: "audio".to_owned(),
            tracks: vec![0],
            ..AudioOutput::default()
        }],
        kbps: 128,
        segment_ns: 6_000_000_000,
        cuts_ns: Vec::new(),
        frames,
        // 267 ms are 12.5 AAC frames.
        is_independent: false,
        urgency: Urgency::Background,
        frames_in_all: 13,
    }
}

#[test]
fn audio_has_exactly_the_length_of_the_video() {
    let task = Task::Audio(audio_task(0..13));
    for (frames, passes) in [(13, true), (12, false), (14, false), (200, false)] {
        let folder = tempfile::tempdir().expect("a folder");
        list(folder.path(), &audio_manifest(folder.path(), frames));
        let result = unit(folder.path(), &task);
        assert_eq!(result.is_ok(), passes, "{frames}: {result:?}");
    }
}

#[test]
fn waveforms_have_the_length_of_their_track() {
    let check = |spoil: fn(&mut Manifest)| {
        let folder = tempfile::tempdir().expect("a folder");
        let mut manifest = audio_manifest(folder.path(), 13);
        spoil(&mut manifest);
        match sheets::outlines(folder.path(), &manifest, &audio_task(0..13)) {
            Ok(()) => "passed".to_owned(),
            Err(error) => error.to_string(),
        }
    };
    assert_eq!(check(|_| {}), "passed");
    let sentence = check(|m| m.peaks[0].levels[0].buckets -= 1);
    assert!(sentence.contains("not a valid waveform"), "{sentence}");
    let sentence = check(|m| m.peaks.clear());
    assert!(sentence.contains("number of waveforms"), "{sentence}");
    let sentence = check(|m| m.peaks[0].track = "1080p".to_owned());
    assert!(sentence.contains("but is 1080p"), "{sentence}");
}

/// The headers and the end marker of a JPEG image.
fn jpeg(width: u16, height: u16) -> Vec<u8> {
    let (w, h) = (width.to_be_bytes(), height.to_be_bytes());
    [
        &[0xff, 0xd8, 0xff, 0xc0, 0, 8, 8, h[0], h[1], w[0], w[1], 3][..],
        &[0xff, 0xda, 0, 2, 7, 0xff, 0xd9][..],
    ]
    .concat()
}

#[test]
fn every_grid_frame_has_a_thumbnail() {
    let Task::Ladder(mut task) = ladder_task() else {
        unreachable!()
    };
    let cell = samples::resolution(32, 18);
    task.cells = Some(Cells {
        every_frames: 3,
        size: cell,
    });
    let check = |frames: &[u64], (width, height): (u16, u16), spoil: fn(&mut Sheet)| {
        let folder = tempfile::tempdir().expect("a folder");
        let rate = task.probe.video.frame_rate;
        let mut sheet = Sheet {
            object: samples::write_object(folder.path(), "sprites/0", "jpg", &jpeg(width, height)),
            cell,
            columns: 2,
            cells: frames
                .iter()
                .map(|&frame| Cell {
                    frame,
                    at_ns: rate.frame_to_ns(frame),
                })
                .collect(),
        };
        spoil(&mut sheet);
        let manifest = Manifest {
            sheets: vec![sheet],
            ..Manifest::default()
        };
        match sheets::check(folder.path(), &manifest, &task) {
            Ok(()) => "passed".to_owned(),
            Err(error) => error.to_string(),
        }
    };
    assert_eq!(check(&[0, 3, 6], (64, 36), |_| {}), "passed");
    let sentence = check(&[0, 3], (64, 18), |_| {});
    assert!(sentence.contains("of frame 6"), "{sentence}");
    let sentence = check(&[0, 3, 7], (64, 36), |_| {});
    assert!(sentence.contains("should be 6, but is 7"), "{sentence}");
    let sentence = check(&[0, 3, 6, 9], (64, 36), |_| {});
    assert!(sentence.contains("should be none, but is 9"), "{sentence}");
    let sentence = check(&[0, 3, 6], (64, 18), |_| {});
    assert!(sentence.contains("should be 64x36"), "{sentence}");
    let sentence = check(&[0, 3, 6], (64, 36), |sheet| sheet.cells[1].at_ns += 1);
    assert!(sentence.contains("the time of a thumbnail"), "{sentence}");
}

#[test]
fn posters_have_the_size_that_is_listed() {
    let task = Task::Stills(StillsTask {
        probe: probe(),
        widths: vec![320],
    });
    let jpeg = jpeg(320, 180);
    let webp = b"RIFF\x18\0\0\0WEBPVP8 \x0b\0\0\0\x10\x02\0\x9d\x01\x2a\x40\x01\xb4\0\x07\0";
    let check = |width_class: u32, width: u32, bytes: &[u8], second: &str| {
        let folder = tempfile::tempdir().expect("a folder");
        let still = |bytes: &[u8], ending: &str| Still {
            resolution: Resolution { width, height: 180 },
            width_class,
            object: samples::write_object(folder.path(), "thumb-320", ending, bytes),
        };
        let manifest = Manifest {
            stills: vec![still(bytes, "jpg"), still(webp, second)],
            ..Manifest::default()
        };
        list(folder.path(), &manifest);
        match unit(folder.path(), &task) {
            Ok(_) => "passed".to_owned(),
            Err(error) => error.to_string(),
        }
    };
    assert_eq!(check(320, 320, &jpeg, "webp"), "passed");
    assert!(check(320, 321, &jpeg, "webp").contains("should be 321x180, but is 320x180"));
    assert!(check(640, 320, &jpeg, "webp").contains("poster widths"));
    assert!(check(320, 320, &jpeg, "png").contains(".webp poster widths"));
    assert!(check(320, 320, &jpeg[..jpeg.len() - 1], "webp").contains("not a complete image"));
}

type SpoilProbe = fn(&mut Probe);

#[test]
fn true_facts_pass_and_impossible_ones_are_named() {
    assert_eq!(probe_check::check(&probe()), Ok(()));
    let spoils: [(SpoilProbe, &str); 8] = [
        (|p| p.video.display.width = 0, "display size"),
        (|p| p.video.coded.height = 100_000, "coded size"),
        (|p| p.video.rotation = 45, "rotation"),
        (|p| p.video.frames = 0, "frame count"),
        (|p| p.video.frames = 1 << 60, "frame count"),
        (|p| p.video.duration_ns = u64::MAX, "duration"),
        (|p| p.container = "../mp4 \u{1b}".to_owned(), "format"),
        (|p| p.notices = vec!["x".repeat(600)], "warning"),
    ];
    for (spoil, what) in spoils {
        let mut probe = probe();
        spoil(&mut probe);
        let error = probe_check::check(&probe).expect_err(what);
        assert!(error.contains(what), "{error}");
    }
}

#[test]
fn a_frame_rate_of_zero_off_the_wire_is_caught() {
    // A compromised worker could send the raw fields of a fraction, which bypass its
    // constructor when decoded.
    let rate = protocol::codec::encode(&(0_u32, 1_u32)).expect("small");
    if let Ok(rate) = protocol::codec::decode(&rate) {
        let mut probe = probe();
        probe.video.frame_rate = rate;
        assert!(probe_check::check(&probe).is_err());
    }
}

/// Verifies an on-demand render of frames 2 to 8 in two segments, whose rendition keeps every
/// `step`th frame. The files start at `start` and have segments of `lengths` source frames.
fn on_demand(step: u8, start: u64, lengths: &[u32]) -> Result<Manifest, Error> {
    let Task::Ladder(mut task) = ladder_task() else {
        unreachable!()
    };
    task.renditions.truncate(1);
    task.renditions[0].skipped = (step - 1).into();
    (task.frames.start, task.cuts, task.keys) = (2, vec![2, 4], vec![2, 4]);
    (task.by_index, task.urgency) = (true, Urgency::Requested);
    let (folder, rendition) = (tempfile::tempdir().expect("a folder"), &task.renditions[0]);
    let empty = Plan {
        lengths: Vec::new(),
        ..Plan::default()
    };
    let mut track = video_track(folder.path(), rendition, &empty);
    track.kind = TrackKind::Video {
        resolution: rendition.resolution,
        frame_rate: rendition.frame_rate(task.probe.video.frame_rate),
    };
    let mut at = start * 1001;
    for length in lengths {
        let (frames, duration) = (length / u32::from(step), u64::from(*length) * 1001);
        let bytes = fragment(at, frames, 1001 * u32::from(step), true);
        track.segments.push(Segment {
            object: samples::write_object(folder.path(), &format!("360p/{at:06}"), "m4s", &bytes),
            duration,
            frames,
            keys: Vec::new(),
        });
        at += duration;
    }
    let manifest = Manifest {
        frames: Some(task.frames),
        tracks: vec![track],
        ..Manifest::default()
    };
    list(folder.path(), &manifest);
    unit(folder.path(), &Task::Ladder(task))
}

#[test]
fn a_single_rendition_has_exactly_the_requested_segments_at_any_frame_rate() {
    for step in [1, 2] {
        on_demand(step, 2, &[2, 4]).expect("correct");
        for (start, lengths, expected) in [
            (0, &[2, 4][..], "the start of 360p"),
            (2, &[4, 2], "the first frame of 360p"),
            (2, &[6], "the number of segments"),
        ] {
            let error = on_demand(step, start, lengths).unwrap_err().to_string();
            assert!(error.contains(expected), "{step}: {error}");
        }
    }
}

#[test]
fn on_demand_audio_has_no_waveform() {
    let task = Task::Audio(AudioTask {
        is_independent: true,
        urgency: Urgency::Requested,
        ..audio_task(0..13)
    });
    let folder = tempfile::tempdir().expect("a folder");
    let mut manifest = audio_manifest(folder.path(), 13);
    list(folder.path(), &manifest);
    let error = unit(folder.path(), &task).unwrap_err().to_string();
    assert!(error.contains("number of waveforms"), "{error}");
    for peaks in std::mem::take(&mut manifest.peaks) {
        fs::remove_file(folder.path().join(peaks.object.name)).expect("removed");
    }
    list(folder.path(), &manifest);
    unit(folder.path(), &task).expect("complete");
}
