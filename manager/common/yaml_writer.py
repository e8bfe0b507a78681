"""Writes all of Copyhold's YAML, so that kubectl and parsers of YAML 1.1 and 1.2 read it back unchanged.

PyYAML alone quotes only what YAML 1.1 would misread. It leaves `y`, `1234e56` and `0o7` unquoted, which kubectl reads as a
boolean and as numbers.
"""

from collections.abc import Callable
from typing import Any

import yaml

from copyhold.policy.kube.deep_json import DeepValue
from copyhold.policy.kube.yaml_scalars import looks_like_number, scalar

_UNFOLDED = 1 << 30


def to_yaml(value: Any) -> str:
    """One document for people, with the keys in their order, and a text of several lines as a block."""
    return _dump(value, _READABLE)


def compact_yaml(value: Any, *, width: int = _UNFOLDED, sort_keys: bool = False, flow: bool = False) -> str:
    """One document in PyYAML's layout, which is faster to write. Lines are folded at `width`."""
    return _dump(value, _COMPACT, width=width, sort_keys=sort_keys, flow=flow)


def template_yaml(value: Any) -> str:
    """The result of the filter `toyaml`. It may be a part of a target's data, so it must not change between releases."""
    return _dump(value, _TEMPLATE)


def _dump(value: Any, dumper: type[Any], *, width: int = _UNFOLDED, sort_keys: bool = False, flow: bool = False) -> str:
    # The lint rule allows only this call.
    return yaml.dump(value, Dumper=dumper, width=width, sort_keys=sort_keys, default_flow_style=flow, allow_unicode=True)  # noqa: TID251


def _dumper(base: type[Any], style: Callable[[str], str | None]) -> type[Any]:
    """A dumper without anchors. `style` returns the quoting style of a string, or None to let PyYAML choose."""

    def string(dumper: Any, value: str) -> Any:
        return dumper.represent_scalar("tag:yaml.org,2002:str", text := str(value), style=style(text))

    made: type[Any] = type("Dumper", (base,), {"ignore_aliases": lambda _self, _data: True})
    made.add_representer(str, string)
    made.add_multi_representer(str, string)
    made.add_representer(DeepValue, lambda dumper, deep: string(dumper, deep.text))  # too deep for PyYAML
    return made


def _is_ambiguous(text: str) -> bool:
    return not isinstance(scalar(text), str) or looks_like_number(text)


def _readable(text: str) -> str | None:
    if "\n" in text and text.replace("\n", "").isprintable():
        return "|"
    return '"' if not text.isprintable() or _is_ambiguous(text) else None


_READABLE = _dumper(yaml.SafeDumper, _readable)  # libyaml would escape emoji
_COMPACT = _dumper(yaml.CSafeDumper, lambda text: "'" if _is_ambiguous(text) else None)
_TEMPLATE = _dumper(yaml.CSafeDumper, lambda text: None if isinstance(scalar(text), str) else "'")
