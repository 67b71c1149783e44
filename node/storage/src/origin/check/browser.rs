//! Checks the store through signed URLs, as a browser or CDN would, and compares clocks.

use std::time::{Duration, SystemTime};

use object_store::path::Path;
use object_store::signer::Method;
use reqwest::RequestBuilder;
use reqwest::header::HeaderMap;

use super::super::SIGNED_FOR;
use super::report::{CheckResult, Finding};
use super::{Check, HEADERS};

/// Time limit of a request.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Maximum clock skew that passes the check. Stores reject signatures at 15 minutes of skew.
const SKEW_MAX_S: u64 = 60;

impl Check {
    /// Checks the response headers for clients that read the store directly.
    pub(super) async fn headers(&self) -> CheckResult {
        if !self.origin.inner.keeps_headers {
            return Ok(Finding::skipped(
                "a folder does not store HTTP headers; nodes set them from the file name",
            ));
        }
        let answer = match self.request_as_browser(Method::GET).await {
            Ok(answer) => answer,
            Err(why) => return Ok(Finding::skipped(why)),
        };
        let (kind, cache) = (
            text(&answer.headers, "content-type"),
            text(&answer.headers, "cache-control"),
        );
        let mut wrong = Vec::new();
        for (name, found, sent) in [
            ("Content-Type", kind, HEADERS.content_type),
            ("Cache-Control", cache, HEADERS.cache_control),
        ] {
            if found != sent {
                wrong.push(format!("{name} is {found:?} instead of {sent:?}"));
            }
        }
        Ok(if wrong.is_empty() {
            Finding::ok("the store preserves Content-Type and Cache-Control")
        } else {
            Finding::warning(
                wrong.join(", "),
                "if players or a CDN read the store directly, configure the CDN to set these headers by file extension, or point it at the nodes",
            )
        })
    }

    pub(super) async fn clock(&self) -> CheckResult {
        let before = SystemTime::now();
        let answer = match self.request_as_browser(Method::GET).await {
            Ok(answer) => answer,
            Err(why) => return Ok(Finding::skipped(why)),
        };
        let Some(theirs) = date(&text(&answer.headers, "date")) else {
            return Ok(Finding::skipped("the store does not send a Date header"));
        };
        let ours = before + before.elapsed().unwrap_or_default() / 2;
        let skew = ours
            .duration_since(theirs)
            .unwrap_or_else(|error| error.duration())
            .as_secs();
        let side = if ours > theirs { "ahead of" } else { "behind" };
        Ok(if skew <= SKEW_MAX_S {
            Finding::ok(format!("the clocks differ by {skew} s"))
        } else {
            Finding::failed(
                format!("this machine's clock is {skew} s {side} the store's"),
                "correct the clock, preferably with NTP; stores reject requests if the clocks differ too much",
            )
        })
    }

    /// Checks whether the bucket is public, which a CDN without credentials would need.
    pub(super) async fn public(&self) -> CheckResult {
        let request = match self.request(Method::GET, false).await {
            Ok(request) => request,
            Err(why) => return Ok(Finding::skipped(why)),
        };
        Ok(match request.send().await {
            Ok(answer) if answer.status().is_success() => {
                Finding::ok("the bucket is public: anyone with an object's URL can read it")
            }
            Ok(answer) => Finding::ok(format!(
                "the bucket is private (HTTP {}): viewers must go through a node, or a CDN that has credentials",
                answer.status().as_u16()
            )),
            Err(error) => Finding::skipped(error.without_url().to_string()),
        })
    }

    /// Sends the CORS preflight for a range request from the web UI.
    pub(super) async fn cors_preflight(&self) -> CheckResult {
        let request = match self.request(Method::OPTIONS, false).await {
            Ok(request) => request,
            Err(why) => return Ok(Finding::skipped(why)),
        };
        let request = request
            .header("Origin", &self.web_origin)
            .header("Access-Control-Request-Method", "GET")
            .header("Access-Control-Request-Headers", "range");
        let answer = match request.send().await {
            Ok(answer) => answer,
            Err(error) => return Ok(Finding::skipped(error.without_url().to_string())),
        };
        let status = answer.status();
        let allowed = text(answer.headers(), "access-control-allow-origin");
        let headers = text(answer.headers(), "access-control-allow-headers").to_lowercase();
        let fits = status.is_success()
            && (allowed == "*" || allowed == self.web_origin)
            && (headers == "*" || headers.split(',').any(|header| header.trim() == "range"));
        Ok(if fits {
            Finding::ok(format!(
                "CORS allows range requests from {}",
                self.web_origin
            ))
        } else {
            Finding::warning(
                format!(
                    "CORS blocks range requests from {} (HTTP {})",
                    self.web_origin,
                    status.as_u16()
                ),
                CORS,
            )
        })
    }

