"""Decides which request `copyhold rotate` sends, and words its plan, its result and the advice to run it."""

from collections.abc import Iterable, Sequence
from dataclasses import replace

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.rotation import EVERYWHERE, Action, Request
from copyhold.policy.rollout.baseline import ABSENT, has_changed
from copyhold.policy.rollout.progress import Progress
from copyhold.policy.rollout.steering import command, obstacle
from copyhold.policy.rotation.requests import Entry, Phase, generated_secrets, recorded, running, unrecorded
from copyhold.policy.rotation.versions import KEEP_FOR
from copyhold.policy.wording.lists import counted, some

MAX_COMMANDS = 3
MAX_NAMESPACES = 20


def next_request(parent: Parent, action: Action, namespace: str, name: str) -> Request:
    """The request for a Secret. Raises Blocked if the controller would not handle it, or if it would drop another one."""
    if cause := _refusal(parent, action, namespace, name):
        raise Blocked(Reason.WAITING, f"{parent}: nothing was requested: {cause}")
    known = recorded(parent)
    request = Request(parent.uid, known[-1].request.number + 1 if known else 1, action, namespace, name)
    if action is Action.ROTATE:
        return request

    same = next((entry for entry in reversed(known) if (entry.request.namespace, entry.request.name) == (namespace, name)), None)
    if same and same.phase is Phase.RUNNING and same.request.action is Action.UNDO:
        return same.request  # a second undo would exchange the finished Secrets again

    # An undo must not exchange a Secret that the change has not reached, which would bring back an even older version.
    if namespace == EVERYWHERE and (rollout := Progress.of(parent.status).unfinished_id):
        return replace(request, of_rollout=rollout)
    if same and (namespace == EVERYWHERE or same.phase is Phase.RUNNING):
        return replace(request, of_request=same.request.number)
    return request


def _refusal(parent: Parent, action: Action, namespace: str, name: str) -> str:
    if parent.deleting:
        return "the parent is being deleted"
    if cause := obstacle(parent):
        return cause
    if unrecorded(parent) is not None:
        return f"the controller has not accepted the previous request: check `copyhold status {parent.argument}`, and try again"
    latest = _latest_for(parent, Key("", "Secret", namespace, name))
    is_rotating = latest is not None and latest.phase is Phase.RUNNING and latest.request.follows_waves
    progress = Progress.of(parent.status)
    if action is Action.UNDO and is_rotating and namespace in progress.pending - progress.changed:
        return f"the running rotation has not reached {namespace}: to undo that rotation, run `{undo_command(parent, name)}`"
    return ""


def _latest_for(parent: Parent, key: Key) -> Entry | None:
    return next((entry for entry in reversed(recorded(parent)) if entry.request.covers(key)), None)


def plan_lines(parent: Parent, request: Request, namespaces: Sequence[str] | None) -> list[str]:
    """What the request will do. `namespaces` has those with the Secret, if they are known."""
    if request.namespace != EVERYWHERE:
        where = f"namespace {request.namespace}"
    elif request.of_rollout:
        where = "the namespaces in which the unfinished rollout has replaced it"
    elif request.of_request:
        where = f"the namespaces in which request {request.of_request} has changed it"
    else:
        where = "all namespaces" if namespaces is None else f"{counted(len(namespaces), 'namespace')} ({_listed(namespaces)})"

    pace = "in the waves of spec.rollout" if _has_waves(parent, request) else "at once"
    if request.action is Action.UNDO:
        what = f"exchange the data of Secret {request.name} with its saved version, if it has one"
    else:
        what = f"generate new values for Secret {request.name}"
    return [
        f"{parent}: {what}, {pace}",
        f"  in {where}",
        f"  The present data is saved for {KEEP_FOR.days} days, unless the Secret is immutable.",
        "  With policy.restart, its workloads restart.",
    ]


def _listed(namespaces: Sequence[str]) -> str:
    return some(namespaces, MAX_NAMESPACES)


def _has_waves(parent: Parent, request: Request) -> bool:
    return request.follows_waves and "rollout" in (parent.object.get("spec") or {})


def result_of(parent: Parent, request: Request) -> tuple[bool, str] | None:
    """Whether the request has succeeded, and the message. None while the command must wait."""
    entry = next((entry for entry in recorded(parent) if entry.request.number == request.number), None)
    if entry is None:
        return None
    if entry.phase is Phase.RUNNING:
        is_started = _has_waves(parent, request) and Progress.of(parent.status).unfinished_id
        return (True, f"the rotation follows the waves: run `{command('status', parent)}`") if is_started else None
    if entry.phase is Phase.REPLACED:
        return False, "a later request has replaced this one: see status.rotations"
    if entry.changed:
        return True, f"{'restored' if request.action is Action.UNDO else 'rotated'} {counted(entry.changed, 'Secret')}"
    if request.action is Action.ROTATE:
        return False, f"nothing was rotated: the group of Secret {request.name} generates no values: use random_string in it"
    if _has_cancelled(parent, request):
        return True, "cancelled the rotation, which had changed no Secret"
    if request.of_rollout or request.of_request:
        remedy = f"to undo an earlier change, run `copyhold rotate secret/{request.name} -n NAMESPACE --undo`"
        return False, f"nothing was restored: the latest change has left no saved version of Secret {request.name}: {remedy}"
    return False, f"nothing was restored: Secret {request.name} has no saved version: use a backup, or rotate it"


def _has_cancelled(parent: Parent, undo: Request) -> bool:
    """Whether the undo has replaced a running rotation of the same Secrets."""
    same = (entry for entry in recorded(parent) if (entry.request.namespace, entry.request.name) == (undo.namespace, undo.name))
    earlier = [entry for entry in same if entry.request.number < undo.number]
    return bool(earlier) and earlier[-1].phase is Phase.REPLACED and earlier[-1].request.action is Action.ROTATE


def undo_commands(parent: Parent, failed: Iterable[Record]) -> list[str]:
    """The commands for a halted rollout: for the Secrets that it rotates, and for those of the `failed` that it has replaced."""
    names = {request.name for request in running(parent) if request.follows_waves}
    unready = (record for record in generated_secrets(failed) if record.reason in (Reason.PROGRESSING, Reason.UNHEALTHY))
    names |= {record.ref.name for record in unready if record.baseline != ABSENT and has_changed(record)}
    return [undo_command(parent, name) for name in sorted(names)[:MAX_COMMANDS]]


def undo_command(parent: Parent, name: str, namespace: str = EVERYWHERE) -> str:
    """The command that undoes or cancels the rotation of a Secret."""
    if namespace == EVERYWHERE:
        return f"copyhold rotate {parent.argument} --name {name} --undo"
    return f"copyhold rotate secret/{name} -n {namespace} --undo"
