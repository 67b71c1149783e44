//! Tests the proxies that a disconnected node renders, and how they enter the catalogue.

use catalog::access::caller::{Actor, Principal};
use catalog::command::{Command, UnitTotals};
use catalog::editing::colour_transform::{ColourTransform, SetColourTransform, TransformScope};
use catalog::editing::file::Status;
use catalog::library::trash::TrashCommand;
use catalog::upload::offline::{File, Item, PendingProxy};
use catalog::{Catalog, Reply};
use protocol::file::Change;
use protocol::format_level::FormatLevel;
use protocol::id::{GenerationId, NodeId, ProjectId, ProxyId};
use testkit::world::{World, at_ms, blob, offline_file, probe, totals, video_id};

use super::rules::{Library, rule};
use crate::users::project;

const NODE: NodeId = NodeId(1);
const FRAMES: u64 = 1500;

/// A library with a rule for all videos.
fn library() -> Library {
    let mut library = Library::of(World::at_level(FormatLevel::NEWEST));
    library.put(rule(1, &[], "prores-proxy", true));
    library
}

/// An upload whose stream the disconnected node has rendered.
fn upload(catalog: &Catalog) -> File {
    let id = GenerationId::derived(at_ms(0), 1, 9);
    let probe = probe(1920, 1080, FRAMES, true);
    let mut render = catalog
        .plan_offline(video_id(1), id, &probe)
        .expect("a valid probe");
    let generation = render.generation();
    for &unit in generation.units.keys() {
        render.finished.insert(unit, totals(&generation, unit));
    }
    render.is_complete = true;
    File {
        render: Some(render),
        ..offline_file(1)
    }
}

fn view(catalog: &Catalog, items: &[Item]) -> Catalog {
    let mut view = catalog.clone();
    for item in items {
        view.show(item);
    }
    view
}

fn plan(view: &Catalog) -> Vec<PendingProxy> {
    let candidates = view.offline_proxy_candidates(NODE).into_iter().zip(0..);
    let plan = |(candidate, number)| {
        let id = ProxyId::derived(at_ms(0), number, 70);
        let ids = (id, GenerationId::derived(at_ms(0), number, 71));
        view.plan_offline_proxy(candidate, ids, NODE, at_ms(5))
    };
    candidates.filter_map(plan).collect()
}

/// The only proxy that `view` lacks, rendered.
fn render(view: &Catalog) -> PendingProxy {
    let [planned] = plan(view).try_into().expect("one proxy");
    let totals = UnitTotals {
        objects: 1,
        size_bytes: 1000,
        frames: FRAMES,
        ..Default::default()
    };
    PendingProxy {
        totals: Some(totals),
        ..planned
    }
}

fn item(proxy: &PendingProxy) -> Item {
    Item::Proxy(Box::new(proxy.clone()))
}

/// An upload in an outage, with its proxy.
fn outage(library: &Library) -> (File, PendingProxy) {
    let file = upload(&library.world.catalog);
    let proxy = render(&view(&library.world.catalog, &[Item::File(file.clone())]));
    (file, proxy)
}

fn sync(library: &mut Library, item: &Item, proxy: &PendingProxy) -> Reply {
    let commands = item.commands_with_proxies(NODE, true, true, vec![proxy.clone()]);
    let replies = commands
        .into_iter()
        .map(|it| library.apply(it).expect("accepted"));
    let reply = replies.reduce(|_, last| last).expect("a command");
    library.world.assert_invariants();
    reply
}

fn ids(library: &Library) -> Vec<ProxyId> {
    library.proxies(1).iter().map(|proxy| proxy.id).collect()
}

#[test]
fn a_proxy_is_planned_once_and_is_ready_before_the_sync() {
    let library = library();
    let (file, proxy) = outage(&library);
    let queued = PendingProxy {
        totals: None,
        ..proxy.clone()
    };

    for (pending, is_ready) in [(queued, false), (proxy, true)] {
        let items = [Item::File(file.clone()), item(&pending)];
        let view = view(&library.world.catalog, &items);
        let shown = view.proxy(pending.id).unwrap();
        assert_eq!(view.status_of_proxy(shown) == Status::Ready, is_ready);
        assert_eq!(view.file_of_proxy(shown).is_some(), is_ready);
        assert_eq!(plan(&view), []);
    }
}

