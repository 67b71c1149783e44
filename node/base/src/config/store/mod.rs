//! Pure: resolves `[origin]` to a complete description of the store.
//!
//! It combines the URL, the provider's defaults and the keys that override them.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

mod location;

use std::path::{Component, Path, PathBuf};

pub use location::origin_lines;

use super::Error;
use super::origin::{Addressing, Checksum, ConditionalPut, Origin};
use super::provider::Provider;

/// The store of the origin, with all defaults resolved.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Store {
    Folder(PathBuf),
    S3(S3),
    Gcs {
        bucket: String,
        prefix: String,
        /// `None` for Google's own endpoint.
        endpoint: Option<String>,
    },
    Azure {
        container: String,
        prefix: String,
        /// `None` for the endpoint derived from the account name.
        endpoint: Option<String>,
    },
}

/// A store with an S3 API.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct S3 {
    pub provider: Provider,
    pub bucket: String,
    pub prefix: String,
    /// `None` for the AWS endpoint of the region.
    endpoint: Option<String>,
    /// `None` for the region in the environment, or else the default region of AWS.
    pub region: Option<String>,
    pub host_style: bool,
    /// Whether the store supports `If-Match` and `If-None-Match` on a put.
    pub conditional_put: bool,
    /// Whether each put sends the SHA-256 of its content, which the store keeps.
    pub sha256: bool,
}

impl S3 {
    /// The endpoint for the client, which includes the bucket if it is part of the host name.
    pub fn endpoint(&self) -> Option<String> {
        let endpoint = self.endpoint.as_deref()?;
        if !self.host_style {
            return Some(endpoint.to_owned());
        }
        let (scheme, host) = endpoint.split_once("://")?;
        Some(format!("{scheme}://{}.{host}", self.bucket))
    }

    /// Like [`Self::endpoint`], but returns the endpoint of AWS China if `region` is there and no
    /// endpoint is configured.
    pub fn endpoint_in(&self, region: Option<&str>) -> Option<String> {
        let china = self.provider == Provider::Aws && region.is_some_and(|r| r.starts_with("cn-"));
        match region.filter(|_| china && self.endpoint.is_none()) {
            None => self.endpoint(),
            Some(region) => Self {
                endpoint: Some(format!("https://s3.{region}.amazonaws.com.cn")),
                ..self.clone()
            }
            .endpoint(),
        }
    }

    /// The same store with the other addressing style.
    #[must_use]
    pub fn other_style(&self) -> Self {
        Self {
            host_style: !self.host_style,
            ..self.clone()
        }
    }
}

/// The supported URLs, for messages.
const URLS: &str = "file://PATH, s3://BUCKET/PREFIX, gs://BUCKET/PREFIX or az://CONTAINER/PREFIX";

impl Origin {
    /// Resolves the section.
    ///
    /// # Errors
    /// The URL or the combination of keys is invalid; the text names the key and the fix.
    pub fn store(&self) -> Result<Store, Error> {
        let invalid = |key: &str, problem: String| Err(Error::invalid(key, problem));
        let Some((scheme, rest)) = self.url.split_once("://") else {
            return invalid(
                "origin.url",
                format!(
                    "{:?} is not a valid origin; use {URLS}",
                    redacted(&self.url)
                ),
            );
        };
        if rest.contains('@') {
            return invalid(
                "origin.url",
                "the file must not contain a user name or password, because it is copied to every machine; set credentials in the node's environment (see docs/reference/origin.md)".to_owned(),
            );
        }
        if scheme == "file" {
            self.refuse_bucket_keys()?;
            return folder(rest);
        }
        let (bucket, prefix) = bucket_and_prefix(rest)?;
        let endpoint = self.endpoint_url()?;
        let provider = self.provider_for(scheme)?;
        match scheme {
            "gs" => Ok(Store::Gcs {
                bucket,
                prefix,
                endpoint,
            }),
            "az" => Ok(Store::Azure {
                container: bucket,
                prefix,
                endpoint,
            }),
            "s3" => self.s3(provider, bucket, prefix, endpoint).map(Store::S3),
            _ => invalid(
                "origin.url",
                format!("{scheme:?} is not a supported URL scheme; use {URLS}"),
            ),
        }
    }

    fn s3(
        &self,
        provider: Provider,
        bucket: String,
        prefix: String,
        endpoint: Option<String>,
    ) -> Result<S3, Error> {
        let defaults = provider.defaults();
        if provider != Provider::Aws && endpoint.is_none() {
            return Err(Error::invalid(
                "origin.endpoint",
                format!(
                    "there is no default endpoint for {provider}; enter your store's URL, such as {:?}",
                    provider.example_endpoint()
                ),
            ));
        }
        let region = match self.region.as_str() {
            "auto" => {
                let endpoint = endpoint.as_deref();
                let found = endpoint.and_then(|endpoint| provider.region_in(endpoint));
                found.or_else(|| defaults.region.map(str::to_owned))
            }
            region => Some(region.to_owned()),
        };
        Ok(S3 {
            // A certificate for *.s3.REGION.amazonaws.com does not cover bucket names with a dot.
            host_style: match self.addressing {
                Addressing::Auto => defaults.host_style && !bucket.contains('.'),
                Addressing::Host => true,
                Addressing::Path => false,
            },
            conditional_put: match self.conditional_put {
                ConditionalPut::Auto => defaults.conditional_put,
                ConditionalPut::Etag => true,
                ConditionalPut::None => false,
            },
            sha256: match self.checksum {
                Checksum::Auto => defaults.sha256,
                Checksum::Sha256 => true,
                Checksum::None => false,
            },
            provider,
            bucket,
            prefix,
            endpoint,
            region,
        })
    }

