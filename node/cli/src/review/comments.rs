//! `reelmesh comments`: reads, writes and resolves comments and their replies.
//!
//! The API has comments at /markers, and replies at /comments.

use api_types::Page;
use api_types::library::video::Video;
use api_types::review::{Comment, CommentChange, NewComment, NewReply, ReplyChange};
use clap::Subcommand;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use protocol::id::CommentId;
use protocol::marker::Colour;
use reqwest::Method;

use crate::client::Client;
use crate::editing::{export, marker_import};
use crate::library::trash_items::report_deleted;
use crate::output::print;
use crate::table::{print_list, printable, printable_lines};
use crate::{Error, Kind, Shared, position, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List the comments on a video in timecode order.
    #[command(
        alias = "list",
        after_help = "Examples:\n  reelmesh comments ls cut_v3.mov\n  reelmesh comments ls cut_v3.mov --status open"
    )]
    Ls {
        /// Name or ID of the video.
        video: String,
        /// Only list comments with this status.
        #[arg(long, value_parser = ["open", "resolved"])]
        status: Option<String>,
    },
    /// Show a comment with its replies.
    #[command(
        after_help = "Examples:\n  reelmesh comments show 019b5a3e-7c10-7d42-9f6b-2e8a41c07d55"
    )]
    Show {
        /// Comment ID.
        id: CommentId,
    },
    /// Comment on a frame, a range or the whole video.
    ///
    /// Comments are internal unless you add `--shared`.
    #[command(
        alias = "add",
        after_help = "Examples:\n  reelmesh comments create cut_v3.mov \"Boom in shot\" --at 01:00:12:05\n  reelmesh comments create cut_v3.mov \"Music is too loud\" --at 12s --out 20s --shared\n  reelmesh comments create cut_v3.mov \"Ready for the grade\""
    )]
    Create {
        /// Name or ID of the video.
        video: String,
        /// Comment text.
        text: String,
        #[command(flatten)]
        details: Details,
        #[command(flatten)]
        author: Author,
    },
    /// Reply to a comment.
    ///
    /// If a guest has posted in the thread, the reply is visible to guests unless you add
    /// `--internal`. Other replies are internal unless you add `--shared`.
    #[command(
        after_help = "Examples:\n  reelmesh comments reply 019b5a3e-7c10-7d42-9f6b-2e8a41c07d55 \"Fixed in v4\""
    )]
    Reply {
        /// Comment ID.
        id: CommentId,
        /// Reply text.
        text: String,
        #[command(flatten)]
        visibility: Visibility,
        #[command(flatten)]
        author: Author,
    },
    /// Edit a comment or a reply.
    #[command(
        after_help = "Examples:\n  reelmesh comments edit 019b5a3e-7c10-7d42-9f6b-2e8a41c07d55 --text \"Boom top left\"\n  reelmesh comments edit 019b5a3e-7c10-7d42-9f6b-2e8a41c07d55 --at 14s --shared"
    )]
    Edit {
        /// Comment or reply ID.
        id: CommentId,
        /// New text.
        #[arg(long)]
        text: Option<String>,
        /// Whether the guests of all review links see what guests write in this thread. By default,
        /// only each author's own link shows it.
        #[arg(long, value_name = "BOOL", action = clap::ArgAction::Set)]
        #[arg(num_args = 0..=1, require_equals = true, default_missing_value = "true")]
        all_links: Option<bool>,
        #[command(flatten)]
        details: Details,
    },
    /// Mark comments as resolved.
    #[command(
        after_help = "Examples:\n  reelmesh comments resolve 019b5a3e-7c10-7d42-9f6b-2e8a41c07d55"
    )]
    Resolve {
        #[command(flatten)]
        comments: Ids,
        #[command(flatten)]
        author: Author,
    },
    /// Reopen resolved comments.
    #[command(
        after_help = "Examples:\n  reelmesh comments reopen 019b5a3e-7c10-7d42-9f6b-2e8a41c07d55"
    )]
    Reopen(Ids),
    /// Delete comments or replies.
    ///
    /// A comment moves to the trash with its replies, and so does a single reply. If others have
    /// replied to your comment and you aren't a manager, their replies are kept.
    #[command(
        aliases = ["delete", "remove"],
        after_help = "Examples:\n  reelmesh comments rm 019b5a3e-7c10-7d42-9f6b-2e8a41c07d55"
    )]
    Rm(Ids),
    /// Restore comments from the trash. To list them, run `reelmesh trash comments`.
    #[command(
        after_help = "Examples:\n  reelmesh comments restore 019b5a3e-7c10-7d42-9f6b-2e8a41c07d55"
    )]
    Restore(Ids),
    /// Import markers from an NLE as comments.
    ///
    /// Reads a marker EDL from Resolve, a text file from Media Composer, a CSV file from Premiere
    /// or Reelmesh, FCPXML, or FCP 7 XML. Markers that are already on the video are skipped.
    #[command(
        after_help = "Examples:\n  reelmesh comments import cut_v3.mov markers.edl\n  reelmesh comments import cut_v3.mov markers.csv --dry-run"
    )]
    Import(marker_import::Args),
    /// Export a video's comments as markers for an NLE, or as CSV.
    ///
    /// For timeline formats such as FCPXML, use `reelmesh subclips export`.
    #[command(
        after_help = "Examples:\n  reelmesh comments export cut_v3.mov -o comments.edl\n  reelmesh comments export cut_v3.mov --format avid-markers -o comments.txt"
    )]
    Export(export::CommentArgs),
}

