//! Comments, subclips, proxies, approvals, audio and versions of a shot that keeps changing.

use catalog::Command;
use catalog::command::{CreateSubclip, JobResult};
use catalog::editing::file::Status;
use catalog::editing::proxy::{CreateProxy, ProxyCommand};
use catalog::library::trash::TrashCommand;
use catalog::review::ReviewCommand;
use catalog::review::approval::SetApproval;
use catalog::review::comment::CreateComment;
use catalog::sequence::Origin;
use protocol::id::VideoId;
use protocol::job::Unit;
use protocol::marker::Colour;
use protocol::media::FrameRange;
use protocol::media::probe::VideoTrack;
use protocol::preset::Preset;
use protocol::review_link::Decision;
use protocol::sequence::Settings;
use protocol::sequence::colour::View;
use testkit::world::{comment_id, probe, proxy_id, subclip_id, video_id};

use super::Shot;

const fn frames(start: u64, end: u64) -> FrameRange {
    FrameRange { start, end }
}

fn comment(shot: &mut Shot, index: u64) {
    shot.must(Command::Review(ReviewCommand::CreateComment(
        CreateComment {
            comment: comment_id(index),
            video: shot.id,
            frames: frames(index, index + 1),
            colour: Colour::ALL[0],
            text: "Too dark".to_owned(),
            ..Default::default()
        },
    )));
}

fn commented(shot: &Shot) -> Vec<u64> {
    let comments = shot.world.catalog.comments_of_video(shot.id);
    comments.map(|it| it.frames.start).collect()
}

fn render_subclip(shot: &mut Shot, frames: FrameRange) {
    let subclip = subclip_id(1);
    shot.must(Command::CreateSubclip(CreateSubclip {
        subclip,
        video: shot.id,
        name: "Impact".to_owned(),
        frames,
        ..Default::default()
    }));
    shot.must(Command::RenderSubclip { subclip });
}

fn add_wav(shot: &mut Shot, number: u64, name: &str) -> VideoId {
    let id = shot.upload(number, name, None);
    let mut found = probe(1920, 1080, 100, true);
    found.video = VideoTrack::plain(found.video.frame_rate, 4_000_000_000);
    let job = shot.due_jobs().remove(0);
    shot.finish(&job, JobResult::Probe(Box::new(found)));
    shot.settle();
    id
}

#[test]
fn comments_and_subclips_stay_on_their_numbers_when_earlier_frames_arrive() {
    let mut shot = Shot::playing(1011, 1060);
    comment(&mut shot, 5);
    render_subclip(&mut shot, frames(0, 10));
    shot.settle();
    shot.write(1001..=1010);
    assert_eq!(commented(&shot), [5], "the old frames still play");
    shot.settle();
    assert_eq!(commented(&shot), [15]);
    assert_eq!(
        shot.world.catalog.subclip(subclip_id(1)).unwrap().frames,
        frames(10, 20)
    );
}

#[test]
fn files_with_changed_frames_are_rendered_again_once_the_shot_has_settled() {
    let mut shot = Shot::playing(1001, 1096);
    render_subclip(&mut shot, frames(0, 10));
    shot.must(Command::Proxy(ProxyCommand::Create(CreateProxy {
        proxy: proxy_id(1),
        video: shot.id,
        preset: Preset::built_in().remove(0).name,
    })));
    shot.settle();
    let are_ready = |shot: &Shot| {
        let all = &shot.world.catalog;
        (
            all.status_of_subclip(all.subclip(subclip_id(1)).unwrap()) == Status::Ready,
            all.status_of_proxy(all.proxy(proxy_id(1)).unwrap()) == Status::Ready,
        )
    };
    for (number, expected) in [(1090, (true, false)), (1005, (false, false))] {
        shot.now_ms += 20_000;
        shot.write([number]);
        shot.settle();
        assert_eq!(are_ready(&shot), expected);
    }
    shot.now_ms += 29_000;
    assert_eq!(shot.queued(), [] as [Unit; 0]);
    shot.now_ms += 1000;
    shot.settle();
    assert_eq!(are_ready(&shot), (true, true));
}

