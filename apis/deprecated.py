"""Keeps the Python names of earlier releases importable, with a DeprecationWarning. `deprecated.txt` is the table of names."""

import sys
import warnings
from collections.abc import Callable, Sequence
from functools import wraps
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import ModuleType
from typing import Any

_LINES = Path(__file__).with_suffix(".txt").read_text(encoding="utf-8").splitlines()
TABLE = {old: new for old, *new in (line.split() for line in _LINES if line and not line.startswith("#"))}
_MODULES = {old.partition(":")[0] for old in TABLE}


def _warn(old: str, new: str, stacklevel: int = 3) -> None:
    warnings.warn(f"{old} is deprecated: use {new}", DeprecationWarning, stacklevel=stacklevel)


def _locate(module: str, name: str) -> tuple[str, str, list[str]]:
    """The present module and name of an old name, and the rest of its row."""
    moved = TABLE.get(module, [module])[0]
    new, *rest = TABLE.get(f"{module}:{name}", [name])
    place, _, name = new.rpartition(".")
    return place or moved, name, rest


def _resolve(module: ModuleType, name: str) -> Any:
    """The `__getattr__` of a module that has old names."""
    old = module.__name__
    place, new, rest = _locate(old, name)
    submodule = PathFinder.find_spec(name, vars(module).get("__path__", []))
    if submodule or name.startswith("__") or (place, new) == (old, name) or not hasattr(import_module(place), new):
        raise AttributeError(f"module {old!r} has no attribute {name!r}")
    _warn(f"{old}.{name}", f"{place}.{new}", stacklevel=4)
    if rest and rest[0].startswith("="):
        return getattr(import_module("manager.deprecated"), rest[0][1:])
    value = getattr(import_module(place), new)
    return _with_parameters(value, rest[0].split(",")) if rest else value


def _with_parameters(function: Callable[..., Any], names: list[str]) -> Callable[..., Any]:
    """Wrap a function so that it accepts its released parameters. `following` receives the Result that is now returned."""
    import inspect

    present = list(inspect.signature(function).parameters.values())
    parameters = [each.replace(name=name) for each, name in zip(present, [n for n in names if n != "following"], strict=False)]
    if "following" in names:
        parameters.insert(names.index("following"), inspect.Parameter("following", inspect.Parameter.POSITIONAL_OR_KEYWORD))
    signature = inspect.Signature(parameters)
    keywords = dict(zip([name for name in names if name != "following"], (each.name for each in present), strict=False))

    def fill(following: Any, value: Any) -> Any:
        if following is not None:
            value, result = value if isinstance(value, tuple) else (None, value)
            following.merge(result)
        return value

    def call(*args: Any, **kwargs: Any) -> tuple[Any, Any]:
        given = signature.bind(*args, **kwargs).arguments
        return given.pop("following", None), function(**{keywords[name]: value for name, value in given.items()})

    async def coroutine(*args: Any, **kwargs: Any) -> Any:
        following, value = call(*args, **kwargs)
        return fill(following, await value)

    wrapper: Any = coroutine if inspect.iscoroutinefunction(function) else lambda *args, **kwargs: fill(*call(*args, **kwargs))
    wraps(function)(wrapper).__signature__ = signature  # type: ignore[attr-defined]
    return wrapper  # type: ignore[no-any-return]


def _alias(cls: Any, old: str, path: str) -> None:
    """Keep the old name of an attribute, and of the constructor's keyword for it. `path` may lead through other attributes."""
    from inspect import unwrap

    *through, new = path.split(".")
    init = cls.__init__

    def owner(self: object) -> object:
        _warn(f"{cls.__name__}.{old}", f"{cls.__name__}.{path}", stacklevel=4)
        for name in through:
            self = getattr(self, name)
        return self

    @wraps(init)
    def construct(self: object, *args: Any, **kwargs: Any) -> None:
        if old in kwargs:
            _warn(f"{cls.__name__}({old}=)", f"{cls.__name__}({new}=)")
            kwargs[new] = kwargs.pop(old)
        init(self, *args, **kwargs)

    setattr(cls, old, property(lambda self: getattr(owner(self), new), lambda self, value: setattr(owner(self), new, value)))
    if new in getattr(getattr(unwrap(init), "__code__", None), "co_varnames", ()) and not through:
        cls.__init__ = construct


class _Loader(SourceFileLoader):
    """Loads a module of the table. A module that has moved has no file, and only forwards to its new place."""

    def exec_module(self, module: ModuleType) -> None:
        if self.path:
            super().exec_module(module)
        else:
            _warn(self.name, TABLE[self.name][0])
        vars(module)["__getattr__"] = lambda name: _resolve(module, name)
        for old, (new, *_) in TABLE.items():
            if old.startswith(f"{self.name}:") and "." in (member := old.partition(":")[2]):
                owner, name = member.split(".")
                _alias(getattr(module, owner), name, new)


class _Finder:
    @staticmethod
    def find_spec(name: str, path: Sequence[str] | None, _target: ModuleType | None = None) -> ModuleSpec | None:
        if name not in _MODULES:
            return None
        spec = PathFinder.find_spec(name, path)
        if spec is None or spec.origin is None:  # no origin: a folder that an upgrade left behind
            return ModuleSpec(name, _Loader(name, ""), is_package=any(old.startswith(f"{name}.") for old in _MODULES))
        spec.loader = _Loader(name, spec.origin)
        return spec


sys.meta_path.insert(0, _Finder)
