//! `[[archive]]`: buckets and folders that store originals outside the nodes.

use std::path::{Component, Path, PathBuf};

use protocol::name::folded;
use serde::{Deserialize, Serialize};

use super::{
    Addressing, Bucket, ByteSize, Checksum, ConditionalPut, Config, Error, Node, Origin, Provider,
    Role, Span, Store,
};

/// The names of a node's archives must fit into its status report.
const NAME_BYTES_MAX: usize = 64;
const CHECK_EVERY: Span = Span::from_millis(28 * 86_400_000);

/// Keys that also exist in [`Bucket`] or [`Origin`] have the same meaning here.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Archive {
    pub name: String,
    /// A bucket's URL, `file://PATH` or an absolute path.
    pub url: String,
    pub provider: Provider,
    pub endpoint: String,
    pub region: String,
    pub addressing: Addressing,
    pub ca_file: String,
    pub profile: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub conditional_put: Option<ConditionalPut>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub checksum: Option<Checksum>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub requests_at_once: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub part_size: Option<ByteSize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub request_timeout: Option<Span>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retries: Option<u32>,
    /// Storage class of the originals. Empty: the bucket's default.
    pub storage_class: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restore_tier: Option<RestoreTier>,
    /// Whether jobs must not read it directly, as with tape.
    pub cold: bool,
    /// Whether its files stay when their videos are permanently deleted.
    pub retain: bool,
    /// How much is restored from a cold archive for jobs in 24 hours.
    pub auto_restore: ByteSize,
    /// See [`Self::check_interval`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub check_every: Option<Span>,
    /// The site where its data is.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub site: Option<String>,
    /// The only node that uses it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
}

/// The speed and price of retrievals from Glacier.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum RestoreTier {
    Standard,
    Bulk,
}

impl Default for Archive {
    fn default() -> Self {
        let bucket = Bucket::default();
        Self {
            name: String::new(),
            url: bucket.url,
            provider: bucket.provider,
            endpoint: bucket.endpoint,
            region: bucket.region,
            addressing: bucket.addressing,
            ca_file: bucket.ca_file,
            profile: bucket.profile,
            conditional_put: None,
            checksum: None,
            requests_at_once: None,
            part_size: None,
            request_timeout: None,
            retries: None,
            storage_class: String::new(),
            restore_tier: None,
            cold: false,
            retain: false,
            check_every: None,
            auto_restore: ByteSize::from_bytes(100_000_000_000),
            site: None,
            node: None,
        }
    }
}

impl Config {
    /// The archives that `node` uses, each with the site that its `node` key implies.
    pub fn archives_on(&self, node: &Node) -> Vec<Archive> {
        let own = self.archives.iter().filter(|it| it.is_on(node));
        let own = own.map(|archive| {
            let implied = archive.node.as_ref().map(|_| node.site.clone());
            Archive {
                site: archive.site.clone().or(implied),
                ..archive.clone()
            }
        });
        own.collect()
    }
}

