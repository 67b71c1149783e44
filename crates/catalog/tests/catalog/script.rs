//! Scenarios as text scripts: commands, expected replies, expected state.
//!
//! A line has a time, a verb and its arguments, followed by `=>` and the reply unless that is
//! `done`. `v1/stills` names a job by video and unit, and `c1/clip` the job that renders a
//! subclip's file. A line that starts with `is` checks the state. All invariants are checked after
//! every line.

use catalog::access::api_token::{AccessCommand, CreateApiToken, SetQuota};
use catalog::cluster::membership::{ClusterCommand, DrainNode};
use catalog::command::{
    AssignJob, ChangeSubclip, Command, CompleteUpload, CreateSubclip, FailJob, FinishJob,
    JobResult, LoseUnit, ReleaseJob, RenewLease, UnitTotals,
};
use catalog::editing::proxy::ProxyCommand;
use catalog::library::query::VideoQuery;
use catalog::playback::{DeliveryCommand, RequestUnit};
use catalog::rejection::Reason;
use catalog::render::generation::Stage;
use catalog::render::job::{Job, Kind};
use catalog::render::priority::{PriorityCommand, SetPriority};
use catalog::review::comment::{
    COMMENTS_PER_VIDEO_MAX, ChangeComment, ChangeReply, CreateComment, CreateReply,
    REPLIES_PER_COMMENT_MAX,
};
use catalog::review::{OrderSubclips, ReviewCommand};
use catalog::upload::OpenUpload;
use catalog::upload::card::{AddFile, CardCommand};
use catalog::upload::quota::OpenCharged;
use catalog::upload::resume::{
    AdoptOriginal, Gathered, IngestCommand, Mirror, MirrorUpload, MoveUpload, OpenWithKey,
};
use catalog::{Outcome, Rejection, Reply};
use protocol::failure::FailureClass;
use protocol::id::{GenerationId, JobId, NodeId, ProxyId, SubclipId, VideoId};
use protocol::job::{Priority, Progress, Unit};
use protocol::marker::Colour;
use protocol::media::FrameRange;
use protocol::subclip::Mode;
use protocol::time::{Span, Timestamp};
use testkit::world::{
    World, at_ms, blob, card_id, comment_id, failure, file_key, node, preset, probe, proxy_id,
    reply_id, subclip_id, upload_id, video_id,
};
use testkit::{commands, samples};

#[track_caller]
fn check(script: &str) -> World {
    let mut world = World::default();
    for line in script.lines().map(str::trim).filter(|l| !l.is_empty()) {
        let (input, expected) = line.split_once("=>").unwrap_or((line, "done"));
        let words: Vec<&str> = input.split_whitespace().collect();
        if words[0] == "is" {
            assert_eq!(state_of(&world, words[1]), words[2..].join(" "), "{line}");
            continue;
        }
        let secs: i64 = words[0].trim_end_matches('s').parse().expect("a time");
        let at = at_ms(secs * 1000);
        let command = command_of(&world, at, &words[1..]);
        let outcome = world.apply(at, command);
        assert_eq!(answer_of(&outcome), expected.trim(), "{line}");
        world.assert_invariants();
    }
    world
}

fn answer_of(outcome: &Outcome) -> String {
    match &outcome.reply {
        Ok(Reply::Done) => "done".to_owned(),
        Ok(Reply::Already) => "already".to_owned(),
        Ok(Reply::UploadOpened { .. }) => "opened".to_owned(),
        Ok(Reply::UploadCompleted { .. }) => "completed".to_owned(),
        Ok(Reply::JobAssigned { epoch, .. }) => format!("epoch {epoch}"),
        Ok(Reply::NodeAdmitted { node, .. }) => format!("node {node}"),
        Err(Rejection::NotFound { .. }) => "not found".to_owned(),
        Err(Rejection::Exists { .. }) => "exists".to_owned(),
        Err(Rejection::Stale { .. }) => "stale".to_owned(),
        Err(Rejection::Answered) => "answered".to_owned(),
        Err(Rejection::KeyReused) => "key reused".to_owned(),
        Err(Rejection::WrongState { state, .. }) => state.clone(),
        Err(
            Rejection::Limit { limit, .. }
            | Rejection::Coded(
                Reason::TooLong { limit, .. }
                | Reason::FileTooLarge { limit, .. }
                | Reason::OverQuota { limit, .. }
                | Reason::OutPointAfterEnd { limit, .. },
            ),
        ) => format!("limit {limit}"),
        Err(Rejection::Coded(Reason::Empty(_) | Reason::EmptyRange(_))) => "empty".to_owned(),
        Err(Rejection::Coded(Reason::NotPrintable(_))) => "not printable".to_owned(),
        Err(Rejection::Coded(Reason::UnusablePreset { why, .. })) => format!("not usable: {why}"),
        Err(Rejection::Denied(_)) => "denied".to_owned(),
        Err(Rejection::Coded(reason)) => format!("{reason:?}"),
    }
}

fn state_of(world: &World, what: &str) -> String {
    let catalog = &world.catalog;
    if what == "retired" {
        return catalog.generations_in(Stage::Retired).count().to_string();
    }
    if let Some(name) = what.strip_prefix("used:") {
        let mut tokens = catalog.accounts();
        return tokens
            .find(|token| token.name == name)
            .map_or_else(|| "gone".to_owned(), |token| token.used_bytes.to_string());
    }
    if let Some(number) = what.strip_prefix('h') {
        return catalog
            .references(&blob(number.parse().expect("a number")))
            .to_string();
    }
    if what.starts_with('c') && !what.contains('/') {
        return match catalog.subclip(subclip(what)) {
            None => "gone".to_owned(),
            Some(subclip) => catalog.status_of_subclip(subclip).as_str().to_owned(),
        };
    }
    if what.starts_with('p') && !what.contains('/') {
        return match catalog.proxy(proxy(what)) {
            None => "gone".to_owned(),
            Some(proxy) => catalog.status_of_proxy(proxy).as_str().to_owned(),
        };
    }
    if what.contains('/') {
        return match find_job(world, what) {
            None => "gone".to_owned(),
            Some(job) => job.state.phase().as_str().to_owned(),
        };
    }
    match catalog.video(video(what)) {
        None => "gone".to_owned(),
        Some(video) => match &video.failure {
            None => video.status.as_str().to_owned(),
            Some(failure) => format!("{} {}", video.status.as_str(), failure.code),
        },
    }
}

fn number(word: &str) -> u64 {
    word[1..].parse().expect("a letter and a number")
}

