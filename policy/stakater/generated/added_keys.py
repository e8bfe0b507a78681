"""Protects the key of another client in an applied Secret, when a new rendering generates a key of that name."""

from collections.abc import Mapping
from typing import Any

from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.policy.ssa.masking import is_secret
from copyhold.policy.ssa.ownership import entry_of, extract
from copyhold.policy.ssa.paths import FieldPath
from copyhold.policy.stakater.generated.changes import KeptFields
from copyhold.policy.stakater.generated.existing import LiveValues, is_applied
from copyhold.policy.stakater.generated.fields import (
    Objects,
    RenderedObject,
    changed_paths,
    keep_values,
    key_of,
    only,
    values_from,
)
from copyhold.policy.stakater.generated.values import Path, decoded


@value_class
class AddedKeys:
    """Compares the rendering of `rule` with the `stored` objects, and with the `live` ones."""

    rule: LiveValues
    stored: Objects
    live: Mapping[Key, Manifest | None]
    kept: KeptFields

    def keep(self) -> Objects:
        """The rendered objects with the values of other clients. Raises Blocked if such a value would be replaced."""
        objects = self.rule.rendering.objects
        stored_keys = self._stored_keys()
        foreign = [self._foreign_values(item, stored_keys) for item in objects]
        if not any(foreign):
            return objects

        readable = [values if self._may_read(item) else {} for item, values in zip(objects, foreign, strict=True)]
        taken = keep_values(objects, only(objects, readable, lambda field: not field.derived))
        if not self._replaces_stored_value(objects, taken):
            objects = taken
        for item, values in zip(objects, foreign, strict=True):
            self._check_not_replaced(item, values)
        return objects

    def _key(self, item: RenderedObject) -> Key:
        return key_of(item.manifest, self.rule.namespace)

    def _stored_keys(self) -> dict[Key, set[str]]:
        """Drift removes a key from managedFields, so only the stored rendering shows that it belongs to the instance."""
        keys: dict[Key, set[str]] = {}
        for item in self.stored:
            if is_secret(item.manifest):
                keys.setdefault(self._key(item), set()).update(_data_keys(item.manifest))
        return keys

    def _foreign_values(self, item: RenderedObject, stored_keys: Mapping[Key, set[str]]) -> dict[Path, Any]:
        key = self._key(item)
        live = self.live.get(key)
        if live is None or not is_secret(live) or not is_applied(live, self.rule.records.get(key)):
            return {}
        if key.namespace == self.rule.namespace and self.rule.takes_all(key, live):
            return {}

        applied = extract(live, entry_of(live, self.rule.parent.manager) or {})
        added = _data_keys(item.manifest) - _data_keys(applied) - stored_keys.get(key, set())
        paths: set[Path] = {("data", name) for name in added & _data_keys(live)}
        if not paths:
            return {}
        paths.add(("data",))  # the only field of a Secret in which the name of a key is generated
        return {path: value for path, value in item.values_in(live).items() if path in paths}

    def _may_read(self, item: RenderedObject) -> bool:
        """No label or annotation can allow it in another namespace, because the instance writes those of an applied Secret."""
        key = self._key(item)
        live = self.live.get(key)
        return live is not None and key.namespace == self.rule.namespace and not self.rule.has_other_parent(live)

    def _replaces_stored_value(self, objects: Objects, taken: Objects) -> bool:
        """That happens if the added key repeats a password that is in use."""
        stored = values_from(objects, self.stored, self.rule.namespace)
        compared = zip(objects, taken, stored, strict=True)
        return any(changed_paths(after, values) - changed_paths(before, values) for before, after, values in compared)

    def _check_not_replaced(self, item: RenderedObject, foreign: dict[Path, Any]) -> None:
        replaced = changed_paths(item, foreign)
        if self._may_read(item):
            ignored = KeptFields(ignored=self.kept.ignored)
            replaced -= {field.path for field in item.fields if ignored.contains(field)}
        if replaced:
            problem = f"another client has set {FieldPath(min(replaced))}, and a generated value would replace it"
            remedy = "rename the key in the Template; or remove the key from the Secret, which loses its value"
            raise Blocked(Reason.FOREIGN, f"{self._key(item)}: {problem}: {remedy}")


def _data_keys(secret: Manifest) -> set[str]:
    return set(decoded(secret)["data"])
