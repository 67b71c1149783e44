//! Compares the format of each kind of output with its source's, and words the warnings.
//!
//! A loss is *chosen* if it follows from what the user asked for by name, such as the bit depth of
//! a preset. Every other loss is a warning, with the choice that avoids it.

use api_types::editing::format::{FormatLoss, OutputFormat};
use catalog::Catalog;
use catalog::library::video::Video;
use protocol::media::format::{self, Format, Property};
use protocol::media::probe::Probe;
use protocol::preset::{EditCodec, Preset};
use protocol::subclip::{Method, Mode};

const USE_ORIGINAL_QUALITY: &str = "To avoid that, choose original quality (`--mode original`).";
const ASK_MANAGER: &str = "Only a project manager can avoid that, by choosing original quality.";
const USE_WHOLE_ORIGINAL: &str = "To avoid that, download the whole original.";
const USE_PULL: &str = "To get the original's frames, pull them without a preset.";

/// The file of a subclip that is made by `method`. `mode` is `None` at original quality.
pub(crate) fn of_subclip(
    catalog: &Catalog,
    video: &Video,
    mode: Option<Mode>,
    method: Method,
) -> Option<OutputFormat> {
    let remedy = match catalog.project(video.project) {
        Some(project) if !project.editors_download_originals => ASK_MANAGER,
        _ => USE_ORIGINAL_QUALITY,
    };
    let (chosen, advice): (&[Property], _) = match mode {
        None => (&[Property::Codec], USE_PULL),
        Some(Mode::Instant) => (&[], remedy),
        Some(Mode::Smart | Mode::Encode) => (&[Property::Codec], remedy),
    };
    let probe = probe_of(video)?;
    let output = worker::jobs::file::format::of(probe, method);

    let mut report = report(video, &output, chosen, advice)?;
    if method == Method::Smart {
        report.description = format!("{output} (re-encoded up to the first keyframe, then copied)");
    }

    // Nearly every file has a creation time, so that alone is no reason to warn.
    let recording = &probe.found.recording;
    let camera = [
        &recording.camera,
        &recording.lens,
        &recording.log,
        &recording.place,
    ];
    if mode.is_none() && matches!(method, Method::Encode(_)) && camera.iter().any(|it| it.is_some())
    {
        lose_metadata(&mut report, &["the camera's metadata".to_owned()], advice);
    }
    Some(report)
}

/// A proxy or a review file.
pub(crate) fn of_preset(video: &Video, preset: &Preset) -> Option<OutputFormat> {
    use Property::{BitDepth, Chroma, Codec, Colour};

    let probe = probe_of(video)?;
    let has_lut = preset.lut.is_some() || preset.colour_transform;
    let mut chosen = match preset.codec {
        EditCodec::H264 => Property::ALL.to_vec(),
        // The codec has 12 bits, so its name doesn't tell the user that only 10 are kept.
        EditCodec::Prores4444 => vec![Codec],
        _ => vec![Codec, BitDepth, Chroma],
    };
    if has_lut || !preset.codec.is_master() {
        chosen.push(Colour);
    }

    let output = worker::jobs::file::format::of(probe, Method::Encode(preset.codec));
    let advice = if Format::of(probe).has_alpha && !output.has_alpha {
        "The `prores-4444` preset keeps alpha."
    } else {
        USE_PULL
    };
    report(video, &output, &chosen, advice)
}

/// A subclip or a pulled file with a preset. Users take these for the original's frames, so the
/// format also names the changes that the preset makes to the image.
pub(crate) fn of_range(video: &Video, preset: &Preset) -> Option<OutputFormat> {
    let track = &probe_of(video)?.video;
    let size = preset.size(track).ok().filter(|size| *size != track.coded);
    let has_lut = preset.lut.is_some() || preset.colour_transform;
    let has_burn_ins = preset.burn_in.name || preset.burn_in.timecode;
    let changes = [
        size.map(|size| format!("scaled to {}x{}", size.width, size.height)),
        has_lut.then(|| "LUT applied".to_owned()),
        has_burn_ins.then(|| "with burn-ins".to_owned()),
    ];

    let mut report = of_preset(video, preset)?;
    for change in changes.into_iter().flatten() {
        report.name = format!("{}, {change}", report.name);
        report.description = format!("{}, {change}", report.description);
    }
    Some(report)
}

