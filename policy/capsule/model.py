"""The spec of Capsule's replications. An unknown field is an error, so that the conversion cannot lose it.

A `Manifest` below is carried over as it is, and Copyhold's own model validates it afterwards.
"""

from dataclasses import replace
from typing import Literal

from pydantic import StrictBool

from copyhold.apis import capsule
from copyhold.apis.copyhold import globaltenantresource, tenantresource
from copyhold.apis.copyhold.duration import GoDuration
from copyhold.apis.copyhold.group import AdditionalMetadata
from copyhold.apis.meta import Manifest, Model


class Generator(Model):
    """A Go template."""

    template: str = ""
    missing_key: str = "zero"


class Context(Model):
    """The objects that generators can read."""

    resources: tuple[Manifest, ...] = ()


class Block(Model):
    """One entry of `spec.resources`."""

    policy: Manifest | None = None
    namespace_selector: Manifest | None = None
    additional_metadata: AdditionalMetadata = AdditionalMetadata()
    context: Context = Context()
    namespaced_items: tuple[Manifest, ...] = ()
    raw_items: tuple[Manifest, ...] = ()
    generators: tuple[Generator, ...] = ()


class Settings(Model):
    """The policy of the blocks that have none."""

    adopt: StrictBool = False
    force: StrictBool = False


class Spec(Model):
    """The spec of both kinds. Capsule's CRD prunes `scope` and `tenantSelector` from a TenantResource."""

    scope: Literal["Namespace", "Tenant", "None"] | None = None
    tenant_selector: Manifest | None = None
    service_account: Manifest | None = None
    depends_on: tuple[Manifest, ...] = ()
    resync_period: GoDuration | None = None
    triggers: tuple[Manifest, ...] = ()
    trigger_min_interval: GoDuration | None = None
    cordoned: StrictBool = False
    pruning_on_delete: StrictBool = True
    settings: Settings = Settings()
    resources: tuple[Block, ...]


class Item(Model, extra="ignore"):
    """The parts of a processed item that Copyhold reads."""

    group: str = ""
    kind: str
    namespace: str = ""
    name: str = ""
    status: Manifest | None = None


class Status(Model, extra="ignore"):
    """The status is not converted, but it shows the kinds that generators render."""

    processed_items: tuple[Item, ...] = ()


class Replication(Model):
    """A GlobalTenantResource or TenantResource of Capsule."""

    spec: Spec
    status: Status = Status()


NATIVE_KINDS = {kind.kind: kind for kind in (globaltenantresource.KIND, tenantresource.KIND)}

KINDS = {
    name: replace(kind, group=capsule.GROUP, version=capsule.VERSION, model=Replication, lower=None)
    for name, kind in NATIVE_KINDS.items()
}
"""Capsule's kinds have the same names, plurals and scopes as Copyhold's."""
