//! Pure: the replicated catalogue and its scheduler.
//!
//! Texts that `apply` puts into records are replicated state. Rewording one needs a format level, or
//! nodes of different versions would hold different catalogues.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::float_arithmetic,
    clippy::iter_over_hash_type
)]

pub mod command;
pub mod outcome;
pub mod rejection;

pub mod notify;
pub mod placement;
pub mod playback;
pub mod review;
pub mod upload;

pub mod expectation;
pub mod idempotency;
pub mod invariant;
pub mod limits;
pub mod persistent;
pub mod request_dedup;
pub mod snapshot;
pub mod sorted_set;
pub mod transaction;

pub mod access;
pub mod archive;
pub mod cluster;
mod context;
pub mod deletion;
pub mod editing;
mod index;
mod legacy;
pub mod library;
mod lookup;
pub mod render;
pub mod sequence;
pub mod shared;
mod tables;
pub mod transcript;
pub mod usage;

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

use imbl::OrdMap;
use protocol::cluster::settings::Settings;
use protocol::id::{
    BinId, BlobHash, CardId, CommentId, GenerationId, JobId, NodeId, ReplyId, RuleId, SearchId,
    StringoutId, SubclipId, UploadId, VideoId,
};
use protocol::time::Timestamp;

pub use command::Command;
pub use outcome::{Effect, Outcome, Rejection, Reply, Stamp};
pub use request_dedup::Request;

use access::account::Account;
use access::audit_log::AuditTable;
use access::branding::Branding;
use access::caller::Actor;
use access::users::{Moved, UserTables};
use archive::ArchiveTables;
use cluster::ca::CaState;
use cluster::membership::Token;
use cluster::node::Node;
use cluster::pool::PoolTables;
use context::Context;
use editing::audio_sync::AudioSyncTables;
use editing::colour_transform::ColourTransformTable;
use editing::proxy::ProxyTables;
use editing::proxy_rule::Rule;
use editing::stringout::Stringout;
use editing::subclip::Subclip;
use idempotency::StoredReplies;
use index::Index;
use legacy::rules::LevelRules;
use library::bins::Bin;
use library::in_place::InPlaceTables;
use library::saved_search::SavedSearch;
use library::trash::{Bundle, ItemTable, Protected};
use library::video::Video;
use notify::NotifyTables;
use persistent::Map;
use playback::{PieceRequest, SigningKey};
use render::generation::Generation;
use render::job::{Job, Work};
use render::quarantine::Strikes;
use request_dedup::{Session, SessionId};
use review::ReviewTables;
use review::comment::{self, Comment};
use sequence::settings::DefaultsTable;
use shared::Shared;
use transaction::Staged;
use transcript::TranscriptTables;
use transcript::recognition::RecognitionTables;
use upload::Upload;
use upload::card::Card;
use upload::offline::OfflineTables;

