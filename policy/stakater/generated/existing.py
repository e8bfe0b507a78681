"""Decides what a rendering takes from the live objects: what `lookup` sees of them, and when their values win."""

from collections.abc import Callable, Mapping, Sequence
from datetime import datetime

from copyhold.apis.instance_keys import INSTANCE_REF
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest, text_at
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.policy.kube.velero import RESTORE_LABEL
from copyhold.policy.ssa.masking import is_secret
from copyhold.policy.ssa.ownership import entry_of, extract, may_exist, observe
from copyhold.policy.ssa.payload import LAST_APPLIED, normalise
from copyhold.policy.stakater.generated.fields import Objects, RenderedObject, changed_paths, keep_values, key_of, values_from
from copyhold.policy.stakater.generated.preserved import with_dropped_keys
from copyhold.policy.stakater.generated.status import MAX_NAMED
from copyhold.policy.stakater.generated.stored import StoredRendering
from copyhold.policy.stakater.restored_instances import earlier_instance

_TOKEN_TYPE = "kubernetes.io/service-account-token"  # noqa: S105 - the type of a Secret


def is_applied(live: Manifest, record: Record | None) -> bool:
    """Whether the inventory shows that the instance has applied this very object."""
    return record is not None and record.uid == live["metadata"]["uid"]


def without_token(live: Manifest) -> Manifest:
    """The object without the token of a ServiceAccount, which Kubernetes adds to a Secret that any chart can render."""
    return live | {"data": {}} if is_secret(live) and live.get("type") == _TOKEN_TYPE else live


def looked_up(live: Manifest | None, record: Record, rendered: Manifest | None, manager: str) -> Manifest | None:
    """A recorded target as `lookup` finds it. `rendered` is its stored manifest.

    The stored manifest stands in for a deleted object or key, because Copyhold is about to repair it. A chart can adopt any
    object by its name, so it does not see the keys of a Secret that it has not rendered, or the rest of an adopted object.
    """
    stored = normalise(rendered) if rendered else None
    if live is None or not is_applied(live, record):
        return stored
    applied = extract(live, entry_of(live, manager) or {})
    metadata = {name: value for name, value in live["metadata"].items() if name != "managedFields"}
    metadata["annotations"] = {key: value for key, value in (metadata.get("annotations") or {}).items() if key != LAST_APPLIED}
    found = live if record.created or is_secret(live) else applied
    found = found | {"apiVersion": live["apiVersion"], "kind": live["kind"], "metadata": metadata}
    if not is_secret(live):
        return found
    data = ((stored or {}).get("data") or {}) | (applied.get("data") or {})
    return found | {"data": data | {key: value for key, value in (live.get("data") or {}).items() if key in data}}


def without_unapplied_keys(found: Manifest, live: Manifest | None, rendered: Manifest) -> Manifest:
    """A Secret from `looked_up`, without the keys that only the stored rendering has. The server may have refused those."""
    if live is None:
        return found
    known = {*(live.get("data") or ()), *(rendered.get("data") or ()), *(rendered.get("stringData") or ())}
    return found | {"data": {key: value for key, value in (found.get("data") or {}).items() if key in known}}


def restore_of(live: Manifest) -> str:
    """The name of the last restore that has written the object. It is empty if there was none."""
    return text_at(live, "metadata", "labels", RESTORE_LABEL)


