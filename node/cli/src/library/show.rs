//! `reelmesh show`: prints the details of one video.

use api_types::Page;
use api_types::editing::proxy::Proxies;
use api_types::job::{Job, JobState};
use api_types::library::video::{InPlaceState, Rendition, StorageLocation, Video};
use api_types::review::{Comment, Facets};
use protocol::media::VideoCodec;
use protocol::media::field_order::FieldOrderSource;
use protocol::media::format::Format;
use protocol::media::probe::{Probe, VideoTrack};

use super::{colour, ls, originals, sequence};
use crate::client::Client;
use crate::editing::{proxy, subclip};
use crate::playback::audio_tracks;
use crate::render::jobs;
use crate::storage::originals::archive_facts;
use crate::{Error, Shared, position, table, transcripts};

/// Number of queued jobs that are listed.
const QUEUED_SHOWN: usize = 3;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Name or ID of the video.
    video: String,
    /// Print a checksum file (ASC MHL) for the original, so that you can verify a downloaded copy.
    #[arg(long)]
    mhl: bool,
    /// Hash algorithm for the checksum file.
    #[arg(long, value_name = "ALGORITHM", requires = "mhl", default_value = "xxh128", value_parser = ["xxh128", "xxh3", "xxh64", "md5", "sha1", "c4"])]
    hash: String,
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let video = client.video(&args.video).await?;
    if args.mhl {
        let path = format!("/videos/{}/original.mhl", video.id);
        let list = client.slow_bytes(&path, &[("hash", args.hash)]).await?;
        print!("{}", String::from_utf8_lossy(&list));
        return Ok(());
    }
    if shared.json {
        println!("{}", crate::json!(video));
        return Ok(());
    }
    let query = [("video", video.id.to_string())];
    let page: Page<Job> = client.fetch("/jobs", &query).await?;
    let base = client.page_url().await;
    let tracks = audio_tracks::list(&client, &video).await;
    let mut lines = facts(&video, tracks, &base);
    Box::pin(sequence::name_lut(&client, &mut lines)).await;
    if !video.folder_path.is_empty() {
        lines.push(("in folder", table::printable(&video.folder_path)));
    }
    // A video has no probe until it is analysed.
    let path = format!("/videos/{}/probe", video.id);
    if let Ok(probe) = Box::pin(client.fetch::<Probe>(&path, &[])).await {
        add_format(&mut lines, &probe);
        lines.extend(colour::facts(&probe));
    }
    let subtitles = Box::pin(transcripts::of_video(&client, video.id)).await;
    let subtitles = subtitles.into_iter().flatten().filter(|it| it.is_ready);
    lines.extend(subtitles.map(|it| ("subtitles", table::printable(&it.label))));
    for (name, value) in lines {
        println!("{name:<12} {value}");
    }
    if !video.bins.is_empty() {
        let facets: Facets = client.fetch("/facets", &[]).await?;
        for bin in facets
            .bins
            .iter()
            .filter(|bin| video.bins.contains(&bin.id))
        {
            println!("{:<12} {}", "bin", bin.name);
        }
    }
    if let Some(number) = video
        .first_frame_number
        .filter(|_| video.sequence.is_none())
    {
        println!("{:<12} {number}", "first frame");
    }
    if video.rating > 0 {
        println!("{:<12} {} of 5", "rating", video.rating);
    }
    for line in video.description.lines() {
        println!("{:<12} {}", "description", table::printable(line));
    }
    for tag in &video.tags {
        println!("{:<12} {tag}", "tag");
    }
    for (name, value) in &video.fields {
        println!(
            "{:<12} {}",
            "field",
            table::printable(&super::fields::describe(&video, name, value))
        );
    }
    for subclip in &video.subclips {
        println!("{:<12} {}", "subclip", subclip::line(subclip));
    }
    let path = format!("/videos/{}/markers", video.id);
    let comments: Page<Comment> = client.fetch(&path, &[]).await?;
    for comment in &comments.items {
        println!("{:<12} {}", "comment", comment_line(comment));
    }
    let path = format!("/videos/{}/proxies", video.id);
    let proxies: Proxies = client.fetch(&path, &[]).await?;
    for each in &proxies.items {
        println!("{:<12} {}", "proxy", proxy::line(each));
    }
    for notice in &video.notices {
        let is_warning = video.warnings.contains(notice);
        let label = if is_warning { "WARNING" } else { "notice" };
        println!("{label:<12} {notice}");
    }
    let mut shown = video.waiting_because.clone();
    let open = page.items.iter().filter(|job| job.state != JobState::Done);
    let mut queued = 0;
    for job in open {
        if job.state == JobState::Waiting {
            queued += 1;
            if queued > QUEUED_SHOWN {
                continue;
            }
        }
        let mut reasons = job.waiting_because.clone();
        reasons.retain(|reason| !shown.contains(reason));
        shown.extend_from_slice(&reasons);
        println!("{:<12} {}", "job", line(job, &reasons));
    }
    if queued > QUEUED_SHOWN {
        println!("{:<12} More jobs are queued; see `reelmesh jobs`.", "job");
    }
    Ok(())
}

