//! Converts expiry dates between a client's clock and the catalogue's time.
//!
//! The catalogue's time never goes back, so it stays ahead after a start with a fast clock. A client's
//! "in 90 days" could then be over already.

use std::convert::Infallible;

use axum::extract::FromRequestParts;
use axum::http::HeaderMap;
use axum::http::request::Parts;
use catalog::deletion::{GAP_FROM, postponed};
use catalog::upload::offline::HELD_UNTIL;
use protocol::time::{Span, Timestamp};

use super::extract::accept_parameter;
use crate::error::Error;
use crate::state::Api;

/// The time on the client's clock, in RFC 3339.
const HEADER: &str = "reelmesh-client-time";
/// The same in Unix milliseconds, as a parameter of `Accept`. The web UI uses it, because it can
/// fail over to another node, whose CORS rules refuse a request with [`HEADER`].
const ACCEPT_PARAMETER: &str = "client-time";
const MINUTE_MS: u64 = 60_000;

/// The clock to which the dates in a request and its response refer.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ClientClock {
    /// How far the catalogue is ahead of it. A catalogue that is behind can still catch up, which
    /// would shorten a converted lock, so dates are left unchanged then.
    lead: Span,
    catalogue_now: Timestamp,
    /// The catalogue's time without its unconfirmed gaps.
    confirmed_now: Timestamp,
}

impl ClientClock {
    pub(crate) fn of(api: &Api, headers: &HeaderMap) -> Self {
        headers
            .get(HEADER)
            .and_then(|value| value.to_str().ok()?.parse::<Timestamp>().ok())
            .or_else(|| accept_parameter(headers, ACCEPT_PARAMETER).map(Timestamp::from_millis))
            .map_or_else(|| Self::of_cluster(api), |time| Self::at(api, time))
    }

    /// For a client that doesn't send its time.
    pub(crate) fn of_cluster(api: &Api) -> Self {
        Self::at(api, api.catalog.time_of_day())
    }

    fn at(api: &Api, time: Timestamp) -> Self {
        let catalogue_now = api.catalog.now();
        let lead = catalogue_now.since(time);
        // Whole minutes keep the dates from varying with the latency of each request.
        let minutes = if lead < GAP_FROM {
            0
        } else {
            lead.as_millis().div_ceil(MINUTE_MS)
        };

        let confirmed_now = api.catalog.read(|catalog| {
            let gaps = catalog.gaps();
            gaps.fold(catalogue_now, |time, gap| time - gap.length())
        });

        Self {
            lead: Span::from_millis(MINUTE_MS).saturating_mul(minutes),
            catalogue_now,
            confirmed_now,
        }
    }

    /// Converts a date in a request.
    pub(crate) fn stored(self, date: Timestamp) -> Timestamp {
        postponed(date, self.lead)
    }

    /// Converts the end of a lock that is stored as `current`. The lead is rounded and includes the
    /// latency, so a repeated duration can end slightly earlier, which would be refused.
    pub(crate) fn stored_lock(self, date: Timestamp, current: Option<Timestamp>) -> Timestamp {
        let end = self.stored(date);
        let tolerance = self.lead.min(Span::from_millis(2 * MINUTE_MS));

        current
            .filter(|current| (end..=postponed(end, tolerance)).contains(current))
            .unwrap_or(end)
    }

    /// Converts a date for a response.
    pub(crate) fn shown(self, date: Timestamp) -> Timestamp {
        // No date moves to before 1970, and "never" doesn't move at all.
        if date < HELD_UNTIL {
            (date - self.lead).max(date.min(Timestamp::default()))
        } else {
            date
        }
    }

    /// Refuses a date in a request that has passed only in unconfirmed time, because the client may
    /// mean the future. `subject` starts the error's sentence.
    pub(crate) fn check_future(self, subject: &str, date: Option<Timestamp>) -> Result<(), Error> {
        let unconfirmed = self.confirmed_now..self.catalogue_now;
        if date.is_none_or(|date| !unconfirmed.contains(&self.stored(date))) {
            return Ok(());
        }

        let now = self.shown(self.catalogue_now);
        let detail = format!(
            "{subject} must be in the future, and the cluster's time is {now}. Choose a later date, or correct the clock."
        );
        Err(Error::conflict("date_in_past", detail))
    }
}

impl FromRequestParts<Api> for ClientClock {
    type Rejection = Infallible;

    fn from_request_parts(
        parts: &mut Parts,
        api: &Api,
    ) -> impl Future<Output = Result<Self, Infallible>> + Send {
        std::future::ready(Ok(Self::of(api, &parts.headers)))
    }
}
