//! Test fixture: a catalogue with videos on cards, and an origin with their finished files.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use catalog::access::caller::Caller;
use catalog::command::{AssignJob, CreateSubclip, JobResult, UnitTotals};
use catalog::library::in_place::{FoundFile, FoundFiles, InPlaceCommand};
use catalog::library::trash::TrashCommand;
use catalog::render::job::{Kind, State};
use catalog::upload::card::{AddFile, CardCommand};
use catalog::{Command, Reply};
use coordinator::raft::Handle;
use media::hls::names;
use node_storage::blob;
use node_storage::origin::{Origin, key_of};
use protocol::id::{BlobHash, CardId, NodeId, ProxyId, SubclipId, UploadId, VideoId};
use protocol::job::Unit;
use protocol::media::FrameRange;
use protocol::media::manifest::{Manifest, Proxy};
use protocol::media::probe::Probe;
use protocol::subclip::Mode;
use protocol::time::Timestamp;
use protocol::upload::FileState;
use protocol::upload::card::CardLocation;
use testkit::probe::ProbeBuilder;
use testkit::{commands, samples};
use uuid::Uuid;

const ME: NodeId = NodeId(1);

/// Length of all videos and subclips.
const FRAMES: u64 = 10;
const FRAMES_ALL: FrameRange = FrameRange {
    start: 0,
    end: FRAMES,
};

/// The shared state of a cluster, without any running nodes.
pub(super) struct Cluster {
    pub(super) catalog: Handle,
    pub(super) origin: Origin,
    pub(super) blobs: blob::Store,
    /// Id counter. It is also the clock, so that every object gets a distinct timestamp.
    next: Arc<AtomicU64>,
}

impl Cluster {
    /// Stores all data in `folder`.
    pub(super) async fn new(folder: &Path) -> Self {
        let url = format!("file://{}/origin", folder.display());
        let next = Arc::new(AtomicU64::new(1));
        let clock = Arc::clone(&next);
        let clock = move || Timestamp::from_millis(clock.load(Ordering::Relaxed).cast_signed());
        let cluster = Self {
            catalog: Handle::in_memory_at(ME, Arc::new(clock)),
            origin: Origin::open(&url, folder).unwrap(),
            blobs: blob::Store::open(folder.join("blobs")).unwrap(),
            next,
        };
        let announce = blob::fixture::announce(ME, "");
        cluster.propose(announce).await;
        cluster
    }

    pub(super) async fn propose(&self, command: Command) -> Reply {
        self.catalog.propose(Caller::Node, command).await.unwrap()
    }

    fn uuid(&self) -> Uuid {
        let number = self.next.fetch_add(1, Ordering::Relaxed);
        Uuid::from_u128(0x7000_0000_0000_0000_0000 | u128::from(number))
    }

    /// Adds a video. The content of its original is its path.
    pub(super) async fn video(&self, card: Option<(u128, &str)>, path: &str) -> VideoId {
        let (upload, video) = (
            UploadId::from_uuid(self.uuid()),
            VideoId::from_uuid(self.uuid()),
        );
        let open = commands::open_upload(
            upload,
            video,
            path.rsplit('/').next().unwrap(),
            path.len() as u64,
            ME,
        );
        self.propose(open).await;
        if let Some((card, name)) = card {
            let location = CardLocation {
                name: name.to_owned(),
                ..samples::location(CardId::from_uuid(Uuid::from_u128(card)), path)
            };
            let video = Some(video);
            let file = CardCommand::File(AddFile { video, location });
            self.propose(Command::Card(file)).await;
        }
        let blob = BlobHash::of(path.as_bytes());
        let original = self.blobs.root().join("original");
        std::fs::write(&original, path).unwrap();
        drop(self.blobs.adopt(&original, &blob).unwrap());
        let node = ME;
        self.propose(commands::complete_upload(upload, blob, node))
            .await;

        // Sidecar files aren't analysed.
        if self.catalog.read(|all| all.media_file(video).is_some()) {
            let result = JobResult::Probe(Box::new(probe()));
            self.finish(video, |kind| kind == Kind::Probe, result).await;
        }
        video
    }

    /// Adds an in-place video.
    pub(super) async fn video_in_place(&self, path: &str) -> VideoId {
        let video = VideoId::from_uuid(self.uuid());
        let mount = commands::mount("san", ME);
        self.propose(Command::InPlace(mount)).await;
        self.found_at(video, path).await;
        let render = InPlaceCommand::Render {
            videos: vec![video],
        };
        self.propose(Command::InPlace(render)).await;
        let result = JobResult::Probe(Box::new(probe()));
        self.finish(video, |kind| kind == Kind::Probe, result).await;
        video
    }

    /// Reports that the in-place original of `video` is at `path`.
    pub(super) async fn found_at(&self, video: VideoId, path: &str) {
        let file = FoundFile {
            video,
            path: path.to_owned(),
            state: FileState {
                size_bytes: 1000,
                modified_ns: 1,
            },
        };
        let found = InPlaceCommand::Found(FoundFiles {
            folder: "san".to_owned(),
            files: vec![file],
        });
        self.propose(Command::InPlace(found)).await;
    }

