//! Pure: checks an upload without changing anything, for a node that can't propose it yet.

use protocol::id::ProjectId;

use super::OpenUpload;
use super::card::{AddFile, CardCommand};
use crate::access::caller::Caller;
use crate::access::users::{Permission, Permissions};
use crate::outcome::Rejection;
use crate::rejection::Reason;
use crate::{Catalog, Command, limits};

/// The refusal for [`Catalog::must_name_project`], as a clause.
pub const PROJECT_REQUIRED: &str =
    "you can upload to several projects, so choose one with `--project`, or `project` in the API";

impl Catalog {
    /// Whether an account has no default project for uploads, because it can edit several. An API
    /// token keeps the library as its default, so that a new project stops no pipeline.
    pub fn must_name_project(&self, permissions: &Permissions) -> bool {
        let can_edit = |id: &ProjectId| self.permits(permissions, Permission::Edit, *id);
        let open = self.projects().filter(|project| !project.is_closed);
        (permissions.user.is_some() || !can_edit(&ProjectId::LIBRARY))
            && open.map(|project| project.id).filter(can_edit).count() > 1
    }

    /// Checks the permission, the limits and the project's quota for a new upload.
    ///
    /// # Errors
    /// The catalogue would reject the upload.
    pub fn check_upload(&self, caller: Caller, open: &OpenUpload) -> Result<(), Rejection> {
        let command = Command::OpenUpload(open.clone());
        self.authorize(caller.by(), &command)?;
        limits::check_filename(&open.filename, &self.settings)?;
        self.check_upload_size(open.size_bytes)?;
        self.check_project_quota(caller.project(), open.size_bytes)
    }

    pub(super) fn check_upload_size(&self, given: u64) -> Result<(), Reason> {
        let limit = self.settings.upload_max_bytes;
        if given > limit {
            return Err(Reason::FileTooLarge { given, limit });
        }
        Ok(())
    }

    /// Checks the permission to add a file to a card, and to replace the file at its path.
    ///
    /// # Errors
    /// The catalogue would reject the change.
    pub fn check_filing(&self, caller: Caller, file: &AddFile) -> Result<(), Rejection> {
        let command = Command::Card(CardCommand::File(file.clone()));
        self.authorize(caller.by(), &command)?;
        Ok(())
    }
}
