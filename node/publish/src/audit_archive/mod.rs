//! Archives the oldest audit log entries from the catalogue to files in the origin.
//!
//! Each file has one JSON line per entry.

pub mod copies;
pub mod page;
pub mod verify;

use std::time::Duration;

use bytes::Bytes;
use catalog::access::audit_log::{AuditCommand, Entry};
use catalog::access::caller::{Caller, Principal};
use catalog::access::sign_in_log::SignInDetails;
use catalog::{Catalog, Command};
use coordinator::raft::Handle;
use coordinator::raft::leader_task::{self, LeaderTask, Next};
use node_base::runtime::blocking;
use node_storage::origin::{self, AUDIT_FOLDER as FOLDER, Origin};
use node_storage::renditions::Renditions;
use protocol::id::{BlobHash, GuestId, NodeId, ProjectId, ReviewLinkId, VideoId};
use protocol::time::{Span, Timestamp};
use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;
use tracing::info;

use super::origin_marker;

/// Maximum interval between checks.
const EVERY: Duration = Duration::from_mins(1);
/// Entries to keep in the catalogue, and entries per file. The catalogue only starts dropping
/// entries above 50 000, which leaves headroom while the origin is unavailable.
const SIZES: (usize, usize) = (30_000, 10_000);
/// A file's entries stay in the catalogue until another node has a copy of it, unless the catalogue
/// has grown this much beyond its usual maximum and would soon drop them.
const ENTRIES_WAITING_MAX: usize = 8_000;

/// How long one run waits for that copy, and how often it checks.
const COPY_WITHIN: Duration = Duration::from_secs(15);
const COPY_POLL_EVERY: Duration = Duration::from_millis(500);

/// Maximum file size. Each entry takes a few hundred bytes.
const FILE_MAX_BYTES: u64 = 64 << 20;

/// An entry as it is stored in a file.
#[derive(Debug, Serialize, Deserialize)]
struct Line {
    number: u64,
    at: Timestamp,
    /// The account that made the change. `None` for a guest, or for a CLI command on a node's
    /// machine.
    account: Option<BlobHash>,
    node: Option<NodeId>,
    /// The review link and the guest, if a guest made the change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    guest: Option<(ReviewLinkId, GuestId)>,
    action: String,
    subject: String,
    project: ProjectId,
    video: Option<VideoId>,
    seal: BlobHash,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_of_project: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    sign_in: Option<SignInLine>,
}

#[derive(Debug, Serialize, Deserialize)]
struct SignInLine {
    method: String,
    address: Option<String>,
    forwarded_for: Option<String>,
    node: NodeId,
    offline_at: Option<Timestamp>,
}

impl From<&Entry> for Line {
    fn from(entry: &Entry) -> Self {
        let (account, node, guest) = match entry.who {
            Principal::Account(account) => (Some(account), None, None),
            Principal::Machine(node) => (None, Some(node), None),
            Principal::Guest { review_link, guest } => (None, None, Some((review_link, guest))),
        };
        Self {
            number: entry.number,
            at: entry.at,
            account,
            node,
            guest,
            action: entry.action.clone(),
            subject: entry.subject.clone(),
            project: entry.project,
            video: entry.video,
            seal: entry.seal,
            is_of_project: entry.is_of_project,
            sign_in: entry.sign_in.as_ref().map(|details| SignInLine {
                method: details.method.clone(),
                address: details.address.clone(),
                forwarded_for: details.forwarded_for.clone(),
                node: details.node,
                offline_at: details.offline_at,
            }),
        }
    }
}

impl From<Line> for Entry {
    fn from(line: Line) -> Self {
        let machine = Principal::Machine(line.node.unwrap_or(NodeId(0)));
        let guest = line
            .guest
            .map(|(review_link, guest)| Principal::Guest { review_link, guest });
        let account = line.account.map(Principal::Account);
        Self {
            number: line.number,
            at: line.at,
            who: account.or(guest).unwrap_or(machine),
            action: line.action,
            subject: line.subject,
            project: line.project,
            video: line.video,
            seal: line.seal,
            is_of_project: line.is_of_project,
            sign_in: line.sign_in.map(|stored| {
                Box::new(SignInDetails {
                    method: stored.method,
                    address: stored.address,
                    forwarded_for: stored.forwarded_for,
                    node: stored.node,
                    offline_at: stored.offline_at,
                })
            }),
        }
    }
}

/// An archive file. Its name encodes the range of entries in it.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Archived {
    key: String,
    first: u64,
    last: u64,
    /// Time of the last entry.
    until: Timestamp,
}