fn video(word: &str) -> VideoId {
    video_id(number(word))
}

fn proxy(word: &str) -> ProxyId {
    proxy_id(number(word))
}

fn subclip(word: &str) -> SubclipId {
    subclip_id(number(word))
}

/// Parses a frame range such as `10-20`.
fn range(word: &str) -> FrameRange {
    let (start, end) = word.split_once('-').expect("in-out");
    FrameRange {
        start: start.parse().expect("a frame"),
        end: end.parse().expect("a frame"),
    }
}

fn mode(word: &str) -> Mode {
    let mut all = Mode::ALL.into_iter();
    all.find(|mode| mode.as_str() == word).expect("a mode")
}

fn node_id(word: &str) -> NodeId {
    NodeId(u64::from(word.as_bytes()[0] - b'a' + 1))
}

fn unit_of(word: &str) -> Unit {
    match word.split('/').next_back().expect("a unit") {
        "stills" => Unit::Stills,
        "subtitles" => Unit::Subtitles,
        "clip" => Unit::Subclip,
        "proxy" => Unit::Proxy,
        "audio" => Unit::Audio(0),
        piece => Unit::Piece(piece.trim_start_matches("piece-").parse().expect("a piece")),
    }
}

fn find_job<'a>(world: &'a World, word: &str) -> Option<&'a Job> {
    let (of, kind) = word.split_once('/').expect("video/unit");
    if of.starts_with('c') {
        let subclip = world.catalog.subclip(subclip(of))?;
        let generation = subclip.rendering.or(subclip.rendered)?;
        return world.catalog.job_of_file(generation).map(AsRef::as_ref);
    }
    if of.starts_with('p') {
        let proxy = world.catalog.proxy(proxy(of))?;
        let generation = proxy.rendering.or(proxy.rendered)?;
        return world.catalog.job_of_file(generation).map(AsRef::as_ref);
    }
    world
        .catalog
        .jobs_of_video(video(of))
        .find(|job| match job.kind {
            Kind::Probe => kind == "probe",
            Kind::Unit { unit, .. } => kind != "probe" && unit == unit_of(kind),
        })
        .map(AsRef::as_ref)
}

/// The id of the job that `word` names, or an unused id if there is no such job.
fn job(world: &World, word: &str) -> JobId {
    find_job(world, word).map_or_else(|| JobId::derived(at_ms(0), 99, 99), |job| job.id)
}

fn generation(world: &World, word: &str) -> GenerationId {
    if word.starts_with('c') {
        let subclip = subclip(word.split('/').next().expect("a clip"));
        let subclip = world.catalog.subclip(subclip);
        let generation = subclip.and_then(|subclip| subclip.rendering.or(subclip.rendered));
        return generation.unwrap_or_else(|| GenerationId::derived(at_ms(0), 99, 99));
    }
    if word.starts_with('p') {
        let proxy = proxy(word.split('/').next().expect("a proxy"));
        let proxy = world.catalog.proxy(proxy);
        let generation = proxy.and_then(|proxy| proxy.rendering.or(proxy.rendered));
        return generation.unwrap_or_else(|| GenerationId::derived(at_ms(0), 99, 99));
    }
    let video = video(word.split('/').next().expect("a video"));
    let newest = world.catalog.generations_of_video(video).last();
    newest.map_or_else(|| GenerationId::derived(at_ms(0), 99, 99), |g| g.id)
}

/// `token 1 name [quota]`, `revoke name`, `quota name [quota]`, `open-as 1 u1 v1 file size node`.
fn access_of(words: &[&str]) -> AccessCommand {
    let quota = |at: usize| words.get(at).map(|word| word.parse().expect("bytes"));
    let token = |word: &str| blob(900 + word.parse::<u64>().expect("a number"));
    match words[0] {
        "token" => AccessCommand::CreateToken(CreateApiToken {
            token: token(words[1]),
            name: words[2].to_owned(),
            quota_bytes: quota(3),
            ..Default::default()
        }),
        "revoke" => AccessCommand::RevokeToken {
            name: words[1].to_owned(),
        },
        "quota" => AccessCommand::SetQuota(SetQuota {
            name: words[1].to_owned(),
            quota_bytes: quota(2),
        }),
        _ => AccessCommand::OpenUpload(OpenCharged {
            token: token(words[1]),
            open: OpenUpload {
                upload: upload_id(number(words[2])),
                video: video(words[3]),
                filename: words[4].to_owned(),
                size_bytes: words[5].parse().expect("a size"),
                node: node_id(words[6]),
                ..Default::default()
            },
            key: None,
        }),
    }
}

