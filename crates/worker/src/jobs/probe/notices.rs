//! Collects the messages about a file that the probe reports to the user.

/// Remarks in full sentences, of which some are warnings.
#[derive(Debug, Default)]
pub(crate) struct Notices {
    pub(crate) all: Vec<String>,
    pub(crate) warnings: Vec<String>,
}

impl Notices {
    /// Reports an unusual property that is handled correctly.
    pub(crate) fn info(&mut self, text: impl Into<String>) {
        self.all.push(text.into());
    }

    /// Reports that the video will differ from what the file specifies.
    pub(crate) fn warn(&mut self, text: impl Into<String>) {
        let text = text.into();
        self.warnings.push(text.clone());
        self.all.push(text);
    }
}
