//! Serves `/api/v1/presets` and `/api/v1/luts`: edit proxy presets and their LUTs.

use api_types::editing::file::Impact;
use api_types::editing::proxy::{Lut, LutChange, Preset, PresetChange, Presets};
use api_types::problem::Problem;
use axum::extract::State;
use axum::http::StatusCode;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use catalog::access::caller::Caller;
use catalog::editing::proxy::ProxyCommand;
use catalog::{Catalog, Command};
use media::colour_transforms::curves;
use media::interchange::cube;
use node_base::runtime::blocking;
use protocol::id::BlobHash;
use protocol::name::is_same;
use protocol::preset::{self, LUT_SIZE_MAX, Overlays};
use protocol::transcript::name::parse_language;
use serde::Deserialize;

use super::impact;
use crate::access::permissions::Access;
use crate::error::Error;
use crate::server::extract::{Id, Json, Query};
use crate::state::Api;

/// Maximum size of an uploaded LUT. A `.cube` file with 129 points per axis, the most that Resolve
/// reads, is about 60 MB.
pub(crate) const CUBE_MAX_BYTES: usize = 80 << 20;

/// List edit proxy presets by name
#[utoipa::path(get, path = "/api/v1/presets", tag = "presets",
    responses((status = 200, body = Presets)))]
pub(crate) async fn list(State(api): State<Api>) -> Json<Presets> {
    Json(all(&api))
}

pub(crate) fn all(api: &Api) -> Presets {
    let items: Vec<Preset> = api.catalog.read(|catalog| {
        let mut all = catalog.presets();
        all.sort_by(|one, other| protocol::natural_cmp(&one.name, &other.name));
        all.iter().map(|preset| shown(catalog, preset)).collect()
    });
    let total = items.len() as u64;
    Presets { items, total }
}

/// Save a preset
///
/// Every change increments its version. Saving a preset called `h264` or `review`, or with the name
/// of a master preset, replaces the built-in one until it is deleted again.
#[utoipa::path(put, path = "/api/v1/presets/{name}", tag = "presets",
    params(("name" = String, Path)), request_body = PresetChange,
    responses(
        (status = 200, body = Preset),
        (status = 409, body = Problem, description = "The preset is built in"),
        (status = 422, body = Problem)))]
pub(crate) async fn save(
    State(api): State<Api>,
    caller: Caller,
    Id(name): Id<String>,
    Json(change): Json<PresetChange>,
) -> Result<Json<Preset>, Error> {
    let command = command(&api, &name, change)?;
    api.catalog.propose(caller, command).await?;
    let saved = api.catalog.read(|catalog| {
        let saved = catalog.preset(&name);
        saved.map(|saved| shown(catalog, &saved))
    });
    let saved = saved.ok_or_else(|| Error::preset_not_found(&name))?;
    Ok(Json(saved))
}

/// Count the rendered files that saving a preset would replace
#[utoipa::path(post, path = "/api/v1/presets/{name}/estimate", tag = "presets",
    params(("name" = String, Path)), request_body = PresetChange,
    responses(
        (status = 200, body = Impact),
        (status = 409, body = Problem, description = "The preset is built in"),
        (status = 422, body = Problem)))]
pub(crate) async fn estimate_preset(
    State(api): State<Api>,
    caller: Caller,
    Id(name): Id<String>,
    Json(change): Json<PresetChange>,
) -> Result<Json<Impact>, Error> {
    let command = command(&api, &name, change)?;
    impact::of(&api, caller, vec![command]).await.map(Json)
}

