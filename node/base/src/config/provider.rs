//! Pure: object store providers, their defaults, and their detection from an endpoint.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::url_text::without_scheme;

/// Provider of the store, which determines the meaning of `auto` in other keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Provider {
    /// Detected from the URL and the endpoint.
    Auto,
    Aws,
    Minio,
    Ceph,
    Garage,
    R2,
    B2,
    Gcs,
    Azure,
    /// Any other store with an S3 API.
    Other,
}

/// What `auto` means in the keys of a store with an S3 API.
pub(super) struct Defaults {
    pub(super) region: Option<&'static str>,
    pub(super) host_style: bool,
    pub(super) conditional_put: bool,
    pub(super) sha256: bool,
}

impl Provider {
    pub fn speaks_s3(self) -> bool {
        !matches!(self, Self::Gcs | Self::Azure)
    }

    /// The provider of the S3 API at `endpoint`.
    pub(super) fn of_endpoint(endpoint: &str) -> Self {
        let known = [
            ("amazonaws.com", Self::Aws),
            ("amazonaws.com.cn", Self::Aws),
            ("r2.cloudflarestorage.com", Self::R2),
            ("backblazeb2.com", Self::B2),
        ];
        let host = host(endpoint);
        known
            .into_iter()
            .find(|(domain, _)| {
                let front = host.strip_suffix(domain);
                front.is_some_and(|front| front.is_empty() || front.ends_with('.'))
            })
            .map_or(Self::Other, |(_, provider)| provider)
    }

    pub(super) const fn defaults(self) -> Defaults {
        let plain = Defaults {
            region: Some("us-east-1"),
            host_style: false,
            conditional_put: false,
            sha256: false,
        };
        match self {
            Self::Aws => Defaults {
                region: None,
                host_style: true,
                conditional_put: true,
                sha256: true,
            },
            Self::Minio => Defaults {
                conditional_put: true,
                ..plain
            },
            Self::R2 => Defaults {
                region: Some("auto"),
                conditional_put: true,
                ..plain
            },
            Self::Garage => Defaults {
                region: Some("garage"),
                ..plain
            },
            // No default region: B2 has it in its host name, and the other providers ignore it.
            _ => plain,
        }
    }

    /// The region in the host name of `endpoint`, if the provider has it there.
    pub(super) fn region_in(self, endpoint: &str) -> Option<String> {
        let host = host(endpoint);
        match self {
            // `https://s3.eu-central-003.backblazeb2.com`
            Self::B2 => {
                let front = host.strip_suffix(".backblazeb2.com")?;
                Some(front.strip_prefix("s3.")?.to_owned())
            }
            // `https://s3.cn-north-1.amazonaws.com.cn` or
            // `https://s3.dualstack.eu-west-1.amazonaws.com`
            Self::Aws => {
                let front = host.strip_suffix(".cn").unwrap_or(host);
                let (_, region) = front.strip_suffix(".amazonaws.com")?.rsplit_once('.')?;
                let ends_with_digit = region.ends_with(|last: char| last.is_ascii_digit());
                (region.contains('-') && ends_with_digit).then(|| region.to_owned())
            }
            _ => None,
        }
    }

    /// An example endpoint for error messages.
    pub(super) const fn example_endpoint(self) -> &'static str {
        match self {
            Self::R2 => "https://ACCOUNT.r2.cloudflarestorage.com",
            Self::B2 => "https://s3.eu-central-003.backblazeb2.com",
            _ => "https://s3.example:9000",
        }
    }
}

impl fmt::Display for Provider {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Auto => "auto",
            Self::Aws => "AWS",
            Self::Minio => "MinIO",
            Self::Ceph => "Ceph",
            Self::Garage => "Garage",
            Self::R2 => "Cloudflare R2",
            Self::B2 => "Backblaze B2",
            Self::Gcs => "Google Cloud Storage",
            Self::Azure => "Azure",
            Self::Other => "another provider",
        })
    }
}

fn host(endpoint: &str) -> &str {
    let rest = without_scheme(endpoint).unwrap_or(endpoint);
    rest.split([':', '/']).next().unwrap_or(rest)
}
