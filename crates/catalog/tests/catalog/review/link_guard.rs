//! Tests that what guests get changes only with the permission to share it.

use catalog::command::{ChangeSubclip, CreateSubclip};
use catalog::editing::audio_sync::{
    AudioMatch, AudioMatches, AudioSyncCommand, Choice, DecideAudioMatch, FoundBy, SyncState,
};
use catalog::editing::proxy_rule::{PutRule, RuleCommand};
use catalog::editing::stringout::StringoutCommand;
use catalog::editing::stringout::edit::{Edit, NewItem};
use catalog::render::generation::Stage;
use catalog::render::job::{Kind, State};
use catalog::review::review_link::ReviewLinkOptions;
use catalog::sequence::command::SetFrames;
use catalog::sequence::{Contents, Origin, SequenceCommand, changed_ranges};
use catalog::upload::link::{CreateUploadLink, UploadLinkCommand, link_account};
use protocol::format_level::FormatLevel;
use protocol::id::{BlobHash, RuleId, StringoutId, UploadLinkId};
use protocol::media::probe::{Probe, VideoTrack};
use protocol::preset::Preset;
use protocol::sequence::list::{Frame, FrameList, Location};
use testkit::commands;
use testkit::world::{blob, proxy_id, rendered, subclip_id};

use super::*;
use crate::on_demand::audio_choice::{channel, choose};
use crate::sequence::{header_probe, pattern};

const MANAGER: u64 = 4;
const NODE: NodeId = NodeId(1);

fn actor(number: u64) -> Actor {
    commands::actor(
        catalog::access::users::account_of(crate::users::user(number)),
        project(1),
    )
}

fn editor() -> Actor {
    actor(EDITOR + 1)
}

/// A project whose editors can't share, with the subclip 5 to 10 of video 1, and a bin and a
/// string-out with video 3.
fn studio(level: FormatLevel) -> World {
    let mut world = World::cinema();
    for to in (2..=level.number()).map(FormatLevel::new) {
        world.must(None, commands::raise_level(to));
    }
    world.users(UserCommand::ChangeProject(ChangeProject {
        project: project(1),
        editors_share: Some(false),
        ..ChangeProject::default()
    }));
    let item = NewItem {
        video: video_id(3),
        name: String::new(),
        frames: None,
        follows_newest: true,
        audio: None,
    };
    for command in [
        Command::CreateSubclip(CreateSubclip {
            subclip: subclip_id(1),
            video: video_id(1),
            name: "Select".to_owned(),
            frames: FrameRange { start: 5, end: 10 },
            ..Default::default()
        }),
        commands::create_bin(bin_id(1), "Client", None),
        into_bin(3),
        Command::Stringout(StringoutCommand::Create {
            stringout: StringoutId::LEAST,
            name: "Selects".to_owned(),
            edits: vec![Edit::Add {
                items: vec![item],
                before: None,
            }],
        }),
    ] {
        world.must(Some(editor()), command);
    }
    world
}

fn into_bin(video: u64) -> Command {
    commands::add_to_bin(video_id(video), bin_id(1))
}

fn link(items: Vec<ReviewLinkItem>, options: ReviewLinkOptions) -> Command {
    let mut command = review_link(1, items);
    if let Command::ReviewLink(ReviewLinkCommand::Create(new)) = &mut command {
        new.options = options;
    }
    command
}

fn recording() -> Probe {
    let mut found = probe(1920, 1080, 100, true);
    found.video = VideoTrack::plain(found.video.frame_rate, 4_000_000_000);
    found
}

impl World {
    fn must(&mut self, by: Option<Actor>, command: Command) {
        self.apply(by, command).expect("accepted");
    }

    /// Runs all jobs and publishes their results. Every probe finds `found`.
    fn settle(&mut self, found: &Probe) {
        loop {
            let waiting = self.catalog.jobs().find(|it| it.state == State::Waiting);
            let Some(job) = waiting.cloned() else { break };
            let mut steps = if job.kind == Kind::Probe {
                let assign = catalog::command::AssignJob::new(job.id, NODE, at_ms(1_000_000));
                let finish = commands::finish_probe(job.id, job.epoch + 1, NODE, found.clone());
                vec![Command::AssignJob(assign), finish]
            } else {
                rendered(&self.catalog, &job, at_ms(1_000_000)).to_vec()
            };
            steps.drain(..).for_each(|step| self.must(None, step));
        }
        let building = self.catalog.generations_in(Stage::Building);
        for generation in building.map(|it| it.id).collect::<Vec<_>>() {
            self.must(None, Command::PublishGeneration { generation });
        }
    }

