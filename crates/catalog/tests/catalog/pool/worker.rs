//! Tests how pool workers join and leave.

use catalog::cluster::membership::{self, AddCopy, AdmitNode, ClusterCommand, CreateToken};
use catalog::cluster::node::{Node, Role};
use catalog::cluster::pool::{ChangePool, Departure, POOL_WORKERS_MAX, PoolCommand};
use catalog::command::AssignJob;
use catalog::library::trash::TrashCommand;
use catalog::render::job::State;
use catalog::{Command, Reply, invariant};
use protocol::format_level::FormatLevels;
use protocol::id::NodeId;
use protocol::time::Span;
use testkit::world::{at_ms, blob, bytes_of, node, video_id};

use super::{
    Farm, LEARNER, LEASE, POOL, TOKEN, VOTER, admit, admitted, announce, create_token, pool,
    remove, request, revoke, unchanged,
};

#[test]
fn clones_of_one_machine_are_separate_workers() {
    let mut farm = Farm::new();
    let (first, second) = (farm.admit(1), farm.admit(2));
    assert_eq!(farm.admit(1), first, "a repeated request");
    assert_eq!(first.0, u64::try_from(farm.now.as_millis()).unwrap());
    assert_eq!(second.0, first.0 + 1);
    assert!(!farm.catalog.was_removed_from_pool(NodeId(second.0 + 1)));
    // The last five hexadecimal digits of this id are those of the first.
    farm.now = farm.now + Span::from_millis(1 << 20);
    let third = farm.admit(3);
    let name = |id| farm.catalog.node(id).unwrap().name.clone();
    assert_eq!(name(first), format!("blade-{:05x}", first.0 % (1 << 20)));
    assert_eq!(name(third), format!("blade-{:06x}", third.0 % (1 << 24)));
}

#[test]
fn a_worker_announces_only_its_capabilities() {
    let mut farm = Farm::new();
    let id = farm.admit(1);
    let before = Node::clone(farm.catalog.node(id).unwrap());
    let claimed = Node {
        id,
        address: "10.0.0.9:7443".to_owned(),
        ..node(1)
    };
    farm.must(announce(claimed.clone()));
    let expected = Node {
        version: claimed.version.clone(),
        slots: claimed.slots,
        cpu_cores: claimed.cpu_cores,
        encoders: claimed.encoders.clone(),
        sandbox: claimed.sandbox.clone(),
        ..before
    };
    assert_eq!(**farm.catalog.node(id).unwrap(), expected);

    farm.must(Command::Cluster(ClusterCommand::RemoveNode { node: id }));
    let late = farm.request(request(id, 0, announce(claimed))).unwrap_err();
    assert!(late.to_string().contains("no longer in its pool"));
    assert_eq!(invariant::check(&farm.catalog), []);
}

#[test]
fn pool_workers_take_no_room_id_or_name_from_permanent_nodes() {
    let mut farm = Farm::new();
    for key in 0..POOL_WORKERS_MAX as u64 {
        admitted(farm.request(request(VOTER, key, admit(TOKEN, key))));
    }
    assert!(
        farm.refusal(admit(TOKEN, 5000))
            .contains("workers in all pools")
    );
    assert_eq!(membership::differences(&farm.catalog, &[]).len(), 2);
    farm.must(Command::Cluster(ClusterCommand::CreateToken(CreateToken {
        token: blob(1),
        role: Role::Voter,
        expires_at: at_ms(1000),
    })));
    let join = Command::Cluster(ClusterCommand::AdmitNode(AdmitNode {
        token: blob(1),
        key: blob(2),
        name: farm.catalog.members().last().unwrap().name.clone(),
        site: String::new(),
        address: String::new(),
        levels: FormatLevels::OWN,
    }));
    assert_eq!(admitted(farm.apply(join)), NodeId(3));
}

#[test]
fn a_change_of_the_pool_moves_its_workers_and_limits_new_ones() {
    let mut farm = Farm::new();
    let worker = farm.admit(1);
    let receivers = |farm: &Farm| -> Vec<NodeId> {
        let found = farm.catalog.result_receivers(worker);
        found.iter().map(|node| node.id).collect()
    };
    assert_eq!(receivers(&farm), [LEARNER, VOTER]);
    farm.must(pool(PoolCommand::ChangePool(ChangePool {
        site: Some("office".to_owned()),
        workers_max: Some(1),
        ..unchanged(POOL)
    })));
    assert_eq!(receivers(&farm), [VOTER, LEARNER]);
    assert!(farm.refusal(admit(TOKEN, 2)).contains("limit is 1"));
}

#[test]
fn revoking_a_token_removes_only_its_workers() {
    let mut farm = Farm::new();
    farm.must(create_token(POOL, 2, None));
    let (revoked, kept) = (farm.admit(1), admitted(farm.apply(admit(2, 2))));
    let job = farm.piece(1, 1);
    farm.must(farm.assign(job, revoked));
    farm.must(revoke(TOKEN));
    let left = farm.catalog.pool_workers().map(|worker| worker.node);
    assert_eq!(left.collect::<Vec<_>>(), [kept]);
    assert_eq!(farm.job(job).state, State::Waiting);
    assert!(farm.refusal(admit(TOKEN, 1)).contains("revoked"));
}

