//! Tests of key reports and rotations, with nodes that follow `next_ca_step`.

use super::*;
use crate::cluster::membership::{ClusterCommand, CreateToken};
use crate::cluster::pool::{ChangePool, PoolCommand};
use crate::{Command, Stamp};
use protocol::format_level::FormatLevel;

struct Cluster {
    catalog: Catalog,
    /// The nodes that have the key of the CA that issued their certificate.
    with_key: BTreeSet<u64>,
    created: u32,
}

fn key_of(node: u64) -> BlobHash {
    BlobHash::of(&node.to_be_bytes())
}

impl Cluster {
    /// Voters 1 to 3, of which only the first has the key, learner 4 and worker 5.
    fn new(level: FormatLevel) -> Self {
        let mut catalog = Catalog::at_level(level);
        let others = [Role::Learner, Role::Worker];
        for (role, id) in [Role::Voter; 3].into_iter().chain(others).zip(1..) {
            catalog.load_node(Node::admitted(NodeId(id), role, Timestamp::default()));
        }
        Self {
            catalog,
            with_key: [1].into(),
            created: 0,
        }
    }

    fn apply(&mut self, command: Command) -> Reply {
        let stamp = Stamp::new(1, Timestamp::from_millis(1));
        let reply = self.catalog.apply(stamp, command).reply.unwrap();
        // A restart from a snapshot loses nothing.
        let restarted = Catalog::from_records(self.catalog.records());
        assert_eq!(restarted.ca(), self.catalog.ca());
        reply
    }

    fn propose(&mut self, command: CaCommand) -> Reply {
        self.apply(Command::Cluster(ClusterCommand::Ca(command)))
    }

    /// Lets the `online` nodes take their steps, for more rounds than a rotation needs.
    fn run(&mut self, online: &[u64]) {
        for id in online.repeat(20) {
            let (node, holds) = (NodeId(id), self.with_key.contains(&id));
            let command = match self.catalog.next_ca_step(node, holds) {
                None => continue,
                Some(Step::FetchKey) => {
                    if online.iter().any(|other| self.with_key.contains(other)) {
                        self.with_key.insert(id);
                    }
                    continue;
                }
                Some(Step::Report) => {
                    let report = ClusterCommand::HoldsCaKey(HoldsCaKey { node, holds });
                    self.apply(Command::Cluster(report));
                    continue;
                }
                Some(Step::RecordKey) => CaCommand::RecordKey {
                    node,
                    key: key_of(id),
                },
                Some(Step::Create) => {
                    self.created += 1;
                    let ca = NewCa {
                        certificate_pem: self.created.to_string(),
                        cross_signed_pem: String::new(),
                    };
                    CaCommand::Create { node, ca }
                }
                Some(Step::Confirm(stage)) => {
                    if stage == Stage::Reissue && id <= 3 {
                        self.with_key.insert(id);
                    }
                    CaCommand::Confirm(self.confirmation(id, stage))
                }
                Some(Step::Advance) => CaCommand::Advance,
            };
            assert_eq!(self.propose(command), Reply::Done);
        }
    }

    fn confirmation(&self, id: u64, stage: Stage) -> Confirm {
        Confirm {
            node: NodeId(id),
            stage,
            ca: self.catalog.ca.newest.as_ref().unwrap().id(),
            has_key: id <= 3,
        }
    }

    fn holders(&self) -> Vec<u64> {
        let holders = self.catalog.ca_key_holders();
        holders.into_iter().map(|node| node.0).collect()
    }

    fn progress(&self) -> (Stage, Vec<u64>) {
        let nodes = self.catalog.nodes_delaying_rotation();
        let ids = nodes.iter().map(|node| node.id.0);
        (self.catalog.ca.stage, ids.collect())
    }

    fn remove(&mut self, id: u64) {
        let remove = ClusterCommand::RemoveLostNode(NodeId(id));
        self.apply(Command::Cluster(remove));
    }
}

const ALL: [u64; 5] = [1, 2, 3, 4, 5];

#[test]
fn promoted_voters_fetch_the_key_and_report_it() {
    let mut cluster = Cluster::new(FormatLevel::NEWEST);
    assert_eq!(cluster.holders(), [1]);
    cluster.run(&ALL);
    assert_eq!(cluster.with_key, BTreeSet::from([1, 2, 3]));
    assert_eq!(cluster.holders(), [1, 2, 3]);
}

#[test]
fn only_a_member_with_its_recorded_key_is_served_and_only_a_voter_gets_the_ca_key() {
    let mut cluster = Cluster::new(FormatLevel::FOURTH);
    cluster.run(&[1, 2, 3, 4]);
    let (node, key) = (NodeId(2), key_of(9));
    let replaced = cluster.propose(CaCommand::RecordKey { node, key });
    assert_eq!(replaced, Reply::Already);
    cluster.remove(1);
    cluster.propose(CaCommand::Rotate);
    cluster.run(&[2]);
    let served = |node, key| {
        [false, true].map(|needs_key| {
            cluster
                .catalog
                .can_request_from_ca(NodeId(node), &key_of(key), needs_key)
        })
    };
    assert_eq!(served(2, 2), [true, true]);
    assert_eq!(served(4, 4), [true, false], "a learner");
    assert_eq!(served(1, 1), [false, false], "a removed voter");
    assert_eq!(served(2, 9), [false, false], "a forged certificate");
    assert_eq!(served(5, 5), [false, false], "no recorded key");
}

