//! `reelmesh upload`: uploads files and folders.
//!
//! It resumes interrupted uploads, and optionally waits until the videos are ready or safe.

mod batch;
mod card_download;
pub(crate) mod cards;
mod choices;
mod clients;
mod dry_run;
pub(crate) mod events;
mod failures;
mod folder;
pub mod found;
mod grade;
mod known_nodes;
pub(crate) mod link;
mod listing;
mod local_admin;
mod plan;
mod prepare;
mod safety;
mod send;
mod sequence;
mod source_folder;
mod subtitles;
#[cfg(test)]
mod tests;
mod verify;
mod wait;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use api_types::access::users::Me;
use api_types::library::video::VideoChange;
use api_types::upload::card::Card;
use choices::Choices;
use clients::Clients;
use events::ExpectedVideo;
use failures::Failures;
use folder::{Folder, Item};
use futures::{FutureExt, StreamExt};
use known_nodes::KnownNodes;
use node_base::checksum_files;
use node_base::runtime::blocking;
use node_base::upload_client::{self, Source};
use protocol::api_token::Secret;
use protocol::error_code::ErrorCode;
use protocol::fields::Fields;
use protocol::id::{CardId, ProjectId, VideoId};
use protocol::time::Backoff;
use protocol::upload::batch::Sender;
use protocol::upload::{Detect, FileKey};
use reqwest::Method;
use sequence::{SequenceOptions, Sequences};
use serde_json::json;
use tokio::sync::{Mutex, OwnedMutexGuard, Semaphore};
use wait::Waiter;

use super::client::{Client, SIGN_IN_HINT};
use super::missing::{self, Missing};
use super::progress::{Bars, Progress};
use super::{Error, Kind, Shared, table};
use crate::access::login;
use crate::access::projects::find_project;

/// How long to retry after losing a node that was connected: it may restart, or a laptop may
/// reconnect to its network.
const AWAY_MAX: Duration = Duration::from_mins(2);

/// Backoff between attempts to reach a node.
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(200), Duration::from_secs(5));

/// Number of files sent in parallel.
const FILES_AT_ONCE: usize = 4;
/// With `--wait`, no further file is sent while this many are not ready.
const UNFINISHED_MAX: usize = 1024;

#[derive(Debug, clap::Args)]
#[expect(clippy::struct_excessive_bools, reason = "they are flags")]
pub(crate) struct Args {
    /// Files, folders and image sequences to upload. Name a sequence by a pattern, such as
    /// `sh010.####.exr` or `sh010.%04d.exr`. A folder, such as a camera card, keeps its structure.
    #[arg(required = true, value_name = "PATH")]
    paths: Vec<PathBuf>,
    /// Cluster configuration file to read the node list from. By default, nodes are discovered
    /// automatically. Uploads go to the nearest node with enough free space, unless you set
    /// `--server`.
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Wait until each video is ready to watch or has failed.
    #[arg(long)]
    wait: bool,
    /// Wait until every file, including sidecar files, has all the copies that its project
    /// requires. There is no time limit, also if a node or a site is unreachable. Files that were
    /// already uploaded are verified first, as with `--verify`, but a copy that can't be read is
    /// only a warning. Fails unless everything that you named is then safe to erase. With
    /// `--partial`, a card that lacks files can succeed, but must not be erased.
    #[arg(long)]
    wait_safe: bool,
    /// Read the stored copies of the files that were already uploaded, and upload a file again if
    /// its copies can't be repaired or are only in archives. Fails if a copy can't be read.
    #[arg(long)]
    verify: bool,
    /// Name or ID of the project to upload to. It is required if you can upload to several, except
    /// with an API token that can upload to "Library".
    #[arg(long, value_name = "PROJECT")]
    project: Option<String>,
    /// Folder of the project to upload into, such as "Day 2/Drone". It is created if necessary.
    #[arg(long, value_name = "PATH", value_parser = choices::parse_into)]
    into: Option<String>,
    /// What to detect: `all`, `none`, or a comma-separated list of `sequences`, `spans`, `takes`,
    /// `audio`, `subtitles`, `grades`, `checksums` and `duplicates`.
    #[arg(long, value_name = "LIST", default_value = "all")]
    detect: Detect,
    #[command(flatten)]
    partial: missing::Args,
    /// Show what would be sent and what is already there, without changing anything.
    #[arg(long)]
    dry_run: bool,
    /// Set a field on each video, such as `shot=sh010`. Repeat the option for several fields.
    #[arg(long = "field", value_name = "NAME=VALUE", value_parser = protocol::fields::parse)]
    fields: Vec<(String, String)>,
    /// Number of the first frame of each video file, such as 1001. An image sequence has the numbers
    /// of its files.
    #[arg(
        long,
        visible_alias = "start-frame",
        value_name = "NUMBER",
        allow_negative_numbers = true
    )]
    first_frame: Option<i32>,
    #[command(flatten)]
    sequence: SequenceOptions,
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let statuses = KnownNodes::find(shared, args.config.as_deref()).await?;
    let result = Box::pin(all(shared, &statuses, &args)).await;
    statuses.close().await;
    result
}

