//! Configuration of the cluster: one file, which is the same on all nodes.
//!
//! Each section is a struct with its own defaults, and each module receives only its section.
//! `cluster.toml` at the top of the repository lists all keys with their defaults.

mod address;
mod archive;
mod auth;
mod backup;
mod bucket;
mod cluster;
mod delivery;
mod delivery_folder;
mod file;
mod http;
mod in_place;
mod ingest;
mod limits;
mod mail;
mod node;
mod notify;
mod oidc;
mod origin;
mod provider;
mod render;
mod rule;
pub mod shared;
mod site;
pub mod startup;
mod store;
mod units;
mod watch;

use std::path::{Path, PathBuf};

use protocol::name::folded;
use serde::{Deserialize, Serialize};

pub use address::PublicUrl;
pub use archive::{Archive, RestoreTier};
pub use auth::Auth;
pub use backup::Backup;
pub use bucket::Bucket;
pub use cluster::Cluster;
pub use delivery::{Delivery, Signature};
pub use delivery_folder::{DeliveryFolder, FileKind, NameConflicts};
pub use file::Outline;
pub use http::Http;
pub use in_place::InPlace;
pub use ingest::Ingest;
pub use limits::Limits;
pub use mail::{Mail, MailOauth, MailTls};
pub use node::{Catalogue, Node, Peer, Role, Slots, Work, YieldPolicy, Zone};
pub use notify::Notify;
pub use oidc::Oidc;
pub use origin::{Addressing, Checksum, ConditionalPut, Origin};
pub use provider::Provider;
pub use render::{Hardware, Render, Sandbox};
pub use rule::Rule;
pub use site::{Bandwidth, Days, Hours, Period, Site};
pub use store::{S3, Store, origin_lines};
pub use units::{BitRate, ByteSize, Span};
pub use watch::{After, Watch};

/// A setting that works, but is probably a mistake.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Warning {
    pub problem: String,
    pub remedy: String,
}

/// The contents of `cluster.toml`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    pub cluster: Cluster,
    pub origin: Origin,
    pub render: Render,
    pub ingest: Ingest,
    pub delivery: Delivery,
    pub http: Http,
    pub auth: Auth,
    pub oidc: Oidc,
    pub limits: Limits,
    pub backup: Backup,
    #[serde(skip_serializing_if = "Notify::is_default")]
    pub notify: Notify,
    #[serde(skip_serializing_if = "Mail::is_default")]
    pub mail: Mail,
    /// One section for each machine.
    #[serde(rename = "node")]
    pub nodes: Vec<Node>,
    /// Bandwidth limits of sites. Not serialised if empty, like `watches`.
    #[serde(rename = "site", skip_serializing_if = "Vec::is_empty")]
    pub sites: Vec<Site>,
    /// Watched folders. Not serialised if there are none, because `watches = []` would prevent a
    /// `[[watch]]` section from being added below it.
    #[serde(rename = "watch", skip_serializing_if = "Vec::is_empty")]
    pub watches: Vec<Watch>,
    /// Folders into which finished files are delivered. Not serialised if empty, like `watches`.
    #[serde(rename = "deliver", skip_serializing_if = "Vec::is_empty")]
    pub delivery_folders: Vec<DeliveryFolder>,
    /// External storage with in-place media. Not serialised if empty, like `watches`.
    #[serde(rename = "in_place", skip_serializing_if = "Vec::is_empty")]
    pub in_place: Vec<InPlace>,
    /// Storage for originals outside the nodes. Not serialised if empty, like `watches`.
    #[serde(rename = "archive", skip_serializing_if = "Vec::is_empty")]
    pub archives: Vec<Archive>,
    /// Rules that create edit proxies automatically.
    #[serde(rename = "rule", skip_serializing_if = "Vec::is_empty")]
    pub rules: Vec<Rule>,
    /// Set by [`Self::load`]; it is not a key.
    #[serde(skip)]
    pub outline: Outline,
    /// The cluster-wide keys that the file doesn't set. Set by [`Self::load`]; it is not a key.
    #[serde(skip)]
    pub omitted: Vec<String>,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            cluster: Cluster::default(),
            origin: Origin::default(),
            render: Render::default(),
            ingest: Ingest::default(),
            delivery: Delivery::default(),
            http: Http::default(),
            auth: Auth::default(),
            oidc: Oidc::default(),
            limits: Limits::default(),
            backup: Backup::default(),
            notify: Notify::default(),
            mail: Mail::default(),
            nodes: vec![Node::default()],
            sites: Vec::new(),
            watches: Vec::new(),
            delivery_folders: Vec::new(),
            in_place: Vec::new(),
            archives: Vec::new(),
            rules: Vec::new(),
            outline: Outline::Empty,
            omitted: Vec::new(),
        }
    }
}

