"""Handles the `Impersonate-*` headers, and checks the permissions that each of them needs.

Since Kubernetes 1.36 there are two forms. Constrained impersonation (https://kep.k8s.io/5284) requires `impersonate:<mode>` on
the user, group, extra and so on, and `impersonate-on:<mode>:<verb>` on the requested resource. Legacy impersonation requires
only `impersonate`. The server tries each applicable mode, starting with the one that last worked for this user. If all of them
fail, it returns the error of the first.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from functools import lru_cache
from urllib.parse import unquote

from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.meta.attributes import ACCOUNT_PREFIX, AUTHENTICATED, MASTERS, RequestAttributes, User
from copyhold.manager.apimachinery.meta.causes import quote
from copyhold.manager.apimachinery.meta.status import StatusError, bad_request
from copyhold.manager.embedded.auth.rbac import RbacAuthorizer
from copyhold.manager.embedded.auth.refusal import refusal

Headers = Iterable[tuple[str, str]]
"""The headers of a request. Names are case-insensitive and can repeat."""

ANONYMOUS = "system:anonymous"
UNAUTHENTICATED = "system:unauthenticated"
NODE_PREFIX = "system:node:"
NODES = "system:nodes"
NODE_NAME_EXTRA = "authentication.kubernetes.io/node-name"
GROUP = "authentication.k8s.io"
MANY = 4
"""With at least this many groups or extras, a constrained mode first checks for a wildcard permission."""
REMEMBERED = 10_000

_NODE = re.compile(r"[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*")
_ACCOUNT = re.compile(
    r"system:serviceaccount:([a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?):([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)"
)
_EXTRA = "impersonate-extra-"
_ENCODED = re.compile(r"%(?![0-9a-f]{2})")


class Impersonation:
    """Replaces the sender of a request with the user in its `Impersonate-*` headers."""

    def __init__(self, authorizer: RbacAuthorizer) -> None:
        self._authorizer = authorizer
        self._last_mode: dict[str, _Mode] = {}

    def acting(self, asked: RequestAttributes, headers: Headers) -> User:
        """Return the impersonated user, or `asked.user` if there are no impersonation headers.

        Raises 403 if a permission is missing, and 400 for groups or extras without a user.
        """
        wanted = _requested_user(headers)
        if wanted is None:
            return asked.user
        first: StatusError | None = None
        for mode in self._modes(asked, wanted):
            try:
                user = _Check(self._authorizer, mode, asked).user(wanted)
            except StatusError as error:
                first = first or error
                continue
            self._remember(asked.user.name, mode)
            return user
        # The legacy mode always applies, so `first` is set.
        raise first or refusal(asked)

    def _modes(self, asked: RequestAttributes, wanted: User) -> list[_Mode]:
        fitting = [mode for mode in _MODES if _mode_applies(mode, asked.user, wanted)]
        worked = self._last_mode.get(asked.user.name)
        return sorted(fitting, key=lambda mode: mode is not worked)

    def _remember(self, name: str, mode: _Mode) -> None:
        if len(self._last_mode) >= REMEMBERED:
            self._last_mode.clear()
        self._last_mode[name] = mode


@value_class
class _Mode:
    """An impersonation mode. The legacy mode has an empty name."""

    name: str = ""

    @property
    def verb(self) -> str:
        return f"impersonate:{self.name}" if self.name else "impersonate"


_LEGACY = _Mode()
_MODES = (_Mode("associated-node"), _Mode("arbitrary-node"), _Mode("serviceaccount"), _Mode("user-info"), _LEGACY)


def _mode_applies(mode: _Mode, sender: User, wanted: User) -> bool:
    name_alone = not (wanted.uid or wanted.groups or wanted.extra)
    node, account = _node(wanted.name), _account(wanted.name)
    match mode.name:
        case "associated-node":
            own = sender.extra.get(NODE_NAME_EXTRA, ())
            return name_alone and node is not None and _account(sender.name) is not None and tuple(own) == (node,)
        case "arbitrary-node":
            return name_alone and node is not None
        case "serviceaccount":
            return name_alone and account is not None
        case "user-info":
            return node is None and account is None
    return True


@value_class
class _Check:
    """The authorization checks of one mode for one request, in the real server's order."""

    authorizer: RbacAuthorizer
    mode: _Mode
    asked: RequestAttributes

    def user(self, wanted: User) -> User:
        if self.mode.name:
            on = replace(self.asked, verb=f"impersonate-on:{self.mode.name}:{self.asked.verb}")
            self.authorizer.require(self._hide_node(on))
        groups = self._name(wanted)
        if wanted.uid:
            self._require(GROUP, "uids", wanted.uid)
        self._groups(wanted.groups)
        self._extra(wanted.extra)
        return replace(wanted, groups=_with_implicit_group(wanted.name, groups))

    def _name(self, wanted: User) -> tuple[str, ...]:
        node, account = _node(wanted.name), _account(wanted.name)
        if account is not None:
            namespace, name = account
            self._require(self._group, "serviceaccounts", name, namespace=namespace)
            return wanted.groups or ("system:serviceaccounts", f"system:serviceaccounts:{namespace}")
        if self.mode.name and node is not None:
            self._require(self._group, "nodes", "*" if self.mode.name == "associated-node" else node)
            return (NODES,)
        self._require(self._group, "users", wanted.name)
        return wanted.groups

    def _groups(self, groups: Sequence[str]) -> None:
        if self.mode.name and "" in groups:
            raise self._forbidden("groups", "", "impersonating the empty string group is not allowed")
        if self.mode.name and MASTERS in groups:
            raise self._forbidden("groups", MASTERS, "impersonating the system:masters group is not allowed")
        if self.mode.name and len(groups) >= MANY and self._is_allowed(self._group, "groups", "*"):
            return
        for group in groups:
            self._require(self._group, "groups", group)

    def _extra(self, extra: Mapping[str, tuple[str, ...]]) -> None:
        if self.mode.name:
            if wrong := _extra_error(extra):
                raise self._forbidden("userextras", "", wrong)
            many = len(extra) >= MANY or sum(map(len, extra.values())) >= MANY
            if many and self._is_allowed(GROUP, "userextras", "*", subresource="*"):
                return
        for key, values in extra.items():
            for value in values:
                self._require(GROUP, "userextras", value, subresource=key)

    @property
    def _group(self) -> str:
        """The API group of users, groups and ServiceAccounts. It differs between the constrained modes and the legacy mode."""
        return GROUP if self.mode.name else ""

    def _attributes(
        self, group: str, resource: str, name: str, *, namespace: str = "", subresource: str = ""
    ) -> RequestAttributes:
        asked = RequestAttributes(self.asked.user, self.mode.verb, group, "v1", resource, subresource, namespace, name)
        return self._hide_node(asked)

    def _hide_node(self, asked: RequestAttributes) -> RequestAttributes:
        # The decision applies to every node, so the authorizer must not see the node's name.
        return asked if self.mode.name != "associated-node" else replace(asked, user=replace(asked.user, extra={}))

    def _require(self, group: str, resource: str, name: str, *, namespace: str = "", subresource: str = "") -> None:
        self.authorizer.require(self._attributes(group, resource, name, namespace=namespace, subresource=subresource))

    def _is_allowed(self, group: str, resource: str, name: str, *, subresource: str = "") -> bool:
        return self.authorizer.decide(self._attributes(group, resource, name, subresource=subresource)).allowed

    def _forbidden(self, resource: str, name: str, why: str) -> StatusError:
        return refusal(self._attributes(GROUP, resource, name), why)


