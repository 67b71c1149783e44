//! Deduplication: detects files that the cluster already has, so that they need not be sent.

use std::os::unix::fs::FileExt;
use std::sync::Arc;

use catalog::access::caller::Caller;
use catalog::library::video::Video;
use catalog::rejection::Kind;
use catalog::upload::resume::{AdoptOriginal, IngestCommand};
use catalog::upload::{OpenUpload, duplicate};
use catalog::{Command, Reply};
use coordinator::raft;
use futures::{StreamExt, TryStreamExt};
use node_base::runtime::blocking;
use node_storage::blob;
use protocol::id::{BlobHash, ProjectId, UploadId, VideoId};
use protocol::name::is_same;
use protocol::upload::card::CardLocation;
use protocol::upload::{Intake, Known, Proof, display_name};
use tracing::{info, warn};

use super::Error;
use super::card_identity::{Incoming, offline_nodes};
use super::intake::card_of;
use super::offline::store_duplicate;
use super::registry::Handle;

/// Number of ranges of an original that are requested from another node concurrently.
const PARTS_AT_ONCE: usize = 8;

/// How a file whose original is already stored enters the library.
#[derive(Debug, Clone, Copy)]
enum Adoption {
    /// It is a duplicate of this item.
    Existing(VideoId),
    /// The catalogue creates its video, unless a duplicate has just arrived.
    New,
    /// It has to be uploaded.
    Declined,
}

impl Handle {
    /// Creates a video from an original that the cluster already has, if the client presents a
    /// valid proof of possession.
    ///
    /// `secret` is known only to the two ends of the connection. Returns `None` both for an unknown
    /// hash and for a wrong proof, so that a client cannot tell which hashes exist.
    ///
    /// # Errors
    /// The catalogue or the disk fails.
    pub async fn known(
        &self,
        known: &Known,
        secret: &[u8; 32],
    ) -> Result<Option<(VideoId, bool)>, Error> {
        // This request carries no token, so report the file as unknown if accounts are required.
        // The client then sends `Open`, which does carry one.
        if self.requires_account() {
            return Ok(None);
        }
        if let Some(location) = &known.location {
            Self::check_location(location)?;
        }
        // This is only reached if no account is required, so the file goes to the library project.
        let matcher = self.matcher(ProjectId::LIBRARY);
        if !self.has_original(&known.hash, known.size_bytes)
            || matcher.is_out_of_reach(&known.hash)
            || !self.verify_proof(known, secret).await
        {
            return Ok(None);
        }
        let Known {
            hash,
            size_bytes,
            filename,
            location,
            intake,
            ..
        } = known;
        let file = Incoming {
            video: None,
            size_bytes: *size_bytes,
            blob: Some(*hash),
            first_chunk: None,
        };
        Self::check_intake(intake.as_deref())?;
        let location = match location.clone() {
            // `adopt` finds the video by its path, even if the intake detects no duplicates.
            Some(location)
                if intake.is_some()
                    && self
                        .same_on_card(&location, ProjectId::LIBRARY, *hash)
                        .is_some() =>
            {
                Some(location)
            }
            Some(location) => matcher.destination(location, file).await,
            None => None,
        };
        self.adopt(
            Caller::Node,
            *hash,
            *size_bytes,
            filename,
            location.as_ref(),
            intake.as_deref(),
        )
        .await
    }

    /// Whether the cluster has this original. Returns false if this node's copy is damaged or a
    /// video has lost it, because storing the file again repairs it.
    fn has_original(&self, hash: &BlobHash, size_bytes: u64) -> bool {
        let inner = self.inner();
        let exists = inner.catalogue.read(|catalogue| {
            let videos = || catalogue.originals_of_blob(hash);
            videos().any(|video| video.size_bytes == size_bytes && !video.copies.is_empty())
                && !videos().any(|video| catalogue.lacks_original(video))
        });
        exists && !inner.blobs.is_damaged(hash)
    }

