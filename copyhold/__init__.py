"""Applies groups of Kubernetes objects for a custom resource, records them in its status, and prunes exactly those.

    with copyhold.connect() as manager:  # or `async with`, and `await`
        result = manager.reconcile(owner, [copyhold.Group("config", targets=[configmap])])

This module and `copyhold.testing` are the public API. The subpackages `apis`, `policy` and `manager` are internal.
"""

TYPE_CHECKING = False  # not imported from `typing`: `python -m copyhold` runs this file with the current folder on the path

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
    "KubernetesObject",
    "Manager",
    "Policy",
    "Result",
    "Unavailable",
    "connect",
]

if TYPE_CHECKING:
    from copyhold.manager.api import (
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
        KubernetesObject,
        Manager,
        Policy,
        Result,
        Unavailable,
        connect,
    )

    __version__: str
else:
    # The API is loaded on first use, because pytest imports this package at every start, and so does `python -m copyhold`.
    def __getattr__(name: str) -> object:
        if name == "__version__":
            return _version()
        if name not in __all__:
            raise AttributeError(f"module 'copyhold' has no attribute {name!r}")
        from copyhold.manager import api

        return getattr(api, name)

    def _version() -> str:
        from importlib.metadata import PackageNotFoundError, version

        try:
            return version("copyhold")
        except PackageNotFoundError:
            return "0+unknown"

    def __dir__() -> list[str]:
        return [*__all__, "__version__", *(name for name in globals() if name.startswith("__"))]
