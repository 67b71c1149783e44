//! Decides whether the image sequences in a folder become videos or files of its card.

use std::path::Path;

use node_base::runtime::blocking;
use protocol::http::cluster::ClusterLevel;
use protocol::http::cluster::site::Connection;

use super::find::Shot;
use super::{Sequences, warn_of_fallback};
use crate::progress::Bars;
use crate::upload::folder::{self, Folder};
use crate::{Error, Kind, prompt, table};

/// Number of sequences that the question names.
const NAMED: usize = 10;

impl Sequences<'_> {
    /// Lists a folder, and opens its sequences if the user wants them as videos.
    pub(in crate::upload) async fn open_folder(
        &mut self,
        path: &Path,
        bars: &Bars,
    ) -> Result<Folder, Error> {
        let is_explicit = self.args.sequence.is_explicit();
        if self.args.sequence.no_sequences {
            return gather(path, false).await;
        }
        // Existing scripts rely on a folder becoming one card with all its files.
        if !is_explicit && (self.shared.json || !prompt::is_interactive()) {
            let mut folder = gather(path, false).await?;
            folder.suggest_sequences();
            return Ok(folder);
        }
        let folder = gather(path, true).await?;
        let Some(first) = folder.shots.first() else {
            return Ok(folder);
        };
        let is_needed = if is_explicit {
            true
        } else if let Some(reason) = Box::pin(self.why_unavailable()).await {
            warn_of_fallback(bars, first, reason);
            false
        } else {
            let question = question(&folder.shots);
            let answer = blocking(move || prompt::offer(&question)).await;
            answer.ok_or_else(|| Error::new(Kind::Interrupted, "the upload was cancelled"))?
        };
        if is_needed && self.open_found(&folder.shots, bars).await? {
            return Ok(folder);
        }
        gather(path, false).await
    }

    /// Why the cluster can't take sequences. If the node doesn't say, opening one will show it.
    async fn why_unavailable(&self) -> Option<&'static str> {
        let connection = self.client.fetch::<Connection>("/connection", &[]).await;
        if connection.is_ok_and(|it| !it.connected) {
            return Some("Image sequences can't be uploaded while this site is disconnected.");
        }
        let cluster = self
            .client
            .fetch::<ClusterLevel>("/cluster/level", &[])
            .await;
        let is_too_low = cluster.is_ok_and(|it| !it.level.has_image_sequences());
        is_too_low.then_some("Image sequences require format level 3.")
    }
}

async fn gather(path: &Path, finds_sequences: bool) -> Result<Folder, Error> {
    let path = path.to_owned();
    blocking(move || folder::gather(&path, finds_sequences)).await
}

fn question(shots: &[Shot]) -> String {
    let count = table::count(shots.len() as u64, "image sequence");
    let mut lines = vec![format!("Found {count}:")];
    for shot in shots.iter().take(NAMED) {
        let path = table::printable(&shot.path().to_string_lossy());
        let frames = table::count(shot.numbers.len() as u64, "frame");
        lines.push(format!("  {path} ({frames})"));
    }
    if shots.len() > NAMED {
        lines.push(format!("  and {} more", shots.len() - NAMED));
    }
    lines.push(
        "Upload each sequence as a video, instead of storing its frames as card files?".into(),
    );
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use protocol::sequence::name::Arrival;

    use super::super::find;
    use super::*;

    #[test]
    fn the_question_names_the_first_ten_sequences() {
        let files = ('a'..='l').map(|shot| PathBuf::from(format!("{shot}.1001.exr")));
        let text = question(&find::among(&files.collect::<Vec<_>>(), Arrival::Finished));
        let start = "Found 12 image sequences:\n  a.####.exr (1 frame)\n";
        assert!(text.starts_with(start), "{text}");
        assert!(
            text.contains("j.####.exr (1 frame)\n  and 2 more\n"),
            "{text}"
        );
    }
}
