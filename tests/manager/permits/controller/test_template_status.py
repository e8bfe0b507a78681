"""Permit templates are validated in advance, and their status lists the namespaces that may use them."""

import asyncio
from collections.abc import Sequence
from datetime import UTC, datetime
from typing import Any, cast

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.intent import Group
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid, Unavailable
from copyhold.manager.controller import status_loop
from copyhold.manager.controller.cache import Cache
from copyhold.manager.election.elector import NoElection
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.manager.permits.controller import template_status as templates
from copyhold.manager.permits.controller.template_status import LOCAL_CAVEAT, PermitTemplateLoop, template_status, where
from copyhold.manager.permits.validation.template import KINDS, UNNAMED, judge, warnings
from copyhold.manager.render.pool import Renderer
from tests.manager.permits.templates import GLOBAL, LOCAL, TARGET, everywhere, local
from tests.support.objects import Objects
from tests.support.timeouts import scaled

NOW = datetime(2026, 1, 1, tzinfo=UTC)
RESOURCES = [Resource(kind.group, kind.version, kind.kind, kind.plural, namespaced=kind.namespaced) for kind in (LOCAL, GLOBAL)]


async def _fine(_: Sequence[Group]) -> list[Invalid]:
    """A check that finds no errors."""
    return []


def context(*indexes: str) -> Manifest:
    """A context of ConfigMaps under these indexes."""
    return {"resources": [{"index": index, "apiVersion": "v1", "kind": "ConfigMap"} for index in indexes]}


@pytest.mark.parametrize("template", [local(), everywhere(), local(context=context("a"), resources=[{"template": "a: 1"}])])
async def test_valid_template_is_accepted(renderer: Renderer, template: Manifest) -> None:
    await judge(template, renderer.check)


BROKEN = {**TARGET, "data": {"a": "{{ params. }}"}}


@pytest.mark.parametrize(
    ("template", "messages"),
    [
        pytest.param(
            local(resources=[]), ["ResourcePermitTemplate prod/reader: spec.resources: must have at least 1 entries"], id="model"
        ),
        pytest.param(
            local(paramSchema={"type": "object", "properties": {"a": {"const": 1}}}),
            ["spec.paramSchema.properties[a].const: not supported in structural schemas: write enum with one value"],
            id="schema",
        ),
        pytest.param(
            local(approvals={"conditions": ["requester.name == 'a'", "grants.("]}),
            ["spec.approvals: approval conditions are invalid: conditions[1] does not compile"],
            id="approval condition",
        ),
        pytest.param(
            local(resources=[{"policy": {"condition": "object.a ="}, "targets": [TARGET]}]),
            ["spec.resources[0].policy.condition: the CEL expression does not compile"],
            id="apply condition",
        ),
        pytest.param(local(resources=[{"targets": [BROKEN]}]), ["spec.resources[0].targets[0].data.a"], id="template"),
        pytest.param(
            local(context={"resources": [{"index": "a", "apiVersion": "v1", "kind": "ConfigMap", "name": "{{ no. }}"}]}),
            ["prod/reader: spec.context.resources[0].name"],
            id="query of all groups",
        ),
        pytest.param(
            local(context=context("a"), resources=[{"targets": [TARGET], "context": context("b", "a")}]),
            ["spec.resources[0].context.resources[1].index: a is an index of spec.context too: choose another name"],
            id="one index twice",
        ),
        pytest.param(
            local(context=context("request")),
            ["spec.context.resources[0].index: request is the permit itself in templates: choose another name"],
            id="reserved index",
        ),
        pytest.param(
            local(resources=[{"name": "a", "targets": [TARGET]}, {"name": "a", "targets": [TARGET]}]),
            ["spec.resources: two groups are called a: give each its own name"],
            id="one group name twice",
        ),
        pytest.param(
            local(maxDuration="0s", defaultDuration="0s"),
            ["spec.defaultDuration: must be more than 0"],
            id="no duration",
        ),
        pytest.param(
            local(maxDuration="1h", defaultDuration="1d"),
            ["spec.defaultDuration: defaultDuration is longer than maxDuration: shorten it"],
            id="default above the maximum",
        ),
        pytest.param(
            local(context=context("request"), paramSchema={"type": "string"}, resources=[{"targets": [BROKEN]}]),
            ["spec.context.resources[0].index", "spec.paramSchema.type", "spec.resources[0].targets[0].data.a"],
            id="several errors",
        ),
    ],
)
async def test_invalid_template_is_refused_with_all_its_problems(
    renderer: Renderer, template: Manifest, messages: list[str]
) -> None:
    with pytest.raises(Invalid) as refused:
        await judge(template, renderer.check)
    assert [part for part in messages if part not in str(refused.value)] == [], str(refused.value)


