//! `reelmesh cards`: lists, shows and downloads cards, which are folders uploaded as a whole.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use protocol::http::Page;
use protocol::http::library::folder::Folders;
use protocol::http::library::trash::TrashedVideo;
use protocol::http::upload::card::{Card, CardContents, CardFile, Recording};
use protocol::id::CardId;
use protocol::name::{composed, fitted, is_in_folder};
use serde::de::DeserializeOwned;

use crate::client::Client;
use crate::client::matching::{Accept, resolve};
use crate::output::{self, Folder, Part};
use crate::progress::{Bars, Progress};
use crate::storage::originals::archive_facts;
use crate::{Error, Kind, Shared, examples, table};
use media::checksum::mhl::{self, MhlEntry, NewChecksumFile, NewMhlEntry};
use media::checksum::{Algorithm, Hasher};
use media::text::decode_xml;

/// Folder in which ASC MHL keeps its checksum files.
const LISTS: &str = "ascmhl";

/// The ASC MHL chain file, to which every download appends its checksum file.
const CHAIN: &str = "ascmhl/ascmhl_chain.xml";

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
    #[command(flatten)]
    released: CardArgs,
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
    /// Download all files on a card, keeping their paths, along with a checksum file (ASC MHL).
    ///
    /// Files that are already in the folder are skipped. If one of them has different content,
    /// nothing is written unless you add --force.
    #[command(after_help = examples!("cards download A001 -o /mnt/raid/A001", "cards download A001 -o A001.zip"))]
    Download {
        /// Name or ID of the card.
        card: String,
        /// Folder to download to, or a ZIP archive if the name ends with `.zip`.
        #[arg(short, long, value_name = "PATH")]
        output: PathBuf,
        /// Only the files in this folder of the card and in its subfolders.
        #[arg(long, value_name = "PATH")]
        folder: Option<String>,
        /// Replace existing files that have different content.
        #[arg(long)]
        force: bool,
    },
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

// The released `reelmesh cards [CARD]`, which can express every subcommand.
#[derive(Debug, Default, clap::Args)]
struct CardArgs {
    #[arg(hide = true)]
    card: Option<String>,
    #[arg(short, long, hide = true, requires = "card")]
    output: Option<PathBuf>,
    #[arg(long, hide = true, requires = "output")]
    force: bool,
    #[arg(long, hide = true, requires = "card", conflicts_with = "output")]
    forget: bool,
    #[arg(skip)]
    folder: Option<String>,
    #[arg(skip)]
    subfolders: bool,
}

impl TryFrom<Args> for CardArgs {
    type Error = Error;

    fn try_from(args: Args) -> Result<Self, Error> {
        let of = |card: String| Self {
            card: Some(card),
            ..Self::default()
        };
        Ok(match args.action {
            None => args.released,
            Some(_) if args.released.card.is_some() => {
                let error = Error::new(Kind::Usage, "the card must come after the command");
                return Err(error.hint("for example, `reelmesh cards show A001`"));
            }
            Some(Action::Ls) => Self::default(),
            Some(Action::Show {
                card,
                folder,
                subfolders,
            }) => Self {
                folder,
                subfolders,
                ..of(card)
            },
            Some(Action::Download {
                card,
                output,
                folder,
                force,
            }) => Self {
                output: Some(output),
                folder,
                force,
                ..of(card)
            },
            Some(Action::Rm { card }) => Self {
                forget: true,
                ..of(card)
            },
        })
    }
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let args = CardArgs::try_from(args)?;
    let client = Client::new(shared)?;
    let Some(name) = &args.card else {
        return list(shared, &client).await;
    };
    let id = find(&client, name, Accept::Exact).await?;
    let mut card: CardContents = client.fetch(&format!("/cards/{id}"), &[]).await?;
    let within = args.folder.as_deref();
    if let Some(folder) = within {
        keep_folder(&mut card, folder)?;
    }
    if args.subfolders {
        return list_subfolders(shared, &client, id, within).await;
    }
    if args.forget {
        return forget(shared, &client, &card).await;
    }
    if let Some(file) = args.output.as_ref().filter(|path| is_archive(path)) {
        return archive(shared, &client, &card, within, file, args.force).await;
    }
    if let Some(folder) = &args.output {
        return fetch(shared, &client, &card, folder, args.force).await;
    }
    show(shared, &card);
    Ok(())
}

