"""Parses and formats Kubernetes quantities exactly as the API server does (`k8s.io/apimachinery/pkg/api/resource`).

A quantity is a signed decimal number, optionally followed by a decimal suffix (`n u m k M G T P E`), a binary suffix (`Ki Mi Gi
Ti Pi Ei`) or an exponent (`e3`, `E-2`).

    parse("1000m") -> 1        parse("1024Mi") -> 1Gi      parse("1.5Gi") -> 1536Mi
    parse("0.5")   -> 500m     parse("1e4")    -> 10e3     parse("0.1n")  -> 1n

The server stores a number in one of two forms, which affects its results: *small* (64 bits and a power of ten) or *big* (a
decimal, rounded away from zero to nano). Only a small quantity can be an integer, so `1Ei` and `1.5Gi` are not integers.
"""

from dataclasses import dataclass
from enum import StrEnum
from typing import Final

LONGEST: Final = 4_000
"""The maximum length of a text, and of a number in digits. The server has no such limit, so its memory can be exhausted."""

INT64_MIN: Final = -(2**63)
INT64_MAX: Final = 2**63 - 1
NANO: Final = -9

_SMALL_DIGITS = 18  # this many digits always fit into 64 bits
_BINARY_DIGITS = 15
_DIGITS = frozenset("0123456789")
_LETTERS = frozenset("eEinumkKMGTP")


class NotAQuantity(ValueError):
    """A text is not a quantity, or a result would have more than `LONGEST` digits. The message never quotes the text."""


class QuantityFormat(StrEnum):
    """The notation of a quantity. A parsed quantity keeps the notation of its text."""

    DECIMAL = "DecimalSI"
    BINARY = "BinarySI"
    EXPONENT = "DecimalExponent"


_DECIMAL = {"n": -9, "u": -6, "m": -3, "": 0, "k": 3, "M": 6, "G": 9, "T": 12, "P": 15, "E": 18}
_BINARY = {"Ki": 10, "Mi": 20, "Gi": 30, "Ti": 40, "Pi": 50, "Ei": 60}
_DECIMAL_OF = {power: suffix for suffix, power in _DECIMAL.items()}
_BINARY_OF = {power: suffix for suffix, power in _BINARY.items()} | {0: ""}


@dataclass(frozen=True, slots=True, eq=False)
class Quantity:
    """`unscaled` times ten to the `exponent`. Quantities are equal if their values are. `text` is the canonical form, if known.

    `big` is True if the server would store the number in the big form.
    """

    unscaled: int
    exponent: int = 0
    format: QuantityFormat = QuantityFormat.DECIMAL
    big: bool = False
    text: str = ""

    def __str__(self) -> str:
        return self.text or _canonical_text(self)

    def __eq__(self, other: object) -> bool:
        return self.compare(other) == 0 if isinstance(other, Quantity) else NotImplemented

    def __hash__(self) -> int:
        return hash(_reduced(self.unscaled, self.exponent))

    @property
    def sign(self) -> int:
        """-1, 0 or 1."""
        return (self.unscaled > 0) - (self.unscaled < 0)

    def compare(self, other: Quantity) -> int:
        """Compare the exact values. Returns -1, 0 or 1 for less, equal or greater."""
        if self.sign != other.sign:
            return 1 if self.sign > other.sign else -1
        sizes = _magnitude(self), _magnitude(other)
        if self.sign == 0 or sizes[0] != sizes[1]:
            # Numbers of different magnitude are not scaled to a common exponent, which could need two billion digits.
            return self.sign * ((sizes[0] > sizes[1]) - (sizes[0] < sizes[1]))
        low = min(self.exponent, other.exponent)
        mine, theirs = (_in_units(each, low) for each in (self, other))
        return (mine > theirs) - (mine < theirs)

    def add(self, other: Quantity) -> Quantity:
        """The exact sum, in the format of this one unless it is zero. Raises NotAQuantity when it has too many digits."""
        format_ = self.format if self.unscaled else other.format
        if not (self.big or other.big):
            total = _small_sum(self, other)
            if total is not None:
                return Quantity(*total, format_)
        low = min(self.exponent, other.exponent)
        return Quantity(_in_units(self, low) + _in_units(other, low), low, format_, big=True)

    def sub(self, other: Quantity) -> Quantity:
        """The exact difference. See `add`."""
        return self.add(other.negated())

    def negated(self) -> Quantity:
        """The quantity with the opposite sign."""
        return Quantity(-self.unscaled, self.exponent, self.format, self.big)

    def integer(self) -> int | None:
        """The value as an int64, or None if the server does not treat it as one: a fraction, too large, or in the big form."""
        if self.big or self.exponent < 0:
            return None
        scaled = _scaled(self.unscaled, self.exponent)
        return scaled if scaled is not None and INT64_MIN <= scaled <= INT64_MAX else None

    def approximate(self) -> float:
        """The server's approximation as a double. It is infinite if the value is too large."""
        try:
            base = float(self.unscaled)
        except OverflowError:
            base = float("inf") * self.sign
        return base if self.exponent == 0 else base * _power_of_ten(self.exponent)

    def rounded_up(self, exponent: int) -> Quantity:
        """Rounded away from zero to a multiple of ten to the `exponent` (-3 for milli)."""
        if self.exponent >= exponent and not self.big:
            return self
        return Quantity(_round_to(self, exponent), exponent, self.format, self.big)


