//! Lists every route with its permission and idempotency.
//!
//! The router, the permission check and the API description are all built from these lists. Guests,
//! uploads and QUIC have theirs in their own modules.

use std::sync::LazyLock;

use api_types::upload::ingest::LISTING_BYTES_MAX;
use axum::middleware::{from_fn, from_fn_with_state};
use axum::{Extension, Router};
use catalog::access::users::Permission;

use super::route::Idempotency::{self, Ignored, Keyed, Repeatable, Safe, Steps};
use super::route::RouteAccess::{
    Account, Admin, CheckedByHandler, InSomeProject, Machine, On, OnNamed, Public,
};
use super::route::{self, AccessTable, Declaration, Route, RouteAccess, route};
use super::state::Api;
use super::{events, openapi, ui};
use crate::access::permissions::Object::{
    Bin, Card, Comment, Job, Proxy, Reply, ReviewLink, Search, Stringout, Subclip, Video,
};
use crate::access::{
    api_token, audit_chain, audit_log, authenticate, branding, device_login, project, recovery,
    session, sign_in, sso, users,
};
use crate::cluster::{
    alerts, backup, ca, connection, format_level, health, load, membership, metrics, node,
    origin_move, origin_sweep, pool, sites,
};
use crate::editing::grade;
use crate::editing::timeline_import::LIST_MAX_BYTES;
use crate::editing::{
    audio_sync, colour_transform, export, marker_import, preset, proxy, proxy_rule, pull, quality,
    stringout, subclip, timeline_import,
};
use crate::library::{
    bins_and_tags, checksum_file, downloads, field_import, fields, folder, hidden_projects,
    original, probe, project_folder, rating, safety, saved_search, sequence, subclip_list,
    thumbnail, trash, trash_comments, trash_subclips, video,
};
use crate::notify::{unsubscribe, webhook};
use crate::playback::{grants, hls, mp4, steering};
use crate::render::{audio_choice, estimate, job, rerender, selection};
use crate::review::{comment, drawing, guest, inbox, review_link, version};
use crate::server::{idempotency_header, middleware};
use crate::storage::deletions;
use crate::storage::import;
use crate::storage::policies;
use crate::storage::retire;
use crate::storage::usage;
use crate::storage::verify;
use crate::storage::{accept, take_over};
use crate::storage::{archives, originals, status as originals_status};
use crate::transcript;
use crate::upload::{
    batch as upload_batch, card, card_match, card_progress, ingest, link as upload_link,
    manifest as card_manifest, quic, tus,
};

/// The path of the API. The annotations of its handlers include it.
const PREFIX: &str = "/api/v1";

/// Size limit of a configuration with the maximum numbers of nodes, sites, presets and rules.
const CONFIGURATION_MAX_BYTES: usize = 32 << 20;

const NEW_SECRET: Idempotency =
    Ignored("the response contains a secret that the cluster does not store");
/// For routes that can receive a password. They ignore idempotency keys, because the catalogue
/// would store a fast hash of the request body, from which the password could be guessed.
const PASSWORD: Idempotency = Ignored("the request can contain a password");
const REPEATABLE: Idempotency = Repeatable("repeating the request has no further effect");
const FORM: Idempotency = Steps("browsers and identity providers send no key");

/// The permission for paths without a route. Pages of the web UI need an account instead.
pub(super) const UI_FILES: RouteAccess = Public("the web UI gets its data through the API");

/// The permissions of all routes.
pub(super) static PERMISSIONS: LazyLock<AccessTable> = LazyLock::new(|| AccessTable::new(all()));

/// The declarations of all routes that a node serves.
pub(super) fn all() -> Vec<Declaration> {
    let routes = [api(), guest::routes(), playback(), pages(), health()];
    let routes = routes.into_iter().flatten().map(Route::into_declaration);
    routes
        .chain(tus::routes().into_iter().map(Route::into_declaration))
        .chain(quic::routes().into_iter().map(Route::into_declaration))
        .collect()
}

/// Serves everything but uploads and QUIC, which have their own state.
pub(super) fn router(state: &Api) -> Router<Api> {
    // Nest the API routes, so that handlers see the path without the prefix. The fingerprints of
    // idempotent requests contain that path.
    let api = route::router(api(), PREFIX)
        .layer(from_fn_with_state(
            state.catalog.clone(),
            idempotency_header::consistent,
        ))
        .layer(from_fn(middleware::fresh));
    let others = [playback(), pages(), health()].into_iter().flatten();
    Router::new()
        .nest(PREFIX, api)
        .merge(guest::router())
        .layer(Extension(state.catalog.clone()))
        .merge(route::router(others, ""))
        .fallback(ui::fallback)
}

