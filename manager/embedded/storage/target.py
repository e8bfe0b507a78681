"""The object that a request addresses, and the options that all write requests share."""

from collections.abc import Sequence
from dataclasses import field, replace

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.meta.attributes import User
from copyhold.manager.apimachinery.meta.served import Served
from copyhold.manager.apimachinery.meta.status import Cause, ObjectName, StatusError, bad_request, invalid
from copyhold.manager.embedded.meta.request import Request
from copyhold.manager.embedded.storage.registry import place_of
from copyhold.manager.embedded.storage.store import StoreKey


@value_class
class Target:
    """An object, or a collection if `name` is empty."""

    served: Served
    namespace: str = ""
    name: str = ""
    subresource: str = ""

    @property
    def key(self) -> StoreKey:
        """The key of the object in the store."""
        return StoreKey(place_of(self.served), self.namespace if self.served.namespaced else "", self.name)

    @property
    def about(self) -> ObjectName:
        """The name for most error messages, with the plural of the resource."""
        return ObjectName(self.served.group, self.served.plural, self.name)

    @property
    def kind(self) -> ObjectName:
        """The name for validation errors, with the kind."""
        return ObjectName(self.served.group, self.served.kind, self.name)

    def named(self, name: str) -> Target:
        """Return the target with another name."""
        return replace(self, name=name)


IGNORE, WARN, STRICT = "Ignore", "Warn", "Strict"
LONGEST_MANAGER = 128
APPLY = "application/apply-patch+yaml"


@value_class
class RequestOptions:
    """The options of a write. `manager` is the fieldManager parameter, and `agent` is the User-Agent header.

    `doubts` holds the strict validation messages about duplicate keys in the body.
    """

    user: User
    manager: str = ""
    agent: str = ""
    dry_run: bool = False
    validation: str = WARN
    force: bool = False
    doubts: tuple[str, ...] = ()
    kind: str = ""  # CreateOptions, UpdateOptions, PatchOptions, DeleteOptions
    further: Manifest = field(default_factory=dict)  # other options, in the form that admission receives

    def manifest(self) -> Manifest:
        """Return the options object that admission receives."""
        given: Manifest = {"kind": self.kind or "UpdateOptions", "apiVersion": "meta.k8s.io/v1"}
        if self.dry_run:
            given["dryRun"] = ["All"]
        if self.manager:
            given["fieldManager"] = self.manager
        if self.force:
            given["force"] = True
        return given | self.further


def options(request: Request, user: User, kind: str, *, patch: str = "") -> RequestOptions:
    """Parse the query of a write. `kind` is CreateOptions, UpdateOptions or PatchOptions. Raises 422."""
    manager, validation = request.parameter("fieldManager"), request.parameter("fieldValidation")
    dry_run = [value for value in request.parameters.get("dryRun", ()) if value]
    causes = [
        *_validate_force(request, patch),
        *_validate_manager(manager, patch),
        *_validate_dry_run(dry_run),
        *_validate_field_validation(validation),
    ]
    if causes:
        raise invalid(ObjectName("meta.k8s.io", kind), causes)
    return RequestOptions(
        user=user,
        manager=manager,
        agent=request.header("user-agent"),
        dry_run=bool(dry_run),
        validation=validation or WARN,
        force=request.flag("force"),
        kind=kind,
        further={"fieldValidation": validation} if validation else {},
    )


def _validate_force(request: Request, patch: str) -> Sequence[Cause]:
    if patch and patch != APPLY and "force" in request.parameters:
        return (Cause("FieldValueForbidden", "Forbidden: may not be specified for non-apply patch", "force"),)
    return ()


def _validate_manager(manager: str, patch: str) -> Sequence[Cause]:
    if patch == APPLY and not manager:
        return (Cause("FieldValueRequired", "Required value: is required for apply patch", "fieldManager"),)
    if len(manager.encode()) > LONGEST_MANAGER:
        said = f"Too long: may not be more than {LONGEST_MANAGER} bytes"
        return (Cause("FieldValueTooLong", said, "fieldManager"),)
    if not manager.isprintable():
        said = f'Invalid value: "{manager}": should only contain printable characters'
        return (Cause("FieldValueInvalid", said, "fieldManager"),)
    return ()


