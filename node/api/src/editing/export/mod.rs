//! Exports subclips and markers to an NLE (`/api/v1/export`, `/api/v1/videos/{id}/export`).

use axum::extract::State;
use axum::http::{HeaderName, HeaderValue, header};
use axum::response::{IntoResponse, Response};
use catalog::Catalog;
use catalog::access::users::Permission;
use catalog::editing::proxy::{Proxy, Status};
use catalog::library::query::{VideoCursor, VideoOrder, VideoQuery};
use catalog::library::video::Video;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use protocol::http::problem::Problem;
use protocol::id::{MarkerId, VideoId};
use protocol::media::probe::Probe;
use protocol::review_link::Decision;
use protocol::subclip::Clock;
use serde::Deserialize;

use crate::access::permissions::Access;
use crate::error::Error;
use crate::library::original;
use crate::server::extract::{Id, Query};
use crate::state::Api;
use crate::view;
use media::interchange::read::markers::KnownComments;
use media::interchange::{
    self, Approval, Document, Format, FrameFormat, Location, Marker, Recording, Reel, Source,
    Subclip, TimecodeOrigin,
};

/// Maximum number of videos in one document.
const VIDEOS_MAX: usize = 100;

/// Title of a document with several videos.
const TITLE: &str = "Subclips";

/// Maximum length of the media folder's path in bytes.
const FOLDER_BYTES_MAX: usize = 1000;

/// Header with warnings about data that the format cannot represent, as percent-encoded sentences.
const REMARKS: HeaderName = HeaderName::from_static("reelmesh-remarks");

/// Maximum length of the [`REMARKS`] value. Many clients and proxies limit all headers to 8 KiB in
/// total.
const REMARKS_BYTES_MAX: usize = 4000;

/// The media files that the exported document links to.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum MediaFiles {
    #[default]
    Originals,
    /// The newest edit proxy of each video.
    Proxies,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct ExportQuery {
    /// `edl`, `fcpxml`, `fcpxml-resolve`, `fcp7xml`, `otio`, `csv`, `resolve-markers`,
    /// `premiere-markers` or `avid-markers`.
    format: String,
    /// Files to link to: `originals` (the default) or `proxies`, the newest one of each video.
    #[serde(default)]
    #[param(inline)]
    media: MediaFiles,
    /// The media folder on the editing workstation. Files from a camera card keep their card paths
    /// inside it, and `{card}` is replaced with the card's name.
    #[serde(default)]
    media_folder: Option<String>,
    /// Start a `csv` export with a byte-order mark, so that Excel recognises it as UTF-8.
    #[serde(default)]
    bom: bool,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct MultiExportQuery {
    /// Video ids, separated by commas; at most 100.
    videos: String,
    /// `edl`, `fcpxml`, `fcpxml-resolve`, `fcp7xml`, `otio` or `csv`.
    format: String,
    /// Files to link to: `originals` (the default) or `proxies`, the newest one of each video.
    #[serde(default)]
    #[param(inline)]
    media: MediaFiles,
    /// The media folder on the editing workstation. Files from a camera card keep their card paths
    /// inside it, and `{card}` is replaced with the card's name.
    #[serde(default)]
    media_folder: Option<String>,
    /// Start a `csv` export with a byte-order mark, so that Excel recognises it as UTF-8.
    #[serde(default)]
    bom: bool,
}

/// Export the subclips and markers of a video to an NLE
///
/// The `Reelmesh-Remarks` header lists anything that the format cannot represent, as
/// percent-encoded text.
#[utoipa::path(get, path = "/api/v1/videos/{id}/export", tag = "clips",
    params(("id" = VideoId, Path), ExportQuery),
    responses(
        (status = 200, content_type = "application/octet-stream"),
        (status = 400, body = Problem),
        (status = 404, body = Problem),
        (status = 409, body = Problem),
        (status = 422, body = Problem)))]
pub(crate) async fn of_one(
    State(api): State<Api>,
    Id(id): Id<VideoId>,
    Query(wanted): Query<ExportQuery>,
) -> Result<Response, Error> {
    export(&api, &wanted, &[id])
}

/// Export the subclips and markers of several videos to an NLE
///
/// The `Reelmesh-Remarks` header lists anything that the format cannot represent, as
/// percent-encoded text.
#[utoipa::path(get, path = "/api/v1/export", tag = "clips", params(MultiExportQuery),
    responses(
        (status = 200, content_type = "application/octet-stream"),
        (status = 400, body = Problem),
        (status = 404, body = Problem),
        (status = 409, body = Problem),
        (status = 422, body = Problem)))]
