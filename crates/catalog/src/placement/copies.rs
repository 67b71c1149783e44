//! Pure: commands that record, flag and remove the copies of originals.

use std::collections::BTreeSet;

use protocol::Record;
use protocol::id::{BlobHash, NodeId, VideoId};

use super::{Holding, Source};
use crate::Catalog;
use crate::cluster::membership::{AddCopy, DropCopy};
use crate::context::Context;
use crate::library::video::Video;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply};

/// Number of originals that fit into one [`MarkDamaged`].
pub const DAMAGED_PER_COMMAND: usize = 500;

/// Reports copies that are damaged or missing on a node's disk. They stay recorded, because a
/// damaged file is better than none, but don't count until [`AddCopy`] reports them intact.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct MarkDamaged {
    pub node: NodeId,
    pub blobs: Vec<BlobHash>,
}

/// Removes the record of a surplus copy. It is rejected unless the copies on `keepers` are still
/// recorded and sufficient, so two nodes can't each rely on the other's copy.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct RetireCopy {
    pub video: VideoId,
    pub blob: BlobHash,
    pub node: NodeId,
    /// The nodes that have just verified their copies by reading them.
    pub keepers: BTreeSet<NodeId>,
}

impl Video {
    /// Records an intact copy on `node`.
    pub(crate) fn add_copy(&mut self, node: NodeId) {
        self.remove_copy(node);
        self.copies.push(node);
        self.copies.sort_unstable();
        self.arrived_on_node();
    }

    fn remove_copy(&mut self, node: NodeId) {
        self.copies.retain(|holder| *holder != node);
        self.damaged_copies.retain(|holder| *holder != node);
    }
}

impl Catalog {
    /// Number of originals of which no node other than `node` has an intact copy.
    pub fn sole_copies(&self, node: NodeId) -> usize {
        let holdings = self.holdings();
        let sole = holdings.filter(|(holding, _)| holding.depends_on(node));
        sole.map(|(_, videos)| videos.len()).sum()
    }

    pub(crate) fn add_copy(
        &mut self,
        context: &mut Context,
        command: AddCopy,
    ) -> Result<Reply, Rejection> {
        let AddCopy { video, blob, node } = command;
        self.permanent_member_or_refuse(node)?;
        let mut video = self.video_with_blob(video, blob)?;
        if video.intact_copies().any(|holder| holder == node) {
            return Ok(Reply::Already);
        }
        self.repair_originals(context, blob, &[node]);
        // The repair may have changed this video too.
        video = self.original(video.id).cloned().unwrap_or(video);
        video.add_copy(node);
        let sequence = video.pack().map(|pack| pack.sequence);
        self.put_original(context, video);
        if let Some(sequence) = sequence {
            self.resume_jobs(context, sequence);
        }
        Ok(Reply::Done)
    }

    pub(crate) fn drop_copy(
        &mut self,
        context: &mut Context,
        command: DropCopy,
    ) -> Result<Reply, Rejection> {
        let DropCopy { video, blob, node } = command;
        let mut video = self.video_with_blob(video, blob)?;
        // The last copy can only be dropped for in-place media, whose file remains on external
        // storage.
        let is_last = Holding::of(&video).is_some_and(|holding| holding.depends_on(node));
        if is_last && video.source() != Source::InPlace {
            return Err(refusal(
                &video,
                node,
                "the last copy, so it can't be removed",
            ));
        }
        video.remove_copy(node);
        self.put_original(context, video);
        Ok(Reply::Done)
    }

    pub(crate) fn retire_copy(
        &mut self,
        context: &mut Context,
        command: &RetireCopy,
    ) -> Result<Reply, Rejection> {
        let (node, keepers) = (command.node, &command.keepers);
        let mut video = self.video_with_blob(command.video, command.blob)?;
        if !video.copies.contains(&node) {
            return Ok(Reply::Already);
        }
        let is_surplus = Holding::of(&video).is_some_and(|holding| {
            keepers.iter().all(|keeper| holding.intact.contains(keeper))
                && self.policy(&holding).allows_removal(node, keepers)
        });
        if !is_surplus {
            return Err(refusal(&video, node, "still needed"));
        }
        video.remove_copy(node);
        self.put_original(context, video);
        Ok(Reply::Done)
    }

    pub(crate) fn mark_damaged(
        &mut self,
        context: &mut Context,
        command: &MarkDamaged,
    ) -> Result<Reply, Rejection> {
        let (given, limit) = (count(command.blobs.len()), count(DAMAGED_PER_COMMAND));
        limits::at_most("the number of files", given, limit)?;
        let mut reply = Reply::Already;
        for blob in &command.blobs {
            let affected: Vec<Video> = self
                .originals_of_blob(blob)
                .filter(|video| video.intact_copies().any(|node| node == command.node))
                .cloned()
                .collect();
            for mut video in affected {
                video.damaged_copies.push(command.node);
                video.damaged_copies.sort_unstable();
                self.put_original(context, video);
                reply = Reply::Done;
            }
        }
        Ok(reply)
    }

    /// Removes all copies of a node that has left the cluster.
    pub(crate) fn remove_copies_on(&mut self, context: &mut Context, node: NodeId) {
        let held = self.holdings().filter(|(holding, _)| {
            holding.intact.contains(&node) || holding.damaged.contains(&node)
        });
        let held: BTreeSet<VideoId> = held.flat_map(|(_, videos)| videos).copied().collect();
        let mut lost = Vec::new();
        for id in held {
            let Some(mut video) = self.original(id).cloned() else {
                continue;
            };
            video.remove_copy(node);
            if self.lacks_original(&video) {
                lost.push(id);
            }
            self.put_original(context, video);
        }
        for id in lost {
            self.original_lost(context, id);
        }
    }

    /// Saves a video whose copies changed, either in the library or in the trash.
    pub(crate) fn put_original(&mut self, context: &mut Context, video: Video) {
        if self.video(video.id).is_some() {
            self.put_video(context, video);
        } else {
            self.put_trashed(context, video);
        }
    }

    fn video_with_blob(&self, id: VideoId, blob: BlobHash) -> Result<Video, Rejection> {
        let video = self.original(id).cloned();
        let video = video.ok_or_else(|| Rejection::not_found(format!("video {id}")))?;
        if video.blob != Some(blob) {
            return Err(Rejection::wrong_state(
                format!("the original of video {id}"),
                "a different one",
            ));
        }
        Ok(video)
    }
}

fn refusal(video: &Video, node: NodeId, state: &str) -> Rejection {
    Rejection::wrong_state(
        format!("the copy of video {} on node {node}", video.id),
        state,
    )
}
