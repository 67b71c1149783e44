//! Waits for the rendered file of a subclip, a proxy or a string-out, and downloads it.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use api_types::editing::file::{FileState, FileStatus, outdated_sentence};
use api_types::editing::proxy::Proxy;
use api_types::editing::stringout::Stringout;
use api_types::editing::subclip::Subclip;
use api_types::estimate::{Estimate, VideoEstimates};
use protocol::id::VideoId;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::format;
use super::timeline_import::files::plain;
use crate::client::{Client, unknown};
use crate::output::{self, Destination, Interrupt};
use crate::progress::{Bars, StatusLine, print_notice};
use crate::render::estimate;
use crate::{Error, Kind, Shared, table};

/// Limits of the time between two polls, which grows with the wait.
const POLL_EVERY: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(1));

/// Time between two requests for an estimate.
pub(super) const ESTIMATE_EVERY: Duration = Duration::from_secs(2);

/// Options that say where a download goes.
#[derive(Debug, clap::Args)]
pub(crate) struct Target {
    /// File or folder to download to. A path that ends with `/` is a folder.
    #[arg(short, long, value_name = "PATH", default_value = ".")]
    pub(super) output: PathBuf,
    /// Replace an existing file.
    #[arg(long)]
    pub(super) force: bool,
}

/// An object that can have a rendered file.
pub(crate) trait Rendered: Serialize + DeserializeOwned + Send + Sync {
    /// The first segment of its path in the API.
    const ROUTE: &'static str;

    fn parts(&self) -> Parts<'_>;

    fn path(&self) -> String {
        format!("/{}/{}", Self::ROUTE, self.parts().id)
    }

    /// The name of its file, if that is known without asking the node.
    fn filename(&self) -> Option<String> {
        None
    }
}

/// What all [`Rendered`] objects have.
#[derive(Debug)]
pub(crate) struct Parts<'a> {
    id: String,
    name: &'a str,
    video: Option<VideoId>,
    file: &'a FileState,
}

impl Rendered for Subclip {
    const ROUTE: &'static str = "clips";

    fn parts(&self) -> Parts<'_> {
        Parts {
            id: self.id.to_string(),
            name: &self.name,
            video: Some(self.video_id),
            file: &self.file,
        }
    }

    fn filename(&self) -> Option<String> {
        let is_frames = self.original_quality && self.file.size_bytes.is_none();
        is_frames.then(|| format!("{}.zip", plain(&self.name)))
    }
}

impl Rendered for Proxy {
    const ROUTE: &'static str = "proxies";

    fn parts(&self) -> Parts<'_> {
        Parts {
            id: self.id.to_string(),
            name: &self.filename,
            video: Some(self.video_id),
            file: &self.file,
        }
    }

    fn filename(&self) -> Option<String> {
        Some(self.filename.clone())
    }
}

impl Rendered for Stringout {
    const ROUTE: &'static str = "stringouts";

    fn parts(&self) -> Parts<'_> {
        Parts {
            id: self.id.to_string(),
            name: &self.name,
            video: None,
            file: &self.file,
        }
    }
}

/// The status for a table or a line of text.
pub(super) fn status(item: &impl Rendered) -> String {
    let Parts { id, file, .. } = item.parts();
    if let Some(status) = unknown::value(id, "status") {
        return status;
    }

    match file.status {
        FileStatus::Virtual => "not rendered".to_owned(),
        FileStatus::Queued => "queued".to_owned(),
        FileStatus::Rendering => format!("rendering {}", table::percent(file.progress_permille)),
        FileStatus::Ready => {
            let size = file.size_bytes.map(table::bytes);
            let outdated = file.outdated.then(|| "outdated".to_owned());
            let parts = [Some("ready".to_owned()), size, outdated];
            parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
        }
        FileStatus::Failed => {
            let message = file.error.as_ref().map_or("", |it| it.message.as_str());
            format!("failed: {message}")
        }
    }
}

/// Why the file is outdated, for a list of details; empty if it is current.
pub(super) fn why_outdated(file: &FileState) -> String {
    if file.outdated {
        outdated_sentence(&file.changed_inputs)
    } else {
        String::new()
    }
}

/// Prints the warnings that aren't among `printed` to standard error, and returns all of them.
pub(super) fn print_warnings(item: &impl Rendered, printed: &[String]) -> Vec<String> {
    let Parts { name, file, .. } = item.parts();
    let warnings = format::warnings(&file.warnings, file.format.as_ref());
    for warning in warnings.iter().filter(|it| !printed.contains(it)) {
        print_notice(&table::printable(&format!("Warning: {name}: {warning}")));
    }
    warnings
}

/// Prints the file's format and its warnings to standard error, and returns the warnings.
pub(super) fn announce(shared: &Shared, item: &impl Rendered, printed: &[String]) -> Vec<String> {
    let file = item.parts().file;
    if let Some(format) = file.format.as_ref().filter(|_| !shared.json) {
        let is_expected = file.status.is_pending();
        let label = if is_expected {
            "Rendering as"
        } else {
            "Format"
        };
        let line = format!("{label}: {}", format.description);
        print_notice(&table::printable(&line));
    }
    print_warnings(item, printed)
}

