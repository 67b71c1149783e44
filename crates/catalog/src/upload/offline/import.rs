//! Pure: imports pending items. An import skips the limits that the receiving node has already
//! checked, because an acknowledged upload must never be rejected.

use protocol::id::{BlobHash, NodeId, UploadId, VideoId};
use protocol::upload::FileKey;

use super::{CardReport, EmptyFile, File, Held, PendingManifest, SignIn, merge_key};
use crate::Catalog;
use crate::access::audit_action::Action;
use crate::access::authorize::{self, Authorization};
use crate::access::caller::{Actor, Principal};
use crate::access::users::{Permission, UseCode, UserCommand};
use crate::cluster::membership::{AddCopy, ClusterCommand};
use crate::context::Context;
use crate::outcome::Reply;
use crate::upload::OpenUpload;
use crate::upload::quota::Charge;

// Each `import_` function returns whether it changed anything.
impl Catalog {
    pub(super) fn import_file(
        &mut self,
        context: &mut Context,
        file: &File,
        copy: Option<NodeId>,
        render_follows: bool,
    ) -> bool {
        let Some(blob) = file.blob else {
            return false;
        };
        let key = file.receipt_key(blob);
        let receipt = self.offline.receipts.get(&key).copied();
        let video = receipt.unwrap_or_else(|| {
            // The client may have resumed and finished the upload at another site.
            let known = self.original(file.video);
            if known.is_some_and(|video| video.blob == Some(blob)) {
                return Some(file.video);
            }
            let id = self.add_video(context, file, blob, copy);
            if render_follows && id == file.video {
                self.delay_jobs(context, id);
            }
            Some(id)
        });
        self.offline.receipts.insert(key, video);
        // This fails if the video has been permanently deleted.
        let is_copy_new = video.zip(copy).is_some_and(|(video, node)| {
            let add = ClusterCommand::AddCopy(AddCopy { video, blob, node });
            self.change_cluster(context, add) == Ok(Reply::Done)
        });
        receipt.is_none() || is_copy_new
    }

    /// Does everything that an ordinary upload does, and holds the video if it isn't permitted. If
    /// its card already has the content, this returns that video instead of adding one.
    fn add_video(
        &mut self,
        context: &mut Context,
        file: &File,
        blob: BlobHash,
        copy: Option<NodeId>,
    ) -> VideoId {
        let location = file.location.as_ref();
        let stored = location
            .and_then(|location| self.match_on_card(location, blob, file.project(), file.at));
        // An upload that the catalogue already has keeps its video, because users may have worked on it.
        if let Some(video) = stored.filter(|_| self.original(file.video).is_none()) {
            self.offline
                .receipts
                .insert(merge_key(file.video), Some(video));
            self.record_arrival(video, blob);
            return video;
        }
        let by = self.with_current_secret(file.by);
        let reason = self.reason_to_hold(file);
        let id = if self.has_open_upload(file) {
            file.video
        } else {
            let id = self.open_file(context, file, None);
            if let Some((by, video)) = by.zip(self.video(id)) {
                let upload = Authorization::on(video, Permission::Edit, Action::VideoUpload);
                self.write_audit_log(context, by.who, upload);
            }
            id
        };
        if let Some(location) = location.filter(|_| stored.is_none()) {
            if reason.is_none() {
                self.put_on_card(context, by, Some(id), location, Some(file.at));
            } else {
                // A held upload gets its path when it is restored. Until then, the card lacks it.
                self.apply_report(location, Some(blob));
            }
        }
        self.record_arrival(id, blob);
        let can_edit = reason.is_none();
        if let Some(video) = self.repair_with_upload(context, id, blob, copy.as_slice(), can_edit) {
            // The client already knows the upload's own video id.
            if file.intake.is_some() {
                self.offline
                    .receipts
                    .insert(merge_key(file.video), Some(video));
            }
            return video;
        }
        if let Ok(video) = self.video_or_refuse(id) {
            self.store_original(context, video, blob, copy.into_iter().collect());
        }
        if let Some(reason) = reason {
            self.hold_in_trash(context, id, Held::new(reason, file.location.clone()));
        }
        id
    }

