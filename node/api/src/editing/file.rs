//! Reads and serves the rendered file of a subclip, a proxy or a pull.

use std::io;
use std::ops::Range;

use api_types::editing::file::OUTDATED_HEADER;
use axum::body::Body;
use axum::http::{HeaderMap, HeaderValue};
use axum::response::Response;
use bytes::Bytes;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::editing::file::Reference;
use catalog::playback::DeliveryCommand;
use catalog::render::generation::Generation;
use container::redact::Redactor;
use coordinator::raft::idempotency::side_step;
use futures::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use media::hls::{manifest, names};
use node_storage::edge;
use node_storage::origin::key_of;
use protocol::id::{BlobHash, GenerationId, ProxyId, VideoId};
use protocol::media::manifest::{Manifest, Object};
use protocol::media::pull::Part;
use protocol::name::fitted;
use tracing::{debug, warn};

use crate::error::Error;
use crate::library::original;
use crate::playback::hls;
use crate::server::immutable::{self, Answer, Meta, REVALIDATE};
use crate::state::Api;
use crate::view::file::{Files, changed_inputs};

pub(crate) type ByteStream = BoxStream<'static, io::Result<Bytes>>;

/// A finished file. A pulled copy is put together from its original while it is read.
#[derive(Debug)]
pub(crate) struct RenderedFile {
    pub(crate) id: GenerationId,
    pub(crate) video: VideoId,
    pub(crate) counts_as_original: bool,
    /// Why the file is outdated; empty if it is current.
    pub(crate) changed_inputs: Vec<String>,
    pub(crate) manifest: Box<Manifest>,
    is_pulled: bool,
    /// The bytes that the worker stored, and their key in the origin.
    stored: Object,
    key: String,
}

/// Who downloads a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Recipient {
    User,
    /// Gets a copy without the camera's metadata and data tracks, which can have a location.
    Guest,
}

impl RenderedFile {
    /// Fails with `object_not_found` if the file's manifest is missing from the origin, or damaged.
    pub(crate) async fn open(api: &Api, generation: &Generation) -> Result<Self, Error> {
        let unit = generation.file_unit();
        let key = key_of(generation, &names::unit_manifest(unit));
        let bytes = hls::whole(api, &key, manifest::BYTES_MAX).await?;
        let manifest = manifest::parse(unit, &bytes).map_err(|error| {
            warn!(%key, %error, "the manifest of a rendered file is damaged");
            Error::object_not_found()
        })?;

        let of_proxy = manifest.proxy.as_ref().map(|proxy| &proxy.object);
        let stored = of_proxy.or(manifest.subclip.as_ref()).filter(|stored| {
            let layout = manifest.layout.as_ref();
            layout.is_none_or(|layout| layout.fits(stored.size_bytes, u64::MAX))
        });
        let stored = stored.ok_or_else(Error::object_not_found)?.clone();

        Ok(Self {
            id: generation.id,
            video: generation.video,
            counts_as_original: generation.counts_as_original || generation.pull.is_some(),
            changed_inputs: api.catalog.read(|all| changed_inputs(all, generation.id)),
            manifest: Box::new(manifest),
            is_pulled: generation.pull.is_some(),
            key: key_of(generation, &stored.name),
            stored,
        })
    }

    pub(crate) async fn of_proxy(api: &Api, id: ProxyId) -> Result<Self, Error> {
        let generation = api.catalog.read(|catalog| {
            let files = Files::of(catalog, Reference::Proxy(id));
            files.ok_or_else(|| Error::proxy_not_found(id))?.download()
        })?;
        Self::open(api, &generation).await
    }

    pub(crate) fn size_bytes(&self) -> u64 {
        let layout = self.manifest.layout.as_ref();
        layout.map_or(self.stored.size_bytes, |layout| layout.size_bytes)
    }

    pub(crate) fn blake3(&self) -> BlobHash {
        let layout = self.manifest.layout.as_ref();
        layout.map_or(self.stored.blake3, |layout| layout.blake3)
    }

    pub(crate) fn extension(&self) -> &str {
        let name = self.stored.name.rsplit_once('.');
        name.map_or("mov", |(_, extension)| extension)
    }

    /// Like [`Self::send`] for a user, and records a file that counts as an original in the audit log.
    pub(crate) async fn download(
        &self,
        api: &Api,
        caller: Caller,
        stem: &str,
        headers: &HeaderMap,
    ) -> Result<Response, Error> {
        let response = self.send(api, Recipient::User, stem, headers).await?;
        if self.counts_as_original && response.status().is_success() {
            original::record_download(api, caller, self.video, headers).await?;
        }
        Ok(response)
    }

