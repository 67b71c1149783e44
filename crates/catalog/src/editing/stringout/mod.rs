//! Pure: string-outs: ordered lists of videos, subclips, stills and audio files from one project.
//!
//! An item only refers to its video, so deleting, moving or restoring the video changes no
//! string-out. [`timeline`] decides what each item shows now.

pub mod cut_comments;
pub mod edit;
pub mod render;
pub mod timeline;

use std::sync::Arc;

use protocol::Record;
use protocol::id::{CommentId, GenerationId, ProjectId, StringoutId, VideoId};
use protocol::media::audio_roles::AudioSource;
use protocol::media::{FrameRange, FrameRate, Resolution};
use protocol::stringout::ItemKind;
use protocol::time::Timestamp;

use self::edit::Edit;
use self::timeline::TimelineId;
use crate::Catalog;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};

/// Maximum number of string-outs, including those in the trash.
pub const STRINGOUTS_MAX: usize = 10_000;

/// A string-out.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Stringout {
    pub id: StringoutId,
    pub project: ProjectId,
    pub name: String,
    /// `None` until a user or the first video sets it.
    pub rate: Option<FrameRate>,
    /// `None` until a user or the first video sets it.
    pub size: Option<Resolution>,
    pub items: Vec<Item>,
    /// The highest item ID so far. IDs aren't reused, so a stale edit can't hit another item.
    pub last_item: u32,
    /// Whether a user has requested the file since the frames last changed.
    pub is_requested: bool,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    pub trashed: Option<Trashed>,
    /// The comments whose frames edits have removed, in the order of the edits.
    #[since(5)]
    pub cut_comments: Vec<CommentId>,
}

/// When a string-out was moved to the trash, and when it expires.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Trashed {
    pub deleted_at: Timestamp,
    pub kept_until: Timestamp,
}

/// An item of a string-out.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Item {
    pub id: u32,
    pub video: VideoId,
    /// Empty if the item has its video's name.
    pub name: String,
    /// For a still, only their number matters.
    pub frames: FrameRange,
    /// The frame rate that `frames` count in. It gives a gap its duration.
    pub rate: FrameRate,
    /// Whether the item is the whole video, even if that gets longer.
    pub is_whole: bool,
    pub follows_newest: bool,
    /// It never changes, so the item skips versions of another kind.
    #[since(4)]
    pub kind: ItemKind,
    /// The track or channel that plays instead of the default audio.
    #[since(5)]
    pub audio: Option<AudioSource>,
}

/// Changes to string-outs. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum StringoutCommand {
    /// Creates a string-out in the request's project, and applies the edits to it.
    Create {
        stringout: StringoutId,
        name: String,
        edits: Vec<Edit>,
    } = 0,
    Edit(StringoutId, Edit) = 1,
    /// Requests the file, and retries the pieces that have failed.
    Render(StringoutId) = 2,
    Trash(StringoutId) = 3,
    Restore(StringoutId) = 4,
    /// Permanently deletes a string-out that is in the trash.
    Purge(StringoutId) = 5,
    /// The leader queues the next jobs of a timeline.
    Advance(TimelineId) = 6,
    /// The leader retires pieces and audio that no timeline uses.
    Prune(Vec<GenerationId>) = 7,
}

impl Catalog {
    /// A string-out that is not in the trash.
    pub fn stringout(&self, id: StringoutId) -> Option<&Stringout> {
        self.any_stringout(id).filter(|it| it.trashed.is_none())
    }

    /// A string-out, even if it is in the trash.
    pub fn any_stringout(&self, id: StringoutId) -> Option<&Stringout> {
        self.stringouts.get(&id).map(Arc::as_ref)
    }

    /// All string-outs, including those in the trash.
    pub fn stringouts(&self) -> impl Iterator<Item = &Stringout> {
        self.stringouts.values().map(Arc::as_ref)
    }

    /// The string-outs in the trash that are due for permanent deletion.
    pub fn expired_stringouts(&self, now: Timestamp) -> Vec<StringoutId> {
        self.stringouts()
            .filter(|stringout| {
                !self.are_deletions_held() && self.has_stringout_expired(stringout, now)
            })
            .map(|stringout| stringout.id)
            .collect()
    }

    /// Whether its trash period and its project's lock are over, whether or not deletions are held.
    pub fn has_stringout_expired(&self, stringout: &Stringout, now: Timestamp) -> bool {
        stringout
            .trashed
            .is_some_and(|trashed| self.is_over(trashed.deleted_at, trashed.kept_until, now))
            && self.check_project_lock(stringout.project, now).is_ok()
    }

