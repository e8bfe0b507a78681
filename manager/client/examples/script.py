"""The format of expect.yaml: a script of steps, each a request or an expectation. Documented in docs/guides/examples.md."""

from collections.abc import Mapping
from typing import Annotated, Any, Self

from pydantic import AfterValidator, BeforeValidator, Field, model_validator

from copyhold.apis.copyhold.duration import validate_duration, validate_extended
from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.meta import GROUP, Manifest, Model, Ref, split_api_version
from copyhold.policy.tenancy import TenantSource

WITHIN = "20s"
"""The default timeout of an expectation."""


def _as_list(value: Any) -> Any:
    """Accept a single entry in place of a list."""
    return [value] if isinstance(value, Mapping | str) else value


def _check_identity(manifest: Manifest) -> Manifest:
    metadata = manifest.get("metadata")
    named = isinstance(metadata, dict) and isinstance(metadata.get("name"), str) and metadata["name"]
    if not named or not all(isinstance(manifest.get(field), str) and manifest[field] for field in ("apiVersion", "kind")):
        raise ValueError("apiVersion, kind and metadata.name identify the object: add them")
    return manifest


def _check_apply_entry(value: Any) -> Any:
    if isinstance(value, str):
        return value
    if not isinstance(value, dict):
        raise ValueError("must be a manifest, or the name of a file in the folder")
    return _check_identity(value)


Named = Annotated[dict[str, Any], AfterValidator(_check_identity)]
Duration = Annotated[str, AfterValidator(validate_duration)]
Length = Annotated[str, AfterValidator(validate_extended)]


class ObjectRef(Model):
    """Identifies an object. `namespace` is omitted for cluster-scoped kinds."""

    api_version: str
    kind: str
    namespace: str = ""
    name: str

    @property
    def ref(self) -> Ref:
        """The object as a `Ref`."""
        return Ref(*split_api_version(self.api_version), self.kind, self.namespace, self.name)


class Impersonate(Model):
    """The user that the request of a step impersonates."""

    user: str
    groups: tuple[str, ...] = ()

    @model_validator(mode="before")
    @classmethod
    def _by_name(cls, value: Any) -> Any:
        return {"user": value} if isinstance(value, str) else value


class TransitionRequest(Model):
    """The permit for which a transition is requested, and an optional message."""

    namespace: str
    name: str
    message: str = ""

    @property
    def ref(self) -> Ref:
        """The permit."""
        return Ref(KIND.group, KIND.version, KIND.kind, self.namespace, self.name)


class Approve(TransitionRequest):
    """An approval of the permit's current content. The fields that are set change the request. `start` is relative to now."""

    duration: Length | None = None
    keep_for: Length | None = None
    start: Length | None = None


class PhaseIs(Model):
    """The expected phase of a permit. `reason` is the reason of its last transition."""

    namespace: str
    name: str
    phase: Phase
    reason: str | None = None

    @property
    def ref(self) -> Ref:
        """The permit."""
        return Ref(KIND.group, KIND.version, KIND.kind, self.namespace, self.name)


class Permission(Model):
    """A permission to check with a SubjectAccessReview. `resource` is `pods`, `pods/log` or `databases.example.com`."""

    person: Annotated[Impersonate, Field(alias="as")]
    verb: str
    resource: str
    namespace: str = ""
    name: str = ""


class ConditionIs(Model):
    """An expected condition for the object's current generation. `message` is a part of the condition's message."""

    api_version: str = f"{GROUP}/v1alpha1"
    kind: str
    namespace: str = ""
    name: str
    type: str = "Ready"
    status: str = "True"
    reason: str | None = None
    message: str | None = None

    @property
    def ref(self) -> Ref:
        """The object."""
        return Ref(*split_api_version(self.api_version), self.kind, self.namespace, self.name)


class Owners(Model):
    """The expected owners of each field path: a field manager, or a parent as `Kind/name` or `Kind/namespace/name`."""

    of: ObjectRef
    fields: dict[str, Annotated[tuple[str, ...], BeforeValidator(_as_list)]]


