//! `reelmesh transcripts`: subtitles, transcripts and speech recognition.

mod create;
mod export;
mod replace;
mod setup;
mod text;

use std::path::{Path, PathBuf};

use api_types::Page;
use api_types::access::users::Project;
use api_types::library::video::Video;
use api_types::transcript::{
    SpeechSetup, SubtitleAttachment, Transcript, TranscriptText, UnattachedSubtitles,
};
use protocol::id::VideoId;
use protocol::name::folded;
use protocol::transcript::TranscriptId;
use reqwest::Method;

use crate::client::Client;
use crate::editing::timeline_import::read_file;
use crate::output::print;
use crate::progress::print_notice;
use crate::{Error, Kind, Shared, examples, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// List a video's transcripts.
    ///
    /// Without a video, lists the subtitle files that aren't attached to one, and shows whether
    /// speech recognition is set up.
    #[command(after_help = examples!("transcripts ls interview.mov", "transcripts ls"))]
    Ls {
        /// Name or ID of the video.
        video: Option<String>,
    },
    /// Show a transcript with its timecodes and speakers.
    #[command(after_help = examples!("transcripts show interview.mov", "transcripts show interview.mov --transcript track-1"))]
    Show(text::Selection),
    /// Transcribe videos with speech recognition.
    ///
    /// This replaces a video's earlier automatic transcript, and keeps its corrections.
    #[command(after_help = examples!("transcripts create interview.mov --wait", "transcripts create A001C003.mov A001C004.mov --language de"))]
    Create(create::Args),
    /// Attach an SRT or WebVTT file to a video.
    #[command(after_help = examples!("transcripts import interview.mov subtitles.srt --language en"))]
    Import {
        /// Name or ID of the video.
        video: String,
        /// SRT or WebVTT file.
        file: PathBuf,
        /// Language of the file, such as `pt-BR` or `French` [default: from the file's name].
        #[arg(long)]
        language: Option<String>,
    },
    /// Attach a subtitle file that is already uploaded, such as an unattached or a replaced one.
    #[command(after_help = examples!("transcripts attach interview.mov 019b7a3c-5e21-7c4d-8a10-3f2b9c6d1e07"))]
    Attach {
        /// Name or ID of the video.
        video: String,
        /// ID of the file, from `reelmesh transcripts ls`.
        file: VideoId,
        /// Language of the file, such as `pt-BR` or `French` [default: unchanged].
        #[arg(long)]
        language: Option<String>,
    },
    /// Export the transcript of a video, a subclip or a string-out.
    #[command(after_help = examples!("transcripts export interview.mov -o interview.srt", "transcripts export --stringout Selects --format txt"))]
    Export(export::Args),
    /// Correct the text of a subtitle, or name its speaker.
    #[command(after_help = examples!("transcripts correct interview.mov --at 01:00:10:00 --text \"We left at dawn.\"", "transcripts correct interview.mov --at 12s --speaker Ana"))]
    Correct(text::CorrectArgs),
    /// Find and replace text in a transcript.
    ///
    /// Matches whole words, and ignores case. The changes are stored as corrections.
    #[command(after_help = examples!("transcripts replace interview.mov Martha Marta --dry-run", "transcripts replace interview.mov --undo replaced.json"))]
    Replace(replace::Args),
    /// Set the language of a transcript.
    #[command(after_help = examples!("transcripts set interview.mov --language en"))]
    Set(text::SetArgs),
    /// Remove a subtitle file or the automatic transcript from a video.
    #[command(after_help = examples!("transcripts rm interview.mov speech"))]
    Rm {
        /// Exact name or full ID of the video.
        video: String,
        /// ID or file name of the transcript, from `reelmesh transcripts ls`.
        transcript: String,
    },
    /// Turn automatic transcription of a project's new videos on or off.
    #[command(after_help = examples!("transcripts rule Documentary on --language en", "transcripts rule Documentary off"))]
    Rule(create::RuleArgs),
    /// Set up speech recognition with a Whisper model.
    ///
    /// Installs faster-whisper if this machine has no engine, downloads a model from Hugging Face,
    /// and adds the model to the cluster, which distributes it. Requires an administrator.
    #[command(after_help = examples!("transcripts setup --model auto", "transcripts setup --download-engine wheels", "transcripts setup --engine-only"))]
    Setup(setup::Args),
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = &Client::new(shared)?;
    match args.action.unwrap_or(Action::Ls { video: None }) {
        Action::Ls { video: Some(video) } => list(shared, client, &video).await,
        Action::Ls { video: None } => overview(shared, client).await,
        Action::Show(selection) => text::show(shared, client, &selection).await,
        Action::Create(args) => create::run(shared, client, args).await,
        Action::Import {
            video,
            file,
            language,
        } => import(shared, client, &video, &file, language).await,
        Action::Attach {
            video,
            file,
            language,
        } => attach(shared, client, &video, file, language).await,
        Action::Export(args) => export::run(shared, client, args).await,
        Action::Correct(args) => text::correct(shared, client, args).await,
        Action::Replace(args) => replace::run(shared, client, args).await,
        Action::Set(args) => text::set(shared, client, args).await,
        Action::Rm { video, transcript } => remove(shared, client, &video, &transcript).await,
        Action::Rule(args) => create::set_rule(shared, client, args).await,
        Action::Setup(args) => Box::pin(setup::run(shared, args)).await,
    }
}

