//! Pure: maps each command to the permission that it needs and to its audit log entry.

mod accounts;
mod archive;
mod deletion;
mod folder;
mod policy;
pub(crate) mod safeguard;
mod sequence;
mod stringout;
mod transcript;

use std::collections::BTreeSet;

use protocol::id::{
    BlobHash, CardId, CommentId, GenerationId, GuestId, JobId, ProjectId, ReviewLinkId, SubclipId,
    UserId, VideoId,
};
use protocol::review_link::Download;

use super::api_token::AccessCommand;
use super::audit_action::Action;
use super::audit_log::AuditCommand;
use super::caller::{Actor, AuthorId, Principal};
use super::users::{Permission, Permissions, UserCommand};
use crate::Catalog;
use crate::cluster::ca::CaCommand;
use crate::cluster::membership::ClusterCommand;
use crate::command::Command;
use crate::editing::audio_sync::{AudioSyncCommand, Choice, DecideAudioMatch};
use crate::editing::colour_transform::{SetColourTransform, TransformScope};
use crate::editing::proxy::ProxyCommand;
use crate::editing::proxy_rule::RuleCommand;
use crate::editing::pull::PullCommand;
use crate::expectation::Expectation;
use crate::library::annotation::Annotate;
use crate::library::fields::ChangeFields;
use crate::library::trash::TrashCommand;
use crate::library::video::Video;
use crate::notify::NotifyCommand;
use crate::outcome::Rejection;
use crate::playback::DeliveryCommand;
use crate::render::fallback::RejectPieces;
use crate::render::priority::PriorityCommand;
use crate::review::ReviewCommand;
use crate::review::inbox::Reader;
use crate::review::review_link::ReviewLinkCommand;
use crate::upload::card::{AddFile, CardCommand, Slot};
use crate::upload::resume::IngestCommand;

/// The permission that a command needs, and its audit log entry.
#[derive(Debug)]
pub(crate) struct Authorization {
    needs: Requirement,
    /// `None` if the command isn't logged.
    pub(crate) action: Option<Action>,
    pub(crate) subject: String,
    pub(crate) project: ProjectId,
    pub(crate) video: Option<VideoId>,
    /// Whether a webhook or rule belongs to `project`, rather than to the whole cluster.
    pub(crate) is_of_project: bool,
    /// Further entries, for other projects that the command affects.
    pub(crate) also: Vec<(ProjectId, Action)>,
}

#[derive(Debug)]
enum Requirement {
    /// No permission is checked here. A node proposes such a command while serving a request, and
    /// checks the permissions itself.
    Nothing,
    /// Only nodes can propose the command. `apply` enforces this from format level 3. Below that,
    /// it relies on the proposing node to check.
    Node,
    /// Each part of the command is authorised separately.
    Parts,
    /// The caller must be this user or an administrator.
    Own(UserId),
    In(Permission, BTreeSet<ProjectId>),
    /// Like `In`, but the managers of a closed project qualify too.
    OnOriginals(Permission, BTreeSet<ProjectId>),
    /// Two permissions in one project.
    InEach([Permission; 2], ProjectId),
    /// The caller must be the author of the comment or reply, or have permission to moderate.
    Author(ProjectId, Option<AuthorId>),
    /// The caller must be a manager of the project. This works even if the project is closed.
    ManagerOf(ProjectId),
    /// The caller must be able to decide about the project's held uploads.
    Held(ProjectId),
    /// The caller must be an administrator, or be able to edit some project.
    AnyEditor,
    Admin,
}

impl Authorization {
    const fn nothing() -> Self {
        Self {
            needs: Requirement::Nothing,
            action: None,
            subject: String::new(),
            project: ProjectId::LIBRARY,
            video: None,
            is_of_project: false,
            also: Vec::new(),
        }
    }

    fn needing(needs: Requirement) -> Self {
        Self {
            needs,
            ..Self::nothing()
        }
    }

    pub(crate) fn on(video: &Video, act: Permission, action: Action) -> Self {
        Self {
            needs: Requirement::In(act, [video.project].into()),
            action: Some(action),
            subject: video.filename.clone(),
            project: video.project,
            video: Some(video.id),
            ..Self::nothing()
        }
    }

    pub(crate) fn in_project(
        project: ProjectId,
        act: Permission,
        action: Action,
        subject: &str,
    ) -> Self {
        Self {
            needs: Requirement::In(act, [project].into()),
            action: Some(action),
            subject: subject.to_owned(),
            project,
            ..Self::nothing()
        }
    }

    pub(crate) fn admin(action: Action, subject: impl Into<String>) -> Self {
        Self {
            needs: Requirement::Admin,
            action: Some(action),
            subject: subject.into(),
            ..Self::nothing()
        }
    }

    fn silent(self) -> Self {
        Self {
            action: None,
            ..self
        }
    }
}

