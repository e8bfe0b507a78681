"""Counts the runs of Helm for each instance when a Template with a chart is edited."""

import shlex
from collections.abc import Mapping
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from bench.arrivals import watching
from bench.run import Note, Run, prepared
from bench.shapes import Shape
from bench.slices import Lane
from bench.stand import CONFIG_MAPS, Process, concurrently, manifest_of
from bench.templates import GROUP, OPTIONS, install_family
from bench.versions import Version
from copyhold.apis.meta import Manifest
from tests.helm.assets import find as find_helm
from tests.support.charts import Repository, chart, served

SHAPE = Shape(True, 1, 2)
"""Each namespace has one instance of each chart. More instances would give the same counts."""

SECRET = """
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Chart.Name }}
  labels: {version: {{ .Chart.Version }}}
data:
"""
WORKLOAD = """
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Chart.Name }}}
data: {port: "{{ .Values.port }}", version: {{ .Chart.Version }}}
---
apiVersion: v1
kind: PodTemplate
metadata: {name: {{ .Chart.Name }}}
template:
  metadata: {annotations: {checksum: "{{ include (print .Template.BasePath "/secret.yaml") . | sha256sum }}"}}
  spec: {containers: [{name: db, image: db}]}
"""
RANDOM = "  password: {{ randAlphaNum 24 | b64enc }}\n"
KEPT = (
    '  password: {{ dig "data" "password" (randAlphaNum 24 | b64enc) (lookup "v1" "Secret" .Release.Namespace .Chart.Name) }}\n'
)
TOKEN = "  token: {{ randAlphaNum 24 | b64enc }}\n"
USER = "  user: YXBw\n"

CHARTS: Mapping[str, str] = {
    "no lookup": RANDOM + USER,
    "lookup": KEPT,
    "lookup and a random key": KEPT + TOKEN,
    "lookup and a random and a fixed key": KEPT + TOKEN + USER,
}
"""The keys of each chart's Secret."""

EDITS: Mapping[str, tuple[str, int]] = {"new values": ("1.0.0", 2), "new version": ("1.1.0", 2)}
"""The version and the port after each edit."""


async def measure(version: Version, note: Note, lane: Lane) -> None:
    """Measure one version of Copyhold."""
    repository = Repository()
    for title, keys in CHARTS.items():
        templates = {"secret.yaml": SECRET + keys, "workload.yaml": WORKLOAD}
        for number in ("1.0.0", "1.1.0"):
            repository.add(chart(_name(title), number, templates=templates), _name(title), number)

    with served(repository) as host, TemporaryDirectory(prefix="copyhold-bench-") as folder:
        log = Path(folder, "runs")
        options = (*OPTIONS, "--helm", str(_counting_helm(log)), "--chart-address", "127.0.0.1/32")
        async with prepared(version, SHAPE, lane) as run:
            await install_family(run.stand)
            async with run.controller(*options) as process:
                url, figures = f"http://127.0.0.1:{host.port}", {}
                await _apply(run, process, "ADDED", [*_templates(url, "1.0.0", 1), *_instances()])
                for edit, (number, port) in EDITS.items():
                    log.write_text("")
                    await _apply(run, process, "MODIFIED", _templates(url, number, port))
                    releases = log.read_text().split()
                    figures |= {f"{edit}: {title}": releases.count(_name(title)) / SHAPE.namespaces for title in CHARTS}
                process.check_tree(version.tree)
    note("An edit of a Template with a chart: runs of Helm for each instance", figures)


def _name(title: str) -> str:
    return title.replace(" ", "-")


def _counting_helm(log: Path) -> Path:
    """A program that appends its arguments, which include the name of the release, to the log, and then runs helm."""
    program = log.with_name("helm")
    program.write_text(f'#!/bin/sh\necho "$@" >> {shlex.quote(str(log))}\nexec {shlex.quote(str(find_helm()))} "$@"\n')
    program.chmod(0o700)
    return program


def _templates(url: str, number: str, port: int) -> list[Manifest]:
    templates = []
    for name in map(_name, CHARTS):
        repository = {"name": name, "version": number, "repoUrl": url}
        helm = {"chart": {"repository": repository}, "releaseName": name, "values": f"port: {port}"}
        templates.append(manifest_of(f"{GROUP}/v1alpha1", "Template", name) | {"resources": {"helm": helm}})
    return templates


def _instances() -> list[Manifest]:
    return [
        manifest_of(f"{GROUP}/v1alpha1", "TemplateInstance", name, namespace) | {"spec": {"template": name, "sync": True}}
        for name in map(_name, CHARTS)
        for namespace in SHAPE.names
    ]


async def _apply(run: Run, process: Process, event_type: str, manifests: list[Manifest]) -> None:
    """Apply the manifests, and wait until each instance has written its ConfigMap and the controller is idle."""
    settings = [each | {"kind": CONFIG_MAPS.kind} for each in _instances()]
    async with watching(run.stand, [CONFIG_MAPS], event_type) as arrivals:
        await arrivals.after(partial(concurrently, run.stand.apply, manifests), settings)
    await run.meter.idle(process, 1)
