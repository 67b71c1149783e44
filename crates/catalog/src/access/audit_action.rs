//! Pure: audit log actions, each with its stored name, audience and text.

use protocol::format_level::FormatLevel;
use protocol::id::{ProjectId, UserId};

use super::audit_log::Entry;
use super::users::Permissions;
use crate::Catalog;

/// Who can see the entries of an action.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Audience {
    /// The managers of the entry's project. This includes administrators, unless the project is
    /// restricted.
    Managers,
    Admins,
    /// The project's managers if the entry is about a webhook or rule of a project; otherwise
    /// administrators.
    Owners,
}

macro_rules! actions {
    ($($action:ident $name:literal $level:literal $audience:ident $text:literal,)*) => {
        /// The action that an audit log entry records.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Action {
            $($action,)*
        }

        impl Action {
            /// The action that is stored as `name`.
            pub fn named(name: &str) -> Option<Self> {
                match name {
                    $($name => Some(Self::$action),)*
                    _ => None,
                }
            }

            /// The stored name, which the API shows too. Never changes.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$action => $name,)*
                }
            }

            /// The first format level at which the action is logged.
            pub const fn since(self) -> FormatLevel {
                FormatLevel::new(match self {
                    $(Self::$action => $level,)*
                })
            }

            pub const fn audience(self) -> Audience {
                match self {
                    $(Self::$action => Audience::$audience,)*
                }
            }

            /// The text that follows the caller's name in a sentence. `{}` is the placeholder for
            /// the subject.
            const fn text(self) -> &'static str {
                match self {
                    $(Self::$action => $text,)*
                }
            }
        }
    };
}

