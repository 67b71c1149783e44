//! Pure: finds the formats and processing steps of a job, which decide the elements that it needs.

use protocol::job::Unit;
use protocol::media::elements::{self, Feature, Needs};
use protocol::preset::{EditCodec, Preset};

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
        Unit::Piece(_) | Unit::Stills => needs.add_video(probe),
        Unit::Audio(_) | Unit::Speech(_) => needs.add_audio(probe),
        Unit::Subtitles => {
            needs.containers.insert(probe.container.clone());
        }
        Unit::Clip | Unit::Proxy => {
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
    if let Some(proxy) = catalog.proxy_of_generation(generation) {
        needs.features.extend(features(&proxy.preset));
    }

    needs
}

fn features(preset: &Preset) -> impl Iterator<Item = Feature> {
    let has_text = preset.burn_in.name || preset.overlays.is_some();
    let encoder = (preset.codec == EditCodec::DnxhrLb).then_some(Feature::Dnxhr);
    encoder.into_iter().chain(has_text.then_some(Feature::Text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_presets_with_burn_ins_or_dnxhr_need_more_elements() {
        for preset in Preset::built_in()
            .into_iter()
            .chain(Preset::built_in_review())
        {
            let expected = match preset.name.as_str() {
                "dnxhr-lb" => vec![Feature::Dnxhr],
                "review" => vec![Feature::Text],
                _ => Vec::new(),
            };
            assert_eq!(features(&preset).collect::<Vec<_>>(), expected);
        }
    }
}
