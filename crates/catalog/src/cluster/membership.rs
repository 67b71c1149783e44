//! Pure: cluster membership (tokens, admission, drain, removal) and copies of originals.

use std::sync::Arc;

use protocol::Record;
use protocol::format_level::FormatLevels;
use protocol::id::{BlobHash, NodeId, VideoId};
use protocol::time::{Span, Timestamp};

use super::ca::{CaCommand, HoldsCaKey};
use super::node::{Node, Role};
use super::open_names::OpenNames;
use super::origin::OriginCommand;
use super::pool::Departure;
use crate::Catalog;
use crate::context::Context;
use crate::limits;
use crate::outcome::{Rejection, Reply};
use crate::placement::{MarkDamaged, RetireCopy};
use crate::rejection::Reason;

/// Maximum number of valid join tokens. Below format level 3, used and expired ones count too.
const TOKENS_MAX: usize = 1_000;
/// Expired tokens are deleted after this time.
const TOKEN_KEPT: Span = Span::from_secs(24 * 3600);
/// Maximum length of an address in bytes.
const ADDRESS_MAX_BYTES: usize = 255;

/// Changes to the cluster membership and to the copies of originals. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum ClusterCommand {
    /// Creates a join token.
    CreateToken(CreateToken) = 0,
    /// Admits a machine that has a token.
    AdmitNode(AdmitNode) = 1,
    /// Sets the site, role and address of a node.
    UpdateNode(UpdateNode) = 2,
    /// Stops or resumes assigning work to a node.
    DrainNode(DrainNode) = 3,
    /// Permanently removes a node from the cluster.
    RemoveNode { node: NodeId } = 4,
    /// Records a copy of an original.
    AddCopy(AddCopy) = 5,
    /// Removes the record of a copy.
    DropCopy(DropCopy) = 6,
    /// Revokes a join token that has not been used.
    #[since(3)]
    RevokeToken(BlobHash) = 7,
    /// Removes a node even if it has the only copy of some originals, which are then lost.
    #[since(3)]
    RemoveLostNode(NodeId) = 8,
    /// Flags copies that are damaged or missing on disk.
    #[since(3)]
    MarkDamaged(MarkDamaged) = 9,
    /// Removes the record of a surplus copy.
    #[since(3)]
    RetireCopy(RetireCopy) = 10,
    /// Records whether a node has the CA key.
    #[since(4)]
    HoldsCaKey(HoldsCaKey) = 11,
    /// Starts or continues a rotation of the CA.
    #[since(4)]
    Ca(CaCommand) = 12,
    /// Sets the names under which a machine can join with a join secret.
    #[since(5)]
    OpenNames(OpenNames) = 13,
    /// Moves the origin, or records its outage.
    #[since(6)]
    Origin(OriginCommand) = 14,
}

impl ClusterCommand {
    /// Describes the change for the audit log, before it is applied.
    pub(crate) fn subject(&self, catalog: &Catalog) -> String {
        if !catalog.level.describes_cluster_changes() {
            return String::new();
        }
        let name = |id: NodeId| catalog.node(id).map_or("", |node| node.name.as_str());
        match self {
            Self::CreateToken(token) => {
                format!("created a join token for a {}", token.role.as_str())
            }
            Self::RevokeToken(_) => "revoked a join token".to_owned(),
            Self::OpenNames(open) => open.subject(),
            Self::UpdateNode(update) => match catalog.node(update.node) {
                Some(node) if node.role != update.role => {
                    format!("made {} a {}", node.name, update.role.as_str())
                }
                _ => format!("changed the site or address of {}", name(update.node)),
            },
            Self::DrainNode(drain) if drain.draining => format!("drained {}", name(drain.node)),
            Self::DrainNode(drain) => format!("put {} back into service", name(drain.node)),
            Self::RemoveNode { node } => format!("removed {}", name(*node)),
            Self::RemoveLostNode(node) => format!("removed {} as lost", name(*node)),
            _ => String::new(),
        }
    }
}

