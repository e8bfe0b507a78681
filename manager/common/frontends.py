"""The field manager and the terminal output that the commands share with the web console."""

import sys

from copyhold.apis.problems import Problem

MANAGER = "copyhold-cli"
"""The field manager of the commands' patches."""


def plain(text: str) -> str:
    """Return the text as one line without control characters, because names and messages come from manifests."""
    return "".join(letter if letter.isprintable() else "\N{REPLACEMENT CHARACTER}" for letter in text.replace("\n", " "))


def report_retry(problem: Problem) -> None:
    """Print on stderr that a watch was interrupted."""
    print(plain(f"copyhold: {problem}: trying again"), file=sys.stderr, flush=True)
