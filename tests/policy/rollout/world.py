"""A small cluster in memory, driven by the pure rollout in the order that the controller uses.

Each namespace has three targets, each from a group of its own: the Deployment `web`, whose image is in the spec, the Secret
`pull`, which is a copy, and a RoleBinding that is named after the owner of the namespace's Tenant.
"""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

from copyhold.apis.copyhold.rollout import RolloutStatus
from copyhold.apis.intent import Group, GroupRef, Intent, Policy, Rollout, Scope, ScopeKind, Stage
from copyhold.apis.meta import Ref
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.selector import Requirement, Selector
from copyhold.policy.plan.changes import number_plan
from copyhold.policy.plan.decision import Decision, Item, Owner, Verb
from copyhold.policy.plan.order import Plan
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.rollout.advance import Evidence, advance, ends_wave
from copyhold.policy.rollout.findings import Findings, SurveyedBatch
from copyhold.policy.rollout.halt_causes import with_blocked_changes, with_halt
from copyhold.policy.rollout.progress import Progress, Requests
from copyhold.policy.rollout.readiness import unready_units
from copyhold.policy.rollout.revision import begin, is_deferred, is_starving
from copyhold.policy.rollout.targets import Waiting
from copyhold.policy.ssa.payload import Desired

START = datetime(2026, 1, 1, microsecond=900_000, tzinfo=UTC)
LABELS = {"a": "prod", "b": "prod", "c": "prod", "d": "prod", "o": "other", "s": "staging", "t": "staging", "z": "dev"}
OWNER = Owner("copyhold.dev/globaltenantresource/1", "1", "platform/runner")


def selecting(value):
    """The selector for this value of the label `stage`."""
    return Selector((Requirement("stage", "In", (value,)),))


PLAIN = Rollout(None, 2, interval=30, timeout=600, max_failures=0)
CANARY = replace(PLAIN, canary=selecting("dev"))
STAGED = replace(CANARY, stages=(Stage("staging", selecting("staging"), 1), Stage("production", selecting("prod"), "50%", True)))


def edited(progress, **changes):
    """The progress with other values, each in the part that has the field."""
    for name in ("position", "backlog", "health", "digests", "handled", "summary"):
        part = getattr(progress, name)
        own = {field: changes.pop(field) for field in changes.keys() & part.__slots__}
        changes[name] = replace(part, **own)
    return replace(progress, **changes)


def _key(kind, unit, name):
    return Ref("rbac.authorization.k8s.io" if kind == "RoleBinding" else "apps", "v1", kind, unit, name).key


