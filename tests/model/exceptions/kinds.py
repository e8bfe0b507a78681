"""The kinds whose fields the permits override."""

from dataclasses import dataclass

from tests.support.api import ref
from tests.support.workloads import deployment


@dataclass(frozen=True)
class Kind:
    """`base` is the spec of a new object. The `fields` are in the spec, or in its map `within`. The model's values are text."""

    api_version: str
    name: str
    plural: str
    base: dict
    fields: tuple
    type: type
    within: str = ""

    def manifest(self, name, values, namespace=None, *, is_complete=False):
        typed = {key: None if value == "none" else self.type(value) for key, value in values.items()}
        spec = (self.base if is_complete else {}) | ({self.within: typed} if self.within and typed else typed)
        return ref(self.api_version, self.name, name, namespace) | {"spec": spec}

    def values(self, live):
        found = (live["spec"].get(self.within) or {}) if self.within else live["spec"]
        return {name: str(found[name]) for name in self.fields if name in found}

    def path(self, name):
        return ".".join(("", "spec", *filter(None, (self.within, name))))

    @property
    def group(self):
        return self.api_version.rpartition("/")[0]


QUOTA = Kind("v1", "ResourceQuota", "resourcequotas", {}, ("pods", "services", "secrets"), str, "hard")
DEPLOYMENT = Kind(
    "apps/v1", "Deployment", "deployments", deployment()["spec"], ("replicas", "minReadySeconds", "revisionHistoryLimit"), int
)
