//! `reelmesh luts`: uploads LUTs, and chooses the LUT or colour transform for log footage.

use std::path::{Path, PathBuf};

use api_types::editing::colour_transform::{ChosenFor, ColourTransform, ColourTransformChange};
use api_types::editing::proxy::{Lut, LutChange};
use media::colour_transforms::curves;
use reqwest::Method;

use super::timeline_import::read_file;
use crate::access::users::print;
use crate::client::Client;
use crate::client::matching::{Accept, resolve};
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

#[derive(Debug, Default, clap::Args)]
struct Scope {
    /// Apply the change to this video, to all videos from its camera in the project, or to the whole
    /// project.
    #[arg(long = "for", value_name = "SCOPE", default_value = "video", value_parser = ["video", "camera", "project"])]
    chosen_for: String,
}

// The released `reelmesh look`, which can express every `luts` command.
#[derive(Debug, Default, clap::Args)]
pub(crate) struct LookArgs {
    /// Name or ID of a video. Without one, all colour transforms and LUTs are listed.
    video: Option<String>,
    /// Colour transform to apply: a log curve such as `s-log3`, the name or hash of a LUT, or
    /// `off`.
    #[arg(conflicts_with = "reset")]
    #[arg(id = "look", value_name = "LOOK")]
    colour_transform: Option<String>,
    #[command(flatten)]
    scope: Scope,
    /// Reset the choice to the default.
    #[arg(long, requires = "video")]
    reset: bool,
    /// Save the video's colour transform as a `.cube` LUT for an NLE.
    #[arg(short, long, value_name = "FILE", requires = "video")]
    output: Option<PathBuf>,
    /// Replace an existing file.
    #[arg(long, requires = "output")]
    force: bool,
}

impl Args {
    pub(crate) async fn run(self, shared: &Shared) -> Result<(), Error> {
        let args = match self.action.unwrap_or(Action::Ls) {
            Action::Upload { file, name } => return upload(shared, &file, name).await,
            Action::Rename { lut, name } => return rename(shared, lut, name).await,
            Action::Ls => LookArgs::default(),
            Action::Show {
                video,
                output,
                force,
            } => LookArgs {
                video: Some(video),
                output,
                force,
                ..LookArgs::default()
            },
            Action::Set { video, lut, scope } => LookArgs {
                video: Some(video),
                colour_transform: Some(lut),
                scope,
                ..LookArgs::default()
            },
            Action::Reset { video, scope } => LookArgs {
                video: Some(video),
                scope,
                reset: true,
                ..LookArgs::default()
            },
        };
        Box::pin(run(shared, args)).await
    }
}

async fn upload(shared: &Shared, file: &Path, name: Option<String>) -> Result<(), Error> {
    let bytes = read_file(file)?;
    let stem = file.file_stem().unwrap_or_default().to_string_lossy();
    let query = [("name", name.unwrap_or_else(|| stem.into_owned()))];
    let lut: Lut = Client::new(shared)?
        .post_file("/luts", &query, bytes)
        .await?;
    print(shared, &lut, || {
        for warning in &lut.warnings {
            print_notice(&format!("Warning: {warning}"));
        }
        format!("Uploaded the LUT {} ({}).", lut.name, lut.blake3)
    });
    Ok(())
}

async fn rename(shared: &Shared, lut: String, name: String) -> Result<(), Error> {
    let client = Client::new(shared)?;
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

pub(crate) async fn run(shared: &Shared, args: LookArgs) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let luts: Vec<Lut> = client.fetch("/luts", &[]).await?;
    let Some(name) = &args.video else {
        list(shared, &luts);
        return Ok(());
    };
    let video = client.video(name).await?;
    let file = args.output.as_deref();
    let part = file.map(|file| Part::named(file, args.force)).transpose()?;
    let no_lut = || {
        Error::new(Kind::NotFound, format!("{} has no LUT", video.filename))
            .hint("choose one from `reelmesh luts ls`, and apply it with `reelmesh luts set`")
    };
    if part.is_some() && args.colour_transform.as_deref() == Some("off") {
        return Err(no_lut());
    }
    let mut transform = video.colour_transform;
    if args.colour_transform.is_some() || args.reset {
        let change = ColourTransformChange {
            colour_transform: args
                .colour_transform
                .map(|transform| by_name(&luts, transform))
                .transpose()?,
            chosen_for: match args.scope.chosen_for.as_str() {
                "camera" => ChosenFor::Camera,
                "project" => ChosenFor::Project,
                _ => ChosenFor::Video,
            },
        };
        let path = format!("/videos/{}/look", video.id);
        transform = client.send_json(Method::PUT, &path, &change).await?;
    }
    if let Some(mut part) = part {
        let shown = transform
            .as_ref()
            .filter(|transform| transform.colour_transform != "off");
        let shown = shown.ok_or_else(no_lut)?;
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
            format!(
                "{}: {}",
                video.filename,
                describe(&luts, transform.as_ref())
            ),
        );
    }
    Ok(())
}

/// Returns the hash of the LUT with this name, or `text` unchanged if there is none.
fn by_name(luts: &[Lut], text: String) -> Result<String, Error> {
    let found = resolve(luts, &text, Accept::Exact)?;
    Ok(found.map_or(text, |lut| lut.blake3.clone()))
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn list(shared: &Shared, luts: &[Lut]) {
    let curves = curves::ALL.iter().map(|curve| (curve.name, curve.title));
    let luts = luts
        .iter()
        .map(|lut| (lut.blake3.as_str(), lut.name.as_str()));
    let all: Vec<_> = curves.chain(luts).collect();
    if shared.json {
        for (transform, name) in all {
            println!("{}", serde_json::json!({ "look": transform, "name": name }));
        }
        return;
    }
    let rows: Vec<_> = all
        .iter()
        .map(|(transform, name)| [(*transform).to_owned(), (*name).to_owned()])
        .collect();
    table::print_released(["LOOK", "NAME"], &rows);
}

fn describe(luts: &[Lut], transform: Option<&ColourTransform>) -> String {
    // A video that only has a grade has the transform `off`, which no user has chosen.
    let transform = transform.filter(|it| it.chosen_for.is_some() || it.colour_transform != "off");
    let Some(transform) = transform else {
        return table::term("no LUT", "no look").to_owned();
    };
    let lut = luts
        .iter()
        .find(|lut| lut.blake3 == transform.colour_transform);
    let name = lut.map_or(transform.colour_transform.as_str(), |lut| lut.name.as_str());
    let by = match transform.chosen_for {
        None => table::term("detected from the file", "named by the file"),
        Some(ChosenFor::Video) => table::term("set for the video", "chosen for the video"),
        Some(ChosenFor::Camera) => table::term("set for its camera", "chosen for its camera"),
        Some(ChosenFor::Project) => table::term("set for its project", "chosen for its project"),
    };
    format!("{name}, {by}")
}
