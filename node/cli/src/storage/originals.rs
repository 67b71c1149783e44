//! `reelmesh originals`: archives originals and restores them.

use api_types::Page;
use api_types::storage::originals::{
    ArchivalSummary, ArchiveInfo, ArchiveOriginals, ArchivedCopyState, CancelOriginals, FileTotal,
    OriginalSelection, OriginalsChange, OriginalsStatusQuery, RestoreOriginals,
};

use super::progress::{self, Goal, total};
use super::selection::SelectionArgs;
use super::{import, take_over, traffic, verify};
use crate::client::Client;
use crate::progress::print_notice;
use crate::{Error, Kind, Shared, examples, prompt, table};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Action {
    /// Move originals to an archive, to free the nodes' disks.
    ///
    /// The nodes remove their copies only after they have read the archive's copies back. The
    /// videos stay in the library and still play. To hide a project instead, use
    /// `reelmesh projects archive`.
    #[command(after_help = examples!("originals archive interview.mov --wait", "originals archive --project Documentary --to glacier --dry-run", "originals archive --card A001 --to nas --keep"))]
    Archive(ArchiveArgs),
    /// Bring archived originals back to the nodes.
    ///
    /// The archives keep their copies. A restore from a cold archive can take hours and cost money,
    /// so it shows its size and asks first.
    #[command(after_help = examples!("originals restore interview.mov --wait", "originals restore --project Documentary --yes"))]
    Restore(RestoreArgs),
    /// Stop archiving or restoring originals, and leave them where they are.
    #[command(after_help = examples!("originals cancel --project Documentary"))]
    Cancel(SelectionArgs),
    /// Show where originals are, and what archiving or restoring is waiting for.
    #[command(after_help = examples!("originals status interview.mov", "originals status --project Documentary --archive glacier"))]
    Status {
        #[command(flatten)]
        selection: SelectionArgs,
        /// Count only the copies in this archive.
        #[arg(long, value_name = "NAME")]
        archive: Option<String>,
    },
    /// List the archives, like `reelmesh archives ls`.
    #[command(after_help = examples!("originals archives"))]
    Archives,
    /// Read the copies of originals now, and repair damaged ones.
    #[command(after_help = examples!("originals verify --card A001"))]
    Verify(verify::Args),
    /// Add the files in an archive to the library.
    #[command(after_help = examples!("originals import nas"))]
    Import(import::Args),
    /// Become the owner of an archive, import it and verify it.
    #[command(after_help = examples!("originals take-over nas --dry-run"))]
    TakeOver(take_over::Args),
}

#[derive(Debug, clap::Args)]
pub(crate) struct ArchiveArgs {
    #[command(flatten)]
    selection: SelectionArgs,
    /// Name of the archive. Optional if there is only one.
    #[arg(long = "to", value_name = "NAME")]
    archive: Option<String>,
    /// Keep the nodes' copies too.
    #[arg(long)]
    keep: bool,
    /// Wait until the originals are archived.
    #[arg(long)]
    wait: bool,
    /// Only show what would be archived.
    #[arg(long, conflicts_with = "wait")]
    dry_run: bool,
}

#[derive(Debug, clap::Args)]
pub(crate) struct RestoreArgs {
    #[command(flatten)]
    selection: SelectionArgs,
    /// Wait until a node has each original.
    #[arg(long)]
    wait: bool,
    /// Restore from cold archives without asking.
    #[arg(long, short)]
    yes: bool,
    /// Only show what would be restored.
    #[arg(long, conflicts_with = "wait")]
    dry_run: bool,
}

