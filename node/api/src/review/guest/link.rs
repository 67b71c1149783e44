//! Validates the review link of each request, and identifies guests.
//!
//! A link consists of the id and the secret of its record, as 64 hex digits. A cookie scoped to the
//! link's path identifies the browser and records whether the password was entered.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use api_types::problem::Problem;
use api_types::review::review_link::LinkPassword;
use axum::extract::{Extension, FromRequestParts, RawPathParams, Request, State};
use axum::http::request::Parts;
use axum::http::{Extensions, HeaderMap, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use catalog::Command;
use catalog::access::caller::{Actor, Caller, Principal};
use catalog::review::review_link::{LinkPasswordHash, LinkSecret, ReviewLink};
use node_base::authority;
use parking_lot::Mutex;
use protocol::id::{BlobHash, GuestId, ReviewLinkId, VideoId};
use subtle::ConstantTimeEq as _;
use uuid::Uuid;

use crate::access::sign_in::is_tls;
use crate::error::Error;
use crate::server::cookie::{self, Cookie};
use crate::server::extract::Json;
use crate::server::local_client::Peer;
use crate::state::Api;

const COOKIE: &str = "reelmesh_guest";
/// Lifetime of the guest cookie in seconds.
const COOKIE_LIFE_S: u32 = 180 * 86_400;

/// Number of hex digits in an id, a secret or a password proof.
const DIGITS: usize = 32;

/// Rate limit for changes through one link: a burst of this many, then one per `ONE_MORE_AFTER`.
const CHANGES_AT_ONCE: u32 = 120;
const ONE_MORE_AFTER: Duration = Duration::from_millis(500);

/// A visitor with a valid review link, who has entered its password if it has one.
#[derive(Debug, Clone)]
pub(crate) struct Guest {
    pub(super) review_link: ReviewLink,
    pub(super) id: GuestId,
    /// The path of the link, `/r/…`.
    pub(super) path: String,
    named: BTreeMap<String, String>,
}

/// The contents of the guest cookie. A browser without a cookie gets a new secret.
#[derive(Debug, Clone, Default)]
pub(super) struct Browser {
    secret: String,
    /// Proof that the password was entered: a hash that only the server can compute.
    proof: String,
}

impl Browser {
    fn of(headers: &HeaderMap) -> Option<Self> {
        let value = cookie::value(headers, COOKIE)?;
        let (secret, proof) = value.split_once('.')?;
        let is_secret = secret.len() == DIGITS && secret.bytes().all(|b| b.is_ascii_hexdigit());
        is_secret.then(|| Self {
            secret: secret.to_owned(),
            proof: proof.to_owned(),
        })
    }

    fn new() -> Option<Self> {
        let random = authority::random_secret().ok()?;
        Some(Self {
            secret: hex::encode(&random[..DIGITS / 2]),
            proof: String::new(),
        })
    }

    /// The id is a hash of the secret, so knowing the id is not enough to impersonate the guest.
    fn id(&self) -> GuestId {
        let hash = BlobHash::of(format!("reelmesh guest {}", self.secret).as_bytes());
        let mut bytes = [0; 16];
        bytes.copy_from_slice(&hash.as_bytes()[..16]);
        GuestId::from_uuid(Uuid::from_bytes(bytes))
    }

    /// Computes the proof that is stored in the cookie once the password has been entered. Changing
    /// the link's password invalidates it.
    fn proof_of(&self, LinkPasswordHash(hash): &LinkPasswordHash) -> String {
        let proof = BlobHash::of(format!("reelmesh passphrase {} {hash}", self.secret).as_bytes());
        hex::encode(&proof.as_bytes()[..DIGITS / 2])
    }

    fn is_unlocked(&self, hash: &LinkPasswordHash) -> bool {
        let expected = self.proof_of(hash);
        bool::from(expected.as_bytes().ct_eq(self.proof.as_bytes()))
    }

    fn set(&self, response: &mut Response, path: &str, is_tls: bool) {
        let value = format!("{}.{}", self.secret, self.proof);
        let cookie = Cookie {
            name: COOKIE,
            value: &value,
            path,
            life_s: COOKIE_LIFE_S,
            is_tls,
        };
        cookie.set(response);
    }
}

/// The URL path of a review link.
pub(crate) fn path(review_link: &ReviewLink) -> String {
    let LinkSecret(secret) = &review_link.secret;
    let id = hex::encode(review_link.id.as_uuid().as_bytes());
    format!("/r/{id}{}", hex::encode(secret))
}

/// Finds the review link with this token, if it is currently valid.
pub(super) fn find(api: &Api, link: &str) -> Result<ReviewLink, Error> {
    let (id, secret) = link.split_at_checked(DIGITS).unwrap_or_default();
    let id = Uuid::try_parse(id).map(ReviewLinkId::from_uuid);
    let id = id.map_err(|_| Error::link_not_found())?;
    let now = api.catalog.now();
    let review_link = api
        .catalog
        .read(|catalog| catalog.served_review_link(id, now));
    let review_link = review_link.filter(|review_link| {
        let LinkSecret(own) = &review_link.secret;
        bool::from(hex::encode(own).as_bytes().ct_eq(secret.as_bytes()))
    });
    review_link.ok_or_else(Error::link_not_found)
}

impl FromRequestParts<Api> for Guest {
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Error> {
        let params = RawPathParams::from_request_parts(parts, api)
            .await
            .map_err(|_| Error::link_not_found())?;
        let named: BTreeMap<String, String> = params
            .iter()
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .collect();
        let review_link = find(api, named.get("link").map_or("", String::as_str))?;
        let browser = parts.extensions.get::<Browser>().cloned();
        let browser = browser.unwrap_or_default();
        if let Some(hash) = &review_link.password
            && !browser.is_unlocked(hash)
        {
            return Err(Error::link_password_needed());
        }
        Ok(Self {
            path: path(&review_link),
            id: browser.id(),
            review_link,
            named,
        })
    }
}

impl Guest {
    /// Parses a path parameter, such as `note`.
    pub(super) fn named<T: std::str::FromStr>(&self, name: &str) -> Result<T, Error> {
        let value = self.named.get(name).and_then(|value| value.parse().ok());
        value.ok_or_else(Error::link_not_found)
    }

    /// The video in the request path. A video that the link doesn't share gets the same error as
    /// one that doesn't exist.
    pub(super) fn video(&self, api: &Api) -> Result<VideoId, Error> {
        let id = self.named("video")?;
        self.check(api, id).map(|()| id)
    }

    pub(super) fn check(&self, api: &Api, id: VideoId) -> Result<(), Error> {
        let shows = api
            .catalog
            .read(|catalog| catalog.shares_video(&self.review_link, id));
        shows
            .then_some(())
            .ok_or_else(|| Error::video_not_found(id))
    }

    pub(super) const fn who(&self) -> Principal {
        Principal::Guest {
            review_link: self.review_link.id,
            guest: self.id,
        }
    }

    /// Proposes a command on behalf of the guest. The catalogue validates the link again.
    pub(super) async fn propose(&self, api: &Api, command: Command) -> Result<(), Error> {
        api.transient.guest_changes.check(self)?;
        let by = Actor {
            who: self.who(),
            project: self.review_link.project,
        };
        api.catalog.propose(Caller::Client(by), command).await?;
        Ok(())
    }

    /// Validates the name that a guest gives with a comment or approval, and records it with the
    /// visit.
    pub(super) fn called(&self, api: &Api, name: &str) -> Result<String, Error> {
        let name = name.trim();
        if name.is_empty() {
            let detail = "Enter your name so that others can see who left the feedback.";
            return Err(Error::bad_request("name_missing", detail));
        }
        api.transient.visits.named(self, name, api.catalog.now());
        Ok(name.to_owned())
    }
}

/// Middleware: identifies the browser by its cookie, or sets a new cookie.
pub(super) async fn remember(mut request: Request, next: Next) -> Response {
    let known = Browser::of(request.headers());
    let is_new = known.is_none();
    let Some(browser) = known.or_else(Browser::new) else {
        return next.run(request).await;
    };
    let mut segments = request.uri().path().split('/');
    let link = segments.nth(2).unwrap_or_default().to_owned();
    let is_tls = is_tls(request.headers());
    request.extensions_mut().insert(browser.clone());
    let mut response = next.run(request).await;
    let is_set = response
        .headers()
        .contains_key(axum::http::header::SET_COOKIE);
    if is_new && !is_set && response.status().is_success() {
        browser.set(&mut response, &format!("/r/{link}"), is_tls);
    }
    response
}

/// Unlock a review link with its password
#[utoipa::path(post, path = "/r/{link}/passphrase", tag = "guests",
    params(("link" = String, Path)), request_body = LinkPassword,
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem), (status = 429, body = Problem)))]
pub(super) async fn unlock(
    State(api): State<Api>,
    axum::extract::Path(link): axum::extract::Path<String>,
    Extension(browser): Extension<Browser>,
    headers: HeaderMap,
    extensions: Extensions,
    Json(LinkPassword { password }): Json<LinkPassword>,
) -> Result<Response, Error> {
    let review_link = find(&api, &link)?;
    let mut response = StatusCode::NO_CONTENT.into_response();
    let Some(hash) = &review_link.password else {
        return Ok(response);
    };
    let address = match extensions.get::<Peer>() {
        Some(Peer::Network(address)) => address.ip().to_canonical().to_string(),
        Some(Peer::Socket) | None => String::new(),
    };
    let LinkPasswordHash(stored) = hash;
    let name = format!("link {}", review_link.id);
    let is_correct = api
        .passwords
        .verify(
            &name,
            &address,
            password.trim().to_owned(),
            Some(stored.clone()),
        )
        .await?;
    if !is_correct {
        return Err(Error::link_password_wrong());
    }
    let proof = browser.proof_of(hash);
    let browser = Browser { proof, ..browser };
    browser.set(&mut response, &path(&review_link), is_tls(&headers));
    Ok(response)
}

