"""Reads how many Jobs a ResourceQuota allows. Each timer of a permit is a Job."""

from typing import NamedTuple

from copyhold.apis.meta import Manifest, text_at
from copyhold.policy.kube import quantity

JOB_COUNT = "count/jobs.batch"


class JobPlaces(NamedTuple):
    """The Jobs that a ResourceQuota allows, and those that it counts."""

    allowed: float
    used: float


def job_places(quota: Manifest) -> JobPlaces | None:
    """Read the limit and the use of Jobs from a ResourceQuota. None if it does not count Jobs."""
    limit = text_at(quota, "spec", "hard", JOB_COUNT)
    if not limit or quota["spec"].get("scopes") or quota["spec"].get("scopeSelector"):  # no scope matches a Job
        return None
    used = text_at(quota, "status", "used", JOB_COUNT) or "0"
    return JobPlaces(quantity.parse(limit).approximate(), quantity.parse(used).approximate())
