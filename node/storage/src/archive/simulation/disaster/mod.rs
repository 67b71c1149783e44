//! Adds the faults after which the catalogue or the clock is wrong, and checks that no bytes are lost.
//!
//! The nodes' disks are separate from the catalogue here, and the deletion guard decides what leaves them.
//! Every second seed runs at the previous format level.

mod faults;
mod oracle;
mod users;

use std::collections::BTreeSet;
use std::sync::Arc;

use anyhow::{Context as _, Result, ensure};
use bytes::Bytes;
use catalog::archive::{ArchiveCommand, FolderId, Urgency};
use catalog::deletion::{DeletionCommand, Doubt};
use catalog::library::trash::TrashCommand;
use catalog::{Catalog, Command};
use futures::{FutureExt as _, TryStreamExt as _};
use node_base::config;
use object_store::{ObjectMeta, ObjectStore as _};
use protocol::cluster::settings::Settings;
use protocol::format_level::FormatLevel;
use protocol::id::{BlobHash, NodeId, UserId, VideoId};
use protocol::time::Span;
use testkit::commands;
use testkit::world::{World, at_ms, video_id};

use self::oracle::{Oracle, TRASH_PERIOD};
use super::{BUCKET, DEFAULT_SEEDS, NAS, STEPS, Simulation, contents, seeds};
use crate::archive::Target;
use crate::deletion_guard::{self, LocalStatus, local_status};
use crate::origin::Origin;

/// The situations that the seeds must reach; see [`event_of`].
const EVENTS: [&str; 7] = [
    "freeing",
    "rename",
    "expiry",
    "end of notice",
    "deletion",
    "rollback",
    "foreign deletion",
];

struct Disaster {
    cluster: Simulation,
    oracle: Oracle,
    backup: Option<(Catalog, Oracle)>,
    /// The catalogue of a copy of the cluster, which uses the same archives.
    clone: Option<World>,
    is_nas_dead: bool,
    /// False only to test the checks.
    has_guards: bool,
}

impl Disaster {
    async fn new(seed: u64, has_guards: bool) -> Self {
        let level = if seed % 2 == 1 {
            FormatLevel::PREVIOUS
        } else {
            FormatLevel::NEWEST
        };
        let mut cluster = Simulation::at_level(seed, level).await;

        let settings = Settings {
            trash_kept_for: Some(TRASH_PERIOD),
            archive_copies: Some(1),
            ..Settings::default()
        };
        let administrator = commands::create_user(UserId::derived(at_ms(0), 0, 20), "ana", true);
        assert!(cluster.apply(Command::SetSettings { settings }));
        assert!(cluster.apply(Command::Users(administrator)));

        let mut oracle = Oracle::default();
        for video in cluster.expected.keys() {
            oracle.add(*video);
        }

        Self {
            cluster,
            oracle,
            backup: None,
            clone: None,
            is_nas_dead: false,
            has_guards,
        }
    }

    /// Returns the events that happened, or the first violation.
    async fn run(mut self) -> Result<BTreeSet<&'static str>> {
        for step in 1..=STEPS {
            self.cluster.step = step;
            Box::pin(self.step())
                .await
                .with_context(|| format!("step {step}"))?;
        }

        // A wrong deletion may still be waiting for a hold or a notice period to end.
        for _ in 0..3 {
            self.resume();
            self.run_for(days(8)).await.context("after the faults")?;
        }

