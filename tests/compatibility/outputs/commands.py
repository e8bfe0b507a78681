"""Runs every command that prints JSON on a new cluster, and lists the keys of the output as the lines of `json.txt`.

COMMAND PATH TYPE   such as `copyhold/plan .parents[].targets[].verb string`

The lines of `copyhold/run` are those of a permit's log lines (`.log`) and notifications (`.notification`).
"""

import json
import shlex
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from click.testing import CliRunner

import copyhold.testing
from copyhold.manager.cli.commands import main
from tests.compatibility.controller import RECEIVER, connect, controller, load
from tests.compatibility.features.record import is_reported
from tests.compatibility.folder import run_permit
from tests.compatibility.record_data import NAMESPACE, is_ready, permit, reaches
from tests.compatibility.recordings import HERE
from tests.support.api import Api, eventually, ref
from tests.support.chart_values import templates_as, values_flag
from tests.support.permit.activity import event, exported, lines
from tests.support.permit.ended import ended_permit
from tests.support.receiver import Receiver
from tests.support.stage import VERSION, config_map

TYPES = {dict: "object", list: "array", str: "string", int: "number", float: "number", bool: "boolean", type(None): "null"}
MAPS = ("labels", "annotations", "managedFields", "taken", "items[].data", "paramSchema", "params", "value", "export")
"""The paths below which the keys come from the input. The `export` in a notification is the output of `permit export`."""

MISSPELT = "{apiVersion: copyhold.dev/v1alpha1, kind: TenantResources, metadata: {name: misspelt}}"
CHANGES = f"-f {shlex.quote(str(HERE / 'outputs/changes.yaml'))}"
OF_PARENTS = (
    f"plan -o json {CHANGES}",
    "plan -o json -f -",  # reads MISSPELT
    f"render -o json {CHANGES} gtr/waves",
    "explain -o json gtr/app",
    "explain -o json -n solar-dev tr/refused",
    "explain -o json -n solar-dev rolebinding/team .roleRef.name",
    "explain -o json -n solar-dev configmap/refused",
    "explain -o json -n solar-dev configmap/leaving",
    "explain -o json -n solar-dev configmap/frozen",
    "explain -o json -n solar-dev configmap/frozen .data.size",
    f"explain -o json -n solar-dev configmap/frozen {CHANGES}",
)


def keys(value: Any, path: str = "") -> Iterator[str]:
    """Each path in a JSON value, with its type."""
    yield f"{path or '.'} {TYPES[type(value)]}"
    if isinstance(value, dict | list) and not path.endswith(MAPS):
        for key, child in value.items() if isinstance(value, dict) else enumerate(value):
            yield from keys(child, f"{path}.{key}" if isinstance(value, dict) else f"{path}[]")


def _printed(line: str, *more: str) -> set[str]:
    words = shlex.split(line)
    result = CliRunner().invoke(main, [*words, *more], input=MISSPELT)
    assert result.stdout.startswith("{"), f"copyhold {line}: {result.output}"
    command = "/".join(words[: 2 if words[0] in ("permit", "rollout") else 1])
    documents = result.stdout.splitlines() if result.stdout.startswith('{"') else [result.stdout]
    return {f"copyhold/{command} {key}" for document in documents for key in keys(json.loads(document))}


def _of_parents(api: Api, kubeconfig: Path) -> set[str]:
    leaving = ref(VERSION, "TenantResource", "leaving", NAMESPACE)
    instance = ref("templates.stakater.com/v1alpha1", "TemplateInstance", "frozen", NAMESPACE)
    for parent in (ref(VERSION, "GlobalTenantResource", "app"), leaving, instance):
        eventually(partial(is_ready, api, parent))
    eventually(
        lambda: api.get(ref(VERSION, "TenantResource", "refused", NAMESPACE)).body["status"]["processedItems"][0]["status"][
            "message"
        ]
    )
    api.delete(leaving).expect(200, 202)
    eventually(lambda: api.get(config_map("leaving", namespace=NAMESPACE)).body["metadata"]["deletionTimestamp"])
    flags = (f"--kubeconfig={kubeconfig}", values_flag(kubeconfig.parent, **templates_as("platform/runner")))
    return {key for line in OF_PARENTS for key in _printed(line, *flags)} | _printed("status -o json", flags[0])


