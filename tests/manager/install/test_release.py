"""`copyhold release` for one object: finding its parents, impersonation, and the result on a real server."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from copyhold.apis.kind import EVERY, parents
from copyhold.apis.meta import ACCOUNT_PREFIX, MANAGED, PARENT_PREFIX, PROTECTED, TARGET_PREFIX, Manifest
from copyhold.apis.problems import Forbidden, Invalid
from copyhold.manager.cli.commands import main
from copyhold.manager.client.leftovers.unlock import Administrator, check_parents, free, parents_of, whoami
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.kube.restmapper import resolve_kind
from tests.manager.admission.actors import Bench, field_manager
from tests.realserver.access import Access
from tests.support.api import Api
from tests.support.build import applied, entry, stored
from tests.support.names import fresh
from tests.support.policies import refused
from tests.support.real import connect
from tests.support.stage import Stage, config_map, group

# The parents of an object.


def test_labels_and_managed_fields_entries_name_the_parents() -> None:
    """An object that was restored from a backup has the labels but no entry."""
    live = stored(
        applied("u1"),
        entry("copyhold.dev/admission", {}),
        entry("kubectl", {}),
        labels={MANAGED: "true", f"{PARENT_PREFIX}u1": "created", f"{PARENT_PREFIX}u2": "created"},
        annotations={f"{ACCOUNT_PREFIX}u3": "system:serviceaccount:a:b", "note": "x"},
    )
    assert parents_of(live) == {
        "u1": "copyhold.dev/globaltenantresource/u1",
        "u2": "copyhold.dev/unknown/u2",
        "u3": "copyhold.dev/unknown/u3",
    }


def test_deleted_parents_are_distinguished_from_existing_ones() -> None:
    live = stored(applied("u1"), labels={f"{PARENT_PREFIX}u1": "created", f"{PARENT_PREFIX}u2": "created"})
    held = check_parents(live, {"u1": "GlobalTenantResource baseline", "u9": "TenantResource a/b"})
    assert (held.living, held.dead, held.proven) == ({"u1": "GlobalTenantResource baseline"}, ("u2",), frozenset({"u1"}))


# Impersonation.


def test_an_administrator_impersonates_themselves() -> None:
    assert Administrator("jane@example.com", ("ops", "system:authenticated")).headers("u1") == (
        "Impersonate-User: jane@example.com\r\n"
        "Impersonate-Group: ops\r\n"
        "Impersonate-Group: system:authenticated\r\n"
        "Impersonate-Extra-copyhold.dev%2Fparent: u1\r\n"
    )


@pytest.mark.parametrize("name", ["jane\r\nX-Evil: 1", "jané"])
def test_name_that_is_invalid_in_a_header_is_refused(name: str) -> None:
    with pytest.raises(Invalid, match="cannot be written into a header"):
        Administrator(name, ()).headers("u1")


# On a real server.


@pytest.fixture
def bench(api: Api, policies: tuple[Manifest, ...]) -> Iterator[Bench]:
    """A namespace with users, under Copyhold's policies."""
    made = Bench.build(api)
    yield made
    made.clear()


def call(*words: str, stdin: str | None = None) -> Result:
    """Run a command in this process."""
    return CliRunner().invoke(main, list(words), input=stdin, prog_name="copyhold")


def thing(bench: Bench) -> Manifest:
    """A ConfigMap with content."""
    return bench.object(data={"a": "1"})


def ours(manifest: Manifest) -> list[str]:
    """Copyhold's labels, annotations and managedFields entries on an object."""
    metadata = manifest["metadata"]
    keys = [*metadata.get("labels", {}), *metadata.get("annotations", {})]
    managers = [one["manager"] for one in metadata.get("managedFields", [])]
    return [word for word in (*keys, *managers) if "copyhold.dev/" in word]


