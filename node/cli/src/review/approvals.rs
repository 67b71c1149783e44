//! `reelmesh approvals`: requests approval of a video, and records reviewers' decisions.

use api_types::Page;
use api_types::access::users::Me;
use api_types::library::video::Video;
use api_types::review::review_link::{Approval, Awaited, NewApproval, NewReviewer, Reviewer};
use clap::Subcommand;
use protocol::id::UserId;
use protocol::name::folded;
use protocol::review_link::Decision;
use reqwest::Method;
use serde::Serialize;
use serde_json::json;

use super::comments::{Author, author_name};
use crate::access::users::find_user;
use crate::client::Client;
use crate::client::matching::Accept;
use crate::editing::stringout::find as find_stringout;
use crate::output::print;
use crate::table::{print_list, printable};
use crate::{Error, Kind, Shared, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List a video's approvals, change requests and pending reviewers.
    #[command(
        alias = "list",
        after_help = "Examples:\n  reelmesh approvals ls cut_v3.mov\n  reelmesh approvals ls --stringout Selects"
    )]
    Ls {
        /// Name or ID of the video.
        video: String,
        /// List the guests' decisions on the string-out with this name or ID instead.
        #[arg(long)]
        stringout: bool,
    },
    /// Ask users to approve a video. To ask a client, create a review link instead.
    #[command(after_help = "Examples:\n  reelmesh approvals request cut_v3.mov ana ben")]
    Request {
        /// Name or ID of the video. It must be the latest version.
        video: String,
        /// Usernames or full names of the reviewers. If sign-in is off, you can use any name.
        #[arg(required = true, value_name = "USER")]
        users: Vec<String>,
    },
    /// Approve a video.
    #[command(after_help = "Examples:\n  reelmesh approvals approve cut_v3.mov")]
    Approve(Target),
    /// Request changes to a video.
    #[command(after_help = "Examples:\n  reelmesh approvals request-changes cut_v3.mov")]
    RequestChanges(Target),
    /// Withdraw your approval or change request, or cancel a request for approval.
    #[command(
        aliases = ["delete", "remove"],
        after_help = "Examples:\n  reelmesh approvals rm cut_v3.mov\n  reelmesh approvals rm cut_v3.mov --reviewer ben"
    )]
    Rm {
        /// Exact name or ID of the video.
        video: String,
        /// Cancel the request sent to this reviewer, instead of withdrawing your own approval or
        /// change request.
        #[arg(long, value_name = "USER")]
        reviewer: Option<String>,
        #[command(flatten)]
        author: Author,
    },
}

#[derive(Debug, clap::Args)]
struct Target {
    /// Name or ID of the video.
    video: String,
    #[command(flatten)]
    author: Author,
}

/// A row of `approvals ls`.
#[derive(Debug, Serialize)]
#[serde(untagged)]
enum Entry {
    Decided(Approval),
    Pending(Awaited),
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let (video, author, decision) = match args.action {
        Action::Ls { video, stringout } => {
            if stringout {
                let found = find_stringout(&client, &video, Accept::Partial).await?;
                let empty =
                    "No approvals. Ask for one with `reelmesh links create --stringout NAME`.";
                list(shared, found.approvals, Vec::new(), empty);
            } else {
                let video = client.video(&video).await?;
                let empty =
                    "No approvals. Request one with `reelmesh approvals request VIDEO USER`.";
                list(shared, video.approvals, video.waits_for, empty);
            }
            return Ok(());
        }
        Action::Request { video, users } => {
            let video = client.video(&video).await?;
            return request(shared, &client, &video, &users).await;
        }
        Action::Rm {
            video,
            reviewer: Some(name),
            ..
        } => {
            let video = client.video_exact(&video).await?;
            return cancel(shared, &client, &video, &name).await;
        }
        Action::Rm { video, author, .. } => (client.video_exact(&video).await?, author, None),
        Action::Approve(Target { video, author }) => (
            client.video(&video).await?,
            author,
            Some(Decision::Approved),
        ),
        Action::RequestChanges(Target { video, author }) => (
            client.video(&video).await?,
            author,
            Some(Decision::NeedsChanges),
        ),
    };
    decide(shared, &client, &video, author.name.trim(), decision).await
}

fn list(shared: &Shared, decided: Vec<Approval>, pending: Vec<Awaited>, empty: &str) {
    let decided = decided.into_iter().map(Entry::Decided);
    let pending = pending.into_iter().map(Entry::Pending);
    let entries: Vec<Entry> = decided.chain(pending).collect();
    let row = |entry: &Entry| match entry {
        Entry::Decided(one) => [
            author_name(&one.name, one.link.is_some()),
            match one.decision {
                Decision::Approved if one.is_outdated => "outdated approval".to_owned(),
                Decision::NeedsChanges if one.is_outdated => "outdated change request".to_owned(),
                Decision::Approved => "approved".to_owned(),
                Decision::NeedsChanges => "changes requested".to_owned(),
            },
            table::time(one.at),
            one.link.clone().unwrap_or_default(),
        ],
        Entry::Pending(one) => [
            // Until one of its guests decides, a link's title takes the place of a name.
            if one.link.as_ref() == Some(&one.name) {
                "any guest".to_owned()
            } else {
                author_name(&one.name, one.link.is_some())
            },
            "pending".to_owned(),
            String::new(),
            one.link.clone().unwrap_or_default(),
        ],
    };
    let head = ["REVIEWER", "STATUS", "DATE", "REVIEW LINK"];
    print_list(shared, &entries, empty, head, row);
}