@value_class
class LiveValues:
    """Decides for one namespace whether the values of a live object replace the rendered ones. If not, they are drift."""

    parent: Parent
    records: Mapping[Key, Record]
    exists: Callable[[str], bool]
    rendering: StoredRendering
    namespace: str
    now: datetime
    transferred: frozenset[Key] = frozenset()  # the objects that their parents hand over to this instance

    def take(self, states: Sequence[tuple[Key, Manifest | None] | None]) -> Objects:
        """The rendered objects with the values that win. `states` has the live state of each object. Raises Blocked."""
        existing = {key: live for key, live in filter(None, states) if live is not None}
        of_others = {key: live for key, live in existing.items() if self._belongs_to_other(key, live)}
        self._check_not_revealed({key: live for key, live in of_others.items() if is_secret(live)})

        winners = {key: live for key, live in existing.items() if self.takes_all(key, live)}
        pairs = zip(self.rendering.objects, states, strict=True)
        values = [item.values_in(winners.get(state[0]) if state else None) for item, state in pairs]
        objects = keep_values(self.rendering.objects, values)
        objects = tuple(self._with_restored_keys(item, winners) for item in objects)

        for item, state in zip(objects, states, strict=True):
            if state is not None and state[0] not in winners:
                self._check_not_replaced(item, *state)
        return objects

    def takes_all(self, key: Key, live: Manifest) -> bool:
        """Whether all generated fields of the object get their live values."""
        return self._belongs_to_other(key, live) or self._wins(key, live)

    def _with_restored_keys(self, item: RenderedObject, winners: Mapping[Key, Manifest]) -> RenderedObject:
        """A Secret that is rendered only once keeps the keys that the instance had applied before the backup."""
        key = key_of(item.manifest, self.namespace)
        live = winners.get(key)
        if live is None or not item.once:
            return item
        if key.namespace != self.namespace and is_applied(live, self.records.get(key)):
            return item  # the instance may have written Velero's label itself
        for holding in observe(live).holdings:
            if holding.manager == self.parent.manager or not may_exist(holding.manager, self.exists):
                item = with_dropped_keys(item, extract(live, entry_of(live, holding.manager) or {}))
        return item

    def _belongs_to_other(self, key: Key, live: Manifest) -> bool:
        record = self.records.get(key)
        created = record is not None and record.created and is_applied(live, record)
        is_shared = key not in self.transferred and self.has_other_parent(live)
        return not created and key.namespace == self.namespace and is_shared

    def _wins(self, key: Key, live: Manifest) -> bool:
        """True for an object that is restored, or about to be adopted."""
        record = self.records.get(key)
        if is_applied(live, record):
            return restore_of(live) not in ("", self.rendering.restores.get(str(key)))
        if key in self.transferred:
            return True
        # Otherwise an instance could copy a value out of any namespace, by rendering an object with the right name.
        if key.namespace == self.namespace or text_at(live, "metadata", "annotations", INSTANCE_REF) == self._instance:
            return True
        return earlier_instance(live, record, self.parent, self.exists, self.now) is not None

    def _check_not_replaced(self, item: RenderedObject, key: Key, live: Manifest | None) -> None:
        """Raise Blocked if the adoption of a Secret in another namespace would replace its values with generated ones."""
        if live is None or not is_secret(live) or is_applied(live, self.records.get(key)):
            return
        if not any(path[0] == "data" for path in changed_paths(item, item.values_in(live))):
            return
        if self.has_other_parent(live):
            raise Blocked(Reason.TAKEN_OVER, f"{key}: another parent manages it: give the Secret another name")
        command = f"kubectl annotate secret {key.name} --namespace {key.namespace} --overwrite {INSTANCE_REF}={self._instance}"
        keep = f"run `{command}`, and this instance keeps and reads its values, and deletes it when the instance is deleted"
        remedy = f"{keep}; or delete the Secret, which loses its values"
        raise Blocked(Reason.FOREIGN, f"{key} is in another namespace, and has other values than the generated ones: {remedy}")

    @property
    def _instance(self) -> str:
        return f"{self.parent.namespace}/{self.parent.name}"

    def has_other_parent(self, live: Manifest) -> bool:
        """Whether another parent manages the object."""
        return any(may_exist(holding.manager, self.exists) for holding in observe(live).others(self.parent.manager))

    def _check_not_revealed(self, secrets: Mapping[Key, Manifest]) -> None:
        """The value of another parent's Secret may reach only Secrets in the same namespace."""
        objects = self.rendering.generated if secrets else ()
        kept = keep_values(objects, values_from(objects, tuple(map(RenderedObject, secrets.values())), self.namespace))
        for item, result in zip(objects, kept, strict=True):
            target = key_of(item.manifest, self.namespace)
            is_private = is_secret(item.manifest) and target.namespace == self.namespace
            if not is_private and (item.quotes_value or result.manifest != item.manifest):
                raise Blocked(Reason.TAKEN_OVER, _not_copied(sorted(secrets), target))


def _not_copied(secrets: Sequence[Key], target: Key) -> str:
    """It names all the Secrets, because a kept value does not show from which of them it was taken."""
    names = ", ".join(map(str, secrets[:MAX_NAMED]))
    more = f" and {len(secrets) - MAX_NAMED} more" if len(secrets) > MAX_NAMED else ""
    remedy = "give the Secret another name" if len(secrets) == 1 else "give each of these Secrets another name"
    return f"another parent manages {names}{more}, so no generated value is copied to {target}: {remedy}"
