//! Tests audio sync for separately recorded audio.
//!
//! Covers which videos a recording is compared with, and which recording a video plays with.

use std::collections::BTreeMap;

use catalog::access::users::{ChangeProject, UserCommand};
use catalog::command::Command;
use catalog::editing::audio_sync::conflict::{self, Conflict};
use catalog::editing::audio_sync::search::Search;
use catalog::editing::audio_sync::{
    AudioMatch, AudioMatches, AudioSyncCommand, Choice, DecideAudioMatch, FoundBy, SyncState,
};
use catalog::editing::proxy::{CreateProxy, ProxyCommand};
use catalog::library::trash::TrashCommand;
use catalog::rejection::Reason;
use catalog::render::job::{Job, Kind, State};
use catalog::{Catalog, Rejection, Reply, Stamp};
use protocol::format_level::FormatLevel;
use protocol::id::VideoId;
use protocol::media::FrameRate;
use protocol::media::probe::{Probe, VideoTrack};
use protocol::role::AccessLevel;
use testkit::commands;
use testkit::world::{
    World, add, at_ms, complete, finish_probe, node, preset, probe, proxy_id, rendered, video_id,
};

use crate::model::actor;
use crate::users::{create, member, project};

const SECOND: i64 = 1_000_000_000;

struct Library {
    world: World,
    now: i64,
}

impl Library {
    fn new() -> Self {
        let mut library = Self {
            world: World::default(),
            now: 0,
        };
        library.apply(commands::announce(node(1))).expect("new");
        library
    }

    fn apply(&mut self, command: Command) -> Result<Reply, Rejection> {
        self.now += 1000;
        let reply = self.world.apply(at_ms(self.now), command).reply;
        self.world.assert_invariants();
        reply
    }

    fn add(&mut self, number: u64, found: Probe) {
        self.add_named(number, "a.mov", found);
    }

    fn add_named(&mut self, number: u64, name: &str, found: Probe) {
        self.now += 1000;
        add(&mut self.world, number, name, self.now);
        complete(&mut self.world, number);
        finish_probe(&mut self.world, number, found);
    }

    /// Adds and renders a one-minute video.
    fn shoot(&mut self, number: u64) {
        self.add(number, video());
        self.render(number);
    }

    /// Adds and renders a one-minute audio recording.
    fn record(&mut self, number: u64) {
        self.add(number, recording());
        self.render(number);
    }

    fn render(&mut self, number: u64) {
        let jobs = self.world.catalog.jobs_of_video(video_id(number));
        let jobs: Vec<Job> = jobs.map(|job| (**job).clone()).collect();
        let mut last = None;
        for job in jobs {
            let Kind::Unit { generation, .. } = job.kind else {
                continue;
            };
            if job.state != State::Waiting {
                continue;
            }
            let until = at_ms(self.now + 60_000);
            for command in rendered(&self.world.catalog, &job, until) {
                self.apply(command).expect("in order");
            }
            last = Some(generation);
        }
        let generation = last.expect("something was rendered");
        self.apply(Command::PublishGeneration { generation })
            .expect("complete");
    }

    fn change(&mut self, command: AudioSyncCommand) -> Result<Reply, Rejection> {
        self.apply(Command::SyncedAudio(command))
    }

    fn find(&mut self, recording: u64, video: u64, is_sure: bool) {
        self.find_by(recording, video, FoundBy::Waveform, is_sure);
    }

    fn find_by(&mut self, recording: u64, video: u64, found_by: FoundBy, is_sure: bool) {
        let found = AudioSyncCommand::Found(AudioMatches {
            recording: video_id(recording),
            until: video_id(video),
            matches: vec![AudioMatch {
                video: video_id(video),
                start_ns: -SECOND,
                found_by,
                is_sure,
                conflict: None,
            }],
        });
        assert_eq!(self.change(found), Ok(Reply::Done));
    }

    fn settle(
        &mut self,
        video: u64,
        recording: u64,
        start_ns: Option<i64>,
        choice: Choice,
    ) -> Result<Reply, Rejection> {
        self.change(AudioSyncCommand::Settle(DecideAudioMatch {
            video: video_id(video),
            recording: video_id(recording),
            start_ns,
            choice,
        }))
    }

    fn searches(&self) -> Vec<Search> {
        let seen = BTreeMap::new();
        let searches = self.world.catalog.audio_searches(&seen);
        searches
            .filter(|search| !search.videos.is_empty())
            .collect()
    }

