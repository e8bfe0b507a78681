"""Which targets outlive their instance."""

from dataclasses import replace

import pytest

from copyhold.apis.instance_keys import OUTPUT_FINALIZER
from copyhold.apis.intent import WriteOptions
from copyhold.apis.meta import Ref
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Verb
from copyhold.policy.ssa.ownership import reference_path
from copyhold.policy.ssa.retention import Retention
from copyhold.policy.stakater.kept import own_controller
from copyhold.policy.stakater.plan_hooks import is_installed_by_another
from tests.support.build import INSTANCE, ME, OTHER, OWNER, hold, item, live, record, want

V1 = replace(OWNER, native=False)
CRD = Ref("apiextensions.k8s.io", "v1", "CustomResourceDefinition", "", "widgets.example.com")


def unwanted(owner, known, retention=Retention.DELETE, **holding):
    mine = replace(hold(), manager=owner.manager, **holding)
    return replace(item(None, replace(live(mine), retention=retention), known), key=known.key)


@pytest.mark.parametrize(
    ("owner", "templated", "verb"),
    [
        (V1, False, Verb.ORPHAN),
        (V1, True, Verb.REMOVE),
        (INSTANCE, False, Verb.ORPHAN),
        (INSTANCE, True, Verb.REMOVE),
        (OWNER, False, Verb.REMOVE),
    ],
)
def test_an_instance_deletes_only_a_crd_that_is_known_to_come_from_a_template(owner, templated, verb):
    assert decide(unwanted(owner, replace(record(), ref=CRD, templated=templated)), owner).verb == verb


@pytest.mark.parametrize(
    ("created", "lineage", "verb"),
    [
        pytest.param(True, "", Verb.ORPHAN, id="its own object"),
        pytest.param(True, "f00d", Verb.REMOVE, id="a copy"),
        pytest.param(False, "", Verb.RELEASE, id="the annotation of an adopted object keeps no added field"),
    ],
)
def test_the_annotation_keeps_only_what_a_v1_instance_has_rendered_and_created(created, lineage, verb):
    assert decide(unwanted(V1, record(created=created), Retention.KEEP, lineage=lineage), V1).verb == verb


@pytest.mark.parametrize(
    ("owner", "uid", "applied", "expected"),
    [(V1, ME, False, ME), (V1, OTHER, True, OTHER), (V1, OTHER, False, ""), (INSTANCE, ME, True, "")],
)
def test_only_the_reference_of_a_v1_instance_is_removed(owner, uid, applied, expected):
    metadata, references, key = reference_path(uid)
    entry = {"manager": owner.manager, "operation": "Apply", "fieldsV1": {metadata: {references: {key: {}}}} if applied else {}}
    found = {"metadata": {"ownerReferences": [{"uid": uid, "controller": True}], "managedFields": [entry]}}
    assert own_controller(found, owner) == expected


@pytest.mark.parametrize(
    ("owner", "found", "expected"),
    [
        pytest.param(V1, live(), True, id="unmanaged"),
        pytest.param(V1, live(hold()), False, id="its own"),
        pytest.param(V1, replace(live(), controller="template"), False, id="from Template Operator v1"),
        pytest.param(V1, replace(live(hold(OTHER)), controller="template"), True, id="another instance of the Template"),
        pytest.param(INSTANCE, replace(live(), finalizers=(OUTPUT_FINALIZER,)), False, id="from Template Operator v2"),
    ],
)
def test_a_crd_that_exists_is_left_to_its_creator(owner, found, expected):
    desired = want(write_options=WriteOptions(crd_file=True, owner={"uid": "template"}))
    assert is_installed_by_another(item(desired, found), desired, found, owner) is expected
