//! Pure: documents, such as PDFs, which are in the library but are never probed or rendered.

use protocol::id::{ProjectId, VideoId};
use protocol::transcript::name::is_speech_model;
use protocol::upload::document::{is_card_document, is_document};

use super::tags::Labels;
use super::video::{FileKind, Video};
use crate::Catalog;
use crate::context::Context;
use crate::rejection::Reason;

impl Video {
    pub fn is_document(&self) -> bool {
        self.kind() == FileKind::Document
    }

    /// Whether it is a sidecar file because of its intake, and not because of a path on a card.
    pub(crate) fn is_planned_sidecar(&self) -> bool {
        self.is_sidecar() && self.slots.is_empty() && self.detect.is_some()
    }

    /// Whether the library lists it, so that it can have tags and bins.
    pub fn is_listed(&self) -> bool {
        matches!(self.kind(), FileKind::Media | FileKind::Document)
    }
}

impl Catalog {
    /// Whether `file` should be a document. On a card, its path decides instead of its name.
    pub(crate) fn qualifies_as_document(&self, file: &Video) -> bool {
        if self.is_unused_model(file) {
            return true;
        }

        let has_other_role = file.probe.is_some()
            || file.sequence.is_some()
            || file.pack.is_some()
            || (file.in_place.is_some() && !file.is_document())
            || file.is_part()
            || file.stays_on_nodes();
        if !self.level.has_documents() || has_other_role {
            return false;
        }
        if file.slots.is_empty() {
            return file.is_document()
                || (is_document(&file.filename) && !file.is_planned_sidecar());
        }
        // As a sidecar file, it would lose the tags and bins that users have given it.
        let has_labels = file.blob.is_some() && file.labels != Labels::default();
        file.is_stored_only
            && ((file.is_document() && has_labels)
                || file.slots.iter().any(|slot| is_card_document(&slot.path)))
    }

    /// Whether `file` was uploaded like a speech model, but isn't the cluster's. No other list has it.
    pub(crate) fn is_unused_model(&self, file: &Video) -> bool {
        self.level.lists_unused_models()
            && matches!(file.kind(), FileKind::Sidecar | FileKind::Document)
            && is_speech_model(&file.filename)
            && file.slots.is_empty()
            && file.in_place.is_none()
            && self.check_not_the_model(file.id).is_ok()
    }

    /// Makes a file a document if it qualifies, and removes its probe job and its failure.
    pub(crate) fn detect_document(&mut self, context: &mut Context, id: VideoId) {
        let Some(file) = self.video(id).filter(|it| self.is_undetected_document(it)) else {
            return;
        };
        let file = Video {
            is_stored_only: true,
            is_listed_as_document: true,
            failure: None,
            ..(**file).clone()
        };
        for job in self.job_ids_of_video(id) {
            self.remove_job(context, job);
        }
        self.put_video(context, file);
    }

    /// Converts the documents that a lower format level stored as failed videos or sidecar files.
    pub(crate) fn detect_all_documents(&mut self, context: &mut Context) {
        let found = self.videos().filter(|it| self.is_undetected_document(it));
        for id in found.map(|it| it.id).collect::<Vec<_>>() {
            self.detect_document(context, id);
        }
    }

    fn is_undetected_document(&self, file: &Video) -> bool {
        !file.is_document() && self.qualifies_as_document(file)
    }

    /// Refuses an action that needs a video, an image or audio.
    pub(crate) fn check_not_document(&self, id: VideoId) -> Result<(), Reason> {
        match self.video(id) {
            Some(file) if file.is_document() => Err(Reason::Document(file.filename.clone())),
            _ => Ok(()),
        }
    }

    /// Like [`Self::check_not_document`], for a file that only has to be in `project`. The caller
    /// may not see a file in another project, so the check of the project has to refuse that one.
    pub(crate) fn check_not_document_of(
        &self,
        project: Option<ProjectId>,
        id: VideoId,
    ) -> Result<(), Reason> {
        let is_foreign = self.video(id).map(|file| file.project) != project;
        if is_foreign && self.level.hides_foreign_documents() {
            return Ok(());
        }

        self.check_not_document(id)
    }
}