impl Catalog {
    /// Checks that `by` has permission for a command.
    /// Returns the command's audit log entry; commands that a node issues itself have none.
    pub(crate) fn authorize(
        &self,
        by: Option<Actor>,
        command: &Command,
    ) -> Result<Option<Authorization>, Rejection> {
        let authorization = by.map(|by| self.authorization(&by, command));
        if let Some((by, authorization)) = by.zip(authorization.as_ref()) {
            self.check_permissions(&by, authorization)?;
        }
        if self.level.has_safeguards() {
            self.check_safeguards(by, command)?;
            self.check_link_command(by, command)?;
        }

        // A node's machine and a recovery link are exempt, so that the origin can be repaired.
        let is_remote = by.is_some_and(|by| !matches!(by.who, Principal::Machine(_)));
        let needs_room = match command {
            Command::Users(UserCommand::SignIn(sign_in)) => !sign_in.is_recovery,
            Command::Users(UserCommand::TokenSignIn { .. }) => true,
            _ => is_remote && authorization.as_ref().is_some_and(|it| it.action.is_some()),
        };
        if needs_room {
            self.check_audit_log_room()?;
        }
        Ok(authorization)
    }

    /// Rejects a command that the caller has no permission for. This uses the current permissions,
    /// even if the node that received the request had stale ones.
    fn check_permissions(
        &self,
        by: &Actor,
        authorization: &Authorization,
    ) -> Result<(), Rejection> {
        let account = match by.who {
            Principal::Account(account) => account,
            Principal::Machine(_) => return Ok(()),
            Principal::Guest { .. } if matches!(authorization.needs, Requirement::Parts) => {
                return Ok(());
            }
            Principal::Guest { review_link, guest } => {
                return self.check_guest_permissions(review_link, guest, authorization);
            }
        };
        let permissions = self.permissions(&account);
        if !self.has_users() && permissions.is_admin {
            return Ok(());
        }
        let may = match &authorization.needs {
            Requirement::Nothing | Requirement::Parts => true,
            Requirement::Node => !self.level.has_safeguards(),
            Requirement::Own(user) => permissions.is_admin || permissions.user == Some(*user),
            Requirement::In(act, projects) => projects
                .iter()
                .all(|project| self.permits(&permissions, *act, *project)),
            Requirement::OnOriginals(act, projects) => projects.iter().all(|project| {
                self.permits(&permissions, *act, *project) || self.manages(&permissions, *project)
            }),
            Requirement::InEach(acts, project) => acts
                .iter()
                .all(|act| self.permits(&permissions, *act, *project)),
            Requirement::Author(project, author) => {
                self.can_edit_comment(&permissions, *project, *author)
            }
            Requirement::ManagerOf(project) => {
                // Below format level 3, administrators can manage any closed project, even a restricted
                // one. Old logs must still replay that way.
                let is_closed = self.project(*project).is_some_and(|found| found.is_closed);
                self.manages(&permissions, *project)
                    || (!self.level.has_safeguards() && is_closed && permissions.is_admin)
            }
            Requirement::Held(project) => self.manages_held(&permissions, *project),
            Requirement::AnyEditor => self.edits_any_project(&permissions),
            Requirement::Admin => permissions.is_admin,
        };
        if may {
            return Ok(());
        }
        Err(Rejection::Denied(
            "you don't have permission to do this".to_owned(),
        ))
    }

    /// Checks a guest's command. Guests can comment and approve if their review link allows it, and
    /// edit their own comments, but can change nothing else.
    fn check_guest_permissions(
        &self,
        review_link: ReviewLinkId,
        guest: GuestId,
        authorization: &Authorization,
    ) -> Result<(), Rejection> {
        // The approval of a string-out has no video, so `set_approval` checks the link.
        if authorization.action == Some(Action::ApprovalSet) && authorization.video.is_none() {
            return Ok(());
        }
        self.check_guest(self.at, review_link, authorization.video, |review_link| {
            match &authorization.needs {
                Requirement::In(Permission::Comment, _) => {
                    if authorization.action == Some(Action::ApprovalSet) {
                        review_link.approvals
                    } else {
                        review_link.comments
                    }
                }
                // This command only records the download in the audit log. Subclips and proxies can
                // count as originals too.
                Requirement::In(Permission::DownloadOriginal, _) => {
                    let downloads = &review_link.downloads;
                    authorization.action == Some(Action::OriginalDownload)
                        && (downloads.contains(&Download::Original)
                            || self.level.has_pulls() && !downloads.is_empty())
                }
                Requirement::Author(_, author) => {
                    review_link.comments && *author == Some(AuthorId::Guest(guest))
                }
                Requirement::Nothing
                | Requirement::Node
                | Requirement::Parts
                | Requirement::Own(_)
                | Requirement::In(..)
                | Requirement::OnOriginals(..)
                | Requirement::InEach(..)
                | Requirement::ManagerOf(_)
                | Requirement::Held(_)
                | Requirement::AnyEditor
                | Requirement::Admin => false,
            }
        })
    }

