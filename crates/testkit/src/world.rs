//! A test catalogue that records its command log, with helpers for short ids and random commands.

#![allow(clippy::cast_possible_truncation, reason = "test numbers are small")]

use catalog::command::{
    AssignJob, ChangeSubclip, CreateSubclip, FinishJob, LoseUnit, ReleaseJob, RenewLease,
};
use std::collections::BTreeMap;

use catalog::cluster::node::Node;
use catalog::command::{JobResult, UnitTotals};
use catalog::editing::file::Replacer;
use catalog::editing::proxy::{CreateProxy, ProxyCommand};
use catalog::invariant;
use catalog::library::bins::{CreateBin, RenameBin};
use catalog::library::tags::SetLabels;
use catalog::library::trash::TrashCommand;
use catalog::render::generation::{Generation, Stage};
use catalog::render::job::{Job, Kind, State};
use catalog::render::scheduler::{Decision, View};
use catalog::review::comment::{ChangeComment, ChangeReply, CreateComment, CreateReply};
use catalog::review::{OrderSubclips, ReviewCommand};
use catalog::upload::card::{AddFile, CardCommand};
use catalog::upload::offline;
use catalog::upload::resume::{
    AdoptOriginal, Gathered, IngestCommand, Mirror, MirrorUpload, MoveUpload, OpenWithKey,
};
use catalog::{Catalog, Command, Outcome, Stamp};
use protocol::cluster::node_status::StatusReport;
use protocol::codec;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::format_level::FormatLevel;
use protocol::id::{
    BinId, BlobHash, CardId, CommentId, NodeId, ProxyId, ReplyId, SubclipId, UploadId, VideoId,
};
use protocol::job::{Progress, Unit};
use protocol::marker::Colour;
use protocol::media::FrameRange;
use protocol::media::probe::{AudioTrack, Probe};
use protocol::preset::{BurnIn, EditCodec, Preset};
use protocol::subclip::Mode;
use protocol::time::{Span, Timestamp};
use protocol::upload::{ChunkHash, FileKey};

use crate::cluster::{render_node, status_report};
use crate::probe::{ProbeBuilder, stereo_track};
use crate::{commands, samples};

/// Start time of all scripts.
pub const START_MS: i64 = 1_795_377_600_000;

/// A catalogue and the log of its commands.
#[derive(Debug, Clone, Default)]
pub struct World {
    pub catalog: Catalog,
    pub log: Vec<(Stamp, Command)>,
}

impl World {
    /// An empty catalogue at format level `level`.
    pub fn at_level(level: FormatLevel) -> Self {
        Self {
            catalog: Catalog::at_level(level),
            log: Vec::new(),
        }
    }

    pub fn apply(&mut self, at: Timestamp, command: Command) -> Outcome {
        let stamp = Stamp {
            // Two commands per log entry, like a batch.
            index: 1 + self.log.len() as u64 / 2,
            sequence: (self.log.len() % 2) as u16,
            at,
        };
        self.log.push((stamp, command.clone()));
        self.catalog.apply(stamp, command)
    }

    /// Replaces outdated files and splits queued ones, as the leader does while all nodes are online.
    pub fn lead_files(&mut self, at: Timestamp) {
        for command in Replacer::default().step(self.catalog.clone()) {
            self.apply(at, command).reply.expect("it is due");
        }

        let view = View::of(&self.catalog, &fresh_reports(&self.catalog, at), at);
        for plan in view.splits {
            let command = Decision::Split(plan).into();
            self.apply(at, command).reply.expect("it is queued");
        }
    }

    pub fn assert_invariants(&self) {
        let violations = invariant::check(&self.catalog);
        assert!(
            violations.is_empty(),
            "{violations:#?}\nafter {:#?}",
            self.log.last()
        );
    }
}

/// All records encoded, as in a snapshot.
pub fn bytes_of(catalog: &Catalog) -> Vec<u8> {
    catalog
        .records()
        .flat_map(|record| {
            codec::encode_at(FormatLevel::NEWEST, &record).expect("records are small")
        })
        .collect()
}

pub fn at_ms(ms: i64) -> Timestamp {
    Timestamp::from_millis(START_MS + ms)
}

pub fn upload_id(number: u64) -> UploadId {
    UploadId::derived(at_ms(0), number, 1)
}

pub fn video_id(number: u64) -> VideoId {
    VideoId::derived(at_ms(0), number, 2)
}

