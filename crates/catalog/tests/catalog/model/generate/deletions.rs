//! Generates the commands for holds, confirmed time and pending deletions.

use catalog::deletion::DeletionCommand;

use super::Generator;

impl Generator<'_> {
    pub(super) fn deletion(&mut self, command: &mut DeletionCommand) -> Option<()> {
        let catalog = self.catalog;

        match command {
            DeletionCommand::Tick | DeletionCommand::Hold(_) | DeletionCommand::Release => {}
            DeletionCommand::ConfirmGap(from) => *from = self.rng.pick(catalog.gaps())?.from,
            DeletionCommand::Resume(resume) => {
                resume.confirmed_time = self.rng.maybe(2, |_| catalog.at());
                resume.keeps_files = self.rng.one_in(4);
            }
            DeletionCommand::Confirm(node, blobs) => {
                let tombstone = self.rng.pick(catalog.tombstones())?;
                *node = *tombstone.nodes.first()?;
                *blobs = vec![tombstone.blob];
            }
            DeletionCommand::Announced(folder, names) => {
                let deletion = self.rng.pick(catalog.pending_deletions())?;
                *folder = deletion.folder;
                *names = vec![deletion.name.clone()];
            }
            DeletionCommand::Purge(archive) => *archive = None,
        }
        Some(())
    }
}
