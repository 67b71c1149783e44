//! Runs workers on this node's free slots, for renders that the catalogue has not assigned.
//!
//! Dropping a future of this module kills its worker.

use std::path::{Path, PathBuf};
use std::{fs, io};

use catalog::render::budget::{Budget, Footprint, Share};
use media::verify;
use node_base::runtime::blocking;
use protocol::cluster::node_status::{Hold, PauseReason};
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::media::manifest::Manifest;
use protocol::media::probe::Probe;
use protocol::worker::{Output, Request, Task};
use tokio::sync::{Semaphore, SemaphorePermit, watch};
use tokio_util::sync::CancellationToken;

use crate::allocator::{Allocator, Grant};
use crate::outbox;
use crate::process::{self, End, Mode, Supervisor, disk_failure};
use crate::runner::Running;
use crate::task::Resources;

#[derive(Debug)]
pub(crate) struct LocalWorkers {
    /// The absolute path of a folder for results. It is emptied at every start.
    pub(crate) folder: PathBuf,
    allocator: Allocator,
    /// The memory for jobs, in MiB. The scheduler divides it among assigned jobs.
    memory_mib: Semaphore,
    supervisor: Supervisor,
    pub(crate) slots: usize,
    /// Attempts that the catalogue has assigned to this node.
    running: watch::Receiver<Running>,
    rest: watch::Receiver<Option<PauseReason>>,
    hold: watch::Receiver<Option<Hold>>,
}

/// The budget of one render. Dropping it frees its memory.
pub(crate) struct Admission<'a> {
    grant: Grant,
    _memory: SemaphorePermit<'a>,
}

impl Admission<'_> {
    pub(crate) const fn budget(&self) -> Budget {
        self.grant.budget
    }

    pub(crate) const fn resources(&self) -> Resources {
        Resources::with_x264(self.budget())
    }
}

/// The file that a worker reads.
pub(crate) struct Input<'a> {
    /// An absolute path.
    pub(crate) path: &'a Path,
    pub(crate) filename: String,
    /// Supplies the missing chunks of an incomplete file.
    pub(crate) parts: Option<&'a dyn process::Parts>,
}

impl LocalWorkers {
    /// Uses the folder `name` in the data folder.
    pub(crate) fn new(
        options: &crate::Options,
        name: &str,
        running: watch::Receiver<Running>,
    ) -> Result<Self, crate::Error> {
        let machine = options.allocator.machine();
        let folder = empty_folder(options, name)?;
        Ok(Self {
            folder: folder.clone(),
            allocator: options.allocator.clone(),
            memory_mib: Semaphore::new(mib(machine.memory_for_jobs_bytes()) as usize),
            supervisor: Supervisor::new(options, folder),
            slots: usize::from(options.slots.max(1)),
            running,
            rest: options.rest.clone(),
            hold: options.status.hold.subscribe(),
        })
    }

    /// The slots that no assigned job uses; none while rendering is paused.
    pub(crate) fn free_slots(&self) -> usize {
        if self.is_resting() || self.is_held() {
            return 0;
        }
        self.slots.saturating_sub(self.running.borrow().len())
    }

    /// Whether the machine is in use, or outside its working hours.
    pub(crate) fn is_resting(&self) -> bool {
        self.rest.borrow().is_some()
    }

    /// Whether the node was paused by hand, or is shutting down.
    pub(crate) fn is_held(&self) -> bool {
        self.hold.borrow().is_some()
    }

    /// Waits until there is memory for `footprint`. One that is too large for the machine runs alone.
    pub(crate) async fn admit(&self, footprint: Footprint, share: Share) -> Admission<'_> {
        let all_bytes = self.allocator.machine().memory_for_jobs_bytes();
        let needed_mib = mib(footprint.memory_bytes.min(all_bytes));
        let memory = self.memory_mib.acquire_many(needed_mib).await;
        Admission {
            _memory: memory.expect("the semaphore is never closed"),
            grant: self.allocator.grant(footprint, share),
        }
    }

    pub(crate) async fn probe(
        &self,
        input: &Input<'_>,
        keep_location: bool,
    ) -> Result<Probe, Failure> {
        let admission = self.admit(Footprint::small(), Share::one_of(1)).await;
        let output = self.run(input, Path::new(""), Task::Probe, admission.budget());
        let Output::Probe(mut probe) = output.await? else {
            return Err(verify::Error::WrongOutput.into());
        };
        if !keep_location {
            probe.found.recording.place = None;
        }
        verify::facts(&probe)?;
        Ok(*probe)
    }

    /// Renders `task` into `folder`, which is emptied first, and verifies the result.
    pub(crate) async fn render(
        &self,
        input: &Input<'_>,
        folder: &Path,
        task: Task,
        budget: Budget,
    ) -> Result<Manifest, Failure> {
        let (new, result) = (folder.to_owned(), folder.to_owned());
        let created = blocking(move || create_empty(&new)).await;
        created.map_err(|error| disk_failure(&error))?;
        self.run(input, folder, task.clone(), budget).await?;
        Ok(blocking(move || verify::unit(&result, &task)).await?)
    }

    pub(crate) async fn run(
        &self,
        input: &Input<'_>,
        folder: &Path,
        task: Task,
        budget: Budget,
    ) -> Result<Output, Failure> {
        self.supervisor.check_space(budget.disk_bytes)?;
        let request = process::request(task, input.path, folder);
        let request = Request {
            filename: input.filename.clone(),
            ..request.map_err(|error| disk_failure(&error))?
        };
        let stop = CancellationToken::new();
        let mode = Mode::Alone(input.parts.map(process::Supplier::Parts));
        let run = self
            .supervisor
            .run(&request, mode, budget, |_| {}, |_| {}, &stop);
        match run.await {
            End::Done(output) => Ok(output),
            End::Failed(failure) => Err(failure),
            End::Stopped => Err(original_missing()),
        }
    }
}

fn mib(bytes: u64) -> u32 {
    u32::try_from(bytes >> 20).unwrap_or(u32::MAX)
}

/// Empties the folder `name` in the data folder. Its path is absolute, because workers run elsewhere.
pub(crate) fn empty_folder(options: &crate::Options, name: &str) -> Result<PathBuf, crate::Error> {
    let folder = options.data_dir.join(name);
    let created = create_empty(&folder).and_then(|()| folder.canonicalize());
    created.map_err(|source| crate::Error {
        data_dir: options.data_dir.clone(),
        source,
    })
}

pub(crate) fn create_empty(folder: &Path) -> io::Result<()> {
    outbox::remove(folder)?;
    fs::create_dir_all(folder)
}

pub(crate) fn original_missing() -> Failure {
    let message = "The original is no longer on the node.";
    Failure::new(
        FailureClass::Resource,
        FailureCode::OriginalMissing,
        message,
        "",
    )
}
