//! Generates the commands for nodes, pools, storage and ingest, most of which nodes propose.

use catalog::access::users::UserCommand;
use catalog::archive::ArchiveCommand;
use catalog::archive::policy::PolicyCommand;
use catalog::cluster::ca::CaCommand;
use catalog::cluster::membership::ClusterCommand;
use catalog::cluster::origin::OriginCommand;
use catalog::cluster::pool::{ChangePool, PoolCommand};
use catalog::command::JobResult;
use catalog::deletion::DeletionCommand;
use catalog::editing::audio_sync::AudioSyncCommand;
use catalog::editing::proxy_rule::RuleCommand;
use catalog::editing::stringout::StringoutCommand;
use catalog::library::in_place::InPlaceCommand;
use catalog::notify::NotifyCommand;
use catalog::playback::DeliveryCommand;
use catalog::render::job::Kind;
use catalog::render::on_demand::Stream;
use catalog::review::ReviewCommand;
use catalog::review::review_link::ReviewLinkCommand;
use catalog::sequence::{Origin, SequenceCommand};
use catalog::upload::card::CardCommand;
use catalog::upload::offline::{File, Item};
use catalog::upload::resume::IngestCommand;
use protocol::format_level::FormatLevels;
use protocol::id::{BlobHash, GenerationId, NodeId, UploadId};
use protocol::job::Unit;
use protocol::media::probe::Probe;
use protocol::sequence::Settings;
use testkit::world::{file_key, offline_file};

use super::*;
use crate::model::pipeline::{frame_list, new_shot};
use crate::on_demand::audio_choice::channel;

/// Who proposes a command.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::model) enum Source {
    Client,
    /// A node. The catalogue must deny the command to every client.
    NodeOnly,
    /// A node, although the catalogue would accept the command from some clients.
    Node,
}

