//! `reelmesh mv`: moves videos to another folder or project.

use api_types::access::users::{LosingVideo, MovePreview, Moved};
use api_types::library::video::Video;
use protocol::id::VideoId;
use reqwest::Method;
use serde_json::json;

use super::folders;
use super::outcomes::Outcomes;
use super::tags::BATCH_MAX;
use crate::access::projects::find_project;
use crate::client::Client;
use crate::output::print;
use crate::table::printable_lines;
use crate::{Error, Kind, Shared, table};

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  reelmesh mv A001.mov --into Footage/Interviews\n  reelmesh mv A001.mov A002.mov --project Documentary\n  reelmesh mv cut_v3.mov --project Archive --dry-run"
)]
pub(crate) struct Args {
    /// Exact names or full IDs of the videos. All versions of a video move together.
    #[arg(required = true, value_name = "VIDEO")]
    videos: Vec<String>,
    /// Name or ID of the destination project. You must be a manager of both projects.
    #[arg(long, value_name = "PROJECT", required_unless_present = "into")]
    project: Option<String>,
    /// Path of the destination folder, which is created if necessary. `/` is the top folder.
    #[arg(long, value_name = "PATH")]
    into: Option<String>,
    /// Show the affected videos, bins and review links without moving anything.
    #[arg(long)]
    dry_run: bool,
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;

    if let Some(project) = &args.project {
        Box::pin(to_project(shared, &client, &args, project)).await?;
    }
    if let Some(path) = &args.into {
        Box::pin(to_folder(shared, &client, &args, path)).await?;
    }
    Ok(())
}

async fn to_folder(shared: &Shared, client: &Client, args: &Args, path: &str) -> Result<(), Error> {
    let mut videos: Vec<Video> = Vec::new();
    let mut outcomes = Outcomes::new(shared, args.videos.len());
    for name in &args.videos {
        let found = client.video_named(name).await;
        videos.extend(outcomes.check(name, found)?);
    }
    outcomes
        .finish()
        .map_err(|error| error.hint("no videos were moved into the folder"))?;

    let Some(project) = videos.first().map(|video| video.project) else {
        return Ok(());
    };
    if args.project.is_none() && videos.iter().any(|video| video.project != project) {
        let error = Error::new(Kind::Usage, "the videos are in different projects");
        return Err(error.hint("move them separately, or add --project to move them all there"));
    }

    let ids: Vec<VideoId> = videos.iter().map(|video| video.id).collect();
    if !args.dry_run {
        folders::fill(client, project, path, &ids).await?;
    }

    let result = json!({ "videos": ids, "folder_path": path.trim_matches('/') });
    print(shared, &result, || {
        let verb = if args.dry_run { "Would move" } else { "Moved" };
        let count = table::count(ids.len() as u64, "video");
        format!("{verb} {count} into {}.", folders::shown(path))
    });
    Ok(())
}

async fn to_project(
    shared: &Shared,
    client: &Client,
    args: &Args,
    project: &str,
) -> Result<(), Error> {
    let project = find_project(client, project).await?;
    if args.into.is_some() {
        // Nothing must move if the cluster has no folders yet.
        folders::find(client, project.id, "").await?;
    }

    let path = format!("/projects/{}/videos", project.id);
    let mut plan = MovePreview {
        videos: Vec::new(),
        bins: Vec::new(),
        links: Vec::new(),
        stringouts: Vec::new(),
        locked_until: None,
    };
    let (mut ids, mut has_sequence) = (Vec::new(), false);
    let mut outcomes = Outcomes::new(shared, args.videos.len());
    // Preview every video first, so that nothing moves if a permission is missing.
    for name in &args.videos {
        let video = outcomes.check(name, client.video_named(name).await)?;
        let Some(video) = video.filter(|video| video.project != project.id) else {
            continue;
        };
        let videos = vec![video.id];
        let preview = format!("{path}/preview");
        let part = client
            .post_json(&preview, &Moved { videos, into: None })
            .await;
        let Some(part) = outcomes.check::<MovePreview>(name, part)? else {
            continue;
        };
        ids.push(video.id);
        has_sequence |= video.sequence.is_some();
        merge(&mut plan.videos, part.videos, |a, b| a.id == b.id);
        merge(&mut plan.bins, part.bins, |a, b| a.id == b.id);
        merge(&mut plan.links, part.links, |a, b| a.id == b.id);
        merge(&mut plan.stringouts, part.stringouts, |a, b| a.id == b.id);
        plan.locked_until = plan.locked_until.max(part.locked_until);
    }
    let checked = outcomes.finish();
    checked.map_err(|error| error.hint("no videos were moved"))?;
    if ids.is_empty() && args.into.is_some() {
        return Ok(());
    }
    if !args.dry_run {
        let query = args.into.as_deref().map(folders::subfolder_query);
        let route = format!("{path}{}", query.unwrap_or_default());

        for (number, batch) in ids.chunks(BATCH_MAX).enumerate() {
            let videos = batch.to_vec();
            let moved = client
                .change(Method::POST, &route, &Moved { videos, into: None })
                .await;
            moved.map_err(|error| match number * BATCH_MAX {
                0 => error,
                done => error.hint(format!("the first {done} videos were moved")),
            })?;
        }
    }
    print(shared, &plan, || {
        printable_lines(&describe(&plan, &project.name, args.dry_run))
    });
    if has_sequence && !shared.json {
        super::sequence::warn_of_move();
    }
    Ok(())
}

/// Appends the items that `list` doesn't have yet.
fn merge<T>(list: &mut Vec<T>, items: Vec<T>, is_same: impl Fn(&T, &T) -> bool) {
    for item in items {
        if !list.iter().any(|known| is_same(known, &item)) {
            list.push(item);
        }
    }
}

fn describe(plan: &MovePreview, project: &str, is_dry_run: bool) -> Vec<String> {
    if plan.videos.is_empty() {
        return vec![format!("Nothing to move: already in {project}.")];
    }
    let (moved, removed) = if is_dry_run {
        ("Would move", "Would be removed")
    } else {
        ("Moved", "Removed")
    };
    let videos = table::count(plan.videos.len() as u64, "video");
    let mut lines = vec![format!("{moved} {videos} to {project}:")];
    lines.extend(plan.videos.iter().map(|one| format!("  {}", one.filename)));
    for (kind, affected) in [("bins", &plan.bins), ("review links", &plan.links)] {
        if !affected.is_empty() {
            lines.push(format!("{removed} from these {kind}:"));
            let line = |one: &LosingVideo| format!("  {}", one.name);
            lines.extend(affected.iter().map(line));
        }
    }
    if !plan.bins.is_empty() || !plan.links.is_empty() {
        let undo = "If you move the videos back, they return to their bins and review links.";
        lines.push(undo.to_owned());
    }
    if !plan.stringouts.is_empty() {
        let have = if is_dry_run { "would have" } else { "have" };
        lines.push(format!(
            "These string-outs {have} gaps until you move the videos back:"
        ));
        lines.extend(plan.stringouts.iter().map(|one| format!("  {}", one.name)));
    }
    lines.extend(plan.locked_until.map(|until| {
        format!(
            "The deletion lock moves with the videos: they can't be deleted permanently until {}.",
            table::time(until)
        )
    }));
    lines
}
