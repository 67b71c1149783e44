"""Asks a node what to do with each file of a listing."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from blake3 import blake3

from .errors import UploadError
from .listing import Listing
from .transport import Json, Request, Transport, json_of
from .tus import File

ROUNDS = 6
# macOS can write one beside every file, so a warning names only this many.
SYSTEM_FILES_NAMED = 10
SAMPLE_BYTES = 32 << 10
UNREADABLE = "0" * 64
# Recording a large card takes many transactions.
PLANNING_SECONDS = 120


@dataclass(frozen=True)
class PlannedFile:
    path: str
    file: File
    role: str
    action: str
    intake: Json
    video_id: str | None
    # Set if the node asked for it.
    hash: str | None


@dataclass(frozen=True)
class PlannedShot:
    """`data` is the plan's JSON, and `frames` has those that aren't skipped."""

    data: dict[str, Any]
    intake: Json
    frames: dict[int, PlannedFile]

    def identity(self) -> dict[str, Any]:
        """The fields of `POST /sequences` that the plan decides."""
        return {"pattern": self.data["pattern"], "folder": self.data["folder"], "intake": self.intake}


class Plan:
    """A final plan, joined with the local files."""

    def __init__(self, data: Json, listing: Listing, entries: list[Json], named_project_id: str | None) -> None:
        self.named_project_id = named_project_id
        self.project_id: str = data["project"]
        self.card: Json = data["card"]
        self.warnings: list[str] = list(data["warnings"])
        self.shots = [PlannedShot(shot, data["intakes"][shot["intake"]], {}) for shot in data["shots"]]
        # Without frames and skipped files.
        self.files: list[PlannedFile] = []
        # The reason for each skipped file that may hold data.
        self.skipped: dict[str, str] = {}

        system_files: list[str] = []
        for index, (path, file) in enumerate(listing.files.items()):
            item = data["files"][index]
            if item["action"] == "skip":
                if item["reason"] == "system":
                    system_files.append(path)
                elif item["reason"] == "empty":
                    self.warnings.append(f"{file.path} was skipped: {item['detail']}.")
                elif item["reason"] != "not_selected":
                    self.skipped[path] = item["detail"]
                continue

            intake = None if item["intake"] is None else data["intakes"][item["intake"]]
            file_hash = entries[index].get("blake3")
            planned = PlannedFile(path, file, item["role"], item["action"], intake, item["video"], file_hash)
            if item["shot"] is None:
                self.files.append(planned)
            else:
                self.shots[item["shot"]].frames[item["frame_number"]] = planned
        self.shots = [shot for shot in self.shots if shot.frames]
        if system_files:
            self.warnings.append(_system_files_warning(listing, system_files))


def _system_files_warning(listing: Listing, paths: list[str]) -> str:
    # The files that users can see come first.
    names = sorted(paths, key=lambda path: path.rpartition("/")[2].startswith("."))[:SYSTEM_FILES_NAMED]
    if len(paths) > len(names):
        names.append(f"and {len(paths) - len(names)} more")
    return f"Left out operating system files in {listing.root}: {', '.join(names)}"


class Planner:
    """Keeps the samples and hashes of a listing, so that a second plan reads no file again."""

    def __init__(self, http: Transport, listing: Listing, options: Mapping[str, object]) -> None:
        self._http = http
        self._listing = listing
        self._json = listing.to_json()
        self._options = options

    def preview(self, project_id: str | None) -> Plan:
        """Changes nothing."""
        return self._complete("/ingest/plan", project_id)

    def prepare(self, project_id: str | None) -> Plan:
        """Also records the card and the sources of stored files. Send files only with this plan."""
        return self._complete("/ingest/prepare", project_id)

    def _complete(self, route: str, project_id: str | None) -> Plan:
        entries = self._json["files"]
        for _ in range(ROUNDS):
            data = post(self._http, route, {"project": project_id, "listing": self._json, "options": self._options})
            if data["is_final"]:
                return Plan(data, self._listing, entries, project_id)

            for index, file in enumerate(self._listing.files.values()):
                if key := {"sample": "sample", "hash": "blake3"}.get(data["files"][index]["action"]):
                    try:
                        entries[index][key] = _sample(file) if key == "sample" else file.hash()
                    except (OSError, UploadError):
                        # The file is then sent, which reports the error.
                        entries[index][key] = UNREADABLE
        raise UploadError("no_plan", f"The plan for {self._listing.root} kept changing. Upload it again.")


def post(http: Transport, route: str, body: object) -> Json:
    """Sends a large JSON body to a route that is idempotent without a key."""
    request = Request("POST", route, data=compact(body).encode(), headers={"Content-Type": "application/json"})
    return json_of(http.retry(lambda: http.send(request, extra_seconds=PLANNING_SECONDS)))


def compact(value: object) -> str:
    return json.dumps(value, ensure_ascii=False, separators=(",", ":"))


def _sample(file: File) -> str:
    length = min(file.size, SAMPLE_BYTES)
    return blake3(file.read(0, length) + file.read(file.size - length, length)).hexdigest()
