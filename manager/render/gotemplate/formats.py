"""Go's fmt: Sprint, Sprintln and Sprintf."""

import re
from collections.abc import Mapping, Sequence
from functools import lru_cache
from typing import Any, Final

from copyhold.manager.render.gotemplate import verbs
from copyhold.manager.render.gotemplate.bounds import NESTED, ExecutionBudget
from copyhold.manager.render.gotemplate.errors import CallError, Exceeded
from copyhold.manager.render.gotemplate.value import ANY, MISSING, Int64, Map, Named, NamedInt, Object, Sized, Slice, gotype, text
from copyhold.manager.render.gotemplate.verbs import Flags

_LARGEST: Final = 1_000_000  # the maximum width, precision or argument index
_FLAGS: Final = {"+": "plus", "-": "minus", "#": "sharp", " ": "space", "0": "zero"}
_NUMBER: Final = re.compile("[0-9]*")
_VERB: Final = re.compile("%.?", re.DOTALL)
_AS_THEY_ARE: Final[Mapping[str, tuple[type, ...]]] = {"%s": (str,), "%d": (int, Int64), "%v": (str, int, Int64)}
_SHORT: Final = 256  # characters of a pattern that is cached, and of a result that is not charged
_FEW: Final = 8  # arguments that are joined before the size of the result is checked


def sprint(args: list[Any], budget: ExecutionBudget) -> str:
    """Print the arguments, with a space between two adjacent arguments if neither is a string."""
    pieces: list[str] = []
    for number, arg in enumerate(args):
        if number and not isinstance(arg, str) and not isinstance(args[number - 1], str):
            pieces.append(" ")
        pieces.append(text(None if arg is MISSING else arg, budget))
    return _join(pieces, budget)


def sprintln(args: list[Any], budget: ExecutionBudget) -> str:
    """The arguments with spaces between them, and a newline."""
    return _join([" ".join(text(None if arg is MISSING else arg, budget) for arg in args), "\n"], budget)


def sprintf(pattern: str, args: Sequence[Any], budget: ExecutionBudget) -> str:
    """Format the arguments. As in Go, errors in the pattern are written into the result."""
    plain = _python_pattern(pattern, *map(type, args)) if len(pattern) <= _SHORT and len(args) <= _FEW else None
    if plain is None:
        return _Pattern(pattern, args, budget).text()
    made = plain % tuple(args)
    if len(made) >= _SHORT:
        budget.take(len(made))
    return made


@lru_cache(maxsize=256)
def _python_pattern(pattern: str, *types: type) -> str | None:
    """The pattern for Python's `%`, if it only inserts strings and integers as they are. Otherwise None."""
    found = _VERB.findall(pattern)
    if len(found) != len(types) or not all(type_ in _AS_THEY_ARE.get(verb, ()) for verb, type_ in zip(found, types, strict=True)):
        return None
    return _VERB.sub("%s", pattern)


def _join(pieces: list[str], budget: ExecutionBudget) -> str:
    budget.take(sum(map(len, pieces)))
    return "".join(pieces)


class _Pattern:
    """The state of formatting one pattern. `taken` counts the arguments used so far."""

    def __init__(self, pattern: str, args: Sequence[Any], budget: ExecutionBudget) -> None:
        self.pattern = pattern
        self.args = [None if arg is MISSING else arg for arg in args]
        self.printer = _Printer(budget)
        self.at = 0
        self.taken = 0
        self.reordered = False  # an explicit index was used, so extra arguments are not reported
        self.indexed = False  # the last element read was an index
        self.good = True

    def text(self) -> str:
        while self.at < len(self.pattern):
            found = self.pattern.find("%", self.at)
            end = len(self.pattern) if found < 0 else found
            self.printer.write(self.pattern[self.at : end])
            self.at = end + 1
            if found >= 0:
                self._verb()
        if not self.reordered and self.taken < len(self.args):
            extra = [self._describe(arg) for arg in self.args[self.taken :]]
            self.printer.write(f"%!(EXTRA {', '.join(extra)})")
        return _join(self.printer.pieces, self.printer.budget)

    def _describe(self, arg: Any) -> str:
        return "<nil>" if arg is None else f"{gotype(arg)}={text(arg, self.printer.budget)}"

    def _peek(self) -> str:
        return self.pattern[self.at : self.at + 1]

    def _verb(self) -> None:
        self.printer.budget.step(4)  # about the time that a verb takes
        self.good = True
        flags = Flags()
        while self._peek() in _FLAGS:
            setattr(flags, _FLAGS[self._peek()], True)
            self.at += 1
        self.indexed = False
        self._index()
        self._width(flags)
        if self._peek() == "." and self.at + 1 < len(self.pattern):
            self.at += 1
            self._precision(flags)
        if not self.indexed:
            self._index()
        verb = self._peek()
        self.at += 1
        write = self.printer.write
        if "\udc80" <= verb <= "\udcff":
            verb = "\ufffd"
        if not verb:
            write("%!(NOVERB)")
        elif verb == "%":
            write("%")
        elif not self.good:
            write(f"%!{verb}(BADINDEX)")
        elif self.taken >= len(self.args):
            write(f"%!{verb}(MISSING)")
        else:
            if verb in "vw":
                flags.syntax, flags.sharp = flags.sharp, False
                flags.named, flags.plus = flags.plus, False
            self.printer.argument(self.args[self.taken], verb, flags)
            self.taken += 1

    def _index(self) -> None:
        """Read `[n]`, which selects the next argument."""
        self.indexed = False
        if self._peek() != "[":
            return
        self.reordered = True
        self.printer.budget.look(len(self.pattern))
        end = self.pattern.find("]", self.at)
        if end < 0 or len(self.pattern) - self.at < 3:  # Go requires at least the three characters of `[n]`
            self.at += 1
            self.good = False
            return
        inner = self.pattern[self.at + 1 : end]
        self.at = end + 1
        number = _parse_small_number(inner) if inner.isdecimal() and inner.isascii() else None
        self.indexed = number is not None
        if number is not None and 0 < number <= len(self.args):
            self.taken = number - 1
        else:
            self.good = False

    def _width(self, flags: Flags) -> None:
        if self._peek() != "*":
            flags.width = self._number()
            self.good = self.good and not (self.indexed and flags.width is not None)
            return
        self.at += 1
        flags.width = self._star_argument()
        self.indexed = False
        if flags.width is None:
            self.printer.write("%!(BADWIDTH)")
        elif flags.width < 0:
            flags.width, flags.minus, flags.zero = -flags.width, True, False

    def _precision(self, flags: Flags) -> None:
        if self.indexed:
            self.good = False
        self._index()
        if self._peek() != "*":
            flags.precision = self._number() or 0
            return
        self.at += 1
        flags.precision = self._star_argument()
        self.indexed = False
        if flags.precision is None or flags.precision < 0:
            flags.precision = None
            self.printer.write("%!(BADPREC)")

    def _number(self) -> int | None:
        found = _NUMBER.match(self.pattern, self.at)
        digits = found[0] if found else ""
        number = _parse_small_number(digits) if digits else None
        # After a number that is too large, Go ignores the rest of the pattern.
        self.at = len(self.pattern) if digits and number is None else self.at + len(digits)
        return number

    def _star_argument(self) -> int | None:
        if self.taken >= len(self.args):
            return None
        value = self.args[self.taken]
        self.taken += 1
        return int(value) if isinstance(value, int) and not isinstance(value, bool) and abs(value) <= _LARGEST else None


