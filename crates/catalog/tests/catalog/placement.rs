//! Tests site rules, the safety of originals, the removal of copies and nodes, and repair.

use std::collections::BTreeSet;

use catalog::access::users::{ChangeProject, CreateProject, UserCommand};
use catalog::cluster::ca::HoldsCaKey;
use catalog::cluster::membership::{AddCopy, ClusterCommand, DrainNode};
use catalog::cluster::node::Node;
use catalog::library::query::VideoQuery;
use catalog::library::video::Status;
use catalog::placement::{MarkDamaged, RetireCopy, SafetyFilter, SiteRulesChange};
use catalog::render::job::Phase;
use catalog::upload::card::{AddFile, CardCommand};
use catalog::{Catalog, Command, Rejection, Reply};
use protocol::format_level::FormatLevel;
use protocol::id::{NodeId, ProjectId};
use protocol::safety::{CopyShortfall, NodeRemoval, OriginalSafety, SafetyState};
use testkit::world::{World, add, at_ms, blob, card_id, complete, node, upload_id, video_id};
use testkit::{commands, samples};

use crate::users::{create, project};

const ONLY_ONE: Option<CopyShortfall> = Some(CopyShortfall {
    copies: 1,
    configured_copies: 2,
});

/// Nodes 1 and 2 in berlin and node 3 in lyon. Video 1 is on node 1.
struct Studio(World);

impl Studio {
    fn new() -> Self {
        Self::at(FormatLevel::THIRD)
    }

    fn at(level: FormatLevel) -> Self {
        let mut studio = Self(World::at_level(level));
        for (id, site) in [(1, "berlin"), (2, "berlin"), (3, "lyon")] {
            let node = Node {
                site: site.to_owned(),
                address: format!("node-{id}:7443"),
                ..node(id)
            };
            studio
                .apply(commands::announce(node))
                .expect("a valid node");
        }
        studio.users(create(0, true)).expect("a valid user");
        add(&mut studio.0, 1, "a.mov", 0);
        complete(&mut studio.0, 1);
        studio
    }

    fn apply(&mut self, command: Command) -> Result<Reply, Rejection> {
        let reply = self.0.apply(at_ms(0), command).reply;
        self.0.assert_invariants();
        let rebuilt = Catalog::from_records(self.0.catalog.records().collect::<Vec<_>>());
        assert!(rebuilt.holdings().eq(self.0.catalog.holdings()));
        reply
    }

    fn users(&mut self, command: UserCommand) -> Result<Reply, Rejection> {
        self.apply(Command::Users(command))
    }

    fn cluster(&mut self, command: ClusterCommand) -> Result<Reply, Rejection> {
        self.apply(Command::Cluster(command))
    }

    fn rules(&mut self, required: &[&str], excluded: &[&str]) -> Result<Reply, Rejection> {
        let set = |sites: &[&str]| sites.iter().copied().map(str::to_owned).collect();
        self.users(UserCommand::ChangeProject(ChangeProject {
            project: ProjectId::LIBRARY,
            sites: SiteRulesChange {
                originals: Some(set(required)),
                excluded: Some(set(excluded)),
                renditions: None,
            },
            ..ChangeProject::default()
        }))
    }

    fn copy(&mut self, node: u64) {
        let (video, blob, node) = (video_id(1), blob(1), NodeId(node));
        let add = ClusterCommand::AddCopy(AddCopy { video, blob, node });
        self.cluster(add).expect("a valid copy");
    }

    fn damage(&mut self, node: u64) {
        let (node, blobs) = (NodeId(node), vec![blob(1)]);
        let mark = ClusterCommand::MarkDamaged(MarkDamaged { node, blobs });
        self.cluster(mark).expect("a valid copy");
    }

    fn retire(&mut self, node: u64, keepers: &[u64]) -> bool {
        let retire = ClusterCommand::RetireCopy(RetireCopy {
            video: video_id(1),
            blob: blob(1),
            node: NodeId(node),
            keepers: keepers.iter().copied().map(NodeId).collect(),
        });
        self.cluster(retire).is_ok()
    }

    fn remove(&mut self, node: u64) -> Result<Reply, Rejection> {
        let node = NodeId(node);
        self.cluster(ClusterCommand::RemoveNode { node })
    }

    fn removal(&self, node: u64, online: &[u64]) -> NodeRemoval {
        let is_online = |node: NodeId| online.contains(&node.0);
        self.0.catalog.removal(NodeId(node), &is_online)
    }

    fn report_ca_key(&mut self, node: u64) {
        let (node, holds) = (NodeId(node), true);
        let report = ClusterCommand::HoldsCaKey(HoldsCaKey { node, holds });
        self.cluster(report).expect("a member");
    }

    fn lose_first_node(&mut self) {
        let node = NodeId(1);
        let refused = self.cluster(ClusterCommand::RemoveNode { node });
        assert!(refused.is_err_and(|why| why.to_string().contains("--lost")));
        let remove = ClusterCommand::RemoveLostNode(node);
        self.cluster(remove).expect("the node is lost");
    }

