"""Finds the namespaces that a parent or a permit template can reach, and the values that its parameters can have."""

from dataclasses import replace

from copyhold.apis.copyhold.globalresourcepermittemplate import GlobalResourcePermitTemplateSpec
from copyhold.apis.copyhold.labels import to_selector
from copyhold.apis.copyhold.resourcepermittemplate import ResourcePermitTemplateSpec
from copyhold.apis.intent import Group, Identity, Intent
from copyhold.apis.meta import Manifest
from copyhold.apis.record import Record
from copyhold.policy.rbac.needs import EVERYWHERE, Outline
from copyhold.policy.rbac.placeholders import placeholder
from copyhold.policy.tenancy import BY_NAMESPACE, SYSTEM_PREFIX, Tenancy, fixed_names
from copyhold.policy.wording.lists import some


def of_parent(intent: Intent, world: Tenancy, records: tuple[Record, ...]) -> tuple[Outline, list[str]]:
    """The outline of a TenantResource or a GlobalTenantResource, and the warnings about its namespaces."""
    home, per_namespace = intent.scope.home, intent.scope.kind in BY_NAMESPACE
    if not home:
        return Outline(intent.groups, per_namespace=per_namespace, records=records), []
    if tenant := world.owner.get(home):
        known, remedy = set(world.members(tenant)), "run the command again when its Tenant gets another namespace"
    else:
        known = {home, *(record.ref.namespace for record in records)}
        remedy = "its Tenant is unknown, so add the Tenant and its Namespaces with -f, or use --context"
    names = tuple(sorted(name for name in known if name and not name.startswith(SYSTEM_PREFIX)))
    outline = Outline(intent.groups, names, per_namespace, home, confined=True, records=records)
    return outline, [f"the output covers only the namespaces {some(names, 10)}: {remedy}"]


def of_permit_template(
    spec: ResourcePermitTemplateSpec | GlobalResourcePermitTemplateSpec, home: str
) -> tuple[Outline, Identity | None]:
    """The outline of a permit template, and the ServiceAccount that it names. The groups have no placeholders yet."""
    groups = [group.lower(position) for position, group in enumerate(spec.resources)]
    if spec.context is not None:
        groups.append(Group("", context=tuple(one.query(one.index) for one in spec.context.resources)))
    outline = Outline(tuple(groups), choices=_choices(spec.param_schema or {}), fail_safe=bool(spec.fail_safe))
    if isinstance(spec, ResourcePermitTemplateSpec):
        local = spec.impersonation and Identity(home, spec.impersonation.name)
        return replace(outline, namespaces=(home,), home=home, confined=True), local or None
    selected = [fixed_names(Group("", namespace_selector=to_selector(one))) for one in spec.namespace_selectors or [None]]
    names = EVERYWHERE if None in selected else tuple(sorted({name for names in selected for name in names or ()}))
    account = spec.impersonation and Identity(spec.impersonation.namespace, spec.impersonation.name)
    return replace(outline, namespaces=names), account or None


def _choices(schema: Manifest) -> dict[str, tuple[str, ...]]:
    """The values of the parameters that have an `enum` of strings."""
    properties = schema.get("properties")
    listed = properties.items() if isinstance(properties, dict) else ()
    enums = {name: each.get("enum") for name, each in listed if isinstance(each, dict)}
    return {
        placeholder(f"params.{name}"): tuple(values)
        for name, values in enums.items()
        if isinstance(values, list) and values and all(isinstance(value, str) for value in values)
    }