/// The whole catalogue. Cheap to clone: records and indexes are shared until they change.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Catalog {
    /// The format level, which selects the layout of records and the rules of `apply`.
    level: LevelRules,
    settings: Settings,
    /// Time of the newest entry. It never decreases, because `apply` ignores an earlier timestamp.
    at: Timestamp,
    // Tables that can hold millions of records are persistent maps, so clones share their
    // structure.
    videos: Protected<VideoId, Arc<Video>>,
    uploads: OrdMap<UploadId, Arc<Upload>>,
    generations: OrdMap<GenerationId, Arc<Generation>>,
    subclips: Protected<SubclipId, Arc<Subclip>>,
    stringouts: Protected<StringoutId, Arc<Stringout>>,
    jobs: OrdMap<JobId, Arc<Job>>,
    nodes: Shared<BTreeMap<NodeId, Arc<Node>>>,
    pools: Shared<PoolTables>,
    ca: Shared<CaState>,
    origin: Shared<cluster::origin::OriginState>,
    /// Edit proxies, presets and LUTs.
    proxy_tables: Shared<ProxyTables>,
    /// Join tokens. There are few, so they have no index.
    tokens: Shared<BTreeMap<BlobHash, Token>>,
    /// Bins. There are at most a thousand, so they have no index.
    bins: Map<BinId, Bin>,
    folder_table: library::folder::FolderTable,
    searches: Shared<BTreeMap<SearchId, SavedSearch>>,
    /// Proxy rules. There are at most 500, so they have no index.
    rules: Shared<BTreeMap<RuleId, Rule>>,
    cards: OrdMap<CardId, Arc<Card>>,
    manifests: upload::manifest::ManifestTable,
    /// Folders on external storage.
    in_place: Shared<InPlaceTables>,
    archive: Shared<ArchiveTables>,
    /// Tombstones, holds and unconfirmed time.
    deletions: Shared<deletion::DeletionTables>,
    usage_samples: Shared<usage::Samples>,
    synced_audio: Shared<AudioSyncTables>,
    /// Attached subtitle files, and corrections.
    transcripts: TranscriptTables,
    recognition: RecognitionTables,
    colour_transforms: ColourTransformTable,
    sequence_defaults: DefaultsTable,
    comments: Protected<CommentId, Arc<Comment>>,
    replies: Protected<ReplyId, Arc<comment::Reply>>,
    /// Keys for private playback, oldest first. The last key is used for signing.
    signing_keys: Vec<SigningKey>,
    /// Pieces that viewers are waiting for, oldest first.
    piece_requests: Vec<PieceRequest>,
    /// Requests already applied, by session.
    sessions: Map<SessionId, Session>,
    /// Client requests with an idempotency key.
    stored_replies: Map<BlobHash, StoredReplies>,
    /// Chunks of transactions that are waiting for their commit.
    staged: Staged,
    strikes: Shared<BTreeMap<(NodeId, Work), Strikes>>,
    accounts: Map<BlobHash, Account>,
    /// The account and size charged for each video.
    charges: upload::charges::ChargeTable,
    users: Shared<UserTables>,
    branding: Shared<Branding>,
    /// Review links, versions, approvals and drawings.
    reviews: Shared<ReviewTables>,
    /// Webhooks and their messages.
    notify: Shared<NotifyTables>,
    trash: Protected<VideoId, Arc<Bundle>>,
    trashed_items: ItemTable,
    /// The deletion lock and bins that a moved video had in its previous projects. Videos that had
    /// neither have no entry, except image sequences.
    moved: OrdMap<VideoId, Moved>,
    /// The audit log, keyed by entry number.
    audit_log: Shared<AuditTable>,
    /// Receipts for the items that disconnected nodes have synced.
    offline: OfflineTables,
    /// Secondary indexes, derived from the records. Only the `tables` module changes them.
    index: Shared<Index>,
}

impl Catalog {
    /// Applies a command. Every command yields an outcome, however stale it is. Never panics or
    /// blocks.
    pub fn apply(&mut self, stamp: Stamp, command: Command) -> Outcome {
        self.apply_by(stamp, None, command)
    }

    /// Like [`Self::apply`], but on behalf of a user or API client. Refuses the command if `by`
    /// lacks permission, and records it in the audit log if it changes anything.
    pub fn apply_by(&mut self, stamp: Stamp, by: Option<Actor>, command: Command) -> Outcome {
        self.advance_time(stamp.at);
        // Mutable access would copy the tables if a clone shares them.
        if self.proxy_tables.luts.has_abandoned(self.at) {
            self.proxy_tables.luts.forget_unfinished(self.at);
        }
        self.expire_chunks();
        let mut context = Context::new(self.at, stamp, by);
        match self.execute_guarded(&mut context, command) {
            Ok(reply) => Outcome::done(reply, context.into_effects()),
            Err(rejection) => Outcome::refused(rejection),
        }
    }

