//! Pure: parses tus headers with limits, and formats them as the specification requires.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;
use std::path::Path;

use api_types::upload::resume::{self, Resume};
use axum::http::{HeaderMap, HeaderName, Method, header};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use media::checksum::Algorithm;
use node_base::checksum_files;
use node_ingest::upload::shape::PARTS_MAX;
use protocol::id::{UploadId, VideoId};
use protocol::time::Timestamp;
use protocol::upload::card::CardLocation;
use protocol::upload::{Detect, Intake};

/// The supported protocol version.
pub const VERSION: &str = "1.0.0";

/// The supported extensions.
pub const EXTENSIONS: &str = "creation,creation-with-upload,creation-defer-length,termination,\
    expiration,checksum,checksum-trailer,concatenation";

/// The supported checksum algorithms by their names in tus.
pub const CHECKSUMS: [(&str, Algorithm); 7] = [
    ("sha1", Algorithm::Sha1),
    ("sha256", Algorithm::Sha256),
    ("sha512", Algorithm::Sha512),
    ("md5", Algorithm::Md5),
    ("crc32", Algorithm::Crc32),
    ("blake3", Algorithm::Blake3),
    ("xxh64", Algorithm::Xxh64),
];

/// Maximum size of `Upload-Metadata` in bytes. It is stored with the upload and returned to
/// clients.
pub const METADATA_BYTES_MAX: usize = 16 << 10;

pub const TUS_RESUMABLE: HeaderName = HeaderName::from_static("tus-resumable");
pub const TUS_VERSION: HeaderName = HeaderName::from_static("tus-version");
pub const TUS_EXTENSION: HeaderName = HeaderName::from_static("tus-extension");
pub const TUS_MAX_SIZE: HeaderName = HeaderName::from_static("tus-max-size");
pub const UPLOAD_LENGTH: HeaderName = HeaderName::from_static("upload-length");
pub const TUS_CHECKSUM_ALGORITHM: HeaderName = HeaderName::from_static("tus-checksum-algorithm");
pub const UPLOAD_CHECKSUM: HeaderName = HeaderName::from_static("upload-checksum");
pub const UPLOAD_DEFER_LENGTH: HeaderName = HeaderName::from_static("upload-defer-length");
pub const UPLOAD_CONCAT: HeaderName = HeaderName::from_static("upload-concat");
pub const UPLOAD_OFFSET: HeaderName = HeaderName::from_static("upload-offset");
pub const UPLOAD_METADATA: HeaderName = HeaderName::from_static("upload-metadata");
pub const UPLOAD_EXPIRES: HeaderName = HeaderName::from_static("upload-expires");
pub const METHOD_OVERRIDE: HeaderName = HeaderName::from_static("x-http-method-override");
/// Id of the video created from a complete upload.
pub const VIDEO_ID: HeaderName = HeaderName::from_static("reelmesh-video-id");

/// `?1` if an existing item has taken the place of a complete upload.
pub const DUPLICATE: HeaderName = HeaderName::from_static("reelmesh-duplicate");

/// What is guaranteed for a complete upload; see [`protocol::upload::Storage::header`].
pub const STORAGE: HeaderName = HeaderName::from_static("reelmesh-storage");

/// Number of nodes that have a copy of each chunk before it is acknowledged.
pub const COPIES: HeaderName = HeaderName::from_static("reelmesh-copies");

/// Authorises one upload on nodes where the browser is not signed in.
pub const TICKET: HeaderName = HeaderName::from_static("reelmesh-upload-ticket");

/// Hash of the whole file, from a client that has resumed an upload.
pub const BLAKE3: HeaderName = HeaderName::from_static("reelmesh-blake3");

/// Headers that cross-origin requests can send.
pub const ALLOWED: &str = "Authorization, Content-Type, Reelmesh-Blake3, Reelmesh-Upload-Ticket, Tus-Resumable, Upload-Checksum, \
    Upload-Concat, Upload-Defer-Length, Upload-Length, Upload-Metadata, Upload-Offset, \
    X-HTTP-Method-Override, X-Request-ID, X-Requested-With";

