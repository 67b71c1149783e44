//! `[[in_place]]`: external storage whose files are used as videos without being copied.

use std::path::{Path, PathBuf};

use protocol::upload::Detect;
use serde::{Deserialize, Serialize};

use super::units::ByteSize;
use super::{Bucket, Error, Node};
use crate::listing::filter::Filter;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct InPlace {
    /// Site whose machines have this folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<String>,
    /// Name of the machine with this folder, instead of a site.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// Path at which these machines mount the folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub path: Option<PathBuf>,
    /// Bucket of an object store, instead of a folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bucket: Option<Bucket>,
    /// Name of the storage. Machines that mount it at another path use another section with the
    /// same name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Name of the project that the videos are added to. Default: `Library`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<String>,
    /// Maximum number of bytes per second that each machine reads to hash files.
    #[serde(default = "speed")]
    pub speed: ByteSize,
    /// Glob patterns for files and folders to skip; not case-sensitive.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exclude: Vec<String>,
    /// What the import detects. `stills` and `sequences` override it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub detect: Option<Detect>,
    /// Whether still images and GIFs are imported too.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stills: Option<bool>,
    /// Whether numbered frames are imported as image sequences.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sequences: Option<bool>,
}

const fn speed() -> ByteSize {
    ByteSize::from_bytes(50 << 20)
}

impl InPlace {
    /// Whether `node` has this folder.
    pub fn is_on(&self, node: &Node) -> bool {
        match &self.site {
            Some(site) => node.site == *site,
            None => self.node.as_ref() == Some(&node.name),
        }
    }

    /// Name of the storage. Defaults to the last component of its path or URL.
    pub fn name(&self) -> String {
        self.name.clone().unwrap_or_else(|| {
            let last = self.location().file_name().unwrap_or_default();
            last.to_string_lossy().into_owned()
        })
    }

    /// Parses `exclude`, `detect`, `stills` and `sequences`.
    ///
    /// # Errors
    /// A pattern is invalid.
    pub fn filter(&self) -> Result<Filter, Error> {
        Filter::configured(&self.exclude, self.detect, self.stills, self.sequences).map_err(
            |error| {
                let text = format!("{error}; use patterns such as \"Renders\" or \"*_temp.mov\"");
                Error::invalid("in_place.exclude", text)
            },
        )
    }

    /// The path of the folder, or the URL of the bucket.
    fn location(&self) -> &Path {
        let bucket = self.bucket.as_ref().map(|bucket| Path::new(&bucket.url));
        let folder = self.path.as_deref();
        folder.or(bucket).unwrap_or_else(|| Path::new(""))
    }

    pub(super) fn check(&self, nodes: &[Node]) -> Result<(), Error> {
        if self.site.is_some() == self.node.is_some() {
            return Err(Error::invalid(
                "in_place.site",
                "set either `site` or `node`, to specify which nodes can access this storage",
            ));
        }
        if !nodes.iter().any(|node| self.is_on(node)) {
            let scope = self.site.as_ref().or(self.node.as_ref());
            let scope = scope.map_or("", String::as_str);
            return Err(Error::invalid(
                "in_place.site",
                format!("there is no site or node named {scope:?} in this file"),
            ));
        }
        match (&self.path, &self.bucket) {
            (Some(path), None) if !path.has_root() || path.parent().is_none() => {
                return Err(Error::invalid(
                    "in_place.path",
                    format!(
                        "{} is not a valid folder; use an absolute path, such as /mnt/san/media",
                        path.display()
                    ),
                ));
            }
            (Some(_), None) => {}
            (None, Some(bucket)) => bucket.check()?,
            _ => {
                return Err(Error::invalid(
                    "in_place.path",
                    "set either `path` for a folder or `bucket` for object storage",
                ));
            }
        }
        let name = self.name();
        if name.trim().is_empty()
            || name.chars().count() > 200
            || name.chars().any(char::is_control)
        {
            return Err(Error::invalid(
                "in_place.name",
                format!("{name:?} is not a valid name; use 1 to 200 printable characters"),
            ));
        }
        if self.speed.as_bytes() < 1 << 20 {
            return Err(Error::invalid(
                "in_place.speed",
                format!("{} is too slow; use at least 1MiB", self.speed),
            ));
        }
        self.filter().map(drop)
    }
}

