//! Audio sync: matches audio recordings to videos by timecode and by waveform.
//!
//! This runs on the leader. Matches and progress are stored in the catalogue, so the next leader
//! resumes where this one stopped.

mod audio_cache;

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::time::Duration;

use audio_sync::{Alignment, ExcerptSamples};
use catalog::access::caller::Caller;
use catalog::editing::audio_sync::conflict::{self, Conflict};
use catalog::editing::audio_sync::search::Search;
use catalog::editing::audio_sync::{
    AT_ONCE, AudioMatch, AudioMatches, AudioSyncCommand, FoundBy, timecode,
};
use catalog::{Catalog, Command};
use coordinator::raft::Handle;
use coordinator::raft::leader_task::{self, LeaderTask, Next};
use node_base::runtime::blocking;
use node_storage::origin;
use protocol::cluster::node_status::PauseReason;
use protocol::id::{ProjectId, VideoId};
use protocol::media::probe::Probe;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use self::audio_cache::{AudioCache, DecodedAudio};

/// Maximum and minimum interval between polls of the catalogue.
const TICK: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_millis(50);
/// Limits the rate of commits while videos arrive, each of which is compared with every recording.
const PAUSE_PER_REPORT: Duration = Duration::from_millis(40);
/// Delay before a failed search is retried.
const RETRY: Duration = Duration::from_mins(5);
/// Maximum expected difference between synchronised clocks. A waveform match that is further than
/// this from the timecode is marked as uncertain.
const CLOCKS_APART_NS: u64 = 5_000_000_000;

/// The service that matches recordings to videos.
#[derive(Debug)]
pub struct Service {
    catalog: Handle,
    audio_cache: AudioCache,
    /// Why rendering is paused on this node, if it is.
    rest: watch::Receiver<Option<PauseReason>>,
    /// For each recording, the video id up to which all comparisons are done.
    seen: BTreeMap<VideoId, VideoId>,
    /// Pairs of recording and video that were compared while earlier videos were not ready yet.
    compared: BTreeSet<(VideoId, VideoId)>,
    /// Recordings whose search failed, and when to retry.
    failed: BTreeMap<VideoId, Instant>,
    /// The project of each recent video and recording at the last poll.
    projects: BTreeMap<VideoId, ProjectId>,
    /// Videos and recordings that still have to be compared in their new project.
    moved: BTreeSet<VideoId>,
    /// How long the last poll took to read the recent videos.
    scan_time: Duration,
    /// Number of recordings whose results the last poll committed.
    reports: u32,
}

/// The data about a recording or a video that the comparison needs.
#[derive(Debug, Clone)]
struct Asset {
    id: VideoId,
    probe: Box<Probe>,
    /// Name of its camera card.
    card: Option<String>,
    generation: std::sync::Arc<catalog::render::generation::Generation>,
}

impl LeaderTask for Service {
    type Error = Infallible;
    const NAME: &'static str = "audio sync";

    fn next(&self, _: &Handle) -> Next {
        // After a migration, the whole library is recent.
        let pause = (self.scan_time * 200).max(PAUSE_PER_REPORT * self.reports);
        Next::OnChange {
            pause: pause.clamp(PAUSE, TICK),
            within: TICK,
        }
    }

    async fn step(&mut self, _: &Handle) -> Result<(), Infallible> {
        self.search_all().await;
        Ok(())
    }
}

impl Service {
    pub fn new(options: &super::Options, catalog: Handle, origin: origin::Handle) -> Self {
        Self {
            catalog,
            audio_cache: AudioCache::new(options, origin),
            rest: options.rest.clone(),
            seen: BTreeMap::new(),
            compared: BTreeSet::new(),
            failed: BTreeMap::new(),
            projects: BTreeMap::new(),
            moved: BTreeSet::new(),
            scan_time: Duration::ZERO,
            reports: 0,
        }
    }

    pub async fn run(self, shutdown: CancellationToken) {
        leader_task::run(self.catalog.clone(), self, shutdown).await;
    }

    /// Whether this node should run searches now.
    fn is_on(&self) -> bool {
        self.catalog.is_leader() && self.rest.borrow().is_none()
    }

    fn detect_moves(&mut self) {
        let projects = self.catalog.read(Catalog::audio_search_projects);
        for (video, project) in &projects {
            if self.projects.get(video).is_some_and(|old| old != project) {
                self.moved.insert(*video);
            }
        }
        self.projects = projects;
    }

