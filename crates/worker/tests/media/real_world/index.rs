//! Every output has the right frames, even if the container's index is wrong or the file is damaged.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::Command;

use protocol::media::FrameRange;
use protocol::media::probe::Probe;
use protocol::preset::Preset;
use protocol::subclip::Mode;
use protocol::worker::{LadderTask, Urgency};
use testkit_base::samples::resolution;

use super::timing::outputs::{BEEP_FRAME, FRAMES, SYNC_MS, Source, warns};
use super::timing::{MPEG2, MPEG4, X264, X265};
use crate::acceptance::proxy;
use crate::false_index::{Defect, box_start, set_word, word};
use crate::first_or_all;
use crate::formats::reference::{Decoded, SAMPLE_RATE, Streams, decode};
use crate::pieces::{self, Plan, Renditions};
use crate::render::{audio, joined, probe, rendered};
use crate::subclips::cut;
use crate::subclips::offered;

const VP9: &str = "-c:v libvpx-vp9 -deadline realtime -cpu-used 8 -g 15";
const INTRA_REFRESH: &str =
    "-c:v libx264 -preset veryfast -x264-params keyint=15:scenecut=0:bframes=0:intra-refresh=1";
const MODES: [Mode; 3] = [Mode::Instant, Mode::Smart, Mode::Encode];

/// A file, and the frames that its outputs must show.
struct Case {
    source: Source,
    probe: Probe,
    expected: Vec<u8>,
    /// Output frames that can show anything.
    damaged: Range<usize>,
}

/// A rendered file, and the frames of the video that it covers.
struct Output {
    name: String,
    streams: Streams,
    frames: Range<usize>,
}

impl Case {
    fn new(source: Source) -> Self {
        let probe = probe(&source.path);
        Self {
            probe: probe.unwrap_or_else(|error| panic!("{}: {error}", source.path.display())),
            source,
            expected: (0..FRAMES).collect(),
            damaged: 0..0,
        }
    }

    fn falsified(name: &str, codec: &str, defect: Defect) -> Self {
        Self::new(Source::new(name, &format!(" {codec}")).changed(|bytes| defect.apply(bytes)))
    }

    fn name(&self) -> String {
        let codec = &self.probe.video.codec;
        format!("{codec} in {}", self.source.path.display())
    }

    /// Checks the renditions, an on-demand segment, an edit proxy and a subclip in each mode.
    ///
    /// All start from the original probe, because users can request them before a piece fails.
    fn check(&self) -> Renditions {
        let (path, probe, name) = (&self.source.path, &self.probe, self.name());
        let (renditions, mut outputs) = self.renditions();
        let folder = tempfile::tempdir().expect("a temporary folder");
        outputs.extend(self.segment(folder.path()));
        let all = 0..self.expected.len();
        if let Ok(task) = audio(probe) {
            let folder = folder.path().join("audio");
            let manifest = rendered(path, &folder, &task).expect(&name);
            outputs.push(Output {
                name: "audio".to_owned(),
                streams: Streams::of_result(joined(&folder, &manifest.tracks[0]), false, 1),
                frames: all.clone(),
            });
        }
        let mut presets = Preset::built_in().into_iter();
        let preset = presets.find(|preset| preset.name == "prores-proxy");
        let (_folder, file, _) = proxy(path, probe, &preset.expect("built in")).expect(&name);
        outputs.push(self.with_audio("proxy", file, all));
        let is_offered = |mode: &Mode| offered(*mode, probe).is_ok();
        let modes = MODES.into_iter().filter(is_offered);
        outputs.extend(modes.map(|mode| self.subclip(mode, folder.path())));
        self.compare(&outputs);
        renditions
    }

