//! Probes audio-only files, such as field recordings and music.
//!
//! They get a placeholder video track at the frame rate of the recorder's timecode, so frame-based
//! features work for them too: playlists, subclips, markers and exports.

use std::path::Path;

use container::pcm_file::{Coding, PcmFile};
use container::pcm_tracks;
use container::recorder::RecorderMetadata;
use protocol::failure::Failure;
use protocol::media::FrameRate;
use protocol::media::probe::{
    AudioTrack, Found, Keyframes, Probe, Recording, SourceTimecode, VideoTrack,
};
use protocol::media::programme::Programme;
use protocol::media::timecode::Counting;

use super::notices::Notices;
use super::scan::{Kind, Scan};
use super::{Headers, audio, audio_check, recording};
use crate::decode::elements::is_audio_decodable;
use crate::source::check::{MAX_TRACKS, Refusal, check_time};
use crate::source::matroska_time;
use crate::source::plain_probe;
use crate::source::sample_reader::unreadable;

/// Frame rate of the placeholder video if the file specifies none.
const RATE: (u32, u32) = (25, 1);

/// Metadata of an audio-only file.
struct Facts {
    container: String,
    audio: Vec<AudioTrack>,
    duration_ns: u64,
    rate: Option<FrameRate>,
    timecode: Option<SourceTimecode>,
    reel: Option<(String, &'static str)>,
    recording: Recording,
}

/// Probes a WAV or AIFF file.
pub(super) fn of_pcm(file: &PcmFile, notices: Notices) -> Result<Probe, Failure> {
    if file.missing_bytes > 0 {
        let missing_bytes = file.missing_bytes;
        return Err(Refusal::Truncated { missing_bytes }
            .with_detail("samples extend past the end of the file"));
    }
    if file.samples() == 0 {
        return Err(Refusal::NoAudioSamples.into());
    }
    if file.format().is_none() {
        let name = match file.coding {
            Coding::Other(tag) => format!("format {tag:#x} in {}", file.container),
            coding => format!("{coding:?} in {}", file.container),
        };
        return Err(Refusal::UnsupportedAudioCodec { name }.into());
    }
    let metadata = RecorderMetadata::of(&file.bext, &file.ixml, file.sample_rate, file.channels);
    let audio = pcm_tracks::tracks(file, &metadata.channels);
    if audio.len() > MAX_TRACKS {
        return Err(Refusal::TooManyTracks { video: false }.into());
    }
    // Ignore frame rates that timecode cannot represent.
    let is_counted = |rate: &FrameRate| Counting::new(*rate, false).is_some();
    let rate = metadata.counting.map(|(rate, _)| rate).filter(is_counted);
    let facts = Facts {
        container: file.container.to_owned(),
        audio,
        duration_ns: file.duration_ns(),
        rate,
        timecode: metadata.timecode(rate.unwrap_or_else(default_rate), file.sample_rate),
        reel: metadata.reel,
        recording: metadata.recording,
    };
    facts.probe(notices)
}

/// Whether the file has audio but no video.
pub(super) fn is_audio_only(scan: &Scan, headers: &Headers) -> bool {
    if let Some(index) = &headers.index {
        return index.audio_only.is_some();
    }
    // Never treat MXF as audio-only, because `mxfdemux` can abort the process on files with a
    // single track.
    headers.container.name != "mxf"
        && scan.of_kind(Kind::Video).next().is_none()
        && scan.of_kind(Kind::Audio).next().is_some()
}

/// Probes any other audio-only file, using the results of the demuxer and parsers.
pub(super) fn of_streams(
    path: &Path,
    headers: Headers,
    scan: &Scan,
    mut notices: Notices,
) -> Result<Probe, Failure> {
    let index = headers.index.as_ref();
    let mut audio = audio::tracks(scan, index, &mut notices);
    let delays_ns = matroska_time::audio_delays_ns(path, headers.container.name, &audio);
    let delays_ns = delays_ns.map_err(|error| unreadable(&error))?;
    for (track, delay_ns) in audio.iter_mut().zip(delays_ns) {
        track.duration_ns = track.duration_ns.saturating_sub(delay_ns.into());
    }
    if !audio.iter().any(|track| is_audio_decodable(&track.codec)) {
        let name = audio.first().map(|track| track.codec.clone());
        let name = name.unwrap_or_default();
        return Err(Refusal::UnsupportedAudioCodec { name }.with_detail(path.display().to_string()));
    }
    // Refuse ADPCM in WAV files, because `wavparse` reports wrong timestamps for blocks of
    // compressed samples.
    let compressed = audio.iter().find(|track| track.codec.starts_with("adpcm"));
    if let Some(track) = compressed.filter(|_| headers.container.name == "wav") {
        let name = track.codec.clone();
        return Err(Refusal::UnsupportedAudioCodec { name }.into());
    }
    if scan.error.is_some() {
        notices.warn("The file is damaged. Only the readable part will play.");
    }
    let rate = index.and_then(|index| index.audio_only.as_ref()?.rate);
    let container = match (headers.container.demuxer, audio.first()) {
        // Only the parser can identify the format that follows the ID3 tags.
        ("parsebin", Some(track)) if track.codec != "mp2" && track.codec != "mp1" => {
            track.codec.clone()
        }
        _ => headers.container.name.to_owned(),
    };
    let first = scan.of_kind(Kind::Audio).next();
    let longest = audio.iter().map(|track| track.duration_ns).max();
    let untold = scan
        .of_kind(Kind::Audio)
        .map(|stream| stream.estimated_last_ns);
    let untold = untold.filter(|_| index.is_none()).max();
    let facts = Facts {
        container,
        duration_ns: longest.unwrap_or(0) + untold.unwrap_or(0),
        audio,
        rate,
        recording: first
            .map(|stream| recording::recording(index, stream, scan))
            .unwrap_or_default(),
        timecode: index.and_then(|index| index.timecode.clone()),
        reel: headers.index.and_then(|index| index.reel),
    };
    if facts.duration_ns == 0 {
        return Err(Refusal::NoAudioSamples.with_detail(scan.error.clone().unwrap_or_default()));
    }
    let mut probe = facts.probe(notices)?;
    if scan.is_rewritten {
        probe.found.programme = Programme::Rewritten;
    }
    audio_check::run(&path.to_string_lossy(), probe)
}

fn default_rate() -> FrameRate {
    FrameRate::new(RATE.0, RATE.1).expect("the rate is not zero")
}

impl Facts {
    fn probe(self, notices: Notices) -> Result<Probe, Failure> {
        let rate = self.rate.unwrap_or_else(default_rate);
        check_time(rate, self.duration_ns)?;
        let video = VideoTrack::plain(rate, self.duration_ns);
        let (reel, reel_source) = self.reel.unzip();
        Ok(Probe {
            found: Found {
                reel_source: reel_source.map(str::to_owned),
                keyframes: Keyframes::of(vec![0], video.frames),
                recording: self.recording,
                ..Default::default()
            },
            audio: self.audio,
            timecode: self.timecode,
            reel,
            notices: notices.all,
            warnings: notices.warnings,
            ..plain_probe(&self.container, video)
        })
    }
}
