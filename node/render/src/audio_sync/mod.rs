//! Looks for the videos of recordings: by timecode, and by what camera and recorder have heard.
//!
//! The leader does this. What it has found, and how far it came, is in the catalogue, so the next leader
//! goes on from there.

mod audio_cache;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use audio_sync::{Heard, Place};
use catalog::access::caller::Caller;
use catalog::editing::audio_sync::search::Search;
use catalog::editing::audio_sync::{
    AT_ONCE, FoundBy, FoundSound, SoundPlace, SyncedSoundCommand, timecode,
};
use catalog::{Catalog, Command};
use coordinator::raft::Handle;
use node_base::runtime::blocking;
use node_core::origin::Origin;
use protocol::cluster::format_level::{Level, Only};
use protocol::cluster::node_status::PauseReason;
use protocol::id::VideoId;
use protocol::media::probe::Probe;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use self::audio_cache::{Sound, Sounds};
use super::process;

/// Longest and shortest time between two looks at the catalogue.
const TICK: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_secs(2);
/// Time until a failed search is repeated.
const RETRY: Duration = Duration::from_mins(5);
/// Clocks that were set together differ by less: a timecode farther from what was heard is a doubt.
const CLOCKS_APART_NS: u64 = 5_000_000_000;

/// The service that looks for the videos of recordings.
#[derive(Debug)]
pub struct Service {
    catalog: Handle,
    sounds: Sounds,
    /// Why this node must not render now.
    rest: watch::Receiver<Option<PauseReason>>,
    /// By recording, the last video up to which nothing was left to compare.
    seen: BTreeMap<VideoId, VideoId>,
    /// Recordings and videos that were compared while others were still on their way.
    compared: BTreeSet<(VideoId, VideoId)>,
    /// Recordings whose search failed, and when it is repeated.
    failed: BTreeMap<VideoId, Instant>,
}

/// A recording or a video, as far as the comparison needs it.
#[derive(Debug, Clone)]
struct Film {
    id: VideoId,
    probe: Box<Probe>,
    generation: std::sync::Arc<catalog::render::generation::Generation>,
}

impl Service {
    /// # Errors
    /// The thread that starts workers cannot be created.
    pub fn new(
        options: &super::Options,
        catalog: Handle,
        origin: Origin,
    ) -> Result<Self, process::Error> {
        Ok(Self {
            catalog,
            sounds: Sounds::new(options, origin)?,
            rest: options.rest.clone(),
            seen: BTreeMap::new(),
            compared: BTreeSet::new(),
            failed: BTreeMap::new(),
        })
    }

    pub async fn run(mut self, shutdown: CancellationToken) {
        let mut changes = self.catalog.changes();
        loop {
            changes.mark_unchanged();
            let round = async {
                self.search_all().await;
                tokio::time::sleep(PAUSE).await;
                if let Ok(Err(_)) = tokio::time::timeout(TICK, changes.changed()).await {
                    std::future::pending::<()>().await;
                }
            };
            if shutdown.run_until_cancelled(round).await.is_none() {
                return;
            }
        }
    }

    /// Whether this node has to search now.
    fn is_on(&self) -> bool {
        let is_stored = self.catalog.read(Catalog::level) > Level::FIRST;
        is_stored && self.catalog.is_leader() && self.rest.borrow().is_none()
    }

    async fn search_all(&mut self) {
        if !self.is_on() {
            return;
        }
        let searches: Vec<Search> = self
            .catalog
            .read(|catalog| catalog.sound_searches(&self.seen).collect());
        for search in searches {
            let recording = search.recording;
            if self
                .failed
                .get(&recording)
                .is_some_and(|at| *at > Instant::now())
            {
                continue;
            }
            self.failed.remove(&recording);
            if !self.is_on() {
                return;
            }
            if let Err(error) = self.search(search).await {
                warn!(%recording, error = %format!("{error:#}"), "cannot look for the videos of a recording yet");
                self.failed.insert(recording, Instant::now() + RETRY);
            }
        }
    }