fn command_of(world: &World, at: Timestamp, words: &[&str]) -> Command {
    let epoch = |position: usize| words[position].parse().expect("an epoch");
    match words[0] {
        "announce" => {
            let node = node(node_id(words[1]).0);
            commands::announce(node)
        }
        "want" => Command::Delivery(DeliveryCommand::RequestUnit(RequestUnit {
            generation: generation(world, words[1]),
            unit: unit_of(words[1]),
        })),
        "token" | "revoke" | "quota" | "open-as" => Command::Access(access_of(words)),
        "drain" => Command::Cluster(ClusterCommand::DrainNode(DrainNode {
            node: node_id(words[1]),
            draining: words.get(2) != Some(&"no"),
        })),
        "settings" => {
            let mut settings = world.catalog.settings().clone();
            settings.max_lost_attempts = words[1].parse().expect("a number");
            Command::SetSettings { settings }
        }
        "open" => commands::open_upload(
            upload_id(number(words[1])),
            video(words[2]),
            words[3].replace('_', " "),
            words[4].parse().expect("a size"),
            node_id(words[5]),
        ),
        "open-key" => Command::Ingest(IngestCommand::Open(OpenWithKey {
            open: OpenUpload {
                upload: upload_id(number(words[1])),
                video: video(words[2]),
                filename: words[3].to_owned(),
                size_bytes: 1000,
                node: node_id(words[4]),
                ..Default::default()
            },
            key: file_key(number(words[5])),
        })),
        "go-on" => Command::Ingest(IngestCommand::Move(MoveUpload {
            upload: upload_id(number(words[1])),
            from: node_id(words[2]),
            to: node_id(words[3]),
            donor: words.get(4).map(|word| node_id(word)),
        })),
        "gathered" => Command::Ingest(IngestCommand::Gathered(Gathered {
            upload: upload_id(number(words[1])),
            node: node_id(words[2]),
        })),
        "mirror" => Command::Ingest(IngestCommand::Mirror(MirrorUpload {
            upload: upload_id(number(words[1])),
            node: node_id(words[2]),
            mirror: words.get(3).map(|word| Mirror {
                node: node_id(word),
                is_complete: true,
            }),
        })),
        "adopt" => Command::Ingest(IngestCommand::Adopt(AdoptOriginal {
            video: video(words[1]),
            filename: words[2].to_owned(),
            size_bytes: words[3].parse().expect("a size"),
            blob: blob(number(words[4])),
            intake: None,
        })),
        "file" => Command::Card(CardCommand::File(AddFile {
            video: (words[1] != "empty").then(|| video(words[1])),
            location: samples::location(card_id(number(words[2])), words[3]),
        })),
        "tag" => commands::add_tag(video(words[1]), words[2]),
        "uncard" => Command::Card(CardCommand::Delete {
            card: card_id(number(words[1])),
        }),
        "complete" => Command::CompleteUpload(CompleteUpload {
            upload: upload_id(number(words[1])),
            blob: blob(number(words[2])),
            node: node_id(words[3]),
        }),
        "abort" => Command::AbortUpload {
            upload: upload_id(number(words[1])),
        },
        "assign" => Command::AssignJob(AssignJob::new(
            job(world, words[1]),
            node_id(words[2]),
            at + Span::from_secs(15),
        )),
        "renew" => {
            let (done, total) = words[4].split_once('/').expect("done/total");
            Command::RenewLease(RenewLease {
                job: job(world, words[1]),
                epoch: epoch(2),
                node: node_id(words[3]),
                lease_until: at + Span::from_secs(15),
                progress: Progress {
                    done: done.parse().expect("a number"),
                    total: total.parse().expect("a number"),
                },
            })
        }
        "probed" => {
            let frames = words[4].parse().expect("frames");
            let audio = words.get(5) == Some(&"sound");
            Command::FinishJob(FinishJob {
                job: job(world, words[1]),
                epoch: epoch(2),
                node: node_id(words[3]),
                result: JobResult::Probe(Box::new(probe(1280, 720, frames, audio))),
            })
        }
        "finish" => Command::FinishJob(FinishJob {
            job: job(world, words[1]),
            epoch: epoch(2),
            node: node_id(words[3]),
            result: JobResult::Unit(UnitTotals {
                objects: 1,
                size_bytes: 1,
                frames: words
                    .get(4)
                    .map_or(0, |frames| frames.parse().expect("frames")),
                bad_frames: 0,
                ..Default::default()
            }),
        }),
        "fail" => Command::FailJob(FailJob {
            job: job(world, words[1]),
            epoch: epoch(2),
            node: node_id(words[3]),
            failure: failure(match words[4] {
                "input" => FailureClass::Input,
                _ => FailureClass::Crashed,
            }),
        }),
        "release" => Command::ReleaseJob(ReleaseJob {
            job: job(world, words[1]),
            epoch: epoch(2),
            reason: "test".to_owned(),
            ..Default::default()
        }),
        "retry" => Command::RetryJob {
            job: job(world, words[1]),
        },
        "hurry" => Command::Priority(PriorityCommand::Set(SetPriority {
            job: job(world, words[1]),
            priority: match words[2] {
                "high" => Priority::High,
                "low" => Priority::Low,
                _ => Priority::Normal,
            },
        })),
        "cancel" => Command::CancelJob {
            job: job(world, words[1]),
        },
        "publish" if words[1].contains('/') => {
            commands::publish_unit(generation(world, words[1]), unit_of(words[1]), epoch(2))
        }
        "publish" => Command::PublishGeneration {
            generation: generation(world, words[1]),
        },
        "lose" if !words[1].contains('/') => Command::Delivery(DeliveryCommand::LoseGeneration {
            generation: generation(world, words[1]),
        }),
        "lose" => Command::LoseUnit(LoseUnit {
            generation: generation(world, words[1]),
            unit: unit_of(words[1]),
            epoch: epoch(2),
        }),
        "rename" => commands::rename(video(words[1]), words[2]),
        "delete" => Command::DeleteVideo {
            video: video(words[1]),
        },
        "forget" => Command::ForgetGeneration {
            generation: generation(world, words[1]),
        },
        "mark" => Command::CreateSubclip(CreateSubclip {
            subclip: subclip(words[1]),
            video: video(words[2]),
            name: words[3].replace('_', " "),
            frames: range(words[4]),
            mode: mode(words[5]),
            ..Default::default()
        }),
        "name" => Command::ChangeSubclip(ChangeSubclip {
            subclip: subclip(words[1]),
            name: Some(words[2].replace('_', " ")),
            frames: None,
            mode: None,
        }),
        "move" => Command::ChangeSubclip(ChangeSubclip {
            subclip: subclip(words[1]),
            name: None,
            frames: Some(range(words[2])),
            mode: words.get(3).map(|word| mode(word)),
        }),
        "unmark" => Command::DeleteSubclip {
            subclip: subclip(words[1]),
        },
        "render" => Command::RenderSubclip {
            subclip: subclip(words[1]),
        },
        "proxy" => commands::create_proxy(proxy(words[1]), video(words[2]), words[3]),
        "unproxy" => Command::Proxy(ProxyCommand::Delete {
            proxy: proxy(words[1]),
        }),
        "preset" => Command::Proxy(ProxyCommand::SavePreset {
            preset: preset(words[1], words[2].parse().expect("lines")),
        }),
        "unpreset" => Command::Proxy(ProxyCommand::DeletePreset {
            name: words[1].to_owned(),
        }),
        verb => Command::Review(review_command_of(verb, &words[1..])),
    }
}

fn review_command_of(verb: &str, words: &[&str]) -> ReviewCommand {
    let text = |at: usize| words[at].replace('_', " ");
    match verb {
        "order" => ReviewCommand::OrderSubclips(OrderSubclips {
            video: video(words[0]),
            subclips: words[1..].iter().map(|word| subclip(word)).collect(),
        }),
        "pin" => ReviewCommand::CreateComment(CreateComment {
            comment: comment_id(number(words[0])),
            video: video(words[1]),
            frames: range(words[2]),
            colour: Colour::Green,
            text: text(3),
            author: "ruth".to_owned(),
            ..Default::default()
        }),
        "say" => ReviewCommand::ChangeComment(ChangeComment {
            comment: comment_id(number(words[0])),
            text: Some(text(1)),
            ..Default::default()
        }),
        "resolve" => ReviewCommand::ChangeComment(ChangeComment {
            comment: comment_id(number(words[0])),
            resolved: Some(words.get(1) != Some(&"no")),
            by: "ruth".to_owned(),
            ..Default::default()
        }),
        "unpin" => ReviewCommand::DeleteComment {
            comment: comment_id(number(words[0])),
        },
        "answer" => ReviewCommand::CreateReply(CreateReply {
            reply: reply_id(number(words[0])),
            comment: comment_id(number(words[1])),
            text: text(2),
            author: "jan".to_owned(),
            ..Default::default()
        }),
        "correct" => ReviewCommand::ChangeReply(ChangeReply {
            reply: reply_id(number(words[0])),
            text: text(1),
            ..Default::default()
        }),
        "retract" => ReviewCommand::DeleteReply {
            reply: reply_id(number(words[0])),
        },
        verb => panic!("no verb {verb}"),
    }
}

