//! Pure: the *open names*, under which a machine can join with a join secret (format level 5).
//!
//! An open name is stored as a join token without a secret. So it admits one machine, and a restore
//! or a CA rotation revokes it. The catalogue contains nothing that depends on a join secret.

use std::collections::{BTreeMap, BTreeSet};

use protocol::Record;
use protocol::id::BlobHash;
use protocol::time::{Span, Timestamp};

use super::membership::{NodeSpec, Token};
use super::node::{Node, Role};
use crate::Catalog;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply};

/// How long a voter's name stays open. A voter gets the CA key.
const VOTER_OPEN_FOR: Span = Span::from_secs(3600);
/// Other names don't expire in practice.
const OTHERS_OPEN_FOR: Span = Span::from_secs(100 * 365 * 86_400);

/// Opens the names in `nodes`, and closes all others.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct OpenNames {
    pub nodes: BTreeMap<String, Role>,
    /// The name of a removed node opens only if it is listed here too.
    pub readmit: BTreeSet<String>,
}

impl OpenNames {
    /// Describes the change for the audit log.
    pub(super) fn subject(&self) -> String {
        if self.readmit.is_empty() {
            return "updated the list of nodes that can join".to_owned();
        }
        let names: Vec<&str> = self.readmit.iter().map(String::as_str).collect();
        format!("readmitted {}", names.join(", "))
    }
}

/// Why a machine can't join under a name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Closed {
    Taken,
    Removed,
    /// The name isn't listed, or is listed with another role.
    Unlisted,
    Expired,
}

/// The hash of the token that stands for `name` in `role`. The hashed text is longer than a token's
/// 32-byte secret, so no request with a token can match it.
pub fn token_hash(name: &str, role: Role) -> BlobHash {
    let text = format!(
        "reelmesh open name for a join secret: {} {name}",
        role.as_str()
    );
    BlobHash::of(text.as_bytes())
}

impl Catalog {
    /// The command that opens the names in `desired` which haven't joined; `None` if there is nothing
    /// to open or to close.
    pub fn names_to_open(&self, desired: &[NodeSpec], readmit: &[String]) -> Option<OpenNames> {
        let mut command = OpenNames::default();
        for spec in desired
            .iter()
            .filter(|spec| !self.has_member_named(&spec.name))
        {
            command.nodes.insert(spec.name.clone(), spec.role);
            if readmit.contains(&spec.name) {
                command.readmit.insert(spec.name.clone());
            }
        }

        let is_needed = !command.nodes.is_empty() || self.tokens().any(is_unused_name);
        is_needed.then_some(command)
    }

    /// Whether `name` belonged to a removed node, and isn't open again at `now`.
    pub fn needs_readmission(&self, name: &str, now: Timestamp) -> bool {
        let is_open = |token: &Token| {
            token.name.as_deref() == Some(name) && token.used_by.is_none() && token.expires_at > now
        };
        let was_removed = self
            .nodes()
            .any(|node| node.removed_at.is_some() && node.name == name);
        was_removed && !self.tokens().any(is_open)
    }

    /// Checks whether the machine whose public key has the hash `key` can join as `name` in `role`.
    pub fn check_open_name(
        &self,
        name: &str,
        role: Role,
        key: BlobHash,
        now: Timestamp,
    ) -> Result<(), Closed> {
        let token = self.tokens.get(&token_hash(name, role));
        match token {
            // The machine repeats a request whose response was lost.
            Some(token) if token.used_by.is_some_and(|used| used.key == key) => Ok(()),
            _ if self.has_member_named(name) => Err(Closed::Taken),
            _ if self.needs_readmission(name, now) => Err(Closed::Removed),
            Some(token) if token.expires_at <= now => Err(Closed::Expired),
            Some(token) if token.used_by.is_none() => Ok(()),
            _ => Err(Closed::Unlisted),
        }
    }

    /// Refuses a worker that joins under the name of a listed voter or learner, because the next
    /// `apply` would promote it.
    pub(super) fn check_joining_worker(&self, name: &str, role: Role) -> Result<(), Rejection> {
        let name = bounded(name);
        let is_reserved =
            self.is_listed(&name, Role::Voter) || self.is_listed(&name, Role::Learner);
        if is_reserved && self.guards_name_of(role) {
            return Err(Rejection::Denied(format!(
                "the name {name} is listed for a voter or learner, but the join token is for a worker; use another name, or a token for the listed role"
            )));
        }
        Ok(())
    }

