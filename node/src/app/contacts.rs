//! Finds the addresses at which a node contacts the others at startup. A worker without a catalogue
//! replica stores them in a file.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use catalog::Catalog;
use coordinator::raft::{Peer, SaveContacts};
use node_base::config::{self, Config};
use node_cluster::ANY;
use protocol::id::NodeId;
use tracing::warn;

/// File with a line for each node: its number and its address.
const FILE: &str = "contacts";

/// Returns the nodes to contact: first the voters that this worker last knew, then the nodes in the
/// configuration file.
pub(super) fn find(data_dir: &Path, config: &Config, node: &config::Node) -> Vec<Peer> {
    let text = fs::read_to_string(data_dir.join(FILE)).unwrap_or_default();
    let known = text.lines().filter_map(|line| {
        let (id, address) = line.split_once(' ')?;
        Some(Peer {
            node: NodeId(id.parse().ok()?),
            address: address.to_owned(),
        })
    });
    let others = config.nodes.iter().filter(|other| other.name != node.name);
    let others = others.filter(|other| other.role == config::Role::Voter);
    let others = others.filter_map(config::Node::peer_address);
    known.chain(others.map(anybody_at)).collect()
}

/// The address that the configuration file has for each node of the cluster, matched by name.
pub(super) fn configured(config: &Config, catalog: &Catalog) -> BTreeMap<NodeId, String> {
    let addresses = catalog.permanent_members().filter_map(|member| {
        let section = config.nodes.iter().find(|node| node.name == member.name)?;
        Some((member.id, section.peer_address()?))
    });
    addresses.collect()
}

/// Stores the addresses from a join token, for use until the worker knows the voters.
pub(super) fn begin(data_dir: &Path, addresses: &[String]) -> io::Result<()> {
    let contacts: Vec<Peer> = addresses.iter().cloned().map(anybody_at).collect();
    write(&data_dir.join(FILE), &contacts)
}

/// Returns a callback that saves the voters whenever they change.
pub(super) fn remember(data_dir: &Path) -> SaveContacts {
    let path: PathBuf = data_dir.join(FILE);
    Arc::new(move |voters| {
        if let Err(error) = write(&path, voters) {
            warn!(%error, path = %path.display(), "cannot save the voters' addresses");
        }
    })
}

fn anybody_at(address: String) -> Peer {
    Peer { node: ANY, address }
}

fn write(path: &Path, contacts: &[Peer]) -> io::Result<()> {
    let lines = contacts.iter();
    let lines = lines.map(|Peer { node, address }| format!("{node} {address}\n"));
    let part = path.with_extension("part");
    fs::write(&part, lines.collect::<String>())?;
    fs::rename(&part, path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_worker_asks_the_voters_it_knew_and_those_in_its_file() {
        let dir = tempfile::tempdir().unwrap();
        let node = |name: &str, role, port| config::Node {
            name: name.to_owned(),
            role,
            quic: ([127, 0, 0, 1], port).into(),
            ..config::Node::default()
        };
        let own = node("w", config::Role::Worker, 3);
        let config = Config {
            nodes: vec![node("a", config::Role::Voter, 1), own.clone()],
            ..Config::default()
        };
        let found = || -> Vec<String> {
            let found = find(dir.path(), &config, &own).into_iter();
            found.map(|p| format!("{} {}", p.node, p.address)).collect()
        };
        assert_eq!(found(), ["0 127.0.0.1:1"]);
        begin(dir.path(), &["b.example:7443".to_owned()]).unwrap();
        assert_eq!(found(), ["0 b.example:7443", "0 127.0.0.1:1"]);
        remember(dir.path())(&[Peer {
            node: NodeId(2),
            address: "c.example:7443".to_owned(),
        }]);
        assert_eq!(found(), ["2 c.example:7443", "0 127.0.0.1:1"]);
    }
}
