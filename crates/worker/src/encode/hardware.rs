//! Detects the working encoders on this machine, their devices and their session limits.
//!
//! An element that exists and reaches READY can still be unusable: some fail on the first frame,
//! some encode a wrong image, and some insert unrequested keyframes. So each element encodes test
//! frames within a time limit, with the same settings as a ladder, and the result is decoded and
//! compared.

use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use gst::prelude::*;
use protocol::worker::{Device, Encoder};

use crate::encode::encoder::{Trial, fill, trials};
use crate::pipeline::{Pipeline, Running};
use crate::verify::fingerprint::Fingerprint;
use crate::verify::frame_check;

/// Time limit for a trial. The first use may have to load a driver; x264 needs 15 ms.
const LIMIT: Duration = Duration::from_secs(5);
/// Maximum number of sessions to test. A node never needs more, and each takes device memory.
const SESSIONS_MAX: u16 = 16;

/// Devices with a working encoder of one of these `kinds`, best first.
pub(crate) fn run(kinds: &[Encoder]) -> Vec<Device> {
    let mut trials = trials();
    trials.retain(|trial| kinds.contains(&trial.encoder));
    let found = test_all(&trials);
    // AV1 is only offered in addition to H.264, which all players support.
    let is_h264 = |device: &Device| device.encoder != Encoder::SvtAv1;
    if found.iter().any(is_h264) {
        found
    } else {
        Vec::new()
    }
}

fn test_all(trials: &[Trial]) -> Vec<Device> {
    let elements = elements();
    let candidates = trials.iter().flat_map(|trial| {
        let names = elements.iter();
        let names = names.filter(|name| trial.encoder.is_element(name));
        names.map(move |name| (trial, name))
    });
    candidates
        .filter_map(|(trial, name)| test_element(trial, name))
        .collect()
}

/// Names of all elements, sorted so that the first device of a kind comes before the others.
fn elements() -> Vec<String> {
    let features = gst::Registry::get().features(gst::ElementFactory::static_type());
    let mut names: Vec<String> = features.iter().map(|f| f.name().to_string()).collect();
    names.sort_unstable_by(|a, b| (a.len(), a).cmp(&(b.len(), b)));
    names
}

fn test_element(trial: &Trial, element: &str) -> Option<Device> {
    let mut device = Device {
        encoder: trial.encoder,
        element: element.to_owned(),
        sessions: None,
        whole: false,
    };
    if !works(&trial.encode, &device) {
        crate::log(&format!("{element} failed its test encode"));
        return None;
    }
    if !trial.encoder.is_software() {
        device.sessions = Some(sessions(&trial.encode, &device));
        let whole = trial.on_device.as_ref();
        device.whole = whole.is_some_and(|pipeline| works(pipeline, &device));
    }
    Some(device)
}

/// Whether `pipeline` encodes all frames, inserts keyframes only where requested, and preserves the
/// test image.
fn works(pipeline: &Pipeline, device: &Device) -> bool {
    let Some((_running, samples)) = encode_test_frames(pipeline, device) else {
        return false;
    };
    let is_key = |sample: &gst::Sample| {
        let flags = sample.buffer().map(gst::BufferRef::flags);
        flags.is_some_and(|flags| !flags.contains(gst::BufferFlags::DELTA_UNIT))
    };
    let keys: Vec<usize> = (0..)
        .zip(&samples)
        .filter_map(|(number, sample)| is_key(sample).then_some(number))
        .collect();
    let as_requested =
        samples.len() == Trial::FRAMES as usize && keys == [0, Trial::KEYFRAME as usize];
    as_requested && shows_test_image(&samples, device.encoder)
}

/// Runs `pipeline` to its end. The encoder session stays open until the returned pipeline is
/// dropped.
fn encode_test_frames(pipeline: &Pipeline, device: &Device) -> Option<(Running, Vec<gst::Sample>)> {
    let text = fill(device, &pipeline.text);
    let running = Running::build(&Pipeline { text }).ok()?;
    let encoder = running.element(&Pipeline::encoder(0)).ok()?;
    let before = encoder.static_pad("sink")?.peer()?;
    let seen = AtomicU32::new(0);
    before.add_probe(gst::PadProbeType::BUFFER, move |pad, _| {
        if seen.fetch_add(1, Ordering::Relaxed) == Trial::KEYFRAME {
            let event = gst_video::DownstreamForceKeyUnitEvent::builder()
                .all_headers(true)
                .build();
            pad.push_event(event);
        }
        gst::PadProbeReturn::Ok
    });
    let sink = running.sink(0).ok()?;
    let began = Instant::now();
    running.run(|| began.elapsed() < LIMIT).ok()?;
    let next = || sink.try_pull_sample(gst::ClockTime::ZERO);
    let samples: Vec<gst::Sample> = std::iter::from_fn(next).collect();
    Some((running, samples))
}