/// Sets the caller's decision, or withdraws it if `decision` is `None`.
async fn decide(
    shared: &Shared,
    client: &Client,
    video: &Video,
    name: &str,
    decision: Option<Decision>,
) -> Result<(), Error> {
    let user = client.fetch::<Me>("/me", &[]).await?.user;
    let user = user.map(|user| user.id);
    if user.is_none() && name.is_empty() {
        let message = "a name is required, because you aren't signed in as a user";
        return Err(Error::new(Kind::Usage, message).hint("add --as NAME"));
    }
    let is_mine = |one: &Approval| {
        one.link.is_none()
            && one.user == user
            && (user.is_some() || folded(&one.name) == folded(name))
    };
    let filename = &video.filename;
    if decision.is_none() && !video.approvals.iter().any(is_mine) {
        let message = format!("you haven't approved {filename:?} or requested changes to it");
        return Err(Error::new(Kind::NotFound, message)
            .hint("to cancel a request for approval, add --reviewer USER"));
    }
    let new = NewApproval {
        decision,
        name: name.to_owned(),
        revision: None,
    };
    let path = format!("/videos/{}/verdicts", video.id);
    let all: Page<Approval> = client.send_json(Method::PUT, &path, &new).await?;
    let mine = all.items.into_iter().find(is_mine);
    let value = mine.map_or_else(|| json!({ "withdrawn": video.id }), |mine| json!(mine));
    let done = match decision {
        Some(Decision::Approved) => "Approved",
        Some(Decision::NeedsChanges) => "Requested changes to",
        None => "Withdrew your approval or change request for",
    };
    print(shared, &value, || printable(&format!("{done} {filename}.")));
    Ok(())
}

async fn request(
    shared: &Shared,
    client: &Client,
    video: &Video,
    names: &[String],
) -> Result<(), Error> {
    let filename = &video.filename;
    if video.version < video.versions {
        let message = format!("can't request approval: {filename:?} is not the latest version");
        return Err(Error::new(Kind::Usage, message)
            .hint("run `reelmesh versions ls VIDEO` to find the latest version"));
    }
    let mut requests = Vec::new();
    for name in names {
        requests.push(NewReviewer {
            user: find_reviewer(client, video, name).await?,
            name: name.clone(),
            asked: true,
        });
    }
    for new in &requests {
        let pending: Page<Awaited> = client.send_json(Method::PUT, &path(video), new).await?;
        let name = &new.name;
        match pending.items.iter().find(|one| is_for(new, one)) {
            Some(one) => print(shared, one, || {
                printable(&format!("Asked {} to approve {filename}.", one.name))
            }),
            None => print(shared, &json!({ "already_reviewed": name }), || {
                printable(&format!("{name} has already reviewed {filename}."))
            }),
        }
    }
    Ok(())
}

async fn cancel(shared: &Shared, client: &Client, video: &Video, name: &str) -> Result<(), Error> {
    let new = NewReviewer {
        user: find_reviewer(client, video, name).await?,
        name: name.to_owned(),
        asked: false,
    };
    if !video.waits_for.iter().any(|one| is_for(&new, one)) {
        let message = format!(
            "{:?} isn't waiting for approval from {name:?}",
            video.filename
        );
        return Err(Error::new(Kind::NotFound, message)
            .hint("run `reelmesh approvals ls VIDEO` to list the pending reviewers"));
    }
    client.change(Method::PUT, &path(video), &new).await?;
    print(shared, &json!({ "cancelled": name }), || {
        printable(&format!("Cancelled the approval request to {name}."))
    });
    Ok(())
}

fn is_for(request: &NewReviewer, pending: &Awaited) -> bool {
    pending.link.is_none()
        && pending.user == request.user
        && (request.user.is_some() || folded(&pending.name) == folded(request.name.trim()))
}

/// Finds a user who can approve `video` by username or full name; `None` if sign-in is off.
async fn find_reviewer(
    client: &Client,
    video: &Video,
    name: &str,
) -> Result<Option<UserId>, Error> {
    if !client.fetch::<Me>("/me", &[]).await?.has_users {
        return Ok(None);
    }
    let user = match find_user(client, name).await {
        Ok(user) => Some(user.id),
        Err(error) if error.kind() == Kind::NotFound => None,
        Err(error) => return Err(error),
    };
    let mut found = client
        .fetch::<Page<Reviewer>>(&path(video), &[])
        .await?
        .items;
    found.retain(|one| match user {
        Some(id) => one.user == id,
        None => folded(&one.name) == folded(name),
    });
    match &found[..] {
        [one] => Ok(Some(one.user)),
        [] if user.is_some() => {
            let message =
                format!("{name:?} doesn't have permission to approve videos in this project");
            Err(Error::new(Kind::NotFound, message)
                .hint("the user needs the reviewer role or higher; see `reelmesh projects ls`"))
        }
        [] => {
            let message = format!("no user named {name:?} can approve videos in this project");
            Err(Error::new(Kind::NotFound, message)
                .hint("use the exact username or full name; see `reelmesh users ls`"))
        }
        _ => {
            let message = format!("several users are named {name:?}");
            Err(Error::new(Kind::Usage, message).hint("use the username from `reelmesh users ls`"))
        }
    }
}

fn path(video: &Video) -> String {
    format!("/videos/{}/reviewers", video.id)
}
