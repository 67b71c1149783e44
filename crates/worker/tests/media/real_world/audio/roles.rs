//! Tracks are mixed only if they belong together, and data is never played.

use std::path::Path;

use protocol::media::audio_roles::{AudioChoice, AudioSource, decide};
use protocol::preset::Preset;
use protocol::subclip::Mode;

use super::{H264, Source, VIDEO, decoded, floats, peak, tone};
use crate::first_or_all;
use crate::render::{amplitude, audio, joined, rendered};

/// A tone of 440 Hz in the notation of `aevalsrc`.
const TONE: &str = "0.2*sin(2*PI*440*t)";

fn channels(expressions: &str) -> String {
    format!("-f lavfi -i aevalsrc={expressions}:s=48000:d=1")
}

/// Two channels with a burst in every frame. The sync words are signed 24-bit samples.
fn bursts([pa, pb]: [i32; 2]) -> String {
    let channel = |word| {
        let at = "mod(n\\,1920)";
        format!("eq({at}\\,8)*({word})/8388608+between({at}\\,9\\,1800)*0.9*sin(n*n)")
    };
    format!("{}|{}", channel(pa), channel(pb))
}

/// The left and the right channel of the audio in `file`.
fn sides(file: &Path) -> [Vec<f32>; 2] {
    [0, 1].map(|side| floats(&decoded(file, &format!("-af pan=mono|c0=c{side} -f f32le"))))
}

impl Source {
    /// The channels of the default audio rendition, and those of the last one.
    fn first_and_last(&self) -> [[Vec<f32>; 2]; 2] {
        let folder = self.folder.path().join("audio");
        let task = audio(&self.probe).expect("planned");
        let tracks = rendered(&self.path, &folder, &task)
            .expect("rendered")
            .tracks;
        [0, tracks.len() - 1].map(|at| sides(&joined(&folder, &tracks[at])))
    }

    fn review_file(&self) -> [Vec<f32>; 2] {
        let [_, preset] = Preset::built_in_review();
        let file = crate::acceptance::proxy(&self.path, &self.probe, &preset);
        sides(&file.expect("rendered").1)
    }
}

/// Checks that each side has the tone at the `expected` amplitude, and nothing else.
#[track_caller]
fn check_tone(sides: &[Vec<f32>; 2], expected: [f64; 2]) {
    for (samples, expected) in sides.iter().zip(expected) {
        let found = amplitude(samples, 440.0);
        let highest = f64::from(peak(&samples[12_000..36_000]));
        assert!((found - expected).abs() < 0.01, "{found}, not {expected}");
        assert!(highest < expected + 0.03, "a peak of {highest}");
    }
}

#[test]
fn only_tracks_that_belong_together_are_mixed() {
    let second = "-disposition:a:0 0 -disposition:a:1 default";
    let surround = "-ac:a:0 2 -c:a:1 ac3 -ac:a:1 6 -metadata:s:a language=eng";
    let described = "-disposition:a:0 visual_impaired+descriptions -metadata:s:a language=eng";
    let cases = [
        ("a.mkv", second, &[1][..]),
        ("a.mp4", surround, &[0]),
        ("a.mp4", "-disposition:a:0 default+comment", &[1]),
        ("a.ts", described, &[1]),
        ("a.mov", "-c:a pcm_s16le", &[0, 1]),
        ("a.mp4", second, &[1]),
        ("a.mov", second, &[1]),
        ("a.mkv", surround, &[0]),
        ("a.ts", surround, &[0]),
        ("a.mkv", "-disposition:a:0 default+comment", &[1]),
        ("a.mp4", "-ac 2", &[0]),
    ];
    for (name, options, expected) in first_or_all(5, cases) {
        let inputs = format!("{VIDEO} {} -map 0 -map 1 -map 1", tone("0.2", "1"));
        let source = Source::new(name, &format!("{inputs} {H264} -c:a aac {options}"));
        let plan = decide(&source.probe);
        assert_eq!(plan.outputs[0].tracks, expected, "{name} {options}");
    }
}

