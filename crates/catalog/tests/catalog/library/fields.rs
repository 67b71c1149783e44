//! Tests the free-form fields of videos: changes, permissions and search.

use catalog::library::fields::ChangeFields;
use catalog::library::query::VideoQuery;
use catalog::{Command, Reply};
use protocol::format_level::FormatLevel;
use protocol::id::VideoId;
use testkit::commands;
use testkit::world::{node, video_id};

use crate::users::{EDITOR, World, is_denied};

/// A command that changes fields of a video.
pub(crate) fn change(video: u64, changes: &[(&str, Option<&str>)]) -> Command {
    let changes = changes.iter();
    let changes = changes.map(|(name, value)| ((*name).to_owned(), value.map(str::to_owned)));
    Command::from(ChangeFields {
        video: video_id(video),
        changes: changes.collect(),
        ..Default::default()
    })
}

/// [`World::studio`] at format level 3.
pub(crate) fn studio() -> World {
    let mut world = World::studio();
    raise_to_third(&mut world);
    world
}

pub(crate) fn raise_to_third(world: &mut World) {
    let node = Box::new(node(1));
    let raise = [FormatLevel::SECOND, FormatLevel::THIRD].map(commands::raise_level);
    for command in [Command::AnnounceNode { node }].into_iter().chain(raise) {
        world.apply(None, command).expect("accepted");
    }
}

fn fields(world: &World) -> Vec<String> {
    let video = world.catalog.video(video_id(1)).expect("uploaded");
    let fields = video.fields.iter();
    fields.map(|(name, it)| format!("{name}={it}")).collect()
}

fn found(world: &World, text: &str, fields: &[(&str, &str)]) -> Vec<VideoId> {
    let owned = |(name, value): &(&str, &str)| ((*name).to_owned(), (*value).to_owned());
    let page = world.catalog.page_of_videos(&VideoQuery {
        text: Some(text.to_owned()),
        fields: fields.iter().map(owned).collect(),
        limit: 10,
        ..VideoQuery::default()
    });
    page.items.iter().map(|video| video.id).collect()
}

#[test]
fn editors_change_fields_and_the_change_is_logged() {
    let mut world = studio();
    let editor = EDITOR + 1;
    let set = |video| change(video, &[("shot", Some(" sh010 ")), ("artist", Some("Åsa"))]);
    assert!(is_denied(&world.by(editor - 1, set(1))), "a reviewer");
    assert!(is_denied(&world.by(editor, set(2))), "another project");
    assert_eq!(world.by(editor, set(1)), Ok(Reply::Done));
    assert_eq!(world.by(editor, set(1)), Ok(Reply::Already));
    assert_eq!(fields(&world), ["artist=Åsa", "shot=sh010"]);
    let entry = world.catalog.audit_entries_before(None).next().unwrap();
    assert_eq!(entry.action.as_str(), "video.fields");
    assert_eq!(entry.subject.as_str(), "1.mov (artist, shot)");

    let remove = change(1, &[("artist", None), ("notes", Some(""))]);
    assert_eq!(world.by(editor, remove), Ok(Reply::Done));
    assert_eq!(fields(&world), ["shot=sh010"]);
}

#[test]
fn a_refused_change_has_no_effect() {
    let mut world = studio();
    let invalid = change(1, &[("artist", Some("Ana")), ("notes", Some("a\nb"))]);
    assert!(world.apply(None, invalid).is_err());
    assert!(fields(&world).is_empty());
    for number in 0..33 {
        let name = format!("f{number}");
        let reply = world.apply(None, change(1, &[(name.as_str(), Some("x"))]));
        assert_eq!(reply.is_ok(), number < 32);
    }
    let swap = change(1, &[("a", Some("x")), ("f0", None)]);
    assert_eq!(world.apply(None, swap), Ok(Reply::Done));
    assert_eq!(fields(&world).len(), 32);
}

#[test]
fn words_match_parts_of_values_and_filters_match_whole_values() {
    let mut world = studio();
    for (video, shot) in [(1, "sh010"), (2, "sh0100")] {
        let set = change(video, &[("shot", Some(shot)), ("artist", Some("Åsa Lind"))]);
        world.apply(None, set).unwrap();
    }
    assert_eq!(found(&world, "asa SH010", &[]).len(), 2);
    assert!(found(&world, "artist", &[]).is_empty());
    let both = [("shot", "SH010"), ("artist", "åsa lind")];
    assert_eq!(found(&world, "", &both), [video_id(1)]);
    assert!(found(&world, "", &[("artist", "sh010")]).is_empty());

    world.apply(None, change(1, &[("shot", None)])).unwrap();
    assert!(found(&world, "", &both).is_empty());
    assert_eq!(found(&world, "sh010", &[]), [video_id(2)]);
}