/// Uploads one file to the library, and shows only its progress.
pub(crate) async fn store(shared: &Shared, path: &Path) -> Result<VideoId, Error> {
    let item = Item::single(path.to_owned());
    let statuses = KnownNodes::find(shared, None).await?;
    let mut tokens = local_admin::TemporaryTokens::default();

    // Without an account, the upload gets a temporary token, whose default is the library.
    let me = Client::new(shared)?.fetch::<Me>("/me", &[]).await;
    let project = me
        .is_ok_and(|me| me.has_users)
        .then_some(ProjectId::LIBRARY);

    let source = async |secret: Option<Secret>| open(&item, secret, project).await;
    let finished = Box::pin(tokens.send(shared, &statuses, path, project, source)).await;

    tokens.revoke(shared).await;
    statuses.close().await;
    Ok(finished?.video)
}

async fn all(shared: &Shared, statuses: &KnownNodes, args: &Args) -> Result<(), Error> {
    let mut bars = Bars::new(shared);
    let project = match &args.project {
        Some(name) => Some(find_project(&Client::new(shared)?, name).await?.id),
        None => None,
    };
    // With `--config`, the addresses in `shared` may belong to another cluster.
    let api = match &args.config {
        Some(_) => Client::of(statuses.http(), shared)?,
        None => Client::new(shared)?,
    };
    let choices = Choices { args, project };
    if args.dry_run {
        return Box::pin(dry_run::run(&api, &bars, &choices)).await;
    }

    let mut sequences = Sequences::new(shared, statuses, &api, args, project).await?;
    let (items, folders) = Box::pin(prepare::all(&api, &bars, &choices, &mut sequences)).await?;
    if args.first_frame.is_some() && sequences.count() > 0 {
        bars.warn("Warning: --first-frame doesn't apply to image sequences.");
    }
    let has_skipped = folders.iter().any(|folder| !folder.skipped.is_empty());
    let count = items.len() + sequences.count();
    let is_one = count == 1;
    if items.len() > 1 {
        bars.count(items.len());
    }
    let mut failures = Failures::default();
    let secret = login::token(shared);
    let batched = batch::send(statuses, &bars, Sender { secret, project }, &items);
    let (mut stored, single) = partition(&items, Box::pin(batched).await?);
    // Send in parallel over one connection: small files do not wait for each other's round trips,
    // and no file waits for a large one.
    let turns = Turns::new();
    let progress_of_cards = Box::pin(wait::show_cards(&api, &bars, &folders, args.wait));
    let mut running = futures::stream::iter(single)
        .map(|item| {
            let end = one(shared, statuses, &bars, item, project, args, &turns);
            end.map(move |end| (item, end))
        })
        .buffer_unordered(UNFINISHED_MAX)
        // That future never ends, so this only runs it for as long as the uploads.
        .take_until(progress_of_cards);
    while let Some((item, end)) = running.next().await {
        bars.one_more();
        match end {
            Ok((video, is_new)) => stored.push((item, video, is_new)),
            Err(error) if is_one && !has_skipped => return Err(error),
            // The next file would fail for the same reason.
            Err(error) if error.kind() == Kind::Unreachable => return Err(error),
            Err(error) if error.has_hint(SIGN_IN_HINT) => return Err(error),
            Err(error) => failures.report(&bars, &item.path, &error, 1),
        }
    }
    drop(running);
    bars.finish();

    // The grade files have arrived, and the frames haven't, so these are rendered only once.
    if args.wait && items.iter().any(Item::is_grade_for_node) {
        let media = stored.iter().filter(|(item, ..)| !item.is_kept);
        let mut videos: Vec<VideoId> = media.map(|(_, video, _)| *video).collect();
        videos.extend(sequences.videos());
        Box::pin(grade::wait_for_node(&api, &bars, &videos)).await;
    }

    if sequences.count() > 0 {
        Box::pin(sequences.settle(&bars)).await;
    }
    let mut shots = Vec::new();
    for (path, end) in Box::pin(sequences.upload(&bars)).await {
        match end {
            Ok(video) => shots.push((path, video)),
            Err(error) if is_one && !has_skipped => return Err(error),
            Err(error) => failures.report(&bars, &path, &error, 1),
        }
    }
    // Report these last, so that the upload output doesn't scroll them out of view.
    let mut missing = Missing::new(&bars, args.partial);
    sequences.report_absent(&mut missing);
    for folder in &folders {
        report_left_out(&bars, folder, &mut missing);
    }
    let empty: usize = folders.iter().map(|folder| folder.empty.len()).sum();
    failures.result(count + empty)?;
    let checked = reupload_damaged(shared, statuses, &bars, stored, project, args);
    let files = Box::pin(checked).await?;
    let mut uploaded: Vec<(&Path, VideoId)> = files
        .iter()
        .map(|(item, video)| (item.path.as_path(), *video))
        .collect();
    uploaded.extend(shots.iter().map(|(path, video)| (path.as_path(), *video)));
    let client = Client::of(statuses.http(), shared)?;
    if choices.allows(Detect::SUBTITLES) {
        Box::pin(subtitles::report(&client, &bars, &uploaded)).await;
    }
    Box::pin(grade::of_files(&client, &bars, &files)).await;
    let mut result = Ok(());
    if args.wait_safe {
        // The node that has listed the new frames also knows their packs.
        let first = if shots.is_empty() { &client } else { &api };
        // Any of the configured nodes can answer while the first one restarts.
        let copies = safety::wait(&[first, &Client::new(shared)?], &bars, &uploaded).await?;
        result = copies.check(&bars);
    }

    for folder in &folders {
        // Another node may not know the new manifest yet, and call the card safe.
        let card = Box::pin(safety::final_card(&api, &bars, args, folder, &uploaded)).await;
        report_folder(&bars, folder, card.as_ref());
        if args.wait_safe {
            result = result.and_then(|()| safety::check(folder, card.as_ref()));
        }
        // The card can have checksum files from an earlier upload.
        if let Some(card) = card.filter(|card| card.is_partial && folder.checksum_gaps.is_empty()) {
            missing.add(&folder.name, &card.safety_detail);
        }
    }
    result?;
    check_complete(&missing)
}

