//! Creates or loads the node's identity, and joins a cluster with a token or a join secret.

use std::convert::Infallible;
use std::fmt;
use std::path::Path;
use std::str::FromStr;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use anyhow::Context;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::cluster::membership::ClusterCommand;
use catalog::cluster::open_names::OpenNames;
use coordinator::raft;
use node_base::authority::Identity;
use node_base::config::{self, Config};
use node_base::runtime::now;
use node_cluster::membership::join::Machine;
use node_cluster::membership::secret_join;
use node_storage::archive::marker;
use node_storage::origin::Origin;
use protocol::cluster::join::Token;
use protocol::format_level::FormatLevel;
use protocol::id::{ClusterId, NodeId};
use tracing::{info, warn};
use transport::Threads;

use super::data_folder::DataFolder;
use super::{announce, contacts, environment, keys};

/// How long a first start waits for the origin.
const ORIGIN_TIMEOUT: Duration = Duration::from_secs(10);

/// Marker file beside the keys, from `cluster init` until the first node has opened the other names.
const NEW_CLUSTER: &str = "new-cluster";

/// A join token as given by the user. It is parsed only if the machine has to join: a node that has
/// joined starts with any token, even an invalid one.
#[derive(Clone)]
pub(crate) struct JoinToken(String);

impl FromStr for JoinToken {
    type Err = Infallible;

    fn from_str(text: &str) -> Result<Self, Infallible> {
        Ok(Self(text.to_owned()))
    }
}

impl fmt::Debug for JoinToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JoinToken")
    }
}

/// Loads this node's identity from the data folder. If there is none, joins the cluster with the
/// token or the join secret. Without either, creates a new identity if the configuration has only
/// one node, and no cluster uses its origin or its archives.
pub(super) async fn identify(
    config: &Config,
    node: &config::Node,
    folder: &DataFolder,
    token: Option<&JoinToken>,
) -> anyhow::Result<Identity> {
    let data_dir = folder.path();
    let tls = data_dir.join("tls");
    if let Some(identity) = Box::pin(keys::load_or_repair(data_dir)).await? {
        return Ok(identity);
    }
    if let Some(token) = token {
        return join(node, folder, &token.0.parse()?).await;
    }
    if let Some(secret_file) = config.cluster.join_secret_path() {
        return Box::pin(join_with_secret(config, node, folder, &secret_file)).await;
    }
    if config.nodes.len() > 1 {
        anyhow::bail!(
            "the configuration lists {} nodes, but {} does not belong to a cluster yet: run `reelmesh cluster init` on the first node, then start each of the others with REELMESH_JOIN_TOKEN set to a token from `reelmesh tokens create`, or give all nodes a join secret (cluster.join_secret_file)",
            config.nodes.len(),
            data_dir.display()
        );
    }
    Box::pin(check_storage_is_unused(config, data_dir)).await?;
    Identity::open(&tls).context("cannot create this node's keys")
}

/// Refuses storage with a cluster's marker, because the data folder is then probably a bare mount
/// point. A new cluster has no users, so it would serve that cluster's files to any client.
pub(super) async fn check_storage_is_unused(
    config: &Config,
    data_dir: &Path,
) -> anyhow::Result<()> {
    check_origin_is_unused(config, data_dir).await?;

    for section in config
        .nodes
        .iter()
        .flat_map(|node| config.archives_on(node))
    {
        let name = &section.name;
        let store = Origin::for_archive(&section, None, &environment)
            .with_context(|| format!("cannot open the archive {name:?}"))?;

        match tokio::time::timeout(ORIGIN_TIMEOUT, marker::owner(&store)).await {
            Ok(Ok(None)) => {}
            Ok(Ok(Some(cluster))) => anyhow::bail!(
                "the data folder {} does not belong to a cluster, but the archive {name:?} is used by cluster {cluster}, so no new cluster was created. If the data folder's disk is not mounted, mount it. If its data is lost, restore a backup with `reelmesh restore`. To start with an empty library, run `reelmesh cluster init`",
                data_dir.display()
            ),
            _ => warn!(
                archive = name,
                "an archive is unavailable; creating a new cluster without checking it"
            ),
        }
    }
    Ok(())
}

