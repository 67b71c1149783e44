//! `reelmesh versions`: manages version stacks.

use api_types::library::video::Video;
use api_types::review::review_link::{NewVersion, Version, Versions};
use clap::Subcommand;
use protocol::id::VideoId;
use protocol::review_link::Decision;

use crate::client::Client;
use crate::output::print;
use crate::progress::print_notice;
use crate::table::{print_list, printable};
use crate::{Error, Kind, Shared, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List a video's versions, oldest first.
    #[command(
        alias = "list",
        after_help = "Examples:\n  reelmesh versions ls cut_v3.mov"
    )]
    Ls {
        /// Name or ID of any version in the stack.
        video: String,
    },
    /// Add an uploaded video as the latest version of another video.
    ///
    /// Open comments are carried over from the previous version once both versions are rendered.
    #[command(
        alias = "create",
        after_help = "Examples:\n  reelmesh versions add cut_v3.mov cut_v4.mov\n  reelmesh versions add cut_v1.mov cut_v2.mov --insert"
    )]
    Add {
        /// Name or ID of any existing version.
        video: String,
        /// Name or ID of the new version. It must be in the same project.
        new_version: String,
        /// Insert the new version directly after VIDEO instead of making it the latest.
        #[arg(long)]
        insert: bool,
        /// Allow merging two version stacks, or changing the order of a stack.
        #[arg(long)]
        force: bool,
    },
    /// Remove a video from its version stack. It stays in the library as a separate video.
    #[command(
        aliases = ["delete", "remove"],
        after_help = "Examples:\n  reelmesh versions rm cut_v4.mov"
    )]
    Rm {
        /// Exact name or ID of the version.
        video: String,
    },
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    match args.action {
        Action::Ls { video } => {
            let id = client.video(&video).await?.id;
            let stack: Versions = client.fetch(&path(id), &[]).await?;
            list(shared, &stack);
        }
        Action::Add {
            video,
            new_version,
            insert,
            force,
        } => {
            let mut onto = client.video(&video).await?.id;
            let new = client.video(&new_version).await?;
            if new.id == onto {
                let message = format!("{:?} can't be a version of itself", new.filename);
                return Err(Error::new(Kind::Usage, message)
                    .hint("name the existing video first, then the new version"));
            }
            let before: Versions = client.fetch(&path(onto), &[]).await?;
            let order: Vec<VideoId> = before.versions.iter().map(|one| one.video).collect();
            if !insert {
                onto = order.last().copied().unwrap_or(onto);
            }
            if !force {
                check_only_adds(&order, onto, &new)?;
            }
            let body = NewVersion { video: new.id };
            let stack: Versions = client.post_json(&path(onto), &body).await?;
            print(shared, &stack, || {
                let (number, count) = (number(&stack, new.id), stack.versions.len());
                printable(&format!(
                    "{} is now version {number} of {count}.",
                    new.filename
                ))
            });
        }
        Action::Rm { video } => {
            let video = client.video_exact(&video).await?;
            if video.versions < 2 {
                let message = format!("{:?} has no other versions", video.filename);
                return Err(Error::new(Kind::NotFound, message)
                    .hint("to delete the video, use `reelmesh rm`"));
            }
            client.delete(&path(video.id)).await?;
            print(shared, &serde_json::json!({ "removed": video.id }), || {
                printable(&format!(
                    "Removed {} from its version stack.",
                    video.filename
                ))
            });
        }
    }
    Ok(())
}

/// Fails if placing `new` after `onto` would reorder the stack `order`, or merge another into it.
fn check_only_adds(order: &[VideoId], onto: VideoId, new: &Video) -> Result<(), Error> {
    let name = &new.filename;
    if order.contains(&new.id) {
        if new.id == onto || order.windows(2).any(|pair| pair == [onto, new.id]) {
            return Ok(());
        }
        let message = format!("{name:?} is already in this stack, in a different position");
        return Err(Error::new(Kind::Refused, message).hint("add --force to reorder the stack"));
    }
    if new.versions > 1 {
        let message = format!(
            "{name:?} is already in a stack of {} versions",
            new.versions
        );
        return Err(Error::new(Kind::Refused, message).hint(
            "add --force to merge the stacks, or first remove it from its stack with `reelmesh versions rm`",
        ));
    }
    Ok(())
}

fn list(shared: &Shared, stack: &Versions) {
    let row = |version: &Version| {
        let count = |decision| {
            let decisions = version.approvals.iter();
            decisions.filter(|one| one.decision == decision).count()
        };
        let approval = match (count(Decision::NeedsChanges), count(Decision::Approved)) {
            (0, 0) => String::new(),
            (0, approvals) => table::count(approvals as u64, "approval"),
            _ => "changes requested".to_owned(),
        };
        [
            version.filename.clone(),
            format!("v{}", number(stack, version.video)),
            table::time(version.created_at),
            version.open_comments.to_string(),
            approval,
            version.video.to_string(),
        ]
    };
    let head = [
        "NAME",
        "VERSION",
        "ADDED",
        "OPEN COMMENTS",
        "APPROVAL",
        "ID",
    ];
    print_list(shared, &stack.versions, "No versions.", head, row);
    if let Some(earlier) = stack.candidates.first().filter(|_| !shared.json) {
        print_notice(&format!(
            "{:?} looks like an earlier version. To stack them, use `reelmesh versions add`.",
            earlier.filename
        ));
    }
}

/// The version number of `video`, starting at 1.
fn number(stack: &Versions, video: VideoId) -> usize {
    let earlier = stack.versions.iter().take_while(|one| one.video != video);
    earlier.count() + 1
}

fn path(video: VideoId) -> String {
    format!("/videos/{video}/versions")
}