class World:
    """Change the attributes, and then call `reconcile`. It starts with version 0 everywhere."""

    def __init__(self, spec):
        self.spec, self.now, self.requests = spec, START, Requests()
        self.units, self.image, self.secret, self.owner, self.generation = set(LABELS), 0, 0, "alice", 0
        self.down, self.seen_down = set(), set()  # the unhealthy namespaces, and those that the controller knows of
        self.records, self.status, self.findings, self.kept = RecordIndex(), {}, None, None
        self.writes = []  # (namespace, name, version)
        self.applied_at = {}  # when each namespace last received an image or a Secret
        self.waves = []  # for each `advance`: the progress before and after, the namespaces with the newest image, `applied_at`
        self._execute(self._planned(0).plan, lambda _decision: False)
        self.reconcile()

    @property
    def progress(self):
        """The stored rollout."""
        return Progress.of(self.status)

    def versions(self, name="web"):
        """The version of a target in each namespace."""
        return {key.namespace: int(record.payload) for key, record in self.records.items() if key.name == name}

    def having(self, version, name="web"):
        """The namespaces with this version, as one string."""
        return "".join(sorted(unit for unit, found in self.versions(name).items() if found == version))

    def set(self, seconds=0, **changes):
        """Let time pass, change attributes or annotations, and reconcile. The controller notices a new `down` at once."""
        self.now += timedelta(seconds=seconds)
        self.requests = replace(self.requests, **{key: changes.pop(key) for key in changes.keys() & Requests.__slots__})
        self.generation += "image" in changes or "spec" in changes
        vars(self).update({key: set(value) if key in ("down", "units") else value for key, value in changes.items()})
        self.seen_down = set(self.down) if "down" in changes else self.seen_down
        return self.reconcile()

    def restart(self):
        """Forget everything but the status and the records."""
        self.findings = self.kept = None
        self.seen_down = set(self.down)
        return self.reconcile()

    def reconcile(self):
        """Reconcile until no wave is due."""
        for _ in range(4 * len(LABELS)):
            stored = self.progress
            self._reconcile()
            if self.progress == stored:
                return self
        raise AssertionError(f"the rollout does not reach a stable state: {self.status}")

    def _reconcile(self):
        stored, secret = self.progress, self.secret
        findings = self._survey(secret)
        if self.kept is not None and is_deferred(stored, findings.revision(stored, self.findings), self.requests):
            findings = self._survey(secret := self.kept)
        found = findings.revision(stored, self.findings)
        self.records.update({record.key: record for record in findings.withdrawn(stored)})
        before = with_blocked_changes(
            findings, begin(stored, findings.fleet, found, self.requests, superseded=secret != self.secret)
        )
        waiting = Waiting(before, findings.fleet.units, {"solar"}, findings.changing(before), findings.current_groups)
        self._execute(self._planned(secret).plan, waiting)
        after = advance(before, findings.fleet, self._evidence(), self.requests, self.now)
        if ends_wave(before, after):
            self.seen_down = set(self.down)
            after = advance(before, findings.fleet, self._evidence(), self.requests, self.now)
        after = with_halt(findings, after, self.records, ())
        self.waves.append((before, after, self.having(self.image), dict(self.applied_at)))
        self.findings, self.kept = findings, secret if is_starving(after, self.requests) else None
        self.status = {"rollout": after.stored()}
        RolloutStatus.model_validate(self.status["rollout"])

    def _survey(self, secret):
        groups = (Group("", Policy(wait=True), template=str(self.image)), Group("", template="pull"), Group("", template="owner"))
        findings = Findings(Intent(groups, Scope(ScopeKind.NAMESPACE)), self.spec)
        findings.note(self._planned(secret))
        findings.identify(self.records, str(self.generation), OWNER.account, {"spec.resources[1]": {("pull", str(secret))}})
        return findings

    def _planned(self, secret):
        wanted = (("Deployment", "web", self.image), ("Secret", "pull", secret), ("RoleBinding", self.owner, 0))
        decisions = {}
        for unit in sorted(self.units):
            for at, (kind, name, version) in enumerate(wanted):
                key, policy = _key(kind, unit, name), Policy(wait=name == "web")
                ref, source = Ref(key.group, "v1", *key[1:]), f"spec.resources[{at}].template"
                groups = (GroupRef(f"spec.resources[{at}]"),)
                desired = Desired(ref, "", False, unit, "solar", policy, {"v": version}, str(version), (source,), groups=groups)
                same = key in self.records and self.records[key].payload == desired.digest
                verdict = (Verb.SKIP, Reason.UNCHANGED) if same else (Verb.APPLY, Reason.CHANGED)
                decisions[key] = Decision(Item(key, desired, None, self.records.get(key)), *verdict)
        for key in self.records.keys() - decisions.keys():
            decisions[key] = Decision(Item(key, None, None, self.records[key]), Verb.REMOVE, Reason.NOT_WANTED)
        plan = number_plan(Plan(OWNER, tuple(decisions[key] for key in sorted(decisions))), self.records)
        return SurveyedBatch(plan, {unit: {"stage": LABELS[unit]} for unit in self.units})

    def _execute(self, plan, waiting):
        for each in plan.decisions:
            key, desired = each.key, each.item.desired
            if waiting(each):
                self.records.update({key: replace(each.item.record, reason=Reason.ROLLOUT_PENDING)} if each.item.record else {})
            elif desired is None:
                del self.records[key]
            else:
                if each.writes and each.item.record:
                    self.writes.append((key.namespace, key.name, int(desired.digest)))
                    self.applied_at[key.namespace] = self.now
                self.records[key] = Record(
                    desired.ref, "", False, key.namespace, "solar", uid="1", payload=desired.digest, ok=True
                )

    def _evidence(self):
        for key, record in list(self.records.items()):
            if record.reason != Reason.ROLLOUT_PENDING:
                ok = key.name != "web" or key.namespace not in self.seen_down
                self.records[key] = replace(record, ok=ok, reason=Reason.SUCCEEDED if ok else Reason.PROGRESSING)
        return Evidence(unready_units(self.records, (), (), set(), lambda _record: False))
