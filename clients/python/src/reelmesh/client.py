"""The client, with one method for each usual task of a pipeline."""

from __future__ import annotations

import base64
import dataclasses
import os
import re
from collections.abc import Iterable, Iterator, Mapping
from datetime import datetime, timezone
from fractions import Fraction
from pathlib import Path
from typing import Any, Literal, TypeVar, Union, overload
from urllib.parse import quote

from . import grade_file, pull
from .download import log_warnings, save
from .errors import ApiError, Error, IncompleteError, NotFoundError, UploadError
from .frames import Pattern, parse_frame_rate
from .ingest import Ingest, open_shot, warn_if_unattached
from .listing import Listing
from .models import (
    Approval,
    Comment,
    Folder,
    Grade,
    Link,
    Lut,
    Proxy,
    Pull,
    Stringout,
    Subclip,
    Transcript,
    Version,
    Video,
)
from .plan import Plan, PlannedShot, Planner
from .sequence import Shot, expected_frames, frame_source
from .transport import Json, Request, Transport, body_of, log
from .tus import File, Progress, Source, Upload
from .wait import until_rendered

FilePath = Union[str, "os.PathLike[str]"]
Rendered = TypeVar("Rendered", Video, Subclip, Proxy)

ROUTES = {
    Video: "videos",
    Subclip: "clips",
    Proxy: "proxies",
    Comment: "markers",
    Link: "shares",
    Stringout: "stringouts",
}
UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
MOVED_AT_ONCE = 200


