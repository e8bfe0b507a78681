"""The GlobalTenantResource that `copyhold copy` writes."""

import re
from dataclasses import replace
from hashlib import sha256

from apis.copyhold.globaltenantresource import KIND
from apis.intent import Identity
from apis.kind import Parent
from apis.meta import ACCOUNTS_NAMESPACE, Manifest, Ref
from apis.problems import Invalid
from apis.reasons import Reason
from apis.selector import Selector
from apis.values import value_class
from policy.kube.label_selectors import label_selector

_READABLE = 48
"""How many characters of the source's name fit into a name of 63 characters."""


@value_class
class CopyRequest:
    """The arguments of the command. Without `patterns` and `selector`, all namespaces get a copy."""

    source: Ref
    patterns: tuple[str, ...] = ()
    selector: Selector | None = None
    copy_name: str = ""
    keys: tuple[str, ...] = ()
    name: str = ""
    account: Identity | None = None

    @property
    def parent_name(self) -> str:
        """The given name, or one that is unique for the source and the name of its copies."""
        readable = re.sub(r"[^a-z0-9]+", "-", f"copy-{self.source.name.lower()[:_READABLE]}").rstrip("-")
        digest = sha256("/".join((*self.source.key, self.copy_name)).encode()).hexdigest()
        return self.name or f"{readable}-{digest[:6]}"


def copy_parent(request: CopyRequest) -> Manifest:
    """The manifest. A missing source is an error in it, so that the copies stay."""
    source = request.source
    item = {"apiVersion": source.api_version, "kind": source.kind, "namespace": source.namespace, "name": source.name}
    options = {"as": request.copy_name, "keys": sorted(set(request.keys))}
    group: Manifest = {}
    if request.patterns:
        group["namespaceNames"] = {"include": list(dict.fromkeys(request.patterns))}
    if request.selector is not None:
        group["namespaceSelector"] = label_selector(request.selector)
    group["namespacedItems"] = [{**item, "optional": False, **{name: value for name, value in options.items() if value}}]
    account = request.account or Identity(ACCOUNTS_NAMESPACE, request.parent_name)
    return {
        "apiVersion": KIND.api_version,
        "kind": KIND.kind,
        "metadata": {"name": request.parent_name},
        "spec": {
            "scope": "AllNamespaces",
            "serviceAccount": {"name": account.name, "namespace": account.namespace},
            "resources": [group],
        },
    }


def repeated(request: CopyRequest, live: Parent, *, replaces: bool) -> CopyRequest:
    """The request for an existing parent. Unless it `replaces` the earlier one, it can only add namespaces. Raises Invalid."""
    intent, source = live.intent(), request.source
    copied = [(query.kind, query.namespace, query.name) for group in intent.groups for query in group.copies]
    groups = live.object["spec"].get("resources") or []
    has_others = any(group.get("targets") or group.get("template") for group in groups)
    if has_others or copied != [(source.kind, source.namespace, source.name)]:
        raise Invalid(Reason.INVALID, f"{live} exists, and is not just a copy of {source}: choose another name with --name")

    if request.account is None and intent.identity != Identity(source.namespace, live.name):  # the default of release 0.5.0
        request = replace(request, account=intent.identity)
    if replaces:
        return request
    earlier = tuple((groups[0].get("namespaceNames") or {}).get("include") or ())
    same = Parent(KIND, copy_parent(replace(request, patterns=earlier))).intent()
    if (same.groups, same.scope) != (intent.groups, intent.scope) or (request.patterns and not earlier):
        remedy = "add --name to keep both, or add --replace, which deletes the copies and keys that you no longer select"
        raise Invalid(Reason.INVALID, f"{live} already copies {source} with other options: {remedy}")
    return replace(request, patterns=earlier + request.patterns) if request.patterns else request