    fn add_wav(&mut self, by: Actor, number: u64, name: &str) {
        let open = commands::open(number, name, 1, NODE);
        self.must(Some(by), open);
        let complete = commands::complete(number, NODE);
        self.must(None, complete);
        self.settle(&recording());
    }

    fn add_shot(&mut self, by: Actor, number: u64, name: &str) {
        let open = commands::open_sequence(video_id(number), pattern(name), "", Origin::Uploaded);
        self.must(Some(by), open.into());
        let list = FrameList {
            pattern: pattern(name),
            packs: Vec::new(),
            frames: vec![Frame {
                number: 1001,
                size_bytes: 1,
                hash: Some(blob(number)),
                location: Location::InPlace { modified_ns: 1 },
            }],
            ignored: protocol::sequence::pack::Ignored::default(),
        };
        let set = SetFrames {
            video: video_id(number),
            previous: None,
            list: BlobHash::of(&list.to_bytes()),
            list_bytes: 1,
            node: NODE,
            contents: Contents::of(&list).expect("it has a frame"),
            dirty: changed_ranges(None, &list),
            packs: Vec::new(),
            leaves_storage: false,
            starts_revision: false,
        };
        self.must(None, SequenceCommand::SetFrames(Box::new(set)).into());
        self.settle(&header_probe(1001));
    }

    fn upload_link(&mut self) -> Actor {
        let id = UploadLinkId::LEAST;
        let create = UploadLinkCommand::Create(Box::new(CreateUploadLink {
            id,
            secret: LinkSecret([2; 16]),
            project: project(1),
            title: "Audio".to_owned(),
            message: String::new(),
            expires_at: at_ms(1_000_000),
            limit_bytes: 1000,
        }));
        let create = catalog::access::api_token::AccessCommand::UploadLink(create);
        self.must(Some(actor(MANAGER)), Command::Access(create));
        commands::actor(link_account(id), project(1))
    }

    fn audio(&self, video: u64) -> Option<VideoId> {
        Some(self.catalog.active_recording(video_id(video))?.recording)
    }
}

/// Links, each with a command that changes it.
fn changes() -> Vec<(Command, Command)> {
    let restricted = ReviewLinkOptions {
        restricts_subclips: true,
        ..ReviewLinkOptions::default()
    };
    let stringout = ReviewLinkOptions {
        stringouts: vec![StringoutId::LEAST],
        ..ReviewLinkOptions::default()
    };
    let widen = Command::ChangeSubclip(ChangeSubclip {
        subclip: subclip_id(1),
        name: None,
        frames: Some(FrameRange { start: 0, end: 25 }),
        mode: None,
    });
    let rename = commands::rename(video_id(1), "other.mov");
    let proxy = commands::create_proxy(proxy_id(1), video_id(1), Preset::built_in().remove(0).name);
    let trash = Command::Trash(TrashCommand::Put { video: video_id(1) });
    vec![
        (
            link(vec![ReviewLinkItem::Subclip(subclip_id(1))], restricted),
            widen,
        ),
        (
            review_link(1, vec![ReviewLinkItem::Bin(bin_id(1))]),
            into_bin(4),
        ),
        (
            review_link(1, vec![ReviewLinkItem::NewestOf(video_id(3))]),
            stacked(4, 3),
        ),
        (link(Vec::new(), stringout), stacked(4, 3)),
        (review_link(1, vec![video(1)]), rename),
        (review_link(1, vec![video(1)]), proxy),
        (review_link(1, vec![video(1)]), trash),
    ]
}

#[test]
fn an_editor_who_cannot_share_cannot_change_an_active_link() {
    for (link, command) in changes() {
        let mut world = studio(FormatLevel::FOURTH);
        world.must(Some(actor(MANAGER)), link);
        let before = world.catalog.clone();
        let refusal = world.apply(Some(editor()), command.clone()).unwrap_err();
        assert!(refusal.to_string().contains("\"Link 1\""), "{refusal}");
        // Only the time in the first record differs.
        let records = |catalog: &Catalog| catalog.records().skip(1).collect::<Vec<_>>();
        assert_eq!(records(&world.catalog), records(&before));

        world.clone().must(Some(actor(MANAGER)), command.clone());
        world.must(Some(editor()), stacked(5, 4));
        let disable = ChangeReviewLink {
            is_ended: Some(true),
            ..change(1)
        };
        world.must(Some(actor(MANAGER)), changed(disable));
        world.must(Some(editor()), command);
    }
}

