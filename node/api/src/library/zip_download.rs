//! Streams many files as one ZIP archive.
//!
//! Serves `/api/v1/archive` and `/api/v1/cards/{id}/archive`.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;

use api_types::library::video::{ArchiveSummary, MISSING_FILES_HEADER, MissingFile};
use api_types::problem::Problem;
use axum::extract::State;
use axum::http::HeaderValue;
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use catalog::Catalog;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::library::video::Status;
use catalog::upload::card::Card;
use futures::future::BoxFuture;
use futures::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use media::archive::paths::{RequestedPath, paths};
use media::archive::zip::Entry;
use node_base::runtime::blocking;
use protocol::id::{CardId, VideoId};
use protocol::name::{folded, is_in_folder, portable, portable_name};
use protocol::sequence::list::Frame;
use protocol::time::Timestamp;
use serde::Deserialize;

use super::sequence::frames::Frames;
use super::{original, zip_stream};
use crate::access::permissions::Access;
use crate::editing::export::model::{MediaFiles, newest_proxy};
use crate::editing::export::paths::{Link, separate};
use crate::editing::export::zip_paths::ZipPaths;
use crate::editing::proxy;
use crate::error::Error;
use crate::server::extract::{Form, Id, Json, Query};
use crate::state::Api;
use crate::upload::card_frames::FrameChoice;
use crate::view;

/// Maximum size of the list of videos in bytes: about 200 000 ids.
pub(crate) const LIST_MAX_BYTES: usize = 8 << 20;

/// Number of files that are looked up concurrently.
const PARALLEL: usize = 32;

/// Top-level folder of edit proxies. A proxy can have the same name as its original, which it would
/// replace when the archive is extracted beside the card. `Proxy` folders beside the originals are no
/// safer, because cameras record their own proxies there.
const PROXIES: &str = "Proxies";

/// The file in an archive that lists the files that it lacks.
const MISSING_LIST: &str = "MISSING FILES.txt";

/// Maximum number of further files that an error names.
const NAMED_MAX: usize = 20;

#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = WantedArchive)]
pub(crate) struct ArchiveForm {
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

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct LayoutQuery {
    /// Put different files with the same name into separate folders, so that an NLE doesn't link to
    /// the wrong one. This is the default; with `false`, they are numbered instead.
    #[param(nullable = false)]
    separate_names: Option<bool>,
}

/// Download the files of several videos as a ZIP archive
///
/// Files from a camera card are placed in a folder named after the card, under their original
/// paths. The original of a spanned recording includes all of its `parts`, and an image sequence is
/// a folder of frames.
/// Files that are unfinished or can't be read are listed in `MISSING FILES.txt`, and the header
/// `Reelmesh-Missing-Files` has their number. Stills and audio files need no proxy.
#[utoipa::path(post, path = "/api/v1/archive", tag = "videos", params(LayoutQuery),
    request_body(content = ArchiveForm, content_type = "application/x-www-form-urlencoded"),
    responses(
        (status = 200, body = ArchiveSummary, description = "With `summary`; otherwise the archive (`application/zip`)"),
        (status = 404, body = Problem),
        (status = 409, body = Problem, description = "None of the videos has the requested file"),
        (status = 422, body = Problem)))]
