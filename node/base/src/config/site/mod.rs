//! `[[site]]`: the time zone and the bandwidth limit of a site.

pub(super) mod spelling;

use std::fmt;

use protocol::cluster::site::{self as stored, BYTES_PER_S, DAY_MINUTES, EVERY_DAY};
use serde::{Deserialize, Serialize};

use super::node::{format_hours, parse_hours};
use super::units::{BitRate, within};
use super::{Error, Node};

const DAY_NAMES: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
const UTC: &str = "UTC";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Site {
    /// The `site` of its nodes.
    pub name: String,
    /// IANA name of the time zone of the schedule.
    #[serde(default = "utc")]
    pub time_zone: String,
    /// Limit in each direction while no period of the schedule applies.
    #[serde(default)]
    pub bandwidth: Bandwidth,
    /// Whether the origin is on this site's network.
    #[serde(default)]
    pub has_origin: bool,
    /// The first period that matches applies.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub schedule: Vec<Period>,
}

fn utc() -> String {
    UTC.to_owned()
}

/// A `[[site.schedule]]` section.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Period {
    #[serde(default)]
    pub days: Days,
    #[serde(default)]
    pub hours: Hours,
    pub bandwidth: Bandwidth,
}

/// A limit in bytes per second; `None` is unlimited.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Bandwidth(Option<u64>);

impl TryFrom<String> for Bandwidth {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        if text == "unlimited" {
            return Ok(Self(None));
        }
        match text.parse::<BitRate>() {
            Ok(rate) => Ok(Self(Some(rate.as_bytes_per_s()))),
            Err(error) => Err(format!("{error}, or \"unlimited\"")),
        }
    }
}

impl From<Bandwidth> for String {
    fn from(bandwidth: Bandwidth) -> Self {
        let rate = bandwidth.0.map(BitRate::from_bytes_per_s);
        rate.map_or_else(|| "unlimited".to_owned(), |rate| rate.to_string())
    }
}

/// Days of the week as a bit set; bit 0 is Monday.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Days(u8);

impl Default for Days {
    fn default() -> Self {
        Self(EVERY_DAY)
    }
}

impl TryFrom<String> for Days {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let day = |name: &str| {
            DAY_NAMES
                .iter()
                .position(|known| known.eq_ignore_ascii_case(name.trim()))
        };
        let add = |days: u8, part: &str| {
            let (first, last) = part.split_once('-').unwrap_or((part, part));
            let (first, last) = (day(first)?, day(last)?);
            // A range such as "fri-mon" continues into the next week.
            let range = first..=first + (last + 7 - first) % 7;
            Some(range.fold(days, |days, day| days | (1 << (day % 7))))
        };
        text.split(',').try_fold(0, add).map(Self).ok_or_else(|| {
            format!("days must be three-letter names or ranges, such as \"mon-fri\" or \"sat,sun\", not {text:?}")
        })
    }
}

impl From<Days> for String {
    fn from(days: Days) -> Self {
        let set: Vec<usize> = (0..7).filter(|day| days.0 & (1 << day) != 0).collect();
        let ranges = set.chunk_by(|one, next| one + 1 == *next).map(|run| {
            let (first, last) = (DAY_NAMES[run[0]], DAY_NAMES[run[run.len() - 1]]);
            if first == last {
                first.to_owned()
            } else {
                format!("{first}-{last}")
            }
        });
        ranges.collect::<Vec<_>>().join(",")
    }
}

/// A daily time range in minutes after midnight. The default is the whole day.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Hours {
    from: u16,
    to: u16,
}

impl TryFrom<String> for Hours {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        if text == "00:00-24:00" {
            return Ok(Self::default());
        }
        let (from, to) = parse_hours(&text.replace("-24:00", "-00:00")).ok_or_else(|| {
            format!("hours must be a time range such as \"08:00-19:00\" or \"22:00-06:00\", not {text:?}; omit it for the whole day")
        })?;
        Ok(Self { from, to })
    }
}

impl From<Hours> for String {
    fn from(Hours { from, to }: Hours) -> Self {
        format_hours(from, if to == 0 { DAY_MINUTES } else { to })
    }
}

impl Site {
    fn check(&self) -> Result<(), Error> {
        let invalid = |key, problem: &dyn fmt::Display| {
            Error::invalid(key, format!("site {:?}: {problem}", self.name))
        };
        if self.time_zone != UTC && jiff::tz::TimeZone::get(&self.time_zone).is_err() {
            let problem = format!(
                "cannot find the time zone {:?}; use a name such as \"Europe/Paris\", and check that tzdata is installed",
                self.time_zone
            );
            return Err(invalid("site.time_zone", &problem));
        }
        let bounds = BitRate::from_bytes_per_s(*BYTES_PER_S.start())
            ..=BitRate::from_bytes_per_s(*BYTES_PER_S.end());
        let scheduled = self
            .schedule
            .iter()
            .map(|period| ("site.schedule.bandwidth", period.bandwidth));
        for (key, bandwidth) in scheduled.chain([("site.bandwidth", self.bandwidth)]) {
            if let Some(limit) = bandwidth.0 {
                within(key, &BitRate::from_bytes_per_s(limit), &bounds)?;
            }
        }
        Ok(())
    }
}

