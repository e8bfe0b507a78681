"""Pulls a chart from an HTTP(S) repository: its index.yaml, then the archive, which may be on another host."""

from dataclasses import replace
from hashlib import sha256
from urllib.parse import urlsplit, urlunsplit

from copyhold.manager.render.helm.pull import registry
from copyhold.manager.render.helm.pull.errors import Unreachable
from copyhold.manager.render.helm.pull.index import IndexEntry, entries
from copyhold.manager.render.helm.pull.job import PullJob
from copyhold.manager.render.helm.pull.versions import choose
from copyhold.manager.render.helm.pull.web import REFUSED, HttpAnswer, Web, basic, join_url, split, unauthorized


def pull(web: Web, job: PullJob) -> bytes:
    """The archive. Raises PullError."""
    return fetch(web, job)[0]


def fetch(web: Web, job: PullJob) -> tuple[bytes, bool]:
    """The archive, and whether it differs from the digest in the index. Raises PullError, also for a difference by default."""
    index = _get(web, job, _resolve_url(job.url, "index.yaml"), job.limits.index)
    entry = _choose(job, entries(index, job.name))
    url = _resolve_url(job.url, entry.url)
    # The index of some repositories points to an OCI registry.
    archive = _from_registry(web, job, url) if registry.speaks(url) else _get(web, job, url, job.limits.archive)
    mismatch = entry.digest not in ("", sha256(archive).hexdigest())
    if mismatch and not job.allow_digest_mismatch:
        raise Unreachable(
            "the archive does not match the digest in the index; update the index with `helm repo index`, or an administrator"
            " can accept such archives with --allow-chart-digest-mismatch (chart value charts.allowDigestMismatch)"
        )
    return archive, mismatch


def _resolve_url(repository: str, name: str) -> str:
    """Resolve a name against the repository's URL.

    As in helm, a relative name inherits the repository's query, because some repositories put a token there.
    """
    parts, _ = split(repository)
    found = join_url(urlunsplit((parts.scheme, parts.netloc, parts.path.rstrip("/") + "/", "", "")), name)
    whole = urlsplit(name)
    if whole.scheme or whole.netloc or not parts.query:
        return found
    return urlunsplit(urlsplit(found)._replace(query=parts.query))


def _from_registry(web: Web, job: PullJob, url: str) -> bytes:
    """Pull from a registry. The user name and password are sent only if it is on the repository's host."""
    same = urlsplit(url).hostname == urlsplit(job.url).hostname
    return registry.fetch(web, job if same else replace(job, username="", password=""), url)


def _choose(job: PullJob, offered: list[IndexEntry]) -> IndexEntry:
    if not offered:
        hint = ": a digest works only with an oci:// URL" if "@" in job.name else ""
        raise Unreachable(f"the repository has no chart {job.name!r}{hint}")
    version = choose(job.version, (entry.version for entry in offered))
    if version is None:
        raise Unreachable(f"the repository has no version {job.version or 'that is not a pre-release'!r} of it")
    return next(entry for entry in offered if entry.version == version)


def _get(web: Web, job: PullJob, url: str, bound: int) -> bytes:
    _, origin = split(job.url)
    login = basic(job.username, job.password)
    answer = web.get(url, bound, authorization=(origin, login) if login else None)
    return _body(answer, url, given=bool(login))


def _body(answer: HttpAnswer, url: str, *, given: bool) -> bytes:
    if answer.status in REFUSED:
        raise unauthorized(answer.status, given=given)
    if answer.status != 200:
        raise Unreachable(f"{split(url)[0].path} returned {answer.status}")
    return answer.body