@pytest.mark.essential
def test_object_of_a_deleted_parent_is_unlocked(bench: Bench, api: Api, kubeconfig: str) -> None:
    held = bench.held(thing(bench), parent="dead-1")
    name = held["metadata"]["name"]
    refused(api.merge_patch(held, {"data": {"a": "2"}}), "copyhold-protection")
    result = call("release", f"cm/{name}", "-n", bench.namespace, "--kubeconfig", kubeconfig, "--yes")
    assert result.exit_code == 0, result.output
    assert result.stdout.splitlines() == [
        f"ConfigMap {bench.namespace}/{name}: removing the labels and annotations of the deleted parent dead-1",
        f"ConfigMap {bench.namespace}/{name}: released",
    ]
    free_now = api.get(held).expect(200).body
    assert ours(free_now) == []
    assert free_now["data"] == {"a": "1"}
    api.merge_patch(held, {"data": {"a": "2"}}).expect(200)


def test_several_deleted_parents_are_released_at_once(bench: Bench, api: Api, kubeconfig: str) -> None:
    body = thing(bench)
    held = bench.held(body, parent="dead-1")
    bench.held(body, parent="dead-2")
    assert (
        call(
            "release", "ConfigMap", body["metadata"]["name"], "-n", bench.namespace, "--kubeconfig", kubeconfig, "--yes"
        ).exit_code
        == 0
    )
    assert ours(api.get(held).expect(200).body) == []


def test_releasing_twice_succeeds(bench: Bench, kubeconfig: str) -> None:
    body = bench.admin.create(thing(bench)).expect(201).body
    result = call("release", "configmaps", body["metadata"]["name"], "-n", bench.namespace, "--kubeconfig", kubeconfig)
    assert (result.exit_code, result.stdout) == (
        0,
        f"ConfigMap {bench.namespace}/{body['metadata']['name']}: nothing to remove\n",
    )


def test_yes_flag_is_required_without_a_terminal(bench: Bench, api: Api, kubeconfig: str) -> None:
    held = bench.held(thing(bench), parent="dead-1")
    result = call("release", "cm", held["metadata"]["name"], "-n", bench.namespace, "--kubeconfig", kubeconfig, stdin="y\n")
    assert result.exit_code == 2
    assert "add --yes" in result.stderr
    assert ours(api.get(held).expect(200).body) == ours(held)


def test_existing_parents_keep_their_metadata_unless_forced(bench: Bench, api: Api, kubeconfig: str, stage: Stage) -> None:
    parent = stage.global_resource("alive", group(config_map("x")), scope="None")
    uid = parent["metadata"]["uid"]
    body = thing(bench)
    held = bench.held(body, parent="dead-1")
    bench.held(body, parent=uid)
    words = ("release", "cm", held["metadata"]["name"], "-n", bench.namespace, "--kubeconfig", kubeconfig, "--yes")
    result = call(*words)
    assert result.exit_code == 0, result.output
    assert f"keeping the labels and annotations of GlobalTenantResource {parent['metadata']['name']}" in result.stdout
    kept = api.get(held).expect(200).body
    assert kept["metadata"]["labels"] == {MANAGED: "true", PROTECTED: "true", f"{PARENT_PREFIX}{uid}": "created"}
    assert kept["metadata"]["annotations"].keys() == {f"{ACCOUNT_PREFIX}{uid}", f"{TARGET_PREFIX}{uid}"}
    assert [word for word in ours(kept) if "/dead-1" in word] == []
    assert call(*words).exit_code == 0
    assert call(*words, "--force").exit_code == 0
    assert ours(api.get(held).expect(200).body) == []


