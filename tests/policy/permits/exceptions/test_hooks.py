"""What a permit and a parent notice of each other during an exception."""

from dataclasses import replace
from datetime import UTC, datetime

import pytest

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.policy.permits.exceptions.parent import ParentSide
from copyhold.policy.permits.exceptions.permit import PermitSide
from copyhold.policy.plan.exception_hooks import with_overrides
from tests.policy.permits.exceptions.objects import applied, data, entry, owned, permit, plain
from tests.support.build import OTHER, OWNER, hold, item, live, parent, want


@pytest.mark.parametrize(("phase", "keys"), [("Active", []), ("Expired", [Key("", "ConfigMap", "shop", "a")])])
def test_only_a_new_phase_of_a_permit_concerns_the_parents_that_it_overrides(phase, keys):
    preview = [{"kind": "ConfigMap", "namespace": "shop", "name": "a", "overrides": ["data.a"]}]
    before, after = (Parent(KIND, {"metadata": {}, "status": {"phase": each, "preview": preview}}) for each in ("Active", phase))
    assert list(PermitSide().overridden_keys(before, after)) == keys


@pytest.mark.parametrize(("others", "needs_check"), [((), True), ((entry("helm", "a"),), False)])
def test_a_release_checks_the_end_of_a_permit_only_if_that_now_removes_a_field(others, needs_check):
    before = plain(data(a="1"), entry(OWNER.manager, "a"), *others)
    found = owned(applied(before, data(a="2")), entry(permit().manager, "a"))
    patch = ParentSide().before_release(OWNER, found)
    assert (bool(patch.operations), bool(patch.end)) == (True, needs_check)


@pytest.mark.parametrize("protects", [True, False])
def test_a_forcing_permit_protects_what_a_deleted_parent_has_protected(protects):
    forcing = item(want(force=True, protect=False), live(replace(hold(OTHER), protects=protects)))
    of_platform = parent(kind=KIND.kind, namespace="shop", spec={"template": {"kind": "GlobalResourcePermitTemplate"}})
    result = with_overrides(forcing, of_platform, lambda _uid: None, datetime(2026, 1, 1, tzinfo=UTC))
    assert result.desired.policy.protect is protects