/// The routes below [`PREFIX`].
fn api() -> Vec<Route> {
    let groups = [
        videos(),
        sequences(),
        archiving(),
        stringouts(),
        transcripts(),
        imports(),
        proxies(),
        reviews(),
        projects(),
        accounts(),
        webhooks(),
        operations(),
        pools(),
        storage_policies(),
        api_pages(),
    ];
    groups.into_iter().flatten().collect()
}

/// Videos, subclips and camera cards.
#[rustfmt::skip]
fn videos() -> Vec<Route> {
    vec![
        route!(video::list, CheckedByHandler, Safe),
        route!(safety::summary, CheckedByHandler, Safe),
        route!(safety::files, CheckedByHandler, Safe),
        route!(verify::start, CheckedByHandler, Repeatable("a repeated request only reads the copies again")),
        route!(verify::show, CheckedByHandler, Safe),
        route!(video::one, On(Video, Permission::Watch), Safe),
        route!(video::change, On(Video, Permission::Edit), Keyed),
        route!(fields::change, On(Video, Permission::Edit), Keyed),
        route!(fields::list_fields, CheckedByHandler, Safe),
        route!(fields::change_fields, CheckedByHandler, Keyed).body_limit(fields::BODY_MAX_BYTES),
        route!(field_import::import_fields, CheckedByHandler, Keyed).body_limit(LIST_MAX_BYTES),
        route!(video::remove, On(Video, Permission::Edit), Keyed),
        route!(users::of_video, On(Video, Permission::Watch), Safe),
        route!(original::original, On(Video, Permission::DownloadOriginal), Safe),
        route!(mp4::download_mp4, On(Video, Permission::DownloadFile), Safe),
        route!(checksum_file::download, On(Video, Permission::DownloadOriginal), Safe),
        route!(probe::facts, On(Video, Permission::Watch), Safe),
        route!(probe::raw, On(Video, Permission::Edit), Safe),
        route!(probe::frames, On(Video, Permission::Watch), Safe),
        route!(thumbnail::thumbnail, On(Video, Permission::Watch), Safe),
        route!(rating::rate_videos, CheckedByHandler, Keyed),
        route!(subclip_list::list_subclips, CheckedByHandler, Safe),
        route!(subclip::mark, On(Video, Permission::Edit), Keyed),
        route!(subclip::one, On(Subclip, Permission::Watch), Safe),
        route!(subclip::change, On(Subclip, Permission::Edit), Keyed),
        route!(subclip::remove, On(Subclip, Permission::Edit), Keyed),
        route!(subclip::render, On(Subclip, Permission::Edit), Keyed),
        route!(subclip::download, On(Subclip, Permission::DownloadFile), Safe),
        route!(card::list, CheckedByHandler, Safe),
        route!(card::file, CheckedByHandler, Keyed),
        route!(card_match::match_card, OnNamed(Permission::Edit), Safe).body_limit(card_match::MANIFEST_MAX_BYTES),
        route!(card_manifest::extend_manifest, CheckedByHandler, REPEATABLE).body_limit(card_match::MANIFEST_MAX_BYTES),
        route!(ingest::plan_ingest, OnNamed(Permission::Edit), Safe).body_limit(LISTING_BYTES_MAX),
        route!(ingest::prepare_ingest, CheckedByHandler, Steps("a retry records only what is missing")).body_limit(LISTING_BYTES_MAX),
        route!(ingest::confirm::confirm_shot, CheckedByHandler, REPEATABLE).body_limit(LISTING_BYTES_MAX),
        route!(upload_batch::upload_batch, OnNamed(Permission::Edit), Steps("files that the card already has are kept")).body_limit(upload_batch::BODY_MAX_BYTES),
        route!(card::one, On(Card, Permission::Watch), Safe),
        route!(card_progress::get_card_progress, On(Card, Permission::Watch), Safe),
        route!(folder::of_card, On(Card, Permission::Watch), Safe),
        route!(card::remove, On(Card, Permission::Edit), Keyed),
        route!(downloads::list_card_downloads, On(Card, Permission::DownloadOriginal), Safe),
        route!(downloads::of_card, On(Card, Permission::DownloadOriginal), Safe),
        route!(rerender::again, On(Video, Permission::Edit), Keyed),
        route!(audio_choice::set_audio_choice, On(Video, Permission::Edit), Keyed),
        route!(colour_transform::set_colour_transform, On(Video, Permission::Edit), Keyed),
        route!(grants::give, On(Video, Permission::Watch), Keyed),
        route!(grants::prioritise_frame, On(Video, Permission::Watch), Keyed),
        route!(grants::list_keys, Machine, Safe),
        route!(grants::add_key, Machine, Keyed),
        route!(export::of_one, On(Video, Permission::Watch), Safe),
        route!(export::of_many, CheckedByHandler, Safe),
        route!(downloads::list_downloads, CheckedByHandler, Safe).body_limit(downloads::LIST_MAX_BYTES),
        route!(downloads::of_videos, CheckedByHandler, Safe).body_limit(downloads::LIST_MAX_BYTES),
        route!(downloads::download_zip, CheckedByHandler, Safe).body_limit(downloads::LIST_MAX_BYTES),
        route!(events::follow, CheckedByHandler, Safe),
    ]
}

