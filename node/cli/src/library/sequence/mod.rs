//! `reelmesh sequences`: the settings and the replaced frames of image sequences.

pub(crate) mod frames;
pub(crate) mod settings;

use std::path::{Path, PathBuf};

use api_types::editing::proxy::Lut;
use api_types::library::sequence::{FrameStatus, Sequence};
use api_types::library::video::Video;
use protocol::id::ProjectId;
use protocol::sequence::name::Pattern;
use protocol::sequence::{Settings, Source};
use reqwest::Method;
use serde_json::json;

use crate::access::projects::find_project;
use crate::client::Client;
use crate::output::print;
use crate::output::{self, Part};
use crate::table::printable;
use crate::{Error, Kind, Shared, examples, table};
use frames::format_ranges;
use settings::Change;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// Show the settings of a sequence, and list its missing and bad frames.
    #[command(after_help = examples!("sequences show sh010"))]
    Show {
        /// Name or ID of the video.
        video: String,
    },
    /// Change the settings of a sequence, and render it again.
    ///
    /// A setting that is not set comes from the frames' header, or else from the project.
    #[command(after_help = examples!("sequences set sh010 --fps 25 --colour-space acescg", "sequences set sh010 --reset view,layer"))]
    Set {
        /// Name or ID of the video.
        video: String,
        #[command(flatten)]
        change: Change,
    },
    /// Download the frames that later uploads have replaced, as a tar file.
    ///
    /// Its folder `1` has the oldest version of each frame, `2` the next one, and so on.
    #[command(after_help = examples!("sequences download-replaced sh010 -o replaced.tar"))]
    DownloadReplaced {
        /// Name or ID of the video.
        video: String,
        /// Output file.
        #[arg(short, long, value_name = "FILE")]
        output: PathBuf,
        /// Replace an existing file.
        #[arg(long)]
        force: bool,
    },
    /// Show or change a project's default settings for sequences.
    ///
    /// A colour space applies only to the files that it can describe: a linear one to EXR renders,
    /// and a log one to DPX and 16-bit TIFF plates. To set both, add `--log-colour-space`.
    #[command(after_help = examples!("sequences defaults", "sequences defaults --project Feature --colour-space acescg --view aces2"))]
    Defaults {
        /// Name or ID of the project [default: Library].
        #[arg(long, value_name = "PROJECT")]
        project: Option<String>,
        #[command(flatten)]
        change: Change,
    },
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    match args.action {
        Action::Show { video } => Box::pin(show(shared, &client, &video)).await,
        Action::Set { video, change } => Box::pin(set(shared, &client, &video, &change)).await,
        Action::DownloadReplaced {
            video,
            output,
            force,
        } => Box::pin(download_replaced(shared, &client, &video, &output, force)).await,
        Action::Defaults { project, change } => {
            Box::pin(defaults(shared, &client, project.as_deref(), &change)).await
        }
    }
}

fn sequence_of(video: &Video) -> Result<&Sequence, Error> {
    video.sequence.as_ref().ok_or_else(|| {
        let message = format!("{} is not an image sequence", printable(&video.filename));
        Error::new(Kind::Refused, message)
    })
}

async fn show(shared: &Shared, client: &Client, name: &str) -> Result<(), Error> {
    let video = client.sequence(name).await?;
    let sequence = sequence_of(&video)?;
    let path = format!("/videos/{}/sequence/status", video.id);
    let status: FrameStatus = client.fetch(&path, &[]).await?;
    let mut lines = facts(&video);
    name_lut(client, &mut lines).await;
    if let Some(applied) = &sequence.applied {
        lines.push(("layers", printable(&applied.layers.join(", "))));
    }
    if status.step > 1 {
        lines.push(("step", format!("every {} frames", status.step)));
    }
    lines.push(("missing", format_ranges(&status.missing)));
    lines.push(("updating", format_ranges(&status.updating)));
    for frame in &status.bad {
        let text = format!("{}: {}", frame.filename, frame.reason);
        lines.push(("bad", printable(&text)));
    }
    let value = json!({ "video": video.id, "sequence": sequence, "status": status });
    table::details(shared, &value, &lines);
    Ok(())
}

