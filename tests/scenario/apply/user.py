"""Runs the commands with one kubeconfig, and reads their results."""

from dataclasses import dataclass

import yaml
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.support.api import ref
from tests.support.stage import RBAC, VERSION


@dataclass
class User:
    kubeconfig: str

    def run(self, line, *files, code=0):
        """The output of a command. The manifests are its standard input."""
        command, *words = line.split()
        words = [command, "--timeout=30", *words, "--kubeconfig", self.kubeconfig, *(["-f", "-"] if files else [])]
        self.result = CliRunner().invoke(main, words, input=yaml.safe_dump_all(files))
        print(f"$ {line}\n{self.result.output}")
        assert code in (None, self.result.exit_code), self.result.output
        assert "internal error" not in self.result.output
        return self.result.output

    def status(self, parent):
        """The output of `copyhold status` for one GlobalTenantResource."""
        return CliRunner().invoke(main, ["status", f"gtr/{parent['metadata']['name']}", "--kubeconfig", self.kubeconfig]).output


def parent_of(stage, space, *targets, policy=None, **spec):
    group = {"namespaceNames": {"include": [space]}, "targets": list(targets), "policy": policy or {}}
    account = {"name": "generated", "namespace": stage.home}
    spec = {"scope": "AllNamespaces", "serviceAccount": account, "resources": [group]} | spec
    return ref(VERSION, "GlobalTenantResource", stage.name("app")) | {"spec": spec}


def generated(stage):
    """The generated roles and bindings of this test."""
    found = [
        {"apiVersion": f"{RBAC}/v1", "kind": kind, **each}
        for kind in ("Role", "ClusterRole", "RoleBinding", "ClusterRoleBinding")
        for each in stage.api.request("GET", f"/apis/{RBAC}/v1/{kind.lower()}s").body["items"]
    ]
    return [each for each in found if each["metadata"]["name"].startswith("copyhold:") and stage.mark in each["metadata"]["name"]]


def permitted(stage):
    """The names of the objects that the generated roles cover."""
    return {name for role in generated(stage) for rule in role.get("rules") or () for name in rule.get("resourceNames", ())}
