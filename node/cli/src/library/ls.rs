//! `reelmesh ls`: lists the videos of the library.

use api_types::library::original::OriginalFile;
use api_types::library::video::{InPlaceState, Video, VideoStatus};
use protocol::media::probe::VideoTrack;
use protocol::safety::SafetyState;

use super::filter::Filter;
use super::originals;
use crate::client::{Client, unknown};
use crate::{Error, Shared, table};

// Only `ls` has the short name, because `stringouts` uses `--in` for an in point.
#[derive(Debug, clap::Args)]
#[command(mut_arg("in_folder", |option| option.visible_alias("in")))]
pub(crate) struct Args {
    /// Search terms, in any order. Searches names, tags, bins, cards, cameras, reels, subclips,
    /// descriptions, comments, transcripts and folders. Words in double quotes
    /// match a spoken phrase.
    query: Option<String>,
    #[command(flatten)]
    filter: Filter,
    /// Sort by `created_at`, `filename`, `duration`, `size`, `timecode` or `recorded_at`. Prefix
    /// with `-` for descending order [default: the order of the saved search, or `-created_at`].
    #[arg(long, value_name = "FIELD", allow_hyphen_values = true, value_parser = sort_field)]
    sort: Option<String>,
    /// Maximum number of videos to list [default: all].
    #[arg(long, value_name = "N")]
    limit: Option<usize>,
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let mut filter = args.filter.parameters(&client).await?;
    for (name, value) in [("q", &args.query), ("sort", &args.sort)] {
        if let Some(value) = value {
            filter.retain(|(known, _)| *known != name);
            filter.push((name, value.clone()));
        }
    }
    let is_filtered = filter.iter().any(|(name, _)| *name != "sort");
    let limit = args.limit.unwrap_or(usize::MAX);
    let videos = find(&client, &filter, limit).await?;
    let others = unlisted(&client, filter, limit.saturating_sub(videos.len())).await?;
    if shared.json {
        for video in &videos {
            println!("{}", crate::json!(video));
        }
        for file in &others {
            println!("{}", crate::json!(file));
        }
        return Ok(());
    }
    if videos.is_empty() && others.is_empty() {
        println!(
            "{}",
            if is_filtered {
                "No videos match."
            } else {
                "No videos yet. Add one with `reelmesh upload FILE`."
            }
        );
        return Ok(());
    }
    let rows: Vec<_> = videos.iter().map(row).collect();
    if !rows.is_empty() {
        table::print(
            ["ID", "STATUS", "DURATION", "RESOLUTION", "SIZE", "NAME"],
            &rows,
        );
    }
    let spoken: Vec<_> = videos.iter().flat_map(spoken_rows).collect();
    if !spoken.is_empty() {
        println!();
        table::print(["NAME", "TIMECODE", "SPOKEN"], &spoken);
    }
    if !others.is_empty() {
        if !rows.is_empty() {
            println!();
        }
        originals::print(&others);
    }
    Ok(())
}

