//! Pure: plans the generation that renders a video.

mod audio;
pub(crate) mod file;
mod pieces;
mod renditions;
mod sequence;

use protocol::Record;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::format_level::FormatLevel;
use protocol::id::{GenerationId, VideoId};
use protocol::job::Unit;
use protocol::media::probe::Probe;
use protocol::media::{FrameRange, Ladder, SHORTEST_SEGMENT_MS};
use protocol::time::Timestamp;
use protocol::worker::Encoder;

use super::generation::{Generation, Stage, UnitState};
use super::passthrough;
use super::scheduler::view::is_hardware;
use crate::Catalog;
use crate::cluster::node::Node;
use crate::legacy::rules::LevelRules;
use crate::legacy::texts;
pub use audio::{audio_encoded_frames, has_independent_audio};
use pieces::{
    add_early_cut, gop_and_segment, merge_middle, pieces, pieces_between, segment_count,
    shared_piece, shared_segment, split_first_gop, split_last_segments,
};
use renditions::{add_av1, add_reduced_frame_rate, below, renditions};
pub(crate) use renditions::{fit, stringout_renditions};

/// Pieces are made longer for GPUs if at least one in this many rendering nodes has one. With
/// fewer, CPUs render most pieces, and gain nothing from longer ones.
const NODES_PER_GPU_MAX: u64 = 4;
/// The number of workers that a pool without a limit is assumed to grow to.
const UNLIMITED_POOL_WORKERS: u32 = 300;
/// A segment of an audio file's placeholder video takes less time to encode than a job takes to start.
const SEGMENTS_PER_PLACEHOLDER_PIECE: u64 = 50;

/// The machines that a video is planned for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
struct Renderers {
    /// Permanent nodes that render.
    nodes: u64,
    /// Pool workers that could join while the video is rendered.
    pool_workers: u64,
    /// The number of slots, if pieces should be longer for GPUs or for a lazy video.
    merge_for_slots: Option<u64>,
}

/// Everything besides the probe result that a plan depends on.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(crate) struct PlanInputs {
    ladder: Ladder,
    renderers: Renderers,
    level: FormatLevel,
    has_av1: bool,
}

impl PlanInputs {
    /// Plans a generation with all renditions.
    pub(crate) fn plan(
        &self,
        id: GenerationId,
        video: VideoId,
        at: Timestamp,
        probe: &Probe,
    ) -> Result<Generation, Failure> {
        let (ladder, level) = (&self.ladder, self.level);
        let mut planned = generation(id, video, at, ladder, probe, self.renderers, level)?;
        if LevelRules(level).has_extra_renditions() {
            add_reduced_frame_rate(&mut planned.renditions, probe.video.frame_rate);
        }
        if self.has_av1 {
            add_av1(&mut planned.renditions);
        }
        Ok(planned)
    }
}

/// Plans the generation that renders a source with `ladder`, with all units pending. `level` is the
/// cluster's format level.
///
/// # Errors
/// The failure to report if there is nothing to render.
fn generation(
    id: GenerationId,
    video: VideoId,
    at: Timestamp,
    ladder: &Ladder,
    probe: &Probe,
    renderers: Renderers,
    level: FormatLevel,
) -> Result<Generation, Failure> {
    let track = &probe.video;
    if track.frames == 0 || track.display.width == 0 || track.display.height == 0 {
        return Err(Failure::new(
            FailureClass::Input,
            FailureCode::NoFrames,
            texts::NO_FRAMES.at(level, &[]),
            format!("{} frames of {}", track.frames, track.display),
        ));
    }
    let (gop_frames, mut segment_frames) = gop_and_segment(ladder, track.frame_rate);
    let nodes = renderers.nodes + renderers.pool_workers;
    let per_piece = if track.random_access {
        // Pools don't shorten segments, because that would change the renditions for workers that
        // may never start.
        segment_frames = shared_segment(track.frames, gop_frames, segment_frames, renderers.nodes);
        if probe.is_audio() && level.has_long_placeholder_pieces() {
            SEGMENTS_PER_PLACEHOLDER_PIECE
        } else {
            shared_piece(track.frames.div_ceil(segment_frames.into()), nodes)
        }
    } else {
        // Use a single piece. Without seekable keyframes, each piece would have to decode
        // everything before it.
        u64::MAX
    };
    let shortest = track.frame_rate.frames_in_ms(SHORTEST_SEGMENT_MS);
    let mut renditions = renditions(ladder, track.display, track.frame_rate);
    let (cuts, encoded_because) = match passthrough::cuts(ladder, probe, &renditions, level) {
        Ok(cuts) => (
            add_early_cut(cuts, &probe.web.entries, gop_frames.into(), shortest),
            String::new(),
        ),
        Err(reason) => (Vec::new(), reason),
    };
    let mut pieces = if cuts.is_empty() {
        split_first_gop(
            pieces(track.frames, segment_frames, per_piece, shortest),
            gop_frames,
        )
    } else {
        below(probe.web.kbps, &mut renditions);
        pieces_between(&cuts, track.frames, shared_piece(cuts.len() as u64, nodes))
    };
    if LevelRules(level).fits_pieces_to_slots() {
        if cuts.is_empty() {
            let length = u64::from(segment_frames);
            let numbers = 0..segment_count(track.frames, length, shortest);
            split_last_segments(&mut pieces, numbers.map(|number| number * length));
        } else {
            split_last_segments(&mut pieces, cuts.iter().copied());
        }
    }
    if let Some(slots) = renderers.merge_for_slots {
        pieces = merge_middle(&pieces, segment_frames, slots);
    }
    let has_one_audio_piece =
        cuts.is_empty() && !track.random_access && !LevelRules(level).has_growing_playlists();
    let mut generation = Generation {
        id,
        video,
        created_at: at,
        renditions,
        gop_frames,
        segment_frames,
        cuts,
        encoded_because,
        audio_kbps: ladder.audio_kbps,
        has_subtitles: !probe.subtitles.is_empty(),
        pieces,
        units: [].into(),
        stage: Stage::Building,
        ..Default::default()
    };
    generation.audio = if probe.audio.is_empty() {
        Vec::new()
    } else if has_one_audio_piece {
        let end = track.frames;
        vec![FrameRange { start: 0, end }]
    } else if !LevelRules(level).fits_pieces_to_slots() {
        audio::cumulative(&generation, probe)
    } else {
        let machines = if LevelRules(level).spreads_audio() {
            nodes
        } else {
            1
        };
        audio::pieces(&generation, probe, machines)
    };
    generation.units = units_in_order(&generation)
        .into_iter()
        .map(|unit| (unit, UnitState::Pending))
        .collect();
    Ok(generation)
}

