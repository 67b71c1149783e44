//! Finds and aborts unfinished multipart uploads, which use storage but appear in no listing.

use std::time::{Duration, SystemTime};

use futures::StreamExt as _;
use node_base::config::Provider;
use object_store::path::Path;
use object_store::signer::{Method, SignedUrlOptions};
use protocol::time::Timestamp;
use serde::Deserialize;

use super::keys::Key;
use super::listing::exact_path;
use super::{Change, Class, Error, Origin, SIGNED_FOR, archive, folder};

/// Page size, the largest that S3 allows.
const LIST_MAX: usize = 1000;

/// Maximum number of pages per call. The next call finds the rest, because the uploads on these
/// pages are aborted by then.
const PAGES_MAX: usize = 100;

/// Time limit for one page.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Maximum size of a response.
const BODY_MAX: usize = 4 << 20;

/// An unfinished multipart upload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unfinished {
    pub key: String,
    /// Upload id; for a folder, the name of the temporary file.
    pub id: String,
    /// Milliseconds since 1970; `None` if the store does not say. In a folder, it is the time of the
    /// last write.
    pub begun_ms: Option<i64>,
}

/// The unfinished uploads, or why they need no attention.
#[derive(Debug)]
pub enum UnfinishedList {
    Found(Vec<Unfinished>),
    /// The store cleans them up itself. The text explains how.
    ByTheStore(&'static str),
}

impl Origin {
    /// Lists unfinished multipart uploads.
    ///
    /// # Errors
    /// The store fails.
    pub async fn unfinished(&self) -> Result<UnfinishedList, Error> {
        let inner = &self.inner;
        if let Some(mount) = &inner.folder {
            let path = mount.path().to_owned();
            // An archive is large, and can contain other files with such names.
            let start = match inner.archive {
                Some(_) => path.join(archive::STAGING_FOLDER),
                None => path.clone(),
            };
            let found = mount.run(folder::LONG_TIMEOUT, move || temporary_files(&path, start));
            let found = found.await.map_err(folder::generic);
            let found = found.map_err(Error::of("list", "unfinished uploads"))?;
            return Ok(UnfinishedList::Found(found));
        }
        if inner.multiparts.is_none() || inner.signer.is_none() {
            return Ok(UnfinishedList::ByTheStore(match inner.provider {
                Some(Provider::Azure) => "Azure deletes uncommitted blocks after a week",
                _ if inner.is_forwarded => "the node that serves the origin removes them",
                _ => "this store does not use multipart uploads",
            }));
        }
        let prefix = inner.prefix.to_string();
        let (mut found, mut after) = (Vec::new(), None);
        for _ in 0..PAGES_MAX {
            let response = self.bucket_request(query(&prefix, after)).await;
            let body = response.map_err(|said| Error::Store {
                action: "list unfinished uploads in",
                key: inner.url.clone(),
                said,
                remedy: Some(
                    "allow the key to list the bucket's multipart uploads, or add a lifecycle rule that aborts them after a few days",
                ),
                class: Class::Other,
                is_archive: inner.archive.is_some(),
            })?;
            let (page, next) = parse(&body);
            found.extend(
                page.into_iter().map(|upload| Unfinished {
                    key: self.key(
                        &exact_path(&upload.key).unwrap_or_else(|| upload.key.as_str().into()),
                    ),
                    ..upload
                }),
            );
            after = next;
            if after.is_none() {
                break;
            }
        }
        Ok(UnfinishedList::Found(found))
    }

    /// Removes the partial files in a folder that were last written before `started_at`, when this
    /// process started. No other process may write to the folder.
    ///
    /// # Errors
    /// The store fails.
    pub async fn remove_partial_files(&self, started_at: Timestamp) -> Result<(), Error> {
        if self.inner.folder.is_some()
            && let UnfinishedList::Found(found) = self.unfinished().await?
        {
            let is_left_over = |it: &&Unfinished| {
                Key::parse(&it.key).is_some()
                    && it.begun_ms.is_some_and(|ms| ms < started_at.as_millis())
            };
            for upload in found.iter().filter(is_left_over) {
                self.abort(upload).await?;
            }
        }
        Ok(())
    }

