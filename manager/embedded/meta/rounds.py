"""Keeps generated names stable when a request is handled again after a webhook call."""

from contextvars import ContextVar

NAMES: ContextVar[dict[str, str] | None] = ContextVar("names", default=None)
"""The names generated for a request, by resource, namespace and prefix. None if the request is handled only once."""
