//! `reelmesh archives`: lists, drains, removes and accepts archives.

use std::time::{Duration, Instant};

use api_types::Page;
use api_types::storage::archives::{
    AcceptArchive, ArchiveAcceptance, ArchiveDrain, ArchiveRemoval, DrainArchive, RemoveArchive,
};
use api_types::storage::originals::ArchiveInfo;
use api_types::storage::verify::{Verification, VerifyOriginals};
use serde::Serialize;

use super::progress::total;
use super::verify;
use crate::client::Client;
use crate::progress::print_notice;
use crate::{Error, Kind, Shared, examples, prompt, table};

/// Limits of the time between two polls, each of which inspects all files in the archive.
const POLL_EVERY: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(30));

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// List the archives.
    #[command(after_help = examples!("archives ls"))]
    Ls,
    /// Copy all originals in an archive to another one, including those in the trash.
    ///
    /// Nothing is deleted. Run it again to see the progress.
    #[command(after_help = examples!("archives drain nas --to new-nas --wait"))]
    Drain(DrainArgs),
    /// Remove an archive that is drained or lost. Its files are not deleted.
    #[command(after_help = examples!("archives rm nas", "archives rm nas --lost"))]
    Rm(RemoveArgs),
    /// Use an archive again whose files were copied without the folder `.reelmesh`.
    ///
    /// This looks for the recorded files at the archive's URL, writes its markers again, and then
    /// verifies every file.
    #[command(after_help = examples!("archives accept nas --dry-run", "archives accept nas"))]
    Accept(AcceptArgs),
}

#[derive(Debug, clap::Args)]
struct DrainArgs {
    /// Name of the archive.
    name: String,
    /// Name of the archive that gets the copies.
    #[arg(long = "to", value_name = "OTHER")]
    target: String,
    /// Wait until all copies are verified.
    #[arg(long)]
    wait: bool,
    /// Restore from cold archives without asking.
    #[arg(long, short)]
    yes: bool,
    /// Only show what would be copied.
    #[arg(long, conflicts_with = "wait")]
    dry_run: bool,
}

#[derive(Debug, clap::Args)]
struct RemoveArgs {
    /// Name of the archive.
    name: String,
    /// The archive is permanently gone. Originals that were only there become lost.
    #[arg(long)]
    lost: bool,
    /// Only show which originals depend on the archive.
    #[arg(long)]
    dry_run: bool,
}

#[derive(Debug, clap::Args)]
struct AcceptArgs {
    /// Name of the archive.
    name: String,
    /// Only look for the files.
    #[arg(long)]
    dry_run: bool,
    /// Accept it although some files are missing.
    #[arg(long, short)]
    yes: bool,
}

/// The results of `archives accept`.
#[derive(Debug, Serialize)]
struct AcceptReport {
    acceptance: ArchiveAcceptance,
    /// `None` in a dry run.
    verification: Option<Verification>,
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = &Client::new(shared)?;

    match args.action.unwrap_or(Action::Ls) {
        Action::Ls => list(shared, client).await,
        Action::Drain(args) => Box::pin(drain(shared, client, args)).await,
        Action::Rm(args) => Box::pin(remove(shared, client, args)).await,
        Action::Accept(args) => Box::pin(accept(shared, client, args)).await,
    }
}

pub(super) async fn list(shared: &Shared, client: &Client) -> Result<(), Error> {
    let page: Page<ArchiveInfo> = client.fetch("/originals/archives", &[]).await?;
    let head = ["NAME", "TYPE", "STATE", "SITE", "FILES", "SIZE", "NODES"];
    let empty = "No archives to show. Only managers and administrators can list archives, which are configured in cluster.toml.";
    table::print_list(shared, &page.items, empty, head, |archive| {
        let details = archive.details.as_ref();
        let kind = if archive.is_cold { "cold" } else { "online" };
        let retained = details
            .filter(|it| it.is_retained)
            .map_or("", |_| ", retained");
        let state = match details {
            _ if !archive.is_available => "unreachable",
            Some(details) if !details.problems.is_empty() => "failing",
            _ => "available",
        };
        let cells = [
            Some(archive.name.clone()),
            Some(format!("{kind}{retained}")),
            Some(state.to_owned()),
            details.and_then(|it| it.site.clone()),
            details.map(|it| it.stored.files.to_string()),
            details.map(|it| table::bytes(it.stored.bytes)),
            details.map(|it| it.nodes.join(", ")),
        ];
        cells.map(|cell| table::printable(cell.as_deref().unwrap_or("-")))
    });
    let details = page.items.iter().filter_map(|it| it.details.as_ref());
    for problem in details.flat_map(|it| &it.problems).filter(|_| !shared.json) {
        print_notice(&table::printable(problem));
    }
    Ok(())
}

