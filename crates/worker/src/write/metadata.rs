//! Lays out a file with the timecode of its source, and a copy also with its metadata and data tracks.

use std::io::{self, Seek, SeekFrom};

use container::mp4::cut::{Cut, TrackCut};
use container::mp4::layout::Layout;
use container::mp4::metadata::{Metadata, private_ranges};
use container::mp4::movie::{Kind, Movie};
use container::mp4::write::{Brand, FileLayout, Start};
use protocol::failure::Failure;
use protocol::media::colour::ColourSource;
use protocol::media::manifest::Manifest;
use protocol::media::probe::Probe;
use protocol::worker::FileTask;

use super::file::cannot_cut;
use crate::base::parser_log;
use crate::source::original::Original;
use crate::source::read_index;
use crate::source::sample_reader::unreadable;

/// Computes the layout of the file for `cut`, and the fields of its manifest about metadata. It
/// adds the data tracks of the source at `input` to `cut`, and their file to `files`.
pub(crate) fn layout(
    task: &FileTask,
    input: &str,
    brand: Brand,
    cut: &mut Cut<'_>,
    files: &mut Vec<Original>,
) -> Result<(FileLayout, Manifest), Failure> {
    // The file of a preset describes its frames itself.
    let (probe, is_like_source) = (&task.probe, task.preset().is_none());
    let keeps_metadata = is_like_source && task.spec.keeps_metadata;
    let metadata = keeps_metadata.then(|| read(probe, input, cut, files));
    let metadata = metadata.transpose().map_err(|error| unreadable(&error))?;

    let colour = probe.video.resolved_colour.filter(|_| is_like_source);
    let in_sei = colour.filter(|colour| colour.transfer_source == ColourSource::Sei);
    let transfer = in_sei.and_then(|colour| u8::try_from(colour.values.transfer).ok());
    let start = task.start_timecode().map(|timecode| Start {
        timecode,
        rate: probe.video.frame_rate,
        frames: task.spec.frames.len() + task.slate_frames(),
        reel: probe.reel.as_deref(),
    });
    let file = FileLayout::of_source(cut, brand, start, transfer, metadata.as_ref());
    let file = file.map_err(cannot_cut)?;

    let manifest = metadata.map(|metadata| Manifest {
        private: private_ranges(&file),
        lost_metadata: metadata.lost,
        ..Manifest::default()
    });
    Ok((file, manifest.unwrap_or_default()))
}

fn read(
    probe: &Probe,
    input: &str,
    cut: &mut Cut<'_>,
    files: &mut Vec<Original>,
) -> io::Result<Metadata> {
    let mut source = Original::open(input)?;
    let mut metadata;
    if probe.has_sample_index() {
        let moov = read_index(input)?.unwrap_or_default();
        metadata = of_movie(&mut source, &moov, cut, files.len())?;
        files.push(source);
    } else {
        metadata = Metadata::of_other(&probe.found.recording, &mut source)?;
        // Closed captions are in the frames or in a data track.
        if probe
            .subtitles
            .iter()
            .any(|it| !it.codec.starts_with("cea"))
        {
            metadata.lose("the subtitles");
        }
    }

    metadata.remove_positions();
    Ok(metadata)
}

/// Reads the metadata of an MP4 or MOV file, and adds its data tracks to `cut` as those of `file`.
fn of_movie(
    source: &mut Original,
    moov: &[u8],
    cut: &mut Cut<'_>,
    file: usize,
) -> io::Result<Metadata> {
    let size_bytes = source.seek(SeekFrom::End(0))?;
    let layout = Layout::scan(source, size_bytes)?;
    let meta = layout.read_meta(source, &mut parser_log::skipped)?;
    let Ok(movie) = Movie::parse(moov) else {
        // A demuxer has read the frames. The loss is reported instead of the parser's error.
        let mut metadata = Metadata::default();
        metadata.lose("all metadata");
        return Ok(metadata);
    };

    let mut metadata = Metadata::of_movie(&movie, meta.as_deref());
    if layout.meta.is_some() && meta.is_none() {
        metadata.lose("the camera's XML");
    }
    if layout.has_xmp {
        metadata.lose("the XMP metadata");
    }
    metadata.add_tracks(cut, &movie, (file, size_bytes));

    let data = cut.tracks.iter().filter(|it| it.track.kind == Kind::Other);
    let spans = data.flat_map(TrackCut::spans);
    source.announce_exactly(spans.map(|span| span.offset..span.offset + span.bytes()))?;
    Ok(metadata)
}
