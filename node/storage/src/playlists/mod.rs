//! Pure: writes the playlists of a generation, complete or still being rendered.
//!
//! While a generation is rendered, its playable part is the run of pieces up to the first missing
//! one. The catalogue records which units are in the origin, so every file in a playlist exists.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;

use catalog::Catalog;
use catalog::render::generation::{Generation, Stage, UnitState};
use media::hls::playlist::{
    self, Captions, Ending, Lists, PendingRendition, Planned, Rendition, Variants,
};
use media::hls::{names, scrub, subtitles};
use protocol::job::Unit;
use protocol::media::manifest::Manifest;
use protocol::media::{FrameRate, Rendition as Rung, SHORTEST_SEGMENT_MS, SUBTITLE_SEGMENT_MS};

/// Audio is cut at the AAC frame nearest to a video cut, so an audio segment may be one AAC frame
/// longer than the video segment: 1024 samples at 48 kHz.
const AUDIO_OVERHANG_NS: u64 = 21_333_334;

/// The units that are playable now; none until the first piece and its audio are published.
pub fn playable(generation: &Generation) -> Vec<Unit> {
    let published = |unit: &Unit| is_published(generation, *unit);
    if generation.stage == Stage::Retired || !generation.has_playlists() {
        return Vec::new();
    }
    let (audio, heard) = published_audio(generation);
    let pieces: Vec<Unit> = (0..)
        .zip(&generation.pieces)
        .take_while(|(_, range)| range.end <= heard)
        .map(|(number, _)| Unit::Piece(number))
        .take_while(published)
        .collect();
    if pieces.is_empty() {
        return pieces;
    }
    // Subtitles are optional: playback starts without them if they are not ready.
    let subtitles = Some(Unit::Subtitles).filter(&published);
    pieces.into_iter().chain(audio).chain(subtitles).collect()
}

/// Whether an update of its image sequence has replaced `generation`. Unlike other retired
/// generations, it stays playable until its files are removed a few minutes later.
pub fn is_replaced(catalog: &Catalog, generation: &Generation) -> bool {
    generation.stage == Stage::Retired
        && generation.has_playlists()
        && catalog
            .original(generation.video)
            .is_some_and(|video| video.sequence().is_some())
}

/// Whether the final playlists of `generation` are served.
pub fn is_finished(catalog: &Catalog, generation: &Generation) -> bool {
    (generation.stage == Stage::Published && generation.has_playlists())
        || (is_replaced(catalog, generation) && generation.is_whole())
}

/// The audio units that are published without a gap from the first frame, and the frame at which
/// they end.
pub fn published_audio(generation: &Generation) -> (Vec<Unit>, u64) {
    let pieces = (0..).zip(&generation.audio);
    let pieces = pieces.map(|(number, range)| (Unit::Audio(number), range.end));
    let pieces = pieces.take_while(|(unit, _)| is_published(generation, *unit));
    let (units, ends): (Vec<Unit>, Vec<u64>) = pieces.unzip();
    // Without audio, only the video limits playback.
    let silent = if generation.audio.is_empty() {
        u64::MAX
    } else {
        0
    };
    (units, ends.last().copied().unwrap_or(silent))
}

/// Whether `unit` is in the origin.
pub fn is_published(generation: &Generation, unit: Unit) -> bool {
    let state = generation.units.get(&unit);
    matches!(state, Some(UnitState::Published { .. }))
}

/// Whether the waveform is available; it needs all audio pieces.
pub fn has_waveform(generation: &Generation) -> bool {
    !generation.audio.is_empty() && published_audio(generation).0.len() == generation.audio.len()
}

/// Names and texts of all playlists, the multivariant playlist last, from the manifests of all
/// units.
///
/// # Errors
/// The units are inconsistent.
pub fn whole(
    generation: &Generation,
    manifests: &BTreeMap<Unit, Manifest>,
) -> Result<Vec<(String, String)>, playlist::Error> {
    if !generation.has_playlists() {
        return Ok(Vec::new());
    }
    write(generation, manifests, None)
}

/// The information about a video that is available before it is fully rendered.
#[derive(Debug, Clone, Copy)]
pub struct Building {
    /// Average bit rate of the source video, and so of its passthrough rendition.
    pub source_kbps: u32,
}

impl Building {
    pub fn of(catalog: &Catalog, generation: &Generation) -> Self {
        let probe = catalog.probe_of(generation);
        Self {
            source_kbps: probe.map_or(0, |probe| probe.web.kbps),
        }
    }

    /// Returns the planned bit rates, with `pending` as the renditions that have no segment yet.
    /// `rate` is the frame rate of the source.
    pub fn planned<'a>(
        self,
        generation: &Generation,
        pending: impl Iterator<Item = &'a Rung>,
        rate: FrameRate,
    ) -> Planned {
        let kbps = |(index, rung): (usize, &Rung)| match index {
            0 if generation.keeps_top() => (rung.name.clone(), u64::from(self.source_kbps) * 1000),
            _ => (rung.name.clone(), u64::from(rung.video_kbps) * 1000),
        };
        let awaited = |rung: &Rung| PendingRendition {
            name: rung.name.clone(),
            resolution: rung.resolution,
            frame_rate: rung.frame_rate(rate),
            codec: rung.codec,
        };
        Planned {
            videos: generation.renditions.iter().enumerate().map(kbps).collect(),
            audio: u64::from(generation.audio_kbps) * 1000,
            awaited: pending.map(awaited).collect(),
        }
    }
}

