"""What users do to the finalizer of a parent, and a controller that is too slow to undo it."""

from typing import Any

from copyhold.apis.problems import Unavailable
from tests.support.api import Manifest, eventually
from tests.support.stage import Stage


def replace(stage: Stage, parent: Manifest) -> None:
    """`kubectl replace` with the user's own file, which has the same spec and no finalizer."""

    def attempt() -> bool:
        live = stage.read(parent)
        kept = {name: value for name, value in live["metadata"].items() if name in ("name", "namespace", "resourceVersion")}
        written = {name: live[name] for name in ("apiVersion", "kind", "spec")} | {"metadata": kept}
        return "finalizers" not in stage.api.replace(written).expect(200).body["metadata"]

    eventually(attempt)


def finalizers(stage: Stage, parent: Manifest) -> list[str]:
    """The finalizers of a parent, as soon as it has any."""
    found: list[str] = stage.becomes(parent, lambda live: "finalizers" in live["metadata"])["metadata"]["finalizers"]
    return found


class NoFinalizers:
    """A cluster on which no patch of finalizers arrives while `failing` is set."""

    failing = False

    def __call__(self, cluster: Any) -> NoFinalizers:
        """Wrap the controller's cluster."""
        self._cluster = cluster
        return self

    def __getattr__(self, name: str) -> Any:
        return getattr(self._cluster, name)

    async def merge_patch(self, resource: Any, namespace: str, name: str, patch: Manifest, **options: Any) -> Any:
        """Fail for a patch of finalizers, and pass on every other."""
        if self.failing and "finalizers" in patch.get("metadata", {}):
            raise Unavailable("the request timed out")
        return await self._cluster.merge_patch(resource, namespace, name, patch, **options)


def unguard(stage: Stage, parent: Manifest, cluster: NoFinalizers) -> None:
    """Leave a parent without its finalizer."""
    cluster.failing = True
    replace(stage, parent)
