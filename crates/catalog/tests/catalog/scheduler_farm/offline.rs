//! Tests that the units of an offline render aren't given up while their site reconnects.

use std::collections::BTreeMap;

use catalog::cluster::membership::{AddCopy, ClusterCommand};
use catalog::command::UnitTotals;
use catalog::render::scheduler::{Decision, View, plan};
use catalog::upload::offline::{File, Item};
use catalog::{Catalog, Command};
use protocol::format_level::FormatLevel;
use protocol::id::{GenerationId, NodeId};
use protocol::job::Unit;
use testkit::cluster::status_report;
use testkit::commands;
use testkit::world::{World, at_ms, blob, node, offline_file, probe, video_id};

#[test]
fn adopted_units_are_lost_only_after_a_grace_period_and_if_they_can_be_rendered_again() {
    let mut world = World::at_level(FormatLevel::NEWEST);
    let (video, generation) = (video_id(1), GenerationId::derived(at_ms(0), 1, 0));
    let render = world
        .catalog
        .plan_offline(video, generation, &probe(1920, 1080, 100, true));
    let mut render = render.expect("a valid probe");
    let totals = UnitTotals {
        objects: 3,
        size_bytes: 1000,
        frames: 0,
        bad_frames: 0,
        ..Default::default()
    };
    render.finished.insert(Unit::Stills, totals);
    let item = Item::File(File {
        video,
        filename: "a.mov".to_owned(),
        size_bytes: 1,
        render: Some(render),
        ..offline_file(1)
    });
    let nodes = [1, 2].map(|id| commands::announce(node(id)));
    for command in nodes
        .into_iter()
        .chain(item.commands(NodeId(1), true, true))
    {
        world.apply(at_ms(0), command).reply.expect("accepted");
    }
    // Only node 2 reports.
    let is_lost = |catalog: &Catalog, ms| {
        let now = at_ms(ms);
        let reports = BTreeMap::from([(NodeId(2), status_report(NodeId(2), now))]);
        let decisions = plan(&View::of(catalog, &reports, now), now);
        decisions
            .iter()
            .any(|decision| matches!(decision, Decision::LoseUnit { .. }))
    };
    assert!(!is_lost(&world.catalog, 3_600_000));
    let copy = Command::Cluster(ClusterCommand::AddCopy(AddCopy {
        video,
        blob: blob(1),
        node: NodeId(2),
    }));
    world.apply(at_ms(0), copy).reply.expect("accepted");
    assert!(!is_lost(&world.catalog, 59_000));
    assert!(is_lost(&world.catalog, 60_000));
}
