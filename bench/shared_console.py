"""A shared console with 50 signed-in users: its memory, its CPU time and its requests, with open pages and without.

The API server's audit log counts the requests and the watches of these users.
"""

import asyncio
import json
import tempfile
from collections import Counter
from contextlib import AsyncExitStack
from itertools import chain
from pathlib import Path
from statistics import median
from time import perf_counter

import httpx

from bench.report import Say
from bench.stand import cpu_seconds, resident
from copyhold.apis.meta import Manifest
from copyhold.manager.cli.console.viewer import IDLE_SECONDS
from tests.oidcprovider.assets import find as find_provider
from tests.oidcprovider.site import PREFIX, REVIEWERS, Site, site
from tests.realserver.assets import find as find_control_plane
from tests.support.console import path_of

USERS = [f"reviewer-{number}@example.com" for number in range(50)]
PHASES = {"Expired": 180, "Active": 10, "Requested": 10}
GOAL_MB = 250
POLL_SECONDS, MEASURED_SECONDS = 1.5, 60
OPENING_SECONDS = 10
"""The users open their pages evenly within this time."""


async def measure(say: Say) -> None:
    """Start the servers, create the permits, and print a line for each state of the console."""
    with tempfile.TemporaryDirectory(prefix="copyhold-bench-") as name:
        folder = Path(name)
        rules = [{"level": "Metadata", "users": [PREFIX + user for user in USERS]}]
        (folder / "policy").write_text(json.dumps({"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": rules}))
        flags = [f"--audit-policy-file={folder / 'policy'}", f"--audit-log-path={folder / 'audit'}"]
        with site(find_control_plane(), find_provider(), folder, USERS, flags=flags) as made:
            made.start_controller()
            waiting = _create_permits(made)
            with made.console("-n", made.place.home) as console:
                say(f"{len(USERS)} users with two pages each; permits: {PHASES}")
                await _measure(made, console.pid, path_of(waiting), say)


def _create_permits(made: Site) -> Manifest:
    """Bring the permits into their phases, and return one that waits for a review."""
    reviewer = made.place.api.as_user("earlier-reviewer", groups=[PREFIX + REVIEWERS])
    permits = [made.request("The checkout fails for all customers") for _ in range(sum(PHASES.values()))]
    for phase, written, first in (("Requested", "Approved", PHASES["Requested"]), ("Active", "Expired", -PHASES["Expired"])):
        for permit in permits[first:]:
            reviewer.merge_patch(made.reaches(permit, phase), {"status": {"phase": written}}, subresource="status").expect(200)
    return permits[0]


async def _measure(made: Site, pid: int, permit: str, say: Say) -> None:
    async def report(state: str, pages: list[tuple[httpx.AsyncClient, str]], seconds: float) -> None:
        started, cpu, (before, _) = perf_counter(), cpu_seconds(pid), _count_requests(made)
        polls = (_poll(*page, OPENING_SECONDS * index / len(pages), started + seconds) for index, page in enumerate(pages))
        _, *polled = await asyncio.gather(asyncio.sleep(seconds), *polls)
        elapsed, used, (requests, watches) = perf_counter() - started, cpu_seconds(pid) - cpu, _count_requests(made)
        say(f"{state}: {resident(pid):.0f} MB, {used / elapsed:.1%} of a core, {watches} open watches")
        sent = requests - before
        say(f"  {sent.total() / elapsed:.1f} requests a second to the API server; in {elapsed:.0f} s: {dict(sent.most_common())}")
        if pages:
            statuses, times = zip(*chain.from_iterable(polled), strict=True)
            say(f"  {len(times) / elapsed:.0f} pages a second; median {median(times) * 1000:.0f} ms, slowest {max(times):.1f} s")
            say(f"  responses by status: {dict(Counter(statuses))}")

    baseline = resident(pid)
    await report("no session", [], 5)
    async with AsyncExitStack() as stack:
        browsers = [await _sign_in(stack, made, user) for user in USERS]
        pages = [(browser, path) for browser in browsers for path in ("permits", permit)]
        await report("open pages", pages, MEASURED_SECONDS)
        await report("pages just closed", [], IDLE_SECONDS + 5)
        await report("signed in, no open page", [], MEASURED_SECONDS)
        await report("pages opened again", pages, MEASURED_SECONDS)
        for browser in browsers:
            assert 'id="approve"' in (await browser.get(permit)).text
    peak = resident(pid, "VmHWM")
    say(f"peak: {peak:.0f} MB (goal {GOAL_MB} MB), ratio {peak / baseline:.2f}, {(peak - baseline) / len(USERS):.1f} MB a user")


async def _sign_in(stack: AsyncExitStack, made: Site, user: str) -> httpx.AsyncClient:
    browser = await stack.enter_async_context(
        httpx.AsyncClient(base_url=made.url, verify=made.trust, trust_env=False, timeout=60)
    )
    login = await browser.get("permits", follow_redirects=True)
    (await browser.post(login.url, data={"email": user}, follow_redirects=True)).raise_for_status()
    return browser


async def _poll(browser: httpx.AsyncClient, path: str, delay: float, until: float) -> list[tuple[int, float]]:
    """Refresh a page as the console's script does. Returns the status and the seconds of each response."""
    responses = []
    await asyncio.sleep(delay)
    while (started := perf_counter()) < until:
        response = await browser.get(path, headers={"Copyhold-Refresh": "1"})
        responses.append((response.status_code, perf_counter() - started))
        await asyncio.sleep(POLL_SECONDS)
    return responses


def _count_requests(made: Site) -> tuple[Counter[str], int]:
    """The users' requests so far by verb and resource, and the number of their open watches."""
    *lines, _incomplete = (made.place.folder / "audit").read_text().split("\n")
    last = {event["auditID"]: event for event in map(json.loads, lines)}
    requests = Counter(
        f"{each['verb']} {each.get('objectRef', {}).get('resource', each['requestURI'])}" for each in last.values()
    )
    return requests, sum(event["verb"] == "watch" and event["stage"] != "ResponseComplete" for event in last.values())
