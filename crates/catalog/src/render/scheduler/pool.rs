//! Pure: finds the queued jobs that a pool can run, however many others are ahead of them.

use std::collections::{BTreeMap, BTreeSet};

use protocol::id::VideoId;
use protocol::time::Timestamp;

use super::obstacle::{Rules, standing_obstacle};
use super::view::{View, WAITING_MAX, WaitingJob};
use crate::Catalog;
use crate::cluster::pool::Pool;
use crate::render::job::{Class, Job, Work};

/// Maximum number of queued jobs of one class that are examined for a pool, split between its
/// projects. The queues of other projects are skipped and don't count.
const SCANNED_MAX: usize = 20_000;

/// The queue of one class and project.
pub(super) struct Queue<'a> {
    /// Its first jobs.
    pub head: Vec<&'a Job>,
    pub length: usize,
}

/// The queues of `class` in the projects that `pool` can render.
pub(super) fn queues<'a>(catalog: &'a Catalog, pool: &Pool, class: Class) -> Vec<Queue<'a>> {
    let sets: Vec<_> = catalog
        .index
        .jobs
        .waiting
        .iter()
        .filter(|((of, project), _)| *of == class && catalog.pool_can_render(pool, *project))
        .map(|(_, set)| set)
        .collect();
    let each = (SCANNED_MAX / sets.len().max(1)).max(1);
    let queues = sets.into_iter().map(|set| Queue {
        head: set
            .iter()
            .take(each)
            .filter_map(|(_, _, id)| catalog.jobs.get(id).map(AsRef::as_ref))
            .collect(),
        length: set.len(),
    });
    queues.collect()
}

/// Describes one job of each video and kind of work. The others read the same media, so the same
/// nodes can run them.
#[derive(Default)]
pub(super) struct Samples(BTreeMap<(VideoId, Work), WaitingJob>);

impl Samples {
    pub(super) fn like(&mut self, catalog: &Catalog, job: &Job, now: Timestamp) -> &WaitingJob {
        let sample = self.0.entry((job.video, job.kind.work()));
        sample.or_insert_with(|| WaitingJob::of(catalog, job, &BTreeSet::new(), now))
    }
}

/// Jobs beyond the `WAITING_MAX` limit, for the pools that have a free slot but can run none of the
/// jobs of a class in `view`.
pub(super) fn hidden_jobs<'a>(catalog: &'a Catalog, view: &View, now: Timestamp) -> Vec<&'a Job> {
    let rules = Rules::new(view, now);
    if !rules.has_receiver || catalog.count_of_queued_jobs() <= view.waiting.len() as u64 {
        return Vec::new();
    }
    let with_free_slot: BTreeSet<usize> = view
        .nodes
        .values()
        .filter(|node| standing_obstacle(node, now).is_none())
        .filter(|node| node.load.bulk < u32::from(node.slots) || node.load.gpu < node.gpus.slots)
        .filter_map(|node| node.pool)
        .collect();
    let mut samples = Samples::default();
    let mut hidden = Vec::new();
    for (position, pool) in catalog.pools().enumerate() {
        if !with_free_slot.contains(&position) {
            continue;
        }
        let can_run = |job: &WaitingJob| rules.pool_obstacle(position, job).is_none();
        for class in Class::IN_SLOTS {
            let mut visible = view.waiting.values();
            if visible.any(|job| job.class == class && job.due <= now && can_run(job)) {
                continue;
            }
            let jobs = queues(catalog, pool, class)
                .into_iter()
                .flat_map(|queue| queue.head);
            let jobs = jobs
                .filter(|job| job.not_before <= now && can_run(samples.like(catalog, job, now)));
            hidden.extend(jobs.take(WAITING_MAX));
        }
    }
    hidden
}
