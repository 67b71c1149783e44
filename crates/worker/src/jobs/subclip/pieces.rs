//! Encodes a piece of a subclip in `encode` mode, and reads all pieces as one track for the join.

use container::mp4::cut::{Chunk, Span};
use protocol::failure::Failure;
use protocol::media::manifest::Manifest;
use protocol::worker::SubclipTask;
use serde::{Deserialize, Serialize};

use super::encode::{self, ENCODED_FILE, EncodedVideo};
use super::{held, pipeline};
use crate::base::pipeline::internal;
use crate::jobs::fallback::{self, Progress};
use crate::jobs::file_pieces::{self, Pieces, VideoPiece, incompatible};
use crate::write::output::Output;

/// The parts of an [`EncodedVideo`] other than its file.
#[derive(Debug, Serialize, Deserialize)]
struct Index {
    moov: Vec<u8>,
    media_time: u64,
    /// The frames of each chunk, in decoding order.
    chunks: Vec<Vec<Frame>>,
}

/// See [`Span`].
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
struct Frame {
    offset: u64,
    size: u32,
    duration: u32,
    composition: i64,
    sync: bool,
}

pub(super) fn render(
    task: &SubclipTask,
    input: &str,
    output: &Output,
    progress: Progress<'_>,
) -> Result<Manifest, Failure> {
    let ladder = pipeline::encode_range(&held::adapt(task), None)?;

    fallback::run_piece(true, output, progress, &|progress| {
        let video = encode::encode_range(&ladder, input, output, progress)?;
        let frames = |chunk: &Chunk| chunk.spans.iter().map(Frame::of).collect();
        let index = Index {
            chunks: video.chunks.iter().map(frames).collect(),
            moov: video.moov,
            media_time: video.media_time,
        };

        Ok(Manifest {
            frames: Some(task.frames),
            piece: Some(file_pieces::write(&index, &[&video.file], output)?),
            ..Manifest::default()
        })
    })
}

/// The video of the pieces in `output`, as if it had been encoded at once.
pub(super) fn read(output: &Output) -> Result<EncodedVideo, Failure> {
    let pieces = Pieces::open(output)?;
    let all = pieces.video::<Index>()?;
    let first = all.first().ok_or_else(|| internal("there is no piece"))?;
    if all.iter().any(|it| it.index.moov != first.index.moov) {
        return Err(incompatible("their H.264 parameter sets"));
    }

    // A piece without B-frames shows its frames earlier, so all get the longest delay.
    let delays = all.iter().map(|piece| piece.index.media_time);
    let media_time = delays.max().unwrap_or(0);

    let (mut chunks, mut start) = (Vec::new(), 0);
    for VideoPiece { offset, index } in &all {
        let delay = (media_time - index.media_time).cast_signed();
        for frames in &index.chunks {
            let duration = frames.iter().map(|it| u64::from(it.duration)).sum();
            chunks.push(Chunk {
                start,
                duration,
                spans: frames.iter().map(|it| it.span(*offset, delay)).collect(),
            });
            start += duration;
        }
    }

    Ok(EncodedVideo {
        moov: first.index.moov.clone(),
        chunks,
        media_time,
        file: pieces.video_file()?,
    })
}

impl Frame {
    const fn of(span: &Span) -> Self {
        Self {
            offset: span.offset,
            size: span.size,
            duration: span.duration,
            composition: span.composition,
            sync: span.sync,
        }
    }

    /// The frame in a piece that starts at `offset`, and is shown `delay` ticks later.
    const fn span(self, offset: u64, delay: i64) -> Span {
        Span {
            file: ENCODED_FILE,
            offset: offset + self.offset,
            count: 1,
            size: self.size,
            duration: self.duration,
            composition: self.composition + delay,
            sync: self.sync,
        }
    }
}
