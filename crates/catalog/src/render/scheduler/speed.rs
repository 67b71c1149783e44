//! Pure: estimates how fast each node's CPU and GPU render one kind of job.
//!
//! The best evidence is the node's measurement for that kind of source, then its measurement for
//! the most similar kind, then its number of cores. Some sources render many times slower than
//! others, so the last two are scaled by what other nodes have measured. Otherwise a node that has
//! never rendered a difficult source would appear faster than all nodes that have.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use protocol::cluster::throughput::{Processor, SourceKind, Throughput};

use super::estimate::Workload;
use super::view::{NodeView, View, WaitingJob};
use crate::render::job::{SpeedBasis, Work};

/// An unmeasured GPU is assumed to be this many times faster than the cluster's fastest slot, so
/// that it gets a job and is measured.
const UNMEASURED_GPU_GAIN: u64 = 2;
/// Assumed speed-up of a speech engine that uses a GPU.
const SPEECH_GPU_GAIN: u64 = 8;

/// The speed of one slot.
#[derive(Debug, Clone, Copy)]
pub(super) struct Speed {
    pub megapixels_per_s: u64,
    pub basis: SpeedBasis,
}

/// The speeds of all nodes for one kind of job.
#[derive(Debug)]
pub(super) struct Speeds {
    /// CPU and GPU, in the order of `View::nodes`. `None` for an unmeasured GPU.
    nodes: Vec<(Speed, Option<Speed>)>,
    unmeasured_gpu: Speed,
    /// The best measured speed and the position of each node that has one, fastest first.
    measured: Vec<(Reverse<u64>, usize)>,
    /// Whether any node has measured this product.
    pub has_measurements: bool,
}

impl Speed {
    fn assumed(megapixels_per_s: u64) -> Self {
        Self {
            megapixels_per_s: megapixels_per_s.max(1),
            basis: SpeedBasis::Assumed,
        }
    }
}

impl Speeds {
    pub(super) fn of(view: &View, job: &WaitingJob) -> Self {
        let cluster = job
            .workload
            .as_ref()
            .map(|load| Calibration::of(view, job.work, load));
        let nodes: Vec<(Speed, Option<Speed>)> = view
            .nodes
            .values()
            .map(|node| match &cluster {
                Some(cluster) => (cluster.cpu(node), cluster.measured(node, Processor::Gpu)),
                None => (Speed::assumed(nominal(node, job.work)), None),
            })
            .collect();
        let known = nodes.iter().flat_map(|(cpu, gpu)| [Some(*cpu), *gpu]);
        let fastest = known.flatten().map(|speed| speed.megapixels_per_s).max();
        let mut measured: Vec<_> = nodes
            .iter()
            .enumerate()
            .filter_map(|(index, (cpu, gpu))| {
                let speeds = [Some(*cpu), *gpu].into_iter().flatten();
                let speeds = speeds.filter(|speed| speed.basis != SpeedBasis::Assumed);
                let best = speeds.map(|speed| speed.megapixels_per_s).max()?;
                Some((Reverse(best), index))
            })
            .collect();
        measured.sort_unstable();
        Self {
            nodes,
            measured,
            unmeasured_gpu: Speed::assumed(
                fastest.unwrap_or(1).saturating_mul(UNMEASURED_GPU_GAIN),
            ),
            has_measurements: cluster.is_some_and(|cluster| !cluster.totals.is_empty()),
        }
    }

    /// The positions of the nodes that have measured at least `megapixels_per_s`.
    pub(super) fn nodes_from(&self, megapixels_per_s: u64) -> impl Iterator<Item = usize> {
        self.measured
            .iter()
            .take_while(move |(speed, _)| speed.0 >= megapixels_per_s)
            .map(|(_, index)| *index)
    }

    /// The extra time that a job takes on a processor with this share of busy slots.
    pub(super) const fn slowdown_permille(&self, busy_permille: u64) -> u64 {
        // Measured speeds already include the usual load, so the current load counts for less. It
        // still spreads a few jobs over equal nodes.
        if self.has_measurements {
            busy_permille / 4
        } else {
            busy_permille
        }
    }

