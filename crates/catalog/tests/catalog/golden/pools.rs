//! Samples for worker pools, duplicate attempts and node instances.

use catalog::Command;
use catalog::access::users::{ChangeProject, UserCommand};
use catalog::cluster::membership::ClusterCommand;
use catalog::cluster::node::{Instance, Node};
use catalog::cluster::pool::{
    AcceptResult, AdmitWorker, ChangePool, Departure, Pool, PoolCommand, PoolRecord, PoolToken,
    PoolWorker,
};
use catalog::command::{DuplicateJob, ReleaseJob};
use catalog::placement::{MarkDamaged, RetireCopy, SiteRulesChange};
use catalog::render::job::{Duplicate, Job};
use catalog::snapshot::Record;
use protocol::format_level::{FormatLevel, FormatLevels};
use protocol::id::NodeId;
use protocol::job::Progress;
use testkit::world::{at_ms, blob, node};

use super::{job_id, project_id, totals};

const WORKER: NodeId = NodeId(1_700_000_000_000);

pub(super) const fn name_of(command: &PoolCommand) -> &'static str {
    match command {
        PoolCommand::CreateToken { .. } => "pool_create_token",
        PoolCommand::RevokeToken { .. } => "pool_revoke_token",
        PoolCommand::ChangePool(_) => "pool_change",
        PoolCommand::RemovePool { .. } => "pool_remove",
        PoolCommand::AdmitWorker(_) => "pool_admit_worker",
        PoolCommand::RemoveWorker { .. } => "pool_remove_worker",
        PoolCommand::AcceptResult(_) => "pool_accept_result",
    }
}

pub(super) fn commands() -> impl Iterator<Item = Command> {
    let (pool, token) = ("night".to_owned(), blob(1));
    let change = ChangePool {
        name: pool.clone(),
        site: Some("farm".to_owned()),
        projects: Some([project_id()].into()),
        workers_max: Some(300),
        speech_demand: None,
    };
    let of_pools = [
        PoolCommand::CreateToken {
            pool: change.clone(),
            token,
            expires_at: Some(at_ms(1)),
        },
        PoolCommand::RevokeToken {
            pool: pool.clone(),
            token,
        },
        PoolCommand::ChangePool(change),
        PoolCommand::RemovePool { pool },
        PoolCommand::AdmitWorker(AdmitWorker {
            token,
            key: blob(2),
            host: "blade-17".to_owned(),
            levels: FormatLevels {
                oldest: FormatLevel::FIRST,
                newest: FormatLevel::THIRD,
            },
        }),
        PoolCommand::RemoveWorker {
            node: WORKER,
            why: Departure::Lost,
        },
        PoolCommand::AcceptResult(AcceptResult {
            job: job_id(),
            epoch: 4,
            worker: WORKER,
            holder: NodeId(2),
            totals: totals(),
        }),
    ];
    let duplicate = DuplicateJob {
        job: job_id(),
        epoch: 4,
        node: WORKER,
        lease_until: at_ms(15_000),
        placement: None,
    };
    let of_pools = of_pools.into_iter().map(Command::Pool);
    of_pools.chain([
        Command::DuplicateJob(duplicate),
        Command::ClipMetadata(catalog::upload::span::SetClipMetadata {
            file: testkit::world::video_id(3),
            metadata: protocol::upload::span::ClipMetadata {
                clip: Some(1),
                links: vec![(1, 2)],
                audio_files: 4,
            },
        }),
        Command::Cluster(ClusterCommand::RevokeToken(token)),
        Command::Cluster(ClusterCommand::RemoveLostNode(NodeId(2))),
        Command::Cluster(ClusterCommand::MarkDamaged(MarkDamaged {
            node: NodeId(2),
            blobs: vec![blob(1)],
        })),
        Command::Cluster(ClusterCommand::RetireCopy(RetireCopy {
            video: testkit::world::video_id(1),
            blob: blob(1),
            node: NodeId(2),
            keepers: [NodeId(1), NodeId(3)].into(),
        })),
    ])
}

/// Older commands with the fields that pools added to them.
pub(super) fn extended_commands() -> [(&'static str, Command); 4] {
    let sites = UserCommand::ChangeProject(ChangeProject {
        project: project_id(),
        sites: SiteRulesChange {
            originals: Some(["berlin".to_owned()].into()),
            excluded: Some(["oslo".to_owned()].into()),
            renditions: None,
        },
        ..ChangeProject::default()
    });
    let release = ReleaseJob {
        job: job_id(),
        epoch: 4,
        reason: "the node was shut down".to_owned(),
        node: Some(WORKER),
        ..Default::default()
    };
    let speech = PoolCommand::ChangePool(ChangePool {
        name: "night".to_owned(),
        site: None,
        projects: None,
        workers_max: None,
        speech_demand: Some(true),
    });
    let allow = UserCommand::ChangeProject(ChangeProject {
        project: project_id(),
        pools: Some(["night".to_owned()].into()),
        ..ChangeProject::default()
    });
    [
        ("command_release_attempt", Command::ReleaseJob(release)),
        ("command_site_rules", Command::Users(sites)),
        ("command_allow_pool", Command::Users(allow)),
        ("command_pool_speech_demand", Command::Pool(speech)),
    ]
}

pub(super) fn records() -> [(&'static str, Record); 7] {
    let token = PoolToken {
        created_at: at_ms(0),
        expires_at: Some(at_ms(1)),
        ..Default::default()
    };
    let with_addresses = PoolToken {
        addresses: vec!["10.0.0.1:7443".to_owned()],
        ..token.clone()
    };
    let pool = Pool {
        name: "night".to_owned(),
        site: "farm".to_owned(),
        projects: Some([project_id()].into()),
        workers_max: Some(300),
        created_at: at_ms(0),
        tokens: [(blob(1), token)].into(),
        ..Default::default()
    };
    let with_addresses = PoolRecord::Pool(Pool {
        tokens: [(blob(1), with_addresses)].into(),
        ..pool.clone()
    });
    let with_speech = PoolRecord::Pool(Pool {
        speech_demand: true,
        ..pool.clone()
    });
    let worker = PoolWorker {
        node: WORKER,
        pool: pool.name.clone(),
        token: blob(1),
        key: blob(2),
        joined_at: at_ms(0),
        ..Default::default()
    };
    let Some((_, Record::Job(running))) = super::records()
        .into_iter()
        .find(|(name, _)| *name == "job_running")
    else {
        panic!("there is a sample of a running job");
    };
    let duplicate = Some(Duplicate {
        node: WORKER,
        lease_until: at_ms(20_000),
        started_at: at_ms(5000),
        progress: Progress { done: 2, total: 3 },
        placement: None,
    });
    let instance = Some(Instance {
        started_at: at_ms(0),
        nonce: 0x1234_5678_9abc_def0,
    });
    [
        ("pool", Record::Pool(PoolRecord::Pool(pool))),
        ("pool_token_addresses", Record::Pool(with_addresses)),
        ("pool_speech_demand", Record::Pool(with_speech)),
        ("pool_worker", Record::Pool(PoolRecord::Worker(worker))),
        (
            "last_pool_worker",
            Record::Pool(PoolRecord::LastWorker(WORKER)),
        ),
        (
            "job_duplicated",
            Record::Job(Job {
                duplicate,
                ..running
            }),
        ),
        (
            "node_instance",
            Record::Node(Node {
                instance,
                ..node(1)
            }),
        ),
    ]
}