actions! {
    ArchiveAccept "archive.accept" 6 Admins "accepted the archive {} without its marker",
    ArchiveDrain "archive.drain" 5 Admins "started draining the archive {}",
    ArchiveLose "archive.lose" 5 Admins "removed the archive {} as lost",
    ArchiveRemove "archive.remove" 5 Admins "removed the archive {}",
    ArchiveTakeOver "archive.takeover" 5 Admins "started taking over the archive {}",
    BackupDownload "backup.download" 1 Admins "downloaded a backup of the catalogue",
    BackupRestore "backup.restore" 5 Admins "restored the catalogue from a backup",
    BinCreate "bin.create" 1 Managers "created the bin {}",
    BinDelete "bin.delete" 1 Managers "deleted the bin {}",
    BinMove "bin.move" 1 Managers "moved the bin {}",
    BinRename "bin.rename" 1 Managers "renamed the bin {}",
    BrandingChange "branding.change" 3 Admins "changed the studio's name or logo",
    CaRetire "ca.retire" 4 Admins "finished rotating the cluster's certificate authority",
    CaRotate "ca.rotate" 4 Admins "started rotating the cluster's certificate authority",
    CardDelete "card.delete" 1 Managers "removed the card {}",
    CardFile "card.file" 3 Managers "added the card file {}",
    CardReplace "card.replace" 3 Managers "replaced the card file {}",
    SubclipChange "clip.change" 1 Managers "changed the subclip {}",
    SubclipCreate "clip.create" 1 Managers "created the subclip {}",
    SubclipDelete "clip.delete" 1 Managers "deleted the subclip {}",
    SubclipExpire "clip.expire" 4 Managers "permanently deleted the subclip {} from the trash, because its retention period had ended",
    SubclipOrder "clip.order" 3 Managers "reordered the subclips of {}",
    SubclipPurge "clip.purge" 4 Managers "permanently deleted the subclip {}",
    SubclipRender "clip.render" 1 Managers "rendered the subclip {}",
    SubclipRestore "clip.restore" 4 Managers "restored the subclip {}",
    CommentChange "comment.change" 1 Managers "edited a comment on {}",
    CommentCreate "comment.create" 1 Managers "commented on {}",
    CommentDelete "comment.delete" 1 Managers "deleted a comment on {}",
    CommentDraw "comment.draw" 1 Managers "drew on a frame of {}",
    CommentExpire "comment.expire" 3 Managers "removed an old comment on {} from the trash",
    CommentPurge "comment.delete_for_good" 3 Managers "permanently deleted a comment on {}",
    CommentReply "comment.reply" 1 Managers "replied to a comment on {}",
    CommentResolve "comment.resolve" 1 Managers "resolved or reopened a comment on {}",
    CommentRestore "comment.restore" 3 Managers "restored a comment on {}",
    DeletionPurge "deletion.purge" 5 Admins "purged the deleted files in {}",
    DeletionResume "deletion.resume" 5 Admins "resumed {}",
    FolderChange "folder.change" 5 Managers "renamed or moved the folder {}",
    FolderCreate "folder.create" 5 Managers "created the folder {}",
    FolderDelete "folder.delete" 5 Managers "deleted the folder {}",
    GradeSet "grade.set" 4 Managers "changed the grade of {}",
    GroupChange "group.change" 1 Admins "changed the group {}",
    GroupRemove "group.remove" 1 Admins "removed the group {}",
    JobCancel "job.cancel" 3 Managers "cancelled a job for {}",
    JobPriority "job.priority" 3 Managers "changed the priority of a job for {}",
    JobRetry "job.retry" 3 Managers "retried a job for {}",
    KeysRotate "keys.rotate" 1 Admins "rotated the signing key for private playback",
    KeysShow "keys.show" 1 Admins "viewed the signing keys for private playback",
    LookSet "look.set" 1 Managers "set the LUT for {}",
    LutDelete "lut.delete" 1 Admins "deleted a LUT",
    LutRename "lut.rename" 4 Admins "renamed a LUT to {}",
    LutSave "lut.save" 1 Admins "saved the LUT {}",
    NodesChange "nodes.change" 1 Admins "changed the cluster's nodes",
    OriginalArchive "original.archive" 4 Managers "archived the original of {}",
    OriginalCancel "original.cancel" 4 Managers "cancelled archiving or restoring the original of {}",
    OriginalCopy "original.copy" 4 Managers "copied the original of {}",
    OriginalDownload "original.download" 1 Managers "downloaded the original of {}",
    OriginalImport "original.import" 4 Admins "imported originals from the archive {}",
    OriginalRestore "original.restore" 4 Managers "restored the original of {} from its archive",
    OriginalVerify "original.verify" 4 Managers "started verifying the original of {}",
    UserAccess "person.access" 3 Admins "updated the role or groups of {} from the identity provider",
    UserAdmin "person.admin" 5 Admins "made {} an administrator",
    UserChange "person.change" 1 Admins "changed the account of {}",
    UserCreate "person.create" 1 Admins "added {}",
    UserSso "person.directory" 1 Admins "recorded the first single sign-on of {}",
    UserInvite "person.invite" 1 Admins "created an invitation or password reset link for {}",
    UserPassword "person.password" 3 Admins "set the password of {}",
    UserRecover "person.recover" 5 Admins "created a recovery link for {}",
    UserRemove "person.remove" 1 Admins "removed {}",
    UserTotpCodes "person.totp_codes" 5 Admins "replaced the recovery codes of {}",
    UserTotpEnrol "person.totp_enrol" 5 Admins "turned on two-factor authentication for {}",
    UserTotpRemove "person.totp_remove" 5 Admins "turned off two-factor authentication for {}",
    UserTotpReset "person.totp_reset" 5 Admins "reset the two-factor authentication of {}",
    PolicyApply "policy.apply" 4 Managers "applied the storage policy {}",
    PolicyChange "policy.change" 4 Owners "changed the storage policy {}",
    PolicyCreate "policy.create" 4 Owners "created the storage policy {}",
    PolicyDelete "policy.delete" 4 Owners "deleted the storage policy {}",
    PoolChange "pool.change" 3 Admins "changed the pool {}",
    PoolRemove "pool.remove" 3 Admins "removed the pool {}",
    PoolRevoke "pool.revoke" 3 Admins "revoked a token of the pool {}",
    PoolToken "pool.token" 3 Admins "created a token for the pool {}",
    PresetDelete "preset.delete" 1 Admins "deleted the preset {}",
    PresetSave "preset.save" 1 Admins "saved the preset {}",
    ProjectChange "project.change" 1 Managers "changed the project {}",
    ProjectCreate "project.create" 1 Managers "created the project {}",
    ProjectMember "project.member" 1 Managers "changed the members of {}",
    ProjectRemove "project.remove" 1 Managers "removed the project {}",
    ProxyCreate "proxy.create" 1 Managers "created an edit proxy of {}",
    ProxyDelete "proxy.delete" 1 Managers "deleted an edit proxy of {}",
    RuleChange "rule.change" 1 Owners "changed the proxy rule {}",
    RuleCreate "rule.create" 1 Owners "created the proxy rule {}",
    RuleDelete "rule.delete" 1 Owners "deleted the proxy rule {}",
    RestrictedGroup "sealed.group" 3 Managers "changed the group {}, which has access to this restricted project",
    RestrictedInvite "sealed.invite" 3 Managers "created an invitation or password reset link for {}, who has access to this restricted project",
    RestrictedUser "sealed.person" 3 Managers "changed the account of {}, who has access to this restricted project",
    RestrictedPool "sealed.pool" 3 Managers "changed the pool {}, which can render this restricted project",
    RestrictedPoolRemove "sealed.pool_remove" 3 Managers "removed the pool {}, which could render this restricted project",
    RestrictedPoolRevoke "sealed.pool_revoke" 3 Managers "revoked a token of the pool {}, which can render this restricted project",
    RestrictedPoolToken "sealed.pool_token" 3 Managers "created a token for the pool {}, which can render this restricted project",
    RestrictedRecover "sealed.recover" 5 Managers "created a recovery link for {}, who has access to this restricted project",
    RestrictedToken "sealed.token" 3 Managers "changed the API token {}, which has access to this restricted project",
    RestrictedTotpReset "sealed.totp_reset" 5 Managers "reset two-factor authentication for {}, who has access to this restricted project",
    SearchDelete "search.delete" 1 Managers "deleted the saved search {}",
    SearchSave "search.save" 1 Managers "saved the search {}",
    SequenceFrames "sequence.frames" 3 Managers "uploaded frames of {}",
    SequenceSettings "sequence.settings" 3 Managers "changed the image sequence settings of {}",
    SettingsChange "settings.change" 1 Admins "changed the cluster settings",
    SettingsLoosen "settings.loosen" 6 Admins "loosened the setting {}",
    ReviewLinkChange "share.change" 1 Managers "changed the review link {}",
    ReviewLinkCreate "share.create" 1 Managers "created the review link {}",
    ReviewLinkDelete "share.delete" 1 Managers "deleted the review link {}",
    ReviewLinkEnd "share.end" 1 Managers "disabled the review link {}",
    SignIn "session.create" 5 Admins "signed in",
    SoundLeave "sound.leave" 1 Managers "removed the synced audio from {}",
    SoundUse "sound.use" 1 Managers "chose the synced audio for {}",
    SpeechModel "speech.model" 4 Admins "changed the speech model",
    SpeechRule "speech.rule" 4 Managers "changed the automatic transcription of {}",
    StringoutChange "stringout.change" 3 Managers "edited the string-out {}",
    StringoutCreate "stringout.create" 3 Managers "created the string-out {}",
    StringoutDelete "stringout.delete" 3 Managers "moved the string-out {} to the trash",
    StringoutPurge "stringout.purge" 3 Managers "permanently deleted the string-out {}",
    StringoutRender "stringout.render" 3 Managers "rendered the string-out {}",
    StringoutRestore "stringout.restore" 3 Managers "restored the string-out {}",
    TokenCreate "token.create" 1 Admins "created the API token {}",
    TokenQuota "token.quota" 1 Admins "changed the quota of the API token {}",
    TokenRenew "token.renew" 1 Admins "renewed the API token {}",
    TokenRevoke "token.revoke" 1 Admins "revoked the API token {}",
    TokenScope "token.scope" 1 Admins "changed the permissions of the API token {}",
    TranscriptAttach "transcript.attach" 4 Managers "added subtitles to {}",
    TranscriptCorrect "transcript.correct" 4 Managers "changed the text or language of a transcript of {}",
    TranscriptCreate "transcript.create" 4 Managers "started transcribing {}",
    TranscriptRemove "transcript.remove" 4 Managers "removed a transcript of {}",
    UploadLinkChange "upload_link.change" 3 Managers "changed the upload link {}",
    UploadLinkCreate "upload_link.create" 3 Managers "created the upload link {}",
    UploadLinkDelete "upload_link.delete" 3 Managers "deleted the upload link {}",
    UploadLinkDisable "upload_link.disable" 3 Managers "disabled the upload link {}",
    ApprovalRequest "verdict.ask" 1 Managers "requested approval of {}",
    ApprovalSet "verdict.set" 1 Managers "changed the approval status of {}",
    ApprovalWithdraw "verdict.withdraw" 3 Managers "withdrew the approval of {}, because frames changed",
    VideoAudio "video.audio" 4 Managers "changed which audio tracks of {} are played",
    VideoDelete "video.delete" 1 Managers "moved {} to the trash",
    VideoDescribe "video.describe" 3 Managers "changed the description of {}",
    VideoExpire "video.expire" 3 Managers "permanently deleted {} from the trash, because its retention period had ended",
    VideoFields "video.fields" 3 Managers "changed the fields of {}",
    VideoFirstFrame "video.first_frame" 4 Managers "changed the first frame number of {}",
    VideoFolder "video.folder" 4 Managers "recorded a source folder of {}",
    VideoFreeSpace "video.free_space" 3 Managers "permanently deleted {} from the trash, because a disk was almost full",
    VideoLabel "video.label" 1 Managers "changed the tags or bins of {}",
    VideoMove "video.move" 1 Managers "moved {} here from another project",
    VideoMoveOut "video.move_out" 3 Managers "moved {} to another project",
    VideoMoveToFolder "video.move_to_folder" 5 Managers "moved {}",
    VideoPurge "video.delete_for_good" 1 Managers "permanently deleted {}",
    VideoRate "video.rate" 3 Managers "changed the rating of {}",
    VideoRename "video.rename" 1 Managers "renamed {}",
    VideoRender "video.render" 1 Managers "re-rendered {}",
    VideoRestore "video.restore" 1 Managers "restored {} from the trash",
    VideoUpload "video.upload" 1 Managers "uploaded {}",
    VideoVersion "video.version" 1 Managers "changed the versions of {}",
    WebhookChange "webhook.change" 1 Owners "changed the webhook for {}",
    WebhookCreate "webhook.create" 1 Owners "created a webhook for {}",
    WebhookDelete "webhook.delete" 1 Owners "deleted the webhook for {}",
    WebhookSecret "webhook.secret" 1 Owners "replaced the secret of the webhook for {}",
    WebhookSend "webhook.send" 3 Owners "sent a message through the webhook for {}",
}