/// Replaces the LUT's hash in the `view` line with its name.
pub(super) async fn name_lut(client: &Client, lines: &mut [(&'static str, String)]) {
    let view = lines.iter_mut().find(|(name, _)| *name == "view");
    let Some((_, text)) = view.filter(|(_, text)| text.starts_with("lut:")) else {
        return;
    };
    let luts: Vec<Lut> = client.fetch("/luts", &[]).await.unwrap_or_default();
    if let Some(lut) = luts.iter().find(|it| text.contains(&it.blake3)) {
        *text = text.replace(&lut.blake3, &printable(&lut.name));
    }
}

async fn set(shared: &Shared, client: &Client, name: &str, change: &Change) -> Result<(), Error> {
    if change.is_empty() {
        return Err(Error::new(Kind::Usage, "nothing to change")
            .hint("add --fps, --colour-space, --view, --layer or --reset"));
    }
    let video = client.sequence(name).await?;
    let settings = sequence_of(&video)?.settings.clone();
    let settings = change.apply(client, settings).await?;
    let path = format!("/videos/{}/sequence", video.id);
    let video: Video = client.send_json(Method::PUT, &path, &settings).await?;
    print(shared, &video, || {
        format!("Updated the settings of {}.", printable(&video.filename))
    });
    Ok(())
}

async fn download_replaced(
    shared: &Shared,
    client: &Client,
    name: &str,
    file: &Path,
    force: bool,
) -> Result<(), Error> {
    let source = format!(
        "/videos/{}/replaced-frames",
        client.sequence(name).await?.id
    );
    let mut part = Part::named(file, force)?;
    client.download(&source, &mut part).await?;
    part.commit()?;
    if shared.json {
        output::report(Some(file), json!({ "file": file }));
    } else {
        output::report(Some(file), format!("Downloaded to {}.", output::name(file)));
    }
    Ok(())
}

async fn defaults(
    shared: &Shared,
    client: &Client,
    project: Option<&str>,
    change: &Change,
) -> Result<(), Error> {
    let project = match project {
        Some(name) => find_project(client, name).await?.id,
        None => ProjectId::LIBRARY,
    };
    let path = format!("/projects/{project}/sequence-settings");
    let mut settings: Settings = client.fetch(&path, &[]).await?;
    if !change.is_empty() {
        let changed = change.apply(client, settings).await?;
        settings = client.send_json(Method::PUT, &path, &changed).await?;
    }
    let lines = [
        ("frame rate", settings.frame_rate.map(|it| it.to_string())),
        (
            "colour space",
            settings.colour_space.map(|it| it.to_string()),
        ),
        ("view", settings.view.map(|it| it.to_string())),
        ("layer", settings.layer.as_deref().map(printable)),
        (
            "log space",
            settings.log_colour_space.map(|it| it.to_string()),
        ),
    ];
    let mut lines = lines.map(|(name, it)| (name, it.unwrap_or_else(|| "not set".to_owned())));
    name_lut(client, &mut lines).await;
    table::details(shared, &settings, &lines);
    Ok(())
}

/// The lines that `reelmesh show` prints for a sequence; none for other videos.
pub(super) fn facts(video: &Video) -> Vec<(&'static str, String)> {
    let Some(sequence) = &video.sequence else {
        return Vec::new();
    };
    let mut facts = vec![
        ("pattern", printable(&sequence.pattern)),
        ("folder", printable(&sequence.folder)),
        ("frames", summary(sequence)),
    ];
    if let Some(applied) = &sequence.applied {
        let sourced = |value: String, source| format!("{value} ({})", origin(source));
        if let Some(rate) = sequence.settings.frame_rate.or(video.frame_rate) {
            let text = sourced(format!("{rate} fps"), applied.frame_rate_source);
            facts.push(("frame rate", text));
        }
        let space = applied.colour_space.to_string();
        facts.push(("colour space", sourced(space, applied.colour_space_source)));
        facts.push((
            "view",
            sourced(applied.view.to_string(), applied.view_source),
        ));
        facts.extend(
            applied
                .layer
                .as_deref()
                .map(|layer| ("layer", printable(layer))),
        );
        if let ([default, _, ..], Some(source)) = (&applied.layers[..], applied.layer_source) {
            let layer = applied.layer.as_ref().unwrap_or(default);
            facts.push(("shown layer", sourced(printable(layer), source)));
        }
    }
    facts
}

/// Formats the range and the counts, such as `1001-1100, 98 files, 2 missing`.
fn summary(sequence: &Sequence) -> String {
    let count = |count: u64, what: &str| (count > 0).then(|| format!("{count} {what}"));
    let parts = [
        sequence.frames.map(|range| format_ranges(&[range])),
        Some(table::count(sequence.files, "file")),
        count(sequence.missing_frames, "missing"),
        count(sequence.bad_frames, "bad"),
        sequence.is_updating.then(|| "updating".to_owned()),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

const fn origin(source: Source) -> &'static str {
    match source {
        Source::Video => "set for this sequence",
        Source::Header => "from the header",
        Source::Project => "project default",
        Source::Assumed => "assumed",
    }
}

/// The name of a sequence's shot, such as `sh010`.
pub(super) fn shot_name(sequence: &Sequence) -> String {
    let pattern = sequence.pattern.parse::<Pattern>().ok();
    let name = pattern.as_ref().map(|it| it.shot(&sequence.folder));
    name.filter(|it| !it.is_empty())
        .unwrap_or("frames")
        .to_owned()
}

/// Prints the warnings of a video, such as its missing or damaged frames.
#[expect(clippy::print_stderr, reason = "a warning beside the output")]
pub(crate) fn print_warnings(video: &Video) {
    for warning in &video.warnings {
        let text = format!("Warning: {}: {warning}", video.filename);
        eprintln!("{}", printable(&text));
    }
}

/// Explains when new frames don't follow a sequence to another project.
#[expect(clippy::print_stderr, reason = "a warning beside the output")]
pub(crate) fn warn_of_move() {
    eprintln!(
        "Warning: uploads of new frames and versions follow a moved image sequence only if its new project is restricted, or if the uploader is an editor there and --project is omitted or Library. Otherwise, they create a video in the old project."
    );
}