/// Limits the rate of changes per link, using the generic cell rate algorithm (GCRA).
#[derive(Debug, Default)]
pub(super) struct RateLimiter(Mutex<BTreeMap<ReviewLinkId, Instant>>);

impl RateLimiter {
    pub(super) fn may(&self, review_link: ReviewLinkId, now: Instant) -> bool {
        let mut free_at = self.0.lock();
        free_at.retain(|_, at| *at > now);
        let at = free_at.get(&review_link).copied().unwrap_or(now);
        let may = at < now + ONE_MORE_AFTER * CHANGES_AT_ONCE;
        if may {
            free_at.insert(review_link, at + ONE_MORE_AFTER);
        }
        may
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn guests_cannot_flood_the_log() {
        let pace = RateLimiter::default();
        let (review_link, start) = (ReviewLinkId::LEAST, Instant::now());
        let count = (0..1_000).filter(|_| pace.may(review_link, start)).count();
        assert_eq!(count, 120);
        let later = start + ONE_MORE_AFTER * 3;
        let count = (0..1_000).filter(|_| pace.may(review_link, later)).count();
        assert_eq!(count, 3);
    }

    #[test]
    fn changing_the_password_invalidates_the_cookie() {
        let browser = Browser {
            secret: "a".repeat(DIGITS),
            proof: String::new(),
        };
        let [old, new] = ["$old", "$new"].map(|hash| LinkPasswordHash(hash.to_owned()));
        assert!(!browser.is_unlocked(&old));
        let proof = browser.proof_of(&old);
        let shown = Browser { proof, ..browser };
        assert!(shown.is_unlocked(&old) && !shown.is_unlocked(&new));
        // A proof copied from another browser's cookie is not valid.
        let other = Browser {
            secret: "b".repeat(DIGITS),
            ..shown
        };
        assert!(!other.is_unlocked(&old));
    }
}
