"""Finds the `.cdl` or `.cc` file next to a video or an image sequence, as the CLI does."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from .frames import EXTENSIONS
from .sequence import Shot, is_wav

SEPARATORS = "._- "


def of_video(path: Path) -> Path | None:
    if is_wav(path) or path.suffix.lower() in EXTENSIONS:
        return None
    return _find([path.parent], [path.stem])


def of_shot(shot: Shot) -> Path | None:
    """The file can be in the shot's folder, or in the folder above."""
    folder = shot.path.parent.absolute()
    name = shot.pattern.prefix.rstrip(SEPARATORS) or folder.name
    names = [name]
    # Frames in other formats often have their shot's grade baked in, so they need their full name.
    if shot.path.suffix.lower() in (".exr", ".dpx"):
        names += [name[:end] for end in reversed(range(1, len(name))) if name[end] in SEPARATORS]
    return _find([folder, folder.parent], names)


def _find(folders: Sequence[Path], names: Sequence[str]) -> Path | None:
    paths = (folder / f"{name}.{suffix}" for name in names for suffix in ("cdl", "cc") for folder in folders)
    return next((path for path in paths if path.is_file()), None)
