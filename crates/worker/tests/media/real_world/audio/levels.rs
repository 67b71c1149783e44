//! Audio above full scale is not clipped.

use protocol::subclip::Mode;

use super::{H264, RATE, Source, VIDEO, peak, samples, tone};
use crate::first_or_all;
use crate::render::probe;

#[track_caller]
fn check_peak(samples: &[f32], expected: f32) {
    let found = peak(&samples[RATE / 10..RATE * 3 / 10]);
    assert!((found / expected - 1.0).abs() < 0.15, "{found}");
}

#[test]
fn proxies_and_subclips_keep_samples_above_full_scale() {
    let cases = [
        ("a.mov", "pcm_f32le"),
        ("96k.mov", "pcm_f64be -ar 96000"),
        ("a.mkv", "pcm_f32le"),
        ("a.mp4", "libmp3lame"),
        ("vorbis.mkv", "libvorbis"),
    ];
    for (name, codec) in first_or_all(2, cases) {
        let source = Source::new(
            name,
            &format!("{VIDEO} {} {H264} -c:a {codec}", tone("2", "1")),
        );
        check_peak(&samples(&source.proxy().1, 0), 2.0);
        check_peak(&samples(&source.subclip(5, 20, Mode::Smart).1, 0), 2.0);
    }
}

#[test]
fn renditions_of_floating_point_audio_are_limited() {
    let arguments = format!("{VIDEO} {} {H264} -c:a pcm_f32le", tone("4", "1"));
    check_peak(&Source::new("a.mov", &arguments).rendition(), 0.89);
}

#[test]
fn audio_that_does_not_clip_stays_integer() {
    let cases = [
        ("0.9", "pcm_f32le", 24),
        ("0.5", "aac", 16),
        ("2", "pcm_s16le", 16),
    ];
    for (amplitude, codec, bits) in first_or_all(1, cases) {
        let arguments = format!("{VIDEO} {} {H264} -c:a {codec}", tone(amplitude, "1"));
        let proxy = probe(&Source::new("a.mov", &arguments).proxy().1).expect("readable");
        assert_eq!(proxy.audio[0].sample_bits, bits, "{codec}");
    }
}

#[test]
fn a_wav_subclip_has_every_track_without_clipping() {
    let tracks = format!("{} {} -map 0 -map 1", tone("2", "1"), tone("0.5", "1"));
    let source = Source::new(
        "a.mka",
        &format!("{tracks} -c:a:0 libvorbis -c:a:1 flac -ar:a:1 32000"),
    );
    let (_folder, file) = source.subclip(5, 20, Mode::Instant);
    assert_eq!(probe(&file).expect("readable").audio[0].channels, 2);
    check_peak(&samples(&file, 0), 2.0);
}