    fn renditions(&self) -> (Renditions, Vec<Output>) {
        let (probe, name) = (&self.probe, self.name());
        assert_eq!(probe.video.frames, self.expected.len() as u64, "{name}");
        let size = probe.video.display;
        let renditions = pieces::render(&self.source.path, probe, size, Plan::Passthrough);
        let renditions = renditions.expect(&name);
        let output = |file: &PathBuf| Output {
            name: format!("{} ({:?})", file.display(), renditions.probe.render_path()),
            streams: Streams::of_result(file.clone(), true, 0),
            frames: 0..self.expected.len(),
        };
        let outputs = renditions.files.iter().map(output).collect();
        (renditions, outputs)
    }

    /// Renders a segment on demand. It can fail instead, if the video then falls back.
    fn segment(&self, folder: &Path) -> Option<Output> {
        if !self.probe.video.random_access {
            return None;
        }
        let frames = self.expected.len() / 3 + 2..self.expected.len() / 3 + 14;
        let task = LadderTask {
            frames: range(&frames),
            cuts: vec![frames.start as u64],
            keys: vec![frames.start as u64],
            first_segment: 1,
            cells: None,
            by_index: true,
            urgency: Urgency::Requested,
            ..pieces::one_pass(&self.probe, self.probe.video.display)
        };
        match pieces::piece(&self.source.path, folder, task) {
            Ok(manifest) => Some(Output {
                name: "on-demand segment".to_owned(),
                streams: Streams::of_result(pieces::join(folder, &[manifest]).remove(0), true, 0),
                frames,
            }),
            Err(failure) => {
                let falls_back = self.probe.clone().fall_back(&failure);
                assert!(falls_back, "{}: {failure:?}", self.name());
                None
            }
        }
    }

    fn subclip(&self, mode: Mode, folder: &Path) -> Output {
        let mut frames = self.expected.len() / 3..self.expected.len() - 5;
        if mode == Mode::Instant {
            // A copy decodes nothing, so it can't notice damage.
            frames.start = frames.start.max(self.damaged.end + 2);
        }
        let made = cut(&self.source.path, &self.probe, range(&frames), mode);
        let (_folder, file) = made.unwrap_or_else(|it| panic!("{}, {mode:?}: {it:?}", self.name()));
        let name = format!("{mode:?}");
        std::fs::rename(file, folder.join(&name)).expect("writable");
        self.with_audio(&name, folder.join(&name), frames)
    }

    fn with_audio(&self, name: &str, file: PathBuf, frames: Range<usize>) -> Output {
        Output {
            name: name.to_owned(),
            streams: Streams::of_result(file, true, self.probe.audio.len()),
            frames,
        }
    }

    fn compare(&self, outputs: &[Output]) {
        let streams: Vec<Streams> = outputs.iter().map(|it| it.streams.clone()).collect();
        // This size gives one column of cells for each bar.
        let decoded = decode(&streams, resolution(64, 32)).expect("decodable");
        for (output, decoded) in outputs.iter().zip(decoded) {
            let name = format!("{}, {}", self.name(), output.name);
            let expected = &self.expected[output.frames.clone()];
            if output.name != "audio" {
                let mut shown = numbers(&decoded);
                for (frame, number) in output.frames.clone().zip(&mut shown) {
                    if self.damaged.contains(&frame) {
                        *number = self.expected[frame];
                    }
                }
                assert_eq!(shown, expected, "{name}");
            }
            let seen = expected.iter().position(|number| *number == BEEP_FRAME);
            if let Some((samples, seen)) = decoded.audio.get(&0).zip(seen) {
                let heard = samples.iter().position(|sample| sample.abs() > 0.125);
                let (heard, seen) = (heard.expect(&name) * 500 / SAMPLE_RATE, seen * 40);
                let message = format!("{name}: the beep is at {heard} ms, not {seen} ms");
                assert!(heard.abs_diff(seen) <= SYNC_MS, "{message}");
            }
        }
    }
}

fn range(frames: &Range<usize>) -> FrameRange {
    FrameRange {
        start: frames.start as u64,
        end: frames.end as u64,
    }
}

