"""References to existing objects: context for templates, and sources of copies."""

from dataclasses import replace
from typing import Annotated, ClassVar

from pydantic import Field, Strict

from copyhold.apis.copyhold.labels import TemplateSelector, to_selector
from copyhold.apis.copyhold.policy import UNSTORED_DEFAULT
from copyhold.apis.intent import Query
from copyhold.apis.patterns import API_VERSION, DATA_KEY, IDENTIFIER, KIND_NAME
from copyhold.apis.rule import Rule, Ruled

ApiVersion = Annotated[str, Field(max_length=317, pattern=API_VERSION)]
KindName = Annotated[str, Field(max_length=63, pattern=KIND_NAME)]
TemplateName = Annotated[str, Field(min_length=1, max_length=1024)]
_DataKey = Annotated[str, Field(max_length=253, pattern=DATA_KEY)]

# In a template, `context.items` would resolve to the dict method instead of the list of objects.
_METHODS = ("clear", "copy", "fromkeys", "get", "items", "keys", "pop", "popitem", "setdefault", "update", "values")


class _Lookup(Ruled):
    """The fields that select existing objects."""

    rules: ClassVar[tuple[Rule, ...]] = (
        Rule(
            "!has(self.name) || !has(self.selector)",
            "name and selector cannot both be set: remove one of them",
            lambda self: self.name is None or self.selector is None,
            ("selector",),
            "FieldValueForbidden",
        ),
    )

    api_version: ApiVersion
    """The group and version of the objects, such as `v1` or `apps/v1`."""
    kind: KindName
    """The kind of the objects."""
    namespace: TemplateName | None = None
    """The namespace to read from. It is a template that can use `tenant`, `namespace` and `parent`. Defaults to the target
    namespace. In the `namespacedItems` of a TenantResource, it defaults to the namespace of the TenantResource."""
    name: TemplateName | None = None
    """The name of a single object. It is a template that can use `tenant`, `namespace` and `parent`."""
    selector: TemplateSelector | None = None
    """Selects objects by label. If neither `name` nor `selector` is set, all objects of the kind are read."""
    optional: Annotated[bool, Strict()] = True
    """Whether the object in `name` may be missing. If false, a missing object blocks the targets rendered from it."""
    where: Annotated[str, Field(min_length=1, max_length=4096)] | None = None
    """A CEL expression that must be true for an object, such as `item.spec.replicas > 1`. It can read the object as `item`, and
    `namespace` and `tenant`. In `forEach`, it can also read `context`. The other queries of that group can read its item as
    `each`. Permit templates cannot use it."""
    status: Annotated[bool, Strict()] | None = None
    """Whether templates and `where` can read the status of the objects. If true, each change of a status renders the group
    again. Defaults to false. A copy never has a status. Permit templates cannot use it."""

    def query(self, index: str = "") -> Query:
        """Convert to a Query. `index` is the name under which templates see the result."""
        return Query(
            index,
            self.api_version,
            self.kind,
            self.namespace or "",
            self.name or "",
            to_selector(self.selector),
            self.optional,
            where=self.where or "",
            status=bool(self.status),
        )


class ForEach(_Lookup):
    """Existing objects. The group is rendered once for each of them, and its templates can read that object as `item`."""

    optional: Annotated[bool, Strict(), UNSTORED_DEFAULT] = True
    """Whether the object in `name` may be missing. Defaults to true. If false, its targets stay while it is missing."""


class Reference(_Lookup):
    """Selects existing objects by name, by label, or all of a kind. The impersonated ServiceAccount must be able to read them."""

    rules: ClassVar[tuple[Rule, ...]] = (
        *_Lookup.rules,
        Rule(
            "!has(self.__as__) || has(self.name)",
            "`as` renames a single copy: set name, or remove `as`",
            lambda self: self.copy_name is None or self.name is not None,
            ("as",),
            "FieldValueForbidden",
        ),
        Rule(
            "!has(self.keys) || (self.apiVersion == 'v1' && (self.kind == 'ConfigMap' || self.kind == 'Secret'))",
            "only a ConfigMap or a Secret has keys: remove the field",
            lambda self: self.keys is None or (self.api_version == "v1" and self.kind in ("ConfigMap", "Secret")),
            ("keys",),
            "FieldValueForbidden",
        ),
        Rule(
            "!has(self.renameKeys) || (self.apiVersion == 'v1' && (self.kind == 'ConfigMap' || self.kind == 'Secret'))",
            "only a ConfigMap or a Secret has keys to rename: remove the field",
            lambda self: self.rename_keys is None or (self.api_version == "v1" and self.kind in ("ConfigMap", "Secret")),
            ("renameKeys",),
            "FieldValueForbidden",
        ),
    )

    copy_name: Annotated[TemplateName | None, Field(alias="as")] = None
    """The name of the copy. It is a template that can use `tenant`, `namespace` and `parent`. Requires `name`, which is also
    the default."""
    keys: Annotated[tuple[_DataKey, ...], Field(min_length=1, max_length=64)] | None = None
    """The keys of a ConfigMap or Secret to copy, such as `[ca.crt]`. Defaults to all. A Secret becomes `Opaque` if its type
    requires a key that is not listed. With `optional: false`, a missing key blocks the copies. A copy with `keys` inherits
    no annotation."""
    rename_keys: Annotated[dict[str, _DataKey], Field(max_length=64)] | None = None
    """New names for keys of a ConfigMap or Secret, such as `{tls.crt: cert.pem}`. `keys` lists the names in the source. A
    Secret becomes `Opaque` if its type requires a key that is renamed."""

    def query(self, index: str = "") -> Query:
        """Convert to a Query."""
        return replace(
            super().query(index),
            copy_name=self.copy_name or "",
            keys=tuple(sorted(set(self.keys or ()))),
            rename_keys=tuple(sorted((self.rename_keys or {}).items())),
        )


class ContextReference(_Lookup):
    """Existing objects that templates can read as the list `context.<index>`."""

    rules: ClassVar[tuple[Rule, ...]] = (
        *_Lookup.rules,
        Rule(
            f"!(self.index in [{', '.join(repr(word) for word in _METHODS)}])",
            f"must not be the name of a map method ({', '.join(_METHODS)}): choose another name",
            lambda self: self.index not in _METHODS,
            ("index",),
        ),
    )

    index: Annotated[str, Field(max_length=63, pattern=IDENTIFIER)]
    """Templates read the objects as the list `context.<index>`. The name must be unique in the group, and can contain
    letters, digits and underscores."""


def _indexes_differ(context: Context) -> bool:
    indexes = [one.index for one in context.resources]
    return len(indexes) == len(set(indexes))


class Context(Ruled):
    """Existing objects that the templates of a group can read."""

    rules: ClassVar[tuple[Rule, ...]] = (
        # The API server enforces this with the list's map key.
        Rule("", "two entries have the same index: rename one", _indexes_differ, ("resources",), "FieldValueDuplicate"),
    )

    resources: Annotated[
        tuple[ContextReference, ...],
        Field(max_length=32, json_schema_extra={"x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["index"]}),
    ] = ()
    """The objects to read, each under its own index."""