    /// Whether an account can edit a comment or reply that `author` wrote.
    pub fn can_edit_comment(
        &self,
        permissions: &Permissions,
        project: ProjectId,
        author: Option<AuthorId>,
    ) -> bool {
        let own = permissions
            .account
            .and_then(|account| self.author_with(&account));
        // Without users, the comments of tokens have no author.
        let is_own = author == own && (author.is_some() || !self.has_users());
        let act = if is_own {
            Permission::Comment
        } else {
            Permission::Moderate
        };
        self.permits(permissions, act, project)
    }

    /// The required permission and the audit log entry when `by` issues `command`.
    fn authorization(&self, by: &Actor, command: &Command) -> Authorization {
        match command {
            Command::RetryJob { job } => self.on_job(*job, Action::JobRetry),
            Command::CancelJob { job } => self.on_job(*job, Action::JobCancel),
            Command::Priority(PriorityCommand::Set(set)) => {
                self.on_job(set.job, Action::JobPriority)
            }
            Command::OpenUpload(open) => self.on_upload(by, open),
            Command::Access(AccessCommand::OpenUpload(open)) => self.on_upload(by, &open.open),
            Command::Ingest(IngestCommand::Open(open)) => self.on_upload(by, &open.open),
            Command::Ingest(IngestCommand::AddSource { video, .. }) => self.on_source(by, *video),
            Command::Ingest(IngestCommand::Adopt(adopt)) => {
                self.on_new_video(by, adopt.video, &adopt.filename)
            }
            Command::RenameVideo(rename) => Authorization {
                subject: format!("{} → {}", self.name_of(rename.video), rename.filename),
                ..self.on_video(rename.video, Permission::Edit, Action::VideoRename)
            },
            Command::DeleteVideo { video } => {
                let authorization = self.on_video(*video, Permission::Edit, Action::VideoDelete);
                let is_stored = self
                    .video(*video)
                    .is_some_and(|video| self.has_stored_media(video));
                // Write no audit log entry here, because `purge` writes it.
                if is_stored && self.level.has_safeguards() {
                    authorization.silent()
                } else {
                    authorization
                }
            }
            Command::Add(_) | Command::Transaction(_) => Authorization::needing(Requirement::Parts),
            Command::Expect(expected) => self.on_expectation(expected),
            Command::Card(CardCommand::File(file)) => self.on_card_file(by, file),
            Command::Trash(command) => self.on_trash(*command),
            Command::CreateSubclip(subclip) => Authorization {
                subject: format!("{} ({})", subclip.name, self.name_of(subclip.video)),
                ..self.on_video(subclip.video, Permission::Edit, Action::SubclipCreate)
            },
            Command::ChangeSubclip(subclip) => {
                self.on_subclip(subclip.subclip, Action::SubclipChange)
            }
            Command::DeleteSubclip { subclip } => self.on_subclip(*subclip, Action::SubclipDelete),
            Command::RenderSubclip { subclip } => self.on_subclip(*subclip, Action::SubclipRender),
            Command::SetSubclipQuality(set) => self.on_subclip(set.subclip, Action::SubclipChange),
            Command::Pull(command) => self.on_pull(command),
            Command::Proxy(command) => self.on_proxy(command),
            Command::Review(command) => self.on_review(by, command),
            Command::Card(CardCommand::Delete { card }) => self.on_card(*card),
            Command::Card(CardCommand::Manifest(_)) => {
                Authorization::needing(Requirement::In(Permission::Edit, [by.project].into()))
            }
            Command::Delivery(
                DeliveryCommand::LoseGeneration { generation }
                | DeliveryCommand::Rerender { generation }
                | DeliveryCommand::RejectPieces(RejectPieces { generation, .. }),
            ) => self.on_generation(*generation),
            Command::Delivery(
                DeliveryCommand::RenderAllRenditions(video) | DeliveryCommand::RetryJoin(video),
            ) => self.on_video(*video, Permission::Edit, Action::VideoRender),
            Command::Delivery(DeliveryCommand::SetAudioChoice(id, _)) => self.on_audio_choice(*id),
            Command::Delivery(DeliveryCommand::AddKey(_)) => {
                Authorization::admin(Action::KeysRotate, String::new())
            }
            Command::Access(command) => self.on_access(command),
            Command::Users(command) => self.on_users(command),
            Command::AuditCommand(audit) => self.on_audit_command(*audit),
            Command::ReviewLink(command) => self.on_review_link(by, command),
            Command::Notify(command) => self.on_notify(command),
            Command::Rule(command) => self.on_rule(command),
            Command::SetColourTransform(set) => self.on_colour_transform(set),
            Command::SetGrade(set) => self.on_video(set.video, Permission::Edit, Action::GradeSet),
            Command::SyncedAudio(AudioSyncCommand::Settle(settle)) => {
                self.on_audio_sync_choice(settle)
            }
            Command::SetSettings { settings } => self.on_settings_change(settings.sign_in),
            Command::Cluster(command) => on_cluster(self, command),
            Command::Pool(command) => self.on_pool(command),
            Command::Archive(command) => self.on_archive(command),
            Command::Deletion(command) => deletion::authorization(command),
            Command::Folder(command) => self.on_project_folder(command),
            Command::Policy(command) => self.on_policy(by, command),
            Command::Sequence(command) => self.on_sequence(by, command),
            Command::ChangeFields(change) => self.on_fields(change),
            Command::Stringout(command) => self.on_stringout(by, command),
            Command::Transcript(command) => self.on_transcript(command),
            Command::Recognition(command) => self.on_recognition(command),
            Command::AnnounceNode { .. }
            | Command::CompleteUpload(_)
            | Command::AbortUpload { .. }
            | Command::AssignJob(_)
            | Command::DuplicateJob(_)
            | Command::Offline(_)
            | Command::ClipMetadata(_)
            | Command::Sidecar(_)
            | Command::RecordUsage(_)
            | Command::RenewLease(_)
            | Command::FinishJob(_)
            | Command::FailJob(_)
            | Command::ReleaseJob(_)
            | Command::PublishUnit(_)
            | Command::LoseUnit(_)
            | Command::PublishGeneration { .. }
            | Command::ForgetGeneration { .. }
            | Command::Ingest(_)
            | Command::Delivery(
                DeliveryCommand::RequestUnit(_)
                | DeliveryCommand::RequestSegment(_)
                | DeliveryCommand::LosePieces(_)
                | DeliveryCommand::InheritDamage(..),
            )
            | Command::File(_)
            | Command::InPlace(_)
            | Command::Card(CardCommand::Rename(..))
            | Command::SyncedAudio(AudioSyncCommand::Found(_))
            | Command::RaiseLevel(_) => Authorization::needing(Requirement::Node),
        }
    }

