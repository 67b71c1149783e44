//! Pure: permissions and audit log entries for string-outs.

use super::{Authorization, Requirement};
use crate::Catalog;
use crate::access::audit_action::Action;
use crate::access::caller::Actor;
use crate::access::users::Permission::{Edit, Manage};
use crate::editing::stringout::StringoutCommand;

impl Catalog {
    pub(super) fn on_stringout(&self, by: &Actor, command: &StringoutCommand) -> Authorization {
        let (id, act, action) = match command {
            StringoutCommand::Create { name, .. } => {
                return Authorization::in_project(by.project, Edit, Action::StringoutCreate, name);
            }
            StringoutCommand::Advance(_) | StringoutCommand::Prune(_) => {
                return Authorization::needing(Requirement::Node);
            }
            StringoutCommand::Edit(id, _) => (id, Edit, Action::StringoutChange),
            StringoutCommand::Render(id) => (id, Edit, Action::StringoutRender),
            StringoutCommand::Trash(id) => (id, Edit, Action::StringoutDelete),
            StringoutCommand::Restore(id) => (id, Edit, Action::StringoutRestore),
            StringoutCommand::Purge(id) => (id, Manage, Action::StringoutPurge),
        };
        let Some(stringout) = self.any_stringout(*id) else {
            return Authorization::nothing();
        };
        let entry = Authorization::in_project(stringout.project, act, action, &stringout.name);
        // `purge` writes the entry of a permanent deletion.
        if action == Action::StringoutPurge {
            entry.silent()
        } else {
            entry
        }
    }
}
