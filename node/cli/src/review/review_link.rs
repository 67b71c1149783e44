//! `reelmesh share`: manages review links for guests without an account.

use std::io::IsTerminal as _;

use clap::Subcommand;
use node_base::config::Span;
use node_base::runtime::now;
use protocol::http::Page;
use protocol::http::review::review_link::{
    NewShare, Share, ShareChange, ShareItem, Visit, Watched,
};
use protocol::name::is_same;
use protocol::review_link::Download;
use reqwest::Method;

use crate::access::users::print;
use crate::client::Client;
use crate::{Error, Kind, Shared, prompt, table};

#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
#[derive(Debug, clap::Args)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
    /// Ids or file names of the videos, all from one project.
    #[arg(required = true)]
    videos: Vec<String>,
    /// Always show the newest version of each video, including versions added later.
    #[arg(long)]
    newest: bool,
    /// Title shown above the videos. Defaults to the name of the first video.
    #[arg(
        long,
        value_name = "TEXT",
        default_value = "",
        hide_default_value = true
    )]
    title: String,
    /// Prompt for a password that guests must enter. Without a terminal, it is read from standard
    /// input.
    #[arg(long)]
    passphrase: bool,
    /// Expire the link after this time, such as 14d.
    #[arg(long, value_name = "SPAN")]
    ends_in: Option<Span>,
    /// Guests cannot comment.
    #[arg(long)]
    no_comments: bool,
    /// Guests cannot approve or request changes.
    #[arg(long)]
    no_verdicts: bool,
    /// Kinds of file that guests can download, separated by commas.
    #[arg(long, value_name = "KINDS", value_delimiter = ',', value_parser = ["proxy", "subclip", "original"])]
    download: Vec<String>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List review links and how many guests used them.
    Ls,
    /// Show a review link's URL, its guests, and how much they watched.
    Show {
        /// Id or title.
        link: String,
    },
    /// Disable a review link immediately, including playback in progress.
    End {
        /// Id or title.
        link: String,
    },
    /// Re-enable a disabled review link.
    Open {
        /// Id or title.
        link: String,
    },
    /// Delete a review link and the data about its guests. Their comments are kept.
    Rm {
        /// Id or title.
        link: String,
    },
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let Some(action) = args.action else {
        return create(shared, &client, args).await;
    };
    match action {
        Action::Ls => {
            let page: Page<Share> = client.fetch("/shares", &[]).await?;
            if shared.json {
                let lines = page.items.iter().map(|one| serde_json::json!(one));
                lines.for_each(|line| println!("{line}"));
            } else if page.items.is_empty() {
                println!("There are no links. `reelmesh share VIDEO` makes one.");
            } else {
                let rows: Vec<[String; 5]> = page.items.iter().map(row).collect();
                table::print(["STATE", "VIDEOS", "GUESTS", "ENDS", "TITLE"], &rows);
            }
            Ok(())
        }
        Action::Show { link } => {
            let share = find(&client, &link).await?;
            print(shared, &share, || described(&share));
            Ok(())
        }
        Action::End { link } => set_ended(shared, &client, &link, true).await,
        Action::Open { link } => set_ended(shared, &client, &link, false).await,
        Action::Rm { link } => {
            let share = find(&client, &link).await?;
            client.delete(&format!("/shares/{}", share.id)).await?;
            print(shared, &serde_json::json!({ "deleted": share.id }), || {
                format!("deleted the link {:?}", share.title)
            });
            Ok(())
        }
    }
}

async fn create(shared: &Shared, client: &Client, args: Args) -> Result<(), Error> {
    let mut items = Vec::new();
    for name in &args.videos {
        let id = client.video(name).await?.id;
        let mut item = ShareItem::default();
        if args.newest {
            item.newest_of = Some(id);
        } else {
            item.video = Some(id);
        }
        items.push(item);
    }
    let kind = |name: &String| {
        let mut kinds = Download::ALL.into_iter();
        kinds.find(|kind| kind.as_str() == name)
    };
    let new = NewShare {
        title: args.title,
        welcome: String::new(),
        items,
        passphrase: args.passphrase.then(passphrase).transpose()?,
        ends_at: args
            .ends_in
            .map(|span| now() + protocol::time::Span::from(span)),
        comments: !args.no_comments,
        verdicts: !args.no_verdicts,
        download: args.download.iter().filter_map(kind).collect(),
    };
    let share: Share = client.post_json("/shares", &new).await?;
    print(shared, &share, || share.url.clone());
    Ok(())
}

fn passphrase() -> Result<String, Error> {
    let password = prompt::password()?;
    Ok(if std::io::stdin().is_terminal() {
        password
    } else {
        password.trim().to_owned()
    })
}

async fn set_ended(
    shared: &Shared,
    client: &Client,
    link: &str,
    is_ended: bool,
) -> Result<(), Error> {
    let share = find(client, link).await?;
    let change = ShareChange {
        ended: Some(is_ended),
        ..ShareChange::default()
    };
    let path = format!("/shares/{}", share.id);
    let share: Share = client.send_json(Method::PATCH, &path, &change).await?;
    print(shared, &share, || {
        let state = if is_ended { "ended" } else { "opened" };
        format!("{state} the link {:?}", share.title)
    });
    Ok(())
}

/// Finds the review link with this id, URL or title. If several match, returns the newest.
async fn find(client: &Client, name: &str) -> Result<Share, Error> {
    let page: Page<Share> = client.fetch("/shares", &[]).await?;
    let is_wanted =
        |one: &Share| one.id.to_string() == name || one.url == name || is_same(&one.title, name);
    page.items.into_iter().find(is_wanted).ok_or_else(|| {
        Error::new(Kind::NotFound, format!("there is no link {name:?}"))
            .hint("`reelmesh share ls` lists them")
    })
}

fn state(share: &Share) -> &'static str {
    match (share.is_open, share.ended_at) {
        (true, _) => "open",
        (false, Some(_)) => "ended",
        (false, None) => "closed",
    }
}

fn row(share: &Share) -> [String; 5] {
    [
        state(share).to_owned(),
        share.videos.to_string(),
        share.visits.len().to_string(),
        share.ends_at.map_or_else(String::new, |end| {
            end.to_string().chars().take(10).collect()
        }),
        share.title.clone(),
    ]
}

fn described(share: &Share) -> String {
    let end = share.ends_at.map(|end| format!(", until {end}"));
    let first = format!(
        "{}\n{} ({}{})",
        share.url,
        share.title,
        state(share),
        end.unwrap_or_default()
    );
    let guests = share.visits.iter().map(guest);
    let lines: Vec<String> = std::iter::once(first).chain(guests).collect();
    lines.join("\n")
}

fn guest(visit: &Visit) -> String {
    let name = match visit.name.as_str() {
        "" => "somebody",
        name => name,
    };
    let watched = |one: &Watched| format!("{} {} %", one.filename, one.permille / 10);
    let watched: Vec<String> = visit.watched.iter().map(watched).collect();
    let watched = match &watched[..] {
        [] => "opened it".to_owned(),
        watched => format!("watched {}", watched.join(", ")),
    };
    format!("  {}  {name} {watched}", visit.last_at)
}
