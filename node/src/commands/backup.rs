//! `reelmesh backup` and `restore`: save the catalogue to a file and load it again.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use age::x25519::Identity;
use coordinator::raft::Backup;
use node_base::config::{self, Config};
use node_cli::client::Client;
use node_cli::output::Part;
use node_cli::{Error, Kind, Shared, table};
use node_storage::origin::Origin;

use super::setup::host::is_local;
use super::{machine, recovery_key};
use crate::backups::restore::{ItemCounts, Restored};
use crate::backups::{self, Archived, archive, encryption};

#[derive(Debug, clap::Args)]
pub(crate) struct BackupArgs {
    /// File to write. An earlier backup is replaced only once the new one is complete.
    file: PathBuf,
    /// Replace the file even if it isn't a backup.
    #[arg(long)]
    force: bool,
    /// Back up even if the cluster has no leader. This node's copy of the database may be out of
    /// date.
    #[arg(long)]
    without_leader: bool,
}

#[derive(Debug, clap::Args)]
pub(crate) struct RestoreArgs {
    #[command(flatten)]
    machine: machine::Args,
    /// A scheduled backup, or a file written by `reelmesh backup`. With --archive, the name of a
    /// backup in that archive [default: the newest].
    #[arg(required_unless_present = "archive")]
    file: Option<PathBuf>,
    /// Read the backup from this archive of the configuration file.
    #[arg(long, value_name = "NAME", requires = "recovery_key")]
    archive: Option<String>,
    /// File with the key that decrypts the backup, or `-` for standard input.
    #[arg(long, value_name = "FILE")]
    recovery_key: Option<PathBuf>,
    /// Restore even if the data folder already has a database, intact or damaged. The old database
    /// is moved to the `replaced` subfolder.
    #[arg(long)]
    replace: bool,
    #[command(flatten)]
    access: AccessArgs,
}

#[derive(Debug, Clone, Copy, clap::Args)]
#[group(id = "restored_access")]
pub(crate) struct AccessArgs {
    /// Keep passwords, second factors, single sign-on and API tokens. Use this only if no access
    /// was revoked after this copy of the catalogue was made.
    #[arg(long)]
    keep_access: bool,
}

impl AccessArgs {
    pub(crate) fn apply(self, backup: &mut Backup) {
        if !self.keep_access {
            backup.catalog = std::mem::take(&mut backup.catalog).without_access();
        }
    }
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) async fn backup(shared: &Shared, args: BackupArgs) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let has_content = std::fs::metadata(&args.file).is_ok_and(|it| it.is_file() && it.len() > 0);
    if has_content && !args.force && !Backup::has_signature(&args.file) {
        let message = format!("{} already exists, and isn't a backup", args.file.display());
        return Err(Error::new(Kind::Refused, message)
            .hint("choose another file name, or add --force to replace it"));
    }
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
    let headers = client.download(path, &mut part).await?;
    let has_checksum = headers.contains_key(api_types::CHECKSUM_HEADER);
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
        let (videos, subclips) = holds.map(|it| (it.videos, it.subclips)).unzip();
        let kept = holds.map(|it| it.kept);
        println!(
            "{}",
            serde_json::json!({ "file": file, "size_bytes": size_bytes, "videos": videos, "clips": subclips, "kept": kept })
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
        "Keep the file private: it contains password hashes, TOTP secrets and the keys that sign playback URLs. It does not contain the originals, which are in `blobs` in the nodes' data folders."
    );
    Ok(())
}

pub(crate) async fn restore(shared: &Shared, args: RestoreArgs) -> Result<(), Error> {
    let (config, node) = args.machine.load()?;
    let mut backup = Box::pin(read(&config, &args)).await?;
    args.access.apply(&mut backup);
    let restored = match backups::restore::restore(&config, &node, backup, args.replace).await {
        Ok(restored) => restored,
        Err(error @ backups::restore::Error::InUse { .. }) => {
            return Err(Error::new(Kind::Refused, error.to_string()).hint(
                "choose an empty folder with --data-dir, or add --replace, which keeps the old catalogue in `replaced`",
            ));
        }
        Err(backups::restore::Error::Failed(error)) => return Err(super::failure(error)),
    };
    print_restored(shared, &node, &restored, args.access);
    Ok(())
}

