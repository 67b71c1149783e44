//! Pure: second factors (TOTP and recovery codes), and the sessions that the sign-in policy allows.
//!
//! Workers have the catalogue too, so it contains only hashes of values that are too long to guess.

use std::collections::BTreeSet;
use std::fmt;

use protocol::Record;
use protocol::id::{BlobHash, NodeId, UserId};

use super::{Credential, SignIn, User};
use crate::Catalog;
use crate::cluster::node::Role;
use crate::context::Context;
use crate::outcome::{Effect, Rejection, Reply};
use crate::rejection::Reason;

/// Number of used time steps that are remembered. Three are valid at once; the rest is room for
/// those from disconnected sites and wrong clocks.
const STEPS_KEPT: usize = 64;

/// A user's second factor.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Totp {
    /// [`TotpSecret::id`] of its secret.
    pub id: BlobHash,
    /// Hashes of the unused recovery codes.
    pub recovery_codes: BTreeSet<BlobHash>,
    /// The time steps of the last codes, in the order of their use. With only the highest step, one
    /// code from a fast clock would lock the user out until that time.
    pub used_steps: Vec<u64>,
}

/// A secret in Base32. It is stored on voters and learners and in backups, but never in the log.
#[derive(Clone, PartialEq, Eq, Record)]
pub struct TotpSecret(pub String);

/// A code that a node has verified. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Code {
    /// The code of this time step.
    Step(u64) = 0,
    /// The recovery code with this hash.
    Recovery(BlobHash) = 1,
}

/// Records the use of a code, so that it doesn't work again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct UseCode {
    pub user: UserId,
    /// The second factor against which the code was verified.
    pub totp: BlobHash,
    pub code: Code,
}

/// Changes to second factors. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum TotpCommand {
    /// Adds a second factor, and revokes the user's sessions, which were created without it.
    Enrol {
        user: UserId,
        totp: Totp,
    } = 0,
    Use(UseCode) = 1,
    ReplaceRecoveryCodes {
        user: UserId,
        hashes: BTreeSet<BlobHash>,
    } = 2,
    /// A user removes their own second factor.
    Remove {
        user: UserId,
    } = 3,
    /// An administrator removes a second factor. This revokes the user's sessions, because the lost
    /// device may have one.
    Reset {
        user: UserId,
    } = 4,
}

impl Totp {
    pub fn is_unused(&self, code: Code) -> bool {
        match code {
            Code::Step(step) => !self.used_steps.contains(&step),
            Code::Recovery(hash) => self.recovery_codes.contains(&hash),
        }
    }
}

impl TotpSecret {
    pub fn id(&self) -> BlobHash {
        BlobHash::of(format!("totp secret {}", self.0).as_bytes())
    }
}

/// Redacted, so that no secret appears in a log.
impl fmt::Debug for TotpSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TotpSecret").finish_non_exhaustive()
    }
}

impl UseCode {
    /// Identifies the code on all nodes.
    pub fn key(&self) -> BlobHash {
        let code = match self.code {
            Code::Step(step) => step.to_string(),
            Code::Recovery(hash) => hash.to_string(),
        };
        BlobHash::of(format!("code {} {} {code}", self.user, self.totp).as_bytes())
    }
}

impl User {
    pub fn totp_id(&self) -> Option<BlobHash> {
        self.totp.as_ref().map(|totp| totp.id)
    }
}

impl Catalog {
    /// The hashes of all secrets that are in use.
    pub fn totp_ids(&self) -> BTreeSet<BlobHash> {
        self.users().filter_map(User::totp_id).collect()
    }

    /// The nodes that store the secrets: all voters and learners.
    pub fn totp_holders(&self) -> BTreeSet<NodeId> {
        let holders = self
            .permanent_members()
            .filter(|node| node.role != Role::Worker);
        holders.map(|node| node.id).collect()
    }

    /// The secrets in a catalogue that was read from a backup.
    pub fn totp_secrets_of_backup(&self) -> &[TotpSecret] {
        &self.users.secrets_of_backup
    }

    /// Adds the secrets to a copy of the catalogue that is about to be written as a backup.
    pub fn add_totp_secrets_to_backup(&mut self, secrets: Vec<TotpSecret>) {
        self.users.secrets_of_backup = secrets;
    }