/// Creates a single-use join token, identified by the hash of its secret.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct CreateToken {
    pub token: BlobHash,
    pub role: Role,
    pub expires_at: Timestamp,
}

/// Admits a machine with a token and assigns its node id.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct AdmitNode {
    pub token: BlobHash,
    /// Hash of the machine's public key.
    pub key: BlobHash,
    pub name: String,
    pub site: String,
    pub address: String,
    /// The format levels that the machine's binary supports.
    #[since(2)]
    pub levels: FormatLevels,
}

/// Sets a node's site, role and address to the values in `cluster.toml`.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct UpdateNode {
    pub node: NodeId,
    pub site: String,
    pub role: Role,
    pub address: String,
}

/// Stops or resumes assigning work to a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct DrainNode {
    pub node: NodeId,
    pub draining: bool,
}

/// The node has a copy of the original, verified by hashing it on its own disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct AddCopy {
    pub video: VideoId,
    pub blob: BlobHash,
    pub node: NodeId,
}

/// The node no longer needs the copy that it made to render in-place media.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct DropCopy {
    pub video: VideoId,
    pub blob: BlobHash,
    pub node: NodeId,
}

/// A join token, identified by the hash of its secret.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Token {
    pub hash: BlobHash,
    pub role: Role,
    pub expires_at: Timestamp,
    pub used_by: Option<TokenUse>,
    /// The [open name](super::open_names) that this record stands for. It then has no secret.
    #[since(5)]
    pub name: Option<String>,
}

/// Records which machine used a join token, so that the same machine can repeat its request if the
/// reply was lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct TokenUse {
    pub node: NodeId,
    pub key: BlobHash,
}

/// A node as configured in `cluster.toml`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeSpec {
    pub name: String,
    pub site: String,
    pub role: Role,
    pub address: String,
}

/// A difference between `cluster.toml` and the running cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Difference {
    /// The node's site, role or address differs from `cluster.toml`.
    Changed {
        name: String,
        node: NodeId,
        desired: NodeSpec,
        before: Role,
    },
    /// `cluster.toml` lists a machine that has not joined.
    NotJoined { name: String },
    /// A node of the cluster is missing from `cluster.toml`.
    NotInFile { name: String },
}

/// Compares the nodes in `cluster.toml` (`desired`) with the nodes of the cluster.
pub fn differences(catalog: &Catalog, desired: &[NodeSpec]) -> Vec<Difference> {
    let mut found = Vec::new();
    for machine in desired {
        let name = machine.name.clone();
        match catalog
            .permanent_members()
            .find(|node| node.name == machine.name)
        {
            None => found.push(Difference::NotJoined { name }),
            Some(node)
                if node.role != machine.role
                    || node.site != bounded_site(node, &machine.site)
                    || node.address != machine.address =>
            {
                found.push(Difference::Changed {
                    name,
                    node: node.id,
                    desired: machine.clone(),
                    before: node.role,
                });
            }
            Some(_) => {}
        }
    }
    let is_listed = |node: &Node| desired.iter().any(|machine| machine.name == node.name);
    for node in catalog.permanent_members().filter(|node| !is_listed(node)) {
        let name = node.name.clone();
        found.push(Difference::NotInFile { name });
    }
    found
}

/// Truncates `site` the same way as a node record does, so that the two can be compared.
fn bounded_site(node: &Node, site: &str) -> String {
    let mut record = node.clone();
    site.clone_into(&mut record.site);
    record.bound();
    record.site
}

impl Catalog {
    /// All nodes that have not been removed, including pool workers.
    pub fn members(&self) -> impl Iterator<Item = &Node> {
        self.nodes
            .values()
            .map(AsRef::as_ref)
            .filter(|node| node.removed_at.is_none())
    }

    /// The members that are not pool workers.
    pub fn permanent_members(&self) -> impl Iterator<Item = &Node> {
        self.nodes
            .range(..NodeId::FIRST_POOL_WORKER)
            .map(|(_, node)| node.as_ref())
            .filter(|node| node.removed_at.is_none())
    }

