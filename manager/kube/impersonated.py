"""The cluster for a command that runs with `--as`, and that also impersonates ServiceAccounts.

A request can impersonate only one user, so the API server would check a ServiceAccount's headers against the real user.
This module first asks whether the user of `--as` may send them.
"""

import re
from typing import Any
from urllib.parse import unquote

from copyhold.apis.problems import ImpersonationDenied
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.errors import RequestInfo
from copyhold.manager.kube.permissions import is_allowed
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.endpoint import Response

_HEADER = re.compile(r"^Impersonate-([^:]+): (.*)\r$", re.MULTILINE)
_AUTHENTICATION = "authentication.k8s.io"


class ImpersonatedCluster(ApiCluster):
    """`client` impersonates `user`. `direct` has the real user's credentials, and sends only what `user` may impersonate."""

    def __init__(self, client: Client, user: str, direct: ApiCluster, **options: Any) -> None:
        super().__init__(client, **options)
        self._user = user
        self._direct = direct
        self._allowed: dict[tuple[str, str], bool] = {}

    async def _send(self, request: RequestInfo, path: str, **options: Any) -> Response:
        headers = _HEADER.findall(options.get("headers", ""))
        if not headers:
            return await super()._send(request, path, **options)
        for header in headers:
            attributes = _attributes(*header)
            if header not in self._allowed:
                self._allowed[header] = await is_allowed(self, attributes | {"verb": "impersonate"})
            if not self._allowed[header]:
                what = "/".join(attributes[key] for key in ("resource", "subresource", "namespace", "name") if key in attributes)
                remedy = "grant that user the verb impersonate on it, or run the command as another user"
                raise ImpersonationDenied(f'{request.subject}: User "{self._user}" cannot impersonate {what}: {remedy}')
        return await self._direct._send(request, path, **options)


def _attributes(header: str, value: str) -> dict[str, str]:
    """The object on which the API server requires the verb `impersonate` for a header."""
    if account := header == "User" and re.fullmatch("system:serviceaccount:([^:]+):([^:]+)", value):
        return {"resource": "serviceaccounts", "namespace": account[1], "name": account[2]}
    if header.startswith("Extra-"):
        key = unquote(header.removeprefix("Extra-").lower())
        return {"group": _AUTHENTICATION, "resource": "userextras", "subresource": key, "name": value}
    return {"resource": {"User": "users", "Group": "groups"}[header], "name": value}
