//! Pure: records why files could not be joined, and tries again if the cause may have passed.

use protocol::Record;
use protocol::failure::{Failure, FailureClass};
use protocol::id::VideoId;

use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::outcome::{Rejection, Reply};

/// Why a file was not added to a video.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(super) struct Refusal {
    pub(super) reason: String,
    /// The video that the file can be added to on a retry; `None` if the files don't fit.
    pub(super) retry_with: Option<VideoId>,
}

impl Refusal {
    pub(super) const fn permanent(reason: String) -> Self {
        Self {
            reason,
            retry_with: None,
        }
    }

    pub(super) fn retryable(reason: &str, video: VideoId) -> Self {
        Self {
            reason: format!("{reason} To join the files, run `reelmesh render` on this video."),
            retry_with: Some(video),
        }
    }

    /// The refusal after the joined probe of `video` has ended with `failure`.
    pub(super) fn of(failure: &Failure, video: VideoId) -> Self {
        match failure.class {
            FailureClass::Input => Self::permanent(failure.message.clone()),
            FailureClass::Cancelled => Self::retryable("Joining was cancelled.", video),
            _ => Self::retryable(&failure.message, video),
        }
    }
}

impl Catalog {
    /// The files of the recording of `id` whose join was cancelled or failed for a transient reason.
    pub fn files_to_rejoin(&self, id: VideoId) -> Vec<VideoId> {
        let Some(video) = self.video(id).filter(|video| video.spanned.is_some()) else {
            return Vec::new();
        };
        let target = |file: &Video| file.span().refusal.as_ref()?.retry_with;
        let targets = [Some(id), target(video)];
        let files = video
            .slots
            .iter()
            .flat_map(|slot| self.files_of_card(slot.card));
        let in_folder = self.folder_group(video).unwrap_or_default().files;
        let in_folder = in_folder.into_iter().map(|(_, file)| file);
        let files = files
            .map(|(_, file)| &**file)
            .chain(in_folder)
            .filter(|file| {
                let expected = target(file);
                file.project == video.project && expected.is_some() && targets.contains(&expected)
            });
        files.map(|file| file.id).collect()
    }

    pub(crate) fn retry_join(
        &mut self,
        context: &mut Context,
        id: VideoId,
    ) -> Result<Reply, Rejection> {
        self.video_or_refuse(id)?;
        let files = self.files_to_rejoin(id);
        if files.is_empty() {
            return Ok(Reply::Already);
        }
        for file in files {
            let mut file = self.video_or_refuse(file)?;
            file.span_mut().refusal = None;
            self.put_video(context, file);
        }
        self.card_file_changed(context, id);
        Ok(Reply::Done)
    }
}
