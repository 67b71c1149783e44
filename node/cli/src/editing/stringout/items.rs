//! Lists and edits the items of a string-out, which users address by position, starting at 1.

use std::ops::RangeInclusive;

use api_types::Page;
use api_types::editing::stringout::{
    DEFAULT_AUDIO, NewStringoutItems, Stringout, StringoutCue, StringoutItem, StringoutItemChange,
    StringoutMove, StringoutRemoval,
};
use protocol::media::timecode::{Counting, Timecode};
use protocol::subclip::Clock;
use reqwest::Method;

use super::selection::{Points, Selection};
use super::{find, report};
use crate::client::Client;
use crate::client::matching::Accept;
use crate::progress::print_notice;
use crate::{Error, Kind, Shared, position, table};

#[derive(Debug, clap::Args)]
pub(super) struct AddArgs {
    /// Name or ID of the string-out.
    stringout: String,
    /// Position of the first new item [default: the end].
    #[arg(long, value_name = "N")]
    position: Option<usize>,
    #[command(flatten)]
    selection: Selection,
}

#[derive(Debug, clap::Args)]
pub(super) struct ItemArgs {
    /// Name or ID of the string-out.
    stringout: String,
    /// Positions of the items, as `stringouts show` lists them, such as 3 or 5-7.
    #[arg(required = true, value_delimiter = ',', value_parser = positions)]
    items: Vec<RangeInclusive<usize>>,
}

#[derive(Debug, clap::Args)]
pub(super) struct MoveArgs {
    #[command(flatten)]
    moved: ItemArgs,
    /// New position of the first item. The others follow it in the given order [default: the end].
    #[arg(long, value_name = "N")]
    position: Option<usize>,
}

#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("point").required(true).multiple(true).args(["start", "end", "duration"]))]
pub(super) struct TrimArgs {
    /// Name or ID of the string-out.
    stringout: String,
    /// Position of the item, as `stringouts show` lists it.
    item: usize,
    #[command(flatten)]
    points: Points,
    /// Duration of a still: seconds (2.5s), a timecode (00:00:02:12), or a number of frames.
    #[arg(long, conflicts_with_all = ["start", "end"])]
    duration: Option<String>,
}

pub(super) async fn add(shared: &Shared, client: &Client, args: AddArgs) -> Result<(), Error> {
    let stringout = find(client, &args.stringout, Accept::AnyCase).await?;
    let before = anchor(&stringout, &[], args.position)?;
    let (_, items) = args
        .selection
        .resolve(client, Some(stringout.project))
        .await?;
    if items.is_empty() {
        return Err(Error::new(Kind::Usage, "there is nothing to add").hint(
            "name a video, or use --subclip, --timeline, --search or a filter such as --bin",
        ));
    }
    let done = format!("Added {} to", table::count(items.len() as u64, "item"));
    let path = format!("/stringouts/{}/items", stringout.id);
    let new = NewStringoutItems { items, before };
    report(shared, &done, &client.post_json(&path, &new).await?);
    Ok(())
}

pub(super) async fn reorder(shared: &Shared, client: &Client, args: MoveArgs) -> Result<(), Error> {
    let (stringout, items) = args.moved.resolve(client).await?;
    let before = anchor(&stringout, &items, args.position)?;
    let done = format!("Moved {} in", table::count(items.len() as u64, "item"));
    let path = format!("/stringouts/{}/items/move", stringout.id);
    let moved = StringoutMove { items, before };
    report(shared, &done, &client.post_json(&path, &moved).await?);
    Ok(())
}

pub(super) async fn remove(shared: &Shared, client: &Client, args: ItemArgs) -> Result<(), Error> {
    let (stringout, items) = args.resolve(client).await?;
    let done = format!("Removed {} from", table::count(items.len() as u64, "item"));
    let path = format!("/stringouts/{}/items/remove", stringout.id);
    let removal = StringoutRemoval { items };
    report(shared, &done, &client.post_json(&path, &removal).await?);
    Ok(())
}

pub(super) async fn trim(shared: &Shared, client: &Client, args: TrimArgs) -> Result<(), Error> {
    let stringout = find(client, &args.stringout, Accept::AnyCase).await?;
    let Some(source) = &item_at(&stringout, args.item)?.source else {
        let message = format!("item {} is a gap, which can't be trimmed", args.item);
        return Err(Error::new(Kind::Refused, message).hint("restore its video, or remove it"));
    };
    let video = client.video(&source.video_id.to_string()).await?;
    let (in_frame, out_frame) = args.points.frames(&video)?;
    let duration = args.duration.as_deref();
    let duration = duration.map(|text| position::duration(text, stringout.frame_rate));
    let trimmed = StringoutItemChange {
        in_frame,
        out_frame,
        hold_frames: duration.transpose()?,
        ..StringoutItemChange::default()
    };
    change(shared, client, &stringout, args.item, &trimmed).await
}

