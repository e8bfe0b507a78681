"""Replicas of `copyhold run` as processes on their own control plane, each behind a recording proxy."""

import json
import os
import signal
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from time import monotonic
from typing import Any

import httpx
from prometheus_client.parser import text_string_to_metric_families

from tests.realserver.access import ControlPlane
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.checkouts import copyhold_in
from tests.support.controller_rbac import unlimited_base
from tests.support.manifests import manifests_in
from tests.support.names import fresh
from tests.support.proxy import LEASES, NAMESPACE, Proxy
from tests.support.rbac import bind, in_force
from tests.support.stage import GROUP, RBAC, VERSION
from tests.support.tether import tethered
from tests.support.timeouts import scaled

ROOT = Path(__file__).parents[2]
ACCOUNT = "copyhold"
RUNNER = "runner"
SHORT_LEASES = ("--leader-election-lease-duration=6s", "--leader-election-renew-deadline=5s", "--leader-election-retry-period=1s")
"""For tests that wait until the Leases of a killed or paused replica have expired."""


@dataclass
class Replica:
    """One process of `copyhold run`."""

    process: subprocess.Popen[bytes]
    log: Path
    proxy: Proxy
    name: str
    reusable: bool = False

    # Signals.

    def pause(self) -> None:
        """Send SIGSTOP, and wait until the requests that the process has sent are recorded."""
        self.process.send_signal(signal.SIGSTOP)
        eventually(lambda: _state(self.process.pid) == "T")
        self.proxy.caught_up()

    def wake(self) -> None:
        """SIGCONT."""
        self.process.send_signal(signal.SIGCONT)

    def kill(self) -> None:
        """Send SIGKILL."""
        self.process.kill()
        self.process.wait(scaled(10))

    def terminate(self, timeout: float = 20) -> int:
        """Send SIGTERM, and return the exit code."""
        self.process.terminate()
        return self.process.wait(scaled(timeout))

    @property
    def alive(self) -> bool:
        """True while the process has not ended."""
        return self.process.poll() is None

    # Output.

    def text(self) -> str:
        """All that it has written to stderr and stdout."""
        return self.log.read_text(errors="replace")

    def lines(self, event: str = "") -> list[Mapping[str, Any]]:
        """The parsed log lines, optionally only those with this event."""
        whole = self.text().rpartition("\n")[0].splitlines()
        lines: list[Mapping[str, Any]] = [json.loads(line) for line in whole if line]
        return [line for line in lines if not event or line["event"] == event]

    def told(self, event: str, timeout: float = 40) -> Mapping[str, Any]:
        """Wait until the replica has logged this event, and return the first such line."""

        def look() -> Mapping[str, Any] | None:
            found = self.lines(event)
            assert found or self.alive, f"{self.name} ended with code {self.process.returncode}: {self.text()}"
            return found[0] if found else None

        found = eventually(look, timeout=timeout)
        assert found is not None
        return found

    @property
    def address(self) -> str:
        """The address of its probes, once it listens."""
        return str(self.told("listening")["address"])

    def probe(self, path: str) -> tuple[int, str]:
        """The status and text of `/healthz`, `/readyz` or `/metrics`."""
        # Plain HTTP needs no CA bundle, and loading one is slow.
        answer = httpx.get(f"http://{self.address}{path}", verify=False, trust_env=False, timeout=scaled(10))
        return answer.status_code, answer.text

    def ready(self, timeout: float = 40) -> None:
        """Wait until the replica is ready."""
        self.told("running", timeout)

    def metric(self, series: str, /, **labels: str) -> float:
        """The sum of a series over all label values that are not given."""
        families = text_string_to_metric_families(self.probe("/metrics")[1])
        samples = (sample for family in families for sample in family.samples if sample.name == series)
        return sum(sample.value for sample in samples if labels.items() <= sample.labels.items())

    def leases(self) -> int:
        """The number of shards that the replica reports as its own."""
        return int(self.metric("copyhold_leases_held"))


def _state(pid: int) -> str:
    """The state of a process in /proc: R, S, T (stopped), Z and so on."""
    return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0]


