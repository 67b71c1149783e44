//! Cluster time: the time on which a majority of the voters' clocks agree.
//!
//! A single wrong clock therefore can't shift the catalogue's time. All clocks can be wrong together,
//! as on a single node, so a large jump against the monotonic clock isn't followed either.
//!
//! A clock reading is stored as the wall-clock time at which this process started, according to
//! that clock. Such readings can be compared regardless of when they were taken, and change only
//! when a clock is set.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use catalog::deletion::{GAP_FROM, Gap};
use parking_lot::Mutex;
use protocol::id::NodeId;
use protocol::time::{Span, Timestamp};
use tokio::time::Instant;

use super::Clock;

/// Maximum skew between clocks that count as agreeing. A machine with a larger skew also can't join
/// the cluster.
const TOLERANCE: Span = Span::from_secs(30);

/// The largest jump that the catalogue's time follows by itself. A machine that was suspended for a
/// long weekend sees one of this size.
const FOLLOWED_JUMP: Span = Span::from_secs(4 * 86_400);

/// The clocks of the cluster as known to this node.
pub(crate) struct Clocks {
    me: NodeId,
    own: Clock,
    began: Instant,
    followed_jump: Span,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// Latest readings of the other nodes.
    heard: BTreeMap<NodeId, Timestamp>,
    /// The most recent clock reading on which a majority of the voters agreed.
    agreed: Option<Timestamp>,
    /// The last result of [`Clocks::now`], minus the time since the process started.
    latest: Option<Timestamp>,
    /// Whether `latest` has followed the clocks yet. Until then, a step is downtime, not a jump.
    is_following: bool,
    /// The time after the last jump that was followed.
    jumped_to: Option<Timestamp>,
}

/// The skew of a clock that disagrees with the others.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClockSkew {
    pub by: Span,
    /// Whether the clock is ahead rather than behind.
    pub is_ahead: bool,
    /// Whether a majority of the voters agrees on another time. Otherwise it is unknown which clock
    /// is right.
    pub is_outvoted: bool,
}

impl Clocks {
    pub(super) fn new(me: NodeId, own: Clock) -> Self {
        Self {
            me,
            own,
            began: Instant::now(),
            followed_jump: FOLLOWED_JUMP,
            state: Mutex::default(),
        }
    }

    /// For tests that set their clock by hand.
    pub(super) const fn following_all_jumps(mut self) -> Self {
        self.followed_jump = Span::from_millis(u64::MAX);
        self
    }

    /// Records that the clock of `node` currently reads `at`.
    pub(super) fn hear(&self, node: NodeId, at: Timestamp) {
        if node != self.me {
            self.state.lock().heard.insert(node, at - self.uptime());
        }
    }

    /// Returns the timestamp for a new log entry. It is never earlier than `newest`, the timestamp
    /// of the last entry.
    ///
    /// While no majority of clocks agrees, the time keeps advancing from its last value. It never
    /// goes back and never stops.
    pub(super) fn now(&self, voters: &BTreeSet<NodeId>, newest: Timestamp) -> Timestamp {
        let uptime = self.uptime();
        let mut state = self.state.lock();
        let newest = newest - uptime;
        let mut latest = state.latest.map_or(newest, |latest| latest.max(newest));

        // The leader's next entry can arrive before this node has seen the clocks jump.
        if state.is_following
            && state
                .latest
                .is_some_and(|before| latest.since(before) >= GAP_FROM)
        {
            state.jumped_to = Some(latest + uptime);
        }

        if let Some(time) = self.majority_time(&state, voters, self.own(uptime)) {
            let step = time.since(latest);
            let is_jump = state.is_following && step >= TOLERANCE;
            // A machine without a hardware clock starts in the past, until NTP sets it.
            state.is_following |= latest.since(time) <= TOLERANCE;

            if !is_jump {
                latest = latest.max(time);
            } else if step <= self.followed_jump {
                latest = time;
                state.jumped_to = Some(time + uptime);
            }
        }

        state.latest = Some(latest);
        latest + uptime
    }

