//! Lets a command on several videos continue after a failure, and report each video.

use crate::{Error, Kind, Shared};

/// The failures of a command on several videos.
pub(crate) struct Outcomes {
    is_json: bool,
    total: usize,
    /// The kind of each failure, in order.
    failed: Vec<Kind>,
}

impl Outcomes {
    pub(crate) const fn new(shared: &Shared, total: usize) -> Self {
        Self {
            is_json: shared.json,
            total,
            failed: Vec::new(),
        }
    }

    /// Returns the result for `video`, or prints its error and returns `None`.
    ///
    /// # Errors
    /// It is the only video, or the remaining ones would fail too.
    pub(crate) fn check<T>(
        &mut self,
        video: &str,
        result: Result<T, Error>,
    ) -> Result<Option<T>, Error> {
        match result {
            Ok(value) => Ok(Some(value)),
            Err(error) if self.total == 1 => Err(error),
            Err(error) if matches!(error.kind(), Kind::Unreachable | Kind::Interrupted) => {
                let hint = format!("the command stopped at {video:?}; later videos are unchanged");
                Err(error.hint(hint))
            }
            Err(error) => {
                error.print(Some(("video", video)), self.is_json);
                self.failed.push(error.kind());
                Ok(None)
            }
        }
    }

    /// Fails with the exit code of the first failure, if there was one.
    pub(crate) fn finish(self) -> Result<(), Error> {
        let message = format!("{} of {} videos failed", self.failed.len(), self.total);
        self.failed
            .first()
            .map_or(Ok(()), |kind| Err(Error::new(*kind, message)))
    }
}
