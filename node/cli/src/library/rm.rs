//! `reelmesh rm`: deletes videos.

use protocol::http::Page;
use protocol::http::library::trash::TrashedVideo;

use super::trash;
use crate::client::Client;
use crate::{Error, Kind, Shared};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Exact names or full IDs of the videos.
    #[arg(required = true)]
    videos: Vec<String>,
    /// Delete permanently instead of moving to the trash. Also works on videos already in the
    /// trash.
    #[arg(long, alias = "forever")]
    permanently: bool,
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
#[expect(clippy::print_stderr, reason = "a hint beside the output")]
pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let mut deleted = Vec::new();
    for name in &args.videos {
        let video = match client.video_exact(name).await {
            Err(error) if error.kind() == Kind::NotFound && args.permanently => {
                // Older nodes have no trash.
                let page = client.fetch::<Page<TrashedVideo>>("/trash", &[]).await;
                let trashed = page.map(|page| page.items).unwrap_or_default();
                let video = trash::find_exact(&trashed, name).map_err(|_| error)?;
                trash::remove(shared, &client, video).await?;
                continue;
            }
            video => video?,
        };
        client.delete(&format!("/videos/{}", video.id)).await?;
        deleted.push(video.id);
        if args.permanently {
            match client.delete(&format!("/trash/{}", video.id)).await {
                // The video is already gone: unfinished uploads skip the trash, as do all videos
                // below format level 2.
                Err(error) if error.kind() == Kind::NotFound => {}
                Err(error) if error.kind() == Kind::Refused => {
                    // Permanent deletion was refused. Restore the video from the trash, so that the
                    // failed command changes nothing.
                    client
                        .post(&format!("/videos/{}/restore", video.id))
                        .await?;
                    return Err(error);
                }
                purged => purged?,
            }
        }
        if shared.json {
            println!("{}", serde_json::json!({ "deleted": video.id }));
        } else {
            println!("Deleted {} ({}).", video.filename, video.id);
        }
    }
    if shared.json || args.permanently {
        return Ok(());
    }
    let trash = client.fetch::<Page<TrashedVideo>>("/trash", &[]).await;
    if trash.is_ok_and(|trash| trash.items.iter().any(|one| deleted.contains(&one.id))) {
        eprintln!("To undo, run `reelmesh trash restore NAME`.");
    }
    Ok(())
}