        self.cluster.world.assert_invariants();
        let log = self.cluster.world.log.iter();
        Ok(log.filter_map(|(_, command)| event_of(command)).collect())
    }

    async fn step(&mut self) -> Result<()> {
        self.advance(Span::from_secs(60));
        if self.cluster.catalog().needs_tick(self.cluster.now) {
            self.send(DeletionCommand::Tick);
        }

        let unmounted = &self.cluster.unmounted;
        if [unmounted.start, unmounted.end].contains(&self.cluster.step) {
            self.cluster.interrupt_writes();
        }

        let node = self.cluster.pick(self.cluster.live_nodes()).unwrap();
        match self.cluster.below(1_000) {
            0..25 => self.act_as_user(),
            25..30 => self.flip_bit(),
            30..32 => self.cluster.stop_batches(node),
            32 if self.cluster.one_in(8) => self.kill_nas(),
            33..37 => {
                let period = days(1 + self.cluster.below(9));
                self.run_for(period).await?;
            }
            37..49 => self.mislead_catalogue().await?,
            49..57 => self.resume(),
            57..70 => self.cluster.replicate(),
            70..80 => self.cluster.deliver_delayed(),
            80..100 => self.lead(),
            100..120 => self.sweep(),
            120..125 => self.start_guards(node),
            125..185 => self.cluster.start_batches(node),
            _ => self.cluster.answer_request(),
        }
        self.finish_step().await
    }

    /// Lets confirmed time pass, after a round of work without faults.
    async fn run_for(&mut self, period: Span) -> Result<()> {
        self.cluster.has_faults = false;
        while !self.cluster.delayed.is_empty() {
            self.cluster.deliver_delayed();
        }

        self.lead();
        self.run_due_batches().await?;
        self.lead();
        self.sweep();
        self.check()?;
        self.cluster.has_faults = true;

        self.advance(period);
        self.confirm_gap();
        Ok(())
    }

    fn advance(&mut self, by: Span) {
        self.cluster.now = self.cluster.now + by;
        self.oracle.advance(by);
    }

    /// Confirms the time since the catalogue's last entry.
    fn confirm_gap(&mut self) {
        let from = self.cluster.catalog().at();
        self.send(DeletionCommand::Tick);
        self.send(DeletionCommand::ConfirmGap(from));
    }

    /// Does the leader's work, and has the copies that are in doubt verified.
    fn lead(&mut self) {
        self.cluster.lead();

        let catalog = self.cluster.catalog();
        let now = self.cluster.now;
        let mut due = Vec::new();
        if !catalog.are_deletions_held() {
            due.extend(catalog.expired_trash(now).into_iter().map(Command::Trash));
        }
        if catalog
            .pending_deletions()
            .any(|deletion| catalog.can_release(deletion, now))
        {
            due.push(Command::Deletion(DeletionCommand::Release));
        }
        for archive in catalog.archives() {
            due.extend(catalog.originals_to_check(archive, now).map(|file| {
                Command::Archive(ArchiveCommand::Verify(
                    vec![file.id],
                    Some(archive.name.clone()),
                ))
            }));
        }

        for command in due {
            self.cluster.apply(command);
        }
    }

    /// Removes the files from the nodes' disks that the deletion guard gives up.
    fn sweep(&mut self) {
        for (video, node) in self.cluster.disks.clone() {
            let blob = BlobHash::of(&contents(video));
            let is_intact_on = |other: NodeId| self.cluster.disks.contains(&(video, other));
            let status = local_status(
                self.cluster.catalog(),
                &blob,
                node,
                Urgency::Normal,
                &is_intact_on,
            );

            if !matches!(status, LocalStatus::Needed | LocalStatus::Unknown) {
                self.cluster.disks.remove(&(video, node));
                self.cluster.is_changed = true;
                self.send(DeletionCommand::Confirm(node, vec![blob]));
            }
        }
    }

    /// Has `node` check the archives for signs of another copy of the cluster.
    fn start_guards(&mut self, node: NodeId) {
        // They run like the batches of folders that don't exist.
        for (name, folder) in [(NAS, FolderId::MAX), (BUCKET, FolderId::MAX - 1)] {
            let is_busy = self.cluster.batches.contains_key(&(node, folder));
            if is_busy || !self.has_guards || !self.cluster.is_mounted(name) {
                continue;
            }

            let link = self.cluster.link(node, name);
            let section = config::Archive {
                name: name.to_owned(),
                ..config::Archive::default()
            };
            let target = Target::new(section, Origin::over(Arc::new(link.clone()), true));
            let revision = self.cluster.catalog().revision();

            let task = tokio::spawn(async move {
                // Failures are injected, and the next guard tries again.
                drop(
                    deletion_guard::revision::check_archive(&link, &target.store, name, revision)
                        .await,
                );
                drop(deletion_guard::archive::cancel_foreign_deletions(&link, &target).await);
            });
            self.cluster.batches.insert((node, folder), task);
        }
    }

    async fn run_due_batches(&mut self) -> Result<()> {
        for node in self.cluster.live_nodes() {
            self.cluster.start_batches(node);
        }
        self.finish_batches().await
    }

    /// Faults must be disabled, or a stalled node would never get its answer.
    async fn finish_batches(&mut self) -> Result<()> {
        self.finish_step().await?;
        while !self.cluster.waiting.is_empty() {
            self.cluster.answer_request();
            self.finish_step().await?;
        }
        Ok(())
    }

    async fn finish_step(&mut self) -> Result<()> {
        self.cluster.poll_batches().await?;
        if std::mem::take(&mut self.cluster.is_changed) {
            self.check()?;
        }
        Ok(())
    }

    /// Searches the disks and archives for each protected original, without the catalogue.
    fn check(&self) -> Result<()> {
        let mut missing: Vec<VideoId> = self.oracle.protected();
        missing.retain(|video| !self.cluster.disks.iter().any(|(stored, _)| stored == video));

        for archive in [NAS, BUCKET] {
            if !missing.is_empty() {
                let stored = self.contents_of(archive);
                missing.retain(|video| !stored.contains(&contents(*video)));
            }
        }

        ensure!(missing.is_empty(), "no copy is left of {missing:?}");
        Ok(())
    }

    /// The contents of the files in an archive that have the size of an original.
    fn contents_of(&self, archive: &str) -> Vec<Bytes> {
        let size_bytes = contents(video_id(0)).len() as u64;
        let listing = self.cluster.stores[archive].list(None);
        let files = listing
            .try_collect::<Vec<ObjectMeta>>()
            .now_or_never()
            .unwrap()
            .unwrap();

        files
            .iter()
            .filter(|file| file.size == size_bytes)
            .filter_map(|file| self.cluster.read(archive, file.location.as_ref()))
            .map(|(_, bytes)| bytes)
            .collect()
    }

    fn send(&mut self, command: DeletionCommand) {
        self.cluster.apply(Command::Deletion(command));
    }
}

