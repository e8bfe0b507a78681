"""Converts a permit template of Capsule, so that it never grants more. docs/guides/capsule.md has the table of fields."""

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import Any

from pydantic import ValidationError

from copyhold.apis.copyhold.duration import extended_seconds
from copyhold.apis.intent import Identity
from copyhold.apis.invalid import explain
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked
from copyhold.apis.values import value_class
from copyhold.policy.account import Accounts, resolve_account
from copyhold.policy.capsule.metadata import IDENTITY, converted_metadata, non_empty, without_unset
from copyhold.policy.capsule.own_kinds import object_warnings, template_warnings
from copyhold.policy.capsule.permit_kinds import TEMPLATES
from copyhold.policy.capsule.permit_model import Block, PermitTemplate, Reference, Spec
from copyhold.policy.ssa.fields import step

DESCRIPTION = "info.projectcapsule.dev/description"
LONGEST_DESCRIPTION = 1024
PRESERVE = "x-kubernetes-preserve-unknown-fields"

_PLACEHOLDER = re.compile(r"\{\{\s*\.?(.*?)\s*\}\}", re.DOTALL)
_CEL_STRING = re.compile(r""""(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'""")
_OTHER_REQUEST_FIELD = re.compile(
    r"(?<![\w.])request\b"
    r"(?!\.(?:spec\.(?:reason|params|duration|startTime|requester|template)|metadata\.(?:name|namespace|labels|annotations))\b)"
)


class Form(Enum):
    """The type of field that contains a Go template. Each type has different data at its root."""

    TARGET = auto()
    TEMPLATE = auto()
    QUERY = auto()


@dataclass(slots=True)
class Converted:
    """The converted template, which is usable only without `errors`. Each message starts with a field."""

    manifest: Manifest = field(default_factory=dict)
    warnings: list[str] = field(default_factory=list)
    errors: list[str] = field(default_factory=list)


@value_class
class GoText:
    """A Go template at the field `place` of a spec. If it is `secret`, no message may quote its strings."""

    text: str
    place: str
    form: Form
    spec: Spec
    secret: bool = False


Translate = Callable[[GoText], tuple[str, list[str], list[str]]]
"""Returns the same template in Jinja2, the warnings and the errors."""


def convert_template(template: Manifest, account: Identity | None, translate: Translate) -> Converted:
    """Convert a template of one of the `TEMPLATES` kinds. `account` is the ServiceAccount for one that names none."""
    given, result = without_unset(template, ("targets", "paramSchema")), Converted()
    try:
        spec = PermitTemplate.model_validate({name: value for name, value in given.items() if name not in IDENTITY}).spec
    except ValidationError as error:
        result.errors.append(explain("", error, PermitTemplate).removeprefix(": "))
    else:
        result.manifest = _Converter(result, given, spec, translate).manifest(account)
    return result


