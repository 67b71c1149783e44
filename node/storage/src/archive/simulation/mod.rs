//! Runs the catalogue and the batches of several nodes against faulty archives, from a seed.
//!
//! Each step performs one call of a batch, one action of a user or one fault. Conditional puts
//! are atomic. The catalogue and the clock are always right, except in [`disaster`].
//! `SIMULATION_SEEDS=first..last` selects other seeds.

mod check;
mod disaster;
mod link;
mod nodes;
mod users;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use bytes::Bytes;
use catalog::archive::{
    ArchiveCommand, ArchiveCopy, CopyState, Details, FolderId, Mount, NOTICE_PERIOD,
};
use catalog::deletion::DeletionCommand;
use catalog::library::video::Video;
use catalog::{Catalog, Command, Reply};
use object_store::memory::InMemory;
use protocol::format_level::FormatLevel;
use protocol::id::{BlobHash, NodeId, VideoId};
use protocol::time::{Span, Timestamp};
use testkit::commands;
use testkit::world::{World, at_ms, node};
use tokio::task::JoinHandle;

use self::check::Event;
use self::link::Request;
use super::leader::Cursors;
use super::marker;
use crate::origin::Origin;

const DEFAULT_SEEDS: u64 = 5;
/// The steps with faults, each of which takes a minute.
const STEPS: u64 = 2_500;
/// Limit on the steps for which a node stalls, or an archive is unmounted.
const OUTAGE_STEPS: u64 = 300;
/// Limit on the rounds of all nodes' work after the faults have stopped.
const ROUNDS: usize = 30;
/// The archive that is unmounted once in each run.
const NAS: &str = "nas";
const BUCKET: &str = "bucket";

/// The outcome that users have requested for an original.
#[derive(Default)]
struct Expected {
    archives: BTreeSet<&'static str>,
    leaves_nodes: Option<bool>,
}

struct Simulation {
    /// The seed, and the count of random numbers so far.
    random: [u64; 2],
    step: u64,
    now: Timestamp,
    has_faults: bool,
    /// False only to test the checks.
    reads_back: bool,
    /// Whether the catalogue or a store may have changed since the last check.
    is_changed: bool,
    world: World,
    cursors: Cursors,
    /// Proposals that can still be applied.
    delayed: Vec<Command>,
    stores: BTreeMap<String, InMemory>,
    /// Takes the place of [`NAS`] during the steps in `unmounted`.
    mount_point: InMemory,
    unmounted: Range<u64>,
    /// The live nodes, each with the step until which it is stalled.
    nodes: BTreeMap<NodeId, u64>,
    /// The originals that were written to each node. Only [`disaster`] removes any.
    disks: BTreeSet<(VideoId, NodeId)>,
    batches: BTreeMap<(NodeId, FolderId), JoinHandle<()>>,
    requests: (mpsc::Sender<Request>, mpsc::Receiver<Request>),
    waiting: Vec<Request>,
    uploads: u64,
    /// The originals that weren't purged.
    expected: BTreeMap<VideoId, Expected>,
    /// The archive, key, version and hash of each file that isn't the cluster's.
    foreign: Vec<(&'static str, String, String, BlobHash)>,
    /// The copies that must be deleted, each with its version.
    purged: Vec<(ArchiveCopy, String)>,
    reached: BTreeSet<Event>,
}

fn contents(video: VideoId) -> Bytes {
    video.to_string().into()
}

impl Simulation {
    async fn new(seed: u64, reads_back: bool) -> Self {
        Self {
            reads_back,
            ..Self::at_level(seed, FormatLevel::PREVIOUS).await
        }
    }

    async fn at_level(seed: u64, level: FormatLevel) -> Self {
        let mut it = Self {
            random: [seed, 0],
            step: 0,
            now: at_ms(0),
            has_faults: true,
            reads_back: true,
            is_changed: false,
            world: World::at_level(level),
            cursors: Cursors::default(),
            delayed: Vec::new(),
            stores: [NAS, BUCKET]
                .map(|name| (name.to_owned(), InMemory::new()))
                .into(),
            mount_point: InMemory::new(),
            unmounted: 0..0,
            nodes: (1..=4).map(|id| (NodeId(id), 0)).collect(),
            disks: BTreeSet::new(),
            batches: BTreeMap::new(),
            requests: mpsc::channel(),
            waiting: Vec::new(),
            uploads: 0,
            expected: BTreeMap::new(),
            foreign: Vec::new(),
            purged: Vec::new(),
            reached: BTreeSet::new(),
        };
        let start = 1 + it.below(STEPS - OUTAGE_STEPS);
        it.unmounted = start..start + 1 + it.below(OUTAGE_STEPS);
        for id in it.live_nodes() {
            assert!(it.apply(commands::announce(node(id.0))));
        }
        for name in [NAS, BUCKET] {
            let store = Origin::over(Arc::new(it.stores[name].clone()), true);
            let details = Details {
                id: marker::identify(&store, name, None).await.unwrap(),
                ..Details::default()
            };
            for node in it.live_nodes() {
                let (archive, details) = (name.to_owned(), Some(details.clone()));
                assert!(it.send(ArchiveCommand::Mount(Mount {
                    archive,
                    node,
                    details
                })));
            }
        }
        for _ in 0..6 {
            it.upload();
        }
        it
    }

