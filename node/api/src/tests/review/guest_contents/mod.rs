//! Tests that an editor who can't share changes nothing that a review link's guest can fetch.
//!
//! `snapshot` requests every guest route, and lists the exceptions. `changes` has a request for each
//! route with which an editor can change something, or the reason why it has none.

mod changes;
mod narrow_link;
mod snapshot;
mod studio;

use catalog::access::users::Permission;

use crate::route::{Declaration, Idempotency, RouteAccess};
use crate::routes;
use crate::tests::*;
use changes::{ALLOWED, NOT_SENT, REFUSED, RERENDERS};
use snapshot::Snapshot;
use studio::Studio;

#[tokio::test]
async fn an_editor_who_cannot_share_changes_nothing_that_guests_fetch() {
    let mut studio = Box::pin(Studio::new()).await;
    let mut before = Box::pin(Snapshot::take(&studio)).await;
    let mut failures = Vec::new();

    for request in ALLOWED.iter().chain(REFUSED) {
        let old = studio.node.catalog.read(Catalog::clone);
        let answer = studio.send("editor", request).await;

        // The status also reveals invalid requests, and changes that guests get only after a render.
        let body = String::from_utf8_lossy(&answer.body);
        let is_expected = if REFUSED.contains(request) {
            answer.status == StatusCode::FORBIDDEN && body.contains("review link")
        } else {
            answer.status.is_success()
        };
        if !is_expected {
            failures.push(format!("{request} returned {}: {body:.300}", answer.status));
        }

        if answer.status.is_success() || studio.node.catalog.read(|new| *new != old) {
            let after = Box::pin(Snapshot::take(&studio)).await;
            let changed = before.differences(&after);
            if !changed.is_empty() {
                failures.push(format!("{request} changed {changed:#?}"));
            }
            before = after;
        }
    }

    assert!(failures.is_empty(), "{}", failures.join("\n"));

    for request in RERENDERS {
        let answer = studio.send("editor", request).await;
        assert_eq!(answer.status, 403, "{request}: {:?}", answer.body);
    }
}

#[tokio::test]
async fn guests_fetch_a_deleted_subtitle_only_after_a_manager_restores_it() {
    let mut studio = Box::pin(Studio::new()).await;
    let deleted = Box::pin(Snapshot::take(&studio)).await;
    for text in ["embedded", "text-0/"] {
        let urls = deleted.urls_with(text);
        assert!(urls.is_empty(), "{text} is in {urls:#?}");
    }

    studio.must(changes::RESTORE_SUBTITLE).await;

    // This also shows that a snapshot reaches each kind of subtitle.
    let restored = Box::pin(Snapshot::take(&studio)).await;
    for (text, part) in [
        ("embedded", "/subtitles"),
        ("embedded", "/text-0/"),
        ("imported", "/hls/"),
        ("quoted", "/stream/"),
    ] {
        let urls = restored.urls_with(text);
        assert!(
            urls.iter().any(|url| url.contains(part)),
            "{text}: {urls:#?}"
        );
    }
}

#[test]
fn every_route_with_which_editors_change_something_is_sent_or_classified() {
    let classified = NOT_SENT.iter().flat_map(|(_reason, requests)| *requests);
    let known: Vec<&str> = classified
        .chain(ALLOWED)
        .chain(REFUSED)
        .chain(&RERENDERS)
        .copied()
        .collect();

    let missing: Vec<String> = routes::all()
        .iter()
        .filter(|route| is_change_by_editors(route))
        .filter(|route| !known.iter().any(|request| is_for(request, route)))
        .map(|route| format!("{} {}", route.method, route.path))
        .collect();

    assert!(missing.is_empty(), "add to changes.rs: {missing:#?}");
}

/// Routes that need only an account change only that account.
fn is_change_by_editors(route: &Declaration) -> bool {
    route.idempotency != Idempotency::Safe
        && !route.permission.is_public()
        && !matches!(
            route.permission,
            RouteAccess::Account
                | RouteAccess::Admin
                | RouteAccess::Machine
                | RouteAccess::On(_, Permission::Share | Permission::Manage)
        )
}

fn is_for(request: &str, route: &Declaration) -> bool {
    let mut words = request.split([' ', '?']);
    let method = words.next().unwrap();
    let path = format!("/api/v1{}", words.next().unwrap());

    method == route.method.as_str()
        && path.split('/').count() == route.path.split('/').count()
        && path
            .split('/')
            .zip(route.path.split('/'))
            .all(|(given, declared)| given == declared || declared.starts_with('{'))
}
