//! Image sequences, with a shot whose frames arrive while it is being reviewed.

mod duplicates;
mod grade;
mod header;
mod identity;
mod in_place;
mod packs;
pub(crate) mod projects;
mod review;
mod safety;
mod show;
mod unavailable;
mod updates;

use catalog::command::{AssignJob, JobResult};
use catalog::library::video::Video;
use catalog::render::generation::{Generation, Stage};
use catalog::render::job::{Job, Kind, State};
use catalog::sequence::command::{OpenSequence, SetFrames};
use catalog::sequence::{Contents, Origin, SequenceCommand, changed_ranges};
use catalog::upload::OpenUpload;
use catalog::{Command, Rejection, Reply};
use protocol::format_level::FormatLevel;
use protocol::id::{BlobHash, NodeId, VideoId};
use protocol::job::Unit;
use protocol::media::probe::Probe;
use protocol::preset::Lut;
use protocol::sequence::colour::{ColourSpace, Transform, View};
use protocol::sequence::list::{Frame, FrameList, Location};
use protocol::sequence::name::Pattern;
use protocol::sequence::{Format, Header, NumberRange, SequenceProbe, Settings};
use testkit::commands;
use testkit::world::{World, at_ms, blob, node, probe, result_of, upload_id, video_id};

const NODE: NodeId = NodeId(1);

pub(crate) fn pattern(name: &str) -> Pattern {
    Pattern {
        prefix: format!("{name}."),
        padding: 4,
        suffix: ".exr".to_owned(),
    }
}

pub(crate) const fn range(first: i64, last: i64) -> NumberRange {
    NumberRange { first, last }
}

/// A LUT, and the settings that make it the view.
pub(crate) fn lut_view() -> (Lut, Settings) {
    let lut = Lut {
        name: "Show".to_owned(),
        size: 2,
        input: protocol::preset::LutInput::Levels,
        table: (0..24).map(|number| number * 2849).collect(),
    };
    let view = Some(View::Lut {
        lut: lut.hash(),
        input: None,
    });
    let settings = Settings {
        view,
        ..Settings::default()
    };
    (lut, settings)
}

/// What a worker reports for the frame `number` of a shot with one-second pieces.
pub(crate) fn header_probe(number: i64) -> Probe {
    header_probe_of_size(number, 1920, 1036)
}

pub(crate) fn header_probe_of_size(number: i64, width: u32, height: u32) -> Probe {
    let mut found = probe(width, height, 1, false);
    "exr".clone_into(&mut found.video.codec);
    let space = ColourSpace::LinearRec709;
    found.found.sequence = Some(Box::new(SequenceProbe {
        header: Header {
            format: Format::Exr,
            number,
            frame_rate: None,
            timecode: None,
            colour_space: None,
            assumed_colour_space: space,
            layers: vec!["beauty".to_owned(), "depth".to_owned()],
            odd_frames: None,
        },
        first: number,
        transform: Transform::new(space, View::Srgb),
        layer: None,
    }));
    found
}

/// A cluster, and the sequence that its methods refer to.
struct Shot {
    world: World,
    id: VideoId,
    list: FrameList,
    now_ms: i64,
    /// The number of writes, which makes the content of each one different.
    writes: u64,
}

impl Shot {
    fn new() -> Self {
        let mut shot = Self {
            world: World::default(),
            id: video_id(1),
            list: FrameList {
                pattern: pattern("sh010"),
                packs: Vec::new(),
                frames: Vec::new(),
                ignored: protocol::sequence::pack::Ignored::default(),
            },
            now_ms: 0,
            writes: 0,
        };
        shot.must(commands::announce(node(1)));
        for to in [FormatLevel::SECOND, FormatLevel::THIRD] {
            shot.must(commands::raise_level(to));
        }
        shot.open(1, "sh010", Origin::Uploaded, None);
        shot
    }

    fn playing(first: i64, last: i64) -> Self {
        let mut shot = Self::new();
        shot.write(first..=last);
        shot.settle();
        shot
    }

    fn apply(&mut self, command: impl Into<Command>) -> Result<Reply, Rejection> {
        let reply = self.world.apply(at_ms(self.now_ms), command.into()).reply;
        self.world.assert_invariants();
        reply
    }

    fn must(&mut self, command: impl Into<Command>) -> Reply {
        self.apply(command).expect("accepted")
    }

    fn open(&mut self, number: u64, name: &str, origin: Origin, expected: Option<NumberRange>) {
        let reply = self.must(SequenceCommand::Open(Box::new(OpenSequence {
            video: video_id(number),
            pattern: pattern(name),
            folder: "renders".to_owned(),
            origin,
            expected,
            expected_frames: None,
            settings: Settings::default(),
            intake: None,
            compared: None,
        })));
        let Reply::UploadCompleted { video } = reply else {
            panic!("{reply:?}");
        };
        if video != self.id {
            (self.id, self.list.pattern) = (video, pattern(name));
            self.list.frames.clear();
        }
    }

