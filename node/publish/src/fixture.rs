//! Test fixtures: a catalogue with videos, and finished units in an outbox.

#![allow(clippy::unwrap_used, reason = "only tests use it")]

use catalog::access::caller::Caller;
use catalog::command::AssignJob;
use std::path::{Path, PathBuf};
use testkit::{commands, samples};

use catalog::cluster::node::Node;
use catalog::command::{JobResult, UnitTotals};
use catalog::playback::DeliveryCommand;
use catalog::render::job::{Kind, State};
use catalog::render::on_demand::{RequestSegment, Stream, Viewer};
use catalog::{Command, Reply};
use coordinator::raft;
use coordinator::raft::Handle;
use protocol::id::{BlobHash, ClusterId, GenerationId, JobId, NodeId, UploadId, VideoId};
use protocol::job::Unit;
use protocol::media::manifest::{
    Cell, Manifest, Object, PeakLevel, Peaks, Segment, Sheet, Still, Track, TrackKind,
};
use protocol::media::probe::{Probe, SourceTimecode};
use protocol::media::pull::Layout;
use protocol::media::{FrameRange, FrameRate};
use protocol::time::Timestamp;
use testkit::cluster::render_node;
use testkit::probe::{ProbeBuilder, stereo_track};
use uuid::Uuid;

pub(crate) const ME: NodeId = NodeId(1);

/// The content of a copied pull whose original is `0123456789`.
pub const PULLED: &[u8] = b"these234 are78 the bytes of clip";

/// Options for publishing from `outbox` on the leader, without a grace period.
pub fn options(outbox: &Path) -> crate::Options {
    crate::Options {
        outbox: outbox.to_owned(),
        outbox_guard: node_storage::folders::Guard::default(),
        retired_grace: std::time::Duration::ZERO,
        growing: true,
        keep: crate::OnWritten::default(),
        statuses: tokio::sync::watch::channel(std::sync::Arc::default()).1,
    }
}

/// A catalogue with one node.
pub async fn library() -> Handle {
    announced(Handle::in_memory(ME)).await
}

/// Like [`library`], but a single-node Raft cluster with its log in `folder`.
pub async fn cluster(folder: &Path) -> Handle {
    let options = raft::Options {
        cluster: Some(ClusterId::from_uuid(Uuid::from_u128(
            0x7000_0000_0000_0000_0000,
        ))),
        ..raft::Options::new(folder, ME, std::sync::Arc::new(Timestamp::default))
    };
    let (catalog, _service) = raft::open(options, raft::NoPeers).await.unwrap();
    announced(catalog).await
}

async fn announced(catalog: Handle) -> Handle {
    let node = Node {
        name: "alpha".to_owned(),
        site: "here".to_owned(),
        version: "0.1.0".to_owned(),
        slots: 2,
        cpu_cores: 2,
        ..render_node(ME)
    };
    catalog
        .propose(Caller::Node, commands::announce(node))
        .await
        .unwrap();
    catalog
}

/// Starts an upload; its ids are derived from `number`.
pub async fn open(
    catalog: &Handle,
    number: u128,
    filename: &str,
    size_bytes: u64,
) -> (VideoId, UploadId) {
    let upload = UploadId::from_uuid(Uuid::from_u128(0x7000_0000_0000_0000_0000 | number));
    let video = VideoId::from_uuid(Uuid::from_u128(0x7000_0000_0000_0000_0000 | number));
    let command = commands::open_upload(upload, video, filename, size_bytes, ME);
    catalog.propose(Caller::Node, command).await.unwrap();
    (video, upload)
}

/// Adds a video with the original `bytes` and a finished probe.
pub async fn probed(
    catalog: &Handle,
    number: u128,
    filename: &str,
    bytes: &[u8],
) -> (VideoId, GenerationId) {
    probed_as(catalog, number, filename, bytes, probe()).await
}

/// Like [`probed`], with the given probe result.
pub async fn probed_as(
    catalog: &Handle,
    number: u128,
    filename: &str,
    bytes: &[u8],
    probe: Probe,
) -> (VideoId, GenerationId) {
    let (video, upload) = open(catalog, number, filename, bytes.len() as u64).await;
    let blob = BlobHash::of(bytes);
    let command = commands::complete_upload(upload, blob, ME);
    catalog.propose(Caller::Node, command).await.unwrap();
    (video, finish_probe(catalog, video, probe).await)
}

/// Finishes the queued probe of `video`, and returns the generation that it starts.
pub async fn finish_probe(catalog: &Handle, video: VideoId, probe: Probe) -> GenerationId {
    for (job, _) in waiting(catalog, video) {
        finish(catalog, job, JobResult::Probe(Box::new(probe.clone()))).await;
    }
    let building = catalog.read(|c| c.video(video).unwrap().building);
    building.expect("a probed video has a generation")
}

