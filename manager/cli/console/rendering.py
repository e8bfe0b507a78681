"""Renders the console's templates. Jinja2 escapes every value."""

import re
from collections.abc import Mapping
from datetime import datetime
from itertools import starmap
from typing import Any
from unicodedata import category

from aiohttp import web
from jinja2 import ChainableUndefined, Environment, PackageLoader, pass_context
from jinja2.runtime import Context
from markupsafe import Markup

from copyhold.apis.problems import Problem
from copyhold.manager.cli.console.remedies import for_browser
from copyhold.manager.cli.console.rules.names import result_name, rollout_name
from copyhold.manager.client.permits.parameters import format_value
from copyhold.manager.client.permits.terms import approvers, automatic_and_start
from copyhold.manager.common.yaml_writer import to_yaml
from copyhold.manager.permits.status import count_approvals, obstacle, phase_end, who
from copyhold.policy.kube.timestamps import format_time, span
from copyhold.policy.permits.audit.ending import ending_of, is_overdue
from copyhold.policy.permits.audit.excess import excess_of
from copyhold.policy.permits.end.untraceable import untraceable_note
from copyhold.policy.permits.permissions.access import for_review, namespaces_of
from copyhold.policy.permits.status.fields import time_limit
from copyhold.policy.permits.status.period import period_of
from copyhold.policy.wording.lists import counted, some

_JOINERS = "\N{ZERO WIDTH JOINER}\N{ZERO WIDTH NON-JOINER}"  # Persian, Indic scripts and emoji need them
_CODE_OR_TIME = re.compile(r"(`[^`\n]+`|(?<!\S)\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ)")


def visible(text: str) -> str:
    """Replace the characters that could hide or reorder what a reviewer reads."""

    def replaced(found: re.Match[str]) -> str:
        return "\N{REPLACEMENT CHARACTER}" if category(found[0]) in ("Cc", "Cf", "Cs") else found[0]

    return re.sub(f"[^\t\n\r -~{_JOINERS}]", replaced, text)


def _utc(time: datetime | str) -> Markup:
    """A time in UTC, or nothing. The script converts it to the browser's time zone."""
    stamp = format_time(time) if isinstance(time, datetime) else re.sub(r"\.\d+Z", "Z", str(time or ""))
    text = stamp.replace("T", " ").replace("Z", " UTC")
    return Markup('<time datetime="{0}" title="{1}">{1}</time>').format(stamp, text) if stamp else Markup()


def breakable(text: str) -> Markup:
    """The escaped text. A line may break before the @ and after the dots of an e-mail address, and after the colons of a name."""

    def word(found: str) -> Markup:
        return Markup("<wbr>").join(re.split(r"(?=@)|(?<=[.:])(?=\w)", found) if re.search("@|^system:", found) else [found])

    return text if isinstance(text, Markup) else Markup(" ").join(map(word, str(text).split(" ")))


def coded(message: str) -> Markup:
    """A message of Copyhold, with its backticks as code and its times as local times. It is not for a user's text."""

    def piece(number: int, text: str) -> Markup:
        if number % 2 == 0:
            return breakable(text)
        return Markup("<code>{}</code>").format(text[1:-1]) if text.startswith("`") else _utc(text)

    return Markup().join(starmap(piece, enumerate(_CODE_OR_TIME.split(str(message)))))


@pass_context
def _format_message(context: Context, message: Problem | str) -> Markup:
    """Format a message for the page. The API server's prefix is removed from a denial by Copyhold's webhook."""
    text = str(message).split('copyhold.dev" denied the request: ', 1)[-1] if isinstance(message, Problem) else str(message)
    return coded(for_browser(text, shared=bool(context.get("page")) and context["page"].is_shared))


_TEMPLATES = Environment(
    loader=PackageLoader(__package__),
    autoescape=True,
    undefined=ChainableUndefined,
    trim_blocks=True,
    lstrip_blocks=True,
    auto_reload=False,
)
_TEMPLATES.filters |= {each.__name__: each for each in (approvers, count_approvals, counted, format_value, phase_end)}
_TEMPLATES.filters |= {
    each.__name__: each for each in (automatic_and_start, breakable, for_review, namespaces_of, obstacle, some)
}
_TEMPLATES.filters |= {each.__name__: each for each in (coded, ending_of, excess_of, is_overdue, period_of, untraceable_note)}
_TEMPLATES.filters |= {
    "explained": _format_message,
    "result_name": result_name,
    "rollout_name": rollout_name,
    "span": span,
    "time_limit": time_limit,
    "utc": _utc,
    "who": who,
    "yaml": to_yaml,
}


def html(template_name: str, status: int, values: Mapping[str, Any]) -> web.Response:
    """The response with a rendered template."""
    text = visible(_TEMPLATES.get_template(f"{template_name}.html").render(values))
    return web.Response(text=text, content_type="text/html", status=status)