    /// Whether the upload of `file` was opened in the catalogue before the link failed.
    pub(super) fn has_open_upload(&self, file: &File) -> bool {
        self.video(file.video)
            .is_some_and(|video| video.blob.is_none() && video.size_bytes == file.size_bytes)
    }

    /// Creates the upload and the video of `file`, and charges its token. An id is replaced only if
    /// another file has it.
    pub(super) fn open_file(
        &mut self,
        context: &mut Context,
        file: &File,
        key: Option<FileKey>,
    ) -> VideoId {
        let (mut upload, mut video) = (file.upload, file.video);
        let (index, sequence) = context.next_position();
        if self.original(video).is_some() {
            video = VideoId::derived(context.at, index, sequence);
        }
        if self.video_of_upload(upload).is_some() {
            upload = UploadId::derived(context.at, index, sequence);
        }
        let size_bytes = file.size_bytes;
        let open = OpenUpload {
            upload,
            video,
            filename: file.filename.clone(),
            size_bytes,
            node: file.node,
            intake: file.intake.clone(),
            ..Default::default()
        };
        let at = file.at.min(context.at);
        self.create_upload(context, open, key, file.project(), at);
        let token = file.token.and_then(|hash| self.account(&hash));
        if let Some(token) = token.map(|token| token.hash) {
            self.load_charge(Charge {
                video,
                token,
                size_bytes,
            });
        }
        video
    }

    /// Follows the rotation of an API token's secret, whose hash identifies the token.
    fn with_current_secret(&self, by: Option<Actor>) -> Option<Actor> {
        let by = by?;
        let token = authorize::account(&by).and_then(|hash| self.account(&hash));
        let who = token.map_or(by.who, |token| Principal::Account(token.hash));
        Some(Actor { who, ..by })
    }

    pub(super) fn import_empty_file(&mut self, context: &mut Context, empty: &EmptyFile) -> bool {
        if self
            .offline
            .receipts
            .insert(empty.receipt_key(), None)
            .is_some()
        {
            return false;
        }
        if self.permits_empty_file(empty) {
            let by = self.with_current_secret(empty.by);
            self.put_on_card(context, by, None, &empty.location, None);
        } else {
            self.apply_report(&empty.location, None);
            self.hold_empty_file(empty);
        }
        true
    }

    /// Permissions aren't checked again, because a card must not seem complete when it isn't.
    pub(super) fn import_report(&mut self, report: &CardReport) -> bool {
        if self
            .offline
            .receipts
            .insert(report.receipt_key(), None)
            .is_some()
        {
            return false;
        }
        self.apply_report(&report.location, report.location.expected);
        true
    }

    /// Like a report, it is imported whatever the permissions are by now.
    pub(super) fn import_manifest(&mut self, manifest: &PendingManifest) -> bool {
        let key = manifest.receipt_key();
        if self.offline.receipts.insert(key, None).is_some() {
            return false;
        }
        self.merge_manifest(&manifest.part, manifest.at);
        true
    }

    pub(super) fn import_used_code(&mut self, code: UseCode) -> bool {
        if self.offline.receipts.insert(code.key(), None).is_some() {
            return false;
        }
        // A rejection means that the code is already invalid.
        drop(self.use_code(code));
        true
    }

    pub(super) fn import_sign_in(&mut self, context: &mut Context, sign_in: &SignIn) -> bool {
        let key = sign_in.session.credential;
        if self.offline.receipts.insert(key, None).is_some() {
            return false;
        }
        self.add_session(context, sign_in);

        // The sign-in happened, even if its session is no longer valid.
        let mut details = sign_in.session.details.clone();
        if let Some(details) = &mut details {
            details.offline_at = Some(sign_in.at);
        }
        self.log_sign_in(context, sign_in.session.user, details);
        true
    }

    /// Adds the session, unless it has expired, or the user is disabled or has another password.
    pub(super) fn add_session(&mut self, context: &mut Context, sign_in: &SignIn) {
        let session = &sign_in.session;
        let password = self.user(session.user).map(SignIn::password_of);
        if password == Some(sign_in.password) && context.at < session.valid_until {
            // Only the import writes the audit log entry.
            let mut session = session.clone();
            session.details = None;
            drop(self.change_users(context, UserCommand::SignIn(session)));
        }
    }
}
