//! Pure: chooses the next steps of the offline renders.
//!
//! All files are probed first, then all get their posters, their openings and their proxies. The
//! rest follows video by video, in playing order.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};

use catalog::render::generation::Generation;
use catalog::upload::offline::{File, PendingProxy, Render};
use protocol::id::{GenerationId, ProxyId, VideoId};
use protocol::job::Unit;
use protocol::media::FrameRange;
use protocol::time::{Backoff, Span, Timestamp};

/// Backoff after a failure.
const BACKOFF: Backoff<Span> = Backoff::new(Span::from_secs(5), Span::from_secs(600));

/// One step of an offline render.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Step {
    Probe,
    Unit(Unit),
    Playlists,
    Proxy(ProxyId),
}

/// The steps of all videos run in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    /// Probes and playlists, which take little time.
    Quick,
    Poster,
    Opening,
    Proxy,
    Rest,
}

#[derive(Debug, Default)]
pub(super) struct Queue {
    /// The units of each render, in order.
    plans: BTreeMap<GenerationId, Vec<(Phase, Unit)>>,
    running: BTreeSet<(VideoId, Step)>,
    /// The last backoff of each step that has failed, and its end.
    failed: BTreeMap<(VideoId, Step), (Span, Timestamp)>,
}

impl Queue {
    /// Takes up to `count` steps of `files`, all of which must [have steps](has_steps), and of `proxies`.
    pub(super) fn start(
        &mut self,
        files: &[&File],
        proxies: &[&PendingProxy],
        count: usize,
        now: Timestamp,
    ) -> Vec<(VideoId, Step)> {
        let mut due = Vec::new();
        for &file in files {
            let steps = match &file.render {
                None => vec![(Phase::Quick, Step::Probe)],
                Some(render) => self.missing_steps(render),
            };
            let steps = steps.into_iter();
            let steps = steps.filter(|(_, step)| self.can_start(file.video, *step, now));
            due.extend(
                steps
                    .take(count)
                    .map(|(phase, step)| (phase, file.at, file.video, step)),
            );
        }
        for proxy in proxies {
            let step = Step::Proxy(proxy.id);
            let can_start = self.can_start(proxy.video, step, now);
            due.extend(can_start.then_some((Phase::Proxy, proxy.at, proxy.video, step)));
        }

        // The sort is stable, so the steps of one file keep their order.
        due.sort_by_key(|(phase, at, video, _)| (*phase, *at, *video));
        let started = due.into_iter().take(count);
        let started: Vec<_> = started.map(|(.., video, step)| (video, step)).collect();
        self.running.extend(&started);
        started
    }

    /// The running steps that share the cores with `step`, including itself. Units are short, so a
    /// proxy doesn't count them.
    pub(super) fn running_like(&self, step: Step) -> usize {
        let is_proxy = |step: Step| matches!(step, Step::Proxy(_));
        let steps = self.running.iter();
        steps
            .filter(|(_, other)| is_proxy(*other) || !is_proxy(step))
            .count()
    }

    pub(super) fn has_failed(&self, video: VideoId, step: Step) -> bool {
        self.failed.contains_key(&(video, step))
    }

    fn can_start(&self, video: VideoId, step: Step, now: Timestamp) -> bool {
        let backoff = self.failed.get(&(video, step));
        !self.running.contains(&(video, step)) && backoff.is_none_or(|(_, until)| *until <= now)
    }

    pub(super) fn finish(&mut self, video: VideoId, step: Step, is_done: bool, now: Timestamp) {
        let key = (video, step);
        self.running.remove(&key);
        let previous = self.failed.remove(&key);
        if !is_done {
            let backoff = previous.map_or(BACKOFF.first, |(delay, _)| BACKOFF.after(delay));
            self.failed.insert(key, (backoff, now + backoff));
        }
    }

    fn missing_steps(&mut self, render: &Render) -> Vec<(Phase, Step)> {
        let plan = self.plans.entry(render.generation);
        let plan = plan.or_insert_with(|| ordered_units(&render.generation()));
        let mut steps: Vec<(Phase, Step)> = plan
            .iter()
            .filter(|(_, unit)| !render.finished.contains_key(unit))
            .filter(|(_, unit)| !render.omitted.contains(unit))
            .map(|(phase, unit)| (*phase, Step::Unit(*unit)))
            .collect();
        if steps.is_empty() {
            steps.push((Phase::Quick, Step::Playlists));
        }
        steps
    }
}

/// Whether `file` is complete, and its render has neither finished nor failed.
pub(super) fn has_steps(file: &File) -> bool {
    file.blob.is_some()
        && file.failure.is_none()
        && file
            .render
            .as_ref()
            .is_none_or(|render| !render.is_complete)
}

