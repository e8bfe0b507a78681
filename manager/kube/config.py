"""Finds the API server and the credentials for it, in a kubeconfig or in the Pod's ServiceAccount."""

import asyncio
import json
import os
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path
from typing import Any, cast

from apis.problems import Invalid, Problem, Unavailable
from apis.reasons import Reason
from manager.kube.auth.plugin import EXEC_TIMEOUT
from manager.kube.auth.renewal import PACE, RENEW_MARGIN, REREAD, Kubeconfig, TokenFile
from manager.kube.auth.resolve import resolve
from manager.transport.endpoint import As, Endpoint
from manager.transport.proxy import Proxy, Url, from_environment, parse_proxy, parse_url
from manager.transport.tls import client_context, present, trust

__all__ = ["EXEC_TIMEOUT", "PACE", "RENEW_MARGIN", "REREAD", "Kubeconfig", "TokenFile"]
__all__ += ["from_kubeconfig", "in_cluster", "load", "main", "read"]

ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")
"""Where a Pod finds its token and the cluster's CA."""

DEFAULT = "~/.kube/config"


async def load(kubeconfig: str | None = None, context: str | None = None, *, allow_as: bool = False) -> Endpoint:
    """The API server from the first of: `kubeconfig` or `context`, KUBECONFIG, the Pod's ServiceAccount, `~/.kube/config`.

    A request can impersonate only one user. Set `allow_as` if the caller's requests have no impersonation headers; otherwise a
    kubeconfig user with `as` is refused. Raises Invalid, or Unavailable if an exec plugin or an OIDC issuer fails.
    """
    named = kubeconfig or os.environ.get("KUBECONFIG")
    host = os.environ.get("KUBERNETES_SERVICE_HOST")
    if not named and context is None and host and (ACCOUNT / "token").exists():
        return in_cluster(host, int(os.environ.get("KUBERNETES_SERVICE_PORT") or 443))
    return await from_kubeconfig(named or DEFAULT, context, allow_as=allow_as)


def in_cluster(host: str, port: int, account: Path = ACCOUNT) -> Endpoint:
    """The API server as a Pod reaches it. Raises Invalid if the ServiceAccount's files or a proxy variable cannot be used."""
    try:
        authority = (account / "ca.crt").read_text(errors="replace")
        tls = client_context(authority)
    except (OSError, ValueError) as error:
        why = getattr(error, "strerror", error)
        raise Invalid(Reason.INVALID, f"{account}/ca.crt cannot be read ({why}): mount a ServiceAccount token") from error
    home = account / "namespace"
    namespace = home.read_text().strip() if home.exists() else ""
    endpoint = Endpoint(host, port, tls=tls, credentials=TokenFile(account / "token"), namespace=namespace)
    return endpoint.through(_proxy(Url("https", host.lower(), port), {"ca": authority}))


async def from_kubeconfig(paths: str, context: str | None, *, allow_as: bool = False) -> Endpoint:
    """The server of a context, or of the current context, in files that are separated as in KUBECONFIG. See `load`."""
    found = await resolve(paths, context)
    url = cast(Url, parse_url(found["server"]))  # `resolve` has validated it
    tls = client_context(found["ca"], insecure=found["insecure"]) if url.scheme == "https" else None
    if tls is not None and found["certificate"]:
        present(tls, found["certificate"], found["key"])
    endpoint = Endpoint(
        url.host,
        url.port,
        tls=tls,
        server_name=found["server_name"] or "",
        prefix=url.path.rstrip("/"),
        credentials=Kubeconfig(paths, context, tls, found),
        namespace=found.get("namespace", ""),
    ).through(_proxy(url, found))
    if (who := found.get("impersonate")) is None:
        return endpoint
    if not allow_as:
        raise Invalid(
            Reason.INVALID,
            f"{who['entry']}: `as` cannot be used with this command, because the command uses impersonation itself;"
            " use a context whose user has no `as`",
        )
    credentials = As(endpoint.credentials, who["user"], tuple(who["groups"]), who["uid"], tuple(who["extra"]))
    return replace(endpoint, credentials=credentials)


def _proxy(server: Url, found: dict[str, Any]) -> Proxy | None:
    """`proxy-url` wins over the environment. As in kubectl, the cluster's TLS settings also verify an https:// proxy."""
    proxy = parse_proxy(found["proxy"], "`proxy-url`") if "proxy" in found else from_environment(server, os.environ)
    if proxy is None or proxy.url.scheme != "https":
        return proxy
    tls = client_context(insecure=found.get("insecure", False))
    if found["ca"]:
        trust(tls, found["ca"])
    return replace(proxy, tls=tls)


def read(paths: str, context: str | None) -> dict[str, Any]:
    """The blocking form of `resolve`. It also works while an event loop is running. Raises Invalid, Unavailable."""
    with ThreadPoolExecutor(1) as thread:
        return thread.submit(asyncio.run, resolve(paths, context)).result()


def main() -> None:
    """Print the result of `read` as JSON. The arguments are the kubeconfig and, optionally, the context."""
    try:
        found = read(sys.argv[1], sys.argv[2] if len(sys.argv) > 2 else None)
    except Problem as problem:
        found = {"unavailable" if isinstance(problem, Unavailable) else "invalid": problem.message}
    json.dump(found, sys.stdout)


if __name__ == "__main__":
    main()
