"""Saves a response as a file, completely or not at all."""

from __future__ import annotations

import errno
import os
import uuid
from pathlib import Path
from typing import BinaryIO, Callable
from urllib.parse import unquote

import requests

from .errors import Error, NetworkError
from .transport import Request, Transport, is_temporary, log, network_error

BLOCK_BYTES = 1 << 20


def save(
    http: Transport, request: Request, path: Path, overwrite: bool, can_retry: Callable[[Error], bool] = is_temporary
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
            http.retry(lambda: _receive(http, request, file, path), can_retry)
            file.flush()
            os.fsync(file.fileno())
        if overwrite:
            os.replace(partial, path)
        else:
            _publish(partial, path)
    except OSError as error:
        if error.filename == str(partial):
            error.filename = str(path)
        raise
    finally:
        partial.unlink(missing_ok=True)
    return path


def log_warnings(response: requests.Response, name: object) -> None:
    if remarks := response.headers.get("Reelmesh-Remarks"):
        log.warning("%s: %s", name, unquote(remarks))
    if count := response.headers.get("Reelmesh-Missing-Files"):
        log.warning("%s: the archive lacks %s of its files; see MISSING FILES.txt in it.", name, count)


def _receive(http: Transport, request: Request, file: BinaryIO, path: Path) -> None:
    file.seek(0)
    file.truncate()
    with http.send(request, stream=True) as response:
        try:
            for block in response.iter_content(BLOCK_BYTES):
                file.write(block)
        except requests.RequestException as error:
            raise network_error(response.url, error) from error
        # urllib3 1.x doesn't check the length itself.
        if response.raw.length_remaining:
            raise NetworkError("connection_lost", f"The download of {path} ended early.")
        log_warnings(response, path)


def _publish(partial: Path, path: Path) -> None:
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
