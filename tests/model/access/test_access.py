"""The seven invariants of access hold after each step of an administrator and two teams, in a default installation."""

import os
from functools import partial

import pytest

from tests.deploy.conftest import helm
from tests.model.access.play import generate, play
from tests.model.shrinking import VARIABLE, report, shrink
from tests.model.steps import parse
from tests.support.seed import FIRST_SEED, FULL

__all__ = ["helm"]

pytestmark = pytest.mark.usefixtures("shared_workers")

SANDBOX = "request blog-editor sandbox; approve"
FOLLOW_UP = "extend blog-editor sandbox; approve; wait 70"
REGRESSIONS = {
    "source_after_the_platform": "apply deny; copy; source deny open",
    "item_before_the_platform": "apply items; item deny open; apply deny",
    "unlock_beside_a_tenant_resource": "render deny; unlock deny; apply deny; unlock deny",
    "changed_context": f"{SANDBOX}; allow b; {FOLLOW_UP}",
    "joined_group": f"{SANDBOX}; join blog-editor; {FOLLOW_UP}",
    "outage_at_the_start_of_a_follow_up": f"{SANDBOX}; extend blog-editor sandbox; approve; outage 70",
    "narrowed_offer": "offer edit; request blog-editor offer; offer view git; approve",
    "finalizer": "request blog-editor emergency; approve; finalize blog-editor; unbind emergency; wait 70",
    "two_offers": "offer view; invite; visit emergency; request blog-editor emergency; approve host; approve; outage 70",
    "deleted_namespace": "invite; visit guests; approve host; recreate; visit guests; approve host",
    "overlooked_account": "unlimited; apply shop-editor tools/runner; harden",
    "runner_of_a_team": "apply quota shop/copyhold-runner",
    "runner_without_its_binding": "unbind emergency",
    "workload_in_an_earlier_wave": "distribute; label blog on; label shop on; rotate; pause blog on; label shop off; rotate",
    "undo_after_an_outage": "regenerate blog undo; regenerate shop rotate; outage 70; regenerate shop undo",
    "binding_in_an_earlier_wave": "distribute; label shop on; sweep blog-admin; rotate; distribute once; rotate",
}

REPLAYED = {"history": os.environ[VARIABLE]} if VARIABLE in os.environ else REGRESSIONS


def check(server, folder, history, *, shorten=False):
    run = partial(play, server, folder)
    if failure := run(history):
        failure = shrink(failure, run, lambda steps: list(filter(None, steps))) if shorten else failure
        print(failure.log)
        pytest.fail(report(failure, "real" if server.programs else "embedded", tests="tests/model/access"), pytrace=False)


def test_a_short_history_keeps_the_invariants(embedded, tmp_path):
    check(embedded, tmp_path, generate(1, plots=1, extra=3))


@pytest.mark.e2e
@pytest.mark.parametrize("name", REPLAYED)
def test_a_replayed_history_keeps_the_invariants(server, tmp_path, name):
    check(server, tmp_path, parse(REPLAYED[name]))


@pytest.mark.soak
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + (40 if FULL else 8)))
def test_a_generated_history_keeps_the_invariants(server, tmp_path, seed):
    check(server, tmp_path, generate(seed), shorten=not server.programs)
