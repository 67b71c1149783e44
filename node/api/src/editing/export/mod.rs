//! Exports subclips and markers to an NLE (`/api/v1/export`, `/api/v1/videos/{id}/export`).

mod delivered;
pub(crate) mod model;
mod namesakes;
pub(crate) mod paths;
mod proxies;
pub(crate) mod stringout;
pub(crate) mod zip_paths;

use api_types::library::download::MISSING_FILES_HEADER;
use api_types::problem::Problem;
use axum::extract::State;
use axum::http::{HeaderName, HeaderValue};
use axum::response::Response;
use catalog::Catalog;
use catalog::access::users::Permission;
use media::interchange::ale::VideoFormat;
use media::interchange::{self, Document, Format, Stringout};
use node_base::runtime::blocking;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use protocol::id::VideoId;
use serde::Deserialize;

use self::model::{Exported, MediaFiles};
use self::zip_paths::ZipPaths;
use crate::access::permissions::Access;
use crate::error::Error;
use crate::server::extract::{Id, Query};
use crate::server::immutable;
use crate::state::Api;

/// Maximum number of videos in one document.
const VIDEOS_MAX: usize = 100;

/// Maximum length of the media folder's path in bytes.
const FOLDER_BYTES_MAX: usize = 1000;

/// Header with warnings about data that the format cannot represent, as percent-encoded sentences.
const WARNINGS_HEADER: HeaderName = HeaderName::from_static("reelmesh-remarks");

/// Maximum length of the [`WARNINGS_HEADER`] value. Many clients and proxies limit all headers to 8 KiB in
/// total.
const WARNINGS_BYTES_MAX: usize = 4000;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct ExportQuery {
    /// `edl`, `fcpxml`, `fcpxml-resolve`, `fcp7xml`, `otio`, `csv`, `ale`, `resolve-markers`,
    /// `premiere-markers` or `avid-markers`.
    pub(super) format: String,
    /// Files to link to: `originals` (the default) or `proxies`, the newest one of each video.
    #[serde(default)]
    #[param(inline)]
    pub(super) media: MediaFiles,
    /// The media folder on the editing workstation. Files from a camera card keep their card paths
    /// inside it, and `{card}` is replaced with the card's name.
    #[serde(default)]
    pub(super) media_folder: Option<String>,
    /// Start a `csv` export with a byte-order mark, so that Excel recognises it as UTF-8.
    #[serde(default)]
    pub(super) bom: bool,
    /// The format of the Media Composer project, for an `ale` export: `1080` (the default), `720`,
    /// `pal`, `ntsc` or `custom`.
    #[serde(default)]
    pub(super) ale_video_format: Option<String>,
    /// Keep reel names of up to 32 characters in an `edl` export, instead of 8. By default, they
    /// are kept if a reel needs it.
    #[serde(default)]
    #[param(nullable = false)]
    pub(super) long_reels: Option<bool>,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct MultiExportQuery {
    /// Video ids, separated by commas; at most 100.
    videos: String,
    /// `edl`, `fcpxml`, `fcpxml-resolve`, `fcp7xml`, `otio`, `csv` or `ale`.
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
    /// The format of the Media Composer project, for an `ale` export: `1080` (the default), `720`,
    /// `pal`, `ntsc` or `custom`.
    #[serde(default)]
    ale_video_format: Option<String>,
    /// Keep reel names of up to 32 characters in an `edl` export, instead of 8. By default, they
    /// are kept if a reel needs it.
    #[serde(default)]
    #[param(nullable = false)]
    long_reels: Option<bool>,
}

/// Export the subclips and markers of a video to an NLE
///
/// The `Reelmesh-Remarks` header lists anything that the format cannot represent, as
/// percent-encoded text. `Reelmesh-Missing-Files` has the number of videos without the requested
/// proxy, if there are any.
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
    access: Access,
    Id(id): Id<VideoId>,
    Query(query): Query<ExportQuery>,
) -> Result<Response, Error> {
    export(&api, &access, &query, &[id]).await
}

