"""Sends the files and shots of a plan."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

from blake3 import blake3

from .errors import ApiError, Error, UploadError
from .listing import Listing
from .plan import Plan, PlannedFile, PlannedShot, compact, post
from .sequence import frame_source, send_frames
from .settle import unfinished_frames
from .transport import PARALLEL, Request, Transport, json_of, log
from .tus import File, Progress, Source, Upload

BATCH_FILES = 128
BATCH_BYTES = 8 << 20
# These concern one file, so the rest of a folder can still be uploaded.
REFUSED_STATUSES = (400, 409, 413, 415, 422)


class Ingest:
    """The upload of one prepared plan. It holds back frames that are still being written."""

    def __init__(self, http: Transport, plan: Plan) -> None:
        self._http = http
        self._plan = plan
        for warning in plan.warnings:
            log.warning("%s", warning)

        frames = [frame.file for shot in plan.shots for frame in shot.frames.values() if frame.action == "send"]
        self.unfinished = unfinished_frames(frames)

    def send_folder(self, listing: Listing, progress: Progress | None) -> FolderResult:
        """Continues after a file that can't be read or is refused."""
        files = [file for file in self._plan.files if file.action != "empty"]
        sizes = {file.path: 0 if file.action == "stored" else file.file.size for file in files}
        sizes |= {shot.data["path"]: sum(map(len, self._unsent(shot, shot.data["video"]))) for shot in self._plan.shots}
        meter = _Meter(progress, sum(sizes.values()))
        result = FolderResult([f"{path}: {why}" for path, why in (listing.skipped | self._plan.skipped).items()])
        result.missing += sorted(f"{frame.path}: it may still be rendering" for frame in self.unfinished)

        batched: dict[str, str] = {}
        with ThreadPoolExecutor(PARALLEL) as pool:
            for stored in pool.map(self._send_batch, _batches([file for file in files if file.action == "batch"])):
                meter.advance(sum(sizes[path] for path in stored))
                batched |= stored

        for file in files:
            with result.attempt(file.path):
                video_id = batched.get(file.path) or self.send_file(file, meter.part(sizes[file.path]))
                result.roles[video_id] = file.role

        sent = []
        for shot in self._plan.shots:
            with result.attempt(shot.data["path"]):
                video_id = open_shot(self._http, self._plan, shot, listing)
                self.send_shot(shot, video_id, meter.part(sizes[shot.data["path"]]))
                result.roles[video_id] = "frame"
                sent.append((shot, video_id))

        # By now, the node has indexed most packs.
        for shot, video_id in sent:
            with result.attempt(shot.data["path"]):
                self._confirm(shot, video_id)

        if self._plan.card and "checksums" in result.roles.values():
            result.missing += self._http.get(f"/cards/{self._plan.card['id']}").get("warnings", [])
        return result

    def send_file(self, planned: PlannedFile, progress: Progress | None) -> str:
        """Returns the ID of its video."""
        if planned.action == "stored" and planned.video_id:
            planned.file.check_unchanged()
            return planned.video_id

        metadata = {
            "filename": planned.file.path.name,
            "project": self._plan.project_id,
            "intake": compact(planned.intake),
        }
        if card := self._plan.card:
            metadata.update(
                card=card["key"], cardName=card["name"], cardFiles=str(card["files"]), cardPath=planned.path
            )
        return Upload(self._http, Source([planned.file]), metadata).run(progress)

    def send_shot(self, shot: PlannedShot, video_id: str, progress: Progress | None) -> None:
        send_frames(self._http, video_id, self._unsent(shot, video_id), progress)

    def _unsent(self, shot: PlannedShot, video_id: str | None) -> list[File]:
        """A frame counts as stored only in the sequence that the plan compared it with."""
        frames = [shot.frames[number] for number in sorted(shot.frames)]
        needed = [frame.file for frame in frames if frame.action != "stored" or frame.video_id != video_id]
        return [file for file in needed if file not in self.unfinished]

    def _send_batch(self, batch: Sequence[PlannedFile]) -> dict[str, str]:
        """Returns the videos by path. The other files must be sent one by one, which reports any error."""
        try:
            contents = {planned.path: planned.file.read(0, planned.file.size) for planned in batch}
            files = [
                {
                    "path": planned.path,
                    "size_bytes": planned.file.size,
                    "blake3": blake3(contents[planned.path]).hexdigest(),
                    "intake": planned.intake,
                }
                for planned in batch
            ]
            head = compact({"project": self._plan.project_id, "card": self._plan.card, "files": files})
            body = b"".join([head.encode(), b"\n", *contents.values()])
            videos = json_of(self._http.send(Request("POST", "/ingest/batch", data=body)))["videos"]
        except (Error, OSError) as error:
            log.info("Uploading the files of a batch one by one: %s", error)
            return {}
        return {planned.path: videos[index] for index, planned in enumerate(batch) if videos[index]}

    def _confirm(self, shot: PlannedShot, video_id: str) -> None:
        if not shot.data["needs_confirmation"] or any(frame.file in self.unfinished for frame in shot.frames.values()):
            return

        frames = []
        for number, frame in sorted(shot.frames.items()):
            frame.file.check_unchanged()
            frames.append({"number": number, "blake3": frame.hash or frame.file.hash()})

        body = {"project": self._plan.project_id, "card": self._plan.card["key"], "path": shot.data["path"]}
        try:
            post(self._http, "/ingest/confirm", {**body, "video": video_id, "frames": frames})
        except ApiError as error:
            if error.status != 409:
                raise
            log.warning("%s", error.detail)


