"""The Python client for Reelmesh. Start with `Client`."""

# This comes first, because the modules import it.
__version__ = "0.5.0"

from .client import Client
from .errors import (
    ApiError,
    Error,
    IncompleteError,
    IncompletePullError,
    NetworkError,
    NotFoundError,
    RenderError,
    UploadError,
    WaitTimeoutError,
    WebhookError,
)
from .models import (
    Approval,
    Comment,
    Folder,
    Grade,
    Link,
    Lut,
    MissingEvent,
    OutputFormat,
    Proxy,
    Pull,
    PulledEvent,
    PullFile,
    Stringout,
    Subclip,
    Transcript,
    Version,
    Video,
)
from .webhook import verify_webhook

__all__ = [
    "ApiError",
    "Approval",
    "Client",
    "Comment",
    "Error",
    "Folder",
    "Grade",
    "IncompleteError",
    "IncompletePullError",
    "Link",
    "Lut",
    "MissingEvent",
    "NetworkError",
    "NotFoundError",
    "OutputFormat",
    "Proxy",
    "Pull",
    "PullFile",
    "PulledEvent",
    "RenderError",
    "Stringout",
    "Subclip",
    "Transcript",
    "UploadError",
    "Version",
    "Video",
    "WaitTimeoutError",
    "WebhookError",
    "verify_webhook",
]
