//! `reelmesh proxies`: creates edit proxies, and reports whether NLEs can relink them.

use std::path::PathBuf;

use api_types::editing::file::FileStatus;
use api_types::editing::proxy::{NewProxy, Proxies, Proxy, Report};
use protocol::id::ProxyId;

use super::file::{self, Download, Target};
use super::{format, preset, proxy_batch};
use crate::client::{Client, unknown};
use crate::library::filter::Filter;
use crate::output::{self, interruptible};
use crate::progress::{Bars, confirm};
use crate::{Error, Shared, examples, missing, table};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Action {
    /// List a video's proxies.
    #[command(after_help = examples!("proxies ls interview.mov"))]
    Ls {
        /// Name or ID of the video.
        video: String,
    },
    /// Show a proxy's details, including which NLEs can relink it to the original.
    #[command(after_help = examples!("proxies show 019b7a3c-5e21-7c4d-8a10-3f2b9c6d1e07"))]
    Show {
        /// Proxy ID.
        proxy: ProxyId,
    },
    /// Create a proxy or a review file, and optionally download it.
    ///
    /// If the video already has this proxy, it is rendered again only if it is outdated or has failed.
    #[command(after_help = examples!("proxies create interview.mov", "proxies create interview.mov --preset dnxhr-lb -o Proxies/", "proxies create interview.mov --preset review -o Dailies/", "proxies create --card A001 --wait"))]
    Create(CreateArgs),
    /// Download a proxy, waiting for it to finish rendering if necessary.
    #[command(after_help = examples!("proxies download 019b7a3c-5e21-7c4d-8a10-3f2b9c6d1e07 -o Proxies/"))]
    Download {
        /// Proxy ID.
        proxy: ProxyId,
        #[command(flatten)]
        target: Target,
    },
    /// Delete a proxy.
    #[command(after_help = examples!("proxies rm 019b7a3c-5e21-7c4d-8a10-3f2b9c6d1e07"))]
    Rm {
        /// Proxy ID.
        proxy: ProxyId,
    },
    /// List, save and delete the presets for proxies and review files.
    #[command(after_help = examples!("proxies presets"))]
    Presets {
        #[command(subcommand)]
        action: Option<preset::Action>,
    },
}

#[derive(Debug, clap::Args)]
pub(crate) struct CreateArgs {
    /// Name or ID of the video.
    #[arg(required_unless_present_any = ["card", "bin"])]
    video: Option<String>,
    /// Create a proxy of each video from the card with this name or ID. Stills and audio files
    /// are skipped.
    #[arg(long, value_name = "NAME", conflicts_with_all = ["video", "output"])]
    card: Option<String>,
    /// Like --card, for the videos in this bin or its sub-bins.
    #[arg(long, value_name = "NAME", conflicts_with_all = ["video", "output"])]
    bin: Option<String>,
    /// Wait until each video is analysed, and its proxy is ready or has failed.
    #[arg(long)]
    wait: bool,
    #[command(flatten)]
    partial: missing::Args,
    /// Preset from `reelmesh proxies presets` [default: the project's preset, or prores-proxy].
    #[arg(long, value_name = "NAME")]
    preset: Option<String>,
    /// Wait for the proxy and download it to this file. If the path is a folder or ends with `/`, the
    /// file gets the name that NLEs expect.
    #[arg(short, long, value_name = "PATH")]
    output: Option<PathBuf>,
    /// Replace an existing file.
    #[arg(long, requires = "output")]
    force: bool,
}

pub(crate) async fn run(shared: &Shared, action: Action) -> Result<(), Error> {
    let client = Client::new(shared)?;
    match action {
        Action::Ls { video } => list(shared, &client, &video).await,
        Action::Show { proxy } => show(shared, &client, proxy).await,
        Action::Create(args) => Box::pin(create(shared, &client, args)).await,
        Action::Download { proxy, target } => {
            interruptible(Box::pin(download(shared, &client, proxy, &target))).await
        }
        Action::Rm { proxy } => {
            client.delete(&format!("/proxies/{proxy}")).await?;
            confirm(shared, &format!("Deleted proxy {proxy}."));
            Ok(())
        }
        Action::Presets { action } => Box::pin(preset::run(shared, &client, action)).await,
    }
}

