//! Selects the rendered tracks that go into an MP4 file.

use std::sync::Arc;

use catalog::Catalog;
use catalog::editing::stringout::render::Rendered;
use catalog::editing::stringout::timeline::{Timeline, TimelineId};
use catalog::render::generation::Generation;
use container::mp4::remux::AAC_FRAME;
use media::hls::audio_sync::RecordingOffset;
use media::hls::concat::Concat;
use media::hls::names;
use node_storage::renditions::as_served;
use protocol::id::{BlobHash, VideoId};
use protocol::job::Unit;
use protocol::media::manifest::Manifest;
use protocol::media::timecode::Timecode;
use protocol::media::{FrameRate, Rendition, VideoCodec};
use protocol::subclip::Clock;

use crate::error::Error;
use crate::playback::{hls, hls_audio_sync, offline, timeline};
use crate::state::Api;
use crate::view::stringout::record_clock;

/// The content of a file, as far as the catalogue knows it.
#[derive(Debug)]
pub(super) enum Source {
    Timeline(Rendered, Option<Timecode>),
    Video {
        generation: Arc<Generation>,
        /// `None` for an audio file, whose placeholder video is left out.
        rendition: Option<String>,
        /// The generation of the synced recording, or else the video's own.
        audio: Arc<Generation>,
        timing: Timing,
    },
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Timing {
    pub(super) rate: FrameRate,
    pub(super) frames: u64,
    pub(super) timecode: Option<Timecode>,
    /// The sample at which the audio track starts; negative if it starts before the video.
    pub(super) audio_start: i64,
}

/// The stored segments of a file.
#[derive(Debug)]
pub(super) struct Tracks {
    pub(super) video: Option<Concat>,
    pub(super) audio: Option<Concat>,
    pub(super) timing: Timing,
}

impl Source {
    /// A string-out gets its record timecode, and a video or a subclip keeps its own.
    pub(super) fn of_timeline(api: &Api, timeline: &Timeline, rendered: Rendered) -> Self {
        let recipe = rendered.audio.stringout.as_deref();
        let timecode = api.catalog.read(|catalog| match timeline.id {
            TimelineId::Stringout(_) => recipe
                .filter(|recipe| recipe.has_timecode)
                .map(|_| record_clock(catalog, timeline).start()),
            TimelineId::Subclip(_) | TimelineId::Video(_) => {
                let source = timeline.sources().next()?;
                let probe = catalog.video(source.video)?.probe.as_deref()?;
                let first = source.conform.source.start;
                // A subclip of a video without a timecode still needs its position in that video.
                let clock = Clock::of(probe).filter(|_| probe.timecode.is_some() || first > 0)?;
                (probe.video.frame_rate == timeline.format.rate).then(|| clock.at(first))
            }
        });
        Self::Timeline(rendered, timecode)
    }

    /// Also returns the file's name without an extension.
    pub(super) fn of_video(
        catalog: &Catalog,
        id: VideoId,
        rendition: Option<&str>,
    ) -> Result<(Self, String), Error> {
        let video = catalog
            .video(id)
            .ok_or_else(|| Error::video_not_found(id))?;
        if !video.is_media() || video.probe.as_ref().is_some_and(|probe| probe.is_still()) {
            return Err(unavailable(
                "This file is not a video. Download the original instead.",
            ));
        }
        let unfinished = || {
            unavailable(if video.failure.is_some() {
                "This video has no MP4 file, because it could not be rendered."
            } else {
                "The MP4 file is available once the video is rendered. Try again when it is ready."
            })
        };
        let generation = video.published.or(video.building);
        let generation = generation
            .and_then(|id| catalog.generation(id))
            .map(|generation| as_served(catalog, generation))
            .filter(|it| video.published.is_some() || offline::is_whole(it))
            .ok_or_else(unfinished)?;
        let probe = catalog.probe_of(&generation).ok_or_else(unfinished)?;
        let rendition = Some(choose(&generation, rendition)?).filter(|_| !probe.is_audio());
        let rate = probe.video.frame_rate;
        // The timecode counts source frames, so it doesn't fit a rendition that skips some.
        let has_all_frames = rendition.is_some_and(|it| it.step() == 1);
        let timecode = probe.timecode.as_ref().filter(|_| has_all_frames);
        let synced = hls_audio_sync::used(catalog, id, generation.id);
        let audio = catalog.generation(synced.map_or(generation.id, |it| it.recording));
        let source = Self::Video {
            rendition: rendition.map(|it| it.name.clone()),
            audio: Arc::clone(audio.ok_or_else(unfinished)?),
            timing: Timing {
                rate,
                frames: probe.video.frames,
                timecode: timecode.and_then(|it| Timecode::parse(&it.text, rate).ok()),
                audio_start: synced.map_or(0, RecordingOffset::start),
            },
            generation,
        };
        Ok((source, video.stem()))
    }

