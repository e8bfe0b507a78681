"""Pulls a chart from an OCI registry: the manifest of a tag or a digest, then the archive (distribution API, over TLS)."""

import json
import re
from base64 import b64decode
from binascii import Error as NotBase64
from collections.abc import Mapping
from hashlib import sha256
from typing import Any, Final
from urllib.parse import urlencode

from copyhold.apis.values import value_class
from copyhold.manager.render.helm.pull.errors import InvalidChart, Unreachable
from copyhold.manager.render.helm.pull.job import PullJob
from copyhold.manager.render.helm.pull.versions import choose
from copyhold.manager.render.helm.pull.web import REFUSED, HttpAnswer, Web, basic, join_url, split, unauthorized

SCHEME: Final = "oci://"
MANIFEST: Final = "application/vnd.oci.image.manifest.v1+json"
LAYERS: Final = frozenset({"application/vnd.cncf.helm.chart.content.v1.tar+gzip", "application/tar+gzip"})
ALIASES: Final = {"docker.io": "registry-1.docker.io", "index.docker.io": "registry-1.docker.io"}
PAGES: Final = 20
_REFERENCE = re.compile(
    r"oci://([A-Za-z0-9.-]+|\[[0-9A-Fa-f:.]+\])(:\d{1,5})?((?:/[a-z0-9]+(?:[._-]+[a-z0-9]+)*)+)(?::([\w.+-]{1,128}))?"
)
_DIGEST = re.compile(r"sha256:[0-9a-f]{64}")
_TAG = re.compile(r"\w[\w.-]{0,127}", re.ASCII)
_EXACT = re.compile(r"v?\d+\.\d+\.\d+([-+][0-9A-Za-z.+-]+)?")
_STRICT = re.compile(r"\d+\.\d+\.\d+([-+][0-9A-Za-z.+-]+)?")
_PARAMETER = re.compile(r'(\w+)=(?:"([^"]*)"|([^\s",]+))')


def speaks(url: str) -> bool:
    """Return True if the URL names an OCI registry."""
    return url.startswith(SCHEME)


def pull(web: Web, job: PullJob) -> bytes:
    """Pull the job's chart from `<url>/<name>`. If that fails and `<url>` ends with the name, try `<url>`. Raises PullError."""
    whole = job.url.rstrip("/")
    if "@" in whole.rpartition("/")[2]:  # a digest ends a reference
        return fetch(web, job, whole)
    name = re.split("[:@]", job.name)[0]
    try:
        return fetch(web, job, f"{whole}/{job.name}".rstrip("/"))
    except Unreachable:
        if not whole.endswith(f"/{name}"):
            raise
    return fetch(web, job, whole + job.name.removeprefix(name))


def fetch(web: Web, job: PullJob, reference: str) -> bytes:
    """Pull a reference. Its digest or its tag selects the version, or else the job's version does. Raises PullError."""
    session = _Session(web, job, _parse_reference(reference))
    if session.place.digest:
        _check_tag(session, job.version)
    return session.archive(session.place.digest or session.place.tag or _tag(session, job.version))


def _check_tag(session: _Session, version: str) -> None:
    """As in helm, a version beside a digest must name the same chart, unless the registry has no such tag."""
    wanted = version.replace("+", "_")
    tag = session.place.tag or wanted
    if tag != wanted and _EXACT.fullmatch(version):
        raise InvalidChart(f"the reference has the tag {tag}, but the version is {version}: remove the tag")
    found = session.digest_of(tag) if _TAG.fullmatch(tag) else None
    if found not in (None, session.place.digest):
        raise InvalidChart(f"version {tag} has the digest {found} in the registry: correct the version or the pinned digest")


class _NotFound(Unreachable):
    """The registry answers with 404."""


@value_class
class _Reference:
    host: str  # with its port
    repository: str
    tag: str
    digest: str  # of the manifest

    @property
    def base(self) -> str:
        return f"https://{self.host}/v2/{self.repository}"


