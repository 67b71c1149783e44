//! Photos and ordinary `Audio` folders on cards, before and after format level 3.

use catalog::Command;
use catalog::command::CreateSubclip;
use catalog::library::video::Status;
use catalog::upload::card::{AddFile, CardCommand};
use protocol::format_level::FormatLevel;
use protocol::media::FrameRange;
use protocol::media::probe::Probe;
use protocol::preset::Preset;
use protocol::subclip::Mode;
use testkit::world::{
    World, add, at_ms, card_id, complete, finish_probe, node, probe, proxy_id, subclip_id, video_id,
};
use testkit::{commands, samples};

fn apply(world: &mut World, command: Command) {
    world.apply(at_ms(1000), command).reply.expect("accepted");
    world.assert_invariants();
}

fn raise(world: &mut World, to: FormatLevel) {
    apply(world, commands::raise_level(to));
}

fn at_level_2() -> World {
    let mut world = World::default();
    apply(&mut world, commands::announce(node(1)));
    raise(&mut world, FormatLevel::SECOND);
    world
}

/// Adds file `number` to a card, and returns whether it is only stored.
fn put_on_card(world: &mut World, number: u64, card: u64, path: &str) -> bool {
    let location = samples::location(card_id(card), path);
    let video = Some(video_id(number));
    let command = CardCommand::File(AddFile { video, location });
    apply(world, Command::Card(command));
    let video = world.catalog.video(video_id(number));
    !video.expect("it was uploaded").is_media()
}

fn upload(world: &mut World, number: u64, card: u64, path: &str) -> Status {
    add(world, number, "file", 1000);
    put_on_card(world, number, card, path);
    complete(world, number);
    let video = world.catalog.video(video_id(number));
    video.expect("it was uploaded").status
}

fn photo() -> Probe {
    let mut photo = probe(1920, 1080, 1, false);
    "jpeg".clone_into(&mut photo.container);
    photo
}

#[test]
fn only_files_uploaded_at_format_level_3_become_videos() {
    let paths = ["DCIM/100CANON/IMG_0001.JPG", "Day 4/Audio/T1.WAV", "a.dv"];
    let mut world = at_level_2();
    for (number, path) in (1..).zip(paths) {
        assert_eq!(upload(&mut world, number, 1, path), Status::Kept);
    }
    raise(&mut world, FormatLevel::THIRD);
    for (number, path) in (1..).zip(paths) {
        // The same card again, a copy of it, and a client that sends the file again.
        assert!(put_on_card(&mut world, number, 1, path));
        assert!(put_on_card(&mut world, number, 2, path));
        assert_eq!(upload(&mut world, number + 10, 1, path), Status::Kept);
        assert_eq!(upload(&mut world, number + 20, 3, path), Status::Probing);
    }
    assert_eq!(upload(&mut world, 30, 3, "shot.1001.png"), Status::Kept);
    assert_eq!(upload(&mut world, 31, 3, "Sub/b.mp4"), Status::Probing);
    upload(&mut world, 32, 3, "c.braw");
    assert_eq!(upload(&mut world, 33, 3, "Sub/c.mp4"), Status::Kept);
}

#[test]
fn a_still_image_gets_no_edit_proxy() {
    let mut world = at_level_2();
    raise(&mut world, FormatLevel::THIRD);
    upload(&mut world, 1, 1, "photo.jpg");
    finish_probe(&mut world, 1, photo());
    let create =
        commands::create_proxy(proxy_id(1), video_id(1), Preset::built_in()[0].name.clone());
    let rejection = world.apply(at_ms(1000), create).reply.unwrap_err();
    assert!(rejection.to_string().contains("still image"), "{rejection}");
}

#[test]
fn a_still_image_gets_no_subclip() {
    let mut world = at_level_2();
    raise(&mut world, FormatLevel::THIRD);
    upload(&mut world, 1, 1, "photo.jpg");
    finish_probe(&mut world, 1, photo());
    let create = Command::CreateSubclip(CreateSubclip {
        subclip: subclip_id(1),
        video: video_id(1),
        name: "Poster".to_owned(),
        frames: FrameRange { start: 0, end: 1 },
        mode: Mode::Smart,
        ..Default::default()
    });
    let rejection = world.apply(at_ms(1000), create).reply.unwrap_err();
    assert!(rejection.to_string().contains("still image"), "{rejection}");
}
