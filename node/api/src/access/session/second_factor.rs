//! Verifies the second factor of a user whose password is correct, or enrols the user.

use std::collections::BTreeSet;

use catalog::access::caller::Caller;
use catalog::access::sign_in_log::Method;
use catalog::access::users::{Code, Totp, TotpCommand, UseCode, User, UserCommand};
use catalog::cluster::node::Role;
use catalog::rejection::Reason;
use catalog::upload::offline::{Item, ItemId, UsedCode};
use catalog::{Catalog, Command, Rejection};
use coordinator::raft::{self, idempotency::side_step};
use node_auth::totp;
use node_base::runtime::blocking;
use node_cluster::totp_secrets::Store;
use protocol::id::{BlobHash, UserId};

use super::as_user;
use super::sign_in_guard::{self, Answer};
use crate::access::offline_sign_in;
use crate::access::sign_in_log::{self, ClientAddress};
use crate::error::Error;
use crate::state::Api;

/// A second factor that the user has passed.
pub(super) struct Passed {
    pub(super) totp: BlobHash,
    pub(super) method: Method,
    /// Empty unless the user has just enrolled.
    pub(super) recovery_codes: Vec<String>,
}

/// Checks `answer`. Returns `None` if the user has no second factor and needs none.
pub(super) async fn pass(
    api: &Api,
    id: UserId,
    client: ClientAddress,
    answer: Answer,
) -> Result<Option<Passed>, Error> {
    let user = sign_in_guard::user(api, id)?;
    match (&user.totp, answer.secret) {
        (None, None) => check_enrolled(api, &user).map(|()| None),
        (Some(factor), Some(secret)) if !is_secret_of(factor, &secret) => {
            let detail = "This account already has two-factor authentication. Sign in with a code from its authenticator app.";
            Err(Error::conflict("wrong_state", detail))
        }
        (_, Some(secret)) => {
            let code = answer.code.unwrap_or_default();
            let enrolled = enrol(api, id, &secret, &code).await;
            enrolled
                .inspect_err(|_| sign_in_log::failed(api, Some(id), Method::Totp, client))
                .map(Some)
        }
        (Some(factor), None) => {
            let code = answer.code.ok_or_else(Error::totp_required)?;
            Ok(Some(Passed {
                totp: factor.id,
                method: verify(api, id, factor, client, &code).await?,
                recovery_codes: Vec::new(),
            }))
        }
    }
}

fn is_secret_of(factor: &Totp, secret: &str) -> bool {
    totp::parse_secret(secret).is_some_and(|secret| secret.id() == factor.id)
}

/// Refuses a user who needs a second factor and has none.
pub(super) fn check_enrolled(api: &Api, user: &User) -> Result<(), Error> {
    if user.totp.is_some() || !sign_in_guard::policy(api).requires_totp(user.is_admin) {
        return Ok(());
    }
    check_changeable(api)?;
    Err(Error::totp_enrolment_required())
}

/// Refuses if a second factor can't be added or changed through this node now.
pub(super) fn check_changeable(api: &Api) -> Result<(), Error> {
    let detail = if api.catalog.is_disconnected() {
        "Two-factor authentication can't be set up or changed while this node is disconnected. Try again when the connection is back."
    } else if !api
        .catalog
        .read(Catalog::totp_holders)
        .contains(&api.catalog.node())
    {
        "Two-factor authentication isn't available on a render-only node. Use another node."
    } else {
        return Ok(());
    };
    Err(Error::totp_unavailable(detail))
}

/// Enrols the user, or repeats an enrolment with the same secret whose response may have been lost.
/// A repetition needs the password and the secret, so it allows no more than replacing the recovery
/// codes does.
async fn enrol(api: &Api, user: UserId, secret: &str, code: &str) -> Result<Passed, Error> {
    check_changeable(api)?;
    let secret = totp::parse_secret(secret).ok_or_else(|| {
        let detail = "The TOTP secret is not valid. Get one from POST /api/v1/session/totp.";
        Error::bad_request("totp_secret_invalid", detail)
    })?;
    let now = api.catalog.time_of_day();
    let step = totp::step_of(&secret, code, now).ok_or_else(|| Error::totp_incorrect(now))?;

    // The secret must be durable before the catalogue refers to it.
    let id = secret.id();
    let store = Store::new(&api.data_dir);
    let stored = blocking(move || store.put(&[secret])).await;
    stored.map_err(|error| Error::internal("save the TOTP secret", &error))?;

    let (recovery_codes, hashes) = new_recovery_codes(user)?;
    // This replica may not have the result of an earlier attempt yet.
    api.catalog.linearize().await?;
    let factor = sign_in_guard::user(api, user)?.totp;
    let command = if let Some(factor) = factor.filter(|factor| factor.id == id) {
        // The secret gives every code, so the retry can have the code of the first attempt.
        let used = UseCode {
            user,
            totp: id,
            code: Code::Step(step),
        };
        if factor.is_unused(used.code) {
            record_use(api, used).await?;
        }
        TotpCommand::ReplaceRecoveryCodes { user, hashes }
    } else {
        let totp = Totp {
            id,
            recovery_codes: hashes,
            used_steps: vec![step],
        };
        TotpCommand::Enrol { user, totp }
    };

    side_step(propose(api, as_user(user), command)).await?;
    Ok(Passed {
        totp: id,
        method: Method::Totp,
        recovery_codes,
    })
}

