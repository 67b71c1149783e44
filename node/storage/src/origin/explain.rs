//! Pure: turns a store's error response into a short explanation and a remedy.
//!
//! Only the code and the message of the response are shown: the rest may contain signed data.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

/// Maximum length of the store's message that is shown.
const SAID_MAX: usize = 300;

/// An explained error.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Explanation {
    /// The store's error message, or how the request failed.
    pub(super) said: String,
    /// The remedy, if known.
    pub(super) remedy: Option<&'static str>,
    pub(super) class: Class,
}

/// Whether the error also affects other requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Class {
    /// The store is unreachable or not working, so all requests fail.
    Away,
    /// The store rejects this node's credentials, so all requests fail.
    Refused,
    /// The bucket does not exist.
    NoBucket,
    /// Only this request failed.
    Other,
}

/// Remedy if no credentials are configured and the machine's metadata service has none.
pub(super) const NO_CREDENTIALS: &str = "no credentials were found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, AZURE_STORAGE_ACCOUNT_KEY or GOOGLE_APPLICATION_CREDENTIALS in the node's environment";

/// Remedy if the store is full.
pub(super) const FULL: &str = "the store is full: add space, or delete videos permanently and run `reelmesh origin sweep --retired`";

/// Remedy if an object is in an archive storage class.
pub(super) const ARCHIVED: &str = "the object is archived: restore it first";

/// Known error codes and texts with their remedies. The first match wins.
const KNOWN: [(&[&str], Class, &str); 20] = [
    (
        &[
            "NoSuchBucket",
            "ContainerNotFound",
            "The specified bucket does not exist",
        ],
        Class::NoBucket,
        "create the bucket or container, or correct its name in origin.url",
    ),
    (
        &["RequestTimeTooSkewed"],
        Class::Refused,
        "correct this machine's clock, preferably with NTP",
    ),
    (
        &[
            "169.254.169.254",
            "169.254.170.2",
            "metadata.google.internal",
            // These paths also match if `AWS_METADATA_ENDPOINT` changes the address.
            "/latest/api/token",
            "/latest/meta-data/",
        ],
        Class::Refused,
        NO_CREDENTIALS,
    ),
    (
        &["InvalidAccessKeyId", "InvalidClientTokenId", "NotSignedUp"],
        Class::Refused,
        "the store does not recognise the access key: correct AWS_ACCESS_KEY_ID, and check that the key belongs to the store at origin.endpoint",
    ),
    (
        &[
            "SignatureDoesNotMatch",
            "AuthenticationFailed",
            "InvalidSignature",
            // Azure's emulator sends a different error code, so match its message instead.
            "failed to authenticate the request",
        ],
        Class::Refused,
        "the secret does not match the key: correct AWS_SECRET_ACCESS_KEY or AZURE_STORAGE_ACCOUNT_KEY, and check origin.region",
    ),
    (
        &["ExpiredToken", "TokenExpired"],
        Class::Refused,
        "the credentials have expired: replace them in the node's environment",
    ),
    (
        &[
            "AuthorizationHeaderMalformed",
            "PermanentRedirect",
            "IllegalLocationConstraintException",
            "redirect without LOCATION",
            "TemporaryRedirect",
        ],
        Class::Refused,
        "the bucket is in another region: set origin.region",
    ),
    (
        &[
            "SlowDown",
            "TooManyRequests",
            "HTTP 429",
            "ServerBusy",
            "HTTP 503",
        ],
        Class::Away,
        "the store is throttling requests; if this continues, lower origin.requests_at_once",
    ),
    (
        &["with Object Lock parameters"],
        Class::Other,
        "a bucket with Object Lock requires checksums: set origin.checksum = \"sha256\"",
    ),
    (
        &["NotImplemented", "HTTP 501", "not yet implemented"],
        Class::Other,
        "the store does not support this request: try origin.conditional_put = \"none\" and origin.checksum = \"none\"",
    ),
    (
        &[
            "BadDigest",
            "InvalidDigest",
            "XAmzContentSHA256Mismatch",
            "MissingContentMD5",
        ],
        Class::Other,
        "the data changed in transit, or the store does not support checksums: try origin.checksum = \"none\"",
    ),
    (
        &["EntityTooSmall", "InvalidPart", "EntityTooLarge"],
        Class::Other,
        "the store requires a different part size: change origin.part_size",
    ),
    (
        &[
            "QuotaExceeded",
            "StorageFull",
            "No space left",
            "(os error 122)",
            "HTTP 507",
        ],
        Class::Away,
        FULL,
    ),
    (
        &[" is not responding", " does not exist or is not mounted"],
        Class::Away,
        "check the mount and its file server",
    ),
    (
        &["InvalidObjectState", "BlobArchived", "BlobBeingRehydrated"],
        Class::Other,
        ARCHIVED,
    ),
    (
        &[
            "AccessDenied",
            "AuthorizationFailure",
            "AuthorizationPermissionMismatch",
            "HTTP 403",
            "HTTP 401",
        ],
        Class::Refused,
        "the credentials lack a required permission: allow them to put, get, list and delete objects and to abort multipart uploads in this bucket",
    ),
    (
        &["certificate", "UnknownIssuer"],
        Class::Away,
        "the store's certificate is not trusted: set origin.ca_file to its CA certificate",
    ),
    (
        &["dns error", "failed to lookup", "Name or service not known"],
        Class::Away,
        "the host name cannot be resolved: correct origin.endpoint, or this machine's DNS settings",
    ),
    (
        &[
            "Connection refused",
            "tcp connect error",
            "error trying to connect",
            "Connect",
        ],
        Class::Away,
        "cannot connect to the store: check that it is running, that the firewall allows the connection, and that origin.endpoint is correct",
    ),
    (
        &["timed out", "timeout", "operation timed out"],
        Class::Away,
        "the store did not respond in time: check the network, or increase origin.request_timeout if the store is slow",
    ),
];

