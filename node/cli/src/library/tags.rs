//! `reelmesh tags`: lists tags, and adds them to or removes them from videos.

use api_types::library::video::Video;
use api_types::review::{Facets, Labelling, Tag};
use clap::Subcommand;
use protocol::name::folded;

use super::outcomes::Outcomes;
use crate::client::Client;
use crate::client::matching::is_file_name;
use crate::output::print;
use crate::table::{print_list, printable};
use crate::{Error, Kind, Shared};

/// Maximum number of videos in one request.
pub(super) const BATCH_MAX: usize = 200;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List all tags, or the tags on one video.
    #[command(
        alias = "list",
        after_help = "Examples:\n  reelmesh tags ls\n  reelmesh tags ls interview.mov"
    )]
    Ls {
        /// Name or ID of a video.
        video: Option<String>,
    },
    /// Add tags to one or more videos.
    #[command(
        after_help = "Examples:\n  reelmesh tags add interview.mov selects \"day 1\"\n  reelmesh tags add A001.mov night --also A002.mov A003.mov"
    )]
    Add(Change),
    /// Remove tags from one or more videos. Video names must be exact.
    #[command(
        aliases = ["delete", "remove"],
        after_help = "Examples:\n  reelmesh tags rm interview.mov selects\n  reelmesh tags rm A001.mov night --also A002.mov A003.mov"
    )]
    Rm(Change),
}

#[derive(Debug, clap::Args)]
struct Change {
    /// Name or ID of the video.
    video: String,
    /// One or more tags. Tags are case-insensitive and can't contain commas.
    #[arg(required = true, value_name = "TAG")]
    tags: Vec<String>,
    /// Additional videos to apply the change to.
    #[arg(long, value_name = "VIDEO", num_args = 1..)]
    also: Vec<String>,
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    match args.action.unwrap_or(Action::Ls { video: None }) {
        Action::Ls { video } => list(shared, &client, video.as_deref()).await,
        Action::Add(change) => apply(shared, &client, change, true).await,
        Action::Rm(change) => apply(shared, &client, change, false).await,
    }
}

async fn list(shared: &Shared, client: &Client, video: Option<&str>) -> Result<(), Error> {
    let mut tags = client.fetch::<Facets>("/facets", &[]).await?.tags;
    if let Some(name) = video {
        let video = client.video(name).await?;
        tags.retain(|tag| has_tag(&video, &tag.name));
    }
    let row = |tag: &Tag| [tag.name.clone(), tag.videos.to_string()];
    let empty = "No tags. Add one with `reelmesh tags add VIDEO TAG`.";
    print_list(shared, &tags, empty, ["NAME", "VIDEOS"], row);
    Ok(())
}

async fn apply(shared: &Shared, client: &Client, args: Change, adds: bool) -> Result<(), Error> {
    let mut outcomes = Outcomes::new(shared, 1 + args.also.len());
    let mut videos: Vec<Video> = Vec::new();
    for name in std::iter::once(&args.video).chain(&args.also) {
        let found = if adds {
            client.video(name).await
        } else {
            client.video_exact(name).await
        };
        videos.extend(outcomes.check(name, found)?);
    }
    if videos.is_empty() {
        return outcomes.finish();
    }
    let mut labels = Labelling::default();
    if adds {
        if let Some(tag) = args.tags.iter().find(|tag| is_file_name(tag)) {
            let message = format!("{tag:?} looks like a video's name, not a tag");
            return Err(Error::new(Kind::Usage, message)
                .hint("to tag several videos, use `reelmesh tags add VIDEO TAG --also VIDEO`"));
        }
        labels.add_tags = args.tags;
    } else {
        let is_unused = |tag: &&String| !videos.iter().any(|video| has_tag(video, tag));
        if let Some(tag) = args.tags.iter().find(is_unused) {
            let message = match &videos[..] {
                [video] => format!("{:?} doesn't have the tag {tag:?}", video.filename),
                _ => format!("none of these videos has the tag {tag:?}"),
            };
            return Err(Error::new(Kind::NotFound, message)
                .hint("run `reelmesh tags ls VIDEO` to list a video's tags"));
        }
        labels.remove_tags = args.tags;
    }
    label(
        shared,
        client,
        &videos,
        labels,
        outcomes,
        |video| match &video.tags[..] {
            [] => format!("{} now has no tags.", video.filename),
            tags => format!("{} is now tagged {}.", video.filename, tags.join(", ")),
        },
    )
    .await
}

/// Applies `labels` to `videos`, and prints each updated video or its error.
pub(super) async fn label(
    shared: &Shared,
    client: &Client,
    videos: &[Video],
    mut labels: Labelling,
    mut outcomes: Outcomes,
    describe: impl Fn(&Video) -> String,
) -> Result<(), Error> {
    for batch in videos.chunks(BATCH_MAX) {
        labels.videos = batch.iter().map(|video| video.id).collect();
        let skipped = match client.change_videos("/labels", &labels).await {
            Ok(skipped) => Some(skipped),
            Err(error) if videos.len() == 1 || error.kind() == Kind::Unreachable => {
                outcomes.check(&batch[0].filename, Err::<(), _>(error))?;
                continue;
            }
            // A rejected request changes nothing, so find the cause by sending one per video.
            Err(_) => None,
        };
        for Video { id, filename, .. } in batch {
            labels.videos = vec![*id];
            let updated = async {
                let is_skipped = match &skipped {
                    Some(skipped) => skipped.contains(id),
                    None => client.change_videos("/labels", &labels).await?.contains(id),
                };

                // This fails if the node has skipped the video because it no longer exists.
                let video: Video = client.fetch(&format!("/videos/{id}"), &[]).await?;
                if is_skipped {
                    let message = format!(
                        "{filename:?} is a sidecar file, so it can't have tags or be in a bin"
                    );
                    return Err(
                        Error::new(Kind::Refused, message).hint("use the video that it belongs to")
                    );
                }
                Ok(video)
            };
            if let Some(video) = outcomes.check(filename, updated.await)? {
                print(shared, &video, || printable(&describe(&video)));
            }
        }
    }
    outcomes.finish()
}

fn has_tag(video: &Video, tag: &str) -> bool {
    let tag = folded(tag.trim());
    video.tags.iter().any(|known| folded(known) == tag)
}
