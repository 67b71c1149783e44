//! Pure: replicated settings: the ladder, limits and lease times.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

use super::site::{self, Site};
use crate::Record;
use crate::media::Ladder;
use crate::time::Span;
use crate::upload::card::is_raw;

const HOUR_MS: u64 = 3_600_000;

/// Range of the initial retry backoff.
pub const RETRY_BACKOFF_MS: RangeInclusive<u64> = 0..=HOUR_MS;
/// Range of the time after which an idle upload expires.
pub const UPLOAD_EXPIRY_MS: RangeInclusive<u64> = 1000..=10 * 366 * 24 * HOUR_MS;
/// Range of the time for which deleted videos can be restored.
pub const TRASH_KEPT_MS: RangeInclusive<u64> = 0..=10 * 366 * 24 * HOUR_MS;
/// How long deleted videos are kept, unless the settings say otherwise.
pub const TRASH_KEPT_FOR: Span = Span::from_secs(30 * 24 * 3600);
/// Range of the maximum file size.
pub const UPLOAD_BYTES: RangeInclusive<u64> = 1..=1 << 60;
/// Maximum length of the base URL in front of playback paths.
pub const BASE_URL_MAX_BYTES: usize = 1024;

/// Replicated settings, set from `cluster.toml` by the leader.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Settings {
    pub ladder: Ladder,
    /// Failed attempts after which a job is given up.
    pub max_attempts: u32,
    /// Number of lost attempts, such as expired leases, after which a job is given up. These are
    /// counted separately from failed attempts.
    pub max_lost_attempts: u32,
    /// Duration of a lease without renewal.
    pub lease: Span,
    /// Backoff before the first retry; doubles with each attempt.
    pub retry_backoff: Span,
    /// Idle time after which an upload is aborted.
    pub upload_expiry: Span,
    /// Maximum file size in bytes.
    pub upload_max_bytes: u64,
    /// Maximum length of a file name in characters.
    pub filename_max_chars: u32,
    /// Target number of copies of each original.
    pub copies: u32,
    /// Prefix of all playback paths; empty for paths relative to the node.
    pub delivery_base_url: String,
    /// Whether playback requires a grant, which is a signed permission to play a video.
    pub delivery_private: bool,
    /// How long deleted videos can be restored; `None` is the default of 30 days.
    #[since(2)]
    pub trash_kept_for: Option<Span>,
    /// File extensions of the camera raw formats that nodes can decode.
    #[since(2)]
    pub raw: BTreeSet<String>,
    /// The sites that have a `[[site]]` section, sorted by name.
    #[since(3)]
    pub sites: Vec<Site>,
    /// The archives that must have an original before the nodes' copies are removed; `None` is its
    /// project's number of copies.
    #[since(4)]
    pub archive_copies: Option<u32>,
    #[since(5)]
    pub sign_in: SignInPolicy,
}

/// The rules for signing in with a password.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub struct SignInPolicy {
    pub require_totp: RequireTotp,
    pub disable_passwords: bool,
}

/// The users who need a second factor to sign in with a password. Append only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum RequireTotp {
    #[default]
    None = 0,
    Administrators = 1,
    All = 2,
}

impl SignInPolicy {
    /// The stricter value of each setting.
    #[must_use]
    pub const fn stricter(self, other: Self) -> Self {
        Self {
            require_totp: match (self.require_totp, other.require_totp) {
                (RequireTotp::None, _) | (_, RequireTotp::All) => other.require_totp,
                _ => self.require_totp,
            },
            disable_passwords: self.disable_passwords || other.disable_passwords,
        }
    }

    pub const fn requires_totp(self, is_admin: bool) -> bool {
        match self.require_totp {
            RequireTotp::None => false,
            RequireTotp::Administrators => is_admin,
            RequireTotp::All => true,
        }
    }
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            ladder: Ladder::default(),
            max_attempts: 3,
            max_lost_attempts: 100,
            lease: Span::from_secs(15),
            retry_backoff: Span::from_secs(5),
            upload_expiry: Span::from_secs(7 * 24 * 3600),
            upload_max_bytes: 1 << 40,
            filename_max_chars: 255,
            copies: 2,
            delivery_base_url: String::new(),
            delivery_private: false,
            trash_kept_for: None,
            raw: BTreeSet::new(),
            sites: Vec::default(),
            archive_copies: None,
            sign_in: SignInPolicy::default(),
        }
    }
}

/// Why settings are invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("{what} is {given}, but the {} is {limit}", if given < limit { "minimum" } else { "maximum" })]
    Limit {
        what: String,
        given: u64,
        limit: u64,
    },
    #[error("{what} is {state}")]
    Invalid { what: String, state: String },
}

