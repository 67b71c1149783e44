//! Checks the encoding of every inter-process message at every format level. See [`Golden`].

mod downloads;
mod origin;

use protocol::api_token::Secret;
use protocol::blob::{Credit, Pacing, RangeResponse, ReadRange};
use protocol::cluster::node_status::{
    self, Hold, Link, PauseReason, SiteTraffic, SpeechEngine, StatusReport, VitalsReply,
};
use protocol::cluster::throughput::{Processor, Product, SourceKind, Throughput};
use protocol::cluster::{bandwidth, ca, config_file, join, raft, rendition, result};
use protocol::error_code::ErrorCode;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::format_level::{FormatLevel, FormatLevels};
use protocol::gpu::{GpuState, GpuStatus};
use protocol::id::{BlobHash, CardId, ClusterId, JobId, NodeId, UploadId, VideoId};
use protocol::job::LogLine;
use protocol::time::Timestamp;
use protocol::upload::{self, ChunkHash, ChunkMap, FileKey, Proof, Refused, card, spool};
use testkit_base::golden::Golden;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/messages/golden");

/// Hashes of the golden files of released format levels, starting with level 1.
const RELEASED: [&str; 6] = [
    "a97d13f527530d5cd16aba7fe86a6d01c85c2526048dac059653b4acce04ceb4",
    "3b25bfbe345d9655253959ef787d4e3c2275a6a64a0e7e9ee0974b82127ef2e9",
    "68f9b75fa55ed199575a15e6d80af5c22afc4a8feddb704cb079023eebd8c155",
    "8e089b2edbb11938665018291d5f3ab0c57c3519391b4018571ac3eded70dbd8",
    "c01a8246465186f1b2fca52935b479d23d65e160e134782c706c580ecad5b5c9",
    "96edb139cbf2d947c65a79b9d5a3871d3a94cf628031a574ef3fd8b82f082884",
];

fn at(millis: i64) -> Timestamp {
    Timestamp::from_millis(1_795_377_600_000 + millis)
}

fn upload_id() -> UploadId {
    UploadId::derived(at(0), 1, 2)
}

fn video() -> VideoId {
    VideoId::derived(at(0), 3, 4)
}

fn hash() -> BlobHash {
    BlobHash::of(b"original")
}

fn chunk() -> ChunkHash {
    ChunkHash::from_bytes([7; 32])
}

fn finished_with_storage() -> upload::Answer {
    let storage = upload::Storage {
        nodes: vec!["lyon-1".to_owned(), "lyon-2".to_owned()],
        required_copies: 2,
        safe: true,
        waiting_to_sync: true,
        disconnected: true,
        unreachable_sites: vec!["berlin".to_owned()],
    };
    upload::Answer::Finished {
        video: video(),
        hash: hash(),
        storage: Some(storage),
    }
}

fn location() -> card::CardLocation {
    card::CardLocation {
        files: None,
        expected: None,
        card: CardId::derived(at(0), 5, 6),
        name: "A001 名".to_owned(),
        path: "CLIP/C0001.MP4".to_owned(),
    }
}

fn refused() -> Refused {
    Refused {
        code: ErrorCode::ChunkMismatch,
        message: "The chunk is damaged.".to_owned(),
    }
}

fn put() -> upload::Put {
    upload::Put {
        upload: upload_id(),
        index: 300,
        hash: chunk(),
        length: 4 << 20,
    }
}

