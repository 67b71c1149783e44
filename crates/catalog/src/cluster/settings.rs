//! Pure: changes the cluster-wide settings.

use protocol::cluster::settings::{Error, Settings};

use crate::Catalog;
use crate::context::Context;
use crate::outcome::{Effect, Rejection, Reply};

impl Catalog {
    pub(crate) fn set_settings(
        &mut self,
        context: &mut Context,
        settings: Settings,
    ) -> Result<Reply, Rejection> {
        settings.check().map_err(rejection)?;
        if self.settings == settings {
            return Ok(Reply::Already);
        }
        if self.settings.sign_in != settings.sign_in {
            context.wake(Effect::AccessChanged);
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
