//! Checks of sites, originals and pool tokens that `reelmesh status` and `reelmesh doctor` share.

use std::collections::BTreeMap;

use api_types::Page;
use api_types::cluster::node::Node;
use api_types::cluster::pool::Pool;
use api_types::cluster::site::Connection;
use protocol::cluster::alert::Alert;
use protocol::safety::SafetySummary;
use protocol::time::Timestamp;

use super::pools;
use crate::client::Client;
use crate::{Error, Kind, table};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Severity {
    /// Nothing is wrong now.
    Advice,
    Warning,
    Failure,
}

/// A result of a check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    /// Name of the check.
    pub check: &'static str,
    pub severity: Severity,
    /// What was found, as a clause.
    pub text: String,
    /// What to do, as a clause.
    pub hint: String,
}

impl Finding {
    fn new(check: &'static str, severity: Severity, text: String, hint: &str) -> Self {
        let hint = hint.to_owned();
        Self {
            check,
            severity,
            text,
            hint,
        }
    }

    /// The text and the hint as two sentences.
    pub(crate) fn sentences(&self) -> String {
        let sentence = |clause: &String| -> String {
            let mut chars = clause.chars();
            let first = chars.next().into_iter().flat_map(char::to_uppercase);
            first.chain(chars).chain(['.']).collect()
        };
        [&self.text, &self.hint].map(sentence).join(" ")
    }
}

/// Runs all checks. `nodes` is the list from the same `client`.
pub async fn all(client: &Client, nodes: &[Node]) -> Result<Vec<Finding>, Error> {
    let mut alerts = server_alerts(client).await?;
    // `doctor` has its own step for each node.
    if let Some(alerts) = &mut alerts {
        alerts.retain(|alert| alert.name != "ReelmeshNodeDown");
    }
    with_alerts(client, nodes, alerts.as_deref()).await
}

/// The server's alerts; `None` if the account is no administrator's.
pub(super) async fn server_alerts(client: &Client) -> Result<Option<Vec<Alert>>, Error> {
    match client.fetch::<Page<Alert>>("/alerts", &[]).await {
        Err(error) if error.kind() == Kind::Refused => Ok(None),
        page => page.map(|page| Some(page.items)),
    }
}

/// Like [`all`]. Without the server's `alerts`, it checks originals and disks itself.
pub(super) async fn with_alerts(
    client: &Client,
    nodes: &[Node],
    alerts: Option<&[Alert]>,
) -> Result<Vec<Finding>, Error> {
    let mut findings = unreachable_sites(nodes);
    let summary: SafetySummary = client.fetch("/originals", &[]).await?;
    let mut held = 0;
    if let Some(alerts) = alerts {
        findings.extend(alerts.iter().filter_map(|alert| of_alert(alert, nodes)));
    } else {
        findings.extend(originals(summary));
        findings.extend(nodes.iter().filter_map(low_disk));
        let trash = client.trashed().await?;
        held = trash
            .iter()
            .filter(|video| video.held_because.is_some())
            .count();
    }
    findings.extend(too_few_nodes(summary));
    findings.extend(pool_tokens(&pools::all(client).await?));
    let connection: Connection = client.fetch("/connection", &[]).await?;
    findings.extend(uploads(connection.waiting_to_sync, held as u64));
    findings.extend(voter_layout(nodes));
    Ok(findings)
}

/// Returns `None` if `/readyz` already reports the problem. Alerts are warnings, so that another
/// node's problem doesn't fail `doctor`, apart from those about this node's own folders and tasks.
fn of_alert(alert: &Alert, nodes: &[Node]) -> Option<Finding> {
    let is_own = nodes
        .iter()
        .any(|node| node.name == alert.subject && node.watches.is_some());
    let mut severity = Severity::Warning;
    let check = match alert.name.strip_prefix("Reelmesh").unwrap_or_default() {
        "NoLeader" => return None,
        "NotReady" | "Disconnected" | "OriginDown" | "OriginalDamaged" | "CertificateExpires"
        | "BackupFailed" | "NoEncoder" | "ClockWrong"
            if is_own =>
        {
            return None;
        }
        name if name.starts_with("Originals") => "originals",
        name if name.starts_with("Uploads") => "uploads",
        "StorageShared" | "DataFolderUnusable" | "TaskFailing" if is_own => {
            severity = Severity::Failure;
            "alerts"
        }
        name if name.starts_with("Disk") => "disk",
        _ => "alerts",
    };
    let text = alert.summary.trim_end_matches('.').to_owned();
    let hint = alert.advice.trim_end_matches('.');
    Some(Finding::new(check, severity, text, hint))
}

