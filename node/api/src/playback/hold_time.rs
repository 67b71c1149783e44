//! Decides how long a request can wait for its segment before it gets 503.
//!
//! The response must arrive before the player's timeout. Players limit the number of their retries,
//! so a shorter hold than necessary makes them give up sooner.

use std::time::Duration;

use axum::http::{HeaderMap, header};

use crate::error::Error;
use crate::server::extract::{accept_parameter, text};

/// The longest hold. Shorter than the timeouts of common proxies.
pub(super) const LONGEST_S: u64 = 25;
/// The hold for an unknown client. It can be Apple's player behind a CDN that removes headers.
const DEFAULT_S: u64 = 5;

/// The hold for each part of a `User-Agent`. The first match wins.
const PLAYERS: [(&str, u64); 7] = [
    // FFmpeg skips a segment after an error, so players like it must get as few as possible.
    ("Lavf/", LONGEST_S),
    ("mpv", LONGEST_S),
    ("VLC/", LONGEST_S),
    ("GStreamer", LONGEST_S),
    // ExoPlayer times out after 8 s. By default it sends Android's name.
    ("ExoPlayer", 7),
    ("Dalvik/", 7),
    // hls.js and Shaka Player time out after 10 s.
    ("Mozilla/", 9),
];

/// The hold for a request with `headers`, whose playlist has a target duration of `target_s`.
pub(super) fn of(headers: &HeaderMap, target_s: u64) -> Duration {
    let seconds = requested_s(headers).unwrap_or_else(|| player_s(headers, target_s));
    Duration::from_secs(seconds.min(LONGEST_S))
}

/// The response at the end of a hold. It is not a 404, after which players give up.
pub(super) fn not_ready() -> Error {
    let detail = "The segment is still being rendered. Try again in a few seconds.";
    Error::unavailable("segment_not_ready", detail)
}

/// Parses `Accept: */*;wait=25`. `Prefer` would need a CORS preflight for each segment, and a query
/// parameter would change its cache key.
fn requested_s(headers: &HeaderMap) -> Option<u64> {
    accept_parameter(headers, "wait")
}

fn player_s(headers: &HeaderMap, target_s: u64) -> u64 {
    let agent = text(headers, &header::USER_AGENT).unwrap_or_default();
    // Apple's player times out after about one target duration. Safari and apps can replace its name.
    if agent.contains("AppleCoreMedia") || headers.contains_key("x-playback-session-id") {
        return target_s.saturating_sub(1).clamp(1, DEFAULT_S);
    }
    let player = PLAYERS.iter().find(|(name, _)| agent.contains(name));
    player.map_or(DEFAULT_S, |(_, seconds)| *seconds)
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;

    #[test]
    fn only_apples_player_depends_on_the_target_duration() {
        for (agent, target_s, expected_s) in [
            ("AppleCoreMedia/1.0.0", 1, 1),
            ("AppleCoreMedia/1.0.0", 4, 3),
            ("AppleCoreMedia/1.0.0", 10, 5),
            ("Mozilla/5.0", 2, 9),
            ("Amazon CloudFront", 2, 5),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert(header::USER_AGENT, HeaderValue::from_static(agent));
            assert_eq!(of(&headers, target_s).as_secs(), expected_s, "{agent}");
        }
    }
}