/// The card files and videos in the trash that match `--original`. Apart from `--project`, the
/// other filters apply only to the library, so they leave these files out.
async fn unlisted(
    client: &Client,
    mut filter: Vec<(&'static str, String)>,
    limit: usize,
) -> Result<Vec<OriginalFile>, Error> {
    filter.retain(|(name, _)| *name != "sort");
    let names = || filter.iter().map(|(name, _)| *name);
    if names().all(|name| name != "original")
        || !names().all(|name| matches!(name, "original" | "project"))
    {
        return Ok(Vec::new());
    }
    filter.push(("unlisted", "true".to_owned()));
    originals::find(client, &filter, limit).await
}

/// The first `limit` videos that match the query parameters `filter`.
pub(crate) async fn find(
    client: &Client,
    filter: &[(&'static str, String)],
    limit: usize,
) -> Result<Vec<Video>, Error> {
    client.list("/videos", filter, limit).await
}

fn row(video: &Video) -> [String; 6] {
    let length = video.duration_frames.zip(video.frame_rate);
    // An audio file is rendered with a placeholder image, whose size means nothing to the user.
    let is_audio = video.video_codec.as_deref() == Some(VideoTrack::PLACEHOLDER_CODEC);
    let resolution = video.width.zip(video.height);
    let resolution = resolution.filter(|_| !is_audio);
    [
        video.id.to_string(),
        status(video) + &marker(video),
        length.map_or_else(String::new, |(frames, rate)| table::length(frames, rate)),
        resolution.map_or_else(String::new, |(width, height)| format!("{width}x{height}")),
        table::bytes(video.size_bytes),
        name(video),
    ]
}

/// A sequence is shown with the end of its folder, because names repeat.
fn name(video: &Video) -> String {
    match &video.sequence {
        Some(sequence) if !sequence.folder.is_empty() => {
            format!("{} ({})", video.filename, folder_end(&sequence.folder))
        }
        _ => video.filename.clone(),
    }
}

/// The last four folders, which usually are the episode, the shot, the version and the layer.
fn folder_end(folder: &str) -> String {
    match folder.rmatch_indices('/').nth(3) {
        Some((at, _)) if at > 0 => format!("…{}", &folder[at..]),
        _ => folder.to_owned(),
    }
}

/// The places in a video's transcript that match the search.
fn spoken_rows(video: &Video) -> impl Iterator<Item = [String; 3]> {
    video.spoken_matches.iter().map(|hit| {
        let speaker = hit.speaker.as_ref().map(|name| format!("{name}: "));
        let speaker = speaker.unwrap_or_default();
        [
            video.filename.clone(),
            hit.timecode.clone().unwrap_or_default(),
            format!("{speaker}{}{}{}", hit.before, hit.text, hit.after),
        ]
    })
}

/// The text after the status of a video that is waiting to sync, or whose original isn't safe.
fn marker(video: &Video) -> String {
    match video.original.as_ref().map(|original| original.state) {
        _ if video.waiting_to_sync => ", waiting to sync".to_owned(),
        None | Some(SafetyState::Safe | SafetyState::External) => String::new(),
        Some(state) => format!(", original {}", originals::state(state)),
    }
}

fn is_listed(video: &Video) -> bool {
    let location = video.in_place.as_ref();
    location.is_some_and(|location| location.state == InPlaceState::Listed)
}

/// Parses `--sort`, in which `name` is an alias of `filename`.
#[expect(clippy::unnecessary_wraps, reason = "clap's parsers return a result")]
pub(crate) fn sort_field(text: &str) -> Result<String, std::convert::Infallible> {
    let field = match text {
        "name" => "filename",
        "-name" => "-filename",
        other => other,
    };
    Ok(field.to_owned())
}

/// Whether no node has started on a video's frames. Its thumbnails and audio can already be done.
fn is_queued(progress_permille: u16, active_nodes: &[String]) -> bool {
    const STARTED_PERMILLE: u16 = 50;

    progress_permille < STARTED_PERMILLE && active_nodes.is_empty()
}

/// The status in words, with its progress.
pub(crate) fn status(video: &Video) -> String {
    if let Some(status) = unknown::value(video.id, "status") {
        return status;
    }

    let percent = table::percent(video.progress_permille);
    match video.status {
        VideoStatus::Uploading => format!("uploading {percent}"),
        // An in-place file that is still queued for probing.
        VideoStatus::Probing if is_listed(video) => "queued".to_owned(),
        VideoStatus::Probing => "analysing".to_owned(),
        VideoStatus::Rendering if is_queued(video.progress_permille, &video.at_work) => {
            "queued".to_owned()
        }
        VideoStatus::Rendering => format!("rendering {percent}"),
        VideoStatus::Ready => "ready".to_owned(),
        VideoStatus::Failed => "failed".to_owned(),
        VideoStatus::Kept => "stored".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_video_is_queued_until_a_node_starts_on_its_frames() {
        assert!(is_queued(12, &[]));
        assert!(!is_queued(12, &["alpha".to_owned()]));
        assert!(!is_queued(400, &[]), "between two pieces");
    }
}