fn upload_requests(golden: &mut Golden) {
    use upload::Request;
    let open = upload::Open {
        key: FileKey::new("a.mov", 1 << 33, at(0), &chunk(), &chunk()),
        filename: "Ünïcode 名.mov".to_owned(),
        size_bytes: 1 << 33,
        fresh: false,
        here: true,
        first: Some(chunk()),
        secret: Some(Secret::from_bytes([7; 32])),
        location: Some(location()),
        project: None,
        sequence: None,
        intake: None,
        digest: None,
    };
    let listed = upload::Open {
        digest: Some("md5".to_owned()),
        ..open.clone()
    };
    golden.check("upload_request_open_digest", &Request::Open(listed));
    let known = upload::Known {
        hash: hash(),
        size_bytes: 1 << 33,
        filename: "a.mov".to_owned(),
        proof: Proof::new(&[1; 32], &hash(), b"parts"),
        location: None,
        intake: None,
    };
    let intake = upload::Intake {
        source_folder: "/mnt/名".to_owned(),
        detect: upload::Detect::CARD,
        ..Default::default()
    };
    let planned = upload::Open {
        intake: Some(Box::new(intake.clone())),
        ..open.clone()
    };
    golden.check("upload_request_open_intake", &Request::Open(planned));
    let planned = upload::Known {
        intake: Some(Box::new(intake)),
        ..known.clone()
    };
    golden.check("upload_request_known_intake", &Request::Known(planned));
    let finish = upload::Finish {
        upload: upload_id(),
        hash: hash(),
    };
    let empty = upload::Empty {
        location: location(),
        secret: None,
        project: None,
    };
    let query = upload::QueryStatus {
        size_bytes: 1 << 33,
    };
    for (name, request) in [
        ("open", Request::Open(open)),
        ("put", Request::Put(put())),
        ("finish", Request::Finish(finish)),
        ("look", Request::QueryStatus(query)),
        ("known", Request::Known(known)),
        ("empty", Request::Empty(empty)),
    ] {
        golden.check(&format!("upload_request_{name}"), &request);
    }
    batches(golden);
}

fn batches(golden: &mut Golden) {
    use upload::batch::{File, Outcome, Sender};
    use upload::{Answer, Request};
    let sender = Sender {
        secret: Some(Secret::from_bytes([7; 32])),
        project: None,
    };
    let file = File {
        location: location(),
        size_bytes: 300,
        hash: hash(),
        intake: None,
    };
    let stored = Outcome::Stored {
        video: video(),
        upload: Some(upload_id()),
        storage: None,
    };
    golden.check("upload_request_batch", &Request::Batch(sender));
    golden.check_since(4, "upload_batch_files", &vec![file]);
    golden.check("upload_answer_wanted", &Answer::Wanted(vec![true, false]));
    let batched = Answer::Batched(vec![stored, Outcome::Declined]);
    golden.check("upload_answer_batched", &batched);
}

fn upload_answers(golden: &mut Golden) {
    use upload::Answer;
    let mut have = ChunkMap::new(20);
    have.insert(3);
    let opened = upload::Opened {
        upload: upload_id(),
        video: video(),
        chunk_size: 4 << 20,
        have,
        finished: Some(hash()),
        expires_at: at(1),
        copies: 2,
        storage: None,
    };
    let seen = upload::NodeUploadStatus {
        node: "berlin-1".to_owned(),
        site: "berlin".to_owned(),
        free_bytes: 1 << 40,
        uploads: 3,
        cpu_permille: 250,
        is_closed: false,
        http_port: 8080,
        has_same_size_file: true,
        peers: vec![upload::PeerAddress {
            node: "lyon-1".to_owned(),
            address: "10.0.0.2:7443".to_owned(),
        }],
    };
    let (index, copies) = (300, 2);
    for (name, answer) in [
        ("opened", Answer::Opened(opened)),
        ("stored", Answer::Stored { index, copies }),
        ("verifying", Answer::Verifying { done_bytes: 70_000 }),
        (
            "finished",
            Answer::Finished {
                storage: None,
                video: video(),
                hash: hash(),
            },
        ),
        ("refused", Answer::Refused(refused())),
        ("seen", Answer::Seen(seen)),
        (
            "elsewhere",
            Answer::Elsewhere {
                node: "lyon-1".to_owned(),
                address: "10.0.0.2:7443".to_owned(),
            },
        ),
        (
            "known",
            Answer::Known {
                storage: None,
                video: video(),
                was_there: true,
            },
        ),
        ("finished_with_storage", finished_with_storage()),
        ("unknown", Answer::Unknown),
        ("filed", Answer::Filed),
    ] {
        golden.check(&format!("upload_answer_{name}"), &answer);
    }
}

