"""Requests a pull, and saves its files as the node finishes them."""

from __future__ import annotations

import time
from collections.abc import Mapping
from pathlib import Path

from .errors import IncompletePullError, WaitTimeoutError
from .models import Pull
from .pull_folder import PullFolder
from .transport import Request, Transport, json_of, log
from .wait import POLL_SECONDS

# How long a node holds a request with `finished_files`.
HOLD_SECONDS = 20


def plan(http: Transport, body: Mapping[str, object], path: Path) -> Pull:
    """Changes neither the cluster nor the folder."""
    return _plan(http, body, PullFolder(path))[1]


def save(http: Transport, body: Mapping[str, object], path: Path, timeout: float) -> Pull:
    # The folder is locked before its journal is read, and isn't created for a request that the node rejects.
    if not path.exists():
        _send(http, {**body, "dry_run": True})

    with PullFolder.open(path) as folder:
        request, planned = _plan(http, body, folder)
        logged = _warnings(planned)
        for warning in logged:
            log.warning("%s", warning)

        pull = _save_files(http, request, folder, timeout)
        folder.write_lists(pull.list_csv or "")

    for warning in _warnings(pull):
        if warning not in logged:
            log.warning("%s", warning)
    return pull


def _warnings(pull: Pull) -> list[str]:
    """Why the pull has whole originals, followed by its warnings."""
    return [file.reason for file in pull.files if file.reason] + pull.warnings


def check_complete(pull: Pull, *, partial: bool) -> None:
    lines = [f"{f'Event {it.event}' if it.event else 'Timeline'} ({it.media}): {it.reason}" for it in pull.missing]
    if lines and not partial:
        advice = "Fix these events and pull again, or pass partial=True to accept the pull without them."
        error = IncompletePullError("pull_incomplete", "\n".join(["The pull is incomplete.", *lines, advice]))
        error.pull = pull
        raise error

    for line in lines:
        log.warning("%s", line)


def _plan(http: Transport, body: Mapping[str, object], folder: PullFolder) -> tuple[dict[str, object], Pull]:
    """Repeats a dry run until no new file has the path of another file. Returns the request and its plan."""
    existing = folder.complete_files()
    taken: set[str] = set()
    while True:
        request = {**body, "existing": existing, "taken_paths": sorted(taken)}
        pull = _send(http, {**request, "dry_run": True})
        conflicts = {file.path for file in pull.files if file.status != "existing" and folder.is_taken(file)}
        if conflicts <= taken:
            return request, pull
        taken |= conflicts


def _save_files(http: Transport, request: Mapping[str, object], folder: PullFolder, timeout: float) -> Pull:
    pull = _send(http, request)
    attempted: set[str] = set()
    failures: dict[str, str] = {}
    finished_files, deadline = -1, 0.0
    while True:
        ready = [file for file in pull.files if file.status == "ready" and file.path not in attempted]
        attempted.update(file.path for file in ready)
        failures |= folder.save(http, ready)
        if pull.is_finished and failures:
            # The node lists their events as missing, also in the pull list.
            progress = {"finished_files": pull.data["finished_files"], "failed_downloads": failures}
            return _send(http, {**request, **progress, "dry_run": True})
        if pull.is_finished:
            return pull

        if pull.data["finished_files"] != finished_files:
            finished_files, deadline = pull.data["finished_files"], time.monotonic() + timeout
        elif time.monotonic() >= deadline:
            detail = f"No file of the pull has finished for {timeout:g} s. Pull again to resume."
            raise WaitTimeoutError("wait_timeout", detail)
        else:
            time.sleep(POLL_SECONDS)
        pull = _send(http, {**request, "finished_files": finished_files})


def _send(http: Transport, body: Mapping[str, object]) -> Pull:
    """The request is safe to repeat, so it needs no idempotency key."""
    request = Request("POST", "/pulls", json=body)
    return Pull.parse(json_of(http.retry(lambda: http.send(request, extra_seconds=HOLD_SECONDS))))
