"""Unicode classes and case as in Go's unicode package: one character maps to one, and invalid bytes become U+FFFD."""

import unicodedata
from typing import Final

SPACES: Final = (
    "\t\n\v\f\r \u0085\u00a0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a"
    "\u2028\u2029\u202f\u205f\u3000"
)
_NO_TEXT: Final = dict.fromkeys(range(56448, 56576), 65533)


def runes(text: str) -> str:
    """Replace invalid UTF-8 bytes with U+FFFD."""
    return text if text.isascii() else text.translate(_NO_TEXT)


def upper(text: str) -> str:
    """Upper case."""
    return text.upper() if text.isascii() else "".join(map(upper_one, runes(text)))


def lower(text: str) -> str:
    """Lower case."""
    return text.lower() if text.isascii() else "".join(map(lower_one, runes(text)))


def upper_one(character: str) -> str:
    """Convert one character to upper case. If that gives several characters, use its title case or leave it unchanged."""
    for made in (character.upper(), character.title()):
        if len(made) == 1:
            return made
    return character


def lower_one(character: str) -> str:
    """Lower case of one character."""
    return character.lower()[0]  # only the dotted capital I gives a second character, the dot


def title_one(character: str) -> str:
    """Convert one character to title case."""
    made = character.title()
    return made if len(made) == 1 else character


def is_upper(character: str) -> bool:
    """Return True for an upper-case letter."""
    return unicodedata.category(character) == "Lu"


def is_lower(character: str) -> bool:
    """Return True for a lower-case letter."""
    return unicodedata.category(character) == "Ll"


def is_title(character: str) -> bool:
    """Return True for a title-case letter, such as the digraph U+01C5."""
    return unicodedata.category(character) == "Lt"


def is_letter(character: str) -> bool:
    """Return True for a letter."""
    return character.isalpha()


def is_number(character: str) -> bool:
    """Return True for a digit or another numeric character."""
    return unicodedata.category(character)[0] == "N"


def is_digit(character: str) -> bool:
    """Return True for a decimal digit."""
    return unicodedata.category(character) == "Nd"


def is_punctuation(character: str) -> bool:
    """Return True for punctuation, which does not include symbols."""
    return unicodedata.category(character)[0] == "P"