impl Source {
    pub(in crate::model) const fn of(command: &Command) -> Self {
        match command {
            Command::AnnounceNode { .. }
            | Command::CompleteUpload(_)
            | Command::AbortUpload { .. }
            | Command::AssignJob(_)
            | Command::DuplicateJob(_)
            | Command::RenewLease(_)
            | Command::FinishJob(_)
            | Command::FailJob(_)
            | Command::ReleaseJob(_)
            | Command::PublishUnit(_)
            | Command::LoseUnit(_)
            | Command::PublishGeneration { .. }
            | Command::ForgetGeneration { .. }
            | Command::File(_)
            | Command::Offline(_)
            | Command::ClipMetadata(_)
            | Command::Sidecar(_)
            | Command::Policy(PolicyCommand::Apply(..) | PolicyCommand::Used(_))
            | Command::RecordUsage(_)
            | Command::Deletion(
                DeletionCommand::Tick
                | DeletionCommand::ConfirmGap(_)
                | DeletionCommand::Hold(_)
                | DeletionCommand::Confirm(..)
                | DeletionCommand::Announced(..)
                | DeletionCommand::Release,
            )
            | Command::InPlace(_)
            | Command::RaiseLevel(_)
            | Command::AuditCommand(AuditCommand::Archived { .. })
            | Command::Archive(
                ArchiveCommand::Mount(_)
                | ArchiveCommand::Report(_)
                | ArchiveCommand::FolderTaken(..)
                | ArchiveCommand::Deleted(..)
                | ArchiveCommand::Check(..)
                | ArchiveCommand::Rename(_)
                | ArchiveCommand::Refreshed(_)
                | ArchiveCommand::Configure(_)
                | ArchiveCommand::FreeUrgently(_)
                | ArchiveCommand::Free(_)
                | ArchiveCommand::Unpark(_),
            )
            | Command::Card(CardCommand::Rename(..))
            | Command::Cluster(
                ClusterCommand::HoldsCaKey(_)
                | ClusterCommand::Origin(
                    OriginCommand::Advance { .. }
                    | OriginCommand::Reopen { .. }
                    | OriginCommand::PlayOutboxes(_),
                )
                | ClusterCommand::Ca(
                    CaCommand::RecordKey { .. }
                    | CaCommand::Create { .. }
                    | CaCommand::Confirm(_)
                    | CaCommand::SetHttps(_)
                    | CaCommand::Advance,
                ),
            )
            | Command::Delivery(
                DeliveryCommand::RequestUnit(_)
                | DeliveryCommand::RequestSegment(_)
                | DeliveryCommand::InheritDamage(..),
            )
            | Command::Ingest(
                IngestCommand::Move(_)
                | IngestCommand::Mirror(_)
                | IngestCommand::Gathered(_)
                | IngestCommand::Terminate { .. },
            )
            | Command::Users(
                UserCommand::SignIn(_)
                | UserCommand::Totp(catalog::access::users::TotpCommand::Use(_))
                | UserCommand::Recover(_)
                | UserCommand::TokenSignIn { .. }
                | UserCommand::SignOut { .. }
                | UserCommand::SsoSignOut { .. },
            )
            | Command::Pool(
                PoolCommand::AdmitWorker(_)
                | PoolCommand::RemoveWorker { .. }
                | PoolCommand::AcceptResult(_),
            )
            | Command::Review(ReviewCommand::CarryComments(_))
            | Command::Sequence(
                SequenceCommand::SetFrames(_)
                | SequenceCommand::RefusePack { .. }
                | SequenceCommand::MergePacks(_)
                | SequenceCommand::AbandonMerge { .. }
                | SequenceCommand::Locate { .. }
                | SequenceCommand::UnitsCopied { .. }
                | SequenceCommand::UnitsNotCopied { .. },
            )
            | Command::ReviewLink(ReviewLinkCommand::Visited { .. } | ReviewLinkCommand::Lead(_))
            | Command::Stringout(StringoutCommand::Advance(_) | StringoutCommand::Prune(_))
            | Command::Notify(NotifyCommand::Alert(_))
            | Command::SyncedAudio(AudioSyncCommand::Found(_)) => Self::NodeOnly,
            Command::Cluster(
                ClusterCommand::AdmitNode(_)
                | ClusterCommand::AddCopy(_)
                | ClusterCommand::DropCopy(_)
                | ClusterCommand::MarkDamaged(_)
                | ClusterCommand::RetireCopy(_),
            )
            | Command::Notify(
                NotifyCommand::Answered(_)
                | NotifyCommand::SetMail { .. }
                | NotifyCommand::Mailed { .. },
            )
            | Command::Users(UserCommand::SsoSignIn(_))
            | Command::Rule(RuleCommand::Apply(_)) => Self::Node,
            _ => Self::Client,
        }
    }
}

