//! Pure: permissions and audit log entries for pending deletions.

use super::{Authorization, Requirement};
use crate::access::audit_action::Action;
use crate::deletion::DeletionCommand;

pub(super) fn authorization(command: &DeletionCommand) -> Authorization {
    match command {
        DeletionCommand::Resume(resume) => {
            let subject = match (resume.confirmed_time.is_some(), resume.keeps_files) {
                (false, false) => "deletions",
                (true, false) => "deletions, and confirmed the time",
                (false, true) => "deletions, and kept the deleted files",
                (true, true) => "deletions, confirmed the time, and kept the deleted files",
            };
            Authorization::admin(Action::DeletionResume, subject)
        }
        DeletionCommand::Purge(archive) => Authorization::admin(
            Action::DeletionPurge,
            archive.as_deref().unwrap_or("all archives"),
        ),
        DeletionCommand::Tick
        | DeletionCommand::ConfirmGap(_)
        | DeletionCommand::Hold(_)
        | DeletionCommand::Confirm(..)
        | DeletionCommand::Announced(..)
        | DeletionCommand::Release => Authorization::needing(Requirement::Node),
    }
}
