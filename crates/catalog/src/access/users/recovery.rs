//! Pure: single-use links that sign in an administrator who is locked out.

use protocol::id::{BlobHash, UserId};
use protocol::time::Timestamp;

use super::{Invite, User};
use crate::Catalog;
use crate::context::Context;
use crate::outcome::{Rejection, Reply};
use crate::rejection::Reason;

impl User {
    /// Whether the user can get and use a recovery link.
    pub const fn can_recover(&self) -> bool {
        self.is_admin && !self.is_disabled
    }
}

impl Catalog {
    /// The user whose recovery link has this hash, if it is still valid.
    pub fn user_by_recovery_link(&self, hash: BlobHash, now: Timestamp) -> Option<&User> {
        self.users().filter(|user| user.can_recover()).find(|user| {
            user.recovery_link
                .is_some_and(|link| link.hash == hash && now < link.valid_until)
        })
    }

    pub(super) fn recover(
        &mut self,
        context: &mut Context,
        command: Invite,
    ) -> Result<Reply, Rejection> {
        let mut user = self.user_or_refuse(command.user)?;
        if !user.can_recover() {
            return Err(Reason::SignInChanged.into());
        }

        user.recovery_link = Some(command.invitation);
        self.users.users.insert(user.id, user);
        // Without passwords, the second factor can't be what locks the user out.
        if !self.settings().sign_in.disable_passwords {
            self.reset_totp(context, command.user)?;
        }
        Ok(Reply::Done)
    }

    pub(super) fn use_recovery_link(
        &mut self,
        id: UserId,
        hash: BlobHash,
        now: Timestamp,
    ) -> Result<(), Rejection> {
        let user = self.user_by_recovery_link(hash, now);
        let mut user = user
            .filter(|user| user.id == id)
            .cloned()
            .ok_or(Reason::SignInChanged)?;

        user.recovery_link = None;
        self.users.users.insert(id, user);
        Ok(())
    }
}