    /// Completes upload 2 with the content of video 1.
    fn finish_second_upload(&mut self) -> Reply {
        let (upload, blob, node) = (upload_id(2), blob(1), NodeId(2));
        let complete = commands::complete_upload(upload, blob, node);
        self.apply(complete).expect("the upload is open")
    }

    fn safety(&self, online: &[u64]) -> OriginalSafety {
        let catalog = &self.0.catalog;
        let video = catalog.original(video_id(1)).expect("the video exists");
        let is_online = |node: NodeId| online.contains(&node.0);
        catalog
            .safety(video, &is_online)
            .expect("the upload is complete")
    }

    fn listed(&self, state: SafetyState, online: &[u64]) -> u64 {
        let query = VideoQuery {
            original: Some(SafetyFilter {
                states: BTreeSet::from([state]),
                online: online.iter().copied().map(NodeId).collect(),
            }),
            ..VideoQuery::default()
        };
        self.0.catalog.page_of_videos(&query).total
    }
}

#[test]
fn site_rules_are_validated() {
    let mut studio = Studio::new();
    let mut refusal = |required: &[&str], excluded: &[&str]| {
        studio.rules(required, excluded).unwrap_err().to_string()
    };
    assert!(refusal(&["paris"], &[]).contains("no site \"paris\""));
    assert!(refusal(&["lyon"], &["lyon"]).contains("both required and excluded"));
    assert!(refusal(&[], &["berlin", "lyon"]).contains("no other allowed site"));
    assert_eq!(studio.rules(&["berlin"], &["lyon"]), Ok(Reply::Done));
    let catalog = &studio.0.catalog;
    assert!(!catalog.allows_original_at(ProjectId::LIBRARY, "lyon"));
}

#[test]
fn only_reachable_intact_copies_count() {
    let mut studio = Studio::new();
    assert_eq!(studio.safety(&[1]).state, SafetyState::AtRisk);
    assert_eq!(studio.safety(&[2, 3]).state, SafetyState::Unreachable);
    studio.copy(2);
    assert_eq!(studio.safety(&[1, 2]).state, SafetyState::Safe);
    assert_eq!(studio.listed(SafetyState::AtRisk, &[1, 2]), 0);
    assert_eq!(studio.listed(SafetyState::AtRisk, &[1]), 1);
    studio.rules(&["lyon"], &[]).unwrap();
    assert_eq!(studio.safety(&[1, 2, 3]).missing_sites, ["lyon"]);
    studio.damage(1);
    assert_eq!(studio.safety(&[1, 2, 3]).available_copies, 1);
    studio.damage(2);
    assert_eq!(studio.safety(&[1, 2, 3]).state, SafetyState::Lost);
    studio.copy(2);
    assert_eq!(studio.safety(&[1, 2, 3]).state, SafetyState::AtRisk);
}

#[test]
fn a_cluster_that_has_shrunk_below_its_copies_says_so() {
    let mut studio = Studio::new();
    let summary = |studio: &Studio| studio.0.catalog.safety_summary(|_| true, |_| true);
    assert_eq!(summary(&studio).shortfall, None);
    for node in [NodeId(2), NodeId(3)] {
        studio.cluster(ClusterCommand::RemoveNode { node }).unwrap();
    }
    let safety = studio.safety(&[1]);
    assert_eq!(
        (safety.state, safety.required_copies),
        (SafetyState::Safe, 1)
    );
    assert_eq!(safety.shortfall, ONLY_ONE);
    assert!(safety.detail.contains("only 1 copy"));
    let summary = summary(&studio);
    assert_eq!((summary.shortfall, summary.has_shrunk), (ONLY_ONE, true));
}

#[test]
fn a_drain_waits_for_the_required_copies_that_other_nodes_can_have() {
    let mut studio = Studio::at(FormatLevel::PREVIOUS);
    studio.report_ca_key(3);
    studio.copy(2);
    let waiting = studio.removal(2, &[1, 2, 3]);
    assert!(waiting.is_pending && !waiting.is_safe);
    assert_eq!(waiting.originals_to_copy, 1);
    studio.copy(3);
    assert!(studio.removal(2, &[1, 2, 3]).is_safe);
    assert!(studio.removal(2, &[2, 3]).is_pending, "a copy is offline");

    studio.remove(2).unwrap();
    let short = studio.removal(1, &[1, 3]);
    assert!(!short.is_pending && !short.is_safe);
    assert_eq!(short.shortfall, ONLY_ONE);
}

#[test]
fn the_last_node_of_a_required_site_finishes_draining_with_a_warning() {
    let mut studio = Studio::new();
    studio.copy(2);
    studio.copy(3);
    studio.rules(&["lyon"], &[]).unwrap();
    let removal = studio.removal(3, &[1, 2, 3]);
    assert!(!removal.is_pending && !removal.is_safe);
    assert!(removal.warnings[0].contains("site lyon"));
}

