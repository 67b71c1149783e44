//! Replicates the catalogue with Raft, using openraft and sled.
//!
//! No other crate depends on these two libraries.
//!
//! Invariant: the same log produces the same catalogue on every node, byte for byte. `apply`
//! therefore reads no clock, draws no random numbers and does no IO; the proposer puts times and
//! ids into the command.

mod legacy;
pub mod offline;
pub mod raft;
