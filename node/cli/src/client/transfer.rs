//! Downloads one file, verifies it, and resumes it if a node fails.

use std::io::{self, ErrorKind};
use std::time::Duration;

use api_types::CHECKSUM_HEADER;
use api_types::editing::file::{OUTDATED_HEADER, outdated_sentence};
use api_types::library::download::Download;
use reqwest::header::{CONTENT_LENGTH, ETAG, HeaderMap, HeaderValue};
use reqwest::{Response, StatusCode};
use serde_json::json;
use tokio::time::timeout;

use super::endpoint::Request;
use super::{Client, DOWNLOAD_MAX, filename_in};
use crate::output::Part;
use crate::progress::{Progress, print_notice};
use crate::{Error, Kind, table};

/// A file of a list that receives nothing for this long continues on the next node.
const STALLED_AFTER: Duration = Duration::from_mins(2);
/// Attempts without progress after which a download fails.
const ATTEMPTS: u32 = 5;

/// Why an item was not downloaded.
#[derive(Debug)]
pub(crate) enum Failure {
    /// The reason concerns only this item.
    Item(Error),
    /// The command can't continue.
    Fatal(Error),
}

impl Failure {
    pub(crate) fn item(reason: impl Into<String>) -> Self {
        Self::Item(Error::new(Kind::Failed, reason))
    }

    /// The outer error is fatal, and the inner one concerns only the item.
    pub(crate) fn split<T>(result: Result<T, Self>) -> Result<Result<T, Error>, Error> {
        match result {
            Ok(value) => Ok(Ok(value)),
            Err(Self::Item(error)) => Ok(Err(error)),
            Err(Self::Fatal(error)) => Err(error),
        }
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        match error.kind() {
            Kind::NotFound | Kind::Refused => Self::Item(error),
            _ => Self::Fatal(error),
        }
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            ErrorKind::StorageFull | ErrorKind::QuotaExceeded | ErrorKind::ReadOnlyFilesystem => {
                Self::Fatal(cannot_write(&error))
            }
            _ => Self::Item(cannot_write(&error)),
        }
    }
}

pub(crate) fn cannot_write(error: &io::Error) -> Error {
    Error::new(Kind::Failed, format!("cannot write the download: {error}"))
}

pub(crate) fn warn_outdated(name: &str) {
    print_notice(&table::printable(&format!(
        "Warning: {name} is outdated. `reelmesh proxies create --wait` updates it, or waits for a render that has started."
    )));
}

impl Client {
    /// Downloads `path` into `part`, closes that, and returns the response headers. It is verified
    /// if the node sends a checksum.
    pub async fn download(&self, path: &str, part: &mut Part) -> Result<HeaderMap, Error> {
        self.download_file(path, part, None).await
    }

    /// Like [`Self::download`], with a progress bar.
    pub(crate) async fn download_file(
        &self,
        path: &str,
        part: &mut Part,
        progress: Option<&Progress>,
    ) -> Result<HeaderMap, Error> {
        let result = Box::pin(self.download_as(Request::get(path, &[]), part, progress)).await;
        let videos = path.strip_prefix("/videos/");
        match (result, videos.and_then(|it| it.strip_suffix("/original"))) {
            // A node closes the connection at the first damaged chunk that it can't replace.
            (Err(error), Some(id)) if error.kind() == Kind::Unreachable => {
                if !Box::pin(self.answers()).await {
                    return Err(error);
                }
                let message = "the download stopped although the node is online, so the stored original is probably damaged";
                let hint = format!(
                    "run `reelmesh originals verify {id}` to check and repair it; if it is archived, a manager must add --include-archives"
                );
                let error = Error::new(Kind::Unreachable, message).hint(hint);
                Err(error.coded("original_damaged".to_owned()))
            }
            (result, _) => result,
        }
    }

    /// Like [`Self::download_file`], but posts a form.
    pub(crate) async fn download_form(
        &self,
        path: &str,
        form: &str,
        part: &mut Part,
        progress: &Progress,
    ) -> Result<HeaderMap, Error> {
        Box::pin(self.download_as(Request::form(path, form), part, Some(progress))).await
    }