#[derive(Debug, clap::Args)]
struct Ids {
    /// One or more IDs, as shown by `comments ls` and `comments show`.
    #[arg(required = true, value_name = "ID")]
    ids: Vec<CommentId>,
}

#[derive(Debug, clap::Args)]
struct Details {
    /// Frame to comment on, or start of the range: a timecode, a frame number, or seconds such as
    /// 12.5s. For an image sequence, use the number in the file name, such as 1001.
    #[arg(
        long,
        alias = "in",
        value_name = "POSITION",
        allow_negative_numbers = true
    )]
    at: Option<String>,
    /// End of the range (exclusive), in any of the same formats.
    #[arg(long, value_name = "POSITION", allow_negative_numbers = true)]
    out: Option<String>,
    /// Colour of the comment's marker.
    #[arg(long, alias = "color", value_parser = colours())]
    colour: Option<Colour>,
    #[command(flatten)]
    visibility: Visibility,
}

#[derive(Debug, clap::Args)]
struct Visibility {
    /// Make the comment visible to guests with a review link.
    #[arg(long, conflicts_with = "internal")]
    shared: bool,
    /// Hide the comment from guests.
    #[arg(long)]
    internal: bool,
}

impl Visibility {
    fn is_shared(&self) -> Option<bool> {
        (self.shared || self.internal).then_some(self.shared)
    }
}

#[derive(Debug, clap::Args)]
pub(super) struct Author {
    /// Your name, if sign-in is off or you are using an API token.
    #[arg(
        long = "as",
        value_name = "NAME",
        default_value = "",
        hide_default_value = true
    )]
    pub(super) name: String,
}

fn colours() -> impl TypedValueParser<Value = Colour> {
    PossibleValuesParser::new(Colour::ALL.map(Colour::as_str)).map(|name: String| {
        let found = Colour::ALL.into_iter().find(|one| one.as_str() == name);
        found.unwrap_or_default()
    })
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    match args.action {
        Action::Ls { video, status } => list(shared, &client, &video, status.as_deref()).await,
        Action::Show { id } => show(shared, &client, id).await,
        Action::Create {
            video,
            text,
            details,
            author,
        } => create(shared, &client, &video, text, &details, author.name).await,
        Action::Reply {
            id,
            text,
            visibility,
            author,
        } => reply(shared, &client, id, text, &visibility, author.name).await,
        Action::Edit {
            id,
            text,
            all_links,
            details,
        } => edit(shared, &client, id, text, all_links, &details).await,
        Action::Resolve { comments, author } => {
            set_resolved(shared, &client, &comments.ids, true, author.name).await
        }
        Action::Reopen(Ids { ids }) => {
            set_resolved(shared, &client, &ids, false, String::new()).await
        }
        Action::Rm(Ids { ids }) => remove(shared, &client, &ids).await,
        Action::Restore(Ids { ids }) => {
            for id in ids {
                let path = format!("/trash/comments/{id}/restore");
                let comment: Comment = client.post_json(&path, &()).await?;
                print(shared, &comment, || format!("Restored comment {id}."));
            }
            Ok(())
        }
        Action::Import(args) => marker_import::run(shared, args).await,
        Action::Export(args) => export::run(shared, args.into()).await,
    }
}

