"""After a transfer, an object is what the new owner alone would have made, with the same UID and the fields of third parties.

Every version in between contains the old or the new manifest.
"""

from contextlib import closing
from itertools import pairwise

import pytest

from copyhold.manager.render.pool import Renderer
from tests.helm.assets import find
from tests.scenario.transfer.comparison import as_stored
from tests.scenario.transfer.manifests import ALWAYS, SOMETIMES, draw
from tests.scenario.transfer.objects import placed
from tests.scenario.transfer.story import ORIGINS, TOOLS, Story, Tools
from tests.support.controller import options
from tests.support.faults import Once, kill_after
from tests.support.helm import Helm
from tests.support.kubectl import Kubectl
from tests.support.lanes import blow, noting, one_after_the_other
from tests.support.required_programs import found
from tests.support.restarts import no_fault, player
from tests.support.seed import FIRST_SEED, every, stride
from tests.support.stage import Stage

STRIDE = stride(3)
E2E_SEED = 8231
SEEDS = [
    pytest.param(E2E_SEED, id="quick", marks=pytest.mark.essential),
    *(pytest.param(seed, marks=pytest.mark.soak) for seed in range(FIRST_SEED, FIRST_SEED + 5)),
]

RISKY = [("web", "hostNetwork"), ("web", "debug"), ("traffic", "ingress"), ("front", "NodePort"), ("keys", "password")]
"""Objects, each with a field or value that must not outlast its manifest."""

SWEPT = ("web", "team", "keys")
"""The objects of the sweep: a Deployment, a RoleBinding and a Secret."""


@pytest.fixture(scope="module")
def tools(server, kubectl, pytestconfig, tmp_path_factory):
    folder = tmp_path_factory.mktemp("tools")
    kubeconfig = server.kubeconfig(folder / "kubeconfig")
    return Tools(Kubectl(kubectl, kubeconfig, folder), Helm(found(pytestconfig, find), folder, kubeconfig))


@pytest.fixture
async def transfer(api, manager_access, crds, policies, tools):
    """Runs and checks one transfer on a new stage."""
    renderer = Renderer(workers=1)

    async def run(origin, triples, judge=no_fault):
        stage = Stage(api, manager_access)
        with closing(Story(stage, triples)) as story:
            async with player(manager_access, stage.mark, options(stage.account), renderer) as controller:
                await story.tell(origin, tools, controller, judge)

    yield run
    await renderer.close()


@pytest.mark.e2e
@pytest.mark.parametrize("origin", ORIGINS)
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.sampled(4)
async def test_a_transferred_object_equals_a_fresh_apply(transfer, origin, seed):
    await transfer(origin, draw(f"{origin} {seed}").values())


@pytest.mark.soak
@pytest.mark.parametrize("origin", ORIGINS)
@pytest.mark.sampled(4)
async def test_a_transfer_survives_a_kill_after_each_write(transfer, origin):
    triples = draw(f"{origin} {FIRST_SEED}")

    async def killed_at(number):
        once = Once(number, kill_after, writes_only=True)
        with noting(lambda: blow(once)):
            await transfer(origin, [triples[name] for name in SWEPT], once)
        return once.hit is not None

    assert await one_after_the_other(every(STRIDE), killed_at) >= (len(SWEPT) + 1) // STRIDE


@pytest.mark.soak
@pytest.mark.parametrize("origin", ORIGINS)
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.sampled(4)
def test_a_single_field_manager_passes_the_same_checks(api, manager_access, origin, seed):
    """No controller runs. If this fails, the drawn manifests ask for more than server-side apply can do."""
    with closing(Story(Stage(api, manager_access), draw(f"{origin} {seed}").values())) as story:

        def apply(manifests):
            for manifest in manifests:
                api.apply(placed(as_stored(manifest), story.namespace)).expect(200, 201)

        apply(story.old)
        story.follow()
        for before, after in pairwise([story.old, story.new, story.later]):
            apply(after)
            assert story.faults(before, after) == []


@pytest.mark.parametrize("origins", [set(TOOLS), set(ORIGINS) - set(TOOLS)], ids=["tools", "parents"])
def test_the_seed_of_make_e2e_draws_every_object_and_drops_the_risky_fields(origins):
    """If a new feature makes this fail, choose another E2E_SEED."""
    drawn = [draw(f"{origin} {E2E_SEED}") for origin in origins]

    def presence(name, word):
        return [[word in str(manifest) for manifest in triples[name]] for triples in drawn]

    assert set().union(*drawn) == {*ALWAYS, *SOMETIMES}
    assert [True, True, False] in presence("web", "livenessProbe")
    for name, word in RISKY:
        assert any(old and not new for old, new, _ in presence(name, word)), word