/// Describes the last scheduled backup of the node that responded, as a clause. `/readyz` reports
/// failed backups.
pub fn last_backup(nodes: &[Node], now: Timestamp) -> Option<String> {
    let (node, at) = nodes
        .iter()
        .find_map(|node| Some((node, node.last_backup_at?)))?;
    let age = match now.since(at).as_millis() / 60_000 {
        minutes @ ..120 => table::count(minutes, "minute"),
        minutes @ 120..2880 => table::count(minutes / 60, "hour"),
        minutes => table::count(minutes / 1440, "day"),
    };
    Some(format!("{} backed up the catalogue {age} ago", node.name))
}

/// Whether no voter or learner at `site` responds, so that its link may be down.
pub fn is_site_unreachable(nodes: &[Node], site: &str) -> bool {
    let members = || {
        nodes
            .iter()
            .filter(|node| node.site == site && node.role != "worker")
    };
    // Only the node that responds reports its watch folders.
    let is_local = nodes
        .iter()
        .any(|node| node.site == site && node.watches.is_some());
    !is_local && members().next().is_some() && members().all(|node| node.state != "up")
}

/// The voters and learners of each site.
fn by_site(nodes: &[Node]) -> BTreeMap<&str, Vec<&Node>> {
    let mut sites = BTreeMap::<&str, Vec<&Node>>::new();
    for node in nodes.iter().filter(|node| node.role != "worker") {
        sites.entry(&node.site).or_default().push(node);
    }
    sites
}

fn unreachable_sites(nodes: &[Node]) -> Vec<Finding> {
    let sites = by_site(nodes).into_iter();
    let sites = sites.filter(|(site, _)| is_site_unreachable(nodes, site));
    let finding = |(site, members): (&str, Vec<&Node>)| {
        let seen_at = members.iter().filter_map(|node| node.seen_at).max();
        // A node that has just started has no reports yet.
        let (severity, since) = match seen_at {
            Some(at) => (Severity::Failure, format!(" since {}", table::time(at))),
            None => (Severity::Warning, String::new()),
        };
        let text = format!(
            "no connection to site {site}{since}; the link may be down, and that site may still be working"
        );
        let hint = "check the link; don't run `reelmesh cluster recover` or `reelmesh nodes rm` while that site's machines may still be running, because that would split the cluster or discard their uploads";
        Finding::new("sites", severity, text, hint)
    };
    sites.map(finding).collect()
}

fn originals(summary: SafetySummary) -> Vec<Finding> {
    let states = [
        (
            summary.lost,
            Severity::Failure,
            "lost",
            "with no copy on any node",
        ),
        (
            summary.unreachable,
            Severity::Warning,
            "unreachable",
            "only on nodes or in archives that don't respond",
        ),
        (
            summary.at_risk,
            Severity::Warning,
            "at-risk",
            "at risk, without all required copies",
        ),
    ];
    let states = states.into_iter().filter(|(count, ..)| *count > 0);
    let findings = states.map(|(count, severity, state, meaning)| {
        let text = format!("{} {meaning}", table::count(count, "original"));
        let hint = format!("list them with `reelmesh ls --original {state}`");
        Finding::new("originals", severity, text, &hint)
    });
    findings.collect()
}

/// A cluster that has always been this small may be meant to be, so that is only advice.
fn too_few_nodes(summary: SafetySummary) -> Option<Finding> {
    let shortfall = summary.shortfall?;
    let severity = if summary.has_shrunk {
        Severity::Warning
    } else {
        Severity::Advice
    };
    let text = format!("originals have {}", shortfall.with_reason());
    let hint = format!(
        "add a voter or learner, or accept this with `copies = {}` in the [cluster] section of cluster.toml and in any project that sets more",
        shortfall.copies
    );
    Some(Finding::new("originals", severity, text, &hint))
}

/// The pool tokens with which new workers can't reach the cluster.
pub(crate) fn pool_tokens(pools: &[Pool]) -> Vec<Finding> {
    let mut findings = Vec::new();
    for Pool { name, tokens, .. } in pools {
        findings.extend(tokens.iter().filter_map(|token| {
            let (id, problem) = (&token.id, token.problem.as_ref()?);
            let text = format!("token {id} of pool {name} is outdated: {problem}");
            let hint = format!(
                "replace it with `reelmesh tokens create --pool {name}` and `reelmesh tokens rm {id}`, or start its workers with `--address`"
            );
            Some(Finding::new("pools", Severity::Warning, text, &hint))
        }));
    }
    findings
}

