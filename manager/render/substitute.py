"""Substitutes `${X}` references in manifests and in the text fields of a Helm chart. It runs in the worker.

    ${NAME}     the value as text, anywhere in a string or a map key
    ${{NAME}}   the value parsed as YAML, if the reference is the whole string; an empty value is null
    $${NAME}    the literal text ${NAME}

Each string is scanned once, so references inside a value are not expanded. An undeclared reference is left unchanged.
"""

import re
from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Any

import orjson

from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.common import yaml_reader
from copyhold.manager.render import wire
from copyhold.manager.render.group import expand
from copyhold.manager.render.tree import Path, Tree, step
from copyhold.policy.substitution import EXPRESSION, Values, is_null

_REFERENCE = re.compile(r"\$\$?\{(?:\{[^{}]*\}|[^{}]*)\}")

_MARKS = tuple(map(chr, range(0xE000, 0xE100)))
"""Unicode private-use characters. One of them marks the references while the YAML is parsed."""


class Substitution:
    """Substitutes the references of one job. `most` limits the total characters of the substituted values.

    `scalars` are the paths at which an expression gave a number or a boolean.
    """

    def __init__(self, values: Values, most: int) -> None:
        self.scalars: list[Path] = []
        self._values = values
        self._left = self._most = most
        self._known: dict[str, tuple[Any, int]] = {}

    def text(self, source: str, escape: Callable[[str], str] = str) -> str:
        """Replace the references in a text, passing each value through `escape`. Raises Invalid and Blocked."""
        return _REFERENCE.sub(lambda match: self._text(match[0], escape), source) if "$" in source else source

    def words(self, source: str, escape: Callable[[str], str] = str) -> str:
        """Like `text`, for a field that is always a string. A text that is only `${{X}}` is treated as `${X}`."""
        whole = EXPRESSION.fullmatch(source)
        return self.text(f"${{{whole[1]}}}" if whole and self._values.of(whole[1]) is not None else source, escape)

    def value(self, source: str) -> Any:
        """Substitute a string of a manifest. A string that is only `${{X}}` gives the value parsed as YAML."""
        whole = EXPRESSION.fullmatch(source)
        return self._read(whole[1], source) if whole else self.text(source)

    def tree(self, node: Any, path: Path = ()) -> Any:
        """Substitute all strings in a JSON value. Problems name the field."""
        if isinstance(node, str):
            return self._leaf(node, path) if "$" in node else node
        if isinstance(node, list):
            return self._list(node, path)
        if not isinstance(node, dict):
            return node
        made: Tree = {}
        for key, item in node.items():
            name = self.at(_field(path), self.text, key) if "$" in key else key
            if name in made:
                raise Invalid(Reason.PARAMETERS_UNRESOLVED, f"{_field(path)}: two keys of this map become the same: rename one")
            made[name] = self.tree(item, (*path, name))
        return made

    def at[What](self, place: str, work: Callable[[str], What], source: str) -> What:
        """Return `work(source)`, and add `place` to the message of a problem."""
        try:
            return work(source)
        except (Invalid, Blocked) as problem:
            raise type(problem)(problem.reason, f"{place}: {problem.message}") from None

    def yaml(self, source: str) -> str:
        """Parse YAML, then replace its references, and return JSON. A value therefore cannot change the YAML structure.

        An unquoted scalar gets its YAML type (`port: ${PORT}` is a number), but always remains a scalar.
        """
        if not _REFERENCE.search(source):
            return source
        mark = next((mark for mark in _MARKS if mark not in source), "")
        if not mark:
            raise Invalid(
                Reason.PARAMETERS_UNRESOLVED, f"the text contains each of the characters U+E000 to U+{ord(_MARKS[-1]):X}"
            )
        held: list[str] = []

        def hold(match: re.Match[str]) -> str:
            held.append(match[0])
            return f"{mark}{len(held) - 1}{mark}"

        def written(marked: str) -> str:
            return re.sub(f"{mark}([0-9]+){mark}", lambda match: held[int(match[1])], marked)

        def plain(marked: str) -> Any:
            return self._plain(written(marked)) if mark in marked else yaml_reader.scalar(marked)

        def quoted(marked: str) -> Any:
            return self.value(written(marked)) if mark in marked else marked

        try:
            read = yaml_reader.document(_REFERENCE.sub(hold, source), self._most, yaml_reader.Scalars(plain, quoted))
        except yaml_reader.Unreadable as error:
            raise Invalid(Reason.PARAMETERS_UNRESOLVED, f"line {error.line}: {error.message}") from None
        return orjson.dumps(read).decode()

    def _list(self, items: list[Any], path: Path) -> list[Any]:
        """An entry whose expression is null is left out, because the API server would store an empty value for it."""
        made: list[Any] = []
        for item in items:
            value = self.tree(item, (*path, len(made)))
            if value is not None or item is None:
                made.append(value)
        return made

    def _leaf(self, source: str, path: Path) -> Any:
        made = self.at(_field(path), self.value, source)
        if not isinstance(made, str):
            self.scalars.extend(_scalars(made, path))
        return made

    def _text(self, reference: str, escape: Callable[[str], str]) -> str:
        if reference.startswith("$$"):
            return reference[1:]
        value = None if reference.startswith("${{") else self._values.of(reference[2:-1])
        if value is None:
            return reference
        self._spend(len(value))
        return escape(value)

    def _plain(self, source: str) -> Any:
        if EXPRESSION.fullmatch(source):
            return self.value(source)
        replaced = self.text(source)
        found = yaml_reader.scalar(replaced)
        return replaced if found is None else found

    def _read(self, name: str, source: str) -> Any:
        """The value of a parameter, parsed as YAML. A value that YAML reads as a comment, such as `#fff`, stays a string."""
        value = self._values.of(name)
        if value is None:
            return source
        if name not in self._known:
            try:
                found = yaml_reader.document(value, self._most)
            except yaml_reader.Unreadable as error:
                message = (
                    f"YAML cannot read the value of parameter {name}: {error.message}: correct it, or refer to it as ${{{name}}}"
                )
                raise Invalid(Reason.PARAMETERS_UNRESOLVED, message) from None
            read = value if found is None and not is_null(value) else found
            self._known[name] = read, len(orjson.dumps(read))
        read, size = self._known[name]
        self._spend(size)
        return read

    def _spend(self, size: int) -> None:
        self._left -= size
        if self._left < 0:
            message = f"the substituted values have more than {self._most} characters together: refer to large ones less often"
            raise Invalid(Reason.PARAMETERS_UNRESOLVED, message)