#[test]
fn the_audio_choice_of_a_shared_file_needs_permission_to_share() {
    let mut world = studio(FormatLevel::FOURTH);
    world.add_wav(editor(), 20, "take.wav");
    world.must(Some(actor(MANAGER)), review_link(1, vec![video(20)]));
    let command = choose(video_id(20), channel(0));
    assert!(is_denied(&world.apply(Some(editor()), command.clone())));
    world.must(Some(actor(MANAGER)), command);
}

#[test]
fn adding_to_a_link_with_originals_needs_permission_to_download_them() {
    let mut world = studio(FormatLevel::FOURTH);
    world.users(UserCommand::ChangeProject(ChangeProject {
        project: project(1),
        editors_share: Some(true),
        editors_download_originals: Some(false),
        ..ChangeProject::default()
    }));
    world.must(
        Some(editor()),
        review_link(1, vec![ReviewLinkItem::Bin(bin_id(1))]),
    );
    world.must(Some(editor()), into_bin(4));
    let originals = ChangeReviewLink {
        downloads: Some([Download::Original].into()),
        ..change(1)
    };
    world.must(Some(actor(MANAGER)), changed(originals));
    assert!(is_denied(&world.editor(into_bin(5))));
}

#[test]
fn an_unprobed_version_cannot_join_a_shared_stringout() {
    let mut world = studio(FormatLevel::FOURTH);
    let options = ReviewLinkOptions {
        stringouts: vec![StringoutId::LEAST],
        ..ReviewLinkOptions::default()
    };
    world.must(Some(actor(MANAGER)), link(Vec::new(), options));
    let open = commands::open(11, "v2.mov", 1, NODE);
    world.must(Some(editor()), open);
    assert!(is_denied(&world.editor(stacked(11, 3))));
}

#[test]
fn audio_from_an_upload_link_waits_for_confirmation() {
    let mut world = studio(FormatLevel::FOURTH);
    world.add_shot(editor(), 10, "sh020_comp_v002");
    world.add_wav(editor(), 11, "sh020.wav");
    let guest = world.upload_link();
    world.add_wav(guest, 12, "sh020_comp_v002.wav");
    assert_eq!(world.audio(10), Some(video_id(11)));
    let suggested = world.catalog.synced_audio(video_id(10), video_id(12));
    assert_eq!(suggested.unwrap().state, SyncState::Doubtful);

    let confirm = AudioSyncCommand::Settle(DecideAudioMatch {
        video: video_id(10),
        recording: video_id(12),
        start_ns: None,
        choice: Choice::Use,
    });
    world.must(Some(editor()), Command::SyncedAudio(confirm));
    assert_eq!(world.audio(10), Some(video_id(12)));
}

#[test]
fn a_waveform_match_waits_only_if_it_would_change_a_link() {
    let mut world = studio(FormatLevel::FOURTH);
    world.must(Some(actor(MANAGER)), review_link(1, vec![video(1)]));
    world.add_wav(editor(), 11, "take.wav");
    let matches = [1, 3].map(|number| AudioMatch {
        video: video_id(number),
        start_ns: 0,
        found_by: FoundBy::Waveform,
        is_sure: true,
        conflict: None,
    });
    let found = AudioSyncCommand::Found(AudioMatches {
        recording: video_id(11),
        until: video_id(11),
        matches: matches.to_vec(),
    });
    world.must(None, Command::SyncedAudio(found));
    assert_eq!([1, 3].map(|it| world.audio(it)), [None, Some(video_id(11))]);
}

#[test]
fn a_new_version_reaches_a_link_only_if_its_uploader_can_share() {
    let mut world = studio(FormatLevel::FOURTH);
    world.add_shot(editor(), 10, "sh020_v001");
    let latest = ReviewLinkItem::NewestOf(video_id(10));
    world.must(Some(actor(MANAGER)), review_link(1, vec![latest]));
    world.add_shot(actor(MANAGER), 11, "sh020_v002");
    world.add_shot(editor(), 12, "sh020_v003");
    assert_eq!(world.shows(1), [video_id(11)]);
    let new = world.catalog.video(video_id(12)).unwrap();
    assert_eq!(world.catalog.pending_version(new), Some(video_id(11)));
    let frames = crate::sequence::projects::open_pack(20, 11);
    assert!(is_denied(&world.editor(frames)));
}