fn uploads(waiting: u64, held: u64) -> Vec<Finding> {
    let states = [
        (
            waiting,
            "waiting to sync",
            "keep the data folders at this site; they sync automatically when the connection is back",
        ),
        (
            held,
            "held in the trash for a project manager to restore or delete",
            "list them with `reelmesh trash ls`",
        ),
    ];
    let states = states.into_iter().filter(|(count, ..)| *count > 0);
    let findings = states.map(|(count, meaning, hint)| {
        let text = format!("{} {meaning}", table::count(count, "upload"));
        Finding::new("uploads", Severity::Warning, text, hint)
    });
    findings.collect()
}

/// A warning if `node` has less than twice its reserve free. Reports of offline nodes are outdated.
fn low_disk(node: &Node) -> Option<Finding> {
    let (free_bytes, reserve_bytes) = node.disk_free_bytes.zip(node.disk_reserve_bytes)?;
    let room_bytes = free_bytes.saturating_sub(reserve_bytes);
    // A node's capacity can be smaller than its reserve.
    let size_bytes = node
        .disk_total_bytes
        .unwrap_or(u64::MAX)
        .saturating_sub(reserve_bytes);
    let is_low = room_bytes < reserve_bytes && room_bytes <= size_bytes / 2;
    (is_low && node.state == "up" && node.pool.is_none()).then(|| {
        let text = format!(
            "node {} has only {} of disk space left, and refuses larger uploads",
            node.name,
            table::bytes(room_bytes)
        );
        let hint = "add disk space, or delete videos permanently with `reelmesh trash rm`";
        Finding::new("disk", Severity::Warning, text, hint)
    })
}

/// Advice for each site without whose voters the other sites have no majority.
fn voter_layout(nodes: &[Node]) -> Vec<Finding> {
    let sites = by_site(nodes);
    if sites.len() < 2 {
        return Vec::new();
    }
    let voters = |members: &[&Node]| members.iter().filter(|node| node.role == "voter").count();
    let all: usize = sites.values().map(|members| voters(members)).sum();
    let findings = sites.iter().filter_map(|(site, members)| {
        let own = voters(members);
        (own > 0 && all - own <= all / 2).then(|| {
            let text = format!(
                "if site {site} fails, the other sites can't save changes, because it has {own} of {}",
                table::count(all as u64, "voter")
            );
            let hint = "to survive the failure of any site, spread the voters over three or more sites, with fewer than half at each";
            Finding::new("sites", Severity::Advice, text, hint)
        })
    });
    findings.collect()
}

#[cfg(test)]
mod tests {
    use protocol::safety::CopyShortfall;
    use serde_json::json;

    use super::*;

    /// Builds nodes from `SITE ROLE STATE`. The first one is the node that responds.
    fn nodes(lines: &[&str]) -> Vec<Node> {
        let node = |(index, line): (usize, &&str)| {
            let words: Vec<&str> = line.split(' ').collect();
            crate::cluster::nodes::sample(&json!({
                "site": words[0], "role": words[1], "state": words[2],
                "seen_at": "2030-03-04T14:02:00Z", "watches": (index == 0).then(|| json!([])),
            }))
        };
        lines.iter().enumerate().map(node).collect()
    }

    #[test]
    fn an_expiring_certificate_or_a_full_disk_of_any_node_is_a_warning() {
        let mut nodes = nodes(&["lyon voter up", "lyon voter up"]);
        (nodes[0].name, nodes[1].name) = ("own".to_owned(), "other".to_owned());
        let severity = |name: &str, subject: &str| {
            let alert = Alert {
                name: name.to_owned(),
                subject: subject.to_owned(),
                ..Alert::default()
            };
            of_alert(&alert, &nodes).map(|finding| finding.severity)
        };
        let warning = Some(Severity::Warning);
        assert_eq!(severity("ReelmeshDiskFull", "own"), warning);
        assert_eq!(severity("ReelmeshCertificateExpires", "other"), warning);
        // `/readyz` has this one.
        assert_eq!(severity("ReelmeshCertificateExpires", "own"), None);
    }

