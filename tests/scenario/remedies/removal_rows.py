"""The messages about the removal of targets and of access, and how a user follows each."""

from copyhold.apis.meta import MANAGED
from copyhold.apis.reasons import Reason
from copyhold.policy.plan.subjects import MAX_RECORDED
from tests.scenario.remedies.command_rows import deploy, parent, row, strong, succeed
from tests.scenario.remedies.rows import OPEN, TAKE, X, Y, binding, create_role, in_a, only_a
from tests.scenario.remedies.scene import Row, Scene
from tests.support.api import Manifest, eventually
from tests.support.stage import RBAC, group

ORPHAN = {"deletion": "Orphan"}
STAYING = [f"user-{number}" for number in range(MAX_RECORDED)]


def owner_of_data(scene: Scene) -> None:
    """The parent drops a target that owns another one, whose deletion would need a confirmation."""
    guarded = only_a(scene, Y, policy=OPEN | {"confirmDeletion": True})
    scene.ready(only_a(scene, X), guarded)
    owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": "x", "uid": scene.stage.read(in_a(scene, X))["metadata"]["uid"]}
    scene.api.merge_patch(in_a(scene, Y), {"metadata": {"ownerReferences": [owner]}}).expect(200)
    scene.keep(in_a(scene, Y))
    scene.edit(resources=[guarded])


def remove_reference(scene: Scene) -> None:
    """The owner is then deleted."""
    scene.api.merge_patch(in_a(scene, Y), {"metadata": {"ownerReferences": None}}).expect(200)
    scene.stage.gone(in_a(scene, X))


def access_of(*names: str, role: str = "view") -> Manifest:
    """A binding for these users."""
    return binding(role) | {"subjects": [{"apiGroup": RBAC, "kind": "User", "name": name} for name in names]}


def edited_large_binding(scene: Scene) -> None:
    """The inventory does not record so many people. Another client adds carol, and then alice leaves."""
    create_role(scene, scene.a)
    scene.ready(only_a(scene, access_of(*STAYING, "alice", role=scene.a), policy=OPEN))
    set_subjects(scene, *STAYING, "alice", "carol")
    scene.regroup(targets=[access_of(*STAYING, role=scene.a)])


def set_subjects(scene: Scene, *names: str) -> None:
    """Edit the binding in `a`."""
    scene.api.merge_patch(in_a(scene, access_of()), {"subjects": access_of(*names)["subjects"]}).expect(200)


def only_staying_have_access(scene: Scene) -> None:
    """The binding has the subjects of the manifest, and the status reports no access that remains."""
    scene.stage.becomes(in_a(scene, access_of()), lambda live: live["subjects"] == access_of(*STAYING)["subjects"])
    eventually(lambda: Reason.REVOCATION_PENDING not in scene.status())


def remove_subjects(scene: Scene) -> None:
    """Remove the people whom the message names."""
    set_subjects(scene, *(name for name in (*STAYING, "alice", "carol") if f"User {name}" not in scene.message))
    only_staying_have_access(scene)


def force_subjects(scene: Scene) -> None:
    """The parent overwrites the subjects."""
    scene.regroup(policy=OPEN | {"force": True})
    only_staying_have_access(scene)


def deployed_by_flux(scene: Scene) -> None:
    """Flux has applied a parent whose targets must stay."""
    deploy(scene, parent(scene, serviceAccount=strong(scene)))
    scene.stage.made.append(scene.parent)
    scene.stage.ready(scene.parent)
    scene.keep(in_a(scene, X))


def take_unlocked(scene: Scene) -> None:
    """The target has lost Copyhold's labels, so a new parent can take it."""
    assert MANAGED not in scene.stage.read(in_a(scene, X))["metadata"].get("labels", {})
    scene.parent = {}
    scene.create(group(X, policy=TAKE), word="next")


def orphan_in_source(scene: Scene) -> None:
    """Flux applies the policy, and later prunes the parent."""
    deploy(scene, parent(scene, group(X, policy=ORPHAN), serviceAccount=strong(scene)))
    scene.stage.ready(scene.parent)
    scene.stage.delete(scene.parent)
    take_unlocked(scene)


def orphan_never_applied(scene: Scene) -> None:
    """While the controller is down, the parent gets `deletion: Orphan`, and is deleted without its finalizer."""
    scene.ready(group(X))
    scene.keep(in_a(scene, X))
    scene.stage.managers[0].stop()
    scene.regroup(policy=ORPHAN)
    scene.api.merge_patch(scene.parent, {"metadata": {"finalizers": None}}).expect(200)
    scene.stage.delete(scene.parent)
    scene.stage.managers[0].start()


def release_without_deletion(scene: Scene) -> None:
    """The user has not confirmed the first command."""
    succeed(scene, scene.line.replace("--delete", "--yes"))
    take_unlocked(scene)


REMOVAL_ROWS = {
    "owner of a guarded target": Row(
        Reason.CONTENTS_PENDING,
        owner_of_data,
        {"to delete it first, remove it from their metadata.ownerReferences": remove_reference},
    ),
    "edited subjects of a large binding": Row(
        Reason.REVOCATION_PENDING,
        edited_large_binding,
        {
            "remove those who have left from the binding": remove_subjects,
            "the binding, or set policy.force: true": force_subjects,
        },
    ),
    "delete keeps the targets of Flux's parent": row(
        "delete gtr/{app} --orphan --yes",
        deployed_by_flux,
        {"set policy.deletion: Orphan in each group in its source, and remove the parent there": orphan_in_source},
    ),
    "release deletes by an outdated policy": row(
        lambda scene: f"release --parent {scene.parent['metadata']['uid']} --delete",
        orphan_never_applied,
        {"omit --delete if you set Orphan after that": release_without_deletion},
    ),
}
