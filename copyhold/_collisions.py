"""Finds the user's modules that Python would import instead of Copyhold's top-level packages."""

import sys
from functools import cache
from importlib.util import find_spec
from pathlib import Path

PACKAGES = ("apis", "policy", "manager")


@cache  # an error is not cached
def check_collisions() -> None:
    """Raise an ImportError that names each colliding file or folder. No module is executed."""
    advice = [
        f"Rename {place}: it has the same name as Copyhold's package `{name}`."
        for name in PACKAGES
        if (place := _collision(name))
    ]
    if advice:
        raise ImportError(" ".join(["Copyhold cannot be imported.", *advice]))


def _collision(name: str) -> str | None:
    """The module that `import name` would return, unless it is Copyhold's."""
    if module := sys.modules.get(name):
        origin = getattr(module, "__file__", None)
        if origin is None:
            return repr(module)
    elif (spec := find_spec(name)) and spec.origin:
        origin = spec.origin
    else:
        return None  # the installation is incomplete, and the import reports that
    file = Path(origin).absolute()
    if file.stem != "__init__":
        return str(file)
    # Any copy of Copyhold is accepted: pytest can load the plugin from one, and the other packages from a checkout.
    roots = {file.parents[1], file.resolve().parents[1]}
    if Path(__file__).parents[1] in roots:  # needs no file, so it also works in a frozen program
        return None
    return None if any((root / "copyhold" / "__init__.py").exists() for root in roots) else str(file.parent)
