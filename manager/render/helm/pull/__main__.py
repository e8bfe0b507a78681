"""The pull process: reads a JSON job from stdin, and prints `{"pulled": ...}`, `{"unreachable": why}` or `{"unfit": why}`."""

import json
import os
import resource
import sys
from dataclasses import asdict
from hashlib import sha256
from typing import Any

from copyhold.manager.common.confine import confine_self
from copyhold.manager.render.helm.pull import registry, repository
from copyhold.manager.render.helm.pull.archive import inspect
from copyhold.manager.render.helm.pull.errors import InvalidChart, PullError
from copyhold.manager.render.helm.pull.job import Pulled, PullJob, PullLimits
from copyhold.manager.render.helm.pull.web import AddressFilter, Web


def pull(job: PullJob) -> Pulled:
    """Pull the chart, inspect it, and write it to its file. Raises PullError, and OSError if it cannot be written."""
    web = Web(AddressFilter(job.allowed, job.servers), job.limits)
    archive, mismatch = (registry.pull(web, job), False) if registry.speaks(job.url) else repository.fetch(web, job)
    findings = inspect(archive, job.limits)
    found = Pulled(sha256(archive).hexdigest(), len(archive), findings.remote_schema, mismatch, findings.apis.groups)
    with os.fdopen(os.open(job.into, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as file:
        file.write(archive)
    return found


def answer(job: PullJob) -> dict[str, Any]:
    """Run the pull, and return the JSON answer for stdout."""
    try:
        return {"pulled": asdict(pull(job))}
    except PullError as failure:
        return {"unfit" if isinstance(failure, InvalidChart) else "unreachable": str(failure)}
    except OSError as error:
        return {"unreachable": f"the chart cannot be stored ({error.strerror or type(error).__name__}): free some disk space"}
    except MemoryError:
        return {"unfit": "the repository's response exceeds the memory limit of a pull"}


def confine(limits: PullLimits, parent: int) -> None:
    """Limit this process to what a pull needs."""
    sizes = {resource.RLIMIT_CORE: 0, resource.RLIMIT_FSIZE: limits.archive, resource.RLIMIT_AS: limits.memory}
    confine_self({**sizes, resource.RLIMIT_CPU: limits.cpu}, parent)


def main() -> None:
    """Run the job from stdin."""
    given = json.load(sys.stdin.buffer)
    job = PullJob(
        **{**given, "limits": PullLimits(**given["limits"]), **{name: tuple(given[name]) for name in ("allowed", "servers")}}
    )
    confine(job.limits, int(sys.argv[1]))
    json.dump(answer(job), sys.stdout)


if __name__ == "__main__":
    main()
