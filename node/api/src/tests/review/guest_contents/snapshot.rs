//! Records everything that the guest of a review link can fetch.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde_json::Value;

use super::studio::Studio;
use crate::route::RouteAccess;
use crate::routes;
use crate::tests::*;

/// The fields of a shared video that an editor can change without the permission to share: its
/// comments, its approvals and its version numbers. `docs/reference/review.md` has the same list.
const EXCEPTIONS: [&str; 4] = ["notes", "verdicts", "version", "versions"];

pub(super) const COOKIE: &str = "reelmesh_guest=0123456789abcdef0123456789abcdef.";

/// The responses by URL, without the playback grants, which change over time.
pub(super) struct Snapshot(BTreeMap<String, Fetched>);

#[derive(PartialEq)]
struct Fetched {
    status: StatusCode,
    disposition: String,
    body: Bytes,
}

impl Snapshot {
    /// Requests every guest route, every URL in a response, and every file beside a playlist.
    pub(super) async fn take(studio: &Studio) -> Self {
        let mut queue = route_urls(studio);
        let mut responses = BTreeMap::new();

        while let Some(url) = queue.pop() {
            let key = without_grant(&url);
            if responses.contains_key(&key) {
                continue;
            }

            let answer = send(&studio.node, COOKIE, &Method::GET, &url, "").await;
            queue.extend(stored_urls(&studio.node, &url));
            let fetched = Fetched {
                status: answer.status,
                disposition: answer.header("content-disposition").to_owned(),
                body: read_body(&url, &answer, &mut queue),
            };
            responses.insert(key, fetched);
        }
        Self(responses)
    }

    pub(super) fn differences(&self, other: &Self) -> BTreeSet<String> {
        self.0
            .keys()
            .chain(other.0.keys())
            .filter(|url| self.0.get(*url) != other.0.get(*url))
            .cloned()
            .collect()
    }

    /// The URLs whose responses contain `text`.
    pub(super) fn urls_with(&self, text: &str) -> Vec<&str> {
        self.0
            .iter()
            .filter(|(_, fetched)| String::from_utf8_lossy(&fetched.body).contains(text))
            .map(|(url, _)| url.as_str())
            .collect()
    }
}

/// The guests' `GET` routes, with all combinations of their parameters.
fn route_urls(studio: &Studio) -> Vec<String> {
    // Declaring the routes builds their schemas, which is too slow to repeat.
    static PATHS: std::sync::LazyLock<Vec<String>> = std::sync::LazyLock::new(|| {
        routes::all()
            .into_iter()
            .filter(|route| route.permission == RouteAccess::ReviewLink)
            .filter(|route| route.method == Method::GET)
            .map(|route| route.path)
            .collect()
    });

    PATHS
        .iter()
        .flat_map(|path| urls_of(studio, path))
        .collect()
}

/// The URLs of a guest route, with all combinations of its parameters.
pub(super) fn urls_of(studio: &Studio, path: &str) -> Vec<String> {
    let mut templates = vec![path.to_owned()];
    let mut urls = Vec::new();
    while let Some(path) = templates.pop() {
        let Some(parameter) = path.split('/').find(|part| part.starts_with('{')) else {
            urls.push(studio.expand(&path));
            continue;
        };
        let values: &[&str] = match parameter {
            "{link}" => &["$link"],
            "{video}" => &["$video", "$source", "$spare", "$stringout"],
            "{clip}" => &["$clip"],
            "{proxy}" => &["$proxy"],
            "{note}" => &["$note"],
            "{comment}" => &["$reply"],
            "{stroke}" => &["$stroke"],
            // The valid values of a stream's parameters are in other responses.
            "{number}" | "{render}" | "{name}" => &["0"],
            _ => panic!("add values for {parameter} in {path}"),
        };
        templates.extend(values.iter().map(|value| path.replace(parameter, value)));
    }
    urls
}

