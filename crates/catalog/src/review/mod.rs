//! Pure: review commands for tags, bins, saved searches, subclip order, comments, drawings,
//! versions and approvals.

pub mod approval;
mod audience;
pub mod carry_comments;
mod creator;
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
use protocol::id::{BinId, CommentId, ReplyId, SearchId, StrokeId, SubclipId, VideoId};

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
use comment::{ChangeComment, ChangeReply, CreateComment, CreateReply};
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
    OrderSubclips(OrderSubclips) = 4,
    CreateComment(CreateComment) = 5,
    ChangeComment(ChangeComment) = 6,
    /// Moves a comment thread to the trash. Without the permission to delete the replies of others,
    /// it removes only the text.
    DeleteComment {
        comment: CommentId,
    } = 7,
    CreateReply(CreateReply) = 8,
    ChangeReply(ChangeReply) = 9,
    DeleteReply {
        reply: ReplyId,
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
        stroke: (CommentId, StrokeId),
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
pub struct OrderSubclips {
    pub video: VideoId,
    pub subclips: Vec<SubclipId>,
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
            ReviewCommand::OrderSubclips(command) => self.order_subclips(context, command),
            ReviewCommand::CreateComment(command) => self.create_comment(context, command),
            ReviewCommand::ChangeComment(command) => self.change_comment(context, command),
            ReviewCommand::DeleteComment { comment } => self.delete_comment(context, comment),
            ReviewCommand::CreateReply(command) => self.create_reply(context, command),
            ReviewCommand::ChangeReply(command) => self.change_reply(context, command),
            ReviewCommand::DeleteReply { reply } => self.delete_reply(context, reply),
            ReviewCommand::Draw(command) => self.draw(context, command),
            ReviewCommand::DeleteStroke {
                stroke: (comment, stroke),
            } => self.delete_stroke(context, comment, stroke),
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

    fn order_subclips(
        &mut self,
        context: &mut Context,
        command: OrderSubclips,
    ) -> Result<Reply, Rejection> {
        let OrderSubclips { video, subclips } = command;
        self.video_or_refuse(video)?;
        limits::at_most(
            "the number of subclips in one request",
            count(subclips.len()),
            count(limits::SUBCLIPS_PER_VIDEO_MAX),
        )?;
        for id in &subclips {
            if self
                .subclip(*id)
                .is_none_or(|subclip| subclip.video != video)
            {
                return Err(Rejection::not_found(format!(
                    "subclip {id} in video {video}"
                )));
            }
        }
        let mut reply = Reply::Already;
        for id in self.subclip_ids_of_video(video) {
            let index = subclips.iter().position(|other| *other == id);
            let rank = index.and_then(|index| u32::try_from(index).ok());
            let Some(subclip) = self.subclip(id).filter(|subclip| subclip.rank != rank) else {
                continue;
            };
            let mut subclip = (**subclip).clone();
            subclip.rank = rank;
            self.put_subclip(context, subclip);
            reply = Reply::Done;
        }
        Ok(reply)
    }
}
