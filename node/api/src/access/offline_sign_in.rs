//! Signs users in and out at a disconnected node, for the period in `auth.offline_sign_in`.
//!
//! The session is a pending item until the majority is back. An ended session keeps its item, which
//! still has to reach the audit log.

use catalog::access::users::{SignIn, SsoSignIn};
use catalog::upload::offline::{self, Item, ItemId};
use coordinator::offline::Error as PendingError;
use protocol::id::{BlobHash, UserId};
use protocol::time::{Span, Timestamp};

use crate::cluster::connection;
use crate::error::{Error, sentence};
use crate::state::Api;

/// Maximum number of pending sessions of one user on one node. Beyond it, the oldest ends, so that
/// sessions can't use up the room for pending uploads.
const SESSIONS_MAX: usize = 20;
/// The same limit, including ended sessions. Beyond it, a sign-in is refused, because it couldn't be
/// logged.
const SIGN_INS_MAX: usize = 500;

/// How much longer users can sign in without a majority; `None` if they can't, or don't need to.
pub(super) fn time_left(api: &Api) -> Option<Span> {
    if !api.catalog.is_disconnected() || !api.catalog.accepts_offline() {
        return None;
    }
    let left = api
        .offline_sign_in
        .saturating_sub(api.out_of_contact.read());
    let left_ms = u64::try_from(left.as_millis()).unwrap_or(u64::MAX);
    (left_ms > 0).then_some(Span::from_millis(left_ms))
}

/// Whether a sign-in now creates a pending session.
pub(crate) fn is_open(api: &Api) -> bool {
    time_left(api).is_some()
}

/// The notice on the sign-in page of a disconnected node.
pub(super) fn notice(api: &Api) -> Option<String> {
    if !api.catalog.is_disconnected() {
        return None;
    }
    let outage = connection::outage(api, false);
    Some(if is_open(api) {
        format!("{outage}. You can still sign in to upload and watch.")
    } else {
        format!("{outage}, so you can't sign in now. Try again when the connection is back.")
    })
}

/// Durably stores `session` on this node.
pub(super) async fn store(api: &Api, session: SignIn) -> Result<(), Error> {
    let user = session.user;
    let password = api.catalog.read(|catalog| {
        let user = catalog.user(user).filter(|user| !user.is_disabled);
        user.map(offline::SignIn::password_of)
    });
    let item = Item::SignIn(offline::SignIn {
        session,
        password: password.ok_or_else(Error::sign_in_refused)?,
        at: api.catalog.now(),
        node: api.catalog.node(),
    });
    let pending = api.catalog.pending();
    let mut sessions = pending.own_items();
    sessions.retain(|item| matches!(&**item, Item::SignIn(it) if it.session.user == user));
    if sessions.len() >= SIGN_INS_MAX {
        let detail = format!(
            "You have signed in {SIGN_INS_MAX} times at this disconnected node, which is the limit. Use an existing session or another node, or wait until the connection is back."
        );
        return Err(Error::unavailable("disconnected", detail));
    }

    let now = api.catalog.now();
    sessions.retain(|item| matches!(&**item, Item::SignIn(it) if now < it.session.valid_until));
    sessions.sort_by_key(|item| std::cmp::Reverse(item.order()));
    for old in sessions.iter().skip(SESSIONS_MAX - 1) {
        revoke(api, old).await?;
    }
    // The CLI chooses its own secret, so its session may exist already.
    let stored = pending.update(item.id(), |known| known.is_none().then_some(item));
    stored.await.map(drop).map_err(failed)
}

/// Ends the session `credential` if it is pending. Returns whether the catalogue needs no command.
pub(super) async fn end(api: &Api, credential: BlobHash) -> Result<bool, Error> {
    let (pending, id) = (api.catalog.pending(), ItemId::SignIn(credential));
    let Some(item) = pending.get(id) else {
        return Ok(false);
    };
    let replica = api.catalog.without_local_view();
    let is_imported = replica.read(|catalog| catalog.has_imported(&item));
    if pending.is_own(id) {
        revoke(api, &item).await?;
        return Ok(!is_imported && api.catalog.is_disconnected());
    }
    if is_imported || api.catalog.is_disconnected() {
        return Ok(false);
    }
    // A command would succeed now, and the other node would import the session afterwards.
    let detail = "This session can't be revoked yet, because it was created while the site was disconnected and is waiting to sync. Revoke it in your account settings in a moment.";
    Err(Error::unavailable("disconnected", detail))
}

/// Revokes one of this node's pending sessions.
async fn revoke(api: &Api, item: &Item) -> Result<(), Error> {
    let pending = api.catalog.pending();
    let revoked = match item {
        Item::SignIn(sign_in) if sign_in.session.details.is_some() => {
            let mut expired = sign_in.clone();
            expired.session.valid_until = Timestamp::default();
            let stored = pending.update(item.id(), |known| known.map(|_| Item::SignIn(expired)));
            stored.await.map(drop)
        }
        _ => pending.remove(item.id()).await,
    };
    revoked.map_err(failed)
}

/// The user of a single sign-on, if signing in needs no change to their account.
pub(super) fn sso_user(api: &Api, command: &SsoSignIn) -> Result<UserId, Error> {
    let found = api.catalog.read(
        |catalog| match catalog.user_by_identity(&command.identity) {
            Some(user) if catalog.is_sso_user_unchanged(command) => Ok(user.id),
            Some(_) if command.join.is_none() => {
                Err("your groups at the identity provider have changed since your last sign-in")
            }
            _ => Err("your account is not connected to single sign-on yet"),
        },
    );
    found.map_err(|why| {
        let outage = connection::outage(api, false);
        let detail = format!(
            "{outage}, and {why}. Sign in with a password, or try again when the connection is back."
        );
        Error::unavailable("disconnected", detail)
    })
}

pub(super) fn failed(error: PendingError) -> Error {
    match error {
        PendingError::Io(source) => Error::internal("save the session", &source),
        error => Error::unavailable("disconnected", sentence(&error)),
    }
}