    /// Lets a worker take only a name that is listed for a worker. Any other name could be listed
    /// for a voter, now or later.
    pub(super) fn check_worker_rename(&self, known: &Node, name: &str) -> Result<(), Rejection> {
        let name = bounded(name);
        if name != known.name
            && self.guards_name_of(known.role)
            && !self.is_listed(&name, Role::Worker)
        {
            return Err(Rejection::Denied(format!(
                "the worker {} can't change its name to {name}; list that name as a worker in cluster.toml, and run `reelmesh apply` first",
                known.name
            )));
        }
        Ok(())
    }

    /// Until the cluster has users, a worker that joined with a token can manage it anyway.
    fn guards_name_of(&self, role: Role) -> bool {
        role == Role::Worker && self.has_users() && self.level.guards_worker_names()
    }

    fn is_listed(&self, name: &str, role: Role) -> bool {
        self.tokens
            .get(&token_hash(name, role))
            .is_some_and(is_unused_name)
    }

    pub(super) fn open_names(
        &mut self,
        context: &Context,
        command: OpenNames,
    ) -> Result<Reply, Rejection> {
        let OpenNames { mut nodes, readmit } = command;
        limits::at_most(
            "the number of nodes",
            count(nodes.len()),
            count(limits::NODES_MAX),
        )?;
        nodes.retain(|name, _| {
            let is_allowed = readmit.contains(name) || !self.needs_readmission(name, context.at);
            is_allowed && !self.has_member_named(name)
        });

        self.tokens.retain(|_, token| !is_unused_name(token));
        for (name, role) in nodes {
            let open_for = match role {
                Role::Voter => VOTER_OPEN_FOR,
                Role::Learner | Role::Worker => OTHERS_OPEN_FOR,
            };
            let token = Token {
                hash: token_hash(&name, role),
                role,
                expires_at: context.at + open_for,
                used_by: None,
                name: Some(name),
            };
            self.tokens.insert(token.hash, token);
        }
        Ok(Reply::Done)
    }

    /// Closes the name of a removed node. It can still be open if the node joined with a token.
    pub(super) fn close_name(&mut self, name: &str) {
        self.tokens
            .retain(|_, token| token.name.as_deref() != Some(name));
    }

    fn has_member_named(&self, name: &str) -> bool {
        self.permanent_members().any(|node| node.name == name)
    }
}

const fn is_unused_name(token: &Token) -> bool {
    token.name.is_some() && token.used_by.is_none()
}

/// The name as a node's record stores it.
fn bounded(name: &str) -> String {
    let mut name = name.to_owned();
    limits::cut(&mut name, protocol::cluster::NAME_MAX_BYTES);
    name
}

#[cfg(test)]
mod tests {
    use protocol::format_level::{FormatLevel, FormatLevels};
    use protocol::id::NodeId;

    use super::*;
    use crate::access::users::{CreateUser, UserCommand};
    use crate::cluster::membership::{AdmitNode, ClusterCommand, CreateToken};
    use crate::{Command, Request, Stamp};

    const HOUR_MS: i64 = 3_600_000;

    struct World {
        catalog: Catalog,
        now: Timestamp,
    }

    impl World {
        fn new() -> Self {
            let now = Timestamp::from_millis(0);
            let mut catalog = Catalog::at_level(FormatLevel::NEWEST);
            catalog.load_node(Node {
                name: "a".to_owned(),
                ..Node::admitted(NodeId(1), Role::Voter, now)
            });
            Self { catalog, now }
        }

        fn apply(&mut self, command: ClusterCommand) {
            let outcome = self
                .catalog
                .apply(Stamp::new(1, self.now), Command::Cluster(command));
            outcome.reply.unwrap();
        }

        fn open(&mut self, nodes: &[(&str, Role)], readmit: &[&str]) {
            self.apply(ClusterCommand::OpenNames(OpenNames {
                nodes: nodes
                    .iter()
                    .map(|&(name, role)| (name.to_owned(), role))
                    .collect(),
                readmit: readmit.iter().map(|&name| name.to_owned()).collect(),
            }));
        }

        fn admit(&mut self, name: &str, token: BlobHash) {
            self.apply(ClusterCommand::AdmitNode(AdmitNode {
                token,
                key: BlobHash::of(b"admitted"),
                name: name.to_owned(),
                site: String::new(),
                address: String::new(),
                levels: FormatLevels::OWN,
            }));
        }

        fn check(&self, name: &str, role: Role) -> Result<(), Closed> {
            self.catalog
                .check_open_name(name, role, BlobHash::of(b"new"), self.now)
        }
    }

