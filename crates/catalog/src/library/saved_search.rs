//! Pure: saved searches of the library.

use protocol::Record;
use protocol::id::{ProjectId, SearchId};
use protocol::name::folded;
use protocol::time::Timestamp;

use crate::Catalog;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};

/// Maximum number of saved searches.
const SEARCHES_MAX: usize = 1_000;
const NAME_MAX_CHARS: usize = 100;
const QUERY_MAX_CHARS: usize = 2_000;

/// A saved search, available to all users who can see its project.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct SavedSearch {
    pub id: SearchId,
    /// Unique in the project, regardless of case.
    pub name: String,
    /// The query string of the library's URL, such as `q=night&tag=Take`.
    pub query: String,
    pub project: ProjectId,
    pub created_at: Timestamp,
}

/// Saves a search in the project of the request.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct SaveSearch {
    pub search: SearchId,
    pub name: String,
    pub query: String,
}

impl Catalog {
    pub fn search(&self, id: SearchId) -> Option<&SavedSearch> {
        self.searches.get(&id)
    }

    pub fn searches(&self) -> impl Iterator<Item = &SavedSearch> {
        self.searches.values()
    }

    pub(crate) fn save_search(
        &mut self,
        context: &mut Context,
        command: SaveSearch,
    ) -> Result<Reply, Rejection> {
        let SaveSearch {
            search: id,
            name,
            query,
        } = command;
        if self.search(id).is_some() {
            return Ok(Reply::Already);
        }
        limits::check_line("the name of the saved search", &name, NAME_MAX_CHARS)?;
        limits::check_line("the search query", &query, QUERY_MAX_CHARS)?;
        let project = context.project();
        let same = folded(&name);
        let is_same =
            |other: &&SavedSearch| other.project == project && folded(&other.name) == same;
        if let Some(other) = self.searches().find(is_same) {
            return Err(Rejection::exists(format!(
                "a saved search called {:?}",
                other.name
            )));
        }
        limits::at_most(
            "the number of saved searches",
            count(self.searches.len() + 1),
            count(SEARCHES_MAX),
        )?;
        let search = SavedSearch {
            id,
            name,
            query,
            project,
            created_at: context.at,
            ..Default::default()
        };
        self.searches.insert(id, search);
        context.wake(Effect::BinsChanged);
        Ok(Reply::Done)
    }

    pub(crate) fn delete_search(
        &mut self,
        context: &mut Context,
        id: SearchId,
    ) -> Result<Reply, Rejection> {
        if self.searches.remove(&id).is_none() {
            return Err(Rejection::not_found(format!("saved search {id}")));
        }
        context.wake(Effect::BinsChanged);
        Ok(Reply::Done)
    }
}
