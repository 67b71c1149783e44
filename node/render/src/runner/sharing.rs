//! Decides which attempts can share a worker.

use std::time::Duration;

use catalog::Catalog;
use catalog::render::generation::{Generation, UnitState};
use protocol::job::Unit;

use crate::process::Sharing;
use crate::task::AttemptTask;

/// Enough to verify, sync and report a result, and to get the next assignment.
const KEEP_FOR: Duration = Duration::from_secs(3);

/// Returns `None` if `attempt` needs a worker of its own. A GPU is leased for one attempt only.
pub(super) fn of(catalog: &Catalog, attempt: &AttemptTask) -> Option<Sharing> {
    let (generation, unit) = attempt.unit.filter(|_| attempt.gpu.is_none())?;
    let generation = catalog.generation(generation)?;

    can_share(generation, unit, attempt.epoch).then_some(Sharing {
        video: attempt.video,
        priority: catalog.job(attempt.job)?.priority,
        is_short: generation.is_short(),
        keep_for: has_successor(generation, unit).then_some(KEEP_FOR),
    })
}

/// A retry runs alone, so that a job that crashes affects no other.
fn can_share(generation: &Generation, unit: Unit, epoch: u32) -> bool {
    epoch == 1 && generation.shares_worker(unit)
}

/// A pool worker knows the states of only its own units, so any other unit may still be queued.
fn has_successor(generation: &Generation, unit: Unit) -> bool {
    let pieces = (0..).map(Unit::Piece).take(generation.pieces.len());
    let audio = (0..).map(Unit::Audio).take(generation.audio.len());

    pieces.chain(audio).chain([Unit::Stills]).any(|other| {
        let state = generation.units.get(&other);
        other != unit
            && generation.shares_worker(other)
            && matches!(state, None | Some(UnitState::Pending))
    })
}

#[cfg(test)]
mod tests {
    use protocol::media::FrameRange;

    use super::*;

    #[test]
    fn retries_and_the_posters_of_long_videos_run_alone() {
        for (end, is_short) in [(50, true), (5000, false)] {
            // As on a pool worker, the other units are missing.
            let units = [(Unit::Piece(0), UnitState::Pending)];
            let generation = Generation {
                segment_frames: 150,
                pieces: vec![FrameRange { start: 0, end }],
                units: units.into(),
                ..Generation::default()
            };

            assert!(can_share(&generation, Unit::Piece(0), 1));
            assert!(!can_share(&generation, Unit::Piece(0), 2));
            assert_eq!(can_share(&generation, Unit::Stills, 1), is_short);
            assert_eq!(has_successor(&generation, Unit::Piece(0)), is_short);
        }
    }
}
