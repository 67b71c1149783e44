//! Copies a range of frames out of any container that allows it.
//!
//! The samples are found by the sample tables of an MP4 or MOV file, by our own parsers, or by a
//! demuxer that reads the file from its start. Only sample tables also give the audio: packets in other
//! files have no sample-accurate position, so they are decoded.

mod check;
mod located;
pub(super) mod remux;
mod select;
mod smart;

use container::mp4::cut::{Cut, Error, TrackCut};
use container::mp4::excerpt::Bounds;
use container::mp4::lead_in;
use container::mp4::movie::Movie;
use container::mp4::random_access::FrameIndex;
use protocol::failure::Failure;
use protocol::media::FrameRange;
use protocol::media::fallback::is_avoidable;
use protocol::media::manifest::Manifest;

use self::located::Located;
use self::select::damaged;
use super::assemble::{self, Reader, Tracks};
use super::steps::Steps;
use super::{Job, audio, method};
use crate::base::parser_log::{self, VIDEO_FROM_START};
use crate::base::pipeline::internal;
use crate::source::Index;
use crate::source::codec::is_progressive;
use crate::source::original::Original;
use crate::source::sample_reader::unreadable;
use crate::write::file::{VIRTUAL_FILE, cannot_cut, parse_movie};
use crate::write::output::Output;

/// Index among the files of a cut of the one whose bytes a pulled file stores instead of referring to
/// them: rewritten video, or the source's audio.
const STORED_FILE: usize = 1;

/// Maximum size of the headers before the first slice of a frame.
const HEAD_MAX_BYTES: u32 = 64 << 10;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Goal {
    Copy(Bounds),
    /// Encodes the frames before the first keyframe, and copies the others.
    Smart,
}

/// Copies the frames of `job`, which has no held frames. `None` if they can't be smart rendered.
pub(super) fn run(
    job: Job<'_>,
    goal: Goal,
    steps: &mut Steps<'_>,
) -> Result<Option<Manifest>, Failure> {
    let tables = sample_tables(job)?;
    let movie = tables
        .as_ref()
        .map(|tables| movie(job, tables))
        .transpose()?;

    job.with_scratch(|scratch| {
        let copier = Copier { job, goal, scratch };
        match (&movie, goal) {
            (Some(movie), Goal::Smart) if !has_one_description(movie) => copier.by_demuxer(steps),
            (Some(movie), _) => copier.by_sample_tables(movie, steps),
            (None, Goal::Copy(_)) if method::can_locate(&job.task.probe) => {
                copier.by_own_parser(steps)
            }
            (None, _) => copier.by_demuxer(steps),
        }
    })
}

/// The index of the source, if it is an MP4 or MOV file without fragments.
pub(super) fn sample_tables(job: Job<'_>) -> Result<Option<Index>, Failure> {
    if !job.task.probe.has_sample_index() {
        return Ok(None);
    }
    let index = Index::read(job.input).map_err(|error| unreadable(&error))?;
    Ok(index.filter(|index| !index.movie().is_ok_and(|movie| movie.fragmented)))
}

pub(super) fn movie<'a>(job: Job<'_>, tables: &'a Index) -> Result<Movie<'a>, Failure> {
    let media_time = job.task.probe.found.lead_in.media_time;
    Ok(lead_in::hidden(
        tables.movie().map_err(damaged)?,
        media_time,
    ))
}

/// Whether the video track keeps its codec parameters. Otherwise it is decoded, unless it must be copied.
pub(super) fn has_one_description(movie: &Movie<'_>) -> bool {
    movie.video().is_none_or(|video| video.entries() <= 1)
}

/// Whether sample tables locate the GOPs, even if those are too long for the pieces of a ladder.
pub(super) fn has_indexed_gops(job: Job<'_>) -> bool {
    let video = &job.task.probe.video;
    let is_timed = !video.variable_frame_rate || is_progressive(video);
    if !is_timed || !matches!(&*video.codec, "h264" | "hevc") {
        return false;
    }
    let Ok(Some(tables)) = sample_tables(job) else {
        return false;
    };

    movie(job, &tables).is_ok_and(|movie| {
        let track = movie.video().filter(|_| has_one_description(&movie));
        track.is_some_and(|track| FrameIndex::of(track, movie.timescale).is_ok())
    })
}

/// All tracks of `movie` around the frames of `job`, with edit lists that hide the rest.
pub(super) fn around<'a>(job: Job<'_>, movie: &'a Movie<'a>) -> Result<Tracks<'a>, Failure> {
    by_tables(job, movie, Bounds::Hidden)
}

fn by_tables<'a>(
    job: Job<'_>,
    movie: &'a Movie<'a>,
    bounds: Bounds,
) -> Result<Tracks<'a>, Failure> {
    let (probe, frames, source) = (&job.task.probe, job.task.spec.frames, open(job.input)?);
    let (cut, frames) = select::cut(probe, movie, probe.source_frames(), frames, bounds, &source)?;
    Ok(Tracks::new(cut, vec![source], Reader::SampleTables, frames))
}

fn open(path: &str) -> Result<Original, Failure> {
    Original::open(path).map_err(|error| unreadable(&error))
}

#[derive(Clone, Copy)]
struct Copier<'a> {
    job: Job<'a>,
    goal: Goal,
    scratch: &'a Output,
}