    fn used(&self, video: u64) -> Option<VideoId> {
        let used = self.world.catalog.active_recording(video_id(video));
        used.map(|pair| pair.recording)
    }
}

fn video() -> Probe {
    let mut found = probe(1920, 1080, 1500, true);
    found.video.duration_ns = 60 * SECOND.unsigned_abs();
    found
}

fn recording() -> Probe {
    let mut found = video();
    let rate = FrameRate::new(25, 1).expect("not zero");
    found.video = VideoTrack::plain(rate, 60 * SECOND.unsigned_abs());
    found
}

#[test]
fn a_recording_is_compared_once_with_each_video_of_its_day() {
    let mut library = Library::new();
    library.shoot(1);
    library.record(2);
    library.shoot(3);
    library.record(4);
    // Video 5 is not rendered yet. The videos after it are compared now, and again once video 5 is
    // ready.
    library.add(5, video());
    library.shoot(6);
    let searches = library.searches();
    let found: Vec<_> = searches
        .iter()
        .map(|search| (search.recording, &search.videos[..], search.until))
        .collect();
    let videos = [1, 3, 6].map(video_id);
    assert_eq!(
        found,
        [
            (video_id(4), &videos[..], video_id(4)),
            (video_id(2), &videos[..], video_id(4)),
        ]
    );
    library.find(4, 4, false);
    let left = library.searches();
    assert_eq!(left[0].videos, [video_id(6)]);
    library.render(5);
    assert_eq!(library.searches()[0].videos, [5, 6].map(video_id));
}

#[test]
fn a_move_repeats_the_comparisons_that_the_cursor_has_passed() {
    let mut library = Library::new();
    library.shoot(1);
    library.record(2);
    library.shoot(3);
    library.find(2, 3, true);
    assert!(library.searches().is_empty());
    let catalog = &library.world.catalog;
    assert_eq!(catalog.audio_search_projects().len(), 3);
    let after_move = |number| catalog.audio_searches_after_move(&[video_id(number)].into());
    let expected = [Search {
        recording: video_id(2),
        videos: vec![video_id(1)],
        until: VideoId::LEAST,
    }];
    assert_eq!(after_move(1), expected);
    assert_eq!(after_move(2), expected);
    assert!(after_move(3).is_empty(), "its match is kept");
}

#[test]
fn what_was_shot_on_other_days_or_in_other_projects_is_left_out() {
    let on = |day: &str, mut found: Probe| {
        found.found.recording.at = Some(format!("2026-12-{day}T10:00:00"));
        found
    };
    let mut library = Library::new();
    library.add(1, on("20", recording()));
    library.render(1);
    for (number, day) in [(2, "18"), (3, "19"), (4, "21"), (5, "22")] {
        library.add(number, on(day, video()));
        library.render(number);
    }
    assert_eq!(library.searches()[0].videos, [3, 4].map(video_id));
}

#[test]
fn a_video_plays_with_the_first_recording_that_is_sure() {
    let mut library = Library::new();
    library.shoot(1);
    library.record(2);
    library.record(3);
    library.record(4);
    library.find(2, 1, false);
    assert_eq!(library.used(1), None);
    library.find(3, 1, true);
    library.find(4, 1, true);
    assert_eq!(library.used(1), Some(video_id(3)));
    // A user confirms the uncertain match.
    let done = library.settle(1, 2, None, Choice::Use);
    assert_eq!(done, Ok(Reply::Done));
    assert_eq!(library.used(1), Some(video_id(2)));
    assert_eq!(library.settle(1, 2, None, Choice::Use), Ok(Reply::Already));
    let pair = library.world.catalog.synced_audio(video_id(1), video_id(2));
    assert_eq!(pair.map(|pair| pair.state), Some(SyncState::Accepted));
    library.settle(1, 2, None, Choice::Keep).expect("known");
    assert_eq!(library.used(1), None);
}

#[test]
fn automatic_sync_does_not_override_a_users_choice() {
    let mut library = Library::new();
    library.shoot(1);
    library.record(2);
    library.find(2, 1, true);
    library.settle(1, 2, None, Choice::Wrong).expect("known");
    library.find(2, 1, true);
    let offered = |catalog: &Catalog| catalog.audio_matches().count();
    assert_eq!(
        (library.used(1), offered(&library.world.catalog)),
        (None, 0)
    );
    // A user selects the recording after all, with a different offset.
    let done = library.settle(1, 2, Some(SECOND), Choice::Use);
    assert_eq!(done, Ok(Reply::Done));
    library.find(2, 1, true);
    let pair = *library
        .world
        .catalog
        .active_recording(video_id(1))
        .expect("used");
    assert_eq!((pair.start_ns, pair.found_by), (SECOND, FoundBy::User));
}

