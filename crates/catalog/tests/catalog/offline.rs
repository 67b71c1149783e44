//! Tests how uploads and sign-ins from a disconnected site are shown and imported.

use catalog::access::api_token::{AccessCommand, CreateApiToken, ReplaceSecret};
use catalog::access::users::{self, ChangeProject, SetPassword, UserCommand, account_of};
use catalog::cluster::membership::ClusterCommand;
use catalog::library::trash::TrashCommand;
use catalog::library::video::Status;
use catalog::render::generation::UnitState;
use catalog::render::job::State;
use catalog::upload::offline::{
    ADOPT_WITHIN, CardReport, EmptyFile, File, HoldReason, Item, SignIn,
};
use catalog::{Catalog, Command, Reply};
use protocol::codec;
use protocol::format_level::FormatLevel;
use protocol::id::{GenerationId, NodeId, ProjectId};
use protocol::role::AccessLevel;
use protocol::time::Timestamp;
use protocol::upload::card::CardLocation;
use testkit::world::{
    at_ms, blob, card_id, node, offline_file, probe, totals, upload_id, video_id,
};
use testkit::{commands, samples};

use crate::users::{ADMIN, EDITOR, World, create, is_denied, member, project, user};

const MANAGER: u64 = 4;

/// Two nodes, and a project with an editor and a manager.
fn studio() -> World {
    let mut world = World::default();
    world.catalog = Catalog::at_level(FormatLevel::THIRD);
    for number in 1..=2 {
        world
            .apply(None, commands::announce(node(number)))
            .expect("a valid node");
    }
    world.users(create(ADMIN, true));
    world.users(commands::create_project(project(1), "Coast"));
    for (user, role) in [
        (EDITOR, AccessLevel::Editor),
        (MANAGER, AccessLevel::Manager),
    ] {
        world.users(create(user, false));
        world.users(member(1, user, role));
    }
    world
}

/// An upload by the editor.
fn file(number: u64) -> File {
    let account = account_of(user(EDITOR));
    File {
        by: Some(commands::actor(account, project(1))),
        token: Some(account),
        ..offline_file(number)
    }
}

fn location(path: &str) -> CardLocation {
    samples::location(card_id(1), path)
}

fn card_file(number: u64, path: &str) -> File {
    File {
        location: Some(location(path)),
        ..file(number)
    }
}

/// An upload of which all units except the last `missing` are rendered.
fn rendered(catalog: &Catalog, frames: u64, missing: usize) -> File {
    let id = GenerationId::derived(at_ms(0), 1, 9);
    let probe = probe(1920, 1080, frames, true);
    let mut render = catalog
        .plan_offline(video_id(1), id, &probe)
        .expect("a valid probe");
    let generation = render.generation();
    let units = generation.units.keys();
    for &unit in units.take(generation.units.len() - missing) {
        render.finished.insert(unit, totals(&generation, unit));
    }
    render.is_complete = missing == 0;
    File {
        render: Some(render),
        ..file(1)
    }
}

fn sync_item(world: &mut World, node: u64, item: &Item) -> Reply {
    let mut reply = Reply::Already;
    for command in item.commands(NodeId(node), true, true) {
        reply = world
            .apply(None, command)
            .expect("an import is never rejected");
    }
    reply
}

fn sync(world: &mut World, file: File) -> Reply {
    sync_item(world, 1, &Item::File(file))
}

fn trash(command: TrashCommand) -> Command {
    Command::Trash(command)
}

fn open(world: &mut World) {
    let open = commands::upload(1, "1.mov", file(1).size_bytes, NodeId(1));
    let open = open.into_command(None, file(1).token);
    world.by(EDITOR, open).expect("an editor can upload");
}

fn complete_elsewhere(world: &mut World, content: u64) {
    open(world);
    let complete = commands::complete_upload(upload_id(1), blob(content), NodeId(2));
    world.apply(None, complete).expect("the upload is open");
}

/// The editor's charged bytes, and the number of uploads in the audit log.
fn accounted(catalog: &Catalog) -> (u64, usize) {
    let account = catalog
        .account(&account_of(user(EDITOR)))
        .expect("the editor has an account");
    let entries = catalog.audit_entries_after(0);
    let uploads = entries.filter(|entry| entry.action == "video.upload");
    (account.used_bytes, uploads.count())
}

fn reason(world: &World) -> Option<HoldReason> {
    let held = world.catalog.held_uploads().next()?;
    held.held.as_deref().map(|held| held.reason)
}