@dataclass
class FolderResult:
    """What the folder lacks or can't provide, the reason for each path that failed, and the roles by video ID."""

    missing: list[str]
    failures: dict[str, str] = field(default_factory=dict)
    roles: dict[str, str] = field(default_factory=dict)

    @contextlib.contextmanager
    def attempt(self, path: str) -> Iterator[None]:
        try:
            yield
        except (OSError, UploadError, ApiError) as error:
            if isinstance(error, ApiError) and error.status not in REFUSED_STATUSES:
                raise
            self.failures[path] = str(error)

    def check(self, *, partial: bool) -> None:
        lines = [f"{path}: {reason}" for path, reason in self.failures.items()] + self.missing
        for line in lines:
            log.warning("Missing: %s", line)

        if self.failures or (self.missing and not partial):
            advice = "" if self.failures else " To accept that, pass partial=True."
            detail = f"The upload is incomplete, so don't erase the folder.{advice} First of {len(lines)}: {lines[0]}"
            raise UploadError("folder_incomplete", detail)


def open_shot(http: Transport, plan: Plan, shot: PlannedShot, listing: Listing) -> str:
    """Returns the ID of the sequence that takes the frames."""
    if shot.data["is_duplicate"]:
        return str(shot.data["video"])

    source = frame_source((listing.root / shot.data["path"]).parent, sorted(shot.frames))
    # Without a project, a new version follows its shot, which may have moved to a restricted one.
    body = {"project": plan.named_project_id, "source": source, **shot.identity()}
    return str(http.change("POST", "/sequences", body)["video"])


def warn_if_unattached(http: Transport, roles: Mapping[str, str]) -> None:
    """Reports the uploaded subtitle files that match no video."""
    if "subtitles" not in roles.values():
        return
    try:
        for file in http.items("/subtitle-files"):
            if file["id"] in roles:
                log.warning("%s was uploaded, but is not attached. %s", file["filename"], file["reason"])
    except Error as error:
        # The upload has succeeded anyway.
        log.info("Can't list the unattached subtitle files: %s", error)


class _Meter:
    """Adds up the progress of consecutive uploads."""

    def __init__(self, progress: Progress | None, total: int) -> None:
        self._progress = progress or (lambda _sent, _total: None)
        self._total = total
        self._done = 0

    def advance(self, size: int) -> None:
        self._done += size
        self._progress(self._done, self._total)

    def part(self, size: int) -> Progress:
        """The callback for the next upload. It scales, because packs are larger than their frames."""
        start = self._done
        self._done += size
        return lambda sent, total: self._progress(start + size * sent // max(total, 1), self._total)


def _batches(files: Sequence[PlannedFile]) -> Iterator[list[PlannedFile]]:
    batch: list[PlannedFile] = []
    size = 0
    for planned in files:
        if len(batch) == BATCH_FILES or size + planned.file.size > BATCH_BYTES:
            yield batch
            batch, size = [], 0
        batch.append(planned)
        size += planned.file.size
    if batch:
        yield batch