#[test]
fn edit_proxies_with_the_recording_are_made_again_when_it_changes() {
    let mut library = Library::new();
    library.shoot(1);
    library.record(2);
    for (number, name) in [(1, "camera"), (2, "synced")] {
        let preset = protocol::preset::Preset {
            synced_audio: name == "synced",
            ..preset(name, 540)
        };
        let create = ProxyCommand::Create(CreateProxy {
            proxy: proxy_id(number),
            video: video_id(1),
            preset: name.to_owned(),
        });
        for command in [ProxyCommand::SavePreset { preset }, create] {
            library.apply(Command::Proxy(command)).expect("valid");
        }
        library.render(1);
    }
    let waiting = |library: &Library| {
        let proxies = library.world.catalog.proxies();
        let waiting = proxies.filter(|proxy| proxy.rendering.is_some());
        let waiting: Vec<_> = waiting.map(|proxy| proxy.preset.name.clone()).collect();
        waiting.join(" ")
    };
    assert_eq!(waiting(&library), "");
    library.find(2, 1, false);
    assert_eq!(waiting(&library), "", "nobody has said that it is right");
    library.settle(1, 2, None, Choice::Use).expect("found");
    assert_eq!(waiting(&library), "synced");
    // The offset changes before the proxy is rendered. Only the last offset is used.
    library.settle(1, 2, Some(0), Choice::Use).expect("found");
    library.render(1);
    assert_eq!(waiting(&library), "");
    library.settle(1, 2, None, Choice::Keep).expect("known");
    assert_eq!(waiting(&library), "synced");
}

#[test]
fn audio_that_does_not_overlap_the_video_is_refused() {
    let mut library = Library::new();
    library.shoot(1);
    library.record(2);
    let mut refuse = |video, recording, start| {
        let reply = library.settle(video, recording, start, Choice::Use);
        assert!(reply.is_err(), "{reply:?}");
    };
    refuse(1, 2, None);
    refuse(1, 2, Some(60 * SECOND));
    refuse(1, 2, Some(-60 * SECOND));
    refuse(1, 2, Some(i64::MIN));
    refuse(2, 1, Some(0));
    refuse(1, 1, Some(0));
    refuse(1, 9, Some(0));
}

#[test]
fn audio_sync_survives_the_trash_but_not_a_deletion() {
    let mut library = Library::new();
    library.shoot(1);
    library.record(2);
    library.find(2, 1, true);
    let recording = video_id(2);
    let trash = |library: &mut Library, command| {
        let command = Command::Trash(command);
        library.apply(command).expect("there");
    };
    trash(&mut library, TrashCommand::Put { video: recording });
    assert_eq!(library.used(1), None);
    trash(&mut library, TrashCommand::Restore { video: recording });
    assert_eq!(library.used(1), Some(recording));
    library
        .apply(Command::DeleteVideo { video: recording })
        .expect("there");
    let pair = library.world.catalog.synced_audio(video_id(1), recording);
    assert_eq!(pair, None);
}

#[test]
fn a_shared_recording_is_protected_by_both_projects_and_moves_with_its_last_video() {
    let mut library = with_two_recordings();
    library.shoot(4);
    for video in [1, 4] {
        library.settle(video, 2, Some(0), Choice::Use).unwrap();
    }
    for to in 4..=5 {
        library
            .apply(commands::raise_level(FormatLevel::new(to)))
            .unwrap();
    }
    let move_to = |number, to| commands::move_video(video_id(number), project(to));
    let until = at_ms(1_000_000_000);
    for command in [
        create(0, true),
        create(1, false),
        commands::create_project(project(1), "Coast"),
        commands::create_project(project(2), "Harbour"),
        member(1, 1, AccessLevel::Manager),
        move_to(1, 1),
        move_to(4, 1),
        move_to(4, 2),
        UserCommand::ChangeProject(ChangeProject {
            project: project(2),
            locked_until: Some(until),
            ..ChangeProject::default()
        }),
    ] {
        library.apply(Command::Users(command)).unwrap();
    }

    let video = video_id(2);
    let mut catalog = library.world.catalog.clone();
    assert_eq!(catalog.video(video).unwrap().project, project(1));
    let used = Reason::UsedInOtherProject("a.mov".to_owned());
    for (user, command, reason) in [
        (1, Command::Trash(TrashCommand::Put { video }), used.clone()),
        (1, Command::DeleteVideo { video }, used),
        (
            0,
            Command::DeleteVideo { video },
            Reason::LockedByOtherProject(until),
        ),
    ] {
        let stamp = Stamp::new(1 << 20, catalog.at());
        let reply = catalog.apply_by(stamp, Some(actor(user, 1)), command).reply;
        assert_eq!(reply, Err(reason.into()));
    }

    // The leader reports this match after the video has moved.
    library.find(3, 4, true);
    assert_eq!(
        library.world.catalog.synced_audio(video_id(4), video_id(3)),
        None
    );
    assert_eq!(library.used(4), Some(video));
}

