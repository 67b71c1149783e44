//! Serves `/api/v1/stringouts/{id}/items`: adds, trims, moves and removes items.

use api_types::editing::stringout::{
    NewStringoutItem, NewStringoutItems, Stringout, StringoutItemChange, StringoutMove,
    StringoutRemoval,
};
use api_types::problem::Problem;
use api_types::transcript::frame_at;
use axum::extract::rejection::PathRejection;
use axum::extract::{Path, State};
use catalog::Catalog;
use catalog::access::caller::Caller;
use catalog::editing::stringout::edit::{ChangeItem, Edit, ITEMS_MAX, NewItem};
use catalog::editing::stringout::timeline::{DEFAULT_FORMAT, default_format, footage_probe};
use protocol::id::{ProjectId, StringoutId, VideoId};
use protocol::media::{FrameRange, FrameRate};
use protocol::stringout::ItemKind;

use super::{audio, check_edits, edit, timeline};
use crate::access::permissions::{Access, check_synced};
use crate::editing::subclip::Source;
use crate::error::Error;
use crate::server::expected_values::Expected;
use crate::server::extract::{Id, Json, Query};
use crate::state::Api;
use crate::transcript::quote;

/// Room for items in one command, and the most that an item needs besides its name.
const BATCH_BYTES: usize = 56_000;
const ITEM_BYTES: usize = 48;

