//! Tests speech recognition: its jobs, its rules, and their scheduling.

use catalog::cluster::membership::{AddCopy, ClusterCommand};
use catalog::command::{AssignJob, ReleaseJob};
use catalog::editing::audio_sync::{AudioSyncCommand, Choice, DecideAudioMatch};
use catalog::library::trash::TrashCommand;
use catalog::library::video::Status;
use catalog::placement::MarkDamaged;
use catalog::playback::DeliveryCommand;
use catalog::rejection::Reason;
use catalog::render::generation::{Generation, Stage};
use catalog::render::job::{Class, Job, Kind, Phase};
use catalog::render::priority::{PriorityCommand, SetPriority};
use catalog::render::scheduler::View;
use catalog::transcript::TranscriptCommand;
use catalog::transcript::recognition::{NO_ENGINE, Recognition, RecognitionCommand, Rule};
use catalog::{Command, Rejection, Reply};
use proptest::prelude::*;
use protocol::cluster::node_status::SpeechEngine;
use protocol::format_level::FormatLevel;
use protocol::id::{GenerationId, NodeId, ProjectId};
use protocol::job::Priority;
use protocol::media::audio_roles::{AudioChoice, AudioSource};
use protocol::media::probe::{Probe, VideoTrack};
use protocol::transcript::TranscriptId;
use testkit::commands;
use testkit::world::{
    World, add, at_ms, complete, finish_probe, fresh_reports, node, probe, rendered, video_id,
};

use crate::scheduler::{assigned, node_view, view, waiting, waiting_because};

const MODEL: u64 = 9;
/// Five minutes at 25 frames per second.
const PIECE_FRAMES: u64 = 7500;

/// A cluster with one node and a model.
struct Studio(World);

impl Studio {
    fn new() -> Self {
        let mut studio = Self(World::at_level(FormatLevel::NEWEST));
        studio.must(commands::announce(node(1)));
        studio.set_model(MODEL);
        studio
    }

    fn apply(&mut self, command: Command) -> Result<Reply, Rejection> {
        let reply = self.0.apply(at_ms(0), command).reply;
        self.0.assert_invariants();
        reply
    }

    #[track_caller]
    fn must(&mut self, command: Command) {
        self.apply(command).expect("accepted");
    }

    fn upload(&mut self, number: u64, name: &str) {
        add(&mut self.0, number, name, 0);
        complete(&mut self.0, number);
    }

    fn set_model(&mut self, number: u64) {
        self.upload(number, &format!("{number}.ggml"));
        let file = video_id(number);
        self.must(Command::Recognition(RecognitionCommand::SetModel { file }));
    }

    fn add_ready(&mut self, number: u64, found: Probe) {
        self.upload(number, &format!("{number}.mov"));
        finish_probe(&mut self.0, number, found);
        self.publish_playback(number);
    }

    fn publish_playback(&mut self, number: u64) {
        let video = self.0.catalog.video(video_id(number)).expect("added");
        self.publish(video.building);
    }

    fn publish(&mut self, generation: Option<GenerationId>) {
        let generation = generation.expect("it is being built");
        for job in self.jobs(generation) {
            for command in rendered(&self.0.catalog, &job, at_ms(60_000)) {
                self.0.apply(at_ms(0), command).reply.expect("in order");
            }
        }
        self.must(Command::PublishGeneration { generation });
    }

    fn jobs(&self, id: GenerationId) -> Vec<Job> {
        let jobs = self.0.catalog.jobs().map(|job| (**job).clone());
        jobs.filter(|job| matches!(job.kind, Kind::Unit { generation, .. } if generation == id))
            .collect()
    }

    fn transcribe(&mut self, number: u64, language: Option<&str>) -> Result<Reply, Rejection> {
        self.apply(Command::Recognition(RecognitionCommand::Transcribe {
            video: video_id(number),
            language: language.map(str::to_owned),
        }))
    }

    fn recognition(&self, number: u64) -> Option<Recognition> {
        self.0.catalog.recognition(video_id(number)).cloned()
    }

    /// The recognition of video 1.
    fn state(&self) -> Recognition {
        self.recognition(1).expect("requested")
    }

    fn building(&self) -> Generation {
        let id = self.state().building.expect("queued");
        (**self.0.catalog.generation(id).expect("stored")).clone()
    }

    fn stage(&self, id: Option<GenerationId>) -> Option<Stage> {
        Some(self.0.catalog.generation(id?)?.stage)
    }
}

