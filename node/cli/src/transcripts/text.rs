//! `reelmesh transcripts show`, `correct` and `set`: read and change a transcript.

use api_types::Page;
use api_types::library::video::Video;
use api_types::transcript::{
    CueChange, Transcript, TranscriptChange, TranscriptCue, TranscriptLanguage, TranscriptText,
    frame_at,
};
use protocol::subclip::Clock;
use reqwest::Method;

use super::{find, print_warnings};
use crate::client::Client;
use crate::output::print;
use crate::{Error, Kind, Shared, position, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Selection {
    /// Name or ID of the video.
    video: String,
    /// ID or file name of the transcript [default: the one that `reelmesh transcripts ls` marks].
    #[arg(long, value_name = "ID", conflicts_with = "language")]
    transcript: Option<String>,
    /// Use the default transcript in this language, such as `en` or `French`.
    #[arg(long)]
    language: Option<String>,
}

#[derive(Debug, clap::Args)]
pub(crate) struct CorrectArgs {
    #[command(flatten)]
    selection: Selection,
    /// A position within the subtitle: a source timecode (01:00:10:00), seconds from the start
    /// (1.5s), or a frame number.
    #[arg(long, value_name = "POSITION")]
    at: String,
    /// New text. An empty text deletes the subtitle.
    #[arg(long, required_unless_present_any = ["speaker", "revert"], allow_hyphen_values = true)]
    text: Option<String>,
    /// Speaker from this subtitle until the next named one.
    #[arg(long, value_name = "NAME")]
    speaker: Option<String>,
    /// Discard the subtitle's corrections.
    #[arg(long, conflicts_with_all = ["text", "speaker"])]
    revert: bool,
}

#[derive(Debug, clap::Args)]
pub(crate) struct SetArgs {
    /// Name or ID of the video.
    video: String,
    /// ID or file name of the transcript [default: the one that `reelmesh transcripts ls` marks].
    #[arg(long, value_name = "ID")]
    transcript: Option<String>,
    /// New language, such as `pt-BR` or `French`. `auto` goes back to the original one.
    #[arg(long)]
    language: String,
}

impl Selection {
    /// Returns the video, and the API path of the transcript.
    pub(super) async fn locate(&self, client: &Client) -> Result<(Video, String), Error> {
        let video = client.video(&self.video).await?;
        let path = format!("/videos/{}/transcripts", video.id);
        let id = if let Some(name) = &self.transcript {
            find(client, video.id, name).await?
        } else {
            let language = self.language.clone().map(|it| ("language", it));
            let all: Page<Transcript> = client.fetch(&path, language.as_slice()).await?;
            let usual = all.items.iter().min_by_key(|it| !it.is_default);
            usual.map(|it| it.id).ok_or_else(|| {
                let message = format!("{} has no transcript", video.filename);
                Error::new(Kind::NotFound, message)
                    .hint("add one with `reelmesh transcripts create` or `import`")
            })?
        };
        Ok((video, format!("{path}/{id}")))
    }

    /// Like [`Self::locate`], with the text.
    async fn fetch(&self, client: &Client) -> Result<(Video, String, TranscriptText), Error> {
        let (video, path) = self.locate(client).await?;
        let text = client.fetch(&path, &[]).await?;
        Ok((video, path, text))
    }
}

pub(super) async fn show(shared: &Shared, client: &Client, args: &Selection) -> Result<(), Error> {
    let (video, _, text) = args.fetch(client).await?;
    print(shared, &text, || {
        let cues = text.cues.iter().filter(|cue| !cue.text.is_empty());
        let lines: Vec<String> = cues.map(|cue| line(&video, cue)).collect();
        if lines.is_empty() {
            return "The transcript has no text.".to_owned();
        }
        lines.join("\n")
    });
    print_warnings(shared, &text.warnings);
    Ok(())
}

pub(super) async fn correct(
    shared: &Shared,
    client: &Client,
    args: CorrectArgs,
) -> Result<(), Error> {
    let (video, path, text) = args.selection.fetch(client).await?;
    let at = position::frame(&args.at, &video)?;
    let contains = |cue: &&TranscriptCue| {
        (frame(&video, cue.start_ms)..=frame(&video, cue.end_ms)).contains(&at)
    };
    let cue = text.cues.iter().rfind(contains).ok_or_else(|| {
        let message = format!("{} has no subtitle at {}", video.filename, args.at);
        Error::new(Kind::NotFound, message).hint("use a timecode from `reelmesh transcripts show`")
    })?;
    let times = (cue.start_ms, cue.end_ms);
    let cues = vec![CueChange {
        start_ms: cue.start_ms,
        end_ms: cue.end_ms,
        text: args.text,
        speaker: args.speaker,
        expected_text: Some(cue.text.clone()),
        expected_speaker: Some(cue.speaker.clone().unwrap_or_default()),
        revert: args.revert,
    }];
    let change = TranscriptChange { cues };
    let text: TranscriptText = client.send_json(Method::PATCH, &path, &change).await?;
    let changed = text
        .cues
        .iter()
        .find(|cue| (cue.start_ms, cue.end_ms) == times);
    print(shared, &changed, || match changed {
        Some(cue) if cue.text.is_empty() => {
            let time = timecode(&video, cue.start_ms);
            format!(
                "Deleted the subtitle at {time}. To bring it back, use `--at '{time}' --revert`."
            )
        }
        Some(cue) => line(&video, cue),
        None => "Discarded the correction.".to_owned(),
    });
    Ok(())
}

pub(super) async fn set(shared: &Shared, client: &Client, args: SetArgs) -> Result<(), Error> {
    let selection = Selection {
        video: args.video,
        transcript: args.transcript,
        language: None,
    };
    let (video, path) = selection.locate(client).await?;

    let language = (args.language != "auto").then_some(args.language);
    let body = TranscriptLanguage { language };
    let path = format!("{path}/language");
    let transcript: Transcript = client.send_json(Method::PUT, &path, &body).await?;

    print(shared, &transcript, || {
        let (name, label) = (&video.filename, &transcript.label);
        table::printable(&format!(
            "The transcript of {name} is now listed as {label}."
        ))
    });
    Ok(())
}

fn frame(video: &Video, ms: u64) -> u64 {
    video.frame_rate.map_or(0, |rate| frame_at(rate, ms))
}

pub(super) fn timecode(video: &Video, ms: u64) -> String {
    let start = video.start_timecode.as_deref().unwrap_or("00:00:00:00");
    let clock = video
        .frame_rate
        .and_then(|rate| Clock::starting(rate, start).ok());
    clock.map_or_else(
        || format!("{}.{:03}s", ms / 1000, ms % 1000),
        |clock| clock.at(frame(video, ms)).to_string(),
    )
}

/// Formats a cue with its source timecode and speaker.
fn line(video: &Video, cue: &TranscriptCue) -> String {
    let time = timecode(video, cue.start_ms);
    let speaker = cue.speaker.as_ref().map(|name| format!("{name}: "));
    let speaker = speaker.unwrap_or_default();
    table::printable(&format!("{time}  {speaker}{}", cue.text))
}