/// The number that each frame shows, or 255 if a part of it is grey.
fn numbers(decoded: &Decoded) -> Vec<u8> {
    let number = |cells: &[u8]| {
        if cells.iter().any(|value| (80..170).contains(value)) {
            return u8::MAX;
        }
        let bits = cells.chunks(3).take(8).map(|bar| u8::from(bar[1] > 120));
        bits.rfold(0, |sum, bit| sum << 1 | bit)
    };
    decoded.frames.iter().map(|cells| number(cells)).collect()
}

#[test]
fn decoding_never_starts_at_a_false_keyframe() {
    let every_fourth = Defect::Keyframes(0x1111_1111_1111_1111);
    let cases = [
        ("in.mp4", X264, Defect::AllKeyframes),
        ("in.mov", X265, every_fourth),
        ("in.mkv", VP9, Defect::AllKeyframes),
        ("in.mkv", MPEG2, every_fourth),
        ("in.mp4", VP9, Defect::Keyframes(0)),
        ("in.mp4", MPEG4, Defect::AllKeyframes),
        ("in.mkv", "-c:v ffv1 -g 15", Defect::AllKeyframes),
    ];
    for (name, codec, defect) in first_or_all(4, cases) {
        Case::falsified(name, &format!("{codec} -an"), defect).check();
    }
}

#[test]
fn decoding_starts_early_enough_for_an_intra_refresh_to_complete() {
    for name in first_or_all(1, ["in.ts", "in.mp4", "in.mkv"]) {
        Case::new(Source::new(name, &format!(" {INTRA_REFRESH} -an"))).check();
    }
}

#[test]
fn a_stream_that_starts_during_an_intra_refresh_starts_at_a_complete_frame() {
    let rest = format!(" {INTRA_REFRESH} -bsf:v noise=drop=lt(n\\,5) -c:a ac3");
    for name in first_or_all(1, ["in.ts", "in.mp4", "in.mkv"]) {
        let mut case = Case::new(Source::new(name, &rest));
        // The first whole refresh starts at frame 15, and ends before frame 30.
        let first = FRAMES - u8::try_from(case.probe.video.frames).expect("few");
        assert!((16..=30).contains(&first), "{name} starts at frame {first}");
        case.expected = (first..FRAMES).collect();
        case.check();
    }
}

#[test]
fn b_frames_without_composition_offsets_are_shown_in_order() {
    let cases = [
        ("in.mp4", X264, Defect::NoOffsets),
        ("in.mov", X265, Defect::ZeroOffsets),
        ("in.mkv", X264, Defect::NoOffsets),
    ];
    for (name, codec, defect) in first_or_all(1, cases) {
        Case::falsified(name, &format!("{codec} -c:a ac3"), defect).check();
    }
}

/// The switch affects the whole process, which nextest starts for this test alone.
#[test]
fn checks_and_fallbacks_alone_correct_a_false_index() {
    worker::trust_index();
    for case in [
        Case::falsified("false-keyframes.mp4", X264, Defect::AllKeyframes),
        Case::new(Source::new("refresh.ts", &format!(" {INTRA_REFRESH}"))),
        Case::falsified("no-offsets.mp4", X264, Defect::NoOffsets),
    ] {
        let (renditions, mut outputs) = case.renditions();
        outputs.push(case.subclip(Mode::Smart, renditions.folder.path()));
        case.compare(&outputs);
    }
}

