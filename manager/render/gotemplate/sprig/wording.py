"""The string functions that work on words: case conversion, initials, wrapping and abbreviation."""

import re

from copyhold.manager.render.gotemplate.bounds import ExecutionBudget
from copyhold.manager.render.gotemplate.function import Functions
from copyhold.manager.render.gotemplate.sprig import letters
from copyhold.manager.render.gotemplate.sprig.table import INT, STRING, growing, plain, slow
from copyhold.manager.render.gotemplate.value import encoded, string


def camelcase(text: str) -> str:
    """Convert `some_words` to `SomeWords`. A word in all capitals keeps only its first capital."""
    text = letters.runes(text)
    start = next((index for index, character in enumerate(text) if not _is_connector(character)), len(text))
    if start == len(text):
        return text + text[-1:]  # as in sprig, the last connector is doubled
    made = [text[:start]]
    before, shouting = letters.upper_one(text[start]), letters.is_upper(text[start])
    for character in text[start + 1 :]:
        after = character
        if _is_connector(before) and not _is_connector(character):
            shouting, after = letters.is_upper(character), letters.upper_one(character)
        else:
            if not _is_connector(before) and shouting:
                shouting = letters.is_upper(character)
                after = letters.lower_one(character) if shouting else character
            made.append(before)
        before = after
    return "".join([*made, before])


def _is_connector(character: str) -> bool:
    return character in "-_" or character in letters.SPACES


def snakecase(text: str) -> str:
    """`FirstName` as `first_name`."""
    return _join_words(text, "_")


def kebabcase(text: str) -> str:
    """`FirstName` as `first-name`."""
    return _join_words(text, "-")


# Each character is mapped to a class letter, and words are matched in those letters: C is a space, D is `-` or `_`, P is other
# punctuation, U is an upper-case letter, A is any other letter, N is a number, and O is anything else.
_WORDS = re.compile(
    r"(?P<connector>[CD]+)|(?P<mark>P[PD]*)|(?P<upper>U+(?=UA)|UU+|UA*)|(?P<letter>A+)|(?P<number>N+)|(?P<other>O+)"
)

Word = tuple[str, str]
_END: Word = ("", "")


def _class(character: str) -> str:
    if _is_connector(character):
        return "C" if character in letters.SPACES else "D"
    for letter, test in (("P", letters.is_punctuation), ("U", letters.is_upper), ("A", _alphabetic), ("N", letters.is_number)):
        if test(character):
            return letter
    return "O"


def _alphabetic(character: str) -> bool:
    """Return True for a letter that is not an ideograph."""
    if not letters.is_letter(character):
        return False
    return not any(first <= ord(character) <= last for first, last in _WORDLESS)


_WORDLESS = ((0x3400, 0x4D85), (0x4E00, 0x9FCC), (0x20000, 0x2B81D))


def _split(text: str) -> list[Word]:
    classes = "".join(map(_class, text))
    return [(found.lastgroup or "", text[found.start() : found.end()]) for found in _WORDS.finditer(classes)]


def _join_words(text: str, connector: str) -> str:
    """Join the words in lower case with the connector. A number belongs to the previous word unless letters follow it."""
    found = [*_split(text), _END]
    made: list[str] = []
    at = 0

    def put() -> None:
        nonlocal at
        made.append(_lower_word(found[at], connector))
        at += 1

    def connect(*without: str) -> None:
        if found[at][0] not in ("connector", "mark", *without):
            made.append(connector)

    while at < len(found) - 2:
        kind = found[at][0]
        put()
        if kind == "number":
            while found[at][0] in ("letter", "number"):
                put()
            connect("")
        elif kind not in ("connector", "mark"):
            if found[at][0] != "number":
                connect()
            elif at < len(found) - 2:
                if found[at + 1][0] == "letter":
                    made.append(connector)
                    put()
                    while found[at][0] in ("letter", "number"):
                        put()
                    connect("")
                else:
                    put()
                    connect()
    return "".join([*made, *(_lower_word(word, connector) for word in found[at:])])


