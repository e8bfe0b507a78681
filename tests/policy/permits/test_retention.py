"""The warning about a template whose permits leave no record."""

import pytest

from apis.copyhold.globalresourcepermittemplate import KIND as TEMPLATE
from apis.copyhold.globaltenantresource import KIND as RESOURCE
from apis.kind import Parent
from policy.permits.revocation.retention import retention_warnings


@pytest.mark.parametrize(
    ("kind", "spec", "default", "count"),
    [
        (TEMPLATE, {}, "", 1),
        (TEMPLATE, {}, "90d", 0),
        (TEMPLATE, {}, None, 0),
        (TEMPLATE, {"keepFor": "0s"}, "", 0),
        (RESOURCE, {}, "", 0),
    ],
)
def test_only_a_template_without_any_retention_gets_a_warning(kind, spec, default, count):
    parent = Parent(kind, {"kind": kind.kind, "metadata": {"name": "a"}, "spec": spec})
    assert len(list(retention_warnings([parent], default))) == count
