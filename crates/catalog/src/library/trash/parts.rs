//! Pure: deletes the parts of a spanned recording with their video, and never before it.
//!
//! The parts stay card files while their video is in the trash.

use super::purge::Target;
use crate::Catalog;
use crate::access::caller::Actor;
use crate::context::Context;
use crate::library::video::Video;
use crate::outcome::Rejection;

impl Catalog {
    /// Refuses to delete a file that a video is rendered from.
    pub(super) fn check_not_a_part(&self, file: &Video) -> Result<(), Rejection> {
        let pack = file.pack().filter(|_| file.blob.is_some());
        let owner = pack
            .map(|pack| &pack.sequence)
            .or_else(|| file.span().owners.first());
        match owner.and_then(|id| self.original(*id)) {
            Some(owner) => Err(Rejection::wrong_state(
                format!("file {:?}", file.filename),
                format!(
                    "part of the video {:?}, and is deleted with it",
                    owner.filename
                ),
            )),
            None => Ok(()),
        }
    }

    /// Deletes the parts of `video`, which has just been deleted permanently.
    pub(super) fn purge_parts(&mut self, context: &mut Context, by: Option<Actor>, video: &Video) {
        for part in &video.span().parts {
            let Some(file) = self.disown(context, video.id, *part) else {
                continue;
            };
            // A card that doesn't lose the video's first file, for example because it was uploaded
            // again, must keep the other files too.
            let has_video = |card| video.slots.iter().any(|slot| slot.card == card);
            let is_needed = !file.slots.iter().all(|slot| has_video(slot.card));
            if is_needed || self.purge(context, by, Target::Video(*part)).is_err() {
                self.free_part(context, file);
            }
        }
    }

    /// Makes a former part an ordinary card file, or moves it to the trash if it is on no card.
    pub(crate) fn free_part(&mut self, context: &mut Context, file: Video) {
        if file.slots.is_empty() {
            // This can only fail if the file doesn't exist or is still a part.
            drop(self.trash_video(context, file.id));
        } else {
            self.reclassify_file(context, file);
        }
    }
}