/// A script prefix after which node `a` is rendering a video of 1500 frames with audio.
const RENDERING: &str = "
    0s announce a
    0s announce b
    0s open u1 v1 a.mp4 1000 a => opened
    1s complete u1 h1 a => completed
    1s assign v1/probe a => epoch 1
    2s probed v1/probe 1 a 1500 sound
    3s assign v1/stills a => epoch 1
    3s assign v1/piece-0000 a => epoch 1
    3s assign v1/audio a => epoch 1
    is v1 rendering
";

#[track_caller]
fn check_after_rendering(script: &str) -> World {
    check(&format!("{RENDERING}{script}"))
}

#[test]
fn comments_have_threads_and_go_with_their_video() {
    let world = check_after_rendering(
        "
        4s pin m1 v1 10-11 too_dark
        4s pin m1 v1 10-11 too_dark => already
        4s pin m1 v1 10-11 too_bright => exists
        4s pin m2 v1 5-1500 a_range
        4s pin m3 v1 5-1501 too_long => limit 1500
        4s pin m3 v1 5-5 nothing => empty
        4s pin m3 v2 5-6 nowhere => not found
        5s answer t1 m1 brighter_then
        5s answer t1 m1 brighter_then => already
        5s answer t2 m9 what => not found
        6s answer t2 m1 done
        6s correct t2 all_done
        6s correct t2 _ => empty
        7s resolve m1
        7s resolve m1 => already
        8s say m1 too_dark => already
        ",
    );
    let comment = world.catalog.comment(comment_id(1)).expect("it is there");
    assert_eq!(comment.edited_at, None, "the same text is no edit");
    assert_eq!(comment.resolved.as_ref().map(|r| r.at), Some(at_ms(7000)));
    let texts: Vec<_> = world
        .catalog
        .replies_of_comment(comment_id(1))
        .map(|reply| reply.text.as_str())
        .collect();
    assert_eq!(texts, ["brighter then", "all done"]);
    let order: Vec<_> = world
        .catalog
        .comments_of_video(video_id(1))
        .map(|m| m.id)
        .collect();
    assert_eq!(order, [comment_id(2), comment_id(1)]);
    assert_eq!(world.catalog.count_of_open_comments(video_id(1)), 1);

    let world = check_after_rendering(
        "
        4s pin m1 v1 10-11 a
        4s pin m2 v1 10-11 b
        5s answer t1 m1 c
        5s answer t2 m2 d
        6s retract t1
        6s retract t1 => not found
        7s unpin m1
        8s delete v1
        8s pin m3 v1 1-2 e => not found
        ",
    );
    assert_eq!(
        world.catalog.comments().count() + world.catalog.replies().count(),
        0
    );
}

#[test]
fn comments_and_replies_have_their_limits() {
    let mut world = check_after_rendering("4s pin m0 v1 1-2 x");
    let mut run = |words: &str| {
        let words: Vec<&str> = words.split(' ').collect();
        let command = Command::Review(review_command_of(words[0], &words[1..]));
        answer_of(&world.apply(at_ms(5000), command))
    };
    for number in 1..COMMENTS_PER_VIDEO_MAX {
        assert_eq!(run(&format!("pin m{number} v1 1-2 x")), "done");
    }
    assert_eq!(run("pin m9999 v1 1-2 x"), "limit 2000");
    for number in 0..REPLIES_PER_COMMENT_MAX {
        assert_eq!(run(&format!("answer t{number} m0 x")), "done");
    }
    assert_eq!(run("answer t9999 m0 x"), "limit 200");
    assert_eq!(run(&format!("say m0 {}", "é".repeat(4001))), "limit 4000");
    assert_eq!(run("say m0 a\u{7}b"), "not printable");
    let long = "x".repeat(4000);
    let all = (1..COMMENTS_PER_VIDEO_MAX).map(|number| run(&format!("say m{number} {long}")));
    assert_eq!(all.filter(|answer| answer == "limit 4194304").count(), 951);
    world.assert_invariants();
}

#[test]
fn subclips_are_sorted_by_in_point_until_a_user_reorders_them() {
    let order = |world: &World| -> Vec<SubclipId> {
        world
            .catalog
            .subclips_of_video(video_id(1))
            .map(|subclip| subclip.id)
            .collect()
    };
    let marked = "
        4s mark c1 v1 a 300-400 smart
        4s mark c2 v1 b 100-200 smart
        4s mark c3 v1 c 200-300 smart
        ";
    let world = check_after_rendering(marked);
    assert_eq!(order(&world), [2, 3, 1].map(subclip_id));
    let world = check_after_rendering(&format!(
        "{marked}
        5s order v1 c1 c3
        5s order v1 c1 c3 => already
        5s order v1 c1 c7 => not found
        6s mark c4 v1 d 1-2 smart
        "
    ));
    assert_eq!(
        order(&world),
        [1, 3, 4, 2].map(subclip_id),
        "those left out follow"
    );
    let world = check_after_rendering(&format!("{marked} 5s order v1 c1\n 6s order v1"));
    assert_eq!(order(&world), [2, 3, 1].map(subclip_id));
}

