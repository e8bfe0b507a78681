"""A Prometheus on loopback that scrapes one replica and evaluates the chart's rules."""

import json
import re
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from time import time

import httpx

from tests.support.api import Manifest, eventually
from tests.support.tether import tethered
from tests.support.timeouts import scaled


@dataclass(frozen=True)
class Prometheus:
    """The HTTP API of a running Prometheus."""

    http: httpx.Client

    def query(self, expression: str) -> list[Manifest]:
        """The series of an instant query."""
        return self._get("query", query=expression)["result"]

    def alerts(self) -> dict[str, str]:
        """The state of each pending or firing alert, according to a scrape that starts after this call."""
        called = time()
        eventually(lambda: self.query(f"timestamp(up) > {called}"))
        scraped = time()
        eventually(lambda: datetime.fromisoformat(self._group()["lastEvaluation"]).timestamp() > scraped)
        rules = self._group()["rules"]
        assert [rule for rule in rules if rule["health"] != "ok"] == []
        return {rule["name"]: rule["state"] for rule in rules if rule["state"] != "inactive"}

    def expect(self, *names: str) -> None:
        """Wait until exactly these alerts are pending or firing."""

        def check() -> bool:
            alerts = self.alerts()
            assert alerts.keys() == set(names), alerts
            return True

        eventually(check)

    def _group(self) -> Manifest:
        [group] = self._get("rules")["groups"]
        return group

    def _get(self, path: str, **parameters: str) -> Manifest:
        response = self.http.get(f"/api/v1/{path}", params=parameters)
        assert response.status_code == 200, response.text
        return response.json()["data"]


@contextmanager
def scraping(program: Path, rules: Path, target: str, folder: Path) -> Iterator[Prometheus]:
    """Run Prometheus within the block."""
    config = {
        "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
        "rule_files": [str(rules)],
        "scrape_configs": [{"job_name": "copyhold", "honor_labels": True, "static_configs": [{"targets": [target]}]}],
    }
    (folder / "prometheus.json").write_text(json.dumps(config))
    options = ("--config.file=prometheus.json", "--storage.tsdb.path=series", "--web.listen-address=127.0.0.1:0")
    log = folder / "prometheus.log"

    def address() -> str:
        listening = re.search(r'msg="Listening on".* address=(127\.0\.0\.1:\d+)\s', log.read_text())
        assert listening, log.read_text()
        return listening[1]

    with log.open("wb") as out, subprocess.Popen(tethered(str(program), *options), cwd=folder, stdout=out, stderr=out) as process:
        try:
            with httpx.Client(base_url=f"http://{eventually(address)}", trust_env=False, timeout=scaled(10)) as http:
                yield Prometheus(http)
        finally:
            process.kill()