    /// Completes `part` with a file of a list. With `has_events`, `--json` reports its progress.
    pub(crate) async fn download_listed(
        &self,
        file: &Download,
        part: &mut Part,
        progress: &Progress,
        has_events: bool,
    ) -> Result<(), Failure> {
        let path = match file.url.strip_prefix("/api/v1") {
            Some(path) if path.starts_with('/') => path,
            _ if file.size_bytes == 0 => "",
            _ => return Err(Failure::item("the node sent an address outside its API")),
        };
        let tag = file.blake3.as_ref().map(|hash| format!("\"{hash}\""));
        let mut transfer = Transfer {
            client: self,
            request: as_download(Request::get(path, &[])),
            size_bytes: Some(file.size_bytes),
            blake3: file.blake3.as_deref(),
            tag: tag.and_then(|tag| tag.try_into().ok()),
            is_listed: true,
            progress: Some(progress),
            has_events,
        };

        // Without a hash, the bytes of an earlier run can't be verified.
        if file.blake3.is_none() {
            part.restart()?;
        }
        match transfer.complete(part, None).await {
            Err(Failure::Item(error)) if error.kind() == Kind::Unreachable => Err(Failure::item(
                "the transfer keeps failing, so the original may be damaged",
            )),
            result => result,
        }
    }

    /// The size of the download `path`. Only the header of the response is read.
    pub(crate) async fn size_of(&self, path: &str) -> Result<u64, Error> {
        let response = Box::pin(self.open(&as_download(Request::get(path, &[])))).await?;
        Ok(size_in(response.headers()).unwrap_or(0))
    }

    async fn download_as(
        &self,
        request: Request<'_>,
        part: &mut Part,
        progress: Option<&Progress>,
    ) -> Result<HeaderMap, Error> {
        let request = as_download(request);
        let response = self.open(&request).await?;
        let headers = response.headers().clone();
        let mut transfer = Transfer {
            client: self,
            request,
            size_bytes: size_in(&headers),
            blake3: headers.get(CHECKSUM_HEADER).and_then(|it| it.to_str().ok()),
            tag: headers.get(ETAG).cloned(),
            is_listed: false,
            progress,
            has_events: false,
        };

        if let (Some(blake3), Some(_)) = (transfer.blake3, &transfer.tag) {
            part.resume(blake3).await?;
        }
        let response = (part.size_bytes() == 0).then_some(response);
        Failure::split(transfer.complete(part, response).await)??;
        part.close().map_err(|error| cannot_write(&error))?;

        let name = filename_in(&headers);
        if let Some(inputs) = headers.get(OUTDATED_HEADER).and_then(|it| it.to_str().ok()) {
            let sentence = outdated_sentence(&inputs.split(", ").collect::<Vec<_>>());
            let name = name.as_deref().unwrap_or("the download");
            print_notice(&table::printable(&format!("Warning: {name}: {sentence}")));
        }
        part.set_source_name(name);
        Ok(headers)
    }
}

struct Transfer<'a> {
    client: &'a Client,
    request: Request<'a>,
    size_bytes: Option<u64>,
    blake3: Option<&'a str>,
    /// The entity tag, with which a node sends only the rest of the same file.
    tag: Option<HeaderValue>,
    is_listed: bool,
    progress: Option<&'a Progress>,
    has_events: bool,
}

