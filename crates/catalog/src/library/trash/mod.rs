//! Pure: the trash, from which videos can be restored until they are permanently deleted.
//!
//! A video is moved to the trash with all of its related records, and restored with them. In
//! between, the rest of the catalogue treats it as nonexistent. Only its original and its
//! generations stay referenced, so that garbage collection does not delete their files.

mod expiry;
mod item;
mod parts;
mod protected;
mod purge;
mod replaced;
mod subclip;
mod thread;

use std::sync::Arc;

use protocol::Record;
use protocol::cluster::settings::TRASH_KEPT_FOR;
use protocol::id::{CardId, CommentId, FolderId, GenerationId, NodeId, SubclipId, VideoId};
use protocol::time::Timestamp;

use super::video::Video;
use crate::Catalog;
use crate::access::audit_action::Action;
use crate::access::authorize::Authorization;
use crate::access::caller::Principal;
use crate::access::users::Permission;
use crate::command::Command;
use crate::context::Context;
use crate::editing::proxy::Proxy;
use crate::editing::subclip::Subclip;
use crate::outcome::{Effect, Rejection, Reply};
use crate::render::generation::{Generation, Stage};
use crate::render::job::{Job, Kind};
use crate::review::comment::{self, Comment};
use crate::review::drawing::Stroke;
use crate::upload::card::Card;
use crate::upload::offline::{HELD_UNTIL, Held};
use crate::upload::quota::Charge;
use item::ItemId;
use purge::Target;

pub use item::ItemRecord;
pub(crate) use item::{Item, ItemTable};
pub(crate) use protected::Protected;
pub use subclip::TrashedSubclip;
pub use thread::TrashedThread;

/// Changes to the trash. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum TrashCommand {
    /// Moves a video into the trash. An unfinished upload is deleted at once.
    Put { video: VideoId } = 0,
    /// Restores a video with all of its related records.
    Restore { video: VideoId } = 1,
    /// Permanently deletes a video that is in the trash.
    Delete { video: VideoId } = 2,
    /// Restores a comment with its replies and drawings, or a single reply.
    #[since(3)]
    RestoreThread(VideoId, CommentId) = 3,
    /// Deletes a comment thread in the trash permanently.
    #[since(3)]
    DeleteThread(VideoId, CommentId) = 4,
    /// Restores a subclip.
    #[since(4)]
    RestoreSubclip(VideoId, SubclipId) = 5,
    /// Deletes a subclip in the trash permanently.
    #[since(4)]
    DeleteSubclip(VideoId, SubclipId) = 6,
}

/// A video in the trash.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Trashed {
    pub video: Video,
    pub deleted_at: Timestamp,
    pub deleted_by: Option<Principal>,
    /// When the video expires, unless [`Catalog::deadline`] postpones that.
    pub kept_until: Timestamp,
    charge: Option<Charge>,
    /// Cards that were removed with the video because it was their last file.
    cards: Vec<Card>,
    /// Set for an upload from a disconnected site that waits for a manager. It never expires.
    #[since(3)]
    pub held: Option<Box<Held>>,
}

impl Trashed {
    /// The cards that were removed with the video, because it was their last file.
    pub fn cards(&self) -> &[Card] {
        &self.cards
    }
}

/// A record that belonged to a video in the trash.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
enum Part {
    Generation(Generation) = 0,
    Job(Job) = 1,
    Subclip(Subclip) = 2,
    Proxy(Proxy) = 3,
    Comment(Comment) = 4,
    Reply(comment::Reply) = 5,
    Stroke(Stroke) = 6,
}

/// One record of a snapshot. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct TrashRecord(Stored);

#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
enum Stored {
    Video(Box<Trashed>) = 0,
    /// A record that belongs to a video in the trash. In a snapshot, it comes after the video's own
    /// record.
    Part {
        video: VideoId,
        part: Box<Part>,
    } = 1,
}

/// A video in the trash with all of its related records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Bundle {
    trashed: Trashed,
    parts: Vec<Arc<Part>>,
}

impl Catalog {
    /// The videos in the trash.
    pub fn trash(&self) -> impl Iterator<Item = &Trashed> {
        self.trash.values().map(|bundle| &bundle.trashed)
    }

    pub fn trashed(&self, video: VideoId) -> Option<&Trashed> {
        self.trash.get(&video).map(|bundle| &bundle.trashed)
    }