def of(number: int, format_: QuantityFormat = QuantityFormat.DECIMAL) -> Quantity:
    """The quantity of an int64."""
    return Quantity(number, 0, format_)


def parse(text: str) -> Quantity:
    """Parse a quantity. Raises NotAQuantity, also for an empty text and for spaces."""
    if not text or len(text) > LONGEST:
        raise NotAQuantity("a quantity has 1 to 4000 characters" if text else "an empty string is not a quantity")
    if text == "0":
        return Quantity(0, text=text)
    negative, whole, fraction, suffix = _split(text)
    power, format_ = _parse_suffix(suffix)
    return _small(text, negative, whole, fraction, power, format_) or _big(negative, whole, fraction, power, format_)


def _split(text: str) -> tuple[bool, str, str, str]:
    """The sign, the digits before and after the point, and the suffix. Each may be missing in the text."""
    start = 1 if text[0] in "+-" else 0
    point = _end_of(text, start, _DIGITS)
    whole = text[start:point]
    end = _end_of(text, point + 1, _DIGITS) if text[point : point + 1] == "." else point
    letters = _end_of(text, end, _LETTERS)
    signed = letters + 1 if text[letters : letters + 1] in ("+", "-") else letters
    if _end_of(text, signed, _DIGITS) < len(text):
        raise NotAQuantity("a quantity is a number followed by a suffix or an exponent")
    return text[0] == "-", whole, text[point + 1 : end], text[end:]


def _end_of(text: str, start: int, allowed: frozenset[str]) -> int:
    end = start
    while end < len(text) and text[end] in allowed:
        end += 1
    return end


def _parse_suffix(suffix: str) -> tuple[int, QuantityFormat]:
    """The power (of two for a binary suffix, otherwise of ten) and the format of a suffix."""
    if suffix in _DECIMAL:
        return _DECIMAL[suffix], QuantityFormat.DECIMAL
    if suffix in _BINARY:
        return _BINARY[suffix], QuantityFormat.BINARY
    digits = suffix[1:].removeprefix("-").removeprefix("+") if suffix[:1] in ("e", "E") else ""
    if digits and len(suffix) - len(digits) <= 2 and _end_of(digits, 0, _DIGITS) == len(digits):
        power = int(suffix[1:])
        if abs(power) < 2**31 - LONGEST:
            return power, QuantityFormat.EXPONENT
    raise NotAQuantity("a quantity's suffix is one of n u m k M G T P E, Ki Mi Gi Ti Pi Ei, or an exponent like e3")


def _small(text: str, negative: bool, whole: str, fraction: str, power: int, format_: QuantityFormat) -> Quantity | None:
    """The number in the server's small form, or None if the server would use the big form."""
    whole = whole.lstrip("0") or "0"
    exponent, factor, room = power, 1, _SMALL_DIGITS - len(whole) - len(fraction)
    if format_ is QuantityFormat.BINARY:
        # A power of two has about three tenths as many decimal digits as its exponent.
        exponent, factor, room = 0, 1 << power, -1 if fraction else _BINARY_DIGITS - len(whole) - power * 3 // 10 - 1
    exponent -= len(fraction)
    if room < 0 or exponent < NANO:
        return None
    digits = whole + fraction
    value = int(digits)
    if value * factor > INT64_MAX:
        return None
    canonical = (
        value & 7 != 0
        if format_ is QuantityFormat.BINARY
        else exponent % 3 == 0 and digits[0] != "0" and not digits.endswith("000")
    )
    # The server keeps the text unchanged if it passes this rough test, so "+5" and "1.500" stay as they are.
    return Quantity((-value if negative else value) * factor, exponent, format_, text=text if canonical else "")


