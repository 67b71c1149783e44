//! Pure: nodes, membership and cluster-wide settings.

pub mod ca;
pub mod format_level;
pub mod membership;
pub mod node;
pub mod open_names;
pub mod origin;
pub mod pool;
mod removal;
pub(crate) mod restore;
pub mod settings;
mod site;
pub mod thin_worker;