/// A studio in which video 1 is ready, and its three pieces of speech are queued.
fn transcribing() -> Studio {
    let mut studio = Studio::new();
    studio.add_ready(1, probe(640, 360, 2 * PIECE_FRAMES + 2, true));
    assert_eq!(studio.transcribe(1, None), Ok(Reply::Done));
    studio
}

fn transcribed() -> Studio {
    let mut studio = transcribing();
    studio.publish(studio.state().building);
    studio
}

fn trash(number: u64) -> Command {
    let video = video_id(number);
    Command::Trash(TrashCommand::Put { video })
}

fn lose(generation: Option<GenerationId>) -> Command {
    let generation = generation.expect("published");
    Command::Delivery(DeliveryCommand::LoseGeneration { generation })
}

#[test]
fn the_old_text_stays_until_the_new_one_is_published() {
    let mut studio = transcribed();
    let old = studio.state().published;
    assert_eq!(studio.transcribe(1, Some("German")), Ok(Reply::Done));
    assert_eq!(studio.transcribe(1, Some("de-CH")), Ok(Reply::Already));
    assert_eq!(studio.state().published, old);
    let new = studio.state().building;
    studio.publish(new);
    assert_eq!(studio.state().published, new);
    assert_eq!(studio.stage(old), Some(Stage::Retired));
}

#[test]
fn a_transcription_continues_when_its_lost_model_is_repaired_or_replaced() {
    for is_replaced in [false, true] {
        let mut studio = transcribing();
        let mut settings = studio.0.catalog.settings().clone();
        settings.max_lost_attempts = 1;
        studio.must(Command::SetSettings { settings });
        let node = NodeId(1);
        let blob = studio.0.catalog.speech_model().unwrap().blob.unwrap();
        studio.must(Command::Cluster(ClusterCommand::MarkDamaged(MarkDamaged {
            node,
            blobs: vec![blob],
        })));

        let job = studio.jobs(studio.building().id)[0].id;
        for epoch in [1, 2] {
            studio.must(Command::AssignJob(AssignJob::new(job, node, at_ms(0))));
            studio.must(Command::ReleaseJob(ReleaseJob {
                job,
                epoch,
                reason: String::new(),
                node: None,
            }));
        }
        assert_eq!(
            studio.state().failure.unwrap().code.name(),
            "original_missing"
        );

        if is_replaced {
            studio.set_model(MODEL + 1);
        } else {
            studio.must(Command::Cluster(ClusterCommand::AddCopy(AddCopy {
                video: video_id(MODEL),
                blob,
                node,
            })));
        }
        assert_eq!(studio.state().failure, None);
        assert_eq!(studio.0.catalog.count_of_queued_jobs(), 3);
    }
}

#[test]
fn a_request_needs_audio_a_known_language_and_a_model() {
    let mut studio = Studio::new();
    studio.add_ready(1, probe(640, 360, 100, true));
    studio.add_ready(2, probe(640, 360, 100, false));
    assert_eq!(studio.transcribe(2, None), Err(Reason::NoAudio.into()));
    let unknown = Reason::UnknownSpeechLanguage("xx".to_owned());
    assert_eq!(studio.transcribe(1, Some("xx")), Err(unknown.into()));
    let set = RecognitionCommand::SetModel { file: video_id(1) };
    let refused = studio.apply(Command::Recognition(set));
    assert_eq!(refused, Err(Reason::NotASpeechModel.into()));
    let mut studio = Studio(World::at_level(FormatLevel::NEWEST));
    studio.must(commands::announce(node(1)));
    studio.upload(1, "a.mov");
    let refused = studio.transcribe(1, None);
    assert_eq!(refused, Err(Reason::NoSpeechModel.into()));
}

#[test]
fn a_request_waits_for_the_probe() {
    for has_audio in [true, false] {
        let mut studio = Studio::new();
        studio.upload(1, "a.mov");
        assert_eq!(studio.transcribe(1, None), Ok(Reply::Done));
        assert!(studio.state().is_in_progress());
        finish_probe(&mut studio.0, 1, probe(640, 360, 100, has_audio));
        studio.0.assert_invariants();
        assert_eq!(studio.state().building.is_some(), has_audio);
        assert_eq!(studio.state().failure.is_none(), has_audio);
    }
}

#[test]
fn a_request_fails_and_resumes_with_the_probe() {
    let mut studio = Studio::new();
    studio.upload(1, "a.mov");
    studio.transcribe(1, None).expect("it has a model");
    let job = studio.0.catalog.jobs().next().expect("the probe").id;
    studio.must(Command::CancelJob { job });
    assert!(!studio.state().is_in_progress());
    studio.must(Command::RetryJob { job });
    assert!(studio.state().is_in_progress());
}

