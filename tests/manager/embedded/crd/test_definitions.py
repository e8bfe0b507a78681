"""Validation, names, defaults and OpenAPI documents of CRDs, compared with a real server."""

from copy import deepcopy
from typing import Any

import pytest
import yaml

from copyhold.manager.apimachinery.crd import definitions, published
from copyhold.manager.apimachinery.crd.fieldpath import WrongPath, field_path
from copyhold.manager.apimachinery.kinds import openapi
from tests.manager.embedded import definitions as hostile
from tests.manager.embedded import gadgets
from tests.realserver.facts import without_descriptions
from tests.support.api import Api, eventually
from tests.support.crds import established
from tests.support.names import fresh

Manifest = dict[str, Any]
OURS = ("globaltenantresources", "targetrecords", "tenantresources", "tenants")


def judged(definition: Manifest, old: Manifest | None = None) -> list[tuple[str, str, str]]:
    """The sorted causes for which the CRD is refused."""
    causes = definitions.validate_crd(definitions.default_crd(definition), old and definitions.default_crd(old))
    return sorted((cause.reason, cause.field, cause.message) for cause in causes)


def of_metadata(field: str, message: str) -> bool:
    """Whether the cause comes from the generic validation of metadata."""
    return field == "metadata.name" and "RFC 1123" in message


@pytest.mark.parametrize("case", hostile.HOSTILE)
def test_crd_validation_matches_the_real_server(api: Api, case: str) -> None:
    reply = api.create(hostile.HOSTILE[case], dryRun="All").expect(422)
    causes = sorted((cause["reason"], cause["field"], cause["message"]) for cause in reply.causes)
    assert judged(hostile.HOSTILE[case]) == [cause for cause in causes if not of_metadata(*cause[1:])]


@pytest.mark.parametrize("case", hostile.MISTAKEN_RULES)
def test_invalid_rule_is_reported_at_the_same_field_as_by_the_real_server(api: Api, case: str) -> None:
    """The messages of the two CEL compilers differ."""
    reply = api.create(hostile.MISTAKEN_RULES[case], dryRun="All").expect(422)
    causes = sorted((cause["reason"], cause["field"]) for cause in reply.causes)
    assert [cause[:2] for cause in judged(hostile.MISTAKEN_RULES[case])] == causes


@pytest.mark.parametrize("case", hostile.FAULTLESS)
def test_unusual_valid_crd_is_accepted_as_by_the_real_server(api: Api, case: str) -> None:
    api.create(hostile.FAULTLESS[case], dryRun="All").expect(201)
    assert judged(hostile.FAULTLESS[case]) == []


def changed(definition: Manifest, **spec: Any) -> Manifest:
    """A CRD with another spec."""
    return definition | {"spec": definition["spec"] | spec}


ESTABLISHED: Manifest = {"status": {"conditions": [{"type": "Established", "status": "True"}], "storedVersions": ["v1"]}}

CHANGES: dict[str, Manifest] = {
    "the scope": changed(hostile.definition(), scope="Cluster"),
    "the kind": changed(hostile.definition(), names={"kind": "Other", "plural": "things"}),
    "the plural": changed(hostile.definition(), names={"kind": "Thing", "plural": "others"}),
    "the group": changed(hostile.definition(), group="other.example.com"),
    "a version that is stored": changed(hostile.definition(), versions=[hostile.version("v2")]),
    "nothing": hostile.definition(),
    "a further version": changed(hostile.definition(), versions=[hostile.version("v2"), hostile.version(storage=False)]),
}


@pytest.mark.parametrize("case", CHANGES)
def test_crd_update_validation_matches_the_real_server(api: Api, case: str) -> None:
    group = f"{fresh('changed')}.example.com"
    before = hostile.definition(group)
    after = deepcopy(CHANGES[case])
    after["metadata"]["name"] = before["metadata"]["name"]
    if case != "the group":
        after["spec"]["group"] = group
    api.create(before).expect(201)
    try:
        live = eventually(lambda: taken(api, before))
        assert live
        after["metadata"]["resourceVersion"] = live["metadata"]["resourceVersion"]
        reply = api.replace(after, dryRun="All")
        causes = sorted((cause["reason"], cause["field"], cause["message"]) for cause in reply.causes)
        assert judged(after | {"status": live["status"]}, before | ESTABLISHED) == causes
        assert (reply.status == 200) == (not causes)
    finally:
        api.delete(before).expect(200)


