//! `reelmesh audio-tracks`: shows and overrides which audio tracks a video plays.

use api_types::library::video::Video;
use api_types::playback::audio_choice::AudioSelection;
use protocol::media::audio_roles::{AudioChoice, AudioChoiceStatus, AudioSource};
use protocol::media::probe::Probe;
use reqwest::Method;

use crate::client::Client;
use crate::output::print;
use crate::{Error, Shared, examples, table};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Action {
    /// Show which audio tracks a video plays by default, and why.
    #[command(after_help = examples!("audio-tracks show A001C003.mov"))]
    Show {
        /// Name or ID of the video.
        video: String,
    },
    /// Choose the default audio tracks or solo channels, and re-render the video.
    ///
    /// Tracks and channels count from 1: `2` is the second track, and `2:1` is its first channel.
    /// If you omit an option, its setting is kept.
    #[command(after_help = examples!("audio-tracks set A001C003.mov --default 1,2", "audio-tracks set A001C003.mov --solo 1:1,1:2"))]
    Set {
        /// Name or ID of the video.
        video: String,
        /// Tracks or channels to play by default, separated by commas. Several are mixed.
        #[arg(
            long,
            value_name = "TRACKS",
            value_delimiter = ',',
            required_unless_present = "solo"
        )]
        default: Vec<AudioSource>,
        /// Channels to offer as audio tracks of their own, separated by commas.
        #[arg(long, value_name = "CHANNELS", value_delimiter = ',')]
        solo: Vec<AudioSource>,
    },
    /// Revert to the automatic choice, and re-render the video.
    #[command(after_help = examples!("audio-tracks reset A001C003.mov"))]
    Reset {
        /// Name or ID of the video.
        video: String,
    },
}

pub(crate) async fn run(shared: &Shared, action: Action) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let (Action::Show { video } | Action::Set { video, .. } | Action::Reset { video }) = &action;
    let mut video: Video = client.video(video).await?;
    let choice = match action {
        Action::Show { .. } => None,
        Action::Reset { .. } => Some(AudioChoice::default()),
        Action::Set { default, solo, .. } => {
            let old = video.audio_selection.take().map(|it| it.choice);
            let old = old.unwrap_or_default();
            Some(AudioChoice {
                default: if default.is_empty() {
                    old.default
                } else {
                    default
                },
                solo: if solo.is_empty() { old.solo } else { solo },
            })
        }
    };
    if let Some(choice) = choice {
        let path = format!("/videos/{}/audio", video.id);
        video = client.send_json(Method::PUT, &path, &choice).await?;
    }
    let tracks = list(&client, &video).await;
    print(shared, &video.audio_selection, || {
        let none = || vec![format!("{} has no audio to play.", video.filename)];
        let plays = video.audio_selection.as_ref().map_or_else(none, describe);
        table::printable_lines(&[tracks.as_slice(), plays.as_slice()].concat())
    });
    Ok(())
}

/// Describes each track of `video` in a numbered line.
pub(crate) async fn list(client: &Client, video: &Video) -> Vec<String> {
    // Only the layouts are missing if the probe can't be read.
    let path = format!("/videos/{}/probe", video.id);
    let probe: Option<Probe> = client.fetch(&path, &[]).await.ok();
    let mut lines = Vec::new();
    for (index, track) in video.audio_tracks.iter().enumerate() {
        let number = index + 1;
        let probed = probe.as_ref().and_then(|probe| probe.audio.get(index));
        let layout = probed.map(|it| &it.layout).filter(|it| !it.is_empty());
        let channels = table::count(u64::from(track.channels), "channel");
        let mut facts = vec![
            track.codec.clone(),
            layout.map_or_else(|| channels.clone(), |it| format!("{channels} ({it})")),
            format!("{} Hz", track.sample_rate),
        ];
        facts.extend(track.language.iter().chain(&track.label).cloned());
        lines.push(format!("Track {number}: {}", facts.join(", ")));
    }
    lines
}

/// Says which tracks play and why, in a few lines.
pub(crate) fn describe(audio: &AudioSelection) -> Vec<String> {
    let mut lines = vec![audio.reason.clone()];
    if !audio.choice.solo.is_empty() {
        lines.push(format!("Solo: {}.", names(&audio.choice.solo)));
    }
    let note = match audio.status {
        AudioChoiceStatus::Applied => return lines,
        AudioChoiceStatus::Rendering => "The earlier audio plays until the video is re-rendered.",
        AudioChoiceStatus::Stopped => {
            "The earlier audio plays, because the render stopped. Set the tracks again to retry."
        }
    };
    lines.push(note.to_owned());
    lines
}

fn names(sources: &[AudioSource]) -> String {
    let names: Vec<String> = sources.iter().map(ToString::to_string).collect();
    names.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn users_count_tracks_and_channels_from_1() {
        let sources = ["1", "3:2"].map(|text| text.parse::<AudioSource>().unwrap());
        assert_eq!((sources[1].track, sources[1].channel), (2, Some(1)));
        assert_eq!(names(&sources), "track 1, track 3 channel 2");
        for text in ["0", "1:0", "1:", "left"] {
            assert!(text.parse::<AudioSource>().is_err(), "{text}");
        }
    }
}