/// Image sequences.
#[rustfmt::skip]
fn sequences() -> Vec<Route> {
    vec![
        route!(sequence::open, CheckedByHandler, Keyed),
        route!(sequence::source::list, On(Video, Permission::Edit), Safe),
        route!(sequence::source::add, On(Video, Permission::Edit), Keyed),
        route!(sequence::set_settings, On(Video, Permission::Edit), Keyed),
        route!(sequence::defaults, CheckedByHandler, Safe),
        route!(sequence::set_defaults, CheckedByHandler, Keyed),
        route!(sequence::status::status, On(Video, Permission::Watch), Safe),
        route!(sequence::replaced::download, On(Video, Permission::DownloadOriginal), Safe),
        route!(sequence::frames::list, On(Video, Permission::Watch), Safe),
        route!(downloads::frames::list_frame_downloads, On(Video, Permission::DownloadOriginal), Safe),
        route!(sequence::frames::download, On(Video, Permission::DownloadOriginal), Safe),
        route!(sequence::inspect::image, On(Video, Permission::DownloadOriginal), Safe),
    ]
}

/// Archiving and restoring originals.
#[rustfmt::skip]
fn archiving() -> Vec<Route> {
    vec![
        route!(archives::list, CheckedByHandler, Safe),
        route!(originals::archive, CheckedByHandler, Keyed),
        route!(originals::restore, CheckedByHandler, Keyed),
        route!(originals::cancel, CheckedByHandler, Keyed),
        route!(originals_status::status, CheckedByHandler, Safe),
    ]
}

/// String-outs.
#[rustfmt::skip]
fn stringouts() -> Vec<Route> {
    vec![
        route!(export::stringout::export_stringout, On(Stringout, Permission::Watch), Safe),
        route!(stringout::list_stringouts, CheckedByHandler, Safe),
        route!(stringout::create_stringout, CheckedByHandler, Keyed).body_limit(stringout::BODY_MAX_BYTES),
        route!(stringout::get_stringout, On(Stringout, Permission::Watch), Safe),
        route!(stringout::change_stringout, On(Stringout, Permission::Edit), Keyed),
        route!(stringout::delete_stringout, On(Stringout, Permission::Edit), Keyed),
        route!(stringout::restore_stringout, On(Stringout, Permission::Edit), Keyed),
        route!(stringout::purge_stringout, On(Stringout, Permission::Manage), Keyed),
        route!(stringout::render_stringout, On(Stringout, Permission::Edit), Keyed),
        route!(mp4::stringout::download_stringout, On(Stringout, Permission::DownloadFile), Safe),
        route!(mp4::stringout::save_stringout_as_video, On(Stringout, Permission::Edit), Ignored("each request starts an upload")),
        route!(stringout::items::add_stringout_items, On(Stringout, Permission::Edit), Keyed).body_limit(stringout::BODY_MAX_BYTES),
        route!(stringout::items::change_stringout_item, On(Stringout, Permission::Edit), Keyed),
        route!(stringout::items::move_stringout_items, On(Stringout, Permission::Edit), Keyed),
        route!(stringout::items::remove_stringout_items, On(Stringout, Permission::Edit), Keyed),
    ]
}

