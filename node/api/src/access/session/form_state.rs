//! Carries a name and a password from the sign-in form to the form that asks for a code.
//!
//! The page has them encrypted, and a short-lived cookie has the key. So any node can continue the
//! sign-in, and a saved page reveals nothing. The next step verifies the password again.

use axum::http::HeaderMap;
use node_base::authority::random_secret;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use serde::{Deserialize, Serialize};

use crate::access::authenticate::SIGN_IN;
use crate::access::sign_in::is_tls;
use crate::server::cookie::{self, Cookie};

const COOKIE: &str = "reelmesh_totp";
/// Long enough to install an authenticator app.
const COOKIE_LIFE_S: u32 = 15 * 60;

#[derive(Serialize, Deserialize)]
pub(crate) struct FormState {
    pub(crate) name: String,
    pub(crate) password: String,
    /// The redirect target after sign-in.
    pub(crate) next: String,
}

impl FormState {
    /// Returns the text for the form, and the key for [`key_cookie`].
    pub(super) fn encrypt(&self) -> Option<(String, String)> {
        let key = random_secret().ok()?;
        let mut bytes = serde_json::to_vec(self).ok()?;
        cipher(&key)?
            .seal_in_place_append_tag(nonce(), Aad::empty(), &mut bytes)
            .ok()?;
        Some((hex::encode(bytes), hex::encode(key)))
    }

    pub(super) fn decrypt(text: &str, headers: &HeaderMap) -> Option<Self> {
        let key = hex::decode(cookie::value(headers, COOKIE)?).ok()?;
        let mut bytes = hex::decode(text).ok()?;
        let json = cipher(&key)?
            .open_in_place(nonce(), Aad::empty(), &mut bytes)
            .ok()?;
        serde_json::from_slice(json).ok()
    }
}

/// Builds the cookie. An empty `key` deletes it.
pub(super) fn key_cookie<'a>(headers: &HeaderMap, key: &'a str) -> Cookie<'a> {
    Cookie {
        name: COOKIE,
        value: key,
        path: SIGN_IN,
        life_s: if key.is_empty() { 0 } else { COOKIE_LIFE_S },
        is_tls: is_tls(headers),
    }
}

fn cipher(key: &[u8]) -> Option<LessSafeKey> {
    UnboundKey::new(&CHACHA20_POLY1305, key)
        .ok()
        .map(LessSafeKey::new)
}

/// It can be constant, because each key encrypts only one message.
fn nonce() -> Nonce {
    Nonce::assume_unique_for_key([0; NONCE_LEN])
}
