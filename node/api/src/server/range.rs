//! Pure: evaluates `Range`, `If-Range` and `If-None-Match` (RFC 9110, 13 and 14).

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::ops::{Bound, Range};

use axum::http::HeaderMap;
use headers::{ETag, HeaderMapExt as _, IfNoneMatch, IfRange};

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

/// Evaluates the `Range` header for an object of `size` bytes. If `If-Range` doesn't name `etag`,
/// the client has another version and needs the whole object.
pub(crate) fn evaluate(headers: &HeaderMap, etag: &str, size: u64) -> RangeRequest {
    let is_other_version = match headers.typed_try_get::<IfRange>() {
        Ok(None) => false,
        Ok(Some(condition)) => condition.is_modified(etag.parse().ok().as_ref(), None),
        Err(_) => true,
    };
    let header = headers.typed_get::<headers::Range>();
    let Some(header) = header.filter(|_| !is_other_version) else {
        return RangeRequest::Whole;
    };

    let ranges: Vec<_> = header.satisfiable_ranges(size).take(2).collect();
    match ranges[..] {
        [(Bound::Included(first), Bound::Included(last))] if last < first => RangeRequest::Whole,
        [(Bound::Included(first), _)] if first >= size => RangeRequest::Unsatisfiable,
        [(Bound::Included(first), Bound::Included(last))] if last < size => {
            RangeRequest::Part(first..last + 1)
        }
        [(Bound::Included(first), _)] => RangeRequest::Part(first..size),
        _ => RangeRequest::Whole,
    }
}

/// Whether `If-None-Match` names `etag`, so that the client already has the object.
pub(crate) fn is_cached(headers: &HeaderMap, etag: &str) -> bool {
    let condition = headers.typed_get::<IfNoneMatch>();
    condition
        .zip(etag.parse::<ETag>().ok())
        .is_some_and(|(condition, etag)| !condition.precondition_passes(&etag))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(fields: &[(&'static str, &str)]) -> HeaderMap {
        let parse = |(name, value): &(&str, &str)| (name.parse().unwrap(), value.parse().unwrap());
        fields.iter().map(parse).collect()
    }

    fn of(range: &str, size: u64) -> RangeRequest {
        evaluate(&request(&[("range", range)]), "\"e\"", size)
    }

    #[test]
    fn single_ranges() {
        for (range, part) in [
            ("bytes=0-0", 0..1),
            ("bytes=10-19", 10..20),
            ("bytes=90-", 90..100),
            ("bytes=90-1000", 90..100),
            ("bytes=-7", 93..100),
            ("bytes=99-18446744073709551615", 99..100),
        ] {
            assert_eq!(of(range, 100), RangeRequest::Part(part), "{range}");
        }
        for range in ["bytes=100-", "bytes=100-200", "bytes=-0"] {
            assert_eq!(of(range, 100), RangeRequest::Unsatisfiable, "{range}");
        }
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
            "bytes=-700",
            "items=0-1",
            "bytes=0-1,3-4",
        ] {
            assert_eq!(of(range, 100), RangeRequest::Whole, "{range}");
        }
        assert_eq!(of("bytes=-1", 0), RangeRequest::Whole);
    }

    #[test]
    fn if_range_is_strong() {
        let part = |tag| {
            let headers = request(&[("range", "bytes=0-0"), ("if-range", tag)]);
            evaluate(&headers, "\"e\"", 100)
        };
        assert_eq!(part("\"e\""), RangeRequest::Part(0..1));
        for tag in ["W/\"e\"", "\"other\"", "e", "Sun, 22 Nov 2026 20:00:00 GMT"] {
            assert_eq!(part(tag), RangeRequest::Whole, "{tag}");
        }
    }

    #[test]
    fn if_none_match_is_weak() {
        let cached = |tags| is_cached(&request(&[("if-none-match", tags)]), "\"e\"");
        assert!(cached("\"a\", W/\"e\""));
        assert!(cached("*"));
        assert!(!cached("\"a\""));
        assert!(!is_cached(&request(&[]), "\"e\""));
    }
}
