"""The server without HTTP: verbs, lists, watches, subresources, views."""

from typing import Any

import pytest

from tests.manager.embedded.calling import (
    APPLY,
    CONFIG_MAPS,
    JSON_PATCH,
    MERGE,
    METADATA,
    METADATA_LIST,
    TABLE,
    Answer,
    Caller,
    config_map,
    events,
)

NAMESPACES = "/api/v1/namespaces"


@pytest.fixture
def call() -> Caller:
    """A new server for one test."""
    return Caller()


# Authentication and authorization.


def test_request_without_a_token_is_refused(call: Caller) -> None:
    assert call("GET", CONFIG_MAPS, token="wrong").status == 401
    assert call("GET", "/api", token="wrong").status == 401
    assert call("GET", "/readyz", token="wrong").status == 200


@pytest.mark.soak
def test_request_without_rbac_permission_is_403(call: Caller) -> None:
    refused = call("GET", CONFIG_MAPS, token="alice-token")
    said = 'configmaps is forbidden: User "alice" cannot list resource "configmaps" in API group "" in the namespace "default"'
    assert (refused.status, refused.body["message"]) == (403, said)
    rules = [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["list"], "resourceNames": ["x"]}]
    group = "rbac.authorization.k8s.io"
    path = f"/apis/{group}/v1/namespaces/default"
    call("POST", f"{path}/roles", {"metadata": {"name": "one"}, "rules": rules})
    subject = {"kind": "User", "name": "alice", "apiGroup": group}
    role = {"kind": "Role", "name": "one", "apiGroup": group}
    call("POST", f"{path}/rolebindings", {"metadata": {"name": "one"}, "subjects": [subject], "roleRef": role})
    assert call("GET", CONFIG_MAPS, token="alice-token").status == 403
    assert call("GET", CONFIG_MAPS, token="alice-token", fieldSelector="metadata.name=x").status == 200


# Writing.


@pytest.mark.soak
def test_second_create_is_a_conflict(call: Caller) -> None:
    made = call("POST", CONFIG_MAPS, config_map("x"))
    assert made.status == 201
    assert made.body["metadata"]["creationTimestamp"] == "2030-01-01T00:00:00Z"
    assert call("POST", CONFIG_MAPS, config_map("x")).body["reason"] == "AlreadyExists"


@pytest.mark.soak
def test_generate_name_produces_a_name(call: Caller) -> None:
    made = call("POST", CONFIG_MAPS, {"metadata": {"generateName": "gen-"}})
    assert made.body["metadata"]["name"].startswith("gen-")
    assert len(made.body["metadata"]["name"]) == len("gen-") + 5


@pytest.mark.soak
def test_an_apply_with_resource_version_1_only_creates(call: Caller) -> None:
    assert call.apply(config_map("x", resourceVersion="1")).status == 201
    assert call.apply(config_map("x", resourceVersion="1")).status == 409
    assert call.apply(config_map("x", resourceVersion="0")).status == 200
    assert call.apply(config_map("x", resourceVersion="")).status == 200


@pytest.mark.soak
def test_an_apply_with_a_uid_only_updates(call: Caller) -> None:
    refused = call.apply(config_map("x", uid="abc"))
    assert refused.status == 409
    assert "uid mismatch: the provided object specified uid abc" in refused.body["message"]


@pytest.mark.soak
def test_a_repeated_apply_changes_nothing(call: Caller) -> None:
    first = call.apply(config_map("x"))
    call.later(60)
    assert call.apply(config_map("x")).body == first.body


@pytest.mark.soak
def test_a_stale_write_is_409(call: Caller) -> None:
    call("POST", CONFIG_MAPS, config_map("x"))
    assert call("PUT", f"{CONFIG_MAPS}/x", config_map("x", resourceVersion="5")).status == 409
    stale = {"metadata": {"resourceVersion": "5"}}
    assert call("PATCH", f"{CONFIG_MAPS}/x", stale, content_type=MERGE).status == 409
    assert call("PUT", f"{CONFIG_MAPS}/x", config_map("x", uid="other")).status == 409


