//! `reelmesh backup` and `restore`: save the catalogue to a file and load it again.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use crate::backups;
use coordinator::raft::Backup;
use node_base::config;
use node_cli::client::Client;
use node_cli::output::Part;
use node_cli::{Error, Kind, Shared, table};

use super::machine;
use crate::backups::restore::{ItemCounts, Restored};

#[derive(Debug, clap::Args)]
pub(crate) struct BackupArgs {
    /// File to write. An existing file is replaced only once the new backup is complete.
    file: PathBuf,
    /// Back up even if the cluster has no leader. This node's copy of the database may be out of
    /// date.
    #[arg(long)]
    without_leader: bool,
}

#[derive(Debug, clap::Args)]
pub(crate) struct RestoreArgs {
    #[command(flatten)]
    machine: machine::Args,
    /// A scheduled backup, or a file written by `reelmesh backup`.
    file: PathBuf,
    /// Restore even if the data folder already has a database, intact or damaged. The old database
    /// is moved to the `replaced` subfolder.
    #[arg(long)]
    replace: bool,
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) async fn backup(shared: &Shared, args: BackupArgs) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let mut part = Part::private(&args.file)?;
    let temporary = part.temporary().map(Path::to_owned).ok_or_else(|| {
        Error::new(
            Kind::Usage,
            "a backup cannot be verified in a pipe or device",
        )
        .hint("write the backup to a regular file")
    })?;
    let folder = temporary.parent().unwrap_or(&temporary);
    backups::check_outside_origin(folder)
        .map_err(|error| Error::new(Kind::Refused, error.to_string()))?;
    let path = if args.without_leader {
        "/cluster/backup?without_leader=true"
    } else {
        "/cluster/backup"
    };
    // Check the new backup before it replaces an older one.
    let has_checksum = client.download_verified(path, &mut part).await?;
    let backup = match Backup::read(&temporary) {
        Ok(backup) => Some(backup),
        Err(error) if has_checksum && error.kind() == ErrorKind::Unsupported => None,
        Err(error) => return Err(unreadable(&temporary, &error)),
    };
    let size_bytes = part.size_bytes();
    part.commit()?;
    let holds = backup.as_ref().map(|it| ItemCounts::of(&it.catalog));
    if shared.json {
        let file = &args.file;
        let (videos, clips) = holds.map(|it| (it.videos, it.clips)).unzip();
        let kept = holds.map(|it| it.kept);
        println!(
            "{}",
            serde_json::json!({ "file": file, "size_bytes": size_bytes, "videos": videos, "clips": clips, "kept": kept })
        );
        return Ok(());
    }
    let newer = || "checksum verified, but only a newer version can restore it".to_owned();
    println!(
        "Backed up the catalogue to {}: {} ({}).",
        args.file.display(),
        holds.map_or_else(newer, in_words),
        table::bytes(size_bytes)
    );
    if args.without_leader
        && let Some(backup) = &backup
    {
        println!(
            "The backup contains the changes that had reached this node by {}. Later changes may exist on other nodes only.",
            table::time(backup.catalog.at())
        );
    }
    println!(
        "Keep the file private: it contains the keys that sign playback URLs. It does not contain the originals, which are in `blobs` in the nodes' data folders."
    );
    Ok(())
}

pub(crate) async fn restore(shared: &Shared, args: RestoreArgs) -> Result<(), Error> {
    let (config, node) = args.machine.load()?;
    let backup = Backup::read(&args.file).map_err(|error| unreadable(&args.file, &error))?;
    let restored = match backups::restore::restore(&config, &node, backup, args.replace).await {
        Ok(restored) => restored,
        Err(error @ backups::restore::Error::InUse { .. }) => {
            return Err(Error::new(Kind::Refused, error.to_string()).hint(
                "choose an empty folder with --data-dir, or add --replace, which keeps the old catalogue in `replaced`",
            ));
        }
        Err(backups::restore::Error::Failed(error)) => return Err(super::failure(error)),
    };
    print_restored(shared, &node, &restored);
    Ok(())
}

/// Prints what the restored catalogue contains, and which files are missing.
#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) fn print_restored(shared: &Shared, node: &config::Node, restored: &Restored) {
    if shared.json {
        println!(
            "{}",
            serde_json::json!({
                "data_dir": node.data_dir, "cluster": restored.cluster,
                "videos": restored.holds.videos, "clips": restored.holds.clips,
                "kept": restored.holds.kept, "originals": restored.originals,
                "missing": restored.missing, "gone": restored.gone.as_ref().ok(),
            })
        );
        return;
    }
    let data_dir = node.data_dir.display();
    println!(
        "Restored the catalogue to {data_dir}: {}. Start the node with `reelmesh serve`. Every other machine needs a new join token.",
        in_words(restored.holds)
    );
    println!(
        "API tokens that were revoked after this copy of the catalogue was made work again, so revoke them again. Pool tokens no longer work; create new ones with `reelmesh tokens create --pool NAME`."
    );
    if restored.missing > 0 {
        println!(
            "{} of {} originals are missing from this node. Copy `blobs` from the data folders of the old nodes to this or another machine before you start its node.",
            restored.missing, restored.originals
        );
    }
    let origin = &restored.origin;
    if restored.is_origin_shared {
        println!(
            "This is a new cluster, so it leaves the old cluster's files in the origin {origin} alone. Once the old cluster is permanently stopped, run `reelmesh origin accept` on this machine."
        );
    }
    match &restored.gone {
        Ok(0) => {}
        Ok(gone) => println!(
            "The files for {} are missing from the origin {origin} and will be rendered again when the node starts. If the origin is empty, publishing is paused until you run `reelmesh origin accept`. If you still have the files, copy them there and restore again with --replace.",
            count(*gone, "published render", "published renders")
        ),
        Err(error) => println!(
            "Could not check the origin {origin} for published renders ({error}). If they are lost, restore again with --replace once the origin is reachable, and they will be rendered again."
        ),
    }
}

/// Formats the counts as text, for example "3 videos, 1 subclip, 12 other card files".
pub(crate) fn in_words(holds: ItemCounts) -> String {
    let videos = count(holds.videos, "video", "videos");
    let clips = count(holds.clips, "subclip", "subclips");
    if holds.kept == 0 {
        return format!("{videos}, {clips}");
    }
    let kept = count(holds.kept, "other card file", "other card files");
    format!("{videos}, {clips}, {kept}")
}

pub(crate) fn count(count: usize, one: &str, many: &str) -> String {
    match count {
        1 => format!("1 {one}"),
        _ => format!("{count} {many}"),
    }
}

fn unreadable(file: &Path, error: &io::Error) -> Error {
    match error.kind() {
        ErrorKind::NotFound => {
            Error::new(Kind::NotFound, format!("{} does not exist", file.display()))
        }
        ErrorKind::InvalidData | ErrorKind::UnexpectedEof => Error::new(
            Kind::Failed,
            format!(
                "{} is not a complete catalogue backup: {error}",
                file.display()
            ),
        ),
        _ => Error::new(
            Kind::Failed,
            format!("cannot read {}: {error}", file.display()),
        ),
    }
}
