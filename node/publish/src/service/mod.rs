//! The publishing loop.
//!
//! Every node publishes its own units. The leader also writes playlists and removes retired
//! generations.

mod playlists;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::command::{LoseUnit, PublishUnit};
use catalog::render::generation::{Generation, Stage};
use coordinator::raft::{self, Handle};
use futures::stream::{self, StreamExt};
use media::hls::{manifest, names, playlist};
use node_core::origin::{self, Origin};
use node_core::telemetry::metrics;
use protocol::id::{GenerationId, NodeId};
use protocol::job::Unit;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};

use super::growing::Growing;
use super::pending::Pending;
use super::presence::Presence;
use super::retention::{self, GracePeriods};
use super::uploader::{self, OnWritten};
use super::{missing, mounted};

/// Number of units published in parallel.
const UNITS_AT_ONCE: usize = 2;

/// Time between two rounds if nothing wakes the loop earlier.
const TICK: Duration = Duration::from_secs(10);

/// Initial backoff after a failed round; it doubles with each further failure.
const BACKOFF: Duration = Duration::from_secs(2);

/// Maximum backoff, and therefore the longest time until a recovered origin is noticed.
const BACKOFF_MAX: Duration = Duration::from_secs(15);

/// Interval between availability probes while the origin is healthy.
const PROBE_EVERY: Duration = Duration::from_secs(30);

/// In a new cluster the leader publishes first. If it has not published to this origin after this
/// time, the node warns that the leader uses another one.
const EARLY: Duration = Duration::from_secs(30);

/// Maximum number of outbox folders to check in one round.
const OUTBOX_MAX: usize = 10_000;

/// Options of the publishing loop.
#[derive(Debug, Clone)]
pub struct Options {
    /// Finished units are in `<outbox>/<generation>/<unit>/`.
    pub outbox: PathBuf,
    /// How long the segments of a retired generation stay for current viewers.
    pub retired_grace: Duration,
    /// Whether to write playlists of videos that are still being rendered.
    pub growing: bool,
    pub keep: OnWritten,
}

