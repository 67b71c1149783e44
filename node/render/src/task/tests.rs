//! Tests of the tasks of ordinary, lazy and on-demand renders.

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::command::AssignJob;
use catalog::playback::DeliveryCommand;
use catalog::render::budget::{Footprint, Machine, Share};
use catalog::render::on_demand::{RequestSegment, Viewer};
use catalog::transcript::recognition::RecognitionCommand;
use coordinator::raft::Handle;
use node_storage::blob::fixture;
use protocol::id::NodeId;
use protocol::media::Lazy;
use protocol::time::Timestamp;
use testkit::commands;
use testkit::probe::{ProbeBuilder, stereo_track};

use super::*;

const NODE: NodeId = NodeId(1);
const MACHINE: Machine = Machine {
    cores: 8,
    memory_bytes: 0,
    worker_memory_bytes: None,
};

/// Ten minutes of 1080p30 with audio.
fn source() -> Probe {
    ProbeBuilder::new(1920, 1080, 18_000)
        .frame_rate(30, 1)
        .container("mov")
        .random_access(true)
        .audio(stereo_track("aac", 600_000_000_000))
        .build()
}

/// A catalogue with one probed video.
struct Library {
    catalog: Handle,
    generation: GenerationId,
}

impl Library {
    async fn new(probe: Probe, lazy: Lazy) -> Self {
        let catalog = Handle::in_memory(NODE);
        let mut settings = catalog.read(|c| c.settings().clone());
        settings.ladder.lazy = lazy;
        let (_, uploaded) = fixture::upload(1, BlobHash::of(b"a"), 1, NODE);
        let setup = [
            Command::SetSettings { settings },
            fixture::announce(NODE, ""),
        ];
        for command in setup.into_iter().chain(uploaded) {
            catalog.propose(Caller::Node, command).await.unwrap();
        }
        let (job, video) =
            catalog.read(|c| c.jobs().map(|job| (job.id, job.video)).next().unwrap());
        let assign = AssignJob::new(job, NODE, Timestamp::from_millis(10_000));
        let finish = commands::finish_probe(job, 1, NODE, probe);
        for command in [Command::AssignJob(assign), finish] {
            catalog.propose(Caller::Node, command).await.unwrap();
        }
        let generation = catalog.read(|c| c.video(video).unwrap().building.unwrap());
        Self {
            catalog,
            generation,
        }
    }

    fn attempt(&self, generation: GenerationId, unit: Unit) -> AttemptTask {
        self.catalog.read(|c| {
            let job = c.job_of_unit(generation, unit).unwrap();
            let budget = Footprint::of_job(c, job).budget(MACHINE, Share::one_of(1), u64::MAX);
            AttemptTask::new(c, job, &Resources::with_x264(budget)).unwrap()
        })
    }

    fn piece(&self, number: u32) -> LadderTask {
        ladder_of(self.attempt(self.generation, Unit::Piece(number)))
    }

    async fn request(&self, stream: Stream, segment: u32, prefetch: u8) {
        let request = DeliveryCommand::RequestSegment(RequestSegment {
            generation: self.generation,
            stream,
            segment,
            viewer: Viewer(1),
            prefetch,
            abandoned: Vec::new(),
        });
        let request = Command::Delivery(request);
        self.catalog.propose(Caller::Node, request).await.unwrap();
    }

    /// The attempt of the on-demand render that covers `segment`.
    fn on_demand(&self, stream: Stream, segment: u32) -> AttemptTask {
        let find = |c: &Catalog| {
            c.on_demand_render(self.generation, stream, segment)
                .unwrap()
                .id
        };
        let unit = match stream {
            Stream::Video(_) => Unit::Piece(0),
            Stream::Audio => Unit::Audio(0),
        };
        self.attempt(self.catalog.read(find), unit)
    }
}

fn ladder_of(attempt: AttemptTask) -> LadderTask {
    match attempt.task {
        Task::Ladder(task) => task,
        other => panic!("{other:?}"),
    }
}

fn audio_of(attempt: AttemptTask) -> AudioTask {
    match attempt.task {
        Task::Audio(task) => task,
        other => panic!("{other:?}"),
    }
}

fn heights(task: &LadderTask) -> Vec<u32> {
    let renditions = task.all();
    renditions.map(|it| it.resolution.height).collect()
}

#[tokio::test]
async fn only_a_video_without_random_access_has_an_opening() {
    let library = Library::new(source(), Lazy::Never).await;
    assert_eq!(library.piece(0).urgency, Urgency::Prefetch);
    assert_eq!(library.piece(1).urgency, Urgency::Background);
    let mut sequential = source();
    sequential.video.random_access = false;
    let library = Library::new(sequential, Lazy::Never).await;
    assert!(
        library
            .attempt(library.generation, Unit::Piece(0))
            .is_opening()
    );
}