pub(crate) async fn of_videos(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Query(layout): Query<LayoutQuery>,
    Form(form): Form<ArchiveForm>,
) -> Result<Response, Error> {
    let parse = |text: &str| {
        text.parse::<VideoId>().map_err(|error| {
            Error::bad_query(format!("The `videos` parameter is invalid: {error}."))
        })
    };
    let ids: Vec<VideoId> = form
        .videos
        .split(',')
        .map(parse)
        .collect::<Result<_, _>>()?;
    let act = match form.media {
        MediaFiles::Originals => Permission::DownloadOriginal,
        MediaFiles::Proxies => Permission::DownloadFile,
    };
    api.catalog.read(|catalog| {
        let mut ids = ids.iter();
        ids.try_for_each(|id| access.check(catalog, act, *id))
    })?;
    let parts = match form.media {
        MediaFiles::Originals => api.catalog.read(|catalog| parts_of(catalog, &access, &ids)),
        MediaFiles::Proxies => BTreeSet::new(),
    };
    let ids: Vec<VideoId> = ids.into_iter().chain(parts.iter().copied()).collect();
    let files = stream::iter(ids.clone()).map(|id| File::of_video(&api, id, form.media));
    let mut files: Vec<Option<File>> = files.buffered(PARALLEL).try_collect().await?;
    let unfinished = api
        .catalog
        .read(|catalog| unfinished(catalog, form.media, &ids, &files));
    if layout.separate_names.unwrap_or(true) && !form.summary {
        let catalog = api.catalog.read(Catalog::clone);
        files = blocking(move || with_separate_names(&catalog, &access, &ids, files)).await;
    }
    let (files, mut missing) = available(&api, files.into_iter().flatten().collect()).await?;
    if files.is_empty() {
        return Err(Error::no_files(match form.media {
            MediaFiles::Originals => "None of these videos has finished uploading.",
            MediaFiles::Proxies => "None of these videos has a finished edit proxy.",
        }));
    }

    let unavailable = missing.iter().map(|(path, _)| path.clone()).collect();
    missing.extend(unfinished);
    if form.summary {
        let missing = missing.into_iter().map(|(name, error)| MissingFile {
            name,
            reason: error.detail().to_owned(),
        });
        let is_part =
            |file: &&File| matches!(file.content, Content::Original(id) if parts.contains(&id));
        let parts = files.iter().filter(is_part).count();
        return Ok(Json(ArchiveSummary {
            files: (files.len() - parts) as u64,
            parts: parts as u64,
            size_bytes: files.iter().map(|file| file.size_bytes).sum(),
            unavailable,
            missing: missing.collect(),
        })
        .into_response());
    }
    let name = form.name.as_deref().unwrap_or("videos");
    answer(&api, caller, name, files, &missing).await
}

/// Download a ZIP archive, without a summary
///
/// The same as `POST /api/v1/archive` without `summary`. Use it in generated clients, which expect
/// one type of response for each operation.
#[utoipa::path(post, path = "/api/v1/archive.zip", tag = "videos", params(LayoutQuery),
    request_body(content = ArchiveForm, content_type = "application/x-www-form-urlencoded"),
    responses(
        (status = 200, content_type = "application/zip"),
        (status = 409, body = Problem, description = "None of the videos has the requested file")))]
pub(crate) async fn download_zip(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Query(layout): Query<LayoutQuery>,
    Form(form): Form<ArchiveForm>,
) -> Result<Response, Error> {
    if form.summary {
        return Err(Error::bad_query("For a summary, use POST /api/v1/archive."));
    }
    Box::pin(of_videos(
        State(api),
        caller,
        access,
        Query(layout),
        Form(form),
    ))
    .await
}

/// The names of the videos `ids` that should have an entry in `files` but don't, with the reason.
fn unfinished(
    catalog: &Catalog,
    media: MediaFiles,
    ids: &[VideoId],
    files: &[Option<File>],
) -> Vec<(String, Error)> {
    let without_file = ids.iter().zip(files).filter(|(_, file)| file.is_none());
    let videos = without_file.filter_map(|(id, _)| catalog.video(*id));

    videos
        .filter_map(|video| {
            let probe = video.probe.as_deref();
            let is_footage = video.status != Status::Kept
                && probe.is_none_or(|it| !it.is_still() && !it.is_audio());
            let reason = match media {
                MediaFiles::Originals => "Its upload has not finished.",
                MediaFiles::Proxies if is_footage => "It has no finished edit proxy.",
                MediaFiles::Proxies => return None,
            };
            Some((video.filename.clone(), Error::no_files(reason)))
        })
        .collect()
}