#[test]
fn labelled_mono_tracks_are_downmixed() {
    // The stereo pair after the 5.1 set is another programme.
    let surround = channels(&format!("{TONE}|0|{TONE}|{TONE}|0|0:c=5.1"));
    let stereo = channels(&format!("0|{TONE}"));
    let split = "-filter_complex [1]channelsplit=5.1;[2]channelsplit";
    let arguments = format!("{VIDEO} {surround} {stereo} {split} {H264} -c:a pcm_s16le");
    let source = Source::new("a.mov", &arguments);
    let [default, last] = source.first_and_last();
    check_tone(&default, [0.341, 0.141]);
    check_tone(&source.review_file(), [0.341, 0.141]);
    check_tone(&last, [0.2, 0.2]);
}

#[test]
fn data_is_silent_and_is_copied_exactly() {
    let modes = [
        [-495_104, 0x4e_1f00],
        [0x6f_8720, 0x54_e1f0],
        [-6_883_214, -5_943_777],
    ];
    let [bits_16, bits_20, bits_24] = modes.map(bursts);
    let mono = "-filter_complex [1]asplit[x][y];[x]pan=mono|c0=c0[a];[y]pan=mono|c0=c1[b]";
    let split = format!("{mono} -map 0 -map [a] -map [b] -map 2");
    let pair = format!("{bits_24}|{TONE}|0");
    let cases = [
        ("a.mkv", &bits_16, "-map 0 -map 1 -map 2", 1, 0.2),
        ("a.mxf", &bits_20, split.as_str(), 2, 0.2),
        ("a.mov", &pair, "-map 0 -map 1", 1, 0.141),
        ("only.mov", &bits_24, "-map 0 -map 1", 1, 0.0),
    ];
    for (name, data, options, warnings, level) in first_or_all(2, cases) {
        let inputs = format!("{VIDEO} {} {}", channels(data), channels(TONE));
        let codecs = "-c:v mpeg2video -c:a pcm_s24le";
        let source = Source::new(name, &format!("{inputs} {options} {codecs}"));
        assert_eq!(source.probe.warnings.len(), warnings, "{:?}", source.probe);
        for rendition in source.first_and_last() {
            check_tone(&rendition, [level; 2]);
        }
        let first_track =
            |file: &Path| decoded(file, "-map 0:a:0 -t 0.5 -f s24le")[..60_000].to_vec();
        let original = first_track(&source.path);
        assert_eq!(first_track(&source.proxy().1), original, "{name}");
        let subclip = source.subclip(0, 20, Mode::Encode);
        assert_eq!(first_track(&subclip.1), original, "{name}");
    }
}

#[test]
fn chosen_channels_play_in_the_centre() {
    let inputs = format!("{VIDEO} {}", channels(&format!("0.5*{TONE}|{TONE}")));
    let mut source = Source::new("a.mov", &format!("{inputs} {H264} -c:a pcm_s16le"));
    let channel = |channel| {
        let channel = Some(channel);
        vec![AudioSource { track: 0, channel }]
    };
    source.probe.found.audio_choice = Some(AudioChoice {
        default: channel(1),
        solo: channel(0),
    });
    let [default, solo] = source.first_and_last();
    check_tone(&default, [0.2; 2]);
    check_tone(&source.review_file(), [0.2; 2]);
    check_tone(&solo, [0.1; 2]);
}

#[test]
fn aac_with_a_programme_config_element_has_all_its_channels() {
    let six = format!("{} -c:a aac", channels(&format!("{TONE}:c=6.0")));
    for name in ["a.mp4", "a.mkv", "a.ts"] {
        let source = Source::new(name, &format!("{VIDEO} {six} {H264}"));
        let track = &source.probe.audio[0];
        assert_eq!((track.channels, track.layout.as_str()), (6, ""), "{name}");
        let proxy = super::samples(&source.proxy().1, 0);
        assert!((amplitude(&proxy, 440.0) - 0.2).abs() < 0.02, "{name}");
    }
    assert_eq!(Source::new("a.aac", &six).probe.audio[0].channels, 6);
}
