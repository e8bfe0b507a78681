"""The messages about a rollout, and how a user follows each. A row ends without `spec.rollout`, so that no change waits."""

from copyhold.apis.meta import PAUSE_ROLLOUT
from tests.scenario.remedies.command_rows import add, row, then
from tests.scenario.remedies.removal_rows import access_of
from tests.scenario.remedies.rows import OPEN, X, in_a
from tests.scenario.remedies.scene import GLOBAL, Row, Scene, Step
from tests.support.api import Manifest, eventually
from tests.support.stage import config_map, group

PROMOTE = "rollout promote {app}"
IMMEDIATE = {"rollout": "Immediate"}


def in_b(scene: Scene, manifest: Manifest) -> Manifest:
    """The object in the namespace `b`, which is in the last wave."""
    return manifest | {"metadata": manifest["metadata"] | {"namespace": scene.b}}


def hold_b(scene: Scene, *groups: Manifest) -> None:
    """Create a parent. Each later change then waits for a promotion before it reaches `b`."""
    scene.ready(*groups)
    first, last = ({"matchLabels": {"kubernetes.io/metadata.name": name}} for name in (scene.a, scene.b))
    stages = [{"name": "first", "selector": first}, {"name": "last", "selector": last, "promotion": "Manual"}]
    scene.edit(rollout={"stages": stages})
    scene.check_ready()


def waiting_change(scene: Scene) -> None:
    """A new value has reached only `a`. It becomes healthy there when `heal` has run."""
    checked = OPEN | {"readyExpr": "object.data.applied == '1' || 'healthy' in object.data"}
    hold_b(scene, group(X, policy=checked))
    scene.regroup(targets=[config_map("x", {"applied": "2"})])
    scene.stage.becomes(in_a(scene, X), lambda live: live["data"]["applied"] == "2")
    scene.says("Progressing")


def heal(scene: Scene) -> None:
    """Make the target healthy in both namespaces, and wait until only the promotion is missing."""
    for place in (in_a, in_b):
        scene.api.merge_patch(place(scene, config_map("x")), {"data": {"healthy": "yes"}}).expect(200)
    scene.says('"waitingFor": "Promotion"')


def pause(scene: Scene) -> None:
    """Set the annotation, as `copyhold rollout pause` does."""
    scene.api.merge_patch(scene.parent, {"metadata": {"annotations": {PAUSE_ROLLOUT: "true"}}}).expect(200)
    scene.says("is paused")


def value_reaches_b(scene: Scene) -> None:
    """The last wave gets the new value."""
    scene.stage.becomes(in_b(scene, X), lambda live: live["data"]["applied"] == "2")
    scene.edit(rollout=None, resources=[group(X)])


def cordon(*, cordoned: bool) -> Step:
    """Set the field, and wait until the controller has observed it."""
    return lambda scene: (scene.edit(cordoned=cordoned), eventually(scene.status))


def alice_leaves(scene: Scene) -> None:
    """Her group stays, and a ConfigMap changes in the same edit."""
    hold_b(scene, group(X), group(access_of("alice", "bob")))
    scene.edit(resources=[group(config_map("x", {"applied": "2"})), group(access_of("bob"))])


def group_is_removed(scene: Scene) -> None:
    """The edit removes the group of the binding, so no group can get the policy."""
    hold_b(scene, group(X), group(access_of("alice")))
    scene.edit(resources=[group(config_map("x", {"applied": "2"}))])


def second_group(scene: Scene, *groups: Manifest) -> None:
    """Replace the groups after the first one."""
    scene.edit(resources=[scene.stage.read(scene.parent)["spec"]["resources"][0], *groups])


def other_change_still_waits(scene: Scene) -> None:
    """Only the access has skipped the waves."""
    eventually(lambda: "RevocationPending" not in scene.status())
    assert scene.stage.read(in_b(scene, X))["data"] == X["data"]
    scene.edit(rollout=None)


def set_immediate(scene: Scene) -> None:
    """Alice loses her access in `b`."""
    second_group(scene, group(access_of("bob"), policy=IMMEDIATE))
    scene.stage.becomes(in_b(scene, access_of()), lambda live: live["subjects"] == access_of("bob")["subjects"])


def restore_and_repeat(scene: Scene) -> None:
    """The binding in `b` is deleted."""
    second_group(scene, group(access_of("alice"), policy=IMMEDIATE))
    scene.stage.there(in_a(scene, access_of()))
    scene.stage.managers[0].idle()
    second_group(scene)
    scene.stage.gone(in_b(scene, access_of()))


ROLLOUT_ROWS = {
    "promote an unhealthy wave": row(
        PROMOTE,
        waiting_change,
        {"and promote later": then(heal, add(), value_reaches_b), "add --full to update ": then(add("--full"), value_reaches_b)},
    ),
    "promote during a pause": row(
        PROMOTE,
        then(waiting_change, heal, pause),
        {
            "run `copyhold rollout resume ": then(lambda scene: scene.run_advised("rollout"), add(), value_reaches_b),
            "add --full to update ": then(add("--full"), value_reaches_b),
        },
    ),
    "promote during a cordon": row(
        PROMOTE,
        then(waiting_change, heal, cordon(cordoned=True)),
        {"set spec.cordoned to false to continue": then(cordon(cordoned=False), add(), value_reaches_b)},
    ),
    "access waits for its wave": Row(
        None, alice_leaves, {"set policy.rollout: Immediate in its group": then(set_immediate, other_change_still_waits)}
    ),
    "access of a removed group waits for its wave": Row(
        None,
        group_is_removed,
        {"restore the previous group with that policy, and then repeat": then(restore_and_repeat, other_change_still_waits)},
        kinds=(GLOBAL,),
    ),
}
