"""A permit ends by default, but the default deletes no data."""

import pytest

from tests.support.api import eventually, ref
from tests.support.permits import config_map
from tests.support.stage import group

pytestmark = pytest.mark.essential

AUTO = {"auto": True}


def test_only_a_limit_of_zero_allows_a_permit_without_an_end(permits):
    permits.stage.manager(permits=True)
    plain = permits.template("plain")
    for duration in ("0s", "61m"):
        assert "request at most 1h" in permits.ask(plain, duration=duration).expect(422).body["message"]
    permit = permits.asked(plain)
    permits.patch(permit, phase="Approved", request={"duration": "0s"}).expect(422)
    permits.approve(permit)
    assert permits.reaches(permit, "Active")["status"]["active"]["until"]
    assert permit["status"]["request"]["duration"] == "1h"

    endless = permits.asked(permits.template("endless", config_map("other"), maxDuration="0s"))
    permits.approve(endless)
    assert "until" not in permits.reaches(endless, "Active")["status"]["active"]


def test_a_request_that_would_create_data_needs_a_duration(permits):
    stage = permits.stage
    stage.manager(permits=True)
    size = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    claim = ref("v1", "PersistentVolumeClaim", "{{ request.name }}") | {"spec": size}
    certain = permits.template("certain", group(claim), approvals=AUTO)
    assert "deletes its PersistentVolumeClaim" in permits.ask(certain).expect(422).body["message"]
    permits.asked(certain, "Active", duration="1h")

    merged = permits.template("merged", group(claim, policy={"creation": "Merge"}), approvals=AUTO)
    permit = permits.ask(merged).expect(201).body
    eventually(lambda: "set maxDuration" in str(stage.read(permit).get("status")))
    stage.api.merge_patch(merged, {"spec": {"maxDuration": "8h"}}).expect(200)
    assert permits.reaches(permit, "Active")["status"]["request"]["duration"] == "8h"
