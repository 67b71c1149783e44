//! `[in_place.bucket]`: an external bucket whose files are used as in-place media.

use serde::{Deserialize, Serialize};

use super::Error;
use super::origin::{Addressing, Origin};
use super::provider::Provider;
use super::units::ByteSize;

/// Keys that also exist in `[origin]` have the same meaning here.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Bucket {
    /// `s3://BUCKET/FOLDER`, `gs://BUCKET/FOLDER` or `az://CONTAINER/FOLDER`.
    pub url: String,
    pub provider: Provider,
    pub endpoint: String,
    pub region: String,
    pub addressing: Addressing,
    pub ca_file: String,
    /// Profile in the AWS CLI's configuration files. Empty: use the credentials of the origin.
    pub profile: String,
    /// Limit on the total number of bytes read from the bucket, across all files.
    pub read_at_most: ByteSize,
}

impl Default for Bucket {
    fn default() -> Self {
        let origin = Origin::default();
        Self {
            url: String::new(),
            provider: origin.provider,
            endpoint: origin.endpoint,
            region: origin.region,
            addressing: origin.addressing,
            ca_file: origin.ca_file,
            profile: String::new(),
            read_at_most: ByteSize::from_bytes(0),
        }
    }
}

impl Bucket {
    /// Converts the bucket into an [`Origin`] section, so that it can be opened the same way.
    pub fn store(&self) -> Origin {
        Origin {
            url: self.url.clone(),
            provider: self.provider,
            endpoint: self.endpoint.clone(),
            region: self.region.clone(),
            addressing: self.addressing,
            ca_file: self.ca_file.clone(),
            ..Origin::default()
        }
    }

    /// Wraps `environment` so that the profile, if one is set, supplies the credentials.
    pub fn environment<'a>(
        &'a self,
        environment: &'a (dyn Fn(&str) -> Option<String> + Sync),
    ) -> impl Fn(&str) -> Option<String> + Sync + 'a {
        move |name| match name {
            _ if self.profile.is_empty() => environment(name),
            "AWS_PROFILE" => Some(self.profile.clone()),
            "AWS_ACCESS_KEY_ID"
            | "AWS_SECRET_ACCESS_KEY"
            | "AWS_SESSION_TOKEN"
            | "AWS_WEB_IDENTITY_TOKEN_FILE" => None,
            _ => environment(name),
        }
    }

    pub(super) fn is_url(url: &str) -> bool {
        let schemes = ["s3://", "gs://", "az://"];
        schemes.iter().any(|scheme| url.starts_with(scheme))
    }

    pub(super) fn check(&self) -> Result<(), Error> {
        if !Self::is_url(&self.url) {
            return Err(Error::invalid(
                "in_place.bucket.url",
                "this is not a bucket URL; use s3://BUCKET/FOLDER, gs://BUCKET/FOLDER or az://CONTAINER/FOLDER, or set `path` instead for a mounted folder",
            ));
        }
        self.store().check_as("in_place.bucket")
    }
}

impl Origin {
    /// Checks the keys of the connection, and names them as those of `section` in errors.
    pub(super) fn check_as(&self, section: &str) -> Result<(), Error> {
        self.check().map_err(|error| match error {
            Error::Invalid { key, problem } => {
                // Rename the keys, but not the manual page.
                let here = |text: &str| {
                    text.replace("origin.", &format!("{section}."))
                        .replace(&format!("/{section}.md"), "/origin.md")
                        .replace("file:// origin", "folder")
                };
                Error::invalid(here(&key), here(&problem))
            }
            other => other,
        })
    }
}
