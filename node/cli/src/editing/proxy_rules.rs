//! `reelmesh rules`: manages rules that create edit proxies automatically.

use std::collections::BTreeMap;
use std::io::IsTerminal as _;

use clap::Subcommand;
use protocol::http::Page;
use protocol::http::editing::proxy_rule::{
    NewProxyRule, ProxyRule, ProxyRuleChange, ProxyRuleEstimate,
};
use protocol::name::fold_for_search;
use reqwest::Method;

use crate::access::projects::find_project;
use crate::access::users::print;
use crate::client::Client;
use crate::render::jobs::PriorityArg;
use crate::{Error, Kind, Shared, table};

#[derive(Debug, Subcommand)]
pub(crate) enum Rules {
    /// List rules and their progress.
    Ls,
    /// Add a rule that creates an edit proxy of every matching video from now on.
    Add {
        name: String,
        #[command(flatten)]
        which: RuleFilter,
        /// Only videos in this project. Without it, the rule applies to all projects, which
        /// requires an administrator.
        #[arg(long, value_name = "NAME")]
        project: Option<String>,
        /// Preset to render with; `reelmesh proxy presets` lists them. Defaults to the project's
        /// preset, or else prores-proxy.
        #[arg(long, value_name = "NAME")]
        preset: Option<String>,
        /// Also apply the rule to existing videos.
        #[arg(long)]
        past: bool,
        /// Skip the confirmation that shows how much `--past` will render.
        #[arg(long, requires = "past")]
        yes: bool,
        /// Priority of the proxy jobs: after all other jobs (low), equal to those of videos
        /// (normal), or before them (high).
        #[arg(long, value_name = "PRIORITY", default_value = "low")]
        priority: PriorityArg,
    },
    /// Change a rule. If you give any filters, they replace all existing ones.
    Set {
        rule: String,
        #[command(flatten)]
        which: RuleFilter,
        #[arg(long, value_name = "NAME")]
        name: Option<String>,
        /// New preset. All proxies that the rule has created are rendered again.
        #[arg(long, value_name = "NAME")]
        preset: Option<String>,
        /// New priority. Also applies to edit proxies that are already queued.
        #[arg(long, value_name = "PRIORITY")]
        priority: Option<PriorityArg>,
    },
    /// Enable a rule. Also applies the rule to videos added while it was disabled.
    On { rule: String },
    /// Disable a rule.
    Off { rule: String },
    /// Delete a rule. The edit proxies that it created are kept.
    Rm { rule: String },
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
    /// Only videos that were recorded on this day, such as 2026-12-20.
    #[arg(long, value_name = "DAY")]
    shot: Option<String>,
    /// Only videos with this frame rate, such as 25 or 29.97.
    #[arg(long, value_name = "FPS")]
    rate: Option<String>,
    /// Only videos that match a search for these words.
    #[arg(long, value_name = "WORDS")]
    search: Option<String>,
}

impl RuleFilter {
    fn filter(self) -> BTreeMap<String, String> {
        let tags = Some(self.tag.join(",")).filter(|tags| !tags.is_empty());
        let all = [
            ("bin", self.bin),
            ("camera", self.camera),
            ("card", self.card),
            ("folder", self.folder),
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

pub(crate) async fn run(shared: &Shared, action: Rules) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let turned = |is_on| ProxyRuleChange {
        is_on: Some(is_on),
        ..ProxyRuleChange::default()
    };
    match action {
        Rules::Ls => list(shared, &client).await,
        Rules::Add {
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
            print(shared, &rule, || format!("added {}", line(&rule)));
            Ok(())
        }
        Rules::Set {
            rule,
            which,
            name,
            preset,
            priority,
        } => {
            let filter = Some(which.filter()).filter(|filter| !filter.is_empty());
            let change = ProxyRuleChange {
                name,
                filter,
                preset,
                priority: priority.map(Into::into),
                ..ProxyRuleChange::default()
            };
            set(shared, &client, &rule, change).await
        }
        Rules::On { rule } => set(shared, &client, &rule, turned(true)).await,
        Rules::Off { rule } => set(shared, &client, &rule, turned(false)).await,
        Rules::Rm { rule } => {
            let rule = find(&client, &rule).await?;
            client.delete(&format!("/rules/{}", rule.id)).await?;
            print(shared, &rule, || format!("deleted {:?}", rule.name));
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
    let told = format!(
        "This makes edit proxies of {} now: {} of video, about {} in all",
        table::count(all.proxies, "video"),
        length(all.duration_ms),
        table::bytes(all.size_bytes),
    );
    let failed = |error: std::io::Error| Error::new(Kind::Usage, format!("cannot ask: {error}"));
    if !std::io::stdin().is_terminal() {
        return Err(Error::new(Kind::Usage, told).hint("add --yes to begin"));
    }
    let terminal = console::Term::stderr();
    let question = format!("{told}. Begin? [y/N] ");
    terminal.write_str(&question).map_err(failed)?;
    let answer = terminal.read_line().map_err(failed)?;
    if matches!(answer.trim().to_lowercase().as_str(), "y" | "yes") {
        return Ok(());
    }
    Err(Error::new(Kind::Usage, "nothing was changed"))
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
) -> Result<(), Error> {
    let path = format!("/rules/{}", find(client, name).await?.id);
    let rule: ProxyRule = client.send_json(Method::PATCH, &path, &change).await?;
    print(shared, &rule, || line(&rule));
    Ok(())
}

async fn find(client: &Client, name: &str) -> Result<ProxyRule, Error> {
    let page: Page<ProxyRule> = client.fetch("/rules", &[]).await?;
    let is_wanted = |one: &ProxyRule| {
        fold_for_search(&one.name) == fold_for_search(name) || one.id.to_string() == name
    };
    page.items.into_iter().find(is_wanted).ok_or_else(|| {
        Error::new(Kind::NotFound, format!("there is no rule {name:?}"))
            .hint("`reelmesh rules ls` lists them")
    })
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn list(shared: &Shared, client: &Client) -> Result<(), Error> {
    let page: Page<ProxyRule> = client.fetch("/rules", &[]).await?;
    if shared.json {
        for rule in &page.items {
            println!("{}", serde_json::json!(rule));
        }
        return Ok(());
    }
    let rows: Vec<[String; 7]> = (page.items.iter())
        .map(|rule| {
            [
                rule.name.clone(),
                which(rule),
                rule.preset.clone(),
                rule.videos.to_string(),
                rule.ready.to_string(),
                rule.waiting.to_string(),
                state(rule),
            ]
        })
        .collect();
    let head = [
        "NAME",
        "VIDEOS WITH",
        "PRESET",
        "VIDEOS",
        "READY",
        "WAITING",
        "STATE",
    ];
    table::print(head, &rows);
    Ok(())
}

fn state(rule: &ProxyRule) -> String {
    match (&rule.problem, rule.is_on, rule.failed) {
        (Some(problem), ..) => problem.clone(),
        (None, false, _) => "off".to_owned(),
        (None, true, 0) => "on".to_owned(),
        (None, true, failed) => format!("on, {failed} failed"),
    }
}

/// The filters, as they are written in `cluster.toml`.
fn which(rule: &ProxyRule) -> String {
    let filters = rule.filter.iter();
    let filters: Vec<String> = filters
        .map(|(name, value)| format!("{name}={value}"))
        .collect();
    if filters.is_empty() {
        "anything".to_owned()
    } else {
        filters.join(" ")
    }
}

fn line(rule: &ProxyRule) -> String {
    format!(
        "{:?}: {} for videos with {}, {}",
        rule.name,
        rule.preset,
        which(rule),
        state(rule)
    )
}
