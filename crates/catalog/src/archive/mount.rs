//! Pure: records which nodes have an archive configured, and which can access it.

use protocol::Record;
use protocol::id::NodeId;

use super::command::{ARCHIVES_MAX, NAME_MAX_CHARS};
use super::{Archive, Details};
use crate::Catalog;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::rejection::Reason;

/// Reports whether a node can access an archive.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Mount {
    pub archive: String,
    pub node: NodeId,
    /// `None` if it can't.
    pub details: Option<Details>,
}

/// Reports the archives in a node's configuration, including tapes that aren't loaded.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Configured {
    pub node: NodeId,
    pub archives: Vec<String>,
}

impl Configured {
    fn changes(&self, archive: &Archive) -> bool {
        archive.configured_on.contains(&self.node) != self.archives.contains(&archive.name)
    }
}

impl Catalog {
    /// Whether `node` can register other storage than before under an archive's name. That is
    /// harmless while the archive has no files and no other node uses it.
    /// It happens when two nodes mark a new bucket at once, and the later marker wins.
    pub fn can_replace_archive(&self, name: &str, node: NodeId) -> bool {
        self.archive(name).is_none_or(|archive| {
            !archive.is_used && archive.nodes.iter().all(|other| *other == node)
        })
    }

    /// Whether the storage at `address` has had the archive's marker. If it has none now, it is
    /// probably an empty mount point.
    pub fn is_archive_marked(&self, name: &str, address: Option<u32>) -> bool {
        address.is_some()
            && self
                .archive(name)
                .is_some_and(|archive| archive.details.address == address)
    }

    /// Whether an archive was removed, and is still in a node's configuration.
    pub fn is_archive_removed(&self, name: &str) -> bool {
        let archive = self.archive.archives.get(name);
        archive.is_some_and(|archive| archive.is_removed)
    }

    /// Whether any node has `archive` in its configuration, as far as the catalogue knows.
    pub fn is_archive_configured(&self, archive: &Archive) -> bool {
        !self.level.survives_lost_archives()
            || !archive.nodes.is_empty()
            || !archive.configured_on.is_empty()
    }

    /// Whether the copies in an archive count. A tape on a shelf is as safe as one in the drive, as
    /// long as a node could load it.
    pub fn is_archive_available(&self, name: &str, is_online: &dyn Fn(NodeId) -> bool) -> bool {
        self.archive(name).is_some_and(|archive| {
            (archive.details.is_cold && self.is_archive_configured(archive))
                || archive.nodes.iter().copied().any(is_online)
        })
    }

    /// Like [`Self::is_archive_available`], for `apply`, which doesn't know which nodes are online.
    pub(super) fn is_archive_in_service(&self, name: &str) -> bool {
        !self.level.survives_lost_archives() || self.is_archive_available(name, &|_| true)
    }

    /// Whether [`super::ArchiveCommand::Configure`] would change anything.
    pub fn needs_configuring(&self, configured: &Configured) -> bool {
        let mut archives = self.archive.archives.values();
        self.level.survives_lost_archives() && archives.any(|archive| configured.changes(archive))
    }

    pub(super) fn mount_archive(
        &mut self,
        context: &mut Context,
        mount: Mount,
    ) -> Result<Reply, Rejection> {
        let (name, node) = (mount.archive, mount.node);
        if self.is_archive_removed(&name) {
            return Ok(Reply::Already);
        }

        let before = self.archive(&name).cloned();
        let mut archive = before.clone().unwrap_or_default();
        if let Some(details) = mount.details {
            limits::check_line("the name of an archive", &name, NAME_MAX_CHARS)?;
            self.permanent_member_or_refuse(node)?;
            let known = self.archive.archives.len() + usize::from(before.is_none());
            limits::at_most("the number of archives", count(known), count(ARCHIVES_MAX))?;
            if archive.details.id != details.id {
                if !self.can_replace_archive(&name, node) {
                    return Err(Reason::OtherArchive(name).into());
                }
                self.renew_epochs(context, &name);
                archive.checkpoints.clear();
            }
            archive.details = details;
            archive.nodes.insert(node);
            if self.level.survives_lost_archives() {
                archive.configured_on.insert(node);
            }
        } else if !archive.nodes.remove(&node) {
            return Ok(Reply::Already);
        }
        archive.name.clone_from(&name);
        if self.archive.archives.is_empty() {
            self.archive.use_recorded_since = Some(context.at);
        }
        if before.as_ref() == Some(&archive) {
            return Ok(Reply::Already);
        }

        self.put_archive(archive);
        context.wake(Effect::NodeChanged(node));
        Ok(Reply::Done)
    }

    pub(super) fn configure_archives(
        &mut self,
        context: &mut Context,
        configured: &Configured,
    ) -> Result<Reply, Rejection> {
        self.permanent_member_or_refuse(configured.node)?;
        if !self.needs_configuring(configured) {
            return Ok(Reply::Already);
        }

        self.set_configured(configured);
        context.wake(Effect::NodeChanged(configured.node));
        Ok(Reply::Done)
    }

    /// Removes a node that has left the cluster from all archives.
    pub(crate) fn unmount_archives(&mut self, node: NodeId) {
        let has_node = |archive: &Archive| {
            archive.nodes.contains(&node) || archive.checkpoints.contains_key(&node)
        };
        if self.archives().any(has_node) {
            for archive in self.archive.archives.values_mut() {
                archive.nodes.remove(&node);
                archive.checkpoints.remove(&node);
            }
        }

        self.set_configured(&Configured {
            node,
            archives: Vec::new(),
        });
    }

    /// Stores `archive`, or forgets it if nothing refers to it.
    pub(super) fn put_archive(&mut self, archive: Archive) {
        let name = archive.name.clone();
        let is_needed = !archive.nodes.is_empty()
            || !archive.configured_on.is_empty()
            || self.storage_policies().any(|policy| policy.archive == name)
            || self
                .archive
                .folders
                .values()
                .any(|folder| folder.archive == name);

        if archive.is_removed || !is_needed {
            // Only removed projects can still have policies for it. They must not write to another
            // archive that gets its name.
            self.archive
                .policies
                .retain(|_, policy| policy.archive != name);
        }

        if is_needed {
            self.archive.archives.insert(name, archive);
        } else {
            self.archive.archives.remove(&name);
        }
    }

    fn set_configured(&mut self, configured: &Configured) {
        let archives = self.archive.archives.values();
        let changed = archives.filter(|archive| configured.changes(archive));

        for mut archive in changed.cloned().collect::<Vec<_>>() {
            if !archive.configured_on.remove(&configured.node) {
                archive.configured_on.insert(configured.node);
            }
            self.put_archive(archive);
        }
    }

    /// Invalidates the work in progress on an archive, because it was done on other storage.
    fn renew_epochs(&mut self, context: &mut Context, name: &str) {
        for id in self.due_archive_folders() {
            if self.archive_folder(id).is_some_and(|it| it.archive == name) {
                self.restart_folder(context, id);
            }
        }
    }
}