/// Makes every track play frames 5 to 24 and 32 to 56. All must have a timescale of 48,000.
fn with_two_edits(mut bytes: Vec<u8>) -> Vec<u8> {
    const FRAME_TICKS: u32 = 1920;
    const EDIT_BYTES: u32 = 12;
    let (moov, mvhd) = (box_start(&bytes, "moov"), box_start(&bytes, "mvhd"));
    set_word(&mut bytes, mvhd + 24, 1800);
    let mut end = bytes.len();
    while let Some(found) = bytes[moov..end].windows(4).rposition(|it| it == b"trak") {
        let trak = moov + found - 4;
        // `tkhd` and `edts` are the first boxes of a track.
        let edts = trak + 8 + word(&bytes, trak + 8) as usize;
        let elst = edts + 8;
        set_word(&mut bytes, trak + 8 + 28, 1800);
        for start in [moov, trak, edts, elst] {
            let size = word(&bytes, start) + EDIT_BYTES;
            set_word(&mut bytes, start, size);
        }
        let origin = word(&bytes, elst + 20);
        let edit = |first: u32, frames: u32| [frames * 40, origin + first * FRAME_TICKS, 1 << 16];
        let list = [&[2][..], &edit(5, 20), &edit(32, 25)].concat();
        let list = list.into_iter().flat_map(u32::to_be_bytes);
        bytes.splice(elst + 12..elst + 28, list);
        end = trak;
    }
    bytes
}

#[test]
fn a_file_with_several_edits_gives_every_output() {
    let cases = [
        ("in.mov", X264, "pcm_s16le"),
        ("in.mp4", X265, "aac"),
        ("in.mov", "-c:v prores_aw", "pcm_s24le"),
    ];
    for (name, video, audio) in first_or_all(1, cases) {
        let rest = format!(" {video} -c:a {audio} -video_track_timescale 48000");
        let mut case = Case::new(Source::new(name, &rest).changed(with_two_edits));
        case.expected = (5..25).chain(32..57).collect();
        case.check();
    }
}

/// The offset in `file` of the video packet `number`, in decoding order.
fn packet_offset(file: &Path, number: usize) -> usize {
    let options = "-v error -select_streams v -show_entries packet=pos -of default=nw=1:nk=1";
    let mut command = Command::new("ffprobe");
    let output = command.args(options.split(' ')).arg(file).output();
    let list = String::from_utf8(output.expect("ffprobe is installed").stdout).expect("text");
    let offset = list.lines().nth(number).expect("enough packets");
    offset.parse().expect("a number")
}

#[test]
fn local_damage_is_concealed_and_reported_at_its_frame() {
    let cases = [
        ("in.mxf", MPEG2, ""),
        ("in.mp4", X264, "-qp 10"),
        ("in.mkv", MPEG4, "-c:a pcm_s16le"),
        ("in.mov", "-c:v prores_aw", ""),
    ];
    for (name, codec, options) in first_or_all(2, cases) {
        // The noise makes each frame larger than the damage.
        let source = Source::new(name, &format!(",noise=alls=6:allf=t {codec} {options}"));
        // This packet is frame 20 or 21.
        let offset = packet_offset(&source.path, 21);
        let mut case = Case::new(source.changed(|mut bytes| {
            bytes[offset..][..4096].fill(0);
            bytes
        }));
        case.damaged = 15..30;
        let manifests = case.check().manifests;
        let first = manifests.iter().flat_map(|it| &it.damage).next();
        if let Some(first) = first {
            assert!((17..=24).contains(&first.start), "{name}: {first:?}");
        } else {
            // matroskademux skips the damaged block, which the probe notices.
            assert!(warns(&case.probe, "damaged at 0:00:00"), "{name}");
            let (first, last) = case.probe.found.damage.expect(name);
            assert!((first..=last).contains(&21), "{name}: {first} to {last}");
        }
    }
}

#[test]
fn a_timecode_is_read_from_the_first_fragment() {
    for base in ["", "+default_base_moof"] {
        let flags = format!("-timecode 05:00:00:07 -movflags frag_keyframe+empty_moov{base}");
        let case = Case::new(Source::new("a.mp4", &format!(" {X264} {flags}")));

        let timecode = case.probe.timecode.map(|it| it.text);
        assert_eq!(timecode.as_deref(), Some("05:00:00:07"), "{flags}");
    }
}
