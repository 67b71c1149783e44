//! Reads the newest frame list of a sequence, and replaces it.

use std::sync::Arc;

use bytes::Bytes;
use catalog::access::caller::Caller;
use catalog::cluster::membership::{AddCopy, ClusterCommand};
use catalog::sequence::command::SetFrames;
use catalog::sequence::{Contents, SequenceCommand};
use catalog::{Command, rejection};
use coordinator::raft;
use futures::{StreamExt, stream};
use node_base::runtime::blocking;
use protocol::id::{BlobHash, VideoId};
use protocol::sequence::NumberRange;
use protocol::sequence::list::{FrameList, Location};
use tracing::debug;

use super::{Error, Reader};
use crate::blob::{Store, transfer};

/// Number of attempts to read a list that is being replaced, or is damaged on this disk.
const ATTEMPTS: usize = 4;

/// A new frame list for a sequence.
#[derive(Debug, Clone)]
pub struct ListChange {
    pub video: VideoId,
    /// The list that this one is derived from.
    pub previous: Option<BlobHash>,
    pub list: Arc<FrameList>,
    /// The frames to render again. Ignored if the list equals the previous one.
    pub dirty: Vec<NumberRange>,
    /// The packs that this list is the first to include.
    pub packs: Vec<VideoId>,
}

/// Why a frame list was not replaced.
#[derive(Debug, thiserror::Error)]
pub enum ProposeError {
    #[error("the frame list is empty")]
    Empty,
    #[error("cannot store the frame list: {0}")]
    Store(#[from] transfer::Error),
    #[error(transparent)]
    Catalog(#[from] raft::Error),
}

impl ProposeError {
    /// Whether another node has changed the sequence first.
    pub fn is_conflict(&self) -> bool {
        matches!(
            self,
            Self::Catalog(raft::Error::Rejected(why)) if why.kind() == rejection::Kind::WrongState
        )
    }
}

impl Reader {
    /// The newest frame list, which is empty until the first frame has arrived.
    pub async fn list(&self, video: VideoId) -> Result<Arc<FrameList>, Error> {
        Ok(self.newest(video).await?.1)
    }

    /// Like [`Self::list`], with the hash that a change must name as its previous list.
    pub async fn newest(
        &self,
        video: VideoId,
    ) -> Result<(Option<BlobHash>, Arc<FrameList>), Error> {
        let (hash, pattern) = self.originals.catalog().read(|all| {
            let found = all
                .original(video)
                .and_then(|it| Some((it.blob, it.sequence()?)));
            let found = found.map(|(hash, sequence)| (hash, sequence.pattern.clone()));
            found.ok_or_else(|| Error::no_sequence(video))
        })?;
        let Some(hash) = hash else {
            return Ok((None, Arc::new(FrameList::new(pattern))));
        };
        if let Some(list) = self.originals.store().frame_lists().get(&hash) {
            return Ok((Some(hash), list));
        }
        let (hash, list) = self.list_with_hash(video).await?;
        Ok((Some(hash), list))
    }

    /// Fetches the newest list into the store. Its file stays there while the caller holds the list.
    pub async fn list_with_hash(
        &self,
        video: VideoId,
    ) -> Result<(BlobHash, Arc<FrameList>), Error> {
        let (mut failed, mut reason) = (None, "it is damaged".to_owned());
        for _ in 0..ATTEMPTS {
            let found = self
                .originals
                .catalog()
                .read(|all| Some(all.original(video)?.blob));
            let hash = found.ok_or_else(|| Error::no_sequence(video))?;
            let no_frames = || Error::Unavailable("the sequence has no frames yet".to_owned());
            let hash = hash.ok_or_else(no_frames)?;
            if failed == Some(hash) {
                break;
            }
            if let Err(error) = self.originals.ensure(hash).await {
                (failed, reason) = (Some(hash), error.to_string());
                continue;
            }
            let store = self.originals.store().clone();
            if let Some(list) = blocking(move || load(&store, hash)).await {
                return Ok((hash, list));
            }
        }
        Err(Error::Unavailable(format!(
            "cannot read the frame list: {reason}"
        )))
    }

    /// Stores a list, gives another node a copy, and makes it the sequence's newest list.
    pub async fn propose_list(&self, change: ListChange) -> Result<BlobHash, ProposeError> {
        let (video, list) = (change.video, Arc::clone(&change.list));
        let is_packed = is_packed(&list);
        let may_replace = self.may_replace_frames(&change).await;
        let (bytes, contents) = blocking(move || (list.to_bytes(), Contents::of(&list))).await;
        let (list_bytes, contents) = (bytes.len() as u64, contents.ok_or(ProposeError::Empty)?);
        self.originals.check_space(list_bytes)?;
        let bytes = stream::iter([Ok(Bytes::from(bytes))]).boxed();
        let pin = self.originals.create(list_bytes, bytes).await?;
        let blob = pin.hash();
        let _held = self
            .originals
            .store()
            .frame_lists()
            .insert(blob, change.list);
        let copy = match self.originals.list_peers() {
            Some(peers) => peers.copy(video, blob, list_bytes).await,
            None => None,
        };
        let catalog = self.originals.catalog();
        let is_same = change.previous == Some(blob);
        let set = SequenceCommand::SetFrames(Box::new(SetFrames {
            video,
            previous: change.previous,
            list: blob,
            list_bytes,
            node: catalog.node(),
            contents,
            dirty: if is_same { Vec::new() } else { change.dirty },
            packs: change.packs,
            leaves_storage: is_packed && catalog.read(|all| all.is_sequence_in_place(video)),
            starts_revision: may_replace && !is_same,
        }));
        catalog.propose(Caller::Node, set.into()).await?;
        if let Some(node) = copy {
            let add = Command::Cluster(ClusterCommand::AddCopy(AddCopy { video, blob, node }));
            if let Err(error) = catalog.propose(Caller::Node, add).await {
                debug!(%video, %error, "cannot record the copy of a frame list");
            }
        }
        Ok(blob)
    }

    /// True unless the previous list is on this node, and the new one keeps all its hashed frames.
    async fn may_replace_frames(&self, change: &ListChange) -> bool {
        let Some(previous) = change.previous else {
            return true;
        };
        let store = self.originals.store().clone();
        let new = Arc::clone(&change.list);

        blocking(move || {
            let old = store.frame_lists().get(&previous);
            let old = old.or_else(|| load(&store, previous));
            old.is_none_or(|old| {
                old.frames.iter().any(|frame| {
                    let kept = new.get(frame.number).and_then(|kept| kept.hash);
                    frame.hash.is_some() && frame.hash != kept
                })
            })
        })
        .await
    }
}

/// Whether `list` has files, and all of them are in packs.
fn is_packed(list: &FrameList) -> bool {
    let mut frames = list.frames.iter();
    !list.packs.is_empty()
        && !frames.any(|frame| matches!(frame.location, Location::InPlace { .. }))
}

/// Decodes a stored list; `None` if it is damaged or was just deleted. Blocks on the disk.
fn load(store: &Store, hash: BlobHash) -> Option<Arc<FrameList>> {
    let decode = || {
        let bytes = std::fs::read(store.path(&hash)).ok()?;
        if BlobHash::of(&bytes) != hash {
            store.report_damage(&hash);
            return None;
        }
        let list = Arc::new(FrameList::from_bytes(&bytes).ok()?);
        Some(store.frame_lists().insert(hash, list))
    };
    let list = store.frame_lists().get(&hash).or_else(decode)?;
    // A sweep may have chosen the file before the list was held.
    let _lock = store.lock();
    store.stores(&hash).then_some(list)
}
