//! Finds the uploads that duplicate an in-place sequence because they began before it was hashed.

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::library::in_place::{EqualSequences, InPlaceCommand};
use protocol::id::{BlobHash, VideoId};
use protocol::sequence::FrameNumber;
use protocol::sequence::list::FrameList;
use protocol::time::{Span, Timestamp};
use protocol::upload::Intake;
use tracing::debug;

use super::{Error, Sequences};
use crate::render_folder::Key;

/// How long such an upload can take.
const UPLOADED_WITHIN: Span = Span::from_secs(24 * 3600);

impl Sequences {
    pub(super) async fn replace_with_uploads(&mut self, now: Timestamp) {
        for (video, at) in std::mem::take(&mut self.unhashed_at) {
            if let Err(error) = self.replace_with_upload(video).await {
                debug!(%video, %error, "cannot compare an image sequence with its uploads");
            }

            // A replaced sequence is forgotten, so that a user can restore it.
            let exists = self
                .lists
                .catalog
                .read(|all| all.is_sequence_in_place(video));
            let is_queued = self.unhashed.lock().contains(&video);
            if exists && (is_queued || now < at + UPLOADED_WITHIN) {
                self.unhashed_at
                    .insert(video, if is_queued { now } else { at });
            }
            tokio::task::yield_now().await;
        }
    }

    async fn replace_with_upload(&self, video: VideoId) -> Result<(), Error> {
        for upload in self.replacements(video).unwrap_or_default() {
            let (list, ours) = self.lists.load(video).await?;
            let (upload_list, theirs) = self.lists.load(upload).await?;
            let are_equal = hashes(&ours).is_some_and(|own| Some(own) == hashes(&theirs));

            if are_equal && let Some((list, upload_list)) = list.zip(upload_list) {
                let equal = EqualSequences {
                    video,
                    list,
                    upload,
                    upload_list,
                };
                let command = Command::InPlace(InPlaceCommand::Replace(Box::new(equal)));
                self.lists.catalog.propose(Caller::Node, command).await?;
                break;
            }
        }
        Ok(())
    }

    /// The uploads that can replace a sequence if their frames are equal.
    fn replacements(&self, id: VideoId) -> Option<Vec<VideoId>> {
        let catalog = &self.lists.catalog;
        let video = catalog.read(|all| all.video(id).cloned())?;
        let sequence = video.sequence()?;
        let key = Key {
            folder: sequence.folder.clone(),
            pattern: sequence.pattern.clone(),
        };
        let intake = Intake {
            detect: self.filter.detect,
            ..Intake::default()
        };

        let total = sequence.contents.as_ref()?.state();
        let mut uploads = self.similar_uploads(&key, total, video.project, &intake);
        uploads.retain(|upload| {
            catalog.read(|all| {
                all.video(*upload)
                    .is_some_and(|upload| all.can_replace_with_upload(&video, upload))
            })
        });
        Some(uploads)
    }
}

/// `None` unless every frame has a file and a hash.
fn hashes(list: &FrameList) -> Option<Vec<(FrameNumber, BlobHash)>> {
    list.frames
        .iter()
        .map(|frame| Some((frame.number, frame.hash.filter(|_| frame.has_file())?)))
        .collect()
}
