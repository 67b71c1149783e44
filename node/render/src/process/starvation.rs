//! Detects that other programs leave the workers almost no CPU time, and raises their priority.
//!
//! Without privileges, the niceness of a running process can't be lowered. A starved worker is
//! therefore replaced by a new one.

use std::sync::LazyLock;
use std::time::{Duration, Instant};

use node_base::test_overrides::shares_machine;
use parking_lot::Mutex;
use worker::base::cpu_wait::{CORES, Meter, Usage};

/// The highest niceness while the priority is raised. A thread then gets a third as much CPU time
/// as one of another program, and tasks that a user is waiting for still go first.
const RAISED_NICE: i32 = 5;
/// How long the priority stays raised after a worker was starved.
const RAISED_FOR: Duration = Duration::from_mins(10);
/// How long the CPU is reported as busy. This bridges the start of the next worker.
const BUSY_FOR: Duration = Duration::from_secs(30);
/// A worker is slow if it loses at least half of its time for this long.
const SLOW_AFTER: Duration = Duration::from_secs(10);
/// Period over which the node's own load is measured.
const LOAD_WINDOW: Duration = Duration::from_secs(4);
/// If a worker is slow although the node uses less than this percentage of its cores, other
/// programs use the rest.
const BUSY_BELOW_PERCENT: u128 = 75;
/// Below this percentage, the priority is raised.
const STARVED_BELOW_PERCENT: u128 = 25;

/// Shared by all launchers, because their workers compete for the same CPUs.
static MACHINE: LazyLock<Mutex<Machine>> = LazyLock::new(|| Mutex::new(Machine::new()));

#[derive(Debug)]
struct Machine {
    node: Meter,
    window_began: Instant,
    /// CPU time of the workers in the current window.
    used: Duration,
    /// Load of the node and its workers in the last window.
    own_percent: u128,
    busy_at: Option<Instant>,
    starved_at: Option<Instant>,
}

/// Watches how much CPU time one worker gets.
#[derive(Debug)]
pub(super) struct Monitor {
    meter: Meter,
    nice: i32,
    history: History,
}

#[derive(Debug, Default)]
struct History {
    worked: Duration,
    lost: Duration,
    /// How long the worker has been losing at least half of its time.
    slow_for: Duration,
}

/// Whether other programs have recently slowed a worker down.
pub(crate) fn is_cpu_busy() -> bool {
    !shares_machine()
        && MACHINE
            .lock()
            .busy_at
            .is_some_and(|at| at.elapsed() < BUSY_FOR)
}

/// The niceness of a new worker that would normally get `nice`.
pub(super) fn niceness(nice: i32) -> i32 {
    MACHINE.lock().niceness(nice)
}

impl Monitor {
    pub(super) fn new(process: u32, nice: i32) -> Self {
        // The CPU time of the worker's earlier jobs has been counted already.
        let mut meter = Meter::new(process);
        meter.take_used();

        Self {
            meter,
            nice,
            history: History::default(),
        }
    }

    /// Returns the time that the worker has lost since the last sample, and whether to replace it.
    pub(super) fn sample(&mut self) -> (Duration, bool) {
        let usage = self.meter.sample();
        self.history.add(usage);
        let mut machine = MACHINE.lock();
        machine.add_load(usage.used);
        (usage.lost, machine.judge(&self.history, self.nice))
    }

    /// Counts the rest of the worker's CPU time towards the node's own load.
    pub(super) fn finish(mut self) {
        let used = self.meter.take_used();
        MACHINE.lock().add_load(used);
    }
}

impl History {
    fn add(&mut self, Usage { elapsed, lost, .. }: Usage) {
        self.worked += elapsed.saturating_sub(lost);
        self.lost += lost;
        self.slow_for = if lost >= elapsed / 2 {
            self.slow_for + elapsed
        } else {
            Duration::ZERO
        };
    }
}

impl Machine {
    fn new() -> Self {
        Self {
            node: Meter::new(std::process::id()),
            window_began: Instant::now(),
            used: Duration::ZERO,
            own_percent: 100,
            busy_at: None,
            starved_at: None,
        }
    }

    fn add_load(&mut self, used: Duration) {
        self.used += used;
        let elapsed = self.window_began.elapsed();
        if elapsed >= LOAD_WINDOW {
            let used = std::mem::take(&mut self.used) + self.node.take_used();
            self.own_percent = used.as_millis() * 100 / (elapsed * *CORES).as_millis();
            self.window_began = Instant::now();
        }
    }

    fn niceness(&self, nice: i32) -> i32 {
        if self.starved_at.is_some_and(|at| at.elapsed() < RAISED_FOR) {
            nice.min(RAISED_NICE)
        } else {
            nice
        }
    }

    /// Records the cause if a worker is slow, and returns whether to replace it. That discards its
    /// work, so it must have lost at least as much time.
    fn judge(&mut self, history: &History, nice: i32) -> bool {
        if history.slow_for < SLOW_AFTER {
            return false;
        }
        if self.own_percent < BUSY_BELOW_PERCENT {
            self.busy_at = Some(Instant::now());
        }
        if self.own_percent < STARVED_BELOW_PERCENT {
            self.starved_at = Some(Instant::now());
        }
        self.niceness(nice) < nice && history.lost >= history.worked
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// For a worker that works and then starves: whether the CPU is busy, whether the worker is
    /// replaced, and the niceness of the next one.
    fn judged(own_percent: u128, nice: i32, worked_s: u64, starved_s: u64) -> (bool, bool, i32) {
        let (mut history, mut machine) = (History::default(), Machine::new());
        machine.own_percent = own_percent;
        for (elapsed_s, lost_s) in [(worked_s, 0), (starved_s, starved_s)] {
            history.add(Usage {
                elapsed: Duration::from_secs(elapsed_s),
                used: Duration::ZERO,
                lost: Duration::from_secs(lost_s),
            });
        }
        let is_replaced = machine.judge(&history, nice);
        let is_busy = machine.busy_at.is_some();
        (is_busy, is_replaced, machine.niceness(nice))
    }

    #[test]
    fn only_other_programs_raise_the_priority() {
        assert_eq!(judged(1, 19, 2, 10), (true, true, 5));
        assert_eq!(judged(1, 19, 2, 9), (false, false, 19));
        assert_eq!(judged(50, 19, 2, 10), (true, false, 19));
        assert_eq!(judged(100, 19, 2, 10), (false, false, 19));
    }

    #[test]
    fn a_worker_is_replaced_only_if_that_saves_time() {
        assert_eq!(judged(1, 19, 3600, 60), (true, false, 5));
        assert_eq!(judged(1, 5, 2, 60), (true, false, 5));
    }
}