    fn on_generation(&self, id: GenerationId) -> Authorization {
        self.generation(id)
            .map_or_else(Authorization::nothing, |it| {
                self.on_video(it.video, Permission::Edit, Action::VideoRender)
            })
    }

    fn name_of(&self, video: VideoId) -> &str {
        self.video(video).map_or("", |video| &video.filename)
    }

    /// Returns the permission and the audit log entry for a command on a video. If the video
    /// doesn't exist, no permission is needed, because the command fails anyway.
    fn on_video(&self, id: VideoId, act: Permission, action: Action) -> Authorization {
        self.video(id).map_or_else(Authorization::nothing, |video| {
            Authorization::on(video, act, action)
        })
    }

    fn on_expectation(&self, expected: &Expectation) -> Authorization {
        let project = self.project_of_subject(expected.subject);
        Authorization::needing(project.map_or(Requirement::Parts, |project| {
            Requirement::In(Permission::Watch, [project].into())
        }))
    }

    fn on_new_video(&self, by: &Actor, id: VideoId, filename: &str) -> Authorization {
        Authorization {
            video: self.level.audits_each_video().then_some(id),
            ..Authorization::in_project(by.project, Permission::Edit, Action::VideoUpload, filename)
        }
    }

    fn on_fields(&self, change: &ChangeFields) -> Authorization {
        let names = change.changes.keys().chain(change.labels.keys());
        let mut names: Vec<&str> = names.map(String::as_str).collect();
        names.sort_unstable();
        names.dedup();

        Authorization {
            subject: format!("{} ({})", self.name_of(change.video), names.join(", ")),
            ..self.on_video(change.video, Permission::Edit, Action::VideoFields)
        }
    }

    fn on_colour_transform(&self, set: &SetColourTransform) -> Authorization {
        const ACTION: Action = Action::LookSet;
        let (project, subject) = match &set.of {
            TransformScope::Video(video) => return self.on_video(*video, Permission::Edit, ACTION),
            TransformScope::Camera(camera) => (camera.project, camera.name.clone()),
            TransformScope::Project(project) => {
                let found = self.project(*project);
                let name = found.map_or_else(String::new, |found| found.name.clone());
                (*project, name)
            }
        };
        Authorization {
            needs: Requirement::In(Permission::Edit, [project].into()),
            action: Some(ACTION),
            subject,
            project,
            ..Authorization::nothing()
        }
    }

    /// Returns the permissions for a decision about an audio match. All viewers of the video will
    /// hear the recording, so the caller also needs permission in the recording's project.
    fn on_audio_sync_choice(&self, settle: &DecideAudioMatch) -> Authorization {
        let action = match settle.choice {
            Choice::Use => Action::SoundUse,
            Choice::Keep | Choice::Wrong => Action::SoundLeave,
        };
        let authorization = self.on_video(settle.video, Permission::Edit, action);
        let recording = self.video(settle.recording);
        let projects = recording.map(|recording| recording.project);
        Authorization {
            subject: format!(
                "{} ({})",
                self.name_of(settle.video),
                self.name_of(settle.recording)
            ),
            needs: match authorization.needs {
                Requirement::In(act, mut all) => {
                    all.extend(projects);
                    Requirement::In(act, all)
                }
                needs => needs,
            },
            ..authorization
        }
    }

