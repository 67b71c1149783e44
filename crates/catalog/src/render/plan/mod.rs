//! Pure: plans the generation that renders a video.

mod pieces;
mod renditions;

use protocol::cluster::format_level::FormatLevel;
use protocol::failure::{Failure, FailureClass};
use protocol::id::{GenerationId, VideoId};
use protocol::job::Unit;
use protocol::media::probe::Probe;
use protocol::media::{Ladder, SHORTEST_SEGMENT_MS};
use protocol::time::Timestamp;
use protocol::worker::Encoder;

use super::generation::{Generation, Stage, UnitState};
use super::passthrough;
use super::scheduler::view::is_hardware;
use crate::Catalog;
use crate::cluster::node::Node;
use pieces::{
    add_early_cut, gop_and_segment, merge_for_gpus, pieces, pieces_between, shared_piece,
    shared_segment, sound, split_first_gop,
};
use renditions::{add_av1, add_reduced_frame_rate, below, renditions};

/// Pieces are made longer for GPUs if at least one in this many rendering nodes has one. With
/// fewer, CPUs render most pieces, and gain nothing from longer ones.
const NODES_PER_GPU_MAX: usize = 4;

/// Plans the generation that renders a source with `ladder`, with all units pending. `nodes` is the
/// number of nodes that share the work, and `level` is the cluster's format level. `long_pieces_for`
/// is the number of slots in the cluster, if pieces should be longer for its GPUs.
///
/// # Errors
/// The failure to report if there is nothing to render.
fn generation(
    id: GenerationId,
    video: VideoId,
    at: Timestamp,
    ladder: &Ladder,
    probe: &Probe,
    (nodes, level): (u64, FormatLevel),
    long_pieces_for: Option<u64>,
) -> Result<Generation, Failure> {
    let track = &probe.video;
    if track.frames == 0 || track.display.width == 0 || track.display.height == 0 {
        return Err(Failure::new(
            FailureClass::Input,
            "no_pictures",
            "The file has a video track without pictures; export it again.",
            format!("{} frames of {}", track.frames, track.display),
        ));
    }
    let (gop_frames, mut segment_frames) = gop_and_segment(ladder, track.frame_rate);
    let per_piece = if track.random_access {
        segment_frames = shared_segment(track.frames, gop_frames, segment_frames, nodes);
        shared_piece(track.frames.div_ceil(segment_frames.into()), nodes)
    } else {
        // Use a single piece. Without seekable keyframes, each piece would have to decode
        // everything before it.
        u64::MAX
    };
    let shortest = track.frame_rate.frames_in_ms(SHORTEST_SEGMENT_MS);
    let mut renditions = renditions(ladder, track.display, track.frame_rate);
    let (cuts, encoded_because) = match passthrough::cuts(ladder, probe, &renditions) {
        Ok(cuts) => (
            add_early_cut(cuts, &probe.web.entries, gop_frames.into(), shortest),
            String::new(),
        ),
        Err(reason) => (Vec::new(), reason),
    };
    let pieces = if cuts.is_empty() {
        split_first_gop(
            pieces(track.frames, segment_frames, per_piece, shortest),
            gop_frames,
        )
    } else {
        below(probe.web.kbps, &mut renditions);
        pieces_between(&cuts, track.frames, shared_piece(cuts.len() as u64, nodes))
    };
    let pieces = match long_pieces_for {
        Some(slots) => merge_for_gpus(&pieces, segment_frames, slots),
        None => pieces,
    };
    let sound = if probe.audio.is_empty() {
        Vec::new()
    } else if cuts.is_empty() {
        let segments = if per_piece == u64::MAX && level < FormatLevel::new(2) {
            // At format level 1, a single-piece video only plays once it is fully rendered, so its
            // audio is not split either.
            1
        } else {
            track.frames / u64::from(segment_frames.max(1))
        };
        let start = |segment: u64| segment.saturating_mul(segment_frames.into());
        sound(segments, start, track.frames)
    } else {
        let start = |segment: u64| usize::try_from(segment).ok().and_then(|n| cuts.get(n));
        let start = |segment: u64| start(segment).copied().unwrap_or(track.frames);
        sound(cuts.len() as u64, start, track.frames)
    };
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
        sound,
        has_subtitles: !probe.subtitles.is_empty(),
        pieces,
        units: [].into(),
        stage: Stage::Building,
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
        let sharers = self.members().filter(|node| node.renders()).count() as u64;
        let ladder = &self.settings.ladder;
        let level = self.level();
        let long = self
            .slots_with_gpus()
            .filter(|_| level >= FormatLevel::THIRD);
        let mut planned = generation(id, video, at, ladder, probe, (sharers, level), long)?;
        if level >= FormatLevel::new(2) {
            add_reduced_frame_rate(&mut planned.renditions, probe.video.frame_rate);
        }
        if level >= FormatLevel::new(2) && *ladder.av1 && self.encodes_av1() {
            add_av1(&mut planned.renditions);
        }
        Ok(planned)
    }
}