#[test]
fn a_video_from_upload_to_ready() {
    check(
        "
        0s announce a
        0s open u1 v1 holiday.mp4 1000 a => opened
        is v1 uploading
        5s complete u1 h1 a => completed
        is v1 probing
        is h1 1
        5s assign v1/probe a => epoch 1
        6s renew v1/probe 1 a 1/2
        6s probed v1/probe 1 a 1500 sound
        is v1 rendering
        is v1/stills waiting
        is v1/piece-0000 waiting
        is v1/audio waiting
        7s assign v1/stills a => epoch 1
        7s assign v1/piece-0000 a => epoch 1
        7s assign v1/audio a => epoch 1
        8s finish v1/stills 1 a
        8s publish v1/stills 1
        8s publish v1 => not complete; it still has unpublished units
        9s finish v1/piece-0000 1 a 1500
        9s finish v1/audio 1 a
        9s publish v1/piece-0000 1
        9s publish v1/audio 1
        is v1 rendering
        9s lose v1 => already
        9s publish v1
        is v1 ready
        is retired 0
        10s lose v1
        is v1 rendering
        is v1/stills waiting
        is v1/audio waiting
        is retired 0
        11s assign v1/stills a => epoch 2
        11s publish v1 => not complete; it still has unpublished units
        ",
    );
}

#[test]
fn a_silent_video_has_no_audio_job() {
    check(
        "
        0s announce a
        0s open u1 v1 a.mp4 1 a => opened
        0s complete u1 h1 a => completed
        0s assign v1/probe a => epoch 1
        0s probed v1/probe 1 a 10
        is v1/audio gone
        is v1/piece-0000 waiting
        ",
    );
}

#[test]
fn repeated_commands_say_so_and_change_nothing() {
    check(
        "
        0s announce a
        0s open u1 v1 a.mp4 1000 a => opened
        0s open u1 v1 a.mp4 1000 a => opened
        1s complete u1 h1 a => completed
        1s complete u1 h1 a => already
        1s complete u1 h2 a => already finished with different content
        1s abort u1 => already finished
        1s open u1 v1 a.mp4 1000 a => exists
        1s open u2 v1 a.mp4 1000 a => exists
        1s assign v1/probe a => epoch 1
        1s assign v1/probe a => already
        2s probed v1/probe 1 a 1500 sound
        2s probed v1/probe 1 a 1500 sound => already
        3s assign v1/stills a => epoch 1
        3s fail v1/stills 1 a crashed
        3s fail v1/stills 1 a crashed => already
        8s assign v1/stills a => epoch 2
        8s release v1/stills 2
        8s release v1/stills 2 => already
        8s assign v1/stills a => epoch 3
        9s finish v1/stills 3 a
        9s finish v1/stills 3 a => already
        9s publish v1/stills 3
        9s publish v1/stills 3 => already
        ",
    );
}

#[test]
fn an_upload_is_found_by_its_file_and_moves_once() {
    let world = check(
        "
        0s announce a
        0s announce b
        0s open-key u1 v1 a.mp4 a k1 => opened
        0s open-key u2 v2 a.mp4 b k1 => AlreadyUploading
        1s mirror u1 b => being handled by node 1
        1s mirror u1 a a => being handled by node 1
        1s mirror u1 a b
        1s mirror u1 a b => already
        2s go-on u1 b a => already
        2s go-on u1 a b
        2s go-on u1 a b => already
        2s go-on u1 a c => now on node 2
        2s gathered u1 b => already
        2s go-on u1 b a b
        2s gathered u1 b => already
        2s gathered u1 a
        2s gathered u1 a => already
        2s go-on u1 a b
        2s gathered u9 b => not found
        3s complete u1 h1 b => completed
        3s go-on u1 b a => not found
        4s open-key u2 v2 a.mp4 b k1 => opened
        ",
    );
    let open = world.catalog.upload_by_key(&file_key(1)).expect("open");
    assert_eq!((open.id, open.mirror), (upload_id(2), None));
}

#[test]
fn a_known_file_becomes_a_video_without_an_upload() {
    let world = check(
        "
        0s announce a
        0s adopt v2 b.mp4 1000 h1 => not found
        0s open u1 v1 a.mp4 1000 a => opened
        1s complete u1 h1 a => completed
        1s adopt v2 b.mp4 999 h1 => not found
        1s adopt v2 a.mp4 1000 h1 => completed
        is v2 gone
        1s adopt v2 b.mp4 1000 h1 => completed
        is v2 probing
        is h1 2
        2s adopt v3 b.mp4 1000 h1 => completed
        is v3 gone
        2s delete v1
        is h1 1
        ",
    );
    assert!(world.catalog.has_original_of_size(1000));
    assert!(!world.catalog.has_original_of_size(999));
}

#[test]
fn a_card_stores_sidecar_files_and_exists_while_it_has_files() {
    let world = check(
        "
        0s open u1 v1 C1.MP4 1000 a => opened
        0s file v1 k1 CLIP/C1.MP4
        0s file v1 k1 CLIP/C1.MP4 => already
        0s open u2 v2 C1M01.XML 10 a => opened
        0s file v2 k1 CLIP/C1M01.XML
        0s file empty k1 LAST.TXT
        0s file empty k1 LAST.TXT => already
        0s file v3 k1 a => not found
        0s file v1 k1 ../a => not a valid path to a file on a card
        1s complete u1 h1 a => completed
        1s complete u2 h2 a => completed
        is v1 probing
        is v2 kept
        ",
    );
    let catalog = &world.catalog;
    let paths: Vec<_> = catalog
        .files_of_card(card_id(1))
        .map(|(path, _)| path)
        .collect();
    assert_eq!(paths, ["CLIP/C1.MP4", "CLIP/C1M01.XML"]);
    let page = catalog.page_of_videos(&VideoQuery {
        limit: 10,
        ..VideoQuery::default()
    });
    assert_eq!(page.total, 1, "no list of videos has what is none");
    let on_card = |card| VideoQuery {
        card: Some(card_id(card)),
        limit: 10,
        ..VideoQuery::default()
    };
    assert_eq!(catalog.page_of_videos(&on_card(1)).total, 1);
    assert_eq!(catalog.page_of_videos(&on_card(2)).total, 0);
}

#[test]
fn a_card_that_is_forgotten_leaves_its_videos() {
    check(
        "
        0s open u1 v1 C1.MP4 1000 a => opened
        0s open u2 v2 C1.XML 10 a => opened
        0s open u3 v3 C1.XML 11 a => opened
        0s file v1 k1 C1.MP4
        0s file v2 k1 C1.XML
        0s file v2 k2 C1.XML
        1s complete u2 h2 a => completed
        2s file v3 k1 C1.XML
        is v2 kept
        2s uncard k1
        is v1 uploading
        is v3 gone
        2s uncard k1 => not found
        2s uncard k2
        is v2 gone
        ",
    );
}

