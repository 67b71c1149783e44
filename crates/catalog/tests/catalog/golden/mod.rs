//! Checks the encoding of every command and record at every format level against golden files,
//! using [`Golden`].

use catalog::command::{
    AssignJob, ChangeSubclip, CompleteUpload, CreateSubclip, FailJob, FinishJob, LoseUnit,
    PublishUnit, ReleaseJob, RenameVideo, RenewLease,
};
use protocol::format_level::FormatLevels;
use protocol::media::VideoCodec;
use std::collections::BTreeMap;

use self::cluster::{ca, origin};
use catalog::access::account::{Account, AccountKind};
use catalog::access::api_token::{
    AccessCommand, CreateApiToken, ReplaceSecret, Scope, SetQuota, SetScope,
};
use catalog::access::audit_log::AuditCommand;
use catalog::access::caller::{Actor, Principal};
use catalog::access::users::{
    ChangeProject, ChangeUser, CreateProject, CreateUser, Group, Identity, Invitation, Invite,
    Member, MoveVideos, SetMember, SetPassword, SignIn, SsoSignIn, UserCommand, UserRecord,
};
use catalog::cluster::format_level::RaiseLevel;
use catalog::cluster::membership::{
    AddCopy, AdmitNode, ClusterCommand, CreateToken, DrainNode, DropCopy, Token, TokenUse,
    UpdateNode,
};
use catalog::cluster::node::Role;
use catalog::command::{Command, JobResult, UnitTotals};
use catalog::editing::file::FileCommand;
use catalog::editing::proxy::{CreateProxy, Proxy, ProxyCommand, ProxyRecord};
use catalog::editing::subclip::Subclip;
use catalog::idempotency::{IdempotencyKey, StoredReplies};
use catalog::library::bins::{Bin, CreateBin, MoveBin, RenameBin};
use catalog::library::saved_search::SaveSearch;
use catalog::library::tags::{Labels, SetLabels};
use catalog::library::trash::TrashCommand;
use catalog::library::video::{Status, Video};
use catalog::notify::NotifyCommand;
use catalog::notify::alert::AlertCommand;
use catalog::playback::{AddKey, DeliveryCommand, PieceRequest, RequestUnit, Secret, SigningKey};
use catalog::render::generation::{Generation, Stage, UnitState};
use catalog::render::job::{Job, Kind, State, Work};
use catalog::render::priority::{PriorityCommand, SetPriority};
use catalog::render::quarantine::Strikes;
use catalog::request_dedup::{Request, RequestId, Session, SessionId};
use catalog::review::comment::{
    ChangeComment, ChangeReply, Comment, CreateComment, CreateReply, Resolved,
};
use catalog::review::review_link::ReviewLinkCommand;
use catalog::review::{OrderSubclips, ReviewCommand};
use catalog::snapshot::Record;
use catalog::upload::card::{AddFile, Card, CardCommand, Slot};
use catalog::upload::quota::{Charge, OpenCharged};
use catalog::upload::resume::{
    AdoptOriginal, Gathered, IngestCommand, Mirror, MirrorUpload, MoveUpload, OpenWithKey,
};
use catalog::upload::{OpenUpload, Upload};
use catalog::{Catalog, Rejection, Reply, Stamp};
use protocol::cluster::settings::Settings;
use protocol::failure::FailureClass;
use protocol::format_level::FormatLevel;
use protocol::id::{
    GenerationId, GroupId, JobId, NodeId, ProjectId, SearchId, SubclipId, UserId, VideoId,
};
use protocol::job::{Priority, Progress, Unit};
use protocol::marker::Colour;
use protocol::media::probe::SourceTimecode;
use protocol::media::{FrameRange, Rendition, Resolution};
use protocol::preset::{BurnIn, EditCodec, Lut, Preset};
use protocol::role::AccessLevel;
use protocol::subclip::Mode;
use protocol::upload::card::CardLocation;
use testkit::golden::Golden;
use testkit::world::{
    at_ms, bin_id, blob, card_id, comment_id, failure, file_key, node, probe, proxy_id, reply_id,
    upload_id, video_id,
};

mod archive;
mod audio_sync;
mod cluster;
mod colour_transforms;
mod deletions;
mod file_pieces;
mod in_place;
mod intake;
mod manifests;
mod offline;
mod on_demand;
mod placement;
mod policies;
mod pools;
mod pulls;
mod rejections;
mod reviews;
mod rules;
mod safety;
mod sequence;
mod sign_ins;
mod stringouts;
mod transactions;
mod transcripts;
mod upload_links;
mod usage;
mod webhooks;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/catalog/golden");

/// Hashes of the golden files of released format levels, starting with level 1.
const RELEASED: [&str; 6] = [
    "4194304f3654592b37cc7f47074527b3a6165d48d70377d2259e8961d796e57d",
    "ee48a94cc582bdc01589d8c06ca4f98e14bc7735228233af420410c8c30f3b0e",
    "ae64f86aef004581df63f949f3f23aa91ea3cacea3932b8c2cd39fe17a3033ab",
    "5e306670c7ee1b417b0dfec0eea0fced3138d2b91b9282363901c876d15cba62",
    "337198afba6d0d6b2c99f1484706be47c6fbc4be32c6f1df0427ed9026c49931",
    "8f800c76d65c58f8be5af4d260039d9a265b21ca42582655b6a7c2430821fdf6",
];

fn job_id() -> JobId {
    JobId::derived(at_ms(0), 5, 6)
}

fn generation_id() -> GenerationId {
    GenerationId::derived(at_ms(0), 7, 8)
}

fn subclip_id() -> SubclipId {
    SubclipId::derived(at_ms(0), 9, 10)
}

fn request_id() -> RequestId {
    RequestId {
        session: SessionId {
            node: NodeId(3),
            start: 0x1234_5678_9abc_def0,
        },
        number: 300,
        answered_below: 299,
    }
}

fn once() -> IdempotencyKey {
    IdempotencyKey {
        key: blob(7),
        request: blob(8),
        number: 1,
    }
}

fn session() -> Session {
    let replies = [(299, Ok(Reply::Done)), (300, Err(Rejection::Answered))];
    Session {
        id: request_id().session,
        last_at: at_ms(3),
        answered_below: 299,
        replies: BTreeMap::from(replies),
    }
}

