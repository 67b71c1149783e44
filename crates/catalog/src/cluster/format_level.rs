//! Pure: the cluster's format level, which selects record encodings and `apply` rules.
//!
//! Nodes that run different versions must compute the same catalogue. A rule that differs from the
//! previous release therefore checks [`Catalog::level`], never the version of the binary.

use std::collections::BTreeSet;

use protocol::Record;
use protocol::format_level::{FormatLevel, FormatLevels};
use protocol::id::NodeId;
use protocol::time::Timestamp;

use super::node::{Node, Role};
use crate::Catalog;
use crate::context::Context;
use crate::legacy::rules::LevelRules;
use crate::outcome::{Effect, Rejection, Reply};
use crate::rejection::Reason;

/// Raises the cluster's format level by one, or a new cluster's to the one at which it starts.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct RaiseLevel {
    pub to: FormatLevel,
    /// Nodes that have promised to support the new format level from now on.
    pub nodes: BTreeSet<NodeId>,
}

impl Catalog {
    /// The cluster's format level.
    pub fn level(&self) -> FormatLevel {
        self.level.0
    }

    /// An empty catalogue at format level `level`.
    pub fn at_level(level: FormatLevel) -> Self {
        Self {
            level: LevelRules(level),
            ..Self::default()
        }
    }

    /// Permanent members that have not announced support for format level `level`.
    pub fn members_without_level(&self, level: FormatLevel) -> impl Iterator<Item = &Node> {
        self.permanent_members()
            .filter(move |node| !node.version().levels.contains(level))
    }

    /// The members that must always support the next format level before it begins.
    fn required_for_next_level(&self) -> impl Iterator<Item = &Node> {
        let is_optional = self.level.upgrades_without_workers();
        self.permanent_members()
            .filter(move |node| !is_optional || node.role != Role::Worker)
    }

    /// Time since which all required members have announced support for `level`; `None` if some
    /// have not.
    pub fn supports_since(&self, level: FormatLevel) -> Option<Timestamp> {
        let supports = |node: &Node| node.version().levels.contains(level);
        if !self.required_for_next_level().all(supports) {
            return None;
        }
        self.required_for_next_level()
            .map(|node| node.announced_at)
            .max()
    }

    pub(crate) fn raise_level(
        &mut self,
        context: &mut Context,
        command: &RaiseLevel,
    ) -> Result<Reply, Rejection> {
        let RaiseLevel { to, nodes } = command;
        if *to <= self.level() {
            return Ok(Reply::Already);
        }
        let refused = |state: String| Rejection::wrong_state(format!("format level {to}"), state);
        let is_new = self.level() == FormatLevel::default()
            && self.nodes.is_empty()
            && to.starts_new_clusters();
        if *to != self.level.next() && !is_new {
            return Err(refused(
                "not the next one; format levels can't be skipped".to_owned(),
            ));
        }
        // A node may have joined after the promises were collected.
        let missing = self
            .required_for_next_level()
            .find(|node| !nodes.contains(&node.id));
        if let Some(node) = missing {
            return Err(refused(format!(
                "not confirmed by node {} yet; try again in a moment",
                node.name
            )));
        }

        self.level = LevelRules(*to);
        self.migrate(context);

        let members: Vec<NodeId> = self.members().map(|node| node.id).collect();
        for node in members {
            context.wake(Effect::NodeChanged(node));
        }
        Ok(Reply::Done)
    }

    /// Refuses a node whose binary does not support the cluster's format level.
    pub(crate) fn check_levels(&self, levels: FormatLevels) -> Result<(), Rejection> {
        let level = self.level();
        if levels.contains(level) {
            return Ok(());
        }
        Err(Reason::UnsupportedLevel { levels, level }.into())
    }
}

#[cfg(test)]
mod tests {

    use super::*;
    use crate::{Command, Stamp};

    fn raise(catalog: &mut Catalog, to: u8, nodes: &[u64]) -> Result<Reply, Rejection> {
        let stamp = Stamp::new(1, Timestamp::default());
        let command = Command::RaiseLevel(RaiseLevel {
            to: FormatLevel::new(to),
            nodes: nodes.iter().copied().map(NodeId).collect(),
        });
        catalog.apply(stamp, command).reply
    }

    #[test]
    fn workers_need_not_promise_from_level_3() {
        for level in [FormatLevel::SECOND, FormatLevel::THIRD] {
            let mut catalog = Catalog::at_level(level);
            for (id, role, newest) in [(1, Role::Voter, 4), (2, Role::Worker, level.number())] {
                catalog.load_node(Node {
                    version: format!("1.0.0 (levels 1-{newest})"),
                    ..Node::admitted(NodeId(id), role, Timestamp::default())
                });
            }
            let is_possible = level == FormatLevel::THIRD;
            assert_eq!(catalog.supports_since(level.next()).is_some(), is_possible);
            let to = level.next().number();
            assert!(raise(&mut catalog, to, &[2]).is_err());
            assert_eq!(raise(&mut catalog, to, &[1]).is_ok(), is_possible);
        }
    }

    #[test]
    fn the_level_rises_by_one_once_all_members_have_promised() {
        let mut catalog = Catalog::default();
        for id in [1, 2] {
            let mut node = Node::admitted(NodeId(id), Role::Voter, Timestamp::default());
            node.name = format!("n{id}");
            catalog.load_node(node);
        }
        assert!(raise(&mut catalog, 3, &[1, 2]).is_err());
        let missing = raise(&mut catalog, 2, &[1]).expect_err("refused");
        assert!(missing.to_string().contains("node n2"), "{missing}");
        assert_eq!(catalog.level(), FormatLevel::FIRST);
        assert_eq!(raise(&mut catalog, 2, &[1, 2, 9]), Ok(Reply::Done));
        assert_eq!(raise(&mut catalog, 2, &[]), Ok(Reply::Already));
        assert_eq!(catalog.level(), FormatLevel::new(2));
        assert_eq!(Catalog::from_records(catalog.records()), catalog);
    }
}
