//! `reelmesh stringouts`: creates, lists, exports and deletes string-outs.

mod items;
mod render;
mod selection;
pub(crate) mod trash;

use api_types::Page;
use api_types::editing::stringout::{
    NewStringout, Stringout, StringoutChange, StringoutItemChange,
};
use clap::Subcommand;
use media::interchange::fps;
use protocol::id::StringoutId;
use protocol::media::{FrameRate, Resolution};
use reqwest::Method;

use self::selection::Selection;
use super::file::{print_warnings, status};
use super::{export, format};
use crate::access::projects::find_project;
use crate::client::Client;
use crate::client::matching::Accept;
use crate::output::interruptible;
use crate::output::print;
use crate::{Error, Kind, Shared, examples, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List string-outs.
    #[command(after_help = examples!("stringouts ls"))]
    Ls {
        /// Only string-outs in this project.
        #[arg(long, value_name = "NAME")]
        project: Option<String>,
    },
    /// Show a string-out, with the positions and the words of its items.
    #[command(after_help = examples!("stringouts show Selects"))]
    Show {
        /// Name or ID of the string-out.
        stringout: String,
    },
    /// Create a string-out, empty or with its first items.
    ///
    /// It is created in the project that --project names, or else in that of its first item. The
    /// first video sets the default frame rate and size.
    #[command(after_help = examples!("stringouts create Selects --project Documentary --fps 25", "stringouts create \"Day 4\" --card A004", "stringouts create Assembly --timeline cut.edl"))]
    Create(Box<CreateArgs>),
    /// Add videos, stills, audio files, a range, subclips, search results or the events of a timeline.
    #[command(after_help = examples!("stringouts add Selects interview.mov --in 10s --out 25s --name Intro", "stringouts add Selects --bin Interviews --follow-newest", "stringouts add Selects --tag best --subclips --position 1", "stringouts add Selects --search storm --sentences"))]
    Add(Box<items::AddArgs>),
    /// Change the name, frame rate or size of a string-out, or change one item.
    #[command(after_help = examples!("stringouts set Selects --fps 23.976 --size 3840x2160", "stringouts set Selects --item 3 --name Intro --follow-newest"))]
    Set(SetArgs),
    /// Move items to another position.
    #[command(alias = "mv", after_help = examples!("stringouts move Selects 5 8-10 --position 1"))]
    Move(items::MoveArgs),
    /// Change the in or out point of an item, or the duration of a still.
    #[command(after_help = examples!("stringouts trim Selects 3 --in 01:00:12:00 --out 01:00:20:00", "stringouts trim Selects 1 --duration 3s"))]
    Trim(items::TrimArgs),
    /// Remove items from a string-out.
    #[command(after_help = examples!("stringouts remove Selects 2 5-7"))]
    Remove(items::ItemArgs),
    /// Render a string-out, and optionally download it or save it as a video.
    #[command(after_help = examples!("stringouts render Selects -o selects.mp4", "stringouts render Selects --as-video"))]
    Render(render::Args),
    /// Export a string-out for an NLE.
    #[command(after_help = examples!("stringouts export Selects --format fcpxml -o selects.fcpxml"))]
    Export {
        /// Name or ID of the string-out.
        stringout: String,
        #[command(flatten)]
        options: export::Options,
    },
    /// Move a string-out to the trash. Its videos are kept.
    #[command(after_help = examples!("stringouts rm Selects"))]
    Rm {
        /// Exact name or full ID of the string-out.
        stringout: String,
    },
}

#[derive(Debug, clap::Args)]
struct CreateArgs {
    /// Name of the new string-out.
    stringout: String,
    #[command(flatten)]
    format: FormatArgs,
    #[command(flatten)]
    selection: Selection,
}

#[derive(Debug, clap::Args)]
struct FormatArgs {
    /// Frame rate of the string-out, such as 25 or 29.97.
    #[arg(long, value_parser = frame_rate)]
    fps: Option<FrameRate>,
    /// Frame size of the string-out, such as 1920x1080.
    #[arg(long, value_parser = frame_size)]
    size: Option<Resolution>,
}

#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("change").required(true).multiple(true).args(["name", "fps", "size", "follow_newest", "pin", "audio_track"]))]
struct SetArgs {
    /// Name or ID of the string-out.
    stringout: String,
    /// Change the item at this position instead of the string-out.
    #[arg(long, value_name = "N", conflicts_with_all = ["fps", "size"])]
    item: Option<usize>,
    /// New name.
    #[arg(long)]
    name: Option<String>,
    #[command(flatten)]
    format: FormatArgs,
    /// Make the item follow the newest version of its video.
    #[arg(long, alias = "latest", requires = "item", conflicts_with_all = ["pin", "fps", "size"])]
    follow_newest: bool,
    /// Keep the version that the item shows now.
    #[arg(long, requires = "item", conflicts_with_all = ["fps", "size"])]
    pin: bool,
    /// Audio that the item plays: a track (2), a channel (2:1), or `default`.
    #[arg(long, value_name = "TRACK", requires = "item", conflicts_with_all = ["fps", "size"])]
    audio_track: Option<String>,
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = &Client::new(shared)?;
    match args.action.unwrap_or(Action::Ls { project: None }) {
        Action::Ls { project } => list(shared, client, project.as_deref()).await,
        Action::Show { stringout } => show(shared, client, &stringout).await,
        Action::Create(args) => Box::pin(create(shared, client, *args)).await,
        Action::Add(args) => Box::pin(items::add(shared, client, *args)).await,
        Action::Set(args) => set(shared, client, args).await,
        Action::Move(args) => items::reorder(shared, client, args).await,
        Action::Trim(args) => items::trim(shared, client, args).await,
        Action::Remove(args) => items::remove(shared, client, args).await,
        Action::Render(args) => interruptible(Box::pin(render::run(shared, client, args))).await,
        Action::Export { stringout, options } => {
            let id = find(client, &stringout, Accept::Partial).await?.id;
            let path = format!("/stringouts/{id}/export");
            export::save(shared, client, &path, Vec::new(), &options).await
        }
        Action::Rm { stringout } => {
            let Stringout { id, name, .. } = find(client, &stringout, Accept::Exact).await?;
            client.delete(&format!("/stringouts/{id}")).await?;
            print(shared, &serde_json::json!({ "deleted": id }), || {
                format!("Moved string-out {name:?} to the trash.")
            });
            Ok(())
        }
    }
}

