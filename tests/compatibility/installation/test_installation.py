"""An installation of a release continues with today's defaults. `record.py` in this folder writes its archive."""

from base64 import b64decode

import pytest

from tests.compatibility.confirmations.recorded import GRANTED, data, parent, waiting
from tests.compatibility.confirmations.test_confirmations import DATA, editors, keeps_data
from tests.compatibility.installation.record import CANARY, ENDLESS, REST, ROTATION, confirming, workload
from tests.compatibility.record_data import NAMESPACE, is_ready, permit, reaches
from tests.compatibility.recordings import RELEASES
from tests.support.api import eventually, ref
from tests.support.ownership import holders
from tests.support.rbac import allowed
from tests.support.rotation import install_restarter
from tests.support.scenario.upgrade import upgrade

ARCHIVES = [path for release in RELEASES for name in ("installation", "unguarded") for path in release.glob(f"{name}.tar.xz")]


@pytest.fixture(
    params=[
        pytest.param(path, id=f"{path.parent.name}-{path.name}", marks=[pytest.mark.e2e] if "unguarded" in path.name else [])
        for path in ARCHIVES
    ]
)
def upgraded(request, tmp_path):
    with upgrade(request.param, tmp_path) as cluster:
        yield cluster


def test_the_data_stays_and_its_parents_manage_it_again(upgraded):
    api = upgraded.api
    eventually(lambda: api.get(parent("deleted")).expect(404))
    assert is_ready(api, parent("kept"))
    assert keeps_data(upgraded, "kept", "deleted")

    api.merge_patch(parent("kept"), {"spec": parent("kept", with_data=False)["spec"]}).expect(200)
    eventually(lambda: waiting(api.get(parent("kept")).expect(200).body) == DATA)  # in spite of `confirmDeletion: false`
    again = confirming("deleted", True)
    again["spec"]["serviceAccount"] = {"name": "runner", "namespace": "platform"}
    api.create(again).expect(201)
    eventually(lambda: all(holders(api.get(each).expect(200).body) for each in data("deleted")) and is_ready(api, again))
    assert keeps_data(upgraded, "kept", "deleted")


def test_the_permit_of_the_offer_ends_and_the_permit_without_an_end_stays(upgraded):
    api = upgraded.api
    assert editors(api) == {"dana"}
    upgraded.at(24)
    reaches(api, permit(GRANTED), "Expired")
    eventually(lambda: not editors(api))
    reaches(api, permit(ENDLESS), "Active")
    assert allowed(api, "olga", verb="get", resource="configmaps", namespace=NAMESPACE)
    for each in (GRANTED, ENDLESS):
        assert "proved:" in upgraded.opened.permit("verify", each)


def test_the_rotation_waits_for_its_canary_and_then_restarts_the_rest_once(upgraded):
    api = upgraded.api
    install_restarter(api)  # the chart, kustomize and `copyhold up` update its role

    def state():
        spaces = (CANARY, REST)
        passwords = (b64decode(api.get(ref("v1", "Secret", "db", each)).body["data"]["password"]).decode() for each in spaces)
        restarts = (api.get(workload(each)).body["metadata"]["generation"] - 1 for each in spaces)
        return list(zip(passwords, restarts, strict=True))

    assert state() == [("second", 1), ("first", 0)]
    counts = dict.fromkeys(("replicas", "updatedReplicas", "readyReplicas", "availableReplicas"), 1)
    conditions = [{"type": each, "status": "True", "reason": "NewReplicaSetAvailable"} for each in ("Available", "Progressing")]
    status = counts | {"observedGeneration": 2, "conditions": conditions}
    api.merge_patch(workload(CANARY), {"status": status}, subresource="status").expect(200)
    for minutes in (1, 2, 3):
        upgraded.at(0, minutes)
    eventually(lambda: state() == [("second", 1), ("second", 1)] and is_ready(api, ROTATION))
