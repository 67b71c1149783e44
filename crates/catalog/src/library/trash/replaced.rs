//! Pure: keeps the cluster's copies of an in-place original whose file was edited.

use std::sync::Arc;

use protocol::id::VideoId;

use super::{Bundle, Part, Trashed};
use crate::Catalog;
use crate::access::audit_action::Action;
use crate::access::authorize::Authorization;
use crate::access::users::Permission;
use crate::context::Context;
use crate::library::video::Video;
use crate::outcome::Effect;
use crate::render::job::{Job, Kind};

impl Catalog {
    /// Moves the bytes of `old`, whose video now has others, to the trash. They become an ordinary
    /// upload, so restoring them doesn't relink them to the edited file.
    pub(in crate::library) fn trash_replaced(&mut self, context: &mut Context, old: &Video) {
        if old.copies.is_empty() && old.archival.is_none() {
            // Nodes may have fetched it for jobs.
            self.add_tombstone(old);
            return;
        }

        let (index, sequence) = context.next_position();
        let id = VideoId::derived(context.at, index, sequence);
        let mut video = Video {
            size_bytes: old.size_bytes,
            blob: old.blob,
            copies: old.copies.clone(),
            damaged_copies: old.damaged_copies.clone(),
            archival: old.archival.clone(),
            is_stored_only: old.is_stored_only,
            ..Video::new(id, old.filename.clone(), old.project, context.at)
        };
        video.status = video.status_now();

        let mut parts = Vec::new();
        if video.is_media() {
            let probe = Job::new(context.job_id(), id, Kind::Probe, context.at);
            parts.push(Arc::new(Part::Job(probe)));
        }

        let entry = Authorization::on(&video, Permission::Edit, Action::VideoDelete);
        let trashed = Trashed {
            video,
            deleted_at: context.at,
            deleted_by: None,
            kept_until: self.kept_until(context.at),
            charge: None,
            cards: Vec::new(),
            held: None,
        };
        self.load_bundle(Bundle { trashed, parts });
        self.log_deletion(context, None, entry);
        context.wake(Effect::TrashChanged);
    }
}
