"""The controller's settings. One object carries them from the flags to the code that reads them."""

from collections.abc import Mapping
from dataclasses import field, fields, replace
from typing import Any

from copyhold.apis.intent import Family, Identity
from copyhold.apis.kind import EVERY, NATIVE, Kind
from copyhold.apis.values import value_class
from copyhold.policy.account import Accounts, by_family
from copyhold.policy.chart_addresses import Network
from copyhold.policy.defaults import ACCOUNT_GRACE, MAX_TENANT_TARGETS, PERMIT_KEEP_FOR, TEMPLATE_STEPS, WIDTH, WORKERS
from copyhold.policy.platforms import UNSET, Preset
from copyhold.policy.tenancy import TenantSource


@value_class
class ControllerSettings:
    """The settings of a controller, or of a command that predicts one. A field has the name of its flag's parameter."""

    accounts: Accounts = field(default_factory=Accounts)  # from the flags in `_ACCOUNT_FLAGS`
    workers: int = WORKERS  # concurrent reconciles for each API group
    width: int = WIDTH  # concurrent requests for the targets of one parent
    waits: int = 64  # the maximum number of watches on unmanaged objects that a target waits for
    streams: int = 200  # the maximum number of watches on single sources; the watches of whole kinds have no limit
    patience: float = 1.0  # seconds that an unwanted target waits for another parent to adopt it
    restart_delay: float = 5.0  # seconds that a restart waits for further writes of the same change
    families: frozenset[Family] = NATIVE
    kinds: frozenset[Kind] | None = None  # reconcile only these kinds; None means all
    keeps: bool = True  # whether this process also reconciles Templates and Tenants
    account_grace: float = ACCOUNT_GRACE  # seconds that a deleted parent waits for a missing ServiceAccount
    tenants: TenantSource = TenantSource.COPYHOLD
    max_tenant_targets: int = MAX_TENANT_TARGETS
    memory_limit: int | None = None  # the container's, in bytes
    platform: Preset = UNSET
    permit_keep_for: str = PERMIT_KEEP_FOR  # for a permit template without `keepFor`
    helm: tuple[str, ...] = ()
    chart_addresses: tuple[Network, ...] = ()
    allow_chart_digest_mismatch: bool = False
    max_template_steps: int = TEMPLATE_STEPS
    source_watcher: Identity | None = None  # only in a command: the controller's ServiceAccount, if it may not list Secrets
    explicit: frozenset[str] = field(default=frozenset(), compare=False)  # the flags that `with_flags` has set

    @property
    def namespace(self) -> str:
        """The controller's namespace."""
        return self.accounts.manager_namespace

    @property
    def default_account(self) -> Identity | None:
        """The ServiceAccount of the cluster-scoped parents that name none."""
        return self.accounts.default

    @property
    def allowed_accounts(self) -> tuple[Identity, ...]:
        """The ServiceAccounts that may be used although their namespace is guarded."""
        return tuple(sorted(self.accounts.allowed, key=str))

    @property
    def impersonation(self) -> tuple[str, ...]:
        """The ServiceAccounts that the controller may impersonate, besides those of other flags. Empty if no limit is known."""
        return self.accounts.impersonation

    @property
    def template_account(self) -> Identity | None:
        """The ServiceAccount of v1 and legacy instances."""
        return self.accounts.families.get(Family.V1) or self.accounts.families.get(Family.LEGACY)

    @property
    def template_v2_account(self) -> Identity | None:
        """The ServiceAccount of v2 instances."""
        return self.accounts.families.get(Family.V2)

    def with_flags(self, **flags: Any) -> ControllerSettings:
        """These settings with the values of some flags. None means that a flag is not set."""
        given = {name: value for name, value in flags.items() if value is not None}
        plain = {name: value for name, value in given.items() if name not in _ACCOUNT_FLAGS}
        accounts = Accounts(
            given.get("default_account", self.default_account),
            given.get("namespace", self.namespace),
            frozenset(given.get("allowed_accounts", self.accounts.allowed)),
            {**self.accounts.families, **by_family(given.get("template_account"), given.get("template_v2_account"))},
            tuple(given.get("impersonation", self.impersonation)),
            self.accounts.enforced,
        )
        return replace(self, accounts=accounts, explicit=self.explicit.union(given), **plain)

    def with_defaults(self, **flags: Any) -> ControllerSettings:
        """Like `with_flags`, for values that replace no explicit flag, and that a later call may replace."""
        unset = {name: value for name, value in flags.items() if name not in self.explicit}
        return replace(self.with_flags(**unset), explicit=self.explicit)

    def with_example(self, accounts: Mapping[Family, Identity], tenants: TenantSource) -> ControllerSettings:
        """These settings with the ServiceAccounts and the source of Tenants of an example folder. The flags take precedence."""
        merged = replace(self.accounts, families={**accounts, **self.accounts.families})
        return replace(self, accounts=merged).with_defaults(tenants=tenants)


_ACCOUNT_FLAGS = frozenset(
    {"namespace", "default_account", "allowed_accounts", "template_account", "template_v2_account", "impersonation"}
)

FLAGS = _ACCOUNT_FLAGS | {each.name for each in fields(ControllerSettings)} - {"accounts", "explicit"}
"""The names that `with_flags` accepts."""

DEFAULTS = ControllerSettings()
"""The settings of a controller without flags."""


def assumed_settings() -> ControllerSettings:
    """What a command assumes until it has read the controller's settings."""
    return ControllerSettings(families=EVERY)
