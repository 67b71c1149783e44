//! Puts the units of an offline render into the outbox, so that they are published like any other.

use std::io;

use catalog::upload::offline::{File, PendingProxy};
use node_base::runtime::blocking;
use node_storage::renditions;
use protocol::id::{GenerationId, VideoId};
use protocol::job::Unit;

use crate::outbox::{self, Durability, Outbox};

/// The epoch of adopted units. It is below that of every attempt, so they never replace a result.
const EPOCH: u32 = 0;

/// The renderer's part of a sync. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Adoption {
    pub outbox: Outbox,
    pub renditions: renditions::Store,
}

impl Adoption {
    /// Durably hard-links the finished units of `file` into the outbox. It can be repeated.
    ///
    /// # Errors
    /// The disk fails, or a unit is missing from the local renditions.
    pub async fn fill_outbox(&self, file: &File) -> io::Result<()> {
        let Some(render) = &file.render else {
            return Ok(());
        };
        let units = render.finished.keys().copied().collect();
        self.link(file.video, render.generation, units).await
    }

    /// Like [`Self::fill_outbox`], for a finished proxy.
    ///
    /// # Errors
    /// The same.
    pub async fn fill_outbox_with_proxy(&self, proxy: &PendingProxy) -> io::Result<()> {
        self.link(proxy.video, proxy.generation, vec![Unit::Proxy])
            .await
    }

    async fn link(
        &self,
        video: VideoId,
        generation: GenerationId,
        units: Vec<Unit>,
    ) -> io::Result<()> {
        let (outbox, folder) = (
            self.outbox.clone(),
            self.renditions.folder(video, generation),
        );
        blocking(move || {
            units.into_iter().try_for_each(|unit| {
                let scratch = outbox.begin_adoption(generation, unit)?;
                let delivered = folder.link_unit(unit, &scratch).and_then(|()| {
                    outbox.deliver(&scratch, generation, unit, EPOCH, Durability::Full)
                });
                outbox::remove(&scratch)?;
                delivered.map(drop)
            })
        })
        .await
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::MetadataExt as _;

    use media::verify;
    use protocol::id::BlobHash;
    use protocol::media::manifest::Manifest;
    use testkit::samples;

    use super::*;
    use crate::offline::queue::tests::file;

    #[tokio::test]
    async fn finished_units_are_linked_into_the_outbox_and_stay_playable() {
        let data = tempfile::tempdir().unwrap();
        let adoption = Adoption {
            outbox: Outbox::open(data.path()).unwrap(),
            renditions: renditions::Store::open(
                data.path(),
                node_storage::folders::Guard::default(),
            )
            .unwrap(),
        };
        let blake3 = BlobHash::of(b"image");
        let name = format!("poster-{}.jpg", blake3.short());
        let manifest = Manifest {
            stills: vec![samples::still(
                320,
                180,
                samples::object(name.clone(), 5, blake3),
            )],
            ..Manifest::default()
        };
        let result = data.path().join("result");
        fs::create_dir(&result).unwrap();
        fs::write(result.join(&name), "image").unwrap();
        let text = serde_json::to_vec(&manifest).unwrap();
        fs::write(result.join(Manifest::FILE_NAME), text).unwrap();

        let mut file = file(1);
        let render = file.render.as_mut().unwrap();
        let generation = render.generation;
        render
            .finished
            .insert(Unit::Stills, outbox::totals(&manifest));
        assert!(adoption.fill_outbox(&file).await.is_err(), "not stored");
        let folder = adoption.renditions.folder(file.video, generation);
        folder.add_unit(Unit::Stills, &result).unwrap();
        for _ in 0..2 {
            adoption.fill_outbox(&file).await.unwrap();
        }
        let unit = adoption.outbox.unit(generation, Unit::Stills);
        assert_eq!(verify::read_manifest(&unit).unwrap(), manifest);
        assert_eq!(fs::metadata(unit.join(&name)).unwrap().nlink(), 3);
        outbox::remove(&unit).unwrap();
        assert_eq!(folder.manifest(Unit::Stills).unwrap(), manifest);
    }
}