    /// The configured provider, or the one detected from the URL and the endpoint.
    fn provider_for(&self, scheme: &str) -> Result<Provider, Error> {
        let fits = |provider: Provider| match provider {
            Provider::Azure => scheme == "az",
            Provider::Gcs => scheme == "gs",
            _ => scheme == "s3",
        };
        if self.provider != Provider::Auto {
            if fits(self.provider) {
                return Ok(self.provider);
            }
            return Err(Error::invalid(
                "origin.provider",
                format!(
                    "{} does not use {scheme}:// URLs; change the provider or origin.url",
                    self.provider
                ),
            ));
        }
        Ok(match scheme {
            "az" => Provider::Azure,
            "gs" => Provider::Gcs,
            _ => match self.endpoint.as_str() {
                "auto" => Provider::Aws,
                endpoint => Provider::of_endpoint(endpoint),
            },
        })
    }

    fn endpoint_url(&self) -> Result<Option<String>, Error> {
        let invalid = |problem: &str| Err(Error::invalid("origin.endpoint", problem));
        if self.endpoint == "auto" {
            return Ok(None);
        }
        let Some((scheme, rest)) = self.endpoint.split_once("://") else {
            return invalid("use a full URL, such as \"https://minio.example:9000\"");
        };
        if !matches!(scheme, "http" | "https") || rest.is_empty() {
            return invalid(
                "the URL must start with https://, or with http:// on a trusted network",
            );
        }
        if rest.contains(['?', '#', '@', ' ']) {
            return invalid("the URL must not contain a user name, a query string or spaces");
        }
        Ok(Some(self.endpoint.trim_end_matches('/').to_owned()))
    }

    /// Refuses keys that have no effect on a folder, because they would be misleading.
    fn refuse_bucket_keys(&self) -> Result<(), Error> {
        let none = Self::default();
        let set = [
            ("origin.provider", self.provider != none.provider),
            ("origin.endpoint", self.endpoint != none.endpoint),
            ("origin.region", self.region != none.region),
            ("origin.addressing", self.addressing != none.addressing),
            ("origin.ca_file", self.ca_file != none.ca_file),
        ];
        match set.into_iter().find(|(_, set)| *set) {
            None => Ok(()),
            Some((key, _)) => Err(Error::invalid(
                key,
                "this key has no effect on a file:// origin; remove it, or use an origin.url that begins with s3://, gs:// or az://",
            )),
        }
    }
}

fn folder(path: &str) -> Result<Store, Error> {
    let path = Path::new(path);
    let inside = path
        .components()
        .all(|part| matches!(part, Component::Normal(_) | Component::CurDir));
    if path.as_os_str().is_empty() || !(path.has_root() || inside) {
        return Err(Error::invalid(
            "origin.url",
            "use an absolute path, such as file:///srv/reelmesh/origin, or file://./NAME for a folder in the node's data folder",
        ));
    }
    Ok(Store::Folder(path.to_owned()))
}

fn bucket_and_prefix(rest: &str) -> Result<(String, String), Error> {
    let invalid = |problem: String| Err(Error::invalid("origin.url", problem));
    let (bucket, prefix) = rest.split_once('/').unwrap_or((rest, ""));
    let name = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '.' | '_');
    if bucket.is_empty() || !bucket.chars().all(name) {
        return invalid(format!(
            "{:?} is not a valid bucket or container name",
            redacted(bucket)
        ));
    }
    let prefix = prefix.trim_matches('/');
    let part = |part: &str| {
        // `?` and `#` would start a query or a fragment, which can contain a signature.
        let is_reserved = |c: char| c.is_control() || matches!(c, '?' | '#' | '\\');
        !part.is_empty() && !part.starts_with('.') && !part.contains(is_reserved)
    };
    if !prefix.is_empty() && !prefix.split('/').all(part) {
        return invalid(format!(
            "{:?} is not a valid prefix; put one '/' between folders, don't start a folder name with '.', and don't use '?', '#' or a backslash",
            redacted(prefix)
        ));
    }
    Ok((bucket.to_owned(), prefix.to_owned()))
}

/// Shortens a value from the file for a message, and removes a user, password or signature.
fn redacted(text: &str) -> String {
    let front = text.split(['?', '#']).next().unwrap_or_default();
    let bare = front.rsplit('@').next().unwrap_or_default();
    bare.chars().take(80).collect()
}

#[cfg(test)]
mod tests;