/// Checks the values of each section, and that no site has two.
pub(super) fn check(sites: &[Site]) -> Result<(), Error> {
    for (number, site) in sites.iter().enumerate() {
        site.check()?;
        if sites[..number].iter().any(|other| other.name == site.name) {
            let problem = format!("two sites are named {:?}; names must be unique", site.name);
            return Err(Error::invalid("site.name", problem));
        }
    }
    Ok(())
}

/// Checks that each site has a node, so that a misspelt name doesn't leave a site unlimited.
pub(super) fn check_names(sites: &[Site], nodes: &[Node]) -> Result<(), Error> {
    let mut known: Vec<&str> = nodes.iter().map(|node| node.site.as_str()).collect();
    let Some(site) = sites
        .iter()
        .find(|site| !known.contains(&site.name.as_str()))
    else {
        return Ok(());
    };
    known.sort_unstable();
    known.dedup();
    let problem = format!(
        "no node is at site {:?}; the nodes in this file are at: {}",
        site.name,
        known.join(", ")
    );
    Err(Error::invalid("site.name", problem))
}

/// Converts the sections to the catalogue's form, sorted by name.
pub(super) fn to_catalog(sites: &[Site]) -> Vec<stored::Site> {
    let period = |period: &Period| stored::Period {
        days: period.days.0,
        from: period.hours.from,
        to: period.hours.to,
        bytes_per_s: period.bandwidth.0,
    };
    let site = |site: &Site| stored::Site {
        name: site.name.clone(),
        time_zone: site.time_zone.clone(),
        bytes_per_s: site.bandwidth.0,
        has_origin: site.has_origin,
        schedule: site.schedule.iter().map(period).collect(),
    };
    let mut sites: Vec<_> = sites.iter().map(site).collect();
    sites.sort_by(|one, other| one.name.cmp(&other.name));
    sites
}

pub(super) fn from_catalog(sites: &[stored::Site]) -> Vec<Site> {
    let period = |period: &stored::Period| Period {
        days: Days(period.days),
        hours: Hours {
            from: period.from,
            to: period.to,
        },
        bandwidth: Bandwidth(period.bytes_per_s),
    };
    let site = |site: &stored::Site| Site {
        name: site.name.clone(),
        time_zone: site.time_zone.clone(),
        bandwidth: Bandwidth(site.bytes_per_s),
        has_origin: site.has_origin,
        schedule: site.schedule.iter().map(period).collect(),
    };
    sites.iter().map(site).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Config;

    fn read(rest: &str) -> Result<Config, String> {
        let text = format!("[[site]]\nname = \"here\"\n{rest}");
        let config: Config = toml::from_str(&text).map_err(|error| error.to_string())?;
        config.check().map_err(|error| error.to_string())?;
        Ok(config)
    }

    #[test]
    fn a_schedule_reaches_the_catalogue() {
        let config = read(
            "bandwidth = \"100Mbit/s\"\n\
             [[site.schedule]]\ndays = \"Fri-Mon, wed\"\nhours = \"22:00-06:00\"\nbandwidth = \"unlimited\"\n\
             [[site.schedule]]\ndays = \"tue\"\nbandwidth = \"500kbit/s\"",
        );
        let sites = config.unwrap().sites;
        let stored = to_catalog(&sites);
        assert_eq!(stored[0].schedule[0].days, 0b111_0101);
        assert_eq!(stored[0].limit(1, 5 * 60), None);
        assert_eq!(stored[0].limit(1, 6 * 60), Some(62_500));
        assert_eq!(stored[0].limit(2, 5 * 60), Some(12_500_000));
        assert_eq!(from_catalog(&stored), sites);
    }

    #[test]
    fn formatted_days_and_hours_can_be_parsed() {
        for days in (1..=EVERY_DAY).map(Days) {
            assert_eq!(Days::try_from(String::from(days)), Ok(days));
        }
        for text in ["00:00-24:00", "19:00-24:00", "22:00-06:00"] {
            let hours = Hours::try_from(text.to_owned()).unwrap();
            assert_eq!(String::from(hours), text);
        }
    }

    #[test]
    fn an_invalid_value_is_explained() {
        let period = |line| format!("[[site.schedule]]\nbandwidth = \"1Mbit/s\"\n{line}");
        for (rest, expected) in [
            ("bandwidth = \"100MB/s\"", "\"100Mbit/s\", or \"unlimited\""),
            ("bandwidth = \"0Mbit/s\"", "not between 100kbit/s and"),
            ("time_zone = \"Europe/Lyon\"", "site.time_zone"),
            ("[[site]]\nname = \"here\"", "two sites are named"),
            ("[[site]]\nname = \"lyon\"", "no node is at site \"lyon\""),
            ("[[site.schedule]]\ndays = \"mon\"", "bandwidth"),
            (period("days = \"weekdays\"").as_str(), "mon-fri"),
            (period("hours = \"8-19\"").as_str(), "08:00-19:00"),
            (period("hours = \"08:00-08:00\"").as_str(), "whole day"),
        ] {
            let error = read(rest).unwrap_err();
            assert!(error.contains(expected), "{rest}: {error}");
        }
    }
}