    /// Returns the events that happened, or the first violation.
    async fn run(mut self) -> Result<BTreeSet<Event>> {
        while self.step < STEPS {
            self.step += 1;
            self.now = self.now + Span::from_secs(60);
            if [self.unmounted.start, self.unmounted.end].contains(&self.step) {
                self.interrupt_writes();
            }
            match self.below(1_000) {
                0..20 => self.act_as_user(),
                20..25 => self.damage_copy(),
                25..27 => self.crash_node(),
                27..40 => self.replicate(),
                40..50 => self.deliver_delayed(),
                50..70 => self.lead(),
                70..130 => {
                    let node = self.pick(self.live_nodes()).unwrap();
                    self.start_batches(node);
                }
                130..133 => self.end_notice_periods(),
                _ => self.answer_request(),
            }
            self.finish_step()
                .await
                .with_context(|| format!("step {}", self.step))?;
        }
        self.has_faults = false;
        self.settle().await?;
        // Nothing else finds the damage to a copy that is never read.
        self.verify(|_| true);
        self.end_notice_periods();
        self.settle().await?;
        self.check_outcome()?;
        Ok(self.reached)
    }

    /// Makes the announced deletions due.
    fn end_notice_periods(&mut self) {
        self.now = self.now + NOTICE_PERIOD;
        self.apply(Command::Deletion(DeletionCommand::Release));
    }

    async fn finish_step(&mut self) -> Result<()> {
        self.poll_batches().await?;
        if std::mem::take(&mut self.is_changed) {
            self.check_invariants()?;
        }
        Ok(())
    }

    /// Runs the batches until each has ended or waits for an answer.
    async fn poll_batches(&mut self) -> Result<()> {
        // The paused clock advances only when all tasks are idle, including blocking ones.
        tokio::time::sleep(Duration::from_millis(1)).await;
        self.waiting.extend(self.requests.1.try_iter());
        let ended: Vec<_> = self
            .batches
            .extract_if(.., |_, task| task.is_finished())
            .collect();
        for (_, task) in ended {
            task.await?;
        }
        Ok(())
    }

    async fn settle(&mut self) -> Result<()> {
        for _ in 0..ROUNDS {
            let applied = self.world.log.len();
            while !self.delayed.is_empty() {
                self.deliver_delayed();
            }
            // A copy that seemed missing while it was the only one waits for a user.
            self.verify(|copy| copy.state == CopyState::Damaged && !copy.is_due);
            self.replicate();
            self.lead();
            for node in self.live_nodes() {
                self.start_batches(node);
            }
            self.finish_step().await?;
            while !self.waiting.is_empty() {
                self.answer_request();
                self.finish_step().await?;
            }
            if self.world.log.len() == applied && self.catalog().due_archive_folders().is_empty() {
                return Ok(());
            }
        }
        bail!(
            "the work doesn't end; due folders: {:?}",
            self.catalog().due_archive_folders()
        )
    }

    /// Returns whether the command changed anything.
    fn apply(&mut self, command: Command) -> bool {
        self.record_events(&command);
        self.is_changed = true;
        let reply = self.world.apply(self.now, command).reply;
        reply.is_ok_and(|reply| reply != Reply::Already)
    }

    fn send(&mut self, command: ArchiveCommand) -> bool {
        self.apply(Command::Archive(command))
    }

    const fn catalog(&self) -> &Catalog {
        &self.world.catalog
    }

    fn files(&self) -> impl Iterator<Item = &Video> {
        self.catalog().originals_after(None)
    }

    fn live_nodes(&self) -> Vec<NodeId> {
        self.nodes.keys().copied().collect()
    }

    fn below(&mut self, bound: u64) -> u64 {
        self.random[1] += 1;
        let hash = BlobHash::of(self.random.map(u64::to_be_bytes).as_flattened());
        u64::from_be_bytes(*hash.as_bytes().first_chunk().unwrap()) % bound
    }

    fn one_in(&mut self, count: u64) -> bool {
        self.below(count) == 0
    }

    fn fails_one_in(&mut self, count: u64) -> bool {
        self.has_faults && self.one_in(count)
    }

    fn pick<T>(&mut self, items: Vec<T>) -> Option<T> {
        let position = self.below(items.len().max(1) as u64);
        items.into_iter().nth(usize::try_from(position).unwrap())
    }
}

fn seeds() -> Range<u64> {
    let Ok(setting) = std::env::var("SIMULATION_SEEDS") else {
        return 0..DEFAULT_SEEDS;
    };
    let (first, last) = setting
        .split_once("..")
        .expect("SIMULATION_SEEDS is first..last");
    first.parse().unwrap()..last.parse().unwrap()
}

#[tokio::test(start_paused = true)]
async fn the_last_verified_copy_is_never_removed_and_all_work_ends() {
    let (seeds, mut reached) = (seeds(), BTreeSet::new());
    for seed in seeds.clone() {
        match Simulation::new(seed, true).await.run().await {
            Ok(events) => reached.extend(events),
            Err(error) => panic!("SIMULATION_SEEDS={seed}..{}: {error:#}", seed + 1),
        }
    }
    // An idle cluster would pass every other check.
    if seeds.end - seeds.start >= DEFAULT_SEEDS {
        assert_eq!(reached, BTreeSet::from(Event::ALL));
    }
}

#[tokio::test(start_paused = true)]
async fn the_checks_fail_if_nodes_report_copies_without_reading_them_back() {
    for seed in 0..20 {
        let outcome = Simulation::new(seed, false).await.run().await;
        if outcome.is_err_and(|error| format!("{error:#}").contains("lost its last copy")) {
            return;
        }
    }
    panic!("no seed lost an original");
}
