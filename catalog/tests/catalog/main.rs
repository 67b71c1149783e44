//! Tests the public behaviour of the catalogue and the scheduler.

mod world;

mod bars;
#[path = "../../../protocol/tests/messages/golden.rs"]
mod bytes;
mod camera_raw;
mod finished_jobs;
mod golden;
mod in_place;
mod limits;
mod list;
mod look;
mod mail;
mod model;
mod people;
mod plan;
mod replay;
mod review;
mod rule;
mod safety;
mod script;
mod synced_sound;
mod webhook;
