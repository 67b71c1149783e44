//! Pure: prunes the oldest finished jobs once their results are published.
//!
//! Without pruning, finished jobs would make up more than half of the catalogue.

use protocol::id::JobId;

use super::generation::Stage;
use super::job::{Kind, Phase};
use crate::Catalog;

/// Number of finished jobs that are kept for users to inspect.
pub const KEPT: usize = 10_000;
/// Maximum number of jobs to scan, and to remove, in one pass. A catalogue from an older version
/// can have millions.
const SCAN_MAX: usize = 10_000;
const REMOVE_MAX: usize = 500;

impl Catalog {
    /// Removes the oldest finished jobs in excess of [`KEPT`].
    pub(crate) fn forget_finished_jobs(&mut self) {
        if !self.level.forgets_finished_jobs() {
            return;
        }
        let Some(done) = self.index.jobs.by_phase.get(&Phase::Done) else {
            return;
        };
        let excess = done.len().saturating_sub(KEPT).min(REMOVE_MAX);
        let oldest = done.iter().map(|(_, id)| *id).take(SCAN_MAX);
        let gone = oldest.filter(|id| self.can_prune(*id)).take(excess);
        for id in gone.collect::<Vec<_>>() {
            self.forget_job(id);
        }
    }

    /// Whether nothing depends on a finished job any more.
    fn can_prune(&self, id: JobId) -> bool {
        let Some(job) = self.job(id) else {
            return false;
        };
        match job.kind {
            Kind::Probe => {
                let video = self.video(job.video);
                video.is_some_and(|video| video.published.is_some() && video.building.is_none())
            }
            Kind::Unit { generation, .. } => {
                let generation = self.generation(generation);
                generation.is_some_and(|generation| generation.stage == Stage::Published)
            }
        }
    }
}