@pytest.mark.parametrize(
    ("approvals", "expected"),
    [
        pytest.param({}, [UNNAMED], id="omitted"),
        pytest.param({"auto": True}, [], id="automatic approval"),
        pytest.param({"approvers": [{"kind": "User", "name": "a"}]}, [], id="named"),
    ],
)
def test_template_without_approvers_causes_a_warning(approvals: Manifest, expected: list[str]) -> None:
    assert warnings(local(approvals=approvals)) == expected


# Status


def named(**labels: dict[str, str]) -> dict[str, Manifest]:
    """Namespaces with their labels."""
    return {name: {"metadata": {"name": name, "labels": has}} for name, has in labels.items()}


NAMESPACES = named(prod={"stage": "prod"}, dev={"stage": "dev"}, other={})
SELECTED = [{"matchLabels": {"stage": "prod"}}, {"matchExpressions": [{"key": "stage", "operator": "In", "values": ["dev"]}]}]


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        pytest.param({}, ["*"], id="unrestricted"),
        pytest.param({"namespaceSelectors": SELECTED[:1]}, ["prod"], id="one selector"),
        pytest.param({"namespaceSelectors": SELECTED}, ["dev", "prod"], id="either of two, sorted"),
        pytest.param({"namespaceSelectors": [{"matchLabels": {"stage": "test"}}]}, [], id="none"),
    ],
)
def test_global_template_lists_its_namespaces(spec: Manifest, expected: list[str]) -> None:
    assert where(everywhere(**spec), NAMESPACES) == expected
    assert template_status(everywhere(**spec), None, NAMESPACES, "now")["namespaces"] == expected


def test_a_template_that_is_not_ready_selects_nothing() -> None:
    status = template_status(everywhere(), Invalid(templates.Reason.INVALID, "spec.resources: no"), NAMESPACES, "now")
    assert status["namespaces"] == []
    assert status["conditions"] == [
        {
            "type": "Ready",
            "status": "False",
            "reason": "Failed",
            "message": "spec.resources: no",
            "observedGeneration": 3,
            "lastTransitionTime": "now",
        }
    ]


def test_a_local_template_has_no_namespaces() -> None:
    status = template_status(local(), None, NAMESPACES, "now")
    assert "namespaces" not in status
    assert (status["conditions"][0]["reason"], status["conditions"][0]["message"]) == ("Succeeded", f"reconciled; {LOCAL_CAVEAT}")


def test_status_of_a_template_without_approvers_explains_who_may_approve() -> None:
    assert template_status(everywhere(approvals={}), None, {}, "now")["conditions"][0]["message"] == f"reconciled; {UNNAMED}"


@given(st.booleans(), st.booleans())
def test_condition_time_changes_only_with_its_status(before: bool, after: bool) -> None:
    def problem(sound: bool) -> Invalid | None:
        return None if sound else Invalid(templates.Reason.INVALID, "no")

    first = template_status(local(), problem(before), {}, "then")
    second = template_status(local() | {"status": first}, problem(after), {}, "now")
    assert second["conditions"][0]["lastTransitionTime"] == ("then" if before == after else "now")


# The loop


class Stand:
    """The status loop with in-memory templates."""

    def __init__(self, *stored: Manifest, check: Any = _fine) -> None:
        self.cluster, self.state = Objects(*RESOURCES), Cache()
        self.state.namespaces = dict(NAMESPACES)
        self.told: list[tuple[str, bool]] = []
        for each in stored:
            self.show(self.cluster.put(self.resource(each), each))
        self.loop = PermitTemplateLoop(cast(Cluster, self.cluster), self.state, NoElection(), lambda: NOW, check, self.tell)

    @staticmethod
    def resource(template: Manifest) -> Resource:
        """The resource of a template."""
        return next(one for one in RESOURCES if one.kind == template["kind"])

    def tell(self, template: Manifest, ready: bool) -> None:
        """Record the loop's result."""
        self.told.append((template["kind"], ready))

    def show(self, template: Manifest) -> None:
        """Deliver a watch event for a template."""
        self.state.permit_templates[template["metadata"]["uid"]] = template

    def status(self, template: Manifest) -> Manifest:
        """The stored status of the only template of that kind."""
        found: Manifest = self.cluster.objects(self.resource(template))[0].get("status") or {}
        return found

    async def settle(self, done: Any) -> None:
        """Run the loop until `done` returns true."""
        working = asyncio.create_task(self.loop.run())
        async with asyncio.timeout(scaled(10)):
            while not done():  # noqa: ASYNC110 - the in-memory objects have no change notification
                await asyncio.sleep(0.001)
        working.cancel()


