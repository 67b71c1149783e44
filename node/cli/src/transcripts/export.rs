//! `reelmesh transcripts export`: saves a transcript as SRT, WebVTT or text.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use api_types::Page;
use api_types::editing::stringout::{Stringout, StringoutCue};
use api_types::editing::subclip::Subclip;
use media::transcript::Format;
use protocol::id::SubclipId;

use crate::client::Client;
use crate::client::matching::Accept;
use crate::editing::{export, stringout};
use crate::progress::print_notice;
use crate::{Error, Kind, Shared, table};

#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("source").required(true))]
pub(crate) struct Args {
    /// Name or ID of the video.
    #[arg(group = "source")]
    video: Option<String>,
    /// Export the words of this subclip, with times that count from its in point.
    #[arg(long, value_name = "ID", group = "source")]
    subclip: Option<SubclipId>,
    /// Export the words of this string-out, on its timeline.
    #[arg(long, value_name = "NAME", group = "source")]
    stringout: Option<String>,
    /// ID or file name of the transcript [default: the one that `reelmesh transcripts ls` marks].
    #[arg(long, value_name = "ID", conflicts_with_all = ["stringout", "language"])]
    transcript: Option<String>,
    /// Use the transcripts in this language, such as `en` or `French`.
    #[arg(long)]
    language: Option<String>,
    /// Export format; `txt` is text with timecodes [default: from the extension of the output file,
    /// or `srt`].
    #[arg(long, value_parser = Format::ALL.map(Format::extension))]
    format: Option<String>,
    /// File to write [default: standard output].
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Replace an existing file.
    #[arg(long, requires = "output")]
    force: bool,
}

pub(super) async fn run(shared: &Shared, client: &Client, args: Args) -> Result<(), Error> {
    let file = args.output.as_deref();
    let format = choose_format(args.format.as_deref(), file)?.extension();
    let (source, video) = if let Some(id) = args.subclip {
        let path = format!("/clips/{id}");
        let video = client.fetch::<Subclip>(&path, &[]).await?.video_id;
        (path, Some(video))
    } else if let Some(name) = &args.stringout {
        let found = stringout::find(client, name, Accept::Partial).await?;
        warn_of_missing_words(client, &found).await;
        (format!("/stringouts/{}", found.id), None)
    } else {
        let name = args.video.as_deref().unwrap_or_default();
        let video = client.video(name).await?.id;
        (format!("/videos/{video}"), Some(video))
    };
    let mut query = vec![("format", format.to_owned())];
    if let Some((video, name)) = video.zip(args.transcript.as_deref()) {
        let id = super::find(client, video, name).await?;
        query.push(("transcript", id.to_string()));
    }
    query.extend(args.language.map(|language| ("language", language)));
    let path = format!("{source}/transcript-export");
    let document = client.bytes(&path, &query).await?;
    let target = file.map(|path| (path, args.force));
    export::write(shared, format, target, &document, None)
}

/// Names the items that add nothing to the export, apart from gaps and stills.
async fn warn_of_missing_words(client: &Client, stringout: &Stringout) {
    let path = format!("/stringouts/{}/transcript", stringout.id);
    // The export itself reports errors, and an empty result.
    let Ok(cues) = client.fetch::<Page<StringoutCue>>(&path, &[]).await else {
        return;
    };
    let spoken: BTreeSet<u32> = cues.items.iter().map(|cue| cue.item).collect();
    if spoken.is_empty() {
        return;
    }

    for (index, item) in stringout.items.iter().enumerate() {
        if let Some(source) = &item.source
            && source.hold_frames.is_none()
            && !spoken.contains(&item.id)
        {
            print_notice(&format!(
                "Item {} has no transcribed words. If it has speech, transcribe {}.",
                index + 1,
                table::printable(&source.filename)
            ));
        }
    }
}

/// The format that `--format` names, or else the extension of the output file.
fn choose_format(name: Option<&str>, file: Option<&Path>) -> Result<Format, Error> {
    let extension = file.and_then(|path| path.extension()?.to_str());
    let format = name.or(extension).map_or(Ok(Format::Srt), str::parse);
    format.map_err(|error| {
        Error::new(Kind::Usage, error.to_string())
            .hint("use one of these extensions, or choose the format with --format")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_extension_needs_a_format() {
        let chosen = |name, file: &str| choose_format(name, Some(Path::new(file))).ok();
        assert_eq!(chosen(None, "a.VTT"), Some(Format::Vtt));
        assert_eq!(chosen(None, "-"), Some(Format::Srt));
        assert_eq!(chosen(None, "a.ass"), None);
        assert_eq!(chosen(Some("txt"), "a.log"), Some(Format::Text));
    }
}
