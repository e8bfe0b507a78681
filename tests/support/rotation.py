"""A copied Secret with `policy.restart`, and the workloads that use it."""

from base64 import b64decode

from copyhold.apis.meta import RESTART, RESTART_PREFIX
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.process import ROOT, manifests_in
from tests.support.rbac import in_force
from tests.support.rollouts import Rollouts
from tests.support.stage import Stage, group
from tests.support.workloads import deployment

RESTARTER = "system:serviceaccount:copyhold-system:copyhold-restarter"
MANIFESTS = ROOT / "deploy/manager/restarter.yaml"
WAIT = {"restart": True, "wait": True}


def install_restarter(admin: Api) -> None:
    """Apply the restarter. Its policy concerns no other user, so it can stay."""
    admin.apply(ref("v1", "Namespace", "copyhold-system")).expect(200, 201)
    manifests = manifests_in(MANIFESTS.read_text())
    for manifest in manifests:
        admin.apply(manifest, force=True).expect(200, 201)
    in_force(admin, *manifests)


def user_of(*secrets: str, namespace: str | None = None, name: str = "web", kind: str = "Deployment", **spec: object) -> Manifest:
    """A labelled workload whose variables come from these Secrets."""
    workload = deployment(namespace=namespace) | {"kind": kind}
    workload["metadata"] |= {"name": name, "labels": {RESTART: "true"}}
    workload["spec"] |= spec
    workload["spec"]["template"]["spec"]["containers"][0]["envFrom"] = [{"secretRef": {"name": each}} for each in secrets]
    return workload


def restart_annotations(stage: Stage, workload: Manifest) -> dict[str, str]:
    """The annotations that Copyhold has set on the Pod template."""
    annotations = stage.read(workload)["spec"]["template"]["metadata"].get("annotations") or {}
    return {key: value for key, value in annotations.items() if key.startswith(RESTART_PREFIX)}


class Rotation(Rollouts):
    """Each namespace has the labelled Deployment `web`, which uses the copy of the Secret `db`."""

    def __init__(self, stage: Stage, count: int) -> None:
        super().__init__(stage, count)
        self.source = stage.create(ref("v1", "Secret", "db", stage.home) | {"stringData": {"password": "0"}})
        self.workloads = [stage.create(user_of("db", namespace=space)) for space in self.spaces]

    def copies(self, *names: str, **fields: object) -> Manifest:
        """A group that copies these Secrets, by default `db`."""
        items = [{"apiVersion": "v1", "kind": "Secret", "namespace": self.stage.home, "name": name} for name in names or ["db"]]
        return group(namespacedItems=items, **({"policy": {"restart": True}} | fields))

    def start(self, *groups: Manifest, **spec: object) -> Manifest:
        """Create the parent, and wait until it is Ready."""
        selector = {"matchLabels": {"of": self.stage.mark}}
        self.parent = self.stage.global_resource("app", *(groups or [self.copies()]), tenantSelector=selector, **spec)
        self.stage.ready(self.parent)
        return self.parent

    def rotate(self, password: str) -> None:
        """Change the source."""
        self.stage.api.merge_patch(self.source, {"stringData": {"password": password}}).expect(200)

    def passwords(self) -> list[str]:
        """The password of each copy."""
        copies = (self.stage.read(ref("v1", "Secret", "db", space)) for space in self.spaces)
        return [b64decode(each["data"]["password"]).decode() for each in copies]

    def state(self) -> str:
        """For each namespace, the password of its copy, a colon, and how often `web` was edited."""
        edits = (self.stage.read(each)["metadata"]["generation"] - 1 for each in self.workloads)
        return " ".join(f"{password}:{count}" for password, count in zip(self.passwords(), edits, strict=True))

    def becomes(self, state: str) -> None:
        """Wait for this state."""

        def check() -> bool:
            assert (found := self.state()) == state, (found, self.stage.read(self.parent).get("status", {}).get("conditions"))
            return True

        eventually(check)