impl Settings {
    /// Checks that every number is within its bounds and that the ladder is not empty and sorted
    /// from high to low.
    ///
    /// # Errors
    /// Names the first setting that is out of bounds, with the bound.
    pub fn check(&self) -> Result<(), Error> {
        let ladder = &self.ladder;
        let count = u64::try_from(ladder.rungs.len()).unwrap_or(u64::MAX);
        within("the number of renditions in the ladder", count, 1, 16)?;
        for rung in &ladder.rungs {
            within(
                "a rendition's height in pixels",
                rung.height.into(),
                16,
                8640,
            )?;
            within(
                "a rendition's bit rate in kbit/s",
                rung.video_kbps.into(),
                1,
                1_000_000,
            )?;
        }
        if !ladder.rungs.is_sorted_by(|a, b| a.height > b.height) {
            return Err(Error::Invalid {
                what: "the ladder".to_owned(),
                state: "not ordered from its highest rendition to its lowest".to_owned(),
            });
        }
        within("gop_ms", ladder.gop_ms.into(), 100, 60_000)?;
        within(
            "segment_ms",
            ladder.segment_ms.into(),
            ladder.gop_ms.into(),
            60_000,
        )?;
        within("audio_kbps", ladder.audio_kbps.into(), 8, 1024)?;
        within("max_attempts", self.max_attempts.into(), 1, 1000)?;
        within(
            "max_lost_attempts",
            self.max_lost_attempts.into(),
            0,
            100_000,
        )?;
        within(
            "the job lease in milliseconds",
            self.lease.as_millis(),
            100,
            HOUR_MS,
        )?;
        let backoff_ms = self.retry_backoff.as_millis();
        within_range(
            "the retry backoff in milliseconds",
            backoff_ms,
            &RETRY_BACKOFF_MS,
        )?;
        let expiry_ms = self.upload_expiry.as_millis();
        within_range(
            "the upload expiry in milliseconds",
            expiry_ms,
            &UPLOAD_EXPIRY_MS,
        )?;
        within_range("upload_max_bytes", self.upload_max_bytes, &UPLOAD_BYTES)?;
        within(
            "filename_max_chars",
            self.filename_max_chars.into(),
            1,
            1024,
        )?;
        within("copies", self.copies.into(), 1, 16)?;
        within(
            "archive_copies",
            self.archive_copies.unwrap_or(1).into(),
            1,
            16,
        )?;
        let kept_ms = self.trash_kept_for.map_or(0, Span::as_millis);
        within_range(
            "the trash retention period in milliseconds",
            kept_ms,
            &TRASH_KEPT_MS,
        )?;
        let formats = u64::try_from(self.raw.len()).unwrap_or(u64::MAX);
        within("the number of raw formats", formats, 0, 16)?;
        let is_raw = |ending: &String| is_raw(&format!("a.{ending}"));
        if let Some(unknown) = self.raw.iter().find(|ending| !is_raw(ending)) {
            return Err(Error::Invalid {
                what: format!("the raw format {unknown:?}"),
                state: "not supported".to_owned(),
            });
        }
        site::check(&self.sites)?;
        let length = u64::try_from(self.delivery_base_url.len()).unwrap_or(u64::MAX);
        let longest = u64::try_from(BASE_URL_MAX_BYTES).unwrap_or(u64::MAX);
        within("the length of the base URL", length, 0, longest)
    }
}

pub(super) fn within_range(
    what: &str,
    given: u64,
    bounds: &RangeInclusive<u64>,
) -> Result<(), Error> {
    within(what, given, *bounds.start(), *bounds.end())
}

pub(super) fn within(what: &str, given: u64, lowest: u64, highest: u64) -> Result<(), Error> {
    let refused = |limit| Error::Limit {
        what: what.to_owned(),
        given,
        limit,
    };
    if given < lowest {
        return Err(refused(lowest));
    }
    if given > highest {
        return Err(refused(highest));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn default_settings_are_valid() {
        assert_eq!(Settings::default().check(), Ok(()));
    }

    #[test]
    fn an_error_names_the_bound() {
        let message = |given| within("copies", given, 1, 16).unwrap_err().to_string();
        assert_eq!(message(0), "copies is 0, but the minimum is 1");
        assert_eq!(message(17), "copies is 17, but the maximum is 16");
    }

    #[test]
    fn empty_and_unsorted_ladders_are_refused() {
        let mut settings = Settings::default();
        settings.ladder.rungs.reverse();
        assert!(settings.check().is_err());
        settings.ladder.rungs.clear();
        assert!(settings.check().is_err());
    }
}