    /// The choice for a recording also changes the audio of the videos that it is synced to, so the
    /// caller needs permission in their projects too.
    fn on_audio_choice(&self, id: VideoId) -> Authorization {
        let Some(video) = self.video(id) else {
            return Authorization::nothing();
        };
        let synced = self.videos_synced_to(id).filter_map(|id| self.video(id));
        let projects = synced.chain([video]).map(|it| it.project).collect();
        Authorization {
            needs: Requirement::In(Permission::Edit, projects),
            ..Authorization::on(video, Permission::Edit, Action::VideoAudio)
        }
    }

    fn on_job(&self, id: JobId, action: Action) -> Authorization {
        let job = self.job(id);
        job.map_or_else(Authorization::nothing, |job| {
            self.on_video(job.video, Permission::Edit, action)
        })
    }

    fn on_subclip(&self, id: SubclipId, action: Action) -> Authorization {
        let Some(subclip) = self.subclip(id) else {
            return Authorization::nothing();
        };
        Authorization {
            subject: format!("{} ({})", subclip.name, self.name_of(subclip.video)),
            ..self.on_video(subclip.video, Permission::Edit, action)
        }
    }

    fn on_pull(&self, command: &PullCommand) -> Authorization {
        match command {
            // The audit log gets its entry when the file is downloaded.
            PullCommand::Request(request) => {
                let permission = Permission::DownloadOriginal;
                self.on_video(request.video, permission, Action::OriginalDownload)
                    .silent()
            }
            PullCommand::Expire(_) => Authorization::needing(Requirement::Node),
        }
    }

    fn on_trash(&self, command: TrashCommand) -> Authorization {
        let of_trashed = |id, act, action| {
            let trashed = self.trashed(id);
            trashed.map_or_else(Authorization::nothing, |one| {
                let mut authorization = Authorization::on(&one.video, act, action);
                if one.held.is_some() {
                    authorization.needs = Requirement::Held(authorization.project);
                }
                authorization
            })
        };
        match command {
            // The trash writes this entry.
            TrashCommand::Put { video } if self.level.audits_each_video() => self
                .on_video(video, Permission::Edit, Action::VideoDelete)
                .silent(),
            TrashCommand::Put { video } => {
                self.on_video(video, Permission::Edit, Action::VideoDelete)
            }
            TrashCommand::Restore { video } => {
                of_trashed(video, Permission::Edit, Action::VideoRestore)
            }
            // Permanent deletions get no audit log entry here, because `purge` writes it.
            TrashCommand::Delete { video } => {
                of_trashed(video, Permission::Manage, Action::VideoPurge).silent()
            }
            TrashCommand::DeleteThread(..) | TrashCommand::DeleteSubclip(..) => {
                Authorization::nothing()
            }
            TrashCommand::RestoreSubclip(video, subclip) => {
                let name = self
                    .trashed_subclip(video, subclip)
                    .map_or("", |one| &one.subclip.name);
                Authorization {
                    subject: format!("{name} ({})", self.name_of(video)),
                    ..self.on_video(video, Permission::Edit, Action::SubclipRestore)
                }
            }
            TrashCommand::RestoreThread(video, comment) => {
                let author = self
                    .trashed_thread(video, comment)
                    .and_then(|one| one.comment.by);
                self.by_author(video, author, Action::CommentRestore)
            }
        }
    }

    fn on_card(&self, id: CardId) -> Authorization {
        let Some(card) = self.card(id) else {
            return Authorization::nothing();
        };
        let files = self.files_of_card(id);
        let projects: BTreeSet<ProjectId> = files.map(|(_, video)| video.project).collect();
        Authorization {
            also: others(&projects, Action::CardDelete),
            project: projects.first().copied().unwrap_or_default(),
            needs: Requirement::In(Permission::Edit, projects),
            action: Some(Action::CardDelete),
            subject: card.name.clone(),
            ..Authorization::nothing()
        }
    }

    /// Returns the audit log entry for adding a file to a card. The permission is checked in the
    /// `safeguard` module. A file that is still uploading gets no entry, because its upload already
    /// has one.
    fn on_card_file(&self, by: &Actor, file: &AddFile) -> Authorization {
        let video = file.video.and_then(|id| self.video(id));
        let replaced = self
            .file_at(&Slot::of(&file.location))
            .and_then(|id| self.video(id));
        let action = if replaced.is_some() {
            Some(Action::CardReplace)
        } else {
            video
                .is_none_or(|video| video.blob.is_some())
                .then_some(Action::CardFile)
        };
        let project = replaced.or(video).map_or(by.project, |video| video.project);
        let other = video
            .map(|video| video.project)
            .filter(|own| *own != project);
        Authorization {
            action,
            also: other
                .map(|own| (own, Action::CardFile))
                .into_iter()
                .collect(),
            subject: format!("{}/{}", file.location.name, file.location.path),
            project,
            video: replaced.or(video).map(|video| video.id),
            ..Authorization::nothing()
        }
    }