#[test]
fn tags_of_sidecar_files_do_not_affect_spelling() {
    check(
        "
        0s open u1 v1 C1.XML 10 a => opened
        0s open u2 v2 a.mp4 1000 a => opened
        0s tag v1 Day
        0s file v1 k1 C1.XML
        1s tag v2 day
        1s tag v1 Day => already
        ",
    );
}

#[test]
fn a_sidecar_file_that_becomes_a_video_is_probed() {
    check(
        "
        0s open u1 v1 C1.MP4 1000 a => opened
        0s file v1 k1 SUB/C1.MP4
        1s complete u1 h1 a => completed
        is v1 kept
        2s file v1 k1 CLIP/C1.MP4
        is v1 probing
        3s delete v1
        3s uncard k1 => not found
        ",
    );
}

#[test]
fn an_upload_that_is_given_up_takes_its_video_with_it() {
    check(
        "
        0s open u1 v1 a.mp4 1000 a => opened
        1s abort u1
        is v1 gone
        1s abort u1 => not found
        1s complete u1 h1 a => not found
        ",
    );
}

#[test]
fn names_and_sizes_have_limits() {
    let long = "名".repeat(256);
    check(&format!(
        "
        0s open u1 v1 {long} 1000 a => limit 255
        0s open u1 v1 _ 1000 a => empty
        0s open u1 v1 a.mp4 1099511627777 a => limit 1099511627776
        0s open u1 v1 ../../etc/passwd 1000 a => opened
        0s rename v1 {long} => limit 255
        0s rename v1 b.mp4
        0s rename v1 b.mp4 => already
        0s rename v2 b.mp4 => not found
        "
    ));
}

#[test]
fn a_late_result_is_refused() {
    check_after_rendering(
        "
        20s release v1/piece-0000 1
        is v1/piece-0000 waiting
        20s renew v1/piece-0000 1 a 700/1500 => stale
        20s finish v1/piece-0000 1 a 1500 => stale
        20s assign v1/piece-0000 b => epoch 2
        21s finish v1/piece-0000 1 a 1500 => stale
        21s fail v1/piece-0000 1 a crashed => stale
        21s finish v1/piece-0000 2 a 1500 => running on node 2
        22s finish v1/piece-0000 2 b 1500
        22s publish v1/piece-0000 1 => stale
        22s publish v1/piece-0000 2
        22s lose v1/piece-0000 2 => published
        ",
    );
}

#[test]
fn a_piece_that_lacks_a_frame_is_refused() {
    check_after_rendering(
        "
        4s finish v1/piece-0000 1 a 1499 => 1499 frames long instead of 1500
        is v1/piece-0000 running
        4s publish v1/piece-0000 1 => stale
        ",
    );
}

#[test]
fn progress_and_leases_only_grow() {
    let world = check_after_rendering(
        "
        10s renew v1/audio 1 a 50/100
        8s renew v1/audio 1 a 40/100
        ",
    );
    let job = find_job(&world, "v1/audio").unwrap();
    let catalog::render::job::State::Running {
        lease_until,
        progress,
        ..
    } = job.state
    else {
        panic!("it runs");
    };
    assert_eq!((lease_until, progress.done), (at_ms(25_000), 50));
    // The clock went back two seconds, but the catalogue's time did not.
    assert_eq!(world.catalog.at(), at_ms(10_000));
}

#[test]
fn a_crash_is_tried_again_later_and_in_the_end_given_up() {
    check_after_rendering(
        "
        4s fail v1/piece-0000 1 a crashed
        is v1/piece-0000 waiting
        is v1 rendering
        8s assign v1/piece-0000 b => not due before 2026-11-22T20:00:09.000Z
        9s assign v1/piece-0000 b => epoch 2
        10s fail v1/piece-0000 2 b crashed
        19s assign v1/piece-0000 b => not due before 2026-11-22T20:00:20.000Z
        20s assign v1/piece-0000 b => epoch 3
        21s finish v1/stills 1 a
        21s fail v1/piece-0000 3 b crashed
        is v1/piece-0000 failed
        is v1/audio cancelled
        is v1/stills done
        is v1 failed test
        ",
    );
}

#[test]
fn a_bad_file_fails_at_once_and_a_retry_revives_everything() {
    check_after_rendering(
        "
        4s fail v1/piece-0000 1 a input
        is v1 failed test
        5s finish v1/audio 1 a => stale
        6s retry v1/piece-0000
        is v1 rendering
        is v1/audio waiting
        is v1/stills waiting
        6s retry v1/piece-0000 => already
        6s assign v1/piece-0000 a => epoch 2
        ",
    );
}

#[test]
fn a_retry_of_a_job_that_waits_after_a_failure_ends_the_wait() {
    check_after_rendering(
        "
        4s fail v1/piece-0000 1 a crashed
        5s retry v1/piece-0000
        5s assign v1/piece-0000 a => epoch 2
        5s retry v1/piece-0000 => already
        6s finish v1/piece-0000 2 a 1500
        6s retry v1/piece-0000 => finished
        ",
    );
}

#[test]
fn a_file_without_frames_fails_with_a_message() {
    let world = check(
        "
        0s announce a
        0s open u1 v1 a.mp4 1 a => opened
        0s complete u1 h1 a => completed
        0s assign v1/probe a => epoch 1
        0s probed v1/probe 1 a 0
        is v1 failed no_pictures
        is v1/probe failed
        ",
    );
    let failure = world.catalog.video(video_id(1)).unwrap().failure.clone();
    assert!(failure.unwrap().message.ends_with('.'));
}

#[test]
fn cancelled_work_stops_and_can_be_taken_up_again() {
    check_after_rendering(
        "
        4s cancel v1/audio
        is v1 failed cancelled
        is v1/piece-0000 cancelled
        4s cancel v1/audio => already
        4s renew v1/piece-0000 1 a 1/2 => stale
        5s retry v1/audio
        is v1 rendering
        is v1/piece-0000 waiting
        5s cancel v1/probe => finished
        ",
    );
}

#[test]
fn attempts_lost_with_their_nodes_do_not_count_until_there_are_too_many() {
    check_after_rendering(
        "
        4s settings 2
        4s release v1/audio 1
        4s assign v1/audio b => epoch 2
        4s release v1/audio 2
        4s assign v1/audio b => epoch 3
        is v1 rendering
        4s release v1/audio 3
        is v1/audio failed
        is v1 failed attempts_lost
        ",
    );
}

#[test]
fn a_unit_whose_files_are_lost_is_rendered_again() {
    check_after_rendering(
        "
        4s finish v1/audio 1 a
        is v1/audio done
        4s lose v1/audio 9 => stale
        4s lose v1/audio 1
        is v1/audio waiting
        4s lose v1/audio 1 => already
        9s assign v1/audio b => epoch 2
        9s publish v1/audio 1 => stale
        ",
    );
}

