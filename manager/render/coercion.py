"""Converts a number or boolean from a template expression to a string where the kind's schema requires a string.

The schemas come from `/openapi/v3`: the index, and the document of each API group on first use. A parsed document takes tens of
megabytes, so a short-lived child process reduces it to the paths that lead to strings (core group: 1.6 MB to 43 kB):

    {"kinds": {kind: definition}, "definitions": {name: node}, "nullable": {kind: node of `manager.render.nullable`}}
    node: "" (a string) | {"r": name} | {"p": {field: node}, "a": node of other fields, "i": node of items}
"""

from __future__ import annotations

import asyncio
import sys
import time
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Any

import orjson

from copyhold.apis.problems import Gone, Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.common import processes
from copyhold.manager.common.lru import LruCache
from copyhold.manager.render import wire
from copyhold.manager.render.gosyntax import CONVERTER
from copyhold.manager.render.nullable import is_nullable, null_paths, nullable_tree

if TYPE_CHECKING:  # the child process does not need these models
    from copyhold.apis.meta import Manifest, Ref
    from copyhold.manager.render.documents import Path

INDEX_AGE = 60.0  # seconds after which the next use reads the index again
RECHECK = 1.0  # seconds after which the index is read again for a kind that it lacks
PUBLISHING = 10.0  # seconds in which a new kind may be served without its schema
REDUCE_TIMEOUT = 60.0  # the timeout of the child process, in seconds
CACHED = 64  # group versions

Tree = dict[str, Any]
Fetch = Callable[[str], Awaitable[bytes]]


class Schemas:
    """Loads the schemas of one API server on demand. `fetch` sends a GET for a path, and `clock` returns monotonic seconds.

    In a preview, `fallback` has the kinds whose CRDs are not applied yet.
    """

    def __init__(self, fetch: Fetch, clock: Callable[[], float] = time.monotonic, fallback: Schemas | None = None) -> None:
        self._fallback = fallback
        self._fetch = fetch
        self._clock = clock
        self._index: dict[str, str] = {}  # "apis/apps/v1" -> its URL, which contains its hash
        self._read_at = float("-inf")
        self._trees: LruCache[str, tuple[str, Tree]] = LruCache(CACHED)
        # When each kind without a schema was first requested.
        self._first_requested: LruCache[tuple[str, str], float] = LruCache(CACHED)
        self._reading = asyncio.Lock()

    async def coerce(self, ref: Ref, manifest: Manifest, scalars: Sequence[Path], source: str = "") -> Manifest:
        """Return the manifest with the values at `scalars` converted to strings where the schema requires a string.

        Raises Invalid for an object in such a field, Unavailable while a new kind has no schema, and the errors of `fetch`.
        `source` is the field path of the manifest in the spec.
        """
        if not scalars:
            return manifest
        tree = await self._tree(ref.api_version, ref.kind)
        for path in scalars:
            if is_string(tree, ref.kind, path):
                _refuse_object(manifest, path, source)
                manifest = with_text(manifest, path)
        return manifest

    async def nullable(self, ref: Ref, manifest: Manifest) -> list[Path]:
        """The paths of the nulls that the server would store. Raises like `coerce`."""
        if "." not in ref.group:  # the group of a CRD has a dot, and built-in kinds store no null
            return []
        paths = list(null_paths({key: value for key, value in manifest.items() if key not in ("metadata", "status")}, ()))
        root = (await self._tree(ref.api_version, ref.kind)).get("nullable", {}).get(ref.kind) if paths else None
        return [path for path in paths if is_nullable(root, path)]

    async def _tree(self, api_version: str, kind: str) -> Tree:
        place = f"apis/{api_version}" if "/" in api_version else f"api/{api_version}"
        tree = self._cached_tree(place)
        if tree is None or kind not in tree["kinds"]:
            async with self._reading:
                tree = self._cached_tree(place) or await self._load(place)
                if kind not in tree["kinds"] and self._clock() - self._read_at > RECHECK:
                    self._read_at = float("-inf")  # the kind may be newer than the index
                    tree = await self._load(place)
        if kind not in tree["kinds"]:
            if self._fallback and self._index:
                return await self._fallback._tree(api_version, kind)
            self._wait_for_schema(api_version, kind)
        return tree

    def _cached_tree(self, place: str) -> Tree | None:
        """Return the cached tree, or None if there is none or the index has expired."""
        known = self._trees.get(place)
        return None if known is None or self._clock() - self._read_at > INDEX_AGE else known[1]

    async def _load(self, place: str) -> Tree:
        """Return the tree for the current index. The document is fetched again only if its hash has changed."""
        if self._clock() - self._read_at > INDEX_AGE:
            self._index = await self._read_index()
            self._read_at = self._clock()
        url = self._index.get(place)
        if url is None:
            return _NOTHING
        known, tree = self._trees.get(place) or ("", _NOTHING)
        if known != url:
            try:
                tree = await reduce_in_child(await self._fetch(url), place)
            except Problem:
                self._read_at = float("-inf")  # the index may be older than the document
                raise
            self._trees.put(place, (url, tree))
        return tree

    async def _read_index(self) -> dict[str, str]:
        try:
            index = orjson.loads(await self._fetch("/openapi/v3"))
        except Gone:
            return {}  # the server publishes no schemas, so nothing is converted
        return {place: entry["serverRelativeURL"] for place, entry in index["paths"].items()}

    def _wait_for_schema(self, api_version: str, kind: str) -> None:
        """A new CRD is served shortly before its schema. Raise Unavailable for PUBLISHING seconds, then continue without it."""
        if (since := self._first_requested.get((api_version, kind))) is None:
            since = self._first_requested.put((api_version, kind), self._clock())
        if self._index and self._clock() - since < PUBLISHING:
            raise Unavailable(f"the server has no schema of {kind} in {api_version} yet", retry_after=1.0)


