"""Reads and creates permits and requests transitions. Every request uses the user's credentials."""

import asyncio
import json
import secrets
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from copyhold.apis.copyhold import globalresourcepermittemplate, resourcepermit, resourcepermittemplate
from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.kind import Kind
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Forbidden, Gone, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.client.permits.session import Session
from copyhold.manager.common.frontends import MANAGER
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.kube.permissions import is_allowed, names_allowed
from copyhold.manager.kube.resources import NAMESPACES
from copyhold.manager.permits.status import awaits_review, digest_of, phase_of, place_of, status_of

PERMIT = resourcepermit.KIND
TEMPLATES: Mapping[bool, Kind] = {False: resourcepermittemplate.KIND, True: globalresourcepermittemplate.KIND}
"""The kinds of templates; the key says whether they are global."""

ROLE_REMEDY = (
    "ask a reviewer to do it, or ask an administrator for a ClusterRole in that namespace: "
    "copyhold-permit-reviewer to review, or copyhold-permit-requester for your own permits"
)

MAX_NAMESPACES = 50
"""If a user may not list a kind cluster-wide, each namespace is tried instead, up to this number of namespaces."""

_ATTEMPT = "attempt"
"""A random field in the annotation. The webhook is called only for a new value, and an unsigned one may be stored already.

The webhook must not sign an unchanged value, because another user may have written it. Its signed request omits this field.
"""


@value_class
class Readable:
    """The permits that the user may list. If those are not all, `only` names the namespaces that were read.

    `exhaustive` says whether every other namespace was tried too.
    """

    permits: list[Manifest]
    only: tuple[str, ...] = ()
    exhaustive: bool = True


async def resource(connection: Session, kind: Kind = PERMIT) -> Resource:
    """The API resource of a kind. Raises Blocked with a remedy if it is not served."""
    return await connection.cluster.resource(kind.api_version, kind.kind)


async def fetch(connection: Session, name: str) -> Manifest:
    """The permit of that name. Raises Gone."""
    try:
        found = await connection.cluster.get(await resource(connection), connection.namespace, name)
    except Forbidden as problem:
        if problem.unauthenticated:
            raise
        raise problem.reworded(f"{problem}: {ROLE_REMEDY}") from None
    if found is None:
        raise Gone(f"ResourcePermit {connection.namespace}/{name} does not exist: correct the name, or the namespace with -n")
    return found


async def list_permits(connection: Session, *, everywhere: bool) -> list[Manifest]:
    """List the permits of the namespace, or of all namespaces. Raises Forbidden instead of returning a partial list."""
    try:
        return (await connection.cluster.list(await resource(connection), "" if everywhere else connection.namespace)).items
    except Forbidden as problem:
        if not everywhere or problem.unauthenticated:
            raise
        raise problem.reworded(f"{problem}: replace -A with -n NAMESPACE, or ask for a cluster-wide binding") from None


async def readable_permits(connection: Session) -> Readable:
    """The permits of all namespaces that the user may read, as far as they can be found. Raises Forbidden if there is none."""
    kind = await resource(connection)
    if (permits := await _list_if_allowed(connection, kind)) is not None:
        return Readable(permits)
    listed = await _list_if_allowed(connection, NAMESPACES) or []
    exhaustive = 0 < len(listed) <= MAX_NAMESPACES
    if exhaustive:
        names = sorted(each["metadata"]["name"] for each in listed)
    else:
        names = sorted({connection.namespace, *await _offered_namespaces(connection)})
    lists = await asyncio.gather(*(_list_if_allowed(connection, kind, name) for name in names))
    read = {name: each for name, each in zip(names, lists, strict=True) if each is not None}
    if not read:
        tried = "any namespace" if exhaustive else f"namespace {', '.join(names)}"
        remedy = "replace -A with -n NAMESPACE for a namespace where you have a role, or ask an administrator for one"
        raise Forbidden(f"you may not list ResourcePermits across the cluster or in {tried}: {remedy}")
    return Readable([permit for each in read.values() for permit in each], tuple(read), exhaustive)


