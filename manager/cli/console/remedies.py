"""Rewrites the remedies that are written for the command line. Many are stored in a status, where all clients read them."""

import re

_REMEDIES = {
    ", or use --(reason|message)": "",
    "approve it with --duration": "approve it for the duration",
    "(end|withdraw) it with `copyhold permit expire [^`]+`": r"to \1 it, open it from the list of permits",
    "first run `copyhold permit expire [^`]+`": "first end that permit from the list of permits",
    "run `copyhold release KIND/NAME [^`]+` on": "unlock",
    "extend without --reason": "extend it with the same reason",
    "run `copyhold permit retry`": "retry the permit",
    "run `copyhold permit request`": "open Request access",
    "check with `copyhold permit show [^`]+`": "reload this page",
    " with `copyhold confirm`": "",
    "run this command again": "try again",
    " with `copyhold permit( expire)?`": "",
}
_SHARED = {"name the controller's namespace with --keys-namespace": "ask an administrator to check the console's settings"}
"""Replacements for a shared console, whose users cannot change its flags."""


def for_browser(message: str, *, shared: bool) -> str:
    """The message, with the console's pages and inputs in place of commands and flags."""
    for pattern, text in (_REMEDIES | _SHARED if shared else _REMEDIES).items():
        message = re.sub(pattern, text, message)
    return message
