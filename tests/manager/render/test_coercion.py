"""Converting scalars to strings where the OpenAPI schema requires it, and caching the schemas."""

from collections.abc import Mapping
from typing import Any

import orjson
import pytest

from copyhold.apis.meta import Ref
from copyhold.apis.problems import Gone, Problem, Unavailable
from copyhold.manager.render.coercion import INDEX_AGE, PUBLISHING, Schemas, is_string, reduce_in_child, reduce_schemas, with_text
from tests.support.api import Api

INT_OR_STRING = {"x-kubernetes-int-or-string": True}
CRONTAB = Ref("example.org", "v1", "CronTab", "dev", "x")


def document(spec: Mapping[str, Any], *, kind: str = "CronTab") -> dict[str, Any]:
    """An OpenAPI v3 document of one kind, with a recursive schema and a dangling reference."""
    meta = {"allOf": [{"$ref": "#/components/schemas/Meta"}], "default": {}}
    trees = {"type": "array", "items": {"$ref": "#/components/schemas/Tree"}}
    schemas = {
        "Kind": {
            "type": "object",
            "properties": {
                "spec": {"type": "object", "properties": dict(spec)},
                "metadata": meta,
            },
            "x-kubernetes-group-version-kind": [{"group": "example.org", "version": "v1", "kind": kind}],
        },
        "Meta": {"type": "object", "properties": {"name": {"type": "string"}, "generation": {"type": "integer"}}},
        "Tree": {"properties": {"t": {"type": "string"}, "inner": trees}},
        "Numbers": {"properties": {"n": {"type": "integer"}}},
        "Other": {"type": "string"},
        "io.k8s.apimachinery.pkg.api.resource.Quantity": {"type": "string"},
    }
    return {"components": {"schemas": schemas}}


STRING = {"type": "string"}
SPEC: dict[str, Any] = {
    "text": STRING,
    "number": {"type": "integer"},
    "port": {"type": "string", "format": "int-or-string"},
    "either": {"anyOf": [{"type": "integer"}, STRING], **INT_OR_STRING},
    "oneOf": {"oneOf": [{"type": "integer"}, STRING]},
    "quantity": {"$ref": "#/components/schemas/io.k8s.apimachinery.pkg.api.resource.Quantity"},
    "map": {"additionalProperties": STRING},
    "list": {"items": {"properties": {"v": STRING}}},
    "tree": {"$ref": "#/components/schemas/Tree"},
    "numbers": {"$ref": "#/components/schemas/Numbers"},
    "anything": {"type": "object", "x-kubernetes-preserve-unknown-fields": True},
    "both": {"allOf": [{"properties": {"a": STRING}}, {"properties": {"b": STRING}}], "additionalProperties": STRING},
}


@pytest.mark.parametrize(
    ("path", "verdict"),
    [
        (("spec", "text"), True),
        (("metadata", "name"), True),
        (("spec", "map", "any"), True),
        (("spec", "list", 3, "v"), True),
        (("spec", "tree", "inner", 0, "inner", 1, "t"), True),
        (("spec", "both", "a"), True),
        (("spec", "both", "b"), True),
        (("spec", "both", "c"), True),
        (("spec", "number"), False),
        (("spec", "port"), False),
        (("spec", "either"), False),
        (("spec", "oneOf"), False),
        (("spec", "quantity"), False),
        (("spec", "numbers", "n"), False),
        (("spec", "anything", "x"), False),
        (("spec", "nope"), False),
        (("spec", "text", "below"), False),
        (("spec", "list", "v"), False),
        (("spec",), False),
        ((), False),
    ],
)
def test_path_is_a_string_only_if_the_schema_allows_no_other_type(path: tuple[str | int, ...], verdict: bool) -> None:
    tree = reduce_schemas(document(SPEC), "apis/example.org/v1")
    assert is_string(tree, "CronTab", path) is verdict
    assert not is_string(tree, "Other", path)