fn command(api: &Api, name: &str, change: PresetChange) -> Result<Command, Error> {
    let lut = match &change.lut {
        Some(text) => Some(lut_hash(text)?),
        None => None,
    };
    let png = change.logo_png.as_deref().map(logo_file).transpose()?;
    let mut overlays = change.overlays.unwrap_or_else(|| {
        let known = api.catalog.read(|catalog| catalog.preset(name));
        let known = known.and_then(|known| known.overlays);
        known.map(|overlays| *overlays).unwrap_or_default()
    });
    if let Some(subtitles) = &mut overlays.subtitles
        && let Some(tag) = subtitles.language.as_deref().and_then(parse_language)
    {
        subtitles.language = Some(tag);
    }
    if let Some(png) = &png {
        let logo = overlays.logo.as_mut();
        let logo = logo.ok_or_else(|| unusable("`logo_png` requires `overlays.logo`"))?;
        logo.image = Some(BlobHash::of(png));
    }
    let overlays = (overlays != Overlays::default()).then(|| Box::new(overlays));
    let preset = preset::Preset {
        name: name.to_owned(),
        version: 0,
        codec: change.codec,
        lines: change.lines.unwrap_or_else(|| change.codec.default_lines()),
        lut,
        burn_in: change.burn_in,
        colour_transform: change.colour_transform,
        synced_audio: change.synced_audio,
        overlays,
    };
    preset.check().map_err(unusable)?;
    let command = match png {
        Some(png) => ProxyCommand::SavePresetWithLogo(preset, png),
        None => ProxyCommand::SavePreset { preset },
    };
    Ok(Command::Proxy(command))
}

fn logo_file(base64: &str) -> Result<Vec<u8>, Error> {
    let png = BASE64.decode(base64);
    let png = png.map_err(|_| unusable("`logo_png` is not valid Base64"))?;
    preset::overlays::check_logo(&png).map_err(unusable)?;
    Ok(png)
}

fn unusable(reason: impl std::fmt::Display) -> Error {
    let detail = format!("This preset cannot be saved: {reason}.");
    Error::bad_request("bad_preset", detail)
}

/// Delete a preset
///
/// Edit proxies that were created with it are kept.
#[utoipa::path(delete, path = "/api/v1/presets/{name}", tag = "presets",
    params(("name" = String, Path)),
    responses(
        (status = 204),
        (status = 404, body = Problem),
        (status = 409, body = Problem, description = "The preset is built in")))]
pub(crate) async fn remove(
    State(api): State<Api>,
    caller: Caller,
    Id(name): Id<String>,
) -> Result<StatusCode, Error> {
    if api.catalog.read(|catalog| catalog.preset(&name)).is_none() {
        return Err(Error::preset_not_found(&name));
    }
    api.catalog
        .propose(caller, Command::Proxy(ProxyCommand::DeletePreset { name }))
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct LutUploadQuery {
    /// Name of the LUT. By default, it is the file's title.
    #[serde(default)]
    name: Option<String>,
}

/// List the LUTs that presets can apply
#[utoipa::path(get, path = "/api/v1/luts", tag = "presets",
    responses((status = 200, body = Vec<Lut>)))]
pub(crate) async fn luts(State(api): State<Api>) -> Json<Vec<Lut>> {
    let mut luts: Vec<Lut> = api.catalog.read(|catalog| {
        let luts = catalog.luts();
        luts.filter_map(|(hash, _)| known(catalog, *hash)).collect()
    });
    luts.sort_by(|one, other| protocol::natural_cmp(&one.name, &other.name));
    Json(luts)
}

