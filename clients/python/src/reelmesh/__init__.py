"""The Python client for Reelmesh. Start with `Client`."""

from .client import Client
from .errors import (
    ApiError,
    Error,
    NetworkError,
    NotFoundError,
    RenderError,
    UploadError,
    WaitTimeoutError,
    WebhookError,
)
from .models import Approval, Comment, Folder, Grade, Link, Lut, Proxy, Stringout, Subclip, Transcript, Version, Video
from .webhook import verify_webhook

__version__ = "0.3.0"

__all__ = [
    "ApiError",
    "Approval",
    "Client",
    "Comment",
    "Error",
    "Folder",
    "Grade",
    "Link",
    "Lut",
    "NetworkError",
    "NotFoundError",
    "Proxy",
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
