//! Checks the operations on objects that nodes need, one by one.
//!
//! The name of a method is the name of its step in the report.

use bytes::Bytes;
use futures::TryStreamExt as _;
use node_base::config;
use object_store::ObjectStoreExt as _;

use super::report::{CheckResult, Finding, Outcome};
use super::{Check, HEADERS};
use crate::origin::client::Connector;
use crate::origin::{Environment, Error, UnfinishedList, open};

/// Size of the test object.
const SMALL: usize = 100_000;

const WITHOUT_CONDITIONS: &str = "set conditional_put = \"none\" in [origin]; the cluster can coordinate publishing without conditional puts";

/// Content of a test object.
fn pattern(length: usize) -> Bytes {
    let bytes: Vec<u8> = (0_u8..=250).cycle().take(length).collect();
    bytes.into()
}

impl Check {
    fn key(&self, name: &str) -> String {
        format!("{}/{name}", self.folder)
    }

    /// Key of a test object that is named like a segment.
    pub(super) fn segment(&self) -> String {
        self.key("000000-0123456789abcdef.m4s")
    }

    pub(super) async fn put(&self) -> Finding {
        let key = self.segment();
        match self.origin.put_with(&key, pattern(SMALL), HEADERS).await {
            Ok(_) => Finding::ok("wrote an object"),
            Err(error) => error.into(),
        }
    }

    /// Tries the other S3 addressing style, and returns a suggested fix if that works.
    pub(super) async fn other_style(
        &self,
        section: &config::Origin,
        environment: Environment<'_>,
    ) -> Option<String> {
        let Ok(config::Store::S3(s3)) = section.store() else {
            return None;
        };
        let other = s3.other_style();
        let connector = Connector::new(section).ok()?;
        let client = open::s3_client(section, &other, &connector, environment).ok()?;
        let path = self.origin.path(&self.segment()).ok()?;
        client.put(&path, pattern(SMALL).into()).await.ok()?;
        drop(client.delete(&path).await);
        let style = if other.host_style { "host" } else { "path" };
        Some(format!(
            "the bucket needs a different addressing style; set addressing = \"{style}\" in [origin]"
        ))
    }

    /// Checks that this is the origin that the node has published to before.
    pub(super) async fn mark(&self) -> CheckResult {
        if let Some(own) = self.cluster {
            let clusters = self.origin.clusters().await?;
            if let Some(other) = clusters.iter().find(|cluster| **cluster != own) {
                let text = format!("the origin has the marker of another cluster, {other}");
                let fix = "give each cluster its own origin; if that cluster no longer exists, run `reelmesh origin accept --config cluster.toml --node NAME` on this machine";
                return Ok(if clusters.contains(&own) {
                    Finding::warning(text, fix)
                } else {
                    Finding::failed(text, fix)
                });
            }
        }
        let mut found = self.origin.has_its_mark().await?;
        if found.is_none()
            && let Some(cluster) = self.cluster
        {
            if self.origin.mark(cluster).await?.is_none() {
                return Ok(Finding::warning(
                    "this cluster's marker is missing from the origin",
                    "check that the origin is mounted, and that all nodes use the same one",
                ));
            }
            found = Some(true);
        }
        Ok(match found {
            None => Finding::skipped("this node has not published to this origin yet"),
            Some(true) => Finding::ok("the origin contains this cluster's marker object"),
            Some(false) => Finding::failed(
                format!(
                    "the origin at {} is empty, or is not the one that this cluster has been using",
                    self.origin.url()
                ),
                "check that it is mounted; if you changed the origin on purpose, run `reelmesh origin accept --config cluster.toml --node NAME` on this machine",
            ),
        })
    }

    pub(super) async fn look(&self) -> CheckResult {
        let stored = self.origin.head(&self.segment()).await?;
        Ok(match stored.map(|stored| stored.size_bytes) {
            Some(size) if size == SMALL as u64 => Finding::ok("the object has the correct size"),
            Some(size) => Finding::failed(
                format!("the object is {size} bytes instead of {SMALL}"),
                "a proxy between this machine and the store might be modifying the data; connect to the store directly",
            ),
            None => Finding::failed(
                "the object was not found immediately after it was written",
                "use a store with read-after-write consistency, or ask your provider to enable it",
            ),
        })
    }

