//! `reelmesh transcripts create` and `rule`: start speech recognition.

use std::path::Path;
use std::time::Duration;

use api_types::library::video::Video;
use api_types::transcript::{NewTranscript, SpeechRule, Transcript};
use reqwest::Method;

use super::{notice, of_video};
use crate::access::projects::find_project;
use crate::client::Client;
use crate::library::outcomes::Outcomes;
use crate::output::print;
use crate::progress::{Bars, Progress};
use crate::{Error, Kind, Shared, table};

const POLL: Duration = Duration::from_millis(200);

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Names or IDs of the videos.
    #[arg(required = true)]
    videos: Vec<String>,
    /// Spoken language, such as `en` or `German` [default: detected].
    #[arg(long)]
    language: Option<String>,
    /// Wait until each transcript is ready or has failed.
    #[arg(long)]
    wait: bool,
}

#[derive(Debug, clap::Args)]
pub(crate) struct RuleArgs {
    /// Name or ID of the project.
    project: String,
    /// Whether new videos are transcribed.
    #[arg(value_parser = ["on", "off"])]
    state: String,
    /// Spoken language, such as `en` or `German` [default: detected].
    #[arg(long)]
    language: Option<String>,
}

pub(super) async fn run(shared: &Shared, client: &Client, args: Args) -> Result<(), Error> {
    let request = NewTranscript {
        language: args.language,
    };
    let mut outcomes = Outcomes::new(shared, args.videos.len());
    // Queue all videos first, so that the farm works on them in parallel.
    let mut started = Vec::new();
    for name in &args.videos {
        let result = start(client, name, &request).await;
        started.extend(outcomes.check(name, result)?);
    }
    for (video, transcript) in started {
        let name = table::printable(&video.filename);
        if args.wait {
            let progress = Progress::new(&Bars::new(shared), Path::new(&name), &name, 0);
            let result = wait(client, &video, transcript, &progress).await;
            progress.clear();
            if let Some(done) = outcomes.check(&video.filename, result)? {
                let label = table::printable(&done.label);
                print(shared, &done, || format!("Transcribed {name}: {label}."));
            }
        } else {
            print(shared, &transcript, || format!("Transcribing {name}."));
            for reason in &transcript.waiting_because {
                notice(shared, reason);
            }
        }
    }
    outcomes.finish()
}

async fn start(
    client: &Client,
    name: &str,
    request: &NewTranscript,
) -> Result<(Video, Transcript), Error> {
    let video = client.video(name).await?;
    let path = format!("/videos/{}/transcripts", video.id);
    Ok((video, client.post_json(&path, request).await?))
}

/// Polls until recognition has ended.
async fn wait(
    client: &Client,
    video: &Video,
    mut transcript: Transcript,
    progress: &Progress,
) -> Result<Transcript, Error> {
    let failed = |reason: &str| {
        let message = format!("{} was not transcribed: {reason}", video.filename);
        Error::new(Kind::Failed, message)
    };
    while let Some(permille) = transcript.progress_permille {
        progress.waiting("transcribing", permille, &transcript.waiting_because);
        tokio::time::sleep(POLL).await;
        let all = of_video(client, video.id).await?;
        let found = all.into_iter().find(|it| it.is_automatic);
        transcript = found.ok_or_else(|| failed("the transcript was removed"))?;
    }
    match &transcript.error {
        Some(error) => Err(failed(error)),
        None if transcript.is_ready => Ok(transcript),
        None => Err(failed("its jobs were cancelled")),
    }
}

pub(super) async fn set_rule(
    shared: &Shared,
    client: &Client,
    args: RuleArgs,
) -> Result<(), Error> {
    let project = find_project(client, &args.project).await?;
    let path = format!("/projects/{}/speech-rule", project.id);
    let language = args.language;
    let (rule, verb) = if args.state == "on" {
        let request = NewTranscript { language };
        let rule: SpeechRule = client.send_json(Method::PUT, &path, &request).await?;
        (Some(rule), "will be")
    } else {
        client.delete(&path).await?;
        (None, "won't be")
    };
    let value = serde_json::json!({
        "project": project.id, "project_name": project.name, "is_enabled": rule.is_some(),
        "language": rule.as_ref().and_then(|it| it.language.as_deref()),
    });
    print(shared, &value, || {
        let name = table::printable(&project.name);
        format!("New videos in {name} {verb} transcribed automatically.")
    });
    Ok(())
}
