"""Finds the files of an image sequence, and sends frames in packs."""

from __future__ import annotations

import os
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .errors import UploadError
from .frames import Pattern, format_ranges, parse_frames, ranges_of
from .listing import Listing, folder_name
from .transport import Transport, log
from .tus import File, Progress, Source, Upload

# A pack's frames appear when it is complete.
PACK_BYTES = 256 << 20
# More ranges than this are sent as one, to stay within the size limit of a request.
RANGES_SENT = 256
# The most files that a plan takes, including the WAV files beside the frames.
PLANNED_FILES = 200_000


@dataclass(frozen=True)
class Shot:
    """The files of a sequence on this machine, in ascending order."""

    path: Path
    pattern: Pattern
    frames: dict[int, File]
    # All those in its folder.
    wav_files: list[Path]
    # The selected frames that have no file, or an empty one.
    absent: list[int]

    @classmethod
    def find(cls, path: Path, selection: str | Iterable[int] | None) -> Shot:
        pattern = Pattern.parse(path.name)
        if pattern is None:
            raise ValueError(f"{path.name!r} is not a pattern of images, such as sh010.####.exr or sh010.%04d.dpx.")
        names = os.listdir(path.parent)
        paths = {number: path.with_name(name) for name in names if (number := pattern.number_of(name)) is not None}
        numbers = sorted(paths) if selection is None else parse_frames(selection)
        files = {number: File.of(paths[number]) for number in numbers if number in paths and paths[number].is_file()}
        # Renderers reserve a frame with an empty file.
        frames = {number: file for number, file in files.items() if file.size}
        if not frames:
            raise UploadError("no_frames", f"No frames match {path}{'' if selection is None else ' and `frames`'}.")

        wav_files = [other for other in map(path.with_name, names) if is_wav(other) and other.is_file()]
        return cls(path, pattern, frames, wav_files, [number for number in numbers if number not in frames])

    def check(self, expect: str | Iterable[int] | None, unfinished: set[File], *, partial: bool) -> None:
        """Reports the frames that weren't sent. Those that aren't expected, as on twos, don't count."""
        missing = set(self.absent)
        if expect is not None:
            missing &= set(parse_frames(expect))
        missing |= {number for number, file in self.frames.items() if file in unfinished}
        if not missing:
            return

        detail = f"{self.path} has missing or unfinished frames: {format_ranges(ranges_of(sorted(missing)))}."
        if not partial:
            raise UploadError("frames_missing", f"{detail} The others are uploaded. To accept that, pass partial=True.")
        log.warning("%s", detail)

    def listings(self) -> list[Listing]:
        """One listing, or several if a plan can't take all the frames."""
        frames, audio = list(self.frames.values()), [File.of(path) for path in self.wav_files]
        step = max(1, PLANNED_FILES - len(audio))
        parts = [frames[start : start + step] for start in range(0, len(frames), step)]
        return [Listing.of_files(self.path.parent, [*part, *audio]) for part in parts]


def is_wav(path: Path) -> bool:
    return path.suffix.lower() == ".wav"


def frame_source(folder: Path, numbers: Sequence[int]) -> dict[str, Any]:
    """Lets the cluster refuse frames that would replace those from another folder."""
    ranges = ranges_of(numbers)
    if len(ranges) > RANGES_SENT:
        ranges = [{"first": numbers[0], "last": numbers[-1]}]
    return {"folder": folder_name(folder), "frames": ranges}


def send_frames(http: Transport, video_id: str, frames: Iterable[File], progress: Progress | None) -> None:
    packs = [Source.pack(files) for files in _batches(frames)]
    done, total = 0, sum(pack.size for pack in packs)

    def report(sent: int, _size: int) -> None:
        if progress:
            progress(done + sent, total)

    for pack in packs:
        # Uncompressed frames of different shots can have the same names and sizes.
        filename = f"frames-{pack.fingerprint(video_id)}.tar"
        Upload(http, pack, {"filename": filename, "sequence": video_id}).run(report)
        done += pack.size


def expected_frames(expected: str | Iterable[int]) -> dict[str, Any]:
    """The fields of `POST /sequences`."""
    ranges = ranges_of(parse_frames(expected))
    if len(ranges) == 1:
        return {"expected": ranges[0]}
    return {"expected_frames": expected if isinstance(expected, str) else format_ranges(ranges)}


def _batches(files: Iterable[File]) -> list[list[File]]:
    batches: list[list[File]] = []
    size = 0
    for file in files:
        size += file.size
        if not batches or size > PACK_BYTES:
            batches.append([])
            size = file.size
        batches[-1].append(file)
    return batches
