//! Finds the PCM channels that contain data, such as Dolby E, by reading a few excerpts.

use std::collections::BTreeSet;
use std::sync::Arc;

use container::audio_roles::smpte337;
use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::audio_roles::AudioSource;
use protocol::media::probe::AudioTrack;

use crate::base::pipeline::{Running, sample_bytes};
use crate::jobs::audio::pipeline;
use crate::source::Input;
use crate::source::audio::audio_reader::AudioReader;
use crate::source::original::is_uploading;

/// A probe has a limited number of warnings, so only this many tracks get one.
pub(super) const WARNINGS_MAX: usize = 8;
/// Samples per channel in an excerpt: at least three bursts of any format.
const EXCERPT_SAMPLES: usize = 20_000;
const EXCERPT_NS: i64 = 500_000_000;
/// Longer tracks are also checked after one and two thirds, because a master can start with
/// line-up tone.
const SHORT_NS: u64 = 3_000_000_000;

/// The channels of `input` that contain data, in order. Unreadable excerpts count as audio.
pub(super) fn find(input: Input<'_>) -> BTreeSet<AudioSource> {
    let mut found = BTreeSet::new();
    let tracks = (0..).zip(&input.probe.audio);
    let tracks = tracks.filter(|(_, track)| track.is_pcm() && track.is_decodable());
    let (positions, tracks): (Vec<u16>, Vec<&AudioTrack>) = tracks.unzip();
    let duration_ns = tracks.iter().map(|track| track.duration_ns).max();
    let description = pipeline::decode_unchanged(input.probe, &positions).ok();
    let Some((duration_ns, description)) = duration_ns.zip(description) else {
        return found;
    };
    let reader = AudioReader::of(input, &positions).ok().flatten();
    // Later excerpts could be in parts of the file that are not here yet.
    let can_seek = reader.is_some() && duration_ns > SHORT_NS && !is_uploading();
    for third in 0..if can_seek { 3 } else { 1 } {
        let at = (duration_ns / 3 * third).cast_signed();
        let opened = match &reader {
            Some(reader) => reader.open(&description, &(at..at.saturating_add(EXCERPT_NS))),
            None => input.open_audio(&description, &positions),
        };
        let Ok(channels) = opened.and_then(|(running, _)| excerpt(&running, &tracks)) else {
            continue;
        };
        let sources = positions.iter().zip(&tracks).flat_map(|(&track, facts)| {
            let channels = (0..facts.channels).map(Some);
            channels.map(move |channel| AudioSource { track, channel })
        });
        let sources = sources.zip(smpte337::data_channels(&channels));
        found.extend(sources.filter_map(|(source, is_data)| is_data.then_some(source)));
    }
    found
}

/// The first samples of each channel of `tracks`, in 24 bits.
fn excerpt(running: &Running, tracks: &[&AudioTrack]) -> Result<Vec<Vec<u32>>, Failure> {
    let size = |track: &AudioTrack| 4 * usize::from(track.channels) * EXCERPT_SAMPLES;
    let mut received = Vec::new();
    for (index, track) in tracks.iter().copied().enumerate() {
        let (bytes, size) = (Arc::new(Mutex::new(Vec::<u8>::new())), size(track));
        received.push((Arc::clone(&bytes), track));
        let wake = running.waker();
        running.on_sample(index, move |sample| {
            let mut bytes = bytes.lock();
            if bytes.len() < size {
                bytes.extend_from_slice(&sample_bytes(&sample)?);
                if bytes.len() >= size {
                    wake();
                }
            }
            Ok(())
        })?;
    }
    running.run(|| {
        received
            .iter()
            .any(|(bytes, track)| bytes.lock().len() < size(track))
    })?;
    let mut channels: Vec<Vec<u32>> = Vec::new();
    for (bytes, track) in received {
        let (bytes, count) = (bytes.lock(), usize::from(track.channels));
        for channel in 0..count {
            let words = bytes.as_chunks::<4>().0.iter().skip(channel).step_by(count);
            let words = words.map(|word| u32::from_le_bytes(*word) >> 8);
            channels.push(words.take(EXCERPT_SAMPLES).collect());
        }
    }
    Ok(channels)
}
