"""Decides which objects may continue the access of an ended permit, and where to look for them.

Metadata shows when an object was written, and not by which user. An object therefore counts if it is from the permit's time.
"""

from collections.abc import Iterable, Mapping
from datetime import datetime, timedelta
from typing import NamedTuple

from copyhold.apis.copyhold.resourcepermit import TemplateKind
from copyhold.apis.meta import GROUP, RBAC, Key, Manifest
from copyhold.policy.kube.timestamps import format_time, parse_time
from copyhold.policy.permits.permissions.access import namespaces_of
from copyhold.policy.permits.permissions.grants import overlaps
from copyhold.policy.permits.permissions.risks import Risk, risks_of
from copyhold.policy.permits.status.fields import active_of, with_active
from copyhold.policy.permits.status.reasons import TransitionReason
from copyhold.policy.ssa.origin import LOCAL_TITLE, Origin, origins
from copyhold.policy.ssa.permit_marks import permit_marks

MAX_LISTED = 50
"""The maximum length of each list in `status.active.remains`."""

RETRY_PERIOD = timedelta(hours=1)
"""How long after the revocation a list that has failed is repeated."""

_SHORTEST_PAUSE, _LONGEST_PAUSE = timedelta(seconds=5), timedelta(minutes=5)

_CLOCK_TOLERANCE = timedelta(seconds=2)  # the start is the controller's estimate of the API server's time


class Query(NamedTuple):
    """One list of the search. An empty `namespace` means the whole cluster, and `fields` is a field selector."""

    group: str
    kind: str
    fields: str = ""
    namespace: str = ""

    def __str__(self) -> str:
        return f"{self.kind}s in {self.namespace or 'the cluster'}"


_TOKENS = Query("", "Secret", "type=kubernetes.io/service-account-token")
_NAMESPACED = (
    Query(RBAC, "RoleBinding"),
    _TOKENS,
    Query(GROUP, TemplateKind.LOCAL.value),
    Query(GROUP, "TenantResource"),
    Query(RBAC, "Role"),
)
_CLUSTER_SCOPED = (
    Query(RBAC, "ClusterRoleBinding"),
    Query(GROUP, TemplateKind.GLOBAL.value),
    Query(GROUP, "GlobalTenantResource"),
    Query(RBAC, "ClusterRole"),
)
_KINDS = tuple(query.kind for query in (*_CLUSTER_SCOPED, *_NAMESPACED))
"""The order of the findings. Many roles must not hide a binding."""

_GROUPS = {query.kind: query.group for query in (*_CLUSTER_SCOPED, *_NAMESPACED)}


def needs_search(status: Manifest) -> bool:
    """Whether the permit has granted permissions from which lasting access can result."""
    return bool(active_of(status) and _start(status) and _powerful_grants(status))


def retry_of(status: Manifest) -> Manifest:
    """`status.active.remains.retry`, which is empty unless failed lists are being repeated."""
    return (active_of(status).get("remains") or {}).get("retry") or {}


def due_queries(permit: Manifest) -> list[Query]:
    """The lists that are due. One that has succeeded is not repeated, because it would also show later changes."""
    retry = retry_of(permit["status"])
    failed = frozenset(retry.get("lists") or ())
    return [query for query in queries(permit) if not retry or str(query) in failed]


def queries(permit: Manifest) -> list[Query]:
    """The lists for a permit that needs a search. The author of a local template must not learn names in other namespaces."""
    if permit["spec"]["template"]["kind"] == TemplateKind.LOCAL:
        namespaces = [permit["metadata"]["namespace"]]
    else:
        namespaces = namespaces_of(_powerful_grants(permit["status"]))
    if not namespaces:
        return [*_CLUSTER_SCOPED, *_NAMESPACED]
    return [query._replace(namespace=namespace) for query in _NAMESPACED for namespace in namespaces]


def remaining_entry(status: Manifest, query: Query, metadata: Manifest) -> Manifest | None:
    """The entry of `status.active.remains.objects` for a listed object, or None if it does not count."""
    key = Key(query.group, query.kind, metadata.get("namespace", ""), metadata["name"])
    start = _start(status)
    if start is None or _is_own_template(status, metadata) or any(permit.created for permit in permit_marks(key, metadata)):
        return None

    since = start - _CLOCK_TOLERANCE
    created = parse_time(metadata["creationTimestamp"])
    # A later change still counts: its time replaces that of an earlier change by the same client.
    if (retry := retry_of(status)) and created > parse_time(retry["since"]) + _CLOCK_TOLERANCE:
        return None

    entry = {"kind": key.kind, "name": key.name} | ({"namespace": key.namespace} if key.namespace else {})
    parents = [origin for origin in origins(metadata) if origin.is_about(key) and _is_accounted_for(origin)]
    if created >= since and not any(origin.created for origin in parents):
        return entry | {"change": "Created"}
    if query.kind == _TOKENS.kind:  # Kubernetes labels a token Secret when it is used
        return None

    writes = (write for write in metadata.get("managedFields") or () if write.get("time") and not write.get("subresource"))
    own_managers = tuple(f"/{origin.parent}" for origin in parents)
    by_others = (write for write in writes if not write.get("manager", "").endswith(own_managers))
    return entry | {"change": "Changed"} if any(parse_time(write["time"]) >= since for write in by_others) else None