pub(crate) async fn run(shared: &Shared, action: Action) -> Result<(), Error> {
    let client = &Client::new(shared)?;
    match action {
        Action::Archive(args) => Box::pin(archive(shared, client, args)).await,
        Action::Restore(args) => Box::pin(restore(shared, client, args)).await,
        Action::Cancel(args) => {
            let selection = select(client, &args).await?;
            let change = send(client, "/originals/cancel", &CancelOriginals { selection }).await?;
            let text = format!("Cancelled the work on {}.", total(change.changed));
            print(shared, &change, text);
            check_skipped(&change, false)
        }
        Action::Status { selection, archive } => {
            let selection = select(client, &selection).await?;
            let query = OriginalsStatusQuery { selection, archive };
            progress::show(shared, client, &query).await
        }
        Action::Archives => super::archives::list(shared, client).await,
        Action::Verify(args) => Box::pin(verify::run(shared, args)).await,
        Action::TakeOver(args) => Box::pin(take_over::run(shared, args)).await,
        Action::Import(args) => Box::pin(import::run(shared, args)).await,
    }
}

async fn select(client: &Client, args: &SelectionArgs) -> Result<OriginalSelection, Error> {
    if args.is_empty() {
        let error = Error::new(Kind::Usage, "no originals are selected");
        return Err(error.hint("name videos, or use --project, --card, --bin or --search"));
    }
    Box::pin(args.resolve(client)).await
}

async fn archive(shared: &Shared, client: &Client, args: ArchiveArgs) -> Result<(), Error> {
    let request = ArchiveOriginals {
        selection: select(client, &args.selection).await?,
        archive: match args.archive {
            Some(name) => name,
            None => only_archive(client).await?,
        },
        keep_local: args.keep,
        dry_run: args.dry_run,
    };
    let mut change = send(client, "/originals/archive", &request).await?;
    if args.wait && !shared.json {
        // The wait ends with an error that gives these reasons.
        change.kept_because.clear();
    }
    let verb = match (args.dry_run, args.keep) {
        (true, true) => "Would copy",
        (true, false) => "Would archive",
        (false, true) => "Copying",
        (false, false) => "Archiving",
    };
    let text = format!("{verb} {} to {}.", total(change.changed), request.archive);
    print(shared, &change, text);
    if args.dry_run {
        traffic::print(shared, change.traffic, "the archive");
        return Ok(());
    }
    let is_named = !request.selection.videos.is_empty();
    let query = OriginalsStatusQuery {
        selection: request.selection,
        archive: Some(request.archive),
    };
    if args.wait {
        let goal = if args.keep { Goal::Copy } else { Goal::Archive };
        progress::wait(shared, client, &query, goal).await?;
    } else {
        progress::print_problems(shared, client, &query).await;
    }
    check_skipped(&change, is_named)
}

async fn only_archive(client: &Client) -> Result<String, Error> {
    let page: Page<ArchiveInfo> = client.fetch("/originals/archives", &[]).await?;
    let names: Vec<String> = page.items.into_iter().map(|it| it.name).collect();
    match names.as_slice() {
        [name] => Ok(name.clone()),
        [] => Err(
            Error::new(Kind::NotFound, "there is no archive that you can use").hint(
                "archiving needs the manager role and an [[archive]] section in cluster.toml",
            ),
        ),
        _ => {
            let hint = format!("choose one with --to: {}", names.join(", "));
            Err(Error::new(Kind::Usage, "there are several archives").hint(table::printable(&hint)))
        }
    }
}

async fn restore(shared: &Shared, client: &Client, args: RestoreArgs) -> Result<(), Error> {
    const PATH: &str = "/originals/restore";
    let mut request = RestoreOriginals {
        selection: select(client, &args.selection).await?,
        max_cold_bytes: 0,
        dry_run: true,
    };
    let query = OriginalsStatusQuery {
        selection: request.selection.clone(),
        archive: None,
    };
    let mut planned = send(client, PATH, &request).await?;
    let restoring = progress::optional_status(shared, client, &query)
        .await
        .restoring;
    if args.dry_run {
        let ongoing = take_ongoing(&mut planned, restoring);
        print(
            shared,
            &planned,
            describe_restore("Would restore", &planned, ongoing),
        );
        traffic::print(shared, planned.traffic, "the nodes");
        return Ok(());
    }
    if planned.cold_bytes > 0 && !args.yes {
        confirm_cold(shared, &planned)?;
    }
    (request.max_cold_bytes, request.dry_run) = (planned.cold_bytes, false);
    let mut change = send(client, PATH, &request).await?;
    let ongoing = take_ongoing(&mut change, restoring);
    print(
        shared,
        &change,
        describe_restore("Restoring", &change, ongoing),
    );
    if args.wait {
        progress::wait(shared, client, &query, Goal::Restore).await?;
    } else {
        progress::print_problems(shared, client, &query).await;
    }
    check_skipped(&change, false)
}

