//! Data leaves only through the trash: when it expires or a manager deletes it, never under a lock,
//! and always with an audit log entry.

use catalog::access::users::UserCommand;
use catalog::library::trash::TrashCommand;
use catalog::library::video::Video;
use catalog::review::comment::WITHDRAWN_TEXT;
use protocol::cluster::settings::TRASH_KEPT_FOR;
use protocol::format_level::FormatLevel;
use protocol::id::{CommentId, ReplyId, StringoutId, SubclipId};

use super::*;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::model) enum Sort {
    Media,
    /// A comment or a reply.
    Comment,
    Subclip,
    Stringout,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Key<'a> {
    Media(VideoId),
    /// Comments and replies go by their text, because the trash can change their id and type.
    Comment(VideoId, &'a str),
    Subclip(SubclipId),
    Stringout(StringoutId),
}

/// Something that the catalogue must not lose.
struct Item {
    sort: Sort,
    project: ProjectId,
    /// The video that it is or belongs to.
    video: Option<VideoId>,
    /// The id of a comment or reply that isn't in the trash.
    id: Option<CommentId>,
    /// Set if it is in the trash, on its own or with its video.
    kept_until: Option<Timestamp>,
}

impl Step<'_> {
    pub(super) fn check_trash(&self, rules: &mut Rules) {
        let (now, entries) = (self.after.at(), self.entries());
        let retention = self
            .before
            .settings()
            .trash_kept_for
            .unwrap_or(TRASH_KEPT_FOR);
        let remaining = inventory(self.after);
        for (key, old) in inventory(self.before) {
            let new = remaining.get(&key);
            if let Some(new) = new {
                if let Some(until) = new.kept_until.filter(|_| old.kept_until.is_none()) {
                    let is_logged = entries.iter().any(|it| it.project == old.project);
                    rules.push((is_logged, Broken::DeletedWithoutEntry));
                    rules.push((until >= now + retention, Broken::PurgedEarly));
                }
                continue;
            }
            if self.is_still_there(&key, &old) {
                continue;
            }
            let is_by_manager =
                self.by.is_some() && self.role(old.project) == Some(AccessLevel::Manager);
            // A manager can also delete a video permanently in one step, and cardless sidecar files
            // with their project.
            let is_direct = match self.command {
                Some(Command::DeleteVideo { video }) => old.video == Some(*video),
                Some(Command::Users(UserCommand::RemoveProject { .. })) => old
                    .video
                    .and_then(|id| self.before.video(id))
                    .is_some_and(|file| file.is_sidecar() && file.slots.is_empty()),
                _ => false,
            };
            let project = self.before.project(old.project);
            let locks = old.video.and_then(|id| self.ledger.locks.get(&id).copied());
            let lock = locks.max(project.and_then(|it| it.locked_until));
            let is_logged = entries
                .iter()
                .any(|it| (it.project, it.video) == (old.project, old.video));
            rules.push((
                lock.is_none_or(|until| until <= now),
                Broken::PurgedUnderLock,
            ));
            if old.kept_until.is_none() && !(is_direct && is_by_manager) {
                rules.push((false, Broken::LostWithoutTrash(old.sort)));
                continue;
            }
            let has_expired = self.by.is_none() && old.kept_until <= Some(now);
            rules.push((is_by_manager || has_expired, Broken::PurgedEarly));
            rules.push((is_logged, Broken::DeletedWithoutEntry));
        }
        let mut originals = self.after.originals_after(None);
        let has_projects = originals.all(|it| self.after.project(it.project).is_some());
        rules.push((has_projects, Broken::OriginalWithoutProject));
    }

    /// Nodes would set an original aside if the catalogue forgot it without a tombstone.
    pub(super) fn check_tombstones(&self, rules: &mut Rules) {
        if self.before.level() < FormatLevel::FIFTH {
            return;
        }

        let are_recorded = self
            .before
            .originals_after(None)
            .filter(|file| file.sequence.is_none() && !file.is_unread())
            .filter_map(|file| file.blob)
            .all(|hash| {
                self.after.tombstone(&hash).is_some()
                    || self.after.originals_of_blob(&hash).next().is_some()
            });
        rules.push((are_recorded, Broken::DeletedWithoutTombstone));
    }

    /// Whether an item that has left the inventory still exists in another form.
    fn is_still_there(&self, key: &Key<'_>, old: &Item) -> bool {
        if let Key::Media(id) = *key {
            let is_kept = |id: &VideoId| self.after.original(*id).is_some();
            // A subtitle file is purged with its last video, for which the rules are checked.
            let mut attachments = self.before.attachments_of_file(id).peekable();
            if attachments.peek().is_some() && attachments.all(|it| !is_kept(&it.video)) {
                return true;
            }
            // A merged pack and its sources have the same frames.
            return self.before.merged_packs().any(|merged| {
                let sources = merged.merge_sources();
                (merged.id == id && sources.iter().all(is_kept))
                    || (sources.contains(&id) && is_kept(&merged.id))
            });
        }
        let is_edited = old.id.is_some_and(|id| {
            let reply = self.after.reply(ReplyId::from_uuid(*id.as_uuid()));
            reply.is_some()
                || self
                    .after
                    .comment(id)
                    .is_some_and(|it| it.text != WITHDRAWN_TEXT)
        });
        // The comments and subclips of a video in the trash can be read only by restoring it.
        let trashed = old.video.filter(|id| self.after.trashed(*id).is_some());
        is_edited
            || trashed.is_some_and(|video| {
                let mut copy = self.after.clone();
                let restore = Command::Trash(TrashCommand::Restore { video });
                copy.apply(next_stamp(self.after), restore);
                inventory(&copy).contains_key(key)
            })
    }
}

