//! Pure: evaluates `Range`, `If-Range` and `If-None-Match` (RFC 9110, 13 and 14).

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::ops::Range;

/// The part of an object that a request asks for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum RangeRequest {
    /// The whole object. Also used for `Range` headers that a server may ignore: multiple ranges,
    /// other units or invalid syntax.
    Whole,
    Part(Range<u64>),
    /// The range starts beyond the end. The response is 416, with the object's size.
    Unsatisfiable,
}

/// Evaluates the `Range` header for an object of `size` bytes. `if_range` is compared with `etag`
/// strongly; if they differ, the client has another version and needs the whole object.
pub(crate) fn evaluate(
    range: Option<&str>,
    if_range: Option<&str>,
    etag: &str,
    size: u64,
) -> RangeRequest {
    let Some(range) = range else {
        return RangeRequest::Whole;
    };
    if if_range.is_some_and(|tag| tag.starts_with("W/") || tag != etag) {
        return RangeRequest::Whole;
    }
    let Some((unit, set)) = range.split_once('=') else {
        return RangeRequest::Whole;
    };
    let Some((first, last)) = set.trim().split_once('-') else {
        return RangeRequest::Whole;
    };
    if !unit.trim().eq_ignore_ascii_case("bytes") || last.contains(',') {
        return RangeRequest::Whole;
    }
    let (Ok(first), Ok(last)) = (number(first), number(last)) else {
        return RangeRequest::Whole;
    };
    match (first, last) {
        (None, None) => RangeRequest::Whole,
        (Some(first), Some(last)) if last < first => RangeRequest::Whole,
        (Some(first), _) if first >= size => RangeRequest::Unsatisfiable,
        (Some(first), last) => {
            RangeRequest::Part(first..last.map_or(size, |last| size.min(last.saturating_add(1))))
        }
        (None, Some(0)) => RangeRequest::Unsatisfiable,
        (None, Some(_)) if size == 0 => RangeRequest::Unsatisfiable,
        (None, Some(suffix)) => RangeRequest::Part(size.saturating_sub(suffix)..size),
    }
}

/// The text is neither a number nor empty.
struct Malformed;

/// Parses the number in `text`; `None` for an empty text. Numbers beyond 64 bits are clamped.
fn number(text: &str) -> Result<Option<u64>, Malformed> {
    let text = text.trim();
    if text.is_empty() {
        return Ok(None);
    }
    if !text.bytes().all(|b| b.is_ascii_digit()) {
        return Err(Malformed);
    }
    Ok(Some(text.parse().unwrap_or(u64::MAX)))
}

/// Whether one of the tags in `header` is `etag`, by the weak comparison of RFC 9110, 8.8.3.2.
pub(crate) fn none_match(header: Option<&str>, etag: &str) -> bool {
    header.is_some_and(|header| {
        header.trim() == "*" || header.split(',').any(|tag| opaque(tag) == opaque(etag))
    })
}

/// A tag without the `W/` prefix.
fn opaque(tag: &str) -> &str {
    let tag = tag.trim();
    tag.strip_prefix("W/").unwrap_or(tag)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(range: &str, expect: &RangeRequest) {
        assert_eq!(
            &evaluate(Some(range), None, "\"e\"", 100),
            expect,
            "{range}"
        );
    }

    #[test]
    fn single_ranges() {
        check("bytes=0-0", &RangeRequest::Part(0..1));
        check("bytes=10-19", &RangeRequest::Part(10..20));
        check("bytes=90-", &RangeRequest::Part(90..100));
        check("bytes=90-1000", &RangeRequest::Part(90..100));
        check("bytes=-7", &RangeRequest::Part(93..100));
        check("bytes=-700", &RangeRequest::Part(0..100));
        check("Bytes= 1-2 ", &RangeRequest::Part(1..3));
        check(
            "bytes=99-99999999999999999999999",
            &RangeRequest::Part(99..100),
        );
        check("bytes=100-", &RangeRequest::Unsatisfiable);
        check(
            "bytes=99999999999999999999999-",
            &RangeRequest::Unsatisfiable,
        );
        check("bytes=-0", &RangeRequest::Unsatisfiable);
    }

    #[test]
    fn invalid_and_multiple_ranges_get_the_whole_object() {
        for range in [
            "",
            "bytes",
            "bytes=",
            "bytes=-",
            "bytes=2-1",
            "bytes=a-b",
            "bytes=+1-2",
            "items=0-1",
            "bytes=0-1,3-4",
            "bytes=0,1-2",
        ] {
            check(range, &RangeRequest::Whole);
        }
        assert_eq!(evaluate(None, None, "\"e\"", 100), RangeRequest::Whole);
        assert_eq!(
            evaluate(Some("bytes=-1"), None, "\"e\"", 0),
            RangeRequest::Unsatisfiable
        );
    }

    #[test]
    fn if_range_is_strong() {
        let part = |if_range| evaluate(Some("bytes=0-0"), Some(if_range), "\"e\"", 100);
        assert_eq!(part("\"e\""), RangeRequest::Part(0..1));
        assert_eq!(part("W/\"e\""), RangeRequest::Whole);
        assert_eq!(part("\"other\""), RangeRequest::Whole);
        assert_eq!(part("Sun, 22 Nov 2026 20:00:00 GMT"), RangeRequest::Whole);
    }

    #[test]
    fn if_none_match_is_weak() {
        assert!(none_match(Some("\"a\", W/\"e\""), "\"e\""));
        assert!(none_match(Some("*"), "\"e\""));
        assert!(!none_match(Some("\"a\""), "\"e\""));
        assert!(!none_match(None, "\"e\""));
    }
}
