//! Pure: changes the cluster-wide settings.

use protocol::cluster::settings::{Error, Settings};

use crate::Catalog;
use crate::outcome::{Rejection, Reply};

impl Catalog {
    pub(crate) fn set_settings(&mut self, settings: Settings) -> Result<Reply, Rejection> {
        settings.check().map_err(rejection)?;
        if self.settings == settings {
            return Ok(Reply::Already);
        }
        self.settings = settings;
        Ok(Reply::Done)
    }
}

fn rejection(error: Error) -> Rejection {
    match error {
        Error::Limit { what, given, limit } => Rejection::Limit { what, given, limit },
        Error::Invalid { what, state } => Rejection::WrongState { what, state },
    }
}
