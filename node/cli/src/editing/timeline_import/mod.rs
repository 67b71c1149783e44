//! `reelmesh subclips import`: turns an NLE timeline into subclips, files or a new timeline.

pub(super) mod files;

use std::path::{Path, PathBuf};

use api_types::editing::timeline_import::{
    Import, ImportCandidate, ImportCut, ImportCuts, ImportLine, ImportMatch, ImportOutcome,
    ImportedSubclips,
};
use serde_json::json;

use super::export;
use super::quality::QualityArgs;
use crate::client::Client;
use crate::client::places::Places;
use crate::missing::{self, Missing};
use crate::output::{self, Folder, Interrupt};
use crate::progress::{Bars, print_notice};
use crate::{Error, Kind, Shared, table};
use media::interchange::Format;

/// Maximum number of events per request, so that no request takes long.
const AT_ONCE: usize = 200;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Timeline file to import: EDL, ALE, FCPXML, FCP 7 XML, OTIO, or a CSV file with columns such
    /// as File, In and Out.
    #[arg(value_name = "FILE")]
    list: PathBuf,
    /// Show which video each event matches, without creating anything.
    #[arg(long)]
    dry_run: bool,
    /// Name or ID of the video to use for all events, if the timeline doesn't identify its source
    /// media.
    #[arg(long)]
    video: Option<String>,
    /// Frames to add before and after each event.
    #[arg(long, value_name = "FRAMES", default_value_t = 0)]
    handles: u64,
    /// List only matched events, not those that need review or have no match.
    #[arg(long)]
    matched_only: bool,
    /// Render each event as a file, and download it into this folder.
    #[arg(long, value_name = "FOLDER", conflicts_with_all = ["dry_run", "format"])]
    files: Option<PathBuf>,
    /// Replace existing files.
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    partial: missing::Args,
    #[command(flatten)]
    quality: QualityArgs,
    /// Write a new timeline in this format instead of creating subclips. It has only cuts, and
    /// doesn't keep transitions, speed changes, the track layout or the record start.
    #[arg(long, value_name = "FORMAT", requires = "output",
        conflicts_with = "dry_run", value_parser = Format::ALL.map(Format::as_str))]
    format: Option<String>,
    /// File to write the new timeline to.
    #[arg(short, long, value_name = "FILE", requires = "format")]
    output: Option<PathBuf>,
    #[command(flatten)]
    links: export::LinkOptions,
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let list = read(&args.list)?;
    let client = Client::new(shared)?;
    let mut query = Vec::new();
    if let Some(video) = &args.video {
        query.push(("video", client.video(video).await?.id.to_string()));
    }
    if args.format.is_some() {
        query.extend(["repeats", "stills_and_audio"].map(|name| (name, "true".to_owned())));
    }
    let import: Import = client.post_file("/imports", &query, list).await?;
    if !shared.json && !args.output.as_deref().is_some_and(output::is_stdout) {
        let videos = import.lines.iter().flat_map(|it| &it.candidates);
        let videos = videos
            .map(|it| (it.video_id, it.filename.as_str()))
            .collect();
        let places = Box::pin(Places::fetch(&client, videos)).await;
        show(&args, &import, &places);
    }
    let request = ImportCuts {
        cuts: import.lines.iter().filter_map(sure).collect(),
        handles: args.handles,
        files: args.files.is_some(),
        mode: args.quality.mode(),
        original_quality: args.quality.is_original(),
        preset: args.quality.preset(),
        title: import.title.clone(),
        frame_rate: import.frame_rate,
    };
    let mut made = None;
    let mut files = Vec::new();
    let bars = Bars::for_output(
        shared,
        args.output.as_deref().unwrap_or_else(|| Path::new(".")),
    );
    let mut missing = Missing::new(&bars, args.partial);
    if let (Some(format), Some(output)) = (&args.format, &args.output) {
        write(&client, &args, format, output, &request, &mut missing).await?;
        files.push(output.clone());
    } else if !args.dry_run {
        let applied = apply(&bars, &client, &args, &request).await?;
        files = applied.files;
        made = Some(applied.made);
    }

    print_summary(shared, &args, &import, made.as_ref(), &files);
    for (name, reason) in skipped(&import, made.as_ref()) {
        missing.add(&name, &reason);
    }
    missing.add_several(
        import.unreadable_events,
        "event",
        "The timeline is unreadable there.",
    );
    missing.check("import", "item")
}

