//! Tests that a link to one subclip gives nothing else, on every route that guests have.

use serde_json::Value;

use super::snapshot::{COOKIE, send, urls_of};
use super::studio::Studio;
use crate::route::RouteAccess;
use crate::routes;
use crate::tests::*;

const NARROW_LINK: &str = r#"POST /shares {
    "title":"Quote","items":[{"clip":"$clip"}],
    "download":["original","proxy","subclip"],"download_mp4":true
}"#;

const OTHER_COOKIE: &str = "reelmesh_guest=ffffffffffffffffffffffffffffffff.";

const COMMENT: &str = r#"{"in_frame":1,"text":"Rival's text","name":"Rival","strokes":[{"shape":"pen","points":[[1,1]]}]}"#;
const REPLY: &str = r#"{"text":"Rival's reply","name":"Rival"}"#;
const APPROVAL: &str = r#"{"decision":"approved","name":"Rival"}"#;

/// A valid body for each route that needs one.
#[rustfmt::skip]
const BODIES: &[(&str, &str)] = &[
    ("POST /r/{link}/passphrase", r#"{"passphrase":"open sesame"}"#),
    ("POST /r/{link}/videos/{video}/notes", COMMENT),
    ("PATCH /r/{link}/notes/{note}", r#"{"text":"Other"}"#),
    ("POST /r/{link}/notes/{note}/comments", REPLY),
    ("PATCH /r/{link}/comments/{comment}", r#"{"text":"Other"}"#),
    ("POST /r/{link}/notes/{note}/strokes", r#"{"shape":"pen","points":[[1,1]]}"#),
    ("PUT /r/{link}/videos/{video}/verdict", APPROVAL),
    ("PUT /r/{link}/videos/{video}/progress", r#"{"permille":5}"#),
    ("PUT /r/{link}/leading", r#"{"video":"$video"}"#),
];

#[tokio::test]
async fn a_link_to_a_subclip_gives_nothing_else_on_any_route() {
    let mut studio = Box::pin(Studio::new()).await;
    leave_feedback(&mut studio).await;
    studio.share(NARROW_LINK).await;
    let secrets = ["$video", "$source", "$note", "Rival", "/hls/"].map(|it| studio.expand(it));

    for route in routes::all() {
        if route.permission != RouteAccess::ReviewLink {
            continue;
        }
        let name = format!("{} {}", route.method, route.path);
        let body = BODIES.iter().find(|(known, _)| *known == name);
        let body = body.map_or("", |(_, body)| *body);
        let is_bodiless = [Method::GET, Method::DELETE].contains(&route.method);
        assert!(is_bodiless || !body.is_empty(), "add a body for {name}");

        // Every parameter but the link names something that the link doesn't give.
        let asks_for_more = route.path.matches('{').count() > 1 || body.contains('$');
        let body = studio.expand(body);
        for url in urls_of(&studio, &route.path) {
            let answer = send(&studio.node, OTHER_COOKIE, &route.method, &url, &body).await;

            let text = String::from_utf8_lossy(&answer.body);
            assert!(!asks_for_more || answer.status == 404, "{name}: {url}");
            assert!(
                !secrets.iter().any(|it| text.contains(it)),
                "{name}: {text}"
            );
        }
    }

    // The subclip itself is shared, but approving it would approve its video.
    for (method, path, body, status) in [
        (Method::GET, "subtitles", "", 200),
        (Method::POST, "notes", COMMENT, 201),
        (Method::PUT, "verdict", APPROVAL, 403),
    ] {
        let url = studio.expand(&format!("/r/$link/videos/$clip/{path}"));
        let answer = send(&studio.node, OTHER_COOKIE, &method, &url, body).await;
        assert_eq!(answer.status, status, "{path}");
    }
}

/// Leaves each kind of feedback on the subclip's frames, as a guest of the studio's own link.
async fn leave_feedback(studio: &mut Studio) {
    for (method, path, body, ids) in [
        (
            Method::POST,
            "videos/$video/notes",
            COMMENT,
            &[("$note", "/id"), ("$stroke", "/strokes/0/id")][..],
        ),
        (
            Method::POST,
            "notes/$note/comments",
            REPLY,
            &[("$reply", "/comments/0/id")][..],
        ),
        (Method::PUT, "videos/$video/verdict", APPROVAL, &[][..]),
    ] {
        let url = studio.expand(&format!("/r/$link/{path}"));
        let answer: Value = send(&studio.node, COOKIE, &method, &url, body).await.json();
        for &(name, pointer) in ids {
            let id = answer.pointer(pointer).and_then(Value::as_str).unwrap();
            studio.variables.insert(name, id.to_owned());
        }
    }
}
