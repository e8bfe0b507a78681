"""The reference to a Helm chart, and the settings of a release."""

import re
from dataclasses import field
from hashlib import sha256
from typing import Final
from urllib.parse import urlsplit

import orjson

from copyhold.apis.values import value_class
from copyhold.policy.kube.capabilities import Capabilities

_EXACT: Final = re.compile(r"v?(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?")


@value_class
class ChartRef:
    """The chart `name` in the repository (`https://`, `http://`) or registry (`oci://`) at `url`.

    `version` may be a constraint (`~1.2`), or empty for the latest version that is not a pre-release. `docker_config` is the
    content of a Secret's `.dockerconfigjson`. `username` and `password` take precedence over it.
    In a registry, `@sha256:...` at the end of `name` or `url` pins the chart by the digest of its manifest.
    """

    url: str
    name: str
    version: str = ""
    username: str = field(default="", repr=False)
    password: str = field(default="", repr=False)
    docker_config: bytes = field(default=b"", repr=False)

    def __str__(self) -> str:
        return " ".join(filter(None, ("chart", self.name, self.version, "from", self.place)))

    @property
    def place(self) -> str:
        """The URL without its user, password and query, which may be secret."""
        try:
            parts = urlsplit(self.url)
            port = f":{parts.port}" if parts.port else ""
        except ValueError:
            return "an invalid URL"
        if not parts.scheme or not parts.hostname:
            return "an invalid URL"
        host = f"[{parts.hostname}]" if ":" in parts.hostname else parts.hostname
        return f"{parts.scheme}://{host}{port}{parts.path}"

    @property
    def exact(self) -> bool:
        """True if the version is exact, so that it always names the same archive."""
        return _EXACT.fullmatch(self.version) is not None

    @property
    def pinned(self) -> bool:
        """True if a digest names the archive."""
        return self.url.startswith("oci://") and "@sha256:" in self.url + self.name

    @property
    def digest(self) -> str:
        """A hash that identifies the chart and its credentials without revealing them."""
        parts = (self.url, self.name, self.version, self.username, self.password, self.docker_config.decode("latin-1"))
        return sha256(orjson.dumps(parts)).hexdigest()


@value_class
class Release:
    """The inputs of `helm template`.

    `values` is a YAML mapping or empty. `sets` are (name, value, whether to force a string). `major` is the major version of
    helm, or None for any. `withheld` are values from a Secret, which no message may quote. Without `capabilities`,
    the chart sees those that are built into helm.
    """

    chart: ChartRef
    name: str
    namespace: str
    values: str = field(default="", repr=False)
    sets: tuple[tuple[str, str, bool], ...] = field(default=(), repr=False)
    major: int | None = None
    withheld: frozenset[str] = field(default=frozenset(), repr=False)
    capabilities: Capabilities | None = field(default=None, repr=False)