/// Fetches the string-out with this name or ID, including its items.
pub(crate) async fn find(client: &Client, text: &str, accept: Accept) -> Result<Stringout, Error> {
    let id = if let Ok(id) = text.parse::<StringoutId>() {
        id
    } else {
        let page: Page<Stringout> = client.fetch("/stringouts", &[]).await?;
        let found = client
            .pick(page.items, text, accept)
            .await?
            .ok_or_else(|| {
                Error::new(Kind::NotFound, format!("there is no string-out {text:?}"))
                    .hint("run `reelmesh stringouts ls` to list string-outs")
            })?;
        client.announce(text, &found, &found.name);
        found.id
    };
    client.fetch(&format!("/stringouts/{id}"), &[]).await
}

async fn list(shared: &Shared, client: &Client, project: Option<&str>) -> Result<(), Error> {
    let mut query = Vec::new();
    if let Some(name) = project {
        query.push(("project", find_project(client, name).await?.id.to_string()));
    }
    let page: Page<Stringout> = client.fetch("/stringouts", &query).await?;
    let empty = "No string-outs yet. Create one with `reelmesh stringouts create NAME`.";
    let head = ["NAME", "ITEMS", "DURATION", "FORMAT", "STATUS", "ID"];
    table::print_list(shared, &page.items, empty, head, |one| {
        [
            one.name.clone(),
            one.item_count.to_string(),
            items::timecode(one, one.duration_frames),
            size_and_rate(one),
            status(one),
            one.id.to_string(),
        ]
    });
    Ok(())
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn show(shared: &Shared, client: &Client, name: &str) -> Result<(), Error> {
    let one = find(client, name, Accept::Partial).await?;
    let base = client.page_url().await;
    let fields = [
        ("name", one.name.clone()),
        ("id", one.id.to_string()),
        ("format", size_and_rate(&one)),
        ("file format", format::cell(one.file.format.as_ref())),
        ("duration", items::timecode(&one, one.duration_frames)),
        ("status", status(&one)),
        ("updated", table::time(one.updated_at)),
        ("url", format!("{base}/stringouts/{}", one.id)),
    ];
    print_warnings(&one, &[]);
    table::details(shared, &one, &fields);
    if !shared.json && !one.items.is_empty() {
        println!();
        items::print(&one);
        items::print_words(client, &one).await;
    }
    Ok(())
}

async fn create(shared: &Shared, client: &Client, args: CreateArgs) -> Result<(), Error> {
    let (project, items) = args.selection.resolve(client, None).await?;
    let new = NewStringout {
        name: args.stringout,
        project,
        frame_rate: args.format.fps,
        size: args.format.size,
        items,
    };
    let created = client.post_json("/stringouts", &new).await?;
    report(shared, "Created string-out", &created);
    Ok(())
}

async fn set(shared: &Shared, client: &Client, args: SetArgs) -> Result<(), Error> {
    let stringout = find(client, &args.stringout, Accept::AnyCase).await?;
    if let Some(position) = args.item {
        let change = StringoutItemChange {
            name: args.name,
            follow_newest: (args.follow_newest || args.pin).then_some(args.follow_newest),
            audio_track: args.audio_track,
            ..StringoutItemChange::default()
        };
        return items::change(shared, client, &stringout, position, &change).await;
    }
    let change = StringoutChange {
        name: args.name,
        frame_rate: args.format.fps,
        size: args.format.size,
    };
    let path = format!("/stringouts/{}", stringout.id);
    let changed = client.send_json(Method::PATCH, &path, &change).await?;
    report(shared, "Updated string-out", &changed);
    Ok(())
}

/// Prints the string-out after a change. `done` is the start of a sentence that its name ends.
fn report(shared: &Shared, done: &str, stringout: &Stringout) {
    print(shared, stringout, || {
        let count = table::count(stringout.item_count, "item");
        let duration = items::timecode(stringout, stringout.duration_frames);
        format!("{done} {:?} ({count}, {duration}).", stringout.name)
    });
}

fn size_and_rate(stringout: &Stringout) -> String {
    format!("{}, {} fps", stringout.size, fps(stringout.frame_rate))
}

fn frame_rate(text: &str) -> Result<FrameRate, &'static str> {
    FrameRate::parse(text).ok_or("use a frame rate such as 25, 29.97 or 24000/1001")
}

fn frame_size(text: &str) -> Result<Resolution, &'static str> {
    let size = text
        .split_once(['x', 'X', '×'])
        .and_then(|(width, height)| {
            let (width, height) = (width.parse().ok()?, height.parse().ok()?);
            Some(Resolution { width, height })
        });
    size.ok_or("use a width and a height, such as 1920x1080")
}