@pytest.mark.soak
def test_failed_json_patch_test_is_422(call: Caller) -> None:
    """The controller depends on the text of this message."""
    call("POST", CONFIG_MAPS, config_map("x"))
    failed = call("PATCH", f"{CONFIG_MAPS}/x", [{"op": "test", "path": "/data/a", "value": "9"}], content_type=JSON_PATCH)
    assert failed.body["message"] == "the server rejected our request due to an error in our request"
    assert (failed.status, failed.body["details"]) == (422, {})


@pytest.mark.soak
def test_a_dry_run_stores_nothing(call: Caller) -> None:
    before = call.store.revision
    assert call("POST", CONFIG_MAPS, config_map("x"), dryRun="All").status == 201
    assert call.apply(config_map("y"), dryRun="All").status == 201
    assert call.store.revision == before
    call("POST", CONFIG_MAPS, config_map("z"))
    before = call.store.revision
    patched = call("PATCH", f"{CONFIG_MAPS}/z", {"data": {"a": "2"}}, content_type=MERGE, dryRun="All")
    assert patched.body["data"] == {"a": "2"}
    assert call("DELETE", f"{CONFIG_MAPS}/z", dryRun="All").body["status"] == "Success"
    assert call.store.revision == before


@pytest.mark.soak
@pytest.mark.parametrize(
    ("validation", "status", "warnings"),
    [("Strict", 400, ()), ("Warn", 201, ('unknown field "x"',)), ("", 201, ('unknown field "x"',)), ("Ignore", 201, ())],
)
def test_unknown_fields_are_handled_by_the_field_validation_option(
    call: Caller, validation: str, status: int, warnings: tuple[str, ...]
) -> None:
    made = call("POST", CONFIG_MAPS, config_map("x") | {"x": 1}, fieldValidation=validation)
    assert (made.status, made.response.warnings) == (status, warnings)


@pytest.mark.soak
def test_duplicate_key_is_reported(call: Caller) -> None:
    body = b'{"metadata": {"name": "x"}, "data": {"a": "1", "a": "2"}}'
    assert call("POST", CONFIG_MAPS, body).response.warnings == ('duplicate field "data.a"',)
    assert (
        'strict decoding error: duplicate field "data.a"'
        in call("POST", CONFIG_MAPS, body, fieldValidation="Strict").body["message"]
    )


@pytest.mark.soak
def test_a_body_may_be_yaml(call: Caller) -> None:
    body = b"apiVersion: v1\nkind: ConfigMap\nmetadata: {name: x}\ndata: {day: 2021-01-01}\n"
    made = call("POST", CONFIG_MAPS, body, content_type="application/yaml")
    assert made.body["data"] == {"day": "2021-01-01"}
    assert call("PATCH", f"{CONFIG_MAPS}/x", body, content_type=APPLY, fieldManager="m").status == 200


@pytest.mark.soak
def test_a_body_that_is_too_large_is_413(call: Caller) -> None:
    assert call("POST", CONFIG_MAPS, b"x" * (3 * 1024 * 1024 + 1)).status == 413


# Deleting.


@pytest.mark.soak
def test_preconditions_guard_a_deletion(call: Caller) -> None:
    made = call("POST", CONFIG_MAPS, config_map("x"))
    refused = call("DELETE", f"{CONFIG_MAPS}/x", {"preconditions": {"uid": "other"}})
    assert refused.status == 409
    assert f"(other) does not match the UID in record ({made.body['metadata']['uid']})" in refused.body["message"]
    assert call("DELETE", f"{CONFIG_MAPS}/x", {"preconditions": {"resourceVersion": "1"}}).status == 409
    right = {"uid": made.body["metadata"]["uid"], "resourceVersion": str(made.version)}
    assert call("DELETE", f"{CONFIG_MAPS}/x", {"preconditions": right}).status == 200


