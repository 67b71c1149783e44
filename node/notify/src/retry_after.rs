//! Pure: parses the `Retry-After` header (RFC 9110, 10.2.3).

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::time::UNIX_EPOCH;

use protocol::time::{Span, Timestamp};

/// Longer delays are shortened to this, which is also the longest backoff.
const DELAY_MAX_SECS: u64 = 3_600;

/// The time before which the receiver wants no retry. `value` is a number of seconds or a date.
pub(crate) fn parse(value: &str, now: Timestamp) -> Option<Timestamp> {
    let value = value.trim();
    let secs = if !value.is_empty() && value.bytes().all(|byte| byte.is_ascii_digit()) {
        value.parse().unwrap_or(u64::MAX)
    } else {
        let date = httpdate::parse_http_date(value).ok()?;
        let date_secs = date.duration_since(UNIX_EPOCH).ok()?.as_secs();
        date_secs.saturating_sub(u64::try_from(now.as_millis() / 1000).ok()?)
    };
    Some(now + Span::from_secs(secs.min(DELAY_MAX_SECS)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seconds_and_dates_give_a_bounded_delay() {
        // 14 November 2023, 22:13:20 UTC.
        let now = Timestamp::from_millis(1_700_000_000_000);
        for (value, secs) in [
            ("90", Some(90)),
            ("0", Some(0)),
            ("86400", Some(3_600)),
            ("99999999999999999999999", Some(3_600)),
            ("Tue, 14 Nov 2023 22:15:00 GMT", Some(100)),
            ("Tuesday, 14-Nov-23 22:15:00 GMT", Some(100)),
            ("Tue, 14 Nov 2023 22:00:00 GMT", Some(0)),
            ("Wed, 15 Nov 2023 22:00:00 GMT", Some(3_600)),
            ("-1", None),
            ("soon", None),
            ("", None),
        ] {
            let expected = secs.map(|secs| now + Span::from_secs(secs));
            assert_eq!(parse(value, now), expected, "{value}");
        }
    }
}
