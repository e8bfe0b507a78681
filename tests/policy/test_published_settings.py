"""Parsing the published settings, and combining those of several controllers."""

import json
from typing import Any

import pytest

from copyhold.apis.intent import Family, Identity
from copyhold.apis.kind import NATIVE
from copyhold.apis.problems import Invalid
from copyhold.policy.published_settings import AFFECTED_KINDS, PublishedSettings, combine, parse

GLOBAL, LOCAL = "globaltenantresources.copyhold.dev", "tenantresources.copyhold.dev"
ACCOUNT = {"namespace": "platform", "name": "writer"}
ENTRY = {
    "version": "0.5.0",
    "kinds": [GLOBAL, LOCAL],
    "defaultAccount": None,
    "allowedAccounts": [],
    "templateAccount": None,
    "templateV2Account": None,
    "tenants": "copyhold",
    "maxTenantTargets": 10,
    "maxTemplateSteps": 10,
    "allowChartDigestMismatch": False,
}


def controller(**fields: Any) -> PublishedSettings:
    return parse("all", json.dumps(ENTRY | fields))


def test_every_setting_names_the_kinds_that_it_affects() -> None:
    assert AFFECTED_KINDS.keys() == PublishedSettings.model_fields.keys() - {"version", "kinds", "leases", "watches_secrets"}


def test_programs_addresses_and_unknown_kinds_are_ignored() -> None:
    edited = controller(helm=["other"], chartAddresses=["127.0.0.0/8"], kinds=[GLOBAL, LOCAL, "future.copyhold.dev"])
    assert combine([edited]) == combine([controller()])


@pytest.mark.parametrize(
    ("field", "value"), [("tenants", "other"), ("maxTemplateSteps", 0), ("defaultAccount", ACCOUNT | {"name": "a/b"})]
)
def test_an_invalid_value_is_named(field: str, value: object) -> None:
    with pytest.raises(Invalid, match=f"data.all.{field} is not valid"):
        controller(**{field: value})


def test_each_setting_comes_from_the_controller_of_its_kinds() -> None:
    templates = controller(kinds=["templateinstances.templates.stakater.com"], templateAccount=ACCOUNT)
    combined = combine([templates, controller(maxTenantTargets=7)])
    assert combined.values["template_account"] == Identity("platform", "writer")
    assert combined.values["max_tenant_targets"] == 7
    assert combined.values["families"] == NATIVE | {Family.V1}
    assert not combined.disputed


def test_a_disagreement_names_the_kind_whose_value_is_used() -> None:
    combined = combine([controller(kinds=[LOCAL]), controller(kinds=[GLOBAL], tenants="capsule")])
    assert combined.values["tenants"] == "capsule"
    assert {name: kind.crd_name for name, kind in combined.disputed.items()} == {"tenants": GLOBAL}