    /// Carries out a command, and undoes it if it changed a review link that the caller can't
    /// change.
    fn execute_guarded(
        &mut self,
        context: &mut Context,
        command: Command,
    ) -> Result<Reply, Rejection> {
        let by = context.by.filter(|_| self.level.guards_review_links());
        let Some(guard) = self.guard_links(by) else {
            return self.execute(context, command);
        };
        // A refused command has changed nothing, so its rejection needs no undoing.
        self.atomically(|catalog| {
            let reply = catalog.execute(context, command);
            catalog.check_links(&guard).map(|()| reply)
        })?
    }

    /// Runs `change`, and undoes all of it if it fails.
    ///
    /// The earlier state is a clone, so no table or index needs code of its own to be undone.
    /// Either outcome costs a copy of the parts that `change` has touched.
    fn atomically<T>(
        &mut self,
        change: impl FnOnce(&mut Self) -> Result<T, Rejection>,
    ) -> Result<T, Rejection> {
        let before = self.clone();
        change(self).inspect_err(|_| *self = before)
    }

    /// Authorises a command, applies it, and writes its entries in the audit log.
    fn execute(&mut self, context: &mut Context, command: Command) -> Result<Reply, Rejection> {
        let authorization = self.authorize(context.by, &command)?;
        let raises_revision = command.raises_revision(self.level());
        let reply = self.dispatch(context, command)?;

        if let Some((by, authorization)) = context.by.zip(authorization)
            && reply != Reply::Already
        {
            self.write_audit_log(context, by.who, authorization);
        }
        if reply != Reply::Already {
            if raises_revision {
                self.raise_revision();
            }
            self.pair_sidecars(context);
            self.maintain_sequences(context);
            self.retry_for_returned_inputs(context);
            self.attach_by_name(context);
            self.maintain_recognitions(context);
        }
        Ok(reply)
    }

    /// Every handler validates before it changes anything: a refused command has no effect.
    fn dispatch(&mut self, context: &mut Context, command: Command) -> Result<Reply, Rejection> {
        match command {
            Command::AnnounceNode { node } => self.announce_node(context, *node),
            Command::SetSettings { settings } => self.set_settings(context, settings),
            Command::OpenUpload(command) => self.open_upload(context, command, None),
            Command::CompleteUpload(command) => self.complete_upload(context, command),
            Command::AbortUpload { upload } => self.abort_upload(context, upload),
            Command::AssignJob(command) => self.assign_job(context, command),
            Command::RenewLease(command) => self.renew_lease(context, command),
            Command::FinishJob(command) => self.finish_job(context, command),
            Command::FailJob(command) => self.fail_job(context, command),
            Command::ReleaseJob(command) => self.release_job(context, command),
            Command::RetryJob { job } => self.retry_job(context, job),
            Command::CancelJob { job } => self.cancel_job(context, job),
            Command::PublishUnit(command) => self.publish_unit(context, command),
            Command::LoseUnit(command) => self.lose_unit(context, command),
            Command::PublishGeneration { generation } => {
                let reply = self.publish_generation(context, generation);
                self.forget_finished_jobs();
                reply
            }
            Command::RenameVideo(command) => self.rename_video(context, command),
            Command::DeleteVideo { video } => self.delete_video(context, video),
            Command::ForgetGeneration { generation } => self.forget_generation(context, generation),
            Command::CreateSubclip(command) => self.create_subclip(context, command),
            Command::ChangeSubclip(command) => self.change_subclip(context, command),
            Command::DeleteSubclip { subclip } => self.delete_subclip(context, subclip),
            Command::RenderSubclip { subclip } => self.render_subclip(context, subclip),
            Command::Cluster(command) => self.change_cluster(context, command),
            Command::Ingest(command) => self.change_ingest(context, command),
            Command::Proxy(command) => self.change_proxies(context, command),
            Command::Review(command) => self.review(context, command),
            Command::Delivery(command) => self.change_delivery(context, command),
            Command::Access(command) => self.change_access(context, command),
            Command::Priority(command) => self.change_priority(context, command),
            Command::Card(command) => self.change_cards(context, command),
            Command::RaiseLevel(command) => self.raise_level(context, &command),
            Command::Users(command) => self.change_users(context, command),
            Command::Trash(command) => self.change_trash(context, command),
            Command::AuditCommand(audit) => self.apply_audit_command(audit),
            Command::ReviewLink(command) => self.change_review_links(context, command),
            Command::Notify(command) => self.change_notify(context, command),
            Command::Rule(command) => self.change_rules(context, command),
            Command::InPlace(command) => self.change_in_place(context, command),
            Command::SyncedAudio(command) => self.change_audio_sync(context, command),
            Command::SetColourTransform(command) => self.set_colour_transform(context, command),
            Command::File(command) => self.change_files(context, command),
            Command::Pull(command) => self.change_pulls(context, command),
            Command::SetSubclipQuality(command) => self.set_subclip_quality(context, &command),
            Command::SetGrade(command) => self.set_grade(context, command),
            Command::Add(additions) => self.add_all(context, additions),
            Command::Pool(command) => self.change_pools(context, command),
            Command::DuplicateJob(command) => self.duplicate_job(context, command),
            Command::Offline(steps) => self.sync_offline(context, steps),
            Command::Sidecar(command) => Ok(self.apply_sidecars(context, command)),
            Command::ClipMetadata(command) => self.set_clip_metadata(context, command),
            Command::Sequence(command) => self.change_sequence(context, command),
            Command::ChangeFields(command) => self.change_fields(context, &command),
            Command::Stringout(command) => self.change_stringouts(context, command),
            Command::Transaction(command) => self.change_transactions(context, command),
            Command::Expect(expected) => self.check_expectation(&expected),
            Command::Archive(command) => self.change_archives(context, command),
            Command::Deletion(command) => self.change_deletions(context, command),
            Command::Folder(command) => self.change_project_folders(context, command),
            Command::Policy(command) => self.change_policies(context, command),
            Command::RecordUsage(sample) => Ok(self.record_usage(sample)),
            Command::Transcript(command) => self.change_transcripts(context, command),
            Command::Recognition(command) => self.apply_recognition(context, command),
        }
    }

    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// Time of the newest applied entry.
    pub fn at(&self) -> Timestamp {
        self.at
    }