@pytest.mark.soak
def test_finalizer_blocks_the_deletion_of_an_object(call: Caller) -> None:
    call("POST", CONFIG_MAPS, config_map("x", finalizers=["tests.example/held"]))
    held = call("DELETE", f"{CONFIG_MAPS}/x")
    assert held.body["metadata"]["deletionTimestamp"] == "2030-01-01T00:00:00Z"
    again = call("DELETE", f"{CONFIG_MAPS}/x")
    assert again.version == held.version
    freed = call("PATCH", f"{CONFIG_MAPS}/x", {"metadata": {"finalizers": None}}, content_type=MERGE)
    assert (freed.status, freed.version) == (200, held.version)
    assert call("GET", f"{CONFIG_MAPS}/x").status == 404


@pytest.mark.soak
def test_a_collection_is_deleted_by_its_selector(call: Caller) -> None:
    for name, labels in (("x", {"l": "1"}), ("y", {"l": "2"})):
        call("POST", CONFIG_MAPS, config_map(name, labels=labels))
    gone = call("DELETE", CONFIG_MAPS, labelSelector="l=1")
    assert [item["metadata"]["name"] for item in gone.body["items"]] == ["x"]
    assert call("GET", f"{CONFIG_MAPS}/y").status == 200


@pytest.mark.soak
@pytest.mark.parametrize("name", ["default", "kube-system", "kube-public"])
def test_system_namespaces_cannot_be_deleted(call: Caller, name: str) -> None:
    assert call("DELETE", f"{NAMESPACES}/{name}").status == 403


@pytest.mark.soak
def test_missing_namespace_is_named_in_the_404(call: Caller) -> None:
    refused = call("POST", f"{NAMESPACES}/nowhere/configmaps", config_map("x"))
    assert (refused.status, refused.body["details"]) == (404, {"name": "nowhere", "kind": "namespaces"})


# Lists.


def names(answer: Answer) -> list[str]:
    """The names in a list."""
    return [item["metadata"]["name"] for item in answer.body["items"]]


@pytest.mark.soak
def test_pages_of_a_list_come_from_one_snapshot(call: Caller) -> None:
    for name in "abcde":
        call("POST", CONFIG_MAPS, config_map(name, labels={"p": "1"}))
    first = call("GET", CONFIG_MAPS, limit=2)
    assert first.body["metadata"]["remainingItemCount"] == 4
    call("DELETE", f"{CONFIG_MAPS}/d")
    call("POST", CONFIG_MAPS, config_map("ca"))
    found, token = names(first), first.body["metadata"]["continue"]
    while token:
        page = call("GET", CONFIG_MAPS, limit=2, **{"continue": token})
        assert page.version == first.version
        found, token = found + names(page), page.body["metadata"].get("continue", "")
    assert found == ["a", "b", "c", "d", "e", "kube-root-ca.crt"]


@pytest.mark.soak
def test_list_with_a_selector_has_no_remaining_item_count(call: Caller) -> None:
    for name in "ab":
        call("POST", CONFIG_MAPS, config_map(name, labels={"p": "1"}))
    page = call("GET", CONFIG_MAPS, limit=1, labelSelector="p")
    assert names(page) == ["a"]
    assert "remainingItemCount" not in page.body["metadata"]


@pytest.mark.soak
def test_expired_continue_token_is_410(call: Caller) -> None:
    call("POST", CONFIG_MAPS, config_map("a"))
    token = call("GET", CONFIG_MAPS, limit=1).body["metadata"]["continue"]
    call("POST", CONFIG_MAPS, config_map("b"))
    call.store.forget()
    assert call("GET", CONFIG_MAPS, limit=1, **{"continue": token}).body["reason"] == "Expired"


