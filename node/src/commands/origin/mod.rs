//! `reelmesh origin check`, `sweep`, `move` and `accept`: checks, cleans up, moves and adopts the
//! origin.

mod relocate;

use std::time::Duration;

use api_types::cluster::origin::{BeginSweep, Sweep, Sweeps};
use clap::Subcommand;
use node_base::authority::Identity;
use node_cli::client::Client;
use node_cli::{Error, Kind, Shared, examples};
use node_storage::origin::check::{Outcome, Report, Step};
use node_storage::origin::{Class, Origin as Store};

use super::machine;
use crate::app;

#[derive(Debug, Subcommand)]
pub(crate) enum Origin {
    /// Test access to the origin (the storage for rendered files), and suggest fixes.
    ///
    /// Run this command on a node, with the same environment variables as `reelmesh serve`.
    #[command(after_help = examples!("origin check --config cluster.toml"))]
    Check(CheckArgs),
    /// Delete unused rendered files from the origin.
    ///
    /// Run this command on a node.
    #[command(after_help = examples!("origin sweep --dry-run"))]
    Sweep(SweepArgs),
    /// Move the origin to another node, a share or a bucket, while the cluster runs.
    ///
    /// The move continues in the background, also after a restart. Nothing is deleted from the old
    /// origin. Run this command on a node.
    #[command(after_help = examples!(
        "origin move node-2",
        "origin move node-2 --lost",
        "origin move /mnt/nas/reelmesh",
        "origin move s3://videos --provider garage --endpoint http://garage.example:3900"
    ))]
    Move(Box<relocate::Args>),
    /// Use the configured origin even if it is empty or belonged to another cluster.
    ///
    /// Missing files are re-rendered. Any other cluster stops publishing to the origin, and the next
    /// sweep deletes its files. Run this command on a node.
    #[command(after_help = examples!("origin accept --config cluster.toml --node node-1"))]
    Accept(machine::Args),
}

#[derive(Debug, clap::Args)]
pub(crate) struct SweepArgs {
    /// List the unused files, without deleting them.
    #[arg(long)]
    dry_run: bool,
    /// Also delete the files of permanently deleted videos and replaced renditions now.
    ///
    /// They are normally kept for `origin.retired_grace`, for viewers who are still playing them.
    #[arg(long)]
    retired: bool,
    /// Maximum number of files to list. The rest are only counted.
    #[arg(long, value_name = "N", default_value_t = 1000)]
    limit: usize,
}

/// Time between two polls of a running sweep.
const POLL_EVERY: Duration = Duration::from_millis(300);

#[derive(Debug, clap::Args)]
pub(crate) struct CheckArgs {
    #[command(flatten)]
    machine: machine::Args,
    /// URL of a page that embeds your videos, used to test the origin's CORS rules.
    #[arg(long, value_name = "URL", default_value = "https://player.example")]
    page: String,
}

pub(crate) async fn run(shared: &Shared, action: Origin) -> Result<(), Error> {
    match action {
        Origin::Check(args) => check(shared, &args).await,
        Origin::Sweep(args) => sweep(shared, &args).await,
        Origin::Move(args) => Box::pin(relocate::run(shared, &args)).await,
        Origin::Accept(args) => accept(shared, &args).await,
    }
}

async fn check(shared: &Shared, args: &CheckArgs) -> Result<(), Error> {
    let (config, node) = args.machine.load_any()?;
    let mut report = app::check_origin(&config, &node, &node_cli::environment, &args.page).await;
    // The default data folder depends on the current folder, so it may not be the node's.
    if node.data_dir == node_base::config::Node::default().data_dir
        && let Some(step) = report
            .steps
            .iter_mut()
            .find(|step| step.name == "data_folder")
    {
        step.outcome = Outcome::Warning;
        step.remedy =
            Some("if the node has another data folder, pass it with --data-dir".to_owned());
    }
    print(shared, &report);
    let failures = report.failures();
    if failures == 0 {
        return Ok(());
    }
    let kind = match report.class {
        Some(Class::Away) => Kind::Unreachable,
        Some(Class::Refused) => Kind::Refused,
        Some(Class::NoBucket) => Kind::NotFound,
        Some(Class::Other) | None => Kind::Failed,
    };
    let tried = report.steps.len();
    Err(Error::new(
        kind,
        format!("{failures} of {tried} checks of {} failed", report.url),
    ))
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn print(shared: &Shared, report: &Report) {
    if shared.json {
        println!("{}", serde_json::json!(report));
        return;
    }
    println!("{}", report.url);
    for step in &report.steps {
        print_step(shared, step);
    }
    let is_tested = report
        .steps
        .iter()
        .any(|step| step.outcome != Outcome::Skipped);
    if report.failures() == 0 && is_tested {
        let warnings = match report.warnings() {
            0 => "no warnings".to_owned(),
            1 => "1 warning".to_owned(),
            count => format!("{count} warnings"),
        };
        println!("The origin is ready to use, with {warnings}.");
    }
}

/// Prints the outcome of one check, with a hint if it failed.
#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) fn print_step(shared: &Shared, step: &Step) {
    if shared.json {
        println!("{}", serde_json::json!(step));
        return;
    }
    let outcome = match step.outcome {
        Outcome::Ok => "ok",
        Outcome::Warning => "warning",
        Outcome::Failed => "FAILED",
        Outcome::Skipped => "-",
    };
    println!("  {outcome:<8} {:<18} {}", label(step.name), step.seen);
    if let Some(remedy) = &step.remedy {
        println!("  {:<27} hint: {remedy}", "");
        if let Some(pointer) = node_cli::manual::pointer(remedy) {
            println!("  {:<27} {pointer}", "");
        }
    }
}