fn chunks(golden: &mut Golden) {
    use spool::{Answer, Request};
    let upload = upload_id();
    golden.check("spool_request_put", &Request::Put(put()));
    golden.check("spool_request_list", &Request::List { upload, from: 300 });
    golden.check(
        "spool_request_fetch",
        &Request::Fetch { upload, index: 300 },
    );
    golden.check("spool_answer_stored", &Answer::Stored { index: 300 });
    golden.check("spool_answer_listed", &Answer::Listed(vec![(300, chunk())]));
    golden.check("spool_answer_found", &Answer::Found { length: 4 << 20 });
    golden.check("spool_answer_refused", &Answer::Refused(refused()));
    let range = ReadRange {
        blob: hash(),
        offset: 1 << 33,
        length: 4 << 20,
        pacing: Pacing::default(),
        frame: None,
        pages: None,
    };
    golden.check("blob_request", &range);
    golden.check("blob_answer_missing", &RangeResponse::Missing);
    let found = RangeResponse::Found {
        size_bytes: 1 << 33,
        length: 4 << 20,
    };
    golden.check("blob_answer_found", &found);
}

fn joining(golden: &mut Golden) {
    let for_key = ca::Request {
        ca_pem: "authority".to_owned(),
        needs_key: true,
        ..Default::default()
    };
    golden.check_since(4, "ca_request", &for_key);
    let for_totp = ca::Request {
        totp_secrets: vec![BlobHash::of(b"secret")],
        ..Default::default()
    };
    golden.check_since(5, "ca_request_totp", &for_totp);
    let for_https = ca::Request {
        needs_key: false,
        https: Some(ca::HttpsRequest {
            hosts: vec!["a.example".to_owned()],
            ca_names: vec!["10.0.0.0/24".to_owned()],
            at: at(0),
        }),
        ..for_key
    };
    golden.check_since(5, "ca_request_https", &for_https);
    let responses = [Ok("key".to_owned()), Err("not a voter".to_owned())].map(ca::Response);
    golden.check_since(4, "ca_responses", &responses.to_vec());
    let token = join::Token {
        authority: hash(),
        secret: [9; 32],
        expires_at: at(0),
        addresses: vec!["10.0.0.1:7443".to_owned()],
    };
    golden.check("join_token", &token);
    let request = config_file::Request { secret: [9; 32] };
    golden.check_since(5, "config_file_request", &request);
    let file = config_file::ConfigFile {
        cluster: ClusterId::derived(at(0), 2, 3),
        role: "voter".to_owned(),
        text: "[[node]]".to_owned(),
    };
    let responses = [Ok(file), Err("expired".to_owned())].map(config_file::Response);
    golden.check_since(5, "config_file_responses", &responses.to_vec());
    let request = join::Request {
        secret: [9; 32],
        name: "berlin-1".to_owned(),
        site: "berlin".to_owned(),
        address: "10.0.0.2:7443".to_owned(),
        public_key: vec![4; 65],
        at: at(0),
        levels: FormatLevels::default(),
        is_mac: false,
    };
    golden.check("join_request", &request);
    let request = join::Request {
        is_mac: true,
        ..request
    };
    golden.check("join_request_mac", &request);
    let admission = join::Admission {
        node: NodeId(2),
        certificate_pem: "certificate".to_owned(),
        authority_pem: "authority".to_owned(),
        authority_key_pem: Some("key".to_owned()),
        level: FormatLevel::default(),
    };
    let admitted = join::Answer::Admitted(Box::new(admission));
    golden.check("join_answer_admitted", &admitted);
    let refused = join::Answer::Refused("the join token is used".to_owned());
    golden.check("join_answer_refused", &refused);
    let unavailable = join::Answer::Unavailable("no leader".to_owned());
    golden.check("join_answer_unavailable", &unavailable);
    let full = join::Answer::PoolFull("300 workers".to_owned());
    golden.check("join_answer_pool_full", &full);
    let authenticated = join::MacAnswer {
        mac: Some([9; 32]),
        answer: admitted,
    };
    golden.check_since(5, "join_mac_answer", &authenticated);
}

