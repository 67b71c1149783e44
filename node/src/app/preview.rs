//! Exposes uploads in progress to the early rendering service.

use std::path::PathBuf;
use std::sync::Arc;

use node_ingest::upload;
use node_ingest::upload::active_upload::ActiveUpload;
use node_ingest::upload::session::Stage;
use node_render::preview::uploading::{Find, State, Upload};
use protocol::id::{UploadId, VideoId};

#[derive(Debug)]
struct UploadInProgress {
    uploads: upload::Handle,
    upload: Arc<ActiveUpload>,
}

/// Finds the uploads of this node that the catalogue knows, apart from packs of frames.
pub(super) fn find(uploads: &upload::Handle) -> Find {
    let uploads = uploads.clone();
    Arc::new(move |id| {
        let upload = uploads
            .find(id)
            .ok()
            .filter(|upload| !upload.is_private() && upload.meta().sequence.is_none())?;
        let uploads = uploads.clone();
        Some(Arc::new(UploadInProgress { uploads, upload }))
    })
}

impl Upload for UploadInProgress {
    fn id(&self) -> UploadId {
        self.upload.upload()
    }

    fn video(&self) -> VideoId {
        self.upload.video()
    }

    fn filename(&self) -> String {
        self.upload.meta().filename
    }

    fn size_bytes(&self) -> u64 {
        self.upload.layout().size_bytes()
    }

    fn path(&self) -> PathBuf {
        self.upload.folder().data_path()
    }

    fn chunks(&self) -> Vec<u32> {
        let session = self.upload.session();
        session.chunks().map(|(index, _)| index).collect()
    }

    fn has(&self, chunk: u32) -> bool {
        self.upload.session().has(chunk)
    }

    fn state(&self) -> State {
        match self.upload.meta().stage {
            Stage::Finished(_) => State::Complete,
            Stage::Receiving | Stage::Adopting(_) if self.uploads.find(self.id()).is_ok() => {
                State::Open
            }
            Stage::Receiving | Stage::Adopting(_) => State::Aborted,
        }
    }
}
