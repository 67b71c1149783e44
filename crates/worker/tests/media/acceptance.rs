//! Checks the acceptance set for frame accuracy.
//!
//! Frame `n` of each proxy must show `n`, and a subclip from `a` to `b` exactly `a` to `b - 1`.
//! Timecodes, tracks and interlacing must be correct.

use std::path::{Path, PathBuf};

use media::verify;
use protocol::media::manifest::{Manifest, Proxy};
use protocol::media::probe::Probe;
use protocol::media::{FrameRange, Rendition};
use protocol::preset::Preset;
use protocol::subclip::{Clock, Mode};
use protocol::worker::Task;
use testkit_base::samples;

use super::numbered::{NUMBERS, Numbered, read, set};
use super::probe::probe;
use super::render::joined;
use super::subclips::{audio_of, cut, grey};
use super::{first_or_all, named_or_all};
use crate::subclips::offered;

type Checked = Result<(), String>;

/// `Err` with both values unless they are equal.
fn same<T: PartialEq + std::fmt::Debug>(what: &str, expected: &T, found: &T) -> Checked {
    if expected == found {
        Ok(())
    } else {
        Err(format!("{what}: {found:?} instead of {expected:?}"))
    }
}

/// Reads the frame number that is drawn in each frame of a file.
fn numbers(path: &Path, rotation: u16) -> Vec<Option<u64>> {
    let frames = grey(path);
    frames.iter().map(|frame| read(frame, rotation)).collect()
}

fn counted(range: impl Iterator<Item = u64>) -> Vec<Option<u64>> {
    range.map(|number| Some(number % NUMBERS)).collect()
}

fn facts(case: &Numbered, path: &Path) -> Result<Probe, String> {
    let found = probe(path).map_err(|failure| format!("{}: {}", failure.code, failure.detail))?;
    let video = &found.video;
    let rate = (video.frame_rate.num(), video.frame_rate.den());
    same("frame rate", &case.rate, &rate)?;
    same("frames", &case.frames, &video.frames)?;
    same("varies", &case.keep.is_some(), &video.variable_frame_rate)?;
    same(
        "field order",
        &case.field_order,
        &video.field_order.as_str(),
    )?;
    same("rotation", &case.rotation, &video.rotation)?;
    same("pixel aspect", &case.pixel_aspect, &video.pixel_aspect)?;
    same("high dynamic range", &case.hdr, &video.hdr)?;
    same("bit depth", &case.bit_depth, &video.bit_depth)?;
    let timecode = found.timecode.as_ref();
    let timecode = timecode.map(|timecode| (timecode.text.as_str(), timecode.source.as_str()));
    same("timecode", &case.timecode, &timecode)?;
    let channels: Vec<u16> = found.audio.iter().map(|track| track.channels).collect();
    same("channels", &case.audio, &channels)?;
    Ok(found)
}

/// Renders an edit proxy with `preset`. The file exists as long as the returned folder.
pub(crate) fn proxy(
    source: &Path,
    facts: &Probe,
    preset: &Preset,
) -> Result<(tempfile::TempDir, PathBuf, Proxy), String> {
    proxy_with_lut(source, facts, preset, None)
}

/// Like [`proxy`], for a preset that has `lut`.
pub(crate) fn proxy_with_lut(
    source: &Path,
    facts: &Probe,
    preset: &Preset,
    lut: Option<&protocol::preset::Lut>,
) -> Result<(tempfile::TempDir, PathBuf, Proxy), String> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let task = samples::proxy_task(facts.clone(), preset, lut);
    worker::jobs::file::check(facts, &task.spec.output).map_err(|error| error.to_string())?;
    let task = Task::from(task);
    let request = samples::request(source, "A001_C002.mov", folder.path(), task.clone());
    worker::render(&request, &mut |_| ())
        .map_err(|failure| format!("{}: {} {}", failure.code, failure.message, failure.detail))?;
    let manifest: Manifest =
        verify::unit(folder.path(), &task).map_err(|error| error.to_string())?;
    let proxy = manifest.proxy.expect("there is a proxy");
    let path = folder.path().join(&proxy.object.name);
    Ok((folder, path, proxy))
}

