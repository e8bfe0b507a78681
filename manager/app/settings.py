"""The settings of one replica, from its flags and environment."""

import socket
from dataclasses import field, replace

from apis.intent import Family, Identity
from apis.kind import NATIVE, Kind
from apis.values import value_class
from manager.admission.serve import Serving, serving
from manager.render.wire import TEMPLATE_STEPS
from manager.stakater.environment import Switches
from policy.account import Accounts, by_family
from policy.chart_addresses import Network
from policy.election.leases import Terms
from policy.plan.writing.backoff import ACCOUNT_GRACE
from policy.plan.writing.target_limit import MAX_TENANT_TARGETS
from policy.platforms import NO_PRESET, Preset
from policy.tenancy import TenantSource


@value_class
class Settings:
    """The flags of `copyhold run`. An empty string means that a flag is not set.

    `kinds` limits the kinds of parents to reconcile. `keeps` enables the status updates of Templates, Tenants and permit
    templates.
    """

    kubeconfig: str | None = None
    context: str | None = None
    default_account: Identity | None = None
    allowed_accounts: tuple[Identity, ...] = ()
    families: frozenset[Family] = NATIVE
    kinds: frozenset[Kind] | None = None
    keeps: bool = True
    template_account: Identity | None = None
    template_v2_account: Identity | None = None
    take_over: bool = False
    helm: tuple[str, ...] = ()
    chart_addresses: tuple[Network, ...] = ()
    allow_chart_digest_mismatch: bool = field(default=False, kw_only=True)
    max_template_steps: int = field(default=TEMPLATE_STEPS, kw_only=True)
    namespace: str = "copyhold-system"
    listen: str = ""
    identity: str = field(default_factory=socket.gethostname)
    leases: bool = True
    workers: int = 4
    width: int = 24
    render_workers: int = 1
    admission_url: str = ""
    admission_service: str = ""
    admission_listen: str = ""
    admission_certificate: str = ""
    admission_missing_template: str = field(default="refuse", kw_only=True)
    account_grace: float = ACCOUNT_GRACE
    notification_secrets: tuple[str, ...] = ()
    cluster_name: str = field(default="", kw_only=True)
    console_url: str = field(default="", kw_only=True)
    terms: Terms = field(default_factory=Terms)
    tenants: TenantSource = TenantSource.COPYHOLD
    confirm_data_deletion: bool = False
    max_tenant_targets: int = MAX_TENANT_TARGETS
    platform: Preset = NO_PRESET
    permit_keep_for: str = field(default="", kw_only=True)

    @property
    def accounts(self) -> Accounts:
        """The configured ServiceAccounts."""
        families = by_family(self.template_account, self.template_v2_account)
        return Accounts(self.default_account, self.namespace, frozenset(self.allowed_accounts), families)

    @property
    def admission(self) -> Serving | None:
        """The settings of the webhook, or None if it is disabled. Raises Invalid with the name of the flag."""
        return serving(self.admission_url, self.admission_service, self.admission_listen, self.admission_certificate)

    @property
    def native(self) -> bool:
        """Whether this process reconciles Copyhold's own kinds, which include permits."""
        return self.kinds is None or any(kind.family is Family.NATIVE for kind in self.kinds)

    @property
    def guarded(self) -> frozenset[Family]:
        """The API groups whose admission policies this process maintains."""
        return self.families if self.native else self.families - NATIVE

    def switched(self, switches: Switches) -> "Settings":
        """Apply Template Operator's environment switches, which replace `families` and `kinds`.

        Their ServiceAccount is used for Templates, unless a flag names another one.
        """
        account = Identity(self.namespace, switches.account) if switches.account else None
        return replace(
            self,
            families=NATIVE | switches.families,
            kinds=switches.kinds,
            keeps=switches.keeps,
            template_account=self.template_account or account,
        )