    #[test]
    fn a_site_is_unreachable_if_none_of_its_voters_and_learners_responds() {
        let cut = nodes(&["lyon voter up", "berlin voter away", "berlin learner away"]);
        let found = unreachable_sites(&cut);
        assert_eq!((found.len(), found[0].severity), (1, Severity::Failure));
        let text = found[0].sentences();
        let since = table::time(cut[1].seen_at.unwrap());
        assert!(
            text.starts_with(&format!("No connection to site berlin since {since}; the link may be down, and that site may still be working. Check the link; don't run `reelmesh cluster recover` or `reelmesh nodes rm`")),
            "{text}"
        );
        for fine in [
            &["lyon voter up", "berlin voter away", "berlin learner up"],
            &["lyon voter up", "lyon voter away", "home worker away"],
            &["lyon worker up", "lyon voter away", "berlin voter up"],
        ] {
            assert_eq!(unreachable_sites(&nodes(fine)), [], "{fine:?}");
        }
    }

    #[test]
    fn the_last_backup_is_shown_with_its_age() {
        let mut nodes = nodes(&["lyon voter up"]);
        let now = Timestamp::from_millis(26 * 3_600_000);
        assert_eq!(last_backup(&nodes, now), None);
        "lyon-1".clone_into(&mut nodes[0].name);
        nodes[0].last_backup_at = Some(Timestamp::default());
        let text = last_backup(&nodes, now).unwrap();
        assert_eq!(text, "lyon-1 backed up the catalogue 26 hours ago");
    }

    #[test]
    fn an_online_node_with_less_than_twice_its_reserve_is_low_on_disk_space() {
        let is_low = |line: &str, free_bytes| {
            let mut node = nodes(&[line]).remove(0);
            (node.disk_free_bytes, node.disk_reserve_bytes) = (Some(free_bytes), Some(100));
            low_disk(&node).is_some()
        };
        assert!(is_low("lyon learner up", 199));
        assert!(!is_low("lyon learner up", 200));
        assert!(!is_low("lyon learner away", 0));
    }

    #[test]
    fn advice_names_each_site_that_the_majority_depends_on() {
        let critical = |lines: &[&str]| -> Vec<String> {
            let findings = voter_layout(&nodes(lines)).into_iter();
            findings.map(|it| it.text[8..9].to_owned()).collect()
        };
        let (a, b, c) = ("a voter up", "b voter up", "c voter up");
        assert!(critical(&[a, a, a, "b worker up"]).is_empty());
        assert_eq!(critical(&[a, a, b]), ["a"]);
        assert_eq!(critical(&[a, "b learner up"]), ["a"]);
        assert_eq!(critical(&[a, a, b, b]), ["a", "b"]);
        assert!(critical(&[a, b, c]).is_empty());
        assert!(critical(&[a, a, b, b, c]).is_empty());
    }

    #[test]
    fn a_shrunken_cluster_and_an_outdated_pool_token_are_warnings() {
        let mut summary = SafetySummary::default();
        assert_eq!(too_few_nodes(summary), None);
        summary.shortfall = Some(CopyShortfall {
            copies: 1,
            configured_copies: 2,
        });
        assert_eq!(too_few_nodes(summary).unwrap().severity, Severity::Advice);
        summary.has_shrunk = true;
        let found = too_few_nodes(summary).unwrap();
        assert_eq!(found.severity, Severity::Warning);
        assert!(found.text.contains("only 1 copy"));

        let mut pool = pools::sample("night", &["1a", "2b"]);
        pool.tokens[1].problem = Some("why".to_owned());
        let texts: Vec<_> = pool_tokens(&[pool]).into_iter().map(|it| it.text).collect();
        assert_eq!(texts, ["token 2b of pool night is outdated: why"]);
    }

    #[test]
    fn unsafe_originals_and_pending_uploads_come_with_the_command_that_lists_them() {
        assert!(originals(SafetySummary::default()).is_empty() && uploads(0, 0).is_empty());
        let summary = SafetySummary {
            at_risk: 2,
            lost: 1,
            ..SafetySummary::default()
        };
        let found = [originals(summary), uploads(0, 3)].concat();
        assert_eq!(
            found.iter().map(Finding::sentences).collect::<Vec<_>>(),
            [
                "1 original with no copy on any node. List them with `reelmesh ls --original lost`.",
                "2 originals at risk, without all required copies. List them with `reelmesh ls --original at-risk`.",
                "3 uploads held in the trash for a project manager to restore or delete. List them with `reelmesh trash ls`.",
            ]
        );
        assert_eq!(found[0].severity, Severity::Failure);
    }
}
