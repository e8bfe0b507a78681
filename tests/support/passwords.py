"""A generated password in each namespace, and `copyhold rotate` as a user runs it."""

from base64 import b64decode
from pathlib import Path

from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from copyhold.policy.rotation.versions import PARENT, Version
from tests.support.api import Manifest, eventually, ref
from tests.support.rollouts import Rollouts
from tests.support.rotation import user_of
from tests.support.stage import Stage, group

NAMESPACE = "copyhold-system"
ONCE = "object == null"


def password(value: str = "{{ random_string(24) }}", **policy: object) -> Manifest:
    """A group with the Secret `db`."""
    return group(ref("v1", "Secret", "db") | {"stringData": {"password": value}}, policy={"condition": ONCE} | policy)


def run(kubeconfig: Path, line: str, code: int | None = 0) -> str:
    """Run a command, and return its output."""
    result = CliRunner().invoke(main, [*line.removeprefix("copyhold ").split(), "--kubeconfig", str(kubeconfig)])
    assert code in (None, result.exit_code), result.output
    return result.output


class Passwords(Rollouts):
    """Each namespace has the labelled Deployment `web`, which uses the Secret `db`."""

    def __init__(self, stage: Stage, count: int) -> None:
        super().__init__(stage, count)
        stage.api.create(ref("v1", "Namespace", NAMESPACE)).expect(201, 409)
        self.workloads = [stage.create(user_of("db", namespace=space)) for space in self.spaces]
        self.secrets = [ref("v1", "Secret", "db", space) for space in self.spaces]

    def start(self, *groups: Manifest, rollout: Manifest | None = None) -> list[str]:
        """Create the parent, wait until it is Ready, and return the passwords."""
        self.parent = self.stage.global_resource("app", *groups, tenantSelector={"matchLabels": {"of": self.stage.mark}})
        self.everywhere = f"rotate gtr/{self.parent['metadata']['name']} --name db --yes"
        self.stage.ready(self.parent)
        if rollout:
            self.stage.ready(self.stage.edit(self.parent, rollout=rollout))
        return self.live()

    def one(self, at: int) -> str:
        """The command for one Secret."""
        return f"rotate secret/db -n {self.spaces[at]} --yes"

    def live(self) -> list[str]:
        """The password of each namespace."""
        return [b64decode(self.stage.read(each)["data"]["password"]).decode() for each in self.secrets]

    def versions(self) -> list[Manifest]:
        """The Secrets of the parent's saved versions."""
        listed = self.stage.api.list("v1", "Secret", NAMESPACE).expect(200).body["items"]
        own = (each for each in listed if each["metadata"].get("labels", {}).get(PARENT) == self.parent["metadata"]["uid"])
        return [each | {"apiVersion": "v1", "kind": "Secret"} for each in own]

    def saved(self) -> list[str]:
        """The saved passwords, by namespace."""
        found = sorted((each.subject.namespace, each.data["password"]) for each in map(Version.of, self.versions()))
        return [b64decode(value).decode() for _, value in found]

    def restarts(self) -> list[int]:
        """How often each Deployment was restarted."""
        return [self.stage.read(each)["metadata"]["generation"] - 1 for each in self.workloads]

    def phases(self) -> list[str]:
        """The phase of each request."""
        return [entry["phase"] for entry in self.stage.read(self.parent)["status"].get("rotations", ())]

    def ended(self, *phases: str) -> None:
        """Wait for these phases."""
        eventually(lambda: self.phases() == list(phases))
