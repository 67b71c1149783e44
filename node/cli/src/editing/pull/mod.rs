//! `reelmesh pull`: downloads the frames of the originals that a cut uses, resumably.
//!
//! The node plans the files and names them. The CLI tells it what the folder already has, and saves
//! each file once it is ready.

mod folder;
mod report;
mod save;

use std::path::{Path, PathBuf};

use api_types::editing::pull::{NewPull, Pull};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use protocol::id::SubclipId;

use super::timeline_import;
use crate::client::Client;
use crate::missing::{self, Missing};
use crate::output::{self, Folder};
use crate::{Error, Kind, Shared};
use folder::{Contents, LAYOUT};
use report::Report;

const ROUTE: &str = "/pulls";

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Timeline file: EDL, ALE, FCPXML, FCP 7 XML, OTIO, or a CSV file with columns such as File,
    /// In and Out.
    #[arg(required_unless_present = "subclip", conflicts_with = "subclip")]
    timeline: Option<PathBuf>,
    /// Pull this subclip instead of a timeline. Can be repeated.
    #[arg(long, value_name = "ID")]
    subclip: Vec<SubclipId>,
    /// Folder to download to.
    #[arg(short, long, value_name = "FOLDER")]
    output: PathBuf,
    /// Frames to add before and after each event.
    #[arg(long, value_name = "FRAMES", default_value_t = 0)]
    handles: u64,
    /// Encode the frames with this preset from `reelmesh proxies presets`, instead of copying them.
    #[arg(long, value_name = "NAME")]
    preset: Option<String>,
    /// Path of each file, without its extension; by default `{source}_{timecode}`. It can also have
    /// folders, `{event}`, `{name}`, `{reel}`, `{first}`, `{last}`, and fields such as `{shot}`.
    #[arg(long, value_name = "TEMPLATE")]
    name: Option<String>,
    /// Show the files, their formats and the missing events, without rendering or writing anything.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    partial: missing::Args,
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let root = args.output.as_path();
    check_folder(root)?;
    let timeline = args.timeline.as_deref().map(timeline_import::read);
    let timeline = timeline.transpose()?;
    let client = Client::new(shared)?;

    // The folder isn't created for a request that the node rejects.
    let open = || Folder::open(root, LAYOUT, args.dry_run);
    let mut folder = LAYOUT.exists_in(root).then(open).transpose()?;
    let contents = Contents::read(root, folder.as_mut(), args.name.as_deref());
    let contents = Box::pin(contents).await.map_err(|error| {
        let message = format!("cannot read {}: {error}", root.display());
        Error::new(Kind::Failed, message)
    })?;
    let request = NewPull {
        timeline: timeline.map(|bytes| BASE64.encode(bytes)),
        subclips: args.subclip,
        handles: args.handles,
        preset: args.preset,
        name_template: args.name,
        existing: contents.existing,
        taken_paths: contents.taken_paths,
        dry_run: args.dry_run,
        ..NewPull::default()
    };

    // The first request is not retried, so that a wrong address fails at once.
    let mut pull = Box::pin(client.post_and_wait::<Pull>(ROUTE, &request)).await?;
    let mut report = Report::new(shared);
    report.plan(&pull, args.dry_run);
    for path in &contents.changed_paths {
        report.changed(path);
    }

    if !args.dry_run {
        let folder = folder.map_or_else(open, Ok)?;
        let saved = Box::pin(save::all(&client, folder, &request, &mut pull, &mut report)).await;
        saved.map_err(|error| error.hint("run the same command again to continue"))?;
    }

    let mut missing = Missing::new(&report.bars, args.partial);
    report.finish(&pull, (!args.dry_run).then_some(root), &mut missing);
    missing.check("pull", "event")
}

fn check_folder(path: &Path) -> Result<(), Error> {
    let is_zip = path
        .extension()
        .is_some_and(|it| it.eq_ignore_ascii_case("zip"));
    let problem = if is_zip && !output::is_folder(path) {
        "names a ZIP archive, but the CLI saves a pull to a folder"
    } else if path.as_os_str() == "-" || (path.exists() && !path.is_dir()) {
        "is not a folder"
    } else {
        return Ok(());
    };

    let message = format!("{} {problem}", path.display());
    Err(Error::new(Kind::Usage, message).hint("pass a folder to --output"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_folder_is_not_named_like_a_zip_archive() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("pull.ZIP");
        assert_eq!(check_folder(&path).unwrap_err().kind(), Kind::Usage);

        std::fs::create_dir(&path).unwrap();
        check_folder(&path).unwrap();
    }
}
