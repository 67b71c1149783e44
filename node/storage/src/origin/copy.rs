//! Copies objects within the origin.

use node_base::runtime::blocking;
use object_store::ObjectStoreExt as _;
use protocol::id::BlobHash;
use protocol::media::manifest::Object;
use tracing::debug;

use super::{Change, Error, Headers, Origin};

impl Origin {
    /// Copies `object` from the folder `from` to the folder `to`; durable once this returns. Returns
    /// false if the source is missing or damaged.
    ///
    /// It uses a hard link or a server-side copy, and otherwise reads and writes the object.
    ///
    /// # Errors
    /// The store fails.
    pub async fn copy(
        &self,
        from: &str,
        to: &str,
        object: &Object,
        headers: Headers,
    ) -> Result<bool, Error> {
        let (from, to) = (
            format!("{from}/{}", object.name),
            format!("{to}/{}", object.name),
        );
        self.refuse_original(&to)?;

        if self.copy_in_store(&from, &to).await? && self.size(&to).await? == Some(object.size_bytes)
        {
            return Ok(true);
        }
        let bytes = match self.get(&from, object.size_bytes).await {
            Ok(bytes) => bytes,
            Err(Error::NotFound { .. } | Error::TooLarge { .. }) => return Ok(false),
            Err(error) => return Err(error),
        };
        let hashed = bytes.clone();
        if blocking(move || BlobHash::of(&hashed)).await != object.blake3 {
            return Ok(false);
        }
        self.put_with(&to, bytes, headers).await?;
        Ok(true)
    }

    /// Returns false if the store can't copy the object itself.
    pub(super) async fn copy_in_store(&self, from: &str, to: &str) -> Result<bool, Error> {
        let (source, target) = (self.path(from)?, self.path(to)?);
        if let Some(mount) = &self.inner.folder {
            let file = mount.path().join(from);
            return Ok(self.adopt(to, &file).await?.is_some());
        }
        let _permit = self.write_permit(Change::Write).await?;
        // Not recorded as an outage: the fallback finds out whether the store is available.
        let copied = self.inner.store.copy(&source, &target).await;
        let copied = copied.inspect_err(|error| debug!(from, %error, "server-side copy failed"));
        Ok(copied.is_ok())
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use testkit::samples;

    use super::*;

    #[tokio::test]
    async fn only_intact_objects_are_copied() {
        let folder = tempfile::tempdir().unwrap();
        let on_disk = Origin::open("file://./origin", folder.path()).unwrap();
        let headers = Headers {
            content_type: "video/mp4",
            cache_control: "no-cache",
        };
        let object = |name: &str| samples::object(name, 5, BlobHash::of(b"whole"));
        for origin in [on_disk, Origin::in_memory()] {
            origin.put("a/whole", Bytes::from("whole")).await.unwrap();
            origin.put("a/cut", Bytes::from("who")).await.unwrap();
            for (name, expected) in [("whole", true), ("cut", false), ("gone", false)] {
                let copied = origin.copy("a", "b", &object(name), headers).await;
                assert_eq!(copied.unwrap(), expected, "{name}");
            }
            origin.delete("a/whole").await.unwrap();
            assert_eq!(origin.get("b/whole", 5).await.unwrap(), "whole");
        }
    }
}
