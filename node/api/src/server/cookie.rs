//! Sets and reads browser cookies.

use axum::http::header::{self, HeaderMap, HeaderValue};
use axum::response::Response;

/// An `HttpOnly` cookie, which scripts cannot read.
///
/// It is `SameSite=Lax`, because a browser that returns from the identity provider sends no
/// `Strict` cookies. Cross-site requests carry a `Lax` cookie only if they use a safe method.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Cookie<'a> {
    pub(crate) name: &'a str,
    pub(crate) value: &'a str,
    /// The cookie is only sent with requests under this path.
    pub(crate) path: &'a str,
    /// Lifetime in seconds; 0 deletes the cookie.
    pub(crate) life_s: u32,
    /// Whether the browser uses TLS. If so, the cookie is marked `Secure`.
    pub(crate) is_tls: bool,
}

impl Cookie<'_> {
    pub(crate) fn set(&self, response: &mut Response) {
        let Self {
            name,
            value,
            path,
            life_s,
            is_tls,
        } = self;
        let secure = if *is_tls { "; Secure" } else { "" };
        let cookie = format!(
            "{name}={value}; Path={path}; HttpOnly; SameSite=Lax; Max-Age={life_s}{secure}"
        );
        if let Ok(cookie) = HeaderValue::try_from(cookie) {
            response.headers_mut().append(header::SET_COOKIE, cookie);
        }
    }
}

/// Names and values of a request's cookies. Among cookies with the same path, the oldest comes
/// first. Single sign-on relies on that order, which the `cookie` crate's jar doesn't keep.
pub(crate) fn all(headers: &HeaderMap) -> impl DoubleEndedIterator<Item = (&str, &str)> {
    let cookies = headers.get_all(header::COOKIE).iter();
    cookies
        .filter_map(|value| value.to_str().ok())
        .flat_map(|value| value.split(';'))
        .filter_map(|pair| pair.trim().split_once('='))
}

/// The value of the cookie `name`, unless it is empty.
pub(crate) fn value<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    let found = all(headers).find(|(known, _)| *known == name);
    found
        .map(|(_, value)| value)
        .filter(|value| !value.is_empty())
}