def _parse_small_number(digits: str) -> int | None:
    number = 0
    for digit in digits:
        if number > _LARGEST:
            return None
        number = number * 10 + int(digit)
    return number


class _Printer:
    """Formats values according to a verb."""

    def __init__(self, budget: ExecutionBudget) -> None:
        self.budget = budget
        self.pieces: list[str] = []

    def write(self, text: str) -> None:
        self.budget.take(len(text))
        self.pieces.append(text)

    def argument(self, value: Any, verb: str, flags: Flags) -> None:
        self.budget.take((flags.width or 0) + (flags.precision or 0))
        if value is None:
            self.write(verbs.pad("<nil>", flags) if verb in "Tv" else f"%!{verb}(<nil>)")
        elif verb == "T":
            self.write(verbs.text(gotype(value), "s", flags) or "")
        elif verb == "p" and isinstance(value, list | dict):
            raise CallError("the verb %p is not supported: a value has no address here")
        elif verb == "w" and isinstance(value, list | dict):  # %w is for errors, so Go rejects the container as a whole
            self.write(f"%!w({gotype(value)}=")
            self.value(value, "v", flags, NESTED)
            self.write(")")
        else:
            self.value(value, verb, flags, NESTED)

    def value(self, value: Any, verb: str, flags: Flags, depth: int) -> None:
        self.budget.step()
        if isinstance(value, list | dict):
            if depth == 0:
                raise Exceeded(f"a value is nested more than {NESTED} levels deep")
            self._container(value, verb, flags, depth - 1)
            return
        if value is None:
            self.write(f"{ANY}(nil)" if flags.syntax else "<nil>")
            return
        if isinstance(value, Object) and (fields := value.fields()):
            self._struct(value, fields, verb, flags, depth)
            return
        if isinstance(value, str) and (flags.syntax or verb in "xXq"):
            self.budget.step(len(value))  # each character is converted separately
        made = _scalar(value, verb, flags)
        if made is None:
            shown = int(value) if isinstance(value, NamedInt) else value
            self.write(f"%!{verb}({gotype(value)}={_scalar(shown, 'v', flags)})")
        else:
            self.write(made)

    def _struct(self, value: Object, fields: Mapping[str, Any], verb: str, flags: Flags, depth: int) -> None:
        self.write(gotype(value) if flags.syntax else "")
        before = "{"
        for name, field in fields.items():
            self.write(before + (f"{name}:" if flags.syntax or flags.named else ""))
            self.value(field, verb, flags, depth)
            before = ", " if flags.syntax else " "
        self.write("}")

    def _container(self, value: list[Any] | dict[str, Any], verb: str, flags: Flags, depth: int) -> None:
        between, (before, after) = (", ", "{}") if flags.syntax else (" ", "[]")
        if flags.syntax:
            before = gotype(value) + before
        elif isinstance(value, dict):
            before = "map["
        if flags.syntax and isinstance(value, Slice | Map) and value.nil:
            self.write(f"{gotype(value)}(nil)")
            return
        self.write(before)
        for number, item in enumerate(sorted(value) if isinstance(value, dict) else value):
            if number:
                self.write(between)
            if isinstance(value, dict):
                self.value(item, verb, flags, depth)
                self.write(":")
                item = value[item]
            self.value(item, verb, flags, depth)
        self.write(after)


def _scalar(value: Any, verb: str, flags: Flags) -> str | None:
    if isinstance(value, Named) and not (isinstance(value, NamedInt) and (flags.syntax or verb not in "vsxXq")):
        return verbs.text(value.text(), verb, flags)
    if isinstance(value, bool):
        return verbs.boolean(value, verb, flags)
    if isinstance(value, int):
        return verbs.integer(value, verb, flags, signed=not isinstance(value, Sized) or value.signed)
    if isinstance(value, float):
        return verbs.real(value, verb, flags)
    return verbs.text(value, verb, flags)


__all__ = ["sprint", "sprintf", "sprintln"]