/// Formats the location and state of an in-place original.
fn storage_location(location: &StorageLocation) -> String {
    let StorageLocation {
        folder,
        path,
        state,
        missing_since,
    } = location;
    let since = missing_since.map_or_else(String::new, |since| {
        format!(" since {}", table::time(since))
    });
    match state {
        InPlaceState::There => format!("{folder}: {path}"),
        InPlaceState::Listed => format!("{folder}: {path} (not analysed yet)"),
        InPlaceState::Away => format!("{folder}: {path} (no online node can read {folder})"),
        InPlaceState::Missing => format!("{folder}: {path} (missing{since})"),
        InPlaceState::Replaced => format!("{folder}: {path} (replaced by another file{since})"),
    }
}

/// Formats the resolution, codec and container, once they are known.
fn video_format(video: &Video) -> Option<String> {
    let (width, height) = video.width.zip(video.height)?;
    Some(match (&video.video_codec, &video.container) {
        (Some(codec), Some(container)) if codec == VideoTrack::PLACEHOLDER_CODEC => {
            format!("audio only, in {container}")
        }
        (Some(codec), Some(container)) => format!("{width}x{height}, {codec} in {container}"),
        _ => format!("{width}x{height}"),
    })
}

/// Adds the codec's profile, the bit depth, the chroma and the alpha below the line `video`.
fn add_format(lines: &mut Vec<(&'static str, String)>, probe: &Probe) {
    if probe.video.codec != VideoTrack::PLACEHOLDER_CODEC
        && let Some(index) = lines.iter().position(|(label, _)| *label == "video")
    {
        let format = table::printable(&Format::of(probe).to_string());
        lines.insert(index + 1, ("format", format));
    }
    lines.extend(field_order(&probe.video).map(|text| ("field order", text)));
}

/// The field order with its source. `None` if the probe is outdated, or not that of a video.
fn field_order(video: &VideoTrack) -> Option<String> {
    let source = match video.field_order_source? {
        FieldOrderSource::Assumed => "assumed",
        FieldOrderSource::Container => "from the container",
        FieldOrderSource::Bitstream => "from the bitstream",
    };
    let order = match video.field_order.as_str() {
        "tff" => "top field first",
        "bff" => "bottom field first",
        _ => "progressive",
    };
    Some(format!("{order} ({source})"))
}

fn facts(video: &Video, tracks: Vec<String>, base: &str) -> Vec<(&'static str, String)> {
    let mut facts = vec![
        ("name", video.filename.clone()),
        ("id", video.id.to_string()),
        ("status", ls::status(video)),
        ("size", table::bytes(video.size_bytes)),
        ("added", table::time(video.created_at)),
    ];
    let mut add = |name, value: Option<String>| facts.extend(value.map(|value| (name, value)));
    for reason in &video.waiting_because {
        add("waiting", Some(table::printable(reason)));
    }
    add("blake3", video.blake3.clone());
    for location in &video.cards {
        let text = format!(
            "{} on card {} ({})",
            location.path, location.name, location.card
        );
        add("card", Some(text));
    }
    if let Some(location) = &video.in_place {
        add("storage", Some(storage_location(location)));
    }
    add(
        "duration",
        video
            .duration_frames
            .zip(video.frame_rate)
            .filter(|_| !video.is_still)
            .map(|(frames, rate)| {
                format!(
                    "{} ({frames} frames at {rate} fps)",
                    table::length(frames, rate)
                )
            }),
    );
    add("video", video_format(video));
    add("timecode", video.start_timecode.clone());
    add("recorded", video.recorded_at.clone());
    add("camera", video.camera.clone());
    add("reel", video.reel.clone());
    add("scene", video.scene.clone());
    let mark = match video.circled {
        Some(true) => " (circled)",
        _ => "",
    };
    add(
        "take",
        video.take.as_ref().map(|take| format!("{take}{mark}")),
    );
    add("note", video.note.clone());
    for track in tracks {
        add("audio", Some(table::printable(&track)));
    }
    for line in video
        .audio_selection
        .iter()
        .flat_map(audio_tracks::describe)
    {
        add("plays", Some(table::printable(&line)));
    }
    // The renditions of an audio file describe its placeholder image.
    let is_audio = video.video_codec.as_deref() == Some(VideoTrack::PLACEHOLDER_CODEC);
    if !is_audio {
        for rendition in &video.renditions {
            add("rendition", Some(rendition_line(rendition)));
        }
    }
    let base = base.trim_end_matches('/');
    add("url", Some(format!("{base}/videos/{}", video.id)));
    add(
        "hls",
        video.hls_url.as_ref().map(|url| format!("{base}{url}")),
    );
    add(
        "error",
        video
            .error
            .as_ref()
            .map(|error| format!("{} ({})", error.message, error.code)),
    );
    facts.extend(sequence::facts(video));
    facts.extend(parts(video));
    facts.extend(safety(video));
    facts
}

/// The other files of a spanned recording, or the video that this file is a part of.
fn parts(video: &Video) -> Vec<(&'static str, String)> {
    let parts = video.parts.iter().map(|part| {
        let (name, size) = (
            table::printable(&part.filename),
            table::bytes(part.size_bytes),
        );
        ("part", format!("{name}, {size} ({})", part.id))
    });
    let owner = video.part_of.map(|id| ("part of", id.to_string()));
    parts.chain(owner).collect()
}

/// The state of the original, and the nodes that have a copy.
fn safety(video: &Video) -> Vec<(&'static str, String)> {
    let mut facts = Vec::new();
    if video.waiting_to_sync {
        let text = "waiting to sync: it is only at this site, and can't be edited yet";
        facts.push(("sync", text.to_owned()));
    }
    if let Some(original) = &video.original {
        let state = if original.shortfall.is_some() || original.is_single_copy {
            "stored"
        } else {
            originals::state(original.state)
        };
        let text = format!("{state}. {}", original.detail);
        facts.push(("original", table::printable(&text)));
    }
    for copy in &video.copies {
        let site = Some(copy.site.as_str()).filter(|site| !site.is_empty());
        let parts = [
            Some(copy.node.as_str()),
            site,
            copy.is_offline.then_some("offline"),
        ];
        let parts: Vec<&str> = parts.into_iter().flatten().collect();
        facts.push(("copy", table::printable(&parts.join(", "))));
    }
    facts.extend(video.archive.iter().flat_map(archive_facts));
    facts
}

fn rendition_line(rendition: &Rendition) -> String {
    let codec = match rendition.codec {
        VideoCodec::H264 => String::new(),
        codec @ VideoCodec::Av1 => format!(", {}", codec.name()),
    };
    let mark = if rendition.on_demand {
        ", on demand"
    } else {
        ""
    };
    format!(
        "{} {} at {} kbit/s{codec}{mark}",
        rendition.name, rendition.resolution, rendition.video_kbps
    )
}

/// Formats a comment on one line: its position, author, whether it is resolved, and its text.
fn comment_line(comment: &Comment) -> String {
    let timecode = comment.in_timecode.as_deref();
    let label = position::label(comment.in_frame_number, timecode, comment.in_frame);
    let resolved = comment.resolved_at.map_or("", |_| ", resolved");
    let author = match comment.author.as_str() {
        "" => "anonymous",
        author => author,
    };
    let text: Vec<&str> = comment.text.split_whitespace().collect();
    format!("{label} ({author}{resolved}) {}", text.join(" "))
}

fn line(job: &Job, reasons: &[String]) -> String {
    let because = match job.state {
        JobState::Waiting => reasons.join(" "),
        _ => job
            .failure
            .as_ref()
            .map_or_else(String::new, |f| f.message.clone()),
    };
    let title = jobs::title(&job.kind, job.on_demand);
    let text = format!("{title}, {}", jobs::state(job));
    if job.state == JobState::Running || because.is_empty() {
        return text;
    }
    format!("{text}: {because}")
}