impl Generator<'_> {
    pub(super) fn cluster(&mut self, command: &mut ClusterCommand) -> Option<()> {
        let hash = blob(self.rng.fresh());
        match command {
            ClusterCommand::CreateToken(it) => (it.token, it.expires_at) = (hash, self.tomorrow()),
            ClusterCommand::RevokeToken(it) => {
                *it = self.rng.pick(self.catalog.tokens())?.hash;
            }
            ClusterCommand::AdmitNode(it) => {
                it.token = self.rng.pick(self.catalog.tokens())?.hash;
                (it.key, it.name, it.levels) = (hash, self.rng.name(), FormatLevels::OWN);
            }
            ClusterCommand::OpenNames(it) => {
                it.nodes = it
                    .nodes
                    .values()
                    .map(|role| (self.rng.name(), *role))
                    .collect();
            }
            ClusterCommand::UpdateNode(it) => it.node = self.spare_node()?,
            ClusterCommand::DrainNode(it) => it.node = self.spare_node()?,
            ClusterCommand::RemoveNode { node } | ClusterCommand::RemoveLostNode(node) => {
                *node = self.spare_node()?;
            }
            ClusterCommand::AddCopy(it) => {
                // Only a third copy can be retired, so some videos must get several.
                let copies_min = if self.rng.one_in(2) { 2 } else { 0 };
                let video = self.file(|it| it.blob.is_some() && it.copies.len() >= copies_min);
                let video = video.or_else(|| self.file(|it| it.blob.is_some()))?;
                (it.video, it.blob, it.node) = (video.id, video.blob?, self.spare_node()?);
            }
            ClusterCommand::DropCopy(it) => (it.video, it.blob, it.node) = self.spare_copy()?,
            ClusterCommand::RetireCopy(it) => {
                (it.video, it.blob, it.node) = self.spare_copy()?;
                let copies = self.catalog.original(it.video)?.copies.iter().copied();
                it.keepers = copies.filter(|node| *node != it.node).collect();
            }
            ClusterCommand::MarkDamaged(it) => {
                let (_, blob, node) = self.spare_copy()?;
                (it.blobs, it.node) = (vec![blob], node);
            }
            ClusterCommand::HoldsCaKey(it) => it.node = self.member()?,
            ClusterCommand::Ca(
                CaCommand::RecordKey { node, .. } | CaCommand::Create { node, .. },
            ) => *node = self.member()?,
            ClusterCommand::Ca(CaCommand::SetHttps(it)) => {
                it.revision = self.catalog.ca().next_https_revision();
            }
            ClusterCommand::Ca(CaCommand::Confirm(it)) => {
                it.node = self.catalog.nodes_delaying_rotation().first()?.id;
                it.stage = self.catalog.ca().stage;
            }
            ClusterCommand::Origin(OriginCommand::Advance { number, from }) => {
                let moving = self.catalog.origin().moving.as_ref()?;
                (*number, *from) = (moving.number, moving.step);
            }
            ClusterCommand::Origin(OriginCommand::Reopen { number }) => {
                *number = self.catalog.origin().moves;
            }
            ClusterCommand::Origin(_)
            | ClusterCommand::Ca(CaCommand::Rotate | CaCommand::Advance) => {}
        }
        Some(())
    }

    pub(super) fn pool(&mut self, command: &mut PoolCommand) -> Option<()> {
        let change = ChangePool {
            name: self.rng.pick(["day", "night"])?.to_owned(),
            site: None,
            projects: self.rng.maybe(2, |rng| [rng.project()].into()),
            workers_max: None,
            speech_demand: self.rng.maybe(8, |_| true),
        };
        let tokens = self.catalog.pool(&change.name).map(|it| it.tokens.keys());
        let known = self.rng.pick(tokens.into_iter().flatten()).copied();
        let hash = blob(self.rng.fresh());
        match command {
            PoolCommand::CreateToken {
                pool,
                token,
                expires_at,
            } => (*pool, *token, *expires_at) = (change, hash, None),
            PoolCommand::RevokeToken { pool, token } => (*pool, *token) = (change.name, known?),
            PoolCommand::ChangePool(it) => *it = change,
            PoolCommand::RemovePool { pool } => *pool = change.name,
            PoolCommand::AdmitWorker(it) => {
                (it.token, it.key, it.levels) = (known?, hash, FormatLevels::OWN);
            }
            PoolCommand::RemoveWorker { node, .. } => {
                *node = self.rng.pick(self.catalog.pool_workers())?.node;
            }
            PoolCommand::AcceptResult(it) => {
                (it.job, it.epoch, it.worker) = self.attempt()?;
                it.holder = NODE;
                if let JobResult::Unit(totals) = result_for(self.catalog, self.catalog.job(it.job)?)
                {
                    it.totals = totals;
                }
            }
        }
        Some(())
    }

    pub(super) fn ingest(&mut self, command: &mut IngestCommand) -> Option<()> {
        match command {
            IngestCommand::Open(it) => {
                (it.open, it.key) = (self.any_upload(), file_key(self.rng.fresh()));
            }
            IngestCommand::Adopt(it) => {
                let known = self.file(|it| it.blob.is_some())?;
                (it.video, it.filename) = (video_id(self.rng.fresh()), self.rng.name());
                (it.size_bytes, it.blob) = (known.size_bytes, known.blob?);
                if COMMON_FILES.contains(&known.filename.as_str()) {
                    it.filename.clone_from(&known.filename);
                    it.intake = Some(Box::new(intake_of(&known.filename)));
                }
            }
            IngestCommand::Move(it) => {
                (it.upload, it.from) = self.open_upload()?;
                (it.to, it.donor) = (self.member()?, Some(it.from));
            }
            IngestCommand::Mirror(it) => {
                (it.upload, it.node) = self.open_upload()?;
                it.mirror.as_mut()?.node = self.member()?;
            }
            IngestCommand::AddSource { video, intake } => {
                *video = self.file(|it| it.sequence().is_none() && it.is_media())?.id;
                intake.source_folder = self.rng.name();
            }
            IngestCommand::Gathered(it) => (it.upload, it.node) = self.open_upload()?,
            IngestCommand::Terminate { upload } => {
                *upload = self.file(|it| it.upload.is_some())?.upload?;
            }
        }
        Some(())
    }

    /// An upload that a disconnected node has received from the caller.
    pub(super) fn offline_upload(&mut self) -> Option<Command> {
        let Principal::Account(account) = self.by.who else {
            return None;
        };
        let open = self.any_upload();
        let number = self.rng.fresh();
        let file = File {
            blob: Some(content_of(&open.filename, number)),
            size_bytes: open.size_bytes,
            filename: open.filename,
            intake: open.intake,
            by: Some(self.by),
            token: Some(account),
            at: self.catalog.at(),
            ..offline_file(number)
        };
        Item::File(file).commands(NODE, true, false).pop()
    }

    pub(super) fn delivery(&mut self, command: &mut DeliveryCommand) -> Option<()> {
        match command {
            DeliveryCommand::AddKey(it) => it.after = self.rng.pick(0..2)?,
            DeliveryCommand::RequestUnit(it) => {
                let job = self.job_in(|state| *state == State::Waiting)?;
                let Kind::Unit { generation, unit } = self.catalog.job(job)?.kind else {
                    return None;
                };
                (it.generation, it.unit) = (generation, unit);
            }
            DeliveryCommand::LoseGeneration { generation }
            | DeliveryCommand::Rerender { generation } => {
                *generation = self.rng.pick(self.catalog.generations())?.id;
            }
            DeliveryCommand::RejectPieces(it) => {
                it.generation = self.generation_in(Stage::Building)?;
            }
            DeliveryCommand::LosePieces(it) => {
                let job = self.rng.pick(self.catalog.jobs())?;
                (it.job, it.epoch) = (job.id, job.epoch);
            }
            DeliveryCommand::RequestSegment(it) => {
                it.generation = self.generation_in(Stage::Building)?;
                (it.stream, it.segment, it.abandoned) = (Stream::Video(0), 0, Vec::new());
            }
            DeliveryCommand::RenderAllRenditions(video)
            | DeliveryCommand::RetryJoin(video)
            | DeliveryCommand::InheritDamage(video, _) => {
                *video = self.video()?;
            }
            DeliveryCommand::SetAudioChoice(video, choice) => {
                let has_audio = |probe: &Probe| !probe.audio.is_empty();
                *video = self
                    .file(|it| it.probe.as_deref().is_some_and(has_audio))?
                    .id;
                // The tracks have two channels, so one in three choices is invalid.
                *choice = channel(self.rng.pick(0..3)?);
            }
        }
        Some(())
    }

    pub(super) fn in_place(&mut self, command: &mut InPlaceCommand) -> Option<()> {
        let new = (video_id(self.rng.fresh()), self.rng.name() + ".mov");
        let known = self
            .file(|it| it.in_place.is_some() && it.is_media())
            .map(|it| it.id);
        match command {
            InPlaceCommand::Mount(it) => it.node = self.member()?,
            InPlaceCommand::Found(it) => {
                let file = it.files.first_mut()?;
                (file.video, file.path) = new;
            }
            InPlaceCommand::Added(it) => {
                let file = &mut it.files.first_mut()?.file;
                (file.video, file.path) = new;
            }
            InPlaceCommand::Lost { videos, .. } | InPlaceCommand::Render { videos } => {
                *videos = vec![known?];
            }
            InPlaceCommand::Hashed { files } => files.first_mut()?.video = known?,
            InPlaceCommand::Ignore(file) => file.path = new.1,
            InPlaceCommand::Replace(equal) => {
                let video = self.file(|it| it.sequence().is_some() && it.blob.is_some())?;
                (equal.video, equal.list) = (video.id, video.blob?);
                let upload = self.file(|it| it.sequence().is_some() && it.blob.is_some())?;
                (equal.upload, equal.upload_list) = (upload.id, upload.blob?);
            }
            InPlaceCommand::Archived(video) => *video = known?,
        }
        Some(())
    }

    pub(super) fn sequence(&mut self, command: &mut SequenceCommand) -> Option<()> {
        let (shot, name) = self.shot()?;
        let number = self.rng.fresh();
        match command {
            SequenceCommand::Open(it) => {
                **it = new_shot(name, number);
                if matches!(self.by.who, Principal::Machine(_)) {
                    let storage = "san".to_owned();
                    it.origin = Origin::InPlace { storage };
                }
            }
            SequenceCommand::SetSettings { video, settings } => {
                (*video, *settings) = (shot, Settings::default());
                settings.layer = self.rng.pick(["beauty", "depth"]).map(str::to_owned);
            }
            SequenceCommand::SetSource { video, .. } => *video = shot,
            SequenceCommand::AddFolder { video, folder } => {
                *video = self.file(|it| it.sequence().is_none() && it.is_media())?.id;
                *folder = self.rng.name();
            }
            SequenceCommand::SetDefaults { project, .. } => *project = self.by.project,
            SequenceCommand::SetFrames(it) => **it = frame_list(self.catalog, shot, number)?,
            SequenceCommand::RefusePack { pack, .. } => {
                *pack = self.rng.pick(self.catalog.pending_packs())?.id;
            }
            SequenceCommand::MergePacks(it) => {
                (it.video, it.pack) = (shot, video_id(number));
                (it.blob, it.node) = (blob(number), NODE);
                it.sources = self.catalog.packs_of(shot).map(|it| it.id).collect();
            }
            SequenceCommand::AbandonMerge { pack } => {
                *pack = self.rng.pick(self.catalog.merged_packs())?.id;
            }
            SequenceCommand::Locate { video, folder } => {
                *video = self
                    .file(|it| it.sequence().is_some_and(|it| it.storage().is_some()))?
                    .id;
                *folder = self.rng.maybe(2, Rng::name);
            }
            SequenceCommand::UnitsCopied { generation, units }
            | SequenceCommand::UnitsNotCopied { generation, units } => {
                let found = self.rng.pick(self.catalog.generations_to_copy())?;
                *generation = found.id;
                *units = found.update.as_ref()?.inherited.iter().copied().collect();
            }
        }
        Some(())
    }

    pub(super) fn member(&mut self) -> Option<NodeId> {
        Some(self.rng.pick(self.catalog.members())?.id)
    }

    /// Picks a node that the pipeline doesn't need.
    fn spare_node(&mut self) -> Option<NodeId> {
        let others = self.catalog.permanent_members().filter(|it| it.id != NODE);
        Some(self.rng.pick(others)?.id)
    }

    fn spare_copy(&mut self) -> Option<(VideoId, BlobHash, NodeId)> {
        let video = self.file(|it| it.copies.len() > 1)?;
        Some((video.id, video.blob?, *video.copies.last()?))
    }

    pub(super) fn open_upload(&mut self) -> Option<(UploadId, NodeId)> {
        self.rng
            .pick(self.catalog.uploads().map(|it| (it.id, it.node)))
    }

    /// Picks a running job, and returns it with its epoch and its node.
    pub(super) fn attempt(&mut self) -> Option<(JobId, u32, NodeId)> {
        let running = self.catalog.jobs().filter_map(|job| match job.state {
            State::Running { node, .. } => Some((job.id, job.epoch, node)),
            _ => None,
        });
        self.rng.pick(running)
    }

    pub(super) fn rendered_unit(&mut self) -> Option<(GenerationId, Unit, u32)> {
        let nodes = self.catalog.members();
        let units = nodes.flat_map(|node| self.catalog.rendered_units_on(node.id));
        self.rng
            .pick(units.map(|(generation, unit, epoch)| (generation.id, unit, epoch)))
    }

    pub(super) fn generation_in(&mut self, stage: Stage) -> Option<GenerationId> {
        Some(self.rng.pick(self.catalog.generations_in(stage))?.id)
    }
}
