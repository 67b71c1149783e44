//! Creates sessions: applies the sign-in policy and the second factor, and logs the sign-in.
//!
//! The catalogue also refuses a session that doesn't name the user's second factor, so code that
//! bypasses [`open`] fails instead of skipping the factor.

use axum::http::HeaderMap;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::access::sign_in_log::Method;
use catalog::access::users::{Credential, SignIn, User, UserCommand};
use protocol::api_token::Secret;
use protocol::cluster::settings::SignInPolicy;
use protocol::id::{BlobHash, UserId};
use protocol::time::{Span, Timestamp};

use super::{SIGNED_IN_FOR, browser, new_secret, second_factor};
use crate::access::authenticate::Identity;
use crate::access::offline_sign_in;
use crate::access::sign_in_log::{self, ClientAddress};
use crate::error::{Blocked, Error};
use crate::state::Api;

/// Maximum length of a session's label in characters.
const LABEL_MAX_CHARS: usize = 60;

/// Parameters of a new session for a browser, an API client or the CLI.
pub(crate) struct NewSession {
    pub(crate) user: UserId,
    pub(crate) label: String,
    pub(crate) life: Span,
    pub(crate) client: ClientAddress,
    pub(crate) proof: Proof,
}

/// How the caller has authenticated the user.
pub(crate) enum Proof {
    /// The user has entered or just chosen their password.
    Password(Method, Answer),
    /// The identity provider, which is responsible for a second factor. It has the hash of the
    /// provider's session id.
    Sso(Option<BlobHash>),
    /// The hash of a link from `reelmesh users recover`.
    RecoveryLink(BlobHash),
    /// Another session, from which the new one inherits.
    Session(Method, Box<Parent>),
}

/// The unverified second factor that came with a password.
#[derive(Clone, Default)]
pub(crate) struct Answer {
    pub(crate) code: Option<String>,
    /// The secret with which the user wants to enrol.
    pub(crate) secret: Option<String>,
}

/// The valid session that made a request.
pub(crate) struct Parent {
    pub(crate) session: Credential,
    totp: Option<BlobHash>,
}

/// The result of a sign-in.
pub(crate) struct Opened {
    pub(crate) valid_until: Timestamp,
    /// Empty unless the user has just enrolled.
    pub(crate) recovery_codes: Vec<String>,
}

impl NewSession {
    pub(crate) fn browser(
        user: UserId,
        headers: &HeaderMap,
        client: ClientAddress,
        proof: Proof,
    ) -> Self {
        Self {
            user,
            label: browser(headers),
            life: SIGNED_IN_FOR,
            client,
            proof,
        }
    }
}

impl Parent {
    pub(crate) fn of(api: &Api, identity: &Identity) -> Option<Self> {
        let hash = identity.secret?;
        let now = api.catalog.now();
        api.catalog.read(|catalog| {
            catalog.authenticate(&hash, now)?;
            let session = catalog.credential(&hash)?.clone();
            // Enrolment revokes all sessions, so one from a password has passed the current factor.
            let totp = catalog.user(session.user)?.totp_id();
            Some(Self { session, totp })
        })
    }

    pub(crate) const fn is_from_password(&self) -> bool {
        !self.session.is_sso && !self.session.is_recovery
    }
}

pub(crate) fn policy(api: &Api) -> SignInPolicy {
    api.catalog.read(|catalog| catalog.settings().sign_in)
}

pub(crate) fn check_passwords(api: &Api) -> Result<(), Error> {
    if policy(api).disable_passwords {
        return Err(Error::passwords_disabled());
    }
    Ok(())
}

/// Like [`open`], with a new secret.
pub(crate) async fn create(api: &Api, new: NewSession) -> Result<(Secret, Opened), Error> {
    let secret = new_secret()?;
    let opened = Box::pin(open(api, secret.hash(), new)).await?;
    Ok((secret, opened))
}

/// Creates a session for the secret whose hash is `credential`.
pub(crate) async fn open(
    api: &Api,
    credential: BlobHash,
    new: NewSession,
) -> Result<Opened, Error> {
    let valid_until = api.catalog.now() + new.life;
    let label = new.label.chars().filter(|letter| !letter.is_control());
    let mut session = SignIn {
        credential,
        user: new.user,
        label: label.take(LABEL_MAX_CHARS).collect(),
        valid_until,
        ..Default::default()
    };

    let mut recovery_codes = Vec::new();
    let method = match new.proof {
        Proof::Password(method, answer) => {
            check_passwords(api)?;
            let passed = second_factor::pass(api, new.user, new.client, answer).await;
            match passed.map_err(|error| error.during(Blocked::SignIn))? {
                Some(passed) => {
                    session.totp = Some(passed.totp);
                    recovery_codes = passed.recovery_codes;
                    passed.method
                }
                None => method,
            }
        }
        Proof::Sso(id) => {
            session.is_sso = true;
            session.sso_session = id;
            Method::Sso
        }
        Proof::RecoveryLink(link) => {
            session.is_recovery = true;
            session.recovery_link = Some(link);
            Method::RecoveryLink
        }
        Proof::Session(method, parent) => {
            if parent.is_from_password() {
                check_passwords(api)?;
                second_factor::check_enrolled(api, &user(api, new.user)?)?;
            }
            session.is_sso = parent.session.is_sso;
            session.sso_session = parent.session.sso_session;
            session.is_recovery = parent.session.is_recovery;
            session.totp = parent.totp;
            method
        }
    };

    session.details = Some(Box::new(sign_in_log::details(api, method, new.client)));
    if offline_sign_in::is_open(api) {
        offline_sign_in::store(api, session).await?;
    } else {
        let command = Command::Users(UserCommand::SignIn(session));
        let stored = api.catalog.propose(Caller::Node, command).await;
        stored.map_err(|error| Error::from(error).during(Blocked::SignIn))?;
    }

    sign_in_log::succeeded(api, new.user, method, new.client);
    Ok(Opened {
        valid_until,
        recovery_codes,
    })
}

/// The current record of a user who is signing in.
pub(super) fn user(api: &Api, id: UserId) -> Result<User, Error> {
    let user = api.catalog.read(|catalog| catalog.user(id).cloned());
    user.ok_or_else(Error::sign_in_refused)
}
