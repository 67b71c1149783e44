//! Pure: where the copies of originals belong, and whether originals are safe.

mod copies;
mod policy;
mod repair;
mod retry;
mod safety;
mod site_rules;
mod space;

pub use copies::{DAMAGED_PER_COMMAND, MarkDamaged, RetireCopy};
pub use policy::{Policy, Presence};
pub use safety::{Holding, SafetyFilter, Source};
pub use site_rules::{SiteRules, SiteRulesChange};
