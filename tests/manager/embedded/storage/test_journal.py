"""The journal keeps every acknowledged write, however the process ends."""

import os
import signal
import stat
import subprocess
import sys
import threading
from pathlib import Path
from time import monotonic, sleep

import pytest
import yaml

from copyhold.manager.embedded.storage.journal import FILE, InUse, Journal
from copyhold.manager.embedded.storage.store import ChangeType, Store, StoreChange, StoreKey
from tests.manager.embedded.calling import CONFIG_MAPS, config_map
from tests.support.api import Api
from tests.support.exchange import Broken
from tests.support.tether import tethered
from tests.support.timeouts import scaled

ROOT = Path(__file__).parents[4]
WRITES = 15
"""The minimum number of writes before a kill."""


def key(name: str) -> StoreKey:
    return StoreKey("configmaps", "default", name)


def test_committed_data_is_loaded(tmp_path: Path) -> None:
    store, journal = Store(keeping=True), Journal(tmp_path)
    for name in ("kept", "changed", "gone"):
        store.put(key(name), config_map(name))
    store.put(key("changed"), config_map("changed", labels={"a": "b"}))
    store.delete(key("gone"))
    journal.commit(store.journal)
    journal.keep("ca", b"secret")
    journal.close()
    again, found = Store(), Journal(tmp_path)
    found.load(again)
    assert again.revision == store.revision
    assert [stored.raw for stored in again.members("configmaps")] == [stored.raw for stored in store.members("configmaps")]
    assert found.fact("ca") == b"secret"
    assert found.fact("other") is None
    found.close()


def test_a_failed_commit_leaves_nothing_behind(tmp_path: Path) -> None:
    store, journal = Store(keeping=True), Journal(tmp_path)
    store.put(key("x"), config_map("x"))
    broken = StoreChange(ChangeType.ADDED, store.journal[0].stored, None)
    broken.stored.raw = object()  # type: ignore[assignment]
    with pytest.raises(Exception, match="type"):
        journal.commit([broken])
    again = Store()
    journal.load(again)
    assert again.members("configmaps") == []
    journal.close()


def test_only_the_owner_can_read_the_files(tmp_path: Path) -> None:
    """The database and its SQLite side files contain Secrets and keys."""
    folder = tmp_path / "data"
    store, journal = Store(keeping=True), Journal(folder)
    store.put(key("x"), config_map("x"))
    journal.commit(store.journal)
    assert stat.S_IMODE(folder.stat().st_mode) == 0o700
    assert {stat.S_IMODE(path.stat().st_mode) for path in folder.iterdir()} == {0o600}
    assert (folder / FILE).exists()
    journal.close()


def test_second_process_cannot_use_the_folder(tmp_path: Path) -> None:
    journal = Journal(tmp_path)
    with pytest.raises(InUse, match="in use by another process"):
        Journal(tmp_path)
    journal.close()
    Journal(tmp_path).close()


class Process:
    """A cluster with its data in a folder, as a process that can be killed."""

    def __init__(self, folder: Path) -> None:
        self.kubeconfig = folder / "kubeconfig"
        self.kubeconfig.unlink(missing_ok=True)
        command = [
            sys.executable,
            "-m",
            "copyhold.manager.embedded",
            "--data",
            str(folder / "data"),
            "--kubeconfig",
            str(self.kubeconfig),
        ]
        self.process = subprocess.Popen(
            tethered(*command), cwd=ROOT, stdout=subprocess.DEVNULL, env=os.environ | {"PYTHONPATH": str(ROOT)}
        )
        deadline = monotonic() + scaled(30)
        while not self.kubeconfig.exists():
            assert self.process.poll() is None
            assert monotonic() < deadline
            sleep(0.02)
        told = yaml.safe_load(self.kubeconfig.read_text())
        self.url = told["clusters"][0]["cluster"]["server"]
        self.token = told["users"][0]["user"]["token"]
        self.ca = folder / "ca.pem"
        self.ca.write_bytes(_pem(told))

    def kill(self) -> None:
        """Send SIGKILL."""
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()


def _pem(told: dict[str, list[dict[str, dict[str, str]]]]) -> bytes:
    import base64

    return base64.b64decode(told["clusters"][0]["cluster"]["certificate-authority-data"])


def write_until_it_dies(process: Process, known: dict[str, int], counter: list[int], delay: float) -> None:
    """Write objects continuously and record the acknowledged ones. Kill the process `delay` after the first."""
    killer, begun = threading.Timer(delay, process.kill), counter[0]
    with Api(process.url, process.ca, process.token) as api:
        while True:
            counter[0] += 1
            if counter[0] == begun + WRITES:
                killer.start()
            name = f"c{counter[0] % 50}"
            try:
                reply = api.apply(config_map(name, namespace="default") | {"data": {"n": str(counter[0])}})
            except Broken:
                killer.join()
                return
            known[name] = counter[0]
            assert reply.status in (200, 201)


@pytest.mark.soak
def test_a_kill_at_any_moment_loses_no_acknowledged_write(tmp_path: Path) -> None:
    known: dict[str, int] = {}
    counter, identity, revision = [0], None, 0
    for delay in (0.0, 0.13, 0.37, 0.7):
        process = Process(tmp_path)
        identity = identity or (process.token, process.ca.read_bytes())
        assert (process.token, process.ca.read_bytes()) == identity
        with Api(process.url, process.ca, process.token) as api:
            listed = api.request("GET", CONFIG_MAPS).expect(200).body
            found = {item["metadata"]["name"]: int(item["data"].get("n", 0)) for item in listed["items"]}
            assert {name: found.get(name, 0) >= n for name, n in known.items()} == dict.fromkeys(known, True)
            assert int(listed["metadata"]["resourceVersion"]) >= revision
            revision = int(listed["metadata"]["resourceVersion"])
        write_until_it_dies(process, known, counter, delay)
    assert counter[0] >= 4 * WRITES
