//! Implements the `expected` parameter, which keeps a change from overwriting another user's.

use catalog::Command;
use catalog::expectation::{Expectation, Subject};
use serde::Deserialize;

#[derive(Debug, Default, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct Expected {
    /// The current value of what this request changes. If it is different, the request fails with
    /// `changed_meanwhile`. The manual's API page lists the value for each operation.
    expected: Option<String>,
}

impl Expected {
    /// Returns `changes`, preceded by a check that each of the `subjects` has the expected value.
    pub(crate) fn guard(
        &self,
        subjects: impl IntoIterator<Item = Subject>,
        changes: impl IntoIterator<Item = Command>,
    ) -> Vec<Command> {
        let checks = subjects.into_iter().filter_map(|subject| {
            let value = self.expected.clone()?;
            Some(Command::Expect(Expectation { subject, value }))
        });
        checks.chain(changes).collect()
    }
}
