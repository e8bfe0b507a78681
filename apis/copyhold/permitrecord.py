"""PermitRecord: the copy of an ended ResourcePermit whose namespace was deleted before the end of its retention."""

from copyhold.apis.copyhold import VERSION
from copyhold.apis.copyhold.permitstatus import Open
from copyhold.apis.kind_definition import AGE, Column, Kind
from copyhold.apis.meta import GROUP
from copyhold.apis.rule import Ruled

NAMESPACE_LABEL = f"{GROUP}/permit-namespace"
"""The label with the namespace that the permit was in."""

FINDING_LABEL = f"{GROUP}/permit-finding"
"""The label of a record whose permit reports access beyond its approval or its end. `copyhold status` lists only these."""


class PermitRecord(Ruled):
    """Keeps an ended ResourcePermit for auditing after its namespace was deleted. It grants nothing. Its name is the UID of
    the permit. Only the controller writes PermitRecords. Use `copyhold permit report` to read them."""

    permit: Open
    """The ResourcePermit with its signed audit trail. The controller deletes the record after the permit's `status.keepUntil`."""


KIND = Kind(
    group=GROUP,
    version=VERSION,
    kind="PermitRecord",
    plural="permitrecords",
    singular="permitrecord",
    namespaced=False,
    model=PermitRecord,
    columns=(
        Column("Namespace", ".permit.metadata.namespace"),
        Column("Permit", ".permit.metadata.name"),
        Column("Template", ".permit.spec.template.name"),
        Column("Requester", ".permit.spec.requester.name"),
        Column("Keep Until", ".permit.status.keepUntil"),
        AGE,
    ),
    status=False,
    required=False,
)