pub(crate) async fn of_video(client: &Client, video: VideoId) -> Result<Vec<Transcript>, Error> {
    let path = format!("/videos/{video}/transcripts");
    Ok(client.fetch::<Page<Transcript>>(&path, &[]).await?.items)
}

pub(crate) async fn unattached(client: &Client) -> Result<Vec<UnattachedSubtitles>, Error> {
    let page: Page<UnattachedSubtitles> = client.fetch("/subtitle-files", &[]).await?;
    Ok(page.items)
}

/// The warnings of a transcript; none if its text can't be read.
pub(crate) async fn warnings(client: &Client, video: VideoId, id: TranscriptId) -> Vec<String> {
    let path = format!("/videos/{video}/transcripts/{id}");
    let text = client.fetch::<TranscriptText>(&path, &[]).await;
    text.map(|it| it.warnings).unwrap_or_default()
}

/// Says what a user can do with an unattached file.
pub(crate) fn unattached_hint(file: VideoId) -> String {
    format!(
        "Attach it with `reelmesh transcripts attach VIDEO {file}`, or delete it with `reelmesh rm {file}`."
    )
}

/// Finds a transcript by its ID or by the name of its file.
async fn find(client: &Client, video: VideoId, text: &str) -> Result<TranscriptId, Error> {
    if let Ok(id) = text.parse::<TranscriptId>() {
        return Ok(id);
    }
    let mut found = of_video(client, video).await?;
    found.retain(|it| it.filename.as_deref().map(folded) == Some(folded(text)));
    let (kind, count) = match found.as_slice() {
        [only] => return Ok(only.id),
        [] => (Kind::NotFound, "no transcript"),
        _ => (Kind::Usage, "several transcripts"),
    };
    let error = Error::new(kind, format!("the video has {count} named {text:?}"));
    Err(error.hint(format!("use an ID from `reelmesh transcripts ls {video}`")))
}

async fn list(shared: &Shared, client: &Client, video: &str) -> Result<(), Error> {
    let video = client.video(video).await?;
    let transcripts = of_video(client, video.id).await?;
    let empty = "No transcripts. Add one with `reelmesh transcripts create` or `import`.";
    let head = ["ID", "NAME", "STATUS", "DEFAULT", "CORRECTIONS", "FILE"];
    table::print_list(shared, &transcripts, empty, head, |it| {
        let status = match it.progress_permille {
            Some(permille) => format!("transcribing {}", table::percent(permille)),
            // An invalid file can fall back to an earlier one.
            None if it.is_ready && !it.is_automatic => "ready".to_owned(),
            None if it.error.is_some() => "failed".to_owned(),
            None if it.is_ready => "ready".to_owned(),
            None => "queued".to_owned(),
        };
        let (corrections, file) = (it.corrections.to_string(), it.filename.clone());
        let (id, name) = (it.id.to_string(), it.label.clone());
        let default = if it.is_default { "yes" } else { "" }.to_owned();
        let file = file.unwrap_or_default();
        [id, name, status, default, corrections, file]
    });
    for transcript in &transcripts {
        for problem in transcript.error.iter().chain(&transcript.waiting_because) {
            notice(shared, &format!("{}: {problem}", transcript.label));
        }
        for file in &transcript.replaced_files {
            let text = format!(
                "{}: the file {} from {} was replaced. To go back to it, run `reelmesh transcripts attach {} {}`.",
                transcript.label, file.filename, file.created_at, video.id, file.id
            );
            notice(shared, &text);
        }
    }
    Ok(())
}

