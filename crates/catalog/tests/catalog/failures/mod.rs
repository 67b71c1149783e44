//! What the catalogue does after jobs fail.

mod fallback;
mod optional_units;
mod quarantine;
