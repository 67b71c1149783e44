//! `reelmesh grades`: shows, sets, imports and exports the grades (ASC CDL) of videos.

use std::path::{Path, PathBuf};

use api_types::editing::grade::{GradeImport, ImportedGrade};
use api_types::library::video::Video;
use protocol::grade::{Cdl, Decimal, numbers};
use protocol::id::ProjectId;
use reqwest::Method;

use super::impact;
use super::timeline_import::read_file;
use crate::access::projects::find_project;
use crate::client::Client;
use crate::client::places::Places;
use crate::missing::{self, Missing};
use crate::output::Part;
use crate::output::print;
use crate::progress::Bars;
use crate::{Error, Kind, Shared, examples, table};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Action {
    /// Show the grade of a video.
    #[command(after_help = examples!("grades show sh010"))]
    Show {
        /// Name or ID of the video.
        video: String,
    },
    /// Set the grade of a video from a file or from numbers.
    #[command(after_help = examples!("grades set sh010 sh010.cdl", "grades set sh010 --slope 1.1,1,0.9 --saturation 0.85"))]
    Set(SetArgs),
    /// Give many videos their grades, which are matched by name.
    #[command(after_help = examples!("grades import show.ccc --project Coast", "grades import reel1.edl --dry-run"))]
    Import {
        /// Files with grades: `.cdl`, `.cc`, `.ccc`, EDL or ALE.
        #[arg(value_name = "FILE", required = true)]
        files: Vec<PathBuf>,
        /// Match only the videos of this project.
        #[arg(long, value_name = "PROJECT")]
        project: Option<String>,
        /// Apply a grade that matches several videos, such as the plate and the comp of a shot, to
        /// all of them.
        #[arg(long)]
        all_matches: bool,
        /// Show what would be imported, without changing anything.
        #[arg(long)]
        dry_run: bool,
        #[command(flatten)]
        partial: missing::Args,
    },
    /// Save the grade of a video as a `.cdl` or `.cc` file.
    #[command(after_help = examples!("grades export sh010 -o sh010.cc"))]
    Export {
        /// Name or ID of the video.
        video: String,
        /// The file to write. It is a `.cdl` file unless its name ends in `.cc`.
        #[arg(short, long, value_name = "FILE", default_value = "-")]
        output: PathBuf,
        /// Replace an existing file.
        #[arg(long)]
        force: bool,
    },
    /// Remove the grade of a video.
    #[command(after_help = examples!("grades rm A001C003.mov"))]
    Rm {
        /// Name or ID of the video.
        video: String,
    },
}

#[derive(Debug, clap::Args)]
pub(crate) struct SetArgs {
    /// Name or ID of the video.
    video: String,
    /// A `.cdl`, `.cc` or `.ccc` file, an EDL or an ALE.
    #[arg(
        required_unless_present_any = ["slope", "offset", "power", "saturation"],
        conflicts_with_all = ["slope", "offset", "power", "saturation"]
    )]
    file: Option<PathBuf>,
    /// The ID or clip name of the grade in a file that has several [default: the video's name].
    #[arg(long, value_name = "NAME", requires = "file")]
    name: Option<String>,
    /// The slope. Numbers that you leave out stay unchanged.
    #[arg(long, value_name = "R,G,B", value_parser = numbers::<3>)]
    slope: Option<[Decimal; 3]>,
    /// The offset.
    #[arg(long, value_name = "R,G,B", value_parser = numbers::<3>, allow_hyphen_values = true)]
    offset: Option<[Decimal; 3]>,
    /// The power.
    #[arg(long, value_name = "R,G,B", value_parser = numbers::<3>)]
    power: Option<[Decimal; 3]>,
    /// The saturation.
    #[arg(long, value_name = "NUMBER")]
    saturation: Option<Decimal>,
    #[command(flatten)]
    impact: impact::Args,
}

pub(crate) async fn run(shared: &Shared, action: Action) -> Result<(), Error> {
    let client = Client::new(shared)?;
    match action {
        Action::Show { video } => {
            let video = client.video(&video).await?;
            show(shared, &video, video.grade);
        }
        Action::Set(args) => Box::pin(set(shared, &client, args)).await?,
        Action::Import {
            files,
            project,
            all_matches,
            dry_run,
            partial,
        } => {
            let project = match project {
                Some(name) => Some(find_project(&client, &name).await?.id),
                None => None,
            };
            import(
                shared,
                &client,
                &files,
                project,
                all_matches,
                dry_run,
                partial,
            )
            .await?;
        }
        Action::Export {
            video,
            output,
            force,
        } => {
            let video = client.video(&video).await?;
            let is_cc = output
                .extension()
                .is_some_and(|it| it.eq_ignore_ascii_case("cc"));
            let query = [("format", if is_cc { "cc" } else { "cdl" }.to_owned())];
            let path = format!("/videos/{}/grade/export", video.id);
            let file = client.bytes(&path, &query).await?;
            let mut part = Part::named(&output, force)?;
            part.write(&file)?;
            part.commit()?;
        }
        Action::Rm { video } => {
            let video = client.video_exact(&video).await?;
            let path = format!("/videos/{}/grade", video.id);
            client.delete(&path).await?;
            show(shared, &video, None);
        }
    }
    Ok(())
}

