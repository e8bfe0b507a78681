"""Measures a Go template that ranges over all namespaces for each tenant, compared with the same loops in Python."""

from collections.abc import Callable
from datetime import UTC, datetime
from time import process_time
from typing import Any

from copyhold.manager.render import gotexts
from copyhold.manager.render.gotemplate.bounds import ExecutionBudget
from copyhold.manager.render.wire import WorkerLimits

TENANTS, NAMESPACES = 300, 3000

TEMPLATE = """\
{{ $owners := dict }}
{{ range $tenant := .parameters.tenants }}
  {{ $members := list }}
  {{ range $ns := $.parameters.namespaces }}
    {{ $labels := default dict (index $ns.metadata "labels") }}
    {{ $stage := dig "metadata" "annotations" "example.com/stage" "dev" $ns }}
    {{ $id := printf "%s/%s" $tenant.metadata.name $ns.metadata.name }}
    {{ $active := not (hasKey $ns.metadata "deletionTimestamp") }}
    {{ if and $active (hasKey $labels "tenant") (eq (index $labels "tenant") $tenant.metadata.name) }}
      {{ $members = append $members (printf "%s=%s" $id $stage) }}
      {{ $_ := set $owners $ns.metadata.name $tenant.metadata.name }}
    {{ end }}
  {{ end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $tenant.metadata.name }}
data:
  namespaces: {{ join "," $members | quote }}
{{ end }}
"""
"""No action trims its whitespace, so each inner iteration writes six blank lines."""


def parameters(tenants: int = TENANTS, namespaces: int = NAMESPACES) -> dict[str, list[dict[str, Any]]]:
    """Whole objects, as the API server lists them. The namespaces are divided evenly between the tenants."""
    return {
        "tenants": [_object("Tenant", f"tenant-{number}", {}) for number in range(tenants)],
        "namespaces": [
            _object("Namespace", f"space-{number}", {"tenant": f"tenant-{number % tenants}"}) for number in range(namespaces)
        ],
    }


def _object(kind: str, name: str, own: dict[str, str]) -> dict[str, Any]:
    labels = {"kubernetes.io/metadata.name": name, **own, **{f"example.com/label-{number}": "value" for number in range(5)}}
    annotations = {"example.com/stage": "prod", **{f"example.com/note-{number}": "text " * 10 for number in range(4)}}
    fields: dict[str, Any] = {
        "f:labels": {f"f:{key}": {} for key in labels},
        "f:annotations": {f"f:{key}": {} for key in annotations},
    }
    entry = {"apiVersion": "v1", "operation": "Apply", "time": "2026-01-01T00:00:00Z", "fieldsType": "FieldsV1"}
    metadata = {
        "name": name,
        "uid": "00000000-0000-0000-0000-000000000000",
        "resourceVersion": "1000",
        "creationTimestamp": "2026-01-01T00:00:00Z",
        "labels": labels,
        "annotations": annotations,
        "managedFields": [{**entry, "manager": manager, "fieldsV1": {"f:metadata": fields}} for manager in ("flux", "kubectl")],
    }
    rest = {"spec": {"finalizers": ["kubernetes"]}, "status": {"phase": "Active"}}
    return {"apiVersion": "v1", "kind": kind, "metadata": metadata, **rest}


def baseline(tenants: list[dict[str, Any]], namespaces: list[dict[str, Any]]) -> dict[str, str]:
    """The loops of `TEMPLATE` in Python. Returns `data.namespaces` of each ConfigMap, by its name."""
    owners, found = {}, {}
    for tenant in tenants:
        members = []
        for ns in namespaces:
            labels = ns["metadata"].get("labels") or {}
            stage = ns.get("metadata", {}).get("annotations", {}).get("example.com/stage", "dev")
            identifier = f"{tenant['metadata']['name']}/{ns['metadata']['name']}"
            active = "deletionTimestamp" not in ns["metadata"]
            if active and "tenant" in labels and labels["tenant"] == tenant["metadata"]["name"]:
                members.append(f"{identifier}={stage}")
                owners[ns["metadata"]["name"]] = tenant["metadata"]["name"]
        found[tenant["metadata"]["name"]] = ",".join(members)
    return found


def measure(say: Callable[[str], None]) -> None:
    """Print the CPU time of the template and of the baseline. The baseline runs before and after the template."""
    given, budget = parameters(), ExecutionBudget()
    job = {"name": "bench", "text": TEMPLATE, "data": {"parameters": given}, "missing_error": True, "secret": False}
    before = _seconds(lambda: baseline(**given))
    template = _seconds(lambda: gotexts.execute(job, datetime.now(UTC), WorkerLimits(), budget))
    python = (before + _seconds(lambda: baseline(**given))) / 2
    say(f"{TENANTS} x {NAMESPACES} iterations: {budget.limit - budget.steps:,} of {budget.limit:,} steps")
    say(f"CPU time: Go template {template:.1f} s, Python loops {python:.1f} s, ratio {template / python:.1f}")


def _seconds(work: Callable[[], object]) -> float:
    started = process_time()
    work()
    return process_time() - started