impl Catalog {
    /// Plans the generation for a video with this probe result, using the current settings and
    /// nodes. All units are pending.
    ///
    /// # Errors
    /// The failure to report if there is nothing to render.
    pub fn plan(
        &self,
        id: GenerationId,
        video: VideoId,
        at: Timestamp,
        probe: &Probe,
    ) -> Result<Generation, Failure> {
        self.plan_as(id, video, at, probe, self.is_planned_lazily(video, probe))
    }

    /// Like [`Self::plan`], but `is_lazy` overrides the settings.
    pub(crate) fn plan_as(
        &self,
        id: GenerationId,
        video: VideoId,
        at: Timestamp,
        probe: &Probe,
        is_lazy: bool,
    ) -> Result<Generation, Failure> {
        let level = self.level();
        let pool_workers = self.possible_pool_workers(video);
        let lazy_slots = is_lazy.then(|| self.permanent_slots() + pool_workers);
        let slots = self.slots_with_gpus(pool_workers).or(lazy_slots);
        let renderers = Renderers {
            nodes: self.permanent_renderers().count() as u64,
            pool_workers,
            merge_for_slots: slots.filter(|_| LevelRules(level).fits_pieces_to_slots()),
        };
        let mut planned = self.plan_inputs(renderers).plan(id, video, at, probe)?;
        planned.is_lazy = is_lazy && planned.renditions.len() > 1;
        Ok(planned)
    }

    pub(crate) fn plan_inputs_for_one_node(&self) -> PlanInputs {
        self.plan_inputs(Renderers {
            nodes: 1,
            ..Renderers::default()
        })
    }

    fn plan_inputs(&self, renderers: Renderers) -> PlanInputs {
        let (ladder, level) = (self.settings.ladder.clone(), self.level());
        PlanInputs {
            has_av1: LevelRules(level).has_extra_renditions() && ladder.av1 && self.encodes_av1(),
            ladder,
            renderers,
            level,
        }
    }
}

impl Catalog {
    pub(crate) fn permanent_renderers(&self) -> impl Iterator<Item = &Node> {
        self.permanent_members().filter(|node| node.renders())
    }

    fn permanent_slots(&self) -> u64 {
        let nodes = self.permanent_renderers();
        nodes.map(|node| u64::from(node.slots)).sum()
    }

    /// The number of workers that the pools that can render `video` can have. Their current workers
    /// don't matter, because a farm usually starts workers only after jobs are queued.
    fn possible_pool_workers(&self, video: VideoId) -> u64 {
        let project = self.video(video).map(|video| video.project);
        self.pools()
            .filter(|pool| project.is_some_and(|project| self.pool_can_render(pool, project)))
            .map(|pool| u64::from(pool.workers_max.unwrap_or(UNLIMITED_POOL_WORKERS)))
            .sum()
    }

    /// The slots of all rendering nodes, if enough of them announce a hardware encoder. Reports are
    /// not in the catalogue, so the GPUs of a node count as one slot, and so does a pool worker.
    fn slots_with_gpus(&self, pool_workers: u64) -> Option<u64> {
        let nodes = || self.permanent_renderers();
        let with_gpu = nodes().filter(|node| node.encoders.iter().any(|name| is_hardware(name)));
        let gpus = with_gpu.count() as u64;
        let slots = self.permanent_slots();
        let machines = nodes().count() as u64 + pool_workers;
        (gpus > 0 && gpus * NODES_PER_GPU_MAX >= machines).then_some(slots + gpus + pool_workers)
    }

