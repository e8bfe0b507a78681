"""Runs `copyhold plan` before a step, and compares its prediction with what the controller then does."""

import asyncio
from contextlib import AsyncExitStack, contextmanager
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory

from copyhold.apis.meta import LEFT_BEHIND, MANAGED, Ref
from copyhold.manager.cli.shared.connection import connect
from copyhold.manager.client.planner.plan import Planner, plan
from copyhold.manager.dryrun.deletions import without_objects
from copyhold.manager.dryrun.folder import Folder
from copyhold.manager.dryrun.manifests import Found
from copyhold.manager.dryrun.overlay import Overlay
from copyhold.manager.dryrun.preview import DryRun, changes
from copyhold.manager.embedded.patch.jsonpatch import merge_patch
from copyhold.manager.render.coercion import Schemas
from copyhold.policy.account import Accounts
from copyhold.policy.settings import assumed_settings
from copyhold.policy.ssa.payload import SERVER_SET
from copyhold.policy.tenancy import labels_of
from tests.support.rendering import Shared
from tests.support.stage import VERSION

PARENTS = ("GlobalTenantResource", "TenantResource")


class Oracle:
    """An event is a target with `create`, `delete`, `change FIELD`, `grant SUBJECT` or `revoke SUBJECT`."""

    def __init__(self, stage, clock, kinds):
        self._stage, self._clock, self._kinds = stage, clock, kinds
        self._run = stage.stack.enter_context(asyncio.Runner()).run
        self.settings = assumed_settings()
        self._reports = None
        self._before = {}
        self._given = set()  # the objects that the step itself writes

        folder = Path(stage.stack.enter_context(TemporaryDirectory()))
        stack = AsyncExitStack()
        stage.stack.callback(lambda: self._run(stack.aclose()))
        self._cluster = self._run(stack.enter_async_context(connect(str(stage.access.kubeconfig(folder / "config")), None)))
        self._schemas = Schemas(self._cluster.get_raw)
        self._renderer = Shared()
        stack.push_async_callback(self._renderer.close)

    @contextmanager
    def before_requests(self, cluster):
        """Plan the request of a step as a file or with --delete, before it is sent."""
        api, cluster.api = cluster.api, _Planning(self, cluster.api)
        try:
            yield
        finally:
            cluster.api = api

    @property
    def has_predicted(self):
        """Whether a prediction waits for its comparison."""
        return self._reports is not None

    def forget(self):
        """Drop a prediction that a further step has outdated."""
        self._reports = None

    def predict(self, files=(), deleted=()):
        """Plan the parents of the stage. The controller must be idle or stopped."""
        self._before = self._objects()
        self._given = {Ref.of(manifest).key for manifest in (*files, *deleted)}
        parents = [*self._listed((VERSION, kind) for kind in PARENTS), *(each for each in files if each["kind"] in PARENTS)]
        self._reports = self._run(self._plan(files, list(map(_name, deleted)), list(map(_name, parents)))) if parents else ()

    async def _plan(self, files, deleted, names):
        now = self._clock()
        reader = Overlay(self._cluster, Folder(Found(manifest, "step") for manifest in files))
        reader = await without_objects(reader, deleted, "", now)
        planner = Planner(
            reader,
            self._renderer,
            self._schemas,
            replace(self.settings, accounts=Accounts(self._stage.account)),
            DryRun(self._cluster),
            now,
        )
        return await plan(replace(planner, omit=lambda _kind: None), names)  # other tests install further API groups

    def differences(self, *, is_healthy=True, has_waited=True, is_late=False):
        """The wrong predictions. Health can delay any event, and end any wait. `has_waited`: all timers have passed.

        If its tenancy `is_late`, the controller can create a target in a namespace that has just left.
        """
        reports, self._reports = self._reports, None
        if reports is None:
            return
        after = self._objects()
        versions = (*self._before.items(), *after.items())
        keys = {key for key, item in versions if labels_of(item).keys() & {MANAGED, LEFT_BEHIND} == {MANAGED}} - self._given
        happened = {(key, event) for key in keys for event in _events(self._before.get(key), after.get(key))}
        certain, possible = set(), {(key, event) for key, event in happened if is_late and event == "create"}
        for target in (target for report in reports for target in report.targets):
            if target.verb == "Conflict" and target.revoked:  # the parent that revokes first wins the subjects
                possible |= {(key, event) for key, event in happened if key == target.decision.key and event.startswith("grant")}
            for write in filter(None, (target, target.later)):
                waits = target.waits if write is target.outcome else target.rollout_waits
                events = {(target.decision.key, event) for event in _predicted(write)}
                if not (waits and target.is_indefinite and is_healthy and has_waited):
                    (certain if is_healthy and (has_waited or not waits) else possible).update(events)

        # An object that is created or deleted has no other visible event, and one that is both may have none.
        whole = {key for key, event in happened if event in ("create", "delete")} | self._given
        certain = {
            (key, event)
            for key, event in certain
            if key not in whole or (event in ("create", "delete") and key not in self._given)
        }
        for key, event in sorted(happened - certain - possible):
            yield f"plan has not predicted: {event} {key}: {_described(reports, key)}"
        for key, event in sorted(certain - happened):
            yield f"plan has wrongly predicted: {event} {key}: {_described(reports, key)}"

    def _listed(self, kinds):
        for version, kind in kinds:
            for item in self._stage.api.list(version, kind).expect(200).body["items"]:
                if self._stage.mark in item["metadata"].get("namespace", item["metadata"]["name"]):
                    yield item | {"apiVersion": version, "kind": kind}

    def _objects(self):
        alive = (item for item in self._listed(self._kinds()) if "deletionTimestamp" not in item["metadata"])
        return {Ref.of(item).key: item for item in alive if item["metadata"]["name"] != "kube-root-ca.crt"}