    async fn search_all(&mut self) {
        let began = Instant::now();
        self.reports = 0;
        self.detect_moves();
        if !self.is_on() {
            return;
        }
        let searches = self.catalog.read(|catalog| {
            let mut searches = catalog.audio_searches_after_move(&self.moved);
            searches.extend(catalog.audio_searches(&self.seen));
            searches
        });
        self.scan_time = began.elapsed();

        let mut is_complete = true;
        for search in searches {
            let recording = search.recording;
            if self
                .failed
                .get(&recording)
                .is_some_and(|at| *at > Instant::now())
            {
                is_complete = false;
                continue;
            }
            self.failed.remove(&recording);
            if !self.is_on() {
                return;
            }
            if let Err(error) = self.search(search).await {
                warn!(%recording, error = %format!("{error:#}"), "cannot match an audio recording to videos yet");
                self.failed.insert(recording, Instant::now() + RETRY);
                is_complete = false;
            }
        }
        if is_complete {
            self.moved.clear();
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
        let Some(audio) = self.asset(recording) else {
            return Ok(());
        };
        let mut matches = Vec::new();
        for video in &videos {
            let Some(video_side) = self.asset(*video) else {
                continue;
            };
            matches.extend(self.compare(&audio, &video_side).await?);
        }
        if !videos.is_empty() {
            let (found, sure) = (
                matches.len(),
                matches.iter().filter(|it| it.is_sure).count(),
            );
            self.report_matches(recording, until, matches).await?;
            self.reports += 1;
            info!(%recording, compared = videos.len(), found, sure, "finished matching an audio recording to videos");
        }
        self.compared
            .extend(videos.iter().map(|video| (recording, *video)));
        self.compared
            .retain(|(one, video)| *one != recording || *video > until);
        let seen = self.seen.entry(recording).or_insert(until);
        *seen = until.max(*seen);
        Ok(())
    }

    async fn report_matches(
        &self,
        recording: VideoId,
        until: VideoId,
        matches: Vec<AudioMatch>,
    ) -> anyhow::Result<()> {
        let mut parts = matches.chunks(AT_ONCE).peekable();
        loop {
            let matches = parts.next().unwrap_or_default().to_vec();
            let is_last = parts.peek().is_none();
            let found = AudioSyncCommand::Found(AudioMatches {
                recording,
                // Only the last batch advances the cursor, so if this leader fails partway, the
                // next one resumes the search.
                until: if is_last { until } else { VideoId::LEAST },
                matches,
            });
            self.catalog
                .propose(Caller::Node, Command::SyncedAudio(found))
                .await?;
            if is_last {
                return Ok(());
            }
        }
    }

    fn asset(&self, id: VideoId) -> Option<Asset> {
        self.catalog.read(|catalog| {
            let video = catalog.video(id)?;
            let card = video.slots.first().and_then(|slot| catalog.card(slot.card));
            Some(Asset {
                id,
                card: card.map(|card| card.name.clone()),
                probe: video.probe.clone()?,
                generation: std::sync::Arc::clone(catalog.generation(video.published?)?),
            })
        })
    }

    async fn compare(
        &mut self,
        recording: &Asset,
        video: &Asset,
    ) -> anyhow::Result<Option<AudioMatch>> {
        let by_timecode = timecode::start(&recording.probe, &video.probe);
        let heard = match self.audio_cache.of(&recording.generation).await? {
            Some(audio) => match self.audio_cache.of(&video.generation).await? {
                Some(video_side) => match_waveforms(audio, video_side).await?,
                None => None,
            },
            None => None,
        };
        let Some((start_ns, found_by, certainty)) = combine_matches(by_timecode, heard.as_ref())
        else {
            return Ok(None);
        };
        let card = video.card.as_deref();
        let conflict = conflict::find(&recording.probe, &video.probe, card, start_ns)
            .or_else(|| (certainty == Certainty::Contradicted).then_some(Conflict::Offset));
        Ok(Some(AudioMatch {
            video: video.id,
            start_ns,
            found_by,
            is_sure: certainty == Certainty::Sure && conflict.is_none(),
            conflict,
        }))
    }
}

/// Finds the offset between a recording and a video by comparing their waveforms.
async fn match_waveforms(
    recording: std::sync::Arc<DecodedAudio>,
    video: std::sync::Arc<DecodedAudio>,
) -> std::io::Result<Option<Alignment>> {
    let compare = move || {
        let mut best: Option<Alignment> = None;
        for candidate in audio_sync::find_candidates(&recording.bands, &video.bands) {
            let excerpts = audio_sync::excerpts(&recording.bands, &video.bands, &candidate);
            let heard = excerpts.into_iter().map(|excerpt| {
                Ok(ExcerptSamples {
                    recording: recording.read(excerpt.recording.clone())?,
                    video: video.read(excerpt.video.clone())?,
                    excerpt,
                })
            });
            let heard: Vec<ExcerptSamples> = heard.collect::<std::io::Result<_>>()?;
            let alignment = audio_sync::check(&candidate, &heard);
            if alignment
                .as_ref()
                .is_some_and(|alignment| alignment.is_sure)
            {
                return Ok(alignment);
            }
            best = best.or(alignment);
        }
        Ok(best)
    };
    blocking(compare).await
}

/// How well the timecode and the waveform support a match.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Certainty {
    Sure,
    /// There is only a partial waveform match.
    Weak,
    /// They give different offsets.
    Contradicted,
}

/// Combines the timecode match with the waveform match. A confident waveform match is
/// sample-accurate, so it determines the offset.
fn combine_matches(
    by_timecode: Option<i64>,
    heard: Option<&Alignment>,
) -> Option<(i64, FoundBy, Certainty)> {
    let heard = heard.map(|alignment| (start_ns(alignment), alignment.is_sure));
    let certainty = match (by_timecode, heard) {
        (Some(clock), Some((start, _))) if clock.abs_diff(start) > CLOCKS_APART_NS => {
            Certainty::Contradicted
        }
        (None, Some((_, false))) => Certainty::Weak,
        // A missing waveform match contradicts nothing. The camera may have recorded no audio, or
        // only wind noise.
        _ => Certainty::Sure,
    };
    match (by_timecode, heard) {
        (_, Some((start, true))) | (None, Some((start, false))) => {
            Some((start, FoundBy::Waveform, certainty))
        }
        (Some(clock), _) => Some((clock, FoundBy::Timecode, certainty)),
        (None, None) => None,
    }
}

/// Where the recording begins on the timeline of the video.
fn start_ns(alignment: &Alignment) -> i64 {
    let ns = -i128::from(alignment.start) * 1_000_000_000 / i128::from(audio_sync::RATE);
    i64::try_from(ns).unwrap_or(0)
}

#[cfg(test)]
mod tests;
