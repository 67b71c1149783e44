//! Has no code: `Cargo.toml` explains the purpose of this crate.
