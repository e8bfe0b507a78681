"""The rules of the shared console: redirects, the choice of an account, the texts of a provider, and the eviction of sessions."""

import re
from collections.abc import Iterable, Mapping, Sequence

SESSIONS_PER_USER = 5
LONGEST_PATH = 600
"""The path is a part of the parameter `state`, whose length some providers limit. A permit's page needs up to 370."""

LONGEST_DESCRIPTION = 400
QUOTED_LENGTH = 8
"""A text quotes a credential if they share this many consecutive characters."""


def local_path(target: str) -> str:
    """The target if it is a page of the console, and else the start page. Browsers read `//host` and `/\\host` as a host."""
    is_page = re.fullmatch(r"/(permits|request|resources)([/?][\w.~%/?&=+:@,;*!$'()-]*)?|/\?[\w.~%&=+-]*", target, re.ASCII)
    return target if is_page and len(target) <= LONGEST_PATH and not re.search(r"/(\.|%2e){1,2}(/|\?|$)", target, re.I) else "/"


def displaced(users: Sequence[str], new: str, limit: int) -> list[int]:
    """The sessions that end when a user signs in. `users` has the user of each session, the least recently used one first.

    A sign-in is never refused, so that forgotten sessions cannot lock out a reviewer. A user's own sessions end first.
    """
    own = [index for index, user in enumerate(users) if user == new]
    order = own + [index for index, user in enumerate(users) if user != new]
    return order[: max(len(own) + 1 - SESSIONS_PER_USER, len(users) + 1 - limit, 0)]


def account_prompt(configuration: Mapping[str, object]) -> str:
    """The `prompt` that lets a user choose another account. Okta and Keycloak lack `select_account`, and Google lacks `login`."""
    supported = configuration.get("prompt_values_supported")
    is_advertised = isinstance(supported, list) and "select_account" in supported
    return "select_account" if is_advertised or configuration.get("issuer") == "https://accounts.google.com" else "login"


def error_description(answer: Mapping[str, object], credentials: Iterable[str]) -> str:
    """The provider's description of an error as one short line, or "" if it quotes a part of a credential."""
    text = answer.get("error_description")
    if not isinstance(text, str):
        return ""
    for credential in filter(None, credentials):
        starts = range(max(len(credential) - QUOTED_LENGTH, 0) + 1)
        if any(credential[start : start + QUOTED_LENGTH] in text for start in starts):
            return ""
    printable = "".join(character if character.isprintable() else " " for character in text[:LONGEST_DESCRIPTION])
    return " ".join(printable.split())
