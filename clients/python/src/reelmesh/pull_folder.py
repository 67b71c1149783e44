"""The folder of a pull, with a journal of the files that the client has saved in it."""

from __future__ import annotations

import contextlib
import errno
import itertools
import json
import os
import sys
import time
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from blake3 import blake3

from . import mhl
from .download import Digest, publish, replace, resume, sync_folder
from .errors import Error
from .models import PullFile
from .transport import PARALLEL, Transport

if sys.platform != "win32":
    import fcntl

# Finished files share a sync of the journal. After a crash, the unrecorded ones are verified again.
RECORD_SECONDS = 1
# Holds the journal and the incomplete downloads.
STATE = ".reelmesh-pull/python"
# Each pull replaces the list, which a checksum history would report as damage.
IGNORED = [".DS_Store", "ascmhl", "ascmhl/", ".reelmesh-*", "pull list*.csv"]
CONTENT_FIELDS = ("video_id", "kind", "fingerprint")
EXISTING_FIELDS = ("path", "in_frame", "out_frame", *CONTENT_FIELDS)


class PullFolder:
    """Each line of the journal has a pulled file or the hash of a pull list. A file's last line counts."""

    def __init__(self, root: Path) -> None:
        self._root = root.resolve()
        self._journal = self._root / STATE / "journal"
        self._entries: dict[str, dict[str, Any]] = {}
        self._list_hashes: set[str] = set()
        if self._journal.exists():
            for line in self._journal.read_bytes().splitlines():
                # A crash can leave an incomplete line.
                with contextlib.suppress(ValueError):
                    self._apply(json.loads(line))

    @classmethod
    @contextlib.contextmanager
    def open(cls, root: Path) -> Iterator[PullFolder]:
        """Creates the folder, and locks it against other pulls."""
        _create_folder(root / STATE)
        with (root / STATE / "journal").open("ab") as journal:
            _lock(journal.fileno(), root)
            sync_folder(root / STATE)
            yield cls(root)

    def complete_files(self) -> list[dict[str, Any]]:
        """The files of earlier pulls that are unchanged."""
        entries = self._entries.values()
        return [it["file"] for it in entries if it["saved"] and all(map(self._is_unchanged, it["saved"]))]

    def is_taken(self, file: PullFile) -> bool:
        """Whether its path has anything other than the result of an interrupted download of it."""
        if not os.path.lexists(self._locate(file.path)):
            return False

        entry = self._entries.get(file.path)
        if entry is None or entry["is_blocked"]:
            return True
        if any(entry["file"][name] != file.data[name] for name in CONTENT_FIELDS):
            return True

        # A folder that has lost some of its files is filled again.
        present = [saved for saved in entry["saved"] if os.path.lexists(self._root / saved["path"])]
        is_whole = bool(present) and len(present) == len(entry["saved"])
        return is_whole or not all(map(self._is_unchanged, present))

    def save(self, http: Transport, files: Sequence[PullFile]) -> dict[str, str]:
        """Downloads several files at a time. Returns the reason for each path with an error that concerns only it."""
        jobs = [(file, it, self._locate(it["path"])) for file in files for it in file.data["downloads"]]
        self._record([_entry(file, []) for file in files])

        failures: dict[str, str] = {}
        finished: list[dict[str, Any]] = []
        conflicts: list[FileExistsError] = []
        recorded_at = time.monotonic()
        pool = ThreadPoolExecutor(PARALLEL)
        try:
            futures = iter([pool.submit(self._download, http, *job) for job in jobs])
            for file in files:
                downloads = list(itertools.islice(futures, len(file.data["downloads"])))
                try:
                    finished.append(_entry(file, [download.result() for download in downloads]))
                except FileExistsError as conflict:
                    # The next pull then chooses another path.
                    finished.append({**_entry(file, []), "is_blocked": True})
                    conflicts.append(conflict)
                except Error as error:
                    if error.status not in (404, 409) and error.code != "download_damaged":
                        raise
                    failures[file.path] = error.detail

                if time.monotonic() - recorded_at > RECORD_SECONDS:
                    self._record(finished)
                    finished, recorded_at = [], time.monotonic()
        finally:
            pool.shutdown(cancel_futures=True)
            self._record(finished)

        if conflicts:
            raise conflicts[0]
        return failures

    def write_lists(self, list_csv: str) -> None:
        """Writes the pull list, and adds the new files to the checksum history."""
        content = list_csv.encode()
        names = (f"pull list {number}.csv" if number > 1 else "pull list.csv" for number in itertools.count(1))
        path = next(self._root / name for name in names if self._can_replace_list(self._root / name))
        if (list_hash := blake3(content).hexdigest()) not in self._list_hashes:
            self._record([{"list": list_hash}])
        replace(path, content)

        saved = [saved for entry in self._entries.values() for saved in entry["saved"]]
        mhl.add(self._root, [mhl.Entry(it["path"], it["size_bytes"], it["md5"]) for it in saved], IGNORED)

    def _download(self, http: Transport, file: PullFile, download: Mapping[str, Any], target: Path) -> dict[str, Any]:
        size_bytes, expected = download["size_bytes"], download["blake3"]
        digest = Digest.of(target) if target.is_file() else None

        if digest is None or expected is None:
            identity = json.dumps([expected or [file.data["fingerprint"], download["url"]], download["path"]])
            partial = self._root / STATE / f"{blake3(identity.encode()).hexdigest()}.part"
            received = resume(http, download["url"], partial, download["path"], size_bytes, expected)
            expected = received.blake3
            if not os.path.lexists(target):
                _create_folder(target.parent)
                publish(partial, target)
                digest = received
            partial.unlink(missing_ok=True)

        if digest is None or digest.blake3 != expected:
            raise FileExistsError(errno.EEXIST, "A different file exists; pull again to use another name", str(target))
        modified_ns = target.stat().st_mtime_ns
        return {"path": download["path"], "size_bytes": size_bytes, "modified_ns": modified_ns, "md5": digest.md5}

    def _locate(self, path: str) -> Path:
        parts = path.split("/")
        is_plain = "\\" not in path and "\0" not in path and all(part not in ("", ".", "..") for part in parts)
        target = self._root.joinpath(*parts)
        if not (is_plain and target.parent.resolve().is_relative_to(self._root)):
            detail = f"Can't save {path!r}, because it is outside {self._root}. Check the folder for symbolic links."
            raise Error("unsafe_path", detail)
        return target

    def _is_unchanged(self, saved: Mapping[str, Any]) -> bool:
        path = self._root / saved["path"]
        if not path.is_file() or path.stat().st_size != saved["size_bytes"]:
            return False
        # Copying the folder can change the times.
        return bool(path.stat().st_mtime_ns == saved["modified_ns"] or Digest.of(path).md5 == saved["md5"])

    def _can_replace_list(self, path: Path) -> bool:
        return not os.path.lexists(path) or (path.is_file() and Digest.of(path).blake3 in self._list_hashes)

    def _record(self, entries: Sequence[dict[str, Any]]) -> None:
        """Syncs the names of the entries' files, and then adds the entries to the journal."""
        if not entries:
            return
        for folder in {(self._root / it["path"]).parent for entry in entries for it in entry.get("saved", [])}:
            sync_folder(folder)

        with self._journal.open("ab") as journal:
            # The line break comes first, so that an incomplete line doesn't spoil the next one.
            journal.writelines(b"\n" + json.dumps(entry).encode() for entry in entries)
            journal.flush()
            os.fsync(journal.fileno())
        for entry in entries:
            self._apply(entry)

    def _apply(self, entry: dict[str, Any]) -> None:
        if "list" in entry:
            self._list_hashes.add(entry["list"])
        else:
            self._entries[entry["file"]["path"]] = entry


def _entry(file: PullFile, saved: list[dict[str, Any]]) -> dict[str, Any]:
    return {"file": {name: file.data[name] for name in EXISTING_FIELDS}, "saved": saved, "is_blocked": False}


def _create_folder(path: Path) -> None:
    if not path.is_dir():
        _create_folder(path.parent)
        path.mkdir(exist_ok=True)
        sync_folder(path.parent)


def _lock(descriptor: int, root: Path) -> None:
    if sys.platform != "win32":
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise Error("folder_in_use", f"Another pull is writing to {root}. Wait until it has finished.") from None
        except OSError:
            # Some network file systems have no locks.
            pass