def test_only_definitions_that_lead_to_strings_are_kept() -> None:
    tree = reduce_schemas(document(SPEC), "apis/example.org/v1")
    assert (set(tree["definitions"]), tree["kinds"]) == ({"Kind", "Meta", "Tree"}, {"CronTab": "Kind"})
    assert reduce_schemas(document(SPEC), "apis/example.org/v2")["kinds"] == {}


@pytest.mark.parametrize(
    ("value", "text"),
    [(5, "5"), (True, "true"), (False, "false"), (1.5, "1.5"), (1.0, "1.0"), ("x", "x"), (None, None), ([1], [1])],
)
def test_scalars_are_converted_to_their_json_text_and_nothing_else_changes(value: Any, text: Any) -> None:
    manifest = {"data": [{"a": value}], "other": 1}
    assert with_text(manifest, ("data", 0, "a")) == {"data": [{"a": text}], "other": 1}
    assert manifest == {"data": [{"a": value}], "other": 1}


@pytest.mark.parametrize("path", [("nope",), ("data", 5), ("data", 0, "a", "b"), ("data", "x")])
def test_path_that_no_longer_exists_is_skipped(path: tuple[str | int, ...]) -> None:
    """Additional metadata may have replaced the rendered value."""
    manifest = {"data": [{"a": 1}]}
    assert with_text(manifest, path) is manifest


class Server:
    """A server with one API group whose schema can change. It records its requests."""

    def __init__(self) -> None:
        self.now = 0.0
        self.asked: list[str] = []
        self.publish("1", SPEC)

    def publish(self, digest: str, spec: Mapping[str, Any], kind: str = "CronTab") -> None:
        """Publish another schema under another hash."""
        url = f"/openapi/v3/apis/example.org/v1?hash={digest}"
        index = {"paths": {"apis/example.org/v1": {"serverRelativeURL": url}}}
        self.pages: dict[str, Any] = {"/openapi/v3": index, url: document(spec, kind=kind)}

    async def fetch(self, path: str) -> bytes:
        self.asked.append(path)
        if path not in self.pages:
            raise Gone(f"{path} is not there")
        return orjson.dumps(self.pages[path])

    def schemas(self) -> Schemas:
        """A reader of this server."""
        return Schemas(self.fetch, lambda: self.now)


def made(**spec: Any) -> dict[str, Any]:
    """A CronTab."""
    return {"apiVersion": "example.org/v1", "kind": "CronTab", "metadata": {"name": "x"}, "spec": spec}


SCALARS = (("spec", "text"), ("spec", "number"))


async def test_scalars_become_strings_where_the_schema_requires_a_string() -> None:
    server = Server()
    schemas = server.schemas()
    manifest = made(text=5, number=6)
    assert await schemas.coerce(CRONTAB, manifest, ()) is manifest
    assert server.asked == []
    assert await schemas.coerce(CRONTAB, manifest, SCALARS) == made(text="5", number=6)
    assert await schemas.coerce(CRONTAB, manifest, SCALARS[1:]) is manifest


async def test_index_and_document_are_read_once_until_the_hash_changes() -> None:
    server = Server()
    schemas = server.schemas()
    for _ in range(3):
        await schemas.coerce(CRONTAB, made(text=5), SCALARS)
    assert [path.partition("?")[0] for path in server.asked] == ["/openapi/v3", "/openapi/v3/apis/example.org/v1"]
    server.now += INDEX_AGE + 1
    await schemas.coerce(CRONTAB, made(text=5), SCALARS)
    assert server.asked[2:] == ["/openapi/v3"]
    server.publish("2", {"text": {"type": "integer"}})
    server.now += INDEX_AGE + 1
    assert await schemas.coerce(CRONTAB, made(text=5), SCALARS) == made(text=5)
    assert server.asked[3:] == ["/openapi/v3", "/openapi/v3/apis/example.org/v1?hash=2"]


