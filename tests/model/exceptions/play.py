"""Performs a history on a cluster, and compares the subject with its twin after each step."""

from collections import Counter
from itertools import count, groupby
from random import Random
from threading import Lock

from tests.model.exceptions.model import FORCED, World
from tests.model.exceptions.twin import NAMES, Twins, annotations, differences, owners
from tests.model.steps import show
from tests.scenario.permits.actions import clerk, said
from tests.support.api import eventually, ref
from tests.support.faults import Faulty, kill_after, kill_before
from tests.support.permit.follow_ups import TERMS
from tests.support.permits import GLOBAL
from tests.support.rbac import allowed
from tests.support.stage import VERSION, group

MINUTES = {"restart": 0, "extend": 56, "pass": 5, "lapse": 125}
KILLS = {"resourcequotas": 0.3, "deployments": 0.3, "resourcepermits": 0.05, "globaltenantresources": 0.05}
PROTECTION = {"whole": {}, "fields": {"protection": "Fields"}, "open": {"protect": False}}
WRITES = ("helm", "kubectl", "scale")
REPAIRS = 3
"""After so many writes of clients, the controller restarts and forgets its repairs. Five would make a target Contested."""
MAX_REPAIRS = 3
TIMEOUT = 60


class Play:
    """With `kills`, the controller is killed at every third write of the subject, and at some others."""

    def __init__(self, permits, history, kills=0):
        self.permits, self.stage, self.history, self.world = permits, permits.stage, history, World()
        self.steps = [step for (step,) in history]
        self.world.perform(*(self.steps.pop(0) if self.steps[0][0] == "start" else ("start", "whole")))
        self.kind, editor = self.world.kind, self.stage.name("editor")
        rule = {"apiGroups": [self.kind.group], "resources": [self.kind.plural], "verbs": ["get", "create", "patch"]}
        self.stage.grant_user(editor, [rule | {"resources": [self.kind.plural, f"{self.kind.plural}/scale"]}], permits.home)
        self.twins = Twins(permits.as_(editor), self.world, permits.home)
        self.random = Random(kills) if kills else None
        self.parent, self.templates, self.active, self.ending = None, {}, {}, []
        self.superseded = set()  # the fields that a permit has lost to a client
        self.reverts = Counter()  # by the newest permit of a field, how often a client has put the earlier value back
        self.stale = set()  # the annotations of ended permits that `undo` has restored
        self.last, self.repairs = None, 0
        self.is_disturbed, self.writes, self.writer = False, count(), Lock()
        self.runner = clerk(permits, rule)
        self.binding = self.stage.made[-1]
        self.manager = self.stage.stopped_manager(permits=True, patience=0)
        self.manager.wrap = self._wrap
        self.stage.stack.enter_context(self.manager)

    def run(self):
        """After the history, all permits end, a lost binding returns, and a cordon is lifted."""
        world, step = self.world, ("start",)
        try:
            self._start()
            for step in self.steps:
                self._check(step)
                if world.maximum and world.is_scalable and self.last["spec"]["replicas"] > int(world.maximum):
                    self._check(("scale", world.maximum, "autoscaler"))
            if world.permits:
                self._check(step := ("lapse",))
            for setting in ("lost", "cordoned"):
                if getattr(world, setting):
                    self._check(step := ("toggle", setting))
        except AssertionError as error:
            error.add_note(f"at `{' '.join(step)}` in: {show(self.history)}")
            raise
        finally:
            self.random = None
            self._rest_writer()
        self._eventually(lambda: True)

    @property
    def overridden(self):
        return self.world.permits.keys() - self.superseded

    # Faults.

    def _wrap(self, cluster):
        self.faulty = Faulty(cluster, self._judge)
        return self.faulty

    def _judge(self, call):
        with self.writer:
            if self.is_disturbed and call.resource.plural == self.kind.plural:
                self._set_finalizers([f"example.com/n{next(self.writes)}"])
        random = self.random
        if random and call.writes and call.name != "twin" and random.random() < KILLS.get(call.resource.plural, 0):
            return random.choice((kill_before, kill_after))
        return None

    def _set_finalizers(self, finalizers):
        self.stage.api.merge_patch(self.twins.subject, {"metadata": {"finalizers": finalizers}}, fieldManager="busy").expect(200)

    def _rest_writer(self):
        with self.writer:
            if self.is_disturbed:
                self.is_disturbed = False
                self._set_finalizers(None)

    # Checks.

    def _eventually(self, check):
        def look():
            if self.faulty.killed.is_set():
                self.manager.restart()
            return check()

        return eventually(look, timeout=TIMEOUT)

    def _until(self, manifest, check):
        def look():
            live = self.stage.read(manifest)
            assert check(live), live.get("status") or live
            return live

        return self._eventually(look)

    def _check(self, step):
        self.world.perform(*step)
        written = self._write(*step) if step[0] in WRITES else self._perform(*step)
        self._await_ends()
        if not self.world.exists:
            for each in (self.twins.subject, self.twins.twin):
                self._eventually(lambda each=each: self.stage.api.get(each).expect(404))
            return
        twin = self._until(self.twins.twin, self._is_settled)
        versions = self._versions(self._until(self.twins.subject, lambda live: self._agrees(live, twin)))
        for name in self.kind.fields:
            values = [self.kind.values(each).get(name) for each in versions]
            direct = [values[0], *([] if written is None else [written.get(name)]), values[-1]]
            assert _changes(values) == _changes(direct), f"{name} was {_changes(values)}"
        for name in self.superseded:
            self._await_superseded(name)
        self.twins.replica_sets["twin"].observe(twin)
        for each in versions:
            self.twins.replica_sets["subject"].observe(each)
            assert not self.parent or f"overridden.copyhold.dev/{self.parent['metadata']['uid']}" not in annotations(each)

    def _is_settled(self, twin):
        """Whether the parent has applied its spec to the twin, or has reported a conflict that needs `force`."""
        if self.world.parent == "none":
            return True
        parent, values = self.stage.read(self.parent), self.kind.values(twin)
        assert parent["status"]["observedGeneration"] == parent["metadata"]["generation"]
        if self.world.cordoned:
            return True
        reasons = {item["name"]: item["status"]["reason"] for item in parent["status"]["processedItems"]}
        differing = [name for name, value in self.world.applied.items() if values.get(name) != value]
        if differing:
            assert not self.world.force, f"the twin has {values}"
            assert any(name in values for name in differing), f"the twin has {values}"
            assert reasons["twin"] == "FieldTaken", (values, reasons)
        else:
            assert said(parent)[0] == "Succeeded", parent["status"]
            assert {name for name in self.kind.fields if self._parent_has(twin, name)} == self.world.applied.keys(), owners(twin)
        # The twin may have changed before the parent's status was read.
        return self.stage.read(twin)["metadata"]["resourceVersion"] == twin["metadata"]["resourceVersion"]

    def _is_parent_finished(self):
        """The real garbage collector removes its finalizer only after it has discovered the CRD, which takes up to 30 seconds."""
        reply = self.stage.api.get(self.parent).expect(200, 404)
        return reply.status == 404 or reply.body["metadata"]["finalizers"] == ["orphan"]

    def _parent_has(self, twin, name):
        return any(self.parent["metadata"]["uid"] in manager for manager in owners(twin).get(self.kind.path(name), ()))

    def _agrees(self, live, twin):
        values, expected = self.kind.values(live), self.kind.values(twin) | dict.fromkeys(self.overridden, FORCED)
        assert values == expected, f"the values are {values}, not {expected}"
        if not self.world.permits:
            # After managedFields were cleared, the API server tracks owners again only from the first apply to each object.
            ignored = (*self.stale, *["owners of"] * self.world.wiped)
            found = {key: pair for key, pair in differences(live, twin).items() if not any(each in key for each in ignored)}
            assert not found, found
        return True

    def _versions(self, last):
        """Each version of the subject since the previous check."""
        seen, self.last = [self.last], last
        query = {"resourceVersion": seen[0]["metadata"]["resourceVersion"], "fieldSelector": "metadata.name=subject"}
        with self.stage.api.watch(self.kind.api_version, self.kind.name, self.permits.home, **query) as events:
            while seen[-1]["metadata"]["resourceVersion"] != last["metadata"]["resourceVersion"]:
                seen.append(next(events).object)
        return seen

    def _await_superseded(self, name, client=""):
        def is_reported():
            [item] = self.stage.read(self.active[name][-1])["status"]["processedItems"]
            assert item["status"]["reason"] == "Superseded", item["status"]
            assert client in item["status"]["message"], item["status"]
            return True

        if not self.world.lost:
            self._eventually(is_reported)

    def _await_ends(self):
        for name in self.active.keys() - self.world.permits.keys():
            self.ending += self.active.pop(name)
            self.superseded.discard(name)
        for permit in self.ending:
            self._until(permit, lambda live: said(live)[0] == "Expired")
        self.ending = []
        self._rest_writer()

    # Steps.

    def _start(self):
        if self.world.parent == "none" or self.world.merges:
            self.twins.create()
        if self.world.merges:
            self.twins.helm(self.kind.fields[0], "10", ())
        if self.world.parent != "none":
            self.parent = self.stage.global_resource("baseline", self._group(), scope="AllNamespaces")
        self.twins.replica_sets["twin"].observe(self._until(self.twins.twin, self._is_settled))
        self.last = self.stage.read(self.twins.subject)
        self.twins.replica_sets["subject"].observe(self.last)

    def _group(self):
        world = self.world
        targets = [self.kind.manifest(name, world.rendered, is_complete=not world.merges) for name in NAMES]
        policy = {"force": world.force, "creation": "Merge" if world.merges else "Owner"} | PROTECTION[world.parent]
        return group(*targets, policy=policy, namespaceNames={"include": [self.permits.home]})

    def _write(self, client, name="", value="", how=""):
        """A client writes both objects. Returns the values that it has left in the subject, or None after a refusal."""
        twin = self.stage.read(self.twins.twin)
        self.repairs = (self.repairs + 1) % REPAIRS
        if how or not self.repairs:
            self.manager.stop()
        if not how and not self.repairs:
            self.manager.start()
        if client == "scale":
            client = value or "scaler"
            is_undone = "replicas" in self.overridden and self.world.parent_protects and self._parent_has(twin, "replicas")
            # The permit undoes this write and stores nothing. On the twin, only a parent with `force` would undo it.
            self.twins.scale(name, client, reaches_twin=self.world.force or not is_undone)
            written = self.kind.values(self.last) | {"replicas": name}
        else:
            live = self.twins.helm(name, value, self.overridden) if client == "helm" else self.twins.kubectl(name, value)
            written, is_undone = live and self.kind.values(live), False
        if how == "wipe":
            self.twins.wipe()
        if how:
            self.manager.start()
        for each in () if written is None or is_undone else sorted(self.overridden):
            if written.get(each) == FORCED:
                continue
            self.reverts[newest := self.active[each][-1]["metadata"]["uid"]] += 1
            if written.get(each) != self.kind.values(twin).get(each) or self.reverts[newest] > MAX_REPAIRS:
                self.superseded.add(each)
                # The API server records no field manager for a removal, or for a scale to 0, which `Scale` omits.
                self._await_superseded(each, client if written.get(each, "0") != "0" and how != "wipe" else "")
        return written

    def _perform(self, verb, name="", _value=""):
        self.is_disturbed = self.world.busy and self.world.exists and verb in ("end", "lapse", "pass")
        match verb:
            case "restart" | "extend" | "pass" | "lapse":
                self._pass_time(verb)
            case "grant":
                self.active[name], self.stale = [self._approved(name)], set()
                self._await_active()
            case "end":
                for permit in reversed(self.active[name]):
                    self.permits.patch(permit, phase="Expired").expect(200)
            case "share":
                self.twins.share(name, may_keep=not self.world.is_protected or name in self.superseded)
            case "rollout":
                self.twins.rollout()
            case "undo":
                if live := self.twins.undo():
                    known = annotations(self.last) | annotations(self.stage.read(self.twins.twin))
                    self.stale |= annotations(live).keys() - known.keys()
            case "delete" | "orphan":
                self.stage.api.delete(self.parent, propagation="Orphan" if verb == "orphan" else None).expect(200, 202)
                self._eventually(self._is_parent_finished)
            case "toggle" if name == "lost":
                self._toggle_binding()
            case "set" | "toggle" if name != "busy":
                self.stage.edit(self.parent, resources=[self._group()], cordoned=self.world.cordoned)

    def _pass_time(self, verb):
        for name, chain in self.active.items():
            if verb == "extend":
                chain.append(self._approved(name, extends=chain[0]["metadata"]["name"]))
            elif verb == "pass":
                self.ending.append(chain.pop(0))
        self.manager.stop()
        self.manager.clock.forward(minutes=MINUTES[verb])
        self.manager.start()
        if verb == "extend":
            self._await_active()

    def _approved(self, name, **spec):
        permit = self.permits.ask(self._template(name, self.world.permits[name]), **spec).expect(201).body
        self._until(permit, lambda live: live["status"].get("phase") == "Requested")
        return self.permits.approve(permit)

    def _await_active(self):
        for chain in self.active.values():
            self._until(chain[-1], lambda live: live["status"]["phase"] == "Active")

    def _template(self, name, protect):
        if (name, protect) not in self.templates:
            policy = {"creation": "Merge", "force": True, "protect": protect}
            target = group(self.kind.manifest("subject", {name: FORCED}), policy=policy)
            spec = {"impersonation": {"name": self.runner.name, "namespace": self.runner.namespace}, "resources": [target]}
            manifest = ref(VERSION, GLOBAL, self.stage.name(f"template-{len(self.templates)}")) | {"spec": spec | TERMS}
            self.templates[name, protect] = self._until(self.stage.create(manifest), _is_ready)
        return self.templates[name, protect]

    def _toggle_binding(self):
        if self.world.lost:
            self.stage.delete(self.binding)
        else:
            self.stage.api.create(
                self.binding | {"metadata": {key: self.binding["metadata"][key] for key in ("name", "namespace")}}
            ).expect(201)
        access = {"verb": "patch", "group": self.kind.group, "resource": self.kind.plural, "namespace": self.permits.home}
        eventually(lambda: allowed(self.stage.api, self.runner.user, **access) != self.world.lost)


def _changes(values):
    return [value for value, _ in groupby(values)]


def _is_ready(template):
    return any((each["type"], each["status"]) == ("Ready", "True") for each in template["status"]["conditions"])
