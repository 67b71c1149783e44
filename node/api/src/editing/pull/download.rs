//! Serves `/api/v1/pulls/files/{id}`: a pulled movie, put together while it is downloaded.

use std::io;
use std::ops::Range;
use std::sync::Arc;

use api_types::problem::Problem;
use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::Response;
use bytes::Bytes;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::render::generation::{Generation, Stage};
use futures::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use media::hls::{manifest, names};
use node_storage::origin::key_of;
use protocol::id::{BlobHash, GenerationId, VideoId};
use protocol::job::Unit;
use protocol::media::FrameRange;
use protocol::media::manifest::Object;
use protocol::media::pull::{Layout, Part};
use protocol::sequence::list::Frame;

use crate::access::permissions::Access;
use crate::error::Error;
use crate::library::original;
use crate::library::sequence::frames::Frames;
use crate::playback::hls;
use crate::server::extract::Id;
use crate::server::immutable::{self, Answer, Meta};
use crate::state::Api;

type ByteStream = BoxStream<'static, io::Result<Bytes>>;

/// Download a pulled movie
///
/// Take the URL from the `downloads` of a pull. Like an original, the file needs the permission to
/// download originals, and its download is recorded in the audit log.
#[utoipa::path(get, path = "/api/v1/pulls/files/{id}", tag = "clips", operation_id = "download_pulled_file",
    params(("id" = String, Path), ("range" = Option<String>, Header, description = "A single byte range")),
    responses(
        (status = 200, content_type = "application/octet-stream"),
        (status = 206, content_type = "application/octet-stream"),
        (status = 404, body = Problem, description = "The file has expired, or its original has changed"),
        (status = 409, body = Problem, description = "The original is only in a cold archive"),
        (status = 416, body = Problem)))]
pub(crate) async fn download(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<GenerationId>,
    headers: HeaderMap,
) -> Result<Response, Error> {
    let (generation, stem) = api.catalog.read(|catalog| {
        let found = catalog.current_pulled_file(id).and_then(|generation| {
            let video = catalog.video(generation.video)?;
            let is_there = generation.stage == Stage::Published && access.0.sees(video.project);
            is_there.then(|| (Arc::clone(generation), video.stem()))
        });
        let (generation, stem) = found.ok_or_else(Error::pulled_file_not_found)?;
        access.check(catalog, Permission::DownloadOriginal, generation.video)?;
        Ok::<_, Error>((generation, stem))
    })?;
    let movie = PulledMovie::of(&api, &generation).await?;
    api.transient.uses.add([movie.video]);

    let meta = Meta {
        size_bytes: movie.size_bytes(),
        content_type: "application/octet-stream",
        cache_control: "private, no-cache",
        etag: &format!("\"{}\"", movie.blake3()),
    };
    let mut response = match immutable::answer(&headers, &meta) {
        Answer::Ready(response) => return Ok(response),
        Answer::Body(mut response, range) => {
            *response.body_mut() = Body::from_stream(movie.bytes(&api, range).await?);
            response
        }
    };
    let name = original::attachment(&format!("{stem}.{}", movie.extension()));
    let name = HeaderValue::from_str(&name).expect("both names are visible ASCII");
    response
        .headers_mut()
        .insert(header::CONTENT_DISPOSITION, name);

    original::record_download(&api, caller, movie.video, &headers).await?;
    Ok(response)
}

/// Where the bytes of one download come from.
#[derive(Debug, Clone)]
pub(super) enum Supply {
    Movie(Arc<PulledMovie>),
    Original(VideoId),
    Frame(VideoId, Frames, Frame),
}

impl Supply {
    /// The video whose original the download counts as.
    pub(super) fn video(&self) -> VideoId {
        match self {
            Self::Movie(movie) => movie.video,
            Self::Original(video) | Self::Frame(video, ..) => *video,
        }
    }

    pub(super) fn url(&self) -> String {
        match self {
            Self::Movie(movie) => format!("/api/v1/pulls/files/{}", movie.id),
            Self::Original(video) => format!("/api/v1/videos/{video}/original"),
            Self::Frame(video, _, frame) => {
                format!("/api/v1/videos/{video}/frames/{}", frame.number)
            }
        }
    }