    /// Whether all permanent rendering nodes can encode AV1, since any of them can be assigned a
    /// piece. If only pools render, at least one permanent node must have the encoder.
    fn encodes_av1(&self) -> bool {
        let is_able = |node: &Node| {
            let mut encoders = node.encoders.iter();
            encoders.any(|name| Encoder::SvtAv1.is_element(name))
        };
        self.permanent_renderers().all(is_able)
            && (!self.level.has_pools() || self.permanent_members().any(is_able))
    }
}

/// The units of `generation` in the order in which they are needed: poster first.
pub(crate) fn units_in_order(generation: &Generation) -> Vec<Unit> {
    if generation.is_of_pieces() {
        return generation.file_units().collect();
    }
    if generation.is_file() {
        return generation.units.keys().copied().collect();
    }
    let pieces = (0..).zip(&generation.pieces).map(|(n, _)| Unit::Piece(n));
    let audio = (0..).zip(&generation.audio).map(|(n, _)| Unit::Audio(n));
    std::iter::once(Unit::Stills)
        .chain(pieces)
        .chain(audio)
        .chain(generation.has_subtitles.then_some(Unit::Subtitles))
        .collect()
}

fn narrow(value: u64) -> u32 {
    u32::try_from(value).unwrap_or(u32::MAX)
}

#[cfg(test)]
pub(crate) mod tests {
    use protocol::media::FrameRate;
    use protocol::media::probe::VideoTrack;
    use testkit::probe::ProbeBuilder;

    use super::*;

    pub(crate) fn rate(num: u32, den: u32) -> FrameRate {
        FrameRate::new(num, den).unwrap()
    }

    pub(super) fn planned(probe: &Probe, renderers: Renderers, level: FormatLevel) -> Generation {
        let at = Timestamp::from_millis(0);
        let (id, video) = (GenerationId::derived(at, 1, 0), VideoId::derived(at, 1, 0));
        generation(id, video, at, &Ladder::default(), probe, renderers, level).unwrap()
    }

    #[test]
    fn only_seekable_sources_are_cut() {
        let pieces = |random_access| {
            let mut probe = probe();
            probe.video.random_access = random_access;
            let planned = planned(&probe, Renderers::default(), FormatLevel::NEWEST);
            planned.pieces.len()
        };
        assert_eq!((pieces(true), pieces(false)), (8, 1));
    }

    #[test]
    fn an_audio_file_has_few_pieces() {
        let pieces = |seconds: u64, level| {
            let mut probe = probe();
            probe.video = VideoTrack::plain(rate(25, 1), seconds * 1_000_000_000);
            planned(&probe, Renderers::default(), level).pieces.len()
        };
        let levels = [FormatLevel::THIRD, FormatLevel::NEWEST];
        assert_eq!(levels.map(|level| pieces(15, level)), [4, 1]);
        assert_eq!(levels.map(|level| pieces(3600, level)), [303, 15]);
    }

    #[test]
    fn the_last_pieces_are_single_segments_from_format_level_3() {
        let ends_s = |seconds: u64, is_copy: bool, level| {
            let mut probe = probe();
            probe.video.frames = seconds * 30;
            if is_copy {
                probe.web.entries = (0..narrow(seconds)).step_by(6).map(|at| at * 30).collect();
            }
            let planned = planned(&probe, Renderers::default(), level);
            assert_eq!(planned.keeps_top(), is_copy);
            let ends = planned.pieces.iter().map(|piece| piece.end / 30);
            ends.collect::<Vec<_>>()
        };
        let (second, third) = (FormatLevel::SECOND, FormatLevel::THIRD);
        assert_eq!(ends_s(24, false, second), [2, 6, 12, 24]);
        assert_eq!(ends_s(24, false, third), [2, 6, 12, 18, 24]);
        assert_eq!(ends_s(42, false, third), [2, 6, 12, 24, 30, 36, 42]);
        assert_eq!(ends_s(12, false, third), [12]);
        assert_eq!(ends_s(36, true, second), [6, 12, 24, 36]);
        assert_eq!(ends_s(36, true, third), [6, 12, 24, 30, 36]);
    }

    #[test]
    fn a_pool_gets_shorter_pieces_of_the_same_segments() {
        let mut hour = probe();
        hour.video.frames = 108_000;
        let plan = |pool_workers| {
            let renderers = Renderers {
                nodes: 1,
                pool_workers,
                merge_for_slots: None,
            };
            let planned = planned(&hour, renderers, FormatLevel::THIRD);
            (planned.segment_frames, planned.pieces.len())
        };
        assert_eq!((plan(0), plan(300)), ((180, 303), (180, 601)));
    }

    pub(crate) fn probe() -> Probe {
        ProbeBuilder::new(1920, 1080, 1800)
            .frame_rate(30, 1)
            .random_access(true)
            .build()
    }
}
