"""Converts the status of an earlier release to today's format. The API client calls it for each object that it receives.

Formats 1 to 7 stored no number, so their fields tell them apart. This is the only module that knows these fields.

| The status of | lacks | up to |
| --- | --- | --- |
| a (Global)TenantResource | `summary`; `appliedSpec`; `stalledAtUpgrade`; `failures` | 0.1.0; 0.2.0; 0.4.0; 0.6.0 |
| a rollout | `declared` and `unhealthy` | 0.2.0 |
| a v1 or legacy instance | `keptFor`; `offlineFor`; `addsSystemNamespaces` | 0.1.0; 0.3.0; 0.6.0 |
| a v2 instance | the condition ParameterWatchesActive; `offlineFor` | 0.1.0; 0.3.0 |
| a v2 Template | the condition ParametersValid | 0.1.0 |
"""

from collections.abc import Callable, Iterator

from copyhold.apis.instance_keys import V2
from copyhold.apis.meta import GROUP, Manifest
from copyhold.apis.reasons import Reason
from copyhold.apis.status_format import FORMAT, WAITS_FOR_EDIT, OldBehaviour
from copyhold.policy.kube.conditions import ready_of

_REPLACED_FIELDS = frozenset({"stalledAtUpgrade", "keptFor", "offlineFor", "addsSystemNamespaces", WAITS_FOR_EDIT})


def migrate(group: str, manifest: Manifest) -> Manifest:
    """The object with its status in today's format. An object of another kind is returned as it is."""
    if (waits := _WAITS.get((group, manifest["kind"]))) is None:
        return manifest
    stored = manifest.get("status")
    if not stored or FORMAT in stored:
        return manifest
    status = {name: value for name, value in stored.items() if name not in _REPLACED_FIELDS}
    if entries := list(waits(_Stored(manifest))):
        status[WAITS_FOR_EDIT] = entries
    if "rollout" in status:
        status["rollout"] = _with_timers(status["rollout"])
    return manifest | {"status": status}


class _Stored:
    """An object with a status that has no format number."""

    def __init__(self, manifest: Manifest) -> None:
        self.spec: Manifest = manifest.get("spec") or {}
        self.status: Manifest = manifest["status"]
        self.generation: int = manifest["metadata"].get("generation", 0)
        self.is_unedited = self.status.get("observedGeneration") == self.generation

    def has_condition(self, type_: str) -> bool:
        """Whether the status has this condition for the current spec."""
        conditions = self.status.get("conditions") or ()
        return any((each.get("type"), each.get("observedGeneration")) == (type_, self.generation) for each in conditions)

    def entry(self, behaviour: OldBehaviour, **more: int) -> Manifest:
        """An item of `status.waitsForEdit`."""
        return {"behaviour": str(behaviour), "generation": self.generation, **more}

    def pinned(self, behaviour: OldBehaviour, generations: object) -> Iterator[Manifest]:
        """The item for a stored text `TEMPLATE/INSTANCE`, unless the instance was edited since."""
        of_template, _, own = str(generations).partition("/")
        if own == str(self.generation) and of_template.isdecimal():
            yield self.entry(behaviour, templateGeneration=int(of_template))


def _resource(stored: _Stored) -> Iterator[Manifest]:
    status, ready = stored.status, ready_of(stored.status)
    if not stored.is_unedited:
        return
    waited_for_dependency = ready.get("reason") == Reason.DEPENDENCY_NOT_READY and "failures" not in status
    if ready.get("status") != "True" and (waited_for_dependency or status.get("stalledAtUpgrade", True)):
        yield stored.entry(OldBehaviour.STRICT_WAITS)
    if _is_of_first_release(stored):
        yield stored.entry(OldBehaviour.KEEPS_DEPARTED_TARGETS)
    elif "appliedSpec" not in status:
        yield stored.entry(OldBehaviour.KEEPS_DEPARTED_TARGETS_IN_TENANT)


def _is_of_first_release(stored: _Stored) -> bool:
    return stored.is_unedited and stored.status.keys().isdisjoint({"appliedSpec", "summary"})


