//! Removes unreferenced objects from the origin (the sweep phase of mark and sweep).
//!
//! Only objects older than the grace period are considered. Each is checked against an up-to-date
//! catalogue after it was listed and right before its removal. This is safe because ids are never
//! reused: an object that is unreferenced at that point can never be referenced again.

mod sweeper;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use coordinator::raft;
use coordinator::raft::Handle;
use futures::stream::StreamExt as _;
use node_storage::origin::{self, Found, Origin, UnfinishedList};
use protocol::id::{BlobHash, GenerationId};

pub use self::sweeper::{State, SweepOutcome, Sweeper, regularly};
use super::origin_marker;
use super::orphans;
use super::orphans::{Classification, Reason};
use super::{growing_playlists, service};

/// Number of objects checked with one read of the catalogue.
const BATCH: usize = 1000;

/// Maximum number of objects listed in a report; the others are only counted.
pub const LISTED_MAX: usize = 10_000;

/// A partial file in a folder is abandoned after this time without a write. Uploads time out sooner.
const ABANDONED_AFTER: Duration = Duration::from_hours(2);

/// Options of a sweep.
#[derive(Debug, Clone, Copy)]
pub struct Options {
    /// Minimum age of objects to remove.
    pub grace: Duration,
    /// Report the removable objects without removing them.
    pub dry_run: bool,
    /// Also remove the objects of retired generations, whatever their age.
    pub retired: bool,
    /// Number of objects to list in the report.
    pub list_max: usize,
    /// Interval between sweeps, if this is a scheduled one.
    ///
    /// A scheduled sweep always reads the manifests for recently modified objects, and rotates
    /// through those of the other generations, because a million videos have ten million manifests.
    pub every: Option<Duration>,
}

/// Number of scheduled sweeps that it takes to read the manifests of all generations once.
const TURNS: i64 = 32;

/// Why a sweep ended early. Objects removed before that stay removed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Origin(#[from] origin::Error),
    #[error("cannot read an up-to-date catalogue, so the sweep stopped: {0}")]
    Catalog(#[from] raft::Error),
    #[error("nothing was removed: {0}")]
    Unmounted(String),
}

/// An object that was removed, or would be in a dry run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listed {
    pub key: String,
    pub size_bytes: u64,
    pub reason: Reason,
}

/// Number and size of objects.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Sum {
    pub objects: u64,
    pub bytes: u64,
}

impl Sum {
    fn add(&mut self, bytes: u64) {
        self.objects += 1;
        self.bytes += bytes;
    }
}

/// Result of a sweep.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Report {
    pub dry_run: bool,
    pub needed: Sum,
    /// Unreferenced objects younger than the grace period.
    pub young: Sum,
    /// Objects that are not ours and are left alone.
    pub foreign: Sum,
    pub gone: BTreeMap<Reason, Sum>,
    /// The first of the objects counted in `gone`.
    pub listed: Vec<Listed>,
    /// Warnings, as full sentences, about objects that could not be checked.
    pub notices: Vec<String>,
}

/// Sweeps the whole origin once.
///
/// # Errors
/// The origin or the catalogue cannot be read, or the origin is not this cluster's alone.
pub async fn run(origin: &Origin, catalog: &Handle, options: Options) -> Result<Report, Error> {
    origin.expire_verification();
    if !origin_marker::is_mounted(catalog, origin).await? {
        let early = || "the cluster has not published to it yet".to_owned();
        return Err(Error::Unmounted(origin.doubt().unwrap_or_else(early)));
    }
    if let Some(warning) = origin.shared_warning() {
        return Err(Error::Unmounted(warning));
    }
    let mut sweep = Sweep::new(origin, catalog, options);
    for folder in ["hls", "pulls", origin::check::FOLDER] {
        let mut found = origin.walk(folder)?.chunks(BATCH);
        while let Some(batch) = found.next().await {
            let batch: Vec<Found> = batch.into_iter().collect::<Result<_, _>>()?;
            sweep.batch(batch).await?;
        }
    }
    sweep.unfinished().await?;
    Ok(sweep.report)
}

/// The last part of a sweep alone.
async fn abort_unfinished(
    origin: &Origin,
    catalog: &Handle,
    options: Options,
) -> Result<(), Error> {
    Sweep::new(origin, catalog, options).unfinished().await
}

struct Sweep<'a> {
    origin: &'a Origin,
    catalog: &'a Handle,
    options: Options,
    now_ms: i64,
    report: Report,
    /// Caches the most recently checked generation and the objects it needs. One entry is enough,
    /// because the listing is grouped by generation.
    needed: Option<(GenerationId, Option<BTreeSet<String>>)>,
}

impl<'a> Sweep<'a> {
    fn new(origin: &'a Origin, catalog: &'a Handle, options: Options) -> Self {
        Self {
            origin,
            catalog,
            options,
            now_ms: catalog.time_of_day().as_millis(),
            report: Report {
                dry_run: options.dry_run,
                ..Report::default()
            },
            needed: None,
        }
    }