/// A pulled file with copied frames, whose job has listed `lost_metadata`.
pub(crate) fn of_pulled_movie(video: &Video, lost_metadata: &[String]) -> Option<OutputFormat> {
    let output = worker::jobs::file::format::of(probe_of(video)?, Method::Copy);
    let mut report = report(video, &output, &[], USE_WHOLE_ORIGINAL)?;
    lose_metadata(&mut report, lost_metadata, USE_WHOLE_ORIGINAL);
    Some(report)
}

/// Adds `lost_metadata` to the losses and the warning of `report`.
fn lose_metadata(report: &mut OutputFormat, lost_metadata: &[String], advice: &str) {
    let losses = lost_metadata.iter().map(|lost| FormatLoss {
        property: "metadata".to_owned(),
        original: lost.clone(),
        output: "none".to_owned(),
        is_chosen: false,
    });
    report.losses.extend(losses);
    if let Some(lost) = listed(lost_metadata) {
        report.warning = Some(match &report.warning {
            Some(warning) => format!("{warning} It also loses {lost}."),
            None => format!("The file loses {lost}. {advice}"),
        });
    }
}

/// The original itself, or the original frames of an image sequence.
pub(crate) fn of_original(video: &Video) -> Option<OutputFormat> {
    report(video, &Format::of(probe_of(video)?), &[], "")
}

/// The file of a string-out, beside the one of its videos that loses the most.
pub(super) fn of_stringout<'a>(videos: impl Iterator<Item = &'a Video>) -> Option<OutputFormat> {
    let chosen = [Property::Codec, Property::Audio, Property::Timecode];
    let advice = "It is a file for viewing; for finishing, export the string-out and pull it.";
    let output = worker::jobs::file::format::of_stringout();

    let reports = videos.filter_map(|video| report(video, &output, &chosen, advice));
    let unchosen = |report: &OutputFormat| report.losses.iter().filter(|it| !it.is_chosen).count();
    reports.max_by_key(unchosen)
}

/// An audio-only file has no video format to compare.
fn probe_of(video: &Video) -> Option<&Probe> {
    video.probe.as_deref().filter(|probe| !probe.is_audio())
}

fn report(
    video: &Video,
    output: &Format,
    chosen: &[Property],
    advice: &str,
) -> Option<OutputFormat> {
    let source = Format::of(probe_of(video)?);
    let losses = format::compare(&source, output);
    let unchosen = losses.iter().filter(|it| !chosen.contains(&it.property));
    let unchosen: Vec<String> = unchosen.map(ToString::to_string).collect();

    // The probe of such a video describes its camera proxy, and nothing is known about the original.
    let is_from_proxy = video.shown_from.is_some();
    let description = if is_from_proxy {
        format!("{output} (made from the camera proxy, not from the original)")
    } else {
        output.beside(&source)
    };
    let warning = match listed(&unchosen) {
        _ if is_from_proxy && chosen.len() <= 1 => Some(
            "The file is made from the camera proxy, because the original can't be decoded. A pull gives you the whole original.".to_owned(),
        ),
        Some(lost) => Some(format!("The file loses {lost}. {advice}")),
        None => None,
    };

    let losses = losses.into_iter().map(|loss| FormatLoss {
        property: loss.property.as_str().to_owned(),
        is_chosen: chosen.contains(&loss.property),
        original: loss.original,
        output: loss.output,
    });
    Some(OutputFormat {
        name: output.to_string(),
        description,
        is_copy: !output.is_encoded && !is_from_proxy,
        losses: losses.collect(),
        warning,
    })
}

/// Joins items as in `a, b and c`; `None` if there are none.
fn listed(items: &[String]) -> Option<String> {
    Some(match items.split_last()? {
        (last, []) => last.clone(),
        (last, others) => format!("{} and {last}", others.join(", ")),
    })
}

#[cfg(test)]
mod tests {
    use node_publish::fixture;

    use super::*;

    #[test]
    fn an_encoded_subclip_of_original_quality_warns_that_it_loses_the_cameras_metadata() {
        let warning = |camera: Option<&str>, method| {
            let mut probe = fixture::probe();
            probe.found.recording.camera = camera.map(str::to_owned);
            let video = Video {
                probe: Some(Box::new(probe)),
                ..Video::default()
            };
            of_subclip(&Catalog::default(), &video, None, method)?.warning
        };
        let encoded = Method::Encode(EditCodec::ProresHq);

        assert_eq!(
            warning(Some("Sony FX3"), encoded),
            Some(format!("The file loses the camera's metadata. {USE_PULL}"))
        );
        assert_eq!(warning(Some("Sony FX3"), Method::Copy), None);
        assert_eq!(warning(None, encoded), None);
    }
}
