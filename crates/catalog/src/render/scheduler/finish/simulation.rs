//! Pure: a discrete-event simulation that runs a backlog in the scheduler's order and slot limits.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap, VecDeque};

use protocol::cluster::throughput::Processor;
use protocol::id::{NodeId, VideoId};

use super::backlog::{Backlog, Group, Start, Turn};
use super::cost::{PROCESSORS, Slot, is_light};
use crate::render::job::Class;
use crate::render::scheduler::obstacle::{busy_obstacle, load_of};
use crate::render::scheduler::view::{Load, NodeView, Project, View};

/// Returns the position of each task that ends, with the milliseconds until then.
pub(super) fn run(view: &View, backlog: &Backlog) -> Vec<(usize, u64)> {
    let mut simulation = Simulation::new(view, backlog);
    let mut ends = Vec::new();
    let mut freed: BTreeSet<NodeId> = BTreeSet::new();
    let mut has_new_tasks = false;

    while let Some(Reverse((at_ms, event))) = simulation.events.pop() {
        simulation.now_ms = at_ms;
        match event {
            Event::Due(task) => {
                simulation.enqueue(task);
                has_new_tasks = true;
            }
            Event::End(task, slot) => {
                simulation.end(task, slot);
                ends.push((task, at_ms));
                freed.insert(slot.0);
            }
        }

        // Slots are filled once all events of this moment have happened.
        let next = simulation.events.peek();
        if next.is_some_and(|Reverse((next_ms, _))| *next_ms == at_ms) {
            continue;
        }
        if std::mem::take(&mut has_new_tasks) {
            freed.extend(view.nodes.keys());
        }
        for id in std::mem::take(&mut freed) {
            if let Some(node) = view.nodes.get(&id) {
                simulation.fill(node);
            }
        }
    }
    ends
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Event {
    Due(usize),
    End(usize, Slot),
}

/// The tasks of one group that could start.
type Queue = BTreeMap<Turn, VecDeque<usize>>;

struct Simulation<'a> {
    view: &'a View,
    backlog: &'a Backlog,
    now_ms: u64,
    events: BinaryHeap<Reverse<(u64, Event)>>,
    /// For each task, how many others it is waiting for.
    prerequisites: Vec<u32>,
    queues: BTreeMap<Group, Queue>,
    loads: BTreeMap<NodeId, Load>,
    /// When each task started.
    starts_ms: Vec<u64>,
    /// The time that light tasks have taken from each node's renders, which its next renders make up.
    lost_ms: BTreeMap<NodeId, u64>,
    running_of_video: BTreeMap<VideoId, u32>,
    running_of_share: BTreeMap<Project, u32>,
}

impl<'a> Simulation<'a> {
    fn new(view: &'a View, backlog: &'a Backlog) -> Self {
        let mut simulation = Self {
            view,
            backlog,
            now_ms: 0,
            events: BinaryHeap::new(),
            prerequisites: vec![0; backlog.tasks.len()],
            queues: BTreeMap::new(),
            loads: BTreeMap::new(),
            starts_ms: vec![0; backlog.tasks.len()],
            lost_ms: BTreeMap::new(),
            running_of_video: BTreeMap::new(),
            running_of_share: BTreeMap::new(),
        };
        for next in backlog.tasks.iter().flat_map(|task| &task.next) {
            simulation.prerequisites[*next] += 1;
        }

        for (position, task) in backlog.tasks.iter().enumerate() {
            match task.start {
                Start::Running { slot, left_ms } => simulation.start(position, slot, left_ms),
                Start::Queued { due_ms } if simulation.prerequisites[position] == 0 => {
                    simulation.schedule(due_ms, Event::Due(position));
                }
                Start::Queued { .. } => {}
            }
        }
        simulation
    }

    fn schedule(&mut self, after_ms: u64, event: Event) {
        let at_ms = self.now_ms.saturating_add(after_ms);
        self.events.push(Reverse((at_ms, event)));
    }

    fn enqueue(&mut self, position: usize) {
        let task = &self.backlog.tasks[position];
        let queue = self.queues.entry(task.group).or_default();
        queue.entry(task.turn).or_default().push_back(position);
    }