/// Reads a timeline file. Final Cut Pro can also export a bundle, which is a folder that contains
/// one.
pub(super) fn read(path: &Path) -> Result<Vec<u8>, Error> {
    let inner = path.join("Info.fcpxml");
    read_file(if path.is_dir() { &inner } else { path })
}

/// Reads a file exported by an NLE.
pub(crate) fn read_file(path: &Path) -> Result<Vec<u8>, Error> {
    std::fs::read(path).map_err(|error| {
        let kind = match error.kind() {
            std::io::ErrorKind::NotFound => Kind::NotFound,
            _ => Kind::Failed,
        };
        Error::new(kind, format!("cannot read {}: {error}", path.display()))
    })
}

/// The EDL's number of an event, or else its position.
pub(super) fn event_number(line: &ImportLine) -> u32 {
    let digits = line.event.split(|c: char| !c.is_ascii_digit()).next();
    digits
        .and_then(|digits| digits.parse().ok())
        .unwrap_or(line.line)
}

/// Confirms an event for import. Returns `None` unless its match is unambiguous.
fn sure(line: &ImportLine) -> Option<ImportCut> {
    let markers_only = match line.matched {
        ImportMatch::Sure => false,
        ImportMatch::Marker if line.reason.is_none() => true,
        _ => return None,
    };
    let video = line.candidates.first()?;
    Some(ImportCut {
        video_id: video.video_id,
        in_frame: video.in_frame,
        out_frame: video.out_frame,
        name: line.name.clone(),
        markers: line.markers.clone(),
        markers_only,
        held_frames: video.held_frames,
        hold_ms: video.hold_ms,
    })
}

/// The result of an import.
struct Applied {
    made: ImportedSubclips,
    files: Vec<PathBuf>,
}

/// Creates the subclips, files and markers. If that fails, the new subclips are deleted again.
async fn apply(
    bars: &Bars,
    client: &Client,
    args: &Args,
    request: &ImportCuts,
) -> Result<Applied, Error> {
    let mut interrupt = Interrupt::listen();
    let mut made = ImportedSubclips {
        new_subclips: 0,
        new_markers: 0,
        subclips: Vec::new(),
        warnings: Vec::new(),
    };
    let work = async {
        for cuts in request.cuts.chunks(AT_ONCE) {
            let cuts = cuts.iter().map(|cut| ImportCut {
                markers: Vec::new(),
                ..cut.clone()
            });
            // Interruptible only between requests: the rollback needs the ids in the response.
            let some = post(client, request, cuts.collect()).await?;
            made.new_subclips += some.new_subclips;
            made.subclips.extend(some.subclips);
            made.warnings.extend(some.warnings);
            interrupt.guard(async { Ok(()) }).await?;
        }
        made.warnings.dedup();

        let rest = async {
            let Some(root) = &args.files else {
                return add_markers(client, request, &mut made)
                    .await
                    .map(|()| Vec::new());
            };
            let folder = Folder::new(root, args.force);
            let mut parts = files::download(bars, client, &mut made, &folder).await?;
            folder.prepare(&mut parts).await?;
            add_markers(client, request, &mut made).await?;
            folder.commit(parts).await
        };
        interrupt.guard(Box::pin(rest)).await
    };
    match work.await {
        Ok(files) => Ok(Applied { made, files }),
        Err(error) => {
            let new = made
                .subclips
                .iter()
                .filter(|subclip| subclip.outcome == ImportOutcome::New);
            let paths: Vec<String> = new
                .filter_map(|subclip| Some(format!("/clips/{}", subclip.subclip_id?)))
                .collect();
            Err(client.roll_back(&mut interrupt, &paths, error).await)
        }
    }
}

/// Creates the markers of the events. This comes last, because it cannot be rolled back.
async fn add_markers(
    client: &Client,
    request: &ImportCuts,
    made: &mut ImportedSubclips,
) -> Result<(), Error> {
    let cuts = request.cuts.iter().zip(&mut made.subclips);
    let mut cuts: Vec<_> = cuts.filter(|(cut, _)| !cut.markers.is_empty()).collect();
    for cuts in cuts.chunks_mut(AT_ONCE) {
        let markers = cuts.iter().map(|(cut, _)| ImportCut {
            markers_only: true,
            ..(*cut).clone()
        });
        let some = post(client, request, markers.collect()).await?;
        made.new_markers += some.new_markers;
        for ((cut, subclip), result) in cuts.iter_mut().zip(some.subclips) {
            if cut.markers_only {
                **subclip = result;
            } else if subclip.reason.is_none() {
                subclip.reason = result.reason;
            }
        }
    }
    Ok(())
}

