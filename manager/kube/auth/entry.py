"""Typed access to one mapping of a kubeconfig. Errors name the file, the entry and the field, and never quote a value."""

import base64
from collections.abc import Mapping
from dataclasses import field, replace
from pathlib import Path
from typing import Any

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.common.decoding import decode_text

_TYPES = {str: "a string", bool: "true or false", list: "a list", dict: "a mapping"}


@value_class
class Entry:
    """A mapping in `file`. `title` names the entry, such as `user 'alice'`, and `prefix` is the mapping's path inside it."""

    file: Path
    title: str
    values: Mapping[str, Any] = field(repr=False)
    prefix: str = ""

    def __str__(self) -> str:
        return ": ".join(filter(None, (f"kubeconfig {self.file}", self.title)))

    def invalid(self, key: str, problem: str) -> Invalid:
        """The error for a field. `problem` continues a sentence that starts with the field's name."""
        return Invalid(Reason.INVALID, f"{self}: `{self.prefix}{key}` {problem}")

    def text(self, key: str) -> str:
        """A string; empty if it is absent or null. Raises Invalid, as all methods do."""
        return self._checked(key, self.values.get(key), str)

    def required(self, key: str) -> str:
        """A string that must not be empty."""
        if not self.text(key):
            raise self.invalid(key, "is missing; set it")
        return self.text(key)

    def flag(self, key: str) -> bool:
        """A boolean; false if it is absent."""
        return self._checked(key, self.values.get(key), bool)

    def texts(self, key: str) -> list[str]:
        """A list of strings."""
        return [self._checked(f"{key}[{index}]", item, str) for index, item in enumerate(self._items(key))]

    def child(self, key: str) -> Entry:
        """A nested mapping; empty if it is absent."""
        return self._nested(key, self.values.get(key))

    def children(self, key: str) -> list[Entry]:
        """A list of mappings."""
        return [self._nested(f"{key}[{index}]", item) for index, item in enumerate(self._items(key))]

    def read(self, key: str) -> str:
        """The content of the file that a field names. The error omits the path: users paste keys and tokens there by mistake."""
        try:
            return decode_text((self.file.parent / self.text(key)).read_bytes(), "replace")
        except (OSError, ValueError) as error:
            why = getattr(error, "strerror", None) or "invalid path"
        raise self.invalid(key, f"names a file that cannot be read ({why}); set a path, absolute or relative to the kubeconfig")

    def pem(self, key: str) -> str | None:
        """The content of the field `KEY-data`, or else of the file that `KEY` names. None if neither is set."""
        if not (data := self.text(f"{key}-data")):
            return self.read(key) if self.text(key) else None
        try:
            return decode_text(base64.b64decode("".join(data.split()), validate=True), "replace")
        except ValueError:
            raise self.invalid(f"{key}-data", "is not valid base64; set it to the output of `base64 < FILE`") from None

    def pem_field(self, key: str) -> str:
        """The name of the field that `pem` reads."""
        return f"{key}-data" if self.text(f"{key}-data") else key

    def _items(self, key: str) -> list[Any]:
        return self._checked(key, self.values.get(key), list)

    def _nested(self, key: str, value: Any) -> Entry:
        return replace(self, values=self._checked(key, value, dict), prefix=f"{self.prefix}{key}.")

    def _checked[T](self, key: str, value: Any, kind: type[T]) -> T:
        if value is None:
            return kind()
        if not isinstance(value, kind):
            raise self.invalid(key, f"has the wrong type; change it to {_TYPES[kind]}")
        return value
