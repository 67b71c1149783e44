//! Pure: version stacks, which group the versions of a video from oldest to newest.
//!
//! Each version is an ordinary video. A deleted version keeps its position in the stack for as long
//! as it can be restored.

use std::collections::BTreeSet;

use protocol::Record;
use protocol::id::{StackId, UserId, VideoId};
use protocol::name::folded;

use super::ReviewRecord;
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::limits::{self, count};
use crate::notify::event::EventDetail;
use crate::outcome::{Effect, Rejection, Reply};
use crate::persistent::Map;
use crate::rejection::Reason;

/// Maximum number of versions per stack.
pub(crate) const VERSIONS_MAX: usize = 200;

/// The versions of a video, oldest first.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Stack {
    pub id: StackId,
    pub videos: Vec<VideoId>,
}

/// Inserts a video, along with its own versions, as the next version after `onto`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct AddVersion {
    pub video: VideoId,
    pub onto: VideoId,
    /// Id for the new stack, if `onto` is not in one yet.
    pub stack: StackId,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct StackTables {
    stacks: Map<StackId, Stack>,
    /// Derived: the stack of each video.
    by_video: Map<VideoId, StackId>,
}

impl StackTables {
    /// The videos whose versions differ in `after`.
    pub(super) fn changed_videos(&self, after: &Self) -> Vec<VideoId> {
        let stacks = self.stacks.differing(&after.stacks).into_iter();
        stacks
            .flat_map(|(_, stack)| &stack.videos)
            .copied()
            .collect()
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &Stack> {
        self.stacks.values()
    }

    /// Stores a stack, or removes it if it has fewer than two versions.
    pub(super) fn put(&mut self, stack: Stack) {
        if let Some(old) = self.stacks.remove(&stack.id) {
            for video in old.videos {
                self.by_video.remove(&video);
            }
        }
        if stack.videos.len() > 1 {
            let links = stack.videos.iter().map(|video| (*video, stack.id));
            self.by_video.extend(links);
            self.stacks.insert(stack.id, stack);
        }
    }

    fn of(&self, video: VideoId) -> Option<&Stack> {
        self.stacks.get(self.by_video.get(&video)?)
    }

    fn remove(&mut self, video: VideoId) -> bool {
        let Some(mut stack) = self.of(video).cloned() else {
            return false;
        };
        stack.videos.retain(|other| *other != video);
        self.put(stack);
        true
    }
}

impl Catalog {
    /// The versions in a video's stack, oldest first. For a video that is not in a stack, returns
    /// only that video.
    pub fn versions(&self, video: VideoId) -> Vec<VideoId> {
        let Some(stack) = self.reviews.stacks.of(video) else {
            return vec![video];
        };
        let videos = stack.videos.iter().copied();
        videos.filter(|id| self.video(*id).is_some()).collect()
    }

    /// Like [`Self::versions`], but includes versions in the trash.
    pub(crate) fn versions_with_trashed(&self, video: VideoId) -> Vec<VideoId> {
        let stack = self.reviews.stacks.of(video);
        stack.map_or_else(|| vec![video], |stack| stack.videos.clone())
    }

    /// Whether a video has other versions, including deleted ones.
    pub(crate) fn has_versions(&self, video: VideoId) -> bool {
        self.reviews.stacks.of(video).is_some()
    }

    /// The newest version of a video, which may be itself.
    pub fn newest_version(&self, video: VideoId) -> VideoId {
        self.versions(video).last().copied().unwrap_or(video)
    }

    /// Updates the index of superseded versions for a video's stack.
    pub(crate) fn index_versions(&mut self, of: VideoId) {
        let versions: Vec<_> = self
            .versions(of)
            .into_iter()
            .filter_map(|id| Some((self.video(id)?.created_at, id)))
            .collect();
        self.index.videos.by_text.set_versions(&versions);
    }

    pub(crate) fn load_review(&mut self, record: ReviewRecord) {
        let first = match &record {
            ReviewRecord::Stack(stack) => stack.videos.first().copied(),
            _ => None,
        };
        self.reviews.load(record);
        if let Some(video) = first {
            self.index_versions(video);
        }
    }

    /// Suggests videos that `video` could be the next version of. Candidates are in the same
    /// project, are the newest in their stack, and have the same file name with a lower number,
    /// such as `cut_v3.mov` for `cut_v4.mov`. The closest number comes first.
    ///
    /// An image sequence can have its version in its folder, and those of other shots are left out.
    pub fn version_candidates(&self, video: VideoId) -> Vec<VideoId> {
        let Some(new) = self.video(video) else {
            return Vec::new();
        };
        let own: BTreeSet<VideoId> = self.versions(video).into_iter().collect();
        let is_newest = |id: VideoId| !own.contains(&id) && self.newest_version(id) == id;
        let mut by_path = self.earlier_versions_by_path(new);
        by_path.retain(|id| is_newest(*id));
        let Some((stem, number)) = numbered(&new.filename).filter(|_| by_path.is_empty()) else {
            return by_path;
        };
        let is_other_shot = |other: &Video| {
            let both = new.sequence().zip(other.sequence());
            both.is_some_and(|(one, other)| one.place().contradicts(&other.place()))
        };
        let similar = self.videos_like(new.project, &stem.replace('\u{0}', " "));
        let mut found: Vec<(u32, VideoId)> = similar
            .iter()
            .filter(|other| is_newest(other.id) && !is_other_shot(other))
            .filter_map(|other| {
                let (other_stem, other_number) = numbered(&other.filename)?;
                (other_stem == stem && other_number < number).then_some((other_number, other.id))
            })
            .collect();
        found.sort_unstable_by(|a, b| b.cmp(a));
        found.into_iter().map(|(_, id)| id).collect()
    }