#[test]
fn files_lost_after_the_video_failed_do_not_start_work_again() {
    check_after_rendering(
        "
        4s finish v1/audio 1 a
        4s fail v1/piece-0000 1 a input
        4s lose v1/audio 1
        is v1/audio cancelled
        5s retry v1/piece-0000
        is v1/audio waiting
        ",
    );
}

#[test]
fn a_draining_or_unknown_node_gets_nothing() {
    check(
        "
        0s announce a
        0s drain a => done
        0s open u1 v1 a.mp4 1 a => opened
        0s complete u1 h1 a => completed
        0s assign v1/probe a => draining
        0s assign v1/probe b => not found
        0s announce a
        0s assign v1/probe a => draining
        0s drain a no => done
        0s assign v1/probe a => epoch 1
        ",
    );
}

#[test]
fn a_deleted_video_leaves_its_generation_to_be_swept_and_frees_its_blob() {
    check_after_rendering(
        "
        3s open u2 v2 copy.mp4 1000 a => opened
        3s complete u2 h1 a => completed
        is h1 2
        4s forget v1 => being built
        4s delete v1
        is v1 gone
        is v1/audio gone
        is h1 1
        is retired 1
        4s publish v1/audio 1 => retired
        4s publish v1 => retired
        4s delete v1 => not found
        4s forget v1
        4s forget v1 => already
        is retired 0
        4s delete v2
        is h1 0
        ",
    );
}

#[test]
fn an_upload_whose_video_is_deleted_is_gone() {
    check(
        "
        0s open u1 v1 a.mp4 1 a => opened
        0s delete v1
        0s complete u1 h1 a => not found
        ",
    );
}

#[test]
fn a_subclip_is_marked_moved_and_deleted() {
    let long = "名".repeat(201);
    check_after_rendering(&format!(
        "
        4s mark c1 v1 take_one 10-20 smart
        is c1 virtual
        4s mark c1 v1 take_one 10-20 smart => already
        4s mark c1 v1 take_two 10-20 smart => exists
        4s mark c2 v1 a 20-20 smart => empty
        4s mark c2 v1 a 30-20 smart => empty
        4s mark c2 v1 a 1499-1501 smart => limit 1500
        4s mark c2 v1 a 1499-1500 instant
        4s mark c3 v2 a 1-2 smart => not found
        4s mark c3 v1 {long} 1-2 smart => limit 200
        4s mark c3 v1 _ 1-2 smart => empty
        4s name c1 another
        4s name c1 another => already
        4s move c1 0-1501 => limit 1500
        4s move c1 0-1500
        5s unmark c1
        5s unmark c1 => not found
        5s name c1 b => not found
        is c1 gone
        6s delete v1
        is c2 gone
        "
    ));
    check(
        "
        0s open u1 v1 a.mp4 1000 a => opened
        0s mark c1 v1 a 0-1 smart => NotAnalysed
        ",
    );
}

#[test]
fn a_video_has_only_so_many_subclips() {
    use std::fmt::Write as _;

    let mut script = String::new();
    for number in 1..=500 {
        writeln!(script, "4s mark c{number} v1 a 0-1 smart").expect("a string takes all");
    }
    check_after_rendering(&format!(
        "{script}
        4s mark c501 v1 a 0-1 smart => limit 500
        4s unmark c3
        4s mark c501 v1 a 0-1 smart
        "
    ));
}

#[test]
fn a_subclip_becomes_a_file_while_its_video_is_still_rendered() {
    check_after_rendering(
        "
        4s mark c1 v1 a 10-30 instant
        4s render c2 => not found
        4s render c1
        4s render c1 => already
        is c1 queued
        is c1/clip waiting
        4s assign c1/clip b => epoch 1
        is c1 rendering
        5s finish c1/clip 1 b 19 => 19 frames long instead of 20
        5s finish c1/clip 1 b 20
        is c1 rendering
        5s publish c1 => not complete; it still has unpublished units
        5s publish c1/clip 1
        5s publish c1
        5s publish c1 => already
        is c1 ready
        5s render c1 => already
        5s name c1 b
        is c1 ready
        is retired 0
        5s lose c1
        is c1 queued
        5s assign c1/clip b => epoch 2
        5s finish c1/clip 2 b 20
        5s publish c1/clip 2
        5s publish c1
        is c1 ready
        6s move c1 10-31
        is c1 virtual
        is retired 1
        is v1 rendering
        ",
    );
}

#[test]
fn a_subclip_that_fails_leaves_its_video_alone_and_the_other_way_round() {
    check_after_rendering(
        "
        4s mark c1 v1 a 10-30 smart
        4s mark c2 v1 a 10-30 smart
        4s render c1
        4s render c2
        4s assign c1/clip b => epoch 1
        5s fail c1/clip 1 b input
        is c1 failed
        is c1/clip failed
        is v1 rendering
        is v1/piece-0000 running
        is c2 queued
        6s retry c1/clip
        is c1 queued
        6s cancel c1/clip
        is c1 failed
        is retired 0
        6s render c1
        is c1 queued
        is retired 1
        7s assign c1/clip b => epoch 1
        8s fail v1/piece-0000 1 a input
        is v1 failed test
        is c1 rendering
        is c2 queued
        9s release c1/clip 1
        is c1 queued
        10s cancel c2/clip
        10s retry v1/piece-0000
        is v1 rendering
        is c2 failed
        11s unmark c1
        11s unmark c2
        is v1 rendering
        is retired 3
        12s delete v1
        is retired 4
        ",
    );
}

#[test]
fn an_edit_proxy_is_made_at_any_time_and_stands_alone() {
    check_after_rendering(
        "
        4s proxy p1 v1 none => not found
        4s proxy p1 v2 prores-proxy => not found
        4s proxy p1 v1 prores-proxy
        4s proxy p1 v1 prores-proxy => already
        4s proxy p1 v1 prores-lt => exists
        is p1 queued
        4s assign p1/proxy b => epoch 1
        is p1 rendering
        5s finish p1/proxy 1 b 1499 => 1499 frames long instead of 1500
        5s finish p1/proxy 1 b 1500
        5s publish p1/proxy 1
        5s publish p1
        is p1 ready
        is v1 rendering
        6s proxy p2 v1 dnxhr-lb
        6s assign p2/proxy b => epoch 1
        7s fail p2/proxy 1 b input
        is p2 failed
        is v1 rendering
        7s retry p2/proxy
        is p2 queued
        8s fail v1/piece-0000 1 a input
        is v1 failed test
        is p2 queued
        8s cancel p2/proxy
        is p2 failed
        is retired 0
        9s unproxy p2
        is p2 gone
        is retired 1
        9s unproxy p2 => not found
        10s delete v1
        is p1 gone
        is retired 3
        ",
    );
}

