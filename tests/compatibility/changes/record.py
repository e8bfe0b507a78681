"""Records `changes.tar.xz`: a stage that waits for its promotion, and removals that wait for a replacement or a handover."""

from functools import partial
from pathlib import Path

from copyhold.policy.state.layout import INLINE
from tests.compatibility.controller import controller, load
from tests.compatibility.features.record import change, wait_for
from tests.compatibility.record_data import NAMESPACE, is_ready, record
from tests.compatibility.recordings import HERE
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.stage import VERSION, config_map, group

FORMS = {"inline": 1, "sharded": INLINE}
"""The parent for each form of inventory, and the number of its targets that do not change."""


def parent(name: str) -> Manifest:
    """A parent of this recording."""
    return ref(VERSION, "GlobalTenantResource", name)


def create_parent(api: Api, name: str, resources: list[Manifest], **spec: object) -> None:
    """Create a GlobalTenantResource with the platform's ServiceAccount."""
    account = {"name": "runner", "namespace": "platform"}
    api.create(parent(name) | {"spec": {"serviceAccount": account, "resources": resources, **spec}}).expect(201)


def _stages(api: Api) -> None:
    """The order of the stages is the reverse of the order of the names."""
    stages = [
        {"name": "first", "selector": {"matchLabels": {"kubernetes.io/metadata.name": "solar-prod"}}},
        {"name": "second", "selector": {"matchLabels": {"kubernetes.io/metadata.name": NAMESPACE}}, "promotion": "Manual"},
    ]
    create_parent(
        api, "staged", [group(config_map("staged", {"v": "1"}), config_map("retired", {"v": "1"}))], rollout={"batchSize": 1}
    )
    eventually(partial(is_ready, api, parent("staged")))
    change(api, parent("staged"), "2", stages=stages)
    wait_for(api, parent("staged"), waitingFor="Promotion", nextStage="second")


def _removals(api: Api, form: str) -> None:
    """`FORM-old` waits until `FORM-new` has the key `healthy`, and `FORM-moved` waits for the cordoned parent `FORM-heir`."""
    in_namespace = partial(group, namespaceNames={"include": [NAMESPACE]})
    old = in_namespace(config_map(f"{form}-old", {"v": "1"}))
    new = in_namespace(config_map(f"{form}-new", {"v": "2"}), policy={"readyExpr": "has(object.data.healthy)", "protect": False})
    moved = in_namespace(config_map(f"{form}-moved", {"v": "1"}))
    others = in_namespace(*(config_map(f"{form}-{number}") for number in range(FORMS[form])))

    def status(name: str) -> Manifest:
        return dict(api.get(parent(name)).expect(200).body["status"])

    create_parent(api, form, [others, old, moved])
    eventually(partial(is_ready, api, parent(form)), timeout=60)
    api.merge_patch(parent(form), {"spec": {"resources": [others, new, moved]}}).expect(200)
    eventually(lambda: status(form)["observedGeneration"] == 2)

    create_parent(api, f"{form}-heir", [moved], cordoned=True)
    eventually(lambda: status(f"{form}-heir")["conditions"])
    api.merge_patch(parent(form), {"spec": {"resources": [others, new]}}).expect(200)
    eventually(lambda: status(form)["heirs"])


def _fill(api: Api, kubeconfig: Path) -> None:
    api.create(ref("v1", "Namespace", "copyhold-system")).expect(201)
    with controller(api, kubeconfig):
        load(api, HERE / "manifests/cluster/platform.yaml")
        for form in FORMS:
            _removals(api, form)
        _stages(api)


def record_changes(archive: Path) -> None:
    """Write the archive with the code of this checkout."""
    record(archive, _fill, "copyhold.manager.embedded")