/// Explains an error, given its message and those of its sources, outermost first.
pub(super) fn explain(chain: &[String]) -> Explanation {
    let whole = chain.join(": ");
    let root = chain.last().map_or("", String::as_str);
    let status = status(&whole);
    let said = match (element(&whole, "Code"), element(&whole, "Message")) {
        // Remove the request id and time that Azure appends to the message.
        (Some(code), Some(message)) => {
            let message = message.split("RequestId:").next().unwrap_or(message);
            format!("{code}, {message}")
        }
        (Some(code), None) => code.to_owned(),
        _ => match status {
            // An HTML page comes from a proxy, not from the store.
            Some(status) if whole.contains("<html") || whole.contains("<HTML") => {
                format!("HTTP {status} with an HTML page, probably from a proxy")
            }
            Some(status) => format!("HTTP {status}"),
            None => root.to_owned(),
        },
    };
    // Search for known codes only in the parts where stores put them. The whole text includes the
    // object key, which could match a code by accident.
    let status_word = status.map_or(String::new(), |status| format!("HTTP {status}"));
    let evidence = format!("{said} {root} {status_word} {}", metadata(&whole));
    let known = KNOWN
        .iter()
        .find(|(words, ..)| words.iter().any(|word| evidence.contains(word)));
    let class = match (known, status) {
        (Some((_, class, _)), _) => *class,
        (None, Some(status)) if status >= 500 => Class::Away,
        (None, _) => Class::Other,
    };
    Explanation {
        said: tidy(&said),
        remedy: known.map(|(.., remedy)| *remedy),
        class,
    }
}

/// The remedy with this text, which another node has sent.
pub(super) fn known_remedy(text: &str) -> Option<&'static str> {
    let mut remedies = KNOWN.iter().map(|(.., remedy)| *remedy);
    remedies.find(|remedy| *remedy == text)
}

/// Rewords a remedy for an archive, which has the origin's keys for the connection.
pub(super) fn for_archive(remedy: &str) -> String {
    let renamed = remedy.replace("origin.", "archive.");
    // Keep only the diagnosis if the advice doesn't apply.
    match renamed.split_once([':', ';']) {
        Some((diagnosis, advice)) if advice.contains("origin") => diagnosis.to_owned(),
        _ => renamed,
    }
}

/// The address of the cloud metadata service, if the request went there.
fn metadata(text: &str) -> &str {
    KNOWN[2]
        .0
        .iter()
        .find(|host| text.contains(**host))
        .copied()
        .unwrap_or("")
}

/// Extracts the HTTP status from a text such as `... status code: 403 Forbidden: ...`.
fn status(text: &str) -> Option<u16> {
    let (_, rest) = text.split_once("status code: ")?;
    rest.get(..3)?.parse().ok()
}

