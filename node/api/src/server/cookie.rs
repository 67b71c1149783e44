//! Cookies that the node gives to browsers.

use axum::http::header::{self, HeaderMap, HeaderValue};
use axum::response::Response;

/// A cookie out of reach of scripts.
///
/// `Lax`, since a browser that comes back from the company's directory sends no `Strict` cookies. Other
/// sites can make it send this one only with requests that change nothing.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Cookie<'a> {
    pub(crate) name: &'a str,
    pub(crate) value: &'a str,
    /// Only requests below this path have it.
    pub(crate) path: &'a str,
    /// 0 deletes the cookie.
    pub(crate) life_s: u32,
    /// Whether the browser uses TLS, and must never send the cookie without.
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

/// Names and values of the cookies of a request; of those for one path, the oldest comes first.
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