async def _offered_namespaces(connection: Session) -> set[str]:
    """The namespaces of the global templates that the user may read by name, as the approvers of an offer may."""
    kind, found = TEMPLATES[True], set[str]()
    for name in await names_allowed(connection.cluster, connection.namespace, "get", kind.group, kind.plural):
        with suppress(Forbidden, Gone):  # a RoleBinding has the rule, or the template is deleted
            found.update(status_of(await template(connection, name, cluster_wide=True)).get("namespaces") or ())
    return found - {"*"}  # it stands for all namespaces, and names none


async def _list_if_allowed(connection: Session, kind: Resource, namespace: str = "") -> list[Manifest] | None:
    try:
        return (await connection.cluster.list(kind, namespace)).items
    except Forbidden as problem:
        if problem.unauthenticated:
            raise
        return None


async def template(connection: Session, name: str, *, cluster_wide: bool) -> Manifest:
    """The template of that name. Raises Gone, and Forbidden."""
    kind = TEMPLATES[cluster_wide]
    namespace = "" if cluster_wide else connection.namespace
    found = await connection.cluster.get(await resource(connection, kind), namespace, name)
    if found is None:
        place, other = (
            (name, "remove --global") if cluster_wide else (f"{namespace}/{name}", "add --global for a global template")
        )
        raise Gone(f"{kind.kind} {place} does not exist: correct the name or the namespace, or {other}")
    return found


def new_permit(namespace: str, name: str | None, spec: Manifest) -> Manifest:
    """A manifest with the fields of `spec` that are not None. Without a name, the server generates one."""
    named = {"name": name} if name else {"generateName": f"{spec['template']['name']}-"}
    return {
        "apiVersion": PERMIT.api_version,
        "kind": PERMIT.kind,
        "metadata": {"namespace": namespace, **named},
        "spec": {field: value for field, value in spec.items() if value is not None},
    }


def follow_up_spec(permit: Manifest, duration: str, reason: str | None) -> Manifest:
    """The spec of a permit that extends this one. Without a reason, it has the same reason."""
    before = permit["spec"]
    return {
        "template": before["template"],
        "params": before.get("params"),
        "reason": before.get("reason") if reason is None else reason,
        "duration": duration,
        "extends": permit["metadata"]["name"],
    }


async def create(connection: Session, permit: Manifest, *, dry_run: bool = False) -> Manifest:
    """Create a permit. Raises the server's refusal."""
    try:
        return await connection.cluster.create(await resource(connection), connection.namespace, permit, dry_run=dry_run)
    except Forbidden as problem:
        if 'cannot create resource "resourcepermits"' not in problem.message:
            raise
        remedy = "ask an administrator for the ClusterRole copyhold-permit-requester in that namespace"
        raise problem.reworded(f"{problem}: {remedy}") from problem


async def ask(connection: Session, name: str, phase: Phase, **given: Mapping[str, Any]) -> Manifest:
    """Request a transition by writing the status. `given` are the parts of the status that a user may set.

    Returns the stored permit. Raises Blocked if no transition was recorded, because the admission webhook was not called.
    """
    permit = await _write_status(connection, connection.namespace, name, status_patch(phase, **given))
    transitions = status_of(permit).get("transitions") or [{}]
    if phase_of(permit) == phase and transitions[-1].get("type") != phase:
        raise _not_admitted(permit, "status.phase")
    return permit


async def ask_by_annotation(connection: Session, name: str, status: Manifest) -> Manifest:
    """Request a transition that the controller records later. Raises Blocked if the webhook did not sign the request."""
    permit = await _write_annotation(connection, connection.namespace, name, status)
    if _ATTEMPT in json.loads((permit["metadata"].get("annotations") or {}).get(resourcepermit.TRANSITION, "{}")):
        raise _not_admitted(permit, f"the annotation {resourcepermit.TRANSITION}")
    return permit


