//! Samples of the command and the records for uploads from a disconnected site.

use catalog::access::caller::{Actor, Principal};
use catalog::access::users;
use catalog::library::video::Video;
use catalog::snapshot::Record;
use catalog::upload::offline::{EmptyFile, File, Item, PendingProxy, Receipt, SignIn, SyncStep};
use catalog::{Catalog, Command};
use protocol::format_level::FormatLevel;
use protocol::id::{NodeId, RuleId};
use protocol::job::Unit;
use protocol::upload::card::CardLocation;
use testkit::golden::Golden;
use testkit::world::{
    World, at_ms, blob, card_id, file_key, offline_file, preset, probe, proxy_id, totals, video_id,
};

use crate::users::user;

/// One command with every kind of step. Its upload is held, because its project doesn't exist.
pub(super) fn command() -> Command {
    let location = CardLocation {
        card: card_id(1),
        name: "A001 名".to_owned(),
        path: "CLIP/1.MP4".to_owned(),
        files: Some(2),
        expected: None,
    };
    let by = Some(Actor {
        who: Principal::Account(blob(2)),
        project: super::project_id(),
    });
    let (at, node) = (at_ms(5), NodeId(1));
    let probe = probe(1920, 1080, 301, true);
    let catalog = Catalog::at_level(FormatLevel::THIRD);
    let render = catalog.plan_offline(video_id(3), super::generation_id(), &probe);
    let mut render = render.expect("it has frames");
    let piece = totals(&render.generation(), Unit::Piece(0));
    render.finished.insert(Unit::Piece(0), piece);
    let file = File {
        by,
        token: Some(blob(2)),
        key: Some(file_key(1)),
        location: Some(location.clone()),
        render: Some(render),
        ..offline_file(3)
    };
    let empty = EmptyFile {
        location,
        by,
        at,
        node,
    };
    let sign_in = SignIn {
        session: users::SignIn {
            credential: blob(4),
            user: user(1),
            label: "Firefox".to_owned(),
            valid_until: at_ms(9),
            ..Default::default()
        },
        password: blob(5),
        at,
        node,
    };
    let mut all = Vec::new();
    for item in [
        Item::File(file),
        Item::EmptyFile(empty),
        Item::SignIn(sign_in),
    ] {
        for command in item.commands(node, true, true) {
            if let Command::Offline(steps) = command {
                all.extend(steps);
            }
        }
    }
    Command::Offline(all)
}

pub(super) fn records() -> [(&'static str, Record); 2] {
    let mut world = World {
        catalog: Catalog::at_level(FormatLevel::THIRD),
        log: Vec::new(),
    };
    let node = Box::new(testkit::world::node(1));
    for command in [Command::AnnounceNode { node }, command()] {
        world.apply(at_ms(6), command).reply.expect("accepted");
    }
    let mut records = world.catalog.records();
    let held = records.find(|record| matches!(record, Record::Trash(_)));
    let receipt = Receipt {
        key: blob(1),
        video: Some(video_id(3)),
    };
    [
        ("receipt", Record::Receipt(receipt)),
        ("held_upload", held.expect("the upload is held")),
    ]
}

pub(super) fn check_proxies(golden: &mut Golden) {
    let proxy = Box::new(PendingProxy {
        id: proxy_id(1),
        video: video_id(3),
        blob: blob(3),
        generation: super::generation_id(),
        rule: RuleId::derived(at_ms(0), 1, 60),
        revision: 2,
        preset: preset("dailies", 1080),
        values: protocol::preset::template::Values::default(),
        totals: Some(catalog::command::UnitTotals::default()),
        failure: None,
        at: at_ms(5),
        node: NodeId(1),
        spec: None,
    });
    golden.check_since(6, "pending_proxy", &Item::Proxy(proxy.clone()));
    let with_spec = Item::Proxy(Box::new(PendingProxy {
        spec: Some(Box::default()),
        ..(*proxy).clone()
    }));
    golden.check("pending_proxy_with_spec", &with_spec);
    let adoption = Command::Offline(vec![SyncStep::Proxy(proxy)]);
    golden.check("command_offline_proxy", &adoption);

    let video = Video {
        received_by: Some(NodeId(2)),
        ..Video::default()
    };
    golden.check("record_video_received_by", &Record::Video(video));
}