fn check_complete(missing: &Missing) -> Result<(), Error> {
    missing.check("upload", "item").map_err(|error| {
        error.hint("even with --partial, don't erase a card or folder whose upload is incomplete")
    })
}

/// A stored file with its video, and whether it was sent now.
type Stored<'a> = (&'a Item, VideoId, bool);

/// Separates the items that batches have stored from the others.
fn partition(
    items: &[Item],
    batched: Vec<Option<(VideoId, bool)>>,
) -> (Vec<Stored<'_>>, Vec<&Item>) {
    let (mut stored, mut others) = (Vec::new(), Vec::new());
    for (item, result) in items.iter().zip(batched) {
        match result {
            Some((video, is_new)) => stored.push((item, video, is_new)),
            None => others.push(item),
        }
    }
    (stored, others)
}

/// Verifies the files that weren't sent, if requested, and sends those without an intact copy on a
/// node. Returns the videos of all files.
async fn reupload_damaged<'a>(
    shared: &Shared,
    statuses: &KnownNodes,
    bars: &Bars,
    files: Vec<Stored<'a>>,
    project: Option<ProjectId>,
    args: &Args,
) -> Result<Vec<(&'a Item, VideoId)>, Error> {
    let old = files.iter().filter(|(_, _, is_new)| !is_new);
    let old: Vec<VideoId> = old.map(|(_, video, _)| *video).collect();
    let client = Client::of(statuses.http(), shared)?;
    let mut to_send = BTreeSet::new();
    if (args.verify || args.wait_safe) && !old.is_empty() {
        to_send = verify::to_send(&client, bars, &old, args.verify).await?;
    }
    let (mut videos, mut unsent) = (Vec::new(), Vec::new());
    for (item, mut video, _) in files {
        if to_send.contains(&video) {
            let path = item.path.display();
            bars.warn(&format!(
                "The stored copies of {path} are damaged or only in archives, so it is uploaded again."
            ));
            let unknown = Item {
                stored: None,
                expected: ExpectedVideo::Existing(video),
                ..item.clone()
            };
            let turns = Turns::new();
            let sent = Box::pin(one(shared, statuses, bars, &unknown, project, args, &turns));
            let (stored, is_new) = sent.await?;
            video = stored;
            if !is_new {
                unsent.push(video);
            }
        }
        videos.push((item, video));
    }
    // A node declines a file if it believes that it has it, for example from an identical file.
    if !unsent.is_empty() {
        let left = verify::to_send(&client, bars, &unsent, args.verify).await?;
        if !left.is_empty() {
            let files = table::count(left.len() as u64, "file");
            let message = format!("{files} could be neither verified nor uploaded again");
            return Err(Error::new(Kind::Failed, message).hint("keep the files, and try again"));
        }
    }
    Ok(videos)
}