#[test]
fn a_proxy_keeps_the_preset_that_it_was_asked_for_with() {
    let world = check_after_rendering(
        "
        4s preset own 540
        4s preset own 540 => already
        4s proxy p1 v1 own
        4s preset own 270
        4s proxy p2 v1 own
        4s unpreset own
        4s unpreset own => not found
        4s unpreset prores-lt => built in and can't be changed or deleted
        4s preset prores-lt 270 => built in and can't be changed or deleted
        4s preset Own 270 => not usable: its name must have 1 to 40 characters, using only a-z, 0-9 and hyphens
        4s preset own 5000 => not usable: its height must be between 64 and 4320 pixels, not 5000
        4s proxy p3 v1 own => not found
        ",
    );
    let preset_of = |name: &str| {
        let proxy = world.catalog.proxy(proxy(name)).expect("it was made");
        (proxy.preset.version, proxy.preset.lines)
    };
    assert_eq!((preset_of("p1"), preset_of("p2")), ((1, 540), (2, 270)));
}

#[test]
fn a_video_has_only_so_many_proxies() {
    use std::fmt::Write as _;

    let mut script = String::new();
    for number in 1..=32 {
        writeln!(script, "4s proxy p{number} v1 prores-lt").expect("a string takes all");
    }
    check_after_rendering(&format!("{script}\n4s proxy p33 v1 prores-lt => limit 32"));
}

#[test]
fn viewers_can_only_request_pending_pieces() {
    let mut world = check(
        "
        0s announce a
        0s open u1 v1 a.mp4 1000 a => opened
        1s complete u1 h1 a => completed
        1s want v1/piece-0000 => not found
        2s assign v1/probe a => epoch 1
        ",
    );
    // The probe reports the video as seekable, so it is split into pieces.
    let mut facts = probe(1280, 720, 3000, true);
    facts.video.random_access = true;
    let probed = commands::finish_probe(job(&world, "v1/probe"), 1, NodeId(1), facts);
    world.apply(at_ms(3000), probed);
    for line in [
        "4s want v1/piece-0001 => done",
        "4s want v1/audio => not a piece that is waiting to be rendered",
        "4s want v1/stills => not a piece that is waiting to be rendered",
        "4s want v1/piece-0999 => not a piece that is waiting to be rendered",
        "5s want v1/piece-0002 => done",
        "6s want v1/piece-0002 => done",
        "7s want v1/piece-0003 => done",
    ] {
        let (input, expected) = line.split_once(" => ").expect("an answer");
        let (secs, words) = input.split_once("s ").expect("a time");
        let at = at_ms(secs.parse::<i64>().expect("a number") * 1000);
        let words: Vec<&str> = words.split(' ').collect();
        let command = command_of(&world, at, &words);
        assert_eq!(answer_of(&world.apply(at, command)), expected, "{line}");
        world.assert_invariants();
    }
    let requested = |world: &World, secs: i64| -> Vec<Unit> {
        let piece_requests = world.catalog.piece_requests().iter();
        let live = piece_requests.filter(|wish| at_ms(secs * 1000) <= wish.until);
        live.map(|wish| wish.unit).collect()
    };
    // The catalogue keeps the two newest requests per video, each for a minute after it was last
    // made.
    assert_eq!(requested(&world, 10), [Unit::Piece(2), Unit::Piece(3)]);
    assert_eq!(requested(&world, 67), [Unit::Piece(3)]);
    assert_eq!(requested(&world, 68), []);
    let job = find_job(&world, "v1/piece-0003").expect("it waits");
    assert!(world.catalog.is_awaited(job, at_ms(60_000)));
    assert!(!world.catalog.is_awaited(job, at_ms(68_000)));
    let assign = command_of(&world, at_ms(8000), &["assign", "v1/piece-0003", "a"]);
    world.apply(at_ms(8000), assign);
    world.assert_invariants();
}

#[test]
fn a_token_keeps_no_more_than_its_quota() {
    check(
        "
        0s announce a
        0s token 1 alice 1000
        0s token 1 alice 1000 => already
        0s token 2 alice => exists
        0s token 2 bob
        1s open-as 1 u1 v1 a.mov 600 a => opened
        1s open-as 1 u1 v1 a.mov 600 a => opened
        is used:alice 600
        1s open-as 1 u2 v2 b.mov 401 a => limit 1000
        1s open-as 1 u2 v2 b.mov 400 a => opened
        is used:alice 1000
        1s open-as 3 u3 v3 c.mov 1 a => not found
        1s open-as 2 u3 v3 c.mov 999999 a => opened
        2s abort u2
        is used:alice 600
        2s complete u1 h1 a => completed
        is used:alice 600
        3s delete v1
        is used:alice 0
        3s open-as 1 u4 v4 d.mov 1000 a => opened
        4s quota alice 10
        4s open-as 1 u5 v5 e.mov 1 a => limit 10
        4s quota alice
        4s open-as 1 u5 v5 e.mov 1 a => opened
        5s revoke alice
        5s revoke alice => not found
        is used:alice gone
        5s open-as 1 u6 v6 f.mov 1 a => not found
        is v4 uploading
        is used:bob 999999
        ",
    );
}

#[test]
fn the_priority_of_one_piece_applies_to_the_whole_render() {
    let world = check(
        "
        0s announce a
        0s open u1 v1 a.mp4 1000 a => opened
        1s complete u1 h1 a => completed
        1s hurry v1/probe high
        1s assign v1/probe a => epoch 1
        2s probed v1/probe 1 a 1500 sound
        3s hurry v1/stills high => already
        3s hurry v1/stills low
        4s hurry v1/probe low => finished
        ",
    );
    let waiting = world.catalog.jobs_of_video(video_id(1)).skip(1);
    let priorities: Vec<_> = waiting.map(|job| (job.kind, job.priority)).collect();
    assert!(priorities.len() > 2);
    for (kind, priority) in priorities {
        let expected = if kind == Kind::Probe {
            Priority::High
        } else {
            Priority::Low
        };
        assert_eq!(priority, expected, "{kind:?}");
    }
}