/// Shown for a user who was removed below format level 7, which didn't keep the name.
pub const REMOVED_USER: &str = "a removed user";

impl Action {
    /// Formats the action as a sentence about `who` and `subject`.
    pub fn sentence(self, who: &str, subject: &str) -> String {
        // Only some entries of these actions have a subject.
        if matches!(self, Self::NodesChange | Self::SettingsChange) && !subject.is_empty() {
            return format!("{who} {}: {subject}", self.text());
        }
        format!("{who} {}", self.text().replace("{}", subject))
    }

    /// Whether the subject is a user. From format level 3, such a subject is stored as an id.
    fn is_about_user(self) -> bool {
        self.name().starts_with("person.")
            || matches!(
                self,
                Self::RestrictedInvite
                    | Self::RestrictedRecover
                    | Self::RestrictedTotpReset
                    | Self::RestrictedUser
            )
    }
}

impl Catalog {
    /// Whether an account can see an entry. Only administrators can see unknown actions.
    pub fn can_see_entry(&self, permissions: &Permissions, entry: &Entry) -> bool {
        let audience = Action::named(&entry.action).map_or(Audience::Admins, Action::audience);
        let is_of_project = match audience {
            Audience::Managers => true,
            Audience::Admins => false,
            // Cluster-wide entries are stored with the default project's id, so only the flag tells
            // them from that project's own entries.
            Audience::Owners => entry.project != ProjectId::LIBRARY || entry.is_of_project,
        };
        if !is_of_project {
            return permissions.is_admin;
        }
        if self.was_restricted(entry.project) {
            return permissions.account.is_none() && permissions.is_admin;
        }
        self.manages(permissions, entry.project)
    }

    /// The subject of an entry for display, with a user's latest name.
    pub fn subject_of<'a>(&'a self, entry: &'a Entry) -> &'a str {
        if !Action::named(&entry.action).is_some_and(Action::is_about_user) {
            return &entry.subject;
        }
        let by_id = entry.subject.parse::<UserId>().ok();
        let user = by_id.and_then(|id| self.user(id));
        let user = user.or_else(|| self.user_by_name(&entry.subject));
        user.map(|user| user.name.as_str())
            .or_else(|| self.former_name(&super::users::account_of(by_id?)))
            .unwrap_or(REMOVED_USER)
    }
}