/// Response headers that cross-origin scripts can read.
pub const EXPOSED: &str = "Location, Reelmesh-Copies, Reelmesh-Duplicate, Reelmesh-Storage, Reelmesh-Upload-Ticket, Reelmesh-Video-Id, Tus-Checksum-Algorithm, Tus-Extension, \
    Tus-Max-Size, Tus-Resumable, Tus-Version, Upload-Concat, Upload-Defer-Length, Upload-Expires, \
    Upload-Length, Upload-Metadata, Upload-Offset";

/// Why a header is invalid. Each message is a complete sentence.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("The {0} header is missing.")]
    Missing(&'static str),
    #[error("The {0} header must be a whole number of bytes.")]
    Number(&'static str),
    #[error("The Upload-Metadata header must be a list of keys and base64 values.")]
    Metadata,
    #[error("The Upload-Metadata header is longer than {METADATA_BYTES_MAX} bytes.")]
    MetadataTooLong,
    #[error("The `sequence` key of the Upload-Metadata header must be the ID of a video.")]
    Sequence,
    #[error(
        "The `intake` key of the Upload-Metadata header must be the JSON of an intake from a plan."
    )]
    Intake,
    #[error(
        "The `{}` key of the Upload-Metadata header is not valid.",
        resume::METADATA_KEY
    )]
    Resume,
    #[error("The Upload-Defer-Length header must be 1.")]
    DeferLength,
    #[error("The {0} and {1} headers cannot be combined.")]
    Both(&'static str, &'static str),
    #[error(
        "The Upload-Concat header must be `partial`, or `final;` followed by a list of uploads on this node."
    )]
    Concat,
    #[error("The Upload-Concat header lists more than {PARTS_MAX} uploads.")]
    TooManyParts,
    #[error(
        "The Upload-Checksum header must contain a supported algorithm and a base64 hash. An OPTIONS request lists the algorithms in Tus-Checksum-Algorithm."
    )]
    Checksum,
}

/// The method to apply: some proxies allow only GET and POST, so a `POST` may carry the real method
/// in a header.
pub fn effective_method(method: &Method, headers: &HeaderMap) -> Method {
    if *method != Method::POST {
        return method.clone();
    }
    let given = headers.get(METHOD_OVERRIDE);
    match given.and_then(|value| value.to_str().ok()) {
        Some(name) => match name.trim().to_ascii_uppercase().as_str() {
            "PATCH" => Method::PATCH,
            "DELETE" => Method::DELETE,
            "HEAD" => Method::HEAD,
            "OPTIONS" => Method::OPTIONS,
            _ => Method::POST,
        },
        None => Method::POST,
    }
}

/// Whether the client uses the supported protocol version.
pub fn is_version_supported(headers: &HeaderMap) -> bool {
    headers
        .get(TUS_RESUMABLE)
        .is_some_and(|version| version.as_bytes() == VERSION.as_bytes())
}

/// Whether the body contains upload data.
pub fn is_chunk(headers: &HeaderMap) -> bool {
    headers
        .get(header::CONTENT_TYPE)
        .and_then(|value| value.to_str().ok())
        .and_then(|value| value.split(';').next())
        .is_some_and(|kind| {
            kind.trim()
                .eq_ignore_ascii_case("application/offset+octet-stream")
        })
}

/// `Upload-Offset`.
///
/// # Errors
/// The header is missing or not a number.
pub fn offset(headers: &HeaderMap) -> Result<u64, Error> {
    number(headers, &UPLOAD_OFFSET, "Upload-Offset")?.ok_or(Error::Missing("Upload-Offset"))
}

/// The kind of upload that a `POST` request creates.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Creation {
    /// A regular or partial upload. `length` is `None` if it is deferred.
    Upload { length: Option<u64>, is_part: bool },
    /// A file concatenated from partial uploads.
    Final(Vec<UploadId>),
}