pub(crate) async fn of_many(
    State(api): State<Api>,
    access: Access,
    Query(wanted): Query<MultiExportQuery>,
) -> Result<Response, Error> {
    let ids: Vec<&str> = wanted.videos.split(',').collect();
    if ids.len() > VIDEOS_MAX {
        let detail = format!("videos has more than {VIDEOS_MAX} ids.");
        return Err(Error::bad_query(detail));
    }
    let parse = |text: &&str| {
        text.parse::<VideoId>()
            .map_err(|error| Error::bad_query(format!("In videos, {error}.")))
    };
    let ids: Vec<VideoId> = ids.iter().map(parse).collect::<Result<_, _>>()?;
    api.catalog.read(|catalog| {
        let mut ids = ids.iter();
        ids.try_for_each(|id| access.check(catalog, Permission::Watch, *id))
    })?;
    let wanted = ExportQuery {
        format: wanted.format,
        media: wanted.media,
        media_folder: wanted.media_folder,
        bom: wanted.bom,
    };
    export(&api, &wanted, &ids)
}

fn export(api: &Api, wanted: &ExportQuery, ids: &[VideoId]) -> Result<Response, Error> {
    let format = format(&wanted.format)?;
    let folder = folder(wanted.media_folder.as_deref())?;
    let exported: Vec<Exported> = api.catalog.read(|catalog| {
        let exported = |id: &VideoId| exported(catalog, wanted.media, folder, *id);
        ids.iter().map(exported).collect::<Result<_, _>>()
    })?;
    let title = match exported.as_slice() {
        [one] => {
            let stem = one.original.rsplit_once('.');
            stem.map_or(one.original.as_str(), |(stem, _)| stem)
        }
        _ => TITLE,
    }
    .to_owned();
    let bom = wanted.bom && format == Format::Csv;
    document(format, &title, wanted.media, exported, bom)
}

/// Parses the `format` parameter.
pub(crate) fn format(name: &str) -> Result<Format, Error> {
    let mut formats = Format::ALL.into_iter();
    formats.find(|known| known.as_str() == name).ok_or_else(|| {
        let known = Format::ALL.map(Format::as_str).join(", ");
        Error::bad_query(format!("format is not one of {known}."))
    })
}

/// Validates the `media_folder` parameter. Returns an empty string if it is missing.
pub(crate) fn folder(wanted: Option<&str>) -> Result<&str, Error> {
    let folder = wanted.unwrap_or_default();
    if folder.len() > FOLDER_BYTES_MAX || folder.chars().any(char::is_control) {
        return Err(Error::bad_query("media_folder is not a path."));
    }
    Ok(folder)
}

/// Builds the download response with the exported document.
pub(crate) fn document(
    format: Format,
    title: &str,
    media: MediaFiles,
    exported: Vec<Exported>,
    bom: bool,
) -> Result<Response, Error> {
    let (sources, without): (Vec<Source>, Vec<Option<String>>) = exported
        .into_iter()
        .map(|one| {
            let is_without = media == MediaFiles::Proxies && !one.is_proxy;
            (one.source, is_without.then_some(one.original))
        })
        .unzip();
    let Document { text, mut remarks } = interchange::write(format, title, &sources)?;
    let without: Vec<String> = without.into_iter().flatten().collect();
    if !without.is_empty() {
        remarks.push(format!(
            "These videos have no finished edit proxy, so their originals are named: {}.",
            without.join(", ")
        ));
    }
    let filename = format!("{title}.{}", format.ending());
    let disposition = HeaderValue::from_str(&original::attachment(&filename))
        .expect("both names are visible ASCII");
    let kind = HeaderValue::from_static(format.content_type());
    let headers = [
        (header::CONTENT_TYPE, kind),
        (header::CONTENT_DISPOSITION, disposition),
    ];
    let mark = if bom { "\u{feff}" } else { "" };
    let mut response = (headers, format!("{mark}{text}")).into_response();
    if !remarks.is_empty() {
        response.headers_mut().insert(REMARKS, encoded(&remarks));
    }
    Ok(response)
}

/// Percent-encodes warnings as a header value, truncated to [`REMARKS_BYTES_MAX`].
fn encoded(remarks: &[String]) -> HeaderValue {
    const ENCODED: AsciiSet = CONTROLS.add(b'%');
    let mut text = String::new();
    for letter in remarks.join(" ").chars() {
        let letter = letter.to_string();
        let part = utf8_percent_encode(&letter, &ENCODED).to_string();
        if text.len() + part.len() > REMARKS_BYTES_MAX {
            text.push_str("...");
            break;
        }
        text.push_str(&part);
    }
    HeaderValue::from_str(&text).expect("everything else is encoded")
}

