//! `reelmesh links`: manages review links for guests without an account.

use std::io::IsTerminal as _;
use std::str::FromStr;

use api_types::Page;
use api_types::review::review_link::{
    NewReviewLink, ReviewLink, ReviewLinkChange, ReviewLinkItem, Visit, Watched,
};
use clap::Subcommand;
use node_base::config::Span;
use node_base::runtime::now;
use protocol::id::SubclipId;
use protocol::review_link::Download;
use protocol::time::Timestamp;
use reqwest::Method;

use crate::client::Client;
use crate::client::matching::Accept;
use crate::editing::stringout;
use crate::output::print;
use crate::{Error, Kind, Shared, examples, prompt, table};

const NONE_VISIBLE: &str = "There are no review links that you can manage.";
const MP4_INSTEAD: &str = "Guests download each subclip as an H.264 MP4, not in its own format. To offer its own file, add --restrict-subclips=false, which also lets them play the whole video.";

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
}

#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
#[derive(Debug, clap::Args)]
struct CreateArgs {
    /// Exact names or full IDs of the videos, all from one project.
    #[arg(required_unless_present_any = ["stringout", "subclip"])]
    videos: Vec<String>,
    /// Share the string-out with this exact name or full ID. Guests get only its frames. Repeat the
    /// option for several string-outs.
    #[arg(long, value_name = "NAME")]
    stringout: Vec<String>,
    /// Share this subclip. Guests get only its frames. Repeat the option for several subclips.
    #[arg(long, value_name = "ID")]
    subclip: Vec<SubclipId>,
    /// Whether guests get only the frames of each subclip. With `--restrict-subclips=false`, they
    /// can fetch its whole video.
    #[arg(long, requires = "subclip", value_name = "BOOL", action = clap::ArgAction::Set)]
    #[arg(num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    restrict_subclips: Option<bool>,
    /// Overlay the guest's name in the player.
    #[arg(long)]
    watermark: bool,
    /// Always show the latest version of each video, including versions added later.
    #[arg(long)]
    latest: bool,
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
    password: bool,
    /// Time until the link expires, such as 14d, or "never". The default is 30 days.
    #[arg(long, value_name = "DURATION")]
    expires: Option<Expiry>,
    /// Do not let guests comment.
    #[arg(long)]
    no_comments: bool,
    /// Do not let guests approve or request changes.
    #[arg(long)]
    no_approvals: bool,
    /// File types that guests can download, separated by commas.
    #[arg(long, value_name = "TYPES", value_delimiter = ',', value_parser = ["mp4", "proxy", "subclip", "original"])]
    download: Vec<String>,
}

/// The time until a link expires, if it does.
#[derive(Debug, Clone, Copy)]
struct Expiry(Option<Span>);

impl FromStr for Expiry {
    type Err = <Span as FromStr>::Err;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let span = (text != "never").then(|| text.parse());
        span.transpose().map(Self)
    }
}

impl Expiry {
    fn time(self) -> Option<Timestamp> {
        self.0.map(|span| now() + protocol::time::Span::from(span))
    }
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List review links.
    #[command(after_help = examples!("links ls"))]
    Ls,
    /// Show a review link's URL, who opened it, and how much they watched.
    #[command(after_help = examples!("links show \"Trailer for approval\""))]
    Show {
        /// Title, URL or ID of the link.
        link: String,
    },
    /// Create a review link. Guests can watch, comment and approve without an account.
    #[command(after_help = examples!("links create trailer_v2.mov --title \"Trailer for approval\"", "links create trailer_v2.mov --password --expires 14d --download proxy", "links create --stringout Selects --watermark --download mp4"))]
    Create(CreateArgs),
    /// Re-enable a disabled review link, or extend one. If its creator has lost access, you take it over.
    #[command(after_help = examples!("links enable \"Trailer for approval\"", "links enable \"Trailer for approval\" --expires 14d"))]
    Enable {
        /// Title, URL or ID of the link.
        link: String,
        /// Time from now until the link expires, such as 14d, or "never".
        #[arg(long, value_name = "DURATION")]
        expires: Option<Expiry>,
    },
    /// Disable a review link. This also stops any playback in progress.
    #[command(after_help = examples!("links disable \"Trailer for approval\""))]
    Disable {
        /// Title, URL or ID of the link.
        link: String,
    },
    /// Delete a review link and its viewing history. Guests' comments are kept.
    #[command(after_help = examples!("links rm \"Trailer for approval\""))]
    Rm {
        /// Title, URL or ID of the link.
        link: String,
    },
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    match args.action.unwrap_or(Action::Ls) {
        Action::Create(args) => create(shared, &client, args).await,
        Action::Ls => {
            let page: Page<ReviewLink> = client.fetch("/shares", &[]).await?;
            let head = ["TITLE", "STATE", "VIDEOS", "GUESTS", "EXPIRES", "ID"];
            table::print_list(shared, &page.items, NONE_VISIBLE, head, row);
            Ok(())
        }
        Action::Show { link } => {
            let review_link = find(&client, &link).await?;
            print(shared, &review_link, || described(&review_link));
            Ok(())
        }
        Action::Disable { link } => set_ended(shared, &client, &link, true, None).await,
        Action::Enable { link, expires } => set_ended(shared, &client, &link, false, expires).await,
        Action::Rm { link } => {
            let review_link = find(&client, &link).await?;
            client
                .delete(&format!("/shares/{}", review_link.id))
                .await?;
            print(
                shared,
                &serde_json::json!({ "deleted": review_link.id }),
                || format!("Deleted review link {:?}.", review_link.title),
            );
            Ok(())
        }
    }
}