/// The name of a check for users. JSON output keeps the original name.
fn label(name: &str) -> &str {
    match name {
        "put" => "write",
        "mark" => "cluster marker",
        "look" => "metadata",
        "range" => "range read",
        "create_once" => "conditional create",
        "stale_update" => "conditional update",
        "multipart" => "multipart upload",
        "abort" => "abort upload",
        "unfinished" => "incomplete uploads",
        "public" => "public access",
        "cors_preflight" => "CORS preflight",
        "cors_get" => "CORS request",
        "delete_missing" => "repeated delete",
        "versions" => "versioning",
        name => name,
    }
}

/// Writes a marker object to the origin, which the nodes poll for. This works whether or not they
/// are running.
#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn accept(shared: &Shared, args: &machine::Args) -> Result<(), Error> {
    let (config, node) = args.load()?;
    let failed = |error: &dyn std::fmt::Display| Error::new(Kind::Failed, error.to_string());
    let identity = Identity::load(&node.data_dir.join("tls")).map_err(|error| failed(&error))?;
    let identity = identity.ok_or_else(|| {
        let why = format!("{} is not the data folder of a node", node.data_dir.display());
        Error::new(Kind::NotFound, why)
            .hint("choose the node's data folder with --data-dir, or its configuration file with --config")
    })?;
    let section = app::origin::section(&config, &node);
    if !section.location().is_direct_on(&node.name) {
        let message = format!("{} has no access of its own to the origin", node.name);
        let hint = format!(
            "run this command on one of these nodes: {}",
            section.nodes.join(", ")
        );
        return Err(Error::new(Kind::Usage, message).hint(hint));
    }

    let store = Store::from_section(&section, &node.data_dir, &node_cli::environment);
    let store = store.map_err(|error| failed(&error))?;
    let accepted = store.accept(identity.cluster()).await;
    let replaced = accepted.map_err(|error| failed(&error))?;
    if shared.json {
        let json = serde_json::json!({ "accepted": store.url(), "replaced_clusters": replaced });
        println!("{json}");
    } else {
        println!(
            "The cluster now publishes to {}. Files that are missing there will be rendered again.",
            store.url()
        );
        for cluster in replaced {
            println!(
                "Removed the marker of cluster {cluster}. The next sweep deletes the files that only that cluster used."
            );
        }
    }
    Ok(())
}

async fn sweep(shared: &Shared, args: &SweepArgs) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let begin = BeginSweep {
        dry_run: args.dry_run,
        retired: args.retired,
        limit: Some(args.limit),
    };
    let mut sweeps: Sweeps = client.post_json("/origin/sweep", &begin).await?;
    // The loop terminates, because a sweep makes a single pass over the objects.
    while sweeps.running {
        tokio::time::sleep(POLL_EVERY).await;
        sweeps = client.fetch("/origin/sweep", &[]).await?;
    }
    let gone = || {
        Error::new(
            Kind::Failed,
            "the result of the sweep was lost, probably because the node restarted; run the command again",
        )
    };
    let sweep = sweeps.last.ok_or_else(gone)?;
    if let Some(error) = &sweep.error {
        return Err(Error::new(
            Kind::Failed,
            format!("the sweep failed: {error}"),
        ));
    }
    print_sweep(shared, &sweep);
    Ok(())
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn print_sweep(shared: &Shared, sweep: &Sweep) {
    if shared.json {
        println!("{}", serde_json::json!(sweep));
        return;
    }
    for orphan in &sweep.objects {
        println!(
            "{:<14} {:>12}  {}",
            orphan.reason, orphan.size_bytes, orphan.key
        );
    }
    for notice in &sweep.notices {
        println!("{notice}");
    }
    let went = if sweep.dry_run {
        "would be removed"
    } else {
        "removed"
    };
    for reason in &sweep.gone {
        println!(
            "{} objects ({} bytes) {went} ({}): {}.",
            reason.objects, reason.bytes, reason.reason, reason.text
        );
    }
    if sweep.gone.is_empty() {
        println!("There is nothing to remove.");
    }
    println!(
        "{} objects are in use; {} unreferenced objects are too new to remove; {} do not belong to Reelmesh.",
        sweep.needed.objects, sweep.young.objects, sweep.foreign.objects
    );
}
