//! Pure: builds the pipelines that decode audio tracks and encode the AAC renditions.
//!
//! Decoder and encoder are separate pipelines. In between, the worker places every PCM sample by
//! its timestamp, so that gaps, late starts and the encoder's priming are handled in one place.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::media::audio_roles::decide;
use protocol::media::probe::Probe;
use protocol::worker::AudioOutput;

use super::FRAME;
use crate::base::pipeline::{Caps, Element, Pipeline, app_sink, app_source, caps, chain, element};
use crate::decode::audio::{describe, resampler};
use crate::source::Error;
pub use crate::source::audio::SAMPLE_RATE;

/// Number of channels of all published audio. Mono becomes two equal channels, and surround is
/// downmixed, because every player supports stereo and players switch only between renditions with
/// the same layout.
pub const CHANNELS: u16 = 2;

/// The number of samples nearest to `ns`.
pub fn samples(ns: u64) -> u64 {
    let samples = u128::from(ns) * u128::from(SAMPLE_RATE) + 500_000_000;
    u64::try_from(samples / 1_000_000_000).unwrap_or(u64::MAX)
}

/// The number of AAC frames nearest to `ns`, at least one.
pub fn frames(ns: u64) -> u64 {
    (samples(ns).saturating_add(FRAME / 2) / FRAME).max(1)
}

/// The first AAC frame whose middle is at `ns` or later; a segment that starts at `ns` starts with
/// it.
pub fn first_frame(ns: u64) -> u64 {
    /// Duration of a frame in nanoseconds times the sample rate.
    const FRAME_DURATION: u128 = FRAME as u128 * 1_000_000_000;
    let at = u128::from(ns) * u128::from(SAMPLE_RATE);
    let frame = at
        .saturating_sub(FRAME_DURATION / 2)
        .div_ceil(FRAME_DURATION);
    u64::try_from(frame).unwrap_or(u64::MAX)
}

/// The published audio renditions, as [`decide`] plans them.
///
/// # Errors
/// No track can be decoded.
pub fn outputs(probe: &Probe) -> Result<Vec<AudioOutput>, Error> {
    let outputs = decide(probe).outputs;
    match (outputs.is_empty(), probe.audio.first()) {
        (false, _) => Ok(outputs),
        (true, Some(first)) => Err(Error::AudioCodec(first.codec.clone())),
        (true, None) => Err(Error::Track(0)),
    }
}

/// Decodes `tracks` to interleaved 32-bit float samples with their own channels,
/// which the worker mixes.
///
/// # Errors
/// An unsupported container or codec, or a missing track.
pub(crate) fn decode(probe: &Probe, tracks: &[u16]) -> Result<Pipeline, Error> {
    let format = interleaved("F32LE").with("rate", SAMPLE_RATE);
    decode_with(
        probe,
        tracks,
        &chain!["audioconvert", resampler().set("quality", 6), format],
    )
}

/// Decodes `tracks` to interleaved 32-bit integers, without changing their sample rate or any bit.
///
/// # Errors
/// An unsupported container or codec, or a missing track.
pub(crate) fn decode_unchanged(probe: &Probe, tracks: &[u16]) -> Result<Pipeline, Error> {
    decode_with(
        probe,
        tracks,
        &chain![without_dither(), interleaved("S32LE")],
    )
}

/// Decodes each of `tracks`, and passes it through `conversion` to its own sink.
pub(super) fn decode_with(
    probe: &Probe,
    tracks: &[u16],
    conversion: &Pipeline,
) -> Result<Pipeline, Error> {
    let branch = |(index, track): (usize, &u16)| {
        Ok(chain![
            describe(probe, *track, index)?,
            conversion,
            app_sink(index, 32)
        ])
    };
    tracks.iter().enumerate().map(branch).collect()
}

/// Builds the pipeline that encodes stereo float samples to raw AAC frames.
///
/// By default the encoder forces mid/side coding, which leaks audio from one channel into the
/// other. `0` turns it off in all versions: the property is a boolean up to GStreamer 1.24 and an
/// enum after that.
///
/// The `fast` coder takes about half the time, and is only worse below 64 kbit/s per channel.
pub(crate) fn encode(kbps: u32) -> Pipeline {
    let encoder = element("avenc_aac")
        .set("bitrate", u64::from(kbps) * 1000)
        .set("aac-ms", 0)
        .set("aac-coder", if kbps >= 128 { "fast" } else { "twoloop" });
    let aac = caps("audio/mpeg")
        .with("mpegversion", 4)
        .with("stream-format", "raw");

    chain![
        mix_source().set("max-bytes", 1 << 20),
        encoder,
        aac,
        app_sink(0, 32)
    ]
}

/// Like [`encode`], but outputs 16-bit little-endian PCM.
pub(crate) fn quantise() -> Pipeline {
    convert(chain![without_dither(), interleaved("S16LE")])
}

/// Like [`quantise`], but outputs mono at `sample_rate`.
pub(crate) fn quantise_mono(sample_rate: u32) -> Pipeline {
    convert(chain![
        "audioconvert",
        interleaved("F32LE").with("channels", 1),
        resampler(),
        without_dither(),
        interleaved("S16LE")
            .with("channels", 1)
            .with("rate", sample_rate),
    ])
}

fn convert(conversion: Pipeline) -> Pipeline {
    let sink = app_sink(0, 0).set("wait-on-eos", false);
    chain![mix_source().set("block", false), conversion, sink]
}