async fn read(config: &Config, args: &RestoreArgs) -> Result<Backup, Error> {
    let key = args
        .recovery_key
        .as_deref()
        .map(recovery_key::read)
        .transpose()?;
    if let (Some(name), Some(key)) = (&args.archive, &key) {
        return read_from_archive(config, name, args.file.as_deref(), key).await;
    }

    let file = args
        .file
        .as_deref()
        .expect("it is required without an archive");
    let backup = match key {
        Some(key) => std::fs::read(file).and_then(|bytes| encryption::decrypt(&bytes, &key)),
        None => Backup::read(file),
    };
    backup.map_err(|error| {
        let error = unreadable(file, &error);
        if args.recovery_key.is_none() && file.extension().is_some_and(|suffix| suffix == "age") {
            return error.hint("an encrypted backup needs --recovery-key");
        }
        error
    })
}

#[expect(clippy::print_stderr, reason = "this is the command line")]
async fn read_from_archive(
    config: &Config,
    name: &str,
    file: Option<&Path>,
    key: &Identity,
) -> Result<Backup, Error> {
    let failed = |error: backups::Error| {
        Error::new(
            Kind::Failed,
            format!("cannot read the archive {name}: {error}"),
        )
    };
    let section = config
        .archives
        .iter()
        .find(|section| section.name == name)
        .ok_or_else(|| {
            Error::new(
                Kind::NotFound,
                format!("the configuration has no archive {name}"),
            )
            .hint("pass a file with its [[archive]] section to --config")
        })?;
    let store = Origin::for_archive(section, None, &node_cli::environment)
        .map_err(|error| failed(error.into()))?;

    let all = archive::list(&store, name).await.map_err(failed)?;
    let chosen = choose(&all, name, file)?;
    let file = chosen.name();
    eprintln!(
        "Reading the backup from {} in the archive {name}.",
        table::time(chosen.stored.at)
    );

    let bytes = archive::read(&store, &file).await.map_err(failed)?;
    encryption::decrypt(&bytes, key)
        .map_err(|error| unreadable(Path::new(&file), &error).hint(choices(&all)))
}

/// Never guesses, because restoring an old state would silently lose work.
fn choose<'a>(all: &'a [Archived], name: &str, file: Option<&Path>) -> Result<&'a Archived, Error> {
    if all.is_empty() {
        let message = format!("the archive {name} has no backups");
        return Err(Error::new(Kind::NotFound, message).hint(format!(
            "to recover only its originals, run `reelmesh cluster init`, start the node, and run `reelmesh originals take-over {name}`"
        )));
    }

    if let Some(file) = file {
        let message = format!("the archive {name} has no backup {}", file.display());
        return all
            .iter()
            .find(|backup| file.ends_with(backup.name()))
            .ok_or_else(|| Error::new(Kind::NotFound, message).hint(choices(all)));
    }

    let candidates = backups::restore_candidates(all);
    if let [only] = candidates[..] {
        return Ok(only);
    }
    let message = format!(
        "the archive {name} has several series of backups, so the last one may be from a clone or an old catalogue; nothing was changed"
    );
    Err(Error::new(Kind::Refused, message).hint(choices(candidates)))
}

fn choices<'a>(backups: impl IntoIterator<Item = &'a Archived>) -> String {
    let names: Vec<String> = backups.into_iter().map(Archived::name).collect();
    format!(
        "to choose a backup, add its name to the command. They were written in this order:\n  {}",
        names.join("\n  ")
    )
}

/// Prints what the restored catalogue contains, and which files are missing.
#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) fn print_restored(
    shared: &Shared,
    node: &config::Node,
    restored: &Restored,
    access: AccessArgs,
) {
    warn_about_foreign_address(node);
    if shared.json {
        println!(
            "{}",
            serde_json::json!({
                "data_dir": node.data_dir, "cluster": restored.cluster,
                "videos": restored.holds.videos, "clips": restored.holds.subclips,
                "kept": restored.holds.kept, "originals": restored.originals,
                "missing": restored.missing, "gone": restored.gone.as_ref().ok(),
                "deletions_held": restored.are_deletions_held, "archives": restored.archives,
                "access_kept": access.keep_access,
            })
        );
        return;
    }
    let data_dir = node.data_dir.display();
    println!(
        "Restored the catalogue to {data_dir}: {}.",
        in_words(restored.holds)
    );
    for step in next_steps(restored) {
        println!("{step}");
    }
    println!(
        "All review links, upload links and webhooks are disabled. Sessions, invitations and pool tokens are revoked."
    );
    if !access.keep_access {
        println!(
            "Passwords, second factors and API tokens no longer work, and users of single sign-on are disabled, because --keep-access wasn't given. Start the node, and run `reelmesh users invite NAME`, `reelmesh users enable NAME` or `reelmesh tokens rotate NAME` on this machine, which needs no sign-in."
        );
    }
}

