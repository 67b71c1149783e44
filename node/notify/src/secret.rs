//! Reads a password or client secret from a file or from the environment.

use anyhow::Context as _;

/// The places from which a secret is read.
#[derive(Clone, Copy)]
pub(crate) struct Source<'a> {
    /// The key in `cluster.toml` that names the file.
    pub(crate) key: &'a str,
    /// Empty: the environment variable is used.
    pub(crate) file: &'a str,
    pub(crate) variable: &'a str,
    /// The value of `variable`.
    pub(crate) value: Option<&'a str>,
}

impl Source<'_> {
    /// Blocks while it reads the file.
    pub(crate) fn read(self) -> anyhow::Result<String> {
        let Self {
            key,
            file,
            variable,
            value,
        } = self;
        if file.is_empty() {
            let value = value.map(str::to_owned);
            return value.with_context(|| format!("neither {key} nor {variable} is set"));
        }
        let text = node_base::text_file::read(file);
        let text = text.with_context(|| format!("cannot read {key} {file}"))?;
        Ok(text.trim_end_matches(['\r', '\n']).to_owned())
    }
}
