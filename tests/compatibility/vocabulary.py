"""Lists the words of this checkout that alerts, dashboards, scripts and links depend on, as the lines of `vocabulary.txt`.

flag COMMAND OPTION       a short option; `surface.txt` has the long ones
metric NAME TYPE LABELS   a metric, with its labels in alphabetical order
reason PLACE WORD         a reason, or a condition type, phase or verb that is defined beside the reasons
route METHOD PATH         a page of the web console
"""

import ast
import re

from copyhold.apis.kind import EVERY
from copyhold.apis.meta import Ref
from copyhold.manager.cli.console.server import ROUTES
from copyhold.manager.stakater.metrics import TemplateMetrics
from copyhold.manager.telemetry.metrics import Metrics, Share
from tests.compatibility.recordings import ROOT
from tests.compatibility.surface import flags

REASONS = {
    "common": ("apis/reasons.py",),
    "parent": ("manager/reconcile/report/conditions.py", "manager/reconcile/report/ready.py", "policy/rollout/progress.py"),
    "plan": ("policy/plan/decision.py", "manager/client/planner/plan_report.py"),
    "permit": (
        "policy/permits/status/reasons.py",
        "manager/permits/controller/activate.py",
        "manager/permits/controller/prepare.py",
    ),
    "permit-status": ("apis/copyhold/permitstatus.py",),
    "v1-instance": ("policy/stakater/v1status.py", "policy/stakater/frozen.py", "manager/stakater/v1/report.py"),
    "v2-instance": ("policy/stakater/v2status.py", "apis/stakater/v2status.py"),
    "v2-template": ("policy/stakater/v2template.py",),
}
"""The files that define the words of each place. If a word moves to another file, add that file to its place."""

OTHER_WORDS = {"True", "False", "Unknown", "Secret", "ConfigMap", "ResourcePermitTemplate"}
"""Strings in these files that are statuses or kinds."""


def _words(file: str) -> set[str]:
    nodes = ast.walk(ast.parse((ROOT / file).read_text()))
    strings = {node.value for node in nodes if isinstance(node, ast.Constant) and isinstance(node.value, str)}
    return {each for each in strings if re.fullmatch(r"[A-Z][a-z][A-Za-z0-9]*", each)} - OTHER_WORDS


def reasons() -> set[str]:
    """Every capitalized word that is a string in these files. Many reasons are in no enum, so the source is read."""
    return {f"reason {place} {word}" for place, files in REASONS.items() for file in files for word in _words(file)}


def metrics() -> set[str]:
    """The metrics of a controller that serves all API groups, without those of the Prometheus client itself."""
    own = Metrics()
    TemplateMetrics(own.registry, EVERY)
    own.parent(Ref("copyhold.dev", "v1alpha1", "TenantResource", "a", "b"), Share({"Ready": True}, rollout={"updated": 1}))
    lines = set()
    # A metric without series shows its labels nowhere, and the client has no public way to ask for them.
    for collector in own.registry._collector_to_names:
        for family in collector.collect():
            labels = {*getattr(collector, "_labelnames", ()), *(label for sample in family.samples for label in sample.labels)}
            lines.add(f"metric {family.name} {family.type} {','.join(sorted(labels - {'le'}))}".rstrip())
    return {line for line in lines if not line.startswith("metric process_")}


def routes() -> set[str]:
    """The paths below the console's address."""
    return {f"route {method} {path}" for method, path, _ in ROUTES if ".*" not in path}


def vocabulary() -> set[str]:
    """All lines."""
    return flags("-[^-]") | metrics() | reasons() | routes()