async def may_approve(connection: Session, permit: Manifest) -> bool:
    """Whether the server would accept this user's approval now, according to a server-side dry run.

    Raises Unavailable if the dry run is inconclusive.
    """
    if not awaits_review(permit):
        return False
    try:
        why = await refusal(connection, permit, Phase.APPROVED)
    except Unavailable as outage:
        why = outage
    match why:
        case Unavailable() | Forbidden(unauthenticated=True) | Gone(what="kind") | Blocked(reason=Reason.KIND_UNKNOWN):
            remedy = "try again, or replace --to-review with --phase Requested"
            raise Unavailable(f"could not check whether you can approve a permit: {why}: {remedy}")
        case _:
            return why is None


async def refusal(connection: Session, permit: Manifest, phase: Phase) -> Problem | None:
    """Why the server would refuse this user's request for a phase, according to a server-side dry run. None if it would not."""
    namespace, name = permit["metadata"]["namespace"], permit["metadata"]["name"]
    approval = {"digest": digest_of(permit), "message": "dry run"}  # the template may require a comment
    status = status_patch(phase, review=approval if phase == Phase.APPROVED else {})
    denial: Problem = Forbidden(f"you may not patch ResourcePermit {place_of(permit)}")
    for subresource, write in (("status", _write_status), ("", _write_annotation)):
        if not await may_patch(connection, namespace, name, subresource):
            continue
        try:
            await write(connection, namespace, name, status, dry_run=True)
        except (Blocked, Gone) as problem:
            if not lacks_permission(problem):
                return problem
            denial = problem
        else:
            return None
    return denial


async def may_patch(connection: Session, namespace: str, name: str, subresource: str) -> bool:
    """Whether RBAC lets the user patch a permit or its subresource."""
    return await _may(connection, "patch", PERMIT, namespace, name, subresource)


async def may_get_template(connection: Session, name: str, *, cluster_wide: bool) -> bool:
    """Whether RBAC lets the user read a template."""
    return await _may(connection, "get", TEMPLATES[cluster_wide], "" if cluster_wide else connection.namespace, name)


async def _may(connection: Session, verb: str, kind: Kind, namespace: str, name: str, subresource: str = "") -> bool:
    """Ask before a request, because a refused one looks like misuse in the audit log. True if the answer is unknown."""
    attributes = {"verb": verb, "group": kind.group, "resource": kind.plural, "subresource": subresource}
    try:
        return await is_allowed(connection.cluster, attributes | {"namespace": namespace, "name": name})
    except Problem:  # a cluster may refuse access reviews, and the request then gets the answer
        return True


def lacks_permission(problem: Problem) -> bool:
    """Whether RBAC forbade the request, as opposed to an admission webhook or policy."""
    return problem.reason == Reason.FORBIDDEN


def status_patch(phase: Phase, **given: Mapping[str, Any]) -> Manifest:
    """The status that requests a phase, without the values that are None."""
    parts = {part: {key: value for key, value in values.items() if value is not None} for part, values in given.items()}
    return {"phase": str(phase), **{part: values for part, values in parts.items() if values}}


async def _write_status(connection: Session, namespace: str, name: str, status: Manifest, *, dry_run: bool = False) -> Manifest:
    kind, patch = await resource(connection), {"status": status}
    return await connection.cluster.merge_patch(
        kind, namespace, name, patch, manager=MANAGER, subresource="status", dry_run=dry_run
    )


async def _write_annotation(
    connection: Session, namespace: str, name: str, status: Manifest, *, dry_run: bool = False
) -> Manifest:
    value = json.dumps(status | {_ATTEMPT: secrets.token_hex(8)})
    kind, patch = await resource(connection), {"metadata": {"annotations": {resourcepermit.TRANSITION: value}}}
    return await connection.cluster.merge_patch(kind, namespace, name, patch, manager=MANAGER, dry_run=dry_run)


def _not_admitted(permit: Manifest, field: str) -> Blocked:
    why = f"the server stored {field}, but no transition was recorded, and none will be"
    remedy = "ask an administrator to check the admission webhooks of Copyhold, then try again"
    return Blocked(Reason.REFUSED, f"ResourcePermit {place_of(permit)}: {why}: {remedy}")
