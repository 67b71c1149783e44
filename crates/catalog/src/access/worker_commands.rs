//! Pure: restricts a worker node to proposing its own results once the cluster has users.
//!
//! A worker can be a laptop that its owner takes home. Access to that machine must not allow anyone
//! to act on behalf of users or other nodes.

use protocol::cluster::format_level::Only;
use protocol::id::{GenerationId, NodeId};
use protocol::job::Unit;

use crate::Catalog;
use crate::Command;
use crate::Request;
use crate::cluster::membership::ClusterCommand;
use crate::library::in_place::InPlaceCommand;
use crate::playback::DeliveryCommand;
use crate::render::generation::UnitState;
use crate::render::job::State;

impl Catalog {
    /// Whether node `worker` is allowed to propose `request`. It can never act on behalf of a user
    /// or API token.
    pub fn can_propose(&self, worker: NodeId, request: &Request) -> bool {
        let is_own = request.id.is_none_or(|id| id.session.node == worker);
        is_own && request.by.is_none() && self.is_of_worker(worker, &request.command)
    }

    fn is_of_worker(&self, worker: NodeId, command: &Command) -> bool {
        match command {
            Command::AnnounceNode { node } => node.id == worker,
            Command::RenewLease(renew) => renew.node == worker,
            Command::FinishJob(finish) => finish.node == worker,
            Command::FailJob(fail) => fail.node == worker,
            Command::ReleaseJob(release) => {
                let job = self.job(release.job);
                let node = job.and_then(|job| match job.state {
                    State::Running { node, .. } => Some(node),
                    _ => None,
                });
                // Refuse only if the job is running on another node. If it isn't running at all,
                // this replica may not have applied the assignment yet.
                node.is_none_or(|node| node == worker)
            }
            Command::PublishUnit(publish) => {
                self.is_unit_of(worker, publish.generation, publish.unit)
            }
            Command::LoseUnit(lose) => self.is_unit_of(worker, lose.generation, lose.unit),
            Command::Delivery(DeliveryCommand::WantUnit(_)) => true,
            Command::Cluster(ClusterCommand::AddCopy(copy)) => copy.node == worker,
            Command::Cluster(ClusterCommand::DropCopy(copy)) => copy.node == worker,
            Command::InPlace(Only(InPlaceCommand::Mount(mount))) => mount.node == worker,
            _ => false,
        }
    }

    /// Whether `worker` can report on a unit, which it can unless another node has rendered that
    /// unit.
    fn is_unit_of(&self, worker: NodeId, generation: GenerationId, unit: Unit) -> bool {
        let generation = self.generation(generation);
        let state = generation.and_then(|generation| generation.units.get(&unit));
        !matches!(state, Some(UnitState::Rendered { node, .. }) if *node != worker)
    }
}
