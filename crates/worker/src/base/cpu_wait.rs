//! Measures how long a process waits for a CPU, so that time limits can leave that time out.
//!
//! It samples the states of the threads. `schedstat` is not used: some kernels lack it, and it
//! reports a wait only after the thread has run again.

use std::fs;
use std::path::Path;
use std::sync::LazyLock;
use std::time::{Duration, Instant};

/// Interval between samples.
pub const SAMPLE_EVERY: Duration = Duration::from_secs(1);
/// The unit of CPU times in `/proc`.
const TICK_MS: u64 = 10;

/// Number of cores that this process can use.
pub static CORES: LazyLock<u32> = LazyLock::new(|| {
    let cores = std::thread::available_parallelism();
    cores.map_or(1, |cores| u32::try_from(cores.get()).unwrap_or(u32::MAX))
});

/// What a process did between two samples.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Usage {
    pub elapsed: Duration,
    /// CPU time of all its threads.
    pub used: Duration,
    /// The part of `elapsed` that it would have saved with a CPU for each runnable thread.
    pub lost: Duration,
}

/// Samples one process. If `/proc` can't be read, the process seems never to wait.
#[derive(Debug)]
pub struct Meter {
    process: u32,
    sampled_at: Instant,
    used: Duration,
}

impl Meter {
    pub fn new(process: u32) -> Self {
        Self {
            process,
            sampled_at: Instant::now(),
            used: Duration::ZERO,
        }
    }

    /// The CPU time since the previous call, or since the process started.
    pub fn take_used(&mut self) -> Duration {
        let fields = stat_fields(Path::new(&format!("/proc/{}", self.process)));
        let ticks = fields.split_whitespace().skip(11).take(2);
        let ticks: u64 = ticks.filter_map(|text| text.parse::<u64>().ok()).sum();
        let used = Duration::from_millis(ticks.saturating_mul(TICK_MS)).saturating_sub(self.used);
        self.used += used;
        used
    }

    pub fn sample(&mut self) -> Usage {
        let elapsed = std::mem::replace(&mut self.sampled_at, Instant::now()).elapsed();
        let used = self.take_used();
        let threads = fs::read_dir(format!("/proc/{}/task", self.process));
        let runnable = threads
            .into_iter()
            .flatten()
            .flatten()
            .filter(|thread| stat_fields(&thread.path()).starts_with('R'))
            // A process that samples itself doesn't count the sampling thread.
            .skip(usize::from(self.process == std::process::id()));
        let runnable = u32::try_from(runnable.count()).unwrap_or(u32::MAX);
        Usage {
            elapsed,
            used,
            lost: lost_time(elapsed, used, runnable.min(*CORES)),
        }
    }
}

/// A time limit within a worker, which doesn't run while the worker waits for a CPU.
#[derive(Debug)]
pub(crate) struct Timeout {
    left: Duration,
    meter: Meter,
}

impl Timeout {
    pub(crate) fn after(limit: Duration) -> Self {
        Self {
            left: limit,
            meter: Meter::new(std::process::id()),
        }
    }

    /// Poll this while other threads do the work.
    pub(crate) fn has_expired(&mut self) -> bool {
        if self.meter.sampled_at.elapsed() >= SAMPLE_EVERY {
            let Usage { elapsed, lost, .. } = self.meter.sample();
            self.left = self.left.saturating_sub(elapsed.saturating_sub(lost));
        }
        self.left.is_zero()
    }
}

/// A hundredth of the time always counts, so that every time limit ends.
fn lost_time(elapsed: Duration, used: Duration, threads: u32) -> Duration {
    let running = used.checked_div(threads).unwrap_or(elapsed);
    elapsed.saturating_sub(running.max(elapsed / 100))
}

/// The fields of `proc_pid_stat(5)` from the state on; empty if the file can't be read.
fn stat_fields(folder: &Path) -> String {
    let bytes = fs::read(folder.join("stat")).unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes);
    // The name is in parentheses, and may itself contain any character.
    let fields = text.rsplit_once(") ").map(|(_, fields)| fields);
    fields.unwrap_or_default().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_waiting_for_a_cpu_is_lost_time() {
        let ms = Duration::from_millis;
        for (worker, used_ms, threads, lost_ms) in [
            ("hung", 0, 0, 0),
            ("spinning", 1000, 1, 0),
            ("spinning on every core", 8000, 8, 0),
            ("with a quarter of its cores", 2000, 8, 750),
            ("starved", 0, 8, 990),
        ] {
            let lost = lost_time(ms(1000), ms(used_ms), threads);
            assert_eq!(lost, ms(lost_ms), "{worker}");
        }
    }
}
