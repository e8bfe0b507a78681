"""Writes a selector as a `metav1.LabelSelector`."""

from copyhold.apis.meta import Manifest
from copyhold.apis.selector import Selector


def label_selector(selector: Selector) -> Manifest:
    """The selector with an expression for each requirement."""
    expressions = [
        {"key": each.key, "operator": each.operator, **({"values": list(each.values)} if each.values else {})}
        for each in selector.requirements
    ]
    return {"matchExpressions": expressions}