def _parse_reference(reference: str) -> _Reference:
    name, pin, digest = reference.partition("@")
    found = _REFERENCE.fullmatch(name)
    if found is None:
        raise InvalidChart(
            "the reference is not of the form oci://HOST/PATH, with a path of lower-case letters, digits, '.', '_' and '-'"
        )
    if pin and not _DIGEST.fullmatch(digest):
        raise InvalidChart("the text after @ is not a digest: write sha256: and 64 lower-case hexadecimal digits")
    host, port, path, tag = (found[group] or "" for group in (1, 2, 3, 4))
    return _Reference(ALIASES.get(host, host) + port, path.removeprefix("/"), tag.replace("+", "_"), digest)


def _tag(session: _Session, wanted: str) -> str:
    """Return the tag for a version or constraint. A tag cannot contain `+`, so helm writes `_` instead."""
    if _EXACT.fullmatch(wanted):
        return wanted.replace("+", "_")
    versions = (tag.replace("_", "+") for tag in session.tags())
    version = choose(wanted, filter(_STRICT.fullmatch, versions))  # helm ignores other tags, such as `v1.2.3`
    if version is None:
        raise Unreachable(f"the registry has no version {wanted or 'that is not a pre-release'!r} of it")
    return version.replace("+", "_")


class _Session:
    """Sends the requests for one repository of a registry, and authenticates when the registry requires it."""

    def __init__(self, web: Web, job: PullJob, place: _Reference) -> None:
        self.place = place
        self._web = web
        self._limits = job.limits
        self._login = basic(job.username, job.password) or _docker_config_login(job.docker_config, place)
        self._authorization = ""

    def digest_of(self, tag: str) -> str | None:
        """The digest of a tag's manifest, or None if the registry has no such tag."""
        try:
            return _digest(self._manifest(tag).body)
        except _NotFound:
            return None

    def _manifest(self, name: str) -> HttpAnswer:
        return self._get(f"{self.place.base}/manifests/{name}", self._limits.document, Accept=MANIFEST)

    def archive(self, name: str) -> bytes:
        """The archive of a tag or a digest."""
        manifest = self._manifest(name)
        if self.place.digest not in ("", _digest(manifest.body)):
            raise Unreachable("the manifest from the registry does not match the pinned digest: check the registry")
        layers = _json(manifest).get("layers")
        for layer in layers if isinstance(layers, list) else ():
            if isinstance(layer, dict) and layer.get("mediaType") in LAYERS:
                return self._layer(str(layer.get("digest")))
        raise InvalidChart("the artifact with that name is not a chart")

    def _layer(self, digest: str) -> bytes:
        if not _DIGEST.fullmatch(digest):
            raise InvalidChart("the digest of the chart in the registry is not SHA-256")
        body = self._get(f"{self.place.base}/blobs/{digest}", self._limits.archive).body
        if _digest(body) != digest:
            raise Unreachable("the archive does not match the digest in the registry")
        return body

    def tags(self) -> list[str]:
        """All tags."""
        found: list[str] = []
        url = f"{self.place.base}/tags/list?n=1000"
        for _ in range(PAGES):
            answer = self._get(url, self._limits.document)
            tags = _json(answer).get("tags")
            found += [tag for tag in tags if isinstance(tag, str)] if isinstance(tags, list) else []
            following = re.match(r'\s*<([^>]+)>\s*;\s*rel="?next', answer.headers.get("link", ""))
            if following is None:
                return found
            url = join_url(url, following[1])
        raise InvalidChart("the chart has too many tags; name an exact version")

    def _get(self, url: str, bound: int, **headers: str) -> HttpAnswer:
        answer = self._send(url, bound, headers)
        if answer.status == 401 and not self._authorization:
            self._authorization = self._answer_challenge(answer.headers.get("www-authenticate", ""))
            answer = self._send(url, bound, headers)
        if answer.status in REFUSED:
            raise unauthorized(answer.status, given=bool(self._login))
        if answer.status == 404:
            raise _NotFound(f"the registry has no {self.place.repository} in that version")
        if answer.status != 200:
            raise Unreachable(f"the registry answers with {answer.status}")
        return answer

    def _send(self, url: str, bound: int, headers: Mapping[str, str]) -> HttpAnswer:
        _, origin = split(self.place.base)
        given = (origin, self._authorization) if self._authorization else None
        return self._web.get(url, bound, headers=headers, authorization=given)

    def _answer_challenge(self, challenge: str) -> str:
        """Return the Authorization header for a challenge: the credentials, or a token that is obtained with them."""
        kind, _, rest = challenge.partition(" ")
        if kind.lower() == "basic" and self._login:
            return self._login
        if kind.lower() != "bearer":
            raise unauthorized(401, given=bool(self._login))
        parameters = {name.lower(): quoted or bare for name, quoted, bare in _PARAMETER.findall(rest)}
        return f"Bearer {self._token(parameters)}"

    def _token(self, parameters: Mapping[str, str]) -> str:
        realm = parameters.get("realm", "")
        if not realm.startswith("https://"):  # the credentials are sent to this URL
            raise Unreachable("the registry has no HTTPS token endpoint")
        query = {name: parameters[name] for name in ("service", "scope") if name in parameters}
        query.setdefault("scope", f"repository:{self.place.repository}:pull")
        url = f"{realm}{'&' if '?' in realm else '?'}{urlencode(query)}"
        _, origin = split(url)
        answer = self._web.get(url, self._limits.document, authorization=(origin, self._login) if self._login else None)
        if answer.status in REFUSED:
            raise unauthorized(answer.status, given=bool(self._login))
        if answer.status != 200:
            raise Unreachable(f"the registry returned no token: {answer.status}")
        given = _json(answer)
        token = given.get("token") or given.get("access_token")
        if not isinstance(token, str) or not token.isascii() or not token.isprintable():
            raise Unreachable("the registry returned no token")
        return token


