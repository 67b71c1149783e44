//! Adds pending packs to the frame list, and rebuilds a list that no reachable node has.

use std::collections::BTreeSet;
use std::sync::Arc;

use catalog::Catalog;
use catalog::access::caller::Caller;
use catalog::library::video::Video;
use catalog::placement::Source;
use catalog::sequence::command::PACKS_AT_ONCE;
use catalog::sequence::pack::PackState;
use catalog::sequence::{SequenceCommand, changed_ranges};
use node_base::runtime::blocking;
use node_storage::sequence::ListChange;
use protocol::id::{BlobHash, NodeId, VideoId};
use protocol::sequence::list::FrameList;
use protocol::sequence::name::Pattern;
use protocol::sequence::pack::Index;
use tracing::{info, warn};

use super::packs::PackFile;
use super::{Error, Service, responsible};

/// One list takes no further packs once they have this size, so that their frames appear early.
const BATCH_BYTES: u64 = 256 << 20;
/// Number of consecutive attempts to replace a list that other nodes replace too.
const ATTEMPTS: usize = 16;

const DIFFERS_FROM_STORAGE: &str =
    "the sequence is on external storage, and its frames there differ from the uploaded ones";

impl Service {
    /// The sequences with a pending pack that this node has.
    pub(super) fn sequences_to_index(&self) -> BTreeSet<VideoId> {
        self.catalog().read(|all| {
            let packs = all.pending_packs().filter(|it| self.holds(it));
            packs.filter_map(|it| Some(it.pack()?.sequence)).collect()
        })
    }

    /// Indexes the oldest pending packs that this node has, and proposes the next list.
    pub(super) async fn index(&self, video: VideoId) -> Result<(), Error> {
        let Some((pattern, pending)) = self.catalog().read(|all| {
            let packs = all.pending_packs_of(video).filter(|it| self.holds(it));
            let packs = packs.filter_map(PackFile::of).take(PACKS_AT_ONCE);
            Some((pattern_of(all, video)?, packs.collect::<Vec<_>>()))
        }) else {
            return Ok(());
        };
        let (mut indexed, mut size_bytes, mut result) = (Vec::new(), 0, Ok(()));
        for pack in pending {
            if size_bytes > 0 && size_bytes + pack.size_bytes > BATCH_BYTES {
                break;
            }
            match pack.index(self.reader.originals(), &pattern).await {
                Ok(Ok(index)) => {
                    size_bytes += pack.size_bytes;
                    indexed.push((pack, index));
                }
                Ok(Err(error)) => self.refuse(pack.id, error.to_string()).await?,
                // An unreadable copy must not hold up the later packs.
                Err(error) => result = Err(error.into()),
            }
        }
        let indexed: Arc<[(PackFile, Index)]> = indexed.into();
        for _ in 1..ATTEMPTS {
            match self.add_packs(video, &indexed).await {
                Err(Error::Propose(error)) if error.is_conflict() => {
                    self.catalog().linearize().await?;
                }
                added => return added.and(result),
            }
        }
        self.add_packs(video, &indexed).await.and(result)
    }

    async fn add_packs(
        &self,
        video: VideoId,
        indexed: &Arc<[(PackFile, Index)]>,
    ) -> Result<(), Error> {
        if indexed.is_empty() {
            return Ok(());
        }
        let (previous, old) = self.restore_list(video).await?;
        // Read the packs after the list, so that they include all that it refers to.
        let (order, pending, expected, is_in_place) = self.catalog().read(|all| {
            let pending: BTreeSet<_> = all.pending_packs_of(video).map(|it| it.id).collect();
            let expected = all.video(video).and_then(|it| it.sequence()?.expected);
            (
                order_of(all, video),
                pending,
                expected,
                all.is_sequence_in_place(video),
            )
        });
        let indexed = Arc::clone(indexed);
        let (change, refused) = blocking(move || {
            let (mut list, mut packs, mut refused) =
                (FrameList::clone(&old), Vec::new(), Vec::new());
            for (pack, index) in indexed.iter().filter(|it| pending.contains(&it.0.id)) {
                if is_in_place && !has_members(&list, index) {
                    refused.push((pack.id, DIFFERS_FROM_STORAGE.to_owned()));
                    continue;
                }

                let fits = list.check_length(&index.members, expected);
                match fits.and_then(|()| list.add_pack(pack.blob, &index.members, &order)) {
                    Ok(()) => {
                        list.ignored.add(&index.ignored);
                        packs.push(pack.id);
                    }
                    Err(error) => refused.push((pack.id, error.to_string())),
                }
            }
            let change = ListChange {
                video,
                previous,
                dirty: changed_ranges(previous.map(|_| &*old), &list),
                list: Arc::new(list),
                packs,
            };
            (change, refused)
        })
        .await;
        if !change.packs.is_empty() {
            self.reader.propose_list(change).await?;
        }
        for (pack, reason) in refused {
            self.refuse(pack, reason).await?;
        }
        Ok(())
    }

    async fn refuse(&self, pack: VideoId, reason: String) -> Result<(), Error> {
        warn!(%pack, reason, "cannot use an uploaded pack of frames");
        let refuse = SequenceCommand::RefusePack { pack, reason };
        self.catalog().propose(Caller::Node, refuse.into()).await?;
        Ok(())
    }

