//! `[delivery]`: caches, CDN and private playback.

use protocol::cluster::settings::BASE_URL_MAX_BYTES;
use serde::{Deserialize, Serialize};

use super::Error;
use super::units::{ByteSize, Span};
use crate::url_text::without_http_scheme;

/// Minimum size of the memory cache. A smaller one cannot hold one segment of a large video.
const MEMORY_MIN: u64 = 16 << 20;

/// Maximum number of segments to prefetch. More would slow down other viewers for segments that may
/// never be watched.
const READ_AHEAD_MAX: u16 = 16;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Delivery {
    /// Memory for cached segments and playlists on each node.
    pub cache_memory: ByteSize,
    /// Disk space for cached segments and playlists on each node.
    pub cache_disk: ByteSize,
    /// Number of segments to prefetch for a viewer.
    pub read_ahead: u16,
    /// URL prefix for all playback paths, such as the address of a CDN. Empty: viewers use the
    /// node.
    pub base_url: String,
    /// Whether playback requires a grant.
    pub private: bool,
    /// Minimum lifetime of a grant.
    pub grant_life: Span,
    /// Lifetime of a signing key; grants of the previous key stay valid for the same time.
    pub key_life: Span,
    pub signature: Signature,
    /// Command to run for each removed generation, to purge it from a CDN. Empty: none.
    pub purge_command: Vec<String>,
}

/// Signature method of grants.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Signature {
    #[serde(rename = "hmac-sha256")]
    HmacSha256,
    /// MD5, as checked by the nginx module `secure_link`.
    #[serde(rename = "nginx-md5")]
    NginxMd5,
}

impl Default for Delivery {
    fn default() -> Self {
        Self {
            cache_memory: ByteSize::from_bytes(256 << 20),
            cache_disk: ByteSize::from_bytes(10 << 30),
            read_ahead: 2,
            base_url: String::new(),
            private: false,
            grant_life: Span::from_millis(6 * 3_600_000),
            key_life: Span::from_millis(30 * 24 * 3_600_000),
            signature: Signature::HmacSha256,
            purge_command: Vec::new(),
        }
    }
}

impl Delivery {
    pub(super) fn check(&self) -> Result<(), Error> {
        if self.cache_memory.as_bytes() < MEMORY_MIN {
            return Err(Error::invalid(
                "delivery.cache_memory",
                format!(
                    "{} is too small to cache video segments; use at least 16MiB",
                    self.cache_memory
                ),
            ));
        }
        if self.read_ahead > READ_AHEAD_MAX {
            return Err(Error::invalid(
                "delivery.read_ahead",
                format!(
                    "{} is too high; use at most {READ_AHEAD_MAX}",
                    self.read_ahead
                ),
            ));
        }
        if !is_base_url(&self.base_url) {
            return Err(Error::invalid(
                "delivery.base_url",
                format!(
                    "{:?} is not a valid URL prefix; use a URL without a trailing slash, such as \"https://cdn.example.com\"",
                    self.base_url
                ),
            ));
        }
        if self.base_url.len() > BASE_URL_MAX_BYTES {
            return Err(Error::invalid(
                "delivery.base_url",
                format!("the URL is longer than {BASE_URL_MAX_BYTES} bytes"),
            ));
        }
        let grant_ms = protocol::time::Span::from(self.grant_life).as_millis();
        let key_ms = protocol::time::Span::from(self.key_life).as_millis();
        if !(60_000..=7 * 24 * 3_600_000).contains(&grant_ms) {
            return Err(Error::invalid(
                "delivery.grant_life",
                format!("{} is not between 1min and 7d", self.grant_life),
            ));
        }
        if key_ms < grant_ms.saturating_mul(2) {
            return Err(Error::invalid(
                "delivery.key_life",
                format!(
                    "{} is too short; use at least twice delivery.grant_life ({}), so that grants do not outlive their key",
                    self.key_life, self.grant_life
                ),
            ));
        }
        Ok(())
    }
}

/// Whether the text is empty or `http(s)://host[:port][/path]`, without a trailing slash.
fn is_base_url(text: &str) -> bool {
    if text.is_empty() {
        return true;
    }
    let rest = without_http_scheme(text);
    let plain = |b: u8| b.is_ascii_alphanumeric() || b".-_~:/[]".contains(&b);
    rest.is_some_and(|rest| {
        !rest.is_empty()
            && !rest.starts_with('/')
            && !rest.ends_with('/')
            && rest.bytes().all(plain)
    })
}