#[test]
fn pieces_are_stopped_retried_and_prioritised_together_without_the_video() {
    let mut studio = Studio::new();
    studio.upload(1, "a.mov");
    finish_probe(&mut studio.0, 1, probe(640, 360, 2 * PIECE_FRAMES, true));
    studio.transcribe(1, None).expect("probed");
    let id = studio.building().id;
    let job = studio.jobs(id)[0].id;
    let states = |studio: &Studio, is_speech: bool| {
        let jobs = studio.0.catalog.jobs();
        let jobs = jobs.filter(|job| job.kind != Kind::Probe && job.is_speech() == is_speech);
        let mut all: Vec<_> = jobs.map(|job| (job.state.phase(), job.priority)).collect();
        all.dedup();
        all
    };
    let priority = Priority::High;
    let set = PriorityCommand::Set(SetPriority { job, priority });
    studio.must(Command::Priority(set));
    studio.must(Command::CancelJob { job });
    assert_eq!(states(&studio, true), [(Phase::Cancelled, priority)]);
    assert_eq!(states(&studio, false), [(Phase::Waiting, Priority::Normal)]);
    assert!(studio.state().failure.is_some());
    let video = studio.0.catalog.video(video_id(1)).expect("added");
    assert_eq!(video.status, Status::Rendering);

    studio.must(Command::RetryJob { job });
    assert_eq!(states(&studio, true), [(Phase::Waiting, priority)]);
    assert!(studio.state().is_in_progress());
}

#[test]
fn other_audio_is_transcribed_again() {
    let mut studio = transcribed();
    studio.must(commands::rename(video_id(1), "b.mov"));
    assert_eq!(studio.state().building, None);

    let (track, channel) = (0, Some(1));
    let choice = AudioChoice {
        default: vec![AudioSource { track, channel }],
        ..AudioChoice::default()
    };
    let choose = DeliveryCommand::SetAudioChoice(video_id(1), choice);
    studio.must(Command::Delivery(choose));
    let with_choice = studio.state().building;
    assert!(with_choice.is_some());

    let mut audio = probe(640, 360, 1500, true);
    audio.video = VideoTrack::plain(audio.video.frame_rate, audio.video.duration_ns);
    studio.add_ready(2, audio);
    let sync = AudioSyncCommand::Settle(DecideAudioMatch {
        video: video_id(1),
        recording: video_id(2),
        start_ns: Some(5),
        choice: Choice::Use,
    });
    studio.must(Command::SyncedAudio(sync));
    let recording = |studio: &Studio| studio.building().speech.and_then(|it| it.recording);
    assert_eq!(recording(&studio), Some((video_id(2), 5)));
    assert_eq!(studio.stage(with_choice), Some(Stage::Retired));
    studio.must(trash(2));
    assert_eq!(recording(&studio), None);
}

#[test]
fn a_transcript_survives_the_trash_and_is_purged_with_its_video() {
    let mut studio = transcribed();
    let (video, before) = (video_id(1), studio.state());
    studio.must(trash(1));
    assert_eq!(studio.0.catalog.recognised_videos().count(), 0);
    studio.must(Command::Trash(TrashCommand::Restore { video }));
    assert_eq!(studio.state(), before);
    assert_eq!(studio.stage(before.published), Some(Stage::Published));
    studio.must(trash(1));
    studio.must(Command::Trash(TrashCommand::Delete { video }));
    assert_eq!(studio.recognition(1), None);
    assert_eq!(studio.stage(before.published), Some(Stage::Retired));
}

#[test]
fn a_lost_text_gets_a_new_generation() {
    let mut studio = transcribed();
    let lost = studio.state().published;
    studio.must(lose(lost));
    assert_eq!(studio.stage(lost), Some(Stage::Retired));
    assert_eq!(studio.stage(studio.state().building), Some(Stage::Building));
}

#[test]
fn a_rule_transcribes_new_videos_with_audio_until_a_user_removes_the_text() {
    let mut studio = Studio::new();
    studio.add_ready(2, probe(640, 360, 100, true));
    let (project, rule) = (ProjectId::LIBRARY, Some(Rule::default()));
    let set = RecognitionCommand::SetRule { project, rule };
    studio.must(Command::Recognition(set));
    studio.add_ready(1, probe(640, 360, 100, true));
    studio.add_ready(3, probe(640, 360, 100, false));
    let video = video_id(1);
    assert!(studio.0.catalog.recognised_videos().eq([video]));
    assert_eq!(studio.jobs(studio.building().id)[0].priority, Priority::Low);

    let id = TranscriptId::Speech;
    studio.must(Command::Transcript(TranscriptCommand::Remove { video, id }));
    let playback = studio.0.catalog.video(video).and_then(|it| it.published);
    studio.must(lose(playback));
    studio.publish_playback(1);
    assert_eq!(studio.recognition(1), None);
}

