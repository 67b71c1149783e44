//! Tests the presets for review files, their logos, and the values that proxies show.

use catalog::command::{Command, RenameVideo};
use catalog::editing::proxy::{CreateProxy, Proxy, ProxyCommand};
use catalog::library::annotation::Annotate;
use catalog::transcript::{Change, TranscriptCommand};
use catalog::{Rejection, Reply};
use protocol::format_level::FormatLevel;
use protocol::id::BlobHash;
use protocol::preset::overlays::{Logo, Position, SubtitleBurnIn};
use protocol::preset::{EditCodec, Overlays, Preset};
use protocol::transcript::{Correction, TranscriptId};
use testkit::commands;
use testkit::world::{
    World, add, at_ms, complete, finish_probe, node, preset, probe, proxy_id, video_id,
};

fn apply(world: &mut World, command: Command) -> Result<Reply, Rejection> {
    let reply = world.apply(at_ms(1000), command).reply;
    world.assert_invariants();
    reply
}

fn change(world: &mut World, command: ProxyCommand) -> Result<Reply, Rejection> {
    apply(world, Command::Proxy(command))
}

fn is_outdated(world: &World, proxy: &Proxy) -> bool {
    world.catalog.is_outdated(proxy.rendering.expect("queued"))
}

fn raise_to_level_3(world: &mut World) {
    apply(world, commands::announce(node(1))).expect("new");
    for to in [FormatLevel::SECOND, FormatLevel::THIRD] {
        apply(world, commands::raise_level(to)).expect("the next one");
    }
}

/// A preset, and a file that passes as the PNG image of its logo.
pub(crate) fn with_logo(name: &str, width: u32) -> (Preset, Vec<u8>) {
    let header = b"\x89PNG\r\n\x1a\n\0\0\0\x0dIHDR";
    let png = [&header[..], &width.to_be_bytes(), b"\0\0\0\x01\0\0\0\0IEND"].concat();
    let [_, mut preset] = Preset::built_in_review();
    name.clone_into(&mut preset.name);
    let overlays: &mut Overlays = preset.overlays.as_mut().expect("it has burn-ins");
    overlays.logo = Some(Logo {
        image: Some(BlobHash::of(&png)),
        position: Position::TopRight,
        opacity_percent: 80,
    });
    (preset, png)
}

#[test]
fn a_saved_preset_keeps_its_name_when_review_presets_appear() {
    let mut world = World::default();
    assert_eq!(world.catalog.preset("h264"), None);
    let preset = preset("review", 720);
    change(&mut world, ProxyCommand::SavePreset { preset }).unwrap();
    raise_to_level_3(&mut world);
    let review = |world: &World| world.catalog.preset("review").unwrap();
    assert_eq!(review(&world).codec, EditCodec::ProresLt);
    assert_eq!(world.catalog.presets().len(), 6);

    let name = "review".to_owned();
    let delete = ProxyCommand::DeletePreset { name };
    change(&mut world, delete.clone()).unwrap();
    assert_eq!(review(&world).codec, EditCodec::H264);
    assert!(change(&mut world, delete).is_err());
}

#[test]
fn a_logo_is_kept_while_a_preset_uses_it() {
    let mut world = World::default();
    raise_to_level_3(&mut world);
    let (preset, png) = with_logo("kept", 1);
    let without_file = ProxyCommand::SavePreset {
        preset: preset.clone(),
    };
    assert!(change(&mut world, without_file.clone()).is_err());
    let save = |(preset, logo)| ProxyCommand::SavePresetWithLogo(preset, logo);
    assert!(change(&mut world, save((preset.clone(), with_logo("a", 2).1))).is_err());
    change(&mut world, save((preset, png.clone()))).unwrap();
    assert_eq!(change(&mut world, without_file), Ok(Reply::Already));
    for width in 2..300 {
        change(&mut world, save(with_logo("changing", width))).unwrap();
    }
    let is_stored = |png: &[u8]| world.catalog.logo(BlobHash::of(png)).is_some();
    assert!(is_stored(&png) && is_stored(&with_logo("a", 299).1));
    assert!(!is_stored(&with_logo("a", 2).1));
}

#[test]
fn a_proxy_keeps_its_values_and_is_outdated_when_they_change() {
    let mut world = World::default();
    raise_to_level_3(&mut world);
    add(&mut world, 1, "sh010_v012.mov", 0);
    complete(&mut world, 1);
    finish_probe(&mut world, 1, probe(1920, 1080, 100, true));
    let video = video_id(1);
    for (number, name) in [(1, "review"), (2, "h264")] {
        let create = CreateProxy {
            proxy: proxy_id(number),
            video,
            preset: name.to_owned(),
        };
        change(&mut world, ProxyCommand::Create(create)).unwrap();
    }
    let outdated = |world: &World| {
        let proxy = |number| world.catalog.proxy(proxy_id(number)).unwrap();
        [1, 2].map(|number| is_outdated(world, proxy(number)))
    };
    assert_eq!(outdated(&world), [false, false]);
    let filename = "sh020.mov".to_owned();
    let rename = Command::RenameVideo(RenameVideo { video, filename });
    apply(&mut world, rename).unwrap();
    assert_eq!(outdated(&world), [true, false]);
    let values = &world.catalog.proxy(proxy_id(1)).unwrap().values;
    let values: Vec<&str> = values.values().map(String::as_str).collect();
    assert_eq!(values, ["2026-11-22", "sh010_v012", "Library", "v012"]);
}