    /// Finds or creates the video for an original that the cluster already has.
    ///
    /// A duplicate reuses its item. Without an intake, that is any video with the same name and
    /// content. Returns the video and whether it already existed, or `None` if the file has to be
    /// stored.
    pub async fn adopt(
        &self,
        caller: Caller,
        blob: BlobHash,
        size_bytes: u64,
        filename: &str,
        location: Option<&CardLocation>,
        intake: Option<&Intake>,
    ) -> Result<Option<(VideoId, bool)>, Error> {
        Self::check_intake(intake)?;
        if !self.has_original(&blob, size_bytes) {
            return Ok(None);
        }
        let filename = display_name(filename, self.filename_chars())?;
        let catalogue = &self.inner().catalogue;
        // The catalogue compares names byte by byte. If an existing video has the same name in
        // another Unicode form, use that video's form.
        let filename = catalogue.read(|catalogue| {
            let alike = |video: &&Arc<Video>| is_same(&video.filename, &filename);
            let alike = catalogue.videos_of_blob(&blob).filter(alike);
            // Prefer an exact match.
            let known = alike.max_by_key(|video| video.filename == filename);
            known.map_or_else(|| filename.clone(), |video| video.filename.clone())
        });
        let video = VideoId::from_uuid(uuid::Uuid::now_v7());
        let adopt = AdoptOriginal {
            video,
            filename,
            size_bytes,
            blob,
            intake: intake.cloned().map(Box::new),
        };
        let adoption = self.plan_adoption(caller.project(), &adopt, location);
        let is_recorded = matches!(adoption, Adoption::New) && adopt.intake.is_some();
        let made = match adoption {
            Adoption::Existing(item) => Some(item),
            Adoption::New => self.adopt_original(caller, adopt).await?,
            Adoption::Declined => None,
        };
        let Some(made) = made else {
            return Ok(None);
        };

        if let Some(intake) = intake.filter(|_| !is_recorded) {
            self.record_source(caller, made, intake).await?;
            // The item was found in a replica that may not have had its deletion yet.
            if catalogue.read(|all| all.video(made).is_none()) {
                return Ok(None);
            }
        }
        if let Some(location) = location {
            match self.file(caller, Some(made), location).await {
                // Some cameras write identical small files to every card, which can exceed the
                // number of cards that one video can be on. Store a separate copy instead. The
                // same applies without a majority, because the card needs a copy on this node.
                Err(Error::Catalogue(error)) if made != video && needs_own_copy(&error) => {
                    return Ok(None);
                }
                filed => filed?,
            }
        }
        info!(video = %made, %blob, "created a video from an original that is already stored");
        Ok(Some((made, made != video)))
    }

    /// The video in `project` that has the content `blob` at `location`.
    fn same_on_card(
        &self,
        location: &CardLocation,
        project: ProjectId,
        blob: BlobHash,
    ) -> Option<VideoId> {
        let file = self.file_on_card(location, project)?;
        (file.blob == Some(blob) && file.project == project).then_some(file.id)
    }

    /// Applies the rule for duplicates with the card and the offline nodes, which `adopt` lacks.
    fn plan_adoption(
        &self,
        project: ProjectId,
        adopt: &AdoptOriginal,
        location: Option<&CardLocation>,
    ) -> Adoption {
        let Some(intake) = adopt.intake.as_deref() else {
            return Adoption::New;
        };
        let offline = offline_nodes(self.catalogue());
        let at_path =
            location.and_then(|location| self.same_on_card(location, project, adopt.blob));

        self.catalogue().read(|all| {
            let without_card = duplicate::Incoming {
                project,
                filename: &adopt.filename,
                size_bytes: adopt.size_bytes,
                card: None,
                in_place: None,
                intake,
            };
            let file = duplicate::Incoming {
                card: card_of(all, location, project),
                ..without_card
            };

            match at_path.or_else(|| all.duplicate_of(&file, adopt.blob)) {
                Some(item) if !all.needs_bytes(item, &offline) => Adoption::Existing(item),
                // Otherwise the catalogue would choose an item that the card rules out.
                None if all.duplicate_of(&without_card, adopt.blob).is_none() => Adoption::New,
                _ => Adoption::Declined,
            }
        })
    }