/// Removes the files outside `folder`. The totals and the safety still describe the whole card.
fn keep_folder(card: &mut CardContents, folder: &str) -> Result<(), Error> {
    let is_inside = |file: &CardFile| is_in_folder(&file.path, folder);
    card.others.retain(is_inside);
    card.recordings.retain_mut(|recording| {
        recording.parts.retain(is_inside);
        recording.sidecars.retain(is_inside);
        if recording.parts.is_empty() {
            card.others.append(&mut recording.sidecars);
        }
        !recording.parts.is_empty()
    });
    if files(card).next().is_none() {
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

async fn forget(shared: &Shared, client: &Client, card: &CardContents) -> Result<(), Error> {
    let id = card.card.id;
    client.delete(&format!("/cards/{id}")).await?;
    // Count the card's files in the trash, because files that are also on another card are not
    // deleted.
    let ids: BTreeSet<_> = files(card).filter_map(|file| file.id).collect();
    let trash: Vec<TrashedVideo> = all(client, "/trash")
        .await
        .map_err(|error| error.hint("the card was removed"))?;
    let trashed = trash.iter().filter(|one| ids.contains(&one.id)).count() as u64;
    say(
        shared,
        &serde_json::json!({ "forgotten": id, "trashed_files": trashed }),
        &format!(
            "Removed card {id} and moved {} to the trash. Its videos are still in the library.",
            table::count(trashed, "file")
        ),
    );
    Ok(())
}

pub(super) fn files(card: &CardContents) -> impl Iterator<Item = &CardFile> {
    let recordings = card.recordings.iter();
    let files = recordings.flat_map(|one| one.parts.iter().chain(&one.sidecars));
    files.chain(&card.others)
}

async fn all<T: DeserializeOwned>(client: &Client, path: &str) -> Result<Vec<T>, Error> {
    let mut items = Vec::new();
    let mut cursor: Option<String> = None;
    loop {
        let mut query = vec![("limit", "200".to_owned())];
        query.extend(cursor.take().map(|cursor| ("cursor", cursor)));
        let page: Page<T> = client.fetch(path, &query).await?;
        items.extend(page.items);
        cursor = page.next_cursor;
        if cursor.is_none() {
            return Ok(items);
        }
    }
}

pub(crate) async fn find(client: &Client, name: &str, accept: Accept) -> Result<CardId, Error> {
    if let Ok(id) = name.parse() {
        return Ok(id);
    }
    let cards: Vec<Card> = all(client, "/cards").await?;
    let card = resolve(cards, name, accept)?.ok_or_else(|| {
        Error::new(Kind::NotFound, format!("there is no card {name:?}"))
            .hint("run `reelmesh cards ls` to list cards")
    })?;
    Ok(card.id)
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn list(shared: &Shared, client: &Client) -> Result<(), Error> {
    let cards: Vec<Card> = all(client, "/cards").await?;
    if shared.json {
        for card in &cards {
            println!("{}", crate::json!(card));
        }
        return Ok(());
    }
    if cards.is_empty() {
        println!("No cards yet. Add one with `reelmesh upload FOLDER`.");
        return Ok(());
    }
    let row = |card: &Card| {
        [
            card.id.to_string(),
            card.videos.to_string(),
            card.other_files.to_string(),
            table::bytes(card.size_bytes),
            card.name.clone(),
        ]
    };
    // Scripts rely on the released columns, and older nodes don't report whether a card is safe.
    if !table::is_terminal() || cards.iter().any(|card| card.safety_detail.is_empty()) {
        let rows: Vec<_> = cards.iter().map(row).collect();
        table::print_released(["ID", "VIDEOS", "OTHER FILES", "SIZE", "NAME"], &rows);
        return Ok(());
    }
    let with_safety = |card: &Card| {
        let [id, videos, others, size, name] = row(card);
        let safe = if card.safe_to_erase { "yes" } else { "no" };
        let safe = (card.shortfall).map_or_else(|| safe.to_owned(), |it| it.to_string());
        [id, videos, others, size, safe, name]
    };
    let rows: Vec<_> = cards.iter().map(with_safety).collect();
    let head = [
        "ID",
        "VIDEOS",
        "OTHER FILES",
        "SIZE",
        "SAFE TO ERASE",
        "NAME",
    ];
    table::print_released(head, &rows);
    Ok(())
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
    rows.extend(card.others.iter().map(|file| line("", file)));
    println!(
        "{}: {} and {}, {}",
        card.card.name,
        table::count(card.card.videos, "video"),
        table::count(card.card.other_files, "other file"),
        table::bytes(card.card.size_bytes)
    );
    if table::is_terminal() && !card.card.safety_detail.is_empty() {
        println!("{}", erase_advice(&card.card));
    }
    for (name, text) in card.card.archive.iter().flat_map(archive_facts) {
        println!("{name:<12} {text}");
    }
    table::print_released(["ID", "SIZE", "PATH"], &rows);
}

/// Says whether a card is safe to erase, and why.
pub(super) fn erase_advice(card: &Card) -> String {
    let state = match card.shortfall {
        Some(_) => "has too few copies",
        None if card.safe_to_erase => "is safe to erase",
        None => "is not safe to erase",
    };
    format!("{} {state}. {}", card.name, card.safety_detail)
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn say(shared: &Shared, line: &serde_json::Value, text: &str) {
    if shared.json {
        println!("{line}");
    } else {
        println!("{text}");
    }
}

/// Whether `path` names a ZIP archive. An existing folder never does, whatever its name.
fn is_archive(path: &Path) -> bool {
    let ending = path.extension();
    ending.is_some_and(|ending| ending.eq_ignore_ascii_case("zip")) && !output::is_folder(path)
}

async fn archive(
    shared: &Shared,
    client: &Client,
    contents: &CardContents,
    folder: Option<&str>,
    file: &Path,
    force: bool,
) -> Result<(), Error> {
    let card = &contents.card;
    let mut from = format!("/cards/{}/archive", card.id);
    let (mut count, mut size_bytes) = (card.videos + card.other_files, card.size_bytes);
    if let Some(folder) = folder {
        from.push_str("?folder=");
        from.extend(utf8_percent_encode(folder, NON_ALPHANUMERIC));
        count = files(contents).count() as u64;
        size_bytes = files(contents).map(|file| file.size_bytes).sum();
    }
    let bars = Bars::new(shared);
    let progress = Progress::new(&bars, file, &card.name, size_bytes);
    let mut part = Part::replacing(file)?.asking(force);
    let headers = client
        .download_observed(&from, &mut part, &mut |bytes| {
            progress.advance(bytes.len() as u64);
        })
        .await?;
    progress.clear();
    part.commit()?;
    crate::library::download::check_complete(&headers)?;
    say(
        shared,
        &serde_json::json!({ "card": card.id, "file": file, "files": count }),
        &format!(
            "Downloaded {} to {}.",
            table::count(count, "file"),
            file.display()
        ),
    );
    Ok(())
}

/// Downloads a card into `folder`. Verified files stay after a failure, so that the next run resumes.
async fn fetch(
    shared: &Shared,
    client: &Client,
    card: &CardContents,
    folder: &Path,
    force: bool,
) -> Result<(), Error> {
    let bars = Bars::new(shared);
    let lists = folder.join(LISTS);
    let earlier = ExistingChecksums::read(&lists)?;
    let mut target = Folder::new(folder, force);
    let mut inspected = Vec::new();
    for file in files(card) {
        let blake3 = blake3_of(file)?;
        if file.path == CHAIN && is_chain_continued(client, file, folder).await? {
            continue;
        }
        let progress = Progress::new(&bars, &folder.join(&file.path), &file.path, file.size_bytes);
        let mut hashes = Hashes::new(&earlier.kinds(&file.path));
        let mut see = |bytes: &[u8]| {
            hashes.update(bytes);
            progress.advance(bytes.len() as u64);
        };
        let is_same = target
            .inspect(&file.path, file.size_bytes, &blake3, &mut see)
            .await?;
        progress.clear();
        inspected.push((file, blake3, is_same.then(|| hashes.listed())));
    }
    target.check()?;
    let mut listed = Vec::new();
    for (file, blake3, known) in inspected {
        let hashes = if let Some(known) = known {
            known
        } else {
            let progress =
                Progress::new(&bars, &folder.join(&file.path), &file.path, file.size_bytes);
            let mut hashes = Hashes::new(&earlier.kinds(&file.path));
            let mut part = target.stage(&file.path)?;
            if let Some(id) = file.id {
                let mut see = |bytes: &[u8]| {
                    hashes.update(bytes);
                    progress.advance(bytes.len() as u64);
                };
                let source = format!("/videos/{id}/original");
                client
                    .download_observed(&source, &mut part, &mut see)
                    .await?;
            }
            progress.clear();
            part.verify(&blake3)?;
            target.place(part)?;
            hashes.listed()
        };
        // A checksum file does not cover the `ascmhl` folder itself.
        if !file.path.starts_with(LISTS) {
            listed.push(NewMhlEntry {
                path: file.path.clone(),
                size_bytes: file.size_bytes,
                hashes,
            });
        }
    }
    listed.sort_by(|one, other| one.path.cmp(&other.path));
    let changed = earlier.changed(&listed);
    let list = earlier.write_next(&lists, &card.card.name, &listed)?;
    if !changed.is_empty() {
        bars.say(&format!(
            "warning: these files do not match the earlier checksum files in {}: {}",
            lists.display(),
            changed.join(", ")
        ));
    }
    say(
        shared,
        &serde_json::json!({ "card": card.card.id, "folder": folder, "files": listed.len(), "list": list, "changed": changed }),
        &format!(
            "Downloaded {} to {}. Their checksums are in {}.",
            table::count(listed.len() as u64, "file"),
            folder.display(),
            list.display()
        ),
    );
    Ok(())
}

fn blake3_of(file: &CardFile) -> Result<String, Error> {
    match (&file.id, &file.blake3) {
        (None, _) => Ok(blake3::hash(b"").to_hex().to_string()),
        (Some(_), Some(blake3)) => Ok(blake3.clone()),
        (Some(_), None) => {
            let message = format!("{} has not been uploaded completely", file.path);
            Err(Error::new(Kind::Failed, message).hint("upload the card again to resume"))
        }
    }
}

/// Whether the chain in `folder` starts with all entries of the card's own chain. If so, an earlier
/// download has appended to it, and the difference is not a conflict.
async fn is_chain_continued(
    client: &Client,
    file: &CardFile,
    folder: &Path,
) -> Result<bool, Error> {
    let (Some(id), Ok(local)) = (file.id, fs::read(folder.join(CHAIN))) else {
        return Ok(false);
    };
    let own = client.bytes(&format!("/videos/{id}/original"), &[]).await?;
    let entries = |chain: &[u8]| -> Vec<String> {
        let text = decode_xml(chain).unwrap_or_default();
        let hashes = text.split("<c4>").skip(1);
        hashes
            .filter_map(|rest| Some(rest.split_once('<')?.0.to_owned()))
            .collect()
    };
    let own = entries(&own);
    Ok(!own.is_empty() && entries(&local).starts_with(&own))
}

/// The hashes of a file for the checksum file.
struct Hashes {
    listed: Vec<(Algorithm, Hasher)>,
}

impl Hashes {
    fn new(kinds: &BTreeSet<Algorithm>) -> Self {
        let hasher = |kind: &Algorithm| (*kind, Hasher::new(*kind));
        Self {
            listed: kinds.iter().map(hasher).collect(),
        }
    }

    fn update(&mut self, bytes: &[u8]) {
        for (_, hasher) in &mut self.listed {
            hasher.update(bytes);
        }
    }

    fn listed(&self) -> Vec<(Algorithm, String)> {
        let text = |(kind, hasher): &(Algorithm, Hasher)| (*kind, hasher.text());
        self.listed.iter().map(text).collect()
    }
}

/// The checksum files that already exist in a folder.
#[derive(Debug, Default)]
struct ExistingChecksums {
    /// Sequence number of the newest checksum file.
    number: u32,
    /// Entries of all checksum files, oldest first.
    files: Vec<MhlEntry>,
    /// The hash algorithm to compare for each file, keyed by its path in Unicode NFC.
    kinds: BTreeMap<String, Algorithm>,
}

impl ExistingChecksums {
    /// Reads the checksum files in `lists`. An unreadable one contributes no hashes and is left
    /// unchanged.
    fn read(lists: &Path) -> Result<Self, Error> {
        let mut earlier = Self::default();
        let entries = match fs::read_dir(lists) {
            Ok(entries) => entries,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(earlier),
            Err(error) => return Err(cannot_read(lists, &error)),
        };
        let mut paths: Vec<PathBuf> = (entries.flatten())
            .map(|entry| entry.path())
            .filter(|path| path.extension().is_some_and(|ending| ending == "mhl"))
            .collect();
        // ASC MHL file names start with a sequence number, so this sorts them by age.
        paths.sort();
        for path in paths {
            let name = path.file_name().and_then(|name| name.to_str());
            let number = name.and_then(|name| name.split('_').next()?.parse::<u32>().ok());
            earlier.number = earlier.number.max(number.unwrap_or(0));
            let files = fs::read(&path).map(|list| mhl::parse(list).unwrap_or_default());
            earlier.files.extend(files.unwrap_or_default());
        }
        for file in &earlier.files {
            if let Some((kind, _)) = file.best() {
                let path = composed(&file.path).into_owned();
                earlier.kinds.entry(path).or_insert(*kind);
            }
        }
        Ok(earlier)
    }

    /// Returns the hash algorithms to compute for a file: the default (xxh128), and the one in the
    /// first checksum file, which is needed to tell whether the file has changed.
    fn kinds(&self, path: &str) -> BTreeSet<Algorithm> {
        let before = self.kinds.get(&*composed(path)).copied();
        before.into_iter().chain([Algorithm::Xxh128]).collect()
    }

    /// Returns the paths of the files whose hash differs from the first one recorded.
    fn changed(&self, files: &[NewMhlEntry]) -> Vec<String> {
        let mut first = BTreeMap::new();
        for file in &self.files {
            for (kind, hash) in &file.hashes {
                first.entry((composed(&file.path), *kind)).or_insert(hash);
            }
        }
        let is_changed = |file: &&NewMhlEntry| {
            let mut hashes = file.hashes.iter();
            hashes.any(|(kind, hash)| {
                let before = first.get(&(composed(&file.path), *kind));
                before.is_some_and(|before| *before != hash)
            })
        };
        let changed = files.iter().filter(is_changed);
        changed.map(|file| file.path.clone()).collect()
    }

    /// Writes the next checksum file of the folder and adds it to the ASC MHL chain.
    fn write_next(
        &self,
        lists: &Path,
        name: &str,
        files: &[NewMhlEntry],
    ) -> Result<PathBuf, Error> {
        // The download may have added the card's own checksum files.
        let number = Self::read(lists)?.number + 1;
        let now = jiff::Timestamp::now();
        // The host name is optional in ASC MHL.
        let host = sysinfo::System::host_name().unwrap_or_default();
        let text = mhl::write(&NewChecksumFile {
            files,
            known: &self.files,
            hashed_at: &now.strftime("%Y-%m-%dT%H:%M:%S+00:00").to_string(),
            host: host.trim(),
            version: env!("CARGO_PKG_VERSION"),
        });
        let title = fitted(
            &format!("{number:04}_{}", output::plain_name(name)),
            &now.strftime("_%Y-%m-%d_%H%M%SZ.mhl").to_string(),
        );
        let mut list = Folder::new(lists, false).stage(&title)?;
        list.write(text.as_bytes())?;
        let mut c4 = Hasher::new(Algorithm::C4);
        c4.update(text.as_bytes());
        let chain = lists.join("ascmhl_chain.xml");
        let known = match fs::read(&chain) {
            Ok(known) => Some(known),
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            Err(error) => return Err(cannot_read(&chain, &error)),
        };
        let known = known
            .as_deref()
            .map(|known| decode_xml(known).unwrap_or_default());
        list.commit()?;
        // An unreadable chain is left unchanged; the new checksum file is valid without it.
        if let Some(longer) = mhl::chain(known.as_deref(), number, &title, &c4.text()) {
            output::write(&chain, longer.as_bytes(), true)?;
        }
        Ok(lists.join(title))
    }
}

fn cannot_read(path: &Path, error: &io::Error) -> Error {
    Error::new(
        Kind::Failed,
        format!("cannot read {}: {error}", path.display()),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The second checksum file must record whether files have changed, which requires the hash
    /// algorithm of the first.
    #[test]
    fn a_folder_with_lists_of_another_kind_gets_comparable_hashes() {
        let dir = tempfile::tempdir().unwrap();
        let lists = dir.path().join(LISTS);
        fs::create_dir(&lists).unwrap();
        let first = "<hashlist><hashes><hash><path>Cafe\u{301}.mov</path>\
            <md5>900150983cd24fb0d6963f7d28e17f72</md5></hash></hashes></hashlist>";
        fs::write(lists.join("0003_A001.mhl"), first).unwrap();
        let earlier = ExistingChecksums::read(&lists).unwrap();
        let written = |content: &[u8]| {
            let mut hashes = Hashes::new(&earlier.kinds("Café.mov"));
            hashes.update(content);
            let file = NewMhlEntry {
                path: "Café.mov".to_owned(),
                size_bytes: content.len() as u64,
                hashes: hashes.listed(),
            };
            let name = "a/".repeat(150);
            let list = earlier.write_next(&lists, &name, std::slice::from_ref(&file));
            let list = fs::read_to_string(list.unwrap()).unwrap();
            (list, earlier.changed(&[file]))
        };
        let (list, changed) = written(b"abc");
        assert_eq!(list.matches("action=\"verified\"").count(), 2, "{list}");
        assert!(changed.is_empty());
        let (list, changed) = written(b"abd");
        assert_eq!(list.matches("action=\"failed\"").count(), 2, "{list}");
        assert_eq!(changed, ["Café.mov"]);
        assert_eq!(ExistingChecksums::read(&lists).unwrap().number, 5);
    }
}
