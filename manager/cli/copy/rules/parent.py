"""The GlobalTenantResource that `copyhold copy` writes. Each flag changes only its own field."""

import json
import re
from collections.abc import Mapping
from copy import deepcopy
from dataclasses import field, replace
from hashlib import sha256

from copyhold.apis.copyhold.globaltenantresource import KIND
from copyhold.apis.intent import Creation, Identity, Query
from copyhold.apis.kind import Parent
from copyhold.apis.meta import ACCOUNTS_NAMESPACE, Manifest, Ref
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.selector import Selector
from copyhold.apis.values import value_class
from copyhold.manager.cli.apply.rules.field_managers import after_apply
from copyhold.manager.cli.copy.rules.canary import with_canaries, without_canaries
from copyhold.manager.cli.copy.rules.namespaces import NamespaceFlags, with_namespaces
from copyhold.policy.kube.label_selectors import label_selector
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Item, Owner
from copyhold.policy.ssa.payload import LAST_APPLIED

ALL_KEYS = "*"
"""The value of --keys that ends the choice of keys."""

_READABLE = 48
"""How many characters of the source's name fit into a name of 63 characters."""


@value_class
class CopyRequest:
    """The arguments of the command. With a `source_selector`, the `source` has no name."""

    source: Ref
    namespaces: NamespaceFlags = field(default_factory=NamespaceFlags)
    copy_name: str = ""
    keys: tuple[str, ...] = ()
    name: str = ""
    account: Identity | None = None
    source_selector: Selector | None = None
    takes_over: bool = False
    labels: Mapping[str, str | None] = field(default_factory=dict)  # None removes a key
    annotations: Mapping[str, str | None] = field(default_factory=dict)
    restarts: bool | None = None
    canaries: tuple[str, ...] = ()

    @property
    def sources(self) -> str:
        """The source or the sources, for a message."""
        source = self.source
        return describe(Query("", source.api_version, source.kind, source.namespace, source.name, self.source_selector))

    @property
    def parent_name(self) -> str:
        """The given name, or one that is unique for the source and the name of its copies."""
        title = self.source.name or f"{self.source.kind}-{self.source_selector}"
        readable = re.sub(r"[^a-z0-9]+", "-", f"copy-{title.lower()[:_READABLE]}").rstrip("-")
        labels = [] if self.source_selector is None else [json.dumps(label_selector(self.source_selector), sort_keys=True)]
        digest = sha256("/".join((*self.source.key, self.copy_name, *labels)).encode()).hexdigest()
        return self.name or f"{readable}-{digest[:6]}"


def describe(source: Query) -> str:
    """The source or the sources of a parent, for a message."""
    if source.name:
        return f"{source.kind} {source.namespace}/{source.name}"
    return f"each {source.kind} with {source.selector or 'any labels'} in namespace {source.namespace}"


def ordered(selector: Selector) -> Selector:
    """The selector in one order, so that a second run with another order finds the same parent."""
    return Selector(tuple(sorted(selector.requirements, key=lambda each: str(Selector((each,))))))


def source_of(parent: Parent) -> Query | None:
    """The source of a parent that only copies it, as those of the command do. Raises Invalid."""
    groups = parent.intent().groups
    has_others = any(group.targets or group.template or group.for_each or len(group.copies) != 1 for group in groups)
    sources = {query for group in groups for query in group.copies}
    return None if has_others or len(sources) != 1 else sources.pop()


def stated_spec(parent: Parent) -> Manifest:
    """The spec without its defaults. Raises Invalid."""
    return dict(KIND.parse(parent.object).spec.model_dump(mode="json", by_alias=True, exclude_defaults=True))


def copy_parent(request: CopyRequest, live: Parent | None = None, *, replaces: bool = False) -> Manifest:
    """The manifest. It has the other fields of the `live` parent, unless the request `replaces` them. Raises Invalid."""
    account = request.account or Identity(ACCOUNTS_NAMESPACE, request.parent_name)
    spec: Manifest = {"scope": "AllNamespaces"}
    group: Manifest | None = None
    canaries: tuple[str, ...] = ()
    if live is not None:
        source = source_of(live)
        if source is None or source.kind != request.source.kind:
            cause = f"{live} exists, and is not just a copy of a {request.source.kind}"
            raise Invalid(Reason.INVALID, f"{cause}: choose another name with --name")
        if live.intent().identity != Identity(source.namespace, live.name):  # the default of release 0.5.0
            account = request.account or live.intent().identity or account
        if not replaces:
            spec = stated_spec(live)
            if (found := without_canaries(spec["resources"])) is None:
                raise Invalid(Reason.INVALID, f"{live} has groups that were written by hand: change it in its manifest")
            group, canaries = found

    title = f"{KIND.kind} {request.parent_name}"
    group = _group(request, with_namespaces(group, request.namespaces, request.parent_name))
    spec |= {"serviceAccount": {"name": account.name, "namespace": account.namespace}}
    manifest = {"apiVersion": KIND.api_version, "kind": KIND.kind, "metadata": {"name": request.parent_name}}
    manifest["spec"] = with_canaries(spec, group, canaries, request.canaries, title)
    return manifest if live is None or replaces else _with_own_metadata(manifest, live.object)