class Client:
    """A connection to a cluster. Its methods take objects or their IDs, and projects by name or ID.

    `url` is one node, or several separated by commas. `timeout` limits the seconds without any data from a node,
    and `retry_for` the seconds for which a failed request is retried.
    """

    def __init__(
        self,
        url: str | None = None,
        token: str | None = None,
        *,
        timeout: float = 60,
        retry_for: float = 120,
        ca_file: FilePath | None = None,
    ) -> None:
        url = os.environ.get("REELMESH_URL", "http://127.0.0.1:8080") if url is None else url
        token = os.environ.get("REELMESH_TOKEN", "") if token is None else token
        ca_file = os.fspath(ca_file) if ca_file else os.environ.get("SSL_CERT_FILE")
        self._http = Transport(url, token.strip(), timeout, retry_for, ca_file)

    def close(self) -> None:
        self._http.close()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    # Uploads

    def upload(
        self,
        path: FilePath,
        *,
        project: str | None = None,
        fields: Mapping[str, str] | None = None,
        grade: Grade | FilePath | None = None,
        into: str | None = None,
        detect: str | None = None,
        partial: bool = False,
        progress: Progress | None = None,
    ) -> Video:
        """Uploads a file, or a sequence such as `sh010.####.exr`. Call it again to resume an interrupted upload.

        `into` is the path of a folder in the project. `detect` is `all` (the default), `none`, or a list such as
        `audio,duplicates`. `progress` is called with the bytes sent and the total.
        `partial` accepts a sequence with empty or unfinished frames.
        """
        path = Path(path)
        if not path.exists() and Pattern.parse(path.name):
            return self.upload_sequence(
                path,
                project=project,
                fields=fields,
                grade=grade,
                into=into,
                detect=detect,
                partial=partial,
                progress=progress,
            )

        cdl = _read_grade(grade)
        video_id = self._upload_file(path, self._project_id(project), fields or {}, into, detect, progress)
        if fields:
            self.set_fields(video_id, fields)
        sidecar = grade_file.of_video(path)
        if cdl is not None or sidecar:
            self._graded(video_id, cdl, sidecar, detect)
        return self.get_video(video_id)

    def upload_sequence(
        self,
        pattern: FilePath,
        *,
        project: str | None = None,
        fields: Mapping[str, str] | None = None,
        grade: Grade | FilePath | None = None,
        frames: str | Iterable[int] | None = None,
        expect: str | Iterable[int] | None = None,
        fps: float | str | Fraction | None = None,
        colour_space: str | None = None,
        view: str | None = None,
        lut: Lut | str | None = None,
        lut_input: str | None = None,
        layer: str | None = None,
        folder: str | None = None,
        merge_folders: bool = False,
        into: str | None = None,
        detect: str | None = None,
        partial: bool = False,
        progress: Progress | None = None,
    ) -> Video:
        """Uploads the new and changed frames of a sequence, and the WAV file with its name.

        `frames` selects some of them, and `expect` is the finished shot's frames, such as `1001-1100`.
        `folder` replaces the folder's path as the shot's identity.
        If frames are missing or unfinished, it uploads the others and then raises `UploadError`, unless `partial`.
        """
        if (view and lut) or (lut_input and not lut) or (merge_folders and not folder):
            raise ValueError("`lut` excludes `view`, `lut_input` needs `lut`, and `merge_folders` needs `folder`.")
        # An iterator can be read only once.
        expect = expect if expect is None or isinstance(expect, str) else list(expect)
        shot, cdl = Shot.find(Path(pattern), frames), _read_grade(grade)
        settings = _present(
            frame_rate=None if fps is None else parse_frame_rate(fps),
            colour_space=colour_space,
            view=self._lut_view(lut, lut_input) if lut else view and {"kind": view},
            layer=layer,
        )
        project_id = self._project_id(project)
        body = _present(
            source=None if merge_folders else frame_source(shot.path.parent, list(shot.frames)),
            project=project_id,
            settings=settings,
            fields=dict(fields or {}),
            **({} if expect is None else expected_frames(expect)),
        )

        options = {**_options(detect, into, fields), "pattern": shot.path.name, "source_name": folder or None}
        planners = [Planner(self._http, listing, options) for listing in shot.listings()]
        # Opening can be refused, and the WAV file must not have joined the shot by then.
        planned = _only_shot(planners[0].preview(project_id), shot)
        # A plan for only some of the frames can't tell that all of them are duplicates.
        if planned.data["is_duplicate"] and len(planners) == 1:
            video_id = self._with_fields(planned.data["video"], fields).id
            if settings or expect is not None:
                log.warning("%s is already in the library, and keeps its settings and expected frames.", pattern)
        else:
            video_id = self._http.change("POST", "/sequences", {**body, **planned.identity()})["video"]

        # Set the grade first, so that the frames are rendered only once.
        video = self._graded(video_id, cdl, grade_file.of_shot(shot), detect)
        unfinished: set[File] = set()
        for planner in planners:
            plan = planner.prepare(video.project_id)
            ingest = Ingest(self._http, plan)
            for audio in plan.files:
                ingest.send_file(audio, None)
            ingest.send_shot(_only_shot(plan, shot), video.id, progress)
            unfinished |= ingest.unfinished

        shot.check(expect, unfinished, partial=partial)
        return self.get_video(video)

    def upload_folder(
        self,
        path: FilePath,
        *,
        project: str | None = None,
        into: str | None = None,
        detect: str = "all",
        fields: Mapping[str, str] | None = None,
        partial: bool = False,
        progress: Progress | None = None,
    ) -> list[Video]:
        """Uploads a folder or a camera card, and returns its items, including those that were already stored.

        Call it again to resume. If some files fail, it uploads the others and then raises `UploadError`.
        `partial` accepts skipped files, and those that only a checksum file lists.
        """
        listing = Listing.of_folder(Path(path))
        plan = Planner(self._http, listing, _options(detect, into, fields)).prepare(self._project_id(project))
        result = Ingest(self._http, plan).send_folder(listing, progress)
        warn_if_unattached(self._http, result.roles)

        items = {}
        for video_id, role in result.roles.items():
            if role in ("media", "frame", "shot_audio", "document"):
                # Shots can share a WAV file, so it doesn't get their fields.
                video = self._with_fields(video_id, None if role == "shot_audio" else fields)
                items[video.id] = video

        result.check(partial=partial)
        if not result.roles:
            raise UploadError("no_files", f"{path} has no files to upload. Check that its volume is mounted.")
        return list(items.values())

    @overload
    def wait(self, item: Rendered, *, timeout: float = 3600, partial: bool = False) -> Rendered: ...
    @overload
    def wait(self, item: str, *, timeout: float = 3600, partial: bool = False) -> Video: ...
    def wait(
        self, item: Video | Subclip | Proxy | str, *, timeout: float = 3600, partial: bool = False
    ) -> Video | Subclip | Proxy:
        """Returns the object when it is rendered, and logs its warnings. A string is a video's ID.

        If frames of a sequence can't be shown, it raises `IncompleteError`, unless `partial`.
        """
        item = self.get_video(item) if isinstance(item, str) else item
        name = item.name if isinstance(item, Subclip) else item.filename
        # Other videos can be rendered at a disconnected site, where a linearizable read fails.
        linearizable = not isinstance(item, Video) or item.sequence is not None
        data = until_rendered(self._http, _route(item), name, timeout, linearizable=linearizable, partial=partial)
        return item.parse(data)

    # Library

    def get_video(self, video: Video | str) -> Video:
        return Video.parse(self._http.get(_route(video)))

    def search(
        self, text: str = "", *, project: str | None = None, fields: Mapping[str, str] | None = None, **filters: object
    ) -> Iterator[Video]:
        """Yields all matching videos, newest first. `filters` are other parameters of `GET /videos`."""
        pairs = [f"{name}={value}" for name, value in (fields or {}).items()]
        params = {"q": text or None, "project": self._project_id(project), "field": pairs, "limit": 200, **filters}
        return map(Video.parse, self._http.items("/videos", **params))

    def set_fields(self, video: Video | str, fields: Mapping[str, str | None]) -> Video:
        """Sets these fields, by name or label, and keeps the others. `None` removes a field."""
        return Video.parse(self._http.change("PATCH", f"{_route(video)}/fields", dict(fields)))

    def list_versions(self, video: Video | str) -> list[Version]:
        """The video's version stack, oldest first."""
        return [Version.parse(item) for item in self._http.get(f"{_route(video)}/versions")["versions"]]

    def add_version(self, video: Video | str, new_version: Video | str) -> list[Version]:
        stack = self._http.change("POST", f"{_route(video)}/versions", {"video": _id(new_version)})
        return [Version.parse(item) for item in stack["versions"]]

    def add_tags(self, video: Video | str, *tags: str) -> None:
        self._label(video, add_tags=tags)

    def remove_tags(self, video: Video | str, *tags: str) -> None:
        self._label(video, remove_tags=tags)

    def list_transcripts(self, video: Video | str) -> list[Transcript]:
        return [Transcript.parse(item) for item in self._http.items(f"{_route(video)}/transcripts")]

    def export_transcript(
        self,
        item: Video | Subclip | Stringout | str,
        format: str,
        path: FilePath,
        *,
        language: str | None = None,
        overwrite: bool = False,
    ) -> Path:
        """Saves a transcript as `srt`, `vtt` or `txt`."""
        request = Request("GET", f"{_route(item)}/transcript-export", {"format": format, "language": language})
        return save(self._http, request, Path(path), overwrite)

    # Folders

    def get_folder(self, project: str, path: str = "") -> Folder:
        """The folder at a path such as `Day 2/Interviews`; by default, the project's top folder."""
        return Folder.parse(self._http.get(self._folders_route(project), path=path or None)["folder"])

    def list_folders(self, project: str, path: str = "", *, recursive: bool = False) -> list[Folder]:
        items = self._http.items(self._folders_route(project), path=path or None, recursive=recursive)
        return [Folder.parse(item) for item in items]

    def create_folder(self, project: str, path: str) -> Folder:
        """Finds or creates the folder, and any missing folders above it."""
        return Folder.parse(self._http.change("POST", self._folders_route(project), {"path": path}))

    def rename_folder(self, folder: Folder, name: str) -> Folder:
        return Folder.parse(self._http.change("PATCH", _folder_route(folder), {"name": name}))

    def move_folder(self, folder: Folder, parent: Folder) -> Folder:
        return Folder.parse(self._http.change("PATCH", _folder_route(folder), {"parent": parent.id}))

    def delete_folder(self, folder: Folder) -> None:
        """Moves the items of the folder and its subfolders to the trash."""
        self._http.change("DELETE", _folder_route(folder))

    def move_videos(self, videos: Video | str | Iterable[Video | str], folder: Folder) -> None:
        """Moves items, with their other versions, into a folder of their project."""
        ids = [_id(videos)] if isinstance(videos, (Video, str)) else [_id(video) for video in videos]
        for start in range(0, len(ids), MOVED_AT_ONCE):
            self._http.change("POST", f"{_folder_route(folder)}/videos", {"videos": ids[start : start + MOVED_AT_ONCE]})

    # Review

    def list_comments(self, video: Video | str) -> list[Comment]:
        return [Comment.parse(item) for item in self._http.items(f"{_route(video)}/markers")]

    def create_comment(
        self,
        video: Video | str,
        text: str,
        *,
        in_frame: int | str | None = None,
        out_frame: int | str | None = None,
        in_frame_number: int | None = None,
        out_frame_number: int | None = None,
        shared: bool = False,
        author: str | None = None,
        idempotency_key: str | None = None,
    ) -> Comment:
        """Comments on a frame, by default the first, or on a range. Guests see it only if it is `shared`."""
        if in_frame is None and in_frame_number is None:
            in_frame = 0
        points = _points(in_frame, out_frame, in_frame_number, out_frame_number)
        body = _present(text=text, shared=shared, author=author, **points)
        return Comment.parse(self._http.change("POST", f"{_route(video)}/markers", body, key=idempotency_key))

    def reply(self, comment: Comment | str, text: str, *, shared: bool = False, author: str | None = None) -> Comment:
        body = _present(text=text, shared=shared, author=author)
        return Comment.parse(self._http.change("POST", f"{_route(comment, Comment)}/comments", body))

    def resolve_comment(self, comment: Comment | str, *, resolved: bool = True) -> Comment:
        return Comment.parse(self._http.change("PATCH", _route(comment, Comment), {"resolved": resolved}))

    def list_approvals(self, video: Video | str) -> list[Approval]:
        return [Approval.parse(item) for item in self._http.items(f"{_route(video)}/verdicts")]

    def approve(self, video: Video | str, *, name: str | None = None) -> None:
        """`name` is the reviewer, unless the token belongs to a user."""
        self._http.change("PUT", f"{_route(video)}/verdicts", _present(decision="approved", name=name))

    def request_changes(self, video: Video | str, *, name: str | None = None) -> None:
        self._http.change("PUT", f"{_route(video)}/verdicts", _present(decision="needs_changes", name=name))

    def create_link(
        self,
        *items: Video | Subclip | str,
        title: str | None = None,
        password: str | None = None,
        expires_at: datetime | Literal["never"] | None = None,
        follow_newest: bool = False,
        restrict_subclips: bool = True,
        comments: bool = True,
        approvals: bool = True,
        downloads: Iterable[str] = (),
        idempotency_key: str | None = None,
    ) -> Link:
        """Creates a review link, by default for 30 days. `downloads` can have `proxy`, `subclip` and `original`."""
        video_kind = "newest_of" if follow_newest else "video"
        body = _present(
            items=[{"clip" if isinstance(item, Subclip) else video_kind: _id(item)} for item in items],
            title=title,
            passphrase=password,
            restrict_subclips=restrict_subclips and any(isinstance(item, Subclip) for item in items),
            comments=comments,
            verdicts=approvals,
            download=list(downloads),
        )
        if expires_at == "never":
            body["ends_at"] = None
        elif expires_at:
            body["ends_at"] = expires_at.astimezone(timezone.utc).isoformat(timespec="milliseconds")
        return Link.parse(self._http.change("POST", "/shares", body, key=idempotency_key))

    def list_links(self) -> list[Link]:
        return [Link.parse(item) for item in self._http.items("/shares")]

    def delete_link(self, link: Link | str) -> None:
        self._http.change("DELETE", _route(link, Link))

    # Editing

    def list_subclips(self, video: Video | str) -> list[Subclip]:
        return [Subclip.parse(item) for item in self.get_video(video).data["clips"]]

    def create_subclip(
        self,
        video: Video | str,
        in_frame: int | str | None = None,
        out_frame: int | str | None = None,
        *,
        in_frame_number: int | None = None,
        out_frame_number: int | None = None,
        name: str | None = None,
        render: bool = False,
        mode: str | None = None,
        original_quality: bool = False,
        preset: str | None = None,
        idempotency_key: str | None = None,
    ) -> Subclip:
        """Frames count from 0, or are timecodes; frame numbers are the shot's own. The out point is exclusive.

        Its file has the original's quality, or is encoded if you can't download originals. To choose a format, pass
        a `mode` such as `encode`, a `preset` such as `prores-hq`, or `original_quality`, which never falls back.
        """
        points = _points(in_frame, out_frame, in_frame_number, out_frame_number)
        body = _present(name=name, render=render, **points, **_quality(mode, original_quality, preset))
        return _subclip(self._http.change("POST", f"{_route(video)}/clips", body, key=idempotency_key))

    def render_subclip(
        self,
        subclip: Subclip | str,
        *,
        mode: str | None = None,
        original_quality: bool = False,
        preset: str | None = None,
    ) -> Subclip:
        """Renders its file, unless that is current. `mode`, `original_quality` or `preset` changes the format first."""
        if change := _quality(mode, original_quality, preset):
            self._http.change("PATCH", _route(subclip, Subclip), change)
        return _subclip(self._http.change("POST", f"{_route(subclip, Subclip)}/render"))

    def pull(
        self,
        source: FilePath | Subclip | Iterable[Subclip | str],
        folder: FilePath,
        *,
        handles: int = 0,
        preset: str | None = None,
        name_template: str | None = None,
        dry_run: bool = False,
        partial: bool = False,
        timeout: float = 3600,
    ) -> Pull:
        """Saves the frames of the originals that a timeline file or a list of subclips uses, with a pull list and MHL.

        Call it again to resume, or to fetch the new ranges of a recut. If events are missing, it saves the others and
        then raises `IncompletePullError`, unless `partial` is set. `dry_run` only returns the plan.
        `timeout` limits the seconds in which no file finishes.
        """
        body = _present(handles=handles, preset=preset, name_template=name_template)
        if isinstance(source, (str, os.PathLike)):
            body["timeline"] = base64.b64encode(Path(source).read_bytes()).decode()
        else:
            body["subclips"] = [source.id] if isinstance(source, Subclip) else [_id(item) for item in source]

        if dry_run:
            return pull.plan(self._http, body, Path(folder))
        result = pull.save(self._http, body, Path(folder), timeout)
        pull.check_complete(result, partial=partial)
        return result

    def list_stringouts(self, *, project: str | None = None) -> list[Stringout]:
        return [Stringout.parse(item) for item in self._http.items("/stringouts", project=self._project_id(project))]

    def create_stringout(
        self, name: str, *items: Video | Subclip | str, project: str | None = None, idempotency_key: str | None = None
    ) -> Stringout:
        parts = [{"clip" if isinstance(item, Subclip) else "video": _id(item)} for item in items]
        body = _present(name=name, items=parts, project=self._project_id(project))
        return Stringout.parse(self._http.change("POST", "/stringouts", body, key=idempotency_key))

    def list_proxies(self, video: Video | str) -> list[Proxy]:
        return [Proxy.parse(item) for item in self._http.items(f"{_route(video)}/proxies")]

    def create_proxy(self, video: Video | str, preset: str | None = None) -> Proxy:
        """Starts rendering an edit proxy or a review file, unless the video has a current one with this preset."""
        return Proxy.parse(self._http.change("POST", f"{_route(video)}/proxies", _present(preset=preset)))

    def download(
        self, item: Video | Subclip | Proxy | str, path: FilePath, *, overwrite: bool = False, partial: bool = False
    ) -> Path:
        """Saves a rendered subclip or proxy, or a video's original. That of a sequence is a ZIP archive.

        A recording of several files needs a path that ends with `.zip`, or `partial` for only its first file.
        """
        video = None if isinstance(item, (Subclip, Proxy)) else self.get_video(item)
        if video and (parts := video.data.get("parts")):
            if Path(path).suffix.lower() == ".zip":
                request = Request("POST", "/archive.zip", data={"videos": video.id})
                return save(self._http, request, Path(path), overwrite, accepts_less=partial)
            if not partial:
                names = ", ".join(part["filename"] for part in parts)
                detail = f"{video.filename} continues in {names}. Save it as a .zip file, or pass partial=True."
                raise IncompleteError("download_incomplete", detail)

        route = f"{_route(item)}/{'download' if isinstance(item, (Subclip, Proxy)) else 'original'}"
        return save(self._http, Request("GET", route), Path(path), overwrite)

    def export(
        self,
        videos: Video | Stringout | str | Iterable[Video | str],
        format: str,
        path: FilePath,
        *,
        overwrite: bool = False,
        partial: bool = False,
        **options: object,
    ) -> Path:
        """Saves subclips and comments, or a string-out, in a format such as `edl`, with the route's `options`."""
        params = {"format": format, "bom": format == "csv" or None, **options}
        if isinstance(videos, (Video, Stringout, str)):
            request = Request("GET", f"{_route(videos)}/export", params)
        else:
            request = Request("GET", "/export", {"videos": ",".join(map(_id, videos)), **params})
        return save(self._http, request, Path(path), overwrite, accepts_less=partial)

    # Colour

    def set_grade(self, video: Video | str, grade: Grade | FilePath | None, *, name: str | None = None) -> None:
        """Takes a `Grade`, or a CDL, EDL or ALE file in which `name` selects one. `None` removes the grade."""
        cdl = _read_grade(grade)
        if cdl is None:
            self._http.change("DELETE", f"{_route(video)}/grade")
        else:
            self._apply_grade(video, cdl, name)

    def list_luts(self) -> list[Lut]:
        return [Lut.parse(item) for item in self._http.items("/luts")]

    def upload_lut(self, path: FilePath, *, name: str | None = None) -> Lut:
        """Uploads a `.cube` file. By default, it is named after the file."""
        path = Path(path)
        lut = Lut.parse(self._http.change("POST", "/luts", data=path.read_bytes(), name=name or path.stem))
        for warning in lut.data.get("warnings", []):
            log.warning("%s: %s", path, warning)
        return lut

    def set_lut(self, video: Video | str, lut: Lut | str | None, *, lut_input: str | None = None) -> None:
        """Shows a video through a LUT, or its default with `None`. A sequence is converted to `lut_input` first."""
        video = self.get_video(video)
        if video.sequence is not None:
            view = self._lut_view(lut, lut_input) if lut else None
            self._http.change("PUT", f"{_route(video)}/sequence", {**video.sequence["settings"], "view": view})
        elif lut_input:
            raise ValueError("`lut_input` applies only to image sequences.")
        else:
            self._http.change("PUT", f"{_route(video)}/look", {"look": self._lut_id(lut) if lut else None})

    # Any route

    def request(
        self,
        method: str,
        route: str,
        *,
        params: Mapping[str, object] | None = None,
        json: object = None,
        data: bytes | Mapping[str, str] | None = None,
        headers: Mapping[str, str] | None = None,
        idempotency_key: str | None = None,
        save_as: FilePath | None = None,
        overwrite: bool = False,
        partial: bool = False,
    ) -> Json:
        """Calls a route below `/api/v1`, and returns its JSON, its bytes, or the path of the saved file.

        A change that may have taken effect is retried only if you pass an idempotency key and the route honours it.
        """
        headers = dict(headers or {})
        if idempotency_key:
            headers["Idempotency-Key"] = idempotency_key
        request = Request(method.upper(), route, params or {}, json, data, headers)
        if save_as is not None:
            return save(self._http, request, Path(save_as), overwrite, request.can_retry, accepts_less=partial)
        response = self._http.retry(lambda: self._http.send(request), request.can_retry)
        log_warnings(response, route)
        return body_of(response)

    def paginate(self, route: str, **params: object) -> Iterator[dict[str, Any]]:
        """Yields the items of all pages of a list."""
        return self._http.items(route, **params)

    def _upload_file(
        self,
        path: Path,
        project_id: str | None,
        fields: Mapping[str, str],
        into: str | None,
        detect: str | None,
        progress: Progress | None,
    ) -> str:
        if path.exists() and not path.is_file():
            detail = f"{path} is not a file. Name a file or a pattern such as sh010.####.exr, or use `upload_folder`."
            raise UploadError("not_a_file", detail)

        file = File.of(path)
        # A plan would skip an empty file, whereas its upload fails with the node's error.
        if not file.size:
            return Upload(self._http, Source([file]), _present(filename=path.name, project=project_id)).run(progress)

        listing = Listing.of_files(path.parent, [file])
        plan = Planner(self._http, listing, _options(detect, into, fields)).prepare(project_id)
        ingest = Ingest(self._http, plan)

        if ingest.unfinished:
            raise UploadError("no_files", f"{path} is incomplete, and may still be rendering.")
        if plan.shots:
            video_id = open_shot(self._http, plan, plan.shots[0], listing)
            ingest.send_shot(plan.shots[0], video_id, progress)
        elif plan.files:
            video_id = ingest.send_file(plan.files[0], progress)
            warn_if_unattached(self._http, {video_id: plan.files[0].role})
        else:
            reasons = [f"{path}: {why}." for why in plan.skipped.values()]
            raise UploadError("no_files", " ".join(plan.warnings + reasons))
        return video_id

    def _with_fields(self, video_id: str, fields: Mapping[str, str] | None) -> Video:
        """The item that the file is or is a part of. A new one usually has the fields already."""
        video = self.get_video(video_id)
        if video.data.get("part_of"):
            video = self.get_video(video.data["part_of"])
        return self.set_fields(video, fields) if fields and fields.items() - video.fields.items() else video

    def _label(self, video: Video | str, **changes: object) -> None:
        result = self._http.change("POST", "/labels", {"videos": [_id(video)], **changes})
        if result and result.get("skipped"):
            raise NotFoundError("video_not_found", f"There is no video {_id(video)}.", 404)

    def _graded(self, video_id: str, cdl: Grade | bytes | None, sidecar: Path | None, detect: str | None) -> Video:
        """Applies `cdl`, or else the sidecar file. A problem with that file doesn't fail the upload."""
        video = self.get_video(video_id)
        detects_grades = not {"all", "grades"}.isdisjoint(map(str.strip, (detect or "all").split(",")))
        if cdl is not None:
            self._add_grade(video, cdl)
        elif sidecar and detects_grades and video.status != "kept":
            try:
                self._add_grade(video, sidecar.read_bytes())
            except (ApiError, OSError) as error:
                log.warning("%s was not applied: %s", sidecar, error)
        return video

    def _add_grade(self, video: Video, cdl: Grade | bytes) -> None:
        """Keeps a grade that the video already has, because a user may have corrected it since an earlier upload."""
        if video.grade is None:
            self._apply_grade(video, cdl)
            return
        if isinstance(cdl, Grade):
            new = dataclasses.asdict(cdl)
        else:
            new = self._http.change("POST", f"{_route(video)}/grade/import", data=cdl, dry_run=True)
        if new is None or _grade_values(new) != _grade_values(video.data["grade"]):
            log.warning("%s: the video keeps its different grade. Replace it with `set_grade`.", video.filename)

    def _apply_grade(self, video: Video | str, cdl: Grade | bytes, name: str | None = None) -> None:
        if isinstance(cdl, Grade):
            self._http.change("PUT", f"{_route(video)}/grade", dataclasses.asdict(cdl))
        else:
            self._http.change("POST", f"{_route(video)}/grade/import", data=cdl, name=name)

    def _project_id(self, project: str | None) -> str | None:
        if project is None or UUID.fullmatch(project):
            return project
        return _only("project", project, {item["id"]: item["name"] for item in self._http.items("/projects")})

    def _folders_route(self, project: str) -> str:
        return f"/projects/{self._project_id(project)}/folders"

    def _lut_id(self, lut: Lut | str) -> str:
        return lut.id if isinstance(lut, Lut) else _only("lut", lut, {it.id: it.name for it in self.list_luts()})

    def _lut_view(self, lut: Lut | str, lut_input: str | None) -> dict[str, Any]:
        return _present(kind="lut", lut=self._lut_id(lut), input=lut_input)


