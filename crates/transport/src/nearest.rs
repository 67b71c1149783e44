//! Pure: chooses the node for an upload by distance, free space and load.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::time::Duration;

/// Nodes count as equally near if their round-trip times are within a quarter of the best, or
/// within this difference.
const RTT_TOLERANCE: Duration = Duration::from_millis(5);

/// Weight of one open upload, compared with CPU load in thousandths.
const UPLOAD_WEIGHT: u32 = 100;

/// A node that answered the client's query.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Candidate {
    pub name: String,
    pub rtt: Duration,
    /// Free space available to an upload.
    pub free_bytes: u64,
    /// CPU load of all cores, 0 to 1000.
    pub cpu_permille: u16,
    /// Number of uploads in progress on the node.
    pub uploads: u32,
    /// Whether it refuses uploads at the moment.
    pub is_closed: bool,
}

impl Candidate {
    fn load(&self) -> u32 {
        let uploads = self.uploads.saturating_mul(UPLOAD_WEIGHT);
        uploads.saturating_add(u32::from(self.cpu_permille))
    }

    /// Returns the reason why the node cannot accept a file of `size_bytes`, if there is one.
    fn obstacle(&self, size_bytes: u64) -> Option<&'static str> {
        if self.is_closed {
            Some("is not accepting uploads at the moment")
        } else if self.free_bytes < size_bytes {
            Some("does not have enough free space")
        } else {
            None
        }
    }
}

/// Index of the best node in `seen` for a file of `size_bytes`.
pub fn choose(size_bytes: u64, seen: &[Candidate]) -> Option<usize> {
    let able = || {
        let able = seen.iter().enumerate();
        able.filter(|(_, node)| node.obstacle(size_bytes).is_none())
    };
    let best = able().map(|(_, node)| node.rtt).min()?;
    let near = (best * 5 / 4).max(best + RTT_TOLERANCE);
    able()
        .filter(|(_, node)| node.rtt <= near)
        .min_by_key(|(_, node)| (node.load(), node.rtt))
        .map(|(at, _)| at)
}

/// Explains the choice of `chosen` among `seen`.
pub fn why(chosen: usize, size_bytes: u64, seen: &[Candidate]) -> String {
    let Some(node) = seen.get(chosen) else {
        return String::new();
    };
    let mut text = format!("{} away", time(node.rtt));
    let others = seen.iter().enumerate().filter(|&(at, _)| at != chosen);
    for (_, other) in others {
        let what = other.obstacle(size_bytes).map_or_else(
            || {
                if other.rtt <= node.rtt + RTT_TOLERANCE && other.load() > node.load() {
                    "is busier".to_owned()
                } else {
                    time(other.rtt)
                }
            },
            str::to_owned,
        );
        text.push_str("; ");
        text.push_str(&other.name);
        text.push(' ');
        text.push_str(&what);
    }
    text
}

/// Explains why no node in `seen` can accept the file.
pub fn why_none(size_bytes: u64, seen: &[Candidate]) -> String {
    let each = seen.iter().filter_map(|node| {
        let obstacle = node.obstacle(size_bytes)?;
        Some(format!("{} {obstacle}", node.name))
    });
    each.collect::<Vec<_>>().join("; ")
}

fn time(rtt: Duration) -> String {
    match rtt.as_micros() {
        micros @ 0..10_000 => format!("{}.{} ms", micros / 1_000, micros % 1_000 / 100),
        micros => format!("{} ms", micros / 1_000),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(
        name: &str,
        rtt_ms: u64,
        cpu_permille: u16,
        uploads: u32,
        free_bytes: u64,
    ) -> Candidate {
        Candidate {
            name: name.to_owned(),
            rtt: Duration::from_millis(rtt_ms),
            free_bytes,
            cpu_permille,
            uploads,
            is_closed: false,
        }
    }

    fn name(seen: &[Candidate]) -> Option<&str> {
        choose(100, seen).map(|at| seen[at].name.as_str())
    }

    #[test]
    fn the_nearest_node_with_space_wins_and_load_breaks_ties() {
        let far = node("far", 80, 0, 0, 1_000);
        let near = node("near", 10, 900, 3, 1_000);
        assert_eq!(name(&[far.clone(), near.clone()]), Some("near"));
        let idle = node("idle", 13, 100, 0, 1_000);
        assert_eq!(
            name(&[far.clone(), near.clone(), idle.clone()]),
            Some("idle")
        );
        let full = Candidate {
            free_bytes: 99,
            ..idle
        };
        let closed = Candidate {
            is_closed: true,
            ..near
        };
        let seen = [far, full, closed];
        assert_eq!(name(&seen), Some("far"));
        assert_eq!(
            why(0, 100, &seen),
            "80 ms away; idle does not have enough free space; near is not accepting uploads at the moment"
        );
        assert_eq!(name(&seen[1..]), None);
        assert_eq!(
            why_none(100, &seen[1..]),
            "idle does not have enough free space; near is not accepting uploads at the moment"
        );
    }
}
