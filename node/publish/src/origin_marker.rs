//! Checks that the origin belongs to this cluster.
//!
//! If the storage is not mounted, the mount point is an empty folder, and videos published into it
//! would be hidden by the next mount. If the origin is another cluster's, a sweep would delete all
//! its files. The result is recorded on the [`Origin`], which refuses changes accordingly.

use std::collections::BTreeSet;

use catalog::cluster::node::Role;
use catalog::render::generation::{Generation, Stage};
use coordinator::raft::Handle;
use media::hls::names;
use node_storage::origin::{self, Origin};
use node_storage::playlists;
use protocol::id::{ClusterId, NodeId};
use uuid::Uuid;

/// Number of published videos to look up if the origin has no marker.
const SAMPLE: usize = 32;

/// Facts that show whether this is the cluster's origin.
#[derive(Debug, Clone, Copy, Default)]
struct Evidence {
    mark: Option<Uuid>,
    /// The newest marker that this node has seen at this address.
    remembered: Option<Uuid>,
    /// Number of published videos that were looked up; `found` is the number that exist.
    sampled: usize,
    found: usize,
    /// Whether this node is the leader, or the leader has left its marker here.
    is_leaders: bool,
    /// Whether any node of this cluster has left its marker here.
    has_node_marker: bool,
    /// Another cluster that has a marker here.
    other: Option<ClusterId>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum OriginStatus {
    Ours,
    /// The origin belongs to the cluster but has no marker yet, because the cluster is new or none
    /// of its nodes has written one.
    Unmarked,
    /// Nothing was published yet, and the leader has not started to publish here.
    TooEarly,
    Another,
    /// The origin belongs to this other cluster.
    Taken(ClusterId),
}

fn classify(evidence: Evidence) -> OriginStatus {
    let Evidence {
        mark,
        remembered,
        sampled,
        found,
        is_leaders,
        has_node_marker,
        other,
    } = evidence;
    if mark.is_some_and(|mark| remembered.is_none_or(|seen| mark >= seen)) {
        return OriginStatus::Ours;
    }
    // Require at least half of the sample to exist, because a few videos may have been published by
    // mistake into the folder beneath the mount point.
    let has_videos = sampled > 0 && found * 2 >= sampled;
    if let (None, Some(other)) = (mark, other) {
        // A restored cluster, or one from a version without marks, already has files here. A node
        // that remembers a mark has lost the origin to `origin accept`.
        let is_in_use = has_videos || (sampled == 0 && has_node_marker);
        return if is_in_use && remembered.is_none() {
            OriginStatus::Unmarked
        } else {
            OriginStatus::Taken(other)
        };
    }
    match (sampled, remembered) {
        _ if has_videos => OriginStatus::Unmarked,
        (1.., _) | (0, Some(_)) => OriginStatus::Another,
        (0, None) if is_leaders => OriginStatus::Unmarked,
        (0, None) => OriginStatus::TooEarly,
    }
}

/// Whether this node can safely publish to `origin`. If the origin is the wrong one, the reason is
/// recorded on `origin`.
///
/// # Errors
/// The store fails.
pub async fn is_mounted(catalog: &Handle, origin: &Origin) -> Result<bool, origin::Error> {
    // Only tests run without a cluster.
    let Some(cluster) = catalog.cluster() else {
        return Ok(true);
    };
    let mut evidence = Evidence {
        mark: origin.mark(cluster).await?,
        remembered: origin.remembered(cluster),
        ..Evidence::default()
    };
    let is_known = evidence.mark.is_some() && evidence.mark == evidence.remembered;
    if is_known && origin.doubt().is_none() && origin.is_recently_verified() {
        return Ok(true);
    }
    if origin.is_forwarded() {
        return follow_server(catalog, origin, cluster, evidence).await;
    }

    let mut others = origin.clusters().await?;
    evidence.has_node_marker = others.remove(&cluster);
    evidence.other = others.first().copied();
    let mut status = classify(evidence);
    if status != OriginStatus::Ours {
        (evidence.sampled, evidence.found) = sample_published(catalog, origin).await?;
        evidence.is_leaders = is_leaders(catalog, cluster, origin).await?;
        status = classify(evidence);
    }
    let reason = match status {
        OriginStatus::Ours | OriginStatus::Unmarked => {
            // The order matters: both of the following calls end an earlier doubt.
            origin.set_verified(others);
            match evidence.mark.filter(|_| status == OriginStatus::Ours) {
                Some(mark) => origin.remember(cluster, mark),
                None => origin.write_mark(cluster).await?,
            }
            return Ok(true);
        }
        OriginStatus::TooEarly => return Ok(false),
        OriginStatus::Another => doubt(origin.url()),
        OriginStatus::Taken(other) => taken_warning(origin.url(), other),
    };
    origin.set_doubt(Some(reason));
    Ok(false)
}

/// The node that serves the origin has checked the markers, and refuses all requests unless the
/// origin is the cluster's. It may have been unmounted since then.
async fn follow_server(
    catalog: &Handle,
    origin: &Origin,
    cluster: ClusterId,
    evidence: Evidence,
) -> Result<bool, origin::Error> {
    let is_ours = classify(evidence) == OriginStatus::Ours;
    let Some(mark) = evidence.mark.filter(|_| is_ours) else {
        return Ok(false);
    };

    let mut others = BTreeSet::new();
    if can_list(catalog, origin) {
        others = origin.clusters().await?;
        others.remove(&cluster);
    }
    origin.set_verified(others);
    origin.remember(cluster, mark);
    Ok(true)
}

/// Whether this node can list the origin. Other nodes don't let a worker do that.
pub(super) fn can_list(catalog: &Handle, origin: &Origin) -> bool {
    let role = catalog.read(|all| all.node(catalog.node()).map(|node| node.role));
    !origin.is_forwarded() || role.is_some_and(|role| role != Role::Worker)
}

/// Whether the catalogue lets nodes change `origin`. It doesn't while a move copies the last
/// changes, or once the cluster uses another origin.
pub(super) fn is_open(catalog: &Handle, origin: &Origin) -> bool {
    catalog.read(|catalog| catalog.origin().is_open(origin.version()))
}

fn taken_warning(url: &str, other: ClusterId) -> String {
    format!(
        "the origin at {url} belongs to another cluster, {other}. Publishing is paused. Check that this node has the right data folder and [origin]. If that cluster no longer exists, run `reelmesh origin accept --config cluster.toml --node NAME` on this machine; its files will then be deleted"
    )
}

fn doubt(url: &str) -> String {
    let ask = if url.starts_with("file://") {
        "is it mounted?"
    } else {
        "is it the right bucket?"
    };
    format!(
        "the origin at {url} is empty or does not belong to this cluster: {ask} Publishing is paused. To use this origin from now on, run `reelmesh origin accept --config cluster.toml --node NAME` on this machine; missing files will then be re-rendered"
    )
}

/// The warning for an origin that the leader has still not published to after the grace period.
pub(super) fn leader_elsewhere_warning(url: &str) -> String {
    format!(
        "the origin at {url} is empty, and the cluster's leader publishes to a different one: is it mounted? Use the same [origin] on all nodes, or one folder that all of them can access"
    )
}

/// Looks up a sample of published videos. Returns the sample size and the number found.
async fn sample_published(
    catalog: &Handle,
    origin: &Origin,
) -> Result<(usize, usize), origin::Error> {
    let keys: Vec<String> = catalog.read(|catalog| {
        let sample = catalog.sample_of(Stage::Published, SAMPLE);
        let keys: Vec<String> = sample
            .map(|generation| origin::last_written(generation))
            .collect();
        if !keys.is_empty() {
            return keys;
        }
        // Before the first video is complete, its units show whether the cluster already has an
        // origin. Otherwise a new leader without the mount would start a second one.
        let building = catalog.generations_in(Stage::Building);
        let manifests = building.filter_map(|generation| first_manifest(generation));
        manifests.take(SAMPLE).collect()
    });
    let mut found = 0;
    for key in &keys {
        found += usize::from(origin.size(key).await?.is_some());
    }
    Ok((keys.len(), found))
}

/// Key of the manifest of the first published unit.
fn first_manifest(generation: &Generation) -> Option<String> {
    let mut units = generation.units.keys().copied();
    let unit = units.find(|unit| playlists::is_published(generation, *unit))?;
    let name = names::unit_manifest(unit);
    Some(origin::key_of(generation, &name))
}

async fn is_leaders(
    catalog: &Handle,
    cluster: ClusterId,
    origin: &Origin,
) -> Result<bool, origin::Error> {
    let is_there = async |node: NodeId| {
        let mark = origin::presence_key(cluster, node);
        Ok(origin.size(&mark).await?.is_some())
    };
    match first_to_mark(catalog, origin) {
        None => Ok(false),
        Some(first) if first == catalog.node() => Ok(true),
        Some(first) => is_there(first).await,
    }
}

/// The node that marks the origin of a new cluster: the leader, or if that has no direct access, the
/// first member that has.
fn first_to_mark(catalog: &Handle, origin: &Origin) -> Option<NodeId> {
    let (leader, location) = (catalog.leader()?, origin.location());
    if location.nodes.is_empty() {
        return Some(leader);
    }

    catalog.read(|catalog| {
        let direct = catalog.voters_and_learners();
        let direct = direct.filter(|node| location.is_direct_on(&node.name));
        let first = direct.min_by_key(|node| (node.id != leader, node.id));
        Some(first.map_or(leader, |node| node.id))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_folder_is_accepted_only_if_nothing_was_published() {
        let [old, new] = [1, 2].map(Uuid::from_u128);
        let check = |mark, remembered, (found, sampled), is_leaders, expect| {
            let evidence = Evidence {
                mark,
                remembered,
                sampled,
                found,
                is_leaders,
                ..Evidence::default()
            };
            assert_eq!(classify(evidence), expect, "{evidence:?}");
        };
        // First start of a cluster: the leader begins to publish, and the others detect that.
        check(None, None, (0, 0), true, OriginStatus::Unmarked);
        check(None, None, (0, 0), false, OriginStatus::TooEarly);
        check(Some(new), None, (0, 0), false, OriginStatus::Ours);
        // Not mounted, whether or not this node has used the origin before.
        check(None, Some(new), (0, 9), true, OriginStatus::Another);
        check(None, Some(new), (0, 0), true, OriginStatus::Another);
        check(None, None, (0, 9), true, OriginStatus::Another);
        // A cluster with videos but no markers: first the real origin, then a mount point that one
        // video was published into by mistake.
        check(None, None, (9, 9), false, OriginStatus::Unmarked);
        check(None, None, (1, 9), true, OriginStatus::Another);
        // The folder beneath the mount has an older marker, because a new origin was accepted
        // later.
        check(Some(old), Some(new), (0, 9), true, OriginStatus::Another);
        check(Some(new), Some(old), (0, 9), true, OriginStatus::Ours);
    }

    #[test]
    fn another_clusters_origin_is_used_only_if_this_cluster_has_files_in_it() {
        let (seen, other) = (Some(Uuid::from_u128(1)), ClusterId::LEAST);
        let status = |mark, remembered, (found, sampled), has_node_marker| {
            classify(Evidence {
                mark,
                remembered,
                sampled,
                found,
                is_leaders: true,
                has_node_marker,
                other: Some(other),
            })
        };
        let taken = OriginStatus::Taken(other);
        assert_eq!(status(None, None, (0, 0), false), taken);
        assert_eq!(status(None, None, (0, 9), false), taken);
        assert_eq!(status(seen, seen, (0, 0), true), OriginStatus::Ours);
        // Restored from a backup, and upgraded from a version without marks.
        assert_eq!(status(None, None, (9, 9), false), OriginStatus::Unmarked);
        assert_eq!(status(None, None, (0, 0), true), OriginStatus::Unmarked);
        // The other cluster has taken it over.
        assert_eq!(status(None, seen, (9, 9), true), taken);
    }
}
