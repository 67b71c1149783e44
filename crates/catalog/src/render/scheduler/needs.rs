//! Pure: finds the formats and processing steps of a job, which decide the elements that it needs.

use protocol::job::Unit;
use protocol::media::elements::{self, Feature, Needs};
use protocol::preset::Preset;

use crate::Catalog;
use crate::render::job::{Job, Kind};

pub(super) fn of(catalog: &Catalog, job: &Job) -> Needs {
    let lacked = job.failure.as_ref().and_then(elements::missing_in);
    let mut needs = Needs {
        element: lacked.map(str::to_owned),
        ..Needs::default()
    };
    let Some(video) = catalog.video(job.video) else {
        return needs;
    };

    let Kind::Unit { generation, unit } = job.kind else {
        // Only camera raw is recognised by name. Other formats are unknown until a probe has run.
        let filename = &catalog.footage(video).filename;
        if catalog.decodes_raw(filename)
            && let Some((_, extension)) = filename.rsplit_once('.')
        {
            needs.containers.insert(extension.to_ascii_lowercase());
        }
        return needs;
    };
    let probe = video.probe.as_deref();
    let Some(probe) = probe.filter(|_| catalog.reads_original(job)) else {
        return needs;
    };

    match unit {
        Unit::Piece(_) | Unit::FilePiece(_) | Unit::Stills => needs.add_video(probe),
        Unit::Audio(_) | Unit::FileAudio | Unit::Speech(_) => needs.add_audio(probe),
        Unit::Subtitles => {
            needs.containers.insert(probe.container.clone());
        }
        Unit::Subclip | Unit::Proxy if job.join.is_some() => needs.add_audio(probe),
        Unit::Subclip | Unit::Proxy => {
            needs.add_video(probe);
            needs.add_audio(probe);
        }
    }
    for recording in catalog
        .extra_inputs_of(job)
        .filter_map(|file| file.probe.as_deref())
    {
        needs.add_audio(recording);
    }
    let encodes_video = job.join.is_none() && unit != Unit::FileAudio;
    if encodes_video
        && let Some(spec) = catalog.spec_of(generation)
        && let Some(preset) = spec.preset()
    {
        needs.features.extend(features(preset));
    }

    needs
}

fn features(preset: &Preset) -> impl Iterator<Item = Feature> {
    let has_text = preset.burn_in.name || preset.overlays.is_some();
    let encoder = (preset.codec.family() == "dnxhd").then_some(Feature::Dnxhr);
    encoder.into_iter().chain(has_text.then_some(Feature::Text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_presets_with_burn_ins_or_libav_encoders_need_more_elements() {
        for preset in Preset::built_in()
            .into_iter()
            .chain(Preset::built_in_review())
            .chain(Preset::built_in_master())
        {
            let expected = match preset.name.as_str() {
                name if name.starts_with("dnxhr") => vec![Feature::Dnxhr],
                "review" => vec![Feature::Text],
                _ => Vec::new(),
            };
            assert_eq!(features(&preset).collect::<Vec<_>>(), expected);
        }
    }
}
