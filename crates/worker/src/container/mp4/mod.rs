//! Pure: reads and writes MP4 and MOV files.

/// Parameter sets of H.264.
pub mod avcc;
/// Which speaker each channel of a track belongs to.
pub mod channels;
/// A part of a movie without encoding anything: which samples, and the edit list that hides the rest.
pub mod cut;
/// What qtdemux is to see of an index.
pub mod demux_patch;
/// Where the boxes of a file lie, and whether it is whole.
pub mod layout;
/// The bytes of the index of an MP4 or MOV file.
pub(crate) mod moov;
/// Tracks of our own making, described for edit software.
pub mod mov_tracks;
/// The index of an MP4 or MOV file.
pub mod movie;
/// Which samples lead to a range of frames.
pub mod random_access;
/// Where, when and how long each sample is.
pub mod samples;
/// Text to be read while a movie plays.
pub mod timed_text;
/// A cut as an MP4 or MOV file.
pub mod write;