#[test]
fn a_changed_frame_withdraws_approvals_but_not_requests_for_changes() {
    let mut shot = Shot::playing(1001, 1048);
    for (name, decision) in [("Ana", Decision::Approved), ("Ben", Decision::NeedsChanges)] {
        shot.must(Command::Review(ReviewCommand::SetApproval(SetApproval {
            video: shot.id,
            name: name.to_owned(),
            decision: Some(decision),
            revision: None,
        })));
    }
    shot.write([1040]);
    shot.settle();
    let left = shot.world.catalog.approvals(shot.id);
    assert!(left.iter().map(|it| &*it.name).eq(["Ben"]));
}

#[test]
fn another_layer_withdraws_approvals_but_another_view_does_not() {
    let mut shot = Shot::playing(1001, 1048);
    shot.must(Command::Review(ReviewCommand::SetApproval(SetApproval {
        video: shot.id,
        name: "Ana".to_owned(),
        decision: Some(Decision::Approved),
        revision: None,
    })));
    for (layer, approvals) in [(None, 1), (Some("depth".to_owned()), 0)] {
        let settings = Settings {
            view: Some(View::Aces1),
            layer,
            ..Settings::default()
        };
        shot.set(settings).unwrap();
        shot.settle();
        assert_eq!(shot.world.catalog.approvals(shot.id).len(), approvals);
    }
}

#[test]
fn a_new_version_starts_with_the_settings_of_the_previous_one() {
    let mut shot = Shot::new();
    shot.open(2, "a_v002", Origin::Uploaded, None);
    let settings = Settings {
        view: Some(View::Aces1),
        ..Settings::default()
    };
    shot.set(settings).unwrap();
    for (number, name, view) in [
        (3, "a_v003", Some(View::Aces1)),
        (4, "a_v001", None),
        (5, "b_v003", None),
    ] {
        shot.open(number, name, Origin::Uploaded, None);
        assert_eq!(
            shot.video().sequence().unwrap().settings.view,
            view,
            "{name}"
        );
    }
}

#[test]
fn a_restored_version_stays_below_its_replacement() {
    let mut shot = Shot::new();
    let video = video_id(3);
    for (number, name) in [(2, "a_v001"), (3, "a_v002"), (4, "a_v002")] {
        shot.open(number, name, Origin::Uploaded, None);
        shot.write([1001]);
        shot.settle();
        if number == 3 {
            shot.must(Command::Trash(TrashCommand::Put { video }));
        }
    }
    shot.must(Command::Trash(TrashCommand::Restore { video }));
    assert_eq!(shot.world.catalog.versions(video), [2, 3, 4].map(video_id));
}

#[test]
fn a_wav_with_the_name_of_the_shot_is_paired_in_either_order() {
    let audio = |shot: &Shot| {
        let pair = shot.world.catalog.active_recording(shot.id);
        pair.map(|it| (it.recording, it.start_ns))
    };
    let mut shot = Shot::playing(1011, 1048);
    let early = add_wav(&mut shot, 10, "sh020.wav");
    add_wav(&mut shot, 11, "sh01.wav");
    assert_eq!(audio(&shot), None);
    let late = add_wav(&mut shot, 12, "SH010.WAV");
    shot.write([1001]);
    shot.settle();
    assert_eq!(audio(&shot), Some((late, 0)));
    shot.open(2, "sh020_comp", Origin::Uploaded, None);
    shot.write([1001]);
    shot.settle();
    assert_eq!(audio(&shot), Some((early, 0)));
}

#[test]
fn versions_stack_in_any_order_and_only_within_a_shot() {
    let mut shot = Shot::new();
    for (number, name) in [
        (3, "a_v002"),
        (5, "a_v010"),
        (2, "a_v001"),
        (6, "b_v003"),
        (4, "a_v003"),
    ] {
        shot.open(number, name, Origin::Uploaded, None);
        shot.write([1001]);
        shot.settle();
    }
    assert_eq!(
        shot.world.catalog.versions(video_id(2)),
        [2, 3, 4, 5].map(video_id)
    );
}

#[test]
fn comments_carry_over_as_their_frames_arrive() {
    let mut shot = Shot::new();
    shot.open(2, "a_v001", Origin::Uploaded, None);
    shot.write(1001..=1048);
    shot.settle();
    comment(&mut shot, 5);
    comment(&mut shot, 40);
    shot.open(3, "a_v002", Origin::Uploaded, None);
    shot.write(1003..=1010);
    shot.settle();
    assert_eq!(commented(&shot), [3]);
    shot.write(1011..=1048);
    shot.settle();
    assert_eq!(commented(&shot), [3, 38]);
}