/// Checks that no two storage locations share a name by accident, and that no machine reads a
/// folder twice.
pub(super) fn check_apart(in_place: &[InPlace], nodes: &[Node]) -> Result<(), Error> {
    for (number, one) in in_place.iter().enumerate() {
        for other in &in_place[..number] {
            let is_shared = nodes
                .iter()
                .any(|node| one.is_on(node) && other.is_on(node));
            let (here, there) = (one.location(), other.location());
            let is_nested = here.starts_with(there) || there.starts_with(here);
            if is_shared && is_nested {
                return Err(Error::invalid(
                    "in_place.path",
                    format!(
                        "{} and {} overlap on the same node; remove one of the two [[in_place]] sections",
                        there.display(),
                        here.display()
                    ),
                ));
            }
            let is_meant = one.name.is_some() && other.name.is_some() && !is_shared;
            if one.name() == other.name() && !is_meant {
                return Err(Error::invalid(
                    "in_place.name",
                    format!(
                        "two [[in_place]] sections are named {:?}; set a different `name` in each, or set the same `name` in both if different nodes mount the same storage",
                        one.name()
                    ),
                ));
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use crate::config::Config;

    fn checked(sections: &str) -> Result<Config, String> {
        let nodes = "[[node]]\nname = \"a\"\nsite = \"london\"\n";
        let config: Config =
            toml::from_str(&format!("{nodes}{sections}")).map_err(|error| error.to_string())?;
        config.check().map_err(|error| error.to_string())?;
        Ok(config)
    }

    #[test]
    fn a_folder_is_named_by_its_path_unless_it_has_a_name() {
        let config = checked("[[in_place]]\nsite = \"london\"\npath = \"/mnt/san\"").unwrap();
        assert_eq!(config.in_place[0].name(), "san");
        let named = "[[in_place]]\nnode = \"a\"\npath = \"/mnt/san\"\nname = \"Archive\"";
        assert_eq!(checked(named).unwrap().in_place[0].name(), "Archive");
        for (url, name) in [
            ("s3://footage", "footage"),
            ("az://a/2026/", "2026"),
            ("s3://footage/Küste", "Küste"),
            ("gs://footage/Day 4 [B]", "Day 4 [B]"),
        ] {
            let section = format!("[[in_place]]\nnode = \"a\"\nbucket = {{ url = {url:?} }}");
            assert_eq!(checked(&section).unwrap().in_place[0].name(), name);
        }
    }

    #[test]
    fn wrong_sections_are_refused_with_their_key() {
        for (section, key) in [
            ("path = \"/san\"", "in_place.site"),
            ("site = \"paris\"\npath = \"/san\"", "in_place.site"),
            ("node = \"a\"\npath = \"san\"", "in_place.path"),
            ("node = \"a\"\npath = \"/\"", "in_place.path"),
            ("node = \"a\"", "in_place.path"),
            (
                "node = \"a\"\npath = \"/san\"\nexclude = [\"[a\"]",
                "in_place.exclude",
            ),
            (
                "node = \"a\"\nbucket = { url = \"/mnt/san\" }",
                "in_place.bucket.url",
            ),
            (
                "node = \"a\"\nbucket = { url = \"gs://a\", provider = \"aws\" }",
                "in_place.bucket.provider",
            ),
            (
                "node = \"a\"\npath = \"/san\"\nspeed = \"1KiB\"",
                "in_place.speed",
            ),
            (
                "node = \"a\"\npath = \"/san\"\nname = \" \"",
                "in_place.name",
            ),
            (
                "node = \"a\"\npath = \"/san\"\n[[in_place]]\nnode = \"a\"\npath = \"/san/b\"",
                "overlap",
            ),
            (
                "node = \"a\"\npath = \"/x/san\"\n[[in_place]]\nnode = \"a\"\npath = \"/y/san\"",
                "in_place.name",
            ),
        ] {
            let error = checked(&format!("[[in_place]]\n{section}")).unwrap_err();
            assert!(error.contains(key), "{section}: {error}");
        }
    }
}
