"""Validates a permit template, as far as that is possible before a user requests a permit from it."""

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable, Iterator, Sequence
from dataclasses import fields

from pydantic import ValidationError

from copyhold.apis.copyhold import globalresourcepermittemplate, resourcepermittemplate
from copyhold.apis.copyhold.duration import extended_seconds
from copyhold.apis.copyhold.labels import LabelSelector
from copyhold.apis.copyhold.permittemplate import PermitTemplateSpec
from copyhold.apis.copyhold.query import Context
from copyhold.apis.intent import Group
from copyhold.apis.kind import Kind
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.permits.validation.params import check_schema
from copyhold.manager.render.names import Names
from copyhold.manager.render.requests import PermitGroup
from copyhold.policy.cel import CelError, regex
from copyhold.policy.permits.activation import fail_safe
from copyhold.policy.permits.approval.approvals import check_conditions
from copyhold.policy.permits.templates.durations import default_duration
from copyhold.policy.permits.templates.refused_kinds import target_error

KINDS: dict[str, Kind] = {kind.kind: kind for kind in (resourcepermittemplate.KIND, globalresourcepermittemplate.KIND)}
"""The kinds of templates, by name."""

EVERYWHERE = "*"
"""Stands for all namespaces in the status of a global template."""

GLOBAL = globalresourcepermittemplate.KIND.kind

TemplateOf = Callable[[str, str, str], Awaitable[Manifest | None]]
"""Reads the live template by kind, namespace (empty for a global one) and name. Returns None if it does not exist."""

RESERVED = "request"
"""The name of the template variable that describes the permit itself."""

UNNAMED = "spec.approvals.approvers is omitted: every user with the RBAC permission to review permits may approve"

MOST = 10
"""The maximum number of errors that one message lists. Further errors are only counted."""

Check = Callable[[Sequence[Group]], Awaitable[list[Invalid]]]
"""Returns the errors in the templates and conditions of groups. See `manager.render.pool.Renderer.check`."""


async def judge(template: Manifest, check: Check) -> None:
    """Raise Invalid unless the template is valid. The message lists every error with its field and a remedy."""
    kind = KINDS[template["kind"]]
    spec: PermitTemplateSpec = kind.parse(template).spec
    # Compiling the author's expressions can be slow, so it runs in a thread.
    found = [*await asyncio.to_thread(_spec_errors, spec), *await _render_errors(spec, check)]
    found += _kind_errors(spec, local=kind.namespaced)
    if found:
        more = [f"and {len(found) - MOST} more"] if len(found) > MOST else []
        said = "; ".join([str(problem) for problem in found[:MOST]] + more)
        raise Invalid(found[0].reason, f"{kind.title(template)}: {said}")


async def read_template(template_of: TemplateOf, named: Manifest, namespace: str) -> Manifest | None:
    """The template with this `kind` and `name`, for a permit in this namespace."""
    return await template_of(named["kind"], "" if named["kind"] == GLOBAL else namespace, named["name"])


async def present_spec(template_of: TemplateOf, permit: Manifest) -> Manifest | None:
    """The current spec of a permit's template, whether it is Ready or not. None if there is no such template."""
    template = await read_template(template_of, permit["spec"]["template"], permit["metadata"]["namespace"])
    return None if template is None else template["spec"]


def warnings(template: Manifest) -> list[str]:
    """The warnings for the author of a valid template."""
    approvals = (template.get("spec") or {}).get("approvals") or {}
    return [] if approvals.get("auto") or approvals.get("approvers") is not None else [UNNAMED]


def selects(template: Manifest) -> Callable[[Manifest], bool]:
    """A test of whether a global template selects a Namespace. An invalid selector, which the status reports, selects none."""
    written = template["spec"].get("namespaceSelectors")
    try:
        selectors = [LabelSelector.model_validate(one).lower() for one in written or ()]
    except ValidationError:
        selectors = []
    return lambda namespace: written is None or any(one.matches(namespace["metadata"].get("labels") or {}) for one in selectors)


def _spec_errors(spec: PermitTemplateSpec) -> list[Invalid]:
    checks = (_ambiguous_name_errors, _query_errors, _duration_errors, _schema_errors, _approval_errors, _fail_safe_errors)
    return [problem for check in checks for problem in check(spec)]


