"""A Tenant with two namespaces and one parent, in which a test provokes a message and follows its advice."""

import json
import shlex
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import cached_property, partial
from pathlib import Path
from typing import Any, NamedTuple

from click.testing import CliRunner, Result

from copyhold.apis.meta import CONFIRM_PRUNE, PROTECTED
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.commands import main
from tests.realserver.access import Access
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.stage import GROUP, RBAC, Stage, config_map

GLOBAL, LOCAL = "GlobalTenantResource", "TenantResource"

WRITE = ["get", "list", "watch", "create", "update", "patch", "delete"]
NAMESPACE_ADMIN = [
    {"apiGroups": [""], "resources": ["configmaps", "secrets", "persistentvolumeclaims", "serviceaccounts"], "verbs": WRITE},
    {"apiGroups": [""], "resources": ["serviceaccounts"], "verbs": ["impersonate"]},
    {"apiGroups": [""], "resources": ["namespaces"], "verbs": ["get"]},
    {"apiGroups": [RBAC], "resources": ["roles", "rolebindings"], "verbs": WRITE},
    {"apiGroups": [GROUP], "resources": ["tenantresources"], "verbs": WRITE},
]
"""The rules of the built-in role `admin` for the kinds of these tests."""

CHANGED = "Y2hhbmdlZA=="  # valid in a Secret too


class Terminal(NamedTuple):
    """What a command needs: the administrator's access, and a place for files."""

    server: Access
    folder: Path


