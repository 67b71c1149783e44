//! Leader task that raises the cluster's format level after an upgrade.
//!
//! The format level rises once all nodes have supported the next one for the configured delay.

use std::time::Duration;

use catalog::Catalog;
use coordinator::raft::leader_task::{self, LeaderTask, Next};
use coordinator::raft::{Error, Handle};
use protocol::format_level::FormatLevel;
use protocol::time::{Span, Timestamp};
use tokio_util::sync::CancellationToken;
use tracing::{debug, info};

/// Interval between checks.
const PAUSE: Duration = Duration::from_secs(2);

/// When the next format level takes effect automatically: `after` from the time at which all nodes
/// support it, or immediately in an unused cluster. `None` if some nodes do not support it, or if
/// it can only be raised manually.
pub fn begins_at(catalog: &Catalog, after: Option<Span>) -> Option<Timestamp> {
    let next = catalog.level().next();
    if next > FormatLevel::NEWEST {
        return None;
    }
    let since = catalog.supports_since(next)?;
    if is_unused(catalog) {
        return Some(since);
    }
    Some(since + after?)
}

/// Whether the cluster has no videos, uploads or users, and so will not need a downgrade.
fn is_unused(catalog: &Catalog) -> bool {
    catalog.videos().next().is_none()
        && catalog.trash().next().is_none()
        && catalog.uploads().next().is_none()
        && !catalog.has_users()
}

/// Runs until `shutdown`. If `after` is `None`, a cluster in use only changes its format level on
/// command.
pub async fn run(catalog: Handle, after: Option<Span>, shutdown: CancellationToken) {
    let announced = None;
    leader_task::run(catalog, Raiser { after, announced }, shutdown).await;
}

struct Raiser {
    after: Option<Span>,
    /// The last logged start time of the next format level.
    announced: Option<Timestamp>,
}

impl LeaderTask for Raiser {
    type Error = Error;
    const NAME: &'static str = "format level";
    const WAITS_FIRST: bool = true;

    fn next(&self, _: &Handle) -> Next {
        Next::After(PAUSE)
    }

    async fn step(&mut self, catalog: &Handle) -> Result<(), Error> {
        let next = catalog.level().next();
        let Some(at) = catalog.read(|catalog| begins_at(catalog, self.after)) else {
            return Ok(());
        };
        let is_due = at <= catalog.now();
        if !is_due && self.announced != Some(at) {
            self.announced = Some(at);
            info!(level = %next, %at, "all nodes support the next format level; the upgrade will be finalised at the time shown, after which nodes cannot be downgraded");
        }
        if !is_due || !catalog.obstacles().is_empty() {
            return Ok(());
        }
        match catalog.raise_level(next).await {
            Ok(()) => {
                info!(level = %catalog.level(), "finalised the upgrade to a new format level; older versions can no longer read its data");
            }
            Err(Error::Closed) => {}
            Err(Error::Rejected(why)) => debug!(%why, "cannot raise the format level yet"),
            Err(error) => return Err(error),
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use catalog::Command;
    use catalog::cluster::node::Node;
    use catalog::snapshot::Record;
    use protocol::id::{NodeId, UserId};
    use testkit::cluster::voter;
    use testkit::commands;

    use super::*;

    const HOUR: Span = Span::from_millis(3_600_000);

    #[test]
    fn a_cluster_with_users_but_no_videos_can_still_roll_back() {
        let announced = Timestamp::from_millis(1000);
        let node = Node {
            name: String::new(),
            version: format!("0.1.0 (levels 1-{})", FormatLevel::NEWEST),
            slots: 0,
            cpu_cores: 0,
            announced_at: announced,
            ..voter(NodeId(1))
        };
        let records = [
            Record::FormatLevel(FormatLevel::PREVIOUS),
            Record::Node(node),
        ];
        let mut catalog = Catalog::from_records(records);
        assert_eq!(begins_at(&catalog, Some(HOUR)), Some(announced));
        let create =
            commands::create_user(UserId::derived(announced, 1, 0), "ana@studio.example", true);
        let stamp = catalog::Stamp::new(1, announced);
        let applied = catalog.apply(stamp, Command::Users(create));
        applied.reply.unwrap();
        assert_eq!(begins_at(&catalog, Some(HOUR)), Some(announced + HOUR));
    }
}