/// Transcripts, subtitles and speech recognition.
#[rustfmt::skip]
fn transcripts() -> Vec<Route> {
    vec![
        route!(transcript::list_transcripts, On(Video, Permission::Watch), Safe),
        route!(transcript::get_transcript, On(Video, Permission::Watch), Safe),
        route!(transcript::delete_transcript, On(Video, Permission::Edit), Keyed),
        route!(transcript::correction::change_transcript, On(Video, Permission::Edit), Keyed).body_limit(transcript::correction::BODY_MAX_BYTES),
        route!(transcript::correction::set_transcript_language, On(Video, Permission::Edit), Keyed),
        route!(transcript::replacement::plan_transcript_replacement, On(Video, Permission::Watch), Safe),
        route!(transcript::import::import_transcript, On(Video, Permission::Edit), Keyed).body_limit(transcript::import::BODY_MAX_BYTES),
        route!(transcript::import::attach_subtitle_file, On(Video, Permission::Edit), Keyed),
        route!(transcript::import::list_subtitle_files, CheckedByHandler, Safe),
        route!(transcript::export::export_transcript, On(Video, Permission::Watch), Safe),
        route!(transcript::export::export_subclip_transcript, On(Subclip, Permission::Watch), Safe),
        route!(transcript::export::export_stringout_transcript, On(Stringout, Permission::Watch), Safe),
        route!(transcript::paper_edit::list_sentences, On(Video, Permission::Watch), Safe),
        route!(transcript::paper_edit::get_stringout_transcript, On(Stringout, Permission::Watch), Safe),
        route!(transcript::subtitles::list_subtitles, On(Video, Permission::Watch), Safe),
        route!(transcript::subtitles::list_stringout_subtitles, On(Stringout, Permission::Watch), Safe),
        route!(transcript::recognition::create_transcript, On(Video, Permission::Edit), Keyed),
        route!(transcript::recognition::get_speech_setup, CheckedByHandler, Safe),
        route!(transcript::recognition::set_speech_model, Admin, Keyed),
        route!(transcript::model_download::get_speech_download, Admin, Safe),
        route!(transcript::model_download::start_speech_download, Admin, Ignored("a late retry could replace a newer model")),
        route!(transcript::model_download::cancel_speech_download, Admin, Ignored("a late retry could cancel a newer download")),
        route!(transcript::recognition::set_speech_rule, CheckedByHandler, Keyed),
        route!(transcript::recognition::delete_speech_rule, CheckedByHandler, Keyed),
    ]
}

/// Timeline and marker imports.
#[rustfmt::skip]
fn imports() -> Vec<Route> {
    vec![
        route!(marker_import::import, On(Video, Permission::Comment), Keyed).body_limit(LIST_MAX_BYTES),
        route!(timeline_import::read, OnNamed(Permission::Watch), Safe).body_limit(LIST_MAX_BYTES),
        route!(timeline_import::create::subclips, CheckedByHandler, Keyed).body_limit(LIST_MAX_BYTES),
        route!(quality::list_formats, On(Video, Permission::Watch), Safe),
        route!(pull::create, OnNamed(Permission::DownloadOriginal), REPEATABLE).body_limit(2 * LIST_MAX_BYTES),
        route!(pull::zip::download, OnNamed(Permission::DownloadOriginal), Safe).body_limit(2 * LIST_MAX_BYTES),
        route!(pull::download::download, CheckedByHandler, Safe),
        route!(timeline_import::list::write, CheckedByHandler, Safe).body_limit(LIST_MAX_BYTES),
    ]
}

