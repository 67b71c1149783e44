//! `reelmesh rules`: manages rules that create edit proxies automatically.

use std::collections::BTreeMap;

use api_types::Page;
use api_types::editing::proxy_rule::{NewProxyRule, ProxyRule, ProxyRuleChange, ProxyRuleEstimate};
use clap::Subcommand;
use reqwest::Method;

use super::impact;
use crate::access::projects::find_project;
use crate::client::Client;
use crate::client::matching::{Accept, resolve};
use crate::output::print;
use crate::render::jobs::{PriorityArg, priority_name};
use crate::{Error, Kind, Shared, examples, prompt, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Rules>,
}

#[derive(Debug, Subcommand)]
enum Rules {
    /// List proxy rules and their progress.
    #[command(after_help = examples!("rules ls"))]
    Ls,
    /// Show the details of a rule.
    #[command(after_help = examples!("rules show Dailies"))]
    Show {
        /// Name or ID of the rule.
        rule: String,
    },
    /// Create a rule that renders a proxy for every new video that matches.
    ///
    /// Names in conditions are case-insensitive, and `*` matches any text.
    #[command(after_help = examples!("rules create Dailies --camera \"ARRI*\" --preset prores-proxy", "rules create Everything --project Documentary --existing"))]
    Create {
        /// Rule name.
        name: String,
        #[command(flatten)]
        which: RuleFilter,
        /// Only videos in this project. By default, the rule applies to all projects; only
        /// administrators can create such a rule.
        #[arg(long, value_name = "NAME")]
        project: Option<String>,
        /// Preset from `reelmesh proxies presets` [default: the project's preset, or prores-proxy].
        #[arg(long, value_name = "NAME")]
        preset: Option<String>,
        /// Also apply the rule to existing videos.
        #[arg(long = "existing")]
        past: bool,
        /// Do not ask for confirmation before rendering proxies for existing videos.
        #[arg(long, requires = "past")]
        yes: bool,
        /// Priority of the proxy jobs, relative to the jobs that render videos for playback.
        #[arg(long, value_name = "PRIORITY", default_value = "low")]
        priority: PriorityArg,
    },
    /// Change a rule. Any conditions that you specify replace all existing ones.
    #[command(after_help = examples!("rules set Dailies --preset dnxhr-lb"))]
    Set {
        /// Name or ID of the rule.
        rule: String,
        #[command(flatten)]
        which: RuleFilter,
        /// New name.
        #[arg(long, value_name = "NAME")]
        name: Option<String>,
        /// New preset. All proxies that the rule has created are re-rendered.
        #[arg(long, value_name = "NAME")]
        preset: Option<String>,
        /// New priority. Also applies to proxies that are already queued.
        #[arg(long, value_name = "PRIORITY")]
        priority: Option<PriorityArg>,
        #[command(flatten)]
        impact: impact::Args,
    },
    /// Enable a rule. This also applies it to videos added while it was disabled.
    #[command(after_help = examples!("rules enable Dailies"))]
    Enable {
        /// Name or ID of the rule.
        rule: String,
    },
    /// Disable a rule.
    #[command(after_help = examples!("rules disable Dailies"))]
    Disable {
        /// Name or ID of the rule.
        rule: String,
    },
    /// Delete a rule. Existing proxies are kept.
    #[command(after_help = examples!("rules rm Dailies"))]
    Rm {
        /// Name or ID of the rule.
        rule: String,
    },
}

