"""Without a cluster, rendered objects are validated against the built-in schemas and the CRDs in the files."""

from pathlib import Path

import pytest
import yaml

from copyhold.apis.meta import Ref
from copyhold.apis.problems import Invalid
from copyhold.manager.client.planner.inputs import check_served
from copyhold.manager.dryrun.builtin_kinds import well_known
from copyhold.manager.dryrun.folder import Folder, Found, openapi
from copyhold.manager.dryrun.preview import no_preview
from copyhold.manager.dryrun.validation import Validating
from copyhold.manager.render.coercion import Schemas

CRD = yaml.safe_load("""
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Widget, plural: widgets}
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            required: [size]
            x-kubernetes-validations: [{rule: self.size < 10, message: is too large}]
            properties: {size: {type: integer}, color: {type: string, enum: [red]}}
""")
VERSIONS = {"Deployment": "apps/v1", "Widget": "example.com/v1", "TenantResource": "copyhold.dev/v1alpha1"}


def errors(kind: str, fields: str, **options: bool) -> str:
    """The errors of an object, in one line."""
    manifest = {"apiVersion": VERSIONS.get(kind, "v1"), "kind": kind, "metadata": {"name": "a", "namespace": "shop"}}
    validating = Validating(Folder([Found(CRD, "")]), no_preview)
    return "; ".join(validating.errors(manifest | yaml.safe_load(fields), **options))


@pytest.mark.parametrize(
    ("kind", "fields", "says", "also_in_a_patch"),
    [
        ("ConfigMap", "dataa: {a: b}", "dataa: unknown field: did you mean `data`?", True),
        ("ConfigMap", "data: {a: 1}", "data.a: must be a string", True),
        ("ConfigMap", "metadata: {name: A_b, namespace: shop}", 'metadata.name: Invalid value: "A_b"', False),
        ("Secret", "data: {a: '!'}", "a value is not valid base64", True),
        ("ResourceQuota", "spec: {hard: {cpu: much}}", "spec.hard.cpu: is not a valid quantity", True),
        ("Pod", "spec: {containers: [{name: a, imagee: b}]}", "containers[0].imagee: unknown field: did you mean `image`?", True),
        ("Deployment", "spec: {replicas: '2'}", "spec.replicas: must be a number", True),
        ("Deployment", "spec: {replicas: 2}", "spec.selector: Required value", False),
        ("Widget", "spec: {size: 1, colour: red}", "spec.colour: unknown field: did you mean `color`?", True),
        ("Widget", "spec: {size: big}", "spec.size: Invalid value", True),
        ("Widget", "spec: {color: red}", "spec.size: Required value", False),
        ("Widget", "spec: {size: 11}", "is too large", False),
        ("TenantResource", "spec: {resorces: []}", "spec.resorces: unknown field", True),
    ],
)
def test_an_invalid_object_is_reported_by_field(kind: str, fields: str, says: str, also_in_a_patch: bool) -> None:
    assert says in errors(kind, fields)
    assert bool(errors(kind, fields, complete=False)) is also_in_a_patch


def test_an_error_about_a_value_from_a_secret_omits_the_value() -> None:
    """The API server's own message would quote the value."""
    assert errors("Widget", "spec: {size: 1, color: hunter2}", secret=True) == "spec.color: Unsupported value"


@pytest.mark.parametrize(
    ("right", "wrong", "says"),
    [
        ("type: integer", "type: [integer]", r"size\.type: must be a string"),
        ("scope:", "scop:", r"spec\.scope: Required value"),
        ("versions:", "versions:\n  -", r"spec\.versions\[0\]\.name: Required value"),
        ("type: integer", "x-kubernetes-validations: [null]", r"size\.x-kubernetes-validations\[0\]\.rule: Required value"),
    ],
)
def test_a_broken_crd_is_named(right: str, wrong: str, says: str) -> None:
    broken = yaml.safe_load(yaml.safe_dump(CRD).replace(right, wrong))
    with pytest.raises(Invalid, match=rf"crd.yaml line 1 .*widgets\.example\.com: .*{says}"):
        check_served([Found(broken, "crd.yaml line 1")])


def test_an_empty_key_in_a_crd_counts_as_absent() -> None:
    """The API server drops it too."""
    definition = yaml.safe_load(yaml.safe_dump(CRD).replace("type: integer", "properties:"))
    widget = {"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "a", "namespace": "shop"}}
    assert Validating(Folder([Found(definition, "")]), no_preview).errors(widget) == []


def test_objects_that_the_real_server_accepts_are_valid() -> None:
    """The contract tests create each of these objects on the real API server."""
    text = (Path(__file__).parents[2] / "contract" / "kinds.yaml").read_text().replace("NAMESPACE", "shop")
    validating = Validating(Folder(), no_preview)
    namespaced = {each.kind for each in well_known() if each.namespaced}
    found = {}
    for number, manifest in enumerate(filter(None, yaml.load_all(text, yaml.CSafeLoader))):
        place = {"namespace": "shop"} if manifest["kind"] in namespaced else {}
        metadata = {"name": "a"} | (manifest.get("metadata") or {}) | place
        found[number, manifest["kind"]] = validating.errors(manifest | {"metadata": metadata})
    assert len(found) > 20
    assert {key: value for key, value in found.items() if value} == {}


@pytest.mark.soak
async def test_every_well_known_kind_has_a_schema() -> None:
    schemas = Schemas(openapi(Folder()))
    for each in well_known():
        ref = Ref(each.group, each.version, each.kind, "", "a")
        manifest = await schemas.coerce(ref, {"metadata": {"labels": {"a": 1}}}, [("metadata", "labels", "a")])
        assert manifest == {"metadata": {"labels": {"a": "1"}}}, each.kind