    /// A new LUT changes no video, because settings refer to a LUT by its hash.
    fn on_new_lut(&self, name: &str) -> Authorization {
        let mut authorization = Authorization::admin(Action::LutSave, name);
        if self.level.lets_editors_upload_luts() {
            authorization.needs = Requirement::AnyEditor;
        }
        authorization
    }

    fn on_proxy(&self, command: &ProxyCommand) -> Authorization {
        let on_existing = |id, action| {
            self.proxy(id).map_or_else(Authorization::nothing, |proxy| {
                self.on_video(proxy.video, Permission::Edit, action)
            })
        };
        match command {
            ProxyCommand::Create(create) => {
                self.on_video(create.video, Permission::Edit, Action::ProxyCreate)
            }
            ProxyCommand::Render { proxy } => on_existing(*proxy, Action::ProxyCreate),
            ProxyCommand::Delete { proxy } => on_existing(*proxy, Action::ProxyDelete),
            ProxyCommand::SavePreset { preset } | ProxyCommand::SavePresetWithLogo(preset, _) => {
                Authorization::admin(Action::PresetSave, &preset.name)
            }
            ProxyCommand::DeletePreset { name } => Authorization::admin(Action::PresetDelete, name),
            ProxyCommand::SaveLut { lut } => self.on_new_lut(&lut.name),
            ProxyCommand::SaveLutPart(part) => {
                let authorization = self.on_new_lut(&part.name);
                if self.level.has_detailed_audit_log() && self.completes_lut(part) {
                    authorization
                } else {
                    authorization.silent()
                }
            }
            ProxyCommand::DeleteLut { .. } => Authorization::admin(Action::LutDelete, ""),
            ProxyCommand::RenameLut { name, .. } => Authorization::admin(Action::LutRename, name),
        }
    }

    fn on_review(&self, by: &Actor, command: &ReviewCommand) -> Authorization {
        let in_project = |project: ProjectId, action, subject: &str| {
            Authorization::in_project(project, Permission::Edit, action, subject)
        };
        let of_bin = |bin, action| {
            self.bin(bin).map_or_else(Authorization::nothing, |bin| {
                in_project(bin.project, action, &bin.name)
            })
        };
        match command {
            ReviewCommand::Label(labels) => self.on_videos(&labels.videos, Action::VideoLabel),
            ReviewCommand::Annotate(change) => self.on_annotation(change),
            ReviewCommand::MarkRead(mark) => Authorization::needing(match mark.reader {
                Reader::User(user) => Requirement::Own(user),
                Reader::Named(_) => Requirement::Admin,
            }),
            ReviewCommand::CreateBin(bin) => in_project(by.project, Action::BinCreate, &bin.name),
            ReviewCommand::RenameBin(bin) => of_bin(bin.bin, Action::BinRename),
            ReviewCommand::MoveBin(moved) => of_bin(moved.bin, Action::BinMove),
            ReviewCommand::DeleteBin { bin } => of_bin(*bin, Action::BinDelete),
            ReviewCommand::SaveSearch(search) => {
                in_project(by.project, Action::SearchSave, &search.name)
            }
            ReviewCommand::DeleteSearch { search } => self
                .search(*search)
                .map_or_else(Authorization::nothing, |search| {
                    in_project(search.project, Action::SearchDelete, &search.name)
                }),
            ReviewCommand::OrderSubclips(order) => {
                self.on_video(order.video, Permission::Edit, Action::SubclipOrder)
            }
            ReviewCommand::CreateComment(comment) => {
                self.on_video(comment.video, Permission::Comment, Action::CommentCreate)
            }
            ReviewCommand::ChangeComment(change) => {
                let only_resolves = change.frames.is_none()
                    && change.colour.is_none()
                    && change.text.is_none()
                    && change.is_shared.is_none()
                    && change.is_on_all_links.is_none();
                if only_resolves {
                    let video = self.comment(change.comment).map(|comment| comment.video);
                    return video.map_or_else(Authorization::nothing, |video| {
                        self.on_video(video, Permission::Comment, Action::CommentResolve)
                    });
                }
                self.on_comment(change.comment, Action::CommentChange)
            }
            ReviewCommand::DeleteComment { comment } => {
                self.on_comment(*comment, Action::CommentDelete)
            }
            ReviewCommand::CreateReply(reply) => {
                let video = self.comment(reply.comment).map(|comment| comment.video);
                video.map_or_else(Authorization::nothing, |video| {
                    self.on_video(video, Permission::Comment, Action::CommentReply)
                })
            }
            ReviewCommand::ChangeReply(change) => {
                self.on_reply(change.reply, Action::CommentChange)
            }
            ReviewCommand::DeleteReply { reply } => self.on_reply(*reply, Action::CommentDelete),
            ReviewCommand::Draw(draw) => {
                let comment = self.comment(draw.comment);
                comment.map_or_else(Authorization::nothing, |comment| {
                    self.on_video(comment.video, Permission::Comment, Action::CommentDraw)
                })
            }
            ReviewCommand::DeleteStroke {
                stroke: (comment, stroke),
            } => {
                let stroke = self.stroke(*comment, *stroke);
                let author = stroke.and_then(|stroke| stroke.by);
                self.comment(*comment)
                    .map_or_else(Authorization::nothing, |comment| {
                        self.by_author(comment.video, author, Action::CommentDraw)
                    })
            }
            ReviewCommand::AddVersion(add) => {
                self.on_video(add.video, Permission::Edit, Action::VideoVersion)
            }
            ReviewCommand::RemoveVersion { video } => {
                self.on_video(*video, Permission::Edit, Action::VideoVersion)
            }
            ReviewCommand::SetApproval(set) if set.revision.is_some() => self
                .stringout(crate::review::approval::stringout_id(set.video))
                .map_or_else(Authorization::nothing, |it| {
                    let (act, action) = (Permission::Comment, Action::ApprovalSet);
                    Authorization::in_project(it.project, act, action, &it.name)
                }),
            ReviewCommand::SetApproval(set) => {
                self.on_video(set.video, Permission::Comment, Action::ApprovalSet)
            }
            ReviewCommand::RequestApproval(ask) => {
                self.on_video(ask.video, Permission::Edit, Action::ApprovalRequest)
            }
            ReviewCommand::CarryComments(_) => Authorization::needing(Requirement::Node),
        }
    }

