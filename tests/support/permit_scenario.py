"""Life cycles of a permit: the actions of users, and the expected state and audit trail after each step.

| Life | What happens |
| --- | --- |
| KEPT | requested, approved, activated, changed and repaired, expired, deleted after its retention |
| RETRIED | requested, approved, failed and rolled back, retried and activated, ended by its reviewer, deleted |
"""

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import timedelta
from functools import partial

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.manager.permits.signing import verify
from copyhold.manager.permits.snapshot import secrets
from tests.support.api import Manifest, Reply, eventually, ref
from tests.support.controller import Clock
from tests.support.controller_rbac import NAMESPACE
from tests.support.ownership import hold_of, holders, manager_of
from tests.support.permits import LOCAL, Permits
from tests.support.restarts import Restarter
from tests.support.stage import RBAC, VERSION, group

ADMISSION = "admissionregistration.k8s.io/v1"

Step = tuple[str, str]
"""Type and reason of a transition."""

TARGETS = frozenset({"roles", "rolebindings", "configmaps", "secrets", "targetrecords"})
"""The resources of the targets and of the inventory."""

QUIET = frozenset({"resourcepermittemplates"})
"""Writes that are ignored, because a new controller may update the template's status at any time."""

FORGOTTEN = ""
"""The phase of a deleted permit."""


@dataclass(frozen=True, slots=True)
class ScenarioStep:
    """An action, and the expected phase, access and audit trail after it."""

    title: str
    act: Callable[[PermitScenario], object]
    phase: str
    given: bool = False
    trail: tuple[Step, ...] = ()
    quiet: bool = False  # check here that a new controller writes nothing

    def then(self, title: str, act: Callable[[PermitScenario], object], phase: str, *steps: Step, **more: bool) -> ScenarioStep:
        """The next step, whose audit trail extends this one."""
        return ScenarioStep(title, act, phase, trail=self.trail + steps, **more)


