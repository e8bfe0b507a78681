"""The values that an instance with `KeepsDroppedKeys` keeps, although its Template renders null for them."""

from collections.abc import Mapping

from copyhold.apis.meta import Manifest
from copyhold.policy.kube.deep_json import encode_json
from copyhold.policy.substitution import EXPRESSION, is_null


def former_texts(template: Manifest, values: Mapping[str, str]) -> frozenset[str]:
    """The strings that were applied before the upgrade for the expressions `${{NAME}}` of a v1 Template that are null."""
    found = EXPRESSION.finditer(encode_json(template.get("resources")).decode())
    return frozenset(values.get(one[1].strip(), one[0]) for one in found if is_null(values.get(one[1].strip(), "")))
