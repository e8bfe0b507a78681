"""Finds the templates that a user can request in a namespace.

A user who is bound in one namespace cannot read global templates. The admission webhook therefore lists the templates in its
response to the dry run of a create (`LIST_TEMPLATES`).
"""

from collections.abc import Callable

from copyhold.apis.copyhold.resourcepermit import LIST_TEMPLATES, TemplateKind
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Forbidden
from copyhold.apis.reasons import Reason
from copyhold.manager.client.permits import client
from copyhold.manager.client.permits.session import Session


class NotListed(Blocked):
    """The API server has accepted the dry run without the webhook's answer."""


async def offered(connection: Session) -> list[Manifest]:
    """The templates that the webhook lists. Raises NotListed, and Blocked if the user may not create permits."""
    probe = client.new_permit(
        connection.namespace, None, {"template": {"kind": str(TemplateKind.LOCAL), "name": "list-templates"}}
    )
    probe["metadata"]["annotations"] = {LIST_TEMPLATES: "true"}
    params = (await client.create(connection, probe, dry_run=True))["spec"].get("params") or {}
    if "templates" not in params:
        raise NotListed(Reason.REFUSED, "the admission webhook of Copyhold did not list the templates")
    return list(params["templates"])


async def available(connection: Session, note: Callable[[str], None]) -> list[Manifest]:
    """The offered templates or, if the webhook does not list them, the readable ones. `note` receives each omission."""
    try:
        return await offered(connection)
    except Blocked as problem:
        if problem.reason == Reason.KIND_UNKNOWN:
            raise
        why = "you may not create permits here" if client.lacks_permission(problem) else problem
        note(f"{why}; listing the templates that you can read")
        return await _list_readable(connection, note)


async def _list_readable(connection: Session, note: Callable[[str], None]) -> list[Manifest]:
    """The templates that the user may list, in the format of `offered`. Raises Forbidden if neither kind may be listed."""
    from copyhold.manager.permits.validation.offers import offers  # it loads the schema validator, which `request` does not need

    found: list[Manifest] = []
    refusals = []
    for kind in client.TEMPLATES.values():
        try:
            resource = await client.resource(connection, kind)
            found += (await connection.cluster.list(resource, connection.namespace if kind.namespaced else "")).items
        except Forbidden as problem:
            refusals.append(problem)
            note(f"you may not list {kind.plural}, so they are not shown")
    if len(refusals) == len(client.TEMPLATES):
        raise refusals[0]
    return offers(found, connection.namespace)
