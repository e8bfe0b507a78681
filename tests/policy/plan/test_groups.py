"""The group of a record, after an edit of the spec."""

from dataclasses import replace

import pytest

from copyhold.apis.intent import Group, GroupRef, Intent, Pace, Policy, Query, Rollout, Scope, ScopeKind
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Item
from copyhold.policy.render.duplicates import distinct
from copyhold.policy.render.groups import CurrentGroups, group_refs
from copyhold.policy.state.records import settle
from tests.support.build import OWNER, hold, live, record, want

UNNAMED = Group("", template="a")
NAMED = Group("credentials", template="a")
OTHER = Group("", template="b")
COPYING = Group("", copies=(Query("", "v1", "ConfigMap", name="settings"),))


def intent(*groups: Group) -> Intent:
    """A parent with a rollout. Unnamed groups are named after their position, as the models do."""
    named = (replace(group, name=group.name or f"resources[{at}]") for at, group in enumerate(groups))
    return Intent(tuple(named), Scope(ScopeKind.NAMESPACE), rollout=Rollout(None, 1, 0, 600, 0))


def immediate(group: Group) -> Group:
    """The group with `policy.rollout: Immediate`."""
    return replace(group, policy=Policy(rollout=Pace.IMMEDIATE))


@pytest.mark.parametrize(
    ("recorded", "groups", "expected"),
    [
        pytest.param(UNNAMED, [OTHER, immediate(UNNAMED)], True, id="moved"),
        pytest.param(UNNAMED, [immediate(OTHER), UNNAMED], False, id="another group has its position"),
        pytest.param(UNNAMED, [immediate(OTHER)], False, id="removed"),
        pytest.param(UNNAMED, [immediate(UNNAMED), UNNAMED], False, id="ambiguous"),
        pytest.param(NAMED, [immediate(replace(NAMED, template="c"))], True, id="named and edited"),
        pytest.param(NAMED, [NAMED, immediate(COPYING)], True, id="the copy moved to Immediate"),
        pytest.param(NAMED, [immediate(NAMED), COPYING], False, id="the copy moved to Waves"),
        pytest.param(None, [immediate(COPYING)], True, id="a copy of 0.3.0"),
        pytest.param(None, [immediate(UNNAMED)], False, id="another target of 0.3.0"),
    ],
)
def test_a_record_has_the_pace_of_its_group(recorded, groups, expected):
    group_id = group_refs(intent(recorded))[0].id if recorded else ""
    assert CurrentGroups(intent(*groups)).is_immediate(record(group_id=group_id)) is expected


def test_an_old_record_gets_its_group_without_a_write_to_the_target():
    desired = replace(want(), groups=tuple(group_refs(intent(NAMED))))
    decision = decide(Item(desired.key, desired, live(hold()), record()), OWNER)
    assert not decision.writes
    assert settle(decision, OWNER) == record(group_id="credentials")


def test_a_target_of_two_groups_records_neither():
    merged, _ = distinct(replace(want(), groups=(GroupRef(name, name),)) for name in "ab")
    assert [(len(target.groups), target.group_id) for target in merged.values()] == [(2, "")]


def test_a_parent_without_a_rollout_records_only_the_names_of_groups():
    of_library = Group("children", rendered=({},))
    refs = group_refs(replace(intent(NAMED, UNNAMED, of_library), rollout=None))
    assert [ref.id for ref in refs] == ["credentials", "", ""]