    pub(super) async fn cors_get(&self) -> CheckResult {
        let answer = match self.request_as_browser(Method::GET).await {
            Ok(answer) => answer,
            Err(why) => return Ok(Finding::skipped(why)),
        };
        let allowed = text(&answer.headers, "access-control-allow-origin");
        let exposed = text(&answer.headers, "access-control-expose-headers").to_lowercase();
        if allowed != "*" && allowed != self.web_origin {
            return Ok(Finding::warning(
                format!("CORS blocks reads from {}", self.web_origin),
                CORS,
            ));
        }
        let shows = |name: &str| exposed == "*" || exposed.split(',').any(|h| h.trim() == name);
        let hidden: Vec<&str> = ["content-length", "content-range", "etag"]
            .into_iter()
            .filter(|name| !shows(name))
            .collect();
        Ok(if hidden.is_empty() {
            Finding::ok(format!("CORS allows reads from {}", self.web_origin))
        } else {
            Finding::warning(
                format!(
                    "CORS allows reads, but does not expose these headers: {}",
                    hidden.join(", ")
                ),
                "add them to the exposed headers of the bucket's CORS rule (see docs/reference/origin.md)",
            )
        })
    }

    /// Builds a request for the test object, signed or anonymous.
    async fn request(&self, method: Method, signed: bool) -> Result<RequestBuilder, String> {
        let inner = &self.origin.inner;
        let reach = inner.signer.as_ref().zip(inner.client.as_ref());
        let (signer, client) = reach.ok_or_else(|| {
            "not applicable to a folder, which browsers only access through the nodes".to_owned()
        })?;
        let path: Path = self
            .origin
            .path(&self.segment())
            .map_err(|error| error.to_string())?;
        let url = signer.signed_url(Method::GET, &path, SIGNED_FOR).await;
        let mut url = url.map_err(|_| {
            "these credentials cannot sign URLs, so browser access was not checked".to_owned()
        })?;
        if !signed {
            url.set_query(None);
        }
        Ok(client.request(method, url).timeout(TIMEOUT))
    }

    /// Requests the test object as a script in the web UI would.
    async fn request_as_browser(&self, method: Method) -> Result<Answer, String> {
        let request = self.request(method, true).await?;
        let request = request.header("Origin", &self.web_origin);
        let answer = request
            .send()
            .await
            .map_err(|error| error.without_url().to_string())?;
        if !answer.status().is_success() {
            return Err(format!(
                "a request for a signed URL returned HTTP {}",
                answer.status().as_u16()
            ));
        }
        Ok(Answer {
            headers: answer.headers().clone(),
        })
    }
}

const CORS: &str = "if players read the store directly, add a CORS rule to the bucket that allows GET, HEAD and the Range header from your website's origin (see docs/reference/origin.md)";

struct Answer {
    headers: HeaderMap,
}

fn text(headers: &HeaderMap, name: &str) -> String {
    let value = headers.get(name).and_then(|value| value.to_str().ok());
    value.unwrap_or_default().to_owned()
}

/// Parses an HTTP date, such as `Tue, 24 Nov 2026 10:00:00 GMT`.
fn date(text: &str) -> Option<SystemTime> {
    let civil = jiff::fmt::rfc2822::parse(text).ok()?;
    let seconds = u64::try_from(civil.timestamp().as_second()).ok()?;
    Some(SystemTime::UNIX_EPOCH + Duration::from_secs(seconds))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_are_parsed() {
        let at = date("Thu, 01 Jan 1970 00:01:00 GMT").unwrap();
        assert_eq!(at, SystemTime::UNIX_EPOCH + Duration::from_mins(1));
        assert_eq!(date("soon"), None);
    }
}
