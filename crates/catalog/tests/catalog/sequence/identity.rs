//! Shots with the same name are told apart by their folders.

use catalog::Command;
use catalog::command::JobResult;
use catalog::editing::audio_sync::{AudioSyncCommand, Choice, DecideAudioMatch};
use catalog::library::query::VideoQuery;
use catalog::sequence::source::SourceFolder;
use catalog::sequence::{Origin, SequenceCommand};
use catalog::upload::duplicate::Incoming;
use protocol::format_level::FormatLevel;
use protocol::id::{ProjectId, VideoId};
use protocol::media::probe::VideoTrack;
use protocol::upload::{Detect, Intake};
use testkit::commands;
use testkit::world::{probe, video_id};

use super::{Shot, pattern, range};

impl Shot {
    pub(super) fn with_folders() -> Self {
        let mut shot = Self::new();
        shot.must(commands::raise_level(FormatLevel::FOURTH));
        shot
    }

    /// Adds a playable sequence, which must become a new video.
    pub(super) fn render(
        &mut self,
        number: u64,
        folder: &str,
        name: &str,
        from: Origin,
    ) -> VideoId {
        let id = video_id(number);
        self.must(commands::open_sequence(id, pattern(name), folder, from));
        (self.id, self.list.pattern) = (id, pattern(name));
        self.list.frames.clear();
        self.write([1001]);
        self.settle();
        id
    }

    fn sh020(&mut self, number: u64, folder: &str) -> VideoId {
        self.render(number, folder, "sh020", Origin::Uploaded)
    }

    /// Adds a playable WAV file. Its folder is unknown if `folder` is empty.
    pub(super) fn record(&mut self, number: u64, folder: &str, name: &str) -> VideoId {
        let id = self.upload(number, &format!("{name}.wav"), None);
        if !folder.is_empty() {
            self.add_folder(id, folder);
        }
        let mut found = probe(1920, 1080, 100, true);
        found.video = VideoTrack::plain(found.video.frame_rate, 4_000_000_000);
        let job = self.due_jobs().remove(0);
        self.finish(&job, JobResult::Probe(Box::new(found)));
        self.settle();
        id
    }

    fn add_folder(&mut self, video: VideoId, folder: &str) {
        let folder = folder.to_owned();
        self.must(SequenceCommand::AddFolder { video, folder });
    }

    pub(super) fn audio_of(&self, video: VideoId) -> Option<VideoId> {
        Some(self.world.catalog.active_recording(video)?.recording)
    }

    fn suggested_for(&self, video: VideoId) -> Vec<VideoId> {
        let files = self.world.catalog.ambiguous_audio(video);
        files.into_iter().map(|file| file.id).collect()
    }
}

#[test]
fn each_episode_plays_the_audio_beside_its_frames_from_level_4() {
    for (mut show, folders, expected) in [
        (
            Shot::with_folders(),
            ["/ep01/sh020", "/ep02/sh020"],
            [20, 21],
        ),
        (Shot::new(), ["", ""], [21, 21]),
    ] {
        let first = show.sh020(10, "/ep01/sh020");
        show.record(20, folders[0], "sh020");
        let second = show.sh020(11, "/ep02/sh020");
        show.record(21, folders[1], "sh020");
        let played = [first, second].map(|id| show.audio_of(id));
        assert_eq!(played, expected.map(|number| Some(video_id(number))));
        assert!(show.suggested_for(second).is_empty());
    }
}

#[test]
fn ambiguous_audio_is_suggested_until_a_user_confirms_it() {
    let mut show = Shot::with_folders();
    let video = show.sh020(10, "/show/ep01/sh020/v001");
    let other = show.sh020(11, "/show/ep02/sh020/v001");
    let recording = show.record(20, "/show/audio", "sh020");
    for id in [video, other] {
        assert_eq!(show.audio_of(id), None);
        assert_eq!(show.suggested_for(id), [recording]);
    }
    show.must(Command::SyncedAudio(AudioSyncCommand::Settle(
        DecideAudioMatch {
            video,
            recording,
            start_ns: None,
            choice: Choice::Use,
        },
    )));
    assert!(show.suggested_for(video).is_empty());
    let next = show.sh020(12, "/show/ep01/sh020/v002");
    assert_eq!(show.audio_of(next), Some(recording));
    let own = show.record(21, "/show/ep02/sh020", "sh020");
    assert_eq!(show.audio_of(other), Some(own));
    assert!(show.suggested_for(other).is_empty());
}

