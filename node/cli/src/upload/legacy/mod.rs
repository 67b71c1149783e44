//! The steps that the CLI takes itself for a node that can't plan, or below format level 5.

pub(super) mod audio;
pub(super) mod identify;
pub(super) mod source_folder;