pub(super) async fn change(
    shared: &Shared,
    client: &Client,
    stringout: &Stringout,
    position: usize,
    change: &StringoutItemChange,
) -> Result<(), Error> {
    let item = item_at(stringout, position)?.id;
    let path = format!("/stringouts/{}/items/{item}", stringout.id);
    let changed = client.send_json(Method::PATCH, &path, change).await?;
    report(shared, &format!("Updated item {position} of"), &changed);
    Ok(())
}

impl ItemArgs {
    /// The string-out and the IDs of the items.
    async fn resolve(self, client: &Client) -> Result<(Stringout, Vec<u32>), Error> {
        let stringout = find(client, &self.stringout, Accept::AnyCase).await?;
        let mut ids = Vec::new();
        for position in self.items.into_iter().flatten() {
            let id = item_at(&stringout, position)?.id;
            if !ids.contains(&id) {
                ids.push(id);
            }
        }
        Ok((stringout, ids))
    }
}

pub(super) fn print(stringout: &Stringout) {
    let clock = Clock::starting(stringout.frame_rate, &stringout.start_timecode).ok();
    let row = |(item, number): (&StringoutItem, usize)| {
        let mut row: [String; 8] = Default::default();
        row[0] = number.to_string();
        row[1] = match clock {
            Some(clock) => clock.at(item.start_frame).to_string(),
            None => timecode(stringout, item.start_frame),
        };
        row[2] = item.duration_frames.to_string();
        let Some(source) = &item.source else {
            "(gap)".clone_into(&mut row[6]);
            return row;
        };
        if source.hold_frames.is_none() {
            row[3] = position::label(None, source.in_timecode.as_deref(), source.in_frame);
            row[4] = position::label(None, source.out_timecode.as_deref(), source.out_frame);
        }
        let follows = if source.follow_newest {
            ", follows"
        } else {
            ""
        };
        row[5] = format!("v{}{follows}", source.version);
        row[6].clone_from(&source.filename);
        if !["", DEFAULT_AUDIO].contains(&source.audio_track.as_str()) {
            row[6] = format!("{} (audio {})", source.filename, source.audio_track);
        }
        if source.name != source.filename {
            row[7].clone_from(&source.name);
        }
        row
    };
    let rows: Vec<_> = stringout.items.iter().zip(1..).map(row).collect();
    table::print(
        [
            "#", "START", "FRAMES", "IN", "OUT", "VERSION", "VIDEO", "NAME",
        ],
        &rows,
    );
}

/// Prints a paragraph for each item that has words.
#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(super) async fn print_words(client: &Client, stringout: &Stringout) {
    let path = format!("/stringouts/{}/transcript", stringout.id);
    let cues = match client.fetch::<Page<StringoutCue>>(&path, &[]).await {
        Ok(page) => page.items,
        Err(error) => {
            print_notice(&format!("The transcript could not be read: {error}"));
            return;
        }
    };

    for turn in cues.chunk_by(|cue, next| cue.item == next.item && cue.speaker == next.speaker) {
        let first = &turn[0];
        let Some(index) = stringout
            .items
            .iter()
            .position(|item| item.id == first.item)
        else {
            continue;
        };
        let speaker = first.speaker.iter().map(|name| format!("{name}:"));
        let words: Vec<String> = speaker
            .chain(turn.iter().map(|cue| cue.text.clone()))
            .collect();
        println!("\n{}. {}", index + 1, table::printable(&words.join(" ")));
    }
}

/// Formats a number of timeline frames as a timecode.
pub(super) fn timecode(stringout: &Stringout, frames: u64) -> String {
    match Counting::new(stringout.frame_rate, false) {
        Some(counting) => Timecode::from_frame(frames, counting).to_string(),
        None => frames.to_string(),
    }
}

fn item_at(stringout: &Stringout, position: usize) -> Result<&StringoutItem, Error> {
    let item = position
        .checked_sub(1)
        .and_then(|index| stringout.items.get(index));
    item.ok_or_else(|| {
        let (name, count) = (&stringout.name, table::count(stringout.item_count, "item"));
        let message = format!("there is no item {position} in {name:?}, which has {count}");
        Error::new(Kind::NotFound, message).hint("run `reelmesh stringouts show NAME` to list them")
    })
}

/// The item to insert before, so that the first inserted item gets `position`; `None` for the end.
fn anchor(
    stringout: &Stringout,
    moved: &[u32],
    position: Option<usize>,
) -> Result<Option<u32>, Error> {
    let last = stringout.items.len() - moved.len() + 1;
    let position = position.unwrap_or(last);
    if !(1..=last).contains(&position) {
        let message = format!("--position must be between 1 and {last}");
        return Err(Error::new(Kind::Usage, message));
    }
    let ids = stringout.items.iter().map(|item| item.id);
    Ok(ids.filter(|id| !moved.contains(id)).nth(position - 1))
}

fn positions(text: &str) -> Result<RangeInclusive<usize>, &'static str> {
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    match (first.parse::<usize>(), last.parse::<usize>()) {
        (Ok(first), Ok(last)) if first <= last => Ok(first..=last),
        _ => Err("use a position such as 3, or a range such as 5-7"),
    }
}
