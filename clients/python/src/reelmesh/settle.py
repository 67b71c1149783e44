"""Holds back frames whose size was set in advance, and that are still being written.

Such a frame looks like one with black rows, so only time can tell them apart.
"""

from __future__ import annotations

import math
import time
from collections.abc import Iterable

from .errors import UploadError
from .transport import log
from .tus import File

SETTLE_NS = 60 * 10**9
# DPX and TIFF, which have no end marker.
SIGNATURES = (b"SDPX", b"XPDS", b"II*\0", b"II+\0", b"MM\0*", b"MM\0+")
# More than the padding that scanners append.
TAIL_BYTES = 64 << 10


def unfinished_frames(frames: Iterable[File]) -> set[File]:
    """Waits once for all doubtful frames, and returns those that have changed."""
    # Over SMB, a write may change neither a file's size nor its time.
    hashes = {frame: _hash(frame) for frame in frames if _is_doubtful(frame)}
    if hashes:
        seconds = math.ceil(max(map(_time_left_ns, hashes)) / 10**9)
        log.warning("Waiting %d s, because %s may be only partly written.", seconds, next(iter(hashes)).path)
        time.sleep(seconds)
    return {frame for frame, before in hashes.items() if before is None or _hash(frame) != before}


def _is_doubtful(frame: File) -> bool:
    if not _time_left_ns(frame):
        return False

    length = min(TAIL_BYTES, frame.size // 4)
    try:
        return frame.read(0, 4) in SIGNATURES and not any(frame.read(frame.size - length, length))
    except UploadError:
        return True
    except OSError:
        # Sending the frame reports the error.
        return False


def _time_left_ns(frame: File) -> int:
    # The clock of a file server can be ahead.
    age_ns = max(0, time.time_ns() - frame.modified_ns)
    return max(0, SETTLE_NS - age_ns)


def _hash(frame: File) -> str | None:
    """`None` if it has changed or disappeared since it was listed."""
    try:
        return frame.hash()
    except (OSError, UploadError):
        return None
