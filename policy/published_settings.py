"""The settings that controllers publish for the commands, and how those of several controllers are combined.

`--helm` and `--chart-address` are left out, so that a cluster cannot choose a program or a network on a user's machine.
"""

import re
from collections.abc import Mapping, Sequence
from typing import Annotated, Any

from pydantic import AfterValidator, ConfigDict, Field, ValidationError

from copyhold.apis.copyhold.globaltenantresource import KIND as GLOBAL
from copyhold.apis.copyhold.resourcepermit import KIND as PERMIT
from copyhold.apis.copyhold.tenantresource import KIND as LOCAL
from copyhold.apis.intent import Family, Identity
from copyhold.apis.kind import EVERY, NATIVE, Kind, parents
from copyhold.apis.meta import Model
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.policy.platforms import NO_PRESET, Preset
from copyhold.policy.tenancy import TenantSource


def _valid_account(account: Identity) -> Identity:
    if not all(re.fullmatch(r"[a-z0-9][a-z0-9.-]*", part) for part in (account.namespace, account.name)):
        raise ValueError("not the name of a ServiceAccount")
    return account


Account = Annotated[Identity, AfterValidator(_valid_account)]

IMPERSONATION_ENTRY = r"^(\*/[a-z0-9][a-z0-9.-]*|[a-z0-9][a-z0-9-]*/(\*|[a-z0-9][a-z0-9.-]*))$"


class PublishedSettings(Model):
    """The version and the settings of one controller. `kinds` are the CRD names of the parents that it reconciles.

    Every user can read these values, and commands obey them. Never add a credential, a program or a network address.
    """

    model_config = ConfigDict(extra="allow")  # another version may publish more

    version: str
    kinds: tuple[str, ...]
    default_account: Account | None
    allowed_accounts: tuple[Account, ...]
    template_account: Account | None
    template_v2_account: Account | None
    tenants: TenantSource
    max_tenant_targets: int = Field(ge=1)
    max_template_steps: int = Field(ge=1, le=10**15)
    allow_chart_digest_mismatch: bool
    leases: bool = True
    platform: Preset = NO_PRESET
    permit_keep_for: str = ""
    impersonation: tuple[Annotated[str, Field(pattern=IMPERSONATION_ENTRY)], ...] = ()
    watches_secrets: bool = True  # whether RBAC lets it watch all Secrets


AFFECTED_KINDS: Mapping[str, Sequence[Kind]] = {
    "default_account": (GLOBAL,),
    "allowed_accounts": (GLOBAL, LOCAL),
    "impersonation": (GLOBAL, LOCAL, PERMIT),
    "template_account": parents(frozenset({Family.V1, Family.LEGACY})),
    "template_v2_account": parents(frozenset({Family.V2})),
    "tenants": (GLOBAL, LOCAL, *parents(EVERY)),
    "max_tenant_targets": (LOCAL,),
    "max_template_steps": (GLOBAL, LOCAL, *parents(EVERY)),
    "allow_chart_digest_mismatch": parents(EVERY - NATIVE),
    "platform": (GLOBAL, LOCAL),
    "permit_keep_for": (PERMIT,),
}
"""The parents that each setting affects. If their controllers disagree, the controller of the first kind wins."""


@value_class
class CombinedSettings:
    """The value of each setting. `disputed` maps a setting with several values to the kind whose controller has won."""

    values: Mapping[str, Any]
    disputed: Mapping[str, Kind]


def parse(key: str, text: str) -> PublishedSettings:
    """Parse one entry of the ConfigMap. Raises Invalid with the name of the field."""
    try:
        return PublishedSettings.model_validate_json(text)
    except ValidationError as error:
        field = ".".join(map(str, ("data", key, *error.errors()[0]["loc"])))
        raise Invalid(Reason.INVALID, f"{field} is not valid") from error


def combine(controllers: Sequence[PublishedSettings]) -> CombinedSettings:
    """Take each setting from a controller that reconciles a kind which the setting affects."""
    reconciled = {name for controller in controllers for name in controller.kinds}
    values: dict[str, Any] = {"families": NATIVE | {kind.family for kind in parents(EVERY) if kind.crd_name in reconciled}}
    disputed = {}
    for name, kinds in AFFECTED_KINDS.items():
        candidates = [(kind, getattr(each, name)) for kind in kinds for each in controllers if kind.crd_name in each.kinds]
        if not candidates:
            continue
        winner, values[name] = candidates[0]
        if any(value != values[name] for _, value in candidates):
            disputed[name] = winner
    return CombinedSettings(values, disputed)