/// A piece can be played only with its audio, so the audio of a position comes first.
fn ordered_units(generation: &Generation) -> Vec<(Phase, Unit)> {
    let opening_end = generation.pieces.first().map_or(0, |piece| piece.end);
    let position = |ranges: &[FrameRange], number: u32| {
        let range = usize::try_from(number).ok().and_then(|it| ranges.get(it));
        let start = range.map_or(0, |range| range.start);
        let is_opening = start < opening_end;
        (
            if is_opening {
                Phase::Opening
            } else {
                Phase::Rest
            },
            start,
        )
    };
    let mut units: Vec<((Phase, u64), bool, Unit)> = generation
        .units
        .keys()
        .map(|&unit| match unit {
            Unit::Stills => ((Phase::Poster, 0), false, unit),
            Unit::Audio(number) => (position(&generation.audio, number), false, unit),
            Unit::Piece(number) => (position(&generation.pieces, number), true, unit),
            Unit::Subtitles
            | Unit::Subclip
            | Unit::Proxy
            | Unit::FilePiece(_)
            | Unit::FileAudio
            | Unit::Speech(_) => ((Phase::Rest, 0), false, unit),
        })
        .collect();
    units.sort_unstable();
    units
        .into_iter()
        .map(|((phase, _), _, unit)| (phase, unit))
        .collect()
}

#[cfg(test)]
pub(super) mod tests {
    use catalog::Catalog;
    use catalog::command::UnitTotals;
    use protocol::format_level::FormatLevel;
    use testkit::world::{at_ms, offline_file, probe, video_id};

    use super::*;

    /// A complete upload of a two-minute video that has been probed.
    pub(in crate::offline) fn file(number: u64) -> File {
        let (video, generation) = (video_id(number), GenerationId::derived(at_ms(0), number, 0));
        let mut probe = probe(1920, 1080, 3000, true);
        probe.video.random_access = true;
        let render = Catalog::at_level(FormatLevel::NEWEST).plan_offline(video, generation, &probe);
        File {
            video,
            filename: "a.mov".to_owned(),
            size_bytes: 1,
            at: at_ms(number.cast_signed()),
            render: Some(render.expect("a valid probe")),
            ..offline_file(number)
        }
    }

    /// Runs all steps one at a time. With `restarts`, each step uses a new queue.
    fn order(restarts: bool) -> Vec<(usize, Step)> {
        let (mut files, mut queue, mut order) = ([file(1), file(2)], Queue::default(), Vec::new());
        loop {
            let open: Vec<&File> = files.iter().filter(|file| has_steps(file)).collect();
            let Some((next, step)) = queue.start(&open, &[], 1, at_ms(0)).pop() else {
                return order;
            };
            let index = usize::from(next != files[0].video);
            queue.finish(next, step, true, at_ms(0));
            let render = files[index].render.as_mut().expect("probed");
            if let Step::Unit(unit) = step {
                render.finished.insert(unit, UnitTotals::default());
            } else {
                render.is_complete = true;
            }
            order.push((index, step));
            if restarts {
                queue = Queue::default();
            }
        }
    }

    #[test]
    fn posters_and_openings_of_all_videos_come_first_and_each_unit_runs_once() {
        let steps = order(false);
        let (stills, audio, piece) = (Unit::Stills, Unit::Audio(0), Unit::Piece(0));
        let position = |index, unit| {
            let found = steps.iter().position(|it| *it == (index, Step::Unit(unit)));
            found.expect("every unit runs")
        };
        assert_eq!((position(0, stills), position(1, stills)), (0, 1));
        assert!(position(1, audio) < position(1, piece));
        assert!(position(1, piece) < position(0, Unit::Piece(1)));
        assert_eq!(steps.last(), Some(&(1, Step::Playlists)));
        let units = file(1).render.expect("probed").generation().units.len();
        assert_eq!(steps.len(), 2 * (units + 1));
        assert_eq!(order(true), steps);
    }

    #[test]
    fn a_failed_step_backs_off_and_a_running_one_is_not_started_twice() {
        let file = File {
            render: None,
            ..file(1)
        };
        let mut queue = Queue::default();
        for (now_ms, backoff_ms) in [(0, 5000), (5000, 10_000), (15_000, 20_000)] {
            assert_eq!(
                queue.start(&[&file], &[], 4, at_ms(now_ms)),
                [(file.video, Step::Probe)]
            );
            assert_eq!(queue.start(&[&file], &[], 4, at_ms(now_ms)), []);
            queue.finish(file.video, Step::Probe, false, at_ms(now_ms));
            assert_eq!(
                queue.start(&[&file], &[], 4, at_ms(now_ms + backoff_ms - 1)),
                []
            );
        }
    }
}