fn strikes() -> Strikes {
    Strikes {
        node: NodeId(2),
        work: Work::Subclip,
        in_a_row: 3,
        videos: 2,
        last_video: video_id(1),
        why: "The worker crashed.".to_owned(),
        bars: 1,
        barred_until: Some(at_ms(600_000)),
    }
}

fn totals() -> UnitTotals {
    UnitTotals {
        objects: 37,
        size_bytes: 123_456_789,
        frames: 1500,
        ..UnitTotals::default()
    }
}

fn full_probe() -> protocol::media::probe::Probe {
    let mut probe = probe(1920, 1080, 1500, true);
    probe.timecode = Some(SourceTimecode {
        text: "01:00:00;00".to_owned(),
        drop_frame: true,
        source: "tmcd".to_owned(),
    });
    probe.notices = vec!["The frame rate varies.".to_owned()];
    probe
}

/// Exhaustive match, so that a new variant cannot be forgotten here.
pub(crate) fn name_of_command(command: &Command) -> &'static str {
    match command {
        Command::AnnounceNode { .. } => "announce_node",
        Command::SetSettings { .. } => "set_settings",
        Command::Add(_) => "add",
        Command::OpenUpload(_) => "open_upload",
        Command::CompleteUpload(_) => "complete_upload",
        Command::AbortUpload { .. } => "abort_upload",
        Command::AssignJob(_) => "assign_job",
        Command::DuplicateJob(_) => "duplicate_job",
        Command::Offline(_) => "offline",
        Command::Sidecar(command) => intake::sidecars::name(command),
        Command::ClipMetadata(_) => "clip_metadata",
        Command::Sequence(command) => sequence::name_of(command),
        Command::ChangeFields(_) => "change_fields",
        Command::Stringout(command) => stringouts::name_of(command),
        Command::Transaction(command) => transactions::name_of(command),
        Command::Expect(_) => "expect",
        Command::RecordUsage(_) => "record_usage",
        Command::Transcript(command) => transcripts::name_of(command),
        Command::Recognition(command) => transcripts::name_of_recognition(command),
        Command::Pool(command) => pools::name_of(command),
        Command::Archive(command) => archive::name_of(command),
        Command::Folder(command) => intake::folders::name_of(command),
        Command::Deletion(command) => deletions::name_of(command),
        Command::RenewLease(_) => "renew_lease",
        Command::FinishJob(FinishJob {
            result: JobResult::Probe(_),
            ..
        }) => "finish_job_probe",
        Command::FinishJob(FinishJob {
            result: JobResult::Unit(_),
            ..
        }) => "finish_job_unit",
        Command::FailJob(_) => "fail_job",
        Command::ReleaseJob(_) => "release_job",
        Command::RetryJob { .. } => "retry_job",
        Command::CancelJob { .. } => "cancel_job",
        Command::Priority(PriorityCommand::Set(_)) => "priority_set",
        Command::PublishUnit(_) => "publish_unit",
        Command::LoseUnit(_) => "lose_unit",
        Command::PublishGeneration { .. } => "publish_generation",
        Command::RenameVideo(_) => "rename_video",
        Command::DeleteVideo { .. } => "delete_video",
        Command::ForgetGeneration { .. } => "forget_generation",
        Command::CreateSubclip(_) => "create_clip",
        Command::ChangeSubclip(_) => "change_clip",
        Command::DeleteSubclip { .. } => "delete_clip",
        Command::RenderSubclip { .. } => "render_clip",
        Command::Cluster(command) => name_of_cluster_command(command),
        Command::Ingest(command) => match command {
            IngestCommand::Open(_) => "ingest_open",
            IngestCommand::Move(_) => "ingest_move",
            IngestCommand::Mirror(_) => "ingest_mirror",
            IngestCommand::Adopt(_) => "ingest_adopt",
            IngestCommand::Gathered(_) => "ingest_gathered",
            IngestCommand::Terminate { .. } => "ingest_terminate",
            IngestCommand::AddSource { .. } => "ingest_add_source",
        },
        Command::Proxy(command) => match command {
            ProxyCommand::Create(_) => "proxy_create",
            ProxyCommand::Delete { .. } => "proxy_delete",
            ProxyCommand::SavePreset { .. } => "proxy_save_preset",
            ProxyCommand::DeletePreset { .. } => "proxy_delete_preset",
            ProxyCommand::SaveLut { .. } => "proxy_save_lut",
            ProxyCommand::DeleteLut { .. } => "proxy_delete_lut",
            ProxyCommand::Render { .. } => "proxy_render",
            ProxyCommand::RenameLut { .. } => "proxy_rename_lut",
            ProxyCommand::SaveLutPart(_) => "proxy_save_lut_part",
            ProxyCommand::SavePresetWithLogo(..) => "proxy_save_preset_with_logo",
        },
        Command::Review(command) => name_of_review_command(command),
        Command::Delivery(command) => match command {
            DeliveryCommand::AddKey(_) => "delivery_add_key",
            DeliveryCommand::RequestUnit(_) => "delivery_want_unit",
            DeliveryCommand::LoseGeneration { .. } => "delivery_lose_generation",
            DeliveryCommand::RequestSegment(_) => "delivery_request_segment",
            DeliveryCommand::RenderAllRenditions(_) => "delivery_render_all_renditions",
            DeliveryCommand::Rerender { .. } => "delivery_rerender",
            DeliveryCommand::InheritDamage(..) => "delivery_inherit_damage",
            DeliveryCommand::LosePieces(_) => "delivery_lose_pieces",
            DeliveryCommand::RetryJoin(_) => "delivery_retry_join",
            DeliveryCommand::RejectPieces(_) => "delivery_reject_pieces",
            DeliveryCommand::SetAudioChoice(..) => "delivery_set_audio_choice",
        },
        Command::Card(command) => match command {
            CardCommand::File(_) => "card_file",
            CardCommand::Delete { .. } => "card_delete",
            CardCommand::Rename(..) => "card_rename",
            CardCommand::Manifest(_) => "card_manifest",
        },
        Command::RaiseLevel(_) => "raise_level",
        Command::Users(command) => name_of_user_command(command),
        Command::Trash(command) => match command {
            TrashCommand::Put { .. } => "trash_put",
            TrashCommand::Restore { .. } => "trash_restore",
            TrashCommand::Delete { .. } => "trash_delete",
            TrashCommand::RestoreThread(..) => "trash_restore_thread",
            TrashCommand::DeleteThread(..) => "trash_delete_thread",
            TrashCommand::RestoreSubclip(..) => "trash_restore_clip",
            TrashCommand::DeleteSubclip(..) => "trash_delete_clip",
        },
        Command::AuditCommand(audit) => name_of_audit(*audit),
        Command::ReviewLink(command) => match command {
            ReviewLinkCommand::Create(_) => "share_create",
            ReviewLinkCommand::Change(_) => "share_change",
            ReviewLinkCommand::Delete { .. } => "share_delete",
            ReviewLinkCommand::Visited { .. } => "share_visited",
            ReviewLinkCommand::Lead(_) => "share_lead",
        },
        Command::Notify(command) => name_of_notify_command(command),
        Command::Rule(command) => rules::name_of(command),
        Command::Policy(command) => policies::name_of(command),
        Command::InPlace(command) => in_place::name_of(command),
        Command::SyncedAudio(command) => audio_sync::name_of(command),
        Command::SetColourTransform(_) => "set_look",
        Command::SetGrade(_) => "set_grade",
        Command::File(FileCommand::Split(_)) => "file_split",
        Command::File(FileCommand::Replace(_)) => "file_replace",
        Command::Pull(command) => pulls::name_of(command),
        Command::SetSubclipQuality(_) => "set_subclip_quality",
        Command::Access(command) => match command {
            AccessCommand::CreateToken(_) => "access_create_token",
            AccessCommand::RevokeToken { .. } => "access_revoke_token",
            AccessCommand::SetQuota(_) => "access_set_quota",
            AccessCommand::OpenUpload(_) => "access_open_upload",
            AccessCommand::ReplaceSecret(_) => "access_replace_secret",
            AccessCommand::SetScope(_) => "access_set_scope",
            AccessCommand::UploadLink(command) => upload_links::name(command),
            AccessCommand::SetBranding(_) => "set_branding",
            AccessCommand::DisableOrphans => "disable_orphans",
        },
    }
}