def _id(item: Video | Subclip | Proxy | Comment | Link | Stringout | str) -> str:
    return item if isinstance(item, str) else item.id


def _route(item: Video | Subclip | Proxy | Comment | Link | Stringout | str, kind: type[Any] = Video) -> str:
    """The route of an object, or of the `kind` of object with this ID."""
    if not _id(item).strip("."):
        raise ValueError(f"{item!r} is not an ID.")
    return f"/{ROUTES[kind if isinstance(item, str) else type(item)]}/{quote(_id(item), safe='')}"


def _folder_route(folder: Folder) -> str:
    return f"/projects/{folder.project_id}/folders/{folder.id}"


def _options(detect: str | None, into: str | None, fields: Mapping[str, str] | None) -> dict[str, Any]:
    """The options of a plan. As in `set_fields`, a field can be `None`."""
    return {"detect": detect or "all", "into_path": into or "", "fields": _present(**(fields or {}))}


def _only_shot(plan: Plan, shot: Shot) -> PlannedShot:
    if not plan.shots:
        raise UploadError("no_frames", " ".join([f"No frame of {shot.path} can be uploaded.", *plan.warnings[:1]]))
    return plan.shots[0]


def _only(kind: str, wanted: str, names: Mapping[str, str]) -> str:
    """The ID of the one object with this ID or name."""
    found = [key for key, name in names.items() if wanted.lower() in (key, name.lower())]
    if not found:
        raise NotFoundError(f"{kind}_not_found", f"{wanted!r} is not among {sorted(names.values())}.", 404)
    if len(found) > 1:
        raise Error("ambiguous_name", f"The name {wanted!r} is not unique. Use one of the IDs {found}.")
    return found[0]