/// The filters of a rule. Names are case-insensitive, and `*` matches any text.
#[derive(Debug, Default, clap::Args)]
pub(crate) struct RuleFilter {
    /// Only videos from this camera, by make and model, such as "ARRI*".
    #[arg(long, value_name = "NAME")]
    camera: Option<String>,
    /// Only videos from this card, such as "A*". For an uploaded folder, use the folder's name.
    #[arg(long, value_name = "NAME")]
    card: Option<String>,
    /// Only videos whose originals are under this folder on external storage, such as "san/Day 4"
    /// or "*/A001".
    #[arg(long, value_name = "PATH")]
    folder: Option<String>,
    /// Only videos from this reel.
    #[arg(long, value_name = "NAME")]
    reel: Option<String>,
    /// Only videos in this bin or its sub-bins.
    #[arg(long, value_name = "NAME")]
    bin: Option<String>,
    /// Only videos with this tag. Repeat the option for several tags.
    #[arg(long, value_name = "TAG")]
    tag: Vec<String>,
    /// Only videos recorded on this date, such as 2026-12-20.
    #[arg(long = "recorded", value_name = "DATE")]
    shot: Option<String>,
    /// Only videos with this frame rate, such as 25 or 29.97.
    #[arg(long, value_name = "FPS")]
    rate: Option<String>,
    /// Only HDR videos, or only SDR videos with `--hdr=false`.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    hdr: Option<bool>,
    /// Only videos with this bit depth, such as 10.
    #[arg(long, value_name = "N")]
    bits: Option<u8>,
    /// Only videos that match these search terms.
    #[arg(long, value_name = "TEXT")]
    search: Option<String>,
}

impl RuleFilter {
    fn filter(self) -> BTreeMap<String, String> {
        let tags = Some(self.tag.join(",")).filter(|tags| !tags.is_empty());
        let all = [
            ("bin", self.bin),
            ("bits", self.bits.map(|bits| bits.to_string())),
            ("camera", self.camera),
            ("card", self.card),
            ("folder", self.folder),
            ("hdr", self.hdr.map(|hdr| hdr.to_string())),
            ("q", self.search),
            ("rate", self.rate),
            ("reel", self.reel),
            ("shot", self.shot),
            ("tags", tags),
        ];
        all.into_iter()
            .filter_map(|(name, value)| Some((name.to_owned(), value?)))
            .collect()
    }
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let turned = |is_on| ProxyRuleChange {
        is_on: Some(is_on),
        ..ProxyRuleChange::default()
    };
    match args.action.unwrap_or(Rules::Ls) {
        Rules::Ls => list(shared, &client).await,
        Rules::Show { rule } => show(shared, &client, &rule).await,
        Rules::Create {
            name,
            which,
            project,
            preset,
            past,
            yes,
            priority,
        } => {
            let project = match project {
                Some(name) => Some(find_project(&client, &name).await?.id),
                None => None,
            };
            let new = NewProxyRule {
                name,
                project,
                filter: which.filter(),
                preset,
                past,
                priority: priority.into(),
            };
            if past && !yes {
                ask(&client, &new).await?;
            }
            let rule: ProxyRule = client.post_json("/rules", &new).await?;
            print(shared, &rule, || format!("Created rule {}", line(&rule)));
            Ok(())
        }
        Rules::Set {
            rule,
            which,
            name,
            preset,
            priority,
            impact,
        } => {
            let filter = Some(which.filter()).filter(|filter| !filter.is_empty());
            let change = ProxyRuleChange {
                name,
                filter,
                preset,
                priority: priority.map(Into::into),
                ..ProxyRuleChange::default()
            };
            set(shared, &client, &rule, change, impact).await
        }
        Rules::Enable { rule } => {
            set(
                shared,
                &client,
                &rule,
                turned(true),
                impact::Args::default(),
            )
            .await
        }
        Rules::Disable { rule } => {
            set(
                shared,
                &client,
                &rule,
                turned(false),
                impact::Args::default(),
            )
            .await
        }
        Rules::Rm { rule } => {
            let rule = find(&client, &rule).await?;
            client.delete(&format!("/rules/{}", rule.id)).await?;
            print(shared, &rule, || format!("Deleted rule {:?}.", rule.name));
            Ok(())
        }
    }
}

/// Shows an estimate of the proxies for existing videos, and asks for confirmation.
async fn ask(client: &Client, new: &NewProxyRule) -> Result<(), Error> {
    let all: ProxyRuleEstimate = client.post_json("/rules/estimate", new).await?;
    if all.proxies == 0 {
        return Ok(());
    }
    let message = format!(
        "This will create proxies for {} ({} of footage, about {})",
        table::count(all.proxies, "video"),
        length(all.duration_ms),
        table::bytes(all.size_bytes),
    );
    if !prompt::is_interactive() {
        return Err(Error::new(Kind::Usage, message).hint("add --yes to confirm"));
    }
    if prompt::confirm(&format!("{message}. Continue?")) {
        return Ok(());
    }
    Err(Error::new(
        Kind::Usage,
        "cancelled; the rule was not created",
    ))
}