impl Archive {
    /// The S3 storage classes whose objects must be restored before they can be read.
    pub const COLD_CLASSES: [&'static str; 2] = ["GLACIER", "DEEP_ARCHIVE"];

    /// Whether `node` uses this archive.
    pub fn is_on(&self, node: &Node) -> bool {
        let is_reachable = self.folder().is_none() || !self.is_remote_from(node);
        let is_allowed = self.node.as_ref().is_none_or(|name| *name == node.name);
        node.role != Role::Worker && is_reachable && is_allowed
    }

    /// Whether the traffic between `node` and this archive leaves the node's site.
    pub fn is_remote_from(&self, node: &Node) -> bool {
        match &self.site {
            Some(site) => *site != node.site,
            None => self.node.is_none() && self.folder().is_none(),
        }
    }

    /// Whether an original must be restored before a job can read it.
    pub fn is_cold(&self) -> bool {
        self.cold || self.has_cold_class()
    }

    /// Every cold folder is treated as a tape.
    pub fn is_tape(&self) -> bool {
        self.cold && self.folder().is_some()
    }

    /// The interval between two checks of each file; `None` if there is no schedule.
    pub fn check_interval(&self) -> Option<Span> {
        let interval = self.check_every.unwrap_or(CHECK_EVERY);
        (interval.as_millis() > 0 && !self.is_tape()).then_some(interval)
    }

    pub fn has_cold_class(&self) -> bool {
        Self::COLD_CLASSES.contains(&self.storage_class.as_str())
    }

    /// Its path, if it is a folder.
    pub fn folder(&self) -> Option<&Path> {
        let bare = self.url.starts_with('/').then_some(self.url.as_str());
        self.url.strip_prefix("file://").or(bare).map(Path::new)
    }

    /// The settings of the connection. The URL of a folder starts with `file://`.
    pub fn bucket(&self) -> Bucket {
        let folder = self
            .folder()
            .map(|path| format!("file://{}", path.display()));
        Bucket {
            url: folder.unwrap_or_else(|| self.url.clone()),
            provider: self.provider,
            endpoint: self.endpoint.clone(),
            region: self.region.clone(),
            addressing: self.addressing,
            ca_file: self.ca_file.clone(),
            profile: self.profile.clone(),
            ..Bucket::default()
        }
    }

    /// Converts it into an [`Origin`] section, so that it can be opened the same way.
    pub fn store(&self) -> Origin {
        let store = self.bucket().store();
        Origin {
            conditional_put: self.conditional_put.unwrap_or(store.conditional_put),
            checksum: self.checksum.unwrap_or(store.checksum),
            requests_at_once: self.requests_at_once.unwrap_or(store.requests_at_once),
            part_size: self.part_size.unwrap_or(store.part_size),
            request_timeout: self.request_timeout.unwrap_or(store.request_timeout),
            retries: self.retries.unwrap_or(store.retries),
            ..store
        }
    }

    fn invalid(&self, key: &str, problem: &str) -> Error {
        let problem = format!("archive {:?}: {problem}", self.name);
        Error::invalid(format!("archive.{key}"), problem)
    }

    fn check(&self, nodes: &[Node]) -> Result<(), Error> {
        let name = &self.name;
        let is_plain = name.trim() == name && !name.contains(char::is_control);
        if !is_plain || !(1..=NAME_BYTES_MAX).contains(&name.len()) {
            let problem = "set a name of 1 to 64 bytes, without spaces at its start or end";
            return Err(self.invalid("name", problem));
        }
        let is_valid = match self.folder() {
            Some(path) => {
                let has_dots = path.components().any(|part| part == Component::ParentDir);
                path.has_root() && path.parent().is_some() && !has_dots
            }
            None => Bucket::is_url(&self.url),
        };
        if !is_valid {
            let problem = "use s3://BUCKET/FOLDER, gs://BUCKET/FOLDER, az://CONTAINER/FOLDER, or an absolute path without \"..\", such as /mnt/nas/archive";
            return Err(self.invalid("url", problem));
        }
        self.store().check_as("archive")?;
        if let Some(problem) = self.class_problem() {
            return Err(self.invalid("storage_class", problem));
        }
        if !nodes.iter().any(|node| self.is_on(node)) {
            let key = if self.node.is_some() { "node" } else { "site" };
            let problem = "no voter or learner in this file matches its `node` and `site`";
            return Err(self.invalid(key, problem));
        }
        Ok(())
    }

    fn class_problem(&self) -> Option<&'static str> {
        let class = self.storage_class.as_str();
        let is_capital = |c: char| c.is_ascii_uppercase() || c.is_ascii_digit() || c == '_';
        if class.is_empty() {
            None
        } else if self.folder().is_some() {
            Some("a folder has no storage class; remove the key, and set cold = true for a tape")
        } else if self.url.starts_with("az://") {
            let problem =
                "use \"Hot\", \"Cool\" or \"Cold\"; Azure's Archive tier is not supported";
            (!["Hot", "Cool", "Cold"].contains(&class)).then_some(problem)
        } else if !class.chars().all(is_capital) {
            Some("write the class in capitals, such as \"STANDARD_IA\" or \"DEEP_ARCHIVE\"")
        } else {
            let problem = "this class exists only in S3; use \"COLDLINE\" or \"ARCHIVE\"";
            (self.has_cold_class() && !self.url.starts_with("s3://")).then_some(problem)
        }
    }