def _requested_user(headers: Headers) -> User | None:
    name = uid = ""
    groups: list[str] = []
    extra: dict[str, tuple[str, ...]] = {}
    for header, value in headers:
        lower = header.lower()
        if not lower.startswith("impersonate-"):
            continue
        if lower == "impersonate-user":
            name = name or value
        elif lower == "impersonate-uid":
            uid = uid or value
        elif lower == "impersonate-group":
            groups.append(value)
        elif lower.startswith(_EXTRA):
            key = _decode_key(lower.removeprefix(_EXTRA))
            extra[key] = (*extra.get(key, ()), value)
    wanted = User(name, uid, tuple(groups), extra)
    if not name and (uid or groups or extra):
        raise bad_request(f"requested {_go_repr(wanted)} without impersonating a user name")
    return wanted if name else None


@lru_cache(maxsize=4096)
def _decode_key(key: str) -> str:
    """Decode the percent-encoded key of an extra. A key with invalid encoding is returned unchanged."""
    return key if _ENCODED.search(key) else unquote(key)


def _with_implicit_group(name: str, groups: tuple[str, ...]) -> tuple[str, ...]:
    if name == ANONYMOUS:
        return groups if UNAUTHENTICATED in groups else (*groups, UNAUTHENTICATED)
    return groups if AUTHENTICATED in groups or UNAUTHENTICATED in groups else (*groups, AUTHENTICATED)