async fn list(
    shared: &Shared,
    client: &Client,
    video: &str,
    filter: Option<&str>,
) -> Result<(), Error> {
    let video = client.video(video).await?;
    let path = format!("/videos/{}/markers", video.id);
    let mut comments = client.fetch::<Page<Comment>>(&path, &[]).await?.items;
    comments.retain(|comment| filter.is_none_or(|filter| filter == status(comment)));
    let row = |comment: &Comment| {
        [
            location(comment, &video),
            author_name(&comment.author, comment.guest),
            comment.text.clone(),
            status(comment).to_owned(),
            thread_audience(comment).to_owned(),
            comment.replies.len().to_string(),
            comment.id.to_string(),
        ]
    };
    let head = [
        "TIMECODE",
        "AUTHOR",
        "TEXT",
        "STATUS",
        "VISIBILITY",
        "REPLIES",
        "ID",
    ];
    let empty = match filter {
        Some(status) => format!("No {status} comments."),
        None => "No comments. Add one with `reelmesh comments create VIDEO TEXT`.".to_owned(),
    };
    print_list(shared, &comments, &empty, head, row);
    Ok(())
}

async fn show(shared: &Shared, client: &Client, id: CommentId) -> Result<(), Error> {
    let comment = fetch(client, id).await?;
    let video = video_of(client, &comment).await?;
    let fields = [
        ("Video", video.filename.clone()),
        ("Timecode", location(&comment, &video)),
        ("Author", author_name(&comment.author, comment.guest)),
        ("Created", table::time(comment.created_at)),
        ("Status", status(&comment).to_owned()),
        ("Visibility", thread_audience(&comment).to_owned()),
        ("Colour", comment.colour.as_str().to_owned()),
    ];
    let mut lines = Vec::from(fields.map(|(name, value)| format!("{name:<12}{value}")));
    if !comment.strokes.is_empty() {
        lines.push(format!("{:<12}{}", "Drawings", comment.strokes.len()));
    }
    lines.push(String::new());
    // Indent the texts, so that they can't pass for the heading of a reply.
    let indent = |line: &str| format!("  {line}");
    lines.extend(comment.text.lines().map(indent));
    for reply in &comment.replies {
        lines.push(String::new());
        lines.push(format!(
            "Reply from {}, {} ({}, ID {})",
            author_name(&reply.author, reply.guest),
            table::time(reply.created_at),
            audience(comment.shared && reply.shared),
            reply.id
        ));
        lines.extend(reply.text.lines().map(indent));
    }
    print(shared, &comment, || printable_lines(&lines));
    Ok(())
}

async fn create(
    shared: &Shared,
    client: &Client,
    video: &str,
    text: String,
    details: &Details,
    author: String,
) -> Result<(), Error> {
    let video = client.video(video).await?;
    let (in_frame, out_frame) = match frames(details, &video)? {
        (None, None) => (0, video.duration_frames),
        (start, end) => (start.unwrap_or(0), end),
    };
    let new = NewComment {
        in_frame: Some(in_frame),
        out_frame,
        colour: details.colour.unwrap_or_default(),
        text,
        author,
        shared: details.visibility.shared,
        ..NewComment::default()
    };
    let path = format!("/videos/{}/markers", video.id);
    let comment: Comment = client.post_json(&path, &new).await?;
    print(shared, &comment, || {
        let (id, location) = (comment.id, location(&comment, &video));
        printable(&format!(
            "Added comment {id} to {} ({location}).",
            video.filename
        ))
    });
    Ok(())
}

async fn reply(
    shared: &Shared,
    client: &Client,
    id: CommentId,
    text: String,
    visibility: &Visibility,
    author: String,
) -> Result<(), Error> {
    let comment = fetch(client, id).await?;
    if visibility.shared && !comment.shared {
        let message = "guests can't see replies to an internal comment";
        return Err(Error::new(Kind::Usage, message).hint(format!(
            "share the comment first: `reelmesh comments edit {id} --shared`"
        )));
    }
    let has_guest = comment.guest || comment.replies.iter().any(|reply| reply.guest);
    let answers_guest = comment.shared && has_guest;
    let new = NewReply {
        text,
        author,
        shared: visibility.is_shared().unwrap_or(answers_guest),
    };
    let path = format!("/markers/{id}/comments");
    let comment: Comment = client.post_json(&path, &new).await?;
    print(shared, &comment, || {
        format!("Replied to comment {id} ({}).", audience(new.shared))
    });
    Ok(())
}