impl Archived {
    fn new(first: &Entry, last: &Entry) -> Self {
        // Include the last entry's hash from the audit log's hash chain, so that the file name
        // cannot be guessed.
        let name = format!(
            "{:012}-{:012}-{}-{}.jsonl",
            first.number,
            last.number,
            last.at.as_millis(),
            last.seal.short()
        );
        Self {
            key: format!("{FOLDER}/{name}"),
            first: first.number,
            last: last.number,
            until: last.at,
        }
    }

    fn of(key: String) -> Option<Self> {
        let name = key.rsplit('/').next()?.strip_suffix(".jsonl")?;
        let mut parts = name.split('-');
        let first = parts.next()?.parse().ok()?;
        let last = parts.next()?.parse().ok()?;
        let until = Timestamp::from_millis(parts.next()?.parse().ok()?);
        Some(Self {
            key,
            first,
            last,
            until,
        })
    }
}

/// All files, oldest first.
async fn files(origin: &Origin) -> Result<Vec<Archived>, origin::Error> {
    let keys = origin.list(FOLDER).await?.into_keys();
    let mut files: Vec<Archived> = keys.filter_map(Archived::of).collect();
    files.sort_by_key(|file| file.first);
    Ok(files)
}

async fn read(origin: &Origin, file: &Archived) -> Result<Vec<Entry>, origin::Error> {
    let bytes = origin.get(&file.key, FILE_MAX_BYTES).await?;
    let parse = move || {
        let lines = bytes.split(|byte| *byte == b'\n');
        let lines = lines.filter_map(|line| serde_json::from_slice::<Line>(line).ok());
        lines.map(Entry::from).collect()
    };
    Ok(blocking(parse).await)
}

/// Up to one file's worth of the archived entries just before `number`, newest first.
///
/// # Errors
/// The origin cannot be read.
pub async fn before(origin: &Origin, number: u64) -> Result<Vec<Entry>, origin::Error> {
    let files = files(origin).await?;
    for file in files.iter().rev().filter(|file| file.first < number) {
        let mut entries = read(origin, file).await?;
        entries.retain(|entry| entry.number < number);
        entries.reverse();
        // Skip a corrupt file, so that it does not hide older ones.
        if !entries.is_empty() {
            return Ok(entries);
        }
    }
    Ok(Vec::new())
}

/// Up to one file's worth of the archived entries just after `number`, oldest first.
///
/// # Errors
/// The origin cannot be read.
pub async fn after(origin: &Origin, number: u64) -> Result<Vec<Entry>, origin::Error> {
    let files = files(origin).await?;
    for file in files.iter().filter(|file| file.last > number) {
        let mut entries = read(origin, file).await?;
        entries.retain(|entry| entry.number > number);
        if !entries.is_empty() {
            return Ok(entries);
        }
    }
    Ok(Vec::new())
}

/// On the leader, archives the oldest entries and deletes those older than `kept_for`.
pub async fn run(
    catalog: Handle,
    origin: origin::Handle,
    renditions: Renditions,
    kept_for: Option<Span>,
    shutdown: CancellationToken,
) {
    let archiver = Archiver {
        origin,
        renditions,
        kept_for,
    };
    leader_task::run(catalog, archiver, shutdown).await;
}

struct Archiver {
    origin: origin::Handle,
    renditions: Renditions,
    kept_for: Option<Span>,
}

impl LeaderTask for Archiver {
    type Error = anyhow::Error;
    const NAME: &'static str = "audit log archive";
    const WAITS_FIRST: bool = true;

    fn next(&self, catalog: &Handle) -> Next {
        // If the last run left excess entries, the origin is unavailable or another node is the
        // leader. Wait for the full interval instead of retrying at once.
        if catalog.read(|catalog| is_full(catalog, SIZES)) {
            return Next::After(EVERY);
        }
        // Run as soon as there are enough entries for a file, because thousands can arrive within
        // one interval.
        Next::When(|catalog| is_full(catalog, SIZES), EVERY)
    }

    async fn step(&mut self, catalog: &Handle) -> anyhow::Result<()> {
        if !catalog.is_clock_confirmed() {
            return Ok(());
        }
        let (origin, renditions) = (self.origin.current(), Some(&self.renditions));
        tidy(catalog, &origin, renditions, self.kept_for, SIZES).await
    }
}

/// Whether the catalogue has enough excess entries to fill a file.
fn is_full(catalog: &Catalog, (kept, in_one_file): (usize, usize)) -> bool {
    catalog.audit_log_len() >= kept + in_one_file
}

/// Deletes expired entries, then archives until too few excess entries remain to fill a file.
pub async fn tidy(
    catalog: &Handle,
    origin: &Origin,
    renditions: Option<&Renditions>,
    kept_for: Option<Span>,
    sizes: (usize, usize),
) -> anyhow::Result<()> {
    if let Some(kept_for) = kept_for {
        delete_old(catalog, origin, kept_for).await?;
    }
    while archive(catalog, origin, renditions, sizes).await? {}
    Ok(())
}