/// New recovery codes and their hashes.
pub(super) fn new_recovery_codes(user: UserId) -> Result<(Vec<String>, BTreeSet<BlobHash>), Error> {
    let codes = totp::new_recovery_codes()
        .map_err(|error| Error::internal("generate recovery codes", &error))?;
    let hashes = codes
        .iter()
        .filter_map(|code| totp::recovery_hash(user, code))
        .collect();
    Ok((codes, hashes))
}

/// Verifies a code or a recovery code and records its use. Returns which of them it was.
pub(super) async fn verify(
    api: &Api,
    user: UserId,
    factor: &Totp,
    client: ClientAddress,
    text: &str,
) -> Result<Method, Error> {
    let method = totp::recovery_hash(user, text).map_or(Method::Totp, |_| Method::RecoveryCode);
    let used = match identify(api, user, factor, text).await {
        Ok(code) => {
            record_use(
                api,
                UseCode {
                    user,
                    totp: factor.id,
                    code,
                },
            )
            .await
        }
        Err(error) => Err(error),
    };

    used.inspect_err(|_| sign_in_log::failed(api, Some(user), method, client))?;
    Ok(method)
}

/// The unused code that `text` is. A wrong one is refused here, without a write to the Raft log.
async fn identify(api: &Api, user: UserId, factor: &Totp, text: &str) -> Result<Code, Error> {
    api.passwords
        .count_code(user, factor)
        .map_err(Error::too_many_codes)?;
    if let Some(code) = totp::recovery_hash(user, text).map(Code::Recovery) {
        return factor
            .is_unused(code)
            .then_some(code)
            .ok_or_else(Error::recovery_code_incorrect);
    }

    let id = factor.id;
    let store = Store::new(&api.data_dir);
    let secret = blocking(move || store.get(id)).await.ok_or_else(|| {
        let me = api.catalog.node();
        let role = api.catalog.read(|catalog| catalog.node(me).map(|node| node.role));
        Error::totp_unavailable(if role == Some(Role::Worker) {
            "A render-only node can't verify codes. Sign in at another node."
        } else {
            "This node doesn't have the secret of your authenticator app. Try again in a moment, or use another node or a recovery code."
        })
    })?;

    // This is the voters' time, so one node with a wrong clock makes no difference.
    let now = api.catalog.time_of_day();
    let step = totp::step_of(&secret, text, now).ok_or_else(|| Error::totp_incorrect(now))?;
    let code = Code::Step(step);
    factor
        .is_unused(code)
        .then_some(code)
        .ok_or_else(Error::totp_used)
}

/// Fails if a concurrent request has used the same code.
async fn record_use(api: &Api, code: UseCode) -> Result<(), Error> {
    let pending = api.catalog.pending();
    let id = ItemId::UsedCode(code.key());
    if pending.get(id).is_some() {
        return Err(Error::totp_used());
    }
    if !offline_sign_in::is_open(api) {
        return side_step(propose(api, Caller::Node, TotpCommand::Use(code))).await;
    }

    let item = Item::UsedCode(UsedCode {
        code,
        at: api.catalog.now(),
        node: api.catalog.node(),
    });
    let stored = pending.update(id, |known| known.is_none().then_some(item));
    let is_first = Box::pin(stored).await.map_err(offline_sign_in::failed)?;
    is_first.then_some(()).ok_or_else(Error::totp_used)
}

pub(super) async fn propose(api: &Api, caller: Caller, command: TotpCommand) -> Result<(), Error> {
    let command = Command::Users(UserCommand::Totp(command));
    match api.catalog.propose(caller, command).await {
        Ok(_) => Ok(()),
        Err(raft::Error::Rejected(Rejection::Coded(Reason::CodeUsed))) => Err(Error::totp_used()),
        Err(error) => Err(error.into()),
    }
}