const fn days(count: u64) -> Span {
    Span::from_secs(count * 86_400)
}

fn event_of(command: &Command) -> Option<&'static str> {
    Some(match command {
        Command::Archive(ArchiveCommand::Free(_)) => "freeing",
        Command::Archive(ArchiveCommand::Rename(_)) => "rename",
        Command::Trash(TrashCommand::Delete { .. }) => "expiry",
        Command::Deletion(DeletionCommand::Release) => "end of notice",
        Command::Archive(ArchiveCommand::Deleted(..)) => "deletion",
        Command::Deletion(DeletionCommand::Hold(Doubt::StorageAhead { .. })) => "rollback",
        Command::Deletion(DeletionCommand::Hold(
            Doubt::ForeignDeletion(_) | Doubt::DeletionBeforeTakeover(_),
        )) => "foreign deletion",
        _ => return None,
    })
}

async fn simulate(seed: u64, has_guards: bool) -> Result<BTreeSet<&'static str>> {
    let disaster = Box::pin(Disaster::new(seed, has_guards)).await;
    Box::pin(disaster.run()).await
}

#[tokio::test(start_paused = true)]
async fn a_wrong_catalogue_or_clock_destroys_no_original() {
    let seeds = seeds();
    let mut reached = BTreeSet::new();
    for seed in seeds.clone() {
        match simulate(seed, true).await {
            Ok(events) => reached.extend(events),
            Err(error) => panic!("SIMULATION_SEEDS={seed}..{}: {error:#}", seed + 1),
        }
    }

    // A cluster that never deletes anything would pass every other check.
    if seeds.end - seeds.start >= DEFAULT_SEEDS {
        assert_eq!(reached, BTreeSet::from(EVENTS));
    }
}

#[tokio::test(start_paused = true)]
async fn the_checks_fail_if_nodes_ignore_the_announcements_of_a_clone() {
    for seed in 0..20 {
        let outcome = simulate(seed, false).await;
        if outcome.is_err_and(|error| format!("{error:#}").contains("the clone: no copy is left")) {
            return;
        }
    }
    panic!("no seed lost an original");
}