/// A video prepared for export.
pub(crate) struct Exported {
    pub(crate) source: Source,
    /// File name of the original.
    original: String,
    pub(crate) is_proxy: bool,
}

/// Collects a video with its subclips and markers, referring to the original by file name only.
pub(crate) fn source(catalog: &Catalog, id: VideoId) -> Result<Source, Error> {
    exported(catalog, MediaFiles::Originals, "", id).map(|exported| exported.source)
}

/// Collects a video with all its subclips and markers. If `folder` is empty, the media is referred
/// to by file name only.
pub(crate) fn exported(
    catalog: &Catalog,
    media: MediaFiles,
    folder: &str,
    id: VideoId,
) -> Result<Exported, Error> {
    let video = catalog
        .video(id)
        .ok_or_else(|| Error::video_not_found(id))?;
    let probe = video.probe.as_deref();
    let probe = probe.ok_or_else(|| Error::video_not_probed(id))?;
    let clock = Clock::of(probe).ok_or_else(|| {
        let detail = format!(
            "{:?} has {} frames a second, which no timecode counts.",
            video.filename, probe.video.frame_rate
        );
        Error::bad_clip("no_timecode", detail)
    })?;
    let proxy = match media {
        MediaFiles::Originals => None,
        MediaFiles::Proxies => newest_proxy(catalog, id),
    };
    let size = proxy.and_then(|proxy| proxy.preset.size(&probe.video).ok());
    // If the camera recorded a raw file alongside a proxy, the NLE should link to the raw file.
    let raw = catalog.raw_original_of(video).filter(|_| proxy.is_none());
    let original = raw.map_or(video, |(_, raw)| raw);
    let filename = match proxy {
        None => original.filename.clone(),
        Some(_) => view::proxy_name(&video.filename),
    };
    // Keep the user's order, so that the NLE shows the same order.
    let clips: Vec<Subclip> = catalog
        .clips_of_video(id)
        .map(|clip| Subclip {
            name: clip.name.clone(),
            frames: clip.frames,
            position: 0,
        })
        .collect();
    let source = Source {
        location: location(catalog, folder, original, &filename),
        filename,
        reel: reel(catalog, video, probe),
        clock,
        timecode: timecode_origin(probe, proxy.is_some()),
        frames: probe.video.frames,
        picture: FrameFormat::of(&probe.video, size.unwrap_or(probe.video.coded)),
        audio: probe.audio.iter().map(|track| track.channels).collect(),
        sample_rate: probe.audio.first().map_or(0, |track| track.sample_rate),
        recording: recording(catalog, folder, id),
        clips,
        markers: markers(catalog, id),
        verdicts: verdicts(catalog, id),
    };
    Ok(Exported {
        source,
        original: video.filename.clone(),
        is_proxy: proxy.is_some(),
    })
}

/// The external audio recording that is synced to a video, if any.
fn recording(catalog: &Catalog, folder: &str, video: VideoId) -> Option<Recording> {
    let pair = catalog.active_recording(video)?;
    let sound = catalog.video(pair.recording)?;
    let probe = sound.probe.as_deref()?;
    let sample_rate = probe.audio.first()?.sample_rate;
    let samples = u128::from(probe.audio.first()?.duration_ns) * u128::from(sample_rate);
    Some(Recording {
        location: location(catalog, folder, sound, &sound.filename),
        filename: sound.filename.clone(),
        audio: probe.audio.iter().map(|track| track.channels).collect(),
        sample_rate,
        samples: u64::try_from((samples + 500_000_000) / 1_000_000_000).unwrap_or(u64::MAX),
        first_sample: probe.found.recording.first_sample.unwrap_or(0),
        start_ns: pair.start_ns,
    })
}

pub(crate) fn newest_proxy(catalog: &Catalog, video: VideoId) -> Option<&Proxy> {
    let finished = catalog
        .proxies_of_video(video)
        .filter(|proxy| catalog.status_of_proxy(proxy) == Status::Ready);
    finished.last().map(AsRef::as_ref)
}

