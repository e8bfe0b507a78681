"""The precedence of flags, defaults and example folders in the controller's settings."""

import pytest

from copyhold.apis.intent import Family, Identity
from copyhold.policy.account import Accounts, by_family
from copyhold.policy.settings import DEFAULTS
from copyhold.policy.tenancy import TenantSource

ONE, OTHER = Identity("platform", "one"), Identity("platform", "other")


def test_the_account_flags_are_combined() -> None:
    settings = DEFAULTS.with_flags(namespace="tools", template_account=ONE).with_flags(allowed_accounts=(OTHER,))
    assert settings.accounts == Accounts(None, "tools", frozenset({OTHER}), {Family.V1: ONE, Family.LEGACY: ONE})


def test_a_default_replaces_only_another_default() -> None:
    settings = DEFAULTS.with_flags(workers=1, width=None).with_defaults(workers=2, width=2).with_defaults(width=3)
    assert (settings.workers, settings.width, settings.explicit) == (1, 3, {"workers"})


@pytest.mark.parametrize(("flag", "used"), [(None, TenantSource.CAPSULE), (TenantSource.COPYHOLD, TenantSource.COPYHOLD)])
def test_a_flag_takes_precedence_over_an_example(flag: TenantSource | None, used: TenantSource) -> None:
    settings = DEFAULTS.with_flags(tenants=flag, template_account=ONE).with_example(by_family(OTHER, OTHER), TenantSource.CAPSULE)
    assert (settings.tenants, settings.template_account, settings.template_v2_account) == (used, ONE, OTHER)