    async fn search(&mut self, search: Search) -> anyhow::Result<()> {
        let Search {
            recording,
            videos,
            until,
        } = search;
        let is_new = |video: &VideoId| !self.compared.contains(&(recording, *video));
        let videos: Vec<VideoId> = videos.into_iter().filter(is_new).collect();
        let Some(sound) = self.film(recording) else {
            return Ok(());
        };
        let mut places = Vec::new();
        for video in &videos {
            let Some(pictures) = self.film(*video) else {
                continue;
            };
            places.extend(self.compare(&sound, &pictures).await?);
        }
        if !videos.is_empty() {
            let (found, sure) = (
                places.len(),
                places.iter().filter(|place| place.is_sure).count(),
            );
            self.tell(recording, until, places).await?;
            info!(%recording, compared = videos.len(), found, sure, "looked for the videos of a recording");
        }
        self.compared
            .extend(videos.iter().map(|video| (recording, *video)));
        self.compared
            .retain(|(one, video)| *one != recording || *video > until);
        self.seen.insert(recording, until);
        Ok(())
    }

    async fn tell(
        &self,
        recording: VideoId,
        until: VideoId,
        places: Vec<SoundPlace>,
    ) -> anyhow::Result<()> {
        let mut parts = places.chunks(AT_ONCE).peekable();
        loop {
            let places = parts.next().unwrap_or_default().to_vec();
            let is_last = parts.peek().is_none();
            let found = SyncedSoundCommand::Found(FoundSound {
                recording,
                // A leader that dies in between leaves the rest to the next one.
                until: if is_last { until } else { VideoId::LEAST },
                places,
            });
            self.catalog
                .propose(Caller::Node, Command::SyncedSound(Only(found)))
                .await?;
            if is_last {
                return Ok(());
            }
        }
    }

    fn film(&self, id: VideoId) -> Option<Film> {
        self.catalog.read(|catalog| {
            let video = catalog.video(id)?;
            Some(Film {
                id,
                probe: video.probe.clone()?,
                generation: std::sync::Arc::clone(catalog.generation(video.published?)?),
            })
        })
    }

    async fn compare(
        &mut self,
        recording: &Film,
        video: &Film,
    ) -> anyhow::Result<Option<SoundPlace>> {
        let by_timecode = timecode::start(&recording.probe, &video.probe);
        let heard = match self.sounds.of(&recording.generation).await? {
            Some(sound) => match self.sounds.of(&video.generation).await? {
                Some(pictures) => listen(sound, pictures).await?,
                None => None,
            },
            None => None,
        };
        let found = answer(by_timecode, heard.as_ref());
        Ok(found.map(|(start_ns, found_by, is_sure)| SoundPlace {
            video: video.id,
            start_ns,
            found_by,
            is_sure,
        }))
    }
}

/// Where the recording begins in the video, by what both have heard.
async fn listen(
    recording: std::sync::Arc<Sound>,
    video: std::sync::Arc<Sound>,
) -> std::io::Result<Option<Place>> {
    let compare = move || {
        let mut best: Option<Place> = None;
        for candidate in audio_sync::places(&recording.bands, &video.bands) {
            let excerpts = audio_sync::excerpts(&recording.bands, &video.bands, &candidate);
            let heard = excerpts.into_iter().map(|excerpt| {
                Ok(Heard {
                    recording: recording.read(excerpt.recording.clone())?,
                    video: video.read(excerpt.video.clone())?,
                    excerpt,
                })
            });
            let heard: Vec<Heard> = heard.collect::<std::io::Result<_>>()?;
            let place = audio_sync::check(&candidate, &heard);
            if place.as_ref().is_some_and(|place| place.is_sure) {
                return Ok(place);
            }
            best = best.or(place);
        }
        Ok(best)
    };
    blocking(compare).await
}

/// Joins what the timecode says with what was heard. What was heard is exact to the sample, so it decides
/// about the place; a timecode that contradicts it leaves a doubt.
fn answer(by_timecode: Option<i64>, heard: Option<&Place>) -> Option<(i64, FoundBy, bool)> {
    let heard = heard.map(|place| (start_ns(place), place.is_sure));
    match (by_timecode, heard) {
        (Some(clock), Some((start, true))) => {
            let agrees = clock.abs_diff(start) <= CLOCKS_APART_NS;
            Some((start, FoundBy::Listening, agrees))
        }
        // The camera may have recorded no sound, or only wind.
        (Some(clock), _) => Some((clock, FoundBy::Timecode, true)),
        (None, Some((start, is_sure))) => Some((start, FoundBy::Listening, is_sure)),
        (None, None) => None,
    }
}

/// Where the recording begins on the timeline of the video.
fn start_ns(place: &Place) -> i64 {
    let ns = -i128::from(place.start) * 1_000_000_000 / i128::from(audio_sync::RATE);
    i64::try_from(ns).unwrap_or(0)
}

#[cfg(test)]
mod tests;
