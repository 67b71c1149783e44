//! Archives, with a cluster of one node that can read `nas`, which is online, and `tape`, which is
//! cold.

mod failures;
mod files;
mod freeing;
mod restoring;

use catalog::archive::{
    ArchiveCommand, ArchiveFiles, Details, Finding, Mount, Report, Scope, Tier, Wait,
};
use catalog::cluster::membership::{AddCopy, ClusterCommand};
use catalog::command::AssignJob;
use catalog::library::video::Video;
use catalog::render::generation::Stage;
use catalog::render::job::{Job, Kind, State};
use catalog::upload::card::{AddFile, CardCommand};
use catalog::{Catalog, Command, Reply};
use protocol::cluster::settings::Settings;
use protocol::format_level::FormatLevel;
use protocol::id::{NodeId, VideoId};
use protocol::media::probe::Ends;
use protocol::safety::SafetyState;
use protocol::time::{Span, Timestamp};
use testkit::world::{World, at_ms, blob, card_id, node, probe, rendered, video_id};
use testkit::{commands, samples};

const NODE: NodeId = NodeId(1);
const DAY: Span = Span::from_secs(86_400);
/// The size of every file. Jobs can have one of them restored in a day.
const SIZE_BYTES: u64 = 10;

pub(crate) fn details(name: &str) -> Details {
    Details {
        id: name.to_owned(),
        is_cold: name == "tape",
        auto_restore_bytes: SIZE_BYTES,
        ..Default::default()
    }
}

pub(crate) fn mount(name: &str, details: Option<Details>) -> Command {
    Command::Archive(ArchiveCommand::Mount(Mount {
        archive: name.to_owned(),
        node: NODE,
        details,
    }))
}

pub(crate) fn request(video: VideoId, archive: &str, frees: bool) -> Command {
    Command::Archive(ArchiveCommand::Archive(ArchiveFiles {
        archive: archive.to_owned(),
        files: vec![(video, None)],
        frees,
    }))
}

/// Reports `finding` for every due copy.
pub(crate) fn report(catalog: &Catalog, finding: Finding) -> Command {
    let folders = catalog.due_archive_folders().into_iter();
    let reports = folders
        .flat_map(|id| catalog.due_copies(id))
        .map(|(file, copy)| Report {
            video: file.id,
            epoch: copy.epoch,
            finding,
        });
    Command::Archive(ArchiveCommand::Report(reports.collect()))
}

struct Cluster {
    world: World,
    now: Timestamp,
    /// The number of frames that a probe finds in each file.
    frames: u64,
}

impl Cluster {
    fn new() -> Self {
        Self::at_level(FormatLevel::FOURTH)
    }

    fn at_level(level: FormatLevel) -> Self {
        let mut cluster = Self {
            world: World::at_level(level),
            now: at_ms(0),
            frames: 100,
        };
        cluster.must(commands::announce(node(1)));
        cluster.configure(|settings| settings.archive_copies = Some(1));
        for name in ["nas", "tape"] {
            cluster.must(mount(name, Some(details(name))));
        }
        cluster
    }

    /// Video 1 is ready, and only on the node.
    fn with_video() -> Self {
        let mut cluster = Self::new();
        cluster.upload(1, "a.mov", None);
        cluster.render();
        cluster
    }

    /// Video 1 is ready, and only in `archive`.
    fn archived(archive: &str) -> Self {
        let mut cluster = Self::with_video();
        cluster.archive(1, archive);
        assert_eq!(cluster.video(1).tier(), Tier::Archived);
        cluster
    }

    #[track_caller]
    fn must(&mut self, command: Command) -> Reply {
        let reply = self.world.apply(self.now, command).reply;
        self.world.assert_invariants();
        reply.expect("accepted")
    }

    fn send(&mut self, command: ArchiveCommand) -> Reply {
        self.must(Command::Archive(command))
    }

    const fn catalog(&self) -> &Catalog {
        &self.world.catalog
    }

    fn video(&self, number: u64) -> &Video {
        self.catalog()
            .original(video_id(number))
            .expect("it exists")
    }

