"""ResourcePermitTemplate: a permit template for one namespace."""

from copyhold.apis.copyhold import VERSION
from copyhold.apis.copyhold.common import ObjectName
from copyhold.apis.copyhold.permittemplate import COLUMNS, PermitTemplateSpec, PermitTemplateStatus
from copyhold.apis.kind_definition import Kind
from copyhold.apis.meta import GROUP
from copyhold.apis.rule import Ruled


class LocalImpersonation(Ruled):
    """A ServiceAccount in the namespace of the template."""

    name: ObjectName
    """The name of the ServiceAccount."""


class ResourcePermitTemplateSpec(PermitTemplateSpec):
    """The objects that a permit applies, its duration and its approval rules."""

    impersonation: LocalImpersonation | None = None
    """The ServiceAccount in this namespace that Copyhold impersonates for reads, dry runs and writes. You need the permission
    to impersonate it. Defaults to the ServiceAccount `default`."""


class ResourcePermitTemplate(Ruled):
    """Defines temporary access that ResourcePermits in the same namespace can request."""

    spec: ResourcePermitTemplateSpec
    """The objects that a permit applies, its duration and its approval rules."""
    status: PermitTemplateStatus | None = None
    """Whether the template is ready to be used by permits."""


KIND = Kind(
    group=GROUP,
    version=VERSION,
    kind="ResourcePermitTemplate",
    plural="resourcepermittemplates",
    singular="resourcepermittemplate",
    short_names=("rpt",),
    namespaced=True,
    model=ResourcePermitTemplate,
    columns=COLUMNS,
)