#[test]
fn a_new_version_does_not_fill_a_gap_in_a_shared_stringout() {
    for (level, newest) in [(FormatLevel::FOURTH, 11), (FormatLevel::FIFTH, 10)] {
        let mut world = studio(level);
        // The item starts after the only frame of its newest version.
        let item = NewItem {
            video: video_id(1),
            name: String::new(),
            frames: Some(FrameRange { start: 5, end: 10 }),
            follows_newest: true,
            audio: None,
        };
        let add = Edit::Add {
            items: vec![item],
            before: None,
        };
        world.must(
            Some(editor()),
            Command::Stringout(StringoutCommand::Edit(StringoutId::LEAST, add)),
        );
        world.add_shot(editor(), 10, "sh020_v001");
        world.must(Some(editor()), stacked(10, 1));
        let options = ReviewLinkOptions {
            stringouts: vec![StringoutId::LEAST],
            ..ReviewLinkOptions::default()
        };
        world.must(Some(actor(MANAGER)), link(Vec::new(), options));

        world.add_shot(editor(), 11, "sh020_v002");

        assert_eq!(world.catalog.newest_version(video_id(1)), video_id(newest));
    }
}

#[test]
fn a_guest_cannot_approve_the_source_of_a_stringout() {
    let mut world = studio(FormatLevel::FIFTH);
    let options = ReviewLinkOptions {
        stringouts: vec![StringoutId::LEAST],
        ..ReviewLinkOptions::default()
    };
    world.must(
        Some(actor(MANAGER)),
        link(vec![ReviewLinkItem::Video(video_id(1))], options),
    );
    let approve = |number| approval(number, Some(Decision::Approved));

    assert_eq!(world.guest(1, 1, approve(1)), Ok(Reply::Done));
    assert!(is_denied(&world.guest(1, 1, approve(3))));
}

fn rule(filter: &[(&str, &str)]) -> Command {
    let filter = filter.iter().map(|it| (it.0.to_owned(), it.1.to_owned()));
    Command::Rule(RuleCommand::Put(Box::new(PutRule {
        rule: RuleId::LEAST,
        name: "Dailies".to_owned(),
        project: Some(project(1)),
        filter: filter.collect(),
        preset: Preset::built_in().remove(0).name,
        is_on: true,
        is_for_past: true,
        priority: protocol::job::Priority::Low,
    })))
}

/// Applies the rule. Returns the numbers of proxies of the videos 1 and 3, and of skipped videos.
fn apply_rule(world: &mut World) -> ([usize; 2], u64) {
    for due in world.catalog.due_rule_applications() {
        world.must(None, Command::Rule(RuleCommand::Apply(due)));
    }
    let all = &world.catalog;
    let proxies = [1, 3].map(|it| all.proxies_of_video(video_id(it)).count());
    let rule = all.rule(RuleId::LEAST).expect("saved");
    (proxies, all.awaiting_approval(rule))
}

#[test]
fn an_editors_rule_skips_shared_videos_until_a_manager_saves_it() {
    let mut world = studio(FormatLevel::FOURTH);
    world.must(Some(actor(MANAGER)), review_link(1, vec![video(1)]));
    for (by, expected) in [(editor(), ([0, 1], 1)), (actor(MANAGER), ([1, 1], 0))] {
        world.must(Some(by), rule(&[]));
        assert_eq!(apply_rule(&mut world), expected);
    }
}

#[test]
fn an_editor_cannot_publish_a_proxy_through_a_managers_rule() {
    let mut world = studio(FormatLevel::FOURTH);
    world.must(Some(actor(MANAGER)), review_link(1, vec![video(1)]));
    world.must(Some(actor(MANAGER)), rule(&[("bin", "Client")]));
    world.must(Some(editor()), into_bin(1));
    assert_eq!(apply_rule(&mut world), ([0, 1], 1));
    world.must(Some(actor(MANAGER)), rule(&[("bin", "Client")]));
    assert_eq!(apply_rule(&mut world), ([1, 1], 0));
}

