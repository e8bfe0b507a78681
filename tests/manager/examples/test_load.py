"""What `copyhold up --load` applies, and what it reports as skipped."""

from pathlib import Path

import pytest

from copyhold.apis.intent import Family, Identity
from copyhold.apis.problems import Invalid
from copyhold.manager.cli.init import catalog
from copyhold.manager.client.examples.load import load

OBJECTS = """
{apiVersion: copyhold.dev/v1alpha1, kind: ResourcePermit, metadata: {name: a, namespace: shop}}
---
{apiVersion: copyhold.dev/v1alpha1, kind: GlobalTenantResource, metadata: {name: a}}
---
{apiVersion: copyhold.dev/v1alpha1, kind: Tenant, metadata: {name: a}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
"""


def test_objects_are_ordered_and_skipped_files_are_reported(tmp_path: Path) -> None:
    (tmp_path / "a.yaml").write_text(OBJECTS)
    (tmp_path / "b.yml").write_text("{apiVersion: v1, kind: Namespace, metadata: {name: shop, uid: u, labels: {a: b}}}")
    (tmp_path / "c.yaml.txt").write_text(OBJECTS)
    (tmp_path / "values.yaml").write_text("replicas: 1")
    loaded = load([str(tmp_path)])
    assert [each["kind"] for each in loaded.setup.objects] == ["Namespace", "Tenant", "GlobalTenantResource", "ResourcePermit"]
    assert loaded.setup.objects[0]["metadata"] == {"name": "shop", "labels": {"a": "b"}}
    assert [note.replace(f"{tmp_path}/", "") for note in loaded.notes] == [
        "skipped values.yaml line 1: is not a Kubernetes object: apiVersion and kind are missing",
        "skipped, because they are hidden or not manifests: c.yaml.txt",
        "skipped a.yaml line 8, because b.yml line 1 defines Namespace shop again",
    ]


def test_loading_an_example_enables_its_api_groups_and_its_service_account() -> None:
    loaded = load([str(catalog.root() / "template-migration")])
    assert ({Family.LEGACY, Family.V1} < loaded.families, loaded.accounts[Family.LEGACY]) == (
        True,
        Identity("brook", "templates"),
    )
    assert "new.yaml, because a step of expect.yaml applies it" in loaded.notes[-1]


@pytest.mark.parametrize(
    ("text", "says"), [("# nothing", "contains no Kubernetes objects"), (OBJECTS.replace("v1alpha1", "v1"), "does not serve")]
)
def test_a_file_that_would_load_no_parent_by_mistake_is_refused(tmp_path: Path, text: str, says: str) -> None:
    (tmp_path / "a.yaml").write_text(text)
    with pytest.raises(Invalid, match=says):
        load([str(tmp_path / "a.yaml")])
