"""The controller's settings that a file of Helm chart values results in. `copyhold.args` in the chart has the same rules."""

from typing import Annotated, Any, Literal

from pydantic import ConfigDict, Field, ValidationError, model_validator

from copyhold.apis.intent import Family, Identity
from copyhold.apis.kind import NATIVE
from copyhold.apis.meta import Model
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.suggest import did_you_mean
from copyhold.policy.defaults import IMPERSONATION, MAX_TENANT_TARGETS, TEMPLATE_STEPS
from copyhold.policy.platforms import PRESETS, UNSET
from copyhold.policy.settings import ControllerSettings
from copyhold.policy.tenancy import TenantSource

_NAME = "[a-z0-9][a-z0-9.-]*"


class _Values(Model):
    model_config = ConfigDict(extra="ignore")  # most of the chart's values affect no plan

    @model_validator(mode="before")
    @classmethod
    def _checked(cls, given: Any) -> Any:
        """Drop the nulls, and refuse a misspelt key, which would give a plan with the default."""
        if not isinstance(given, dict):
            return given
        omitted = {field.alias or name for name, field in cls.model_fields.items()} - given.keys()
        for key in given.keys() - {field.alias for field in cls.model_fields.values()}:
            if hint := did_you_mean(str(key), omitted):
                raise ValueError(f"the chart has no value `{key}`: {hint}")
        return {key: value for key, value in given.items() if value is not None}


class _Account(_Values):
    create: bool = True
    existing: str = Field(default="", pattern=f"^({_NAME}/{_NAME})?$")

    def identity(self, namespace: str, name: str) -> Identity | None:
        if self.existing:
            return Identity(*self.existing.split("/"))
        return Identity(namespace, name) if self.create else None


class _Templates(_Values):
    service_account: _Account = Field(default_factory=_Account)


class _Impersonation(_Values):
    namespaces: tuple[str, ...] = tuple(each.removesuffix("/*") for each in IMPERSONATION if each.endswith("/*"))
    service_accounts: tuple[str, ...] = tuple(each for each in IMPERSONATION if not each.endswith("/*"))


class _OwnAccount(_Values):
    name: str = "copyhold"


class _Rbac(_Values):
    create: bool = True


class _Watch(_Values):
    secrets: bool = True


class _Charts(_Values):
    allow_digest_mismatch: bool = False


class ChartValues(_Values):
    """The values that affect a plan, with the chart's defaults."""

    service_account: _OwnAccount = Field(default_factory=_OwnAccount)
    rbac: _Rbac = Field(default_factory=_Rbac)
    impersonation: _Impersonation = Field(default_factory=_Impersonation)
    default_service_account: _Account = Field(default_factory=_Account)
    allow_service_accounts: tuple[Annotated[str, Field(pattern=f"^{_NAME}/{_NAME}$")], ...] = ()
    tenants: TenantSource = TenantSource.COPYHOLD
    families: tuple[Literal["stakater-legacy", "stakater-v1", "stakater-v2"], ...] = ()
    templates: _Templates = Field(default_factory=_Templates)
    templates_v2: _Templates = Field(default_factory=_Templates)
    max_template_steps: int = Field(default=TEMPLATE_STEPS, ge=1, le=10**15)
    charts: _Charts = Field(default_factory=_Charts)
    platform: Literal["", "eks", "gke", "aks", "openshift", "none"] = ""
    max_tenant_targets: int = Field(default=MAX_TENANT_TARGETS, ge=1)
    watch: _Watch = Field(default_factory=_Watch)

    def applied_to(self, settings: ControllerSettings) -> ControllerSettings:
        """`settings` with these values, for a release in the namespace of `settings`."""
        namespace = settings.namespace
        controller = Identity(namespace, self.service_account.name or "copyhold")
        return settings.with_flags(
            default_account=self.default_service_account.identity(namespace, "distributor"),
            allowed_accounts=[Identity(*each.split("/")) for each in self.allow_service_accounts],
            impersonation=self._impersonation(controller),
            tenants=self.tenants,
            families=NATIVE | set(map(Family, self.families)),
            template_account=self.templates.service_account.identity(namespace, "copyhold-templates"),
            template_v2_account=self.templates_v2.service_account.identity(namespace, "copyhold-templates-v2"),
            max_template_steps=self.max_template_steps,
            allow_chart_digest_mismatch=self.charts.allow_digest_mismatch,
            platform=PRESETS[self.platform] if self.platform else UNSET,
            max_tenant_targets=self.max_tenant_targets,
        ).with_defaults(source_watcher=None if self.watch.secrets else controller)

    def _impersonation(self, controller: Identity) -> tuple[str, ...]:
        """The value of `Accounts.impersonation`, which is empty without a limit."""
        limit = self.impersonation
        if not self.rbac.create or "*/*" in limit.service_accounts:
            return ()
        return (f"{controller.namespace}/{controller.name}", *(f"{each}/*" for each in limit.namespaces), *limit.service_accounts)


def chart_values(file: str, document: Any) -> ChartValues:
    """The values in the document of a file. Raises Invalid with the name of the value."""
    if not isinstance(document, dict | None) or {"apiVersion", "kind"} <= (document or {}).keys():
        raise Invalid(Reason.INVALID, f"{file}: is not a file of chart values: use the output of `helm get values -o yaml`")
    try:
        return ChartValues.model_validate(document or {})
    except ValidationError as error:
        first = error.errors()[0]
        fault = "Input should be a map" if first["type"] == "model_type" else first["msg"].removeprefix("Value error, ")
        where = f"{'.'.join(map(str, first['loc']))} is not valid: " if first["loc"] else ""
        raise Invalid(Reason.INVALID, f"{file}: {where}{fault}") from error