fn inventory(catalog: &Catalog) -> BTreeMap<Key<'_>, Item> {
    let mut items = BTreeMap::new();
    let mut add = |key, sort, video: VideoId, id, kept_until: Option<Timestamp>| {
        let Some(owner) = catalog.original(video) else {
            return;
        };
        let of_video = catalog.trashed(video).map(|it| it.kept_until);
        let item = Item {
            sort,
            project: owner.project,
            video: Some(video),
            id,
            // Deleting its video doesn't extend the time of an item that is already in the trash.
            kept_until: kept_until.into_iter().chain(of_video).min(),
        };
        items.insert(key, item);
    };
    let owner = |file: &Video| file.pack().map_or(file.id, |pack| pack.sequence);
    for file in catalog.originals_after(None).filter(|it| it.blob.is_some()) {
        add(Key::Media(file.id), Sort::Media, owner(file), None, None);
    }
    let live = catalog.subclips().map(|it| (&**it, None));
    for (subclip, until) in live.chain(
        catalog
            .trashed_subclips()
            .map(|it| (&it.subclip, Some(it.kept_until))),
    ) {
        add(
            Key::Subclip(subclip.id),
            Sort::Subclip,
            subclip.video,
            None,
            until,
        );
    }
    let trashed = catalog.trashed_threads().flat_map(|it| {
        let texts = it
            .replies
            .iter()
            .map(|it| &it.text)
            .chain([&it.comment.text]);
        texts.map(|text| (it.comment.video, text, None, Some(it.kept_until)))
    });
    let comments = catalog
        .comments()
        .map(|it| (it.video, &it.text, Some(it.id), None));
    let replies = catalog.replies().map(|it| {
        let id = CommentId::from_uuid(*it.id.as_uuid());
        (it.video, &it.text, Some(id), None)
    });
    for (video, text, id, until) in trashed.chain(comments).chain(replies) {
        if text != WITHDRAWN_TEXT {
            add(Key::Comment(video, text), Sort::Comment, video, id, until);
        }
    }
    for it in catalog.stringouts() {
        let item = Item {
            sort: Sort::Stringout,
            project: it.project,
            video: None,
            id: None,
            kept_until: it.trashed.map(|it| it.kept_until),
        };
        items.insert(Key::Stringout(it.id), item);
    }
    items
}