def _validate_dry_run(values: Sequence[str]) -> Sequence[Cause]:
    if all(value == "All" for value in values):
        return ()
    shown = ",".join(f'"{value}"' for value in values)
    return (Cause("FieldValueNotSupported", f'Unsupported value: [{shown}]: supported values: "All"', "dryRun"),)


def _validate_field_validation(value: str) -> Sequence[Cause]:
    if value in ("", IGNORE, WARN, STRICT):
        return ()
    said = f'Unsupported value: "{value}": supported values: "", "Ignore", "Strict", "Warn"'
    return (Cause("FieldValueNotSupported", said, "fieldValidation"),)


BACKGROUND, FOREGROUND, ORPHAN = "Background", "Foreground", "Orphan"


@value_class
class DeleteOptions:
    """The options of a delete. None means that the option is not set."""

    options: RequestOptions
    uid: str | None = None
    resource_version: str | None = None
    propagation: str | None = None
    orphan: bool | None = None  # the deprecated orphanDependents
    grace: int | None = None  # seconds
    collection: bool = False  # part of a deletecollection, so the request has no name
    judged: bool = False  # already admitted as an eviction


def delete_options(request: Request, user: User, body: object) -> DeleteOptions:
    """Parse the options of a delete from its body or query. Raises 400, 422."""
    given = body if isinstance(body, dict) else {}
    preconditions = given.get("preconditions") or {}
    dry_run = given.get("dryRun") or [value for value in request.parameters.get("dryRun", ()) if value]
    propagation = given.get("propagationPolicy") or request.parameter("propagationPolicy") or None
    orphan = given.get("orphanDependents")
    if orphan is None and "orphanDependents" in request.parameters:
        orphan = request.flag("orphanDependents")
    causes = [*_validate_dry_run(dry_run), *_validate_propagation(propagation, orphan)]
    if causes:
        raise invalid(ObjectName("meta.k8s.io", "DeleteOptions"), causes)
    grace = _grace(given.get("gracePeriodSeconds"), request.parameter("gracePeriodSeconds"))
    told = {
        "gracePeriodSeconds": grace,
        "propagationPolicy": propagation,
        "orphanDependents": orphan,
        "preconditions": preconditions or None,
    }
    return DeleteOptions(
        options=RequestOptions(
            user=user,
            agent=request.header("user-agent"),
            dry_run=bool(dry_run),
            kind="DeleteOptions",
            further={key: value for key, value in told.items() if value is not None},
        ),
        uid=preconditions.get("uid"),
        resource_version=preconditions.get("resourceVersion"),
        propagation=propagation,
        orphan=orphan,
        grace=grace,
    )


def _validate_propagation(policy: str | None, orphan: bool | None) -> Sequence[Cause]:
    if policy is not None and orphan is not None:
        said = f'Invalid value: "{policy}": orphanDependents and deletionPropagation cannot be both set'
        return (Cause("FieldValueInvalid", said, "propagationPolicy"),)
    if policy not in (None, BACKGROUND, FOREGROUND, ORPHAN):
        said = f'Unsupported value: "{policy}": supported values: "Foreground", "Background", "Orphan", "nil"'
        return (Cause("FieldValueNotSupported", said, "propagationPolicy"),)
    return ()


def _grace(given: object, parameter: str) -> int | None:
    if isinstance(given, int):
        return given
    if not parameter:
        return None
    try:
        return int(parameter)
    except ValueError as error:
        raise bad_number(parameter) from error


def bad_number(text: str) -> StatusError:
    """Build the 400 error for a parameter that is not a number."""
    return bad_request(f'strconv.ParseInt: parsing "{text}": invalid syntax')