pub(super) async fn send(
    node: &Node,
    cookie: &str,
    method: &Method,
    url: &str,
    body: &str,
) -> Answer {
    let request = Request::builder()
        .method(method)
        .uri(url)
        .header(header::HOST, "localhost:8080")
        .header(header::CONTENT_TYPE, "application/json")
        .header(header::COOKIE, cookie)
        .body(Body::from(body.to_owned()))
        .unwrap();
    let response = node.router.clone().oneshot(request).await.unwrap();
    let (parts, body) = response.into_parts();
    let mut answer = Answer {
        status: parts.status,
        headers: parts.headers,
        body: Bytes::new(),
    };

    // The event stream never ends, and only tells guests to fetch the review again.
    if answer.status.is_success() && !answer.header("content-type").contains("event-stream") {
        answer.body = body.collect().await.unwrap().to_bytes();
    }
    answer
}

/// For a video's multivariant playlist, the URLs of all its files in the origin, listed or not.
fn stored_urls(node: &Node, url: &str) -> Vec<String> {
    let parts: Vec<&str> = url.split('/').collect();
    let ["", "hls", "s", grant, video, generation, .., "master.m3u8"] = parts[..] else {
        return Vec::new();
    };

    let folder = format!("origin/hls/{video}/{generation}");
    let prefix = format!("/hls/s/{grant}/{video}/{generation}");
    urls_below(&node.data.path().join(folder), prefix)
}

fn urls_below(path: &Path, url: String) -> Vec<String> {
    if path.is_file() {
        return vec![url];
    }

    let mut urls = Vec::new();
    for entry in std::fs::read_dir(path).unwrap() {
        let name = entry.unwrap().file_name().into_string().unwrap();
        urls.extend(urls_below(&path.join(&name), format!("{url}/{name}")));
    }
    urls
}

/// Returns the part of a response that must not change, and queues the URLs in it.
fn read_body(url: &str, answer: &Answer, queue: &mut Vec<String>) -> Bytes {
    if answer.status.is_redirection() {
        queue.push(resolve(url, answer.header("location")));
    }

    let text = String::from_utf8_lossy(&answer.body);
    if text.starts_with("#EXTM3U") {
        let names = text.lines().filter_map(playlist_uri);
        queue.extend(names.map(|name| resolve(url, name)));
    }

    let json = match answer.header("content-type") {
        kind if kind.contains("json") => &*text,
        // The page embeds the review.
        kind if kind.contains("html") => text.split_once("\"review\":").unwrap_or_default().1,
        _ => "",
    };
    let mut values = serde_json::Deserializer::from_str(json).into_iter::<Value>();
    let Some(Ok(mut value)) = values.next() else {
        return answer.body.clone();
    };

    let videos = value.get_mut("videos").and_then(Value::as_array_mut);
    for video in videos.into_iter().flatten() {
        let fields = video.as_object_mut().unwrap();
        fields.retain(|name, _| name != "renew_at" && !EXCEPTIONS.contains(&name.as_str()));
    }
    queue_urls(&mut value, queue);
    Bytes::from(value.to_string())
}

fn playlist_uri(line: &str) -> Option<&str> {
    if line.starts_with('#') || line.is_empty() {
        line.split_once("URI=\"")?.1.split('"').next()
    } else {
        Some(line)
    }
}

/// Queues the URLs in `value`, and removes their grants from it.
fn queue_urls(value: &mut Value, queue: &mut Vec<String>) {
    match value {
        Value::String(url) if url.starts_with('/') => {
            queue.push(url.clone());
            *url = without_grant(url);
        }
        Value::Array(items) => {
            for item in items {
                queue_urls(item, queue);
            }
        }
        Value::Object(fields) => {
            for field in fields.values_mut() {
                queue_urls(field, queue);
            }
        }
        _ => {}
    }
}

fn resolve(base: &str, reference: &str) -> String {
    const ORIGIN: &str = "http://localhost";

    let base = reqwest::Url::parse(&format!("{ORIGIN}{base}")).unwrap();
    let url = base.join(reference).unwrap();
    url.as_str().trim_start_matches(ORIGIN).to_owned()
}

fn without_grant(url: &str) -> String {
    url.strip_prefix("/hls/s/")
        .and_then(|rest| rest.split_once('/'))
        .map_or_else(|| url.to_owned(), |(_, name)| format!("/hls/{name}"))
}
