"""Which of a chart's hooks are objects of an instance."""

from typing import Any

import pytest

from copyhold.policy.stakater.hooks import installs


@pytest.mark.parametrize(
    ("events", "expected"),
    [
        (None, True),
        ("", True),
        ("pre-install", True),
        ("post-install,post-upgrade", True),
        ("pre-upgrade, Pre-Install", True),
        ("pre-upgrade", False),
        ("post-upgrade", False),
        ("pre-delete", False),
        ("post-delete,pre-rollback", False),
        ("test", False),
        ("test-success", False),
        ("crd-install", False),
    ],
)
def test_hooks_of_an_installation_are_objects(events: str | None, expected: bool) -> None:
    """Hooks for other events, such as a cleanup before deletion, would run at once."""
    annotations = {} if events is None else {"helm.sh/hook": events}
    assert installs({"kind": "Job", "metadata": {"name": "job", "annotations": annotations}}) is expected


@pytest.mark.parametrize("manifest", [{}, {"metadata": None}, {"metadata": {"annotations": None}}, {"metadata": []}])
def test_manifest_without_annotations_is_not_a_hook(manifest: dict[str, Any]) -> None:
    assert installs(manifest)
