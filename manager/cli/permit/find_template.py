"""Finds the template that `permit request` names."""

from collections.abc import Mapping
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Forbidden, Gone
from copyhold.manager.cli.permit.options import program
from copyhold.manager.cli.shared.terminal import say
from copyhold.manager.client.permits import client
from copyhold.manager.client.permits.catalog import NotListed, offered
from copyhold.manager.client.permits.session import Session

_CHECK_NAME = "if the template is global, add --global; otherwise, correct the name or the namespace"
_CHECK_WEBHOOK = "ask an administrator to check the controller and its webhooks, and then try again"


async def _why_not_offered(connection: Session, kind: str, name: str) -> str:
    """The server's refusal in parentheses. It has the Ready message of a template that the user may not read."""
    probe = client.new_permit(connection.namespace, None, {"template": {"kind": kind, "name": name}})
    try:
        await client.create(connection, probe, dry_run=True)
    except Blocked as refusal:
        return f" ({refusal})"
    return ""


async def _read(connection: Session, name: str, *, cluster_wide: bool) -> Manifest:
    """Most requesters may not read a global template. Raises Gone, and Forbidden."""
    if not await client.may_get_template(connection, name, cluster_wide=cluster_wide):
        raise Forbidden(f"you may not read {client.TEMPLATES[cluster_wide].kind} {name}")
    return await client.template(connection, name, cluster_wide=cluster_wide)


async def find(connection: Session, name: str, *, cluster_wide: bool) -> tuple[str, Mapping[str, Any] | None]:
    """The kind and the `paramSchema` of a template, preferring a local one. The schema is None if it is unknown. Raises Gone."""
    why = ""
    for is_global in (True,) if cluster_wide else (False, True):
        kind = client.TEMPLATES[is_global].kind
        try:
            found = [await _read(connection, name, cluster_wide=is_global)]
        except Gone:
            continue
        except Forbidden as forbidden:
            try:
                found = [each for each in await offered(connection) if (each["kind"], each["metadata"]["name"]) == (kind, name)]
            except Blocked as problem:
                if is_global != cluster_wide:
                    why = f"template {connection.namespace}/{name} does not exist, and global templates cannot be listed"
                    remedy = _CHECK_WEBHOOK if isinstance(problem, NotListed) else _CHECK_NAME
                    raise Gone(f"{why} ({problem}): {remedy}") from None
                say(f"copyhold: {forbidden}; the parameters are sent as they are")
                return kind, None
            why = "" if found else await _why_not_offered(connection, kind, name)
        if found:
            return kind, (found[0].get("spec") or {}).get("paramSchema") or {}
    what = f"{'global ' if cluster_wide else ''}template {name} does not exist or is not offered in {connection.namespace}"
    raise Gone(f"{what}{why}: `{program()} templates -n {connection.namespace}` lists what you can request")
