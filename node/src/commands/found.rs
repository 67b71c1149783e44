//! `reelmesh found`: lists, imports or deletes the originals that a node has set aside.

use std::collections::BTreeMap;
use std::io;
use std::net::Ipv4Addr;
use std::path::Path;
use std::time::{Duration, Instant};

use node_cli::found::{TemporaryTokens, Upload};
use node_cli::{Error, Kind, Shared, examples, require_confirmation, table};
use node_storage::blob::labels::{Entry, SequencePart};
use node_storage::deletion_guard::found::{self, Original, Removal};
use protocol::id::{BlobHash, CardId, VideoId};
use protocol::upload::card::CardLocation;
use serde_json::json;

use super::machine;

/// Limit on the wait for the node's search, which can't begin while the cluster has no leader.
const SEARCH_TIMEOUT: Duration = Duration::from_mins(1);
const POLL_EVERY: Duration = Duration::from_millis(100);

#[derive(Debug, clap::Args)]
#[command(mut_args(|option| option.global(true)))]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
    #[command(flatten)]
    machine: machine::Args,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// List the originals that were set aside.
    #[command(after_help = examples!("found ls --config cluster.toml --node node-1"))]
    Ls,
    /// Add them to their projects, cards and image sequences again.
    ///
    /// Each file is removed from the `found` folder once the cluster has verified its new copy.
    #[command(after_help = examples!("found import", "found import --project Recovered"))]
    Import {
        /// Project for the files whose own project is unknown, missing or no longer restricted.
        #[arg(long, value_name = "PROJECT")]
        project: Option<String>,
    },
    /// Delete them permanently, except for those of locked projects.
    #[command(after_help = examples!("found purge"))]
    Purge {
        /// Don't ask for confirmation.
        #[arg(long)]
        yes: bool,
    },
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let (_, node) = args.machine.load()?;
    let blobs = node.data_dir.join("blobs");
    let is_complete = wait_for_search(&blobs).await;

    let listing = blobs
        .metadata()
        .map(|_| found::list(&blobs))
        .map_err(|error| {
            failure("read the originals in", &node.data_dir, &error).hint(
                "run the command as the node's user, with its --config and --node, or --data-dir",
            )
        })?;

    let mut shared = shared.clone();
    if shared.to.is_none() && args.machine.config.is_some() {
        let mut address = node.http;
        if address.ip().is_unspecified() {
            address.set_ip(Ipv4Addr::LOCALHOST.into());
        }
        shared.to = Some(format!("http://{address}"));
    }

    let originals = listing.originals;
    let result = match args.action.unwrap_or(Action::Ls) {
        Action::Ls => {
            print(&shared, &originals);
            Ok(())
        }
        Action::Import { project } => {
            let mut tokens = TemporaryTokens::default();
            let result = import_all(&shared, originals, project.as_deref(), &mut tokens).await;
            tokens.revoke(&shared).await;
            result
        }
        Action::Purge { yes } => purge(&shared, originals, yes).await,
    };

    let Some(unreadable) = listing.errors.first() else {
        if result.is_ok() && !is_complete {
            let message = "the node is still searching, and may set more originals aside";
            return Err(Error::new(Kind::Failed, message)
                .hint("check `reelmesh status`, and run this command again later"));
        }
        return result;
    };
    if let Err(error) = result {
        error.report(&shared);
    }
    Err(Error::new(Kind::Failed, unreadable.to_string())
        .hint("some files may be missing above; run the command as the node's user, and make that user the owner of this path"))
}

/// Returns whether the search has finished.
#[expect(clippy::print_stderr, reason = "this is the command line")]
async fn wait_for_search(blobs: &Path) -> bool {
    if found::is_searching(blobs) {
        eprintln!("Waiting for the node to finish its search for unknown originals.");
    }

    let began = Instant::now();
    while found::is_searching(blobs) {
        if began.elapsed() >= SEARCH_TIMEOUT {
            return false;
        }
        tokio::time::sleep(POLL_EVERY).await;
    }
    true
}

