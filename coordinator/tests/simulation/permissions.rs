//! Simulates users who lose their permissions while they work.
//!
//! Their later requests must be rejected, even on a node that hasn't applied the revocation yet.

use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::access::users::{ChangeUser, Permission, UserCommand, account_of};
use catalog::{Catalog, Command, Rejection};
use coordinator::raft::Error;
use protocol::format_level::FormatLevel;
use protocol::id::{NodeId, ProjectId, UserId, VideoId};
use protocol::role::AccessLevel;
use protocol::time::Timestamp;
use testkit::commands;
use tokio::time::{Instant, sleep};

use super::cluster::{Cluster, Contact};
use super::{propose_with_retry, world};

/// Number of the project's only video, above the numbers that the registers use.
const VIDEO: u64 = 1000;
/// Prefix of the video names that users request after losing their permission. No catalogue must
/// ever contain such a name.
const TOO_LATE: &str = "too late";

pub fn project() -> ProjectId {
    ProjectId::derived(Timestamp::from_millis(1), 1, 2)
}

fn video() -> VideoId {
    world::video_id(VIDEO)
}

pub fn users(command: UserCommand) -> Command {
    Command::Users(command)
}

pub fn create(user: UserId, name: String, is_admin: bool) -> Command {
    users(commands::create_user(user, name, is_admin))
}

pub fn member(user: UserId, level: Option<AccessLevel>) -> Command {
    users(commands::set_member(project(), user, level))
}

/// Creates a project with a video, and an administrator, so that permissions are enforced.
pub async fn prepare(cluster: &Cluster) {
    while cluster
        .leader()
        .is_none_or(|leader| leader.handle.level() < FormatLevel::NEWEST)
    {
        if let Some(leader) = cluster.leader() {
            let next = leader.handle.level().next();
            drop(leader.handle.raise_level(next).await);
        }
        sleep(Duration::from_millis(100)).await;
    }
    let open = commands::open_upload(world::upload_id(VIDEO), video(), "first.mov", 1, NodeId(1));
    let new = commands::create_project(project(), "Film");
    let moved = commands::move_video(video(), project());
    for command in [
        open,
        create(user(0), "admin".to_owned(), true),
        users(new),
        users(moved),
    ] {
        propose_with_retry(cluster, command).await;
    }
}

pub fn user(number: u64) -> UserId {
    UserId::derived(Timestamp::from_millis(1), number, 1)
}

/// Grants and revokes access for one user after another until `end`. Returns how many changes were
/// rejected although the receiving node's replica still permitted them.
pub async fn run(cluster: &Cluster, end: Instant) -> u64 {
    let mut late = 0;
    let mut number = 0;
    while Instant::now() < end {
        number += 1;
        late += one(cluster, user(number), number).await;
        let pause = cluster.shared.chance(|c| c.millis(1..100));
        sleep(pause).await;
    }
    late
}

async fn one(cluster: &Cluster, user: UserId, number: u64) -> u64 {
    // Propose only once, because a retried grant could arrive after the revocation.
    for command in [
        create(user, format!("person {number}"), false),
        member(user, Some(AccessLevel::Editor)),
    ] {
        let Some(leader) = cluster.leader() else {
            return 0;
        };
        let proposed = leader.handle.propose(Caller::Node, command);
        if !matches!(leader.stop.run_until_cancelled(proposed).await, Some(Ok(_))) {
            return 0;
        }
    }
    let before = format!("by person {number}.mov");
    rename_everywhere(cluster, user, &before).await;
    let loss = match cluster.shared.chance(|c| c.within(0..3)) {
        0 => member(user, None),
        1 => member(user, Some(AccessLevel::Viewer)),
        _ => users(UserCommand::ChangeUser(ChangeUser {
            user,
            is_disabled: Some(true),
            ..Default::default()
        })),
    };
    propose_with_retry(cluster, loss).await;
    cluster.log_event(&format!("person {number} has lost the right"));
    let late = rename_everywhere(cluster, user, &format!("{TOO_LATE} {number}.mov")).await;
    for id in cluster.running() {
        let Some(contact) = cluster.contact(id) else {
            continue;
        };
        let name = contact.handle.read(name_of);
        if name.is_some_and(|name| name.starts_with(TOO_LATE)) {
            let what = format!("node {id} has a change of person {number} after the loss");
            cluster.shared.violation(what);
        }
    }
    late
}

fn name_of(catalog: &Catalog) -> Option<String> {
    catalog.video(video()).map(|video| video.filename.clone())
}

/// Asks all nodes at once to rename the video on behalf of a user. Returns how many requests the
/// node's own replica permitted but the cluster rejected.
async fn rename_everywhere(cluster: &Cluster, user: UserId, name: &str) -> u64 {
    let contacts = cluster.running().into_iter();
    let contacts = contacts.filter_map(|id| cluster.contact(id));
    let requests = contacts.map(|contact| rename(cluster, contact, user, name));
    let refused = futures::future::join_all(requests).await;
    refused.into_iter().map(u64::from).sum()
}

async fn rename(cluster: &Cluster, contact: Contact, user: UserId, name: &str) -> bool {
    let account = account_of(user);
    let permits = contact.handle.read(|catalog| {
        catalog.permits(&catalog.permissions(&account), Permission::Edit, project())
    });
    let by = commands::actor(account, project());
    let command = commands::rename(video(), name);
    let proposed = contact.handle.propose(Caller::Client(by), command);
    let answer = contact.stop.run_until_cancelled(proposed).await;
    match answer {
        Some(Ok(_)) if name.starts_with(TOO_LATE) => {
            let node = contact.handle.node();
            cluster
                .shared
                .violation(format!("node {node} accepted {name}"));
            false
        }
        Some(Err(Error::Rejected(Rejection::Denied(_)))) => permits,
        _ => false,
    }
}