    /// Whether the sign-in policy currently allows an existing session of `user`.
    pub(crate) fn allows_session(&self, user: &User, session: &Credential) -> bool {
        session.is_sso || session.is_recovery || self.allows_password(user)
    }

    /// Revokes the sessions that the sign-in policy refuses, so that a looser one can't revive them.
    pub(crate) fn revoke_refused_sessions(&mut self) {
        let refused: Vec<_> = self
            .users()
            .filter(|user| !self.allows_password(user))
            .map(|user| user.id)
            .collect();
        for user in refused {
            self.revoke_credentials(user, |session| !session.is_sso && !session.is_recovery);
        }
    }

    /// Refuses a new session that lacks the user's second factor or breaks the policy. The node
    /// checks this first, but its replica may be behind.
    pub(super) fn check_new_session(&self, session: &SignIn) -> Result<(), Rejection> {
        let is_allowed = |user: &User| self.allows_password(user) && session.totp == user.totp_id();
        if session.is_sso || session.is_recovery || self.user(session.user).is_none_or(is_allowed) {
            return Ok(());
        }
        Err(Reason::SignInChanged.into())
    }

    fn allows_password(&self, user: &User) -> bool {
        let policy = self.settings().sign_in;
        !policy.disable_passwords && (user.totp.is_some() || !policy.requires_totp(user.is_admin))
    }

    pub(super) fn change_totp(
        &mut self,
        context: &mut Context,
        command: TotpCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            TotpCommand::Enrol { user, totp } => self.enrol(context, user, totp),
            TotpCommand::Use(used) => self.use_code(used),
            TotpCommand::ReplaceRecoveryCodes { user, hashes } => {
                self.totp_mut(user)?.recovery_codes = hashes;
                Ok(Reply::Done)
            }
            TotpCommand::Remove { user } => self.remove_totp(context, user),
            TotpCommand::Reset { user } => self.reset_totp(context, user),
        }
    }

    fn enrol(&mut self, context: &mut Context, id: UserId, totp: Totp) -> Result<Reply, Rejection> {
        let mut user = self.user_or_refuse(id)?;
        if user.totp.is_some() {
            return Err(Reason::SignInChanged.into());
        }

        user.totp = Some(Box::new(totp));
        self.users.users.insert(id, user);
        self.revoke_credentials(id, |_| true);
        context.wake(Effect::AccessChanged);
        Ok(Reply::Done)
    }

    pub(crate) fn use_code(&mut self, used: UseCode) -> Result<Reply, Rejection> {
        let totp = self.totp_mut(used.user)?;
        if totp.id != used.totp {
            return Err(Reason::SignInChanged.into());
        }
        if !totp.is_unused(used.code) {
            return Err(Reason::CodeUsed.into());
        }

        match used.code {
            Code::Step(step) => {
                if totp.used_steps.len() >= STEPS_KEPT {
                    totp.used_steps.remove(0);
                }
                totp.used_steps.push(step);
            }
            Code::Recovery(hash) => {
                totp.recovery_codes.remove(&hash);
            }
        }
        Ok(Reply::Done)
    }

    fn remove_totp(&mut self, context: &mut Context, id: UserId) -> Result<Reply, Rejection> {
        let mut user = self.user_or_refuse(id)?;
        if user.totp.take().is_none() {
            return Ok(Reply::Already);
        }

        self.users.users.insert(id, user);
        context.wake(Effect::AccessChanged);
        Ok(Reply::Done)
    }

    pub(super) fn reset_totp(
        &mut self,
        context: &mut Context,
        id: UserId,
    ) -> Result<Reply, Rejection> {
        let reply = self.remove_totp(context, id)?;
        if reply == Reply::Done {
            self.revoke_credentials(id, |_| true);
        }
        Ok(reply)
    }

    fn totp_mut(&mut self, user: UserId) -> Result<&mut Totp, Rejection> {
        let user = self.users.users.get_mut(&user);
        user.and_then(|user| user.totp.as_deref_mut())
            .ok_or_else(|| Reason::SignInChanged.into())
    }
}
