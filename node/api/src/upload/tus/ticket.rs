//! Signed tickets that authorise one upload on nodes where the browser is not signed in.
//!
//! Browsers send the session cookie only to the address that set it, so the web UI could not
//! authenticate after failing over to another node. Upload responses therefore carry a ticket,
//! `{expiry}.{signature}`. Its key is derived from the hash of the upload's API token, which every
//! node has, so revoking the token also invalidates its tickets.

use axum::extract::Request;
use axum::http::Method;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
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
        let owner = state.owner(state.video_of_upload(upload)?.id)?;
        let is_known = state.api_token(&owner).is_some();
        (is_known && is_valid(given, &owner, upload, now())).then_some(owner)
    })
}

/// Signs a ticket for `upload`, which belongs to the API token with the hash `owner`.
pub(super) fn sign(owner: &BlobHash, upload: UploadId, now: Timestamp) -> String {
    let expiry = (now + LIFETIME).as_millis().div_euclid(1000).to_string();
    let signature = hmac::sign(&key(owner), text(&expiry, upload).as_bytes());
    format!("{expiry}.{}", URL_SAFE_NO_PAD.encode(signature))
}

/// Whether `ticket` is valid for `upload` of `owner` at `now`.
fn is_valid(ticket: &str, owner: &BlobHash, upload: UploadId, now: Timestamp) -> bool {
    let Some((expiry, signature)) = ticket.split_once('.') else {
        return false;
    };
    let Ok(signature) = URL_SAFE_NO_PAD.decode(signature) else {
        return false;
    };
    let expires = expiry.parse::<i64>().unwrap_or(0).saturating_mul(1000);
    let text = text(expiry, upload);
    now < Timestamp::from_millis(expires)
        && hmac::verify(&key(owner), text.as_bytes(), &signature).is_ok()
}

fn key(owner: &BlobHash) -> hmac::Key {
    let secret = blake3::derive_key(CONTEXT, owner.as_bytes());
    hmac::Key::new(hmac::HMAC_SHA256, &secret)
}

fn text(expiry: &str, upload: UploadId) -> String {
    format!("{expiry}/{upload}")
}

#[cfg(test)]
mod tests {
    use super::*;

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
