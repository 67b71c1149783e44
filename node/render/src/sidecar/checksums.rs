//! Compares originals and frames with their checksum files (MHL), on a node that stores them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::upload::sidecar::{
    ChecksumTask, Comparison, Coverage, Problem, SidecarCommand, SidecarFile, Verification,
};
use coordinator::raft::Handle;
use media::checksum::{Hasher, mhl};
use node_base::checksum_files::ChecksumFiles;
use node_base::runtime::blocking;
use node_storage::blob::Fetcher;
use node_storage::sequence;
use protocol::id::{BlobHash, NodeId, VideoId};
use protocol::sequence::list::{Frame, FrameList};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use tracing::warn;

use super::compare::{Entries, Mismatch, compare};

/// Longest interval between polls of the catalogue, and between reports while files are being read.
const PAUSE: Duration = Duration::from_secs(1);
/// Delay after a file's first failure. It doubles each time, because an attempt can read a lot.
const RETRY: Duration = Duration::from_secs(15);
const RETRY_MAX: Duration = Duration::from_secs(50_000);
/// Number of reports that always fit into one log entry.
const REPORTS_AT_ONCE: usize = 64;
/// Number of IDs that fit into one log entry.
const IDS_AT_ONCE: usize = 1_000;
/// Number of parsed sets of checksum files to keep. Files arrive from a few cards at a time.
const LISTS_KEPT: usize = 8;
/// Number of intact frames to remember, which takes a few megabytes.
const FRAMES_KEPT: usize = 200_000;

/// Verifies the files that are due, one at a time.
#[derive(Debug)]
pub struct Service {
    catalog: Handle,
    originals: Fetcher,
    /// When each unreadable file last failed, and the delay after that.
    failed: BTreeMap<VideoId, (Instant, Duration)>,
    parsed: Vec<Arc<Lists>>,
    /// When the last verification ended.
    busy_at: Instant,
    /// Keeps a growing sequence from being read again with each new frame.
    intact_frames: BTreeSet<BlobHash>,
}

/// The checksum files above one path.
#[derive(Debug, Default)]
struct Lists {
    sources: Vec<SidecarFile>,
    files: ChecksumFiles,
    /// Why one of them can't be used.
    problem: Option<Problem>,
}

/// The paths of a file, each with its checksum files.
type Paths = Vec<(String, Arc<Lists>)>;

impl Service {
    pub fn new(catalog: Handle, originals: Fetcher) -> Self {
        Self {
            catalog,
            originals,
            failed: BTreeMap::new(),
            parsed: Vec::new(),
            busy_at: Instant::now(),
            intact_frames: BTreeSet::new(),
        }
    }

    pub async fn run(mut self, shutdown: CancellationToken) {
        while shutdown
            .run_until_cancelled(Box::pin(self.step()))
            .await
            .is_some()
        {}
    }

    async fn step(&mut self) {
        let (began, mut changes) = (Instant::now(), self.catalog.changes());
        changes.mark_unchanged();
        let due = self.due();
        if due.is_empty() {
            if self.busy_at.elapsed() > PAUSE {
                self.parsed.clear();
            }
            // However often the catalogue changes, polling takes at most 1% of the time.
            sleep(PAUSE.min(began.elapsed() * 100)).await;
            drop(timeout(PAUSE, changes.changed()).await);
            return;
        }

        let mut reports = Vec::new();
        for file in due {
            let Some(task) = self.catalog.read(|all| all.checksum_task(file)) else {
                continue;
            };
            match Box::pin(self.verify(&task)).await {
                Ok(report) => reports.push(report),
                Err(error) => {
                    warn!(%file, error = %format!("{error:#}"), "cannot compare a file with its checksum file yet");
                    self.back_off(file);
                }
            }
            if began.elapsed() > PAUSE {
                break;
            }
        }
        self.busy_at = Instant::now();
        if reports.is_empty() {
            return;
        }

        let files: Vec<VideoId> = reports.iter().map(|report| report.file).collect();
        let command = SidecarCommand::Verified(reports);
        if let Err(error) = self.catalog.propose(Caller::Node, command.into()).await {
            warn!(%error, "cannot record the comparison with checksum files yet");
            for file in files {
                self.back_off(file);
            }
        }
    }

    /// The next files that this node has to verify.
    fn due(&mut self) -> Vec<VideoId> {
        self.failed
            .retain(|_, (at, _)| at.elapsed() < RETRY_MAX * 2);

        let me = self.catalog.node();
        let is_leader = self.catalog.is_leader();
        let offline: BTreeSet<NodeId> = self.catalog.offline_nodes();
        self.catalog.read(|all| {
            all.due_checksums(&offline)
                .filter(|(_, reader)| reader.map_or(is_leader, |node| node == me))
                .map(|(file, _)| file)
                .filter(|file| {
                    self.failed
                        .get(file)
                        .is_none_or(|(at, delay)| at.elapsed() >= *delay)
                })
                .take(REPORTS_AT_ONCE)
                .collect()
        })
    }

    fn back_off(&mut self, file: VideoId) {
        let delay = self
            .failed
            .get(&file)
            .map_or(RETRY, |(_, delay)| *delay * 2);
        self.failed
            .insert(file, (Instant::now(), delay.min(RETRY_MAX)));
    }