    fn video(&self) -> &Video {
        self.world.catalog.video(self.id).expect("it exists")
    }

    fn probe(&self) -> &Probe {
        self.video().probe.as_deref().expect("it was probed")
    }

    fn building(&self) -> Option<Generation> {
        let generation = self.world.catalog.generation(self.video().building?)?;
        Some((**generation).clone())
    }

    fn list_command(&mut self, new: FrameList, packs: Vec<VideoId>) -> SequenceCommand {
        let bytes = new.to_bytes();
        let set = SetFrames {
            video: self.id,
            previous: self.video().blob,
            list: BlobHash::of(&bytes),
            list_bytes: bytes.len() as u64,
            node: NODE,
            contents: Contents::of(&new).expect("it has frames"),
            dirty: changed_ranges(Some(&self.list), &new),
            packs,
            leaves_storage: false,
            starts_revision: false,
        };
        self.list = new;
        SequenceCommand::SetFrames(Box::new(set))
    }

    fn with_frames(&mut self, numbers: impl IntoIterator<Item = i64>) -> FrameList {
        self.writes += 1;
        let (mut new, hash) = (self.list.clone(), Some(blob(self.writes)));
        new.merge(numbers.into_iter().map(|number| Frame {
            number,
            size_bytes: 1000,
            hash,
            location: Location::InPlace { modified_ns: 1 },
        }));
        new
    }

    fn write(&mut self, numbers: impl IntoIterator<Item = i64>) {
        let new = self.with_frames(numbers);
        let command = self.list_command(new, Vec::new());
        self.must(command);
    }

    fn set(&mut self, settings: Settings) -> Result<Reply, Rejection> {
        let video = self.id;
        self.apply(SequenceCommand::SetSettings { video, settings })
    }

    fn open_file(
        &mut self,
        number: u64,
        name: &str,
        sequence: Option<VideoId>,
    ) -> Result<Reply, Rejection> {
        self.apply(Command::OpenUpload(OpenUpload {
            upload: upload_id(number),
            video: video_id(number),
            filename: name.to_owned(),
            size_bytes: 1000,
            node: NODE,
            sequence,
            ..Default::default()
        }))
    }

    fn upload(&mut self, number: u64, name: &str, sequence: Option<VideoId>) -> VideoId {
        self.open_file(number, name, sequence).expect("opened");
        self.must(commands::complete_upload(
            upload_id(number),
            blob(1000 + number),
            NODE,
        ));
        video_id(number)
    }

    fn due_jobs(&self) -> Vec<Job> {
        let jobs = self.world.catalog.jobs();
        let due =
            jobs.filter(|it| it.state == State::Waiting && it.not_before <= at_ms(self.now_ms));
        due.map(|job| (**job).clone()).collect()
    }

    /// The units that have a queued job.
    fn queued(&self) -> Vec<Unit> {
        let units = self
            .due_jobs()
            .into_iter()
            .filter_map(|job| match job.kind {
                Kind::Unit { unit, .. } => Some(unit),
                Kind::Probe => None,
            });
        let mut units: Vec<Unit> = units.collect();
        units.sort();
        units
    }

    fn queued_pieces(&self) -> Vec<u32> {
        let pieces = self.queued().into_iter().filter_map(|unit| match unit {
            Unit::Piece(number) => Some(number),
            _ => None,
        });
        pieces.collect()
    }

    fn finish(&mut self, job: &Job, result: JobResult) {
        let (epoch, until) = (job.epoch + 1, at_ms(self.now_ms + 15_000));
        self.must(Command::AssignJob(AssignJob::new(job.id, NODE, until)));
        self.must(commands::finish_job(job.id, epoch, NODE, result));
        if let Kind::Unit { generation, unit } = job.kind {
            self.must(commands::publish_unit(generation, unit, epoch));
        }
    }

    /// Runs the jobs that are due and publishes their results. Returns whether there was work.
    fn step(&mut self) -> bool {
        let applied = self.world.log.len();
        for job in self.due_jobs() {
            let result = match job.kind {
                Kind::Probe => JobResult::Probe(Box::new(header_probe(self.list.frames[0].number))),
                Kind::Unit { .. } => result_of(&self.world.catalog, &job),
            };
            self.finish(&job, result);
        }
        let building = self.world.catalog.generations_in(Stage::Building);
        for found in building.cloned().collect::<Vec<_>>() {
            let (generation, units) = (found.id, found.units_to_copy().collect::<Vec<_>>());
            if !units.is_empty() {
                self.must(SequenceCommand::UnitsCopied { generation, units });
            }
            if self
                .world
                .catalog
                .generation(generation)
                .is_some_and(|it| it.is_whole())
            {
                self.must(Command::PublishGeneration { generation });
            }
        }
        self.world.lead_files(at_ms(self.now_ms));
        self.world.log.len() > applied
    }

    fn settle(&mut self) {
        assert!((0..10).any(|_| !self.step()), "the work never ends");
    }
}
