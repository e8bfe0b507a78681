"""The rules of the shared console: where a browser may be redirected after a sign-in, and which sessions a new one evicts."""

import re
from collections.abc import Sequence

SESSIONS_PER_USER = 5
LONGEST_PATH = 600
"""The path is a part of the parameter `state`, whose length some providers limit. A permit's page needs up to 370."""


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