/// The values that an independent reader must find in a file.
struct Expected<'a> {
    frames: u64,
    /// The result of our own probe.
    facts: &'a Probe,
}

/// Checks a file with `ffprobe`, which shares no code with ours; `scripts/setup.sh test` installs
/// it. The other independent reader is GStreamer's demuxer, which all comparisons of frames and
/// samples below use.
fn independent(path: &Path, expected: &Expected<'_>) -> Checked {
    let output = std::process::Command::new("ffprobe")
        .args([
            "-v",
            "error",
            "-count_frames",
            "-show_streams",
            "-of",
            "json",
        ])
        .arg(path)
        .output();
    let output = output.map_err(|error| format!("ffprobe cannot be started: {error}"))?;
    let text = String::from_utf8_lossy(&output.stderr);
    // Ignore this warning. It occurs when a copied subclip starts in an open GOP, whose hidden
    // frames lack their reference frames.
    let complaint = text
        .lines()
        .find(|line| !line.contains("mmco: unref short failure"));
    same("complaints of ffprobe", &None, &complaint)?;
    let found: serde_json::Value =
        serde_json::from_slice(&output.stdout).map_err(|error| error.to_string())?;
    let streams = found["streams"]
        .as_array()
        .ok_or("ffprobe names no streams")?;
    let of = |kind: &str| -> Vec<&serde_json::Value> {
        let streams = streams.iter();
        streams
            .filter(|stream| stream["codec_type"] == kind)
            .collect()
    };
    let facts = expected.facts;
    let video = of("video");
    let video = video.first().ok_or("ffprobe finds no video")?;
    let text = |value: &serde_json::Value| value.as_str().unwrap_or_default().to_owned();
    let frames = text(&video["nb_read_frames"]);
    same("frames by ffprobe", &expected.frames.to_string(), &frames)?;
    if !facts.video.variable_frame_rate && expected.frames > 1 {
        let rate = facts.video.frame_rate;
        let expected = format!("{}/{}", rate.num(), rate.den());
        same("rate by ffprobe", &expected, &text(&video["r_frame_rate"]))?;
    }
    let orders = match facts.video.field_order.as_str() {
        "tff" => ["tt", "tb"],
        "bff" => ["bb", "bt"],
        _ => ["progressive", "unknown"],
    };
    let order = text(&video["field_order"]);
    if !order.is_empty() && !orders.contains(&order.as_str()) {
        return Err(format!("field order by ffprobe: {order}"));
    }
    let expected = facts
        .timecode
        .as_ref()
        .map(|timecode| timecode.text.clone());
    let timecode = text(&video["tags"]["timecode"]);
    same(
        "timecode by ffprobe",
        &expected.unwrap_or_default(),
        &timecode,
    )?;
    let channels: Vec<u64> = of("audio")
        .iter()
        .map(|stream| stream["channels"].as_u64().unwrap_or(0))
        .collect();
    let expected: Vec<u64> = facts
        .audio
        .iter()
        .map(|track| track.channels.into())
        .collect();
    same("channels by ffprobe", &expected, &channels)
}

fn presets() -> Vec<Preset> {
    Preset::built_in()
}

