//! Serves `/api/v1/imports/list`: exports confirmed events, in order, as a new timeline.

use std::collections::BTreeMap;

use axum::extract::State;
use axum::response::Response;
use catalog::access::users::Permission;
use media::interchange::read::CUTS_MAX;
use media::interchange::{Location, Marker, Subclip};
use node_base::runtime::blocking;
use protocol::http::editing::timeline_import::{ImportCut, ImportCuts};
use protocol::http::problem::Problem;
use protocol::id::VideoId;
use protocol::media::FrameRange;
use serde::Deserialize;

use super::super::export::{self, Exported, MediaFiles};
use super::{delivered, make};
use crate::access::permissions::Access;
use crate::editing::subclip::Source;
use crate::error::Error;
use crate::server::extract::{Json, Query};
use crate::state::Api;

/// Default title of the timeline.
const TITLE: &str = "Cuts";

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct ExportQuery {
    /// `edl`, `fcpxml`, `fcpxml-resolve`, `fcp7xml`, `otio` or `csv`.
    format: String,
    /// Files to link to: `originals` (the default) or `proxies`, the newest one of each video.
    #[serde(default)]
    #[param(inline)]
    media: MediaFiles,
    /// The media folder on the editing workstation. Files from a camera card keep their card paths
    /// inside it, and `{card}` is replaced with the card's name. If it is omitted, proxies use
    /// their path in one of this node's delivery folders, in-place media uses its path on external
    /// storage, and other files are referred to by name only.
    #[serde(default)]
    media_folder: Option<String>,
    /// Start a `csv` export with a byte-order mark, so that Excel recognises it as UTF-8.
    #[serde(default)]
    bom: bool,
}

/// Export confirmed events as a new timeline
///
/// The timeline contains exactly these events, in this order. The `Reelmesh-Remarks` header lists
/// anything that the format cannot represent, as percent-encoded text.
#[utoipa::path(post, path = "/api/v1/imports/list", tag = "clips", params(ExportQuery),
    request_body = ImportCuts,
    responses(
        (status = 200, content_type = "application/octet-stream"),
        (status = 400, body = Problem),
        (status = 404, body = Problem),
        (status = 409, body = Problem),
        (status = 422, body = Problem)))]
pub(crate) async fn write(
    State(api): State<Api>,
    access: Access,
    Query(wanted): Query<ExportQuery>,
    Json(cuts): Json<ImportCuts>,
) -> Result<Response, Error> {
    let format = export::format(&wanted.format)?;
    let folder = export::folder(wanted.media_folder.as_deref())?;
    let listed = cuts.cuts.iter().filter(|cut| !cut.markers_only);
    let mut by_video: BTreeMap<VideoId, Vec<(usize, &ImportCut)>> = BTreeMap::new();
    let mut order = Vec::new();
    for (position, cut) in listed.enumerate() {
        let of_video = by_video.entry(cut.video_id).or_insert_with(|| {
            order.push(cut.video_id);
            Vec::new()
        });
        of_video.push((position, cut));
        if position >= CUTS_MAX {
            let detail = format!("A list has at most {CUTS_MAX} cuts.");
            return Err(Error::bad_request("too_many_cuts", detail));
        }
    }
    let mut exported = Vec::with_capacity(order.len());
    for id in &order {
        let mut one = api.catalog.read(|catalog| {
            access.check(catalog, Permission::Watch, *id)?;
            export::exported(catalog, wanted.media, folder, *id)
        })?;
        let source = Source::of(&api, *id)?;
        only(&mut one, &source, &by_video[id], cuts.handles)?;
        exported.push(one);
    }
    if folder.is_empty() {
        for (id, one) in order.iter().zip(&mut exported) {
            let video = api.catalog.read(|catalog| catalog.video(*id).cloned());
            let path = video.and_then(|video| api.blobs.place(&video));
            if let Some(path) = path.filter(|_| !one.is_proxy) {
                one.source.location = Location::Path(path.to_string_lossy().into_owned());
            }
        }
    }
    if wanted.media == MediaFiles::Proxies && folder.is_empty() {
        let folders = api.delivery_folders.clone();
        let videos = by_video.keys().copied().collect();
        let paths = blocking(move || delivered::proxies(&folders, &videos)).await;
        for (id, one) in order.iter().zip(&mut exported) {
            if let Some(path) = paths.get(id).filter(|_| one.is_proxy) {
                one.source.location = Location::Path(path.clone());
            }
        }
    }
    let title = cuts.title.as_deref().map_or("", str::trim);
    let title = if title.is_empty() { TITLE } else { title };
    export::document(format, title, wanted.media, exported, wanted.bom)
}

/// Replaces the subclips and markers of an exported video with those of `cuts`.
fn only(
    exported: &mut Exported,
    source: &Source,
    cuts: &[(usize, &ImportCut)],
    handles: u64,
) -> Result<(), Error> {
    let list = &mut exported.source;
    let clips = cuts.iter().map(|(position, cut)| {
        let name = cut.name.clone();
        Ok::<_, Error>(Subclip {
            name: name.unwrap_or_else(|| source.filename().to_owned()),
            frames: make::with_handles(source, cut, handles)?,
            position: *position,
        })
    });
    list.clips = clips.collect::<Result<_, _>>()?;
    let markers = cuts.iter().flat_map(|(_, cut)| &cut.markers);
    let markers = markers.map(|marker| {
        let frames = source.checked(FrameRange {
            start: marker.in_frame,
            end: marker.out_frame,
        })?;
        Ok::<_, Error>(Marker {
            frames,
            colour: marker.colour,
            text: marker.text.clone(),
            author: marker.author.clone(),
            resolved: false,
        })
    });
    list.markers = markers.collect::<Result<_, _>>()?;
    list.markers.sort_by_key(|marker| marker.frames.start);
    list.markers.dedup();
    list.verdicts.clear();
    Ok(())
}
