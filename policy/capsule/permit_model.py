"""The spec of Capsule's permit templates. An unknown field is an error, so that the conversion cannot lose it.

A `Manifest` below is carried over, and Copyhold's own model validates it afterwards.
"""

from typing import Literal

from pydantic import StrictBool

from copyhold.apis.copyhold.permittemplate import Length
from copyhold.apis.meta import Manifest, Model


class Reference(Model):
    """One entry of `spec.context.resources`."""

    index: str
    api_version: str = ""
    kind: str
    namespace: str = ""
    name: str = ""
    selector: Manifest | None = None
    optional: StrictBool = True


class Context(Model):
    """The objects that the templates can read."""

    resources: tuple[Reference, ...] = ()


class Policy(Model):
    """The policy of a block. The defaults are the same as Copyhold's."""

    creation: Literal["Owner", "Merge"] = "Owner"
    protect: StrictBool = True
    force: StrictBool = False
    deletion: Literal["Remove", "Orphan"] = "Remove"
    condition: str = ""


class Block(Model):
    """One entry of `spec.resources`."""

    policy: Policy = Policy()
    targets: tuple[Manifest, ...] = ()
    template: str = ""


class Approvals(Model):
    """`spec.approvals`. An empty list means the same as an absent one."""

    auto: StrictBool = False
    approvers: tuple[Manifest, ...] = ()
    conditions: tuple[str, ...] = ()


class Spec(Model):
    """The spec of both kinds."""

    impersonation: Manifest | None = None
    namespace_selectors: tuple[Manifest, ...] | None = None
    param_schema: Manifest | None = None
    context: Context = Context()
    default_duration: Length = "0"
    max_duration: Length = "0"
    keep_for: Length = "0"
    approvals: Approvals = Approvals()
    resources: tuple[Block, ...]


class PermitTemplate(Model):
    """A GlobalResourcePermitTemplate or ResourcePermitTemplate of Capsule. Its status is not converted."""

    spec: Spec
    status: Manifest | None = None
