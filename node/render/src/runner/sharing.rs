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

fn has_successor(generation: &Generation, unit: Unit) -> bool {
    generation.units.iter().any(|(other, state)| {
        *other != unit && *state == UnitState::Pending && generation.shares_worker(*other)
    })
}

#[cfg(test)]
mod tests {
    use protocol::media::FrameRange;

    use super::*;

    #[test]
    fn retries_and_the_posters_of_long_videos_run_alone() {
        for (end, is_short) in [(50, true), (5000, false)] {
            let units = [Unit::Piece(0), Unit::Stills].map(|unit| (unit, UnitState::Pending));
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