fn report_folder(bars: &Bars, folder: &Folder, card: Option<&Card>) {
    // With `--json`, the event for the card says the same as the notices.
    if let Some(notice) = folder.system_files_notice().filter(|_| !bars.is_json()) {
        bars.say(&notice);
    }

    let Some(id) = folder.card else {
        let fields = json!({
            "card": null, "name": folder.name, "videos": folder.shot_count, "other_files": 0,
            "image_sequences": folder.shot_count,
            "skipped": folder.skipped.len(), "safe_to_erase": false, "safety_detail": null,
            "shortfall": null, "is_single_copy": false, "system_files": system_files(folder),
        });
        bars.event("card", fields);
        return;
    };
    report_card(bars, folder, id, card);
    if let Some(line) = card.and_then(cards::progress_line) {
        bars.detail(&line);
    }
    if let Some(card) = card.filter(|_| !bars.is_json()) {
        bars.say(&cards::erase_advice(card));
    }
}

/// Reports the skipped entries of a folder, and the files that only its checksum files list.
fn report_left_out(bars: &Bars, folder: &Folder, missing: &mut Missing) {
    for (path, skipped) in &folder.skipped {
        let (name, message) = (path.to_string_lossy(), skipped.message(path));
        let fields = json!({ "path": name, "reason": skipped.reason, "message": message });
        if skipped.may_hold_data {
            bars.event("skipped", fields);
            missing.add(
                &name,
                &format!("it was skipped, because {}", skipped.detail),
            );
        } else {
            bars.report(&message, "skipped", fields);
        }
    }
    for gap in &folder.checksum_gaps {
        missing.add(&folder.name, gap);
    }
}

/// Reports that a card is complete. `card` is `None` if the node doesn't say whether it is safe.
fn report_card(bars: &Bars, folder: &Folder, id: CardId, card: Option<&Card>) {
    let videos = folder.items.iter().filter(|item| !item.is_kept).count();
    let others = folder.items.len() - videos + folder.empty.len();
    let skipped = folder.skipped.len();
    let but = match skipped {
        0 => String::new(),
        _ => format!("; {skipped} skipped"),
    };
    let fields = json!({
        "card": id, "name": folder.name, "videos": videos, "other_files": others,
        "image_sequences": folder.shots.len(),
        "skipped": skipped, "safe_to_erase": card.is_some_and(|card| card.safe_to_erase),
        "safety_detail": card.map(|card| &card.safety_detail),
        "shortfall": card.and_then(|card| card.shortfall),
        "is_single_copy": card.is_some_and(|card| card.is_single_copy),
        "system_files": system_files(folder),
    });

    let name = if folder.is_camera_card {
        format!("{} as card {id}", folder.name)
    } else {
        format!("the folder {}", folder.name)
    };
    let counts = cards::counts(videos as u64, folder.shots.len() as u64, others as u64);
    bars.report(&format!("Uploaded {name}: {counts}{but}"), "card", fields);
}

fn system_files(folder: &Folder) -> Vec<String> {
    let paths = folder.system_files.iter();
    paths.map(|path| path.display().to_string()).collect()
}

/// Limits how many files are sent at a time, and how many are polled.
struct Turns {
    sending: Semaphore,
    keys: Mutex<BTreeMap<FileKey, Weak<Mutex<()>>>>,
    waiter: Waiter,
    clients: Clients,
}

impl Turns {
    fn new() -> Self {
        Self {
            sending: Semaphore::new(FILES_AT_ONCE),
            keys: Mutex::default(),
            waiter: Waiter::new(),
            clients: Clients::default(),
        }
    }

