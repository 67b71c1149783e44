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
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::playback::DeliveryCommand;
use catalog::render::generation::{Generation, Stage};
use coordinator::raft::idempotency::side_step;
use futures::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use media::hls::{manifest, names};
use node_storage::edge;
use node_storage::origin::key_of;
use protocol::id::{BlobHash, GenerationId, VideoId};
use protocol::job::Unit;
use protocol::media::FrameRange;
use protocol::media::manifest::Object;
use protocol::media::pull::{Layout, Part};
use protocol::sequence::list::Frame;
use tracing::{debug, warn};

use crate::access::permissions::Access;
use crate::error::Error;
use crate::library::original;
use crate::library::sequence::frames::Frames;
use crate::playback::hls;
use crate::server::extract::Id;
use crate::server::immutable::{self, Answer, Meta};
use crate::state::Api;

pub(super) type ByteStream = BoxStream<'static, io::Result<Bytes>>;

/// Download a pulled movie
///
/// Take the URL from the `downloads` of a pull. Like an original, the file needs the permission to
/// download originals, and its download is recorded in the audit log.
#[utoipa::path(get, path = "/api/v1/pulls/files/{id}", tag = "clips", operation_id = "download_pulled_file",
    params(("id" = String, Path), ("range" = Option<String>, Header, description = "A single byte range")),
    responses(
        (status = 200, content_type = "application/octet-stream"),
        (status = 206, content_type = "application/octet-stream"),
        (status = 404, body = Problem, description = "The file has expired or was lost, or its original has changed"),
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
    let movie = movie.ok_or_else(Error::pulled_file_not_found)?;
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
    pub(super) lost_metadata: Vec<String>,
    /// The bytes that the worker stored, and their key in the origin.
    stored: Object,
    key: String,
    /// `None` if the stored bytes are the whole file.
    layout: Option<Layout>,
}

impl PulledMovie {
    /// Returns `None` if the file's manifest is missing from the origin, or damaged.
    pub(super) async fn of(api: &Api, generation: &Generation) -> Result<Option<Self>, Error> {
        let key = key_of(generation, &names::unit_manifest(Unit::Subclip));
        let bytes = match hls::whole(api, &key, manifest::BYTES_MAX).await {
            Err(error) if error.code() == "object_not_found" => return Ok(None),
            read => read?,
        };
        let Ok(manifest) = manifest::parse(Unit::Subclip, &bytes) else {
            return Ok(None);
        };

        let movie = manifest.subclip.zip(manifest.frames);
        let movie = movie.map(|(stored, frames)| Self {
            id: generation.id,
            video: generation.video,
            frames,
            lost_metadata: manifest.lost_metadata,
            key: key_of(generation, &stored.name),
            stored,
            layout: manifest.layout,
        });
        Ok(movie.filter(|movie| {
            let layout = movie.layout.as_ref();
            layout.is_none_or(|it| it.fits(movie.stored.size_bytes, u64::MAX))
        }))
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
            Some(range) => self.stored_bytes(api, range).await?,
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

    /// Streams `range` of the stored object, and discards the file if that is missing or damaged.
    /// Only the whole object can be verified.
    async fn stored_bytes(&self, api: &Api, range: Range<u64>) -> Result<ByteStream, Error> {
        let hash = (range == (0..self.stored.size_bytes)).then_some(self.stored.blake3);
        let bytes = match api.edge.stream(&self.key, range.clone()).await {
            Err(edge::Error::NotFound) => {
                discard(api, self.id).await;
                return Err(Error::pulled_file_not_found());
            }
            opened => verified(opened?, range.end - range.start, hash),
        };

        let (api, id) = (api.clone(), self.id);
        let bytes = bytes.or_else(move |error| {
            let api = api.clone();
            async move {
                if error.kind() == io::ErrorKind::InvalidData {
                    discard(&api, id).await;
                }
                Err(error)
            }
        });
        Ok(bytes.boxed())
    }
}

/// Retires a lost file, so that a pull renders it again.
pub(super) async fn discard(api: &Api, generation: GenerationId) {
    let command = Command::Delivery(DeliveryCommand::LoseGeneration { generation });
    match side_step(api.catalog.propose(Caller::Node, command)).await {
        Ok(_) => warn!(%generation, "a pulled file is missing from the origin, or damaged"),
        // The next request finds the loss again.
        Err(error) => debug!(%generation, %error, "cannot retire a pulled file"),
    }
}

/// Passes `bytes` on, but fails with `InvalidData` if they have another size or hash. It then
/// withholds the last part, so that no client takes the file for complete.
pub(super) fn verified(
    mut bytes: ByteStream,
    size_bytes: u64,
    hash: Option<BlobHash>,
) -> ByteStream {
    let damaged = || io::Error::new(io::ErrorKind::InvalidData, "the file is damaged");
    let verified = async_stream::try_stream! {
        let (mut hasher, mut left) = (blake3::Hasher::new(), size_bytes);
        while let Some(part) = bytes.try_next().await? {
            left = left.checked_sub(part.len() as u64).ok_or_else(damaged)?;
            if let Some(hash) = hash {
                hasher.update(&part);
                if left == 0 && hash != BlobHash::from(hasher.finalize()) {
                    Err(damaged())?;
                }
            }
            yield part;
        }
        if left > 0 {
            Err(damaged())?;
        }
    };
    verified.boxed()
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
