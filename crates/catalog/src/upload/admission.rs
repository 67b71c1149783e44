//! Pure: checks an upload without changing anything, for a node that can't propose it yet.

use super::OpenUpload;
use super::card::{AddFile, CardCommand};
use crate::access::caller::Caller;
use crate::outcome::Rejection;
use crate::{Catalog, Command, limits};

impl Catalog {
    /// Checks the permission, the limits and the project's quota for a new upload.
    ///
    /// # Errors
    /// The catalogue would reject the upload.
    pub fn check_upload(&self, caller: Caller, open: &OpenUpload) -> Result<(), Rejection> {
        let command = Command::OpenUpload(open.clone());
        self.authorize(caller.by(), &command, self.level())?;
        limits::check_filename(&open.filename, &self.settings)?;
        limits::at_most(
            "the file's size in bytes",
            open.size_bytes,
            self.settings.upload_max_bytes,
        )?;
        self.check_project_quota(caller.project(), open.size_bytes)
    }

    /// Checks the permission to add a file to a card, and to replace the file at its path.
    ///
    /// # Errors
    /// The catalogue would reject the change.
    pub fn check_filing(&self, caller: Caller, file: &AddFile) -> Result<(), Rejection> {
        let command = Command::Card(CardCommand::File(file.clone()));
        self.authorize(caller.by(), &command, self.level())?;
        Ok(())
    }
}
