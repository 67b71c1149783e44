//! Downloads a card as a ZIP archive, or into a folder with a checksum file (ASC MHL).

use std::fs;
use std::path::{Path, PathBuf};

use api_types::library::download::DownloadList;
use api_types::upload::card::Card;
use media::checksum::mhl;
use media::text::decode_xml;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::json;

use crate::client::Client;
use crate::missing::{self, Missing};
use crate::output::checksums::History;
use crate::output::{self, Folder, Part};
use crate::progress::{Bars, Progress};
use crate::{Error, Shared, table};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// Name or ID of the card.
    pub(super) card: String,
    /// Folder to download to, or a ZIP archive if the name ends with `.zip`.
    #[arg(short, long, value_name = "PATH")]
    output: PathBuf,
    /// Only the files in this folder of the card and in its subfolders.
    #[arg(long, value_name = "PATH")]
    pub(super) folder: Option<String>,
    /// Replace existing files that have different content.
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    partial: missing::Args,
}

pub(super) async fn run(
    shared: &Shared,
    client: &Client,
    card: &Card,
    args: &Args,
) -> Result<(), Error> {
    let query = args.folder.as_ref().map_or_else(String::new, |folder| {
        format!("?folder={}", utf8_percent_encode(folder, NON_ALPHANUMERIC))
    });
    let route = |name: &str| format!("/cards/{}/{name}{query}", card.id);
    let list = client.slow_fetch(&route("downloads"), None).await?;

    let ending = args.output.extension();
    if ending.is_some_and(|it| it.eq_ignore_ascii_case("zip")) && !output::is_folder(&args.output) {
        return Box::pin(archive(
            shared,
            client,
            card,
            &route("archive"),
            &list,
            args,
        ))
        .await;
    }
    Box::pin(save(shared, client, card, list, args)).await
}

/// A missing file doesn't stop the others, but a checksum file is then written only with `--partial`.
async fn save(
    shared: &Shared,
    client: &Client,
    card: &Card,
    mut list: DownloadList,
    args: &Args,
) -> Result<(), Error> {
    let (root, bars) = (args.output.as_path(), Bars::new(shared));
    let history = History::read(root)?;
    if is_chain_continued(client, &list, root).await? {
        list.files.retain(|file| file.path != mhl::CHAIN);
    }

    let mut missing = Missing::new(&bars, args.partial);
    let mut folder = Folder::new(root, args.force);
    let mut saved = folder.save_list(client, &bars, &list, &mut missing).await?;
    missing.check("download", "file")?;

    // A checksum file does not cover the `ascmhl` folder itself.
    saved.retain(|file| !Path::new(&file.path).starts_with(mhl::FOLDER));
    let files = saved.len() as u64;
    let (entries, changed) = history.compare(root, saved).await?;
    let checksums = history.append(root, &card.name, &[], entries)?;
    if !changed.is_empty() {
        bars.say(&format!(
            "warning: these files do not match the earlier checksum files in {}: {}",
            root.join(mhl::FOLDER).display(),
            changed.join(", ")
        ));
    }

    let result = json!({
        "card": card.id, "folder": root, "files": files, "list": checksums, "changed": changed,
        "missing_files": missing.count(),
    });
    output::print(shared, &result, || {
        format!(
            "Downloaded {} to {}. Their checksums are in {}.",
            table::count(files, "file"),
            root.display(),
            checksums.display()
        )
    });
    Ok(())
}

async fn archive(
    shared: &Shared,
    client: &Client,
    card: &Card,
    source: &str,
    list: &DownloadList,
    args: &Args,
) -> Result<(), Error> {
    let (file, bars) = (args.output.as_path(), Bars::new(shared));
    let mut part = Part::named(file, args.force)?;
    let mut missing = Missing::new(&bars, args.partial);
    missing.add_files(&list.missing);

    let size_bytes = list.files.iter().map(|file| file.size_bytes).sum();
    let progress = Progress::new(&bars, file, &card.name, size_bytes);
    let headers = client
        .download_file(source, &mut part, Some(&progress))
        .await?;
    progress.clear();
    part.commit()?;
    missing.add_unlisted(&headers);

    let files = list.files.len() as u64;
    let result =
        json!({ "card": card.id, "file": file, "files": files, "missing_files": missing.count() });
    output::print(shared, &result, || {
        format!(
            "Downloaded {} to {}.",
            table::count(files, "file"),
            file.display()
        )
    });
    missing.check("download", "file")
}

/// Whether the chain in `root` starts with all entries of the card's own chain. If so, an earlier
/// download has appended to it, and the difference is not a conflict.
async fn is_chain_continued(
    client: &Client,
    list: &DownloadList,
    root: &Path,
) -> Result<bool, Error> {
    let own = list.files.iter().find(|file| file.path == mhl::CHAIN);
    let source = own.and_then(|file| file.url.strip_prefix("/api/v1"));
    let (Some(source), Ok(local)) = (source, fs::read(root.join(mhl::CHAIN))) else {
        return Ok(false);
    };

    let entries = |chain: &[u8]| -> Vec<String> {
        let text = decode_xml(chain).unwrap_or_default();
        let hashes = text.split("<c4>").skip(1);
        hashes
            .filter_map(|rest| Some(rest.split_once('<')?.0.to_owned()))
            .collect()
    };
    let own = entries(&client.bytes(source, &[]).await?);
    Ok(!own.is_empty() && entries(&local).starts_with(&own))
}