def taken(api: Api, definition: Manifest) -> Manifest | None:
    """The CRD, once the server has accepted it."""
    live: Manifest = api.get(definition).expect(200).body
    return live if established(live) else None


def test_copyhold_crds_are_valid_and_served() -> None:
    for plural in OURS:
        with open(f"deploy/crds/copyhold.dev_{plural}.yaml") as file:
            definition = yaml.load(file, yaml.CSafeLoader)
        assert judged(definition) == []
        [served] = definitions.served_of(definition)
        assert (served.resource, served.custom, served.storage) == (f"{plural}.copyhold.dev", True, "v1alpha1")
        assert served.schema.properties["metadata"].properties["labels"].additional is not None


def test_crd_without_columns_shows_the_age() -> None:
    [served] = definitions.served_of(definitions.default_crd(hostile.definition()))
    assert [column.name for column in served.columns] == ["Name", "Age"]


def test_crd_gets_the_defaults_of_the_real_server(api: Api) -> None:
    sparse = hostile.definition(f"{fresh('sparse')}.example.com", names={"kind": "Thing", "plural": "things"})
    stored = api.create(sparse, dryRun="All").expect(201).body
    assert definitions.default_crd(sparse)["spec"] == stored["spec"]
    assert definitions.stored_versions(sparse) == stored["status"]["storedVersions"]


def test_name_belongs_to_the_first_crd_that_claimed_it() -> None:
    first = hostile.definition(names={"kind": "Thing", "listKind": "ThingList", "plural": "things", "singular": "thing"})
    first["status"] = {"acceptedNames": first["spec"]["names"] | {"shortNames": ["t"]}}
    second = hostile.definition(
        names={"kind": "Thing", "listKind": "List", "plural": "others", "singular": "other", "shortNames": ["t", "o"]}
    )
    naming = definitions.naming(second, [first])
    assert (naming.all, naming.reason, naming.message) == (False, "KindConflict", '"Thing" is already in use')
    assert naming.accepted == {"listKind": "List", "plural": "others", "singular": "other"}
    assert definitions.naming(first, []).all


def test_openapi_document_of_a_crd_matches_the_real_server(api: Api) -> None:
    group = f"{fresh('published')}.example.com"
    definition = gadgets.definition(group)
    api.create(definition).expect(201)
    try:
        document = eventually(lambda: document_of(api, group))
        assert without_descriptions(document) == published.openapi_of(definition, "v1")
    finally:
        api.delete(definition).expect(200)


def document_of(api: Api, group: str) -> Manifest | None:
    """The document of the group, once the server has it."""
    reply = api.request("GET", f"/openapi/v3/apis/{group}/v1")
    found = reply.status == 200 and isinstance(reply.body, dict) and reply.body.get("paths")
    return reply.body if found else None


def test_crds_of_one_group_version_share_a_document() -> None:
    one, other = (published.openapi_of(gadgets.definition("g.example.com", kind=kind), "v1") for kind in ("One", "Other"))
    both = published.merged([one, other])
    assert both["paths"].keys() == one["paths"].keys() | other["paths"].keys()
    assert {"com.example.g.v1.One", "com.example.g.v1.Other"} <= both["components"]["schemas"].keys()
    assert "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta" in both["components"]["schemas"]


def test_document_omits_undeclared_subresources() -> None:
    definition = hostile.definition("plain.example.com", scope="Cluster")
    paths = published.openapi_of(definition, "v1")["paths"]
    assert sorted(paths) == [f"{openapi.root('plain.example.com', 'v1')}/things{end}" for end in ("", "/{name}")]


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        pytest.param(".a.b", "a.b", id="fields"),
        pytest.param(".a['x.y']", "a.x.y", id="a quoted field"),
        pytest.param(".m['k\\'']", "m[k']", id="a key of a map"),
    ],
)
def test_field_path_has_the_notation_of_causes(text: str, shown: str) -> None:
    string = {"type": "string"}
    schema = {"properties": {"a": {"properties": {"b": string, "x.y": string}}, "m": {"additionalProperties": string}}}
    assert field_path(text, schema) == shown


@pytest.mark.parametrize("text", ["a", ".", ".a[", ".a[0]", ".a['b'", ".a['\\q']", ".z", ".s.t"])
def test_invalid_field_path_is_refused(text: str) -> None:
    with pytest.raises(WrongPath):
        field_path(text, {"properties": {"a": {"properties": {"b": {}}}, "s": {"type": "string"}}})
