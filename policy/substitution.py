"""Resolves `${X}` references for one namespace. Worker processes import this module, so keep its imports light.

`NAMESPACE`, `TENANT`, `namespace.metadata.labels.<key>` and `namespace.metadata.annotations.<key>` are predefined and
case-insensitive. Other names take the instance's value or the Template's default. An unknown reference is left unchanged.
"""

import re
from collections.abc import Mapping
from dataclasses import field

from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class

TENANT_LABEL = "stakater.com/tenant"
"""The label of a namespace that names its tenant."""

EXPRESSION = re.compile(r"\$\{\{([^{}]*)\}\}")
"""`${{NAME}}`. It is an expression only if it is the whole string."""

_METADATA = "namespace.metadata."


def is_null(value: str) -> bool:
    """Whether an expression with this value is null, which removes its field."""
    return value.strip() in ("", "~", "null", "Null", "NULL")


@value_class
class Values:
    """The values for references: the parameters, and the metadata of the target namespace. `tenant` is empty if it has none."""

    given: Mapping[str, str]
    namespace: str
    tenant: str = ""
    labels: Mapping[str, str] = field(default_factory=dict)
    annotations: Mapping[str, str] = field(default_factory=dict)

    def of(self, name: str) -> str | None:
        """The value of `${name}`, or None if it is not declared.

        Raises Blocked(ErrorReplaceParameters) if the namespace lacks the label, the annotation or the tenant. An empty string
        would hide the mistake, because it is valid in many places.
        """
        lowered = name.lower()
        if lowered == "namespace":
            return self.namespace
        if lowered == "tenant":
            return self.tenant or self._missing(name, f"belongs to no tenant: add the label {TENANT_LABEL}")
        kind, _, key = name[len(_METADATA) :].partition(".")
        if lowered.startswith(_METADATA) and key and kind.lower() in ("labels", "annotations"):
            return self._metadata(name, kind.lower(), key)
        return self.given.get(name)

    @property
    def roots(self) -> dict[str, object]:
        """The root fields of a Go template: the predefined ones of the published API, and the parameters.

        Without a tenant, TENANT is not set, so that a template that reads it fails.
        """
        metadata = {"name": self.namespace, "labels": dict(self.labels), "annotations": dict(self.annotations)}
        found: dict[str, object] = {name: value for name, value in self.given.items() if name != "TENANT"}
        found |= {"NAMESPACE": self.namespace, "namespace": {"metadata": metadata}}
        return found | ({"TENANT": self.tenant} if self.tenant else {})

    def _metadata(self, name: str, kind: str, key: str) -> str:
        """The value of a label or an annotation. If the exact key is missing, a unique case-insensitive match is used."""
        marks = self.labels if kind == "labels" else self.annotations
        if key in marks:
            return marks[key]
        alike = [value for other, value in marks.items() if other.lower() == key.lower()]
        word = kind.removesuffix("s")
        return alike[0] if len(alike) == 1 else self._missing(name, f"has no {word} {key}: set it")

    def _missing(self, name: str, remedy: str) -> str:
        text = f"${{{name}}} has no value, because namespace {self.namespace} {remedy}, or remove the reference from the Template"
        raise Blocked(Reason.PARAMETERS_UNRESOLVED, text)
