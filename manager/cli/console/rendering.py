"""Renders the console's templates. Jinja2 escapes every value."""

import re
from collections.abc import Mapping
from datetime import datetime
from typing import Any
from unicodedata import category

from aiohttp import web
from jinja2 import ChainableUndefined, Environment, PackageLoader

from apis.problems import Problem
from manager.cli.permit.describe import approvers, automatic_and_start
from manager.cli.permit.prompts import format_value
from manager.permits.status import count_approvals, obstacle, phase_end, span, who
from manager.yaml_writer import to_yaml
from policy.kube.timestamps import format_time
from policy.permits.risks import risks_of
from policy.permits.schedule import time_limit
from policy.plan.failures import counted

_JOINERS = "\N{ZERO WIDTH JOINER}\N{ZERO WIDTH NON-JOINER}"  # Persian, Indic scripts and emoji need them


def visible(text: str) -> str:
    """Replace the characters that could hide or reorder what a reviewer reads."""

    def replaced(found: re.Match[str]) -> str:
        return "\N{REPLACEMENT CHARACTER}" if category(found[0]) in ("Cc", "Cf", "Cs") else found[0]

    return re.sub(f"[^\t\n\r -~{_JOINERS}]", replaced, text)


def _utc(time: datetime | str) -> str:
    return (format_time(time) if isinstance(time, datetime) else str(time)).replace("T", " ").replace("Z", " UTC")


def _explained(problem: Problem) -> str:
    """The message, without what the API server puts before the words of Copyhold's webhook."""
    return str(problem).split('copyhold.dev" denied the request: ', 1)[-1]


_TEMPLATES = Environment(
    loader=PackageLoader(__package__),
    autoescape=True,
    undefined=ChainableUndefined,
    trim_blocks=True,
    lstrip_blocks=True,
    auto_reload=False,
)
_TEMPLATES.filters |= {each.__name__: each for each in (approvers, count_approvals, counted, format_value, phase_end, risks_of)}
_TEMPLATES.filters |= {each.__name__: each for each in (automatic_and_start, obstacle)}
_TEMPLATES.filters |= {"explained": _explained, "span": span, "time_limit": time_limit, "utc": _utc, "who": who, "yaml": to_yaml}


def html(template_name: str, status: int, values: Mapping[str, Any]) -> web.Response:
    """The response with a rendered template."""
    text = visible(_TEMPLATES.get_template(f"{template_name}.html").render(values))
    return web.Response(text=text, content_type="text/html", status=status)