    /// The sequences whose list is on no online node, and that this node should rebuild.
    pub(super) fn sequences_to_rebuild(&self) -> Vec<VideoId> {
        let (me, online) = (self.catalog().node(), self.online());
        self.catalog().read(|all| {
            let holdings = all.holdings();
            let lost = holdings.filter(|(it, _)| !it.intact.iter().any(|it| online.contains(it)));
            let is_mine = |video: &VideoId| {
                let holders = listed(all, *video).map(|it| reader(all, it, &online));
                let holders: Option<Vec<_>> = holders.collect();
                holders.is_some_and(|it| it.last() == Some(&me))
                    && !all.is_sequence_in_place(*video)
            };
            // Frame lists are never archived.
            let lost =
                lost.filter(|(it, _)| it.source == Source::Uploaded && it.archives.is_empty());
            lost.flat_map(|(_, videos)| videos)
                .copied()
                // An attempt in the trash would fail, and delay the one after a restore.
                .filter(|video| all.video(*video).is_some())
                .filter(is_mine)
                .collect()
        })
    }

    /// Returns the newest list, after rebuilding it if no online node has it.
    pub(super) async fn restore_list(
        &self,
        video: VideoId,
    ) -> Result<(Option<BlobHash>, Arc<FrameList>), Error> {
        let error = match self.reader.newest(video).await {
            Ok(found) => return Ok(found),
            Err(error) => error,
        };
        let (me, online) = (self.catalog().node(), self.online());
        let found = self.catalog().read(|all| {
            // The packs of an in-place sequence lack frames, so its storage's scan rebuilds the list.
            let sequence = all
                .video(video)
                .filter(|_| !all.is_sequence_in_place(video))?;
            // This node has just failed to read its own copy, if it has one.
            let is_lost = sequence
                .intact_copies()
                .all(|it| it == me || !online.contains(&it));
            // Wait for an offline or cold pack, because the list would lose its frames.
            let packs = listed(all, video)
                .map(|it| reader(all, it, &online).and_then(|_| PackFile::of(it)));
            let packs: Vec<_> = packs.collect::<Option<_>>().filter(|_| is_lost)?;
            Some((
                sequence.blob,
                pattern_of(all, video)?,
                packs,
                order_of(all, video),
            ))
        });
        let (previous, pattern, mut packs, order) = found.ok_or(error)?;
        let mut list = FrameList::new(pattern);
        let mut added = BTreeSet::new();
        while !packs.is_empty() {
            for pack in packs {
                let index = pack.index(self.reader.originals(), &list.pattern).await?;
                let index = index.map_err(|_| Error::Mismatch)?;
                list.add_pack(pack.blob, &index.members, &order)
                    .map_err(|_| Error::Mismatch)?;
                list.ignored.add(&index.ignored);
                added.insert(pack.id);
            }
            // After a restore, nodes keep finding further packs on their disks.
            packs = self.catalog().read(|all| {
                let found = listed(all, video).filter(|it| !added.contains(&it.id));
                found.filter_map(PackFile::of).collect()
            });
        }
        let list = Arc::new(list);
        let change = ListChange {
            video,
            previous,
            dirty: changed_ranges(None, &list),
            list: Arc::clone(&list),
            packs: Vec::new(),
        };
        if list.frames.is_empty() {
            // All packs are lost too. Later uploads start a new list.
            return Ok((previous, list));
        }
        let hash = self.reader.propose_list(change).await?;
        info!(%video, frames = list.frames.len(), "rebuilt a frame list from its packs");
        Ok((Some(hash), list))
    }

    fn holds(&self, file: &Video) -> bool {
        file.intact_copies().any(|it| it == self.catalog().node())
    }
}

/// Whether `list` has every frame of a pack with the same hash.
fn has_members(list: &FrameList, pack: &Index) -> bool {
    pack.members
        .iter()
        .all(|member| list.get(member.number).and_then(|frame| frame.hash) == Some(member.hash))
}

/// An online node that has `pack`, or can read it from an online archive.
fn reader(catalog: &Catalog, pack: &Video, online: &BTreeSet<NodeId>) -> Option<NodeId> {
    responsible(pack, online).or_else(|| {
        let nodes = catalog.intact_holders(pack).into_iter();
        nodes.filter(|node| online.contains(node)).min()
    })
}

pub(super) fn pattern_of(catalog: &Catalog, video: VideoId) -> Option<Pattern> {
    Some(catalog.video(video)?.sequence()?.pattern.clone())
}

/// The packs that the frame list includes, oldest first, without those that are permanently lost.
pub(super) fn listed(catalog: &Catalog, video: VideoId) -> impl Iterator<Item = &Video> {
    catalog
        .packs_of(video)
        .filter(|file| file.is_pack_in(&PackState::Listed) && !catalog.lacks_original(file))
}

/// The packs that supply frames, oldest first.
fn order_of(catalog: &Catalog, video: VideoId) -> Vec<BlobHash> {
    let packs = catalog.packs_of(video).filter(|file| {
        let state = file.pack().map(|it| &it.state);
        matches!(state, Some(PackState::Listed | PackState::Pending))
    });
    packs.filter_map(|it| it.blob).collect()
}
