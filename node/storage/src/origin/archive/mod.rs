//! Opens the store of an archive, and writes large files to it.

mod attributes;
mod glacier;
mod staging;
mod tape;
#[cfg(test)]
mod tests;

use std::io;

use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt as _};
use node_base::config;
use object_store::{Attribute, Attributes, PutMode};
use protocol::time::Timestamp;
pub(super) use staging::STAGING_FOLDER;
pub(crate) use tape::Session;
pub(super) use tape::Tape;

use super::upload::Source;
use super::{Environment, Error, ObjectInfo, Origin, UnfinishedList, client, mark, open};
use crate::bandwidth::{Class, Link};
use crate::deletion_guard::ArchivePermit;

const DAY_MS: i64 = 86_400_000;

impl Origin {
    /// Opens the store of an archive. Sends no request, and never creates its folder. `link` is
    /// the site's link if the archive's traffic crosses it.
    ///
    /// # Errors
    /// The section is invalid, or the credentials or the CA certificate cannot be read.
    pub fn for_archive(
        section: &config::Archive,
        link: Option<Link>,
        environment: Environment<'_>,
    ) -> Result<Self, Error> {
        let bucket = section.bucket();
        let store = section.store();
        let opened = open::archive(section, &bucket.environment(environment));
        let opened = opened.map_err(|error| match error {
            Error::Described { text } => Error::Described {
                text: text.replace("origin.", "archive."),
            },
            error => error.in_archive(),
        })?;
        if let Some(link) = link {
            opened.link.set_for_archive(link);
        }
        let origin = Self::new(
            opened,
            store.location(),
            store.part_size.as_bytes(),
            store.requests_at_once as usize,
            mark::MarkCache::default(),
            Some(section.clone()),
        );
        Ok(origin.as_class(Class::Original))
    }

    /// Writes a file in constant memory. Nothing appears at `key` unless `source` ends without an
    /// error after exactly `size_bytes`. It is durable once this returns, except on LTFS, where its
    /// session must be committed too.
    ///
    /// `replaces` is the only version that may be overwritten. If the key has another one, this
    /// returns false or fails. That check is atomic with S3's conditional puts, and on most file
    /// systems; otherwise it comes just before the commit.
    ///
    /// # Errors
    /// The source or the store fails.
    pub(crate) async fn put_stream(
        &self,
        key: &str,
        size_bytes: u64,
        source: BoxStream<'_, io::Result<Bytes>>,
        replaces: Option<(&ObjectInfo, ArchivePermit)>,
    ) -> Result<bool, Error> {
        let replaces = replaces.map(|(version, _)| version);
        let is_unchanged = async {
            if replaces.is_some() {
                let found = self.head(key).await.map_err(io::Error::other)?;
                if found.as_ref() != replaces {
                    return Err(io::Error::other("the file that it replaces has changed"));
                }
            }
            Ok(Bytes::new())
        };
        let mut source = Source::new(source.chain(stream::once(is_unchanged)).boxed(), size_bytes);
        if let Some(mount) = &self.inner.folder {
            return self
                .put_staged(mount, key, source, replaces.is_some())
                .await;
        }
        let attributes = self.online_class();
        let condition = replaces.map(|it| it.version.clone());
        let condition = condition.filter(|it| self.inner.conditional_put && it.e_tag.is_some());
        if size_bytes > self.inner.part_bytes {
            let is_s3 = self.inner.provider.is_some_and(config::Provider::speaks_s3);
            let tag = condition.filter(|_| is_s3).and_then(|it| it.e_tag);
            let written = Box::pin(self.put_parts(key, source, attributes, replaces.is_some()));
            return Ok(client::REPLACES_ONLY.scope(tag, written).await?.is_some());
        }
        let payload = source.read(size_bytes).await?;
        source.finish().await?;
        let mode = match (replaces, self.inner.conditional_put) {
            (None, true) => PutMode::Create,
            (None, false) if self.head(key).await?.is_some() => return Ok(false),
            _ => condition.map_or(PutMode::Overwrite, PutMode::Update),
        };
        self.put_if(key, payload, attributes, mode).await
    }

    /// Durably writes a new file outside any batch, and reads it back. Returns false if the key
    /// exists, or if the store has changed the bytes.
    ///
    /// # Errors
    /// The store fails.
    pub async fn put_verified(&self, key: &str, bytes: Bytes) -> Result<bool, Error> {
        let session = self.begin_session().await?;
        let size_bytes = bytes.len() as u64;
        let source = stream::iter([io::Result::Ok(bytes.clone())]).boxed();
        if !Box::pin(self.put_stream(key, size_bytes, source, None)).await? {
            return Ok(false);
        }

        self.drop_cached(key).await;
        let is_intact = self.get(key, size_bytes).await? == bytes;
        if !is_intact {
            self.delete(key).await?;
        }

        session.commit(true).await?;
        Ok(is_intact)
    }

    /// A cold class is left to [`Self::freeze`], so that the file can be read back first.
    fn online_class(&self) -> Attributes {
        let class = self.inner.archive.iter().map(|it| it.storage_class.clone());
        let class = class.filter(|class| !class.is_empty() && !self.freezes());
        class.map(|it| (Attribute::StorageClass, it)).collect()
    }

    /// Removes the staged files and multipart uploads that crashes left in an archive.
    ///
    /// # Errors
    /// The store fails.
    pub async fn remove_abandoned_uploads(&self, now: Timestamp) -> Result<(), Error> {
        let UnfinishedList::Found(found) = self.unfinished().await? else {
            return Ok(());
        };
        // Other nodes may be writing. A folder tells when they last did, a bucket when they began.
        let days = if self.is_folder() { 1 } else { 7 };
        let before_ms = now.as_millis() - days * DAY_MS;
        for upload in found {
            if upload.begun_ms.is_some_and(|at| at < before_ms) {
                self.abort(&upload).await?;
            }
        }
        Ok(())
    }
}