/// Requests a segment of the top rendition, without prefetching. Returns its on-demand render.
pub async fn request_segment(catalog: &Handle, parent: GenerationId, segment: u32) -> GenerationId {
    let stream = Stream::Video(0);
    let request = DeliveryCommand::RequestSegment(RequestSegment {
        generation: parent,
        stream,
        segment,
        viewer: Viewer(1),
        prefetch: 0,
        abandoned: Vec::new(),
    });
    catalog
        .propose(Caller::Node, Command::Delivery(request))
        .await
        .unwrap();
    catalog.read(|c| c.on_demand_render(parent, stream, segment).unwrap().id)
}

/// Reports that the files of a generation are lost.
pub async fn lose(catalog: &Handle, generation: GenerationId) {
    let lose = Command::Delivery(DeliveryCommand::LoseGeneration { generation });
    catalog.propose(Caller::Node, lose).await.unwrap();
}

/// Completes all queued units of `video`: writes files to the outbox and finishes the jobs.
pub async fn render(catalog: &Handle, video: VideoId, outbox: &Path) {
    render_some(catalog, video, outbox, |_| true).await;
}

/// Like [`render`], for the units of one generation.
pub async fn render_generation(catalog: &Handle, id: GenerationId, outbox: &Path) {
    let video = catalog.read(|c| c.generation(id).unwrap().video);
    render_where(catalog, video, outbox, |generation, _| generation == id).await;
}

/// Like [`render`], for the units selected by `filter`.
pub async fn render_some(
    catalog: &Handle,
    video: VideoId,
    outbox: &Path,
    filter: impl Fn(Unit) -> bool,
) {
    render_where(catalog, video, outbox, |_, unit| filter(unit)).await;
}

async fn render_where(
    catalog: &Handle,
    video: VideoId,
    outbox: &Path,
    filter: impl Fn(GenerationId, Unit) -> bool,
) {
    for (job, kind) in waiting(catalog, video) {
        let Kind::Unit { generation, unit } = kind else {
            continue;
        };
        if !filter(generation, unit) {
            continue;
        }
        let (renditions, range) = catalog.read(|c| {
            let generation = c.generation(generation).unwrap();
            let range = match unit {
                Unit::Piece(number) | Unit::FilePiece(number) | Unit::Speech(number) => {
                    Some(generation.pieces[number as usize])
                }
                Unit::Subclip | Unit::Proxy => Some(generation.pieces[0]),
                Unit::Audio(_) | Unit::FileAudio | Unit::Stills | Unit::Subtitles => None,
            };
            (generation.up_front().to_vec(), range)
        });
        let folder = outbox.join(generation.to_string()).join(unit.to_string());
        let mut files = Files { folder };
        let mut manifest = Manifest {
            frames: range,
            ..Manifest::default()
        };
        match unit {
            Unit::Piece(number) => {
                for rendition in renditions {
                    manifest
                        .tracks
                        .push(files.video(&rendition, number, range.unwrap().len()));
                }
                manifest.sheets.push(files.sheet(range.unwrap()));
            }
            Unit::Audio(_) => {
                manifest.tracks.push(files.audio());
                manifest.peaks.push(files.peaks());
            }
            Unit::Subclip => {
                let file = files.write("clip", "mp4");
                manifest.layout = copied_pull_layout(catalog, generation, &file);
                manifest.subclip = Some(file);
            }
            Unit::FilePiece(_) | Unit::FileAudio => unreachable!("one node renders whole files"),
            Unit::Speech(_) => manifest.words = Some(files.words(unit)),
            Unit::Subtitles => {
                manifest
                    .subtitles
                    .push(protocol::media::manifest::Subtitles {
                        name: "text-0".to_owned(),
                        language: Some("eng".to_owned()),
                        label: None,
                        segments: vec![protocol::media::manifest::TextSegment {
                            object: files.cues(),
                            duration_ms: 1000,
                        }],
                    });
            }
            Unit::Proxy => {
                manifest.proxy = Some(protocol::media::manifest::Proxy {
                    object: files.write("proxy", "mov"),
                    facts: probe(),
                    decoded: probe().video.frames,
                    alike: probe().video.frames,
                    frame_map: None,
                });
            }
            Unit::Stills => {
                for class in [320, 640, 1280] {
                    for ending in ["jpg", "webp"] {
                        manifest.stills.push(files.still(class, ending));
                    }
                }
                manifest.raw_probe = Some(files.write("probe", "json"));
            }
        }
        let text = serde_json::to_vec(&manifest).unwrap();
        std::fs::write(files.folder.join(Manifest::FILE_NAME), text).unwrap();
        let totals = UnitTotals {
            objects: u32::try_from(manifest.objects().count()).unwrap(),
            size_bytes: manifest.size_bytes(),
            frames: range.map_or(0, FrameRange::len),
            bad_frames: 0,
            ..Default::default()
        };
        finish(catalog, job, JobResult::Unit(totals)).await;
    }
}

