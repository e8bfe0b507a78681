"""The actions of the web console and the data that it hides, over HTTP."""

import re
from collections.abc import Callable

import pytest

from tests.support.api import eventually, ref
from tests.support.console import Console, path_of, press, signed_in
from tests.support.permits import Permits
from tests.support.stage import config_map, group

Start = Callable[..., Console]


@pytest.mark.e2e
def test_only_the_permit_that_was_shown_is_approved(permits: Permits, console: Start) -> None:
    permits.stage.manager(permits=True)
    permit = permits.asked(permits.template(defaultDuration="1h", maxDuration="8h", approvals={"required": 2}))
    with signed_in(console(permits.bob).address) as bob:
        shown = bob.get(path_of(permit))
        refused = [press(bob, shown, "approve", digest=""), press(bob, shown, "approve", uid="another")]
        permits.approve(permit, by=permits.reviewer("carol"), request={"duration": "8h"})
        for response in (*refused, press(bob, shown, "approve")):
            assert response.status_code == 409
            assert "so nothing was sent" in response.text
        assert len(permits.stage.read(permit)["status"]["review"]["approvals"]) == 1
        denied = press(bob, shown, "deny", message="too long")
        assert ("You denied" in denied.text, denied.url.path) == (True, shown.url.path)
    review = permits.reaches(permit, "Denied")["status"]["review"]
    assert (review["reviewer"]["name"], review["message"]) == (permits.bob, "too long")


@pytest.mark.soak
def test_a_requester_extends_and_ends_a_permit(permits: Permits, console: Start) -> None:
    permits.stage.manager(permits=True)
    permits.stage.grant_user(
        permits.alice, [{"apiGroups": ["copyhold.dev"], "resources": ["resourcepermits"], "verbs": ["patch"]}], permits.home
    )
    terms = {"defaultDuration": "4m", "maxDuration": "2h", "approvals": {"auto": True}}
    template = permits.template("auto", group(config_map("{{ request.name }}")), **terms)
    permit = permits.asked(template, "Active", reason="INC-7")
    with signed_in(console(permits.alice).address) as alice:
        shown = alice.get(path_of(permit))
        name = press(alice, shown, "extend", duration="2h").url.path.split("/")[-1]
        follow_up = permits.reaches(ref(permit["apiVersion"], permit["kind"], name, permits.home), "Active")
        permits.stage.made.append(follow_up)
        assert [follow_up["spec"][field] for field in ("extends", "duration", "reason")] == [
            permit["metadata"]["name"],
            "2h",
            "INC-7",
        ]
        later = press(alice, alice.get(path_of(follow_up)), "extend", duration="1h").url
        permits.stage.made.append(
            permits.reaches(ref(permit["apiVersion"], permit["kind"], later.path.split("/")[-1], permits.home), "Approved")
        )
        eventually(lambda: "Starts" in alice.get(later).text)
        mine = alice.get("/permits?list=mine").text
        assert path_of(follow_up) in mine
        assert f"so this page shows only {permits.home}" in mine
        assert "You may not list GlobalTenantResources." in alice.get("/resources").text
        assert "is Active" not in press(alice, shown, "end").text
        permits.ended(permit)
        assert "unless its template sets keepFor" in alice.get(shown.url).text
        eventually(lambda: "Ended with the extended permit" in alice.get(later).text)
        assert ("Starts" in alice.get(later).text, 'name="action"' in alice.get(later).text) == (False, False)
        eventually(lambda: "Starts" not in alice.get("/permits?list=mine").text)


@pytest.mark.soak
def test_an_administrator_sees_current_values_but_no_secret(permits: Permits, console: Start) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    secret = ref("v1", "Secret", "database", permits.home)
    stage.create(secret | {"stringData": {"password": "sesame-old"}})
    stage.create(config_map("settings", {"level": "info"}, permits.home))
    targets = secret | {"stringData": {"password": "sesame-new"}}, config_map("settings", {"level": "debug"})
    permit = permits.asked(permits.template("rotate", group(*targets, policy={"creation": "Merge", "force": True})))
    with signed_in(console().address) as admin:
        text = admin.get(path_of(permit)).text
        assert all(line in text for line in ("- info", "+ debug", "@ .data.password", "+ (hidden)"))
        assert not any(value in text for value in ("sesame", "c2VzYW1l", "hmac-sha256"))
        for path, status in {
            f"/api/v1/namespaces/{permits.home}/secrets/database": 404,
            f"/resources/secrets/{permits.home}/database": 404,
            f"/permits/{permits.home}/..%2Fsecrets%2Fdatabase": 422,
            "/permits?namespace=../secrets": 422,
            "/static/..%2Fguard.py": 404,
        }.items():
            assert admin.get(path).status_code == status, path


@pytest.mark.soak
def test_a_namespace_that_failed_to_render_is_failed_in_the_grid(permits: Permits, console: Start) -> None:
    stage = permits.stage
    stage.manager()
    old, new, taken = (stage.namespace(name) for name in ("old", "new", "taken"))
    stage.create(config_map("settings", namespace=taken))

    def groups(value: str, *names: str) -> list[dict]:
        return [group(config_map("settings", {"value": value}), namespaceNames={"include": list(names)})]

    parent = stage.global_resource("baseline", *groups("1", old, taken), scope="AllNamespaces")
    stage.ready(parent, "False")
    broken = "{{ 1 if namespace.metadata.name == '" + taken + "' else namespace.metadata.labels.missing }}"
    stage.edit(parent, resources=groups(broken, old, new, taken))
    path = f"resources/globaltenantresources.copyhold.dev/{parent['metadata']['name']}"
    with signed_in(console().address) as admin:

        def failed() -> list[str]:
            return re.findall(r'id="row-([^"]+)" class="outdated">.*?render failed.*?missing', admin.get(path).text, re.DOTALL)

        eventually(lambda: failed() == [new, old])
        stage.edit(parent, resources=groups("2", old, new, taken))
        eventually(lambda: "renderFailures" not in stage.read(parent)["status"])
        assert failed() == []


@pytest.mark.soak
def test_a_refusal_points_to_an_input_and_not_to_a_flag(permits: Permits, console: Start) -> None:
    permits.stage.manager(permits=True)
    template = permits.template(defaultDuration="1h", approvals={"requireReason": True})
    permit = permits.asked(template, reason="INC-7")
    permits.stage.ready(permits.stage.edit(template, defaultDuration="5m", maxDuration="5m"))
    with signed_in(console().address) as admin:
        refused = admin.post(f"request/{permits.home}/{template['kind']}/{template['metadata']['name']}", data={"reason": ""})
        assert "requires a reason: set it</p>" in refused.text
        assert path_of(permit) in admin.get(f"permits?namespace={permits.home}").text
        shown = admin.get(path_of(permit))
        assert "approve it for the duration 5m" in shown.text
        press(admin, shown, "approve", duration="5m")
    assert permits.reaches(permit, "Active")["status"]["request"]["duration"] == "5m"
