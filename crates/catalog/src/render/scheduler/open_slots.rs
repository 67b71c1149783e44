//! Pure: an index of the free slots for one kind of job, so that placing a job doesn't have to
//! examine every node.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use protocol::cluster::throughput::Processor;
use protocol::id::NodeId;

use super::obstacle::{Rules, busy_obstacle, load_of, standing_obstacle};
use super::speed::Speeds;
use super::view::{Load, NodeView, WaitingJob};

/// A site, a pool and a processor. Slots in one group have similar links and the same permissions.
type Group<'a> = (&'a str, Option<usize>, Processor);
/// The time for a fixed amount of work, the share of busy slots, and the node's position in
/// `View::nodes`. The lowest is best.
type Rank = (u64, u64, usize);

/// The processors that have a free slot, by group and speed.
pub(super) struct OpenSlots<'a> {
    /// Any job of the kind.
    job: &'a WaitingJob,
    pub speeds: Rc<Speeds>,
    groups: BTreeMap<Group<'a>, BTreeSet<Rank>>,
}

impl<'a> OpenSlots<'a> {
    pub(super) fn of(
        rules: Rules<'a>,
        loads: &BTreeMap<NodeId, Load>,
        job: &'a WaitingJob,
    ) -> Self {
        let mut open = Self {
            job,
            speeds: Rc::new(Speeds::of(rules.view, job)),
            groups: BTreeMap::new(),
        };
        for (index, node) in rules.view.nodes.values().enumerate() {
            if standing_obstacle(node, rules.now).is_none() {
                open.insert(node, index, load_of(loads, node));
            }
        }
        open
    }

    /// Each group's pool, and its slots as node positions and processors, fastest first.
    pub(super) fn groups(
        &self,
    ) -> impl Iterator<Item = (Option<usize>, impl Iterator<Item = (usize, Processor)>)> {
        self.groups.iter().map(|(&(_, pool, processor), ranks)| {
            (pool, ranks.iter().map(move |rank| (rank.2, processor)))
        })
    }

    /// Records that the load of `node` has changed.
    pub(super) fn update(&mut self, node: &'a NodeView, index: usize, before: Load, after: Load) {
        for processor in [Processor::Cpu, Processor::Gpu] {
            let rank = self.rank(node, index, processor, before);
            let group = self
                .groups
                .entry((node.site.as_str(), node.pool, processor));
            group.or_default().remove(&rank);
        }
        self.insert(node, index, after);
    }

    fn insert(&mut self, node: &'a NodeView, index: usize, load: Load) {
        for processor in [Processor::Cpu, Processor::Gpu] {
            if node.offers(processor, self.job)
                && busy_obstacle(node, load, self.job.class, processor).is_none()
            {
                let rank = self.rank(node, index, processor, load);
                let group = self
                    .groups
                    .entry((node.site.as_str(), node.pool, processor));
                group.or_default().insert(rank);
            }
        }
    }

    fn rank(&self, node: &NodeView, index: usize, processor: Processor, load: Load) -> Rank {
        let busy = node.busy_permille(processor, load.on(processor));
        let work = (1000 + self.speeds.slowdown_permille(busy)) * 1_000_000;
        let speed = self.speeds.get(index, processor);
        (work / speed.megapixels_per_s, busy, index)
    }
}