    /// Waits until no other file with this resume key is being sent.
    ///
    /// Copies that keep a file's name and time have the same key. A node would take the second
    /// for a resumed upload, and end the first.
    async fn lock_key(&self, key: FileKey) -> OwnedMutexGuard<()> {
        let mut keys = self.keys.lock().await;
        keys.retain(|_, lock| lock.strong_count() > 0);
        let lock = keys.get(&key).and_then(Weak::upgrade).unwrap_or_default();
        keys.insert(key, Arc::downgrade(&lock));
        drop(keys);

        lock.lock_owned().await
    }
}

/// Uploads one file. Returns its video, and whether the file was sent and stored now.
async fn one(
    shared: &Shared,
    statuses: &KnownNodes,
    bars: &Bars,
    item: &Item,
    project: Option<ProjectId>,
    args: &Args,
    turns: &Turns,
) -> Result<(VideoId, bool), Error> {
    let turn = turns.sending.acquire().await;
    let path = item.path.as_path();
    if let (Some(checksum), None) = (item.checksum.clone(), item.streamed_checksum()) {
        let owned = item.path.clone();
        let compared = blocking(move || checksum_files::compare(&owned, &checksum)).await;
        compared.map_err(|error| checksum_error(path, &error))?;
    }
    if item.location.is_none() && subtitles::is_subtitles(path) {
        subtitles::check(path)?;
    }
    let source = open(item, login::token(shared), project).await?;
    let is_kept = item.is_kept;
    let progress = Progress::new(bars, path, source.filename(), source.size_bytes());
    let result = if let Some(finished) = item.finished() {
        send::nothing(statuses, finished).await
    } else {
        let _only_sender = turns.lock_key(source.key()).await;
        let source = Arc::clone(&source);
        send::send_or_fork(
            statuses,
            source,
            &progress,
            item.expected,
            item.is_shot_audio,
        )
        .await
    };
    let sent = result.inspect_err(|_| progress.clear())?;
    let (finished, node) = (sent.finished, sent.node);
    let (video, is_new) = (finished.video, finished.was_sent && !finished.was_there);
    let fields = send::uploaded_event(item, source.size_bytes(), &finished, &node);
    progress.event("uploaded", fields);
    // The versions of a shot share their audio, which keeps the fields of the first.
    let is_shared = item.is_shot_audio && finished.was_there;
    if (!args.fields.is_empty() || args.first_frame.is_some()) && !is_kept && !is_shared {
        let set = async {
            let client = turns.clients.near(shared, &node).await?;
            set_metadata(&client, video, args).await
        };
        Box::pin(set).await.inspect_err(|_| progress.clear())?;
    }
    progress.clear();
    // A card has many small files, so only the complete card is reported. Subtitle files are
    // reported at the end, when their videos have arrived.
    if is_kept {
        return Ok((video, is_new));
    }
    if !args.wait {
        let how = match (finished.was_there, finished.was_sent) {
            (true, _) => "was already uploaded",
            (false, true) => "was uploaded",
            (false, false) => "was already stored in the cluster, and was added without a transfer",
        };
        progress.notice(&format!("{} {how} as video {video}", path.display()));
    }
    if let Some(storage) = &finished.storage {
        progress.notice(&storage.describe());
    }
    // The next file is sent while this one renders.
    drop((turn, source));
    if args.wait {
        let client = turns.clients.near(shared, &node).await?;
        Box::pin(turns.waiter.until_ready(&client, bars, path, video)).await?;
    }
    Ok((video, is_new))
}

/// Sets the fields and the first frame number of an uploaded file.
async fn set_metadata(client: &Client, video: VideoId, args: &Args) -> Result<(), Error> {
    let without = |what: &str, error: Error| {
        error.hint(format!(
            "the file was uploaded as video {video}, without {what}"
        ))
    };
    if !args.fields.is_empty() {
        let fields: Fields = args.fields.iter().cloned().collect();
        let result = patch(client, &format!("/videos/{video}/fields"), &fields).await;
        result.map_err(|error| without("the fields", error))?;
    }
    if args.first_frame.is_some() {
        let change = VideoChange {
            first_frame_number: args.first_frame,
            ..VideoChange::default()
        };
        let result = patch(client, &format!("/videos/{video}"), &change).await;
        result.map_err(|error| without("the first frame number", error))?;
    }
    Ok(())
}