#[test]
fn an_upload_is_imported_once_whatever_the_catalogue_knew() {
    let histories: [fn(&mut World); 4] = [
        |_| {},
        open,
        |world| complete_elsewhere(world, 1),
        |world| assert_eq!(sync_item(world, 2, &Item::File(file(1))), Reply::Done),
    ];
    for history in histories {
        let mut world = studio();
        history(&mut world);
        assert_eq!(sync(&mut world, file(1)), Reply::Done);
        assert_eq!(sync(&mut world, file(1)), Reply::Already);
        let video = world.catalog.video(video_id(1)).unwrap();
        assert_eq!((video.blob, video.project), (Some(blob(1)), project(1)));
        assert!(video.copies.contains(&NodeId(1)));
        assert_eq!(world.catalog.videos().count(), 1);
        assert_eq!(world.catalog.jobs().count(), 1);
        assert_eq!(accounted(&world.catalog), (10, 1));
    }
}

#[test]
fn an_expired_upload_and_lower_limits_lose_nothing() {
    let mut world = studio();
    open(&mut world);
    let upload = upload_id(1);
    world.apply(None, Command::AbortUpload { upload }).unwrap();
    let mut settings = world.catalog.settings().clone();
    (settings.upload_max_bytes, settings.filename_max_chars) = (1, 1);
    world
        .apply(None, Command::SetSettings { settings })
        .unwrap();
    sync(&mut world, file(1));
    let video = world.catalog.video(video_id(1)).unwrap();
    assert_eq!((video.blob, video.created_at), (Some(blob(1)), file(1).at));
}

#[test]
fn other_content_under_the_same_id_keeps_both_files() {
    let mut world = studio();
    complete_elsewhere(&mut world, 7);
    sync(&mut world, file(1));
    assert_eq!(sync(&mut world, file(1)), Reply::Already);
    let references = [1, 7].map(|content| world.catalog.references(&blob(content)));
    assert_eq!(references, [1, 1]);
}

#[test]
fn a_late_import_does_not_bring_back_a_deleted_video() {
    let mut world = studio();
    let (video, item) = (video_id(1), Item::File(rendered(&world.catalog, 301, 0)));
    sync_item(&mut world, 1, &item);
    world
        .apply(None, trash(TrashCommand::Put { video }))
        .unwrap();
    sync_item(&mut world, 2, &item);
    let copies = &world.catalog.trashed(video).unwrap().video.copies;
    assert_eq!(*copies, [NodeId(1), NodeId(2)]);
    world
        .apply(None, trash(TrashCommand::Delete { video }))
        .unwrap();
    assert_eq!(sync_item(&mut world, 1, &item), Reply::Already);
    world.catalog.show(&item);
    assert!(world.catalog.original(video).is_none());
}

#[test]
fn only_a_member_can_import() {
    let mut world = studio();
    let item = Item::File(file(1));
    let command = item.commands(NodeId(9), true, false).remove(0);
    assert!(world.apply(None, command).is_err());
    assert!(!world.catalog.has_imported(&item));
}

#[test]
fn an_upload_that_is_no_longer_permitted_is_held() {
    let change = |quota_bytes, is_closed| {
        UserCommand::ChangeProject(ChangeProject {
            project: project(1),
            quota_bytes,
            is_closed,
            ..ChangeProject::default()
        })
    };
    let (user, project) = (user(EDITOR), project(1));
    for (command, expected) in [
        (member(1, EDITOR, None), HoldReason::NoPermission),
        (UserCommand::RemoveUser { user }, HoldReason::Revoked),
        (change(Some(9), None), HoldReason::ProjectQuota),
        (change(None, Some(true)), HoldReason::ProjectArchived),
        (
            UserCommand::RemoveProject { project },
            HoldReason::ProjectRemoved,
        ),
    ] {
        let mut world = studio();
        world.users(command);
        let file = rendered(&world.catalog, 301, 0);
        sync(&mut world, file);
        assert_eq!(reason(&world), Some(expected));
        assert_eq!(world.catalog.videos().count(), 0);
        assert_eq!(world.catalog.references(&blob(1)), 1);
    }
}

#[test]
fn a_token_keeps_its_quota_when_its_secret_is_rotated() {
    for (quota_bytes, expected) in [(10, None), (9, Some(HoldReason::TokenQuota))] {
        let mut world = studio();
        let create = AccessCommand::CreateToken(CreateApiToken {
            token: blob(50),
            name: "robot".to_owned(),
            quota_bytes: Some(quota_bytes),
            ..Default::default()
        });
        let rotate = AccessCommand::ReplaceSecret(ReplaceSecret {
            name: "robot".to_owned(),
            token: blob(51),
            previous_until: at_ms(0),
        });
        for command in [create, rotate] {
            world.apply(None, Command::Access(command)).unwrap();
        }
        let mut file = offline_file(1);
        file.token = Some(blob(50));
        sync(&mut world, file);
        assert_eq!(reason(&world), expected);
    }
}