#[test]
fn the_jobs_of_a_removed_worker_are_due_at_once() {
    for (why, lost_attempts) in [(Departure::Left, 0), (Departure::Lost, 5)] {
        let mut farm = Farm::new();
        let job = farm.piece(1, 1);
        for key in 0..5 {
            let worker = farm.admit(key);
            farm.must(farm.assign(job, worker));
            farm.must(remove(worker, why));
            assert_eq!(farm.job(job).not_before, farm.now);
            assert_eq!(farm.apply(remove(worker, why)), Ok(Reply::Already));
        }
        assert_eq!(farm.job(job).lost_attempts, lost_attempts);
    }
}

#[test]
fn a_job_that_kills_every_worker_is_given_up() {
    let mut farm = Farm::new();
    let job = farm.piece(1, 1);
    for key in 0..=farm.catalog.settings().max_lost_attempts {
        let worker = farm.admit(key.into());
        farm.must(farm.assign(job, worker));
        farm.must(remove(worker, Departure::Lost));
    }
    assert_eq!(farm.job(job).state, State::Failed);
}

#[test]
fn only_an_expired_lease_counts_as_a_lost_attempt() {
    let mut farm = Farm::new();
    let job = farm.piece(1, 1);
    for _ in 0..5 {
        farm.must(farm.assign(job, VOTER));
        farm.must(farm.release(job, Some(VOTER)));
    }
    assert_eq!(farm.job(job).lost_attempts, 0);
    farm.must(farm.assign(job, VOTER));
    farm.now = farm.now + LEASE;
    farm.must(farm.release(job, None));
    assert_eq!(farm.job(job).lost_attempts, 1);
}

#[test]
fn a_worker_cannot_extend_its_lease_beyond_the_setting() {
    let mut farm = Farm::new();
    let (job, worker) = (farm.piece(1, 1), farm.admit(1));
    farm.must(farm.assign(job, worker));
    farm.now = at_ms(3000);
    farm.must(farm.renew(job, worker, Span::from_secs(86_400)));
    let State::Running { lease_until, .. } = farm.job(job).state else {
        panic!("it is running");
    };
    assert_eq!(lease_until, at_ms(18_000));
}

#[test]
fn a_worker_holds_neither_results_nor_originals() {
    let mut farm = Farm::new();
    let (job, worker) = (farm.piece(1, 1), farm.admit(1));
    farm.must(farm.assign(job, worker));
    assert!(
        farm.refusal(farm.finish(job, worker))
            .contains("voter or learner")
    );
    assert!(
        farm.refusal(farm.accept(job, worker, worker))
            .contains("voter or learner")
    );
    let copy = ClusterCommand::AddCopy(AddCopy {
        video: video_id(1),
        blob: blob(1),
        node: worker,
    });
    assert!(
        farm.refusal(Command::Cluster(copy))
            .contains("only renders")
    );

    farm.must(farm.accept(job, worker, LEARNER));
    farm.must(remove(worker, Departure::Left));
    assert_eq!(
        farm.apply(farm.accept(job, worker, LEARNER)),
        Ok(Reply::Already)
    );
    assert!(
        farm.refusal(farm.accept(job, worker, VOTER))
            .contains("stale")
    );
    assert_eq!(farm.holder(job), Some(LEARNER));
}

#[test]
fn a_video_from_the_trash_has_no_job_on_a_removed_worker() {
    let mut farm = Farm::new();
    let (job, worker, video) = (farm.piece(1, 1), farm.admit(1), video_id(1));
    farm.must(farm.assign(job, worker));
    farm.must(Command::Trash(TrashCommand::Put { video }));
    farm.must(remove(worker, Departure::Left));
    farm.must(Command::Trash(TrashCommand::Restore { video }));
    assert_eq!(farm.job(job).state, State::Waiting);
}

#[test]
fn a_restore_keeps_pools_without_their_workers_and_tokens() {
    let mut farm = Farm::new();
    let (job, worker) = (farm.piece(1, 1), farm.admit(1));
    farm.must(farm.assign(job, VOTER));
    farm.must(farm.duplicate(job, worker));
    let restored = farm.catalog.for_new_cluster();
    assert_eq!(invariant::check(&restored), []);
    assert_eq!(
        restored.nodes().count() + restored.pool_workers().count(),
        0
    );
    assert!(restored.pool(POOL).unwrap().tokens.is_empty());
    assert_eq!(restored.job(job).unwrap().state, State::Waiting);
}

#[test]
fn ten_thousand_workers_do_not_grow_the_snapshot() {
    let mut farm = Farm::new();
    // With two jobs, every counter keeps the length of its encoding after the first thousand
    // workers.
    let jobs = [farm.piece(1, 1), farm.piece(2, 1)];
    let mut sizes = Vec::new();
    for (key, job) in (1..=10_000_u64).zip(jobs.into_iter().cycle()) {
        let mut by_leader = |command| {
            let stamp = farm.stamp();
            farm.catalog.apply(stamp, command).reply
        };
        let worker = admitted(by_leader(admit(TOKEN, key)));
        by_leader(Command::AssignJob(AssignJob::new(
            job,
            worker,
            at_ms(15_000),
        )))
        .unwrap();
        let renew = farm.renew(job, worker, LEASE);
        farm.request(request(worker, 0, renew.clone())).unwrap();
        farm.request(request(worker, 1, remove(worker, Departure::Left)))
            .unwrap();
        farm.request(request(worker, 2, renew)).unwrap_err();
        if key == 1000 || key == 10_000 {
            sizes.push(bytes_of(&farm.catalog).len());
        }
    }
    assert_eq!(sizes[0], sizes[1]);
    assert_eq!(farm.job(jobs[0]).epoch, 5000);
    assert_eq!(invariant::check(&farm.catalog), []);
}
