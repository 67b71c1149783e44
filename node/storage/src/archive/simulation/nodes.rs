//! The work of the simulated nodes, and the faults of their calls.

use std::collections::BTreeSet;
use std::sync::Arc;

use catalog::Command;
use catalog::archive::{ArchiveCommand, Finding, Report};
use catalog::cluster::membership::{AddCopy, ClusterCommand};
use catalog::library::video::Video;
use catalog::placement::{Holding, Presence};
use catalog::render::job::State;
use node_base::config;
use protocol::id::{NodeId, VideoId};

use super::link::{Answer, Call, Link};
use super::{Event, NAS, OUTAGE_STEPS, Simulation, contents};
use crate::archive::Target;
use crate::archive::batch::{Batch, writer};
use crate::archive::copy::{self, Cluster as _};
use crate::origin::Origin;

const WRITE_FAULTS: [Answer; 5] = [
    Answer::Failed,
    Answer::FailedAfter,
    Answer::Dropped,
    Answer::Corrupted,
    Answer::Truncated,
];

impl Simulation {
    /// Starts the batches that are due on `node`, according to its own view of the cluster.
    pub(super) fn start_batches(&mut self, node: NodeId) {
        let mut online = BTreeSet::from([node]);
        for other in self.live_nodes() {
            if !self.fails_one_in(if self.is_stalled(other) { 2 } else { 8 }) {
                online.insert(other);
            }
        }
        for id in self.catalog().due_archive_folders() {
            let is_busy = self.batches.contains_key(&(node, id));
            if is_busy || writer(self.catalog(), id, &online) != Some(node) {
                continue;
            }
            let batch = Batch::next(self.catalog(), id, &BTreeSet::new()).expect("it is due");
            let link = self.link(node, &batch.folder.archive);
            let store = Origin::over(Arc::new(link.clone()), true);
            let target = Arc::new(Target::new(config::Archive::default(), store));
            let reads_back = self.reads_back;
            let task = tokio::spawn(async move {
                if reads_back {
                    drop(Box::pin(copy::run(&link, &target, &batch)).await);
                } else {
                    drop(run_without_reading_back(&link, &target.store, &batch).await);
                }
            });
            self.batches.insert((node, id), task);
        }
    }

    pub(super) fn link(&self, node: NodeId, archive: &str) -> Link {
        Link {
            node,
            archive: archive.to_owned(),
            store: self.stores[archive].clone(),
            mount_point: self.mount_point.clone(),
            requests: self.requests.0.clone(),
            now: self.now,
        }
    }

    /// Answers a random call, or stalls its node just before it.
    pub(super) fn answer_request(&mut self) {
        let ready = (0..self.waiting.len()).filter(|at| !self.is_stalled(self.waiting[*at].node));
        let ready: Vec<usize> = ready.collect();
        let Some(position) = self.pick(ready) else {
            return;
        };
        let request = self.waiting.remove(position);
        if self.fails_one_in(if matches!(request.call, Call::Write) {
            50
        } else {
            500
        }) {
            let until = self.step + self.below(OUTAGE_STEPS);
            self.nodes.insert(request.node, until);
            self.waiting.push(request);
            return;
        }
        let answer = self.answer(&request.archive, request.call);
        request.reply.send(answer).ok();
    }

    fn answer(&mut self, archive: &str, call: Call) -> Answer {
        let succeeds = match call {
            Call::Read | Call::Write if !self.is_mounted(archive) => return Answer::Unmounted,
            Call::Write => {
                self.is_changed = true;
                let fault = self.pick(WRITE_FAULTS.to_vec()).unwrap();
                return if self.fails_one_in(6) {
                    fault
                } else {
                    Answer::Done
                };
            }
            Call::Read => !self.fails_one_in(100),
            Call::Interrupted => false,
            Call::Open(video) => !self.fails_one_in(30) && self.can_read(video),
            Call::Confirm(condition) => condition(self.catalog()),
            Call::Propose(command) => self.propose(*command),
        };
        if succeeds {
            Answer::Done
        } else {
            Answer::Failed
        }
    }

    pub(super) fn interrupt_writes(&mut self) {
        for request in &mut self.waiting {
            if request.archive == NAS && matches!(request.call, Call::Write) {
                request.call = Call::Interrupted;
            }
        }
    }

