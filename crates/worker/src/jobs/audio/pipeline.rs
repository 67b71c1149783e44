//! Pure: builds the pipelines that decode audio tracks and encode the AAC renditions.
//!
//! Decoder and encoder are separate pipelines. In between, the worker places every PCM sample by
//! its timestamp, so that gaps, late starts and the encoder's priming are handled in one place.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeSet;
use std::fmt::Write as _;

use protocol::media::audio_roles::decide;
use protocol::media::probe::Probe;
use protocol::worker::AudioOutput;

use crate::base::pipeline::Pipeline;
use crate::decode::elements::{Error, audio_entry, source, track_decoder};

/// Sample rate of all published audio.
pub const SAMPLE_RATE: u32 = 48_000;
/// Number of channels of all published audio. Mono becomes two equal channels, and surround is
/// downmixed, because every player supports stereo and players switch only between renditions with
/// the same layout.
pub const CHANNELS: u16 = 2;

/// Samples in an AAC frame (ISO/IEC 14496-3, 4.5.2.1.1).
const FRAME: u64 = 1024;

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

/// Builds a pipeline that discards the coded track at `entry`. The worker uses it to read the
/// timestamps of the first frames.
///
/// # Errors
/// The container is not supported.
pub(crate) fn origin(probe: &Probe, entry: &str) -> Result<Pipeline, Error> {
    source(&probe.container)?;
    let text = format!("fakesink name={entry} sync=false async=false");
    Ok(Pipeline { text })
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

/// Decodes every track of `outputs` to interleaved 32-bit float samples with its own channels,
/// which the worker mixes.
///
/// # Errors
/// An unsupported container or codec, or a missing track.
pub(crate) fn decode(probe: &Probe, outputs: &[AudioOutput]) -> Result<Pipeline, Error> {
    let tracks: BTreeSet<u16> = outputs
        .iter()
        .flat_map(|output| &output.tracks)
        .copied()
        .collect();
    let conversion = format!(
        "audioconvert ! audioresample quality=6 ! capsfilter caps=\"audio/x-raw,format=F32LE,layout=interleaved,rate={SAMPLE_RATE}\""
    );
    decode_with(probe, tracks, &conversion)
}

/// Decodes `tracks` to interleaved 32-bit integers, without changing their sample rate or any bit.
///
/// # Errors
/// An unsupported container or codec, or a missing track.
pub(crate) fn decode_unchanged(probe: &Probe, tracks: &[u16]) -> Result<Pipeline, Error> {
    let conversion = "audioconvert dithering=none ! audio/x-raw,format=S32LE,layout=interleaved";
    decode_with(probe, tracks.iter().copied(), conversion)
}

fn decode_with(
    probe: &Probe,
    tracks: impl IntoIterator<Item = u16>,
    conversion: &str,
) -> Result<Pipeline, Error> {
    source(&probe.container)?;
    let mut text = String::new();
    for (index, track) in tracks.into_iter().enumerate() {
        let audio = probe.audio.get(usize::from(track));
        let audio = audio.ok_or(Error::Track(track))?;
        let _ = write!(
            text,
            " {} ! {} ! {conversion} ! appsink name={} sync=false async=false max-buffers=32",
            audio_entry(index),
            track_decoder(audio)?,
            Pipeline::sink(index),
        );
    }
    Ok(Pipeline { text })
}

/// Builds the pipeline that encodes stereo float samples to raw AAC frames.
///
/// By default the encoder forces mid/side coding, which leaks audio from one channel into the
/// other. `0` turns it off in all versions: the property is a boolean up to GStreamer 1.24 and an
/// enum after that.
///
/// The `fast` coder takes about half the time, and is only worse below 64 kbit/s per channel.
pub(crate) fn encode(kbps: u32) -> Pipeline {
    let coder = if kbps >= 128 { "fast" } else { "twoloop" };
    let text = format!(
        "appsrc name={} format=time block=true max-bytes=1048576 caps={} ! avenc_aac bitrate={} aac-ms=0 aac-coder={coder} ! audio/mpeg,mpegversion=4,stream-format=raw ! appsink name={} sync=false async=false max-buffers=32",
        Pipeline::SOURCE,
        pcm_caps(),
        u64::from(kbps) * 1000,
        Pipeline::sink(0),
    );
    Pipeline { text }
}

/// Like [`encode`], but outputs 16-bit little-endian PCM.
pub(crate) fn quantise() -> Pipeline {
    convert("audioconvert dithering=none ! audio/x-raw,format=S16LE")
}

/// Like [`quantise`], but outputs mono at `sample_rate`.
pub(crate) fn quantise_mono(sample_rate: u32) -> Pipeline {
    convert(&format!(
        "audioconvert ! audio/x-raw,format=F32LE,channels=1 ! audioresample ! audioconvert dithering=none ! audio/x-raw,format=S16LE,channels=1,rate={sample_rate}"
    ))
}

fn convert(conversion: &str) -> Pipeline {
    let text = format!(
        "appsrc name={} format=time caps={} ! {conversion} ! appsink name={} sync=false async=false wait-on-eos=false",
        Pipeline::SOURCE,
        pcm_caps(),
        Pipeline::sink(0),
    );
    Pipeline { text }
}

fn pcm_caps() -> String {
    format!(
        "\"audio/x-raw,format=F32LE,layout=interleaved,rate={SAMPLE_RATE},channels={CHANNELS}\""
    )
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
        let mut probe = crate::jobs::ladder::pipeline::tests::probe();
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
        let outputs = outputs(&probe).expect("offered");
        let text = decode(&probe, &outputs).expect("offered").text;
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
                " queue name=entry0 max-size-buffers=0 max-size-bytes=8388608 max-size-time=0 ! \
                 ac3parse ! capssetter join=false caps=audio/x-ac3 ! avdec_ac3 ! {} \
                 queue name=entry1 max-size-buffers=0 max-size-bytes=8388608 max-size-time=0 ! \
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