async fn list(shared: &Shared, client: &Client, video: &str) -> Result<(), Error> {
    let video = client.video(video).await?;
    let path = format!("/videos/{}/proxies", video.id);
    let proxies: Proxies = client.fetch(&path, &[]).await?;
    let empty = "No proxies yet. Create one with `reelmesh proxies create VIDEO`.";
    table::print_list(shared, &proxies.items, empty, HEAD, row);
    Ok(())
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn show(shared: &Shared, client: &Client, id: ProxyId) -> Result<(), Error> {
    let proxy: Proxy = client.fetch(&format!("/proxies/{id}"), &[]).await?;
    // Only a finished proxy can be compared with its original.
    let mut report: Option<Report> = None;
    if proxy.file.status == FileStatus::Ready {
        report = Some(client.fetch(&format!("/proxies/{id}/report"), &[]).await?);
    }
    file::print_warnings(&proxy, &[]);

    let mut value = crate::json!(proxy);
    value["report"] = crate::json!(report);
    let grade = proxy
        .grade
        .map(|it| format!("{} {}", it.sop(), it.saturation));
    let mut fields: Vec<_> = HEAD.into_iter().zip(row(&proxy)).collect();
    fields.extend([
        ("lut", proxy.lut_name.clone().unwrap_or_default()),
        ("grade", grade.unwrap_or_default()),
        ("outdated", file::why_outdated(&proxy.file)),
    ]);
    table::details(shared, &value, &fields);
    // NLEs don't relink to review files.
    if let Some(report) = report.filter(|_| !shared.json && !proxy.codec.is_review()) {
        println!();
        print_report(&report);
    }
    Ok(())
}

async fn create(shared: &Shared, client: &Client, args: CreateArgs) -> Result<(), Error> {
    let new = NewProxy {
        preset: args.preset,
    };
    let Some(name) = args.video else {
        let filter = Filter::of_card_and_bin(args.card, args.bin);
        return Box::pin(proxy_batch::create(
            shared,
            client,
            &filter,
            &new,
            args.wait,
            args.partial,
        ))
        .await;
    };

    let bars = Bars::new(shared);
    let mut video = client.video(&name).await?;
    if args.wait || args.output.is_some() {
        video = Box::pin(client.analysed(&bars, video)).await?;
    }
    crate::library::sequence::print_warnings(&video);
    let path = format!("/videos/{}/proxies", video.id);

    let Some(output) = &args.output else {
        let mut proxy: Proxy = client.post_json(&path, &new).await?;
        if args.wait {
            proxy = Box::pin(file::follow(shared, client, &bars, proxy)).await?;
        } else {
            file::announce(shared, &proxy, &[]);
        }
        output::report(None, describe(shared, &proxy));
        return Ok(());
    };

    let saving = file::create_and_save(shared, client, &path, &new, output, args.force);
    let (proxy, saved) = Box::pin(saving).await?;
    output::report(Some(&saved), describe(shared, &proxy));
    file::report_saved(shared, &saved, None);
    Ok(())
}

async fn download(
    shared: &Shared,
    client: &Client,
    id: ProxyId,
    target: &Target,
) -> Result<(), Error> {
    let proxy: Proxy = client.fetch(&format!("/proxies/{id}"), &[]).await?;
    let download = Download::open(&target.output, target.force)?;
    let proxy = file::follow(shared, client, &Bars::new(shared), proxy).await?;
    let saved = download.save(client, &proxy).await?;

    let json = crate::json!({ "file": saved, "proxy": proxy });
    file::report_saved(shared, &saved, Some(json));
    Ok(())
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn print_report(report: &Report) {
    println!("{} for {}", report.proxy, report.original);
    for rule in &report.rules {
        let mark = if rule.holds { "ok  " } else { "FAIL" };
        println!(
            "  {mark} {:<13} {} / {}",
            label(&rule.rule),
            rule.original,
            rule.proxy
        );
        if !rule.holds {
            println!("       {}", rule.note);
        }
    }
    for editor in &report.editors {
        let outcome = if editor.relinks {
            "relinks".to_owned()
        } else {
            format!("does not relink: {}", label(&editor.blocked_by.join(", ")))
        };
        println!("{}: {outcome}", editor.editor);
        if !editor.warnings.is_empty() {
            println!("  warnings: {}", editor.warnings.join(", "));
        }
    }
}

/// The API calls the comparison of the frames `pictures`.
fn label(rules: &str) -> String {
    rules.replace("pictures", "frames")
}

/// Formats a proxy as one line of text, or as JSON.
pub(super) fn describe(shared: &Shared, proxy: &Proxy) -> String {
    if shared.json {
        return crate::json!(proxy).to_string();
    }
    line(proxy)
}

const HEAD: [&str; 7] = [
    "NAME",
    "PRESET",
    "CODEC",
    "RESOLUTION",
    "STATUS",
    "FORMAT",
    "ID",
];

fn row(proxy: &Proxy) -> [String; 7] {
    let size = proxy.resolution;
    [
        proxy.filename.clone(),
        proxy.preset.clone(),
        unknown::value(proxy.id, "codec").unwrap_or_else(|| proxy.codec.as_str().to_owned()),
        size.map_or_else(String::new, |size| size.to_string()),
        file::status(proxy),
        format::cell(proxy.file.format.as_ref()),
        proxy.id.to_string(),
    ]
}

/// Formats a proxy as one line of text.
pub(crate) fn line(proxy: &Proxy) -> String {
    let status = file::status(proxy);
    let size = proxy.resolution;
    let size = size.map_or_else(String::new, |size| format!(", {size}"));
    let (name, preset) = (&proxy.filename, &proxy.preset);
    format!("{name}: {preset}{size}, {status} ({})", proxy.id)
}
