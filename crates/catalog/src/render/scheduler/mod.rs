//! Pure: the scheduler, which assigns queued jobs to nodes and revokes expired leases.
//!
//! It runs on the leader, outside `apply`. Its decisions are proposed as commands, and `apply`
//! checks that they are still valid, so it is harmless if two nodes both think they are the leader.
//! The same view always gives the same decisions. Once they are applied, there is nothing to decide
//! until something changes.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::float_arithmetic,
    clippy::iter_over_hash_type
)]

pub mod avoidance;
mod choice;
pub mod estimate;
pub mod lease;
pub mod placement;
pub mod reason;
pub mod retry;
mod speed;
pub mod view;

use crate::command::{AssignJob, LoseUnit, ReleaseJob};
use std::collections::BTreeMap;

use protocol::cluster::format_level::Since;
use protocol::id::{GenerationId, JobId, NodeId, UploadId};
use protocol::job::Unit;
use protocol::time::Timestamp;

use crate::Command;
use crate::render::job::Placement;
use placement::Planned;
pub use reason::{Forecast, placed_because, waiting_because};
use view::Load;
pub use view::View;

/// A decision to propose as a command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Decision {
    Assign {
        job: JobId,
        node: NodeId,
        lease_until: Timestamp,
        placement: Option<Placement>,
    },
    ExpireUpload {
        upload: UploadId,
    },
    /// A result was lost with its node.
    LoseUnit {
        generation: GenerationId,
        unit: Unit,
        epoch: u32,
    },
    Release {
        job: JobId,
        epoch: u32,
        reason: String,
    },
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
                job,
                node,
                lease_until,
                placement: Since(placement),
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
            Decision::Release { job, epoch, reason } => {
                Self::ReleaseJob(ReleaseJob { job, epoch, reason })
            }
        }
    }
}

/// Returns the decisions to propose now. A job released here is not reassigned before the next
/// call.
pub fn plan(view: &View, now: Timestamp) -> Vec<Decision> {
    let released = lease::expired_leases(view, now).map(|job| Decision::Release {
        job: job.id,
        epoch: job.epoch,
        reason: format!("the lease of its node lapsed at {}", job.lease_until),
    });
    let expired = lease::expired_uploads(view, now).map(|upload| Decision::ExpireUpload { upload });
    let assigned = dry_run(view, now).assigned.into_iter();
    let assigned = assigned.map(|(job, node, placement)| Decision::Assign {
        job,
        node,
        lease_until: now + view.lease,
        placement,
    });
    let lost = lease::lost_units(view, now).map(|unit| Decision::LoseUnit {
        generation: unit.generation,
        unit: unit.unit,
        epoch: unit.epoch,
    });
    (released.chain(expired).chain(lost))
        .chain(assigned)
        .collect()
}

fn dry_run(view: &View, now: Timestamp) -> Planned {
    let mut loads: BTreeMap<NodeId, Load> = (view.nodes.iter())
        .map(|(id, node)| (*id, node.load))
        .collect();
    // The slot of an expired job is free: its node has stopped the job or is gone.
    for job in lease::expired_leases(view, now) {
        let load = loads.entry(job.node).or_default();
        load.remove(job.class, job.processor(), job.result_bytes);
    }
    placement::assign(view, loads, now)
}