#[test]
fn a_guest_of_a_subclip_comments_only_on_its_frames() {
    let mut world = studio(FormatLevel::FOURTH);
    let subclip = ReviewLinkItem::Subclip(subclip_id(1));
    world.must(Some(actor(MANAGER)), review_link(1, vec![subclip]));
    assert!(is_denied(&world.guest(1, 1, pin(1, 1, "On frame 3"))));
}

#[test]
fn the_video_of_a_guest_does_not_take_the_subtitles_of_the_team() {
    let mut world = studio(FormatLevel::NEWEST);
    let guest = world.upload_link();
    world.add_wav(editor(), 20, "INT.srt");
    world.add_wav(guest, 21, "INT.mp4");
    let (_, reason) = world.catalog.unattached_subtitles().next().unwrap();
    assert_eq!(reason, catalog::transcript::Unattached::VideoFromUploadLink);

    world.add_wav(editor(), 22, "INT.mov");
    let counts = [21, 22].map(|number| world.catalog.transcripts(video_id(number)).len());
    assert_eq!(counts, [0, 1]);
}

#[test]
fn an_upload_link_adds_subtitles_only_to_its_own_videos() {
    let mut world = studio(FormatLevel::FOURTH);
    let guest = world.upload_link();
    for (by, number, name) in [
        (editor(), 20, "ours.mov"),
        (guest, 21, "ours.srt"),
        (guest, 22, "theirs.mov"),
        (guest, 23, "theirs.srt"),
    ] {
        world.add_wav(by, number, name);
    }
    let counts = [20, 22].map(|it| world.catalog.transcripts(video_id(it)).len());
    assert_eq!(counts, [0, 1]);
}

#[test]
fn a_guests_subtitle_file_does_not_replace_the_teams() {
    let mut world = studio(FormatLevel::NEWEST);
    let guest = world.upload_link();
    world.add_wav(guest, 20, "INT.mp4");
    world.add_wav(editor(), 21, "INT.en.srt");
    let attach = catalog::transcript::TranscriptCommand::Attach {
        video: video_id(20),
        file: video_id(21),
        language: None,
    };
    world.must(Some(editor()), Command::Transcript(attach));
    let before = world.catalog.transcripts(video_id(20));

    world.add_wav(guest, 22, "INT.en.srt");

    assert_eq!(world.catalog.transcripts(video_id(20)), before);
}

#[test]
fn comments_on_a_stringout_are_private_before_and_after_an_upgrade() {
    let mut world = studio(FormatLevel::FOURTH);
    let options = ReviewLinkOptions {
        stringouts: vec![StringoutId::LEAST],
        ..ReviewLinkOptions::default()
    };
    let source = review_link(2, vec![ReviewLinkItem::Video(video_id(3))]);
    world.must(Some(actor(MANAGER)), link(Vec::new(), options));
    world.must(Some(actor(MANAGER)), source);
    let visits = vec![Visit {
        review_link: review_link_id(1),
        guest: guest_id(1),
        name: String::new(),
        first_at: at_ms(0),
        last_at: at_ms(0),
        watched: [].into(),
    }];
    world.must(
        None,
        Command::ReviewLink(ReviewLinkCommand::Visited { visits }),
    );
    world.guest(1, 1, pin(1, 3, "Boring")).unwrap();
    let shows = |all: &Catalog, number: u64| {
        let thread = all.comment(comment_id(1)).unwrap();
        all.shares_thread(all.review_link(review_link_id(number)).unwrap(), thread)
    };
    assert!(shows(&world.catalog, 1) && !shows(&world.catalog, 2));

    world.must(None, commands::raise_level(FormatLevel::FOURTH.next()));
    assert!(shows(&world.catalog, 1));

    let delete = ReviewLinkCommand::Delete {
        review_link: review_link_id(1),
    };
    world.must(None, Command::ReviewLink(delete));
    assert!(!shows(&world.catalog, 2));
}

#[test]
fn the_subtitles_of_a_guest_wait_even_for_the_guests_own_video() {
    let mut world = studio(FormatLevel::NEWEST);
    let guest = world.upload_link();
    world.add_wav(guest, 22, "theirs.mov");
    world.add_wav(guest, 23, "theirs.srt");

    let video = world.catalog.video(video_id(22)).unwrap();
    assert!(world.catalog.transcripts(video.id).is_empty());
    assert!(world.catalog.sidecar_warnings(video)[0].contains("upload link"));
}