def _digest(content: bytes) -> str:
    return f"sha256:{sha256(content).hexdigest()}"


def _json(answer: HttpAnswer) -> dict[str, Any]:
    try:
        found = json.loads(answer.body)
    except ValueError, RecursionError:
        found = None
    if not isinstance(found, dict):
        raise Unreachable("the registry does not answer with JSON")
    return found


def _docker_config_login(docker_config: str, place: _Reference) -> str:
    """Return the login from a `.dockerconfigjson` entry with the longest matching path, or "" if none matches."""
    if not docker_config:
        return ""
    try:
        auths = json.loads(docker_config)["auths"]
        entries = {_scope(key): value for key, value in auths.items() if isinstance(value, dict)}
    except ValueError, KeyError, TypeError, AttributeError, RecursionError:
        raise Unreachable("the .dockerconfigjson of the credentials is not a JSON object with `auths`") from None
    fitting = [scope for scope in entries if f"{place.host}/{place.repository}/".startswith(f"{scope}/")]
    return _entry_login(entries[max(fitting, key=len)]) if fitting else ""


def _scope(key: str) -> str:
    """Normalize a key of `auths`: `https://index.docker.io/v1/` becomes `registry-1.docker.io`."""
    bare = re.sub(r"^https?://", "", key).rstrip("/")
    host, slash, path = re.sub(r"/v[12]$", "", bare).partition("/")
    return ALIASES.get(host, host) + slash + path


def _entry_login(entry: Mapping[str, Any]) -> str:
    username, password = entry.get("username"), entry.get("password")
    if isinstance(username, str) and isinstance(password, str):
        return basic(username, password)
    try:
        name, _, word = b64decode(entry["auth"], validate=True).decode().partition(":")
    except KeyError, TypeError, ValueError, NotBase64:
        raise Unreachable(
            "the .dockerconfigjson of the credentials has neither `auth` nor user name and password for the registry"
        ) from None
    return basic(name, word)