#[test]
fn only_a_manager_restores_a_held_upload_with_its_card() {
    let mut world = studio();
    world.users(member(1, EDITOR, None));
    sync(&mut world, card_file(1, "CLIP/1.XML"));
    let empty = EmptyFile {
        location: location("EMPTY"),
        by: file(1).by,
        at: at_ms(0),
        node: NodeId(1),
    };
    sync_item(&mut world, 1, &Item::EmptyFile(empty));
    assert_eq!(world.catalog.cards().count(), 0);
    world.users(member(1, EDITOR, AccessLevel::Editor));
    let restore = trash(TrashCommand::Restore { video: video_id(1) });
    assert!(is_denied(&world.by(EDITOR, restore.clone())));
    world.by(MANAGER, restore).unwrap();
    let (path, video) = world.catalog.files_of_card(card_id(1)).next().unwrap();
    assert_eq!((path, video.status), ("CLIP/1.XML", Status::Kept));
    let card = world.catalog.card(card_id(1)).unwrap();
    assert!(card.empty.contains("EMPTY"));
}

#[test]
fn an_upload_to_a_removed_project_is_restored_to_the_default_project() {
    let mut world = studio();
    let (project, video) = (project(1), video_id(1));
    world.users(UserCommand::RemoveProject { project });
    sync(&mut world, file(1));
    world
        .by(ADMIN, trash(TrashCommand::Restore { video }))
        .unwrap();
    let video = world.catalog.video(video).unwrap();
    assert_eq!(video.project, ProjectId::LIBRARY);
}

#[test]
fn a_recording_is_never_replaced_but_an_older_sidecar_file_is() {
    for (path, cards) in [
        ("CLIP/1.MP4", vec!["A001", "A001 (2)"]),
        ("INDEX.XML", vec!["A001"]),
    ] {
        let mut world = studio();
        sync(&mut world, card_file(1, path));
        sync(&mut world, card_file(2, path));
        let names = world.catalog.cards().map(|card| card.name.as_str());
        let mut names: Vec<&str> = names.collect();
        names.sort_unstable();
        assert_eq!(names, cards);
        let overflow = world.catalog.overflow_cards(card_id(1)).count();
        assert_eq!(overflow, cards.len() - 1);
        assert_eq!(world.catalog.videos().count(), cards.len());
        assert_eq!(world.catalog.video(video_id(2)).unwrap().slots.len(), 1);
    }
}

/// Reports that the client's `INDEX.XML` has the content `number`.
fn report(world: &mut World, number: u64, at: Timestamp) {
    let location = CardLocation {
        expected: Some(blob(number)),
        ..location("INDEX.XML")
    };
    let node = NodeId(1);
    sync_item(
        world,
        1,
        &Item::CardReport(CardReport { location, at, node }),
    );
}

/// Whether the first file of the card is outdated.
fn is_outdated(world: &World) -> bool {
    let mut files = world.catalog.files_of_card(card_id(1));
    let (path, file) = files.next().expect("the card has a file");
    let card = world.catalog.card(card_id(1)).expect("the card exists");
    assert!(card.empty.is_empty());
    card.is_outdated(path, file)
}

#[test]
fn the_same_content_at_the_same_path_is_merged() {
    for (path, is_permitted) in [("1.MP4", true), ("1.XML", true), ("1.MP4", false)] {
        let mut world = studio();
        sync(&mut world, card_file(1, path));
        if !is_permitted {
            world.users(member(1, EDITOR, None));
        }
        let same = Item::File(File {
            blob: Some(blob(1)),
            location: Some(CardLocation {
                files: Some(3),
                ..location(path)
            }),
            ..file(2)
        });
        assert_eq!(sync_item(&mut world, 2, &same), Reply::Done);
        assert_eq!(sync_item(&mut world, 2, &same), Reply::Already);
        let catalog = &world.catalog;
        assert_eq!(
            (catalog.cards().count(), catalog.references(&blob(1))),
            (1, 1)
        );
        assert_eq!(catalog.card(card_id(1)).unwrap().files, Some(3));
        assert_eq!(catalog.merged_into(video_id(2)), Some(video_id(1)));
        assert_eq!(
            catalog.video(video_id(1)).unwrap().copies,
            [NodeId(1), NodeId(2)]
        );
        assert_eq!(accounted(catalog), (10, 1));
    }
}

