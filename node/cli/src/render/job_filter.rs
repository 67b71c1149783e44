//! The options of `reelmesh jobs ls` that select jobs by state, node, card and time.

use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use protocol::time::Timestamp;

use crate::Error;
use crate::client::Client;
use crate::client::matching::Accept;
use crate::upload::cards;

#[derive(Debug, Default, PartialEq, Eq, clap::Args)]
pub(super) struct JobFilter {
    /// Only jobs in this state.
    #[arg(long, value_parser = ["queued", "running", "done", "failed", "cancelled"])]
    state: Option<String>,
    /// Only jobs that this node runs, or ran last.
    #[arg(long, value_name = "NAME")]
    node: Option<String>,
    /// Only jobs of the videos on the card with this name or ID.
    #[arg(long, value_name = "NAME")]
    card: Option<String>,
    /// Only jobs that ended, or else started or were queued, since this time. Give a duration such as
    /// 12h or 2d, a date, or a local time such as "2026-12-20 18:00".
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    since: Option<Timestamp>,
    /// Like --since, for the jobs before this time.
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    before: Option<Timestamp>,
}

impl JobFilter {
    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub(super) const fn has_state(&self) -> bool {
        self.state.is_some()
    }

    /// Takes the options that this filter lacks from `other`.
    pub(super) fn or(self, other: Self) -> Self {
        Self {
            state: self.state.or(other.state),
            node: self.node.or(other.node),
            card: self.card.or(other.card),
            since: self.since.or(other.since),
            before: self.before.or(other.before),
        }
    }

    /// Query parameters for a list of jobs.
    pub(super) async fn parameters(
        &self,
        client: &Client,
    ) -> Result<Vec<(&'static str, String)>, Error> {
        let card = match &self.card {
            Some(name) => Some(Box::pin(cards::find(client, name, Accept::AnyCase)).await?),
            None => None,
        };
        let state = self.state.as_ref();

        let all = [
            ("state", state.map(|it| it.replace("queued", "waiting"))),
            ("node", self.node.clone()),
            ("card", card.map(|id| id.to_string())),
            ("from", self.since.map(|at| at.to_string())),
            ("to", self.before.map(|at| at.to_string())),
        ];
        let given = all.into_iter();
        Ok(given
            .filter_map(|(name, value)| Some((name, value?)))
            .collect())
    }
}

fn parse_time(text: &str) -> Result<Timestamp, &'static str> {
    let now = jiff::Timestamp::now().to_zoned(TimeZone::system());
    time_at(text, &now).ok_or("use a duration such as 12h, or a time such as \"2026-12-20 18:00\"")
}

/// Reads a time with an offset, a time or date in the zone of `now`, or a duration before `now`.
fn time_at(text: &str, now: &jiff::Zoned) -> Option<Timestamp> {
    let at = if let Ok(exact) = text.parse::<jiff::Timestamp>() {
        exact
    } else if let Ok(local) = text.parse::<DateTime>() {
        local.to_zoned(now.time_zone().clone()).ok()?.timestamp()
    } else {
        let ago = text.parse::<jiff::Span>().ok()?;
        now.checked_sub(ago.abs()).ok()?.timestamp()
    };
    Some(Timestamp::from_millis(at.as_millisecond()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_a_duration_a_date_or_a_local_time() {
        let now: jiff::Timestamp = "2026-12-21T08:00:00Z".parse().unwrap();
        let now = now.to_zoned(TimeZone::fixed(jiff::tz::offset(1)));

        for (text, expected) in [
            ("12h", "2026-12-20T20:00:00.000Z"),
            ("2d", "2026-12-19T08:00:00.000Z"),
            ("2026-12-20", "2026-12-19T23:00:00.000Z"),
            ("2026-12-20 18:00", "2026-12-20T17:00:00.000Z"),
            ("2026-12-20T18:00:00Z", "2026-12-20T18:00:00.000Z"),
        ] {
            assert_eq!(time_at(text, &now).unwrap().to_string(), expected);
        }
        assert_eq!(time_at("last night", &now), None);
    }
}