class PermitScenario:
    """One namespace for repeated runs, each with a new permit."""

    def __init__(self, permits: Permits) -> None:
        self.permits = permits
        self.stage = permits.stage
        self.clock = Clock()
        self._targets = {target["kind"]: target for target in _targets(permits.home)}
        self._closing()
        self._template = self._offer()
        self.permit: Manifest = {}

    def _offer(self) -> Manifest:
        """Create the template. A controller must still validate it: see `prepare`."""
        policy = {"protect": False, "force": True}
        spec = {
            "impersonation": {"name": self.permits.account},
            "defaultDuration": "1h",
            "keepFor": "10h",
            "resources": [group(*self._targets.values(), policy=policy)],
        }
        return self.stage.create(ref(VERSION, LOCAL, self.stage.name("story"), self.permits.home) | {"spec": spec})

    def _closing(self) -> None:
        """A policy that refuses ConfigMaps, except dry runs, while the namespace is labelled `closed`."""
        name, home = self.stage.name("closed"), self.permits.home
        rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["configmaps"]}
        open_ = "(has(request.dryRun) && request.dryRun) || !('closed' in namespaceObject.metadata.labels)"
        spec = {
            "matchConstraints": {"resourceRules": [rule]},
            "validations": [{"expression": open_, "reason": "Forbidden", "message": "this namespace is closed"}],
        }
        self.stage.create(ref(ADMISSION, "ValidatingAdmissionPolicy", name) | {"spec": spec})
        here = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": home}}}
        bound = {"policyName": name, "validationActions": ["Deny"], "matchResources": here}
        self.stage.create(ref(ADMISSION, "ValidatingAdmissionPolicyBinding", name) | {"spec": bound})
        self.shut(closed=True)
        self.shut(closed=False)

    # The actions of users.

    def begin(self) -> None:
        """Reset the clock and open the namespace for a new permit."""
        self.clock.passed = timedelta(0)
        self.permit = {}

    def ask(self) -> None:
        """Request a permit as alice."""
        self.permit = self.permits.ask(self._template, reason="a story").expect(201).body

    def approve(self) -> None:
        """Approve the current digest as bob."""
        digest = self._live().expect(200).body["status"]["request"]["digest"]
        self.permits.approve(self.permit, review={"digest": digest, "message": "fine"})

    def approve_in_vain(self) -> None:
        """Approve as bob while the policy refuses the ConfigMap."""
        self.shut(closed=True)
        self.approve()

    def retry(self) -> None:
        """Open the namespace, and retry as bob."""
        self.shut(closed=False)
        self.permits.patch(self.permit, phase="Retrying").expect(200)

    def disturb(self) -> None:
        """An administrator changes one target and removes another."""
        self.stage.api.merge_patch(self._targets["ConfigMap"], {"data": {"for": "somebody else"}}).expect(200)
        self.stage.api.delete(self._targets["Role"]).expect(200)

    def end(self) -> None:
        """End the permit as bob."""
        self.permits.patch(self.permit, phase="Expired").expect(200)

    def pass_the_end(self) -> None:
        """Advance the clock beyond the end of the access."""
        self.clock.forward(hours=2)

    def pass_the_keeping(self) -> None:
        """Advance the clock beyond the retention."""
        self.clock.forward(days=1)

    def shut(self, *, closed: bool) -> None:
        """Close or open the namespace for ConfigMaps, and wait until that takes effect."""
        change = {"metadata": {"labels": {"closed": "yes" if closed else None}}}
        self.stage.api.merge_patch(ref("v1", "Namespace", self.permits.home), change).expect(200)
        eventually(partial(self._tried, 403 if closed else 201))

    def _tried(self, wanted: int) -> bool:
        probe = ref("v1", "ConfigMap", "probe", self.permits.home)
        status = self.stage.api.create(probe).expect(201, 403).status
        if status == 201:
            self.stage.api.delete(probe).expect(200)
        return status == wanted

    # The live state.

    def unready(self) -> str:
        """The reason why the template is not usable yet, or an empty string."""
        status = self.stage.read(self._template).get("status") or {}
        ready = [each for each in status.get("conditions") or () if each["type"] == "Ready"]
        return "" if ready and ready[0]["status"] == "True" else f"the template says {ready}"

    def difference(self, chapter: ScenarioStep) -> str:
        """The difference from the expected state, or an empty string."""
        reply = self._live()
        status = reply.body.get("status") or {} if reply.status == 200 else {}
        if reply.status not in (200, 404) or (reply.status == 404) != (chapter.phase == FORGOTTEN):
            return f"the permit answers {reply.status}"
        if status.get("phase", FORGOTTEN) != chapter.phase:
            return f"the phase is {status.get('phase')}: {status.get('conditions')}"
        if chapter.given:
            wrong = [kind for kind, target in self._targets.items() if not self._stands(target)]
        else:
            wrong = [kind for kind, target in self._targets.items() if self.stage.api.get(target).status != 404]
        if wrong:
            return f"{wrong} are not as they must be: {status.get('conditions')}"
        ready = {each["type"]: each["status"] for each in status.get("conditions") or ()}.get("Ready")
        wanted = {FORGOTTEN: None, "Failed": "False"}.get(chapter.phase, "True")
        return "" if ready == wanted else f"Ready is {ready}: {status['conditions']}"

    def _stands(self, target: Manifest) -> bool:
        """Whether the target exists with its approved content."""
        reply = self.stage.api.get(target)
        if reply.status == 404:
            return False
        found = reply.expect(200).body
        assert hold_of(found, self.permit) == "created"
        assert manager_of(self.permit) in holders(found)
        wanted = _content(target)
        return {field: found.get(field) for field in wanted} == wanted

    def check(self, chapter: ScenarioStep) -> None:
        """Assert that each step was recorded once, that the permit verifies, and that nothing is leaked."""
        secret = ref("v1", "Secret", secrets.name_of(self.permit), NAMESPACE)
        if chapter.phase == FORGOTTEN:
            self.stage.api.get(secret).expect(404)
            return
        self.stage.api.get(secret).expect(200)
        live = self._live().expect(200).body
        made = [(each["type"], each["reason"]) for each in live["status"]["transitions"]]
        assert made == list(chapter.trail)
        assert verify.check(live, self.permits.webhook.keyring.public) == []

    def _live(self) -> Reply:
        return self.stage.api.get(ref(VERSION, KIND.kind, self.permit["metadata"]["name"], self.permits.home))

    # Cleanup.

    def close(self) -> None:
        """Delete everything, even if a run was interrupted."""
        if self.permit:
            self.stage.api.delete(self.permit).expect(200, 404)
            eventually(self._let_go)
        self.stage.close()

    def _let_go(self) -> bool:
        reply = self._live()
        if reply.status == 200:
            self.stage.api.merge_patch(self.permit, {"metadata": {"finalizers": None}}).expect(200, 404, 409)
        return reply.status == 404


