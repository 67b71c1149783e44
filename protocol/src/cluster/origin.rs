//! Pure: where the origin is, and what a node reports about it.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::Record;

/// The keys of `[origin]` that say where the origin is and how it is reached.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct Location {
    pub url: String,
    /// Whether a folder is a network share.
    pub is_shared: bool,
    /// The names of the nodes that access it directly. Empty: all of them.
    pub nodes: Vec<String>,
    /// The keys of a bucket that don't have their default, such as `endpoint`.
    pub options: BTreeMap<String, String>,
}

impl Location {
    /// The node that has the origin on its own disk. Other nodes then keep second copies.
    pub fn host(&self) -> Option<&str> {
        match self.nodes.as_slice() {
            [host] if self.url.starts_with("file://") && !self.is_shared => Some(host),
            _ => None,
        }
    }

    /// Whether the node `name` accesses the origin itself, rather than through other nodes.
    pub fn is_direct_on(&self, name: &str) -> bool {
        self.nodes.is_empty() || self.nodes.iter().any(|node| node == name)
    }

    /// Whether both describe the same storage, even if they reach it in different ways.
    pub fn is_same_storage(&self, other: &Self) -> bool {
        self.url == other.url
            && self.options.get("endpoint") == other.options.get("endpoint")
            && self.host() == other.host()
    }
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.host() {
            Some(host) => write!(f, "{} on node {host}", self.url),
            None => f.write_str(&self.url),
        }
    }
}

/// The result of all moves of the origin, which takes precedence over an outdated `cluster.toml`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct Moved {
    /// The number of the move that set `location`; 0 if the origin has never moved.
    pub version: u32,
    pub location: Location,
    /// The places that the origin has left, oldest first.
    pub earlier: Vec<Location>,
}

impl Moved {
    /// The location to use instead of `configured`, if the origin has left that. A file that names
    /// any other place was edited after the move, so it applies.
    pub fn instead_of(&self, configured: &Location) -> Option<&Location> {
        let mut earlier = self.earlier.iter();
        let has_left = earlier.any(|earlier| earlier.is_same_storage(configured));
        has_left.then_some(&self.location)
    }
}

/// The part of a node's status report that concerns the origin.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct OriginReport {
    /// The second copies of rendered files on the node.
    pub second_copies_bytes: u64,
    /// The second copies that it has yet to fetch.
    pub missing_copies_bytes: u64,
    /// Its part in a move of the origin.
    pub moving: Option<MoveReport>,
    /// The nodes through which it transfers files to and from the origin; none if it does so itself.
    pub through: Vec<String>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct MoveReport {
    /// The number of the move.
    pub number: u32,
    /// Whether the node has found the cluster's marker in the new origin.
    pub is_ready: bool,
    /// Why it can't continue, as a clause.
    pub problem: Option<String>,
    /// The progress of the current step, on the node that copies the files.
    pub done_bytes: u64,
    pub total_bytes: u64,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn on(node: &str) -> Location {
        Location {
            url: "file://./origin".to_owned(),
            nodes: vec![node.to_owned()],
            ..Location::default()
        }
    }

    #[test]
    fn a_move_overrides_only_a_file_that_names_an_earlier_place() {
        let moved = Moved {
            version: 1,
            location: on("b"),
            earlier: vec![on("a")],
        };

        assert_eq!(moved.instead_of(&on("a")), Some(&on("b")));
        assert_eq!(moved.instead_of(&on("b")), None);
        assert_eq!(moved.instead_of(&on("c")), None);
        assert_eq!(Moved::default().instead_of(&on("a")), None);
    }

    #[test]
    fn a_share_has_no_host_even_if_one_node_mounts_it() {
        let share = Location {
            is_shared: true,
            ..on("a")
        };

        assert_eq!(on("a").host(), Some("a"));
        assert_eq!(share.host(), None);
        assert!(share.is_direct_on("a") && !share.is_direct_on("b"));
    }
}
