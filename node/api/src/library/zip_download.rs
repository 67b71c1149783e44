//! Streams many files as one ZIP archive.
//!
//! Serves `/api/v1/archive` and `/api/v1/cards/{id}/archive`.

use std::io;

use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use catalog::access::audit_log::AuditCommand;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use futures::stream::{self, BoxStream, Stream, StreamExt as _, TryStreamExt as _};
use media::archive::paths::{RequestedPath, paths, portable_name};
use media::archive::zip::{self, Entry};
use media::hls::names;
use protocol::http::library::video::{ArchiveSummary, MISSING_FILES_HEADER};
use protocol::http::problem::Problem;
use protocol::id::{CardId, VideoId};
use protocol::time::Timestamp;
use serde::Deserialize;

use super::original;
use crate::access::audit_log;
use crate::access::permissions::Access;
use crate::editing::export::model::{MediaFiles, newest_proxy};
use crate::editing::proxy;
use crate::error::Error;
use crate::server::extract::{Form, Id};
use crate::state::Api;
use crate::view;

/// Maximum size of the list of videos in bytes: about 200 000 ids.
pub(crate) const LIST_MAX_BYTES: usize = 8 << 20;

/// Number of files that are looked up, or recorded in the audit log, concurrently.
const PARALLEL: usize = 32;

/// Top-level folder of edit proxies. A proxy can have the same name as its original, which it would
/// replace when the archive is extracted beside the card. `Proxy` folders beside the originals are no
/// safer, because cameras record their own proxies there.
const PROXIES: &str = "Proxies";

/// The file in an archive that lists the originals that it lacks.
const MISSING_LIST: &str = "MISSING FILES.txt";

/// Maximum number of further files that an error names.
const NAMED_MAX: usize = 20;

#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct WantedArchive {
    /// Video ids, separated by commas.
    videos: String,
    /// Files to include: `originals` (the default) or `proxies`, the newest one of each video.
    #[serde(default)]
    #[schema(value_type = String)]
    media: MediaFiles,
    /// Name of the archive, without the extension.
    #[serde(default)]
    name: Option<String>,
    /// Only return the number and size of the files.
    #[serde(default)]
    summary: bool,
}

/// Download the files of several videos as a ZIP archive
///
/// Files from a camera card are placed in a folder named after the card, under their original
/// paths. Videos that don't have the requested file, such as those still being uploaded, are
/// skipped. Originals that can't be read are listed in `MISSING FILES.txt`, and the header
/// `Reelmesh-Missing-Files` has their number.
#[utoipa::path(post, path = "/api/v1/archive", tag = "videos",
    request_body(content = WantedArchive, content_type = "application/x-www-form-urlencoded"),
    responses(
        (status = 200, body = ArchiveSummary, description = "With `summary`; otherwise the archive (`application/zip`)"),
        (status = 404, body = Problem),
        (status = 409, body = Problem, description = "None of the videos has the requested file"),
        (status = 422, body = Problem)))]
pub(crate) async fn of_videos(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Form(wanted): Form<WantedArchive>,
) -> Result<Response, Error> {
    let parse = |text: &str| {
        text.parse::<VideoId>().map_err(|error| {
            Error::bad_query(format!("The `videos` parameter is invalid: {error}."))
        })
    };
    let ids: Vec<VideoId> = (wanted.videos.split(','))
        .map(parse)
        .collect::<Result<_, _>>()?;
    let act = match wanted.media {
        MediaFiles::Originals => Permission::DownloadOriginal,
        MediaFiles::Proxies => Permission::DownloadFile,
    };
    api.catalog.read(|catalog| {
        let mut ids = ids.iter();
        ids.try_for_each(|id| access.check(catalog, act, *id))
    })?;
    let files = stream::iter(ids).map(|id| File::of_video(&api, id, wanted.media));
    let files: Vec<Option<File>> = files.buffered(PARALLEL).try_collect().await?;
    let (files, missing) = available(&api, files.into_iter().flatten().collect()).await?;
    if files.is_empty() {
        return Err(Error::no_files(match wanted.media {
            MediaFiles::Originals => "None of these videos has finished uploading.",
            MediaFiles::Proxies => "None of these videos has a finished edit proxy.",
        }));
    }
    if wanted.summary {
        return Ok(axum::Json(ArchiveSummary {
            files: files.len() as u64,
            size_bytes: files.iter().map(|file| file.size_bytes).sum(),
            unavailable: missing.into_iter().map(|(path, _)| path).collect(),
        })
        .into_response());
    }
    let name = wanted.name.as_deref().unwrap_or("videos");
    answer(&api, caller, name, files, &missing).await
}

