//! Stores a batch of small files of a card, without sessions in the spool.
//!
//! A batch takes only the simple cases: a new file at a free path, or one that the card already has
//! intact. Everything else is declined, so replacing, repairing and working offline are left to
//! ordinary uploads.

use std::collections::BTreeSet;
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::command::CompleteUpload;
use catalog::upload::OpenUpload;
use catalog::upload::card::{AddFile, Card, CardCommand};
use catalog::{Catalog, Command};
use node_base::runtime::{blocking, spawn};
use node_storage::blob::store::Claim;
use protocol::id::{BlobHash, UploadId, VideoId};
use protocol::upload::batch::{self, File, Outcome};
use protocol::upload::card::{self, CardLocation};
use protocol::upload::display_name;
use tokio::sync::OwnedSemaphorePermit;
use tracing::info;

use super::card::NAME_CHARS_MAX;
use super::card_identity::{file_at, offline_nodes, stored_id, successor};
use super::{Begin, Error, Handle};

/// How long a batch waits for its turn, for example behind those of slow clients.
const TURN_WITHIN: Duration = Duration::from_secs(10);

/// A batch whose contents have yet to arrive.
#[derive(Debug)]
pub(super) struct Batch {
    caller: Caller,
    owner: Option<BlobHash>,
    files: Vec<(File, Step)>,
    _reserved: Option<(OwnedSemaphorePermit, Claim)>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Step {
    Decline,
    /// The card already has the file.
    Keep(VideoId),
    Store(OpenUpload),
}

impl Batch {
    pub(super) fn wanted(&self) -> Vec<bool> {
        let steps = self.files.iter();
        steps.map(|(_, it)| matches!(it, Step::Store(_))).collect()
    }

    pub(super) fn wanted_bytes(&self) -> usize {
        let files = self.new_files();
        files.map(|(file, _)| file.size_bytes as usize).sum()
    }

    fn new_files(&self) -> impl Iterator<Item = (&File, &OpenUpload)> {
        self.files.iter().filter_map(|(file, step)| match step {
            Step::Store(open) => Some((file, open)),
            Step::Decline | Step::Keep(_) => None,
        })
    }

    fn decline_new(&mut self, is_declined: impl Fn(&File) -> bool) {
        for (file, step) in &mut self.files {
            if matches!(step, Step::Store(_)) && is_declined(file) {
                *step = Step::Decline;
            }
        }
    }

    /// Checks the new files together, because undoing a transaction that fails halfway is slow.
    fn fits(&self, catalog: &Catalog) -> bool {
        let Some((file, open)) = self.new_files().next() else {
            return true;
        };
        let (count, size_bytes) = (self.new_files().count(), self.wanted_bytes() as u64);
        let together = OpenUpload {
            size_bytes,
            ..open.clone()
        };
        let (video, location) = (None, file.location.clone());
        let account = self.owner.and_then(|owner| catalog.account(&owner));
        account.is_none_or(|account| size_bytes <= account.left_bytes())
            && catalog.count_paths(location.card) + count <= card::FILES_MAX
            && catalog.check_upload(self.caller, &together).is_ok()
            && catalog
                .check_filing(self.caller, &AddFile { video, location })
                .is_ok()
    }
}

impl Handle {
    /// Stores small files of one card, each given with its content. The caller must upload the
    /// declined ones by themselves.
    ///
    /// # Errors
    /// The batch exceeds a limit, a file doesn't have its listed size and hash, or storing fails.
    pub async fn store_batch(
        &self,
        caller: Caller,
        owner: Option<BlobHash>,
        files: Vec<(File, Vec<u8>)>,
    ) -> Result<Vec<Outcome>, Error> {
        self.check_member()?;
        if files
            .iter()
            .any(|(file, bytes)| bytes.len() != file.size_bytes as usize)
        {
            return Err(Error::FileMismatch);
        }

        let (list, contents): (Vec<File>, Vec<Vec<u8>>) = files.into_iter().unzip();
        let batch = Box::pin(self.begin_batch(caller, owner, list)).await?;
        let mut wanted = Vec::with_capacity(batch.wanted_bytes());
        for (bytes, is_wanted) in contents.into_iter().zip(batch.wanted()) {
            if is_wanted {
                wanted.extend_from_slice(&bytes);
            }
        }

        let finished = spawn(self.clone().finish_batch(batch, wanted));
        finished.await.unwrap_or(Err(Error::ShuttingDown))
    }

    /// Decides which of `files` the client must send, and reserves what they need.
    pub(super) async fn begin_batch(
        &self,
        caller: Caller,
        owner: Option<BlobHash>,
        files: Vec<File>,
    ) -> Result<Batch, Error> {
        if !batch::is_valid(&files) {
            return Err(Error::Invalid("the batch exceeds a limit".to_owned()));
        }
        for file in &files {
            Self::check_intake(file.intake.as_deref())?;
        }

        let turn = self.inner().batches.clone().acquire_owned();
        let turn = tokio::time::timeout(TURN_WITHIN, turn).await;
        let turn = turn.ok().and_then(Result::ok);
        // After a failover, the replica may not have the files that the other node has stored yet.
        let accepts = self.catch_up().await? && self.accepts_batches();
        let mut batch = Batch {
            caller,
            owner,
            files: self.plan_batch(caller, files, accepts),
            _reserved: None,
        };
        let claim = self.claim_space(batch.wanted_bytes() as u64);
        let reserved = turn.zip(claim.ok());
        if reserved.is_none() || !self.catalogue().read(|all| batch.fits(all)) {
            batch.decline_new(|_| true);
        }
        Ok(Batch {
            _reserved: reserved,
            ..batch
        })
    }