    pub fn video(&self, id: VideoId) -> Option<&Arc<Video>> {
        self.videos.get(&id)
    }

    pub fn upload(&self, id: UploadId) -> Option<&Arc<Upload>> {
        self.uploads.get(&id)
    }

    pub fn generation(&self, id: GenerationId) -> Option<&Arc<Generation>> {
        self.generations.get(&id)
    }

    pub fn subclip(&self, id: SubclipId) -> Option<&Arc<Subclip>> {
        self.subclips.get(&id)
    }

    pub fn job(&self, id: JobId) -> Option<&Arc<Job>> {
        self.jobs.get(&id)
    }

    pub fn node(&self, id: NodeId) -> Option<&Arc<Node>> {
        self.nodes.get(&id)
    }

    pub fn videos(&self) -> impl Iterator<Item = &Arc<Video>> {
        self.videos.values()
    }

    /// The videos after `after` in id order, or all videos.
    pub fn videos_after(&self, after: Option<VideoId>) -> impl Iterator<Item = &Arc<Video>> {
        let from = after.map_or(Bound::Unbounded, Bound::Excluded);
        self.videos
            .range((from, Bound::Unbounded))
            .map(|(_, video)| video)
    }

    pub fn uploads(&self) -> impl Iterator<Item = &Arc<Upload>> {
        self.uploads.values()
    }

    pub fn generations(&self) -> impl Iterator<Item = &Arc<Generation>> {
        self.generations.values()
    }

    pub fn subclips(&self) -> impl Iterator<Item = &Arc<Subclip>> {
        self.subclips.values()
    }

    pub fn jobs(&self) -> impl Iterator<Item = &Arc<Job>> {
        self.jobs.values()
    }

    pub fn nodes(&self) -> impl Iterator<Item = &Arc<Node>> {
        self.nodes.values()
    }
}
