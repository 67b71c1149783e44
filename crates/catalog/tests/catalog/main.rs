//! Tests the public behaviour of the catalogue and the scheduler.

mod audio_sync;
mod camera_raw;
mod colour_transform;
mod finished_jobs;
mod golden;
mod in_place;
mod limits;
mod list;
mod mail;
mod model;
mod offline;
mod on_demand;
mod placement;
mod placement_model;
mod pool;
mod proxy_rule;
mod quarantine;
mod replay;
mod review;
mod safety;
mod scheduler;
mod scheduler_farm;
mod script;
mod throughput;
mod users;
mod webhook;