/// Checks all properties that an NLE compares between proxy and original.
fn check_proxy(case: &Numbered, path: &Path, source: &Probe, preset: &Preset) -> Checked {
    let (_folder, file, made) = proxy(path, source, preset)?;
    let frames = made.facts.video.frames;
    let facts = &made.facts;
    independent(&file, &Expected { frames, facts })?;
    let expected = match &made.frame_map {
        Some(map) => {
            check_map(source, map)?;
            counted(map.iter().map(|number| u64::from(*number)))
        }
        None => counted(0..case.frames),
    };
    same("frame numbers", &expected, &numbers(&file, 0))?;
    let found = &made.facts;
    same("codec", &preset.codec.family(), &found.video.codec.as_str())?;
    same("frames", &(expected.len() as u64), &found.video.frames)?;
    // Matroska rounds timestamps to milliseconds, and renditions keep the rounded rate.
    if source.container != "mkv" {
        same("rate", &source.video.frame_rate, &found.video.frame_rate)?;
    }
    same("varies", &false, &found.video.variable_frame_rate)?;
    same(
        "fields",
        &source.video.field_order,
        &found.video.field_order,
    )?;
    same("rotation", &source.video.rotation, &found.video.rotation)?;
    same("reel", &source.reel, &found.reel)?;
    let (a, b) = source.video.pixel_aspect;
    let (c, d) = found.video.pixel_aspect;
    same("pixel aspect", &(a * d), &(b * c))?;
    let start = |probe: &Probe| Clock::of(probe).map(|clock| clock.start().to_string());
    same("timecode", &start(source), &start(found))?;
    let written = found
        .timecode
        .as_ref()
        .map(|timecode| timecode.source.as_str());
    same("place of the timecode", &Some("tmcd"), &written)?;
    let tracks = |probe: &Probe| -> Vec<(u16, u32, Option<String>, Option<String>)> {
        let track = |track: &protocol::media::probe::AudioTrack| {
            // Matroska has two-letter language codes, and MP4 has three-letter ones.
            let language = track.language.as_ref();
            let language = language.map(|code| code.chars().take(2).collect());
            let label = track.label.clone();
            (track.channels, track.sample_rate, label, language)
        };
        probe.audio.iter().map(track).collect()
    };
    same("sound", &tracks(source), &tracks(found))?;
    check_audio(path, source, (0, made.facts.video.frames), &file, found)?;
    let colour = |probe: &Probe| probe.video.colour;
    let (one, other) = (colour(source), colour(found));
    if one.primaries != 0 && (one.primaries, one.transfer) != (other.primaries, other.transfer) {
        return Err(format!("colour {other:?} instead of {one:?}"));
    }
    Ok(())
}

/// Compares the audio with a PCM source, sample by sample: from the first frame to the last, with
/// silence where the source has none.
fn check_audio(
    path: &Path,
    source: &Probe,
    (start, end): (u64, u64),
    file: &Path,
    found: &Probe,
) -> Checked {
    let rate = found.video.frame_rate;
    for (number, track) in source.audio.iter().enumerate() {
        if !track.codec.starts_with("pcm") {
            continue;
        }
        let at = |frame: u64| {
            let (num, den) = (u64::from(rate.num()), u64::from(rate.den()));
            let sample = (frame * den * u64::from(track.sample_rate) + num / 2) / num;
            usize::try_from(sample * u64::from(track.channels) * 2).expect("small")
        };
        let mut expected = audio_of(path, number);
        expected.resize(expected.len().max(at(end)), 0);
        let expected = &expected[at(start)..at(end)];
        let heard = audio_of(file, number);
        let differs = expected
            .iter()
            .zip(&heard)
            .position(|(one, other)| one != other);
        if heard.len() != expected.len() || differs.is_some() {
            return Err(format!(
                "sound track {number}: {} bytes instead of {}, the first other one at {differs:?}",
                heard.len(),
                expected.len()
            ));
        }
    }
    Ok(())
}

/// Checks that `map`, the source frame of each output frame, starts at the first source frame and
/// ends at the last, so that there is no drift.
fn check_map(source: &Probe, map: &[u32]) -> Checked {
    same(
        "frames of the map",
        &source.video.frames,
        &(map.len() as u64),
    )?;
    same("the first source frame", &Some(&0), &map.first())?;
    let last = u32::try_from(source.source_frames() - 1).expect("small");
    same("the last source frame", &Some(&last), &map.last())
}

