"""Performs the steps of a history through the API, and reads the objects in the model's terms."""

from base64 import b64decode, b64encode
from itertools import count

from copyhold.apis.meta import MANAGED, PAUSE_ROLLOUT, RESUME_ROLLOUT
from tests.model.steps import POLICIES
from tests.model.world import ADDED, COPY, ECHO, HOME, IMMUTABLE, NAMESPACES, REFUSED, USER, WIDE, field_v
from tests.support.api import ref
from tests.support.stage import GROUP, VERSION, config_map, group

TENANT_LABEL = f"{GROUP}/tenant"

ROLLOUT = {"batchSize": 1, "interval": "2h", "timeout": "24h"}
"""The interval is longer than the delay of deletions, so one wave is pruned before the next one starts."""

GATED = {"revert": "Immediate", "stages": [{"name": "all", "selector": {}, "promotion": "Manual"}]}
"""What the step `revert` adds to the rollout."""

HEALTHY = "object.metadata.annotations.up == 'true'"
"""The `readyExpr` of the target that halts a rollout."""

FURTHER_KEYS = {REFUSED: {"not a key": ""}, WIDE: {"extra": WIDE}, ADDED: {"extra": WIDE}}
"""What a manifest has besides `v`, by its value."""

PATCHES = {"overwrite": {"v": USER}, "unset": {"v": None}, "annotate": {"note": USER}}