@pytest.mark.soak
def test_list_honours_resource_version_match(call: Caller) -> None:
    then = call("POST", CONFIG_MAPS, config_map("a")).version
    call("POST", CONFIG_MAPS, config_map("b"))
    assert names(call("GET", CONFIG_MAPS, resourceVersion=then, resourceVersionMatch="Exact")) == ["a", "kube-root-ca.crt"]
    assert "b" in names(call("GET", CONFIG_MAPS, resourceVersion=then, resourceVersionMatch="NotOlderThan"))
    assert call("GET", CONFIG_MAPS, resourceVersion=99999).status == 504


@pytest.mark.soak
@pytest.mark.parametrize(
    ("query", "status"),
    [
        ({"resourceVersion": "abc"}, 400),
        ({"limit": "abc"}, 400),
        ({"continue": "xxx"}, 400),
        ({"resourceVersionMatch": "Exact"}, 422),
        ({"resourceVersionMatch": "Exact", "resourceVersion": "0"}, 422),
        ({"resourceVersionMatch": "x", "resourceVersion": "5"}, 422),
        ({"limit": "-1"}, 200),
    ],
)
def test_invalid_query_is_refused(call: Caller, query: dict[str, str], status: int) -> None:
    assert call("GET", CONFIG_MAPS, **query).status == status


# Watches.


@pytest.mark.soak
def test_watch_without_a_version_starts_with_the_existing_objects(call: Caller) -> None:
    call("POST", CONFIG_MAPS, config_map("a"))
    watch = call.watch(CONFIG_MAPS, fieldSelector="metadata.name=a")
    call("PATCH", f"{CONFIG_MAPS}/a", {"data": {"a": "2"}}, content_type=MERGE)
    call("DELETE", f"{CONFIG_MAPS}/a")
    assert list(events(watch)) == [("ADDED", "a"), ("MODIFIED", "a"), ("DELETED", "a")]


@pytest.mark.soak
def test_watch_continues_where_a_list_ended(call: Caller) -> None:
    listed = call("GET", CONFIG_MAPS)
    call("POST", CONFIG_MAPS, config_map("a"))
    watch = call.watch(CONFIG_MAPS, resourceVersion=listed.version)
    call("POST", CONFIG_MAPS, config_map("b"))
    assert list(events(watch)) == [("ADDED", "a"), ("ADDED", "b")]


@pytest.mark.soak
def test_watch_with_a_selector_reports_label_changes_as_added_and_deleted(call: Caller) -> None:
    call("POST", CONFIG_MAPS, config_map("a", labels={"l": "1"}))
    watch = call.watch(CONFIG_MAPS, labelSelector="l")
    for labels in ({"l": None}, {"other": "1"}, {"l": "2"}):
        call("PATCH", f"{CONFIG_MAPS}/a", {"metadata": {"labels": labels}}, content_type=MERGE)
    assert list(events(watch)) == [("ADDED", "a"), ("DELETED", "a"), ("ADDED", "a")]


@pytest.mark.soak
def test_an_expired_version_ends_a_watch_with_an_error(call: Caller) -> None:
    then = call.store.revision
    call("POST", CONFIG_MAPS, config_map("a"))
    call.store.forget()
    watch = call.watch(CONFIG_MAPS, resourceVersion=then)
    (line,) = watch.take(call.store.revision)
    assert b'"type":"ERROR"' in line
    assert b'"code":410' in line
    assert watch.ended


@pytest.mark.soak
def test_initial_events_end_with_a_bookmark(call: Caller) -> None:
    """`kubectl wait` needs the annotation on the bookmark."""
    watch = call.watch(CONFIG_MAPS, sendInitialEvents="true", allowWatchBookmarks="true", resourceVersionMatch="NotOlderThan")
    *_, last = watch.take(call.store.revision)
    assert b'"annotations":{"k8s.io/initial-events-end":"true"}' in last