def manifests(sources: list[Tree], values: Values, limits: wire.WorkerLimits) -> list[Tree]:
    """Substitute `resources.manifests`, keeping nulls. Return {"manifest": JSON, "source", "scalars"} for each document.

    Raises Invalid and Blocked.
    """
    substitution = Substitution(values, limits.job)
    answers: list[Tree] = []
    size = 0
    for index, source in enumerate(sources):
        substitution.scalars = []
        made = substitution.tree(source, (index,))
        scalars = [path[1:] for path in substitution.scalars]
        for manifest, place, paths in expand(made, f"manifests[{index}]", scalars, ""):
            written = _encode(manifest, place)
            size += len(written)
            if len(written) > limits.document or size > limits.job:
                bound = f"more than {limits.document} bytes, or {limits.job} with those before it"
                raise Invalid(Reason.PARAMETERS_UNRESOLVED, f"{place}: {bound}: make it smaller")
            answers.append({"manifest": orjson.Fragment(written), "source": place, "scalars": paths})
    return answers


def _encode(manifest: Tree, place: str) -> bytes:
    try:
        return orjson.dumps(manifest)
    except orjson.JSONEncodeError:  # a nested value adds its depth to that of the manifest
        raise Invalid(Reason.PARAMETERS_UNRESOLVED, f"{place}: nested too deeply: make it flatter") from None


def chart(texts: Tree, values: Values, limits: wire.WorkerLimits) -> Tree:
    """Substitute the fields of a `manager.render.documents.ChartTexts`. Raises Invalid and Blocked, with the field's name."""
    substitution = Substitution(values, limits.job)
    predefined = Substitution(replace(values, given={}), limits.job)
    return {
        "plain": {name: substitution.at(name, substitution.words, text) for name, text in texts["plain"].items()},
        "guarded": {name: predefined.at(name, predefined.words, text) for name, text in texts["guarded"].items()},
        "values": substitution.at("values", substitution.yaml, texts["values"]),
        "sets": [
            [
                substitution.at(f"setValues[{index}]", lambda part: substitution.words(part, _escape_for_set), part)
                for part in pair
            ]
            for index, pair in enumerate(texts["sets"])
        ],
    }


_MEANINGFUL = re.compile(r"[\\,{}\[\]=.]")


def _escape_for_set(value: str) -> str:
    """Escape a value for `helm --set`, so that it cannot become a list or another assignment."""
    return _MEANINGFUL.sub(r"\\\g<0>", value)


def _field(path: Path) -> str:
    """A field as kubectl writes it: `[0].spec.cidr`."""
    return "".join(f"[{part}]" if isinstance(part, int) else step(part) for part in path).removeprefix(".")


def _scalars(value: Any, path: Path) -> Iterator[Path]:
    """Yield the paths of the numbers and booleans in a value."""
    if isinstance(value, dict):
        for key, item in value.items():
            yield from _scalars(item, (*path, key))
    elif isinstance(value, list):
        for index, item in enumerate(value):
            yield from _scalars(item, (*path, index))
    elif isinstance(value, bool | int | float):
        yield path
