"""Shortens the Ready message to the line that `kubectl get` shows."""

import re

from copyhold.policy.kube.conditions import cut

SUMMARY = 110
"""The length of a summary. With a name of 63 characters, `kubectl get` is then under 200 columns wide."""


_USUAL_NAME = 20  # a longer name and namespace shorten the summary, because `kubectl get -A` shows both


_SHORTEST_SUMMARY = 60


_DETAILS = tuple(
    re.compile(pattern)
    for pattern in (
        r"(?:^|(?<=: ))spec\.resources\[\d+\][^\s,:]*(?:, line [^:]*)?: ",  # the field path
        r" \(for [^()]*\)",  # the targets
        r"(?<=\?) If not, (?:create it|an administrator must)[^;]*",  # the second remedy for a misspelt ServiceAccount
        r"(?<=namespaces) \([^()]* more\)",  # an incomplete list of namespaces
        r"(?<=: )(?:[A-Z][a-z]+)+: ",  # the reason
        r"(?<=: )(?:[A-Z][A-Za-z0-9.]+ [^\s:]+/[^\s:]+: )(?=ServiceAccount )",  # the object that a ServiceAccount may not read
        r"; if it is optional, .*",  # the second remedy for a missing value
        r" \([a-z0-9-]+(?:, [a-z0-9-]+)*\)(?=: )",  # a complete list of namespaces
    )
)
"""The details that a summary drops if it is too long, in this order."""


def summary(message: str, title: str, name: str) -> str:
    """A Ready message on one short line. `title` is how messages name the parent, and `name` is its namespace and name."""
    width = max(SUMMARY - max(len(name) - _USUAL_NAME, 0), _SHORTEST_SUMMARY)
    text = " ".join(message.removeprefix(f"{title}: ").split())
    for detail in _DETAILS:
        if len(text) > width:
            text = detail.sub("", text)
    return cut(text, width)