/// An unreachable origin passes: the node checks it again before it changes anything there.
async fn check_origin_is_unused(config: &Config, data_dir: &Path) -> anyhow::Result<()> {
    let origin = Origin::from_section(&config.origin, data_dir, &environment);
    let origin = origin.context("cannot open the origin")?;
    let Ok(Ok(clusters)) = tokio::time::timeout(ORIGIN_TIMEOUT, origin.clusters()).await else {
        warn!("the origin is unavailable; creating a new cluster without checking it");
        return Ok(());
    };
    if let Some(cluster) = clusters.first() {
        anyhow::bail!(
            "the data folder {} does not belong to a cluster, but the origin at {} is used by cluster {cluster}, so no new cluster was created. If the data folder's disk is not mounted, mount it. If its data is lost, restore a backup with `reelmesh restore`. To start with an empty library, choose another origin, or run `reelmesh cluster init` and then `reelmesh origin accept`, after which that cluster's files are deleted",
            data_dir.display(),
            origin.url()
        );
    }
    Ok(())
}

/// Creates the cluster's certificate authority in the data folder of its first node.
///
/// # Errors
/// The folder is in use, or already belongs to a node.
pub(crate) fn found(node: &config::Node) -> anyhow::Result<ClusterId> {
    let folder = DataFolder::open(&node.data_dir)?;
    let data_dir = folder.path();
    let tls = data_dir.join("tls");
    if let Some(identity) = keys::load(data_dir)? {
        anyhow::bail!(
            "{} already belongs to node {} of cluster {}; nothing was changed",
            data_dir.display(),
            identity.node(),
            identity.cluster()
        );
    }
    let cluster = Identity::open(&tls)?.cluster();

    let mark = tls.join(NEW_CLUSTER);
    durable::replace(&mark, b"", 0o666)
        .with_context(|| format!("cannot write {}", mark.display()))?;
    Ok(cluster)
}

/// The names that the first node opens: those of the other nodes, if it has a join secret.
pub(super) fn initial_names(config: &Config, node: &config::Node) -> Option<OpenNames> {
    config.cluster.join_secret_path()?;
    let others = config.nodes.iter().filter(|other| other.name != node.name);
    Some(OpenNames {
        nodes: others
            .map(|other| (other.name.clone(), announce::role(other.role)))
            .collect(),
        ..Default::default()
    })
}

/// Opens `names` at the first start after `cluster init`. Later starts don't, because that would
/// extend the time in which a voter can join.
pub(super) async fn open_initial_names(
    catalog: &raft::Handle,
    data_dir: &Path,
    names: Option<OpenNames>,
) -> anyhow::Result<()> {
    let mark = data_dir.join("tls").join(NEW_CLUSTER);
    if !mark.exists() {
        return Ok(());
    }

    if let Some(names) = names {
        let open = Command::Cluster(ClusterCommand::OpenNames(names));
        catalog.propose(Caller::Node, open).await?;
    }
    std::fs::remove_file(&mark).with_context(|| format!("cannot remove {}", mark.display()))
}

/// Joins this machine to the cluster without starting the node.
///
/// # Errors
/// The folder already belongs to a node, or the cluster rejects the machine.
pub(crate) async fn join_only(node: &config::Node, token: &Token) -> anyhow::Result<NodeId> {
    let folder = DataFolder::open(&node.data_dir)?;
    let data_dir = folder.path();
    if let Some(identity) = Identity::load(&data_dir.join("tls"))? {
        anyhow::bail!(
            "{} already belongs to node {} of cluster {}: start it with `reelmesh serve`; if that node no longer exists, move the folder aside first",
            data_dir.display(),
            identity.node(),
            identity.cluster()
        );
    }
    Ok(join(node, &folder, token).await?.node())
}

async fn join(node: &config::Node, folder: &DataFolder, token: &Token) -> anyhow::Result<Identity> {
    let machine = joining_machine(node, folder.path())?;
    let tls = folder.path().join("tls");
    let joined = node_cluster::membership::join::join(&tls, token, &machine, now()).await;
    let (identity, level) = joined.context("cannot join the cluster")?;

    record_join(folder, &token.addresses, level)?;
    Ok(identity)
}

