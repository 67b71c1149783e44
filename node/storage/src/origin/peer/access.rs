//! Pure: decides which objects of the origin a node can use through another node.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use catalog::Catalog;
use catalog::cluster::node::Role;
use catalog::editing::stringout::render::Content;
use catalog::render::job::{Job, Kind};
use media::hls::names;
use protocol::id::{ClusterId, GenerationId, NodeId};

use crate::origin::keys::{self, Key};

/// What a request does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Access<'a> {
    Read(&'a str),
    Write(&'a str),
    /// Listing, copying or deleting.
    Manage,
}

/// Voters and learners can do everything. A permanent worker can check the origin, publish its own
/// results and read the inputs of its running jobs. Pool workers and unknown nodes can do nothing.
pub(crate) fn is_allowed(
    catalog: &Catalog,
    cluster: ClusterId,
    node: NodeId,
    access: Access<'_>,
) -> bool {
    let member = catalog.node(node).filter(|it| it.removed_at.is_none());
    let Some(member) = member.filter(|_| !node.is_pool_worker()) else {
        return false;
    };
    if member.role != Role::Worker {
        return true;
    }

    let is_own_marker = |key| key == keys::presence(cluster, node) || key == keys::probe(node);
    match access {
        Access::Manage => false,
        Access::Write(key) => is_own_marker(key) || is_result(catalog, node, key),
        Access::Read(key) => {
            key == keys::mark(cluster)
                || key == keys::PING
                || is_result(catalog, node, key)
                || is_input(catalog, node, key)
        }
    }
}

/// Whether `key` can belong to a unit in the outbox of `node`: its manifest, or a file of its
/// generation with a hash in its name.
fn is_result(catalog: &Catalog, node: NodeId, key: &str) -> bool {
    let Some(Key {
        generation, name, ..
    }) = Key::parse(key)
    else {
        return false;
    };

    catalog.rendered_units_on(node).any(|(own, unit, _)| {
        own.id == generation
            && keys::key_of(own, name) == key
            && (names::hash_in(name).is_some() || name == names::unit_manifest(unit))
    })
}

fn is_input(catalog: &Catalog, node: NodeId, key: &str) -> bool {
    Key::parse(key).is_some_and(|key| {
        let mut jobs = catalog.jobs_running_on(node);
        jobs.any(|job| reads(catalog, job, key.generation))
    })
}

/// Whether `job` joins the pieces in `input`, or encodes the audio of a string-out from it.
fn reads(catalog: &Catalog, job: &Job, input: GenerationId) -> bool {
    let Kind::Unit { generation, .. } = job.kind else {
        return false;
    };

    match catalog.recipe_of_job(job).map(|recipe| &recipe.content) {
        Some(Content::Audio(audio)) => audio.inputs.iter().any(|it| it.generation == input),
        _ => catalog
            .pieces_of(generation)
            .is_some_and(|pieces| pieces.id == input),
    }
}
