"""Waits for a render with blocking requests."""

from __future__ import annotations

import math
import time
from typing import Any

from .errors import IncompleteError, RenderError, WaitTimeoutError
from .frames import format_ranges
from .transport import Request, Transport, json_of, log

# Below the idle timeout of common reverse proxies.
HOLD_SECONDS = 25
# A node that is shutting down responds at once.
POLL_SECONDS = 0.25
UNFINISHED = ("uploading", "probing", "queued", "rendering")
SUCCESSFUL = ("ready", "kept", "virtual")


def until_rendered(
    http: Transport, route: str, name: str, timeout: float, *, linearizable: bool, partial: bool
) -> dict[str, Any]:
    """With `linearizable`, the node can't report the state from before a change that another node accepted."""
    deadline = time.monotonic() + timeout
    headers = {"Reelmesh-Consistency": "linearizable"} if linearizable else {}

    def poll() -> tuple[dict[str, Any], bool]:
        seconds = math.ceil(min(HOLD_SECONDS, max(0, deadline - time.monotonic())))
        response = http.send(Request("GET", route, {"wait": seconds}, headers=headers), extra_seconds=seconds)
        return json_of(response), "Reelmesh-Pending" in response.headers

    while True:
        data, is_pending = http.retry(poll, deadline=deadline)
        if data.get("part_of"):
            route = f"/videos/{data['part_of']}"
        elif not (is_pending or _is_unfinished(data)):
            break
        if time.monotonic() >= deadline:
            reasons = " ".join(data.get("waiting_because") or [])
            raise WaitTimeoutError("wait_timeout", f"{name} is not ready after {timeout:g} s. {reasons}".strip())
        time.sleep(POLL_SECONDS)
    # A sequence stays `ready` if an update fails.
    if data.get("error") or data["status"] == "failed":
        error = data.get("error") or {"code": "failed", "message": "the reason is unknown"}
        raise RenderError(error["code"], f"{name} can't be rendered: {error['message']}")
    if data["status"] not in SUCCESSFUL:
        detail = f"{name} has the status {data['status']!r}, which this client doesn't know. Upgrade the client."
        raise RenderError("unknown_status", detail)
    for warning in _warnings(http, route, data):
        log.warning("%s: %s", name, warning)
    if (count := (data.get("sequence") or {}).get("bad_frames")) and not partial:
        detail = f"{name} can't show {count} of its frames. Render and upload them again, or pass partial=True."
        raise IncompleteError("bad_frames", detail)
    return data


def _is_unfinished(data: dict[str, Any]) -> bool:
    is_updating = (data.get("sequence") or {}).get("is_updating")
    return bool(data["status"] in UNFINISHED or data.get("joining") or data.get("grading") or is_updating)


def _warnings(http: Transport, route: str, data: dict[str, Any]) -> list[str]:
    """The object's warnings, followed by the missing and bad frames that they only count."""
    warnings = list(data.get("warnings") or [])
    if data.get("sequence"):
        status = http.get(f"{route}/sequence/status")
        if status["missing"]:
            warnings.append(f"missing frames: {format_ranges(status['missing'])}")
        warnings += [f"{frame['filename']}: {frame['reason']}" for frame in status["bad"]]
    return list(dict.fromkeys(warnings))
