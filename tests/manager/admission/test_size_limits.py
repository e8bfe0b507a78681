"""A bound user leaves space for the parent in a protected object."""

from base64 import b64encode

import pytest

from copyhold.apis.meta import ORIGIN_PREFIX
from tests.manager.admission.actors import with_metadata
from tests.support.names import fresh

KIB = 1024


def held(bench, kind="ConfigMap", title="GlobalTenantResource//platform", **body):
    thing, uid = bench.object(kind=kind, **body), fresh("uid")
    origin = f"{kind}./{bench.namespace}/{thing['metadata']['name']} created Fields {title}"
    return bench.held(with_metadata(thing, {}, {f"{ORIGIN_PREFIX}{uid}": origin}), parent=uid)


def encoded(size):
    return b64encode(bytes(size)).decode()


FILLINGS = {
    "data": ("ConfigMap", 512, lambda size: {"data": {"own": "x" * size}}),
    "wide characters": ("ConfigMap", 512, lambda size: {"data": {"own": "\U0001f600" * (size // 4)}}),
    "long keys": ("ConfigMap", 512, lambda size: {"data": {f"{at:032}": "x" * 224 for at in range(size // 256)}}),
    "both maps": ("ConfigMap", 512, lambda size: {"data": {"a": "x" * (size // 2)}, "binaryData": {"b": encoded(size // 2)}}),
    "Secret": ("Secret", 512, lambda size: {"data": {"own": encoded(size)}}),
    "stringData": ("Secret", 512, lambda size: {"stringData": {"own": "x" * size}}),
    "annotations": ("ServiceAccount", 128, lambda size: {"metadata": {"annotations": {"own": "x" * size}}}),
}


@pytest.mark.essential
@pytest.mark.parametrize("filling", FILLINGS)
def test_a_user_can_fill_only_half_of_a_limit(bench, filling):
    kind, limit, patch = FILLINGS[filling]
    thing = held(bench, kind)
    bench.user.merge_patch(thing, patch((limit - 1) * KIB)).expect(200)
    assert f"{limit} KiB" in bench.user.merge_patch(thing, patch((limit + 1) * KIB)).expect(403).message


def entry(size):
    fields = {"f:spec": {"f:a": {"f:b": {f"f:{at:0250}": {} for at in range(size // 256)}}}}
    return {"manager": "own", "operation": "Update", "apiVersion": "v1", "fieldsType": "FieldsV1", "fieldsV1": fields}


METADATA = {
    "finalizers": lambda _live, size: [f"example.com/{at:052}" for at in range(size // 64)],
    "labels": lambda _live, size: {f"{at:032}": "x" * 32 for at in range(size // 64)},
    "managedFields": lambda live, size: [*live["metadata"]["managedFields"], entry(size)],
}


@pytest.mark.essential
@pytest.mark.parametrize("field", METADATA)
def test_the_other_metadata_has_a_limit_too(bench, field):
    thing = held(bench)

    def fill(size):
        return bench.user.merge_patch(thing, {"metadata": {field: METADATA[field](thing, size * KIB)}}, dryRun="All")

    fill(32).expect(200)
    assert "managedFields together within 128 KiB" in fill(129).expect(403).message


@pytest.mark.essential
def test_a_larger_object_can_change_without_growing(bench):
    thing = held(bench, data={"platform": "x" * 1000 * KIB})
    bench.account.merge_patch(thing, {"data": {"own": "12"}}).expect(200)
    bench.user.merge_patch(thing, {"data": {"own": "34"}, "metadata": {"annotations": {"own": "1"}}}).expect(200)
    bench.user.merge_patch(thing, {"data": {"own": "345"}}).expect(403)


@pytest.mark.essential
def test_a_local_parent_does_not_limit_an_administrator(bench):
    thing = held(bench, title=f"TenantResource/{bench.namespace}/team")
    large = {"data": {"own": "x" * 600 * KIB}}
    bench.owner().merge_patch(thing, large).expect(403)
    bench.user.merge_patch(thing, large).expect(200)
