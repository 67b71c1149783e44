//! Pure: the units that a sequence's generation copies from the published one instead of rendering.

use std::collections::BTreeSet;
use std::sync::Arc;

use protocol::id::GenerationId;
use protocol::job::Unit;
use protocol::media::poster::POSITIONS_PERMILLE;
use protocol::media::probe::{Probe, VideoTrack};
use protocol::sequence::NumberRange;

use super::update::numbers_of;
use super::{Sequence, ranges};
use crate::Catalog;
use crate::context::Context;
use crate::outcome::{Rejection, Reply};
use crate::render::generation::{Generation, Stage, UnitState};
use crate::render::job::{Job, Kind};

/// What a generation takes over, and what becomes of the dirty ranges.
pub(super) struct Inheritance {
    pub(super) units: BTreeSet<Unit>,
    /// The dirty frames that it renders.
    pub(super) changed: Vec<NumberRange>,
    /// The dirty frames that share a piece with frames that are gone.
    pub(super) postponed: Vec<NumberRange>,
}

impl Generation {
    /// The generation that the inherited units are copied from.
    pub fn base(&self) -> Option<GenerationId> {
        self.update.as_deref()?.base
    }

    /// The inherited units that the publisher has yet to copy from [`Self::base`].
    pub fn units_to_copy(&self) -> impl Iterator<Item = Unit> {
        let update = self.update.as_deref();
        let update = update.filter(|_| self.stage == Stage::Building);
        let inherited = update.into_iter().flat_map(|it| &it.inherited).copied();
        inherited.filter(|unit| self.units.get(unit) == Some(&UnitState::Pending))
    }

    /// Number of frames in its finished pieces whose file can't be shown.
    pub fn bad_frames(&self) -> u64 {
        let pieces = self.units.keys().filter(|it| matches!(it, Unit::Piece(_)));
        pieces.map(|unit| self.bad_frames_in(*unit)).sum()
    }

    pub(crate) fn inherits(&self, unit: Unit) -> bool {
        self.update
            .as_deref()
            .is_some_and(|update| update.inherited.contains(&unit))
    }

    pub(super) fn bad_frames_in(&self, unit: Unit) -> u64 {
        match self.units.get(&unit) {
            Some(UnitState::Rendered { totals, .. } | UnitState::Published { totals }) => {
                totals.bad_frames.into()
            }
            Some(UnitState::Pending) | None => 0,
        }
    }
}

/// Whether two probes of a sequence give a frame the same image and duration.
pub(super) fn looks_alike(one: &Probe, other: &Probe) -> bool {
    let appearance = |probe: &Probe| {
        let track = VideoTrack {
            frames: 0,
            duration_ns: 0,
            ..probe.video.clone()
        };
        let details = probe.sequence().map(|it| (it.transform, it.layer.clone()));
        (track, details)
    };
    appearance(one) == appearance(other) && !changes_default_layer(one, other)
}

/// Whether `new` shows another layer by default. Probes without odd frames are from before format
/// level 4, which ignored this.
fn changes_default_layer(old: &Probe, new: &Probe) -> bool {
    old.sequence()
        .zip(new.sequence())
        .is_some_and(|(old, new)| {
            new.layer.is_none()
                && new.header.odd_frames.is_some()
                && old.header.layers.first() != new.header.layers.first()
        })
}

/// Whether an unchanged piece of `base` has the same objects in `planned`.
pub(super) fn is_compatible(base: &Generation, planned: &Generation, probe: &Probe) -> bool {
    let first = |probe: &Probe| probe.sequence().map(|it| it.first);
    let before = base.update.as_deref().map(|update| &update.probe);
    before.is_some_and(|before| looks_alike(before, probe) && first(before) == first(probe))
        && base.renditions == planned.renditions
        && (base.gop_frames, base.segment_frames) == (planned.gop_frames, planned.segment_frames)
}

