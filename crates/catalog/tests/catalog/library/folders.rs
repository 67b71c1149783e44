//! Browsing and searching the folders of cards.

use catalog::Command;
use catalog::library::query::VideoQuery;
use catalog::library::trash::TrashCommand;
use catalog::upload::card::{AddFile, CardCommand};
use protocol::format_level::FormatLevel;
use testkit::world::{World, add, at_ms, card_id, complete, node, video_id};
use testkit::{commands, samples};

fn apply(world: &mut World, command: Command) {
    world.apply(at_ms(1000), command).reply.expect("accepted");
    world.assert_invariants();
}

/// Video 1 is at two paths, and video 6 is on another card.
fn shoot() -> World {
    let mut world = World::default();
    apply(&mut world, commands::announce(node(1)));
    apply(&mut world, commands::raise_level(FormatLevel::SECOND));
    for number in 1..=6 {
        add(&mut world, number, &format!("{number}.mov"), 1000);
        complete(&mut world, number);
    }
    for (number, card, path) in [
        (1, 1, "Day 1/Interviews/1.mov"),
        (1, 1, "Day 1/Selects/1.mov"),
        (2, 1, "Day 1/2.mov"),
        (3, 1, "Day 1 B/Cafe\u{301}/3.mov"),
        (4, 1, "Day 10/Interviews/Ana/4.mov"),
        (5, 1, "5.mov"),
        (6, 2, "Day 1/6.mov"),
    ] {
        let location = samples::location(card_id(card), path);
        let video = Some(video_id(number));
        let file = CardCommand::File(AddFile { video, location });
        apply(&mut world, Command::Card(file));
    }
    world
}

fn in_folder(folder: &str) -> VideoQuery {
    VideoQuery {
        card: Some(card_id(1)),
        folder: (!folder.is_empty()).then(|| folder.to_owned()),
        ..VideoQuery::default()
    }
}

fn subfolders(world: &World, query: &VideoQuery) -> Vec<String> {
    let found = world.catalog.folders_on_card(query).into_iter();
    found.map(|(name, all)| format!("{name}: {all}")).collect()
}

#[test]
fn a_folder_is_listed_with_or_without_its_subfolders() {
    let world = shoot();
    for (folder, expected) in [
        ("", [5, 1]),
        ("Day 1", [2, 1]),
        ("Day 10/", [1, 0]),
        ("Day 1 B/Caf\u{e9}", [1, 1]),
        ("Interviews", [0, 0]),
    ] {
        let totals = [false, true].map(|excludes_subfolders| {
            let mut query = in_folder(folder);
            query.excludes_subfolders = excludes_subfolders;
            world.catalog.page_of_videos(&query).total
        });
        assert_eq!(totals, expected, "{folder}");
    }
}

#[test]
fn a_search_finds_the_names_of_folders() {
    let world = shoot();
    for (text, expected) in [("Interviews", 2), ("ana INTERV", 1), ("cafe", 1), ("y", 0)] {
        let query = VideoQuery {
            text: Some(text.to_owned()),
            ..VideoQuery::default()
        };
        let page = world.catalog.page_of_videos(&query);
        assert_eq!(page.total, expected, "{text}");
    }
}

#[test]
fn subfolders_count_only_the_videos_that_a_list_shows() {
    let mut world = shoot();
    let mut query = in_folder("");
    let all = ["Day 1: 2", "Day 1 B: 1", "Day 10: 1"];
    assert_eq!(subfolders(&world, &query), all);
    let inner = ["Interviews: 1", "Selects: 1"];
    assert_eq!(subfolders(&world, &in_folder("Day 1")), inner);

    let video = video_id(3);
    apply(&mut world, Command::Trash(TrashCommand::Put { video }));
    assert_eq!(subfolders(&world, &query), ["Day 1: 2", "Day 10: 1"]);
    query.text = Some("selects".to_owned());
    assert_eq!(subfolders(&world, &query), ["Day 1: 1"]);
    query.projects = Some([].into());
    assert!(subfolders(&world, &query).is_empty());
}
