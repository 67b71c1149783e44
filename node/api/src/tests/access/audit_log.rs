//! Tests of the audit log when its older entries are in archive files.

use api_types::Page;
use api_types::library::trash::AuditEntry;
use node_publish::audit_archive;

use crate::tests::*;

/// Reads all pages, as a client that tails the audit log would.
async fn follow(node: &Node, role: &str, query: &str) -> (Vec<AuditEntry>, usize) {
    let (mut entries, mut pages) = (Vec::new(), 0);
    let mut cursor = String::new();
    loop {
        let path = format!("/api/v1/trail?{query}{cursor}");
        let page: Page<AuditEntry> = node.by(role, "GET", &path, "").await.json();
        entries.extend(page.items);
        pages += 1;
        match page.next_cursor {
            Some(next) => cursor = format!("&cursor={next}"),
            None => return (entries, pages),
        }
    }
}

/// Regression: a filtered query skipped all entries between the fifth archive file and the
/// catalogue.
#[tokio::test]
async fn no_entry_is_skipped_however_many_files_there_are() {
    let (node, video) = Node::studio().await;
    for number in 0..12 {
        let group = format!(r#"{{"name":"group {number}"}}"#);
        let made = node.by("admin", "POST", "/api/v1/groups", &group).await;
        assert_eq!(made.status, StatusCode::CREATED);
        if [7, 11].contains(&number) {
            let rename = format!(r#"{{"filename":"{number}.mov"}}"#);
            let path = format!("/api/v1/videos/{video}");
            let renamed = node.by("editor", "PATCH", &path, &rename).await;
            assert_eq!(renamed.status, StatusCode::OK);
        }
    }
    let origin = node.api.edge.origin();
    audit_archive::tidy(&node.catalog, &origin, None, None, (1, 1))
        .await
        .unwrap();
    assert_eq!(node.catalog.read(Catalog::audit_log_len), 1);
    let newest = node.catalog.read(|catalog| {
        let newest = catalog.audit_entries_after(0).next().unwrap();
        newest.number
    });
    let all: Vec<u64> = (1..=newest).collect();
    let numbers =
        |entries: &[AuditEntry]| -> Vec<u64> { entries.iter().map(|entry| entry.number).collect() };
    for limit in [2, 200] {
        let (entries, _) = follow(&node, "admin", &format!("after=0&limit={limit}")).await;
        assert_eq!(numbers(&entries), all);
        let (mut entries, _) = follow(&node, "admin", &format!("limit={limit}")).await;
        entries.reverse();
        assert_eq!(numbers(&entries), all);
    }
    for query in ["after=0", "limit=50"] {
        let (entries, pages) = follow(&node, "manager", query).await;
        assert_eq!(entries.len(), 2, "{query}");
        assert!(pages > 1, "one request reads a few files only");

        let (entries, pages) = follow(&node, "editor", query).await;
        assert_eq!((entries.len(), pages), (0, 1), "{query}");
    }
}
