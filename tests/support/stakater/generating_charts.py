"""Charts that generate values."""

from collections.abc import Callable

import pytest

from tests.scenario.stakater.generated.database import Database
from tests.support.chart_hosts import Serve, Start
from tests.support.charts import Repository, chart
from tests.support.templates import TemplateStage

LOOKUP = '(lookup "v1" "Secret" .Release.Namespace "db")'
SECRET = """
apiVersion: v1
kind: Secret
metadata: {name: db}
data:
  password: {{ dig "data" "password" (randAlphaNum 24 | b64enc) LOOKUP }}
""".replace("LOOKUP", LOOKUP)
WITHOUT_LOOKUP = SECRET.replace(LOOKUP, "dict")
SETTINGS = """
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data:
  port: "{{ .Values.port }}"
  version: {{ .Chart.Version }}
  checksum: "{{ include (print .Template.BasePath "/secret.yaml") . | sha256sum }}"
"""

Publish = Callable[..., Database]


@pytest.fixture
def publish(stage: TemplateStage, helm: Start, serve: Serve) -> Publish:
    """Publishes two versions of a chart, and creates its Template. `shown` are expressions that the ConfigMap prints."""

    def publish(kind: str, secret: str = SECRET, other: str = "", settings: str = SETTINGS, **shown: str) -> Database:
        settings += "".join(f"  {key}: {{{{ {expression} | quote }}}}\n" for key, expression in shown.items())
        templates = {"secret.yaml": secret, "settings.yaml": settings, "other.yaml": other}
        repository = Repository()
        for version in ("1.0.0", "1.1.0"):
            repository.add(chart("db", version, templates=templates), "db", version)
        url = f"https://127.0.0.1:{serve(repository).port}"
        stage.manager(charts=helm)
        return Database(stage, kind, repository=url)

    return publish


def if_widgets(stage: TemplateStage, text: str, test: str = "") -> str:
    return f'{{{{ if {test} (.Capabilities.APIVersions.Has "{stage.mark}.test/v1/Widget") }}}}\n{text}\n{{{{ end }}}}'
