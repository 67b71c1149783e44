//! Tests string-outs together with versions, the trash, projects, rendering and review links.

use catalog::editing::stringout::StringoutCommand;
use catalog::editing::stringout::edit::{ChangeItem, Edit, ITEMS_MAX, NewItem};
use catalog::editing::stringout::render::{Content, RenderState};
use catalog::editing::stringout::timeline::{Timeline, TimelineId};
use catalog::render::job::{Job, Kind, State};
use protocol::format_level::FormatLevel;
use protocol::id::StringoutId;
use protocol::media::FrameRate;
use protocol::media::probe::VideoTrack;
use testkit::commands;
use testkit::world::rendered;

use super::*;

pub(super) const ID: StringoutId = StringoutId::LEAST;
pub(super) const TIMELINE: TimelineId = TimelineId::Stringout(ID);

pub(super) fn command(command: StringoutCommand) -> Command {
    Command::Stringout(command)
}

pub(super) fn edit(edit: Edit) -> Command {
    command(StringoutCommand::Edit(ID, edit))
}

fn item(video: u64, start: u64, end: u64) -> NewItem {
    NewItem {
        video: video_id(video),
        name: String::new(),
        frames: Some(FrameRange { start, end }),
        follows_newest: false,
        audio: None,
    }
}

fn add(items: Vec<NewItem>) -> Command {
    edit(Edit::Add {
        items,
        before: None,
    })
}

pub(super) fn trash(world: &mut World, action: fn(VideoId) -> TrashCommand, video: u64) {
    let command = Command::Trash(action(video_id(video)));
    world.apply(None, command).expect("accepted");
}

/// A string-out with 10, 20 and 30 frames of the videos 1, 3 and 4.
pub(super) fn selects() -> World {
    let mut world = World::cinema();
    crate::library::fields::raise_to_third(&mut world);
    let create = StringoutCommand::Create {
        stringout: ID,
        name: "Selects".to_owned(),
        edits: Vec::new(),
    };
    world.editor(command(create)).expect("accepted");
    let items = vec![item(1, 0, 10), item(3, 5, 25), item(4, 70, 100)];
    world.editor(add(items)).expect("accepted");
    world
}

pub(super) fn timeline(world: &World) -> Timeline {
    world.catalog.timeline(TIMELINE).expect("created")
}

/// The number of each item's video, or 0 for a gap.
fn videos(world: &World) -> Vec<u64> {
    let number = |id| {
        (1..=5)
            .find(|number| video_id(*number) == id)
            .expect("known")
    };
    let items = timeline(world).items.into_iter();
    items
        .map(|it| it.source.map_or(0, |it| number(it.video)))
        .collect()
}

fn queued(world: &World) -> Vec<Job> {
    let jobs = world
        .catalog
        .jobs()
        .filter(|job| job.state == State::Waiting);
    let jobs = jobs.filter(|job| world.catalog.recipe_of_job(job).is_some());
    jobs.map(|job| (**job).clone()).collect()
}

/// Renders the string-out as the leader and a node would, and returns the number of jobs.
fn render(world: &mut World) -> usize {
    world
        .editor(command(StringoutCommand::Render(ID)))
        .expect("accepted");
    let mut count = 0;
    loop {
        world
            .apply(None, command(StringoutCommand::Advance(TIMELINE)))
            .expect("accepted");
        let Some(job) = queued(world).pop() else {
            assert!(world.catalog.rendered(&timeline(world)).is_some());
            return count;
        };
        let Kind::Unit { generation, .. } = job.kind else {
            unreachable!()
        };
        let steps = rendered(&world.catalog, &job, at_ms(1_000_000)).into_iter();
        for step in steps.chain([Command::PublishGeneration { generation }]) {
            world.apply(None, step).expect("accepted");
        }
        count += 1;
    }
}

/// `selects` with the still 6 and the audio file 7.
fn with_still_and_audio() -> World {
    let mut world = selects();
    let (mut still, mut audio) = (probe(640, 480, 1, false), probe(160, 90, 50, true));
    "png".clone_into(&mut still.container);
    VideoTrack::PLACEHOLDER_CODEC.clone_into(&mut audio.video.codec);
    for (number, found) in [(6, still), (7, audio)] {
        world.upload(number, project(1));
        let job = world
            .catalog
            .jobs()
            .find(|job| job.video == video_id(number));
        let id = job.expect("its probe").id;
        let assign = catalog::command::AssignJob::new(id, NodeId(1), at_ms(1_000_000));
        world
            .apply(None, Command::AssignJob(assign))
            .expect("assigned");
        let epoch = world.catalog.job(id).expect("the job").epoch;
        let finish = commands::finish_probe(id, epoch, NodeId(1), found);
        world.apply(None, finish).expect("analysed");
    }
    world
}

