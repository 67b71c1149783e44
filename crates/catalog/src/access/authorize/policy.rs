//! Pure: permissions and audit log entries for storage policies.

use super::{Authorization, Requirement, account};
use crate::Catalog;
use crate::access::audit_action::Action;
use crate::access::caller::Actor;
use crate::archive::policy::{Policy, PolicyCommand};

impl Catalog {
    pub(super) fn on_policy(&self, by: &Actor, command: &PolicyCommand) -> Authorization {
        match command {
            PolicyCommand::Put(new) => match self.storage_policy(new.id) {
                Some(old) => self.on_policy_change(by, old, new, Action::PolicyChange),
                None => self.on_policy_change(by, new, new, Action::PolicyCreate),
            },
            PolicyCommand::Delete(id) => match self.storage_policy(*id) {
                Some(old) => self.on_policy_change(by, old, old, Action::PolicyDelete),
                None => Authorization::needing(Requirement::Admin),
            },
            PolicyCommand::Apply(..) | PolicyCommand::Used(_) => {
                Authorization::needing(Requirement::Node)
            }
        }
    }

    /// Requires an administrator who also manages the policy's project, which may be restricted. A restricted
    /// project may have no such user, so its managers can disable and enable the policy.
    fn on_policy_change(
        &self,
        by: &Actor,
        old: &Policy,
        new: &Policy,
        action: Action,
    ) -> Authorization {
        let hidden = account(by).and_then(|account| {
            let permissions = self.permissions(&account);
            let mut projects = old.project.into_iter().chain(new.project);
            projects.find(|project| !self.manages(&permissions, *project))
        });
        let is_toggle = matches!(action, Action::PolicyChange)
            && self.is_policy_toggle(new)
            && self.level.lets_managers_disable_policies();
        let restricted = new.project.filter(|id| {
            is_toggle
                && self
                    .project(*id)
                    .is_some_and(|project| project.is_restricted)
        });

        Authorization {
            needs: hidden
                .or(restricted)
                .map_or(Requirement::Admin, Requirement::ManagerOf),
            project: new.project.unwrap_or_default(),
            is_of_project: new.project.is_some(),
            ..Authorization::admin(action, &new.name)
        }
    }
}