/// Why a configuration is invalid. The text names the file, the key and the fix.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(
        "cannot read {path}: {source}; choose another file with --config, or omit --config to use the defaults"
    )]
    Read {
        path: PathBuf,
        source: std::io::Error,
    },
    #[error("cannot read {path}: {source}")]
    Text {
        path: PathBuf,
        source: media::text::Error,
    },
    #[error("{path} is not a valid configuration:\n{source}")]
    Parse {
        path: PathBuf,
        source: Box<toml::de::Error>,
    },
    #[error(
        "{path} is not a valid configuration: line {line} (not shown, because it may contain a credential): {message}"
    )]
    ParseSecret {
        path: PathBuf,
        line: usize,
        message: String,
    },
    #[error("{key}: {problem}")]
    Invalid { key: String, problem: String },
}

impl Error {
    /// The error for a setting whose value is not allowed.
    pub fn invalid(key: impl Into<String>, problem: impl Into<String>) -> Self {
        Self::Invalid {
            key: key.into(),
            problem: problem.into(),
        }
    }
}

impl Config {
    /// Loads the configuration from `path`, or the defaults without a path.
    ///
    /// # Errors
    /// The file cannot be read or parsed, has an unknown key, or a value out of bounds.
    pub fn load(path: Option<&Path>) -> Result<Self, Error> {
        let config = match path {
            None => Self::default(),
            Some(path) => file::read(path)?,
        };
        config.check()?;
        // Not part of `check`, which also runs on the cluster-wide settings alone, without `[oidc]`.
        config.auth.check(&config.oidc)?;
        Ok(config)
    }

    /// The section of the machine `name`, or of the only machine.
    ///
    /// # Errors
    /// There is no such machine, or there are several and `name` is missing.
    pub fn node(&self, name: Option<&str>) -> Result<&Node, Error> {
        let names = || {
            let names: Vec<&str> = self.nodes.iter().map(|node| node.name.as_str()).collect();
            names.join(", ")
        };
        match name {
            Some(name) => self
                .nodes
                .iter()
                .find(|node| node.name == name)
                .ok_or_else(|| {
                    Error::invalid(
                        "--node",
                        format!(
                            "there is no node {name:?}; the configuration lists: {}",
                            names()
                        ),
                    )
                }),
            None if self.nodes.len() == 1 => Ok(&self.nodes[0]),
            None => Err(Error::invalid(
                "--node",
                format!(
                    "the configuration lists several nodes; use --node or REELMESH_NODE to specify which one this machine is: {}",
                    names()
                ),
            )),
        }
    }

    pub fn check(&self) -> Result<(), Error> {
        if self.nodes.is_empty() {
            return Err(Error::invalid(
                "[[node]]",
                "the configuration lists no nodes; add a [[node]] section",
            ));
        }
        for (number, node) in self.nodes.iter().enumerate() {
            node.check()?;
            if self.nodes[..number]
                .iter()
                .any(|other| other.name == node.name)
            {
                return Err(Error::invalid(
                    "node.name",
                    format!("two nodes are named {:?}; names must be unique", node.name),
                ));
            }
        }
        address::check_urls(self)?;
        site::spelling::check(self)?;
        for watch in &self.watches {
            watch.check()?;
            if !self.nodes.iter().any(|node| node.name == watch.node) {
                return Err(Error::invalid(
                    "watch.node",
                    format!("there is no node {:?} in this file", watch.node),
                ));
            }
        }
        for folder in &self.delivery_folders {
            folder.check(&self.nodes)?;
        }
        delivery_folder::check_apart(&self.delivery_folders, &self.nodes)?;
        for folder in &self.in_place {
            folder.check(&self.nodes)?;
        }
        in_place::check_apart(&self.in_place, &self.nodes)?;
        for (number, rule) in self.rules.iter().enumerate() {
            rule.check()?;
            if self.rules[..number]
                .iter()
                .any(|other| folded(&other.name) == folded(&rule.name))
            {
                return Err(Error::invalid(
                    "rule.name",
                    format!("two rules are named {:?}; names must be unique", rule.name),
                ));
            }
        }
        site::check(&self.sites)?;
        site::check_names(&self.sites, &self.nodes)?;
        self.cluster.check()?;
        if self.nodes.len() > 1 {
            self.check_cluster()?;
        }
        self.origin.check()?;
        self.origin.check_nodes(&self.nodes)?;
        archive::check(self)?;
        self.render.check()?;
        self.ingest.check()?;
        self.delivery.check()?;
        self.http.check()?;
        // A default certificate is checked when its node starts, because an upgrade doesn't use it.
        let mut chosen = self.clone();
        chosen.keep_plain_http();
        chosen.https_ca_names()?;
        self.oidc.check()?;
        self.limits.check()?;
        self.backup.check(&self.archives)?;
        self.notify.check()?;
        self.mail.check()?;
        // Also run the catalogue's own check. If the cluster rejected these settings, this node
        // could not register.
        self.settings()
            .check()
            .map_err(|error| Error::invalid("cluster-wide settings", error.to_string()))
    }
}

