//! Serves `/api/v1/storage`: what uses the space, by project, node and archive.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api_types::storage::usage::{
    ArchiveStorage, DiskStorage, NodeStorage, ProjectStorage, StorageReport, StorageSample,
};
use axum::extract::State;
use catalog::Catalog;
use catalog::access::users::Permissions;
use catalog::usage::{Sample, Usage, full_at};
use protocol::cluster::node_status::StatusReport;
use protocol::id::NodeId;
use protocol::usage::StorageBytes;

use crate::access::permissions::Access;
use crate::server::extract::Json;
use crate::state::Api;

/// Show what uses the storage space
///
/// Administrators get the whole cluster. Other accounts get the projects that they manage.
#[utoipa::path(get, path = "/api/v1/storage", tag = "nodes",
    responses((status = 200, body = StorageReport)))]
pub(crate) async fn storage_report(State(api): State<Api>, access: Access) -> Json<StorageReport> {
    let online = api.live.reachable();
    let reports = Arc::clone(&api.live.vitals.borrow());
    let now = node_base::runtime::now();
    Json(api.catalog.read(|catalog| {
        let usage = catalog.usage(&reports);
        let projects = projects(catalog, &usage, &access.0);
        if !access.0.is_admin {
            let sizes = projects.iter().map(|project| project.used);
            return StorageReport {
                total: sizes.fold(StorageBytes::default(), StorageBytes::saturating_add),
                projects,
                ..Default::default()
            };
        }
        let current = catalog.usage_sample(usage.total, &reports, now);
        let history = catalog.usage_history().chain([&current]);
        StorageReport {
            total: usage.total,
            hidden_projects: (usage.projects.len() - projects.len()) as u64,
            projects,
            nodes: nodes(catalog, &usage, &reports, &online, &current),
            archives: archives(catalog, &usage),
            history: history.map(|it| sample(catalog, it)).collect(),
        }
    }))
}

fn projects(catalog: &Catalog, usage: &Usage, permissions: &Permissions) -> Vec<ProjectStorage> {
    let managed = usage
        .projects
        .iter()
        .filter(|(id, _)| catalog.manages(permissions, **id));
    let mut projects: Vec<ProjectStorage> = managed
        .map(|(id, used)| ProjectStorage {
            id: *id,
            // A cluster without users has no record of its only project.
            name: catalog
                .project(*id)
                .map_or_else(|| "Library".to_owned(), |it| it.name.clone()),
            used: *used,
        })
        .collect();
    projects.sort_by_key(|project| Reverse(project.used.sum()));
    projects
}

fn nodes(
    catalog: &Catalog,
    usage: &Usage,
    reports: &BTreeMap<NodeId, StatusReport>,
    online: &BTreeSet<NodeId>,
    current: &Sample,
) -> Vec<NodeStorage> {
    let members = catalog.members().filter(|node| !node.id.is_pool_worker());
    let mut nodes: Vec<NodeStorage> = members
        .map(|node| {
            let used = usage.nodes.get(&node.id).copied().unwrap_or_default();
            let report = reports.get(&node.id).filter(|it| it.disk_total_bytes > 0);
            let disk = report.map(|report| disk(report, &used));
            let growth = catalog.growth_per_day(node.id, current);
            NodeStorage {
                name: node.name.clone(),
                is_online: online.contains(&node.id),
                originals_bytes: used.originals_bytes,
                trash_bytes: used.trash_bytes,
                disk,
                growth_bytes_per_day: growth,
                full_at: disk.zip(growth).and_then(|(disk, growth)| {
                    let available = disk.free_bytes.saturating_sub(disk.reserve_bytes);
                    full_at(current.at, available, growth)
                }),
            }
        })
        .collect();
    nodes.sort_by_key(|node| Reverse(node.used_bytes()));
    nodes
}

fn disk(report: &StatusReport, used: &StorageBytes) -> DiskStorage {
    let second_copies_bytes = report.origin.second_copies_bytes;
    let known = [
        report.disk_free_bytes,
        report.scratch_bytes,
        second_copies_bytes,
        used.sum(),
    ];
    DiskStorage {
        second_copies_bytes,
        missing_copies_bytes: report.origin.missing_copies_bytes,
        cache_bytes: report.cache_bytes,
        scratch_bytes: report.scratch_bytes,
        other_bytes: known
            .into_iter()
            .fold(report.disk_total_bytes, u64::saturating_sub),
        free_bytes: report.disk_free_bytes,
        total_bytes: report.disk_total_bytes,
        reserve_bytes: report.disk_reserve_bytes,
    }
}

fn archives(catalog: &Catalog, usage: &Usage) -> Vec<ArchiveStorage> {
    let mut archives: Vec<ArchiveStorage> = usage
        .archives
        .iter()
        .map(|(name, &(files, size_bytes))| ArchiveStorage {
            name: name.clone(),
            is_cold: catalog.archive(name).is_some_and(|it| it.details.is_cold),
            files,
            size_bytes,
        })
        .collect();
    archives.sort_by_key(|archive| Reverse(archive.size_bytes));
    archives
}

/// Leaves out removed nodes, whose names can be used again.
fn sample(catalog: &Catalog, sample: &Sample) -> StorageSample {
    let nodes = sample.nodes.iter().filter_map(|(id, bytes)| {
        let node = catalog.node(*id).filter(|node| node.removed_at.is_none())?;
        Some((node.name.clone(), *bytes))
    });
    StorageSample {
        at: sample.at,
        total: sample.total,
        node_used_bytes: nodes.collect(),
    }
}
