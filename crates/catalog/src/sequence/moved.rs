//! Pure: decides where new frames go after a sequence was moved or restored.

use protocol::id::ProjectId;
use protocol::sequence::name::Pattern;

use super::Sequence;
use super::index::{self, Scope};
use crate::Catalog;
use crate::access::caller::Caller;
use crate::access::users::{Permission, Permissions};
use crate::library::video::Video;

impl Catalog {
    /// The project in which `caller` opens a sequence. That is the caller's own, unless the
    /// sequence or another version of it was moved to a project that the caller can edit.
    /// `storage` is `None` unless the frames are in place.
    ///
    /// Sequences in the trash count too, as do those that were in place until they were uploaded. The
    /// new video gets all files of the folder, so it would otherwise reveal a restricted shot.
    pub fn project_for_frames(
        &self,
        caller: Caller,
        storage: Option<&str>,
        folder: &str,
        pattern: &Pattern,
    ) -> ProjectId {
        let permissions = self.permissions_of(caller.by());
        self.follow_shot(&permissions, caller.project(), storage, folder, pattern)
    }

    /// Like [`Self::project_for_frames`], for an upload. If it `names_project`, its frames follow only
    /// a shot that was moved to a restricted project. `None` if the caller can't add frames there.
    pub fn project_for_upload(
        &self,
        caller: Caller,
        names_project: bool,
        folder: &str,
        pattern: &Pattern,
    ) -> Option<ProjectId> {
        let own = caller.project();
        let is_restricted = |id| {
            self.project(id)
                .is_some_and(|project| project.is_restricted)
        };
        let moved = self.follow_shot(&Permissions::ALL, own, None, folder, pattern);

        if is_restricted(moved) && !is_restricted(own) {
            let permissions = self.permissions_of(caller.by());
            self.permits(&permissions, Permission::Edit, moved)
                .then_some(moved)
        } else if names_project {
            Some(own)
        } else {
            Some(self.project_for_frames(caller, None, folder, pattern))
        }
    }

    /// The restricted project that a render folder's file belongs in, if it is beside the frames of a
    /// shot that was moved there, and is named after it.
    pub fn project_for_file(
        &self,
        storage: Option<&str>,
        folder: &str,
        filename: &str,
    ) -> Option<ProjectId> {
        let is_its_shot = |shot: &Sequence| {
            shot.origin.source_storage() == storage
                && shot.folder == folder
                && is_named_after(shot.pattern.shot(folder), folder, filename)
        };
        self.moved
            .keys()
            .filter_map(|id| self.original(*id))
            .filter(|video| video.sequence().is_some_and(is_its_shot))
            .map(|video| video.project)
            .find(|project| self.is_restricted(*project))
    }

    fn follow_shot(
        &self,
        permissions: &Permissions,
        own: ProjectId,
        storage: Option<&str>,
        folder: &str,
        pattern: &Pattern,
    ) -> ProjectId {
        let open = self.projects().filter(|it| !it.is_closed).map(|it| it.id);
        let editable: Vec<ProjectId> = open
            .chain([ProjectId::LIBRARY])
            .filter(|id| self.permits(permissions, Permission::Edit, *id))
            .collect();
        let choose = |shots: Vec<&Video>| {
            if shots.iter().any(|shot| shot.project == own) {
                return Some(own);
            }
            // A shot that was never moved belongs to another upload, even if it has the same path.
            let moved = shots.iter().filter(|it| self.moved.contains_key(&it.id));
            moved.max_by_key(|it| it.id).map(|it| it.project)
        };
        let has_storage = |shot: &&Video| {
            shot.sequence()
                .is_some_and(|it| it.origin.source_storage() == storage)
        };
        let same = editable
            .iter()
            .filter_map(|id| self.find_sequence(*id, folder, pattern))
            .filter(has_storage);
        let versions = || {
            let key = pattern.version(folder)?.key;
            let shots = editable
                .iter()
                .flat_map(|id| index::named(&self.index.sequences.versions, *id, &key))
                .filter_map(|id| self.video(id).map(AsRef::as_ref))
                .filter(has_storage);
            let shots: Vec<&Video> = shots.collect();
            choose(shots)
        };
        let trashed = |is_related: &dyn Fn(&Sequence) -> bool| {
            let shots = self.trash().map(|it| &it.video).filter(has_storage);
            let shots = shots.filter(|it| it.sequence().is_some_and(is_related));
            let newest = shots.filter(|it| match storage {
                // A path on external storage identifies one shot, whatever its project.
                Some(_) => it.project == ProjectId::LIBRARY || self.project(it.project).is_some(),
                None => self.moved.contains_key(&it.id) && editable.contains(&it.project),
            });
            newest.max_by_key(|it| it.id).map(|it| it.project)
        };
        let trashed_versions = || {
            let key = pattern.version(folder)?.key;
            trashed(&|it| {
                it.pattern
                    .version(&it.folder)
                    .is_some_and(|other| other.key == key)
            })
        };
        let stored = || {
            let scope = Scope::Stored(storage?.to_owned());
            Some(self.sequence_at(scope, folder, pattern)?.project)
        };
        choose(same.collect())
            .or_else(stored)
            .or_else(|| trashed(&|it| it.folder == folder && it.pattern == *pattern))
            .or_else(versions)
            .or_else(trashed_versions)
            .unwrap_or(own)
    }

    /// Whether a newer sequence has the same identity as `video`, and therefore gets its frames.
    pub fn has_newer_sequence(&self, video: &Video) -> bool {
        let newest = video.sequence().and_then(|it| {
            let scope = Scope::of(&it.origin, video.project);
            self.sequence_at(scope, &it.folder, &it.pattern)
        });
        newest.is_some_and(|it| it.id != video.id)
    }
}

/// The shot `sh010_comp` has `sh010.wav`, `sh010_comp_h264.mov` and all files in a folder `sh010_comp`.
/// Other files may belong to the other shots of a shared folder.
fn is_named_after(shot: &str, folder: &str, filename: &str) -> bool {
    let starts_with_words = |name: &str, words: &str| {
        name.to_lowercase()
            .strip_prefix(&words.to_lowercase())
            .is_some_and(|rest| !words.is_empty() && !rest.starts_with(char::is_alphanumeric))
    };
    let stem = filename.rsplit_once('.').map_or(filename, |(stem, _)| stem);
    let parent = folder.rsplit('/').next().unwrap_or(folder);

    starts_with_words(shot, stem)
        || starts_with_words(stem, shot)
        || starts_with_words(parent, shot)
}
