//! `reelmesh proxy`: creates edit proxies, and reports whether NLEs can relink them.

use std::path::{Path, PathBuf};
use std::time::Duration;

use protocol::http::editing::proxy::{NewProxy, Presets, Proxies, Proxy, ProxyStatus, Report};
use protocol::id::{ProxyId, VideoId};

use crate::client::Client;
use crate::output::{self, Folder, Interrupt, Part};
use crate::{Error, Kind, Shared, table};

/// Time between two polls while a proxy renders.
const POLL: Duration = Duration::from_millis(200);

#[derive(Debug, clap::Args)]
#[command(
    args_conflicts_with_subcommands = true,
    subcommand_negates_reqs = true,
    subcommand_value_name = "COMMAND",
    override_usage = "reelmesh proxy VIDEO --preset NAME [-o PATH [--force]]\n       reelmesh proxy report PROXY\n       reelmesh proxy list VIDEO\n       reelmesh proxy presets"
)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
    /// Id or file name of the video.
    #[arg(required = true)]
    video: Option<String>,
    /// Preset to render with; `reelmesh proxy presets` lists them. Defaults to the project's
    /// preset, or else prores-proxy.
    #[arg(long, value_name = "NAME")]
    preset: Option<String>,
    /// Wait for the proxy and download it to this file. If the path is a folder or ends with `/`, the
    /// file gets the name that NLEs expect.
    #[arg(short, long, value_name = "PATH")]
    output: Option<PathBuf>,
    /// Overwrite a file in the folder that has the proxy's name but different content.
    #[arg(long, requires = "output")]
    force: bool,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// Check a proxy against each rule that NLEs apply when they relink it to its original.
    Report {
        /// Id of the edit proxy.
        proxy: ProxyId,
    },
    /// List the edit proxies of a video.
    List {
        /// Id or file name of the video.
        video: String,
    },
    /// Remove an edit proxy.
    Rm {
        /// Id of the edit proxy.
        proxy: ProxyId,
    },
    /// List the presets.
    Presets,
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    match args.action {
        Some(Action::Report { proxy }) => report(shared, &client, proxy).await,
        Some(Action::List { video }) => {
            let video = client.video(&video).await?;
            let path = format!("/videos/{}/proxies", video.id);
            let proxies: Proxies = client.fetch(&path, &[]).await?;
            for proxy in &proxies.items {
                println!("{}", describe(shared, proxy));
            }
            Ok(())
        }
        Some(Action::Rm { proxy }) => client.delete(&format!("/proxies/{proxy}")).await,
        Some(Action::Presets) => {
            let presets: Presets = client.fetch("/presets", &[]).await?;
            for preset in &presets.items {
                if shared.json {
                    println!("{}", serde_json::json!(preset));
                } else {
                    println!(
                        "{} {} at most {} lines, version {}{}",
                        preset.name,
                        preset.codec,
                        preset.lines,
                        preset.version,
                        if preset.built_in { ", built in" } else { "" }
                    );
                }
            }
            Ok(())
        }
        None => {
            let name = args.video.unwrap_or_default();
            let video = client.video(&name).await?.id;
            let new = NewProxy {
                preset: args.preset,
            };
            let Some(path) = &args.output else {
                let (proxy, _) = client.make_proxy(video, &new).await?;
                println!("{}", describe(shared, &proxy));
                return Ok(());
            };
            let (proxy, file) = save(&client, video, &new, path, args.force).await?;
            output::report(Some(&file), describe(shared, &proxy));
            if !shared.json {
                output::report(Some(&file), format!("wrote {}", file.display()));
            }
            Ok(())
        }
    }
}

/// Renders and downloads a proxy. If that fails, a proxy that this call created is deleted again.
async fn save(
    client: &Client,
    video: VideoId,
    new: &NewProxy,
    path: &Path,
    force: bool,
) -> Result<(Proxy, PathBuf), Error> {
    let mut interrupt = Interrupt::listen();
    let named = (!output::is_folder(path))
        .then(|| Part::replacing(path))
        .transpose()?;
    // Not interruptible: the rollback needs the id in the response.
    let (proxy, is_new) = client.make_proxy(video, new).await?;
    let created = is_new.then(|| format!("/proxies/{}", proxy.id));
    let work = async {
        let source = format!("/proxies/{}/download", proxy.id);
        if let Some(mut part) = named {
            let proxy = client.wait_until_rendered(proxy).await?;
            client.download(&source, &mut part).await?;
            part.commit()?;
            return Ok((proxy, path.to_owned()));
        }
        let (folder, name) = (
            Folder::new(path, force),
            output::plain_name(&proxy.filename),
        );
        let mut part = folder.stage(&name)?;
        let proxy = client.wait_until_rendered(proxy).await?;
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
async fn report(shared: &Shared, client: &Client, proxy: ProxyId) -> Result<(), Error> {
    let report: Report = client
        .fetch(&format!("/proxies/{proxy}/report"), &[])
        .await?;
    if shared.json {
        println!("{}", serde_json::json!(report));
        return Ok(());
    }
    println!("{} for {}", report.proxy, report.original);
    for rule in &report.rules {
        let mark = if rule.holds { "ok  " } else { "NOT " };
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
    Ok(())
}

/// Formats a proxy as one line of text, or as JSON.
fn describe(shared: &Shared, proxy: &Proxy) -> String {
    if shared.json {
        return serde_json::json!(proxy).to_string();
    }
    line(proxy)
}

/// Formats a proxy as one line of text.
pub(crate) fn line(proxy: &Proxy) -> String {
    let status = match proxy.status {
        ProxyStatus::Queued => "queued".to_owned(),
        ProxyStatus::Rendering => format!("rendering {}", table::percent(proxy.progress_permille)),
        ProxyStatus::Ready => {
            let size = proxy.size_bytes.map_or_else(String::new, table::bytes);
            format!("ready, {size}")
        }
        ProxyStatus::Failed => {
            let error = proxy.error.as_ref();
            let message = error.map_or("", |error| error.message.as_str());
            format!("failed: {message}")
        }
    };
    let size = proxy.resolution;
    let size = size.map_or_else(String::new, |size| format!(", {size}"));
    format!(
        "{} {} ({}{size}, {status}) {}",
        proxy.id, proxy.preset, proxy.codec, proxy.filename
    )
}

impl Client {
    /// Creates a proxy, or finds the existing one. Also returns whether it is new.
    async fn make_proxy(&self, video: VideoId, new: &NewProxy) -> Result<(Proxy, bool), Error> {
        let path = format!("/videos/{video}/proxies");
        self.create(&path, new).await
    }

    /// Waits until the proxy is rendered.
    async fn wait_until_rendered(&self, mut proxy: Proxy) -> Result<Proxy, Error> {
        loop {
            match proxy.status {
                ProxyStatus::Ready => return Ok(proxy),
                ProxyStatus::Failed => {
                    let message = proxy.error.map(|error| error.message);
                    let message =
                        message.unwrap_or_else(|| "the proxy could not be rendered".to_owned());
                    return Err(Error::new(Kind::Failed, message));
                }
                ProxyStatus::Queued | ProxyStatus::Rendering => {}
            }
            tokio::time::sleep(POLL).await;
            proxy = self.fetch(&format!("/proxies/{}", proxy.id), &[]).await?;
        }
    }
}