impl Copier<'_> {
    const fn bounds(self) -> Bounds {
        match self.goal {
            Goal::Copy(bounds) => bounds,
            Goal::Smart => Bounds::Hidden,
        }
    }

    fn by_sample_tables<'m>(
        self,
        movie: &'m Movie<'m>,
        steps: &mut Steps<'_>,
    ) -> Result<Option<Manifest>, Failure> {
        let mut tracks = by_tables(self.job, movie, self.bounds())?;

        // References to interleaved audio would make a download step back through the original.
        if self.bounds() == Bounds::WholeGops {
            tracks.files.push(open(self.job.input)?);
            for (position, track) in tracks.cut.tracks.iter_mut().enumerate() {
                if position != tracks.cut.main_video {
                    track.set_file(STORED_FILE);
                }
            }
        }
        self.write(tracks, movie, steps)
    }

    fn by_own_parser(self, steps: &mut Steps<'_>) -> Result<Option<Manifest>, Failure> {
        let (task, source, bounds) = (self.job.task, open(self.job.input)?, self.bounds());
        let frames = task.spec.frames;
        steps.plan(2 * frames.len());
        let located = steps.run(frames.len(), |progress| {
            let tick = &mut |done| progress(done, frames.len());
            Located::of(
                self.job.source(),
                &source,
                frames,
                bounds,
                self.scratch,
                tick,
            )
        });

        // GStreamer's parsers can read a stream that ours reject. A clean start usually fails for
        // its in point instead, which they can't change.
        let can_retry = method::can_remux(&task.probe) && bounds != Bounds::CleanStart;
        let located = match located {
            Err(failure) if can_retry && is_avoidable(&failure) => {
                parser_log::fell_back(VIDEO_FROM_START, &failure.detail);
                return self.by_demuxer(steps);
            }
            located => located?,
        };

        let (movie, excerpt) = (parse_movie(&located.moov)?, &located.excerpt);
        let track = movie.video().ok_or_else(|| internal("no video track"))?;
        let shown = excerpt.frames.len() * u64::from(task.probe.video.frame_rate.den());
        let video = TrackCut::of_frames(track, &excerpt.samples, excerpt.start, shown);
        let mut video = video.map_err(cannot_cut)?;
        video.set_file(VIRTUAL_FILE);

        let files = vec![source, located.rewritten.into()];
        let tracks = Tracks {
            parts: located.pieces,
            ..Tracks::new(
                Cut::of_video(video),
                files,
                Reader::OwnParser,
                excerpt.frames,
            )
        };
        self.write(tracks, &movie, steps)
    }

    fn by_demuxer(self, steps: &mut Steps<'_>) -> Result<Option<Manifest>, Failure> {
        let (probe, requested) = (&self.job.task.probe, self.job.task.spec.frames);
        let unless_smart = |error| match self.goal {
            Goal::Smart => Ok(None),
            Goal::Copy(_) => Err(cannot_cut(error)),
        };
        if !method::can_remux(probe) {
            return unless_smart(Error::Codec);
        }

        steps.plan(2 * requested.len());
        let remuxed = steps.run(requested.len(), |progress| {
            remux::video(self.job.source(), requested, self.scratch, progress)
        })?;
        let Some(remuxed) = remuxed else {
            return unless_smart(Error::NoStart);
        };

        let part = remuxed.part();
        let (movie, file) = (parse_movie(&remuxed.moov)?, open(part.path)?);
        let [start, end] = [requested.start, requested.end].map(|frame| frame - part.first);
        let (count, own) = (remuxed.count, FrameRange { start, end });
        let (cut, shown) = select::cut(probe, &movie, count, own, self.bounds(), &file)?;

        let [start, end] = [shown.start, shown.end].map(|frame| frame + part.first);
        let tracks = Tracks::new(cut, vec![file], Reader::Pipeline, FrameRange { start, end });
        let mut copier = self;
        copier.job.part = Some(part);
        copier.write(tracks, &movie, steps)
    }

    /// Writes `tracks`, which are cut out of `movie`: the source, or the part of the job.
    fn write<'m>(
        self,
        mut tracks: Tracks<'m>,
        movie: &'m Movie<'m>,
        steps: &mut Steps<'_>,
    ) -> Result<Option<Manifest>, Failure> {
        let mut task = self.job.task.clone();
        task.spec.frames = tracks.frames;
        task.probe.video.random_access |= self.job.part.is_some();
        let job = self.job.with(&task);

        let writing = tracks.frames.len();
        steps.plan(audio::work(&task) + writing);
        match self.goal {
            Goal::Smart => {
                if !smart::start_at_in_point(job, &mut tracks, movie, self.scratch, steps)? {
                    return Ok(None);
                }
            }
            Goal::Copy(Bounds::Hidden) => {}
            // With negative composition offsets, the first frame is at time 0 without the edit list
            // too, so it matches the timecode and the audio in every player.
            Goal::Copy(_) => tracks.cut.tracks[tracks.cut.main_video].set_shift(0),
        }

        let has_own = tracks.reader != Reader::SampleTables;
        let audio = audio::decode(job, has_own, self.scratch, steps)?;
        steps.run(writing, |progress| {
            assemble::write(job, tracks, &audio, self.scratch, progress).map(Some)
        })
    }
}
