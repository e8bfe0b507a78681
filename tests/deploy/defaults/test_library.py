"""The Python library in a cluster that has the chart's admission policies."""

from contextlib import closing

import pytest

from copyhold import Group
from tests.support.api import ref
from tests.support.library import OPEN, Shop, define, definition
from tests.support.stage import Stage

pytestmark = pytest.mark.soak


def test_a_claim_stays_after_an_orphaning_deletion_that_the_operator_has_missed(installation, tmp_path):
    """The operator may not list the owners. After an outage of five minutes, a list would show no history either."""
    define(installation.api, definition())
    with closing(Shop(Stage(installation.api, installation.access), installation.access, tmp_path)) as shop:
        shop.log_in({"apiGroups": [""], "resources": ["persistentvolumeclaims"], "verbs": ["get", "create", "patch", "delete"]})
        owner, claim = shop.owner(), ref("v1", "PersistentVolumeClaim", "data", shop.home)
        spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
        shop.reconcile(owner, Group("data", [claim | {"spec": spec}], OPEN))
        shop.api.delete(owner, propagation="Orphan").expect(200, 202)
        seen = shop.stage.becomes(owner, lambda live: "orphan" not in live["metadata"]["finalizers"], timeout=90)
        assert shop.reconcile(seen).finalized
        assert "deletionTimestamp" not in shop.stage.read(claim)["metadata"]
