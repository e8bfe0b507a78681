"""The guide "Deploying Private Helm Charts": the credentials are in a Secret in the Template's namespace."""

import json

import pytest

from tests.scenario.stakater.v2.guides.manifests import create, instance_of
from tests.support.chart_hosts import Serve, Start
from tests.support.charts import Login, Registry, Repository, chart
from tests.support.missing_account import let_pass
from tests.support.templates import TemplateStage
from tests.support.v2 import conditions, config, message

pytestmark = pytest.mark.e2e

PATIENCE = 60
"""Seconds that helm may need on a busy machine."""

LOGIN = Login("deployer")

SECRET = """
apiVersion: v1
kind: Secret
metadata:
  name: ${name}
  namespace: ${home}
stringData: ${data}
"""

TEMPLATE = """
apiVersion: templates.v2.stakater.com/v2alpha1
kind: Template
metadata:
  name: ${name}
  namespace: ${home}
spec:
  targetNamespaces:
    explicit:
      allow:
        literal: ["*"]
  helm:
    chart:
      repository:
        url: ${url}
        name: ledger
        version: 3.1.0
        auth:
          secretRef:
            name: ${name}
"""


def private_url(serve: Serve, scheme: str) -> str:
    """Serve the chart from a repository or a registry that requires `LOGIN`."""
    host = Registry(LOGIN) if scheme == "oci" else Repository(LOGIN)
    host.add(chart("ledger", "3.1.0"), "finance/ledger" if scheme == "oci" else "ledger", "3.1.0")
    return f"{scheme}://127.0.0.1:{serve(host).port}{'/finance' if scheme == 'oci' else ''}"


def credentials(url: str, password: Login | None, docker: Login | None) -> str:
    """The content of a Secret with a user name and a password, with a Docker config, or with both."""
    data = {"username": password.username, "password": password.password} if password else {}
    if docker:
        data[".dockerconfigjson"] = json.dumps({"auths": {url.split("/")[2]: {"auth": docker.encoded}}})
    return json.dumps(data)


@pytest.mark.parametrize(
    ("scheme", "password", "docker"),
    [
        pytest.param("https", LOGIN, None, id="a repository"),
        pytest.param("oci", LOGIN, None, id="a registry", marks=pytest.mark.soak),
        pytest.param("oci", None, LOGIN, id="a Docker config"),
        pytest.param("oci", LOGIN, Login("other"), id="the password wins over the Docker config", marks=pytest.mark.soak),
    ],
)
def test_an_instance_in_another_namespace_needs_no_credentials(
    stage: TemplateStage, helm: Start, serve: Serve, scheme: str, password: Login | None, docker: Login | None
) -> None:
    stage.manager(charts=helm)
    team, url = stage.namespace("billing"), private_url(serve, scheme)
    _, template = create(stage, f"{SECRET}---{TEMPLATE}", name="ledger", url=url, data=credentials(url, password, docker))
    assert conditions(stage.phase(template, "Valid", PATIENCE))["SourceAccessible"] == ("True", "RepositoryReachable")
    stage.phase(instance_of(stage, template, "books", namespace=team), timeout=PATIENCE)
    assert stage.read(config("books-settings", team))["data"] == {"greeting": "hello"}


@pytest.mark.parametrize("scheme", ["https", pytest.param("oci", marks=pytest.mark.soak)])
def test_a_wrong_malformed_or_missing_secret_is_an_error_of_the_template(
    stage: TemplateStage, helm: Start, serve: Serve, scheme: str
) -> None:
    stage.manager(charts=helm)
    url = private_url(serve, scheme)
    create(stage, SECRET, name="wrong", data=credentials(url, Login("deployer", "wrong-horse"), None))
    create(stage, SECRET, name="malformed", data="{pass: wrong-horse}")
    for name, text in {"wrong": "unauthorized", "malformed": "has no credentials", "missing": "does not exist"}.items():
        (template,) = create(stage, TEMPLATE, name=name, url=url)
        live = stage.phase(template, "Error", PATIENCE)
        assert conditions(live)["SourceAccessible"] == ("False", "RepositoryUnreachable")
        said = message(live, "SourceAccessible")
        assert said.startswith("source access failed: failed to pull chart")
        assert text in said
        assert "wrong-horse" not in said
        assert "secret page" not in said


@pytest.mark.soak
def test_the_advice_for_a_chart_that_cannot_be_pulled_works(stage: TemplateStage, helm: Start, serve: Serve) -> None:
    def says(advice: str) -> None:
        stage.becomes(template, lambda live: advice in str(live.get("status")), PATIENCE)

    manager, url = stage.manager(), private_url(serve, "https")
    (template,) = create(stage, TEMPLATE, name="ledger", url=url)
    says("pass its path with --helm")
    manager.stop()
    manager = stage.manager(charts=helm)
    says("create it in the namespace of the Template")
    (secret,) = create(stage, SECRET, name="ledger", data="{other: key}")
    let_pass(stage, manager, template, 60)
    says("add the keys username and password")
    stage.api.merge_patch(secret, {"stringData": json.loads(credentials(url, LOGIN, None))}).expect(200)
    let_pass(stage, manager, template, 60)
    stage.phase(template, "Valid", PATIENCE)