#[test]
fn stills_and_audio_files_are_items_from_format_level_4() {
    let mut world = with_still_and_audio();
    let still = NewItem {
        frames: None,
        ..item(6, 0, 1)
    };
    world.editor(add(vec![still.clone()])).unwrap_err();
    world.editor(add(vec![item(7, 10, 30)])).unwrap_err();
    let raise = commands::raise_level(FormatLevel::FOURTH);
    world.apply(None, raise).unwrap();
    world.editor(add(vec![still, item(7, 10, 30)])).unwrap();
    let before = timeline(&world);
    assert_eq!(before.frames(), 60 + 125 + 20);
    let range = |start: u64, end: u64| FrameRange { start, end };
    let commented = before.to_source(range(100, 120));
    assert_eq!(commented, Some((video_id(6), range(0, 1))));
    assert_eq!(before.locate(video_id(6), range(0, 1)), Some(range(60, 61)));

    let hold = |frames: u64| {
        edit(Edit::Change(ChangeItem {
            item: 4,
            end: Some(frames),
            ..ChangeItem::default()
        }))
    };
    for invalid in [0, 25 * 3600 + 1] {
        world.editor(hold(invalid)).unwrap_err();
    }
    world.editor(hold(50)).unwrap();
    assert_ne!(timeline(&world).revision(), before.revision());
    assert_eq!(render(&mut world), 6);

    // A still keeps its duration at another frame rate, and as a gap.
    let faster = Edit::Set {
        name: None,
        rate: FrameRate::new(50, 1),
        size: None,
    };
    world.editor(edit(faster)).unwrap();
    assert_eq!(timeline(&world).items[3].record, range(120, 220));
    trash(&mut world, |video| TrashCommand::Put { video }, 6);
    assert_eq!(timeline(&world).items[3].record, range(120, 220));
}

#[test]
fn an_item_skips_versions_of_another_kind() {
    let mut world = with_still_and_audio();
    let raise = commands::raise_level(FormatLevel::FOURTH);
    world.apply(None, raise).unwrap();
    let following = NewItem {
        follows_newest: true,
        ..item(5, 0, 1)
    };
    world.editor(add(vec![following])).unwrap();
    for version in [6, 7] {
        world.editor(stacked(version, 5)).unwrap();
        assert_eq!(videos(&world), [1, 3, 4, 5]);
    }
}

#[test]
fn an_invalid_edit_changes_nothing() {
    let mut world = selects();
    let before = timeline(&world);
    assert!(is_denied(&world.by(EDITOR, edit(Edit::Remove(vec![1])))));
    for invalid in [
        add(vec![item(1, 0, 1), item(2, 0, 1)]),
        add(vec![item(1, 90, 101)]),
        add(vec![item(1, 0, 1); ITEMS_MAX - 2]),
        edit(Edit::Move {
            items: vec![3, 9],
            before: Some(1),
        }),
        edit(Edit::Change(ChangeItem {
            item: 1,
            start: Some(10),
            ..ChangeItem::default()
        })),
    ] {
        world.editor(invalid).unwrap_err();
        assert_eq!(timeline(&world), before);
    }
}

#[test]
fn a_full_stringout_with_the_longest_names_fits_into_a_snapshot() {
    let mut world = selects();
    let long = NewItem {
        name: "🎬".repeat(200),
        ..item(1, 0, 100)
    };
    world.editor(add(vec![long; ITEMS_MAX - 3])).unwrap();
    let copy = Catalog::from_records(world.catalog.records());
    assert_eq!(bytes_of(&copy), bytes_of(&world.catalog));
    assert_eq!(copy.timeline(TIMELINE).unwrap().items.len(), ITEMS_MAX);
}

#[test]
fn a_deleted_or_moved_source_is_a_gap_until_it_is_back() {
    let mut world = selects();
    let move_to = |to| commands::move_video(video_id(4), project(to));
    trash(&mut world, |video| TrashCommand::Put { video }, 3);
    world.users(move_to(2));
    assert_eq!(
        (videos(&world), timeline(&world).frames()),
        (vec![1, 0, 0], 60)
    );
    trash(&mut world, |video| TrashCommand::Restore { video }, 3);
    world.users(move_to(1));
    assert_eq!(videos(&world), [1, 3, 4]);
}

#[test]
fn an_item_follows_the_newest_version_even_after_its_own_is_deleted() {
    let mut world = selects();
    let follow = ChangeItem {
        item: 2,
        follows_newest: Some(true),
        ..ChangeItem::default()
    };
    world.editor(edit(Edit::Change(follow))).unwrap();
    world.editor(add(vec![item(3, 0, 1)])).unwrap();
    world.editor(stacked(5, 3)).unwrap();
    assert_eq!(videos(&world), [1, 5, 4, 3]);
    trash(&mut world, |video| TrashCommand::Put { video }, 3);
    trash(&mut world, |video| TrashCommand::Delete { video }, 3);
    assert_eq!(videos(&world), [1, 5, 4, 0]);
}

