//! Pure: decides when a rule's proxy shares the decode of its video's ladder.
//!
//! Such a proxy has the same pieces as the ladder. The scheduler assigns each of its jobs together with
//! the ladder's piece, as that job's *companion*, and one worker encodes both. A companion takes no
//! slot, but is an ordinary job in every other way: it has its own lease, result and retries, and it
//! renders its frames itself if the piece doesn't deliver them.

use std::cmp::Ordering;
use std::sync::Arc;

use protocol::id::GenerationId;
use protocol::job::Unit;
use protocol::media::Resolution;
use protocol::media::fallback::RenderPath;
use protocol::media::probe::VideoTrack;
use protocol::preset::Preset;

use super::generation::Generation;
use super::job::{Job, Kind, State};
use super::plan::file::Tuning;
use crate::Catalog;

impl Catalog {
    /// The queued job of a proxy that can start together with the queued ladder `piece`.
    pub fn companion_of(&self, piece: &Job) -> Option<&Arc<Job>> {
        let Kind::Unit {
            generation,
            unit: Unit::Piece(number),
        } = piece.kind
        else {
            return None;
        };
        let ladder = self.generation(generation).filter(|_| is_untried(piece))?;
        let frames = ladder.pieces.get(number as usize)?;

        self.proxies_of_video(piece.video).find_map(|proxy| {
            let file = self.generation(proxy.rendering?)?;
            let (owner, unit) = match self.pieces_of(file.id) {
                Some(pieces) => (pieces, Unit::FilePiece(number)),
                None => (file, Unit::Proxy),
            };
            let job = self.job_of_unit(owner.id, unit)?;

            let has_same_frames = owner.pieces.get(number as usize) == Some(frames);
            (has_same_frames && is_untried(job) && self.can_share(piece, job)).then_some(job)
        })
    }

    /// The piece of a ladder whose worker is encoding the frames of `job`, or probably will.
    pub fn piece_shared_with(&self, job: &Job) -> Option<&Arc<Job>> {
        if let State::Running { node, .. } = job.state {
            let piece = self.job(job.decodes_with?);
            return piece.filter(|piece| piece.runs_on(node));
        }

        let number = match job.kind {
            Kind::Unit { unit, .. } => match unit {
                Unit::FilePiece(number) => number,
                Unit::Proxy => 0,
                _ => return None,
            },
            Kind::Probe => return None,
        };
        let ladder = self.video(job.video)?.building?;
        let piece = self.job_of_unit(ladder, Unit::Piece(number))?;
        (self.companion_of(piece)?.id == job.id).then_some(piece)
    }

    /// The ladder whose pieces the proxy `file` should have, if most of them have yet to start.
    pub(crate) fn ladder_to_share(&self, file: GenerationId) -> Option<&Generation> {
        let job = self.job_of_unit(file, Unit::Proxy)?;
        let ladder = self.generation(self.video(job.video)?.building?)?;

        let numbers = (0..).zip(&ladder.pieces).map(|(number, _)| number);
        let pieces = numbers.filter_map(|it| self.job_of_unit(ladder.id, Unit::Piece(it)));
        let queued: Vec<_> = pieces.filter(|piece| is_untried(piece)).collect();

        let is_early = queued.len() * 2 >= ladder.pieces.len();
        (is_early && self.can_share(queued.first()?, job)).then_some(ladder)
    }

    /// Whether the proxy that `job` works on can be encoded by the worker of `piece`.
    fn can_share(&self, piece: &Job, job: &Job) -> bool {
        let Kind::Unit { generation, .. } = piece.kind else {
            return false;
        };
        let is_of_rule = self.proxies_of_job(job).any(|proxy| proxy.rule.is_some());
        let spec = is_of_rule.then(|| self.spec_of_job(job)).flatten();
        let (Some(spec), Some(ladder)) = (spec, self.generation(generation)) else {
            return false;
        };

        let suits = |preset| self.suits_ladder(ladder, preset, job.priority.cmp(&piece.priority));
        self.video(job.video).and_then(|video| video.building) == Some(generation)
            && spec.preset().is_some_and(suits)
            // The ladder's worker gets only the original.
            && self.recording_of_job(job).is_none()
            && spec.transcript.is_none()
            && self.has_inputs_of(job)
    }

    /// Whether a proxy with `preset` should share the decode of `ladder`. `priority` compares the
    /// proxy's with the ladder's. A more urgent proxy doesn't wait for the slower renditions.
    pub(super) fn suits_ladder(
        &self,
        ladder: &Generation,
        preset: &Preset,
        priority: Ordering,
    ) -> bool {
        let probe = self
            .probe_of(ladder)
            .filter(|_| ladder.earlier_probe.is_none());
        let Some(probe) = probe else {
            return false;
        };

        let is_plain_video = probe.video.random_access
            && probe.render_path() == RenderPath::Copy
            && !probe.is_audio()
            && !probe.is_image_file()
            && probe.sequence().is_none();
        let is_worth_the_delay = match priority {
            Ordering::Less => delays_little(ladder, &probe.video, preset, self.tuning()),
            Ordering::Equal => true,
            Ordering::Greater => false,
        };
        self.level.shares_decodes()
            && preset.can_share_decode()
            && is_plain_video
            && is_worth_the_delay
    }
}

/// Whether `job` is queued and hasn't failed. A retry runs alone, so that a crash affects no other job.
fn is_untried(job: &Job) -> bool {
    job.state == State::Waiting && job.failure.is_none() && !job.is_parked && job.join.is_none()
}

/// Whether encoding a proxy with `preset` adds little to the time of `ladder`.
fn delays_little(
    ladder: &Generation,
    source: &VideoTrack,
    preset: &Preset,
    tuning: &Tuning,
) -> bool {
    let pixels = |size: Resolution| u64::from(size.width) * u64::from(size.height);
    let copied = usize::from(ladder.keeps_top() && !ladder.is_lazy);
    let encoded = ladder.up_front().iter().skip(copied);
    let encoding: u64 = encoded
        .map(|rendition| pixels(rendition.resolution) * 100 / u64::from(rendition.step()))
        .sum();

    let decoding_percent = match source.codec.as_str() {
        "av1" | "hevc" | "vp9" => tuning.slow_decoding_percent,
        _ => tuning.decoding_percent,
    };
    let allowed =
        (encoding + pixels(source.coded) * decoding_percent) * tuning.delay_max_percent / 100;
    let size = preset.size(source);
    size.is_ok_and(|size| pixels(size) * tuning.proxy_percent <= allowed)
}
