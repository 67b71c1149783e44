//! `reelmesh trash`: lists, restores and permanently deletes items in the trash.

use api_types::Page;
use api_types::library::trash::{TrashedComment, TrashedVideo};
use api_types::library::video::Video;
use api_types::review::Comment;
use clap::Subcommand;
use protocol::id::CommentId;

use super::outcomes::Outcomes;
use super::trash_items;
use crate::client::Client;
use crate::client::matching::{self, Accept};
use crate::editing::stringout;
use crate::progress::print_notice;
use crate::storage::kept_copies;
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
        restore: Option<CommentId>,
        /// Permanently delete this comment.
        #[arg(long, value_name = "ID", conflicts_with = "restore")]
        rm: Option<CommentId>,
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
            Box::pin(report_remaining(shared, &client, held.len())).await?;
            let names: Vec<&str> = refused.iter().map(|(name, _)| name.as_str()).collect();
            let hint = format!("still in the trash: {}", names.join(", "));
            if let Some((_, error)) = refused.into_iter().next() {
                return Err(error.hint(hint));
            }
        }
    }
    Ok(())
}

/// Says what `trash empty` has left in the trash.
#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn report_remaining(shared: &Shared, client: &Client, held: usize) -> Result<(), Error> {
    if held > 0 {
        let held = table::count(held as u64, "held upload");
        let text = format!("Kept {held}. To delete one, run `reelmesh trash rm NAME`.");
        if shared.json {
            print_notice(&text);
        } else {
            println!("{text}");
        }
    }

    for notice in trash_items::notices(client).await? {
        print_notice(&notice);
    }
    Ok(())
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn list(trash: &[TrashedVideo]) {
    let row = |one: &TrashedVideo| {
        [
            one.id.to_string(),
            table::bytes(one.size_bytes),
            table::time(one.deleted_at),
            one.deleted_by.clone().unwrap_or_default(),
            kept_until(one),
            one.filename.clone(),
        ]
    };
    let rows: Vec<_> = trash.iter().map(row).collect();
    table::print(
        ["ID", "SIZE", "DELETED", "DELETED BY", "EXPIRES", "NAME"],
        &rows,
    );
    let held = |one: &TrashedVideo| {
        let reason = one.held_because.as_ref()?;
        Some(format!("\n  {}: {reason}", table::printable(&one.filename)))
    };
    let held: String = trash.iter().filter_map(held).collect();
    if held.is_empty() {
        return;
    }
    let heading = "Uploads from a disconnected site are held until you restore or delete them:";
    println!("\n{heading}{held}");
}

/// When a video is permanently deleted: after its trash period and its lock have both ended.
fn kept_until(video: &TrashedVideo) -> String {
    let end = video.kept_until.max(video.locked_until.unwrap_or_default());

    if video.held_because.is_some() {
        "held".to_owned()
    } else if video.locked_until.is_some() {
        format!("{} (locked)", table::time(end))
    } else {
        table::time(end)
    }
}

pub(super) async fn remove(
    shared: &Shared,
    client: &Client,
    video: &TrashedVideo,
) -> Result<(), Error> {
    let query = video.held_because.as_ref().map_or("", |_| "?held=true");
    let path = format!("/trash/{}{query}", video.id);
    let kept = client.delete_files(&path).await?;

    if shared.json {
        kept_copies::print_json(serde_json::json!({ "deleted": video.id }), &kept);
    } else {
        let text = format!("Permanently deleted {}.", video.filename);
        kept_copies::print_text(&text, &video.filename, &kept);
    }
    Ok(())
}

async fn comments(
    shared: &Shared,
    client: &Client,
    restore: Option<CommentId>,
    rm: Option<CommentId>,
) -> Result<(), Error> {
    if let Some(id) = rm {
        return trash_items::purge(shared, client, "comments", "comment", id).await;
    }
    if let Some(id) = restore {
        let comment: Comment = client
            .post_json(&format!("/trash/comments/{id}/restore"), &())
            .await?;
        crate::output::print(shared, &comment, || format!("Restored comment {id}."));
        return Ok(());
    }
    let trash: Page<TrashedComment> = client.fetch("/trash/comments", &[]).await?;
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
    let head = ["ID", "VIDEO", "AUTHOR", "REPLIES", "TEXT"];
    table::print_list(
        shared,
        &trash.items,
        "There are no comments in the trash.",
        head,
        row,
    );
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

#[cfg(test)]
mod tests {
    use protocol::id::{ProjectId, VideoId};
    use protocol::time::Timestamp;

    use super::*;

    #[test]
    fn a_video_expires_at_the_end_of_a_later_lock() {
        let day = |number: i64| Timestamp::from_millis((number - 1) * 86_400_000);
        let shown = |locked_until| {
            kept_until(&TrashedVideo {
                id: VideoId::derived(day(1), 1, 0),
                filename: "a.mov".to_owned(),
                size_bytes: 1,
                deleted_at: day(1),
                deleted_by: None,
                kept_until: day(10),
                project: ProjectId::LIBRARY,
                held_because: None,
                thumbnail_url: None,
                folder_path: String::new(),
                locked_until,
            })
        };

        assert_eq!(shown(None), table::time(day(10)));
        assert_eq!(shown(Some(day(5))), table::time(day(10)) + " (locked)");
        assert_eq!(shown(Some(day(20))), table::time(day(20)) + " (locked)");
    }
}
