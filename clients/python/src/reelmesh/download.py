"""Saves a response as a file, completely or not at all."""

from __future__ import annotations

import errno
import hashlib
import os
import sys
import uuid
from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO, Callable
from urllib.parse import unquote

import requests
from blake3 import blake3

from .errors import Error, IncompleteError, NetworkError
from .transport import Request, Transport, is_temporary, log, network_error

BLOCK_BYTES = 1 << 20


class Digest:
    """The size and the hashes of a file. BLAKE3 verifies a download, and MD5 is for checksum files."""

    def __init__(self) -> None:
        self.clear()

    @classmethod
    def of(cls, path: Path) -> Digest:
        digest = cls()
        with path.open("rb") as file:
            while block := file.read(BLOCK_BYTES):
                digest.update(block)
        return digest

    @property
    def blake3(self) -> str:
        return self._blake3.hexdigest()

    @property
    def md5(self) -> str:
        return self._md5.hexdigest()

    def clear(self) -> None:
        self.size_bytes = 0
        self._blake3 = blake3()
        self._md5 = hashlib.md5(usedforsecurity=False)

    def update(self, block: bytes) -> None:
        self.size_bytes += len(block)
        self._blake3.update(block)
        self._md5.update(block)


def save(
    http: Transport,
    request: Request,
    path: Path,
    overwrite: bool,
    can_retry: Callable[[Error], bool] = is_temporary,
    *,
    accepts_less: bool = False,
) -> Path:
    if path.is_dir():
        raise IsADirectoryError(errno.EISDIR, "This is a folder; add a file name", str(path))
    if not path.parent.is_dir():
        raise FileNotFoundError(errno.ENOENT, "The folder doesn't exist; create it first", str(path.parent))
    if not overwrite:
        _check_unused(path)
    partial = path.with_name(f".reelmesh-{uuid.uuid4().hex}.part")
    try:
        with partial.open("xb") as file:
            http.retry(lambda: _receive(http, request, file, path, accepts_less), can_retry)
            file.flush()
            os.fsync(file.fileno())
        if overwrite:
            os.replace(partial, path)
        else:
            publish(partial, path)
    except OSError as error:
        if error.filename == str(partial):
            error.filename = str(path)
        raise
    finally:
        partial.unlink(missing_ok=True)
    return path


def resume(http: Transport, route: str, partial: Path, name: str, size_bytes: int, expected: str | None) -> Digest:
    """Downloads the rest of the file `partial`, verifies it against the BLAKE3 hash `expected`, and syncs it."""
    with partial.open("ab") as file:
        digest = Digest.of(partial)
        # The part that an earlier run left may be the damaged one.
        for _ in range(2 if digest.size_bytes else 1):
            if digest.size_bytes < size_bytes:
                http.retry(lambda: _receive_rest(http, route, file, digest, name))
            if digest.size_bytes == size_bytes and expected in (None, digest.blake3):
                file.flush()
                os.fsync(file.fileno())
                return digest
            file.truncate(0)
            digest.clear()

    partial.unlink()
    raise Error("download_damaged", f"The download of {name} has the wrong size or checksum. Try again.")


def replace(path: Path, content: bytes) -> None:
    """Writes a file atomically and durably."""
    partial = path.with_name(f".reelmesh-{uuid.uuid4().hex}.part")
    try:
        with partial.open("xb") as file:
            file.write(content)
            file.flush()
            os.fsync(file.fileno())
        os.replace(partial, path)
    finally:
        partial.unlink(missing_ok=True)
    sync_folder(path.parent)


def sync_folder(path: Path) -> None:
    if sys.platform != "win32":
        descriptor = os.open(path, os.O_RDONLY)
        try:
            os.fsync(descriptor)
        except OSError as error:
            # Some network file systems can't sync a folder.
            if error.errno not in (errno.EINVAL, errno.ENOTSUP):
                raise
        finally:
            os.close(descriptor)


def log_warnings(response: requests.Response, name: object) -> None:
    if remarks := response.headers.get("Reelmesh-Remarks"):
        log.warning("%s: %s", name, unquote(remarks))
    if inputs := response.headers.get("Reelmesh-Outdated"):
        log.warning("%s is outdated. Render it again to update it. Changed inputs: %s.", name, inputs)
    if count := response.headers.get("Reelmesh-Missing-Files"):
        log.warning("%s lacks %s of the requested files.", name, count)


def _receive(http: Transport, request: Request, file: BinaryIO, path: Path, accepts_less: bool) -> None:
    file.seek(0)
    file.truncate()
    with http.send(request, stream=True) as response:
        if (count := response.headers.get("Reelmesh-Missing-Files")) and not accepts_less:
            reasons = unquote(response.headers.get("Reelmesh-Remarks", "MISSING FILES.txt in it would list them."))
            detail = f"{path} would lack {count} of the requested files. {reasons} Pass partial=True to save it anyway."
            raise IncompleteError("download_incomplete", detail)
        hasher = blake3()
        for block in _blocks(response, path):
            file.write(block)
            hasher.update(block)

        if response.headers.get("Reelmesh-Blake3") not in (None, hasher.hexdigest()):
            raise Error("download_damaged", f"The download of {path} has the wrong checksum. Try again.")
        log_warnings(response, path)


def _receive_rest(http: Transport, route: str, file: BinaryIO, digest: Digest, name: str) -> None:
    headers = {"Range": f"bytes={digest.size_bytes}-"} if digest.size_bytes else {}
    with http.send(Request("GET", route, headers=headers), stream=True) as response:
        # A reverse proxy can ignore the range.
        if response.status_code != 206:
            file.truncate(0)
            digest.clear()
        for block in _blocks(response, name):
            file.write(block)
            digest.update(block)


def _blocks(response: requests.Response, name: object) -> Iterator[bytes]:
    try:
        yield from response.iter_content(BLOCK_BYTES)
    except requests.RequestException as error:
        raise network_error(response.url, error) from error
    # urllib3 1.x doesn't check the length itself.
    if response.raw.length_remaining:
        raise NetworkError("connection_lost", f"The download of {name} ended early.")


def publish(partial: Path, path: Path) -> None:
    """Unlike a rename, a hard link fails if another process has created the file meanwhile."""
    try:
        os.link(partial, path)
    except OSError:
        # Some network and removable file systems have no hard links.
        _check_unused(path)
        os.rename(partial, path)


def _check_unused(path: Path) -> None:
    if os.path.lexists(path):
        raise FileExistsError(errno.EEXIST, "The file exists; pass overwrite=True to replace it", str(path))
