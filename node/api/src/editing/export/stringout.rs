//! Serves `/api/v1/stringouts/{id}/export`: exports a string-out to an NLE.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use api_types::problem::Problem;
use axum::extract::State;
use axum::response::Response;
use catalog::Catalog;
use catalog::editing::stringout::timeline::{Timeline, TimelineId};
use media::interchange::{self, Stringout, Subclip};
use protocol::id::StringoutId;

use super::model::{self, Exported, MediaFiles};
use super::{ExportQuery, Fallback, Request};
use crate::access::permissions::Access;
use crate::error::Error;
use crate::server::extract::{Id, Query};
use crate::state::Api;

/// Maximum number of items that a warning names.
const NAMED_MAX: usize = 20;

/// Export a string-out to an NLE
///
/// The timeline has the string-out's order, frame rate and size, and the comments on its frames.
/// It starts at 01:00:00:00. The `Reelmesh-Remarks` header lists anything that the format cannot
/// represent, as percent-encoded text.
#[utoipa::path(get, path = "/api/v1/stringouts/{id}/export", tag = "stringouts",
    params(("id" = StringoutId, Path), ExportQuery),
    responses(
        (status = 200, content_type = "application/octet-stream"),
        (status = 400, body = Problem),
        (status = 404, body = Problem),
        (status = 409, body = Problem),
        (status = 422, body = Problem)))]
pub(crate) async fn export_stringout(
    State(api): State<Api>,
    access: Access,
    Id(id): Id<StringoutId>,
    Query(query): Query<ExportQuery>,
) -> Result<Response, Error> {
    let mut request = Request::parse(&query, Fallback::FileName)?;
    // One read, so that no source can leave the project in between.
    let (timeline, exported) = api.catalog.read(|catalog| {
        let timeline = catalog.timeline(TimelineId::Stringout(id));
        let timeline = timeline.ok_or_else(|| Error::stringout_not_found(id))?;
        let exported = sources(catalog, query.media, &timeline)?;
        Ok::<_, Error>((timeline, exported))
    })?;
    let why_empty = if exported.is_empty() {
        "There is nothing to export. Add a video or subclip to the string-out first."
    } else {
        "There are no comments on the string-out's frames to export as markers."
    };
    let stringout = Stringout {
        format: timeline.format,
        items: timeline.items.iter().map(|item| item.record).collect(),
    };
    request.warning = audio_warning(&timeline).filter(|_| !request.format.is_marker_list());
    let response = request.write(&api, &access, &timeline.name, exported, Some(stringout));
    response.await.map_err(|error| match error {
        interchange::Error::Empty => Error::conflict("nothing_to_export", why_empty),
        error => error.into(),
    })
}

/// Names the items that play an audio track of their own, by their positions.
fn audio_warning(timeline: &Timeline) -> Option<String> {
    let mut items: Vec<String> = timeline
        .items
        .iter()
        .enumerate()
        .filter_map(|(index, item)| {
            let audio = item.source.as_ref()?.audio?;
            Some(format!("item {} ({audio})", index + 1))
        })
        .collect();
    if items.len() > NAMED_MAX {
        let others = items.split_off(NAMED_MAX).len();
        items.push(format!("and {others} more"));
    }

    (!items.is_empty()).then(|| {
        format!(
            "Exports don't keep an item's choice of audio. Choose it again in your NLE for {}.",
            items.join(", ")
        )
    })
}

/// The videos of a timeline, with its items in place of their own subclips.
fn sources(
    catalog: &Catalog,
    media: MediaFiles,
    timeline: &Timeline,
) -> Result<Vec<Exported>, Error> {
    let mut videos = BTreeMap::new();
    for (position, item) in timeline.items.iter().enumerate() {
        let Some(shown) = &item.source else {
            continue;
        };
        let video = match videos.entry(shown.video) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                let mut video = model::exported(catalog, media, shown.video)?;
                video.source.subclips.clear();
                entry.insert(video)
            }
        };
        video.source.subclips.push(Subclip {
            name: shown.name.clone(),
            frames: shown.conform.source,
            position,
        });
    }
    Ok(videos.into_values().collect())
}