/// Why a step failed. Each step is retried in the next round.
#[derive(Debug, thiserror::Error)]
pub(super) enum Error {
    #[error(transparent)]
    Catalog(#[from] raft::Error),
    #[error(transparent)]
    Origin(#[from] origin::Error),
    #[error(transparent)]
    Upload(#[from] uploader::Error),
    #[error("invalid manifest of {unit} in the origin: {source}")]
    Manifest { unit: Unit, source: manifest::Error },
    #[error(transparent)]
    Playlist(#[from] playlist::Error),
    #[error("cannot clean up {path}: {source}")]
    Outbox {
        path: PathBuf,
        source: std::io::Error,
    },
}

/// The publishing service.
#[derive(Debug)]
pub struct Service {
    pub(super) options: Options,
    catalog: Handle,
    origin: Origin,
    waiting: GracePeriods,
    growing: Growing,
    /// When this process wrote the playlists of complete videos.
    written_at: BTreeMap<GenerationId, Instant>,
    probed_at: Option<Instant>,
    /// When the configured origin was first found not to be the cluster's.
    unmounted_since: Option<Instant>,
    presence: Presence,
}

/// Result of a round.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Round {
    pub(super) fine: bool,
    /// Time until the next scheduled step.
    soon: Option<Duration>,
}

/// Result of publishing one unit.
enum UnitOutcome {
    Done,
    Failed,
    /// The origin is unavailable, for other units as well.
    Outage,
}

impl Service {
    pub fn new(options: Options, catalog: Handle, origin: Origin) -> Self {
        Self {
            options,
            catalog,
            origin,
            waiting: GracePeriods::default(),
            growing: Growing::default(),
            written_at: BTreeMap::new(),
            probed_at: None,
            unmounted_since: None,
            presence: Presence::new(),
        }
    }

    /// Members of the cluster that publish elsewhere, as far as this node knows.
    pub fn strangers(&self) -> watch::Receiver<Vec<NodeId>> {
        self.presence.strangers()
    }

    /// Runs a round on every change of the catalogue until `shutdown`.
    pub async fn run(mut self, shutdown: CancellationToken) {
        let mut changes = self.catalog.changes();
        // Clean up files left by an earlier process immediately, then at every tick.
        let mut clean_at = Instant::now();
        let mut backoff = BACKOFF;
        loop {
            changes.mark_unchanged();
            let round = async {
                let done = self.reconcile().await;
                if Instant::now() >= clean_at {
                    clean_at = Instant::now() + TICK;
                    if let Err(error) = self.clean_outbox().await {
                        warn!(%error, "cannot clean up the outbox");
                    }
                }
                done
            };
            let round = tokio::select! {
                round = round => round,
                () = shutdown.cancelled() => return,
            };
            // Back off after a failed round, so that a permanent error does not flood the log. A
            // change in the catalogue can still start the next round after the minimum delay.
            let (at_least, at_most) = if round.fine {
                backoff = BACKOFF;
                (Duration::ZERO, round.soon.unwrap_or(TICK))
            } else {
                let pause = jittered(backoff);
                backoff = (backoff * 2).min(BACKOFF_MAX);
                (BACKOFF, pause)
            };
            let changed = async {
                tokio::time::sleep(at_least).await;
                changes.changed().await
            };
            tokio::select! {
                () = shutdown.cancelled() => return,
                () = tokio::time::sleep(at_most) => {}
                changed = changed => if changed.is_err() {
                    return;
                },
            }
        }
    }

    /// Runs one round.
    pub(super) async fn reconcile(&mut self) -> Round {
        let me = self.catalog.node();
        let leader = self.catalog.is_leader();
        let pending = self
            .catalog
            .read(|catalog| Pending::of(catalog, me, leader));
        metrics::publish_waiting(pending.units.len());
        let mut round = Round {
            fine: true,
            soon: None,
        };
        match self.check_origin().await {
            Ok(true) => {}
            Ok(false) => {
                round.fine = false;
                return round;
            }
            Err(error) => {
                let units = pending.units.len();
                warn!(%error, units, "the origin is unavailable, finished units are waiting");
                round.fine = false;
                return round;
            }
        }
        {
            // Collect the futures first: with a closure inside the stream, `spawn` fails to compile
            // ("not general enough").
            let units: Vec<_> = (pending.units.iter())
                .map(|(generation, unit, epoch)| self.publish_unit(generation, *unit, *epoch))
                .collect();
            let mut outcomes = stream::iter(units).buffer_unordered(UNITS_AT_ONCE);
            while let Some(outcome) = outcomes.next().await {
                round.fine &= matches!(outcome, UnitOutcome::Done);
                if matches!(outcome, UnitOutcome::Outage) {
                    // Stop here: thousands of units may be waiting, and trying each of them would
                    // take hours.
                    return round;
                }
            }
        }
        let restored = self.restore_playlists().await;
        for generation in &pending.whole {
            if let Err(error) = self.publish_playlists(generation).await {
                warn!(generation = %generation.id, video = %generation.video, %error, "cannot write playlists");
                round.fine = false;
            }
        }
        if self.options.growing {
            self.write_growing(&pending, &mut round).await;
        }
        for generation in &pending.retired {
            if let Err(error) = self.retire(generation).await {
                warn!(generation = %generation.id, video = %generation.video, %error, "cannot remove a retired generation");
                round.fine = false;
            }
        }
        if let Err(error) = restored {
            warn!(%error, "cannot check playlists again");
            round.fine = false;
        }
        round
    }

    /// Probes the origin with a small request if it was unavailable or a probe is due. Returns
    /// whether the origin belongs to the cluster.
    ///
    /// The probe detects an outage before many units are tried, and keeps this node's health check
    /// up to date.
    async fn check_origin(&mut self) -> Result<bool, origin::Error> {
        let away = self.origin.trouble().borrow().is_some() || self.origin.doubt().is_some();
        if !away && self.probed_at.is_some_and(|at| at.elapsed() < PROBE_EVERY) {
            return Ok(true);
        }
        self.probed_at = None;
        // Any response shows that the origin is up, even "not found".
        match self.origin.size("hls/probe").await {
            Err(error) if error.is_outage() => return Err(error),
            _ => {}
        }
        if !mounted::is_mounted(&self.catalog, &self.origin).await? {
            let since = *self.unmounted_since.get_or_insert_with(Instant::now);
            if since.elapsed() > EARLY && self.origin.doubt().is_none() {
                let doubt = mounted::leader_elsewhere_warning(self.origin.url());
                self.origin.set_doubt(Some(doubt));
            }
            return Ok(false);
        }
        if self.unmounted_since.take().is_some() {
            // This may be a different origin now, so discard everything cached from the old one.
            self.growing = Growing::default();
        }
        self.probed_at = Some(Instant::now());
        if let Err(error) = missing::render_missing(&self.catalog, &self.origin).await {
            warn!(%error, "cannot check for files missing from the origin");
        }
        match self.presence.check(&self.catalog, &self.origin).await {
            Err(error) if error.is_outage() => Err(error),
            Err(error) => {
                warn!(%error, "cannot read the markers of other nodes in the origin");
                Ok(true)
            }
            Ok(()) => Ok(true),
        }
    }

    /// Whether the data just written is in the cluster's origin: it may have been unmounted since
    /// the last check. Call this before the catalogue is updated.
    async fn is_still_mounted(&self) -> Result<bool, origin::Error> {
        mounted::is_mounted(&self.catalog, &self.origin).await
    }

    /// Writes playlists of videos that are still being rendered.
    async fn write_growing(&mut self, pending: &Pending, round: &mut Round) {
        let building = pending.growing.iter().map(|generation| generation.id);
        let building: BTreeSet<GenerationId> = building.collect();
        self.growing.keep(|id| building.contains(&id));
        for generation in &pending.growing {
            match self
                .growing
                .write(generation, &self.catalog, &self.origin)
                .await
            {
                Ok(None) => {}
                Ok(Some(soon)) => {
                    round.soon = Some(round.soon.map_or(soon, |sooner| sooner.min(soon)));
                }
                Err(error) => {
                    warn!(generation = %generation.id, video = %generation.video, %error, "cannot write growing playlists");
                    round.fine = false;
                }
            }
        }
    }

    /// Publishes one unit, or reports it to the catalogue as lost.
    async fn publish_unit(&self, generation: &Generation, unit: Unit, epoch: u32) -> UnitOutcome {
        let folder = unit_folder(&self.options.outbox, generation.id, unit);
        let (video, id) = (generation.video, generation.id);
        let began = Instant::now();
        let command = match uploader::upload(
            &self.origin,
            video,
            id,
            unit,
            &folder,
            &self.options.keep,
        )
        .await
        {
            Ok(manifest) => {
                match self.is_still_mounted().await {
                    Ok(true) => {}
                    Ok(false) => return UnitOutcome::Outage,
                    Err(error) => {
                        warn!(%error, "cannot read the marker of the origin");
                        return UnitOutcome::Outage;
                    }
                }
                let size_bytes = manifest.size_bytes();
                metrics::published(size_bytes, began.elapsed());
                info!(%video, generation = %id, %unit, size_bytes, "unit published");
                Command::PublishUnit(PublishUnit {
                    generation: id,
                    unit,
                    epoch,
                })
            }
            Err(error @ uploader::Error::Lost(_)) => {
                warn!(%video, generation = %id, %unit, %error, "a finished unit was lost, re-rendering it");
                Command::LoseUnit(LoseUnit {
                    generation: id,
                    unit,
                    epoch,
                })
            }
            Err(error) => {
                metrics::publish_failed();
                warn!(%video, generation = %id, %unit, %error, "cannot publish a unit, trying again");
                return if error.is_outage() {
                    UnitOutcome::Outage
                } else {
                    UnitOutcome::Failed
                };
            }
        };
        match self.catalog.propose(Caller::Node, command).await {
            Ok(_) => {}
            // Another node's result was accepted, or the video was deleted. The folder may already
            // belong to a newer attempt, so keep it until the generation is finished.
            Err(raft::Error::Rejected(rejection)) => {
                debug!(%video, generation = %id, %unit, %rejection, "the unit is no longer needed");
                return UnitOutcome::Done;
            }
            Err(error) => {
                warn!(%video, generation = %id, %unit, %error, "cannot report a published unit to the catalogue");
                return UnitOutcome::Failed;
            }
        }
        // The catalogue has recorded the unit, so its folder is no longer needed.
        if let Err(error) = retention::remove_folder(&folder).await {
            warn!(%error, folder = %folder.display(), "cannot remove a published unit from the outbox");
        }
        UnitOutcome::Done
    }

    /// Removes a retired generation from the origin: playlists now, the rest after the grace
    /// period.
    async fn retire(&mut self, generation: &Generation) -> Result<(), Error> {
        let id = generation.id;
        let base = names::folder(generation.video, id);
        if self.waiting.is_new(id) {
            retention::close(&self.origin, &base).await?;
            self.waiting.begin(id, Instant::now());
        }
        if !self
            .waiting
            .is_over(id, self.options.retired_grace, Instant::now())
        {
            return Ok(());
        }
        let objects = retention::sweep(&self.origin, &base).await?;
        match self
            .catalog
            .propose(Caller::Node, Command::ForgetGeneration { generation: id })
            .await
        {
            Ok(_) | Err(raft::Error::Rejected(_)) => {}
            Err(error) => return Err(error.into()),
        }
        self.waiting.end(id);
        info!(video = %generation.video, generation = %id, objects, "removed a retired generation");
        Ok(())
    }

    /// Removes outbox folders of generations that are deleted, retired or published.
    pub(super) async fn clean_outbox(&self) -> Result<(), Error> {
        let outbox = &self.options.outbox;
        let failed = |path: &Path| {
            let path = path.to_owned();
            move |source| Error::Outbox { path, source }
        };
        let found = retention::outbox(outbox, OUTBOX_MAX)
            .await
            .map_err(failed(outbox))?;
        if found.is_empty() {
            return Ok(());
        }
        // Wait until the catalogue is up to date. Otherwise it may lack a generation that this node
        // is working on.
        self.catalog.linearize().await?;
        for generation in found {
            let dead = self.catalog.read(|catalog| {
                catalog
                    .generation(generation)
                    .is_none_or(|generation| generation.stage != Stage::Building)
            });
            if dead {
                let folder = outbox.join(generation.to_string());
                retention::remove_folder(&folder)
                    .await
                    .map_err(failed(&folder))?;
            }
        }
        Ok(())
    }
}

/// Adds jitter: returns a random duration between half of `pause` and all of it, so that nodes do
/// not retry in lockstep after an outage.
fn jittered(pause: Duration) -> Duration {
    let random = uuid::Uuid::now_v7().as_u128() % 1000;
    pause / 2 + pause * u32::try_from(random).unwrap_or(0) / 2000
}

/// Folder of a unit in the outbox.
pub(super) fn unit_folder(outbox: &Path, generation: GenerationId, unit: Unit) -> PathBuf {
    outbox.join(generation.to_string()).join(unit.to_string())
}