#[test]
fn flight_data_neither_stops_a_rule_nor_outranks_speech() {
    let mut studio = Studio::new();
    let (project, rule) = (ProjectId::LIBRARY, Some(Rule::default()));
    let set = RecognitionCommand::SetRule { project, rule };
    studio.must(Command::Recognition(set));
    for (number, stem) in [(1, "DJI_0001"), (2, "INT")] {
        studio.upload(number + 10, &format!("{stem}.SRT"));
        studio.upload(number, &format!("{stem}.MP4"));
        finish_probe(&mut studio.0, number, probe(640, 360, 100, true));
        studio.publish_playback(number);
    }
    assert_eq!(studio.recognition(2), None);
    studio.publish(studio.state().building);
    let (catalog, video) = (&studio.0.catalog, video_id(1));
    assert_eq!(catalog.transcripts(video).len(), 2);
    // Only the text knows its detected language.
    for language in [None, Some("en")] {
        let default = catalog.default_transcript(video, language).map(|it| it.id);
        assert_eq!(default, Some(TranscriptId::Speech));
    }
}

#[test]
fn queued_jobs_use_a_new_model_and_say_what_is_missing() {
    let mut studio = transcribing();
    let job = studio.jobs(studio.building().id).remove(0);
    studio.set_model(8);
    assert!(studio.0.catalog.trashed(video_id(MODEL)).is_some());
    let model = studio.0.catalog.model_of_job(&job).map(|it| it.id);
    assert_eq!(model, Some(video_id(8)));
    let (catalog, now) = (&studio.0.catalog, at_ms(0));
    let view = View::of(catalog, &fresh_reports(catalog, now), now);
    assert_eq!(waiting_because(&view, job.id, now), [NO_ENGINE]);
}

#[test]
fn speech_goes_after_renders_to_nodes_with_the_engine_and_prefers_gpus() {
    let with_engine = |id, slots, uses_gpu| {
        let mut node = node_view(id, slots);
        node.speech_engine = Some(SpeechEngine { uses_gpu });
        node
    };
    let nodes = vec![
        node_view(1, 4),
        with_engine(2, 2, false),
        with_engine(3, 4, true),
    ];
    let jobs = (1..=5).map(|number| waiting(number, 1, Class::Speech));
    let farm = view(nodes, jobs.collect());
    assert_eq!(assigned(&farm, at_ms(0)), [(1, 3), (2, 3), (3, 2)]);

    let jobs = vec![waiting(1, 1, Class::Speech), waiting(2, 2, Class::Bulk)];
    let one_slot = view(vec![with_engine(1, 1, false)], jobs);
    assert_eq!(assigned(&one_slot, at_ms(0)), [(2, 1)]);
}

#[test]
fn a_node_gets_only_the_speech_jobs_that_fit_into_its_memory() {
    for (memory_gib, expected) in [(0, 1), (3, 3), (20, 4)] {
        let mut node = node_view(1, 9);
        node.speech_engine = Some(SpeechEngine::default());
        node.memory_for_jobs_bytes = memory_gib << 30;
        let jobs = (1..=5).map(|number| {
            let mut job = waiting(number, 1, Class::Speech);
            job.memory_bytes = 1 << 30;
            job
        });

        let farm = view(vec![node], jobs.collect());
        assert_eq!(assigned(&farm, at_ms(0)).len(), expected);
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn pieces_are_equal_and_cover_the_video(half in 1..20 * PIECE_FRAMES) {
        let mut studio = Studio::new();
        studio.upload(1, "a.mov");
        finish_probe(&mut studio.0, 1, probe(640, 360, 2 * half, true));
        studio.transcribe(1, None).expect("probed");
        let pieces = studio.building().pieces;
        let mut end = 0;
        for piece in &pieces {
            prop_assert_eq!(piece.start, end);
            prop_assert!(piece.len() <= PIECE_FRAMES && pieces[0].len() - piece.len() <= 1);
            end = piece.end;
        }
        prop_assert_eq!(end, 2 * half);
    }
}

#[test]
fn a_ggml_file_is_a_document_unless_it_is_the_model() {
    let mut studio = Studio::new();
    studio.upload(1, "stray.ggml");

    let is_listed = |number| studio.0.catalog.listed_file(video_id(number)).is_some();
    assert_eq!([1, MODEL].map(is_listed), [true, false]);
}