def _global_resource(stored: _Stored) -> Iterator[Manifest]:
    yield from _resource(stored)
    if _is_of_first_release(stored) or stored.has_condition(Reason.CLOSED_SINCE_UPGRADE):
        yield stored.entry(OldBehaviour.SKIPS_NAMED_SYSTEM_NAMESPACES)


def _v1_instance(stored: _Stored) -> Iterator[Manifest]:
    """A status without `records` is from Stakater's Template Operator."""
    if "records" not in stored.status or not stored.is_unedited:
        return
    for field, behaviour in (("keptFor", OldBehaviour.KEEPS_DROPPED_KEYS), ("offlineFor", OldBehaviour.RENDERS_OFFLINE)):
        yield from stored.pinned(behaviour, stored.status[field]) if field in stored.status else [stored.entry(behaviour)]


def _cluster_instance(stored: _Stored) -> Iterator[Manifest]:
    yield from _v1_instance(stored)
    selector = stored.spec.get("selector") or {}
    operators = {each.get("operator") for each in selector.get("matchExpressions") or ()}
    requires_label = selector.get("matchLabels") or operators & {"In", "Exists"}  # a `Selector` would refuse an invalid spec
    if requires_label and stored.is_unedited and not stored.status.get("addsSystemNamespaces"):
        yield stored.entry(OldBehaviour.SKIPS_SELECTED_SYSTEM_NAMESPACES)


def _v2_instance(stored: _Stored) -> Iterator[Manifest]:
    status = stored.status
    template = status.get("resolvedTemplateRef")
    rendered = f"{(template or {}).get('generation', 0)}/{stored.generation}"
    first = rendered if template and stored.has_condition("Ready") else ""
    yield from stored.pinned(OldBehaviour.RENDERS_OFFLINE, status.get("offlineFor", first))

    sources = ((each.get("valueFrom") or {}).get("objectFieldRef") for each in status.get("resolvedParameters") or ())
    lists_objects = any(source and not source.get("name") for source in sources)
    is_synced = any((each.get("type"), each.get("status")) == ("Synced", "True") for each in status.get("conditions") or ())
    is_first = is_synced and "records" in status and stored.is_unedited and not stored.has_condition("ParameterWatchesActive")
    yield from stored.pinned(OldBehaviour.NESTS_LISTS, rendered if is_first and lists_objects else status.get("keptFor"))


def _v2_template(stored: _Stored) -> Iterator[Manifest]:
    """Release 0.1.0 stored an empty `explicit` in place of a `deny` list."""
    is_first = stored.has_condition("Valid") and not stored.has_condition("ParametersValid")
    is_empty = (stored.spec.get("targetNamespaces") or {}).get("explicit") == {}
    if is_empty and (is_first or stored.has_condition(Reason.CLOSED_SINCE_UPGRADE)):
        yield stored.entry(OldBehaviour.ALLOWS_NO_NAMESPACE)


def _with_timers(rollout: Manifest) -> Manifest:
    """Release 0.2.0 counted the timeout of a wave from its apply."""
    is_awaited = rollout.get("appliedAt") and not rollout.get("healthySince")
    if rollout.get("declared") or "internal" in rollout or not is_awaited:
        return rollout
    return rollout | {"unhealthy": [{"since": rollout["appliedAt"], "units": rollout.get("current") or []}]}


_WAITS: dict[tuple[str, str], Callable[[_Stored], Iterator[Manifest]]] = {
    (GROUP, "TenantResource"): _resource,
    (GROUP, "GlobalTenantResource"): _global_resource,
    ("templates.stakater.com", "TemplateInstance"): _v1_instance,
    ("templates.stakater.com", "ClusterTemplateInstance"): _cluster_instance,
    ("tenantoperator.stakater.com", "TemplateInstance"): _v1_instance,
    ("tenantoperator.stakater.com", "TemplateGroupInstance"): _cluster_instance,
    (V2, "TemplateInstance"): _v2_instance,
    (V2, "Template"): _v2_template,
}