def _group(request: CopyRequest, earlier: Manifest) -> Manifest:
    """The type of a Secret is immutable, and depends on its keys. Its copy has no data of its own, so it is recreated."""
    policy = dict(earlier.get("policy") or {})
    if policy.get("creation") == Creation.TAKE_OVER:  # an earlier run was interrupted
        del policy["creation"]
    if request.takes_over:
        policy["creation"] = Creation.TAKE_OVER.value
    if (request.source.group, request.source.kind) == ("", "Secret"):
        policy["recreate"] = True
    if request.restarts is not None:
        policy = {name: value for name, value in (policy | {"restart": request.restarts}).items() if name != "restart" or value}

    stated = earlier.get("additionalMetadata") or {}
    given = {"labels": request.labels, "annotations": request.annotations}
    metadata = _filled({place: _with_keys(stated.get(place) or {}, keys) for place, keys in given.items()})
    (item,) = earlier.get("namespacedItems") or ({},)
    return _filled(earlier | {"policy": policy, "namespacedItems": [_item(request, item)], "additionalMetadata": metadata})


def _item(request: CopyRequest, earlier: Manifest) -> Manifest:
    """A missing named source is an error, so that the copies stay. A source that loses its label is not."""
    source = request.source
    item = earlier | {"apiVersion": source.api_version, "kind": source.kind, "namespace": source.namespace}
    if request.source_selector is not None:
        item |= {"name": None, "optional": None, "as": None, "selector": label_selector(request.source_selector)}
    else:
        item |= {"name": source.name} | ({} if earlier.get("name") else {"optional": False, "selector": None})
    if request.copy_name:
        item["as"] = request.copy_name
    if request.keys:
        item["keys"] = None if ALL_KEYS in request.keys else sorted(set(request.keys))
    return {name: value for name, value in item.items() if value is not None}


def _with_keys(earlier: Mapping[str, str], given: Mapping[str, str | None]) -> dict[str, str]:
    kept = {key: value for key, value in earlier.items() if key not in given}
    return kept | {key: _as_text(value) for key, value in given.items() if value is not None}


def _as_text(value: str) -> str:
    """The values of `additionalMetadata` are templates, but those of the flags are text."""
    return f"{{{{ {json.dumps(value, ensure_ascii=False)} }}}}" if re.search(r"\{[{%#]", value) else value


def _filled(fields: Manifest) -> Manifest:
    return {name: value for name, value in fields.items() if value != {}}


def _with_own_metadata(manifest: Manifest, live: Manifest) -> Manifest:
    """The manifest with the parent's labels and annotations that an earlier file has stated. The apply would remove them."""
    before, after = live["metadata"], after_apply(live, manifest)["metadata"]
    lost = {
        place: {
            key: value for key, value in (before.get(place) or {}).items() if key not in (LAST_APPLIED, *after.get(place, ()))
        }
        for place in ("labels", "annotations")
    }
    return manifest | {"metadata": manifest["metadata"] | _filled(lost)}


def without_takeover(live: Parent, earlier: Parent | None) -> list[Manifest]:
    """The groups of a parent with the `creation` from before the takeover. A colleague's other edits stay."""
    groups: list[Manifest] = deepcopy(live.object["spec"]["resources"])
    has_merged = earlier is not None and earlier.intent().groups[0].policy.creation is Creation.MERGE
    for manifest, group in zip(groups, live.intent().groups, strict=True):
        if group.policy.creation is Creation.TAKE_OVER:
            manifest["policy"]["creation"] = (Creation.MERGE if has_merged else Creation.OWNER).value
    return groups


def can_take_over(item: Item, owner: Owner) -> bool:
    """Whether `--take-over` would resolve the conflict with an existing object, without overwriting a source."""
    desired = item.desired
    if desired is None or desired.as_source is not None:
        return False
    taking = replace(desired, policy=replace(desired.policy, creation=Creation.TAKE_OVER))
    return decide(replace(item, desired=taking), owner).reason == Reason.TAKE_OVER
