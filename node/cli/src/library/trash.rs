//! `reelmesh trash`: lists, restores and permanently deletes items in the trash.

use clap::Subcommand;
use protocol::http::Page;
use protocol::http::library::trash::{TrashedComment, TrashedVideo};
use protocol::http::library::video::Video;
use protocol::http::review::Marker;
use protocol::id::MarkerId;

use super::outcomes::Outcomes;
use super::trash_items;
use crate::client::Client;
use crate::client::matching::{self, Accept};
use crate::editing::stringout;
use crate::progress::print_notice;
use crate::{Error, Kind, Shared, examples, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List the videos in the trash.
    #[command(after_help = examples!("trash ls"))]
    Ls,
    /// Restore videos, including their comments, subclips and proxies.
    #[command(after_help = examples!("trash restore interview.mov"))]
    Restore {
        /// Names or IDs of the videos.
        #[arg(required = true)]
        videos: Vec<String>,
    },
    /// Permanently delete videos from the trash.
    #[command(after_help = examples!("trash rm interview.mov"))]
    Rm {
        /// Exact names or full IDs of the videos.
        #[arg(required = true)]
        videos: Vec<String>,
    },
    /// Permanently delete the videos and string-outs in the trash, including files moved there by
    /// `reelmesh cards rm`. Held uploads are kept.
    #[command(after_help = examples!("trash empty"))]
    Empty,
    /// List, restore or permanently delete string-outs in the trash.
    #[command(after_help = examples!("trash stringouts", "trash stringouts --restore Selects"))]
    Stringouts(stringout::trash::Args),
    /// List, restore or permanently delete subclips in the trash.
    #[command(after_help = examples!("trash subclips", "trash subclips --restore 019b7a3c-5e21-7c4d-8a10-3f2b9c6d1e07"))]
    Subclips(trash_items::SubclipArgs),
    /// List, restore or permanently delete comments and replies in the trash.
    #[command(after_help = examples!("trash comments"))]
    Comments {
        /// Restore this comment, including its replies and drawings.
        #[arg(long, value_name = "ID")]
        restore: Option<MarkerId>,
        /// Permanently delete this comment.
        #[arg(long, value_name = "ID", conflicts_with = "restore")]
        rm: Option<MarkerId>,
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
                .for_each(|one| println!("{}", crate::json!(one)));
        }
        Action::Ls => {
            let others = trash_items::notices(&client).await?;
            if !trash.items.is_empty() {
                list(&trash.items);
            } else if others.is_empty() {
                println!("The trash is empty.");
            }
            for notice in &others {
                print_notice(notice);
            }
        }
        Action::Stringouts(args) => stringout::trash::run(shared, &client, args).await?,
        Action::Restore { videos } => {
            let mut outcomes = Outcomes::new(shared, videos.len());
            for name in &videos {
                let restored = async {
                    let found = find(&client, &trash.items, name, Accept::Partial).await?;
                    let path = format!("/videos/{}/restore", found.id);
                    client.post_json::<Video>(&path, &()).await
                };
                match outcomes.check(name, restored.await)? {
                    Some(video) if shared.json => println!("{}", crate::json!(video)),
                    Some(video) => {
                        println!("Restored {}.", video.filename);
                        super::sequence::print_warnings(&video);
                    }
                    None => {}
                }
            }
            outcomes.finish()?;
        }
        Action::Rm { videos } => {
            let mut outcomes = Outcomes::new(shared, videos.len());
            for name in &videos {
                let removed = async {
                    let found = find(&client, &trash.items, name, Accept::Exact).await?;
                    remove(shared, &client, found).await
                };
                outcomes.check(name, removed.await)?;
            }
            outcomes.finish()?;
        }
        Action::Subclips(args) => trash_items::subclips(shared, &client, args).await?,
        Action::Comments { restore, rm } => comments(shared, &client, restore, rm).await?,
        Action::Empty => {
            // Continue after a refusal, so that one locked project does not block the files of
            // others.
            let stringouts = stringout::trash::list(&client).await?;
            let mut refused = Vec::new();
            let (held, deleted): (Vec<_>, Vec<_>) = trash
                .items
                .iter()
                .partition(|one| one.held_because.is_some());
            for one in deleted {
                match remove(shared, &client, one).await {
                    Err(error) if error.kind() == Kind::Refused => {
                        refused.push((&one.filename, error));
                    }
                    removed => removed?,
                }
            }
            for one in &stringouts {
                match stringout::trash::purge(shared, &client, one).await {
                    Err(error) if error.kind() == Kind::Refused => refused.push((&one.name, error)),
                    purged => purged?,
                }
            }
            if !held.is_empty() && !shared.json {
                let held = table::count(held.len() as u64, "held upload");
                println!("Kept {held}. To delete one, run `reelmesh trash rm NAME`.");
            }
            if !shared.json {
                for notice in trash_items::notices(&client).await? {
                    print_notice(&notice);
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

#[expect(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "this is the command line"
)]
fn list(trash: &[TrashedVideo]) {
    let row = |one: &TrashedVideo| {
        let kept_until = if one.held_because.is_some() && table::is_terminal() {
            "held".to_owned()
        } else if let Some(end) = one.locked_until.filter(|_| table::is_terminal()) {
            format!("{} (locked)", table::time(end.max(one.kept_until)))
        } else {
            table::time_or_date(one.kept_until)
        };
        [
            one.id.to_string(),
            table::bytes(one.size_bytes),
            table::time_or_date(one.deleted_at),
            one.deleted_by.clone().unwrap_or_default(),
            kept_until,
            one.filename.clone(),
        ]
    };
    let rows: Vec<_> = trash.iter().map(row).collect();
    table::print_released(["ID", "SIZE", "DELETED", "BY", "KEPT UNTIL", "NAME"], &rows);
    let held = |one: &TrashedVideo| {
        let reason = one.held_because.as_ref()?;
        Some(format!("\n  {}: {reason}", table::printable(&one.filename)))
    };
    let held: String = trash.iter().filter_map(held).collect();
    if held.is_empty() {
        return;
    }
    let heading = "Uploads from a disconnected site are held until you restore or delete them:";
    if table::is_terminal() {
        println!("\n{heading}{held}");
    } else {
        // Scripts read the table, so standard output has nothing else.
        eprintln!("{heading}{held}");
    }
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(super) async fn remove(
    shared: &Shared,
    client: &Client,
    video: &TrashedVideo,
) -> Result<(), Error> {
    let query = video.held_because.as_ref().map_or("", |_| "?held=true");
    client
        .delete(&format!("/trash/{}{query}", video.id))
        .await?;
    if shared.json {
        println!("{}", serde_json::json!({ "deleted": video.id }));
    } else {
        println!("Permanently deleted {}.", video.filename);
    }
    Ok(())
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn comments(
    shared: &Shared,
    client: &Client,
    restore: Option<MarkerId>,
    rm: Option<MarkerId>,
) -> Result<(), Error> {
    if let Some(id) = rm {
        return trash_items::purge(shared, client, "comments", "comment", id).await;
    }
    if let Some(id) = restore {
        let comment: Marker = client
            .post_json(&format!("/trash/comments/{id}/restore"), &())
            .await?;
        crate::access::users::print(shared, &comment, || format!("Restored comment {id}."));
        return Ok(());
    }
    let trash: Page<TrashedComment> = client.fetch("/trash/comments", &[]).await?;
    if shared.json {
        trash
            .items
            .iter()
            .for_each(|one| println!("{}", crate::json!(one)));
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

async fn find<'a>(
    client: &Client,
    trash: &'a [TrashedVideo],
    text: &str,
    accept: Accept,
) -> Result<&'a TrashedVideo, Error> {
    if let Some(video) = client.pick(trash, text, accept).await? {
        client.announce(text, video, &video.filename);
        return Ok(video);
    }
    let hint = match matching::best(trash, text, Accept::Partial).first() {
        Some(one) => format!(
            "did you mean {:?}? Use the exact name or the full ID",
            one.filename
        ),
        None => "run `reelmesh trash ls` to list deleted videos".to_owned(),
    };
    let message = format!("there is no video {text:?} in the trash");
    Err(Error::new(Kind::NotFound, message).hint(hint))
}
