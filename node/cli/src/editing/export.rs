//! Exports subclips, comments and string-outs in NLE interchange formats.

use std::io::Write as _;
use std::path::{Path, PathBuf};

use api_types::library::download::MISSING_FILES_HEADER;
use percent_encoding::percent_decode_str;
use reqwest::header::HeaderMap;

use crate::client::Client;
use crate::missing::{self, Missing};
use crate::progress::{Bars, print_notice};
use crate::{Error, Kind, Shared, output};
use media::interchange::Format;
use media::interchange::ale::VideoFormat;

/// Response header with warnings about data that the format could not represent.
const WARNINGS_HEADER: &str = "reelmesh-remarks";

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Names or IDs of the videos.
    #[arg(required = true)]
    videos: Vec<String>,
    #[command(flatten)]
    options: Options,
}

#[derive(Debug, clap::Args)]
pub(super) struct Options {
    /// Export format.
    #[arg(long, value_parser = Format::ALL.map(Format::as_str))]
    format: String,
    #[command(flatten)]
    links: LinkOptions,
    /// Start a CSV on standard output with the byte-order mark that Excel needs. Files always have it.
    #[arg(long)]
    bom: bool,
    /// File to write [default: standard output].
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Replace an existing file.
    #[arg(long, requires = "output")]
    force: bool,
    #[command(flatten)]
    partial: missing::Args,
}

/// How an exported timeline refers to its media.
#[derive(Debug, clap::Args)]
pub(super) struct LinkOptions {
    /// Media to link to: the originals, or the latest proxy of each video.
    #[arg(long, value_parser = ["originals", "proxies"], default_value = "originals")]
    media: String,
    /// Media folder on the editing machine. Each card's folder structure is kept under this folder,
    /// and `{card}` is replaced with the card's name [default: file names, with folders only if
    /// several files have the same name].
    #[arg(long, value_name = "FOLDER")]
    media_folder: Option<String>,
    /// Format of the Media Composer project that imports the ALE [default: 1080].
    #[arg(long, value_name = "FORMAT", value_parser = VideoFormat::ALL.map(VideoFormat::as_str))]
    ale_video_format: Option<String>,
    /// Keep reel names of up to 32 characters in an EDL. With `=false`, those with more than 8 are
    /// replaced [default: only if a reel needs it].
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    long_reels: Option<bool>,
}

impl LinkOptions {
    pub(super) fn query<'a>(&self) -> Vec<(&'a str, String)> {
        let all = [
            ("media", Some(self.media.clone())),
            ("media_folder", self.media_folder.clone()),
            ("ale_video_format", self.ale_video_format.clone()),
            ("long_reels", self.long_reels.map(|it| it.to_string())),
        ];
        all.into_iter()
            .filter_map(|(name, value)| Some((name, value?)))
            .collect()
    }
}

/// The formats of `comments export`. The first is the default.
const COMMENT_FORMATS: [Format; 4] = [
    Format::ResolveMarkers,
    Format::PremiereMarkers,
    Format::AvidMarkers,
    Format::Csv,
];

#[derive(Debug, clap::Args)]
pub(crate) struct CommentArgs {
    /// Name or ID of the video.
    video: String,
    /// Export format.
    #[arg(long, value_parser = COMMENT_FORMATS.map(Format::as_str), default_value = COMMENT_FORMATS[0].as_str())]
    format: String,
    /// Start a CSV on standard output with the byte-order mark that Excel needs. Files always have it.
    #[arg(long)]
    bom: bool,
    /// File to write [default: standard output].
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Replace an existing file.
    #[arg(long, requires = "output")]
    force: bool,
}

impl From<CommentArgs> for Args {
    fn from(args: CommentArgs) -> Self {
        Self {
            videos: vec![args.video],
            options: Options {
                format: args.format,
                links: LinkOptions {
                    media: "originals".to_owned(),
                    media_folder: None,
                    ale_video_format: None,
                    long_reels: None,
                },
                bom: args.bom,
                output: args.output,
                force: args.force,
                partial: missing::Args::default(),
            },
        }
    }
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let mut ids = Vec::new();
    for name in &args.videos {
        ids.push(client.video(name).await?.id);
    }
    let mut query = Vec::new();
    let path = if let [id] = ids.as_slice() {
        format!("/videos/{id}/export")
    } else {
        let ids: Vec<String> = ids.iter().map(ToString::to_string).collect();
        query.push(("videos", ids.join(",")));
        "/export".to_owned()
    };
    save(shared, &client, &path, query, &args.options).await
}

/// Fetches the export at the API path `path`, and writes it.
pub(super) async fn save(
    shared: &Shared,
    client: &Client,
    path: &str,
    mut query: Vec<(&str, String)>,
    args: &Options,
) -> Result<(), Error> {
    query.push(("format", args.format.clone()));
    query.extend(args.links.query());
    let file = args.output.as_deref();
    if args.bom || file.is_some_and(|file| !output::is_stdout(file)) {
        query.push(("bom", "true".to_owned()));
    }
    let (document, headers) = client.bytes_with(path, &query).await?;
    let target = file.map(|file| (file, args.force));
    write(
        shared,
        &args.format,
        target,
        &document,
        warnings(&headers).as_deref(),
    )?;

    let bars = Bars::for_output(shared, file.unwrap_or_else(|| Path::new(".")));
    let mut missing = Missing::new(&bars, args.partial);
    add_missing_proxies(&headers, &mut missing);
    missing.check("export", "proxy file")
}

/// Decodes the value of [`WARNINGS_HEADER`].
pub(super) fn warnings(headers: &HeaderMap) -> Option<String> {
    let warnings = percent_decode_str(headers.get(WARNINGS_HEADER)?.to_str().ok()?);
    Some(warnings.decode_utf8_lossy().into_owned())
}

/// Reports the videos of an export that lack the requested proxy. Its warnings name them.
pub(super) fn add_missing_proxies(headers: &HeaderMap, missing: &mut Missing) {
    let count = headers.get(MISSING_FILES_HEADER);
    let count = count.and_then(|count| count.to_str().ok()?.parse().ok());
    let reason = "The export links to the original of a video without a finished proxy.";
    missing.add_several(count.unwrap_or(0), "proxy file", reason);
}

/// Writes an export to standard output, or to `target`: a file, and whether to replace it.
#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) fn write(
    shared: &Shared,
    format: &str,
    target: Option<(&Path, bool)>,
    document: &[u8],
    warnings: Option<&str>,
) -> Result<(), Error> {
    if let Some(warnings) = warnings
        && !shared.json
    {
        // Print to standard error, because the document may go to standard output.
        print_notice(warnings);
    }
    let Some((path, force)) = target else {
        if shared.json {
            let text = String::from_utf8_lossy(document);
            let value =
                serde_json::json!({ "format": format, "document": text, "remarks": warnings });
            println!("{value}");
            return Ok(());
        }
        return std::io::stdout().write_all(document).map_err(|error| {
            Error::new(
                Kind::Failed,
                format!("cannot write to standard output: {error}"),
            )
        });
    };
    output::write(path, document, force)?;
    if shared.json {
        let value = serde_json::json!({ "format": format, "file": path, "remarks": warnings });
        output::report(Some(path), value);
    } else {
        output::report(Some(path), format!("Exported to {}.", output::name(path)));
    }
    Ok(())
}