def _targets(home: str) -> list[Manifest]:
    """The targets of the permit: RBAC objects, a ConfigMap and a Secret."""
    role = ref(f"{RBAC}/v1", "Role", "story", home)
    role["rules"] = [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get", "list"]}]
    binding = ref(f"{RBAC}/v1", "RoleBinding", "story", home)
    binding["roleRef"] = {"apiGroup": RBAC, "kind": "Role", "name": "story"}
    binding["subjects"] = [{"apiGroup": RBAC, "kind": "User", "name": "alice"}]
    setting = ref("v1", "ConfigMap", "story", home) | {"data": {"for": "alice"}}
    password = ref("v1", "Secret", "story", home) | {"type": "Opaque", "data": {"password": "c2VzYW1l"}}
    return [role, binding, setting, password]


def _content(target: Manifest) -> Manifest:
    return {field: value for field, value in target.items() if field not in ("apiVersion", "kind", "metadata")}


# The life cycles.

_ASKED = ScenarioStep(
    "asked for", PermitScenario.ask, "Requested", trail=(("Created", "CreatedByUser"), ("Requested", "PendingReview"))
)
_BEGUN = (("Approved", "ApprovedByUser"), ("Approved", "ActivationBegun"))
_GIVEN = ("Active", "ActivatedBySystem")


def _kept() -> tuple[ScenarioStep, ...]:
    given = _ASKED.then("given", PermitScenario.approve, "Active", *_BEGUN, _GIVEN, given=True)
    repaired = given.then("repaired", PermitScenario.disturb, "Active", given=True, quiet=True)
    over = repaired.then("over", PermitScenario.pass_the_end, "Expired", ("Expired", "ExpiredBySystem"))
    return _ASKED, given, repaired, over, over.then("forgotten", PermitScenario.pass_the_keeping, FORGOTTEN)


def _retried() -> tuple[ScenarioStep, ...]:
    failed = _ASKED.then("rolled back", PermitScenario.approve_in_vain, "Failed", *_BEGUN, ("Failed", "ResourceApplyFailed"))
    again = (("Retrying", "RetryPermittedByUser"), ("Approved", "RetrySucceeded"), ("Approved", "ActivationBegun"), _GIVEN)
    given = failed.then("given after all", PermitScenario.retry, "Active", *again, given=True)
    over = given.then("ended", PermitScenario.end, "Expired", ("Expired", "ExpiredByUser"), quiet=True)
    return _ASKED, failed, given, over, over.then("forgotten", PermitScenario.pass_the_keeping, FORGOTTEN)


KEPT, RETRIED = _kept(), _retried()


# Running them.


async def prepare(story: PermitScenario, player: Restarter) -> None:
    """Run a controller without faults until it has validated the template."""
    await player.begin()
    await player.until(story.unready)
    await player.end()


async def tell(story: PermitScenario, life: Sequence[ScenarioStep], player: Restarter, hit: Callable[[], object]) -> None:
    """Run a life cycle with one fault. Check the state after each step, and that another controller writes nothing.

    `hit` returns the request at which the fault was injected, if it has been.
    """
    story.begin()
    await player.begin()
    try:
        for chapter in life:
            await asyncio.to_thread(chapter.act, story)
            player.wake()
            await player.until(partial(story.difference, chapter))
            await asyncio.to_thread(story.check, chapter)
            if chapter.quiet:
                difference = partial(story.difference, chapter)
                await player.finds_nothing_to_do(difference, hit, spare=1, targets=TARGETS, overlooked=QUIET)
    finally:
        await player.end()
