//! Turns the progress of a file's steps into one that keeps rising, so that it never looks stalled.

use crate::jobs::fallback::Progress;

/// Work is counted roughly in the time that one frame takes to encode.
pub(super) struct Steps<'a> {
    done: u64,
    total: u64,
    report: Progress<'a>,
}

impl<'a> Steps<'a> {
    pub(super) fn new(report: Progress<'a>) -> Self {
        Self {
            done: 0,
            total: 0,
            report,
        }
    }

    /// Announces the work of all steps that follow.
    pub(super) const fn plan(&mut self, work: u64) {
        self.total = self.done + work;
    }

    /// Calls `step`, which reports in any unit, and counts it as `work`.
    pub(super) fn run<T>(&mut self, work: u64, step: impl FnOnce(Progress<'_>) -> T) -> T {
        let before = self.done;
        self.done += work;
        self.total = self.total.max(self.done);

        let result = step(&mut |done, total| {
            let share = u128::from(work) * u128::from(done.min(total)) / u128::from(total.max(1));
            (self.report)(before + u64::try_from(share).unwrap_or(work), self.total);
        });
        (self.report)(self.done, self.total);
        result
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_keeps_rising_when_another_method_follows() {
        let mut reports = Vec::new();
        let mut report = |done, total| reports.push((done, total));
        let mut steps = Steps::new(&mut report);

        steps.plan(20);
        steps.run(10, |progress| progress(1, 2));
        steps.plan(100);
        steps.run(100, |progress| progress(3, 1000));

        assert_eq!(reports, [(5, 20), (10, 20), (10, 110), (110, 110)]);
    }
}