    pub(super) async fn read(&self) -> CheckResult {
        let bytes = self.origin.get(&self.segment(), SMALL as u64 * 2).await?;
        Ok(if bytes == pattern(SMALL) {
            Finding::ok("the object has the correct content")
        } else {
            Finding::failed(
                "the object's content differs from what was written",
                "a proxy between this machine and the store might be modifying the data; connect to the store directly",
            )
        })
    }

    pub(super) async fn range(&self) -> CheckResult {
        let reading = self
            .origin
            .open_object(&self.segment(), Some(1000..1300))
            .await?;
        let size_bytes = reading.size_bytes;
        let read: Vec<Bytes> = reading
            .stream
            .try_collect()
            .await
            .map_err(Error::of("read", &self.segment()))?;
        let fits = read.concat() == pattern(SMALL)[1000..1300] && size_bytes == SMALL as u64;
        Ok(if fits {
            Finding::ok("range requests work")
        } else {
            Finding::failed(
                "a range request returned the wrong data",
                "the store, and any proxy in front of it, must support the Range header",
            )
        })
    }

    pub(super) async fn list(&self) -> CheckResult {
        let list = self.origin.list(&self.folder).await?;
        Ok(match list.get(&self.segment()) {
            Some(size) if *size == SMALL as u64 => Finding::ok("the object is listed"),
            _ => Finding::failed(
                "the object was not listed immediately after it was written",
                "use a store with strongly consistent listings; publishing and sweeping rely on them",
            ),
        })
    }

    pub(super) async fn create_once(&self) -> CheckResult {
        let key = self.key("once");
        let put = || self.origin.replace(&key, pattern(10), HEADERS, None);
        let twice = async { Ok((put().await?, put().await?)) };
        Ok(self.check_conditions(twice).await)
    }

    pub(super) async fn stale_update(&self) -> CheckResult {
        let key = self.key("update");
        let twice = async {
            self.origin.put_with(&key, pattern(10), HEADERS).await?;
            let standing = self.origin.head(&key).await?;
            let put = |length| {
                let standing = standing.clone();
                self.origin
                    .replace(&key, pattern(length), HEADERS, standing)
            };
            Ok((put(20).await?, put(30).await?))
        };
        Ok(self.check_conditions(twice).await)
    }

    /// Checks that the store honours conditional puts. `twice` makes two puts, of which the store
    /// must accept the first and reject the second.
    async fn check_conditions(
        &self,
        twice: impl Future<Output = Result<(bool, bool), Error>>,
    ) -> Finding {
        if !self.origin.has_conditional_put() {
            return Finding::skipped(
                "conditional puts are off for this store; the cluster coordinates publishing without them",
            );
        }
        match twice.await {
            Ok((true, false)) => Finding::ok("the store supports conditional puts"),
            Ok((true, true)) => Finding::failed(
                "the store silently ignores the conditions on conditional puts",
                WITHOUT_CONDITIONS,
            ),
            Ok((false, _)) => Finding::failed(
                "the store rejected a conditional put whose condition was met",
                WITHOUT_CONDITIONS,
            ),
            Err(error) => Finding {
                remedy: Some(WITHOUT_CONDITIONS.to_owned()),
                ..error.into()
            },
        }
    }

    pub(super) async fn multipart(&self) -> CheckResult {
        let length = usize::try_from(self.origin.part_bytes()).unwrap_or(8 << 20) + 1000;
        let file = tempfile::NamedTempFile::new().and_then(|file| {
            std::fs::write(file.path(), pattern(length))?;
            Ok(file)
        });
        let file = match file {
            Ok(file) => file,
            Err(error) => {
                return Ok(Finding::failed(
                    format!("cannot write a temporary file: {error}"),
                    "free up space in the temporary folder, or set TMPDIR to another folder",
                ));
            }
        };
        let key = self.key("large.mp4");
        let written = self.origin.put_file(&key, file.path(), HEADERS).await?;
        let stored = self.origin.head(&key).await?;
        let tail = length as u64 - 1500..length as u64;
        let reading = self.origin.open_object(&key, Some(tail)).await?;
        let read: Vec<Bytes> = reading
            .stream
            .try_collect()
            .await
            .map_err(Error::of("read", &key))?;
        let whole = stored.is_some_and(|s| s.size_bytes == length as u64 && s.is(&written));
        Ok(
            if whole && read.concat() == pattern(length)[length - 1500..] {
                Finding::ok(format!("uploaded an object of {length} bytes in two parts"))
            } else {
                Finding::failed(
                    "a multipart upload produced an object with the wrong content",
                    "multipart uploads do not work on this store; to avoid them, set origin.part_size higher than your largest object",
                )
            },
        )
    }

