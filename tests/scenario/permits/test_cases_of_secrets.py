"""Known failures of other temporary access systems: leaked Secret values."""

import base64
import json
from hashlib import sha256
from typing import Any

import pytest

from tests.scenario.permits.actions import expire, given, said, unwritable
from tests.support.api import Manifest, ref
from tests.support.permits import Permits

pytestmark = pytest.mark.e2e

WAX = "wax-under-the-seal"


def test_secret_target_is_not_in_the_status_events_or_log(permits: Permits, capsys: pytest.CaptureFixture[str]) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    asked = permits.asked(secretive(permits, "passes", {"password": "{{ context.it[0].data.password }}"}))
    permits.approve(asked)
    live = permits.reaches(asked, "Active")
    copy = stage.read(ref("v1", "Secret", "copy", permits.home))
    assert base64.b64decode(copy["data"]["password"]).decode() == WAX
    done = expire(permits, live)
    seen_nowhere(asked, live, done, [str(each) for each in manager.told], manager.transitions, capsys.readouterr())


@pytest.mark.parametrize(
    "data",
    [
        pytest.param({"password": {"inner": "{{ context.it[0].data.password }}"}}, id="a map instead of a string"),
        pytest.param({"password": "{{ context.it[0].data.password | b64decode }}"}, id="not encoded"),
        pytest.param({"pass word": "{{ context.it[0].data.password }}"}, id="an invalid key"),
        pytest.param({"{{ context.it[0].data.password }}": "eA=="}, id="as a key"),
        pytest.param(["{{ context.it[0].data.password }}"], id="a list"),
    ],
)
def test_invalid_secret_does_not_leak_through_the_server_error(
    permits: Permits, capsys: pytest.CaptureFixture[str], data: Any
) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    template = secretive(permits, "malformed", data)
    permit = permits.ask(template).expect(201).body
    live = stage.becomes(permit, lambda live: said(live)[0] not in ("", "Progressing") if live.get("status") else False)
    assert live["status"]["phase"] in ("Created", "Failed")
    seen_nowhere(live, [str(each) for each in manager.told], manager.transitions, capsys.readouterr())


@pytest.mark.parametrize("trial", [True, False], ids=["dry run", "activation"])
def test_secret_does_not_leak_through_an_admission_policy_message(
    permits: Permits, capsys: pytest.CaptureFixture[str], trial: bool
) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    template = secretive(permits, "refused", {"password": "{{ context.it[0].data.password }}"}, keepFor="1h")
    sample = ref("v1", "Secret", "copy", permits.home) | {"stringData": {"password": "sample"}}
    with unwritable(permits, sample, "secrets", tried=trial, says="'the password is ' + string(object.data['password'])"):
        permit = permits.ask(template).expect(201).body
        if not trial:
            permits.approve(permits.reaches(permit, "Requested"))
        live = permits.reaches(permit, "Failed")
    assert live["status"]["failure"]["stage"] == ("Preflight" if trial else "Activation")
    assert "Secret" in live["status"]["failure"]["message"]
    seen_nowhere(live, [str(each) for each in manager.told], manager.transitions, capsys.readouterr())


@pytest.mark.essential
def test_a_user_with_view_cannot_confirm_a_guess_of_a_secret_value(permits: Permits) -> None:
    """The same value has another digest in each permit, and the payload digest does not depend on the value."""
    stage = permits.stage
    stage.manager(permits=True)
    template = secretive(permits, "guessed", {"password": "{{ context.it[0].data.password }}"}, maxDuration="0s")
    viewer, copy = permits.as_(permits.bound("viewer", "view")), ref("v1", "Secret", "copy", permits.home)
    seen = []
    for value in (WAX, WAX, "another value"):
        stage.api.merge_patch(ref("v1", "Secret", "source", permits.home), {"stringData": {"password": value}}).expect(200)
        permit = given(permits, template)
        viewer.get(copy).expect(403)
        seen.append(viewer.get(permit).expect(200).body["status"])
        expire(permits, permit)
    assert sha256(WAX.encode()).hexdigest() not in json.dumps(seen)
    assert len({each["request"]["resources"][0]["targets"][0]["data"]["password"] for each in seen}) == 3
    assert len({each["processedItems"][0]["payload"] for each in seen}) == 1


def secretive(permits: Permits, word: str, data: Any, **spec: Any) -> Manifest:
    """A template that reads a Secret and renders another."""
    source = ref("v1", "Secret", "source", permits.home) | {"stringData": {"password": WAX}}
    permits.stage.create(source)
    query = {"index": "it", "apiVersion": "v1", "kind": "Secret", "name": "source"}
    copy = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "copy"}, "data": data}
    return permits.template(word, {"targets": [copy]}, context={"resources": [query]}, **({"keepFor": "1h"} | spec))


def seen_nowhere(*things: Any) -> None:
    """Assert that the arguments contain the Secret's value neither as plaintext nor encoded."""
    text = json.dumps(things, default=str)
    encoded = base64.b64encode(WAX.encode()).decode()
    assert WAX not in text
    assert encoded not in text