    /// Identifies the content within this process.
    pub(super) fn key(&self) -> BlobHash {
        match self {
            Self::Timeline(rendered, timecode) => {
                BlobHash::of(format!("{} {timecode:?}", rendered.key).as_bytes())
            }
            Self::Video {
                generation,
                rendition,
                audio,
                timing,
            } => {
                // Until an offline render is published, its units can be replaced.
                let parts = (generation.id, generation.stage, rendition, audio.id, timing);
                BlobHash::of(format!("{parts:?}").as_bytes())
            }
        }
    }

    /// Reads the manifests.
    pub(super) async fn tracks(&self, api: &Api) -> Result<Tracks, Error> {
        match self {
            Self::Timeline(rendered, timecode) => {
                let index = timeline::index(api, rendered).await?;
                Ok(Tracks {
                    video: index.tracks.first().cloned(),
                    audio: index.tracks.iter().find(|it| it.is_audio()).cloned(),
                    timing: Timing {
                        rate: rendered.format.rate,
                        frames: rendered.frames,
                        timecode: *timecode,
                        audio_start: 0,
                    },
                })
            }
            Self::Video {
                generation,
                rendition,
                audio,
                timing,
            } => {
                let mut tracks = Tracks {
                    video: None,
                    audio: None,
                    timing: *timing,
                };
                if let Some(name) = rendition {
                    let pieces = units(api, generation, |it| matches!(it, Unit::Piece(_))).await?;
                    tracks.video = Some(timeline::concatenate(&pieces, name)?);
                }
                let pieces = units(api, audio, |it| matches!(it, Unit::Audio(_))).await?;
                // The first track is the default in playlists too.
                if let Some(track) = pieces.first().and_then(|(_, it)| it.tracks.first()) {
                    let mut audio = timeline::concatenate(&pieces, &track.name)?;
                    trim(&mut audio, &mut tracks.timing);
                    tracks.audio = Some(audio);
                }
                Ok(tracks)
            }
        }
    }
}

pub(super) fn unavailable(detail: impl Into<String>) -> Error {
    Error::conflict("mp4_unavailable", detail)
}

/// The complete rendition called `name`, or by default the largest in H.264.
fn choose<'a>(generation: &'a Generation, name: Option<&str>) -> Result<&'a Rendition, Error> {
    let is_match = |it: &Rendition| match name {
        Some(name) => it.name == name,
        None => it.codec == VideoCodec::H264,
    };
    let complete = generation.up_front();
    if let Some(rendition) = complete.iter().find(|it| is_match(it)) {
        return Ok(rendition);
    }
    let names: Vec<&str> = complete.iter().map(|it| it.name.as_str()).collect();
    let names = names.join(", ");
    Err(if generation.renditions.iter().any(is_match) {
        unavailable(format!(
            "This rendition is only rendered on demand. Download {names}, or render all renditions of the video first."
        ))
    } else {
        Error::bad_query(format!("The video has no such rendition. It has {names}."))
    })
}

/// The manifests of the selected units in order, each with the key prefix of its objects.
async fn units(
    api: &Api,
    generation: &Generation,
    is_match: fn(&Unit) -> bool,
) -> Result<Vec<(String, Manifest)>, Error> {
    let units: Vec<Unit> = generation.units.keys().copied().filter(is_match).collect();
    let manifests = hls::manifests(api, generation, &units).await?.into_values();
    let prefix = names::key(generation.video, generation.id, "");
    Ok(manifests.map(|it| (prefix.clone(), it)).collect())
}

/// Drops the segments that are neither audible nor pre-roll. A synced recording can be hours longer
/// than its video.
fn trim(audio: &mut Concat, timing: &mut Timing) {
    let samples = worker::jobs::audio::pipeline::samples(timing.rate.frame_to_ns(timing.frames));
    let start = timing.audio_start;
    audio.segments.retain(|segment| {
        start.saturating_add_unsigned(segment.ticks.end) > -i64::from(AAC_FRAME)
            && start.saturating_add_unsigned(segment.ticks.start) <= samples.cast_signed()
    });
    let skipped = audio.segments.first().map_or(0, |it| it.ticks.start);
    timing.audio_start = start.saturating_add_unsigned(skipped);
}