fn mix_source() -> Element {
    let format = interleaved("F32LE").with("rate", SAMPLE_RATE);
    app_source().set("caps", format.with("channels", CHANNELS))
}

pub(super) fn without_dither() -> Element {
    element("audioconvert").set("dithering", "none")
}

pub(super) fn interleaved(format: &str) -> Caps {
    caps("audio/x-raw")
        .with("format", format)
        .with("layout", "interleaved")
}

#[cfg(test)]
mod tests {
    use protocol::media::probe::AudioTrack;

    use super::*;

    fn track(codec: &str, language: Option<&str>, label: Option<&str>) -> AudioTrack {
        AudioTrack {
            codec: codec.to_owned(),
            channels: 1,
            sample_rate: 44_100,
            language: language.map(str::to_owned),
            duration_ns: 60_000_000_000,
            label: label.map(str::to_owned),
            layout: "mono".to_owned(),
            ..AudioTrack::default()
        }
    }

    fn probe_with(tracks: Vec<AudioTrack>) -> Probe {
        let mut probe = crate::base::fixtures::probe();
        probe.audio = tracks;
        probe
    }

    /// Checks name, label, language and tracks of each output.
    #[track_caller]
    fn check(tracks: Vec<AudioTrack>, expected: &[&str]) {
        let found = outputs(&probe_with(tracks)).expect("offered");
        let found: Vec<String> = found
            .iter()
            .map(|output| {
                let or = |text: &Option<String>| text.clone().unwrap_or_else(|| "-".to_owned());
                let (label, language) = (or(&output.label), or(&output.language));
                format!("{} {label} {language} {:?}", output.name, output.tracks)
            })
            .collect();
        assert_eq!(found, expected);
    }

    #[test]
    fn audio_is_as_long_as_the_video_to_half_an_aac_frame() {
        assert_eq!(frames(0), 1);
        assert_eq!(frames(60_000_000_000), 2813);
        assert_eq!(frames(21_333_333), 1);
        assert_eq!(frames(42_666_667), 2);
    }

    #[test]
    fn a_segment_starts_with_the_first_frame_that_is_mostly_in_it() {
        assert_eq!(first_frame(0), 0);
        assert_eq!(first_frame(10_666_666), 0);
        assert_eq!(first_frame(10_666_667), 1);
        // The two times correspond to 281.25 and 281.53 AAC frames.
        assert_eq!(first_frame(6_000_000_000), 281);
        assert_eq!(first_frame(6_006_000_000), 282);
    }

    #[test]
    fn one_track_is_published_under_its_own_name() {
        check(vec![track("aac", Some("ger"), None)], &["audio - ger [0]"]);
        check(
            vec![track("aac", None, Some("Boom"))],
            &["audio Boom - [0]"],
        );
    }

    #[test]
    fn camera_tracks_are_mixed_and_also_published_separately() {
        check(
            vec![
                track("pcm", None, Some("Boom")),
                track("pcm", None, None),
                track("unknown", None, None),
            ],
            &[
                "audio Mix - [0, 1]",
                "audio2 Boom - [0]",
                "audio3 Track 2 - [1]",
            ],
        );
        let many = outputs(&probe_with(vec![track("pcm", None, None); 40])).expect("offered");
        assert_eq!((many.len(), many[0].tracks.len()), (17, 40));
    }

    #[test]
    fn alternatives_are_not_mixed() {
        check(
            vec![
                track("aac", Some("eng"), None),
                track("aac", Some("fra"), None),
            ],
            &["audio - eng [0]", "audio2 - fra [1]"],
        );
        check(
            vec![
                track("aac", Some("eng"), None),
                track("aac", Some("eng"), Some("Commentary")),
            ],
            &["audio - eng [0]", "audio2 Commentary eng [1]"],
        );
        check(
            vec![
                track("pcm", None, Some("Boom")),
                track("pcm", None, Some("MixL")),
            ],
            &["audio MixL - [1]", "audio2 Boom - [0]"],
        );
    }

    #[test]
    fn all_tracks_are_decoded_in_one_pass() {
        let probe = probe_with(vec![
            track("ac3", None, None),
            track("pcm_s24be", None, None),
        ]);
        let text = decode(&probe, &[0, 1]).expect("offered").to_string();
        let rest = |index: usize| {
            format!(
                "audioconvert ! audioresample quality=6 ! \
                 capsfilter caps=\"audio/x-raw,format=F32LE,layout=interleaved,rate=48000\" ! \
                 appsink name=sink{index} sync=false async=false max-buffers=32"
            )
        };
        assert_eq!(
            text,
            format!(
                " queue max-size-buffers=0 max-size-time=0 max-size-bytes=8388608 name=entry0 ! \
                 ac3parse ! capssetter caps=\"audio/x-ac3\" join=false ! avdec_ac3 ! {} \
                 queue max-size-buffers=0 max-size-time=0 max-size-bytes=8388608 name=entry1 ! \
                 identity ! {}",
                rest(0),
                rest(1)
            )
        );
    }

    #[test]
    fn unsupported_audio_is_reported() {
        let unsupported = probe_with(vec![track("unknown", None, None)]);
        assert_eq!(
            outputs(&unsupported),
            Err(Error::AudioCodec("unknown".to_owned()))
        );
        assert_eq!(outputs(&probe_with(Vec::new())), Err(Error::Track(0)));
    }
}
