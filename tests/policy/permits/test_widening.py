"""Which changes of a role count as more access, and how many entries they cause."""

import pytest

from copyhold.apis.meta import Manifest
from copyhold.policy.permits.activation.widening import MAX_ENTRIES, gained_grants, widen
from copyhold.policy.permits.notifications.reminders import anchor_of
from tests.manager.permits.lifecycle import GRANT, Life


@pytest.mark.parametrize(
    ("before", "after", "new"),
    [
        ({}, {"resources": ["pods", "secrets"]}, {"resources": ["secrets"]}),
        ({}, {"verbs": ["*"]}, {"verbs": ["*"]}),
        ({"resourceNames": ["web"]}, {}, {}),
        ({"namespace": "other"}, {}, {}),
        ({"subject": "User/bob"}, {}, {}),
        ({}, {"resourceNames": ["web"]}, None),
        ({"verbs": ["get", "list"]}, {}, None),
        ({"verbs": ["*"]}, {}, None),
        ({"resources": ["*/log"]}, {"resources": ["pods/log"]}, None),
        ({}, {"unresolved": "the role does not exist"}, None),
    ],
)
def test_only_new_permissions_count(before: Manifest, after: Manifest, new: Manifest | None) -> None:
    assert list(gained_grants([GRANT | before], [GRANT | after])) == ([] if new is None else [GRANT | new])


def test_a_huge_rule_is_not_expanded() -> None:
    huge = GRANT | {field: [str(n) for n in range(3000)] for field in ("verbs", "apiGroups", "resources")}
    assert list(gained_grants([GRANT], [huge])) == [huge]


def test_harmless_changes_neither_fill_the_trail_nor_hide_a_risk() -> None:
    life = Life().active()
    anchor = anchor_of(life.permit)
    for resource in (*map(str, range(30)), "secrets", "secrets"):
        change = widen(life.status, [GRANT | {"resources": [resource]}], ["Role solar/reader"])
        life.permit["status"] = change.status
        if change.step:
            life.take((change.status, change.step))
    entries = life.status["transitions"][6:]
    assert (len(entries), len(life.status["active"]["addedGrants"])) == (MAX_ENTRIES + 1, 31)
    assert "may get secrets in solar" in entries[-1]["message"]
    assert (life.found(), anchor_of(life.permit)) == ([], anchor)
