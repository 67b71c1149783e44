//! Signed tickets that authorise one upload on nodes where the browser is not signed in.
//!
//! Browsers send the session cookie only to the address that set it, so the web UI could not
//! authenticate after failing over to another node. Upload responses therefore carry a ticket,
//! `{expiry}.{signature}`. Its key is derived from the hash of the upload's API token, which every
//! node has, so revoking the token also invalidates its tickets. The hash of a user's account is not
//! secret, so its key also depends on the cluster's signing key.

use axum::extract::Request;
use axum::http::Method;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use catalog::Catalog;
use catalog::upload::link::is_link_account;
use coordinator::raft::Handle as Catalogue;
use node_base::runtime::now;
use protocol::id::{BlobHash, UploadId};
use protocol::time::{Span, Timestamp};
use ring::hmac;

use super::headers::{TICKET, effective_method};

/// Lifetime of a ticket. Every response carries a new ticket, so one only has to outlast the
/// transfer of a chunk or a connection outage.
const LIFETIME: Span = Span::from_secs(3600);

/// Key derivation context, which separates ticket keys from other keys derived from the token.
const CONTEXT: &str = "reelmesh 2026 ticket of an upload v1";

/// Authenticates a request by its ticket: returns the hash of the API token that the upload belongs
/// to.
///
/// A ticket allows resuming and terminating the upload, but not reading the data that was received.
pub fn owner(catalogue: &Catalogue, request: &Request) -> Option<BlobHash> {
    let given = request.headers().get(TICKET)?.to_str().ok()?;
    let path = request.uri().path().strip_prefix("/api/v1/uploads/")?;
    let (upload, is_chunk) = match path.split_once("/chunks/") {
        Some((upload, _)) => (upload, true),
        None => (path, false),
    };
    let upload: UploadId = upload.parse().ok()?;
    let method = effective_method(request.method(), request.headers());
    let is_allowed = if is_chunk {
        method == Method::PUT
    } else {
        matches!(method, Method::HEAD | Method::PATCH | Method::DELETE)
    };
    if !is_allowed {
        return None;
    }
    catalogue.read(|state| {
        let owner = state.owner_of_upload(upload)?;
        let is_known = state.account(&owner).is_some();
        let secrets = secrets(state, &owner);
        let is_signed = secrets
            .iter()
            .any(|secret| is_valid(given, secret, upload, now()));
        (is_known && is_signed).then_some(owner)
    })
}

/// Returns a ticket for `upload`, which belongs to the account `owner`. A user gets none until the
/// cluster has its first signing key.
pub(super) fn issue(
    state: &Catalog,
    owner: &BlobHash,
    upload: UploadId,
    now: Timestamp,
) -> Option<String> {
    Some(sign(secrets(state, owner).last()?, upload, now))
}

/// The secrets with which the tickets of `owner` are verified. The last one signs.
fn secrets(state: &Catalog, owner: &BlobHash) -> Vec<BlobHash> {
    // An upload link works on every node, so it needs no tickets.
    if is_link_account(owner) {
        return Vec::new();
    }
    let account = state.account(owner);
    if account.is_none_or(|account| account.user().is_none()) {
        return vec![*owner];
    }
    let keys = state.signing_keys().iter();
    keys.map(|key| BlobHash::from(blake3::keyed_hash(&key.secret.0, owner.as_bytes())))
        .collect()
}

fn sign(secret: &BlobHash, upload: UploadId, now: Timestamp) -> String {
    let expiry = (now + LIFETIME).as_millis().div_euclid(1000).to_string();
    let signature = hmac::sign(&key(secret), text(&expiry, upload).as_bytes());
    format!("{expiry}.{}", URL_SAFE_NO_PAD.encode(signature))
}

/// Whether `ticket` is valid for `upload` at `now`.
fn is_valid(ticket: &str, secret: &BlobHash, upload: UploadId, now: Timestamp) -> bool {
    let Some((expiry, signature)) = ticket.split_once('.') else {
        return false;
    };
    let Ok(signature) = URL_SAFE_NO_PAD.decode(signature) else {
        return false;
    };
    let expires = expiry.parse::<i64>().unwrap_or(0).saturating_mul(1000);
    let text = text(expiry, upload);
    now < Timestamp::from_millis(expires)
        && hmac::verify(&key(secret), text.as_bytes(), &signature).is_ok()
}

fn key(secret: &BlobHash) -> hmac::Key {
    let secret = blake3::derive_key(CONTEXT, secret.as_bytes());
    hmac::Key::new(hmac::HMAC_SHA256, &secret)
}

fn text(expiry: &str, upload: UploadId) -> String {
    format!("{expiry}/{upload}")
}

#[cfg(test)]
mod tests {
    use catalog::access::users::{CreateUser, UserCommand, account_of};
    use catalog::playback::{AddKey, DeliveryCommand, Secret};
    use catalog::{Command, Stamp};
    use protocol::format_level::FormatLevel;
    use protocol::id::UserId;

    use super::*;

    #[test]
    fn a_users_ticket_needs_a_signing_key() {
        let at = Timestamp::from_millis(1_800_000_000_000);
        let (user, upload) = (UserId::derived(at, 1, 0), UploadId::derived(at, 1, 1));
        let account = account_of(user);
        let mut state = Catalog::at_level(FormatLevel::NEWEST);
        let apply = |state: &mut Catalog, index, command| {
            let stamp = Stamp::new(index, at);
            state.apply(stamp, command).reply.unwrap();
        };
        let add_key = |after, byte| {
            let secret = Secret([byte; 32]);
            Command::Delivery(DeliveryCommand::AddKey(AddKey { after, secret }))
        };
        let user = UserCommand::CreateUser(CreateUser {
            user,
            name: "ana".to_owned(),
            is_admin: true,
            ..Default::default()
        });
        apply(&mut state, 1, Command::Users(user));
        apply(&mut state, 2, add_key(0, 1));
        let issued = issue(&state, &account, upload, at).unwrap();
        apply(&mut state, 3, add_key(1, 2));
        let secrets = secrets(&state, &account);
        let accepts = |ticket: &str| secrets.iter().any(|it| is_valid(ticket, it, upload, at));
        assert!(accepts(&issued), "a ticket outlives a key rotation");
        assert!(!accepts(&sign(&account, upload, at)));
    }

    #[test]
    fn a_ticket_opens_one_upload_of_one_owner_for_an_hour() {
        let upload = |last: char| {
            let text = format!("01a20fe8-28c5-7254-b34b-0c5202948d8{last}");
            text.parse::<UploadId>().unwrap()
        };
        let (ana, ben) = (BlobHash::of(b"ana"), BlobHash::of(b"ben"));
        let now = Timestamp::from_millis(1_800_000_000_000);
        let ticket = sign(&ana, upload('1'), now);
        let check = |ticket: &str, owner, of, after_s| {
            is_valid(ticket, owner, upload(of), now + Span::from_secs(after_s))
        };
        assert!(check(&ticket, &ana, '1', 0) && check(&ticket, &ana, '1', 3599));
        assert!(!check(&ticket, &ana, '1', 3600), "expired");
        assert!(!check(&ticket, &ana, '2', 0), "another upload");
        assert!(!check(&ticket, &ben, '1', 0), "another owner");
        let longer = ticket.replacen("1800003600", "1800003601", 1);
        let unsigned = ticket.split_once('.').unwrap().0;
        for bad in [
            "",
            ".",
            &longer,
            unsigned,
            &format!("{unsigned}."),
            &format!("{ticket}A"),
        ] {
            assert!(!check(bad, &ana, '1', 0), "{bad}");
        }
    }
}