/// Upload a LUT
///
/// The body is a `.cube` file in the Adobe, Iridas or Resolve format, containing a 3D LUT, a 1D
/// LUT, or both. It needs the editor role in any project.
/// Only an administrator can reuse the name of another LUT or of a built-in colour transform.
#[utoipa::path(post, path = "/api/v1/luts", tag = "presets", params(LutUploadQuery),
    request_body(content = String, content_type = "application/octet-stream"),
    responses((status = 201, body = Lut), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn add_lut(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Query(named): Query<LutUploadQuery>,
    body: axum::body::Bytes,
) -> Result<(StatusCode, Json<Lut>), Error> {
    let level = api.catalog.level();
    let parsed = blocking(move || cube::parse_with_range(&body, "", LUT_SIZE_MAX, level)).await;
    let (mut lut, is_linear) = parsed.map_err(|error| {
        let detail = format!("This .cube file cannot be used: {error}.");
        Error::bad_request("bad_lut", detail)
    })?;
    if let Some(name) = named.name.as_deref().and_then(cube::clean_name) {
        lut.name = name;
    }
    let hash = lut.hash();
    if !access.0.is_admin {
        api.catalog
            .read(|catalog| check_name_is_free(catalog, hash, &lut.name))?;
    }
    let mut answer = Lut {
        blake3: hash.to_string(),
        name: lut.name.clone(),
        size: lut.size,
        warnings: Vec::new(),
    };
    super::lut::save(&api.catalog, caller, lut).await?;
    if is_linear {
        let text = "The LUT expects linear light, but inputs above 1 are clipped. Bake it for a log encoding such as ACEScct instead, without a shaper.";
        answer.warnings.push(text.to_owned());
    }
    api.catalog.read(|catalog| {
        if let Some(name) = catalog.lut_name(hash) {
            name.clone_into(&mut answer.name);
        }
        if is_name_of_other(catalog, hash, &answer.name) {
            let text = "Another LUT has the same name, and stays in use. Refer to them by their hashes, or rename one.";
            answer.warnings.push(text.to_owned());
        }
    });
    Ok((StatusCode::CREATED, Json(answer)))
}

/// All projects share the names of LUTs, so an editor must not change what one refers to.
fn check_name_is_free(catalog: &Catalog, hash: BlobHash, name: &str) -> Result<(), Error> {
    let is_built_in = name == "off" || curves::find(name).is_some();
    if catalog.lut(hash).is_none() && (is_built_in || is_name_of_other(catalog, hash, name)) {
        let detail = format!(
            "A LUT named {name:?} already exists. Choose another name, such as one with a version number."
        );
        return Err(Error::conflict("exists", detail));
    }
    Ok(())
}

fn is_name_of_other(catalog: &Catalog, hash: BlobHash, name: &str) -> bool {
    let others = catalog.luts().filter(|(other, _)| **other != hash);
    let mut names = others.filter_map(|(other, _)| catalog.lut_name(*other));
    names.any(|other| is_same(other, name))
}

/// Rename a LUT
///
/// Its hash stays the same, so the videos, projects and presets that use it are unchanged.
#[utoipa::path(patch, path = "/api/v1/luts/{hash}", tag = "presets",
    params(("hash" = String, Path)), request_body = LutChange,
    responses((status = 200, body = Lut), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn rename_lut(
    State(api): State<Api>,
    caller: Caller,
    Id(hash): Id<String>,
    Json(change): Json<LutChange>,
) -> Result<Json<Lut>, Error> {
    let (lut, name) = (lut_hash(&hash)?, change.name.trim().to_owned());
    let command = Command::Proxy(ProxyCommand::RenameLut { lut, name });
    api.catalog.propose(caller, command).await?;
    let renamed = api.catalog.read(|catalog| known(catalog, lut));
    Ok(Json(renamed.ok_or_else(|| Error::lut_not_found(&hash))?))
}

/// Delete a LUT that no preset uses
#[utoipa::path(delete, path = "/api/v1/luts/{hash}", tag = "presets",
    params(("hash" = String, Path)),
    responses((status = 204), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn remove_lut(
    State(api): State<Api>,
    caller: Caller,
    Id(hash): Id<String>,
) -> Result<StatusCode, Error> {
    let lut = lut_hash(&hash)?;
    api.catalog
        .propose(caller, Command::Proxy(ProxyCommand::DeleteLut { lut }))
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

fn lut_hash(text: &str) -> Result<BlobHash, Error> {
    text.parse().map_err(|_| {
        let detail = "A LUT is identified by its hash: the 64 hexadecimal digits that POST /api/v1/luts returns.";
        Error::bad_request("bad_preset", detail)
    })
}

fn known(catalog: &Catalog, hash: BlobHash) -> Option<Lut> {
    Some(Lut {
        blake3: hash.to_string(),
        name: catalog.lut_name(hash)?.to_owned(),
        size: catalog.lut(hash)?.size,
        warnings: Vec::new(),
    })
}

fn shown(catalog: &Catalog, preset: &preset::Preset) -> Preset {
    let logo = preset.logo_image().and_then(|hash| catalog.logo(hash));
    Preset {
        name: preset.name.clone(),
        version: preset.version,
        built_in: !catalog.is_preset_saved(&preset.name),
        codec: preset.codec,
        lines: preset.lines,
        lut: preset.lut.map(|lut| lut.to_string()),
        burn_in: preset.burn_in,
        colour_transform: preset.colour_transform,
        synced_audio: preset.synced_audio,
        overlays: preset.overlays.as_deref().cloned().unwrap_or_default(),
        logo_png: logo.map(|png| BASE64.encode(png)),
    }
}
