"""An administrator's tools for a real control plane on which Copyhold is installed."""

import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import yaml

from tests.realserver.access import Access
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.process import ROOT, environment
from tests.support.stage import GROUP, RBAC, VERSION
from tests.support.tether import tethered
from tests.support.timeouts import scaled


@dataclass(frozen=True)
class Installation:
    """`api` is the administrator's client. Each command gets `given` on its standard input, and must exit with `code`."""

    access: Access
    api: Api
    folder: Path

    @classmethod
    @contextmanager
    def of(cls, access: Access, folder: Path) -> Iterator[Installation]:
        """The tools for this control plane."""
        with Api(access.url, access.ca, access.token) as api:
            yield cls(access, api, folder)

    def kubectl(self, command: str, *given: Manifest, code: int = 0) -> str:
        """Run kubectl, and return both of its outputs."""
        return self._run([str(self.access.kubectl), f"--cache-dir={self.folder / 'cache'}", *command.split()], given, code)

    def copyhold(self, command: str, *given: Manifest, code: int = 0) -> str:
        """Run `copyhold`, and return both of its outputs."""
        return self._run([sys.executable, "-m", "copyhold", *command.split()], given, code)

    def _run(self, words: list[str], given: tuple[Manifest, ...], code: int) -> str:
        variables = environment() | {"KUBECONFIG": str(self.access.kubeconfig(self.folder / "commands"))}
        text = yaml.safe_dump_all(given)
        done = subprocess.run(
            tethered(*words),
            cwd=ROOT,
            env=variables,
            input=text,
            capture_output=True,
            text=True,
            timeout=scaled(150),
            check=False,
        )
        assert done.returncode == code, done.stdout + done.stderr
        return done.stdout + done.stderr

    def tenant(self, name: str, *namespaces: str) -> None:
        """Create a Tenant with the label `tenant: NAME`, and its namespaces."""
        tenant = ref(VERSION, "Tenant", name)
        tenant["metadata"]["labels"] = {"tenant": name}
        self.api.create(tenant).expect(201)
        for each in namespaces:
            namespace = ref("v1", "Namespace", each)
            namespace["metadata"]["labels"] = {f"{GROUP}/tenant": name}
            self.api.create(namespace).expect(201)

    def user(self, name: str, role: str, namespace: str) -> Api:
        """The client of a user with a built-in role in a namespace."""
        binding = ref(f"{RBAC}/v1", "RoleBinding", name, namespace) | {
            "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": role},
            "subjects": [{"apiGroup": RBAC, "kind": "User", "name": name}],
        }
        self.api.create(binding).expect(201)
        user = self.api.as_user(name)
        eventually(lambda: user.list("v1", "ConfigMap", namespace).expect(200))
        return user

    def exists(self, manifest: Manifest) -> bool:
        """Whether the object exists."""
        return self.api.get(manifest).expect(200, 404).status == 200

    def ready(self, parent: Manifest, reason: str = "Succeeded") -> Manifest:
        """Wait until the condition Ready of the current generation has this reason, and return the parent."""

        def look() -> Manifest:
            live: Manifest = self.api.get(parent).expect(200).body
            status = live.get("status") or {}
            assert status.get("observedGeneration") == live["metadata"]["generation"], status
            (ready,) = (each for each in status["conditions"] if each["type"] == "Ready")
            assert ready["reason"] == reason, ready
            return live

        return eventually(look, timeout=60)
