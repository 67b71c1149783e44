//! `reelmesh render`: renders finished videos again, or only what is missing from the origin.

use api_types::Page;
use api_types::library::video::Video;
use protocol::search::MediaKind;

use crate::client::Client;
use crate::library::outcomes::Outcomes;
use crate::{Error, Kind, Shared, table};
use api_types::job::{RenderAgain, RenderedAgain};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Names or IDs of the videos.
    #[arg(required_unless_present = "missing")]
    videos: Vec<String>,
    /// Render only the renditions, subclip files and proxies that are missing from storage. If no
    /// videos are given, all videos are checked.
    #[arg(long)]
    missing: bool,
    /// Render the renditions that lazy videos only have on demand (see `render.lazy`). The videos
    /// stay playable in the meantime.
    #[arg(long, conflicts_with = "missing")]
    all_renditions: bool,
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    if args.videos.is_empty() {
        return missing(shared, &client).await;
    }
    let options = RenderAgain {
        missing: args.missing,
        all_renditions: args.all_renditions,
    };
    let mut outcomes = Outcomes::new(shared, args.videos.len());
    let mut skipped = 0;
    for name in &args.videos {
        let Some(video) = outcomes.check(name, client.video(name).await)? else {
            continue;
        };
        match again(&client, &video, options).await {
            Err(error) if args.videos.len() > 1 && is_about_video(error.code()) => {
                skipped += 1;
                print_skipped(shared, &video, &error);
            }
            done => {
                if let Some(done) = outcomes.check(name, done)? {
                    print_summary(shared, &video, options, done);
                }
            }
        }
    }
    outcomes.finish()?;
    if skipped > 0 {
        let message = format!("skipped {}", table::count(skipped, "video"));
        return Err(Error::new(Kind::Failed, message));
    }
    Ok(())
}

/// Whether an error with `code` concerns only one video, so that the others can still be rendered.
fn is_about_video(code: &str) -> bool {
    matches!(code, "original_not_found" | "not_finished")
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn print_skipped(shared: &Shared, video: &Video, error: &Error) {
    if shared.json {
        let line = serde_json::json!({ "video": video.id, "skipped": error.code() });
        println!("{line}");
    } else {
        println!("{}: skipped. {error}", video.filename);
    }
}

/// Checks the whole library, and renders what is missing from the origin.
#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) async fn missing(shared: &Shared, client: &Client) -> Result<(), Error> {
    let (mut checked, mut rendered, mut failed) = (0, 0, 0);
    let options = RenderAgain {
        missing: true,
        all_renditions: false,
    };
    let mut cursor = None;
    loop {
        let mut query = vec![
            ("limit", "200".to_owned()),
            // Sort by creation time, so that rendering a video doesn't move it to another page.
            ("sort", "created_at".to_owned()),
        ];
        query.extend(cursor.map(|cursor: String| ("cursor", cursor)));
        let page: Page<Video> = client.fetch("/videos", &query).await?;
        for video in page
            .items
            .iter()
            .filter(|video| video.kind != Some(MediaKind::Document))
        {
            checked += 1;
            match again(client, video, options).await {
                Ok(done) if done.is_nothing() => {}
                Ok(done) => {
                    rendered += 1;
                    print_summary(shared, video, options, done);
                }
                // The video is still being uploaded, or was deleted in the meantime.
                Err(error)
                    if error.kind() == Kind::NotFound
                        && (video.original.is_none() || !is_about_video(error.code())) => {}
                Err(error) if matches!(error.kind(), Kind::Failed | Kind::NotFound) => {
                    failed += 1;
                    print_skipped(shared, video, &error);
                }
                Err(error) => return Err(error),
            }
        }
        cursor = page.next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    if !shared.json {
        println!(
            "Checked {}; re-rendering missing files for {rendered}.",
            table::count(checked, "video")
        );
    }
    if failed > 0 {
        return Err(Error::new(
            Kind::Failed,
            format!("skipped {}", table::count(failed, "video")),
        ));
    }
    Ok(())
}

async fn again(
    client: &Client,
    video: &Video,
    options: RenderAgain,
) -> Result<RenderedAgain, Error> {
    let path = format!("/videos/{}/render", video.id);
    client.post_json(&path, &options).await
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn print_summary(shared: &Shared, video: &Video, options: RenderAgain, done: RenderedAgain) {
    if shared.json {
        println!(
            "{}",
            serde_json::json!({ "video": video.id, "rendered": done })
        );
        return;
    }
    if options.all_renditions {
        let outcome = if done.renditions {
            "rendering all renditions"
        } else {
            "all renditions are already rendered or queued"
        };
        println!("{}: {outcome}", video.filename);
        return;
    }
    let mut parts = Vec::new();
    if done.renditions {
        parts.push("the video".to_owned());
    }
    for (count, one, many) in [
        (done.subclips, "subclip", "subclips"),
        (done.proxies, "proxy", "proxies"),
    ] {
        match count {
            0 => {}
            1 => parts.push(format!("1 {one}")),
            _ => parts.push(format!("{count} {many}")),
        }
    }
    if done.transcript {
        parts.push("the automatic transcript".to_owned());
    }
    if parts.is_empty() {
        println!("{}: nothing is missing", video.filename);
    } else {
        println!("{}: re-rendering {}", video.filename, parts.join(", "));
    }
}
