//! Checks a probe result against the expectations in the table of test videos.

use protocol::media::probe::{AudioTrack, Probe};

/// Lists the differences between `found` and the `name=value` pairs in `expect`.
pub(super) fn compare(found: &Probe, expect: &str) -> Vec<String> {
    let pairs = expect.split_whitespace();
    let pairs = pairs.map(|pair| pair.split_once('=').expect("name=value"));
    let facts = pairs.filter(|(name, _)| !OPTIONS.contains(name));
    let differences = facts.filter_map(|(name, expected)| {
        let value = fact(found, name);
        (value != expected).then(|| format!("{name}: {value} instead of {expected}"))
    });
    differences.collect()
}

/// The probe's value for the expectation `name`.
fn fact(found: &Probe, name: &str) -> String {
    let video = &found.video;
    let none = || "none".to_owned();
    let audio = |text: &dyn Fn(&AudioTrack) -> String| {
        let tracks = found.audio.iter().map(text);
        tracks.collect::<Vec<_>>().join(",")
    };
    match name {
        "container" => found.container.clone(),
        "codec" => video.codec.clone(),
        "coded" => video.coded.to_string(),
        "size" => video.display.to_string(),
        "rotation" => video.rotation.to_string(),
        "frames" => video.frames.to_string(),
        "pictures" => found.source_frames().to_string(),
        "rate" => format!("{}/{}", video.frame_rate.num(), video.frame_rate.den()),
        "variable" => video.variable_frame_rate.to_string(),
        "pieces" => video.random_access.to_string(),
        "fields" => video.field_order.clone(),
        "hdr" => video.hdr.to_string(),
        "depth" => video.bit_depth.to_string(),
        "chroma" => video.chroma.clone(),
        "full" => video.colour.full_range.to_string(),
        "colour" => {
            let colour = video.colour;
            format!("{},{},{}", colour.primaries, colour.transfer, colour.matrix)
        }
        "timecode" => found
            .timecode
            .as_ref()
            .map_or_else(none, |tc| tc.text.clone()),
        "timecode_source" => found
            .timecode
            .as_ref()
            .map_or_else(none, |tc| tc.source.clone()),
        "recorded" => found.found.recording.at.clone().unwrap_or_else(none),
        "camera" => {
            let camera = found.found.recording.camera.clone();
            camera.map_or_else(none, |camera| camera.replace(' ', "_"))
        }
        "place" => found.found.recording.place.clone().unwrap_or_else(none),
        "reel" => found.reel.clone().unwrap_or_else(none),
        "audio" => audio(&|track| format!("{}/{}", track.codec, track.channels)),
        "layouts" => audio(&|track| track.layout.clone()),
        "rates" => audio(&|track| track.sample_rate.to_string()),
        "bits" => audio(&|track| track.sample_bits.to_string()),
        other => panic!("no fact is called {other}"),
    }
}

/// Names in an expectation that are test options rather than probe results.
const OPTIONS: [&str; 9] = [
    "damaged",
    "refused",
    "tones",
    "proxy_tones",
    "sides",
    "pictures_of",
    "sound_of",
    "proxy",
    "copies",
];

/// The value of the option `name` among `expect`.
pub(super) fn option<'a>(expect: &'a str, name: &str) -> Option<&'a str> {
    let mut pairs = expect.split_whitespace();
    pairs.find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='))
}
