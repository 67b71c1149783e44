"""The exceptions of the client."""

from __future__ import annotations

from .models import Pull


class Error(Exception):
    """The base class. Match on `code`, which never changes, and show `detail` to users."""

    def __init__(self, code: str, detail: str, status: int | None = None) -> None:
        # Passing all arguments lets the error be pickled, as `multiprocessing` does.
        super().__init__(code, detail, status)
        self.code = code
        self.detail = detail
        self.status = status

    def __str__(self) -> str:
        return f"{self.detail} ({self.code})"


class ApiError(Error):
    """The node responded with an error, whose HTTP status is in `status`."""


class NotFoundError(ApiError):
    """The object doesn't exist, or the token can't see it."""


class NetworkError(Error):
    """No node responded. With the code `connection_lost`, a change may have taken effect."""


class RenderError(Error):
    """A video, subclip or proxy failed to render."""


class IncompleteError(Error):
    """The result would lack something that was requested. `partial=True` accepts that."""


class IncompletePullError(IncompleteError):
    """A pull lacks the frames of some events, which `pull.missing` lists. Its other files are saved."""

    pull: Pull


class WaitTimeoutError(Error, TimeoutError):
    """A render didn't finish in time. It continues in the cluster."""


class UploadError(Error):
    """A local file can't be uploaded."""


class WebhookError(Error):
    """A webhook delivery is not authentic, or is too old."""
