//! `[http]`: the public address of the web page, and other origins that may upload.

use serde::{Deserialize, Serialize};

use super::Error;
use super::web_origin::WebOrigin;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Http {
    /// Web origins that may upload from their own pages; `*` allows all.
    pub cors_origins: Vec<String>,
    /// Address of the web page behind a reverse proxy. Omitted from the output if unset, because
    /// older versions refuse a file with an unknown key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub public_url: Option<WebOrigin>,
}

impl Http {
    pub(super) fn check(&self) -> Result<(), Error> {
        for origin in &self.cors_origins {
            let rest = origin
                .strip_prefix("https://")
                .or_else(|| origin.strip_prefix("http://"));
            let is_origin = rest.is_some_and(|host| {
                !host.is_empty() && !host.contains(['/', '?', '#', '@', ' ', ',', '*'])
            });
            if !is_origin && origin != "*" {
                return Err(Error::invalid(
                    "http.cors_origins",
                    format!(
                        "{origin:?} is not a web origin: use scheme, host and port, such as \"https://review.example.org\", or \"*\" for all"
                    ),
                ));
            }
        }
        Ok(())
    }
}
