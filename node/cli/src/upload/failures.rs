//! Reports the files of an upload that failed, and gives the command one error for all of them.

use std::collections::BTreeMap;
use std::path::Path;

use crate::progress::Bars;
use crate::{Error, Kind};

/// The hint of a failure that leaves nothing to upload.
pub(super) const STORED_HINT: &str = "the file is stored, so you don't need to upload it again";

#[derive(Debug, Default)]
pub(super) struct Failures {
    /// The kind of the first failure, which decides the exit code.
    kind: Option<Kind>,
    count: usize,
    /// The number of failed files that are stored, but can't be rendered.
    stored: usize,
    /// The number of files for each error message.
    messages: BTreeMap<String, usize>,
}

impl Failures {
    /// Counts `files` that failed with `error`, and prints it with `path`. As text, each message is
    /// printed once, because a node can give every file of a card the same refusal.
    pub(super) fn report(&mut self, bars: &Bars, path: &Path, error: &Error, files: usize) {
        let (path, is_json) = (path.to_string_lossy(), bars.is_json());
        if self.add(error, files) || is_json {
            let needs_path = is_json || !error.to_string().contains(&*path);
            bars.suspend(|| error.print(needs_path.then_some(("path", &path)), is_json));
        }
    }

    /// Returns whether the message is new.
    fn add(&mut self, error: &Error, files: usize) -> bool {
        self.kind.get_or_insert_with(|| error.kind());
        self.count += files;
        if error.has_hint(STORED_HINT) {
            self.stored += files;
        }
        let count = self.messages.entry(error.to_string()).or_default();
        *count += files;
        *count == files
    }

    pub(super) fn result(self, all: usize) -> Result<(), Error> {
        let Some(kind) = self.kind else {
            return Ok(());
        };
        let error = Error::new(kind, format!("{} of {all} files failed", self.count));
        let repeated = self.messages.iter().filter(|(_, count)| **count > 1);
        let hints: Vec<String> = repeated
            .map(|(message, count)| format!("{count} files failed with: {message}"))
            .collect();
        let advice = if self.stored == self.count {
            "all files are stored; only rendering failed"
        } else if hints.is_empty() {
            "run the command again to upload only the missing files"
        } else {
            "fix the cause, and run the command again to upload only the missing files"
        };
        Err(hints.into_iter().fold(error, Error::hint).hint(advice))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_render_failure_is_not_a_missing_file() {
        for missing in [0, 1] {
            let mut failures = Failures::default();
            failures.add(&Error::new(Kind::Failed, "truncated").hint(STORED_HINT), 1);
            failures.add(&Error::new(Kind::Failed, "unreadable"), missing);
            let error = failures.result(3).unwrap_err();
            let hint = "run the command again to upload only the missing files";
            assert_eq!(error.has_hint(hint), missing > 0);
        }
    }

    #[test]
    fn a_repeated_error_is_printed_once_and_counted_at_the_end() {
        let mut failures = Failures::default();
        let refusal = Error::new(Kind::Refused, "No permission.");
        assert!(failures.add(&refusal, 1));
        assert!(failures.add(&Error::new(Kind::Failed, "cannot read a.mov"), 1));
        assert!(!failures.add(&refusal, 2));
        let error = failures.result(5).unwrap_err();
        assert_eq!(error.kind(), Kind::Refused);
        assert_eq!(error.to_string(), "4 of 5 files failed");
        assert!(error.has_hint("3 files failed with: No permission."));
        assert!(!error.has_hint("1 files failed with: cannot read a.mov"));
    }
}
