//! `reelmesh originals take-over`: makes this cluster the owner of an archive, and reconciles the
//! catalogue with it.

use api_types::storage::import::{ArchiveImport, ArchiveTakeover, ImportArchive, TakeOverArchive};
use api_types::storage::verify::{Verification, VerifyOriginals};
use serde::Serialize;

use super::{import, verify};
use crate::client::Client;
use crate::progress::print_notice;
use crate::{Error, Kind, Shared, prompt, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The archive's name in `cluster.toml`.
    archive: String,
    /// Show its owner, its pending deletions and the originals that the catalogue doesn't know, and
    /// change nothing.
    #[arg(long)]
    dry_run: bool,
    /// Don't ask for confirmation.
    #[arg(long)]
    yes: bool,
}

/// The results of the three steps.
#[derive(Debug, Serialize)]
struct Report {
    takeover: ArchiveTakeover,
    import: ArchiveImport,
    verification: Verification,
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;

    if args.dry_run || !args.yes {
        let preview = Box::pin(all_steps(shared, &client, &args.archive, true)).await?;
        if args.dry_run || !shared.json {
            print(shared, &preview);
        }
        if args.dry_run {
            return Ok(());
        }
        confirm(&preview)?;
    }

    let report = Box::pin(all_steps(shared, &client, &args.archive, false)).await?;
    print(shared, &report);
    import::outcome(&report.import)?;
    verify::outcome(&report.verification)
}

async fn all_steps(
    shared: &Shared,
    client: &Client,
    archive: &str,
    dry_run: bool,
) -> Result<Report, Error> {
    let request = TakeOverArchive {
        archive: archive.to_owned(),
        dry_run,
    };
    let takeover: ArchiveTakeover = client
        .post_and_wait("/originals/take-over", &request)
        .await?;

    let request = ImportArchive {
        archive: archive.to_owned(),
        dry_run,
        ..Default::default()
    };
    let import = import::all_parts(shared, client, request).await?;

    let request = VerifyOriginals {
        archive: Some(archive.to_owned()),
        dry_run,
        ..Default::default()
    };
    let started = verify::start(client, &request).await?;
    let verification = verify::wait(client, started, !shared.json).await?;

    Ok(Report {
        takeover,
        import,
        verification,
    })
}

fn print(shared: &Shared, report: &Report) {
    let takeover = &report.takeover;
    let dry_run = report.verification.dry_run;
    let owner = takeover.other_owner.as_deref().map_or_else(
        || "this cluster".to_owned(),
        |id| format!("cluster {}", table::printable(id)),
    );
    let pending = takeover.pending_deletions;

    let mut fields = vec![
        (if dry_run { "Owner" } else { "Previous owner" }, owner),
        (
            "Pending deletions",
            format!(
                "{}, {}",
                table::count(pending.files, "file"),
                table::bytes(pending.bytes)
            ),
        ),
        (
            "Announced deletions",
            table::count(takeover.announced_deletions, "file"),
        ),
    ];
    fields.extend(import::fields(&report.import, dry_run));
    if dry_run {
        let bytes = report.verification.archive_bytes
            + report.import.size_bytes
            + report.import.relinked.bytes
            + report.import.moved.bytes;
        fields.push(("To verify", format!("up to {}", table::bytes(bytes))));
    }

    table::details(shared, report, &fields);
    if shared.json {
        return;
    }

    import::print_notices(&report.import);
    if !dry_run {
        verify::print(&report.verification);
    }
    if takeover.deletions_held {
        print_notice(
            "Warning: deletions are held, and the catalogue may lack later locks, moves and restores from the trash. Check `reelmesh trash ls`, `reelmesh projects ls` and `reelmesh deletions` before you resume.",
        );
    } else if pending.files > 0 {
        print_notice(
            "Warning: the pending deletions will be carried out. List them with `reelmesh deletions`.",
        );
    }
}

fn confirm(preview: &Report) -> Result<(), Error> {
    let effect = if preview.takeover.other_owner.is_some() {
        "a takeover makes the archive read-only for its owner, and reads all its originals"
    } else {
        "a takeover reads all originals in the archive"
    };

    if prompt::is_interactive() && prompt::confirm(&format!("Warning: {effect}. Continue?")) {
        return Ok(());
    }
    Err(Error::new(Kind::Usage, effect).hint("add --yes to take it over"))
}