#[test]
fn only_changed_pieces_and_the_audio_are_rendered_again() {
    let mut world = selects();
    assert_eq!(render(&mut world), 4);
    let reorder = Edit::Move {
        items: vec![3, 1],
        before: Some(1),
    };
    world.editor(edit(reorder)).unwrap();
    assert_eq!(videos(&world), [4, 1, 3]);
    assert!(world.catalog.needed_timelines(at_ms(0)).is_empty());
    assert_eq!(render(&mut world), 1);
    trash(&mut world, |video| TrashCommand::Put { video }, 3);
    assert!(world.catalog.rendered(&timeline(&world)).is_none());
    assert_eq!(render(&mut world), 2);
    let used = world.catalog.generations_of_timeline(TIMELINE);
    let unused = world
        .catalog
        .recipe_generations()
        .filter(|id| !used.contains(id));
    let prune = StringoutCommand::Prune(unused.collect());
    world.apply(None, command(prune)).unwrap();
    assert_eq!(world.catalog.recipe_generations().count(), 4);
    assert_eq!(render(&mut world), 0);
}

#[test]
fn a_restore_keeps_the_rendered_pieces() {
    let mut world = selects();
    render(&mut world);
    world.catalog = world.catalog.clone().for_new_cluster();
    assert!(world.catalog.rendered(&timeline(&world)).is_some());
}

#[test]
fn audio_positions_do_not_drift_at_ntsc_rates() {
    let mut world = selects();
    let ntsc = Edit::Set {
        name: None,
        rate: FrameRate::new(30_000, 1001),
        size: None,
    };
    for change in [
        edit(ntsc),
        edit(Edit::Remove(vec![1, 2, 3])),
        add(vec![item(1, 0, 1); 1001]),
    ] {
        world.editor(change).unwrap();
    }
    assert_eq!(render(&mut world), 2);
    let audio = world.catalog.rendered(&timeline(&world)).unwrap().audio;
    let Content::Audio(audio) = &audio.stringout.as_deref().unwrap().content else {
        unreachable!()
    };
    assert_eq!(audio.inputs[1000].start_sample, 1_601_600);
}

#[test]
fn a_cancelled_piece_stops_the_stringout_but_not_its_video() {
    let mut world = selects();
    world.editor(command(StringoutCommand::Render(ID))).unwrap();
    let job = queued(&world).remove(0);
    world.editor(Command::CancelJob { job: job.id }).unwrap();
    let state = world.catalog.render_state(&timeline(&world));
    assert!(matches!(state, RenderState::Failed(_)));
    assert!(!world.catalog.can_advance(TIMELINE));
    assert_eq!(world.catalog.video(job.video).unwrap().failure, None);
    assert_eq!(render(&mut world), 4);
}

#[test]
fn a_link_lets_guests_comment_without_sharing_the_sources() {
    let mut world = selects();
    world
        .editor(review_link(1, vec![ReviewLinkItem::Video(video_id(5))]))
        .unwrap();
    let mut link = change(1);
    link.items = Some(Vec::new());
    link.options.stringouts = Some(vec![ID]);
    world.editor(changed(link)).unwrap();
    assert_eq!(world.shows(1), []);
    assert_eq!(world.catalog.needed_timelines(at_ms(0)), [TIMELINE].into());
    assert_eq!(world.guest(1, 1, pin(1, 1, "Good")), Ok(Reply::Done));
    assert!(is_denied(&world.guest(1, 1, pin(2, 5, "Not included"))));
    assert!(is_denied(&world.guest(1, 1, edit(Edit::Remove(vec![1])))));
    world.editor(command(StringoutCommand::Trash(ID))).unwrap();
    assert!(is_denied(&world.guest(1, 1, pin(3, 1, "Too late"))));
}

#[test]
fn a_lock_keeps_a_stringout_in_the_trash() {
    let mut world = selects();
    let (purge, later) = (command(StringoutCommand::Purge(ID)), at_ms(1 << 32));
    world.apply(None, purge.clone()).unwrap_err();
    world.editor(command(StringoutCommand::Trash(ID))).unwrap();
    assert!(is_denied(&world.editor(purge.clone())));
    assert_eq!(world.catalog.expired_stringouts(later), [ID]);
    assert_eq!(world.clone().by(EDITOR + 2, purge.clone()), Ok(Reply::Done));
    world.users(UserCommand::ChangeProject(ChangeProject {
        project: project(1),
        locked_until: Some(at_ms(1 << 33)),
        ..ChangeProject::default()
    }));
    assert_eq!(world.catalog.expired_stringouts(later), []);
    world.by(EDITOR + 2, purge).unwrap_err();
    world
        .editor(command(StringoutCommand::Restore(ID)))
        .unwrap();
    assert_eq!(videos(&world), [1, 3, 4]);
}
