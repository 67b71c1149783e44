//! The routes that set up, remove and reset two-factor authentication.

use api_types::access::totp::{
    NewTotpSecret, Reauthentication, RecoveryCodes, TotpSecret, TotpStatus,
};
use api_types::problem::Problem;
use axum::extract::{Extension, State};
use axum::http::{HeaderMap, StatusCode, Uri};
use catalog::access::caller::Caller;
use catalog::access::users::{self, TotpCommand, User};
use node_auth::totp::{self, ClusterLabel, qr};
use protocol::cluster::settings::SignInPolicy;
use protocol::id::UserId;

use super::sign_in_guard::{self, Parent};
use super::{as_user, check, second_factor};
use crate::access::authenticate::Identity;
use crate::access::permissions::Access;
use crate::access::sign_in_log::ClientAddress;
use crate::cluster::node_urls::origin_for_guests;
use crate::error::Error;
use crate::server::extract::{Id, Json};
use crate::server::local_client::Local;
use crate::state::Api;

/// Generate a secret for an authenticator app
///
/// Nothing is stored. To turn on two-factor authentication, sign in with the secret and a code.
#[utoipa::path(post, path = "/api/v1/session/totp", tag = "access", request_body = NewTotpSecret,
    responses((status = 200, body = TotpSecret), (status = 503, body = Problem)))]
pub(crate) async fn create_totp_secret(
    State(api): State<Api>,
    headers: HeaderMap,
    Json(request): Json<NewTotpSecret>,
) -> Result<Json<TotpSecret>, Error> {
    second_factor::check_changeable(&api)?;
    offer(&api, &headers, &request.name, None).map(Json)
}

/// Presents `secret`, or a new one, for the account `name`.
pub(super) fn offer(
    api: &Api,
    headers: &HeaderMap,
    name: &str,
    secret: Option<users::TotpSecret>,
) -> Result<TotpSecret, Error> {
    let secret = secret
        .map_or_else(totp::new_secret, Ok)
        .map_err(|error| Error::internal("generate a secret", &error))?;

    let origin = origin_for_guests(api, headers).parse::<Uri>().ok();
    let host = origin.as_ref().and_then(Uri::host);
    let cluster = ClusterLabel {
        host: host.unwrap_or_default().to_owned(),
        id: api.catalog.cluster().unwrap_or_default(),
    };
    let uri = totp::uri(&secret, name, &cluster);
    let code = qr::Code::new(&uri).map_err(|error| Error::internal("draw the QR code", &error))?;
    Ok(TotpSecret {
        secret: secret.0,
        uri,
        qr_svg: code.svg(),
        qr_text: code.text(),
    })
}

/// Replace your recovery codes
#[utoipa::path(post, path = "/api/v1/me/totp/recovery-codes", tag = "access", request_body = Reauthentication,
    responses((status = 200, body = RecoveryCodes), (status = 401, body = Problem), (status = 403, body = Problem), (status = 409, body = Problem), (status = 429, body = Problem), (status = 503, body = Problem)))]
pub(crate) async fn replace_recovery_codes(
    State(api): State<Api>,
    access: Access,
    client: ClientAddress,
    Json(request): Json<Reauthentication>,
) -> Result<Json<RecoveryCodes>, Error> {
    let user = reauthenticate(&api, &access, client, request).await?;

    let (recovery_codes, hashes) = second_factor::new_recovery_codes(user)?;
    let command = TotpCommand::ReplaceRecoveryCodes { user, hashes };
    second_factor::propose(&api, as_user(user), command).await?;
    Ok(Json(RecoveryCodes { recovery_codes }))
}

/// Turn off your two-factor authentication
///
/// If the cluster requires it, you are signed out, and set it up again at your next sign-in.
#[utoipa::path(post, path = "/api/v1/me/totp/remove", tag = "access", request_body = Reauthentication,
    responses((status = 204), (status = 401, body = Problem), (status = 403, body = Problem), (status = 409, body = Problem), (status = 429, body = Problem), (status = 503, body = Problem)))]
pub(crate) async fn remove_totp(
    State(api): State<Api>,
    access: Access,
    client: ClientAddress,
    Json(request): Json<Reauthentication>,
) -> Result<StatusCode, Error> {
    let user = reauthenticate(&api, &access, client, request).await?;
    second_factor::propose(&api, as_user(user), TotpCommand::Remove { user }).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Verifies both factors, so that a stolen session can't change the second one.
async fn reauthenticate(
    api: &Api,
    access: &Access,
    client: ClientAddress,
    request: Reauthentication,
) -> Result<UserId, Error> {
    let Some(id) = access.user() else {
        let detail = "You must be signed in as a user to change account settings.";
        return Err(Error::not_allowed(detail));
    };
    let user = sign_in_guard::user(api, id)?;
    let Some(factor) = &user.totp else {
        let detail = "Two-factor authentication is off for your account.";
        return Err(Error::conflict("wrong_state", detail));
    };

    second_factor::check_changeable(api)?;
    check(api, client, &user.name, request.password).await?;
    second_factor::verify(api, id, factor, client, &request.code).await?;
    Ok(id)
}

/// Reset a user's two-factor authentication
///
/// Removes the second factor and the recovery codes, and signs the user out everywhere.
#[utoipa::path(delete, path = "/api/v1/people/{id}/totp", tag = "people",
    params(("id" = UserId, Path)),
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn reset_totp(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Extension(identity): Extension<Identity>,
    Id(user): Id<UserId>,
) -> Result<StatusCode, Error> {
    if api.catalog.read(|catalog| catalog.user(user).is_none()) {
        return Err(Error::user_not_found(user));
    }
    if Parent::of(&api, &identity)
        .is_some_and(|own| own.session.user == user && !own.session.is_recovery)
    {
        let detail = "You can't reset your own two-factor authentication. Turn it off in your account settings, or ask another administrator.";
        return Err(Error::not_allowed(detail));
    }

    second_factor::propose(&api, caller, TotpCommand::Reset { user }).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) fn status(user: &User, policy: SignInPolicy) -> TotpStatus {
    let left = user
        .totp
        .as_ref()
        .map_or(0, |factor| factor.recovery_codes.len());
    TotpStatus {
        is_enabled: user.totp.is_some(),
        is_required: policy.requires_totp(user.is_admin),
        recovery_codes_left: u32::try_from(left).unwrap_or(u32::MAX),
    }
}