pub fn subclip_id(number: u64) -> SubclipId {
    SubclipId::derived(at_ms(0), number, 3)
}

pub fn proxy_id(number: u64) -> ProxyId {
    ProxyId::derived(at_ms(0), number, 7)
}

pub fn preset(name: &str, lines: u32) -> Preset {
    Preset {
        name: name.to_owned(),
        version: 0,
        codec: EditCodec::ProresLt,
        lines,
        lut: None,
        burn_in: BurnIn::default(),
        colour_transform: false,
        synced_audio: false,
        overlays: None,
    }
}

pub fn bin_id(number: u64) -> BinId {
    BinId::derived(at_ms(0), number, 4)
}

pub fn card_id(number: u64) -> CardId {
    CardId::of_key(&number.to_string())
}

pub fn comment_id(number: u64) -> CommentId {
    CommentId::derived(at_ms(0), number, 5)
}

pub fn reply_id(number: u64) -> ReplyId {
    ReplyId::derived(at_ms(0), number, 6)
}

pub fn blob(number: u64) -> BlobHash {
    BlobHash::of(&number.to_be_bytes())
}

pub fn file_key(number: u64) -> FileKey {
    let hash = ChunkHash::from_bytes([0; 32]);
    FileKey::new("a.mov", number, at_ms(0), &hash, &hash)
}

pub fn node(id: u64) -> Node {
    Node {
        name: char::from(b'a' + (id as u8 - 1) % 26).to_string(),
        site: "here".to_owned(),
        version: "0.1.0".to_owned(),
        cpu_cores: 4,
        ..render_node(NodeId(id))
    }
}

/// A current status report for every node of `catalog`.
pub fn fresh_reports(catalog: &Catalog, at: Timestamp) -> BTreeMap<NodeId, StatusReport> {
    catalog
        .nodes()
        .map(|node| (node.id, status_report(node.id, at)))
        .collect()
}

pub fn probe(width: u32, height: u32, frames: u64, has_audio: bool) -> Probe {
    // Only videos with an odd frame count allow random access, so that only some videos are split
    // into pieces.
    let mut builder =
        ProbeBuilder::new(width, height, frames).random_access(!frames.is_multiple_of(2));
    if has_audio {
        builder = builder.audio(AudioTrack {
            language: Some("eng".to_owned()),
            ..stereo_track("aac", 1_000_000_000)
        });
    }
    builder.build()
}

pub fn failure(class: FailureClass) -> Failure {
    Failure::new(
        class,
        FailureCode::named("test"),
        "It did not work.",
        "nothing to add",
    )
}

/// The commands that assign `job`, finish it, and publish its unit to the origin.
pub fn rendered(catalog: &Catalog, job: &Job, lease_until: Timestamp) -> [Command; 3] {
    let Kind::Unit { generation, unit } = job.kind else {
        panic!("a probe has no unit");
    };
    let (node, epoch) = (NodeId(1), job.epoch + 1);
    let result = result_of(catalog, job);
    [
        Command::AssignJob(AssignJob::new(job.id, node, lease_until)),
        commands::finish_job(job.id, epoch, node, result),
        commands::publish_unit(generation, unit, epoch),
    ]
}

/// The result that a correct worker would report for `job`.
pub fn result_of(catalog: &Catalog, job: &Job) -> JobResult {
    match job.kind {
        Kind::Probe => JobResult::Probe(Box::new(probe(1920, 1080, 1500, true))),
        Kind::Unit { generation, unit } => {
            let generation = catalog.generation(generation).expect("jobs have one");
            JobResult::Unit(totals(generation, unit))
        }
    }
}

/// The totals that a correct worker would report for `unit`.
pub fn totals(generation: &Generation, unit: Unit) -> UnitTotals {
    UnitTotals {
        objects: 3,
        size_bytes: 1000,
        frames: match unit {
            Unit::Piece(number) | Unit::FilePiece(number) => {
                generation.pieces[number as usize].len()
            }
            Unit::Subclip | Unit::Proxy => generation.pieces[0].len(),
            Unit::Audio(_) | Unit::FileAudio | Unit::Stills | Unit::Subtitles | Unit::Speech(_) => {
                0
            }
        },
        bad_frames: 0,
        ..Default::default()
    }
}