def _present(**values: object) -> dict[str, Any]:
    return {name: value for name, value in values.items() if value is not None}


def _points(start: int | str | None, end: int | str | None, first: int | None, after: int | None) -> dict[str, Any]:
    return {
        "in" if isinstance(start, str) else "in_frame": start,
        "out" if isinstance(end, str) else "out_frame": end,
        "in_frame_number": first,
        "out_frame_number": after,
    }


def _quality(mode: str | None, original_quality: bool, preset: str | None) -> dict[str, Any]:
    choice = _present(mode=mode, original_quality=original_quality or None, preset=preset)
    if len(choice) > 1:
        raise ValueError("`mode`, `original_quality` and `preset` exclude each other.")
    return choice


def _subclip(data: Json) -> Subclip:
    """Logs the warnings, because only this response says that a permission limits the quality."""
    for warning in data.get("warnings", []):
        log.warning("%s: %s", data["name"], warning)
    return Subclip.parse(data)


def _grade_values(cdl: Mapping[str, Any]) -> list[float]:
    """The ten numbers, rounded as the cluster stores them."""
    return [round(value, 6) for value in [*cdl["slope"], *cdl["offset"], *cdl["power"], cdl["saturation"]]]


def _read_grade(grade: Grade | FilePath | None) -> Grade | bytes | None:
    return grade if grade is None or isinstance(grade, Grade) else Path(grade).read_bytes()