#[test]
fn a_proxy_whose_lut_has_changed_during_the_outage_is_published_and_marked() {
    let mut library = Library::of(World::at_level(FormatLevel::NEWEST));
    library.put(rule(1, &[], "h264", true));
    let (file, proxy) = outage(&library);
    let set = Command::SetColourTransform(SetColourTransform {
        of: TransformScope::Project(ProjectId::LIBRARY),
        colour_transform: Some(ColourTransform::Curve("logc3".to_owned())),
    });
    library.apply(set).unwrap();

    sync(&mut library, &Item::File(file), &proxy);
    library.world.lead_files(at_ms(0));

    assert_eq!(library.proxies(1)[0].rendering, Some(proxy.generation));
    let changes = library.world.catalog.changes_of(proxy.generation);
    assert_eq!(changes, [Change::Lut]);
}

#[test]
fn a_node_renders_only_the_uploads_that_it_received() {
    let library = library();
    let file = Item::File(upload(&library.world.catalog));
    let view = view(&library.world.catalog, &[file]);
    assert_eq!(view.offline_proxy_candidates(NodeId(2)), []);
}

#[test]
fn a_proxy_enters_the_catalogue_once_without_another_render() {
    let mut library = library();
    let (file, proxy) = outage(&library);
    let file = Item::File(file);

    assert_eq!(sync(&mut library, &file, &proxy), Reply::Done);
    assert_eq!(sync(&mut library, &file, &proxy), Reply::Already);
    assert_eq!(sync(&mut library, &item(&proxy), &proxy), Reply::Already);
    assert_eq!(library.settle(), 0);
    assert_eq!(ids(&library), [proxy.id]);
    assert_eq!(library.waiting(), []);
    assert!(library.world.catalog.has_imported(&item(&proxy)));
}

#[test]
fn a_proxy_replaces_the_one_that_the_cluster_had_only_queued() {
    let mut library = library();
    library.shoot(1, "Sony FX6");
    library.settle();
    let proxy = render(&library.world.catalog);

    sync(&mut library, &item(&proxy), &proxy);
    assert_eq!(library.settle(), 0);
    assert_eq!(ids(&library), [proxy.id]);
    assert_eq!(library.waiting(), []);
}

#[test]
fn a_proxy_that_the_cluster_has_finished_meanwhile_stays_the_only_one() {
    let mut library = library();
    library.shoot(1, "Sony FX6");
    library.settle();
    let proxy = render(&library.world.catalog);
    library.render();
    let finished = ids(&library);

    sync(&mut library, &item(&proxy), &proxy);
    assert_eq!(ids(&library), finished);
    assert!(library.world.catalog.has_imported(&item(&proxy)));
}

#[test]
fn a_rule_that_changed_in_the_outage_renders_its_new_preset() {
    let mut library = library();
    let (file, proxy) = outage(&library);
    library.put(rule(1, &[], "dnxhr-lb", true));

    sync(&mut library, &Item::File(file), &proxy);
    assert_eq!(library.settle(), 1);
    let mut presets = library.presets(1);
    presets.sort_unstable();
    assert_eq!(presets, ["dnxhr-lb", "prores-proxy"]);
    assert_eq!(library.waiting().len(), 1);
}

#[test]
fn the_proxy_of_a_held_upload_goes_to_the_trash_and_comes_back_with_it() {
    let mut library = library();
    let (mut file, proxy) = outage(&library);
    // The project was removed during the outage.
    file.by = Some(Actor {
        who: Principal::Account(blob(2)),
        project: project(7),
    });

    sync(&mut library, &Item::File(file), &proxy);
    assert!(library.world.catalog.is_held_upload(proxy.video));
    assert_eq!(library.world.catalog.proxies().count(), 0);

    let video = proxy.video;
    let restore = Command::Trash(TrashCommand::Restore { video });
    library.apply(restore).unwrap();
    assert_eq!(library.settle(), 0);
    assert_eq!(ids(&library), [proxy.id]);
    assert_eq!(library.waiting(), []);
}

#[test]
fn an_upload_that_syncs_without_its_proxy_expects_one_until_it_is_rendered() {
    let mut library = library();
    let (file, proxy) = outage(&library);
    let expects = |library: &Library| library.world.catalog.expects_first_proxy(proxy.video);

    for command in Item::File(file).commands(NODE, true, true) {
        library.apply(command).unwrap();
    }
    assert!(expects(&library));
    library.settle();
    assert!(expects(&library));
    library.render();
    assert!(!expects(&library));
}