    pub(crate) fn add_version(
        &mut self,
        context: &mut Context,
        command: AddVersion,
    ) -> Result<Reply, Rejection> {
        let AddVersion { video, onto, stack } = command;
        self.check_not_document(video)?;
        self.check_not_document_of(self.video(video).map(|new| new.project), onto)?;
        let project = self.video_or_refuse(onto)?.project;
        if self.video_or_refuse(video)?.project != project {
            return Err(Reason::VersionInOtherProject.into());
        }
        let stacks = &self.reviews.stacks;
        let mut target = stacks.of(onto).cloned().unwrap_or_else(|| Stack {
            id: stack,
            videos: vec![onto],
        });
        let is_together = target.videos.contains(&video);
        let coming = match stacks.of(video) {
            Some(own) if !is_together => own.videos.clone(),
            _ => vec![video],
        };
        if video == onto {
            return Ok(Reply::Already);
        }
        let before = target.videos.clone();
        target.videos.retain(|id| !coming.contains(id));
        let index = target.videos.iter().position(|id| *id == onto);
        let index = index.map_or(target.videos.len(), |index| index + 1);
        target.videos.splice(index..index, coming.iter().copied());
        if target.videos == before {
            return Ok(Reply::Already);
        }
        limits::at_most(
            "the number of versions",
            count(target.videos.len()),
            count(VERSIONS_MAX),
        )?;
        if !is_together {
            for id in &coming {
                self.reviews.stacks.remove(*id);
            }
        }
        let together = target.videos.clone();
        self.reviews.stacks.put(target);
        self.versions_changed(context, &together);
        self.inherit_folder(context, video);
        let author = self.caller_name(context);
        self.emit_event(context, video, &author, EventDetail::VersionAdded);
        if let Some(newest) = coming.last().filter(|_| !is_together) {
            self.begin_carry(onto, *newest);
            let awaited = self.awaited(*newest).into_iter();
            let users: Vec<UserId> = awaited.filter_map(|one| one.user).collect();
            self.notify_reviewers(context, *newest, users);
        }
        Ok(Reply::Done)
    }

    /// Inserts `video`, which is in no stack, before `next`. No comments are carried over.
    pub(crate) fn add_older_version(
        &mut self,
        context: &mut Context,
        video: VideoId,
        next: VideoId,
        id: StackId,
    ) {
        let mut videos = self.versions_with_trashed(next);
        if videos.len() >= VERSIONS_MAX {
            return;
        }
        let index = videos.iter().position(|other| *other == next);
        videos.insert(index.unwrap_or(0), video);
        let id = self.reviews.stacks.of(next).map_or(id, |stack| stack.id);
        self.reviews.stacks.put(Stack {
            id,
            videos: videos.clone(),
        });
        self.versions_changed(context, &videos);
    }

    /// Replaces the stack of `video` with `videos`, which include whole stacks only. No comments are
    /// carried over.
    pub(crate) fn join_stacks(
        &mut self,
        context: &mut Context,
        video: VideoId,
        videos: Vec<VideoId>,
    ) {
        let Some(id) = self.reviews.stacks.of(video).map(|stack| stack.id) else {
            return;
        };

        for other in &videos {
            self.reviews.stacks.remove(*other);
        }
        let together = videos.clone();
        self.reviews.stacks.put(Stack { id, videos });
        self.versions_changed(context, &together);
    }

    /// Moves `video` above the next `count` versions, which must be in the trash.
    pub(crate) fn raise_version(&mut self, video: VideoId, count: usize) {
        if let Some(mut stack) = self.reviews.stacks.of(video).cloned() {
            let index = stack.videos.iter().take_while(|id| **id != video).count();
            stack.videos[index..=index + count].rotate_left(1);
            self.reviews.stacks.put(stack);
        }
    }

    pub(super) fn remove_version(
        &mut self,
        context: &mut Context,
        video: VideoId,
    ) -> Result<Reply, Rejection> {
        self.video_or_refuse(video)?;
        let together = self.versions(video);
        if !self.reviews.stacks.remove(video) {
            return Ok(Reply::Already);
        }
        self.undo_carries(context, video, &together);
        self.versions_changed(context, &together);
        Ok(Reply::Done)
    }

