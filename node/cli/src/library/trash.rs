//! `reelmesh trash`: lists, restores and permanently deletes items in the trash.

use clap::Subcommand;
use protocol::http::Page;
use protocol::http::library::trash::{TrashedComment, TrashedVideo};
use protocol::http::library::video::Video;
use protocol::http::review::Marker;
use protocol::id::MarkerId;
use protocol::name::is_same;

use crate::client::Client;
use crate::{Error, Kind, Shared, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List deleted videos that can be restored.
    Ls,
    /// Restore videos with everything that belonged to them.
    Restore {
        /// Ids or file names.
        #[arg(required = true)]
        videos: Vec<String>,
    },
    /// Permanently delete videos from the trash.
    Rm {
        /// Ids or file names.
        #[arg(required = true)]
        videos: Vec<String>,
    },
    /// Permanently delete all videos and card files in the trash.
    Empty,
    /// List deleted comments, or restore them.
    Comments {
        /// Id of a comment to restore with its replies and drawings.
        #[arg(long, value_name = "ID")]
        restore: Option<MarkerId>,
    },
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let trash: Page<TrashedVideo> = client.fetch("/trash", &[]).await?;
    match args.action.unwrap_or(Action::Ls) {
        Action::Ls if shared.json => {
            trash
                .items
                .iter()
                .for_each(|one| println!("{}", serde_json::json!(one)));
        }
        Action::Ls if trash.items.is_empty() => println!("The trash is empty."),
        Action::Ls => {
            let row = |one: &TrashedVideo| {
                [
                    one.id.to_string(),
                    table::bytes(one.size_bytes),
                    one.deleted_at.to_string().chars().take(10).collect(),
                    one.deleted_by.clone().unwrap_or_default(),
                    one.kept_until.to_string().chars().take(10).collect(),
                    one.filename.clone(),
                ]
            };
            let rows: Vec<_> = trash.items.iter().map(row).collect();
            table::print(["ID", "SIZE", "DELETED", "BY", "KEPT UNTIL", "NAME"], &rows);
        }
        Action::Restore { videos } => {
            for name in &videos {
                let found = find(&trash.items, name)?;
                let path = format!("/videos/{}/restore", found.id);
                let video: Video = client.post_json(&path, &()).await?;
                if shared.json {
                    println!("{}", serde_json::json!(video));
                } else {
                    println!("restored {}", video.filename);
                }
            }
        }
        Action::Rm { videos } => {
            for name in &videos {
                remove(shared, &client, find(&trash.items, name)?).await?;
            }
        }
        Action::Comments { restore } => comments(shared, &client, restore).await?,
        Action::Empty => {
            // Continue after a refusal, so that one locked project does not block the files of
            // others.
            let mut refused = Vec::new();
            for one in &trash.items {
                match remove(shared, &client, one).await {
                    Err(error) if error.kind() == Kind::Refused => {
                        refused.push((&one.filename, error));
                    }
                    removed => removed?,
                }
            }
            let names: Vec<&str> = refused.iter().map(|(name, _)| name.as_str()).collect();
            let hint = format!("still in the trash: {}", names.join(", "));
            if let Some((_, error)) = refused.into_iter().next() {
                return Err(error.hint(hint));
            }
        }
    }
    Ok(())
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn remove(shared: &Shared, client: &Client, video: &TrashedVideo) -> Result<(), Error> {
    client.delete(&format!("/trash/{}", video.id)).await?;
    if shared.json {
        println!("{}", serde_json::json!({ "deleted": video.id }));
    } else {
        println!("deleted {} for good", video.filename);
    }
    Ok(())
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn comments(
    shared: &Shared,
    client: &Client,
    restore: Option<MarkerId>,
) -> Result<(), Error> {
    if let Some(id) = restore {
        let comment: Marker = client
            .post_json(&format!("/trash/comments/{id}/restore"), &())
            .await?;
        crate::access::users::print(shared, &comment, || format!("restored the comment {id}"));
        return Ok(());
    }
    let trash: Page<TrashedComment> = client.fetch("/trash/comments", &[]).await?;
    if shared.json {
        trash
            .items
            .iter()
            .for_each(|one| println!("{}", serde_json::json!(one)));
    } else if trash.items.is_empty() {
        println!("There are no comments in the trash.");
    } else {
        let row = |one: &TrashedComment| {
            [
                one.id.to_string(),
                one.filename.clone(),
                one.author.clone(),
                one.replies.to_string(),
                one.text
                    .chars()
                    .take_while(|letter| !letter.is_control())
                    .take(60)
                    .collect(),
            ]
        };
        let rows: Vec<_> = trash.items.iter().map(row).collect();
        table::print(["ID", "VIDEO", "AUTHOR", "REPLIES", "TEXT"], &rows);
    }
    Ok(())
}

/// Finds the deleted video with this id or name. If several match, returns the most recently
/// deleted.
fn find<'a>(trash: &'a [TrashedVideo], name: &str) -> Result<&'a TrashedVideo, Error> {
    let is_wanted =
        |one: &&TrashedVideo| one.id.to_string() == name || is_same(&one.filename, name);
    trash.iter().find(is_wanted).ok_or_else(|| {
        Error::new(Kind::NotFound, format!("there is no {name:?} in the trash"))
            .hint("`reelmesh trash` lists what can be restored")
    })
}