    /// Aborts an upload that [`Origin::unfinished`] found.
    ///
    /// # Errors
    /// The store fails.
    pub async fn abort(&self, upload: &Unfinished) -> Result<(), Error> {
        self.admit(Change::Delete)?;
        let inner = &self.inner;
        if let Some(mount) = &inner.folder {
            let path = mount.path().join(&upload.id);
            let file = path.clone();
            let removed = mount.run(folder::TIMEOUT, move || std::fs::remove_file(file));
            return match removed.await.and_then(|removed| removed) {
                Err(source) if source.kind() != std::io::ErrorKind::NotFound => {
                    Err(Error::File { path, source })
                }
                _ => Ok(()),
            };
        }
        let Some(multiparts) = &inner.multiparts else {
            return Ok(());
        };
        let path = self.path(&upload.key)?;
        match multiparts.abort_multipart(&path, &upload.id).await {
            Err(object_store::Error::NotFound { .. }) | Ok(()) => Ok(()),
            Err(error) => Err(Error::of("abort an upload of", &upload.key)(error)),
        }
    }
}

#[cfg(any(test, feature = "testing"))]
impl Origin {
    /// Starts a multipart upload and abandons it, like a node that is killed.
    pub async fn begin_and_forget(&self, key: &str) -> Result<(), Error> {
        let path = self.path(key)?;
        let multiparts = self.inner.multiparts.as_ref().expect("a store with parts");
        let begun = multiparts.create_multipart(&path).await;
        begun.map(drop).map_err(Error::of("begin", key))
    }
}

/// Query of the next page, after the last upload of the previous one.
fn query(prefix: &str, after: Option<(String, String)>) -> Vec<(String, String)> {
    let mut query = vec![
        ("uploads".to_owned(), String::new()),
        ("max-uploads".to_owned(), LIST_MAX.to_string()),
    ];
    if !prefix.is_empty() {
        query.push(("prefix".to_owned(), format!("{prefix}/")));
    }
    if let Some((key, id)) = after {
        query.push(("key-marker".to_owned(), key));
        query.push(("upload-id-marker".to_owned(), id));
    }
    query
}

impl Origin {
    /// Sends a bucket request that `object_store` does not support. Errors omit the URL, which
    /// contains a signature.
    pub(super) async fn bucket_request(
        &self,
        query: Vec<(String, String)>,
    ) -> Result<String, String> {
        let reach = self.inner.signer.as_ref().zip(self.inner.client.as_ref());
        let (signer, client) = reach.ok_or("this store has no URL")?;
        let options = SignedUrlOptions::new().with_query(query);
        let url = signer
            .signed_url_opts(Method::GET, &Path::default(), SIGNED_FOR, &options)
            .await
            .map_err(|error| Error::of("sign a request to", &self.inner.url)(error).to_string())?;
        let failed = |error: reqwest::Error| error.without_url().to_string();
        let answer = client.get(url).timeout(TIMEOUT).send().await;
        let answer = answer.map_err(failed)?;
        if !answer.status().is_success() {
            return Err(format!("HTTP {}", answer.status().as_u16()));
        }
        let mut body = Vec::new();
        let mut chunks = answer.bytes_stream();
        while let Some(chunk) = chunks.next().await {
            let chunk = chunk.map_err(failed)?;
            if body.len() + chunk.len() > BODY_MAX {
                return Err("the response is too large".to_owned());
            }
            body.extend_from_slice(&chunk);
        }
        String::from_utf8(body).map_err(|_| "the response is not text".to_owned())
    }
}

/// The relevant fields of `ListMultipartUploadsResult`.
#[derive(Debug, Default, Deserialize)]
struct Uploads {
    #[serde(rename = "Upload", default)]
    unfinished: Vec<Upload>,
    #[serde(rename = "IsTruncated", default)]
    is_truncated: String,
    #[serde(rename = "NextKeyMarker", default)]
    next_key: String,
    #[serde(rename = "NextUploadIdMarker", default)]
    next_id: String,
}

#[derive(Debug, Deserialize)]
struct Upload {
    #[serde(rename = "Key")]
    key: Option<String>,
    #[serde(rename = "UploadId")]
    id: Option<String>,
    #[serde(rename = "Initiated")]
    begun: Option<String>,
}

/// Parses the uploads of a page, and the position of the next page if there is one.
fn parse(xml: &str) -> (Vec<Unfinished>, Option<(String, String)>) {
    let page: Uploads = quick_xml::de::from_str(xml).unwrap_or_default();
    let more = page.is_truncated == "true" && !page.next_key.is_empty();
    let found = page.unfinished.into_iter().filter_map(|upload| {
        let begun: Option<jiff::Timestamp> = upload.begun.and_then(|text| text.parse().ok());
        Some(Unfinished {
            key: upload.key?,
            id: upload.id?,
            begun_ms: begun.map(jiff::Timestamp::as_millisecond),
        })
    });
    let next = more.then_some((page.next_key, page.next_id));
    (found.collect(), next)
}

/// Finds the temporary files, named `NAME#NUMBER`, that interrupted puts leave in a folder,
/// below `start`.
fn temporary_files(folder: &std::path::Path, start: std::path::PathBuf) -> Vec<Unfinished> {
    let mut found = Vec::new();
    let mut folders = vec![start];
    while let Some(next) = folders.pop() {
        let Ok(entries) = std::fs::read_dir(&next) else {
            continue;
        };
        for entry in entries.flatten() {
            let Ok(kind) = entry.file_type() else {
                continue;
            };
            if kind.is_dir() {
                folders.push(entry.path());
                continue;
            }
            let name = entry.file_name();
            let Some((stem, number)) = name.to_str().and_then(|name| name.rsplit_once('#')) else {
                continue;
            };
            let is_number = !number.is_empty() && number.bytes().all(|b| b.is_ascii_digit());
            let path = entry.path();
            let Some(id) = path.strip_prefix(folder).ok().and_then(|p| p.to_str()) else {
                continue;
            };
            if !kind.is_file() || !is_number || found.len() == LIST_MAX {
                continue;
            }
            let parent = std::path::Path::new(id).parent();
            let key = parent.map_or_else(|| stem.into(), |parent| parent.join(stem));
            let modified = entry.metadata().and_then(|metadata| metadata.modified());
            found.push(Unfinished {
                key: key.to_string_lossy().into_owned(),
                id: id.to_owned(),
                begun_ms: modified.ok().and_then(millis),
            });
        }
    }
    found
}

fn millis(at: SystemTime) -> Option<i64> {
    let since = at.duration_since(SystemTime::UNIX_EPOCH).ok()?;
    i64::try_from(since.as_millis()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_of_uploads_is_parsed() {
        let xml = "<?xml version=\"1.0\"?><ListMultipartUploadsResult xmlns=\"http://s3\"><Bucket>b</Bucket><Upload><Key>a&amp;b/c</Key><UploadId>U-1==</UploadId><Initiator><ID>x</ID></Initiator><Initiated>2026-11-24T10:00:00.000Z</Initiated></Upload><Upload><Key>d</Key></Upload><Upload><UploadId>U-2</UploadId><Key>e</Key></Upload></ListMultipartUploadsResult>";
        let (found, next) = parse(xml);
        assert_eq!(next, None);
        let shown: Vec<_> = found
            .iter()
            .map(|u| (u.key.as_str(), u.id.as_str()))
            .collect();
        assert_eq!(shown, [("a&b/c", "U-1=="), ("e", "U-2")]);
        assert_eq!(found[0].begun_ms, Some(1_795_514_400_000));
        assert!(parse("<html>no").0.is_empty());
    }

    #[tokio::test]
    async fn only_the_partial_files_of_an_earlier_process_are_removed() {
        let data = tempfile::tempdir().unwrap();
        let origin = Origin::open("file://./origin", data.path()).unwrap();
        let (video, generation) = (
            testkit::world::video_id(1),
            protocol::id::GenerationId::LEAST,
        );
        let folder = media::hls::names::folder(video, generation);
        let folder = data.path().join("origin").join(folder);
        std::fs::create_dir_all(&folder).unwrap();

        let paths = [10, 30].map(|secs| {
            let path = folder.join(format!("clip-0123456789abcdef.mov#{secs}"));
            let written_at = SystemTime::UNIX_EPOCH + Duration::from_secs(secs);
            let file = std::fs::File::create(&path).unwrap();
            file.set_modified(written_at).unwrap();
            path
        });
        let started_at = Timestamp::from_millis(20_000);
        origin.remove_partial_files(started_at).await.unwrap();

        assert_eq!(paths.map(|path| path.exists()), [false, true]);
    }

    #[tokio::test]
    async fn files_of_interrupted_puts_are_found_and_removed() {
        let data = tempfile::tempdir().unwrap();
        let origin = Origin::open("file://./origin", data.path()).unwrap();
        origin.put("a/b.m4s", bytes::Bytes::new()).await.unwrap();
        let left = data.path().join("origin/a/c.m4s#1");
        std::fs::write(&left, "half").unwrap();
        let UnfinishedList::Found(found) = origin.unfinished().await.unwrap() else {
            panic!("a folder knows");
        };
        assert_eq!(found.len(), 1);
        assert_eq!(
            (found[0].key.as_str(), found[0].id.as_str()),
            ("a/c.m4s", "a/c.m4s#1")
        );
        assert!(found[0].begun_ms.is_some());
        origin.abort(&found[0]).await.unwrap();
        assert!(!left.exists());
        assert_eq!(origin.size("a/b.m4s").await.unwrap(), Some(0));
    }
}
