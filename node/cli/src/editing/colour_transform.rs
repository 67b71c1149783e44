//! `reelmesh luts`: uploads LUTs, and chooses the LUT or colour transform for log footage.

use std::path::{Path, PathBuf};

use api_types::editing::colour_transform::{ChosenFor, ColourTransform, ColourTransformChange};
use api_types::editing::proxy::{Lut, LutChange};
use media::colour_transforms::curves;
use reqwest::Method;

use super::impact;
use super::timeline_import::read_file;
use crate::client::Client;
use crate::client::matching::{Accept, resolve};
use crate::output::print;
use crate::output::{self, Part};
use crate::progress::print_notice;
use crate::{Error, Kind, Shared, examples, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// List the built-in colour transforms and the uploaded LUTs.
    #[command(after_help = examples!("luts ls"))]
    Ls,
    /// Upload a `.cube` file, for use in all projects.
    #[command(alias = "create", after_help = examples!("luts upload show_v3.cube --name show"))]
    Upload {
        /// The `.cube` file.
        file: PathBuf,
        /// Name of the LUT [default: the file's name without its extension].
        #[arg(long)]
        name: Option<String>,
    },
    /// Rename an uploaded LUT. The videos that use it are unchanged.
    #[command(after_help = examples!("luts rename show show-old"))]
    Rename {
        /// Name or hash of the LUT.
        lut: String,
        /// The new name.
        name: String,
    },
    /// Show which LUT a video uses, or download it.
    #[command(after_help = examples!("luts show A001C003.mov", "luts show A001C003.mov -o A001.cube"))]
    Show {
        /// Name or ID of the video.
        video: String,
        /// Save the LUT as a `.cube` file for an NLE.
        #[arg(short, long, value_name = "FILE")]
        output: Option<PathBuf>,
        /// Replace an existing file.
        #[arg(long, requires = "output")]
        force: bool,
    },
    /// Apply a LUT to one video, or to all videos from the same camera or project.
    #[command(after_help = examples!("luts set A001C003.mov s-log3", "luts set A001C003.mov off --for project"))]
    Set {
        /// Name or ID of the video.
        video: String,
        /// A built-in colour transform such as `s-log3`, the name or hash of an uploaded LUT, or
        /// `off`.
        lut: String,
        #[command(flatten)]
        scope: Scope,
    },
    /// Revert to the default LUT.
    #[command(after_help = examples!("luts reset A001C003.mov --for camera"))]
    Reset {
        /// Name or ID of the video.
        video: String,
        #[command(flatten)]
        scope: Scope,
    },
}

#[derive(Debug, clap::Args)]
struct Scope {
    /// Apply the change to this video, to all videos from its camera in the project, or to the whole
    /// project.
    #[arg(long = "for", value_name = "SCOPE", default_value = "video", value_parser = ["video", "camera", "project"])]
    chosen_for: String,
    #[command(flatten)]
    impact: impact::Args,
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    match args.action.unwrap_or(Action::Ls) {
        Action::Ls => list(shared, &client).await,
        Action::Upload { file, name } => upload(shared, &client, &file, name).await,
        Action::Rename { lut, name } => rename(shared, &client, lut, name).await,
        Action::Show {
            video,
            output,
            force,
        } => Box::pin(show(shared, &client, &video, output.as_deref(), force)).await,
        Action::Set { video, lut, scope } => {
            Box::pin(set(shared, &client, &video, Some(lut), &scope)).await
        }
        Action::Reset { video, scope } => {
            Box::pin(set(shared, &client, &video, None, &scope)).await
        }
    }
}

async fn upload(
    shared: &Shared,
    client: &Client,
    file: &Path,
    name: Option<String>,
) -> Result<(), Error> {
    let bytes = read_file(file)?;
    let stem = file.file_stem().unwrap_or_default().to_string_lossy();
    let query = [("name", name.unwrap_or_else(|| stem.into_owned()))];
    let lut: Lut = client.post_file("/luts", &query, bytes).await?;
    print(shared, &lut, || {
        for warning in &lut.warnings {
            print_notice(&format!("Warning: {warning}"));
        }
        format!("Uploaded the LUT {} ({}).", lut.name, lut.blake3)
    });
    Ok(())
}

