"""The recipes work as they are written. tests/node/test_tutorial.py runs them on a real control plane too."""

from contextlib import closing

import pytest
import yaml

from tests.docs.console import Step, Terminal, sections
from tests.docs.pages import DOCS, blocks
from tests.realserver.server import RealServer
from tests.support.api import Api, eventually, ref
from tests.support.docs.commands import environment as environment
from tests.support.docs.recipes import PAGE, follow_recipes


@pytest.mark.soak
def test_the_recipes_work_on_the_embedded_cluster(environment, tmp_path):
    """All recipes run in one session, to check that they work together."""
    with closing(Terminal(tmp_path, environment, tmp_path)) as terminal:
        terminal.run(Step("copyhold up", (), 0))
        follow_recipes(terminal)


@pytest.mark.soak
@pytest.mark.parametrize("guide", ["baseline.md", "restart.md"])
def test_a_guide_works_on_an_empty_cluster(environment, tmp_path, guide):
    [steps] = sections((DOCS / "guides" / guide).read_text(), whole=True)
    with closing(Terminal(tmp_path, environment, tmp_path)) as terminal:
        for step in (Step("copyhold up", (), 0), *steps):
            terminal.run(step)


@pytest.mark.soak
def test_the_admission_policy_adds_the_pull_secret_and_keeps_the_others(kubectl):
    """The embedded cluster does not run MutatingAdmissionPolicies."""

    def pull_secrets(namespace="default", account="plain", annotations=None, **spec):
        pod = ref("v1", "Pod", "web", namespace)
        pod["metadata"]["annotations"] = annotations
        pod["spec"] = {"serviceAccountName": account, "containers": [{"name": "web", "image": "web:1"}], **spec}
        stored = api.create(pod, dryRun="All").expect(201).body
        return [secret["name"] for secret in stored["spec"].get("imagePullSecrets", ())]

    [policy] = [block.text for block in blocks(PAGE) if block.title == "pull-secret-policy.yaml"]
    own = {"imagePullSecrets": [{"name": "own"}]}
    accounts = [ref("v1", "ServiceAccount", "plain", namespace) for namespace in ("default", "kube-system")]
    with (
        RealServer(kubectl.parent, service_account_admission=True) as server,
        Api(server.access.url, server.access.ca, server.access.token) as api,
    ):
        for manifest in (*yaml.safe_load_all(policy), *accounts, ref("v1", "ServiceAccount", "builder", "default") | own):
            api.create(manifest).expect(201)
        eventually(lambda: pull_secrets() == ["registry"])
        assert pull_secrets(**own) == pull_secrets(account="builder") == ["own", "registry"]
        assert pull_secrets(imagePullSecrets=[{"name": "registry"}]) == ["registry"]
        assert pull_secrets("kube-system") == []
        assert pull_secrets(account="", annotations={"kubernetes.io/config.mirror": "a"}, nodeName="node") == []


def test_lines_of_code_have_fewer_than_eighty_characters():
    assert [line for block in blocks(PAGE) for line in block.text.splitlines() if len(line) >= 80] == []


def test_the_pull_secret_needs_at_most_twelve_lines():
    """The page's first file is the only one that the reader writes for this recipe."""
    [steps] = sections(PAGE, whole=True)
    assert len(next(step for step in steps if not isinstance(step, Step)).text.splitlines()) <= 12