/// Export the subclips and markers of several videos to an NLE
///
/// The `Reelmesh-Remarks` header lists anything that the format cannot represent, as
/// percent-encoded text. `Reelmesh-Missing-Files` has the number of videos without the requested
/// proxy, if there are any.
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
    Query(query): Query<MultiExportQuery>,
) -> Result<Response, Error> {
    let ids: Vec<&str> = query.videos.split(',').collect();
    if ids.len() > VIDEOS_MAX {
        let detail = format!("You can export at most {VIDEOS_MAX} videos at once.");
        return Err(Error::bad_query(detail));
    }
    let parse = |text: &&str| {
        text.parse::<VideoId>().map_err(|error| {
            Error::bad_query(format!("The `videos` parameter is invalid: {error}."))
        })
    };
    let ids: Vec<VideoId> = ids.iter().map(parse).collect::<Result<_, _>>()?;
    api.catalog.read(|catalog| {
        let mut ids = ids.iter();
        ids.try_for_each(|id| access.check(catalog, Permission::Watch, *id))
    })?;
    let query = ExportQuery {
        format: query.format,
        media: query.media,
        media_folder: query.media_folder,
        bom: query.bom,
        ale_video_format: query.ale_video_format,
        long_reels: query.long_reels,
    };
    export(&api, &access, &query, &ids).await
}

async fn export(
    api: &Api,
    access: &Access,
    query: &ExportQuery,
    ids: &[VideoId],
) -> Result<Response, Error> {
    let request = Request::parse(query, Fallback::FileName)?;
    let exported: Vec<Exported> = api.catalog.read(|catalog| {
        let exported = |id: &VideoId| model::exported(catalog, query.media, *id);
        ids.iter().map(exported).collect::<Result<_, _>>()
    })?;

    let title = model::title(&exported).to_owned();
    Ok(request.write(api, access, &title, exported, None).await?)
}

/// The validated parameters of an export. Every route writes its document through it.
#[derive(Debug)]
pub(crate) struct Request<'a> {
    format: Format,
    media: MediaFiles,
    /// Empty if the request has none.
    media_folder: &'a str,
    fallback: Fallback,
    bom: bool,
    long_reels: Option<bool>,
    /// A warning from the route, which precedes those of the format.
    warning: Option<String>,
}

/// How to refer to in-place media and delivered proxies if the request has no media folder.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fallback {
    FileName,
    /// The file's path on this node.
    LocalPath,
}

impl<'a> Request<'a> {
    pub(crate) fn parse(query: &'a ExportQuery, fallback: Fallback) -> Result<Self, Error> {
        let format = format(&query.format, query.ale_video_format.as_deref())?;

        Ok(Self {
            format,
            media: query.media,
            media_folder: folder(query.media_folder.as_deref())?,
            fallback,
            bom: query.bom && format == Format::Csv,
            long_reels: query.long_reels,
            warning: None,
        })
    }

    pub(crate) fn with_warning(mut self, warning: &str) -> Self {
        self.warning = Some(warning.to_owned());
        self
    }

    /// Finds and describes the file that each video links to, and responds with the document.
    pub(crate) async fn write(
        &self,
        api: &Api,
        access: &Access,
        title: &str,
        mut exported: Vec<Exported>,
        stringout: Option<Stringout>,
    ) -> Result<Response, interchange::Error> {
        exported.retain(|one| !one.source.is_empty());

        if self.fallback == Fallback::LocalPath {
            locate_in_place(api, &mut exported);
        }
        delivered::locate(api, self.fallback, &mut exported).await;
        let about_proxies = proxies::describe(api, &mut exported).await;

        let has_long_reel = exported.iter().any(|one| one.source.reel.is_long());
        let format = match self.format {
            Format::Edl if self.long_reels.unwrap_or(has_long_reel) => Format::EdlLongReels,
            format => format,
        };
        let media = self.media;
        let without_proxy = exported.iter().filter(|one| one.lacks_proxy(media)).count();

        let name = title.to_owned();
        let media_folder = self.media_folder.to_owned();
        let catalog = Box::new(api.catalog.read(Catalog::clone));
        let permissions = access.0.clone();
        let write = move || {
            let zip = if media == MediaFiles::Proxies && paths::has_paths(format, &media_folder) {
                ZipPaths::of(&catalog, &permissions, paths::links(&exported))
            } else {
                ZipPaths::default()
            };
            let equal_names = paths::assign(format, &media_folder, &zip, &mut exported);
            let ambiguous = namesakes::warning(
                &catalog,
                &permissions,
                format,
                &media_folder,
                &zip,
                &exported,
            );
            model::write(format, &name, media, exported, stringout.as_ref())
                .map(|document| (document, ambiguous, equal_names))
        };
        let (mut document, ambiguous, equal_names) = blocking(write).await?;

        // These warnings come first, because the header can be truncated.
        for warning in self
            .warning
            .iter()
            .cloned()
            .chain(ambiguous)
            .chain(equal_names)
        {
            document.warnings.insert(0, warning);
        }
        document.warnings.extend(about_proxies);

        let mut response = attachment(format, title, document, self.bom);
        if without_proxy > 0 {
            let count = HeaderValue::from(without_proxy);
            response.headers_mut().insert(MISSING_FILES_HEADER, count);
        }
        Ok(response)
    }
}