/// Moves different files with the same path into folders. `files` has an entry for each of `ids`.
fn with_separate_names(
    catalog: &Catalog,
    access: &Access,
    ids: &[VideoId],
    mut files: Vec<Option<File>>,
) -> Vec<Option<File>> {
    let mut movable: Vec<&mut File> = Vec::new();
    let mut links = Vec::new();
    for (id, file) in ids.iter().zip(&mut files) {
        let (Some(video), Some(file)) = (catalog.video(*id), file.as_mut()) else {
            continue;
        };
        let is_proxy = matches!(file.content, Content::Proxy(_));
        let path = match &file.card {
            None => file.path.clone(),
            Some((_, card)) if is_proxy => format!("{card}/{}", file.path),
            // An NLE needs a card's structure to join spanned recordings.
            Some(_) => continue,
        };

        let name = file.path.rsplit('/').next().unwrap_or_default();
        links.push((Link::new(catalog, video, name, is_proxy), path));
        movable.push(file);
    }

    let has_proxies = movable
        .iter()
        .any(|file| matches!(file.content, Content::Proxy(_)));
    let zip = if has_proxies {
        ZipPaths::of(catalog, &access.0, links.iter().map(|(link, _)| link))
    } else {
        ZipPaths::default()
    };
    for (index, path) in separate(&links, &zip) {
        movable[index].card = None;
        movable[index].path = path;
    }

    separate_cards(&mut files);
    files
}

/// Moves cards that have the same name and a common path into folders named after their IDs. None
/// keeps the shared name, because an export of the other would link to its files.
fn separate_cards(files: &mut [Option<File>]) {
    let mut cards_by_path: BTreeMap<String, BTreeSet<CardId>> = BTreeMap::new();
    for file in files.iter().flatten() {
        if let Some((id, name)) = &file.card {
            let path = folded(&portable(&format!("{name}/{}", file.path)));
            cards_by_path.entry(path).or_default().insert(*id);
        }
    }
    let shared = cards_by_path.into_values().filter(|cards| cards.len() > 1);
    let shared: BTreeSet<CardId> = shared.flatten().collect();

    for file in files.iter_mut().flatten() {
        if let Some((id, name)) = file.card.take_if(|(id, _)| shared.contains(id)) {
            file.path = format!("{id}/{name}/{}", file.path);
        }
    }
}

/// The further files of the videos `ids` that the caller can download and hasn't listed.
fn parts_of(catalog: &Catalog, access: &Access, ids: &[VideoId]) -> BTreeSet<VideoId> {
    let videos = ids.iter().filter_map(|id| catalog.video(*id));
    let mut parts: BTreeSet<VideoId> = videos
        .flat_map(|video| video.span().parts.iter().copied())
        .filter(|id| {
            access
                .check(catalog, Permission::DownloadOriginal, *id)
                .is_ok()
        })
        .collect();
    for id in ids {
        parts.remove(id);
    }
    parts
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct CardQuery {
    /// Only the files in this folder of the card and in its subfolders, such as `Day 1/Interviews`.
    folder: Option<String>,
}

/// Download all files of a card as a ZIP archive
///
/// The files are placed in a folder named after the card, under their original paths, with the
/// frames of its image sequences. Files of the uploaded folder that are missing, can't be read or are
/// in projects that you can't see are listed in `MISSING FILES.txt`, and the header
/// `Reelmesh-Missing-Files` has the number of its entries.
#[utoipa::path(get, path = "/api/v1/cards/{id}/archive", tag = "cards",
    params(("id" = CardId, Path), CardQuery),
    responses((status = 200, content_type = "application/zip"), (status = 404, body = Problem)))]
