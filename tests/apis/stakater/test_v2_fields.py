"""The CRDs of version 2 have every field of Template Operator's API reference. The API server would prune a missing one."""

from typing import Any

import pytest

from copyhold.apis.crd import crd
from copyhold.apis.kind import Kind
from copyhold.apis.stakater import v2template, v2templateinstance


def fields(names: str = "", **nested: dict[str, Any]) -> dict[str, Any]:
    """A tree of field names."""
    return {name: {} for name in names.split()} | nested


SELECTOR = fields("matchLabels", matchExpressions=fields("key operator values"))
CONDITIONS = fields("type status reason message lastTransitionTime observedGeneration")
KEY = fields("name key namespace")
VALUE_FROM = fields(
    secretKeyRef=KEY,
    configMapKeyRef=KEY,
    objectFieldRef=fields("apiVersion kind name namespace jsonPath", namespaceSelector=SELECTOR),
)
TEMPLATE = fields(
    spec=fields(
        "gotemplate",
        helm=fields(
            "releaseName version valuesTemplate",
            chart=fields(repository=fields("url name version", auth=fields(secretRef=fields("name")))),
        ),
        parameters=fields("name value type required exposeInStatus disableOverride"),
        targetNamespaces=fields(explicit=fields(allow=fields("literal"), deny=fields("literal")), selector=SELECTOR),
        sync=fields("mode ignoreFields"),
        outputs=fields("name forEach keyTemplate", fromAll=fields("apiVersion kind namespace"), fields=fields("name jsonPath"))
        | {"from": fields("apiVersion kind name namespace")},
    ),
    status=fields("observedGeneration phase", conditions=CONDITIONS),
)
INSTANCE = fields(
    spec=fields(
        templateRef=fields("name namespace"),
        serviceAccountRef=fields("name"),
        parameters=fields("name value defaultValue", valueFrom=VALUE_FROM),
    ),
    status=fields(
        "observedGeneration phase trackedGVKs matchedNamespaces outputs outputsObservedAt firstAppliedAt",
        resolvedParameters=fields("name value usedDefault fallbackReason", valueFrom=VALUE_FROM),
        renderedResources=fields("apiVersion kind name namespace observedGeneration status"),
        resolvedTemplateRef=fields("name namespace generation"),
        conditions=CONDITIONS,
    ),
)


def missing(wanted: dict[str, Any], schema: dict[str, Any], path: str = "") -> list[str]:
    """The paths of the wanted fields that a schema lacks."""
    known = schema.get("items", schema).get("properties", {})
    return [
        each
        for name, inner in wanted.items()
        for each in (missing(inner, known[name], f"{path}.{name}") if name in known else [f"{path}.{name}"])
    ]


@pytest.mark.parametrize(
    ("kind", "wanted"), [(v2template.KIND, TEMPLATE), (v2templateinstance.KIND, INSTANCE)], ids=["template", "instance"]
)
def test_crd_has_every_published_field(kind: Kind, wanted: dict[str, Any]) -> None:
    assert missing(wanted, crd(kind)["spec"]["versions"][0]["schema"]["openAPIV3Schema"]) == []
