"""No message about a permit sends the user of the console to a command line."""

import ast
import re
from pathlib import Path

from copyhold.manager.cli.console.remedies import for_browser

ROOT = Path(__file__).parents[3]
SOURCES = (
    "policy/permits/**/*.py",
    "manager/permits/[cvw]*/*.py",
    "manager/permits/s*/*.py",
    "manager/client/permits/transition.py",
)
COMMAND = re.compile(r" --[a-z]|`copyhold permit")
NOT_FOR_THE_USER = (
    "could not check whether another permit",  # a warning of the webhook, which the console does not show
    "--force-conflicts",  # a flag of Helm
    "--allow-service-account",  # the rest are flags of the controller
    "--platform",
    "--trusted-role",
)


def messages(path: Path) -> list[str]:
    """The strings of a module, without its docstrings, and with a word in place of each value."""
    text = re.sub(r"\{program\(\)\}", "copyhold permit", path.read_text())
    nodes = list(ast.walk(ast.parse(text)))
    skipped = {node.value for node in nodes if isinstance(node, ast.Expr)}
    joined = [node.values for node in nodes if isinstance(node, ast.JoinedStr)]
    skipped.update(*joined)
    plain = [[node] for node in nodes if isinstance(node, ast.Constant) and node not in skipped]
    return ["".join(str(part.value) if isinstance(part, ast.Constant) else "x" for part in parts) for parts in joined + plain]


def test_each_command_and_flag_in_a_message_is_rewritten() -> None:
    """A new message that names a command or a flag needs a row in the rewrite table."""
    found = [text for source in SOURCES for path in ROOT.glob(source) for text in messages(path) if COMMAND.search(text)]
    shown = [for_browser(text, shared=True) for text in found if not any(part in text for part in NOT_FOR_THE_USER)]
    assert len(shown) > 8
    assert list(filter(COMMAND.search, shown)) == []


def test_console_flag_is_shown_only_to_the_user_who_started_the_console() -> None:
    message = "no keys: name the controller's namespace with --keys-namespace"
    assert for_browser(message, shared=False) == message
    assert for_browser(message, shared=True).startswith("no keys: ask an administrator")
