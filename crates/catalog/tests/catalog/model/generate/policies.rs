//! Generates the commands of storage policies.

use catalog::Command;
use catalog::archive::policy::{Policy, PolicyCommand};
use protocol::id::PolicyId;
use testkit::world::at_ms;

use super::Generator;

impl Generator<'_> {
    pub(super) fn storage_policy(&mut self, command: &PolicyCommand) -> Option<Command> {
        let catalog = self.catalog;
        let known = self.rng.pick(catalog.storage_policies());
        Some(Command::Policy(match command {
            PolicyCommand::Put(_) => {
                let fresh = PolicyId::derived(at_ms(0), self.rng.fresh(), 61);
                PolicyCommand::Put(Box::new(Policy {
                    id: known
                        .filter(|_| self.rng.one_in(2))
                        .map_or(fresh, |it| it.id),
                    name: self.rng.name(),
                    archive: self.rng.pick(catalog.archives())?.name.clone(),
                    project: self.rng.one_in(2).then_some(self.by.project),
                    keep_local: self.rng.one_in(2),
                    ..Default::default()
                }))
            }
            PolicyCommand::Delete(_) => PolicyCommand::Delete(known?.id),
            PolicyCommand::Apply(..) => {
                let (files, _) = catalog.scan_batch(None);
                return catalog.policy_commands(known?, &files, catalog.at()).pop();
            }
            PolicyCommand::Used(_) => PolicyCommand::Used(self.videos()?),
        }))
    }
}
