//! `reelmesh cards`: lists, shows and downloads cards, which are folders uploaded as a whole.

use std::collections::BTreeSet;

use api_types::library::folder::Folders;
use api_types::library::trash::TrashedVideo;
use api_types::upload::card::{Card, CardContents, CardFile, Recording};
use protocol::id::CardId;
use protocol::name::is_in_folder;

use super::card_download;
use crate::client::Client;
use crate::client::matching::{Accept, resolve};
use crate::output;
use crate::render::estimate::card_line;
use crate::storage::originals::archive_facts;
use crate::{Error, Kind, Shared, examples, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// List cards.
    #[command(after_help = examples!("cards ls"))]
    Ls,
    /// List the files on a card, grouped by clip.
    #[command(after_help = examples!("cards show A001", "cards show Shoot --folder Interviews --subfolders"))]
    Show {
        /// Name or ID of the card.
        card: String,
        /// Only the files in this folder of the card and in its subfolders.
        #[arg(long, value_name = "PATH")]
        folder: Option<String>,
        /// List the subfolders and their numbers of videos, instead of the files.
        #[arg(long)]
        subfolders: bool,
    },
    /// Download all files and frames of a card, keeping their paths, along with a checksum file (ASC MHL).
    ///
    /// Files that are already in the folder are skipped. If one of them has different content,
    /// nothing is written unless you add --force.
    #[command(after_help = examples!("cards download A001 -o /mnt/raid/A001", "cards download A001 -o A001.zip"))]
    Download(card_download::Args),
    /// Remove a card, but keep its videos in the library.
    ///
    /// Files stored only as part of this card, such as camera raw files and sidecars, are moved to
    /// the trash.
    #[command(after_help = examples!("cards rm A001"))]
    Rm {
        /// Name or ID of the card.
        card: String,
    },
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    match args.action.unwrap_or(Action::Ls) {
        Action::Ls => list(shared, &client).await,
        Action::Show {
            card,
            folder,
            subfolders,
        } => {
            let card = contents(&client, &card, folder.as_deref()).await?;
            if subfolders {
                return list_subfolders(shared, &client, card.card.id, folder.as_deref()).await;
            }
            show(shared, &card);
            Ok(())
        }
        Action::Download(args) => {
            let card = contents(&client, &args.card, args.folder.as_deref()).await?;
            Box::pin(card_download::run(shared, &client, &card.card, &args)).await
        }
        Action::Rm { card } => {
            remove(shared, &client, &contents(&client, &card, None).await?).await
        }
    }
}

/// The files of the card `name`, or only those in `folder`.
async fn contents(
    client: &Client,
    name: &str,
    folder: Option<&str>,
) -> Result<CardContents, Error> {
    let id = find(client, name, Accept::Exact).await?;
    let mut card: CardContents = client.fetch(&format!("/cards/{id}"), &[]).await?;
    if let Some(folder) = folder {
        keep_folder(&mut card, folder)?;
    }
    Ok(card)
}

/// Removes the files outside `folder`. The totals and the safety still describe the whole card.
fn keep_folder(card: &mut CardContents, folder: &str) -> Result<(), Error> {
    let is_inside = |file: &CardFile| is_in_folder(&file.path, folder);
    card.others.retain(is_inside);
    card.empty_folders.retain(|path| is_in_folder(path, folder));
    card.shots.retain(|shot| is_in_folder(&shot.path, folder));
    card.missing.retain(|file| {
        file.path
            .as_ref()
            .is_none_or(|path| is_in_folder(path, folder))
    });
    card.recordings.retain_mut(|recording| {
        recording.parts.retain(is_inside);
        recording.sidecars.retain(is_inside);
        if recording.parts.is_empty() {
            card.others.append(&mut recording.sidecars);
        }
        !recording.parts.is_empty()
    });
    if files(card).next().is_none() && card.shots.is_empty() {
        let message = format!("{} has no folder {folder:?}", card.card.name);
        return Err(Error::new(Kind::NotFound, message)
            .hint("run `reelmesh cards show CARD --subfolders` to list its folders"));
    }
    Ok(())
}

async fn list_subfolders(
    shared: &Shared,
    client: &Client,
    id: CardId,
    folder: Option<&str>,
) -> Result<(), Error> {
    let path = format!("/cards/{id}/folders");
    let query = [("folder", folder.unwrap_or_default().to_owned())];
    let Folders { items } = client.fetch(&path, &query).await?;
    let empty = "No subfolders with videos.";
    table::print_list(shared, &items, empty, ["VIDEOS", "FOLDER"], |folder| {
        [folder.videos.to_string(), folder.path.clone()]
    });
    Ok(())
}

