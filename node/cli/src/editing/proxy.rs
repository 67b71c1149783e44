//! `reelmesh proxies`: creates edit proxies, and reports whether NLEs can relink them.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use api_types::editing::proxy::{NewProxy, Proxies, Proxy, ProxyStatus, Report};
use api_types::estimate::{Estimate, VideoEstimates};
use protocol::id::{ProxyId, VideoId};

use super::download::Target;
use super::subclip::print_warnings;
use super::{format, preset, proxy_batch};
use crate::client::{Client, unknown};
use crate::library::filter::Filter;
use crate::output::{self, Folder, Interrupt, Part, interruptible};
use crate::progress::{Bars, confirm};
use crate::render::estimate;
use crate::{Error, Kind, Shared, examples, missing, table};

/// Time between two polls while a proxy renders.
const POLL: Duration = Duration::from_millis(200);
/// Time between two requests for its estimate.
const ESTIMATE_EVERY: Duration = Duration::from_secs(2);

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
    if proxy.status == ProxyStatus::Ready {
        report = Some(client.fetch(&format!("/proxies/{id}/report"), &[]).await?);
    }
    print_warnings(&proxy.filename, &warnings(&proxy));
    let mut value = crate::json!(proxy);
    value["report"] = crate::json!(report);
    let fields: Vec<_> = HEAD.into_iter().zip(row(&proxy)).collect();
    table::details(shared, &value, &fields);
    if let Some(report) = report.filter(|_| !shared.json) {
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

    let video = {
        let mut video = client.video(&name).await?;
        if args.wait || args.output.is_some() {
            video = Box::pin(client.analysed(&Bars::new(shared), video)).await?;
        }
        crate::library::sequence::print_warnings(&video);
        video.id
    };
    let Some(path) = &args.output else {
        let (mut proxy, _) = client.make_proxy(shared, video, &new).await?;
        if args.wait {
            proxy = client.wait_until_rendered(shared, proxy).await?;
        }
        output::report(None, describe(shared, &proxy));
        return Ok(());
    };
    let (proxy, file) = save(shared, client, video, &new, path, args.force).await?;
    output::report(Some(&file), describe(shared, &proxy));
    if !shared.json {
        output::report(
            Some(&file),
            format!("Downloaded to {}.", output::name(&file)),
        );
    }
    Ok(())
}

async fn download(
    shared: &Shared,
    client: &Client,
    id: ProxyId,
    target: &Target,
) -> Result<(), Error> {
    let proxy: Proxy = client.fetch(&format!("/proxies/{id}"), &[]).await?;
    announce(shared, &proxy);
    let proxy = client.wait_until_rendered(shared, proxy).await?;
    let source = format!("/proxies/{id}/download");
    let name = output::plain_name(&proxy.filename);
    let file = target.save(client, &source, &name).await?;
    if shared.json {
        let value = crate::json!({ "file": file, "proxy": proxy });
        output::report(Some(&file), value);
    } else {
        output::report(
            Some(&file),
            format!("Downloaded to {}.", output::name(&file)),
        );
    }
    Ok(())
}

/// Renders and downloads a proxy. If that fails, a proxy that this call created is deleted again.
async fn save(
    shared: &Shared,
    client: &Client,
    video: VideoId,
    new: &NewProxy,
    path: &Path,
    force: bool,
) -> Result<(Proxy, PathBuf), Error> {
    let mut interrupt = Interrupt::listen();
    let named = (!output::is_folder(path))
        .then(|| Part::named(path, force))
        .transpose()?;
    // Not interruptible: the rollback needs the id in the response.
    let (proxy, is_new) = client.make_proxy(shared, video, new).await?;
    let created = is_new.then(|| format!("/proxies/{}", proxy.id));
    let work = async {
        let source = format!("/proxies/{}/download", proxy.id);
        if let Some(mut part) = named {
            let proxy = client.wait_until_rendered(shared, proxy).await?;
            client.download(&source, &mut part).await?;
            part.commit()?;
            return Ok((proxy, path.to_owned()));
        }
        let (folder, name) = (
            Folder::new(path, force),
            output::plain_name(&proxy.filename),
        );
        let mut part = folder.stage(&name)?;
        let proxy = client.wait_until_rendered(shared, proxy).await?;
        client.download(&source, &mut part).await?;
        folder.commit(vec![part]).await?;
        Ok((proxy, path.join(name)))
    };
    match interrupt.guard(Box::pin(work)).await {
        Ok(saved) => Ok(saved),
        Err(error) => Err(client
            .roll_back(&mut interrupt, created.as_slice(), error)
            .await),
    }
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn print_report(report: &Report) {
    println!("{} for {}", report.proxy, report.original);
    for rule in &report.rules {
        let mark = if rule.holds { "ok  " } else { "FAIL" };
        println!(
            "  {mark} {:<13} {} / {}",
            rule.rule, rule.original, rule.proxy
        );
        if !rule.holds {
            println!("       {}", rule.note);
        }
    }
    for editor in &report.editors {
        let outcome = if editor.relinks {
            "relinks".to_owned()
        } else {
            format!("does not relink: {}", editor.blocked_by.join(", "))
        };
        println!("{}: {outcome}", editor.editor);
        if !editor.warnings.is_empty() {
            println!("  warnings: {}", editor.warnings.join(", "));
        }
    }
}

/// Formats a proxy as one line of text, or as JSON.
pub(super) fn describe(shared: &Shared, proxy: &Proxy) -> String {
    if shared.json {
        return crate::json!(proxy).to_string();
    }
    line(proxy)
}

/// Prints the proxy's format and its warnings to standard error.
fn announce(shared: &Shared, proxy: &Proxy) {
    if proxy.status == ProxyStatus::Ready {
        format::print(shared, proxy.format.as_ref());
    } else {
        format::print_expected(shared, proxy.format.as_ref());
    }
    print_warnings(&proxy.filename, &warnings(proxy));
}

fn warnings(proxy: &Proxy) -> Vec<String> {
    format::warnings(&proxy.warnings, proxy.format.as_ref())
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
        status(proxy),
        format::cell(proxy.format.as_ref()),
        proxy.id.to_string(),
    ]
}

