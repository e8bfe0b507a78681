"""What happens to the target of a deleted permit."""

from dataclasses import replace
from datetime import UTC, datetime

import pytest

from apis.meta import Key
from policy.plan.decide import Item, Verb
from policy.plan.leftovers import decide_leftover
from policy.plan.order import RBAC
from policy.ssa.ownership import Holding, Live
from policy.ssa.permit_marks import PermitMarks

NOW = datetime(2026, 3, 1, 12, tzinfo=UTC)
ENDED = PermitMarks("p", "system:serviceaccount:shop:runner", "2026-03-01T12:00:00Z", True, title="ResourcePermit/shop/p")
RUNNING = replace(ENDED, uid="q", until="2026-03-01T12:00:01Z")
ADOPTED, ORPHAN, OLD = replace(ENDED, created=False), replace(ENDED, created=False, orphan=True), replace(ENDED, title="")
BARE = Item(Key(RBAC, "RoleBinding", "shop", "x"), None, Live("u", "1"), None)
PROVEN = replace(BARE, live=Live("u", "1", holdings=(Holding(ENDED.manager, "created", ""),)))


@pytest.mark.parametrize(
    ("item", "deleted", "verb"),
    [
        pytest.param(BARE, [ENDED], Verb.REMOVE, id="at its end"),
        pytest.param(BARE, [RUNNING], Verb.SKIP, id="before its end"),
        pytest.param(BARE, [replace(ENDED, until="")], Verb.REMOVE, id="without an end"),
        pytest.param(BARE, [replace(ENDED, until="soon")], Verb.REMOVE, id="an unreadable end"),
        pytest.param(BARE, [ENDED, RUNNING], Verb.SKIP, id="a deleted follow-up has not ended"),
        pytest.param(replace(BARE, live=Live("u", "1", terminating=True)), [ENDED], Verb.SKIP, id="terminating"),
        pytest.param(PROVEN, [ADOPTED], Verb.RELEASE, id="adopted"),
        pytest.param(PROVEN, [ADOPTED, RUNNING], Verb.RELEASE, id="adopted by two"),
        pytest.param(BARE, [ADOPTED], Verb.CONFLICT, id="adopted, without managedFields"),
        pytest.param(PROVEN, [ORPHAN], Verb.ORPHAN, id="Orphan"),
        pytest.param(PROVEN, [ORPHAN, replace(ENDED, uid="q")], Verb.SKIP, id="Orphan, and another permit comes first"),
        pytest.param(replace(PROVEN, successor=True), [ENDED], Verb.RELEASE, id="continued by a successor"),
        pytest.param(replace(BARE, successor=True), [ENDED], Verb.ORPHAN, id="continued by a successor, without managedFields"),
        pytest.param(
            replace(PROVEN, key=Key("", "ServiceAccount", "shop", "default")), [ENDED], Verb.RELEASE, id="needed by the cluster"
        ),
        pytest.param(BARE, [OLD], Verb.REMOVE, id="a binding of an earlier release"),
        pytest.param(replace(PROVEN, key=Key("", "Secret", "shop", "x")), [OLD], Verb.CONFLICT, id="it may have been Orphan"),
    ],
)
def test_leftover_gets_the_decision_in_the_table(item: Item, deleted: list[PermitMarks], verb: Verb) -> None:
    assert decide_leftover(item, deleted[0], deleted, NOW).verb == verb
