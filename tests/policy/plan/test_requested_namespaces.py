"""An item gets no new target in a Namespace that it requests, unless the parent may manage that Namespace."""

from dataclasses import replace

import pytest

from copyhold.apis.problems import Forbidden
from copyhold.apis.reasons import Reason
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.plan.for_each.requested_namespaces import outside_foreign_namespaces
from tests.support.build import item, record, want

ITEM = "ConfigMap team-a/request"
REQUESTED = replace(want("payments", kind="Namespace", namespace="", body={}), item=ITEM)
INSIDE = replace(want(namespace="payments"), item=ITEM)
FOREIGN = Decision(item(REQUESTED), Verb.CONFLICT, Reason.FOREIGN)
DENIED = Forbidden("cannot get namespaces")


def verb_beside(namespace, target=INSIDE, verb=Verb.CREATE):
    return outside_foreign_namespaces([namespace, Decision(item(target), verb, Reason.FOREIGN)])[1].verb


@pytest.mark.parametrize(
    ("namespace", "is_withheld"),
    [
        pytest.param(FOREIGN, True, id="unmanaged"),
        pytest.param(Decision(item(REQUESTED, condition=DENIED), Verb.SKIP, Reason.FORBIDDEN), True, id="unreadable"),
        pytest.param(
            Decision(item(REQUESTED, None, record(REQUESTED), condition=DENIED), Verb.SKIP, Reason.FORBIDDEN),
            False,
            id="its own",
        ),
        pytest.param(Decision(item(REQUESTED), Verb.CREATE, Reason.MISSING), False, id="new"),
        pytest.param(Decision(item(REQUESTED), Verb.ADOPT, Reason.FOREIGN), False, id="adopted by the policy"),
        pytest.param(replace(FOREIGN, item=item(replace(REQUESTED, item=""))), False, id="named by the spec"),
        pytest.param(replace(FOREIGN, item=item(replace(REQUESTED, own_unit=True))), False, id="the item's own"),
    ],
)
def test_a_new_target_is_withheld_if_the_namespace_may_be_foreign(namespace, is_withheld) -> None:
    assert verb_beside(namespace) == (Verb.SKIP if is_withheld else Verb.CREATE)


@pytest.mark.parametrize(
    ("target", "verb", "result"),
    [
        pytest.param(INSIDE, Verb.ADOPT, Verb.SKIP, id="adoption"),
        pytest.param(INSIDE, Verb.CONFLICT, Verb.SKIP, id="an existing object"),
        pytest.param(INSIDE, Verb.APPLY, Verb.APPLY, id="an edit, which may withdraw access"),
        pytest.param(replace(INSIDE, item=""), Verb.CREATE, Verb.CREATE, id="named by the spec"),
        pytest.param(replace(want(), item=ITEM), Verb.CREATE, Verb.CREATE, id="in another namespace"),
    ],
)
def test_only_the_new_targets_of_items_in_that_namespace_are_withheld(target, verb, result) -> None:
    assert verb_beside(FOREIGN, target, verb) == result
