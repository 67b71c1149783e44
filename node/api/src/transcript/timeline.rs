//! Joins the transcripts of a timeline's items into subtitles with the timeline's own times.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use api_types::transcript::PlayerSubtitles;
use catalog::editing::stringout::timeline::Timeline;
use catalog::transcript::{TranscriptInfo, default_among};
use media::hls::transcript::language_tag;
use media::transcript::{Edge, excerpt};
use node_transcripts::Text;
use protocol::id::VideoId;
use protocol::transcript::{Cue, TranscriptId};

use super::{subtitles, times_ms};
use crate::state::Api;

/// Number of videos whose transcripts one request reads concurrently.
const READS_AT_ONCE: usize = 16;

/// The ISO 639 code for text in several languages.
const MULTIPLE_LANGUAGES: &str = "mul";

/// Selects one of a video's transcripts.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Choice<'a> {
    Default,
    /// The default transcript in this language. If the language is unknown, a video without such a
    /// transcript uses its default one.
    Language(Option<&'a str>),
}

impl Choice<'_> {
    /// Unlike the catalogue, `texts` have detected languages and no invalid files.
    pub(super) fn among(self, texts: &[Arc<Text>]) -> Option<&Arc<Text>> {
        let infos = texts.iter().map(|text| TranscriptInfo {
            language: language(text),
            ..text.info.clone()
        });
        let mut infos: Vec<TranscriptInfo> = infos.collect();
        let code = match self {
            Self::Language(None) if infos.iter().any(|it| it.language.is_none()) => {
                infos.retain(|it| it.language.is_none());
                None
            }
            Self::Language(code) => code,
            Self::Default => None,
        };
        let id = default_among(infos, code)?.id;
        texts.iter().find(|text| text.info.id == id)
    }

    /// Like [`Self::among`], but a transcript in an unknown language fills a gap in a timeline.
    fn for_item(self, texts: &[Arc<Text>]) -> Option<&Arc<Text>> {
        self.among(texts).or_else(|| {
            Self::Language(None)
                .among(texts)
                .filter(|text| language(text).is_none() && !text.info.is_flight_data)
        })
    }
}

fn language(text: &Text) -> Option<String> {
    text.language.as_deref().and_then(language_tag)
}

/// Items of a timeline, with the transcripts of their videos. A gap has no video, so it has no words.
#[derive(Debug)]
pub(crate) struct Sources {
    items: Vec<Item>,
    texts: BTreeMap<VideoId, Vec<Arc<Text>>>,
    /// Set if a text is missing because its storage is unavailable.
    pub(crate) outage: Option<node_transcripts::Error>,
}

#[derive(Debug)]
struct Item {
    video: VideoId,
    source_ms: Range<u64>,
    /// Its start on the timeline.
    start_ms: u64,
}

impl Sources {
    /// Reads the transcripts of the items that play during `during_ms`.
    pub(crate) async fn read(api: &Api, timeline: &Timeline, during_ms: Range<u64>) -> Self {
        let mut items = Vec::new();
        for item in &timeline.items {
            let record_ms = times_ms(item.record, timeline.format.rate);
            if let Some(source) = &item.source
                && record_ms.start < during_ms.end
                && during_ms.start < record_ms.end
            {
                items.push(Item {
                    video: source.video,
                    source_ms: times_ms(source.conform.source, source.conform.source_rate),
                    start_ms: record_ms.start,
                });
            }
        }
        let videos: BTreeSet<VideoId> = items.iter().map(|item| item.video).collect();
        let videos: Vec<VideoId> = videos.into_iter().collect();
        let (mut texts, mut outage) = (BTreeMap::new(), None);
        for batch in videos.chunks(READS_AT_ONCE) {
            let mut reads = Vec::new();
            for &video in batch {
                reads.push(subtitles::of_video(api, video));
            }
            for (&video, found) in batch.iter().zip(futures::future::join_all(reads).await) {
                texts.insert(video, found.texts);
                outage = outage.or(found.outage);
            }
        }
        Self {
            items,
            texts,
            outage,
        }
    }

    /// Whether `choice` finds a transcript of any video, apart from those that only fill gaps.
    pub(super) fn has_text(&self, choice: Choice<'_>) -> bool {
        self.texts
            .values()
            .any(|texts| choice.among(texts).is_some())
    }

    /// The videos for which `choice` finds no readable transcript.
    pub(super) fn videos_without_text(&self, choice: Choice<'_>) -> Vec<VideoId> {
        let videos = self.texts.iter();
        let videos = videos.filter(|(_, texts)| choice.among(texts).is_none());
        videos.map(|(video, _)| *video).collect()
    }

    pub(crate) fn cues(&self, choice: Choice<'_>, edge: Edge) -> Vec<Cue> {
        let mut cues = Vec::new();
        for item in &self.items {
            if let Some(text) = choice.for_item(&self.texts[&item.video]) {
                cues.extend(excerpt(
                    &text.cues,
                    item.source_ms.clone(),
                    item.start_ms,
                    edge,
                ));
            }
        }
        cues
    }

    /// [`Self::subtitles`], followed by a track with each item's default transcript if those are
    /// in different languages.
    pub(crate) fn player_subtitles(&self, edge: Edge) -> Vec<PlayerSubtitles> {
        let mut tracks = self.subtitles(edge);
        let defaults = self
            .texts
            .values()
            .filter_map(|texts| Choice::Default.among(texts));
        let languages: BTreeSet<String> = defaults.filter_map(|text| language(text)).collect();
        if tracks.len() > 1 && languages.len() > 1 {
            let cues = self.cues(Choice::Default, edge);
            let all = subtitles::for_player("All languages".to_owned(), None, &cues);
            tracks.extend(all.map(|track| PlayerSubtitles {
                language: Some(MULTIPLE_LANGUAGES.to_owned()),
                ..track
            }));
        }
        tracks
    }

    /// One track for each language that has words. Its label says nothing about the sources.
    pub(crate) fn subtitles(&self, edge: Edge) -> Vec<PlayerSubtitles> {
        let texts = self
            .texts
            .values()
            .flatten()
            .filter(|it| !it.cues.is_empty());
        let mut languages: BTreeSet<Option<String>> = texts.map(|it| language(it)).collect();
        let cues_in = |tag: Option<&str>| self.cues(Choice::Language(tag), edge);
        // The track without a language is redundant if it only repeats another one.
        if languages.contains(&None) {
            let unknown = cues_in(None);
            if languages
                .iter()
                .flatten()
                .any(|tag| cues_in(Some(tag.as_str())) == unknown)
            {
                languages.remove(&None);
            }
        }

        let tracks = languages.iter().filter_map(|tag| {
            let choice = Choice::Language(tag.as_deref());
            let mut chosen = self.texts.values().filter_map(|texts| choice.among(texts));
            let is_automatic = chosen.any(|text| text.info.id == TranscriptId::Speech);
            let label = media::transcript::label(tag.as_deref(), None, is_automatic);
            subtitles::for_player(label, tag.as_deref(), &self.cues(choice, edge))
        });
        tracks.collect()
    }
}
