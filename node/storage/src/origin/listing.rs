//! Lists a bucket that may contain keys that `object_store` rejects.
//!
//! S3 allows `//`, `.`, `..` and control characters in keys, and `object_store` fails a whole page
//! that contains one. Such a page is requested directly, and `object_store` continues after it.
//! It can't sign such a request for Azure, so that listing fails with the name of the blob.

use futures::stream::{BoxStream, StreamExt as _};
use node_base::config::Provider;
use object_store::ObjectStore as _;
use object_store::path::Path;
use percent_encoding::percent_decode_str;
use serde::Deserialize;

use super::{Class, Error, Found, Origin};

/// An entry of a listing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Entry {
    Object(Found),
    /// The full key of an object that can't be read because of its name.
    Unsupported(String),
}

/// The relevant fields of `ListBucketResult`.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Page {
    #[serde(default)]
    contents: Vec<Object>,
    is_truncated: bool,
    next_continuation_token: Option<String>,
    #[serde(default)]
    encoding_type: String,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Object {
    key: String,
    size: u64,
    last_modified: String,
}

impl Origin {
    /// Like [`Self::walk`], but includes the keys that are not supported.
    ///
    /// # Errors
    /// The prefix is invalid. Failures of the store are items of the stream.
    pub fn entries(&self, prefix: &str) -> Result<BoxStream<'static, Result<Entry, Error>>, Error> {
        let path = self.path(prefix)?;
        let (origin, prefix) = (self.clone(), prefix.to_owned());
        let entries = async_stream::stream! {
            let mut objects = origin.inner.store.list(Some(&path));
            let mut after = String::new();
            let is_azure = origin.inner.provider == Some(Provider::Azure);
            while let Some(meta) = objects.next().await {
                match meta {
                    Ok(meta) => {
                        after = meta.location.to_string();
                        yield Ok(Entry::Object(Found {
                            key: origin.key(&meta.location),
                            size_bytes: meta.size,
                            modified_ms: meta.last_modified.timestamp_millis(),
                        }));
                    }
                    Err(object_store::Error::InvalidPath { .. }) if origin.has_s3_listing() => loop {
                        let page = match origin.page(&path, &after).await {
                            Ok(page) => page,
                            Err(error) => {
                                yield Err(error);
                                return;
                            }
                        };
                        for object in page.contents {
                            after.clone_from(&object.key);
                            yield origin.entry(object);
                        }
                        if !page.is_truncated {
                            return;
                        }
                        if let Some(offset) = exact_path(&after) {
                            objects = origin.inner.store.list_with_offset(Some(&path), &offset);
                            break;
                        }
                    },
                    Err(object_store::Error::InvalidPath { source }) if is_azure => {
                        let reason = source.to_string().replace(char::is_control, "?");
                        yield Err(origin.listing_error(format!(
                            "a blob has an unsupported name ({reason}); rename or remove it, or use a prefix that doesn't include it"
                        )));
                        return;
                    }
                    Err(error) if origin.inner.archive.is_some() => {
                        yield Err(Error::of("list", &prefix)(error).in_archive());
                    }
                    Err(error) => yield Err(Error::of("list", &prefix)(error)),
                }
            }
        };
        Ok(entries.boxed())
    }

    fn has_s3_listing(&self) -> bool {
        self.inner.signer.is_some() && self.inner.multiparts.is_some()
    }

    /// Requests the first page after the key `after` that has objects or ends the listing. Other
    /// pages can be empty, for example if they cover only delete markers.
    async fn page(&self, folder: &Path, after: &str) -> Result<Page, Error> {
        let mut token = String::new();
        loop {
            let page = self.request_page(folder, after, &token).await?;
            if !page.is_truncated || !page.contents.is_empty() {
                return Ok(page);
            }
            let next = page.next_continuation_token.unwrap_or_default();
            if next.is_empty() || next == token {
                let said = "the listing is incomplete, but has no new continuation token";
                return Err(self.listing_error(said.to_owned()));
            }
            token = next;
        }
    }

    /// Requests one page of objects in `folder`. Empty arguments are left out.
    async fn request_page(&self, folder: &Path, after: &str, token: &str) -> Result<Page, Error> {
        let prefix = match folder.as_ref() {
            "" => String::new(),
            folder => format!("{folder}/"),
        };
        let query = [
            ("list-type", "2"),
            ("encoding-type", "url"),
            ("prefix", prefix.as_str()),
            ("start-after", after),
            ("continuation-token", token),
        ];
        let query = query.into_iter().filter(|(_, value)| !value.is_empty());
        let query = query.map(|(name, value)| (name.to_owned(), value.to_owned()));
        let query: Vec<_> = query.collect();
        let body = self.bucket_request(query).await;
        let page = body.and_then(|body| parse(&body));
        page.map_err(|said| self.listing_error(said))
    }

    fn entry(&self, object: Object) -> Result<Entry, Error> {
        let Ok(path) = Path::parse(&object.key) else {
            return Ok(Entry::Unsupported(object.key));
        };
        let modified = object.last_modified.parse::<jiff::Timestamp>();
        let modified = modified.map_err(|error| self.listing_error(error.to_string()))?;
        Ok(Entry::Object(Found {
            key: self.key(&path),
            size_bytes: object.size,
            modified_ms: modified.as_millisecond(),
        }))
    }

    fn listing_error(&self, said: String) -> Error {
        Error::Store {
            action: "list",
            key: self.inner.url.clone(),
            said,
            remedy: None,
            class: Class::Other,
            is_archive: self.inner.archive.is_some(),
        }
    }
}

