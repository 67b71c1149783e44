//! `reelmesh audio-sync`: shows and changes which audio recording is synced to which video.

use api_types::Page;
use api_types::editing::audio_sync::{AudioChoice, FoundBy, SyncedAudio};
use protocol::id::VideoId;
use reqwest::Method;

use crate::client::Client;
use crate::client::places::Places;
use crate::{Error, Kind, Shared, examples, position, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// List the audio recordings that were matched to videos.
    #[command(after_help = examples!("audio-sync ls", "audio-sync ls --unconfirmed"))]
    Ls {
        /// Name or ID of a video or audio recording [default: all].
        video: Option<String>,
        /// Only unconfirmed matches.
        #[arg(long)]
        unconfirmed: bool,
    },
    /// Show the matches for one video or audio recording.
    #[command(after_help = examples!("audio-sync show A001C003.mov"))]
    Show {
        /// Name or ID of the video or audio recording.
        video: String,
    },
    /// Sync an audio recording to a video, or confirm a match.
    #[command(after_help = examples!("audio-sync set A001C003.mov ZOOM0007.WAV", "audio-sync set A001C003.mov ZOOM0007.WAV --offset -1.5s"))]
    Set {
        /// Name or ID of the video.
        video: String,
        /// Name or ID of the audio recording.
        recording: String,
        /// Start of the recording relative to the start of the video, such as `1.04s` or `-12s`
        /// [default: the detected offset].
        #[arg(long, value_name = "SECONDS", allow_hyphen_values = true, value_parser = nanoseconds)]
        offset: Option<i64>,
    },
    /// Switch a video back to its camera audio.
    #[command(after_help = examples!("audio-sync reset A001C003.mov"))]
    Reset {
        /// Name or ID of the video.
        video: String,
    },
    /// Reject an incorrect match between a video and an audio recording.
    #[command(after_help = examples!("audio-sync reject A001C003.mov ZOOM0007.WAV"))]
    Reject {
        /// Name or ID of the video.
        video: String,
        /// Name or ID of the audio recording.
        recording: String,
    },
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let pairs = match args.action {
        None => matches(&client, None, false).await?,
        Some(Action::Ls { video, unconfirmed }) => {
            let video = match video {
                Some(name) => Some(client.video(&name).await?.id),
                None => None,
            };
            matches(&client, video, unconfirmed).await?
        }
        Some(Action::Show { video }) => {
            let video = client.video(&video).await?.id;
            matches(&client, Some(video), false).await?
        }
        Some(Action::Set {
            video,
            recording,
            offset,
        }) => {
            let video = client.video(&video).await?.id;
            let path = route(video, client.video(&recording).await?.id);
            let choice = AudioChoice {
                start_ns: offset,
                is_used: None,
            };
            vec![client.send_json(Method::PUT, &path, &choice).await?]
        }
        Some(Action::Reset { video }) => reset(&client, client.video(&video).await?.id).await?,
        Some(Action::Reject { video, recording }) => {
            let video = client.video(&video).await?.id;
            let recording = client.video(&recording).await?.id;
            client.delete(&route(video, recording)).await?;
            matches(&client, Some(video), false).await?
        }
    };

    Box::pin(print(shared, &client, &pairs)).await;
    Ok(())
}

fn route(video: VideoId, recording: VideoId) -> String {
    format!("/videos/{video}/synced-sound/{recording}")
}

async fn matches(
    client: &Client,
    video: Option<VideoId>,
    only_unconfirmed: bool,
) -> Result<Vec<SyncedAudio>, Error> {
    let mut query = Vec::new();
    query.extend(video.map(|video| ("video", video.to_string())));
    query.extend(only_unconfirmed.then(|| ("doubtful", "true".to_owned())));

    let page: Page<SyncedAudio> = client.fetch("/synced-sound", &query).await?;
    Ok(page.items)
}