    /// Whether both would store their files in the same place.
    fn collides_with(&self, other: &Self, nodes: &[Node]) -> bool {
        let (Some(here), Some(there)) = (self.folder(), other.folder()) else {
            let [here, there] = [self, other].map(|it| location(&it.store()));
            return overlap(&here, &there);
        };
        // Tapes take turns in a drive, and their markers tell them apart.
        let are_tapes = self.cold && other.cold && here == there;
        let is_shared = nodes.iter().any(|it| self.is_on(it) && other.is_on(it));
        overlap(here, there) && is_shared && !are_tapes
    }

    /// The places whose files Reelmesh deletes or imports. The folders of other nodes count too,
    /// because they can be network shares.
    fn forbidden_places(&self, config: &Config) -> Vec<(&'static str, PathBuf)> {
        let mut places = vec![("the origin", location(&config.origin))];
        for node in config.nodes.iter().filter(|node| self.is_on(node)) {
            let path = std::path::absolute(&node.data_dir);
            places.extend(path.ok().map(|path| ("a node's data folder", path)));
        }
        places.extend(users_places(config));
        places
    }
}

/// The folders and buckets that have users' own files.
fn users_places(config: &Config) -> Vec<(&'static str, PathBuf)> {
    let mut places = Vec::new();
    let watches = config.watches.iter();
    places.extend(watches.map(|it| ("a watched folder", it.path.clone())));
    let deliveries = config.delivery_folders.iter();
    places.extend(deliveries.map(|it| ("a delivery folder", it.path.clone())));
    for section in &config.in_place {
        let bucket = section.bucket.as_ref().map(|it| location(&it.store()));
        let place = section.path.clone().or(bucket);
        places.extend(place.map(|place| ("in-place storage", place)));
    }
    places
}

impl Config {
    /// The kind of storage that an origin at `to` would overlap with, on a node with the data folder
    /// `data_dir`.
    pub fn overlaps_with_origin(&self, to: &Origin, data_dir: &Path) -> Option<&'static str> {
        if to.is_in_data_folder() {
            return None;
        }

        let mut places = users_places(self);
        let archives = self.archives.iter();
        places.extend(archives.map(|it| ("an archive", location(&it.store()))));
        let data_dir = std::path::absolute(data_dir).ok();
        places.extend(data_dir.map(|path| ("the node's data folder", path)));

        let here = location(to);
        let found = places.into_iter().find(|(_, there)| overlap(&here, there));
        found.map(|(kind, _)| kind)
    }
}

impl Origin {
    /// Whether the folder or prefix of one origin is inside the other's.
    pub fn is_nested_with(&self, other: &Self) -> bool {
        let [here, there] = [self, other].map(location);
        here != there && overlap(&here, &there)
    }
}

/// Checks each archive, and that its storage is used for nothing else.
pub(super) fn check(config: &Config) -> Result<(), Error> {
    for (number, archive) in config.archives.iter().enumerate() {
        archive.check(&config.nodes)?;
        let overlaps = |other: &str| {
            let problem = format!(
                "it overlaps with {other}; give the archive a folder or prefix of its own, so that neither contains the other"
            );
            archive.invalid("url", &problem)
        };
        for other in &config.archives[..number] {
            if folded(&other.name) == folded(&archive.name) {
                let problem = "another archive has this name; names must be unique";
                return Err(archive.invalid("name", problem));
            }
            if archive.collides_with(other, &config.nodes) {
                return Err(overlaps(&format!("archive {:?}", other.name)));
            }
        }
        let here = location(&archive.store());
        let places = archive.forbidden_places(config);
        if let Some((kind, _)) = places.iter().find(|(_, there)| overlap(&here, there)) {
            return Err(overlaps(kind));
        }
    }
    Ok(())
}