/// Checks the lowest rendition of a ladder. At a variable rate, returns the source frame that each
/// of its frames shows.
fn check_rendition(
    case: &Numbered,
    path: &Path,
    source: &Probe,
) -> Result<Option<Vec<u32>>, String> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let display = source.video.display;
    let part = (display.height / 120).max(1);
    let low = samples::rendition(
        "low",
        samples::resolution(display.width / part, display.height / part).even(),
        800,
    );
    let slower = Rendition {
        name: "slower".to_owned(),
        skipped: 2,
        ..low.clone()
    };
    let renditions = vec![low, slower];
    let gop_frames = u32::try_from(source.video.frame_rate.frames_in_ms(500)).expect("small");
    let task = Task::Ladder(samples::ladder_task(
        source.clone(),
        FrameRange {
            start: 0,
            end: source.video.frames,
        },
        renditions,
        gop_frames,
    ));
    let request = samples::request(path, "A001_C002.mov", folder.path(), task.clone());
    worker::render(&request, &mut |_| ())
        .map_err(|failure| format!("{}: {}", failure.code, failure.detail))?;
    let manifest = verify::unit(folder.path(), &task).map_err(|error| error.to_string())?;
    let [whole, slower] = [0, 1].map(|number| joined(folder.path(), &manifest.tracks[number]));
    let expected = match &manifest.frame_map {
        Some(map) => {
            check_map(source, map)?;
            counted(map.iter().map(|number| u64::from(*number)))
        }
        None => counted(0..case.frames),
    };
    same(
        "frame numbers",
        &expected,
        &numbers(&whole, source.video.rotation),
    )?;
    let gop_frames = usize::try_from(gop_frames).expect("small");
    let fewer = expected
        .chunks(gop_frames)
        .flat_map(|gop| gop.iter().step_by(3));
    same(
        "frame numbers of the slower rendition",
        &fewer.copied().collect(),
        &numbers(&slower, source.video.rotation),
    )?;
    check_for_browsers(source, &whole)?;
    Ok(manifest.frame_map)
}

/// Checks that a rendition is upright, progressive, 8-bit 4:2:0 with square pixels, and tagged with
/// SDR colours.
fn check_for_browsers(source: &Probe, rung: &Path) -> Checked {
    let found = probe(rung).map_err(|failure| format!("{}: {}", failure.code, failure.detail))?;
    let video = &found.video;
    same("frames", &source.video.frames, &video.frames)?;
    // Matroska rounds timestamps to milliseconds, and renditions keep the rounded rate.
    if source.container != "mkv" {
        same("rate", &source.video.frame_rate, &video.frame_rate)?;
    }
    same("varies", &false, &video.variable_frame_rate)?;
    same("fields", &"progressive", &video.field_order.as_str())?;
    same("rotation", &0, &video.rotation)?;
    same("pixel aspect", &(1, 1), &video.pixel_aspect)?;
    same("depth", &8, &video.bit_depth)?;
    same("chroma", &"4:2:0", &video.chroma.as_str())?;
    same("high dynamic range", &false, &video.hdr)?;
    let shape = |size: protocol::media::Resolution| f64::from(size.width) / f64::from(size.height);
    let (expected, found) = (shape(source.video.display), shape(video.display));
    if (expected / found - 1.0).abs() > 0.02 {
        return Err(format!("shape: {found} instead of {expected}"));
    }
    if source.video.hdr {
        same("colours", &"bt709", &video.colorimetry.as_str())?;
    }
    same("range", &false, &video.colour.full_range)?;
    same("named colours", &true, &(video.colour.primaries != 0))
}

/// The subclip ranges to test: in the middle and at the end of the video.
fn ranges(frames: u64) -> Vec<FrameRange> {
    let range = |start, end| FrameRange { start, end };
    let mut ranges = vec![
        range(frames / 3, 2 * frames / 3 + 1),
        range(frames - 1, frames),
    ];
    ranges.retain(|range| range.is_within(frames));
    ranges
}