/// Formats a duration as hours and minutes, or as seconds if it is at most a minute. Rounds up.
fn length(ms: u64) -> String {
    let minutes = ms.div_ceil(60_000);
    match (minutes / 60, minutes % 60) {
        (0, 0 | 1) => format!("{} s", ms.div_ceil(1000)),
        (0, minutes) => format!("{minutes} min"),
        (hours, minutes) => format!("{hours} h {minutes} min"),
    }
}

async fn set(
    shared: &Shared,
    client: &Client,
    name: &str,
    change: ProxyRuleChange,
    impact: impact::Args,
) -> Result<(), Error> {
    let path = format!("/rules/{}", find(client, name).await?.id);
    if !impact.announce(shared, client, &path, &change).await? {
        return Ok(());
    }
    let rule: ProxyRule = client.send_json(Method::PATCH, &path, &change).await?;
    print(shared, &rule, || format!("Updated rule {}", line(&rule)));
    Ok(())
}

async fn find(client: &Client, name: &str) -> Result<ProxyRule, Error> {
    let page: Page<ProxyRule> = client.fetch("/rules", &[]).await?;
    resolve(page.items, name, Accept::AnyCase)?.ok_or_else(|| {
        Error::new(Kind::NotFound, format!("there is no rule {name:?}"))
            .hint("run `reelmesh rules ls` to list rules")
    })
}

async fn list(shared: &Shared, client: &Client) -> Result<(), Error> {
    let page: Page<ProxyRule> = client.fetch("/rules", &[]).await?;
    let row = |rule: &ProxyRule| {
        [
            rule.name.clone(),
            which(rule),
            rule.preset.clone(),
            rule.videos.to_string(),
            rule.ready.to_string(),
            rule.waiting.to_string(),
            state(rule),
        ]
    };
    let head = [
        "NAME",
        "CONDITIONS",
        "PRESET",
        "VIDEOS",
        "READY",
        "QUEUED",
        "STATE",
    ];
    table::print_list(shared, &page.items, "No rules.", head, row);
    Ok(())
}

async fn show(shared: &Shared, client: &Client, name: &str) -> Result<(), Error> {
    let rule = find(client, name).await?;
    let fields = [
        ("name", rule.name.clone()),
        ("id", rule.id.to_string()),
        ("state", state(&rule)),
        ("conditions", which(&rule)),
        ("preset", rule.preset.clone()),
        ("priority", priority_name(rule.priority)),
        ("videos", rule.videos.to_string()),
        ("ready", rule.ready.to_string()),
        ("queued", rule.waiting.to_string()),
        ("created", table::time(rule.created_at)),
    ];
    table::details(shared, &rule, &fields);
    Ok(())
}

fn state(rule: &ProxyRule) -> String {
    match (&rule.problem, rule.is_on, rule.failed) {
        (Some(problem), ..) => problem.clone(),
        (None, false, _) => "disabled".to_owned(),
        (None, true, 0) => "enabled".to_owned(),
        (None, true, failed) => format!("enabled, {failed} failed"),
    }
}

/// The conditions, as they are written in `cluster.toml`.
fn which(rule: &ProxyRule) -> String {
    let filters = rule.filter.iter();
    let filters: Vec<String> = filters
        .map(|(name, value)| format!("{name}={value}"))
        .collect();
    if filters.is_empty() {
        "all videos".to_owned()
    } else {
        filters.join(" ")
    }
}

fn line(rule: &ProxyRule) -> String {
    format!(
        "{:?} (preset: {}; conditions: {}; {}).",
        rule.name,
        rule.preset,
        which(rule),
        state(rule).trim_end_matches('.')
    )
}