    pub(super) async fn abort(&self) -> CheckResult {
        let key = self.key("given-up.mp4");
        let path = self.origin.path(&key)?;
        let part = usize::try_from(self.origin.part_bytes()).unwrap_or(8 << 20);
        let aborted = async {
            let mut upload = self.origin.inner.store.put_multipart(&path).await?;
            upload.put_part(pattern(part).into()).await?;
            upload.abort().await
        };
        aborted
            .await
            .map_err(Error::of("abort the upload of", &key))?;
        Ok(match self.origin.size(&key).await? {
            None => Finding::ok("an aborted multipart upload leaves nothing behind"),
            Some(_) => Finding::failed(
                "an aborted multipart upload left an object behind",
                "multipart uploads do not work on this store; to avoid them, set origin.part_size higher than your largest object",
            ),
        })
    }

    /// Checks that multipart uploads abandoned by killed nodes can be listed.
    pub(super) async fn unfinished(&self) -> CheckResult {
        Ok(match self.origin.unfinished().await {
            Ok(UnfinishedList::Found(found)) => Finding::ok(format!(
                "incomplete multipart uploads can be listed ({} found)",
                found.len()
            )),
            Ok(UnfinishedList::ByTheStore(how)) => Finding::ok(how),
            Err(error) => Finding {
                outcome: Outcome::Warning,
                ..error.into()
            },
        })
    }

    pub(super) async fn delete(&self) -> CheckResult {
        let list = self.origin.list(&self.folder).await?;
        let count = list.len();
        self.origin.delete_all(list.into_keys()).await?;
        let left = self.origin.list(&self.folder).await?;
        Ok(if left.is_empty() {
            Finding::ok(format!("deleted {count} objects"))
        } else {
            Finding::failed(
                format!(
                    "{} of {count} objects are still listed after they were deleted",
                    left.len()
                ),
                "the store's listings must be consistent, and the bucket must not retain deleted objects (check versioning and object lock)",
            )
        })
    }

    /// Deletes any objects that failed checks left behind.
    pub(super) async fn clean_up(&self) {
        if let Ok(left) = self.origin.list(&self.folder).await {
            drop(self.origin.delete_all(left.into_keys()).await);
        }
        // The listing may have failed or been incomplete.
        let keys = ["once", "update", "large.mp4", "given-up.mp4"].map(|name| self.key(name));
        for key in keys.into_iter().chain([self.segment()]) {
            // Deleting a missing object would add a delete marker to a bucket with versioning.
            if !matches!(self.origin.head(&key).await, Ok(None)) {
                drop(self.origin.delete(&key).await);
            }
        }
    }

    pub(super) async fn delete_missing(&self) -> CheckResult {
        self.origin.delete(&self.key("never-was")).await?;
        Ok(Finding::ok("deleting a missing object succeeds"))
    }

    /// Whether the bucket keeps deleted objects as hidden versions, which count towards storage costs.
    pub(super) async fn versions(&self) -> CheckResult {
        let inner = &self.origin.inner;
        if !inner.provider.is_some_and(config::Provider::speaks_s3) {
            return Ok(Finding::skipped("not applicable to this type of store"));
        }
        let prefix = self.origin.path(&self.folder)?;
        let query = vec![
            ("versions".to_owned(), String::new()),
            ("prefix".to_owned(), format!("{prefix}/")),
        ];
        Ok(match self.origin.bucket_request(query).await {
            Err(why) => Finding::skipped(format!("the store does not list versions: {why}")),
            Ok(list) if list.contains("<Version>") => Finding::warning(
                "the bucket keeps deleted and replaced objects as hidden versions, which count towards storage costs",
                "add a lifecycle rule that deletes noncurrent versions after one day (see docs/reference/origin.md)",
            ),
            Ok(_) => Finding::ok("the bucket does not keep versions of deleted objects"),
        })
    }
}
