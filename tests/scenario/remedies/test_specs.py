"""A spec with a common mistake is accepted without a warning after the advised edit."""

from collections.abc import Sequence
from typing import Any

import pytest

from copyhold.apis.copyhold.globaltenantresource import KIND
from copyhold.apis.intent import Group
from copyhold.apis.problems import Invalid
from copyhold.manager.admission.specs import review_parent
from copyhold.policy.tenancy import tenancy
from tests.support.api import Manifest, ref
from tests.support.manager.spec_requests import request
from tests.support.stage import VERSION, config_map, group


def parent(in_group: Manifest | None = None, **spec: Any) -> Manifest:
    """A GlobalTenantResource with one group."""
    return ref(VERSION, KIND.kind, "app") | {"spec": {"resources": [group(config_map("x"), **in_group or {})], **spec}}


async def warnings(manifest: Manifest, *namespaces: str) -> list[str]:
    """The warnings of the webhook in a cluster without Tenants."""

    async def compiles(_: Sequence[Group]) -> list[Invalid]:
        return []

    world = tenancy([], [ref("v1", "Namespace", name) for name in namespaces])
    response = await review_parent(compiles, request(manifest), lambda: world)
    assert response["allowed"]
    return list(response.get("warnings", ()))


async def test_a_forgotten_scope_gets_a_warning() -> None:
    [warning] = await warnings(parent(), "shop")
    assert warning.endswith("set spec.scope: AllNamespaces")
    assert await warnings(parent(scope="AllNamespaces"), "shop") == []


async def test_a_tenant_selector_or_an_empty_cache_causes_no_warning() -> None:
    assert await warnings(parent(tenantSelector={"matchLabels": {"a": "b"}}), "shop") == []
    assert await warnings(parent()) == []


@pytest.mark.parametrize(
    ("wrong", "place", "right"),
    [
        (parent(namespaceSelector={}), "spec.resources[0].namespaceSelector", parent({"namespaceSelector": {}})),
        (parent({"scope": "None"}), "spec.scope", parent(scope="None")),
        (parent({"protect": False}), "spec.resources[0].policy.protect", parent({"policy": {"protect": False}})),
    ],
)
def test_a_field_at_the_wrong_level_is_sent_to_its_place(wrong: Manifest, place: str, right: Manifest) -> None:
    with pytest.raises(Invalid) as raised:
        KIND.parse(wrong)
    assert str(raised.value).endswith(f"unknown field: move it to {place}")
    KIND.parse(right)