class Value(Model):
    """A value to store under a name, or to compare with a stored one. Use it for random values from templates."""

    of: ObjectRef
    field: str
    keep: str | None = None
    same: str | None = None
    differs: str | None = None

    @model_validator(mode="after")
    def _check_exactly_one(self) -> Self:
        if sum(word is not None for word in (self.keep, self.same, self.differs)) != 1:
            raise ValueError("set one of keep, same and differs, each with the name of a kept value")
        return self


class Expect(Model):
    """Expectations that must all be true at the same time, before the timeout `within`."""

    objects: Annotated[tuple[Named, ...], BeforeValidator(_as_list)] = ()
    absent: Annotated[tuple[ObjectRef, ...], BeforeValidator(_as_list)] = ()
    ready: Annotated[tuple[ConditionIs, ...], BeforeValidator(_as_list)] = ()
    owners: Annotated[tuple[Owners, ...], BeforeValidator(_as_list)] = ()
    values: Annotated[tuple[Value, ...], BeforeValidator(_as_list)] = ()
    phases: Annotated[tuple[PhaseIs, ...], BeforeValidator(_as_list)] = ()
    can: Annotated[tuple[Permission, ...], BeforeValidator(_as_list)] = ()
    cannot: Annotated[tuple[Permission, ...], BeforeValidator(_as_list)] = ()
    within: Duration = WITHIN

    @model_validator(mode="after")
    def _check_not_empty(self) -> Self:
        if not any(getattr(self, name) for name in type(self).model_fields if name != "within"):
            raise ValueError("expects nothing: add objects, absent, ready, owners, values, phases, can or cannot")
        return self


VERBS = ("apply", "edit", "delete", "approve", "deny", "expire", "retry", "advance", "expect")
"""The actions of a step."""

_PHASES = {"approve": Phase.APPROVED, "deny": Phase.DENIED, "expire": Phase.EXPIRED, "retry": Phase.RETRYING}


class ScriptStep(Model):
    """One step, with exactly one action. With `refused`, the server must refuse the request with a message that contains it."""

    title: str = ""
    apply: Annotated[tuple[Annotated[Any, AfterValidator(_check_apply_entry)], ...], BeforeValidator(_as_list)] = ()
    edit: Named | None = None
    delete: Annotated[tuple[ObjectRef, ...], BeforeValidator(_as_list)] = ()
    approve: Approve | None = None
    deny: TransitionRequest | None = None
    expire: TransitionRequest | None = None
    retry: TransitionRequest | None = None
    advance: Duration | None = None
    expect: Expect | None = None
    person: Annotated[Impersonate | None, Field(alias="as")] = None
    manager: str = ""
    force: bool = False
    refused: str | None = None

    @model_validator(mode="after")
    def _check_exactly_one(self) -> Self:
        done = self.verbs
        if len(done) != 1:
            what = f"has {' and '.join(done)}: use a separate step for each" if done else "does nothing"
            raise ValueError(f"{what}: a step is one of {', '.join(VERBS[:-1])} and {VERBS[-1]}")
        if done[0] in ("advance", "expect") and (self.person or self.manager or self.refused is not None):
            raise ValueError(f"as, manager and refused apply only to requests, and {done[0]} is not a request: remove them")
        if self.force and not self.apply:
            raise ValueError("force works only with apply: remove it")
        return self

    @property
    def verbs(self) -> tuple[str, ...]:
        """The actions that are set. A valid step has exactly one."""
        return tuple(word for word in VERBS if getattr(self, word) not in ((), None))

    @property
    def transition(self) -> tuple[Phase, TransitionRequest] | None:
        """The requested phase and its permit, or None if the step is not a transition."""
        return next(((_PHASES[verb], getattr(self, verb)) for verb in self.verbs if verb in _PHASES), None)


def _check_account(text: str) -> str:
    namespace, _, name = text.partition("/")
    if text and not (namespace and name and "/" not in name):
        raise ValueError("must be NAMESPACE/NAME: the ServiceAccount for Template instances")
    return text


Acting = Annotated[str, AfterValidator(_check_account)]


class Script(Model):
    """An expect.yaml. Its ServiceAccounts are used for Templates, like the flags of the same name of `copyhold run`."""

    title: str = ""
    template_service_account: Acting = ""
    template_v2_service_account: Acting = ""
    tenants: TenantSource = TenantSource.COPYHOLD
    steps: Annotated[tuple[ScriptStep, ...], Field(min_length=1)]