/// The configuration usually comes from the lost machine, and can still have its name.
#[expect(clippy::print_stderr, reason = "a warning beside the output")]
fn warn_about_foreign_address(node: &config::Node) {
    if let Some(host) = foreign_host(node) {
        eprintln!(
            "warning: the configuration gives this node the address {host}, which is not this machine. Its HTTPS certificate and review links can use that address too. Before you start the node, correct `peer` in its [[node]] section, and `http`, `quic` and `public_url` if they name the old machine, or point the name to this machine."
        );
    }
}

/// The host in the node's address, unless that is this machine.
fn foreign_host(node: &config::Node) -> Option<String> {
    let address = node.peer_address()?;
    let (host, _) = address.rsplit_once(':')?;
    let host = host.trim_matches(['[', ']']);

    (!is_local(host)).then(|| host.to_owned())
}

/// What to do after a restore, in the order of the recovery guide.
fn next_steps(restored: &Restored) -> Vec<String> {
    let mut steps = Vec::new();
    if restored.missing > 0 {
        steps.push(format!(
            "{} of {} originals are missing from this node. If you still have the data folders of the old nodes, copy their `blobs` to this or another machine before you start its node. After the steps below, `reelmesh ls --original lost` lists the videos to upload again.",
            restored.missing, restored.originals
        ));
    }

    let origin = &restored.origin;
    let accept =
        "`reelmesh origin accept` on this machine, with the same --config, --node and --data-dir";
    if restored.is_origin_shared {
        steps.push(format!(
            "This is a new cluster, so it leaves the old cluster's files in the origin {origin} alone. Once the old cluster is permanently stopped, run {accept}."
        ));
    }
    match &restored.gone {
        Ok(0) => {}
        Ok(gone) => steps.push(format!(
            "The files for {} are missing from the origin {origin} and will be rendered again when the node starts. If the origin is empty, publishing is paused until you run {accept}. If you still have the files, copy them there and restore again with --replace.",
            count(*gone, "published render", "published renders")
        )),
        Err(error) => steps.push(format!(
            "Could not check the origin {origin} for published renders ({error}). If they are lost, restore again with --replace once the origin is reachable, and they will be rendered again."
        )),
    }

    steps.push("Start the node with `sudo systemctl enable --now reelmesh`, or with `reelmesh serve` if it isn't a service. If the cluster issues its HTTPS certificates, users must import the new CA from `reelmesh cluster https-ca`.".to_owned());
    for name in &restored.archives {
        steps.push(format!(
            "The archive {name} is read-only. Once the old cluster is permanently stopped, run `reelmesh originals take-over {name}`, which also adds the files that were archived later."
        ));
    }
    if restored.are_deletions_held {
        steps.push("Deletions are held. Review them with `reelmesh deletions` and `reelmesh trash ls`, and then run `reelmesh deletions resume`.".to_owned());
    }
    steps.push("Every other machine needs a new join token, for example from `sudo reelmesh setup --add HOST`.".to_owned());
    steps.push("If a node's disk has originals that are newer than this catalogue, they are moved to `found`. List them with `reelmesh found`.".to_owned());
    steps
}

/// Formats the counts as text, for example "3 videos, 1 subclip, 12 other card files".
pub(crate) fn in_words(holds: ItemCounts) -> String {
    let videos = count(holds.videos, "video", "videos");
    let subclips = count(holds.subclips, "subclip", "subclips");
    if holds.kept == 0 {
        return format!("{videos}, {subclips}");
    }
    let kept = count(holds.kept, "other card file", "other card files");
    format!("{videos}, {subclips}, {kept}")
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_steps_after_a_restore_follow_the_recovery_guide() {
        let restored = Restored {
            cluster: protocol::id::ClusterId::LEAST,
            holds: ItemCounts {
                videos: 1,
                subclips: 0,
                kept: 0,
            },
            originals: 1,
            missing: 1,
            origin: "s3://videos".to_owned(),
            gone: Ok(1),
            is_origin_shared: false,
            are_deletions_held: true,
            archives: ["nas".to_owned()].into(),
        };

        let text = next_steps(&restored).join("\n");
        let steps = [
            "`blobs`",
            "origin accept",
            "systemctl",
            "take-over nas",
            "deletions resume",
            "setup --add",
        ];
        let positions = steps.map(|step| text.find(step).unwrap());
        assert!(positions.is_sorted(), "{text}");
    }

    #[test]
    fn the_address_of_another_machine_is_noticed() {
        let foreign = |address: &str| {
            foreign_host(&config::Node {
                peer: config::Peer::Address(address.to_owned()),
                ..config::Node::default()
            })
        };

        assert_eq!(foreign("localhost:7443"), None);
        assert_eq!(foreign("192.0.2.1:7443").unwrap(), "192.0.2.1");
        assert_eq!(foreign("[2001:db8::1]:7443").unwrap(), "2001:db8::1");
    }
}