class Cluster:
    """The Tenant, the namespaces, the source and the parents of one history."""

    def __init__(self, stage):
        self.stage, self.api = stage, stage.api
        stage.use_generated_roles()
        self.tenant = stage.tenant(of=stage.mark)
        self.spaces = {HOME: stage.home} | {word: stage.namespace(word, self.tenant) for word in NAMESPACES[1:]}
        self.parents = {}  # by UID, also the deleted ones
        self._resumes = count()
        self._label(HOME, self.tenant)
        self._source("1")

    def parent(self, word):
        """The reference to a parent."""
        kind, namespace = ("TenantResource", self.stage.home) if word == "c" else ("GlobalTenantResource", None)
        return ref(VERSION, kind, self.stage.name(word), namespace)

    def perform(self, step, world, *, denied):
        """Send the request of a step. `world` is the state after it. With `denied`, protection must refuse the request."""
        match step:
            case ("join" | "leave" as kind, space):
                self._label(space, self.tenant if kind == "join" else None)
            case ("source", _):
                self._source(world.source)
            case ("create", space, name, _):
                data = {"note": USER} | ({"v": value} if (value := world.objects[space, name].value) else {})
                self.api.create(config_map(name, data, self.spaces[space]), fieldManager="kubectl-create").expect(201)
            case ("remove", space, name):
                self.api.delete(self.object(space, name)).expect(403 if denied else 200)
            case ("overwrite" | "unset" | "annotate" as kind, space, name):
                patch = {"data": _stored(name, PATCHES[kind])}
                self.api.merge_patch(self.object(space, name), patch).expect(403 if denied else 200)
            case ("echo", space, name):
                data = _stored(name, {"v": world.objects[space, name].value})
                self.api.apply(self.object(space, name) | {"data": data}, manager=ECHO).expect(200)
            case ("delete", parent):
                self.api.delete(self.parent(parent)).expect(200, 202)
            case ("resume", parent):
                self._annotate(self.parent(parent), RESUME_ROLLOUT, str(next(self._resumes)))
            case ("pause" | "unpause" as kind, parent):
                self._annotate(self.parent(parent), PAUSE_ROLLOUT, "true" if kind == "pause" else None)
            case ("up" | "down" as kind, parent):
                halt = world.halts[parent]
                self._annotate(self.object(halt.space, halt.name), "up", "true" if kind == "up" else None)
            case (kind, parent, *_) if kind != "ready":
                spec = self._spec(world, parent)
                self.stage.grant_for(spec["resources"])
                reply = self.api.apply(self.parent(parent) | {"spec": spec}).expect(200, 201)
                if reply.status == 201:
                    self.parents[reply.body["metadata"]["uid"]] = parent
                    self.stage.made.append(reply.body)

    def objects(self):
        """By key: the UID, and the content together with whether Copyhold manages the object."""
        found = {}
        for kind in ("ConfigMap", "Secret"):
            for item in self.api.list("v1", kind).expect(200).body["items"]:
                metadata, data = item["metadata"], item.get("data") or {}
                key = self.key(metadata["namespace"], metadata["name"])
                if key and key != (HOME, COPY) and key[1] != "kube-root-ca.crt":
                    data = {field: b64decode(text).decode() for field, text in data.items()} if kind == "Secret" else data
                    found[key] = metadata["uid"], (data, MANAGED in (metadata.get("labels") or {}))
        return found

    def is_ready(self, word):
        """Whether a parent is Ready in its present generation."""
        parent = self.stage.read(self.parent(word))
        ready = next(each for each in parent["status"]["conditions"] if each["type"] == "Ready")
        return (ready["status"], ready["observedGeneration"]) == ("True", parent["metadata"]["generation"])

    def halt_reports(self, word):
        """Whether a parent reports a halt in `status.rollout`, and whether it does in the condition Stalled."""
        status = self.stage.read(self.parent(word))["status"]
        conditions = [(each["type"], each["status"], each["reason"]) for each in status["conditions"]]
        return status.get("rollout", {}).get("phase") == "Halted", ("Stalled", "True", "RolloutHalted") in conditions

    def key(self, namespace, name):
        """The model's key of an object, or None for an object of another test."""
        return next(((word, name) for word, space in self.spaces.items() if space == namespace), None)

    def object(self, space, name):
        """The reference to an object."""
        return ref("v1", "Secret" if name == COPY else "ConfigMap", name, self.spaces[space])

    def _annotate(self, reference, key, value):
        self.api.merge_patch(reference, {"metadata": {"annotations": {key: value}}}).expect(200)

    def _label(self, space, tenant):
        patch = {"metadata": {"labels": {TENANT_LABEL: tenant}}}
        self.api.merge_patch(ref("v1", "Namespace", self.spaces[space]), patch).expect(200)

    def _source(self, value):
        source = self.object(HOME, COPY)
        (self.api.apply(source | {"data": _stored(COPY, {"v": value})}) if value else self.api.delete(source)).expect(200, 201)

    def _spec(self, world, parent):
        flags, failing = world.parents[parent], parent in world.halts and world.halts[parent].name
        groups = [self._group(name, target, failing) for name, target in world.spec(parent).items()] or [{"template": "# empty"}]
        spec = {"serviceAccount": {"name": self.stage.account.name}, "cordoned": "cordoned" in flags, "resources": groups}
        if parent == "b":
            spec["resources"] = [each | {"namespaceNames": {"exclude": [self.stage.home]}} for each in groups]
        if parent != "c":
            spec["serviceAccount"]["namespace"] = self.stage.home
            spec["tenantSelector"] = {"matchLabels": {"of": self.stage.mark}}
        if "rollout" in flags:
            spec["rollout"] = ROLLOUT | {"maxFailures": 0 if "strict" in flags else len(NAMESPACES)}
        if "gated" in flags:
            spec["rollout"] |= GATED
        return spec | {"resyncPeriod": "0s"}  # a resync would hide a missed trigger

    def _group(self, name, target, failing):
        policy = {"protect": False, "recreate": name == IMMUTABLE} | ({"readyExpr": HEALTHY} if name == failing else {})
        for word in target.policy:
            policy |= POLICIES[word]
        if name == COPY:
            source = {"apiVersion": "v1", "kind": "Secret", "namespace": self.stage.home, "name": COPY}
            return group(namespacedItems=[source], policy=policy)
        data = {"v": field_v(target.value)} | FURTHER_KEYS.get(target.value, {})
        return group(config_map(name, data) | ({"immutable": True} if name == IMMUTABLE else {}), policy=policy)


def _stored(name, data):
    return {field: text and b64encode(text.encode()).decode() for field, text in data.items()} if name == COPY else data