def _of_permits(api: Api, kubeconfig: Path) -> set[str]:
    def printed(*lines: str) -> set[str]:
        return {
            key for line in lines for key in _printed(f"permit {line} -n {NAMESPACE} --as alice", f"--kubeconfig={kubeconfig}")
        }

    def reach(name: str, phase: str) -> None:
        reaches(api, permit(name), phase)
        eventually(partial(is_reported, api, permit(name)))

    eventually(partial(is_ready, api, ref(VERSION, "ResourcePermitTemplate", "reader", NAMESPACE)))
    request = "request reader -o json --param user=dave --duration 1h --reason incident"
    found = printed("templates -o json", f"{request} --dry-run", f"{request} --name first")
    reach("first", "Requested")
    run_permit(kubeconfig, "approve", "first", "--yes", "--message", "agreed")
    reach("first", "Active")
    found |= printed("extend first -o json --duration 1h --dry-run", "extend first -o json --duration 1h --name second")
    reach("second", "Requested")
    run_permit(kubeconfig, "deny", "second", "--message", "not again")
    reach("second", "Denied")
    eventually(lambda: api.get(permit("second")).body["status"]["keepUntil"])
    return found | printed("list -o json", "report -o json", "export first", "export")


def _of_rollouts(api: Api, kubeconfig: Path) -> set[str]:
    account = {"name": "runner", "namespace": "platform"}
    spec = {"serviceAccount": account, "rollout": {}, "resources": [{"targets": [config_map("rolled")]}]}
    parent = api.create(ref(VERSION, "GlobalTenantResource", "rolled") | {"spec": spec}).expect(201).body
    eventually(partial(is_ready, api, parent))
    return _printed("rollout history gtr/rolled -o json", f"--kubeconfig={kubeconfig}")


def _of_activity() -> set[str]:
    with TemporaryDirectory() as folder:
        (export := Path(folder, "permit.json")).write_bytes(lines(exported()))
        (log := Path(folder, "audit.log")).write_bytes(lines(event(verb="create", issues="a"), event(25, token="a")))
        (archive := Path(folder, "archive.json")).write_bytes(lines(ended_permit("incident", "shop", 10)))
        several = _printed("permit activity -A -o json", str(archive), f"--audit-log={log}")
        return several | _printed("permit activity -o json", str(export), f"--audit-log={log}")


def json_keys() -> set[str]:
    """All lines."""
    with copyhold.testing.cluster() as cluster, connect(cluster.kubeconfig) as api, Receiver().listen() as receiver:
        api.create(ref("v1", "Namespace", "copyhold-system")).expect(201)
        api.create(receiver.secret(RECEIVER)).expect(201)
        with controller(api, cluster.kubeconfig, "stakater-v1") as log:
            load(api, HERE / "manifests/cluster/platform.yaml", HERE / "outputs/cluster.yaml")
            found = _of_permits(api, cluster.kubeconfig) | _of_parents(api, cluster.kubeconfig)
            found |= _of_rollouts(api, cluster.kubeconfig) | _of_activity()
            count = sum(len(api.get(permit(name)).body["status"]["transitions"]) for name in ("first", "second"))
            eventually(lambda: len(receiver.ids()) == count)
            sent = [{"notification": each.json} for each in receiver.accepted]
            sent += [{"log": line} for line in log() if line["event"] == "permit"]
    found |= {f"copyhold/run {key}" for each in sent for key in keys(each)}
    return found | _printed("cel -o json x --var x=1") | _printed("cel -o json '1 +'")
