"""Keeps the Python names of earlier releases importable, with a DeprecationWarning. `deprecated.txt` is the table of names."""

import sys
import warnings
from collections.abc import Callable, Sequence
from copy import copy
from dataclasses import is_dataclass
from functools import reduce, wraps
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import ModuleType
from typing import Any

_LINES = Path(__file__).with_suffix(".txt").read_text(encoding="utf-8").splitlines()
TABLE = {old: new for old, *new in (line.split() for line in _LINES if line and not line.startswith("#"))}
_NAMES: dict[str, dict[str, list[str]]] = {}  # the same rows, by module and name
for _old, _new in TABLE.items():
    _NAMES.setdefault(_old.partition(":")[0], {})[_old.partition(":")[2]] = _new


def _warn(old: str, new: str, stacklevel: int = 3) -> None:
    warnings.warn(f"{old} is deprecated: use {new}", DeprecationWarning, stacklevel=stacklevel)


def _resolve(module: ModuleType, name: str) -> Any:
    """The `__getattr__` of a module that has old names."""
    old = module.__name__
    target, *rest = _NAMES[old].get(name, [name])
    place, _, new = target.rpartition(".")
    place = place or TABLE.get(old, [old])[0]
    if name == "__all__" and not hasattr(module, "__path__") and place != old:  # `from old import *`
        return [each for each in (*vars(import_module(place)), *_NAMES[old]) if each[:1].isalpha()]
    submodule = PathFinder.find_spec(name, vars(module).get("__path__", []))
    if submodule or name.startswith("__") or (place, new) == (old, name) or not hasattr(import_module(place), new):
        raise AttributeError(f"module {old!r} has no attribute {name!r}")
    _warn(f"{old}.{name}", f"{place}.{new}", stacklevel=4)
    if rest and rest[0].startswith("="):
        return getattr(import_module("manager.deprecated"), rest[0][1:])
    value = getattr(import_module(place), new)
    return _with_parameters(value, rest[0].split(",")) if rest else value


def _with_parameters(function: Callable[..., Any], names: list[str]) -> Callable[..., Any]:
    """Wrap a function so that it accepts the parameters of an earlier release.

    A released function filled its argument `following` in place. The wrapper copies the returned Result into that argument.
    """
    import inspect

    present = inspect.signature(function).parameters
    renamed = dict(zip([name for name in names if name != "following"], present, strict=False))
    following = inspect.Parameter("following", inspect.Parameter.POSITIONAL_OR_KEYWORD)
    signature = inspect.Signature([present[renamed[name]].replace(name=name) if name in renamed else following for name in names])

    def fill(following: Any, value: Any) -> Any:
        if following is not None:
            value, result = value if isinstance(value, tuple) else (None, value)
            following.merge(result)
        return value

    def call(*args: Any, **kwargs: Any) -> tuple[Any, Any]:
        given = signature.bind(*args, **kwargs).arguments
        return given.pop("following", None), function(**{renamed[name]: value for name, value in given.items()})

    async def coroutine(*args: Any, **kwargs: Any) -> Any:
        following, value = call(*args, **kwargs)
        return fill(following, await value)

    wrapper: Any = coroutine if inspect.iscoroutinefunction(function) else lambda *args, **kwargs: fill(*call(*args, **kwargs))
    wraps(function)(wrapper).__signature__ = signature  # type: ignore[attr-defined]
    return wrapper  # type: ignore[no-any-return]


def _property(cls: type, old: str, path: str) -> property:
    """An old attribute name. Its current `path` may include other attributes."""
    *through, new = path.split(".")

    def owner(self: object) -> object:
        _warn(f"{cls.__name__}.{old}", f"{cls.__name__}.{path}", stacklevel=4)
        return reduce(getattr, through, self)

    return property(lambda self: getattr(owner(self), new), lambda self, value: object.__setattr__(owner(self), new, value))


def _add_aliases(cls: Any, paths: dict[str, str]) -> None:
    """Keep the old names of a class's attributes, also as keywords of its constructor."""
    init = cls.__init__
    derived = {old for old, path in paths.items() if isinstance(new := getattr(cls, path, None), property) and not new.fset}
    keywords = paths.keys() - derived - set(getattr(getattr(init, "__code__", None), "co_varnames", ()))

    @wraps(init)
    def construct(self: object, *args: Any, **kwargs: Any) -> None:
        if keywords.isdisjoint(kwargs):  # the usual case, which runs for each target
            init(self, *args, **kwargs)
            return
        given = {old: kwargs.pop(old) for old in keywords.intersection(kwargs)}
        for old in [old for old in given if "." not in paths[old]]:
            _warn(f"{cls.__name__}.{old}", f"{cls.__name__}.{paths[old]}")
            kwargs[paths[old]] = given.pop(old)
        init(self, *args, **kwargs)
        for old, value in given.items():
            first = paths[old].partition(".")[0]
            if is_dataclass(self):  # after `dataclasses.replace`, it shares that attribute with the original
                object.__setattr__(self, first, copy(getattr(self, first)))
            object.__setattr__(self, old, value)

    if keywords:
        cls.__init__ = construct
    for old, path in paths.items():
        setattr(cls, old, _property(cls, old, path))


class _Loader(SourceFileLoader):
    """Loads a module of the table. A module that has moved has no file, and only forwards to its new place."""

    def exec_module(self, module: ModuleType) -> None:
        if self.path:
            super().exec_module(module)
        else:
            _warn(self.name, TABLE[self.name][0])
        vars(module)["__getattr__"] = lambda name: _resolve(module, name)
        members = [(*name.split("."), path) for name, (path, *_) in _NAMES[self.name].items() if "." in name]
        for owner in {owner for owner, _, _ in members}:
            _add_aliases(getattr(module, owner), {old: path for of, old, path in members if of == owner})


class _Finder:
    @staticmethod
    def find_spec(name: str, path: Sequence[str] | None, _target: ModuleType | None = None) -> ModuleSpec | None:
        if name not in _NAMES:
            return None
        spec = PathFinder.find_spec(name, path)
        if spec is None or spec.origin is None:  # no origin: a folder that an upgrade left behind
            return ModuleSpec(name, _Loader(name, ""), is_package=any(old.startswith(f"{name}.") for old in _NAMES))
        spec.loader = _Loader(name, spec.origin)
        return spec


sys.meta_path.insert(0, _Finder)
