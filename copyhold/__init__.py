"""Applies groups of Kubernetes objects for a custom resource, records them in its status, and prunes exactly those.

    async with copyhold.connect() as manager:
        result = await manager.reconcile(owner, [copyhold.Group("config", targets=[configmap])])

This module and `copyhold.testing` are the public API. The packages `apis`, `policy` and `manager` are internal.
"""

from importlib import import_module
from typing import TYPE_CHECKING

__all__ = [
    "BlockingManager",
    "Change",
    "ConfigError",
    "Connection",
    "Error",
    "Forbidden",
    "Group",
    "InvalidInput",
    "InvalidOwner",
    "Item",
    "Manager",
    "Policy",
    "Result",
    "Unavailable",
    "connect",
]

if TYPE_CHECKING:
    from manager.api import (
        BlockingManager,
        Change,
        ConfigError,
        Connection,
        Error,
        Forbidden,
        Group,
        InvalidInput,
        InvalidOwner,
        Item,
        Manager,
        Policy,
        Result,
        Unavailable,
        connect,
    )
else:
    # The API is loaded on first use, because pytest imports this package at every start, and so does `python -m copyhold`.
    def __getattr__(name: str) -> object:
        if name not in __all__:
            raise AttributeError(f"module 'copyhold' has no attribute {name!r}")
        return getattr(import_module("manager.api"), name)

    def __dir__() -> list[str]:
        return [*__all__, *(name for name in globals() if name.startswith("__"))]