/// Waits until one of the other voters in the file admits this machine.
async fn join_with_secret(
    config: &Config,
    node: &config::Node,
    folder: &DataFolder,
    secret_file: &Path,
) -> anyhow::Result<Identity> {
    let voters: Vec<String> = config
        .nodes
        .iter()
        .filter(|other| other.name != node.name && other.role == config::Role::Voter)
        .filter_map(config::Node::peer_address)
        .collect();
    if voters.is_empty() {
        anyhow::bail!(
            "{} does not belong to a cluster, and the configuration lists no other voter to join. To create a cluster, run `reelmesh cluster init`. If this node already had one, mount its disk, or restore a backup with `reelmesh restore`",
            folder.path().display()
        );
    }

    let machine = joining_machine(node, folder.path())?;
    let tls = folder.path().join("tls");
    info!(
        "joining with the join secret; if the cluster doesn't exist yet, stop its first node and run `reelmesh cluster init` there"
    );
    let joined = secret_join::join(&tls, secret_file, node.role, &machine, &voters).await;
    let (identity, level) = joined.context("cannot join the cluster")?;

    record_join(folder, &voters, level)?;
    Ok(identity)
}

fn joining_machine(node: &config::Node, data_dir: &Path) -> anyhow::Result<Machine> {
    if data_dir.join("raft").exists() {
        anyhow::bail!(
            "{} contains a Raft log, but the node's keys are missing; move the folder aside and join again with an empty one",
            data_dir.display()
        );
    }
    let address = node.peer_address().context(
        "node.quic listens on all addresses; set node.peer to the address that other nodes use to reach this one",
    )?;
    Ok(Machine {
        name: node.name.clone(),
        site: node.site.clone(),
        address,
    })
}

fn record_join(
    folder: &DataFolder,
    addresses: &[String],
    level: FormatLevel,
) -> anyhow::Result<()> {
    let failed = || format!("cannot write to {}", folder.path().display());
    contacts::begin(folder.path(), addresses).with_context(failed)?;
    folder.support(level).with_context(failed)?;
    Ok(())
}

/// Marker file beside the keys, which records that this node has created a Raft log. If that log is
/// lost, the node must not start with an empty one.
const LOG_BEGUN: &str = "log-begun";
/// Replaces [`LOG_BEGUN`] when a worker deletes its log. The cluster's first node must then not
/// create a cluster again.
const LOG_DELETED: &str = "log-deleted";

pub(super) fn raft_options(
    node: &config::Node,
    folder: &DataFolder,
    identity: &Identity,
    threads: &Threads,
) -> anyhow::Result<raft::Options> {
    let data_dir = folder.path();
    let log = data_dir.join("raft").join("db");
    let has_log = log
        .try_exists()
        .with_context(|| format!("cannot read {}", log.display()))?;
    if !has_log && data_dir.join("tls").join(LOG_BEGUN).exists() {
        anyhow::bail!(
            "the Raft log of node {} is missing from {}, so the node cannot start safely: move the folder aside and join this machine as a new node; if it was the only node, restore a backup with `reelmesh restore FILE --replace`",
            identity.node(),
            data_dir.display()
        );
    }
    let promising = folder.clone();
    let mut pace = raft::RaftTiming::default();
    if node_base::test_overrides::shares_machine() {
        pace.heartbeat_ms = 400;
        (pace.election_min_ms, pace.election_max_ms) = (900, 1300);
    }
    Ok(raft::Options {
        pace,
        cluster: Some(identity.cluster()),
        promise: Arc::new(move |level| promising.support(level)),
        address: node.peer_address().unwrap_or_default(),
        bootstrap: identity.is_founder() && !data_dir.join("tls").join(LOG_DELETED).exists(),
        threads: Some(threads.handle()),
        ..raft::Options::new(data_dir, identity.node(), Arc::new(now))
    })
}