#[expect(clippy::print_stderr, reason = "this is the command line")]
async fn create(shared: &Shared, client: &Client, args: CreateArgs) -> Result<(), Error> {
    let mut items = Vec::new();
    for name in &args.videos {
        let id = client.video_named(name).await?.id;
        let mut item = ReviewLinkItem::default();
        if args.latest {
            item.newest_of = Some(id);
        } else {
            item.video = Some(id);
        }
        items.push(item);
    }
    items.extend(args.subclip.iter().map(|id| ReviewLinkItem {
        subclip: Some(*id),
        ..ReviewLinkItem::default()
    }));
    let mut stringouts = Vec::new();
    for name in &args.stringout {
        stringouts.push(stringout::find(client, name, Accept::Exact).await?.id);
    }
    let kind = |name: &String| {
        let mut kinds = Download::ALL.into_iter();
        kinds.find(|kind| kind.as_str() == name)
    };
    let new = NewReviewLink {
        title: args.title,
        welcome: String::new(),
        items,
        password: args.password.then(password).transpose()?,
        ends_at: args.expires.map(Expiry::time),
        comments: !args.no_comments,
        approvals: !args.no_approvals,
        download: args.download.iter().filter_map(kind).collect(),
        stringouts,
        restrict_subclips: args.restrict_subclips.unwrap_or(true),
        watermark: args.watermark,
        download_mp4: args.download.iter().any(|kind| kind == "mp4"),
    };
    let review_link: ReviewLink = client.post_json("/shares", &new).await?;
    print(shared, &review_link, || review_link.url.clone());
    let offers_mp4_instead = !args.subclip.is_empty()
        && review_link.restrict_subclips
        && review_link.download.contains(&Download::Subclip);
    if offers_mp4_instead {
        eprintln!("{MP4_INSTEAD}");
    }
    if args.expires.is_none() && review_link.ends_at.is_some() && !shared.json {
        eprintln!("The link expires in 30 days. Use --expires for another time, or \"never\".");
    }
    Ok(())
}

fn password() -> Result<String, Error> {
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
    expires: Option<Expiry>,
) -> Result<(), Error> {
    let review_link = find(client, link).await?;
    let change = ReviewLinkChange {
        ended: Some(is_ended),
        ends_at: expires.map(Expiry::time),
        ..ReviewLinkChange::default()
    };
    let path = format!("/shares/{}", review_link.id);
    let review_link: ReviewLink = client.send_json(Method::PATCH, &path, &change).await?;
    print(shared, &review_link, || {
        let state = if is_ended { "Disabled" } else { "Enabled" };
        format!("{state} review link {:?}.", review_link.title)
    });
    Ok(())
}

/// Finds the review link with this id, URL or title.
async fn find(client: &Client, name: &str) -> Result<ReviewLink, Error> {
    let page: Page<ReviewLink> = client.fetch("/shares", &[]).await?;
    if let Some(review_link) = page.items.iter().find(|one| one.url == name) {
        return Ok(review_link.clone());
    }
    let found = client.pick(page.items, name, Accept::Exact).await?;
    found.ok_or_else(|| {
        Error::new(Kind::NotFound, format!("there is no review link {name:?}"))
            .hint("run `reelmesh links ls` to list review links")
    })
}

fn state(review_link: &ReviewLink) -> &'static str {
    let has_expired = review_link.ends_at.is_some_and(|end| end <= now());
    match (review_link.is_open, review_link.ended_at) {
        (true, _) => "active",
        (false, Some(_)) => "disabled",
        (false, None) if has_expired => "expired",
        (false, None) => "inactive",
    }
}

fn row(review_link: &ReviewLink) -> [String; 6] {
    [
        review_link.title.clone(),
        state(review_link).to_owned(),
        review_link.videos.to_string(),
        review_link.visits.len().to_string(),
        review_link.ends_at.map_or_else(String::new, table::time),
        review_link.id.to_string(),
    ]
}

fn described(review_link: &ReviewLink) -> String {
    let end = review_link
        .ends_at
        .map(|end| format!(", until {}", table::time(end)));
    let first = format!(
        "{}\n{} ({}{})",
        review_link.url,
        review_link.title,
        state(review_link),
        end.unwrap_or_default()
    );
    let guests = review_link.visits.iter().map(guest);
    let lines: Vec<String> = std::iter::once(first).chain(guests).collect();
    lines.join("\n")
}

fn guest(visit: &Visit) -> String {
    let name = match visit.name.as_str() {
        "" => "Anonymous guest",
        name => name,
    };
    let watched = |one: &Watched| format!("{} {}", one.filename, table::percent(one.permille));
    let watched: Vec<String> = visit.watched.iter().map(watched).collect();
    let watched = match &watched[..] {
        [] => "opened the link".to_owned(),
        watched => format!("watched {}", watched.join(", ")),
    };
    format!("  {}  {name} {watched}", table::time(visit.last_at))
}