class _Planning:
    """The methods of `Api` that a step uses."""

    def __init__(self, oracle, api):
        self._oracle, self._api = oracle, api

    def __getattr__(self, name):
        return getattr(self._api, name)

    def apply(self, manifest):
        self._oracle.predict([manifest])
        return self._api.apply(manifest)

    def create(self, manifest):
        self._oracle.predict([manifest])
        return self._api.create(manifest)

    def merge_patch(self, reference, patch):
        edited = merge_patch(self._api.get(reference).expect(200).body, patch)
        metadata = {name: value for name, value in edited["metadata"].items() if name not in SERVER_SET}
        for place, keys in patch.get("metadata", {}).items():  # a null also removes the key of another client
            metadata[place] |= keys
        for name in (name for name, value in patch.get("spec", {}).items() if value is None):
            edited["spec"][name] = None
        self._oracle.predict([edited | {"metadata": metadata}])
        return self._api.merge_patch(reference, patch)

    def delete(self, reference):
        self._oracle.predict(deleted=[reference] if self._api.get(reference).status == 200 else ())
        return self._api.delete(reference)


def _name(manifest):
    ref = Ref.of(manifest)
    return "/".join(filter(None, (ref.kind, ref.namespace, ref.name)))


def _events(before, after):
    if before is None or after is None or before["metadata"]["uid"] != after["metadata"]["uid"]:
        yield from (event for event, manifest in (("delete", before), ("create", after)) if manifest)
        return
    yield from _changes(change.path for change in changes(before, after))
    old, new = ({subject["name"] for subject in manifest.get("subjects") or ()} for manifest in (before, after))
    yield from (f"grant {name}" for name in new - old)
    yield from (f"revoke {name}" for name in old - new)


def _predicted(target):
    for word, subjects in (("grant", target.granted), ("revoke", target.revoked)):
        yield from (f"{word} {subject.replace('/', ' ').split()[-1]}" for subject in subjects)
    if not target.succeeds:
        return
    if target.verb == "Create" or target.preview.recreated:
        yield "create"
    if target.verb == "Remove" or target.preview.recreated:
        yield "delete"
    yield from _changes((*(change.path for change in target.preview.changes), *target.preview.falls))


def _changes(paths):
    return (f"change {'.'.join(path.split('.')[:3])}" for path in paths if path.startswith((".data.", ".spec.")))


def _described(reports, key):
    targets = ((report.parent.name, target) for report in reports for target in report.targets if target.decision.key == key)
    problems = [str(report.problem or report.problems[0].problem) for report in reports if report.problem or report.problems]
    return problems + [
        (name, f"{each.verb} {each.reason}", each.message, *each.wait_ends, str(each.outcome.verb)) for name, each in targets
    ]
