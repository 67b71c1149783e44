//! `reelmesh originals verify`: reads the copies of originals now, and repairs damaged ones.

use std::collections::BTreeMap;
use std::io::IsTerminal;
use std::time::{Duration, Instant};

use api_types::storage::verify::{Verification, VerifiedCopy, VerifyOriginals};
use protocol::cluster::check::CopyResult;
use uuid::Uuid;

use super::selection::SelectionArgs;
use crate::client::Client;
use crate::missing::{self, Missing};
use crate::progress::{Bars, print_notice};
use crate::{Error, Kind, Shared, table};

const PATH: &str = "/originals/verify";
/// Limits of the time between two polls.
const POLL_EVERY: (Duration, Duration) = (Duration::from_millis(20), Duration::from_secs(2));
const PROGRESS_EVERY: Duration = Duration::from_secs(10);
/// With more copies, only the problems are listed.
const ROWS_MAX: u64 = 50;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    selection: SelectionArgs,
    /// Verify only the copies on this node. Without a selection, verify all of them.
    #[arg(long, value_name = "NAME")]
    node: Option<String>,
    /// Verify only the copies in this archive. Without a selection, verify all of them.
    #[arg(long, value_name = "NAME")]
    archive: Option<String>,
    /// Also read the copies in archives, which a provider may charge for.
    #[arg(long, conflicts_with_all = ["node", "archive"])]
    include_archives: bool,
    /// Read nothing. Show when each copy was last verified, and how much would be read from
    /// archives.
    #[arg(long)]
    dry_run: bool,
    /// Print the ID of the verification instead of waiting for it.
    #[arg(long)]
    no_wait: bool,
    /// Wait for a verification that you started earlier on the same node.
    #[arg(long, value_name = "ID", conflicts_with_all = [
        "videos", "project", "card", "bin", "search", "node", "archive", "include_archives",
        "dry_run", "no_wait",
    ])]
    id: Option<Uuid>,
    #[command(flatten)]
    partial: missing::Args,
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let (client, json) = (&Client::new(shared)?, shared.json);
    let state: Verification = match args.id {
        Some(id) => client.fetch(&format!("{PATH}/{id}"), &[]).await?,
        None => start(client, &Box::pin(request(&args, client)).await?).await?,
    };
    if state.archive_bytes > 0 && !json {
        let verb = if state.dry_run { "would read" } else { "reads" };
        print_notice(&format!(
            "The verification {verb} up to {} from archives.",
            table::bytes(state.archive_bytes)
        ));
    }
    if args.no_wait {
        if json {
            println!("{}", crate::json!(state));
        } else {
            println!("{}", state.id);
        }
        return Ok(());
    }
    let state = wait(client, state, !json).await?;
    if json {
        println!("{}", crate::json!(state));
    } else {
        print(&state);
        print_omissions(&state);
    }
    outcome(&state)?;
    check_unverified(shared, &state, args.partial)
}

/// Fails if no copy of a selected original was verified. In-place media counts only if the
/// selection has nothing else, because it is never verified.
fn check_unverified(
    shared: &Shared,
    state: &Verification,
    partial: missing::Args,
) -> Result<(), Error> {
    let mut missing = Missing::new(&Bars::new(shared), partial);
    let reason =
        "No copy was verified. Add --include-archives, which can load tapes and cost money.";
    missing.add_several(state.unchecked_originals, "archived file", reason);
    if state.total.files == 0 && !state.dry_run {
        let reason = "Its own storage isn't verified.";
        missing.add_several(state.in_place_files, "in-place file", reason);
    }
    missing.check("verification", "file")
}

async fn request(args: &Args, client: &Client) -> Result<VerifyOriginals, Error> {
    let mut request = VerifyOriginals {
        selection: None,
        node: args.node.clone(),
        archive: args.archive.clone(),
        include_archives: args.include_archives,
        check_archives: false,
        dry_run: args.dry_run,
    };
    if !args.selection.is_empty() {
        request.selection = Some(args.selection.resolve(client).await?);
    } else if args.node.is_none() && args.archive.is_none() {
        let hint = "name videos, or use --project, --card, --bin, --search, --node or --archive";
        return Err(Error::new(Kind::Usage, "nothing to verify was selected").hint(hint));
    }
    Ok(request)
}

pub(crate) async fn start(
    client: &Client,
    request: &VerifyOriginals,
) -> Result<Verification, Error> {
    Box::pin(client.post_json(PATH, request)).await
}

