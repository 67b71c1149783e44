//! Pure: the scheduler, which assigns queued jobs to nodes and revokes expired leases.
//!
//! It runs on the leader, outside `apply`. Its decisions are proposed as commands, and `apply`
//! checks that they are still valid, so it is harmless if two nodes both think they are the leader.
//! The same view always gives the same decisions. Once they are applied, there is nothing to decide
//! until something changes. The decisions that depend on earlier rounds are in [`History`].

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::float_arithmetic,
    clippy::iter_over_hash_type
)]

pub mod avoidance;
mod blocked;
pub mod demand;
mod duplicate;
pub mod estimate;
pub mod finish;
mod history;
pub mod lease;
mod needs;
mod node_choice;
mod obstacle;
mod on_demand;
mod open_slots;
pub mod placement;
mod pool;
mod publishing;
pub mod reason;
pub mod retry;
pub mod short_videos;
mod speed;
mod split;
mod stall;
mod transfer;
pub mod view;

use crate::command::{AssignJob, DuplicateJob, LoseUnit, ReleaseJob};
use std::collections::BTreeMap;

use protocol::id::{GenerationId, JobId, NodeId, UploadId};
use protocol::job::Unit;
use protocol::time::Timestamp;

use crate::Command;
use crate::cluster::pool::{Departure, PoolCommand};
use crate::editing::file::FileCommand;
use crate::render::file_pieces::SplitFile;
use crate::render::job::Placement;
pub use blocked::Blocked;
pub use history::History;
use obstacle::Rules;
pub use on_demand::{OnDemandView, on_demand_obstacle};
use placement::Planned;
pub use publishing::{PUBLISHING_TASK, playlist_writer, publishing_failure, unpublished_because};
pub use reason::{Forecast, placed_because, waiting_because};
pub use stall::{files_waiting_because, video_waiting_because};
pub use view::View;
use view::{Load, RenderedUnit, RunningJob};

/// A decision to propose as a command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Decision {
    Assign {
        job: JobId,
        node: NodeId,
        lease_until: Timestamp,
        placement: Option<Placement>,
    },
    /// Assigns a ladder's piece together with a proxy's job that shares its decode.
    AssignPair {
        job: JobId,
        companion: JobId,
        node: NodeId,
        lease_until: Timestamp,
        placement: Option<Placement>,
    },
    /// Starts a second attempt of a slow job.
    Duplicate {
        job: JobId,
        epoch: u32,
        node: NodeId,
        lease_until: Timestamp,
        placement: Option<Placement>,
    },
    ExpireUpload {
        upload: UploadId,
    },
    /// A result was lost with its node, or its node can't publish it.
    LoseUnit {
        generation: GenerationId,
        unit: Unit,
        epoch: u32,
    },
    Release {
        job: JobId,
        epoch: u32,
        /// The attempt to end, if the job has two.
        node: Option<NodeId>,
        reason: String,
    },
    /// A pool worker has stopped reporting.
    RemoveWorker {
        node: NodeId,
    },
    Split(SplitFile),
}

impl Decision {
    const fn lose(unit: &RenderedUnit) -> Self {
        Self::LoseUnit {
            generation: unit.generation,
            unit: unit.unit,
            epoch: unit.epoch,
        }
    }

    fn release(view: &View, attempt: &RunningJob, reason: String) -> Self {
        Self::Release {
            job: attempt.id,
            epoch: attempt.epoch,
            node: view
                .duplicates
                .contains_key(&attempt.id)
                .then_some(attempt.node),
            reason,
        }
    }
}

impl From<Decision> for Command {
    fn from(decision: Decision) -> Self {
        match decision {
            Decision::Assign {
                job,
                node,
                lease_until,
                placement,
            } => Self::AssignJob(AssignJob {
                placement,
                ..AssignJob::new(job, node, lease_until)
            }),
            Decision::AssignPair {
                job,
                companion,
                node,
                lease_until,
                placement,
            } => Self::AssignJob(AssignJob {
                placement,
                companion: Some(companion),
                ..AssignJob::new(job, node, lease_until)
            }),
            Decision::Duplicate {
                job,
                epoch,
                node,
                lease_until,
                placement,
            } => Self::DuplicateJob(DuplicateJob {
                job,
                epoch,
                node,
                lease_until,
                placement,
            }),
            Decision::ExpireUpload { upload } => Self::AbortUpload { upload },
            Decision::LoseUnit {
                generation,
                unit,
                epoch,
            } => Self::LoseUnit(LoseUnit {
                generation,
                unit,
                epoch,
            }),
            Decision::Release {
                job,
                epoch,
                node,
                reason,
            } => Self::ReleaseJob(ReleaseJob {
                job,
                epoch,
                reason,
                node,
            }),
            Decision::Split(plan) => Self::File(FileCommand::Split(plan)),
            Decision::RemoveWorker { node } => Self::Pool(PoolCommand::RemoveWorker {
                node,
                why: Departure::Lost,
            }),
        }
    }
}

/// Returns the decisions to propose now. A job released here is not reassigned before the next
/// call.
pub fn plan(view: &View, now: Timestamp) -> Vec<Decision> {
    let rules = Rules::new(view, now);
    let released = view.attempts().filter_map(|job| {
        let reason = if lease::is_expired(job, now) {
            format!("the node's lease on the job expired at {}", job.lease_until)
        } else if job.is_forbidden {
            "its pool is no longer allowed to render the video".to_owned()
        } else {
            on_demand::release_reason(rules, job)?.to_owned()
        };
        Some(Decision::release(view, job, reason))
    });
    let expired = lease::expired_uploads(view, now).map(|upload| Decision::ExpireUpload { upload });
    let lost = lease::lost_units(view, now).map(Decision::lose);
    let mut decisions: Vec<Decision> = released.chain(expired).chain(lost).collect();
    decisions.extend(view.splits.iter().cloned().map(Decision::Split));
    let planned = dry_run(rules);
    // Only a round that changes nothing shows which slots are really idle: the next one may see
    // released jobs, or jobs that didn't fit into this view.
    if decisions.is_empty() && planned.assigned.is_empty() {
        return duplicate::plan(rules, planned.loads);
    }
    decisions.extend(assignments(planned, now + view.lease));
    decisions
}

/// Returns only the assignments of [`plan`], for a view from [`View::of_on_demand`].
pub fn plan_assignments(view: &View, now: Timestamp) -> Vec<Decision> {
    assignments(dry_run(Rules::new(view, now)), now + view.lease).collect()
}

fn assignments(planned: Planned, lease_until: Timestamp) -> impl Iterator<Item = Decision> {
    let Planned {
        assigned,
        companions,
        ..
    } = planned;

    assigned
        .into_iter()
        .map(move |(job, node, placement)| match companions.get(&job) {
            Some(&companion) => Decision::AssignPair {
                job,
                companion,
                node,
                lease_until,
                placement,
            },
            None => Decision::Assign {
                job,
                node,
                lease_until,
                placement,
            },
        })
}

fn dry_run(rules: Rules<'_>) -> Planned {
    let Rules { view, now, .. } = rules;
    let mut loads: BTreeMap<NodeId, Load> = view
        .nodes
        .iter()
        .map(|(id, node)| (*id, node.load))
        .collect();
    // The slot of an expired job is free: its node has stopped the job or is gone.
    for job in lease::expired_leases(view, now).filter(|job| view.takes_slot(job)) {
        let load = loads.entry(job.node).or_default();
        load.remove(job.class, job.processor());
        load.release(job.result_bytes, job.memory_bytes);
    }
    placement::assign(rules, loads)
}
