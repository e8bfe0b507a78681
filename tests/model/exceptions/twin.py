"""The oracle: a second quota that gets the same writes, and no permit."""

from tests.model.exceptions.model import FORCED, with_limit
from tests.support.api import ref

NAMES = ("quota", "twin")


def limits(live):
    return live["spec"].get("hard") or {}


def owners(live):
    """The field managers of each value. A map is not a value: its owner decides nothing."""
    found = {}

    def visit(fields, node, path, manager):
        for key, below in fields.items():
            name = key.removeprefix("f:")
            part = node.get(name) if isinstance(node, dict) else None
            if isinstance(part, dict):
                visit(below, part, f"{path}.{name}", manager)
            elif part is not None:
                found.setdefault(f"{path}.{name}", []).append(manager)

    for entry in live["metadata"].get("managedFields") or ():
        if not entry.get("subresource"):
            visit(entry["fieldsV1"], live, "", f"{entry['operation']}/{entry['manager']}")
    return {path: sorted(managers) for path, managers in found.items()}


def _facts(live):
    """An annotation can contain the name of its object."""
    metadata = live["metadata"]
    maps = {place: metadata.get(place) or {} for place in ("labels", "annotations")} | {"limits": limits(live)}
    facts = {f"{place} {key}": value.replace("twin", "quota") for place, found in maps.items() for key, value in found.items()}
    facts |= {f"owners of {path}": managers for path, managers in owners(live).items()}
    return facts | {"finalizers": metadata.get("finalizers") or None}


def differences(live, twin):
    """The limits, labels, annotations, finalizers and owners in which the quotas differ, with both values."""
    ours, theirs = _facts(live), _facts(twin)
    return {key: (ours.get(key), theirs.get(key)) for key in sorted(ours | theirs) if ours.get(key) != theirs.get(key)}


class Twins:
    """The clients of both quotas. A write that is refused for the quota is not sent to the twin."""

    def __init__(self, api, namespace):
        self.api, self.chart = api, {}
        self.quota, self.twin = self.both = [ref("v1", "ResourceQuota", name, namespace) for name in NAMES]

    def create(self):
        for each in self.both:
            self.api.create(each | {"spec": {}}, fieldManager="kubectl-create").expect(201)

    def kubectl(self, name, value):
        patch = {"spec": {"hard": {name: None if value == "none" else value}}}
        if self.api.merge_patch(self.quota, patch, fieldManager="kubectl-patch").expect(200, 403).status == 200:
            self.api.merge_patch(self.twin, patch, fieldManager="kubectl-patch").expect(200)

    def helm(self, name, value, overridden):
        """Kubernetes keeps no trace of an apply that omits a field of another owner, so Helm's next apply drops that limit."""
        chart = with_limit(self.chart, name, value)
        if self._apply(self.quota, chart, "helm", force=True).expect(200, 403).status == 200:
            self.chart, twin = chart, self.api.get(self.twin).expect(200).body
            kept = {key: limits(twin)[key] for key in overridden if "Apply/helm" in owners(twin).get(f".spec.hard.{key}", ())}
            self._apply(self.twin, kept | chart, "helm", force=True).expect(200)

    def share(self, name, *, may_keep):
        """On a protected field, only the permit makes this apply possible."""
        reply = self._apply(self.quota, {name: FORCED}, f"tenant-{name}").expect(200, 403)
        if may_keep and reply.status == 200:
            self._apply(self.twin, {name: FORCED}, f"tenant-{name}").expect(200, 409)

    def _apply(self, target, hard, manager, force=False):
        return self.api.apply(target | {"spec": {"hard": hard} if hard else {}}, manager=manager, force=force)