fn status(proxy: &Proxy) -> String {
    if let Some(status) = unknown::value(proxy.id, "status") {
        return status;
    }

    match proxy.status {
        ProxyStatus::Queued => "queued".to_owned(),
        ProxyStatus::Rendering => format!("rendering {}", table::percent(proxy.progress_permille)),
        ProxyStatus::Ready => {
            let size = proxy.size_bytes.map_or_else(String::new, table::bytes);
            let outdated = if proxy.outdated { ", outdated" } else { "" };
            format!("ready, {size}{outdated}")
        }
        ProxyStatus::Failed => {
            let error = proxy.error.as_ref();
            let message = error.map_or("", |error| error.message.as_str());
            format!("failed: {message}")
        }
    }
}

/// Formats a proxy as one line of text.
pub(crate) fn line(proxy: &Proxy) -> String {
    let status = status(proxy);
    let size = proxy.resolution;
    let size = size.map_or_else(String::new, |size| format!(", {size}"));
    let (name, preset) = (&proxy.filename, &proxy.preset);
    format!("{name}: {preset}{size}, {status} ({})", proxy.id)
}

/// The error for a proxy that has failed.
pub(super) fn failure(proxy: Proxy) -> Error {
    let message = proxy.error.map(|error| error.message);
    let message = message.unwrap_or_else(|| "the proxy could not be rendered".to_owned());
    Error::new(Kind::Failed, message)
}

/// `None` if the request fails, because the wait doesn't depend on it.
pub(super) async fn estimate_of(client: &Client, proxy: &Proxy) -> Option<Estimate> {
    let path = format!("/videos/{}/estimates", proxy.video_id);
    let estimates = Box::pin(client.fetch::<VideoEstimates>(&path, &[])).await;
    estimates.ok()?.proxies.remove(&proxy.id.to_string())
}

impl Client {
    /// Creates a proxy, or finds the existing one. Also returns whether it is new.
    async fn make_proxy(
        &self,
        shared: &Shared,
        video: VideoId,
        new: &NewProxy,
    ) -> Result<(Proxy, bool), Error> {
        let path = format!("/videos/{video}/proxies");
        let (proxy, is_new): (Proxy, bool) = self.create(&path, new).await?;
        announce(shared, &proxy);
        Ok((proxy, is_new))
    }

    /// Waits until the proxy is rendered, and prints its format and the warnings that it gets
    /// meanwhile.
    async fn wait_until_rendered(&self, shared: &Shared, mut proxy: Proxy) -> Result<Proxy, Error> {
        if proxy.status == ProxyStatus::Ready {
            return Ok(proxy);
        }
        let known = warnings(&proxy);
        let bars = Bars::new(shared);
        let status_line = bars.status_line();
        let mut next_estimate_at = Instant::now();
        loop {
            match proxy.status {
                ProxyStatus::Ready => {
                    drop(status_line);
                    format::print(shared, proxy.format.as_ref());
                    let mut added = warnings(&proxy);
                    added.retain(|warning| !known.contains(warning));
                    print_warnings(&proxy.filename, &added);
                    return Ok(proxy);
                }
                ProxyStatus::Failed => return Err(failure(proxy)),
                ProxyStatus::Queued | ProxyStatus::Rendering => {}
            }

            bars.waiting(
                &proxy.filename,
                proxy.progress_permille,
                &proxy.waiting_because,
            );
            if bars.is_watched() && Instant::now() >= next_estimate_at {
                let left = estimate_of(self, &proxy).await;
                let text = format!("{}: {}", table::printable(&proxy.filename), status(&proxy));
                status_line.set(estimate::with_estimate(&text, left.as_ref()));
                next_estimate_at = Instant::now() + ESTIMATE_EVERY;
            }
            tokio::time::sleep(POLL).await;
            proxy = self
                .fetch_with_retry(&format!("/proxies/{}", proxy.id), &[])
                .await?;
        }
    }
}