/// The path for `key`, if `object_store` can represent it without changing it.
pub(super) fn exact_path(key: &str) -> Option<Path> {
    Path::parse(key).ok().filter(|path| path.as_ref() == key)
}

fn parse(body: &str) -> Result<Page, String> {
    let mut page: Page = quick_xml::de::from_str(body).map_err(|error| error.to_string())?;
    if page.encoding_type == "url" {
        for object in &mut page.contents {
            let key = object.key.replace('+', " ");
            object.key = percent_decode_str(&key).decode_utf8_lossy().into_owned();
        }
    }
    Ok(page)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::sync::Arc;

    use futures::TryStreamExt as _;
    use node_base::config;

    use super::*;
    use crate::origin::fake_store::FakeStore;

    /// Sorted as in a bucket, and served two per page. The second page ends with an unsupported key.
    const KEYS: [&str; 8] = ["a", "b", "c", "d//1", "d//2", "e", "f", "g"];

    fn contents(key: &str) -> String {
        format!(
            "<Contents><Key>{key}</Key><Size>7</Size>\
             <LastModified>1970-01-01T00:00:01.500Z</LastModified></Contents>"
        )
    }

    async fn list_objects(uri: axum::http::Uri) -> String {
        let url = reqwest::Url::parse(&format!("http://store{uri}")).unwrap();
        let query: BTreeMap<_, _> = url.query_pairs().into_owned().collect();
        let after = query
            .get("continuation-token")
            .or_else(|| query.get("start-after"));
        let keys = KEYS.map(|key| format!("Küste 4/{key}"));
        let keys: Vec<String> = keys
            .into_iter()
            .filter(|key| key.starts_with(&query["prefix"]) && Some(key) > after)
            .collect();
        let mut body = vec![format!("<IsTruncated>{}</IsTruncated>", keys.len() > 2)];
        body.extend(keys.iter().take(2).map(String::as_str).map(contents));
        if keys.len() > 2 {
            body.push(format!(
                "<NextContinuationToken>{}</NextContinuationToken>",
                keys[1]
            ));
        }
        format!("<ListBucketResult>{}</ListBucketResult>", body.concat())
    }

    /// Starts a server with `routes`, and returns the configuration of its store at `url`.
    async fn serve(url: &str, routes: axum::Router) -> config::Origin {
        let listener = tokio::net::TcpListener::bind(("127.0.0.1", 0))
            .await
            .unwrap();
        let endpoint = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(async move { axum::serve(listener, routes).await });
        config::Origin {
            url: url.to_owned(),
            endpoint,
            ..config::Origin::default()
        }
    }

    /// Serves `a`, two empty pages, and then `old//b` and `z`. With the prefix `stuck`, a direct
    /// request gets no continuation token.
    async fn list_with_empty_pages(uri: axum::http::Uri) -> String {
        let has = |text: &str| uri.query().unwrap().contains(text);
        let (keys, next) = if has("token=last") {
            (vec!["old//b", "z"], None)
        } else if has("token=empty") {
            (vec![], Some("last"))
        } else if has("start-after") {
            (vec![], Some(if has("stuck") { "" } else { "empty" }))
        } else {
            (vec!["a"], Some("empty"))
        };
        let mut body = vec![format!("<IsTruncated>{}</IsTruncated>", next.is_some())];
        body.extend(keys.into_iter().map(contents));
        body.extend(next.map(|it| format!("<NextContinuationToken>{it}</NextContinuationToken>")));
        format!("<ListBucketResult>{}</ListBucketResult>", body.concat())
    }

    #[tokio::test]
    async fn an_empty_page_does_not_end_a_listing() {
        let routes = axum::Router::new().fallback(list_with_empty_pages);
        let origin = FakeStore::origin(&serve("s3://footage", routes).await);
        let listed = origin.list("").await.unwrap().into_keys();
        assert_eq!(listed.collect::<Vec<_>>(), ["a", "z"]);
        let error = origin.list("stuck").await.unwrap_err().to_string();
        assert!(error.contains("the listing is incomplete"), "{error}");
    }

    #[tokio::test]
    async fn an_azure_listing_names_the_blob_that_stops_it() {
        const PAGE: &str = "<EnumerationResults><Blobs><Blob><Name>old//b.mp4</Name><Properties>\
            <Last-Modified>Wed, 01 Jan 2020 00:00:00 GMT</Last-Modified>\
            <Content-Length>7</Content-Length><Content-Type>video/mp4</Content-Type>\
            </Properties></Blob></Blobs></EnumerationResults>";
        let routes = axum::Router::new().fallback(|| async { PAGE });
        let section = serve("az://footage", routes).await;
        let environment = |name: &str| {
            let is_set = matches!(
                name,
                "AZURE_STORAGE_ACCOUNT_NAME" | "AZURE_STORAGE_ACCOUNT_KEY"
            );
            is_set.then(|| "test".to_owned())
        };
        let data = std::path::Path::new("/nowhere");
        let origin = Origin::from_section(&section, data, &environment).unwrap();
        let error = origin.list("").await.unwrap_err().to_string();
        assert!(
            error.contains("old//b.mp4") && error.contains("rename or remove it"),
            "{error}"
        );
    }

    #[tokio::test]
    async fn a_listing_continues_after_the_pages_that_object_store_rejects() {
        let routes = axum::Router::new().fallback(list_objects);
        let origin = FakeStore::origin(&serve("s3://footage/Küste 4", routes).await);
        let entries: Vec<Entry> = origin.entries("").unwrap().try_collect().await.unwrap();
        let keys = entries.into_iter().map(|entry| match entry {
            Entry::Object(found) => found.key,
            Entry::Unsupported(key) => key,
        });
        let expected = ["a", "b", "c", "Küste 4/d//1", "Küste 4/d//2", "e", "f", "g"];
        assert_eq!(keys.collect::<Vec<_>>(), expected);
        let listed = origin.list("").await.unwrap().into_keys();
        assert_eq!(listed.collect::<Vec<_>>(), ["a", "b", "c", "e", "f", "g"]);
    }

    #[test]
    fn a_page_with_unsupported_keys_keeps_its_other_objects() {
        let keys = ["Day+4/K%C3%BCste%2B.mp4", "Icon%0D", "a/../b", "old//b.mp4"];
        let body = format!(
            "<ListBucketResult><EncodingType>url</EncodingType>\
             <IsTruncated>false</IsTruncated>{}</ListBucketResult>",
            keys.map(contents).concat()
        );
        let origin = Origin::over(Arc::new(object_store::memory::InMemory::new()), true);
        let objects = parse(&body).unwrap().contents.into_iter();
        let entries: Vec<_> = objects.map(|one| origin.entry(one).unwrap()).collect();
        let found = Found {
            key: "Day 4/Küste+.mp4".to_owned(),
            size_bytes: 7,
            modified_ms: 1500,
        };
        assert_eq!(entries[0], Entry::Object(found));
        let unsupported = ["Icon\r", "a/../b", "old//b.mp4"];
        let unsupported = unsupported.map(|key| Entry::Unsupported(key.to_owned()));
        assert_eq!(entries[1..], unsupported);
    }

    #[test]
    fn a_response_that_is_not_a_listing_is_an_error() {
        assert!(parse("<html><body>Sign in</body></html>").is_err());
    }

    #[test]
    fn paths_keep_spaces_and_non_ascii_letters() {
        let path = exact_path("Day 4/Küste [B]").unwrap();
        assert_eq!(path.as_ref(), "Day 4/Küste [B]");
        assert_eq!((exact_path("folder/"), exact_path("a//b")), (None, None));
    }
}
