"""The startup, readiness and liveness probes of one run of a container."""

from collections.abc import Callable
from contextlib import closing
from http.client import HTTPConnection, HTTPException
from time import monotonic

from tests.deploy.pods.container import Container
from tests.support.api import Manifest


class Probes:
    """`results` has the result of each probe that reached a threshold. A probe that the spec omits counts as successful."""

    def __init__(self, spec: Manifest, container: Container, address: str, note: Callable[[str], None]) -> None:
        self._spec, self._container, self._address, self._note = spec, container, address, note
        names = ("startupProbe", "readinessProbe", "livenessProbe")
        self._due = {name: monotonic() + spec[name].get("initialDelaySeconds", 0) for name in names if name in spec}
        self._history: dict[str, list[bool]] = {name: [] for name in self._due}
        self.results = {name: None if name in spec else True for name in names}

    @property
    def ready(self) -> bool:
        return bool(self.results["startupProbe"] and self.results["readinessProbe"])

    @property
    def failed(self) -> bool:
        """Whether the container must be restarted."""
        return False in (self.results["startupProbe"], self.results["livenessProbe"])

    def run(self) -> None:
        """Run the probes that are due. The other probes wait for the startup probe."""
        for name in ("readinessProbe", "livenessProbe") if self.results["startupProbe"] else ("startupProbe",):
            if name in self._due and self._due[name] <= monotonic():
                probe, history = self._spec[name], self._history[name]
                self._due[name] = monotonic() + probe["periodSeconds"]
                if failure := self._failure(probe):
                    self._note(f"{name} failed: {failure}")
                history.append(not failure)
                threshold = probe["failureThreshold" if failure else "successThreshold"]
                if history[-threshold:] == [not failure] * threshold:
                    self.results[name] = not failure

    def _failure(self, probe: Manifest) -> str:
        if "exec" in probe:
            return "" if self._container.execute(probe["exec"]["command"], probe["timeoutSeconds"]) else "the command failed"
        port = probe["httpGet"]["port"]
        port = next((each["containerPort"] for each in self._spec.get("ports", ()) if each.get("name") == port), port)
        try:
            with closing(HTTPConnection(self._address, port, timeout=probe["timeoutSeconds"])) as connection:
                connection.request("GET", probe["httpGet"]["path"])
                with connection.getresponse() as response:
                    return "" if response.status < 400 else f"{response.status} {response.read()!r}"
        except (OSError, HTTPException) as error:
            return repr(error)
