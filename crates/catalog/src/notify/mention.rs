//! Pure: finds the users that a text mentions with `@name`.
//!
//! The web UI uses the same rules to highlight mentions, so the two must stay in sync.

use std::collections::BTreeSet;

use protocol::id::{ProjectId, UserId};
use protocol::name::folded;

use crate::Catalog;
use crate::access::users::{Permission, User};
use crate::review::inbox::Reader;

/// Maximum number of mentions per text. Each `@` is compared with every user's name inside `apply`,
/// so the work must be bounded.
const MENTIONS_MAX: usize = 20;

impl Catalog {
    /// The users who can watch a project's videos, sorted by name.
    pub fn users_in_project(&self, project: ProjectId) -> Vec<&User> {
        let mut users: Vec<&User> = self
            .users()
            .filter(|user| self.can_watch(user, project))
            .collect();
        users.sort_by_cached_key(|user| folded(user.shown()));
        users
    }

    pub(super) fn can_watch(&self, user: &User, project: ProjectId) -> bool {
        self.permits(
            &self.permissions(&user.account()),
            Permission::Watch,
            project,
        )
    }

    /// Whether `text`, which was written in `project`, mentions the owner of an inbox.
    pub fn mentions(&self, text: &str, reader: &Reader, project: ProjectId) -> bool {
        if !text.contains('@') {
            return false;
        }
        let has = |names: [String; 3]| {
            let (text, one) = (folded(text), [(UserId::LEAST, names)]);
            after_at_signs(&text).any(|text| !longest(text, &one).is_empty())
        };
        match reader {
            Reader::Named(name) => has([name.as_str(), "", ""].map(folded)),
            // Comparing with all users is slower, but another user's name can be a longer match.
            Reader::User(user) => {
                self.user(*user).map(names).is_some_and(has)
                    && self.mentioned(text, project).contains(user)
            }
        }
    }

    /// The users that `text` mentions, among those who can watch the project.
    pub(super) fn mentioned(&self, text: &str, project: ProjectId) -> BTreeSet<UserId> {
        if !text.contains('@') {
            return BTreeSet::new();
        }
        let text = folded(text);
        let users = self.users_in_project(project).into_iter();
        let users: Vec<_> = users.map(|one| (one.id, names(one))).collect();
        let found = after_at_signs(&text).take(MENTIONS_MAX);
        found.flat_map(|text| longest(text, &users)).collect()
    }
}

/// The folded names that can follow an `@`: the full name, the sign-in name, and its local part if
/// it is an email address.
fn names(user: &User) -> [String; 3] {
    let local = user.name.split('@').next().unwrap_or_default();
    [user.full_name.as_str(), user.name.as_str(), local].map(folded)
}

/// The text after each `@` that is not part of an email address.
fn after_at_signs(text: &str) -> impl Iterator<Item = &str> {
    text.match_indices('@').filter_map(|(at, _)| {
        let before = text[..at].chars().next_back();
        let begins = !before.is_some_and(char::is_alphanumeric);
        begins.then(|| &text[at + 1..])
    })
}

/// The users whose name is the longest match at the start of `text`, so `@Ana Maria` does not
/// mention Ana.
fn longest(text: &str, users: &[(UserId, [String; 3])]) -> Vec<UserId> {
    let length = |name: &String| {
        let rest = text.strip_prefix(name.as_str())?;
        let ends = !rest.starts_with(char::is_alphanumeric);
        (ends && !name.is_empty()).then_some(name.len())
    };
    let found = users.iter().filter_map(|(id, names)| {
        let longest = names.iter().filter_map(length).max()?;
        Some((longest, *id))
    });
    let found: Vec<(usize, UserId)> = found.collect();
    let longest = found.iter().map(|(length, _)| *length).max();
    let found = found.into_iter();
    let found = found.filter(|(length, _)| Some(*length) == longest);
    found.map(|(_, id)| id).collect()
}

#[cfg(test)]
mod tests {
    use protocol::time::Timestamp;

    use super::*;

    /// `expected` holds indexes into the list of users.
    #[track_caller]
    fn check(text: &str, expected: &[usize]) {
        let users = [
            ["ana", "ana@studio.example", "ana"],
            ["ana maria", "maria", "maria"],
            ["élodie", "", ""],
            ["", "ana@other.example", "ana"],
        ];
        let id = |number| UserId::derived(Timestamp::from_millis(1), number, 0);
        let users: Vec<_> = (0..)
            .map(id)
            .zip(users.map(|one| one.map(folded)))
            .collect();
        let text = folded(text);
        let found: BTreeSet<_> = after_at_signs(&text)
            .flat_map(|text| longest(text, &users))
            .collect();
        let found = users
            .iter()
            .enumerate()
            .filter(|(_, (id, _))| found.contains(id));
        let found: Vec<usize> = found.map(|(index, _)| index).collect();
        assert_eq!(found, expected, "{text}");
    }

    #[test]
    fn the_longest_name_after_an_at_is_mentioned() {
        check("@Ana: look", &[0, 3]);
        check("see @ana maria, please", &[1]);
        check("@ana marian", &[0, 3]);
        check("(@ÉLODIE) @maria", &[1, 2]);
        check("@ana@other.example", &[3]);
    }

    #[test]
    fn an_email_address_is_not_a_mention() {
        check("write to me@maria or post@ana", &[]);
        check("@anabel, @ ana, @", &[]);
    }
}
