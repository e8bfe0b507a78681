"""How often helm runs for a new API and for an edit."""

import pytest

from copyhold.apis.meta import KEEP_GENERATED
from copyhold.manager.render.helm.charts import Charts
from tests.scenario.cases import widgets
from tests.support.api import ref
from tests.support.stakater import generating_charts
from tests.support.stakater.generating_charts import LOOKUP, SECRET, WITHOUT_LOOKUP, if_widgets, publish

__all__ = ["publish"]

pytestmark = pytest.mark.e2e

USER = "  user: YXBw\n"
PORT = "  port: {{ .Values.port | toString | b64enc }}\n"
CA = '  ca.crt: {{ (genCA "db" 1).Cert | b64enc }}\n'
LABELLED = SECRET.replace("{name: db}", "{name: db, labels: {version: {{ .Chart.Version }}}}")
OTHER_SECRET = "apiVersion: v1\nkind: Secret\nmetadata: {name: other}\ndata:\n"
SETTINGS = generating_charts.SETTINGS.partition("  checksum:")[0]
WORKLOAD = """
apiVersion: v1
kind: PodTemplate
metadata: {name: db}
template:
  metadata: {annotations: {checksum: "{{ include (print .Template.BasePath "/secret.yaml") . | sha256sum }}"}}
  spec: {containers: [{name: db, image: db}]}
"""

CHARTS = {
    # the Secret, another file, the keys that `lookup` does not keep, and the runs for new values and for a new version
    "nothing-generated": (WITHOUT_LOOKUP.replace("randAlphaNum 24", '"fixed"'), "", set(), [2, 2]),
    "no-lookup": (WITHOUT_LOOKUP + CA + USER, "", {"password", "ca.crt"}, [2, 2]),
    "lookup": (SECRET, "", set(), [2, 2]),
    "lookup-of-another-object": (SECRET.replace('"db")', '"absent")') + USER, "", {"password"}, [2, 2]),
    "lookup-and-version-label": (LABELLED, WORKLOAD, set(), [2, 2]),
    "lookup-and-certificate": (LABELLED + CA, WORKLOAD, {"ca.crt"}, [2, 2]),
    "lookup-and-fixed-secret": (SECRET, OTHER_SECRET + USER, set(), [2, 2]),
    "lookup-and-fixed-key": (LABELLED + USER, WORKLOAD, set(), [3, 3]),
    "lookup-certificate-and-fixed-key": (LABELLED + CA + USER, WORKLOAD, {"ca.crt"}, [3, 3]),
    "lookup-and-edited-key": (SECRET + PORT, "", {"port"}, [5, 3]),
    "rendered-once": (f"{{{{ if not {LOOKUP} }}}}{WITHOUT_LOOKUP}{{{{ end }}}}", "", set(), [4, 4]),
}


@pytest.fixture
def runs(monkeypatch):
    """Gets one entry for each run of helm for an instance. A v2 Template has one more of its own."""
    runs = []
    render = Charts.render_anew

    async def counting(*arguments, **options):
        runs.append(1)
        return await render(*arguments, **options)

    monkeypatch.setattr(Charts, "render_anew", counting)
    return runs


def test_an_unrelated_crd_runs_no_helm_and_writes_nothing(stage, publish, runs):
    database = publish("v1", monitored='.Capabilities.APIVersions.Has "monitoring.example.com/v1"').install()
    stage.managers[0].idle()
    stored = database.renderings()
    runs.clear()
    widgets.install(stage, widgets.definition(stage, widgets.version()))
    database.restart()
    assert (len(runs), database.renderings() == stored) == (0, True)


@pytest.mark.soak
def test_a_chart_follows_an_api_that_it_reads_through_tpl(stage, publish):
    optional = if_widgets(stage, "{apiVersion: v1, kind: ConfigMap, metadata: {name: optional}}")
    database = publish("v1", other=f"{{{{ tpl `{optional}` . }}}}").install()
    before = database.content()
    widgets.install(stage, widgets.definition(stage, widgets.version()))
    database.restart()
    stage.read(ref("v1", "ConfigMap", "optional", database.space))
    assert database.content() == before


def set_version(database):
    database.edit_template(helm={"chart": {"repository": {"version": "1.1.0"}}})
    database.shows(version="1.1.0")


@pytest.mark.parametrize(
    ("kind", "name"),
    [
        ("v1", "lookup-and-certificate"),
        *(pytest.param(kind, "lookup-and-certificate", marks=pytest.mark.soak) for kind in ("cluster", "legacy")),
        *(pytest.param("v2", name, marks=pytest.mark.soak) for name in CHARTS),
    ],
)
def test_the_runs_for_an_edit(stage, publish, runs, kind, name):
    secret, other, replaced, expected = CHARTS[name]
    database = publish(kind, secret, other, settings=SETTINGS).install()
    stage.managers[0].idle()
    if replaced - {"port"}:  # the edit would wait
        database.keep()
    before = database.values()
    runs.clear()
    database.set_port("6432")
    for_values = len(runs)
    set_version(database)
    assert {key for key, value in database.values().items() if value != before[key]} == replaced & {"port"}
    assert [for_values, len(runs) - for_values] == expected


@pytest.mark.soak
def test_two_runs_keep_a_certificate_on_request(stage, publish, runs):
    database = publish("v2", LABELLED + CA, WORKLOAD, settings=SETTINGS).install()
    before = database.values()
    database.annotate(KEEP_GENERATED, "true")
    database.set_port("6432")
    runs.clear()
    set_version(database)
    assert (database.values(), database.warning(), len(runs)) == (before, "", 2)


@pytest.mark.soak
def test_a_password_is_kept_on_request_if_a_new_version_stops_using_it(stage, publish):
    database = publish("v2", LABELLED.replace(LOOKUP, f'(ternary {LOOKUP} dict (eq .Chart.Version "1.0.0"))')).install()
    before = database.values()
    database.annotate(KEEP_GENERATED, "true")
    set_version(database)
    assert database.values() == before
