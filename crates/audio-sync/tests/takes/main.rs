//! Places of videos in sound that was recorded apart.

mod edits;
mod files;
mod measured;
mod random;
mod scene;
mod synthetic;
mod take;
