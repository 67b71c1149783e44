//! Collects the AAC frames of one audio rendition and writes them as segments.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::manifest::TrackKind;
use protocol::worker::{AudioOutput, AudioTask, StringoutAudioTask};

use super::{CHANNELS, FRAME, PRIMING_FRAMES, SAMPLE_RATE};
use crate::base::pipeline::{self, Running, internal, sample_bytes};
use crate::base::ticks_to_ns;
use crate::encode::gop::SegmentGrid;
use crate::source::original::is_arriving;
use crate::write::cmaf::{Media, Sample};
use crate::write::output::{Output, TrackWriter};

/// AAC-LC (ISO/IEC 14496-3, table 1.17; RFC 6381, 3.3).
const CODEC: &str = "mp4a.40.2";
/// Minimum segment duration. Players stall on shorter segments.
const SHORTEST_SEGMENT_NS: u64 = 500_000_000;

/// The track of an audio rendition that is being encoded.
pub(super) struct AacTrack {
    /// Range of AAC frames to write.
    frames: Range<u64>,
    /// The first AAC frame that the encoder gets.
    first_encoded: u64,
    /// Whether to list the segments as they are written, for playback during an upload.
    lists_progress: bool,
    kbps: u32,
    kind: TrackKind,
    language: String,
    grid: SegmentGrid,
    /// Number of AAC frames received from the encoder, up to the end of the range.
    pub(super) done: AtomicU64,
    state: Mutex<Option<State>>,
}

struct State {
    writer: TrackWriter,
    has_init: bool,
    /// Number of AAC frames received from the encoder, including priming frames.
    encoded: u64,
    /// Frames of the open segment.
    open: Vec<Sample>,
    number: u64,
}

impl AacTrack {
    pub(super) fn new(
        task: &AudioTask,
        spec: &AudioOutput,
        output: &Output,
        duration_ns: u64,
        first_encoded: u64,
    ) -> Self {
        let language = spec
            .language
            .clone()
            .filter(|code| code.len() == 3 && code.bytes().all(|b| b.is_ascii_lowercase()));
        Self {
            frames: task.frames.clone(),
            first_encoded,
            lists_progress: is_arriving() && !task.is_independent,
            kbps: task.kbps,
            kind: TrackKind::Audio {
                channels: CHANNELS,
                sample_rate: SAMPLE_RATE,
                language: spec.language.clone(),
                label: spec.label.clone(),
            },
            language: language.unwrap_or_else(|| "und".to_owned()),
            grid: if task.cuts_ns.is_empty() {
                let segment_ns = task.segment_ns;
                SegmentGrid::new(duration_ns, segment_ns, segment_ns, SHORTEST_SEGMENT_NS)
            } else {
                SegmentGrid::irregular(&task.cuts_ns, &task.cuts_ns, 0)
            },
            done: AtomicU64::new(0),
            state: Mutex::new(Some(State::new(output, &spec.name))),
        }
    }

    pub(super) fn of_stringout(task: &StringoutAudioTask, output: &Output) -> Self {
        let duration_ns = task.format.rate.frame_to_ns(task.frames);
        let segment_ns = task.format.rate.frame_to_ns(task.segment_frames.into());
        Self {
            frames: 0..task.aac_frames(),
            first_encoded: 0,
            lists_progress: false,
            kbps: task.kbps,
            kind: TrackKind::Audio {
                channels: CHANNELS,
                sample_rate: SAMPLE_RATE,
                language: None,
                label: None,
            },
            language: "und".to_owned(),
            grid: SegmentGrid::new(duration_ns, segment_ns, segment_ns, SHORTEST_SEGMENT_NS),
            done: AtomicU64::new(0),
            state: Mutex::new(Some(State::new(output, StringoutAudioTask::TRACK))),
        }
    }

    pub(super) fn attach(self: &Arc<Self>, encoder: &Running) -> Result<(), Failure> {
        let track = Arc::clone(self);
        encoder.on_sample(0, move |sample| track.take(&sample))
    }

    fn take(&self, sample: &gst::Sample) -> Result<(), Failure> {
        let mut state = self.state.lock();
        let state = state
            .as_mut()
            .ok_or_else(|| internal("an AAC frame arrived after the end"))?;
        if !state.has_init {
            state.has_init = true;
            let config = codec_data(sample)?;
            state.writer.init(&Media::Audio {
                channels: CHANNELS,
                sample_rate: u16::try_from(SAMPLE_RATE).unwrap_or(u16::MAX),
                config: &config,
                kbps: self.kbps,
                language: &self.language,
            })?;
        }
        let index = state.encoded;
        state.encoded += 1;
        let Some(frame) = index
            .checked_sub(PRIMING_FRAMES)
            .map(|frame| frame + self.first_encoded)
            .filter(|frame| *frame < self.frames.end)
        else {
            return Ok(());
        };
        self.done.fetch_add(1, Ordering::Relaxed);
        if frame < self.frames.start {
            return Ok(());
        }
        // A segment starts at the AAC frame boundary nearest to the start of the video segment.
        let middle_ns = ticks_to_ns(frame * FRAME + FRAME / 2, SAMPLE_RATE);
        let number = self.grid.segment(middle_ns);
        if number != state.number {
            state.flush(frame * FRAME)?;
            state.number = number;
            if self.lists_progress {
                state.writer.list(&self.kind, CODEC)?;
            }
        }
        state.open.push(Sample {
            data: sample_bytes(sample)?.to_vec(),
            pts: frame * FRAME,
            sync: true,
        });
        Ok(())
    }

    pub(super) fn finish(&self) -> Result<protocol::media::manifest::Track, Failure> {
        let state = self.state.lock().take();
        let mut state = state.ok_or_else(|| internal("an audio track was finished twice"))?;
        let done = self.first_encoded + self.done.load(Ordering::Relaxed);
        if done != self.frames.end {
            return Err(internal(&format!(
                "the audio encoder produced {done} of {} frames",
                self.frames.end
            )));
        }
        state.flush(done * FRAME)?;
        if self.lists_progress {
            state.writer.list_all(&self.kind, CODEC)?;
        }
        state.writer.finish(self.kind.clone(), CODEC.to_owned())
    }
}

impl State {
    fn new(output: &Output, name: &str) -> Self {
        Self {
            writer: TrackWriter::new(output.clone(), name.to_owned(), SAMPLE_RATE),
            has_init: false,
            encoded: 0,
            open: Vec::new(),
            number: 0,
        }
    }

    fn flush(&mut self, end: u64) -> Result<(), Failure> {
        if self.open.is_empty() {
            return Ok(());
        }
        let open = std::mem::take(&mut self.open);
        self.writer.fragment(self.number, &open, end)
    }
}

pub(super) fn codec_data(sample: &gst::Sample) -> Result<Vec<u8>, Failure> {
    let config = sample.caps().and_then(pipeline::codec_data);
    config.ok_or_else(|| internal("the AAC encoder has no configuration"))
}