pub(crate) async fn of_card(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<CardId>,
    Query(query): Query<CardQuery>,
) -> Result<Response, Error> {
    let catalog = api.catalog.read(Catalog::clone);
    let card = catalog.card(id).ok_or_else(|| Error::card_not_found(id))?;
    let choice = Box::pin(FrameChoice::of(&api, &catalog, &access.0, card)).await;
    let mut name = card.name.clone();
    let mut files = files_of_card(&catalog, &access, card);
    let mut absent = view::missing_files(&catalog, &access.0, card);
    files.retain(|file| !choice.superseded_files.contains(&file.path));

    if let Some(folder) = &query.folder {
        files.retain(|file| is_in_folder(&file.path, folder));
        absent.retain(|file| {
            file.path
                .as_ref()
                .is_none_or(|path| is_in_folder(path, folder))
        });
        if files.is_empty() {
            let detail = format!("The card has no folder {folder:?}.");
            return Err(Error::no_files(&detail));
        }
        let parts = folder.split('/').filter(|part| !part.is_empty());
        name.extend(parts.flat_map(|part| [" - ", part]));
    }
    let (mut files, mut missing) = available(&api, files).await?;
    for file in &mut files {
        if let Content::Sequence(id, Some(frames)) = &mut file.content
            && let Some(superseded) = choice.superseded_frames.get(id)
        {
            let frames = &mut Arc::make_mut(&mut frames.list).frames;
            frames.retain(|frame| !superseded.contains(&frame.number));
        }
    }
    for file in absent {
        let path = file.path.unwrap_or_else(|| name.clone());
        missing.push((path, Error::no_files(&file.reason)));
    }
    files.sort_by(|one, other| one.path.cmp(&other.path));
    answer(&api, caller, &name, files, &missing).await
}

/// The files, empty folders and shots of a card that the caller can see.
fn files_of_card(catalog: &Catalog, access: &Access, card: &Card) -> Vec<File> {
    let on_card = |path: &str, size_bytes, content| File {
        card: Some((card.id, card.name.clone())),
        path: path.to_owned(),
        size_bytes,
        modified_at: card.created_at,
        content,
    };

    let mut files: Vec<_> = catalog
        .files_of_card(card.id)
        .filter(|(_, video)| access.0.sees(video.project))
        .map(|(path, video)| on_card(path, video.size_bytes, Content::Original(video.id)))
        .collect();
    for path in &card.empty {
        files.push(on_card(path, 0, Content::Text(Bytes::new())));
    }
    for path in catalog.empty_folders(card.id) {
        files.push(on_card(path, 0, Content::Folder));
    }
    for shot in view::shots(catalog, &access.0, card.id) {
        files.push(on_card(&shot.path, 0, Content::Sequence(shot.video, None)));
    }
    files
}

/// Responds with the frames of an image sequence. The caller records the download.
pub(super) async fn of_sequence(api: &Api, id: VideoId) -> Result<Response, Error> {
    let file = File::of_video(api, id, MediaFiles::Originals).await?;
    let file = file.ok_or_else(|| Error::original_not_found(id))?;
    let name = file.path.clone();
    let (files, _) = available(api, vec![file]).await?;
    Ok(archive(api, &name, files).await)
}