/// Checks subclips in every mode that the source supports. At a variable frame rate, `map` gives
/// the source frame that each frame shows.
fn check_subclips(case: &Numbered, path: &Path, source: &Probe, map: Option<&[u32]>) -> Checked {
    for mode in Mode::ALL {
        if offered(mode, source).is_err() {
            continue;
        }
        for frames in first_or_all(1, ranges(case.frames)) {
            let label = format!("{mode} {}-{}", frames.start, frames.end);
            let (_folder, file) = cut(path, source, frames, mode)
                .map_err(|failure| format!("{label}: {} {}", failure.code, failure.message))?;
            // Encoding applies the source's rotation to the pixels, so an encoded subclip has
            // rotation 0.
            let encoded = probe(&file).is_ok_and(|facts| facts.video.rotation == 0);
            let turned = if encoded { source.video.rotation } else { 0 };
            let mut expected = counted(frames.start..frames.end);
            if let Some(map) = map {
                let seen = expected.iter().flatten();
                let seen =
                    seen.map(|frame| u64::from(map[usize::try_from(*frame).expect("small")]));
                expected = counted(seen);
                // An instant subclip copies each source frame once with its duration, instead of
                // repeating it.
                if mode == Mode::Instant {
                    expected.dedup();
                }
            }
            // GStreamer 1.22 mishandles some edit lists. If the numbers differ, decode again with
            // `shown_grey`, which applies the edit list itself.
            if numbers(&file, turned) != expected {
                let found: Vec<_> = super::subclips::shown_grey(&file)
                    .iter()
                    .map(|frame| read(frame, turned))
                    .collect();
                same(&label, &expected, &found)?;
            }
            let Ok(facts) = probe(&file) else { continue };
            let expected = Expected {
                frames: expected.len() as u64,
                facts: &facts,
            };
            independent(&file, &expected).map_err(|what| format!("{label}: {what}"))?;
            if !matches!(source.container.as_str(), "mp4" | "mov") {
                let range = (frames.start, frames.end);
                check_audio(path, source, range, &file, &facts)
                    .map_err(|what| format!("{label}: {what}"))?;
            }
            let expected = Clock::of(source).map(|clock| clock.at(frames.start).to_string());
            let timecode = facts.timecode.map(|timecode| timecode.text);
            same(&format!("{label} timecode"), &expected, &timecode)?;
        }
    }
    Ok(())
}

fn check(case: &Numbered, presets: &[Preset]) -> Vec<String> {
    let path = case.file();
    let facts = match facts(case, &path) {
        Ok(facts) => facts,
        Err(what) => return vec![format!("{}: {what}", case.name)],
    };
    let mut complaints = Vec::new();
    let mut record = |part: String, checked: Checked| {
        if let Err(what) = checked {
            complaints.push(format!("{} {part}: {what}", case.name));
        }
    };
    for preset in presets {
        record(
            preset.name.clone(),
            check_proxy(case, &path, &facts, preset),
        );
    }
    let rung = check_rendition(case, &path, &facts);
    let map = rung.as_ref().ok().cloned().flatten();
    record("rung".to_owned(), rung.map(drop));
    let subclips = check_subclips(case, &path, &facts, map.as_deref());
    record("clip".to_owned(), subclips);
    complaints
}

/// Checks some of the files that are marked `core`. Each file uses one preset, taken in turn.
#[test]
fn every_frame_of_proxies_renditions_and_subclips_shows_its_number() {
    gst::init().expect("GStreamer is installed");
    let all = presets();
    let mut complaints = Vec::new();
    let names = [
        "n-5994-df.mov",
        "n-rtmd.mp4",
        "n-variable.mp4",
        "n-tff.mov",
        "n-open-gop.mp4",
        "n-mkv.mkv",
    ];
    let cases = set().into_iter().filter(|case| case.core).enumerate();
    for (number, case) in named_or_all(&names, cases, |(_, case)| case.name) {
        complaints.extend(check(&case, &all[number % all.len()..][..1]));
    }
    assert!(complaints.is_empty(), "\n{}", complaints.join("\n"));
}

#[test]
fn sony_timecode_has_the_mode_of_the_camera() {
    gst::init().expect("GStreamer is installed");
    for case in set().iter().filter(|case| case.name.starts_with("n-rtmd-")) {
        assert_eq!(facts(case, &case.file()).err(), None, "{}", case.name);
    }
}

/// The whole set with all presets: `make long-test ONLY=acceptance`.
#[test]
#[ignore = "takes minutes: make long-test ONLY=acceptance"]
fn the_whole_acceptance_set_holds() {
    gst::init().expect("GStreamer is installed");
    let only = std::env::var("REELMESH_CASE").ok();
    let mut complaints = Vec::new();
    for case in set() {
        if only
            .as_deref()
            .is_some_and(|only| !case.name.contains(only))
        {
            continue;
        }
        // A file that cannot even be created must not hide the results of others.
        let checked = std::panic::catch_unwind(|| check(&case, &presets()));
        let failed = |_| vec![format!("{}: panicked", case.name)];
        complaints.extend(checked.unwrap_or_else(failed));
    }
    assert!(complaints.is_empty(), "\n{}", complaints.join("\n"));
}