/// If `generation` is a pulled file with copied frames, a layout that inserts the bytes 2 to 4 and
/// 7 to 8 of its original into `stored`.
fn copied_pull_layout(
    catalog: &Handle,
    generation: GenerationId,
    stored: &Object,
) -> Option<Layout> {
    let pull = catalog.read(|all| all.generation(generation)?.pull.clone())?;
    pull.preset.is_none().then(|| Layout {
        size_bytes: stored.size_bytes + 5,
        blake3: BlobHash::of(PULLED),
        extents: vec![[5, 2, 3].into(), [4, 7, 2].into()],
    })
}

pub fn waiting(catalog: &Handle, video: VideoId) -> Vec<(JobId, Kind)> {
    catalog.read(|c| {
        let jobs = c
            .jobs_of_video(video)
            .filter(|job| job.state == State::Waiting);
        jobs.map(|job| (job.id, job.kind)).collect()
    })
}

async fn finish(catalog: &Handle, job: JobId, result: JobResult) {
    let assign = Command::AssignJob(AssignJob::new(
        job,
        ME,
        Timestamp::from_millis(i64::MAX / 2),
    ));
    let Ok(Reply::JobAssigned { epoch, .. }) = catalog.propose(Caller::Node, assign).await else {
        panic!("the job waits");
    };
    let command = commands::finish_job(job, epoch, ME, result);
    catalog.propose(Caller::Node, command).await.unwrap();
}

struct Files {
    folder: PathBuf,
}

impl Files {
    fn write(&mut self, stem: &str, ending: &str) -> Object {
        let bytes = format!("these are the bytes of {stem}").into_bytes();
        samples::write_object(&self.folder, stem, ending, &bytes)
    }

    /// The English word "spoken", in the first second.
    fn words(&self, unit: Unit) -> Object {
        let json = br#"{"start_ms":0,"language":"en","words":[{"text":"spoken","start_ms":500,"end_ms":900}]}"#;
        samples::write_object(&self.folder, &unit.to_string(), "json", json)
    }

    /// The subtitle "embedded", in the first second.
    fn cues(&self) -> Object {
        let text = b"WEBVTT\n\n00:00:00.500 --> 00:00:00.900\nembedded\n";
        samples::write_object(&self.folder, "text-0/000000", "vtt", text)
    }

    fn video(&mut self, rendition: &protocol::media::Rendition, number: u32, frames: u64) -> Track {
        let name = &rendition.name;
        Track {
            name: name.clone(),
            kind: TrackKind::Video {
                resolution: rendition.resolution,
                frame_rate: FrameRate::new(30000, 1001).unwrap(),
            },
            codec: "avc1.64001f".to_owned(),
            timescale: 30000,
            init: self.write(&format!("{name}/init"), "mp4"),
            segments: vec![Segment {
                object: self.write(&format!("{name}/{number:06}"), "m4s"),
                duration: frames * 1001,
                frames: u32::try_from(frames).unwrap(),
                keys: Vec::new(),
            }],
        }
    }

    fn audio(&mut self) -> Track {
        samples::aac_track(
            self.write("audio/init", "mp4"),
            vec![Segment {
                object: self.write("audio/000000", "m4s"),
                duration: 48000 * 2,
                frames: 94,
                keys: Vec::new(),
            }],
        )
    }

    fn sheet(&mut self, frames: FrameRange) -> Sheet {
        let rate = FrameRate::new(30000, 1001).unwrap();
        let cells = (frames.start..frames.end).step_by(30).map(|frame| Cell {
            frame,
            at_ns: rate.frame_to_ns(frame),
        });
        Sheet {
            object: self.write(&format!("sprites/{:08}", frames.start), "jpg"),
            cell: samples::resolution(192, 108),
            columns: 2,
            cells: cells.collect(),
        }
    }

    fn peaks(&mut self) -> Peaks {
        Peaks {
            object: self.write("audio/peaks", "dat"),
            track: "audio".to_owned(),
            sample_rate: 48000,
            channels: 2,
            levels: vec![PeakLevel {
                samples_per_bucket: 256,
                buckets: 376,
                offset: 0,
            }],
        }
    }

    fn still(&mut self, class: u32, ending: &str) -> Still {
        samples::still(
            class,
            class * 9 / 16,
            self.write(&format!("thumb-{class}"), ending),
        )
    }
}

/// Probe result for a 30-second video, which is rendered in four pieces.
pub fn long_probe() -> Probe {
    let mut probe = probe();
    probe.video.frames = 900;
    probe.video.duration_ns = 30_030_000_000;
    probe.video.random_access = true;
    probe
}

/// Probe result for two seconds of 1080p at 29.97 frames per second, with stereo audio.
pub fn probe() -> Probe {
    let mut probe = ProbeBuilder::new(1920, 1080, 60)
        .frame_rate(30_000, 1001)
        .audio(stereo_track("aac", 2_000_000_000))
        .build();
    probe.timecode = Some(SourceTimecode {
        text: "01:00:00;00".to_owned(),
        drop_frame: true,
        source: "tmcd".to_owned(),
    });
    probe
}
