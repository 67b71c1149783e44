//! `reelmesh originals import`: adds the files in an archive to the library.

use api_types::storage::import::{ArchiveImport, ImportArchive};

use crate::client::Client;
use crate::progress::print_notice;
use crate::{Error, Kind, Shared, prompt, table};

const NOT_IMPORTED: &str = "Warning: an archive has no members, roles or storage policies, and its restrictions and locks can be outdated. Check them in each imported project.";

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The archive's name in `cluster.toml`.
    archive: String,
    /// Import only the project that had this name when its files were archived.
    #[arg(long, value_name = "NAME")]
    project: Option<String>,
    /// Also import the files that another cluster has deleted permanently, but not removed yet.
    #[arg(long)]
    include_deleted: bool,
    /// Show how much would be imported, and change nothing.
    #[arg(long)]
    dry_run: bool,
    /// Don't ask before importing from a cold archive.
    #[arg(long)]
    yes: bool,
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let mut request = ImportArchive {
        archive: args.archive,
        project: args.project.clone(),
        include_deleted: args.include_deleted,
        dry_run: true,
        cursor: None,
    };
    let mut total = all_parts(shared, &client, request.clone()).await?;
    if !args.dry_run {
        if total.is_cold && !total.projects.is_empty() && !args.yes {
            confirm(&total)?;
        }
        request.dry_run = false;
        total = all_parts(shared, &client, request).await?;
    }

    table::details(shared, &total, &fields(&total, args.dry_run));
    if !shared.json {
        print_notices(&total);
        if let Some(problem) = &total.archive_problem {
            print_notice(&table::printable(&format!(
                "The archive needs attention: {problem}."
            )));
        }
    }
    if let Some(name) = args.project.filter(|_| has_found_nothing(&total)) {
        let message = format!("found no files that you can see in a project named {name:?}");
        return Err(Error::new(Kind::NotFound, message).hint(
            "names are case-sensitive; to list the projects that still have files to import, use --dry-run without --project",
        ));
    }
    outcome(&total)
}

pub(super) fn fields(total: &ArchiveImport, dry_run: bool) -> [(&'static str, String); 8] {
    let unless_zero = |number: u64, text: String| if number == 0 { String::new() } else { text };
    let files = |number: u64| unless_zero(number, table::count(number, "file"));
    let restored = format!("{} of image sequences", table::bytes(total.restore_bytes));

    [
        (
            if dry_run { "To import" } else { "Imported" },
            amount(total),
        ),
        ("To restore", unless_zero(total.restore_bytes, restored)),
        ("Projects", table::printable(&total.projects.join(", "))),
        ("Known", files(total.known)),
        ("Relinked", files(total.relinked.files)),
        ("Moved", files(total.moved.files)),
        ("Missing", files(total.missing)),
        ("Deleted", files(total.deleted)),
    ]
}

pub(super) fn print_notices(total: &ArchiveImport) {
    for line in total.changes.iter().chain(&total.errors) {
        print_notice(&table::printable(line));
    }
    if !total.projects.is_empty() {
        print_notice(NOT_IMPORTED);
    }
}

/// Also true for a project that the user can't see, which the node reports like an unknown one.
fn has_found_nothing(total: &ArchiveImport) -> bool {
    let changed = total.files + total.relinked.files + total.moved.files;
    let skipped = total.known + total.missing + total.deleted + total.failed;
    changed + skipped == 0
}

pub(super) fn outcome(total: &ArchiveImport) -> Result<(), Error> {
    if total.failed > 0 {
        let message = format!("{} can't be imported", table::count(total.failed, "file"));
        return Err(Error::new(Kind::Failed, message));
    }
    Ok(())
}

fn amount(total: &ArchiveImport) -> String {
    let files = table::count(total.files, "file");
    format!("{files}, {}", table::bytes(total.size_bytes))
}

/// Asks before an import that can cost money or load tapes.
fn confirm(total: &ArchiveImport) -> Result<(), Error> {
    let cost = format!(
        "importing {} from a cold archive restores {} now, and the videos as its `auto_restore` limit allows",
        amount(total),
        table::bytes(total.restore_bytes)
    );
    if prompt::is_interactive() && prompt::confirm(&format!("Warning: {cost}. Continue?")) {
        return Ok(());
    }
    Err(Error::new(Kind::Usage, cost).hint("add --yes to import it"))
}

/// Requests the parts of the archive one by one, and adds up their results.
pub(super) async fn all_parts(
    shared: &Shared,
    client: &Client,
    mut request: ImportArchive,
) -> Result<ArchiveImport, Error> {
    let mut total = ArchiveImport::default();
    loop {
        let part: ArchiveImport = client.post_and_wait("/originals/import", &request).await?;
        total.files += part.files;
        total.size_bytes += part.size_bytes;
        total.restore_bytes += part.restore_bytes;
        total.known += part.known;
        total.relinked.files += part.relinked.files;
        total.relinked.bytes += part.relinked.bytes;
        total.moved.files += part.moved.files;
        total.moved.bytes += part.moved.bytes;
        add_lines(&mut total.changes, part.changes);
        total.missing += part.missing;
        total.deleted += part.deleted;
        total.failed += part.failed;
        add_lines(&mut total.errors, part.errors);
        total.projects.extend(part.projects);
        total.projects.sort_unstable();
        total.projects.dedup();
        (total.is_cold, total.archive_problem) = (part.is_cold, part.archive_problem);
        request.cursor = part.next_cursor;
        if request.cursor.is_none() {
            return Ok(total);
        }
        let verb = if request.dry_run { "Found" } else { "Imported" };
        crate::progress::confirm(shared, &format!("{verb} {} so far.", amount(&total)));
    }
}

/// The node limits the lines of each part, and several parts can have the same note.
fn add_lines(lines: &mut Vec<String>, new: Vec<String>) {
    for line in new {
        if !lines.contains(&line) {
            lines.push(line);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::add_lines;

    #[test]
    fn a_note_is_kept_once_in_a_long_list() {
        let mut lines = vec![String::new(); 1000];
        add_lines(&mut lines, vec!["left out".to_owned(); 2]);
        assert_eq!(lines[1000..], ["left out"]);
    }
}
