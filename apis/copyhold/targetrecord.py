"""TargetRecord: stores the inventory of a parent that has too many targets for its status."""

from typing import Annotated

from pydantic import Field, Strict

from copyhold.apis.copyhold import VERSION
from copyhold.apis.kind_definition import AGE, Column, Kind
from copyhold.apis.meta import GROUP
from copyhold.apis.rule import Ruled

DATA_MAX = 1_048_576
"""The maximum size of a shard in characters. The API server stores at most 1.5 MiB per object."""

_Count = Annotated[int, Strict(), Field(ge=0)]


class RecordedParent(Ruled):
    """The parent whose targets are recorded."""

    group: str = GROUP
    """The API group of the parent."""
    kind: str
    """The kind of the parent."""
    namespace: str | None = None
    """The namespace of the parent. Empty for cluster-scoped kinds."""
    name: str
    """The name of the parent."""
    uid: str
    """The UID of the parent, which distinguishes it from a later parent with the same name."""


# Do not name a field `items`: the API server would treat the object as a list.
class TargetRecord(Ruled):
    """Stores one shard of the inventory of a parent, such as a GlobalTenantResource. The inventory lists the objects (targets)
    that the parent manages. Only the controller writes TargetRecords. Use `copyhold explain` to read the inventory."""

    parent: RecordedParent
    """The parent whose targets are recorded."""
    shard: _Count
    """The index of this shard in the parent's inventory."""
    count: _Count
    """The number of targets in this shard."""
    digest: Annotated[str, Field(max_length=128)]
    """A digest of the records. The parent's status has the same digest."""
    data: Annotated[str, Field(max_length=DATA_MAX)]
    """The records as JSON, compressed with deflate and base64-encoded."""


KIND = Kind(
    group=GROUP,
    version=VERSION,
    kind="TargetRecord",
    plural="targetrecords",
    singular="targetrecord",
    short_names=("trec",),
    namespaced=False,
    model=TargetRecord,
    columns=(
        Column("Kind", ".parent.kind"),
        Column("Namespace", ".parent.namespace"),
        Column("Parent", ".parent.name"),
        Column("Targets", ".count", "integer"),
        AGE,
    ),
    status=False,
)