/// Add videos, stills, audio files, subclips or bins to a string-out
#[utoipa::path(post, path = "/api/v1/stringouts/{id}/items", tag = "stringouts",
    params(("id" = StringoutId, Path), Expected), request_body = NewStringoutItems,
    responses((status = 200, body = Stringout), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn add_stringout_items(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<StringoutId>,
    Query(expected): Query<Expected>,
    Json(new): Json<NewStringoutItems>,
) -> Result<Json<Stringout>, Error> {
    let (stringout, resolved) = api.catalog.read(|catalog| {
        let stringout = catalog.stringout(id);
        let stringout = stringout.ok_or_else(|| Error::stringout_not_found(id))?;
        let resolved = resolve(
            catalog,
            &access,
            Some(stringout.project),
            stringout.rate,
            &new.items,
        )?;
        Ok::<_, Error>((stringout.clone(), resolved))
    })?;
    let mut edits = batches(resolved.items, new.before);
    if resolved.new_rate.is_some() {
        let set = Edit::Set {
            name: None,
            rate: resolved.new_rate,
            size: None,
        };
        edits.insert(0, set);
    }
    if edits.len() > 1 {
        check_edits(&api, stringout, &edits)?;
    }
    edit(&api, caller, id, &expected, edits).await
}

/// Trim or rename an item, or choose its audio track or whether it follows the newest version
#[utoipa::path(patch, path = "/api/v1/stringouts/{id}/items/{item}", tag = "stringouts",
    params(("id" = StringoutId, Path), ("item" = u32, Path), Expected), request_body = StringoutItemChange,
    responses((status = 200, body = Stringout), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn change_stringout_item(
    State(api): State<Api>,
    caller: Caller,
    path: Result<Path<(StringoutId, u32)>, PathRejection>,
    Query(expected): Query<Expected>,
    Json(change): Json<StringoutItemChange>,
) -> Result<Json<Stringout>, Error> {
    let Path((id, item)) = path.map_err(|error| Error::bad_id(error.body_text()))?;
    let mut items = timeline(&api, id)?.items.into_iter();
    let source = items.find(|it| it.id == item).and_then(|it| it.source);
    let mut name = change.name.map(|name| name.trim().to_owned());
    if let Some(source) = &source {
        let has_points = change.in_frame.is_some() || change.out_frame.is_some();
        check_timing(source.kind, has_points, change.hold_frames)?;
        let old = source.conform.source;
        let new = Source::of(&api, source.video)?.checked(FrameRange {
            start: change.in_frame.unwrap_or(old.start),
            end: change.out_frame.unwrap_or(old.end),
        })?;

        if name.is_none() {
            name = quote::after_trim(&api, source.video, &source.name, old, new).await?;
        }
    }

    let mut edits = Vec::new();
    if let Some(track) = &change.audio_track {
        let source = source
            .ok_or_else(|| invalid("The item is a gap or was removed, so it has no audio."))?;
        let audio = api
            .catalog
            .read(|catalog| audio::parse(catalog, source.video, track))?;
        edits.push(Edit::SetAudio { item, audio });
    }
    let change = ChangeItem {
        item,
        name,
        start: change.in_frame,
        end: change.out_frame.or(change.hold_frames),
        follows_newest: change.follow_newest,
    };
    let unchanged = ChangeItem {
        item,
        ..ChangeItem::default()
    };
    if edits.is_empty() || change != unchanged {
        edits.push(Edit::Change(change));
    }
    edit(&api, caller, id, &expected, edits).await
}

/// Reorder the items of a string-out
#[utoipa::path(post, path = "/api/v1/stringouts/{id}/items/move", tag = "stringouts",
    params(("id" = StringoutId, Path), Expected), request_body = StringoutMove,
    responses((status = 200, body = Stringout), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn move_stringout_items(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<StringoutId>,
    Query(expected): Query<Expected>,
    Json(StringoutMove { items, before }): Json<StringoutMove>,
) -> Result<Json<Stringout>, Error> {
    check_count(items.len())?;
    let moved = Edit::Move { items, before };
    edit(&api, caller, id, &expected, vec![moved]).await
}

/// Remove items from a string-out
#[utoipa::path(post, path = "/api/v1/stringouts/{id}/items/remove", tag = "stringouts",
    params(("id" = StringoutId, Path), Expected), request_body = StringoutRemoval,
    responses((status = 200, body = Stringout), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn remove_stringout_items(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<StringoutId>,
    Query(expected): Query<Expected>,
    Json(StringoutRemoval { items }): Json<StringoutRemoval>,
) -> Result<Json<Stringout>, Error> {
    check_count(items.len())?;
    edit(&api, caller, id, &expected, vec![Edit::Remove(items)]).await
}

/// New items as ranges of videos.
pub(super) struct Resolved {
    pub(super) project: Option<ProjectId>,
    pub(super) items: Vec<NewItem>,
    /// The rate of the first video, if the string-out must get it first, because the durations of
    /// stills count in it.
    pub(super) new_rate: Option<FrameRate>,
}

/// Resolves subclips and bins. `project` and `rate` are those of the string-out, if it has them.
pub(super) fn resolve(
    catalog: &Catalog,
    access: &Access,
    mut project: Option<ProjectId>,
    rate: Option<FrameRate>,
    requested: &[NewStringoutItem],
) -> Result<Resolved, Error> {
    check_count(requested.len())?;
    let visible = |id| catalog.video(id).filter(|it| access.0.sees(it.project));
    let mut items = Vec::new();
    let mut holds_ms = Vec::new();
    for new in requested {
        let (videos, subclip) = match (new.video, new.subclip, new.bin) {
            (Some(id), None, None) => (vec![id], None),
            (None, Some(id), None) => {
                let subclip = catalog.subclip(id).filter(|it| visible(it.video).is_some());
                let subclip = subclip.ok_or_else(|| Error::subclip_not_found(id))?;
                (vec![subclip.video], Some(subclip))
            }
            (None, None, Some(id)) => {
                let bin = catalog.bin(id).filter(|it| access.0.sees(it.project));
                bin.ok_or_else(|| Error::bin_not_found(id))?;
                let mut videos = catalog.videos_in_bin_by_name(id);
                // A bin of dailies also has the audio recordings of its videos.
                videos.retain(|id| {
                    visible(*id).is_some_and(|it| footage_probe(it, ItemKind::Video).is_some())
                });
                (videos, None)
            }
            _ => {
                let detail = "Each item must have exactly one of `video`, `clip` or `bin`.";
                return Err(invalid(detail));
            }
        };
        check_count(items.len() + videos.len())?;
        for id in videos {
            let video = visible(id).ok_or_else(|| Error::video_not_found(id))?;
            if *project.get_or_insert(video.project) != video.project {
                return Err(invalid(format!(
                    "{:?} is in another project. A string-out can only contain videos from its own project.",
                    video.filename
                )));
            }
            let name = new.name.as_ref().or_else(|| subclip.map(|it| &it.name));
            holds_ms.extend(new.hold_ms.map(|ms| (items.len(), ms)));
            items.push(NewItem {
                video: id,
                name: name.map_or("", |name| name.trim()).to_owned(),
                frames: frames(catalog, id, new, subclip.map(|it| it.frames))?,
                follows_newest: new.follow_newest.unwrap_or_default(),
                audio: match &new.audio_track {
                    Some(track) => audio::parse(catalog, id, track)?,
                    None => None,
                },
            });
        }
    }

    let new_rate = items
        .iter()
        .find_map(|item| footage_probe(catalog.video(item.video)?, ItemKind::Video))
        .filter(|_| rate.is_none() && !holds_ms.is_empty())
        .map(|probe| default_format(probe).rate);
    let rate = rate.or(new_rate).unwrap_or(DEFAULT_FORMAT.rate);
    for (index, ms) in holds_ms {
        let end = frame_at(rate, ms).max(1);
        items[index].frames = Some(FrameRange { start: 0, end });
    }
    Ok(Resolved {
        project,
        items,
        new_rate,
    })
}

/// The validated range of a new item, or `None` for the whole video.
fn frames(
    catalog: &Catalog,
    id: VideoId,
    new: &NewStringoutItem,
    subclip: Option<FrameRange>,
) -> Result<Option<FrameRange>, Error> {
    check_synced(catalog, id)?;
    let source = Source::in_catalog(catalog, id)?;
    let Some((kind, probe)) = catalog.video(id).and_then(|video| catalog.as_item(video)) else {
        return Err(invalid(format!(
            "{:?} can't be added. A string-out can contain videos, stills and audio files.",
            source.filename()
        )));
    };
    let whole = FrameRange {
        start: 0,
        end: probe.video.frames,
    };
    let default = subclip.unwrap_or(whole);
    let frames = FrameRange {
        start: new.in_frame.unwrap_or(default.start),
        end: new.out_frame.unwrap_or(default.end),
    };
    if new.hold_frames.is_some() && new.hold_ms.is_some() {
        return Err(invalid("Set either `hold_frames` or `hold_ms`."));
    }
    check_timing(kind, frames != whole, new.hold_frames.or(new.hold_ms))?;
    if let Some(end) = new.hold_frames {
        return Ok(Some(FrameRange { start: 0, end }));
    }
    let frames = source.checked(frames)?;
    Ok((frames != whole).then_some(frames))
}

/// Checks that only a still gets a duration, and that it gets no in or out point.
fn check_timing(kind: ItemKind, has_points: bool, hold: Option<u64>) -> Result<(), Error> {
    match kind {
        ItemKind::Still if has_points => Err(invalid(
            "A still has no in or out point. Set its duration instead.",
        )),
        ItemKind::Video | ItemKind::Audio if hold.is_some() => Err(invalid(
            "Only a still has a duration of its own. Set the item's in or out point instead.",
        )),
        _ => Ok(()),
    }
}

/// Splits `items` into edits that each fit into a command.
pub(super) fn batches(items: Vec<NewItem>, before: Option<u32>) -> Vec<Edit> {
    let (mut edits, mut room) = (Vec::new(), 0);
    for item in items {
        let size = ITEM_BYTES + item.name.len();
        match edits.last_mut() {
            Some(Edit::Add { items, .. }) if size <= room => items.push(item),
            _ => {
                room = BATCH_BYTES;
                let items = vec![item];
                edits.push(Edit::Add { items, before });
            }
        }
        room = room.saturating_sub(size);
    }
    edits
}

fn check_count(items: usize) -> Result<(), Error> {
    if items <= ITEMS_MAX {
        return Ok(());
    }
    let detail = format!("A string-out can have at most {ITEMS_MAX} items.");
    Err(Error::bad_subclip("limit_exceeded", detail))
}

fn invalid(detail: impl Into<String>) -> Error {
    Error::bad_subclip("bad_stringout_item", detail)
}