const fn name_of_cluster_command(command: &ClusterCommand) -> &'static str {
    match command {
        ClusterCommand::CreateToken(_) => "cluster_create_token",
        ClusterCommand::AdmitNode(_) => "cluster_admit_node",
        ClusterCommand::UpdateNode(_) => "cluster_place_node",
        ClusterCommand::DrainNode(_) => "cluster_drain_node",
        ClusterCommand::RemoveNode { .. } => "cluster_remove_node",
        ClusterCommand::AddCopy(_) => "cluster_add_copy",
        ClusterCommand::DropCopy(_) => "cluster_drop_copy",
        ClusterCommand::RevokeToken(_) => "cluster_revoke_token",
        ClusterCommand::RemoveLostNode(_) => "cluster_remove_lost_node",
        ClusterCommand::MarkDamaged(_) => "cluster_mark_damaged",
        ClusterCommand::RetireCopy(_) => "cluster_retire_copy",
        ClusterCommand::HoldsCaKey(_) => "cluster_holds_ca_key",
        ClusterCommand::OpenNames(_) => "cluster_open_names",
        ClusterCommand::Ca(command) => ca::name_of(command),
        ClusterCommand::Origin(command) => origin::name_of(command),
    }
}

const fn name_of_review_command(command: &ReviewCommand) -> &'static str {
    match command {
        ReviewCommand::Label(_) => "review_label",
        ReviewCommand::CreateBin(_) => "review_create_bin",
        ReviewCommand::RenameBin(_) => "review_rename_bin",
        ReviewCommand::DeleteBin { .. } => "review_delete_bin",
        ReviewCommand::OrderSubclips(_) => "review_order_clips",
        ReviewCommand::CreateComment(_) => "review_create_marker",
        ReviewCommand::ChangeComment(_) => "review_change_marker",
        ReviewCommand::DeleteComment { .. } => "review_delete_marker",
        ReviewCommand::CreateReply(_) => "review_create_comment",
        ReviewCommand::ChangeReply(_) => "review_change_comment",
        ReviewCommand::DeleteReply { .. } => "review_delete_comment",
        ReviewCommand::MoveBin(_) => "review_move_bin",
        ReviewCommand::SaveSearch(_) => "review_save_search",
        ReviewCommand::Draw(_) => "review_draw",
        ReviewCommand::DeleteStroke { .. } => "review_delete_stroke",
        ReviewCommand::AddVersion(_) => "review_add_version",
        ReviewCommand::RemoveVersion { .. } => "review_remove_version",
        ReviewCommand::SetApproval(_) => "review_set_verdict",
        ReviewCommand::CarryComments(_) => "review_carry_notes",
        ReviewCommand::RequestApproval(_) => "review_ask_for_verdict",
        ReviewCommand::Annotate(_) => "review_annotate",
        ReviewCommand::MarkRead(_) => "review_mark_read",
        ReviewCommand::DeleteSearch { .. } => "review_delete_search",
    }
}

const fn name_of_audit(audit: AuditCommand) -> &'static str {
    match audit {
        AuditCommand::Original { .. } => "note_original",
        AuditCommand::Backup => "note_backup",
        AuditCommand::Keys => "note_keys",
        AuditCommand::Archived { .. } => "note_archived",
    }
}

const fn name_of_user_command(command: &UserCommand) -> &'static str {
    match command {
        UserCommand::CreateUser(_) => "people_create_person",
        UserCommand::ChangeUser(_) => "people_change_person",
        UserCommand::RemoveUser { .. } => "people_remove_person",
        UserCommand::Invite(_) => "people_invite",
        UserCommand::SetPassword(_) => "people_set_password",
        UserCommand::SignIn(_) => "people_sign_in",
        UserCommand::SignOut { .. } => "people_sign_out",
        UserCommand::PutGroup { .. } => "people_put_group",
        UserCommand::RemoveGroup { .. } => "people_remove_group",
        UserCommand::CreateProject(_) => "people_create_project",
        UserCommand::ChangeProject(_) => "people_change_project",
        UserCommand::RemoveProject { .. } => "people_remove_project",
        UserCommand::SetMember(_) => "people_set_member",
        UserCommand::MoveVideos(_) => "people_move_videos",
        UserCommand::SsoSignIn(_) => "people_enter_by_directory",
        UserCommand::Recover(_) => "people_recover",
        UserCommand::TokenSignIn { .. } => "people_token_sign_in",
        UserCommand::SsoSignOut { .. } => "people_leave_by_directory",
        UserCommand::Totp(command) => crate::totp::name_of(command),
    }
}