#[test]
fn audio_leaves_a_shot_only_if_it_turns_out_to_belong_elsewhere() {
    let mut show = Shot::with_folders();
    let first = show.sh020(10, "/ep01/sh020");
    let file = show.record(20, "", "sh020");
    let second = show.sh020(11, "/ep02/sh020");
    let played = |show: &Shot| [first, second].map(|id| show.audio_of(id));
    assert_eq!(played(&show), [Some(file), None]);
    show.add_folder(file, "/ep02/sh020");
    assert_eq!(played(&show), [None, Some(file)]);
    // Both episodes have the same silent file, which is stored once.
    show.add_folder(file, "/ep01/sh020");
    assert_eq!(played(&show), [Some(file), Some(file)]);
}

#[test]
fn a_path_that_does_not_name_the_shot_is_not_stacked() {
    for (folder, name, is_stacked) in [
        ("vN/beauty", "render", false),
        ("vN", "sh020", false),
        ("comp/vN", "render", false),
        ("sh020/vN/beauty", "render", true),
        ("/jobs/dragon/vN", "render", true),
        ("", "dragon_vN", true),
    ] {
        let mut show = Shot::with_folders();
        let [old, new] = [(10, "001"), (11, "002")].map(|(number, version)| {
            let [folder, name] = [folder, name].map(|it| it.replace('N', version));
            show.render(number, &folder, &name, Origin::Uploaded)
        });
        let all = &show.world.catalog;
        assert_eq!(all.versions(old) == [old, new], is_stacked, "{folder}");
        let asked = (!is_stacked).then_some(old);
        assert_eq!(all.ambiguous_version(show.video()).map(|it| it.id), asked);
        assert_eq!(all.version_candidates(new).first().copied(), asked);
    }
}

#[test]
fn frames_from_another_folder_never_replace_others() {
    for (folder, first, is_accepted) in [
        ("/mnt/show/ep01/sh060/v001", 1001, true),
        (r"Z:\ep01\sh060\v001", 1001, true),
        ("/mnt/show/ep01/sh060/v002", 1001, false),
        ("/mnt/show/ep01/sh060/v002", 1011, false),
        ("/mnt/show/pilot/sh060/v001", 1001, false),
        ("Z:/ep02/sh060/v001", 1001, false),
        ("/scratch/task2", 1010, false),
        ("/scratch/task2", 1011, true),
    ] {
        let mut shot = Shot::with_folders();
        let video = shot.id;
        let announce = |folder: &str, first: i64| SequenceCommand::SetSource {
            video,
            source: SourceFolder::new(folder.to_owned(), vec![range(first, first + 9)]),
        };
        shot.must(announce("/mnt/show/ep01/sh060/v001", 1001));
        let reply = shot.apply(announce(folder, first));
        assert_eq!(reply.is_ok(), is_accepted, "{folder} from {first}");
    }
}

#[test]
fn a_search_finds_sequences_by_their_folders() {
    let mut show = Shot::new();
    let beauty = show.render(10, "/Show/SH020/v001/beauty", "a", Origin::Uploaded);
    show.render(11, "/Show/SH020/v001/specular", "a", Origin::Watched);
    show.render(12, "/Show/SH030/v001/beauty", "a", Origin::Uploaded);
    let found = show.world.catalog.page_of_videos(&VideoQuery {
        text: Some("sh020 beauty".to_owned()),
        limit: 10,
        ..VideoQuery::default()
    });
    assert!(found.items.iter().map(|it| it.id).eq([beauty]));
}

#[test]
fn a_sequence_is_similar_if_its_source_and_the_names_of_its_frames_agree() {
    for (first, folder, filename, is_similar) in [
        (1, "/mnt/renders", "sh010.####.exr", true),
        (1, "renders", "sh010.%04d.exr", true),
        (1001, "renders", "sh010.%d.exr", true),
        (1, "renders", "sh010.%d.exr", false),
        (1001, "renders", "sh010.#####.exr", false),
        (1001, "renders", "sh020.####.exr", false),
        (1001, "plates", "sh010.####.exr", false),
    ] {
        let mut shot = Shot::new();
        shot.write([first, first + 1]);

        let intake = Intake {
            source_folder: folder.to_owned(),
            detect: Detect::ALL,
            ..Intake::default()
        };
        let similar = shot.world.catalog.similar_sequences(&Incoming {
            project: ProjectId::LIBRARY,
            filename,
            size_bytes: 0,
            card: None,
            in_place: None,
            intake: &intake,
        });
        assert_eq!(
            similar == [shot.id],
            is_similar,
            "{first} {folder}/{filename}"
        );
    }
}