async fn rename(shared: &Shared, client: &Client, lut: String, name: String) -> Result<(), Error> {
    let luts: Vec<Lut> = client.fetch("/luts", &[]).await?;
    let found = resolve(&luts, &lut, Accept::Exact)?.ok_or_else(|| {
        Error::new(Kind::NotFound, format!("there is no LUT {lut:?}"))
            .hint("list them with `reelmesh luts ls`")
    })?;
    let (path, change) = (format!("/luts/{}", found.blake3), LutChange { name });
    let renamed: Lut = client.send_json(Method::PATCH, &path, &change).await?;
    print(shared, &renamed, || {
        format!("Renamed the LUT {} to {}.", found.name, renamed.name)
    });
    Ok(())
}

async fn show(
    shared: &Shared,
    client: &Client,
    video: &str,
    file: Option<&Path>,
    force: bool,
) -> Result<(), Error> {
    let luts: Vec<Lut> = client.fetch("/luts", &[]).await?;
    let video = client.video(video).await?;
    let transform = video.colour_transform.as_ref();

    if let Some(file) = file {
        let mut part = Part::named(file, force)?;
        let shown = transform
            .filter(|it| it.colour_transform != "off")
            .ok_or_else(|| {
                Error::new(Kind::NotFound, format!("{} has no LUT", video.filename)).hint(
                    "choose one from `reelmesh luts ls`, and apply it with `reelmesh luts set`",
                )
            })?;

        let mut source = format!("/luts/{}", shown.colour_transform);
        if shown.source_colour.is_some_and(|colour| colour.full_range) {
            source.push_str("?full_range=true");
        }
        client.download(&source, &mut part).await?;
        part.commit()?;
    }

    if shared.json {
        output::report(file, crate::json!(transform));
    } else {
        output::report(
            file,
            format!("{}: {}", video.filename, describe(&luts, transform)),
        );
    }
    Ok(())
}

/// Applies `lut`, or else the default.
async fn set(
    shared: &Shared,
    client: &Client,
    video: &str,
    lut: Option<String>,
    scope: &Scope,
) -> Result<(), Error> {
    let luts: Vec<Lut> = client.fetch("/luts", &[]).await?;
    let video = client.video(video).await?;
    let change = ColourTransformChange {
        colour_transform: lut.map(|lut| by_name(&luts, lut)).transpose()?,
        chosen_for: match scope.chosen_for.as_str() {
            "camera" => ChosenFor::Camera,
            "project" => ChosenFor::Project,
            _ => ChosenFor::Video,
        },
    };

    let path = format!("/videos/{}/look", video.id);
    if !scope
        .impact
        .announce(shared, client, &path, &change)
        .await?
    {
        return Ok(());
    }
    let transform: Option<ColourTransform> = client.send_json(Method::PUT, &path, &change).await?;
    print(shared, &transform, || {
        format!(
            "{}: {}",
            video.filename,
            describe(&luts, transform.as_ref())
        )
    });
    Ok(())
}

/// Returns the hash of the LUT with this name, or `text` unchanged if there is none.
pub(super) fn by_name(luts: &[Lut], text: String) -> Result<String, Error> {
    let found = resolve(luts, &text, Accept::Exact)?;
    Ok(found.map_or(text, |lut| lut.blake3.clone()))
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn list(shared: &Shared, client: &Client) -> Result<(), Error> {
    let luts: Vec<Lut> = client.fetch("/luts", &[]).await?;
    let curves = curves::ALL.iter().map(|curve| (curve.name, curve.title));
    let luts = luts
        .iter()
        .map(|lut| (lut.blake3.as_str(), lut.name.as_str()));
    let all: Vec<_> = curves.chain(luts).collect();
    if shared.json {
        for (transform, name) in all {
            println!("{}", serde_json::json!({ "look": transform, "name": name }));
        }
        return Ok(());
    }
    let rows: Vec<_> = all
        .iter()
        .map(|(transform, name)| [(*transform).to_owned(), (*name).to_owned()])
        .collect();
    table::print(["ID", "NAME"], &rows);
    Ok(())
}

fn describe(luts: &[Lut], transform: Option<&ColourTransform>) -> String {
    // A video that only has a grade has the transform `off`, which no user has chosen.
    let transform = transform.filter(|it| it.chosen_for.is_some() || it.colour_transform != "off");
    let Some(transform) = transform else {
        return "no LUT".to_owned();
    };
    let lut = luts
        .iter()
        .find(|lut| lut.blake3 == transform.colour_transform);
    let name = lut.map_or(transform.colour_transform.as_str(), |lut| lut.name.as_str());
    let by = match transform.chosen_for {
        None => "detected from the file",
        Some(ChosenFor::Video) => "set for the video",
        Some(ChosenFor::Camera) => "set for its camera",
        Some(ChosenFor::Project) => "set for its project",
    };
    format!("{name}, {by}")
}
