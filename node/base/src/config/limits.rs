//! `[limits]`: sizes and times that bound uploads and disk use.

use protocol::cluster::settings::{TRASH_KEPT_FOR, TRASH_KEPT_MS, UPLOAD_BYTES, UPLOAD_EXPIRY_MS};
use serde::{Deserialize, Serialize};

use super::Error;
use super::units::{ByteSize, Span, sizes, spans, within};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Limits {
    /// Largest file to accept.
    pub upload_size: ByteSize,
    /// Time after which an inactive upload is deleted.
    pub upload_expiry: Span,
    /// Longest file name, in characters.
    pub filename_chars: u32,
    /// Free disk space to keep; uploads and renders do not use it.
    pub disk_reserve: ByteSize,
    /// How long deleted videos can be restored.
    pub trash: Span,
    /// How long the audit log is kept. Zero: forever.
    pub history: Span,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            upload_size: ByteSize::from_bytes(1 << 40),
            upload_expiry: Span::from_millis(7 * 86_400_000),
            filename_chars: 255,
            disk_reserve: ByteSize::from_bytes(1 << 30),
            trash: Span::from_millis(TRASH_KEPT_FOR.as_millis()),
            history: Span::from_millis(0),
        }
    }
}

impl Limits {
    pub(super) fn check(&self) -> Result<(), Error> {
        let size = &self.upload_size;
        within("limits.upload_size", size, &sizes(&UPLOAD_BYTES))?;
        let expiry = &self.upload_expiry;
        within("limits.upload_expiry", expiry, &spans(&UPLOAD_EXPIRY_MS))?;
        within("limits.trash", &self.trash, &spans(&TRASH_KEPT_MS))?;
        within("limits.filename_chars", &self.filename_chars, &(1..=1024))
    }
}

#[cfg(test)]
mod tests {
    use super::super::Config;

    /// The file must be validated as strictly as the cluster validates settings. Otherwise a node
    /// would start with settings that the cluster rejects, and never get any jobs.
    #[test]
    fn settings_that_the_cluster_rejects_are_refused_with_their_key_and_bounds() {
        let check = |section: &str, line: &str, bounds: &str| {
            let file: Config = toml::from_str(&format!("[{section}]\n{line}")).unwrap();
            let text = file.check().expect_err(line).to_string();
            let key = line.split(' ').next().unwrap();
            assert!(text.starts_with(&format!("{section}.{key}: ")), "{text}");
            assert!(text.contains(bounds), "{text}");
        };
        check(
            "limits",
            "upload_expiry = \"36500d\"",
            "between 1s and 3660d",
        );
        check(
            "limits",
            "upload_expiry = \"500ms\"",
            "between 1s and 3660d",
        );
        check("limits", "upload_size = \"2097152TiB\"", "1048576TiB");
        check("limits", "upload_size = \"0B\"", "between 1B");
        check("render", "retry_backoff = \"2h\"", "between 0ms and 1h");
        let long = format!("base_url = \"https://{}\"", "a".repeat(1024));
        check("delivery", &long, "1024 bytes");
    }
}