async fn post(
    client: &Client,
    request: &ImportCuts,
    cuts: Vec<ImportCut>,
) -> Result<ImportedSubclips, Error> {
    let some = ImportCuts {
        cuts,
        title: None,
        preset: request.preset.clone(),
        ..*request
    };
    client.post_json("/imports/clips", &some).await
}

/// Writes the events as a new timeline.
async fn write(
    client: &Client,
    args: &Args,
    format: &str,
    file: &Path,
    request: &ImportCuts,
    missing: &mut Missing,
) -> Result<(), Error> {
    let mut query = vec![("format", format.to_owned())];
    query.extend(args.links.query());
    query.push(("bom", (!output::is_stdout(file)).to_string()));

    let (document, headers) = client
        .post_for_document("/imports/list", &query, request)
        .await?;
    if let Some(warnings) = export::warnings(&headers) {
        print_notice(&warnings);
    }
    export::add_missing_proxies(&headers, missing);
    output::write(file, &document, args.force)
}

/// The in and out points: frame numbers for an image sequence, and otherwise timecodes.
fn points(video: &ImportCandidate) -> [String; 2] {
    match (video.in_frame_number, video.out_frame_number) {
        (Some(start), Some(end)) => [start.to_string(), end.to_string()],
        _ => [video.start.clone(), video.end.clone()],
    }
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn show(args: &Args, import: &Import, places: &Places) {
    let is_shown = |line: &&ImportLine| !args.matched_only || line.matched == ImportMatch::Sure;
    let row = |line: &ImportLine| {
        let matched = match line.matched {
            ImportMatch::Sure => "matched",
            ImportMatch::Doubtful => "needs review",
            ImportMatch::Missing => "no match",
            ImportMatch::Marker => "marker",
        };
        let video = line.candidates.first();
        let [start, end] = video.map(points).unwrap_or_default();
        [
            event_number(line).to_string(),
            line.media.clone(),
            matched.to_owned(),
            video.map_or_else(String::new, |it| places.name(it.video_id, &it.filename)),
            start,
            end,
        ]
    };
    let rows: Vec<_> = import.lines.iter().filter(is_shown).map(row).collect();
    table::print(["EVENT", "MEDIA", "MATCH", "VIDEO", "IN", "OUT"], &rows);
    for line in import.lines.iter().filter(is_shown) {
        let Some(reason) = &line.reason else {
            continue;
        };
        println!("Event {}: {reason}", event_number(line));
        for video in &line.candidates {
            let card = video.card.as_ref();
            let card = card.map_or_else(String::new, |card| format!(" on {card}"));
            let [start, end] = points(video);
            println!(
                "    {} {}{card}, {start} to {end}",
                video.video_id,
                places.name(video.video_id, &video.filename)
            );
        }
    }
    for warning in &import.warnings {
        print_notice(warning);
    }
}

/// Prints what was created.
fn print_summary(
    shared: &Shared,
    args: &Args,
    import: &Import,
    made: Option<&ImportedSubclips>,
    files: &[PathBuf],
) {
    if shared.json {
        let result = json!({ "import": import, "made": made, "files": files });
        output::report(args.output.as_deref(), result);
        return;
    }
    for warning in made.iter().flat_map(|made| &made.warnings) {
        print_notice(&table::printable(&format!("Warning: {warning}")));
    }

    let cuts = import.lines.iter().filter_map(sure).count() as u64;
    let done = match (made, &args.output) {
        (_, Some(output)) => format!(
            "Wrote {} to {}",
            table::count(cuts, "event"),
            output::name(output)
        ),
        (Some(made), _) => {
            let known = made.subclips.iter();
            let known = known
                .filter(|subclip| subclip.outcome == ImportOutcome::Known)
                .count();
            let known = match known {
                0 => String::new(),
                known => format!(" ({known} already existed)"),
            };
            let mut done = format!(
                "Created {}{known} and {}",
                table::count(made.new_subclips, "subclip"),
                table::count(made.new_markers, "comment")
            );
            if let Some(folder) = &args.files {
                let count = table::count(files.len() as u64, "file");
                done = format!("{done}, and downloaded {count} to {}", folder.display());
            }
            done
        }
        _ => format!("Matched {}", table::count(cuts, "event")),
    };
    output::report(args.output.as_deref(), format!("{done}."));
}

/// The name of each event that got no result, with the reason.
fn skipped(import: &Import, made: Option<&ImportedSubclips>) -> Vec<(String, String)> {
    let mut results = made.iter().flat_map(|made| &made.subclips);
    let mut skipped = Vec::new();
    for line in &import.lines {
        let reason = match sure(line) {
            Some(_) => results.next().and_then(|result| result.reason.as_deref()),
            None => Some(line.reason.as_deref().unwrap_or("No video matches.")),
        };
        let name = format!("event {} ({})", event_number(line), line.media);
        skipped.extend(reason.map(|reason| (name, reason.to_owned())));
    }
    skipped
}

#[cfg(test)]
mod tests {
    use api_types::editing::timeline_import::{ImportMarker, ImportedSubclip};
    use protocol::id::{ProjectId, SubclipId, VideoId};
    use protocol::marker::Colour;

    use super::*;

    fn line(matched: ImportMatch, reason: Option<&str>) -> ImportLine {
        ImportLine {
            line: 1,
            event: "008".to_owned(),
            repeated_by: Vec::new(),
            name: Some("take 3".to_owned()),
            media: "a.mov".to_owned(),
            start: String::new(),
            end: String::new(),
            matched,
            reason: reason.map(str::to_owned),
            candidates: vec![ImportCandidate {
                video_id: VideoId::from_uuid(uuid::Uuid::nil()),
                filename: "a.mov".to_owned(),
                card: None,
                project_id: ProjectId::LIBRARY,
                in_frame: 5,
                out_frame: 9,
                transition_in_frames: 1,
                transition_out_frames: 2,
                missing_frames: 0,
                held_frames: 0,
                in_frame_number: None,
                out_frame_number: None,
                hold_ms: None,
                start: String::new(),
                end: String::new(),
                reason: None,
                subclip_id: None,
            }],
            markers: vec![ImportMarker {
                in_frame: 5,
                out_frame: 6,
                colour: Colour::Red,
                text: String::new(),
                author: String::new(),
            }],
        }
    }

    #[test]
    fn events_have_the_numbers_of_the_edl() {
        let mut line = line(ImportMatch::Sure, None);
        assert_eq!(event_number(&line), 8);
        line.event.clear();
        assert_eq!(event_number(&line), 1);
    }

    #[test]
    fn unmatched_and_failed_events_are_missing() {
        let import = Import {
            format: "edl".to_owned(),
            title: None,
            frame_rate: None,
            lines: vec![
                line(ImportMatch::Doubtful, Some("2 videos fit.")),
                line(ImportMatch::Sure, None),
                line(ImportMatch::Sure, None),
            ],
            warnings: Vec::new(),
            unreadable_events: 0,
        };
        let subclips = [None, Some("It can't be copied.")].map(|reason| ImportedSubclip {
            subclip_id: Some(SubclipId::from_uuid(uuid::Uuid::nil())),
            outcome: ImportOutcome::New,
            reason: reason.map(str::to_owned),
        });
        let made = ImportedSubclips {
            new_subclips: 2,
            new_markers: 0,
            subclips: subclips.to_vec(),
            warnings: Vec::new(),
        };

        let missing = skipped(&import, Some(&made)).into_iter();
        let lines: Vec<_> = missing
            .map(|(name, reason)| format!("{name}: {reason}"))
            .collect();
        assert_eq!(
            lines,
            [
                "event 8 (a.mov): 2 videos fit.",
                "event 8 (a.mov): It can't be copied.",
            ]
        );
    }

    #[test]
    fn only_sure_lines_are_made() {
        let check = |matched, reason, expected: Option<bool>| {
            let cut = sure(&line(matched, reason));
            assert_eq!(cut.map(|cut| cut.markers_only), expected);
        };
        check(ImportMatch::Sure, None, Some(false));
        check(ImportMatch::Marker, None, Some(true));
        check(ImportMatch::Marker, Some("2 videos fit."), None);
        check(ImportMatch::Doubtful, Some("2 videos fit."), None);
        check(ImportMatch::Missing, Some("No video."), None);
    }
}