/// Polls a verification until it has finished. Progress is shown only on a terminal.
pub(crate) async fn wait(
    client: &Client,
    mut state: Verification,
    shows_progress: bool,
) -> Result<Verification, Error> {
    let (path, began) = (format!("{PATH}/{}", state.id), Instant::now());
    let mut shown_at = began;
    while !state.is_finished {
        tokio::time::sleep((began.elapsed() / 4).clamp(POLL_EVERY.0, POLL_EVERY.1)).await;
        state = Box::pin(client.fetch_with_retry(&path, &[])).await?;
        if shows_progress && shown_at.elapsed() >= PROGRESS_EVERY && std::io::stderr().is_terminal()
        {
            shown_at = Instant::now();
            let [done, total] = [state.done.bytes, state.total.bytes].map(table::bytes);
            print_notice(&format!("Verified {done} of {total}"));
        }
    }
    Ok(state)
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(super) fn print(state: &Verification) {
    let listed = if state.total.files <= ROWS_MAX {
        &state.copies
    } else {
        &state.problems
    };
    let rows = table_rows(listed);
    if !rows.is_empty() {
        table::print(["ID", "COPY", "RESULT", "LAST VERIFIED", "NAME"], &rows);
    }
    let results = &state.results;
    let counts = [
        (results.intact, CopyResult::Intact),
        (results.repaired, CopyResult::Repaired),
        (results.damaged, CopyResult::Damaged),
        (results.offline, CopyResult::Offline),
        (results.size_checked, CopyResult::SizeChecked),
        (results.not_read, CopyResult::NotRead),
    ];
    let counts = counts.into_iter().filter(|(count, _)| *count > 0);
    let counts: Vec<String> = counts
        .map(|(count, it)| format!("{count} {}", name(it)))
        .collect();
    if counts.is_empty() {
        println!("The selection has no copies to verify.");
        return;
    }
    println!("Copies: {}.", counts.join(", "));
    if let Some(at) = state.oldest_verified_at {
        println!("Oldest verification: {}.", table::time(at));
    }
    if state.never_verified > 0 {
        println!("Copies without a recorded time: {}.", state.never_verified);
    }
}

fn print_omissions(state: &Verification) {
    let is_unread =
        |copy: &VerifiedCopy| copy.archive.is_some() && copy.result == CopyResult::NotRead;
    if state.unchecked_originals == 0 && !state.dry_run && state.copies.iter().any(is_unread) {
        print_notice("To read all copies in archives too, add --include-archives.");
    }

    if let Some(notice) = in_place_notice(state) {
        print_notice(&notice);
    }
}

pub(crate) fn in_place_notice(state: &Verification) -> Option<String> {
    let files = table::count(state.in_place_files, "file");
    (state.in_place_files > 0)
        .then(|| format!("In-place media isn't verified on its own storage: {files}."))
}

/// Copies in hidden projects have no names, so they share one row for each location and result.
/// It shows their oldest verification.
fn table_rows(copies: &[VerifiedCopy]) -> Vec<[String; 5]> {
    let mut rows = Vec::new();
    let mut hidden = BTreeMap::new();
    for copy in copies {
        if let Some(filename) = &copy.filename {
            rows.push(row(copy, filename));
            continue;
        }
        let node = copy.node.as_ref().filter(|_| copy.archive.is_none());
        let key = (&copy.archive, node, name(copy.result));
        let (oldest, count) = hidden.entry(key).or_insert((copy, 0_u64));
        *count += 1;
        if copy.verified_at < oldest.verified_at {
            *oldest = copy;
        }
    }

    for (oldest, count) in hidden.into_values() {
        let files = table::count(count, "file");
        rows.push(row(oldest, &format!("({files} in hidden projects)")));
    }
    rows
}

fn row(copy: &VerifiedCopy, label: &str) -> [String; 5] {
    let place = match &copy.archive {
        Some(archive) => format!("archive {archive}"),
        None => format!("node {}", copy.node.as_deref().unwrap_or_default()),
    };
    [
        copy.video.map_or_else(String::new, |id| id.to_string()),
        table::printable(&place),
        name(copy.result).to_owned(),
        copy.verified_at
            .map_or_else(|| "unknown".to_owned(), table::time),
        table::printable(label),
    ]
}

const fn name(result: CopyResult) -> &'static str {
    match result {
        CopyResult::NotRead => "not read",
        CopyResult::Intact => "intact",
        CopyResult::Repaired => "repaired",
        CopyResult::Damaged => "damaged",
        CopyResult::Offline => "unavailable",
        CopyResult::SizeChecked => "checked by size only",
    }
}

/// Fails if the verification didn't finish, damage remains, or a copy couldn't be read.
pub(super) fn outcome(state: &Verification) -> Result<(), Error> {
    let failed = |message: &str| Error::new(Kind::Failed, message);
    if let Some(error) = &state.error {
        Err(failed(&table::printable(error)).hint("run the command again"))
    } else if state.results.damaged > 0 && !state.dry_run {
        let error = failed("some copies are damaged, and no other copy could repair them");
        Err(error
            .hint("upload the files again, or restore them if they are in a cold archive")
            .hint("if a copy was deleted from a bucket with versioning or Object Lock, remove its delete marker and run the command again"))
    } else if state.results.offline > 0 && !state.dry_run {
        let error = failed(
            "some copies couldn't be verified, because their node is offline, or their archive is unreachable or read-only",
        );
        Err(error.hint("check `reelmesh status` and `reelmesh archives`"))
    } else {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hidden_copies_share_a_row_without_hiding_damage() {
        let copy = |filename: Option<&str>, result| VerifiedCopy {
            filename: filename.map(str::to_owned),
            result,
            ..VerifiedCopy::default()
        };
        let rows = table_rows(&[
            copy(None, CopyResult::Intact),
            copy(Some("a.mov"), CopyResult::Intact),
            copy(None, CopyResult::Damaged),
            copy(None, CopyResult::Intact),
        ]);

        let rows: Vec<_> = rows
            .iter()
            .map(|cells| format!("{} {}", cells[2], cells[4]))
            .collect();
        assert_eq!(
            rows,
            [
                "intact a.mov",
                "damaged (1 file in hidden projects)",
                "intact (2 files in hidden projects)"
            ]
        );
    }
}
