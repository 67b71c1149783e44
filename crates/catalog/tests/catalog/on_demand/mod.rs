//! Tests on-demand renders and lazy videos.

pub(crate) mod audio_choice;
pub(crate) mod colour;
mod grid;
mod lazy;
mod lifecycle;
mod requests;
mod scheduling;

use std::collections::BTreeMap;
use std::sync::Arc;

use catalog::command::AssignJob;
use catalog::playback::DeliveryCommand;
use catalog::render::generation::Generation;
use catalog::render::job::{Job, Kind, State};
use catalog::render::on_demand::{RequestSegment, Stream, Viewer};
use catalog::render::scheduler::{Decision, View, plan};
use catalog::{Catalog, Command, Rejection, Reply};
use protocol::cluster::node_status::StatusReport;
use protocol::failure::FailureClass;
use protocol::format_level::FormatLevel;
use protocol::id::{GenerationId, NodeId};
use protocol::media::Lazy;
use protocol::media::probe::Probe;
use testkit::commands;
use testkit::world::{
    World, add, at_ms, complete, failure, finish_probe, node, probe, rendered, video_id,
};

const TOP: Stream = Stream::Video(0);

/// Ten minutes at 25 frames per second: 300 GOPs of 50 frames, the last with one more.
fn ten_minutes() -> Probe {
    probe(1920, 1080, 15_001, true)
}

/// A cluster at format level 3 with one probed video, whose original is on node 1.
struct Farm {
    world: World,
    parent: GenerationId,
    now_ms: i64,
}

impl Farm {
    fn new(nodes: u64) -> Self {
        Self::with(nodes, Lazy::Never, ten_minutes())
    }

    fn with(nodes: u64, lazy: Lazy, probe: Probe) -> Self {
        Self::at_level(FormatLevel::THIRD, nodes, lazy, probe)
    }

    fn at_level(level: FormatLevel, nodes: u64, lazy: Lazy, probe: Probe) -> Self {
        let mut world = World::at_level(level);
        let mut settings = world.catalog.settings().clone();
        settings.ladder.lazy = lazy;
        let announcements = (1..=nodes).map(|id| commands::announce(node(id)));
        for command in announcements.chain([Command::SetSettings { settings }]) {
            world.apply(at_ms(0), command).reply.expect("accepted");
        }
        add(&mut world, 1, "a.mov", 0);
        complete(&mut world, 1);
        finish_probe(&mut world, 1, probe);
        let video = world.catalog.video(video_id(1)).expect("added");
        Self {
            parent: video.building.expect("planned"),
            world,
            now_ms: 0,
        }
    }

    fn catalog(&self) -> &Catalog {
        &self.world.catalog
    }

    fn parent(&self) -> &Generation {
        self.catalog().generation(self.parent).expect("planned")
    }

    /// Applies a command a millisecond after the last one, so that ids are in order.
    fn apply(&mut self, command: Command) -> Result<Reply, Rejection> {
        self.now_ms += 1;
        self.world.apply(at_ms(self.now_ms), command).reply
    }

    #[track_caller]
    fn must(&mut self, command: Command) {
        self.apply(command).expect("accepted");
    }

    fn lead_files(&mut self) {
        self.world.lead_files(self.world.catalog.at());
    }

    fn request(&self, viewer: u64, stream: Stream, segment: u32, prefetch: u8) -> RequestSegment {
        RequestSegment {
            generation: self.parent,
            stream,
            segment,
            viewer: Viewer(viewer),
            prefetch,
            abandoned: Vec::new(),
        }
    }

    /// Applies a request, and checks that `request_changes` doesn't hide a change.
    fn send(&mut self, request: RequestSegment) -> Result<Reply, Rejection> {
        let changes = self.catalog().request_changes(&request);
        let reply = self.apply(Command::Delivery(DeliveryCommand::RequestSegment(request)));
        assert!(changes || reply == Ok(Reply::Already), "{reply:?}");
        reply
    }

    #[track_caller]
    fn load(&mut self, viewer: u64, stream: Stream, segment: u32, prefetch: u8) -> Reply {
        let request = self.request(viewer, stream, segment, prefetch);
        self.send(request).expect("accepted")
    }

    /// The first and last segment of each render of `stream`.
    fn renders(&self, stream: Stream) -> Vec<(u32, u32)> {
        let renders = self.catalog().on_demand_renders(self.parent, stream);
        let sources = renders.filter_map(|render| render.on_demand());
        sources
            .map(|it| (it.segments.start, it.segments.end - 1))
            .collect()
    }

    fn render(&self, stream: Stream, segment: u32) -> Arc<Generation> {
        let render = self
            .catalog()
            .on_demand_render(self.parent, stream, segment);
        Arc::clone(render.expect("requested"))
    }

    fn job(&self, stream: Stream, segment: u32) -> Arc<Job> {
        let render = self.render(stream, segment);
        let unit = *render.units.keys().next().expect("one unit");
        Arc::clone(
            self.catalog()
                .job_of_unit(render.id, unit)
                .expect("unfinished"),
        )
    }

    /// Runs a queued job on node 1, and publishes its unit.
    fn finish(&mut self, job: &Job) {
        for command in rendered(self.catalog(), job, at_ms(self.now_ms + 15_000)) {
            self.must(command);
        }
    }

    /// Runs a queued job on node 1, where it fails.
    fn fail(&mut self, job: &Job, class: FailureClass) {
        let (node, lease_until) = (NodeId(1), at_ms(self.now_ms + 15_000));
        self.must(Command::AssignJob(AssignJob::new(
            job.id,
            node,
            lease_until,
        )));
        self.must(commands::fail_job(
            job.id,
            job.epoch + 1,
            node,
            failure(class),
        ));
    }

    fn queued_jobs(&self, of: GenerationId) -> Vec<Arc<Job>> {
        let jobs = self.catalog().jobs().filter(|job| {
            job.state == State::Waiting
                && matches!(job.kind, Kind::Unit { generation, .. } if generation == of)
        });
        jobs.cloned().collect()
    }

    /// Renders and publishes a generation of the video.
    fn publish(&mut self, generation: GenerationId) {
        for job in self.queued_jobs(generation) {
            self.finish(&job);
        }
        self.must(Command::PublishGeneration { generation });
    }

    /// Applies one round of the scheduler.
    fn schedule(&mut self, reports: &BTreeMap<NodeId, StatusReport>) -> Vec<Decision> {
        let now = at_ms(self.now_ms);
        let decisions = plan(&View::of(self.catalog(), reports, now), now);
        for decision in &decisions {
            self.must(decision.clone().into());
        }
        decisions
    }
}