/// Parses `Upload-Length`, `Upload-Defer-Length` and `Upload-Concat`.
///
/// # Errors
/// The headers are missing, contradict each other or violate the specification.
pub fn creation(headers: &HeaderMap) -> Result<Creation, Error> {
    let length = length(headers)?;
    let is_deferred = match headers.get(UPLOAD_DEFER_LENGTH) {
        None => false,
        Some(value) if value.as_bytes() == b"1" => true,
        Some(_) => return Err(Error::DeferLength),
    };
    if length.is_some() && is_deferred {
        return Err(Error::Both("Upload-Length", "Upload-Defer-Length"));
    }
    let is_part = match concat(headers)? {
        None => false,
        Some(Concat::Partial) => true,
        Some(Concat::Final(parts)) => {
            return match (length, is_deferred) {
                (None, false) => Ok(Creation::Final(parts)),
                (Some(_), _) => Err(Error::Both("Upload-Concat: final", "Upload-Length")),
                (None, true) => Err(Error::Both("Upload-Concat: final", "Upload-Defer-Length")),
            };
        }
    };
    if length.is_none() && !is_deferred {
        return Err(Error::Missing("Upload-Length"));
    }
    Ok(Creation::Upload { length, is_part })
}

enum Concat {
    Partial,
    Final(Vec<UploadId>),
}

fn concat(headers: &HeaderMap) -> Result<Option<Concat>, Error> {
    let Some(value) = headers.get(UPLOAD_CONCAT) else {
        return Ok(None);
    };
    let text = value.to_str().map_err(|_| Error::Concat)?.trim();
    if text == "partial" {
        return Ok(Some(Concat::Partial));
    }
    let urls = text.strip_prefix("final;").ok_or(Error::Concat)?;
    let mut parts = Vec::new();
    for url in urls.split_ascii_whitespace() {
        if parts.len() == PARTS_MAX {
            return Err(Error::TooManyParts);
        }
        // The URL can be absolute or relative. Only its last segment is used, because the node does
        // not know which address the client uses.
        let id = url.trim_end_matches('/').rsplit('/').next();
        parts.push(id.and_then(|id| id.parse().ok()).ok_or(Error::Concat)?);
    }
    if parts.is_empty() {
        return Err(Error::Concat);
    }
    Ok(Some(Concat::Final(parts)))
}

/// `Upload-Length`, if present.
///
/// # Errors
/// The header is not a number.
pub fn length(headers: &HeaderMap) -> Result<Option<u64>, Error> {
    number(headers, &UPLOAD_LENGTH, "Upload-Length")
}

/// The expected checksum of a request's body.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Checksum {
    pub algorithm: Algorithm,
    pub hash: Vec<u8>,
}

/// `Upload-Checksum` in the headers or trailers of a request.
///
/// # Errors
/// The header is malformed, or its algorithm is not one of [`CHECKSUMS`].
pub fn checksum(headers: &HeaderMap) -> Result<Option<Checksum>, Error> {
    let Some(value) = headers.get(UPLOAD_CHECKSUM) else {
        return Ok(None);
    };
    let text = value.to_str().map_err(|_| Error::Checksum)?.trim();
    let (name, hash) = text.split_once(' ').ok_or(Error::Checksum)?;
    let known = CHECKSUMS
        .iter()
        .find(|(known, _)| name.eq_ignore_ascii_case(known));
    let &(_, algorithm) = known.ok_or(Error::Checksum)?;
    let hash = BASE64_STANDARD
        .decode(hash.trim())
        .map_err(|_| Error::Checksum)?;
    Ok(Some(Checksum { algorithm, hash }))
}

/// Whether the checksum follows as a trailer.
pub fn has_checksum_trailer(headers: &HeaderMap) -> bool {
    let names = headers.get_all(header::TRAILER);
    names
        .iter()
        .filter_map(|value| value.to_str().ok())
        .flat_map(|value| value.split(','))
        .any(|name| name.trim().eq_ignore_ascii_case("upload-checksum"))
}

/// `Content-Length`, if present.
pub fn content_length(headers: &HeaderMap) -> Option<u64> {
    number(headers, &header::CONTENT_LENGTH, "Content-Length")
        .ok()
        .flatten()
}

