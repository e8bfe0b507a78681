"""Starts and stops etcd, kube-apiserver and kube-controller-manager on loopback."""

import base64
import os
import secrets
import shutil
import socket
import subprocess
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta
from pathlib import Path
from signal import SIGCONT, SIGSTOP
from time import monotonic, sleep
from typing import Self

import httpx

from copyhold.manager.transport import pki
from tests.realserver.access import ADMIN, ORDINARY, Access, client, write_private
from tests.realserver.scratch import scratch
from tests.support.tether import tethered
from tests.support.timeouts import scaled

DEADLINE = scaled(60.0)
HOSTS = ("127.0.0.1", "localhost", "10.0.0.1", "kubernetes", "kubernetes.default", "kubernetes.default.svc")
CONTROLLERS = (
    "namespace-controller",
    "garbage-collector-controller",
    "serviceaccount-controller",
    "clusterrole-aggregation-controller",
    "endpointslice-controller",
    "root-ca-certificate-publisher-controller",
)


class NotReady(Exception):
    """The control plane did not start. The message ends with the log of the failed program."""


class _PortTaken(NotReady):
    """Another process took a chosen port before it was used."""


class RealServer:
    """A private control plane that runs within the `with` block.

    When the block starts, the server responds, the aggregated roles are filled, and namespaces get their ServiceAccounts. On
    Linux, the processes end with the thread that entered the block, even if it is killed.

    There are no nodes, and only the controllers in `CONTROLLERS` run. Pods stay Pending, and Deployments create nothing.
    """

    access: Access
    etcd_url: str

    def __init__(
        self,
        programs: Path,
        *,
        apiserver: Sequence[str] = (),
        controller_manager: Sequence[str] = (),
        service_account_admission: bool = False,
    ) -> None:
        self._programs = programs
        self._apiserver = apiserver if service_account_admission else ["--disable-admission-plugins=ServiceAccount", *apiserver]
        self._controller_manager = controller_manager
        self._processes: dict[str, subprocess.Popen[bytes]] = {}

    def __enter__(self) -> Self:
        with ExitStack() as stack:
            self._folder = stack.enter_context(scratch())
            stack.callback(self._kill)
            self.access = self._start(attempts=3)
            self._stack = stack.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        # The data is disposable, so no graceful shutdown is needed.
        self._stack.close()

    def failed(self) -> str | None:
        """Return the log of a process that has exited, or None while all run."""
        for name, process in self._processes.items():
            if process.poll() is not None:
                return f"{name} ended with code {process.returncode}:\n{self._tail(name)}"
        return None

    @property
    def pids(self) -> list[int]:
        """The process IDs of etcd and kube-apiserver."""
        return [self._processes[name].pid for name in ("etcd", "kube-apiserver")]

    def signal(self, name: str, number: int) -> None:
        """Send a signal to one of the programs, as `signal.SIGSTOP` to "kube-apiserver"."""
        self._processes[name].send_signal(number)

    def restart(self, name: str) -> None:
        """Kill one of the programs and restart it with its data and address, without waiting until it is ready."""
        process = self._processes[name]
        process.kill()
        process.wait()
        with (self._folder / f"{name}.log").open("ab") as log:
            self._processes[name] = subprocess.Popen(
                process.args, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True
            )

    def wait_until_ready(self) -> None:
        """Wait for the API server after a `restart`."""
        self._await_apiserver(self.access, monotonic() + DEADLINE)

    def snapshot(self, folder: Path) -> None:
        """Copy the data of etcd, which is paused meanwhile."""
        self.signal("etcd", SIGSTOP)
        try:
            os.waitid(os.P_PID, self._processes["etcd"].pid, os.WSTOPPED)
            shutil.copytree(self._folder / "etcd", folder)
        finally:
            self.signal("etcd", SIGCONT)

    def restore(self, folder: Path) -> None:
        """Restart all programs from a snapshot, so that the resourceVersions jump back. Waits for the API server."""
        for process in self._processes.values():
            process.kill()
            process.wait()
        shutil.rmtree(self._folder / "etcd")
        shutil.copytree(folder, self._folder / "etcd")
        controllers = self._processes.pop("kube-controller-manager")  # it starts last, and has not failed until then
        self.restart("etcd")
        self.restart("kube-apiserver")
        self.wait_until_ready()
        self._processes["kube-controller-manager"] = controllers
        self.restart("kube-controller-manager")

    def _start(self, attempts: int) -> Access:
        try:
            return self._start_once()
        except _PortTaken:
            if attempts == 1:
                raise
            self._kill()
            shutil.rmtree(self._folder)
            self._folder.mkdir()
            return self._start(attempts - 1)

    def _start_once(self) -> Access:
        deadline = monotonic() + DEADLINE
        etcd, peer, secure, manager = free_ports(4)
        self._write_certificates()
        self._run_etcd(etcd, peer)
        access = self._run_apiserver(secure, etcd)
        self._await_apiserver(access, deadline)
        self._run_controller_manager(manager, access)
        with client(access.ca) as http:
            http.headers["Authorization"] = f"Bearer {access.token}"
            self._until("kube-controller-manager", deadline, lambda: _controllers_work(http, access.url))
        return access

    def _await_apiserver(self, access: Access, deadline: float) -> None:
        with client(access.ca) as http:
            http.headers["Authorization"] = f"Bearer {access.token}"
            self._until("kube-apiserver", deadline, lambda: _answer(http, f"{access.url}/readyz") is not None)
            # The namespace controller exits if discovery is refused, so the bootstrap roles must be active first.
            anybody = {"Impersonate-User": "anybody"}
            self._until("kube-apiserver", deadline, lambda: http.get(f"{access.url}/apis", headers=anybody).is_success)

    def _run_etcd(self, port: int, peer: int) -> None:
        own, peers = f"http://127.0.0.1:{port}", f"http://127.0.0.1:{peer}"
        self.etcd_url = own
        self._run(
            "etcd",
            f"--data-dir={self._folder / 'etcd'}",
            f"--listen-client-urls={own}",
            f"--advertise-client-urls={own}",
            f"--listen-peer-urls={peers}",
            f"--initial-advertise-peer-urls={peers}",
            f"--initial-cluster=default={peers}",
            "--unsafe-no-fsync",
        )

    def _write_certificates(self) -> None:
        """The programs would generate RSA keys, with which each start and each new connection costs more CPU."""
        validity = datetime.now(UTC), timedelta(days=365)
        ca = pki.authority("kubernetes", *validity)
        write_private(self._folder / "ca.crt", ca.certificate)
        write_private(self._folder / "serving.pem", pki.issue(ca, "kube-apiserver", HOSTS, *validity).dump().decode())

    def _tls_flags(self) -> list[str]:
        return [f"--{flag}={self._folder / 'serving.pem'}" for flag in ("tls-cert-file", "tls-private-key-file")]

    def _run_apiserver(self, port: int, etcd: int) -> Access:
        tokens = {user: secrets.token_hex(16) for user in (ADMIN, *ORDINARY)}
        rows = [f'{token},{user},{user},"{"system:masters" if user == ADMIN else ""}"' for user, token in tokens.items()]
        users, key = self._folder / "tokens.csv", self._folder / "account.key"
        write_private(users, "\n".join(rows) + "\n")
        write_private(key, _signing_key())
        self._run(
            "kube-apiserver",
            f"--etcd-servers=http://127.0.0.1:{etcd}",
            f"--secure-port={port}",
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none",
            *self._tls_flags(),
            f"--token-auth-file={users}",
            "--authorization-mode=RBAC",
            f"--service-account-key-file={key}",
            f"--service-account-signing-key-file={key}",
            "--service-account-issuer=https://kubernetes.default.svc",
            "--service-cluster-ip-range=10.0.0.0/24",
            # A webhook's Service is resolved to its endpoints, which no test has. The default would dial the cluster IP.
            "--enable-aggregator-routing=true",
            *self._apiserver,
        )
        return Access(f"https://127.0.0.1:{port}", self._folder / "ca.crt", tokens, self._programs)

    def _run_controller_manager(self, port: int, access: Access) -> None:
        kubeconfig = access.kubeconfig(self._folder / "controller-manager.kubeconfig")
        self._run(
            "kube-controller-manager",
            f"--kubeconfig={kubeconfig}",
            "--bind-address=127.0.0.1",
            f"--secure-port={port}",
            *self._tls_flags(),
            "--leader-elect=false",
            # As on a real cluster, every controller has its own ServiceAccount in kube-system.
            "--use-service-account-credentials=true",
            f"--root-ca-file={access.ca}",
            f"--controllers={','.join(CONTROLLERS)}",
            f"--service-account-private-key-file={self._folder / 'account.key'}",
            # Many tests create and delete namespaces at once. The default of 20 requests a second would delay them for minutes.
            "--kube-api-qps=500",
            "--kube-api-burst=1000",
            # With the default of 10, the twenty full namespaces of one test would delay those of all other tests.
            "--concurrent-namespace-syncs=30",
            *self._controller_manager,
        )

    def _run(self, name: str, *flags: str) -> None:
        command = tethered(str(self._programs / name), *flags)
        with (self._folder / f"{name}.log").open("wb") as log:
            # In its own session, so that Ctrl-C reaches only this process, which then stops the programs.
            self._processes[name] = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True
            )

    def _until(self, name: str, deadline: float, true: Callable[[], bool]) -> None:
        while not true():
            if why := self.failed():
                raise (_PortTaken if "address already in use" in why else NotReady)(why)
            if monotonic() > deadline:
                raise NotReady(f"{name} was not ready after {DEADLINE:.0f} s:\n{self._tail(name)}")
            sleep(0.1)

    def _tail(self, name: str, lines: int = 20) -> str:
        text = (self._folder / f"{name}.log").read_text(errors="replace")
        return "\n".join(line[:500] for line in text.splitlines()[-lines:])

    def _kill(self) -> None:
        for process in self._processes.values():
            process.kill()
        for process in self._processes.values():
            process.wait()
        self._processes.clear()