/// Removes the files that an earlier request is still restoring from the unchanged ones, and
/// returns them.
fn take_ongoing(change: &mut OriginalsChange, restoring: FileTotal) -> FileTotal {
    let files = restoring.files.min(change.unchanged.files);
    let bytes = restoring.bytes.min(change.unchanged.bytes);
    change.unchanged.files -= files;
    change.unchanged.bytes -= bytes;
    FileTotal { files, bytes }
}

fn describe_restore(verb: &str, change: &OriginalsChange, ongoing: FileTotal) -> String {
    let kept = change.still_on_nodes;
    let fetched = FileTotal {
        files: change.changed.files.saturating_sub(kept.files),
        bytes: change.changed.bytes.saturating_sub(kept.bytes),
    };
    let cold = match change.cold_bytes {
        0 => String::new(),
        bytes => format!(", including {} from cold storage", table::bytes(bytes)),
    };

    let started = format!("{verb} {}{cold}.", total(fetched));
    let earlier = format!("Already restoring {}.", total(ongoing));
    match (fetched.files, ongoing.files) {
        (0, 0) if change.skipped.files == 0 => "No files need to be restored.".to_owned(),
        (_, 0) => started,
        (0, _) => earlier,
        _ => format!("{started} {earlier}"),
    }
}

fn confirm_cold(shared: &Shared, planned: &OriginalsChange) -> Result<(), Error> {
    let size = table::bytes(planned.cold_bytes);
    let what = format!("restores {size} from cold storage, which can take hours and cost money");
    if shared.json || !prompt::is_interactive() {
        return Err(Error::new(Kind::Usage, format!("this {what}")).hint("add --yes to confirm"));
    }
    if planned.has_room == Some(false) {
        print_notice(NO_ROOM);
    }
    if prompt::confirm(&format!("This {what}. Continue?")) {
        return Ok(());
    }
    Err(Error::new(Kind::Failed, "nothing was restored"))
}

const NO_ROOM: &str = "The nodes don't have enough space for all copies of these originals.";