    fn configure(&mut self, change: impl FnOnce(&mut Settings)) {
        let mut settings = self.catalog().settings().clone();
        change(&mut settings);
        self.must(Command::SetSettings { settings });
    }

    fn upload(&mut self, number: u64, name: &str, card: Option<u64>) {
        self.must(commands::open(number, name, SIZE_BYTES, NODE));
        if let Some(card) = card {
            self.put_on_card(number, name, card);
        }
        self.must(commands::complete(number, NODE));
    }

    /// Every card is called A001.
    fn put_on_card(&mut self, number: u64, path: &str, card: u64) {
        let (video, location) = (
            Some(video_id(number)),
            samples::location(card_id(card), path),
        );
        self.must(Command::Card(CardCommand::File(AddFile {
            video,
            location,
        })));
    }

    /// Runs the jobs that aren't parked, probes first, and publishes the results.
    fn render(&mut self) {
        self.run_jobs();
        let building = self.catalog().generations_in(Stage::Building);
        for generation in building.map(|it| it.id).collect::<Vec<_>>() {
            self.must(Command::PublishGeneration { generation });
        }
    }

    fn run_jobs(&mut self) {
        while let Some(job) = self.next_job() {
            self.now = self.now.max(job.not_before);
            let lease_until = self.now + DAY;
            let commands = if job.kind == Kind::Probe {
                let inputs = self.catalog().inputs_of(&job).count() as u64;
                let mut found = probe(1920, 1080, self.frames * inputs, true);
                found.found.ends = (inputs == 1).then(Ends::default);
                found.found.parts = u32::try_from(inputs - 1).expect("few");
                vec![
                    Command::AssignJob(AssignJob::new(job.id, NODE, lease_until)),
                    commands::finish_probe(job.id, job.epoch + 1, NODE, found),
                ]
            } else {
                rendered(self.catalog(), &job, lease_until).into()
            };
            for command in commands {
                self.must(command);
            }
        }
    }

    fn next_job(&self) -> Option<Job> {
        let jobs = self.catalog().jobs();
        let queued = jobs.filter(|it| it.state == State::Waiting && !it.is_parked);
        let next = queued.min_by_key(|it| (it.kind != Kind::Probe, it.not_before));
        next.map(|job| Job::clone(job))
    }

    /// Requests archiving of a video and the files that belong to it.
    fn begin(&mut self, number: u64, archive: &str) {
        let scope = Scope {
            videos: [video_id(number)].into(),
            ..Scope::default()
        };
        let files = self.catalog().files_in(&scope, Video::leaves_nodes);
        self.send(ArchiveCommand::Archive(ArchiveFiles {
            archive: archive.to_owned(),
            files: files.into_iter().collect(),
            frees: true,
        }));
    }

    /// Archives a video as far as the catalogue allows.
    fn archive(&mut self, number: u64, archive: &str) {
        self.begin(number, archive);
        self.report(Finding::Intact);
        self.free();
    }

    fn report(&mut self, finding: Finding) -> Reply {
        self.must(report(self.catalog(), finding))
    }

    /// Proposes to free every original, whether or not it is ready.
    fn free(&mut self) -> Reply {
        let ids = self
            .catalog()
            .originals_after(None)
            .map(|it| it.id)
            .collect();
        self.send(ArchiveCommand::Free(ids))
    }

    fn add_copy(&mut self, number: u64) {
        let (video, blob, node) = (video_id(number), blob(number), NODE);
        self.must(Command::Cluster(ClusterCommand::AddCopy(AddCopy {
            video,
            blob,
            node,
        })));
    }

    fn wait(&self, number: u64) -> Option<Wait> {
        self.catalog().wait_before_freeing(self.video(number))
    }

    fn safety(&self, number: u64) -> SafetyState {
        let safety = self.catalog().safety(self.video(number), &|_| true);
        safety.expect("it is complete").state
    }

    /// The paths of a file's copies, without the project's folder.
    fn paths(&self, number: u64) -> Vec<String> {
        let copies = self.video(number).archive_copies();
        let keys = copies.filter_map(|copy| self.catalog().archive_key(copy));
        keys.filter_map(|key| Some(key.split_once('/')?.1.to_owned()))
            .collect()
    }
}