    pub(crate) fn change_stringouts(
        &mut self,
        context: &mut Context,
        command: StringoutCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            StringoutCommand::Create {
                stringout,
                name,
                edits,
            } => self.create_stringout(context, stringout, name, edits),
            StringoutCommand::Edit(id, edit) => self.edit_stringout(context, id, edit),
            StringoutCommand::Render(id) => self.render_stringout(context, id),
            StringoutCommand::Trash(id) => {
                let mut stringout = self.stringout_or_refuse(id)?.clone();
                stringout.is_requested = false;
                stringout.trashed = Some(Trashed {
                    deleted_at: context.at,
                    kept_until: self.kept_until(context.at),
                });
                Ok(self.put_stringout(context, stringout))
            }
            StringoutCommand::Restore(id) => {
                let mut stringout = self.trashed_stringout_or_refuse(id)?.clone();
                stringout.trashed = None;
                Ok(self.put_stringout(context, stringout))
            }
            StringoutCommand::Purge(id) => self.purge_stringout(context, id),
            StringoutCommand::Advance(id) => Ok(self.advance_timeline(context, id)),
            StringoutCommand::Prune(generations) => Ok(self.prune_recipes(context, generations)),
        }
    }

    fn create_stringout(
        &mut self,
        context: &mut Context,
        id: StringoutId,
        name: String,
        edits: Vec<Edit>,
    ) -> Result<Reply, Rejection> {
        if self.stringouts.contains_key(&id) {
            return Ok(Reply::Already);
        }
        let project = context.project();
        if project != ProjectId::LIBRARY {
            self.project_or_refuse(project)?;
        }
        limits::at_most(
            "the number of string-outs",
            count(self.stringouts.len() + 1),
            count(STRINGOUTS_MAX),
        )?;
        let empty = Stringout::new(id, project, name, context.at);
        let stringout = self.edited_stringout(empty, edits)?;
        Ok(self.put_stringout(context, stringout))
    }

    fn edit_stringout(
        &mut self,
        context: &mut Context,
        id: StringoutId,
        edit: Edit,
    ) -> Result<Reply, Rejection> {
        let old = self.stringout_or_refuse(id)?;
        let mut new = self.edited_stringout(old.clone(), [edit])?;
        if new == *old {
            return Ok(Reply::Already);
        }

        let before = self.timeline_of(old);
        let after = self.timeline_of(&new);
        new.is_requested = old.is_requested && before.revision() == after.revision();
        if self.level.keeps_cut_comments() {
            new.cut_comments = self.cut_comments_after_edit(old, &before, &after);
        }
        new.updated_at = context.at;
        Ok(self.put_stringout(context, new))
    }

    pub(crate) fn is_in_stringout(&self, video: VideoId) -> bool {
        self.stringouts().any(|it| it.refers_to(video))
    }

    /// Changes every item that refers to `video`.
    pub(crate) fn change_items_of(&mut self, video: VideoId, change: impl Fn(&mut Item)) {
        let affected = self.stringouts().filter(|it| it.refers_to(video));
        for mut stringout in affected.cloned().collect::<Vec<_>>() {
            let items = stringout.items.iter_mut();
            items.filter(|item| item.video == video).for_each(&change);
            self.stringouts.insert(stringout.id, Arc::new(stringout));
        }
    }

    fn put_stringout(&mut self, context: &mut Context, stringout: Stringout) -> Reply {
        self.stringouts.insert(stringout.id, Arc::new(stringout));
        context.wake(Effect::StringoutsChanged);
        Reply::Done
    }

    fn stringout_or_refuse(&self, id: StringoutId) -> Result<&Stringout, Rejection> {
        self.stringout(id)
            .ok_or_else(|| Rejection::not_found(format!("string-out {id}")))
    }

    pub(crate) fn trashed_stringout_or_refuse(
        &self,
        id: StringoutId,
    ) -> Result<&Stringout, Rejection> {
        let trashed = self.any_stringout(id).filter(|it| it.trashed.is_some());
        trashed.ok_or_else(|| Rejection::not_found(format!("string-out {id} in the trash")))
    }
}

impl Stringout {
    /// A string-out without items.
    pub fn new(id: StringoutId, project: ProjectId, name: String, at: Timestamp) -> Self {
        Self {
            id,
            project,
            name,
            last_item: 0,
            is_requested: false,
            created_at: at,
            updated_at: at,
            ..Default::default()
        }
    }

    fn refers_to(&self, video: VideoId) -> bool {
        self.items.iter().any(|item| item.video == video)
    }
}
