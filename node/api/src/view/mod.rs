//! Pure: converts catalogue records into the bodies of API responses.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

pub(crate) mod archive;
mod card;
mod card_gaps;
mod card_safety;
pub(crate) mod damage;
pub(crate) mod file;
pub(crate) mod format;
mod identity;
pub(crate) mod job;
mod node;
mod pool;
pub(crate) mod proxy;
mod review;
mod sequence;
mod span;
mod stills;
pub(crate) mod stringout;
pub(crate) mod subclip;
mod video;
mod warnings;

pub(super) use card::{contents, shots};
pub(super) use card_gaps::missing_files;
pub(super) use card_safety::card;
pub(super) use job::{WaitReasons, busy_cpus, job};
pub(super) use node::{DOWN_AFTER, Observer, node};
pub(super) use pool::{pools, visible_pool};
pub(super) use proxy::{camera_name, proxy, proxy_file_name, proxy_name, proxy_stem};
pub(super) use review::{approvals, awaited, bin, comment, search, searches, strokes};
pub(super) use sequence::{frame_number, sequence, shown_generation};
pub(super) use span::owner;
pub(super) use stills::{
    Format, WIDTH_CLASSES, small_poster_url, stills, thumbnail_url, thumbnails,
};
pub(super) use subclip::subclip;
pub(super) use video::{
    cdn_prefix, error, is_seekable, on_demand_generation, plays, status, stored, video,
};
