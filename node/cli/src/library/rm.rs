//! `reelmesh rm`: deletes videos.

use api_types::Page;
use api_types::editing::audio_sync::SyncedAudio;
use api_types::editing::stringout::Stringout;
use api_types::library::trash::TrashedVideo;
use api_types::library::video::Video;
use protocol::id::VideoId;

use super::outcomes::Outcomes;
use super::trash;
use crate::client::Client;
use crate::client::matching::{Accept, Label, Named};
use crate::storage::kept_copies;
use crate::{Error, Kind, Shared, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Exact names or full IDs of the videos.
    #[arg(required = true)]
    videos: Vec<String>,
    /// Delete permanently instead of moving to the trash. Also works on videos already in the
    /// trash.
    #[arg(long)]
    permanently: bool,
}

/// A video in the library or in the trash.
enum Target {
    Live(Box<Video>),
    Trashed(TrashedVideo),
}

impl Named for Target {
    const PLURAL: &'static str = "videos";

    fn label(&self) -> Label {
        match self {
            Self::Live(video) => Video::label(video),
            Self::Trashed(video) => video.label(),
        }
    }
}

#[expect(clippy::print_stderr, reason = "a hint beside the output")]
pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let mut outcomes = Outcomes::new(shared, args.videos.len());
    let mut restorable = Vec::new();
    for name in &args.videos {
        let deleted = Box::pin(delete(shared, &client, name, args.permanently)).await;
        let trashed = outcomes.check(name, deleted)?.flatten();
        restorable.extend(trashed.map(|id| id.to_string()));
    }
    if !restorable.is_empty() {
        let ids = restorable.join(" ");
        eprintln!("To undo, run `reelmesh trash restore {ids}`.");
    }
    outcomes.finish()
}

/// Deletes one video. Returns its id if the hint on restoring applies to it.
#[expect(clippy::print_stderr, reason = "a hint beside the output")]
async fn delete(
    shared: &Shared,
    client: &Client,
    name: &str,
    permanently: bool,
) -> Result<Option<VideoId>, Error> {
    let video = match Box::pin(find(client, name, permanently)).await? {
        Target::Live(video) => video,
        Target::Trashed(video) => {
            trash::remove(shared, client, &video).await?;
            return Ok(None);
        }
    };
    let (id, filename) = (video.id, table::printable(&video.filename));
    let query = [("video", id.to_string())];
    let affected: Option<Page<Stringout>> = client.fetch("/stringouts", &query).await.ok();
    let synced: Option<Page<SyncedAudio>> = client.fetch("/synced-sound", &query).await.ok();
    let query = if permanently { "?permanently=true" } else { "" };
    let kept = client.delete_files(&format!("/videos/{id}{query}")).await?;
    if shared.json {
        kept_copies::print_json(serde_json::json!({ "deleted": id }), &kept);
        return Ok(None);
    }
    for Stringout { name, .. } in affected.into_iter().flat_map(|page| page.items) {
        eprintln!("Deleting {filename} leaves a gap in the string-out {name:?}.");
    }
    for pair in synced.into_iter().flat_map(|page| page.items) {
        if pair.is_used && pair.recording.id == id {
            let name = pair.video.filename;
            eprintln!("Deleting {filename} removes the synced audio of {name:?}.");
        }
    }
    // The video is already deleted, so a failure to read the trash is not an error.
    let is_trashed = if permanently {
        Some(false)
    } else {
        let trashed = client.trashed().await.ok();
        trashed.map(|videos| videos.iter().any(|one| one.id == id))
    };
    let text = match is_trashed {
        Some(true) => format!("Moved {filename} to the trash."),
        Some(false) if permanently => format!("Permanently deleted {filename}."),
        _ => format!("Deleted {} ({id}).", video.filename),
    };
    kept_copies::print_text(&text, &video.filename, &kept);
    Ok((is_trashed == Some(true)).then_some(id))
}

/// Finds the video to delete. With `searches_trash`, videos in the trash count as well.
async fn find(client: &Client, name: &str, searches_trash: bool) -> Result<Target, Error> {
    let live = |video: Video| Target::Live(Box::new(video));
    if searches_trash {
        let videos = match client.candidates(name).await {
            Err(error) if error.kind() == Kind::NotFound => Vec::new(),
            videos => videos?,
        };
        let trashed = client.trashed().await?.into_iter().map(Target::Trashed);
        let all = videos.into_iter().map(live).chain(trashed);
        if let Some(target) = client.pick(all, name, Accept::Exact).await? {
            return Ok(target);
        }
    }
    client.video_exact(name).await.map(live)
}
