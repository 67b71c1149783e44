//! Serves `/api/v1/stringouts/{id}/export`: exports a string-out to an NLE.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use axum::extract::State;
use axum::response::Response;
use catalog::Catalog;
use catalog::editing::stringout::timeline::{Timeline, TimelineId};
use media::interchange::{self, Format, Stringout, Subclip};
use node_base::runtime::blocking;
use protocol::http::problem::Problem;
use protocol::id::StringoutId;

use super::ExportQuery;
use super::delivered::{self, Fallback};
use super::model::{self, Exported, MediaFiles};
use crate::error::Error;
use crate::server::extract::{Id, Query};
use crate::state::Api;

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
    Id(id): Id<StringoutId>,
    Query(query): Query<ExportQuery>,
) -> Result<Response, Error> {
    let format = super::format(&query.format, query.ale_video_format.as_deref())?;
    let media = query.media;
    let folder = super::folder(query.media_folder.as_deref())?;
    // One read, so that no source can leave the project in between.
    let (timeline, mut exported) = api.catalog.read(|catalog| {
        let timeline = catalog.timeline(TimelineId::Stringout(id));
        let timeline = timeline.ok_or_else(|| Error::stringout_not_found(id))?;
        let exported = sources(catalog, media, folder, &timeline)?;
        Ok::<_, Error>((timeline, exported))
    })?;
    delivered::locate(&api, folder, Fallback::FileName, &mut exported).await;
    let why_empty = if exported.is_empty() {
        "There is nothing to export. Add a video or subclip to the string-out first."
    } else {
        "There are no comments on the string-out's frames to export as markers."
    };
    let stringout = Stringout {
        format: timeline.format,
        items: timeline.items.iter().map(|item| item.record).collect(),
    };
    let title = timeline.name.clone();
    let write = move || model::write(format, &title, media, exported, Some(&stringout));
    let document = blocking(write).await.map_err(|error| match error {
        interchange::Error::Empty => Error::conflict("nothing_to_export", why_empty),
        error => error.into(),
    })?;
    let bom = query.bom && format == Format::Csv;
    Ok(super::attachment(format, &timeline.name, document, bom))
}

/// The videos of a timeline, with its items in place of their own subclips.
fn sources(
    catalog: &Catalog,
    media: MediaFiles,
    folder: &str,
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
                let mut video = model::exported(catalog, media, folder, shown.video)?;
                video.source.clips.clear();
                video.source.kind = shown.kind;
                entry.insert(video)
            }
        };
        video.source.clips.push(Subclip {
            name: shown.name.clone(),
            frames: shown.conform.source,
            position,
        });
    }
    Ok(videos.into_values().collect())
}
