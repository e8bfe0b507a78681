"""The admission request: one write, with the new and the old object."""

from collections.abc import Mapping
from dataclasses import field
from enum import StrEnum
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.meta.attributes import User, user_info
from copyhold.manager.apimachinery.meta.status import ObjectName

NAMESPACES = ("", "namespaces")


class Operation(StrEnum):
    """The operation of an admission request."""

    CREATE = "CREATE"
    UPDATE = "UPDATE"
    DELETE = "DELETE"
    CONNECT = "CONNECT"


_OPTIONS = {Operation.CREATE: "CreateOptions", Operation.UPDATE: "UpdateOptions", Operation.DELETE: "DeleteOptions"}


@value_class
class VersionedKind:
    """A kind in a version."""

    group: str
    version: str
    kind: str

    def manifest(self) -> Manifest:
        """Return the JSON form in an admission request."""
        return {"group": self.group, "version": self.version, "kind": self.kind}

    def __str__(self) -> str:
        return f"{self.group}/{self.version}, Kind={self.kind}"


@value_class
class VersionedResource:
    """A resource in a version."""

    group: str
    version: str
    plural: str

    def manifest(self) -> Manifest:
        """Return the JSON form in an admission request."""
        return {"group": self.group, "version": self.version, "resource": self.plural}


@value_class
class AdmissionRequest:
    """A write, before it is stored.

    `object` is None for a DELETE, and `old` is None for a CREATE. As in the real server, the `namespace` of a Namespace is its
    own name. `name` is empty if the server generates it. `kind` is the kind of the body, such as `Scale` for the subresource
    `scale`. `options` is the CreateOptions, UpdateOptions, PatchOptions or DeleteOptions. `others` are the other served versions
    of the resource, which a policy with matchPolicy Equivalent may match.
    """

    operation: Operation
    kind: VersionedKind
    resource: VersionedResource
    user: User
    object: Manifest | None
    old: Manifest | None
    name: str = ""
    namespace: str = ""
    subresource: str = ""
    options: Manifest = field(default_factory=dict)
    dry_run: bool = False
    others: Mapping[VersionedResource, VersionedKind] = field(default_factory=dict)

    @property
    def about(self) -> ObjectName:
        """The object's name in a denial."""
        name = self.name or "Unknown"
        if not self.name and self.object is not None:
            metadata = self.object.get("metadata") or {}
            name = metadata.get("name") or metadata.get("generateName") or name
        return ObjectName(self.resource.group, self.resource.plural, name)

    @property
    def home(self) -> str:
        """The namespace that contains the object. It is empty for a Namespace."""
        is_namespace = self.kind.kind == "Namespace" and not self.kind.group
        return "" if is_namespace else self.namespace

    @property
    def of_namespaces(self) -> bool:
        """True if the request is for a Namespace."""
        return (self.resource.group, self.resource.plural) == NAMESPACES

    @property
    def _options(self) -> Manifest | None:
        """The options for admission. PatchOptions become CreateOptions or UpdateOptions."""
        kind = _OPTIONS.get(self.operation)
        if kind is None or not self.options:
            return self.options or None
        return {key: value for key, value in self.options.items() if key != "force"} | {"kind": kind}

    def shown(self, resource: VersionedResource, kind: VersionedKind) -> Manifest:
        """The variable `request`; `resource` and `kind` are the versions that the policy matched. Empty fields are left out."""
        always: dict[str, Any] = {
            "kind": kind.manifest(),
            "resource": resource.manifest(),
            "requestKind": self.kind.manifest(),
            "requestResource": self.resource.manifest(),
            "operation": str(self.operation),
            "userInfo": user_info(self.user),
            "dryRun": self.dry_run,
            "options": self._options,
        }
        sometimes = {
            "subResource": self.subresource,
            "requestSubResource": self.subresource,
            "name": self.name,
            "namespace": self.namespace,
        }
        return always | {key: value for key, value in sometimes.items() if value}