    async fn verify(&mut self, task: &ChecksumTask) -> anyhow::Result<Verification> {
        self.request_listed(&task.below).await?;

        let mut paths = Paths::new();
        for coverage in &task.own {
            paths.push((coverage.path.clone(), self.lists(&coverage.lists).await?));
        }
        let result = if task.is_sequence {
            Box::pin(self.compare_frames(task.file, &paths)).await?
        } else {
            let originals = &self.originals;
            let digest = |algorithm| async move {
                let original = originals.open(task.blob, task.size_bytes).await?;
                Ok(original.verified_digest(algorithm).await?)
            };
            compare(entries(&paths, None), task.size_bytes, digest).await?
        };

        let (comparison, problem) = match result {
            Ok(Comparison::Intact) => (Comparison::Intact, None),
            Ok(other) => (
                other,
                paths.iter().find_map(|(_, lists)| lists.problem.clone()),
            ),
            Err((list, clause)) => {
                warn!(file = %task.file, %list, difference = %clause, "a file doesn't match its checksum file");
                (Comparison::Mismatch, Some(Problem::new(list, &clause)))
            }
        };
        Ok(Verification {
            file: task.file,
            revision: task.revision,
            blob: task.blob,
            comparison,
            problem,
        })
    }

    /// Marks the files that a new checksum file may list as due.
    async fn request_listed(&mut self, below: &[Coverage]) -> anyhow::Result<()> {
        let mut listed = Vec::new();
        for coverage in below {
            let lists = self.lists(&coverage.lists).await?;
            let is_listed = lists.files.checksum(Path::new(&coverage.path)).is_some();
            if is_listed || coverage.is_sequence || lists.problem.is_some() {
                listed.push(coverage.file);
            }
        }

        for files in listed.chunks(IDS_AT_ONCE) {
            let command = SidecarCommand::Verify(files.to_vec());
            self.catalog.propose(Caller::Node, command.into()).await?;
        }
        Ok(())
    }

    async fn lists(&mut self, sources: &[SidecarFile]) -> anyhow::Result<Arc<Lists>> {
        if let Some(known) = self.parsed.iter().find(|lists| lists.sources == sources) {
            return Ok(Arc::clone(known));
        }

        let mut lists = Lists {
            sources: sources.to_vec(),
            ..Lists::default()
        };
        for source in sources {
            let (id, path) = (source.id, source.path.clone());
            if source.size_bytes > mhl::BYTES_MAX as u64 {
                lists.problem = Some(Problem::new(id, "the file is too large"));
                continue;
            }

            let bytes =
                Box::pin(super::read(&self.originals, source.blob, source.size_bytes)).await?;
            lists = blocking(move || {
                if let Err(clause) = lists.files.insert(Path::new(&path), &bytes) {
                    lists.problem = Some(Problem::new(id, &clause));
                }
                lists
            })
            .await;
        }

        let lists = Arc::new(lists);
        self.parsed.insert(0, Arc::clone(&lists));
        self.parsed.truncate(LISTS_KEPT);
        Ok(lists)
    }

    async fn compare_frames(
        &mut self,
        video: VideoId,
        paths: &Paths,
    ) -> anyhow::Result<Result<Comparison, Mismatch>> {
        let reader = sequence::Reader::new(self.originals.clone());
        let list: Arc<FrameList> = reader.list(video).await?;
        if self.intact_frames.len() > FRAMES_KEPT {
            self.intact_frames.clear();
        }

        let mut comparison = Comparison::Intact;
        let mut mismatches = Vec::new();
        for frame in &list.frames {
            let key = frame_key(video, frame);
            if !frame.has_file() || self.intact_frames.contains(&key) {
                continue;
            }

            let name = list.pattern.filename(frame.number);
            let (reader, list) = (&reader, &list);
            let digest = |algorithm| async move {
                let bytes = reader.frame(video, list, frame).await?;
                let mut hasher = Hasher::new(algorithm);
                Ok(blocking(move || {
                    hasher.update(&bytes);
                    hasher.text()
                })
                .await)
            };
            match compare(entries(paths, Some(&name)), frame.size_bytes, digest).await? {
                Ok(Comparison::Intact) => {
                    self.intact_frames.insert(key);
                }
                Ok(other) => comparison = other,
                Err(mismatch) => mismatches.push((frame.number, mismatch)),
            }
        }

        let Some((number, (source, clause))) = mismatches.first() else {
            return Ok(Ok(comparison));
        };
        let total = match mismatches.len() {
            1 => String::new(),
            count => format!("{count} frames differ; "),
        };
        Ok(Err((
            *source,
            format!("{total}in frame {number}, {clause}"),
        )))
    }
}

/// The entries for a file, or for the frame of a sequence that has the file name `frame`.
fn entries(paths: &Paths, frame: Option<&str>) -> Entries {
    let mut found = Entries::new();
    for (path, lists) in paths {
        let path = Path::new(path);
        let path = frame.map_or_else(|| path.to_owned(), |name| path.with_file_name(name));

        for entry in lists.files.entries(&path) {
            let source = lists
                .sources
                .iter()
                .rfind(|source| entry.list == Path::new(&source.path));
            found.extend(source.map(|source| (source.id, entry)));
        }
    }
    found
}

/// Identifies the content of a frame. An in-place frame may have no hash yet.
fn frame_key(video: VideoId, frame: &Frame) -> BlobHash {
    let content = frame
        .hash
        .map_or_else(|| format!("{frame:?}"), |hash| hash.to_string());
    BlobHash::of(format!("{video} {} {content}", frame.number).as_bytes())
}
