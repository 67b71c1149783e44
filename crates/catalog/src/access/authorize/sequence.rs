//! Pure: the permissions and audit log entries of image sequences.

use protocol::id::VideoId;
use protocol::time::Span;

use super::{Authorization, Requirement};
use crate::Catalog;
use crate::access::audit_action::Action;
use crate::access::caller::Actor;
use crate::access::users::Permission;
use crate::library::video::Video;
use crate::sequence::SequenceCommand;
use crate::upload::OpenUpload;

/// One caller's uploads to a sequence share an audit log entry for this long.
const BURST: Span = Span::from_secs(600);

impl Catalog {
    pub(super) fn on_upload(&self, by: &Actor, open: &OpenUpload) -> Authorization {
        let Some(id) = open.sequence else {
            return self.on_new_video(by, open.video, &open.filename);
        };
        // Check the permission for a sequence in the trash too, because the refusal names it.
        let Some(video) = self.original(id) else {
            return Authorization::nothing();
        };
        let authorization = Authorization::on(video, Permission::Edit, Action::SequenceFrames);
        if self.continues_upload(by, video) {
            authorization.silent()
        } else {
            authorization
        }
    }

    /// Adds a source folder to a file. Right after its upload, that needs no audit log entry.
    pub(super) fn on_source(&self, by: &Actor, video: VideoId) -> Authorization {
        let authorization = self.on_video(video, Permission::Edit, Action::VideoFolder);
        match self.video(video) {
            Some(video) if self.continues_upload(by, video) => authorization.silent(),
            _ => authorization,
        }
    }

    /// Whether the audit log already names the caller for new frames of `video`. Format level 3
    /// assumes so after any recent upload, even that of another user.
    fn continues_upload(&self, by: &Actor, video: &Video) -> bool {
        if !self.level.audits_each_video() {
            let packs = || self.packs_of(video.id);
            let ends = packs().next_back().into_iter().chain(packs().next());
            let mut times = ends.map(|pack| pack.created_at).chain([video.created_at]);
            return times.any(|at| self.at.since(at) < BURST);
        }
        let uploads = [Action::VideoUpload, Action::SequenceFrames].map(Action::name);
        let entries = self.audit_entries_before(None);
        let mut recent = entries.take_while(|entry| self.at.since(entry.at) < BURST);
        recent
            .find(|entry| entry.video == Some(video.id) && uploads.contains(&entry.action.as_str()))
            .is_some_and(|entry| entry.who == by.who)
    }

    pub(super) fn on_sequence(&self, by: &Actor, command: &SequenceCommand) -> Authorization {
        const ACTION: Action = Action::SequenceSettings;
        match command {
            SequenceCommand::Open(open) => match self.opened_by(open, by.project) {
                None => self.on_new_video(by, open.video, &open.pattern.to_string()),
                Some(video) if video.sequence().is_some_and(|it| open.changes(it)) => {
                    Authorization::on(video, Permission::Edit, ACTION)
                }
                Some(video) => Authorization::on(video, Permission::Edit, ACTION).silent(),
            },
            SequenceCommand::SetSettings { video, .. } => {
                self.on_video(*video, Permission::Edit, ACTION)
            }
            // It is part of an upload, which has its own entry.
            SequenceCommand::SetSource { video, .. } => {
                self.on_video(*video, Permission::Edit, ACTION).silent()
            }
            SequenceCommand::AddFolder { video, .. } => self.on_source(by, *video),
            SequenceCommand::SetDefaults { project, .. } => Authorization {
                needs: Requirement::In(Permission::Edit, [*project].into()),
                action: Some(ACTION),
                subject: self
                    .project(*project)
                    .map_or_else(String::new, |it| it.name.clone()),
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
