"""Builds the `/openapi/v3` document of a CRD.

The template, including its paths, is the document that a real server published for `template_definition`, recorded by
`tests/realserver/facts.py`. The names in it are replaced by those of the CRD.
"""

import re
from collections.abc import Iterable, Mapping
from functools import cache
from typing import Any

import orjson

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.kinds import openapi

SCOPES = ("Namespaced", "Cluster")
GROUP, VERSION, KIND, PLURAL = "frame.copyhold.dev", "v1alpha77", "Placeholder", "placeholders"
METADATA = {"allOf": [{"$ref": "#/components/schemas/io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"}]}

_ROOT: Manifest = {"apiVersion": {"type": "string"}, "kind": {"type": "string"}, "metadata": METADATA}
_GVK = "x-kubernetes-group-version-kind"


def template_file(scope: str) -> str:
    """The name of the file with the template document for a scope."""
    return f"frame-{scope.lower()}{openapi.SUFFIX}"


def template_definition(scope: str) -> Manifest:
    """The CRD from which the template document was recorded."""
    version = {
        "name": VERSION,
        "served": True,
        "storage": True,
        "subresources": {"status": {}, "scale": {"specReplicasPath": ".spec.size", "statusReplicasPath": ".status.size"}},
        "schema": {"openAPIV3Schema": {"type": "object"}},
    }
    names = {"kind": KIND, "listKind": f"{KIND}List", "plural": PLURAL, "singular": KIND.lower()}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{PLURAL}.{GROUP}"},
        "spec": {"group": GROUP, "scope": scope, "names": names, "versions": [version]},
    }


def openapi_of(crd: Manifest, version: str) -> Manifest:
    """Build the document for one version of a CRD. Raises KeyError for an unknown version."""
    spec = crd["spec"]
    found = {each["name"]: each for each in spec["versions"]}[version]
    names = spec["names"]
    document: Manifest = orjson.loads(_replace_names(_template_text(spec["scope"]), spec["group"], version, names))
    subresources = found.get("subresources") or {}
    for name in ("status", "scale"):
        if subresources.get(name) is None:
            document["paths"] = {path: item for path, item in document["paths"].items() if not path.endswith(f"}}/{name}")}
    place = definition_name(spec["group"], version, names["kind"])
    schemas = document["components"]["schemas"]
    raw = (found.get("schema") or {}).get("openAPIV3Schema") or {"x-kubernetes-preserve-unknown-fields": True}
    schemas[place] = _resource(_publish(raw)) | {"type": "object", _GVK: schemas[place][_GVK]}
    return document


def definition_name(group: str, version: str, kind: str) -> str:
    """The name of a kind's OpenAPI definition, such as `dev.copyhold.v1alpha1.Tenant`."""
    return f"{'.'.join(reversed(group.split('.')))}.{version}.{kind}"


def merged(documents: Iterable[Manifest]) -> Manifest:
    """Merge the documents of one group version. Raises ValueError if there are none."""
    first, *others = list(documents) or [{}]
    if not first:
        raise ValueError("there is no document to merge")
    paths, schemas = dict(first["paths"]), dict(first["components"]["schemas"])
    for other in others:
        paths |= other["paths"]
        schemas |= other["components"]["schemas"]
    return first | {"paths": paths, "components": first["components"] | {"schemas": schemas}}


@cache
def _template_text(scope: str) -> str:
    return openapi.unpack(template_file(scope)).decode()


def _replace_names(text: str, group: str, version: str, names: Mapping[str, Any]) -> str:
    """Replace the template's names in paths, references, tags and operation ids."""
    camel = "".join(word[:1].upper() + word[1:] for word in re.split(r"[.-]", group))
    own = "".join(word[:1].upper() + word[1:] for word in GROUP.split("."))
    for before, after in (
        (definition_name(GROUP, VERSION, ""), definition_name(group, version, "")),
        (GROUP, group),
        (own + VERSION.capitalize(), camel + version.capitalize()),
        (own[:1].lower() + own[1:], camel[:1].lower() + camel[1:]),
        (VERSION, version),
        (f"{KIND}List", names.get("listKind") or f"{names['kind']}List"),
        (KIND, names["kind"]),
        (PLURAL, names["plural"]),
    ):
        text = text.replace(before, after)
    return text


def _resource(schema: Manifest) -> Manifest:
    return schema | {"properties": dict(sorted(((schema.get("properties") or {}) | _ROOT).items()))}


def _publish(raw: Any) -> Any:
    """Convert a schema to its published form: expand int-or-string, and add the standard fields to embedded resources."""
    if isinstance(raw, list):
        return [_publish(each) for each in raw]
    if not isinstance(raw, dict):
        return raw
    shown = {word: _publish_keyword(word, value) for word, value in raw.items()}
    if raw.get("x-kubernetes-int-or-string") and not raw.get("type"):
        spelled = [{"type": "integer"}, {"type": "string"}]
        if not raw.get("anyOf"):
            shown["anyOf"] = spelled
        elif raw["anyOf"] != spelled:
            shown["allOf"] = [{"anyOf": spelled}, *(shown.get("allOf") or [])]
    if raw.get("x-kubernetes-embedded-resource"):
        shown = _resource(shown) | {"required": [*(raw.get("required") or []), "kind", "apiVersion"]}
    return shown


def _publish_keyword(word: str, value: Any) -> Any:
    if word == "properties":
        return {name: _publish(each) for name, each in value.items()}
    return value if word in ("default", "enum", "example", "required") else _publish(value)