    /// `index` is the node's position in `View::nodes`.
    pub(super) fn get(&self, index: usize, processor: Processor) -> Speed {
        let (cpu, gpu) = self.nodes[index];
        match processor {
            Processor::Cpu => cpu,
            Processor::Gpu => gpu.unwrap_or(self.unmeasured_gpu),
        }
    }
}

/// The whole cluster's measurements for one product.
struct Calibration<'a> {
    work: Work,
    workload: &'a Workload,
    /// Sums of the measured speeds and of the same nodes' nominal speeds.
    totals: BTreeMap<(Processor, &'a SourceKind), (u64, u64)>,
}

impl<'a> Calibration<'a> {
    fn of(view: &'a View, work: Work, workload: &'a Workload) -> Self {
        let mut totals: BTreeMap<_, (u64, u64)> = BTreeMap::new();
        for node in view.nodes.values() {
            for one in measurements(node, workload) {
                let total = totals.entry((one.processor, &one.source)).or_default();
                total.0 += u64::from(one.megapixels_per_s);
                total.1 += match one.processor {
                    Processor::Cpu => nominal(node, work),
                    // The number of cores says nothing about a GPU.
                    Processor::Gpu => 1,
                };
            }
        }
        Self {
            work,
            workload,
            totals,
        }
    }

    /// Measured speed per thousand units of nominal speed.
    fn permille(&self, processor: Processor, source: &SourceKind) -> Option<u64> {
        let (measured, nominal) = self.totals.get(&(processor, source))?;
        Some((measured.saturating_mul(1000) / nominal).max(1))
    }

    fn cpu(&self, node: &NodeView) -> Speed {
        self.measured(node, Processor::Cpu).unwrap_or_else(|| {
            let kinds = self.totals.keys().filter(|key| key.0 == Processor::Cpu);
            let nearest = kinds.min_by_key(|key| distance(key.1, &self.workload.source));
            let permille = nearest.and_then(|key| self.permille(key.0, key.1));
            let scaled = nominal(node, self.work).saturating_mul(permille.unwrap_or(1000));
            Speed::assumed(scaled / 1000)
        })
    }

    fn measured(&self, node: &NodeView, processor: Processor) -> Option<Speed> {
        let source = &self.workload.source;
        let nearest = measurements(node, self.workload)
            .filter(|one| one.processor == processor)
            .min_by_key(|one| distance(&one.source, source))?;
        let from = self.permille(processor, &nearest.source)?;
        let to = self.permille(processor, source).unwrap_or(from);
        let scaled = u64::from(nearest.megapixels_per_s).saturating_mul(to) / from;
        Some(Speed {
            megapixels_per_s: scaled.max(1),
            basis: if nearest.source == *source {
                SpeedBasis::Measured
            } else {
                SpeedBasis::SimilarSource
            },
        })
    }
}

fn measurements<'a>(
    node: &'a NodeView,
    workload: &'a Workload,
) -> impl Iterator<Item = &'a Throughput> {
    node.throughputs
        .iter()
        .filter(|one| one.product == workload.product)
}

/// The speed of one of the node's own slots, judging by what the node announced.
fn nominal(node: &NodeView, work: Work) -> u64 {
    let speed = if work.gains_from_hardware() {
        node.megapixels_per_s
    } else if work == Work::Speech && node.speech_engine.is_some_and(|it| it.uses_gpu) {
        node.software_megapixels_per_s * SPEECH_GPU_GAIN
    } else {
        node.software_megapixels_per_s
    };
    speed.max(1)
}

/// Orders kinds of source by similarity. The properties that affect the speed most come first.
fn distance(a: &SourceKind, b: &SourceKind) -> [bool; 4] {
    [
        a.is_large != b.is_large,
        a.is_hdr != b.is_hdr,
        a.codec != b.codec,
        a.bit_depth != b.bit_depth,
    ]
}