pub(super) fn element<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    let (_, rest) = text.split_once(&format!("<{name}>"))?;
    let (inside, _) = rest.split_once(&format!("</{name}>"))?;
    Some(inside.trim()).filter(|inside| !inside.is_empty())
}

/// Shortens the text to one line and removes possible secrets: the queries of URLs, which may
/// contain signatures, and user names and passwords in them.
fn tidy(text: &str) -> String {
    let words = text.split_whitespace().map(|word| {
        let word = match word.split_once('?') {
            Some((front, _)) if front.contains('/') => front,
            _ => word,
        };
        let (scheme, rest) = word.split_once("://").unwrap_or(("", word));
        match rest.rsplit_once('@') {
            Some((_, host)) if !scheme.is_empty() => format!("{scheme}://{host}"),
            _ => word.to_owned(),
        }
    });
    let line = words.collect::<Vec<_>>().join(" ");
    let line = line.trim_end_matches('.');
    line.chars().take(SAID_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn explained(text: &str) -> Explanation {
        explain(&["Generic S3 error".to_owned(), text.to_owned()])
    }

    #[test]
    fn known_errors_are_explained_with_a_remedy() {
        for (text, said, remedy, class) in [
            (
                "Server returned non-2xx status code: 404 Not Found: <?xml?><Error><Code>NoSuchBucket</Code><Message>The specified bucket does not exist.</Message></Error>",
                "NoSuchBucket, The specified bucket does not exist",
                "origin.url",
                Class::NoBucket,
            ),
            (
                "status code: 403 Forbidden: <Error><Code>SignatureDoesNotMatch</Code><Message>Wrong.</Message><StringToSign>AKIA-SECRET</StringToSign></Error>",
                "SignatureDoesNotMatch, Wrong",
                "AWS_SECRET_ACCESS_KEY",
                Class::Refused,
            ),
            (
                "status code: 403 Forbidden: <Error><Code>RequestTimeTooSkewed</Code></Error>",
                "RequestTimeTooSkewed",
                "NTP",
                Class::Refused,
            ),
            (
                "status code: 400 Bad Request: <Error><Code>AuthorizationHeaderMalformed</Code><Message>the region 'a' is wrong; expecting 'b'</Message></Error>",
                "AuthorizationHeaderMalformed, the region 'a' is wrong; expecting 'b'",
                "origin.region",
                Class::Refused,
            ),
            (
                "status code: 503 Service Unavailable: ",
                "HTTP 503",
                "requests_at_once",
                Class::Away,
            ),
            (
                "error sending request for url: tcp connect error: Connection refused (os error 111)",
                "error sending request for url: tcp connect error: Connection refused (os error 111)",
                "that it is running",
                Class::Away,
            ),
            (
                "invalid peer certificate: UnknownIssuer",
                "invalid peer certificate: UnknownIssuer",
                "ca_file",
                Class::Away,
            ),
        ] {
            let explained = explained(text);
            assert_eq!(explained.said, said);
            assert!(explained.remedy.unwrap().contains(remedy), "{explained:?}");
            assert_eq!(explained.class, class, "{text}");
        }
        let page = explained("status code: 502 Bad Gateway: <html>sorry</html>");
        assert!(page.said.contains("proxy") && page.class == Class::Away);
        let none = explained("Error performing PUT http://169.254.169.254/latest/api/token");
        assert!(none.remedy.unwrap().contains("no credentials"), "{none:?}");
    }

    #[test]
    fn no_remedy_for_an_archive_mentions_the_origin() {
        for (.., remedy) in KNOWN {
            assert!(!for_archive(remedy).contains("origin"), "{remedy}");
        }
    }

    #[test]
    fn signatures_are_removed() {
        let seen = explained("cannot read https://s3.example/b/k?X-Amz-Signature=abc&X=1 at all");
        assert_eq!(seen.said, "cannot read https://s3.example/b/k at all");
        let seen =
            explained("proxy http://ann:S3CRET@proxy:3128 refuses /b/k?sig=S3CRET&se=1 again");
        assert_eq!(seen.said, "proxy http://proxy:3128 refuses /b/k again");
        assert!(explained("x".repeat(5000).as_str()).said.len() <= SAID_MAX);
    }
}
