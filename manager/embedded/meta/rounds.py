"""Keeps generated names stable when a request is handled again after a webhook call."""

from contextvars import ContextVar

NAMES: ContextVar[dict[str, str] | None] = ContextVar("names", default=None)
"""The names that were made up for the objects of a request, by where and from what. None: it is handled once."""