impl Transfer<'_> {
    /// `response` is that of the first request, if it has been sent.
    async fn complete(
        &mut self,
        part: &mut Part,
        mut response: Option<Response>,
    ) -> Result<(), Failure> {
        let (mut attempts, mut best_bytes) = (0, part.size_bytes());
        let mut has_earlier_bytes = best_bytes > 0;
        loop {
            let Some(interruption) = self.receive(part, response.take()).await? else {
                let digest = part.digest();
                if self.size_bytes.is_none_or(|size| size == digest.size_bytes)
                    && self.blake3.is_none_or(|hash| hash == digest.blake3)
                {
                    return Ok(());
                }
                if part.temporary().is_some() {
                    part.restart()?;
                }

                // A crash may have damaged the bytes that were already on the disk.
                if !std::mem::take(&mut has_earlier_bytes) {
                    let error = Error::new(Kind::Failed, "the download does not match its hash");
                    return Err(Failure::Item(error.hint("run the command again")));
                }
                best_bytes = 0;
                continue;
            };

            attempts += 1;
            if attempts == ATTEMPTS || (self.tag.is_none() && !self.is_listed) {
                return Err(Failure::Item(interruption));
            }
            if part.size_bytes() > best_bytes {
                (attempts, best_bytes) = (0, part.size_bytes());
                self.client.next_node();
            } else {
                self.client.fail_over().await.map_err(Failure::Fatal)?;
            }
        }
    }

    /// Receives the rest of the file from one response. Returns the reason if it is interrupted.
    async fn receive(
        &mut self,
        part: &mut Part,
        response: Option<Response>,
    ) -> Result<Option<Error>, Failure> {
        let is_whole = self
            .size_bytes
            .is_some_and(|size| part.size_bytes() >= size);
        let mut response = match response {
            Some(response) => response,
            None if is_whole => return Ok(None),
            None => match self.reopen(part).await? {
                Ok(response) => response,
                Err(interruption) => return Ok(Some(interruption)),
            },
        };
        let mut received_bytes = part.size_bytes();
        if let Some(progress) = self.progress {
            progress.resumed(received_bytes);
        }

        let mut interruption = None;
        let next = async || {
            if self.size_bytes.is_some_and(|size| received_bytes > size) {
                return None;
            }
            let chunk = match timeout(self.patience(), response.chunk()).await {
                Ok(chunk) => chunk.map_err(|error| self.client.node().unreachable(&error).into()),
                Err(_) => Err(stalled()),
            };
            let chunk = chunk.map_err(|error| interruption = Some(error)).ok()??;
            received_bytes += chunk.len() as u64;
            self.advance(chunk.len() as u64);
            Some(chunk)
        };
        part.append(next).await?;
        Ok(interruption)
    }

    /// Requests the bytes after those in `part`. The inner error is an interruption.
    async fn reopen(&mut self, part: &mut Part) -> Result<Result<Response, Error>, Failure> {
        let offset = part.size_bytes();
        let tag = self.tag.clone().filter(|_| offset > 0);
        self.request.rest = tag.map(|tag| (offset, tag));

        let opened = timeout(self.patience(), Box::pin(self.client.open(&self.request))).await;
        let response = match opened.unwrap_or_else(|_| Err(stalled())) {
            Ok(response) => response,
            // The node can send only the whole file.
            Err(error) if error.code() == "original_unread" && part.temporary().is_some() => {
                part.restart()?;
                return Ok(Err(error));
            }
            // An error without a code comes from the network or a proxy.
            Err(error) if error.code().is_empty() => return Ok(Err(error)),
            Err(error) => return Err(Failure::Item(error)),
        };

        // This is a whole file, and possibly another one, so it must not follow the earlier bytes.
        if offset > 0 && response.status() != StatusCode::PARTIAL_CONTENT {
            if part.temporary().is_none() || (self.blake3.is_none() && !self.is_listed) {
                let message = "the download broke off, and no node can send the rest of the file";
                return Err(Failure::Item(Error::new(Kind::Unreachable, message)));
            }
            part.restart()?;
        }
        Ok(Ok(response))
    }

    /// A single file has no others to hold up, so it can wait for a slow archive.
    const fn patience(&self) -> Duration {
        if self.is_listed {
            STALLED_AFTER
        } else {
            DOWNLOAD_MAX
        }
    }

    fn advance(&self, length: u64) {
        let Some(progress) = self.progress else {
            return;
        };
        let bytes = progress.advance(length);
        if self.has_events {
            let fields = || json!({ "bytes": bytes, "size_bytes": self.size_bytes });
            progress.frequent("progress", fields);
        }
    }
}