async fn overview(shared: &Shared, client: &Client) -> Result<(), Error> {
    let files = unattached(client).await?;
    let setup: SpeechSetup = client.fetch("/speech", &[]).await?;
    let mut projects: Vec<Project> = Vec::new();
    if !setup.rules.is_empty() {
        projects = client.fetch::<Page<Project>>("/projects", &[]).await?.items;
    }
    let value = serde_json::json!({ "speech": setup, "unattached_files": files });
    print(shared, &value, || {
        let mut lines = describe(&setup);
        for rule in &setup.rules {
            let project = projects.iter().find(|it| it.id == rule.project);
            // The default project has no record until the first user is created.
            let name = project.map_or("Library", |it| it.name.as_str());
            lines.push(format!(
                "New videos in {name} are transcribed automatically."
            ));
        }
        for file in &files {
            let (name, id) = (&file.filename, file.id);
            lines.push(format!("{name} ({id}) is not attached. {}", file.reason));
            lines.push(unattached_hint(id));
        }
        table::printable_lines(&lines)
    });
    Ok(())
}

/// Says whether speech recognition is set up, and what is missing.
fn describe(setup: &SpeechSetup) -> Vec<String> {
    let mut lines = vec![match &setup.model {
        Some(model) if setup.missing.is_empty() => {
            let nodes = setup.nodes.join(", ");
            format!("Speech recognition uses {} on {nodes}.", model.name)
        }
        _ => "Speech recognition is not set up.".to_owned(),
    }];
    lines.extend(setup.missing.iter().cloned());
    lines
}

async fn import(
    shared: &Shared,
    client: &Client,
    video: &str,
    file: &Path,
    language: Option<String>,
) -> Result<(), Error> {
    let bytes = read_file(file)?;
    let video = client.video(video).await?;
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    let mut query = vec![("filename", name.to_string())];
    query.extend(language.map(|language| ("language", language)));
    let path = format!("/videos/{}/transcripts/import", video.id);
    let transcript: Transcript = client.post_file(&path, &query, bytes).await?;
    report_attached(shared, client, &video, &transcript).await;
    Ok(())
}

async fn attach(
    shared: &Shared,
    client: &Client,
    video: &str,
    file: VideoId,
    language: Option<String>,
) -> Result<(), Error> {
    let video = client.video(video).await?;
    let path = format!("/videos/{}/transcripts/{file}", video.id);
    let body = SubtitleAttachment { language };
    let transcript: Transcript = client.send_json(Method::PUT, &path, &body).await?;
    report_attached(shared, client, &video, &transcript).await;
    Ok(())
}

async fn report_attached(shared: &Shared, client: &Client, video: &Video, transcript: &Transcript) {
    let warnings = warnings(client, video.id, transcript.id).await;
    let mut value = crate::json!(transcript);
    value["warnings"] = crate::json!(warnings);
    print(shared, &value, || {
        let name = transcript.filename.as_deref().unwrap_or_default();
        let (video, label) = (&video.filename, &transcript.label);
        table::printable(&format!("Attached {name} to {video} as {label}."))
    });
    if !transcript.replaced_files.is_empty() {
        let text = "It replaces an earlier file, which `reelmesh transcripts ls` still lists.";
        notice(shared, text);
    }
    print_warnings(shared, &warnings);
}

async fn remove(shared: &Shared, client: &Client, video: &str, name: &str) -> Result<(), Error> {
    let video = client.video_exact(video).await?;
    let id = find(client, video.id, name).await?;
    let path = format!("/videos/{}/transcripts/{id}", video.id);
    let before = of_video(client, video.id).await?;
    let removed = before.iter().find(|it| it.id == id);
    client.delete(&path).await?;
    let value = serde_json::json!({ "video": video.id, "removed": id });
    print(shared, &value, || {
        table::printable(&format!("Removed transcript {id} from {}.", video.filename))
    });
    if let Some(file) = removed.and_then(|it| it.replaced_files.first()) {
        let text = format!(
            "The earlier file {} from {} is in use again. To remove it too, run `reelmesh transcripts rm {} {}`.",
            file.filename, file.created_at, video.id, file.id
        );
        notice(shared, &text);
    }
    Ok(())
}

/// Prints an explanation beside the output, unless that is JSON.
fn notice(shared: &Shared, text: &str) {
    if !shared.json {
        print_notice(&table::printable(text));
    }
}

fn print_warnings(shared: &Shared, warnings: &[String]) {
    for warning in warnings {
        notice(shared, &format!("Warning: {warning}"));
    }
}