fn number(
    headers: &HeaderMap,
    name: &HeaderName,
    shown: &'static str,
) -> Result<Option<u64>, Error> {
    let Some(value) = headers.get(name) else {
        return Ok(None);
    };
    // `parse` alone would accept a plus sign.
    let digits = value.to_str().ok().filter(|text| {
        !text.is_empty() && text.len() <= 19 && text.bytes().all(|byte| byte.is_ascii_digit())
    });
    digits
        .and_then(|text| text.parse().ok())
        .map(Some)
        .ok_or(Error::Number(shown))
}

/// Metadata that a client sends with a file.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Metadata {
    /// The header as received, to be returned to clients; `None` if there was none.
    pub raw: Option<String>,
    values: BTreeMap<String, String>,
}

impl Metadata {
    /// Parses `Upload-Metadata`. An empty header counts as none: tuspy always sends one.
    ///
    /// # Errors
    /// The header is too long or violates the specification.
    pub fn parse(headers: &HeaderMap) -> Result<Self, Error> {
        let Some(value) = headers.get(UPLOAD_METADATA) else {
            return Ok(Self::default());
        };
        if value.len() > METADATA_BYTES_MAX {
            return Err(Error::MetadataTooLong);
        }
        Self::stored(Some(value.to_str().map_err(|_| Error::Metadata)?))
    }

    /// Parses the text of the header, as an upload stores it.
    ///
    /// # Errors
    /// The text violates the specification.
    pub fn stored(raw: Option<&str>) -> Result<Self, Error> {
        let raw = raw.unwrap_or_default().trim();
        if raw.is_empty() {
            return Ok(Self::default());
        }
        let mut values = BTreeMap::new();
        for pair in raw.split(',') {
            let mut words = pair.split_ascii_whitespace();
            let key = words.next().ok_or(Error::Metadata)?;
            let bytes = BASE64_STANDARD
                .decode(words.next().unwrap_or_default())
                .map_err(|_| Error::Metadata)?;
            if words.next().is_some() {
                return Err(Error::Metadata);
            }
            let text = String::from_utf8_lossy(&bytes).into_owned();
            if values.insert(key.to_owned(), text).is_some() {
                return Err(Error::Metadata);
            }
        }
        Ok(Self {
            raw: Some(raw.to_owned()),
            values,
        })
    }

    /// The file name: `filename`, or `name` as some clients send it.
    pub fn filename(&self) -> Option<&str> {
        ["filename", "name"]
            .iter()
            .filter_map(|key| self.values.get(*key))
            .map(String::as_str)
            .find(|name| !name.trim().is_empty())
    }

    /// Drops everything except the file name.
    pub(super) fn filename_only(mut self) -> Self {
        self.values
            .retain(|key, _| key == "filename" || key == "name");
        self.raw = None;
        self
    }

    /// Id or name of the project that the video is for.
    pub fn project(&self) -> Option<&str> {
        let value = self.values.get("project").map(String::as_str);
        value.filter(|value| !value.is_empty())
    }

    /// The image sequence that the file is a pack of frames for.
    ///
    /// # Errors
    /// The value is not an ID.
    pub fn sequence(&self) -> Result<Option<VideoId>, Error> {
        let value = self.values.get("sequence").filter(|it| !it.is_empty());
        value
            .map(|it| it.parse().map_err(|_| Error::Sequence))
            .transpose()
    }

    /// The file's source, destination and detection. A value that isn't a JSON object is the client's
    /// own metadata, which can have any key.
    ///
    /// # Errors
    /// The object is not an intake.
    pub fn intake(&self) -> Result<Option<Box<Intake>>, Error> {
        self.values
            .get("intake")
            .filter(|value| value.trim_start().starts_with('{'))
            .map(|value| serde_json::from_str(value).map_err(|_| Error::Intake))
            .or_else(|| self.checksum_intake().map(Ok))
            .transpose()
    }

