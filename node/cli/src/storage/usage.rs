//! `reelmesh storage`: shows what uses the space, and when the nodes will be full.

use api_types::storage::usage::{
    ArchiveStorage, DiskStorage, NodeStorage, StorageReport, StorageSample,
};
use clap::Subcommand;
use protocol::time::{Span, Timestamp};
use protocol::usage::StorageBytes;

use super::policies;
use crate::client::Client;
use crate::{Error, Shared, examples, table};

const PROJECT_HEAD: [&str; 6] = [
    "PROJECT",
    "ORIGINALS",
    "TRASH",
    "ARCHIVED",
    "RENDITIONS",
    "PROXIES",
];
const NODE_HEAD: [&str; 10] = [
    "NODE",
    "ORIGINALS",
    "TRASH",
    "CACHE",
    "SCRATCH",
    "OTHER",
    "FREE",
    "SIZE",
    "PER DAY",
    "FULL",
];
/// A node that is full within this time gets a hint.
const SOON: Span = Span::from_secs(30 * 24 * 3600);
const CHART_ROWS: usize = 8;
/// Length of the longest bar, in characters.
const CHART_WIDTH: u128 = 40;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Manage storage policies, which archive originals automatically.
    #[command(alias = "policy", after_help = examples!("storage policies ls"))]
    Policies(Box<policies::Args>),
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    if let Some(Action::Policies(args)) = args.action {
        return policies::run(shared, *args).await;
    }
    let report: StorageReport = client.fetch("/storage", &[]).await?;
    if shared.json {
        println!("{}", crate::json!(report));
        return Ok(());
    }
    if report.projects.is_empty() && report.nodes.is_empty() {
        println!("You don't manage any project that uses storage space.");
        return Ok(());
    }
    let projects = report.projects.iter();
    let mut rows: Vec<_> = projects.map(|it| project_row(&it.name, &it.used)).collect();
    if rows.len() != 1 || report.hidden_projects > 0 {
        rows.push(project_row("Total", &report.total));
    }
    table::print(PROJECT_HEAD, &rows);
    if report.hidden_projects > 0 {
        let hidden = table::count(report.hidden_projects, "restricted project");
        println!("The total includes {hidden} that you can't see.");
    }
    if !report.nodes.is_empty() {
        println!();
        let rows: Vec<_> = report.nodes.iter().map(node_row).collect();
        table::print(NODE_HEAD, &rows);
    }
    let rows: Vec<_> = report.nodes.iter().filter_map(second_copies_row).collect();
    if !rows.is_empty() {
        println!();
        table::print(["NODE", "SECOND COPIES", "TO FETCH"], &rows);
    }
    if !report.archives.is_empty() {
        println!();
        let rows: Vec<_> = report.archives.iter().map(archive_row).collect();
        table::print(["ARCHIVE", "ACCESS", "FILES", "SIZE"], &rows);
    }
    if report.history.len() > 1 {
        println!();
        table::print(["DATE", "ON NODES", ""], &chart(&report.history));
    }
    if let Some(hint) = hint(&report) {
        println!("\n{}", table::printable(&hint));
    }
    Ok(())
}

fn project_row(name: &str, used: &StorageBytes) -> [String; PROJECT_HEAD.len()] {
    [
        name.to_owned(),
        table::bytes(used.originals_bytes),
        table::bytes(used.trash_bytes),
        table::bytes(used.archived_bytes),
        table::bytes(used.renditions_bytes),
        table::bytes(used.proxies_bytes),
    ]
}

fn node_row(node: &NodeStorage) -> [String; NODE_HEAD.len()] {
    let size = |bytes: Option<u64>| bytes.map_or_else(|| "-".to_owned(), table::bytes);
    let of_disk = |field: fn(DiskStorage) -> u64| size(node.disk.map(field));
    let state = if node.is_online { "" } else { " (offline)" };
    [
        format!("{}{state}", node.name),
        table::bytes(node.originals_bytes),
        table::bytes(node.trash_bytes),
        of_disk(|disk| disk.cache_bytes),
        of_disk(|disk| disk.scratch_bytes),
        of_disk(|disk| disk.other_bytes),
        of_disk(|disk| disk.free_bytes.saturating_sub(disk.reserve_bytes)),
        of_disk(|disk| disk.total_bytes.saturating_sub(disk.reserve_bytes)),
        size(node.growth_bytes_per_day),
        match node.full_at {
            _ if is_full(node) => "now".to_owned(),
            Some(at) => date(at),
            None => "-".to_owned(),
        },
    ]
}

