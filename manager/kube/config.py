"""Finds the API server and the credentials for it, in a kubeconfig or in the Pod's ServiceAccount."""

import asyncio
import json
import logging
import os
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from functools import cache, partial
from pathlib import Path
from typing import Any, cast

from copyhold.apis.problems import Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.auth.files import select
from copyhold.manager.kube.auth.plugin import EXEC_TIMEOUT
from copyhold.manager.kube.auth.renewal import PACE, RENEW_MARGIN, REREAD, ClusterTls, Kubeconfig, TokenFile
from copyhold.manager.kube.auth.resolve import read_authority, resolve, resolve_server
from copyhold.manager.transport.endpoint import Anonymous, As, Credentials, Endpoint
from copyhold.manager.transport.proxy import Proxy, Url, from_environment, parse_proxy, parse_url
from copyhold.manager.transport.tls import client_context, trust

__all__ = ["EXEC_TIMEOUT", "PACE", "RENEW_MARGIN", "REREAD", "Kubeconfig", "TokenFile"]
__all__ += ["from_kubeconfig", "in_cluster", "load", "main", "read"]

ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")
"""The folder in a Pod that contains its token and the cluster's CA."""

DEFAULT = "~/.kube/config"


@cache
def log_once(warning: str) -> None:
    """Log a warning about a kubeconfig once, although each client of a process loads the file."""
    logging.getLogger("copyhold").warning(warning)


async def load(
    kubeconfig: str | None = None, context: str | None = None, *, allow_as: bool = False, warn: Callable[[str], None] = log_once
) -> Endpoint:
    """The API server from the first of: `kubeconfig` or `context`, KUBECONFIG, the Pod's ServiceAccount, `~/.kube/config`.

    A request can impersonate only one user. Set `allow_as` if the caller's requests have no impersonation headers; otherwise a
    kubeconfig user with `as` is refused. `warn` receives a warning for each unsafe setting.
    Raises Invalid, or Unavailable if an exec plugin or an OIDC issuer fails.
    """
    named = kubeconfig or os.environ.get("KUBECONFIG")
    return _pod_endpoint(named, context) or await from_kubeconfig(named or DEFAULT, context, allow_as=allow_as, warn=warn)


def load_server(kubeconfig: str | None, context: str | None) -> Endpoint:
    """The API server as in `load`, without any credentials. It presents no client certificate either. Raises Invalid."""
    named = kubeconfig or os.environ.get("KUBECONFIG")
    if pod := _pod_endpoint(named, context):
        return replace(pod, credentials=Anonymous())
    return _endpoint(named or DEFAULT, resolve_server(named or DEFAULT, context), lambda _: Anonymous())


def _pod_endpoint(named: str | None, context: str | None) -> Endpoint | None:
    host = os.environ.get("KUBERNETES_SERVICE_HOST")
    if not named and context is None and host and (ACCOUNT / "token").exists():
        return in_cluster(host, int(os.environ.get("KUBERNETES_SERVICE_PORT") or 443))
    return None


def context_namespace(kubeconfig: str | None, context: str | None) -> str:
    """The namespace that kubectl would use. It contacts no server, and runs no exec plugin."""
    named, home = kubeconfig or os.environ.get("KUBECONFIG"), ACCOUNT / "namespace"
    if not named and context is None and home.exists():
        return home.read_text().strip() or "default"
    try:
        return select(named or DEFAULT, context).namespace or "default"
    except Invalid:  # files need no kubeconfig, and `load` reports the error to a command that needs one
        return "default"


def in_cluster(host: str, port: int, account: Path = ACCOUNT) -> Endpoint:
    """The API server as a Pod reaches it. Raises Invalid if the ServiceAccount's files or a proxy variable cannot be used."""
    read_ca = partial((account / "ca.crt").read_text, errors="replace")
    try:
        authority = read_ca()
        tls = ClusterTls(authority, f"{account}/ca.crt", read_ca)
    except (OSError, ValueError) as error:
        why = getattr(error, "strerror", error)
        raise Invalid(Reason.INVALID, f"{account}/ca.crt cannot be read ({why}): mount a ServiceAccount token") from error
    home = account / "namespace"
    namespace = home.read_text().strip() if home.exists() else ""
    endpoint = Endpoint(
        host, port, tls=tls.context(), tls_renewal=tls, credentials=TokenFile(account / "token"), namespace=namespace
    )
    return endpoint.through(_proxy(Url("https", host.lower(), port), {"ca": authority}, tls))


async def from_kubeconfig(
    paths: str, context: str | None, *, allow_as: bool = False, warn: Callable[[str], None] = log_once
) -> Endpoint:
    """The server of a context, or of the current context, in files that are separated as in KUBECONFIG. See `load`."""
    found = await resolve(paths, context)
    for warning in found.get("warnings", ()):
        warn(warning)
    endpoint = _endpoint(paths, found, lambda tls: Kubeconfig(paths, context, tls, found))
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


def _endpoint(paths: str, found: dict[str, Any], credentials: Callable[[ClusterTls | None], Credentials]) -> Endpoint:
    url = cast(Url, parse_url(found["server"]))  # `resolve` has validated it
    tls = _tls(paths, found) if url.scheme == "https" else None
    return Endpoint(
        url.host,
        url.port,
        tls=tls.context() if tls else None,
        tls_renewal=tls,
        server_name=found["server_name"] or "",
        prefix=url.path.rstrip("/"),
        credentials=credentials(tls),
        namespace=found.get("namespace", ""),
    ).through(_proxy(url, found, tls))


def _tls(paths: str, found: dict[str, Any]) -> ClusterTls:
    piped = any(Path(path).is_fifo() for path in paths.split(os.pathsep))  # a pipe can be read only once
    read_ca = None if piped else partial(read_authority, paths, found["context"], found["server"])
    tls = ClusterTls(found["ca"], f"kubeconfig {paths}: `certificate-authority`", read_ca, insecure=found["insecure"])
    if found["certificate"]:
        tls.present(found["certificate"], found["key"])
    return tls


def _proxy(server: Url, found: dict[str, Any], cluster: ClusterTls | None) -> Proxy | None:
    """`proxy-url` wins over the environment."""
    proxy = parse_proxy(found["proxy"], "`proxy-url`") if "proxy" in found else from_environment(server, os.environ)
    return verified(proxy, found["ca"], cluster, insecure=found.get("insecure", False))


def verified(proxy: Proxy | None, authority: str | None, cluster: ClusterTls | None, *, insecure: bool) -> Proxy | None:
    """As in kubectl, the cluster's TLS settings also verify an https:// proxy, unless it has its own."""
    if proxy is None or proxy.url.scheme != "https" or proxy.tls is not None:
        return proxy
    tls = client_context(insecure=insecure)
    if authority:
        trust(tls, authority)
    if cluster is not None:
        cluster.proxy = tls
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
