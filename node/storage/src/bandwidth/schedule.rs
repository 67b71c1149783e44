//! Evaluates the weekly schedule of a site in its time zone.

use jiff::tz::TimeZone;
use protocol::cluster::site::Site;
use protocol::time::{Span, Timestamp};

const MINUTE_MS: i64 = 60_000;
const WEEK_MINUTES: u64 = 7 * 24 * 60;

/// The bandwidth limit of `site` at a time, in bytes per second; `None` is unlimited. A machine
/// that doesn't know the site's time zone uses the lowest limit of the schedule.
pub fn limit_at(site: &Site, at: Timestamp) -> Option<u64> {
    limit_in(site, time_zone(site).as_ref(), at.as_millis())
}

fn time_zone(site: &Site) -> Option<TimeZone> {
    if site.schedule.is_empty() || site.time_zone == "UTC" {
        return Some(TimeZone::UTC);
    }
    TimeZone::get(&site.time_zone).ok()
}

fn limit_in(site: &Site, zone: Option<&TimeZone>, at_ms: i64) -> Option<u64> {
    let (Some(zone), Ok(at)) = (zone, jiff::Timestamp::from_millisecond(at_ms)) else {
        return site.lowest_limit();
    };
    let local = zone.to_datetime(at);
    let weekday = local.weekday().to_monday_zero_offset().unsigned_abs();
    let (hour, minute) = (local.hour().unsigned_abs(), local.minute().unsigned_abs());
    site.limit(weekday, u16::from(hour) * 60 + u16::from(minute))
}

/// Estimates how long `bytes` take from `now` on, following the site's schedule.
///
/// `measured_bytes_per_s` is the current throughput, or 0 if it is unknown. Returns `None` if the
/// site is unlimited now and nothing was measured.
pub fn time_to_transfer(
    site: Option<&Site>,
    now: Timestamp,
    bytes: u64,
    measured_bytes_per_s: u64,
) -> Option<Span> {
    if bytes == 0 {
        return Some(Span::from_millis(0));
    }
    let zone = site.and_then(time_zone);
    let limit = |at_ms| limit_in(site?, zone.as_ref(), at_ms);
    let mut at_ms = now.as_millis();
    let measured = Some(measured_bytes_per_s).filter(|&rate| rate > 0);
    let current = limit(at_ms);
    let known = measured.or(current)?;
    // Throughput near the limit says nothing about the link's capacity. Far below it, the link
    // itself is the bottleneck, and a higher limit won't help.
    let is_saturated = current.is_some_and(|limit| known >= limit / 4 * 3);
    let highest = site.into_iter().flat_map(|site| {
        let scheduled = site.schedule.iter().filter_map(|period| period.bytes_per_s);
        scheduled.chain(site.bytes_per_s)
    });
    let capacity = if is_saturated {
        highest.max().unwrap_or(known)
    } else {
        known
    };
    // Count in thousandths of a byte, so that a rate times milliseconds is exact.
    let total = u128::from(bytes) * 1000;
    let (mut done, mut elapsed_ms) = (0, 0);
    for _ in 0..WEEK_MINUTES {
        let rate = u128::from(limit(at_ms).unwrap_or(capacity).clamp(1, capacity));
        let step_ms = MINUTE_MS - at_ms.rem_euclid(MINUTE_MS);
        let step = u128::from(step_ms.unsigned_abs());
        if done + rate * step >= total {
            return Some(span(elapsed_ms + (total - done).div_ceil(rate)));
        }
        done += rate * step;
        elapsed_ms += step;
        at_ms = at_ms.saturating_add(step_ms);
    }
    // The schedule repeats every week.
    Some(span(elapsed_ms * total / done))
}

fn span(millis: u128) -> Span {
    Span::from_millis(u64::try_from(millis).unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use protocol::cluster::site::Period;

    use super::*;

    /// 1 MB/s, and 100 kB/s from Monday to Friday between 08:00 and 19:00.
    fn site(time_zone: &str) -> Site {
        Site {
            name: "lyon".to_owned(),
            time_zone: time_zone.to_owned(),
            bytes_per_s: Some(1_000_000),
            has_origin: false,
            schedule: vec![Period {
                days: 0b1_1111,
                from: 8 * 60,
                to: 19 * 60,
                bytes_per_s: Some(100_000),
            }],
        }
    }

    fn at(text: &str) -> Timestamp {
        Timestamp::from_millis(text.parse::<jiff::Timestamp>().unwrap().as_millisecond())
    }

    #[test]
    fn the_schedule_follows_daylight_saving_time() {
        let paris = TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap();
        let limit = |time| limit_in(&site("Europe/Paris"), Some(&paris), at(time).as_millis());
        // The clocks go forward on the Sunday between these two days.
        assert_eq!(limit("2026-03-27T06:59:59Z"), Some(1_000_000));
        assert_eq!(limit("2026-03-27T07:00:00Z"), Some(100_000));
        assert_eq!(limit("2026-03-30T05:59:59Z"), Some(1_000_000));
        assert_eq!(limit("2026-03-30T06:00:00Z"), Some(100_000));
        assert_eq!(limit("2026-03-30T17:00:00Z"), Some(1_000_000));
    }

    #[test]
    fn an_unknown_time_zone_gives_the_lowest_limit() {
        let sunday = at("2026-03-29T12:00:00Z");
        assert_eq!(limit_at(&site("UTC"), sunday), Some(1_000_000));
        assert_eq!(limit_at(&site("Nowhere/Town"), sunday), Some(100_000));
    }

    #[test]
    fn the_estimate_follows_the_schedule_and_the_measured_rate() {
        let (site, evening) = (site("UTC"), at("2026-03-30T18:00:00Z"));
        let seconds = |site, bytes, measured| {
            time_to_transfer(site, evening, bytes, measured).map(|span| span.as_millis() / 1000)
        };
        // 360 MB in the last limited hour, and the rest at ten times the rate.
        assert_eq!(seconds(Some(&site), 460_000_000, 0), Some(3700));
        assert_eq!(seconds(Some(&site), 460_000_000, 98_000), Some(3700));
        assert_eq!(seconds(Some(&site), 460_000_000, 10_000), Some(46_000));
        let week_bytes = (55 * 100_000 + 113 * 1_000_000) * 3600;
        assert_eq!(seconds(Some(&site), 3 * week_bytes, 0), Some(21 * 86_400));
        assert_eq!(seconds(None, 5_000, 1_000), Some(5));
        assert_eq!(seconds(None, 5_000, 0), None);
        assert_eq!(seconds(None, 0, 0), Some(0));
    }
}