/// A library with video 1 and recordings 2 and 3.
fn with_two_recordings() -> Library {
    let mut library = Library::new();
    for to in [FormatLevel::SECOND, FormatLevel::THIRD] {
        let raise = commands::raise_level(to);
        library.apply(raise).expect("the node supports it");
    }
    library.shoot(1);
    library.record(2);
    library.record(3);
    library
}

#[test]
fn a_waveform_match_takes_precedence_in_either_order() {
    let (timecode, waveform) = ((2, FoundBy::Timecode), (3, FoundBy::Waveform));
    for order in [[timecode, waveform], [waveform, timecode]] {
        let mut library = with_two_recordings();
        for (recording, found_by) in order {
            library.find_by(recording, 1, found_by, true);
        }
        assert_eq!(library.used(1), Some(video_id(3)));
        let pair = library.world.catalog.synced_audio(video_id(1), video_id(2));
        assert_eq!(
            pair.map(|pair| (pair.state, pair.conflict)),
            Some((SyncState::Doubtful, Some(Conflict::OtherRecording)))
        );
    }
}

#[test]
fn a_waveform_match_does_not_override_a_confirmed_match_or_the_camera_audio() {
    for (choice, expected) in [(Choice::Use, Some(video_id(2))), (Choice::Keep, None)] {
        let mut library = with_two_recordings();
        library.find_by(2, 1, FoundBy::Timecode, true);
        library.settle(1, 2, None, choice).expect("known");
        library.find(3, 1, true);
        library.find_by(2, 1, FoundBy::Timecode, false);
        assert_eq!(library.used(1), expected);
    }
}

#[test]
fn the_previous_day_conflicts_but_an_unset_clock_does_not() {
    let at = |at: &str, mut found: Probe| {
        found.found.recording.at = Some(at.to_owned());
        found
    };
    let audio = at("2026-03-04T08:00:00", recording());
    let next_day = at("2026-03-05T08:00:03", video());
    let unset = at("2016-01-01T00:10:00Z", video());
    let check = |video: &Probe| conflict::find(&audio, video, None, -3 * SECOND);
    assert_eq!(
        (check(&next_day), check(&unset)),
        (Some(Conflict::Date), None)
    );
    let mut library = Library::new();
    for (number, found) in [(1, audio), (2, unset)] {
        library.add(number, found);
        library.render(number);
    }
    assert_eq!(library.searches()[0].videos, [video_id(2)]);
}

#[test]
fn the_mono_files_of_a_take_are_used_together() {
    let mut library = Library::new();
    library.shoot(1);
    for (number, name, first_sample) in [
        (2, "T01_10.WAV", 48_000),
        (3, "T01_2.WAV", 48_000),
        (4, "T01_1.WAV", 48_000),
        (5, "T02_1.WAV", 96_000),
    ] {
        let mut found = recording();
        found.found.recording.first_sample = Some(first_sample);
        library.add_named(number, name, found);
        library.render(number);
    }
    library.find_by(2, 1, FoundBy::Timecode, true);
    library.find(3, 1, true);
    let names = |library: &Library| {
        let catalog = &library.world.catalog;
        let files = catalog.take_files(catalog.active_recording(video_id(1)).expect("used"));
        let names: Vec<&str> = files.iter().map(|file| file.filename.as_str()).collect();
        names.join(" ")
    };
    assert_eq!(names(&library), "T01_1.WAV T01_2.WAV T01_10.WAV");
    library.settle(1, 4, Some(0), Choice::Wrong).expect("valid");
    assert_eq!(names(&library), "T01_2.WAV T01_10.WAV");
}
