//! Serves `/metrics`, adding the pools and workers, which Prometheus doesn't scrape.

use std::hash::{BuildHasher as _, RandomState};
use std::sync::LazyLock;

use axum::extract::{Extension, State};
use axum::response::Response;
use node_telemetry::metrics;

use super::{health, node, pool};
use crate::access::authenticate::Anonymous;
use crate::state::Api;

/// The labels whose values are names that the studio chose.
const NAME_LABELS: [&str; 4] = ["archive", "pool", "subject", "worker"];

pub(crate) async fn prometheus(
    State(api): State<Api>,
    anonymous: Option<Extension<Anonymous>>,
) -> Response {
    // A partial catalogue doesn't have the other workers or the queue.
    if !api.catalog.has_no_replica() {
        metrics::farm(&pool::all(&api), &node::all(&api));
        let reports = api.live.vitals.borrow().clone();
        let usage = api.catalog.read(|catalog| catalog.usage(&reports));
        metrics::storage(&usage, api.catalog.node());
    }
    health::prometheus(&api, anonymous.is_some())
}

/// Replaces each name with a pseudonym that lasts until the node restarts. The series stay, so that
/// alerting rules work without a token.
pub(super) fn without_names(text: &str) -> String {
    static KEY: LazyLock<RandomState> = LazyLock::new(RandomState::new);

    // Without its escaped quotes, the text alternates between label values and everything else.
    let text = text.replace(r"\\", "/").replace(r#"\""#, "'");
    let mut lines = Vec::new();
    for line in text.split('\n') {
        let mut parts: Vec<String> = line.split('"').map(str::to_owned).collect();
        for pair in parts.chunks_exact_mut(2) {
            let label = pair[0].trim_end_matches('=').rsplit(['{', ',']).next();
            if label.is_some_and(|label| NAME_LABELS.contains(&label)) && !pair[1].is_empty() {
                pair[1] = format!("{:016x}", KEY.hash_one(&pair[1]));
            }
        }
        lines.push(parts.join("\""));
    }
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_replaced_and_other_labels_stay() {
        let text = r#"reelmesh_alert{name="archive_down",subject="Coast \"B\" \\"} 1"#;
        let hidden = without_names(text);
        let rest = hidden.strip_prefix(r#"reelmesh_alert{name="archive_down",subject=""#);
        let pseudonym = rest.unwrap().strip_suffix("\"} 1").unwrap();
        assert!(u64::from_str_radix(pseudonym, 16).is_ok(), "{hidden}");
        assert_eq!(without_names(text), hidden);
    }
}