/// Locates a file in the media folder, keeping the relative path that it had on its card or
/// external storage.
fn location(catalog: &Catalog, folder: &str, video: &Video, filename: &str) -> Location {
    if folder.is_empty() {
        return Location::Name(filename.to_owned());
    }
    let beside = |path: &str| match path.rsplit_once('/') {
        Some((folder, _)) => format!("{folder}/{filename}"),
        None => filename.to_owned(),
    };
    let Some(slot) = video.slots.first() else {
        let place = video.in_place.as_deref();
        let inside = place.map_or_else(|| filename.to_owned(), |place| beside(&place.path));
        return Location::within(folder, None, &inside);
    };
    let inside = beside(&slot.path);
    let card = catalog.card(slot.card).map(|card| card.name.as_str());
    Location::within(folder, card, &inside)
}

/// Edit proxies have a timecode track whenever their original has a timecode.
fn timecode_origin(probe: &Probe, is_proxy: bool) -> TimecodeOrigin {
    match probe.timecode.as_ref().map(|found| found.source.as_str()) {
        None => TimecodeOrigin::None,
        Some("tmcd" | "mxf") => TimecodeOrigin::Track,
        Some(_) if is_proxy => TimecodeOrigin::Track,
        Some(_) => TimecodeOrigin::Metadata,
    }
}

pub(crate) fn reel(catalog: &Catalog, video: &Video, probe: &Probe) -> Reel {
    match &probe.reel {
        Some(name) => Reel::OfFile(name.clone()),
        None => Reel::None {
            filename: video.filename.clone(),
            namesake: if has_namesake(catalog, video) {
                video.id.to_string()
            } else {
                String::new()
            },
        },
    }
}

/// Whether the library has another video with this name, ignoring the extension. This is common:
/// every card has a C0001.
fn has_namesake(catalog: &Catalog, video: &Video) -> bool {
    /// Enough for the files that share one name. Missing one only affects the short form of the
    /// reel name.
    const SCAN_LIMIT: usize = 16;

    let stem = |filename: &str| {
        let lower = filename.to_lowercase();
        match lower.rsplit_once('.') {
            Some((stem, _)) => stem.to_owned(),
            None => lower,
        }
    };
    let own = stem(&video.filename);
    let page = catalog.page_of_videos(&VideoQuery {
        order: VideoOrder::Filename,
        after: Some(VideoCursor {
            key: format!("{own}."),
            id: VideoId::from_uuid(uuid::Uuid::nil()),
        }),
        limit: SCAN_LIMIT,
        ..VideoQuery::default()
    });
    let mut others = page.items.iter().filter(|other| other.id != video.id);
    others.any(|other| stem(&other.filename) == own)
}

/// Replies are appended to the marker's text, since the exported formats have no replies.
fn markers(catalog: &Catalog, id: VideoId) -> Vec<Marker> {
    (catalog.markers_of_video(id))
        .map(|marker| {
            let text = std::iter::once(marker.text.clone()).chain(replies(catalog, marker.id));
            Marker {
                text: text
                    .filter(|text| !text.is_empty())
                    .collect::<Vec<_>>()
                    .join(" | "),
                ..without_replies(marker)
            }
        })
        .collect()
}

fn without_replies(marker: &catalog::review::comment::Marker) -> Marker {
    Marker {
        frames: marker.frames,
        colour: marker.colour,
        text: marker.text.clone(),
        author: marker.author.clone(),
        resolved: marker.resolved.is_some(),
    }
}

/// The replies to a comment, each prefixed with its author's name.
fn replies(catalog: &Catalog, marker: MarkerId) -> impl Iterator<Item = String> {
    let replies = catalog.comments_of_marker(marker);
    replies.map(|reply| {
        if reply.author.is_empty() {
            reply.text.clone()
        } else {
            format!("{}: {}", reply.author, reply.text)
        }
    })
}

fn verdicts(catalog: &Catalog, id: VideoId) -> Vec<Approval> {
    let verdicts = catalog.verdicts(id).into_iter();
    let verdicts = verdicts.map(|verdict| Approval {
        name: verdict.name.clone(),
        is_approved: verdict.decision == Decision::Approved,
    });
    verdicts.collect()
}

/// The exported comments and approvals of a video, so that they are recognised when an NLE's
/// markers are imported again.
pub(crate) fn known(catalog: &Catalog, id: VideoId) -> KnownComments {
    let mut known = KnownComments::default();
    for verdict in verdicts(catalog, id) {
        known.add_approval(&verdict);
    }
    for marker in catalog.markers_of_video(id) {
        let replies: Vec<String> = replies(catalog, marker.id).collect();
        known.add(&without_replies(marker), &replies);
    }
    known
}
