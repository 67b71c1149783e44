//! Pure: the order in which a worker tries the receivers.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::cluster::rendezvous;
use protocol::id::{JobId, NodeId};

/// A node that may accept a result.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Candidate {
    pub(super) node: NodeId,
    pub(super) name: String,
    pub(super) address: String,
    /// Whether it is at another site than the worker.
    pub(super) is_remote: bool,
    pub(super) failed_recently: bool,
}

/// Puts working receivers first, and among them those at the worker's site. Rendezvous hashing
/// spreads the jobs evenly over equal receivers.
pub(super) fn sort(candidates: &mut [Candidate], job: JobId) {
    candidates.sort_by_cached_key(|candidate| {
        (
            candidate.failed_recently,
            candidate.is_remote,
            rendezvous::score(job.as_uuid().as_bytes(), candidate.node),
        )
    });
}

#[cfg(test)]
mod tests {
    use protocol::time::Timestamp;

    use super::*;

    #[test]
    fn jobs_are_spread_over_the_working_receivers_of_the_site() {
        let mut first = [0; 5];
        for number in 0..3000 {
            let mut candidates = [0, 1, 2, 3, 4].map(|node| Candidate {
                node: NodeId(node),
                name: String::new(),
                address: String::new(),
                is_remote: node == 3,
                failed_recently: node == 4,
            });
            let job = JobId::derived(Timestamp::from_millis(1), 7, number);
            sort(&mut candidates, job);
            let order = candidates.map(|candidate| candidate.node.0);
            assert_eq!(order[3..], [3, 4]);
            first[usize::try_from(order[0]).unwrap()] += 1;
        }
        let is_even = first[..3].iter().all(|jobs| (900..1100).contains(jobs));
        assert!(is_even, "{first:?}");
    }
}