async def test_new_kind_waits_for_its_schema_for_a_limited_time() -> None:
    """Discovery is updated shortly before OpenAPI. A wrong type in that time would stall the parent."""
    server = Server()
    schemas = server.schemas()
    server.publish("1", SPEC, kind="Another")
    with pytest.raises(Unavailable, match=r"no schema of CronTab in example\.org/v1 yet"):
        await schemas.coerce(CRONTAB, made(text=5), SCALARS)
    server.publish("2", SPEC)
    server.now += 2
    assert await schemas.coerce(CRONTAB, made(text=5), SCALARS) == made(text="5")
    unknown = Ref("example.org", "v1", "Unknown", "dev", "x")
    with pytest.raises(Unavailable):
        await schemas.coerce(unknown, made(text=5), SCALARS)
    server.now += PUBLISHING + 1
    assert await schemas.coerce(unknown, made(text=5), SCALARS) == made(text=5)


async def test_a_preview_uses_the_schema_of_a_crd_that_is_not_applied_yet() -> None:
    async def fetch(_path: str) -> bytes:
        return b'{"paths": {"api/v1": {"serverRelativeURL": "/openapi/v3/api/v1"}}}'

    schemas = Schemas(fetch, fallback=Server().schemas())
    assert await schemas.coerce(CRONTAB, made(text=5), SCALARS) == made(text="5")


async def test_a_server_without_schemas_coerces_nothing() -> None:
    server = Server()
    server.pages = {}
    assert await server.schemas().coerce(CRONTAB, made(text=5), SCALARS) == made(text=5)


async def test_unreadable_document_is_an_error_and_the_retry_reads_the_index_again() -> None:
    server = Server()
    schemas = server.schemas()
    pages = server.pages
    server.pages = {"/openapi/v3": pages["/openapi/v3"]}
    with pytest.raises(Problem):
        await schemas.coerce(CRONTAB, made(text=5), SCALARS)
    server.publish("2", SPEC)
    assert await schemas.coerce(CRONTAB, made(text=5), SCALARS) == made(text="5")


async def test_invalid_document_is_reported_as_unavailable() -> None:
    with pytest.raises(Unavailable, match="schemas of api/v1"):
        await reduce_in_child(b"not JSON", "api/v1")


REAL = [
    ("v1", "ConfigMap", ("data", "x"), True),
    ("v1", "ConfigMap", ("metadata", "labels", "x"), True),
    ("v1", "Secret", ("stringData", "x"), True),
    ("v1", "Pod", ("spec", "containers", 0, "env", 0, "value"), True),
    ("v1", "Pod", ("spec", "containers", 0, "resources", "limits", "cpu"), False),
    ("v1", "Pod", ("spec", "containers", 0, "ports", 0, "containerPort"), False),
    ("v1", "Service", ("spec", "ports", 0, "targetPort"), False),
    ("v1", "ResourceQuota", ("spec", "hard", "pods"), False),
    ("apps/v1", "Deployment", ("spec", "template", "metadata", "annotations", "x"), True),
    ("apps/v1", "Deployment", ("spec", "replicas"), False),
    ("apps/v1", "Deployment", ("spec", "strategy", "rollingUpdate", "maxSurge"), False),
    ("networking.k8s.io/v1", "NetworkPolicy", ("spec", "podSelector", "matchLabels", "x"), True),
    ("networking.k8s.io/v1", "NetworkPolicy", ("spec", "ingress", 0, "ports", 0, "port"), False),
]


async def test_the_documents_of_a_real_server_are_understood(api: Api) -> None:
    async def fetch(path: str) -> bytes:
        return orjson.dumps(api.request("GET", path).expect(200).body)

    schemas = Schemas(fetch)
    for api_version, kind, path, string in REAL:
        group, _, version = api_version.rpartition("/")
        manifest: Any = 5
        for step in reversed(path):
            manifest = [manifest] if isinstance(step, int) else {step: manifest}
        coerced = await schemas.coerce(Ref(group, version, kind, "", "x"), manifest, (path,))
        assert (coerced != manifest) is string, (kind, path)
    sizes = [len(orjson.dumps(tree)) for _, tree in schemas._trees.entries.values()]
    assert max(sizes) < 100_000