pub(super) fn plan(
    base: Option<&Generation>,
    planned: &Generation,
    probe: &Probe,
    sequence: &Sequence,
) -> Inheritance {
    let all = numbers_of(probe).unwrap_or(ranges::single(0));
    let Some(base) = base else {
        return Inheritance {
            units: BTreeSet::new(),
            changed: ranges::clipped(&sequence.dirty, all).collect(),
            postponed: Vec::new(),
        };
    };
    let pieces = planned.pieces.iter();
    let numbers: Vec<_> = pieces.map(|it| ranges::numbers(all.first, *it)).collect();
    let stale = stale_pieces(base, &numbers, sequence);
    let (mut units, mut changed, mut postponed) = (BTreeSet::new(), Vec::new(), Vec::new());
    // The poster stays while the last piece grows, so it can be from any length since its start.
    let mut keeps_poster = base.pieces.len() == planned.pieces.len();
    let shortest = planned.pieces.last().map_or(0, |piece| piece.start);
    for ((position, piece), unit) in planned
        .pieces
        .iter()
        .enumerate()
        .zip((0..).map(Unit::Piece))
    {
        let dirty = ranges::clipped(&sequence.dirty, numbers[position]);
        let is_kept = !stale[position] || ranges::touches(sequence.gone(), numbers[position]);
        if is_kept && base.pieces.get(position) == Some(piece) {
            units.insert(unit);
            postponed.extend(dirty);
        } else {
            changed.extend(dirty);
            let mut posters = POSITIONS_PERMILLE.iter();
            keeps_poster &= !posters.any(|permille| {
                piece.start <= probe.video.frames * permille / 1000
                    && shortest * permille / 1000 < piece.end
            });
        }
    }
    if (keeps_poster || !sequence.gone().is_empty()) && base.units.contains_key(&Unit::Stills) {
        units.insert(Unit::Stills);
    }
    Inheritance {
        units,
        changed: ranges::bounded(changed),
        postponed: ranges::bounded(postponed),
    }
}

/// For each piece, whether it can show a dirty frame.
///
/// The dirty ranges include the missing frames that hold a changed one, but not the bad frames
/// that do, nor the gaps after those. Only their number in each piece is known here.
fn stale_pieces(base: &Generation, pieces: &[NumberRange], sequence: &Sequence) -> Vec<bool> {
    let units = (0..).map(Unit::Piece).take(pieces.len());
    let is_bad: Vec<bool> = units.map(|unit| base.bad_frames_in(unit) > 0).collect();
    let has_gaps =
        ranges::hull(pieces.iter().copied()).map(ranges::length) > Some(sequence.files());
    let mut stale = Vec::new();
    let mut reaches_gaps = false;
    for (piece, &is_bad) in pieces.iter().zip(&is_bad) {
        let is_stale = reaches_gaps
            || ranges::touches(&sequence.dirty, *piece)
            || (is_bad && stale.last() == Some(&true));
        reaches_gaps |= is_stale && is_bad && has_gaps;
        stale.push(is_stale);
    }
    // Bad frames at the start show the next good one.
    let first = sequence.contents.as_ref().map(|it| it.numbers.first);
    let opening = pieces.iter().position(|piece| Some(piece.last) >= first);
    if let Some(next) = stale.iter().position(|is_stale| *is_stale)
        && opening.is_some_and(|position| is_bad[position])
        && (has_gaps || is_bad[..next].iter().all(|is_bad| *is_bad))
    {
        stale[..next].fill(true);
    }
    stale
}

impl Catalog {
    /// The generations with [`Generation::units_to_copy`].
    pub fn generations_to_copy(&self) -> impl Iterator<Item = &Arc<Generation>> {
        let ids = self.index.sequences.to_copy.iter();
        ids.filter_map(|id| self.generation(*id))
    }

    /// Records that inherited units are in the origin, or else queues jobs for them.
    pub(super) fn settle_inherited(
        &mut self,
        context: &mut Context,
        id: GenerationId,
        units: &[Unit],
        are_copied: bool,
    ) -> Result<Reply, Rejection> {
        let mut generation = self.generation_or_refuse(id)?;
        if generation.stage == Stage::Retired {
            generation.check_stage(Stage::Building)?;
        }
        let named: BTreeSet<&Unit> = units.iter().collect();
        let units = generation.units_to_copy().filter(|it| named.contains(it));
        let units: Vec<Unit> = units.collect();
        if units.is_empty() {
            return Ok(Reply::Already);
        }
        let base = generation
            .base()
            .and_then(|id| self.generation(id).cloned());
        for unit in units {
            let state = base.as_ref().and_then(|base| base.units.get(&unit));
            if let Some(state @ UnitState::Published { .. }) = state.filter(|_| are_copied) {
                generation.units.insert(unit, *state);
            } else if let Some(update) = generation.update.as_deref_mut() {
                update.inherited.remove(&unit);
                let kind = Kind::Unit {
                    generation: id,
                    unit,
                };
                let job = Job::new(context.job_id(), generation.video, kind, context.at);
                self.put_job(context, job);
            }
        }
        self.put_generation(context, generation);
        Ok(Reply::Done)
    }
}