/// Adds the paths on this node to the links to in-place originals and recordings.
fn locate_in_place(api: &Api, exported: &mut [Exported]) {
    for one in exported {
        let original = one.proxy.is_none().then_some(&mut one.link);
        for link in original.into_iter().chain(&mut one.recorded) {
            let video = api
                .catalog
                .read(|catalog| catalog.video(link.video).cloned());
            link.local = video.and_then(|video| api.blobs.in_place_path(&video));
        }
    }
}

/// Parses the `format` and `ale_video_format` parameters.
fn format(name: &str, ale_video_format: Option<&str>) -> Result<Format, Error> {
    match (
        one_of("format", name, &Format::ALL, Format::as_str)?,
        ale_video_format,
    ) {
        (Format::Ale(_), Some(name)) => one_of(
            "ale_video_format",
            name,
            &VideoFormat::ALL,
            VideoFormat::as_str,
        )
        .map(Format::Ale),
        (format, _) => Ok(format),
    }
}

/// Finds the one of `values` that is called `name`.
fn one_of<T: Copy>(
    param: &str,
    name: &str,
    values: &[T],
    name_of: fn(T) -> &'static str,
) -> Result<T, Error> {
    let found = values.iter().copied().find(|value| name_of(*value) == name);
    found.ok_or_else(|| {
        let known: Vec<&str> = values.iter().copied().map(name_of).collect();
        Error::bad_query(format!("`{param}` must be one of {}.", known.join(", ")))
    })
}

/// Validates the `media_folder` parameter. Returns an empty string if it is missing.
fn folder(param: Option<&str>) -> Result<&str, Error> {
    let folder = param.unwrap_or_default();
    if folder.len() > FOLDER_BYTES_MAX || folder.chars().any(char::is_control) {
        return Err(Error::bad_query(
            "`media_folder` must be a valid path. It is too long or contains a control character.",
        ));
    }
    Ok(folder)
}

/// Builds the download response with the exported document.
fn attachment(format: Format, title: &str, document: Document, bom: bool) -> Response {
    let Document { text, warnings } = document;
    let filename = format!("{title}.{}", format.ending());
    let mark = if bom { "\u{feff}" } else { "" };
    let mut response =
        immutable::document(format.content_type(), &filename, format!("{mark}{text}"));
    if !warnings.is_empty() {
        response
            .headers_mut()
            .insert(WARNINGS_HEADER, encoded(&warnings));
    }
    response
}

/// Percent-encodes warnings as a header value, truncated to [`WARNINGS_BYTES_MAX`].
fn encoded(warnings: &[String]) -> HeaderValue {
    const ENCODED: AsciiSet = CONTROLS.add(b'%');
    let mut text = String::new();
    for letter in warnings.join(" ").chars() {
        let letter = letter.to_string();
        let part = utf8_percent_encode(&letter, &ENCODED).to_string();
        if text.len() + part.len() > WARNINGS_BYTES_MAX {
            text.push_str("...");
            break;
        }
        text.push_str(&part);
    }
    HeaderValue::from_str(&text).expect("everything else is encoded")
}