/// Like [`whole`], but writes growing playlists from the manifests of the units in [`playable`].
///
/// # Errors
/// The units are inconsistent.
pub fn growing(
    generation: &Generation,
    manifests: &BTreeMap<Unit, Manifest>,
    building: Building,
) -> Result<Vec<(String, String)>, playlist::Error> {
    write(generation, manifests, Some(building))
}

/// Duration of the longest segment in whole seconds, computed before any segment exists, because it
/// must not change while a playlist grows (RFC 8216, 4.3.3.1).
pub fn target_duration(generation: &Generation, rate: FrameRate) -> u64 {
    let frames = generation.pieces.last().map_or(0, |piece| piece.end);
    let segment = u64::from(generation.segment_frames.max(1));
    let longest = if generation.keeps_top() {
        let ends = generation.cuts.iter().skip(1).chain([&frames]);
        let lengths = generation.cuts.iter().zip(ends).map(|(a, b)| b - a);
        lengths.max().unwrap_or(0)
    } else {
        match (frames / segment, frames % segment) {
            (0, _) => frames,
            // A short tail is merged into the segment before it.
            (_, tail) if tail < rate.frames_in_ms(SHORTEST_SEGMENT_MS) => segment + tail,
            _ => segment,
        }
    };
    let mut longest_ns = rate.frame_to_ns(longest);
    if !generation.audio.is_empty() {
        longest_ns += AUDIO_OVERHANG_NS;
    }
    if generation.has_subtitles {
        let all_ns = rate.frame_to_ns(frames);
        longest_ns = longest_ns.max(all_ns.min(SUBTITLE_SEGMENT_MS * 1_000_000));
    }
    ((longest_ns + 500_000_000) / 1_000_000_000).max(1)
}

/// The frame rate of the source, given a rendition whose own rate may be reduced.
fn source_rate(generation: &Generation, video: &Rendition<'_>) -> Option<FrameRate> {
    let mut rungs = generation.renditions.iter();
    let step = rungs.find(|rung| rung.name == video.name())?.step();
    let rate = video.frame_rate()?;
    FrameRate::new(rate.num().checked_mul(step)?, rate.den())
}

fn write(
    generation: &Generation,
    manifests: &BTreeMap<Unit, Manifest>,
    building: Option<Building>,
) -> Result<Vec<(String, String)>, playlist::Error> {
    // Units are ordered by piece number, which is the order of presentation.
    let pieces = || {
        let is_piece = |unit: &Unit| matches!(unit, Unit::Piece(_));
        let pieces = manifests.iter().filter(move |(unit, _)| is_piece(unit));
        pieces.map(|(_, manifest)| manifest)
    };
    let mut videos = Vec::new();
    for rendition in generation.up_front() {
        let mut parts = Vec::new();
        let has_begun = pieces().any(|piece| {
            let mut tracks = piece.tracks.iter();
            tracks.any(|track| track.name == rendition.name)
        });
        if !has_begun && building.is_some() {
            continue;
        }
        for piece in pieces() {
            let mut tracks = piece.tracks.iter();
            let part = tracks.find(|track| track.name == rendition.name);
            parts.push(part.ok_or_else(|| playlist::Error::Differ {
                track: rendition.name.clone(),
                what: "their renditions",
            })?);
        }
        videos.push(Rendition::join(parts)?);
    }
    let audio = playlist::audio(manifests)
        .into_iter()
        .map(Rendition::join)
        .collect::<Result<Vec<_>, _>>()?;
    let first = videos.first().ok_or(playlist::Error::Empty)?;
    let listed_ns = first.duration_ns();
    let rate = source_rate(generation, first);
    let planned_s = rate.map(|rate| target_duration(generation, rate));
    let longest = videos.iter().chain(&audio).map(Rendition::longest_s);
    let lists = Lists {
        target_s: longest.chain(planned_s).max().unwrap_or(1),
        ending: match building {
            None => Ending::Grown,
            // Keep the audio playlist open even if it is ahead of the video, because players treat
            // a playlist with an end tag as complete.
            Some(_) => Ending::Open { listed_ns },
        },
    };
    let mut texts = Vec::new();
    for rendition in videos.iter().chain(&audio) {
        let name = names::media_playlist(rendition.name());
        texts.push((name, playlist::media(rendition, lists)));
    }
    for rendition in &videos {
        if let Some(text) = playlist::iframes(rendition, lists) {
            texts.push((names::iframe_playlist(rendition.name()), text));
        }
    }
    texts.extend(scrub::indexes(manifests, listed_ns));
    let texted = manifests.get(&Unit::Subtitles);
    let texted = texted.map_or(&[][..], |manifest| &manifest.subtitles);
    for track in texted {
        let name = names::media_playlist(&track.name);
        texts.push((name, subtitles::playlist(track, lists)));
    }
    let captions = playlist::captions(manifests);
    let pending = generation.up_front().iter();
    let pending = pending.filter(|rung| videos.iter().all(|video| video.name() != rung.name));
    let planned = building
        .zip(rate)
        .map(|(building, rate)| building.planned(generation, pending, rate));
    let master = playlist::multivariant(&Variants {
        videos: &videos,
        audio: &audio,
        texts: texted,
        captions: match building {
            Some(_) => Captions::Unknown,
            None => Captions::Known(&captions),
        },
        target_s: lists.target_s,
        planned: &planned.unwrap_or_default(),
    })?;
    texts.push((names::MASTER.to_owned(), master));
    Ok(texts)
}

#[cfg(test)]
mod tests;