/// Edit proxies, presets, LUTs and rules.
#[rustfmt::skip]
fn proxies() -> Vec<Route> {
    vec![
        route!(preset::luts, Account, Safe),
        route!(preset::add_lut, CheckedByHandler, Keyed).body_limit(preset::CUBE_MAX_BYTES),
        route!(proxy::list, On(Video, Permission::Watch), Safe),
        route!(proxy::make, On(Video, Permission::Edit), Keyed),
        route!(proxy::one, On(Proxy, Permission::Watch), Safe),
        route!(proxy::remove, On(Proxy, Permission::Edit), Keyed),
        route!(proxy::download, On(Proxy, Permission::DownloadFile), Safe),
        route!(proxy::report, On(Proxy, Permission::Watch), Safe),
        route!(preset::list, Account, Safe),
        route!(preset::save, Admin, Keyed),
        route!(preset::remove, Admin, Keyed),
        route!(preset::estimate_preset, Admin, Safe),
        route!(colour_transform::estimate_look, On(Video, Permission::Edit), Safe),
        route!(colour_transform::lut, Account, Safe),
        route!(preset::remove_lut, Admin, Keyed),
        route!(preset::rename_lut, Admin, Keyed),
        route!(grade::set_grade, On(Video, Permission::Edit), Keyed),
        route!(grade::estimate_grade, On(Video, Permission::Edit), Safe),
        route!(grade::remove_grade, On(Video, Permission::Edit), Keyed),
        route!(grade::import_grade, On(Video, Permission::Edit), Keyed).body_limit(LIST_MAX_BYTES),
        route!(grade::export_grade, On(Video, Permission::Watch), Safe),
        route!(timeline_import::grades::import_grades, CheckedByHandler, Keyed).body_limit(LIST_MAX_BYTES),
        route!(proxy_rule::list, CheckedByHandler, Safe),
        route!(proxy_rule::create, CheckedByHandler, Keyed),
        route!(proxy_rule::estimate, CheckedByHandler, Safe),
        route!(proxy_rule::change, CheckedByHandler, Keyed),
        route!(proxy_rule::estimate_rule_change, CheckedByHandler, Safe),
        route!(proxy_rule::remove, CheckedByHandler, Keyed),
    ]
}

#[rustfmt::skip]
fn storage_policies() -> Vec<Route> {
    vec![
        route!(policies::list, InSomeProject(Permission::Manage), Safe),
        route!(policies::create, Admin, Keyed),
        route!(policies::preview, Admin, Safe),
        route!(policies::replace, InSomeProject(Permission::Manage), Keyed),
        route!(policies::remove, Admin, Keyed),
    ]
}

/// Tags, bins, comments, versions and review links.
#[rustfmt::skip]
fn reviews() -> Vec<Route> {
    vec![
        route!(bins_and_tags::facets, CheckedByHandler, Safe),
        route!(folder::folders, CheckedByHandler, Safe),
        route!(bins_and_tags::label, CheckedByHandler, Keyed),
        route!(bins_and_tags::bins, CheckedByHandler, Safe),
        route!(bins_and_tags::create_bin, CheckedByHandler, Keyed),
        route!(bins_and_tags::rename_bin, On(Bin, Permission::Edit), Keyed),
        route!(bins_and_tags::delete_bin, On(Bin, Permission::Edit), Keyed),
        route!(bins_and_tags::move_bin, On(Bin, Permission::Edit), Keyed),
        route!(saved_search::searches, CheckedByHandler, Safe),
        route!(saved_search::save_search, CheckedByHandler, Keyed),
        route!(saved_search::delete_search, On(Search, Permission::Edit), Keyed),
        route!(bins_and_tags::order_subclips, On(Video, Permission::Edit), Keyed),
        route!(comment::list, On(Video, Permission::Watch), Safe),
        route!(comment::pin, On(Video, Permission::Comment), Keyed),
        route!(comment::one, On(Comment, Permission::Watch), Safe),
        route!(comment::change, On(Comment, Permission::Comment), Keyed),
        route!(comment::remove, On(Comment, Permission::Comment), Keyed),
        route!(comment::create_reply, On(Comment, Permission::Comment), Keyed),
        route!(comment::reword, On(Reply, Permission::Comment), Keyed),
        route!(comment::retract, On(Reply, Permission::Comment), Keyed),
        route!(inbox::list_inbox, CheckedByHandler, Safe),
        route!(inbox::mark_inbox, OnNamed(Permission::Watch), Keyed),
        route!(drawing::draw, On(Comment, Permission::Comment), Keyed),
        route!(drawing::erase, On(Comment, Permission::Comment), Keyed),
        route!(version::list, On(Video, Permission::Watch), Safe),
        route!(version::add, On(Video, Permission::Edit), Keyed),
        route!(version::remove, On(Video, Permission::Edit), Keyed),
        route!(version::approvals, On(Video, Permission::Watch), Safe),
        route!(version::decide, On(Video, Permission::Comment), Keyed),
        route!(version::reviewers, On(Video, Permission::Watch), Safe),
        route!(version::ask, On(Video, Permission::Edit), Keyed),
        route!(audio_sync::list, CheckedByHandler, Safe),
        route!(audio_sync::choose, On(Video, Permission::Edit), Keyed),
        route!(audio_sync::refuse, On(Video, Permission::Edit), Keyed),
        route!(review_link::list, CheckedByHandler, Safe),
        route!(review_link::create, CheckedByHandler, Keyed),
        route!(review_link::one, On(ReviewLink, Permission::Share), Safe),
        route!(review_link::change, On(ReviewLink, Permission::Share), Keyed),
        route!(review_link::remove, On(ReviewLink, Permission::Share), Keyed),
        route!(upload_link::list_links, CheckedByHandler, Safe),
        route!(upload_link::create_link, CheckedByHandler, Keyed),
        route!(upload_link::change_link, CheckedByHandler, Keyed),
        route!(upload_link::remove_link, CheckedByHandler, Keyed),
        route!(branding::branding, Account, Safe),
        route!(branding::set_branding, Admin, Keyed).body_limit(branding::CHANGE_MAX_BYTES),
        route!(branding::studio_logo, Public("guests see the logo"), Safe),
    ]
}

