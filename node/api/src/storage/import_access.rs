//! Imports the files of projects that the caller can't see, without revealing them or giving the
//! caller access.

use std::collections::BTreeSet;
use std::mem::{replace, take};

use api_types::storage::import::ArchiveImport;
use catalog::access::caller::{Actor, Caller, Principal};
use catalog::access::users::{ChangeProject, Member, Permissions, SetMember, UserCommand};
use catalog::archive::import::{ImportFiles, Skip};
use catalog::{Catalog, Command};
use protocol::archive_index::{FileInfo, FolderInfo};
use protocol::id::ProjectId;
use protocol::name::is_same;
use protocol::time::Timestamp;
use tokio::time::Instant;
use tracing::warn;

use super::import::Import;
use crate::error::Error;

/// Unlike [`Caller::Node`], its changes appear in the audit log.
const CLUSTER: Caller = Caller::Client(Actor {
    who: Principal::CLUSTER,
    project: ProjectId::LIBRARY,
});
const HIDDEN: &str = "restricted or archived projects that you can't see";
const LOCALLY: &str = "as root on a node's machine, without signing in";

/// A folder that the request selects. Pass it to [`Import::deselect`] after importing it.
#[must_use]
pub(super) struct Selection(Option<Box<Snapshot>>);

/// The response before a folder that must leave no trace in it.
struct Snapshot {
    result: ArchiveImport,
    hidden: ArchiveImport,
    notes: BTreeSet<String>,
    taken_at: Instant,
}

impl Selection {
    /// Whether the folder must not change the response, not even its cursor.
    pub(super) const fn is_concealed(&self) -> bool {
        self.0.is_some()
    }
}

