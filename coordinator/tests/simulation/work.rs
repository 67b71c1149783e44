//! Simulates a node's render work: jobs that take time, an outbox for their results, and the
//! origin.

use catalog::access::caller::Caller;
use catalog::command::{FailJob, LoseUnit, RenewLease};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use testkit::commands;

use catalog::library::video::Status;
use catalog::render::generation::{Stage, UnitState};
use catalog::render::job::Job;
use catalog::{Catalog, Command, Rejection, Reply};
use coordinator::raft::{Error, Handle};
use protocol::failure::FailureClass;
use protocol::id::{GenerationId, JobId};
use protocol::job::{Progress, Unit};
use protocol::time::Span;
use tokio::time::sleep;

use super::random::Shared;
use super::world;

type RenderedUnit = (GenerationId, Unit, u32);

/// Finished units of one machine, which survive its failure.
#[derive(Clone, Default)]
pub struct Outbox(Arc<Mutex<BTreeSet<RenderedUnit>>>);

impl Outbox {
    pub fn insert(&self, unit: RenderedUnit) {
        self.0.lock().expect("no panic").insert(unit);
    }

    pub fn len(&self) -> usize {
        self.0.lock().expect("no panic").len()
    }
}

/// The simulated origin. It records which attempts have published the files of each unit.
#[derive(Clone, Default)]
pub struct Origin(Arc<Mutex<Files>>);

type Files = BTreeMap<(GenerationId, Unit), BTreeSet<u32>>;

/// State for the work of one node.
#[derive(Clone)]
pub struct NodeContext {
    pub catalog: Handle,
    pub outbox: Outbox,
    pub origin: Origin,
    pub shared: Shared,
}

/// Polls the catalogue, as the real job runner and publisher do.
pub async fn run(here: NodeContext) {
    let mut at_work: BTreeSet<(JobId, u32)> = BTreeSet::new();
    loop {
        let me = here.catalog.node();
        let mine: Vec<Arc<Job>> = here
            .catalog
            .read(|catalog| catalog.jobs_running_on(me).cloned().collect());
        for job in mine {
            if at_work.insert((job.id, job.epoch)) {
                tokio::spawn(attempt(here.clone(), job));
            }
        }
        publish(&here).await;
        sleep(Duration::from_millis(100)).await;
    }
}

/// Runs one attempt at a job. It renews its lease, and stops if the lease is stale.
async fn attempt(here: NodeContext, job: Arc<Job>) {
    let node = here.catalog.node();
    let (steps, fails) = here.shared.chance(|c| (c.within(1..8), c.happens(60)));
    for step in 0..steps {
        sleep(Duration::from_millis(300)).await;
        let now = here.catalog.read(Catalog::at);
        let command = Command::RenewLease(RenewLease {
            job: job.id,
            epoch: job.epoch,
            node,
            lease_until: now + LEASE,
            progress: Progress {
                done: step,
                total: steps,
            },
        });
        if let Err(Error::Rejected(Rejection::Stale { .. })) =
            here.catalog.propose(Caller::Node, command).await
        {
            return;
        }
    }
    let command = if fails {
        Command::FailJob(FailJob {
            job: job.id,
            epoch: job.epoch,
            node,
            failure: world::failure(FailureClass::Crashed),
        })
    } else {
        if let catalog::render::job::Kind::Unit { generation, unit } = job.kind {
            here.outbox.insert((generation, unit, job.epoch));
        }
        let result = here.catalog.read(|catalog| {
            let current = catalog.job(job.id).filter(|now| now.epoch == job.epoch);
            current.map(|_| world::result_of(catalog, &job))
        });
        let Some(result) = result else { return };
        commands::finish_job(job.id, job.epoch, node, result)
    };
    // Retry until the cluster has recorded the result, or no longer needs it.
    loop {
        match here.catalog.propose(Caller::Node, command.clone()).await {
            Ok(_) | Err(Error::Rejected(_) | Error::Closed) => return,
            Err(_) => sleep(Duration::from_millis(200)).await,
        }
    }
}

/// Duration of a lease in the simulation.
pub const LEASE: Span = Span::from_secs(3);

/// Uploads finished units to the origin; the leader publishes complete videos.
async fn publish(here: &NodeContext) {
    let me = here.catalog.node();
    let leads = here.catalog.is_leader();
    let (rendered, whole): (Vec<RenderedUnit>, Vec<GenerationId>) = here.catalog.read(|catalog| {
        let rendered = catalog.rendered_units_on(me);
        let rendered = rendered.map(|(generation, unit, epoch)| (generation.id, unit, epoch));
        let whole = catalog.generations_in(Stage::Building);
        let whole = whole.filter(|generation| leads && generation.is_whole());
        (
            rendered.collect(),
            whole.map(|generation| generation.id).collect(),
        )
    });
    for (generation, unit, epoch) in rendered {
        let is_here = here
            .outbox
            .0
            .lock()
            .expect("no panic")
            .contains(&(generation, unit, epoch));
        let command = if is_here {
            let mut origin = here.origin.0.lock().expect("no panic");
            origin.entry((generation, unit)).or_default().insert(epoch);
            drop(origin);
            commands::publish_unit(generation, unit, epoch)
        } else {
            Command::LoseUnit(LoseUnit {
                generation,
                unit,
                epoch,
            })
        };
        propose(here, command).await;
    }
    for generation in whole {
        propose(here, Command::PublishGeneration { generation }).await;
    }
}

async fn propose(here: &NodeContext, command: Command) -> Option<Reply> {
    here.catalog.propose(Caller::Node, command).await.ok()
}

/// Whether every original was rendered and published, or has a failure with a reason.
pub fn nothing_is_left(catalog: &Catalog) -> bool {
    let mut videos = catalog.videos();
    videos.all(|video| match video.status {
        Status::Kept | Status::Ready | Status::Uploading => true,
        Status::Failed => video.failure.is_some(),
        Status::Probing | Status::Rendering => false,
    })
}

/// Published units whose files are missing in the origin.
pub fn dangling(catalog: &Catalog, origin: &Origin) -> Vec<String> {
    let origin = origin.0.lock().expect("no panic");
    let mut found = Vec::new();
    for generation in catalog.generations() {
        for (unit, state) in &generation.units {
            let job = catalog.jobs_of_video(generation.video).find(|job| {
                job.kind
                    == catalog::render::job::Kind::Unit {
                        generation: generation.id,
                        unit: *unit,
                    }
            });
            let attempts = origin.get(&(generation.id, *unit));
            let there = job.is_none_or(|job| attempts.is_some_and(|a| a.contains(&job.epoch)));
            if matches!(state, UnitState::Published { .. }) && !there {
                found.push(format!(
                    "{unit} of {} is published and not there",
                    generation.id
                ));
            }
        }
    }
    found
}