    fn start(&mut self, position: usize, slot: Slot, duration_ms: u64) {
        let task = &self.backlog.tasks[position];
        let load = self.loads.entry(slot.0).or_default();
        load.add(task.group.class, slot.1);
        *self.running_of_video.entry(task.turn.video).or_default() += 1;
        *self.running_of_share.entry(task.group.share).or_default() += 1;

        let mut delay_ms = 0;
        if task.group.class == Class::Bulk && slot.1 == Processor::Cpu {
            let lost_ms = self.lost_ms.entry(slot.0).or_default();
            delay_ms = duration_ms.min(*lost_ms);
            *lost_ms -= delay_ms;
        }
        self.starts_ms[position] = self.now_ms;
        self.schedule(
            duration_ms.saturating_add(delay_ms),
            Event::End(position, slot),
        );
    }

    fn end(&mut self, position: usize, slot: Slot) {
        let backlog = self.backlog;
        let task = &backlog.tasks[position];
        let load = self.loads.entry(slot.0).or_default();
        load.remove(task.group.class, slot.1);
        if is_light(task.group.class) && load.bulk > 0 {
            let lost_ms = self.lost_ms.entry(slot.0).or_default();
            *lost_ms = lost_ms.saturating_add(self.now_ms - self.starts_ms[position]);
        }
        *self.running_of_video.entry(task.turn.video).or_default() -= 1;
        *self.running_of_share.entry(task.group.share).or_default() -= 1;

        for &next in &task.next {
            self.prerequisites[next] -= 1;
            if self.prerequisites[next] == 0 {
                self.schedule(0, Event::Due(next));
            }
        }
    }

    /// Starts tasks on `node` until it is full.
    fn fill(&mut self, node: &NodeView) {
        let backlog = self.backlog;
        for class in Class::IN_SLOTS {
            for processor in PROCESSORS {
                let slot = (node.id, processor);
                while self.has_room(node, class, processor)
                    && let Some(position) = self.take_next(class, slot)
                {
                    let task = &backlog.tasks[position];
                    let duration_ms = backlog.rates[task.rates].duration_ms(slot, task.kilopixels);
                    self.start(position, slot, duration_ms);
                }
            }
        }
    }

    fn has_room(&self, node: &NodeView, class: Class, processor: Processor) -> bool {
        let load = load_of(&self.loads, node);
        if node.slots == 0 {
            return processor == Processor::Cpu && load.total() == 0;
        }
        busy_obstacle(node, load, class, processor).is_none()
    }

    /// Removes the task that the scheduler would give to `slot`: by priority, then by the share of its
    /// project, then by the running jobs and the age of its video.
    fn take_next(&mut self, class: Class, slot: Slot) -> Option<usize> {
        let fits = |group: &Group| {
            let slots = self.backlog.slots.get(group);
            slots.is_some_and(|slots| slots.contains(&slot))
        };
        let queues = self.queues.iter();
        let queues = queues.filter(|(group, _)| group.class == class && fits(group));
        let candidates = queues.filter_map(|(group, queue)| {
            let (running, turn) = self.next_turn(queue)?;
            let of_share = self.running_of_share.get(&group.share).copied();
            let load = self.view.load_per_share(group.share, of_share.unwrap_or(0));
            Some((turn.priority, load, turn.is_tail, running, turn, *group))
        });
        let (.., turn, group) = candidates.min()?;

        let queue = self.queues.get_mut(&group)?;
        let tasks = queue.get_mut(&turn)?;
        let position = tasks.pop_front();
        if tasks.is_empty() {
            queue.remove(&turn);
        }
        if queue.is_empty() {
            self.queues.remove(&group);
        }
        position
    }

    /// The video that goes next in `queue`, with the number of its running tasks.
    fn next_turn(&self, queue: &Queue) -> Option<(u32, Turn)> {
        let first = queue.keys().next()?;
        let is_peer =
            |turn: &&Turn| turn.priority == first.priority && turn.is_tail == first.is_tail;

        let mut best: Option<(u32, Turn)> = None;
        for turn in queue.keys().take_while(is_peer) {
            let running = self.running_of_video.get(&turn.video).copied().unwrap_or(0);
            if running == 0 {
                return Some((0, *turn));
            }
            if best.is_none_or(|(fewest, _)| running < fewest) {
                best = Some((running, *turn));
            }
        }
        best
    }
}