def _is_accounted_for(origin: Origin) -> bool:
    """Whether the parent is cluster-scoped, or is searched itself. A holder's TemplateInstance shows only through its targets."""
    return "//" in origin.title or origin.title.startswith(LOCAL_TITLE)


def search_result(objects: list[Manifest], unchecked: list[str]) -> Manifest:
    """The value of `status.active.remains`."""
    lists = {"objects": objects[:MAX_LISTED], "unchecked": unchecked[:MAX_LISTED]}
    return {"count": len(objects)} | {field: value for field, value in lists.items() if value}


def with_search(status: Manifest, objects: list[Manifest], failed: Mapping[Query, str], now: datetime, *, last: bool) -> Manifest:
    """The status after one attempt of the search. `failed` has the cause for each list, and `last` rules out another attempt."""
    before = active_of(status).get("remains") or {}
    found = sorted([*before.get("objects", ()), *objects], key=lambda entry: _KINDS.index(entry["kind"]))
    remains = search_result(found, [f"{query} ({cause})" for query, cause in failed.items()])
    remains["count"] = before.get("count", 0) + len(objects)
    since = parse_time(retry_of(status).get("since") or format_time(now))
    if failed and not last and now < since + RETRY_PERIOD:
        pause = min(max(now - since, _SHORTEST_PAUSE), _LONGEST_PAUSE)
        due = min(now + pause, since + RETRY_PERIOD)
        remains["retry"] = {"since": format_time(since), "next": format_time(due), "lists": list(map(str, failed))}
    return with_active(status, {"remains": remains})


def titles(objects: Iterable[Manifest]) -> list[str]:
    """Entries of `status.active.remains.objects` as text, such as `RoleBinding shop/extra (created)`."""
    return [
        f"{Key('', entry['kind'], entry.get('namespace', ''), entry['name'])} ({entry['change'].lower()})" for entry in objects
    ]


def describe_remains(search: Manifest) -> list[str]:
    """The `titles` of the objects in `status.active.remains`, and the number of those that are not listed."""
    names = titles(search.get("objects") or ())
    more = search.get("count", 0) - len(names)
    return [*names, f"{more} more objects"] if more > 0 else names


def listed_objects(status: Manifest) -> dict[Key, Manifest]:
    """The entries of `status.active.remains.objects`, by their keys."""
    objects = (active_of(status).get("remains") or {}).get("objects") or ()
    return {
        Key(_GROUPS.get(entry["kind"], ""), entry["kind"], entry.get("namespace", ""), entry["name"]): entry for entry in objects
    }


def query_for(key: Key) -> Query:
    """The list that shows whether an object of the search still exists."""
    return Query(key.group, key.kind, _TOKENS.fields if key.kind == _TOKENS.kind else "", key.namespace)


def with_extended_period(status: Manifest, extended: Manifest | None) -> Manifest:
    """The status of a follow-up that has just begun. Its search also covers the time of the extended permit."""
    if extended is None or not active_of(status) or not (start := _start(extended.get("status") or {})):
        return status
    return with_active(status, {"firstFrom": format_time(start), "extendedUid": extended["metadata"]["uid"]})


def _start(status: Manifest) -> datetime | None:
    """The start of the searched period. The first activation counts, even if it has failed, or was an extended permit's."""
    if first := active_of(status).get("firstFrom"):
        return parse_time(first)
    begun = (entry for entry in status.get("transitions") or () if entry["reason"] == TransitionReason.ACTIVATION_BEGUN)
    return next((parse_time(entry["timestamp"]) for entry in begun), None)


def _powerful_grants(status: Manifest) -> list[Manifest]:
    """The grants that can lead to lasting access. Pods and Secrets count, because they lead to ServiceAccounts."""
    return [
        grant
        for grant in (*(status.get("grants") or ()), *(active_of(status).get("addedGrants") or ()))
        if set(risks_of([grant])) - {Risk.CLUSTER_WIDE}
        or overlaps(grant, ("create", "update", "patch"), (GROUP,), ("tenantresources", "globaltenantresources"))
    ]


def _is_own_template(status: Manifest, metadata: Manifest) -> bool:
    """Whether this is the permit's template, with the spec that it had at the request."""
    used = (status.get("request") or {}).get("template") or {}
    return (used.get("uid"), used.get("generation")) == (metadata["uid"], metadata.get("generation"))