def _controllers_work(http: httpx.Client, url: str) -> bool:
    account = _answer(http, f"{url}/api/v1/namespaces/default/serviceaccounts/default")
    role = _answer(http, f"{url}/apis/rbac.authorization.k8s.io/v1/clusterroles/admin")
    return account is not None and role is not None and bool(role.json().get("rules"))


def _answer(http: httpx.Client, url: str) -> httpx.Response | None:
    try:
        answer = http.get(url)
    except httpx.TransportError:
        # Not listening yet; the caller has the deadline.
        return None
    return answer if answer.is_success else None


def free_ports(count: int) -> list[int]:
    """Ports of loopback that are not in use now."""
    with ExitStack() as stack:
        sockets = [stack.enter_context(socket.socket()) for _ in range(count)]
        for each in sockets:
            each.bind(("127.0.0.1", 0))
        return [each.getsockname()[1] for each in sockets]


def _signing_key() -> str:
    # A P-256 private key in its shortest form (RFC 5915). The reader computes the public key, so 32 random bytes are enough.
    scalar = bytes([secrets.randbelow(0x7F) + 1]) + secrets.token_bytes(31)
    der = bytes.fromhex("30310201010420") + scalar + bytes.fromhex("a00a06082a8648ce3d030107")
    return f"-----BEGIN EC PRIVATE KEY-----\n{base64.encodebytes(der).decode()}-----END EC PRIVATE KEY-----\n"