@pytest.mark.parametrize("selection", ["cm/settings", "--all"])
def test_a_parent_that_arrives_during_the_question_keeps_its_metadata(
    bench: Bench, api: Api, kubeconfig: str, monkeypatch: pytest.MonkeyPatch, selection: str
) -> None:
    body = bench.object("settings", data={"a": "1"})
    bench.held(body, parent="dead-1")
    monkeypatch.setattr("copyhold.manager.cli.release.command.confirm", lambda *_, **__: bool(bench.held(body, parent="new-1")))
    result = call("release", selection, "-n", bench.namespace, "--kubeconfig", kubeconfig)
    assert result.exit_code == 0, result.output
    labels = api.get(body).expect(200).body["metadata"].get("labels")
    assert labels == {MANAGED: "true", PROTECTED: "true", f"{PARENT_PREFIX}new-1": "created"}


def test_missing_object_is_an_error(bench: Bench, kubeconfig: str) -> None:
    result = call("release", "cm", "absent", "-n", bench.namespace, "--kubeconfig", kubeconfig, "--yes")
    assert result.exit_code == 1
    assert result.stderr == f"copyhold: ConfigMap {bench.namespace}/absent does not exist: correct the name or the namespace\n"


@pytest.mark.parametrize(
    ("words", "code", "says"),
    [
        pytest.param(("gadget", "x"), 1, "gadget: the server has no such kind", id="no kind"),
        pytest.param(("configmap", "x"), 2, "ConfigMap is namespaced: add -n NAMESPACE", id="no namespace"),
    ],
)
def test_unknown_kind_and_missing_namespace_are_refused(
    server: Access, kubeconfig: str, words: tuple[str, str], code: int, says: str
) -> None:
    result = call("release", *words, "--kubeconfig", kubeconfig, "--yes")
    assert result.exit_code == code
    assert says in result.stderr


def test_error_names_the_missing_impersonation_permission(bench: Bench, server: Access, tmp_path: Path, stage: Stage) -> None:
    held = bench.held(thing(bench), parent="dead-1")
    account = stage.service_account("deployer")
    groups = sorted({kind.group for kind in parents(EVERY)})  # those of all API groups that the server serves
    stage.grant(account, [{"apiGroups": groups, "resources": ["*"], "verbs": ["list"]}])
    stage.grant(account, [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["*"]}])
    token = server.account_token(account.namespace, account.name)
    config = str(server.kubeconfig(tmp_path / "deployer", token=token))
    result = call("release", "cm", held["metadata"]["name"], "-n", bench.namespace, "--kubeconfig", config, "--yes")
    assert result.exit_code == 1, result.output
    assert "impersonate on users, groups and userextras/copyhold.dev/parent" in result.stderr
    assert ours(bench.admin.get(held).expect(200).body) == ours(held)


async def test_secret_is_released_without_reading_its_data(bench: Bench, server: Access, api: Api) -> None:
    secret = bench.object(kind="Secret", data={"a": "eA=="})
    held = bench.held(secret, parent="dead-1")
    cluster = connect(server)
    try:
        administrator = await whoami(cluster)
        assert administrator.user == "admin"
        assert "system:masters" in administrator.groups
        resource = await resolve_kind(cluster, "secrets")
        name = held["metadata"]["name"]
        assert await free(cluster, administrator, resource, bench.namespace, name, ["dead-1"], lambda _: False)
        assert not await free(cluster, administrator, resource, bench.namespace, name, ["dead-1"], lambda _: False)
    finally:
        await cluster.client.close()
    assert ours(api.get(held).expect(200).body) == []


async def test_refusal_by_protection_names_the_required_permissions(bench: Bench, server: Access) -> None:
    held = bench.held(thing(bench), parent="dead-1")
    cluster = connect(server)
    try:
        nobody = Administrator("nobody-at-all", ())
        resource = Resource("", "v1", "ConfigMap", "configmaps", True)
        with pytest.raises(Forbidden, match="impersonate on users, groups and userextras"):
            await free(cluster, nobody, resource, bench.namespace, held["metadata"]["name"], ["dead-1"], lambda _: False)
    finally:
        await cluster.client.close()


def test_field_manager_of_the_bench_belongs_to_copyhold() -> None:
    assert parents_of(stored(entry(field_manager(fresh()), {}))) != {}
