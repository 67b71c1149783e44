//! `[origin]`: the store for everything rendered from originals.

use serde::{Deserialize, Serialize};

use super::Error;
use super::node::{Node, Role};
use super::provider::Provider;
use super::units::{ByteSize, Span};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Origin {
    /// `file://PATH`, `s3://BUCKET/PREFIX`, `gs://BUCKET/PREFIX` or `az://CONTAINER/PREFIX`.
    pub url: String,
    /// Whether a `file://` origin is one folder that all machines can access.
    pub shared: bool,
    /// The nodes that access the origin directly, and serve it to the others. Empty: all nodes.
    pub nodes: Vec<String>,
    pub provider: Provider,
    /// Address of the store, or `auto`.
    pub endpoint: String,
    /// Region of the bucket, or `auto`.
    pub region: String,
    pub addressing: Addressing,
    pub conditional_put: ConditionalPut,
    pub checksum: Checksum,
    /// PEM file with the authority that signed the store's certificate. Empty: the system's
    /// authorities.
    pub ca_file: String,
    /// Maximum number of concurrent requests from each node to the store.
    pub requests_at_once: u32,
    /// Part size of multipart uploads, which are used for larger objects.
    pub part_size: ByteSize,
    /// Longest time without any progress of a request or its response.
    pub request_timeout: Span,
    /// Number of retries after a temporary error.
    pub retries: u32,
    /// Whether playlists are published while a video is rendered, for players that read the store
    /// directly.
    pub growing_playlists: bool,
    /// How long the segments of a deleted or replaced video are kept after its playlists.
    pub retired_grace: Span,
    /// Time between two sweeps for unreferenced objects; 0s: never.
    pub sweep_every: Span,
    /// Minimum age of an object that a sweep may remove.
    pub sweep_grace: Span,
}

/// S3 addressing style: where the bucket name appears in a request URL.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Addressing {
    Auto,
    /// `https://host/bucket/key`
    Path,
    /// `https://bucket.host/key`
    Host,
}

/// Whether an S3 store supports conditional puts. One that does not may ignore the conditions
/// silently.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ConditionalPut {
    Auto,
    Etag,
    None,
}

/// Checksum that S3 puts carry in addition to their signature.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Checksum {
    Auto,
    Sha256,
    None,
}

impl Default for Origin {
    fn default() -> Self {
        Self {
            url: "file://./origin".to_owned(),
            shared: false,
            nodes: Vec::new(),
            provider: Provider::Auto,
            endpoint: "auto".to_owned(),
            region: "auto".to_owned(),
            addressing: Addressing::Auto,
            conditional_put: ConditionalPut::Auto,
            checksum: Checksum::Auto,
            ca_file: String::new(),
            requests_at_once: 16,
            part_size: ByteSize::from_bytes(8 << 20),
            request_timeout: Span::from_millis(30_000),
            retries: 3,
            growing_playlists: true,
            retired_grace: Span::from_millis(26 * 3_600_000),
            sweep_every: Span::from_millis(86_400_000),
            sweep_grace: Span::from_millis(2 * 86_400_000),
        }
    }
}

/// Keys that a user might set to a credential, with the environment variables to use instead.
const SECRETS: [(&str, &str); 14] = [
    ("access_key", AWS),
    ("access_key_id", AWS),
    ("aws_access_key_id", AWS),
    ("secret_key", AWS),
    ("secret_access_key", AWS),
    ("aws_secret_access_key", AWS),
    ("session_token", AWS),
    ("token", AWS),
    ("password", AWS),
    ("account_key", AZURE),
    ("sas_token", AZURE),
    ("client_secret", AZURE),
    ("connection_string", AZURE),
    ("service_account_key", GCS),
];
const AWS: &str = "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
const AZURE: &str = "AZURE_STORAGE_ACCOUNT_NAME and AZURE_STORAGE_ACCOUNT_KEY";
const GCS: &str = "GOOGLE_APPLICATION_CREDENTIALS";

/// Refuses a file that contains a credential and says where to set it. Never repeats the value.
pub(super) fn refuse_secrets(file: &toml::Table) -> Result<(), Error> {
    let origin = file.get("origin").map(|origin| ("origin", origin));
    let in_place = file.get("in_place").and_then(toml::Value::as_array);
    let buckets = in_place.into_iter().flatten();
    let buckets = buckets.filter_map(|section| Some(("in_place.bucket", section.get("bucket")?)));
    let archives = file.get("archive").and_then(toml::Value::as_array);
    let archives = archives.into_iter().flatten().map(|it| ("archive", it));
    let mut stores = origin.into_iter().chain(buckets).chain(archives);
    let found = stores.find_map(|(section, store)| {
        let store = store.as_table()?;
        let (key, variables) = SECRETS.iter().find(|(key, _)| store.contains_key(*key))?;
        Some((section, key, variables))
    });
    match found {
        None => Ok(()),
        Some((section, key, variables)) => Err(Error::invalid(
            format!("{section}.{key}"),
            format!(
                "the file must not contain credentials, because it is copied to every machine; remove this key, rotate the credential, and set {variables} in the node's environment (see docs/reference/origin.md)"
            ),
        )),
    }
}

