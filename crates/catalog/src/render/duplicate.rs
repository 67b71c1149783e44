//! Pure: duplicate attempts, which run a slow job on a second node. The first result wins.
//!
//! Both attempts have the job's epoch, and the node tells them apart.

use std::mem;

use protocol::cluster::throughput::Processor;
use protocol::id::NodeId;
use protocol::job::Progress;
use protocol::time::Timestamp;

use super::job::{Duplicate, Job, State};
use crate::Catalog;
use crate::command::DuplicateJob;
use crate::context::Context;
use crate::outcome::{Rejection, Reply};

impl Job {
    /// The nodes that are running it: that of the first attempt, then that of the duplicate.
    pub fn attempt_nodes(&self) -> impl Iterator<Item = NodeId> + use<> {
        let first = match self.state {
            State::Running { node, .. } => Some(node),
            _ => None,
        };
        let second = self.duplicate.map(|duplicate| duplicate.node);
        first.into_iter().chain(second)
    }

    /// Whether `node` is running one of its attempts.
    pub fn runs_on(&self, node: NodeId) -> bool {
        self.attempt_nodes().any(|other| other == node)
    }

    /// Where the scheduler placed the attempt on `node`. `None` leaves the choice to the node.
    pub fn processor_on(&self, node: NodeId) -> Option<Processor> {
        match self.duplicate_on(node) {
            Some(duplicate) => duplicate.placement.map(|placement| placement.processor),
            None => self.processor(),
        }
    }

    fn duplicate_on(&self, node: NodeId) -> Option<Duplicate> {
        self.duplicate.filter(|duplicate| duplicate.node == node)
    }

    /// The end of the lease and the progress of the attempt on `node`.
    pub(crate) fn attempt_mut(&mut self, node: NodeId) -> Option<(&mut Timestamp, &mut Progress)> {
        match (&mut self.state, &mut self.duplicate) {
            (
                State::Running {
                    node: first,
                    lease_until,
                    progress,
                },
                _,
            ) if *first == node => Some((lease_until, progress)),
            (_, Some(second)) if second.node == node => {
                Some((&mut second.lease_until, &mut second.progress))
            }
            _ => None,
        }
    }

    /// Makes the attempt on `node` the only one.
    pub(crate) fn keep_attempt(&mut self, node: NodeId) {
        let duplicate = mem::take(&mut self.duplicate);
        if let Some(duplicate) = duplicate.filter(|duplicate| duplicate.node == node) {
            self.state = State::Running {
                node,
                lease_until: duplicate.lease_until,
                progress: duplicate.progress,
            };
            self.started_at = Some(duplicate.started_at);
            self.last_node = Some(node);
            self.placement = duplicate.placement;
        }
    }

    /// Drops the attempt on `node` if another attempt can carry on. Returns whether there is one.
    pub(crate) fn continue_without(&mut self, node: NodeId) -> bool {
        let other = self.attempt_nodes().find(|other| *other != node);
        if let Some(other) = other {
            self.keep_attempt(other);
        }
        other.is_some()
    }
}

impl Catalog {
    pub(crate) fn duplicate_job(
        &mut self,
        context: &mut Context,
        command: DuplicateJob,
    ) -> Result<Reply, Rejection> {
        let DuplicateJob {
            job: id,
            epoch,
            node,
            lease_until,
            placement,
        } = command;
        let mut job = self.job_or_refuse(id)?;
        if !matches!(job.state, State::Running { .. }) || job.epoch != epoch {
            return Err(job.stale(epoch));
        }
        if job.duplicate_on(node).is_some() {
            return Ok(Reply::Already);
        }
        if job.duplicate.is_some() || job.runs_on(node) {
            return Err(Rejection::wrong_state(
                format!("job {id}"),
                "already running on that node or on two nodes",
            ));
        }
        self.check_target(node, &job)?;
        job.duplicate = Some(Duplicate {
            node,
            lease_until,
            started_at: context.at,
            progress: Progress::default(),
            placement,
        });
        self.put_job(context, job);
        Ok(Reply::JobAssigned { job: id, epoch })
    }
}