    /// Whether another machine's clock agrees with the catalogue's time `now`, and this process saw
    /// `gap` end without a jump of the clocks.
    pub(super) fn confirms(&self, gap: Gap, now: Timestamp) -> bool {
        let uptime = self.uptime();
        let state = self.state.lock();
        let started_at = now - uptime;
        let agrees = |reading: &Timestamp| apart(*reading, started_at) <= TOLERANCE;

        // Until most clocks are known, `now` continues from the last entry, which is before the start.
        gap.to >= started_at.max(self.own(uptime))
            && state.jumped_to.is_none_or(|jump| gap.from >= jump)
            && agrees(&self.own(uptime))
            && state.heard.values().any(agrees)
    }

    /// Returns the wall-clock time of a majority of the voters, or of this machine until their
    /// clocks are known.
    pub(super) fn time_of_day(&self, voters: &BTreeSet<NodeId>) -> Timestamp {
        let uptime = self.uptime();
        let mut state = self.state.lock();
        if let Some(agreed) = self.majority_time(&state, voters, self.own(uptime)) {
            state.agreed = Some(agreed);
        }
        state.agreed.map_or_else(&*self.own, |t| t + uptime)
    }

    /// Returns the skew of this machine's clock against the voters, if it exceeds the tolerance.
    pub(super) fn off(&self, voters: &BTreeSet<NodeId>) -> Option<ClockSkew> {
        let state = self.state.lock();
        let own = self.own(self.uptime());
        let off = |other: Timestamp, is_outvoted| ClockSkew {
            by: apart(own, other),
            is_ahead: own > other,
            is_outvoted,
        };
        if let Some(time) = self.majority_time(&state, voters, own) {
            return Some(off(time, true)).filter(|off| off.by > TOLERANCE);
        }
        let others = voters.iter().filter_map(|voter| state.heard.get(voter));
        let farthest = others.max_by_key(|&&other| apart(own, other))?;
        Some(off(*farthest, false)).filter(|off| off.by > TOLERANCE)
    }

    /// Whether a majority of the voters agrees with this machine's clock.
    pub(super) fn is_confirmed(&self, voters: &BTreeSet<NodeId>) -> bool {
        let state = self.state.lock();
        let own = self.own(self.uptime());
        let time = self.majority_time(&state, voters, own);
        time.is_some_and(|time| apart(time, own) <= TOLERANCE)
    }

    /// Whether the clock of another node agrees with a majority of the voters; `None` if that is
    /// unknown.
    pub(super) fn is_correct(&self, voters: &BTreeSet<NodeId>, node: NodeId) -> Option<bool> {
        let state = self.state.lock();
        let time = self.majority_time(&state, voters, self.own(self.uptime()))?;
        Some(apart(time, *state.heard.get(&node)?) <= TOLERANCE)
    }

    fn majority_time(
        &self,
        state: &State,
        voters: &BTreeSet<NodeId>,
        own: Timestamp,
    ) -> Option<Timestamp> {
        let readings = voters.iter().filter_map(|voter| {
            if *voter == self.me {
                return Some(own);
            }
            state.heard.get(voter).copied()
        });
        majority(own, readings.collect(), voters.len())
    }

    /// This machine's clock minus `uptime`. A caller that adds the uptime back must use the same
    /// reading, or the result is off by the time in between.
    fn own(&self, uptime: Span) -> Timestamp {
        (self.own)() - uptime
    }

    fn uptime(&self) -> Span {
        let passed_ms = self.began.elapsed().as_millis();
        Span::from_millis(u64::try_from(passed_ms).unwrap_or(u64::MAX))
    }
}

/// Returns the time on which more than half of the voters' clocks agree. `voters` is the number of
/// voters, and `readings` are the known clocks. Prefers this node's reading, `own`, if it is part
/// of the majority, so that the result does not jitter with message delays.
fn majority(own: Timestamp, mut readings: Vec<Timestamp>, voters: usize) -> Option<Timestamp> {
    let needed = voters / 2 + 1;
    let near = |&&reading: &&Timestamp| apart(own, reading) <= TOLERANCE;
    if readings.iter().filter(near).count() >= needed {
        return Some(own);
    }
    readings.sort_unstable();
    let mut groups = readings.windows(needed);
    let group = groups.find(|group| apart(group[0], group[needed - 1]) <= TOLERANCE)?;
    Some(group[(needed - 1) / 2])
}

fn apart(one: Timestamp, other: Timestamp) -> Span {
    one.since(other).max(other.since(one))
}

