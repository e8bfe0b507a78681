"""What `copyhold plan` says about the restarts of one parent.

With `policy.restart`, new data in a Secret or ConfigMap restarts the workloads that use it, if they have the restart label.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from copyhold.apis.intent import Pace
from copyhold.apis.meta import Manifest, Ref
from copyhold.policy.restart.new_data import Effect
from copyhold.policy.restart.uses import names_pull_secret
from copyhold.policy.restart.workloads import SELECTOR, command, has_ready_pod, is_labelled, runs_pods
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.wording.lists import counted, some

_PULL_SECRETS = ("kubernetes.io/dockerconfigjson", "kubernetes.io/dockercfg")


class Use(NamedTuple):
    """A workload that uses a target with `policy.restart`."""

    workload: Manifest
    target: Desired
    effect: Effect  # of the plan on the data of the target

    @property
    def has_new_data(self) -> bool:
        """Whether the plan brings data that the Pods may not have."""
        return self.effect is Effect.CHANGES or (self.effect is Effect.CREATES and has_ready_pod(self.workload))


def restart_note(uses: Sequence[Use], *, changes_data: bool, is_complete: bool) -> str:
    """How many workloads the plan restarts, or else how many a later change would."""
    has_new_data = changes_data or any(use.has_new_data and is_labelled(use.workload) for use in uses)
    keys = {Ref.of(use.workload).key for use in uses if is_labelled(use.workload) and (use.has_new_data or not has_new_data)}
    count = f"{'' if is_complete else 'at least '}{counted(len(keys), 'workload')}"
    where = f" in {counted(len({key.namespace for key in keys}), 'namespace')}" if keys else ""
    return f"the new data restarts {count}{where}" if has_new_data else f"a later change of the data restarts {count}{where}"


def unlabelled_warnings(uses: Sequence[Use]) -> Iterator[str]:
    """Name the workloads that keep the old data."""
    found = {Ref.of(use.workload).key: use.workload for use in uses if not is_labelled(use.workload)}
    if found:
        names = some([f"{key.kind} {key.namespace}/{key.name}" for key in sorted(found)], 10)
        labelling = command("label --overwrite", found[min(found)], SELECTOR)
        yield f"without its label, a workload keeps the old data ({names}): run {labelling}"


def pull_secret_warnings(
    targets: Sequence[Desired], uses: Sequence[Use], workloads: Mapping[str, Sequence[Manifest]]
) -> Iterator[str]:
    """Why no restart would test a pull secret. `workloads` has those of each namespace."""
    used = {use.target.key.name for use in uses}
    secrets = [each for each in targets if each.manifest.get("type") in _PULL_SECRETS and each.key.name not in used]
    for name in sorted({secret.key.name for secret in secrets}):
        keys = [secret.key for secret in secrets if secret.key.name == name and secret.policy.wait]
        if not keys:
            cause = "it restarts workloads only with policy.wait: set that in a group for the canary namespaces"
        elif any(names_pull_secret(workload, key) for key in keys for workload in workloads[key.namespace]):
            cause = "none of its workloads always pulls: set imagePullPolicy: Always in a workload of the canary"
        else:
            cause = "at most a ServiceAccount or admission names it: add it to imagePullSecrets in a workload of the canary"
        yield f"no restart tests the pull secret {name}, because {cause}"


def awaited(uses: Sequence[Use]) -> list[Use]:
    """The uses whose workload a rollout waits for, so that its failure halts the rollout."""
    running = (use for use in uses if is_labelled(use.workload) and runs_pods(use.workload))
    return [use for use in running if use.target.policy.wait and use.target.policy.rollout is Pace.WAVES]


def rollout_warnings(targets: Sequence[Desired], uses: Sequence[Use], canaries: frozenset[str] | None) -> Iterator[str]:
    """Why `spec.rollout` would let bad data through. `canaries` are the units of its first stage, if it has stages."""
    if any(target.policy.rollout is Pace.IMMEDIATE for target in targets):
        yield "with policy.rollout: Immediate, bad data restarts the workloads of all namespaces at once: remove that field"
    elif not any(target.policy.wait for target in targets):
        yield "no failed restart can halt the rollout: set policy.wait: true in a group for the canary namespaces"
    elif canaries is not None and not any(use.target.unit in canaries for use in awaited(uses)):
        places = f" in {some(sorted(canaries))}" if canaries else ""
        cause = "the canary has no workload to test new data, so the workloads of the next waves do"
        yield f"{cause}: give a running workload{places} that uses it the label {SELECTOR}"