/// Repeats a request until nothing remains. Returns the first response, with all changed files.
async fn send(
    client: &Client,
    path: &str,
    request: &impl serde::Serialize,
) -> Result<OriginalsChange, Error> {
    let mut whole: OriginalsChange = Box::pin(client.post_json(path, request)).await?;
    while whole.remaining.files > 0 {
        let left = total(whole.remaining);
        let hint = format!("run the command again for the remaining {left}");
        let next: OriginalsChange = Box::pin(client.post_json(path, request))
            .await
            .map_err(|error| error.hint(hint.clone()))?;
        if next.remaining.files >= whole.remaining.files {
            return Err(Error::new(Kind::Failed, "the selection keeps growing").hint(hint));
        }
        whole.changed.files += next.changed.files;
        whole.changed.bytes += next.changed.bytes;
        whole.remaining = next.remaining;
    }
    Ok(whole)
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn print(shared: &Shared, change: &OriginalsChange, headline: String) {
    if shared.json {
        println!("{}", crate::json!(change));
        return;
    }
    let mut lines = vec![headline];
    if change.still_on_nodes.files > 0 {
        let files = total(change.still_on_nodes);
        lines.push(format!("Still on the nodes, and kept there: {files}."));
    }
    if change.unchanged.files > 0 {
        lines.push(format!("{} needed no change.", total(change.unchanged)));
    }
    if change.in_place.files > 0 {
        let files = total(change.in_place);
        lines.push(format!("In-place media stays on its own storage: {files}."));
    }
    if change.videos_to_render > 0 {
        let videos = table::count(change.videos_to_render, "video");
        lines.push(format!(
            "The remaining renditions of {videos} are rendered first."
        ));
    }
    lines.extend(change.kept_because.iter().map(progress::reason));
    if change.has_room == Some(false) {
        lines.push(NO_ROOM.to_owned());
    }
    let skipped = change.skipped_files.iter();
    lines.extend(skipped.map(|file| format!("{}: skipped. {}", file.filename, file.reason)));
    println!("{}", table::printable_lines(&lines));
    if change.single_copy_files > 0 {
        let files = table::count(change.single_copy_files, "file");
        print_notice(&format!(
            "Warning: this leaves only 1 copy of {files}. Use --keep or a second archive for another."
        ));
    }
}

/// Fails if files were skipped. In-place media counts only if the user named it.
fn check_skipped(change: &OriginalsChange, is_named: bool) -> Result<(), Error> {
    let files = change.skipped.files + if is_named { change.in_place.files } else { 0 };
    if files == 0 {
        return Ok(());
    }
    let message = format!("skipped {}", table::count(files, "file"));
    Err(Error::new(Kind::Failed, message))
}

/// The labelled lines about archives in `reelmesh show` and `reelmesh cards show`.
pub(crate) fn archive_facts(summary: &ArchivalSummary) -> Vec<(&'static str, String)> {
    let copies = summary.copies.iter().map(|copy| {
        let state = match copy.state {
            ArchivedCopyState::Online => "online",
            ArchivedCopyState::Cold => "cold",
            ArchivedCopyState::Pending => "pending",
            ArchivedCopyState::Damaged => "damaged",
        };
        let verified = copy
            .verified_at
            .map_or_else(String::new, |at| format!(", verified {}", table::time(at)));
        let hidden = "path hidden (moved from a restricted project)";
        let path = copy.path.as_deref().unwrap_or(hidden);
        (
            "archive copy",
            format!("{}: {path} ({state}{verified})", copy.archive),
        )
    });
    let lines = [("archive", summary.detail.clone())]
        .into_iter()
        .chain(copies);
    let lines = lines.map(|(label, text)| (label, table::printable(&text)));
    lines.collect()
}

#[cfg(test)]
mod tests {
    use super::{FileTotal, OriginalsChange, describe_restore, take_ongoing, total};
    use crate::{ClientOnly, definition};

    #[test]
    fn files_on_the_nodes_are_not_counted_as_restored() {
        let files = |files, bytes| FileTotal { files, bytes };
        let change = OriginalsChange {
            changed: files(3, 30),
            still_on_nodes: files(1, 10),
            ..OriginalsChange::default()
        };
        let expected = format!("Restoring {}.", total(files(2, 20)));
        assert_eq!(
            describe_restore("Restoring", &change, files(0, 0)),
            expected
        );
    }

    #[test]
    fn a_repeated_restore_is_reported_as_ongoing() {
        let one = FileTotal { files: 1, bytes: 9 };
        let mut change = OriginalsChange {
            unchanged: one,
            ..OriginalsChange::default()
        };

        let ongoing = take_ongoing(&mut change, one);
        let expected = format!("Already restoring {}.", total(one));
        assert_eq!(describe_restore("Restoring", &change, ongoing), expected);
        assert_eq!(change.unchanged.files, 0);
    }

    #[test]
    fn the_archive_is_not_mistaken_for_the_server() {
        let server_and_archive = |line: &str| {
            let all = definition::<ClientOnly>().try_get_matches_from(line.split(' '));
            let all = all.unwrap();
            let own = all.subcommand().unwrap().1.subcommand().unwrap().1;
            let values = [all.get_one::<String>("to"), own.get_one("archive")];
            values.map(|value| value.cloned().unwrap_or_default())
        };
        let line = "reelmesh originals archive a.mov --to nas";
        assert_eq!(server_and_archive(line), ["", "nas"]);
        assert_eq!(
            server_and_archive(&format!("{line} --server b")),
            ["b", "nas"]
        );
        let line = "reelmesh --server b originals archive a.mov --to nas";
        assert_eq!(server_and_archive(line), ["b", "nas"]);
    }
}