#[tokio::test]
async fn the_first_audio_piece_keeps_its_waveform() {
    let library = Library::new(source(), Lazy::Never).await;
    let task = audio_of(library.attempt(library.generation, Unit::Audio(0)));
    assert!(task.is_independent);
    assert_eq!(task.waveform_samples().map(|range| range.start), Some(0));
}

#[tokio::test]
async fn a_lazy_piece_has_the_smallest_rendition_and_sprites() {
    let whole = Library::new(source(), Lazy::Never).await.piece(1);
    let lazy = Library::new(source(), Lazy::Always).await.piece(1);
    assert!(whole.renditions.len() > 1);
    assert_eq!(heights(&lazy), [heights(&whole).into_iter().min().unwrap()]);
    assert_eq!((lazy.kept, lazy.cells), (None, whole.cells));
}

#[tokio::test]
async fn a_requested_segment_gets_one_rendition_and_all_threads() {
    let library = Library::new(source(), Lazy::Never).await;
    library.request(Stream::Video(1), 100, 8).await;
    let attempt = library.on_demand(Stream::Video(1), 100);
    assert!(attempt.is_on_demand && attempt.reads_a_part() && !attempt.is_opening());
    assert_eq!(attempt.workload, None);
    let task = ladder_of(attempt);
    assert_eq!((task.frames.start, task.frames.end), (6000, 6060));
    assert_eq!(heights(&task), [720]);
    assert_eq!((task.first_segment, task.cells), (100, None));
    assert_eq!((task.urgency, task.threads), (Urgency::Requested, 8));
    assert_eq!((task.cuts, task.keys), (vec![6000], vec![6000]));

    for segment in 101..105 {
        let task = ladder_of(library.on_demand(Stream::Video(1), segment));
        let starts: Vec<u64> = (task.frames.start..task.frames.end).step_by(60).collect();
        assert_eq!(task.cuts, starts);
        assert_eq!(task.first_segment * 60, task.frames.start);
        assert_eq!((task.urgency, task.threads), (Urgency::Prefetch, 1));
    }
}

#[tokio::test]
async fn requested_audio_is_independent_and_has_no_waveform() {
    let library = Library::new(source(), Lazy::Never).await;
    library.request(Stream::Audio, 8, 0).await;
    let task = audio_of(library.on_demand(Stream::Audio, 8));
    // Seconds 48 to 54, at 46.875 AAC frames per second.
    assert_eq!(task.frames, 2250..2531);
    assert!(task.is_independent);
    assert_eq!(task.waveform_samples(), None);
}

#[tokio::test]
async fn the_keyframes_of_a_copy_are_as_close_as_the_encoder_allows() {
    let mut probe = source();
    probe.web.entries = (0..600).collect();
    let library = Library::new(source(), Lazy::Never).await;
    let read = |c: &Catalog| (**c.generation(library.generation).unwrap()).clone();
    let mut generation = library.catalog.read(read);
    generation.cuts = vec![0, 300];
    let frames = FrameRange { start: 0, end: 300 };
    let keys = on_demand::keyframes(&generation, &probe, frames);
    let least = worker::encode::encoder::KeyframeInterval::min_distance(generation.gop_frames);
    assert_eq!(keys[..2], [0, u64::from(least)]);
}

#[tokio::test]
async fn a_speech_piece_reads_only_its_own_audio_and_margins() {
    let library = Library::new(source(), Lazy::Never).await;
    let catalog = &library.catalog;
    let video = catalog.read(|c| c.generation(library.generation).unwrap().video);
    let (file, language) = (testkit::world::video_id(9), Some("de".to_owned()));
    for command in [
        commands::open(9, "tiny.ggml", 1, NODE),
        commands::complete(9, NODE),
        Command::Recognition(RecognitionCommand::SetModel { file }),
        Command::Recognition(RecognitionCommand::Transcribe { video, language }),
    ] {
        fixture::propose(catalog, command).await;
    }
    let generation = catalog.read(|c| c.recognition(video).unwrap().building.unwrap());
    let attempt = library.attempt(generation, Unit::Speech(1));
    assert!(attempt.reads_a_part());
    assert_eq!(attempt.originals, [(BlobHash::of(b"a"), 1)]);
    let Task::Speech(task) = attempt.task else {
        panic!("{:?}", attempt.task);
    };
    assert_eq!(task.piece_ms, 300_000..600_000);
    assert_eq!(task.decoded_ms(), 290_000..600_000);
    assert_eq!((task.language.as_deref(), task.threads), (Some("de"), 8));
}