async fn drain(shared: &Shared, client: &Client, args: DrainArgs) -> Result<(), Error> {
    let mut request = DrainArchive {
        archive: args.name,
        to: args.target,
        max_cold_bytes: 0,
        dry_run: true,
    };
    let mut state = send(client, &request).await?;
    if args.dry_run {
        print_drain(shared, &state);
        return Ok(());
    }
    if state.cold_bytes > 0 && !args.yes {
        confirm_cold(shared, state.cold_bytes)?;
    }

    request.max_cold_bytes = state.cold_bytes;
    request.dry_run = false;
    let began = Instant::now();
    let mut shown = Vec::new();
    loop {
        state = send(client, &request).await?;
        for problem in state
            .problems
            .iter()
            .filter(|problem| !shown.contains(*problem))
        {
            print_notice(&table::printable(problem));
        }
        shown.clone_from(&state.problems);

        if state.remaining.files == 0 {
            if !args.wait || state.queued.files + state.copying.files == 0 {
                break;
            }
            // The confirmation doesn't cover files whose online copies fail later.
            request.max_cold_bytes = 0;
            tokio::time::sleep((began.elapsed() / 20).clamp(POLL_EVERY.0, POLL_EVERY.1)).await;
        }
    }

    print_drain(shared, &state);
    if state.skipped.files > 0 {
        let message = format!("skipped {}", table::count(state.skipped.files, "file"));
        return Err(Error::new(Kind::Failed, message));
    }
    Ok(())
}

async fn send(client: &Client, request: &DrainArchive) -> Result<ArchiveDrain, Error> {
    Box::pin(client.post_and_wait("/originals/archives/drain", request)).await
}

fn confirm_cold(shared: &Shared, cold_bytes: u64) -> Result<(), Error> {
    let size = table::bytes(cold_bytes);
    let what = format!("restores {size} from cold storage, which can take hours and cost money");

    if shared.json || !prompt::is_interactive() {
        return Err(Error::new(Kind::Usage, format!("this {what}")).hint("add --yes to confirm"));
    }
    if prompt::confirm(&format!("This {what}. Continue?")) {
        return Ok(());
    }
    Err(Error::new(Kind::Failed, "nothing was copied"))
}

fn print_drain(shared: &Shared, state: &ArchiveDrain) {
    let mut lines = vec![
        ("to copy", total(state.queued)),
        ("copying", total(state.copying)),
        ("copied", total(state.copied)),
    ];
    if state.cold_bytes > 0 {
        lines.push(("cold restore", table::bytes(state.cold_bytes)));
    }
    if state.skipped.files > 0 {
        lines.push(("skipped", total(state.skipped)));
    }
    for file in &state.skipped_files {
        let text = format!("{}: {}", file.filename, file.reason);
        lines.push(("reason", table::printable(&text)));
    }

    table::details(shared, state, &lines);
}

async fn remove(shared: &Shared, client: &Client, args: RemoveArgs) -> Result<(), Error> {
    let request = RemoveArchive {
        archive: args.name,
        lost: args.lost,
        dry_run: args.dry_run,
    };
    let removal: ArchiveRemoval = client
        .post_and_wait("/originals/archives/remove", &request)
        .await?;

    let mut lines = vec![
        ("stored", total(removal.stored)),
        ("at risk", total(removal.at_risk)),
        ("lost", total(removal.lost)),
    ];
    for file in &removal.lost_files {
        let text = format!("{} {}", file.id, file.filename);
        lines.push(("lost file", table::printable(&text)));
    }
    table::details(shared, &removal, &lines);

    if !request.dry_run && !shared.json {
        print_notice(
            "The archive was removed, and its files were not deleted. Remove its section from cluster.toml.",
        );
    }
    Ok(())
}

async fn accept(shared: &Shared, client: &Client, args: AcceptArgs) -> Result<(), Error> {
    let send = async |dry_run| {
        let archive = args.name.clone();
        let request = AcceptArchive { archive, dry_run };
        Box::pin(client.post_and_wait("/originals/archives/accept", &request)).await
    };
    let mut acceptance: ArchiveAcceptance = send(true).await?;

    if !args.dry_run {
        let missing = acceptance.sampled_files - acceptance.found_files;
        if missing > 0 && !acceptance.had_marker && !args.yes {
            let message = format!(
                "the archive lacks {} of the {} that were looked up",
                missing,
                table::count(acceptance.sampled_files, "file")
            );
            return Err(Error::new(Kind::Usage, message)
                .hint("finish copying its files first, or add --yes if they are lost"));
        }
        acceptance = send(false).await?;
    }

    let mut report = AcceptReport {
        acceptance,
        verification: None,
    };
    if !args.dry_run {
        let request = VerifyOriginals {
            archive: Some(args.name.clone()),
            ..Default::default()
        };
        let started = verify::start(client, &request).await?;
        report.verification = Some(verify::wait(client, started, !shared.json).await?);
    }

    let marker = match (acceptance.had_marker, args.dry_run) {
        (true, _) => "present",
        (false, true) => "missing",
        (false, false) => "written",
    };
    let sample = format!(
        "{} of {} found",
        acceptance.found_files,
        table::count(acceptance.sampled_files, "file")
    );
    let lines = [("marker", marker.to_owned()), ("sample", sample)];
    table::details(shared, &report, &lines);

    let Some(verification) = &report.verification else {
        return Ok(());
    };
    if !shared.json {
        verify::print(verification);
    }
    verify::outcome(verification)
}