#[test]
fn a_file_is_not_outdated_by_the_version_on_a_second_card() {
    let mut world = studio();
    let newer = File {
        at: at_ms(1),
        ..card_file(1, "INDEX.XML")
    };
    let older = File {
        at: at_ms(-1),
        ..card_file(2, "INDEX.XML")
    };
    sync(&mut world, newer);
    sync(&mut world, older);
    report(&mut world, 2, at_ms(0));
    assert_eq!(world.catalog.cards().count(), 2);
    assert!(!is_outdated(&world));
    report(&mut world, 3, at_ms(1));
    assert!(is_outdated(&world));
}

#[test]
fn a_file_is_outdated_until_its_newest_held_version_is_restored() {
    for (path, cards) in [("INDEX.XML", 1), ("1.MP4", 3)] {
        let mut world = studio();
        sync(&mut world, card_file(1, path));
        world.users(member(1, EDITOR, None));
        for number in [2, 3] {
            sync(&mut world, card_file(number, path));
        }
        for video in [2, 3].map(video_id) {
            assert!(is_outdated(&world), "{path}");
            world
                .by(MANAGER, trash(TrashCommand::Restore { video }))
                .unwrap();
        }
        assert!(!is_outdated(&world), "{path}");
        assert_eq!(world.catalog.cards().count(), cards);
    }
}

#[test]
fn a_rewritten_file_is_outdated_until_it_is_replaced() {
    let mut world = studio();
    sync(&mut world, card_file(1, "INDEX.XML"));
    assert!(!is_outdated(&world));
    report(&mut world, 2, at_ms(1));
    assert!(is_outdated(&world));
    report(&mut world, 1, at_ms(2));
    assert!(!is_outdated(&world));
    report(&mut world, 2, at_ms(3));
    sync(&mut world, card_file(2, "INDEX.XML"));
    assert!(!is_outdated(&world));
    // A report can sync after the file that it announced.
    report(&mut world, 2, at_ms(4));
    assert!(!is_outdated(&world));
}

#[test]
fn only_the_missing_units_are_queued() {
    let mut world = studio();
    let file = rendered(&world.catalog, 1501, 2);
    let planned = file.render.as_ref().unwrap().generation();
    let mut settings = world.catalog.settings().clone();
    settings.ladder.audio_kbps += 32;
    world
        .apply(None, Command::SetSettings { settings })
        .unwrap();
    let item = Item::File(file);
    assert_eq!(item.commands(NodeId(1), true, true).len(), 1);
    sync_item(&mut world, 1, &item);

    let catalog = &world.catalog;
    let adopted = catalog.generation(planned.id).unwrap();
    assert_eq!(adopted.audio_kbps, planned.audio_kbps);
    assert_eq!(adopted.pieces, planned.pieces);
    assert_eq!(adopted.rendered_offline_on, Some(NodeId(1)));
    let is_rendered = |state: &&UnitState| matches!(state, UnitState::Rendered { .. });
    let rendered = adopted.units.values().filter(is_rendered).count();
    assert_eq!(rendered, planned.units.len() - 2);
    let queued = catalog.jobs().filter(|job| job.state == State::Waiting);
    let due: Vec<bool> = queued.map(|job| job.not_before <= catalog.at()).collect();
    assert_eq!(due, [true, true]);
    assert_eq!(sync_item(&mut world, 1, &item), Reply::Already);
}

#[test]
fn an_adoption_in_several_steps_delays_the_jobs_and_keeps_the_video_playable() {
    let mut world = studio();
    let item = Item::File(rendered(&world.catalog, 1501, 0));
    let Command::Offline(steps) = item.commands(NodeId(1), true, true).remove(0) else {
        panic!("another command");
    };
    assert_eq!(steps.len(), 3);
    for step in steps.into_iter().take(2) {
        world.apply(None, Command::Offline(vec![step])).unwrap();
        let mut view = world.catalog.clone();
        let until = view.at() + ADOPT_WITHIN;
        assert!(view.jobs().count() > 0 && view.jobs().all(|job| job.not_before == until));
        view.show(&item);
        assert_eq!(view.video(video_id(1)).unwrap().status, Status::Ready);
    }
}