impl Origin {
    /// Checks that the nodes with direct access all get the same origin: each reads what the others
    /// have published.
    pub(super) fn check_reach(&self, nodes: &[Node]) -> Result<(), Error> {
        let invalid = |problem: String| Err(Error::invalid("origin.url", problem));
        let location = self.location();
        let mut direct = nodes.iter().filter(|it| location.is_direct_on(&it.name));
        if !self.url.starts_with("file://") || self.nodes.len() == 1 {
            return Ok(());
        }

        let on_one_node = format!(
            "To keep the origin on one node's disk, set nodes = [{:?}] in [origin]",
            direct.clone().next().map_or("", |node| &node.name)
        );
        if self.is_in_data_folder() {
            return invalid(format!(
                "a relative path gives each node a separate origin in its data folder; use a location that all nodes can access, such as file:///srv/reelmesh/origin. {on_one_node}"
            ));
        }
        if !self.shared && !direct.all(Node::is_loopback) {
            return invalid(format!(
                "the nodes run on several machines, which cannot share a local folder; use an object store, or set origin.shared = true if every machine mounts this folder over the network. {on_one_node}"
            ));
        }
        Ok(())
    }

    /// Checks that `origin.nodes` names nodes of the file, and one that can serve the others.
    pub(super) fn check_nodes(&self, nodes: &[Node]) -> Result<(), Error> {
        let invalid = |problem: String| Err(Error::invalid("origin.nodes", problem));
        let role = |name: &String| Some(nodes.iter().find(|it| it.name == *name)?.role);

        if let Some(name) = self.nodes.iter().find(|name| role(name).is_none()) {
            return invalid(format!(
                "there is no node {name:?} in this file; if the origin has moved, name its new node"
            ));
        }
        let mut roles = self.nodes.iter().filter_map(role);
        if !self.nodes.is_empty() && roles.all(|role| role == Role::Worker) {
            return invalid(
                "workers don't serve the origin to other nodes; name a voter or learner".to_owned(),
            );
        }
        Ok(())
    }

    /// Whether the origin is a folder inside a node's data folder.
    pub fn is_in_data_folder(&self) -> bool {
        let path = self.url.strip_prefix("file://");
        path.is_some_and(|path| path.starts_with("./"))
    }

    /// Whether the origin is a folder on a disk of the node `name`.
    pub fn is_near(&self, name: &str) -> bool {
        self.url.starts_with("file://") && !self.shared && self.location().is_direct_on(name)
    }

    pub(super) fn check(&self) -> Result<(), Error> {
        self.store()?;
        let between = |key: &str, value: u64, least: u64, most: u64, unit: &str| {
            if (least..=most).contains(&value) {
                return Ok(());
            }
            Err(Error::invalid(
                format!("origin.{key}"),
                format!("{value}{unit} is not between {least}{unit} and {most}{unit}"),
            ))
        };
        let part_mib = self.part_size.as_bytes() >> 20;
        between(
            "requests_at_once",
            self.requests_at_once.into(),
            1,
            1024,
            "",
        )?;
        // S3 refuses parts below 5 MiB; parts are held in memory, which limits the maximum.
        between("part_size", part_mib, 5, 256, "MiB")?;
        let timeout_s = self.request_timeout.as_millis() / 1000;
        between("request_timeout", timeout_s, 1, 600, "s")?;
        between("retries", self.retries.into(), 0, 10, "")?;
        // The grace period has a minimum, because a player that has just read a playlist still
        // requests the segments listed in it.
        let grace_s = self.retired_grace.as_millis() / 1000;
        between("retired_grace", grace_s, 60, 366 * 86_400, "s")?;
        let sweep_grace_s = self.sweep_grace.as_millis() / 1000;
        between("sweep_grace", sweep_grace_s, 3600, 366 * 86_400, "s")?;
        let every_s = self.sweep_every.as_millis() / 1000;
        if self.sweep_every.as_millis() != 0 {
            between("sweep_every", every_s, 3600, 366 * 86_400, "s")?;
        }
        Ok(())
    }
}
