//! Subclips with re-encoded video and copied audio.
//!
//! The required video samples are first copied to a temporary file, so that the encoder reads
//! nothing else. The encoder's output is then muxed with the audio.

use std::fs::File;

use container::mp4::cut::{Chunk, Cut, Span, TrackCut};
use container::mp4::display_boxes::with_projection;
use container::mp4::movie::Movie;
use container::mp4::write::FileLayout;
use protocol::failure::Failure;
use protocol::media::manifest::Track as Encoded;
use protocol::worker::SubclipTask;

use super::{Finish, copy, non_reference, read_moov};
use crate::base::pipeline::internal;
use crate::decode::fingerprint::Fingerprint;
use crate::jobs::ladder;
use crate::jobs::subclip::pipeline::Encode;
use crate::source::original::Original;
use crate::write::fragments::fragments;
use crate::write::output::Output;

/// Folder for temporary files.
pub(super) const SCRATCH: &str = "encoded";

/// Index of the encoded video among the files of a cut. The source has index 0.
pub(super) const ENCODED_FILE: usize = 1;

/// Encodes the video of `cut` with `ladder`, and hands the cut with the new video to `finish`.
pub(super) fn run(
    task: &SubclipTask,
    ladder: &Encode,
    cut: Cut<'_>,
    source: Original,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
    finish: Finish<'_>,
) -> Result<(), Failure> {
    let scratch = output.subfolder(SCRATCH)?;
    let files = vec![source];
    let (encoded, _) = encode_video(task, ladder, &cut, &files, &scratch, progress, false)?;
    let video = EncodedVideo::of(&encoded, &scratch)?;
    scratch.remove()?;
    replace_video(video, Some(cut), files, finish, &mut |_, _| ())
}

