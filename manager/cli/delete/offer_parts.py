"""Finds what `copyhold permit offer` has written beside a template, so that `copyhold delete` removes it too."""

from collections.abc import Sequence

from copyhold.apis.intent import Identity
from copyhold.apis.kind import Parent
from copyhold.apis.meta import OFFER, Key, Manifest
from copyhold.manager.cli.apply.session import Session
from copyhold.manager.client.planner.cached_objects import objects_of
from copyhold.manager.kube.resources import SERVICE_ACCOUNTS
from copyhold.policy.account import named_account
from copyhold.policy.offer import BINDER, TEMPLATE, account_key, binder_of, is_part_of
from copyhold.policy.rbac.generated import is_generated


async def with_binders(session: Session, named: Sequence[Parent]) -> list[Parent]:
    """These parents and templates, and the GlobalTenantResources of their offers."""
    found = {parent.ref.key: parent for parent in named}
    for template in (each for each in named if each.kind is TEMPLATE):
        live = await session.read(template)
        if live is not None and not is_part_of(live, template.name):
            continue
        binder = await session.read(binder_of(template.name))  # it may be left from an interrupted deletion
        if binder is not None and is_part_of(binder, template.name):
            found.setdefault(binder.ref.key, binder)
    return list(found.values())


async def unused_accounts(session: Session, deleted: Sequence[Parent]) -> dict[Key, Manifest]:
    """The generated ServiceAccounts of the offers among these parents, unless another parent or template names them."""
    keys = {account_key(parent.annotations[OFFER]) for parent in deleted if not parent.namespace and OFFER in parent.annotations}
    if not keys:
        return {}
    reader = session.planner.reader
    others = [Parent(kind, each) for kind in (TEMPLATE, BINDER) for each in await objects_of(reader, kind)]
    uids = {parent.uid for parent in deleted}
    used = {named_account(parent) for parent in others if parent.uid not in uids}
    accounts = {}
    for key in sorted(key for key in keys if Identity(key.namespace, key.name) not in used):
        live = await reader.get(SERVICE_ACCOUNTS, key.namespace, key.name)
        if live is not None and is_generated(live):
            accounts[key] = live
    return accounts