    pub fn voters_and_learners(&self) -> impl Iterator<Item = &Arc<Node>> {
        let ids = self.index.voters_and_learners.iter();
        ids.filter_map(|id| self.nodes.get(id))
    }

    pub fn tokens(&self) -> impl Iterator<Item = &Token> {
        self.tokens.values()
    }

    pub(crate) fn change_cluster(
        &mut self,
        context: &mut Context,
        command: ClusterCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            ClusterCommand::CreateToken(command) => self.create_token(context, command),
            ClusterCommand::AdmitNode(command) => self.admit_node(context, command),
            ClusterCommand::UpdateNode(command) => self.update_node(context, command),
            ClusterCommand::DrainNode(command) => self.drain_node(context, command),
            ClusterCommand::RemoveNode { node } => self.remove_node(context, node, false),
            ClusterCommand::RemoveLostNode(node) => self.remove_node(context, node, true),
            ClusterCommand::MarkDamaged(command) => self.mark_damaged(context, &command),
            ClusterCommand::RetireCopy(command) => self.retire_copy(context, &command),
            ClusterCommand::HoldsCaKey(report) => self.report_ca_key(report),
            ClusterCommand::Ca(command) => self.change_ca(context, command),
            ClusterCommand::Origin(command) => self.change_origin(command),
            ClusterCommand::OpenNames(command) => self.open_names(context, command),
            ClusterCommand::AddCopy(command) => self.add_copy(context, command),
            ClusterCommand::DropCopy(command) => self.drop_copy(context, command),
            ClusterCommand::RevokeToken(token) => self.revoke_join_token(token),
        }
    }

    fn create_token(
        &mut self,
        context: &Context,
        command: CreateToken,
    ) -> Result<Reply, Rejection> {
        let CreateToken {
            token: hash,
            role,
            expires_at,
        } = command;
        self.tokens
            .retain(|_, token| token.expires_at + TOKEN_KEPT > context.at);
        let mut counted = self.tokens().filter(|token| token.name.is_none()).count();
        if self.level.manages_join_tokens() && counted >= TOKENS_MAX {
            // Expired tokens are kept only for a clearer error message, so make room.
            self.tokens.retain(|_, token| token.expires_at > context.at);
            counted = self
                .tokens()
                .filter(|token| token.used_by.is_none() && token.name.is_none())
                .count();
        }
        limits::at_most(
            "the number of join tokens",
            counted as u64 + 1,
            TOKENS_MAX as u64,
        )?;
        if self.tokens.contains_key(&hash) {
            return Ok(Reply::Already);
        }
        let token = Token {
            hash,
            role,
            expires_at,
            used_by: None,
            name: None,
        };
        self.tokens.insert(hash, token);
        Ok(Reply::Done)
    }

    fn revoke_join_token(&mut self, hash: BlobHash) -> Result<Reply, Rejection> {
        let token = self
            .tokens
            .get(&hash)
            .ok_or_else(|| Rejection::not_found("such join token"))?;
        if let Some(used) = token.used_by {
            return Err(Rejection::wrong_state(
                "the join token",
                format!(
                    "already used by node {}; remove that node with `reelmesh nodes rm` instead",
                    used.node
                ),
            ));
        }
        self.tokens.remove(&hash);
        Ok(Reply::Done)
    }

    fn admit_node(
        &mut self,
        context: &mut Context,
        command: AdmitNode,
    ) -> Result<Reply, Rejection> {
        let AdmitNode {
            token,
            key,
            name,
            site,
            address,
            levels,
        } = command;

        let known = self.tokens.get(&token).ok_or(Reason::UnknownJoinToken)?;
        if let Some(used) = known.used_by {
            return if used.key == key {
                Ok(Reply::NodeAdmitted {
                    node: used.node,
                    role: known.role,
                })
            } else {
                Err(Reason::JoinTokenUsed.into())
            };
        }
        if known.expires_at <= context.at {
            return Err(Reason::JoinTokenExpired.into());
        }
        let role = known.role;
        let joined_by_secret = known.name.is_some();
        self.check_levels(levels)?;
        check_address(&address)?;
        self.check_name(&name, None)?;
        self.check_joining_worker(&name, role)?;
        self.check_room_for_node()?;
        // Records of removed nodes are kept, so node ids are never reused.
        let last = self.nodes.range(..NodeId::FIRST_POOL_WORKER).next_back();
        let last = last.map_or(0, |(id, _)| id.0);
        let node = NodeId(last + 1);
        if let Some(token) = self.tokens.get_mut(&token) {
            token.used_by = Some(TokenUse { node, key });
        }
        let mut record = Node::admitted(node, role, context.at);
        record.name = name;
        record.site = site;
        record.address = address;
        record.joined_by_secret = joined_by_secret;
        record.bound();
        self.put_node(context, record);
        Ok(Reply::NodeAdmitted { node, role })
    }

    fn update_node(
        &mut self,
        context: &mut Context,
        command: UpdateNode,
    ) -> Result<Reply, Rejection> {
        let before = self.permanent_member_or_refuse(command.node)?;
        check_address(&command.address)?;
        let mut after = before.clone();
        after.site = command.site;
        after.role = command.role;
        after.address = command.address;
        after.bound();
        if after == before {
            return Ok(Reply::Already);
        }
        let is_voter = |node: &Node| node.role == Role::Voter;
        if is_voter(&before)
            && !is_voter(&after)
            && self.members().filter(|n| is_voter(n)).count() == 1
        {
            return Err(Rejection::wrong_state(
                format!("node {}", before.name),
                "the last voter; make another node a voter first",
            ));
        }
        self.put_node(context, after);
        Ok(Reply::Done)
    }

    fn drain_node(
        &mut self,
        context: &mut Context,
        command: DrainNode,
    ) -> Result<Reply, Rejection> {
        let mut node = self.member_or_refuse(command.node)?;
        if node.draining == command.draining {
            return Ok(Reply::Already);
        }
        node.draining = command.draining;
        self.put_node(context, node);
        Ok(Reply::Done)
    }

    fn remove_node(
        &mut self,
        context: &mut Context,
        id: NodeId,
        is_lost: bool,
    ) -> Result<Reply, Rejection> {
        if self.pool_worker(id).is_some() || self.was_removed_from_pool(id) {
            return Ok(self.remove_worker(context, id, Departure::Left));
        }
        let Some(node) = self.nodes.get(&id) else {
            return Err(not_found(id));
        };
        if node.removed_at.is_some() {
            return Ok(Reply::Already);
        }
        self.check_removal(id, is_lost)?;
        let mut node = (**node).clone();
        node.removed_at = Some(context.at);
        self.close_name(&node.name);
        self.clear_all_strikes(node.id);
        self.unmount_all(node.id);
        self.unmount_archives(node.id);
        self.forget_deletions_on(node.id);
        node.draining = true;
        self.put_node(context, node);
        self.remove_copies_on(context, id);
        Ok(Reply::Done)
    }

    /// Rejects a name that another permanent member uses; `except` is the node to be renamed.
    pub(crate) fn check_name(&self, name: &str, except: Option<NodeId>) -> Result<(), Rejection> {
        if name.is_empty() {
            return Err(Reason::Empty("the node name".to_owned()).into());
        }
        match self
            .permanent_members()
            .find(|node| node.name == name && Some(node.id) != except)
        {
            None => Ok(()),
            Some(other) => Err(Rejection::wrong_state(
                format!("the name {name:?}"),
                format!(
                    "already taken by node {}; give this machine another name, or remove that node with `reelmesh nodes rm {name}`",
                    other.id
                ),
            )),
        }
    }

    pub(crate) fn member_or_refuse(&self, id: NodeId) -> Result<Node, Rejection> {
        match self.nodes.get(&id) {
            Some(node) if node.removed_at.is_none() => Ok((**node).clone()),
            _ => Err(not_found(id)),
        }
    }

    pub(crate) fn permanent_member_or_refuse(&self, id: NodeId) -> Result<Node, Rejection> {
        let node = self.member_or_refuse(id)?;
        if id.is_pool_worker() {
            return Err(Rejection::wrong_state(
                node.name,
                "a pool worker, which only renders",
            ));
        }
        Ok(node)
    }
}

