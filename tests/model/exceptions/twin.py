"""The oracle: a second object that gets the same writes, and no permit."""

from itertools import count

from tests.model.exceptions.model import FORCED, with_value

NAMES = ("subject", "twin")
RELEASE = {"labels": {"app.kubernetes.io/managed-by": "Helm"}, "annotations": {"meta.helm.sh/release-name": "shop"}}
"""Helm always applies such keys. Without them, a parent would treat Helm's fields as the rest of a takeover."""


def annotations(live):
    return live["metadata"].get("annotations") or {}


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
        if entry.get("subresource") != "status" and entry["manager"] != "before-first-apply":  # it stands for no owner
            # A value from `scale` returns to an entry of the same manager for the object itself.
            visit(entry["fieldsV1"], live, "", f"{entry['operation']}/{entry['manager']}")
    return {path: sorted(managers) for path, managers in found.items()}


def _facts(live):
    """An annotation can contain the name of its object."""
    metadata = live["metadata"]
    maps = {place: metadata.get(place) or {} for place in ("labels", "annotations")}
    facts = {f"{place} {key}": value.replace("twin", "subject") for place, found in maps.items() for key, value in found.items()}
    facts |= {f"spec {key}": value or None for key, value in live["spec"].items()}
    facts |= {f"owners of {path}": managers for path, managers in owners(live).items()}
    return facts | {"finalizers": metadata.get("finalizers") or None}


def differences(live, twin):
    """The spec, labels, annotations, finalizers and owners in which the objects differ, with both values."""
    found, wanted = _facts(live), _facts(twin)
    return {key: (found.get(key), wanted.get(key)) for key in sorted(found | wanted) if found.get(key) != wanted.get(key)}


class ReplicaSets:
    """The template and annotations of each ReplicaSet, oldest first. No test server has a deployment controller."""

    def __init__(self):
        self.revisions = []

    def observe(self, live):
        """As `SetNewReplicaSetAnnotations` does, copy the annotations to the current ReplicaSet, and never remove one."""
        template = live["spec"].get("template")
        copied = next((found for each, found in self.revisions if each == template), {})
        self.revisions = [*(each for each in self.revisions if each[0] != template), (template, copied | annotations(live))]

    def undo(self):
        """The patch of kubectl's `DeploymentRollbacker`, which replaces all annotations but no label."""
        template, copied = self.revisions[-2]
        return [
            {"op": "replace", "path": "/spec/template", "value": template},
            {"op": "add", "path": "/metadata/annotations", "value": copied},
        ]


class Twins:
    """The clients of both objects. The twin does not get a write that is refused for the subject."""

    def __init__(self, api, world, namespace):
        self.api, self.world, self.kind, self.namespace = api, world, world.kind, namespace
        self.subject, self.twin = (self.kind.manifest(name, {}, namespace) for name in NAMES)
        self.chart, self.restarts, self.replica_sets = {}, count(), {name: ReplicaSets() for name in NAMES}

    def create(self):
        """The API server tracks no update of an object without managedFields, so even an empty quota gets a label."""
        for name in NAMES:
            manifest = self.kind.manifest(name, {}, self.namespace, is_complete=True)
            metadata = manifest["metadata"] | {"labels": {"team": "shop"}}
            self.api.create(manifest | {"metadata": metadata}, fieldManager="creator").expect(201)

    def kubectl(self, name, value):
        return self._patch({"spec": self.kind.manifest("", {name: value})["spec"]}, "kubectl")

    def wipe(self):
        return self._patch({"metadata": {"managedFields": [{}]}}, "kubectl")

    def rollout(self):
        metadata = {"annotations": {"kubectl.kubernetes.io/restartedAt": str(next(self.restarts))}}
        return self._patch({"spec": {"template": {"metadata": metadata}}}, "kubectl-rollout")

    def scale(self, replicas, manager, *, reaches_twin):
        for each in (self.subject, self.twin) if reaches_twin else (self.subject,):
            patch = {"spec": {"replicas": int(replicas)}}
            self.api.merge_patch(each, patch, subresource="scale", fieldManager=manager).expect(200)

    def undo(self):
        def send(target, **query):
            patch = self.replica_sets[target["metadata"]["name"]].undo()
            return self.api.json_patch(target, patch, fieldManager="kubectl-undo", **query)

        # The previous ReplicaSet can lack the annotations of a permit, which no client may remove.
        has_previous = len(self.replica_sets["twin"].revisions) > 1
        return self._both(send, may_refuse=bool(self.world.permits)) if has_previous else None

    def helm(self, name, value, overridden):
        """Kubernetes keeps no trace of an apply that omits a field of another owner, so Helm's next apply drops that field."""
        chart, twin = with_value(self.chart, name, value or "none"), self.api.get(self.twin).expect(200).body
        omitted = [key for key in overridden if "Apply/helm" in owners(twin).get(self.kind.path(key), ())]
        kept = {key: self.kind.values(twin)[key] for key in omitted}

        def send(target, **query):
            return self._apply(target, (kept if target is self.twin else {}) | chart, "helm", force=True, **query)

        if written := self._both(send):
            self.chart = chart
        return written

    def share(self, name, *, may_keep):
        """On a protected field, only the permit makes this apply possible."""
        is_allowed = self._apply(self.subject, {name: FORCED}, f"tenant-{name}").expect(200, 403, 409).status == 200
        if is_allowed and may_keep:
            self._apply(self.twin, {name: FORCED}, f"tenant-{name}", force=True).expect(200)

    def _apply(self, target, values, manager, **query):
        manifest = self.kind.manifest(target["metadata"]["name"], values, self.namespace)
        metadata = manifest["metadata"] | (RELEASE if manager == "helm" else {})
        return self.api.apply(manifest | {"metadata": metadata}, manager=manager, **query)

    def _patch(self, patch, manager):
        return self._both(lambda target, **query: self.api.merge_patch(target, patch, fieldManager=manager, **query))

    def _both(self, send, may_refuse=False):
        """Returns the written subject, or None. Only a protection explains a refusal that the twin does not get."""
        reply = send(self.subject).expect(200, 403)
        if reply.status == 200:
            send(self.twin).expect(200)
            return reply.body
        if not (may_refuse or self.world.is_protected):
            assert send(self.twin, dryRun="All").status == 403, f"only the twin accepts the write: {reply.message}"
        return None
