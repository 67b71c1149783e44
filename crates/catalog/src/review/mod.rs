//! Pure: review commands for tags, bins, saved searches, subclip order, comments, drawings,
//! versions and approvals.

pub mod approval;
mod audience;
pub mod carry_comments;
pub mod drawing;
pub mod inbox;
mod link_reach;
mod link_timelines;
pub mod pending_approval;
pub mod review_link;
mod sharing_guard;
pub mod version;

pub mod comment;
mod tables;

use protocol::Record;
use protocol::id::{BinId, ClipId, CommentId, MarkerId, SearchId, StrokeId, VideoId};

use super::Catalog;
use super::context::Context;
use super::limits::{self, count};
use super::outcome::{Rejection, Reply};
use crate::library::annotation::Annotate;
use crate::library::bins::{CreateBin, MoveBin, RenameBin};
use crate::library::saved_search::SaveSearch;
use crate::library::tags::SetLabels;
use approval::SetApproval;
use carry_comments::CarryComments;
use comment::{ChangeComment, ChangeMarker, CreateComment, CreateMarker};
use drawing::Draw;
use inbox::MarkRead;
use pending_approval::RequestApproval;
use version::AddVersion;

pub use tables::ReviewRecord;
pub(crate) use tables::ReviewTables;

/// Commands for reviewing and organising videos. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum ReviewCommand {
    /// Changes tags and bins of many videos at once.
    Label(SetLabels) = 0,
    CreateBin(CreateBin) = 1,
    RenameBin(RenameBin) = 2,
    /// Deletes a bin and its nested bins. Their videos stay in the library.
    DeleteBin {
        bin: BinId,
    } = 3,
    /// Orders the subclips of a video.
    OrderClips(OrderClips) = 4,
    CreateMarker(CreateMarker) = 5,
    ChangeMarker(ChangeMarker) = 6,
    /// Moves a comment thread to the trash. Without the permission to delete the replies of others,
    /// it removes only the text.
    DeleteMarker {
        marker: MarkerId,
    } = 7,
    CreateComment(CreateComment) = 8,
    ChangeComment(ChangeComment) = 9,
    DeleteComment {
        comment: CommentId,
    } = 10,
    #[since(2)]
    MoveBin(MoveBin) = 11,
    #[since(2)]
    SaveSearch(SaveSearch) = 12,
    #[since(2)]
    DeleteSearch {
        search: SearchId,
    } = 13,
    #[since(2)]
    Draw(Draw) = 14,
    #[since(2)]
    DeleteStroke {
        stroke: (MarkerId, StrokeId),
    } = 15,
    #[since(2)]
    AddVersion(AddVersion) = 16,
    /// Removes a video from its version stack.
    #[since(2)]
    RemoveVersion {
        video: VideoId,
    } = 17,
    #[since(2)]
    SetApproval(SetApproval) = 18,
    #[since(2)]
    CarryComments(CarryComments) = 19,
    #[since(2)]
    RequestApproval(RequestApproval) = 20,
    /// Sets the rating or description of videos.
    #[since(3)]
    Annotate(Annotate) = 21,
    #[since(3)]
    MarkRead(MarkRead) = 22,
}

/// Orders the subclips of a video; those not listed follow, sorted by in point.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct OrderClips {
    pub video: VideoId,
    pub clips: Vec<ClipId>,
}

impl Catalog {
    pub(super) fn review(
        &mut self,
        context: &mut Context,
        command: ReviewCommand,
    ) -> Result<Reply, Rejection> {
        let reply = match command {
            ReviewCommand::Label(command) => self.set_labels(context, command),
            ReviewCommand::Annotate(command) => self.annotate(context, &command),
            ReviewCommand::MarkRead(command) => self.mark_read(command),
            ReviewCommand::CreateBin(command) => self.create_bin(context, command),
            ReviewCommand::RenameBin(command) => self.rename_bin(context, command),
            ReviewCommand::MoveBin(command) => self.move_bin(context, command),
            ReviewCommand::DeleteBin { bin } => self.delete_bin(context, bin),
            ReviewCommand::SaveSearch(command) => self.save_search(context, command),
            ReviewCommand::DeleteSearch { search } => self.delete_search(context, search),
            ReviewCommand::OrderClips(command) => self.order_clips(context, command),
            ReviewCommand::CreateMarker(command) => self.create_marker(context, command),
            ReviewCommand::ChangeMarker(command) => self.change_marker(context, command),
            ReviewCommand::DeleteMarker { marker } => self.delete_marker(context, marker),
            ReviewCommand::CreateComment(command) => self.create_comment(context, command),
            ReviewCommand::ChangeComment(command) => self.change_comment(context, command),
            ReviewCommand::DeleteComment { comment } => self.delete_comment(context, comment),
            ReviewCommand::Draw(command) => self.draw(context, command),
            ReviewCommand::DeleteStroke {
                stroke: (marker, stroke),
            } => self.delete_stroke(context, marker, stroke),
            ReviewCommand::AddVersion(command) => self.add_version(context, command),
            ReviewCommand::RemoveVersion { video } => self.remove_version(context, video),
            ReviewCommand::SetApproval(command) => self.set_approval(context, command),
            ReviewCommand::CarryComments(command) => self.carry_comments(context, command),
            ReviewCommand::RequestApproval(command) => self.request_approval(context, command),
        }?;

        if reply != Reply::Already {
            self.record_private_guest(context.by);
        }
        Ok(reply)
    }

    fn order_clips(
        &mut self,
        context: &mut Context,
        command: OrderClips,
    ) -> Result<Reply, Rejection> {
        let OrderClips { video, clips } = command;
        self.video_or_refuse(video)?;
        limits::at_most(
            "the list's number of subclips",
            count(clips.len()),
            count(limits::CLIPS_PER_VIDEO_MAX),
        )?;
        for id in &clips {
            if self.clip(*id).is_none_or(|clip| clip.video != video) {
                return Err(Rejection::NotFound {
                    what: format!("clip {id} in video {video}"),
                });
            }
        }
        let mut reply = Reply::Already;
        for id in self.clip_ids_of_video(video) {
            let index = clips.iter().position(|other| *other == id);
            let rank = index.and_then(|index| u32::try_from(index).ok());
            let Some(clip) = self.clip(id).filter(|clip| clip.rank != rank) else {
                continue;
            };
            let mut clip = (**clip).clone();
            clip.rank = rank;
            self.put_clip(context, clip);
            reply = Reply::Done;
        }
        Ok(reply)
    }
}