@pytest.mark.soak
def test_bookmark_has_the_current_resource_version(call: Caller) -> None:
    watch = call.watch(CONFIG_MAPS)
    list(events(watch))
    call("POST", f"{NAMESPACES}/kube-system/configmaps", config_map("a"))
    assert list(events(watch)) == []
    now = call.store.revision
    assert f'"resourceVersion":"{now}"'.encode() in watch.bookmark(now)


@pytest.mark.soak
def test_watch_delivers_only_durable_changes(call: Caller) -> None:
    watch = call.watch(CONFIG_MAPS, resourceVersion=call.store.revision)
    durable = call.store.revision
    call("POST", CONFIG_MAPS, config_map("a"))
    assert list(watch.take(durable)) == []
    assert len(list(watch.take(durable + 1))) == 1


# Views.


@pytest.mark.soak
def test_partial_object_metadata_can_be_requested(call: Caller) -> None:
    call("POST", CONFIG_MAPS, config_map("a"))
    one = call("GET", f"{CONFIG_MAPS}/a", accept=METADATA)
    assert (one.body["kind"], "data" in one.body) == ("PartialObjectMetadata", False)
    listed = call("GET", CONFIG_MAPS, accept=METADATA_LIST, fieldSelector="metadata.name=none")
    assert (listed.body["kind"], listed.body["items"]) == ("PartialObjectMetadataList", None)
    assert call("GET", CONFIG_MAPS, accept=METADATA).status == 406
    assert call("DELETE", f"{CONFIG_MAPS}/a", accept=METADATA).body["kind"] == "Status"


@pytest.mark.soak
def test_a_table_has_columns_and_rows(call: Caller) -> None:
    call("POST", CONFIG_MAPS, config_map("a"))
    call.later(90)
    table = call("GET", CONFIG_MAPS, accept=f"{TABLE},application/json", fieldSelector="metadata.name=a")
    assert [column["name"] for column in table.body["columnDefinitions"]] == ["Name", "Data", "Age"]
    assert table.body["rows"][0]["cells"] == ["a", 1, "90s"]
    assert table.body["rows"][0]["object"]["kind"] == "PartialObjectMetadata"
    none = call("GET", f"{CONFIG_MAPS}/a", accept=TABLE, includeObject="None")
    assert none.body["rows"][0]["object"] is None


@pytest.mark.soak
def test_yaml_can_be_requested(call: Caller) -> None:
    answer = call("GET", f"{CONFIG_MAPS}/kube-root-ca.crt", accept="application/yaml")
    assert answer.response.content_type == "application/yaml"
    assert answer.body.startswith(b"apiVersion: v1\n")


@pytest.mark.soak
@pytest.mark.parametrize(
    ("accept", "status"),
    [
        ("", 200),
        ("*/*", 200),
        ("text/html", 406),
        ("application/vnd.kubernetes.protobuf", 406),
        ("application/vnd.kubernetes.protobuf,application/json", 200),
        ("application/json;as=Foo;g=meta.k8s.io;v=v1", 406),
        ("application/json;as=Table;v=v9;g=meta.k8s.io,application/json", 200),
    ],
)
def test_first_supported_media_type_is_used(call: Caller, accept: str, status: int) -> None:
    assert call("GET", CONFIG_MAPS, accept=accept).status == status


# Paths.


@pytest.mark.soak
@pytest.mark.parametrize(
    ("method", "path", "status"),
    [
        ("GET", "/nope", 404),
        ("GET", "/api/v1/nope", 404),
        ("GET", "/apis/apps/v9/foo", 404),
        ("GET", f"{NAMESPACES}/default/namespaces", 404),
        ("GET", f"{NAMESPACES}/default/nodes", 404),
        ("GET", "/api/v1/configmaps/x", 404),
        ("GET", f"{CONFIG_MAPS}/x/status", 404),
        ("PUT", CONFIG_MAPS, 405),
        ("POST", f"{CONFIG_MAPS}/x", 405),
        ("POST", "/api/v1/configmaps", 405),
        ("GET", "/apis/apps", 200),
        ("GET", "/version", 200),
        ("GET", "/api/", 200),
    ],
)
def test_unknown_path_is_404_and_unknown_verb_is_405(call: Caller, method: str, path: str, status: int) -> None:
    assert call(method, path, {} if method != "GET" else None).status == status


