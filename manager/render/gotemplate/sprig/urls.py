"""Sprig's `urlParse` and `urlJoin`."""

from collections.abc import Mapping
from typing import Any

from copyhold.manager.render.gotemplate.bounds import ExecutionBudget
from copyhold.manager.render.gotemplate.errors import CallError
from copyhold.manager.render.gotemplate.function import Functions
from copyhold.manager.render.gotemplate.quote import quote
from copyhold.manager.render.gotemplate.sprig.table import NIL_POINTER, STRING, growing
from copyhold.manager.render.gotemplate.value import DICT, encoded, kind
from copyhold.policy.kube import go_url


class Unparsed(ValueError):
    """An invalid URL, with Go's error text."""


def parse(text: str) -> go_url.GoUrl:
    """Parse a Go string as a URL. Raises Unparsed."""
    try:
        return go_url.parse(encoded(text))
    except go_url.UrlError as error:
        raise Unparsed(error.go_message(quote)) from None


def _as_dict(budget: ExecutionBudget, text: str) -> dict[str, Any]:
    budget.step(len(text))
    try:
        url = parse(text)
    except Unparsed as error:
        raise CallError(f"unable to parse url: {error}") from None
    return {
        "scheme": url.scheme,
        "host": url.host,
        "hostname": url.hostname,
        "path": url.path,
        "query": url.query,
        "opaque": url.opaque,
        "fragment": url.fragment,
        "userinfo": url.userinfo or "",
    }


def _part(parts: Mapping[str, Any], name: str) -> str:
    if name not in parts:
        return ""
    value = parts[name]
    if isinstance(value, str):
        return value
    if value is None:
        raise CallError(NIL_POINTER)
    raise CallError(f"unable to parse {name} key, must be of type string, but {kind(value)} found")


def _join(budget: ExecutionBudget, parts: dict[str, Any]) -> str:
    names = ("scheme", "host", "path", "query", "opaque", "fragment", "userinfo")
    scheme, host, path, query, opaque, fragment, user = (_part(parts, name) for name in names)
    size = sum(len(encoded(part)) for part in (scheme, host, path, query, opaque, fragment, user))
    budget.take(3 * size)
    budget.step(size)
    userinfo = None
    if user:
        try:
            userinfo = parse(f"proto://{user}@host").userinfo
        except Unparsed as error:
            raise CallError(f"unable to parse userinfo in dict: {error}") from None
    return go_url.GoUrl(scheme, opaque, userinfo, host, path, query, fragment).text()


FUNCTIONS: Functions = {
    function.name: function for function in (growing("urlParse", _as_dict, STRING), growing("urlJoin", _join, DICT))
}
