//! Pure: predicts the work that has no job yet: the renditions of unprobed videos, and the proxies that
//! rules will queue.

use std::collections::{BTreeMap, BTreeSet};

use protocol::cluster::throughput::{Product, SourceKind};
use protocol::file::Output;
use protocol::id::{JobId, ProjectId};
use protocol::job::{Priority, Unit};
use protocol::time::Timestamp;

use super::Subject;
use super::cost::{JobType, scale};
use crate::Catalog;
use crate::editing::proxy_rule::Rule;
use crate::editing::stringout::timeline::hash;
use crate::library::video::{Status, Video};
use crate::render::generation::Generation;
use crate::render::job::{Class, Job, Kind, Work};
use crate::render::scheduler::estimate::{self, Workload};
use crate::render::scheduler::view::WaitingJob;

/// Assumed until a video of the project has been probed. 1080p25 at 50 Mbit/s has as many.
const PIXELS_PER_BYTE: u64 = 8;
/// The assumed size of a piece of a ladder.
const PIECE_MEGAPIXELS: u64 = 1000;
/// The same for a proxy, which is one job up to about a minute of 1080p.
const PROXY_PIECE_MEGAPIXELS: u64 = 3000;
/// Maximum number of pieces of one file.
const PIECES_MAX: u64 = 256;
/// The more videos are expected, the fewer pieces each has, so that their total stays near this.
const ALL_PIECES_MAX: u64 = 2000;
/// Maximum number of probed videos for which proxies are predicted.
const DUE_MAX: usize = 1000;

/// A render that has no job yet.
pub(super) struct Expected {
    pub subject: Subject,
    pub job_type: JobType,
    /// Describes each of its pieces.
    pub job: WaitingJob,
    pub pieces: u64,
}

pub(super) struct Predictor<'a> {
    catalog: &'a Catalog,
    now: Timestamp,
    /// The unprobed videos of a project are assumed to resemble the one that was probed last.
    examples: BTreeMap<ProjectId, Example<'a>>,
}

/// A probed video.
struct Example<'a> {
    video: &'a Video,
    ladder: &'a Generation,
    source: SourceKind,
    source_megapixels: u64,
    ladder_megapixels: u64,
}

impl<'a> Predictor<'a> {
    /// `finished` has the most recently finished jobs first.
    pub(super) fn new(catalog: &'a Catalog, finished: &[&Job], now: Timestamp) -> Self {
        let mut examples = BTreeMap::new();
        for job in finished.iter().filter(|job| job.kind == Kind::Probe) {
            if let Some(video) = catalog.media_file(job.video)
                && !examples.contains_key(&video.project)
                && let Some(example) = Example::of(catalog, video)
            {
                examples.insert(video.project, example);
            }
        }
        Self {
            catalog,
            now,
            examples,
        }
    }

    /// The renders that will follow `probe`.
    pub(super) fn after_probe(&self, probe: &Job) -> Vec<Expected> {
        let video = self.catalog.media_file(probe.video);
        let Some(video) = video.filter(|video| video.probe.is_none()) else {
            return Vec::new();
        };
        let example = self.examples.get(&video.project);
        let source = example.map(|example| &example.source);
        let assumed = scale(video.size_bytes, PIXELS_PER_BYTE, 1_000_000);
        let (source_megapixels, ladder_megapixels) = example.map_or((assumed, assumed), |it| {
            let scaled = |megapixels| scale(megapixels, video.size_bytes, it.video.size_bytes);
            (scaled(it.source_megapixels), scaled(it.ladder_megapixels))
        });
        let videos = self.catalog.count_of_videos(Status::Probing);

        let mut ladder = self.render(video, None, source, ladder_megapixels, videos);
        ladder.job.priority = probe.priority;
        let rules = self.catalog.rules();
        let rules = rules.filter(|rule| self.is_likely(rule, video, example));
        let proxies = rules.map(|rule| {
            if !example.is_some_and(|it| self.shares_decode(rule, it.ladder, probe.priority)) {
                return self.render(video, Some(rule), source, source_megapixels, videos);
            }
            // The observed times of the ladders include these proxies.
            let mut proxy = self.render(video, Some(rule), source, 0, videos);
            proxy.job.priority = probe.priority;
            proxy
        });
        proxies.chain([ladder]).collect()
    }