async fn remove(shared: &Shared, client: &Client, card: &CardContents) -> Result<(), Error> {
    let id = card.card.id;
    client.delete(&format!("/cards/{id}")).await?;
    // Count the card's files in the trash, because files that are also on another card are not
    // deleted.
    let ids: BTreeSet<_> = files(card).filter_map(|file| file.id).collect();
    let trash: Vec<TrashedVideo> = client
        .list("/trash", &[], usize::MAX)
        .await
        .map_err(|error| error.hint("the card was removed"))?;
    let trashed = trash.iter().filter(|one| ids.contains(&one.id)).count() as u64;
    output::print(
        shared,
        &serde_json::json!({ "forgotten": id, "trashed_files": trashed }),
        || {
            format!(
                "Removed card {id} and moved {} to the trash. Its videos are still in the library.",
                table::count(trashed, "file")
            )
        },
    );
    Ok(())
}

pub(crate) fn files(card: &CardContents) -> impl Iterator<Item = &CardFile> {
    let recordings = card.recordings.iter();
    let files = recordings.flat_map(|one| one.parts.iter().chain(&one.sidecars));
    files.chain(&card.others)
}

pub(crate) async fn find(client: &Client, name: &str, accept: Accept) -> Result<CardId, Error> {
    if let Ok(id) = name.parse() {
        return Ok(id);
    }
    let cards: Vec<Card> = client.list("/cards", &[], usize::MAX).await?;
    let card = resolve(cards, name, accept)?.ok_or_else(|| {
        Error::new(Kind::NotFound, format!("there is no card {name:?}"))
            .hint("run `reelmesh cards ls` to list cards")
    })?;
    Ok(card.id)
}

async fn list(shared: &Shared, client: &Client) -> Result<(), Error> {
    let cards: Vec<Card> = client.list("/cards", &[], usize::MAX).await?;
    let empty = "No cards yet. Add one with `reelmesh upload FOLDER`.";
    table::print_list(shared, &cards, empty, HEAD, row);
    Ok(())
}

const HEAD: [&str; 7] = [
    "NAME",
    "VIDEOS",
    "OTHER FILES",
    "SIZE",
    "SAFE TO ERASE",
    "PROGRESS",
    "ID",
];

fn row(card: &Card) -> [String; 7] {
    let safe = match card.shortfall {
        _ if card.safe_to_erase => "yes".to_owned(),
        Some(shortfall) => format!("no, {shortfall}"),
        None if card.is_single_copy => "no, only 1 copy".to_owned(),
        None => "no".to_owned(),
    };

    // The reason for a missing estimate is too long for a column.
    let mut progress = card.progress.clone().unwrap_or_default();
    if let Some(estimate) = &mut progress.estimate {
        estimate.reason = None;
    }

    [
        card.name.clone(),
        (card.videos + card.image_sequences).to_string(),
        card.other_files.to_string(),
        table::bytes(card.size_bytes),
        safe,
        card_line(&progress).unwrap_or_default(),
        card.id.to_string(),
    ]
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn show(shared: &Shared, card: &CardContents) {
    if shared.json {
        println!("{}", crate::json!(card));
        return;
    }
    let line = |indent: &str, file: &CardFile| {
        let id = file
            .id
            .map_or_else(|| "empty".to_owned(), |id| id.to_string());
        [
            id,
            table::bytes(file.size_bytes),
            format!("{indent}{}", file.path),
        ]
    };
    let mut rows = Vec::new();
    for Recording { parts, sidecars } in &card.recordings {
        // The first part represents the recording; its other files are indented below.
        let (first, rest) = parts.split_at(1.min(parts.len()));
        rows.extend(first.iter().map(|file| line("", file)));
        rows.extend(rest.iter().chain(sidecars).map(|file| line("  ", file)));
    }
    for shot in &card.shots {
        let size = table::bytes(shot.size_bytes);
        rows.push([shot.video.to_string(), size, shot.path.clone()]);
    }
    rows.extend(card.others.iter().map(|file| line("", file)));
    println!(
        "{}: {}, {}",
        card.card.name,
        counts(
            card.card.videos,
            card.card.image_sequences,
            card.card.other_files
        ),
        table::bytes(card.card.size_bytes)
    );
    if let Some(line) = progress_line(&card.card) {
        println!("{line}");
    }
    println!("{}", erase_advice(&card.card));
    for (name, text) in card.card.archive.iter().flat_map(archive_facts) {
        println!("{name:<12} {text}");
    }
    table::print(["ID", "SIZE", "PATH"], &rows);
}

/// The contents of a card, such as `2 videos, 1 image sequence and 1 other file`.
pub(super) fn counts(videos: u64, shots: u64, others: u64) -> String {
    let shots = match shots {
        0 => String::new(),
        _ => format!(", {}", table::count(shots, "image sequence")),
    };
    let (videos, others) = (
        table::count(videos, "video"),
        table::count(others, "other file"),
    );
    format!("{videos}{shots} and {others}")
}

/// `None` for a card without videos.
pub(super) fn progress_line(card: &Card) -> Option<String> {
    card_line(card.progress.as_ref()?)
}

/// Says whether a card is safe to erase, and why.
pub(super) fn erase_advice(card: &Card) -> String {
    let state = if card.safe_to_erase {
        "is safe to erase"
    } else {
        "is not safe to erase"
    };
    format!("{} {state}. {}", card.name, card.safety_detail)
}
