"""Describes one version of a resource that the server serves."""

from dataclasses import field
from typing import Any

from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.meta.schema import ANYTHING, Schema


@value_class
class TableColumn:
    """A column of `kubectl get` (additionalPrinterColumns, or that of a built-in kind). `priority` > 0 is shown with -o wide."""

    name: str
    type: str = "string"
    path: str = ""  # a JSONPath; empty for columns that `kinds/` computes
    priority: int = 0
    format: str = ""
    description: str = ""


@value_class
class Served:
    """One served version of a kind. `storage` is the storage version, which is the same for all versions of the resource."""

    group: str
    version: str
    kind: str
    plural: str
    namespaced: bool
    singular: str = ""
    short_names: tuple[str, ...] = ()
    categories: tuple[str, ...] = ()
    verbs: frozenset[str] = frozenset()
    subresources: frozenset[str] = frozenset()  # "status", "scale", "token", "finalize" ...
    scale: Any = None  # a CRD's scale subresource: specReplicasPath, statusReplicasPath, labelSelectorPath
    storage: str = ""
    schema: Schema = field(default=ANYTHING, repr=False)
    columns: tuple[TableColumn, ...] = ()
    definition: str = ""  # the name of the CustomResourceDefinition; "" for a built-in kind
    ending: bool = False  # the CRD is being deleted, so creates are rejected
    selectable: tuple[str, ...] = ()  # further paths for fieldSelector: `status.phase`, `spec.nodeName`

    @property
    def api_version(self) -> str:
        """`v1` or `apps/v1`."""
        return f"{self.group}/{self.version}" if self.group else self.version

    @property
    def resource(self) -> str:
        """The storage name, such as `configmaps` or `deployments.apps`. It is the same for all versions."""
        return f"{self.plural}.{self.group}" if self.group else self.plural

    @property
    def custom(self) -> bool:
        """True for a kind that a CRD defines."""
        return bool(self.definition)