    /// Makes the node verify a card with its checksum file, so that a damaged card isn't safe to erase.
    fn checksum_intake(&self) -> Option<Box<Intake>> {
        checksum_files::base(Path::new(&self.location()?.path))?;
        Some(Box::new(Intake {
            detect: Detect::CARD.with(Detect::CHECKSUMS),
            is_sidecar: true,
            ..Intake::default()
        }))
    }

    /// The key by which the client resumes an earlier upload.
    ///
    /// # Errors
    /// The value is not such a request.
    pub fn resume(&self) -> Result<Option<Resume>, Error> {
        let value = self.values.get(resume::METADATA_KEY);
        value
            .map(|value| serde_json::from_str(value).map_err(|_| Error::Resume))
            .transpose()
    }

    /// The file's location on a camera card. `card` is a key shared by all files of the card,
    /// `cardName` is the card's display name, and `cardPath` is the path within the card's folder.
    pub fn location(&self) -> Option<CardLocation> {
        let value = |key: &str| self.values.get(key).filter(|value| !value.is_empty());
        let key = value("card")?;
        Some(CardLocation {
            card: node_base::card_manifest::id_of_key(key),
            name: value("cardName").unwrap_or(key).clone(),
            path: value("cardPath")?.clone(),
            files: value("cardFiles").and_then(|files| files.parse().ok()),
            expected: None,
        })
    }
}