impl Catalog {
    /// The slots of all rendering nodes, if enough of them announce a hardware encoder. Reports are
    /// not in the catalogue, so the GPUs of a node count as one slot.
    fn slots_with_gpus(&self) -> Option<u64> {
        let nodes = || self.members().filter(|node| node.renders());
        let with_gpu = nodes().filter(|node| node.encoders.iter().any(|name| is_hardware(name)));
        let gpus = with_gpu.count();
        let slots: u64 = nodes().map(|node| u64::from(node.slots)).sum();
        (gpus > 0 && gpus * NODES_PER_GPU_MAX >= nodes().count()).then_some(slots + gpus as u64)
    }

    /// Whether all rendering nodes can encode AV1, since any of them can be assigned a piece.
    fn encodes_av1(&self) -> bool {
        let is_able = |node: &Node| {
            let mut encoders = node.encoders.iter();
            encoders.any(|name| Encoder::SvtAv1.is_element(name))
        };
        self.members().filter(|node| node.renders()).all(is_able)
    }
}

/// The units of `generation` in the order in which they are needed: poster first.
pub(crate) fn units_in_order(generation: &Generation) -> Vec<Unit> {
    let pieces = (0..).zip(&generation.pieces).map(|(n, _)| Unit::Piece(n));
    let sound = (0..).zip(&generation.sound).map(|(n, _)| Unit::Audio(n));
    std::iter::once(Unit::Stills)
        .chain(pieces)
        .chain(sound)
        .chain(generation.has_subtitles.then_some(Unit::Subtitles))
        .collect()
}

fn narrow(value: u64) -> u32 {
    u32::try_from(value).unwrap_or(u32::MAX)
}

#[cfg(test)]
pub(crate) mod tests {
    use protocol::media::FrameRate;
    use testkit::probe::ProbeBuilder;

    use super::*;

    pub(crate) fn rate(num: u32, den: u32) -> FrameRate {
        FrameRate::new(num, den).unwrap()
    }

    #[test]
    fn only_seekable_sources_are_cut() {
        let pieces = |random_access| {
            let mut probe = probe();
            probe.video.random_access = random_access;
            let id = GenerationId::derived(Timestamp::from_millis(0), 1, 0);
            let video = VideoId::derived(Timestamp::from_millis(0), 1, 0);
            let at = Timestamp::from_millis(0);
            let shared = (1, FormatLevel::NEWEST);
            let planned = generation(id, video, at, &Ladder::default(), &probe, shared, None);
            planned.unwrap().pieces.len()
        };
        assert_eq!((pieces(true), pieces(false)), (7, 1));
    }

    pub(crate) fn probe() -> Probe {
        ProbeBuilder::new(1920, 1080, 1800)
            .frame_rate(30, 1)
            .random_access(true)
            .build()
    }
}