def _lower_word(word: Word, connector: str) -> str:
    kind, text = word
    if kind == "connector":
        return connector * len(text)
    if kind != "upper":
        return text
    return "".join(letters.lower_one(character) if letters.is_upper(character) else character for character in text)


def swapcase(text: str) -> str:
    """Swap upper and lower case. A lower-case letter at the start of a word becomes title case."""
    made, first = [], True
    for character in letters.runes(text):
        if letters.is_upper(character) or letters.is_title(character):
            made.append(letters.lower_one(character))
            first = False
        elif letters.is_lower(character):
            made.append(letters.title_one(character) if first else letters.upper_one(character))
            first = False
        else:
            made.append(character)
            first = character in letters.SPACES
    return "".join(made)


def nospace(budget: ExecutionBudget, text: str) -> str:
    """Remove white space. As in sprig, if the text contains any, each byte is treated as a Latin-1 character."""
    each = encoded(text).decode("latin-1")
    kept = each.translate(_NO_SPACES)
    budget.take(2 * len(each))
    return text if len(kept) == len(each) else kept


_NO_SPACES = dict.fromkeys(map(ord, letters.SPACES))


def initials(text: str) -> str:
    """The first byte of each word, as a character of Latin-1."""
    each = encoded(text).decode("latin-1")
    spaces = letters.SPACES
    return "".join(now for before, now in zip(" " + each, each, strict=False) if before in spaces and now not in spaces)


def abbrev(width: int, text: str) -> str:
    """Shorten the text to at most `width` bytes, ending in three dots if it was cut."""
    return text if width < 4 else _abbreviate(text, 0, width)


def abbrevboth(left: int, right: int, text: str) -> str:
    """Shorten the text to at most `right` bytes, starting near offset `left`. Three dots mark each side that was cut."""
    return text if right < 4 or (left > 0 and right < 7) else _abbreviate(text, left, right)


def _abbreviate(text: str, offset: int, width: int) -> str:
    data = encoded(text)
    if len(data) <= width:
        return text
    kept = width - 3
    offset = min(offset, len(data) - kept)
    if offset <= 4:
        return string(data[:kept] + b"...")
    if width < 7:
        return ""
    if offset + kept >= len(data):
        return string(b"..." + data[-kept:])
    rest = string(data[offset:])
    return "..." + (_abbreviate(rest, 0, kept) if kept >= 4 else "")


def wrap(budget: ExecutionBudget, width: int, text: str) -> str:
    """Wrap the text at `width` bytes. Longer words are not split."""
    return _wrap(budget, text, width, "\n", whole=True)


def wrap_with(budget: ExecutionBudget, width: int, newline: str, text: str) -> str:
    """Wrap the text at `width` bytes, with `newline` between the lines. Longer words are split."""
    return _wrap(budget, text, width, newline or "\n", whole=False)


def _wrap(budget: ExecutionBudget, text: str, width: int, newline: str, *, whole: bool) -> str:
    data, end = encoded(text), encoded(newline)
    width = max(width, 1)
    lines: list[bytes] = []
    made = at = 0
    while len(data) - at > width:
        if data[at : at + 1] == b" ":
            at += 1
            continue
        space = data.rfind(b" ", at, at + width + 1)
        if space < 0 and whole:
            space = data.find(b" ", at + width)
            if space < 0:
                break
        stop = space if space >= 0 else at + width
        lines.append(data[at:stop])
        made += stop - at + len(end)
        budget.take(made)
        at = stop + (space >= 0)
    return string(end.join([*lines, data[at:]]))


WORDING: Functions = {
    function.name: function
    for function in (
        slow("camelcase", camelcase, STRING),
        slow("snakecase", snakecase, STRING),
        slow("kebabcase", kebabcase, STRING),
        slow("swapcase", swapcase, STRING),
        growing("nospace", nospace, STRING),
        slow("initials", initials, STRING),
        plain("abbrev", abbrev, INT, STRING),
        plain("abbrevboth", abbrevboth, INT, INT, STRING),
        growing("wrap", wrap, INT, STRING),
        growing("wrapWith", wrap_with, INT, STRING, STRING),
    )
}
