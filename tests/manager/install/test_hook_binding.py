"""The chart's Job deletes its own binding, and does not uninstall a later installation."""

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from click.testing import CliRunner

from copyhold.apis.problems import Unavailable
from copyhold.manager.cli.commands import main
from copyhold.manager.cli.uninstall.hook_binding import bound_to_installation
from copyhold.manager.kube.client import ApiCluster
from copyhold.policy.kube.hook_job import is_hook_binding, is_left_over
from tests.realserver.access import Access
from tests.support.api import Api, Manifest, ref
from tests.support.embedded import EmbeddedServer
from tests.support.manager.uninstall import within

RBAC = "rbac.authorization.k8s.io"
ACCOUNT = {"kind": "ServiceAccount", "namespace": "default", "name": "hook"}
BINDING = ref(f"{RBAC}/v1", "ClusterRoleBinding", "hook") | {
    "metadata": {"name": "hook", "annotations": {"helm.sh/hook": "pre-delete"}},
    "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "cluster-admin"},
    "subjects": [ACCOUNT],
}
ROLE = ref(f"{RBAC}/v1", "ClusterRole", "copyhold-manager")
POD = {"restartPolicy": "Never", "containers": [{"name": "uninstall", "image": "copyhold"}]}
JOB = ref("batch/v1", "Job", "hook", "default") | {"spec": {"template": {"spec": POD}}}


@pytest.fixture(scope="module")
def access() -> Iterator[Access]:
    """A separate cluster, in which each object is older than the next one."""
    with EmbeddedServer(ticking=True) as server:
        yield server.access


@pytest.fixture
def api(access: Access) -> Iterator[Api]:
    with Api(access.url, access.ca, access.token) as api:
        yield api
        for each in (JOB, BINDING, ROLE):
            api.delete(each, propagation="Background").expect(200, 404)


def run_as_hook(access: Access, step: Callable[[], object]) -> None:
    async def work(cluster: ApiCluster) -> None:
        async with bound_to_installation(cluster, "default", "hook", pytest.fail):
            step()

    within(access, work)


def create(api: Api, *manifests: Manifest) -> None:
    for each in manifests:
        api.create(each).expect(201)


def test_a_job_from_the_second_of_the_installation_belongs_to_it() -> None:
    created = {"metadata": {"creationTimestamp": "2026-01-01T00:00:00Z"}}
    assert not is_left_over(created, created)


@pytest.mark.parametrize("subjects", [None, [ACCOUNT | {"namespace": "other"}], [ACCOUNT, {"kind": "User", "name": "alice"}]])
def test_a_binding_for_other_subjects_is_not_the_jobs(subjects: list[Manifest] | None) -> None:
    assert not is_hook_binding(BINDING | {"subjects": subjects}, "default", "hook")


@pytest.mark.e2e
@pytest.mark.parametrize(
    ("order", "code", "text"),
    [
        pytest.param((ROLE, BINDING, JOB), 0, "kept: 0 parents", id="its own installation"),
        pytest.param((BINDING, JOB), 0, "kept: 0 parents", id="a partly deleted installation"),
        pytest.param((BINDING, JOB, ROLE), 1, "belongs to an earlier installation", id="a later installation"),
    ],
)
def test_the_command_deletes_the_binding(
    access: Access, api: Api, tmp_path: Path, order: tuple[Manifest, ...], code: int, text: str
) -> None:
    create(api, *order)
    options = ["--keep-parents", "--yes", "--hook-job=hook", "--namespace=default"]
    result = CliRunner().invoke(main, ["uninstall", *options, f"--kubeconfig={access.kubeconfig(tmp_path / 'admin')}"])
    assert (result.exit_code, text in result.output) == (code, True), result.output
    api.get(BINDING).expect(404)


def test_the_installation_owns_the_binding_until_a_failure_deletes_it(access: Access, api: Api) -> None:
    create(api, ROLE, BINDING, JOB)

    def fail() -> None:
        [owner] = api.get(BINDING).body["metadata"]["ownerReferences"]
        assert owner["uid"] == api.get(ROLE).body["metadata"]["uid"]
        raise Unavailable("no answer")

    with pytest.raises(Unavailable):
        run_as_hook(access, fail)
    api.get(BINDING).expect(404)


def test_the_binding_of_the_next_job_stays(access: Access, api: Api) -> None:
    create(api, ROLE, BINDING, JOB)
    run_as_hook(access, lambda: (api.delete(BINDING).expect(200), create(api, BINDING)))
    api.get(BINDING).expect(200)


def test_an_administrators_own_binding_is_unchanged(access: Access, api: Api) -> None:
    create(api, ROLE, JOB)
    before = api.create(BINDING | {"metadata": {"name": "hook"}}).expect(201).body
    run_as_hook(access, lambda: None)
    assert api.get(BINDING).body == before
