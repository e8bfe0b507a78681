"""When a follow-up may keep the snapshot of the extended permit."""

import pytest

from copyhold.apis.meta import RBAC
from copyhold.policy.permits.request.continuation import is_still_rendered
from tests.support.api import ref


def secret(name="db", **values):
    return ref("v1", "Secret", name, "shop") | {"stringData": values}


def role(*names, name="reader"):
    return ref(f"{RBAC}/v1", "Role", name, "shop") | {"rules": [{"resourceNames": list(names)}]}


def with_own_secret(name):
    return [role(name), secret(name)]


CASES = {
    "equal": ([role("a")], [role("a")], [role("a")], True),
    "a password": ([secret(key="1")], [secret(key="2")], [secret(key="3")], True),
    "the name of a role": ([role(name="1")], [role(name="2")], [role(name="3")], True),
    "a role for a generated name": (with_own_secret("1"), with_own_secret("2"), with_own_secret("3"), True),
    "a role for another Secret": ([role("a")], [role("b")], [role("b")], False),
    "a role that depends on the request": ([role("a")], [role("b")], [role("c")], False),
    "a role for fewer Secrets": ([role("a", "b")], [role("a")], [role("a", "b")], False),
    "a copied value": ([secret(key="1", host="a")], [secret(key="2", host="b")], [secret(key="3", host="b")], False),
    "a map that became a text": ([secret(key={"a": "1"})], [secret(key="1")], [secret(key="1")], False),
    "a removed key": ([secret(key="1")], [secret()], [secret()], False),
    "a removed target": ([secret(), role()], [secret()], [secret()], False),
    "an added target": ([secret()], [secret(), role()], [secret(), role()], False),
    "another kind": ([role()], [secret()], [role()], False),
    "no second rendering": ([secret(key="1")], [secret(key="2")], [], False),
}


@pytest.mark.parametrize(("stored", "rendered", "varied", "kept"), CASES.values(), ids=CASES)
def test_only_values_that_differ_in_each_request_may_differ_from_a_new_rendering(stored, rendered, varied, kept):
    assert is_still_rendered(stored, rendered, varied) is kept