    #[test]
    fn a_listed_name_admits_one_machine_in_its_role() {
        let mut world = World::new();
        world.open(&[("a", Role::Voter), ("b", Role::Voter)], &[]);
        assert_eq!(world.check("a", Role::Voter), Err(Closed::Taken));
        assert_eq!(world.check("b", Role::Worker), Err(Closed::Unlisted));
        assert_eq!(world.check("c", Role::Voter), Err(Closed::Unlisted));
        assert_eq!(world.check("b", Role::Voter), Ok(()));

        world.admit("b", token_hash("b", Role::Voter));
        world.open(&[("b", Role::Voter)], &["b"]);
        assert_eq!(world.check("b", Role::Voter), Err(Closed::Taken));
        let key = BlobHash::of(b"admitted");
        assert_eq!(
            world
                .catalog
                .check_open_name("b", Role::Voter, key, world.now),
            Ok(())
        );
    }

    #[test]
    fn a_worker_can_neither_take_a_voters_name_nor_create_a_token() {
        let mut world = World::new();
        world.open(&[("b", Role::Voter), ("w", Role::Worker)], &[]);
        world.admit("w", token_hash("w", Role::Worker));

        for (name, is_accepted) in [("w", true), ("b", false)] {
            let node = Node {
                name: name.to_owned(),
                ..Node::admitted(NodeId(2), Role::Voter, world.now)
            };
            let outcome = world.catalog.apply(
                Stamp::new(1, world.now),
                Command::AnnounceNode {
                    node: Box::new(node),
                },
            );
            assert_eq!(outcome.reply.is_ok(), is_accepted, "{name}");
        }

        let request = Request {
            id: None,
            once: None,
            by: None,
            command: Command::Cluster(ClusterCommand::CreateToken(CreateToken {
                token: BlobHash::of(b"token"),
                role: Role::Voter,
                expires_at: Timestamp::from_millis(HOUR_MS),
            })),
        };
        assert!(!world.catalog.can_propose(NodeId(2), &request));
    }

    #[test]
    fn a_worker_with_a_token_takes_only_a_workers_name() {
        let mut world = World::new();
        let stamp = Stamp::new(1, world.now);
        let admin = Command::Users(UserCommand::CreateUser(CreateUser {
            name: "anna".to_owned(),
            is_admin: true,
            ..Default::default()
        }));
        world.catalog.apply(stamp, admin).reply.unwrap();
        world.open(&[("b", Role::Voter), ("w2", Role::Worker)], &[]);
        assert!(
            world
                .catalog
                .check_joining_worker("b", Role::Worker)
                .is_err()
        );

        let token = BlobHash::of(b"token");
        world.apply(ClusterCommand::CreateToken(CreateToken {
            token,
            role: Role::Worker,
            expires_at: Timestamp::from_millis(HOUR_MS),
        }));
        world.admit("w", token);

        for (name, is_accepted) in [("w", true), ("b", false), ("unlisted", false), ("w2", true)] {
            let node = Box::new(Node {
                name: name.to_owned(),
                ..Node::admitted(NodeId(2), Role::Worker, world.now)
            });
            let outcome = world.catalog.apply(stamp, Command::AnnounceNode { node });
            assert_eq!(outcome.reply.is_ok(), is_accepted, "{name}");
        }
    }

    #[test]
    fn a_name_closes_when_it_expires_is_unlisted_or_is_restored() {
        let mut world = World::new();
        world.open(&[("b", Role::Voter), ("w", Role::Worker)], &[]);
        world.now = Timestamp::from_millis(HOUR_MS);
        assert_eq!(world.check("b", Role::Voter), Err(Closed::Expired));
        assert_eq!(world.check("w", Role::Worker), Ok(()));

        world.open(&[("b", Role::Voter)], &[]);
        assert_eq!(world.check("b", Role::Voter), Ok(()));
        assert_eq!(world.check("w", Role::Worker), Err(Closed::Unlisted));

        world.catalog = world.catalog.for_new_cluster();
        assert_eq!(world.check("b", Role::Voter), Err(Closed::Unlisted));
    }

    #[test]
    fn a_removed_name_needs_readmission_however_its_node_joined() {
        let role = Role::Worker;
        let ordinary = BlobHash::of(b"token");
        for token in [ordinary, token_hash("w", role)] {
            let mut world = World::new();
            world.open(&[("w", role)], &[]);
            world.apply(ClusterCommand::CreateToken(CreateToken {
                token: ordinary,
                role,
                expires_at: Timestamp::from_millis(HOUR_MS),
            }));
            world.admit("w", token);
            world.apply(ClusterCommand::RemoveNode { node: NodeId(2) });

            world.open(&[("w", role)], &[]);
            assert_eq!(world.check("w", role), Err(Closed::Removed));

            world.open(&[("w", role)], &["w"]);
            world.open(&[("w", role)], &[]);
            assert_eq!(world.check("w", role), Ok(()));
        }
    }
}