#[test]
fn the_commands_for_a_very_long_video_fit_into_log_entries() {
    let mut file = rendered(&studio().catalog, 6_000_001, 0);
    let render = file.render.as_mut().unwrap();
    render.probe.web.entries = (0..10_000).map(|number| number * 600).collect();
    for totals in render.finished.values_mut() {
        totals.size_bytes = 1 << 40;
    }
    let commands = Item::File(file).commands(NodeId(1), true, true);
    assert!(commands.len() > 1, "{} commands", commands.len());
    for command in commands {
        let size = codec::encode_at(FormatLevel::THIRD, &command)
            .unwrap()
            .len();
        assert!(size < 63 << 10, "{size} bytes");
    }
}

#[test]
fn a_view_shows_a_render_without_permission_jobs_or_audit_entries() {
    let mut world = studio();
    world.users(member(1, EDITOR, None));
    let mut view = world.catalog.clone();
    let mut unfinished = file(1);
    unfinished.blob = None;
    let mut shown: Option<Item> = None;
    for (file, status) in [
        (unfinished, Status::Uploading),
        (file(1), Status::Probing),
        (rendered(&world.catalog, 1501, 2), Status::Rendering),
        (rendered(&world.catalog, 1501, 0), Status::Ready),
    ] {
        let item = Item::File(file);
        assert!(shown.is_none_or(|older| item.continues(&older)));
        view.show(&item);
        let mut rebuilt = world.catalog.clone();
        rebuilt.show(&item);
        assert!(view.records().eq(rebuilt.records()), "{status:?}");
        assert_eq!(view.video(video_id(1)).unwrap().status, status);
        assert!(view.generations().all(|it| !view.renders_on_demand(it)));
        shown = Some(item);
    }
    assert!(view.is_waiting_to_sync(video_id(1)));
    assert_eq!((view.jobs().count(), accounted(&view)), (0, (10, 0)));
}

#[test]
fn a_session_syncs_once_and_only_with_an_unchanged_password() {
    let set_password = |password: &str| {
        UserCommand::SetPassword(SetPassword {
            user: user(EDITOR),
            password: password.to_owned(),
            invitation: None,
        })
    };
    let mut world = studio();
    world.users(set_password("first"));
    let credential = blob(60);
    let item = Item::SignIn(SignIn {
        session: users::SignIn {
            credential,
            user: user(EDITOR),
            label: "Firefox".to_owned(),
            valid_until: at_ms(1000),
            ..Default::default()
        },
        password: SignIn::fingerprint(world.catalog.user(user(EDITOR)).unwrap()).unwrap(),
        at: at_ms(0),
        node: NodeId(1),
    });
    let is_signed_in_after_sync = |world: &mut World| {
        sync_item(world, 1, &item);
        world.catalog.credential(&credential).is_some()
    };
    let mut changed = world.clone();
    changed.users(set_password("second"));
    assert!(!is_signed_in_after_sync(&mut changed));
    assert!(is_signed_in_after_sync(&mut world));
    world.users(UserCommand::SignOut { credential });
    assert!(!is_signed_in_after_sync(&mut world));
}

#[test]
fn an_import_repairs_a_lost_original_instead_of_adding_a_video() {
    let mut world = studio();
    complete_elsewhere(&mut world, 2);
    let remove = ClusterCommand::RemoveLostNode(NodeId(2));
    world.apply(None, Command::Cluster(remove)).unwrap();
    let catalog = &world.catalog;
    assert!(catalog.lacks_original(catalog.video(video_id(1)).unwrap()));
    // The second import changes nothing.
    for _ in 0..2 {
        sync(&mut world, file(2));
        assert_eq!(world.catalog.videos().count(), 1);
        let video = world.catalog.video(video_id(1)).unwrap();
        assert_eq!(video.copies, [NodeId(1)]);
        assert_eq!(video.status, Status::Probing);
        assert_eq!(accounted(&world.catalog).0, file(2).size_bytes);
    }
}

#[test]
fn a_subtitle_file_is_attached_and_not_probed() {
    let mut world = studio();
    let mut raise = commands::raise_level(FormatLevel::FOURTH);
    if let Command::RaiseLevel(it) = &mut raise {
        it.nodes = [NodeId(1), NodeId(2)].into();
    }
    world.apply(None, raise).unwrap();
    let mut subtitles = file(2);
    subtitles.filename = "1.srt".to_owned();
    sync(&mut world, subtitles);
    sync(&mut world, file(1));
    assert_eq!(world.catalog.transcripts(video_id(1)).len(), 1);
    assert_eq!(world.catalog.jobs_of_video(video_id(2)).count(), 0);
}