/// Separates the files that can be read from those that can't, which are
/// returned with their paths. Fails if that leaves no file.
async fn available(api: &Api, all: Vec<File>) -> Result<(Vec<File>, Vec<(String, Error)>), Error> {
    let checks = stream::iter(all).map(|file| check(api, file));
    let checked: Vec<_> = checks.buffered(PARALLEL).collect().await;
    let (mut files, mut missing) = (Vec::new(), Vec::new());
    for (file, error) in checked {
        match error {
            None => files.push(file),
            Some(error)
                if error.is_original_unavailable() || matches!(file.content, Content::Proxy(_)) =>
            {
                missing.push((file.path, error));
            }
            Some(error) => return Err(error),
        }
    }
    let is_folder = |file: &File| matches!(file.content, Content::Folder);
    if files.iter().all(is_folder) && !missing.is_empty() {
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

/// Returns the file with the reason why it can't be read, if there is one.
async fn check(api: &Api, mut file: File) -> (File, Option<Error>) {
    let error = match file.content {
        Content::Sequence(id, _) => match readable_frames(api, id).await {
            Ok(frames) => {
                file.size_bytes = frames.list.size_bytes();
                file.content = Content::Sequence(id, Some(frames));
                None
            }
            Err(error) => Some(error),
        },
        // This finds known damage too. The stream reads nothing until it is polled.
        Content::Original(_) => file.content.open(api, file.size_bytes, None).await.err(),
        // A disconnected site has only some proxies, and the others must not break the download.
        Content::Proxy(ref key) if api.catalog.is_disconnected() => {
            let last_byte = file.size_bytes.saturating_sub(1)..file.size_bytes;
            let is_here = match key {
                Some(key) => api.edge.stream(key, last_byte).await.is_ok(),
                None => false,
            };
            (!is_here).then(Error::proxy_at_other_site)
        }
        Content::Proxy(None) => Some(Error::proxy_at_other_site()),
        Content::Folder | Content::Text(_) | Content::Proxy(_) => None,
    };
    (file, error)
}

/// Loads the frame list of a sequence, and checks that its first file can be read.
async fn readable_frames(api: &Api, id: VideoId) -> Result<Frames, Error> {
    let frames = Frames::readable(api, id).await?;
    let first = frames.files().next().copied().ok_or_else(|| {
        let name = &frames.list.pattern;
        Error::original_away(format!(
            "The files of \"{name}\" are missing from their external storage."
        ))
    })?;
    frames.read(&first).await?;
    Ok(frames)
}

fn missing_list(missing: &[(String, Error)], now: Timestamp) -> Option<File> {
    let mut text = "These files could not be included in the ZIP file.\n".to_owned();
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
    /// An empty folder of a card.
    Folder,
    Text(Bytes),
    Original(VideoId),
    /// A folder of frames, which [`check`] loads.
    Sequence(VideoId, Option<Frames>),
    /// Key of an edit proxy in the origin; `None` if a disconnected node can't read its manifest.
    Proxy(Option<String>),
}

impl File {
    /// The entries of a file whose path is final. A sequence has one for each frame.
    fn entries(&self) -> Box<dyn Iterator<Item = (Entry, Option<Frame>)> + Send + '_> {
        let entry = move |path: String, size_bytes: u64| Entry {
            path,
            size_bytes,
            modified_at: self.modified_at,
        };
        let Content::Sequence(_, Some(frames)) = &self.content else {
            let only = entry(self.path.clone(), self.size_bytes);
            return Box::new(std::iter::once((only, None)));
        };
        // On a card, the path ends in the pattern, and several shots can share its folder.
        let folder = match self.path.rsplit_once('/') {
            Some((folder, _)) if self.card.is_some() => folder,
            _ => self.path.as_str(),
        };
        Box::new(frames.files().map(move |frame| {
            let name = portable_name(&frames.list.pattern.filename(frame.number));
            let path = format!("{folder}/{name}");
            (entry(path, frame.size_bytes), Some(*frame))
        }))
    }

    /// Finds the file of a video, if there is one.
    async fn of_video(api: &Api, id: VideoId, media: MediaFiles) -> Result<Option<Self>, Error> {
        let (mut file, is_whole, proxy) = api.catalog.read(|catalog| {
            let video = catalog
                .video(id)
                .ok_or_else(|| Error::video_not_found(id))?;
            let slot = video.slots.first();
            let card = slot.and_then(|slot| catalog.card(slot.card));
            let is_folder = video.sequence().is_some() && media == MediaFiles::Originals;
            let path = match slot {
                Some(slot) if card.is_some() => slot.path.clone(),
                _ if is_folder => portable_name(&video.stem()),
                _ => video.plain_filename(),
            };
            let file = Self {
                card: card.map(|card| (card.id, card.name.clone())),
                path,
                size_bytes: video.media_bytes(),
                modified_at: video.created_at,
                content: if is_folder {
                    Content::Sequence(id, None)
                } else {
                    Content::Original(id)
                },
            };
            let proxy = newest_proxy(catalog, id).map(|proxy| proxy.id);
            Ok::<_, Error>((file, video.blob.is_some(), proxy))
        })?;
        match media {
            MediaFiles::Originals if is_whole => {}
            MediaFiles::Originals => return Ok(None),
            MediaFiles::Proxies => {
                let Some(proxy) = proxy else { return Ok(None) };
                file.path = view::proxy_name(&file.path);
                (file.size_bytes, file.content) = match proxy::RenderedProxy::of(api, proxy).await {
                    Ok(made) => (made.proxy.object.size_bytes, Content::Proxy(Some(made.key))),
                    Err(_) if api.catalog.is_disconnected() => (0, Content::Proxy(None)),
                    Err(error) => return Err(error),
                };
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
        frame: Option<Frame>,
    ) -> Result<BoxStream<'static, io::Result<Bytes>>, Error> {
        match self {
            Self::Sequence(id, frames) => {
                let found = frames.as_ref().zip(frame);
                let (frames, frame) = found.ok_or_else(|| Error::original_not_found(*id))?;
                Ok(stream::iter([Ok(frames.read(&frame).await?)]).boxed())
            }
            Self::Folder => Ok(stream::empty().boxed()),
            Self::Text(text) => Ok(stream::iter([Ok(text.clone())]).boxed()),
            Self::Original(id) => original::find(api, *id).await?.bytes(0..size_bytes).await,
            Self::Proxy(Some(key)) => Ok(api.edge.stream(key, 0..size_bytes).await?),
            Self::Proxy(None) => Err(Error::proxy_at_other_site()),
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
    let originals = files.iter().filter_map(|file| match file.content {
        Content::Original(video) | Content::Sequence(video, _) => Some(video),
        Content::Folder | Content::Text(_) | Content::Proxy(_) => None,
    });
    original::record_downloads(api, caller, originals.collect::<Vec<_>>()).await?;
    let mut response = archive(api, name, files).await;
    if !missing.is_empty() {
        let count = HeaderValue::from(missing.len());
        response.headers_mut().insert(MISSING_FILES_HEADER, count);
    }
    Ok(response)
}

async fn archive(api: &Api, name: &str, mut files: Vec<File>) -> Response {
    let paths = paths(files.iter().map(|file| RequestedPath {
        card: file.card.as_ref().map(|(id, name)| (*id, name.as_str())),
        path: &file.path,
    }));
    for (file, path) in files.iter_mut().zip(paths) {
        file.path = match file.content {
            Content::Folder => format!("{path}/"),
            Content::Proxy(_) => format!("{PROXIES}/{path}"),
            Content::Text(_) | Content::Original(_) | Content::Sequence(..) => path,
        };
    }
    let api = api.clone();
    zip_stream::respond(name, Archive { api, files }).await
}

struct Archive {
    api: Api,
    files: Vec<File>,
}

impl zip_stream::Contents for Archive {
    /// The position of a file, and the frame if it is a sequence.
    type Item = (usize, Option<Frame>);

    fn entries(&self) -> Box<dyn Iterator<Item = (Entry, Self::Item)> + Send + '_> {
        Box::new(self.files.iter().enumerate().flat_map(|(index, file)| {
            let entries = file.entries();
            entries.map(move |(entry, frame)| (entry, (index, frame)))
        }))
    }

    fn open(
        &self,
        entry: &Entry,
        (index, frame): Self::Item,
    ) -> BoxFuture<'_, Result<BoxStream<'static, io::Result<Bytes>>, Error>> {
        let content = &self.files[index].content;
        Box::pin(content.open(&self.api, entry.size_bytes, frame))
    }
}