/// Encodes the frames of `ladder` directly from the source.
pub(super) fn encode_range(
    ladder: &Encode,
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<EncodedVideo, Failure> {
    let (Encode { task, pipeline }, scratch) = (ladder, output.subfolder(SCRATCH)?);
    let (manifest, _) =
        ladder::run_pipeline(task, pipeline, input, &scratch, progress, false, &[])?;
    let encoded = manifest.tracks.first();
    let encoded = encoded.ok_or_else(|| internal("no rendition was encoded"))?;

    let video = EncodedVideo::of(encoded, &scratch)?;
    scratch.remove()?;
    Ok(video)
}

/// An encoded video track. Its file stays readable after its folder is removed.
pub(super) struct EncodedVideo {
    /// The index of its init segment.
    pub(super) moov: Vec<u8>,
    pub(super) chunks: Vec<Chunk>,
    /// The presentation time of the first frame.
    pub(super) media_time: u64,
    pub(super) file: File,
}

impl EncodedVideo {
    fn of(encoded: &Encoded, scratch: &Output) -> Result<Self, Failure> {
        let mut init = scratch.open(&encoded.init)?;
        let (chunks, media_time, file) = chunks(scratch, encoded)?;
        Ok(Self {
            moov: read_moov(&mut init).map_err(|error| internal(&error))?,
            chunks,
            media_time,
            file,
        })
    }
}

/// Replaces the video track of `cut` with the encoded one, or creates a video-only cut if `cut` is
/// `None`. The first of `files` is the source.
pub(super) fn replace_video(
    video: EncodedVideo,
    cut: Option<Cut<'_>>,
    mut files: Vec<Original>,
    finish: Finish<'_>,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(), Failure> {
    let EncodedVideo {
        moov,
        chunks,
        media_time,
        file,
    } = video;
    let source = cut.as_ref().and_then(|cut| cut.tracks.get(cut.main_video));
    let projected = source.and_then(|source| with_projection(&moov, source.track));
    let moov = projected.unwrap_or(moov);
    let movie = Movie::parse(&moov).map_err(|error| internal(&error.to_string()))?;
    let track = movie.video();
    let track = track.ok_or_else(|| internal("an init segment has no track"))?;
    files.push(file.into());
    let mut new_cut = cut.unwrap_or(Cut {
        timescale: track.timescale,
        duration: 0,
        tracks: Vec::new(),
        main_video: 0,
        begins_with_key: true,
        source: None,
    });
    // Extend the cut to cover all encoded frames. At a variable frame rate, the source's frames can
    // end slightly earlier.
    let encoded: u64 = chunks.iter().map(|chunk| chunk.duration).sum();
    let length = rescale(encoded, track.timescale, new_cut.timescale);
    new_cut.duration = new_cut.duration.max(length);
    let video = TrackCut {
        track,
        chunks,
        delay: 0,
        media_time,
        shown: new_cut.duration,
        shift: 0,
        parameter_sets: None,
    };
    match new_cut.tracks.get_mut(new_cut.main_video) {
        Some(old) => *old = video,
        None => new_cut.tracks.push(video),
    }
    finish(new_cut, files, progress)
}

/// Encodes the video of `cut`, and returns the fingerprint of every frame if `all_fingerprints` is
/// set. On a GPU, that would download every frame.
pub(super) fn encode_video(
    task: &SubclipTask,
    ladder: &Encode,
    cut: &Cut<'_>,
    files: &[Original],
    scratch: &Output,
    progress: &mut dyn FnMut(u64, u64),
    all_fingerprints: bool,
) -> Result<(Encoded, Vec<Fingerprint>), Failure> {
    let mut video = cut.video_frames();
    if let (Some(track), Some(source)) = (video.tracks.first_mut(), files.first()) {
        non_reference::drop_frames(track, source);
    }
    let layout = FileLayout::of(&video, copy::brand(task), None);
    let layout = layout.map_err(|error| internal(&error.to_string()))?;
    let mut stream = scratch.stream()?;
    copy::write_from_source(&layout, files, &mut stream, &mut |_, _| ())?;
    let input = scratch.path(&stream.finish("pictures", copy::extension(copy::brand(task)))?);
    crate::jobs::fallback::count_from_in_point();
    let (manifest, fingerprints) = ladder::run_pipeline(
        &ladder.task,
        &ladder.pipeline,
        &input,
        scratch,
        progress,
        all_fingerprints,
        &[],
    )?;
    let encoded = manifest.tracks.into_iter().next();
    let encoded = encoded.ok_or_else(|| internal("no rendition was encoded"))?;
    Ok((encoded, fingerprints))
}

/// Converts `ticks` from one timescale to another.
fn rescale(ticks: u64, from: u32, to: u32) -> u64 {
    let ticks = u128::from(ticks) * u128::from(to) / u128::from(from.max(1));
    u64::try_from(ticks).unwrap_or(u64::MAX)
}

/// Returns the samples of all segments, the presentation time of the first frame, and a file with
/// all segments concatenated. One file is used because a long subclip has more segments than can be
/// open at once.
pub(super) fn chunks(
    scratch: &Output,
    encoded: &Encoded,
) -> Result<(Vec<Chunk>, u64, File), Failure> {
    let mut joined = scratch.stream()?;
    let mut base = 0;
    let mut chunks = Vec::new();
    let mut at = 0;
    let mut first = None;
    for segment in &encoded.segments {
        let bytes = scratch.read(&segment.object)?;
        let fragments = fragments(&bytes).map_err(|error| internal(&error.to_string()))?;
        for (offset, fragment) in fragments {
            let mut chunk = Chunk {
                start: at,
                duration: 0,
                spans: Vec::new(),
            };
            let data = u64::try_from(fragment.data_offset).unwrap_or(0);
            let mut sample_offset = base + offset + data;
            for sample in &fragment.samples {
                let shown = i64::try_from(at + chunk.duration).unwrap_or(0) + sample.offset;
                first = Some(first.map_or(shown, |first: i64| first.min(shown)));
                chunk.spans.push(Span {
                    file: ENCODED_FILE,
                    offset: sample_offset,
                    count: 1,
                    size: sample.size,
                    duration: sample.duration,
                    composition: sample.offset,
                    sync: sample.sync,
                });
                sample_offset += u64::from(sample.size);
                chunk.duration += u64::from(sample.duration);
            }
            at += chunk.duration;
            chunks.push(chunk);
        }
        joined.write(&bytes)?;
        base += bytes.len() as u64;
    }
    let joined = joined.finish("joined", "m4s")?;
    let first = u64::try_from(first.unwrap_or(0)).unwrap_or(0);
    Ok((chunks, first, scratch.open(&joined)?))
}