_NOTHING: Tree = {"kinds": {}, "definitions": {}}


async def reduce_in_child(document: bytes, place: str) -> Tree:
    """Run `reduce_schemas` on the document in a child process. Raises Unavailable if that fails."""
    process = await processes.start(
        *(sys.executable, "-s", "-P", "-m", "copyhold.manager.render.coercion", place),
        environment=wire.environment(("orjson",)),
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.DEVNULL,
        cwd="/",
    )
    try:
        async with asyncio.timeout(REDUCE_TIMEOUT):
            answer, _ = await process.communicate(document)
        tree: Tree = orjson.loads(answer)
    except (TimeoutError, OSError, orjson.JSONDecodeError) as error:
        raise Unavailable(f"the schemas of {place} cannot be read ({type(error).__name__})") from error
    finally:
        await processes.end(process)
    return tree


def reduce_schemas(document: Tree, place: str) -> Tree:
    """The part of an OpenAPI v3 document that leads to strings, for the kinds of one group version (`apis/apps/v1`, `api/v1`)."""
    schemas: Tree = document.get("components", {}).get("schemas", {})
    nodes = {name: _node(schema) for name, schema in schemas.items() if not name.endswith(".Quantity")}
    useful = _definitions_with_strings(nodes)
    kinds = {
        entry["kind"]: name
        for name, schema in schemas.items()
        for entry in schema.get("x-kubernetes-group-version-kind", ())
        if _group_version_path(entry) == place
    }
    reached = _reachable_definitions(kinds.values(), nodes, useful)
    tree = {"kinds": kinds, "definitions": {name: _prune(nodes[name], useful) for name in reached}}
    nullable = {kind: node for kind, name in kinds.items() if (node := nullable_tree(schemas[name]))}
    return tree | {"nullable": nullable} if nullable else tree


def is_string(tree: Tree, kind: str, path: Path) -> bool:
    """Return True if the kind's schema allows only a string at this path."""
    definitions = tree["definitions"]
    node: Any = {"r": tree["kinds"].get(kind, "")}
    for part in path:
        node = _resolve(node, definitions)
        if not isinstance(node, dict):
            return False
        node = node.get("i") if isinstance(part, int) else node.get("p", {}).get(part, node.get("a"))
    return bool(_resolve(node, definitions) == "")


def _refuse_object(manifest: Manifest, path: Path, source: str) -> None:
    """Only `{{ namespace }}`, `{{ tenant }}` and `{{ parent }}` put a map at the path of a scalar."""
    value: Any = manifest
    with suppress(LookupError, TypeError):  # additionalMetadata may have replaced the field
        for part in path:
            value = value[part]
        if not isinstance(value, dict):
            return
        field = "".join(f".{part}" if str(part).isidentifier() else f"[{part}]" for part in path)
        remedy = f"did you mean `namespace.metadata.name` or `tenant.metadata.name`? {CONVERTER}"
        raise Invalid(Reason.RENDER_FAILED, f"{source}{field}: the template returns a whole object, not a string: {remedy}")


