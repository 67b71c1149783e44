//! Pure: the studio's name and logo, which guests see.

use protocol::Record;

use crate::Catalog;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply};

/// Maximum size of the logo, which must fit into one log entry.
pub const LOGO_MAX_BYTES: usize = 48 << 10;
const STUDIO_MAX_CHARS: usize = 100;

/// An empty name or logo means that there is none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Branding {
    pub studio: String,
    pub logo: Vec<u8>,
}

/// Changes the branding. Fields that are `None` stay unchanged.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct SetBranding {
    pub studio: Option<String>,
    pub logo: Option<Vec<u8>>,
}

/// The media type of a supported logo. SVG is not supported, because it can contain scripts.
pub fn logo_type(logo: &[u8]) -> Option<&'static str> {
    if logo.starts_with(b"\x89PNG\r\n\x1a\n") {
        Some("image/png")
    } else if logo.starts_with(b"\xff\xd8\xff") {
        Some("image/jpeg")
    } else {
        (logo.starts_with(b"RIFF") && logo.get(8..12)? == b"WEBP").then_some("image/webp")
    }
}

impl Catalog {
    pub fn branding(&self) -> &Branding {
        &self.branding
    }

    pub(super) fn set_branding(&mut self, command: SetBranding) -> Result<Reply, Rejection> {
        let old = self.branding();
        let new = Branding {
            studio: command.studio.unwrap_or_else(|| old.studio.clone()),
            logo: command.logo.unwrap_or_else(|| old.logo.clone()),
        };
        if new == *old {
            return Ok(Reply::Already);
        }
        if !new.studio.is_empty() {
            limits::check_line("the name", &new.studio, STUDIO_MAX_CHARS)?;
        }
        let size = count(new.logo.len());
        limits::at_most("the logo's size in bytes", size, count(LOGO_MAX_BYTES))?;
        *self.branding = new;
        Ok(Reply::Done)
    }
}
