"""`status` has a note while a condition on `now` delays a change."""

from datetime import UTC, datetime, timedelta

import pytest

from copyhold.apis.copyhold.globaltenantresource import KIND
from copyhold.apis.kind import Parent
from copyhold.policy.findings.finding import Urgency
from copyhold.policy.findings.parents import parent_findings
from tests.support.stage import config_map, group

GO_TEMPLATE = "{apiVersion: v1, kind: ConfigMap, metadata: {name: x, namespace: %s}, data: {v: '{{ randAlpha 9 }}'}}"


def in_an_hour(manager):
    return f"object == null || now >= timestamp('{manager.clock() + timedelta(hours=1):%Y-%m-%dT%H:%M:%SZ}')"


def findings(stage, parent):
    stage.ready(parent)
    return list(parent_findings(Parent(KIND, stage.read(parent)), datetime.now(UTC)))


@pytest.mark.essential
def test_the_note_lasts_until_the_change_is_reverted_or_applied(stage):
    manager = stage.manager()
    policy = {"condition": in_an_hour(manager)}

    def groups(value):
        return [group(config_map("x", {"v": value}, stage.home), config_map("y", namespace=stage.home), policy=policy)]

    parent = stage.global_resource("app", *groups("1"), scope="None")
    assert findings(stage, parent) == []
    (note,) = findings(stage, stage.edit(parent, resources=groups("2")))
    assert note.summary == f"a change of 1 target waits for policy.condition (ConfigMap {stage.home}/x)"
    assert (note.urgency, note.places.names, note.command.split()[1]) == (Urgency.NOTE, (stage.home,), "plan")
    assert findings(stage, stage.edit(parent, resources=groups("1"))) == []

    assert findings(stage, stage.edit(parent, resources=groups("3")))
    manager.clock.forward(hours=2)
    stage.nudge(parent)
    stage.becomes(config_map("x", namespace=stage.home), lambda live: live["data"] == {"v": "3"})
    manager.idle()
    assert findings(stage, parent) == []


@pytest.mark.e2e(but="random value")
@pytest.mark.parametrize("case", ["random value", "Go template", "created once"])
def test_a_target_that_is_meant_to_differ_gets_no_note(stage, case):
    manager = stage.manager()
    policy = {"condition": "object == null" if case == "created once" else in_an_hour(manager)}

    def groups(value):
        if case == "Go template":
            return [{"engine": "gotemplate", "template": GO_TEMPLATE % stage.home, "policy": policy}]
        return [
            group(config_map("x", {"v": "{{ random_string() }}" if case == "random value" else value}, stage.home), policy=policy)
        ]

    stage.ready(parent := stage.global_resource("app", *groups("1"), scope="None"))
    stage.edit(parent, resources=groups("2"), resyncPeriod="1h")
    assert findings(stage, parent) == []
    assert "1 skipped" in stage.condition(parent)["message"]
