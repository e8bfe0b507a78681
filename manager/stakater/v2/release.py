"""Builds the Helm release of a v2 Template: renders its values and reads its credentials from the Template's namespace."""

from collections.abc import Awaitable, Callable
from typing import Final

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater.v2template import Helm, HelmVersion, Repository
from copyhold.manager.render.helm.chart import ChartRef, Release
from copyhold.manager.stakater.errors import with_reason
from copyhold.policy.stakater.keys import ENCODED, content, text

MAJOR: Final = {HelmVersion.V3: 3, HelmVersion.V4: 4}
LONGEST: Final = 53
"""The maximum length of a release name in helm."""

DOCKER_CONFIG: Final = ".dockerconfigjson"

ReadSecret = Callable[[str], Awaitable[Manifest | None]]
"""The Secret of this name in the namespace of the Template, or None."""


async def chart_of(repository: Repository, read: ReadSecret) -> ChartRef:
    """The chart and its credentials. Raises Blocked if the Secret is missing or unusable."""
    if repository.auth is None or repository.auth.secret_ref is None:
        return ChartRef(repository.url, repository.name, repository.version)
    name = repository.auth.secret_ref.name
    secret = await read(name)
    if secret is None:
        raise _unusable_secret_error(name, "does not exist: create it in the namespace of the Template")
    try:
        username, password = (
            _secret_value(secret, "username"),
            _secret_value(secret, "password") or _secret_value(secret, "token"),
        )
        config = content(ENCODED, secret, DOCKER_CONFIG) if _has(secret, DOCKER_CONFIG) else b""
    except Problem as problem:
        raise with_reason(problem, Reason.REPOSITORY_UNREACHABLE, f"Secret {name} of auth.secretRef: {problem}") from problem
    if not password and not config:
        raise _unusable_secret_error(
            name, f"has no credentials: add the keys username and password, or for a registry {DOCKER_CONFIG}"
        )
    return ChartRef(repository.url, repository.name, repository.version, username, password, config)


def _secret_value(secret: Manifest, key: str) -> str:
    return text(ENCODED, secret, key).rstrip("\r\n") if _has(secret, key) else ""


def _has(secret: Manifest, key: str) -> bool:
    return key in (secret.get("data") or {})


def _unusable_secret_error(name: str, why: str) -> Blocked:
    return Blocked(Reason.REPOSITORY_UNREACHABLE, f"Secret {name} of auth.secretRef {why}")


def release_of(helm: Helm, chart: ChartRef, instance: str, namespace: str, values: str, withheld: frozenset[str]) -> Release:
    """The release of one instance. Raises Invalid if its name is too long for helm."""
    name = helm.release_name or instance
    if len(name) > LONGEST:
        message = f"the release would be called {name}, which is longer than {LONGEST} characters: set helm.releaseName"
        raise Invalid(Reason.TEMPLATE_EXECUTION_FAILED, message)
    return Release(chart, name, namespace, values, major=MAJOR[helm.version], withheld=withheld)
