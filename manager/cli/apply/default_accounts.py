"""Names a ServiceAccount in each parent and permit template of the files that lacks one."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from copyhold.apis.copyhold import globalresourcepermittemplate, globaltenantresource, resourcepermittemplate, tenantresource
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Ref
from copyhold.manager.cli.apply.change import parents_in
from copyhold.manager.cli.apply.rules.field_managers import after_apply
from copyhold.manager.cli.apply.session import Session
from copyhold.manager.dryrun.manifests import Found
from copyhold.manager.dryrun.user_reads import Unreadable
from copyhold.policy.account import own_account
from copyhold.policy.rbac.own_account import lacks_account, line_to_add, with_account
from copyhold.policy.wording.lists import some

_LOCAL = (tenantresource.KIND, resourcepermittemplate.KIND)
_GLOBAL = (globaltenantresource.KIND, globalresourcepermittemplate.KIND)


async def with_accounts(session: Session, found: Sequence[Found]) -> tuple[list[Found], list[str]]:
    """The objects to apply, and a note about each added line. A ServiceAccount that another client has set stays."""
    parents = parents_in(found)
    named: dict[Key, Parent] = {}
    for parent in filter(lacks_account, parents):
        live = await session.read(parent)
        is_lacking = live is None or lacks_account(Parent(parent.kind, after_apply(live.object, parent.object)))
        if is_lacking and (manifest := with_account(parent)) != parent.object:
            named[parent.ref.key] = Parent(parent.kind, manifest)

    after = [named.get(parent.ref.key, parent) for parent in parents]
    notes = [await _note(session, parent, after) for parent in named.values()]
    return [_with_named_account(item, named) for item in found], notes


def _with_named_account(item: Found, named: Mapping[Key, Parent]) -> Found:
    key = Ref.of(item.manifest).key
    parent = named.get(key) or named.get(key._replace(namespace=""))  # kustomize sets a namespace on cluster-scoped kinds too
    return item if parent is None else replace(item, manifest=parent.object)


async def _note(session: Session, parent: Parent, given: Sequence[Parent]) -> str:
    note = f"{parent} names no ServiceAccount, so the command adds `{line_to_add(parent)}` to its spec: add that line to the file"
    others = {other.ref.key: other for other in (*await _neighbours(session, parent), *given)}
    del others[parent.ref.key]
    if sharing := sorted(str(other) for other in others.values() if own_account(other) == own_account(parent)):
        return f"{note}. It shares that ServiceAccount, and so its permissions, with {some(sharing)}"
    return note


async def _neighbours(session: Session, parent: Parent) -> list[Parent]:
    """The parents and permit templates of the same scope that the user may list."""
    kinds = _LOCAL if parent.namespace else _GLOBAL
    found = []
    for kind in kinds:
        resource = await session.cluster.resource(kind.api_version, kind.kind)
        try:
            listing = await session.planner.reader.list(resource, parent.namespace)
        except Unreadable:  # the plan still warns of a ServiceAccount that exists
            continue
        found += [Parent(kind, manifest) for manifest in listing.items]
    return found
