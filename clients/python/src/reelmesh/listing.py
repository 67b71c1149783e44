"""Lists local files, so that a node can plan their upload."""

from __future__ import annotations

import os
import stat
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from .transport import log
from .tus import File

# Users can't read these folders of a volume, which is not an error.
PROTECTED_FOLDERS = ("$recycle.bin", "lost+found", "system volume information")


@dataclass
class Listing:
    """Files by their path below `root`. `name` is `None` for files that were named one by one."""

    root: Path
    name: str | None
    files: dict[str, File] = field(default_factory=dict)
    # The reason for each entry that may hold data, but can't be listed.
    skipped: dict[str, str] = field(default_factory=dict)
    empty_folders: list[str] = field(default_factory=list)

    @classmethod
    def of_files(cls, folder: Path, files: Iterable[File]) -> Listing:
        return cls(folder, None, {file.path.name: file for file in files})

    @classmethod
    def of_folder(cls, folder: Path) -> Listing:
        root = Path(os.path.realpath(folder))
        listing = cls(root, root.name or "card")

        pending = sorted(os.listdir(root), reverse=True)
        while pending:
            path = pending.pop()
            try:
                pending += sorted(listing._add(path), reverse=True)
            except UnicodeError:
                listing.skipped[ascii(path)] = "its name is not valid Unicode"
            except OSError as error:
                if path.lower() not in PROTECTED_FOLDERS:
                    listing.skipped[path] = str(error.strerror)
        return listing

    def to_json(self) -> dict[str, Any]:
        return {
            "name": self.name,
            "source_folder": folder_name(self.root),
            "files": [
                {"path": path, "size_bytes": file.size, "modified_ms": file.modified_ns // 10**6}
                for path, file in self.files.items()
            ],
            "skipped": list(self.skipped),
            "empty_folders": self.empty_folders,
        }

    def _add(self, path: str) -> list[str]:
        """Lists an entry, and returns the paths of its children."""
        # Fails for a name that JSON can't hold.
        path.encode()
        local = self.root / path
        mode = local.lstat().st_mode

        # A hidden folder, such as `.snapshot`, can be huge. As one entry, it is skipped and counted all the same.
        if stat.S_ISREG(mode) or (stat.S_ISDIR(mode) and local.name.startswith(".")):
            self.files[path] = File.of(local)
        elif not stat.S_ISDIR(mode):
            log.warning("%s was skipped: it is a symbolic link or a special file.", local)
        elif names := os.listdir(local):
            return [f"{path}/{name}" for name in names]
        else:
            self.empty_folders.append(path)
        return []


def folder_name(folder: Path) -> str:
    """The absolute path that identifies a source folder, spelled as the CLI does."""
    text = os.path.realpath(folder)
    if os.name != "nt":
        return text
    text = text.removeprefix("\\\\?\\").replace("\\", "/")
    return f"UNC{text[1:]}" if text.startswith("//") else text
