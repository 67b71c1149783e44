//! Files with the irregularities of real recordings, and the correct result for each.

mod audio;
mod ffv1;
mod image;
mod index;
mod join;
mod stills;
mod timing;