def runs(pid: int) -> bool:
    """Whether a process with this ID exists and is not a zombie."""
    try:
        return _state(pid) != "Z"
    except FileNotFoundError, ProcessLookupError:  # the second, if the process is reaped between open and read
        return False


def children(pid: int) -> list[int]:
    """The running child processes."""
    return [int(child) for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]


def command(kubeconfig: Path, *options: str, source: Path = ROOT) -> list[str]:
    """The command line of a replica."""
    return tethered(*copyhold_in(source), "run", "--kubeconfig", str(kubeconfig), "--log-json", *options)


def environment() -> dict[str, str]:
    """The environment without the variables that would point a controller to another cluster."""
    return {name: value for name, value in os.environ.items() if name != "KUBECONFIG" and not name.startswith("KUBERNETES_")}


# The control plane.


@dataclass
class Place:
    """A control plane for the tests of one process, with the CRDs, the controller's ServiceAccount and an all-powerful runner."""

    server: ControlPlane
    api: Api
    folder: Path
    manager: str  # the token of the controller's ServiceAccount
    replicas: list[Replica] = field(default_factory=list)

    # Replicas.

    def kubeconfig(self, *, server: str = "", token: str = "") -> Path:
        """Write a kubeconfig for the controller. `server` and `token` override its values."""
        access = self.server.access
        path = access.kubeconfig(self.folder / fresh("kubeconfig"), token=token or self.manager)
        if server:
            config = json.loads(path.read_text())
            config["clusters"][0]["cluster"] = {"server": server}
            path.write_text(json.dumps(config))
        return path

    def replica(self, *options: str, proxy: Proxy | None = None, source: Path = ROOT, **variables: str) -> Replica:
        """Start a replica, optionally behind a prepared proxy. It runs until it is stopped or no test needs it.

        `source` is the folder of the code to run, and `variables` are added to its environment.
        """
        proxy = proxy or Proxy(self.server.access)
        name = fresh("replica")
        log = self.folder / f"{name}.log"
        arguments = command(
            self.kubeconfig(server=proxy.url),
            *("--listen", "127.0.0.1:0", "--identity", name, "--default-service-account", f"{self.home}/{RUNNER}"),
            *(["--may-impersonate=*/*"] if source == ROOT else []),
            *options,
            source=source,
        )
        with log.open("wb") as out:
            process = subprocess.Popen(
                arguments,
                cwd=source,
                env=environment() | variables,
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=subprocess.STDOUT,
            )
        self.replicas.append(Replica(process, log, proxy, name))
        return self.replicas[-1]

    def alive(self, number: int) -> list[Replica]:
        """Return `number` replicas that share all shards. Those of the previous test are reused if this method started them."""
        for replica in self.replicas:
            if not replica.alive:
                self._bury(replica)
        self.replicas = [replica for replica in self.replicas if replica.alive]
        kept = list(self.replicas)
        if len(kept) > number or not all(replica.reusable for replica in kept):
            self.end()
            kept = []
        found = kept + [self.replica(*SHORT_LEASES) for _ in range(number - len(kept))]
        for replica in found:
            replica.reusable = True
            replica.ready()
        self.settled(*found)
        return found

    def _bury(self, replica: Replica) -> None:
        """Forget a replica that has ended, and delete its member Lease, which a new replica would trust until it expires."""
        replica.proxy.close()
        for name in self.members(replica):
            self.api.request("DELETE", f"{LEASES}/{name}").expect(200, 404)

    def end(self) -> None:
        """Kill all replicas and delete their Leases, so that new replicas need not wait."""
        for replica in self.replicas:
            if replica.alive:
                replica.kill()
            replica.proxy.close()
        self.replicas.clear()
        self.api.request("DELETE", LEASES).expect(200)

    # Objects.

    @property
    def home(self) -> str:
        """The namespace of the runner."""
        return "copyhold-tests"

    def namespace(self, tenant: str) -> str:
        """Create a namespace of a Tenant, and return its name."""
        manifest = ref("v1", "Namespace", fresh("space"))
        manifest["metadata"]["labels"] = {f"{GROUP}/tenant": tenant}
        # A new API server refuses this until it has discovered the kind of a policy's parameters, for up to 30 seconds.
        name: str = eventually(lambda: self.api.create(manifest).expect(201), timeout=90).body["metadata"]["name"]
        return name

    def tenant(self) -> str:
        """Create a Tenant whose `plan` label is its own name, so that a parent can select only it. Returns the name."""
        name = fresh("tenant")
        manifest = ref(VERSION, "Tenant", name) | {"spec": {"owners": [{"kind": "User", "name": "alice"}]}}
        manifest["metadata"]["labels"] = {"plan": name}
        self.api.create(manifest).expect(201)
        return name

    def parent(self, tenant: str, *groups: Manifest, word: str = "parent", **spec: Any) -> Manifest:
        """Create a GlobalTenantResource for one Tenant, and return it."""
        spec = {"tenantSelector": {"matchLabels": {"plan": tenant}}, "resources": list(groups), **spec}
        body: Manifest = self.api.create(ref(VERSION, "GlobalTenantResource", fresh(word)) | {"spec": spec}).expect(201).body
        return body

    def edit(self, parent: Manifest, *groups: Manifest) -> None:
        """Replace the groups of a parent."""
        self.change(parent, resources=list(groups))

    def change(self, parent: Manifest, **spec: Any) -> None:
        """Change fields in the spec of a parent."""
        self.api.merge_patch(parent, {"spec": spec}).expect(200)

    def drop(self, *parents: Manifest) -> None:
        """Delete parents without waiting. After a takeover, their cleanup waits for one Lease duration."""
        for parent in parents:
            self.api.delete(parent).expect(200)

    def remove(self, *parents: Manifest) -> None:
        """Delete parents, and wait until they and their targets are deleted."""
        self.drop(*parents)
        self.gone(*parents)
        assert [name for parent in parents for name in self.targets(parent)] == []

    # The live state.

    def ready(self, *parents: Manifest, timeout: float = 30) -> None:
        """Wait until these parents are Ready for their current generation."""
        for parent in parents:
            eventually(partial(self._is_ready, parent), timeout=timeout)

    def _is_ready(self, parent: Manifest) -> bool:
        live = self.api.get(parent).expect(200).body
        status = live.get("status") or {}
        assert status.get("observedGeneration") == live["metadata"]["generation"], f"not observed: {status}"
        ready = status["conditions"][0]
        assert (ready["type"], ready["status"]) == ("Ready", "True"), ready
        return True

    def targets(self, parent: Manifest) -> dict[str, Manifest]:
        """The ConfigMaps with this parent's label, by `namespace/name`."""
        label = f"parent.{GROUP}/{parent['metadata']['uid']}"
        items = self.api.list("v1", "ConfigMap", labelSelector=label).expect(200).body["items"]
        return {f"{item['metadata']['namespace']}/{item['metadata']['name']}": item for item in items}

    def gone(self, *parents: Manifest, timeout: float = 40) -> None:
        """Wait until these parents do not exist."""
        for parent in parents:
            eventually(partial(self._is_gone, parent), timeout=timeout)

    def _is_gone(self, parent: Manifest) -> bool:
        self.api.get(parent).expect(404)
        return True

    def versions(self) -> dict[str, str]:
        """The resourceVersion of everything that the controller could write, except Leases and Events."""
        kinds = [
            ("v1", "ConfigMap"),
            ("v1", "Secret"),
            ("v1", "Namespace"),
            *((VERSION, kind) for kind in ("Tenant", "TenantResource", "GlobalTenantResource", "TargetRecord")),
            *(("admissionregistration.k8s.io/v1", f"ValidatingAdmissionPolicy{end}") for end in ("", "Binding")),
        ]
        return {
            f"{kind} {item['metadata'].get('namespace', '')}/{item['metadata']['name']}": item["metadata"]["resourceVersion"]
            for version, kind in kinds
            for item in self.api.list(version, kind).expect(200).body["items"]
        }

    def holders(self) -> dict[str, str]:
        """The holder of each shard's Lease, or an empty string, by the name of the Lease."""
        items = self.api.list("coordination.k8s.io/v1", "Lease", NAMESPACE).expect(200).body["items"]
        return {item["metadata"]["name"]: (item.get("spec") or {}).get("holderIdentity") or "" for item in items}

    def shards(self, replica: Replica) -> set[str]:
        """The shards whose Lease names this replica as its holder."""
        shards = {name: holder for name, holder in self.holders().items() if name.startswith("copyhold-shard-")}
        return {name for name, holder in shards.items() if holder.startswith(f"{replica.name}-")}

    def members(self, replica: Replica) -> set[str]:
        """The member Leases of this replica."""
        return {name for name in self.holders() if name.startswith(f"copyhold-member-{replica.name}-")}

    def settled(self, *replicas: Replica, timeout: float = 30) -> None:
        """Wait until the Leases and the metrics show that these replicas share all shards evenly."""

        def look() -> bool:
            held = {replica.name: len(self.shards(replica)) for replica in replicas}
            told = {replica.name: replica.leases() for replica in replicas}
            assert held == told, f"Leases {held}, metrics {told}"
            assert sum(held.values()) == 4, f"Leases {held}"
            assert max(held.values()) - min(held.values()) <= 1, f"Leases {held}"
            return True

        eventually(look, timeout=timeout)