const fn name_of_notify_command(command: &NotifyCommand) -> &'static str {
    match command {
        NotifyCommand::CreateWebhook(_) => "webhook_create",
        NotifyCommand::ChangeWebhook(_) => "webhook_change",
        NotifyCommand::DeleteWebhook { .. } => "webhook_delete",
        NotifyCommand::ReplaceSecret { .. } => "webhook_replace_secret",
        NotifyCommand::Test { .. } => "webhook_test",
        NotifyCommand::SendAgain { .. } => "webhook_send_again",
        NotifyCommand::Answered(_) => "webhook_answered",
        NotifyCommand::SetMail { .. } => "mail_set",
        NotifyCommand::ChooseMail { .. } => "mail_choose",
        NotifyCommand::Mailed { .. } => "mail_sent",
        NotifyCommand::Alert(AlertCommand::Start(_)) => "alert_start",
        NotifyCommand::Alert(AlertCommand::End { .. }) => "alert_end",
        NotifyCommand::Alert(AlertCommand::Mailed { .. }) => "alert_mailed",
    }
}

const COMMANDS: usize = 272;

fn user_id() -> UserId {
    UserId::derived(at_ms(0), 1, 11)
}

fn project_id() -> ProjectId {
    ProjectId::derived(at_ms(0), 2, 12)
}

fn group() -> Group {
    Group {
        id: GroupId::derived(at_ms(0), 3, 13),
        name: "Ton".to_owned(),
        members: [user_id()].into(),
        sso_name: Some("ton".to_owned()),
        ..Default::default()
    }
}

fn identity() -> Identity {
    Identity {
        issuer: "https://login.studio.example".to_owned(),
        subject: "8a1f".to_owned(),
    }
}

fn invitation() -> Invitation {
    Invitation {
        hash: blob(9),
        valid_until: at_ms(3_600_000),
    }
}

fn user_commands() -> [UserCommand; 16] {
    let (user, project) = (user_id(), project_id());
    [
        UserCommand::CreateUser(CreateUser {
            user,
            name: "ana@studio.example".to_owned(),
            full_name: "Ana Sá".to_owned(),
            is_admin: true,
            invitation: Some(invitation()),
            ..Default::default()
        }),
        UserCommand::ChangeUser(ChangeUser {
            user,
            full_name: Some("Ana".to_owned()),
            is_admin: Some(false),
            is_disabled: Some(true),
            ..Default::default()
        }),
        UserCommand::RemoveUser { user },
        UserCommand::Invite(Invite {
            user,
            invitation: invitation(),
        }),
        UserCommand::SetPassword(SetPassword {
            user,
            password: "$argon2id$v=19$m=19456,t=2,p=1$c2FsdA$aGFzaA".to_owned(),
            invitation: Some(blob(9)),
        }),
        UserCommand::SignIn(SignIn {
            credential: blob(10),
            user,
            label: "Firefox".to_owned(),
            valid_until: at_ms(86_400_000),
            is_sso: true,
            ..Default::default()
        }),
        UserCommand::SignOut {
            credential: blob(10),
        },
        UserCommand::PutGroup { group: group() },
        UserCommand::RemoveGroup { group: group().id },
        UserCommand::CreateProject(CreateProject {
            project,
            name: "Küste".to_owned(),
        }),
        UserCommand::ChangeProject(ChangeProject {
            project,
            viewers_download: Some(true),
            editors_share: Some(false),
            is_restricted: Some(false),
            is_closed: Some(true),
            locked_until: Some(at_ms(1)),
            quota_bytes: Some(1 << 40),
            copies: Some(3),
            share: Some(20),
            preset: Some("prores-lt".to_owned()),
            ..Default::default()
        }),
        UserCommand::RemoveProject { project },
        UserCommand::SetMember(SetMember {
            project,
            member: Member::Group(group().id),
            level: Some(AccessLevel::Editor),
        }),
        UserCommand::MoveVideos(MoveVideos {
            videos: vec![video_id(3)],
            to: project,
            into: None,
        }),
        UserCommand::SsoSignIn(SsoSignIn {
            identity: identity(),
            join: Some(user),
            invitation: None,
            new: user,
            name: "ana@studio.example".to_owned(),
            full_name: "Ana Sá".to_owned(),
            groups: Some(["ton".to_owned()].into()),
            is_admin: Some(true),
        }),
        UserCommand::SsoSignOut {
            identity: identity(),
        },
    ]
}

/// Records of a catalogue with a user, a group, a project, a session, an audit log entry and a
/// video in the trash.
fn user_records() -> Vec<(&'static str, Record)> {
    let mut world = World::default();
    let mut apply = |command: Command| {
        let by = Actor {
            who: Principal::Machine(NodeId(1)),
            project: ProjectId::LIBRARY,
        };
        world.index += 1;
        let stamp = Stamp {
            index: world.index,
            sequence: 0,
            at: at_ms(0),
        };
        let done = world.catalog.apply_by(stamp, Some(by), command);
        done.reply.expect("accepted");
    };
    for number in [0, 5, 7, 9, 12, 14] {
        apply(Command::Users(user_commands()[number].clone()));
    }
    let (upload, video) = (upload_id(1), video_id(3));
    apply(Command::OpenUpload(OpenUpload {
        upload,
        video,
        filename: "a.mov".to_owned(),
        size_bytes: 1,
        node: NodeId(1),
        ..Default::default()
    }));
    apply(Command::CompleteUpload(CompleteUpload {
        upload,
        blob: blob(1),
        node: NodeId(1),
    }));
    apply(Command::Trash(TrashCommand::Put { video }));
    apply(Command::Review(save_search()));
    let mut found = BTreeMap::new();
    for record in world.catalog.records() {
        let name = match &record {
            Record::Users(UserRecord::User(_)) => "person",
            Record::Users(UserRecord::Group(_)) => "group",
            Record::Users(UserRecord::Project(project)) if project.id == project_id() => "project",
            Record::Users(UserRecord::Credential(_)) => "credential",
            Record::Trash(_) if found.contains_key("trash_video") => "trash_part",
            Record::Trash(_) => "trash_video",
            Record::AuditEntry(_) => "history",
            Record::Search(_) => "search",
            _ => continue,
        };
        found.entry(name).or_insert(record);
    }
    assert_eq!(found.len(), 8);
    found.into_iter().collect()
}

/// A catalogue and the number of commands applied to it.
#[derive(Default)]
struct World {
    catalog: Catalog,
    index: u64,
}

