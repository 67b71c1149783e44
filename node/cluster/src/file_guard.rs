//! Refuses to apply a configuration file that is empty, incomplete or another cluster's.
//!
//! Keys that a file omits have their defaults, so such a file would reset the cluster's settings.

use catalog::Catalog;
use catalog::cluster::membership::NodeSpec;
use catalog::cluster::settings::loosened;
use node_base::config::Outline;
use node_base::config::shared::{self, Shared};

/// Largest number of nodes that a message names.
const NAMED_MAX: usize = 5;

/// Why a file is not applied. The texts list the cluster's nodes, or the loosened settings.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error(
        "the file has no keys, so it would reset all settings; if you want the defaults, add a key with its default value"
    )]
    Empty,
    #[error(
        "the file has no [[node]] section, but the cluster has several nodes ({0}); check that the file is complete, and list the nodes in it"
    )]
    WithoutNodes(String),
    #[error(
        "the file lists none of this cluster's nodes ({0}); check that it belongs to this cluster. To rename a node, restart it with the new file"
    )]
    Foreign(String),
    #[error(
        "the file omits keys whose defaults would loosen the cluster's settings ({0}); add each key to the file, with its current value or with the looser one"
    )]
    Loosens(String),
}

/// The names of the nodes that a file can list.
pub fn member_names(catalog: &Catalog) -> Vec<String> {
    let members = catalog.permanent_members();
    members.map(|node| node.name.clone()).collect()
}

/// Checks a file that lists the nodes `listed` against the cluster's `members`. Without members,
/// as before the first node has registered, only an empty file is refused.
///
/// # Errors
/// The file must not be applied.
pub fn check(outline: Outline, listed: &[&str], members: &[String]) -> Result<(), Error> {
    let is_listed = |name: &String| listed.contains(&name.as_str());
    match outline {
        Outline::Empty => Err(Error::Empty),
        Outline::WithoutNodes if members.len() > 1 => Err(Error::WithoutNodes(names(members))),
        Outline::WithNodes if !members.is_empty() && !members.iter().any(is_listed) => {
            Err(Error::Foreign(names(members)))
        }
        Outline::WithoutNodes | Outline::WithNodes => Ok(()),
    }
}

/// Checks a file like [`check`], and returns those of its `nodes` that the cluster should have.
///
/// # Errors
/// The file must not be applied.
pub fn checked_nodes(
    catalog: &Catalog,
    outline: Outline,
    mut nodes: Vec<NodeSpec>,
) -> Result<Vec<NodeSpec>, Error> {
    let members = member_names(catalog);
    let listed: Vec<&str> = nodes.iter().map(|node| node.name.as_str()).collect();
    check(outline, &listed, &members)?;

    // The default node stands for the only node, so it isn't another one that has yet to join.
    if outline == Outline::WithoutNodes {
        nodes.retain(|node| members.contains(&node.name));
    }
    Ok(nodes)
}

/// Checks that the defaults of the `omitted` keys, which are in `file`, loosen no protection.
///
/// # Errors
/// The file must not be applied.
pub fn check_omitted(catalog: &Catalog, file: &Shared, omitted: &[String]) -> Result<(), Error> {
    let mut defaults = file.clone();
    defaults.retain(|key, _| omitted.contains(key));

    // An invalid value is reported when the file is applied.
    let Ok((reset, _)) = shared::change(catalog.settings(), &defaults) else {
        return Ok(());
    };
    match &loosened(catalog.level(), catalog.settings(), &reset)[..] {
        [] => Ok(()),
        changes => Err(Error::Loosens(changes.join(", "))),
    }
}

fn names(members: &[String]) -> String {
    let named = members[..members.len().min(NAMED_MAX)].join(", ");
    match members.len().saturating_sub(NAMED_MAX) {
        0 => named,
        more => format!("{named} and {more} more"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn result(outline: Outline, listed: &[&str], members: &str) -> Result<(), Error> {
        let members: Vec<String> = members.split_whitespace().map(str::to_owned).collect();
        check(outline, listed, &members)
    }

    #[test]
    fn an_empty_file_is_always_refused() {
        for members in ["", "node-1", "a b c"] {
            let refused = result(Outline::Empty, &["node-1"], members);
            assert_eq!(refused, Err(Error::Empty));
        }
    }

    #[test]
    fn a_file_without_nodes_is_valid_only_for_a_single_node() {
        let check = |members| result(Outline::WithoutNodes, &["node-1"], members);
        assert_eq!([check("node-1"), check("studio")], [Ok(()), Ok(())]);
        let refused = Error::WithoutNodes("node-1, node-2".to_owned());
        assert_eq!(check("node-1 node-2"), Err(refused));
    }

    #[test]
    fn a_file_must_list_one_of_the_nodes() {
        let check = |members| result(Outline::WithNodes, &["x", "renamed"], members);
        assert_eq!([check("x y"), check("")], [Ok(()), Ok(())]);
        let refused = Error::Foreign("a, b, c, d, e and 1 more".to_owned());
        assert_eq!(check("a b c d e f"), Err(refused));
    }
}
