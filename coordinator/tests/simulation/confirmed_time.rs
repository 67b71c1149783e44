//! Makes all clocks jump together, and checks that only confirmed time expires the trash.

use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::deletion::{DeletionCommand, Resume};
use catalog::library::trash::TrashCommand;
use catalog::{Catalog, Command};
use coordinator::raft::Handle;
use protocol::cluster::settings::Settings;
use protocol::id::{NodeId, VideoId};
use protocol::time::{Span, Timestamp};
use testkit::{commands, world};
use tokio::time::{Instant, sleep};

use super::cluster::Cluster;
use super::{leader_of, propose_with_retry, raise_level, stop_all};

/// Longer than a run, and shorter than every jump.
const TRASH_PERIOD: Span = Span::from_secs(30 * 60);
/// The catalogue's time follows the first two by itself. The last is too long for a shutdown.
const JUMP_HOURS: [i64; 4] = [1, 3 * 24, 10 * 24, 400 * 24];
/// Enough for an election, and for the nodes to learn each other's clocks.
const SETTLING: Duration = Duration::from_secs(8);

/// When and how the clocks jump.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Jump {
    BackThenAhead,
    BeforeNewLeader,
    BeforeRestart,
    WhileDown,
}

pub async fn run(cluster: &Cluster) {
    raise_level(cluster).await;
    let settings = Settings {
        trash_kept_for: Some(TRASH_PERIOD),
        ..Settings::default()
    };
    propose_with_retry(cluster, Command::SetSettings { settings }).await;
    settle(cluster).await;

    let mut jumps = [
        Jump::BackThenAhead,
        Jump::BeforeNewLeader,
        Jump::BeforeRestart,
        Jump::WhileDown,
    ];
    jumps.rotate_left(
        cluster
            .shared
            .chance(|random| *random.one_of(&[0, 1, 2, 3])),
    );
    let mut offset_ms = 0;

    for (jump, number) in jumps.into_iter().zip(100..) {
        let video = trash_new_video(cluster, number).await;
        let hours = cluster.shared.chance(|random| *random.one_of(&JUMP_HOURS));
        let event = format!("{jump:?} by {hours} hours");
        cluster.log_event(&event);
        offset_ms += hours * 3_600_000;
        inject(cluster, jump, offset_ms).await;

        // Machines that start with the same time confirm each other's downtime.
        let is_confirmed = jump == Jump::WhileDown && cluster.ids().len() > 1;
        check(cluster, video, is_confirmed, &event).await;

        let resume = DeletionCommand::Resume(Resume {
            confirmed_time: Some(Timestamp::from_millis(
                cluster.now().as_millis() + offset_ms,
            )),
            keeps_files: false,
        });
        propose_with_retry(cluster, Command::Deletion(resume)).await;
        check(cluster, video, true, &format!("confirming {event}")).await;
    }

    stop_all(cluster).await;
}

async fn trash_new_video(cluster: &Cluster, number: u64) -> VideoId {
    let video = world::video_id(number);

    propose_with_retry(cluster, commands::open(number, "a.mov", 1, NodeId(1))).await;
    propose_with_retry(cluster, commands::complete(number, NodeId(1))).await;
    propose_with_retry(cluster, Command::Trash(TrashCommand::Put { video })).await;
    video
}

async fn inject(cluster: &Cluster, jump: Jump, offset_ms: i64) {
    match jump {
        Jump::BackThenAhead => {
            set_clocks(cluster, -offset_ms);
            settle(cluster).await;
            set_clocks(cluster, offset_ms);
        }
        Jump::BeforeNewLeader => {
            set_clocks(cluster, offset_ms);
            settle(cluster).await;
            cluster.cut_power(leader_of(cluster).await.handle.node());
            settle(cluster).await;
        }
        Jump::BeforeRestart => {
            set_clocks(cluster, offset_ms);
            settle(cluster).await;
            stop_all(cluster).await;
        }
        Jump::WhileDown => {
            stop_all(cluster).await;
            set_clocks(cluster, offset_ms);
        }
    }

    for node in cluster.ids() {
        cluster.start(node).await;
    }
}

fn set_clocks(cluster: &Cluster, offset_ms: i64) {
    for node in cluster.ids() {
        cluster.set_clock(node, offset_ms);
    }
}

async fn check(cluster: &Cluster, video: VideoId, must_expire: bool, event: &str) {
    leader_of(cluster).await;
    settle(cluster).await;

    let leader = leader_of(cluster).await.handle;
    let has_expired = leader.read(|catalog| catalog.original(video).is_none());
    if has_expired != must_expire {
        let outcome = if has_expired {
            "has expired"
        } else {
            "remains"
        };
        cluster
            .shared
            .violation(format!("the trash {outcome} after {event}"));
    }
}

/// Runs the leader's tasks for a while, in random order.
async fn settle(cluster: &Cluster) {
    let end = Instant::now() + SETTLING;

    while Instant::now() < end {
        sleep(cluster.shared.chance(|random| random.millis(50..300))).await;
        let Some(leader) = cluster.leader() else {
            continue;
        };

        let command = if cluster.shared.chance(|random| random.happens(500)) {
            leader.handle.timekeeping().map(Command::Deletion)
        } else {
            next_expiry(&leader.handle).map(Command::Trash)
        };
        if let Some(command) = command {
            cluster.log_event(&format!("{command:?}"));
            // A later round repeats a proposal that has failed.
            drop(leader.handle.propose(Caller::Node, command).await);
        }
    }
}

/// Decides like the task that empties the trash on a real node.
fn next_expiry(leader: &Handle) -> Option<TrashCommand> {
    if !leader.is_clock_confirmed() || leader.read(Catalog::are_deletions_held) {
        return None;
    }

    let now = leader.now();
    leader.read(|catalog| catalog.expired_trash(now)).pop()
}
