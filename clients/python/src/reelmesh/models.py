"""The objects that the API returns. Enum values are plain strings, because newer nodes can add some."""

from __future__ import annotations

import dataclasses
from dataclasses import dataclass, field
from typing import Any, TypeVar

M = TypeVar("M", bound="Model")


@dataclass(frozen=True)
class Model:
    """A snapshot of an object. `data` has the whole JSON response, with the fields that have no attribute."""

    data: dict[str, Any] = field(repr=False)

    @classmethod
    def parse(cls: type[M], data: dict[str, Any]) -> M:
        values: dict[str, Any] = {}
        for item in dataclasses.fields(cls)[1:]:
            value = data.get(item.metadata.get("json", item.name))
            if value is not None or item.default_factory is dataclasses.MISSING:
                values[item.name] = value
        return cls(data, **values)


@dataclass(frozen=True)
class Grade:
    """An ASC CDL. Slope, offset and power each have a value for red, green and blue."""

    slope: tuple[float, float, float] = (1, 1, 1)
    offset: tuple[float, float, float] = (0, 0, 0)
    power: tuple[float, float, float] = (1, 1, 1)
    saturation: float = 1


@dataclass(frozen=True)
class Video(Model):
    """A video file, a still image or an image sequence."""

    id: str
    filename: str
    status: str
    project_id: str = field(metadata={"json": "project"})
    duration_frames: int | None
    first_frame_number: int | None
    start_timecode: str | None
    width: int | None
    height: int | None
    sequence: dict[str, Any] | None = field(repr=False)
    fields: dict[str, str] = field(default_factory=dict)
    tags: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)

    @property
    def field_labels(self) -> dict[str, str]:
        """The display label of each field, by name. It is the name itself if the field has no label."""
        labels = self.data.get("field_labels", {})
        return {name: labels.get(name, name) for name in self.fields}

    @property
    def folder_id(self) -> str | None:
        return self.data.get("folder_id")

    @property
    def folder_path(self) -> str:
        """The path of its folder in the project; empty for the top folder."""
        return str(self.data.get("folder_path", ""))

    @property
    def is_single_copy(self) -> bool:
        """Whether the original counts as safe with only one copy, although its project is set to more."""
        return bool((self.data.get("original") or {}).get("is_single_copy"))

    @property
    def grade(self) -> Grade | None:
        cdl = self.data.get("grade")
        if cdl is None:
            return None
        return Grade(tuple(cdl["slope"]), tuple(cdl["offset"]), tuple(cdl["power"]), cdl["saturation"])


@dataclass(frozen=True)
class Version(Model):
    """A video in a version stack."""

    video_id: str = field(metadata={"json": "video"})
    filename: str
    status: str


@dataclass(frozen=True)
class Comment(Model):
    """A comment on the frames from `in_frame` to just before `out_frame`."""

    id: str
    video_id: str
    author: str
    text: str
    in_frame: int
    out_frame: int
    in_frame_number: int | None
    out_frame_number: int | None
    resolved_at: str | None
    replies: list[dict[str, Any]] = field(default_factory=list, metadata={"json": "comments"})


@dataclass(frozen=True)
class Approval(Model):
    """A reviewer's decision, such as `approved` or `needs_changes`."""

    name: str
    decision: str
    at: str


@dataclass(frozen=True)
class OutputFormat(Model):
    """The format of a file beside its original's. It is a prediction until the file is rendered."""

    name: str
    description: str
    is_copy: bool
    warning: str | None
    losses: list[dict[str, Any]] = field(default_factory=list)


class Output(Model):
    """An object that can be rendered to a file."""

    @property
    def format(self) -> OutputFormat | None:
        """`None` if it is unknown, and for an audio-only file."""
        data = self.data.get("format")
        return OutputFormat.parse(data) if data else None

    @property
    def outdated(self) -> bool:
        """Whether a new render would give another file. `data["changed_inputs"]` says why."""
        return bool(self.data.get("outdated"))


@dataclass(frozen=True)
class Subclip(Output):
    """The frames of a video from `in_frame` to just before `out_frame`."""

    id: str
    video_id: str
    name: str
    status: str
    in_frame: int
    out_frame: int
    in_frame_number: int | None
    out_frame_number: int | None

    @property
    def original_quality(self) -> bool:
        return bool(self.data.get("original_quality"))

    @property
    def preset(self) -> str | None:
        """The name of the preset that its file is encoded with, if any."""
        return self.data.get("preset")


@dataclass(frozen=True)
class Proxy(Output):
    """An edit proxy or a review file."""

    id: str
    video_id: str
    filename: str
    preset: str
    status: str

    @property
    def codec(self) -> str:
        """Such as `h264`, `prores_proxy` or `dnxhr_hqx`."""
        return str(self.data["codec"])


@dataclass(frozen=True)
class PullFile(Output):
    """A `movie` file, a folder of `frames`, or a folder with a whole `original`. `path` is relative to the pull.

    In a dry run, the range of a file with whole GOPs is an estimate.
    """

    path: str
    kind: str
    status: str
    video_id: str
    source: str
    in_frame: int
    out_frame: int
    size_bytes: int
    reason: str | None = None
    """For a whole original, why the pull has it."""
    has_whole_gops: bool = False


@dataclass(frozen=True)
class PulledEvent(Model):
    """An event of a timeline, and the `path` of the file that has its frames."""

    event: str
    name: str | None
    video_id: str
    source: str
    in_frame: int
    out_frame: int
    in_timecode: str | None = field(metadata={"json": "in"})
    out_timecode: str | None = field(metadata={"json": "out"})
    head_handle: int
    tail_handle: int
    path: str


@dataclass(frozen=True)
class MissingEvent(Model):
    """An event whose frames a pull lacks, with a `cause` such as `unmatched`, `archived` or `failed`."""

    event: str
    media: str
    cause: str
    reason: str


@dataclass(frozen=True)
class Pull(Model):
    """The frames of the originals that a cut uses. `size_bytes` leaves out the files of earlier pulls."""

    title: str | None
    is_finished: bool
    size_bytes: int
    list_csv: str | None = field(repr=False)
    warnings: list[str] = field(default_factory=list)

    @property
    def files(self) -> list[PullFile]:
        return [PullFile.parse(item) for item in self.data["files"]]

    @property
    def events(self) -> list[PulledEvent]:
        return [PulledEvent.parse(item) for item in self.data["events"]]

    @property
    def missing(self) -> list[MissingEvent]:
        return [MissingEvent.parse(item) for item in self.data["missing"]]


@dataclass(frozen=True)
class Link(Model):
    """A review link. Its `url` gives access, so it is left out of `repr`."""

    id: str
    title: str
    url: str = field(repr=False)
    is_open: bool
    expires_at: str | None = field(metadata={"json": "ends_at"})


@dataclass(frozen=True)
class Lut(Model):
    """An uploaded LUT, whose ID is its hash."""

    id: str = field(metadata={"json": "blake3"})
    name: str


@dataclass(frozen=True)
class Folder(Model):
    """A folder of a project. The `path` of the top folder is empty."""

    id: str
    project_id: str = field(metadata={"json": "project"})
    name: str
    path: str
    is_camera_card: bool


@dataclass(frozen=True)
class Transcript(Model):
    """A subtitle file, a subtitle track or the recognised speech of a video."""

    id: str
    label: str
    language: str | None
    is_ready: bool


@dataclass(frozen=True)
class Stringout(Output):
    """Videos and subclips that play one after the other."""

    id: str
    project_id: str = field(metadata={"json": "project"})
    name: str
    duration_frames: int