def with_text(manifest: Manifest, path: Path) -> Manifest:
    """Return the manifest with the number or boolean at this path as its JSON text. Other values are unchanged."""
    first, rest = path[0], path[1:]
    try:
        value: Any = manifest[first]  # type: ignore[index]  # the path can pass through lists
    except LookupError, TypeError:
        return manifest
    made: Any = with_text(value, rest) if rest else _text(value)
    if made is value:
        return manifest
    changed: Any = manifest.copy()
    changed[first] = made
    return changed  # type: ignore[no-any-return]


def _text(value: Any) -> Any:
    if isinstance(value, bool):
        return "true" if value else "false"
    return repr(value) if isinstance(value, int | float) else value


def _resolve(node: Any, definitions: Tree) -> Any:
    """Follow references. Returns None for a definition that was dropped because it contains no string."""
    while isinstance(node, dict) and "r" in node:
        node = definitions.get(node["r"])
    return node


def _group_version_path(entry: Tree) -> str:
    group, version = entry.get("group", ""), entry.get("version", "")
    return f"apis/{group}/{version}" if group else f"api/{version}"


def _node(schema: Any) -> Any:
    """Reduce a schema to the parts that lead to strings. Returns None for a field that also allows other types."""
    if not isinstance(schema, dict) or schema.get("x-kubernetes-int-or-string") or schema.get("format") == "int-or-string":
        return None
    if "$ref" in schema:
        return {"r": schema["$ref"].rpartition("/")[2]}
    parts = [_node(part) for part in schema.get("allOf", ())]
    own = _direct_node(schema)
    nodes = [node for node in (*parts, own) if node is not None]
    if len(nodes) < 2 or any(not isinstance(node, dict) or "r" in node for node in nodes):
        return nodes[0] if nodes else None  # the API server wraps a reference in allOf to add a default
    merged = {key: value for node in nodes for key, value in node.items()}
    return {**merged, "p": {name: part for node in nodes for name, part in node.get("p", {}).items()}}


def _direct_node(schema: Tree) -> Any:
    if schema.get("type") == "string":
        return None if "oneOf" in schema or "anyOf" in schema else ""
    fields = {name: _node(part) for name, part in schema.get("properties", {}).items()}
    node = {
        "p": {name: part for name, part in fields.items() if part is not None},
        "a": _node(schema.get("additionalProperties")),
        "i": _node(schema.get("items")),
    }
    kept = {key: value for key, value in node.items() if value is not None and value != {}}
    return kept or None


def _definitions_with_strings(nodes: Tree) -> set[str]:
    """Return the definitions that lead to a string, also through references and cycles."""
    useful: set[str] = set()
    while True:
        more = {name for name, node in nodes.items() if name not in useful and _leads_to_string(node, useful)}
        if not more:
            return useful
        useful |= more


def _leads_to_string(node: Any, useful: set[str]) -> bool:
    if not isinstance(node, dict):
        return bool(node == "")
    if "r" in node:
        return node["r"] in useful
    return any(_leads_to_string(part, useful) for part in _parts(node))


def _parts(node: Tree) -> list[Any]:
    return [*node.get("p", {}).values(), *(node[key] for key in ("a", "i") if key in node)]


def _prune(node: Any, useful: set[str]) -> Any:
    if not isinstance(node, dict) or "r" in node:
        return node
    made = {key: _prune(node[key], useful) for key in ("a", "i") if key in node and _leads_to_string(node[key], useful)}
    fields = {name: _prune(part, useful) for name, part in node.get("p", {}).items() if _leads_to_string(part, useful)}
    return {**made, **({"p": fields} if fields else {})}


def _reachable_definitions(roots: Any, nodes: Tree, useful: set[str]) -> set[str]:
    """The useful definitions that the kinds refer to."""
    found: set[str] = set()
    waiting = [{"r": name} for name in roots]
    while waiting:
        node = waiting.pop()
        if not isinstance(node, dict):
            continue
        name = node.get("r")
        if name is None:
            waiting.extend(_parts(node))
        elif name in useful and name not in found:
            found.add(name)
            waiting.append(nodes[name])
    return found


def main() -> None:
    """Run the child process: read a document from stdin, and write its tree to stdout."""
    tree = reduce_schemas(orjson.loads(sys.stdin.buffer.read()), sys.argv[1])
    sys.stdout.buffer.write(orjson.dumps(tree))


if __name__ == "__main__":
    main()
