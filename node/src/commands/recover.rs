//! `reelmesh cluster recover`: starts a new cluster from one node after the loss of most others.

use node_cli::{Error, Kind, Shared, table};

use super::backup::{AccessArgs, count, in_words, print_restored};
use super::machine;
use crate::app::recover::{Named, Remaining};
use crate::backups::restore;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    machine: machine::Args,
    /// Confirm that the other nodes are permanently lost. Without this flag, the command only
    /// reports what data this node holds.
    #[arg(long = "confirm-nodes-lost")]
    others_are_gone: bool,
    #[command(flatten)]
    access: AccessArgs,
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let (config, node) = args.machine.load()?;
    let mut left = Remaining::inspect(&config, &node).await.map_err(refused)?;
    print(shared, &left);
    warn_about_other_sites(&left);
    if !args.others_are_gone {
        return Err(Error::new(
            Kind::Refused,
            "nothing was changed: you must confirm that the other nodes are permanently lost",
        )
        .hint("if they are, run the command again with --confirm-nodes-lost; if one of them can be repaired, start that one instead"));
    }
    args.access.apply(&mut left.backup);
    let restored = left
        .start_new_cluster(&config, &node)
        .await
        .map_err(refused)?;
    print_restored(shared, &node, &restored, args.access);
    Ok(())
}

fn refused(error: restore::Error) -> Error {
    match error {
        restore::Error::InUse { .. } => Error::new(Kind::Refused, error.to_string()),
        restore::Error::Failed(error) => super::failure(error),
    }
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn print(shared: &Shared, left: &Remaining) {
    if shared.json {
        println!(
            "{}",
            serde_json::json!({
                "as_of": left.as_of,
                "videos": left.holds.videos, "clips": left.holds.subclips, "kept": left.holds.kept,
                "without_original": left.without_original.names,
                "without_original_count": left.without_original.count,
                "uploads": left.uploads.names, "uploads_count": left.uploads.count,
                "waiting_to_sync": left.waiting_to_sync.names,
                "waiting_to_sync_count": left.waiting_to_sync.count,
                "other_sites": left.other_sites,
            })
        );
        return;
    }
    println!(
        "This node has the catalogue as of {}: {}. Changes that had reached only other nodes are missing.",
        table::time(left.as_of),
        in_words(left.holds)
    );
    if left.without_original.count > 0 {
        println!(
            "{} missing from this node: {}. Copy `blobs` from the data folders of the other nodes if their disks are still readable.",
            count(left.without_original.count, "original is", "originals are"),
            listed(&left.without_original)
        );
    }
    if left.uploads.count > 0 {
        println!(
            "{} interrupted and must be started again: {}.",
            count(left.uploads.count, "upload was", "uploads were"),
            listed(&left.uploads)
        );
    }
    if left.waiting_to_sync.count > 0 {
        println!(
            "{} waiting to sync: {}. Recovery keeps them, and adds them to the catalogue when this node starts.",
            count(left.waiting_to_sync.count, "upload is", "uploads are"),
            listed(&left.waiting_to_sync)
        );
    }
}

#[expect(clippy::print_stderr, reason = "a warning beside the output")]
fn warn_about_other_sites(left: &Remaining) {
    if left.other_sites.is_empty() {
        return;
    }
    let sites: Vec<&str> = left.other_sites.iter().map(String::as_str).collect();
    eprintln!(
        "warning: no node in {} responds, but the link may be down and the nodes there may still be working. Recovering would then create a second cluster that can never be merged with them. Check with someone on site that those machines are permanently lost.",
        sites.join(" or ")
    );
}

fn listed(named: &Named) -> String {
    let mut text = named.names.join(", ");
    let more = named.count - named.names.len();
    if more > 0 {
        text = format!("{text} and {more} more");
    }
    text
}
