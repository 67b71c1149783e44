"""Finds duplicates, changed frames and a shot's audio for clusters below format level 5, which can't do so."""

from __future__ import annotations

import random
import re
import time
from collections.abc import Mapping
from pathlib import Path

from .errors import ApiError
from .listing import folder_name
from .models import Video
from .sequence import Shot, is_wav, send_frames
from .transport import Transport, log
from .tus import File, Progress, Source, Upload

SOURCE_FOLDERS_FORMAT_LEVEL = 4
INTAKE_FORMAT_LEVEL = 5
SEPARATORS = "._- "
FIELD_NAME = re.compile(r"[a-z][a-z0-9_-]{0,39}")
# How long a farm task waits for another one to start and to finish uploading the shot's audio.
AUDIO_START_SECONDS = (3, 7)
AUDIO_FINISH_SECONDS = 30


def is_needed(http: Transport, detect: str | None, into: str | None) -> bool:
    """`into` must not be ignored, so it is left to the node to refuse it."""
    if into or _format_level(http) >= INTAKE_FORMAT_LEVEL:
        return False
    if detect is not None:
        log.warning("`detect` is ignored, because it needs format level %d.", INTAKE_FORMAT_LEVEL)
    return True


def has_source_folders(http: Transport) -> bool:
    return _format_level(http) >= SOURCE_FOLDERS_FORMAT_LEVEL


def upload_file(
    http: Transport,
    path: Path,
    project_id: str | None,
    fields: Mapping[str, str],
    folder: str | None,
    progress: Progress | None,
) -> str:
    for name in fields:
        if not FIELD_NAME.fullmatch(name):
            raise ApiError("bad_field", f"{name!r} is not a field name. Use one such as `shot_name`.", 422)

    file = File.of(path)
    source_folder = (folder or folder_name(path.parent)) if has_source_folders(http) else None
    # Shots can share a WAV file, because its video is matched to each of its folders.
    video_id = project_id and _stored_copy(http, file, project_id, fields, None if is_wav(path) else source_folder)
    if not video_id:
        metadata = {"filename": path.name, **({"project": project_id} if project_id else {})}
        video_id = Upload(http, Source([file]), metadata).run(progress)

    # Shot names repeat, so a file is identified by its folder too.
    if source_folder:
        if http.get(f"/videos/{video_id}").get("waiting_to_sync"):
            log.warning("%s: the site is disconnected, so this file is matched to shots by its name only.", path)
        else:
            http.change("POST", f"/videos/{video_id}/source-folders", {"folder": source_folder})
    return video_id


def send_shot(
    http: Transport, shot: Shot, video: Video, folder: str | None, progress: Progress | None, *, is_later_task: bool
) -> None:
    if audio := audio_of(shot):
        # Any farm task can be the only one. To avoid duplicates, the one that created the sequence goes first.
        if is_later_task:
            _wait_for_audio(http, File.of(audio), video.project_id)
        upload_file(http, audio, video.project_id, {}, folder, None)

    listed = [] if _is_lost(video) else http.items(f"/videos/{video.id}/frames", limit=10_000)
    hashes = {item["number"]: item.get("blake3") for item in listed}
    changed = [file for number, file in shot.frames.items() if number not in hashes or hashes[number] != file.hash()]
    send_frames(http, video.id, changed, progress)


def audio_of(shot: Shot) -> Path | None:
    """The WAV file with the longest name that the shot's name starts with."""
    name = (shot.pattern.prefix.rstrip(SEPARATORS) or shot.path.parent.resolve().name).lower()
    stems = {name, *(name[:end] for end in range(1, len(name)) if name[end] in SEPARATORS)}
    matching = [path for path in shot.wav_files if path.stem.lower() in stems]
    return max(matching, key=lambda path: len(path.name), default=None)


def _format_level(http: Transport) -> int:
    return int(http.get("/cluster/level")["level"])


def _stored_copy(
    http: Transport, file: File, project_id: str, fields: Mapping[str, str], folder: str | None
) -> str | None:
    """The video from an earlier upload. Shots can have identical placeholders, so folder and fields must agree."""
    candidates = {
        video.data.get("blake3"): video.id
        for video in _similar_videos(http, file, project_id)
        if video.status not in ("uploading", "failed")
        and not _is_lost(video)
        and all(video.fields.get(name, value) == value for name, value in fields.items())
        and (folder is None or folder in _source_folders(http, video))
    }
    return candidates.get(file.hash()) if candidates else None


def _similar_videos(http: Transport, file: File, project_id: str) -> list[Video]:
    """The videos with the file's name and size."""
    found = map(Video.parse, http.items("/videos", q=file.path.name, project=project_id, limit=200))
    return [video for video in found if (video.filename, video.data["size_bytes"]) == (file.path.name, file.size)]


def _is_lost(video: Video) -> bool:
    """Lost files are still listed, and have to be sent again."""
    return bool((video.data.get("original") or {}).get("state") == "lost")


def _source_folders(http: Transport, video: Video) -> list[str]:
    return [] if video.data.get("waiting_to_sync") else list(http.get(f"/videos/{video.id}/source-folders"))


def _wait_for_audio(http: Transport, file: File, project_id: str) -> None:
    """Gives another task time to upload the file. The jitter separates tasks that started together."""
    began, start_seconds, file_hash = time.monotonic(), random.uniform(*AUDIO_START_SECONDS), file.hash()
    while True:
        videos = _similar_videos(http, file, project_id)
        limit = AUDIO_FINISH_SECONDS if any(video.status == "uploading" for video in videos) else start_seconds
        if any(video.data.get("blake3") == file_hash for video in videos) or time.monotonic() - began > limit:
            return
        time.sleep(0.25)
