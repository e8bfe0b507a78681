"""Reads the hints in a Ready message."""

from copyhold.policy.wording.lists import counted
from tests.support.api import Manifest, eventually, ref
from tests.support.stage import Stage


def says(stage: Stage, parent: Manifest, count: int, *texts: str) -> None:
    """Wait until the parent is Ready with so many targets and these texts. Without texts, the message has no hint."""

    def check() -> bool:
        condition = stage.condition(parent)
        done, _, hints = condition["message"].partition("; ")
        assert (condition["status"], done, bool(hints)) == ("True", f"reconciled {counted(count, 'target')}", bool(texts)), (
            condition
        )
        assert all(text in hints for text in texts), hints
        return True

    eventually(check)


def label(stage: Stage, namespace: str, labels: Manifest) -> None:
    """Change the labels of a namespace."""
    stage.api.merge_patch(ref("v1", "Namespace", namespace), {"metadata": {"labels": labels}}).expect(200)
