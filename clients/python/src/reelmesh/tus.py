"""Uploads files and packs of frames with tus.

This doesn't use tuspy, whose requests have no time limit and can't use a session or a custom CA.
"""

from __future__ import annotations

import base64
import os
import tarfile
from collections.abc import Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Callable

import requests
from blake3 import blake3

from .errors import ApiError, Error, NotFoundError, UploadError
from .transport import Request, Transport, is_temporary

Progress = Callable[[int, int], object]

# A chunk counts only once its checksum is verified, so an interruption loses at most this much.
CHUNK_BYTES = 8 << 20
CHECKSUM_MISMATCH = 460
RESUMABLE_CODES = ("offset_conflict", "superseded", "incomplete", "busy")


@dataclass(frozen=True)
class File:
    """A local file, which must not change while it is uploaded."""

    path: Path
    size: int
    modified_ns: int

    @classmethod
    def of(cls, path: Path) -> File:
        status = path.stat()
        return cls(Path(os.path.abspath(path)), status.st_size, status.st_mtime_ns)

    def __len__(self) -> int:
        return self.size

    def read(self, offset: int, length: int) -> bytes:
        with self.path.open("rb") as file:
            file.seek(offset)
            data = file.read(length)
        self.check_unchanged()
        return data

    def check_unchanged(self) -> None:
        status = os.stat(self.path)
        if (status.st_size, status.st_mtime_ns) != (self.size, self.modified_ns):
            raise UploadError("file_changed", f"{self.path} changed during the upload. Upload it when it is complete.")

    def hash(self) -> str:
        return Source([self]).hash()


class Source:
    """The data of an upload: files, and the bytes between them."""

    def __init__(self, parts: Sequence[File | bytes]) -> None:
        self.parts = parts
        self.size = sum(map(len, parts))

    @classmethod
    def pack(cls, files: Sequence[File]) -> Source:
        """Presents files as a tar file, without copying them."""
        parts: list[File | bytes] = []
        for file in files:
            member = tarfile.TarInfo(file.path.name)
            member.size, member.mtime = file.size, max(0, file.modified_ns // 10**9)
            parts += [member.tobuf(tarfile.PAX_FORMAT, "utf-8"), file, bytes(-file.size % tarfile.BLOCKSIZE)]
        return cls([*parts, bytes(2 * tarfile.BLOCKSIZE)])

    def read(self, offset: int, length: int) -> bytes:
        pieces = []
        for part in self.parts:
            start, end = max(offset, 0), min(offset + length, len(part))
            if start < end:
                pieces.append(part[start:end] if isinstance(part, bytes) else part.read(start, end - start))
            offset -= len(part)
        return b"".join(pieces)

    def hash(self) -> str:
        hasher = blake3()
        for offset in range(0, self.size, CHUNK_BYTES):
            hasher.update(self.read(offset, CHUNK_BYTES))
        return hasher.hexdigest()

    def chunk(self, offset: int) -> tuple[bytes, bytes]:
        """The chunk at `offset`, and its checksum."""
        data = self.read(offset, CHUNK_BYTES)
        return data, blake3(data).digest()

    def fingerprint(self, target: object) -> str:
        """Differs if any file's path, size or time does, or the place that it is uploaded to."""
        files = [(str(part.path), part.size, part.modified_ns) for part in self.parts if isinstance(part, File)]
        return blake3(ascii((target, files)).encode()).hexdigest(16)


class Upload:
    """One upload. The cluster stores its fingerprint, so any process on any machine can resume it."""

    def __init__(self, http: Transport, source: Source, metadata: Mapping[str, str]) -> None:
        self._http = http
        self._source = source
        self._filename = metadata["filename"]
        pairs = {**metadata, "fingerprint": source.fingerprint(sorted(metadata.items()))}
        self._metadata = ",".join(f"{name} {_base64(value.encode())}" for name, value in pairs.items())
        self._route: str | None = None
        # Unknown after a failed request.
        self._offset: int | None = None
        self._video_id: str | None = None
        # Set for a resumed upload, because a faulty copy of the file has the same fingerprint.
        self._hash: str | None = None
        # The next chunk, by its offset, is read and hashed while the current one is sent.
        self._reader = ThreadPoolExecutor(1)
        self._ahead: dict[int, Future[tuple[bytes, bytes]]] = {}

    def run(self, progress: Progress | None) -> str:
        """Sends the data that the cluster lacks, and returns the video's ID."""
        with self._reader:
            while self._video_id is None:
                try:
                    self._http.retry(self._advance, _can_resume)
                except ApiError as error:
                    if self._hash is None or error.status not in (404, 410):
                        raise
                    # The node has discarded the earlier data, which came from another file.
                    self._route = self._hash = None
                if progress:
                    progress(self._offset or 0, self._source.size)
        return self._video_id

    def _advance(self) -> None:
        offset, self._offset = self._offset, None
        if self._route is None:
            self._open()
            return
        if offset is None:
            offset = self._accept(self._send("HEAD", self._route))
        if self._video_id is None:
            self._offset = None
            self._accept(self._patch(self._route, offset))

    def _open(self) -> None:
        for upload in self._http.items("/uploads", filename=self._filename, size_bytes=self._source.size):
            route = f"/uploads/{upload['id']}"
            try:
                response = self._send("HEAD", route)
            except NotFoundError:
                continue
            if response.headers.get("Upload-Metadata") == self._metadata:
                self._hash = self._source.hash()
                self._route = route
                self._accept(response)
                return
        headers = {"Upload-Length": str(self._source.size), "Upload-Metadata": self._metadata}
        location = self._send("POST", "/uploads", headers).headers["Location"]
        # Only the ID is used, so the token and the data can't be sent to another host.
        self._route, self._offset = f"/uploads/{location.rsplit('/', 1)[-1]}", 0

    def _patch(self, route: str, offset: int) -> requests.Response:
        try:
            ahead = self._ahead.pop(offset, None)
            chunk, checksum = ahead.result() if ahead else self._source.chunk(offset)
        except UploadError:
            # It can never be resumed, and would use quota until it expires.
            self._send("DELETE", route)
            raise

        end = offset + len(chunk)
        self._ahead = {end: self._reader.submit(self._source.chunk, end)} if end < self._source.size else {}
        headers = {
            "Content-Type": "application/offset+octet-stream",
            "Upload-Offset": str(offset),
            "Upload-Checksum": f"blake3 {_base64(checksum)}",
        }
        if self._hash:
            headers["Reelmesh-Blake3"] = self._hash
        response = self._send("PATCH", route, headers, chunk)
        if not chunk and "Reelmesh-Video-Id" not in response.headers:
            raise UploadError("no_video_id", "The response lacks Reelmesh-Video-Id. Check that the proxy passes it on.")
        return response

    def _accept(self, response: requests.Response) -> int:
        self._offset = int(response.headers["Upload-Offset"])
        self._video_id = response.headers.get("Reelmesh-Video-Id")
        return self._offset

    def _send(
        self, method: str, route: str, headers: Mapping[str, str] | None = None, data: bytes | None = None
    ) -> requests.Response:
        return self._http.send(Request(method, route, data=data, headers={"Tus-Resumable": "1.0.0", **(headers or {})}))


def _can_resume(error: Error) -> bool:
    # The response to HEAD has no body, and therefore no code.
    is_busy = error.code in ("http_409", "http_423")
    return is_temporary(error) or is_busy or error.status == CHECKSUM_MISMATCH or error.code in RESUMABLE_CODES


def _base64(data: bytes) -> str:
    return base64.b64encode(data).decode()