async fn edit(
    shared: &Shared,
    client: &Client,
    id: CommentId,
    text: Option<String>,
    all_links: Option<bool>,
    details: &Details,
) -> Result<(), Error> {
    let is_shared = details.visibility.is_shared();
    let changes_comment = details.at.is_some()
        || details.out.is_some()
        || details.colour.is_some()
        || all_links.is_some();
    if !changes_comment && text.is_none() && is_shared.is_none() {
        return Err(Error::new(Kind::Usage, "nothing to change")
            .hint("add --text, --at, --out, --colour, --shared or --internal"));
    }
    let comment: Comment = match fetch(client, id).await {
        Ok(old) => {
            let (in_frame, out_frame) = frames(details, &video_of(client, &old).await?)?;
            let change = CommentChange {
                in_frame,
                out_frame,
                colour: details.colour,
                text,
                shared: is_shared,
                all_links,
                ..CommentChange::default()
            };
            let path = format!("/markers/{id}");
            client.send_json(Method::PATCH, &path, &change).await?
        }
        Err(error) if error.kind() != Kind::NotFound => return Err(error),
        Err(error) if changes_comment => {
            return Err(error.hint("--at, --out, --colour and --all-links don't apply to replies"));
        }
        // The id may belong to a reply.
        Err(_) => {
            let change = ReplyChange {
                text,
                shared: is_shared,
                previous_text: None,
            };
            let path = format!("/comments/{id}");
            client.send_json(Method::PATCH, &path, &change).await?
        }
    };
    let kind = if comment.id == id { "comment" } else { "reply" };
    print(shared, &comment, || format!("Updated {kind} {id}."));
    Ok(())
}

async fn set_resolved(
    shared: &Shared,
    client: &Client,
    ids: &[CommentId],
    is_resolved: bool,
    by: String,
) -> Result<(), Error> {
    let change = CommentChange {
        resolved: Some(is_resolved),
        by,
        ..CommentChange::default()
    };
    let done = if is_resolved { "Resolved" } else { "Reopened" };
    for id in ids {
        let path = format!("/markers/{id}");
        let comment: Comment = client.send_json(Method::PATCH, &path, &change).await?;
        print(shared, &comment, || format!("{done} comment {id}."));
    }
    Ok(())
}

async fn remove(shared: &Shared, client: &Client, ids: &[CommentId]) -> Result<(), Error> {
    for id in ids {
        let kind = match client.delete(&format!("/markers/{id}")).await {
            Ok(()) => "comment",
            // The id may belong to a reply.
            Err(error) if error.kind() == Kind::NotFound => {
                match client.delete(&format!("/comments/{id}")).await {
                    Ok(()) => "reply",
                    Err(other) if other.kind() == Kind::NotFound => return Err(error),
                    Err(other) => return Err(other),
                }
            }
            Err(error) => return Err(error),
        };
        report_deleted(shared, client, "comments", kind, id).await;
    }
    Ok(())
}

async fn fetch(client: &Client, id: CommentId) -> Result<Comment, Error> {
    client.fetch(&format!("/markers/{id}"), &[]).await
}

async fn video_of(client: &Client, comment: &Comment) -> Result<Video, Error> {
    let path = format!("/videos/{}", comment.video_id);
    client.fetch(&path, &[]).await
}

/// Converts `--at` and `--out` to frame numbers.
fn frames(details: &Details, video: &Video) -> Result<(Option<u64>, Option<u64>), Error> {
    let frame = |text: Option<&str>| text.map(|text| position::frame(text, video)).transpose();
    Ok((
        frame(details.at.as_deref())?,
        frame(details.out.as_deref())?,
    ))
}

/// The frame or range that a comment refers to.
fn location(comment: &Comment, video: &Video) -> String {
    let timecode = comment.in_timecode.as_deref();
    let start = position::label(comment.in_frame_number, timecode, comment.in_frame);
    if comment.out_frame <= comment.in_frame.saturating_add(1) {
        start
    } else if comment.in_frame == 0 && Some(comment.out_frame) == video.duration_frames {
        "whole video".to_owned()
    } else {
        let timecode = comment.out_timecode.as_deref();
        let end = position::label(comment.out_frame_number, timecode, comment.out_frame);
        format!("{start} to {end}")
    }
}

fn status(comment: &Comment) -> &'static str {
    if comment.resolved_at.is_some() {
        "resolved"
    } else {
        "open"
    }
}

fn thread_audience(comment: &Comment) -> &'static str {
    if comment.all_links {
        "all links"
    } else {
        audience(comment.shared)
    }
}

fn audience(is_shared: bool) -> &'static str {
    if is_shared { "shared" } else { "internal" }
}

pub(super) fn author_name(name: &str, is_guest: bool) -> String {
    let name = if name.is_empty() { "Anonymous" } else { name };
    format!("{name}{}", if is_guest { " (guest)" } else { "" })
}
