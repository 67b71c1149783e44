//! Pure: signed unsubscribe links, which work without signing in.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use catalog::Catalog;
use catalog::playback::Secret;
use protocol::id::UserId;
use ring::hmac;

/// Path of an unsubscribe link, relative to the web UI's URL.
const PATH: &str = "/api/v1/mail/stop?code=";

/// The path of a user's unsubscribe link.
pub(super) fn path(key: &Secret, user: UserId) -> String {
    let signature = hmac::sign(&hmac_key(key), text(user).as_bytes());
    let signature = URL_SAFE_NO_PAD.encode(signature);
    format!("{PATH}{user}.{signature}")
}

/// Verifies the code of an unsubscribe link, and returns its user.
pub fn user(catalog: &Catalog, code: &str) -> Option<UserId> {
    let (user, signature) = code.split_once('.')?;
    let user: UserId = user.parse().ok()?;
    let signature = URL_SAFE_NO_PAD.decode(signature).ok()?;
    let key = hmac_key(catalog.mail_key()?);
    hmac::verify(&key, text(user).as_bytes(), &signature).ok()?;
    catalog.user(user).map(|user| user.id)
}

fn hmac_key(Secret(key): &Secret) -> hmac::Key {
    hmac::Key::new(hmac::HMAC_SHA256, key)
}

/// The text to sign. It names its purpose, in case the key is later used for other signatures.
fn text(user: UserId) -> String {
    format!("stop mail to {user}")
}