    /// Proposes `adopt`, or applies the same rule to the local view. Returns the video.
    async fn adopt_original(
        &self,
        caller: Caller,
        adopt: AdoptOriginal,
    ) -> Result<Option<VideoId>, Error> {
        let (catalogue, blob) = (self.catalogue(), adopt.blob);
        // The original may belong only to uploads that are waiting to sync.
        if self
            .replica()
            .read(|all| all.originals_of_blob(&blob).next().is_some())
        {
            let command = Command::Ingest(IngestCommand::Adopt(adopt.clone()));
            match self.try_propose(caller, command).await? {
                Some(Reply::UploadCompleted { video }) => return Ok(Some(video)),
                Some(_) => return Ok(None),
                None => {}
            }
        }
        let same_name = catalogue.read(|all| {
            let mut videos = all.videos_of_blob(&blob);
            let found = videos.find(|video| {
                video.filename == adopt.filename && video.project == caller.project()
            });
            found.map(|video| video.id)
        });
        if same_name.is_some() && adopt.intake.is_none() {
            return Ok(same_name);
        }
        let open = OpenUpload {
            upload: UploadId::from_uuid(uuid::Uuid::now_v7()),
            video: adopt.video,
            filename: adopt.filename,
            size_bytes: adopt.size_bytes,
            node: catalogue.node(),
            intake: adopt.intake,
            ..Default::default()
        };
        let is_stored =
            store_duplicate(catalogue, &self.inner().blobs, caller, open, blob, None).await?;
        Ok(is_stored.then_some(adopt.video))
    }

    async fn verify_proof(&self, known: &Known, secret: &[u8; 32]) -> bool {
        if known.size_bytes == 0 {
            return false;
        }
        let parts = Proof::parts(secret, known.size_bytes);
        let inner = self.inner();
        let remote = inner.peers.as_ref().map(|peers| &peers.originals);
        match read_ranges(&inner.blobs, remote, known.hash, parts).await {
            Ok(bytes) => Proof::new(secret, &known.hash, &bytes) == known.proof,
            Err(error) => {
                warn!(blob = %known.hash, %error, "cannot read an original to check the proof, the client will upload the file");
                false
            }
        }
    }
}

/// Reads ranges of an original, from this disk or from a node that has it.
pub(super) async fn read_ranges(
    blobs: &blob::Store,
    remote: Option<&blob::Fetcher>,
    hash: BlobHash,
    parts: Vec<(u64, u32)>,
) -> Result<Vec<u8>, Error> {
    if blobs.contains(&hash) {
        let blobs = blobs.clone();
        return blocking(move || {
            let file = blobs.open_blob(&hash)?;
            let mut bytes = Vec::new();
            for (offset, length) in parts {
                let at = bytes.len();
                bytes.resize(at + length as usize, 0);
                file.read_exact_at(&mut bytes[at..], offset)
                    .map_err(|error| Error::Invalid(error.to_string()))?;
            }
            Ok(bytes)
        })
        .await;
    }
    let Some(remote) = remote else {
        return Err(Error::Blob(blob::Error::NotFound(hash)));
    };
    let parts: Vec<_> = futures::stream::iter(parts)
        .map(|(offset, length)| remote.read(hash, offset, length.into()))
        .buffered(PARTS_AT_ONCE)
        .try_collect()
        .await
        .map_err(|error| Error::Invalid(error.to_string()))?;
    Ok(parts.concat())
}

/// Whether a file that can't join a card as an existing video can still join it as a new one.
fn needs_own_copy(error: &raft::Error) -> bool {
    match error {
        raft::Error::Rejected(why) => why.kind() == Kind::Limit,
        raft::Error::NotLeader { .. } => true,
        _ => false,
    }
}