/// A path that is a prefix of another store's exactly if this store contains that one.
fn location(store: &Origin) -> PathBuf {
    let server = match store.store() {
        Ok(Store::Folder(path)) => return path,
        // A bucket has the same name at all endpoints of AWS.
        Ok(Store::S3(s3)) if s3.provider == Provider::Aws => "",
        _ => store.endpoint.trim_end_matches('/'),
    };
    format!("{server} {}", store.url).into()
}

fn overlap(one: &Path, other: &Path) -> bool {
    one.starts_with(other) || other.starts_with(one)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::tests::error;

    #[test]
    fn invalid_sections_are_refused_with_their_reason() {
        let rest = "[origin]\nurl = 's3://media/hls'\n[[node]]\nname = 'a'\ndata_dir = '/srv/data'\n\
            [[watch]]\nnode = 'a'\npath = '/in'\n[[deliver]]\nnode = 'a'\npath = '/out'\n\
            [[in_place]]\nnode = 'a'\npath = '/san'\n\
            [[archive]]\nname = 'Tape'\nurl = '/ltfs'\ncold = true\n[[archive]]\n";
        for (section, expected) in [
            ("url = 'nas'", "archive.url"),
            ("url = '/nas/../in'", "archive.url"),
            ("url = '/nas'\nregion = 'x'", "archive.region"),
            ("url = '/nas'\nsite = 'paris'", "archive.site"),
            ("url = '/nas'\nstorage_class = 'GLACIER'", "a folder has no"),
            ("url = 'az://a'\nstorage_class = 'Archive'", "not supported"),
            ("url = 's3://a'\nstorage_class = 'glacier'", "capitals"),
            ("url = 's3://a'\npart_size = '1MiB'", "archive.part_size"),
            ("url = 'file:///srv'", "data folder"),
            ("url = 's3://media'", "the origin"),
            ("url = '/in/a'", "watched folder"),
            ("url = '/out/'", "delivery folder"),
            ("url = '/san/a'", "in-place storage"),
            ("url = '/ltfs'", "archive \"Tape\""),
        ] {
            let error = error(&format!("{rest}name = 'b'\n{section}"));
            assert!(error.contains(expected), "{section}: {error}");
        }
        assert!(error(&format!("{rest}name = 'tape'\nurl = '/nas'")).contains("unique"));
        for section in [
            "url = '/ltfs'\ncold = true",
            "url = 's3://media/hls2'",
            "url = 's3://a'\nchecksum = 'sha256'\nconditional_put = 'none'\nrestore_tier = 'bulk'",
        ] {
            let config: Config = toml::from_str(&format!("{rest}name = 'b'\n{section}")).unwrap();
            config.check().unwrap();
        }
    }

    #[test]
    fn the_site_decides_which_nodes_use_an_archive_and_whether_it_is_remote() {
        let nodes = "[[node]]\nname = 'a'\nsite = 'x'\n[[node]]\nname = 'b'\nsite = 'y'\n\
            [[node]]\nname = 'c'\nsite = 'x'\nrole = 'worker'\n[[archive]]\n";
        let (local, remote) = (Some(false), Some(true));
        for (section, site, expected) in [
            ("url = '/nas'", None, [local, local, None]),
            ("url = '/nas'\nsite = 'x'", Some("x"), [local, None, None]),
            ("url = '/nas'\nnode = 'a'", Some("x"), [local, None, None]),
            ("url = 's3://a'", None, [remote, remote, None]),
            (
                "url = 's3://a'\nsite = 'x'",
                Some("x"),
                [local, remote, None],
            ),
        ] {
            let config: Config = toml::from_str(&format!("{nodes}{section}")).unwrap();
            let found = config.nodes.iter().map(|node| {
                let archive = config.archives_on(node).pop()?;
                assert_eq!(archive.site.as_deref(), site);
                Some(archive.is_remote_from(node))
            });
            assert_eq!(found.collect::<Vec<_>>(), expected, "{section}");
        }
    }
}