/// Changes a video that has just been uploaded.
async fn patch(client: &Client, path: &str, body: &impl serde::Serialize) -> Result<(), Error> {
    let began = Instant::now();
    loop {
        match client.change(Method::PATCH, path, body).await {
            // The node may not know the video yet, if another node received it.
            Err(error) if error.kind() == Kind::NotFound && began.elapsed() < BACKOFF.max => {
                tokio::time::sleep(BACKOFF.first).await;
            }
            result => return result,
        }
    }
}

fn checksum_error(path: &Path, error: &checksum_files::Error) -> Error {
    let message = format!("{} was not uploaded: {error}", path.display());
    Error::new(Kind::Refused, message).hint(as_hint(error.advice()))
}

/// Converts a full sentence to the style of hints: no capital and no full stop.
fn as_hint(sentence: &str) -> String {
    let mut hint = sentence.trim_end_matches('.').to_owned();
    if let Some(first) = hint.get_mut(..1) {
        first.make_ascii_lowercase();
    }
    hint
}

async fn open(
    item: &Item,
    secret: Option<Secret>,
    project: Option<ProjectId>,
) -> Result<Arc<Source>, Error> {
    let path = item.path.as_path();
    let (owned, location) = (item.path.clone(), item.location.clone());
    let opened = blocking(move || Source::open_of_card(&owned, location)).await;
    match opened {
        Ok(Some(mut source)) => {
            (source.secret, source.project) = (secret, item.project.or(project));
            source.hash = item.hash;
            source.intake.clone_from(&item.intake);
            if let Some(entry) = item.streamed_checksum() {
                source.expect(entry.clone());
            }
            Ok(Arc::new(source))
        }
        Ok(None) => {
            let is_empty = path.metadata().is_ok_and(|metadata| metadata.len() == 0);
            let what = if is_empty {
                "is empty, so there is nothing to render"
            } else {
                "exceeds the maximum upload size"
            };
            Err(Error::new(
                Kind::Refused,
                format!("{} {what}", path.display()),
            ))
        }
        Err(upload_client::Error::Read { source, .. }) => {
            let kind = match source.kind() {
                std::io::ErrorKind::NotFound => Kind::NotFound,
                _ => Kind::Failed,
            };
            let message = format!("cannot read {}: {source}", path.display());
            Err(Error::new(kind, message))
        }
        Err(error) => Err(Error::new(Kind::Failed, error.to_string())),
    }
}

/// Converts an upload client error into a CLI error with the matching exit code.
fn reported(error: &upload_client::Error) -> Error {
    let kind = match error {
        upload_client::Error::Checksum(path, error) => return checksum_error(path, error),
        upload_client::Error::Broken(_) | upload_client::Error::Elsewhere { .. } => {
            Kind::Unreachable
        }
        upload_client::Error::Refused(refused) if refused.code == ErrorCode::Unauthorized => {
            let message = "uploading requires sign-in or a valid API token";
            return Error::new(Kind::Refused, message).hint(SIGN_IN_HINT);
        }
        upload_client::Error::Refused(refused) if refused.code == ErrorCode::Superseded => {
            return Error::new(Kind::Failed, error.to_string()).hint(
                "if no other command is sending this file, the upload was cancelled or its token was revoked",
            );
        }
        upload_client::Error::Refused(refused) => match refused.code {
            ErrorCode::EmptyFile
            | ErrorCode::InvalidName
            | ErrorCode::NoSpace
            | ErrorCode::Refused
            | ErrorCode::TooLarge => Kind::Refused,
            ErrorCode::CatalogueUnavailable | ErrorCode::ShuttingDown | ErrorCode::Busy => {
                Kind::Unreachable
            }
            _ => Kind::Failed,
        },
        upload_client::Error::Read { .. }
        | upload_client::Error::Changed(_)
        | upload_client::Error::Protocol => Kind::Failed,
    };
    Error::new(kind, error.to_string())
}

/// Exponential backoff with a time limit, for retrying an unreachable node.
#[derive(Debug)]
struct RetryTimer {
    since: Instant,
    pause: Duration,
}

impl RetryTimer {
    fn new() -> Self {
        Self {
            since: Instant::now(),
            pause: BACKOFF.first,
        }
    }

    fn is_left(&self) -> bool {
        self.since.elapsed() < AWAY_MAX
    }

    fn is_first(&self) -> bool {
        self.pause == BACKOFF.first
    }

    async fn pause(&mut self) {
        tokio::time::sleep(self.pause).await;
        self.pause = BACKOFF.after(self.pause);
    }
}
