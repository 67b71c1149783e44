//! Pure: index of the subtitle files that no video has.

use protocol::id::VideoId;

use crate::library::video::Video;
use crate::persistent::Set;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct UnattachedIndex {
    pub(crate) files: Set<VideoId>,
    /// The files that a video has, even if they are in the trash.
    attached: Set<VideoId>,
}

impl UnattachedIndex {
    pub(crate) fn attach(&mut self, id: VideoId) {
        self.attached.insert(id);
        self.files.remove(&id);
    }

    /// `file` is the record of `id`, if that is in the library.
    pub(crate) fn detach(&mut self, id: VideoId, file: Option<&Video>) {
        self.attached.remove(&id);
        self.updated(None, file);
    }

    /// Updates the index when `old` is replaced by `new`.
    pub(super) fn updated(&mut self, old: Option<&Video>, new: Option<&Video>) {
        if let Some(old) = old.filter(|file| file.has_subtitle_text()) {
            self.files.remove(&old.id);
        }
        if let Some(new) = new.filter(|file| file.has_subtitle_text())
            && !self.attached.contains(&new.id)
        {
            self.files.insert(new.id);
        }
    }
}