    /// Applies, loses, delays or duplicates a command. Returns whether it was applied now.
    fn propose(&mut self, command: Command) -> bool {
        if self.fails_one_in(6) {
            self.delayed.push(command.clone());
        }
        if self.fails_one_in(5) {
            return false;
        }
        self.apply(command);
        true
    }

    pub(super) fn deliver_delayed(&mut self) {
        let positions: Vec<usize> = (0..self.delayed.len()).collect();
        if let Some(position) = self.pick(positions) {
            let command = self.delayed.remove(position);
            self.apply(command);
        }
    }

    pub(super) fn lead(&mut self) {
        // Nothing is rendered here, and a queued job would keep its original on the nodes.
        let queued = self
            .catalog()
            .jobs()
            .filter(|job| job.state == State::Waiting);
        let queued: Vec<_> = queued.map(|job| job.id).collect();
        for job in queued {
            self.apply(Command::CancelJob { job });
        }
        for command in self.cursors.next_commands(&self.world.catalog, self.now) {
            self.propose(command);
        }
    }

    /// Copies each original to the nodes that should have it, which also restores it.
    pub(super) fn replicate(&mut self) {
        let files: Vec<Video> = self.files().cloned().collect();
        for file in files {
            let (video, blob) = (file.id, file.blob.unwrap());
            let policy = self.catalog().policy(&Holding::of(&file).unwrap());
            for node in policy.target(blob.as_bytes(), &file.copies, &|_| Presence::Ready) {
                let has_copy = file.copies.contains(&node) && self.disks.contains(&(video, node));
                if !has_copy && self.can_read(video) {
                    self.disks.insert((video, node));
                    let copy = AddCopy { video, blob, node };
                    self.apply(Command::Cluster(ClusterCommand::AddCopy(copy)));
                }
            }
        }
    }

    /// Reads an original like the blob store, which has a wrong copy in an archive verified.
    fn can_read(&mut self, video: VideoId) -> bool {
        let Some(file) = self.catalog().original(video) else {
            return false;
        };
        if self.is_on_nodes(file) {
            return true;
        }
        let found = file
            .readable_archive_copies()
            .find(|it| self.is_mounted(&it.archive));
        let Some(copy) = found.cloned() else {
            return false;
        };
        let is_intact = self.intact_version(video, &copy).is_some();
        if is_intact {
            self.reached.insert(Event::ReadFromArchive);
        } else {
            self.send(ArchiveCommand::Verify(vec![video], Some(copy.archive)));
        }
        is_intact
    }

    /// Ends a node's batches. The node is sometimes lost, unless it has the last copy of a file.
    pub(super) fn crash_node(&mut self) {
        let node = self.pick(self.live_nodes()).unwrap();
        self.stop_batches(node);
        let is_needed = self
            .files()
            .any(|it| it.copies == [node] && !self.is_archived(it));
        if !is_needed && self.nodes.len() > 2 && self.one_in(2) {
            assert!(self.apply(Command::Cluster(ClusterCommand::RemoveLostNode(node))));
            self.nodes.remove(&node);
            self.reached.insert(Event::LostNode);
        }
    }

    pub(super) fn stop_batches(&mut self, node: NodeId) {
        for (_, task) in self.batches.extract_if(.., |(owner, _), _| *owner == node) {
            task.abort();
        }
        self.waiting.retain(|request| request.node != node);
    }

    /// Whether a node really has one of the recorded copies.
    pub(super) fn is_on_nodes(&self, file: &Video) -> bool {
        file.copies
            .iter()
            .any(|node| self.disks.contains(&(file.id, *node)))
    }

    fn is_stalled(&self, node: NodeId) -> bool {
        self.has_faults && self.step < self.nodes[&node]
    }

    pub(super) fn is_mounted(&self, archive: &str) -> bool {
        archive != NAS || !self.unmounted.contains(&self.step)
    }
}

/// A wrong implementation of [`copy::run`], which trusts the store.
async fn run_without_reading_back(
    link: &Link,
    store: &Origin,
    batch: &Batch,
) -> anyhow::Result<()> {
    for task in &batch.tasks {
        if store.size(&task.key).await?.is_none() {
            store.put(&task.key, contents(task.video)).await?;
        }
        let report = Report {
            video: task.video,
            epoch: task.copy.epoch,
            finding: Finding::Intact,
        };
        link.propose(Command::Archive(ArchiveCommand::Report(vec![report])))
            .await?;
    }
    Ok(())
}