impl fmt::Display for ClockSkew {
    /// Prints `400 days ahead of` or `45 seconds behind`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds = self.by.as_millis() / 1000;
        let (count, unit) = match seconds {
            172_800.. => (seconds / 86_400, "days"),
            7_200.. => (seconds / 3600, "hours"),
            120.. => (seconds / 60, "minutes"),
            _ => (seconds, "seconds"),
        };
        let way = if self.is_ahead { "ahead of" } else { "behind" };
        write!(f, "{count} {unit} {way}")
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicI64, Ordering};
    use std::time::Duration;

    use super::*;

    const DAY_MS: i64 = 86_400_000;
    /// Time at which the tests start.
    const NOW_MS: i64 = 20_000 * DAY_MS;

    /// The clocks as seen by node 1 of a cluster, and the true time.
    struct World {
        clocks: Clocks,
        off_ms: Arc<AtomicI64>,
        began: Instant,
        voters: BTreeSet<NodeId>,
    }

    impl World {
        fn of(voters: u64) -> Self {
            let off_ms = Arc::new(AtomicI64::new(0));
            let (off, began) = (Arc::clone(&off_ms), Instant::now());
            let own = move || {
                let uptime = i64::try_from(began.elapsed().as_millis()).expect("short");
                Timestamp::from_millis(NOW_MS + uptime + off.load(Ordering::Relaxed))
            };
            Self {
                clocks: Clocks::new(NodeId(1), Arc::new(own)),
                off_ms,
                began,
                voters: (1..=voters).map(NodeId).collect(),
            }
        }

        fn set(&self, off_ms: i64) {
            self.off_ms.store(off_ms, Ordering::Relaxed);
        }

        fn hear(&self, node: u64, off_ms: i64) {
            let uptime = i64::try_from(self.began.elapsed().as_millis()).expect("short");
            let at = Timestamp::from_millis(NOW_MS + uptime + off_ms);
            self.clocks.hear(NodeId(node), at);
        }

        /// The timestamp of a new entry minus the true time, in milliseconds.
        fn now(&self, newest_ms: i64) -> i64 {
            let newest = Timestamp::from_millis(NOW_MS + newest_ms);
            let uptime = i64::try_from(self.began.elapsed().as_millis()).expect("short");
            self.clocks.now(&self.voters, newest).as_millis() - NOW_MS - uptime
        }

        fn off(&self) -> Option<String> {
            let off = self.clocks.off(&self.voters)?;
            Some(format!("{off} {}", off.is_outvoted))
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_leader_whose_clock_jumps_ahead_does_not_shift_cluster_time() {
        let world = World::of(3);
        world.hear(2, 12);
        world.hear(3, -9);
        assert_eq!(world.now(0), 0);
        world.set(400 * DAY_MS);
        tokio::time::sleep(Duration::from_secs(10)).await;
        assert_eq!(world.now(0), 0, "time continues and does not go back");
        assert_eq!(world.off().as_deref(), Some("400 days ahead of true"));
        world.set(0);
        assert_eq!((world.now(0), world.off()), (0, None));
    }

    #[tokio::test(start_paused = true)]
    async fn a_clock_that_is_wrong_from_the_start_is_not_followed() {
        for wrong in [400 * DAY_MS, -400 * DAY_MS] {
            let world = World::of(3);
            world.set(wrong);
            assert_eq!(world.now(-5000), -5000, "from the newest entry");
            tokio::time::sleep(Duration::from_secs(3)).await;
            assert_eq!(world.now(-5000), -5000);
            world.hear(2, 0);
            assert_eq!(
                world.now(-5000),
                -5000,
                "two clocks disagree, without a majority"
            );
            world.hear(3, 0);
            assert_eq!(world.now(-5000), 0);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn after_a_month_without_power_time_is_correct_once_another_clock_is_known() {
        let world = World::of(3);
        let month = -30 * DAY_MS;
        assert_eq!(world.now(month), month);
        world.hear(2, 300);
        assert_eq!(world.now(month), 0);
    }

    #[tokio::test(start_paused = true)]
    async fn a_single_node_follows_its_clock_but_never_goes_back() {
        let world = World::of(1);
        assert_eq!(world.now(-30 * DAY_MS), 0);
        world.set(9000);
        assert_eq!(world.now(0), 9000);
        world.set(-60_000);
        tokio::time::sleep(Duration::from_millis(300)).await;
        assert_eq!(world.now(0), 9000);
        assert_eq!(world.off(), None);
    }

    #[tokio::test(start_paused = true)]
    async fn two_clocks_that_differ_are_both_reported_and_neither_is_followed() {
        let world = World::of(2);
        world.hear(2, 0);
        assert_eq!(world.now(0), 0);
        world.hear(2, 3_600_000);
        assert_eq!(world.now(0), 0);
        assert_eq!(world.off().as_deref(), Some("60 minutes behind false"));
    }

    #[tokio::test(start_paused = true)]
    async fn a_catalogue_with_a_future_time_continues_from_it() {
        let world = World::of(3);
        world.hear(2, 0);
        world.hear(3, 0);
        let future = 393 * DAY_MS;
        assert_eq!(world.now(future), future);
        tokio::time::sleep(Duration::from_mins(5)).await;
        assert_eq!(world.now(future), future, "five minutes later as well");
        let day = world.clocks.time_of_day(&world.voters);
        assert_eq!(day.as_millis(), NOW_MS + 300_000);
    }

    #[tokio::test(start_paused = true)]
    async fn the_majority_of_five_clocks_decides() {
        let world = World::of(5);
        for (node, off_ms) in [(2, DAY_MS), (3, 20), (4, 40), (5, -DAY_MS)] {
            world.hear(node, off_ms);
        }
        assert_eq!(world.now(-1000), 0);
        let is_correct = |node| world.clocks.is_correct(&world.voters, NodeId(node));
        assert_eq!((is_correct(2), is_correct(4)), (Some(false), Some(true)));
        world.set(DAY_MS + 5000);
        assert_eq!(world.now(-1000), 0, "two against two, without a majority");
        world.hear(5, 60);
        assert_eq!(world.off().as_deref(), Some("24 hours ahead of true"));
    }

    #[tokio::test(start_paused = true)]
    async fn a_single_node_follows_a_large_jump_only_once_it_is_confirmed() {
        let world = World::of(1);
        let year = 365 * DAY_MS;
        assert_eq!(world.now(0), 0);

        for off_ms in [year, 0, year] {
            world.set(off_ms);
            assert_eq!(world.now(0), 0);
        }
        assert_eq!(world.now(year), year, "from the entry that confirms it");
    }

    #[tokio::test(start_paused = true)]
    async fn another_clock_confirms_downtime_but_not_a_jump() {
        let world = World::of(3);
        let day = |number: i64| Timestamp::from_millis(NOW_MS + number * DAY_MS);
        let confirms = |from, to| {
            let gap = Gap {
                from: day(from),
                to: day(to),
            };
            world.clocks.confirms(gap, gap.to)
        };
        assert!(!confirms(-3, 0));

        world.hear(2, 0);
        assert_eq!(world.now(-3 * DAY_MS), 0);
        assert!(confirms(-3, 0));

        world.set(2 * DAY_MS);
        world.hear(2, 2 * DAY_MS);
        assert_eq!(world.now(0), 2 * DAY_MS);
        assert!(!confirms(0, 2));
    }

    #[tokio::test(start_paused = true)]
    async fn a_quick_restart_does_not_confirm_an_earlier_jump() {
        let world = World::of(5);
        let gap = Gap {
            from: Timestamp::from_millis(NOW_MS - 3 * DAY_MS),
            to: Timestamp::from_millis(NOW_MS - 9_000),
        };

        world.hear(2, 0);
        assert_eq!(world.now(-9_000), -9_000);
        assert!(!world.clocks.confirms(gap, gap.to));
    }

    #[test]
    fn a_clock_is_not_trusted_before_a_majority_confirms_it() {
        let alone = World::of(1);
        assert!(alone.clocks.is_confirmed(&alone.voters));
        let world = World::of(3);
        world.set(400 * DAY_MS);
        assert!(
            !world.clocks.is_confirmed(&world.voters),
            "nobody was heard"
        );
        world.hear(2, 0);
        assert!(!world.clocks.is_confirmed(&world.voters));
        world.set(0);
        assert!(world.clocks.is_confirmed(&world.voters));
    }

    #[test]
    fn an_unknown_cluster_has_no_majority() {
        assert_eq!(majority(Timestamp::default(), Vec::new(), 0), None);
    }
}
