//! Chooses the project of an upload.

use catalog::upload::admission::PROJECT_REQUIRED;
use coordinator::raft::Handle;
use protocol::id::{FolderId, ProjectId};

use crate::access::permissions::Access;
use crate::error::{Error, sentence};

impl Access {
    /// Like [`Self::project`], but never picks one of several projects.
    pub(crate) fn upload_project(
        &self,
        catalog: &Handle,
        requested: Option<ProjectId>,
    ) -> Result<ProjectId, Error> {
        if requested.is_none() && catalog.read(|all| all.must_name_project(&self.0)) {
            let detail = sentence(&PROJECT_REQUIRED);
            return Err(Error::bad_request("project_required", detail));
        }
        self.project(catalog, requested)
    }
}

/// Whether an upload asks for another place than the default, which is the library's top folder.
pub(crate) fn names_destination(project: Option<ProjectId>, folder: Option<FolderId>) -> bool {
    folder.is_some() || project.is_some_and(|id| id != ProjectId::LIBRARY)
}
