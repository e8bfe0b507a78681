"""An object before and after the apply of a permit."""

from dataclasses import replace

from copyhold.policy.permits.exceptions.permit import record_after
from copyhold.policy.permits.exceptions.record import annotation
from copyhold.policy.plan.decision import Decision, Item, Owner, Verb
from copyhold.policy.ssa.entries import entries_of, with_entries
from copyhold.policy.ssa.field_sets import as_tree
from copyhold.policy.ssa.origin import PERMIT_MANAGER
from copyhold.policy.ssa.ownership import observe
from copyhold.policy.ssa.payload import annotated, payload
from tests.support.build import want

BARE = {key: want().manifest[key] for key in ("apiVersion", "kind", "metadata")}


def permit(uid="p"):
    return Owner(f"{PERMIT_MANAGER}{uid}", uid, "shop/runner", temporary=True)


def data(**values):
    return {"data": values}


def entry(manager, *keys, operation="Apply", fields=None):
    tree = fields or as_tree(frozenset(("f:data", f"f:{key}") for key in keys))
    return {"manager": manager, "operation": operation, "apiVersion": "v1", "fieldsV1": tree}


def plain(content, *entries):
    return with_entries(BARE | content | {"metadata": BARE["metadata"] | {"uid": "u", "resourceVersion": "1"}}, list(entries))


def marked(content, *entries, uid="p"):
    """The object with the labels and annotations of a permit, but without a record."""
    desired = replace(want(), manifest=BARE | content)
    found = payload(desired, uid, "shop/runner", created=False, uid="u", version="2", title=f"ResourcePermit/shop/{uid}")
    return with_entries(found, list(entries))


def item(found):
    return Item(want().key, want(), observe(found), None)


def applied(before, content, *, uid="p", fields=None):
    """The object after a permit has applied all of `content`, or these `fields` of it. It has lost its managedFields since."""
    after = marked(content, entry(permit(uid).manager, *content.get("data", ()), fields=fields), uid=uid)
    record = record_after(Decision(item(before), Verb.ADOPT, "Foreign"), permit(uid), before, after)
    return with_entries(annotated(after, *annotation(record, want().key, permit(uid).manager)), [])


def owned(found, *entries):
    return with_entries(found, [*entries_of(found), *entries])