async fn set(shared: &Shared, client: &Client, args: SetArgs) -> Result<(), Error> {
    let video = client.video(&args.video).await?;
    let path = format!("/videos/{}/grade", video.id);
    let grade = if let Some(file) = &args.file {
        let mut query = vec![("dry_run", "true".to_owned())];
        query.extend(args.name.map(|name| ("name", name)));
        let (path, bytes) = (format!("{path}/import"), read_file(file)?);
        let parsed: Option<Cdl> = client.post_file(&path, &query, bytes).await?;
        parsed.unwrap_or(Cdl::IDENTITY)
    } else {
        let current = video.grade.unwrap_or(Cdl::IDENTITY);
        Cdl {
            slope: args.slope.unwrap_or(current.slope),
            offset: args.offset.unwrap_or(current.offset),
            power: args.power.unwrap_or(current.power),
            saturation: args.saturation.unwrap_or(current.saturation),
        }
    };

    if args.impact.announce(shared, client, &path, &grade).await? {
        let saved = client.send_json(Method::PUT, &path, &grade).await?;
        show(shared, &video, saved);
    }
    Ok(())
}

fn show(shared: &Shared, video: &Video, grade: Option<Cdl>) {
    print(shared, &grade, || {
        let Some(grade) = grade else {
            return table::printable(&format!("{} has no grade.", video.filename));
        };
        let ([slope, offset, power], saturation) = (grade.triples(), grade.saturation);
        format!(
            "slope        {slope}\noffset       {offset}\npower        {power}\nsaturation   {saturation}"
        )
    });
}

async fn import(
    shared: &Shared,
    client: &Client,
    files: &[PathBuf],
    project: Option<ProjectId>,
    all_matches: bool,
    dry_run: bool,
    partial: missing::Args,
) -> Result<(), Error> {
    let mut missing = Missing::new(&Bars::new(shared), partial);
    let mut has_match = false;
    for file in files {
        let mut query = vec![
            ("dry_run", dry_run.to_string()),
            ("all_matches", all_matches.to_string()),
            ("filename", name_of(file)),
        ];
        query.extend(project.map(|id| ("project", id.to_string())));
        let bytes = read_file(file)?;
        let result: GradeImport = client.post_file("/grades/import", &query, bytes).await?;
        has_match |= result.grades.iter().any(|grade| grade.reason.is_none());
        let videos = result.grades.iter().flat_map(|it| &it.videos);
        let videos = videos.filter(|_| !shared.json);
        let videos = videos
            .map(|it| (it.video_id, it.filename.as_str()))
            .collect();
        let places = Places::fetch(client, videos).await;
        print(shared, &result, || {
            let grades = result.grades.iter();
            let mut lines: Vec<String> = grades.map(|it| describe(it, &places)).collect();
            let verb = if dry_run { "would change" } else { "changed" };
            let count = table::count(result.changed_videos, "video");
            lines.push(format!("{} {verb} {count}.", file.display()));
            lines.extend(impact::describe(result.files));
            table::printable_lines(&lines)
        });

        for grade in &result.grades {
            if let Some(reason) = &grade.reason {
                missing.add(&grade.name, reason);
            }
        }
    }
    if has_match {
        return missing.check("import", "grade");
    }
    Err(
        Error::new(Kind::NotFound, "no grade was matched to a video")
            .hint("set it on one video with `reelmesh grades set VIDEO FILE`"),
    )
}

fn name_of(file: &Path) -> String {
    let name = file.file_name().unwrap_or_default();
    name.to_string_lossy().into_owned()
}

fn describe(grade: &ImportedGrade, places: &Places) -> String {
    let mut parts = vec![format!("{}:", grade.name)];
    parts.extend(
        grade
            .reason
            .iter()
            .map(|reason| format!("skipped. {reason}")),
    );
    let videos = grade.videos.iter();
    parts.extend(videos.map(|it| places.name(it.video_id, &it.filename)));
    parts.join(" ")
}