/// Formats a date for HTTP headers (RFC 9110, 5.6.7).
pub fn http_date(at: Timestamp) -> Option<String> {
    let at = jiff::Timestamp::from_millisecond(at.as_millis()).ok()?;
    jiff::fmt::rfc2822::DateTimePrinter::new()
        .timestamp_to_rfc9110_string(&at)
        .ok()
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;

    fn with(name: HeaderName, value: &str) -> HeaderMap {
        HeaderMap::from_iter([(name, HeaderValue::try_from(value).unwrap())])
    }

    #[test]
    fn only_digits_are_parsed_as_numbers() {
        let check = |text, number: Option<u64>| {
            assert_eq!(offset(&with(UPLOAD_OFFSET, text)).ok(), number, "{text:?}");
        };
        check("0", Some(0));
        check("9000000000000000000", Some(9_000_000_000_000_000_000));
        for text in ["", "+1", "-1", "1.5", "0x10", "1 ", "99999999999999999999"] {
            check(text, None);
        }
        assert_eq!(
            offset(&HeaderMap::new()),
            Err(Error::Missing("Upload-Offset"))
        );
    }

    #[test]
    fn metadata_is_parsed_and_returned() {
        let headers = with(UPLOAD_METADATA, "filename cmVlbC5tb3Y=,relative");
        let metadata = Metadata::parse(&headers).unwrap();
        assert_eq!(metadata.filename(), Some("reel.mov"));
        assert_eq!(
            metadata.raw.as_deref(),
            Some("filename cmVlbC5tb3Y=,relative")
        );
        let headers = with(UPLOAD_METADATA, "filetype dmlkZW8=,name eC5tcDQ=");
        assert_eq!(Metadata::parse(&headers).unwrap().filename(), Some("x.mp4"));
    }

    #[test]
    fn the_checksum_file_of_a_card_is_detected_without_a_plan() {
        for (path, is_detected) in [("ascmhl/1.mhl", Some(true)), ("a.mov", None)] {
            let text = format!("card QQ==,cardPath {}", BASE64_STANDARD.encode(path));
            let metadata = Metadata::parse(&with(UPLOAD_METADATA, &text)).unwrap();

            let intake = metadata.intake().unwrap();
            let found = intake.map(|intake| intake.detect.has(Detect::CHECKSUMS));
            assert_eq!(found, is_detected, "{path}");
        }
    }

    #[test]
    fn empty_metadata_is_none() {
        for text in ["", " "] {
            let metadata = Metadata::parse(&with(UPLOAD_METADATA, text)).unwrap();
            assert_eq!(metadata, Metadata::default());
        }
    }

    #[test]
    fn bad_metadata_is_an_error() {
        for text in [
            "filename !!!",
            "a YQ==,,b YQ==",
            "a YQ==,a YQ==",
            "a YQ== more",
        ] {
            let parsed = Metadata::parse(&with(UPLOAD_METADATA, text));
            assert_eq!(parsed, Err(Error::Metadata), "{text:?}");
        }
        let long = format!("a {}", "A".repeat(METADATA_BYTES_MAX));
        let headers =
            HeaderMap::from_iter([(UPLOAD_METADATA, HeaderValue::try_from(long).unwrap())]);
        assert_eq!(Metadata::parse(&headers), Err(Error::MetadataTooLong));
    }

    #[test]
    fn the_kind_of_upload_follows_from_three_headers() {
        let id = "01890000-0000-7000-8000-000000000000";
        let check = |pairs: &[(HeaderName, String)], expected: Option<Creation>| {
            let headers = pairs
                .iter()
                .map(|(name, value)| (name.clone(), HeaderValue::try_from(value).unwrap()));
            let headers: HeaderMap = headers.collect();
            assert_eq!(creation(&headers).ok(), expected, "{pairs:?}");
        };
        let upload = |length, is_part| Some(Creation::Upload { length, is_part });
        let length = (UPLOAD_LENGTH, "7".to_owned());
        let later = (UPLOAD_DEFER_LENGTH, "1".to_owned());
        let concat = |text: &str| (UPLOAD_CONCAT, text.to_owned());
        check(std::slice::from_ref(&length), upload(Some(7), false));
        check(std::slice::from_ref(&later), upload(None, false));
        check(&[length.clone(), concat("partial")], upload(Some(7), true));
        check(&[later.clone(), concat("partial")], upload(None, true));
        let two = format!("final;/a/{id} https://x.example/up/{id}/");
        let parts = vec![id.parse().unwrap(), id.parse().unwrap()];
        check(&[concat(&two)], Some(Creation::Final(parts)));
        check(&[concat(&two), length.clone()], None);
        check(&[concat(&two), later.clone()], None);
        check(&[length.clone(), later], None);
        check(&[(UPLOAD_DEFER_LENGTH, "2".to_owned())], None);
        check(&[concat("partial")], None);
        for bad in [
            "final",
            "final;",
            "final; ",
            "final;/x",
            "finish;/a",
            "Partial",
        ] {
            check(&[length.clone(), concat(bad)], None);
        }
        let many = format!("final;{}", format!("/a/{id} ").repeat(PARTS_MAX + 1));
        check(&[concat(&many)], None);
    }

    #[test]
    fn checksums_are_parsed_and_unknown_algorithms_refused() {
        let check = |text| checksum(&with(UPLOAD_CHECKSUM, text));
        let found = check("sha1 Kq5sNclPz7QV2+lfQIuc6R7oRu0=").unwrap().unwrap();
        assert_eq!((found.algorithm, found.hash.len()), (Algorithm::Sha1, 20));
        assert!(check("SHA256 AA==").is_ok());
        for bad in ["", "sha1", "sha3 AA==", "sha1 !!", "sha1 AA== x"] {
            assert_eq!(check(bad), Err(Error::Checksum), "{bad}");
        }
        assert!(has_checksum_trailer(&with(
            header::TRAILER,
            "X, upload-checksum"
        )));
        assert!(!has_checksum_trailer(&HeaderMap::new()));
    }

    #[test]
    fn only_post_can_override_the_method() {
        let headers = with(METHOD_OVERRIDE, "patch");
        assert_eq!(effective_method(&Method::POST, &headers), Method::PATCH);
        assert_eq!(effective_method(&Method::GET, &headers), Method::GET);
        let headers = with(METHOD_OVERRIDE, "BREW");
        assert_eq!(effective_method(&Method::POST, &headers), Method::POST);
    }

    #[test]
    fn dates_have_the_http_format() {
        let at = Timestamp::from_millis(1_795_377_600_250);
        assert_eq!(
            http_date(at).as_deref(),
            Some("Sun, 22 Nov 2026 20:00:00 GMT")
        );
    }
}