#[test]
fn a_proxy_with_subtitles_is_outdated_by_a_new_transcript_or_a_correction() {
    let mut world = World::at_level(FormatLevel::NEWEST);
    apply(&mut world, commands::announce(node(1))).unwrap();
    add(&mut world, 1, "a.mov", 0);
    complete(&mut world, 1);
    finish_probe(&mut world, 1, probe(1920, 1080, 100, true));
    let [_, mut preset] = Preset::built_in_review();
    preset.overlays.as_mut().unwrap().subtitles = Some(SubtitleBurnIn::default());
    change(&mut world, ProxyCommand::SavePreset { preset }).unwrap();
    let create = |number| {
        ProxyCommand::Create(CreateProxy {
            proxy: proxy_id(number),
            video: video_id(1),
            preset: "review".to_owned(),
        })
    };
    let state = |world: &World, number| {
        let proxy = world.catalog.proxy(proxy_id(number)).unwrap();
        let spec = world.catalog.spec_of(proxy.rendering.unwrap()).unwrap();
        (spec.transcript.is_some(), is_outdated(world, proxy))
    };
    change(&mut world, create(1)).unwrap();
    assert_eq!(state(&world, 1), (false, false));
    add(&mut world, 2, "a.srt", 0);
    complete(&mut world, 2);
    assert_eq!(state(&world, 1), (false, true));
    change(&mut world, create(2)).unwrap();
    assert_eq!(state(&world, 2), (true, false));
    let new = Correction {
        end_ms: 1000,
        text: Some("Cut.".to_owned()),
        ..Default::default()
    };
    let correct = TranscriptCommand::Correct {
        video: video_id(1),
        id: TranscriptId::File(video_id(2)),
        changes: vec![Change {
            expected: None,
            new,
        }],
    };
    apply(&mut world, Command::Transcript(correct)).unwrap();
    assert_eq!(state(&world, 2), (true, true));
}

#[test]
fn a_first_frame_number_outdates_the_proxies_that_show_frame_numbers() {
    let mut world = World::at_level(FormatLevel::NEWEST);
    apply(&mut world, commands::announce(node(1))).unwrap();
    add(&mut world, 1, "a.mov", 0);
    complete(&mut world, 1);
    finish_probe(&mut world, 1, probe(1920, 1080, 100, true));
    let start_at = |number| Annotate {
        videos: vec![video_id(1)],
        rating: None,
        description: None,
        first_frame_number: Some(number),
    };
    apply(&mut world, start_at(1001).into()).unwrap();
    for (number, name) in [(1, "review"), (2, "h264")] {
        let create = CreateProxy {
            proxy: proxy_id(number),
            video: video_id(1),
            preset: name.to_owned(),
        };
        change(&mut world, ProxyCommand::Create(create)).unwrap();
    }
    apply(&mut world, start_at(993).into()).unwrap();
    let proxies = [1, 2].map(|number| world.catalog.proxy(proxy_id(number)).unwrap());
    assert_eq!(proxies[0].values["first frame number"], "1001");
    let outdated = proxies.map(|proxy| is_outdated(&world, proxy));
    assert_eq!(outdated, [true, false]);
}

#[test]
fn a_proxy_is_outdated_only_by_a_field_that_it_shows() {
    let mut world = World::default();
    raise_to_level_3(&mut world);
    add(&mut world, 1, "a.mov", 0);
    complete(&mut world, 1);
    finish_probe(&mut world, 1, probe(1920, 1080, 100, true));
    let set = |name, value| crate::library::fields::change(1, &[(name, Some(value))]);
    apply(&mut world, set("shot", "sh010")).unwrap();
    let create = CreateProxy {
        proxy: proxy_id(1),
        video: video_id(1),
        preset: "review".to_owned(),
    };
    change(&mut world, ProxyCommand::Create(create)).unwrap();
    for (name, expected) in [("vendor", false), ("shot", true)] {
        apply(&mut world, set(name, "other")).unwrap();
        let proxy = world.catalog.proxy(proxy_id(1)).unwrap();
        assert_eq!(proxy.values["shot"], "sh010");
        assert_eq!(is_outdated(&world, proxy), expected);
    }
}