class Scene:
    """The parent serves the namespaces `a` and `b`. A TenantResource is in `a`."""

    def __init__(self, stage: Stage, kind: str = GLOBAL, terminal: Terminal | None = None) -> None:
        self.stage, self.kind, self._terminal = stage, kind, terminal
        self.message = ""  # the last one that `says` has found
        self.line = ""  # the arguments of the command whose output is the message
        self.admin = stage.api
        self._user: str | None = None
        self.tenant = stage.tenant(of=stage.mark)
        self.a, self.b = (stage.namespace(word, self.tenant, of=stage.mark) for word in "ab")
        if kind == LOCAL:
            stage.service_account("default", self.a, cluster_admin=True)
        self.parent: Manifest = {}
        self.others: list[Manifest] = []
        self._kept: list[tuple[Manifest, bool]] = []
        stage.manager(patience=0)

    @property
    def api(self) -> Api:
        """The client of the user who acts now."""
        return self.stage.api

    @property
    def terminal(self) -> Terminal:
        """Only a scene that runs commands has one."""
        assert self._terminal is not None
        return self._terminal

    @contextmanager
    def as_tenant(self) -> Iterator[None]:
        """Send all requests and run all commands as an admin of `a` and `b`, without any cluster-wide permission."""
        if self._user:
            yield
            return

        self._user = self.stage.name("alice")
        for namespace in (self.a, self.b):
            self.stage.grant_user(self._user, NAMESPACE_ADMIN, namespace)
        self.stage.api = self.admin.as_user(self._user)
        try:
            yield
        finally:
            self.stage.api, self._user = self.admin, None

    def kubeconfig(self) -> Path:
        """The kubeconfig of the user who acts now."""
        token = self._tenant_token if self._user else None
        return self.terminal.server.kubeconfig(self.terminal.folder / "kubeconfig", token=token)

    @cached_property
    def _tenant_token(self) -> str:
        """A login with the tenant's permissions. Commands that impersonate refuse a kubeconfig that does so too."""
        with self.as_admin():
            account = self.stage.service_account("alice")
            for namespace in (self.a, self.b):
                self.stage.grant(account, NAMESPACE_ADMIN, namespace)
        return self.terminal.server.account_token(account.namespace, account.name)

    @contextmanager
    def as_admin(self) -> Iterator[None]:
        """Send all requests and run all commands as the administrator."""
        before = self.stage.api, self._user
        self.stage.api, self._user = self.admin, None
        try:
            yield
        finally:
            self.stage.api, self._user = before

    def run(self, line: str, stdin: str | None = None) -> Result:
        """Run `copyhold` with these arguments. The environment names the cluster."""
        environment = {"KUBECONFIG": str(self.kubeconfig())}
        return CliRunner().invoke(main, shlex.split(line), stdin, env=environment, prog_name="copyhold")

    def output(self) -> str:
        """What the command `line` prints."""
        return self.run(self.line).output

    def run_advised(self, command: str, more: str = "") -> Result:
        """Run this command with the arguments that it has in the message."""
        arguments = self.message.partition(f"copyhold {command} ")[2].partition("`")[0].partition("\n")[0]
        result = self.run(f"{command} {arguments} {more}")
        assert arguments, self.message
        assert result.exit_code == 0, result.output
        return result

    def restart(self, **settings: Any) -> None:
        """Start the controller with other flags. The keywords are those of ControllerSettings."""
        [manager] = self.stage.managers
        manager.stop()
        manager.options = replace(manager.options, **settings)
        manager.start()

    def create(self, *groups: Manifest, word: str = "app", **spec: Any) -> Manifest:
        """Create a parent. The last one is the subject of the test, and all must be Ready in the end."""
        self.others += [self.parent] if self.parent else []
        if self.kind == LOCAL:
            self.parent = self.stage.tenant_resource(word, self.a, *groups, **spec)
        else:
            spec = spec if "scope" in spec else {"tenantSelector": {"matchLabels": {"of": self.stage.mark}}} | spec
            self.parent = self.stage.global_resource(word, *groups, **spec)
        return self.parent

    def ready(self, *groups: Manifest, **spec: Any) -> None:
        """Create a parent, and wait until it is Ready."""
        self.stage.ready(self.create(*groups, **spec))

    def edit(self, **spec: Any) -> None:
        """Change the spec of the parent."""
        self.stage.edit(self.parent, **spec)

    def regroup(self, **fields: Any) -> None:
        """Replace fields of the parent's first group. None removes a field."""
        first, *rest = self.stage.read(self.parent)["spec"]["resources"]
        self.edit(resources=[{key: value for key, value in (first | fields).items() if value is not None}, *rest])

    def label(self, namespace: str, labels: Manifest) -> None:
        """Change the labels of a namespace."""
        self.api.merge_patch(ref("v1", "Namespace", namespace), {"metadata": {"labels": labels}}).expect(200)

    def confirm(self) -> None:
        """Set the annotation that the status shows."""
        digest = self.says(f"{CONFIRM_PRUNE}=").partition(f"{CONFIRM_PRUNE}=")[2][:16]
        self.api.merge_patch(self.parent, {"metadata": {"annotations": {CONFIRM_PRUNE: digest}}}).expect(200)

    def existing(self, name: str = "x", *, adopted: bool = False) -> None:
        """Create a ConfigMap in `a` that must survive. Unless it may be `adopted`, it must not be locked either."""
        self.keep(self.stage.create(config_map(name, {"theirs": "1"}, self.a)), locked=adopted)

    def keep(self, manifest: Manifest, *, locked: bool = True) -> None:
        """This object must still exist in the end, with its UID and its data."""
        self._kept.append((self.stage.there(manifest), locked))

    def status(self) -> str:
        """The status of the parent, once it is current."""
        self.stage.condition(self.parent)
        return json.dumps(self.stage.read(self.parent)["status"]).replace('\\"', '"')

    def says(self, *texts: str, hear: Callable[[Scene], str] = status) -> str:
        """Wait until a message has all texts, in which `{a}` and `{b}` stand for the namespaces. Returns the message."""

        def check() -> str:
            message = hear(self)
            missing = [text for text in texts if text.format(a=self.a, b=self.b) not in message]
            assert not missing, f"{missing} in {message}"
            return message

        self.message = eventually(check, timeout=20)
        return self.message

    def check_ready(self) -> None:
        """All parents are Ready without a hint, and nothing is lost."""

        def check() -> bool:
            for parent in (self.parent, *self.others):
                ready = self.stage.condition(parent)
                hints = [text for text in ready["message"].split("; ")[1:] if not text.endswith("skipped by policy.condition")]
                assert (ready["status"], hints) == ("True", []), ready
            return True

        eventually(check, timeout=20)
        for before, locked in self._kept:
            live = self.stage.read(before)
            assert (live["metadata"]["uid"], "deletionTimestamp" in live["metadata"]) == (before["metadata"]["uid"], False)
            assert before.get("data", {}).items() <= live.get("data", {}).items()
            assert locked or PROTECTED not in live["metadata"].get("labels", {})

    def check_change_arrives(self) -> None:
        """Change the manifests in the spec and the sources of the copies. Each target must get the change."""
        self._kept = [(before | {"data": {}}, locked) for before, locked in self._kept]
        for parent in (self.parent, *self.others):
            if groups := self.stage.read(parent)["spec"].get("resources"):
                self.stage.edit(parent, resources=list(map(self._change, groups)))

        def has_arrived(target: Manifest) -> bool:
            version = f"{target.get('group', '')}/{target['version']}".lstrip("/")
            live = self.stage.read(ref(version, target["kind"], target["name"], target.get("namespace")))
            assert CHANGED in (*live.get("data", {}).values(), live["metadata"].get("annotations", {}).get("changed")), live
            return True

        self.check_ready()
        targets = self.stage.items(self.parent).values()
        assert targets
        for target in (each for each in targets if Reason.CONDITION_NOT_MET not in str(each)):
            eventually(partial(has_arrived, target), timeout=20)

    def _change(self, group: Manifest) -> Manifest:
        """Change the sources of a group, and return it with changed manifests."""
        for query in group.get("namespacedItems", ()):
            source = self.stage.read(ref(query["apiVersion"], query["kind"], query["name"], query["namespace"]))
            self.api.merge_patch(source, _changed(source)).expect(200)
        return group | {"targets": list(map(_changed, group["targets"]))} if "targets" in group else group


def _changed(manifest: Manifest) -> Manifest:
    """A new value shows a conflict with another field manager, which a new field would hide."""
    if manifest.get("data") and not manifest.get("immutable"):
        return manifest | {"data": dict.fromkeys(manifest["data"], CHANGED)}
    return manifest | {"metadata": manifest["metadata"] | {"annotations": {"changed": CHANGED}}}


Step = Callable[[Scene], object]


@dataclass(frozen=True)
class Row:
    """A message. `remedies` has the words of each alternative, and what a user does who follows them literally."""

    reason: Reason | None  # if the message shows one
    provoke: Step
    remedies: Mapping[str, Step]
    never: tuple[str, ...] = ()  # advice that would do harm here
    kinds: tuple[str, ...] = (GLOBAL, LOCAL)
    hear: Callable[[Scene], str] = Scene.status  # returns the message