    async fn batch(&mut self, batch: Vec<Found>) -> Result<(), Error> {
        self.catalog.linearize().await?;
        let check = origin::check::FOLDER;
        let mut orphans = Vec::new();
        for found in batch {
            let decision = self
                .catalog
                .read(|catalog| orphans::classify(catalog, &found.key, check));
            let reason = match decision {
                Classification::Orphan(reason) => Some(reason),
                Classification::Foreign => {
                    self.report.foreign.add(found.size_bytes);
                    continue;
                }
                Classification::Ask(id)
                    if self.is_due(id, found.modified_ms)
                        && !self.is_needed(id, &found.key).await? =>
                {
                    Some(Reason::NotNamed)
                }
                Classification::Retired => self.options.retired.then_some(Reason::Retired),
                Classification::Keep | Classification::Ask(_) => None,
            };
            match reason {
                None => self.report.needed.add(found.size_bytes),
                Some(reason) if reason != Reason::Retired && self.is_young(found.modified_ms) => {
                    self.report.young.add(found.size_bytes);
                }
                Some(reason) => orphans.push(Listed {
                    key: found.key,
                    size_bytes: found.size_bytes,
                    reason,
                }),
            }
        }
        if !self.options.dry_run {
            let keys = orphans.iter().map(|orphan| orphan.key.clone());
            self.origin.delete_all(keys).await?;
        }
        for orphan in orphans {
            self.report_removed(orphan);
        }
        Ok(())
    }

    fn report_removed(&mut self, orphan: Listed) {
        let sum = self.report.gone.entry(orphan.reason).or_default();
        sum.add(orphan.size_bytes);
        if self.report.listed.len() < self.options.list_max.min(LISTED_MAX) {
            self.report.listed.push(orphan);
        }
    }

    fn is_young(&self, modified_ms: i64) -> bool {
        self.age_ms(modified_ms) < millis(self.options.grace)
    }

    /// Whether this sweep compares an object of a published generation with its manifests.
    fn is_due(&self, id: GenerationId, modified_ms: i64) -> bool {
        let Some(every) = self.options.every else {
            return true;
        };
        // Allow two intervals, because a leader change can delay a sweep.
        let is_new = self.age_ms(modified_ms) < millis(self.options.grace + 2 * every);
        let hash = BlobHash::of(id.to_string().as_bytes());
        let turn = self.now_ms / millis(every).max(1);
        is_new || i64::from(hash.as_bytes()[0]) % TURNS == turn % TURNS
    }

    fn age_ms(&self, modified_ms: i64) -> i64 {
        self.now_ms.saturating_sub(modified_ms).max(0)
    }

    /// Whether the manifests of a published generation list an object. If they cannot be read, all
    /// its objects count as needed.
    async fn is_needed(&mut self, id: GenerationId, key: &str) -> Result<bool, Error> {
        if self.needed.as_ref().is_none_or(|(last, _)| *last != id) {
            self.needed = Some((id, self.read_needed(id).await?));
        }
        let needed = self.needed.as_ref().and_then(|(_, needed)| needed.as_ref());
        let name = key.splitn(4, '/').nth(3).unwrap_or_default();
        Ok(needed.is_none_or(|needed| orphans::is_needed(needed, name)))
    }

    /// Names of the objects that a generation needs, from its manifests; `None` if they cannot be
    /// read.
    async fn read_needed(&mut self, id: GenerationId) -> Result<Option<BTreeSet<String>>, Error> {
        let found = self.catalog.read(|catalog| catalog.generation(id).cloned());
        let Some(generation) = found else {
            return Ok(None);
        };
        let mut manifests = Vec::new();
        for &unit in generation.units.keys() {
            match growing_playlists::read(&generation, unit, self.origin).await {
                Ok(manifest) => manifests.push(manifest),
                Err(service::Error::Origin(error)) if error.is_outage() => return Err(error.into()),
                Err(error) => {
                    if self.report.notices.len() < 100 {
                        self.report.notices.push(format!(
                            "Cannot check the objects of {}: {error}.",
                            origin::folder_of(&generation)
                        ));
                    }
                    return Ok(None);
                }
            }
        }
        Ok(Some(orphans::needed(&manifests)))
    }

    /// Aborts unfinished multipart uploads.
    async fn unfinished(&mut self) -> Result<(), Error> {
        let found = match self.origin.unfinished().await {
            Ok(UnfinishedList::Found(found)) => found,
            Ok(UnfinishedList::ByTheStore(_)) => return Ok(()),
            Err(error) => {
                self.report
                    .notices
                    .push(format!("Cannot list unfinished uploads: {error}."));
                return Ok(());
            }
        };
        let is_running = |sweep: &Self, begun_ms| {
            let is_idle = sweep.age_ms(begun_ms) >= millis(ABANDONED_AFTER);
            sweep.is_young(begun_ms) && !(is_idle && sweep.origin.is_folder())
        };
        for upload in found {
            let ours = ["hls/", "pulls/", "check/"]
                .iter()
                .any(|ours| upload.key.starts_with(ours));
            if !ours {
                self.report.foreign.add(0);
            } else if upload.begun_ms.is_none_or(|begun| is_running(self, begun)) {
                self.report.young.add(0);
            } else {
                if !self.options.dry_run {
                    self.origin.abort(&upload).await?;
                }
                self.report_removed(Listed {
                    key: upload.key,
                    size_bytes: 0,
                    reason: Reason::Unfinished,
                });
            }
        }
        Ok(())
    }
}

fn millis(duration: Duration) -> i64 {
    i64::try_from(duration.as_millis()).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests;