async fn purge(shared: &Shared, originals: Vec<Original>, yes: bool) -> Result<(), Error> {
    if originals.is_empty() {
        print(shared, &originals);
        return Ok(());
    }

    let (projects, now) = Box::pin(node_cli::found::locks(shared))
        .await
        .map_err(|error| {
            Error::new(
                error.kind(),
                format!("cannot check the projects' locks: {error}"),
            )
            .hint("start the node, and run `reelmesh login` as an administrator")
        })?;
    let (locked, others): (Vec<_>, Vec<_>) = originals
        .into_iter()
        .partition(|original| original.is_locked(&projects, now));

    if !others.is_empty() {
        print(shared, &others);
        if !yes {
            require_confirmation("These may be the only copies. Delete them permanently?")?;
        }
        let removal = Removal::Purged {
            locked_projects: &projects,
            now,
        };
        remove(shared, &others, removal)?;
    }

    if locked.is_empty() {
        return Ok(());
    }
    let message = format!(
        "kept {} that a project's lock protects",
        table::count(locked.len() as u64, "file")
    );
    Err(Error::new(Kind::Refused, message)
        .hint("list them with `reelmesh found`, or recover them with `reelmesh found import`"))
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn print(shared: &Shared, originals: &[Original]) {
    let path = |original: &Original| original.path().display().to_string();

    if shared.json {
        for original in originals {
            let line = json!({ "path": path(original), "size_bytes": original.size_bytes, "blake3": original.hash });
            println!("{line}");
        }
    } else if originals.is_empty() {
        println!(
            "No originals have been set aside so far. If the node has just started, it is still searching; check again in a minute."
        );
    } else {
        let rows: Vec<_> = originals
            .iter()
            .map(|original| [table::bytes(original.size_bytes), path(original)])
            .collect();
        table::print(["SIZE", "PATH"], &rows);
    }
}

async fn import_all(
    shared: &Shared,
    mut originals: Vec<Original>,
    fallback: Option<&str>,
    tokens: &mut TemporaryTokens,
) -> Result<(), Error> {
    if originals.is_empty() {
        print(shared, &originals);
    }

    // Oldest first, so that newer frames and card files replace older ones again. Subtitle files need
    // the new IDs of their videos, so they come last.
    originals.sort_by_key(|original| {
        let pack = pack_of(original).map(|part| (part.id, part.pack));
        let is_attached = original
            .uses
            .iter()
            .any(|entry| !entry.attached_to.is_empty());
        (
            is_attached,
            pack,
            original.uses.iter().map(|entry| entry.id).max(),
        )
    });
    // A verification reads a whole sequence, so its packs are imported together.
    let batches = originals.chunk_by(|one, next| {
        pack_of(one)
            .zip(pack_of(next))
            .is_some_and(|(one, next)| one.id == next.id)
    });

    let mut failed = 0;
    let mut new_ids = BTreeMap::new();
    for batch in batches {
        match Box::pin(import(shared, batch, fallback, &mut new_ids, tokens)).await {
            Ok(()) => remove(shared, batch, Removal::Imported)?,
            Err(error) if error.kind() == Kind::Unreachable => return Err(error),
            Err(error) => {
                let message = format!("cannot import {}: {error}", batch[0].path().display());
                Error::new(error.kind(), message).report(shared);
                failed += batch.len() as u64;
            }
        }
    }

    if failed > 0 {
        let message = format!("{} could not be imported", table::count(failed, "file"));
        return Err(Error::new(Kind::Failed, message)
            .hint("they were kept; fix the cause, and run the command again"));
    }
    Ok(())
}

async fn import(
    shared: &Shared,
    originals: &[Original],
    fallback: Option<&str>,
    new_ids: &mut BTreeMap<VideoId, VideoId>,
    tokens: &mut TemporaryTokens,
) -> Result<(), Error> {
    let mut uploads = Vec::new();

    for original in originals {
        let hash = original
            .verify()
            .map_err(|error| failure("verify", original.name(), &error))?;
        if original.uses.is_empty() {
            uploads.push(upload_by_name(original, hash));
        }
        uploads.extend(
            original
                .uses
                .iter()
                .map(|entry| upload_by_label(original, hash, entry)),
        );
    }

    Box::pin(node_cli::found::import(
        shared, &uploads, fallback, new_ids, tokens,
    ))
    .await
}

fn pack_of(original: &Original) -> Option<&SequencePart> {
    original
        .uses
        .iter()
        .find_map(|entry| entry.sequence.as_ref())
}

fn upload_by_label(original: &Original, hash: BlobHash, entry: &Entry) -> Upload {
    // A file from the trash must not replace the current file at its path.
    let card = entry.card.as_ref().filter(|_| !entry.is_in_trash);

    Upload {
        path: original.path(),
        hash,
        filename: entry.name.clone(),
        project: Some(entry.project.clone()),
        is_restricted: entry.is_restricted,
        card: card
            .map(|card| location(card.id, card.name.as_deref().unwrap_or("card"), &card.path)),
        sequence: entry
            .sequence
            .clone()
            .map(|part| (part.pattern, part.folder)),
        former_id: Some(entry.sequence.as_ref().map_or(entry.id, |part| part.id)),
        attached_to: entry.attached_to.clone(),
    }
}

/// Without a label, the name is `HASH`, `PROJECT/NAME` or `PROJECT/CARD/PATH`.
fn upload_by_name(original: &Original, hash: BlobHash) -> Upload {
    let name = original.name().to_string_lossy();
    let in_project = name.split_once('/');
    let on_card = in_project.and_then(|(_, rest)| rest.split_once('/'));

    Upload {
        path: original.path(),
        hash,
        filename: name.rsplit('/').next().unwrap_or_default().to_owned(),
        project: in_project.map(|(project, _)| project.to_owned()),
        is_restricted: false,
        card: on_card.map(|(card, path)| location(CardId::of_key(card), card, path)),
        sequence: None,
        former_id: None,
        attached_to: BTreeMap::new(),
    }
}

fn location(card: CardId, name: &str, path: &str) -> CardLocation {
    CardLocation {
        card,
        name: name.to_owned(),
        path: path.to_owned(),
        files: None,
        expected: None,
    }
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn remove(shared: &Shared, originals: &[Original], removal: Removal<'_>) -> Result<(), Error> {
    let event = match removal {
        Removal::Imported => "imported",
        Removal::Purged { .. } => "deleted",
    };

    let mut result = Ok(());
    for original in originals {
        let path = original.path();
        if let Err(error) = original.remove(removal) {
            let error = failure("remove", &path, &error);
            result = result.and(Err(error));
            continue;
        }

        if shared.json {
            println!(
                "{}",
                json!({ "event": event, "path": path.to_string_lossy() })
            );
        } else {
            println!("{} was {event}", original.name().display());
        }
    }
    result
}

fn failure(action: &str, path: &Path, error: &io::Error) -> Error {
    Error::new(
        Kind::Failed,
        format!("cannot {action} {}: {error}", path.display()),
    )
}
