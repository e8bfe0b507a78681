"""A ServiceAccount that loses its binding or is deleted, and a controller for which time passes."""

from copyhold.apis.intent import Identity
from tests.support.api import Manifest, eventually, ref
from tests.support.controller import RunningController
from tests.support.names import fresh
from tests.support.stage import Stage


def unbind(stage: Stage, account: Identity) -> None:
    """Delete the bindings of a ServiceAccount, and wait until the server refuses it."""
    subject = {"kind": "ServiceAccount", "name": account.name, "namespace": account.namespace}
    for made in stage.made:
        if subject in made.get("subjects", ()):
            stage.api.delete(made).expect(200)
    eventually(lambda: stage.api.as_user(account.user).list("v1", "ConfigMap", stage.home).expect(403))


def manifest_of(account: Identity) -> Manifest:
    """A reference to the ServiceAccount."""
    return ref("v1", "ServiceAccount", account.name, account.namespace)


def let_pass(stage: Stage, manager: RunningController, parent: Manifest, seconds: float) -> None:
    """Move the controller's clock, and trigger a reconcile of the parent."""
    manager.idle()
    manager.clock.forward(seconds=seconds)
    stage.api.merge_patch(parent, {"metadata": {"annotations": {"example.com/nudge": fresh("n")}}}).expect(200, 404)


def reports(stage: Stage, parent: Manifest, text: str) -> None:
    """Wait until a condition of the parent contains the text."""
    stage.becomes(parent, lambda live: text in str(live["status"]["conditions"]))


def left_behind(manager: RunningController) -> list[str]:
    """The notes of the Warning Events about targets that were left behind."""
    return [event.note for event in manager.told if (event.type, event.reason) == ("Warning", "TargetsLeftBehind")]
