"""The managedFields entry that Copyhold rebuilds for a parent."""

from copyhold.apis.meta import MANAGED, PARENT_PREFIX
from copyhold.policy.ssa.entries import below, own_entry, with_rebuilt_entry
from copyhold.policy.ssa.origin import PERMIT_MANAGER


def test_the_entry_shares_the_label_that_another_parent_has_already():
    """Otherwise, the other parent's release removes the label, and this permit no longer finds its earlier values."""
    first, second = (f"{PERMIT_MANAGER}{uid}" for uid in ("first", "second"))
    labels = {MANAGED: "true", f"{PARENT_PREFIX}first": "adopted", f"{PARENT_PREFIX}second": "adopted"}
    fields = {"f:metadata": {"f:labels": {f"f:{MANAGED}": {}, f"f:{PARENT_PREFIX}first": {}}}}
    found = {"metadata": {"labels": labels, "managedFields": [own_entry(first, "v1") | {"fieldsV1": fields}]}}

    entries = with_rebuilt_entry(found, second, "second", {"apiVersion": "v1"}, created=False)

    owners = [entry["manager"] for entry in entries if below(entry, ("f:metadata", "f:labels", f"f:{MANAGED}")) is not None]
    assert sorted(owners) == [first, second]
