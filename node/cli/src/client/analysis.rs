//! Waits until a video is analysed, because nothing can be rendered from it before that.

use std::time::Duration;

use api_types::library::video::{Video, VideoStatus};

use super::Client;
use crate::Error;
use crate::progress::Bars;

/// Time between two polls.
const POLL: Duration = Duration::from_millis(200);

impl Client {
    /// Returns `video` once its analysis has succeeded or failed.
    pub(crate) async fn analysed(&self, bars: &Bars, mut video: Video) -> Result<Video, Error> {
        let path = format!("/videos/{}", video.id);
        while video.status == VideoStatus::Probing {
            bars.waiting(&video.filename, 0_u16, &video.waiting_because);
            tokio::time::sleep(POLL).await;
            video = self.fetch_with_retry(&path, &[]).await?;
        }
        Ok(video)
    }
}