fn not_found(id: NodeId) -> Rejection {
    Rejection::not_found(format!("node {id} in the cluster"))
}

fn check_address(address: &str) -> Result<(), Rejection> {
    limits::at_most(
        "the length of the address in bytes",
        address.len() as u64,
        ADDRESS_MAX_BYTES as u64,
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant;
    use crate::{Command, Stamp};
    use protocol::format_level::FormatLevel;

    struct World {
        catalog: Catalog,
        index: u64,
    }

    impl World {
        fn at(&mut self, millis: i64, command: ClusterCommand) -> Result<Reply, Rejection> {
            self.index += 1;
            let stamp = Stamp::new(self.index, Timestamp::from_millis(millis));
            let reply = self.catalog.apply(stamp, Command::Cluster(command)).reply;
            assert_eq!(invariant::check(&self.catalog), Vec::new());
            reply
        }
    }

    fn world() -> World {
        let mut catalog = Catalog::default();
        let mut founder = Node::admitted(NodeId(1), Role::Voter, Timestamp::default());
        founder.name = "a".to_owned();
        catalog.load_node(founder);
        World { catalog, index: 0 }
    }

    fn token(number: u8) -> BlobHash {
        BlobHash::of(&[number])
    }

    fn create(number: u8, role: Role) -> ClusterCommand {
        ClusterCommand::CreateToken(CreateToken {
            token: token(number),
            role,
            expires_at: Timestamp::from_millis(1000),
        })
    }

    fn admit(number: u8, key: u8, name: &str) -> ClusterCommand {
        ClusterCommand::AdmitNode(AdmitNode {
            token: token(number),
            key: BlobHash::of(&[100, key]),
            name: name.to_owned(),
            site: "here".to_owned(),
            address: "127.0.0.1:1".to_owned(),
            levels: FormatLevels::default(),
        })
    }

    fn text(reply: Result<Reply, Rejection>) -> String {
        reply.expect_err("refused").to_string()
    }

    #[test]
    fn the_audit_log_names_the_node_from_format_level_4() {
        for (level, subject) in [(FormatLevel::THIRD, ""), (FormatLevel::FOURTH, "removed a")] {
            let mut catalog = Catalog::at_level(level);
            let mut node = Node::admitted(NodeId(1), Role::Voter, Timestamp::default());
            node.name = "a".to_owned();
            catalog.load_node(node);
            let remove = ClusterCommand::RemoveNode { node: NodeId(1) };
            assert_eq!(remove.subject(&catalog), subject);
        }
    }

    #[test]
    fn a_join_token_admits_one_machine() {
        let mut world = world();
        world.at(1, create(1, Role::Voter)).expect("made");
        let admitted = Ok(Reply::NodeAdmitted {
            node: NodeId(2),
            role: Role::Voter,
        });
        assert_eq!(world.at(2, admit(1, 1, "b")), admitted);
        assert_eq!(world.at(3, admit(1, 1, "b")), admitted, "it asks again");
        assert!(text(world.at(4, admit(1, 2, "c"))).contains("used"));
        assert!(text(world.at(5, admit(9, 2, "c"))).contains("tokens create"));
        world.at(6, create(2, Role::Worker)).expect("made");
        assert!(text(world.at(7, admit(2, 2, "b"))).contains("taken by node 2"));
        assert!(text(world.at(2000, admit(2, 2, "c"))).contains("expired"));
    }

    #[test]
    fn only_valid_join_tokens_count_towards_the_limit_from_level_3() {
        let numbered = |number: usize, expires_ms| {
            ClusterCommand::CreateToken(CreateToken {
                token: BlobHash::of(&number.to_be_bytes()),
                role: Role::Worker,
                expires_at: Timestamp::from_millis(expires_ms),
            })
        };
        for level in [FormatLevel::SECOND, FormatLevel::THIRD] {
            let mut world = world();
            world.at(1, create(1, Role::Worker)).expect("made");
            world.at(1, admit(1, 1, "b")).expect("admitted");
            world.catalog.level.0 = level;
            for number in 1..TOKENS_MAX {
                let stamp = Stamp::new(1, Timestamp::from_millis(1));
                let made = world
                    .catalog
                    .apply(stamp, Command::Cluster(numbered(number, 1000)));
                made.reply.expect("there is room");
            }
            let is_new = level == FormatLevel::THIRD;
            let beside_used = world.at(2, numbered(TOKENS_MAX, 1000));
            assert_eq!(beside_used.is_ok(), is_new);
            let full = world.at(3, numbered(TOKENS_MAX + 1, 5000));
            assert!(matches!(full, Err(Rejection::Limit { .. })));
            let after_expiry = world.at(1000, numbered(TOKENS_MAX + 1, 5000));
            assert_eq!(after_expiry.is_ok(), is_new);
        }
    }

    #[test]
    fn a_join_token_can_be_revoked_until_it_is_used() {
        let mut world = world();
        let revoke = |number| ClusterCommand::RevokeToken(token(number));
        world.at(1, create(1, Role::Worker)).expect("made");
        assert_eq!(world.at(2, revoke(1)), Ok(Reply::Done));
        assert!(text(world.at(3, admit(1, 1, "b"))).contains("does not recognise"));
        world.at(4, create(2, Role::Worker)).expect("made");
        world.at(5, admit(2, 1, "b")).expect("admitted");
        assert!(text(world.at(6, revoke(2))).contains("used by node 2"));
    }

    #[test]
    fn node_ids_are_never_reused() {
        let mut world = world();
        for (number, name) in [(1, "b"), (2, "b"), (3, "b")] {
            world.at(1, create(number, Role::Learner)).expect("made");
            let admitted = world.at(2, admit(number, number, name));
            let node = NodeId(u64::from(number) + 1);
            assert_eq!(
                admitted,
                Ok(Reply::NodeAdmitted {
                    node,
                    role: Role::Learner
                })
            );
            world
                .at(3, ClusterCommand::RemoveNode { node })
                .expect("removed");
        }
        assert_eq!(world.catalog.members().count(), 1);
    }

    #[test]
    fn the_last_voter_cannot_be_removed() {
        let mut world = world();
        let node = NodeId(1);
        let update = ClusterCommand::UpdateNode(UpdateNode {
            node,
            site: String::new(),
            role: Role::Learner,
            address: String::new(),
        });
        assert!(text(world.at(1, update)).contains("last voter"));
        assert!(text(world.at(1, ClusterCommand::RemoveNode { node })).contains("last voter"));
    }

    #[test]
    fn differences_match_nodes_by_name() {
        let mut world = world();
        world.at(1, create(1, Role::Learner)).expect("made");
        world.at(2, admit(1, 1, "b")).expect("admitted");
        let desired = |name: &str, role| NodeSpec {
            name: name.to_owned(),
            site: "here".to_owned(),
            role,
            address: "127.0.0.1:1".to_owned(),
        };
        let file = [desired("b", Role::Voter), desired("c", Role::Voter)];
        let found = differences(&world.catalog, &file);
        assert!(matches!(
            &found[..],
            [
                Difference::Changed { node: NodeId(2), before: Role::Learner, .. },
                Difference::NotJoined { name: c },
                Difference::NotInFile { name: a },
            ] if c == "c" && a == "a"
        ));
    }
}
