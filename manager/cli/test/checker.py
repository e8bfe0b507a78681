"""Compares a cluster with an `expect` step and reports the differences. It stores captured values for later steps."""

from collections.abc import Iterable, Mapping
from typing import Any

from copyhold.apis.kind import Parent, find
from copyhold.apis.meta import Manifest, Ref
from copyhold.manager.cli.test.diff import difference, field, fingerprint, format_value, managers, secret, unified_diff
from copyhold.manager.client.examples.script import (
    ConditionIs,
    Expect,
    Impersonate,
    ObjectRef,
    Owners,
    Permission,
    PhaseIs,
    Value,
)
from copyhold.manager.kube.dynamic import DynamicClient
from copyhold.manager.permits.status import phase_of, status_of
from copyhold.policy.account import AUTHENTICATED, groups_of
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.permits.status.trail import end_entry


class ExampleChecker:
    """Checks the expectations of one example. `makes` are its objects, which are used to name the field managers of parents."""

    def __init__(self, client: DynamicClient, makes: Iterable[Ref]) -> None:
        self._client = client
        found = ((find(ref.group, ref.kind), ref) for ref in makes)
        self._parents = [(kind, ref) for kind, ref in found if kind is not None and kind.is_parent]
        self._kept: dict[str, Any] = {}

    async def failures(self, expect: Expect) -> list[str]:
        """One message for each unmet expectation. If all are met, the values with `keep` are stored for later steps."""
        found = [await self._object(wanted) for wanted in expect.objects]
        found += [await self._absent(place) for place in expect.absent]
        found += [await self._condition(says) for says in expect.ready]
        found += [await self._owners(owners) for owners in expect.owners]
        found += [await self._value(value) for value in expect.values]
        found += [await self._phase(phase) for phase in expect.phases]
        found += [await self._permission(right, wanted=True) for right in expect.can]
        found += [await self._permission(right, wanted=False) for right in expect.cannot]
        failures = [failure for failure in found if failure]
        if not failures:
            for value in expect.values:
                if value.keep is not None:
                    self._kept[value.keep] = field(await self._live(value.of), value.field)
        return failures

    async def _live(self, place: ObjectRef) -> Manifest:
        return await self._client.read(place.ref) or {}

    async def _object(self, wanted: Manifest) -> str:
        ref = Ref.of(wanted)
        diff = difference(wanted, await self._client.read(ref))
        return f"{ref} is not as expected:\n{diff}" if diff else ""

    async def _absent(self, place: ObjectRef) -> str:
        live = await self._live(place)
        if not live:
            return ""
        going = ", and is being deleted" if "deletionTimestamp" in live["metadata"] else ""
        return f"{place.ref} exists{going}; expected it to be absent"

    async def _condition(self, says: ConditionIs) -> str:
        live = await self._client.read(says.ref)
        if live is None:
            return f"{says.ref} does not exist; expected a condition {says.type}"
        status = live.get("status") or {}
        seen, generation = status.get("observedGeneration"), live["metadata"].get("generation")
        if seen is not None and seen != generation:
            return f"{says.ref}: its generation {generation} is not reconciled yet (observedGeneration is {seen})"
        condition = next((one for one in status.get("conditions") or () if one.get("type") == says.type), None)
        if condition is None:
            return f"{says.ref} has no condition {says.type} yet"
        wanted = {"status": says.status, "reason": says.reason, "message": says.message}
        asked = {key: value for key, value in wanted.items() if value is not None}
        if all(_matches(key, value, condition.get(key)) for key, value in asked.items()):
            return ""
        lines = ([f"{key}: {source.get(key)}" for key in ("status", "reason", "message")] for source in (wanted, condition))
        before, after = lines
        kept = [line for line in before if not line.endswith(": None")]
        return f"{says.ref}: condition {says.type} is not as expected:\n{unified_diff(kept, after)}"

    async def _owners(self, owners: Owners) -> str:
        live = await self._client.read(owners.of.ref)
        if live is None:
            return f"{owners.of.ref} does not exist; expected it to have owners of fields"
        names = await self._names()
        owned = managers(live)
        wanted = {path: sorted(who) for path, who in owners.fields.items()}
        found = {path: sorted(names.get(name, name) for name in owned.get(path, ())) for path in owners.fields}
        if wanted == found:
            return ""
        diff = unified_diff(_listing(wanted), _listing(found))
        return f"{owners.of.ref}: its fields are not owned as expected:\n{diff}"

    async def _names(self) -> Mapping[str, str]:
        """Map the field managers of the example's parents to `Kind/name` or `Kind/namespace/name`."""
        names: dict[str, str] = {}
        for kind, ref in self._parents:
            live = await self._client.read(ref)
            if live is not None:
                names[Parent(kind, live).manager] = "/".join(part for part in (ref.kind, ref.namespace, ref.name) if part)
        return names

    async def _value(self, value: Value) -> str:
        live = await self._live(value.of)
        now = field(live, value.field)
        what = f"{value.of.ref}: {value.field}"
        if now is None:
            return f"{what} does not exist"
        if value.keep is not None:
            return ""
        name = value.same or value.differs or ""
        if name not in self._kept:
            return f"{what}: no earlier step has kept a value as {name!r}: add one with keep: {name}"
        if (now == self._kept[name]) == (value.same is not None):
            return ""
        if value.differs is not None:
            return f"{what} still has the value that was kept as {name}: {format_value(live, value.field)}"
        kept = fingerprint(self._kept[name]) if secret(live) else self._kept[name]
        return f"{what} differs from the value that was kept as {name}:\n- {kept}\n+ {format_value(live, value.field)}"

    async def _phase(self, wanted: PhaseIs) -> str:
        live = await self._client.read(wanted.ref)
        if live is None:
            return f"{wanted.ref} does not exist; expected it to be {wanted.phase}"
        phase, last = phase_of(live) or "nothing yet", (status_of(live).get("transitions") or [{}])[-1]
        if phase != wanted.phase:
            ready = ready_of(status_of(live))
            said = f" ({ready['reason']}: {ready['message']})" if ready else ""
            return f"{wanted.ref} is {phase}{said}; expected {wanted.phase}"
        if wanted.reason in (None, last.get("reason"), end_entry(status_of(live)).get("reason")):
            return ""
        return f"{wanted.ref} is {phase} by {last.get('reason')}; expected by {wanted.reason}"

    async def _permission(self, right: Permission, *, wanted: bool) -> str:
        answer = await self._client.create(_review(right))
        if answer["status"]["allowed"] == wanted:
            return ""
        place = f" in {right.namespace}" if right.namespace else ""
        name = f" {right.name}" if right.name else ""
        word, other = ("cannot", "can") if wanted else ("can", "cannot")
        return f"{right.person.user} {word} {right.verb} {right.resource}{name}{place}; expected that they {other}"


def _review(right: Permission) -> Manifest:
    """The SubjectAccessReview for a permission."""
    resource, _, subresource = right.resource.partition("/")
    plural, _, group = resource.partition(".")
    asked = {"verb": right.verb, "group": group, "resource": plural, "subresource": subresource}
    where = {"namespace": right.namespace, "name": right.name}
    spec = {"user": right.person.user, "groups": _groups_of(right.person), "resourceAttributes": asked | where}
    return {"apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview", "spec": spec}


def _groups_of(person: Impersonate) -> list[str]:
    """The groups of an impersonated user. Named groups replace those of a ServiceAccount."""
    return [*person.groups, AUTHENTICATED] if person.groups else groups_of(person.user)


def _matches(key: str, wanted: str, found: Any) -> bool:
    return wanted in (found or "") if key == "message" else wanted == found


def _listing(owners: Mapping[str, list[str]]) -> list[str]:
    return [f"{path}: {', '.join(names) or 'no field manager'}" for path, names in owners.items()]
