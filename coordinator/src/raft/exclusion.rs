//! The signs that this node no longer belongs to its cluster.

use std::fmt;

use super::handle::Handle;

/// Why this node can't expect to sync with its cluster again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Exclusion {
    Removed,
    /// The certificates of most of the other voters, `voters` in number, are from another CA.
    OtherCa {
        voters: usize,
    },
}

impl Exclusion {
    /// The conclusion if `voters` of the `others` have another CA.
    pub fn of_certificates(voters: usize, others: usize) -> Option<Self> {
        (voters > others / 2).then_some(Self::OtherCa { voters })
    }

    /// One foreign certificate isn't enough, because another cluster's node may be at that address.
    pub const fn refuses_uploads(self) -> bool {
        !matches!(self, Self::OtherCa { voters: 1 })
    }
}

impl fmt::Display for Exclusion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Removed => "it was removed from the cluster, so its uploads will not sync. Stop",
            Self::OtherCa { .. } => {
                "its certificate and those of the voters are from different CAs, so it was probably removed before a CA rotation, and its uploads will not sync. Check with `reelmesh nodes ls` on a voter. If it isn't listed, stop"
            }
        })?;
        f.write_str(" it, copy its files out with `reelmesh extract`, move its data folder aside and join again as a new node, with a new join token")
    }
}

impl Handle {
    /// Whether this node was removed, according to its replica or its peers. It reads the catalogue.
    pub fn exclusion(&self) -> Option<Exclusion> {
        let is_removed = self.replica().read(|catalog| {
            let own = catalog.node(self.node());
            own.is_some_and(|node| node.removed_at.is_some())
        });
        if is_removed {
            return Some(Exclusion::Removed);
        }
        *self.reported_exclusion()
    }

    /// Records what the connections to the peers have shown.
    pub fn set_exclusion(&self, exclusion: Option<Exclusion>) {
        *self.reported_exclusion() = exclusion;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_foreign_node_never_stops_uploads() {
        let refuses = |voters, others| {
            Exclusion::of_certificates(voters, others).map(Exclusion::refuses_uploads)
        };
        assert_eq!([refuses(0, 0), refuses(1, 2), refuses(2, 4)], [None; 3]);
        assert_eq!(refuses(1, 1), Some(false));
        assert_eq!([refuses(2, 2), refuses(2, 3)], [Some(true); 2]);
    }
}