fn commands() -> Vec<Command> {
    let (job, generation, video) = (job_id(), generation_id(), video_id(3));
    let (epoch, unit) = (4, Unit::Piece(2));
    let mut announced = node(2);
    announced.draining = true;
    let mut commands = vec![
        Command::AnnounceNode {
            node: Box::new(announced),
        },
        Command::SetSettings {
            settings: Settings::default(),
        },
        Command::OpenUpload(OpenUpload {
            upload: upload_id(1),
            video,
            filename: "Ünïcode 名.mov".to_owned(),
            size_bytes: 1 << 33,
            node: NodeId(1),
            ..Default::default()
        }),
        Command::CompleteUpload(CompleteUpload {
            upload: upload_id(1),
            blob: blob(1),
            node: NodeId(1),
        }),
        Command::AbortUpload {
            upload: upload_id(1),
        },
        Command::AssignJob(AssignJob::new(job, NodeId(300), at_ms(15_000))),
        Command::RenewLease(RenewLease {
            job,
            epoch,
            node: NodeId(1),
            lease_until: at_ms(-1),
            progress: Progress {
                done: 251,
                total: 70_000,
            },
        }),
        Command::FinishJob(FinishJob {
            job,
            epoch,
            node: NodeId(1),
            result: JobResult::Probe(Box::new(full_probe())),
        }),
        Command::FinishJob(FinishJob {
            job,
            epoch,
            node: NodeId(1),
            result: JobResult::Unit(totals()),
        }),
        Command::FailJob(FailJob {
            job,
            epoch,
            node: NodeId(1),
            failure: failure(FailureClass::Verification),
        }),
        Command::ReleaseJob(ReleaseJob {
            job,
            epoch,
            reason: "the lease lapsed".to_owned(),
            ..Default::default()
        }),
        Command::RetryJob { job },
        Command::CancelJob { job },
        Command::PublishUnit(PublishUnit {
            generation,
            unit,
            epoch,
        }),
        Command::LoseUnit(LoseUnit {
            generation,
            unit: Unit::Audio(1),
            epoch,
        }),
        Command::PublishGeneration { generation },
        Command::RenameVideo(RenameVideo {
            video,
            filename: "b.mp4".to_owned(),
        }),
        Command::DeleteVideo { video },
        Command::ForgetGeneration { generation },
    ];
    commands.extend(cluster_commands().map(Command::Cluster));
    commands.extend(ingest_commands().map(Command::Ingest));
    commands.extend(proxy_commands().map(Command::Proxy));
    commands.extend(delivery_commands().map(Command::Delivery));
    commands.extend(access_commands().map(Command::Access));
    commands.extend(card_commands().map(Command::Card));
    commands.push(Command::Priority(PriorityCommand::Set(SetPriority {
        job,
        priority: Priority::High,
    })));
    commands.extend(commands_of_users(video));
    commands.push(Command::RaiseLevel(RaiseLevel {
        to: FormatLevel::new(2),
        nodes: [NodeId(1), NodeId(300)].into(),
    }));
    commands
}

/// Commands for users, the trash, and auditing read access.
fn commands_of_users(video: VideoId) -> impl Iterator<Item = Command> {
    let users = user_commands().map(Command::Users);
    let trash = [
        TrashCommand::Put { video },
        TrashCommand::Restore { video },
        TrashCommand::Delete { video },
    ];
    let trash = trash.map(Command::Trash);
    let audits = [
        AuditCommand::Original { video },
        AuditCommand::Backup,
        AuditCommand::Keys,
        AuditCommand::Archived { last: 300 },
    ];
    let audits = audits.map(Command::AuditCommand);
    users.into_iter().chain(trash).chain(audits)
}

fn card_commands() -> [CardCommand; 2] {
    let card = card_id(1);
    [
        CardCommand::File(AddFile {
            video: Some(video_id(3)),
            location: CardLocation {
                files: None,
                expected: None,
                card,
                name: "A001 名".to_owned(),
                path: "CLIP/C0001.MP4".to_owned(),
            },
        }),
        CardCommand::Delete { card },
    ]
}

fn api_token() -> Account {
    let (previous, scope) = (None, None);
    let kind = AccountKind::ApiToken { previous, scope };
    Account {
        quota_bytes: Some(500 << 30),
        used_bytes: 1 << 33,
        ..Account::new(blob(1), "edit bay".to_owned(), at_ms(0), kind)
    }
}

fn access_commands() -> [AccessCommand; 6] {
    let name = "edit bay 名".to_owned();
    [
        AccessCommand::CreateToken(CreateApiToken {
            token: blob(1),
            name: name.clone(),
            quota_bytes: Some(500 << 30),
            ..Default::default()
        }),
        AccessCommand::RevokeToken { name: name.clone() },
        AccessCommand::SetQuota(SetQuota {
            name: name.clone(),
            quota_bytes: None,
        }),
        AccessCommand::SetScope(SetScope {
            name: name.clone(),
            scope: Some(Scope {
                projects: Some([(project_id(), AccessLevel::Viewer)].into()),
                valid_until: Some(at_ms(5)),
                ..Default::default()
            }),
        }),
        AccessCommand::ReplaceSecret(ReplaceSecret {
            name,
            token: blob(2),
            previous_until: at_ms(86_400_000),
        }),
        AccessCommand::OpenUpload(OpenCharged {
            token: blob(1),
            open: OpenUpload {
                upload: upload_id(1),
                video: video_id(3),
                filename: "a.mov".to_owned(),
                size_bytes: 1 << 33,
                node: NodeId(1),
                ..Default::default()
            },
            key: None,
        }),
    ]
}

fn cluster_commands() -> [ClusterCommand; 7] {
    let (node, video, blob) = (NodeId(2), video_id(3), blob(1));
    [
        ClusterCommand::CreateToken(CreateToken {
            token: blob,
            role: Role::Worker,
            expires_at: at_ms(3_600_000),
        }),
        ClusterCommand::AdmitNode(AdmitNode {
            token: blob,
            key: testkit::world::blob(2),
            name: "edge-2".to_owned(),
            site: "berlin".to_owned(),
            address: "10.0.0.2:7443".to_owned(),
            levels: FormatLevels::default(),
        }),
        ClusterCommand::UpdateNode(UpdateNode {
            node,
            site: "berlin".to_owned(),
            role: Role::Voter,
            address: "10.0.0.2:7443".to_owned(),
        }),
        ClusterCommand::DrainNode(DrainNode {
            node,
            draining: true,
        }),
        ClusterCommand::RemoveNode { node },
        ClusterCommand::AddCopy(AddCopy { video, blob, node }),
        ClusterCommand::DropCopy(DropCopy { video, blob, node }),
    ]
}