/// Projects, the trash and the audit log.
#[rustfmt::skip]
fn projects() -> Vec<Route> {
    vec![
        route!(project::list, CheckedByHandler, Safe),
        route!(hidden_projects::count_hidden, Admin, Safe),
        route!(project::create, Admin, Keyed),
        route!(project::one, CheckedByHandler, Safe),
        route!(project::change, CheckedByHandler, Keyed),
        route!(project::remove, CheckedByHandler, Keyed),
        route!(project::add_member, CheckedByHandler, Keyed),
        route!(project::remove_member, CheckedByHandler, Keyed),
        route!(project_folder::list_folders, CheckedByHandler, Safe),
        route!(project_folder::create_folder, CheckedByHandler, Keyed),
        route!(project_folder::change_folder, CheckedByHandler, Keyed),
        route!(project_folder::delete_folder, CheckedByHandler, Keyed),
        route!(project_folder::move_into_folder, CheckedByHandler, Keyed),
        route!(project::take_videos, CheckedByHandler, Keyed),
        route!(project::preview_move, CheckedByHandler, Safe),
        route!(trash::list, CheckedByHandler, Safe),
        route!(trash::trash_thumbnail, CheckedByHandler, Safe),
        route!(trash::remove, CheckedByHandler, Keyed),
        route!(trash::restore, CheckedByHandler, Keyed),
        route!(trash_subclips::list_subclips, CheckedByHandler, Safe),
        route!(trash_subclips::restore_subclip, CheckedByHandler, Keyed),
        route!(trash_subclips::purge_subclip, CheckedByHandler, Keyed),
        route!(trash_comments::list_comments, CheckedByHandler, Safe),
        route!(trash_comments::restore_comment, CheckedByHandler, Keyed),
        route!(trash_comments::remove_comment, CheckedByHandler, Keyed),
        route!(audit_chain::verify_audit_log, Admin, Safe),
        route!(audit_log::list, CheckedByHandler, Safe),
    ]
}

/// Sessions, users, groups and API tokens.
#[rustfmt::skip]
fn accounts() -> Vec<Route> {
    vec![
        route!(api_token::list, Admin, Safe),
        route!(api_token::create, Admin, NEW_SECRET),
        route!(api_token::change, Admin, Keyed),
        route!(api_token::revoke, Admin, Keyed),
        route!(api_token::replace_secret, Admin, NEW_SECRET),
        route!(api_token::limit, Admin, Keyed),
        route!(session::sign_in, Public("the password is checked"), NEW_SECRET),
        route!(session::sign_out, Public("an expired session can sign out too"), REPEATABLE),
        route!(session::me, Account, Safe),
        route!(session::change_me, Account, PASSWORD),
        route!(session::totp::create_totp_secret, Public("it only generates a secret"), Safe),
        route!(session::totp::replace_recovery_codes, Account, NEW_SECRET),
        route!(session::totp::remove_totp, Account, PASSWORD),
        route!(session::totp::reset_totp, Admin, Keyed),
        route!(session::sessions, Account, Safe),
        route!(session::end_session, Account, Keyed),
        route!(users::list, Account, Safe),
        route!(users::create, Admin, NEW_SECRET),
        route!(users::change, Admin, Keyed),
        route!(users::remove, Admin, Keyed),
        route!(users::invite, Admin, NEW_SECRET),
        route!(recovery::recover, Machine, NEW_SECRET),
        route!(users::groups, Account, Safe),
        route!(users::create_group, Admin, Keyed),
        route!(users::change_group, Admin, Keyed),
        route!(users::remove_group, Admin, Keyed),
    ]
}

