//! Moves objects into the cold storage classes of S3, and has them restored.
//!
//! `object_store` has neither request, so they are sent to presigned URLs. The caller retries them.

use std::fmt::Write as _;
use std::time::Duration;

use futures::stream::{self, StreamExt as _, TryStreamExt as _};
use node_base::config::{self, Provider, RestoreTier};
use object_store::signer::{HeaderMap, HeaderName, HeaderValue, Method, SignedUrlOptions};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use crate::origin::explain::element;
use crate::origin::upload::PARTS_MAX;
use crate::origin::{Error, Origin, SIGNED_FOR, Unfinished};

/// The largest object that S3 copies with one request.
const COPY_BYTES_MAX: u64 = 5 << 30;
const COPIES_AT_ONCE: usize = 4;

/// Time limit for a request that copies or joins data, and for any other.
const COPY_TIMEOUT: Duration = Duration::from_mins(30);
const TIMEOUT: Duration = Duration::from_secs(30);

/// Days for which a restored object stays readable, unless its restore is extended.
const RESTORED_DAYS: u32 = 5;

const CLASS: &str = "x-amz-storage-class";
const FREEZE: &str = "change the storage class of";

/// The characters that are encoded in the source of a copy.
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'/')
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

/// A request for one object.
#[derive(Default)]
struct Request {
    method: Method,
    query: Vec<(&'static str, String)>,
    headers: Vec<(&'static str, String)>,
    body: String,
}

struct Response {
    headers: HeaderMap,
    body: String,
}

impl Response {
    /// The value of a header; empty if it is missing.
    fn header(&self, name: &str) -> &str {
        let value = self.headers.get(name).and_then(|it| it.to_str().ok());
        value.unwrap_or_default()
    }

    fn is_cold(&self) -> bool {
        config::Archive::COLD_CLASSES.contains(&self.header(CLASS))
    }

    fn element(&self, name: &str) -> Result<String, Error> {
        let missing = || Error::Described {
            text: format!("the store's response to a copy has no {name}"),
        };
        element(&self.body, name)
            .map(str::to_owned)
            .ok_or_else(missing)
    }
}

impl Origin {
    /// Whether files must be moved to a cold storage class after they are verified.
    pub fn freezes(&self) -> bool {
        self.inner
            .archive
            .as_ref()
            .is_some_and(config::Archive::has_cold_class)
    }

    /// Moves an object to the archive's cold class by copying it onto itself, unless it is in a cold
    /// class already.
    ///
    /// # Errors
    /// The object does not exist, or the store fails.
    pub async fn freeze(&self, key: &str) -> Result<(), Error> {
        let changed = self.change_class(key, COPY_BYTES_MAX).await;

        // S3 refuses the copy if another node has frozen the object meanwhile.
        if changed.is_err() && self.inspect(key).await.is_ok_and(|found| found.is_cold()) {
            return Ok(());
        }
        changed
    }

    /// [`Self::freeze`], in parts if the object is larger than `whole_bytes_max`.
    pub(super) async fn change_class(&self, key: &str, whole_bytes_max: u64) -> Result<(), Error> {
        let Some(section) = self.inner.archive.as_ref().filter(|_| self.freezes()) else {
            return Ok(());
        };
        let found = self.inspect(key).await?;
        if found.is_cold() {
            return Ok(());
        }
        let bucket = section.url.split('/').nth(2).unwrap_or_default();
        let source = format!("{bucket}/{}", self.path(key)?);
        let source = utf8_percent_encode(&source, ENCODED).to_string();
        let mut headers = vec![
            ("x-amz-copy-source", source),
            (
                "x-amz-copy-source-if-match",
                found.header("etag").to_owned(),
            ),
        ];
        let class = (CLASS, section.storage_class.clone());
        let size_bytes: u64 = found.header("content-length").parse().unwrap_or(0);
        if size_bytes <= whole_bytes_max {
            headers.push(class);
            let copy = Request {
                method: Method::PUT,
                headers,
                ..Request::default()
            };
            self.send(FREEZE, key, copy).await?;
        } else {
            let begin = Request {
                method: Method::POST,
                query: vec![("uploads", String::new())],
                headers: vec![class],
                ..Request::default()
            };
            let upload = Unfinished {
                key: key.to_owned(),
                id: self.send(FREEZE, key, begin).await?.element("UploadId")?,
                begun_ms: None,
            };
            let part_bytes = (whole_bytes_max / 5).max(size_bytes / PARTS_MAX + 1);
            let copied = Box::pin(self.copy_parts(&upload, headers, size_bytes, part_bytes));
            if let Err(error) = copied.await {
                drop(self.abort(&upload).await);
                return Err(error);
            }
        }
        if !self.inspect(key).await?.is_cold() {
            let class = &section.storage_class;
            let text =
                format!("the store ignored the class {class}; correct archive.storage_class");
            return Err(Error::Described { text });
        }
        Ok(())
    }

    async fn copy_parts(
        &self,
        upload: &Unfinished,
        source: Vec<(&'static str, String)>,
        size_bytes: u64,
        part_bytes: u64,
    ) -> Result<(), Error> {
        let id = ("uploadId", upload.id.clone());
        let copies = stream::iter(0..size_bytes.div_ceil(part_bytes)).map(|index| {
            let last = size_bytes.min((index + 1) * part_bytes) - 1;
            let range = format!("bytes={}-{last}", index * part_bytes);
            let mut headers = source.clone();
            headers.push(("x-amz-copy-source-range", range));
            let copy = Request {
                method: Method::PUT,
                query: vec![("partNumber", (index + 1).to_string()), id.clone()],
                headers,
                ..Request::default()
            };
            self.send(FREEZE, &upload.key, copy)
        });
        let parts: Vec<Response> = copies.buffered(COPIES_AT_ONCE).try_collect().await?;
        let mut body = String::from("<CompleteMultipartUpload>");
        for (index, part) in parts.iter().enumerate() {
            let (number, tag) = (index + 1, part.element("ETag")?);
            write!(
                body,
                "<Part><PartNumber>{number}</PartNumber><ETag>{tag}</ETag></Part>"
            )
            .expect("writing to a string succeeds");
        }
        let complete = Request {
            method: Method::POST,
            query: vec![id],
            body: body + "</CompleteMultipartUpload>",
            ..Request::default()
        };
        self.send(FREEZE, &upload.key, complete).await.map(drop)
    }

    /// Asks S3 to make a cold object readable, which takes hours. It can be repeated, and also works
    /// for an object that a lifecycle rule has moved.
    ///
    /// # Errors
    /// The object does not exist, or the store fails or is not S3.
    pub async fn thaw(&self, key: &str) -> Result<(), Error> {
        if !self.inner.provider.is_some_and(Provider::speaks_s3) {
            let text = "its storage tier is not supported; move it to an online tier in the provider's console".to_owned();
            return Err(Error::Described { text });
        }
        let found = self.inspect(key).await?;
        self.request_restore(key, &found).await
    }

    /// Restarts the period for which a restored object is readable. Never starts a retrieval.
    pub(crate) async fn extend_restore(&self, key: &str) -> Result<(), Error> {
        if !self.inner.provider.is_some_and(Provider::speaks_s3) {
            return Ok(());
        }

        let found = self.inspect(key).await?;
        if found.is_cold() && found.header("x-amz-restore").contains("\"false\"") {
            self.request_restore(key, &found).await?;
        }
        Ok(())
    }

    async fn request_restore(&self, key: &str, found: &Response) -> Result<(), Error> {
        let section = self.inner.archive.as_ref();
        let tier = match section.and_then(|section| section.restore_tier) {
            Some(RestoreTier::Bulk) => "Bulk",
            Some(RestoreTier::Standard) | None => "Standard",
        };
        let days = match found.header(CLASS) {
            _ if found.header("x-amz-restore").contains("\"true\"") => return Ok(()),
            "" | "STANDARD" => return Ok(()),
            // Such an object returns to an online tier, so S3 rejects a duration.
            "INTELLIGENT_TIERING" => String::new(),
            _ => format!("<Days>{RESTORED_DAYS}</Days>"),
        };
        let restore = Request {
            method: Method::POST,
            query: vec![("restore", String::new())],
            body: format!(
                "<RestoreRequest>{days}<GlacierJobParameters><Tier>{tier}</Tier></GlacierJobParameters></RestoreRequest>"
            ),
            ..Request::default()
        };
        match self.send("restore", key, restore).await {
            Err(Error::Store { said, .. }) if said.starts_with("RestoreAlreadyInProgress") => {
                Ok(())
            }
            sent => sent.map(drop),
        }
    }

    async fn inspect(&self, key: &str) -> Result<Response, Error> {
        let head = Request {
            method: Method::HEAD,
            ..Request::default()
        };
        self.send("read the metadata of", key, head).await
    }

    async fn send(
        &self,
        action: &'static str,
        key: &str,
        request: Request,
    ) -> Result<Response, Error> {
        let sent = Box::pin(self.exchange(self.path(key)?, request)).await;
        sent.map_err(|error| Error::of(action, key)(error).in_archive())
    }

    async fn exchange(
        &self,
        path: object_store::path::Path,
        request: Request,
    ) -> object_store::Result<Response> {
        let reach = self.inner.signer.as_ref().zip(self.inner.client.as_ref());
        let (signer, client) = reach.ok_or_else(|| generic("this store has no URL"))?;
        let is_copy = request.method == Method::PUT
            || request.query.iter().any(|(name, _)| *name == "uploadId");
        let mut options = SignedUrlOptions::new().with_query(request.query);
        for (name, value) in request.headers {
            let value = HeaderValue::try_from(value).map_err(generic)?;
            options = options.with_signed_header(HeaderName::from_static(name), value);
        }
        let url = signer.signed_url_opts(request.method.clone(), &path, SIGNED_FOR, &options);
        let url = url.await?;
        let call = client
            .request(request.method, url)
            .headers(options.signed_headers)
            // S3 requires it even for an empty body.
            .header("content-length", request.body.len())
            .body(request.body)
            .timeout(if is_copy { COPY_TIMEOUT } else { TIMEOUT });
        // The URL contains a signature.
        let failed = |error: reqwest::Error| generic(error.without_url());
        let response = call.send().await.map_err(failed)?;
        let (status, headers) = (response.status(), response.headers().clone());
        let body = response.text().await.map_err(failed)?;
        // A copy sends its status first, so even a 200 response can end in an error.
        if status.is_success() && !body.contains("<Error>") {
            return Ok(Response { headers, body });
        }
        let text = format!("status code: {status}: {body}");
        Err(if status == reqwest::StatusCode::NOT_FOUND {
            let (path, source) = (path.to_string(), text.into());
            object_store::Error::NotFound { path, source }
        } else {
            generic(text)
        })
    }
}

fn generic(source: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> object_store::Error {
    object_store::Error::Generic {
        store: "S3",
        source: source.into(),
    }
}
