"""Changes the labels of the namespace `copyhold-accounts`."""

from copyhold.apis.meta import ACCOUNTS_NAMESPACE
from tests.support.api import Api, Reply, ref

NAMESPACE = ref("v1", "Namespace", ACCOUNTS_NAMESPACE)


def relabel(api: Api, labels: dict[str, str | None], subresource: str = "", **query: str) -> Reply:
    """Change the labels of the namespace. None removes a label."""
    live = api.get(NAMESPACE).expect(200).body
    merged = {key: value for key, value in (live["metadata"]["labels"] | labels).items() if value is not None}
    return api.replace(live | {"metadata": live["metadata"] | {"labels": merged}}, subresource=subresource, **query)