    fn shares_decode(&self, rule: &Rule, ladder: &Generation, priority: Priority) -> bool {
        let (catalog, priority) = (self.catalog, rule.priority.cmp(&priority));
        let preset = catalog.preset(&rule.preset);
        preset.is_some_and(|preset| catalog.suits_ladder(ladder, &preset, priority))
    }

    /// The proxies that rules will queue for probed videos, once the queue is short enough.
    pub(super) fn due_proxies(&self) -> Vec<Expected> {
        let due = self.catalog.due_proxies(DUE_MAX);
        let videos = due.len() as u64;

        let renders = due.into_iter().filter_map(|(rule, video)| {
            let source = SourceKind::of(&video.probe.as_deref()?.video);
            let megapixels = source_megapixels(video)?;
            Some(self.render(video, Some(rule), Some(&source), megapixels, videos))
        });
        renders.collect()
    }

    /// Whether `rule` will probably match an unprobed video. Most filters need the probe, so a rule
    /// with filters counts if it has matched the example.
    fn is_likely(&self, rule: &Rule, video: &Video, example: Option<&Example<'_>>) -> bool {
        let project = self.catalog.project(video.project);
        let is_restricted = project.is_some_and(|project| project.is_restricted);

        rule.is_on
            && rule
                .project
                .map_or(!is_restricted, |id| id == video.project)
            && rule.since.is_none_or(|since| since <= video.created_at)
            && (rule.filter.is_empty()
                || example.is_some_and(|example| example.video.rules.contains_key(&rule.id)))
    }

    /// The proxy of `rule`, or else the ladder, for one of `videos` videos.
    fn render(
        &self,
        video: &Video,
        rule: Option<&Rule>,
        source: Option<&SourceKind>,
        megapixels: u64,
        videos: u64,
    ) -> Expected {
        let pieces_max = (ALL_PIECES_MAX / videos.max(1)).clamp(1, PIECES_MAX);
        let (subject, work, product, pieces) = match rule {
            Some(rule) => {
                let machines = self.catalog.members().take(2).count();
                let pieces = if machines > 1 {
                    megapixels / PROXY_PIECE_MEGAPIXELS
                } else {
                    1
                };
                let subject = Subject::Proxy(video.id, rule.id);
                (subject, Work::Proxy, Product::Proxy, pieces)
            }
            None => (
                Subject::Playback(video.id),
                Work::Piece,
                Product::Piece,
                megapixels.div_ceil(PIECE_MEGAPIXELS),
            ),
        };
        let pieces = pieces.clamp(1, pieces_max);
        let megapixels = megapixels / pieces;

        // The nodes that can probe the video are assumed to be those that can render it.
        let probe = Job::new(JobId::LEAST, video.id, Kind::Probe, self.now);
        let job = WaitingJob {
            class: Class::Bulk,
            work,
            megapixels,
            workload: source.map(|source| Workload {
                product,
                source: source.clone(),
                megapixels,
            }),
            priority: rule.map_or(Priority::Normal, |rule| rule.priority),
            ..WaitingJob::of(self.catalog, &probe, &BTreeSet::new(), self.now)
        };
        let job_type = JobType {
            work,
            needs_permanent_node: false,
            source: source.cloned(),
            output: rule
                .and_then(|rule| self.catalog.preset(&rule.preset))
                .map(|preset| hash(&Output::of_preset(&preset))),
        };
        Expected {
            subject,
            job_type,
            job,
            pieces,
        }
    }
}

impl<'a> Example<'a> {
    /// `None` for media whose size says nothing about a video's.
    fn of(catalog: &'a Catalog, video: &'a Video) -> Option<Self> {
        let probe = video.probe.as_deref()?;
        if probe.is_still() || probe.is_audio() || video.sequence().is_some() {
            return None;
        }

        let generation = catalog.generation(video.building.or(video.published)?)?;
        let units = generation.units.keys();
        let pieces = units.filter(|unit| matches!(unit, Unit::Piece(_)));
        let jobs = pieces.filter_map(|unit| catalog.job_of_unit(generation.id, *unit));
        Some(Self {
            video,
            ladder: generation,
            source: SourceKind::of(&probe.video),
            source_megapixels: source_megapixels(video)?,
            ladder_megapixels: jobs.map(|job| estimate::megapixels(catalog, job)).sum(),
        })
    }
}

fn source_megapixels(video: &Video) -> Option<u64> {
    let track = &video.probe.as_deref()?.video;
    let pixels = u64::from(track.display.width) * u64::from(track.display.height);
    Some(scale(pixels, track.frames, 1_000_000))
}
