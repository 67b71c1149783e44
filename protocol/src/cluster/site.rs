//! Pure: the settings of a site: its time zone and the bandwidth limit of its link.

use std::ops::RangeInclusive;

use super::NAME_MAX_BYTES;
use super::settings::{Error, within, within_range};
use crate::Record;

/// Maximum number of `[[site]]` sections.
pub const SITES_MAX: u64 = 256;
/// Maximum number of entries in the schedule of one site.
pub const PERIODS_MAX: u64 = 32;
/// Range of a bandwidth limit in bytes per second: 100 kbit/s to 1,000 Gbit/s.
pub const BYTES_PER_S: RangeInclusive<u64> = 12_500..=125_000_000_000;

/// Number of minutes in a day without a change of daylight saving time.
pub const DAY_MINUTES: u16 = 24 * 60;
/// The value of [`Period::days`] for the whole week.
pub const EVERY_DAY: u8 = 0x7f;

/// A `[[site]]` section of `cluster.toml`.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Site {
    pub name: String,
    /// IANA name of the time zone of the schedule.
    pub time_zone: String,
    /// Limit in each direction while no period of the schedule applies; `None` is unlimited.
    pub bytes_per_s: Option<u64>,
    /// Whether the origin is on this site's network.
    pub has_origin: bool,
    /// The first period that matches applies.
    pub schedule: Vec<Period>,
}

/// A weekly period with its own bandwidth limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Period {
    /// The days on which the period starts, as a bit set; bit 0 is Monday.
    pub days: u8,
    /// Start in minutes after midnight.
    pub from: u16,
    /// Exclusive end in minutes after midnight. If it isn't after `from`, it is on the next day.
    pub to: u16,
    /// `None` is unlimited.
    pub bytes_per_s: Option<u64>,
}

impl Period {
    const fn contains(self, weekday: u8, minute: u16) -> bool {
        let starts_today = self.days & (1 << weekday) != 0;
        if self.from < self.to {
            return starts_today && self.from <= minute && minute < self.to;
        }
        let started_yesterday = self.days & (1 << ((weekday + 6) % 7)) != 0;
        (starts_today && self.from <= minute) || (started_yesterday && minute < self.to)
    }
}

impl Site {
    /// The limit in bytes per second at a local time. `weekday` is 0 for Monday.
    pub fn limit(&self, weekday: u8, minute: u16) -> Option<u64> {
        let mut periods = self.schedule.iter();
        let period = periods.find(|period| period.contains(weekday, minute));
        period.map_or(self.bytes_per_s, |period| period.bytes_per_s)
    }

    /// The lowest limit of the week; `None` if the site is never limited.
    pub fn lowest_limit(&self) -> Option<u64> {
        self.limits().min()
    }

    fn limits(&self) -> impl Iterator<Item = u64> {
        let scheduled = self.schedule.iter().filter_map(|period| period.bytes_per_s);
        scheduled.chain(self.bytes_per_s)
    }

    fn check(&self) -> Result<(), Error> {
        for text in [&self.name, &self.time_zone] {
            let what = "the length of a site's name or time zone";
            within(what, text.len() as u64, 1, NAME_MAX_BYTES as u64)?;
        }
        let periods = self.schedule.len() as u64;
        within("the length of a site's schedule", periods, 0, PERIODS_MAX)?;
        for period in &self.schedule {
            within("a period's days", period.days.into(), 1, EVERY_DAY.into())?;
            let minute = period.from.max(period.to).into();
            within("a period's minute", minute, 0, (DAY_MINUTES - 1).into())?;
        }
        self.limits()
            .try_for_each(|limit| within_range("a bandwidth in bytes/s", limit, &BYTES_PER_S))
    }
}

pub(super) fn check(sites: &[Site]) -> Result<(), Error> {
    within("the number of sites", sites.len() as u64, 0, SITES_MAX)?;
    sites.iter().try_for_each(Site::check)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn site(schedule: &[(u8, u16, u16, Option<u64>)]) -> Site {
        let period = |&(days, from, to, bytes_per_s): &(u8, u16, u16, Option<u64>)| Period {
            days,
            from: from * 60,
            to: to * 60,
            bytes_per_s,
        };
        Site {
            name: "lyon".to_owned(),
            time_zone: "UTC".to_owned(),
            bytes_per_s: Some(100_000),
            has_origin: false,
            schedule: schedule.iter().map(period).collect(),
        }
    }

    #[test]
    fn the_first_matching_period_applies() {
        let site = site(&[(0b1, 12, 13, None), (0b1_1111, 8, 19, Some(20_000))]);
        assert_eq!(site.limit(0, 8 * 60 - 1), Some(100_000));
        assert_eq!(site.limit(0, 8 * 60), Some(20_000));
        assert_eq!(site.limit(0, 12 * 60), None);
        assert_eq!(site.limit(1, 12 * 60), Some(20_000));
        assert_eq!(site.limit(4, 19 * 60), Some(100_000));
        assert_eq!(site.limit(5, 12 * 60), Some(100_000));
        assert_eq!(site.lowest_limit(), Some(20_000));
    }

    #[test]
    fn an_overnight_period_belongs_to_the_day_on_which_it_starts() {
        let sunday_night = site(&[(1 << 6, 22, 6, None)]);
        assert_eq!(sunday_night.limit(6, 5 * 60), Some(100_000));
        assert_eq!(sunday_night.limit(6, 22 * 60), None);
        assert_eq!(sunday_night.limit(0, 5 * 60), None);
        assert_eq!(sunday_night.limit(0, 6 * 60), Some(100_000));
        assert_eq!(sunday_night.limit(0, 22 * 60), Some(100_000));
        let saturday = site(&[(1 << 5, 0, 0, None)]);
        assert_eq!(saturday.limit(5, DAY_MINUTES - 1), None);
        assert_eq!(saturday.limit(6, 0), Some(100_000));
    }

    #[test]
    fn values_out_of_bounds_are_rejected() {
        assert_eq!(check(&[site(&[(1, 8, 9, None)])]), Ok(()));
        for period in [(0, 8, 9, None), (1, 8, 24, None), (1, 8, 9, Some(0))] {
            assert!(check(&[site(&[period])]).is_err(), "{period:?}");
        }
    }
}