fn second_copies_row(node: &NodeStorage) -> Option<[String; 3]> {
    let disk = node.disk?;
    let sizes = [disk.second_copies_bytes, disk.missing_copies_bytes];
    let [stored, missing] = sizes.map(table::bytes);
    (sizes != [0, 0]).then(|| [node.name.clone(), stored, missing])
}

fn archive_row(archive: &ArchiveStorage) -> [String; 4] {
    [
        archive.name.clone(),
        if archive.is_cold { "cold" } else { "online" }.to_owned(),
        archive.files.to_string(),
        table::bytes(archive.size_bytes),
    ]
}

/// Bars for the originals on nodes, including the trash, at even steps back from the last sample.
fn chart(history: &[StorageSample]) -> Vec<[String; 3]> {
    let stored = |it: &StorageSample| {
        it.total
            .originals_bytes
            .saturating_add(it.total.trash_bytes)
    };
    let step = history.len().div_ceil(CHART_ROWS).max(1);
    let shown: Vec<&StorageSample> = history.iter().rev().step_by(step).collect();
    let largest = shown.iter().copied().map(stored).max().unwrap_or(0).max(1);
    let rows = shown.into_iter().rev().map(|sample| {
        let width = u128::from(stored(sample)) * CHART_WIDTH / u128::from(largest);
        let bar = "#".repeat(usize::try_from(width).unwrap_or(0));
        [date(sample.at), table::bytes(stored(sample)), bar]
    });
    rows.collect()
}

/// Advice for the nodes that store originals and are full, or will be soon.
fn hint(report: &StorageReport) -> Option<String> {
    let soon = report.history.last()?.at + SOON;
    let nodes = report.nodes.iter().filter(|node| {
        let is_filling = is_full(node) || node.full_at.is_some_and(|at| at <= soon);
        is_filling && (node.originals_bytes > 0 || node.trash_bytes > 0)
    });
    let names: Vec<&str> = nodes.map(|node| node.name.as_str()).collect();
    let first_step = if report.archives.is_empty() {
        "add an `[[archive]]` to cluster.toml and "
    } else {
        ""
    };
    (!names.is_empty()).then(|| {
        format!(
            "Full within 30 days: {}. To free space, {first_step}run `reelmesh originals archive --project PROJECT --to ARCHIVE`.",
            names.join(", ")
        )
    })
}

fn is_full(node: &NodeStorage) -> bool {
    node.disk
        .is_some_and(|disk| disk.free_bytes <= disk.reserve_bytes)
}

fn date(at: Timestamp) -> String {
    table::time(at).chars().take(10).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample(day: u64) -> StorageSample {
        StorageSample {
            at: Timestamp::default() + Span::from_secs(day * 24 * 3600),
            total: StorageBytes {
                originals_bytes: day * 1000,
                ..Default::default()
            },
            ..Default::default()
        }
    }

    #[test]
    fn the_chart_ends_with_the_current_figure() {
        let rows = chart(&(0..=20).map(sample).collect::<Vec<_>>());
        assert_eq!(rows.len(), 7);
        assert_eq!(rows[0], ["1970-01-03", "2.00 kB", "####"]);
        assert_eq!(rows[6], ["1970-01-21", "20.00 kB", "#".repeat(40).as_str()]);
    }

    #[test]
    fn the_hint_names_the_nodes_that_are_full_soon() {
        let node = |name: &str, day| NodeStorage {
            name: name.to_owned(),
            originals_bytes: 1,
            full_at: Some(sample(day).at),
            ..Default::default()
        };
        let mut report = StorageReport {
            nodes: vec![node("a", 31)],
            history: vec![sample(0)],
            ..Default::default()
        };
        assert_eq!(hint(&report), None);
        report.nodes.push(node("b", 30));
        let text = hint(&report).unwrap();
        assert!(text.contains(": b. To free space, add an"), "{text}");
        let row = node_row(&report.nodes[1]).join("|");
        assert_eq!(row, "b (offline)|1 B|0 B|-|-|-|-|-|-|1970-01-31");
    }
}
