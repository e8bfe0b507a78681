"""Turns a context of a kubeconfig into validated connection settings and current credentials."""

import os
import re
import traceback
from typing import Any

from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.auth import oidc, plugin
from copyhold.manager.kube.auth.entry import Entry
from copyhold.manager.kube.auth.files import Selection, select
from copyhold.manager.transport.proxy import basic, parse_proxy, parse_url
from copyhold.manager.transport.tls import client_context, present

SERVER_NAME = re.compile(r"[\w:-]{1,63}(\.[\w-]{1,63})*\.?", re.ASCII)


async def resolve(paths: str, context: str | None) -> dict[str, Any]:
    """The settings of a context, with the content of the files that it names. Runs its exec plugin or refreshes its ID token.

    The keys `proxy`, `namespace`, `impersonate`, `reread`, `fallback` and `warnings` exist only if they are set.
    Raises Invalid, Unavailable.
    """
    try:
        selection = select(paths, context)
        cluster, impersonate = _cluster(selection.cluster), _impersonation(selection.user)
        found = cluster | await _credentials(selection)
    except Problem as problem:
        # A chained error of a parser or of the operating system may quote a value.
        problem.__cause__ = problem.__context__ = None
        raise
    except ValueError as error:  # such as a string that is not valid Unicode
        place = traceback.extract_tb(error.__traceback__)[-1]
        why = f"{type(error).__name__} in {os.path.basename(place.filename)}:{place.lineno}"
    else:
        optional = {"namespace": selection.namespace, "impersonate": impersonate, "warnings": _warnings(selection, found)}
        return found | {"context": selection.name} | {key: value for key, value in optional.items() if value}
    raise Invalid(Reason.INVALID, f"kubeconfig {paths} has a value that cannot be used ({why}); check it with `kubectl version`")


def resolve_server(paths: str, context: str | None) -> dict[str, Any]:
    """The settings of a context, without its user. Runs no plugin. Raises Invalid."""
    selection = select(paths, context)
    return _cluster(selection.cluster) | {"context": selection.name, "namespace": selection.namespace, "certificate": None}


def read_authority(paths: str, context: str | None, server: str) -> str:
    """The current CA of a context, or nothing if it has none. Runs no plugin. Raises Invalid."""
    cluster = select(paths, context).cluster
    if cluster.text("server") != server:
        raise cluster.invalid("server", "has changed; restart Copyhold to connect to the new server")
    return cluster.pem("certificate-authority") or ""


def _warnings(selection: Selection, found: dict[str, Any]) -> list[str]:
    """The unsafe settings that Copyhold accepts, unlike kubectl."""
    cluster, url = selection.cluster, parse_url(found["server"])
    if url is not None and url.scheme == "http":
        problem = f"`server` starts with http://, so the credentials of {selection.user.title} are sent unencrypted"
        return [f"{cluster}: {problem}; use https://, or remove the credentials"] if found["authorization"] else []
    problem = (
        f"`insecure-skip-tls-verify` overrides `{cluster.pem_field('certificate-authority')}`, so the server is not verified"
    )
    return [f"{cluster}: {problem}; remove `insecure-skip-tls-verify`"] if found["insecure"] and found["ca"] else []


def _cluster(cluster: Entry) -> dict[str, Any]:
    url = parse_url(cluster.required("server"))
    if url is None or url.scheme not in ("http", "https"):
        raise cluster.invalid("server", "is not a valid URL; write it as https://HOST:PORT")
    name, proxy = cluster.text("tls-server-name"), cluster.text("proxy-url")
    if name and not SERVER_NAME.fullmatch(name):
        raise cluster.invalid("tls-server-name", "is not a host name; set it to a name in the server's certificate")
    if proxy:
        parse_proxy(proxy, f"{cluster}: `proxy-url`")
    authority = cluster.pem("certificate-authority")
    if authority is not None:
        try:
            client_context(authority)
        except ValueError:
            problem = "contains no PEM certificate; set it to the certificate authority of the cluster"
            raise cluster.invalid(cluster.pem_field("certificate-authority"), problem) from None
    return {
        "server": cluster.text("server"),
        "server_name": name or None,
        "insecure": cluster.flag("insecure-skip-tls-verify"),
        "ca": authority,
    } | ({"proxy": proxy} if proxy else {})


async def _credentials(selection: Selection) -> dict[str, Any]:
    """As in kubectl, a token or a password wins over an auth provider, and any static credential wins over an exec plugin."""
    user = selection.user
    source, authorization = _static(user)
    certificate = user.pem("client-certificate")
    key = user.pem("client-key") if certificate is not None else None
    found: dict[str, Any] = {"authorization": authorization, "certificate": certificate, "key": key, "expires": None}
    pair = user.pem_field("client-certificate")
    if not authorization and user.child("auth-provider").values:
        source = "auth-provider.config.id-token"
        found |= await oidc.credentials(user, selection.user_name)
    elif not authorization and certificate is None and user.child("exec").values:
        source = pair = "exec"
        found |= await plugin.credentials(user, selection.cluster)
    elif user.text("tokenFile") or user.text("client-certificate") or (certificate and user.file.is_file()):
        found["reread"] = True
    if user.text("tokenFile") and source == "token":
        found["fallback"] = True
    if not fits_header(found["authorization"] or ""):
        raise user.invalid(
            source, "provides a token with a line break or another character that is not allowed; correct the token"
        )
    if found["certificate"] is not None:
        try:
            present(client_context(insecure=True), found["certificate"], found["key"] or "")  # only parses the pair
        except ValueError:
            problem = "provides no PEM client certificate with a matching, unencrypted key; check the certificate and the key"
            raise user.invalid(pair, problem) from None
    return found


def _static(user: Entry) -> tuple[str, str | None]:
    """The field that provides the Authorization header, and the header's value."""
    token = user.text("token").strip()
    if user.text("tokenFile"):
        try:
            if content := user.read("tokenFile").strip():
                return "tokenFile", f"Bearer {content}"
            raise user.invalid("tokenFile", "names an empty file; write the token to that file")
        except Invalid:
            if not token:  # otherwise `token` is the fallback
                raise
    if token:
        return "token", f"Bearer {token}"
    username, password = user.text("username"), user.text("password")
    return "username", basic(username.encode(), password.encode()) if username else None


def _impersonation(user: Entry) -> dict[str, Any]:
    extra = user.child("as-user-extra")
    pairs = [(str(key), value) for key in extra.values for value in extra.texts(key)]
    fields = {"as": [user.text("as")], "as-uid": [user.text("as-uid")], "as-groups": user.texts("as-groups")}
    for key, values in (fields | {"as-user-extra": [value for _, value in pairs]}).items():
        if not all(map(fits_header, values)):
            raise user.invalid(key, "has a character that is not allowed in a header; use printable ASCII characters")
        if any(values) and not user.text("as"):
            raise user.invalid(key, "is set without `as`; set `as` to the user to impersonate")
    if not user.text("as"):
        return {}
    groups = list(filter(None, fields["as-groups"]))
    return {"entry": str(user), "user": user.text("as"), "uid": user.text("as-uid"), "groups": groups, "extra": pairs}


def fits_header(value: str) -> bool:
    """Whether a text can be the value of a header."""
    return value.isascii() and value.isprintable()
