//! Subclips of files without a frame index: MXF, Matroska, MPEG streams, fragmented MP4.
//!
//! The video is remuxed to a temporary MOV file, or encoded directly from the source. Audio is
//! always decoded, because packets in such files have no sample-accurate position.

use container::mp4::cut::{self, Cut};
use container::mp4::movie::Movie;
use container::mp4::write::Brand;
use protocol::failure::Failure;
use protocol::media::manifest::Manifest;
use protocol::subclip::Mode;
use protocol::worker::{SubclipOutput, SubclipTask};

use super::remux::{self, Remuxed};
use super::{Written, audio, cannot_cut, copy, cut_video, encode, metadata, pieces};
use crate::base::pipeline::internal;
use crate::init_gstreamer;
use crate::jobs::fallback::Progress;
use crate::jobs::subclip::pipeline::{Plan, SequentialRead};
use crate::source::check::Refusal;
use crate::source::original::Original;
use crate::write::output::{Output, Stream};

/// Folder for temporary files.
const SCRATCH: &str = "stream";

/// Writes the subclip to `writer`. Also returns the fields of its manifest about metadata.
pub(super) fn run(
    task: &SubclipTask,
    plan: &Plan,
    pipelines: &SequentialRead,
    input: &str,
    output: &Output,
    writer: &mut Stream,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(Written, Manifest), Failure> {
    init_gstreamer()?;
    let scratch = output.subfolder(SCRATCH)?;
    let imported = match (task.mode, &pipelines.remux) {
        (Mode::Smart | Mode::Instant, Some(pipeline)) => {
            remux::video(task, pipeline, input, &scratch, progress)?
        }
        _ => None,
    };
    let audio = audio::all(task, input, &scratch)?;
    let audio_index = audio.index();
    let audio_movie = Movie::parse(&audio_index).map_err(|error| internal(&error.to_string()))?;
    let mut described = Manifest::default();
    let mut finish = |cut: Cut<'_>, files: Vec<Original>, progress: Progress<'_>| {
        let (mut cut, mut files) = audio.behind(without_audio(cut), files, &audio_movie)?;
        let layout;
        (layout, described) = metadata::layout(task, input, Brand::Mov, &mut cut, &mut files)?;
        copy::write(&layout, &files, writer, progress)
    };
    let written = if let Some(imported) = imported {
        let Remuxed { file, moov, task } = imported;
        let movie = Movie::parse(&moov).map_err(|error| internal(&error.to_string()))?;
        cut_video(
            &task,
            plan,
            &movie,
            file.into(),
            output,
            progress,
            &mut finish,
        )?
    } else {
        // Progress is that of the encoding, or that of the writing if there is none.
        let (video, progress): (_, Progress<'_>) = if task.output == SubclipOutput::Joined {
            (pieces::read(output)?, progress)
        } else {
            let ladder = pipelines.encode.as_ref();
            let ladder = ladder.ok_or_else(|| cannot_cut(cut::Error::NoStart))?;
            let video = encode::encode_range(ladder, input, output, progress)?;
            (video, &mut |_, _| ())
        };
        let unreadable = |error: std::io::Error| Refusal::Unreadable.with_detail(error.to_string());
        let source = Original::open(input).map_err(unreadable)?;
        encode::replace_video(video, None, vec![source], &mut finish, progress)?;
        Written::H264
    };
    scratch.remove()?;
    Ok((written, described))
}

/// Removes every track of `cut` except the video track.
fn without_audio(mut cut: Cut<'_>) -> Cut<'_> {
    let main_video = cut.tracks.swap_remove(cut.main_video);
    cut.tracks = vec![main_video];
    cut.main_video = 0;
    cut
}
