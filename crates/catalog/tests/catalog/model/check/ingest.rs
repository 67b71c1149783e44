//! Every item is in a folder of its project, and a duplicate takes nothing from the existing item.

use catalog::library::video::Video;
use catalog::upload::link::is_link_account;
use protocol::format_level::FormatLevel;
use protocol::id::UploadId;

use super::*;

impl Step<'_> {
    pub(super) fn check_ingest(&self, rules: &mut Rules) {
        let (before, after) = (self.before, self.after);
        if after.level() < FormatLevel::FIFTH {
            return;
        }

        let have_folders = after
            .videos()
            .filter(|file| file.is_listed())
            .all(|item| after.project_of_folder(item.folder_id()) == Some(item.project));
        rules.push((have_folders, Broken::ItemWithoutFolder));

        for (upload, file, item) in self.merges() {
            let is_of_guest = file.added_by.as_ref().is_some_and(is_link_account);
            let is_kept = !item.copies.is_empty()
                && after.owner_of_upload(upload) == before.owner_of_upload(upload);
            let is_unchanged = before.video(item.id).is_none_or(|old| {
                // Another upload in this step can have repaired the item, and then owns it.
                let owner = before.owner(old.id).filter(|_| old.upload == item.upload);
                (old.folder.is_none() || old.folder == item.folder)
                    && (owner.is_none() || owner == after.owner(item.id))
            });

            rules.extend([
                (
                    file.project == item.project && !is_of_guest,
                    Broken::MergedWithoutPermission,
                ),
                (is_kept, Broken::MergedUploadLost),
                (is_unchanged, Broken::ItemTakenByDuplicate),
            ]);
        }
    }

    /// The open uploads that this step has merged, each with its own file and the existing item.
    pub(in crate::model) fn merges(&self) -> Vec<(UploadId, &Video, &Video)> {
        let merges = self.before.uploads().filter_map(|upload| {
            let file: &Video = self.before.video(upload.video)?;
            let item: &Video = self.after.video_of_upload(upload.id)?;
            (item.upload != Some(upload.id)).then_some((upload.id, file, item))
        });
        merges.collect()
    }
}
