"""Runs the admission steps of a write: namespace lifecycle, webhooks and policies.

| Step | Rejects |
| --- | --- |
| `arrive` | a create if the CRD is terminating (403), or if the namespace is missing (404) or terminating (403) |
| `shape` | a write that a mutating webhook denies; the webhook may also change the object |
| `leave` | the deletion of a namespace that the cluster needs |
| `guard` | before validation: a write that grants permissions that the user does not have |
| `judge` | a write that a ValidatingAdmissionPolicy denies |
"""

from typing import Protocol

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.meta.attributes import User
from copyhold.manager.apimachinery.meta.status import Cause, ObjectName, forbidden, not_found
from copyhold.manager.embedded.storage.store import Store, StoreKey
from copyhold.manager.embedded.storage.target import Target

CREATE, UPDATE, DELETE, CONNECT = "CREATE", "UPDATE", "DELETE", "CONNECT"
IMMORTAL = ("default", "kube-system", "kube-public")
TERMINATING = "NamespaceTerminating"


@value_class
class Attempt:
    """A write that has not been admitted yet. `new` is None for a delete, and `old` is None for a create."""

    operation: str
    target: Target
    user: User
    new: Manifest | None
    old: Manifest | None
    dry_run: bool
    options: Manifest


class Judge(Protocol):
    """A validating admission step."""

    def __call__(self, attempt: Attempt) -> list[str]:
        """Return warnings for the client, or raise StatusError to reject the write."""


class Shaper(Protocol):
    """A mutating admission step."""

    def __call__(self, attempt: Attempt) -> tuple[Manifest, list[str]]:
        """Return the mutated object and warnings for the client, or raise StatusError to reject the write."""


@value_class
class Admission:
    """The admission steps that run before a write."""

    store: Store
    guards: tuple[Judge, ...] = ()
    judges: tuple[Judge, ...] = ()
    shaper: Shaper | None = None

    def arrive(self, target: Target) -> None:
        """Reject a create if the CRD is terminating, or if the namespace is missing or terminating."""
        if target.served.ending:
            raise forbidden(target.about, "create not allowed while custom resource definition is terminating")
        if not target.namespace or not target.served.namespaced:
            return
        namespace = self.store.read(StoreKey("namespaces", "", target.namespace))
        if namespace is None:
            raise not_found(ObjectName("", "namespaces", target.namespace))
        if _terminating(namespace):
            said = f"unable to create new content in namespace {target.namespace} because it is being terminated"
            cause = Cause(TERMINATING, f"namespace {target.namespace} is being terminated", "metadata.namespace")
            raise forbidden(target.about, said, [cause])

    def leave(self, target: Target) -> None:
        """Reject the deletion of a namespace that the cluster needs."""
        if target.key.resource == "namespaces" and target.name in IMMORTAL:
            raise forbidden(target.about, "this namespace may not be deleted")

    def shape(self, attempt: Attempt, new: Manifest) -> tuple[Manifest, tuple[str, ...]]:
        """Run the mutating step. Return the resulting object and warnings."""
        if self.shaper is None:
            return new, ()
        made, warnings = self.shaper(attempt)
        return made, tuple(warnings)

    def guard(self, attempt: Attempt) -> None:
        """Run the steps that come before the object is validated."""
        for guard in self.guards:
            guard(attempt)

    def judge(self, attempt: Attempt) -> tuple[str, ...]:
        """Run the steps that come after the object is validated, and return their warnings."""
        return tuple(warning for judge in self.judges for warning in judge(attempt))


def _terminating(namespace: Manifest) -> bool:
    return bool(namespace["metadata"].get("deletionTimestamp")) or namespace.get("status", {}).get("phase") == "Terminating"
