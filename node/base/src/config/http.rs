//! `[http]`: the public URL of the web UI, and other web origins that can upload.

use serde::{Deserialize, Serialize};

use super::Error;
use super::address::PublicUrl;
use crate::url_text::without_http_scheme;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Http {
    /// Web origins that can upload from their own pages (CORS); `*` allows all.
    pub cors_origins: Vec<String>,
    /// URL of the web UI behind a reverse proxy. Not serialised if unset, because older versions
    /// reject a file with an unknown key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub public_url: Option<PublicUrl>,
}

impl Http {
    pub(super) fn check(&self) -> Result<(), Error> {
        for origin in &self.cors_origins {
            let rest = without_http_scheme(origin);
            let is_origin = rest.is_some_and(|host| {
                !host.is_empty() && !host.contains(['/', '?', '#', '@', ' ', ',', '*'])
            });
            if !is_origin && origin != "*" {
                return Err(Error::invalid(
                    "http.cors_origins",
                    format!(
                        "{origin:?} is not a web origin; use a URL without a path, such as \"https://review.example.org\", or \"*\" to allow all origins"
                    ),
                ));
            }
        }
        Ok(())
    }
}