fn reports(golden: &mut Golden) {
    let vitals = StatusReport {
        node: NodeId(2),
        at: at(0),
        cpu_permille: 251,
        memory_total_bytes: 8 << 30,
        memory_used_bytes: 1 << 30,
        disk_total_bytes: 1 << 40,
        disk_free_bytes: 1 << 39,
        applied: 70_000,
        disk_reserve_bytes: 1 << 30,
        link_bytes_per_s: 100_000_000,
        rest: Some(PauseReason::InUse),
        links: vec![Link {
            to: NodeId(3),
            rtt_us: Some(300),
            bytes_per_s: 0,
        }],
        cache_bytes: 1,
        scratch_bytes: 2,
        ..Default::default()
    };
    golden.check("vitals", &vitals);
    let held = StatusReport {
        hold: Some(Hold::ShuttingDown),
        publish_problem: Some("the origin is full".to_owned()),
        ..vitals.clone()
    };
    golden.check("vitals_held", &held);
    let busy = StatusReport {
        is_cpu_busy: true,
        started_with: Some([("render.sandbox".to_owned(), 7)].into()),
        ..vitals.clone()
    };
    golden.check("vitals_busy", &busy);
    let archiving = StatusReport {
        archives: vec![node_status::ArchiveReport {
            name: "tape".to_owned(),
            problem: Some("it is full".to_owned()),
            transfers: vec![(hash(), 1 << 33)],
            is_blocked: true,
        }],
        ..vitals.clone()
    };
    golden.check("vitals_archiving", &archiving);
    let condition = protocol::cluster::alert::Condition {
        name: "ReelmeshOriginDown".to_owned(),
        subject: "a".to_owned(),
        value: 1,
        cause: Some("it is full".to_owned()),
    };
    let troubled = StatusReport {
        conditions: vec![condition],
        ..vitals.clone()
    };
    golden.check("vitals_conditions", &troubled);
    let transcribing = StatusReport {
        speech_engine: Some(SpeechEngine { uses_gpu: true }),
        ..vitals.clone()
    };
    golden.check("vitals_speech_engine", &transcribing);
    let incomplete = StatusReport {
        missing_elements: vec!["av1dec".to_owned()],
        ..vitals.clone()
    };
    golden.check("vitals_missing_elements", &incomplete);
    let failing = StatusReport {
        problems: vec![node_status::NodeProblem {
            kind: node_status::ProblemKind::Task,
            name: "scrub".to_owned(),
            text: "cannot read".to_owned(),
        }],
        shares_originals_with: vec![NodeId(3)],
        ..vitals.clone()
    };
    golden.check("vitals_problems", &failing);
    origin::check(golden, &vitals);
    let gpu = GpuStatus {
        id: "nvidia0".to_owned(),
        name: "GPU".to_owned(),
        state: GpuState::Busy,
        slots: 2,
        encoder: Some("nvh264enc".to_owned()),
        decodes: vec!["HEVC".to_owned()],
        filters: vec!["scale".to_owned()],
        problems: vec!["None.".to_owned()],
    };
    golden.check_since(3, "gpu_status", &gpu);
    let throughput = Throughput {
        product: Product::Proxy,
        source: SourceKind {
            codec: "hevc".to_owned(),
            bit_depth: 10,
            is_hdr: true,
            is_large: false,
        },
        processor: Processor::Gpu,
        megapixels_per_s: 700,
    };
    golden.check_since(3, "throughput", &throughput);
    let reply = VitalsReply {
        now: at(1),
        reports: vec![vitals],
    };
    golden.check("vitals_reply", &reply);
}

fn results(golden: &mut Golden) {
    use result::{LogQuery, Offer, Reply, Request};
    let job = JobId::derived(at(0), 7, 8);
    let offer = Request::Offer(Offer {
        job,
        epoch: 4,
        manifest_bytes: 300,
        files_bytes: 1 << 33,
        is_last_resort: true,
    });
    golden.check_since(3, "result_request_offer", &offer);
    let lines = vec![LogLine {
        at: at(0),
        text: "Started.".to_owned(),
    }];
    golden.check_since(3, "result_request_log", &Request::Log { job, lines });
    let failure = Failure::new(
        FailureClass::Verification,
        FailureCode::ResultMismatch,
        "Too short.",
        "",
    );
    let replies = vec![
        Reply::Ready,
        Reply::Accepted,
        Reply::NoLease,
        Reply::Invalid(failure),
        Reply::Busy,
        Reply::Unavailable("the origin is full".to_owned()),
    ];
    golden.check_since(3, "result_replies", &replies);
    let worker = Some(NodeId::FIRST_POOL_WORKER);
    golden.check("log_query_of_worker", &LogQuery { job, worker });
}