/// Download all files of a card as a ZIP archive
///
/// The files are placed in a folder named after the card, under their original paths. Files that
/// can't be read are listed in `MISSING FILES.txt`, and the header `Reelmesh-Missing-Files` has
/// their number.
#[utoipa::path(get, path = "/api/v1/cards/{id}/archive", tag = "cards",
    params(("id" = CardId, Path)),
    responses((status = 200, content_type = "application/zip"), (status = 404, body = Problem)))]
pub(crate) async fn of_card(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<CardId>,
) -> Result<Response, Error> {
    let (name, files) = api.catalog.read(|catalog| {
        let card = catalog.card(id).ok_or_else(|| Error::card_not_found(id))?;
        let on_card = |path: &str, size_bytes, content| File {
            card: Some((id, card.name.clone())),
            path: path.to_owned(),
            size_bytes,
            modified_at: card.created_at,
            content,
        };
        let kept = catalog.files_of_card(id);
        let mut files: Vec<_> = kept
            .map(|(path, video)| on_card(path, video.size_bytes, Content::Original(video.id)))
            .collect();
        files.extend((card.empty.iter()).map(|path| on_card(path, 0, Content::Text(Bytes::new()))));
        Ok::<_, Error>((card.name.clone(), files))
    })?;
    let (mut files, missing) = available(&api, files).await?;
    files.sort_by(|one, other| one.path.cmp(&other.path));
    answer(&api, caller, &name, files, &missing).await
}

/// Separates the files that can be read from the originals that can't, which are
/// returned with their paths. Fails if that leaves no file.
async fn available(api: &Api, all: Vec<File>) -> Result<(Vec<File>, Vec<(String, Error)>), Error> {
    let checks = stream::iter(all).map(|file| check(api, file));
    let checked: Vec<_> = checks.buffered(PARALLEL).collect().await;
    let (mut files, mut missing) = (Vec::new(), Vec::new());
    for (file, error) in checked {
        match error {
            None => files.push(file),
            Some(error) if error.is_original_unavailable() => missing.push((file.path, error)),
            Some(error) => return Err(error),
        }
    }
    if files.is_empty() && !missing.is_empty() {
        let (_, error) = missing.remove(0);
        let others = missing
            .iter()
            .take(NAMED_MAX)
            .map(|(path, _)| format!("{path:?}"));
        let others = others.collect::<Vec<_>>().join(", ");
        return Err(match missing.len() {
            0 => error,
            count => error.followed_by(&format!(
                "The other files ({count}) are unavailable too, including {others}."
            )),
        });
    }
    Ok((files, missing))
}

/// Returns the file with the reason why it can't be read, if it is such an original.
async fn check(api: &Api, file: File) -> (File, Option<Error>) {
    let error = match file.content {
        // This finds known damage too. The stream reads nothing until it is polled.
        Content::Original(_) => file.content.open(api, file.size_bytes).await.err(),
        Content::Text(_) | Content::Proxy(_) => None,
    };
    (file, error)
}

fn missing_list(missing: &[(String, Error)], now: Timestamp) -> Option<File> {
    let mut text = "These files could not be included in the archive.\n".to_owned();
    for (path, error) in missing {
        text.extend(["\n", path.as_str(), "\n    ", error.detail(), "\n"]);
    }
    (!missing.is_empty()).then(|| File {
        card: None,
        path: MISSING_LIST.to_owned(),
        size_bytes: text.len() as u64,
        modified_at: now,
        content: Content::Text(text.into()),
    })
}

/// A file to include in an archive.
#[derive(Debug)]
struct File {
    /// The id and name of the file's card, if it is on one.
    card: Option<(CardId, String)>,
    /// The path on the card, or the file name if there is no card.
    path: String,
    size_bytes: u64,
    modified_at: Timestamp,
    content: Content,
}

#[derive(Debug, Clone)]
enum Content {
    Text(Bytes),
    Original(VideoId),
    /// Key of an edit proxy in the origin.
    Proxy(String),
}