/// A complete upload that node 1 received while it was disconnected.
pub fn offline_file(number: u64) -> offline::File {
    offline::File {
        upload: upload_id(number),
        video: video_id(number),
        filename: format!("{number}.mov"),
        size_bytes: 10,
        blob: Some(blob(number)),
        by: None,
        token: None,
        key: None,
        location: None,
        at: at_ms(0),
        node: NodeId(1),
        copies: vec![NodeId(1)],
        render: None,
        failure: None,
        intake: None,
    }
}

/// A random review command for existing or missing records.
pub fn some_review_command(pick: u16, twist: u8) -> ReviewCommand {
    let number = u64::from(pick % 6);
    let odd = twist.is_multiple_of(8);
    let text = ["fine", "two\nlines", "", "\u{7}"][usize::from(pick % 4)].to_owned();
    let author = ["Ruth", ""][usize::from(pick % 2)].to_owned();
    let comment = comment_id(u64::from(pick % 5));
    let reply = reply_id(u64::from(pick % 7));
    let bin = bin_id(u64::from(pick % 3));
    match twist % 11 {
        0 => ReviewCommand::CreateBin(CreateBin {
            bin,
            name: ["A", "a", "B", ""][usize::from(pick % 4)].to_owned(),
            ..Default::default()
        }),
        1 => ReviewCommand::RenameBin(RenameBin {
            bin,
            name: ["A", "C"][usize::from(pick % 2)].to_owned(),
        }),
        2 if odd => ReviewCommand::DeleteBin { bin },
        3 => ReviewCommand::OrderSubclips(OrderSubclips {
            video: video_id(number),
            subclips: (0..u64::from(pick % 4)).rev().map(subclip_id).collect(),
        }),
        4 | 5 => ReviewCommand::CreateComment(CreateComment {
            comment,
            video: video_id(number),
            frames: FrameRange {
                start: u64::from(pick % 700),
                end: u64::from(pick % 1600),
            },
            colour: Colour::ALL[usize::from(pick % 6)],
            text,
            author,
            ..Default::default()
        }),
        6 => ReviewCommand::ChangeComment(ChangeComment {
            comment,
            frames: odd.then_some(FrameRange { start: 1, end: 2 }),
            text: pick.is_multiple_of(3).then_some(text),
            resolved: pick.is_multiple_of(2).then_some(pick.is_multiple_of(4)),
            by: author,
            ..Default::default()
        }),
        7 if odd => ReviewCommand::DeleteComment { comment },
        8 => ReviewCommand::CreateReply(CreateReply {
            reply,
            comment,
            text,
            author,
            ..Default::default()
        }),
        9 => ReviewCommand::ChangeReply(ChangeReply {
            reply,
            text,
            ..Default::default()
        }),
        10 if odd => ReviewCommand::DeleteReply { reply },
        _ => ReviewCommand::Label(SetLabels {
            videos: (0..number).map(video_id).collect(),
            add_tags: [&["Day"][..], &["day", "x"], &["a,b"], &[]][usize::from(pick % 4)]
                .iter()
                .map(|tag| (*tag).to_owned())
                .collect(),
            remove_tags: [&["DAY"][..], &[]][usize::from(pick % 2)]
                .iter()
                .map(|tag| (*tag).to_owned())
                .collect(),
            add_bins: if odd { vec![bin] } else { Vec::new() },
            remove_bins: if pick.is_multiple_of(5) {
                vec![bin]
            } else {
                Vec::new()
            },
            ..Default::default()
        }),
    }
}