async fn delete_old(catalog: &Handle, origin: &Origin, kept_for: Span) -> anyhow::Result<()> {
    let now = catalog.now();
    let is_over = |at: Timestamp| at + kept_for < now;
    let last = catalog.read(|catalog| {
        let over = catalog
            .audit_entries_after(0)
            .take_while(|entry| is_over(entry.at));
        // Delete nothing if the audit log has only one entry.
        over.last()
            .filter(|_| catalog.audit_log_len() > 1)
            .map(|entry| entry.number)
    });
    if let Some(last) = last {
        forget(catalog, last).await?;
    }
    // The names of the files don't say which cluster wrote them.
    if !origin_marker::is_mounted(catalog, origin).await? || origin.shared_warning().is_some() {
        return Ok(());
    }
    for file in files(origin).await? {
        if is_over(file.until) {
            origin.delete(&file.key).await?;
        }
    }
    Ok(())
}

/// Moves the oldest entries into a file. Returns `false` if there are too few, or if the file isn't
/// safe yet.
async fn archive(
    catalog: &Handle,
    origin: &Origin,
    renditions: Option<&Renditions>,
    (kept, in_one_file): (usize, usize),
) -> anyhow::Result<bool> {
    let oldest = |catalog: &Catalog| -> Vec<Entry> {
        if !is_full(catalog, (kept, in_one_file)) {
            return Vec::new();
        }
        let entries = catalog.audit_entries_after(0).take(in_one_file);
        entries.map(|entry| (**entry).clone()).collect()
    };
    let entries = catalog.read(oldest);
    let (Some(first), Some(last)) = (entries.first(), entries.last()) else {
        return Ok(false);
    };
    if !origin_marker::is_mounted(catalog, origin).await? {
        return Ok(false);
    }
    let file = Archived::new(first, last);
    let mut text = String::new();
    for entry in &entries {
        text.push_str(&serde_json::to_string(&Line::from(entry))?);
        text.push('\n');
    }
    origin.put(&file.key, Bytes::from(text)).await?;

    let can_wait = catalog.read(Catalog::audit_log_len) < kept + in_one_file + ENTRIES_WAITING_MAX;
    if let Some(renditions) = renditions.filter(|it| can_wait && it.origin_host().is_some())
        && !is_copied(renditions, &file).await
    {
        return Ok(false);
    }
    // A move may have copied the archive for the last time.
    catalog.linearize().await?;
    if !origin_marker::is_open(catalog, origin) {
        return Ok(false);
    }

    forget(catalog, file.last).await?;
    info!(
        first = file.first,
        last = file.last,
        "archived audit log entries"
    );
    Ok(true)
}

/// Waits for a second copy of `file`.
async fn is_copied(renditions: &Renditions, file: &Archived) -> bool {
    let copied = async {
        while !renditions.has_audit_copy(&file.key).await {
            tokio::time::sleep(COPY_POLL_EVERY).await;
        }
    };
    tokio::time::timeout(COPY_WITHIN, copied).await.is_ok()
}