    pub(super) async fn open(&self, api: &Api) -> Result<ByteStream, Error> {
        match self {
            Self::Movie(movie) => movie.bytes(api, 0..movie.size_bytes()).await,
            Self::Original(video) => {
                let found = original::find(api, *video).await?;
                found.bytes(0..found.size_bytes).await
            }
            Self::Frame(_, frames, frame) => {
                Ok(stream::iter([Ok(frames.read(frame).await?)]).boxed())
            }
        }
    }
}

/// A published pulled file.
#[derive(Debug)]
pub(super) struct PulledMovie {
    id: GenerationId,
    video: VideoId,
    pub(super) frames: FrameRange,
    /// The bytes that the worker stored, and their key in the origin.
    stored: Object,
    key: String,
    /// `None` if the stored bytes are the whole file.
    layout: Option<Layout>,
}

impl PulledMovie {
    pub(super) async fn of(api: &Api, generation: &Generation) -> Result<Self, Error> {
        let key = key_of(generation, &names::unit_manifest(Unit::Subclip));
        let bytes = hls::whole(api, &key, manifest::BYTES_MAX).await?;
        let manifest = manifest::parse(Unit::Subclip, &bytes)
            .map_err(|error| Error::internal("read the pulled file's manifest", &error))?;

        let (stored, frames) = manifest
            .subclip
            .zip(manifest.frames)
            .ok_or_else(Error::object_not_found)?;
        let layout = manifest.layout;
        if layout
            .as_ref()
            .is_some_and(|it| !it.fits(stored.size_bytes, u64::MAX))
        {
            return Err(Error::object_not_found());
        }
        Ok(Self {
            id: generation.id,
            video: generation.video,
            frames,
            key: key_of(generation, &stored.name),
            stored,
            layout,
        })
    }

    pub(super) fn size_bytes(&self) -> u64 {
        let layout = self.layout.as_ref();
        layout.map_or(self.stored.size_bytes, |layout| layout.size_bytes)
    }

    pub(super) fn blake3(&self) -> BlobHash {
        let layout = self.layout.as_ref();
        layout.map_or(self.stored.blake3, |layout| layout.blake3)
    }

    pub(super) fn extension(&self) -> &str {
        let name = self.stored.name.rsplit_once('.');
        name.map_or("mov", |(_, extension)| extension)
    }

    /// Fails if the file needs its original, and no node can supply that.
    pub(super) async fn check_readable(&self, api: &Api) -> Result<(), Error> {
        if self.layout.is_some() {
            original::find(api, self.video).await?;
        }
        Ok(())
    }

    /// Streams `range` of the file. The origin and the original are each read once, in order.
    async fn bytes(&self, api: &Api, range: Range<u64>) -> Result<ByteStream, Error> {
        let parts = match &self.layout {
            Some(layout) => layout.parts(&range),
            None => vec![Part::Stored(range)],
        };
        let (mut stored, mut extents) = (None::<Range<u64>>, Vec::new());
        for part in &parts {
            match part {
                Part::Stored(run) => stored.get_or_insert_with(|| run.clone()).end = run.end,
                Part::Original(run) => extents.push(run.clone()),
            }
        }

        let stored = match stored {
            Some(range) => api.edge.stream(&self.key, range).await?,
            None => stream::empty().boxed(),
        };
        let original = if extents.is_empty() {
            stream::empty().boxed()
        } else {
            let found = original::find(api, self.video).await?;
            found.extents(extents).await?
        };
        Ok(interleave(parts, stored, original).boxed())
    }
}

/// Takes the bytes of each part from the stream that has them.
fn interleave(
    parts: Vec<Part>,
    stored: ByteStream,
    original: ByteStream,
) -> impl futures::Stream<Item = io::Result<Bytes>> {
    async_stream::try_stream! {
        let (mut stored, mut original) = ((stored, Bytes::new()), (original, Bytes::new()));
        for part in parts {
            let (run, (source, buffered)) = match part {
                Part::Stored(run) => (run, &mut stored),
                Part::Original(run) => (run, &mut original),
            };
            let mut left = run.end - run.start;
            while left > 0 {
                if buffered.is_empty() {
                    let next = source.try_next().await?;
                    *buffered = next.ok_or(io::ErrorKind::UnexpectedEof)?;
                }
                let length = usize::try_from(left).unwrap_or(usize::MAX).min(buffered.len());
                left -= length as u64;
                yield buffered.split_to(length);
            }
        }
    }
}