    /// Takes videos out of their stacks when they leave the project without the other versions.
    pub(crate) fn part_versions(&mut self, context: &mut Context, moved: &BTreeSet<VideoId>) {
        for video in moved {
            let Some(stack) = self.reviews.stacks.of(*video) else {
                continue;
            };
            let project_of = |id| self.original(id).map(|file| file.project);
            // An earlier format level may have left a version in another project's trash.
            let counts = |id| {
                self.video(id).is_some()
                    || (self.level.keeps_files_with_video() && project_of(id) == project_of(*video))
            };
            let stays = |id: &VideoId| counts(*id) && !moved.contains(id);
            if stack.videos.iter().any(stays) {
                let together = stack.videos.clone();
                self.reviews.stacks.remove(*video);
                self.undo_carries(context, *video, &together);
                self.versions_changed(context, &together);
            }
        }
    }

    /// Removes a permanently deleted video from its stack.
    pub(crate) fn forget_version(&mut self, video: VideoId) {
        let others = self.versions(video);
        self.reviews.stacks.remove(video);
        // Update the remaining versions, because the library lists only the newest one, and that
        // may have changed.
        for other in others.into_iter().filter(|other| *other != video) {
            self.index_versions(other);
        }
        self.forget_carries(video);
    }

    fn versions_changed(&mut self, context: &mut Context, videos: &[VideoId]) {
        let mut seen = BTreeSet::new();
        for video in videos {
            if seen.insert(*video) {
                seen.extend(self.versions(*video));
                self.index_versions(*video);
            }
        }
        for video in videos.iter().filter(|id| self.video(**id).is_some()) {
            context.wake(Effect::VideoChanged(*video));
        }
        context.wake(Effect::ReviewLinksChanged);
    }
}

/// Words that mark the following number as a take, scene, reel or similar, rather than a version.
const NO_VERSIONS: &[&str] = &[
    "c", "cam", "camera", "card", "clip", "day", "dsc", "episode", "ep", "img", "part", "r",
    "reel", "roll", "sc", "scene", "sh", "shot", "t", "take", "tk",
];

/// Splits a name such as `Cut_v04.mov` into the part that all versions share and the version
/// number, 4. A version number is `v` followed by digits, or digits at the end of the name that do
/// not number a take. Returns `None` if there is none.
fn numbered(filename: &str) -> Option<(String, u32)> {
    let name = folded(filename);
    let stem = name.rsplit_once('.').map_or(&*name, |(stem, _)| stem);
    let letters: Vec<char> = stem.chars().collect();
    let digits = |from: usize| {
        let digits = letters[from..].iter().take_while(|c| c.is_ascii_digit());
        digits.count()
    };
    let is_apart = |at: usize| at == 0 || !letters[at - 1].is_alphanumeric();
    // The last `v` that begins a word and is followed by digits.
    let marked = (0..letters.len()).rev().find_map(|at| {
        let length = digits(at + 1);
        let after = letters.get(at + 1 + length);
        let is_version = letters[at] == 'v' && is_apart(at) && length > 0;
        (is_version && after.is_none_or(|c| !c.is_alphanumeric())).then_some((at, at + 1, length))
    });
    let at_end = || {
        let length = letters.iter().rev().take_while(|c| c.is_ascii_digit());
        let length = length.count();
        let start = letters.len() - length;
        let before: String = letters[..start].iter().collect();
        let word = before.trim_end_matches(|c: char| !c.is_alphanumeric());
        let word = word.rsplit(|c: char| !c.is_alphabetic()).next();
        let is_version = word.is_none_or(|word| !NO_VERSIONS.contains(&word));
        (length > 0 && length <= 3 && start > 0 && is_version).then_some((start, start, length))
    };
    let (cut, start, length) = marked.or_else(at_end)?;
    let number: String = letters[start..start + length].iter().collect();
    let before: String = letters[..cut].iter().collect();
    let after: String = letters[start + length..].iter().collect();
    Some((format!("{before}\u{0}{after}"), number.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_versions_are_recognised() {
        let check = |a: &str, b: &str, expected: bool| {
            let is_same = match (numbered(a), numbered(b)) {
                (Some((a, _)), Some((b, _))) => a == b,
                _ => false,
            };
            assert_eq!(is_same, expected, "{a} and {b}");
        };
        check("cut_v3.mov", "cut_v4.mov", true);
        check("Cut_V03.mov", "cut_v4.mp4", true);
        check("spot v9 final.mov", "spot v10 final.mov", true);
        check("spot v9 final.mov", "spot v10.mov", false);
        check("trailer-2.mov", "trailer-3.mov", true);
        check("v1.mov", "v2.mov", true);
        // Camera files are not versions of each other.
        check("A001C0012.mov", "A001C0013.mov", false);
        check("cut.mov", "cut_v2.mov", false);
        // Neither are takes, scenes and clips.
        check("SC12A_TK01.mov", "SC12A_TK02.mov", false);
        check("Day 5 take 07.mp4", "Day 5 take 08.mp4", false);
        check("A001_C002.mov", "A001_C003.mov", false);
        check("take 7 v1.mov", "take 7 v2.mov", true);
        assert_eq!(numbered("cut_v004.mov").map(|(_, number)| number), Some(4));
        assert_eq!(numbered("1234.mov"), None);
        assert_eq!(numbered(""), None);
    }
}