class _Converter:
    """Builds the manifest, and adds its messages to the result."""

    def __init__(self, result: Converted, given: Manifest, spec: Spec, translate: Translate) -> None:
        self._result, self._spec, self._translate = result, spec, translate
        self._kind, self._metadata = TEMPLATES[given["kind"]], given["metadata"]

    def _warn(self, place: str, message: str) -> None:
        self._result.warnings.append(f"{place}: {message}")

    def _fail(self, place: str, message: str) -> None:
        self._result.errors.append(f"{place}: {message}")

    def manifest(self, account: Identity | None) -> Manifest:
        spec, annotations = self._spec, dict(self._metadata.get("annotations", {}))
        description = str(annotations.pop(DESCRIPTION, ""))
        metadata, warnings = converted_metadata(self._metadata | {"annotations": annotations}, namespaced=self._kind.namespaced)
        self._result.warnings += warnings
        if len(description) > LONGEST_DESCRIPTION:
            self._warn(f"metadata.annotations{step(DESCRIPTION)}", f"cut to {LONGEST_DESCRIPTION} characters in spec.description")
        if self._kind.namespaced:
            remedy = "use a GlobalResourcePermitTemplate for other namespaces and for cluster-scoped kinds"
            self._warn("kind", f"Copyhold limits its context and its targets to its own namespace: {remedy}")
        context = [self._reference(one, f"spec.context.resources[{at}]") for at, one in enumerate(spec.context.resources)]
        converted = non_empty(
            description=description[:LONGEST_DESCRIPTION],
            impersonation=self._account(account),
            namespaceSelectors=self._selectors(),
            paramSchema=self._schema(spec.param_schema, "spec.paramSchema"),
            context=non_empty(resources=context),
            **self._durations(),
            approvals=self._approvals(),
            resources=[self._group(block, f"spec.resources[{at}]") for at, block in enumerate(spec.resources)],
        )
        return {"apiVersion": self._kind.api_version, "kind": self._kind.kind, "metadata": metadata, "spec": converted}

    def _account(self, given: Identity | None) -> Manifest | None:
        """The defaults of the two projects are different ServiceAccounts, so the output always names one."""
        named, home = self._spec.impersonation, self._metadata.get("namespace", "") if self._kind.namespaced else ""
        if not named and given is not None and (given.namespace == home or not self._kind.namespaced):
            named = non_empty(name=given.name, namespace=not home and given.namespace)
        if not named:
            remedy = f"set it to the ServiceAccount that Capsule uses, or pass --service-account {home or 'NAMESPACE'}/NAME"
            self._fail("spec.impersonation", f"is not set, and Copyhold has another default than Capsule: {remedy}")
            return None
        try:
            identity = Identity(str(named.get("namespace", home)), str(named.get("name")))
            resolve_account(identity, home, Accounts(), "spec.impersonation")
        except Blocked as problem:  # the controller may allow this ServiceAccount
            self._warn("spec.impersonation", str(problem))
        return named

    def _selectors(self) -> list[Manifest]:
        selectors = self._spec.namespace_selectors
        if selectors is not None and not (selectors and all(any(one.values()) for one in selectors)):
            remedy = "give each selector a label, or remove the field to offer the template in all namespaces"
            self._fail("spec.namespaceSelectors", f"is empty or has an empty selector: {remedy}")
        return list(selectors or ())

    def _schema(self, schema: Any, place: str, *, combined: bool = False) -> Any:
        """The schema without its defaults. Copyhold's own validation names the keywords that it refuses."""
        if not isinstance(schema, Mapping):
            return schema
        kept = dict(schema)
        if kept.pop("default", None) is not None:
            effect = "dropped, because Capsule never fills it in, but Copyhold would"
            self._warn(f"{place}.default", f"{effect}: add it to the output if a request may omit the parameter")
        if combined and kept.get("additionalProperties") is False:
            remedy = "write a rule in x-kubernetes-validations, outside allOf, anyOf, oneOf and not"
            self._fail(f"{place}.additionalProperties", f"Copyhold would not enforce it here: {remedy}")
        if kept.get("type") == "object" and "additionalProperties" not in kept and not kept.get(PRESERVE):
            self._warn(place, "Capsule accepts parameters that it does not describe, but Copyhold refuses them")
        for word, value in kept.items():
            if word == "properties" and isinstance(value, Mapping):
                kept[word] = {
                    name: self._schema(one, f"{place}.{word}[{name}]", combined=combined) for name, one in value.items()
                }
            elif word in ("allOf", "anyOf", "oneOf") and isinstance(value, list):
                kept[word] = [self._schema(one, f"{place}.{word}[{at}]", combined=True) for at, one in enumerate(value)]
            elif word in ("items", "additionalProperties", "not"):
                kept[word] = self._schema(value, f"{place}.{word}", combined=combined or word == "not")
        return kept

    def _reference(self, reference: Reference, place: str) -> Manifest:
        version = reference.api_version or "v1"
        if "*" in version + reference.kind or ("/" not in version and version != "v1"):
            self._fail(place, "Copyhold reads one kind in one version: write both exactly, such as apps/v1 and Deployment")
        if (version, reference.kind) == ("v1", "Secret"):
            remedy = "in the output, move it to the context of the group that needs it"
            self._warn(place, f"a group that can read a Secret may render only Secrets, and all groups can read this: {remedy}")
        if reference.name and reference.selector is not None:
            self._warn(f"{place}.selector", "dropped, because `name` selects the object")
        names = non_empty(name=reference.name, namespace=reference.namespace, selector=not reference.name and reference.selector)
        identity = {"index": reference.index, "apiVersion": version, "kind": reference.kind}
        return {**identity, **self._convert_templates(names, place, Form.QUERY), "optional": reference.optional}

    def _durations(self) -> Manifest:
        """In Capsule, zero means the same as no value."""
        spec = self._spec
        written = {"defaultDuration": spec.default_duration, "maxDuration": spec.max_duration, "keepFor": spec.keep_for}
        durations = {name: text for name, text in written.items() if extended_seconds(text)}
        if "maxDuration" in durations and "defaultDuration" not in durations:
            self._warn("spec.defaultDuration", "is not set, so a permit without a duration ends after maxDuration, not never")
        if "maxDuration" not in durations:
            self._warn("spec.maxDuration", "is not set, so it becomes 0s, which allows permits without an end: set a limit")
        return {"maxDuration": "0s"} | durations

    def _approvals(self) -> Manifest:
        approvals, place = self._spec.approvals, "spec.approvals"
        for at, condition in enumerate(approvals.conditions):
            if _OTHER_REQUEST_FIELD.search(_CEL_STRING.sub("''", condition)):
                fields = "request.spec.reason, params, duration, startTime, requester or template"
                remedy = f"read only {fields}, or request.metadata.name, namespace, labels or annotations"
                self._fail(f"{place}.conditions[{at}]", f"reads a part of `request` that is different in Copyhold: {remedy}")
        if approvals.auto:
            remedy = "set spec.approvals.maxStartDelay to allow a later start"
            self._warn(f"{place}.auto", f"Copyhold approves only permits that start within 24 hours: {remedy}")
        else:
            remedy = "set spec.approvals.selfApproval: Allow to permit it"
            self._warn(place, f"unlike in Capsule, requesters and grantees cannot approve their own permits: {remedy}")
            if not approvals.approvers:
                effect = "so every user with one of Copyhold's reviewer roles can approve, and no ServiceAccount"
                self._warn(f"{place}.approvers", f"is empty, {effect}: name the approvers, or check who has these roles")
        for at, approver in enumerate(approvals.approvers):
            if approver.get("kind") != "ServiceAccount" and str(approver.get("name")).startswith("system:serviceaccount"):
                self._warn(f"{place}.approvers[{at}]", "matches no ServiceAccount here: name each with kind: ServiceAccount")
        return non_empty(auto=approvals.auto, approvers=list(approvals.approvers), conditions=list(approvals.conditions))

    def _group(self, block: Block, place: str) -> Manifest:
        for at, target in enumerate(block.targets):
            for message in object_warnings(target):
                self._warn(f"{place}.targets[{at}]", message)
        for message in template_warnings(block.template):
            self._warn(f"{place}.template", message)
        if block.policy.condition:
            effect = "Capsule evaluates it once, but Copyhold also applies a skipped target later, while the permit is Active"
            self._fail(f"{place}.policy.condition", f"{effect}: remove it, and add it to the output if that is acceptable")
        secret = "Secret" in str(block)
        return non_empty(
            policy=block.policy.model_dump(exclude_unset=True, exclude={"condition"}),
            targets=self._convert_templates(list(block.targets), f"{place}.targets", Form.TARGET, secret=secret),
            template=self._convert_templates(block.template, f"{place}.template", Form.TEMPLATE, secret=secret),
        )

    def _convert_templates(self, value: Any, place: str, form: Form, *, secret: bool = False) -> Any:
        def convert(inner: Any, path: str) -> Any:
            return self._convert_templates(inner, place + path, form, secret=secret)

        if isinstance(value, list):
            return [convert(inner, f"[{at}]") for at, inner in enumerate(value)]
        if isinstance(value, dict):
            converted = {convert(key, step(key)): convert(inner, step(key)) for key, inner in value.items()}
            if len(converted) < len(value):
                self._fail(place, "two keys are the same template: remove one")
            return converted
        if not isinstance(value, str) or "{" not in value:
            return value
        if form is Form.QUERY:  # Capsule replaces the name of a parameter there, with or without a dot, and nothing else
            if not all(re.fullmatch(r"\w+(\.\w+)*", found[1]) for found in _PLACEHOLDER.finditer(value)):
                self._fail(place, "Capsule replaces only parameters here: write each as {{ .name }}")
                return value
            value = _PLACEHOLDER.sub(r"{{ .\1 }}", value)
        text, warnings, errors = self._translate(GoText(value, place, form, self._spec, secret))
        self._result.warnings += warnings
        self._result.errors += errors
        return text