/// Switches `video` back to its camera audio, and returns its matches.
async fn reset(client: &Client, video: VideoId) -> Result<Vec<SyncedAudio>, Error> {
    let mut pairs = matches(client, Some(video), false).await?;
    let used = pairs
        .iter_mut()
        .find(|pair| pair.is_used && pair.video.id == video)
        .ok_or_else(|| Error::new(Kind::NotFound, "the video already uses its camera audio"))?;

    let choice = AudioChoice {
        start_ns: None,
        is_used: Some(false),
    };
    let path = route(video, used.recording.id);
    *used = client.send_json(Method::PUT, &path, &choice).await?;
    Ok(pairs)
}

async fn print(shared: &Shared, client: &Client, pairs: &[SyncedAudio]) {
    let files = pairs
        .iter()
        .flat_map(|it| [&it.video, &it.recording])
        .filter(|_| !shared.json);
    let places = Places::fetch(
        client,
        files.map(|it| (it.id, it.filename.as_str())).collect(),
    )
    .await;

    let row = |pair: &SyncedAudio| {
        let state = match (pair.is_doubtful, pair.is_used) {
            (true, _) => "unconfirmed",
            (false, true) => "in use",
            (false, false) => "not in use",
        };
        let found_by = match pair.found_by {
            FoundBy::Timecode => "timecode",
            FoundBy::Waveform => "waveform",
            FoundBy::Name => "name",
            FoundBy::User => "manual",
        };
        [
            places.name(pair.video.id, &pair.video.filename),
            state.to_owned(),
            seconds(pair.start_ns),
            found_by.to_owned(),
            places.name(pair.recording.id, &pair.recording.filename),
        ]
    };
    let head = ["VIDEO", "STATE", "OFFSET", "SYNC METHOD", "RECORDING"];
    table::print_list(shared, pairs, "No audio matches.", head, row);
    if !shared.json {
        print_warnings(pairs);
    }
}

/// Explains unconfirmed matches, and names the tracks that aren't played.
#[expect(clippy::print_stderr, reason = "this is the command line")]
fn print_warnings(pairs: &[SyncedAudio]) {
    for pair in pairs {
        let others = pair.other_tracks.iter().map(|file| file.filename.as_str());
        let others = others.collect::<Vec<_>>().join(", ");
        let left_out = (!others.is_empty()).then(|| {
            format!("The take's other files are included in exported timelines, but not in playback, edit proxies or subclip files: {others}.")
        });
        for warning in pair.conflict.iter().chain(&left_out) {
            let (video, recording) = (&pair.video.filename, &pair.recording.filename);
            eprintln!(
                "{}",
                table::printable(&format!("{video}, {recording}: {warning}"))
            );
        }
    }
}

/// Formats nanoseconds as seconds with three decimals.
fn seconds(ns: i64) -> String {
    let sign = if ns < 0 { "-" } else { "" };
    let ms = (ns.unsigned_abs() + 500_000) / 1_000_000;
    format!("{sign}{}.{:03} s", ms / 1000, ms % 1000)
}

/// Parses seconds such as `-1.04` into nanoseconds.
fn nanoseconds(text: &str) -> Result<i64, String> {
    let refused = || format!("{text:?} is not a number of seconds, such as 1.04s or -12s");
    let (sign, number) = match text.strip_prefix('-') {
        Some(number) => (-1, number),
        None => (1, text),
    };
    let ns = position::nanoseconds(number.strip_suffix('s').unwrap_or(number));
    let ns = ns.and_then(|ns| i64::try_from(ns).ok());
    ns.map(|ns| sign * ns).ok_or_else(refused)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seconds_are_read_and_written_exactly() {
        for (text, ns) in [
            ("12", 12_000_000_000),
            ("1.5s", 1_500_000_000),
            ("-0.04", -40_000_000),
            ("1.001", 1_001_000_000),
            ("0.000000001", 1),
        ] {
            assert_eq!(nanoseconds(text), Ok(ns));
        }
        for text in [
            "",
            "-",
            ".5",
            "1,5",
            "1.0000000001",
            "+1",
            "1e3",
            "99999999999999",
        ] {
            assert!(nanoseconds(text).is_err(), "{text}");
        }
        assert_eq!(seconds(-1_041_600_000), "-1.042 s");
        assert_eq!(seconds(999_600_000), "1.000 s");
    }
}