/// Waits for the file, and shows its progress. Announces it before and after the render.
pub(super) async fn follow<T: Rendered>(
    shared: &Shared,
    client: &Client,
    bars: &Bars,
    item: T,
) -> Result<T, Error> {
    let mut printed = Vec::new();
    if item.parts().file.status.is_pending() {
        printed = announce(shared, &item, &[]);
    }

    let item = wait(client, bars, item, Some(bars.status_line())).await?;
    announce(shared, &item, &printed);
    Ok(item)
}

/// Polls until the file is ready or has failed. `line` shows its progress and the time left.
pub(crate) async fn wait<T: Rendered>(
    client: &Client,
    bars: &Bars,
    mut item: T,
    line: Option<StatusLine>,
) -> Result<T, Error> {
    let began = Instant::now();
    let (mut pause, mut next_estimate_at) = (Duration::ZERO, began);
    loop {
        let Parts { name, file, .. } = item.parts();
        if file.status == FileStatus::Ready {
            return Ok(item);
        }
        if !file.status.is_pending() {
            let message = file.error.as_ref().map_or_else(
                || format!("{name:?} was changed while it was being rendered"),
                |error| error.message.clone(),
            );
            return Err(Error::new(Kind::Failed, message));
        }

        bars.waiting(name, file.progress_permille, &file.waiting_because);
        if let Some(line) = &line
            && bars.is_watched()
            && Instant::now() >= next_estimate_at
        {
            let text = format!("{}: {}", table::printable(name), status(&item));
            let left = estimate_of(client, &item).await;
            line.set(estimate::with_estimate(&text, left.as_ref()));
            next_estimate_at = Instant::now() + ESTIMATE_EVERY;
        }

        tokio::time::sleep(pause).await;
        pause = (began.elapsed() / 100).clamp(POLL_EVERY.0, POLL_EVERY.1);
        item = Box::pin(client.fetch_with_retry(&item.path(), &[])).await?;
    }
}

/// `None` if the request fails, because the wait doesn't depend on it.
pub(super) async fn estimate_of(client: &Client, item: &impl Rendered) -> Option<Estimate> {
    let Parts { id, video, .. } = item.parts();
    let path = format!("/videos/{}/estimates", video?);
    let mut all: VideoEstimates = Box::pin(client.fetch(&path, &[])).await.ok()?;
    all.proxies.remove(&id).or_else(|| all.subclips.remove(&id))
}

/// A file or a folder that can take a download. It is opened before a render is requested.
pub(super) struct Download<'a> {
    path: &'a Path,
    destination: Destination,
}

impl<'a> Download<'a> {
    pub(super) fn open(path: &'a Path, force: bool) -> Result<Self, Error> {
        let destination = Destination::open(path, force)?;
        Ok(Self { path, destination })
    }

    /// Downloads the finished file of `item`, and returns its path.
    pub(super) async fn save(
        self,
        client: &Client,
        item: &impl Rendered,
    ) -> Result<PathBuf, Error> {
        let source = format!("{}/download", item.path());
        let is_folder = output::is_folder(self.path);
        let name = match item.filename() {
            Some(name) => name,
            None if is_folder => plain(&Box::pin(client.filename(&source)).await?),
            None => String::new(),
        };
        if !is_folder {
            format::check_zip(self.path, &name)?;
        }

        let (file, _) = Box::pin(self.destination.save(client, &source, &name, None)).await?;
        Ok(file)
    }
}

/// Posts `new` to `path`, and downloads the file of the resulting object. If that fails, an object
/// that the request created is deleted again.
pub(super) async fn create_and_save<T: Rendered>(
    shared: &Shared,
    client: &Client,
    path: &str,
    new: &(impl Serialize + Sync),
    output: &Path,
    force: bool,
) -> Result<(T, PathBuf), Error> {
    let mut interrupt = Interrupt::listen();
    let download = Download::open(output, force)?;
    // Not interruptible: the rollback needs the id in the response.
    let (item, is_new): (T, bool) = client.create(path, new).await?;
    let created = is_new.then(|| item.path());

    let work = async {
        let item = follow(shared, client, &Bars::new(shared), item).await?;
        let saved = download.save(client, &item).await?;
        Ok((item, saved))
    };
    match interrupt.guard(Box::pin(work)).await {
        Ok(saved) => Ok(saved),
        Err(error) => Err(client
            .roll_back(&mut interrupt, created.as_slice(), error)
            .await),
    }
}

/// Says where a file was saved. With `--json`, it prints `json` instead, if there is any.
pub(super) fn report_saved(shared: &Shared, file: &Path, json: Option<serde_json::Value>) {
    if !shared.json {
        let line = format!("Downloaded to {}.", output::name(file));
        output::report(Some(file), line);
    } else if let Some(json) = json {
        output::report(Some(file), json);
    }
}
