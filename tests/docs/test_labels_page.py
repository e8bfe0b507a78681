"""The reference of labels and annotations lists the keys that the code and the manifests use."""

import re

from copyhold.apis import meta
from tests.docs.pages import DOCS, ROOT

TEXT = (DOCS / "reference/labels.md").read_text()


def test_every_key_on_parents_and_targets_is_listed() -> None:
    """The impersonation extra is neither a label nor an annotation."""
    keys = {value for name, value in vars(meta).items() if name.isupper() and f"{meta.GROUP}/" in str(value)}
    assert [key for key in keys - {meta.PARENT_EXTRA} if f"`{key}" not in TEXT] == []


def test_every_aggregation_label_is_listed() -> None:
    """Users add permissions with these labels."""
    manifests = "".join(file.read_text() for file in ROOT.glob("deploy/**/*.yaml"))
    labels = set(re.findall(r"rbac\.copyhold\.dev/aggregate-to-[a-z0-9-]+", manifests))
    assert labels
    assert [label for label in labels if f"`{label}`" not in TEXT] == []
