//! Reads one frame from a pack or from external storage, on this node or another, and verifies it.

use std::os::unix::fs::FileExt as _;

use bytes::Bytes;
use node_base::runtime::blocking;
use protocol::blob::InPlaceFrame;
use protocol::id::{BlobHash, NodeId, VideoId};
use protocol::sequence::FILE_MAX_BYTES;
use protocol::sequence::list::{Frame, FrameList, Location};

use super::{Error, Reader, in_place};
use crate::blob::Store;
use crate::blob::extent::Extent;

impl Reader {
    /// The file of `frame`, which is one of `list`. An error gives the reason, but not the file's name.
    pub async fn frame(
        &self,
        video: VideoId,
        list: &FrameList,
        frame: &Frame,
    ) -> Result<Bytes, Error> {
        let error = match self.read(video, list, frame).await {
            Ok(bytes) => return Ok(bytes),
            Err(error) => error,
        };
        // Since `list` was read, the pack may have been merged or the file touched.
        if frame.hash.is_some()
            && let Ok(newest) = self.list(video).await
            && let Some(moved) = newest.get(frame.number).filter(|it| it.hash == frame.hash)
            && (moved.location, newest.pack_of(moved)) != (frame.location, list.pack_of(frame))
        {
            return self.read(video, &newest, moved).await;
        }
        Err(error)
    }

    async fn read(&self, video: VideoId, list: &FrameList, frame: &Frame) -> Result<Bytes, Error> {
        match (frame.location, list.pack_of(frame)) {
            _ if frame.size_bytes > FILE_MAX_BYTES => Err(Error::Changed(format!(
                "it is larger than {} GiB",
                FILE_MAX_BYTES >> 30
            ))),
            (Location::Gone, _) | (Location::Packed { .. }, None) => {
                Err(Error::Changed("it was deleted".to_owned()))
            }
            _ if frame.size_bytes == 0 => Ok(Bytes::new()),
            (Location::Packed { offset, .. }, Some(pack)) => {
                self.read_packed(pack, offset, frame).await
            }
            (Location::InPlace { modified_ns }, _) => {
                let file = InPlaceFrame {
                    video,
                    number: frame.number,
                    size_bytes: frame.size_bytes,
                    modified_ns,
                };
                self.read_in_place(file, frame.hash).await
            }
        }
    }

    async fn read_packed(
        &self,
        pack: BlobHash,
        offset: u64,
        frame: &Frame,
    ) -> Result<Bytes, Error> {
        let extent = Extent {
            blob: pack,
            in_place: None,
            offset,
            length: frame.size_bytes,
            hash: frame.hash,
        };
        let store = self.originals.store().clone();
        if let Some(bytes) = blocking(move || read_local(&store, extent)).await {
            return Ok(bytes);
        }
        // This replica may not show a merged pack yet, or may have just lost its source.
        let holders = self.originals.holders(pack);
        let (_, holders) = holders.map_err(|error| Error::Unavailable(error.to_string()))?;
        let remote = self.read_remote(extent, holders, Vec::new()).await;
        let Some(object) = self
            .originals
            .store()
            .object(&pack)
            .filter(|_| remote.is_err())
        else {
            return remote;
        };
        let bytes = object
            .read(offset..offset.saturating_add(extent.length))
            .await;
        let bytes = bytes.map_err(|error| Error::Unavailable(error.to_string()))?;
        let verify = move || {
            let is_intact = extent.hash.is_none_or(|it| it == BlobHash::of(&bytes));
            is_intact.then_some(bytes)
        };
        let verified = blocking(verify).await;
        verified.ok_or_else(|| Error::Unavailable(object.report_mismatch()))
    }

    async fn read_in_place(
        &self,
        file: InPlaceFrame,
        hash: Option<BlobHash>,
    ) -> Result<Bytes, Error> {
        let (store, catalog) = (self.originals.store(), self.originals.catalog());
        let reasons = match in_place::read(store, catalog, file, 0..file.size_bytes).await {
            Some(Ok(bytes)) => {
                let verify = move || {
                    hash.is_none_or(|it| it == BlobHash::of(&bytes))
                        .then_some(bytes)
                };
                return blocking(verify).await.ok_or_else(in_place::changed);
            }
            Some(Err(Error::Unavailable(reason))) => vec![reason],
            Some(Err(changed)) => return Err(changed),
            None => Vec::new(),
        };
        let (me, offline) = (catalog.node(), catalog.offline_nodes());
        let found = catalog.read(|all| {
            let video = all.original(file.video)?;
            let site = all.node(me).map(|node| &node.site);
            let readers = all.frame_readers(video).into_iter().filter(|it| *it != me);
            let mut nodes: Vec<_> = readers.filter_map(|it| all.node(it)).collect();
            nodes.retain(|node| !node.address.is_empty());
            nodes.sort_by_key(|node| (offline.contains(&node.id), Some(&node.site) != site));
            let nodes: Vec<_> = nodes.iter().map(|it| (it.id, it.address.clone())).collect();
            Some((video.blob?, nodes))
        });
        let (blob, readers) = found.ok_or_else(|| Error::no_sequence(file.video))?;
        let extent = Extent {
            blob,
            in_place: Some(file),
            offset: 0,
            length: file.size_bytes,
            hash,
        };
        self.read_remote(extent, readers, reasons).await
    }

    /// `reasons` says why this node couldn't read the frame itself.
    async fn read_remote(
        &self,
        extent: Extent,
        nodes: Vec<(NodeId, String)>,
        mut reasons: Vec<String>,
    ) -> Result<Bytes, Error> {
        let read = self.originals.read_extent(extent, nodes).await;
        read.map_err(|failures| {
            if failures.has_changed {
                return in_place::changed();
            }
            reasons.extend(failures.reasons);
            if reasons.is_empty() {
                reasons.push("no node has an intact copy".to_owned());
            }
            Error::Unavailable(reasons.join("; "))
        })
    }
}

/// Reads a frame from a pack on this disk, and reports the pack if it is damaged. Blocks.
fn read_local(store: &Store, extent: Extent) -> Option<Bytes> {
    let file = store.open_blob(&extent.blob).ok()?;
    let mut bytes = vec![0; usize::try_from(extent.length).ok()?];
    let is_intact = file.read_exact_at(&mut bytes, extent.offset).is_ok()
        && extent.hash.is_none_or(|hash| hash == BlobHash::of(&bytes));
    if !is_intact {
        store.report_damage(&extent.blob);
    }
    is_intact.then(|| bytes.into())
}