#[test]
fn the_last_holder_of_the_ca_key_can_only_be_removed_as_lost() {
    let mut studio = Studio::at(FormatLevel::PREVIOUS);
    studio.copy(2);
    studio.copy(3);
    let last = studio.removal(1, &[1, 2, 3]);
    assert!(last.has_only_ca_key && last.is_pending && !last.is_safe);
    assert!(studio.remove(1).unwrap_err().to_string().contains("CA key"));
    assert_eq!(studio.0.catalog.check_removal(NodeId(1), true), Ok(()));
    studio.report_ca_key(3);
    assert!(studio.removal(1, &[1, 2, 3]).is_safe);
    assert_eq!(studio.remove(1), Ok(Reply::Done));
}

#[test]
fn a_pool_token_is_outdated_once_the_voters_in_it_are_gone() {
    // Below format level 4, a token is only known to list the oldest node.
    for (level, last_listed) in [(FormatLevel::THIRD, 1), (FormatLevel::FOURTH, 3)] {
        let mut studio = Studio::at(level);
        let create = commands::create_pool_token("night", None, blob(9));
        studio.apply(Command::Pool(create)).unwrap();
        let new = Box::new(node(4));
        studio.apply(Command::AnnounceNode { node: new }).unwrap();
        studio.copy(4);
        if level == FormatLevel::FOURTH {
            studio.report_ca_key(4);
        }
        for id in 1..=last_listed {
            let affected = studio.removal(id, &[1, 2, 3, 4]).affected_pools;
            assert_eq!(affected == ["night"], id == last_listed);
            studio.remove(id).unwrap();
            let catalog = &studio.0.catalog;
            let problem =
                catalog.pool_token_problem(&catalog.pool("night").unwrap().tokens[&blob(9)]);
            assert_eq!(problem.is_some(), id == last_listed);
        }
    }
}

#[test]
fn the_trash_counts_but_is_not_in_the_list_of_videos() {
    let mut studio = Studio::new();
    let deletion = studio.0.catalog.deletion(video_id(1));
    studio.apply(deletion).unwrap();
    let at_risk = |studio: &Studio| studio.0.catalog.safety_summary(|_| true, |_| true).at_risk;
    assert_eq!(at_risk(&studio), 1);
    assert_eq!(studio.listed(SafetyState::AtRisk, &[1]), 0);
    studio.copy(3);
    assert_eq!(at_risk(&studio), 0);
}

#[test]
fn two_nodes_cannot_rely_on_each_other() {
    let mut studio = Studio::new();
    studio.copy(2);
    studio.copy(3);
    assert!(!studio.retire(1, &[2]), "one copy is too few");
    assert!(studio.retire(1, &[2, 3]));
    assert!(!studio.retire(2, &[1, 3]));
    studio.copy(1);
    studio.damage(3);
    assert!(!studio.retire(1, &[2, 3]));
}

#[test]
fn draining_does_not_lower_the_copies_that_must_remain() {
    let mut studio = Studio::new();
    studio.copy(2);
    for node in [NodeId(2), NodeId(3)] {
        let draining = true;
        let drain = ClusterCommand::DrainNode(DrainNode { node, draining });
        studio.cluster(drain).unwrap();
    }
    assert!(!studio.retire(2, &[1]));
}

#[test]
fn uploading_a_lost_original_repairs_its_video() {
    let mut studio = Studio::new();
    studio.lose_first_node();
    assert_eq!(studio.safety(&[2, 3]).state, SafetyState::Lost);
    assert_eq!(studio.0.catalog.count_of_jobs(Phase::Failed), 1);

    add(&mut studio.0, 2, "a.mov", 0);
    let location = samples::location(card_id(1), "a.mov");
    let video = Some(video_id(2));
    let file = Command::Card(CardCommand::File(AddFile { video, location }));
    studio.apply(file).unwrap();
    let video = video_id(1);
    assert_eq!(
        studio.finish_second_upload(),
        Reply::UploadCompleted { video }
    );
    assert_eq!(studio.finish_second_upload(), Reply::Already);
    let catalog = &studio.0.catalog;
    assert_eq!(catalog.videos().count(), 1);
    let repaired = catalog.video_of_upload(upload_id(2)).unwrap();
    assert_eq!((repaired.id, repaired.status), (video, Status::Probing));
    assert_eq!(repaired.copies, [NodeId(2)]);
    assert_eq!(
        catalog.files_of_card(card_id(1)).next().unwrap().1.id,
        video
    );
    assert_eq!(catalog.count_of_jobs(Phase::Waiting), 1);
}

#[test]
fn a_video_in_another_project_is_repaired_without_being_revealed() {
    let mut studio = Studio::new();
    let (to, name) = (project(1), "Other".to_owned());
    let create = UserCommand::CreateProject(CreateProject { project: to, name });
    studio.users(create).unwrap();
    let videos = vec![video_id(1)];
    let moved = catalog::access::users::MoveVideos {
        videos,
        to,
        into: None,
    };
    studio.users(UserCommand::MoveVideos(moved)).unwrap();
    studio.lose_first_node();
    add(&mut studio.0, 2, "a.mov", 0);
    let video = video_id(2);
    assert_eq!(
        studio.finish_second_upload(),
        Reply::UploadCompleted { video }
    );
    assert_eq!(studio.safety(&[2, 3]).available_copies, 1);
}
