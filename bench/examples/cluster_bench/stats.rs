//! Throughput and latency statistics, and the comparison table.
#![expect(clippy::print_stdout, reason = "this program prints its figures")]

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use anyhow::Context;

pub(crate) const WRITES_1: &str = "writes, 1 client";
pub(crate) const WRITES_64: &str = "writes, 64 clients";
pub(crate) const READS_1: &str = "linearizable reads, 1 client";
pub(crate) const READS_64: &str = "linearizable reads, 64 clients";

/// Throughput and latency percentiles of one run.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Measurement {
    pub(crate) per_second: f64,
    pub(crate) p50_us: f64,
    pub(crate) p99_us: f64,
}

impl Measurement {
    pub(crate) fn of(mut took: Vec<Duration>, run: Duration) -> anyhow::Result<Self> {
        took.sort_unstable();
        let last = took.len().checked_sub(1).context("nothing was done")?;
        let at = |share: usize| took[last * share / 100].as_secs_f64() * 1e6;
        Ok(Self {
            per_second: f64::from(u32::try_from(took.len())?) / run.as_secs_f64(),
            p50_us: at(50),
            p99_us: at(99),
        })
    }
}

impl fmt::Display for Measurement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {}", self.per_second, self.p50_us, self.p99_us)
    }
}

impl FromStr for Measurement {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut numbers = text.split(' ').map(str::parse::<f64>);
        let mut next = || anyhow::Ok(numbers.next().context("too few numbers")??);
        Ok(Self {
            per_second: next()?,
            p50_us: next()?,
            p99_us: next()?,
        })
    }
}

/// The results of all rounds of all benchmarks.
#[derive(Debug, Default)]
pub(crate) struct Table {
    rows: BTreeMap<String, BTreeMap<&'static str, Vec<Measurement>>>,
}

impl Table {
    pub(crate) fn record(&mut self, what: &str, whose: &'static str, figure: &Measurement) {
        let row = self.rows.entry(what.to_owned()).or_default();
        row.entry(whose).or_default().push(*figure);
    }

    pub(crate) fn print(&self) {
        for (what, row) in &self.rows {
            for (whose, figures) in row {
                println!(
                    "{what:<45} {whose:<9} {:>7.0}/s  p50 {:>6.0} µs  p99 {:>6.0} µs",
                    median(figures.iter().map(|figure| figure.per_second)),
                    median(figures.iter().map(|figure| figure.p50_us)),
                    median(figures.iter().map(|figure| figure.p99_us)),
                );
            }
            // Compute the ratios per round, because the machine's load can differ between rounds.
            if let (Some(ours), Some(theirs)) = (row.get("reelmesh"), row.get("etcd")) {
                let pairs = || ours.iter().zip(theirs);
                println!(
                    "{:<45} ratio     {:>7.2}    p50 {:>6.2}     p99 {:>6.2}",
                    "",
                    median(pairs().map(|(ours, theirs)| ours.per_second / theirs.per_second)),
                    median(pairs().map(|(ours, theirs)| ours.p50_us / theirs.p50_us)),
                    median(pairs().map(|(ours, theirs)| ours.p99_us / theirs.p99_us)),
                );
            }
        }
    }
}

fn median(numbers: impl Iterator<Item = f64>) -> f64 {
    let mut sorted: Vec<f64> = numbers.collect();
    sorted.sort_unstable_by(f64::total_cmp);
    sorted.get(sorted.len() / 2).copied().unwrap_or(f64::NAN)
}

pub(crate) fn print_waits(what: &str, waits_ms: &mut [f64]) {
    waits_ms.sort_unstable_by(f64::total_cmp);
    let last = waits_ms.len().saturating_sub(1);
    println!(
        "{what}: {} times, p50 {:.0} ms, p95 {:.0} ms, most {:.0} ms (wanted: 50)",
        waits_ms.len(),
        waits_ms[last / 2],
        waits_ms[last * 95 / 100],
        waits_ms[last],
    );
}

pub(crate) fn print_end(took: Duration) {
    let load = std::fs::read_to_string("/proc/loadavg").unwrap_or_default();
    println!(
        "took {} s; load of the machine: {}",
        took.as_secs(),
        load.trim()
    );
}
