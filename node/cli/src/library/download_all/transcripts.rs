//! Downloads subtitle files, and writes corrected and automatic transcripts as WebVTT.

use api_types::Page;
use api_types::library::video::Video;
use api_types::transcript::{Transcript, UnattachedSubtitles};
use protocol::id::VideoId;
use protocol::name::fitted;
use protocol::transcript::TranscriptId;
use serde_json::{Value, json};

use super::Export;
use crate::Error;
use crate::client::transfer::Failure;

impl Export<'_> {
    /// Saves the transcripts of a video whose original is at the path `original`, and returns their
    /// entries for its metadata.
    pub(super) async fn transcripts(
        &mut self,
        video: &Video,
        original: &str,
    ) -> Result<Vec<Value>, Failure> {
        let mut entries = Vec::new();
        // Videos without a transcript have no revision.
        if video.transcripts_revision.is_none() {
            return Ok(entries);
        }
        let path = format!("/videos/{}/transcripts", video.id);
        let page: Page<Transcript> = self.client.fetch_with_retry(&path, &[]).await?;
        for transcript in &page.items {
            let (mut files, mut replaced) = (Vec::new(), Vec::new());
            if let TranscriptId::File(id) = transcript.id {
                let name = transcript.filename.as_deref().unwrap_or_default();
                files = self.subtitle_file(id, name).await?;
            }
            for file in &transcript.replaced_files {
                replaced.extend(self.subtitle_file(file.id, &file.filename).await?);
            }
            let written = Box::pin(self.webvtt(video, transcript, original)).await;
            let name = format!("the transcript {} of {}", transcript.label, video.filename);
            let webvtt = self.report.check(&name, Some(video.id), written);
            entries.push(json!({
                "id": transcript.id, "label": transcript.label, "language": transcript.language,
                "files": files, "replaced_files": replaced,
                "webvtt": webvtt.map_err(Failure::Fatal)?.flatten(),
            }));
        }
        Ok(entries)
    }

    /// Downloads the subtitle files that have neither a video nor a card.
    pub(super) async fn unattached_subtitles(&mut self) -> Result<(), Error> {
        let page: Page<UnattachedSubtitles> =
            self.client.fetch_with_retry("/subtitle-files", &[]).await?;
        for file in page.items {
            let is_saved = self.seen.contains(&file.id) || self.sidecars.contains(&file.id);
            if self.only.is_none_or(|only| only == file.project) && !is_saved {
                let result = self.subtitle_file(file.id, &file.filename).await;
                self.report.check(&file.filename, Some(file.id), result)?;
            }
        }
        Ok(())
    }

    /// Downloads a subtitle file once, even if several videos have it, and returns its paths.
    async fn subtitle_file(&mut self, id: VideoId, name: &str) -> Result<Vec<String>, Failure> {
        if let Some(paths) = self.subtitle_files.get(&id) {
            return Ok(paths.clone());
        }
        let path = format!("/videos/{id}");
        let file = self.client.fetch_with_retry::<Video>(&path, &[]).await;
        let file = self
            .report
            .check(name, Some(id), file.map_err(Failure::from));
        let Some(file) = file.map_err(Failure::Fatal)? else {
            return Ok(Vec::new());
        };
        let paths = Box::pin(self.originals(&[&file])).await;
        let paths = paths.map_err(Failure::Fatal)?.remove(0);
        self.subtitle_files.insert(id, paths.clone());
        Ok(paths)
    }

    /// Writes a transcript beside its video if no original has its text, and returns its path.
    async fn webvtt(
        &mut self,
        video: &Video,
        transcript: &Transcript,
        original: &str,
    ) -> Result<Option<String>, Failure> {
        let key = format!("transcript {} {}", video.id, stable_id(transcript));
        if let Some(error) = &transcript.error
            && !transcript.is_automatic
        {
            if !transcript.is_ready && transcript.corrections > 0 {
                return Err(Failure::item(error.as_str()));
            }
            let warning = format!("Warning: {}: {error}", video.filename);
            self.report.notice(&warning);
        }
        if !transcript.is_ready {
            return Ok(None);
        }
        if !transcript.is_automatic && transcript.corrections == 0 {
            self.folder.remove(&key).await?;
            return Ok(None);
        }
        let source = format!("/videos/{}/transcript-export", video.id);
        let query = [
            ("format", "vtt".to_owned()),
            ("transcript", transcript.id.to_string()),
        ];
        let mut document = self.client.bytes(&source, &query).await;
        // An error without a code comes from the network or a proxy.
        if document
            .as_ref()
            .is_err_and(|error| error.code().is_empty())
        {
            self.client.fail_over().await.map_err(Failure::Fatal)?;
            document = self.client.bytes(&source, &query).await;
        }
        let document = match document {
            Ok(document) => document,
            Err(error) if error.code() == "nothing_to_export" => {
                self.folder.remove(&key).await?;
                return Ok(None);
            }
            Err(error) => return Err(Failure::Item(error)),
        };
        let (folder, name) = original.rsplit_once('/').unwrap_or(("", original));
        let stem = name.rsplit_once('.').map_or(name, |(stem, _)| stem);
        let kind = if transcript.is_automatic {
            "automatic"
        } else {
            "corrected"
        };
        let language = transcript.language.as_deref();
        let language = language.map_or_else(String::new, |tag| format!(".{tag}"));
        let name = fitted(stem, &format!(".{kind}{language}.vtt"));
        let preferred = format!("{folder}/{name}");
        Ok(Some(self.folder.put(&key, &preferred, &document).await?))
    }
}

/// An ID that stays the same when a newer subtitle file replaces the transcript's file.
fn stable_id(transcript: &Transcript) -> TranscriptId {
    let TranscriptId::File(own) = transcript.id else {
        return transcript.id;
    };
    let earlier = transcript.replaced_files.iter().map(|file| file.id);
    TranscriptId::File(earlier.fold(own, Ord::min))
}