@lru_cache(maxsize=4096)
def _node(name: str) -> str | None:
    node = name.removeprefix(NODE_PREFIX)
    return node if node != name and len(node) <= 253 and _NODE.fullmatch(node) else None


@lru_cache(maxsize=4096)
def _account(name: str) -> tuple[str, str] | None:
    """Return the namespace and name in a ServiceAccount's user name, or None for other users."""
    found = _ACCOUNT.fullmatch(name) if name.startswith(ACCOUNT_PREFIX) else None
    return (found[1], found[3]) if found and len(found[3]) <= 253 else None


def _extra_error(extra: Mapping[str, tuple[str, ...]]) -> str:
    for key, values in extra.items():
        if not key:
            return "impersonating the empty string key in extra is not allowed"
        if trouble := _key_error(key):
            return f"impersonating an invalid key in extra is not allowed: extra.key: {trouble}"
        if key != key.lower():
            return f"impersonating a non-lowercase key in extra is not allowed: {quote(key)}"
        if "" in values:
            return "impersonating the empty string value in extra is not allowed"
    return ""


def _key_error(key: str) -> str:
    """Return an error message unless the key is a domain-prefixed path such as `copyhold.dev/parent`."""
    domain, slash, path = key.partition("/")
    if not slash or not domain or not path:
        return f'Invalid value: {quote(key)}: must be a domain-prefixed path (such as "acme.io/foo")'
    if not _NODE.fullmatch(domain):
        return (
            f"Invalid value: {quote(domain)}: a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters,"
            " '-' or '.', and must start and end with an alphanumeric character (e.g. 'example.com', regex used for validation is"
            " '[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')"
        )
    if not re.fullmatch(r"[A-Za-z0-9/\-._~%!$&'()*+,;=:]+", path):
        return f"Invalid value: {quote(path)}: Invalid path (regex used for validation is '[A-Za-z0-9/\\-._~%!$&'()*+,;=:]+')"
    return ""


def _go_repr(user: User) -> str:
    """Format the user like Go's `%#v`, as the real server does in its error message."""
    groups = f"[]string{{{', '.join(map(quote, user.groups))}}}" if user.groups else "[]string(nil)"
    entries = (f"{quote(key)}:[]string{{{', '.join(map(quote, user.extra[key]))}}}" for key in sorted(user.extra))
    extra = f"map[string][]string{{{', '.join(entries)}}}" if user.extra else "map[string][]string(nil)"
    return f"&user.DefaultInfo{{Name:{quote(user.name)}, UID:{quote(user.uid)}, Groups:{groups}, Extra:{extra}}}"