/// Webhooks and their deliveries.
#[rustfmt::skip]
fn webhooks() -> Vec<Route> {
    vec![
        route!(webhook::list, CheckedByHandler, Safe),
        route!(webhook::create, CheckedByHandler, Keyed),
        route!(webhook::change, CheckedByHandler, Keyed),
        route!(webhook::remove, CheckedByHandler, Keyed),
        route!(webhook::replace_secret, CheckedByHandler, Keyed),
        route!(webhook::test, CheckedByHandler, Keyed),
        route!(webhook::deliveries, CheckedByHandler, Safe),
        route!(webhook::send_again, CheckedByHandler, Keyed),
    ]
}

/// Jobs, nodes and the cluster.
#[rustfmt::skip]
fn operations() -> Vec<Route> {
    vec![
        route!(job::list, CheckedByHandler, Safe),
        route!(job::one, On(Job, Permission::Watch), Safe),
        route!(job::retry, On(Job, Permission::Edit), Keyed),
        route!(job::cancel, On(Job, Permission::Edit), Keyed),
        route!(job::prioritise, On(Job, Permission::Edit), Keyed),
        route!(job::log, On(Job, Permission::Edit), Safe),
        route!(selection::retry_jobs, CheckedByHandler, Keyed),
        route!(selection::prioritise_jobs, CheckedByHandler, Keyed),
        route!(estimate::get_video_estimates, On(Video, Permission::Watch), Safe),
        route!(estimate::get_queue, CheckedByHandler, Safe),
        route!(load::get_queue_history, Account, Safe),
        route!(connection::connection, Account, Safe),
        route!(connection::ping, Public("pages time it at nodes where they are not signed in"), Safe),
        route!(sites::list_sites, Account, Safe),
        route!(usage::storage_report, CheckedByHandler, Safe),
        route!(alerts::list, Admin, Safe),
        route!(deletions::list, Admin, Safe),
        route!(deletions::resume, Admin, Keyed),
        route!(deletions::purge, Admin, Keyed),
        route!(node::list, Account, Safe),
        route!(node::one, Account, Safe),
        route!(membership::remove, Admin, Keyed),
        route!(membership::drain, Admin, Keyed),
        route!(membership::create_token, Machine, NEW_SECRET),
        route!(membership::list_tokens, Admin, Safe),
        route!(membership::revoke_token, Admin, Keyed),
        route!(membership::apply_file, Machine, Ignored("each request applies the whole configuration")).body_limit(CONFIGURATION_MAX_BYTES),
        route!(membership::preview_file, Machine, Safe).body_limit(CONFIGURATION_MAX_BYTES),
        route!(ca::https_ca, Public("users need it before they can sign in securely"), Safe),
        route!(ca::https_ca_profile, Public("users need it before they can sign in securely"), Safe),
        route!(ca::ca_status, Admin, Safe),
        route!(ca::rotate_ca, Machine, Ignored("a rotation in progress continues")),
        route!(format_level::level, Account, Safe),
        route!(format_level::raise_level, Machine, Ignored("each request can raise the format level")),
        route!(membership::restart, Admin, Ignored("each request restarts the node")),
        route!(backup::backup, Machine, Safe),
        route!(take_over::take_over_archive, Admin, Ignored("each request takes the archive over")),
        route!(retire::drain_archive, Admin, Repeatable("files that are queued or copied are skipped")),
        route!(accept::accept_archive, Admin, Repeatable("an archive with its marker is left as it is")),
        route!(retire::remove_archive, Admin, Ignored("repeating it finds no such archive")),
        route!(import::import_archive, Admin, Steps("files that the library has are skipped")),
        route!(origin_move::origin_status, Machine, Safe),
        route!(origin_move::move_origin, Machine, Ignored("a repeated request resumes the move")),
        route!(origin_move::cancel_origin_move, Machine, Ignored("a repeated request changes nothing")),
        route!(origin_sweep::progress, Machine, Safe),
        route!(origin_sweep::begin, Machine, Ignored("each request starts a sweep")),
    ]
}

/// Worker pools.
#[rustfmt::skip]
fn pools() -> Vec<Route> {
    vec![
        route!(pool::list, CheckedByHandler, Safe),
        route!(pool::one, CheckedByHandler, Safe),
        route!(pool::workers, Account, Safe),
        route!(pool::change, Admin, Keyed),
        route!(pool::remove, Admin, Keyed),
        route!(pool::create_token, Machine, NEW_SECRET),
        route!(pool::revoke_token, Admin, Keyed),
    ]
}