impl File {
    /// Finds the file of a video, if there is one.
    async fn of_video(api: &Api, id: VideoId, media: MediaFiles) -> Result<Option<Self>, Error> {
        let (mut file, is_whole, proxy) = api.catalog.read(|catalog| {
            let video = catalog
                .video(id)
                .ok_or_else(|| Error::video_not_found(id))?;
            let place = video.slots.first();
            let card = place.and_then(|place| catalog.card(place.card));
            let path = match place {
                Some(place) if card.is_some() => place.path.as_str(),
                _ => &video.filename,
            };
            let file = Self {
                card: card.map(|card| (card.id, card.name.clone())),
                path: path.to_owned(),
                size_bytes: video.size_bytes,
                modified_at: video.created_at,
                content: Content::Original(id),
            };
            let proxy = newest_proxy(catalog, id).map(|proxy| proxy.id);
            Ok::<_, Error>((file, video.blob.is_some(), proxy))
        })?;
        match media {
            MediaFiles::Originals if is_whole => {}
            MediaFiles::Originals => return Ok(None),
            MediaFiles::Proxies => {
                let Some(proxy) = proxy else { return Ok(None) };
                let made = proxy::RenderedProxy::of(api, proxy).await?;
                file.size_bytes = made.proxy.object.size_bytes;
                file.path = view::proxy_name(&file.path);
                let key = names::key(made.video, made.generation, &made.proxy.object.name);
                file.content = Content::Proxy(key);
            }
        }
        Ok(Some(file))
    }
}

impl Content {
    async fn open(
        &self,
        api: &Api,
        size_bytes: u64,
    ) -> Result<BoxStream<'static, io::Result<Bytes>>, Error> {
        match self {
            Self::Text(text) => Ok(stream::iter([Ok(text.clone())]).boxed()),
            Self::Original(id) => original::find(api, *id).await?.bytes(0..size_bytes).await,
            Self::Proxy(key) => {
                let reading = api.edge.origin().open_object(key, None).await?;
                Ok(reading.stream.map_err(io::Error::other).boxed())
            }
        }
    }
}

async fn answer(
    api: &Api,
    caller: Caller,
    name: &str,
    mut files: Vec<File>,
    missing: &[(String, Error)],
) -> Result<Response, Error> {
    files.extend(missing_list(missing, api.catalog.time_of_day()));
    if caller.by().is_some() {
        let originals = files.iter().filter_map(|file| match file.content {
            Content::Original(video) => Some(AuditCommand::Original { video }),
            Content::Text(_) | Content::Proxy(_) => None,
        });
        let originals: Vec<AuditCommand> = originals.collect();
        let noted = stream::iter(originals).map(|note| audit_log::record(api, caller, note));
        let noted = noted.buffer_unordered(PARALLEL);
        noted.try_collect::<()>().await?;
    }
    let paths = paths(files.iter().map(|file| RequestedPath {
        card: (file.card.as_ref()).map(|(id, name)| (*id, name.as_str())),
        path: &file.path,
    }));
    let (entries, contents): (Vec<Entry>, Vec<Content>) = (files.into_iter().zip(paths))
        .map(|(file, path)| {
            let path = match file.content {
                Content::Proxy(_) => format!("{PROXIES}/{path}"),
                Content::Text(_) | Content::Original(_) => path,
            };
            let entry = Entry {
                path,
                size_bytes: file.size_bytes,
                modified_at: file.modified_at,
            };
            (entry, file.content)
        })
        .unzip();
    let disposition = original::attachment(&format!("{}.zip", portable_name(name)));
    let disposition = HeaderValue::from_str(&disposition).expect("both names are visible ASCII");
    let headers = [
        (
            header::CONTENT_TYPE,
            HeaderValue::from_static("application/zip"),
        ),
        (header::CONTENT_DISPOSITION, disposition),
        (
            header::CONTENT_LENGTH,
            HeaderValue::from(zip::size_bytes(&entries)),
        ),
        (
            header::CACHE_CONTROL,
            HeaderValue::from_static("private, no-store"),
        ),
    ];
    let body = Body::from_stream(written(api.clone(), entries, contents));
    let mut response = (headers, body).into_response();
    if !missing.is_empty() {
        let count = HeaderValue::from(missing.len());
        response.headers_mut().insert(MISSING_FILES_HEADER, count);
    }
    Ok(response)
}

/// Writes the archive, reading only as fast as the client takes it.
fn written(
    api: Api,
    entries: Vec<Entry>,
    contents: Vec<Content>,
) -> impl Stream<Item = io::Result<Bytes>> {
    async_stream::try_stream! {
        let mut checksums = Vec::with_capacity(entries.len());
        for (entry, content) in entries.iter().zip(contents) {
            yield Bytes::from(entry.header());
            let mut bytes = content.open(&api, entry.size_bytes).await.map_err(|error| io::Error::other(format!("{error:?}")))?;
            let mut checksum = crc32fast::Hasher::new();
            while let Some(part) = bytes.next().await {
                let part = part?;
                checksum.update(&part);
                yield part;
            }
            let checksum = checksum.finalize();
            yield Bytes::from(entry.trailer(checksum));
            checksums.push(checksum);
        }
        yield Bytes::from(zip::directory(&entries, &checksums));
    }
}
