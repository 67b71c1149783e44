//! Pure: decides from the settings and the machine's load whether this node accepts jobs.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use jiff::tz::TimeZone;
use node_base::config::Work;
use protocol::cluster::node_status::PauseReason;
use protocol::time::{Span, Timestamp};

/// Use of the machine by anything but renders since the previous check.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct MachineUse {
    /// Processor load, in thousandths.
    pub processors_permille: u16,
    /// Load of the busiest GPU, in thousandths.
    pub gpu_permille: u16,
    /// Whether there was keyboard or mouse input.
    pub touched: bool,
}

impl MachineUse {
    fn is_work(self) -> bool {
        self.touched || self.processors_permille.max(self.gpu_permille) > IN_USE_PERMILLE
    }
}

/// Load by other programs, in thousandths, above which the machine counts as in use.
const IN_USE_PERMILLE: u16 = 250;
/// The machine must be unused for this long to count as idle, since users pause to think.
const IDLE_AFTER: Span = Span::from_secs(60);

/// Tracks when the machine was last in use.
#[derive(Debug)]
pub(super) struct IdleTime {
    work: Work,
    /// Time zone of the working hours.
    zone: TimeZone,
    used_at: Option<Timestamp>,
}

impl IdleTime {
    pub(super) fn new(work: Work, zone: TimeZone) -> Self {
        Self {
            work,
            zone,
            used_at: None,
        }
    }

    /// Returns why the node should not accept jobs now, if there is a reason. `others` is the use
    /// of the machine by other programs since the last call.
    pub(super) fn check(&mut self, now: Timestamp, others: MachineUse) -> Option<PauseReason> {
        match self.work {
            Work::Always => None,
            Work::Idle => {
                if others.is_work() {
                    self.used_at = Some(now);
                }
                let used = self.used_at.is_some_and(|at| at + IDLE_AFTER > now);
                used.then_some(PauseReason::InUse)
            }
            Work::Hours { from, to, .. } => {
                let now = jiff::Timestamp::from_millisecond(now.as_millis()).unwrap_or_default();
                let time = self.zone.to_datetime(now);
                let minute = i64::from(time.hour()) * 60 + i64::from(time.minute());
                let (from, to) = (i64::from(from), i64::from(to));
                let open = if from <= to {
                    (from..to).contains(&minute)
                } else {
                    minute >= from || minute < to
                };
                (!open).then_some(PauseReason::OffHours)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use node_base::config::Zone;

    use super::*;

    fn at(secs: i64) -> Timestamp {
        Timestamp::from_millis(secs * 1000)
    }

    #[test]
    fn a_machine_in_use_gets_jobs_after_a_minute_of_idling() {
        let mut resting = IdleTime::new(Work::Idle, TimeZone::UTC);
        let samples = [(0, 100), (2, 400), (4, 0), (61, 0), (62, 0), (64, 251)];
        let rests = samples.map(|(secs, processors_permille)| {
            let others = MachineUse {
                processors_permille,
                ..MachineUse::default()
            };
            resting.check(at(secs), others).is_some()
        });
        assert_eq!(rests, [false, true, true, true, false, true]);
    }

    #[test]
    fn mouse_input_and_gpu_load_count_as_use() {
        let touched = MachineUse {
            touched: true,
            ..MachineUse::default()
        };
        let encodes = MachineUse {
            gpu_permille: 300,
            ..MachineUse::default()
        };
        for others in [touched, encodes] {
            let mut resting = IdleTime::new(Work::Idle, TimeZone::UTC);
            assert_eq!(resting.check(at(0), others), Some(PauseReason::InUse));
            assert_eq!(
                resting.check(at(59), MachineUse::default()),
                Some(PauseReason::InUse)
            );
            assert_eq!(resting.check(at(60), MachineUse::default()), None);
            assert_eq!(
                IdleTime::new(Work::Always, TimeZone::UTC).check(at(0), others),
                None
            );
        }
    }

    #[test]
    fn local_hours_follow_daylight_saving_time() {
        let berlin = TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap();
        let work = Work::try_from("22:00-06:00 local".to_owned()).unwrap();
        let mut resting = IdleTime::new(work, berlin);
        // The clocks go forward in the first night, and back in the second.
        for (time, is_open) in [
            ("2026-03-28T20:59:00Z", false),
            ("2026-03-28T21:00:00Z", true),
            ("2026-03-29T03:59:00Z", true),
            ("2026-03-29T04:00:00Z", false),
            ("2026-10-24T19:59:00Z", false),
            ("2026-10-24T20:00:00Z", true),
            ("2026-10-25T04:59:00Z", true),
            ("2026-10-25T05:00:00Z", false),
        ] {
            let now = at(time.parse::<jiff::Timestamp>().unwrap().as_second());
            let rest = resting.check(now, MachineUse::default());
            assert_eq!(rest.is_none(), is_open, "{time}");
        }
    }

    #[test]
    fn hours_may_span_midnight() {
        let open = |from, to, minute: i64| {
            let mut resting = IdleTime::new(
                Work::Hours {
                    from,
                    to,
                    zone: Zone::Utc,
                },
                TimeZone::UTC,
            );
            resting
                .check(at(minute * 60), MachineUse::default())
                .is_none()
        };
        let night = [21 * 60 + 59, 22 * 60, 23 * 60, 0, 5 * 60 + 59, 6 * 60];
        let open_at_night = night.map(|minute| open(22 * 60, 6 * 60, minute));
        assert_eq!(open_at_night, [false, true, true, true, true, false]);
        let day = [7 * 60 + 59, 8 * 60, 16 * 60 + 59, 17 * 60];
        assert_eq!(
            day.map(|minute| open(480, 1020, minute)),
            [false, true, true, false]
        );
    }
}
