//! Pure: the permissions and audit log entries of image sequences.

use protocol::time::Span;

use super::{Authorization, Requirement, new_video};
use crate::Catalog;
use crate::access::audit_action::Action;
use crate::access::caller::Actor;
use crate::access::users::Permission;
use crate::sequence::SequenceCommand;
use crate::upload::OpenUpload;

/// Frames that arrive within this time of earlier ones get no audit log entry of their own.
const BURST: Span = Span::from_secs(600);

impl Catalog {
    pub(super) fn on_upload(&self, by: &Actor, open: &OpenUpload) -> Authorization {
        let Some(id) = *open.sequence else {
            return new_video(by, &open.filename);
        };
        // Check the permission for a sequence in the trash too, because the refusal names it.
        let Some(video) = self.original(id) else {
            return Authorization::nothing();
        };
        let authorization = Authorization::on(video, Permission::Edit, Action::SequenceFrames);
        let packs = self.packs_of(id);
        let newest = packs.rev().take(1).chain(self.packs_of(id).take(1));
        let mut times = newest.map(|pack| pack.created_at).chain([video.created_at]);
        if times.any(|at| self.at.since(at) < BURST) {
            authorization.silent()
        } else {
            authorization
        }
    }

    pub(super) fn on_sequence(&self, by: &Actor, command: &SequenceCommand) -> Authorization {
        const ACTION: Action = Action::SequenceSettings;
        match command {
            SequenceCommand::Open(open) => match self.opened_by(open, by.project) {
                None => new_video(by, &open.pattern.to_string()),
                Some(video) if video.sequence().is_some_and(|it| open.changes(it)) => {
                    Authorization::on(video, Permission::Edit, ACTION)
                }
                Some(video) => Authorization::on(video, Permission::Edit, ACTION).silent(),
            },
            SequenceCommand::SetSettings { video, .. } => {
                self.on_video(*video, Permission::Edit, ACTION)
            }
            SequenceCommand::SetDefaults { project, .. } => Authorization {
                needs: Requirement::In(Permission::Edit, [*project].into()),
                action: Some(ACTION),
                subject: (self.project(*project)).map_or_else(String::new, |it| it.name.clone()),
                project: *project,
                ..Authorization::nothing()
            },
            SequenceCommand::SetFrames(_)
            | SequenceCommand::RefusePack { .. }
            | SequenceCommand::MergePacks(_)
            | SequenceCommand::AbandonMerge { .. }
            | SequenceCommand::Locate { .. }
            | SequenceCommand::UnitsCopied { .. }
            | SequenceCommand::UnitsNotCopied { .. } => Authorization::needing(Requirement::Node),
        }
    }
}