fn ingest_commands() -> [IngestCommand; 6] {
    let (upload, node) = (upload_id(1), NodeId(2));
    [
        IngestCommand::Open(OpenWithKey {
            open: OpenUpload {
                upload,
                video: video_id(3),
                filename: "a.mov".to_owned(),
                size_bytes: 1 << 33,
                node,
                ..Default::default()
            },
            key: file_key(1),
        }),
        IngestCommand::Move(MoveUpload {
            upload,
            from: NodeId(1),
            to: node,
            donor: Some(NodeId(1)),
        }),
        IngestCommand::Gathered(Gathered { upload, node }),
        IngestCommand::Terminate { upload },
        IngestCommand::Mirror(MirrorUpload {
            upload,
            node,
            mirror: Some(Mirror {
                node: NodeId(3),
                is_complete: false,
            }),
        }),
        IngestCommand::Adopt(AdoptOriginal {
            video: video_id(4),
            filename: "b.mov".to_owned(),
            size_bytes: 1 << 33,
            blob: blob(1),
            intake: None,
        }),
    ]
}

fn preset() -> Preset {
    Preset {
        name: "own-1".to_owned(),
        version: 3,
        codec: EditCodec::DnxhrLb,
        lines: 540,
        lut: Some(lut().hash()),
        burn_in: BurnIn {
            timecode: true,
            name: false,
        },
        colour_transform: false,
        synced_audio: false,
        overlays: None,
    }
}

fn lut() -> Lut {
    Lut {
        name: "Täg".to_owned(),
        size: 2,
        input: protocol::preset::LutInput::Levels,
        table: (0..24).map(|number| number * 2849).collect(),
    }
}

fn proxy_commands() -> [ProxyCommand; 8] {
    let proxy = proxy_id(1);
    [
        ProxyCommand::Create(CreateProxy {
            proxy,
            video: video_id(3),
            preset: "prores-proxy".to_owned(),
        }),
        ProxyCommand::Delete { proxy },
        ProxyCommand::SavePreset { preset: preset() },
        ProxyCommand::DeletePreset {
            name: "own-1".to_owned(),
        },
        ProxyCommand::SaveLut {
            lut: Box::new(lut()),
        },
        ProxyCommand::DeleteLut { lut: lut().hash() },
        ProxyCommand::SaveLutPart(lut().parts().remove(0)),
        {
            let (preset, logo) = crate::proxy::review_files::with_logo("own-2", 1);
            ProxyCommand::SavePresetWithLogo(preset, logo)
        },
    ]
}

fn proxy() -> Proxy {
    Proxy {
        id: proxy_id(1),
        video: video_id(3),
        preset: preset(),
        created_at: at_ms(0),
        rendering: None,
        rendered: Some(generation_id()),
        failure: Some(failure(FailureClass::Input)),
        rule: None,
        values: BTreeMap::default(),
    }
}

