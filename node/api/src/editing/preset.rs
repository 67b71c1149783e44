//! Serves `/api/v1/presets` and `/api/v1/luts`: edit proxy presets and their LUTs.

use axum::extract::State;
use axum::http::StatusCode;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::editing::proxy::ProxyCommand;
use media::interchange::cube;
use node_base::runtime::blocking;
use protocol::cluster::format_level::Since;
use protocol::http::editing::proxy::{Lut, Preset, PresetChange, Presets};
use protocol::http::problem::Problem;
use protocol::id::BlobHash;
use protocol::preset;
use serde::Deserialize;

use crate::error::Error;
use crate::server::extract::{Id, Json, Query};
use crate::state::Api;

/// Maximum size of an uploaded LUT. A `.cube` file with 129 points per axis, the most that Resolve
/// reads, is about 60 MB.
pub(crate) const CUBE_MAX_BYTES: usize = 80 << 20;

/// List edit proxy presets by name
#[utoipa::path(get, path = "/api/v1/presets", tag = "presets",
    responses((status = 200, body = Presets)))]
pub(crate) async fn list(State(api): State<Api>) -> axum::Json<Presets> {
    axum::Json(all(&api))
}

pub(crate) fn all(api: &Api) -> Presets {
    let all = api.catalog.read(catalog::Catalog::presets);
    let items: Vec<Preset> = all.iter().map(shown).collect();
    let total = items.len() as u64;
    Presets { items, total }
}

/// Save a preset
///
/// Every change increments its version.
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
) -> Result<axum::Json<Preset>, Error> {
    let lut = match &change.lut {
        Some(text) => Some(look(text)?),
        None => None,
    };
    let preset = preset::Preset {
        name: name.clone(),
        version: 0,
        codec: change.codec,
        lines: change.lines.unwrap_or(preset::LINES_DEFAULT),
        lut,
        burn_in: change.burn_in,
        look: Since(change.look),
        synced_sound: Since(change.synced_sound),
    };
    preset.check().map_err(|error| {
        Error::bad_request(
            "bad_preset",
            format!("This preset cannot be saved: {error}."),
        )
    })?;
    api.catalog
        .propose(caller, Command::Proxy(ProxyCommand::SavePreset { preset }))
        .await?;
    let saved = api.catalog.read(|catalog| catalog.preset(&name));
    let saved = saved.ok_or_else(|| Error::preset_not_found(&name))?;
    Ok(axum::Json(shown(&saved)))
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
    /// Name to use if the file has no title.
    #[serde(default)]
    name: Option<String>,
}

/// List the LUTs that presets can apply
#[utoipa::path(get, path = "/api/v1/luts", tag = "presets",
    responses((status = 200, body = Vec<Lut>)))]
pub(crate) async fn luts(State(api): State<Api>) -> axum::Json<Vec<Lut>> {
    let luts = api.catalog.read(|catalog| {
        let lut = |(hash, lut): (&BlobHash, &std::sync::Arc<preset::Lut>)| known(*hash, lut);
        catalog.luts().map(lut).collect()
    });
    axum::Json(luts)
}

/// Upload a LUT
///
/// The body is a `.cube` file in the Adobe, Iridas or Resolve format, containing a 3D LUT, a 1D
/// LUT, or both.
#[utoipa::path(post, path = "/api/v1/luts", tag = "presets", params(LutUploadQuery),
    request_body(content = String, content_type = "application/octet-stream"),
    responses((status = 201, body = Lut), (status = 422, body = Problem)))]
pub(crate) async fn add_lut(
    State(api): State<Api>,
    caller: Caller,
    Query(named): Query<LutUploadQuery>,
    body: axum::body::Bytes,
) -> Result<(StatusCode, axum::Json<Lut>), Error> {
    let name = named.name.unwrap_or_else(|| "look".to_owned());
    let size_max = super::lut::size_max(&api.catalog);
    let lut = blocking(move || cube::parse(&body, &name, size_max)).await;
    let lut = lut.map_err(|error| {
        let why = error.to_string();
        let why = catalog::wording::reword(&why);
        let detail = format!("This .cube file cannot be used: {why}.");
        Error::bad_request("bad_lut", detail)
    })?;
    let answer = known(lut.hash(), &lut);
    super::lut::save(&api.catalog, caller, lut).await?;
    Ok((StatusCode::CREATED, axum::Json(answer)))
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
    let lut = look(&hash)?;
    api.catalog
        .propose(caller, Command::Proxy(ProxyCommand::DeleteLut { lut }))
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

fn look(text: &str) -> Result<BlobHash, Error> {
    text.parse().map_err(|_| {
        let detail = "A LUT is identified by its hash: the 64 hexadecimal digits that POST /api/v1/luts returns.";
        Error::bad_request("bad_preset", detail)
    })
}

fn known(hash: BlobHash, lut: &preset::Lut) -> Lut {
    Lut {
        blake3: hash.to_string(),
        name: lut.name.clone(),
        size: lut.size,
    }
}

fn shown(preset: &preset::Preset) -> Preset {
    let built_in = preset::Preset::built_in();
    Preset {
        name: preset.name.clone(),
        version: preset.version,
        built_in: built_in.iter().any(|known| known.name == preset.name),
        codec: preset.codec,
        lines: preset.lines,
        lut: preset.lut.map(|lut| lut.to_string()),
        burn_in: preset.burn_in,
        look: *preset.look,
        synced_sound: *preset.synced_sound,
    }
}
