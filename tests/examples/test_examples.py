"""Every folder of examples/ does what its expect.yaml says, on the embedded cluster and on a real server."""

from collections import Counter
from pathlib import Path

import pytest

from copyhold.apis.meta import ACCOUNTS_NAMESPACE
from copyhold.manager.cli.test.runner import ExampleOptions, run
from copyhold.manager.client.examples.example import example
from tests.realserver.access import Access
from tests.support.api import Api
from tests.support.controller import endpoint
from tests.support.docs.examples import FOLDERS, unhurried
from tests.support.timeouts import scaled

each = pytest.mark.parametrize("folder", FOLDERS, ids=lambda folder: folder.name)


@pytest.mark.e2e
@pytest.mark.soak(but="adopt")
@each
@pytest.mark.usefixtures("own_namespaces")
async def test_example_passes_its_steps(server: Access, api: Api, family_crds: object, policies: object, folder: Path) -> None:
    # Examples run side by side on the real server, and one that creates a shared role would delete it at its end.
    for role in example(folder).setup.roles:
        api.create(role).expect(201, 409)
    result = await run(unhurried(example(folder)), endpoint(server), ExampleOptions(leaving=scaled(75)))
    assert [f"{step.title}: {step.failure}" for step in result.steps if step.failure] == []


@pytest.mark.e2e
def test_examples_share_the_accounts_namespace_without_a_conflict() -> None:
    """An example deletes the objects that it declares, and several examples can run on one cluster."""
    examples = [example(folder) for folder in FOLDERS]
    assert [read.title for read in examples if ACCOUNTS_NAMESPACE in read.namespaces] == []
    shared = Counter(ref for read in examples for ref in read.makes() if ref.namespace == ACCOUNTS_NAMESPACE)
    assert set(shared.values()) == {1}, shared


@pytest.mark.e2e
@each
def test_readme_of_an_example_explains_what_it_shows_and_how_to_try_it(folder: Path) -> None:
    text = (folder / "README.md").read_text()
    assert text.startswith("# ")
    assert f"copyhold test examples/{folder.name}" in text
    assert f"copyhold up --load examples/{folder.name}" in text
    for file in [*folder.glob("cluster/*.yaml"), *(set(folder.glob("*.yaml")) - {folder / "kustomization.yaml"})]:
        assert f"`{file.relative_to(folder)}`" in text
    assert "## Try it" in text
    assert "## Look at" in text