@contextmanager
def place(server: ControlPlane, folder: Path) -> Iterator[Place]:
    """A control plane with everything that `copyhold run` needs."""
    access = server.access
    with Api(access.url, access.ca, access.token) as api:
        install(api)
        prepared = Place(server, api, folder, access.account_token(NAMESPACE, ACCOUNT, seconds=7200))
        _almighty(prepared)
        try:
            yield prepared
        finally:
            prepared.end()


def install(api: Api) -> None:
    """Apply `deploy/crds` and `deploy/manager` without the limit on impersonation, and wait until the CRDs are served."""
    files = sorted((ROOT / "deploy/crds").glob("*.yaml"))
    manifests = [*(manifest for file in files for manifest in manifests_in(file.read_text())), *unlimited_base()]
    for manifest in manifests:
        api.apply(manifest, force=True).expect(200, 201)
    in_force(api, *manifests)
    for manifest in manifests:
        if manifest["kind"] == "CustomResourceDefinition":
            path = f"/apis/{GROUP}/v1alpha1/{manifest['spec']['names']['plural']}"
            eventually(lambda path=path: api.request("GET", path).status == 200)  # type: ignore[misc]


def _almighty(prepared: Place) -> None:
    api = prepared.api
    api.create(ref("v1", "Namespace", prepared.home)).expect(201)
    api.create(ref("v1", "ServiceAccount", RUNNER, prepared.home)).expect(201)
    binding = ref(f"{RBAC}/v1", "ClusterRoleBinding", f"{prepared.home}-{RUNNER}") | {
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "cluster-admin"},
        "subjects": [{"kind": "ServiceAccount", "name": RUNNER, "namespace": prepared.home}],
    }
    bind(api, binding)


def lasts(seconds: float, true: Callable[[], object]) -> None:
    """Assert by polling that a condition stays true for `seconds`."""
    deadline = monotonic() + seconds
    tick = threading.Event()
    while monotonic() < deadline:
        true()
        tick.wait(0.25)


def failed_start(kubeconfig: Path, *options: str, timeout: float = 60) -> tuple[int, Sequence[str]]:
    """Run a replica that cannot start. Returns its exit code and its output lines."""
    ended = subprocess.run(
        command(kubeconfig, *(options or ("--listen", ""))),
        cwd=ROOT,
        env=environment(),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=scaled(timeout),
        check=False,
    )
    return ended.returncode, (ended.stdout + ended.stderr).splitlines()


def uninstalled(kubeconfig: Path, *options: str, timeout: float = 60) -> tuple[int, str]:
    """Run `copyhold uninstall`. Returns its exit code and its output."""
    ended = subprocess.run(
        tethered(sys.executable, "-m", "copyhold", "uninstall", "--kubeconfig", str(kubeconfig), *options),
        cwd=ROOT,
        env=environment(),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=scaled(timeout),
        check=False,
    )
    return ended.returncode, ended.stdout + ended.stderr