    fn on_annotation(&self, change: &Annotate) -> Authorization {
        let actions = [
            change.description.as_ref().map(|_| Action::VideoDescribe),
            change.first_frame_number.map(|_| Action::VideoFirstFrame),
            change.rating.map(|_| Action::VideoRate),
        ];
        let mut actions = actions.into_iter().flatten();
        let first = actions.next().unwrap_or(Action::VideoRate);
        let mut entry = self.on_videos(&change.videos, first);
        let project = entry.project;
        entry.also.extend(actions.map(|action| (project, action)));
        entry
    }

    fn on_videos(&self, ids: &[VideoId], action: Action) -> Authorization {
        let videos = ids.iter().filter_map(|id| self.video(*id));
        let projects: BTreeSet<ProjectId> = videos.map(|video| video.project).collect();
        let subject = match ids {
            [one] => self.name_of(*one).to_owned(),
            many => format!("{} videos", many.len()),
        };
        Authorization {
            also: others(&projects, action),
            project: projects.first().copied().unwrap_or_default(),
            needs: Requirement::In(Permission::Edit, projects),
            action: Some(action),
            subject,
            video: ids.first().copied().filter(|_| ids.len() == 1),
            ..Authorization::nothing()
        }
    }

    fn on_review_link(&self, by: &Actor, command: &ReviewLinkCommand) -> Authorization {
        let of = |project: ProjectId, originals: bool, action, subject: &str| Authorization {
            needs: if originals {
                Requirement::InEach([Permission::Share, Permission::DownloadOriginal], project)
            } else {
                Requirement::In(Permission::Share, [project].into())
            },
            action: Some(action),
            subject: subject.to_owned(),
            project,
            ..Authorization::nothing()
        };
        let of_review_link = |id: ReviewLinkId, originals, action| {
            self.review_link(id)
                .map_or_else(Authorization::nothing, |review_link| {
                    of(review_link.project, originals, action, &review_link.title)
                })
        };
        let has_originals =
            |downloads: &BTreeSet<Download>| downloads.contains(&Download::Original);
        match command {
            ReviewLinkCommand::Create(new) => of(
                by.project,
                has_originals(&new.downloads),
                Action::ReviewLinkCreate,
                &new.title,
            ),
            ReviewLinkCommand::Change(change) => {
                let originals = change.downloads.as_ref().is_some_and(has_originals);
                let action = match change.is_ended {
                    Some(true) => Action::ReviewLinkEnd,
                    _ => Action::ReviewLinkChange,
                };
                of_review_link(change.review_link, originals, action)
            }
            ReviewLinkCommand::Delete { review_link } => {
                of_review_link(*review_link, false, Action::ReviewLinkDelete)
            }
            ReviewLinkCommand::Visited { .. } | ReviewLinkCommand::Lead(_) => {
                Authorization::needing(Requirement::Node)
            }
        }
    }