fn sites(golden: &mut Golden) {
    use bandwidth::{Class, Direction, Response};
    let requests = [
        (Direction::In, Class::Viewer),
        (Direction::Out, Class::Proxy),
        (Direction::Out, Class::Original),
    ];
    let requests = requests.map(|(direction, class)| bandwidth::Request {
        direction,
        class,
        bytes: 70_000,
    });
    golden.check_since(3, "bandwidth_requests", &requests.to_vec());
    let responses = vec![Response::Granted, Response::Busy];
    golden.check_since(3, "bandwidth_responses", &responses);
    let range = ReadRange {
        blob: hash(),
        offset: 1 << 33,
        length: 4 << 20,
        pacing: Pacing {
            class: Class::Original,
            needs_credit: true,
        },
        frame: None,
        pages: None,
    };
    golden.check("blob_request_paced", &range);
    let frame = Some(protocol::blob::InPlaceFrame {
        video: VideoId::derived(at(0), 1, 2),
        number: 1001,
        size_bytes: 70_000,
        modified_ns: 1 << 60,
    });
    golden.check("blob_request_frame", &ReadRange { frame, ..range });
    let pages = Some(protocol::blob::Pages::of(0, &(4096..300_000)));
    golden.check("blob_request_pages", &ReadRange { pages, ..range });
    golden.check("blob_answer_changed", &RangeResponse::Changed);
    golden.check_since(3, "blob_credit", &Credit { bytes: 70_000 });
    let read = rendition::ReadFile {
        key: "hls/video/generation/master.m3u8".to_owned(),
        offset: 300,
        length: u64::MAX,
        fingerprint: Some(hash()),
        fetch: None,
    };
    golden.check_since(3, "rendition_request", &read);
    downloads::check(golden, read);
    let found = rendition::FileResponse::Found {
        size_bytes: 1 << 33,
        length: 300,
    };
    let responses = vec![rendition::FileResponse::Missing, found];
    golden.check_since(3, "rendition_responses", &responses);
    golden.check_since(3, "verify_request", &hash());
    golden.check_since(3, "verify_responses", &vec![false, true]);
    let traffic = SiteTraffic {
        sent_bytes_per_s: 1,
        received_bytes_per_s: 2,
        originals_to_receive_bytes: 3,
        originals_to_send_bytes: 4,
        renditions_to_receive_bytes: 5,
        renditions_to_send_bytes: 1 << 33,
        waiting_to_sync: 7,
    };
    golden.check_since(3, "site_traffic", &traffic);
}

fn raft(golden: &mut Golden) {
    use raft::Kind;
    let kinds = [
        Kind::Append,
        Kind::Vote,
        Kind::PreVote,
        Kind::TransferLeader,
        Kind::SnapshotOffer,
        Kind::SnapshotChunk,
        Kind::SnapshotInstall,
        Kind::Propose,
        Kind::ReadIndex,
        Kind::Change,
        Kind::Quarantine,
    ];
    let kinds = kinds.map(|kind| raft::Request {
        kind,
        body: vec![1, 2, 3],
    });
    golden.check("raft_requests", &kinds.to_vec());
    golden.check("raft_answer_body", &raft::Answer::Body(vec![1, 2, 3]));
    let failed = raft::Answer::Failed("not a member".to_owned());
    golden.check("raft_answer_failed", &failed);
    let kinds = vec![Kind::VoterProof, Kind::IsVoter];
    golden.check_since(6, "raft_voter_proof_kinds", &kinds);
    golden.check_since(6, "raft_retentions_kind", &Kind::Retentions);
    golden.check_since(6, "raft_answer_needs_proof", &raft::Answer::NeedsProof);
}

#[test]
fn the_bytes_of_messages_never_change() {
    let mut golden = Golden::read(FOLDER);
    upload_requests(&mut golden);
    upload_answers(&mut golden);
    chunks(&mut golden);
    joining(&mut golden);
    reports(&mut golden);
    results(&mut golden);
    sites(&mut golden);
    raft(&mut golden);
    golden.finish(&RELEASED);
}