/// Lets the catalogue drop the entries up to `last`.
async fn forget(catalog: &Handle, last: u64) -> anyhow::Result<()> {
    let audit = Command::AuditCommand(AuditCommand::Archived { last });
    catalog.propose(Caller::Node, audit).await?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use catalog::access::audit_chain::Break;
    use catalog::access::caller::Actor;
    use catalog::access::users::{CreateUser, UserCommand};
    use protocol::id::UserId;

    use super::*;
    use crate::fixture;

    async fn with_entries(count: u64) -> Handle {
        let catalog = fixture::library().await;
        let by = Actor {
            who: Principal::Machine(NodeId(1)),
            project: ProjectId::LIBRARY,
        };
        for number in 0..count {
            let user = UserCommand::CreateUser(CreateUser {
                user: UserId::derived(Timestamp::from_millis(1), number, 0),
                name: format!("person {number}"),
                is_admin: number == 0,
                ..Default::default()
            });
            let create = catalog.propose(Caller::Client(by), Command::Users(user));
            create.await.unwrap();
        }
        catalog
    }

    fn numbers(entries: &[Entry]) -> Vec<u64> {
        entries.iter().map(|entry| entry.number).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn entries_stay_until_their_file_has_a_copy_which_a_new_origin_gets_back() {
        let (catalog, data) = (with_entries(9).await, tempfile::tempdir().unwrap());
        let section = node_base::config::Origin {
            nodes: vec!["another".to_owned()],
            ..Default::default()
        };
        let hosted = Origin::from_section(&section, data.path(), &|_| None).unwrap();
        let guard = node_storage::folders::Guard::default();
        let store = node_storage::renditions::Store::open(data.path(), guard).unwrap();
        let copies = copies::Service {
            catalog: catalog.clone(),
            origin: hosted.clone().into(),
            renditions: Renditions::alone(store, &catalog).with_origin(hosted.into()),
            kept_for: None,
        };
        let (origin, new_origin) = (Origin::in_memory(), Origin::in_memory());
        let archive = || tidy(&catalog, &origin, Some(&copies.renditions), None, (4, 4));
        let entries = catalog.read(Catalog::audit_log_len);

        archive().await.unwrap();
        assert_eq!(catalog.read(Catalog::audit_log_len), entries);
        copies.synchronise(&origin).await.unwrap();
        archive().await.unwrap();
        assert_eq!(catalog.read(Catalog::audit_log_len), entries - 4);

        copies.synchronise(&new_origin).await.unwrap();
        let archived = after(&origin, 0).await.unwrap();
        assert_eq!(archived.len(), 4);
        assert_eq!(after(&new_origin, 0).await.unwrap(), archived);
    }

    #[tokio::test]
    async fn old_entries_move_into_files_and_are_found_there() {
        let (catalog, origin) = (with_entries(13).await, Origin::in_memory());
        let first =
            catalog.read(|catalog| (**catalog.audit_entries_after(0).next().unwrap()).clone());
        // One call archives all excess entries, because they can arrive faster than one file per
        // minute.
        tidy(&catalog, &origin, None, None, (4, 4)).await.unwrap();
        assert_eq!(catalog.read(Catalog::audit_log_len), 5);
        assert_eq!(numbers(&before(&origin, 9).await.unwrap()), [8, 7, 6, 5]);
        assert_eq!(numbers(&before(&origin, 3).await.unwrap()), [2, 1]);
        assert_eq!(before(&origin, 1).await.unwrap(), []);
        assert_eq!(numbers(&after(&origin, 6).await.unwrap()), [7, 8]);
        assert_eq!(after(&origin, 8).await.unwrap(), []);
        assert_eq!(after(&origin, 0).await.unwrap()[0], first);
        // The hash chain is unbroken across files.
        let mut all = after(&origin, 0).await.unwrap();
        all.extend(after(&origin, 4).await.unwrap());
        assert!(
            all.windows(2)
                .all(|pair| pair[1].seal == pair[1].sealed(&pair[0].seal))
        );
    }

    #[tokio::test]
    async fn verification_finds_altered_and_deleted_files() {
        let (catalog, origin) = (with_entries(13).await, Origin::in_memory());
        tidy(&catalog, &origin, None, None, (4, 4)).await.unwrap();
        let report = verify::run(&catalog, &origin, None).await.unwrap();
        assert_eq!((report.entries, report.breaks.len()), (13, 0));

        let files = files(&origin).await.unwrap();
        let bytes = origin.get(&files[0].key, FILE_MAX_BYTES).await.unwrap();
        let text = String::from_utf8_lossy(&bytes).replacen("person.create", "person.change", 1);
        for file in &files {
            origin.delete(&file.key).await.unwrap();
        }
        origin.put(&files[0].key, Bytes::from(text)).await.unwrap();

        let report = verify::run(&catalog, &origin, None).await.unwrap();
        let missing = Break::Missing { first: 5, last: 8 };
        assert_eq!(report.breaks, [Break::Altered(1), missing]);
    }

    #[tokio::test(start_paused = true)]
    async fn entries_are_deleted_when_their_time_is_over() {
        let (catalog, origin) = (with_entries(9).await, Origin::in_memory());
        tidy(&catalog, &origin, None, None, (4, 4)).await.unwrap();
        let forever = Some(Span::from_secs(1 << 40));
        tidy(&catalog, &origin, None, forever, (4, 4))
            .await
            .unwrap();
        assert_eq!(files(&origin).await.unwrap().len(), 1);
        tokio::time::sleep(Duration::from_millis(5)).await;
        let over = Some(Span::from_millis(1));
        tidy(&catalog, &origin, None, over, (4, 4)).await.unwrap();
        assert_eq!(files(&origin).await.unwrap(), []);
        assert_eq!(
            catalog.read(Catalog::audit_log_len),
            1,
            "the newest seal stays"
        );
        let written = *catalog.changes().borrow();
        tidy(&catalog, &origin, None, over, (4, 4)).await.unwrap();
        assert_eq!(
            *catalog.changes().borrow(),
            written,
            "an idle cluster writes nothing"
        );
    }
}
