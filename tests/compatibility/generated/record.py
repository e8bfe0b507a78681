"""Records `generated.tar.xz`: instances of a chart and of a Go template that generate passwords, keys and certificates.

The chart is saved beside the archive, so that an edit of the templates in `chart/` affects only later recordings.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

from tests.compatibility.controller import controller, load
from tests.compatibility.record_data import NAMESPACE, is_ready, record
from tests.compatibility.recordings import HERE
from tests.helm.assets import find
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.charts import Repository, chart, served

V1 = "templates.stakater.com/v1alpha1"
V2 = "templates.v2.stakater.com/v2alpha1"
CHART = {"name": "database", "version": "1.0.0"}
CHART_FILE = "generated-chart.tgz"

GO_TEMPLATE = """\
{{- $password := randAlphaNum 24 }}
{{- $key := genPrivateKey "ecdsa" }}
apiVersion: v1
kind: Secret
metadata: {name: NAME}
stringData:
  password: {{ $password | quote }}
  key: {{ $key | quote }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: NAME}
spec:
  selector:
    matchLabels: {app: NAME}
  template:
    metadata:
      labels: {app: NAME}
      annotations:
        checksum/secret: {{ print $password $key | sha256sum | quote }}
    spec:
      containers:
      - {name: database, image: "registry.example.com/database:1"}
"""

_SOLAR = {"matchLabels": {"copyhold.dev/tenant": "solar"}}
INSTANCES = (
    ref(V1, "TemplateInstance", "chart-v1", NAMESPACE) | {"spec": {"template": "chart-v1", "sync": True}},
    ref(V1, "ClusterTemplateInstance", "chart-all") | {"spec": {"template": "chart-all", "sync": True, "selector": _SOLAR}},
    ref(V2, "TemplateInstance", "chart-v2", NAMESPACE) | {"spec": {"templateRef": {"name": "chart-v2", "namespace": NAMESPACE}}},
    ref(V1, "TemplateInstance", "go-v1", NAMESPACE) | {"spec": {"template": "go-v1", "sync": True}},
    ref(V2, "TemplateInstance", "go-v2", NAMESPACE) | {"spec": {"templateRef": {"name": "go-v2", "namespace": NAMESPACE}}},
)
"""Each instance has a Template of the same name, and the names of its targets start with that name."""


@contextmanager
def chart_repository(packed: bytes) -> Iterator[str]:
    """Serve the chart on a free port of loopback, and yield the URL of the repository."""
    repository = Repository()
    repository.add(packed, **CHART)
    with served(repository) as host:
        yield f"http://127.0.0.1:{host.port}"


def _templates(url: str) -> list[Manifest]:
    def v1(name: str, **source: object) -> Manifest:
        return ref(V1, "Template", name) | {"resources": source}

    def v2(name: str, **source: object) -> Manifest:
        return ref(V2, "Template", name, NAMESPACE) | {"spec": {"sync": {"mode": "revert"}, **source}}

    v1_chart = {"repository": CHART | {"repoUrl": url}}
    return [
        v1("chart-v1", helm={"releaseName": "chart-v1", "chart": v1_chart}),
        v1("chart-all", helm={"releaseName": "chart-all", "chart": v1_chart}),
        v2("chart-v2", helm={"chart": {"repository": CHART | {"url": url}}}),
        v1("go-v1", gotemplate=GO_TEMPLATE.replace("NAME", "go-v1")),
        v2("go-v2", gotemplate=GO_TEMPLATE.replace("NAME", "go-v2")),
    ]


def _fill(url: str, api: Api, kubeconfig: Path) -> None:
    api.create(ref("v1", "Namespace", "copyhold-system")).expect(201)
    flags = ["--template-v2-service-account=platform/runner", f"--helm={find()}", "--chart-address=127.0.0.1"]
    with controller(api, kubeconfig, "stakater-v1", "stakater-v2", more=flags):
        load(api, HERE / "manifests/cluster/platform.yaml")
        for manifest in (*_templates(url), *INSTANCES):
            api.create(manifest).expect(201)
        for instance in INSTANCES:
            eventually(partial(is_ready, api, instance), timeout=60)


def record_generated(archive: Path) -> None:
    """Write the archive with the code of this checkout, and the chart beside it."""
    templates = {path.name: path.read_text() for path in sorted((HERE / "generated/chart").iterdir())}
    packed = chart(CHART["name"], CHART["version"], templates=templates)
    archive.with_name(CHART_FILE).write_bytes(packed)
    with chart_repository(packed) as url:
        record(archive, partial(_fill, url), "copyhold.manager.embedded")