    fn on_notify(&self, command: &NotifyCommand) -> Authorization {
        let of = |project: Option<ProjectId>, action, host: &str| Authorization {
            needs: project.map_or(Requirement::Admin, Requirement::ManagerOf),
            action: Some(action),
            subject: host.to_owned(),
            project: project.unwrap_or_default(),
            is_of_project: project.is_some(),
            ..Authorization::nothing()
        };
        let of_webhook = |id, action| {
            self.webhook(id)
                .map_or_else(Authorization::nothing, |webhook| {
                    of(webhook.project, action, webhook.url.host())
                })
        };
        match command {
            NotifyCommand::CreateWebhook(new) => {
                of(new.project, Action::WebhookCreate, new.url.host())
            }
            NotifyCommand::ChangeWebhook(change) => {
                of_webhook(change.webhook, Action::WebhookChange)
            }
            NotifyCommand::DeleteWebhook { webhook } => of_webhook(*webhook, Action::WebhookDelete),
            NotifyCommand::ReplaceSecret { webhook, .. } => {
                of_webhook(*webhook, Action::WebhookSecret)
            }
            NotifyCommand::Test { webhook } | NotifyCommand::SendAgain { webhook, .. } => {
                of_webhook(*webhook, Action::WebhookSend)
            }
            NotifyCommand::ChooseMail { user, .. } if self.level.lets_users_choose_mail() => {
                Authorization::needing(Requirement::Own(*user))
            }
            // Only nodes propose these.
            NotifyCommand::Answered(_)
            | NotifyCommand::SetMail { .. }
            | NotifyCommand::ChooseMail { .. }
            | NotifyCommand::Mailed { .. } => Authorization::needing(Requirement::Admin),
            NotifyCommand::Alert(_) => Authorization::needing(Requirement::Node),
        }
    }

    fn on_rule(&self, command: &RuleCommand) -> Authorization {
        let of = |projects: &[Option<ProjectId>], action, name: &str| {
            let named: Option<BTreeSet<ProjectId>> = projects.iter().copied().collect();
            Authorization {
                project: projects.first().copied().flatten().unwrap_or_default(),
                is_of_project: named.is_some(),
                // A rule without a project applies to all projects, so it needs an administrator.
                needs: named.map_or(Requirement::Admin, |named| {
                    Requirement::In(Permission::Edit, named)
                }),
                action: Some(action),
                subject: name.to_owned(),
                ..Authorization::nothing()
            }
        };
        match command {
            RuleCommand::Put(put) => match self.rule(put.rule) {
                Some(known) => of(&[put.project, known.project], Action::RuleChange, &put.name),
                None => of(&[put.project], Action::RuleCreate, &put.name),
            },
            RuleCommand::Delete { rule } => self
                .rule(*rule)
                .map_or_else(Authorization::nothing, |known| {
                    of(&[known.project], Action::RuleDelete, &known.name)
                }),
            // Only the leader proposes this command.
            RuleCommand::Apply(_) => Authorization::needing(Requirement::Admin),
        }
    }

    fn on_comment(&self, id: CommentId, action: Action) -> Authorization {
        let Some(comment) = self.comment(id) else {
            return Authorization::nothing();
        };
        self.by_author(comment.video, comment.by, action)
    }

    fn on_reply(&self, id: protocol::id::ReplyId, action: Action) -> Authorization {
        let Some(reply) = self.reply(id) else {
            return Authorization::nothing();
        };
        self.by_author(reply.video, reply.by, action)
    }

    fn by_author(&self, video: VideoId, author: Option<AuthorId>, action: Action) -> Authorization {
        let authorization = self.on_video(video, Permission::Comment, action);
        Authorization {
            needs: Requirement::Author(authorization.project, author),
            ..authorization
        }
    }

    fn on_audit_command(&self, audit: AuditCommand) -> Authorization {
        match audit {
            AuditCommand::Original { video } => self.on_video(
                video,
                Permission::DownloadOriginal,
                Action::OriginalDownload,
            ),
            AuditCommand::Backup => Authorization::admin(Action::BackupDownload, ""),
            AuditCommand::Keys => Authorization::admin(Action::KeysShow, ""),
            AuditCommand::Archived { .. } => Authorization::needing(Requirement::Node),
        }
    }
}

fn on_cluster(catalog: &Catalog, command: &ClusterCommand) -> Authorization {
    match command {
        ClusterCommand::Ca(CaCommand::Rotate) => Authorization::admin(Action::CaRotate, ""),
        ClusterCommand::Ca(_) | ClusterCommand::HoldsCaKey(_) => {
            Authorization::needing(Requirement::Node)
        }
        ClusterCommand::Origin(command) => match command.subject() {
            Some(subject) => Authorization::admin(Action::NodesChange, subject),
            None => Authorization::needing(Requirement::Node),
        },
        _ => Authorization::admin(Action::NodesChange, command.subject(catalog)),
    }
}

/// Audit log entries for all of `projects` except the first, which gets the main entry.
fn others(projects: &BTreeSet<ProjectId>, action: Action) -> Vec<(ProjectId, Action)> {
    projects.iter().skip(1).map(|id| (*id, action)).collect()
}

/// The caller's account, if the caller is a user or an API token.
pub(crate) const fn account(by: &Actor) -> Option<BlobHash> {
    match by.who {
        Principal::Account(account) => Some(account),
        Principal::Machine(_) | Principal::Guest { .. } => None,
    }
}