    /// Responds with the file, named `stem` and its extension. The caller has checked the permission.
    pub(crate) async fn send(
        &self,
        api: &Api,
        recipient: Recipient,
        stem: &str,
        headers: &HeaderMap,
    ) -> Result<Response, Error> {
        // A proxy is encoded, so it has none of the camera's data.
        let is_redacted = recipient == Recipient::Guest && self.manifest.proxy.is_none();
        let variant = if is_redacted { "-redacted" } else { "" };
        let kind = names::Kind::of(&self.stored.name).unwrap_or(names::Kind::Init);
        let meta = Meta {
            size_bytes: self.size_bytes(),
            content_type: kind.content_type(),
            cache_control: REVALIDATE,
            etag: &format!("\"{}{variant}\"", self.blake3()),
        };

        let mut response = match immutable::answer(headers, &meta) {
            Answer::Ready(response) => response,
            Answer::Body(mut response, range) => {
                let bytes = if is_redacted {
                    self.redacted_bytes(api, range).await?
                } else {
                    immutable::set_checksum(&mut response, self.blake3());
                    self.bytes(api, range).await?
                };
                *response.body_mut() = Body::from_stream(bytes);
                let filename = fitted(stem, &format!(".{}", self.extension()));
                immutable::set_filename(&mut response, &filename);
                response
            }
        };

        if !self.changed_inputs.is_empty() {
            let inputs = HeaderValue::from_str(&self.changed_inputs.join(", "));
            let inputs = inputs.expect("the names of inputs are ASCII");
            response.headers_mut().insert(OUTDATED_HEADER, inputs);
        }
        Ok(response)
    }

    async fn redacted_bytes(&self, api: &Api, range: Range<u64>) -> Result<ByteStream, Error> {
        let mut redactor = Redactor::new(self.manifest.private.clone(), range.start);
        let bytes = self.bytes(api, redactor.position()..range.end).await?;
        let redacted = bytes.map_ok(move |block| Bytes::from(redactor.redact(block.into())));
        Ok(redacted.boxed())
    }

    /// Fails if the file needs its original, and no node can supply that.
    pub(crate) async fn check_readable(&self, api: &Api) -> Result<(), Error> {
        if self.manifest.layout.is_some() {
            original::find(api, self.video).await?;
        }
        Ok(())
    }

    /// Streams `range` of the file. The origin and the original are each read once, in order.
    pub(crate) async fn bytes(&self, api: &Api, range: Range<u64>) -> Result<ByteStream, Error> {
        let parts = match &self.manifest.layout {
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

    /// Streams `range` of the stored object, and discards a pulled file if that is missing or damaged.
    /// Only the whole object can be verified.
    async fn stored_bytes(&self, api: &Api, range: Range<u64>) -> Result<ByteStream, Error> {
        let hash = (range == (0..self.stored.size_bytes)).then_some(self.stored.blake3);
        let bytes = match api.edge.stream(&self.key, range.clone()).await {
            Err(edge::Error::NotFound) if self.is_pulled => {
                discard(api, self.id).await;
                return Err(Error::pulled_file_not_found());
            }
            opened => verified(opened?, range.end - range.start, hash),
        };

        let (api, id, is_pulled) = (api.clone(), self.id, self.is_pulled);
        let bytes = bytes.or_else(move |error| {
            let api = api.clone();
            async move {
                if is_pulled && error.kind() == io::ErrorKind::InvalidData {
                    discard(&api, id).await;
                }
                Err(error)
            }
        });
        Ok(bytes.boxed())
    }
}

/// Retires a lost file, so that a pull renders it again.
pub(crate) async fn discard(api: &Api, generation: GenerationId) {
    let command = Command::Delivery(DeliveryCommand::LoseGeneration { generation });
    match side_step(api.catalog.propose(Caller::Node, command)).await {
        Ok(_) => warn!(%generation, "a pulled file is missing from the origin, or damaged"),
        // The next request finds the loss again.
        Err(error) => debug!(%generation, %error, "cannot retire a pulled file"),
    }
}

/// Passes `bytes` on, but fails with `InvalidData` if they have another size or hash. It then
/// withholds the last part, so that no client takes the file for complete.
pub(crate) fn verified(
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