impl Config {
    /// The settings that [`Self::check`] accepts, but that are probably mistakes.
    pub fn warnings(&self) -> Vec<Warning> {
        let sites = site::spelling::warnings(self);
        address::warnings(self).chain(sites).collect()
    }

    /// Runs the checks that apply only if the cluster has more than one node.
    fn check_cluster(&self) -> Result<(), Error> {
        let mut addresses = std::collections::BTreeMap::new();
        for node in &self.nodes {
            let name = &node.name;
            let address = node.peer_address().ok_or_else(|| {
                Error::invalid(
                    "node.peer",
                    format!(
                        "node {name:?} listens on all addresses; set `peer` to the address that other nodes use to reach it, such as \"10.0.0.2:7443\""
                    ),
                )
            })?;
            if let Some(other) = addresses.insert(address.clone(), name) {
                return Err(Error::invalid(
                    "node.peer",
                    format!(
                        "nodes {other:?} and {name:?} have the same address {address}; give each its own `quic` or `peer` address"
                    ),
                ));
            }
        }
        let voters = self
            .nodes
            .iter()
            .filter(|node| node.role == Role::Voter)
            .count();
        if !matches!(voters, 1 | 3 | 5) {
            return Err(Error::invalid(
                "node.role",
                format!(
                    "the configuration lists {voters} voters, but a cluster needs 1, 3 or 5; set role = \"learner\" or \"worker\" on the other nodes"
                ),
            ));
        }
        self.origin.check_reach(&self.nodes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    pub(super) fn error(text: &str) -> String {
        toml::from_str::<Config>(text)
            .map_err(|error| error.to_string())
            .and_then(|config| config.check().map_err(|error| error.to_string()))
            .expect_err("must be refused")
    }

    #[test]
    fn an_empty_file_equals_the_defaults() {
        assert_eq!(toml::from_str::<Config>("").unwrap(), Config::default());
    }

    #[test]
    fn an_unknown_key_is_named() {
        assert!(error("[render]\nsegmnt = \"4s\"").contains("segmnt"));
    }

    #[test]
    fn values_out_of_bounds_name_the_key() {
        assert!(error("[render]\nladder = []").contains("render.ladder"));
        assert!(error("[render]\ngop = \"0s\"").contains("render.gop"));
        let preset = |name: &str| {
            let text = format!(
                "[render]\npresets = [{{ name = \"{name}\", codec = \"prores_lt\", lines = 720 }}]"
            );
            toml::from_str::<Config>(&text).unwrap().check()
        };
        assert!(preset("dailies").is_ok());
        assert!(
            preset("prores-lt")
                .unwrap_err()
                .to_string()
                .contains("built-in preset")
        );
        assert!(
            preset("A")
                .unwrap_err()
                .to_string()
                .contains("render.presets")
        );
        assert!(error("[[node]]\nname = \"a/b\"").contains("node.name"));
        assert!(error("[[node]]\nname = \"a\"\n[[node]]\nname = \"a\"").contains("unique"));
        assert!(error("[origin]\nurl = \"ftp://x\"").contains("origin.url"));
        assert!(error("[delivery]\ncache_memory = \"1MiB\"").contains("delivery.cache_memory"));
        for bad in [
            "cdn.example.com",
            "https://",
            "https://a/",
            "ftp://a",
            "https://a b",
        ] {
            let text = format!("[delivery]\nbase_url = {bad:?}");
            assert!(error(&text).contains("delivery.base_url"), "{bad}");
        }
        assert!(error("[delivery]\ngrant_life = \"1s\"").contains("delivery.grant_life"));
        assert!(error("[delivery]\nkey_life = \"7h\"").contains("delivery.key_life"));
        assert!(error("[delivery]\nread_ahead = 17").contains("delivery.read_ahead"));
        let watch = |rest: &str| format!("[[watch]]\nnode = \"node-1\"\npath = \"/in\"\n{rest}");
        assert!(error(&watch("stable = \"0s\"")).contains("watch.stable"));
        assert!(error(&watch("pattern = \"{a\"")).contains("watch.pattern"));
        assert!(error(&watch("after = \"burn\"")).contains("after"));
        assert!(error(&watch("").replace("node-1", "x")).contains("watch.node"));
        assert!(error(&watch("").replace("/in", "in")).contains("watch.path"));
        for origin in ["example.org", "https://", "https://x/", "https://*.x"] {
            let text = format!("[http]\ncors_origins = [{origin:?}]");
            assert!(error(&text).contains("http.cors_origins"), "{origin}");
        }
        assert!(error("[http]\npublic_url = \"reels.example\"").contains("public_url"));
    }

    #[test]
    fn a_credential_in_the_file_is_refused_without_being_shown() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("cluster.toml");
        for (key, variable) in [
            ("secret_access_key", "AWS_SECRET_ACCESS_KEY"),
            ("account_key", "AZURE_STORAGE_ACCOUNT_KEY"),
        ] {
            std::fs::write(&path, format!("[origin]\n{key} = \"hush-hush\"")).unwrap();
            let error = Config::load(Some(&path)).unwrap_err().to_string();
            assert!(error.starts_with(&format!("origin.{key}: ")), "{error}");
            assert!(error.contains(variable), "{error}");
            assert!(!error.contains("hush-hush"), "{error}");
        }
    }

    #[test]
    fn several_nodes_need_a_name() {
        // Parse without checks, which would require distinct addresses.
        let config: Config =
            toml::from_str("[[node]]\nname = \"a\"\n[[node]]\nname = \"b\"").unwrap();
        assert!(config.node(None).is_err());
        assert!(config.node(Some("c")).is_err());
        assert_eq!(config.node(Some("b")).unwrap().name, "b");
    }
    fn cluster(origin: &str, rest: &str) -> String {
        let node = |name: &str, port: u16| {
            format!("[[node]]\nname = \"{name}\"\nquic = \"127.0.0.1:{port}\"\n")
        };
        format!(
            "[origin]\nurl = \"{origin}\"\n{}{}{rest}",
            node("a", 1),
            node("b", 2)
        )
    }

    #[test]
    fn a_cluster_needs_an_odd_number_of_voters_and_one_origin() {
        let third = "[[node]]\nname = \"c\"\nquic = \"127.0.0.1:3\"\n";
        let even = error(&cluster("file:///srv/origin", ""));
        assert!(even.contains("2 voters"), "{even}");
        let apart = error(&cluster("file://./origin", third));
        assert!(apart.contains("separate origin"), "{apart}");
        let same = error(&cluster(
            "file:///srv/origin",
            "[[node]]\nname = \"c\"\nquic = \"127.0.0.1:2\"\n",
        ));
        assert!(same.contains("the same address"), "{same}");
        let whole: Config = toml::from_str(&cluster("file:///srv/origin", third)).unwrap();
        whole.check().unwrap();
        let far = "[[node]]\nname = \"c\"\nquic = \"10.0.0.3:3\"\n";
        let far = error(&cluster("file:///srv/origin", far));
        assert!(far.contains("origin.shared"), "{far}");
        let anywhere = "[[node]]\nname = \"c\"\nquic = \"0.0.0.0:3\"\n";
        let anywhere = error(&cluster("file:///srv/origin", anywhere));
        assert!(anywhere.contains("node.peer"), "{anywhere}");
        let learner =
            format!("{third}[[node]]\nname = \"d\"\nquic = \"127.0.0.1:4\"\nrole = \"learner\"\n");
        let whole: Config = toml::from_str(&cluster("file:///srv/origin", &learner)).unwrap();
        whole.check().unwrap();
    }
}