/// Records that the node has created its Raft log.
pub(super) fn mark_log_created(data_dir: &Path) -> anyhow::Result<()> {
    let mark = data_dir.join("tls").join(LOG_BEGUN);
    if mark.exists() {
        return Ok(());
    }
    durable::replace(&mark, b"", 0o666).with_context(|| format!("cannot write {}", mark.display()))
}

/// Records that the node deletes its Raft log on purpose.
pub(super) fn mark_log_deleted(data_dir: &Path) -> anyhow::Result<()> {
    let tls = data_dir.join("tls");
    let mark = tls.join(LOG_BEGUN);
    if !mark.exists() {
        return Ok(());
    }
    durable::rename(&mark, &tls.join(LOG_DELETED))
        .with_context(|| format!("cannot rename {}", mark.display()))
}

/// Returns when this node's Raft log was created.
pub(super) fn began_at(data_dir: &Path) -> anyhow::Result<SystemTime> {
    let mark = data_dir.join("tls").join(LOG_BEGUN);
    std::fs::metadata(&mark)
        .and_then(|found| found.modified())
        .with_context(|| format!("cannot read {}", mark.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_node_with_a_join_secret_creates_no_cluster_by_itself() {
        let dir = tempfile::tempdir().unwrap();
        let mut config = Config::default();
        config.cluster.join_secret_file = Some(dir.path().join("secret"));
        let folder = DataFolder::open(&dir.path().join("data")).unwrap();

        let started = Box::pin(identify(&config, &config.nodes[0], &folder, None)).await;

        let refused = started.unwrap_err().to_string();
        assert!(refused.contains("cluster init"), "{refused}");
    }

    #[tokio::test]
    async fn an_empty_data_folder_creates_no_cluster_if_an_archive_has_an_owner() {
        let dir = tempfile::tempdir().unwrap();
        let archive = dir.path().join("nas");
        let file = dir.path().join("cluster.toml");
        let text = format!(
            "[[archive]]\nname = \"nas\"\nurl = \"{}\"\n",
            archive.display()
        );
        std::fs::create_dir_all(archive.join(".reelmesh")).unwrap();
        std::fs::write(&file, text).unwrap();

        let config = Config::load(Some(file.as_path())).unwrap();
        let start = async |name: &str| {
            let folder = DataFolder::open(&dir.path().join(name)).unwrap();
            Box::pin(identify(&config, &config.nodes[0], &folder, None)).await
        };
        let cluster = start("disk").await.expect("a first start").cluster();
        std::fs::write(archive.join(".reelmesh/cluster"), cluster.to_string()).unwrap();

        let refused = start("mount-point").await.unwrap_err().to_string();
        assert!(refused.contains("the archive \"nas\" is used"), "{refused}");
        assert!(!dir.path().join("mount-point/tls").exists());
        assert_eq!(start("disk").await.unwrap().cluster(), cluster);
    }

    #[tokio::test]
    async fn an_empty_data_folder_creates_no_cluster_if_its_origin_has_a_marker() {
        let dir = tempfile::tempdir().unwrap();
        let mut config = Config::load(None).unwrap();
        config.origin.url = format!("file://{}", dir.path().join("origin").display());
        let start = async |name: &str| {
            let folder = DataFolder::open(&dir.path().join(name)).unwrap();
            Box::pin(identify(&config, &config.nodes[0], &folder, None)).await
        };
        let cluster = start("disk").await.expect("a first start").cluster();
        let origin = Origin::open(&config.origin.url, dir.path()).unwrap();
        origin.write_mark(cluster).await.unwrap();

        let refused = start("mount-point").await.unwrap_err().to_string();
        assert!(refused.contains("no new cluster was created"), "{refused}");
        assert!(!dir.path().join("mount-point/tls").exists());
        assert_eq!(start("disk").await.unwrap().cluster(), cluster);

        for (name, failures) in [("mount-point", 1), ("disk", 0)] {
            let mut node = config.nodes[0].clone();
            node.data_dir = dir.path().join(name);
            let page = "https://player.example";
            let report = crate::app::check_origin(&config, &node, &environment, page).await;
            assert_eq!(report.failures(), failures, "{report:?}");
        }
    }
}