# Subresources.

DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"


def deployment(name: str) -> dict[str, Any]:
    labels = {"app": name}
    pod = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "c", "image": "i"}]}}
    return {"metadata": {"name": name}, "spec": {"replicas": 2, "selector": {"matchLabels": labels}, "template": pod}}


@pytest.mark.soak
def test_scale_subresource_is_read_and_written(call: Caller) -> None:
    call("POST", DEPLOYMENTS, deployment("d"))
    scale = call("GET", f"{DEPLOYMENTS}/d/scale")
    assert (scale.body["kind"], scale.body["spec"], scale.body["status"]["selector"]) == ("Scale", {"replicas": 2}, "app=d")
    written = call("PATCH", f"{DEPLOYMENTS}/d/scale", {"spec": {"replicas": 5}}, content_type=MERGE)
    assert written.body["spec"] == {"replicas": 5}
    now = call("GET", f"{DEPLOYMENTS}/d").body
    assert (now["spec"]["replicas"], now["metadata"]["generation"]) == (5, 2)
    assert call("PATCH", f"{DEPLOYMENTS}/d/scale", {"spec": {"replicas": -1}}, content_type=MERGE).status == 422


@pytest.mark.soak
def test_status_is_written_only_through_its_subresource(call: Caller) -> None:
    made = call("POST", DEPLOYMENTS, deployment("d") | {"status": {"replicas": 9}})
    assert made.body["status"].get("replicas") is None
    change = {"status": {"replicas": 1}, "spec": {"replicas": 7}}
    written = call("PATCH", f"{DEPLOYMENTS}/d/status", change, content_type=MERGE).body
    assert (written["status"]["replicas"], written["spec"]["replicas"]) == (1, 2)


@pytest.mark.soak
def test_service_account_token_authenticates(call: Caller) -> None:
    path = f"{NAMESPACES}/default/serviceaccounts/default/token"
    made = call("POST", path, {"spec": {"expirationSeconds": 3600}})
    token = made.body["status"]["token"]
    who = "/apis/authentication.k8s.io/v1/selfsubjectreviews"
    review = {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}
    assert (
        call("POST", who, review, token=token).body["status"]["userInfo"]["username"] == "system:serviceaccount:default:default"
    )
    call("DELETE", f"{NAMESPACES}/default/serviceaccounts/default")
    assert call("POST", who, review, token=token).status == 401


@pytest.mark.soak
def test_a_pod_can_be_evicted(call: Caller) -> None:
    pods = f"{NAMESPACES}/default/pods"
    call("POST", pods, {"metadata": {"name": "p"}, "spec": {"containers": [{"name": "c", "image": "i"}]}})
    assert call("POST", f"{pods}/p/eviction", {"metadata": {"name": "p"}}).status == 201
    assert call("GET", f"{pods}/p").status == 404


@pytest.mark.soak
def test_core_events_and_events_k8s_io_share_one_store(call: Caller) -> None:
    event = {
        "metadata": {"name": "e"},
        "involvedObject": {"kind": "Pod", "name": "p", "namespace": "default"},
        "message": "it happened",
        "type": "Normal",
        "reason": "Test",
    }
    call("POST", f"{NAMESPACES}/default/events", event)
    path = "/apis/events.k8s.io/v1/namespaces/default/events"
    seen = call("GET", f"{path}/e").body
    assert (seen["apiVersion"], seen["note"], seen["regarding"]["name"]) == ("events.k8s.io/v1", "it happened", "p")
    assert call("GET", path).body["items"][0]["note"] == "it happened"