    fn accepts_batches(&self) -> bool {
        // `ingest.copies` promises a second node before the acknowledgement.
        self.options().copies == 1 && self.check_drained(&Begin::default()).is_ok()
    }

    fn plan_batch(&self, caller: Caller, files: Vec<File>, accepts: bool) -> Vec<(File, Step)> {
        let offline = offline_nodes(self.catalogue());
        let (project, node) = (caller.project(), self.catalogue().node());
        let filename_chars = self.filename_chars();
        let mut paths = BTreeSet::new();
        let mut plan = |all: &Catalog, file: &mut File| {
            let location = &mut file.location;
            let next_card = all.card(successor(location.card).in_project(project));
            if !accepts || next_card.is_some() || !paths.insert(location.path.clone()) {
                return None;
            }
            card::check_path(&location.path).ok()?;
            location.name = display_name(&location.name, NAME_CHARS_MAX).ok()?;
            location.card = stored_id(all, location.card, project);
            if let Some(stored) = file_at(all, location.card, &location.path) {
                let is_kept = stored.blob == Some(file.hash)
                    && stored.project == project
                    && !all.needs_bytes(stored.id, &offline)
                    && !all.is_waiting_to_sync(stored.id)
                    && !self.inner().blobs.is_damaged(&file.hash)
                    && is_up_to_date(all.card(location.card)?, location);
                return is_kept.then_some(Step::Keep(stored.id));
            }
            // An ordinary upload shares or repairs such an original. Other projects don't count,
            // because the answer would reveal their files.
            if all
                .originals_of_blob(&file.hash)
                .any(|video| video.project == project)
            {
                return None;
            }
            // Equal files at two paths of one batch stay separate, as they do without an intake.
            if let Some(intake) = &mut file.intake {
                intake.ignores_source = false;
            }
            Some(Step::Store(OpenUpload {
                upload: UploadId::from_uuid(uuid::Uuid::now_v7()),
                video: VideoId::from_uuid(uuid::Uuid::now_v7()),
                filename: display_name(location.path.rsplit('/').next()?, filename_chars).ok()?,
                size_bytes: file.size_bytes.into(),
                node,
                sequence: None,
                intake: file.intake.take(),
            }))
        };
        self.catalogue().read(|all| {
            let planned = files.into_iter().map(|mut file| {
                let step = plan(all, &mut file);
                (file, step.unwrap_or(Step::Decline))
            });
            planned.collect()
        })
    }

    /// Stores `contents`, which are those of the wanted files, and adds the files to their card.
    /// Run it in a task, because it must not be cancelled.
    pub(super) async fn finish_batch(
        self,
        batch: Batch,
        contents: Vec<u8>,
    ) -> Result<Vec<Outcome>, Error> {
        let blobs = self.inner().blobs.clone();
        let (mut batch, _pins) = blocking(move || {
            let (mut rest, mut verified) = (contents.as_slice(), Vec::new());
            for (file, _) in batch.new_files() {
                let bytes;
                (bytes, rest) = rest.split_at(file.size_bytes as usize);
                if BlobHash::of(bytes) != file.hash {
                    return Err(Error::FileMismatch);
                }
                verified.push((file.hash, bytes));
            }
            let pins = blobs.add_all(&verified)?;
            Ok((batch, pins))
        })
        .await?;
        self.register_batch(&mut batch).await?;
        let outcomes = batch.files.iter().map(|(file, step)| {
            let (video, upload) = match step {
                Step::Decline => return None,
                Step::Keep(video) => (*video, None),
                Step::Store(open) => {
                    let video = self
                        .catalogue()
                        .read(|all| Some(all.video_of_upload(open.upload)?.id))?;
                    (video, (video == open.video).then_some(open.upload))
                }
            };
            // A file goes to the trash if its uploader has just lost the permission.
            let stored = self.catalogue().read(|all| all.video(video)?.blob);
            (stored == Some(file.hash)).then(|| Outcome::Stored {
                video,
                upload,
                storage: self.storage(video),
            })
        });
        Ok(outcomes.map(|it| it.unwrap_or(Outcome::Declined)).collect())
    }

    /// The uploader opens the uploads, and the node completes them. If the node stops in between,
    /// the reconciler aborts them, and the garbage collector removes their originals.
    async fn register_batch(&self, batch: &mut Batch) -> Result<(), Error> {
        let _one_at_a_time = self.inner().opening.lock().await;
        let catalog = self.catalogue();
        // Other uploads may have taken paths or quota since the batch was planned.
        catalog.read(|all| {
            batch.decline_new(|it| file_at(all, it.location.card, &it.location.path).is_some());
            if !batch.fits(all) {
                batch.decline_new(|_| true);
            }
        });
        let (mut opening, mut completing) = (Vec::new(), Vec::new());
        for (file, open) in batch.new_files() {
            let (video, location) = (Some(open.video), file.location.clone());
            opening.push(open.clone().into_command(None, batch.owner));
            opening.push(Command::Card(CardCommand::File(AddFile {
                video,
                location,
            })));
            completing.push(Command::CompleteUpload(CompleteUpload {
                upload: open.upload,
                blob: file.hash,
                node: open.node,
            }));
        }
        catalog.propose_all(batch.caller, opening).await?;
        catalog.propose_all(Caller::Node, completing).await?;
        for (_, open) in batch.new_files() {
            let (upload, video, size_bytes) = (open.upload, open.video, open.size_bytes);
            info!(%upload, %video, size_bytes, "upload complete");
        }
        Ok(())
    }
}

/// Whether the card has recorded everything that `location` says.
fn is_up_to_date(card: &Card, location: &CardLocation) -> bool {
    card.files >= location.files && !card.expected.contains_key(&location.path)
}
