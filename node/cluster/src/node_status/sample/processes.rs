//! Separates the load of this node's processes from that of all others, using `/proc`.

use std::collections::BTreeMap;
use std::fs;
use std::time::{Duration, Instant};

/// Shortest period to measure. The kernel counts in ticks of 10 ms, so shorter ones are noisy.
const WINDOW_MIN: Duration = Duration::from_millis(400);
/// Maximum number of scans for one consistent reading.
const SCANS_MAX: usize = 3;

/// CPU load in thousandths.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Load {
    /// Load of this process and its descendants, relative to the cores that it can use.
    pub(super) own_permille: u16,
    /// Load of all other processes at any priority, relative to the whole machine.
    pub(super) others_permille: u16,
}

/// Computes the load from successive readings.
#[derive(Debug, Default)]
pub(super) struct Meter {
    before: Option<(Instant, Ticks)>,
    load: Load,
}

impl Meter {
    /// The load since the previous measurement, or the previous result if that is too recent.
    pub(super) fn measure(&mut self, cores: u16) -> Load {
        if self.before.is_some_and(|(at, _)| at.elapsed() < WINDOW_MIN) {
            return self.load;
        }
        let ticks = own_ticks().and_then(|own| {
            let stat = fs::read_to_string("/proc/stat").ok()?;
            Ticks::parse(&stat, own)
        });
        if let Some(ticks) = ticks
            && let Some((_, before)) = self.before.replace((Instant::now(), ticks))
        {
            self.load = ticks.load_since(before, cores);
        }
        self.load
    }
}

/// CPU time of the whole machine, in kernel ticks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Ticks {
    own: u64,
    busy: u64,
    all: u64,
    cpus: u64,
}

impl Ticks {
    /// Parses `/proc/stat`. Its first line has user, nice, system, idle and further fields.
    fn parse(stat: &str, own: u64) -> Option<Self> {
        let line = stat.lines().next()?.strip_prefix("cpu ")?;
        let numbers: Option<Vec<u64>> = line.split_whitespace().map(|n| n.parse().ok()).collect();
        let numbers = numbers?;
        let cpus = stat.lines().skip(1).filter(|line| line.starts_with("cpu"));
        Some(Self {
            own,
            busy: numbers.get(..3)?.iter().sum(),
            // Guest time, from the ninth field on, is already included in the first two.
            all: numbers.iter().take(8).sum(),
            cpus: cpus.count() as u64,
        })
    }

    fn load_since(self, before: Self, cores: u16) -> Load {
        let permille = |part: u64, whole: u64| {
            u16::try_from(part.min(whole).saturating_mul(1000) / whole.max(1)).unwrap_or(1000)
        };
        let all = self.all.saturating_sub(before.all);
        let own = self.own.saturating_sub(before.own);
        let others = self.busy.saturating_sub(before.busy).saturating_sub(own);
        Load {
            own_permille: permille(
                own.saturating_mul(self.cpus),
                all.saturating_mul(cores.into()),
            ),
            others_permille: permille(others, all),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Process {
    parent: u32,
    ticks: u64,
    /// CPU time of the children that it has reaped.
    reaped_ticks: u64,
}

impl Process {
    fn read(id: u32) -> Option<Self> {
        Self::parse(&fs::read_to_string(format!("/proc/{id}/stat")).ok()?)
    }

    fn parse(stat: &str) -> Option<Self> {
        // The program name is in parentheses, and may itself contain any character.
        let fields: Vec<&str> = stat.rsplit_once(')')?.1.split_whitespace().collect();
        let number = |at: usize| fields.get(at)?.parse::<u64>().ok();
        Some(Self {
            parent: fields.get(1)?.parse().ok()?,
            ticks: number(11)? + number(12)?,
            reaped_ticks: number(13)? + number(14)?,
        })
    }
}

fn all_processes() -> BTreeMap<u32, Process> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    let ids = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok());
    ids.filter_map(|id| Some((id, Process::read(id)?)))
        .collect()
}

/// The process `root` and its descendants.
fn family(mut processes: BTreeMap<u32, Process>, root: u32) -> Vec<(u32, Process)> {
    let mut family: Vec<_> = processes.remove_entry(&root).into_iter().collect();
    let mut next = 0;
    while let Some(&(id, _)) = family.get(next) {
        family.extend(processes.extract_if(.., |_, process| process.parent == id));
        next += 1;
    }
    family
}

/// CPU time of this process and its descendants, including those that have exited.
fn own_ticks() -> Option<u64> {
    let me = std::process::id();
    (0..SCANS_MAX).find_map(|_| {
        let before = Process::read(me)?;
        let family = family(all_processes(), me);
        let ticks = family.iter().map(|(_, it)| it.ticks + it.reaped_ticks);
        // A child that was reaped during the scan may be missing, or counted twice.
        (Process::read(me)?.reaped_ticks == before.reaped_ticks).then_some(ticks.sum::<u64>())
    })
}

/// Resident memory of this process and its descendants.
pub(super) fn resident_bytes() -> u64 {
    let family = family(all_processes(), std::process::id());
    let kib = family.iter().filter_map(|(id, _)| {
        let status = fs::read_to_string(format!("/proc/{id}/status")).ok()?;
        let line = status
            .lines()
            .find_map(|line| line.strip_prefix("VmRSS:"))?;
        line.split_whitespace().next()?.parse::<u64>().ok()
    });
    kib.sum::<u64>().saturating_mul(1024)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The load after 100 ticks on each of four CPUs, which were busy with niced processes.
    fn load(own: u64, cores: u16) -> (u16, u16) {
        let cpus = "cpu0 1\ncpu1 1\ncpu2 1\ncpu3 1\nintr 5\n";
        let before = Ticks::parse(&format!("cpu  100 50 30 800 20 0 0 0 9 9\n{cpus}"), 0);
        let after = Ticks::parse(&format!("cpu  100 450 30 800 20 0 0 0 9 9\n{cpus}"), own);
        let load = after.unwrap().load_since(before.unwrap(), cores);
        (load.own_permille, load.others_permille)
    }

    #[test]
    fn niced_processes_count_unless_they_are_this_nodes() {
        assert_eq!(load(0, 4), (0, 1000));
        assert_eq!(load(400, 4), (1000, 0));
        assert_eq!(Ticks::parse("cpu  1 x", 0), None);
    }

    #[test]
    fn the_own_load_is_relative_to_the_own_cores() {
        assert_eq!(load(100, 2), (500, 750));
    }

    #[test]
    fn descendants_and_reaped_children_belong_to_the_node() {
        let processes = [(10, 1), (11, 10), (5, 11), (20, 1)].map(|(id, parent)| {
            let stat = format!("{id} (a) b) S {parent} 1 1 0 -1 0 0 0 0 0 1 2 30 40 20 0");
            (id, Process::parse(&stat).unwrap())
        });
        let family = family(BTreeMap::from(processes), 10);
        let ids: Vec<u32> = family.iter().map(|(id, _)| *id).collect();
        assert_eq!(ids, [10, 11, 5]);
        assert_eq!((family[0].1.ticks, family[0].1.reaped_ticks), (3, 70));
        assert!(resident_bytes() > 0);
    }
}