impl Import<'_> {
    /// `None` unless the request selects `folder`.
    ///
    /// The name of a hidden project gets the response of an unknown name. Its folders are imported
    /// nevertheless, because their indexes restore restrictions and moves that the catalogue missed.
    pub(super) fn select(&mut self, folder: &FolderInfo) -> Option<Selection> {
        let Some(name) = self.request.project.as_deref() else {
            return Some(Selection(None));
        };
        if !is_same(name, &folder.project_name) {
            return None;
        }

        if !self.is_unseen(folder) {
            return Some(Selection(None));
        }

        // A dry run would report nothing, and its duration would confirm the name.
        (!self.request.dry_run).then(|| {
            Selection(Some(Box::new(Snapshot {
                result: self.result.clone(),
                hidden: take(&mut self.hidden),
                notes: self.notes.clone(),
                taken_at: Instant::now(),
            })))
        })
    }

    /// Removes a concealed folder from the response, and from the time that decides its cursor.
    pub(super) fn deselect(&mut self, selection: Selection) {
        let Some(snapshot) = selection.0 else {
            return;
        };

        let hidden = replace(&mut self.hidden, snapshot.hidden);
        self.log_hidden(&hidden);
        self.result = snapshot.result;
        self.notes = snapshot.notes;
        self.until += snapshot.taken_at.elapsed();
    }

    /// Whether the caller can't see the project of `folder`. If the catalogue lacks that project,
    /// whether they won't see it after the import.
    fn is_unseen(&self, folder: &FolderInfo) -> bool {
        let sees = self.api.catalog.read(|all| {
            all.project(folder.project)?;
            Some(user_permissions(all, self.caller)?.sees(folder.project))
        });
        let part = self.empty_part(folder.clone(), Timestamp::default());

        sees.map_or_else(|| self.hides_project(&part), |sees| !sees)
    }

    fn log_hidden(&self, hidden: &ArchiveImport) {
        for detail in hidden.changes.iter().chain(&hidden.errors) {
            warn!(
                archive = self.request.archive,
                dry_run = self.request.dry_run,
                ?detail,
                "import result for a hidden project"
            );
        }
    }

    /// Whether a user has asked for a name that none of their projects has.
    fn names_unseen_project(&self) -> bool {
        self.api.catalog.read(|all| {
            let name = self.request.project.as_deref();
            name.zip(user_permissions(all, self.caller))
                .is_some_and(|(name, permissions)| {
                    all.project_called(name)
                        .is_none_or(|project| !permissions.sees(project.id))
                })
        })
    }

    /// Whether the caller can't see the project of `part`, now or after its import.
    pub(super) fn hides_project(&self, part: &ImportFiles) -> bool {
        self.api.catalog.read(|all| {
            all.folder_to_import(self.caller.by(), part) == Err(Skip::Hidden)
                || (user_permissions(all, self.caller).is_some() && all.imports_as_restricted(part))
        })
    }

    /// Call it before reporting any file of `part`.
    pub(super) fn hide_files(&mut self, part: &ImportFiles) {
        let keys = self.keys_to_hide(part);
        self.hidden_keys.extend(keys);
    }

    /// The keys of the files of `part` that the caller can't see. A file can have moved to another
    /// project since it was archived.
    fn keys_to_hide(&self, part: &ImportFiles) -> Vec<String> {
        let hides_all = self.hides_project(part);
        let folder = part.folder_path();
        let folder_id = self.folder_id(part).ok().flatten();

        self.api.catalog.read(|all| {
            let is_outsider = user_permissions(all, self.caller)
                .and_then(|permissions| permissions.user)
                .is_some_and(|user| !all.is_member(user, part.folder.project));
            let as_caller = all.check_import(self.caller.by(), part);
            let checks = as_caller.into_iter().zip(all.check_import(None, part));
            part.files
                .iter()
                .zip(checks)
                .filter(|(file, (own, full))| {
                    hides_all
                        || own != full
                        || (is_outsider && all.has_missed_restriction(part, folder_id, file))
                })
                .map(|(file, _)| format!("{folder}/{}", file.name()))
                .collect()
        })
    }

    /// The result that counts and names the file at `key`.
    pub(super) fn result_for(&mut self, key: &str) -> &mut ArchiveImport {
        if self.hidden_keys.contains(key) {
            &mut self.hidden
        } else {
            &mut self.result
        }
    }

    /// Reports a file as failed, and returns true, if only the CLI on a node's machine can import it.
    pub(super) fn refuse_hidden(&mut self, part: &ImportFiles, key: &str, file: &FileInfo) -> bool {
        if !self.hidden_keys.contains(key) {
            return false;
        }

        let reason = self.api.catalog.read(|all| {
            let is_hidden = all.folder_to_import(self.caller.by(), part) == Err(Skip::Hidden);
            if is_hidden && all.project(part.folder.project).is_none() {
                // An older index would create the project again without its restriction.
                Some("its restricted project was removed")
            } else if self.result.is_cold && all.original(file.video).is_none() {
                Some("the caller can't confirm the cost of restoring it")
            } else {
                None
            }
        });
        if let Some(reason) = reason {
            self.fail(key, &reason);
        }
        reason.is_some()
    }

    /// Returns the caller that imports `part`. A user would become the manager of a new project, so
    /// the cluster imports restricted ones.
    pub(super) async fn prepare_importer(&self, part: &ImportFiles) -> Result<Caller, Error> {
        let catalog = &self.api.catalog;
        if let Some(member) = catalog.read(|all| self.member_to_remove(all, part)) {
            let remove = UserCommand::SetMember(SetMember {
                project: part.folder.project,
                member,
                level: None,
            });
            catalog.propose(self.caller, Command::Users(remove)).await?;
        }

        let is_hidden = self.hides_project(part) || !self.keys_to_hide(part).is_empty();
        Ok(if is_hidden { CLUSTER } else { self.caller })
    }

    /// The caller, if an earlier index made them the only member of a project that `part` restricts.
    fn member_to_remove(&self, catalog: &Catalog, part: &ImportFiles) -> Option<Member> {
        let member = Member::User(user_permissions(catalog, self.caller)?.user?);
        let members = catalog.project(part.folder.project)?.members.keys();

        (catalog.imports_as_restricted(part) && members.eq([&member])).then_some(member)
    }

    /// Restores a restriction that the catalogue has missed. The note can name the project, because
    /// the caller has managed it until now.
    pub(super) async fn restrict_again(&mut self, project: ProjectId) -> Result<(), Error> {
        let catalog = &self.api.catalog;
        let Some(name) = catalog.read(|all| all.project(project).map(|found| found.name.clone()))
        else {
            return Ok(());
        };

        if !self.request.dry_run {
            let restrict = UserCommand::ChangeProject(ChangeProject {
                project,
                is_restricted: Some(true),
                is_imported: true,
                ..Default::default()
            });
            catalog
                .propose(self.caller, Command::Users(restrict))
                .await?;
        }

        self.notes.insert(format!(
            "the import restricts the project {name}, because the archive records it as restricted. Only its members can then see it, and only its own storage policies apply; check them with `reelmesh storage policies ls`. To give access, run `reelmesh projects member PROJECT USER manager` or `reelmesh projects unrestrict PROJECT` as its manager, or {LOCALLY}."
        ));
        Ok(())
    }

    /// Says which settings a restricted project lacks. Call it before importing `part`.
    pub(super) fn note_lost_settings(&mut self, part: &ImportFiles) {
        let catalog = &self.api.catalog;
        if part.files.is_empty() || !part.folder.is_restricted || !catalog.read(Catalog::has_users)
        {
            return;
        }

        let is_open = catalog.read(|all| {
            all.project(part.folder.project)
                .is_some_and(|project| !project.is_restricted)
        });
        if catalog.read(|all| all.imports_as_restricted(part)) {
            self.notes.insert(format!(
                "restricted projects that the catalogue has lost come back without their earlier members and storage policies. Run `reelmesh projects ls` and `reelmesh projects member PROJECT USER manager`, and check their backups with `reelmesh storage policies ls`, {LOCALLY}."
            ));
        } else if is_open && !self.hides_project(part) {
            self.notes.insert(format!(
                "the project {} is restricted in the archive, but stays open, because its restriction was removed later. To restrict it again, check that it has a manager, and run `reelmesh projects restrict`.",
                part.folder.project_name
            ));
        }
    }

    /// The response. Of the hidden files, it has only notes and the number of failures.
    pub(crate) fn finish(self) -> ArchiveImport {
        self.log_hidden(&self.hidden);
        let names_unseen_project = self.names_unseen_project();
        let Self {
            request,
            mut result,
            hidden,
            mut notes,
            ..
        } = self;
        let archive = request.archive.as_str();

        if names_unseen_project && result.projects.is_empty() && result.next_cursor.is_none() {
            notes.insert(format!(
                "with `--project`, the files and failures of {HIDDEN} aren't reported. To check such a project, run the same command {LOCALLY}."
            ));
        }
        if hidden.files + hidden.relinked.files + hidden.moved.files > 0 {
            notes.insert(format!(
                "the import includes files of {HIDDEN}. They aren't counted here."
            ));
        }
        if !hidden.changes.is_empty() || !hidden.errors.is_empty() {
            notes.insert(format!(
                "the node's log has changes or warnings for {HIDDEN}."
            ));
        }
        if hidden.missing + hidden.deleted > 0 {
            notes.insert(format!(
                "missing or permanently deleted files of {HIDDEN} are skipped. To list them, run `reelmesh originals import {archive} --dry-run` {LOCALLY}."
            ));
        }
        if hidden.failed > 0 {
            result.failed += hidden.failed;
            result.errors.push(format!(
                "Note: files of {HIDDEN} are left out. To import them, run `reelmesh originals import {archive}` {LOCALLY}."
            ));
        }

        let notes = notes.iter().map(|note| format!("Note: {note}"));
        result.changes.extend(notes);
        result
    }
}

/// `None` for a caller without an account, and in a cluster without users.
fn user_permissions(catalog: &Catalog, caller: Caller) -> Option<Permissions> {
    let Principal::Account(account) = caller.by()?.who else {
        return None;
    };
    catalog.has_users().then(|| catalog.permissions(&account))
}