/// Number of encoder sessions that can be open at once.
fn sessions(pipeline: &Pipeline, device: &Device) -> u16 {
    let mut open = Vec::new();
    for count in 0..SESSIONS_MAX {
        match encode_test_frames(pipeline, device) {
            Some((running, samples)) if !samples.is_empty() => open.push(running),
            _ => return count.max(1),
        }
    }
    SESSIONS_MAX
}

/// Whether all samples show the test image when decoded in software.
fn shows_test_image(samples: &[gst::Sample], encoder: Encoder) -> bool {
    let encoded = samples.iter().filter_map(|sample| {
        let buffer = sample.buffer()?;
        let data = buffer.map_readable().ok()?.to_vec();
        Some((data, buffer.pts()?.nseconds()))
    });
    let decoded = match encoder {
        Encoder::SvtAv1 => frame_check::decode_av1(encoded.collect()).ok(),
        _ => parameter_sets(samples)
            .and_then(|avcc| frame_check::decode(&avcc, encoded.collect()).ok()),
    };
    let Some((decoded, test)) = decoded.zip(test_image()) else {
        return false;
    };
    decoded.len() == samples.len()
        && decoded
            .iter()
            .all(|fingerprint| fingerprint.is_similar_to(&test))
}

/// The `avcC` record of H.264.
fn parameter_sets(samples: &[gst::Sample]) -> Option<Vec<u8>> {
    let caps = samples.first()?.caps()?;
    let avcc = caps.structure(0)?.get::<gst::Buffer>("codec_data").ok()?;
    Some(avcc.map_readable().ok()?.to_vec())
}

fn test_image() -> Option<Fingerprint> {
    let text = format!(
        "videotestsrc num-buffers=1 pattern=smpte ! video/x-raw,format=I420,width=640,height=360,framerate=30/1 ! appsink name={} sync=false async=false wait-on-eos=false",
        Pipeline::sink(0),
    );
    let running = Running::build(&Pipeline { text }).ok()?;
    running.run(|| true).ok()?;
    let sample = running.sink(0).ok()?.try_pull_sample(gst::ClockTime::ZERO);
    Fingerprint::of_sample(&sample?)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Trial with an element that is always installed.
    fn trial(element: &str) -> Trial {
        let text = format!(
            "videotestsrc num-buffers={} pattern=smpte ! video/x-raw,format=I420,width=640,height=360,framerate=30/1 ! {element} ! video/x-h264,stream-format=avc,alignment=au ! appsink name={} sync=false async=false wait-on-eos=false",
            Trial::FRAMES,
            Pipeline::sink(0),
        );
        Trial {
            encoder: Encoder::X264,
            encode: Pipeline { text },
            on_device: None,
        }
    }

    #[test]
    fn only_encoders_that_follow_their_settings_pass() {
        gst::init().expect("GStreamer is installed");
        let check = |element: &str, passes: bool| {
            let found = test_all(&[trial(element)]);
            let names: Vec<&str> = found.iter().map(|found| found.element.as_str()).collect();
            let expected: &[&str] = if passes { &["x264enc"] } else { &[] };
            assert_eq!(names, expected, "{element}");
        };
        let x264 = "{encoder} name=encoder0 speed-preset=ultrafast bframes=0";
        check(&format!("{x264} key-int-max=100"), true);
        // An encoder that inserts unrequested keyframes fails the trial.
        check(&format!("{x264} key-int-max=5"), false);
        // An encoder that changes the image fails the trial.
        check(
            &format!("videobalance brightness=-1 ! {x264} key-int-max=100"),
            false,
        );
        // An encoder that drops frames fails the trial.
        check(
            &format!("identity drop-probability=0.5 ! {x264} key-int-max=100"),
            false,
        );
        check("{encoder} name=encoder0 no-such-setting=1", false);
        check("identity name=encoder0 ! fakesink {encoder}", false);
    }

    #[test]
    fn sessions_are_counted_up_to_the_limit() {
        gst::init().expect("GStreamer is installed");
        let trial = trial("{encoder} name=encoder0 speed-preset=ultrafast");
        let device = Device {
            encoder: Encoder::X264,
            element: "x264enc".to_owned(),
            sessions: None,
            whole: false,
        };
        assert_eq!(sessions(&trial.encode, &device), SESSIONS_MAX);
    }
}