    /// The command that deletes a video. It uses the trash if the format level has one.
    pub fn deletion(&self, video: VideoId) -> Command {
        if self.level.has_trash() {
            Command::Trash(TrashCommand::Put { video })
        } else {
            Command::DeleteVideo { video }
        }
    }

    /// Whether a generation belongs to a video in the trash, so that its objects must stay.
    pub fn is_in_trash(&self, video: VideoId, generation: GenerationId) -> bool {
        self.trash.get(&video).is_some_and(|bundle| {
            let mut parts = bundle.parts.iter();
            parts.any(|part| matches!(&**part, Part::Generation(part) if part.id == generation))
        })
    }

    /// The generations of a video in the trash.
    pub fn generations_in_trash(&self, video: VideoId) -> impl Iterator<Item = &Generation> {
        let bundle = self.trash.get(&video).into_iter();
        bundle.flat_map(|bundle| generations(&bundle.parts))
    }

    /// Whether a video is in the trash, and would need its original for playback after a restore.
    pub(crate) fn is_lazy_in_trash(&self, video: VideoId) -> bool {
        let bundle = self.trash.get(&video);
        bundle.is_some_and(|bundle| generations(&bundle.parts).any(|it| it.is_lazy))
    }

    pub(crate) fn change_trash(
        &mut self,
        context: &mut Context,
        command: TrashCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            TrashCommand::Put { video } => self.trash_video(context, video),
            TrashCommand::Restore { video } => {
                let trashed = self.trashed_or_refuse(video)?;
                let held = trashed.held.clone();
                let mut project = trashed.video.project;
                if held.is_some() {
                    project = self.existing_project(project);
                }
                self.check_project_quota(project, trashed.video.size_bytes)?;
                self.restore_from_trash(context, video);
                self.relink_restored(context, video);
                self.reattach_restored(context, video);
                if let Some(held) = held {
                    self.release_held(context, video, *held);
                }
                self.card_file_changed(context, video);
                self.complete_if_archived(context, video);
                Ok(Reply::Done)
            }
            TrashCommand::Delete { video } => {
                self.trashed_or_refuse(video)?;
                self.purge(context, context.by, Target::Video(video))
            }
            TrashCommand::RestoreThread(video, comment) => {
                self.restore_thread(context, video, comment)
            }
            TrashCommand::DeleteThread(video, comment) => {
                self.thread_or_refuse(video, comment)?;
                let target = Target::Item(video, ItemId::Thread(comment));
                self.purge(context, context.by, target)
            }
            TrashCommand::RestoreSubclip(video, subclip) => {
                self.restore_subclip(context, video, subclip)
            }
            TrashCommand::DeleteSubclip(video, subclip) => {
                self.trashed_subclip_or_refuse(video, subclip)?;
                self.purge(
                    context,
                    context.by,
                    Target::Item(video, ItemId::Subclip(subclip)),
                )
            }
        }
    }

    /// When something that is deleted at `at` expires.
    pub(crate) fn kept_until(&self, at: Timestamp) -> Timestamp {
        at + self.settings.trash_kept_for.unwrap_or(TRASH_KEPT_FOR)
    }

    /// Moves a file that is stored only for `card` to the trash. Restoring it brings the card back
    /// too. The command that changes the card has the audit log entry.
    pub(crate) fn trash_card_file(&mut self, context: &mut Context, id: VideoId, card: CardId) {
        let Some(card) = self.card(card).filter(|_| self.level.trashes_card_files()) else {
            // Delete the file immediately, as earlier releases did, so that old logs replay with
            // the same result. Current nodes move such a file to the trash before they propose the
            // command.
            if let Some(upload) = self.video(id).and_then(|video| video.upload) {
                self.remove_upload(context, upload);
            }
            self.remove_video(context, id);
            return;
        };
        let card = Card {
            id: card.id,
            name: card.name.clone(),
            created_at: card.created_at,
            files: card.files,
            ..Default::default()
        };
        // This can only fail if the video doesn't exist.
        drop(self.put_into_trash(context, id));
        if let Some(bundle) = self.trash.get_mut(&id)
            && bundle.trashed.cards.is_empty()
        {
            Arc::make_mut(bundle).trashed.cards.push(card);
        }
    }

    /// Moves all of `ids` to the trash, or none of them.
    pub(super) fn trash_videos(
        &mut self,
        context: &mut Context,
        ids: &[VideoId],
    ) -> Result<(), Rejection> {
        for file in ids.iter().filter_map(|id| self.video(*id)) {
            self.check_other_projects(context.by, Permission::Edit, file)?;
            self.check_trashable(file)?;
        }

        for id in ids {
            // This can only fail if the file was deleted with an earlier one.
            drop(self.trash_video(context, *id));
        }
        Ok(())
    }

    fn check_trashable(&self, file: &Video) -> Result<(), Rejection> {
        self.check_not_a_part(file)?;
        self.check_not_the_model(file.id).map_err(Rejection::from)
    }

    /// Moves a video to the trash. From format level 4, this writes the audit log entry, so that
    /// automatic deletions have one too.
    fn trash_video(&mut self, context: &mut Context, id: VideoId) -> Result<Reply, Rejection> {
        if let Some(file) = self.video(id) {
            self.check_other_projects(context.by, Permission::Edit, file)?;
        }

        let video = self.video(id).filter(|_| self.level.audits_each_video());
        let entry = video.map(|it| Authorization::on(it, Permission::Edit, Action::VideoDelete));
        self.put_into_trash(context, id)?;
        if let Some(entry) = entry {
            self.log_deletion(context, context.by, entry);
        }
        Ok(Reply::Done)
    }

    fn put_into_trash(&mut self, context: &mut Context, id: VideoId) -> Result<Reply, Rejection> {
        let video = self.video_or_refuse(id)?;
        self.check_trashable(&video)?;
        if !self.has_stored_media(&video) {
            return self.delete_video(context, id);
        }
        let mut kept_until = self.kept_until(context.at);
        if self.level.trashes_everything() {
            // Its items are purged with it, and the retention period may have been longer for them.
            let items = self.items_of(id).map(Item::kept_until);
            kept_until = items.fold(kept_until, Timestamp::max);
        }
        let trashed = Trashed {
            deleted_at: context.at,
            deleted_by: context.by.map(|by| by.who),
            kept_until,
            charge: self.charge(id).copied(),
            cards: Vec::new(),
            held: None,
            video,
        };
        self.move_to_trash(context, trashed);
        Ok(Reply::Done)
    }

    /// Moves a video that has just been imported to the trash, until a manager decides.
    pub(crate) fn hold_in_trash(&mut self, context: &mut Context, id: VideoId, held: Held) {
        // This can only fail if the video doesn't exist.
        drop(self.put_into_trash(context, id));
        if let Some(bundle) = self.trash.get_mut(&id) {
            let trashed = &mut Arc::make_mut(bundle).trashed;
            trashed.kept_until = HELD_UNTIL;
            trashed.held = Some(Box::new(held));
        }
    }

    pub(crate) fn held_mut(&mut self, id: VideoId) -> Option<&mut Held> {
        let bundle = Arc::make_mut(self.trash.get_mut(&id)?);
        bundle.trashed.held.as_deref_mut()
    }

    fn move_to_trash(&mut self, context: &mut Context, mut trashed: Trashed) {
        let id = trashed.video.id;
        let mut parts = Vec::new();
        for comment in self.comment_ids_of_video(id) {
            let replies = self.replies_of_comment(comment).cloned();
            let replies: Vec<Part> = replies.map(Part::Reply).collect();
            parts.extend(self.comment(comment).cloned().map(Part::Comment));
            parts.extend(replies);
            parts.extend(self.take_strokes(comment).into_iter().map(Part::Stroke));
            self.remove_comment(context, comment);
        }
        // String-out pieces, pulled files and on-demand renders are caches, so they aren't kept in
        // the trash.
        self.prune_recipes(context, self.generation_ids_of_video(id));
        for subclip in self.subclip_ids_of_video(id) {
            parts.extend(
                self.subclip(subclip)
                    .map(|subclip| Part::Subclip((**subclip).clone())),
            );
            self.remove_subclip(context, subclip);
        }
        parts.extend(self.take_proxies(context, id).into_iter().map(Part::Proxy));
        for parent in [trashed.video.published, trashed.video.building]
            .into_iter()
            .flatten()
        {
            self.retire_renders_of(context, parent);
        }
        for job in self.job_ids_of_video(id) {
            if let Ok(mut job) = self.job_or_refuse(job) {
                // A pool worker may be gone by the time the video is restored.
                if job.attempt_nodes().any(NodeId::is_pool_worker) {
                    job.wait(context.at);
                }
                parts.push(Part::Job(job));
            }
            self.remove_job(context, job);
        }
        for generation in self.generation_ids_of_video(id) {
            let found = self.generation(generation);
            // Skip retired generations, because their files are already being deleted from the
            // origin.
            let Some(kept) = found.filter(|found| found.stage != Stage::Retired) else {
                continue;
            };
            parts.push(Part::Generation((**kept).clone()));
            self.remove_generation(context, generation);
        }
        let slots = trashed.video.slots.iter();
        let cards: Vec<Card> = slots
            .filter_map(|slot| self.card(slot.card).cloned())
            .collect();
        self.remove_video(context, id);
        trashed.cards = cards;
        trashed.cards.retain(|card| self.card(card.id).is_none());
        trashed.cards.dedup_by_key(|card| card.id);
        parts.sort_by_key(Part::rank);
        self.load_bundle(Bundle {
            trashed,
            parts: parts.into_iter().map(Arc::new).collect(),
        });
        context.wake(Effect::TrashChanged);
    }

    /// Restores a video that leaves the library again at once, so its folder must stay deleted.
    fn restore_temporarily(&mut self, context: &mut Context, id: VideoId) {
        if self.level.has_folders()
            && let Some(bundle) = self.trash.get_mut(&id)
        {
            let video = &mut Arc::make_mut(bundle).trashed.video;
            video.folder = Some(FolderId::top(video.project));
        }

        self.restore_from_trash(context, id);
    }

    fn restore_from_trash(&mut self, context: &mut Context, id: VideoId) {
        let Some(bundle) = self.trash.remove(&id) else {
            return;
        };
        let Bundle { trashed, parts } = Arc::unwrap_or_clone(bundle);
        self.index.unlink_trash(&trashed.video);
        for generation in generations(&parts) {
            self.index
                .rendered
                .moved(generation, Some(trashed.video.project), None);
        }
        let Trashed {
            mut video,
            charge,
            cards,
            ..
        } = trashed;
        for card in cards {
            self.cards.entry(card.id).or_insert_with(|| Arc::new(card));
        }
        let needs_card = !video.is_planned_sidecar();
        // Keep only the card paths that are still free. The card may have been deleted or uploaded
        // again while the video was in the trash.
        video.slots.retain(|slot| {
            self.card(slot.card)
                .is_some_and(|card| !card.empty.contains(&slot.path))
                && !self.index.videos.by_slot.contains_key(slot)
        });
        video.labels.bins.retain(|bin| self.bins.contains_key(bin));
        // Drop the upload id if it now belongs to a newer video, because the same upload was
        // started again.
        video.upload = video
            .upload
            .filter(|upload| self.video_of_upload(*upload).is_none());
        self.settle_in_place(&mut video);
        video.labels.tags = self.spelled(video.project, &video.labels.tags);
        for part in &parts {
            if let Part::Generation(generation) = &**part {
                self.put_generation(context, generation.clone());
            }
        }
        // A sidecar file whose card is gone becomes an ordinary library item.
        let is_alone = needs_card
            && video.is_sidecar()
            && video.slots.is_empty()
            && !self.stores_only(&video.filename);
        video.is_stored_only &= !is_alone;
        self.put_video(context, video);
        for part in parts {
            match Arc::unwrap_or_clone(part) {
                Part::Generation(_) => {}
                Part::Job(job) => self.put_job(context, job),
                Part::Subclip(subclip) => self.put_subclip(context, subclip),
                Part::Proxy(proxy) => self.put_proxy(context, proxy),
                Part::Comment(comment) => self.put_comment(context, comment),
                Part::Reply(reply) => self.put_reply(context, reply),
                Part::Stroke(stroke) => self.put_stroke(stroke),
            }
        }
        self.store_specs(context, self.generation_ids_of_video(id));
        if let Some(charge) = charge {
            self.load_charge(charge);
        }
        if is_alone {
            let job = context.job_id();
            self.put_job(context, Job::new(job, id, Kind::Probe, context.at));
        }
        // Its original may have returned while it was in the trash.
        context.returned_inputs.insert(id);
        self.detect_document(context, id);
        context.wake(Effect::TrashChanged);
    }

    fn trashed_or_refuse(&self, id: VideoId) -> Result<&Trashed, Rejection> {
        self.trashed(id)
            .ok_or_else(|| Rejection::not_found(format!("video {id} in the trash")))
    }

    /// Updates the record of a video in the trash, for example its list of copies.
    pub(crate) fn put_trashed(&mut self, context: &mut Context, video: Video) {
        let Some(bundle) = self.trash.get_mut(&video.id) else {
            return;
        };
        let mut new = (**bundle).clone();
        self.index.unlink_trash(&new.trashed.video);
        self.index.link_trash(&video);
        let (from, to) = (new.trashed.video.project, video.project);
        for generation in generations(&new.parts) {
            self.index.rendered.moved(generation, Some(from), Some(to));
        }
        new.trashed.video = video;
        *bundle = Arc::new(new);
        context.wake(Effect::TrashChanged);
    }

    fn load_bundle(&mut self, bundle: Bundle) {
        self.index.link_trash(&bundle.trashed.video);
        for generation in generations(&bundle.parts) {
            self.index
                .rendered
                .moved(generation, None, Some(bundle.trashed.video.project));
        }
        self.trash.insert(bundle.trashed.video.id, Arc::new(bundle));
    }

    pub(crate) fn load_trash(&mut self, TrashRecord(stored): TrashRecord) {
        match stored {
            Stored::Video(trashed) => self.load_bundle(Bundle {
                trashed: *trashed,
                parts: Vec::new(),
            }),
            Stored::Part { video, part } => {
                if let Some(bundle) = self.trash.get_mut(&video) {
                    if let Part::Generation(generation) = &*part {
                        let project = bundle.trashed.video.project;
                        self.index.rendered.moved(generation, None, Some(project));
                    }
                    Arc::make_mut(bundle).parts.push(Arc::from(part));
                }
            }
        }
    }

    pub(crate) fn trash_records(&self) -> impl Iterator<Item = TrashRecord> {
        self.trash.values().flat_map(|bundle| {
            let video = bundle.trashed.video.id;
            let parts = bundle.parts.iter().map(move |part| {
                let part = Box::new((**part).clone());
                Stored::Part { video, part }
            });
            let first = Stored::Video(Box::new(bundle.trashed.clone()));
            std::iter::once(first).chain(parts).map(TrashRecord)
        })
    }

    /// Temporarily restores all videos, runs `work`, and moves them back to the trash.
    pub(crate) fn with_restored_trash(&mut self, work: impl FnOnce(&mut Self)) {
        let stamp = crate::Stamp {
            index: 0,
            sequence: u16::MAX,
            at: self.at,
        };
        let mut context = Context::new(self.at, stamp, None);
        let trashed: Vec<Trashed> = self.trash().cloned().collect();
        for trashed in &trashed {
            self.restore_temporarily(&mut context, trashed.video.id);
        }
        work(self);
        for trashed in trashed {
            self.return_to_trash(&mut context, trashed);
        }
    }

    /// Temporarily restores one video, runs `work`, and moves it back to the trash.
    pub(crate) fn while_restored<T>(
        &mut self,
        context: &mut Context,
        id: VideoId,
        work: impl FnOnce(&mut Self, &mut Context) -> T,
    ) -> T {
        let trashed = self.trashed(id).cloned();
        self.restore_temporarily(context, id);
        let result = work(self, context);

        if let Some(trashed) = trashed {
            self.return_to_trash(context, trashed);
        }
        result
    }

    fn return_to_trash(&mut self, context: &mut Context, trashed: Trashed) {
        if let Ok(mut video) = self.video_or_refuse(trashed.video.id) {
            video.folder = trashed.video.folder;
            video.destination.clone_from(&trashed.video.destination);
            self.move_to_trash(context, Trashed { video, ..trashed });
        }
    }
}

fn generations(parts: &[Arc<Part>]) -> impl Iterator<Item = &Generation> {
    parts.iter().filter_map(|part| match &**part {
        Part::Generation(generation) => Some(generation),
        _ => None,
    })
}

impl Part {
    /// The order in which a video's related records are restored. A comment must be restored before
    /// its replies and drawings.
    const fn rank(&self) -> u8 {
        match self {
            Self::Generation(_) => 0,
            Self::Job(_) => 1,
            Self::Subclip(_) => 2,
            Self::Proxy(_) => 3,
            Self::Comment(_) => 4,
            Self::Reply(_) | Self::Stroke(_) => 5,
        }
    }
}