fn proxy_records() -> [(&'static str, Record); 5] {
    [
        ("logo", Record::Proxy(ProxyRecord::Logo(vec![1, 2]))),
        ("proxy", Record::Proxy(ProxyRecord::Proxy(proxy()))),
        ("preset", Record::Proxy(ProxyRecord::Preset(preset()))),
        ("lut", Record::Proxy(ProxyRecord::Lut(lut()))),
        (
            "lut_part",
            Record::Proxy(ProxyRecord::LutPart(at_ms(0), lut().parts().remove(0))),
        ),
    ]
}

fn review_commands() -> [ReviewCommand; 14] {
    let (video, bin, comment, reply) = (video_id(3), bin_id(1), comment_id(2), reply_id(3));
    let (text, author) = ("Zu dunkel 名\nhier".to_owned(), "Ruth".to_owned());
    [
        ReviewCommand::Label(SetLabels {
            videos: vec![video],
            add_tags: vec!["Day 4".to_owned()],
            remove_tags: vec!["day 3".to_owned()],
            add_bins: vec![bin],
            remove_bins: vec![bin_id(2)],
            ..Default::default()
        }),
        ReviewCommand::CreateBin(CreateBin {
            bin,
            name: "Dailies".to_owned(),
            ..Default::default()
        }),
        ReviewCommand::RenameBin(RenameBin {
            bin,
            name: "Rushes".to_owned(),
        }),
        ReviewCommand::DeleteBin { bin },
        ReviewCommand::OrderSubclips(OrderSubclips {
            video,
            subclips: vec![subclip_id()],
        }),
        ReviewCommand::CreateComment(CreateComment {
            comment,
            video,
            frames: FrameRange { start: 1, end: 2 },
            colour: Colour::Magenta,
            text: text.clone(),
            author: author.clone(),
            ..Default::default()
        }),
        ReviewCommand::ChangeComment(ChangeComment {
            comment,
            frames: Some(FrameRange { start: 1, end: 300 }),
            colour: Some(Colour::Blue),
            text: Some(text.clone()),
            resolved: Some(true),
            by: author.clone(),
            ..Default::default()
        }),
        ReviewCommand::DeleteComment { comment },
        ReviewCommand::CreateReply(CreateReply {
            reply,
            comment,
            text: text.clone(),
            author,
            ..Default::default()
        }),
        ReviewCommand::ChangeReply(ChangeReply {
            reply,
            text,
            ..Default::default()
        }),
        ReviewCommand::DeleteReply { reply },
        ReviewCommand::MoveBin(MoveBin {
            bin,
            parent: Some(bin_id(2)),
        }),
        save_search(),
        ReviewCommand::DeleteSearch {
            search: SearchId::derived(at_ms(0), 1, 30),
        },
    ]
}

fn save_search() -> ReviewCommand {
    ReviewCommand::SaveSearch(SaveSearch {
        search: SearchId::derived(at_ms(0), 1, 30),
        name: "Night 名".to_owned(),
        query: "q=night&tag=Take".to_owned(),
    })
}

fn delivery_commands() -> [DeliveryCommand; 3] {
    [
        DeliveryCommand::AddKey(AddKey {
            after: 1,
            secret: Secret([7; 32]),
        }),
        DeliveryCommand::RequestUnit(RequestUnit {
            generation: generation_id(),
            unit: Unit::Piece(300),
        }),
        DeliveryCommand::LoseGeneration {
            generation: generation_id(),
        },
    ]
}

fn subclip_commands() -> Vec<Command> {
    let video = video_id(3);
    vec![
        Command::CreateSubclip(CreateSubclip {
            subclip: subclip_id(),
            video,
            name: "Täke 名".to_owned(),
            frames: FrameRange {
                start: 300,
                end: 70_000,
            },
            mode: Mode::Instant,
            ..Default::default()
        }),
        Command::ChangeSubclip(ChangeSubclip {
            subclip: subclip_id(),
            name: Some("a".to_owned()),
            frames: Some(FrameRange { start: 1, end: 2 }),
            mode: Some(Mode::Encode),
        }),
        Command::DeleteSubclip {
            subclip: subclip_id(),
        },
        Command::RenderSubclip {
            subclip: subclip_id(),
        },
    ]
}

fn signing_key() -> Record {
    Record::SigningKey(SigningKey {
        id: 2,
        secret: Secret([7; 32]),
        added_at: at_ms(0),
    })
}

fn wish() -> Record {
    Record::PieceRequest(PieceRequest {
        generation: generation_id(),
        unit: Unit::Piece(300),
        until: at_ms(60_000),
    })
}

fn token() -> Record {
    Record::Token(Token {
        hash: blob(1),
        role: Role::Learner,
        expires_at: at_ms(3_600_000),
        name: None,
        used_by: Some(TokenUse {
            node: NodeId(2),
            key: blob(2),
        }),
    })
}

fn video() -> Video {
    Video {
        id: video_id(3),
        filename: "a.mp4".to_owned(),
        size_bytes: 1 << 33,
        created_at: at_ms(0),
        upload: Some(upload_id(1)),
        blob: Some(blob(1)),
        copies: vec![NodeId(1), NodeId(2)],
        probe: Some(Box::new(full_probe())),
        published: Some(generation_id()),
        failure: Some(Box::new(failure(FailureClass::Internal))),
        status: Status::Ready,
        labels: Labels {
            tags: ["Day 4".to_owned()].into(),
            bins: [bin_id(1)].into(),
        },
        slots: [Slot {
            card: card_id(1),
            path: "CLIP/C0001.MP4".to_owned(),
        }]
        .into(),
        ..Default::default()
    }
}

fn rendition() -> Rendition {
    Rendition {
        name: "720p".to_owned(),
        resolution: Resolution {
            width: 1280,
            height: 720,
        },
        video_kbps: 2800,
        skipped: 0,
        codec: VideoCodec::H264,
    }
}

fn generation() -> Generation {
    let rendered = UnitState::Rendered {
        node: NodeId(2),
        epoch: 3,
        totals: totals(),
    };
    Generation {
        id: generation_id(),
        video: video_id(3),
        created_at: at_ms(0),
        renditions: vec![rendition()],
        gop_frames: 50,
        segment_frames: 150,
        cuts: vec![0, 180],
        encoded_because: "its key pictures lie up to 10.0 s apart".to_owned(),
        audio_kbps: 128,
        audio: vec![FrameRange {
            start: 0,
            end: 1500,
        }],
        pieces: vec![FrameRange {
            start: 0,
            end: 1500,
        }],
        units: [
            (Unit::Piece(0), rendered),
            (Unit::Audio(0), UnitState::Published { totals: totals() }),
            (Unit::Stills, UnitState::Pending),
        ]
        .into(),
        stage: Stage::Building,
        ..Default::default()
    }
}

fn records() -> Vec<(&'static str, Record)> {
    let job = |state| Job {
        id: job_id(),
        video: video_id(3),
        kind: Kind::Unit {
            generation: generation_id(),
            unit: Unit::Stills,
        },
        state,
        epoch: 4,
        failed_attempts: 1,
        lost_attempts: 2,
        created_at: at_ms(0),
        started_at: Some(at_ms(1)),
        not_before: at_ms(2),
        failure: Some(failure(FailureClass::Crashed)),
        last_node: Some(NodeId(2)),
        priority: Priority::Low,
        ..Default::default()
    };
    let running = State::Running {
        node: NodeId(2),
        lease_until: at_ms(15_000),
        progress: Progress { done: 1, total: 3 },
    };
    let mut probing = job(State::Waiting);
    probing.kind = Kind::Probe;
    [
        (
            "head",
            Record::Head {
                settings: Settings::default(),
                at: at_ms(0),
            },
        ),
        ("video", Record::Video(video())),
        (
            "upload",
            Record::Upload(Upload {
                id: upload_id(1),
                video: video_id(3),
                node: NodeId(1),
                opened_at: at_ms(0),
                key: Some(file_key(1)),
                mirror: Some(Mirror {
                    node: NodeId(2),
                    is_complete: true,
                }),
                donor: Some(NodeId(3)),
                ..Default::default()
            }),
        ),
        ("generation", Record::Generation(generation())),
        ("job_probe_waiting", Record::Job(probing)),
        ("job_running", Record::Job(job(running))),
        ("job_done", Record::Job(job(State::Done))),
        ("job_failed", Record::Job(job(State::Failed))),
        ("job_cancelled", Record::Job(job(State::Cancelled))),
        ("node", Record::Node(node(1))),
        ("clip", Record::Subclip(subclip())),
        ("token", token()),
        ("signing_key", signing_key()),
        ("wish", wish()),
        ("level", Record::FormatLevel(FormatLevel::new(2))),
    ]
    .into_iter()
    .chain(access_records())
    .collect()
}

fn access_records() -> [(&'static str, Record); 5] {
    [
        (
            "asked",
            Record::StoredReplies(StoredReplies {
                key: once().key,
                request: once().request,
                at: at_ms(5),
                replies: BTreeMap::from([(0, Ok(Reply::Done))]),
            }),
        ),
        ("session", Record::Session(session())),
        ("strikes", Record::Strikes(strikes())),
        ("api_token", Record::Account(api_token())),
        (
            "charge",
            Record::Charge(Charge {
                video: video_id(3),
                token: blob(1),
                size_bytes: 1 << 33,
            }),
        ),
    ]
}

fn subclip() -> Subclip {
    Subclip {
        id: subclip_id(),
        video: video_id(3),
        name: "Täke 名".to_owned(),
        frames: FrameRange {
            start: 300,
            end: 70_000,
        },
        mode: Mode::Smart,
        created_at: at_ms(0),
        rendering: Some(generation_id()),
        failure: Some(failure(FailureClass::Crashed)),
        rank: Some(3),
        ..Default::default()
    }
}

fn extra_records() -> [(&'static str, Record); 4] {
    [
        (
            "card",
            Record::Card(Card {
                id: card_id(1),
                name: "A001 名".to_owned(),
                created_at: at_ms(0),
                empty: ["LAST.TXT".to_owned()].into(),
                ..Default::default()
            }),
        ),
        (
            "bin",
            Record::Bin(Bin {
                id: bin_id(1),
                name: "Dailies".to_owned(),
                created_at: at_ms(0),
                ..Default::default()
            }),
        ),
        (
            "marker",
            Record::Comment(Comment {
                id: comment_id(2),
                video: video_id(3),
                frames: FrameRange { start: 1, end: 300 },
                colour: Colour::Cyan,
                text: "Zu dunkel 名\nhier".to_owned(),
                author: "Ruth".to_owned(),
                created_at: at_ms(0),
                edited_at: Some(at_ms(1)),
                resolved: Some(Resolved {
                    at: at_ms(2),
                    by: "Jan".to_owned(),
                }),
                ..Default::default()
            }),
        ),
        (
            "comment",
            Record::Reply(catalog::review::comment::Reply {
                id: reply_id(3),
                video: video_id(3),
                comment: comment_id(2),
                text: "Heller".to_owned(),
                created_at: at_ms(0),
                ..Default::default()
            }),
        ),
    ]
}

/// One of every command.
pub(crate) fn samples() -> Vec<Command> {
    let mut commands = commands();
    commands.extend(subclip_commands());
    commands.extend(review_commands().map(Command::Review));
    commands.extend(reviews::commands());
    commands.extend(webhooks::commands());
    commands.extend(rules::commands());
    commands.extend(in_place::commands());
    let (card, name) = (protocol::id::CardId::of_key("A001"), "A002 名".to_owned());
    commands.push(Command::Card(CardCommand::Rename(card, name)));
    commands.extend(audio_sync::commands());
    commands.extend(colour_transforms::commands());
    commands.extend(pulls::commands());
    commands.extend(file_pieces::commands());
    commands.extend(safety::commands());
    commands.extend(upload_links::commands());
    commands.extend(pools::commands());
    commands.extend(ca::commands());
    commands.push(ca::open_names());
    commands.extend(origin::commands());
    commands.extend(sign_ins::commands());
    commands.extend(archive::commands());
    commands.extend(archive::names::commands());
    commands.extend(deletions::commands());
    commands.extend(intake::folders::commands());
    commands.extend(on_demand::commands());
    commands.push(offline::command());
    commands.push(manifests::command());
    commands.push(intake::command());
    commands.extend(sequence::commands());
    commands.extend(intake::sidecars::commands());
    commands.extend(stringouts::commands());
    commands.extend(crate::totp::commands());
    commands.extend(transactions::commands());
    commands.extend(policies::commands());
    commands.extend(transcripts::commands());
    commands.push(Command::RecordUsage(usage::sample()));
    let changes = [("artist", None), ("shot", Some("sh010"))];
    commands.push(crate::library::fields::change(1, &changes));
    commands
}

#[test]
fn stored_bytes_never_change() {
    let mut golden = Golden::read(FOLDER);
    let commands = samples();
    let names: std::collections::BTreeSet<_> = commands.iter().map(name_of_command).collect();
    assert_eq!(names.len(), COMMANDS, "one sample of every command");
    for command in commands {
        let name = format!("command_{}", name_of_command(&command));
        golden.check(&name, &command);
        let logged = format!("{command:?}");
        assert!(
            !logged.contains("$argon2id$"),
            "no hash of a password is logged"
        );
    }
    golden.check("command_in_place_intake", &in_place::added_with_intake());
    golden.check("stringout_audio_tracks", &stringouts::with_audio_tracks());
    golden.check("comment_to_all_links", &reviews::comment_to_all_links());
    golden.check("advance_video_timeline", &stringouts::advance_video());
    golden.check("command_assign_job_placed", &placement::command());
    for (name, command) in pools::extended_commands() {
        golden.check(name, &command);
    }
    let request = Request {
        id: Some(request_id()),
        once: Some(once()),
        by: None,
        command: Command::RetryJob { job: job_id() },
    };
    golden.check("request", &request);
    let by = Actor {
        who: Principal::Account(blob(1)),
        project: project_id(),
    };
    let request = Request {
        by: Some(by),
        ..request
    };
    golden.check("request_by_somebody", &request);
    golden.check("sequence_leaves_storage", &sequence::leaving_storage());
    golden.check("sequence_open_compared", &sequence::compared_shot());
    let records = records().into_iter().chain(proxy_records());
    let records = records.chain(user_records()).chain(reviews::records());
    let records = records.chain(webhooks::records()).chain(rules::records());
    let records = records.chain(in_place::records());
    let records = records.chain(audio_sync::records());
    let records = records
        .chain(colour_transforms::records())
        .chain(pulls::records())
        .chain(file_pieces::records())
        .chain(safety::records())
        .chain(upload_links::records())
        .chain(pools::records())
        .chain(ca::records())
        .chain([("origin", origin::record())])
        .chain(archive::records())
        .chain(offline::records())
        .chain(sequence::records())
        .chain(stringouts::records())
        .chain(transactions::records())
        .chain(policies::records())
        .chain(transcripts::records())
        .chain([("usage_sample", Record::UsageSample(usage::sample()))])
        .chain(on_demand::records());
    for (name, record) in records.chain(extra_records()) {
        golden.check(&format!("record_{name}"), &record);
    }
    on_demand::check_render_records(&mut golden);
    deletions::check_records(&mut golden);
    intake::folders::check_records(&mut golden);
    golden.check(
        "command_assign_pair",
        &file_pieces::assignment_with_companion(),
    );
    golden.check("command_offline_manifest", &manifests::offline_command());
    golden.check_since(5, "sidecar_pairing", &crate::sidecars::sample());
    golden.check_since(5, "caption_track", &transcripts::caption_track());
    golden.check("record_manifest", &manifests::record());
    golden.check(
        "command_archive_report_present",
        &archive::report_of_presence(),
    );
    offline::check_proxies(&mut golden);
    archive::names::check(&mut golden);
    intake::check(&mut golden);
    ca::check_join_records(&mut golden);
    crate::totp::check_records(&mut golden);
    sign_ins::check(&mut golden);
    rejections::check(&mut golden);
    golden.finish(&RELEASED);
}
