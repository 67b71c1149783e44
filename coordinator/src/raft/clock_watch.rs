//! Monitors this machine's clock; reports skew and hands over leadership if it is wrong.

use std::time::Duration;

use catalog::deletion::{DeletionCommand, Doubt, GAP_FROM};
use protocol::id::NodeId;
use protocol::time::Timestamp;
use tokio::time::{Instant, sleep};
use tracing::{debug, info, warn};

use super::clock::ClockSkew;
use super::handle::{Consensus, Handle};
use super::membership;

/// Interval between checks.
const EVERY: Duration = Duration::from_secs(1);
/// How long a skew must last before it is reported. After a suspend, the clock seems skewed until
/// the other nodes have sent their time.
const SKEW_MIN_DURATION: Duration = Duration::from_secs(5);
/// Interval between attempts to transfer leadership.
const TRANSFER_INTERVAL: Duration = Duration::from_secs(10);

impl Handle {
    /// The skew of this machine's clock against the voters, once it has lasted a few seconds.
    pub fn clock_skew(&self) -> Option<ClockSkew> {
        *self.consensus()?.clock_skew.borrow()
    }

    /// Whether a majority of the voters has confirmed this machine's clock. This is false right
    /// after start-up, when the other clocks are unknown. Expired data is deleted only while it is
    /// true.
    pub fn is_clock_confirmed(&self) -> bool {
        let (clocks, voters) = self.clocks();
        clocks.is_confirmed(&voters)
    }

    /// The time of day, if it has jumped so far ahead that the catalogue's time doesn't follow.
    pub fn clock_jump(&self) -> Option<Timestamp> {
        let time_of_day = self.time_of_day();
        (self.is_clock_confirmed() && time_of_day.since(self.now()) >= GAP_FROM)
            .then_some(time_of_day)
    }

    /// The command that the leader must propose next, so that only confirmed time counts.
    pub fn timekeeping(&self) -> Option<DeletionCommand> {
        let now = self.now();
        let jump = self.clock_jump().map(Doubt::ClockJump);
        let (clocks, _) = self.clocks();

        self.read(|catalog| {
            if catalog.needs_tick(now) {
                return Some(DeletionCommand::Tick);
            }

            // During a hold, the other machines may share this one's wrong clock.
            if !catalog.are_deletions_held()
                && let Some(gap) = catalog.gaps().rfind(|gap| clocks.confirms(*gap, now))
            {
                return Some(DeletionCommand::ConfirmGap(gap.from));
            }

            jump.or_else(|| catalog.unexplained_gap().map(Doubt::LongGap))
                .filter(|doubt| !catalog.is_held_for(doubt))
                .map(DeletionCommand::Hold)
        })
    }

    pub(super) async fn watch_clock(&self) {
        let Some(consensus) = self.consensus() else {
            return;
        };
        let mut began = None;
        let mut stepped_aside: Option<Instant> = None;
        loop {
            sleep(EVERY).await;
            // Followers must follow the time too, or they would miss a jump.
            self.now();

            let voters = membership::voters(&consensus.raft);
            let off = consensus.clocks.off(&voters);
            began = off.and_then(|_| began.or_else(|| Some(Instant::now())));
            let off =
                off.filter(|_| began.is_some_and(|began| began.elapsed() >= SKEW_MIN_DURATION));
            log_change(consensus.clock_skew.send_replace(off), off);
            if off.is_some_and(|off| off.is_outvoted)
                && self.is_leader()
                && stepped_aside.is_none_or(|at| at.elapsed() >= TRANSFER_INTERVAL)
            {
                stepped_aside = Some(Instant::now());
                transfer_to_correct_clock(consensus).await;
            }
        }
    }
}

fn log_change(before: Option<ClockSkew>, now: Option<ClockSkew>) {
    match (before, now) {
        (None, Some(off)) if off.is_outvoted => warn!(
            "this machine's clock is {off} the clocks of most voters, which set the cluster's time; correct it, preferably with NTP"
        ),
        (None, Some(off)) => warn!(
            "this machine's clock is {off} another voter's clock, and there is no majority to decide which is correct; correct both, preferably with NTP"
        ),
        (Some(_), None) => info!("this machine's clock agrees with the others again"),
        _ => {}
    }
}

/// Transfers leadership to a voter with a correct clock, if there is one.
///
/// A leader with a wrong clock still timestamps entries correctly as long as it knows the other
/// nodes' clocks. After a restart of all nodes, however, it would know only its own.
async fn transfer_to_correct_clock(consensus: &Consensus) {
    let Consensus {
        raft, pace, clocks, ..
    } = consensus;
    let voters = membership::voters(raft);
    let is_correct = |&voter: &NodeId| clocks.is_correct(&voters, voter) == Some(true);
    if !voters.iter().any(is_correct) {
        return;
    }
    match membership::transfer_leadership(raft, *pace, clocks).await {
        Ok(leader) => info!(%leader, "transferred leadership to a node with an accurate clock"),
        Err(error) => debug!(%error, "cannot transfer leadership although the clock is wrong"),
    }
}