#[test]
fn only_the_only_voter_can_replace_its_key() {
    for (level, expected) in [
        (FormatLevel::FOURTH, Reply::Already),
        (FormatLevel::NEWEST, Reply::Done),
    ] {
        let mut cluster = Cluster::new(level);
        cluster.run(&ALL);
        let replace = |node| CaCommand::RecordKey {
            node: NodeId(node),
            key: key_of(9),
        };
        assert_eq!(cluster.propose(replace(1)), Reply::Already, "one of three");

        cluster.remove(2);
        cluster.remove(3);
        assert_eq!(cluster.propose(replace(4)), Reply::Already, "a learner");
        assert_eq!(cluster.propose(replace(1)), expected);
        assert!(!cluster.catalog.has_outdated_key(NodeId(1), &key_of(9)));
    }
}

#[test]
fn a_rotation_waits_for_offline_nodes_and_starts_again_without_a_removed_voter() {
    let mut cluster = Cluster::new(FormatLevel::FOURTH);
    cluster.run(&ALL);
    assert_eq!(cluster.propose(CaCommand::Rotate), Reply::Done);
    cluster.run(&[1, 2, 4]);
    assert_eq!(cluster.progress(), (Stage::Trust, vec![3, 5]));
    assert_eq!(cluster.propose(CaCommand::Rotate), Reply::Already);
    assert_eq!(cluster.propose(CaCommand::Advance), Reply::Already);

    let late = cluster.confirmation(5, Stage::Trust);
    cluster.remove(3);
    cluster.run(&[1, 2, 4]);
    assert_eq!(cluster.propose(CaCommand::Confirm(late)), Reply::Already);
    assert_eq!(cluster.progress(), (Stage::Trust, vec![5]));

    cluster.remove(5);
    cluster.run(&[1, 2, 4]);
    assert_eq!(cluster.progress(), (Stage::Idle, vec![]));
    assert_eq!((cluster.created, cluster.holders()), (2, vec![1, 2]));
    let restored = cluster.catalog.for_new_cluster();
    assert_eq!(*restored.ca(), CaState::default());
}

#[test]
fn a_rotation_replaces_a_lost_key() {
    let mut cluster = Cluster::new(FormatLevel::FOURTH);
    cluster.propose(CaCommand::Rotate);
    cluster.run(&ALL[1..]);
    assert_eq!(cluster.progress(), (Stage::Create, vec![1]));
    cluster.remove(1);
    assert!(cluster.holders().is_empty());
    cluster.run(&ALL[1..]);
    assert_eq!(cluster.progress(), (Stage::Idle, vec![]));
    assert_eq!(cluster.holders(), [2, 3]);
}

#[test]
fn join_tokens_are_revoked_and_old_pool_tokens_are_waited_for() {
    let pool_token = |number| {
        Command::Pool(PoolCommand::CreateToken {
            pool: ChangePool {
                name: "night".to_owned(),
                site: None,
                projects: None,
                workers_max: None,
                speech_demand: None,
            },
            token: key_of(number),
            expires_at: None,
        })
    };
    let mut cluster = Cluster::new(FormatLevel::FOURTH);
    cluster.apply(pool_token(1));
    cluster.apply(Command::Cluster(ClusterCommand::CreateToken(CreateToken {
        token: key_of(3),
        role: Role::Voter,
        expires_at: Timestamp::from_millis(1000),
    })));
    cluster.propose(CaCommand::Rotate);
    cluster.run(&ALL);
    cluster.apply(pool_token(2));
    assert_eq!(cluster.progress(), (Stage::ReplaceTokens, vec![]));
    assert_eq!(cluster.catalog.tokens().count(), 0);
    let old = cluster.catalog.tokens_delaying_rotation();
    assert_eq!(old, [("night", key_of(1))]);

    let (pool, token) = ("night".to_owned(), key_of(1));
    cluster.apply(Command::Pool(PoolCommand::RevokeToken { pool, token }));
    cluster.run(&ALL);
    assert_eq!(cluster.progress(), (Stage::Idle, vec![]));
    assert!(cluster.catalog.ca.rotated_at.is_some());
}

#[test]
fn the_first_proposal_of_each_https_revision_wins() {
    let mut cluster = Cluster::new(FormatLevel::NEWEST);
    for (revision, proposed, stored) in [(1, "a", "a"), (1, "b", "a"), (3, "c", "a"), (2, "d", "d")]
    {
        cluster.propose(CaCommand::SetHttps(HttpsCa {
            revision,
            certificate_pem: proposed.to_owned(),
            ..Default::default()
        }));
        let current = cluster.catalog.ca().https.as_ref().unwrap();
        assert_eq!(current.certificate_pem, stored);
    }
}