async def test_a_status_is_written_once() -> None:
    stand = Stand(local())
    stand.loop.changed("t-1")
    await stand.settle(lambda: stand.status(local()))
    assert stand.status(local())["observedGeneration"] == 3
    stand.show(stand.cluster.objects(RESOURCES[0])[0])
    writes = len(stand.cluster.log)
    stand.loop.changed("t-1")
    await stand.settle(lambda: len(stand.told) == 2)
    assert len(stand.cluster.log) == writes
    assert stand.told == [(KINDS["ResourcePermitTemplate"].kind, True)] * 2


async def test_namespace_change_updates_the_status_without_a_new_validation() -> None:
    asked: list[int] = []

    async def check(groups: Sequence[Group]) -> list[Invalid]:
        asked.append(len(groups))
        return []

    template = everywhere(namespaceSelectors=SELECTED[:1])
    stand = Stand(template, check=check)
    stand.loop.changed("t-2")
    await stand.settle(lambda: stand.status(template))
    assert stand.status(template)["namespaces"] == ["prod"]
    stand.show(stand.cluster.objects(RESOURCES[1])[0])
    stand.state.namespaces |= named(second={"stage": "prod"})
    stand.loop.moved()
    await stand.settle(lambda: stand.status(template)["namespaces"] == ["prod", "second"])
    assert asked == [1]


async def test_status_write_that_conflicts_is_retried(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(status_loop, "RETRY_DELAY", 0.001)
    stand = Stand(local())
    newer = stand.cluster.put(RESOURCES[0], local() | {"status": {"size": 1}})
    stand.loop.changed("t-1")
    stand.cluster.fault = lambda write: stand.show(newer) or ""  # the event arrives after the first try
    await stand.settle(lambda: stand.status(local()).get("observedGeneration") == 3)


async def test_validation_that_could_not_run_is_retried(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(status_loop, "RETRY_DELAY", 0.001)
    tries: list[int] = []

    async def check(groups: Sequence[Group]) -> list[Invalid]:
        tries.append(len(groups))
        if len(tries) == 1:
            raise Unavailable("no worker")
        return []

    stand = Stand(local(), check=check)
    stand.loop.changed("t-1")
    await stand.settle(lambda: stand.status(local()))
    assert stand.status(local())["conditions"][0]["status"] == "True"


async def test_exception_at_one_template_blocks_no_other() -> None:
    async def check(groups: Sequence[Group]) -> list[Invalid]:
        if not groups[0].labels:
            raise RuntimeError("a defect")
        return []

    sound = everywhere(resources=[{"targets": [TARGET], "additionalMetadata": {"labels": {"a": "b"}}}])
    stand = Stand(local(), sound, check=check)
    stand.loop.changed("t-1")
    stand.loop.changed("t-2")
    await stand.settle(lambda: stand.status(sound))
    assert stand.status(local()) == {}


async def test_deleted_template_is_removed_from_the_cache() -> None:
    stand = Stand(local(), everywhere(namespaceSelectors=SELECTED))
    stand.loop.changed("t-1")
    await stand.settle(lambda: stand.status(local()))
    del stand.state.permit_templates["t-1"]
    stand.loop.changed("t-1")
    stand.loop.changed("t-2")
    await stand.settle(lambda: stand.status(everywhere()))
    assert set(stand.loop._sound) == {"t-2"}


async def test_template_that_is_not_ready_is_validated_again(monkeypatch: pytest.MonkeyPatch) -> None:
    """A slow render worker must not make a template wait for an edit."""
    monkeypatch.setattr(templates, "REVALIDATE_DELAY", 0.001)
    tries: list[int] = []

    async def check(groups: Sequence[Group]) -> list[Invalid]:
        tries.append(len(groups))
        return [Invalid(templates.Reason.RENDER_FAILED, "took too long")] if len(tries) == 1 else []

    stand = Stand(local(), check=check)
    stand.cluster.fault = lambda write: stand.show(stand.cluster.objects(RESOURCES[0])[0]) or ""  # as the watch does
    stand.loop.changed("t-1")
    await stand.settle(lambda: [ready for _, ready in stand.told] == [False, True])
    stand.show(stand.cluster.objects(RESOURCES[0])[0])
    stand.loop.changed("t-1")
    await stand.settle(lambda: stand.status(local())["conditions"][0]["status"] == "True")