/// Builds a command from a verb and a few numbers, which mostly select existing records of
/// `catalog`.
pub fn some_command(catalog: &Catalog, at: Timestamp, verb: u8, pick: u16, twist: u8) -> Command {
    let number = u64::from(pick % 6);
    let nodes = u64::from(pick % 3) + 1;
    let jobs: Vec<&Job> = catalog.jobs().map(AsRef::as_ref).collect();
    let job = (!jobs.is_empty()).then(|| jobs[usize::from(pick) % jobs.len()]);
    let generations: Vec<_> = catalog.generations().collect();
    let generation =
        (!generations.is_empty()).then(|| generations[usize::from(pick) % generations.len()]);
    // One command in eight is stale or refers to the wrong records.
    let odd = twist.is_multiple_of(8);
    let lease_of = |job: &Job| {
        let node = match job.state {
            State::Running { node, .. } => node,
            _ => job.last_node.unwrap_or(NodeId(nodes)),
        };
        if odd {
            (job.epoch.saturating_sub(1), NodeId(nodes))
        } else {
            (job.epoch, node)
        }
    };
    match (verb % 32, job, generation) {
        (26..=28, ..) => Command::Review(some_review_command(pick, twist)),
        (0, ..) => {
            let mut node = node(nodes);
            node.draining = odd;
            commands::announce(node)
        }
        (1 | 2, ..) => commands::open_upload(
            upload_id(number),
            video_id(if odd { 0 } else { number }),
            ["b.mp4", "A.mov", "ärger.mkv", "", "b.mp4"][usize::from(pick % 5)],
            u64::from(pick) << 28,
            NodeId(nodes),
        ),
        (3, ..) => commands::complete_upload(upload_id(number), blob(number / 2), NodeId(nodes)),
        (4, ..) if odd => Command::AbortUpload {
            upload: upload_id(number),
        },
        (5, ..) if odd => {
            let mut settings = catalog.settings().clone();
            settings.max_lost_attempts = u32::from(pick % 3);
            settings.filename_max_chars = u32::from(pick % 8);
            Command::SetSettings { settings }
        }
        (6, ..) => commands::rename(video_id(number), format!("renamed-{}.mp4", twist % 4)),
        (7, ..) if odd => Command::DeleteVideo {
            video: video_id(number),
        },
        (4 | 5, ..) if twist % 4 == 1 => {
            let video = video_id(number);
            Command::Trash(match twist % 3 {
                0 => TrashCommand::Put { video },
                1 => TrashCommand::Restore { video },
                _ => TrashCommand::Delete { video },
            })
        }
        (7, ..) => Command::Card(if twist == 1 {
            CardCommand::Delete {
                card: card_id(number / 3),
            }
        } else {
            CardCommand::File(AddFile {
                video: (twist != 2).then(|| video_id(number)),
                location: samples::location(
                    card_id(number / 3),
                    ["CLIP/1.MP4", "CLIP/1.XML", "SUB/1.MP4", "/"][usize::from(pick % 4)],
                ),
            })
        }),
        (20, ..) => Command::CreateSubclip(CreateSubclip {
            subclip: subclip_id(u64::from(twist % 8)),
            video: video_id(number),
            name: ["take", "名", "", "a b"][usize::from(twist % 4)].to_owned(),
            frames: FrameRange {
                start: u64::from(pick % 700),
                end: u64::from(pick % 1600),
            },
            mode: Mode::ALL[usize::from(twist % 3)],
            ..Default::default()
        }),
        (21, ..) if odd => Command::DeleteSubclip {
            subclip: subclip_id(u64::from(pick % 8)),
        },
        (21, ..) => Command::ChangeSubclip(ChangeSubclip {
            subclip: subclip_id(u64::from(pick % 8)),
            name: twist
                .is_multiple_of(2)
                .then(|| format!("take {}", twist % 5)),
            frames: twist.is_multiple_of(3).then_some(FrameRange {
                start: 0,
                end: u64::from(twist),
            }),
            mode: twist.is_multiple_of(5).then_some(Mode::Encode),
        }),
        (24, ..) => Command::Ingest(IngestCommand::Open(OpenWithKey {
            open: commands::upload(number, "c.mp4", u64::from(pick) << 28, NodeId(nodes)),
            key: file_key(u64::from(twist % 3)),
        })),
        (25, ..) => Command::Ingest(match twist % 5 {
            0 => IngestCommand::Move(MoveUpload {
                upload: upload_id(number),
                from: NodeId(1),
                to: NodeId(nodes),
                donor: odd.then_some(NodeId(u64::from(pick % 3))),
            }),
            2 => IngestCommand::Gathered(Gathered {
                upload: upload_id(number),
                node: NodeId(nodes),
            }),
            1 => IngestCommand::Mirror(MirrorUpload {
                upload: upload_id(number),
                node: NodeId(nodes),
                mirror: odd.then_some(Mirror {
                    node: NodeId(u64::from(pick % 3)),
                    is_complete: true,
                }),
            }),
            _ => IngestCommand::Adopt(AdoptOriginal {
                video: video_id(u64::from(twist)),
                filename: format!("adopted-{}.mp4", twist % 5),
                size_bytes: u64::from(pick) << 28,
                blob: blob(number / 2),
                intake: None,
            }),
        }),
        (22 | 23, ..) => Command::RenderSubclip {
            subclip: subclip_id(u64::from(pick % 8)),
        },
        (29 | 30, ..) => Command::Proxy(ProxyCommand::Create(CreateProxy {
            proxy: proxy_id(u64::from(twist % 8)),
            video: video_id(number),
            preset: ["prores-proxy", "own", "dnxhr-lb"][usize::from(pick % 3)].to_owned(),
        })),
        (31, ..) => Command::Proxy(match twist % 4 {
            0 => ProxyCommand::Delete {
                proxy: proxy_id(u64::from(pick % 8)),
            },
            1 => ProxyCommand::DeletePreset {
                name: ["own", "prores-lt"][usize::from(pick % 2)].to_owned(),
            },
            _ => ProxyCommand::SavePreset {
                preset: preset(
                    ["own", "Wrong"][usize::from(pick % 2)],
                    60 + u32::from(twist),
                ),
            },
        }),
        (8 | 9, Some(job), _) => Command::AssignJob(AssignJob::new(
            job.id,
            NodeId(nodes),
            at + Span::from_secs(15),
        )),
        (10, Some(job), _) => {
            let (epoch, node) = lease_of(job);
            Command::RenewLease(RenewLease {
                job: job.id,
                epoch,
                node,
                lease_until: at + Span::from_secs(u64::from(twist)),
                progress: Progress {
                    done: twist.into(),
                    total: 255,
                },
            })
        }
        (11 | 12, Some(job), _) => {
            let (epoch, node) = lease_of(job);
            let mut result = result_of(catalog, job);
            if let (JobResult::Unit(totals), true) = (&mut result, twist == 3) {
                totals.frames += 1;
            }
            Command::FinishJob(FinishJob {
                job: job.id,
                epoch,
                node,
                result: if twist == 5 {
                    JobResult::Probe(Box::new(probe(1920, 1080, 0, false)))
                } else {
                    result
                },
            })
        }
        (13, Some(job), _) => {
            let (epoch, node) = lease_of(job);
            let class = if odd {
                FailureClass::Input
            } else {
                FailureClass::Crashed
            };
            commands::fail_job(job.id, epoch, node, failure(class))
        }
        (14, Some(job), _) => Command::ReleaseJob(ReleaseJob {
            job: job.id,
            epoch: lease_of(job).0,
            reason: "test".to_owned(),
            ..Default::default()
        }),
        (15, Some(job), _) if twist.is_multiple_of(4) => Command::CancelJob { job: job.id },
        (15, Some(job), _) => Command::RetryJob { job: job.id },
        (16 | 17, _, Some(generation)) => {
            let units: Vec<_> = generation.units.keys().copied().collect();
            let unit = units[usize::from(twist) % units.len()];
            let job = catalog.jobs_of_video(generation.video).find(|job| {
                job.kind
                    == Kind::Unit {
                        generation: generation.id,
                        unit,
                    }
            });
            let epoch = job.map_or(1, |job| job.epoch).saturating_sub(odd.into());
            if verb % 30 == 17 && twist.is_multiple_of(2) {
                Command::LoseUnit(LoseUnit {
                    generation: generation.id,
                    unit,
                    epoch,
                })
            } else {
                commands::publish_unit(generation.id, unit, epoch)
            }
        }
        (18, _, Some(generation)) => Command::PublishGeneration {
            generation: generation.id,
        },
        (_, _, Some(generation)) if generation.stage == Stage::Retired || odd => {
            Command::ForgetGeneration {
                generation: generation.id,
            }
        }
        _ => commands::announce(node(nodes)),
    }
}

/// Opens an upload.
pub fn add(world: &mut World, number: u64, name: &str, at: i64) {
    let open = commands::open(number, name, 1, NodeId(1));
    world.apply(at_ms(at), open).reply.expect("new");
}

pub fn complete(world: &mut World, number: u64) {
    let complete = commands::complete(number, NodeId(1));
    world.apply(at_ms(0), complete).reply.expect("open");
}

/// Completes the probe of a video.
pub fn finish_probe(world: &mut World, number: u64, found: Probe) {
    let job = world.catalog.jobs_of_video(video_id(number)).next();
    let job = job.expect("a probe waits").id;
    let assign = Command::AssignJob(AssignJob::new(job, NodeId(1), at_ms(15_000)));
    world.apply(at_ms(0), assign).reply.expect("it waits");
    let finish = commands::finish_probe(job, 1, NodeId(1), found);
    world.apply(at_ms(0), finish).reply.expect("it runs");
}