/// Pages for browsers below [`PREFIX`], and the API description.
#[rustfmt::skip]
fn api_pages() -> Vec<Route> {
    const SIGN_IN: RouteAccess = Public("browsers sign in here");
    const PROVIDER: RouteAccess = Public("the identity provider's token is verified");
    vec![
        route!(GET "/api/v1/sign-in", sign_in::ask, SIGN_IN, Safe),
        route!(POST "/api/v1/sign-in", sign_in::sign_in, SIGN_IN, FORM),
        route!(GET "/api/v1/sign-in/oidc", sso::begin, SIGN_IN, Safe),
        route!(POST "/api/v1/sign-in/oidc", sso::join, SIGN_IN, FORM),
        route!(GET "/api/v1/sign-in/oidc/callback", sso::finish, PROVIDER, FORM),
        route!(POST "/api/v1/sign-in/oidc/logout", sso::signed_out, PROVIDER, FORM),
        route!(POST "/api/v1/sign-in/totp", session::totp_pages::submit, SIGN_IN, FORM),
        route!(GET recovery::PATH, recovery::page, LINK, Safe),
        route!(POST recovery::PATH, recovery::submit, LINK, FORM),
        route!(GET "/api/v1/invitation", session::invitation_page, LINK, Safe),
        route!(POST "/api/v1/invitation", session::choose_password, LINK, FORM),
        route!(GET "/api/v1/mail/stop", unsubscribe::ask, LINK, Safe),
        route!(POST "/api/v1/mail/stop", unsubscribe::stop, LINK, FORM),
        route!(GET "/api/v1/openapi.json", openapi::description, DESCRIPTION, Safe),
        route!(GET "/api/v1/docs", openapi::page, DESCRIPTION, Safe),
        route!(GET "/api/v1/docs.js", openapi::script, DESCRIPTION, Safe),
    ]
}

const LINK: RouteAccess = Public("the code in the link is verified");
const DESCRIPTION: RouteAccess = Public("the API description is the same everywhere");

/// Pages for browsers outside the API.
#[rustfmt::skip]
fn pages() -> Vec<Route> {
    vec![
        route!(GET authenticate::SETUP, session::setup::page, LINK, Safe),
        route!(POST authenticate::SETUP, session::setup::submit, LINK, FORM),
        route!(GET authenticate::INVITATION, session::invitation_page, LINK, Safe),
        route!(POST authenticate::INVITATION, session::choose_password, LINK, FORM),
        route!(GET "/upload/{link}", upload_link::page, LINK, Safe),
        route!(GET "/terminal", device_login::ask, Account, Safe),
        route!(POST "/terminal", device_login::allow, Account, FORM),
        route!(GET "/docs", openapi::page, DESCRIPTION, Safe),
    ]
}

/// HLS.
#[rustfmt::skip]
fn playback() -> Vec<Route> {
    const OBJECT: &str = "/hls/{video}/{generation}/{*name}";
    const GRANTED: &str = "/hls/s/{grant}/{video}/{generation}/{*name}";
    const STEERING: &str = media::hls::steering::URL;
    const PLAYERS: RouteAccess = Public("players send no token; private playback needs a grant");
    vec![
        route!(GET OBJECT, hls::object, PLAYERS, Safe),
        route!(OPTIONS OBJECT, hls::preflight, PLAYERS, Safe),
        route!(GET GRANTED, hls::granted, Public("the grant in the path is verified"), Safe),
        route!(OPTIONS GRANTED, hls::preflight, PLAYERS, Safe),
        route!(GET STEERING, steering::manifest, Public("it lists only node addresses"), Safe),
        route!(OPTIONS STEERING, hls::preflight, PLAYERS, Safe),
    ]
}

/// Health checks and metrics, which workers without a catalogue serve too.
#[rustfmt::skip]
pub(super) fn health() -> Vec<Route> {
    const PROBE: RouteAccess = Public("load balancers and supervisors send no token");
    vec![
        route!(GET "/healthz", health::healthz, PROBE, Safe),
        route!(GET "/readyz", health::readyz, PROBE, Safe),
        route!(GET "/metrics", metrics::prometheus, Public("metrics name no videos"), Safe),
    ]
}
