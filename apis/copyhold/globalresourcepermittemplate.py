"""GlobalResourcePermitTemplate: a permit template that can be used in many namespaces."""

from typing import Annotated

from pydantic import Field

from copyhold.apis.copyhold import VERSION
from copyhold.apis.copyhold.globaltenantresource import Account
from copyhold.apis.copyhold.labels import LabelSelector
from copyhold.apis.copyhold.permittemplate import COLUMNS, PermitTemplateSpec, PermitTemplateStatus
from copyhold.apis.kind_definition import Kind
from copyhold.apis.meta import GROUP
from copyhold.apis.rule import Ruled


class GlobalResourcePermitTemplateSpec(PermitTemplateSpec):
    """The objects that a permit applies, its duration and its approval rules."""

    impersonation: Account | None = None
    """The ServiceAccount that Copyhold impersonates for all reads, dry runs and writes. You need the permission to
    impersonate it. Defaults to the controller's `--default-service-account`."""
    namespace_selectors: Annotated[tuple[LabelSelector, ...], Field(min_length=1, max_length=32)] | None = None
    """Permits may use the template in namespaces that match at least one of these selectors. Defaults to all namespaces."""


class GlobalResourcePermitTemplateStatus(PermitTemplateStatus):
    """Whether the template is ready, and in which namespaces it can be used."""

    namespaces: Annotated[tuple[str, ...], Field(json_schema_extra={"x-kubernetes-list-type": "set"})] = ()
    """Sorted names of the namespaces where permits may use the template, or `*` for all. Empty while it is not Ready."""


class GlobalResourcePermitTemplate(Ruled):
    """Defines temporary access that ResourcePermits in the selected namespaces can request."""

    spec: GlobalResourcePermitTemplateSpec
    """The objects that a permit applies, its duration and its approval rules."""
    status: GlobalResourcePermitTemplateStatus | None = None
    """Whether the template is ready, and in which namespaces it can be used."""


KIND = Kind(
    group=GROUP,
    version=VERSION,
    kind="GlobalResourcePermitTemplate",
    plural="globalresourcepermittemplates",
    singular="globalresourcepermittemplate",
    short_names=("grpt",),
    namespaced=False,
    model=GlobalResourcePermitTemplate,
    columns=COLUMNS,
)