def _kind_errors(spec: PermitTemplateSpec, *, local: bool) -> Iterator[Invalid]:
    """Only `targets` is checked, because a `template` may leave out any of its manifests."""
    for position, group in enumerate(spec.resources):
        for index, target in enumerate(group.lower(position).targets):
            if error := target_error(target, local=local):
                yield _invalid(f"spec.resources[{position}].targets[{index}]: {error}")


def _fail_safe_errors(spec: PermitTemplateSpec) -> Iterator[Invalid]:
    if spec.fail_safe:
        groups = [group.lower(position) for position, group in enumerate(spec.resources)]
        yield from fail_safe.template_errors(groups, has_duration=bool(default_duration(spec.model_dump(by_alias=True))))


def _ambiguous_name_errors(spec: PermitTemplateSpec) -> Iterator[Invalid]:
    for name, count in Counter(group.name for group in spec.resources if group.name).items():
        if count > 1:
            yield _invalid(f"spec.resources: two groups are called {name}: give each its own name")
    shared = {one.index for one in spec.context.resources} if spec.context else set[str]()
    for place, (path, context) in enumerate(_contexts(spec)):
        for at, one in enumerate(context.resources if context else ()):
            field = f"{path}.resources[{at}].index"
            if one.index == RESERVED:
                yield _invalid(f"{field}: {RESERVED} is the permit itself in templates: choose another name")
            if place and one.index in shared:
                yield _invalid(f"{field}: {one.index} is an index of spec.context too: choose another name")


def _contexts(spec: PermitTemplateSpec) -> list[tuple[str, Context | None]]:
    of_groups = ((f"spec.resources[{place}].context", group.context) for place, group in enumerate(spec.resources))
    return [("spec.context", spec.context), *of_groups]


def _query_errors(spec: PermitTemplateSpec) -> Iterator[Invalid]:
    for path, context in _contexts(spec):
        for at, one in enumerate(context.resources if context else ()):
            if one.where:
                yield _invalid(f"{path}.resources[{at}].where: a permit template cannot use it: use name or selector")
            if one.status:
                yield _invalid(f"{path}.resources[{at}].status: a permit template cannot read a status: remove the field")


def _duration_errors(spec: PermitTemplateSpec) -> Iterator[Invalid]:
    if spec.default_duration is not None and extended_seconds(spec.default_duration) <= 0:
        yield _invalid("spec.defaultDuration: must be more than 0: for permits without an end, omit it and set maxDuration: 0s")


def _schema_errors(spec: PermitTemplateSpec) -> Iterator[Invalid]:
    if spec.param_schema is not None:
        try:
            check_schema(spec.param_schema)
        except Invalid as problem:
            yield problem


def _approval_errors(spec: PermitTemplateSpec) -> Iterator[Invalid]:
    try:
        check_conditions(spec.approvals.conditions or (), spec.approvals.auto_if)
    except Invalid as problem:
        yield _invalid(f"spec.approvals: {problem}")
    try:
        regex.pattern(spec.approvals.reason_pattern or "")
    except CelError as error:
        yield _invalid(f"spec.approvals.reasonPattern: {error}: use RE2 syntax, such as INC-[0-9]+")


async def _render_errors(spec: PermitTemplateSpec, check: Check) -> list[Invalid]:
    """Let the render workers validate the templates, queries and apply conditions."""
    properties = (spec.param_schema or {}).get("properties")
    params = tuple(properties) if isinstance(properties, dict) else ()
    is_open = not {"x-kubernetes-preserve-unknown-fields", "additionalProperties"}.isdisjoint(spec.param_schema or ())
    indexes = tuple(one.index for one in spec.context.resources) if spec.context else ()
    names = Names(indexes, params, has_only_params=not is_open)
    lowered = (group.lower(place) for place, group in enumerate(spec.resources))
    groups = [PermitGroup(**{one.name: getattr(group, one.name) for one in fields(Group)}, shared=names) for group in lowered]
    if spec.context is None:
        return await check(groups)
    # The shared queries are checked as an extra group. Its path in the messages is then replaced with `spec.context`.
    shared = PermitGroup("context", context=tuple(one.query(one.index) for one in spec.context.resources), shared=names)
    place = f"spec.resources[{len(groups)}].context"
    found = await check([*groups, shared])
    return [Invalid(problem.reason, problem.message.replace(place, "spec.context")) for problem in found]


def _invalid(message: str) -> Invalid:
    return Invalid(Reason.INVALID, message)
