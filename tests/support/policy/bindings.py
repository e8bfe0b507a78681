"""Bindings of people, for the tests of withdrawn access."""

from copyhold.apis.meta import RBAC
from copyhold.apis.record import PendingChange
from copyhold.policy.plan.subjects import Person
from tests.support.build import record, want
from tests.support.pruning import ENDED

ALICE = Person("User", "alice")
BOB = Person("User", "bob")


def binding(*people, name="team", **fields):
    return want(name, kind="RoleBinding", api=f"{RBAC}/v1", body={"subjects": [person._asdict() for person in people]}, **fields)


OLD = record(binding(), change=PendingChange(5, transfer_since=ENDED))