def _big(negative: bool, whole: str, fraction: str, power: int, format_: QuantityFormat) -> Quantity:
    """The number in the big form, rounded to nano. A binary quantity is capped at the largest int64.

    A suffix without digits (`Ei`) is an error here, although it means zero in the small form (`Mi`).
    """
    if not whole + fraction:
        raise NotAQuantity("a quantity needs at least one digit")
    value = int(whole + fraction)
    if format_ is QuantityFormat.BINARY:
        value, power = value << power, 0
    exact = Quantity(value, power - len(fraction))
    if value:
        exact = Quantity(_round_to(exact, NANO), NANO)
    if format_ is QuantityFormat.BINARY:
        if exact.compare(Quantity(INT64_MAX)) > 0:
            exact = Quantity(INT64_MAX)
        elif value and exact.compare(Quantity(1)) < 0:
            format_ = QuantityFormat.DECIMAL
    return Quantity(-exact.unscaled if negative else exact.unscaled, exact.exponent, format_, big=True)


def _small_sum(left: Quantity, right: Quantity) -> tuple[int, int] | None:
    """The mantissa and the exponent of the sum, or None if anything exceeds 64 bits."""
    if right.unscaled == 0:
        return left.unscaled, left.exponent
    if left.unscaled == 0:
        return right.unscaled, right.exponent
    low = min(left.exponent, right.exponent)
    scaled = [_scaled(each.unscaled, each.exponent - low) for each in (left, right)]
    if any(each is None or not INT64_MIN <= each <= INT64_MAX for each in scaled):
        return None
    total = sum(each for each in scaled if each is not None)
    return (total, low) if INT64_MIN <= total <= INT64_MAX else None


def _scaled(number: int, power: int) -> int | None:
    """`number` times ten to the `power`, or None if that certainly exceeds 64 bits."""
    if number == 0:
        return 0
    return None if power > _SMALL_DIGITS else number * 10**power


def _in_units(quantity: Quantity, exponent: int) -> int:
    """The number in units of ten to a lower `exponent`."""
    power = quantity.exponent - exponent
    if quantity.unscaled == 0:
        return 0
    if power + quantity.unscaled.bit_length() * 3 // 10 > LONGEST:
        raise NotAQuantity("the result has more than 4000 digits")
    return quantity.unscaled * int(10**power)


def _round_to(quantity: Quantity, exponent: int) -> int:
    """The number in units of ten to the `exponent`, rounded away from zero."""
    if quantity.exponent >= exponent:
        return _in_units(quantity, exponent)
    power = exponent - quantity.exponent
    size = abs(quantity.unscaled)
    if size == 0:
        return 0
    shorter = 1 if power > LONGEST * 2 else -(-size // 10**power)
    return quantity.sign * shorter


def _magnitude(quantity: Quantity) -> int:
    """The number of digits before the decimal point, which is zero or negative for a fraction."""
    return _digit_count(abs(quantity.unscaled)) + quantity.exponent if quantity.unscaled else 0


def _digit_count(number: int) -> int:
    """The number of decimal digits of a positive number. `str` cannot be used, because it refuses long numbers."""
    guess = max((number.bit_length() - 1) * 30103 // 100000, 1)
    while 10**guess <= number:
        guess += 1
    return guess


def _reduced(number: int, exponent: int, base: int = 10) -> tuple[int, int]:
    """Divide out all factors of `base`, and add their count to `exponent`."""
    if number == 0:
        return 0, 0
    while number % base == 0:
        number //= base
        exponent += 1
    return number, exponent


def _power_of_ten(power: int) -> float:
    """Ten to the `power` as Go's `math.Pow10` computes it, from two table entries. That is not always the nearest double."""
    if power < -323 or power > 308:
        return 0.0 if power < 0 else float("inf")
    far, near = divmod(abs(power), 32)
    return float(f"1e{far * 32}") * float(f"1e{near}") if power >= 0 else float(f"1e-{far * 32}") / float(f"1e{near}")


def _canonical_text(quantity: Quantity) -> str:
    """The canonical form: exact, without a fraction, and with the largest possible suffix.

    As on the server, a suffix that does not exist (for `1000E`) is left out.
    """
    if quantity.unscaled == 0:
        return "0"
    if quantity.format is QuantityFormat.BINARY:
        whole = Quantity(_round_to(quantity, 0))
        if abs(whole.unscaled) >= 1024 and whole.compare(quantity) == 0:
            number, power = _reduced(whole.unscaled, 0, 1024)
            return f"{number}{_BINARY_OF.get(power * 10, '')}"
    number, power = _reduced(quantity.unscaled, quantity.exponent)
    number, power = number * int(10 ** (power % 3)), power - power % 3
    if quantity.format is QuantityFormat.EXPONENT:
        return f"{number}e{power}" if power else str(number)
    return f"{number}{_DECIMAL_OF.get(power, '')}"