    /// Makes an edit proxy with `content`.
    pub(super) async fn proxy(&self, video: VideoId, preset: &str, content: &str) -> ProxyId {
        let proxy = ProxyId::from_uuid(self.uuid());
        let preset = preset.to_owned();
        let create = commands::create_proxy(proxy, video, preset);
        self.propose(create).await;
        self.render(video, Unit::Proxy, content).await;
        proxy
    }

    /// Makes an edit proxy that is larger than any disk.
    pub(super) async fn huge_proxy(&self, video: VideoId) -> ProxyId {
        let proxy = self.proxy(video, "prores-proxy", "huge").await;
        let generation = self.catalog.read(|all| all.proxy(proxy).unwrap().rendered);
        let name = names::unit_manifest(Unit::Proxy);
        let key = names::key(video, generation.unwrap(), &name);
        let manifest = self.origin.get(&key, 1 << 20).await.unwrap();
        let mut manifest: Manifest = serde_json::from_slice(&manifest).unwrap();
        manifest.proxy.as_mut().unwrap().object.size_bytes = 1 << 50;
        let manifest = serde_json::to_vec(&manifest).unwrap();
        self.origin.put(&key, manifest.into()).await.unwrap();
        proxy
    }

    /// Makes a subclip with a file that has `content`.
    pub(super) async fn subclip(&self, video: VideoId, name: &str, content: &str) -> SubclipId {
        let subclip = SubclipId::from_uuid(self.uuid());
        let create = Command::CreateSubclip(CreateSubclip {
            subclip,
            video,
            name: name.to_owned(),
            frames: FRAMES_ALL,
            mode: Mode::Smart,
        });
        self.propose(create).await;
        self.propose(Command::RenderSubclip { subclip }).await;
        self.render(video, Unit::Subclip, content).await;
        subclip
    }

    /// Finishes the queued file of `video`.
    pub(super) async fn render(&self, video: VideoId, target: Unit, content: &str) {
        let totals = JobResult::Unit(UnitTotals {
            frames: FRAMES,
            ..UnitTotals::default()
        });
        let is_match = |kind| matches!(kind, Kind::Unit { unit, .. } if unit == target);
        let (kind, epoch) = self.finish(video, is_match, totals).await;
        let Kind::Unit { generation, unit } = kind else {
            panic!("it is a unit");
        };
        let ending = if unit == Unit::Proxy { "mov" } else { "mp4" };
        let object = samples::hashed_object("file", ending, content.as_bytes());
        let record = self
            .catalog
            .read(|all| all.generation(generation).cloned())
            .unwrap();
        let key = key_of(&record, &object.name);
        let content = Bytes::from(content.to_owned());
        self.origin.put(&key, content).await.unwrap();
        let mut manifest = Manifest {
            frames: Some(FRAMES_ALL),
            ..Manifest::default()
        };
        if unit == Unit::Proxy {
            manifest.proxy = Some(Proxy {
                object,
                facts: probe(),
                decoded: FRAMES,
                alike: FRAMES,
                frame_map: None,
            });
        } else {
            manifest.subclip = Some(object);
        }
        let key = key_of(&record, &names::unit_manifest(unit));
        let manifest = serde_json::to_vec(&manifest).unwrap();
        self.origin.put(&key, manifest.into()).await.unwrap();
        let publish = commands::publish_unit(generation, unit, epoch);
        self.propose(publish).await;
        self.propose(Command::PublishGeneration { generation })
            .await;
    }

    /// Finishes the newest job of a kind; returns the kind and the epoch.
    async fn finish(
        &self,
        video: VideoId,
        is_match: impl Fn(Kind) -> bool,
        result: JobResult,
    ) -> (Kind, u32) {
        let (job, kind) = self.catalog.read(|all| {
            let jobs = all.jobs_of_video(video);
            let mut jobs = jobs.filter(|job| job.state == State::Waiting && is_match(job.kind));
            let job = jobs.next().expect("a job of this kind waits");
            (job.id, job.kind)
        });
        let lease_until = Timestamp::from_millis(i64::MAX / 2);
        let node = ME;
        let assign = AssignJob::new(job, node, lease_until);
        let reply = self.propose(Command::AssignJob(assign)).await;
        let Reply::JobAssigned { epoch, .. } = reply else {
            panic!("the job waits");
        };
        let finish = commands::finish_job(job, epoch, node, result);
        self.propose(finish).await;
        (kind, epoch)
    }

    pub(super) async fn trash(&self, command: TrashCommand) {
        self.propose(Command::Trash(command)).await;
    }
}

fn probe() -> Probe {
    ProbeBuilder::new(1920, 1080, FRAMES)
        .container("mov")
        .build()
}