const fn as_download(mut request: Request<'_>) -> Request<'_> {
    request.timeout = Some(DOWNLOAD_MAX);
    request.is_download = true;
    request
}

fn size_in(headers: &HeaderMap) -> Option<u64> {
    headers.get(CONTENT_LENGTH)?.to_str().ok()?.parse().ok()
}

fn stalled() -> Error {
    Error::new(Kind::Unreachable, "the node stopped sending the file")
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead as _, BufReader, Write as _};
    use std::net::TcpListener;

    use super::*;
    use crate::Shared;

    /// Serves one response per connection, and returns the `Range` headers that it received.
    fn serve(listener: &TcpListener, responses: &[String]) -> Vec<String> {
        let mut ranges = Vec::new();
        for response in responses {
            let (mut stream, _) = listener.accept().unwrap();
            let lines = BufReader::new(&stream).lines().map(Result::unwrap);
            let headers = lines.take_while(|line| !line.is_empty());
            ranges.extend(headers.filter(|line| line.starts_with("range:")));
            let response = response.replacen("\r\n", "\r\nconnection: close\r\n", 1);
            stream.write_all(response.as_bytes()).unwrap();
        }
        ranges
    }

    /// Downloads `abcdef` into a folder in which a killed command has left `left` of the file
    /// `earlier`. Returns the `Range` headers.
    async fn resume(earlier: &str, left: &str, bodies: &[(&str, &str)]) -> Vec<String> {
        drop(rustls::crypto::ring::default_provider().install_default());
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let shared = Shared {
            json: false,
            to: None,
            usual: format!("http://{}", listener.local_addr().unwrap()),
            api_token: None,
        };
        let client = Client::new(&shared).unwrap().without_token();

        let hash = blake3::hash(b"abcdef");
        let response = |(status, body): &(&str, &str)| {
            let length = if *status == "200 OK" { 6 } else { body.len() };
            format!(
                "HTTP/1.1 {status}\r\netag: \"{hash}\"\r\n{CHECKSUM_HEADER}: {hash}\r\ncontent-length: {length}\r\n\r\n{body}"
            )
        };
        let responses: Vec<String> = bodies.iter().map(response).collect();
        let node = std::thread::spawn(move || serve(&listener, &responses));

        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("a.mov");
        let mut killed = Part::named(&path, false).unwrap();
        let earlier = blake3::hash(earlier.as_bytes()).to_hex();
        killed.resume(&earlier).await.unwrap();
        let temporary = killed.temporary().unwrap().to_owned();
        drop(killed);
        std::fs::write(temporary, left).unwrap();

        let mut part = Part::named(&path, false).unwrap();
        client.download("/file", &mut part).await.unwrap();
        part.commit().unwrap();
        assert_eq!(std::fs::read(&path).unwrap(), b"abcdef");
        node.join().unwrap()
    }

    const WHOLE: (&str, &str) = ("200 OK", "abcdef");
    const PARTIAL: &str = "206 Partial Content";

    #[tokio::test]
    async fn a_download_continues_after_the_command_was_killed() {
        let ranges = resume("abcdef", "ab", &[WHOLE, (PARTIAL, "cdef")]).await;
        assert_eq!(ranges, ["range: bytes=2-"]);
    }

    #[tokio::test]
    async fn the_start_of_another_file_is_not_continued() {
        assert!(resume("uvwxyz", "uv", &[WHOLE]).await.is_empty());
    }

    #[tokio::test]
    async fn an_interrupted_download_resumes_and_a_damaged_start_is_discarded() {
        let bodies = [
            WHOLE,
            (PARTIAL, "cdef"),
            ("200 OK", "abc"),
            (PARTIAL, "def"),
        ];
        let ranges = resume("abcdef", "xx", &bodies).await;
        assert_eq!(ranges, ["range: bytes=2-", "range: bytes=3-"]);
    }
}
